//! Tests what an activation requires of MFA, who hears of it, and what outlasts it.

use super::first_factors::configure_mail;
use super::*;
use crate::credential::CredentialCommand;
use crate::factor::{self, FactorCommand, TotpSecret, unconfirmed};
use crate::mail::invitation::profile::Profile;
use crate::mail::invitation::{self, Invitation};
use crate::mail::link::LinkCommand;
use crate::role::RoleChanges;
use crate::rows::tables;
use crate::user::UserChanges;
use crate::user::deletion::DeletionCommand;
use crate::{FactorId, level, session};

const INVITED: UserId = UserId::new(Uuid::from_u128(5));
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
fn a_user_who_sends_her_present_address_again_needs_no_confirmation() {
    let mut world = with_strict_mfa(true);
    let email = user::existing(&world.rows, acme(), ANN).unwrap().email;
    world.sign_in_by_password(WEAK);

    let changes = UserChanges { email, ..UserChanges::default() };
    world.send_weakly(Action::UpdateUser { user: ANN, changes }).unwrap();

    assert!(!unconfirmed::is_unconfirmed(&world.rows, acme(), ANN));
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

fn invite(group: GroupId) -> Action {
    let emails = vec![new_user(INVITED).email.unwrap()];
    Action::Link(LinkCommand::invite(emails, Vec::new(), vec![group], None, Profile::default(), None))
}

impl World {
    fn find_invitation(&self) -> Option<Invitation> {
        invitation::find_sent_to(&self.rows, acme(), &new_user(INVITED).email.unwrap(), self.now).unwrap()
    }
}

#[test]
fn an_invitation_outlasts_its_activation_but_not_the_eligibility() {
    for is_eligible in [true, false] {
        let mut world = with_strict_mfa(false);
        configure_mail(&mut world);
        world.request(ANN, ADMINS).unwrap();
        world.send(ANN, invite(ADMINS)).unwrap();
        let id = world.find_invitation().unwrap().id;

        // A later activation does not hide the one that counts.
        for _ in 0..2 {
            let open = store::OpenIndex::Activations.find(&world.rows, acme(), ANN, ADMINS).unwrap();
            world.cancel(open.unwrap().reference).unwrap();
            world.request(ANN, ADMINS).unwrap();
        }
        world.run(leave(ADMINS));
        if !is_eligible {
            world.run(leave(TEAM));
        }

        let accept = LinkCommand::AcceptInvitation { invitation: id, user: new_user(INVITED) };
        assert_eq!(world.execute(Actor::Anonymous, Action::Link(accept)).is_ok(), is_eligible);
        if is_eligible {
            assert_eq!(authority::holds(&world.rows, acme(), &Principal::User(INVITED), "*"), Ok(true));
            assert!(user::find_password(&world.rows, acme(), INVITED).unwrap().is_some());
        }
    }
}

#[test]
fn an_author_keeps_the_rights_of_an_ended_activation_from_their_level_on() {
    let mut world = with_strict_mfa(false);
    let request = world.request(ANN, ADMINS).unwrap();
    let created_at = world.now;
    world.cancel(request).unwrap();

    for (level, has_rights) in [(level::ELIGIBLE_AUTHORS - 1, false), (level::ELIGIBLE_AUTHORS, true)] {
        tables::LEVEL.put(&mut world.rows, &[], &level).unwrap();
        let author = authority::Me::of_author(&world.rows, acme(), &MEMBER, created_at).unwrap();

        assert_eq!(author.holds("*"), Ok(has_rights));
    }
}

#[test]
fn what_her_password_alone_has_created_gets_none_of_her_eligible_rights() {
    const BEN: UserId = UserId::new(Uuid::from_u128(4));
    let mut world = with_strict_mfa(false);
    configure_mail(&mut world);
    let add = [Permission::parse("iam:groups:write").unwrap()].into();
    world.run(Action::UpdateRole {
        role: role("desk"),
        changes: RoleChanges { add, ..RoleChanges::default() },
    });
    world.run(Action::AssignRole { principal: MEMBER, role: role("desk") });
    let earlier = world.request(ANN, ADMINS).unwrap();
    world.cancel(earlier).unwrap();

    world.send(ANN, invite(WIKI)).unwrap();
    world.send(ANN, Action::CreateUser(new_user(BEN))).unwrap();
    world.run(Action::Group(GroupCommand::AddMember { group: WIKI, member: Principal::User(BEN) }));
    world.run(Action::Group(GroupCommand::AddGroup { group: ADMINS, member: WIKI }));

    assert_eq!(world.find_invitation(), None);
    assert!(user::find_password(&world.rows, acme(), BEN).unwrap().is_none());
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
