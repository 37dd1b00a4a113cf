//! Conditions on permissions, and their reports.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::ToSchema;

use super::networks::check_same_name;
use super::{Api, Operation, location, resolve_group, route};
use crate::app::permit::ReadRoles;
use crate::call::bad_id;
use crate::domain::authority::permission;
use crate::domain::condition::{
    self, Condition, ConditionCommand, ConditionFields, ConditionName, Test, TestFields, report,
};
use crate::domain::{AccountId, Action, Read, Rejection, Reply, Resource};
use crate::fields::{ConditionOperatorText, PermissionText, PolicyStateText, Rfc3339};
use crate::handler::{Created, Json, Listed, NewOrExisting, NoContent, Shown, Tagged};
use crate::http::problem::Problem;
use crate::signed::{Reader, WriteRoles, Writer};

pub(super) fn operations() -> Vec<Operation> {
    let own_record = json!({"path": "resource.owner", "op": "eq", "other": "subject.id"});
    let is_live = json!({"path": "resource.status", "op": "ne", "value": "archived"});

    vec![
        route!(GET "/v1/accounts/{account}/conditions" => list)
            .read("listConditions", "Lists the conditions")
            .about("They are ordered by name. There are at most 500, in one page."),
        route!(GET "/v1/accounts/{account}/conditions/{condition}" => show, condition)
            .read("getCondition", "Shows a condition"),
        route!(PUT "/v1/accounts/{account}/conditions/{condition}" => set, condition)
            .write("setCondition", "Creates or replaces a condition")
            .about("You must manage all roles and groups, and have recent MFA. It holds on every node before the response.")
            .guarded()
            .example(json!({"permissions": ["record:write"], "any": [[own_record, is_live]]}))
            .if_existing("The condition existed already.")
            .refuses(&[422]),
        route!(DELETE "/v1/accounts/{account}/conditions/{condition}" => remove, condition)
            .write("deleteCondition", "Deletes a condition")
            .about("It requires the same as a change.")
            .guarded(),
        route!(GET "/v1/accounts/{account}/conditions/{condition}/report" => show_report, condition)
            .read("getConditionReport", "Shows the checks that a condition has denied, or would have")
            .about("It covers the last 7 days, since the condition's last change. Searches and explanations do not count."),
    ]
}

/// When some permissions hold. It only restricts what roles grant.
#[derive(Serialize, ToSchema)]
#[schema(as = Condition)]
pub(super) struct ConditionView {
    /// Its name, which cannot be changed.
    name: String,
    /// The permissions that it restricts, sorted.
    permissions: Vec<String>,
    /// The alternatives. One of them must hold, with all its tests.
    any: Vec<Vec<ConditionTest>>,
    /// `enforced`, or `report_only` if it only counts what it would deny.
    state: &'static str,
}

/// The permissions and tests of a condition.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ConditionSettings {
    /// The name in the path, so that a response can be sent back. It cannot be changed.
    pub(super) name: Option<String>,
    /// The permissions that it restricts. They may end in `*`, and cannot be administrative.
    #[schema(min_items = 1, max_items = 50)]
    permissions: Vec<PermissionText>,
    /// 1 to 10 alternatives of 1 to 10 tests. One alternative must hold, with all its tests.
    #[schema(min_items = 1, max_items = 10)]
    any: Vec<Vec<ConditionTest>>,
    /// `report_only` only counts what it would deny, and is the default of a new condition. A `PUT` without it keeps the state.
    state: Option<PolicyStateText>,
}

/// A test has `path` and `op`, or `role`, or `group`. A missing value, `null` or another type fails it, also for `ne` and `not_in`.
#[derive(Deserialize, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ConditionTest {
    /// The value to test: `subject.KEY`, `resource.KEY`, `action.KEY`, `context.KEY`, `now`, `token.acr`, `token.auth_time`,
    /// `token.client` or `token.organization`. A stored attribute wins over a property of the request.
    #[serde(skip_serializing_if = "Option::is_none")]
    path: Option<String>,
    /// `lt`, `le`, `gt` and `ge` compare numbers or RFC 3339 times. `in` and `not_in` take a list, and `in_network` the name of
    /// a network.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<ConditionOperatorText>)]
    op: Option<String>,
    /// The constant to compare with: a string, a number, a boolean, or a list of at most 100 of one type.
    #[serde(skip_serializing_if = "Option::is_none")]
    value: Option<Value>,
    /// Instead of `value`: the path to compare with.
    #[serde(skip_serializing_if = "Option::is_none")]
    other: Option<String>,
    /// A role that the subject must have on `*`, or reaching the resource.
    #[serde(skip_serializing_if = "Option::is_none")]
    role: Option<String>,
    /// The ID or name of a group that the subject must be in.
    #[serde(skip_serializing_if = "Option::is_none")]
    group: Option<String>,
    /// What the test named until that was deleted, such as `role editor`. Such a test never holds.
    #[serde(skip_serializing_if = "Option::is_none")]
    deleted: Option<String>,
}

/// The checks that a condition has denied, or would have.
#[derive(Serialize, ToSchema)]
#[schema(as = ConditionReport)]
struct ReportView {
    /// Their number.
    count: u64,
    /// The last 20 different ones, newest first. Empty without `iam:audit:read`.
    recent: Vec<ReportedCheckView>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = ReportedCheck)]
struct ReportedCheckView {
    /// When it was last made (RFC 3339).
    at: Rfc3339,
    /// As in the audit log, such as `record/42 record:write for user/ID`.
    check: String,
}

impl ConditionView {
    pub(super) fn new(condition: &Condition) -> Self {
        Self {
            name: condition.name.to_string(),
            permissions: condition.permissions.iter().map(ToString::to_string).collect(),
            any: condition.any.iter().map(|tests| tests.iter().map(ConditionTest::new).collect()).collect(),
            state: condition.state.name(),
        }
    }
}

impl ConditionSettings {
    pub(super) fn to_fields(&self, name: &str) -> ConditionFields {
        ConditionFields {
            name: name.to_owned(),
            permissions: self.permissions.iter().map(ToString::to_string).collect(),
            any: self.any.iter().map(|tests| tests.iter().map(ConditionTest::to_fields).collect()).collect(),
            state: self.state.as_ref().map(ToString::to_string),
        }
    }

    pub(super) fn parse(
        &self,
        rows: &dyn Read,
        account: AccountId,
        name: &str,
    ) -> Result<Condition, Rejection> {
        check_same_name(self.name.as_deref(), name)?;
        let mut new = self.to_fields(name).parse(&|group| resolve_group(rows, account, group))?;

        // A change of the tests must not lift the condition.
        if let (None, Some(stored)) = (&self.state, condition::find(rows, account, &new.name)?) {
            new.state = stored.value.state;
        }
        Ok(new)
    }
}

impl ConditionTest {
    pub(super) fn new(test: &Test) -> Self {
        let TestFields { path, op, value, other, role, group, deleted } = TestFields::of(test);
        let value = value.and_then(|json| serde_json::from_str(&json).ok());
        Self { path, op, value, other, role, group, deleted }
    }

    fn to_fields(&self) -> TestFields {
        TestFields {
            path: self.path.clone(),
            op: self.op.clone(),
            value: self.value.as_ref().map(Value::to_string),
            other: self.other.clone(),
            role: self.role.clone(),
            group: self.group.clone(),
            deleted: self.deleted.clone(),
        }
    }
}

/// The condition in a path; an invalid name counts as one that does not exist.
pub fn condition_name(text: &str) -> Result<ConditionName, Problem> {
    ConditionName::parse(text).map_err(|_| bad_id())
}

async fn list(by: Reader<ReadRoles>) -> Result<Listed<ConditionView>, Problem> {
    let Reader { signed, permit } = &by;
    let all = condition::list(permit.rows(), permit.account())?;
    Ok(Listed::whole(signed.rows.revision(), all.iter().map(|row| ConditionView::new(&row.value)).collect()))
}

async fn show(by: Reader<ReadRoles>, name: &str) -> Result<Tagged<ConditionView>, Problem> {
    let Reader { signed, permit } = &by;
    let stored = condition::existing(permit.rows(), permit.account(), &condition_name(name)?)?;
    Ok(Tagged::new(signed.rows.revision(), stored.revision, &ConditionView::new(&stored.value)))
}

async fn set(
    by: Writer<WriteRoles>,
    name: &str,
    body: Json<'_, ConditionSettings>,
) -> Result<NewOrExisting<Created<ConditionView>, Tagged<ConditionView>>, Problem> {
    let new = body.parse()?.parse(&by.read_rows().await?, by.account(), name)?;
    let name = new.name.clone();

    let done = by
        .execute_on(Resource::Condition(name.clone()), Action::Condition(ConditionCommand::Set(new)))
        .await?;

    let stored = condition::existing(&done.view, by.account(), &name)?;
    let view = ConditionView::new(&stored.value);
    Ok(if done.reply == Reply::Done {
        let path = location(by.account(), "conditions", &name);
        NewOrExisting::New(Created::new(done.revision, stored.revision, &path, &view))
    } else {
        NewOrExisting::Existing(Tagged::new(done.revision, stored.revision, &view))
    })
}

async fn remove(by: Writer<WriteRoles>, name: &str) -> Result<NoContent, Problem> {
    let name = condition_name(name)?;
    let action = Action::Condition(ConditionCommand::Delete(name.clone()));
    Ok(NoContent(by.execute_on(Resource::Condition(name), action).await?.revision))
}

async fn show_report(by: Reader<ReadRoles>, api: &Api, name: &str) -> Result<Shown<ReportView>, Problem> {
    let Reader { signed, permit } = &by;
    let name = condition::existing(permit.rows(), permit.account(), &condition_name(name)?)?.value.name;
    let found = report::of(permit.rows(), permit.account(), &name, api.app.now(&signed.now))?;

    let count = found.count();
    let readable =
        if signed.caller.holds(&signed.now, permission::READ_AUDIT)? { found.recent } else { Vec::new() };
    let recent =
        readable.into_iter().map(|one| ReportedCheckView { at: Rfc3339::from(one.at), check: one.target });
    Ok(Shown::new(signed.rows.revision(), &ReportView { count, recent: recent.collect() }))
}
