//! Role bindings: roles of groups, and roles on resources.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};
use warp::http::StatusCode;

use super::{Api, Operation, find_principal, references, route};
use crate::app::Caller;
use crate::app::permit::ReadRoles;
use crate::call::bad_id;
use crate::clock::parse_rfc3339;
use crate::domain::binding::{self, Binding, BindingKey, Filter, Grantee, Target};
use crate::domain::{Action, Noun, Principal, Rejection, Reply, Timestamp, role};
use crate::fields::{BindingTargetText, PageSizeText, Rfc3339, RoleNameText};
use crate::handler::{Issued, Json, Listed, NewOrExisting, NoContent, Query, Shown};
use crate::http::problem::Problem;
use crate::reply::{Page, PageQuery};
use crate::signed::{AssignRoles, Lister, Writer};

pub(super) fn operations() -> Vec<Operation> {
    let new = json!({"principal": "users/me", "role": "editor", "on": "record/42"});
    vec![
        route!(GET "/v1/accounts/{account}/bindings" => list)
            .read("listBindings", "Lists role bindings")
            .about(
                "Roles that are assigned to users and service accounts are listed as bindings on `*`. Without the \
                 permission, a manager of named roles must pass one of them as `role`.",
            ),
        route!(POST "/v1/accounts/{account}/bindings" => create)
            .write("createBinding", "Binds a role to a user, service account or group")
            .about("If the binding exists, the status is 200, and it gets the `expires_at` of this request.")
            .example(new)
            .if_existing("The binding existed already.")
            .refuses(&[409]),
        route!(DELETE "/v1/accounts/{account}/bindings/{binding}" => remove, binding)
            .write("deleteBinding", "Deletes a role binding")
            .about("The change is in effect on every node before the response."),
    ]
}

#[derive(Serialize, ToSchema)]
#[schema(as = Binding)]
struct BindingView {
    /// The binding's ID. The same principal, role and `on` always have the same ID.
    id: String,
    /// Who has the role: `users/{id}`, `service-accounts/{id}` or `groups/{id}`.
    principal: String,
    /// The role's name.
    role: String,
    /// Where the role applies: `*`, a type such as `record/*`, or a resource such as `record/42`.
    on: String,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
    /// When it expires (RFC 3339). Missing if it does not.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    expires_at: Option<Rfc3339>,
    /// Whether it has expired. An expired binding grants nothing, and is listed until it is deleted.
    expired: bool,
}

impl BindingView {
    fn new(api: &Api, rows: &View, Binding { key, validity }: &Binding) -> Self {
        Self {
            id: id_of(key),
            principal: path_of(key.grantee),
            role: key.role.to_string(),
            on: key.on.to_string(),
            created_at: Rfc3339::from(validity.created_at),
            expires_at: validity.expires_at.map(|end| Rfc3339::from(api.app.date_of(rows, end))),
            expired: validity.has_expired(api.app.now(rows)),
        }
    }
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewBinding {
    /// Who gets the role: `users/{user}`, `service-accounts/{service}`, or `groups/` with a group's ID or name.
    pub(super) principal: String,
    /// The name of an existing role.
    role: RoleNameText,
    /// Where the role applies: `*` for everywhere, a type such as `record/*`, or a resource such as `record/42`.
    on: BindingTargetText,
    /// When the binding expires (RFC 3339); by default never. Not allowed if `on` is `*`.
    expires_at: Option<Rfc3339>,
}

impl NewBinding {
    /// `earlier` are the preceding actions of a transaction.
    pub(super) fn parse(
        &self,
        api: &Api,
        rows: &View,
        caller: &Caller,
        earlier: &[Action],
    ) -> Result<(BindingKey, Action), Problem> {
        let rule = "must be an RFC 3339 timestamp, such as 2030-01-31T12:00:00Z";
        let date = |text| parse_rfc3339(text).ok_or_else(|| Rejection::invalid("expires_at", rule));
        let end = self.expires_at.as_deref().map(date).transpose()?;
        let key = parse_key(rows, caller, &self.principal, &self.role, &self.on)?;
        // A binding on `*` may be a membership, and the root user may assign a role that does not exist.
        let creates_role =
            |action: &Action| matches!(action, Action::CreateRole(new) if new.name == key.role);
        if caller.is_root() && !earlier.iter().any(creates_role) {
            role::find(rows, caller.account(), &key.role)?.ok_or(Rejection::NotFound(Noun::Role))?;
        }
        let action = key.clone().create(end.map(|date| api.app.time_of(rows, Timestamp(date.0))))?;
        Ok((key, action))
    }
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct BindingQuery {
    /// Only the bindings of `users/{user}`, `service-accounts/{service}` or `groups/{group}`, without those of its groups.
    principal: Option<String>,
    /// Only the bindings of this role.
    role: Option<RoleNameText>,
    /// Only the bindings with exactly this `on`.
    on: Option<String>,
    /// The page size: 1 to 200, by default 50.
    #[param(value_type = Option<PageSizeText>)]
    limit: Option<String>,
    /// `next` from the previous page.
    cursor: Option<String>,
}

async fn list(
    by: Lister<ReadRoles>,
    api: &Api,
    query: Query<'_, BindingQuery>,
) -> Result<Listed<BindingView>, Problem> {
    let signed = &by.signed;
    let BindingQuery { principal, role, on, limit, cursor } = query.parse()?;
    let about = (role.as_deref().unwrap_or_default(), "");
    let permit = signed.caller.authorize_managed::<ReadRoles>(about, &signed.now, &signed.rows)?;
    let rows = permit.rows();

    let page = PageQuery { limit, cursor };
    let limit = page.limit()?;
    let after = page.after::<Id>()?.map(|id| id.0);
    let filter = Filter {
        grantee: principal.map(|text| grantee(rows, &signed.caller, &text, "principal")).transpose()?,
        role: role.map(|text| references::role(&text, "role")).transpose()?,
        on: on.as_deref().map(Target::parse).transpose()?,
    };

    // A script with an unset variable must not get everybody's bindings, and then delete them.
    let found = if ["principal", "role", "on"].into_iter().any(|name| query.leaves_empty(name)) {
        Vec::new()
    } else {
        binding::list(rows, permit.account(), &filter, after.as_ref(), limit + 1)?
    };
    let page = Page::new(found, limit, |one| id_of(&one.key), |one| BindingView::new(api, rows, &one));
    Ok(Listed::new(signed.rows.revision(), &page))
}

async fn create(
    by: Writer<AssignRoles>,
    api: &Api,
    body: Json<'_, NewBinding>,
) -> Result<NewOrExisting<Issued<BindingView>, Shown<BindingView>>, Problem> {
    let body = body.parse()?;
    let rows = by.read_rows().await?;
    let (key, action) = body.parse(api, &rows, &by.caller, &[])?;

    let done = by.execute(action).await?;

    let existed = done.reply == Reply::Changed(false) || binding::find(&rows, by.account(), &key)?.is_some();
    let stored = binding::find(&done.view, by.account(), &key)?.ok_or_else(bad_id)?;
    let view = BindingView::new(api, &done.view, &stored);
    Ok(if existed {
        NewOrExisting::Existing(Shown::new(done.revision, &view))
    } else {
        NewOrExisting::New(Issued::new(done.revision, &view))
    })
}

async fn remove(by: Writer<AssignRoles>, id: &str) -> Result<NoContent, Problem> {
    let Id(key) = id.parse::<Id>()?;
    let done = by.execute(key.delete()).await?;
    // Removing a role that a principal does not have is no error for the command.
    if done.reply == Reply::Changed(false) {
        return Err(Rejection::NotFound(Noun::Binding).into());
    }
    Ok(NoContent(done.revision))
}

/// The binding that the fields of a request name.
pub(super) fn parse_key(
    rows: &View,
    caller: &Caller,
    principal: &str,
    role: &str,
    on: &str,
) -> Result<BindingKey, Problem> {
    let (role, on) = (references::role(role, "role")?, Target::parse(on)?);
    Ok(BindingKey { grantee: grantee(rows, caller, principal, "principal")?, on, role })
}

/// The user, service account or group that a field names.
pub(super) fn grantee(rows: &View, caller: &Caller, text: &str, field: &str) -> Result<Grantee, Problem> {
    match text.split_once('/') {
        Some(("groups", name)) => {
            references::any_group(rows, caller.account(), name, field).map(Grantee::Group)
        }
        Some(("users", name)) => {
            references::user(rows, caller, name, field).map(|id| Grantee::Principal(Principal::User(id)))
        }
        Some((collection @ "service-accounts", name)) => {
            find_principal(rows, caller, collection, name).map(Grantee::Principal).map_err(|problem| {
                let unknown = Rejection::invalid(field, "there is no such service account");
                if problem.status() == StatusCode::NOT_FOUND { unknown.into() } else { problem }
            })
        }
        Some(_) | None => {
            let rule = "must be `users/{user}`, `service-accounts/{service}` or `groups/{group}`";
            Err(Rejection::invalid(field, rule).into())
        }
    }
}

/// The form in which [`grantee`] reads it.
pub(super) fn path_of(grantee: Grantee) -> String {
    match grantee {
        Grantee::Principal(Principal::User(id)) => format!("users/{id}"),
        Grantee::Principal(Principal::Service(id)) => format!("service-accounts/{id}"),
        Grantee::Principal(Principal::Subject(id)) => format!("subjects/{id}"),
        Grantee::Group(id) => format!("groups/{id}"),
    }
}

pub(super) fn id_of(key: &BindingKey) -> String {
    URL_SAFE_NO_PAD.encode(key.to_bytes())
}

/// A parsed binding ID.
struct Id(BindingKey);

impl std::str::FromStr for Id {
    type Err = Rejection;

    fn from_str(text: &str) -> Result<Self, Rejection> {
        let key = URL_SAFE_NO_PAD.decode(text).ok().and_then(|bytes| BindingKey::from_bytes(&bytes));
        key.map(Self).ok_or(Rejection::NotFound(Noun::Binding))
    }
}
