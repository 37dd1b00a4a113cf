//! Tests that what a client's settings have rejected stays rejected, and what applications add to the guards of users.

use super::logouts::{signed_in, target};
use super::*;
use crate::credential::{Basis, Lapse};
use crate::delegation::DelegationCommand;
use crate::factor::{FactorCommand, TotpSecret};
use crate::ldap::app_password::{self, NewAppPassword};
use crate::ldap::{LdapChanges, LdapCommand};
use crate::openid::access::AccessChanges;
use crate::openid::assurance::Assurance;
use crate::openid::mapping::{Mapping, Source};
use crate::openid::options::ClientOption;
use crate::openid::proxy::ProxyChanges;
use crate::role::NewRole;
use crate::rows::tables;
use crate::sign_in::SignInSetting;
use crate::user::UserCommand;
use crate::user::attributes::Attributes;
use crate::{AppPasswordId, FactorId, RoleName, level};

const OFFLINE: &[&str] = &["openid", session::OFFLINE_ACCESS];
const WIKI: &str = "https://wiki.example.com";

fn label(text: &str) -> Label {
    Label::parse(text).unwrap()
}

fn everyone() -> ClientOption {
    ClientOption::Access(Some(AccessChanges { everyone: Some(true), ..AccessChanges::default() }))
}

fn proxy(origins: &[&str], seconds: u64) -> ClientOption {
    let session = Some(Lifetime::from_secs(seconds));
    ClientOption::Proxy(Some(ProxyChanges { origins: Some(labels(origins)), public_paths: None, session }))
}

fn signed(who: u128, browser: u128) -> Actor {
    Actor::SignedIn { principal: Principal::User(user(who)), session: session(browser) }
}

impl World {
    fn set(&mut self, setting: ClientSetting) {
        self.system(OpenIdCommand::UpdateClient { client: orders(), settings: vec![setting] }).unwrap();
    }

    fn set_option(&mut self, option: ClientOption) {
        self.set(ClientSetting::Option(option));
    }

    fn accepts_cookie(&self, issued_at: u64) -> bool {
        let settings = proxy::of(&self.rows, account(), &orders()).unwrap().unwrap();
        let issued = (WIKI, Timestamp(issued_at));
        proxy::accepts_cookie(&self.rows, account(), (&orders(), &settings), issued, Timestamp(self.now))
            .unwrap()
    }

    fn set_level(&mut self, level: u32) {
        tables::LEVEL.put(&mut self.rows, &[], &level).unwrap();
    }

    /// User 2 creates one in a new session without MFA.
    fn with_app_password() -> (Self, AppPasswordId) {
        let ldap = ClientOption::Ldap(Some(LdapChanges::default()));
        let mut world = Self::new([everyone(), ldap].map(ClientSetting::Option).into());
        world.sign_in(2, 1);

        let id = AppPasswordId::new(Uuid::from_u128(1));
        let new =
            NewAppPassword { user: user(2), id, client: orders(), label: label("Phone"), hash: hash(9) };
        world.execute(signed(2, 1), Action::Ldap(LdapCommand::CreateAppPassword(new))).unwrap();
        (world, id)
    }

    fn add_authenticator_app(&mut self, who: u128, browser: u128) {
        let (user, factor) = (user(who), FactorId::new(Uuid::from_u128(1)));
        let add =
            FactorCommand::AddTotp { user, factor, label: label("App"), secret: TotpSecret::new([7; 20]) };
        for command in [add, FactorCommand::ConfirmTotp { user, factor, step: 1 }] {
            self.execute(signed(who, browser), Action::Factor(command)).unwrap();
        }
    }

    /// User 3 has `iam:users:write`, and the browser session 3.
    fn add_help_desk(&mut self) {
        let name = RoleName::parse("desk").unwrap();
        let permissions = [Permission::parse("iam:users:write").unwrap()].into();
        self.act(Action::CreateRole(NewRole { name: name.clone(), description: None, permissions }));
        self.act(Action::CreateUser(NewUser { roles: vec![name], ..new_user(3) }));
        self.sign_in(3, 3);
    }

    fn set_password_as_help_desk(&mut self) -> Result<Reply, Rejection> {
        let password = PasswordHash::new("mine".to_owned());
        self.execute(signed(3, 3), Action::SetPassword { user: user(2), password, history: 0 })
    }
}

#[test]
fn api_access_that_returns_revives_no_token() {
    let access = || ClientOption::ApiUser(Some(Vec::new()));
    let mut world = World::new(vec![ClientSetting::Option(access())]);
    world.sign_in(2, 1);
    world.redeem(&world.code(10, 1, &["openid", api_access::SCOPE])).unwrap();
    world.redeem(&world.code(11, 1, &["openid"])).unwrap();

    world.set_option(ClientOption::ApiUser(None));
    world.set_option(access());
    assert_eq!([10, 11].map(|id| world.is_live(id)), [false, true]);
}

#[test]
fn a_session_without_the_required_consent_does_not_return() {
    let mut world = signed_in(OFFLINE);
    world.set(ClientSetting::AsksConsent(true));
    world.set(ClientSetting::AsksConsent(false));
    assert!(!world.is_live(10));
}

#[test]
fn a_longer_idle_timeout_revives_no_session() {
    for longer in [Some(Lifetime::from_secs(86_400)), None] {
        let mut world = signed_in(OFFLINE);
        world.set_option(ClientOption::RefreshIdle(Some(Lifetime::from_secs(300))));
        world.now += 200 * SECOND;
        world.redeem(&world.code(11, 1, OFFLINE)).unwrap();
        world.now += 200 * SECOND;

        world.set_option(ClientOption::RefreshIdle(longer));
        world.now += 200 * SECOND;
        assert_eq!([10, 11].map(|id| world.is_live(id)), [false, true]);
    }
}

#[test]
fn a_longer_idle_timeout_does_not_undo_a_disconnection() {
    let mut world = signed_in(OFFLINE);
    world.set_option(ClientOption::RefreshIdle(Some(Lifetime::from_secs(300))));
    world.now += 400 * SECOND;
    world.by(2, 1, OpenIdCommand::Disconnect { client: orders() }).unwrap();

    world.set_option(ClientOption::RefreshIdle(Some(Lifetime::from_secs(86_400))));
    assert!(!world.is_live(10));
    assert_eq!(world.refresh(1, 10, 20), Err(Rejection::BadRefreshToken));
}

#[test]
fn neither_a_longer_lifetime_nor_a_returning_origin_revives_a_cookie() {
    let mut world = World::new([everyone(), proxy(&[WIKI], 600)].map(ClientSetting::Option).into());
    let old = world.now;
    world.now += 100 * SECOND;
    let young = world.now;

    world.set_option(proxy(&[WIKI], 60));
    world.set_option(proxy(&[WIKI], 600));
    assert_eq!([old, young].map(|at| world.accepts_cookie(at)), [false, true]);

    world.set_option(proxy(&["https://other.example.com"], 600));
    world.set_option(proxy(&[WIKI], 600));
    assert_eq!([young, world.now].map(|at| world.accepts_cookie(at)), [false, true]);
}

#[test]
fn a_higher_assurance_sends_a_logout_token_after_our_session_has_expired() {
    let mut world = signed_in(&["openid"]);
    world.now += 29 * 86_400 * SECOND;
    world.act(Action::CreateUser(new_user(3)));

    let assurance = Some(Assurance::TwoFactors);
    world.set_option(ClientOption::Access(Some(AccessChanges { assurance, ..AccessChanges::default() })));
    assert_eq!(world.deliver(), [target(1)]);
}

#[test]
fn an_app_password_from_a_session_without_mfa_stops_when_mfa_is_required() {
    let (mut world, id) = World::with_app_password();
    let lapse = |world: &World| {
        let password = app_password::find(&world.rows, account(), user(2), id).unwrap().unwrap();
        let basis = Basis::of_app_password(&world.rows, account(), user(2), &password).unwrap();
        basis.lapse(&world.rows, account(), Timestamp(world.now)).unwrap()
    };

    world.act(Action::ChangeSignIn(vec![SignInSetting::Demand {
        roles: Vec::new(),
        grace: Lifetime::from_secs(60),
    }]));
    assert_eq!(lapse(&world), None);
    world.now += 60 * SECOND;
    assert_eq!(lapse(&world), Some(Lapse::NeedsMfa));
}

#[test]
fn turning_on_mfa_deletes_an_app_password_from_a_session_without_it() {
    let (mut world, id) = World::with_app_password();
    world.add_authenticator_app(2, 1);
    assert!(!tables::APP_PASSWORD.has(
        &world.rows,
        account(),
        &[*user(2).uuid().as_bytes(), *id.uuid().as_bytes()].concat()
    ));
}

#[test]
fn a_session_with_mfa_outlasts_a_higher_assurance() {
    let mut world = World::new(vec![ClientSetting::Option(everyone())]);
    world.sign_in(2, 1);
    world.add_authenticator_app(2, 1);
    world.redeem(&world.code(10, 1, OFFLINE)).unwrap();

    let assurance = Some(Assurance::TwoFactors);
    world.set_option(ClientOption::Access(Some(AccessChanges { assurance, ..AccessChanges::default() })));
    assert!(world.is_live(10));
}

#[test]
fn in_strict_mode_an_entry_in_an_access_rule_counts_like_a_group() {
    let named = |users: &[u128]| {
        let users = Some(users.iter().copied().map(user).collect());
        ClientOption::Access(Some(AccessChanges { users, ..AccessChanges::default() }))
    };
    let mut world = World::new(vec![ClientSetting::Option(named(&[2]))]);
    world.add_help_desk();
    assert_eq!(world.set_password_as_help_desk(), Ok(Reply::Done));

    world.act(Action::Delegation(DelegationCommand::SetStrict(true)));
    assert!(matches!(world.set_password_as_help_desk(), Err(Rejection::Forbidden(_))));

    world.set_level(level::GUARDS - 1);
    assert_eq!(world.set_password_as_help_desk(), Ok(Reply::Done));
    world.set_level(level::GUARDS);

    world.set_option(named(&[2, 3]));
    assert_eq!(world.set_password_as_help_desk(), Ok(Reply::Done));
}

#[test]
fn in_strict_mode_an_attribute_that_a_claim_reads_counts_like_a_group() {
    let claim = Mapping {
        name: label("tier"),
        source: Source::Attribute(label("level")),
        if_group: None,
        if_role: None,
        is_list: false,
        destinations: vec![mapping::Destination::IdToken],
    };
    let mut world = World::new(vec![ClientSetting::Option(ClientOption::Claims(vec![claim]))]);
    world.add_help_desk();
    world.act(Action::Delegation(DelegationCommand::SetStrict(true)));

    for (json, is_allowed) in [(r#"{"title":"level"}"#, true), (r#"{"level":"admin"}"#, false)] {
        let attributes = Attributes::new(json.to_owned()).unwrap();
        world.act(Action::User(UserCommand::SetAttributes { user: user(2), attributes }));
        assert_eq!(world.set_password_as_help_desk().is_ok(), is_allowed, "{json}");
    }
}

#[test]
fn a_rename_needs_step_up_while_an_application_trusts_names() {
    let mut world = World::new(Vec::new());
    world.add_help_desk();
    world.add_authenticator_app(3, 3);
    world.now += 601 * SECOND;
    let rename = |world: &mut World, name: &str| {
        let changes = UserChanges { name: Some(UserName::parse(name).unwrap()), ..UserChanges::default() };
        world.execute(signed(3, 3), Action::UpdateUser { user: user(2), changes })
    };
    assert_eq!(rename(&mut world, "ceo"), Ok(Reply::Changed(true)));

    world.set_option(everyone());
    world.set_option(proxy(&[WIKI], 600));
    assert_eq!(rename(&mut world, "ceo"), Ok(Reply::Changed(false)));
    assert_eq!(rename(&mut world, "former-ceo"), Err(Rejection::ProofTooOld));

    world.set_level(level::GUARDS);
    assert_eq!(rename(&mut world, "former-ceo"), Err(Rejection::ProofTooOld));
    world.set_level(level::GUARDS - 1);
    assert_eq!(rename(&mut world, "former-ceo"), Ok(Reply::Changed(true)));
}
