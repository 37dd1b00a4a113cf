//! Tests that a session ends with a group or a role that its claims have named.

use std::collections::BTreeSet;

use proptest::prelude::*;

use super::logouts::{signed_in, target};
use super::*;
use crate::binding::{BindingCommand, BindingKey, Grantee, Target};
use crate::end_date::EndDateCommand;
use crate::group::{GroupCommand, NewGroup, nested};
use crate::openid::client::GroupsClaim;
use crate::openid::options::{ClientOption, SharedGroups};
use crate::role::NewRole;
use crate::{GroupId, RoleName, effective, end_date, level};

const GROUPS: &[&str] = &["openid", "groups"];
const PROD: GroupId = GroupId::new(Uuid::from_u128(1));
/// Contains `PROD`, and has the role `deployer`.
const OUTER: GroupId = GroupId::new(Uuid::from_u128(2));
const ANN: Principal = Principal::User(UserId::new(Uuid::from_u128(2)));
const HALF_HOUR: u64 = 1_800 * SECOND;

fn deployer() -> RoleName {
    RoleName::parse("deployer").unwrap()
}

fn binding() -> BindingKey {
    BindingKey { grantee: Grantee::Group(OUTER), on: Target::all(), role: deployer() }
}

fn join(group: GroupId, expires_at: Option<u64>) -> Action {
    Action::EndDate(EndDateCommand::AddMember { group, member: ANN, expires_at: expires_at.map(Timestamp) })
}

fn leave(group: GroupId) -> Action {
    Action::Group(GroupCommand::RemoveMember { group, member: ANN })
}

fn nest(is_nested: bool) -> Action {
    Action::Group(if is_nested {
        GroupCommand::AddGroup { group: OUTER, member: PROD }
    } else {
        GroupCommand::RemoveGroup { group: OUTER, member: PROD }
    })
}

fn configure(setting: ClientSetting) -> Action {
    Action::OpenId(OpenIdCommand::UpdateClient { client: orders(), settings: vec![setting] })
}

fn opt_in() -> Action {
    configure(ClientSetting::Option(ClientOption::RevokesOnLostClaims(true)))
}

/// Ann has browser 1, and no session at the application.
fn with_groups() -> World {
    let mut world = signed_in(&["openid"]);
    world.act(Action::EndSession { session: session(10) });
    world.act(configure(ClientSetting::GroupsClaim(GroupsClaim::Groups)));

    let permissions = [Permission::parse("deploy:write").unwrap()].into();
    world.act(Action::CreateRole(NewRole { name: deployer(), description: None, permissions }));
    for id in [PROD, OUTER] {
        let name = Label::parse(&id.to_string()).unwrap();
        world.act(Action::Group(GroupCommand::Create(NewGroup { id, name, description: None })));
    }
    world.act(nest(true));
    world.act(binding().create(None).unwrap());
    world
}

impl World {
    fn join_for_a_while(&mut self) {
        self.act(join(PROD, Some(self.now + HALF_HOUR)));
    }

    fn open(&mut self, id: u8, scopes: &[&str]) {
        assert!(is_opened(&self.redeem(&self.code(id, 1, scopes))));
    }

    fn expire_memberships(&mut self) {
        self.now += HALF_HOUR;
        self.act(Action::EndDate(EndDateCommand::Expire { principals: vec![ANN] }));
    }
}

#[test]
fn every_end_of_temporary_access_signs_out_for_good() {
    let ends: [fn(&mut World); 4] = [
        World::expire_memberships,
        |world| world.act(leave(PROD)),
        |world| world.act(nest(false)),
        |world| world.act(Action::Group(GroupCommand::Delete { group: PROD })),
    ];
    for (number, end) in ends.into_iter().enumerate() {
        let mut world = with_groups();
        world.join_for_a_while();
        world.open(11, GROUPS);

        end(&mut world);
        assert_eq!(world.deliver(), [target(1)], "{number}");
        for regain in [join(PROD, None), nest(true), join(OUTER, None)] {
            drop(world.execute(Actor::System, regain));
        }
        assert_eq!([1, 11].map(|id| world.is_live(id)), [true, false], "{number}");
    }
}

#[test]
fn only_a_session_that_was_told_ends() {
    for (scopes, ends) in [
        (["openid", "email"], false),
        (["openid", "roles"], true),
        (["openid", "deploy:write"], true),
        (["openid", "orders:read"], false),
    ] {
        let mut world = with_groups();
        world.join_for_a_while();
        world.open(11, &scopes);

        world.expire_memberships();
        assert_eq!((world.is_live(11), world.deliver().is_empty()), (!ends, !ends), "{scopes:?}");
    }
}

#[test]
fn a_group_that_is_not_shared_or_is_kept_in_another_way_ends_nothing() {
    let unshared =
        configure(ClientSetting::Option(ClientOption::SharedGroups(Some(SharedGroups::Only(vec![OUTER])))));
    let mut world = with_groups();
    world.act(unshared);
    world.act(join(OUTER, None));
    world.join_for_a_while();
    world.open(11, GROUPS);

    world.expire_memberships();
    assert!(world.is_live(11) && world.deliver().is_empty());
}

#[test]
fn a_later_membership_or_date_reaches_an_open_session() {
    for is_member_at_sign_in in [false, true] {
        let mut world = with_groups();
        if is_member_at_sign_in {
            world.act(join(PROD, None));
        }
        world.open(11, GROUPS);

        world.join_for_a_while();
        world.expire_memberships();
        assert!(!world.is_live(11));
        assert_eq!(world.deliver(), [target(1)]);
    }
}

#[test]
fn an_application_with_its_own_session_hears_only_of_what_it_can_know() {
    for is_member_at_sign_in in [false, true] {
        let mut world = with_groups();
        if is_member_at_sign_in {
            world.act(join(PROD, None));
        }
        world.open(11, GROUPS);
        // The next command runs at the very moment when the session expires.
        world.now =
            sessions::find(&world.rows, account(), session(11)).unwrap().unwrap().value.expires_at.0 - 1;

        world.join_for_a_while();
        world.expire_memberships();
        assert_eq!(world.deliver().len(), usize::from(is_member_at_sign_in));
    }
}

#[test]
fn the_new_dates_of_one_command_reach_a_limited_number_of_sessions_and_sign_ins() {
    let root = Principal::User(user(1));
    for (sessions, sign_ins, is_reached) in [(500, 500, true), (1_000, 1_000, false)] {
        let mut world = with_groups();
        world.act(Action::Group(GroupCommand::AddMember { group: PROD, member: root }));
        world.open(11, GROUPS);

        let sign_in = tables::LOGOUT_TARGET.get(&world.rows, account(), &target(1).bytes()).unwrap().unwrap();
        for id in (100..100 + sessions).map(session) {
            let key = [root.key().as_slice(), id.uuid().as_bytes()].concat();
            tables::PRINCIPAL_SESSION.put(&mut world.rows, account(), &key, &()).unwrap();
        }
        for browser in 100..100 + sign_ins {
            let mut key = target(browser);
            key.user = user(1);
            tables::LOGOUT_TARGET.put(&mut world.rows, account(), &key.bytes(), &sign_in.value).unwrap();
        }

        let expires_at = Some(Timestamp(world.now + HALF_HOUR));
        let date = |member| Action::EndDate(EndDateCommand::AddMember { group: PROD, member, expires_at });
        world.act(Action::Transaction(vec![date(root), date(ANN)]));

        world.expire_memberships();
        assert_eq!(world.is_live(11), !is_reached);
    }
}

#[test]
fn a_lasting_grant_ends_sessions_only_where_the_application_asks_for_that() {
    let unbind = Action::Binding(BindingCommand::Delete { key: binding() });
    for loss in [leave(PROD), nest(false), unbind, Action::DeleteRole { role: deployer() }] {
        for has_opted_in in [false, true] {
            let mut world = with_groups();
            if has_opted_in {
                world.act(opt_in());
            }
            world.open(11, GROUPS);
            world.act(join(PROD, None));
            world.refresh(1, 11, 21).unwrap();

            world.act(loss.clone());
            assert_eq!(world.is_live(11), !has_opted_in, "{loss:?}");
            assert_eq!(world.deliver().len(), usize::from(has_opted_in), "{loss:?}");
        }
    }
}

#[test]
fn a_client_without_grants_is_told_only_if_it_exchanges_tokens() {
    for exchanges_for in [Vec::new(), labels(&["https://api.example"])] {
        let mut world = with_groups();
        let mut client = client::find(&world.rows, account(), &orders()).unwrap().unwrap().value;
        client.grants.clear();
        client.exchanges_for.clone_from(&exchanges_for);
        tables::OPENID_CLIENT.put(&mut world.rows, account(), b"orders", &client).unwrap();
        world.join_for_a_while();
        world.open(11, GROUPS);

        world.expire_memberships();
        assert_eq!(world.is_live(11), exchanges_for.is_empty());
    }
}

#[test]
fn only_what_was_claimed_is_marked_and_a_later_session_extends_the_mark() {
    let mut world = with_groups();
    world.act(opt_in());
    world.act(join(OUTER, None));
    let read_ends = |world: &World| {
        let marks = tables::CLAIM_MARK.scan(&world.rows, account(), &[], None, 9).unwrap();
        Vec::from_iter(marks.iter().map(|(_, row)| row.value.expires_at))
    };

    world.open(11, GROUPS);
    assert_eq!([OUTER, PROD].map(|id| claimed::is_group_marked(&world.rows, account(), id)), [true, false]);
    let roles = [deployer(), RoleName::parse("other").unwrap()];
    assert_eq!(roles.map(|role| claimed::is_role_marked(&world.rows, account(), &role)), [true, false]);

    let first = read_ends(&world);
    world.now += SECOND;
    world.open(12, GROUPS);
    assert_eq!(read_ends(&world), first);

    world.now = first[0].0 - HALF_HOUR;
    world.sign_in(2, 2);
    assert!(is_opened(&world.redeem(&world.code(13, 2, GROUPS))));
    assert!(read_ends(&world).iter().all(|end| *end > first[0]));
}

#[test]
fn nothing_is_recorded_beside_an_earlier_release() {
    let mut world = with_groups();
    tables::LEVEL.put(&mut world.rows, &[], &(level::CLAIMED_GRANTS - 1)).unwrap();
    world.join_for_a_while();
    world.open(11, GROUPS);

    let open = sessions::find(&world.rows, account(), session(11)).unwrap().unwrap().value;
    assert_eq!(claimed::is_recorded(&world.rows, account(), &open, Timestamp(world.now)), Ok(true));

    world.act(leave(PROD));
    assert!(world.is_live(11));
}

#[test]
fn a_new_date_reaches_no_sign_in_below_its_level() {
    let mut world = with_groups();
    world.act(join(PROD, None));
    world.open(11, GROUPS);
    tables::LEVEL.put(&mut world.rows, &[], &(level::CLAIMED_GRANTS - 1)).unwrap();

    world.join_for_a_while();

    assert!(!claimed::has_marks(&world.rows, account()));
}

#[derive(Clone, Copy, Debug)]
enum Step {
    Join { group: GroupId, is_temporary: bool },
    Leave(GroupId),
    Nest(bool),
    Bind(bool),
    Open,
    Refresh(usize),
    Expire,
}

fn any_step() -> impl Strategy<Value = Step> {
    let group = || prop::sample::select(vec![PROD, OUTER]);
    prop_oneof![
        3 => (group(), any::<bool>()).prop_map(|(group, is_temporary)| Step::Join { group, is_temporary }),
        2 => group().prop_map(Step::Leave),
        1 => any::<bool>().prop_map(Step::Nest),
        1 => any::<bool>().prop_map(Step::Bind),
        3 => Just(Step::Open),
        2 => (0..9_usize).prop_map(Step::Refresh),
        1 => Just(Step::Expire),
    ]
}

/// The names in a token that is signed now; without `counts_all`, only those from a membership with an end date.
fn list_claims(world: &World, counts_all: bool) -> BTreeSet<String> {
    let rows = &world.rows;
    let mut own = crate::group::groups_of(rows, account(), &ANN).unwrap();
    own.retain(|group| counts_all || end_date::of_member(rows, account(), *group, &ANN).unwrap().is_some());

    let groups = nested::above_any(rows, account(), own).unwrap();
    let roles = effective::roles_of_groups(rows, account(), &groups).unwrap();
    groups.ids().map(|id| id.to_string()).chain(roles.iter().map(RoleName::to_string)).collect()
}

proptest! {
    #[test]
    fn no_session_outlives_what_its_tokens_have_claimed(
        has_opted_in in any::<bool>(),
        steps in prop::collection::vec(any_step(), 1..24),
    ) {
        let mut world = with_groups();
        if has_opted_in {
            world.act(opt_in());
        }
        // For each session: its ID, its refresh token, what it has claimed, and whether that was ever lost.
        let mut told: Vec<(u8, u8, BTreeSet<String>, bool)> = Vec::new();

        for step in steps {
            let action = match step {
                Step::Join { group, is_temporary } => join(group, is_temporary.then_some(world.now + 60 * SECOND)),
                Step::Leave(group) => leave(group),
                Step::Nest(is_nested) => nest(is_nested),
                Step::Bind(true) => binding().create(None).unwrap(),
                Step::Bind(false) => Action::Binding(BindingCommand::Delete { key: binding() }),
                Step::Expire => {
                    world.now += 61 * SECOND;
                    Action::EndDate(EndDateCommand::Expire { principals: vec![ANN] })
                }
                Step::Open => {
                    let id = 11 + u8::try_from(told.len()).unwrap();
                    if id < 20 {
                        world.open(id, GROUPS);
                        told.push((id, id, list_claims(&world, has_opted_in), false));
                    }
                    continue;
                }
                Step::Refresh(index) => {
                    if let Some((_, token, claims, _)) = told.get_mut(index).filter(|one| one.1 < 180)
                        && world.refresh(0, *token, *token + 10).is_ok()
                    {
                        *token += 10;
                        claims.extend(list_claims(&world, has_opted_in));
                    }
                    continue;
                }
            };
            drop(world.execute(Actor::System, action));

            let held = list_claims(&world, true);
            for (id, _, claims, is_lost) in &mut told {
                *is_lost |= !claims.is_subset(&held);
                prop_assert!(!(*is_lost && world.is_live((*id).into())), "session {id} is live");
            }
        }
    }
}
