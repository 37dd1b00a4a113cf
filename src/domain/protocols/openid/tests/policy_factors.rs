//! Tests that a stolen password cannot add the factor that an access policy requires.

use super::policies::{HOME, OFFICE, in_browser, outside_office, set_policy, with_office};
use super::*;
use crate::FactorId;
use crate::access_policy::{AccessPolicy, Applications, PolicyState, Requirement};
use crate::factor::{self, FactorCommand, Passkey};
use crate::mail::link::{self, LinkCommand, Purpose};
use crate::mail::outbox::MailCommand;
use crate::mail::server::MailServer;
use crate::session::First;

fn label(text: &str) -> Label {
    Label::parse(text).unwrap()
}

fn with_mail() -> World {
    let mut world = with_office();
    let server = MailServer {
        url: label("smtp://mail.example.com"),
        user: None,
        password: None,
        from: label("conclave@example.com"),
        reply_to: None,
        rate: 10,
    };
    let base = Some(Base::new(label("https://id.example.com")));

    for action in
        [Action::OpenId(OpenIdCommand::SetBase { base }), Action::Mail(MailCommand::SetServer(Some(server)))]
    {
        let command = Command {
            account: AccountId::CLUSTER,
            by: Actor::System,
            origin: Origin::default(),
            expect: Vec::new(),
            action,
        };
        world.rows.apply(Timestamp(world.now), &command).unwrap();
    }
    world
}

fn add_passkey(world: &mut World, address: &str) -> Result<(), Rejection> {
    add_key(world, address, false)
}

fn add_key(world: &mut World, address: &str, is_security_key: bool) -> Result<(), Rejection> {
    let passkey = Passkey {
        credential: vec![1],
        public_key: vec![2],
        host: label("id.example.com"),
        counter: 0,
        is_syncable: false,
        is_backed_up: false,
        transports: Vec::new(),
        aaguid: [0; 16],
        is_security_key,
    };
    let add = FactorCommand::AddPasskey {
        user: user(2),
        factor: FactorId::new(Uuid::from_u128(5)),
        label: label("Laptop"),
        passkey,
    };
    world.execute_from(address, in_browser(), Action::Factor(add)).map(drop)
}

/// Requests an email, and enters its code.
fn enter_code(world: &mut World, address: &str, request: LinkCommand) {
    world.execute_from(address, in_browser(), Action::Link(request)).unwrap();
    let (link, _) = link::newest(&world.rows, account(), user(2), Purpose::Address, Timestamp(world.now))
        .unwrap()
        .unwrap();
    let confirm = LinkCommand::ConfirmAddress { user: user(2), link };
    world.execute_from(address, in_browser(), Action::Link(confirm)).unwrap();
}

fn change_email(world: &mut World, address: &str) {
    let email = Email::parse("other@example.com").unwrap();
    enter_code(world, address, LinkCommand::AskAddress { user: user(2), email, language: None });
}

fn sign_in_takes_code(world: &World, address: &str) -> Result<bool, Rejection> {
    let now = Timestamp(world.now);
    let owner = crate::user::existing(&world.rows, account(), user(2)).unwrap();
    factor::takes_mail_code(&world.rows, account(), &owner, (First::Password, now), address.parse().ok(), now)
}

#[test]
fn without_email_a_first_factor_is_added_only_inside() {
    let mut world = with_office();
    let policy = outside_office(Requirement::TwoFactors);
    world.act(set_policy(AccessPolicy { applications: Applications::NONE, administration: true, ..policy }));

    assert!(matches!(sign_in_takes_code(&world, HOME), Err(Rejection::DeniedByPolicy(_))));
    assert!(matches!(add_passkey(&mut world, HOME), Err(Rejection::DeniedByPolicy(_))));
    assert_eq!(sign_in_takes_code(&world, OFFICE), Ok(false));
    assert_eq!(add_passkey(&mut world, OFFICE), Ok(()));
}

#[test]
fn a_factor_that_the_session_has_not_reached_needs_the_code_outside() {
    for required in [Requirement::TwoFactors, Requirement::Passkey] {
        let mut world = with_mail();
        if required == Requirement::Passkey {
            super::factors::add_app(&mut world, &in_browser(), user(2));
        }
        world.act(set_policy(outside_office(required)));

        assert_eq!(sign_in_takes_code(&world, HOME), Ok(true));
        for is_security_key in [false, true] {
            assert_eq!(add_key(&mut world, HOME, is_security_key), Err(Rejection::AddressUnproven));
        }
        enter_code(&mut world, HOME, LinkCommand::AskStepUpCode { user: user(2), language: None });
        assert_eq!(add_passkey(&mut world, HOME), Ok(()));
    }
}

#[test]
fn a_code_at_an_address_that_was_chosen_outside_proves_nothing() {
    for (address, is_trusted) in [(HOME, false), (OFFICE, true)] {
        let mut world = with_mail();
        world.act(set_policy(outside_office(Requirement::TwoFactors)));
        change_email(&mut world, address);

        assert_eq!(sign_in_takes_code(&world, HOME).is_ok(), is_trusted);
        assert_eq!(add_passkey(&mut world, HOME).is_ok(), is_trusted);
    }
}

#[test]
fn outside_only_a_session_that_satisfies_the_policy_chooses_a_trusted_address() {
    for (required, is_trusted) in [(Requirement::TwoFactors, true), (Requirement::Passkey, false)] {
        let mut world = with_mail();
        super::factors::add_app(&mut world, &in_browser(), user(2));
        world.act(set_policy(outside_office(required)));

        change_email(&mut world, HOME);
        assert_eq!(sign_in_takes_code(&world, HOME).is_ok(), is_trusted);
    }
}

#[test]
fn under_a_policy_a_first_factor_does_not_vouch_for_an_address_from_outside() {
    for (state, is_trusted) in [(PolicyState::Enforced, false), (PolicyState::ReportOnly, true)] {
        let mut world = with_mail();
        let policy = outside_office(Requirement::TwoFactors);
        world.act(set_policy(policy.clone()));
        change_email(&mut world, HOME);

        world.act(set_policy(AccessPolicy { state, ..policy }));
        add_passkey(&mut world, OFFICE).unwrap();
        let accepts = factor::accepts_email_code(&world.rows, account(), user(2), Timestamp(world.now));
        assert_eq!(accepts, Ok(is_trusted));
    }
}
