//! After random changes, lost responses, outages and crashes, the application equals the intended state.

mod claims;

use std::collections::BTreeSet;

use conclave_cluster::testing::Random;
use conclave_scim::outbound::Method;
use conclave_scim::outbound::mock::Fault;
use tokio::time::sleep;

use super::{
    Fate, MINUTE, QUICK, World, account, change_client, change_email, change_settings, client, create_group,
    email, group, label, new_user, ours, pass, set_member, user,
};
use crate::app::provisioning::worker::Host;
use crate::domain::group::{GroupChanges, GroupCommand};
use crate::domain::openid::access::AccessChanges;
use crate::domain::openid::client::ClientSetting;
use crate::domain::openid::options::ClientOption;
use crate::domain::provisioning::{self, Profile, ProvisioningChanges, State};
use crate::domain::role::NewRole;
use crate::domain::user::UserStatus;
use crate::domain::{self, Action, GroupId, Principal, RoleName};

struct Simulation {
    world: World,
    random: Random,
    /// Whether the application also changes in ways that only a sync finds.
    has_drift: bool,
    /// The numbers of the users and groups. One that is deleted makes room for a new one.
    users: Vec<usize>,
    groups: Vec<usize>,
    /// No number is used twice, because the application keeps the names of leavers.
    last_number: usize,
}

/// `tests/run simulation` runs more.
const SEEDS: u64 = 4;
const STEPS: usize = 250;
const OWN_USER: &str = "own@x.test";
const SHARED_GROUP: &str = "group0";

#[tokio::test(start_paused = true)]
async fn the_application_ends_in_the_intended_state() {
    for seed in 0..count_seeds() {
        println!("seed {seed}");
        let profile = if seed % 3 == 0 { Profile::Aws } else { Profile::Generic };
        Simulation::new(seed, profile, seed % 2 == 1).run().await;
    }
}

impl Simulation {
    fn new(seed: u64, profile: Profile, has_drift: bool) -> Self {
        let world = World::new(profile);
        world.must(Action::CreateRole(NewRole { name: role(), description: None, permissions: [].into() }));
        let users: Vec<usize> = (0..10).collect();
        let groups: Vec<usize> = (0..4).collect();
        for number in &users {
            world.create_user(*number);
        }
        for number in &groups {
            world.must(create_group(*number, &format!("group{number}")));
        }
        Self { world, random: Random::new(seed), has_drift, users, groups, last_number: 100 }
    }

    async fn run(mut self) {
        let application = self.world.application.clone();
        let own_id = application.insert_user(OWN_USER);
        let shared_id = application.insert_group(SHARED_GROUP);
        application.set_member(&shared_id, &own_id, true);
        let own = application.user(OWN_USER);

        self.disturb_network();
        for _ in 0..STEPS {
            self.take_step().await;
            self.pause().await;
        }

        self.end_disturbances();
        pass(75 * MINUTE).await;
        self.check_leavers();
        if self.has_drift {
            self.world.request_sync();
            pass(2 * MINUTE).await;
        }

        self.check_state();
        assert_eq!(application.user(OWN_USER), own);
        assert!(application.groups().values().any(|members| members.contains(OWN_USER)));

        self.world.take_sent();
        self.world.request_sync();
        pass(MINUTE).await;
        assert_eq!(self.world.take_writes(), []);
        assert!(!self.world.status().is_sync_pending());
    }

    async fn pause(&self) {
        let longest = *self.random.pick(&[2, 30, 30, 300, 300, 3_000, 40_000]);
        sleep(self.random.millis(0, longest)).await;
    }

    fn end_disturbances(&self) {
        let application = &self.world.application;
        self.world.set_fate(|_| QUICK);
        application.set_fault(None);
        application.set_rate_limit(None);
        // These use up the faults that are still queued.
        for _ in 0..2 * STEPS {
            application.handle_http("GET", "/", b"");
        }
        self.world.set_state(State::Active);
    }

    fn disturb_network(&self) {
        let random = self.random.fork();
        let has_drift = self.has_drift;
        self.world.set_fate(move |request| match random.below(60) {
            0 => Fate::LosesResponse,
            1 => Fate::Hangs,
            // A creation that arrives after its user was renamed there would leave a second account.
            2 | 3 if has_drift && request.method != Method::Post => Fate::Late,
            _ => Fate::Takes(random.millis(2, 80)),
        });
    }

    async fn take_step(&mut self) {
        let application = self.world.application.clone();
        match self.random.below(30) {
            0 | 1 => {
                self.world.leader.abort_all();
                sleep(self.random.millis(100, 2_000)).await;
                self.world.replace_leader();
            }
            2 => application.set_fault(self.random.per_mille(300).then(|| Fault::status(503))),
            3 => application.queue_faults([None, Some(Fault::nonsense())]),
            4 if self.has_drift => {
                if let Some(remote_id) = application.user_id(&email(*self.random.pick(&self.users))) {
                    application.delete_user(&remote_id);
                }
            }
            _ => {
                for action in self.draw_actions() {
                    // Some are rejected, such as a cycle of groups.
                    let _ = self.world.try_to(action);
                }
            }
        }
    }

    fn draw_actions(&mut self) -> Vec<Action> {
        self.last_number += 1;
        let new = self.last_number;
        let one = *self.random.pick(&self.users);
        let team = *self.random.pick(&self.groups);
        let is_granted = self.random.per_mille(600);

        let action = match self.random.below(20) {
            0..=3 => {
                let status = if is_granted { UserStatus::Active } else { UserStatus::Disabled };
                Action::SetUserStatus { user: user(one), status }
            }
            4 => change_email(one, &email(new)),
            5 => {
                replace(&mut self.users, one, new);
                return vec![
                    Action::DeleteUser { user: user(one) },
                    Action::CreateUser(new_user(new, &email(new))),
                ];
            }
            6 => {
                let name = self.find_group_name(group(team)).unwrap();
                replace(&mut self.groups, team, new);
                let delete = Action::Group(GroupCommand::Delete { group: group(team) });
                return vec![delete, create_group(new, &name), self.draw_listed_groups()];
            }
            7 => {
                let changes = GroupChanges { name: Some(label(&format!("group{new}"))), description: None };
                Action::Group(GroupCommand::Update { group: group(team), changes })
            }
            8 | 9 => nest(group(team), group(*self.random.pick(&self.groups)), is_granted),
            10 if is_granted => Action::AssignRole { principal: Principal::User(user(one)), role: role() },
            10 => Action::UnassignRole { principal: Principal::User(user(one)), role: role() },
            11 => self.draw_rule(),
            12 => self.draw_listed_groups(),
            13 => {
                let states =
                    [State::Active, State::Active, State::Active, State::Paused, State::RemovalsOnly];
                let state = Some(*self.random.pick(&states));
                change_settings(ProvisioningChanges { state, ..ProvisioningChanges::default() })
            }
            _ => set_member(team, one, is_granted),
        };
        vec![action]
    }

    fn draw_rule(&self) -> Action {
        let rule = AccessChanges {
            everyone: Some(self.random.per_mille(300)),
            groups: Some(self.draw_groups()),
            roles: Some(vec![role()]),
            ..AccessChanges::default()
        };
        change_client(ClientSetting::Option(ClientOption::Access(Some(rule))))
    }

    fn draw_listed_groups(&self) -> Action {
        change_settings(ProvisioningChanges {
            groups: Some(self.draw_groups()),
            ..ProvisioningChanges::default()
        })
    }

    fn draw_groups(&self) -> Vec<GroupId> {
        self.groups.iter().copied().filter(|_| self.random.per_mille(700)).map(group).collect()
    }

    fn find_group_name(&self, id: GroupId) -> Option<String> {
        let found = domain::group::find(&self.world.node.view(), account(), id).unwrap();
        found.map(|row| row.value.name.to_string())
    }

    /// The names of the users who should be active, or those of them in a group.
    fn list_wanted(&self, within: Option<GroupId>) -> BTreeSet<String> {
        let rows = self.world.node.view();
        let settings = provisioning::find(&rows, account(), &client()).unwrap().unwrap().value;
        let mut names = BTreeSet::new();
        for row in domain::user::list(&rows, account(), None, 1_000).unwrap() {
            let groups = settings.wanted_groups(&rows, account(), row.value.id).unwrap();
            if provisioning::is_wanted(&rows, account(), &client(), row.value.id).unwrap()
                && within.is_none_or(|group| groups.contains(&group))
            {
                names.extend(row.value.email.map(|email| email.to_string()));
            }
        }
        ours(names)
    }

    /// This needs no sync, whatever has arrived late.
    fn check_leavers(&self) {
        let rows = self.world.node.view();
        for remote in self.world.application.users().values().filter(|remote| remote["active"] == true) {
            if let Some(id) = remote.get("externalId") {
                let id = id.as_str().unwrap().parse().unwrap();
                assert_eq!(provisioning::is_wanted(&rows, account(), &client(), id), Ok(true), "{remote:?}");
            }
        }
    }

    fn check_state(&self) {
        assert_eq!(self.world.active_users(), self.list_wanted(None));

        let settings =
            provisioning::find(&self.world.node.view(), account(), &client()).unwrap().unwrap().value;
        let mut remote_groups = self.world.application.groups();
        for id in settings.groups {
            let name = self.find_group_name(id).unwrap();
            assert_eq!(remote_groups.remove(&name).map(ours), Some(self.list_wanted(Some(id))), "{name}");
        }

        // Nothing corrects a late request for a group that is forgotten.
        if !self.has_drift {
            assert!(remote_groups.into_values().all(|members| ours(members).is_empty()));
        }
    }
}

fn count_seeds() -> u64 {
    std::env::var("CONCLAVE_SIM_SEEDS").map_or(SEEDS, |text| text.parse().unwrap())
}

fn nest(group: GroupId, member: GroupId, is_nested: bool) -> Action {
    Action::Group(if is_nested {
        GroupCommand::AddGroup { group, member }
    } else {
        GroupCommand::RemoveGroup { group, member }
    })
}

fn replace(numbers: &mut Vec<usize>, old: usize, new: usize) {
    numbers.retain(|number| *number != old);
    numbers.push(new);
}

fn role() -> RoleName {
    RoleName::parse("staff").unwrap()
}
