//! The request body that creates or changes an identity provider. The console's form is parsed by it too.

mod of_organization;

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::openapi::{RefOr, Schema};
use utoipa::{PartialSchema, ToSchema};

use super::ldap::{self, LdapOptionChanges, PemTexts};
use super::{oauth, saml};
use crate::app::App;
use crate::domain::directory::ldap::{LdapOptions, options as ldap_options};
use crate::domain::federation::{
    Enforcement, FederationCommand, GroupMapping, LinkPolicy, NewProvider, ProtocolChanges, Provider,
    ProviderChanges, ProviderFlag, ProviderId, ProviderKind, ProviderOptions, ProviderRef, enforcement,
    options, provider, routing,
};
use crate::domain::saml::application::Binding;
use crate::domain::{AccountId, Email, GroupId, Label, ProviderUid, Read, Rejection};
use crate::fields::{AsciiWord, ClientIdText, PasswordText, Title};
use crate::http::Patch;
use crate::http::problem::Problem;
use crate::secret::Secret;
pub use of_organization::{ProviderChange, build_creation, build_update};

/// The settings of an identity provider. `null` restores the default of a list, and removes `groups`.
#[derive(Deserialize, ToSchema)]
#[schema(as = IdentityProviderSettings)]
#[serde(deny_unknown_fields)]
pub struct ProviderRequest {
    /// The ID, which is part of the redirect URI: 1 to 128 ASCII letters, digits and `_ . -`. It cannot change.
    id: Option<ClientIdText>,
    /// `oidc` for any OpenID Provider, `google`, `entra`, `github`, `apple`, `saml` or `ldap`. It cannot change.
    #[schema(pattern = "^(ldap|oidc|google|entra|github|apple|saml)$")]
    kind: Option<String>,
    /// For LDAP: `openldap` (default) or `active_directory`. It decides the default filters and attributes, and cannot change.
    #[schema(pattern = "^(openldap|active_directory)$")]
    pub(super) preset: Option<String>,
    /// Required for LDAP: up to four replicas, as `ldaps://HOST` or `ldap://HOST`. The latter uses `StartTLS`, except on loopback.
    #[schema(min_items = 1, max_items = 4)]
    pub(super) urls: Option<Vec<String>>,
    /// For LDAP: the certificate authorities to trust instead of those of the system, in PEM format.
    #[serde(default)]
    #[schema(value_type = Option<Vec<String>>)]
    pub(super) ca_certificates: Patch<PemTexts>,
    /// For LDAP: the service account that searches. Without it, searches are anonymous.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    pub(super) bind_dn: Patch<String>,
    /// Required with `bind_dn`, and again when `urls` or `ca_certificates` change. It is stored encrypted and never shown.
    pub(super) bind_password: Option<PasswordText>,
    /// Required for LDAP: the DN below which users are.
    pub(super) users_base: Option<String>,
    /// For LDAP: the filter that users match. Default: all people.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    pub(super) users_filter: Patch<String>,
    /// For LDAP: the DN below which groups are. Without it, no groups are synced.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    pub(super) groups_base: Patch<String>,
    /// For LDAP: the filter that groups match. Default: all groups.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    pub(super) groups_filter: Patch<String>,
    /// The names of attributes that differ from the defaults. For LDAP, the keys are `id` (which cannot change), `login`, `email`,
    /// `given_name`, `family_name` and `group_name`. For SAML, they are `email`, `given_name`, `family_name` and `groups`.
    #[serde(default)]
    #[schema(value_type = Option<BTreeMap<String, String>>)]
    pub(super) attributes: Patch<BTreeMap<String, String>>,
    /// For LDAP: the minutes between scheduled syncs: 5 to 10080, or 0 for none. Default: 15.
    #[serde(default)]
    #[schema(value_type = Option<u32>)]
    pub(super) sync_minutes: Patch<u32>,
    /// For LDAP: the seconds between polls for changed users: at most 3600, or 0 for none. Polls require scheduled syncs, and begin
    /// after the first sync. Default: 30.
    #[serde(default)]
    #[schema(value_type = Option<u32>)]
    pub(super) poll_seconds: Patch<u32>,
    /// For LDAP: while the last complete sync is older, its users cannot refresh tokens, and SSO requires a new sign-in with the
    /// directory's password. At least twice `sync_minutes`, or 0 for no limit. Default: 0.
    #[serde(default)]
    #[schema(value_type = Option<u32>)]
    pub(super) max_sync_age_minutes: Patch<u32>,
    /// For LDAP: the LDAP attribute for each key in the user's attributes, such as `{"department": "department"}`. At most 50.
    /// `[]` after the name gives a list of all values. The key `sshPublicKey` is always a list.
    #[serde(default)]
    #[schema(value_type = Option<BTreeMap<String, String>>)]
    pub(super) user_attributes: Patch<BTreeMap<String, String>>,
    /// For LDAP: whether the members of nested groups outside `groups_base` or `groups_filter` count. Default: `false`.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    pub(super) follow_all_nesting: Patch<bool>,
    /// For Active Directory: whether users can change an expired or first password on the sign-in page. Default: `false`.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    pub(super) change_passwords: Patch<bool>,
    /// For Active Directory: whether sign-ins pause after two wrong passwords if the user's lockout policy cannot be read.
    /// Default: `false`, which takes the domain's policy.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    pub(super) assume_strict_lockout: Patch<bool>,
    /// For LDAP: the URL at which users reset or change their password.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    pub(super) password_url: Patch<String>,
    /// For LDAP: whether a correct password becomes the user's own. Default: `false`.
    pub(super) migrate_passwords: Option<bool>,
    /// The issuer URL. Required for `oidc`; the other kinds have a default. It cannot change.
    pub(super) issuer: Option<String>,
    /// For GitHub Enterprise Server: the URL of its API, `https://HOST/api/v3`. It cannot change.
    pub(super) api_url: Option<String>,
    /// The name on the sign-in page.
    name: Option<Title>,
    /// Whether users can sign in there. Default: `true`.
    enabled: Option<bool>,
    /// The client ID at the provider. Required with OAuth. For Apple: the Services ID.
    pub(super) client_id: Option<AsciiWord>,
    /// The client secret. Required, except for Apple. It is stored encrypted and never shown.
    pub(super) client_secret: Option<PasswordText>,
    /// Required for Apple: the team ID.
    pub(super) team_id: Option<AsciiWord>,
    /// Required for Apple: the ID of the private key.
    pub(super) key_id: Option<AsciiWord>,
    /// Required for Apple: the content of the `.p8` file. It is stored encrypted and never shown.
    pub(super) private_key: Option<PasswordText>,
    /// The scopes that a sign-in requests. Default: `openid`, `email` and `profile`, or what GitHub and Apple have instead.
    #[serde(default)]
    #[schema(value_type = Option<Vec<AsciiWord>>, min_items = 0, max_items = 20)]
    pub(super) scopes: Patch<Vec<String>>,
    /// Required for Entra: the IDs of the tenants whose users may sign in, or `["*"]` for all.
    #[serde(default)]
    #[schema(value_type = Option<Vec<String>>, min_items = 0, max_items = 100)]
    pub(super) tenants: Patch<Vec<String>>,
    /// For SAML: the provider's metadata, as XML of at most 256 KiB. It sets `entity_id`, `sso_url`, `sso_binding` and
    /// `certificates`, and is not stored.
    pub(super) metadata: Option<String>,
    /// For SAML: the URL of that metadata. It is read now, unless the request has `metadata` or `certificates`, and then daily for
    /// new certificates.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    pub(super) metadata_url: Patch<String>,
    /// For SAML: the provider's entity ID. It cannot change.
    pub(super) entity_id: Option<String>,
    /// For SAML: the URL for sign-in requests.
    pub(super) sso_url: Option<String>,
    /// For SAML: how requests go there, `redirect` or `post`. Default: `redirect`, unless the metadata offers only HTTP-POST.
    pub(super) sso_binding: Option<String>,
    /// For SAML: 1 to 10 signing certificates, as PEM or base64.
    #[schema(min_items = 1, max_items = 10)]
    pub(super) certificates: Option<Vec<String>>,
    /// For SAML: the attribute that identifies a user, or `NameID`. Default: `objectidentifier` of Entra ID, else `subject-id` or
    /// `pairwise-id`, else the `NameID`. `urn:oasis:names:tc:SAML:2.0:nameid-format:persistent` requests and requires a persistent
    /// `NameID`. It cannot change.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    pub(super) subject_attribute: Patch<String>,
    /// For SAML: whether our requests are signed. Default: `false`, unless the metadata asks for it.
    pub(super) sign_requests: Option<bool>,
    /// For SAML: whether our metadata offers an encryption key. Default: `false`.
    pub(super) encrypt: Option<bool>,
    /// If there are any, only verified email addresses in these domains get a new user or a link. Subdomains do not count.
    #[serde(default)]
    #[schema(value_type = Option<Vec<String>>, min_items = 0, max_items = 100)]
    domains: Patch<Vec<String>>,
    /// Just-in-time (JIT) provisioning: whether the first sign-in of an unknown person creates a user. Default: `false`.
    create: Option<bool>,
    /// How an identity is linked to the user with its email address. `confirm` (default): the user signs in once in another
    /// way. `verified-email`: at once, if the provider is authoritative for the address. `never`: not by address.
    #[schema(pattern = "^(confirm|verified-email|never)$")]
    link: Option<String>,
    /// Whether each sign-in updates the first and last name. Default: `true`.
    update_profile: Option<bool>,
    /// The groups whose memberships follow a claim. Not for GitHub and Apple, and not with `tenants: ["*"]`.
    #[serde(default)]
    #[schema(value_type = Option<GroupClaim>)]
    groups: Patch<GroupClaim>,
    /// For `oidc`, `entra` and `saml`: whether MFA that the provider reports replaces MFA here. Default: `false`.
    trust_mfa: Option<bool>,
    /// Enforce SSO: whether its users can sign in only there. It never applies to operators. Default: `false`.
    exclusive: Option<bool>,
    /// With `exclusive`: whether it also binds the users with an address in `domains` who are not linked yet. Their first sign-in
    /// there links them, unless they are administrators or `link` is `never`. Not for GitHub, Apple and LDAP. A configuration that
    /// omits it keeps it. Default: `false`.
    enforce_for_domains: Option<bool>,
    /// With `exclusive`: the email addresses of users who may sign in in any way, linked or not. Not for LDAP.
    #[serde(default)]
    #[schema(value_type = Option<Vec<String>>, min_items = 0, max_items = 100)]
    exempt_emails: Patch<Vec<String>>,
    /// Whether the sign-in page has no button for it. Users then reach it by an email address in `domains`, or by `idp_hint`.
    /// Not for LDAP. Default: `false`.
    hidden: Option<bool>,
    /// With `exclusive`: whether the sign-in page sends each address in `domains` to it. A configuration that omits it keeps it.
    /// Default: `true`, except after an upgrade from a release that did not route.
    route_by_domain: Option<bool>,
}

/// The same with the fields that a new provider requires.
#[derive(Deserialize)]
#[serde(transparent)]
pub(in crate::native) struct NewProviderRequest(pub(in crate::native) ProviderRequest);

/// Each sign-in sets the user's memberships in the mapped groups, and in no others.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = IdentityProviderGroups)]
#[serde(deny_unknown_fields)]
pub(super) struct GroupClaim {
    /// The name of the claim. Default: `groups`.
    pub(super) claim: Option<String>,
    /// The ID of a group for each value of the claim: at most 100. For the provider of an organization, the name of a role.
    pub(super) map: BTreeMap<String, String>,
    /// Whether `claim` is a path through objects and lists, such as `realm_access.roles`. If it ends at an object, the keys are the
    /// values. Not for SAML. Default: `false`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) structured: Option<bool>,
}

/// A request whose fields are valid one by one. The domain checks them together.
pub struct Parsed {
    id: Option<ProviderId>,
    uid: ProviderUid,
    kind: ProviderKind,
    pub settings: ProviderChanges,
    sso_binding: Option<Binding>,
    pub has_structured_groups: Option<bool>,
    is_hidden: Option<bool>,
    is_routed: Option<bool>,
    covers_domains: Option<bool>,
    exempt: Option<Vec<Email>>,
    ldap: LdapOptionChanges,
}

/// Changes of the settings that require a newer command. Without any, a request also works during an upgrade.
pub struct OptionChanges {
    options: Option<ProviderOptions>,
    is_hidden: Option<bool>,
    is_routed: Option<bool>,
    enforcement: Vec<ProviderFlag>,
    ldap: Option<LdapOptions>,
}

pub const DEFAULT_CLAIM: &str = "groups";

impl PartialSchema for NewProviderRequest {
    fn schema() -> RefOr<Schema> {
        let mut schema = ProviderRequest::schema();
        if let RefOr::T(Schema::Object(object)) = &mut schema {
            object.required = ["id", "kind", "name"].map(str::to_owned).into();
            object.description = Some("A new identity provider.".to_owned());
        }
        schema
    }
}

impl ToSchema for NewProviderRequest {
    fn name() -> Cow<'static, str> {
        "NewIdentityProvider".into()
    }

    fn schemas(schemas: &mut Vec<(String, RefOr<Schema>)>) {
        ProviderRequest::schemas(schemas);
    }
}

impl ProviderRequest {
    /// The kind of a new provider.
    pub(in crate::native) fn kind(&self) -> Result<ProviderKind, Rejection> {
        let kind = self.kind.as_deref().and_then(ProviderKind::named);
        kind.ok_or_else(|| {
            let names: Vec<&str> = ProviderKind::ALL.iter().map(|kind| kind.name()).collect();
            Rejection::invalid("kind", &format!("must be one of `{}`", names.join("`, `")))
        })
    }

    /// Parses the fields for this provider, and seals its secret.
    pub fn parse(
        mut self,
        app: &App,
        account: AccountId,
        kind: ProviderKind,
        uid: ProviderUid,
    ) -> Result<Parsed, Problem> {
        if self.kind.as_deref().is_some_and(|name| name != kind.name()) {
            return Err(fixed("kind").into());
        }
        self.check_applies(kind)?;
        let seal = |secret: &Secret<String>| Ok(app.seal_provider_secret(account, uid, secret)?);
        let mut sso_binding = self.sso_binding.as_deref().map(saml::parse_binding).transpose()?;
        let protocol = match kind {
            ProviderKind::Ldap => ProtocolChanges::Ldap(ldap::changes(&mut self, seal)?),
            ProviderKind::OAuth(kind) => ProtocolChanges::OAuth(oauth::changes(&mut self, kind, seal)?),
            ProviderKind::Saml => ProtocolChanges::Saml(saml::changes(&mut self, &mut sso_binding)?),
        };
        let ldap = LdapOptionChanges::take_from(&mut self)?;
        let groups = self.groups.or(GroupClaim { claim: None, map: BTreeMap::new(), structured: None });
        let has_structured_groups =
            groups.as_ref().map(|groups| groups.structured == Some(true) && !groups.map.is_empty());
        let settings = ProviderChanges {
            name: optional_label("name", self.name.as_deref())?,
            is_enabled: self.enabled,
            protocol: Some(protocol),
            domains: labels("domains", self.domains.or(Vec::new()))?,
            creates_users: self.create,
            link: self.link.as_deref().map(link_policy).transpose()?,
            updates_profile: self.update_profile,
            groups: groups.as_ref().map(GroupClaim::parse).transpose()?,
            trusts_mfa: self.trust_mfa,
            is_exclusive: self.exclusive,
        };
        let id = self.id.as_deref().map(ProviderId::parse).transpose()?;
        Ok(Parsed {
            id,
            uid,
            kind,
            settings,
            sso_binding,
            has_structured_groups,
            is_hidden: self.hidden,
            is_routed: self.route_by_domain,
            covers_domains: self.enforce_for_domains,
            exempt: self.exempt_emails.or(Vec::new()).as_deref().map(parse_exempt).transpose()?,
            ldap,
        })
    }

    /// Rejects the fields of other protocols.
    fn check_applies(&self, kind: ProviderKind) -> Result<(), Rejection> {
        let is_ldap = kind == ProviderKind::Ldap;
        let is_oauth = matches!(kind, ProviderKind::OAuth(_));
        let is_saml = kind == ProviderKind::Saml;
        let fields = [
            ("preset", self.preset.is_some(), is_ldap),
            ("urls", self.urls.is_some(), is_ldap),
            ("bind_password", self.bind_password.is_some(), is_ldap),
            ("users_base", self.users_base.is_some(), is_ldap),
            ("migrate_passwords", self.migrate_passwords.is_some(), is_ldap),
            ("ca_certificates", matches!(self.ca_certificates, Patch::Set(_)), is_ldap),
            ("bind_dn", matches!(self.bind_dn, Patch::Set(_)), is_ldap),
            ("users_filter", matches!(self.users_filter, Patch::Set(_)), is_ldap),
            ("groups_base", matches!(self.groups_base, Patch::Set(_)), is_ldap),
            ("groups_filter", matches!(self.groups_filter, Patch::Set(_)), is_ldap),
            ("attributes", matches!(self.attributes, Patch::Set(_)), !is_oauth),
            ("sync_minutes", matches!(self.sync_minutes, Patch::Set(_)), is_ldap),
            ("poll_seconds", matches!(self.poll_seconds, Patch::Set(_)), is_ldap),
            ("max_sync_age_minutes", matches!(self.max_sync_age_minutes, Patch::Set(_)), is_ldap),
            ("user_attributes", matches!(self.user_attributes, Patch::Set(_)), is_ldap),
            ("follow_all_nesting", matches!(self.follow_all_nesting, Patch::Set(_)), is_ldap),
            ("change_passwords", matches!(self.change_passwords, Patch::Set(_)), is_ldap),
            ("assume_strict_lockout", matches!(self.assume_strict_lockout, Patch::Set(_)), is_ldap),
            ("password_url", matches!(self.password_url, Patch::Set(_)), is_ldap),
            ("issuer", self.issuer.is_some(), is_oauth),
            ("api_url", self.api_url.is_some(), is_oauth),
            ("client_id", self.client_id.is_some(), is_oauth),
            ("client_secret", self.client_secret.is_some(), is_oauth),
            ("team_id", self.team_id.is_some(), is_oauth),
            ("key_id", self.key_id.is_some(), is_oauth),
            ("private_key", self.private_key.is_some(), is_oauth),
            ("scopes", matches!(self.scopes, Patch::Set(_)), is_oauth),
            ("tenants", matches!(self.tenants, Patch::Set(_)), is_oauth),
            ("metadata", self.metadata.is_some(), is_saml),
            ("metadata_url", matches!(self.metadata_url, Patch::Set(_)), is_saml),
            ("entity_id", self.entity_id.is_some(), is_saml),
            ("sso_url", self.sso_url.is_some(), is_saml),
            ("sso_binding", self.sso_binding.is_some(), is_saml),
            ("certificates", self.certificates.is_some(), is_saml),
            ("subject_attribute", matches!(self.subject_attribute, Patch::Set(_)), is_saml),
            ("sign_requests", self.sign_requests.is_some(), is_saml),
            ("encrypt", self.encrypt.is_some(), is_saml),
        ];
        match fields.into_iter().find(|(_, is_sent, applies)| *is_sent && !applies) {
            Some((field, ..)) => {
                let rule = format!("this does not apply to providers of the kind `{}`", kind.name());
                Err(Rejection::invalid(field, &rule))
            }
            None => Ok(()),
        }
    }
}

impl GroupClaim {
    fn parse(&self) -> Result<GroupMapping, Rejection> {
        let mut map = BTreeMap::new();
        for (value, id) in &self.map {
            let id = id
                .parse::<GroupId>()
                .map_err(|_| Rejection::invalid("groups", "`map` must contain the IDs of groups"))?;
            map.insert(label("groups", value)?, id);
        }
        Ok(GroupMapping { claim: label("groups", self.claim.as_deref().unwrap_or(DEFAULT_CLAIM))?, map })
    }
}

impl OptionChanges {
    pub fn create_provider(self, new: NewProvider) -> FederationCommand {
        if let Some(flags) = self.list_flags() {
            let options = self.options.unwrap_or_default();
            FederationCommand::CreateProviderWithFlags { new: Box::new(new), options, flags }
        } else if self.is_hidden == Some(true) {
            FederationCommand::CreateHiddenProvider {
                new: Box::new(new),
                options: self.options.unwrap_or_default(),
            }
        } else {
            FederationCommand::create_provider(new, self.options)
        }
    }

    pub fn update_provider(self, provider: ProviderRef, changes: ProviderChanges) -> FederationCommand {
        let options = self.options;
        if let Some(flags) = self.list_flags() {
            return FederationCommand::UpdateProviderWithFlags {
                provider,
                changes: Box::new(changes),
                options,
                flags,
            };
        }

        match self.is_hidden {
            Some(is_hidden) => FederationCommand::UpdateProviderWithHidden {
                provider,
                changes: Box::new(changes),
                options,
                is_hidden,
            },
            None => FederationCommand::update_provider(provider, changes, options),
        }
    }

    /// `None` if an earlier command suffices.
    fn list_flags(&self) -> Option<Vec<ProviderFlag>> {
        let mut newer = Vec::from_iter(self.is_routed.map(ProviderFlag::Routed));
        newer.extend_from_slice(&self.enforcement);
        newer.extend(self.ldap.clone().map(Box::new).map(ProviderFlag::Ldap));
        (!newer.is_empty())
            .then(|| self.is_hidden.map(ProviderFlag::Hidden).into_iter().chain(newer).collect())
    }
}

impl Parsed {
    /// The options that differ from the stored ones.
    pub fn changed_options(&self, rows: &dyn Read, account: AccountId) -> Result<OptionChanges, Rejection> {
        let was_hidden = routing::is_hidden(rows, account, self.uid);
        let stored = provider::find_by_uid(rows, account, self.uid)?;
        let was_routed = stored.map(|stored| routing::is_routed(rows, account, &stored)).transpose()?;

        Ok(OptionChanges {
            options: self.options_after(options::of(rows, account, self.uid)?),
            is_hidden: self.is_hidden.filter(|is_hidden| *is_hidden != was_hidden),
            is_routed: self.is_routed.filter(|is_routed| Some(*is_routed) != was_routed),
            enforcement: self.enforcement_after(&enforcement::of(rows, account, self.uid)?),
            ldap: self.ldap.apply_to(&ldap_options::of(rows, account, self.uid)?),
        })
    }

    /// The options of a new provider.
    pub fn new_options(&self) -> OptionChanges {
        OptionChanges {
            options: self.options_after(ProviderOptions::default()),
            is_hidden: self.is_hidden,
            is_routed: self.is_routed,
            enforcement: self.enforcement_after(&Enforcement::default()),
            ldap: self.ldap.apply_to(&LdapOptions::default()),
        }
    }

    fn enforcement_after(&self, before: &Enforcement) -> Vec<ProviderFlag> {
        let covers = self.covers_domains.filter(|covers| *covers != before.covers_domains);
        let exempt = self.exempt.clone().filter(|exempt| *exempt != before.exempt);
        covers.map(ProviderFlag::CoversDomains).into_iter().chain(exempt.map(ProviderFlag::Exempt)).collect()
    }

    fn options_after(&self, before: ProviderOptions) -> Option<ProviderOptions> {
        let after = ProviderOptions {
            sso_binding: self.sso_binding.unwrap_or(before.sso_binding),
            has_structured_groups: self.has_structured_groups.unwrap_or(before.has_structured_groups),
        };
        (after != before).then_some(after)
    }

    pub fn into_new(self) -> Result<NewProvider, Rejection> {
        let Self { id, uid, kind, settings, .. } = self;
        let id = id.ok_or_else(|| Rejection::invalid("id", "a value is required"))?;
        Ok(NewProvider { id, uid, kind, settings })
    }

    /// Fields that never change may be sent back.
    pub(in crate::native) fn into_changes(self, before: &Provider) -> Result<ProviderChanges, Rejection> {
        if self.id.is_some_and(|id| id != before.id) {
            return Err(fixed("id"));
        }
        Ok(self.settings)
    }
}

fn fixed(field: &str) -> Rejection {
    Rejection::invalid(field, "this cannot change; create another provider instead")
}

fn parse_exempt(texts: &[String]) -> Result<Vec<Email>, Rejection> {
    let invalid = |_| Rejection::invalid("exempt_emails", "must be email addresses");
    texts.iter().map(|text| Email::parse(text).map_err(invalid)).collect()
}

fn link_policy(name: &str) -> Result<LinkPolicy, Rejection> {
    LinkPolicy::named(name)
        .ok_or_else(|| Rejection::invalid("link", "must be `confirm`, `verified-email` or `never`"))
}

pub(super) fn optional_label(field: &str, text: Option<&str>) -> Result<Option<Label>, Rejection> {
    text.map(|text| label(field, text)).transpose()
}

pub(super) fn labels(field: &str, texts: Option<Vec<String>>) -> Result<Option<Vec<Label>>, Rejection> {
    texts.map(|texts| texts.iter().map(|text| label(field, text)).collect()).transpose()
}

pub(super) fn label(field: &str, text: &str) -> Result<Label, Rejection> {
    Label::parse(text)
        .map_err(|_| Rejection::invalid(field, "must have at most 200 characters and no control characters"))
}
