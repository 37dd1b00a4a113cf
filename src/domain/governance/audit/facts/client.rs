//! The facts of an application.

use super::{Facts, Value};
use crate::ldap::posix::values::IdRanges;
use crate::openid::access::Access;
use crate::openid::api_access::ApiAccess;
use crate::openid::client::{Client, ClientKeys, GroupsClaim};
use crate::openid::federated::{IssuerKeys, Trust};
use crate::openid::key::Algorithm;
use crate::openid::keycloak::mapper::{JsonType, MappedClaim, Mapper, MapperEffect, MapperSource};
use crate::openid::keycloak::{KeycloakExtras, KeycloakFormat};
use crate::openid::launcher::Launcher;
use crate::openid::mapping::{Destination, Mapping, Source};
use crate::openid::options::{Integration, Options, SharedGroups};
use crate::openid::prefix::Prefixes;
use crate::openid::profile::SecurityProfile;
use crate::openid::proxy::Proxy;
use crate::organization::access::Mode;
use crate::provisioning::Provisioning;
use crate::saml::application::{Attribute, Binding, NameIdFormat, Saml, SignedPart};
use crate::{GroupId, Label, Lifetime, Principal, Resource, ldap};

impl Facts {
    pub(in crate::governance::audit) fn of_provisioning(settings: &Provisioning) -> Self {
        let Provisioning {
            id: _,
            created_at: _,
            updated_at: _,
            url,
            token,
            profile,
            state,
            groups,
            attributes,
        } = settings;
        let attributes = attributes.iter().map(|one| (&one.name, of_source(&one.source)));

        with_named(Self::default(), "attributes", attributes)
            .with_value("url", Some(Value::private_url(url)))
            .with_value("token", Some(Value::secret(token)))
            .with("profile", profile.name())
            .with("state", state.name())
            .with_list("groups", groups.iter().copied().map(name_group))
    }

    pub(in crate::governance::audit) fn of_trust(trust: &Trust) -> Self {
        let Trust { label, issuer, claims, audience, keys, is_single_use } = trust;
        let mut facts = Self::default()
            .with("label", label)
            .with_value("issuer", Some(Value::public_url(issuer.as_str())))
            .with_optional("audience", audience.as_ref())
            .with_flag("single_use", *is_single_use);

        // A value may be an email address.
        for (name, values) in claims {
            let field = format!("claims.{}", Value::key(name));
            facts = facts.with_list(&field, values.iter().map(String::as_str).map(Value::key));
        }

        match keys {
            IssuerKeys::Discovery => facts,
            IssuerKeys::At(url) => facts.with_value("jwks_uri", Some(Value::private_url(url.as_str()))),
            IssuerKeys::Inline(jwks) => facts.with_value("jwks", Some(Value::fingerprint(jwks.as_bytes()))),
        }
    }

    pub(in crate::governance::audit) fn of_client(client: &Client, options: &Options) -> Self {
        let Client {
            id: _,
            client_type: _,
            created_at: _,
            updated_at: _,
            name,
            redirect_uris,
            logout_uris,
            notice_uri,
            home_page,
            grants,
            asks_consent,
            is_without_pkce,
            scopes,
            resources,
            exchanges_for,
            keys,
            names_endpoint,
            is_pushed_only,
            is_key_bound,
            acts_as,
            algorithm,
            access,
            is_enabled,
            open_scopes,
            default_resource,
            default_scopes,
            refresh,
            repeats_assertions,
            has_small_id_tokens,
            groups_claim,
        } = client;
        let algorithm = match algorithm {
            Algorithm::Rs256 => "RS256",
            Algorithm::Es256 | Algorithm::Registration => "ES256",
        };
        let groups_claim = match groups_claim {
            GroupsClaim::Roles => "roles",
            GroupsClaim::Groups => "groups",
        };

        let facts = of_options(options)
            .with("name", name)
            .with_flag("enabled", *is_enabled)
            .with_values("redirect_uris", redirect_uris.iter().map(Value::public_url))
            .with_values("logout_uris", logout_uris.iter().map(Value::public_url))
            .with_value("backchannel_logout_uri", notice_uri.as_ref().map(Value::private_url))
            .with_value("home_page", home_page.as_ref().map(Value::public_url))
            .with_list("grant_types", grants.iter().map(|grant| grant.name()))
            .with("consent", if *asks_consent { "ask" } else { "never" })
            .with("pkce", if *is_without_pkce { "optional" } else { "required" })
            .with_list("scopes", scopes)
            .with_list("open_scopes", open_scopes)
            .with_list("default_scopes", default_scopes)
            .with_values("resources", resources.iter().map(Value::public_url))
            .with_value("default_resource", default_resource.as_ref().map(Value::public_url))
            .with_values("exchange_to", exchanges_for.iter().map(Value::public_url))
            .with("assertion_audience", if *names_endpoint { "token_endpoint" } else { "issuer" })
            .with("assertion_reuse", if *repeats_assertions { "until_expiry" } else { "never" })
            .with_flag("require_pushed_authorization_requests", *is_pushed_only)
            .with_flag("dpop_bound_access_tokens", *is_key_bound)
            .with_optional("service_account", acts_as.map(Principal::Service))
            .with("algorithm", algorithm)
            .with_optional("access_token_seconds", access.map(Lifetime::seconds))
            .with_optional("refresh_token_seconds", refresh.map(Lifetime::seconds))
            .with("id_token_claims", if *has_small_id_tokens { "minimal" } else { "all" })
            .with("groups_claim", groups_claim);
        match keys {
            ClientKeys::None => facts,
            // Earlier releases have stored private keys too.
            ClientKeys::Inline(keys) => facts.with_value("jwks", Some(Value::withheld(keys))),
            ClientKeys::At(uri) => facts.with_value("jwks_uri", Some(Value::private_url(uri))),
        }
    }
}

fn of_options(options: &Options) -> Facts {
    let Options {
        access,
        shared_groups,
        launcher: Launcher { is_hidden, description, icon },
        saml,
        proxy,
        allows_preflights,
        sends_address,
        ldap,
        id_ranges,
        claims,
        api_access,
        integration: Integration { always_scopes, refresh_idle, allows_http, recipe },
        prefixes: Prefixes { redirect, logout },
        has_legacy_subject,
        keycloak,
        keycloak_extras,
        profile,
        contact_url,
        withholds_scopes,
        revokes_on_lost_claims,
        keeps_no_accounts,
        shares_sessions,
        organizations,
        theme,
        sign_in_url,
    } = options;
    let no_rule = Access { everyone: true, ..Access::default() };
    let shared_groups = match shared_groups {
        None => vec!["default".to_owned()],
        Some(SharedGroups::All) => vec!["all".to_owned()],
        Some(SharedGroups::Only(groups)) => groups.iter().copied().map(name_group).collect(),
    };
    let claims = claims.iter().map(|claim| (&claim.name, of_claim(claim)));

    with_named(Facts::default(), "claims", claims)
        .with_flag("access", access.is_some())
        .with_section("access", Some(of_access(access.as_ref().unwrap_or(&no_rule))))
        .with_list("shared_groups", shared_groups)
        .with_flag("launcher.hidden", *is_hidden)
        .with_optional("launcher.description", description.as_ref())
        .with_value("launcher.icon", icon.as_ref().map(|icon| Value::fingerprint(icon.bytes())))
        .with_flag("saml", saml.is_some())
        .with_section("saml", saml.as_ref().map(of_saml))
        .with_flag("proxy", proxy.is_some())
        .with_section("proxy", proxy.as_ref().map(of_proxy))
        .with_flag("proxy.allow_preflight", *allows_preflights)
        .with_flag("proxy.sends_address", *sends_address)
        .with_flag("ldap", ldap.is_some())
        .with_flag("ldap.posix", matches!(ldap, Some(ldap::Ldap { has_posix: true })))
        .with_section("ldap.user_attributes", id_ranges.map(of_id_ranges))
        .with_section("api_access", api_access.as_ref().map(of_api_access))
        .with_list("always_scopes", always_scopes)
        .with_optional("refresh_idle_seconds", refresh_idle.map(Lifetime::seconds))
        .with_flag("allow_http", *allows_http)
        .with_flag("withhold_scopes", *withholds_scopes)
        .with_flag("revoke_on_lost_claims", *revokes_on_lost_claims)
        .with_flag("keeps_no_accounts", *keeps_no_accounts)
        .with_flag("shared_sessions", *shares_sessions)
        .with_optional("organizations", (organizations.mode != Mode::Off).then(|| organizations.mode.name()))
        .with_flag("organization_sign_up", organizations.allows_sign_up)
        .with_optional("theme", theme.as_ref())
        .with_value("sign_in_url", sign_in_url.as_ref().map(Value::public_url))
        .with_optional("profile", profile.map(SecurityProfile::name))
        .with_value("contact_url", contact_url.as_ref().map(Value::public_url))
        .with_optional("recipe", recipe.as_ref())
        .with_values("redirect_prefixes", redirect.iter().map(Value::public_url))
        .with_values("logout_prefixes", logout.iter().map(Value::public_url))
        .with("subject", if *has_legacy_subject { "legacy_id" } else { "id" })
        .with("token_format", if keycloak.is_some() { "keycloak" } else { "standard" })
        .with_section("keycloak", keycloak.as_ref().map(of_keycloak))
        .with_section(
            "keycloak",
            (*keycloak_extras != KeycloakExtras::default()).then(|| of_extras(keycloak_extras)),
        )
}

fn of_access(access: &Access) -> Facts {
    let Access { everyone, groups, roles, users, assurance } = access;
    Facts::default()
        .with_flag("everyone", *everyone)
        .with_list("groups", groups.iter().copied().map(name_group))
        .with_list("roles", roles)
        .with_list("users", users.iter().copied().map(Principal::User))
        .with("assurance", assurance.name())
}

fn of_api_access(access: &ApiAccess) -> Facts {
    let ApiAccess { service, user } = access;
    // An empty list is access without permissions.
    let entries = user.iter().flat_map(|permissions| permissions.iter().map(ToString::to_string));
    let sign_in = user.as_ref().map(|_| "(sign-in)".to_owned());
    Facts::default().with_flag("service", *service).with_list("user", sign_in.into_iter().chain(entries))
}

fn of_id_ranges(IdRanges { min_uid, max_uid, min_gid, max_gid }: IdRanges) -> Facts {
    Facts::default()
        .with("min_uid", min_uid)
        .with("max_uid", max_uid)
        .with("min_gid", min_gid)
        .with("max_gid", max_gid)
}

fn of_proxy(proxy: &Proxy) -> Facts {
    let Proxy { origins, public_paths, session } = proxy;
    Facts::default()
        .with_list("origins", origins)
        .with_list("public_paths", public_paths)
        .with("session_seconds", session.seconds())
}

fn of_keycloak(format: &KeycloakFormat) -> Facts {
    let KeycloakFormat {
        scopes,
        audiences,
        resolves_audiences,
        roles,
        groups_claim,
        has_group_paths,
        groups_in,
    } = format;
    let roles: Vec<&str> =
        roles.as_ref().map_or_else(|| vec!["(all)"], |roles| roles.iter().map(Label::as_str).collect());

    Facts::default()
        .with_list("scopes", scopes)
        .with_list("audiences", audiences)
        .with_flag("resolve_audiences", *resolves_audiences)
        .with_list("roles", roles)
        .with_optional("groups_claim", groups_claim.as_ref())
        .with_flag("group_paths", *has_group_paths)
        .with_list("groups_in", groups_in.iter().copied().map(name_destination))
}

fn of_extras(extras: &KeycloakExtras) -> Facts {
    let KeycloakExtras {
        web_origins,
        has_jwt_refresh_tokens,
        allows_any_loopback_port,
        has_complete_claims,
        forces_name_id_format,
        optional_scopes,
        hidden_scopes,
        scope_roles,
        role_clients,
        subject,
        mappers,
    } = extras;
    let scope_roles =
        scope_roles.iter().map(|(scope, roles)| (scope, Facts::default().with_list("roles", roles)));

    let facts = with_named(Facts::default(), "scope_roles", scope_roles);
    with_named(facts, "mappers", mappers.iter().map(of_mapper))
        .with_list("web_origins", web_origins)
        .with_flag("jwt_refresh_tokens", *has_jwt_refresh_tokens)
        .with_flag("any_loopback_port", *allows_any_loopback_port)
        .with_flag("complete_claims", *has_complete_claims)
        .with_flag("force_name_id_format", *forces_name_id_format)
        .with_list("optional_scopes", optional_scopes)
        .with_list("hidden_scopes", hidden_scopes)
        .with_list("role_clients", role_clients)
        .with_section("subject", subject.as_ref().map(of_source))
}

fn of_mapper(mapper: &Mapper) -> (&Label, Facts) {
    let (name, facts) = match &mapper.effect {
        MapperEffect::Audience(audience) => (audience, Facts::default().with("audience", audience)),
        MapperEffect::Role(role) => (role, Facts::default().with("role", role)),
        MapperEffect::Claim(MappedClaim { name, source, prefix, json_type, is_list, places }) => {
            let facts = if let MapperSource::Common(common) = source {
                of_source(common)
            } else {
                Facts::default().with_optional("from", source.name())
            };
            let facts = facts
                .with_optional("prefix", prefix.as_ref())
                .with_optional("type", json_type.map(JsonType::name))
                .with_flag("list", *is_list)
                .with_list("in", places.iter().map(|place| place.name()));
            (name, facts)
        }
    };
    (name, facts.with_optional("scope", mapper.scope.as_ref()))
}

fn of_saml(saml: &Saml) -> Facts {
    let Saml {
        metadata_url,
        entity_id,
        acs_urls,
        acs_indexes,
        logout_url,
        logout_response_url,
        logout_binding,
        certificates,
        encryption_certificate,
        requires_signed_requests,
        name_id,
        attributes,
        signs,
        encrypts,
        is_idp_initiated,
        relay_state,
        session,
    } = saml;
    let name_id = match name_id {
        NameIdFormat::Persistent => "persistent",
        NameIdFormat::Email => "email",
        NameIdFormat::Unspecified => "unspecified",
        NameIdFormat::Transient => "transient",
    };
    let signs = match signs {
        SignedPart::Both => "both",
        SignedPart::Assertion => "assertion",
        SignedPart::Response => "response",
    };
    let attributes = attributes.iter().map(|Attribute { name, source, if_group }| {
        (name, of_source(source).with_optional("if_group", if_group.map(name_group)))
    });

    with_named(Facts::default(), "attributes", attributes)
        .with_value("metadata_url", metadata_url.as_ref().map(Value::private_url))
        .with_value("entity_id", entity_id.as_ref().map(Value::public_url))
        .with_values("acs_urls", acs_urls.iter().map(Value::public_url))
        .with_list("acs_indexes", acs_indexes)
        .with_value("logout_url", logout_url.as_ref().map(Value::public_url))
        .with_value("logout_response_url", logout_response_url.as_ref().map(Value::public_url))
        .with("logout_binding", name_binding(*logout_binding))
        .with_values("certificates", certificates.iter().map(|one| Value::fingerprint(&one.0)))
        .with_value(
            "encryption_certificate",
            encryption_certificate.as_ref().map(|one| Value::fingerprint(&one.0)),
        )
        .with_flag("require_signed_requests", *requires_signed_requests)
        .with("name_id", name_id)
        .with("sign", signs)
        .with_flag("encrypt", *encrypts)
        .with_flag("idp_initiated", *is_idp_initiated)
        .with_value("relay_state", relay_state.as_ref().map(Value::withheld))
        .with("session_seconds", session.seconds())
}

fn of_claim(claim: &Mapping) -> Facts {
    let Mapping { name: _, source, if_group, if_role, is_list, destinations } = claim;
    of_source(source)
        .with_optional("if_group", if_group.map(name_group))
        .with_optional("if_role", if_role.as_ref())
        .with_flag("list", *is_list)
        .with_list("in", destinations.iter().copied().map(name_destination))
}

fn of_source(source: &Source) -> Facts {
    let from = match source {
        // Some applications expect a shared secret in a claim or a header.
        Source::Value(value) => return Facts::default().with_value("value", Some(Value::withheld(value))),
        Source::Attribute(key) => return Facts::default().with("from", format!("attributes.{key}")),
        Source::Hook(key) => return Facts::default().with("from", format!("hook.{key}")),
        Source::Organization(field) => return Facts::default().with("from", field.name()),
        Source::Id => "id",
        Source::Login => "login",
        Source::Email => "email",
        Source::Name => "name",
        Source::GivenName => "given_name",
        Source::FamilyName => "family_name",
        Source::Groups => "groups",
        Source::Roles => "roles",
        Source::Amr => "amr",
    };
    Facts::default().with("from", from)
}

/// Adds a list of names, and a section for each. A name that is used again counts on: `role`, `role#2`.
fn with_named<'n>(mut facts: Facts, field: &str, entries: impl Iterator<Item = (&'n Label, Facts)>) -> Facts {
    let mut names: Vec<String> = Vec::new();
    for (name, section) in entries {
        let name = Value::key(name.as_str());
        let mut unique = name.clone();
        let mut number = 1;
        while names.contains(&unique) {
            number += 1;
            unique = format!("{name}#{number}");
        }

        facts = facts.with_section(&format!("{field}.{unique}"), Some(section));
        names.push(unique);
    }
    facts.with_list(field, names)
}

pub(super) fn name_group(group: GroupId) -> String {
    Resource::Group(group).to_string()
}

pub(super) const fn name_binding(binding: Binding) -> &'static str {
    match binding {
        Binding::Redirect => "redirect",
        Binding::Post => "post",
    }
}

const fn name_destination(destination: Destination) -> &'static str {
    match destination {
        Destination::IdToken => "id_token",
        Destination::UserInfo => "userinfo",
        Destination::AccessToken => "access_token",
    }
}
