//! Opens sessions.

use super::refresh::add_refresh;
use super::{
    First, Grant, Method, NewKind, NewRefresh, NewSession, Proof, Second, Session, TokenProfile, end,
    expiry_key, find, find_live, limits, opened, save, set_aside,
};
use crate::directory::ldap::{self, LdapProof};
use crate::factor::required::{self, Way};
use crate::federation::{self, ProviderProof};
use crate::openid::own_page;
use crate::openid::session::{self as proofs, Factor, SessionProof};
use crate::organization::access;
use crate::rows::tables;
use crate::user::{self, User};
use crate::{
    Context, Principal, Rejection, Reply, SessionId, Timestamp, UserId, account, end_date, factor, lockout,
    mail, service, status_list,
};

pub(crate) fn open(context: &mut Context<'_>, new: &NewSession) -> Result<Reply, Rejection> {
    match admit(context, new, None)? {
        Ok((opening, proven)) => open_proven(context, opening, &proven, new),
        Err(refused) => Ok(refused),
    }
}

/// Checks the proof and its principal. A lockout is a reply and not a rejection, because it is recorded; the same applies
/// to the request for a second factor. If the proof ends other sessions, the session of the `browser` is kept.
fn admit(
    context: &mut Context<'_>,
    new: &NewSession,
    browser: Option<SessionId>,
) -> Result<Result<(Opening, SessionProof), Reply>, Rejection> {
    let admitted = if let Proof::Provider(proof) = &new.proof {
        admit_by_provider(context, new, proof, browser)?
    } else if let Proof::OwnPage { session, client, .. } = &new.proof {
        Ok(own_page::admit(context, new, (*session, client))?)
    } else {
        admit_by_credential(context, new, browser)?
    };

    // Last, so that only a complete sign-in learns of it. The rejection also keeps single-use codes unused.
    if let Ok((opening, _)) = &admitted {
        end_date::check(context.rows, context.account, &opening.principal, context.at)?;
    }
    Ok(admitted)
}

fn admit_by_credential(
    context: &mut Context<'_>,
    new: &NewSession,
    browser: Option<SessionId>,
) -> Result<Result<(Opening, SessionProof), Reply>, Rejection> {
    let (principal, method, not_after) = prove(context, &new.proof).map_err(bad_credentials)?;
    account::open_account(context.rows, context.account).map_err(bad_credentials)?;
    principal.standing(context.rows, context.account).map_err(bad_credentials)?;
    new.grant.check()?;
    if find(context.rows, context.account, new.id)?.is_some() {
        return Err(Rejection::IdTaken);
    }
    // Here only LDAP gives a session of a provider, and its proof has checked which providers are exclusive.
    if let (Principal::User(id), None) = (principal, method.via())
        && federation::exclusive::applies_to(context.rows, context.account, id)?
    {
        return Err(Rejection::BadCredentials);
    }
    if let (Principal::User(id), Method::Password | Method::MailCode | Method::Provider(_)) =
        (principal, method)
    {
        let user = user::existing(context.rows, context.account, id)?;
        // A stranger who guesses passwords must not lock out a user who signs in through a mail.
        let is_password = method != Method::MailCode;
        let refused = if is_password { lockout::locked(context, id)? } else { None };
        if let Some(reply) = hold_back(context, &user, &new.proof, refused, browser)? {
            return Ok(Err(reply));
        }
        if is_password {
            lockout::succeeded(context, id)?;
        } else {
            lockout::signed_in(context, id)?;
        }
    }
    // A passkey cannot be guessed, so a lockout does not apply. Its use does not end a lockout either, because that would
    // allow new guesses.
    if let Proof::Passkey { user, used } = &new.proof {
        factor::prove_by_passkey(context, *user, *used)?;
        lockout::signed_in(context, *user)?;
    }
    let lifetime = limits::grant_lifetime(context, new.grant.profile, new.lifetime)?;
    let opening = Opening {
        id: new.id,
        principal,
        method,
        // Read again, because adding a first authenticator app has raised the epoch.
        epoch: principal.standing(context.rows, context.account)?.epoch,
        expires_at: context.at.plus(lifetime).min(not_after),
        grant: new.grant.clone(),
    };
    Ok(Ok((opening, SessionProof { at: context.at, factors: shown(&new.proof) })))
}

/// The user is known only after the linking rules, and lockouts by wrong passwords do not apply.
fn admit_by_provider(
    context: &mut Context<'_>,
    new: &NewSession,
    proof: &ProviderProof,
    browser: Option<SessionId>,
) -> Result<Result<(Opening, SessionProof), Reply>, Rejection> {
    account::open_account(context.rows, context.account).map_err(bad_credentials)?;
    new.grant.check()?;
    if find(context.rows, context.account, new.id)?.is_some() {
        return Err(Rejection::IdTaken);
    }
    if proof.assertion.provider.id.organization().is_some() && new.grant.profile != TokenProfile::Browser {
        return Err(Rejection::BadCredentials);
    }
    let admitted = match federation::sign_in::admit(context, proof, browser)? {
        Ok(admitted) => admitted,
        Err(reply) => return Ok(Err(reply)),
    };
    let proven = match proof.second_step().map(|second| shown(&second)) {
        Some(factors) if proofs::is_strong(&factors) => SessionProof { at: context.at, factors },
        Some(_) | None => SessionProof { at: admitted.authenticated_at, factors: admitted.factors },
    };
    let principal = Principal::User(admitted.user);
    let lifetime = limits::grant_lifetime(context, new.grant.profile, new.lifetime)?;
    let opening = Opening {
        id: new.id,
        principal,
        method: Method::Provider(admitted.via),
        epoch: principal.standing(context.rows, context.account)?.epoch,
        expires_at: context.at.plus(lifetime),
        grant: new.grant.clone(),
    };
    Ok(Ok((opening, proven)))
}

/// The reply to a user whose first step is correct but who gets no session yet. During a lockout this is `refused`.
fn hold_back(
    context: &mut Context<'_>,
    user: &User,
    proof: &Proof,
    refused: Option<Reply>,
    browser: Option<SessionId>,
) -> Result<Option<Reply>, Rejection> {
    if let Proof::MailCode { link, .. } = proof {
        mail::sign_in::use_code(context, user.id, *link)?;
    }
    match proof {
        // Any other answer would reveal that the code is correct.
        Proof::Factors(_) if refused.is_some() => Err(Rejection::BadCredentials),
        // Here the answer reveals nothing: the client has just created the factor itself.
        Proof::NewFactor(_) if refused.is_some() => Ok(refused),
        Proof::Factors(shown) => factor::prove(context, shown, user.epoch).map(|()| None),
        Proof::NewFactor(new) => factor::enrol(context, new, user, browser, false).map(|()| None),
        Proof::Password { .. }
        | Proof::PasswordAndMore { .. }
        | Proof::ApiKey { .. }
        | Proof::Passkey { .. }
        | Proof::Provider(_)
        | Proof::Ldap(_)
        | Proof::Link { .. }
        | Proof::OwnPage { .. }
        | Proof::MailCode { .. } => {
            let wants_more = matches!(
                proof,
                Proof::PasswordAndMore { .. }
                    | Proof::MailCode { wants_more: true, .. }
                    | Proof::Ldap(LdapProof { wants_more: true, .. })
            );
            let way = Way::SignIn { wants_mfa: wants_more };
            let is_asked = required::lacks_mfa(context.rows, context.account, user, way, context.at)?;
            if refused.is_some() || !is_asked {
                return Ok(refused);
            }
            Ok(Some(Reply::FactorNeeded { user: user.id, epoch: user.epoch }))
        }
    }
}

/// Decides like [`open`], and counts the attempt, but opens no session.
pub(crate) fn admit_without_session(
    context: &mut Context<'_>,
    proof: &Proof,
) -> Result<Result<Principal, Reply>, Rejection> {
    let (id, lifetime) = (SessionId::new(uuid::Uuid::nil()), crate::Lifetime::from_secs(60));
    let unused = NewSession {
        id,
        proof: proof.clone(),
        refresh: NewRefresh::None,
        lifetime,
        grant: Grant::native(lifetime),
    };
    Ok(admit(context, &unused, None)?.map(|(opening, _)| opening.principal))
}

/// Signs in a browser that may already be signed in. The same user keeps the session and gets a new secret. The session of
/// another user ends. An organization's provider does neither to a session that is not its organization's: see [`set_aside`].
pub(crate) fn sign_in_browser(
    context: &mut Context<'_>,
    before: SessionId,
    new: &NewSession,
) -> Result<Reply, Rejection> {
    if new.grant.profile != TokenProfile::Browser {
        return Err(Rejection::Misplaced("this opens sessions of browsers".to_owned()));
    }
    let (opening, proven) = match admit(context, new, Some(before))? {
        Ok(admitted) => admitted,
        Err(refused) => return Ok(refused),
    };
    let mut session = match find_live(context.rows, context.account, before, context.at) {
        Ok(live) if live.session.grant.profile == TokenProfile::Browser => live.session,
        Ok(_) | Err(Rejection::Unauthenticated) => return open_proven(context, opening, &proven, new),
        Err(other) => return Err(other),
    };

    let confinement =
        access::organization_of(context.rows, context.account, opening.method.via().map(|via| via.provider))?;
    if confinement.is_some() && confinement != access::confinement(context.rows, context.account, before)? {
        remove_secret(context, before)?;
        set_aside::add(context, &session, opening.id)?;
        return open_proven(context, opening, &proven, new);
    }
    if session.principal != opening.principal {
        end(context, before)?;
        set_aside::hand_over(
            context,
            (before, opening.id),
            confinement.is_none().then_some(opening.principal),
        )?;
        return open_proven(context, opening, &proven, new);
    }

    let NewRefresh::Fixed(hash) = new.refresh else {
        return Err(Rejection::Misplaced("a browser has one secret".to_owned()));
    };
    remove_secret(context, before)?;
    add_refresh(context, before, hash, 0)?;
    tables::SESSION_EXPIRY.delete(context.rows, context.account, &expiry_key(&session));
    (session.method, session.expires_at) = (opening.method, opening.expires_at);
    session.used_at = context.at;
    save(context, &session)?;
    tables::SESSION_EXPIRY.put(context.rows, context.account, &expiry_key(&session), &())?;
    own_page::note_sign_in(context, before, new)?;
    let is_by_own_page = matches!(new.proof, Proof::OwnPage { .. });
    if proofs::is_strong(&proven.factors) || opening.method.via().is_some() || is_by_own_page {
        // The request names the session that it opens, so it works only once. That session is stored too, already
        // expired: otherwise the request could be replayed.
        open_as(context, Opening { expires_at: context.at, ..opening }, &NewRefresh::None)?;
    }
    proofs::show(context, before, &proven)?;
    Ok(opened(&session))
}

/// Makes the cookie of a browser's session worthless.
fn remove_secret(context: &mut Context<'_>, browser: SessionId) -> Result<(), Rejection> {
    let path = [browser.uuid().as_bytes().as_slice(), &0_u64.to_be_bytes()].concat();
    if let Some(old) = tables::SESSION_REFRESH.get(context.rows, context.account, &path)? {
        tables::REFRESH.delete(context.rows, context.account, old.value.as_bytes());
    }
    Ok(())
}

/// Opens a session. Stores the factors that the user proved, if it was not just a password, entered just now.
fn open_proven(
    context: &mut Context<'_>,
    opening: Opening,
    proven: &SessionProof,
    new: &NewSession,
) -> Result<Reply, Rejection> {
    if !proofs::is_usual(&proven.factors) || proven.at != context.at {
        proofs::show(context, new.id, proven)?;
    }
    if matches!(new.proof, Proof::OwnPage { .. }) {
        own_page::note_sign_in(context, new.id, new)?;
    }
    open_as(context, opening, &new.refresh)
}

fn shown(proof: &Proof) -> Vec<Factor> {
    let (first, second) = match proof {
        Proof::Password { .. }
        | Proof::PasswordAndMore { .. }
        | Proof::ApiKey { .. }
        | Proof::Ldap(_)
        | Proof::Link { .. }
        | Proof::OwnPage { .. } => {
            return vec![Factor::Password];
        }
        Proof::Passkey { .. } => return vec![Factor::Passkey],
        Proof::MailCode { .. } => return vec![Factor::MailCode],
        Proof::Provider(_) => return vec![Factor::Provider],
        Proof::NewFactor(new) => match &new.kind {
            NewKind::Totp { .. } => (new.first, Factor::Totp),
            NewKind::Sms { .. } => (new.first, Factor::Sms),
            NewKind::Passkey(passkey) => (new.first, Factor::of_passkey(!passkey.is_security_key)),
        },
        Proof::Factors(shown) => match shown.second {
            Second::Totp { .. } => (shown.first, Factor::Totp),
            Second::Sms { .. } => (shown.first, Factor::Sms),
            Second::RecoveryCode { .. } => (shown.first, Factor::RecoveryCode),
            Second::Passkey(used) => (shown.first, Factor::of_passkey(used.is_verified)),
            // The second factor was proved in an earlier session, not in this one.
            Second::Device { .. } => return vec![shown.first.factor()],
        },
    };
    vec![first.factor(), second]
}

impl First {
    const fn factor(self) -> Factor {
        match self {
            Self::Password | Self::Ldap => Factor::Password,
            Self::MailCode => Factor::MailCode,
            Self::Provider => Factor::Provider,
        }
    }

    /// The second step of a sign-in through a provider is invalid without the provider's word.
    fn method(self, context: &Context<'_>, user: UserId) -> Result<Method, Rejection> {
        match self {
            Self::Password => Ok(Method::Password),
            Self::MailCode => Ok(Method::MailCode),
            Self::Provider => Err(Rejection::BadCredentials),
            Self::Ldap => ldap::sign_in::method_of(context, user),
        }
    }
}

/// A session that passed all checks.
pub(crate) struct Opening {
    pub(crate) id: SessionId,
    pub(crate) principal: Principal,
    pub(crate) method: Method,
    pub(crate) epoch: u64,
    pub(crate) expires_at: Timestamp,
    pub(crate) grant: Grant,
}

pub(crate) fn open_as(
    context: &mut Context<'_>,
    opening: Opening,
    refresh: &NewRefresh,
) -> Result<Reply, Rejection> {
    let Opening { id, principal, method, epoch, expires_at, grant } = opening;
    let (refresh, first) = refresh.first();
    let session = Session {
        id,
        principal,
        opened_at: context.at,
        expires_at,
        epoch,
        method,
        refresh,
        ended_at: None,
        used_at: context.at,
        grant,
    };
    save(context, &session)?;
    if let Some((hash, generation)) = first {
        add_refresh(context, id, hash, generation)?;
    }
    let of_principal = [principal.key().as_slice(), id.uuid().as_bytes()].concat();
    tables::PRINCIPAL_SESSION.put(context.rows, context.account, &of_principal, &())?;
    tables::SESSION_EXPIRY.put(context.rows, context.account, &expiry_key(&session), &())?;
    status_list::assign(context, &session)?;
    Ok(opened(&session))
}

/// Checks the proof against the current rows, in log order. Also returns when the proof itself expires: a session must not
/// outlive the key that opened it.
fn prove(context: &Context<'_>, proof: &Proof) -> Result<(Principal, Method, Timestamp), Rejection> {
    let (user, method) = match proof {
        Proof::Password { user, revision }
        | Proof::PasswordAndMore { user, revision }
        | Proof::Link { user, revision } => {
            let stored = user::find_password(context.rows, context.account, *user)?;
            if stored.is_none_or(|password| password.revision != *revision) {
                return Err(Rejection::BadCredentials);
            }
            (*user, Method::Password)
        }
        Proof::ApiKey { hash } => {
            return match service::find_key(context.rows, context.account, hash)? {
                Some((id, key)) if key.is_good(context.at) => {
                    Ok((Principal::Service(id), Method::ApiKey(key.id), key.expires_at))
                }
                _ => Err(Rejection::BadCredentials),
            };
        }
        // The other parts of these proofs are checked after the lockout.
        Proof::Factors(shown) => (shown.user, shown.first.method(context, shown.user)?),
        Proof::NewFactor(new) => {
            if new.first == First::Ldap {
                federation::sign_in::check_may_enrol(context, new.user)?;
            }
            (new.user, new.first.method(context, new.user)?)
        }
        Proof::Passkey { user, .. } => (*user, Method::Passkey),
        Proof::MailCode { user, .. } => (*user, Method::MailCode),
        Proof::Provider(_) | Proof::OwnPage { .. } => return Err(Rejection::BadCredentials),
        Proof::Ldap(proof) => (proof.user, proof.check(context)?),
    };
    Ok((Principal::User(user), method, Timestamp(u64::MAX)))
}

fn bad_credentials(rejection: Rejection) -> Rejection {
    if matches!(rejection, Rejection::NotFound(_)) { Rejection::BadCredentials } else { rejection }
}
