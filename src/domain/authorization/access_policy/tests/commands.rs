//! Tests validation, authorization and the lock-out check.

use super::*;
use crate::authority::permission;
use crate::delegation::{DelegationCommand, Manages};
use crate::openid::access::AccessChanges;
use crate::openid::options::ClientOption;
use crate::openid::proxy::ProxyChanges;
use crate::role::NewRole;
use crate::{Permission, RoleName};

fn field_of(rejection: Rejection) -> String {
    let Rejection::Invalid { field, .. } = rejection else { panic!("{rejection:?}") };
    field
}

fn for_administration() -> AccessPolicy {
    AccessPolicy { administration: true, ..office_only() }
}

fn moved_office() -> Network {
    Network::parse("office", &[HOME]).unwrap()
}

#[test]
fn bad_input_names_its_field() {
    for range in ["", "host", "10.0.0.1/8", "0.0.0.0/0", "::/0", "::ffff:10.0.0.0/104"] {
        assert_eq!(field_of(Network::parse("office", &[range]).unwrap_err()), "ranges", "{range}");
    }
    for name in ["", "..", "a b", "a/b"] {
        assert_eq!(field_of(Network::parse(name, &[HOME]).unwrap_err()), "name", "{name}");
    }

    let mut world = World::new();
    let unknown = NetworkName::parse("vpn").unwrap();
    for (field, policy) in [
        ("require", AccessPolicy { require: None, ..office_only() }),
        ("max_age_s", AccessPolicy { max_age: Some(Lifetime::from_secs(299)), ..office_only() }),
        ("max_age_s", AccessPolicy { max_age: Some(Lifetime::from_secs(2_592_001)), ..office_only() }),
        ("outside", AccessPolicy { outside: Some(BTreeSet::new()), ..office_only() }),
        ("outside", AccessPolicy { outside: Some([unknown].into()), ..office_only() }),
        ("except_groups", AccessPolicy { except_groups: [team(9)].into(), ..office_only() }),
        (
            "applications",
            AccessPolicy { applications: Applications::Listed([app("x")].into()), ..office_only() },
        ),
    ] {
        assert_eq!(field_of(world.change(SetPolicy(policy)).unwrap_err()), field);
    }

    let long = AccessPolicy { except_groups: (0..51).map(team).collect(), ..office_only() };
    assert_eq!(field_of(long.check().unwrap_err()), "except_groups");
}

#[test]
fn limits_count_the_whole_account() {
    let mut world = World::new();
    for number in 0..=MAX_POLICIES {
        assert_eq!(world.change(SetPolicy(numbered_policy(number))).is_ok(), number < MAX_POLICIES);
    }
    world.change(SetPolicy(AccessPolicy { outside: None, ..numbered_policy(0) })).unwrap();

    for number in 1..=network::MAX_NETWORKS {
        let new = Network::parse(&format!("n{number}"), &[HOME]).unwrap();
        assert_eq!(world.change(SetNetwork(new)).is_ok(), number < network::MAX_NETWORKS);
    }
    for (count, fits) in [(1_901, true), (1_902, false)] {
        let ranges: Vec<_> = (0..count).map(|number: u32| format!("2001:db8::{number}")).collect();
        assert_eq!(world.change(SetNetwork(Network::parse("office", &ranges).unwrap())).is_ok(), fits);
    }
}

#[test]
fn changes_hold_at_once_and_leave_no_rows_behind() {
    let mut world = World::new();
    assert_eq!(world.change(SetPolicy(office_only())), Ok(Reply::Done));
    assert_eq!(world.change(SetPolicy(office_only())), Ok(Reply::Changed(false)));
    assert!(world.admits("payroll", OFFICE) && world.admits("wiki", HOME));
    assert!(!world.admits("payroll", HOME) && !world.admits("payroll", "unknown"));

    assert_eq!(world.change(SetNetwork(moved_office())), Ok(Reply::Changed(true)));
    assert!(world.admits("payroll", HOME) && !world.admits("payroll", OFFICE));

    assert_eq!(world.change(DeleteNetwork(office().name)), Err(Rejection::NetworkInUse(office_only().name)));
    world.change(DeletePolicy(office_only().name)).unwrap();
    world.change(DeleteNetwork(office().name)).unwrap();
    assert!(tables::ACCESS_POLICY_INDEX.revisions(&world.rows, acme()).is_empty());
}

#[test]
fn changes_require_a_manager_of_all_and_for_administration_everything() {
    let mut world = World::new();
    world.address = OFFICE.parse().ok();
    let role = RoleName::parse("settings").unwrap();
    let permissions =
        [permission::WRITE_SETTINGS, permission::WRITE_CLIENTS].map(|one| Permission::parse(one).unwrap());
    world.run(Action::CreateRole(NewRole {
        name: role.clone(),
        description: None,
        permissions: permissions.into(),
    }));
    world.run(Action::AssignRole { principal: person(ANN), role: role.clone() });
    world.change(SetPolicy(office_only())).unwrap();
    let ann = world.sign_in(ANN);

    for action in [Action::AccessPolicy(DeletePolicy(office_only().name)), delete_client("payroll")] {
        assert!(matches!(world.execute(&ann, action), Err(Rejection::Forbidden(_))));
    }
    world.execute(&ann, delete_client("wiki")).unwrap();

    world.run(Action::Delegation(DelegationCommand::SetManages { role, manages: Some(Manages::All) }));
    world.change_as(&ann, DeletePolicy(office_only().name)).unwrap();
    let needs_everything = Err(Rejection::Forbidden("*".to_owned()));
    assert_eq!(world.change_as(&ann, SetPolicy(for_administration())), needs_everything);

    world.change(SetPolicy(for_administration())).unwrap();
    for command in [SetPolicy(office_only()), DeletePolicy(office_only().name), SetNetwork(moved_office())] {
        assert_eq!(world.change_as(&ann, command), needs_everything);
    }
}

#[test]
fn a_lesser_administrator_exempts_nobody_from_a_policy_for_administration() {
    let mut world = World::new();
    world.address = OFFICE.parse().ok();
    let role = RoleName::parse("lesser").unwrap();
    let permissions = [permission::WRITE_GROUPS, permission::ASSIGN_ROLES, permission::WRITE_USERS]
        .map(|one| Permission::parse(one).unwrap());
    world.run(Action::CreateRole(NewRole {
        name: role.clone(),
        description: None,
        permissions: permissions.into(),
    }));
    world.run(Action::AssignRole { principal: person(ANN), role });
    world.run(Action::CreateUser(new_user(3)));
    world.create_group(3);
    let root = world.sign_in(ROOT);
    let ann = world.sign_in(ANN);

    let add =
        |who, number| Action::Group(GroupCommand::AddMember { group: team(number), member: person(who) });
    let nest = |number| Action::Group(GroupCommand::AddGroup { group: team(1), member: team(number) });
    world.change(SetPolicy(office_only())).unwrap();
    world.execute(&ann, add(3, 1)).unwrap();
    world.execute(&ann, nest(2)).unwrap();

    world.change(SetPolicy(AccessPolicy { administration: true, ..office_only() })).unwrap();
    let password = PasswordHash::new("other".to_owned());
    let take_over = Action::SetPassword { user: new_user(3).id, password, history: 0 };
    for action in [add(ANN, 1), add(ANN, 2), nest(3), take_over] {
        assert!(matches!(world.execute(&ann, action), Err(Rejection::Forbidden(_))));
    }
    world.execute(&ann, add(ANN, 3)).unwrap();
    world.execute(&root, add(ANN, 1)).unwrap();

    let reviewed = group::select_administrative(&world.rows, acme(), [team(2), team(3)]).unwrap();
    assert_eq!(reviewed, BTreeSet::from([team(2)]));
}

#[test]
fn nobody_locks_out_their_own_request() {
    let mut world = World::new();
    let root = world.sign_in(ROOT);
    let locks_out = |result: Result<Reply, Rejection>| matches!(result, Err(Rejection::WouldLockOut(_)));
    assert!(locks_out(world.change_as(&root, SetPolicy(for_administration()))));

    world.address = OFFICE.parse().ok();
    world.change_as(&root, SetPolicy(for_administration())).unwrap();
    let mfa = AccessPolicy { outside: None, require: Some(Requirement::TwoFactors), ..for_administration() };
    assert!(locks_out(world.change_as(&root, SetPolicy(mfa))));
    let both = vec![Action::AccessPolicy(SetNetwork(moved_office())), delete_client("wiki")];
    assert!(locks_out(world.execute(&root, Action::Transaction(both))));

    world.join(ROOT, 1);
    world.change_as(&root, SetNetwork(moved_office())).unwrap();
    assert!(locks_out(world.execute(&root, Action::Group(GroupCommand::Delete { group: team(1) }))));

    // Giving up an exemption changes no policy.
    let leave = GroupCommand::RemoveMember { group: team(1), member: person(ROOT) };
    world.execute(&root, Action::Group(leave)).unwrap();
}

#[test]
fn only_the_system_suspends_and_only_policies_with_administration() {
    let mut world = World::new();
    let root = world.sign_in(ROOT);
    assert!(matches!(world.change_as(&root, Suspend), Err(Rejection::Forbidden(_))));
    world.change(SetPolicy(for_administration())).unwrap();
    world.change(SetPolicy(numbered_policy(0))).unwrap();

    assert_eq!(world.change(Suspend), Ok(Reply::Changed(true)));
    assert_eq!(world.change(Suspend), Ok(Reply::Changed(false)));
    assert_eq!(world.stored_policy().state, PolicyState::ReportOnly);
    assert!(!world.admits("payroll", HOME));

    let records = tables::AUDIT.scan(&world.rows, acme(), &[], None, usize::MAX).unwrap();
    let (_, update) = records.iter().find(|(_, row)| row.value.action == "access-policy.update").unwrap();
    assert_eq!(update.value.detail, "state: enforced -> report_only");
}

#[test]
fn an_exempt_group_gives_rights_and_what_is_deleted_leaves_the_lists() {
    let mut world = World::new();
    world.run(Action::Group(GroupCommand::AddGroup { group: team(1), member: team(2) }));
    assert_eq!(group::gives_rights(&world.rows, acme(), team(2)), Ok(false));
    world.change(SetPolicy(office_only())).unwrap();
    assert_eq!(group::gives_rights(&world.rows, acme(), team(2)), Ok(true));
    world.join(ANN, 2);
    assert!(world.admits("payroll", HOME));

    world.run(Action::Group(GroupCommand::Delete { group: team(1) }));
    world.create_group(1);
    world.join(ANN, 1);
    assert!(!world.admits("payroll", HOME));

    world.run(delete_client("payroll"));
    world.create_client("payroll");
    assert_eq!(world.stored_policy().applications, Applications::NONE);
    assert!(world.admits("payroll", HOME));
}

#[test]
fn whoever_manages_only_applications_lifts_no_policy() {
    let update = |settings| Action::OpenId(OpenIdCommand::UpdateClient { client: app("payroll"), settings });
    let set = |option| update(vec![ClientSetting::Option(option)]);
    let list = |text: &str| vec![Label::parse(text).unwrap()];
    let site = ProxyChanges { origins: Some(list("https://pay.example.com")), ..ProxyChanges::default() };
    let public = ProxyChanges { public_paths: Some(list("/salaries")), ..ProxyChanges::default() };

    let mut world = World::new();
    world.run(set(ClientOption::Access(Some(AccessChanges::default()))));
    world.run(set(ClientOption::Proxy(Some(site))));
    let role = RoleName::parse("applications").unwrap();
    let permissions = [Permission::parse(permission::WRITE_CLIENTS).unwrap()].into();
    world.run(Action::CreateRole(NewRole { name: role.clone(), description: None, permissions }));
    world.run(Action::AssignRole { principal: person(ANN), role });
    let ann = world.sign_in(ANN);
    let forbidden = Err(Rejection::Forbidden(permission::WRITE_SETTINGS.to_owned()));

    for applications in [Applications::All, office_only().applications] {
        let is_listed = applications != Applications::All;
        world.change(SetPolicy(AccessPolicy { applications, ..office_only() })).unwrap();
        world.execute(&ann, set(ClientOption::SendsAddress(true))).unwrap();
        world.execute(&ann, update(vec![ClientSetting::Resources(list("https://api.example.com"))])).unwrap();

        for action in [
            set(ClientOption::SendsAddress(false)),
            set(ClientOption::AllowsPreflights(true)),
            set(ClientOption::Proxy(Some(public.clone()))),
            set(ClientOption::Proxy(None)),
            delete_client("payroll"),
        ] {
            assert_eq!(world.execute(&ann, action.clone()), forbidden, "{action:?}");
        }
        let released = world.execute(&ann, update(vec![ClientSetting::Resources(Vec::new())]));
        assert_eq!(released == forbidden, is_listed);
    }

    // A policy for other applications does not restrict her.
    let applications = Applications::Listed([app("wiki")].into());
    world.change(SetPolicy(AccessPolicy { applications, ..office_only() })).unwrap();
    world.execute(&ann, set(ClientOption::Proxy(None))).unwrap();
}
