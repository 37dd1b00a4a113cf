//! Sign-in with passkeys, alone or after a password, and new passkeys. Security keys work in the same way, but only after a
//! password.
//!
//! # Why a request for a passkey is not stored in a row
//! Anyone can open sign-in pages, so such a request costs no memory and no entry in the log. The browser sends it back with its
//! response as a sealed value, which any node can open. The value names the session or the passkey that it creates, and each
//! can be created only once.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::time::Instant;

use super::factors::{person, without_factor};
use super::openid::assurance::Assurance;
use super::sign_in::Opening;
use super::terms::Terms;
use super::tokens::Tokens;
use super::{App, Caller, Done, Failure, Request};
use crate::auth::mint::Mint;
use crate::auth::passkey::{CeremonyOptions, PasskeyError, PasskeyUserHandle, RelyingParty, credential_id};
use crate::auth::sealed_value::{self, Purpose};
use crate::domain::audit::{Observation, Trail};
use crate::domain::factor::{self, FactorCommand, FactorKind, PROVE_WITHIN, Passkey};
use crate::domain::lockout::{RefusedSignIn, Why};
use crate::domain::session::{Proof, Second, Session, UsedPasskey};
use crate::domain::sign_in::{self, Kind, SignInSetting};
use crate::domain::{
    AccountId, Action, Actor, Command, FactorId, Label, Lifetime, Noun, Origin, Principal, Read, Rejection,
    SessionId, Timestamp, UserId, level, openid, user,
};
use crate::replica::{Consistency, MAX_STALENESS};

/// A request to a browser for a passkey (WebAuthn).
pub struct PasskeyRequest {
    /// The sealed state, which the client sends back with the response.
    pub flow: String,
    /// For `PublicKeyCredential.parseRequestOptionsFromJSON`, or `parseCreationOptionsFromJSON` for a new passkey.
    pub public_key: Value,
}

/// A sign-in that waits for a passkey.
#[derive(Serialize, Deserialize)]
struct SignIn {
    /// The session that it opens, if there was no password before.
    session: SessionId,
    /// The sealed sign-in whose password was correct.
    after: Option<String>,
    state: Vec<u8>,
    asked_at: Timestamp,
}

/// A passkey that a browser is about to create.
#[derive(Serialize, Deserialize)]
struct NewPasskey {
    factor: FactorId,
    user: UserId,
    state: Vec<u8>,
    asked_at: Timestamp,
}

/// The maximum time for a browser to create a passkey.
const MADE_WITHIN: Lifetime = Lifetime::from_secs(300);

const NO_HOST: &str = "passkeys require a cluster URL with HTTPS and a host name: an operator sets it with \
    `conclave openid base`";

impl App {
    /// Whether browsers can use passkeys for this cluster: its address has a host name, and all nodes support passkeys.
    pub fn has_passkeys(&self, view: &View) -> bool {
        self.level().is_ok_and(|level| level >= level::FACTORS) && relying_party(view).is_ok()
    }

    /// The request to a browser for a sign-in with a passkey. With `after`, the sealed sign-in of a correct password, it asks
    /// for a passkey or security key of that user.
    ///
    /// # Errors
    /// [`Rejection::Unauthenticated`] if the user must sign in from the start; [`Rejection::NotFound`] for a user without a
    /// passkey; [`Rejection::Misplaced`] if browsers can use none.
    pub async fn passkey_request(
        &self,
        account: AccountId,
        after: Option<&str>,
        deadline: Instant,
    ) -> Result<PasskeyRequest, Failure> {
        // A browser that only opens a page causes no request to the leader.
        let consistency =
            if after.is_some() { Consistency::Linearizable } else { Consistency::Bounded(MAX_STALENESS) };
        let view = self.view(consistency, deadline).await?;
        let user = match after {
            Some(flow) => Some(self.open_flow(&view, account, flow)?.ok_or(Rejection::Unauthenticated)?.user),
            None => None,
        };
        let party = relying_party(&view)?;
        let mut allowed = Vec::new();
        if let Some(user) = user {
            let own = passkeys(&view, PasskeyUserHandle { account, user })?;
            allowed.extend(own.into_iter().map(|(_, passkey)| passkey));
            if allowed.is_empty() {
                return Err(Rejection::NotFound(Noun::Factor).into());
            }
        }
        let CeremonyOptions { public_key, state } = party.authentication_options(&allowed)?;
        let session = SessionId::new(Mint::random().session_id()?);
        let after = after.map(str::to_owned);
        let begun = SignIn { session, after, state, asked_at: self.now(&view) };
        let flow = sealed_value::seal(self.sealing_key()?, Purpose::Passkey, account.as_str(), &begun)?;
        Ok(PasskeyRequest { flow, public_key })
    }

    /// Signs in with a browser's response to [`App::passkey_request`]. After a password, the terms of that sign-in apply, and
    /// not `terms`.
    ///
    /// # Errors
    /// [`Rejection::BadCredentials`] for an unknown passkey; [`Rejection::Unauthenticated`] if the browser needs a new request;
    /// [`Rejection::Invalid`] for any other fault in the response. [`Failure::Disabled`] only if the passkey is correct.
    pub async fn sign_in_with_passkey(
        &self,
        account: AccountId,
        flow: &str,
        credential: &Value,
        terms: &Terms,
        request: &Request,
    ) -> Result<Tokens, Failure> {
        let named = credential_id(credential).ok_or(PasskeyError::Unreadable)?;
        let begun = sealed_value::open(self.sealing_key()?, Purpose::Passkey, account.as_str(), flow);
        let begun: SignIn = begun.map_err(|_| Rejection::Unauthenticated)?;
        // After a password, the attempt was counted already.
        if begun.after.is_none() {
            self.admit(terms.gate(), None, request).await?;
        }
        let tokens = self.try_passkey(account, &begun, (named.as_slice(), credential), terms, request).await;
        self.counts.tried(&tokens);
        tokens
    }

    async fn try_passkey(
        &self,
        account: AccountId,
        begun: &SignIn,
        (named, credential): (&[u8], &Value),
        terms: &Terms,
        request: &Request,
    ) -> Result<Tokens, Failure> {
        let view = self.rows_for(request).await?;
        if begun.asked_at.plus(PROVE_WITHIN) < self.now(&view) {
            return Err(Rejection::Unauthenticated.into());
        }
        let after = match &begun.after {
            Some(flow) => Some(self.open_flow(&view, account, flow)?.ok_or(Rejection::Unauthenticated)?),
            None => None,
        };
        let owner = match &after {
            Some(flow) => Some(PasskeyUserHandle { account, user: flow.user }),
            None => PasskeyUserHandle::of(credential).filter(|owner| owner.account == account),
        };
        let (owner, party) = (owner.ok_or(Rejection::BadCredentials)?, relying_party(&view)?);
        let found = passkeys(&view, owner)?.into_iter().find(|(_, known)| known.credential == named);
        let (factor, passkey) = found.ok_or(Rejection::BadCredentials)?;
        let used = match party.verify_authentication(&begun.state, credential, owner, (factor, &passkey)) {
            Err(PasskeyError::BadSignature | PasskeyError::OtherUser) => {
                return Err(Rejection::BadCredentials.into());
            }
            used => used?,
        };
        let tokens = if let Some(flow) = after {
            let proof = flow.proof(Second::Passkey(used));
            self.finish(&view, account, &flow, proof, request).await?
        } else {
            self.must_be_active(&view, owner, request).await?;
            let (principal, session) = (Principal::User(owner.user), Some(begun.session));
            let proof = Proof::Passkey { user: owner.user, used };
            let opening = Opening { principal, proof, terms, session };
            self.open_named(&view, account, opening, request).await?
        };
        if (1..=passkey.counter).contains(&used.counter) {
            self.observe(account, maybe_copied(&tokens.session, request.origin.clone(), &passkey, used));
        }
        Ok(tokens)
    }

    /// Refuses a user who is not allowed to act, and records this.
    async fn must_be_active(
        &self,
        view: &View,
        owner: PasskeyUserHandle,
        request: &Request,
    ) -> Result<(), Failure> {
        let PasskeyUserHandle { account, user } = owner;
        let found = user::find(view, account, user)?.ok_or(Rejection::BadCredentials)?.value;
        if found.is_active() {
            return Ok(());
        }
        let refused = RefusedSignIn::new(Some(user), &found.login(), Why::Disabled);
        self.refuse(view, Some(account), refused, request).await;
        Err(Failure::Disabled)
    }

    /// The request to a browser for a new passkey or security key of the caller. Refuses a caller who could not add one, before
    /// a device creates it.
    ///
    /// # Errors
    /// [`Failure::SignInAgain`] in an older session, [`Rejection::ProofTooOld`] or [`Rejection::AddressUnproven`] if a
    /// factor or a code from an email must come first;
    /// [`Rejection::LimitReached`]; [`Rejection::Misplaced`] if browsers can use none.
    pub async fn new_passkey(
        &self,
        caller: &Caller,
        is_security_key: bool,
        request: &Request,
    ) -> Result<PasskeyRequest, Failure> {
        let (account, user) = (caller.account(), person(caller)?);
        let deadline = request.deadline;
        self.needs_level(level::FACTORS, deadline).await?;
        let view = self.view(Consistency::Linearizable, deadline).await?;
        let added_at = self.now(&view).plus(MADE_WITHIN);
        let step_up = factor::check_own_change(&view, account, user, caller.session(), added_at);
        if step_up == Err(Rejection::ProofTooOld) {
            return Err(Rejection::ProofTooOld.into());
        }
        if !self.is_new(&view, caller)? {
            return Err(Failure::SignInAgain);
        }
        let gives = Assurance::Passkey;
        factor::check_policies(&view, account, (user, caller.session()), request.address, gives, added_at)?;
        step_up?;
        factor::check_room(&view, account, user)?;
        let owner = PasskeyUserHandle { account, user };
        self.registration_options(&view, (owner, account.as_str()), caller.name(), is_security_key)
    }

    /// Like [`App::new_passkey`], for a user who adds a first factor during a sign-in.
    ///
    /// # Errors
    /// [`Rejection::Unauthenticated`] if the user must sign in from the start; [`Rejection::Misplaced`] if browsers can use
    /// none.
    pub async fn first_passkey(
        &self,
        account: AccountId,
        flow: &str,
        is_security_key: bool,
        deadline: Instant,
    ) -> Result<PasskeyRequest, Failure> {
        let view = self.view(Consistency::Linearizable, deadline).await?;
        let flow = self.open_flow(&view, account, flow)?.ok_or(Rejection::Unauthenticated)?;
        let user = without_factor(&view, account, &flow)?;
        factor::check_room(&view, account, user.id)?;
        let owner = PasskeyUserHandle { account, user: user.id };
        self.registration_options(&view, (owner, account.as_str()), &user.login(), is_security_key)
    }

    /// The request opens only with the same `scope`.
    pub(super) fn registration_options(
        &self,
        view: &View,
        (owner, scope): (PasskeyUserHandle, &str),
        login: &str,
        is_security_key: bool,
    ) -> Result<PasskeyRequest, Failure> {
        let known: Vec<_> = passkeys(view, owner)?.into_iter().map(|(_, passkey)| passkey).collect();
        let CeremonyOptions { public_key, state } =
            relying_party(view)?.registration_options(owner, login, &known, is_security_key)?;
        let factor = FactorId::new(Mint::random().uuid()?);
        let new = NewPasskey { factor, user: owner.user, state, asked_at: self.now(view) };
        let flow = sealed_value::seal(self.sealing_key()?, Purpose::NewPasskey, scope, &new)?;
        Ok(PasskeyRequest { flow, public_key })
    }

    /// Adds the passkey that a browser has created for [`App::new_passkey`], with that label or the name of its kind. It works
    /// at once.
    ///
    /// # Errors
    /// [`Rejection::Invalid`] for a fault in the response, or if the browser needs a new request; [`Failure::Rejected`] if a
    /// rule refuses the passkey.
    pub async fn add_passkey(
        &self,
        caller: &Caller,
        flow: &str,
        credential: &Value,
        label: Option<Label>,
        request: &Request,
    ) -> Result<(FactorId, Done), Failure> {
        let owner = PasskeyUserHandle { account: caller.account(), user: person(caller)? };
        let view = self.rows_for(request).await?;
        let (factor, passkey) = self.made_passkey(&view, owner, flow, credential)?;
        let kind = if passkey.is_security_key { "Security key" } else { "Passkey" };
        let label = label.map_or_else(|| Label::parse(kind), Ok)?;
        let command = FactorCommand::AddPasskey { user: owner.user, factor, label, passkey };
        let command = caller.command(request, Vec::new(), Action::Factor(command));
        match self.execute(&command, request).await {
            Err(Failure::Rejected(Rejection::IdTaken)) => Err(over().into()),
            done => Ok((factor, done?)),
        }
    }

    /// The passkey that a browser has created for its user.
    pub(super) fn made_passkey(
        &self,
        view: &View,
        owner: PasskeyUserHandle,
        flow: &str,
        credential: &Value,
    ) -> Result<(FactorId, Passkey), Failure> {
        let (user, factor, passkey) =
            self.verify_new_passkey(view, owner.account.as_str(), flow, credential)?;
        if user == owner.user { Ok((factor, passkey)) } else { Err(over().into()) }
    }

    /// The same, with the user for whom it was requested.
    pub(super) fn verify_new_passkey(
        &self,
        view: &View,
        scope: &str,
        flow: &str,
        credential: &Value,
    ) -> Result<(UserId, FactorId, Passkey), Failure> {
        let new = sealed_value::open(self.sealing_key()?, Purpose::NewPasskey, scope, flow);
        let new: NewPasskey = new.map_err(|_| over())?;
        if new.asked_at.plus(MADE_WITHIN) < self.now(view) {
            return Err(over().into());
        }
        Ok((new.user, new.factor, relying_party(view)?.verify_registration(&new.state, credential)?))
    }
}

/// A request for a passkey is valid for a limited time, and only once.
fn over() -> Rejection {
    Rejection::invalid("flow", "it has expired, or belongs to another user: request new options")
}

/// Refuses to require a second factor if users may add only passkeys, and browsers can use none: no user could sign in.
pub fn must_be_possible(rows: &dyn Read, command: &Command) -> Result<(), Rejection> {
    for action in command.action.each() {
        let Action::ChangeSignIn(changes) = action else { continue };
        let before = sign_in::of(rows, command.account)?;
        let (mut is_demanded, mut kinds) = (before.demand.is_some(), before.kinds);
        for change in changes {
            if let SignInSetting::Kinds(new) = change {
                kinds.clone_from(new);
            } else if let SignInSetting::Demand { .. } | SignInSetting::DemandNothing = change {
                is_demanded = *change != SignInSetting::DemandNothing;
            }
        }
        if is_demanded && !kinds.contains(&Kind::Totp) {
            relying_party(rows)?;
        }
    }
    Ok(())
}

/// The cluster as a relying party of WebAuthn.
fn relying_party(rows: &dyn Read) -> Result<RelyingParty, Rejection> {
    let party = openid::base(rows)?.and_then(|base| {
        RelyingParty::new(base.address.as_str(), base.passkey_domain.as_ref().map(Label::as_str))
    });
    party.ok_or_else(|| Rejection::Misplaced(NO_HOST.to_owned()))
}

/// The passkeys and security keys of a user that browsers can use at the current address of the cluster.
fn passkeys(view: &View, owner: PasskeyUserHandle) -> Result<Vec<(FactorId, Passkey)>, Rejection> {
    let usable = factor::usable(view, owner.account, owner.user)?.into_iter();
    let own = usable.filter_map(|factor| match factor.kind {
        FactorKind::Passkey(passkey) => Some((factor.id, passkey)),
        FactorKind::Totp(_) | FactorKind::RecoveryCodes(_) | FactorKind::Sms(_) => None,
    });
    Ok(own.collect())
}

/// A record for the administrators of the account: two devices may use copies of the same key, each with its own counter.
fn maybe_copied(session: &Session, origin: Origin, known: &Passkey, used: UsedPasskey) -> Observation {
    let Session { id, principal, .. } = *session;
    Observation {
        trail: Trail::Acts,
        by: Actor::SignedIn { principal, session: id },
        origin,
        action: "factor.maybe-copied".to_owned(),
        target: format!("{principal} factor/{}", used.factor),
        success: true,
        detail: format!("the counter of the passkey was {}, and is {} now", known.counter, used.counter),
        count: 1,
        used: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::openid::{Base, OpenIdCommand};
    use crate::domain::testing::MemoryRows;

    #[test]
    fn nobody_has_to_add_what_no_browser_can_have() {
        let command = |account, action| {
            let (by, origin) = (Actor::System, Origin::default());
            Command { account, by, origin, expect: Vec::new(), action }
        };
        let demand = SignInSetting::Demand { roles: Vec::new(), grace: Lifetime(0) };
        for (address, is_possible) in [("https://id.example.com", true), ("https://192.0.2.1", false)] {
            let mut rows = MemoryRows::default();
            let base = Some(Base::new(Label::parse(address).unwrap()));
            let set = Action::OpenId(OpenIdCommand::SetBase { base });
            rows.apply(Timestamp(1), &command(AccountId::CLUSTER, set)).unwrap();
            for (kinds, is_good) in [(Kind::DEFAULT.to_vec(), true), (vec![Kind::Passkey], is_possible)] {
                let kinds = SignInSetting::Kinds(kinds.into_iter().collect());
                let change = Action::ChangeSignIn(vec![kinds, demand.clone()]);
                let judged = must_be_possible(&rows, &command(AccountId::DEFAULT, change));
                assert_eq!(judged.is_ok(), is_good, "{address}");
            }
        }
    }
}
