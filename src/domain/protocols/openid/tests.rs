//! Tests the rules of the OpenID Provider with commands in log order.

mod alerts;
mod claims;
mod clients;
mod factors;
mod failures;
mod hooks;
mod impact;
mod lapses;
mod leases;
mod logouts;
mod offboarding;
mod optimistic;
mod own_pages;
mod policies;
mod policy_factors;
mod revocations;
mod saml;
mod session_limits;
mod shared_sessions;
mod subjects;
mod tokens;

use uuid::Uuid;

use super::client::{Client, ClientType};
use super::*;
use crate::account::{NewAccount, Reopening};
use crate::key::{KeyAlgorithm, NewSigningKey};
use crate::service::{NewApiKey, NewServiceAccount};
use crate::session::{Grant, NewRefresh, Proof, RefreshHash, Succession, TokenProfile};
use crate::testing::MemoryRows;
use crate::user::{NewUser, UserChanges};
use crate::{
    Action, Actor, ApiKeyId, Command, Email, Lifetime, Origin, PasswordHash, Permission, Sealed, ServiceId,
    UserId, UserName, session as sessions,
};

const SECOND: u64 = 1_000;

struct World {
    rows: MemoryRows,
    now: u64,
}

fn account() -> AccountId {
    AccountId::parse("123456789012").unwrap()
}

fn user(number: u128) -> UserId {
    UserId::new(Uuid::from_u128(number))
}

fn session(number: u128) -> SessionId {
    SessionId::new(Uuid::from_u128(number))
}

fn hash(number: u8) -> SecretHash {
    SecretHash::new([number; 32])
}

/// A refresh token. Numbers with the same last digit belong to the same session.
fn token(number: u8) -> RefreshHash {
    RefreshHash { whole: hash(number), family: hash(200 + number % 10) }
}

fn labels(texts: &[&str]) -> Vec<Label> {
    texts.iter().map(|text| Label::parse(text).unwrap()).collect()
}

fn orders() -> ClientId {
    ClientId::parse("orders").unwrap()
}

fn new_user(number: u128) -> NewUser {
    NewUser {
        id: user(number),
        name: Some(UserName::parse(&format!("user-{number}")).unwrap()),
        email: Some(Email::parse(&format!("user-{number}@example.com")).unwrap()),
        first_name: None,
        last_name: None,
        password: PasswordHash::new("hash".to_owned()),
        roles: Vec::new(),
    }
}

impl World {
    /// An account with two users, 1 (root) and 2, and the client `orders`.
    fn new(settings: Vec<ClientSetting>) -> Self {
        let mut world = Self { rows: MemoryRows::default(), now: 1_000_000_000 };
        let key = NewSigningKey {
            id: "kid".to_owned(),
            algorithm: KeyAlgorithm::EdDsa,
            public: Vec::new(),
            private: Sealed::new(Vec::new()),
        };
        world
            .execute(Actor::Anonymous, Action::CreateAccount(NewAccount { root: new_user(1), key }))
            .unwrap();
        world.execute(Actor::System, Action::CreateUser(new_user(2))).unwrap();
        world.system(OpenIdCommand::CreateClient(new_client(settings))).unwrap();
        world
    }

    fn execute(&mut self, by: Actor, action: Action) -> Result<Reply, Rejection> {
        self.now += 1;
        let command =
            Command { account: account(), by, origin: Origin::default(), expect: Vec::new(), action };
        self.rows.apply(Timestamp(self.now), &command)
    }

    fn system(&mut self, command: OpenIdCommand) -> Result<Reply, Rejection> {
        self.execute(Actor::System, Action::OpenId(command))
    }

    fn by(&mut self, who: u128, browser: u128, command: OpenIdCommand) -> Result<Reply, Rejection> {
        let by = Actor::SignedIn { principal: Principal::User(user(who)), session: session(browser) };
        self.execute(by, Action::OpenId(command))
    }

    fn new_browser(&self, who: u128, id: u128, secret: u8) -> NewSession {
        let revision =
            crate::user::find_password(&self.rows, account(), user(who)).unwrap().unwrap().revision;
        NewSession {
            id: session(id),
            proof: Proof::Password { user: user(who), revision },
            refresh: NewRefresh::Fixed(hash(secret)),
            lifetime: Lifetime::from_secs(3_600),
            grant: Grant { profile: TokenProfile::Browser, ..Grant::native(Lifetime::from_secs(60)) },
        }
    }

    /// Signs in a user. The session and its secret have the same number.
    fn sign_in(&mut self, who: u128, id: u8) {
        let new = self.new_browser(who, id.into(), id);
        self.execute(Actor::Anonymous, Action::OpenSession(new)).unwrap();
    }

    fn code(&self, id: u8, browser: u128, scopes: &[&str]) -> Redemption {
        Redemption {
            session: session(id.into()),
            client: orders(),
            browser: session(browser),
            redirect_uri: None,
            scopes: labels(scopes),
            resources: Vec::new(),
            expires_at: Timestamp(self.now).plus(session::CODE_LIFETIME),
            key: None,
            refresh: NewRefresh::Family(token(id)),
            lifetime: Lifetime::from_secs(7_200),
            access: Lifetime::from_secs(60),
        }
    }

    fn redeem(&mut self, code: &Redemption) -> Result<Reply, Rejection> {
        self.system(OpenIdCommand::RedeemCode(code.clone()))
    }

    /// Exchanges a refresh token after `after` seconds.
    fn refresh(&mut self, after: u64, presented: u8, next: u8) -> Result<Reply, Rejection> {
        self.now += after * SECOND;
        let succession = Succession { presented: token(presented), next: hash(next) };
        self.execute(Actor::System, Action::ContinueSession(succession))
    }

    fn is_live(&self, id: u128) -> bool {
        sessions::live(&self.rows, account(), session(id), Timestamp(self.now)).is_ok()
    }
}

fn new_client(settings: Vec<ClientSetting>) -> NewClient {
    let name = ClientSetting::Name(Label::parse("Orders").unwrap());
    let settings = [vec![name], settings].concat();
    NewClient { id: orders(), client_type: ClientType::Confidential, settings, secret: None }
}

fn is_opened(reply: &Result<Reply, Rejection>) -> bool {
    matches!(reply, Ok(Reply::SessionOpened { .. }))
}

#[test]
fn a_code_opens_one_session_and_a_late_second_use_ends_it() {
    let mut world = World::new(Vec::new());
    world.sign_in(2, 1);
    let code = world.code(10, 1, &["openid"]);
    assert!(is_opened(&world.redeem(&code)));
    world.now += 4 * SECOND;
    // Each redemption generates a new refresh token.
    let again = Redemption { refresh: NewRefresh::Family(token(20)), ..code };
    assert_eq!(world.redeem(&again), Err(Rejection::BadCredentials));
    assert!(world.is_live(10));
    world.now += 2 * SECOND;
    assert_eq!(world.redeem(&again), Ok(Reply::ReuseEndedSession { session: session(10) }));
    assert!(!world.is_live(10) && world.is_live(1));
    assert_eq!(world.redeem(&again), Err(Rejection::BadCredentials));

    let late = world.code(11, 1, &["openid"]);
    world.now += 61 * SECOND;
    assert_eq!(world.redeem(&late), Err(Rejection::BadCredentials));
    let mut of_no_browser = world.code(12, 10, &["openid"]);
    assert_eq!(world.redeem(&of_no_browser), Err(Rejection::BadCredentials));
    of_no_browser.browser = session(99);
    assert_eq!(world.redeem(&of_no_browser), Err(Rejection::BadCredentials));
}

#[test]
fn a_session_of_an_application_ends_with_what_it_stands_on() {
    type End = fn(&mut World);
    let ends: [(&str, End, [bool; 2]); 6] = [
        (
            "signed out of the browser",
            |world| {
                world.execute(Actor::System, Action::EndSession { session: session(1) }).unwrap();
            },
            [false, true],
        ),
        (
            "client switched off",
            |world| {
                let settings = vec![ClientSetting::IsEnabled(false)];
                world.system(OpenIdCommand::UpdateClient { client: orders(), settings }).unwrap();
            },
            [false, false],
        ),
        (
            "client deleted, and its id taken by another",
            |world| {
                world.system(OpenIdCommand::DeleteClient { client: orders() }).unwrap();
                world.system(OpenIdCommand::CreateClient(new_client(Vec::new()))).unwrap();
            },
            [false, false],
        ),
        (
            "disconnected by the user",
            |world| {
                world.by(2, 1, OpenIdCommand::Disconnect { client: orders() }).unwrap();
            },
            [false, false],
        ),
        (
            "all sessions of the user ended",
            |world| {
                let principal = Principal::User(user(2));
                world.execute(Actor::System, Action::EndSessions { principal, except: None }).unwrap();
            },
            [false, false],
        ),
        (
            "disconnected by somebody else",
            |world| {
                world.sign_in(1, 2);
                world.by(1, 2, OpenIdCommand::Disconnect { client: orders() }).unwrap();
            },
            [true, true],
        ),
    ];
    for (what, end, expected) in ends {
        let mut world = World::new(Vec::new());
        world.sign_in(2, 1);
        let codes = [world.code(10, 1, &["openid"]), world.code(11, 1, &["openid", session::OFFLINE_ACCESS])];
        for code in codes {
            assert!(is_opened(&world.redeem(&code)));
        }
        end(&mut world);
        assert_eq!([world.is_live(10), world.is_live(11)], expected, "{what}");
    }
}

#[test]
fn a_client_that_asks_gets_what_its_user_allows_as_long_as_it_is_allowed() {
    let mut world = World::new(vec![ClientSetting::AsksConsent(true)]);
    world.sign_in(2, 1);
    let code = world.code(10, 1, &["openid", "email"]);
    let allow = |scopes: &[&str]| OpenIdCommand::GiveConsent {
        client: orders(),
        client_name: Label::parse("Orders").unwrap(),
        scopes: labels(scopes),
        resources: Vec::new(),
    };
    assert_eq!(world.redeem(&code), Err(Rejection::BadCredentials));
    world.by(2, 1, allow(&["openid"])).unwrap();
    assert_eq!(world.redeem(&code), Err(Rejection::BadCredentials));
    world.by(2, 1, allow(&["email"])).unwrap();
    assert_eq!(world.by(2, 1, allow(&["openid", "email"])), Ok(Reply::Changed(false)));
    assert!(is_opened(&world.redeem(&code)));
    world.by(2, 1, OpenIdCommand::Disconnect { client: orders() }).unwrap();
    assert!(!world.is_live(10));
    assert!(consent::list(&world.rows, account(), user(2)).unwrap().is_empty());
    // A new client with the same id must not inherit the consent.
    world.by(2, 1, allow(&["openid", "email"])).unwrap();
    world.system(OpenIdCommand::DeleteClient { client: orders() }).unwrap();
    world.system(OpenIdCommand::CreateClient(new_client(vec![ClientSetting::AsksConsent(true)]))).unwrap();
    assert_eq!(world.redeem(&world.code(11, 1, &["openid"])), Err(Rejection::BadCredentials));
    assert!(consent::connected(&world.rows, account(), user(2), Timestamp(world.now)).unwrap().is_empty());
}

#[test]
fn whoever_signs_in_again_keeps_the_session_and_nobody_else_does() {
    let mut world = World::new(Vec::new());
    world.sign_in(2, 1);
    assert!(is_opened(&world.redeem(&world.code(10, 1, &["openid"]))));
    let again = |world: &mut World, who, id: u8| {
        let new = world.new_browser(who, id.into(), id);
        world.now += SECOND;
        let action = Action::OpenId(OpenIdCommand::SignInBrowser { before: session(1), new });
        let reply = world.execute(Actor::Anonymous, action).unwrap();
        let Reply::SessionOpened { session, .. } = reply else { panic!("{reply:?}") };
        session
    };
    let found = |world: &World, secret| {
        let secret = RefreshHash { whole: hash(secret), family: hash(secret) };
        sessions::find_by_refresh(&world.rows, account(), &secret, Timestamp(world.now))
            .map(|live| live.session.id)
    };
    assert_eq!(again(&mut world, 2, 3), session(1));
    assert_eq!((found(&world, 3), found(&world, 1)), (Ok(session(1)), Err(Rejection::BadRefreshToken)));
    let browser = sessions::find(&world.rows, account(), session(1)).unwrap().unwrap().value;
    let proven = session::authenticated_at(&world.rows, account(), &browser).unwrap();
    assert!(browser.opened_at < proven && world.is_live(10));
    assert_eq!(again(&mut world, 1, 4), session(4));
    assert!(!world.is_live(1) && !world.is_live(10) && world.is_live(4));
}

#[test]
fn a_lost_answer_to_a_refresh_is_given_again_for_a_while() {
    let mut world = World::new(Vec::new());
    world.sign_in(2, 1);
    world.redeem(&world.code(10, 1, &["openid"])).unwrap();
    assert!(is_opened(&world.refresh(0, 10, 20)));
    assert!(is_opened(&world.refresh(20, 10, 20)));
    assert!(is_opened(&world.refresh(0, 20, 30)));
    assert!(is_opened(&world.refresh(5, 10, 20)));
    // Neither a retry nor a later rotation extends the time.
    assert_eq!(world.refresh(5, 10, 20), Ok(Reply::ReuseEndedSession { session: session(10) }));

    world.redeem(&world.code(11, 1, &["openid"])).unwrap();
    assert!(is_opened(&world.refresh(0, 11, 21)));
    assert_eq!(world.refresh(31, 11, 21), Ok(Reply::ReuseEndedSession { session: session(11) }));
}

#[test]
fn a_device_that_lost_the_answer_gets_it_again_until_it_goes_on() {
    let mut world = World::new(Vec::new());
    world.sign_in(2, 1);
    // The refresh token is derived from the device code, so each attempt sends the same one.
    let device = world.code(10, 1, &["openid"]);
    assert!(is_opened(&world.redeem(&device)));
    world.now += 20 * SECOND;
    assert!(is_opened(&world.redeem(&device)));
    assert!(is_opened(&world.refresh(0, 10, 20)));
    assert_eq!(world.redeem(&device), Ok(Reply::ReuseEndedSession { session: session(10) }));
    assert!(!is_opened(&world.redeem(&device)));
}

#[test]
fn a_device_waits_for_its_user() {
    let mut world = World::new(Vec::new());
    world.sign_in(2, 1);
    let new = |code| {
        OpenIdCommand::RequestDevice(NewDeviceRequest {
            code: hash(code),
            client: orders(),
            client_name: Label::parse("Orders").unwrap(),
            scopes: labels(&["openid"]),
            resources: Vec::new(),
            address: None,
        })
    };
    let answer = |world: &World, code| {
        device::find(&world.rows, account(), &hash(code), Timestamp(world.now)).unwrap().map(|it| it.answer)
    };
    world.system(new(1)).unwrap();
    assert_eq!(world.system(new(1)), Err(Rejection::IdTaken));
    assert_eq!(answer(&world, 1), Some(device::DeviceAnswer::Awaited));
    let decide = |code, is_allowed| OpenIdCommand::DecideDevice { code: hash(code), is_allowed };
    world.by(2, 1, decide(1, true)).unwrap();
    assert_eq!(world.by(2, 1, decide(1, false)), Ok(Reply::Changed(false)));
    assert_eq!(answer(&world, 1), Some(device::DeviceAnswer::Allowed { browser: session(1) }));
    assert!(matches!(world.by(2, 1, decide(9, true)), Err(Rejection::NotFound(_))));
    world.now += 15 * 60 * SECOND;
    assert_eq!(answer(&world, 1), None);
    // A new request deletes the expired one.
    let prefix = tables::DEVICE.key(account(), &[]);
    world.system(new(0)).unwrap();
    assert_eq!(world.rows.rows.keys().filter(|key| key.starts_with(&prefix)).count(), 1);
}

#[test]
fn a_token_that_is_exchanged_ends_with_the_one_before() {
    let mut world = World::new(Vec::new());
    world.sign_in(2, 1);
    world.redeem(&world.code(10, 1, &["openid"])).unwrap();
    let program = Program {
        session: session(20),
        client: orders(),
        subject: Some(session(10)),
        key: None,
        scopes: Vec::new(),
        resources: Vec::new(),
        access: Lifetime::from_secs(60),
    };
    let opened = world.system(OpenIdCommand::OpenProgram(program.clone())).unwrap();
    assert!(matches!(opened, Reply::SessionOpened { principal: Principal::User(who), .. } if who == user(2)));
    assert!(world.is_live(20));
    world.execute(Actor::System, Action::EndSession { session: session(10) }).unwrap();
    assert!(!world.is_live(20));
    let late = OpenIdCommand::OpenProgram(Program { session: session(21), ..program });
    assert_eq!(world.system(late), Err(Rejection::BadCredentials));
}

#[test]
fn two_apis_that_exchange_tokens_in_a_circle_come_to_an_end() {
    let mut world = World::new(Vec::new());
    world.sign_in(2, 1);
    world.redeem(&world.code(10, 1, &["openid"])).unwrap();
    let exchange = |id: u128| {
        OpenIdCommand::OpenProgram(Program {
            session: session(id + 1),
            client: orders(),
            subject: Some(session(id)),
            key: None,
            scopes: Vec::new(),
            resources: Vec::new(),
            access: Lifetime::from_secs(60),
        })
    };
    let count = (10..100).take_while(|id| world.system(exchange(*id)).is_ok()).count();
    assert_eq!(count, 8);
    assert!(world.is_live(18) && !world.is_live(19));
    assert!(matches!(world.system(exchange(18)), Err(Rejection::LimitReached { .. })));
}

#[test]
fn programs_that_register_anew_do_not_fill_the_list() {
    let mut world = World::new(Vec::new());
    let anywhere = vec![OpenIdSetting::DocumentHosts(labels(&["*"]))];
    world.system(OpenIdCommand::ChangeSettings(anywhere)).unwrap();
    world.sign_in(2, 1);
    for number in 0..205 {
        let client = ClientId::of_document(&format!("{number:03}")).unwrap();
        let client_name = Label::parse("Editor").unwrap();
        let (scopes, resources) = (labels(&["openid"]), Vec::new());
        let allow = OpenIdCommand::GiveConsent { client, client_name, scopes, resources };
        world.by(2, 1, allow).unwrap();
    }
    let left = consent::list(&world.rows, account(), user(2)).unwrap();
    assert_eq!(left.len(), 200);
    assert!(left.iter().any(|(client, _)| client.as_str() == "doc_204"));
}

#[test]
fn an_address_that_its_user_wrote_is_not_verified() {
    let mut world = World::new(Vec::new());
    let settings = vec![OpenIdSetting::VouchesForEmails(true)];
    let is_verified = |world: &World, who| {
        let user = crate::user::find(&world.rows, account(), user(who)).unwrap().unwrap().value;
        email::is_verified(&world.rows, account(), &user).unwrap()
    };
    assert!(!is_verified(&world, 2));
    world.system(OpenIdCommand::ChangeSettings(settings)).unwrap();
    // The root user entered its own address when it opened the account, so that address is not verified.
    assert!(is_verified(&world, 2) && !is_verified(&world, 1));
    world.sign_in(2, 2);
    let change = |address: &str| {
        let changes = UserChanges { email: Some(Email::parse(address).unwrap()), ..UserChanges::default() };
        Action::UpdateUser { user: user(2), changes }
    };
    let own = Actor::SignedIn { principal: Principal::User(user(2)), session: session(2) };
    world.execute(own, change("victim@example.com")).unwrap();
    assert!(!is_verified(&world, 2));
    world.execute(Actor::System, change("right@example.com")).unwrap();
    assert!(is_verified(&world, 2));
    // A reopened account has the same data as before.
    world.execute(Actor::System, Action::DeleteUser { user: user(1) }).unwrap();
    let reopening = Reopening { email: None, password: None };
    world.execute(Actor::System, Action::ReopenAccount(reopening)).unwrap();
    assert!(!is_verified(&world, 1));
}
