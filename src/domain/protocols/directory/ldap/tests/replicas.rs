//! Servers that lag, and end dates from entries.

use proptest::prelude::*;

use super::*;
use crate::directory::ldap::replica::{Counter, Replica, ReplicaId};

/// A controller behind the provider's one URL, and the changes of each controller that it has.
#[derive(Clone, Default)]
struct Controller {
    has: [u64; 3],
    /// The step at which Ann's entry was last set, and to what.
    entry: (u64, bool),
}

fn replica(database: usize, has: [u64; 3]) -> Replica {
    let counters: Vec<_> = (0..).zip(has).map(|(origin, number)| Counter { origin, number }).collect();
    Replica {
        id: ReplicaId::new(&LdapUrl::parse("ldaps://dc").unwrap(), database as u64 + 1),
        position: vec![counters[database]],
        received: counters,
        revision: u64::MAX,
        is_confirmed: false,
    }
}

impl World {
    fn store_from(&mut self, replica: Replica, change: Change) -> Reply {
        let (provider, read_at) = (self.provider.clone(), self.now);
        let command = LdapSourceCommand::StoreFrom {
            provider,
            read_at,
            replica: Box::new(replica),
            changes: vec![change],
        };
        self.run(Action::LdapSource(command)).unwrap()
    }

    fn store_expiry(&mut self, expiry: Expiry) {
        let details = UserDetails { expiry, ..UserDetails::default() };
        self.store_from(
            replica(0, [0; 3]),
            Change::UserWithDetails { new_id: BOB, entry: entry("1", "ann"), details },
        );
    }

    fn end_date(&self) -> Option<Timestamp> {
        end_date::of_user(&self.rows, ACCOUNT, ANN).unwrap()
    }

    fn expire_at(&mut self, date: Timestamp) {
        self.now = date;
        self.run(Action::EndDate(EndDateCommand::Expire { principals: vec![Principal::User(ANN)] })).unwrap();
    }
}

fn ann(changed_at: u64, is_disabled: bool) -> Change {
    let details = UserDetails { changed_at, ..UserDetails::default() };
    Change::UserWithDetails { new_id: BOB, entry: UserEntry { is_disabled, ..entry("1", "ann") }, details }
}

proptest! {
    /// Administrators change the entry at any controller, controllers replicate, and nodes read any of them.
    #[test]
    fn no_reading_enables_a_user_from_an_older_entry(steps in prop::collection::vec((0..4_u8, 0..3_usize, 0..3_usize, any::<bool>()), 1..40)) {
        let mut world = World::new(false);
        let mut controllers = vec![Controller::default(); 3];
        let mut disabled_at = 0;

        for (step, (kind, at, other, flag)) in (1..).zip(steps) {
            let source = controllers[other].clone();
            let controller = &mut controllers[at];
            if kind == 0 {
                controller.entry = (step, flag);
                controller.has[at] = step;
            } else if kind == 1 {
                controller.entry = controller.entry.max(source.entry);
                controller.has = [0, 1, 2].map(|origin| controller.has[origin].max(source.has[origin]));
                // A controller numbers the changes that it receives too.
                controller.has[at] = step;
            } else {
                let (changed_at, is_disabled) = controller.entry;
                let was_active = world.user(ANN).is_active();
                world.store_from(Replica { is_confirmed: flag, ..replica(at, controller.has) }, ann(changed_at, is_disabled));

                match (was_active, world.user(ANN).is_active()) {
                    (true, false) => disabled_at = changed_at,
                    (false, true) => prop_assert!(changed_at > disabled_at),
                    (true, true) | (false, false) => {}
                }
            }
        }
    }
}

#[test]
fn a_server_that_lags_does_not_create_a_deleted_leaver_again() {
    let mut world = World::new(false);
    world.store_from(replica(0, [5, 0, 0]), ann(5, true));
    world.run(Action::DeleteUser { user: ANN }).unwrap();

    assert_eq!(world.store_from(replica(1, [4, 9, 0]), ann(1, false)), Reply::Changed(false));
    assert_eq!(world.store_from(replica(1, [6, 9, 0]), ann(6, false)), Reply::Changed(true));
}

#[test]
fn a_server_does_not_agree_with_what_was_stored_during_its_reading() {
    let mut world = World::new(false);
    world.store_from(replica(0, [5, 0, 0]), ann(5, true));
    let agreement = || Change::Agreement(vec![entry("1", "ann").subject]);

    assert_eq!(
        world.store_from(Replica { revision: 0, ..replica(1, [0; 3]) }, agreement()),
        Reply::Changed(false)
    );
    assert_eq!(world.store_from(replica(1, [0; 3]), agreement()), Reply::Changed(true));
    world.store_from(replica(1, [0; 3]), ann(6, false));
    assert!(world.user(ANN).is_active());
}

#[test]
fn the_earlier_end_date_holds_and_each_side_lifts_only_its_own() {
    let mut world = World::new(false);
    let [early, own, late] = [100, 200, 300].map(|seconds| world.now.plus(Lifetime::from_secs(seconds)));
    world.run(Action::EndDate(EndDateCommand::SetUser { user: ANN, expires_at: Some(own) })).unwrap();

    for (expiry, expected) in [
        (Expiry::At(late), own),
        (Expiry::At(early), early),
        (Expiry::Unknown, early),
        (Expiry::Never, own),
        (Expiry::At(early), early),
    ] {
        world.store_expiry(expiry);
        assert_eq!(world.end_date(), Some(expected));
    }

    world.expire_at(early);
    assert!(!world.user(ANN).is_active());
    world.store_expiry(Expiry::At(late));
    assert!(world.user(ANN).is_active());

    world.expire_at(own);
    world.store_expiry(Expiry::At(late));
    assert!(!world.user(ANN).is_active());
}

#[test]
fn the_last_administrator_gets_no_end_date() {
    let mut world = World::new(false);
    world.make_administrator(ANN);

    world.store_expiry(Expiry::At(world.now.plus(Lifetime::from_secs(100))));
    assert_eq!(world.end_date(), None);
}

#[test]
fn behind_one_url_only_the_metadata_tells_servers_apart() {
    let mut world = World::new(false);
    let anonymous =
        |has| Replica { id: ReplicaId::new(&LdapUrl::parse("ldaps://dc").unwrap(), 0), ..replica(1, has) };
    world.store_from(anonymous([0, 5, 0]), ann(5, true));

    assert_eq!(world.store_from(anonymous([0, 4, 0]), ann(1, false)), Reply::Changed(false));
    assert_eq!(world.store_from(anonymous([0, 6, 0]), ann(6, false)), Reply::Changed(true));
}

#[test]
fn a_server_that_may_lag_disables_a_user_whom_the_settings_exclude() {
    let mut world = World::new(false);
    world.store_from(replica(1, [0, 4, 0]), ann(4, true));
    world.store_from(replica(1, [0, 5, 0]), ann(5, false));

    for (change, is_active) in [
        (Change::MissingUser(ANN), true),
        (Change::DisabledUser { user: ANN, changed_at: 4 }, true),
        (Change::DisabledUser { user: ANN, changed_at: 6 }, false),
    ] {
        world.store_from(replica(2, [0; 3]), change);
        assert_eq!(world.user(ANN).is_active(), is_active);
    }
}

#[test]
fn disabling_a_user_does_not_make_a_server_current_for_her() {
    let mut world = World::new(false);
    let named = |name: &str, changed_at, is_disabled| Change::UserWithDetails {
        new_id: BOB,
        entry: UserEntry { is_disabled, ..entry("1", name) },
        details: UserDetails { changed_at, ..UserDetails::default() },
    };
    world.store_from(replica(0, [5, 0, 0]), named("new", 5, false));

    world.store_from(replica(1, [4, 6, 0]), named("old", 6, true));
    for server in [replica(1, [4, 7, 0]), replica(0, [5, 0, 0])] {
        world.store_from(server, named("old", 7, false));
        assert!(!world.user(ANN).is_active());
    }

    world.store_from(replica(1, [5, 8, 0]), named("new", 7, false));
    assert!(world.user(ANN).is_active());
}
