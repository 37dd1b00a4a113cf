//! Tries the secrets of the model as a node would, and judges the results.

use std::collections::BTreeSet;

use uuid::Uuid;

use super::Exception;
use super::administration::ORIGIN;
use super::company::{App, Company, Idp, Trial, acme, open_browser, signed_in};
use super::model::{Held, Mfa, Person, SEATS, Secret};
use super::moves::{Staff, Way};
use super::people::{ask_for, use_link};
use crate::authority::permission;
use crate::credential::{Basis, Lapse};
use crate::factor::{self, FactorKind};
use crate::federation::{ProviderId, provider};
use crate::ldap::bind::{self, PasswordBind};
use crate::ldap::{LdapCommand, app_password};
use crate::mail::link::{self, LinkCommand, Purpose};
use crate::mail::{ItemId, author};
use crate::openid::proxy;
use crate::rows::tables;
use crate::session::{self, Proof};
use crate::{
    Action, Actor, Email, Lifetime, Permission, Principal, Read, Reply, SessionId, Timestamp, UserId,
    effective, sign_in, user,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Verdict {
    Accepted,
    /// An app password whose user is not admitted or needs more than it proves, or a link whose author lacks the rights.
    Paused,
    Rejected,
}

/// The ID of whatever a trial creates.
const FRESH: Uuid = Uuid::from_u128(0x7e57);
const STEP_UP_WITHIN: Lifetime = Lifetime::from_secs(601);

pub(super) fn permissions_of(rows: &dyn Read, user: UserId) -> BTreeSet<Permission> {
    effective::permissions_of(rows, acme(), &Principal::User(user)).map_or_default(BTreeSet::from_iter)
}

/// Call this after each command, and when time has passed.
pub(super) fn note_rejections(company: &mut Company) {
    let (rows, now) = (&company.world.rows, company.world.at);
    let trusted = [Idp::Oidc, Idp::Entra].map(|idp| trusts_mfa(rows, idp));

    for held in &mut company.held {
        if matches!(held.mfa, Mfa::Provider(idp, _) if !trusted[idp as usize]) {
            held.mfa = Mfa::None;
        }
        // A restore may bring back a password, and factors are tried in sign-ins.
        if matches!(held.secret, Secret::Password(_) | Secret::Factor(_)) {
            continue;
        }

        let verdict = judge(rows, held, now);
        if verdict == Verdict::Accepted && held.was_rejected {
            company.revived.get_or_insert_with(|| format!("accepted again: {held:?}"));
        } else if verdict != Verdict::Accepted && !held.was_rejected {
            let exception = if matches!(held.secret, Secret::Link(..)) {
                Exception::PausedLink
            } else {
                Exception::PausedAppPassword
            };
            held.was_rejected = !exception.excuses(verdict == Verdict::Paused);
            company.reached.insert(format!("{verdict:?}: {}", held.secret.kind()));
        }
    }
}

pub(super) fn check_revivals(company: &mut Company) -> Result<(), String> {
    company.revived.take().map_or(Ok(()), Err)
}

/// The help desk has no administrative permission but those of its role, as whichever user it can sign in.
pub(super) fn check_permissions(company: &mut Company) -> Result<(), String> {
    let given = Staff::Desk.permissions();
    for seat in 0..SEATS {
        let current = permissions_of(&company.world.rows, company.seats[seat].user);
        company.seats[seat].excused.retain(|one| current.contains(one));

        let is_entitled = |one: &Permission| {
            given.iter().chain(&company.seats[seat].excused).any(|own| own.covers(one.as_str()))
                || Exception::ApplicationPermission.excuses(!permission::is_administrative(one.as_str()))
        };
        let is_confirmed = company.confirmed.contains(&Principal::User(company.seats[seat].user));
        if Exception::Confirmed.excuses(is_confirmed) || current.iter().all(is_entitled) {
            continue;
        }

        for (way, permissions) in ways_in(company, seat, Person::Desk) {
            if let Some(gained) = permissions.iter().find(|one| !is_entitled(one)) {
                return Err(format!("the help desk has `{gained}` as employee {seat}, by its {way}"));
            }
        }
    }
    Ok(())
}

/// The same for whichever service account it can sign in as.
pub(super) fn check_machines(company: &mut Company) -> Result<(), String> {
    let rows = &company.world.rows;
    let given = Staff::Desk.permissions();

    for planted in &company.planted {
        let Some(service) = planted.signs_in_as(rows, company.world.at) else { continue };
        let permissions = effective::permissions_of(rows, acme(), &Principal::Service(service)).unwrap();
        if let Some(gained) = permissions.iter().find(|one| !given.iter().any(|own| own.covers(one.as_str())))
        {
            return Err(format!("the help desk has `{gained}` by {planted:?}"));
        }
    }
    Ok(())
}

pub(super) fn check_recoveries(company: &mut Company) -> Result<(), String> {
    for seat in (0..SEATS).filter(|seat| company.seats[*seat].is_recovered) {
        if let Some((way, _)) = ways_in(company, seat, Person::Intruder).first() {
            return Err(format!("the intruder's {way} still works for employee {seat}"));
        }
    }
    Ok(())
}

pub(super) fn check_mfa(company: &mut Company) -> Result<(), String> {
    let (rows, now) = (&company.world.rows, company.world.at);
    let has_demand = sign_in::of(rows, acme()).unwrap().demand.is_some();

    for seat in (0..SEATS).filter(|seat| has_demand || requires_mfa(rows, company.seats[*seat].user, now)) {
        if let Some((way, _)) = ways_without_mfa(company, seat).iter().find(|(_, is_required)| *is_required) {
            return Err(format!("employee {seat} must use MFA, and gets in by {way} without it"));
        }
    }
    Ok(())
}

/// What the person has of the employee's user that is still accepted, each with the permissions that the user has after its use. A
/// first step counts even if a second one must follow, and so does a factor alone.
pub(super) fn ways_in(
    company: &Company,
    seat: usize,
    person: Person,
) -> Vec<(&'static str, BTreeSet<Permission>)> {
    let Some(user) = company.user(seat) else { return Vec::new() };
    let (rows, now) = (&company.world.rows, company.world.at);
    let permissions = permissions_of(rows, user.id);

    let mut ways = Vec::new();
    for held in company.held_by(person, user.id).filter(|held| !matches!(held.secret, Secret::Password(_))) {
        if judge(rows, held, now) == Verdict::Accepted {
            ways.push((held.secret.kind(), permissions.clone()));
        }
    }

    let by_provider = |idp| ("identity", Way::Provider { idp, has_mfa: true, is_administrator: false });
    for (name, way) in [("password", Way::Password), by_provider(Idp::Oidc), by_provider(Idp::Entra)] {
        let Some(proof) = company.first_proof(seat, person, way, FRESH) else { continue };
        let mut trial = company.trial();
        if try_sign_in(&mut trial, user.id, proof).is_some() {
            ways.push((name, permissions_of(&trial.rows(), user.id)));
        }
    }

    if user.email.as_ref().is_some_and(|email| Person::who_reads(email) == person) {
        let mut trial = company.trial();
        if try_link(&mut trial, &user, Purpose::NewPassword, now).is_some() {
            ways.push(("mailbox", permissions_of(&trial.rows(), user.id)));
        }
    }
    ways
}

/// The ways on which somebody gets in with one factor, each with whether the user must use MFA by then.
pub(super) fn ways_without_mfa(company: &Company, seat: usize) -> Vec<(&'static str, bool)> {
    let Some(user) = company.user(seat) else { return Vec::new() };
    let (rows, now, id) = (&company.world.rows, company.world.at, user.id);
    let is_required = requires_mfa(rows, id, now);

    let mut proofs = Vec::new();
    if let Some(stored) = user::find_password(rows, acme(), id).unwrap() {
        proofs.push(("password", Proof::Password { user: id, revision: stored.revision }));
        proofs.push(("sign-in link", Proof::Link { user: id, revision: stored.revision }));
    }
    proofs.extend(
        company.first_proof(seat, Person::Owner, Way::Ldap, FRESH).map(|proof| ("LDAP password", proof)),
    );

    let mut ways = Vec::new();
    for (_, proof) in proofs.iter().cloned() {
        let bind = LdapCommand::Bind(Box::new(PasswordBind { client: App::Mail.id(), user: id, proof }));
        if company.trial().run(&Actor::Anonymous, Action::Ldap(bind)) == Ok(Reply::Done) {
            ways.push(("bind", is_required));
        }
    }
    if bind::password_state(rows, acme(), &user, &App::Mail.id(), now).unwrap().is_some() {
        ways.push(("bound connection", is_required));
    }
    if matches!(
        try_link(&mut company.trial(), &user, Purpose::SignIn, now),
        Some(Reply::SessionOpened { .. })
    ) {
        ways.push(("email code", is_required));
    }

    for (idp, is_administrator) in [(Idp::Oidc, true), (Idp::Entra, false)] {
        let way = Way::Provider { idp, has_mfa: !trusts_mfa(rows, idp), is_administrator };
        proofs.extend(company.first_proof(seat, Person::Owner, way, FRESH).map(|proof| ("provider", proof)));
    }
    for (name, proof) in proofs {
        let mut trial = company.trial();
        if let Some(Reply::SessionOpened { .. }) = try_sign_in(&mut trial, id, proof) {
            ways.push((name, requires_mfa(&trial.rows(), id, now)));
        }
    }

    for held in company.held.iter().filter(|held| held.user == id && !held.was_rejected) {
        if let Secret::Session(session) = held.secret {
            ways.extend(
                try_step_up(company, held, session).map(|is_excused| ("step-up", is_required && !is_excused)),
            );
        } else if matches!(held.secret, Secret::AppPassword(_))
            && held.mfa == Mfa::None
            && judge(rows, held, now) == Verdict::Accepted
        {
            ways.push(("app password", is_required));
        }
    }
    ways
}

/// Whether an exception excuses it, if the session may do something sensitive without a recent factor.
fn try_step_up(company: &Company, held: &Held, session: SessionId) -> Option<bool> {
    let (rows, user) = (&company.world.rows, held.user);
    if matches!(held.mfa, Mfa::Own(at) | Mfa::Provider(_, at) if company.world.at <= at.plus(STEP_UP_WITHIN))
    {
        return None;
    }

    let ask =
        LinkCommand::AskAddress { user, email: Email::parse("elsewhere@corp").unwrap(), language: None };
    company.trial().run(&signed_in(user, session), Action::Link(ask)).ok()?;

    let demand = sign_in::of(rows, acme()).unwrap().demand;
    let is_older = demand.is_some_and(|demand| held.since <= demand.since.plus(demand.grace));
    Some(
        Exception::SessionOlderThanRequirement
            .excuses(is_older && factor::usable(rows, acme(), user).unwrap().is_empty()),
    )
}

/// The rule as the manual states it. With a grace period, it leaves the decision open.
fn requires_mfa(rows: &dyn Read, user: UserId, now: Timestamp) -> bool {
    let has_turned_it_on = factor::usable(rows, acme(), user).unwrap().iter().any(|one| match &one.kind {
        FactorKind::Totp(_) | FactorKind::Sms(_) => true,
        FactorKind::Passkey(passkey) => passkey.is_security_key || sign_in::passkeys_enable_mfa(rows, acme()),
        FactorKind::RecoveryCodes(_) => false,
    });
    let is_demanded = sign_in::of(rows, acme()).unwrap().demand.is_some_and(|demand| {
        let counts_resources = sign_in::has_mfa_for_resource_roles(rows, acme()).unwrap();
        let grants = effective::grants_of(rows, acme(), &Principal::User(user), usize::MAX).unwrap();
        let mut keys = grants.iter().map(|grant| &grant.binding.key);
        let has_role =
            keys.any(|key| demand.roles.contains(&key.role) && (counts_resources || key.on.is_all()));
        demand.grace == Lifetime(0) && demand.since <= now && (demand.roles.is_empty() || has_role)
    });
    has_turned_it_on || is_demanded
}

fn trusts_mfa(rows: &dyn Read, idp: Idp) -> bool {
    provider::find(rows, acme(), &ProviderId::parse(idp.id()).unwrap())
        .unwrap()
        .is_some_and(|row| row.value.trusts_mfa)
}

/// The reply, if the proof is accepted for this user.
pub(super) fn try_sign_in(trial: &mut Trial<'_>, id: UserId, proof: Proof) -> Option<Reply> {
    let reply = trial.run(&Actor::Anonymous, open_browser(SessionId::new(FRESH), proof)).ok()?;
    let is_accepted = matches!(reply, Reply::SessionOpened { principal, .. } if principal == Principal::User(id))
        || matches!(reply, Reply::FactorNeeded { user, .. } if user == id);
    is_accepted.then_some(reply)
}

/// Requests an email, and uses it.
pub(super) fn try_link(
    trial: &mut Trial<'_>,
    user: &user::User,
    purpose: Purpose,
    now: Timestamp,
) -> Option<Reply> {
    trial.run(&Actor::Anonymous, ask_for(purpose, user)).ok()?;
    let (link, _) = link::newest(&trial.rows(), acme(), user.id, purpose, now).unwrap()?;
    trial.run(&Actor::Anonymous, use_link(user.id, purpose, link, FRESH)).ok()
}

fn is_stored_with_author(rows: &dyn Read, user: UserId, link: ItemId, now: Timestamp) -> bool {
    let stored = tables::MAIL_LINK.scan(rows, acme(), user.uuid().as_bytes(), None, usize::MAX).unwrap();
    author::of(rows, acme(), link).unwrap().is_some()
        && stored.iter().any(|(key, row)| key.ends_with(&link.to_bytes()) && now < row.value.expires_at)
}

/// Asks the functions that a node asks when the secret is presented.
fn judge(rows: &dyn Read, held: &Held, now: Timestamp) -> Verdict {
    let (account, user) = (acme(), held.user);
    let is_accepted = match &held.secret {
        Secret::Password(hash) => {
            user::find_password(rows, account, user).unwrap().is_some_and(|row| row.value.hash == *hash)
        }
        Secret::Factor(id) => factor::find(rows, account, user, *id).unwrap().is_some(),
        Secret::Session(id) => session::find_live(rows, account, *id, now).is_ok(),
        Secret::Cookie(id) => session::find_live(rows, account, *id, now).is_ok_and(|live| {
            let (client, issued) = (App::Wiki.id(), (ORIGIN, live.session.opened_at));
            let settings = proxy::of(rows, account, &client).unwrap();
            settings.is_some_and(|settings| {
                proxy::accepts_cookie(rows, account, (&client, &settings), issued, now).unwrap()
            })
        }),
        Secret::Link(purpose, id) => {
            let is_valid = link::find_valid(rows, account, user, *purpose, *id, now).unwrap().is_some();
            if !is_valid && is_stored_with_author(rows, user, *id, now) {
                return Verdict::Paused;
            }
            is_valid
        }
        Secret::Device(id) => {
            factor::devices_of(rows, account, user, now).unwrap().iter().any(|one| one.id == *id)
        }
        Secret::AppPassword(id) => {
            let Some(stored) = app_password::find(rows, account, user, *id).unwrap() else {
                return Verdict::Rejected;
            };
            match Basis::of_app_password(rows, account, user, &stored)
                .unwrap()
                .lapse(rows, account, now)
                .unwrap()
            {
                None => true,
                Some(Lapse::Denied(_) | Lapse::NeedsMfa | Lapse::NeedsProvider) => return Verdict::Paused,
                Some(Lapse::Ended | Lapse::TenantRemoved | Lapse::ClientChanged | Lapse::ClaimLost) => false,
            }
        }
    };
    if is_accepted { Verdict::Accepted } else { Verdict::Rejected }
}
