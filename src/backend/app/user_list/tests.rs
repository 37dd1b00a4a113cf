use conclave_cluster::state::{State as Store, count_rows_read};

use super::*;
use crate::domain::account::NewAccount;
use crate::domain::console::ConsoleCommand;
use crate::domain::key::{KeyAlgorithm, NewSigningKey};
use crate::domain::level::LEVEL;
use crate::domain::role::NewRole;
use crate::domain::session::{Grant, NewRefresh, NewSession, Proof};
use crate::domain::testing::MemoryRows;
use crate::domain::user::deletion::DeletionCommand;
use crate::domain::user::list::{changed_at, was_disabled};
use crate::domain::user::{NewUser, UserStatus};
use crate::domain::{
    Action, Actor, Command, Label, Lifetime, Origin, PasswordHash, Sealed, SessionId, UserName,
};
use crate::replica;

const NOW: Timestamp = Timestamp(1_000);

fn account() -> AccountId {
    AccountId::parse("100000000001").unwrap()
}

fn apply(rows: &mut MemoryRows, action: Action) {
    let (account, by, origin) = (account(), Actor::System, Origin::default());
    rows.apply(NOW, &Command { account, by, origin, expect: Vec::new(), action }).unwrap();
}

fn new(number: u128, name: Option<&str>, email: Option<&str>) -> NewUser {
    NewUser {
        id: UserId::new(uuid::Uuid::from_u128(number)),
        name: name.map(|name| UserName::parse(name).unwrap()),
        email: email.map(|email| Email::parse(email).unwrap()),
        first_name: Some(Label::parse("Anna").unwrap()),
        last_name: None,
        password: PasswordHash::new("hash".to_owned()),
        roles: Vec::new(),
    }
}

fn create_account() -> Action {
    let private = Sealed::new(Vec::new());
    let algorithm = KeyAlgorithm::EdDsa;
    let key = NewSigningKey { id: "k".to_owned(), algorithm, public: Vec::new(), private };
    Action::CreateAccount(NewAccount { root: new(6, None, Some("root@x.example")), key })
}

fn role(name: &str) -> RoleName {
    RoleName::parse(name).unwrap()
}

fn create_role(name: &str) -> Action {
    Action::CreateRole(NewRole { name: role(name), description: None, permissions: [].into() })
}

/// Two in three have the role `staff`, and the user 11 also has `staff-lead`.
fn employee(number: u64, name: Option<&str>, email: Option<&str>) -> NewUser {
    let roles = [("staff", !number.is_multiple_of(3)), ("staff-lead", number == 11)];
    let roles = roles.into_iter().filter(|(_, has)| *has).map(|(name, _)| role(name)).collect();
    NewUser { roles, ..new(u128::from(number), name, email) }
}

/// 390 more users with all kinds of logins. Some are deleted, and some have signed in.
fn many_rows() -> MemoryRows {
    let mut rows = rows();
    apply(&mut rows, create_role("staff"));
    apply(&mut rows, create_role("staff-lead"));
    let apply_at = |rows: &mut MemoryRows, ms: u64, by, action| {
        let command =
            Command { account: account(), by, origin: Origin::default(), expect: Vec::new(), action };
        rows.apply(Timestamp(NOW.0 + ms), &command).unwrap();
    };

    for number in 10..400_u64 {
        let scattered = number * 37 % 401;
        let (name, email) = match number % 4 {
            0 => (Some(format!("User{number}")), None),
            1 => (None, Some(format!("User{scattered}@x.example"))),
            2 => (None, Some(format!("\u{e9}user{scattered}@x.example"))),
            _ => (Some(format!("user{number}")), Some(format!("{scattered}@x.example"))),
        };
        let user = employee(number, name.as_deref(), email.as_deref());
        apply_at(&mut rows, number * 151 % 211, Actor::System, Action::CreateUser(user));
    }
    for number in (10..400_u64).step_by(5) {
        let id = uuid::Uuid::from_u128(u128::from(number));
        let (user, lifetime) = (UserId::new(id), Lifetime::from_secs(900));
        let revision = user::find_password(&rows, account(), user).unwrap().unwrap().revision;
        let session = NewSession {
            id: SessionId::new(id),
            proof: Proof::Password { user, revision },
            refresh: NewRefresh::None,
            lifetime,
            grant: Grant::native(lifetime),
        };
        apply_at(&mut rows, 300 + number * 13 % 47, Actor::Anonymous, Action::OpenSession(session));
    }
    for number in (10..400).step_by(7) {
        apply(&mut rows, Action::DeleteUser { user: UserId::new(uuid::Uuid::from_u128(number)) });
    }
    rows
}

/// Six users: `ann`, `ben`, `carl`, who is disabled, `dora`, `eve@x.example` and the root user `root@x.example`.
fn rows() -> MemoryRows {
    let mut rows = MemoryRows::default();
    apply(&mut rows, create_account());
    for (number, name, email) in [
        (5, Some("ann"), Some("meyer@x.example")),
        (4, Some("ben"), None),
        (3, Some("carl"), Some("eve.carl@x.example")),
        (2, Some("dora"), None),
        (1, None, Some("eve@x.example")),
    ] {
        apply(&mut rows, Action::CreateUser(new(number, name, email)));
    }
    let user = UserId::new(uuid::Uuid::from_u128(3));
    apply(&mut rows, Action::SetUserStatus { user, status: UserStatus::Disabled });
    rows
}

#[test]
fn all_parts_together_have_each_user_who_is_wanted_once() {
    let rows = rows();
    let place: (&dyn Read, AccountId) = (&rows, account());
    let part = |text: &str| Some(Search::new(text));
    let none = Wanted::default();
    for (wanted, expected) in [
        (none.clone(), &["ann", "ben", "carl", "dora", "eve@x.example", "root@x.example"][..]),
        (Wanted { search: part("eve"), ..none.clone() }, &["carl", "eve@x.example"]),
        (Wanted { search: part("r"), ..none.clone() }, &["ann", "carl", "dora", "root@x.example"]),
        (Wanted { search: part("anna"), state: Some(State::Locked), ..none.clone() }, &[]),
        (Wanted { search: part("meyer"), ..none.clone() }, &["ann"]),
        (Wanted { search: part("anna"), state: Some(State::Disabled), ..none.clone() }, &["carl"]),
        // Carl has never signed in, but somebody has disabled him on purpose.
        (Wanted { state: Some(State::Waiting), ..none.clone() }, &[]),
        (Wanted { state: Some(State::Locked), ..none.clone() }, &[]),
        (Wanted { unused_since: Some(NOW), ..none }, &[]),
    ] {
        for size in 1..8 {
            let (mut by_login, mut after) = (Vec::new(), None);
            loop {
                let part = wanted.part_in(place, &Indexes::default(), after, size, NOW).unwrap();
                // Only other filters than the text may end a part early.
                let is_full = part.users.len() == size || part.next.is_none();
                assert!(is_full || wanted.search.is_none() || wanted.state.is_some(), "{wanted:?} {size}");
                by_login.extend(part.users.iter().map(|row| row.value.login()));
                after = part.next;
                if after.is_none() {
                    break;
                }
            }
            assert_eq!(by_login, expected, "{wanted:?} {size}");

            let (mut by_id, mut after) = (Vec::new(), None);
            loop {
                let (users, reached) = wanted.by_id_in(place, after, size, NOW).unwrap();
                by_id.extend(users.iter().map(User::login));
                after = reached;
                if after.is_none() {
                    break;
                }
            }
            by_id.sort_unstable();
            assert_eq!(by_id, expected, "{wanted:?} {size}");
        }
    }
}

#[test]
fn an_index_gives_the_same_numbered_pages_as_reading_all_users() {
    let (rows, indexes) = (many_rows(), Indexes::default());
    let place: (&dyn Read, AccountId) = (&rows, account());

    for (search, name) in [
        (None, None),
        (Some("user1"), None),
        (Some("example 1"), None),
        (None, Some("staff")),
        (Some("user1"), Some("staff")),
        (None, Some("staff-lead")),
    ] {
        let wanted = Wanted { search: search.map(Search::new), role: name.map(role), ..Wanted::default() };
        let orders = [Order::CreatedAt, Order::LastSignIn, Order::Name, Order::FullName, Order::Email];
        for (order, is_descending) in orders.into_iter().flat_map(|order| [(order, false), (order, true)]) {
            let whole = Listing { wanted: wanted.clone(), order, is_descending, skipped: 0, size: 400 };
            let (all, total) = whole.read_all(place, NOW).unwrap();
            assert!(total > 0 && all.len() == total, "{whole:?}");

            for (skipped, size) in [(0, 0), (0, 1), (2, 2), (5, 60), (330, 20), (usize::MAX, 20)] {
                let expected = all.iter().skip(skipped).take(size).cloned().collect();
                let listing = Listing { skipped, size, ..whole.clone() };
                assert_eq!(listing.read_indexed(place, &indexes, NOW), Ok((expected, total)), "{listing:?}");
            }
        }
    }
}

#[test]
fn a_numbered_page_reads_only_its_users_and_the_members_of_its_role() {
    let (mut store, indexes) = (Store::default(), Indexes::default());
    replica::testing::apply(&mut store, AccountId::CLUSTER, Action::RaiseLevel { to: LEVEL });
    let users = (10..910).map(|number| employee(number, None, Some(&format!("u{number}@x.example"))));
    let actions = [create_account(), create_role("staff"), create_role("staff-lead")];
    for action in actions.into_iter().chain(users.map(Action::CreateUser)) {
        replica::testing::apply(&mut store, account(), action);
    }

    let rows = store.view();
    for (search, name, members) in [
        (None, None, 0),
        (Some("example"), None, 0),
        (None, Some("staff"), 600),
        (None, Some("staff-lead"), 1),
    ] {
        let wanted = Wanted { search: search.map(Search::new), role: name.map(role), ..Wanted::default() };
        for order in [Order::CreatedAt, Order::LastSignIn, Order::Name, Order::Email] {
            let listing =
                Listing { wanted: wanted.clone(), order, is_descending: true, skipped: 400, size: 20 };
            let read = || drop(listing.read_indexed((&rows, account()), &indexes, NOW).unwrap());
            read();

            // Blocks at the ends of a table may belong to other tables, and are read each time.
            let count = count_rows_read(read);
            assert!(count < members + 300, "{count} rows for {listing:?}");
        }
    }
}

#[test]
fn a_deletion_is_a_change_and_tells_who_was_disabled_before() {
    let mut rows = rows();
    let listed = |rows: &MemoryRows, state| {
        let wanted = Wanted { state: Some(state), ..Wanted::default() };
        let (users, _) = wanted.by_id_in((rows, account()), None, 10, NOW).unwrap();
        users.iter().map(User::login).collect::<Vec<_>>()
    };
    assert_eq!(listed(&rows, State::Disabled), ["carl"]);
    for (number, was) in [(3, true), (4, false)] {
        let user = UserId::new(uuid::Uuid::from_u128(number));
        let schedule = ConsoleCommand::Deletions(DeletionCommand::Schedule { user });
        apply(&mut rows, Action::Console(schedule));
        assert_eq!(changed_at(&rows, account(), user), Ok(rows.revision));
        assert_eq!(was_disabled(&rows, account(), user), Ok(was), "{number}");
    }
    assert_eq!(listed(&rows, State::Leaving), ["carl", "ben"]);
    assert!(listed(&rows, State::Disabled).is_empty() && listed(&rows, State::Waiting).is_empty());
}
