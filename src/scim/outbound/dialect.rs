//! What vendors document about their SCIM servers, where it differs from RFC 7644.

use super::Field;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Dialect {
    #[default]
    Generic,
    /// AWS IAM Identity Center. A group never shows its members, and they are removed by a list.
    Aws,
    /// Slack rewrites `userName`, so users are matched by email address.
    Slack,
    /// In an organization, a deactivation deletes the user's SCIM ID.
    GitHub,
    /// A deactivated user may be 404, and groups cannot be renamed.
    Atlassian,
}

impl Dialect {
    /// Whether users are found by their email address. Their `userName` should then be a short login.
    pub const fn matches_by_email(self) -> bool {
        matches!(self, Self::Slack)
    }

    pub const fn renames_groups(self) -> bool {
        !matches!(self, Self::Atlassian)
    }

    pub const fn max_user_name_chars(self) -> usize {
        if matches!(self, Self::Slack) { SLACK_NAME_CHARS } else { usize::MAX }
    }

    /// The values without which the application rejects a user.
    pub(super) fn required_fields(self) -> Vec<Field> {
        match self {
            Self::Generic => vec![Field::USER_NAME],
            Self::Aws => vec![Field::USER_NAME, Field::GIVEN_NAME, Field::FAMILY_NAME, Field::DISPLAY_NAME],
            Self::Slack | Self::GitHub | Self::Atlassian => vec![Field::USER_NAME, Field::EMAIL],
        }
    }

    /// Shortens a value to what the application accepts.
    pub(super) fn fit(self, field: &Field, value: &mut String) {
        let end = if *field == Field::USER_NAME {
            value.char_indices().nth(self.max_user_name_chars()).map(|(at, _)| at)
        } else if self == Self::Slack && *field == Field::DISPLAY_NAME {
            value.find('@')
        } else {
            None
        };
        if let Some(end) = end {
            value.truncate(end);
        }
    }
}

const SLACK_NAME_CHARS: usize = 21;
