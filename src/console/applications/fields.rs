//! The settings of an application as form fields, and the tabs that show them. Fields have the names of the API.

use conclave_cluster::state::View;

use super::kind::Kind;
use super::tab::Tab;
use super::{api_access, compatibility, ldap, proxy, shared_groups, tile};
use crate::api::native::client_json;
use crate::controls::Input::{Checks, Choice, Code, Duration, Json, Lines, Roles, Switch, Text};
use crate::controls::{FLAG, Field, Values};
use crate::domain::authority::permission;
use crate::domain::openid::client::{Client, ClientType, GrantType};
use crate::domain::organization::access::Mode;
use crate::domain::{level, service};
use crate::http::problem::Problem;
use crate::page::Page;

/// Each setting is on one tab: the first if the type of the application needs it, else that of its topic. Settings that this
/// client or a cluster of this level cannot have are left out.
pub(super) fn of_tab(tab: Tab, kind: Kind, client: &Client, level: u32, is_fapi: bool) -> Vec<Field> {
    let main = kind.main_fields();
    let is_here =
        |(own, field): &&(Tab, Field)| *own == tab && !main.iter().any(|one| one.name == field.name);
    let mut fields: Vec<Field> = if tab == Tab::Settings {
        main.to_vec()
    } else if tab == Tab::Proxy {
        proxy::FIELDS.to_vec()
    } else if tab == Tab::Ldap {
        ldap::FIELDS.to_vec()
    } else {
        ALL.iter().filter(is_here).map(|(_, field)| *field).collect()
    };

    if client.client_type == ClientType::Public {
        let confidential =
            [PKCE.name, ALLOW_HTTP.name, SERVICE_ACCOUNT.name, api_access::SERVICE.name, EXCHANGE_TO.name];
        fields.retain(|field| tab != Tab::Keys && !confidential.contains(&field.name));
    }

    let options = [ALLOW_HTTP.name, REFRESH_IDLE_SECONDS.name, ALWAYS_SCOPES.name];
    fields.retain(|field| field.name != GROUPS_CLAIM.name || level >= level::CLIENT_SESSIONS);
    fields.retain(|field| !options.contains(&field.name) || level >= level::CLIENT_OPTIONS);
    fields.retain(|_| tab != Tab::ApiAccess || level >= level::CLIENT_OPTIONS);
    fields.retain(|_| tab != Tab::Compatibility || level >= level::IMPORTS);
    fields.retain(|field| field.name != proxy::ALLOW_PREFLIGHT.name || level >= level::GUARDS);
    fields.retain(|field| field.name != proxy::SENDS_ADDRESS.name || level >= level::ACCESS_POLICIES);
    fields.retain(|field| field.name != CONTACT_URL.name || level >= level::CONTACT_URLS);
    fields.retain(|field| field.name != WITHHOLD_SCOPES.name || level >= level::EARLIER_DEFAULTS);
    fields.retain(|field| field.name != REVOKE_ON_LOST_CLAIMS.name || level >= level::CLAIMED_GRANTS);
    fields.retain(|field| field.name != KEEPS_NO_ACCOUNTS.name || level >= level::ACCOUNTLESS_CLIENTS);
    fields.retain(|field| {
        field.name != SHARED_SESSIONS.name || (client.acts_as.is_some() && level >= level::SHARED_SESSIONS)
    });
    fields.retain(|field| field.name != PROFILE.name || level >= level::CLIENT_PROFILES);

    let of_organizations = [ORGANIZATIONS.name, ORGANIZATION_SIGN_UP.name];
    fields.retain(|field| !of_organizations.contains(&field.name) || level >= level::ORGANIZATIONS);
    fields.retain(|field| ![THEME.name, SIGN_IN_URL.name].contains(&field.name) || level >= level::THEMES);
    if is_fapi {
        fields.retain(|field| tab != Tab::ApiAccess && !FIXED_BY_FAPI.contains(&field.name));
        if let Some(field) = fields.iter_mut().find(|field| field.name == GRANT_TYPES.name) {
            field.input = Checks(&[CODE_GRANT, REFRESH_GRANT]);
        }
    }
    fields
}

/// The settings with these names.
pub(super) fn named(names: &str) -> Vec<Field> {
    ALL.iter()
        .map(|(_, field)| *field)
        .chain(proxy::FIELDS)
        .chain(ldap::FIELDS)
        .chain(shared_groups::FIELDS)
        .chain(tile::FIELDS)
        .filter(|field| names.split(' ').any(|name| name == field.name))
        .collect()
}

/// All settings of a client. Its service account is shown by name to users who may read it.
pub(super) fn values_of(page: &Page<'_>, rows: &View, client: &Client) -> Result<Values, Problem> {
    let json = client_json(rows, page.account, client)?;
    let mut values = Values::of_json(&ALL.map(|(_, field)| field), &json);
    if values.text(ORGANIZATIONS.name).is_empty() {
        values.set(ORGANIZATIONS.name, Mode::Off.name());
    }
    api_access::show(&mut values, &json);
    compatibility::show(&mut values, &json);
    proxy::add_values(&mut values, &json);
    ldap::add_values(&mut values, &json);
    shared_groups::add_values(&mut values, &json);
    tile::add_values(&mut values, &json);
    if let Some(id) = client.acts_as
        && page.holds(permission::READ_SERVICES)?
        && let Some(service) = service::find(rows, page.account, id)?
    {
        values.set(SERVICE_ACCOUNT.name, service.value.name.as_str());
    }
    Ok(values)
}

/// The profile allows only one value for each of these.
const FIXED_BY_FAPI: [&str; 8] = [
    PKCE.name,
    REQUIRE_PAR.name,
    REQUIRE_DPOP.name,
    ALLOW_HTTP.name,
    ALGORITHM.name,
    ASSERTION_AUDIENCE.name,
    ASSERTION_REUSE.name,
    compatibility::REDIRECT_PREFIXES.name,
];

const ALL: [(Tab, Field); 64] = [
    (Tab::Settings, NAME),
    (Tab::Flows, GRANT_TYPES),
    (Tab::Flows, SERVICE_ACCOUNT),
    (Tab::Flows, HOME_PAGE),
    (Tab::Flows, CONTACT_URL),
    (Tab::Flows, REDIRECT_URIS),
    (Tab::Flows, LOGOUT_URIS),
    (Tab::Flows, BACKCHANNEL_LOGOUT_URI),
    (Tab::Flows, KEEPS_NO_ACCOUNTS),
    (Tab::Flows, PKCE),
    (Tab::Flows, CONSENT),
    (Tab::Flows, ORGANIZATIONS),
    (Tab::Flows, ORGANIZATION_SIGN_UP),
    (Tab::Flows, THEME),
    (Tab::Flows, SIGN_IN_URL),
    (Tab::Flows, REQUIRE_PAR),
    (Tab::Flows, ALLOW_HTTP),
    (Tab::Tokens, ACCESS_TOKEN_SECONDS),
    (Tab::Tokens, SHARED_SESSIONS),
    (Tab::Tokens, REFRESH_TOKEN_SECONDS),
    (Tab::Tokens, REFRESH_IDLE_SECONDS),
    (Tab::Tokens, REVOKE_ON_LOST_CLAIMS),
    (Tab::Tokens, ALGORITHM),
    (Tab::Tokens, GROUPS_CLAIM),
    (Tab::Tokens, ID_TOKEN_CLAIMS),
    (Tab::Tokens, REQUIRE_DPOP),
    (Tab::Compatibility, compatibility::REDIRECT_PREFIXES),
    (Tab::Compatibility, compatibility::LOGOUT_PREFIXES),
    (Tab::Compatibility, compatibility::SUBJECT),
    (Tab::Compatibility, compatibility::TOKEN_FORMAT),
    (Tab::Compatibility, compatibility::SCOPES),
    (Tab::Compatibility, compatibility::AUDIENCES),
    (Tab::Compatibility, compatibility::ROLES),
    (Tab::Compatibility, compatibility::GROUPS_CLAIM),
    (Tab::Compatibility, compatibility::GROUPS_IN),
    (Tab::Compatibility, compatibility::GROUP_PATHS),
    (Tab::Compatibility, compatibility::RESOLVE_AUDIENCES),
    (Tab::Compatibility, compatibility::OPTIONAL_SCOPES),
    (Tab::Compatibility, compatibility::HIDDEN_SCOPES),
    (Tab::Compatibility, compatibility::SCOPE_ROLES),
    (Tab::Compatibility, compatibility::MAPPERS),
    (Tab::Compatibility, compatibility::ROLE_CLIENTS),
    (Tab::Compatibility, compatibility::SUBJECT_FROM),
    (Tab::Compatibility, compatibility::WEB_ORIGINS),
    (Tab::Compatibility, compatibility::COMPLETE_CLAIMS),
    (Tab::Compatibility, compatibility::JWT_REFRESH_TOKENS),
    (Tab::Compatibility, compatibility::ANY_LOOPBACK_PORT),
    (Tab::Compatibility, compatibility::FORCE_NAME_ID_FORMAT),
    (Tab::Scopes, SCOPES),
    (Tab::Scopes, WITHHOLD_SCOPES),
    (Tab::Scopes, DEFAULT_SCOPES),
    (Tab::Scopes, ALWAYS_SCOPES),
    (Tab::Scopes, DEFAULT_RESOURCE),
    (Tab::Scopes, EXCHANGE_TO),
    (Tab::Scopes, RESOURCES),
    (Tab::Scopes, OPEN_SCOPES),
    (Tab::ApiAccess, api_access::SERVICE),
    (Tab::ApiAccess, api_access::USERS),
    (Tab::ApiAccess, api_access::PERMISSIONS),
    (Tab::Keys, JWKS_URI),
    (Tab::Keys, JWKS),
    (Tab::Keys, ASSERTION_AUDIENCE),
    (Tab::Keys, ASSERTION_REUSE),
    (Tab::Keys, PROFILE),
];

pub(super) const ID: Field = Field::new(
    "id",
    "Client ID",
    Code("Generated"),
    "Optional: a readable ID such as orders. It cannot be changed later.",
);
pub(super) const CLIENT_SECRET: Field = Field::new(
    "client_secret",
    "Client secret",
    Code("Generated"),
    "Optional: keep the secret from a previous provider. It must have at least 32 characters.",
);
pub(super) const FEDERATED: &str = "federated";
pub(super) const AUTHENTICATION: Field = Field::new(
    "authentication",
    "Authentication",
    Choice(&[("secret", "Client secret"), (FEDERATED, "Federated credential")]),
    "With a federated credential, it has no secret: a CI job or a pod signs in with its platform’s token.",
);
pub(super) const ROLES: Field =
    Field::new("roles", "Roles", Roles, "The permissions of these roles become the scopes of its tokens.");
pub(super) const NEW_SERVICE_ACCOUNT: Field = Field::new(
    SERVICE_ACCOUNT.name,
    "Service account",
    Code("Named after the application"),
    "Optional. It is created with the roles above. Enter the name of an existing one to use that instead.",
);

pub(super) const NAME: Field =
    Field::new("name", "Name", Text("Orders"), "Shown to users when they sign in, and in the audit log.")
        .required();
pub(super) const HOME_PAGE: Field = Field::new(
    "home_page",
    "Home page URL",
    Code("https://orders.example.com"),
    "Where users open the application. Its tile in My apps, hosted pages and emails lead here.",
);
pub(super) const CONTACT_URL: Field = Field::new(
    "contact_url",
    "Contact URL",
    Code("mailto:it@example.com"),
    "Users without access get this link, such as to your service desk. It begins with https:// or mailto:.",
);
pub(super) const REDIRECT_URIS: Field = Field::new(
    "redirect_uris",
    "Redirect URIs",
    Lines("https://orders.example.com/callback"),
    "One per line. Each must match exactly. The application’s documentation may call it the callback URL.",
);
pub(super) const LOGOUT_URIS: Field = Field::new(
    "logout_uris",
    "Post-logout redirect URIs",
    Lines(""),
    "Where it may send users after a sign-out. One per line.",
);
pub(super) const BACKCHANNEL_LOGOUT_URI: Field = Field::new(
    "backchannel_logout_uri",
    "Back-channel logout URL",
    Code(""),
    "Receives a logout token when a user’s session ends. An internal host must be in the node setting outbound_allow.",
);
pub(super) const PKCE: Field = Field::new(
    "pkce",
    "Require PKCE",
    Switch("required", "optional"),
    "Turn off only for software that does not support it.",
);
pub(super) const CONSENT: Field = Field::new(
    "consent",
    "Require consent",
    Switch("ask", "never"),
    "Users approve access at their first sign-in.",
);
pub(super) const SERVICE_ACCOUNT: Field = Field::new(
    "service_account",
    "Service account",
    Code(""),
    "Enables the client credentials grant. Its tokens have the permissions of this service account’s roles.",
);
pub(super) const ALLOW_HTTP: Field = Field::new(
    "allow_http",
    "Allow HTTP",
    FLAG,
    "Accept http URIs on any host. Only for a private network: authorization codes then travel unencrypted.",
);
const CODE_GRANT: (&str, &str) = (GrantType::AuthorizationCode.name(), "Authorization code");
const REFRESH_GRANT: (&str, &str) = (GrantType::RefreshToken.name(), "Refresh token");
const GRANT_TYPES: Field = Field::new(
    "grant_types",
    "Grant types",
    Checks(&[CODE_GRANT, REFRESH_GRANT, (GrantType::DeviceCode.name(), "Device flow")]),
    "The flows in which a user signs in.",
);
const ORGANIZATIONS: Field = Field::new(
    "organizations",
    "Organizations",
    Choice(&[
        (Mode::Off.name(), "Off"),
        (Mode::Optional.name(), "Optional"),
        (Mode::Required.name(), "Required"),
    ]),
    "Users sign in for one of their organizations, which tokens name in org_id, org_name and org_roles. For an API, those roles then count for its scopes.",
);
const ORGANIZATION_SIGN_UP: Field = Field::new(
    "organization_sign_up",
    "Users can create an organization",
    FLAG,
    "A user without one names it at sign-in, and becomes its administrator.",
);
const THEME: Field = Field::new(
    "theme",
    "Theme",
    Code("shop"),
    "The name of a theme for its hosted pages and emails. Without one, it has the account’s.",
);
const SIGN_IN_URL: Field = Field::new(
    "sign_in_url",
    "Own sign-in page",
    Code("https://orders.example.com/sign-in"),
    "Users enter their password there, in place of the hosted page. That page sees all passwords, so this requires the permission *.",
);
const REQUIRE_PAR: Field = Field::new(
    "require_pushed_authorization_requests",
    "Require PAR",
    FLAG,
    "Accept only pushed authorization requests (RFC 9126).",
);

const ACCESS_TOKEN_SECONDS: Field = Field::new(
    "access_token_seconds",
    "Access token lifetime",
    Duration("15 minutes"),
    "1 minute to 1 day. For an API, it also limits all tokens that are issued for it.",
);
const REFRESH_TOKEN_SECONDS: Field = Field::new(
    "refresh_token_seconds",
    "Refresh token lifetime",
    Duration("Cluster default"),
    "1 minute to 366 days. The default is 7 days, unless an operator has changed it.",
);
const REFRESH_IDLE_SECONDS: Field = Field::new(
    "refresh_idle_seconds",
    "Idle timeout",
    Duration("None"),
    "A session expires if it is not refreshed for this long. Choose more than the access token lifetime.",
);
const ALGORITHM: Field = Field::new(
    "algorithm",
    "Signing algorithm",
    Choice(&[("RS256", "RS256"), ("ES256", "ES256")]),
    "ES256 is faster to sign, but not every library accepts it.",
);
const SHARED_SESSIONS: Field = Field::new(
    "shared_sessions",
    "Shared sessions",
    FLAG,
    "Client credentials with a secret get many tokens from one session, which is faster. Revoking one token revokes them all, \
     and the audit log shows the session, not each token.",
);
const KEEPS_NO_ACCOUNTS: Field = Field::new(
    "keeps_no_accounts",
    "Keeps no accounts",
    FLAG,
    "Such as a CLI or a mobile app. The offboarding of a user who never opened it leaves it out.",
);
const REVOKE_ON_LOST_CLAIMS: Field = Field::new(
    "revoke_on_lost_claims",
    "Sign out users who lose a group or role",
    FLAG,
    "If their claims have named it. A membership with an end date always does that.",
);
const GROUPS_CLAIM: Field = Field::new(
    "groups_claim",
    "Groups claim",
    Choice(&[("groups", "Group names"), ("roles", "Role names")]),
    "With group names, everyone who may edit groups decides who gets the access that this application grants to a group.",
);
const ID_TOKEN_CLAIMS: Field = Field::new(
    "id_token_claims",
    "Minimal ID tokens",
    Switch("minimal", "all"),
    "Leave out name, email, roles and groups. The application reads them from UserInfo.",
);
const REQUIRE_DPOP: Field = Field::new(
    "dpop_bound_access_tokens",
    "Require DPoP",
    FLAG,
    "Bind access tokens to a key of the client (RFC 9449).",
);

pub(super) const SCOPES: Field = Field::new(
    "scopes",
    "Allowed scopes",
    Lines("orders:read"),
    "Permissions that it may request, besides the OIDC scopes. A token has only those that its user holds. \
     For an API: those that dynamic clients may request.",
);
const WITHHOLD_SCOPES: Field = Field::new(
    "withhold_scopes",
    "Withhold them from dynamic clients",
    FLAG,
    "For an API: dynamic clients, such as AI agents, get none of the allowed scopes.",
);
const DEFAULT_SCOPES: Field = Field::new(
    "default_scopes",
    "Default scopes",
    Lines("openid"),
    "Used when a request names no scope. One per line.",
);
const ALWAYS_SCOPES: Field = Field::new(
    "always_scopes",
    "Scopes added to every request",
    Lines("groups"),
    "For software whose scopes cannot be configured: OIDC scopes or allowed scopes, one per line.",
);
pub(super) const DEFAULT_RESOURCE: Field = Field::new(
    "default_resource",
    "Default API",
    Code("https://api.example.com"),
    "Optional: the audience of its access tokens when a request names no resource.",
);
const EXCHANGE_TO: Field = Field::new(
    "exchange_to",
    "Token exchange targets",
    Lines(""),
    "APIs for which it may exchange the tokens that it receives (RFC 8693). One per line.",
);
pub(super) const RESOURCES: Field = Field::new(
    "resources",
    "API identifiers",
    Lines("https://api.example.com"),
    "The URIs of the APIs that this application serves, one per line. They are the audience of tokens for it.",
);
pub(super) const OPEN_SCOPES: Field = Field::new(
    "open_scopes",
    "Scopes open to all users",
    Lines(""),
    "Scopes of this API that every signed-in user gets without a permission. One per line.",
);

pub(super) const JWKS_URI: Field = Field::new(
    "jwks_uri",
    "JWKS URL of the client",
    Code("https://orders.example.com/jwks.json"),
    "Where it publishes the public keys for its client assertions.",
);
pub(super) const JWKS: Field =
    Field::new("jwks", "JWKS", Json("{\"keys\": [ … ]}"), "Or paste the public keys here.");
pub(super) const PROFILE: Field = Field::new(
    "profile",
    "Enforce FAPI 2.0",
    Switch("fapi2", ""),
    "Requires the client’s keys, PAR, PKCE and DPoP. Enabling it revokes the client’s secrets, federated credentials and sessions for good.",
);
const ASSERTION_AUDIENCE: Field = Field::new(
    "assertion_audience",
    "Accept the token URL as audience",
    Switch("token_endpoint", "issuer"),
    "For libraries that do not put the issuer into aud.",
);
const ASSERTION_REUSE: Field = Field::new(
    "assertion_reuse",
    "Allow reuse of assertions",
    Switch("until_expiry", "never"),
    "For libraries that send the same assertion until it expires, such as MSAL.",
);
