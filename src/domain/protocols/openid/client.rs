//! OpenID Connect clients: applications that sign in their users.

use std::fmt;

use serde::{Deserialize, Serialize};

pub use super::grant::GrantType;
use super::key::{self, Algorithm};
use super::options::{self, ClientOption, Options};
use super::redirect::RedirectUri;
use super::secret::{self, NewClientSecret, SecretTerms};
use super::{cutoff, legacy_id, plain_http, profile, resource, settings};
use crate::compatibility::{self, WITHHOLDS_SCOPES};
use crate::configuration::{self, Object};
use crate::credential::clients::{self, Cause};
use crate::credential::redirects::RedirectTarget;
use crate::rows::{self, tables};
use crate::{
    AccountId, Context, Label, Lifetime, Noun, Permission, Read, Rejection, Reply, ServiceId, Stored,
    Timestamp, address, level, provisioning, service,
};

/// The id that a client sends in each request.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct ClientId(String);

/// Whether a client can keep a secret (RFC 6749 section 2.1).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ClientType {
    /// A server application, which authenticates with a secret or key.
    Confidential,
    /// An application in the browser, on a phone or on the command line.
    Public,
}

/// A client.
#[expect(clippy::struct_excessive_bools, reason = "each is a setting of its own")]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Client {
    pub id: ClientId,
    /// The name that people see.
    pub name: Label,
    pub client_type: ClientType,
    pub redirect_uris: Vec<RedirectUri>,
    /// The allowed addresses after a logout.
    pub logout_uris: Vec<RedirectUri>,
    /// The back-channel logout address: it is called when a browser signs out.
    pub notice_uri: Option<RedirectUri>,
    /// The start page of the application, for users who need to start again.
    pub home_page: Option<Label>,
    /// The allowed grant types, in addition to those that follow from `acts_as` and `exchanges_for`.
    pub grants: Vec<GrantType>,
    /// Whether users must consent before the client gets tokens.
    pub asks_consent: bool,
    /// Whether PKCE is optional, for old confidential clients.
    pub is_without_pkce: bool,
    /// Permissions that the client may request as scopes, in addition to the standard scopes. Tokens contain only those that
    /// the user holds.
    pub scopes: Vec<Permission>,
    /// The APIs that the client represents, as absolute URIs: other clients may request tokens for them (RFC 8707).
    pub resources: Vec<Label>,
    /// The resources for which the client may exchange the tokens that it receives (RFC 8693).
    pub exchanges_for: Vec<Label>,
    /// How the client authenticates, in addition to its secrets.
    pub keys: ClientKeys,
    /// Whether its assertions may name the token endpoint as audience, as many libraries do.
    pub names_endpoint: bool,
    /// Whether it must use pushed authorization requests (RFC 9126).
    pub is_pushed_only: bool,
    /// Whether its access tokens are bound to a key that it proves (`DPoP`, RFC 9449).
    pub is_key_bound: bool,
    /// The service account for the client's own requests, if it may make any.
    pub acts_as: Option<ServiceId>,
    pub algorithm: Algorithm,
    /// The lifetime of its access tokens; `None` for the default.
    pub access: Option<Lifetime>,
    pub is_enabled: bool,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    /// Scopes of its APIs that every signed-in user gets without a permission.
    #[serde(deserialize_with = "rows::added")]
    pub open_scopes: Vec<Permission>,
    /// The API for tokens if a request names no resource.
    #[serde(deserialize_with = "rows::added")]
    pub default_resource: Option<Label>,
    /// The scopes if a request names none; an empty list means `openid`.
    #[serde(deserialize_with = "rows::added")]
    pub default_scopes: Vec<Permission>,
    /// The lifetime of its refresh tokens; `None` for the default.
    #[serde(deserialize_with = "rows::added")]
    pub refresh: Option<Lifetime>,
    /// Whether it may use an assertion again until the assertion expires, as some libraries do.
    #[serde(deserialize_with = "rows::added")]
    pub repeats_assertions: bool,
    /// Whether its ID tokens contain only the identity of the user, without further claims.
    #[serde(deserialize_with = "rows::added")]
    pub has_small_id_tokens: bool,
    /// The default is not stored, so that earlier releases can read the row.
    #[serde(deserialize_with = "rows::added", skip_serializing_if = "GroupsClaim::is_default")]
    pub groups_claim: GroupsClaim,
}

/// The names in the claim `groups`. It never has both kinds, or a new group could pass for a role.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum GroupsClaim {
    #[default]
    Roles,
    Groups,
}

impl GroupsClaim {
    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
    pub(crate) fn is_default(&self) -> bool {
        *self == Self::default()
    }
}

/// The public keys of a client that authenticates with signed assertions (`private_key_jwt`). New variants go at the end.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum ClientKeys {
    #[default]
    None,
    /// A key set (RFC 7517), as JSON. One that an earlier release has stored may have private members.
    Inline(String),
    /// The address of its key set.
    At(RedirectUri),
}

/// Omits the key set, which may have private members.
impl core::fmt::Debug for ClientKeys {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        match self {
            Self::None => f.write_str("None"),
            Self::Inline(_) => f.write_str("Inline(..)"),
            Self::At(uri) => f.debug_tuple("At").field(uri).finish(),
        }
    }
}

/// The data of a new client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewClient {
    pub id: ClientId,
    pub client_type: ClientType,
    pub settings: Vec<ClientSetting>,
    /// The first secret of a confidential client.
    pub secret: Option<NewClientSecret>,
}

/// A change of one setting of a client. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ClientSetting {
    Name(Label),
    RedirectUris(Vec<RedirectUri>),
    LogoutUris(Vec<RedirectUri>),
    NoticeUri(Option<RedirectUri>),
    HomePage(Option<Label>),
    Grants(Vec<GrantType>),
    AsksConsent(bool),
    IsWithoutPkce(bool),
    Scopes(Vec<Permission>),
    Resources(Vec<Label>),
    ExchangesFor(Vec<Label>),
    Keys(ClientKeys),
    NamesEndpoint(bool),
    IsPushedOnly(bool),
    IsKeyBound(bool),
    ActsAs(Option<ServiceId>),
    Algorithm(Algorithm),
    Access(Option<Lifetime>),
    IsEnabled(bool),
    OpenScopes(Vec<Permission>),
    DefaultResource(Option<Label>),
    DefaultScopes(Vec<Permission>),
    Refresh(Option<Lifetime>),
    RepeatsAssertions(bool),
    HasSmallIdTokens(bool),
    GroupsClaim(GroupsClaim),
    /// A setting that is stored in another row.
    Option(ClientOption),
}

/// The feature level that these settings require.
pub fn level_of(settings: &[ClientSetting]) -> u32 {
    if settings
        .iter()
        .any(|setting| matches!(setting, ClientSetting::Option(ClientOption::SharesSessions(_))))
    {
        return level::SHARED_SESSIONS;
    }
    if settings.iter().any(
        |setting| matches!(setting, ClientSetting::Option(option) if option.names_organizations_or_hooks()),
    ) {
        return level::ORGANIZATIONS;
    }
    if settings.iter().any(|setting| {
        matches!(setting, ClientSetting::Option(ClientOption::Theme(_) | ClientOption::SignInUrl(_)))
    }) {
        return level::THEMES;
    }
    if settings.iter().any(|setting| matches!(setting, ClientSetting::Option(ClientOption::IdRanges(_)))) {
        return level::POSIX_ATTRIBUTES;
    }
    if settings
        .iter()
        .any(|setting| matches!(setting, ClientSetting::Option(ClientOption::KeepsNoAccounts(_))))
    {
        return level::ACCOUNTLESS_CLIENTS;
    }
    if settings
        .iter()
        .any(|setting| matches!(setting, ClientSetting::Option(ClientOption::RevokesOnLostClaims(_))))
    {
        return level::CLAIMED_GRANTS;
    }
    if settings
        .iter()
        .any(|setting| matches!(setting, ClientSetting::Option(ClientOption::WithholdsScopes(_))))
    {
        return level::EARLIER_DEFAULTS;
    }
    if settings.iter().any(|setting| matches!(setting, ClientSetting::Option(ClientOption::ContactUrl(_)))) {
        return level::CONTACT_URLS;
    }
    if settings.iter().any(|setting| matches!(setting, ClientSetting::Option(ClientOption::SendsAddress(_))))
    {
        return level::ACCESS_POLICIES;
    }
    if settings.iter().any(|setting| matches!(setting, ClientSetting::Option(ClientOption::Profile(_)))) {
        return level::CLIENT_PROFILES;
    }
    if settings.iter().any(|setting| matches!(setting, ClientSetting::Option(ClientOption::KeycloakExtra(_))))
    {
        return level::KEYCLOAK_MAPPERS;
    }
    if settings
        .iter()
        .any(|setting| matches!(setting, ClientSetting::Option(ClientOption::AllowsPreflights(_))))
    {
        return level::GUARDS;
    }
    if settings.iter().any(|setting| matches!(setting, ClientSetting::Option(_))) {
        return level::CLIENT_OPTIONS;
    }
    let is_new = settings.iter().any(|setting| matches!(setting, ClientSetting::GroupsClaim(_)));
    if is_new { level::CLIENT_SESSIONS } else { level::OPENID }
}

/// The most entries of each list of a client.
pub const MAX_ENTRIES: usize = 50;
/// The longest key set, in bytes.
const MAX_KEY_BYTES: usize = 16 * 1024;

impl ClientId {
    /// Checks an id: 1 to 128 of letters, digits, `_`, `.` and `-`.
    ///
    /// # Errors
    /// [`Rejection::Invalid`] for anything else.
    pub fn parse(text: &str) -> Result<Self, Rejection> {
        let is_good = (1..=128).contains(&text.len())
            && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_.-".contains(&byte))
            && !matches!(text, "." | "..");
        if is_good {
            Ok(Self(text.to_owned()))
        } else {
            Err(Rejection::invalid("client_id", "a client id has 1 to 128 of: letters, digits, and _ . -"))
        }
    }

    /// The id.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The id of a client that registered itself, for rows and codes. It contains the name of the key that seals the
    /// registration, and a digest.
    pub fn of_registration(key: &str, digest: &str) -> Option<Self> {
        Self::parse(&format!("{REGISTERED}{key}.{digest}")).ok()
    }

    /// The id of a client whose metadata is a document at an address, for rows and codes.
    pub fn of_document(digest: &str) -> Option<Self> {
        Self::parse(&format!("{DESCRIBED}{digest}")).ok()
    }

    /// Whether the client was not created by an administrator.
    pub fn is_self_made(&self) -> bool {
        self.registration_key().is_some() || self.0.starts_with(DESCRIBED)
    }

    fn registration_key(&self) -> Option<&str> {
        Some(self.0.strip_prefix(REGISTERED)?.split_once('.')?.0)
    }
}

/// The prefix in the ids of clients that registered themselves.
pub const REGISTERED: &str = "reg_";
/// The prefix in the ids of clients whose metadata is a document at an address.
const DESCRIBED: &str = "doc_";

/// Parses the name of a new or renamed client.
///
/// # Errors
/// [`Rejection::Invalid`] if the name is empty or too long, or has invisible characters or ones that change the text
/// direction.
pub fn parse_name(text: &str) -> Result<Label, Rejection> {
    let is_plain = !text.trim().is_empty() && !address::hides_characters(text);
    Label::parse(text.trim())
        .ok()
        .filter(|_| is_plain)
        .ok_or_else(|| Rejection::invalid("name", "a name has 1 to 200 characters, none of them invisible"))
}

/// The client with this id.
pub fn find(rows: &dyn Read, account: AccountId, id: &ClientId) -> Result<Option<Stored<Client>>, Rejection> {
    tables::OPENID_CLIENT.get(rows, account, id.as_str().as_bytes())
}

/// At most `limit` clients that follow `after`, ordered by id.
pub fn list(
    rows: &dyn Read,
    account: AccountId,
    after: Option<&ClientId>,
    limit: usize,
) -> Result<Vec<Stored<Client>>, Rejection> {
    let after = after.map(|id| id.as_str().as_bytes());
    let page = tables::OPENID_CLIENT.scan(rows, account, &[], after, limit)?;
    Ok(page.into_iter().map(|(_, row)| row).collect())
}

/// The row of a client, if the client may act now. A client that was not created by an administrator has no row, unless an
/// administrator added one to disable it. A client that registered itself is valid as long as the key of its registration; a
/// client with a metadata document, as long as the account allows such clients.
///
/// # Errors
/// [`Rejection::BadCredentials`] if the client is disabled or no longer exists.
pub fn enabled(rows: &dyn Read, account: AccountId, id: &ClientId) -> Result<Option<Client>, Rejection> {
    if let Some(client) = find(rows, account, id)? {
        return if client.value.is_enabled { Ok(Some(client.value)) } else { Err(Rejection::BadCredentials) };
    }
    let is_welcome = match id.registration_key() {
        Some(key) => {
            key::find(rows, account, key)?.is_some_and(|key| key.algorithm == Algorithm::Registration)
        }
        None => id.0.starts_with(DESCRIBED) && !settings::of(rows, account)?.document_hosts.is_empty(),
    };
    if is_welcome { Ok(None) } else { Err(Rejection::BadCredentials) }
}

pub(super) fn create(context: &mut Context<'_>, new: &NewClient) -> Result<Reply, Rejection> {
    if find(context.rows, context.account, &new.id)?.is_some() {
        return Err(Rejection::NameTaken);
    }
    // The `sub` claim of a token can be a client id or a user id, so both must differ.
    if new.id.0.contains('-') && uuid::Uuid::try_parse(&new.id.0).is_ok() {
        return Err(Rejection::invalid("id", "a client id must not have the form of a user's id"));
    }
    legacy_id::check_client(context, &new.id)?;
    let (client, mut options) = new.build(context.at)?;
    let defaults = Options {
        withholds_scopes: compatibility::has_earlier_defaults(context.rows)?,
        ..Options::default()
    };
    options.withholds_scopes = defaults.with(&new.settings).withholds_scopes;

    profile::check(&client, &options, true)?;
    save(context, &client)?;
    plain_http::check(context, &client, &options, None)?;
    options::save(context, &new.id, &options)?;
    // This row ends the sessions that a self-registered client had without one. They must not return when it is deleted.
    if new.id.is_self_made() && context.level >= level::GUARDS {
        cutoff::set(context, &new.id)?;
    }
    if let Some(first) = &new.secret {
        secret::put(context, &new.id, first, &SecretTerms::default())?;
    }
    Ok(Reply::Done)
}

pub(super) fn update(
    context: &mut Context<'_>,
    id: &ClientId,
    settings: &[ClientSetting],
) -> Result<Reply, Rejection> {
    let before = existing(context, id)?;
    let mut client = before.clone();
    profile::imply(&mut client, settings);
    for setting in settings {
        client.set(setting);
    }
    let options_before = options::of(context.rows, context.account, id)?;
    let options = options_before.with(settings);
    options.remove_grants(&mut client, settings)?;
    if client == before && options == options_before {
        return Ok(Reply::Changed(false));
    }
    let gets_profile = options.profile.is_some() && options_before.profile.is_none();
    profile::check(&client, &options, gets_profile)?;
    let excused = (!options_before.integration.allows_http).then_some(&before);
    plain_http::check(context, &client, &options, excused)?;
    client.updated_at = context.at;
    resource::release(context, id, &before.resources)?;
    save(context, &client)?;
    if options != options_before {
        cutoff::keep_expired(context, id, &options_before, &options)?;
        options::save(context, id, &options)?;
    }
    if gets_profile {
        profile::revoke_earlier(context, id)?;
    }
    if client.is_enabled && !before.is_enabled {
        cutoff::set(context, id)?;
    } else if before.is_enabled && !client.is_enabled {
        clients::revoke(context, id, Cause::ClientDisabled, None)?;
    }
    Ok(Reply::Changed(true))
}

impl NewClient {
    /// The client with its options, before they are checked against the rows.
    pub fn build(&self, at: Timestamp) -> Result<(Client, Options), Rejection> {
        let mut client = Client::new(self.id.clone(), Label::parse("")?, self.client_type, at);
        profile::imply(&mut client, &self.settings);
        for setting in &self.settings {
            client.set(setting);
        }
        let options = Options::default().with(&self.settings);
        options.remove_grants(&mut client, &self.settings)?;
        Ok((client, options))
    }
}

impl Client {
    /// A client with the default settings.
    pub fn new(id: ClientId, name: Label, client_type: ClientType, at: Timestamp) -> Self {
        Self {
            id,
            name,
            client_type,
            redirect_uris: Vec::new(),
            logout_uris: Vec::new(),
            notice_uri: None,
            home_page: None,
            grants: vec![GrantType::AuthorizationCode, GrantType::RefreshToken],
            asks_consent: false,
            is_without_pkce: false,
            scopes: Vec::new(),
            resources: Vec::new(),
            exchanges_for: Vec::new(),
            keys: ClientKeys::None,
            names_endpoint: false,
            is_pushed_only: false,
            is_key_bound: false,
            acts_as: None,
            algorithm: Algorithm::Rs256,
            access: None,
            is_enabled: true,
            created_at: at,
            updated_at: at,
            open_scopes: Vec::new(),
            default_resource: None,
            default_scopes: Vec::new(),
            refresh: None,
            repeats_assertions: false,
            has_small_id_tokens: false,
            groups_claim: GroupsClaim::default(),
        }
    }

    pub(super) fn set(&mut self, setting: &ClientSetting) {
        match setting.clone() {
            ClientSetting::Name(name) => self.name = name,
            ClientSetting::RedirectUris(uris) => self.redirect_uris = uris,
            ClientSetting::LogoutUris(uris) => self.logout_uris = uris,
            ClientSetting::NoticeUri(uri) => self.notice_uri = uri,
            ClientSetting::HomePage(page) => self.home_page = page,
            ClientSetting::Grants(grants) => self.grants = grants,
            ClientSetting::AsksConsent(asks) => self.asks_consent = asks,
            ClientSetting::IsWithoutPkce(is_without) => self.is_without_pkce = is_without,
            ClientSetting::Scopes(scopes) => self.scopes = scopes,
            ClientSetting::Resources(resources) => self.resources = resources,
            ClientSetting::ExchangesFor(resources) => self.exchanges_for = resources,
            ClientSetting::Keys(keys) => self.keys = keys,
            ClientSetting::NamesEndpoint(names) => self.names_endpoint = names,
            ClientSetting::IsPushedOnly(is_only) => self.is_pushed_only = is_only,
            ClientSetting::IsKeyBound(is_bound) => self.is_key_bound = is_bound,
            ClientSetting::ActsAs(service) => self.acts_as = service,
            ClientSetting::Algorithm(algorithm) => self.algorithm = algorithm,
            ClientSetting::Access(lifetime) => self.access = lifetime,
            ClientSetting::IsEnabled(is_enabled) => self.is_enabled = is_enabled,
            ClientSetting::OpenScopes(scopes) => self.open_scopes = scopes,
            ClientSetting::DefaultResource(resource) => self.default_resource = resource,
            ClientSetting::DefaultScopes(scopes) => self.default_scopes = scopes,
            ClientSetting::Refresh(lifetime) => self.refresh = lifetime,
            ClientSetting::RepeatsAssertions(repeats) => self.repeats_assertions = repeats,
            ClientSetting::HasSmallIdTokens(has_small) => self.has_small_id_tokens = has_small,
            ClientSetting::GroupsClaim(claim) => self.groups_claim = claim,
            ClientSetting::Option(_) => {}
        }
    }
}

/// Deletes the client with its credentials. Its sessions become invalid, because each use of a token looks up the client.
pub(super) fn delete(context: &mut Context<'_>, id: &ClientId) -> Result<Reply, Rejection> {
    let client = existing(context, id)?;
    resource::release(context, id, &client.resources)?;
    options::save(context, id, &Options::default())?;
    WITHHOLDS_SCOPES.forget(context, id.as_str().as_bytes())?;
    provisioning::forget_client(context, id, "the client was deleted")?;
    crate::access_policy::references::forget_client(context, &client)?;
    configuration::forget(context, &Object::Client(id.clone()))?;
    tables::OPENID_CLIENT.delete(context.rows, context.account, id.as_str().as_bytes());
    // Without the row that disabled it, a self-registered client is enabled again.
    if id.is_self_made() && !client.is_enabled {
        cutoff::set(context, id)?;
    }
    // A new client with the same id must inherit no credentials and no logout targets.
    clients::revoke(context, id, Cause::ClientDeleted, None)?;
    Ok(Reply::Done)
}

/// Gives the client a new revision, after a change of its options.
pub(crate) fn touch(context: &mut Context<'_>, id: &ClientId) -> Result<(), Rejection> {
    let client = Client { updated_at: context.at, ..existing(context, id)? };
    put(context, &client)
}

/// Removes `jwks` or `jwks_uri`.
pub(crate) fn remove_keys(context: &mut Context<'_>, id: &ClientId) -> Result<(), Rejection> {
    let client = Client { keys: ClientKeys::None, updated_at: context.at, ..existing(context, id)? };
    put(context, &client)
}

/// Unlike an update, it also works if another setting has become invalid.
pub(crate) fn remove_redirects(
    context: &mut Context<'_>,
    id: &ClientId,
    targets: &[RedirectTarget],
) -> Result<(), Rejection> {
    let mut client = Client { updated_at: context.at, ..existing(context, id)? };
    let mut options = options::of(context.rows, context.account, id)?;
    for target in targets {
        let list = if target.is_prefix { &mut options.prefixes.redirect } else { &mut client.redirect_uris };
        list.retain(|uri| *uri != target.uri);
    }
    options.remove_grants(&mut client, &[])?;

    options::store(context, id, &options)?;
    put(context, &client)
}

pub(super) fn existing(context: &Context<'_>, id: &ClientId) -> Result<Client, Rejection> {
    let found = find(context.rows, context.account, id)?;
    found.map(|row| row.value).ok_or(Rejection::NotFound(Noun::Client))
}

fn save(context: &mut Context<'_>, client: &Client) -> Result<(), Rejection> {
    check(context, client)?;
    resource::claim(context, &client.id, &client.resources)?;
    put(context, client)
}

fn put(context: &mut Context<'_>, client: &Client) -> Result<(), Rejection> {
    let key = client.id.as_str().as_bytes();
    if let Some(before) = find(context.rows, context.account, &client.id)? {
        WITHHOLDS_SCOPES.keep(context, key, before.value.updated_at)?;
    }
    tables::OPENID_CLIENT.put(context.rows, context.account, key, client)
}

fn check(context: &Context<'_>, client: &Client) -> Result<(), Rejection> {
    if client.name.as_str().is_empty() {
        return Err(Rejection::invalid("name", "a client has a name, which people see when they sign in"));
    }
    let longest = [
        client.redirect_uris.len(),
        client.logout_uris.len(),
        client.scopes.len(),
        client.resources.len(),
        client.exchanges_for.len(),
        client.open_scopes.len(),
        client.default_scopes.len(),
    ];
    if longest.into_iter().any(|length| length > MAX_ENTRIES) {
        let what = "entries in a list of a client".to_owned();
        return Err(Rejection::LimitReached { what, limit: MAX_ENTRIES as u64 });
    }
    if client.is_without_pkce && client.client_type == ClientType::Public {
        return Err(Rejection::invalid("pkce", "only a confidential client may do without PKCE"));
    }
    if client.algorithm == Algorithm::Registration {
        return Err(Rejection::invalid("algorithm", "tokens are signed with RS256 or ES256"));
    }
    let usual = client.default_resource.as_ref();
    if usual.is_some_and(|resource| resource::resource_key(resource.as_str()).is_none()) {
        return Err(resource::malformed("default_resource"));
    }
    let has_keys = match &client.keys {
        ClientKeys::None => false,
        ClientKeys::Inline(keys) if keys.len() > MAX_KEY_BYTES => {
            return Err(Rejection::invalid("jwks", "a key set has at most 16384 bytes"));
        }
        ClientKeys::Inline(_) | ClientKeys::At(_) => true,
    };
    if client.client_type == ClientType::Public && (has_keys || !client.exchanges_for.is_empty()) {
        return Err(Rejection::invalid("type", "a public client has no keys, and exchanges no tokens"));
    }
    if let Some(service) = client.acts_as {
        if client.client_type == ClientType::Public {
            return Err(Rejection::invalid("service_account", "a public client cannot act for itself"));
        }
        service::find(context.rows, context.account, service)?
            .ok_or(Rejection::NotFound(Noun::ServiceAccount))?;
    }
    Ok(())
}

impl fmt::Display for ClientId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl TryFrom<String> for ClientId {
    type Error = Rejection;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        Self::parse(&text)
    }
}

impl From<ClientId> for String {
    fn from(id: ClientId) -> Self {
        id.0
    }
}
