//! The setup, sign-up and slugs, and what restores do to them.

use uuid::Uuid;

use super::*;
use crate::account::{DefaultAccount, Owner};
use crate::audit::{self, Trail};
use crate::delegation::{self, Manages};
use crate::effective::{self, Audience, Entitlement, Source};
use crate::key::{KeyAlgorithm, NewSigningKey};
use crate::operator::{self, Rights};
use crate::restore::{NewPart, Renewal, RestoredRow, WholeRestore, renew};
use crate::role::NewRole;
use crate::rows::prefix_of;
use crate::testing::MemoryRows;
use crate::{
    Actor, Command, Email, Origin, PasswordHash, Permission, RestoreId, Sealed, SecretHash, Timestamp,
    UserName, self_service, settings,
};

const DEFAULT: AccountId = AccountId::DEFAULT;
const CLUSTER: AccountId = AccountId::CLUSTER;
const URL: &str = "https://id.example.com";

fn command(account: AccountId, by: Actor, action: Action) -> Command {
    Command { account, by, origin: Origin::default(), expect: Vec::new(), action }
}

fn run(rows: &mut MemoryRows, account: AccountId, action: Action) -> Result<Reply, Rejection> {
    rows.apply(Timestamp(1), &command(account, Actor::System, action))
}

fn anonymously(rows: &mut MemoryRows, account: AccountId, action: Action) -> Result<Reply, Rejection> {
    rows.apply(Timestamp(1), &command(account, Actor::Anonymous, action))
}

fn key() -> NewSigningKey {
    let private = Sealed::new(Vec::new());
    NewSigningKey { id: "k".to_owned(), algorithm: KeyAlgorithm::EdDsa, public: Vec::new(), private }
}

fn person(number: u128) -> NewUser {
    NewUser {
        id: UserId::new(Uuid::from_u128(number)),
        name: Some(UserName::parse(&format!("u{number}")).unwrap()),
        email: Some(Email::parse(&format!("u{number}@example.com")).unwrap()),
        first_name: None,
        last_name: None,
        password: PasswordHash::new("hash".to_owned()),
        roles: Vec::new(),
    }
}

fn id(number: u8) -> AccountId {
    AccountId::parse(&format!("10000000000{number}")).unwrap()
}

fn named(text: &str) -> Slug {
    Slug::parse(text).unwrap()
}

fn new_cluster() -> MemoryRows {
    let role = |name: &str| NewRole {
        name: RoleName::parse(name).unwrap(),
        description: None,
        permissions: [Permission::parse(if name == "admin" { "*" } else { name }).unwrap()].into(),
    };
    let roles = KEYSTONE_ROLES.into_iter().chain(["admin"]).map(role).collect();
    let new = DefaultAccount { key: key(), roles, registered: vec![role("user").name] };
    let mut rows = MemoryRows::default();
    run(&mut rows, DEFAULT, Action::OpenDefaultAccount(new)).unwrap();
    rows
}

fn setup(admin: u128, url: &str) -> Action {
    let (name, url) = (Label::parse("Fernway").unwrap(), Label::parse(url).unwrap());
    let admin = NewUser { roles: vec![RoleName::parse("admin").unwrap()], ..person(admin) };
    Action::Setup(SetupCommand::SetUp {
        admin,
        organization: Organization { name, slug: Some(named("fernway")), url },
    })
}

fn create(root: u128, slug: &str) -> Action {
    let new = NewAccount { root: person(root), key: key() };
    Action::Setup(SetupCommand::CreateAccount { new, slug: Some(named(slug)) })
}

fn rename(slug: Option<&str>) -> Action {
    Action::Setup(SetupCommand::UpdateAccount { slug: Some(SlugChange(slug.map(named))), is_main: None })
}

fn set_main(is_main: bool) -> Action {
    Action::Setup(SetupCommand::UpdateAccount { slug: None, is_main: Some(is_main) })
}

fn events(rows: &MemoryRows, account: AccountId) -> Vec<String> {
    audit::list(rows, account, Trail::Acts, 0, 100).unwrap().into_iter().map(|record| record.action).collect()
}

#[test]
fn the_setup_is_the_grantor_of_what_it_grants() {
    let mut rows = new_cluster();
    run(&mut rows, CLUSTER, setup(1, URL)).unwrap();

    let role = Entitlement::Role(RoleName::parse("admin").unwrap());
    for granted in [role, Entitlement::Application(cli_client::new().unwrap().id)] {
        let paths = effective::paths_to(&rows, DEFAULT, person(1).id, &Audience::Of(granted)).unwrap();
        assert_eq!(paths[0][0].granted_by, Some(Grantor::of(Source::System)), "{paths:?}");
    }
}

#[test]
fn one_command_sets_everything_up_and_a_second_changes_nothing() {
    let mut rows = new_cluster();
    anonymously(&mut rows, DEFAULT, Action::Register(person(2))).unwrap();
    assert!(matches!(anonymously(&mut rows, CLUSTER, setup(1, URL)), Err(Rejection::Forbidden(_))));
    assert_eq!(run(&mut rows, CLUSTER, setup(1, URL)), Ok(Reply::Changed(true)));

    assert_eq!(operator::list(&rows), Ok(vec![(person(1).id, Rights::Operate)]));
    let is_active =
        |number| user::find(&rows, DEFAULT, person(number).id).unwrap().unwrap().value.is_active();
    assert_eq!((is_active(1), is_active(2)), (true, false));
    let roles = role::list(&rows, DEFAULT, None, 10).unwrap();
    let names: Vec<_> = roles.iter().map(|row| row.value.name.as_str()).collect();
    assert_eq!(names, ["admin", "administrator", "auditor", "help-desk"]);
    let manages = roles.iter().map(|row| delegation::of_role(&rows, DEFAULT, &row.value.name).unwrap());
    assert_eq!(manages.collect::<Vec<_>>(), [None, Some(Manages::All), None, Some(Manages::All)]);
    assert_eq!(delegation::is_strict(&rows, DEFAULT), Ok(true));
    let base = openid::base(&rows).unwrap().unwrap();
    assert_eq!((base.address.as_str(), base.root), (URL, Some(DEFAULT)));
    assert_eq!(openid::settings::brand(&rows, DEFAULT).unwrap().unwrap().0.name.as_str(), "Fernway");
    assert!(!self_service::of(&rows, DEFAULT).unwrap().changes_names);
    assert!(crate::sign_in::passkeys_enable_mfa(&rows, DEFAULT));
    assert_eq!(crate::sign_in::has_mfa_for_resource_roles(&rows, DEFAULT), Ok(true));
    assert_eq!(crate::sign_in::reviews_manual_grants(&rows, DEFAULT), Ok(true));
    assert_eq!(crate::sign_in::has_strict_offboarding(&rows, DEFAULT), Ok(true));
    assert_eq!(["main", "fernway"].map(|name| slug::resolve(&rows, name).unwrap()), [Some(DEFAULT); 2]);
    assert_eq!(events(&rows, CLUSTER), ["openid-base.set", "sign-up.update", "cluster.set-up"]);
    let of_users = events(&rows, DEFAULT).into_iter().filter(|event| event.starts_with("user."));
    assert_eq!(of_users.collect::<Vec<_>>(), ["user.register", "user.create-first-admin", "user.disable"]);

    let before = rows.rows.clone();
    assert_eq!(run(&mut rows, CLUSTER, setup(3, "https://other.example.com")), Ok(Reply::Changed(false)));
    assert_eq!(rows.rows, before);
}

#[test]
fn an_existing_url_stays_with_its_issuers() {
    let mut rows = new_cluster();
    let base = Some(Base::new(Label::parse(URL).unwrap()));
    run(&mut rows, CLUSTER, Action::OpenId(OpenIdCommand::SetBase { base: base.clone() })).unwrap();
    let other = run(&mut rows, CLUSTER, setup(1, "https://other.example.com"));
    assert_eq!(other, Err(Rejection::UrlAlreadySet(URL.to_owned())));
    assert_eq!(run(&mut rows, CLUSTER, setup(1, URL)), Ok(Reply::Changed(true)));
    assert_eq!(openid::base(&rows), Ok(base));
}

#[test]
fn a_cluster_with_more_than_a_thousand_users_is_not_set_up() {
    let mut rows = new_cluster();
    let apply = |rows: &mut MemoryRows, account, action| {
        crate::apply(rows, Timestamp(1), 1, &command(account, Actor::System, action))
    };
    for number in 2..1_002 {
        apply(&mut rows, DEFAULT, Action::Register(person(number))).unwrap();
    }
    assert_eq!(apply(&mut rows.clone(), CLUSTER, setup(1, URL)), Ok(Reply::Changed(true)));
    apply(&mut rows, DEFAULT, Action::Register(person(1_002))).unwrap();
    assert_eq!(apply(&mut rows, CLUSTER, setup(1, URL)), Err(Rejection::ClusterInUse));
}

#[test]
fn each_switch_closes_its_own_way_and_both_close_registration() {
    for (accounts, key_accounts) in [(true, true), (true, false), (false, true), (false, false)] {
        let mut rows = new_cluster();
        let allowed = SignUp { accounts, key_accounts };
        run(&mut rows, CLUSTER, Action::Setup(SetupCommand::SetSignUp(allowed))).unwrap();
        assert_eq!(sign_up::is_registration_open(&rows), Ok(accounts || key_accounts));
        for (account, action, is_open) in [
            (id(1), Action::CreateAccount(NewAccount { root: person(1), key: key() }), accounts),
            (id(2), Action::OpenKeyAccount { key: SecretHash::new([1; 32]) }, key_accounts),
            (DEFAULT, Action::Register(person(3)), accounts || key_accounts),
        ] {
            let expected = if is_open { Ok(Reply::Done) } else { Err(Rejection::RegistrationClosed) };
            assert_eq!(anonymously(&mut rows, account, action), expected, "{allowed:?}");
        }
        assert_eq!(run(&mut rows, id(3), create(4, "logistics")), Ok(Reply::Done));
        assert!(matches!(anonymously(&mut rows, id(4), create(5, "other")), Err(Rejection::Forbidden(_))));
    }
}

#[test]
fn a_slug_stays_with_its_account() {
    let mut rows = new_cluster();
    run(&mut rows, id(1), create(1, "old")).unwrap();
    assert_eq!(run(&mut rows, id(1), rename(Some("old"))), Ok(Reply::Changed(false)));
    for next in [Some("new"), None, Some("old")] {
        assert_eq!(run(&mut rows, id(1), rename(next)), Ok(Reply::Changed(true)));
        assert_eq!(slug::of(&rows, id(1)), Ok(next.map(named)));
        for taken in ["old", "new"] {
            assert_eq!(slug::resolve(&rows, taken), Ok(Some(id(1))));
            assert_eq!(run(&mut rows, DEFAULT, rename(Some(taken))), Err(Rejection::SlugTaken));
            assert_eq!(run(&mut rows, id(2), create(2, taken)), Err(Rejection::SlugTaken));
        }
    }
    assert_eq!(run(&mut rows, id(2), set_main(false)), Err(Rejection::NotFound(Noun::Account)));
}

#[test]
fn one_account_that_people_can_sign_in_to_is_the_main_one() {
    let mut rows = new_cluster();
    run(&mut rows, id(1), create(1, "one")).unwrap();
    anonymously(&mut rows, id(2), Action::OpenKeyAccount { key: SecretHash::new([1; 32]) }).unwrap();
    assert_eq!(account::open_account(&rows, id(2)).unwrap().owner, Owner::KeyHolder);
    assert!(matches!(run(&mut rows, id(2), set_main(true)), Err(Rejection::Invalid { .. })));
    for (account, is_main, main) in [
        (DEFAULT, true, Some(DEFAULT)),
        (id(1), true, Some(id(1))),
        (DEFAULT, false, Some(id(1))),
        (id(1), false, None),
    ] {
        run(&mut rows, account, set_main(is_main)).unwrap();
        assert_eq!(slug::main_account(&rows), Ok(main));
    }
}

#[test]
fn no_restore_reopens_a_closed_cluster_or_takes_its_slugs() {
    let mut rows = new_cluster();
    let prefix = prefix_of(DEFAULT);
    let backup = rows.rows.iter().filter_map(|(key, row)| {
        Some(RestoredRow { key: key.strip_prefix(&prefix[..])?.to_vec(), value: row.value.clone() })
    });
    let backup: Vec<RestoredRow> = backup.collect();
    run(&mut rows, CLUSTER, setup(1, URL)).unwrap();

    let mut renewed = rows.clone();
    renew(&mut renewed, Timestamp(2), 9, Renewal::Restored { keep_api_keys: false }, "").unwrap();
    let (id, count) = (RestoreId::new(Uuid::from_u128(1)), backup.len() as u64);
    for action in [
        Action::BeginRestore { id },
        Action::RestoreRows(NewPart { id, number: 0, rows: backup }),
        Action::FinishRestore(WholeRestore { id, parts: 1, rows: count, backup: 1 }),
    ] {
        run(&mut rows, DEFAULT, action).unwrap();
    }
    let trader = role::find(&rows, DEFAULT, &RoleName::parse("trader").unwrap()).unwrap();
    assert!(trader.is_some(), "the backup is from before the setup");
    for rows in [rows, renewed] {
        assert_eq!(sign_up::of(&rows), Ok(SignUp::CLOSED));
        assert_eq!(settings::of(&rows, DEFAULT).unwrap().registration, Registration::Closed);
        assert_eq!(["main", "fernway"].map(|name| slug::resolve(&rows, name).unwrap()), [Some(DEFAULT); 2]);
    }
}

#[test]
fn a_tenant_creation_token_works_until_it_expires_or_is_revoked_or_restored() {
    let secret = SecretHash::new([7; 32]);
    let new = NewTenantToken {
        id: TenantTokenId(Uuid::from_u128(7)),
        name: Label::parse("signup").unwrap(),
        secret,
        lifetime: crate::Lifetime(10),
        operator: None,
    };
    let issue = || Action::Setup(SetupCommand::CreateToken(new.clone()));
    let create_at = |rows: &mut MemoryRows, number: u8, at| {
        let new = NewAccount { root: person(number.into()), key: key() };
        let action = Action::Setup(SetupCommand::CreateAccountWithToken { new, slug: None, secret });
        rows.apply(Timestamp(at), &command(id(number), Actor::System, action))
    };
    let mut rows = new_cluster();
    run(&mut rows, CLUSTER, setup(1, URL)).unwrap();
    assert!(anonymously(&mut rows, CLUSTER, issue()).is_err());

    run(&mut rows, CLUSTER, issue()).unwrap();
    assert_eq!(create_at(&mut rows, 2, 1), Ok(Reply::Done));
    assert_eq!(events(&rows, CLUSTER).last().unwrap(), "tenant-token.use");
    assert_eq!(create_at(&mut rows.clone(), 3, 11), Err(Rejection::Unauthenticated));

    for why in [Renewal::Restored { keep_api_keys: true }, Renewal::Recovered] {
        let mut restored = rows.clone();
        renew(&mut restored, Timestamp(1), 99, why, "").unwrap();
        assert_eq!(create_at(&mut restored, 3, 1), Err(Rejection::Unauthenticated));
    }

    run(&mut rows, CLUSTER, Action::Setup(SetupCommand::RevokeToken(new.id))).unwrap();
    assert_eq!(run(&mut rows, CLUSTER, issue()), Err(Rejection::IdTaken));
    assert_eq!(create_at(&mut rows, 3, 1), Err(Rejection::Unauthenticated));
}

#[test]
fn a_token_creates_no_more_accounts_than_its_quota_and_is_remembered_by_them() {
    let secret = SecretHash::new([7; 32]);
    let token = TenantTokenId(Uuid::from_u128(7));
    let name = Label::parse("signup").unwrap();
    let new = NewTenantToken { id: token, name, secret, lifetime: crate::Lifetime(10), operator: None };
    let set_quota = |max_accounts| Action::Setup(SetupCommand::SetTokenQuota { token, max_accounts });
    let create = |rows: &mut MemoryRows, number: u8| {
        let new = NewAccount { root: person(number.into()), key: key() };
        run(rows, id(number), Action::Setup(SetupCommand::CreateAccountWithToken { new, slug: None, secret }))
    };
    let mut rows = new_cluster();
    run(&mut rows, CLUSTER, Action::Setup(SetupCommand::CreateToken(new))).unwrap();

    create(&mut rows, 1).unwrap();
    run(&mut rows, CLUSTER, set_quota(Some(2))).unwrap();
    create(&mut rows, 2).unwrap();
    run(&mut rows, id(2), Action::DeleteUser { user: person(2).id }).unwrap();
    assert!(matches!(create(&mut rows, 3), Err(Rejection::LimitReached { limit: 2, .. })));

    run(&mut rows, CLUSTER, set_quota(None)).unwrap();
    create(&mut rows, 3).unwrap();
    run(&mut rows, CLUSTER, Action::Setup(SetupCommand::RevokeToken(token))).unwrap();

    assert_eq!(run(&mut rows, CLUSTER, set_quota(Some(9))), Err(Rejection::NotFound(Noun::TenantToken)));
    assert_eq!(tenant_token::list_accounts(&rows, token), Ok(vec![id(1), id(2), id(3)]));
    assert_eq!(tenant_token::of_account(&rows, id(3)), Ok(Some(token)));
    assert_eq!(tenant_token::find_usage(&rows, token).unwrap().unwrap().created, 3);
}

#[test]
fn a_restore_treats_a_suspended_account_like_a_closed_one() {
    let mut rows = new_cluster();
    run(&mut rows, id(1), create(1, "one")).unwrap();
    let prefix = prefix_of(id(1));
    let backup = rows.rows.iter().filter_map(|(key, row)| {
        Some(RestoredRow { key: key.strip_prefix(&prefix[..])?.to_vec(), value: row.value.clone() })
    });
    let backup: Vec<RestoredRow> = backup.collect();
    run(&mut rows, id(1), Action::Setup(SetupCommand::SetSuspended(true))).unwrap();

    let restore = RestoreId::new(Uuid::from_u128(1));
    let count = backup.len() as u64;
    for action in [
        Action::BeginRestore { id: restore },
        Action::RestoreRows(NewPart { id: restore, number: 0, rows: backup }),
        Action::FinishRestore(WholeRestore { id: restore, parts: 1, rows: count, backup: 1 }),
    ] {
        run(&mut rows, id(1), action).unwrap();
    }

    account::open_account(&rows, id(1)).unwrap();
    assert_eq!(account::find_by_root_email(&rows, &person(1).email.unwrap()), Ok(Some(id(1))));
}

#[test]
fn safe_defaults_are_opt_in_and_require_a_valid_token_if_one_is_given() {
    let mut rows = new_cluster();
    let create_safe = |secret| {
        let new = NewAccount { root: person(2), key: key() };
        Action::Setup(SetupCommand::CreateSafeAccount { new, slug: None, secret })
    };

    run(&mut rows, id(1), create(1, "plain")).unwrap();
    assert!(run(&mut rows, id(2), create_safe(Some(SecretHash::new([7; 32])))).is_err());
    run(&mut rows, id(2), create_safe(None)).unwrap();

    for (account, is_safe) in [(id(1), false), (id(2), true)] {
        assert_eq!(delegation::is_strict(&rows, account), Ok(is_safe));
        assert_eq!(crate::sign_in::passkeys_enable_mfa(&rows, account), is_safe);
    }
}
