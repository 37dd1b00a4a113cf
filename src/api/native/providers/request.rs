//! The request body that creates or changes an identity provider. The console's form is parsed by it too.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::openapi::{RefOr, Schema};
use utoipa::{PartialSchema, ToSchema};

use crate::app::App;
use crate::app::federation::is_apple_key;
use crate::domain::federation::{
    GroupMapping, LinkPolicy, NewProvider, Provider, ProviderChanges, ProviderId, ProviderKind, ProviderUrl,
};
use crate::domain::{AccountId, GroupId, Label, ProviderUid, Rejection};
use crate::http::Patch;
use crate::http::problem::Problem;
use crate::secret::Secret;

/// The settings of an identity provider. `null` restores the default of a list, and removes `groups`.
#[derive(Deserialize, ToSchema)]
#[schema(as = IdentityProviderSettings)]
#[serde(deny_unknown_fields)]
pub(in crate::api) struct ProviderRequest {
    /// The ID, which is part of the redirect URI: 1 to 128 ASCII letters, digits and `_ . -`. It cannot change.
    id: Option<String>,
    /// `oidc` for any OpenID Provider, `google`, `entra`, `github` or `apple`. It cannot change.
    kind: Option<String>,
    /// The issuer URL. Required for `oidc`; the other kinds have a default. It cannot change.
    issuer: Option<String>,
    /// For GitHub Enterprise Server: the URL of its API, `https://HOST/api/v3`. It cannot change.
    api_url: Option<String>,
    /// The name on the sign-in page.
    name: Option<String>,
    /// Whether users can sign in there. Default: `true`.
    enabled: Option<bool>,
    /// The client ID at the provider. For Apple: the Services ID.
    client_id: Option<String>,
    /// The client secret. Required, except for Apple. It is stored encrypted and never shown.
    #[schema(value_type = Option<String>, format = Password)]
    client_secret: Option<Secret<String>>,
    /// Required for Apple: the team ID.
    team_id: Option<String>,
    /// Required for Apple: the ID of the private key.
    key_id: Option<String>,
    /// Required for Apple: the content of the `.p8` file. It is stored encrypted and never shown.
    #[schema(value_type = Option<String>, format = Password)]
    private_key: Option<Secret<String>>,
    /// The scopes that a sign-in requests. Default: `openid`, `email` and `profile`, or what GitHub and Apple have instead.
    #[serde(default)]
    #[schema(value_type = Option<Vec<String>>)]
    scopes: Patch<Vec<String>>,
    /// Required for Entra: the IDs of the tenants whose users may sign in, or `["*"]` for all.
    #[serde(default)]
    #[schema(value_type = Option<Vec<String>>)]
    tenants: Patch<Vec<String>>,
    /// If there are any, only verified email addresses in these domains get a new user or a link. Subdomains do not count.
    #[serde(default)]
    #[schema(value_type = Option<Vec<String>>)]
    domains: Patch<Vec<String>>,
    /// Whether the first sign-in of an unknown person creates a user. Default: `false`.
    create: Option<bool>,
    /// How an identity is linked to the user with its email address. `confirm` (default): the user signs in once in another
    /// way. `verified-email`: at once, if the provider is authoritative for the address. `never`: not by address.
    link: Option<String>,
    /// Whether each sign-in updates the first and last name. Default: `true`.
    update_profile: Option<bool>,
    /// The groups whose memberships follow a claim. Not for GitHub and Apple, and not with `tenants: ["*"]`.
    #[serde(default)]
    #[schema(value_type = Option<GroupClaim>)]
    groups: Patch<GroupClaim>,
    /// For `oidc` and `entra`: whether `mfa` in the claim `amr` replaces MFA here. Default: `false`.
    trust_mfa: Option<bool>,
    /// Whether its users can sign in only there. It never applies to operators. Default: `false`.
    exclusive: Option<bool>,
}

/// The same with the fields that a new provider requires.
#[derive(Deserialize)]
#[serde(transparent)]
pub(super) struct NewProviderRequest(pub(super) ProviderRequest);

/// Each sign-in sets the user's memberships in the mapped groups, and in no others.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = IdentityProviderGroups)]
#[serde(deny_unknown_fields)]
pub(super) struct GroupClaim {
    /// The name of the claim. Default: `groups`.
    pub(super) claim: Option<String>,
    /// The ID of a group for each value of the claim: at most 100.
    pub(super) map: BTreeMap<String, String>,
}

/// A request whose fields are valid one by one. The domain checks them together.
pub(in crate::api) struct Parsed {
    id: Option<ProviderId>,
    uid: ProviderUid,
    kind: ProviderKind,
    issuer: Option<ProviderUrl>,
    api_url: Option<ProviderUrl>,
    pub(in crate::api) settings: ProviderChanges,
}

/// Entra's secrets have 40 characters, and Apple's keys about 260.
const MAX_SECRET_BYTES: usize = 4_096;
pub(in crate::api) const DEFAULT_CLAIM: &str = "groups";

impl PartialSchema for NewProviderRequest {
    fn schema() -> RefOr<Schema> {
        let mut schema = ProviderRequest::schema();
        if let RefOr::T(Schema::Object(object)) = &mut schema {
            object.required = ["id", "kind", "name", "client_id"].map(str::to_owned).into();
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
    pub(in crate::api::native) fn kind(&self) -> Result<ProviderKind, Rejection> {
        let kind = self.kind.as_deref().and_then(ProviderKind::named);
        kind.ok_or_else(|| {
            Rejection::invalid("kind", "must be `oidc`, `google`, `entra`, `github` or `apple`")
        })
    }

    /// Parses the fields for this provider, and seals its secret.
    pub(in crate::api) fn parse(
        self,
        app: &App,
        account: AccountId,
        kind: ProviderKind,
        uid: ProviderUid,
    ) -> Result<Parsed, Problem> {
        if self.kind.as_deref().is_some_and(|name| name != kind.name()) {
            return Err(fixed("kind").into());
        }
        let secret =
            self.secret(kind)?.map(|secret| app.seal_provider_secret(account, uid, secret)).transpose()?;
        let one = |field: &str, text: Option<String>| text.map(|text| label(field, &text)).transpose();
        let list = |field: &str, texts: Option<Vec<String>>| {
            let parse = |texts: Vec<String>| {
                texts.iter().map(|text| label(field, text)).collect::<Result<Vec<_>, _>>()
            };
            texts.map(parse).transpose()
        };
        let url =
            |field: &str, text: Option<String>| text.map(|text| ProviderUrl::parse(field, &text)).transpose();
        let default_scopes = kind.default_scopes().iter().map(|scope| (*scope).to_owned()).collect();
        let no_groups = GroupClaim { claim: None, map: BTreeMap::new() };
        let settings = ProviderChanges {
            name: one("name", self.name)?,
            is_enabled: self.enabled,
            client_id: one("client_id", self.client_id)?,
            secret,
            team_id: one("team_id", self.team_id)?,
            key_id: one("key_id", self.key_id)?,
            scopes: list("scopes", self.scopes.or(default_scopes))?,
            tenants: list("tenants", self.tenants.or(Vec::new()))?,
            domains: list("domains", self.domains.or(Vec::new()))?,
            creates_users: self.create,
            link: self.link.as_deref().map(link_policy).transpose()?,
            updates_profile: self.update_profile,
            groups: self.groups.or(no_groups).as_ref().map(GroupClaim::parse).transpose()?,
            trusts_mfa: self.trust_mfa,
            is_exclusive: self.exclusive,
        };
        let id = self.id.as_deref().map(ProviderId::parse).transpose()?;
        let (issuer, api_url) = (url("issuer", self.issuer)?, url("api_url", self.api_url)?);
        Ok(Parsed { id, uid, kind, issuer, api_url, settings })
    }

    fn secret(&self, kind: ProviderKind) -> Result<Option<&Secret<String>>, Rejection> {
        let is_short = |secret: &Secret<String>| (1..=MAX_SECRET_BYTES).contains(&secret.expose().len());
        let (field, rule) = match (kind == ProviderKind::Apple, &self.client_secret, &self.private_key) {
            (true, Some(_), _) => {
                ("client_secret", "Apple requires `team_id`, `key_id` and `private_key` instead")
            }
            (false, _, Some(_)) => ("private_key", "this applies only to providers of the kind `apple`"),
            (true, None, Some(key)) if !is_short(key) || !is_apple_key(key.expose()) => {
                ("private_key", "this must be the whole content of the .p8 file from Apple")
            }
            (false, Some(secret), None)
                if !is_short(secret) || secret.expose().contains(char::is_control) =>
            {
                ("client_secret", "a client secret must have 1 to 4096 bytes and no control characters")
            }
            (_, secret, key) => return Ok(secret.as_ref().or(key.as_ref())),
        };
        Err(Rejection::invalid(field, rule))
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

impl Parsed {
    pub(in crate::api) fn into_new(self) -> Result<NewProvider, Rejection> {
        let Self { id, uid, kind, issuer, api_url, settings } = self;
        let id = id.ok_or_else(|| Rejection::invalid("id", "a value is required"))?;
        Ok(NewProvider { id, uid, kind, issuer, api_url, settings })
    }

    /// Fields that never change may be sent back.
    pub(in crate::api::native) fn into_changes(
        self,
        before: &Provider,
    ) -> Result<ProviderChanges, Rejection> {
        if self.id.is_some_and(|id| id != before.id) {
            return Err(fixed("id"));
        }
        if self.issuer.is_some_and(|issuer| issuer != before.issuer) {
            return Err(fixed("issuer"));
        }
        if self.api_url.is_some() && self.api_url != before.api_url {
            return Err(fixed("api_url"));
        }
        Ok(self.settings)
    }
}

fn fixed(field: &str) -> Rejection {
    Rejection::invalid(field, "this cannot change; create another provider instead")
}

fn link_policy(name: &str) -> Result<LinkPolicy, Rejection> {
    LinkPolicy::named(name)
        .ok_or_else(|| Rejection::invalid("link", "must be `confirm`, `verified-email` or `never`"))
}

fn label(field: &str, text: &str) -> Result<Label, Rejection> {
    Label::parse(text)
        .map_err(|_| Rejection::invalid(field, "must have at most 200 characters and no control characters"))
}
