//! Issues, introspects and revokes access tokens.

use conclave_cluster::LogTime;
use conclave_cluster::state::View;

use super::dates::Ahead;
use super::openid::assurance::{Assurance, methods};
use super::terms::{KEYSTONE, by_weight, scopes_of};
use super::{AUDIENCE, App, Caller, Done, Failure, Request, status_lists};
use crate::auth::claims::{Audience, Claims, GOOD_EARLIER_SECONDS, dated_id};
use crate::auth::keys::Jwks;
use crate::auth::mint::Mint;
use crate::auth::refresh::{self, RefreshClaims};
use crate::auth::token;
use crate::domain::openid::session::{Factor, authenticated_at, factors};
use crate::domain::session::TokenProfile;
use crate::domain::status_list::Issuer;
use crate::domain::{
    AccountId, Action, Actor, Command, Noun, Permission, Principal, Rejection, Reply, Timestamp, authority,
    effective, end_date, level, session, user,
};
use crate::secret::Secret;

/// The tokens that a client gets for its credentials.
#[derive(Debug)]
pub struct Tokens {
    pub access: Secret<String>,
    /// A refresh token, if there is one to issue.
    pub refresh: Option<Secret<String>>,
    /// The lifetime of the access token, in seconds.
    pub expires_in: u64,
    /// The `jti` of the access token.
    pub jti: String,
    /// The scopes of the access token, in profiles whose tokens have scopes.
    pub scope: Vec<Permission>,
    pub account: AccountId,
    pub session: session::Session,
    /// The revision of the rows from which the tokens were created.
    pub revision: u64,
}

impl Tokens {
    /// A browser has its cookie and no access token.
    pub(super) fn of_browser(
        account: AccountId,
        session: session::Session,
        cookie: Option<Secret<String>>,
        revision: u64,
    ) -> Self {
        Self {
            access: Secret::new(String::new()),
            refresh: cookie,
            expires_in: 0,
            jti: String::new(),
            scope: Vec::new(),
            account,
            session,
            revision,
        }
    }
}

/// A session that was ended by one of its tokens.
#[derive(Clone, Copy, Debug)]
pub struct Ended {
    pub owner: Principal,
    /// Whether the trail names the caller, and not the owner.
    pub in_asker_name: bool,
    pub revision: u64,
}

impl App {
    /// Signs an access token for a session, dated `at`, in the profile of the session. `narrower` are fewer scopes than the
    /// session has; `refresh` is the refresh token to return with it. The token contains as many roles and scopes as fit: see
    /// [`Claims::name`].
    #[expect(clippy::too_many_arguments, reason = "what a token is made of")]
    pub(super) fn issue(
        &self,
        view: &View,
        account: AccountId,
        session: session::Session,
        narrower: Option<Vec<Permission>>,
        at: Timestamp,
        refresh: Option<Secret<String>>,
        mint: &mut Mint,
    ) -> Result<Tokens, Failure> {
        let grant = &session.grant;
        let expires_at = at.plus(grant.access).min(session.expires_at);
        let expires_at = end_date::cap(view, account, &session.principal, expires_at)?;
        let ahead = if level::of(view)? >= level::DATES { self.ahead(view) } else { Ahead::NONE };
        let iat = ahead.date(at).seconds();
        let standing = session.principal.standing(view, account).map_err(gone)?;
        let person = match session.principal {
            Principal::User(id) => user::find(view, account, id)?.map(|row| row.value),
            Principal::Service(_) | Principal::Subject(_) => None,
        };
        let kind = match session.principal {
            Principal::User(_) if standing.is_root => "root",
            Principal::User(_) => "user",
            Principal::Service(_) => "service-account",
            Principal::Subject(_) => "subject",
        };
        let all_scopes = narrower.is_none() && grant.is_for_all_scopes();
        let mut scope = match narrower {
            Some(scope) => scope,
            None => still_owned(view, account, &session)?,
        };
        let is_keystone = grant.profile == TokenProfile::Keystone;
        let is_client = is_keystone && matches!(session.principal, Principal::Service(_));
        let roles = if is_client {
            None
        } else {
            let first = effective::first_roles_of(view, account, &session.principal, MORE_ROLES_THAN_FIT)?;
            Some(first.iter().map(ToString::to_string).collect())
        };
        let client = grant.client.as_ref().map(ToString::to_string);
        let (shown_at, shown) = proof_of(view, account, &session)?.unzip();
        let mut claims = Claims {
            iss: self.issuer_of(grant.profile, account),
            aud: audience_of(grant),
            sub: subject(grant.profile, &session.principal, &standing.name),
            exp: ahead.date(expires_at).seconds(),
            nbf: iat.saturating_sub(GOOD_EARLIER_SECONDS),
            iat,
            jti: dated_id(mint.jti()?, LogTime(at.0)).to_string(),
            sid: session.id.to_string(),
            acct: account.to_string(),
            kind: kind.to_owned(),
            roles: None,
            roles_omitted: false,
            username: (!is_client).then(|| standing.name.clone()),
            email: person.and_then(|user| user.email).map(String::from),
            scopes: None,
            scopes_omitted: false,
            all_scopes,
            token_type: is_keystone.then(|| if is_client { SERVICE } else { "access" }.to_owned()),
            client_id: Some(match session.principal {
                Principal::Service(_) => standing.name,
                Principal::User(_) | Principal::Subject(_) => {
                    client.clone().unwrap_or_else(|| OWN_CLIENT.to_owned())
                }
            }),
            auth_time: shown_at.map(|at| ahead.date(at).seconds()),
            acr: shown.as_deref().map(|shown| Assurance::of(shown).name().to_owned()),
            amr: shown.as_deref().map(methods),
            // Verifiers that have only the shared secret could not verify a list.
            status: status_lists::claim_of(view, account, Issuer::Native, session.id)?
                .filter(|_| self.find_shared_key().is_none()),
        };
        claims.name(roles, is_keystone.then(|| scope.iter().map(ToString::to_string).collect()));
        if !all_scopes {
            // Scopes that do not fit are not granted, and the response lists the granted ones.
            scope.truncate(claims.scopes.as_ref().map_or(0, Vec::len));
        }
        let keys = self.key_set(view, account, at)?;
        let key = self.signing_key(&keys, at, expires_at)?;
        let unsigned = |_| Failure::Internal("a token could not be signed");
        let access = key.sign(&claims).map_err(unsigned)?;
        let refresh = match refresh {
            Some(token) if is_keystone => {
                let dress = RefreshClaims {
                    iss: &claims.iss,
                    aud: Audience::Many(vec![KEYSTONE.to_owned()]),
                    sub: &claims.sub,
                    exp: ahead.date(session.expires_at).seconds(),
                    iat: claims.iat,
                    acct: &claims.acct,
                    client_id: client.as_deref(),
                };
                Some(refresh::dress(&token, &dress, key).map_err(unsigned)?)
            }
            other => other,
        };
        let expires_in = claims.exp.saturating_sub(claims.iat);
        let (jti, revision) = (claims.jti, view.revision());
        Ok(Tokens { access, refresh, expires_in, jti, scope, account, session, revision })
    }

    /// The public keys of an account (RFC 7517).
    ///
    /// # Errors
    /// [`Rejection::NotFound`] if there is no such account.
    pub fn jwks(&self, view: &View, account: AccountId) -> Result<Jwks, Failure> {
        Ok(self.key_set(view, account, self.now(view))?.set().jwks())
    }

    /// The owner of a valid access token of a profile; `None` for all other tokens (RFC 7662 section 2.2).
    ///
    /// # Errors
    /// Only if this node cannot check the token.
    pub fn introspect(
        &self,
        view: &View,
        account: AccountId,
        profile: TokenProfile,
        token: &str,
    ) -> Result<Option<Caller>, Failure> {
        match self.authenticate_as(view, profile, token) {
            Ok(caller) if caller.account() == account => Ok(Some(caller)),
            Ok(_) | Err(Failure::Rejected(Rejection::Unauthenticated)) => Ok(None),
            Err(other) => Err(other),
        }
    }

    /// Ends the session of an access or refresh token of the account, so that all its tokens become invalid. The holder of a
    /// token could use it, and so may end it, whatever its profile is. If the caller may end the session without the token, the
    /// command is in the caller's name. Returns `None` if there was nothing to end (RFC 7009 section 2.2: no error).
    ///
    /// # Errors
    /// Only if the cluster is not available.
    pub async fn revoke_token(
        &self,
        view: &View,
        account: AccountId,
        token: &str,
        asker: Option<&Actor>,
        request: &Request,
    ) -> Result<Option<Ended>, Failure> {
        let Some(session) = self.session_of_token(view, account, token)? else { return Ok(None) };
        let owner = session.principal;
        let action = Action::EndSession { session: session.id };
        let may_end = |asker: &&Actor| {
            let caller = authority::caller(view, account, asker, request.address, self.now(view));
            caller.and_then(|caller| authority::may(view, account, &caller, &action)).is_ok()
        };
        let asker = asker.filter(may_end).cloned();
        let in_asker_name = asker.is_some();
        let by = asker.unwrap_or(Actor::SignedIn { principal: owner, session: session.id });
        let command = Command { account, by, origin: request.origin.clone(), expect: Vec::new(), action };
        match self.execute(&command, request).await {
            Ok(done) => Ok(Some(Ended { owner, in_asker_name, revision: done.revision })),
            Err(Failure::Rejected(Rejection::Unauthenticated | Rejection::NotFound(Noun::Session))) => {
                Ok(None)
            }
            Err(other) => Err(other),
        }
    }

    /// The live session that an access or refresh token of the account belongs to.
    ///
    /// # Errors
    /// Only if this node cannot check the token.
    pub fn session_of_token(
        &self,
        view: &View,
        account: AccountId,
        token: &str,
    ) -> Result<Option<session::Session>, Failure> {
        let mut id = None;
        for profile in [TokenProfile::Native, TokenProfile::Keystone] {
            let owner = self.introspect(view, account, profile, token)?;
            id = id.or(owner.map(|owner| owner.session()));
        }
        if id.is_none() {
            id = self.openid_access(view, account, token)?.map(|good| good.live.session.id);
        }
        if id.is_none() {
            let dressed = refresh::undress(token).filter(|(said, _)| said == account.as_str());
            let secret = dressed.as_ref().map_or(token, |(_, secret)| secret.expose());
            let shown = token::refresh_hash(secret);
            id = session::pointer(view, account, &shown)?.map(|pointer| pointer.session);
        }
        let now = self.now(view);
        Ok(id.and_then(|id| session::find_live(view, account, id, now).ok()).map(|live| live.session))
    }
}

/// When the user of a session was authenticated, and by which factors; `None` for programs, and for clients of Keystone, which
/// knows no such claims.
fn proof_of(
    view: &View,
    account: AccountId,
    session: &session::Session,
) -> Result<Option<(Timestamp, Vec<Factor>)>, Rejection> {
    let is_of_user = matches!(session.principal, Principal::User(_));
    if session.grant.profile != TokenProfile::Native || !is_of_user {
        return Ok(None);
    }
    Ok(Some((authenticated_at(view, account, session)?, factors(view, account, session.id)?)))
}

/// The scopes of a session that its principal still has.
pub(super) fn still_owned(
    view: &View,
    account: AccountId,
    session: &session::Session,
) -> Result<Vec<Permission>, Failure> {
    if session.grant.scope.is_empty() || session.grant.profile == TokenProfile::Native {
        return Ok(Vec::new());
    }
    let owned = scopes_of(view, account, &session.principal)?;
    if session.grant.is_for_all_scopes() {
        return Ok(by_weight(owned));
    }
    Ok(session.grant.scope.iter().filter(|scope| owned.contains(scope)).cloned().collect())
}

/// The subject of a token: the id of the principal, or for clients of Keystone their name. A user's id is never the name of a
/// client, because those names are no UUIDs.
pub(super) fn subject(profile: TokenProfile, principal: &Principal, name: &str) -> String {
    match (profile, principal) {
        (TokenProfile::Keystone, Principal::Service(_)) => name.to_owned(),
        (TokenProfile::Native | TokenProfile::Keystone | TokenProfile::Browser | TokenProfile::OpenId, _) => {
            principal.id()
        }
    }
}

/// The `type` of a program's token.
pub(super) const SERVICE: &str = "service";

/// The audience of a token with that grant.
fn audience_of(grant: &session::Grant) -> Audience {
    match grant.profile {
        TokenProfile::Native | TokenProfile::Browser | TokenProfile::OpenId => {
            Audience::One(AUDIENCE.to_owned())
        }
        TokenProfile::Keystone if grant.audience.is_empty() => Audience::Many(vec![KEYSTONE.to_owned()]),
        TokenProfile::Keystone => Audience::Many(grant.audience.iter().map(ToString::to_string).collect()),
    }
}

/// More names than fit into any token. A principal may have thousands.
const MORE_ROLES_THAN_FIT: usize = 400;

/// The client of users who sign in without naming one: the cluster itself.
const OWN_CLIENT: &str = "conclave";

/// The session that a command opened or refreshed.
pub(super) fn opened(done: &Done, account: AccountId) -> Result<session::Session, Failure> {
    match done.reply {
        Reply::SessionOpened { session, .. } => {
            let found = session::find(&done.view, account, session)?;
            Ok(found.ok_or(Rejection::Unauthenticated)?.value)
        }
        Reply::ReuseEndedSession { .. } => Err(Rejection::BadRefreshToken.into()),
        Reply::SignInRefused { .. } => Err(Rejection::BadCredentials.into()),
        Reply::SignInLocked { until } => Err(Failure::Locked { until }),
        Reply::Done | Reply::Changed(_) | Reply::FactorNeeded { .. } | Reply::TooManyGuesses { .. } => {
            Err(Failure::Internal("unexpected result of a command"))
        }
    }
}

/// The principal was deleted between the check and the signature.
fn gone(rejection: Rejection) -> Failure {
    if matches!(rejection, Rejection::NotFound(_)) {
        Rejection::Unauthenticated.into()
    } else {
        rejection.into()
    }
}
