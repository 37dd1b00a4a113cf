//! Finds a table that a deletion forgets. It deletes each user, client, group and service account that a history leaves, lets the
//! leader finish, and searches all keys for the ID.

use std::collections::{BTreeMap, BTreeSet};

use super::company::{Company, acme, command};
use super::coverage::draw_histories;
use crate::group::GroupCommand;
use crate::openid::OpenIdCommand;
use crate::rows::{account_of, split_key_of, tables};
use crate::testing::MemoryRows;
use crate::tests::growth::trial::JOBS;
use crate::{Action, Actor, Reply, Timestamp, leader_work};
use Deleted::{Client, Group, Service, User};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Deleted {
    User,
    Client,
    Group,
    Service,
}

/// The tables whose keys may still have the ID of a deleted object, each with the reason.
const KEPT: &[(&[Deleted], &str, &str)] = &[
    (
        &[User],
        "The row says that the user is deleted, and the audit log shows the former login.",
        "USER DELETED_LOGIN",
    ),
    (&[Service], "Applications may still know the ID as a `sub`.", "DELETED_SERVICE"),
    (
        &[User, Group],
        "A restore may bring the object back, and must not bring back what it had lost.",
        "EXPIRY KEPT_END_DATE LASTING_REVOCATION TOMBSTONE WAS_DISABLED DELETED_LEAVER",
    ),
    (&[User, Group], "Files keep their owner's number, so it must never pass to another.", "POSIX_NUMBER"),
    (
        &[User, Client],
        "An offboarding must show where the user had access, also after both are gone.",
        "USER_OFFBOARDING OPEN_OFFBOARDING OFFBOARDING_NOTES APPLICATION_USE LAST_USE REMOTE_ACCOUNTS DROPPED_TOKENS",
    ),
    (
        &[User, Group],
        "It is evidence, which stays for the audit retention.",
        "ACCESS_REQUEST ACCESS_REVIEW_PART",
    ),
    (&[User, Service], "The sessions have ended, and go when they expire.", "PRINCIPAL_SESSION"),
    (
        &[Service],
        "The row is that of a client, which outlives the service account that it acts as.",
        "MACHINE_AUTHORS KEY_AUTHORS",
    ),
    (&[Client, Group], "The row expires by itself.", "CLIENT_CUTOFF SIGN_IN_TERMS OPENID_EXPIRY CLAIM_MARK"),
    (&[User], "A restore may bring the user back, with the same factors.", "UNCONFIRMED_MFA"),
    (
        &[Client],
        "It goes with its user. A later client with this ID is newer than the consent, which is then ignored.",
        "CONSENT",
    ),
];

/// An object of the company.
struct Object {
    kind: Deleted,
    id: Vec<u8>,
    deletion: Action,
}

impl Object {
    fn is_in(&self, key: &[u8]) -> bool {
        // A client ID is a word, which can also be a part of a longer one.
        let ends_there = |end: usize| self.kind != Client || key.get(end).is_none_or(|next| *next == 0);
        (0..key.len()).any(|start| key[start..].starts_with(&self.id) && ends_there(start + self.id.len()))
    }
}

fn list_objects(rows: &MemoryRows) -> Vec<Object> {
    macro_rules! objects {
        ($kind:ident, $table:ident, $deletion:expr) => {
            tables::$table
                .scan(rows, acme(), &[], None, usize::MAX)
                .unwrap()
                .into_iter()
                .map(|(id, row)| Object { kind: $kind, id, deletion: $deletion(row.value.id) })
        };
    }

    // Deleting the root user closes the account, which keeps its rows because it can be reopened.
    let root = super::super::pools::user(0);
    let users = objects!(User, USER, |user| Action::DeleteUser { user });
    users
        .filter(|user| user.id != root.uuid().as_bytes())
        .chain(objects!(Client, OPENID_CLIENT, |client| Action::OpenId(OpenIdCommand::DeleteClient {
            client
        })))
        .chain(objects!(Group, GROUP, |group| Action::Group(GroupCommand::Delete { group })))
        .chain(objects!(Service, SERVICE, |service| Action::DeleteServiceAccount { service }))
        .collect()
}

fn finish_jobs(rows: &mut MemoryRows, at: Timestamp) {
    for (work, action) in JOBS {
        while leader_work::has(rows, acme(), work) {
            // Logout tokens stay until they are delivered.
            if rows.apply(at, &command(&Actor::System, action.clone())).unwrap() == Reply::Changed(false) {
                break;
            }
        }
    }
}

/// The tables that have the ID of the object after its deletion; `None` if a rule rejects that.
fn list_remains(company: &Company, object: &Object) -> Option<Vec<&'static str>> {
    let mut rows = company.world.rows.clone();
    rows.apply(company.world.at, &command(&Actor::System, object.deletion.clone())).ok()?;
    finish_jobs(&mut rows, company.world.at);

    let tables = rows.rows.keys().filter_map(|key| match split_key_of(acme(), key) {
        Some((tag, rest)) => object.is_in(rest).then(|| tables::name_of(tag)),
        // Other accounts have objects with the same IDs, and the operators are users of `default`.
        None if account_of(key).is_some() || key.starts_with(&tables::OPERATOR.key(&[])) => None,
        None => object.is_in(key).then_some("a table of the cluster"),
    });
    Some(tables.collect())
}

#[test]
fn a_deleted_object_stays_only_in_the_keys_that_have_a_reason() {
    let mut deleted = BTreeSet::new();
    let mut remains = BTreeMap::new();
    for (number, history) in draw_histories().take(4 * super::super::config().cases as usize).enumerate() {
        let mut company = Company::new();
        for one in &history {
            company.make(one);
        }

        for object in list_objects(&company.world.rows) {
            let Some(tables) = list_remains(&company, &object) else { continue };
            deleted.insert(object.kind);
            for table in tables {
                remains.entry((object.kind, table)).or_insert(number);
            }
        }
    }

    remains.retain(|(kind, table), _| {
        !KEPT
            .iter()
            .any(|(kinds, _, tables)| kinds.contains(kind) && tables.split(' ').any(|kept| kept == *table))
    });
    assert_eq!(deleted, BTreeSet::from([User, Client, Group, Service]));
    assert!(
        remains.is_empty(),
        "delete these rows, or say in `KEPT` why not (each with the number of a history): {remains:?}"
    );
}
