//! Tests second factors in browser sessions, and what applications learn about them.

use super::*;
use crate::factor::{FactorCommand, Passkey, TotpSecret, check_email_code};
use crate::mail::ConfirmedEmail;
use crate::openid::session::Factor::{self, Password, Totp};
use crate::rows::is_row;
use crate::session::{Factors, First, NewFactor, NewKind, Second, UsedPasskey};
use crate::{FactorId, Rows as _};

fn phone() -> FactorId {
    FactorId::new(Uuid::from_u128(1))
}

/// Adds an authenticator app for the user.
pub(super) fn add_app(world: &mut World, by: &Actor, user: UserId) {
    let (factor, label, secret) = (phone(), labels(&["Phone"]).remove(0), TotpSecret::new([7; 20]));
    let add = FactorCommand::AddTotp { user, factor, label, secret };
    for command in [add, FactorCommand::ConfirmTotp { user, factor, step: 1 }] {
        world.execute(by.clone(), Action::Factor(command)).unwrap();
    }
}

/// Executes the command, which requests a code, and repeats it with a code.
pub(super) fn sign_in(
    world: &mut World,
    new: NewSession,
    step: u64,
    order: fn(NewSession) -> Action,
) -> Action {
    let reply = world.execute(Actor::Anonymous, order(new.clone())).unwrap();
    let Reply::FactorNeeded { user, epoch } = reply else { panic!("{reply:?}") };
    let second = Second::Totp { factor: phone(), step };
    let (proven_at, first) = (Timestamp(world.now), First::Password);
    let proof = Proof::Factors(Factors { user, epoch, proven_at, second, first });
    let action = order(NewSession { proof, ..new });
    assert!(is_opened(&world.execute(Actor::Anonymous, action.clone())));
    action
}

#[test]
fn sessions_know_what_their_user_showed() {
    let mut world = World::new(Vec::new());
    world.sign_in(2, 1);
    world.redeem(&world.code(10, 1, &["openid"])).unwrap();
    add_app(&mut world, &Actor::System, user(2));

    // The browser keeps its session. An application that signs in from now on learns the additional factor.
    let new = world.new_browser(2, 3, 3);
    let in_browser = sign_in(&mut world, new, 2, |new| {
        Action::OpenId(OpenIdCommand::SignInBrowser { before: session(1), new })
    });
    world.redeem(&world.code(11, 1, &["openid"])).unwrap();
    let program = Program {
        session: session(20),
        client: orders(),
        subject: Some(session(11)),
        key: None,
        scopes: Vec::new(),
        resources: Vec::new(),
        access: Lifetime::from_secs(60),
    };
    world.system(OpenIdCommand::OpenProgram(program)).unwrap();
    let new = NewSession { grant: Grant::native(Lifetime::from_secs(60)), ..world.new_browser(2, 5, 5) };
    let native = sign_in(&mut world, new, 3, Action::OpenSession);
    for (id, shown) in [(1, true), (5, true), (10, false), (11, true), (20, true)] {
        let factors = session::factors(&world.rows, account(), session(id)).unwrap();
        assert_eq!(factors, if shown { vec![Password, Totp] } else { vec![Password] }, "{id}");
    }

    // Nodes of the previous release know neither the proof nor the row.
    assert_eq!((in_browser.level(), native.level()), (level::FACTORS, level::FACTORS));
    let key = tables::SESSION_PROOF.key(account(), session(1).uuid().as_bytes());
    let (below, value) = (&key[1 + AccountId::DIGITS..], &world.rows.rows[&key].value);
    assert!(is_row(below, value, level::FACTORS) && !is_row(below, value, level::OPENID));
}

#[test]
fn to_add_a_factor_is_no_new_sign_in() {
    let mut world = World::new(Vec::new());
    world.sign_in(2, 1);
    let browser = sessions::find(&world.rows, account(), session(1)).unwrap().unwrap().value;
    let by = Actor::SignedIn { principal: browser.principal, session: browser.id };
    add_app(&mut world, &by, user(2));
    assert_eq!(session::factors(&world.rows, account(), browser.id), Ok(vec![Password, Totp]));
    assert_eq!(session::authenticated_at(&world.rows, account(), &browser), Ok(browser.opened_at));
}

/// Signs in with this proof, in a browser that has session 1.
fn go_on(world: &mut World, proof: Proof, secret: u8) -> Result<Reply, Rejection> {
    let new = NewSession { proof, ..world.new_browser(2, 3, secret) };
    world.execute(Actor::Anonymous, Action::OpenId(OpenIdCommand::SignInBrowser { before: session(1), new }))
}

/// Adds a passkey for `id.example.com` to the user.
fn add_passkey(world: &mut World) {
    let passkey = Passkey {
        credential: vec![1; 16],
        public_key: vec![2; 77],
        host: labels(&["id.example.com"]).remove(0),
        counter: 0,
        is_syncable: true,
        is_backed_up: true,
        transports: Vec::new(),
        aaguid: [0; 16],
        is_security_key: false,
    };
    let (factor, label) = (phone(), labels(&["Laptop"]).remove(0));
    let add = FactorCommand::AddPasskey { user: user(2), factor, label, passkey };
    world.execute(Actor::System, Action::Factor(add)).unwrap();
}

#[test]
fn an_operator_hears_how_many_passkeys_another_address_ends() {
    let mut world = World::new(Vec::new());
    add_passkey(&mut world);
    let at = |address: &str, domain: Option<&str>| {
        let passkey_domain = domain.map(|domain| labels(&[domain]).remove(0));
        Base { passkey_domain, ..Base::new(labels(&[address]).remove(0)) }
    };
    let now = at("https://id.example.com", None);
    for (after, lost) in [
        (Some(at("https://ID.example.com:8443", None)), 0),
        (Some(at("https://login.example.com", None)), 1),
        (Some(at("https://id.example.com", Some("example.com"))), 1),
        (None, 1),
    ] {
        assert_eq!(passkeys_lost(&world.rows, &now, after.as_ref()), Ok(lost), "{after:?}");
    }
    let elsewhere = at("https://login.example.com", None);
    assert_eq!(passkeys_lost(&world.rows, &elsewhere, None), Ok(0), "it was of no use there");
}

#[test]
fn a_passkey_signs_in_once_also_where_the_browser_keeps_its_session() {
    let mut world = World::new(Vec::new());
    world.sign_in(2, 1);
    add_passkey(&mut world);

    let used = UsedPasskey { factor: phone(), counter: 0, is_backed_up: true, is_verified: true };
    let proof = Proof::Passkey { user: user(2), used };
    assert!(is_opened(&go_on(&mut world, proof.clone(), 3)) && world.is_live(1) && !world.is_live(3));
    assert_eq!(session::factors(&world.rows, account(), session(1)), Ok(vec![Factor::Passkey]));
    assert_eq!(go_on(&mut world, proof.clone(), 4), Err(Rejection::IdTaken));
    // An attacker who copied the request does not have the browser session.
    let elsewhere = Action::OpenSession(NewSession { proof, ..world.new_browser(2, 3, 5) });
    assert_eq!(world.execute(Actor::Anonymous, elsewhere), Err(Rejection::IdTaken));
}

#[test]
fn a_first_app_ends_all_sessions_but_that_of_the_browser_that_adds_it_while_signing_in() {
    let mut world = World::new(Vec::new());
    world.sign_in(2, 1);
    world.sign_in(2, 2);
    let new = NewFactor {
        user: user(2),
        epoch: 0,
        proven_at: Timestamp(world.now),
        factor: phone(),
        label: labels(&["Phone"]).remove(0),
        kind: NewKind::Totp { secret: TotpSecret::new([7; 20]), step: 1 },
        first: First::Password,
        mail: None,
    };
    let reply = go_on(&mut world, Proof::NewFactor(Box::new(new)), 3);
    assert!(is_opened(&reply) && world.is_live(1) && !world.is_live(2));
    assert_eq!(session::factors(&world.rows, account(), session(1)), Ok(vec![Password, Totp]));
}

#[test]
fn a_sign_in_is_new_for_less_than_ten_minutes() {
    let mut world = World::new(Vec::new());
    world.sign_in(2, 1);

    for (age, is_new) in [(600 * SECOND - 1, true), (600 * SECOND, false)] {
        let now = Timestamp(world.now + age);
        assert_eq!(crate::factor::is_new_sign_in(&world.rows, account(), session(1), now), Ok(is_new));
    }
}

#[test]
fn a_password_stands_for_the_link_of_an_invitation_only_if_both_came_with_the_user() {
    type Change = fn(&mut World, &mut ConfirmedEmail);
    let changes: [(Change, bool); 4] = [
        (|_, _| {}, true),
        (|_, confirmed| confirmed.at = Timestamp(confirmed.at.0 + 1), false),
        (
            |world, _| world.rows.put(&tables::TRUSTED_EMAIL.key(account(), user(2).uuid().as_bytes()), b""),
            false,
        ),
        (
            |world, _| tables::LEVEL.put(&mut world.rows, &[], &(crate::level::FIRST_PASSKEYS - 1)).unwrap(),
            false,
        ),
    ];

    for (number, (change, is_proved)) in changes.into_iter().enumerate() {
        let mut world = World::new(Vec::new());
        world.sign_in(2, 1);
        let ann = crate::user::existing(&world.rows, account(), user(2)).unwrap();
        let mut confirmed = ConfirmedEmail { email: ann.email.unwrap(), at: ann.created_at, session: None };
        change(&mut world, &mut confirmed);

        let key = *user(2).uuid().as_bytes();
        world.rows.revision = tables::PASSWORD.revision(&world.rows, account(), &key).unwrap();
        tables::CONFIRMED_EMAIL.put(&mut world.rows, account(), &key, &confirmed).unwrap();

        let checked = check_email_code(&world.rows, account(), (user(2), session(1)), Timestamp(world.now));
        assert_eq!(checked.is_ok(), is_proved, "{number}");
    }
}
