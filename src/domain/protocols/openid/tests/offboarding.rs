//! Tests what an offboarding says about each application, and when it is complete.

mod erasure;
mod evidence;

use super::logouts::signed_in;
use super::*;
use crate::audit::{self, Trail};
use crate::delegation::DelegationCommand;
use crate::group::{GroupCommand, NewGroup};
use crate::offboarding::items::{Channel, Delay, Failure, State};
use crate::offboarding::logouts::LogoutFailure;
use crate::offboarding::record::{self, KEPT_AFTER_DELETION, Report};
use crate::offboarding::{OffboardingCommand, tokens, uses};
use crate::openid::access::AccessChanges;
use crate::openid::options::ClientOption;
use crate::openid::proxy::ProxyChanges;
use crate::openid::redirect::RedirectUri;
use crate::provisioning::{
    self, Entry, Fault, Progress, ProvisioningChanges, ProvisioningCommand, ProvisioningUrl, Record, Token,
    UserLink,
};
use crate::restore::{NewPart, RestoredRow, WholeRestore};
use crate::role::NewRole;
use crate::rows::prefix_of;
use crate::user::UserStatus;
use crate::{GroupId, Noun, ProvisioningId, RestoreId, RoleName, upkeep};

const DISABLE: UserStatus = UserStatus::Disabled;
const ENABLE: UserStatus = UserStatus::Active;
const BY_HAND: (Channel, State) = (Channel::Manual, State::Pending(Delay::NoChannel));
const UNLINKED: (Channel, State) = (Channel::Manual, State::Pending(Delay::Unlinked));
const PROVISIONING: ProvisioningId = ProvisioningId::new(Uuid::from_u128(7));

/// User 2 has used `orders`, which has no back-channel logout.
fn used_without_logout() -> World {
    let mut world = World::new(Vec::new());
    world.use_orders(1);
    world
}

/// User 2 is active in `orders` by SCIM.
fn provisioned() -> World {
    let mut world = World::new(Vec::new());
    world.provision_at(PROVISIONING);
    world
}

/// A cluster of the last release, in which a group admits user 2 to `orders`. User 2 has signed in to Conclave.
fn before_upgrade() -> World {
    let uri = RedirectUri::parse("https://orders.example.com/callback").unwrap();
    let mut world = World::new(vec![ClientSetting::RedirectUris(vec![uri])]);
    tables::LEVEL.put(&mut world.rows, &[], &(level::OFFBOARDING - 1)).unwrap();

    let group = GroupId::new(Uuid::from_u128(1));
    let new = NewGroup { id: group, name: Label::parse("Sales").unwrap(), description: None };
    world.act(Action::Group(GroupCommand::Create(new)));
    world.act(Action::Group(GroupCommand::AddMember { group, member: Principal::User(user(2)) }));
    let rule = AccessChanges { groups: Some(vec![group]), ..AccessChanges::default() };
    world.update_orders(vec![ClientSetting::Option(ClientOption::Access(Some(rule)))]);

    // Nobody signs in to an API.
    let api = NewClient { id: ClientId::parse("api").unwrap(), ..new_client(Vec::new()) };
    world.system(OpenIdCommand::CreateClient(api)).unwrap();
    world.use_orders(1);
    world
}

fn ended(at: Timestamp) -> State {
    State::Ended { at, confirmed_by: None }
}

impl World {
    fn at(&self) -> Timestamp {
        Timestamp(self.now)
    }

    fn use_orders(&mut self, browser: u8) {
        self.sign_in(2, browser);
        self.redeem(&self.code(10 + browser, browser.into(), &["openid"])).unwrap();
    }

    fn update_orders(&mut self, settings: Vec<ClientSetting>) {
        self.system(OpenIdCommand::UpdateClient { client: orders(), settings }).unwrap();
    }

    fn switch(&mut self, status: UserStatus) {
        self.act(Action::SetUserStatus { user: user(2), status });
    }

    fn upgrade(&mut self) {
        self.now += 1;
        let action = Action::RaiseLevel { to: level::OFFBOARDING };
        let origin = Origin::default();
        let command =
            Command { account: AccountId::CLUSTER, by: Actor::System, origin, expect: Vec::new(), action };
        self.rows.apply(self.at(), &command).unwrap();
    }

    /// Settles the first `count` logout tokens.
    fn settle_logouts(&mut self, count: usize, delivery: Delivery) {
        let due = logout::due(&self.rows, account(), count).unwrap();
        let deliveries = due.into_iter().map(|logout| (logout, delivery)).collect();
        assert_eq!(self.system(OpenIdCommand::RecordLogouts { deliveries }), Ok(Reply::Changed(true)));
    }

    fn provision(&mut self, changes: ProvisioningChanges) {
        self.act(Action::Provisioning(ProvisioningCommand::Set {
            client: orders(),
            id: PROVISIONING,
            changes,
        }));
    }

    /// User 2 becomes active there.
    fn provision_at(&mut self, id: ProvisioningId) {
        self.connect_at(id);
        self.link(Progress::Active { digest: [0; 16], at: self.at() }, None);
    }

    /// Each ID has its own URL.
    fn connect_at(&mut self, id: ProvisioningId) {
        let url = ProvisioningUrl::parse(&format!("https://scim.example.com/{}", id.uuid())).unwrap();
        let changes = ProvisioningChanges {
            token: Some(Token { url: url.clone(), sealed: Sealed::new(vec![1]) }),
            url: Some(url),
            state: Some(provisioning::State::Active),
            ..ProvisioningChanges::default()
        };
        self.act(Action::Provisioning(ProvisioningCommand::Set { client: orders(), id, changes }));
    }

    fn link(&mut self, progress: Progress, error: Option<Fault>) {
        let remote_id = Some("42".to_owned());
        let link = UserLink { remote_id, progress, error, ..UserLink::new("user-2@example.com".to_owned()) };
        self.act(Action::Provisioning(ProvisioningCommand::Record(self.record_of(link))));
    }

    fn record_of(&self, link: UserLink) -> Record {
        let id = provisioning::find(&self.rows, account(), &orders()).unwrap().unwrap().value.id;
        let stored = provisioning::find_user_link(&self.rows, account(), id, user(2)).unwrap();
        let entry = Entry { id: user(2), revision: stored.map(|row| row.revision), link: Some(link) };
        Record { client: orders(), id, users: vec![entry], groups: Vec::new(), status: None }
    }

    /// The user signs in, with a session of the same number plus 100, and confirms for user 2.
    fn confirm_as(&mut self, who: u8) -> Result<Reply, Rejection> {
        let id = 100 + who;
        if !self.is_live(id.into()) {
            self.sign_in(who.into(), id);
        }
        let by =
            Actor::SignedIn { principal: Principal::User(user(who.into())), session: session(id.into()) };
        self.execute(by, Action::Offboarding(OffboardingCommand::Confirm { user: user(2), client: orders() }))
    }

    fn run_upkeep(&mut self) {
        while let Some(action @ Action::Offboarding(_)) =
            upkeep::find_action(&self.rows, account(), self.at()).unwrap()
        {
            assert_eq!(self.execute(Actor::System, action), Ok(Reply::Changed(true)));
        }
    }

    fn back_up_account(&self) -> Vec<RestoredRow> {
        let prefix = prefix_of(account());
        let rows = self.rows.rows.iter().filter_map(|(key, row)| {
            Some(RestoredRow { key: key.strip_prefix(prefix.as_slice())?.to_vec(), value: row.value.clone() })
        });
        rows.collect()
    }

    fn restore_account(&mut self, rows: Vec<RestoredRow>) {
        let (id, count) = (RestoreId::new(Uuid::nil()), rows.len() as u64);
        self.act(Action::BeginRestore { id });
        self.act(Action::RestoreRows(NewPart { id, number: 0, rows }));
        self.act(Action::FinishRestore(WholeRestore { id, parts: 1, rows: count, backup: 1 }));
    }

    fn find_report(&self) -> Option<Report> {
        record::find(&self.rows, account(), user(2), self.at()).unwrap()
    }

    fn items(&self) -> Vec<(Channel, State)> {
        self.find_report().unwrap().items.into_iter().map(|item| (item.channel, item.state)).collect()
    }

    fn is_listed(&self) -> bool {
        !record::list_incomplete(&self.rows, account(), None, 9, self.at()).unwrap().is_empty()
    }

    fn count_announcements(&self) -> usize {
        let records = audit::list(&self.rows, account(), Trail::Acts, 0, usize::MAX).unwrap();
        records.iter().filter(|record| record.action == "user.offboarded").count()
    }
}

#[test]
fn a_logout_ends_an_item_only_when_every_token_is_acknowledged() {
    let mut world = signed_in(&["openid"]);
    world.use_orders(2);
    assert_eq!(world.items(), [(Channel::BackchannelLogout, State::Active)]);

    world.switch(DISABLE);
    world.settle_logouts(1, Delivery::Acknowledged);
    assert_eq!(world.items(), [(Channel::BackchannelLogout, State::Pending(Delay::Queued))]);
    assert!(world.is_listed());

    world.settle_logouts(1, Delivery::Acknowledged);
    assert_eq!(world.items(), [(Channel::BackchannelLogout, ended(world.at()))]);
    assert!(!world.is_listed());

    world.act(Action::DeleteUser { user: user(2) });
    assert_eq!(world.count_announcements(), 1);
}

#[test]
fn one_token_that_is_given_up_fails_the_item_until_the_user_is_enabled() {
    let mut world = signed_in(&["openid"]);
    world.use_orders(2);
    world.switch(DISABLE);

    let failure = LogoutFailure::Status(500);
    world.settle_logouts(1, Delivery::GivenUp(failure));
    let failed = State::Failed { at: world.at(), failure: Failure::Logout(failure) };
    world.settle_logouts(1, Delivery::Acknowledged);
    assert_eq!(world.items(), [(Channel::BackchannelLogout, failed)]);

    world.switch(ENABLE);
    assert!(!world.is_listed());
    world.use_orders(3);
    world.switch(DISABLE);
    world.settle_logouts(1, Delivery::Acknowledged);
    assert_eq!(world.count_announcements(), 1);
}

#[test]
fn an_earlier_logout_counts_until_the_next_sign_in() {
    let mut world = signed_in(&["openid"]);
    world.act(Action::EndSession { session: session(1) });
    world.settle_logouts(1, Delivery::Acknowledged);
    let at = world.at();

    world.switch(DISABLE);
    assert_eq!(world.items(), [(Channel::BackchannelLogout, ended(at))]);
    assert_eq!(world.count_announcements(), 1);

    // No token is sent for a sign-in of long ago.
    world.switch(ENABLE);
    world.use_orders(2);
    world.now += 40 * 86_400 * SECOND;
    world.switch(DISABLE);
    assert_eq!(world.items(), [BY_HAND]);
}

#[test]
fn a_token_without_a_known_result_proves_nothing() {
    let mut world = signed_in(&["openid"]);
    world.switch(DISABLE);
    world.deliver();
    assert_eq!(world.items(), [BY_HAND]);
}

#[test]
fn later_sign_ins_only_read_the_use() {
    let mut world = used_without_logout();
    let before = tables::APPLICATION_USE.revisions(&world.rows, account());
    world.use_orders(2);
    assert_eq!((before.len(), tables::APPLICATION_USE.revisions(&world.rows, account())), (1, before));
}

#[test]
fn forward_auth_ends_at_once() {
    let origins = Some(labels(&["https://wiki.example.com"]));
    let everyone = AccessChanges { everyone: Some(true), ..AccessChanges::default() };
    let mut world = World::new(vec![
        ClientSetting::Option(ClientOption::Proxy(Some(ProxyChanges { origins, ..ProxyChanges::default() }))),
        ClientSetting::Option(ClientOption::Access(Some(everyone))),
    ]);
    world.sign_in(2, 1);
    let redirect_uri = RedirectUri::parse("https://wiki.example.com/.conclave/callback").ok();
    world
        .redeem(&Redemption { redirect_uri, refresh: NewRefresh::None, ..world.code(10, 1, &["openid"]) })
        .unwrap();

    world.switch(DISABLE);
    assert_eq!(world.items(), [(Channel::Conclave, ended(world.at()))]);
    assert_eq!(world.count_announcements(), 1);

    let report = world.find_report().unwrap();
    assert_eq!(tokens::find_last_expiry(&world.rows, account(), &report, world.at()), Ok(None));
}

#[test]
fn offline_tokens_last_until_the_last_one_expires() {
    let mut world = used_without_logout();
    let expiry = Timestamp(world.now + 60 * SECOND);
    world.switch(DISABLE);

    let report = world.find_report().unwrap();
    let last_at = |now| tokens::find_last_expiry(&world.rows, account(), &report, now).unwrap();
    assert_eq!((last_at(world.at()), last_at(expiry)), (Some(expiry), None));
}

#[test]
fn a_user_without_applications_is_not_announced() {
    let mut world = World::new(Vec::new());
    world.switch(DISABLE);
    assert!(world.find_report().unwrap().is_complete() && !world.is_listed());
    assert_eq!(world.count_announcements(), 0);
    assert_eq!(world.confirm_as(1), Err(Rejection::NotFound(Noun::Client)));
}

#[test]
fn a_confirmation_says_who_and_when_and_ends_with_the_offboarding() {
    let mut world = used_without_logout();
    assert!(matches!(world.confirm_as(1), Err(Rejection::Invalid { .. })));

    world.switch(DISABLE);
    assert_eq!(world.confirm_as(1), Ok(Reply::Changed(true)));
    let confirmed = State::Ended { at: world.at(), confirmed_by: Some(Principal::User(user(1))) };
    assert_eq!(world.confirm_as(1), Ok(Reply::Changed(false)));
    assert_eq!(world.items(), [(Channel::Manual, confirmed)]);

    let mut records = audit::list(&world.rows, account(), Trail::Acts, 0, usize::MAX).unwrap();
    assert_eq!(records.pop().unwrap().action, "user.offboarded");
    assert_eq!(records.pop().unwrap().action, "offboarding.confirm");

    world.switch(ENABLE);
    world.switch(DISABLE);
    assert_eq!(world.items(), [BY_HAND]);
}

#[test]
fn strict_delegation_keeps_a_help_desk_from_confirming_for_a_deleted_user() {
    let mut world = used_without_logout();
    let role = RoleName::parse("desk").unwrap();
    let permissions = [Permission::parse("iam:users:write").unwrap()].into();
    world.act(Action::CreateRole(NewRole { name: role.clone(), description: None, permissions }));
    world.act(Action::CreateUser(NewUser { roles: vec![role], ..new_user(3) }));
    world.act(Action::DeleteUser { user: user(2) });

    world.act(Action::Delegation(DelegationCommand::SetStrict(true)));
    assert!(matches!(world.confirm_as(3), Err(Rejection::Forbidden(_))));

    world.act(Action::Delegation(DelegationCommand::SetStrict(false)));
    assert_eq!(world.confirm_as(3), Ok(Reply::Changed(true)));
}

#[test]
fn scim_says_why_it_waits_and_its_proof_outlives_the_link() {
    let mut world = provisioned();
    world.use_orders(1);
    world.switch(DISABLE);
    let pending = |delay| [(Channel::Scim, State::Pending(delay))];
    assert_eq!(world.items(), pending(Delay::Queued));

    let detail = Label::parse("userName is locked").unwrap();
    let since = world.at();
    world.link(Progress::Deactivating { since }, Some(Fault { detail: detail.clone(), at: since }));
    let failure = Failure::Scim(detail.to_string());
    assert_eq!(world.items(), [(Channel::Scim, State::Failed { at: since, failure })]);

    world.provision(ProvisioningChanges {
        state: Some(provisioning::State::Paused),
        ..ProvisioningChanges::default()
    });
    assert_eq!(world.items(), pending(Delay::Paused));
    world.update_orders(vec![ClientSetting::IsEnabled(false)]);
    assert_eq!(world.items(), pending(Delay::ClientDisabled));

    let at = world.at();
    world.link(Progress::Deactivated { at, is_read_back: false }, None);
    assert!(!world.is_listed());

    // The read-back has found the user active.
    world.link(Progress::Deactivating { since: at }, None);
    assert!(world.is_listed());
    world.link(Progress::Deactivated { at, is_read_back: true }, None);

    world.act(Action::Provisioning(ProvisioningCommand::Delete { client: orders() }));
    assert_eq!(world.items(), [(Channel::Scim, ended(at))]);
    assert_eq!(world.count_announcements(), 1);
}

#[test]
fn a_link_that_is_forgotten_first_is_left_to_a_person() {
    let mut world = provisioned();
    world.act(Action::Provisioning(ProvisioningCommand::ForgetUser { client: orders(), user: user(2) }));
    world.switch(DISABLE);
    assert_eq!(world.items(), [(Channel::Manual, State::Pending(Delay::Unlinked))]);
}

#[test]
fn a_deactivation_proves_nothing_about_a_later_sign_in() {
    let mut world = provisioned();
    world.link(Progress::Deactivated { at: world.at(), is_read_back: true }, None);
    world.use_orders(1);
    world.switch(DISABLE);
    assert_eq!(world.items(), [BY_HAND]);
}

#[test]
fn a_logout_proves_nothing_about_a_recent_session_that_no_token_names() {
    for (days, is_open) in [(1, true), (60, false)] {
        let mut world = used_without_logout();
        let uri = RedirectUri::parse("https://orders.example.com/signed-out").unwrap();
        world.update_orders(vec![ClientSetting::NoticeUri(Some(uri))]);
        world.now += days * 86_400 * SECOND;
        world.use_orders(2);

        world.switch(DISABLE);
        world.settle_logouts(1, Delivery::Acknowledged);
        assert_eq!((world.items().contains(&BY_HAND), world.is_listed()), (is_open, is_open));
    }

    let mut world = signed_in(&["openid"]);
    world.use_orders(2);
    world.switch(DISABLE);
    world.settle_logouts(1, Delivery::Unconfirmed);
    world.settle_logouts(1, Delivery::Acknowledged);
    assert_eq!(world.items(), [(Channel::BackchannelLogout, ended(world.at())), BY_HAND]);
}

#[test]
fn deleting_a_client_ends_no_item() {
    let mut world = used_without_logout();
    world.switch(DISABLE);
    world.system(OpenIdCommand::DeleteClient { client: orders() }).unwrap();
    assert_eq!((world.items(), world.is_listed()), (vec![BY_HAND], true));

    world.confirm_as(1).unwrap();
    assert_eq!((world.count_announcements(), world.is_listed()), (1, false));
}

#[test]
fn a_client_that_was_deleted_earlier_is_listed_only_for_an_active_scim_user() {
    let unlinked = vec![(Channel::Manual, State::Pending(Delay::Unlinked))];
    for (mut world, items) in [(used_without_logout(), Vec::new()), (provisioned(), unlinked)] {
        world.system(OpenIdCommand::DeleteClient { client: orders() }).unwrap();
        world.system(OpenIdCommand::CreateClient(new_client(Vec::new()))).unwrap();
        world.switch(DISABLE);
        assert_eq!(world.items(), items);
    }
}

#[test]
fn a_logout_at_a_new_client_proves_nothing_about_the_account_of_the_deleted_one() {
    let mut world = provisioned();
    let uri = RedirectUri::parse("https://orders.example.com/signed-out").unwrap();
    world.system(OpenIdCommand::DeleteClient { client: orders() }).unwrap();
    world.system(OpenIdCommand::CreateClient(new_client(vec![ClientSetting::NoticeUri(Some(uri))]))).unwrap();
    world.use_orders(1);

    world.switch(DISABLE);
    world.settle_logouts(1, Delivery::Acknowledged);
    assert_eq!(world.items(), [(Channel::BackchannelLogout, ended(world.at())), UNLINKED]);
    assert!(world.is_listed());

    world.confirm_as(1).unwrap();
    assert_eq!((world.count_announcements(), world.is_listed()), (1, false));

    world.act(Action::DeleteUser { user: user(2) });
    world.now += KEPT_AFTER_DELETION.0;
    world.run_upkeep();
    assert_eq!(tables::REMOTE_ACCOUNTS.count(&world.rows, account(), &[], 1), 0);
}

#[test]
fn a_deactivation_proves_nothing_about_an_earlier_url() {
    for first_level in [level::LASTING_USES - 1, level::LASTING_USES] {
        for is_moved in [false, true] {
            let mut world = World::new(Vec::new());
            tables::LEVEL.put(&mut world.rows, &[], &first_level).unwrap();
            world.provision_at(PROVISIONING);
            tables::LEVEL.put(&mut world.rows, &[], &level::LASTING_USES).unwrap();
            if is_moved {
                world.provision_at(ProvisioningId::new(Uuid::from_u128(8)));
            }

            world.switch(DISABLE);
            world.link(Progress::Deactivated { at: world.at(), is_read_back: true }, None);
            assert_eq!((world.items().contains(&UNLINKED), world.is_listed()), (is_moved, is_moved));
        }
    }
}

#[test]
fn offline_tokens_outlast_a_restore_that_deletes_their_sessions() {
    for (level, is_known) in [(level::LASTING_USES - 1, false), (level::LASTING_USES, true)] {
        let mut world = World::new(Vec::new());
        tables::LEVEL.put(&mut world.rows, &[], &level).unwrap();
        // A backup of these levels has no such row.
        tables::WITHHOLDS_SCOPES.delete(&mut world.rows, account(), b"orders");
        world.use_orders(1);
        let expiry = Timestamp(world.now + 60 * SECOND);
        world.switch(DISABLE);
        world.restore_account(world.back_up_account());

        let report = world.find_report().unwrap();
        let last_at = |now| tokens::find_last_expiry(&world.rows, account(), &report, now).unwrap();
        assert_eq!((last_at(world.at()), last_at(expiry)), (is_known.then_some(expiry), None));
    }
}

#[test]
fn a_user_whom_a_restore_removes_is_listed() {
    let mut world = World::new(Vec::new());
    let backup = world.back_up_account();
    world.act(Action::CreateUser(new_user(3)));
    world.sign_in(3, 1);
    world.redeem(&world.code(11, 1, &["openid"])).unwrap();

    world.restore_account(backup);
    world.run_upkeep();
    assert!(world.is_listed());

    world.now += KEPT_AFTER_DELETION.0;
    world.run_upkeep();
    assert_eq!(tables::APPLICATION_USE.count(&world.rows, account(), &[], 1), 0);
}

#[test]
fn only_the_newest_self_registered_clients_are_remembered() {
    let mut world = World::new(Vec::new());
    let (caller, origin) = (Caller::System, Origin::default());
    for number in 0..=uses::MAX_SELF_REGISTERED as u64 {
        let mut context = Context {
            rows: &mut world.rows,
            level: level::LEVEL,
            account: account(),
            at: Timestamp(number),
            revision: 1,
            caller: &caller,
            origin: &origin,
            address: None,
        };
        let client = ClientId::of_document(&number.to_string()).unwrap();
        uses::note_sign_in(&mut context, &Principal::User(user(2)), &client, uses::Way::OwnSession).unwrap();
    }

    let items = world.find_report().unwrap().items;
    assert_eq!((items.len(), items[0].client.as_str()), (uses::MAX_SELF_REGISTERED, "doc_1"));
}

#[test]
fn the_rows_of_a_deleted_user_are_erased_after_90_days() {
    let mut world = used_without_logout();
    world.act(Action::DeleteUser { user: user(2) });
    world.now += KEPT_AFTER_DELETION.0 - 1;
    world.run_upkeep();
    assert!(world.is_listed());

    world.now += 1;
    assert!(world.find_report().is_none() && !world.is_listed());
    world.run_upkeep();
    assert_eq!(tables::APPLICATION_USE.count(&world.rows, account(), &[], 1), 0);
    assert_eq!(tables::USER_OFFBOARDING.count(&world.rows, account(), &[], 1), 0);
    assert_eq!(tables::OPEN_OFFBOARDING.count(&world.rows, account(), &[], 1), 0);
}

#[test]
fn a_user_from_before_the_upgrade_gets_the_applications_that_admitted_them() {
    let mut world = before_upgrade();
    assert_eq!(tables::APPLICATION_USE.count(&world.rows, account(), &[], 1), 0);
    world.upgrade();

    // The deletion removes the membership in the same command.
    world.act(Action::DeleteUser { user: user(2) });
    assert_eq!(world.items(), [BY_HAND]);
    assert!(world.find_report().unwrap().items[0].is_assumed && world.is_listed());
}

#[test]
fn a_user_who_was_disabled_before_the_upgrade_is_not_listed_but_can_be_confirmed() {
    for is_deleted in [false, true] {
        let mut world = before_upgrade();
        world.switch(DISABLE);
        world.upgrade();
        world.run_upkeep();
        assert_eq!((world.items(), world.is_listed()), (vec![BY_HAND], false));

        if is_deleted {
            world.act(Action::DeleteUser { user: user(2) });
            assert!(world.is_listed());
        }
        assert_eq!(world.confirm_as(1), Ok(Reply::Changed(true)));
        assert_eq!(world.count_announcements(), 1);
    }
}

#[test]
fn a_restore_that_enables_or_disables_the_user_keeps_the_uses() {
    let mut world = World::new(Vec::new());
    let while_active = world.back_up_account();
    world.use_orders(1);
    world.switch(DISABLE);
    let while_disabled = world.back_up_account();
    world.confirm_as(1).unwrap();

    world.restore_account(while_active);
    assert_eq!((world.items(), world.is_listed()), (vec![(Channel::Manual, State::Active)], false));

    // The confirmation is older than this sign-in.
    world.use_orders(2);
    world.restore_account(while_disabled);
    assert_eq!(world.items(), [BY_HAND]);
    world.run_upkeep();
    assert!(world.is_listed());
}
