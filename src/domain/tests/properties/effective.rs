//! The views of effective access agree with the functions that decide, and every step of a path has its grantor.

use std::collections::BTreeSet;

use proptest::collection::vec;
use proptest::prelude::*;

use super::pools::{GROUPS, ROLES, account, any_group, any_role, any_user, group, role, session, user};
use super::steps::{self, By, Step};
use super::world::World;
use crate::access_request::{AccessRequestCommand, Eligible, RequestSettings};
use crate::effective::{self, Audience, Entitlement, Grantor, Path, Source};
use crate::end_date::EndDateCommand;
use crate::group::{self as groups, GroupCommand, nested};
use crate::openid::OpenIdCommand;
use crate::openid::access::{self, AccessChanges};
use crate::openid::assurance::Assurance;
use crate::openid::client::{self, ClientId, ClientSetting, ClientType, NewClient};
use crate::openid::options::ClientOption;
use crate::rows::tables;
use crate::{AccountId, Action, Actor, Label, Principal, Read, Timestamp, UserId, membership, role as roles};

fn wiki() -> ClientId {
    ClientId::parse("wiki").unwrap()
}

pub(super) fn set_rule(changes: AccessChanges) -> Action {
    let settings = vec![ClientSetting::Option(ClientOption::Access(Some(changes)))];
    Action::OpenId(OpenIdCommand::UpdateClient { client: wiki(), settings })
}

pub(super) fn new_world() -> World {
    let mut world = World::new();
    let settings = vec![ClientSetting::Name(Label::parse("Wiki").unwrap())];
    let new = NewClient { id: wiki(), client_type: ClientType::Confidential, settings, secret: None };

    world.must(account(0), &Actor::System, Action::OpenId(OpenIdCommand::CreateClient(new)));
    for action in super::access::new_groups() {
        world.must(account(0), &Actor::System, action);
    }
    world
}

fn history() -> impl Strategy<Value = Vec<Step>> {
    let lists = (vec(any_group(), 0..3), vec(any_role(), 0..2), vec(any_user(), 0..2));
    let rule = (prop::bool::weighted(0.15), lists).prop_map(|(everyone, (groups, roles, users))| {
        let (groups, roles, users) = (Some(groups), Some(roles), Some(users));
        let action =
            set_rule(AccessChanges { everyone: Some(everyone), groups, roles, users, assurance: None });
        Step { account: 0, by: By::System, wait_ms: 1, action, expect: None }
    });
    vec(prop_oneof![2 => rule.boxed(), 6 => super::access::step(), 3 => steps::step().boxed()], 1..80)
}

/// Asks the function that decides at a sign-in or for a permission.
fn decide(rows: &dyn Read, account: AccountId, id: UserId, audience: &Audience) -> bool {
    let who = Principal::User(id);
    let is_root = crate::user::find(rows, account, id).unwrap().unwrap().value.is_root;
    match audience {
        Audience::Of(Entitlement::Application(client)) => {
            // Effective access ignores policies.
            let denial = access::denial_at(rows, account, &who, client, Assurance::Passkey);
            denial.unwrap().is_none()
        }
        Audience::Of(Entitlement::Group(group)) => {
            nested::all_groups_of(rows, account, &who).unwrap().contains(*group)
        }
        Audience::Of(Entitlement::Role(role)) => {
            effective::has_role(rows, account, &who, role, effective::RoleScope::Everywhere).unwrap()
        }
        Audience::Of(Entitlement::Root) => is_root,
        Audience::Of(Entitlement::Operator) => {
            crate::operator::rights(rows, account, &who).unwrap().is_some()
        }
        Audience::Administrators => {
            // A role whose last managed group was deleted gives nothing, and still counts as administrative.
            let is_manager = |role| crate::delegation::of_role(rows, account, role).unwrap().is_some();
            is_root
                || effective::is_privileged(rows, account, id).unwrap()
                || effective::roles_of(rows, account, &who).unwrap().iter().any(is_manager)
        }
    }
}

fn every_audience(rows: &dyn Read, account: AccountId) -> Vec<Audience> {
    let clients = client::list(rows, account, None, usize::MAX).unwrap().into_iter().map(|row| row.value.id);
    let stored_groups =
        groups::list(rows, account, None, usize::MAX).unwrap().into_iter().map(|row| row.value.id);
    let stored_roles =
        roles::list(rows, account, None, usize::MAX).unwrap().into_iter().map(|row| row.value.name);

    let mut all: BTreeSet<_> = clients.map(Entitlement::Application).collect();
    all.extend(stored_groups.chain((0..GROUPS).map(group)).map(Entitlement::Group));
    all.extend(stored_roles.chain((0..ROLES.len()).map(role)).map(Entitlement::Role));
    all.extend([Entitlement::Root, Entitlement::Operator]);
    all.into_iter().map(Audience::Of).chain([Audience::Administrators]).collect()
}

/// Reads pages of two users.
fn list_in_pages(rows: &dyn Read, account: AccountId, audience: &Audience) -> Vec<UserId> {
    let mut listed = Vec::new();
    loop {
        let page = effective::users_of(rows, account, audience, listed.last().copied(), 2).unwrap();
        listed.extend(&page);
        if page.len() < 2 {
            return listed;
        }
    }
}

fn check_path(rows: &dyn Read, account: AccountId, id: UserId, path: &Path) {
    let who = Principal::User(id);
    let mut from = None;
    for step in path {
        let exists = match (from, &step.to) {
            (None, Entitlement::Root | Entitlement::Operator) => continue,
            (None, Entitlement::Group(group)) => groups::is_member(rows, account, *group, &who),
            (None, Entitlement::Role(role)) => membership::is_member(rows, account, &who, role),
            (Some(&Entitlement::Group(inner)), Entitlement::Group(outer)) => {
                nested::is_child(rows, account, *outer, inner)
            }
            (Some(Entitlement::Group(group)), Entitlement::Role(role)) => {
                crate::binding::groups_with(rows, account, role).unwrap().contains(group)
            }
            (from, Entitlement::Application(client)) => {
                let rule = access::of(rows, account, client).unwrap().unwrap_or_else(access::Access::open);
                match from {
                    None if step.is_open_to_all => rule.everyone,
                    None => rule.users.contains(&id),
                    Some(Entitlement::Group(group)) => rule.groups.contains(group),
                    Some(Entitlement::Role(role)) => rule.roles.contains(role),
                    Some(_) => false,
                }
            }
            _ => false,
        };

        assert!(exists, "no such grant: {step:?} in {path:?}");
        assert!(step.granted_by.is_some() && step.granted_at.is_some(), "no grantor: {step:?}");
        from = Some(&step.to);
    }
}

/// No grantor outlives its grant.
fn check_rows(rows: &dyn Read, account: AccountId) {
    let memberships = tables::MEMBERSHIP.scan(rows, account, &[], None, usize::MAX).unwrap();
    let is_recorded = |key: &[u8]| !matches!(membership::parse_key(key).unwrap().0, Principal::Subject(_));
    let mut grants = memberships.iter().filter(|(key, _)| is_recorded(key)).count()
        + tables::GROUP_MEMBER.count(rows, account, &[], usize::MAX)
        + tables::GROUP_CHILD.count(rows, account, &[], usize::MAX)
        + tables::ELIGIBLE_GROUP.count(rows, account, &[], usize::MAX)
        + tables::BINDING.count(rows, account, &[], usize::MAX);

    let rules = tables::CLIENT_ACCESS.scan(rows, account, &[], None, usize::MAX).unwrap();
    grants += rules.iter().map(|(_, rule)| rule.value.entries().count()).sum::<usize>();
    let clients = client::list(rows, account, None, usize::MAX).unwrap();
    grants +=
        clients.iter().filter(|row| access::of(rows, account, &row.value.id).unwrap().is_none()).count();

    let recorded = tables::GRANTED.scan(rows, account, &[], None, usize::MAX).unwrap();
    assert_eq!(recorded.len(), grants, "{recorded:?}");
}

/// Panics where a view differs from a decision. Returns the sources of all grants that lead to something.
pub(super) fn check(rows: &dyn Read, account: AccountId, now: Timestamp) -> Vec<Source> {
    let users = crate::user::list(rows, account, None, usize::MAX).unwrap();
    let users: Vec<UserId> = users.iter().map(|row| row.value.id).collect();
    let mut sources = Vec::new();

    for audience in every_audience(rows, account) {
        let allowed: Vec<UserId> =
            users.iter().copied().filter(|id| decide(rows, account, *id, &audience)).collect();
        assert_eq!(list_in_pages(rows, account, &audience), allowed, "{audience:?}");
        assert_eq!(effective::count_users(rows, account, &audience, 3), Ok(allowed.len().min(3)));

        for id in &users {
            let paths = effective::paths_to(rows, account, *id, &audience).unwrap();
            assert_eq!(!paths.is_empty(), allowed.contains(id), "{id} {audience:?}");
            let tracer = effective::Tracer::new(rows, account, *id).unwrap();
            let one = tracer.find_path(&effective::PathGoal::Audience(audience.clone())).unwrap();
            assert!(one.map_or(paths.is_empty(), |one| paths.contains(&one)), "{id} {audience:?}");
            for path in paths {
                check_path(rows, account, *id, &path);
                sources.extend(path.into_iter().filter_map(|step| step.granted_by).map(|by| by.source));
            }
        }
    }

    for id in users {
        let access = effective::access_of(rows, account, id, now, usize::MAX).unwrap();
        let tracer = effective::Tracer::new(rows, account, id).unwrap();
        let pages = effective::list_role_pages(&tracer, now, 1).flat_map(Result::unwrap);
        let mut paged: Vec<_> = pages.flat_map(|one| one.bindings).collect();
        let listed: BTreeSet<_> = access.roles.iter().flat_map(|one| &one.bindings).collect();
        paged.sort();
        assert!(paged.iter().eq(listed), "{paged:?}");

        let everywhere = access.roles.into_iter().filter(|one| one.on.is_all()).map(|one| one.role);
        assert_eq!(
            everywhere.collect::<BTreeSet<_>>(),
            effective::roles_of(rows, account, &Principal::User(id)).unwrap()
        );
    }

    if !crate::purge::is_pending(rows, account) {
        check_rows(rows, account);
    }
    sources
}

proptest! {
    #![proptest_config(super::config())]

    #[test]
    fn a_user_is_listed_exactly_if_the_rule_allows_her(steps in history()) {
        let mut world = new_world();
        for step in &steps {
            if world.take(step).result.is_ok() && crate::rows::check_available(&world.rows, account(0)).is_ok() {
                check(&world.rows, account(0), world.at);
            }
        }
    }
}

#[test]
fn each_step_keeps_its_own_grantor_until_it_is_granted_anew() {
    let mut world = new_world();
    let as_user = |n| Actor::SignedIn { principal: Principal::User(user(n)), session: session(n) };
    let member = Principal::User(user(2));
    let allow = |groups| set_rule(AccessChanges { groups: Some(groups), ..AccessChanges::default() });
    let grantors = |world: &World| {
        let audience = Audience::Of(Entitlement::Application(wiki()));
        let path = effective::paths_to(&world.rows, account(0), user(2), &audience).unwrap().remove(0);
        path.into_iter().map(|step| step.granted_by).collect::<Vec<_>>()
    };
    let by = |n| Some(Grantor::by(Principal::User(user(n)), Source::Direct));

    world.must(account(0), &as_user(0), Action::Group(GroupCommand::AddMember { group: group(0), member }));
    world.must(
        account(0),
        &as_user(1),
        Action::Group(GroupCommand::AddGroup { group: group(1), member: group(0) }),
    );
    world.must(account(0), &as_user(0), allow(vec![group(1)]));
    assert_eq!(grantors(&world), [by(0), by(1), by(0)]);

    // Neither repeating a grant nor changing the rest of the rule takes it over.
    world.must(account(0), &as_user(1), Action::Group(GroupCommand::AddMember { group: group(0), member }));
    world.must(account(0), &as_user(1), allow(vec![group(2), group(1)]));
    assert_eq!(grantors(&world), [by(0), by(1), by(0)]);

    world.must(account(0), &as_user(1), allow(vec![]));
    world.must(account(0), &as_user(1), allow(vec![group(1)]));
    assert_eq!(grantors(&world), [by(0), by(1), by(1)]);

    // As in the data of an earlier release.
    for (key, _) in tables::GRANTED.revisions(&world.rows, account(0)) {
        tables::GRANTED.delete(&mut world.rows, account(0), &key);
    }
    assert_eq!(grantors(&world), [None, None, None]);
}

#[test]
fn whoever_changes_the_end_date_of_a_member_is_the_grantor() {
    let since = crate::level::END_DATE_GRANTORS;
    for (level, after_change) in [(since - 1, 0), (since, 1)] {
        let mut world = new_world();
        tables::LEVEL.put(&mut world.rows, &[], &level).unwrap();
        let in_an_hour = Some(Timestamp(world.at.0 + 3_600_000));

        for (caller, expires_at, grantor) in [(0, in_an_hour, 0), (1, in_an_hour, 0), (1, None, after_change)]
        {
            let by = Actor::SignedIn { principal: Principal::User(user(caller)), session: session(caller) };
            let add =
                EndDateCommand::AddMember { group: group(0), member: Principal::User(user(2)), expires_at };
            world.must(account(0), &by, Action::EndDate(add));

            let audience = Audience::Of(Entitlement::Group(group(0)));
            let paths = effective::paths_to(&world.rows, account(0), user(2), &audience).unwrap();
            assert_eq!(
                paths[0][0].granted_by,
                Some(Grantor::by(Principal::User(user(grantor)), Source::Direct))
            );
        }
    }
}

#[test]
fn whoever_makes_a_group_eligible_is_the_grantor() {
    let since = crate::level::ELIGIBILITY_GRANTORS;
    let root = Principal::User(user(0));
    for (level, grantor) in [(since - 1, None), (since, Some(Grantor::by(root, Source::Direct)))] {
        let mut world = new_world();
        tables::LEVEL.put(&mut world.rows, &[], &level).unwrap();
        let add = GroupCommand::AddMember { group: group(0), member: Principal::User(user(2)) };
        world.must(account(0), &Actor::System, Action::Group(add));

        let settings = RequestSettings {
            eligible: Eligible::Groups([group(0)].into()),
            needs_approval: false,
            max_duration: crate::Lifetime::from_secs(3_600),
        };
        let configure =
            |settings| Action::AccessRequest(AccessRequestCommand::Configure { group: group(1), settings });
        let by = Actor::SignedIn { principal: root, session: session(0) };
        world.must(account(0), &by, configure(Some(settings)));

        let goal = effective::PathGoal::Audience(Audience::Of(Entitlement::Group(group(1))));
        let tracer = effective::Tracer::with_eligible(&world.rows, account(0), user(2)).unwrap();
        let step = tracer.find_path(&goal).unwrap().unwrap().remove(1);
        assert_eq!((step.is_eligible, step.granted_by), (true, grantor));

        world.must(account(0), &by, configure(None));
        check_rows(&world.rows, account(0));
    }
}
