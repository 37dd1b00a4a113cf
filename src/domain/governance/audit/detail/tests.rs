use std::collections::BTreeSet;

use uuid::Uuid;

use crate::account::DefaultAccount;
use crate::audit::changes::CONTINUATION;
use crate::audit::facts::MAX_RELEASED;
use crate::audit::{AuditRecord, Trail, list};
use crate::group::{GroupCommand, NewGroup};
use crate::key::{KeyAlgorithm, NewSigningKey};
use crate::lockout::Lockout;
use crate::role::{NewRole, RoleChanges};
use crate::rows::tables;
use crate::settings::SettingsChanges;
use crate::sign_in::SignInSetting;
use crate::testing::MemoryRows;
use crate::user::attributes::Attributes;
use crate::user::{NewUser, PasswordlessUser, UserChanges, UserCommand};
use crate::{
    AccountId, Actor, Command, Email, GroupId, Label, Lifetime, Origin, PasswordHash, Permission, Principal,
    Sealed, Timestamp, UserId, UserName,
};
use crate::{Action, RoleName, level};

/// The details in the audit records of `actions`, in an account of a cluster at this level. Omits the record of the
/// account's creation.
fn details(level: u32, actions: Vec<Action>) -> Vec<String> {
    records(level, actions).into_iter().map(|record| record.detail).collect()
}

fn records(level: u32, actions: Vec<Action>) -> Vec<AuditRecord> {
    let mut rows = MemoryRows::default();
    tables::LEVEL.put(&mut rows, &[], &level).unwrap();
    let private = Sealed::new(Vec::new());
    let algorithm = KeyAlgorithm::EdDsa;
    let key = NewSigningKey { id: "k".to_owned(), algorithm, public: Vec::new(), private };
    let open = DefaultAccount { key, roles: Vec::new(), registered: Vec::new() };
    for action in [vec![Action::OpenDefaultAccount(open)], actions].concat() {
        let (account, by, expect) = (AccountId::DEFAULT, Actor::System, Vec::new());
        let command = Command { account, by, origin: Origin::default(), expect, action };
        rows.apply(Timestamp(1), &command).unwrap();
    }
    list(&rows, AccountId::DEFAULT, Trail::Acts, 1, 100).unwrap()
}

fn permissions(names: &[&str]) -> BTreeSet<Permission> {
    names.iter().map(|name| Permission::parse(name).unwrap()).collect()
}

#[test]
fn changes_are_told_without_a_persons_data() {
    let user = UserId::new(Uuid::from_u128(1));
    let name = RoleName::parse("clerk").unwrap();
    let label = |text: &str| Some(Label::parse(text).unwrap());
    let new = NewUser {
        id: user,
        name: Some(UserName::parse("ann").unwrap()),
        email: None,
        first_name: label("Ann"),
        last_name: None,
        password: PasswordHash::new("hash".to_owned()),
        roles: Vec::new(),
    };
    let changes = UserChanges {
        email: Some(Email::stored("ann@example.com").unwrap()),
        first_name: label("Ann"),
        last_name: label("Kim"),
        ..UserChanges::default()
    };
    let role = NewRole { name: name.clone(), description: None, permissions: permissions(&["a:read"]) };
    let of_role = RoleChanges {
        description: label("Reads"),
        add: permissions(&["a:write", "b"]),
        remove: permissions(&["a:read"]),
    };
    let lockout = Some(Lockout { failures: 10, lock_for: Lifetime::from_secs(900) });
    let actions = vec![
        Action::CreateUser(new),
        Action::UpdateUser { user, changes },
        Action::CreateRole(role),
        Action::UpdateRole { role: name.clone(), changes: of_role },
        Action::SetRoles { principal: Principal::User(user), roles: vec![name.clone()] },
        Action::SetRoles { principal: Principal::User(user), roles: Vec::new() },
        Action::DeleteRole { role: name },
        Action::ChangeSettings(SettingsChanges { lockout, ..SettingsChanges::default() }),
        Action::ChangeSignIn(vec![SignInSetting::ByMail(true), SignInSetting::RememberDays(30)]),
    ];
    let expected = [
        "",
        "email, last_name",
        "+a:read",
        "-a:read, +a:write, +b, description: none -> Reads",
        "+clerk",
        "-clerk",
        "-a:write, -b, description: Reads -> none",
        "lockout.failures: 5 -> 10",
        "sign_in_by_mail: false -> true",
    ];
    assert_eq!(details(level::CONSOLE, actions.clone()), expected);
    assert_eq!(details(level::AUDIT_CHANGES, actions.clone()), expected);
    // All levels that are not released yet have the same number.
    let older = level::OPENID;
    let known = actions.into_iter().filter(|action| action.level() <= older).collect();
    assert!(details(older, known).iter().all(String::is_empty));
}

#[test]
fn many_changes_are_continued_where_earlier_releases_cut_them() {
    let many: Vec<String> = (0..100).map(|number| format!("orders:{number:030}")).collect();
    let many: Vec<&str> = many.iter().map(String::as_str).collect();
    let name = RoleName::parse("clerk").unwrap();
    let create = Action::CreateRole(NewRole { name, description: None, permissions: permissions(&many) });

    let released = details(level::CONSOLE, vec![create.clone()]);
    assert!(released[0].len() == MAX_RELEASED && released[0].ends_with("..."), "{released:?}");

    let [first, second] = &records(level::AUDIT_CHANGES, vec![create])[..] else { panic!("not two records") };
    assert_eq!((second.action.as_str(), &second.target), (CONTINUATION, &first.target));
    assert!(first.detail.ends_with(", (continued)"));
    assert!(many.iter().all(|one| first.detail.contains(one) || second.detail.contains(one)));
}

#[test]
fn attributes_are_named_by_their_keys() {
    let user = UserId::new(Uuid::from_u128(1));
    let name = Some(UserName::parse("ann").unwrap());
    let new = PasswordlessUser {
        id: user,
        name,
        email: None,
        first_name: None,
        last_name: None,
        roles: Vec::new(),
    };
    let set = |json: &str| {
        Action::User(UserCommand::SetAttributes {
            user,
            attributes: Attributes::new(json.to_owned()).unwrap(),
        })
    };
    let actions = vec![
        Action::User(UserCommand::CreatePasswordless(new)),
        set(r#"{"a":{"inner":[1,"}"]},"b":"x\",\"secret\":\"y","c":1}"#),
        set(r#"{"a":{"inner":[2,"}"]},"c":1,"d, e":null}"#),
    ];

    let expected =
        ["", "attributes.a, attributes.b, attributes.c", r#"attributes.a, attributes.b, "attributes.d, e""#];
    assert_eq!(details(level::AUDIT_CHANGES, actions.clone()), expected);
    assert_eq!(details(level::ATTRIBUTES, actions), ["", "", ""]);
}

#[test]
fn a_group_is_named_when_it_is_created_and_deleted() {
    let create_and_delete = |name: &str| {
        let id = GroupId::new(Uuid::from_u128(1));
        let new = NewGroup { id, name: Label::parse(name).unwrap(), description: None };
        vec![Action::Group(GroupCommand::Create(new)), Action::Group(GroupCommand::Delete { group: id })]
    };

    let named = ["name: none -> Doomed", "name: Doomed -> none"];
    assert_eq!(details(level::AUDIT_CHANGES, create_and_delete("Doomed")), named);
    assert_eq!(details(level::AUDIT_CHANGES, create_and_delete("ops@example.com")), ["name", "name"]);
    assert_eq!(details(level::AUDIT_CHANGES - 1, create_and_delete("Doomed")), ["", ""]);
}
