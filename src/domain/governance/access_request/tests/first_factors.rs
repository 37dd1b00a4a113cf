//! Tests that a stolen password cannot add the factor that an activation requires.

use super::*;
use crate::factor;
use crate::mail::server::MailServer;
use crate::openid::Base;
use crate::openid::assurance::Assurance;
use crate::session::First;

const BEN: UserId = UserId::new(Uuid::from_u128(4));

pub(super) fn configure_mail(world: &mut World) {
    let text = Label::parse("https://id.example.com").unwrap();
    let server = MailServer {
        url: text.clone(),
        user: None,
        password: None,
        from: text.clone(),
        reply_to: None,
        rate: 1,
    };
    tables::MAIL_SERVER.put(&mut world.rows, &[], &server).unwrap();
    tables::OPENID_BASE.put(&mut world.rows, &[], &Base::new(text)).unwrap();
}

fn takes_code_at_sign_in(world: &World, id: UserId) -> Result<bool, Rejection> {
    let found = user::existing(&world.rows, acme(), id).unwrap();
    factor::takes_mail_code(&world.rows, acme(), &found, (First::Password, world.now), None, world.now)
}

#[test]
fn an_eligible_user_proves_even_an_unverified_address() {
    let mut world = World::new();
    world.run(just_in_time(ADMINS, STAFF));
    assert_eq!(takes_code_at_sign_in(&world, ANN), Ok(false));

    configure_mail(&mut world);
    assert_eq!(takes_code_at_sign_in(&world, ANN), Ok(true));
    assert_eq!(takes_code_at_sign_in(&world, HANK), Ok(false));

    let without_mfa = (ANN, SessionId::new(Uuid::nil()));
    let added =
        factor::check_policies(&world.rows, acme(), without_mfa, None, Assurance::TwoFactors, world.now);
    assert_eq!(added, Err(Rejection::AddressUnproven));
}

#[test]
fn an_address_that_the_password_has_chosen_proves_nothing() {
    let mut world = World::new();
    world.run(just_in_time(ADMINS, STAFF));
    configure_mail(&mut world);
    assert_eq!(factor::is_address_guarded(&world.rows, acme(), ANN), Ok(true));

    let former = factor::TrustedEmail::only(Email::parse("former@example.com").ok());
    tables::TRUSTED_EMAIL.put(&mut world.rows, acme(), ANN.uuid().as_bytes(), &former).unwrap();
    assert!(matches!(takes_code_at_sign_in(&world, ANN), Err(Rejection::Forbidden(_))));
}

/// Ben is eligible. He has a username, so he can remove his address.
fn with_ben() -> World {
    let mut world = World::new();
    let name = Some(crate::UserName::parse("ben").unwrap());
    world.run(Action::CreateUser(NewUser { name, ..new_user(BEN) }));
    world.run(Action::Group(GroupCommand::AddMember { group: TEAM, member: Principal::User(BEN) }));
    world.run(just_in_time(ADMINS, STAFF));
    configure_mail(&mut world);
    world
}

#[test]
fn removing_the_address_does_not_spare_the_code() {
    let mut world = with_ben();

    world.send(BEN, Action::RemoveLogin { user: BEN, login: user::Login::Email }).unwrap();
    assert!(factor::needs_assigned_address(&takes_code_at_sign_in(&world, BEN).unwrap_err()));
    assert!(!factor::needs_assigned_address(&decision::own_request()));
}

#[test]
fn removing_an_untrusted_address_does_not_make_it_trusted() {
    let mut world = with_ben();
    let former = factor::TrustedEmail::only(Email::parse("former@example.com").ok());
    tables::TRUSTED_EMAIL.put(&mut world.rows, acme(), BEN.uuid().as_bytes(), &former).unwrap();
    let with_address = user::existing(&world.rows, acme(), BEN).unwrap();

    world.send(BEN, Action::RemoveLogin { user: BEN, login: user::Login::Email }).unwrap();
    assert_eq!(factor::is_address_trusted(&world.rows, acme(), &with_address), Ok(false));
}

#[test]
fn a_temporary_member_needs_the_code_too() {
    let mut world = World::new();
    world.run(just_in_time(ADMINS, STAFF));
    world.run(join(ADMINS, Some(world.now.plus(HOUR))));
    configure_mail(&mut world);
    assert_eq!(takes_code_at_sign_in(&world, ANN), Ok(true));
}
