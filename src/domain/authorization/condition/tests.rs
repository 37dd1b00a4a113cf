//! Tests conditions with commands in log order.

use std::sync::Arc;

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use serde_json::{Value as Json, json};
use uuid::Uuid;

use super::*;
use crate::access_policy::{AccessPolicyCommand, Network};
use crate::account::NewAccount;
use crate::authority::Me;
use crate::binding::{BindingKey, Grantee, Target};
use crate::decision::search::{self, Paging, SubjectKind};
use crate::decision::{self, Decision, Facts, Inputs, Properties, Question, TokenFacts};
use crate::delegation::DelegationCommand;
use crate::group::{GroupCommand, NewGroup};
use crate::key::{KeyAlgorithm, NewSigningKey};
use crate::resource::ResourceCommand;
use crate::restore::{NewPart, RestoreOptions, RestoredRow, WholeRestore, preview};
use crate::role::NewRole;
use crate::rows::prefix_of;
use crate::testing::MemoryRows;
use crate::user::attributes::Attributes;
use crate::user::{NewUser, UserCommand};
use crate::{
    Action, Actor, Command, Email, Origin, PasswordHash, Principal, Reply, RestoreId, Sealed, Timestamp,
    UserId,
};

const ROOT: u8 = 1;
const ANN: u8 = 2;
const BEN: u8 = 3;
/// 2027-01-15T08:00:00Z.
const NOW: Timestamp = Timestamp(1_800_000_000_000);

struct World {
    rows: MemoryRows,
}

impl World {
    /// Ann is an editor of `folder/1`, which has `record/1` and `record/2`. Ben is one of `record/2`, and is in the group `team`.
    fn new() -> Self {
        let mut world = Self { rows: MemoryRows::default() };
        let key = NewSigningKey {
            id: "kid".to_owned(),
            algorithm: KeyAlgorithm::EdDsa,
            public: Vec::new(),
            private: Sealed::new(Vec::new()),
        };
        world
            .execute(&Actor::Anonymous, Action::CreateAccount(NewAccount { root: new_user(ROOT), key }))
            .unwrap();

        world.run(Action::CreateUser(new_user(ANN)));
        world.run(Action::CreateUser(new_user(BEN)));
        world.create_role("editor");
        world.create_team();
        world.run(Action::AccessPolicy(AccessPolicyCommand::SetNetwork(
            Network::parse("office", &["203.0.113.0/24"]).unwrap(),
        )));
        world.register("record/1", &json!({}));
        world.register("record/2", &json!({}));
        world.bind(ANN, "editor", "folder/1");
        world.bind(BEN, "editor", "record/2");
        world
    }

    fn execute(&mut self, by: &Actor, action: Action) -> Result<Reply, Rejection> {
        let command = Command {
            account: acme(),
            by: by.clone(),
            origin: Origin::default(),
            expect: Vec::new(),
            action,
        };
        self.rows.apply(NOW, &command)
    }

    fn run(&mut self, action: Action) {
        self.execute(&Actor::System, action).unwrap();
    }

    fn create_role(&mut self, name: &str) {
        let permissions = [permission("record:read"), permission("record:write")].into();
        self.run(Action::CreateRole(NewRole {
            name: RoleName::parse(name).unwrap(),
            description: None,
            permissions,
        }));
    }

    fn create_team(&mut self) {
        self.run(Action::Group(GroupCommand::Create(NewGroup {
            id: team(),
            name: Label::parse("team").unwrap(),
            description: None,
        })));
        self.run(Action::Group(GroupCommand::AddMember { group: team(), member: person(BEN) }));
    }

    fn bind(&mut self, who: u8, role: &str, on: &str) {
        let key = BindingKey {
            grantee: Grantee::Principal(person(who)),
            on: target(on),
            role: RoleName::parse(role).unwrap(),
        };
        self.run(key.create(None).unwrap());
    }

    fn register(&mut self, resource: &str, attributes: &Json) {
        let attributes = Attributes::new(attributes.to_string()).unwrap();
        let parents = [target("folder/1")].into();
        self.run(Action::Resource(ResourceCommand::Set { resource: target(resource), parents, attributes }));
    }

    fn set_attributes(&mut self, who: u8, attributes: &Json) {
        let attributes = Attributes::new(attributes.to_string()).unwrap();
        self.run(Action::User(UserCommand::SetAttributes { user: new_user(who).id, attributes }));
    }

    fn try_set(&mut self, name: &str, covered: &str, any: &Json) -> Result<Reply, Rejection> {
        self.execute(&Actor::System, Action::Condition(ConditionCommand::Set(parse(name, covered, any)?)))
    }

    /// Sets the one condition of `record:write`.
    fn require(&mut self, test: &Json) {
        self.try_set("rule", "record:write", &json!([[test]])).unwrap();
    }

    fn facts(&self) -> Facts<'_> {
        Facts { rows: &self.rows, account: acme(), now: NOW }
    }

    fn decide(&self, who: u8, asked: &str, on: &str, inputs: &Inputs) -> Decision {
        let question = Question {
            principal: &person(who),
            permission: &permission(asked),
            resource: Some(&target(on)),
            inputs,
        };
        let decision = decision::decide(self.facts(), question).unwrap();
        assert_eq!(decision::explain(self.facts(), question).unwrap().decision, decision);
        decision
    }

    fn may_write(&self, who: u8, values: &Json) -> bool {
        self.decide(who, "record:write", "record/2", &inputs_of(values)).is_allowed()
    }

    fn back_up(&self) -> Vec<RestoredRow> {
        let prefix = prefix_of(acme());
        let own = self.rows.rows.iter().filter(|(key, _)| key.starts_with(&prefix));
        own.map(|(key, row)| RestoredRow { key: key[prefix.len()..].to_vec(), value: row.value.clone() })
            .collect()
    }

    fn restore(&mut self, rows: Vec<RestoredRow>) {
        let id = RestoreId::new(Uuid::nil());
        let whole = WholeRestore { id, parts: 1, rows: rows.len() as u64, backup: 1 };

        self.run(Action::BeginRestore { id });
        self.run(Action::RestoreRows(NewPart { id, number: 0, rows }));
        self.run(Action::FinishRestore(whole));
    }
}

fn acme() -> AccountId {
    AccountId::parse("123456789012").unwrap()
}

fn new_user(number: u8) -> NewUser {
    NewUser {
        id: UserId::new(Uuid::from_u128(number.into())),
        name: None,
        email: Some(Email::parse(&format!("user-{number}@example.com")).unwrap()),
        first_name: None,
        last_name: None,
        password: PasswordHash::new("hash".to_owned()),
        roles: Vec::new(),
    }
}

fn person(number: u8) -> Principal {
    Principal::User(new_user(number).id)
}

fn team() -> GroupId {
    GroupId::new(Uuid::from_u128(1_000))
}

fn permission(text: &str) -> Permission {
    Permission::parse(text).unwrap()
}

fn target(text: &str) -> Target {
    Target::parse(text).unwrap()
}

fn inputs_of(values: &Json) -> Inputs {
    let read = |root: &str| values.get(root).map_or_default(|object| Properties::new(&object.to_string()));
    Inputs {
        subject: read("subject"),
        resource: read("resource"),
        action: read("action"),
        context: read("context"),
        ..Inputs::at(NOW)
    }
}

fn parse(name: &str, covered: &str, any: &Json) -> Result<Condition, Rejection> {
    let read_test = |test: &Json| {
        let mut members = test.as_object().unwrap().clone();
        let value = members.remove("value").map(|value| value.to_string());
        TestFields { value, ..serde_json::from_value(members.into()).unwrap() }
    };
    let any =
        any.as_array().unwrap().iter().map(|tests| tests.as_array().unwrap().iter().map(read_test).collect());

    let fields = ConditionFields {
        name: name.to_owned(),
        permissions: covered.split(' ').map(str::to_owned).collect(),
        any: any.collect(),
        state: Some("enforced".to_owned()),
    };
    fields.parse(&|name| Ok((name == "team").then(team)))
}

#[test]
fn nothing_is_converted_and_a_missing_value_fails() {
    let mut world = World::new();
    for (left, op, right, expected) in [
        (json!(5), "eq", json!(5.0), true),
        (json!("5"), "eq", json!(5), false),
        (json!("5"), "ne", json!(5), false),
        (json!("a\"\\é\n"), "eq", json!("a\"\\é\n"), true),
        (json!(true), "ne", json!(false), true),
        (json!(true), "eq", json!("true"), false),
        (json!(null), "ne", json!("a"), false),
        (json!("a"), "ne", json!(null), false),
        (json!([1]), "eq", json!([1]), false),
        (json!({"a": 1}), "ne", json!({"a": 2}), false),
        (json!(9_007_199_254_740_993_u64), "eq", json!(9_007_199_254_740_992.0), false),
        (json!(u64::MAX), "gt", json!(u64::MAX - 1), true),
        (json!(2.885_783_652_930_602e22), "eq", json!(2.885_783_652_930_602e22), false),
        (json!(500), "le", json!(500), true),
        (json!(500.01), "le", json!(500), false),
        (json!(-3), "gt", json!(-3.5), true),
        (json!(1e300), "gt", json!(u64::MAX), true),
        (json!("9"), "lt", json!("10"), false),
        (json!("a"), "lt", json!("b"), false),
        (json!("2030-01-01T01:00:00+02:00"), "lt", json!("2030-01-01T00:00:00Z"), true),
        (json!("2030-01-01T00:00:00Z"), "ge", json!(0), false),
        (json!("a,b"), "in", json!(["a,b", "]"]), true),
        (json!("a"), "in", json!("a"), false),
        (json!("a"), "in", json!(["b", 1]), false),
        (json!(1), "in", json!(["1", [1], 1.0]), true),
        (json!("a"), "not_in", json!(["b"]), true),
        (json!("a"), "not_in", json!([]), true),
        (json!("a"), "not_in", json!(["b", 1]), false),
        (json!(["a"]), "not_in", json!([]), false),
        (json!(null), "not_in", json!([]), false),
    ] {
        world.require(&json!({"path": "context.left", "op": op, "other": "action.deep.right"}));
        let values =
            json!({"context": {"left": left}, "action": {"deep": {"a": {"right": 0}, "right": right}}});
        assert_eq!(world.may_write(ANN, &values), expected, "{left} {op} {right}");
        assert!(!world.may_write(ANN, &json!({})), "{op}");
    }
}

#[test]
fn stored_and_own_values_win_over_the_request() {
    let mut world = World::new();
    world
        .register("record/2", &json!({"status": "archived", "cleared": null, "limits": {"a": 1}, "id": "7"}));
    world.set_attributes(ANN, &json!({"team": "red", "id": "x", "email": "x"}));
    let claimed = json!({
        "subject": {"team": "x", "id": "x", "email": "x", "extra": "x"},
        "resource": {"status": "x", "cleared": "x", "limits": {"b": "x"}, "id": "x", "extra": "x"},
        "context": {"token": {"acr": "x"}},
    });

    for (path, value) in [
        ("subject.team", Some("red".to_owned())),
        ("subject.id", Some(person(ANN).id())),
        ("subject.email", Some("user-2@example.com".to_owned())),
        ("subject.extra", Some("x".to_owned())),
        ("resource.id", Some("2".to_owned())),
        ("resource.status", Some("archived".to_owned())),
        ("resource.extra", Some("x".to_owned())),
        ("resource.cleared", None),
        ("resource.limits.b", None),
        ("token.acr", None),
    ] {
        world.require(&match &value {
            Some(value) => json!({"path": path, "op": "eq", "value": value}),
            None => json!({"path": path, "op": "absent"}),
        });
        assert!(world.may_write(ANN, &claimed), "{path}");
    }
}

#[test]
fn times_networks_roles_and_groups_are_tested() {
    let mut world = World::new();
    world.create_role("owner");
    world.bind(ANN, "owner", "folder/1");
    world.bind(BEN, "owner", "record/1");
    let token = TokenFacts { auth_time: Some(NOW.seconds() - 60), ..TokenFacts::default() };
    let values =
        json!({"context": {"ip": "::ffff:203.0.113.7", "far": "198.51.100.7", "range": "203.0.113.0/24"}});
    let inputs = Inputs { token: Some(Arc::new(token)), ..inputs_of(&values) };

    for (test, expected) in [
        (json!({"path": "now", "op": "le", "value": "2027-01-15T08:00:00Z"}), [true; 3]),
        (json!({"path": "now", "op": "lt", "value": "2027-01-15T09:00:00+01:00"}), [false; 3]),
        (json!({"path": "token.auth_time", "op": "lt", "other": "now"}), [true; 3]),
        (json!({"path": "token.auth_time", "op": "ge", "value": "2027-01-15T07:59:00Z"}), [true; 3]),
        (json!({"path": "token.auth_time", "op": "ge", "value": NOW.seconds() - 59}), [false; 3]),
        (json!({"path": "context.ip", "op": "in_network", "value": "office"}), [true; 3]),
        (json!({"path": "context.far", "op": "in_network", "value": "office"}), [false; 3]),
        (json!({"path": "context.range", "op": "in_network", "value": "office"}), [false; 3]),
        (json!({"role": "owner"}), [false, true, false]),
        (json!({"group": "team"}), [false, false, true]),
    ] {
        world.require(&test);
        let allowed =
            [ROOT, ANN, BEN].map(|who| world.decide(who, "record:write", "record/2", &inputs).is_allowed());
        assert_eq!(allowed, expected, "{test}");
    }
}

#[test]
fn a_wildcard_meets_the_conditions_of_its_parts_but_administration_meets_none() {
    let mut world = World::new();
    let never = json!([[{"deleted": "role none"}]]);
    world.try_set("narrow", "record:write", &never).unwrap();
    world.try_set("wide", "files/*", &never).unwrap();

    for (asked, is_allowed) in [
        ("record:read", true),
        ("record:writer", true),
        ("record:write", false),
        ("record:*", false),
        ("files/a/b", false),
        ("files/a/*", false),
        ("iam:users:read", true),
        ("*", true),
    ] {
        assert_eq!(
            world.decide(ROOT, asked, "record/1", &Inputs::at(NOW)).is_allowed(),
            is_allowed,
            "{asked}"
        );
    }
}

#[test]
fn bad_input_is_rejected_with_its_field() {
    let mut world = World::new();
    let fine = json!({"path": "context.a.b.c.d", "op": "absent"});
    let field_of = |result: Result<Reply, Rejection>| match result {
        Err(Rejection::Invalid { field, .. }) => field,
        other => panic!("{other:?}"),
    };

    for (test, field) in [
        (json!({}), "path"),
        (json!({"path": "user.id", "op": "absent"}), "path"),
        (json!({"path": "token.sub", "op": "absent"}), "path"),
        (json!({"path": "subject.id.x", "op": "absent"}), "path"),
        (json!({"path": "subject.properties.team", "op": "absent"}), "path"),
        (json!({"path": "context.a[0]", "op": "absent"}), "path"),
        (json!({"path": "context.", "op": "absent"}), "path"),
        (json!({"path": "context.a.b.c.d.e", "op": "absent"}), "path"),
        (json!({"path": "context.a", "op": "like", "value": "a"}), "op"),
        (json!({"path": "context.a", "op": "absent", "value": true}), "op"),
        (json!({"path": "context.a", "op": "eq"}), "value"),
        (json!({"path": "context.a", "op": "eq", "value": 1, "other": "context.b"}), "other"),
        (json!({"path": "context.a", "op": "eq", "other": "b"}), "other"),
        (json!({"path": "context.a", "op": "in", "other": "subject.id"}), "other"),
        (json!({"path": "context.a", "op": "eq", "value": [1]}), "value"),
        (json!({"path": "context.a", "op": "le", "value": "500"}), "value"),
        (json!({"path": "context.a", "op": "in", "value": "a"}), "value"),
        (json!({"path": "context.a", "op": "not_in", "value": []}), "value"),
        (json!({"path": "context.a", "op": "in", "value": [1, "1"]}), "value"),
        (json!({"path": "context.a", "op": "in", "value": Vec::from_iter(0..=MAX_ITEMS)}), "value"),
        (json!({"path": "resource.attributes.status", "op": "absent"}), "path"),
        (json!({"path": "context.a", "op": "eq", "value": 2.9e22}), "value"),
        (json!({"path": "resource.id", "op": "in", "value": [1]}), "value"),
        (json!({"path": "token.acr", "op": "ge", "value": 2}), "op"),
        (json!({"path": "context.a", "op": "lt", "other": "subject.id"}), "op"),
        (json!({"path": "now", "op": "lt", "value": 1_800_000_000}), "value"),
        (json!({"path": "now", "op": "ne", "other": "context.a"}), "op"),
        (json!({"path": "context.a", "op": "in_network", "value": "home"}), "value"),
        (json!({"role": "nobody"}), "role"),
        (json!({"role": "editor", "op": "ne"}), "role"),
        (json!({"group": "nobody"}), "group"),
    ] {
        let result = world.try_set("rule", "record:write", &json!([[fine], [fine, test]]));
        assert_eq!(field_of(result), format!("any[1][1].{field}"), "{test}");
    }

    for (covered, any, field) in [
        ("*", json!([[fine]]), "permissions"),
        ("record:read iam:users:read", json!([[fine]]), "permissions"),
        ("admin:*", json!([[fine]]), "permissions"),
        ("record:read", json!([]), "any"),
        ("record:read", json!([[]]), "any[0]"),
        ("record:read", json!(vec![[&fine]; MAX_ALTERNATIVES + 1]), "any"),
        ("record:read", json!([vec![&fine; MAX_TESTS + 1]]), "any[0]"),
        ("record:read", json!([[{"path": "context.a", "op": "eq", "value": "x".repeat(MAX_BYTES)}]]), "any"),
    ] {
        assert_eq!(field_of(world.try_set("rule", covered, &any)), field, "{covered}");
    }
    assert!(!has_any(&world.rows, acme()));
}

#[test]
fn wildcards_count_toward_the_limit_of_one_permission() {
    let mut world = World::new();
    let any = json!([[{"path": "context.a", "op": "absent"}]]);
    for number in 0..MAX_CONDITIONS - 1 {
        let covered =
            if number < MAX_PER_PERMISSION { "record:write".to_owned() } else { format!("other:{number}") };
        world.try_set(&format!("c{number}"), &covered, &any).unwrap();
    }

    let is_limit = |result: Result<Reply, Rejection>| matches!(result, Err(Rejection::LimitReached { .. }));
    assert!(
        is_limit(world.try_set("last", "record:write", &any))
            && is_limit(world.try_set("last", "record:*", &any))
    );
    assert_eq!(world.try_set("c0", "record:* record:write", &any), Ok(Reply::Changed(true)));
    assert_eq!(world.try_set("last", "record:read", &any), Ok(Reply::Done));
    assert!(is_limit(world.try_set("one-more", "folder:read", &any)));
}

#[test]
fn nested_wildcards_add_up_and_their_siblings_do_not() {
    let mut world = World::new();
    let any = json!([[{"path": "context.a", "op": "absent"}]]);
    let mut set = |number: usize, covered: &str| world.try_set(&format!("c{number}"), covered, &any).is_ok();
    for number in 0..10 {
        assert!(set(number, "a:b:* a:c:*") && set(10 + number, "a:b-c a:d:e"));
    }
    for number in 20..29 {
        assert!(set(number, "a:c: a:d:*"));
    }

    assert!(set(29, "a:* a:b:* a:c:*"));
    assert!(!set(30, "a:*") && !set(30, "a:c:*") && !set(30, "a:d:*"));
    assert!(set(30, "a:b:*"));
}

#[test]
fn a_deleted_role_or_group_fails_for_good_and_a_network_stays() {
    let mut world = World::new();
    world.create_role("owner");
    world.bind(BEN, "owner", "record/2");
    let in_office = json!({"path": "context.ip", "op": "in_network", "value": "office"});
    world
        .try_set("rule", "record:write", &json!([[{"role": "owner"}], [{"group": "team"}], [in_office]]))
        .unwrap();
    assert!(group::gives_rights(&world.rows, acme(), team()).unwrap());
    let backup = world.back_up();

    world.run(Action::DeleteRole { role: RoleName::parse("owner").unwrap() });
    world.run(Action::Group(GroupCommand::Delete { group: team() }));
    world.create_role("owner");
    world.bind(BEN, "owner", "record/2");
    assert!(!world.may_write(BEN, &json!({})));
    world.restore(backup);
    assert!(!world.may_write(BEN, &json!({})));

    let delete_network =
        || Action::AccessPolicy(AccessPolicyCommand::DeleteNetwork(NetworkName::parse("office").unwrap()));
    assert_eq!(world.execute(&Actor::System, delete_network()).unwrap_err().code(), "network_in_use");
    world.run(Action::Condition(ConditionCommand::Delete(ConditionName::parse("rule").unwrap())));
    world.run(delete_network());
    assert_eq!(tables::CONDITION_INDEX.count(&world.rows, acme(), &[], 1), 0);
}

#[test]
fn a_restore_keeps_the_conditions_and_reports_the_attributes() {
    let mut world = World::new();
    world.register("record/2", &json!({"status": "open"}));
    world.try_set("former", "record:read", &json!([[{"group": "team"}]])).unwrap();
    let backup = world.back_up();

    world.run(Action::Condition(ConditionCommand::Delete(ConditionName::parse("former").unwrap())));
    world.create_role("owner");
    world
        .try_set(
            "rule",
            "record:write",
            &json!([[{"path": "resource.status", "op": "eq", "value": "new"}], [{"role": "owner"}]]),
        )
        .unwrap();
    let report = preview(&world.rows, acme(), NOW, backup.clone(), &RestoreOptions::default()).unwrap();
    assert!(
        report.regained.items.iter().any(|item| (item.kind, item.name.as_str()) == ("condition", "rule"))
    );
    assert!(
        report.left_out.items.iter().any(|item| (item.kind, item.name.as_str()) == ("condition", "former"))
    );

    world.restore(backup.clone());
    world.create_role("owner");
    world.bind(ANN, "owner", "record/2");
    assert!(!world.may_write(ANN, &json!({})));

    let mut other = World { rows: MemoryRows::default() };
    other.restore(backup);
    assert_eq!(other.decide(ANN, "record:read", "record/2", &Inputs::at(NOW)), Decision::ConditionFailed);
}

#[test]
fn long_values_count_toward_the_read_budget() {
    thread_local!(static CHARGED: std::cell::Cell<usize> = const { std::cell::Cell::new(0) });
    let mut world = World::new();
    world.require(&json!({"path": "subject.id", "op": "in", "other": "context.list"}));

    let values = json!({"context": {"list": Vec::from_iter(0..10_000)}});
    let inputs = Inputs { charge_rows: |_, rows| CHARGED.set(CHARGED.get() + rows), ..inputs_of(&values) };
    let question = Question {
        principal: &person(ANN),
        permission: &permission("record:write"),
        resource: Some(&target("record/2")),
        inputs: &inputs,
    };
    decision::decide(world.facts(), question).unwrap();

    // The list is searched once, and compared at four times that cost.
    assert_eq!(CHARGED.get() / 100, values["context"].to_string().len() * 5 / 16 / 100);
}

#[test]
fn many_tests_count_toward_the_read_budget() {
    thread_local!(static CHARGED: std::cell::Cell<usize> = const { std::cell::Cell::new(0) });
    let mut world = World::new();
    let any = json!(vec![vec![json!({"path": "context.a", "op": "absent"}); MAX_TESTS]; MAX_ALTERNATIVES]);
    for name in ["a", "b", "c"] {
        world.try_set(name, "record:write", &any).unwrap();
    }

    let inputs = Inputs { charge_rows: |_, rows| CHARGED.set(CHARGED.get() + rows), ..Inputs::at(NOW) };
    world.decide(ANN, "record:write", "record/2", &inputs);
    assert!(CHARGED.get() >= 3 * MAX_TESTS * MAX_ALTERNATIVES);
}

#[test]
fn an_explanation_tells_a_wrong_value_from_a_wrong_type_and_a_missing_one() {
    let mut world = World::new();
    world.require(&json!({"path": "context.amount", "op": "le", "value": 5}));

    for (amount, expected) in [
        (json!(5), None),
        (json!(6), Some((false, false))),
        (json!("5"), Some((true, false))),
        (json!(null), Some((false, true))),
    ] {
        let question = Question {
            principal: &person(ANN),
            permission: &permission("record:write"),
            resource: Some(&target("record/2")),
            inputs: &inputs_of(&json!({"context": {"amount": amount}})),
        };
        let result = decision::explain(world.facts(), question).unwrap().conditions.remove(0);

        let failed = result.alternatives[0].as_ref();
        assert_eq!(failed.map(|test| (test.has_wrong_type(), test.missing_path().is_some())), expected);
        assert_eq!(result.holds(), expected.is_none());
    }
}

#[test]
fn a_draft_counts_as_enforced_and_replaces_only_its_namesake() {
    let mut world = World::new();
    world.require(&json!({"group": "team"}));

    for (name, op, expected) in [("rule", "le", true), ("rule", "lt", false), ("other", "le", false)] {
        let any = json!([[{"path": "now", "op": op, "value": "2027-01-15T08:00:00Z"}]]);
        let draft = Condition { state: PolicyState::default(), ..parse(name, "record:write", &any).unwrap() };
        let inputs = Inputs { draft: Some(Arc::new(draft)), ..Inputs::at(NOW) };

        assert_eq!(
            world.decide(ANN, "record:write", "record/2", &inputs).is_allowed(),
            expected,
            "{name} {op}"
        );
    }
}

#[test]
fn a_token_needs_a_scope_once_that_kind_of_permission_has_any() {
    let world = World::new();
    for (scopes, scoped, lacks_required_scope, expected) in [
        ("record:write", "record:read", false, Decision::Granted),
        ("record:read", "record:read", false, Decision::InsufficientScope),
        ("notes:read", "notes:read", false, Decision::Granted),
        ("record:write", "record:write", true, Decision::InsufficientScope),
    ] {
        let (scopes, scoped) = (vec![permission(scopes)], vec![permission(scoped)]);
        let token = TokenFacts { scopes, scoped, lacks_required_scope, ..TokenFacts::default() };
        let inputs = Inputs { token: Some(Arc::new(token)), ..Inputs::at(NOW) };

        assert_eq!(world.decide(ANN, "record:write", "record/2", &inputs), expected, "{inputs:?}");
    }
}

#[test]
fn debug_output_has_no_properties() {
    assert_eq!(format!("{:?}", Properties::new(r#"{"ssn":1}"#)), "Properties(9 bytes)");
}

#[test]
fn only_a_member_takes_over_a_user_in_a_group_that_a_condition_tests_for() {
    let mut world = World::new();
    world.run(Action::AssignRole { principal: person(ANN), role: RoleName::parse("editor").unwrap() });
    let outranks =
        |world: &World| Me::of(&world.rows, acme(), &person(ANN)).unwrap().outrank(&person(BEN)).is_ok();
    assert!(outranks(&world));

    world.require(&json!({"group": "team"}));
    assert!(!outranks(&world));

    world.run(Action::Group(GroupCommand::AddMember { group: team(), member: person(ANN) }));
    assert!(outranks(&world));
}

#[test]
fn with_strict_delegation_an_attribute_that_a_condition_reads_counts_like_a_right() {
    let mut world = World::new();
    world.run(Action::Delegation(DelegationCommand::SetStrict(true)));
    world.run(Action::AssignRole { principal: person(ANN), role: RoleName::parse("editor").unwrap() });
    world.run(Action::Group(GroupCommand::RemoveMember { group: team(), member: person(BEN) }));
    world.require(&json!({"path": "subject.level", "op": "ge", "value": 3}));

    for (attributes, expected) in [(json!({"desk": 7}), true), (json!({"level": 1}), false)] {
        world.set_attributes(BEN, &attributes);
        let ann = person(ANN);
        assert_eq!(Me::of(&world.rows, acme(), &ann).unwrap().outrank(&person(BEN)).is_ok(), expected);
    }
}

fn any_object() -> impl Strategy<Value = Json> {
    let values = vec![json!(1), json!(2), json!("1"), json!(null), json!([1, 2]), json!(person(ANN).id())];
    vec((select(vec!["a", "b"]), select(values)), 0..3).prop_map(Json::from_iter)
}

fn any_test() -> impl Strategy<Value = Json> {
    let path = || select(vec!["subject.a", "subject.b", "resource.a", "resource.b", "context.a"]);
    prop_oneof![
        4 => (path(), select(Comparison::ALL.to_vec()), path())
            .prop_map(|(path, op, other)| json!({"path": path, "op": op.name(), "other": other})),
        2 => path().prop_map(|path| json!({"path": path, "op": "absent"})),
        1 => Just(json!({"path": "resource.a", "op": "eq", "other": "subject.id"})),
        1 => Just(json!({"group": "team"})),
        1 => Just(json!({"role": "editor"})),
    ]
}

proptest! {
    /// openfga#1567 and #1283, spicedb#1966.
    #[test]
    fn no_condition_adds_access_and_searches_agree_with_checks(
        conditions in vec((select(vec!["record:write", "record:read", "record:*"]), vec(vec(any_test(), 1..3), 1..4)), 1..4),
        objects in vec(any_object(), 7),
    ) {
        const RECORDS: [&str; 2] = ["record/1", "record/2"];
        const ASKED: [&str; 2] = ["record:read", "record:write"];
        let mut world = World::new();
        world.set_attributes(ANN, &objects[0]);
        world.set_attributes(BEN, &objects[1]);
        world.register(RECORDS[0], &objects[2]);
        world.register(RECORDS[1], &objects[3]);
        let inputs = &inputs_of(&json!({"subject": objects[4], "resource": objects[5], "context": objects[6]}));
        let list_allowed = |world: &World| -> BTreeSet<_> {
            let all = [ROOT, ANN, BEN].into_iter().flat_map(|who| ASKED.into_iter().flat_map(move |asked| RECORDS.map(|on| (who, asked, on))));
            all.filter(|(who, asked, on)| world.decide(*who, asked, on, inputs).is_allowed()).collect()
        };

        let mut allowed = list_allowed(&world);
        for (number, (covered, any)) in conditions.iter().enumerate() {
            world.try_set(&format!("c{number}"), covered, &json!(any)).unwrap();
            let before = std::mem::replace(&mut allowed, list_allowed(&world));
            prop_assert!(allowed.is_subset(&before));
        }

        let paging = &Paging::new(String::new(), 10);
        for (who, asked, on) in [ROOT, ANN, BEN].into_iter().flat_map(|who| ASKED.into_iter().flat_map(move |asked| RECORDS.map(|on| (who, asked, on)))) {
            let (principal, wanted, resource) = (person(who), permission(asked), target(on));
            let found = [
                search::subjects(world.facts(), SubjectKind::User, (&wanted, Some(&resource)), inputs, paging).unwrap().results.contains(&principal),
                search::resources(world.facts(), (&principal, &wanted), "record", inputs, paging).unwrap().results.contains(&resource),
                search::actions(world.facts(), &principal, ("record", Some(&resource)), inputs, paging).unwrap().results.contains(&wanted),
            ];
            prop_assert_eq!(found, [allowed.contains(&(who, asked, on)); 3]);
        }

        world.run(Action::Group(GroupCommand::RemoveMember { group: team(), member: person(BEN) }));
        prop_assert!(list_allowed(&world).is_subset(&allowed));
    }
}
