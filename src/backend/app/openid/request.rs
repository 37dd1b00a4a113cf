//! Reads and checks an authorization request (OpenID Connect Core, section 3.1.2).
//!
//! If the client or its redirect URI is wrong, a page of Conclave shows the error: nothing is sent to an address that may not
//! belong to the application.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};

use super::api_scope::{self, ScopeRequest};
use super::assurance::Assurance;
use super::clients::{KnownClient, with_always_scopes};
use super::demands::{Demands, SPENT};
use super::jose;
use super::keycloak::list_optional_scopes;
use super::organization::OrganizationRequest;
use super::pushed;
use super::realm::is_realm_issuer;
use crate::app::{App, Failure};
use crate::domain::openid::client::ClientType;
use crate::domain::openid::redirect::RedirectUri;
use crate::domain::openid::session::OFFLINE_ACCESS;
use crate::domain::openid::{api_access, resource, settings};
use crate::domain::{AccountId, Label, Permission, SessionId, Timestamp, level};

/// The parameters of a request, as they were received.
#[derive(Clone, Debug, Default, Deserialize)]
pub struct Parameters {
    pub client_id: Option<String>,
    pub redirect_uri: Option<String>,
    pub response_type: Option<String>,
    pub response_mode: Option<String>,
    pub scope: Option<String>,
    pub state: Option<String>,
    pub nonce: Option<String>,
    pub code_challenge: Option<String>,
    pub code_challenge_method: Option<String>,
    pub prompt: Option<String>,
    pub max_age: Option<String>,
    pub acr_values: Option<String>,
    pub claims: Option<String>,
    pub login_hint: Option<String>,
    /// The ID of an identity provider. Applications that were written for Keycloak send `kc_idp_hint`.
    pub idp_hint: Option<String>,
    pub kc_idp_hint: Option<String>,
    /// The ID or the slug of an organization.
    pub organization: Option<String>,
    pub id_token_hint: Option<String>,
    pub ui_locales: Option<String>,
    pub dpop_jkt: Option<String>,
    pub request: Option<String>,
    pub request_uri: Option<String>,
    /// Whether the application itself has sent them.
    #[serde(skip)]
    pub is_pushed: bool,
}

/// How the response is sent.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum ResponseMode {
    #[default]
    Query,
    Fragment,
    FormPost,
    /// A SAML response in a form. No authorization code is ever issued for such a request.
    Saml(Box<crate::app::saml::SamlReturn>),
    /// One of the first three, with the realm issuer as `iss`.
    OfRealm(Box<Self>),
}

/// Where the response for an application is sent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Return {
    pub uri: String,
    /// Whether an administrator has registered it. Browsers are sent to other addresses only after their user has decided
    /// something: otherwise the OpenID Provider would be an open redirector.
    pub is_trusted: bool,
    pub mode: ResponseMode,
    pub state: Option<String>,
}

/// A valid request, which the pages carry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuthorizationRequest {
    /// The `client_id`, as the client sends it.
    pub client: String,
    pub client_type: ClientType,
    pub to: Return,
    pub nonce: Option<String>,
    pub scopes: Vec<Label>,
    pub resources: Vec<Label>,
    pub challenge: Option<String>,
    /// The thumbprint of the key to which the code is bound.
    pub key: Option<Label>,
    pub login_hint: Option<String>,
    /// The user whom the application expects.
    pub subject: Option<String>,
    pub locales: Option<String>,
    /// Sign in again, even if the browser is signed in.
    pub wants_sign_in: bool,
    /// Ask for consent, even if it was given before.
    pub wants_consent: bool,
    /// Show no page.
    pub is_silent: bool,
    /// The maximum time since the user's last sign-in, in seconds.
    pub max_age: Option<u64>,
    /// The requested level of assurance, if the user can reach it.
    pub acr: Option<Assurance>,
    /// The session in which the user has done this: from then on, the request is valid only for this browser.
    pub browser: Option<SessionId>,
    pub asked_at: Timestamp,
    /// The identity provider that replaces the sign-in form. The pages do not carry it, so a failure there leads to the form.
    #[serde(skip)]
    pub provider_hint: Option<String>,
    /// Sealed after the request, because other sealed values have fields behind it.
    #[serde(skip)]
    pub demands: Demands,
    /// Sealed after the demands.
    #[serde(skip)]
    pub organization: OrganizationRequest,
}

/// Why a request is refused.
#[derive(Clone, Debug)]
pub enum Refused {
    /// The address of the application is unknown, so a page shows the error.
    Page(Fault),
    /// The error is sent to the application, at its address.
    Application(Return, OAuthError),
}

/// What a developer has to correct before anything can be sent to the application.
#[derive(Clone, Debug)]
pub enum Fault {
    NoClient,
    UnknownClient,
    NoRedirectUri,
    /// The requested URI, and the name and the id of the client.
    UnknownRedirectUri {
        asked: String,
        name: String,
        id: String,
        /// Why a URI under a registered prefix is rejected.
        cause: Option<&'static str>,
    },
    /// A pushed request that has expired.
    TooOld(Box<KnownClient>),
}

/// An error code of OAuth, and one sentence for the developer of the application.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OAuthError(pub &'static str, pub &'static str);

/// The scopes that have a meaning here. Others are ignored, as the specification requires.
pub const SCOPES: [&str; 6] = ["openid", "profile", "email", "roles", "groups", OFFLINE_ACCESS];

pub(super) const MAX_NONCE_BYTES: usize = 512;
const MAX_RESOURCES: usize = 10;
/// The maximum number of scopes that an application gets.
const MAX_SCOPES: usize = 50;
/// The maximum size of all scopes and resources of a token, in bytes. With its other claims, the token then fits into a header
/// of 8 KiB, which is the limit of many proxies.
const MAX_GRANTED_BYTES: usize = 3 * 1_024;

pub(super) const TOO_LONG: OAuthError = OAuthError(
    "invalid_scope",
    "The scopes and resources exceed 3072 bytes in total, which is too large for a token: request fewer.",
);

const UNSIGNED: OAuthError =
    OAuthError("invalid_request", "This client must send `client_assertion` with its pushed requests.");

impl App {
    /// Checks a request: first the client and its redirect URI, because errors after that are sent to the application.
    ///
    /// # Errors
    /// If this node cannot check the request.
    pub fn read_request(
        &self,
        view: &View,
        account: AccountId,
        authorization: Parameters,
        resources: &[String],
    ) -> Result<Result<(AuthorizationRequest, KnownClient), Refused>, Failure> {
        let Some(id) = &authorization.client_id else { return Ok(Err(Refused::Page(Fault::NoClient))) };
        let Some(client) = self.find_client(view, account, id)? else {
            return Ok(Err(Refused::Page(Fault::UnknownClient)));
        };
        if let Some(pushed) = &authorization.request_uri
            && pushed.starts_with(pushed::URN)
        {
            let authorization = self.pushed_request(view, account, pushed)?;
            let Some(mut authorization) =
                authorization.filter(|authorization| authorization.client == client.name)
            else {
                return Ok(Err(Refused::Page(Fault::TooOld(Box::new(client)))));
            };
            // The document of the client may have been read since then.
            // Nodes of 0.3.0 do not record that a request was signed.
            let is_unsigned = level::of(view)? >= level::CLIENT_SESSIONS
                && authorization.client_type == ClientType::Public
                && client.row.client_type != ClientType::Public;
            authorization.client_type = client.row.client_type;
            authorization.wants_consent |= client.always_needs_consent(&authorization.to.uri);
            let is_spent = authorization.demands.is_spent(view, account, &client, self.now(view))?;
            return Ok(match authorization.unregistered(view, account, &client)? {
                Some(fault) => Err(Refused::Page(fault)),
                None if is_unsigned => Err(Refused::Application(authorization.to, UNSIGNED)),
                None if is_spent => Err(Refused::Application(authorization.to, SPENT)),
                None => Ok((authorization, client)),
            });
        }
        let Some(uri) = authorization.redirect_uri.clone() else {
            return Ok(Err(Refused::Page(Fault::NoRedirectUri)));
        };
        // The document is read when the browser arrives.
        let is_unread = authorization.is_pushed && self.wants_document(view, account, id)?;
        if let Some(fault) = client.unregistered(&uri).filter(|_| !is_unread) {
            return Ok(Err(Refused::Page(fault)));
        }
        let of_object = authorization.request.as_deref().and_then(mode_of_request_object);
        let mode = of_object.or_else(|| response_mode(authorization.response_mode.as_deref()));
        let is_known_mode = mode.is_some();
        let is_trusted = !client.is_self_made();
        let to =
            Return { uri, is_trusted, mode: mode.unwrap_or_default(), state: authorization.state.clone() };
        let refuse = |error| Ok(Err(Refused::Application(to.clone(), error)));
        if !is_known_mode {
            return refuse(OAuthError(
                "invalid_request",
                "`response_mode` must be `query`, `fragment` or `form_post`.",
            ));
        }
        let granted = match self.granted(view, account, &client, authorization.scope.as_deref(), resources)? {
            Ok(granted) => granted,
            Err(error) => return refuse(error),
        };
        if authorization.dpop_jkt.is_some() && api_scope::is_granted(view, account, &client, &granted.scopes)?
        {
            return refuse(api_scope::NO_DPOP);
        }
        let (subject, is_unknown) = match &authorization.id_token_hint {
            Some(token) => match self.openid_hint(view, account, token)? {
                Some(hint) => (Some(hint.sub), false),
                // The key of the ID token may have been replaced after a leak: then the token does not prove who is signed in.
                None => (None, true),
            },
            None => (None, false),
        };
        let demands =
            Demands::read(view, account, &client, authorization.claims.as_deref(), &granted.scopes)?;
        let parameter = authorization.organization.as_deref();
        let requested = match OrganizationRequest::parse_requested(view, account, &client.row.id, parameter)?
        {
            Ok(requested) => requested,
            Err(error) => return refuse(error),
        };
        match read_rest(authorization, &client, to.clone(), granted, subject, self.now(view)) {
            Ok(mut authorization) => {
                authorization.demands = demands;
                authorization.organization.requested = requested;
                authorization.wants_sign_in |= is_unknown;
                authorization.wants_consent |= client.always_needs_consent(&authorization.to.uri);
                Ok(Ok((authorization, client)))
            }
            Err(error) => refuse(error),
        }
    }

    /// The scopes and resources that a client gets for its request.
    pub(super) fn granted(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        scope: Option<&str>,
        resources: &[String],
    ) -> Result<Result<Granted, OAuthError>, Failure> {
        let usual: Vec<&str> = client.row.default_scopes.iter().map(Permission::as_str).collect();
        let usual = if usual.is_empty() { "openid".to_owned() } else { usual.join(" ") };
        let requested = with_always_scopes(view, account, client, scope.unwrap_or(&usual))?;
        let request = ScopeRequest { client, scope: Some(&requested), resources, is_of_user: true };
        let (resources, is_for_api) = match self.audience_of(view, account, &request)? {
            Ok(audience) => audience,
            Err(error) => return Ok(Err(error)),
        };
        let is_foreign = are_foreign(view, account, &resources)?;
        // Each API alone, because a token for one of them may have the scopes that are open only there.
        let mut allowed = client.row.scopes.clone();
        for one in &resources {
            let one = std::slice::from_ref(one);
            allowed.extend(resource::open_scopes(view, account, one)?);
            allowed.extend(client.list_allowed_scopes(view, account, one)?);
        }
        let optional = list_optional_scopes(view, account, &client.row.id, &resources, is_for_api)?;
        let is_given = |scope: &&str| {
            SCOPES.contains(scope)
                || optional.iter().any(|one| one.as_str() == *scope)
                || (is_for_api && *scope == api_access::SCOPE)
                || allowed.iter().any(|one| one.as_str() == *scope)
                // Scopes of foreign APIs mean nothing here, and `aud` limits the token to those APIs.
                || is_foreign
        };
        let mut scopes: Vec<Label> = Vec::new();
        for scope in requested.split(' ').filter(|scope| !scope.is_empty()).filter(is_given) {
            match Label::parse(scope) {
                Ok(scope) if scopes.contains(&scope) => {}
                Ok(scope) if scopes.len() < MAX_SCOPES => scopes.push(scope),
                Ok(_) | Err(_) => {
                    let description =
                        "At most 50 scopes can be requested at once, each of at most 200 characters.";
                    return Ok(Err(OAuthError("invalid_scope", description)));
                }
            }
        }
        if scopes.is_empty() {
            return Ok(Err(OAuthError(
                "invalid_scope",
                "None of the requested scopes is known; the usual one is `openid`. An administrator can add others to \
                 the `scopes` of the client or, for a dynamic client, of the API in `resource`.",
            )));
        }
        if !fit_into_token(&scopes, &resources) {
            return Ok(Err(TOO_LONG));
        }
        Ok(Ok(Granted { scopes, resources }))
    }

    /// The resources of a request, and whether it is for Conclave's own API instead. Then `default_resource` does not apply.
    pub(super) fn audience_of(
        &self,
        view: &View,
        account: AccountId,
        request: &ScopeRequest<'_>,
    ) -> Result<Result<(Vec<Label>, bool), OAuthError>, Failure> {
        Ok(match request.is_for_api(view, account)? {
            Ok(true) => Ok((Vec::new(), true)),
            Ok(false) => self
                .known_resources(view, account, request.client, request.resources)?
                .map(|resources| (resources, false)),
            Err(error) => Err(error),
        })
    }

    /// The registered APIs for which a client gets tokens if it requests these.
    fn known_resources(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        resources: &[String],
    ) -> Result<Result<Vec<Label>, OAuthError>, Failure> {
        let usual: Vec<String> = client.row.default_resource.iter().map(ToString::to_string).collect();
        let (resources, unknown) = if resources.is_empty() {
            (usual.as_slice(), "No client in this account has registered this client's `default_resource`.")
        } else {
            (
                resources,
                "No client in this account has registered this `resource`, and the account allows only registered \
                 resources.",
            )
        };
        if resources.is_empty() {
            return Ok(Ok(Vec::new()));
        }
        if resources.len() > MAX_RESOURCES {
            return Ok(Err(OAuthError("invalid_target", "At most 10 resources can be requested at once.")));
        }
        let settings = settings::of(view, account)?;
        let base = self.openid_base(view)?.map_or_default(|base| base.address.to_string());
        let mut known: Vec<Label> = Vec::new();
        for asked in resources {
            let resource = if let Some(owner) = resource::owner_of(view, account, asked)? {
                // A token for an issuer itself is one without a resource.
                (!is_issuer(asked, &base)).then_some(owner.resource)
            } else {
                let is_foreign = settings.takes_any_resource && !asked.starts_with(&base) && is_web(asked);
                Label::parse(asked).ok().filter(|_| is_foreign)
            };
            let Some(resource) = resource else {
                return Ok(Err(OAuthError("invalid_target", unknown)));
            };
            if is_realm_issuer(view, account, resource.as_str())? {
                return Ok(Err(OAuthError("invalid_target", unknown)));
            }
            if !known.contains(&resource) {
                known.push(resource);
            }
        }
        Ok(Ok(known))
    }
}

pub(super) fn fit_into_token(scopes: &[Label], resources: &[Label]) -> bool {
    scopes.iter().chain(resources).map(|one| one.as_str().len()).sum::<usize>() <= MAX_GRANTED_BYTES
}

/// Whether there are resources, and no client of the account answers for any of them.
pub(super) fn are_foreign(view: &View, account: AccountId, resources: &[Label]) -> Result<bool, Failure> {
    for resource in resources {
        if resource::owner_of(view, account, resource.as_str())?.is_some() {
            return Ok(false);
        }
    }
    Ok(!resources.is_empty())
}

/// Whether clients of the account answer for all of them.
pub(super) fn are_known(view: &View, account: AccountId, resources: &[Label]) -> Result<bool, Failure> {
    for resource in resources {
        if resource::owner_of(view, account, resource.as_str())?.is_none() {
            return Ok(false);
        }
    }
    Ok(true)
}

fn is_issuer(resource: &str, base: &str) -> bool {
    let rest = resource.strip_prefix(base).map(|rest| rest.trim_start_matches('/'));
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with("oidc/"))
}

/// Whether the text is the address of an API; `http` only on this machine.
fn is_web(text: &str) -> bool {
    let is_local = || RedirectUri::parse(text).is_ok_and(|uri| uri.is_loopback());
    resource::resource_key(text).is_some_and(|key| !key.starts_with("http:") || is_local())
}

/// The scopes and resources that a client gets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Granted {
    pub(super) scopes: Vec<Label>,
    pub(super) resources: Vec<Label>,
}

fn response_mode(text: Option<&str>) -> Option<ResponseMode> {
    match text {
        None | Some("query") => Some(ResponseMode::Query),
        Some("fragment") => Some(ResponseMode::Fragment),
        Some("form_post") => Some(ResponseMode::FormPost),
        Some(_) => None,
    }
}

/// A request object is rejected, but in the way in which its client expects the response.
fn mode_of_request_object(token: &str) -> Option<ResponseMode> {
    let object: serde_json::Value = jose::read_unverified(token)?;
    response_mode(Some(object.get("response_mode")?.as_str()?))
}

fn read_rest(
    authorization: Parameters,
    client: &KnownClient,
    to: Return,
    granted: Granted,
    subject: Option<String>,
    now: Timestamp,
) -> Result<AuthorizationRequest, OAuthError> {
    let invalid = |description| Err(OAuthError("invalid_request", description));
    if authorization.request.is_some() {
        let description =
            "Request objects are not supported: send the parameters themselves instead of `request`.";
        return Err(OAuthError("request_not_supported", description));
    }
    if authorization.request_uri.is_some() {
        let description = "`request_uri` is supported only for pushed authorization requests (RFC 9126).";
        return Err(OAuthError("request_uri_not_supported", description));
    }
    if client.row.is_pushed_only && !authorization.is_pushed {
        return invalid("This client must use pushed authorization requests (PAR).");
    }
    let key = match authorization.dpop_jkt.as_deref().map(Label::parse) {
        None => None,
        Some(Ok(key)) => Some(key),
        Some(Err(_)) => return invalid("`dpop_jkt` must be a JWK thumbprint."),
    };
    match authorization.response_type.as_deref() {
        Some("code") => {}
        Some(_) => return Err(OAuthError("unsupported_response_type", "`response_type` must be `code`.")),
        None => return invalid("`response_type=code` is missing."),
    }
    let challenge = match (authorization.code_challenge, authorization.code_challenge_method.as_deref()) {
        (Some(challenge), Some("S256")) if is_challenge(&challenge) => Some(challenge),
        (Some(_), Some("S256")) => {
            return invalid("`code_challenge` must be the base64url SHA-256 of the verifier: 43 characters.");
        }
        (Some(_), _) => return invalid("`code_challenge_method` must be `S256`."),
        (None, _) if client.row.is_without_pkce => None,
        (None, _) => return invalid(missing_pkce(client)),
    };
    if authorization.nonce.as_ref().is_some_and(|nonce| nonce.len() > MAX_NONCE_BYTES) {
        return invalid("`nonce` must be at most 512 bytes.");
    }
    let prompts: Vec<&str> = authorization
        .prompt
        .as_deref()
        .unwrap_or_default()
        .split(' ')
        .filter(|one| !one.is_empty())
        .collect();
    if prompts.iter().any(|one| !PROMPTS.contains(one)) {
        return invalid(
            "`prompt` must be `none`, or any of `login`, `consent`, `select_account` and `create`.",
        );
    }
    if prompts.contains(&"none") && prompts.len() > 1 {
        return invalid("`prompt=none` cannot be combined with other values.");
    }
    let max_age = match authorization.max_age.as_deref().map(str::parse::<u64>) {
        None => None,
        Some(Ok(seconds)) => Some(seconds),
        Some(Err(_)) => return invalid("`max_age` must be a number of seconds."),
    };
    Ok(AuthorizationRequest {
        client: client.name.clone(),
        client_type: client.row.client_type,
        to,
        nonce: authorization.nonce,
        scopes: granted.scopes,
        resources: granted.resources,
        challenge,
        key,
        login_hint: authorization.login_hint,
        subject,
        locales: authorization.ui_locales,
        wants_sign_in: ["login", "select_account", "create"].iter().any(|one| prompts.contains(one)),
        wants_consent: prompts.contains(&"consent"),
        is_silent: prompts.contains(&"none"),
        max_age,
        acr: super::assurance::asked(authorization.acr_values.as_deref(), authorization.claims.as_deref()),
        browser: None,
        asked_at: now,
        provider_hint: authorization.idp_hint.or(authorization.kc_idp_hint),
        demands: Demands::default(),
        organization: OrganizationRequest {
            is_sign_up: prompts.contains(&"create"),
            ..OrganizationRequest::default()
        },
    })
}

/// Names the setting if the client may have it. An OAuth error cannot contain quotation marks (RFC 6749, section 4.1.2.1).
fn missing_pkce(client: &KnownClient) -> &'static str {
    if client.row.client_type == ClientType::Public || client.is_self_made() {
        return "`code_challenge` is missing: enable PKCE with S256 in the application.";
    }
    "`code_challenge` is missing: enable PKCE with S256 in the application. If it has no PKCE, an administrator can set \
     `pkce` to `optional` for this client, with PATCH /v1/accounts/{account}/clients/{client}."
}

/// The valid values of `prompt`.
pub const PROMPTS: [&str; 5] = ["none", "login", "consent", "select_account", "create"];

fn is_challenge(text: &str) -> bool {
    text.len() == 43 && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
}
