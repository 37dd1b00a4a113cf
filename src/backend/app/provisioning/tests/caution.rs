//! No creation is sent for an untrusted user while the application may hide an account that it would overwrite.

use conclave_scim::outbound::Method;
use conclave_scim::outbound::mock::Quirk;
use uuid::Uuid;

use super::actors::HELP_DESK;
use super::attributes::map;
use super::{
    HOUR, MINUTE, World, account, client, email, emails, mentions, new_user, pass, provisioning_id, user,
};
use crate::domain::openid::mapping::Source;
use crate::domain::provisioning::{
    HoldReason, ProvisioningChanges, ProvisioningCommand, ProvisioningUrl, State, Token,
};
use crate::domain::settings::{Registration, SettingsChanges};
use crate::domain::user::{NewUser, UserChanges};
use crate::domain::{Action, Actor, ProvisioningId, Sealed, UserName};

/// Why the user 0 is not trusted.
#[derive(Clone, Copy, Debug)]
enum Cause {
    Address,
    Rename,
    Registration,
    Restore,
}

const CAUSES: [Cause; 4] = [Cause::Address, Cause::Rename, Cause::Registration, Cause::Restore];
const HIDING: &[Quirk] = &[Quirk::HidesInactive, Quirk::UpsertsByEmail];
const FORMER: &str = "former@x.test";

impl World {
    async fn with_help_desk(quirks: &[Quirk]) -> Self {
        let world = Self::with_users(0).await;
        world.application.set_quirks(quirks);
        world.create_help_desk();
        map(&world, vec![("userName", Source::Login)]);
        pass(10).await;
        world.take_sent();
        world
    }

    fn create_untrusted(&self, number: usize) {
        self.try_as(HELP_DESK, Action::CreateUser(new_user(number, &email(number)))).unwrap();
    }

    async fn create_held(&self, cause: Cause) {
        let name = UserName::parse("user0").ok();
        let mut reason = HoldReason::UncheckedCreation;
        match cause {
            Cause::Address => self.create_untrusted(0),
            Cause::Rename => {
                self.create_user(0);
                let changes = UserChanges { name, ..UserChanges::default() };
                self.try_as(HELP_DESK, Action::UpdateUser { user: user(0), changes }).unwrap();
            }
            Cause::Registration => {
                let registration = Some(Registration::Open { roles: Vec::new() });
                self.must(Action::ChangeSettings(SettingsChanges {
                    registration,
                    ..SettingsChanges::default()
                }));
                let new = NewUser { name, email: None, ..new_user(0, &email(0)) };
                self.node.apply(account(), Actor::Anonymous, Action::Register(new)).unwrap();
            }
            Cause::Restore => {
                self.create_user(0);
                self.restore(&self.back_up());
                self.set_state(State::Active);
                reason = HoldReason::RestoredCreation;
            }
        }
        pass(MINUTE).await;
        assert_eq!(self.evidence_of(0).hold.map(|hold| hold.reason), Some(reason), "{cause:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn an_application_that_hides_accounts_gets_no_creation_until_a_confirmation() {
    for cause in CAUSES {
        let mut world = World::with_help_desk(HIDING).await;
        world.insert_inactive(&email(0));
        world.create_held(cause).await;
        world.replace_leader();
        world.request_sync();
        pass(MINUTE).await;
        assert!(world.take_writes().iter().all(|request| request.method != Method::Post), "{cause:?}");
        assert!(world.active_users().is_empty(), "{cause:?}");

        world.confirm_hold(0);
        pass(10).await;
        assert_eq!(world.active_users().len(), 1, "{cause:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn an_inactive_account_or_the_setting_ends_the_hold() {
    for cause in CAUSES {
        for is_vouched in [false, true] {
            let world = World::with_help_desk(&[]).await;
            world.create_held(cause).await;
            if is_vouched {
                world.must(Action::Provisioning(ProvisioningCommand::SetAndVouch {
                    client: client(),
                    id: provisioning_id(),
                    changes: ProvisioningChanges::default(),
                    rejects_duplicates: true,
                }));
            } else {
                world.insert_inactive(FORMER);
                world.request_sync();
            }
            pass(MINUTE).await;
            assert_eq!(world.active_users().len(), 1, "{cause:?} {is_vouched}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_trusted_username_needs_no_evidence() {
    let world = World::with_help_desk(HIDING).await;
    let name = UserName::parse("amara").ok();
    world.must(Action::CreateUser(NewUser { name, ..new_user(0, &email(0)) }));
    pass(10).await;
    assert_eq!(world.application.is_active("amara"), Some(true));
}

#[tokio::test(start_paused = true)]
async fn a_new_leader_needs_one_list_even_if_it_is_not_whole() {
    for quirks in [&[][..], &[Quirk::OverstatesTotal][..]] {
        let mut world = World::with_help_desk(quirks).await;
        world.insert_inactive(FORMER);
        world.replace_leader();
        for number in 0..3 {
            world.create_untrusted(number);
            pass(MINUTE).await;
        }

        assert_eq!(world.active_users(), emails(0..3));
        assert_eq!(
            world.take_sent().iter().filter(|(_, request)| mentions(request, "startIndex=1&")).count(),
            1
        );
    }
}

#[tokio::test(start_paused = true)]
async fn a_setup_long_after_a_restore_holds_users_only_where_accounts_are_hidden() {
    for (quirks, active) in [(HIDING, 0), (&[][..], 2)] {
        let mut world = World::with_users(0).await;
        world.leader.abort_all();
        world.insert_inactive(FORMER);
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
