//! Only accounts that are ours get changed: matches, rejected creations, restores and orphans.

use conclave_scim::outbound::mock::{Fault, Quirk};
use serde_json::json;

use super::actors::HELP_DESK;
use super::{MINUTE, World, account, client, email, emails, new_user, pass, provisioning_id, user};
use crate::app::provisioning::worker::Host;
use crate::domain::Action;
use crate::domain::provisioning::orphans::{self, OrphanResult};
use crate::domain::provisioning::{ProvisioningCommand, State};

const OWNER: &str = "owner@x.test";

#[tokio::test(start_paused = true)]
async fn a_help_desk_does_not_reach_the_owner_without_a_confirmation() {
    for name in [OWNER, "admin"] {
        let world = World::with_users(0).await;
        let remote_id = world.application.insert_user(name);
        world.application.set_attribute(&remote_id, "emails", json!([{"value": OWNER}]));
        world.application.set_quirks(&[Quirk::UniqueEmails]);
        let before = world.application.user(name);

        world.create_help_desk();
        world.try_as(HELP_DESK, Action::CreateUser(new_user(0, OWNER))).unwrap();
        pass(10).await;
        assert!(world.take_writes().iter().all(|request| !super::mentions(request, OWNER)));
        pass(MINUTE).await;
        assert!(world.take_sent().is_empty());

        world.must(Action::DeleteUser { user: user(0) });
        world.request_sync();
        pass(2 * MINUTE).await;
        assert_eq!(world.application.user(name), before);
        assert!(!world.find_offboarding(0).unwrap().is_complete());

        world.confirm_hold(0);
        pass(5).await;
        assert_eq!(world.application.is_active(name), Some(false));
    }
}

#[tokio::test(start_paused = true)]
async fn a_further_address_of_another_account_links_nothing() {
    let world = World::with_users(0).await;
    let remote_id = world.application.insert_user(OWNER);
    world.application.set_attribute(&remote_id, "emails", json!([{"value": OWNER}, {"value": email(0)}]));

    world.create_user(0);
    world.sign_in(0).unwrap();
    pass(5).await;
    assert!(world.evidence_of(0).is_match_held() && world.take_writes().is_empty());
}

#[tokio::test(start_paused = true)]
async fn whoever_gets_the_name_of_a_failed_creation_is_left_alone() {
    for (status, is_definite) in [(400, true), (500, false)] {
        let world = World::with_users(0).await;
        world.application.reject_user(&email(0), Some(status));
        world.create_user(0);
        pass(30).await;

        world.application.reject_user(&email(0), None);
        let remote_id = world.application.insert_user(&email(0));
        world.application.set_attribute(&remote_id, "externalId", json!("another"));
        world.disable(0);
        pass(2 * MINUTE).await;
        assert_eq!(world.active_users(), emails([0]));
        assert_eq!(world.find_offboarding(0).unwrap().is_complete(), is_definite);
    }
}

#[tokio::test(start_paused = true)]
async fn a_restore_reactivates_nobody_without_a_confirmation() {
    for quirks in [&[][..], &[Quirk::DeletesDeactivated][..]] {
        let world = World::with_users(3).await;
        world.application.set_quirks(quirks);
        world.send_group(0, "Platform", 0..3);
        pass(5).await;
        let backup = world.back_up();

        // The second link does not know of the deactivation, as in a cluster from a backup.
        world.disable(0);
        let remote_id = world.application.user_id(&email(1)).unwrap();
        world.application.set_attribute(&remote_id, "active", json!(false));
        pass(5).await;

        world.restore(&backup);
        world.set_state(State::Active);
        world.request_sync();
        pass(2 * MINUTE).await;
        assert_eq!(world.active_users(), emails([2]));
        assert_eq!(world.application.members("Platform"), emails([2]));

        world.confirm_hold(0);
        pass(10).await;
        assert_eq!(world.active_users(), emails([0, 2]));
        assert_eq!(world.application.members("Platform"), emails([0, 2]));
    }
}

#[tokio::test(start_paused = true)]
async fn selected_orphans_are_deactivated_unless_they_are_linked_first() {
    let mut world = World::with_users(0).await;
    let ids = [0, 1, 2, 3].map(|number| world.application.insert_user(&email(number)));
    world.application.reject_user(&email(2), Some(400));

    // The first is linked while it waits for its retry. The last is not selected.
    world.application.queue_faults([None, Some(Fault::status(408))]);
    let queue = |remote_ids: &[String]| {
        Action::Provisioning(ProvisioningCommand::DeactivateOrphans {
            client: client(),
            id: provisioning_id(),
            remote_ids: remote_ids.to_vec(),
        })
    };
    world.must(queue(&ids[..1]));
    world.create_user(0);
    pass(10).await;

    world.must(queue(&ids[1..3]));
    world.replace_leader();
    pass(10).await;
    assert_eq!(world.active_users(), emails([0, 2, 3]));

    let results =
        ids.map(|id| orphans::find(&world.node.view(), account(), provisioning_id(), &id).unwrap()?.result);
    assert!(
        matches!(
            results,
            [Some(OrphanResult::Skipped), Some(OrphanResult::Sent(_)), Some(OrphanResult::Failed(_)), None]
        ),
        "{results:?}"
    );
}

#[tokio::test(start_paused = true)]
async fn after_a_restore_a_rejected_creation_leads_to_no_reactivation() {
    let world = World::with_users(0).await;
    world.application.set_quirks(&[Quirk::UniqueEmails]);
    world.application.set_attribute(&world.insert_own_account(0), "active", json!(false));
    world.set_state(State::Paused);
    world.create_user(0);

    world.restore(&world.back_up());
    world.set_state(State::Active);
    pass(2 * MINUTE).await;
    assert!(world.active_users().is_empty() && world.evidence_of(0).hold.is_some());
}
