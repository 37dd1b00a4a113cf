//! A creation neither overwrites nor reactivates an account without a confirmation.

use conclave_scim::outbound::mock::Quirk;

use super::actors::HELP_DESK;
use super::rate_limits::limit;
use super::{MINUTE, World, change_email, email, emails, mentions, new_user, pass};
use crate::domain::Action;
use crate::domain::level::{EVIDENCE, LEVEL};
use crate::domain::provisioning::{HoldReason, Profile, State};

fn find_reason(world: &World, number: usize) -> Option<HoldReason> {
    world.evidence_of(number).hold.map(|hold| hold.reason)
}

#[tokio::test(start_paused = true)]
async fn one_list_replaces_the_email_filter_for_all_users_of_a_help_desk() {
    for quirk in [Quirk::NoEmailFilter, Quirk::FindsNoEmails] {
        let world = World::with_users(0).await;
        world.application.set_quirks(&[quirk, Quirk::UpsertsByEmail, Quirk::CapsPages]);
        world.insert_inactive("former@x.test");
        world.application.set_rate_limit(Some(limit(2, 1)));
        world.insert_own_account(0);
        let before = world.application.user("user0");

        world.create_help_desk();
        for number in 0..20 {
            world.try_as(HELP_DESK, Action::CreateUser(new_user(number, &email(number)))).unwrap();
        }
        pass(5 * MINUTE).await;
        assert_eq!(world.application.user("user0"), before);
        assert_eq!(find_reason(&world, 0), Some(HoldReason::Match));
        assert!(world.active_users().is_superset(&emails(1..20)));

        let pages = world.take_sent().iter().filter(|(_, request)| mentions(request, "startIndex")).count();
        assert!(pages <= 6, "{pages}");
    }
}

#[tokio::test(start_paused = true)]
async fn without_a_whole_list_each_address_needs_its_own_confirmation() {
    let world = World::with_users(0).await;
    world.application.set_quirks(&[Quirk::NoEmailFilter, Quirk::UpsertsByEmail, Quirk::OverstatesTotal]);
    world.insert_inactive("former@x.test");
    world.create_help_desk();
    world.try_as(HELP_DESK, Action::CreateUser(new_user(0, &email(0)))).unwrap();
    pass(10).await;
    world.take_sent();
    pass(MINUTE).await;
    assert!(world.take_sent().is_empty());

    world.confirm_hold(0);
    world.try_as(HELP_DESK, change_email(0, &email(1))).unwrap();
    pass(10).await;
    assert_eq!(find_reason(&world, 0), Some(HoldReason::UncheckedCreation));
    assert!(world.active_users().is_empty());

    world.confirm_hold(0);
    pass(10).await;
    assert_eq!(world.active_users(), emails([1]));
}

#[tokio::test(start_paused = true)]
async fn after_a_restore_a_creation_waits_if_inactive_accounts_may_be_hidden() {
    for (quirks, created) in [(&[Quirk::HidesInactive, Quirk::UpsertsByEmail][..], 2..3), (&[][..], 1..3)] {
        let world = World::with_users(0).await;
        world.application.set_quirks(quirks);
        world.insert_inactive(&email(0));
        world.set_state(State::Paused);
        world.create_user(0);
        world.create_user(1);

        world.restore(&world.back_up());
        pass(1).await;
        world.create_user(2);
        world.set_state(State::Active);
        world.request_sync();
        pass(2 * MINUTE).await;
        assert_eq!(world.active_users(), emails(created));

        world.confirm_hold(0);
        world.disable(1);
        pass(10).await;
        assert_eq!(world.active_users(), emails([0, 2]));
        assert_eq!(find_reason(&world, 1), None);
    }
}

#[tokio::test(start_paused = true)]
async fn a_list_says_nothing_about_a_later_address() {
    let world = World::with_users(0).await;
    world.application.set_quirks(&[Quirk::NoEmailFilter, Quirk::UpsertsByEmail]);
    world.insert_inactive("former@x.test");
    world.create_help_desk();
    world.try_as(HELP_DESK, Action::CreateUser(new_user(0, &email(0)))).unwrap();
    pass(10).await;

    world.insert_own_account(1);
    let before = world.application.user("user1");
    world.try_as(HELP_DESK, Action::CreateUser(new_user(1, &email(1)))).unwrap();
    pass(10).await;
    assert_eq!(world.application.user("user1"), before);
    assert_eq!(find_reason(&world, 1), Some(HoldReason::Match));
}

#[tokio::test(start_paused = true)]
async fn steady_arrivals_share_lists_and_starve_nobody() {
    let world = World::with_users(30).await;
    world.application.set_quirks(&[Quirk::NoEmailFilter, Quirk::CapsPages]);
    world.insert_inactive("former@x.test");
    world.application.set_rate_limit(Some(limit(5, 1)));
    world.create_help_desk();
    for number in 30..90 {
        world.try_as(HELP_DESK, Action::CreateUser(new_user(number, &email(number)))).unwrap();
        pass(2).await;
    }
    assert!(world.active_users().len() >= 35);

    pass(5 * MINUTE).await;
    assert_eq!(world.active_users(), emails(0..90));
    let lists = world.take_sent().iter().filter(|(_, request)| mentions(request, "startIndex=1&")).count();
    assert!(lists <= 30, "{lists}");
}

/// Provisioning that release 0.5.0 has set up, after upgrades to these levels.
async fn upgrade(levels: &[u32]) -> World {
    let world = World::at_level(Profile::Generic, EVIDENCE - 1);
    for level in levels {
        pass(1).await;
        world.node.raise_level(*level);
    }
    world.create_help_desk();
    world
}

#[tokio::test(start_paused = true)]
async fn earlier_settings_need_no_evidence_unless_the_cluster_has_required_it() {
    for (levels, reason) in [(&[LEVEL][..], None), (&[EVIDENCE, LEVEL], Some(HoldReason::UncheckedCreation))]
    {
        let world = upgrade(levels).await;
        world.try_as(HELP_DESK, Action::CreateUser(new_user(0, &email(0)))).unwrap();
        pass(MINUTE).await;

        assert_eq!(find_reason(&world, 0), reason);
        assert_eq!(world.active_users().contains(&email(0)), reason.is_none());
    }
}

#[tokio::test(start_paused = true)]
async fn earlier_settings_still_hold_matches_and_restored_users() {
    let world = upgrade(&[LEVEL]).await;
    world.application.set_quirks(&[Quirk::NoEmailFilter, Quirk::UpsertsByEmail]);
    world.insert_own_account(0);
    let before = world.application.user("user0");

    world.try_as(HELP_DESK, Action::CreateUser(new_user(0, &email(0)))).unwrap();
    pass(MINUTE).await;
    assert_eq!(world.application.user("user0"), before);
    assert_eq!(find_reason(&world, 0), Some(HoldReason::Match));

    world.set_state(State::Paused);
    world.create_user(1);
    world.restore(&world.back_up());
    world.set_state(State::Active);
    pass(2 * MINUTE).await;
    assert_eq!(find_reason(&world, 1), Some(HoldReason::RestoredCreation));
}
