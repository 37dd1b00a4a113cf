//! The changes in the `detail` of a record: how they are written, and how they are read back.
//!
//! | item | meaning |
//! |---|---|
//! | `pkce: required -> optional` | a value; `none` if there is none |
//! | `access.groups: +group/ID -group/ID` | entries that a list has gained and lost |
//! | `+docs:read` | the same for the list that the event is about, such as the permissions of a role |
//! | `client_secret` | a secret or personal data, or only the order of a list |
//!
//! Items are separated by `, `. A text that could be taken for this syntax is a JSON string. What does not fit into one record
//! follows in records of the event [`CONTINUATION`].
//!
//! The written texts count in the state's digest: change them only with a new feature level.

mod read;
#[cfg(test)]
mod tests;
mod write;

pub(super) use write::write;

/// The event of a record that has further changes of the record before it.
pub const CONTINUATION: &str = "audit.continue";

/// The cause of the attributes that a new user gets from an invitation.
pub const BY_INVITATION: &str = "invitation";
/// The cause of the end date that a user gets with an identity.
pub const BY_IDENTITY: &str = "identity";

/// The cause of the applications and service accounts that an import creates.
pub const BY_IMPORT: &str = "import";
/// The cause of the rights that the restore of an account gives and removes.
pub const BY_RESTORE: &str = "account.restore";

/// The field by which the records of a creation and a deletion name their object.
pub const NAME: &str = "name";
/// The same for a webhook, which has no name.
pub const HOST: &str = "host";

/// What the `detail` of a record says.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Changes {
    /// `scim` or `ldap`, if a directory has made the changes; or [`BY_INVITATION`], [`BY_IDENTITY`], [`BY_IMPORT`] or [`BY_RESTORE`].
    pub cause: Option<&'static str>,
    pub changes: Vec<Change>,
    /// Whether the next record has more.
    pub is_continued: bool,
}

/// The change of one field.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// Its name in the API. Empty for the list that the event is about.
    pub field: String,
    pub difference: Difference,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Difference {
    /// The record names only the field.
    Withheld,
    Value {
        from: Option<String>,
        to: Option<String>,
    },
    List {
        added: Vec<String>,
        removed: Vec<String>,
    },
}

const SEPARATOR: &str = ", ";
const ARROW: &str = " -> ";
const NONE: &str = "none";
/// The last item of a record that is continued.
const CONTINUED: &str = "(continued)";

/// Whether a field needs no quotes.
fn is_plain_field(field: &str) -> bool {
    field.starts_with(|first: char| first.is_ascii_alphabetic())
        && field.chars().all(|one| one.is_ascii_alphanumeric() || "_.-#".contains(one))
}
