//! Tests that no administrator, standing or activated, erases evidence quietly.

use proptest::prelude::*;

use super::first_factors::configure_mail;
use super::*;
use crate::audit::retention::{self, DELAY};
use crate::audit::{self, Trail, TrailCommand};
use crate::restore::{self, Renewal};
use crate::role::RoleChanges;
use crate::settings::{self, Retention, SettingsChanges};
use crate::user::deletion::DeletionCommand;

const SHORT: Retention = Retention { acts: DAY, checks: 0 };

fn set(retention: Retention) -> Action {
    Action::ChangeSettings(SettingsChanges { retention: Some(retention), ..SettingsChanges::default() })
}

fn confirm(seen: Retention) -> Action {
    Action::Trail(TrailCommand::ConfirmRetention(seen))
}

/// Hank may change the settings.
fn with_administrator() -> World {
    let mut world = World::new();
    let add = [Permission::parse("iam:settings:write").unwrap()].into();
    world.run(Action::UpdateRole {
        role: role("desk"),
        changes: RoleChanges { add, ..RoleChanges::default() },
    });
    configure_mail(&mut world);
    world
}

impl World {
    fn wait(&mut self, time: Lifetime) -> Retention {
        self.now = self.now.plus(time);
        retention::in_force(&self.rows, acme(), self.now).unwrap()
    }

    fn list_notified(&self) -> Vec<UserId> {
        let mails = outbox::list(&self.rows, acme(), None, usize::MAX).unwrap();
        let about = mails
            .iter()
            .filter(|mail| matches!(mail.content, Content::Notice(Notice::RetentionShortened { .. })));
        let mut users: Vec<_> = about.filter_map(|mail| mail.user).collect();
        users.sort();
        users
    }

    /// Each new record deletes old ones.
    fn has_first_record(&mut self) -> bool {
        self.run(leave(TEAM));
        self.run(join(TEAM, None));
        audit::head(&self.rows, acme(), Trail::Acts).unwrap().first == 1
    }
}

#[test]
fn a_shorter_retention_waits_for_a_confirmation_and_a_week() {
    let mut world = with_administrator();
    world.run(just_in_time(ADMINS, STAFF));
    world.send(HANK, set(SHORT)).unwrap();
    assert_eq!(settings::of(&world.rows, acme()).unwrap().retention, SHORT);
    assert_eq!(world.list_notified(), [ROOT, ANN, HANK]);

    assert_eq!(world.wait(DELAY), Retention::default());
    assert!(world.has_first_record());
    assert!(matches!(world.send(HANK, confirm(SHORT)), Err(Rejection::Forbidden(_))));
    assert!(matches!(world.send(ROOT, confirm(Retention::default())), Err(Rejection::Invalid { .. })));

    world.send(ROOT, confirm(SHORT)).unwrap();
    assert!(!world.has_first_record());
}

#[test]
fn a_holder_of_everything_waits_too_and_can_be_overruled() {
    for is_overruled in [false, true] {
        let mut world = with_administrator();
        world.send(ROOT, set(SHORT)).unwrap();
        assert_eq!(world.wait(Lifetime(DELAY.0 - 10)), Retention::default());

        if is_overruled {
            world.send(HANK, set(Retention::default())).unwrap();
        }
        assert_eq!(world.wait(DAY) == SHORT, !is_overruled);
    }
}

#[test]
fn a_change_of_one_value_does_not_confirm_the_other() {
    let mut world = with_administrator();
    world.send(HANK, set(Retention { acts: DAY, ..Retention::default() })).unwrap();
    world.send(ROOT, set(SHORT)).unwrap();

    assert_eq!(world.wait(DELAY), Retention::default());
}

#[test]
fn a_restore_does_not_shorten_the_retention() {
    let mut world = with_administrator();
    world.send(ROOT, set(SHORT)).unwrap();
    assert_eq!(world.wait(DELAY), SHORT);
    let backup = world.back_up();
    world.send(ROOT, set(Retention::default())).unwrap();

    world.restore(backup);
    assert_eq!(world.wait(DELAY), Retention::default());
    assert!(retention::find_pending(&world.rows, acme(), world.now).unwrap().is_some());
}

#[test]
fn a_restored_cluster_does_not_apply_what_was_canceled_after_the_backup() {
    let mut world = with_administrator();
    world.send(ROOT, set(SHORT)).unwrap();

    world.now = world.now.plus(DELAY);
    restore::renew(&mut world.rows, world.now, 1_000, Renewal::Restored { keep_api_keys: false }, "")
        .unwrap();
    assert_eq!(world.wait(DELAY), Retention::default());
    assert_eq!(world.list_notified(), [ROOT, HANK]);
}

#[test]
fn the_logins_of_deleted_users_stay_meanwhile() {
    let mut world = with_administrator();
    world.run(DeletionCommand::KeepLogins(true).into());
    world.run(Action::DeleteUser { user: ANN });
    world.send(ROOT, set(SHORT)).unwrap();

    for (days, is_kept) in [(6, true), (2, false)] {
        world.wait(Lifetime(days * DAY.0));
        assert_eq!(deleted_logins::find_expired(&world.rows, acme(), world.now).unwrap().is_empty(), is_kept);
    }
}

#[test]
fn other_notices_do_not_use_up_the_announcement() {
    let mut world = with_administrator();
    for _ in 0..40 {
        world.run(Action::SetPassword {
            user: ROOT,
            password: PasswordHash::new("new".to_owned()),
            history: 0,
        });
    }

    world.send(HANK, set(SHORT)).unwrap();
    assert_eq!(world.list_notified(), [ROOT, HANK]);
}

#[test]
fn closed_requests_stay_meanwhile() {
    let mut world = with_administrator();
    world.run(just_in_time(ADMINS, STAFF));
    let request = world.request(ANN, ADMINS).unwrap();
    world.send(ANN, set(SHORT)).unwrap();
    world.cancel(request).unwrap();

    for (days, is_kept) in [(6, true), (2, false)] {
        world.wait(Lifetime(days * DAY.0));
        world.clear_up();
        assert_eq!(find(&world.rows, acme(), request.id).unwrap().is_some(), is_kept);
    }
}

#[derive(Clone, Copy, Debug)]
enum Step {
    Set(UserId, Retention),
    Confirm(UserId),
    BackUp,
    Restore,
    Wait(u64),
}

fn any_step() -> impl Strategy<Value = Step> {
    let who = || prop::sample::select(vec![ROOT, HANK]);
    let retention =
        (1..4_u64, 0..3_u64).prop_map(|(days, checks)| Retention { acts: Lifetime(days * DAY.0), checks });
    prop_oneof![
        4 => (who(), retention).prop_map(|(who, retention)| Step::Set(who, retention)),
        2 => who().prop_map(Step::Confirm),
        1 => Just(Step::BackUp),
        1 => Just(Step::Restore),
        4 => (1..9_u64).prop_map(Step::Wait),
    ]
}

proptest! {
    #[test]
    fn whatever_shortens_the_retention_was_asked_for_a_week_and_allowed(steps in prop::collection::vec(any_step(), 1..30)) {
        let values = |one: Retention| [one.acts.0, one.checks];
        let mut world = with_administrator();
        let mut backup = world.back_up();
        let mut in_force = values(Retention::default());
        // What the settings have said and since when, and what a holder of `*` has set or confirmed.
        let mut requested = vec![(world.now, in_force)];
        let mut allowed = Vec::new();

        for step in steps {
            let shown = settings::of(&world.rows, acme()).unwrap().retention;
            match step {
                Step::Set(who, retention) => drop(world.send(who, set(retention))),
                Step::Confirm(who) => drop(world.send(who, confirm(shown))),
                Step::BackUp => backup = world.back_up(),
                Step::Restore => world.restore(backup.clone()),
                Step::Wait(days) => world.now = world.now.plus(Lifetime(days * DAY.0)),
            }
            let shown = values(settings::of(&world.rows, acme()).unwrap().retention);
            requested.push((world.now, shown));
            allowed.extend(matches!(step, Step::Set(ROOT, _) | Step::Confirm(ROOT)).then_some(shown));

            let now = values(world.wait(Lifetime(0)));
            let a_week_ago = requested.iter().rposition(|(at, _)| at.plus(DELAY) <= world.now);
            for field in (0..2).filter(|field| now[*field] < in_force[*field]) {
                let was_asked = a_week_ago.is_some_and(|from| requested[from..].iter().all(|(_, one)| one[field] <= now[field]));
                prop_assert!(was_asked && allowed.iter().any(|one| one[field] <= now[field]), "{step:?}");
            }
            in_force = now;
        }
    }
}
