//! The fields of LDAP providers.

use std::collections::BTreeMap;
use std::mem::take;

use conclave_ldap::{Dn, Filter};
use serde::Deserialize;

use super::ProviderView;
use super::request::ProviderRequest;
use crate::app::ldap_source::{parse_certificates, to_pem};
use crate::domain::directory::ldap::{
    Attribute, Ldap, LdapChanges, LdapOptions, LdapUrl, MappedAttribute, Preset,
};
use crate::domain::federation::ProviderUrl;
use crate::domain::{Rejection, Sealed};
use crate::http::Patch;
use crate::http::problem::Problem;
use crate::secret::Secret;

/// A list of certificates, or the content of one file.
#[derive(Deserialize)]
#[serde(untagged, expecting = "a list of certificates in PEM format")]
pub(super) enum PemTexts {
    Many(Vec<String>),
    One(String),
}

/// The changes of the [`LdapOptions`]. `None` keeps a value.
pub(super) struct LdapOptionChanges {
    poll_seconds: Option<u32>,
    max_sync_age_minutes: Option<u32>,
    user_attributes: Option<BTreeMap<String, MappedAttribute>>,
    follows_all_nesting: Option<bool>,
    changes_passwords: Option<bool>,
    assumes_strict_lockout: Option<bool>,
    password_url: Patch<ProviderUrl>,
}

const MAX_PASSWORD_BYTES: usize = 1_024;
/// The key in a user's attributes that is always a list.
const SSH_KEYS: &str = "sshPublicKey";

/// A view with only these fields.
pub(super) fn describe(ldap: &Ldap, options: &LdapOptions) -> ProviderView {
    let filled = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
    let attributes =
        ldap.attributes.iter().map(|(attribute, name)| (attribute.name().to_owned(), name.clone()));
    let mapped = options.user_attributes.iter().map(|(key, mapped)| (key.clone(), mapped.to_string()));

    ProviderView {
        preset: Some(ldap.preset.name()),
        urls: Some(ldap.urls.iter().map(ToString::to_string).collect()),
        ca_certificates: Some(ldap.ca_certificates.iter().map(|der| to_pem(der)).collect()),
        bind_dn: filled(&ldap.bind_dn),
        users_base: filled(&ldap.users_base),
        users_filter: filled(&ldap.users_filter),
        groups_base: filled(&ldap.groups_base),
        groups_filter: filled(&ldap.groups_filter),
        attributes: Some(attributes.collect()),
        sync_minutes: Some(ldap.sync_minutes),
        poll_seconds: Some(options.poll_seconds),
        max_sync_age_minutes: Some(options.max_sync_age_minutes),
        user_attributes: Some(mapped.collect()),
        follow_all_nesting: Some(options.follows_all_nesting),
        change_passwords: Some(options.changes_passwords),
        assume_strict_lockout: Some(options.assumes_strict_lockout),
        password_url: options.password_url.as_ref().map(|url| url.as_str().to_owned()),
        migrate_passwords: Some(ldap.migrates_passwords),
        ..ProviderView::default()
    }
}

/// Takes these fields out of the request.
pub(super) fn changes(
    request: &mut ProviderRequest,
    seal: impl FnOnce(&Secret<String>) -> Result<Sealed, Problem>,
) -> Result<LdapChanges, Problem> {
    let preset = |name: &str| {
        Preset::named(name)
            .ok_or_else(|| Rejection::invalid("preset", "must be `openldap` or `active_directory`"))
    };
    let urls =
        |texts: Vec<String>| texts.iter().map(|text| LdapUrl::parse(text)).collect::<Result<Vec<_>, _>>();
    let password = request.bind_password.as_deref();
    if password.is_some_and(|password| !(1..=MAX_PASSWORD_BYTES).contains(&password.expose().len())) {
        return Err(Rejection::invalid("bind_password", "must have 1 to 1024 bytes").into());
    }
    Ok(LdapChanges {
        bind_password: password.map(seal).transpose()?,
        preset: request.preset.as_deref().map(preset).transpose()?,
        urls: request.urls.take().map(urls).transpose()?,
        ca_certificates: take(&mut request.ca_certificates)
            .or(PemTexts::Many(Vec::new()))
            .map(PemTexts::parse)
            .transpose()?,
        // Active Directory also takes `name@domain` and `DOMAIN\name`, so this need not be a DN.
        bind_dn: trimmed(take(&mut request.bind_dn)),
        users_base: base("users_base", request.users_base.take().map_or(Patch::Keep, Patch::Set))?,
        users_filter: filter("users_filter", take(&mut request.users_filter))?,
        groups_base: base("groups_base", take(&mut request.groups_base))?,
        groups_filter: filter("groups_filter", take(&mut request.groups_filter))?,
        attributes: take(&mut request.attributes).or(BTreeMap::new()).map(attributes).transpose()?,
        sync_minutes: take(&mut request.sync_minutes).or(Ldap::DEFAULT_SYNC_MINUTES),
        migrates_passwords: request.migrate_passwords,
    })
}

impl LdapOptionChanges {
    pub(super) fn take_from(request: &mut ProviderRequest) -> Result<Self, Rejection> {
        let password_url = match trimmed(take(&mut request.password_url)).as_deref() {
            None => Patch::Keep,
            Some("") => Patch::Remove,
            Some(text) => Patch::Set(ProviderUrl::parse_with_query("password_url", text)?),
        };
        Ok(Self {
            poll_seconds: request.poll_seconds.or(LdapOptions::DEFAULT_POLL_SECONDS),
            max_sync_age_minutes: request.max_sync_age_minutes.or(0),
            user_attributes: take(&mut request.user_attributes).or(BTreeMap::new()).map(user_attributes),
            follows_all_nesting: request.follow_all_nesting.or(false),
            changes_passwords: request.change_passwords.or(false),
            assumes_strict_lockout: request.assume_strict_lockout.or(false),
            password_url,
        })
    }

    /// `None` if nothing changes, so that the request also works during an upgrade.
    pub(super) fn apply_to(&self, before: &LdapOptions) -> Option<LdapOptions> {
        let after = LdapOptions {
            poll_seconds: self.poll_seconds.unwrap_or(before.poll_seconds),
            max_sync_age_minutes: self.max_sync_age_minutes.unwrap_or(before.max_sync_age_minutes),
            user_attributes: self.user_attributes.as_ref().unwrap_or(&before.user_attributes).clone(),
            follows_all_nesting: self.follows_all_nesting.unwrap_or(before.follows_all_nesting),
            changes_passwords: self.changes_passwords.unwrap_or(before.changes_passwords),
            assumes_strict_lockout: self.assumes_strict_lockout.unwrap_or(before.assumes_strict_lockout),
            password_url: match &self.password_url {
                Patch::Keep => before.password_url.clone(),
                Patch::Remove => None,
                Patch::Set(url) => Some(url.clone()),
            },
        };
        (after != *before).then_some(after)
    }
}

impl PemTexts {
    fn parse(self) -> Result<Vec<Vec<u8>>, Rejection> {
        let texts = match self {
            Self::Many(texts) => texts,
            Self::One(text) => vec![text],
        };
        Ok(texts
            .iter()
            .filter(|text| !text.trim().is_empty())
            .map(|text| parse_certificates(text))
            .collect::<Result<Vec<_>, _>>()?
            .concat())
    }
}

fn trimmed(text: Patch<String>) -> Option<String> {
    text.or(String::new()).map(|text| text.trim().to_owned())
}

fn base(field: &str, text: Patch<String>) -> Result<Option<String>, Rejection> {
    let text = trimmed(text);
    match text.as_deref().filter(|text| !text.is_empty()).map(str::parse::<Dn>) {
        Some(Err(error)) => Err(Rejection::invalid(
            field,
            &format!("this is not a DN such as ou=people,dc=example,dc=com: {error}"),
        )),
        Some(Ok(_)) | None => Ok(text),
    }
}

fn filter(field: &str, text: Patch<String>) -> Result<Option<String>, Rejection> {
    let text = trimmed(text);
    match text.as_deref().filter(|text| !text.is_empty()).map(str::parse::<Filter>) {
        Some(Err(error)) => Err(Rejection::invalid(
            field,
            &format!("this is not a filter such as (objectClass=person): {error}"),
        )),
        Some(Ok(_)) | None => Ok(text),
    }
}

fn attributes(names: BTreeMap<String, String>) -> Result<BTreeMap<Attribute, String>, Rejection> {
    let rule = "the keys are `id`, `login`, `email`, `given_name`, `family_name` and `group_name`";
    let known = names.into_iter().map(|(key, name)| Some((Attribute::named(&key)?, name.trim().to_owned())));
    known.collect::<Option<_>>().ok_or_else(|| Rejection::invalid("attributes", rule))
}

fn user_attributes(names: BTreeMap<String, String>) -> BTreeMap<String, MappedAttribute> {
    let parse = |(key, name): (String, String)| {
        let mut mapped = MappedAttribute::parse(&name);
        mapped.is_list |= key == SSH_KEYS;
        (key, mapped)
    };
    names.into_iter().map(parse).collect()
}
