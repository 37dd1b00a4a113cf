//! Issues tokens to applications, for a code, a refresh token, a device code, their own credentials, or a token of another
//! client.

use aws_lc_rs::constant_time::verify_slices_are_equal;
use conclave_cluster::state::View;

use super::api_scope::{self, NO_DPOP};
use super::authorize::Code;
use super::clients::{ClientProof, KnownClient, with_always_scopes};
use super::device::{Allowed, Polled};
use super::refresh_token::session_of_refresh;
use super::request::OAuthError;
use super::token::{ACCESS_LIFETIME, OpenIdTokens, TokenInput, s256};
use crate::app::refresh::successor;
use crate::app::tokens::opened;
use crate::app::{App, Failure, Request};
use crate::auth::mint::{Mint, RequestName};
use crate::auth::token;
use crate::domain::directory::ldap::freshness;
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::client::{ClientType, GrantType};
use crate::domain::openid::redirect::RedirectUri;
use crate::domain::openid::requested_claims::RequestedClaims;
use crate::domain::openid::resource::resource_key;
use crate::domain::openid::session::{CODE_LIFETIME, ClientSession, Redemption};
use crate::domain::openid::{profile, realm};
use crate::domain::organization::Opening;
use crate::domain::session::{self, NewRefresh, Refresh, Session};
use crate::domain::{AccountId, Action, Label, Rejection, hook, level};
use crate::secret::Secret;

/// What an application presents to get tokens.
#[derive(Clone)]
pub enum Grant<'r> {
    Code {
        code: &'r str,
        verifier: Option<&'r str>,
        redirect_uri: Option<&'r str>,
    },
    Refresh {
        token: &'r str,
    },
    Device {
        code: &'r str,
    },
    /// The credentials of the client itself.
    Client,
    /// A token that another client received, and sent to this one.
    Exchange {
        token: &'r str,
        /// A token of the client itself, if it sends one.
        actor: Option<&'r str>,
    },
}

/// What an application requests in addition to the grant.
#[derive(Clone, Copy)]
pub struct Wanted<'r> {
    pub scope: Option<&'r str>,
    pub resources: &'r [String],
    /// A proof of the key to which the tokens will be bound.
    pub proof: Option<&'r str>,
    /// Whether the tokens must name the realm issuer.
    pub is_at_realm: bool,
}

/// Like [`Wanted`], with the proved key.
#[derive(Clone)]
pub(super) struct Sought<'r> {
    pub(super) scope: Option<&'r str>,
    pub(super) resources: &'r [String],
    pub(super) key: Option<Label>,
}

/// The data that the first tokens take from the request.
struct Answered {
    grant: GrantType,
    /// The address to which the browser brought the code.
    redirect_uri: Option<RedirectUri>,
    refresh: Option<Secret<String>>,
    nonce: Option<String>,
    narrower: Option<Narrower>,
    key: Option<Label>,
    claims: RequestedClaims,
}

/// Fewer scopes and resources than a session has.
pub(super) type Narrower = (Vec<Label>, Vec<Label>);

pub(super) type Outcome = Result<Result<OpenIdTokens, OAuthError>, Failure>;

const BAD_CODE: OAuthError = OAuthError(
    "invalid_grant",
    "The authorization code has expired, was already used, or was issued to another client.",
);
const NO_PROOF: OAuthError =
    OAuthError("invalid_dpop_proof", "This client requires DPoP: send a proof in the DPoP header.");
const BAD_ACTOR: OAuthError = OAuthError(
    "invalid_request",
    "`actor_token` is expired or revoked, or is not an access token of this client. You can omit it: the client \
     is the actor.",
);
const BAD_REFRESH: OAuthError = OAuthError(
    "invalid_grant",
    "The refresh token is expired or revoked, was already used, or was issued to another client.",
);
const DENIED_REFRESH: OAuthError = OAuthError(
    "invalid_grant",
    "An access policy denies this refresh at this IP address: sign the user in again.",
);

impl App {
    /// Issues tokens to an application. The rows must be linearizable. For a code, which `apply` judges, and for a
    /// shared session, they may be leased.
    ///
    /// # Errors
    /// [`Rejection::BadCredentials`] if the client is not authenticated; or if this node cannot decide the request.
    pub async fn grant_tokens(
        &self,
        view: &View,
        account: AccountId,
        proof: &ClientProof,
        grant: &Grant<'_>,
        wanted: Wanted<'_>,
        request: &Request,
    ) -> Outcome {
        if let Grant::Code { code: shown, .. } | Grant::Refresh { token: shown } = grant
            && let Err(error) = self.read_document_of(view, account, &proof.id, shown).await?
        {
            return Ok(Err(error));
        }
        let mut client = self.prove_client(view, account, proof, request).await?;
        client.is_at_realm = wanted.is_at_realm;
        let key = match wanted.proof {
            Some(proof) => match self.proven_key(view, account, proof, ("POST", "token"))? {
                Ok(key) => Some(key),
                Err(error) => return Ok(Err(error)),
            },
            None if client.row.is_key_bound => return Ok(Err(NO_PROOF)),
            None => None,
        };
        // An application that repeats its fixed scopes does not mean to give up the added ones.
        let repeated = wanted.scope.filter(|_| matches!(grant, Grant::Code { .. } | Grant::Refresh { .. }));
        let scope = repeated.map(|scope| with_always_scopes(view, account, &client, scope)).transpose()?;
        let sought = Sought { scope: scope.as_deref().or(wanted.scope), resources: wanted.resources, key };
        let outcome = self.grant_to(view, account, &client, grant, sought, request).await;
        // A scope or an API that was granted at first was revoked since.
        if let Err(Failure::Rejected(Rejection::BadRefreshToken)) = outcome {
            Ok(Err(BAD_REFRESH))
        } else {
            outcome
        }
    }

    /// The client, if a leased view is enough to redeem its code. Such a view may not know at which of two issuers the
    /// browser has last signed in, which logout tokens must name. It may also lack the browser's session, which hooks are told about.
    pub fn find_leased_redeemer(
        &self,
        view: &View,
        account: AccountId,
        proof: &ClientProof,
    ) -> Result<Option<KnownClient>, Failure> {
        if hook::has_any(view, account) {
            return Ok(None);
        }

        let has_one_issuer = realm::issuer_of(view, account)?.is_none();
        let client = self.find_proven_client(view, account, proof)?;
        Ok(client.filter(|client| has_one_issuer || client.row.notice_uri.is_none()))
    }

    async fn grant_to(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        grant: &Grant<'_>,
        sought: Sought<'_>,
        request: &Request,
    ) -> Outcome {
        let may = |grant| client.row.grants.contains(&grant);
        let is_allowed = match grant {
            Grant::Code { .. } => may(GrantType::AuthorizationCode),
            Grant::Refresh { .. } => may(GrantType::RefreshToken),
            Grant::Device { .. } => may(GrantType::DeviceCode),
            // The function for this grant returns the reason if it is not allowed.
            Grant::Client | Grant::Exchange { .. } => true,
        };
        if !is_allowed {
            let description =
                "This client may not use this grant type: an administrator can add it to its `grant_types`.";
            return Ok(Err(OAuthError("unauthorized_client", description)));
        }
        match *grant {
            Grant::Code { code, verifier, redirect_uri } => {
                let shown = CodeGrant { code, verifier, redirect_uri };
                self.redeem_code(view, account, client, shown, sought, request).await
            }
            Grant::Refresh { token } => {
                self.refresh_openid(view, account, client, token, sought, request).await
            }
            Grant::Device { code } => self.redeem_device(view, account, client, code, sought, request).await,
            Grant::Client => self.open_program(view, account, client, sought, request).await,
            Grant::Exchange { token, actor } => {
                if let Some(actor) = actor
                    && self
                        .openid_access(view, account, actor)?
                        .is_none_or(|good| good.claims.client_id != client.name)
                {
                    return Ok(Err(BAD_ACTOR));
                }
                self.exchange(view, account, client, token, sought, request).await
            }
        }
    }

    /// Redeems an authorization code. If several nodes redeem it at the same time, the first command in the log wins.
    async fn redeem_code(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        shown: CodeGrant<'_>,
        sought: Sought<'_>,
        request: &Request,
    ) -> Outcome {
        let is_own = |code: &Code| code.client == client.row.id && code.client_type == client.row.client_type;
        let Some(code) = self.open_code(view, account, shown.code)?.filter(is_own) else {
            return Ok(Err(BAD_CODE));
        };
        let demands = code.demands.unwrap_or_default();
        // The code is older than the client's profile.
        if demands.session.is_none() && profile::is_fapi(view, account, &client.row) {
            return Ok(Err(BAD_CODE));
        }
        let is_back = match shown.redirect_uri {
            Some(uri) => uri == code.redirect_uri,
            None => code.challenge.is_some(),
        };
        if !is_back {
            let description = "`redirect_uri` does not match the authorization request.";
            return Ok(Err(OAuthError("invalid_grant", description)));
        }
        // The session gets today's API access, which whoever added a former URI may lack.
        if client.unregistered(&code.redirect_uri).is_some()
            && api_scope::is_granted(view, account, client, &code.scopes)?
        {
            return Ok(Err(BAD_CODE));
        }
        match (&code.challenge, shown.verifier) {
            (Some(challenge), Some(verifier))
                if verify_slices_are_equal(challenge.as_bytes(), s256(verifier).as_bytes()).is_ok() => {}
            (None, None) => {}
            (Some(_), None) => {
                return Ok(Err(OAuthError("invalid_grant", "`code_verifier` is missing.")));
            }
            (Some(_) | None, Some(_)) => {
                let description =
                    "`code_verifier` does not match the `code_challenge` of the authorization request.";
                return Ok(Err(OAuthError("invalid_grant", description)));
            }
        }
        let narrower = match narrower(&code.scopes, &code.resources, &sought) {
            Ok(narrower) => narrower,
            Err(error) => return Ok(Err(error)),
        };
        if code.key.is_some() && code.key != sought.key {
            return Ok(Err(OAuthError(
                "invalid_grant",
                "The authorization code is bound to another DPoP key.",
            )));
        }
        let allowed = Allowed {
            session: code.session,
            browser: code.browser,
            scopes: code.scopes,
            resources: code.resources,
            expires_at: code.issued_at.plus(CODE_LIFETIME),
            organization: code.organization,
        };
        let refresh = may_refresh(client).then(|| Mint::random().refresh_token()).transpose()?;
        let redirect_uri = RedirectUri::try_from(code.redirect_uri).ok();
        let answered = Answered {
            grant: GrantType::AuthorizationCode,
            redirect_uri,
            refresh,
            nonce: code.nonce,
            narrower,
            key: sought.key,
            claims: demands.claims,
        };
        // Policies judge the user's browser, and not the application's server.
        let request = &request.clone().sent_from(code.address);
        self.open_allowed(view, account, client, allowed, answered, request).await
    }

    /// Opens the session that a user has allowed a client, and issues its first tokens.
    async fn open_allowed(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        allowed: Allowed,
        answered: Answered,
        request: &Request,
    ) -> Outcome {
        let Answered { grant, redirect_uri, refresh: token, nonce, narrower, key, claims } = answered;
        if key.is_some() && api_scope::is_granted(view, account, client, &allowed.scopes)? {
            return Ok(Err(NO_DPOP));
        }
        // The setup creates `conclave-cli` without keys, which many accounts never need.
        self.make_openid_keys(account, request).await?;
        let access = client.row.access.unwrap_or(ACCESS_LIFETIME);
        let redemption = Redemption {
            session: allowed.session,
            client: client.row.id.clone(),
            browser: allowed.browser,
            redirect_uri,
            scopes: allowed.scopes,
            resources: allowed.resources,
            expires_at: allowed.expires_at,
            key: key.clone(),
            refresh: token.as_ref().map_or(NewRefresh::None, |token| new_refresh(client, token)),
            lifetime: if may_refresh(client) {
                client.row.refresh.unwrap_or(self.settings().refresh_token)
            } else {
                access
            },
            access,
        };
        if !Box::pin(self.run_hooks_of_redemption(
            view,
            account,
            (&redemption, grant),
            (allowed.organization, narrower.as_ref()),
            request,
        ))
        .await?
        {
            return Ok(Err(BAD_CODE));
        }
        Box::pin(self.note_issuer(view, account, client, &redemption, request)).await?;
        Box::pin(self.note_claims(account, claims, &redemption, request)).await?;
        let action = Opening::Code(redemption).into_action(allowed.organization);
        let done = self.execute_as_system_for(account, action, request).await;
        let opened = done.and_then(|done| opened(&done, account).map(|session| (done, session)));
        let (done, session) = match opened {
            Ok(opened) => opened,
            Err(Failure::Rejected(Rejection::BadCredentials | Rejection::BadRefreshToken)) => {
                return Ok(Err(BAD_CODE));
            }
            Err(failure) => return Err(failure),
        };
        let refresh = token;
        let given = TokenInput {
            client,
            session: &session,
            nonce,
            refresh,
            narrower,
            scopes_omitted: false,
            key,
            moved_to: None,
            sample_values: None,
        };
        self.openid_tokens(&done.view, account, given, done.at).map(Ok)
    }

    /// Issues new tokens for a refresh token. That of a confidential client stays the same. Others are valid once, and for a
    /// short time after that, they give the current one.
    async fn refresh_openid(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        token: &str,
        sought: Sought<'_>,
        request: &Request,
    ) -> Outcome {
        // A token that was issued to a confidential client is valid only with the credentials of that client.
        let is_own = |(own, session): &(ClientSession, Session)| {
            let is_confidential = client.row.client_type == ClientType::Confidential;
            own.client == client.row.id && (is_confidential || session.refresh != Refresh::Fixed)
        };
        let Some((own, session)) = session_of_refresh(view, account, token)?.filter(is_own) else {
            return Ok(Err(BAD_REFRESH));
        };
        self.record_refresh_denial(view, account, (&own, &session), request)?;
        if sought.key.is_some() && api_scope::is_of_token(view, account, session.id, &own.scopes)? {
            return Ok(Err(NO_DPOP));
        }
        // A confidential client is authenticated by its credentials, and may have a new key (RFC 9449, section 5).
        if own.key.is_some() && own.key != sought.key && client.row.client_type == ClientType::Public {
            self.report_if_used(view, account, &session, token, request).await?;
            return Ok(Err(NO_PROOF));
        }
        if self.denies_refresh(view, account, client, (&own, &session), request)? {
            self.report_if_used(view, account, &session, token, request).await?;
            return Ok(Err(DENIED_REFRESH));
        }
        let narrower = match narrower(&own.scopes, &own.resources, &sought) {
            Ok(narrower) => narrower,
            Err(error) => return Ok(Err(error)),
        };
        let refreshing =
            self.run_hooks_of_refresh(view, account, (&own, &session, token), narrower.as_ref(), request);
        let view = &Box::pin(refreshing).await?;
        let view = &self.ensure_status_entry(view, account, &session, request).await?;
        if session.refresh == Refresh::Fixed {
            let now = self.now(view);
            let live = match session::find_by_refresh(view, account, &token::refresh_hash(token), now) {
                Ok(live) => live.session,
                Err(Rejection::BadRefreshToken) => return Ok(Err(BAD_REFRESH)),
                Err(rejection) => return Err(rejection.into()),
            };
            freshness::check_refresh(view, account, &live, now)?;
            let (live, view, now) = self.keep_alive(view, account, client, (live, now), request).await?;
            let refresh = Some(Secret::new(token.to_owned()));
            let given = TokenInput {
                client,
                session: &live,
                nonce: None,
                refresh,
                narrower,
                scopes_omitted: false,
                key: sought.key,
                moved_to: None,
                sample_values: None,
            };
            return self.openid_tokens(&view, account, given, now).map(Ok);
        }
        let (next, mut action) = successor(&session, token, &mut self.repeatable(account, token)?)?;
        if let (&Action::ContinueSession(succession), None, Some(key)) = (&action, &own.key, &sought.key)
            && level::of(view)? >= level::CLIENT_SESSIONS
        {
            action = Action::OpenId(OpenIdCommand::RefreshWithKey { succession, key: key.clone() });
        }
        let done = self.execute_as_system_for(account, action, request).await;
        let refreshed = done.and_then(|done| opened(&done, account).map(|session| (done, session)));
        let (done, session) = match refreshed {
            Ok(refreshed) => refreshed,
            Err(Failure::Rejected(Rejection::BadRefreshToken)) => return Ok(Err(BAD_REFRESH)),
            Err(failure) => return Err(failure),
        };
        let given = TokenInput {
            client,
            session: &session,
            nonce: None,
            refresh: Some(self.derive_current_refresh(account, &session, next)?),
            narrower,
            scopes_omitted: false,
            key: sought.key,
            moved_to: (client.row.client_type == ClientType::Public).then_some([request.address; 2]),
            sample_values: None,
        };
        self.openid_tokens(&done.view, account, given, done.at).map(Ok)
    }

    /// Draws the successor of a refresh token, or the refresh token for a device code. It is the same on every node, so that a
    /// client that lost a response gets it again.
    pub(super) fn repeatable(&self, account: AccountId, token: &str) -> Result<Mint, Failure> {
        let name = RequestName {
            account: account.as_str(),
            principal: "refresh token",
            key: token,
            route: "POST /oidc/{account}/token",
        };
        Ok(Mint::repeatable(self.sealing_key()?, &name))
    }

    async fn redeem_device(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        code: &str,
        sought: Sought<'_>,
        request: &Request,
    ) -> Outcome {
        let allowed = match self.poll_device(view, account, client, code)? {
            Polled::Allowed(allowed) => allowed,
            Polled::Not(error) => return Ok(Err(error)),
        };
        if self.denies_device(view, account, client, &allowed, request)? {
            return Ok(Err(OAuthError("access_denied", "An access policy denies this device.")));
        }
        // A device that lost the response polls again, and must get the same one.
        let mut mint = self.repeatable(account, code)?;
        let refresh = may_refresh(client).then(|| mint.refresh_token()).transpose()?;
        let answered = Answered {
            grant: GrantType::DeviceCode,
            redirect_uri: None,
            refresh,
            nonce: None,
            narrower: None,
            key: sought.key,
            claims: RequestedClaims::default(),
        };
        self.open_allowed(view, account, client, allowed, answered, request).await
    }
}

#[derive(Clone, Copy)]
struct CodeGrant<'r> {
    code: &'r str,
    verifier: Option<&'r str>,
    redirect_uri: Option<&'r str>,
}

fn may_refresh(client: &KnownClient) -> bool {
    client.row.grants.contains(&GrantType::RefreshToken)
}

/// A confidential client keeps its refresh token (RFC 9700, section 4.14.2).
fn new_refresh(client: &KnownClient, token: &Secret<String>) -> NewRefresh {
    match client.row.client_type {
        ClientType::Confidential => NewRefresh::Fixed(token::hash(token.expose())),
        ClientType::Public => NewRefresh::Family(token::refresh_hash(token.expose())),
    }
}

/// The requested scopes and resources, if they are fewer than the granted ones (RFC 6749, section 6).
pub(super) fn narrower(
    scopes: &[Label],
    resources: &[Label],
    sought: &Sought<'_>,
) -> Result<Option<Narrower>, OAuthError> {
    if sought.scope.is_none() && sought.resources.is_empty() {
        return Ok(None);
    }
    let fewer: Vec<Label> = match sought.scope {
        Some(asked) => {
            let is_asked = |scope: &&Label| asked.split(' ').any(|one| one == scope.as_str());
            scopes.iter().filter(is_asked).cloned().collect()
        }
        None => scopes.to_vec(),
    };
    if fewer.is_empty() {
        return Err(OAuthError("invalid_scope", "None of these scopes was granted at sign-in."));
    }
    if sought.resources.is_empty() {
        return Ok(Some((fewer, resources.to_vec())));
    }
    let mut some = Vec::new();
    for asked in sought.resources {
        let key = resource_key(asked);
        let is_same = |has: &&Label| key.is_some() && resource_key(has.as_str()) == key;
        let found = resources.iter().find(is_same);
        let missing = OAuthError("invalid_target", "This `resource` was not requested at sign-in.");
        let found = found.ok_or(missing)?;
        if !some.contains(found) {
            some.push(found.clone());
        }
    }
    Ok(Some((fewer, some)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_has_some_of_what_was_granted_and_nothing_else() {
        let labels =
            |texts: &[&str]| -> Vec<Label> { texts.iter().map(|text| Label::parse(text).unwrap()).collect() };
        let (scopes, resources) =
            (labels(&["openid", "notes:read"]), labels(&["https://a.example", "https://b.example/notes"]));
        let ask = |scope, asked: &[&str]| {
            let asked: Vec<String> = asked.iter().map(|one| (*one).to_owned()).collect();
            narrower(&scopes, &resources, &Sought { scope, resources: &asked, key: None })
        };
        assert_eq!(ask(None, &[]), Ok(None));
        assert_eq!(
            ask(Some("notes:read notes:write"), &[]),
            Ok(Some((labels(&["notes:read"]), resources.clone())))
        );
        assert_eq!(
            ask(None, &["https://B.example/notes/", "https://b.example/notes"]),
            Ok(Some((scopes.clone(), labels(&["https://b.example/notes"]))))
        );
        for (scope, asked, error) in [
            (Some("notes:write"), "https://a.example", "invalid_scope"),
            (None, "https://c.example", "invalid_target"),
            (None, "a", "invalid_target"),
        ] {
            assert_eq!(ask(scope, &[asked]).unwrap_err().0, error);
        }
    }
}
