//! Parses the provisioning settings in requests, in forms of the console and in configuration files.

use conclave_scim::outbound::attribute_name;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use crate::app::provisioning::settings::{NewToken, SettingsUpdate};
use crate::domain::openid::client::ClientId;
use crate::domain::openid::mapping::Source;
use crate::domain::provisioning::{
    self, AttributeMapping, MAX_GROUPS, Profile, ProvisioningChanges, ProvisioningUrl, State,
};
use crate::domain::{AccountId, GroupId, Label, Read, Rejection, compatibility};
use crate::fields::{HttpUrlText, ProvisioningTokenText};
use crate::http::Patch;
use crate::http::problem::Problem;
use crate::native::client_options::claims::{source, source_name};
use crate::native::references::Names;
use crate::secret::Secret;

const _: () = assert!(MAX_GROUPS == 500, "update `max_items` of `groups`, which must be a literal");

/// The provisioning settings of an application.
#[derive(Deserialize, ToSchema)]
#[schema(as = NewProvisioning)]
#[serde(deny_unknown_fields)]
pub(crate) struct ProvisioningRequest {
    /// The `https` base URL of the application's SCIM API, without `/Users`. A new URL forgets all links.
    url: HttpUrlText,
    /// The application's bearer token. It is stored encrypted and never shown. Required with a new `url`; otherwise the stored
    /// one stays.
    token: Option<ProvisioningTokenText>,
    /// Whose rules the requests follow: `generic` (the default), `aws`, `slack`, `github` or `atlassian`.
    #[schema(pattern = "^(generic|aws|slack|github|atlassian)$")]
    profile: Option<String>,
    /// `active`, `paused` or `removals_only`. Without it, a new `url` means `paused`, and the same one keeps the state.
    #[schema(pattern = "^(active|paused|removals_only)$")]
    state: Option<String>,
    /// The groups that are sent, by ID or name: at most 500. Members of nested groups are included.
    #[schema(min_items = 0, max_items = 500)]
    groups: Option<Vec<String>>,
    /// Attributes that override or add to the default ones: at most 50.
    #[schema(min_items = 0, max_items = 50)]
    attributes: Option<Vec<AttributeBody>>,
    /// Vouches that the application rejects a duplicate instead of overwriting it, so no creation is held. Default: `false`.
    /// Either value ends `unchecked_creations`.
    rejects_duplicates: Option<bool>,
}

/// The changes.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ProvisioningPatch {
    /// The `https` base URL of the application's SCIM API. A new URL forgets all links, requires `token`, and pauses unless
    /// you send `state`.
    #[serde(default)]
    #[schema(value_type = Option<HttpUrlText>)]
    url: Patch<String>,
    /// Replaces the application's bearer token.
    #[serde(default)]
    #[schema(value_type = Option<ProvisioningTokenText>)]
    token: Patch<Secret<String>>,
    /// `generic`, `aws`, `slack`, `github` or `atlassian`.
    #[serde(default)]
    #[schema(value_type = Option<String>, pattern = "^(generic|aws|slack|github|atlassian)$")]
    profile: Patch<String>,
    /// `active` sends everything, `paused` nothing, `removals_only` deactivations and removals from groups.
    #[serde(default)]
    #[schema(value_type = Option<String>, pattern = "^(active|paused|removals_only)$")]
    state: Patch<String>,
    /// Replaces the groups, by ID or name. An unlisted group loses its linked members in the application.
    #[serde(default)]
    #[schema(value_type = Option<Vec<String>>, min_items = 0, max_items = 500)]
    groups: Patch<Vec<String>>,
    /// Replaces the attribute mappings.
    #[serde(default)]
    #[schema(value_type = Option<Vec<AttributeBody>>, min_items = 0, max_items = 50)]
    attributes: Patch<Vec<AttributeBody>>,
    /// Vouches that the application rejects a duplicate instead of overwriting it, so no creation is held. A new `url` resets it.
    /// Either value ends `unchecked_creations`.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    rejects_duplicates: Patch<bool>,
}

/// Maps a SCIM attribute. It has either `from` or `value`.
#[derive(Deserialize, Serialize, ToSchema)]
#[schema(as = ProvisioningAttribute)]
#[serde(deny_unknown_fields)]
pub(crate) struct AttributeBody {
    /// An attribute of SCIM's user schema or its enterprise extension, such as `userName`, `title` or `department`.
    name: String,
    /// `id`, `login`, `email`, `name`, `given_name`, `family_name`, `groups`, `roles` or `attributes.KEY`.
    #[serde(skip_serializing_if = "Option::is_none")]
    from: Option<String>,
    /// A constant.
    #[serde(skip_serializing_if = "Option::is_none")]
    value: Option<Value>,
}

/// What a replacement omits gets its default, except the token and the state.
impl From<ProvisioningRequest> for ProvisioningPatch {
    fn from(request: ProvisioningRequest) -> Self {
        Self {
            url: Patch::Set(request.url.into()),
            token: request.token.map_or(Patch::Keep, |token| Patch::Set(token.into())),
            profile: request.profile.map_or(Patch::Remove, Patch::Set),
            state: request.state.map_or(Patch::Keep, Patch::Set),
            groups: request.groups.map_or(Patch::Remove, Patch::Set),
            attributes: request.attributes.map_or(Patch::Remove, Patch::Set),
            rejects_duplicates: request.rejects_duplicates.map_or(Patch::Remove, Patch::Set),
        }
    }
}

impl ProvisioningPatch {
    /// The input of `App::set_provisioning`.
    pub(crate) fn parse(
        self,
        rows: &dyn Read,
        account: AccountId,
        client: &ClientId,
    ) -> Result<SettingsUpdate, Problem> {
        let groups = self.groups.try_map(|texts| parse_groups(rows, account, client, &texts))?;
        let attributes = self.attributes.try_map(parse_attributes)?;
        let profile = self.profile.try_map(|name| Ok(Profile::parse(&name)?))?;

        let changes = ProvisioningChanges {
            url: self.url.kept("url")?.as_deref().map(ProvisioningUrl::parse).transpose()?,
            token: None,
            profile: profile.or(Profile::default()),
            state: self.state.kept("state")?.as_deref().map(State::parse).transpose()?,
            groups: groups.or(Vec::new()),
            attributes: attributes.or(Vec::new()),
        };
        let token = self.token.kept("token")?.as_ref().map(NewToken::parse).transpose()?;

        let rejects_duplicates = match self.rejects_duplicates {
            // A program that does not know the field must not start to hold creations.
            Patch::Remove if compatibility::has_earlier_defaults(rows)? => None,
            patch @ (Patch::Keep | Patch::Remove | Patch::Set(_)) => patch.or(false),
        };
        Ok(SettingsUpdate { changes, token, rejects_duplicates })
    }
}

impl AttributeBody {
    pub(crate) fn new(mapping: &AttributeMapping) -> Self {
        let constant = if let Source::Value(json) = &mapping.source { Some(json) } else { None };
        Self {
            name: mapping.name.to_string(),
            from: source_name(&mapping.source),
            value: constant.and_then(|json| serde_json::from_str(json).ok()),
        }
    }

    fn parse(self) -> Result<AttributeMapping, Problem> {
        let invalid = |rule: &str| Rejection::invalid("attributes", rule);
        let name = attribute_name(&self.name).map_err(|error| invalid(&error.to_string()))?;
        let source = match (self.from, self.value) {
            (Some(from), None) => source(&from, "attributes")?,
            (None, Some(value)) => Source::Value(value.to_string()),
            (None, None) | (Some(_), Some(_)) => {
                return Err(invalid("an entry has either `from` or `value`").into());
            }
        };
        Ok(AttributeMapping { name: Label::parse(&name)?, source })
    }
}

fn parse_attributes(entries: Vec<AttributeBody>) -> Result<Vec<AttributeMapping>, Problem> {
    entries.into_iter().map(AttributeBody::parse).collect()
}

/// A listed ID is accepted without its group: a restored backup may lack that, and callers write back what they have read.
fn parse_groups(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
    texts: &[String],
) -> Result<Vec<GroupId>, Problem> {
    if texts.len() > MAX_GROUPS {
        return Err(Rejection::invalid("groups", &format!("must have at most {MAX_GROUPS} entries")).into());
    }

    let listed = provisioning::find(rows, account, client)?.map_or_default(|row| row.value.groups);
    let names = Names { rows, account, me: None };
    let resolve = |text: &String| {
        let listed_id = text.parse::<GroupId>().ok().filter(|id| listed.contains(id));
        listed_id.map_or_else(|| names.group(text, "groups"), Ok)
    };
    texts.iter().map(resolve).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::domain::testing::MemoryRows;
    use crate::domain::{Action, Actor, Command, Origin, Timestamp, level};

    const URL: &str = "https://scim.example.com";

    fn upgrade_from(first_level: u32) -> MemoryRows {
        let mut rows = MemoryRows::of_the_first_release();
        for to in [first_level, level::LEVEL] {
            let command = Command {
                account: AccountId::CLUSTER,
                by: Actor::System,
                origin: Origin::default(),
                expect: Vec::new(),
                action: Action::RaiseLevel { to },
            };
            rows.apply(Timestamp(1), &command).unwrap();
        }
        rows
    }

    #[test]
    fn a_replacement_keeps_an_omitted_rejects_duplicates_only_where_no_program_of_0_6_0_has_run() {
        let client = ClientId::parse("wiki").unwrap();
        for (first_level, body, expected) in [
            (level::PROVISIONING, json!({"url": URL}), None),
            (level::PROVISIONING, json!({"url": URL, "rejects_duplicates": false}), Some(false)),
            (level::EVIDENCE, json!({"url": URL}), Some(false)),
        ] {
            let rows = upgrade_from(first_level);
            let request: ProvisioningRequest = serde_json::from_value(body).unwrap();

            let update = ProvisioningPatch::from(request).parse(&rows, AccountId::DEFAULT, &client).unwrap();
            assert_eq!(update.rejects_duplicates, expected);
        }
    }
}
