//! Adds quirks, rate limits, sign-ins, restores, and edits by users and a help desk. Once idle, the application grants no more than
//! Conclave, or the link and the offboarding say that it might.

use std::collections::BTreeMap;

use conclave_scim::Object;
use conclave_scim::outbound::mock::Quirk;
use serde_json::Value;

use super::{OWN_USER, STEPS, Simulation, count_seeds, role};
use crate::app::provisioning::tests::actors::HELP_DESK;
use crate::app::provisioning::tests::attributes::map;
use crate::app::provisioning::tests::rate_limits::limit;
use crate::app::provisioning::tests::{
    MINUTE, account, change_email, client, email, new_user, pass, provisioning_id, user,
};
use crate::app::provisioning::worker::Host;
use crate::domain::offboarding::items::Proof;
use crate::domain::openid::mapping::Source;
use crate::domain::provisioning::{self, HoldReason, Profile, Progress, State};
use crate::domain::restore::RestoredRow;
use crate::domain::{Action, Principal, effective};

struct Trial {
    simulation: Simulation,
    /// Whether the application ignores some ways to end access. Otherwise a report is not enough.
    is_obstinate: bool,
    /// The users of the accounts that sign-ins have created, by remote ID.
    own_accounts: BTreeMap<String, usize>,
    backup: Option<Backup>,
}

struct Backup {
    rows: Vec<RestoredRow>,
    users: Vec<usize>,
    groups: Vec<usize>,
}

const MANAGEABLE: [Quirk; 14] = [
    Quirk::NoPatch,
    Quirk::IgnoresPatch,
    Quirk::PatchNotFound,
    Quirk::PatchNotAllowed,
    Quirk::NoContent,
    Quirk::NoFilterPaths,
    Quirk::SkipsRemovalsByFilter,
    Quirk::StrictMembers,
    Quirk::DeletesDeactivated,
    Quirk::UniqueEmails,
    Quirk::NoEmailFilter,
    Quirk::FindsNoEmails,
    Quirk::UpsertsByEmail,
    Quirk::HidesInactive,
];
const OBSTINATE: [&[Quirk]; 3] = [
    &[Quirk::DropsActive],
    &[Quirk::KeepsGrants, Quirk::SkipsRemovalsByFilter, Quirk::SkipsRemovalsByList],
    &[Quirk::IgnoresPatch, Quirk::IgnoresPut],
];

#[tokio::test(start_paused = true)]
async fn the_application_grants_no_more_than_conclave_or_the_view_says_so() {
    // Each kind of application has its turn, however few seeds run.
    for (seed, kind) in (0..2 * count_seeds()).zip((0..OBSTINATE.len() + 2).cycle()) {
        let simulation = Simulation::new(seed, Profile::Generic, false);
        let obstinate = OBSTINATE.get(kind).copied();
        let mut quirks = obstinate.unwrap_or_default().to_vec();
        quirks.extend(MANAGEABLE.into_iter().filter(|_| simulation.random.per_mille(250)));
        println!("seed {seed}: {quirks:?}");

        simulation.world.application.set_quirks(&quirks);
        if quirks.contains(&Quirk::HidesInactive) {
            simulation.world.insert_inactive(OWN_USER);
        } else {
            simulation.world.application.insert_user(OWN_USER);
        }
        Trial { simulation, is_obstinate: obstinate.is_some(), own_accounts: BTreeMap::new(), backup: None }
            .run()
            .await;
    }
}

impl Trial {
    async fn run(mut self) {
        let application = self.simulation.world.application.clone();
        let owner = application.user(OWN_USER);
        let rate_limit = *self.simulation.random.pick(&[None, Some(limit(5, 1)), Some(limit(2, 3))]);
        application.set_rate_limit(rate_limit);
        self.simulation.world.create_help_desk();
        map(&self.simulation.world, vec![("roles", Source::Roles)]);
        self.simulation.world.must(self.simulation.draw_listed_groups());
        pass(MINUTE).await;

        self.simulation.disturb_network();
        for _ in 0..STEPS / 2 {
            self.simulation.take_step().await;
            self.take_step();
            self.simulation.pause().await;
        }
        self.simulation.end_disturbances();
        application.set_rate_limit(rate_limit);
        pass(75 * MINUTE).await;

        assert_eq!(application.user(OWN_USER), owner);
        assert!(application.groups().values().all(|members| !members.contains(OWN_USER)));
        for (remote_id, remote) in application.users() {
            let Some(number) = self.find_user(&remote_id, &remote) else { continue };
            self.check_groups(number, &remote);
            if remote["active"] == true {
                self.check_active_account(number, &remote_id, &remote);
            }
        }
    }

    /// Some steps are rejected, such as those of a disabled user.
    fn take_step(&mut self) {
        let Simulation { world, random, users, groups, last_number, .. } = &mut self.simulation;
        *last_number += 1;
        let new = *last_number;
        let one = *random.pick(users.as_slice());
        let principal = Principal::User(user(one));

        match random.below(40) {
            0 | 1 => drop(world.try_as(one, change_email(one, &email(new)))),
            2 => drop(world.try_as(HELP_DESK, change_email(one, OWN_USER))),
            3 | 4 => {
                let created = world.try_as(HELP_DESK, Action::CreateUser(new_user(new, OWN_USER)));
                users.extend(created.is_ok().then_some(new));
            }
            5 | 6 => {
                world.create_user(new);
                world.must(Action::AssignRole { principal: Principal::User(user(new)), role: role() });
                world.sign_in(new).unwrap();
                self.own_accounts.insert(world.insert_own_account(new), new);
                users.push(new);
            }
            7..=9 => drop(world.try_to(Action::AssignRole { principal, role: role() })),
            10..=12 => drop(world.try_to(Action::UnassignRole { principal, role: role() })),
            13 => match self.backup.take() {
                None => {
                    self.backup =
                        Some(Backup { rows: world.back_up(), users: users.clone(), groups: groups.clone() });
                }
                Some(backup) => {
                    world.restore(&backup.rows);
                    *users = backup.users;
                    *groups = backup.groups;
                }
            },
            14 | 15 => world.set_state(State::Active),
            16..=20
                if world
                    .evidence_of(one)
                    .hold
                    .is_some_and(|hold| hold.reason == HoldReason::Reactivation) =>
            {
                world.confirm_hold(one);
            }
            _ => {}
        }
    }

    /// Whose account it really is, whatever the links say.
    fn find_user(&self, remote_id: &str, remote: &Object) -> Option<usize> {
        self.own_accounts.get(remote_id).copied().or_else(|| {
            let external_id = remote.get("externalId")?.as_str()?;
            (0..=self.simulation.last_number).find(|number| user(*number).to_string() == external_id)
        })
    }

    fn is_wanted(&self, number: usize) -> bool {
        provisioning::is_wanted(&self.simulation.world.node.view(), account(), &client(), user(number))
            .unwrap()
    }

    fn check_active_account(&self, number: usize, remote_id: &str, remote: &Object) {
        let world = &self.simulation.world;
        let report = world.find_offboarding(number).unwrap();
        assert!(!report.is_complete(), "{remote:?} {report:?}");

        let link = world.find_link(number);
        let Some(link) = link.as_ref().filter(|link| link.remote_id.as_deref() == Some(remote_id)) else {
            let has_failed = link.as_ref().is_some_and(|link| link.error.is_some());
            assert!(has_failed || self.own_accounts.contains_key(remote_id), "{remote:?} {link:?}");
            return;
        };
        let is_verified = report.items.iter().any(|item| matches!(item.proof, Some(Proof::Verified { .. })));
        assert!(!is_verified && world.evidence_of(number).may_be_active(link), "{remote:?} {report:?}");

        if !self.is_wanted(number) || self.has_excess_role(number, remote) {
            let is_reported = link.error.is_some() || matches!(link.progress, Progress::Deactivated { .. });
            assert!(self.is_obstinate && is_reported, "{remote:?} {link:?}");
        }
    }

    fn has_excess_role(&self, number: usize, remote: &Object) -> bool {
        let rows = self.simulation.world.node.view();
        let roles = effective::roles_of(&rows, account(), &Principal::User(user(number))).unwrap();
        let mut shown = remote.get("roles").and_then(Value::as_array).into_iter().flatten();
        shown.any(|item| roles.iter().all(|role| item["value"] != role.as_str()))
    }

    fn check_groups(&self, number: usize, remote: &Object) {
        let world = &self.simulation.world;
        let rows = world.node.view();
        let settings = provisioning::find(&rows, account(), &client()).unwrap().unwrap().value;
        let wanted = settings.wanted_groups(&rows, account(), user(number)).unwrap();

        let mut groups = world.application.groups();
        groups.retain(|_, members| members.contains(remote["userName"].as_str().unwrap()));
        for name in groups.keys() {
            let remote_id = world.application.group_id(name).unwrap();
            let group = provisioning::group_of_remote_id(&rows, account(), provisioning_id(), &remote_id)
                .unwrap()
                .unwrap();
            if self.is_wanted(number) && wanted.contains(&group) {
                continue;
            }

            let link = world.find_link(number).unwrap();
            let is_reported = link.groups.iter().any(|member| member.group == group && !member.is_confirmed);
            assert!(self.is_obstinate && is_reported, "{name} {link:?}");
        }
    }
}
