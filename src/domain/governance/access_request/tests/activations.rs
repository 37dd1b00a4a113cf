//! Tests what an activation requires of MFA, who hears of it, and what outlasts it.

use super::first_factors::configure_mail;
use super::*;
use crate::authority::Me;
use crate::credential::CredentialCommand;
use crate::factor::{self, FactorCommand, TotpSecret, unconfirmed};
use crate::mail::link::LinkCommand;
use crate::user::UserChanges;
use crate::user::deletion::DeletionCommand;
use crate::{FactorId, session};

const WEAK: SessionId = SessionId::new(Uuid::from_u128(200));

fn with_strict_mfa(is_on: bool) -> World {
    let mut world = World::new();
    world.run(just_in_time(ADMINS, STAFF));
    world.run(Action::AccessRequest(AccessRequestCommand::SetStrictMfa { group: ADMINS, is_on }));
    world
}

impl World {
    fn sign_in_by_password(&mut self, id: SessionId) -> Reply {
        let revision = user::find_password(&self.rows, acme(), ANN).unwrap().unwrap().revision;
        let proof = Proof::Password { user: ANN, revision };
        let new =
            NewSession { id, proof, refresh: NewRefresh::None, lifetime: HOUR, grant: Grant::native(HOUR) };
        self.execute(Actor::Anonymous, Action::OpenSession(new)).unwrap()
    }

    fn send_weakly(&mut self, action: Action) -> Result<Reply, Rejection> {
        self.execute(Actor::SignedIn { principal: MEMBER, session: WEAK }, action)
    }

    fn add_app_by_password(&mut self) {
        let factor = FactorId::new(Uuid::from_u128(1));
        let label = Label::parse("App").unwrap();
        let add = FactorCommand::AddTotp { user: ANN, factor, label, secret: TotpSecret::new([7; 20]) };

        self.sign_in_by_password(WEAK);
        for command in [add, FactorCommand::ConfirmTotp { user: ANN, factor, step: 1 }] {
            self.send_weakly(Action::Factor(command)).unwrap();
        }
    }

    fn activate_in_that_session(&mut self) -> Result<Reply, Rejection> {
        let request = RequestRef {
            id: AccessRequestId::new(Uuid::from_u128(self.now.0.into())),
            user: ANN,
            group: ADMINS,
        };
        self.send_weakly(Action::AccessRequest(Create {
            request,
            reason: "Incident".to_owned(),
            duration: HOUR,
        }))
    }

    fn is_live(&self, id: SessionId) -> bool {
        session::live(&self.rows, acme(), id, self.now).is_ok()
    }
}

#[test]
fn a_factor_that_the_password_alone_has_added_activates_only_after_a_confirmation() {
    let confirm = Action::Credential(CredentialCommand::Confirm(MEMBER));
    let mut world = with_strict_mfa(true);
    world.add_app_by_password();

    assert!(activation::needs_confirmation(&world.activate_in_that_session().unwrap_err()));
    assert!(matches!(world.send(HANK, confirm.clone()), Err(Rejection::Forbidden(_))));
    world.send(ROOT, confirm).unwrap();
    world.activate_in_that_session().unwrap();
}

#[test]
fn a_factor_from_before_the_eligibility_activates() {
    let mut world = World::new();
    world.add_app_by_password();
    world.run(just_in_time(ADMINS, STAFF));
    world.run(Action::AccessRequest(AccessRequestCommand::SetStrictMfa { group: ADMINS, is_on: true }));

    world.activate_in_that_session().unwrap();
}

#[test]
fn without_strict_mfa_such_a_factor_activates_and_is_remembered() {
    let mut world = with_strict_mfa(false);
    world.add_app_by_password();

    world.activate_in_that_session().unwrap();
    assert!(unconfirmed::is_unconfirmed(&world.rows, acme(), ANN));
}

#[test]
fn an_address_that_the_password_alone_has_chosen_needs_the_confirmation_too() {
    let email = Some(Email::parse("intruder@example.com").unwrap());
    let change = Action::UpdateUser { user: ANN, changes: UserChanges { email, ..UserChanges::default() } };

    let mut world = with_strict_mfa(true);
    world.send(ROOT, change.clone()).unwrap();
    assert!(!unconfirmed::is_unconfirmed(&world.rows, acme(), ANN));

    let mut world = with_strict_mfa(true);
    world.sign_in_by_password(WEAK);
    world.send_weakly(change).unwrap();
    assert!(unconfirmed::is_unconfirmed(&world.rows, acme(), ANN));
}

#[test]
fn strictly_activated_rights_reach_no_session_without_mfa() {
    for is_strict in [false, true] {
        let mut world = with_strict_mfa(is_strict);
        world.sign_in_by_password(WEAK);
        let request = world.request(ANN, ADMINS).unwrap();
        let activating = SessionId::new(Uuid::from_u128(world.sessions.into()));

        let again = world.sign_in_by_password(SessionId::new(Uuid::from_u128(201)));
        assert_eq!(matches!(again, Reply::FactorNeeded { .. }), is_strict);
        assert_eq!([activating, WEAK].map(|id| world.is_live(id)), [true, !is_strict]);

        let by = Actor::SignedIn { principal: MEMBER, session: activating };
        world.execute(by, Action::AccessRequest(Cancel { request })).unwrap();
        assert_eq!(world.is_live(WEAK), !is_strict);
        assert_eq!(
            factor::is_required(
                &world.rows,
                acme(),
                &user::existing(&world.rows, acme(), ANN).unwrap(),
                world.now
            ),
            Ok(false)
        );
    }
}

#[test]
fn administrators_hear_of_an_activation_that_gives_administrative_rights() {
    for (group, expected) in [(ADMINS, vec![ROOT, ANN]), (WIKI, Vec::new())] {
        let mut world = World::new();
        configure_mail(&mut world);
        world.run(just_in_time(group, STAFF));
        world.request(ANN, group).unwrap();

        let mails = outbox::list(&world.rows, acme(), None, usize::MAX).unwrap();
        let about =
            mails.iter().filter(|mail| matches!(mail.content, Content::Notice(Notice::AccessActivated(..))));
        let mut recipients: Vec<_> = about.filter_map(|mail| mail.user).collect();
        recipients.sort();
        assert_eq!(recipients, expected);
    }
}

#[test]
fn an_author_keeps_the_rights_that_she_can_activate() {
    let reset = Action::Link(LinkCommand::CreatePasswordLink { user: HANK });
    let may = |world: &World| Me::of_author(&world.rows, acme(), &MEMBER).unwrap().may(&reset).is_ok();
    let mut world = with_strict_mfa(false);

    assert!(may(&world) && Me::of(&world.rows, acme(), &MEMBER).unwrap().may(&reset).is_err());
    world.run(with_approval(ADMINS));
    assert!(!may(&world));
}

#[test]
fn an_activation_that_ends_early_stays_approved() {
    let mut world = with_strict_mfa(false);
    let request = world.request(ANN, ADMINS).unwrap();
    world.cancel(request).unwrap();

    let stored = world.stored(request);
    assert_eq!((stored.state_at(world.now), stored.removed_at()), (RequestState::Approved, Some(world.now)));
    assert_eq!(stored.is_removed(&world.rows, acme(), world.now.plus(DAY)), Ok(true));
}

#[test]
fn the_reason_stays_as_long_as_the_login_of_a_deleted_user() {
    let mut world = with_strict_mfa(false);
    world.run(DeletionCommand::KeepLogins(true).into());
    let request = world.request(ANN, ADMINS).unwrap();

    world.run(Action::DeleteUser { user: ANN });
    world.clear_up();
    assert_eq!(world.stored(request).reason, "Incident");

    world.run(DeletionCommand::KeepLogins(false).into());
    world.clear_up();
    assert_eq!(world.stored(request).reason, "");
}
