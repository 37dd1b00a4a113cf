//! The second step of a sign-in, which follows a correct password.
//!
//! # Why a sign-in between its two steps is not stored in a row
//! The client keeps the state of the sign-in as a sealed value, which any node can open. So unauthenticated clients fill no
//! storage. The value names the session that it opens, and a session can be opened only once.
//!
//! # Why codes are checked by the clocks, and not by the time of the log
//! The time of the log never runs backwards: after a wrong clock, it may be hours ahead, and every code would be wrong.

mod devices;
mod enrolment;
mod phones;

use std::fmt;

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::admit::Tried;
use super::ldap_source::PasswordChange;
use super::passwords::SETTING;
use super::sign_in::{Opening, REFUSAL};
use super::terms::Terms;
use super::tokens::Tokens;
use super::{App, Caller, Failure, Request};
use crate::auth::recovery_code::{self, CodeSet};
use crate::auth::sealed_value::{self, Purpose};
use crate::auth::{sms_code, totp};
use crate::domain::factor::{self, Factor, FactorCommand, FactorKind, Passkey, RecoveryCodes, TotpSecret};
use crate::domain::federation::Assertion;
use crate::domain::mail::ItemId;
use crate::domain::openid::{self, Base};
use crate::domain::session::{self, Factors, First, NewFactor, NewKind, Proof, Second};
use crate::domain::sms::{self, PhoneNumber};
use crate::domain::{
    AccountId, Action, Actor, Command, FactorId, Label, PasswordHash, Principal, Read, Rejection, SessionId,
    Timestamp, UserId, user,
};
use crate::replica::Consistency;
pub use devices::DeviceCookie;
pub(super) use enrolment::without_factor;
pub use enrolment::{Enrolment, NewTotp};
pub use phones::Recipient;

/// The request for a second factor, after a correct password.
#[derive(Clone, PartialEq, Eq)]
pub struct Challenge {
    pub account: AccountId,
    /// The sealed state of the sign-in. The client sends it back with a code.
    pub flow: String,
    /// The factors that the user can use, recovery codes last.
    pub factors: Vec<Offer>,
    /// The user has no factor yet, and the account requires one.
    pub must_enrol: bool,
    /// The name of the identity provider at which such a user must sign in with MFA, because enrolling is not allowed.
    pub required_provider: Option<Label>,
    /// The address of the hosted pages, if the cluster has one.
    pub base: Option<Base>,
}

/// The part of a factor that a client may see after the password.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Offer {
    pub id: FactorId,
    /// `totp`, `passkey`, `security_key`, `sms` or `recovery_codes`.
    pub kind: &'static str,
    pub label: String,
    /// The masked number of a phone.
    pub phone: Option<String>,
}

/// The state of a sign-in between its two steps.
#[derive(Serialize, Deserialize)]
pub(super) struct Flow {
    /// The session that the sign-in opens.
    pub(super) session: SessionId,
    pub(super) user: UserId,
    /// The epoch of the user when the password matched, and the time of the match.
    pub(super) epoch: u64,
    pub(super) proven_at: Timestamp,
    pub(super) terms: Terms,
    /// The new password that the user sets in this sign-in, and the number of earlier ones to keep.
    pub(super) new_password: Option<(PasswordHash, u8)>,
    /// The authenticator app that the user adds in this sign-in. It is not stored in a row yet.
    pub(super) new_totp: Option<(FactorId, TotpSecret)>,
    /// The kind of the first step.
    pub(super) first: First,
    /// The mail whose code the user needs before adding a first factor.
    pub(super) mail: Option<Mailed>,
    /// What an identity provider said in the first step.
    #[serde(deserialize_with = "sealed_value::appended")]
    pub(super) assertion: Option<Box<Assertion>>,
    /// The password of the first step has expired in its LDAP directory, and this replaces it.
    #[serde(deserialize_with = "sealed_value::appended")]
    pub(super) ldap_change: Option<PasswordChange>,
}

impl Flow {
    /// Whether the user must enter a code from an email before adding a first factor. Whoever runs an organization's provider can
    /// sign in as its users, so that sign-in alone is never enough.
    fn takes_mail_code(
        &self,
        view: &View,
        account: AccountId,
        user: &crate::domain::user::User,
        request: &Request,
        now: Timestamp,
    ) -> Result<bool, Rejection> {
        let is_confined = self.assertion.as_ref().is_some_and(|one| one.provider.id.organization().is_some());
        Ok(is_confined
            || factor::takes_mail_code(
                view,
                account,
                user,
                (self.first, self.proven_at),
                request.address,
                now,
            )?)
    }
}

/// A code that was sent by mail during a sign-in.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct Mailed {
    link: ItemId,
    is_typed: bool,
}

impl App {
    /// Finishes a sign-in with a code of an authenticator app or a phone (of any, without `factor`) or with a recovery code.
    ///
    /// # Errors
    /// [`Rejection::BadCredentials`] for a wrong code; [`Rejection::Unauthenticated`] if the user must sign in from the start,
    /// because the sign-in is finished, took too long, or had too many wrong codes.
    pub async fn sign_in_with_factor(
        &self,
        account: AccountId,
        flow: &str,
        factor: Option<FactorId>,
        code: &str,
        request: &Request,
    ) -> Result<Tokens, Failure> {
        let view = self.rows_for(request).await?;
        let flow = self.open_flow(&view, account, flow)?.ok_or(Rejection::Unauthenticated)?;
        let is_locked = self.are_codes_locked(account, flow.user)?;
        let tokens = match self.proven_by(&view, (account, flow.user), factor, code, is_locked)? {
            Some(second) => self.finish(&view, account, &flow, flow.proof(second), request).await,
            // During a lock, codes of apps are not compared, so there is nothing to count.
            None if is_locked => Err(Rejection::BadCredentials.into()),
            None => self.refuse_code(account, &flow, request).await,
        };
        self.counts.tried(&tokens);
        self.admit_wrong(&view, account, &flow, &tokens, request).await?;
        tokens
    }

    /// Counts a wrong code against the rate limit. A correct code is not counted, because the password was counted already.
    async fn admit_wrong<T>(
        &self,
        view: &View,
        account: AccountId,
        flow: &Flow,
        outcome: &Result<T, Failure>,
        request: &Request,
    ) -> Result<(), Failure> {
        if !matches!(outcome, Err(Failure::Rejected(Rejection::BadCredentials))) {
            return Ok(());
        }
        let login = user::find(view, account, flow.user)?.map(|row| row.value.login());
        let tried = login.as_deref().map(|login| Tried { account: Some(account), login });
        self.admit(flow.terms.gate(), tried, request).await
    }

    /// The factors to ask for in a sign-in that can continue; `None` for any other sign-in.
    pub async fn challenge(
        &self,
        account: AccountId,
        flow: &str,
        deadline: Instant,
    ) -> Result<Option<Challenge>, Failure> {
        let view = self.view(Consistency::Linearizable, deadline).await?;
        let Some(Flow { user, .. }) = self.open_flow(&view, account, flow)? else { return Ok(None) };
        Challenge::new(&view, account, user, flow.to_owned(), self.now(&view)).map(Some)
    }

    /// Until when codes of apps are locked for the user of this sign-in, even if the sign-in cannot continue.
    pub async fn codes_locked_until(
        &self,
        account: AccountId,
        flow: &str,
        deadline: Instant,
    ) -> Result<Option<Timestamp>, Failure> {
        let view = self.view(Consistency::Linearizable, deadline).await?;
        let Some(Flow { user, .. }) = self.unseal_flow(account, flow)? else { return Ok(None) };
        Ok(factor::failed_attempts(&view, account, user)?.locked_until(self.now(&view)))
    }

    /// The failure that asks the client for a second factor.
    pub(super) fn factor_needed(&self, view: &View, account: AccountId, flow: &Flow) -> Failure {
        let sealed = self.seal_flow(account, flow);
        match sealed.and_then(|sealed| Challenge::new(view, account, flow.user, sealed, self.now(view))) {
            Ok(challenge) => Failure::FactorNeeded(Box::new(challenge)),
            Err(failure) => failure,
        }
    }

    /// Opens the sealed state of a sign-in; `None` if the sign-in cannot continue.
    pub(super) fn open_flow(
        &self,
        view: &View,
        account: AccountId,
        text: &str,
    ) -> Result<Option<Flow>, Failure> {
        let Some(flow) = self.unseal_flow(account, text)? else { return Ok(None) };
        Ok(flow.is_good(view, account, self.now(view))?.then_some(flow))
    }

    fn seal_flow(&self, account: AccountId, flow: &Flow) -> Result<String, Failure> {
        Ok(sealed_value::seal(self.sealing_key()?, Purpose::Flow, account.as_str(), flow)?)
    }

    fn unseal_flow(&self, account: AccountId, text: &str) -> Result<Option<Flow>, Failure> {
        Ok(sealed_value::open(self.sealing_key()?, Purpose::Flow, account.as_str(), text).ok())
    }

    /// Whether codes of apps are locked for the user. Reads the latest rows, because a retry is judged by older ones.
    fn are_codes_locked(&self, account: AccountId, user: UserId) -> Result<bool, Failure> {
        let view = self.cluster.view();
        Ok(factor::failed_attempts(&view, account, user)?.locked_until(self.now(&view)).is_some())
    }

    /// The factor that a code proves; `None` for a wrong code. During a lock, codes of apps are not even compared: an attacker
    /// could use the result after the lock ends.
    fn proven_by(
        &self,
        view: &View,
        (account, user): (AccountId, UserId),
        factor: Option<FactorId>,
        code: &str,
        is_locked: bool,
    ) -> Result<Option<Second>, Failure> {
        let (key, now) = (self.sealing_key()?, self.cluster.wall_time());
        let recovery = recovery_code::read(code);
        for Factor { id, kind, .. } in factor::usable(view, account, user)? {
            let second = match kind {
                FactorKind::Totp(_) | FactorKind::Sms(_)
                    if is_locked || factor.is_some_and(|asked| asked != id) =>
                {
                    None
                }
                FactorKind::Totp(app) => {
                    totp::step_of(&app.secret, code, now).map(|step| Second::Totp { factor: id, step })
                }
                FactorKind::RecoveryCodes(_) => recovery.as_ref().and_then(|typed| {
                    let set = CodeSet { account, user, id };
                    let number = (0..RecoveryCodes::COUNT).find(|number| set.is(key, *number, typed))?;
                    Some(Second::RecoveryCode { factor: id, number })
                }),
                FactorKind::Sms(_) => sms::code::find_valid(view, account, user, self.now(view))?
                    .filter(|sent| sent.factor == id && sms_code::matches(key, sent, code))
                    .map(|sent| Second::Sms { factor: id, message: sent.message }),
                // A passkey has no code: see `passkeys`.
                FactorKind::Passkey(_) => None,
            };
            if second.is_some() {
                return Ok(second);
            }
        }
        Ok(None)
    }

    /// Opens the session that the sign-in names, with the proof that followed the password.
    pub(super) async fn finish(
        &self,
        view: &View,
        account: AccountId,
        flow: &Flow,
        proof: Proof,
        request: &Request,
    ) -> Result<Tokens, Failure> {
        let principal = Principal::User(flow.user);
        let opening = Opening { principal, proof, terms: &flow.terms, session: Some(flow.session) };
        let tokens = self.open_named(view, account, opening, request).await?;
        if let Some(change) = &flow.ldap_change {
            let done = self.change_ldap_password(&tokens, change, true, &request.step(SETTING)).await?;
            return Ok(Tokens { revision: done.revision, ..tokens });
        }
        match &flow.new_password {
            Some(new) => self.set_awaited_password(tokens, flow.user, new.clone(), request).await,
            None => Ok(tokens),
        }
    }

    /// Opens a session whose id comes from a sealed value.
    pub(super) async fn open_named(
        &self,
        view: &View,
        account: AccountId,
        opening: Opening<'_>,
        request: &Request,
    ) -> Result<Tokens, Failure> {
        match self.open_session(view, account, opening, request).await {
            Ok(opened) => opened.ok_or_else(|| Rejection::BadCredentials.into()),
            // Another request has finished the same sign-in first.
            Err(Failure::Rejected(Rejection::IdTaken)) => Err(Rejection::Unauthenticated.into()),
            Err(failure) => Err(failure),
        }
    }

    /// Counts a wrong code before the client learns that it is wrong.
    async fn refuse_code(
        &self,
        account: AccountId,
        flow: &Flow,
        request: &Request,
    ) -> Result<Tokens, Failure> {
        let action = Action::Factor(FactorCommand::Refuse { user: flow.user, proven_at: flow.proven_at });
        let (by, origin) = (Actor::Anonymous, request.origin.clone());
        let command = Command { account, by, origin, expect: Vec::new(), action };
        // In the next half minute, the same code is another guess.
        let half_minute = u32::try_from(self.cluster.wall_time().0 / factor::TOTP_STEP.0).unwrap_or(u32::MAX);
        self.execute(&command, &request.step(half_minute).attempt(REFUSAL)).await?;
        Err(Rejection::BadCredentials.into())
    }
}

impl Challenge {
    fn new(
        view: &View,
        account: AccountId,
        user: UserId,
        flow: String,
        now: Timestamp,
    ) -> Result<Self, Failure> {
        let offer = |factor: Factor| Offer {
            id: factor.id,
            kind: match factor.kind {
                FactorKind::Totp(_) => "totp",
                FactorKind::Sms(_) => "sms",
                FactorKind::Passkey(Passkey { is_security_key: true, .. }) => "security_key",
                FactorKind::Passkey(_) => "passkey",
                FactorKind::RecoveryCodes(_) => "recovery_codes",
            },
            label: factor.label.to_string(),
            phone: factor.active_phone().map(PhoneNumber::masked),
        };
        let factors: Vec<Offer> = factor::usable(view, account, user)?.into_iter().map(offer).collect();
        let required_provider =
            factor::required_provider(view, account, user, now)?.map(|provider| provider.name);
        Ok(Self {
            account,
            flow,
            must_enrol: factors.is_empty(),
            required_provider,
            factors,
            base: openid::base(view)?,
        })
    }
}

/// Omits `flow`, which is as secret as a password.
impl fmt::Debug for Challenge {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { account, factors, .. } = self;
        f.debug_struct("Challenge")
            .field("account", account)
            .field("factors", factors)
            .finish_non_exhaustive()
    }
}

impl Flow {
    /// The proof of the first step and of the second factor.
    pub(super) fn proof(&self, second: Second) -> Proof {
        let Self { user, epoch, proven_at, first, .. } = *self;
        self.after_first(Proof::Factors(Factors { user, epoch, proven_at, second, first }))
    }

    /// The proof for a user who adds a first factor.
    pub(super) fn proof_of_new(&self, factor: FactorId, label: Label, kind: NewKind) -> Proof {
        let Self { user, epoch, proven_at, first, mail, .. } = *self;
        let mail = mail.filter(|mail| mail.is_typed).map(|mail| mail.link);
        let new = NewFactor { user, epoch, proven_at, factor, label, kind, first, mail };
        self.after_first(Proof::NewFactor(Box::new(new)))
    }

    fn after_first(&self, second: Proof) -> Proof {
        match self.assertion.as_deref() {
            Some(assertion) => second.after_provider(assertion.clone()),
            None => second,
        }
    }

    /// Whether the sign-in can continue, judged by these rows.
    fn is_good(&self, rows: &dyn Read, account: AccountId, now: Timestamp) -> Result<bool, Rejection> {
        let user = user::find(rows, account, self.user)?;
        Ok(user.is_some_and(|row| row.value.is_active() && row.value.epoch == self.epoch)
            && session::find(rows, account, self.session)?.is_none()
            && !factor::is_first_step_expired(rows, account, self.user, self.proven_at, now)?)
    }
}

/// The user behind a caller. Other principals have no second factors.
pub(super) fn person(caller: &Caller) -> Result<UserId, Rejection> {
    match caller.principal() {
        Principal::User(user) => Ok(user),
        Principal::Service(_) | Principal::Subject(_) => Err(Rejection::Forbidden("a user".to_owned())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::app::sign_in::RefreshStyle;
    use crate::auth::mint::MintKey;
    use crate::domain::account::NewAccount;
    use crate::domain::key::{KeyAlgorithm, NewSigningKey};
    use crate::domain::session::{Grant, NewRefresh, NewSession, TokenProfile};
    use crate::domain::testing::MemoryRows;
    use crate::domain::user::NewUser;
    use crate::domain::{Email, Lifetime, Origin, Sealed};

    const USER: UserId = UserId::new(uuid::Uuid::from_u128(1));
    const AT: Timestamp = Timestamp(1_000_000_000);

    fn flow() -> Flow {
        let hour = Lifetime::from_secs(3_600);
        let terms = Terms {
            profile: TokenProfile::Browser,
            refresh: Some(RefreshStyle::Fixed),
            session: hour,
            access: hour,
            scope: None,
            audience: None,
            client: Some(Label::parse("shop").unwrap()),
            before: Some(SessionId::new(uuid::Uuid::from_u128(3))),
            wants_more: false,
        };
        let session = SessionId::new(uuid::Uuid::from_u128(2));
        let new_password = Some((PasswordHash::new("$argon2id$".repeat(20)), 4));
        let new_totp = Some((FactorId::new(uuid::Uuid::from_u128(4)), TotpSecret::new([5; 20])));
        let first = First::Password;
        let mail = Some(Mailed { link: ItemId { revision: 9, number: 0 }, is_typed: true });
        Flow {
            session,
            user: USER,
            epoch: 0,
            proven_at: AT,
            terms,
            new_password,
            new_totp,
            first,
            mail,
            assertion: None,
            ldap_change: None,
        }
    }

    #[test]
    fn a_sign_in_goes_on_for_ten_minutes_until_its_session_is_open() {
        let account = AccountId::parse("123456789012").unwrap();
        let mut rows = MemoryRows::default();
        let order = |rows: &mut MemoryRows, action| {
            let (by, origin) = (Actor::Anonymous, Origin::default());
            rows.apply(AT, &Command { account, by, origin, expect: Vec::new(), action }).unwrap();
        };
        let root = NewUser {
            id: USER,
            name: None,
            email: Some(Email::parse("root@example.com").unwrap()),
            first_name: None,
            last_name: None,
            password: PasswordHash::new("hash".to_owned()),
            roles: Vec::new(),
        };
        let (public, private) = (Vec::new(), Sealed::new(Vec::new()));
        let key = NewSigningKey { id: "kid".to_owned(), algorithm: KeyAlgorithm::EdDsa, public, private };
        order(&mut rows, Action::CreateAccount(NewAccount { root, key }));

        let is_good = |rows: &MemoryRows, flow: &Flow, after_ms| {
            flow.is_good(rows, account, Timestamp(AT.0 + after_ms)).unwrap()
        };
        assert!(is_good(&rows, &flow(), 0) && is_good(&rows, &flow(), 600_000));
        assert!(!is_good(&rows, &flow(), 600_001), "too old");
        assert!(!is_good(&rows, &Flow { epoch: 1, ..flow() }, 0), "of another password");
        let revision = user::find_password(&rows, account, USER).unwrap().unwrap().revision;
        let new = NewSession {
            id: flow().session,
            proof: Proof::Password { user: USER, revision },
            refresh: NewRefresh::None,
            lifetime: Lifetime::from_secs(3_600),
            grant: Grant::native(Lifetime::from_secs(900)),
        };
        order(&mut rows, Action::OpenSession(new));
        assert!(!is_good(&rows, &flow(), 0), "finished");
    }

    #[test]
    fn a_client_carries_a_sign_in_as_a_short_text() {
        let key = MintKey::random().unwrap();
        let text = sealed_value::seal(&key, Purpose::Flow, "1", &flow()).unwrap();
        assert!(text.len() < 2_048, "{} bytes", text.len());
        let Ok(opened) = sealed_value::open::<Flow>(&key, Purpose::Flow, "1", &text) else {
            panic!("not opened")
        };
        assert_eq!((opened.session, opened.new_password), (flow().session, flow().new_password));
        assert_eq!((opened.terms.before, opened.terms.client), (flow().terms.before, flow().terms.client));
    }
}
