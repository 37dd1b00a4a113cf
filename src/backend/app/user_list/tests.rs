use super::*;
use crate::domain::account::NewAccount;
use crate::domain::console::ConsoleCommand;
use crate::domain::key::{KeyAlgorithm, NewSigningKey};
use crate::domain::testing::MemoryRows;
use crate::domain::user::deletion::DeletionCommand;
use crate::domain::user::list::{changed_at, was_disabled};
use crate::domain::user::{NewUser, UserStatus};
use crate::domain::{Action, Actor, Command, Label, Origin, PasswordHash, Sealed, UserName};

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

/// Six users: `ann`, `ben`, `carl`, who is disabled, `dora`, `eve@x.example` and the root user `root@x.example`.
fn rows() -> MemoryRows {
    let mut rows = MemoryRows::default();
    let private = Sealed::new(Vec::new());
    let algorithm = KeyAlgorithm::EdDsa;
    let key = NewSigningKey { id: "k".to_owned(), algorithm, public: Vec::new(), private };
    let root = new(6, None, Some("root@x.example"));
    apply(&mut rows, Action::CreateAccount(NewAccount { root, key }));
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
    let (mut rows, indexes) = (rows(), Indexes::default());
    for number in 10..400_u64 {
        let user = new(u128::from(number), Some(&format!("user{number}")), None);
        let (account, by, origin) = (account(), Actor::System, Origin::default());
        let command = Command { account, by, origin, expect: Vec::new(), action: Action::CreateUser(user) };
        rows.apply(Timestamp(NOW.0 + number * 151 % 211), &command).unwrap();
    }
    for number in (10..400).step_by(7) {
        apply(&mut rows, Action::DeleteUser { user: UserId::new(uuid::Uuid::from_u128(number)) });
    }

    let place: (&dyn Read, AccountId) = (&rows, account());
    for search in [None, Some(Search::new("user1"))] {
        for is_descending in [false, true] {
            let wanted = Wanted { search: search.clone(), ..Wanted::default() };
            let whole = Listing { wanted, order: Order::CreatedAt, is_descending, skipped: 0, size: 400 };
            let (all, total) = whole.read_all(place, NOW).unwrap();

            for (skipped, size) in [(0, 1), (0, 3), (2, 2), (100, 20), (330, 20), (usize::MAX, 20)] {
                let expected = all.iter().skip(skipped).take(size).cloned().collect();
                let page = Listing { skipped, size, ..whole.clone() }.read_indexed(place, &indexes, NOW);
                assert_eq!(page, Ok((expected, total)), "{size} from {skipped}");
            }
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
