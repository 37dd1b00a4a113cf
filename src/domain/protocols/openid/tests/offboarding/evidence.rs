//! Tests that only evidence ends an item, and which applications are listed without a use.

use super::*;
use crate::offboarding::allowed::{FURTHER_ID, LOSSES_KEPT, MAX_APPLICATIONS};
use crate::offboarding::items::Proof as ItemProof;
use crate::offboarding::last_use;
use crate::openid::access::Access;
use crate::provisioning::{Evidence, Finding, Hold, HoldReason, LinkOrigin, Outcome};
use crate::restore::{Renewal, renew};
use crate::sign_in::SignInSetting;

const SALES: GroupId = GroupId::new(Uuid::from_u128(1));
const DAY_MS: u64 = 86_400_000;

/// A group admits user 2 to `orders`, which nobody has opened.
fn admitted() -> World {
    let uri = RedirectUri::parse("https://orders.example.com/callback").unwrap();
    let mut world = World::new(vec![ClientSetting::RedirectUris(vec![uri])]);
    let new = NewGroup { id: SALES, name: Label::parse("Sales").unwrap(), description: None };
    world.act(Action::Group(GroupCommand::Create(new)));
    world.act(Action::Group(GroupCommand::AddMember { group: SALES, member: Principal::User(user(2)) }));

    let rule = AccessChanges { groups: Some(vec![SALES]), ..AccessChanges::default() };
    world.update_orders(vec![ClientSetting::Option(ClientOption::Access(Some(rule)))]);
    world
}

fn to_do(delay: Delay) -> (Channel, State) {
    (Channel::Manual, State::Pending(delay))
}

impl World {
    /// Copies of `orders`, whose IDs come before it.
    fn add_applications(&mut self, count: usize, rule: &Access) {
        let original = client::find(&self.rows, account(), &orders()).unwrap().unwrap().value;
        for number in 0..count {
            let id = format!("app-{number:05}");
            let copy = Client { id: ClientId::parse(&id).unwrap(), ..original.clone() };
            tables::OPENID_CLIENT.put(&mut self.rows, account(), id.as_bytes(), &copy).unwrap();
            tables::CLIENT_ACCESS.put(&mut self.rows, account(), id.as_bytes(), rule).unwrap();
        }
    }

    fn store_link(&mut self, remote_id: Option<&str>, progress: Progress, evidence: Evidence) {
        let link = UserLink {
            remote_id: remote_id.map(str::to_owned),
            progress,
            ..UserLink::new("mara".to_owned())
        };
        let command =
            self.record_of(link).into_command(level::of(&self.rows).unwrap(), [(user(2), evidence)].into());
        self.act(Action::Provisioning(command));
    }

    fn deactivated(&self) -> Progress {
        Progress::Deactivated { at: self.at(), is_read_back: true }
    }
}

#[test]
fn a_deactivation_claims_only_what_it_has_shown() {
    let at = Timestamp(7);
    for (remote_id, outcome, proof) in [
        (Some("42"), Some(Outcome::Inactive), Some(ItemProof::Verified { at })),
        (Some("42"), Some(Outcome::Gone), Some(ItemProof::Verified { at })),
        (Some("42"), Some(Outcome::Accepted), Some(ItemProof::Told)),
        (Some("42"), None, Some(ItemProof::Told)),
        (Some("42"), Some(Outcome::ActiveNotShown), None),
        (None, Some(Outcome::Gone), None),
    ] {
        let mut world = provisioned();
        world.switch(DISABLE);
        let deactivation = outcome.map(|outcome| Finding { outcome, at });
        world.store_link(remote_id, world.deactivated(), Evidence { deactivation, ..Evidence::default() });
        assert_eq!(world.is_listed(), proof.is_none(), "{outcome:?}");

        world.act(Action::Provisioning(ProvisioningCommand::Delete { client: orders() }));
        assert_eq!(world.find_report().unwrap().items[0].proof, proof, "{outcome:?}");
    }
}

#[test]
fn an_empty_search_of_the_last_release_is_no_proof() {
    let mut world = World::new(Vec::new());
    tables::LEVEL.put(&mut world.rows, &[], &(level::EVIDENCE - 1)).unwrap();
    world.connect_at(PROVISIONING);
    world.switch(DISABLE);
    world.store_link(None, world.deactivated(), Evidence::default());
    assert!(!world.is_listed());

    tables::LEVEL.put(&mut world.rows, &[], &level::EVIDENCE).unwrap();
    world.run_upkeep();
    assert_eq!((world.items(), world.is_listed()), (vec![to_do(Delay::NoMatch)], true));
}

#[test]
fn a_sign_in_before_the_link_leaves_an_item_unless_that_account_was_matched() {
    for (is_first, origin, is_open) in [
        (true, LinkOrigin::Created, true),
        (true, LinkOrigin::Matched, false),
        (false, LinkOrigin::Created, false),
    ] {
        let mut world = if is_first { used_without_logout() } else { World::new(Vec::new()) };
        let evidence = Evidence { origin: Some(origin), ..Evidence::default() };
        world.connect_at(PROVISIONING);
        world.store_link(Some("42"), Progress::Sending { since: world.at() }, evidence.clone());
        world.use_orders(2);

        world.switch(DISABLE);
        world.store_link(Some("42"), world.deactivated(), evidence);
        assert_eq!(
            (world.items().contains(&to_do(Delay::OwnAccount)), world.is_listed()),
            (is_open, is_open)
        );
    }
}

#[test]
fn a_rejected_creation_leaves_an_item_only_after_a_sign_in() {
    for has_signed_in in [false, true] {
        let mut world = if has_signed_in { signed_in(&["openid"]) } else { World::new(Vec::new()) };
        world.connect_at(PROVISIONING);
        world.store_link(None, Progress::Sending { since: world.at() }, Evidence::default());
        world.store_link(None, Progress::Unsent, Evidence::default());

        world.switch(DISABLE);
        assert_eq!(world.items().pop(), has_signed_in.then(|| to_do(Delay::OwnAccount)));
    }
}

#[test]
fn a_held_match_keeps_the_item_open() {
    let mut world = World::new(Vec::new());
    world.connect_at(PROVISIONING);
    let hold = Some(Hold { reason: HoldReason::Match, remote_id: "7".to_owned(), since: world.at() });
    world.store_link(None, Progress::Unsent, Evidence { hold, ..Evidence::default() });

    world.switch(DISABLE);
    assert_eq!((world.items(), world.is_listed()), (vec![to_do(Delay::Held)], true));
}

#[test]
fn an_unopened_application_is_always_listed_but_counts_only_if_strict() {
    for is_strict in [false, true] {
        let mut world = admitted();
        world.act(Action::ChangeSignIn(vec![SignInSetting::StrictOffboarding(is_strict)]));
        world.act(Action::DeleteUser { user: user(2) });

        let report = world.find_report().unwrap();
        assert_eq!(report.unopened[0].state, State::Pending(Delay::NeverOpened));
        assert_eq!((report.is_complete(), world.is_listed()), (!is_strict, is_strict));

        assert_eq!(world.confirm_as(1), Ok(Reply::Changed(true)));
        assert_eq!((world.is_listed(), world.count_announcements()), (false, usize::from(is_strict)));
    }
}

#[test]
fn the_growth_of_an_offboarding_with_the_applications_is_bounded() {
    let count_bytes = |world: &World| world.rows.rows.values().map(|row| row.value.len()).sum::<usize>();
    let [few, many] = [MAX_APPLICATIONS, 2 * MAX_APPLICATIONS].map(|count| {
        let mut world = admitted();
        world.add_applications(count, &Access::open());

        let before = count_bytes(&world);
        world.switch(DISABLE);
        count_bytes(&world) - before
    });
    assert_eq!(few, many);
}

#[test]
fn applications_beyond_the_bound_keep_a_strict_offboarding_open() {
    for (others, listed) in [(MAX_APPLICATIONS - 1, "orders"), (MAX_APPLICATIONS, FURTHER_ID)] {
        let mut world = admitted();
        world.act(Action::ChangeSignIn(vec![SignInSetting::StrictOffboarding(true)]));
        world.add_applications(others, &Access::default());
        world.switch(DISABLE);
        world.system(OpenIdCommand::DeleteClient { client: orders() }).unwrap();

        let client = world.find_report().unwrap().unopened.remove(0).client;
        assert_eq!((client.as_str(), world.is_listed()), (listed, true));

        world.sign_in(1, 1);
        let by = Actor::SignedIn { principal: Principal::User(user(1)), session: session(1) };
        world
            .execute(by, Action::Offboarding(OffboardingCommand::Confirm { user: user(2), client }))
            .unwrap();
        assert!(!world.is_listed());
    }
}

#[test]
fn a_group_that_was_removed_shortly_before_counts() {
    for (later_ms, count) in [(DAY_MS, 1), (LOSSES_KEPT.0, 0)] {
        let mut world = admitted();
        world.act(Action::Group(GroupCommand::RemoveMember {
            group: SALES,
            member: Principal::User(user(2)),
        }));
        world.now += later_ms;
        world.switch(DISABLE);
        assert_eq!(world.find_report().unwrap().unopened.len(), count);
    }
}

#[test]
fn the_login_of_a_confirmation_outlasts_a_new_name_but_not_its_erasure() {
    let mut world = used_without_logout();
    let role = RoleName::parse("desk").unwrap();
    let permissions = [Permission::parse("iam:users:write").unwrap()].into();
    world.act(Action::CreateRole(NewRole { name: role.clone(), description: None, permissions }));
    world.act(Action::CreateUser(NewUser { roles: vec![role], ..new_user(3) }));
    let login = Some(crate::user::existing(&world.rows, account(), user(3)).unwrap().login());
    world.switch(DISABLE);
    world.confirm_as(3).unwrap();

    let changes =
        crate::user::UserChanges { name: crate::UserName::parse("renamed").ok(), ..Default::default() };
    world.act(Action::UpdateUser { user: user(3), changes });
    assert_eq!(world.find_report().unwrap().items[0].proof, Some(ItemProof::Confirmed { login }));

    world.act(Action::DeleteUser { user: user(3) });
    assert_eq!(world.find_report().unwrap().items[0].proof, Some(ItemProof::Confirmed { login: None }));
    world.run_upkeep();
    assert_eq!(tables::CONFIRMER_LOGIN.count(&world.rows, account(), &[], 1), 0);
}

#[test]
fn a_cluster_from_a_backup_assumes_each_allowing_application() {
    let mut world = admitted();
    world.now += DAY_MS;
    let at = world.at();
    renew(&mut world.rows, at, 1_000, Renewal::Restored { keep_api_keys: true }, "").unwrap();

    world.switch(DISABLE);
    assert_eq!((world.items(), world.count_announcements()), (vec![BY_HAND], 0));
}

#[test]
fn the_last_use_moves_once_a_day() {
    let mut world = provisioned();
    let find = |world: &World| last_use::find(&world.rows, account(), user(2), &orders()).unwrap();
    assert_eq!(find(&world), None);

    for browser in [1, 3] {
        world.now = (world.now / DAY_MS + 1) * DAY_MS;
        world.use_orders(browser);
        let first = world.at();
        world.use_orders(browser + 1);
        assert_eq!(find(&world), Some(first));
    }
}

#[test]
fn a_refresh_is_a_use() {
    let mut world = World::new(Vec::new());
    world.now = (world.now / DAY_MS + 2) * DAY_MS - 30_000;
    world.use_orders(1);

    world.refresh(60, 11, 21).unwrap();
    assert_eq!(last_use::find(&world.rows, account(), user(2), &orders()), Ok(Some(world.at())));
}

#[test]
fn a_user_from_before_the_tracking_may_have_signed_in() {
    let mut upgraded = before_upgrade();
    upgraded.upgrade();
    for (world, expected) in [(upgraded, true), (provisioned(), false)] {
        assert_eq!(last_use::may_have_signed_in(&world.rows, account(), user(2), &orders()), Ok(expected));
    }
}
