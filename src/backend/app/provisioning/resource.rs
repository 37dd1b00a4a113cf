//! What an application is sent about a user.

use std::collections::BTreeMap;

use conclave_cluster::state::View;
use conclave_scim::outbound::{Dialect, Field, MissingValue, RemoteUser, User};
use serde_json::Value;
use sha2::{Digest, Sha256};

use crate::app::Failure;
use crate::app::openid::mapped::Subject;
use crate::domain::openid::client::ClientId;
use crate::domain::openid::mapping::Source;
use crate::domain::provisioning::{self, Profile, Provisioning, UserLink};
use crate::domain::{AccountId, Principal, ProvisioningId, Rejection, UserId, user};

/// Where each attribute of one application's users comes from. Make it once for many users.
#[derive(Clone, Debug)]
pub(super) struct Template {
    account: AccountId,
    client: ClientId,
    id: ProvisioningId,
    dialect: Dialect,
    sources: BTreeMap<Field, Source>,
}

impl Template {
    pub(super) fn new(account: AccountId, client: &ClientId, settings: &Provisioning) -> Self {
        let dialect = dialect_of(settings.profile);
        let mut sources = BTreeMap::from([
            (Field::USER_NAME, if dialect.matches_by_email() { Source::Login } else { Source::Email }),
            (Field::EMAIL, Source::Email),
            (Field::GIVEN_NAME, Source::GivenName),
            (Field::FAMILY_NAME, Source::FamilyName),
            (Field::DISPLAY_NAME, Source::Name),
        ]);
        // Only a newer release can have stored a name that this one does not know.
        let mapped = settings
            .attributes
            .iter()
            .filter_map(|mapping| Some((Field::parse(mapping.name.as_str()).ok()?, mapping.source.clone())));
        sources.extend(mapped);

        Self { account, client: client.clone(), id: settings.id, dialect, sources }
    }

    /// The user as the application should have them, or the required value that they lack.
    pub(super) fn intended_user(
        &self,
        view: &View,
        user: UserId,
    ) -> Result<Result<User, MissingValue>, Failure> {
        Ok(User::new(self.dialect, user.to_string(), self.read_values(view, user)?))
    }

    /// What can still be sent about a user who lacks a required value.
    pub(super) fn partial_user(&self, view: &View, user: UserId) -> Result<User, Failure> {
        Ok(User::partial(self.dialect, user.to_string(), self.read_values(view, user)?))
    }

    /// Whether an attribute is sent from which the application may take rights.
    pub(super) fn maps_grants(&self) -> bool {
        self.sources.keys().any(|field| !field.is_identity())
    }

    /// Whether the user's value of this attribute may link an existing account without a confirmation.
    pub(super) fn trusts_field(&self, view: &View, user: UserId, field: &Field) -> Result<bool, Rejection> {
        let Some(source) = self.sources.get(field) else { return Ok(false) };
        provisioning::is_match_trusted(view, self.account, user, source)
    }

    /// Whether a creation may send the user's value of this attribute without evidence.
    pub(super) fn trusts_value(&self, view: &View, user: UserId, field: &Field) -> Result<bool, Rejection> {
        let Some(source) = self.sources.get(field) else { return Ok(false) };
        provisioning::is_value_trusted(view, self.account, user, source)
    }

    pub(super) fn maps_manager(&self) -> bool {
        self.sources.contains_key(&Field::MANAGER)
    }

    /// Whether `found`, the result of a search for `intended`, may be linked to the user.
    ///
    /// People choose their username when they register. So it proves nothing: somebody could pick `admin`.
    pub(super) fn may_link(
        &self,
        view: &View,
        user: UserId,
        intended: &User,
        found: &RemoteUser,
    ) -> Result<bool, Failure> {
        let searched_by = if self.dialect.matches_by_email() { Field::EMAIL } else { Field::USER_NAME };
        if self.sources.get(&searched_by) != Some(&Source::Login) {
            return Ok(true);
        }

        let subject = Subject {
            view,
            account: self.account,
            principal: &Principal::User(user),
            is_confined: false,
            sample_values: None,
        };
        let email = subject.value(&self.client, &Source::Email, None)?;
        let id = user.to_string();
        // Without a username, the login is the email address or the ID.
        let login = intended.value(&searched_by);

        let is_own_id = login == Some(id.as_str())
            || found.external_id().is_some_and(|shown| shown.eq_ignore_ascii_case(&id));
        let is_own_email = email
            .as_ref()
            .and_then(Value::as_str)
            .is_some_and(|email| login == Some(email) || found.has_email(email));
        Ok(is_own_id || is_own_email)
    }

    fn read_values(&self, view: &View, user: UserId) -> Result<BTreeMap<Field, Option<String>>, Failure> {
        let subject = Subject {
            view,
            account: self.account,
            principal: &Principal::User(user),
            is_confined: false,
            sample_values: None,
        };
        let mut values = BTreeMap::new();
        for (field, source) in &self.sources {
            let value = subject.value(&self.client, source, None)?;
            let text = value
                .and_then(|value| if field.holds_json() { to_json(&value) } else { to_text(value, source) });
            let text = match text {
                Some(name) if *field == Field::USER_NAME => Some(self.shorten_name(view, user, name)?),
                Some(manager) if *field == Field::MANAGER => self.translate_manager(view, manager)?,
                other => other,
            };
            values.insert(field.clone(), text);
        }
        Ok(values)
    }

    /// Long names may begin alike, so a shortened one ends in a hash. An account whose name was only cut keeps it.
    fn shorten_name(&self, view: &View, user: UserId, name: String) -> Result<String, Rejection> {
        let max_chars = self.dialect.max_user_name_chars();
        if name.chars().count() <= max_chars {
            return Ok(name);
        }

        let cut = |chars: usize| name.chars().take(chars).collect::<String>();
        let link = self.find_link(view, user)?;
        if link.is_some_and(|link| link.remote_id.is_some() && link.user_name == cut(max_chars)) {
            return Ok(cut(max_chars));
        }

        let hash = short_hash(user);
        Ok(format!("{}-{hash}", cut(max_chars - hash.len() - 1)))
    }

    /// The ID of a user becomes that of their account there, if they have one. Any other text stays.
    fn translate_manager(&self, view: &View, text: String) -> Result<Option<String>, Rejection> {
        let Ok(manager) = text.parse::<UserId>() else { return Ok(Some(text)) };
        match self.find_link(view, manager)? {
            Some(link) => Ok(link.remote_id),
            None => Ok(user::find(view, self.account, manager)?.is_none().then_some(text)),
        }
    }

    fn find_link(&self, view: &View, user: UserId) -> Result<Option<UserLink>, Rejection> {
        Ok(provisioning::find_user_link(view, self.account, self.id, user)?.map(|row| row.value))
    }
}

/// Six hexadecimal digits that tell similar names apart.
pub(super) fn short_hash(user: UserId) -> String {
    let [first, second, third, ..]: [u8; 32] = Sha256::digest(user.uuid().as_bytes()).into();
    format!("{first:02x}{second:02x}{third:02x}")
}

/// Changes whenever something else is to be sent. Links store it, so another formula sends all users again.
pub(super) fn digest(user: &User) -> [u8; 16] {
    let mut hash = Sha256::new();
    for text in user.texts() {
        hash.update(text.as_bytes());
        // No UTF-8 text has this byte.
        hash.update([0xff_u8]);
    }

    let hash: [u8; 32] = hash.finalize().into();
    hash.first_chunk().copied().unwrap_or_default()
}

pub(super) const fn dialect_of(profile: Profile) -> Dialect {
    match profile {
        Profile::Generic => Dialect::Generic,
        Profile::Aws => Dialect::Aws,
        Profile::Slack => Dialect::Slack,
        Profile::GitHub => Dialect::GitHub,
        Profile::Atlassian => Dialect::Atlassian,
    }
}

fn to_json(value: &Value) -> Option<String> {
    let is_blank = value.is_null()
        || value.as_array().is_some_and(Vec::is_empty)
        || value.as_str().is_some_and(|text| text.trim().is_empty());
    (!is_blank).then(|| value.to_string())
}

/// Most attributes hold one text. Groups and roles are joined. Of another list, such as the `phoneNumbers` that a directory
/// has sent, the primary value counts, or else the first.
fn to_text(value: Value, source: &Source) -> Option<String> {
    match value {
        Value::Null => None,
        Value::String(text) => Some(text),
        Value::Bool(_) | Value::Number(_) => Some(value.to_string()),
        Value::Object(mut object) => to_text(object.remove("value")?, source),
        Value::Array(names) if matches!(source, Source::Groups | Source::Roles) => {
            Some(names.iter().filter_map(Value::as_str).collect::<Vec<_>>().join(", "))
        }
        Value::Array(items) => {
            let primary = items.iter().position(|item| item.get("primary") == Some(&Value::Bool(true)));
            to_text(items.into_iter().nth(primary.unwrap_or(0))?, source)
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn any_value_becomes_one_text() {
        for (value, expected) in [
            (json!(7), Some("7")),
            (json!(["a", "b"]), Some("a")),
            (json!([{"value": "a"}, {"value": "b", "primary": true}]), Some("b")),
            (json!({"en": "CEO"}), None),
            (json!([]), None),
        ] {
            assert_eq!(to_text(value, &Source::Id).as_deref(), expected);
        }
        assert_eq!(to_text(json!(["Ops", "Sales"]), &Source::Groups).unwrap(), "Ops, Sales");
    }

    #[test]
    fn the_digest_tells_all_values_apart() {
        let digest_of = |given: Option<&str>, family: Option<&str>| {
            let values =
                [(Field::USER_NAME, Some("amara")), (Field::GIVEN_NAME, given), (Field::FAMILY_NAME, family)];
            let values = values.map(|(field, value)| (field, value.map(str::to_owned)));
            digest(&User::new(Dialect::Generic, "1".to_owned(), values.into()).unwrap())
        };
        assert_eq!(digest_of(Some("A"), None), digest_of(Some("A"), Some(" ")));
        assert_ne!(digest_of(Some("A"), None), digest_of(None, Some("A")));
        assert_ne!(digest_of(Some("A"), None), digest_of(Some("a"), None));
    }
}
