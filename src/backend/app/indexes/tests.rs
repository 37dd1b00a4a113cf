//! Compares the indexes with plain scans of the real store, and counts the rows that they read.

use conclave_cluster::state::{State, View, count_rows_read};
use proptest::prelude::*;
use uuid::Uuid;

use super::*;
use crate::domain::account::NewAccount;
use crate::domain::directory::listing::total;
use crate::domain::group::{self, GroupCommand, NewGroup};
use crate::domain::key::{KeyAlgorithm, NewSigningKey};
use crate::domain::level::LEVEL;
use crate::domain::search::Search;
use crate::domain::user::list::Place;
use crate::domain::user::{self, NewUser, User, UserChanges};
use crate::domain::{Action, Email, GroupId, Label, PasswordHash, Sealed, UserId, UserName};
use crate::replica::testing::apply;

/// Some fold to ASCII, and the last is so long that a block has few users.
const NAMES: [&str; 10] = [
    "Ann",
    "LEE",
    "Jos\u{e9}",
    "Garci\u{301}a",
    "Wei\u{df}",
    "\u{212a}im",
    "山田",
    "太郎",
    "a, ;b",
    "Фёдор Фёдор Фёдор Фёдор Фёдор Фёдор Фёдор Фёдор Фёдор Фёдор Фёдор Фёдор Фёдор Фёдор Фёдор Фёдор",
];
const SEARCHES: [&str; 13] = [
    "",
    "a",
    "ann lee",
    "JOSE",
    "garc\u{ed}a",
    "weiss",
    "kim",
    "山田太郎",
    "федор",
    "b\u{fc}cher",
    "u1",
    ", ;",
    "zz",
];

fn account() -> AccountId {
    AccountId::parse("100000000001").unwrap()
}

/// Consecutive numbers give scattered IDs.
fn id(number: u16) -> Uuid {
    Uuid::from_u128(u128::from(number.reverse_bits()))
}

fn new_user(number: u16, first: &str, last: &str) -> NewUser {
    let (name, email) = match number % 4 {
        0 => (Some(format!("U{number}")), None),
        1 => (None, Some(format!("Mail{number}@x.example"))),
        2 => (None, Some(format!("\u{e9}{number}@b\u{fc}cher.example"))),
        _ => (Some(format!("u{number}")), Some(format!("{number}@x.example"))),
    };
    NewUser {
        id: UserId::new(id(number)),
        name: name.map(|name| UserName::parse(&name).unwrap()),
        email: email.map(|email| Email::parse(&email).unwrap()),
        first_name: Label::parse(first).ok(),
        last_name: Label::parse(last).ok(),
        password: PasswordHash::new("hash".to_owned()),
        roles: Vec::new(),
    }
}

/// An account with the root user, whose number is 1, and as many other users as groups.
fn company(size: u16) -> State {
    let mut state = State::default();
    let private = Sealed::new(Vec::new());
    let key =
        NewSigningKey { id: "k".to_owned(), algorithm: KeyAlgorithm::EdDsa, public: Vec::new(), private };
    apply(&mut state, AccountId::CLUSTER, Action::RaiseLevel { to: LEVEL });
    apply(
        &mut state,
        account(),
        Action::CreateAccount(NewAccount { root: new_user(1, "Root", "Root"), key }),
    );

    for number in 2..size + 2 {
        write(&mut state, number, Some((NAMES[usize::from(number) % 10], NAMES[usize::from(number) % 7])));
    }
    state
}

/// Creates or renames the user with this number, or deletes it if there are no names. A group comes and goes with it.
fn write(state: &mut State, number: u16, names: Option<(&str, &str)>) {
    let (user, group) = (UserId::new(id(number)), GroupId::new(id(number)));
    let is_new = user::find(&state.view(), account(), user).unwrap().is_none();
    let exists = group::find(&state.view(), account(), group).unwrap().is_some();

    let actions = match names {
        Some((first, last)) if is_new => {
            let name = Label::parse(&format!("group {number}")).unwrap();
            let new_group = NewGroup { id: group, name, description: Label::parse(first).ok() };
            vec![
                Action::CreateUser(new_user(number, first, last)),
                Action::Group(GroupCommand::Create(new_group)),
            ]
        }
        Some((first, _)) if exists => {
            let changes = UserChanges { first_name: Label::parse(first).ok(), ..UserChanges::default() };
            vec![Action::UpdateUser { user, changes }]
        }
        None if exists => vec![Action::DeleteUser { user }, Action::Group(GroupCommand::Delete { group })],
        Some(_) | None => Vec::new(),
    };
    for action in actions {
        apply(state, account(), action);
    }
}

fn assert_like_a_scan(indexes: &Indexes, rows: &View) {
    let users = user::list(rows, account(), None, 10_000).unwrap();
    let users: Vec<User> = users.into_iter().map(|row| row.value).collect();
    let groups = group::list(rows, account(), None, 10_000).unwrap();

    let user_ids: Vec<Uuid> = users.iter().filter(|user| !user.is_root).map(|user| *user.id.uuid()).collect();
    let group_ids = groups.iter().map(|row| *row.value.id.uuid()).collect();
    for (listed, ids) in [(Listed::Users, user_ids), (Listed::Groups, group_ids)] {
        let counts = indexes.counts(rows, account(), listed).unwrap();
        assert_eq!(total(&counts), ids.len());
        for start in (0..ids.len() + 7).step_by(7) {
            let expected: Vec<Uuid> = ids.iter().copied().skip(start).take(8).collect();
            assert_eq!(listed.ids(rows, account(), &counts, start..start + 8), Ok(expected));
        }
    }

    let names = indexes.names(rows, account()).unwrap();
    for search in SEARCHES.map(Search::new) {
        let matches: Vec<&User> = users.iter().filter(|user| search.matches_user(user)).collect();
        for after in [None, Some(users[users.len() / 2].id)] {
            let expected: Vec<&User> = matches.iter().copied().filter(|user| Some(user.id) > after).collect();
            let hits: Vec<_> = names.search(&search, after).collect();
            assert!(hits.iter().map(|hit| hit.id).eq(expected.iter().map(|user| user.id)), "{search:?}");
            for (hit, user) in hits.iter().zip(expected) {
                let place = Place::of(user);
                assert_eq!(hit.key(), user.login().is_ascii().then(|| SortKey::from(&place)));
                let email = user.email.as_ref().map_or_default(Email::folded);
                assert_eq!(hit.email(), user.login().is_ascii().then_some(email.as_bytes()));
                assert_eq!(hit.created_at(), user.created_at);
            }
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(12))]

    #[test]
    fn the_indexes_agree_with_a_scan_at_every_revision(
        size in 0..150_u16,
        rounds in prop::collection::vec(
            prop::collection::vec((2..200_u16, prop::option::weighted(0.6, (0..10_usize, 0..10_usize))), 0..30),
            1..4,
        ),
    ) {
        let (mut state, indexes) = (company(size), Indexes::default());
        for writes in rounds {
            let before = state.view();
            assert_like_a_scan(&indexes, &before);
            for (number, names) in writes {
                write(&mut state, number, names.map(|(first, last)| (NAMES[first], NAMES[last])));
            }

            assert_like_a_scan(&indexes, &state.view());
            // A request that has waited for its turn has an older view than the index.
            assert_like_a_scan(&indexes, &before);
            assert_like_a_scan(&indexes, &state.view().as_of(before.revision()).unwrap());
        }
        assert_like_a_scan(&indexes, &state.view());
    }
}

#[test]
fn a_page_and_a_search_after_a_change_read_few_rows_at_any_size() {
    for size in [500, 3_000] {
        let (mut state, indexes) = (company(size), Indexes::default());
        let count_rows = |rows: &View| {
            count_rows_read(|| {
                let last = usize::from(size) - 2..usize::from(size);
                for listed in [Listed::Users, Listed::Groups] {
                    let counts = indexes.counts(rows, account(), listed).unwrap();
                    assert_eq!(listed.ids(rows, account(), &counts, last.clone()).unwrap().len(), 2);
                }
                indexes.names(rows, account()).unwrap();
            })
        };
        assert!(count_rows(&state.view()) > 3 * usize::from(size));

        write(&mut state, size + 2, Some(("New", "User")));
        let rows = count_rows(&state.view());
        assert!(rows < 500, "{rows} rows among {size} users");
    }
}

#[test]
fn an_index_is_kept_only_while_it_is_used() {
    let (rows, indexes) = (company(1).view(), Indexes::default());
    for _ in 0..2 {
        indexes.names(&rows, account()).unwrap();
        indexes.drop_idle();
        assert_eq!(lock(&indexes.names.0).len(), 1);
    }
    indexes.drop_idle();
    assert!(lock(&indexes.names.0).is_empty() && lock(&indexes.users.0).is_empty());
}
