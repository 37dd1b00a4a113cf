//! A doubtful user is created inactive, and activated only on evidence that no hidden account was overwritten.

use conclave_scim::outbound::mock::{Fault, Quirk};
use conclave_scim::outbound::{Method, Response};
use serde_json::json;
use uuid::Uuid;

use super::actors::HELP_DESK;
use super::{Fate, HOUR, MINUTE, QUICK, World, client, email, emails, label, mentions, new_user, pass};
use crate::domain::openid::mapping::Source;
use crate::domain::provisioning::{
    AttributeMapping, HoldReason, ProvisioningChanges, ProvisioningCommand, ProvisioningUrl, State, Token,
};
use crate::domain::user::NewUser;
use crate::domain::{Action, ProvisioningId, Sealed, UserName};

const HIDING: &[Quirk] = &[Quirk::HidesInactive, Quirk::UpsertsByEmail];
const ACTIVATING: &[Quirk] = &[Quirk::HidesInactive, Quirk::UpsertsByEmail, Quirk::CreatesActive];

impl World {
    async fn with_help_desk(quirks: &[Quirk]) -> Self {
        let world = Self::with_users(0).await;
        world.application.set_quirks(quirks);
        world.create_help_desk();
        pass(10).await;
        world.take_sent();
        world
    }

    fn create_untrusted(&self, number: usize) {
        self.try_as(HELP_DESK, Action::CreateUser(new_user(number, &email(number)))).unwrap();
    }

    /// Replaces the leader while it waits for the response to a creation.
    async fn interrupt_creation(&mut self) {
        self.set_fate(|request| if request.method == Method::Post { Fate::LosesResponse } else { QUICK });
        pass(5).await;
        self.set_fate(|_| QUICK);
        self.replace_leader();
    }
}

#[tokio::test(start_paused = true)]
async fn a_conforming_application_gets_one_inactive_creation() {
    for is_interrupted in [false, true] {
        let mut world = World::with_help_desk(&[]).await;
        world.create_untrusted(0);
        if is_interrupted {
            world.interrupt_creation().await;
        }
        pass(MINUTE).await;
        world.create_untrusted(1);
        pass(10).await;

        assert_eq!(world.active_users(), emails(0..2));
        let writes = world.take_writes();
        assert_eq!(writes.iter().filter(|request| mentions(request, r#""active":false"#)).count(), 1);
    }
}

#[tokio::test(start_paused = true)]
async fn a_chosen_username_activates_no_account_without_evidence() {
    for (quirks, is_active) in [(HIDING, false), (&[][..], true)] {
        let world = World::with_help_desk(quirks).await;
        let attributes = Some(vec![AttributeMapping { name: label("userName"), source: Source::Login }]);
        world.change_settings(ProvisioningChanges { attributes, ..ProvisioningChanges::default() });
        pass(5).await;

        let name = UserName::parse("admin").ok();
        world.must(Action::CreateUser(NewUser { name, ..new_user(0, &email(0)) }));
        pass(MINUTE).await;
        assert_eq!(world.application.is_active("admin"), Some(is_active));
    }
}

#[tokio::test(start_paused = true)]
async fn a_hidden_account_stays_inactive_until_a_confirmation() {
    for (quirks, is_interrupted) in [(HIDING, false), (HIDING, true), (ACTIVATING, false), (ACTIVATING, true)]
    {
        let mut world = World::with_help_desk(quirks).await;
        world.application.set_attribute(&world.application.insert_user(&email(0)), "active", json!(false));
        world.create_untrusted(0);
        if is_interrupted {
            world.interrupt_creation().await;
        }
        pass(MINUTE).await;
        world.request_sync();
        pass(MINUTE).await;
        assert!(world.active_users().is_empty() && world.evidence_of(0).is_match_held());

        world.confirm_hold(0);
        pass(10).await;
        assert_eq!(world.active_users(), emails([0]));
    }
}

#[tokio::test(start_paused = true)]
async fn only_201_with_a_fresh_time_proves_an_account_new() {
    for (status, time, is_new) in
        [(201, "00:05:20", true), (200, "00:05:20", false), (201, "00:00:00", false)]
    {
        let world = World::with_help_desk(HIDING).await;
        pass(5 * MINUTE).await;
        let application = world.application.clone();
        let id = application.insert_user(&email(0));
        application.set_attribute(&id, "active", json!(false));

        let created = format!("1970-01-01T{time}Z");
        let body = json!({"id": id, "active": false, "meta": {"created": created}});
        world.set_fate(move |request| {
            if request.method == Method::Post {
                application.queue_faults([Some(Fault::Respond(Response::new(status, body.to_string())))]);
            }
            QUICK
        });
        world.create_untrusted(0);
        pass(10).await;
        assert_eq!(world.application.is_active(&email(0)), Some(is_new));
    }
}

#[tokio::test(start_paused = true)]
async fn a_rejected_inactive_creation_is_held() {
    let world = World::with_help_desk(HIDING).await;
    world.application.reject_user(&email(0), Some(400));
    world.create_untrusted(0);
    pass(10).await;
    assert_eq!(world.evidence_of(0).hold.unwrap().reason, HoldReason::UncheckedCreation);

    world.application.reject_user(&email(0), None);
    world.confirm_hold(0);
    pass(10).await;
    assert_eq!(world.active_users(), emails([0]));
}

#[tokio::test(start_paused = true)]
async fn a_conflict_is_shown_and_retried() {
    let world = World::with_help_desk(&[]).await;
    world.application.reject_user(&email(0), Some(409));
    world.create_untrusted(0);
    pass(10).await;
    assert!(world.evidence_of(0).hold.is_none() && world.find_link(0).unwrap().error.is_some());

    world.application.reject_user(&email(0), None);
    pass(2 * HOUR).await;
    assert_eq!(world.active_users(), emails([0]));
}

#[tokio::test(start_paused = true)]
async fn new_accounts_that_vanish_end_in_a_hold() {
    let world = World::with_help_desk(&[]).await;
    let application = world.application.clone();
    let body = json!({"id": "gone", "active": false, "meta": {"created": "1970-01-01T00:01:00Z"}});
    world.set_fate(move |request| {
        if request.method == Method::Post {
            application.queue_faults([Some(Fault::Respond(Response::new(201, body.to_string())))]);
        }
        QUICK
    });

    world.create_untrusted(0);
    pass(MINUTE).await;
    assert_eq!(world.evidence_of(0).hold.unwrap().reason, HoldReason::UncheckedCreation);
}

#[tokio::test(start_paused = true)]
async fn a_setup_long_after_a_restore_holds_users_only_where_accounts_are_hidden() {
    for (quirks, active) in [(HIDING, 0), (&[][..], 2)] {
        let mut world = World::with_users(0).await;
        world.leader.abort_all();
        world.application.set_quirks(quirks);
        world.must(Action::Provisioning(ProvisioningCommand::Delete { client: client() }));
        world.create_user(0);
        world.create_user(1);
        world.restore(&world.back_up());
        pass(31 * 24 * HOUR).await;

        let url = ProvisioningUrl::parse("https://scim.example.com").unwrap();
        let changes = ProvisioningChanges {
            url: Some(url.clone()),
            token: Some(Token { url, sealed: Sealed::new(vec![1]) }),
            state: Some(State::Active),
            ..ProvisioningChanges::default()
        };
        let id = ProvisioningId::new(Uuid::from_u128(2));
        world.must(Action::Provisioning(ProvisioningCommand::Set { client: client(), id, changes }));
        world.replace_leader();
        pass(MINUTE).await;
        assert_eq!(world.active_users().len(), active);
    }
}
