//! The facts of an identity provider.

use super::client::{name_binding, name_group};
use super::{Facts, Value};
use crate::directory::ldap::{Ldap, LdapOptions};
use crate::federation::{AttributeNames, GroupMapping, OAuth, Protocol, Provider, ProviderOptions, Saml};

impl Facts {
    pub(in crate::governance::audit) fn of_provider(provider: &Provider, options: ProviderOptions) -> Self {
        let Provider {
            id: _,
            uid: _,
            created_at: _,
            updated_at: _,
            name,
            protocol,
            is_enabled,
            domains,
            creates_users,
            link,
            updates_profile,
            groups,
            trusts_mfa,
            is_exclusive,
        } = provider;
        let ProviderOptions { sso_binding, has_structured_groups } = options;

        let facts = match protocol {
            Protocol::Ldap(ldap) => of_ldap(ldap),
            Protocol::OAuth(oauth) => of_oauth(oauth),
            Protocol::Saml(saml) => of_saml(saml),
        };
        facts
            .with("name", name)
            .with_flag("enabled", *is_enabled)
            .with_list("domains", domains)
            .with_flag("create", *creates_users)
            .with("link", link.name())
            .with_flag("update_profile", *updates_profile)
            .with_section("groups", groups.as_ref().map(of_mapping))
            .with_flag("groups.structured", has_structured_groups)
            .with_flag("trust_mfa", *trusts_mfa)
            .with_flag("exclusive", *is_exclusive)
            .with("sso_binding", name_binding(sso_binding))
    }

    pub(in crate::governance::audit) fn with_ldap_options(mut self, options: &LdapOptions) -> Self {
        let LdapOptions {
            poll_seconds,
            max_sync_age_minutes,
            user_attributes,
            follows_all_nesting,
            changes_passwords,
            assumes_strict_lockout,
            password_url,
        } = options;

        for (key, mapped) in user_attributes {
            self = self.with(&format!("user_attributes.{}", Value::key(key)), mapped);
        }
        self.with("poll_seconds", poll_seconds)
            .with("max_sync_age_minutes", max_sync_age_minutes)
            .with_flag("follow_all_nesting", *follows_all_nesting)
            .with_flag("change_passwords", *changes_passwords)
            .with_flag("assume_strict_lockout", *assumes_strict_lockout)
            .with_value("password_url", password_url.as_ref().map(|url| Value::public_url(url.as_str())))
    }
}

fn of_mapping(mapping: &GroupMapping) -> Facts {
    let GroupMapping { claim, map } = mapping;
    let mut facts = Facts::default().with("claim", claim);
    for (name, group) in map {
        facts = facts.with(&format!("map.{}", Value::key(name.as_str())), name_group(*group));
    }
    facts
}

fn of_oauth(oauth: &OAuth) -> Facts {
    let OAuth { kind, issuer, api_url, client_id, secret, team_id, key_id, scopes, tenants } = oauth;
    Facts::default()
        .with_value("issuer", Some(Value::public_url(issuer.as_str())))
        .with_value("api_url", api_url.as_ref().map(|url| Value::private_url(url.as_str())))
        .with("client_id", client_id)
        .with_value(kind.secret_field(), Some(Value::secret(secret)))
        .with_optional("team_id", team_id.as_ref())
        .with_optional("key_id", key_id.as_ref())
        .with_list("scopes", scopes)
        .with_list("tenants", tenants)
}

fn of_saml(saml: &Saml) -> Facts {
    let Saml {
        version: _,
        entity_id,
        subject_attribute,
        metadata_url,
        sso_url,
        certificates,
        attributes: AttributeNames { email, given_name, family_name, groups },
        signs_requests,
        encrypts,
    } = saml;
    Facts::default()
        .with_value("entity_id", Some(Value::public_url(entity_id)))
        .with_optional("subject_attribute", subject_attribute.as_ref())
        .with_value("metadata_url", metadata_url.as_ref().map(|url| Value::private_url(url.as_str())))
        .with_value("sso_url", Some(Value::public_url(sso_url.as_str())))
        .with_values("certificates", certificates.iter().map(|one| Value::fingerprint(&one.0)))
        .with_optional("attributes.email", email.as_ref())
        .with_optional("attributes.given_name", given_name.as_ref())
        .with_optional("attributes.family_name", family_name.as_ref())
        .with_optional("attributes.groups", groups.as_ref())
        .with_flag("sign_requests", *signs_requests)
        .with_flag("encrypt", *encrypts)
}

fn of_ldap(ldap: &Ldap) -> Facts {
    let Ldap {
        preset,
        urls,
        ca_certificates,
        bind_dn,
        bind_password,
        users_base,
        users_filter,
        groups_base,
        groups_filter,
        attributes,
        sync_minutes,
        migrates_passwords,
    } = ldap;

    let mut facts = Facts::default();
    for (attribute, name) in attributes {
        facts = facts.with(&format!("attributes.{}", attribute.name()), name);
    }
    facts
        .with("preset", preset.name())
        .with_list("urls", urls)
        .with_values("ca_certificates", ca_certificates.iter().map(|one| Value::fingerprint(one)))
        .with_value("bind_dn", Some(Value::withheld(bind_dn)))
        .with_value("bind_password", bind_password.as_ref().map(Value::secret))
        .with("users_base", users_base)
        .with("groups_base", groups_base)
        // A filter can name people: `(!(uid=ann))`.
        .with_value("users_filter", Some(Value::withheld(users_filter)))
        .with_value("groups_filter", Some(Value::withheld(groups_filter)))
        .with("sync_minutes", sync_minutes)
        .with_flag("migrate_passwords", *migrates_passwords)
}
