//! The settings of a client that have rows of their own: earlier releases must be able to read the row of the client, and a check of
//! a token reads only what it needs. The revision of the client covers them all.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::access::{self, Access, AccessChanges};
use super::api_access::{self, ApiAccess};
use super::claimed;
use super::client::{self, Client, ClientId, ClientSetting, MAX_ENTRIES};
use super::keycloak::{self, ExtraSetting, KeycloakExtras, KeycloakFormat, KeycloakSetting};
use super::launcher::{self, Launcher, LauncherSetting};
use super::legacy_id;
use super::mapping::{self, Mapping};
use super::own_page;
use super::prefix::{self, Prefixes};
use super::profile::{self, SecurityProfile};
use super::proxy::{self, Proxy, ProxyChanges};
use super::redirect::RedirectUri;
use super::resource;
use super::shared_session;
use super::theme::{self, ThemeName};
use crate::authority::{Me, permission};
use crate::compatibility::WITHHOLDS_SCOPES;
use crate::ldap::posix::values::{self as posix, IdRanges};
use crate::ldap::{self, Ldap, LdapChanges};
use crate::organization::access::{self as organizations, ClientSettings, Mode};
use crate::rows::tables;
use crate::saml::application::{self as saml, Saml, SamlSetting};
use crate::{
    AccountId, Context, GroupId, Label, Lifetime, Permission, Principal, Read, Rejection, RoleName, UserId,
    group, provisioning, role,
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "independent settings")]
pub struct Options {
    pub access: Option<Access>,
    pub shared_groups: Option<SharedGroups>,
    pub launcher: Launcher,
    pub saml: Option<Saml>,
    pub proxy: Option<Proxy>,
    /// See [`proxy::allows_preflights`]. It is removed with `proxy`.
    pub allows_preflights: bool,
    /// See [`proxy::sends_address`]. It is removed with `proxy`.
    pub sends_address: bool,
    pub ldap: Option<Ldap>,
    /// Only if its tree has the POSIX values in the attributes of users. They are removed with `ldap`.
    pub id_ranges: Option<IdRanges>,
    pub claims: Vec<Mapping>,
    pub api_access: Option<ApiAccess>,
    pub integration: Integration,
    pub prefixes: Prefixes,
    /// Whether `sub` is the legacy ID of a user who has one.
    pub has_legacy_subject: bool,
    pub keycloak: Option<KeycloakFormat>,
    /// They are removed with `keycloak`.
    pub keycloak_extras: KeycloakExtras,
    pub profile: Option<SecurityProfile>,
    /// See [`contact_url`].
    pub contact_url: Option<Label>,
    /// Whether dynamic clients get none of its scopes, even if it is only an API.
    pub withholds_scopes: bool,
    /// See [`claimed::tracks_all`].
    pub revokes_on_lost_claims: bool,
    /// See [`keeps_no_accounts`].
    pub keeps_no_accounts: bool,
    pub organizations: ClientSettings,
    pub theme: Option<ThemeName>,
    /// See [`own_page`].
    pub sign_in_url: Option<Label>,
    /// See [`shared_session`].
    pub shares_sessions: bool,
}

/// The groups that an application is told about. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SharedGroups {
    All,
    Only(Vec<GroupId>),
}

impl SharedGroups {
    /// Those of a client without a choice of its own. They follow the rule's list even while it admits everyone.
    pub fn of_rule(rule: &Access) -> Self {
        if rule.groups.is_empty() { Self::All } else { Self::Only(rule.groups.clone()) }
    }
}

/// What products need that cannot be configured otherwise.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Integration {
    /// Scopes that are added to every authorization request.
    pub always_scopes: Vec<Permission>,
    /// A session with refresh tokens expires if it is not refreshed for this long.
    pub refresh_idle: Option<Lifetime>,
    /// Whether its URIs may use `http` on any host.
    pub allows_http: bool,
    /// The name of the recipe from which the client was created.
    pub recipe: Option<Label>,
}

/// A change of one option; `None` removes it. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ClientOption {
    Access(Option<AccessChanges>),
    SharedGroups(Option<SharedGroups>),
    Launcher(LauncherSetting),
    Saml(Option<Vec<SamlSetting>>),
    Proxy(Option<ProxyChanges>),
    Ldap(Option<LdapChanges>),
    Claims(Vec<Mapping>),
    /// [`ApiAccess::service`].
    ApiService(bool),
    /// [`ApiAccess::user`].
    ApiUser(Option<Vec<Permission>>),
    AlwaysScopes(Vec<Permission>),
    RefreshIdle(Option<Lifetime>),
    AllowsHttp(bool),
    Recipe(Option<Label>),
    RedirectPrefixes(Vec<RedirectUri>),
    LogoutPrefixes(Vec<RedirectUri>),
    LegacySubject(bool),
    /// Enables the format, or removes it with its settings.
    KeycloakFormat(bool),
    /// It also enables the format.
    Keycloak(KeycloakSetting),
    AllowsPreflights(bool),
    /// It also enables the format.
    KeycloakExtra(ExtraSetting),
    Profile(Option<SecurityProfile>),
    SendsAddress(bool),
    ContactUrl(Option<Label>),
    WithholdsScopes(bool),
    RevokesOnLostClaims(bool),
    IdRanges(Option<IdRanges>),
    KeepsNoAccounts(bool),
    /// [`Mode::Off`] also ends the sign-up.
    Organizations(Mode),
    OrganizationSignUp(bool),
    Theme(Option<ThemeName>),
    SignInUrl(Option<Label>),
    SharesSessions(bool),
}

impl ClientOption {
    /// Whether only nodes that know organizations and hooks can read it.
    pub(super) fn names_organizations_or_hooks(&self) -> bool {
        let has_new = |setting: &SamlSetting| matches!(setting, SamlSetting::Attributes(all) if all.iter().any(|one| one.source.is_of_session()));

        matches!(self, Self::Organizations(_) | Self::OrganizationSignUp(_))
            || matches!(self, Self::Claims(claims) if claims.iter().any(|claim| claim.source.is_of_session()))
            || matches!(self, Self::Saml(Some(settings)) if settings.iter().any(has_new))
    }
}

impl Options {
    /// The options after these settings.
    #[must_use]
    pub fn with(&self, settings: &[ClientSetting]) -> Self {
        let mut options = self.clone();
        for setting in settings {
            if let ClientSetting::Option(option) = setting {
                options.set(option.clone());
            }
        }
        options.api_access = options.api_access.filter(|access| *access != ApiAccess::default());
        options.allows_preflights &= options.proxy.is_some();
        options.sends_address &= options.proxy.is_some();
        options.id_ranges = options.ldap.and(options.id_ranges);
        if options.keycloak.is_none() {
            options.keycloak_extras = KeycloakExtras::default();
        }
        options
    }

    fn set(&mut self, option: ClientOption) {
        match option {
            ClientOption::Access(changes) => {
                self.access = changes.map(|new| new.applied_to(self.access.take()));
            }
            ClientOption::SharedGroups(groups) => self.shared_groups = groups,
            ClientOption::Launcher(setting) => self.launcher.set(&setting),
            ClientOption::Saml(changes) => {
                self.saml = changes.map(|new| self.saml.take().unwrap_or_default().with(new));
            }
            ClientOption::Proxy(changes) => self.proxy = changes.map(|new| new.applied_to(self.proxy.take())),
            ClientOption::Ldap(changes) => self.ldap = changes.map(|new| new.applied_to(self.ldap)),
            ClientOption::IdRanges(ranges) => self.id_ranges = ranges,
            ClientOption::Claims(claims) => self.claims = claims,
            ClientOption::ApiService(may) => self.api_access.get_or_insert_default().service = may,
            ClientOption::ApiUser(list) => self.api_access.get_or_insert_default().user = list,
            ClientOption::AlwaysScopes(scopes) => self.integration.always_scopes = scopes,
            ClientOption::RefreshIdle(lifetime) => self.integration.refresh_idle = lifetime,
            ClientOption::AllowsHttp(does) => self.integration.allows_http = does,
            ClientOption::Recipe(recipe) => self.integration.recipe = recipe,
            ClientOption::RedirectPrefixes(prefixes) => self.prefixes.redirect = prefixes,
            ClientOption::LogoutPrefixes(prefixes) => self.prefixes.logout = prefixes,
            ClientOption::LegacySubject(has) => self.has_legacy_subject = has,
            ClientOption::KeycloakFormat(has) => {
                self.keycloak = has.then_some(self.keycloak.take().unwrap_or_default());
            }
            ClientOption::Keycloak(setting) => self.keycloak.get_or_insert_default().set(setting),
            ClientOption::Profile(profile) => self.profile = profile,
            ClientOption::ContactUrl(url) => self.contact_url = url,
            ClientOption::WithholdsScopes(does) => self.withholds_scopes = does,
            ClientOption::RevokesOnLostClaims(does) => self.revokes_on_lost_claims = does,
            ClientOption::KeepsNoAccounts(is_so) => self.keeps_no_accounts = is_so,
            ClientOption::Organizations(Mode::Off) => self.organizations = ClientSettings::default(),
            ClientOption::Organizations(mode) => self.organizations.mode = mode,
            ClientOption::OrganizationSignUp(is_allowed) => self.organizations.allows_sign_up = is_allowed,
            ClientOption::Theme(name) => self.theme = name,
            ClientOption::SignInUrl(url) => self.sign_in_url = url,
            ClientOption::SharesSessions(does) => self.shares_sessions = does,
            ClientOption::AllowsPreflights(does) => self.allows_preflights = does,
            ClientOption::SendsAddress(does) => self.sends_address = does,
            ClientOption::KeycloakExtra(setting) => {
                self.keycloak.get_or_insert_default();
                self.keycloak_extras.set(setting);
            }
        }
    }

    /// The field of a protocol beside OpenID Connect that the client uses, if any.
    pub(super) fn other_protocol(&self) -> Option<&'static str> {
        let protocols =
            [("saml", self.saml.is_some()), ("proxy", self.proxy.is_some()), ("ldap", self.ldap.is_some())];
        protocols.into_iter().find_map(|(field, is_used)| is_used.then_some(field))
    }

    /// Removes the OAuth grants of a client that has another protocol and no redirect URIs. Settings that ask for one are rejected.
    pub(super) fn remove_grants(
        &self,
        client: &mut Client,
        settings: &[ClientSetting],
    ) -> Result<(), Rejection> {
        let Some(field) = self.other_protocol().filter(|_| client.redirect_uris.is_empty()) else {
            return Ok(());
        };
        if settings
            .iter()
            .any(|setting| matches!(setting, ClientSetting::Grants(grants) if !grants.is_empty()))
        {
            let rule =
                format!("a client with `{field}` has OAuth grants only if it also has `redirect_uris`");
            return Err(Rejection::invalid("grant_types", &rule));
        }
        client.grants.clear();
        Ok(())
    }

    /// The permissions that tokens of its users may use at the API.
    pub(super) fn api_permissions(&self) -> &[Permission] {
        self.api_access.as_ref().and_then(|access| access.user.as_deref()).unwrap_or_default()
    }

    /// Whether the change from `before` requires step-up authentication.
    pub(super) fn is_wider_than(&self, before: &Self) -> bool {
        let [access, access_before] = [self, before].map(|of| of.access.clone().unwrap_or_else(Access::open));
        let saml_before = before.saml.clone().unwrap_or_default();
        let proxy_before = before.proxy.clone().unwrap_or_default();
        access.is_wider_than(&access_before)
            || self.saml.as_ref().is_some_and(|saml| saml.is_wider_than(&saml_before))
            || self.proxy.as_ref().is_some_and(|proxy| proxy.is_wider_than(&proxy_before))
            || (self.allows_preflights && !before.allows_preflights)
            || (self.proxy.is_some() && !self.sends_address && before.sends_address)
            || (before.revokes_on_lost_claims && !self.revokes_on_lost_claims)
            || (self.ldap.is_some() && before.ldap.is_none())
            || (self.id_ranges.is_some() && self.id_ranges != before.id_ranges)
            || (self.profile.is_none() && before.profile.is_some())
            || self.shared_groups != before.shared_groups
            || (self.shares_all_by_default() && !before.shares_all_by_default())
            || !self.has_claims_of(before)
            || self.prefixes.is_wider_than(&before.prefixes)
            || (self.api_access.is_some() && self.api_access != before.api_access)
            || (self.integration.allows_http && !before.integration.allows_http)
            || self.organizations.mode != before.organizations.mode
            || self.has_new_sign_in_url(before)
            // The audit log no longer has each token.
            || (self.shares_sessions && !before.shares_sessions)
            || (self.organizations.allows_sign_up && !before.organizations.allows_sign_up)
    }

    /// That page sees the passwords of all users.
    fn has_new_sign_in_url(&self, before: &Self) -> bool {
        self.sign_in_url.is_some() && self.sign_in_url != before.sign_in_url
    }

    fn shares_all_by_default(&self) -> bool {
        self.shared_groups.is_none() && self.access.as_ref().is_none_or(|access| access.groups.is_empty())
    }

    pub(super) fn may_replace(&self, before: &Self, me: &Me<'_>) -> Result<(), Rejection> {
        let opens_ports = self.keycloak_extras.allows_any_loopback_port
            && !before.keycloak_extras.allows_any_loopback_port
            && self.prefixes != Prefixes::default();
        if opens_ports || self.has_new_sign_in_url(before) || self.prefixes.is_wider_than(&before.prefixes) {
            me.need(permission::EVERYTHING)?;
        }
        if self.has_new_sign_in_url(before) {
            crate::operator::must_outrank_all(me)?;
        }
        // Its secret reads the users and groups.
        if self.ldap.is_some() {
            me.need(permission::READ_USERS)?;
            me.need(permission::READ_GROUPS)?;
        }
        if self.has_claims_of(before) { Ok(()) } else { mapping::may_write(me) }
    }

    /// Whether the settings that decide who is who in the application are the same.
    fn has_claims_of(&self, other: &Self) -> bool {
        self.claims == other.claims
            && self.has_legacy_subject == other.has_legacy_subject
            && self.keycloak == other.keycloak
            && self.keycloak_extras == other.keycloak_extras
            && self
                .saml
                .as_ref()
                .is_none_or(|saml| saml.has_identity_of(&other.saml.clone().unwrap_or_default()))
    }

    /// The fixed audiences of tokens in Keycloak's format.
    pub(super) fn audiences(&self) -> &[Label] {
        self.keycloak.as_ref().map_or_default(|format| format.audiences.as_slice())
    }

    fn check(&self, rows: &dyn Read, account: AccountId) -> Result<(), Rejection> {
        let (access, proxy) =
            (self.access.clone().unwrap_or_default(), self.proxy.clone().unwrap_or_default());
        let shared =
            if let Some(SharedGroups::Only(groups)) = &self.shared_groups { groups.as_slice() } else { &[] };
        for (field, length) in [
            ("access.groups", access.groups.len()),
            ("access.roles", access.roles.len()),
            ("access.users", access.users.len()),
            ("shared_groups", shared.len()),
            ("proxy.origins", proxy.origins.len()),
            ("proxy.public_paths", proxy.public_paths.len()),
            ("claims", self.claims.len()),
            ("api_access.user", self.api_permissions().len()),
            ("always_scopes", self.integration.always_scopes.len()),
            ("redirect_prefixes", self.prefixes.redirect.len()),
            ("logout_prefixes", self.prefixes.logout.len()),
        ] {
            if length > MAX_ENTRIES {
                return Err(Rejection::invalid(field, &format!("must have at most {MAX_ENTRIES} entries")));
            }
        }
        access.groups.iter().try_for_each(|id| group::must_exist(rows, account, *id, "access.groups"))?;
        access.roles.iter().try_for_each(|name| role::must_exist(rows, account, name, "access.roles"))?;
        for user in &access.users {
            if !Principal::User(*user).exists(rows, account)? {
                return Err(Rejection::invalid("access.users", &format!("there is no user {user}")));
            }
        }
        shared.iter().try_for_each(|id| group::must_exist(rows, account, *id, "shared_groups"))?;
        for claim in &self.claims {
            claim.check()?;
            claim.if_group.iter().try_for_each(|id| group::must_exist(rows, account, *id, "claims"))?;
            claim.if_role.iter().try_for_each(|name| role::must_exist(rows, account, name, "claims"))?;
        }
        self.keycloak.iter().try_for_each(KeycloakFormat::check)?;
        self.keycloak.iter().try_for_each(|format| self.keycloak_extras.check(format))?;
        self.saml.iter().try_for_each(|saml| saml.check(rows, account))?;
        if self.saml.is_some() && self.access.is_none() {
            let rule = "SAML requires an access rule; to admit all users, send {\"everyone\": true}";
            return Err(Rejection::invalid("access", rule));
        }
        if self.proxy.is_some() && proxy.origins.is_empty() {
            return Err(Rejection::invalid("proxy.origins", "must name at least one origin"));
        }
        if self.proxy.is_some() && self.access.is_none() {
            let rule = "forward auth requires an access rule; to admit all users, send {\"everyone\": true}";
            return Err(Rejection::invalid("access", rule));
        }
        if self.ldap.is_some() && self.access.is_none() {
            let rule = "LDAP requires an access rule; to admit all users, send {\"everyone\": true}";
            return Err(Rejection::invalid("access", rule));
        }
        if self.id_ranges.is_some() && !self.ldap.is_some_and(|ldap| ldap.has_posix) {
            return Err(Rejection::invalid("ldap.user_attributes", "requires `ldap.posix`"));
        }
        self.id_ranges.iter().try_for_each(IdRanges::check)?;
        self.theme.iter().try_for_each(|name| theme::must_exist(rows, account, name))?;
        self.check_organizations()
    }

    fn check_organizations(&self) -> Result<(), Rejection> {
        let ClientSettings { mode, allows_sign_up } = self.organizations;
        if mode == Mode::Off {
            let rule = "requires `organizations` to be `optional` or `required`";
            return if allows_sign_up {
                Err(Rejection::invalid("organization_sign_up", rule))
            } else {
                Ok(())
            };
        }
        if self.proxy.is_some() {
            return Err(Rejection::invalid(
                "organizations",
                "must be `off` with `proxy`: no header names an organization",
            ));
        }
        if mode == Mode::Required && self.ldap.is_some() {
            return Err(Rejection::invalid(
                "organizations",
                "cannot be `required` with `ldap`: a bind names no organization",
            ));
        }

        let mapped = self.claims.iter().map(|claim| claim.name.to_string());
        let mut names = mapped.chain(self.keycloak_extras.claims().map(keycloak::mapper::MappedClaim::root));
        match names.find(|name| mapping::is_organization_claim(name)) {
            Some(name) => {
                let rule =
                    format!("`{name}` is reserved while `organizations` is not `off`, and cannot be mapped");
                Err(Rejection::invalid("claims", &rule))
            }
            None => Ok(()),
        }
    }
}

/// All options of a client.
pub fn of(rows: &dyn Read, account: AccountId, client: &ClientId) -> Result<Options, Rejection> {
    let shared = tables::CLIENT_SHARED_GROUPS.get(rows, account, client.as_str().as_bytes())?;
    Ok(Options {
        access: access::of(rows, account, client)?,
        shared_groups: shared.map(|row| row.value),
        launcher: launcher::of(rows, account, client)?,
        saml: saml::of(rows, account, client)?,
        proxy: proxy::of(rows, account, client)?,
        allows_preflights: proxy::allows_preflights(rows, account, client),
        sends_address: proxy::sends_address(rows, account, client),
        ldap: ldap::of(rows, account, client)?,
        id_ranges: posix::ranges_of(rows, account, client)?,
        claims: mapping::of(rows, account, client)?,
        api_access: api_access::of(rows, account, client)?,
        integration: integration(rows, account, client)?,
        prefixes: prefix::of(rows, account, client)?,
        has_legacy_subject: legacy_id::is_subject(rows, account, client),
        keycloak: keycloak::of(rows, account, client)?,
        keycloak_extras: keycloak::extras_of(rows, account, client)?,
        profile: profile::of(rows, account, client)?,
        contact_url: contact_url(rows, account, client)?,
        withholds_scopes: resource::withholds_scopes(rows, account, client)?,
        revokes_on_lost_claims: claimed::tracks_all(rows, account, client),
        keeps_no_accounts: keeps_no_accounts(rows, account, client),
        organizations: organizations::of_client(rows, account, client)?,
        theme: theme::of_client(rows, account, client)?,
        sign_in_url: own_page::url_of(rows, account, client)?,
        shares_sessions: shared_session::is_enabled(rows, account, client),
    })
}

/// Whether the account has an application that identifies users by their username or email address.
pub fn trusts_names(rows: &dyn Read, account: AccountId) -> bool {
    saml::is_used(rows, account)
        || proxy::is_used(rows, account)
        || ldap::is_used(rows, account)
        || provisioning::is_used(rows, account)
        || keycloak::subject::list_sources(rows, account)
            .is_ok_and(|all| all.contains(&mapping::Source::Login))
}

/// Whether only those who have signed in can have access to the application, as with a CLI or a mobile app.
pub fn keeps_no_accounts(rows: &dyn Read, account: AccountId, client: &ClientId) -> bool {
    tables::CLIENT_NO_ACCOUNTS.has(rows, account, client.as_str().as_bytes())
}

/// Where a user without access can ask for it: an `https` or `mailto` URL.
pub fn contact_url(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
) -> Result<Option<Label>, Rejection> {
    Ok(tables::CLIENT_CONTACT.get(rows, account, client.as_str().as_bytes())?.map(|row| row.value))
}

pub fn integration(rows: &dyn Read, account: AccountId, client: &ClientId) -> Result<Integration, Rejection> {
    let found = tables::CLIENT_INTEGRATION.get(rows, account, client.as_str().as_bytes())?;
    Ok(found.map_or_default(|row| row.value))
}

/// The groups that the client is told about. By default, those in its access rule; all, if that names none.
pub fn shared_groups(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
) -> Result<SharedGroups, Rejection> {
    if let Some(row) = tables::CLIENT_SHARED_GROUPS.get(rows, account, client.as_str().as_bytes())? {
        return Ok(row.value);
    }
    Ok(access::of(rows, account, client)?.as_ref().map_or(SharedGroups::All, SharedGroups::of_rule))
}

/// The clients whose access rule, shared groups, claims, SAML attributes or provisioning name one of the groups for which `is_meant` holds.
pub fn clients_naming(
    rows: &dyn Read,
    account: AccountId,
    is_meant: impl Fn(GroupId) -> bool,
) -> Result<BTreeSet<ClientId>, Rejection> {
    let mentions = list_group_mentions(rows, account)?;
    let naming = mentions.iter().filter(|(_, groups)| groups.iter().any(|group| is_meant(*group)));
    naming.map(|(key, _)| parse_client_key(key)).collect()
}

/// The groups that any client names, as in [`clients_naming`].
pub(crate) fn named_groups(rows: &dyn Read, account: AccountId) -> Result<BTreeSet<GroupId>, Rejection> {
    Ok(list_group_mentions(rows, account)?.into_iter().flat_map(|(_, groups)| groups).collect())
}

/// The key of a client, and the groups that one of its rows names.
type GroupMention = (Vec<u8>, Vec<GroupId>);

fn list_group_mentions(rows: &dyn Read, account: AccountId) -> Result<Vec<GroupMention>, Rejection> {
    let mut mentions: Vec<GroupMention> = Vec::new();
    for (key, row) in tables::CLIENT_ACCESS.scan(rows, account, &[], None, usize::MAX)? {
        mentions.push((key, row.value.groups));
    }
    for (key, row) in tables::CLIENT_SHARED_GROUPS.scan(rows, account, &[], None, usize::MAX)? {
        if let SharedGroups::Only(groups) = row.value {
            mentions.push((key, groups));
        }
    }
    for (key, row) in tables::CLIENT_CLAIMS.scan(rows, account, &[], None, usize::MAX)? {
        mentions.push((key, row.value.iter().filter_map(|claim| claim.if_group).collect()));
    }
    for (key, row) in tables::CLIENT_SAML.scan(rows, account, &[], None, usize::MAX)? {
        mentions
            .push((key, row.value.attributes.iter().filter_map(|attribute| attribute.if_group).collect()));
    }
    for (key, row) in tables::CLIENT_PROVISIONING.scan(rows, account, &[], None, usize::MAX)? {
        mentions.push((key, row.value.groups));
    }
    Ok(mentions)
}

/// The clients whose access rule or claims name the role.
pub fn clients_naming_role(
    rows: &dyn Read,
    account: AccountId,
    role: &RoleName,
) -> Result<BTreeSet<ClientId>, Rejection> {
    let mut clients =
        clients_with(&tables::CLIENT_ACCESS, rows, account, |access| access.roles.contains(role))?;
    clients.extend(clients_with(&tables::CLIENT_CLAIMS, rows, account, |claims| {
        claims.iter().any(|claim| claim.if_role.as_ref() == Some(role))
    })?);
    Ok(clients)
}

/// The clients whose access rule names the user.
pub fn clients_naming_user(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<BTreeSet<ClientId>, Rejection> {
    clients_with(&tables::CLIENT_ACCESS, rows, account, |access| access.users.contains(&user))
}

/// The keys of the attributes that any claim, SAML attribute or SCIM attribute reads.
pub(crate) fn mapped_attributes(rows: &dyn Read, account: AccountId) -> Result<BTreeSet<Label>, Rejection> {
    let claims = tables::CLIENT_CLAIMS.scan(rows, account, &[], None, usize::MAX)?;
    let saml = tables::CLIENT_SAML.scan(rows, account, &[], None, usize::MAX)?;
    let of_claims = claims.into_iter().flat_map(|(_, row)| row.value).map(|claim| claim.source);
    let of_saml =
        saml.into_iter().flat_map(|(_, row)| row.value.attributes).map(|attribute| attribute.source);
    let provisioned = provisioning::list(rows, account)?;
    let of_scim = provisioned.into_iter().flat_map(|(_, row)| row.value.attributes).map(|one| one.source);
    let extras = tables::CLIENT_KEYCLOAK_EXTRAS.scan(rows, account, &[], None, usize::MAX)?;
    let of_mappers = extras.into_iter().flat_map(|(_, row)| row.value.list_sources());

    let key_of = |source| if let mapping::Source::Attribute(key) = source { Some(key) } else { None };
    Ok(of_claims.chain(of_saml).chain(of_scim).chain(of_mappers).filter_map(key_of).collect())
}

/// The roles that any access rule or claim names.
pub(super) fn named_roles(rows: &dyn Read, account: AccountId) -> Result<BTreeSet<RoleName>, Rejection> {
    let rules = tables::CLIENT_ACCESS.scan(rows, account, &[], None, usize::MAX)?;
    let claims = tables::CLIENT_CLAIMS.scan(rows, account, &[], None, usize::MAX)?;
    let of_claims =
        claims.iter().flat_map(|(_, row)| row.value.iter()).filter_map(|claim| claim.if_role.clone());
    Ok(rules.into_iter().flat_map(|(_, row)| row.value.roles).chain(of_claims).collect())
}

pub(super) fn clients_with<V: Serialize + serde::de::DeserializeOwned>(
    table: &crate::rows::Table<V>,
    rows: &dyn Read,
    account: AccountId,
    is_meant: impl Fn(&V) -> bool,
) -> Result<BTreeSet<ClientId>, Rejection> {
    let found = table.scan(rows, account, &[], None, usize::MAX)?;
    found.iter().filter(|(_, row)| is_meant(&row.value)).map(|(key, _)| parse_client_key(key)).collect()
}

pub(crate) fn parse_client_key(key: &[u8]) -> Result<ClientId, Rejection> {
    ClientId::parse(std::str::from_utf8(key).map_err(|_| Rejection::Damaged)?)
}

/// Removes a deleted group from all clients. If the last group of an access rule goes, the client is not told about all groups
/// instead.
pub(crate) fn forget_group(context: &mut Context<'_>, group: GroupId) -> Result<(), Rejection> {
    provisioning::forget_group(context, group)?;

    let clients = clients_naming(context.rows, context.account, |one| one == group)?;
    edit(context, &clients, |options| {
        if let Some(access) = &mut options.access {
            if access.groups == [group] {
                options.shared_groups.get_or_insert(SharedGroups::Only(Vec::new()));
            }
            access.groups.retain(|one| *one != group);
        }
        if let Some(SharedGroups::Only(groups)) = &mut options.shared_groups {
            groups.retain(|one| *one != group);
        }
        options.claims.retain(|claim| claim.if_group != Some(group));
        if let Some(saml) = &mut options.saml {
            saml.attributes.retain(|attribute| attribute.if_group != Some(group));
        }
    })
}

/// Removes a deleted role from all clients, so that a new role with its name admits nobody.
pub(crate) fn forget_role(context: &mut Context<'_>, role: &RoleName) -> Result<(), Rejection> {
    let clients = clients_naming_role(context.rows, context.account, role)?;
    edit(context, &clients, |options| {
        if let Some(access) = &mut options.access {
            access.roles.retain(|one| one != role);
        }
        options.claims.retain(|claim| claim.if_role.as_ref() != Some(role));
    })
}

pub(crate) fn forget_user(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    let clients = clients_naming_user(context.rows, context.account, user)?;
    edit(context, &clients, |options| {
        if let Some(access) = &mut options.access {
            access.users.retain(|one| *one != user);
        }
    })
}

fn edit(
    context: &mut Context<'_>,
    clients: &BTreeSet<ClientId>,
    change: impl Fn(&mut Options),
) -> Result<(), Rejection> {
    for id in clients {
        let mut options = of(context.rows, context.account, id)?;
        change(&mut options);
        store(context, id, &options)?;
        client::touch(context, id)?;
    }
    Ok(())
}

/// Checks and stores the options.
pub(super) fn save(context: &mut Context<'_>, client: &ClientId, options: &Options) -> Result<(), Rejection> {
    if options.sign_in_url.is_some() && client.is_self_made() {
        return Err(Rejection::invalid(
            "sign_in_url",
            "is only for clients that an administrator has created",
        ));
    }
    options.check(context.rows, context.account)?;
    store(context, client, options)
}

/// A default has no row, unless it depends on the release.
pub(super) fn store(
    context: &mut Context<'_>,
    client: &ClientId,
    options: &Options,
) -> Result<(), Rejection> {
    fn unless_default<V: Default + PartialEq>(value: &V) -> Option<&V> {
        (*value != V::default()).then_some(value)
    }
    let Options {
        access,
        shared_groups,
        launcher,
        saml,
        proxy,
        allows_preflights,
        sends_address,
        ldap,
        id_ranges,
        claims,
        api_access,
        integration,
        prefixes,
        has_legacy_subject,
        keycloak,
        keycloak_extras,
        profile,
        contact_url,
        withholds_scopes,
        revokes_on_lost_claims,
        keeps_no_accounts,
        organizations,
        theme,
        sign_in_url,
        shares_sessions,
    } = options;
    WITHHOLDS_SCOPES.set(context, client.as_str().as_bytes(), *withholds_scopes)?;
    saml::store(context, client, saml.as_ref())?;
    keycloak::subject::set_source(context, client, keycloak_extras.subject.as_ref())?;
    let (rows, account, key) = (&mut *context.rows, context.account, client.as_str().as_bytes());
    tables::CLIENT_PREFIXES.set(rows, account, key, unless_default(prefixes))?;
    tables::CLIENT_LEGACY_SUBJECT.set(rows, account, key, has_legacy_subject.then_some(&()))?;
    tables::CLIENT_KEYCLOAK.set(rows, account, key, keycloak.as_ref())?;
    tables::CLIENT_KEYCLOAK_EXTRAS.set(rows, account, key, unless_default(keycloak_extras))?;
    tables::CLIENT_ACCESS.set(rows, account, key, access.as_ref())?;
    tables::CLIENT_SHARED_GROUPS.set(rows, account, key, shared_groups.as_ref())?;
    tables::CLIENT_LAUNCHER.set(rows, account, key, unless_default(launcher))?;
    tables::CLIENT_PROXY.set(rows, account, key, proxy.as_ref())?;
    tables::CLIENT_PREFLIGHTS.set(rows, account, key, allows_preflights.then_some(&()))?;
    tables::CLIENT_SENDS_ADDRESS.set(rows, account, key, sends_address.then_some(&()))?;
    tables::CLIENT_PROFILE.set(rows, account, key, profile.as_ref())?;
    tables::CLIENT_CONTACT.set(rows, account, key, contact_url.as_ref())?;
    tables::CLIENT_TRACKS_CLAIMS.set(rows, account, key, revokes_on_lost_claims.then_some(&()))?;
    tables::CLIENT_NO_ACCOUNTS.set(rows, account, key, keeps_no_accounts.then_some(&()))?;
    tables::CLIENT_ORGANIZATIONS.set(rows, account, key, unless_default(organizations))?;
    tables::CLIENT_THEME.set(rows, account, key, theme.as_ref())?;
    tables::CLIENT_SIGN_IN_URL.set(rows, account, key, sign_in_url.as_ref())?;
    tables::CLIENT_SHARES_SESSIONS.set(rows, account, key, shares_sessions.then_some(&()))?;
    tables::CLIENT_CLAIMS.set(rows, account, key, unless_default(claims))?;
    tables::CLIENT_API_ACCESS.set(rows, account, key, api_access.as_ref())?;
    tables::CLIENT_INTEGRATION.set(rows, account, key, unless_default(integration))?;
    ldap::store(context, client, *ldap)?;
    posix::store_ranges(context, client, *id_ranges)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keycloak_extras_wait_for_the_upgrade_and_a_step_up_and_end_with_the_format() {
        let set = [ClientSetting::Option(ClientOption::KeycloakExtra(ExtraSetting::HasCompleteClaims(true)))];
        assert_eq!(client::level_of(&set), crate::level::KEYCLOAK_MAPPERS);

        let before = Options { keycloak: Some(KeycloakFormat::default()), ..Options::default() };
        let after = before.with(&set);
        assert!(after.is_wider_than(&before));
        assert_eq!(
            after.with(&[ClientSetting::Option(ClientOption::KeycloakFormat(false))]),
            Options::default()
        );
    }

    #[test]
    fn preflights_wait_for_the_upgrade_and_a_step_up_and_end_with_forward_auth() {
        let allow = [ClientSetting::Option(ClientOption::AllowsPreflights(true))];
        assert_eq!(client::level_of(&allow), crate::level::GUARDS);

        let before = Options { proxy: Some(Proxy::default()), ..Options::default() };
        let after = before.with(&allow);
        assert!(after.is_wider_than(&before) && !before.is_wider_than(&after));
        assert_eq!(after.with(&[ClientSetting::Option(ClientOption::Proxy(None))]), Options::default());
    }

    #[test]
    fn a_rule_without_groups_is_wider_if_it_reveals_all_groups() {
        let rule =
            |groups| Options { access: Some(Access { groups, ..Access::default() }), ..Options::default() };
        let (named, empty) = (rule(vec![GroupId::new(uuid::Uuid::from_u128(1))]), rule(Vec::new()));
        assert!(empty.is_wider_than(&named));
        let sharing_none =
            |options| Options { shared_groups: Some(SharedGroups::Only(Vec::new())), ..options };
        assert!(!sharing_none(empty).is_wider_than(&sharing_none(named)));
    }
}
