//! An offboarding claims only what the application has shown.

use conclave_scim::outbound::Method;
use conclave_scim::outbound::mock::{Fault, Quirk};

use super::{Fate, MINUTE, QUICK, World, email, emails, pass};
use crate::domain::provisioning::Outcome;

#[tokio::test(start_paused = true)]
async fn a_deactivation_stores_what_was_seen() {
    for (quirk, read_fault, outcome) in [
        (Quirk::NoPatch, None, Outcome::Inactive),
        (Quirk::DeletesDeactivated, None, Outcome::Gone),
        (Quirk::NoContent, Some(Fault::status(405)), Outcome::Accepted),
        (Quirk::NoContent, Some(Fault::status(500)), Outcome::Accepted),
        (Quirk::DropsActive, None, Outcome::ActiveNotShown),
    ] {
        let world = World::with_users(0).await;
        world.application.set_quirks(&[Quirk::NoContent, quirk]);
        world.create_user(0);
        pass(5).await;

        world.application.queue_faults([None, read_fault]);
        world.disable(0);
        pass(5).await;
        assert_eq!(world.evidence_of(0).deactivation.unwrap().outcome, outcome);

        pass(2 * MINUTE).await;
        let has_ended = world.active_users().is_empty();
        assert_eq!(world.evidence_of(0).deactivation.unwrap().outcome.is_verified(), has_ended);
        assert_eq!(world.find_offboarding(0).unwrap().is_complete(), has_ended);
    }
}

#[tokio::test(start_paused = true)]
async fn an_account_with_another_name_is_deactivated_or_keeps_the_offboarding_open() {
    for (quirks, has_signed_in, is_found) in [
        (&[][..], true, true),
        (&[Quirk::UniqueEmails][..], false, true),
        (&[Quirk::NoEmailFilter][..], true, false),
        (&[Quirk::NoEmailFilter, Quirk::UniqueEmails][..], true, false),
    ] {
        let world = World::with_users(0).await;
        world.application.set_quirks(quirks);
        world.insert_own_account(0);
        world.create_user(0);
        if has_signed_in {
            world.sign_in(0).unwrap();
        }
        pass(30).await;

        world.disable(0);
        pass(2 * MINUTE).await;
        assert_eq!(world.active_users().is_empty(), is_found, "{quirks:?}");
        assert_eq!(world.find_offboarding(0).unwrap().is_complete(), is_found, "{quirks:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn an_unlinked_leaver_is_searched_by_email_and_an_empty_search_proves_nothing() {
    for has_account in [false, true] {
        let world = World::with_users(0).await;
        world.set_fate(|request| if request.method == Method::Post { Fate::Hangs } else { QUICK });
        world.create_user(0);
        pass(5).await;

        if has_account {
            world.insert_own_account(0);
        }
        world.disable(0);
        pass(2 * MINUTE).await;
        assert_eq!(world.active_users(), emails([]));
        assert_eq!(world.find_offboarding(0).unwrap().is_complete(), has_account);
    }
}

/// The token of another workspace gets the same responses.
#[tokio::test(start_paused = true)]
async fn an_unknown_id_proves_nothing() {
    for is_created_again in [false, true] {
        let world = World::with_users(1).await;
        world.application.delete_user(&world.application.user_id(&email(0)).unwrap());
        if is_created_again {
            world.request_sync();
            pass(MINUTE).await;
            assert_eq!(world.active_users(), emails([0]));
        }

        world.disable(0);
        pass(2 * MINUTE).await;
        assert!(!world.find_offboarding(0).unwrap().is_complete());
    }
}

#[tokio::test(start_paused = true)]
async fn a_second_account_keeps_the_offboarding_open_while_it_is_active() {
    let world = World::with_users(0).await;
    world.application.insert_user(&email(0));
    let second = world.insert_own_account(0);
    world.create_user(0);
    world.sign_in(0).unwrap();
    pass(10).await;

    world.disable(0);
    for seconds in [5, 2 * MINUTE] {
        pass(seconds).await;
        assert_eq!(world.application.is_active(&email(0)), Some(false));
        assert!(!world.find_offboarding(0).unwrap().is_complete());
    }

    world.application.set_attribute(&second, "active", false.into());
    world.request_sync();
    pass(MINUTE).await;
    assert!(world.find_offboarding(0).unwrap().is_complete());
}
