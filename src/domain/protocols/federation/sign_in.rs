//! A sign-in through a provider, with our second factor.
//!
//! # Why the second step carries the assertion again
//! A link to an existing user is stored only together with the session. Otherwise the provider alone could attach itself to a
//! user who has a second factor, or clear one.

use serde::{Deserialize, Serialize};

use super::assertion::Assertion;
use super::identity::AddedBy;
use super::link::{self, Decision, Denial};
use super::of_organization;
use super::provider::{self, Provider};
use super::sessions::Via;
use super::{groups, identity};
use crate::credential::{self, Cause};
use crate::factor::required::{self, Way};
use crate::factor::{self, PROVE_WITHIN};
use crate::mail::invitation;
use crate::openid::email;
use crate::openid::session::Factor;
use crate::organization::members;
use crate::rule::Rule;
use crate::session::{Factors, First, NewFactor, Proof};
use crate::user::{self, PasswordlessUser, User, UserChanges, UserCommand};
use crate::{
    Context, Label, Principal, Rejection, Reply, SessionId, Timestamp, UserId, audit, directory, lockout,
    operator,
};

/// The proof of a sign-in through a provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProviderProof {
    pub assertion: Assertion,
    pub step: Step,
}

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Step {
    /// The callback. `new_user` is the ID of the user if one is created.
    Callback {
        new_user: UserId,
        wanted: Wanted,
    },
    /// The second step, after [`Reply::FactorNeeded`].
    Factor(Factors),
    NewFactor(Box<NewFactor>),
}

/// What a sign-in asks for beyond the account's policy. It concerns only users who have a factor here.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Wanted {
    Nothing,
    /// MFA: the provider's if it is trusted, otherwise ours.
    Mfa,
    /// One of our factors in any case: for `phr`, or for a step-up that the provider cannot date.
    OwnFactor,
}

impl Proof {
    /// This second step as part of a sign-in through a provider. Other proofs are returned unchanged.
    #[must_use]
    pub fn after_provider(self, assertion: Assertion) -> Self {
        let step = match self {
            Self::Factors(shown) => Step::Factor(shown),
            Self::NewFactor(new) => Step::NewFactor(new),
            Self::Password { .. }
            | Self::PasswordAndMore { .. }
            | Self::ApiKey { .. }
            | Self::Passkey { .. }
            | Self::MailCode { .. }
            | Self::Ldap(_)
            | Self::Link { .. }
            | Self::OwnPage { .. }
            | Self::Provider(_) => return self,
        };
        Self::Provider(Box::new(ProviderProof { assertion, step }))
    }
}

impl ProviderProof {
    /// The second step alone.
    pub(crate) fn second_step(&self) -> Option<Proof> {
        match &self.step {
            Step::Callback { .. } => None,
            Step::Factor(shown) => Some(Proof::Factors(*shown)),
            Step::NewFactor(new) => Some(Proof::NewFactor(new.clone())),
        }
    }

    /// The detail of the audit record.
    pub(crate) fn detail(&self) -> String {
        detail_for(&self.assertion.provider.id, self.second_step().as_ref())
    }
}

/// The detail of the audit record of a sign-in through this provider, with our second factor if there is one.
pub(crate) fn detail_for(provider: &provider::ProviderId, second: Option<&Proof>) -> String {
    let first = format!("{DETAIL}{provider}");
    match second {
        Some(proof) => format!("{first} and {}", proof.second().trim_start_matches("password and ")),
        None => first,
    }
}

const DETAIL: &str = "identity provider ";

/// The ID of the provider and the second factor in the detail of a `session.open` record. `None` for other sign-ins.
pub fn parse_detail(detail: &str) -> Option<(&str, Option<&str>)> {
    let rest = detail.strip_prefix(DETAIL)?;
    Some(rest.split_once(" and ").map_or((rest, None), |(id, second)| (id, Some(second))))
}

/// A user whom a provider has signed in.
pub(crate) struct Admitted {
    pub(crate) user: UserId,
    pub(crate) via: Via,
    /// What the provider has proved, and when. It counts if no factor was verified here.
    pub(crate) factors: Vec<Factor>,
    pub(crate) authenticated_at: Timestamp,
}

/// Applies the linking rules, and checks the second factor. The inner error is the request for that factor.
pub(crate) fn admit(
    context: &mut Context<'_>,
    proof: &ProviderProof,
    browser: Option<SessionId>,
) -> Result<Result<Admitted, Reply>, Rejection> {
    let assertion = &proof.assertion;
    let provider = assertion.accepted_by(context.rows, context.account)?;
    let decision = link::decide(context.rows, context.account, assertion)?;
    let user = match &proof.step {
        Step::Callback { new_user, wanted } => {
            let user = begin(context, &provider, assertion, decision, *new_user)?;
            if needs_factor(context, &user, &provider, assertion, *wanted)? {
                if !factor::has_any(context.rows, context.account, user.id)? {
                    check_may_enrol_at(context, &provider, user.id)?;
                }
                return Ok(Err(Reply::FactorNeeded { user: user.id, epoch: user.epoch }));
            }
            user.id
        }
        Step::Factor(shown) => {
            let user = continuing(context, decision, shown.user, shown.first)?;
            factor::prove(context, shown, user.epoch)?;
            user.id
        }
        Step::NewFactor(new) => {
            let user = continuing(context, decision, new.user, new.first)?;
            check_may_enrol_at(context, &provider, user.id)?;
            factor::enrol(context, new, &user, browser, provider.id.organization().is_some())?;
            user.id
        }
    };
    if let Decision::LinkAndClear(_) = decision {
        credential::revoke(context, user, Cause::OwnerSignedIn)?;
    }
    if let Decision::Provisioned(_) | Decision::Link(_) | Decision::LinkAndClear(_) = decision {
        attach(context, user, &provider, assertion, decision)?;
        groups::synchronize(context, user, &provider, assertion)?;
    } else {
        // The provider may have verified the address since the link.
        link::confirm_email(context, user, &provider, assertion)?;
    }
    update_profile(context, user, &provider, assertion)?;

    // A known IP address may guess passwords apart from strangers, so no organization's provider makes one known.
    let is_of_account = provider.id.organization().is_none();
    if is_of_account || user::find_password(context.rows, context.account, user)?.is_none() {
        lockout::signed_in(context, user)?;
    }
    let epoch =
        provider::state(context.rows, context.account, provider.uid)?.ok_or(Rejection::Damaged)?.epoch;
    let via =
        Via { provider: provider.uid, identity: identity::id_of(provider.uid, &assertion.subject), epoch };
    let mut factors = vec![Factor::Provider];
    if provider.trusts_mfa && assertion.has_mfa {
        if is_of_account {
            factor::provider_mfa::record_sign_in(context, user, provider.uid)?;
        }
        let is_dated = assertion.authenticated_at.is_some();
        factors.push(if is_dated { Factor::ProviderMfa } else { Factor::UndatedProviderMfa });
    }
    let authenticated_at = assertion.authenticated_at.map_or(context.at, |at| at.min(context.at));
    Ok(Ok(Admitted { user, via, factors, authenticated_at }))
}

/// Creates the user if necessary. A user who has the identity gets the groups now, because they may require MFA.
fn begin(
    context: &mut Context<'_>,
    provider: &Provider,
    assertion: &Assertion,
    decision: Decision,
    new_user: UserId,
) -> Result<User, Rejection> {
    check_fresh(context, assertion)?;
    let id = decision.user().unwrap_or(new_user);
    if decision == Decision::Create {
        let new = PasswordlessUser {
            id,
            name: None,
            email: assertion.email.as_ref().map(|email| email.address.clone()),
            first_name: filled(assertion.first_name.as_ref()),
            last_name: filled(assertion.last_name.as_ref()),
            roles: Vec::new(),
        };
        UserCommand::CreatePasswordless(new).apply(context)?;
        if let Some(organization) = provider.id.organization() {
            members::record_created(context, organization, id)?;
        }
        if let Some(email) = &assertion.email {
            let authority = assertion.is_authoritative(provider, &[]).then_some(provider);
            invitation::by_provider::apply(context, id, &email.address, authority)?;
        }
        attach(context, id, provider, assertion, decision)?;
        crate::provisioning::trust::record_provider(context, id)?;
    }
    if let Decision::Known(_) | Decision::Create = decision {
        groups::synchronize(context, id, provider, assertion)?;
    }
    user::existing(context.rows, context.account, id)
}

pub(super) fn check_fresh(context: &Context<'_>, assertion: &Assertion) -> Result<(), Rejection> {
    if context.at <= assertion.verified_at.plus(PROVE_WITHIN) { Ok(()) } else { Err(Denial::Expired.into()) }
}

/// The user of a second step, if the assertion still leads to that user.
fn continuing(
    context: &Context<'_>,
    decision: Decision,
    user: UserId,
    first: First,
) -> Result<User, Rejection> {
    if decision.user() != Some(user) || first != First::Provider {
        return Err(Rejection::BadCredentials);
    }
    user::existing(context.rows, context.account, user)
}

fn needs_factor(
    context: &Context<'_>,
    user: &User,
    provider: &Provider,
    assertion: &Assertion,
    wanted: Wanted,
) -> Result<bool, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    if provider.trusts_mfa && assertion.has_mfa {
        return Ok(wanted == Wanted::OwnFactor && factor::has_any(rows, account, user.id)?);
    }

    let way = Way::SignIn { wants_mfa: wanted != Wanted::Nothing };
    Ok(required::lacks_mfa(rows, account, user, way, context.at)?
        || groups::would_require_mfa(context, user, provider, assertion)?)
}

fn check_may_enrol_at(context: &Context<'_>, provider: &Provider, user: UserId) -> Result<(), Rejection> {
    match provider.id.organization() {
        Some(organization) => of_organization::check_may_enrol(context, organization, user),
        None => check_may_enrol(context, user),
    }
}

pub(crate) fn check_may_enrol(context: &Context<'_>, user: UserId) -> Result<(), Rejection> {
    match operator::rights(context.rows, context.account, &Principal::User(user))? {
        Some(_) => Err(Denial::OperatorNeedsFactor.into()),
        None => Ok(()),
    }
}

/// Adds the identity, and records by what it was linked.
fn attach(
    context: &mut Context<'_>,
    user: UserId,
    provider: &Provider,
    assertion: &Assertion,
    decision: Decision,
) -> Result<(), Rejection> {
    let cause = if let Decision::Link(_) | Decision::LinkAndClear(_) = decision {
        let owner = user::existing(context.rows, context.account, user)?;
        let is_own = email::is_own(context.rows, context.account, &owner)?;
        let by = if is_own { AddedBy::OwnAddress } else { AddedBy::Administrator };
        identity::add_with_notice(context, user, provider, &assertion.subject, by)?;
        "email address"
    } else {
        // The user was created for this provider, so an email would tell nothing new.
        identity::add(context, user, provider, &assertion.subject, AddedBy::Source)?;
        if decision == Decision::Create { "new user" } else { "directory" }
    };
    link::confirm_email(context, user, provider, assertion)?;
    audit::append_beside(context, "identity.add", identity::target(user, &provider.id), cause)
}

/// The names follow the provider. The email address never does: it can reset the password.
fn update_profile(
    context: &mut Context<'_>,
    id: UserId,
    provider: &Provider,
    assertion: &Assertion,
) -> Result<(), Rejection> {
    if !provider.updates_profile || directory::of_user(context.rows, context.account, id)?.is_some() {
        return Ok(());
    }
    if let Some(organization) = provider.id.organization()
        && members::has_anything_outside(context.rows, context.account, organization, id)?
    {
        return Ok(());
    }

    let (first_name, last_name) =
        (filled(assertion.first_name.as_ref()), filled(assertion.last_name.as_ref()));
    let before = user::existing(context.rows, context.account, id)?;
    user::change(context, &before, &UserChanges { first_name, last_name, ..UserChanges::default() }).map(drop)
}

fn filled(name: Option<&Label>) -> Option<Label> {
    name.filter(|name| !name.as_str().is_empty()).cloned()
}
