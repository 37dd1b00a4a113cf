//! Lists the users who may see or change the cluster, and changes them.
//!
//! # Why changes here also require MFA
//! Changes of the nodes require it. Otherwise, an operator without MFA could bypass that rule by making another user, who has
//! it, an operator.

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::{Operator, Tabs, add_factor, sign, tabs};
use crate::api::Answer;
use crate::domain::console::ConsoleCommand;
use crate::domain::named::{self, NotNamed};
use crate::domain::operator::{self, OperatorCommand, Rights};
use crate::domain::{Action, Principal, UserId, user};
use crate::forms::Errors;
use crate::frame::{Frame, Section, Undo};
use crate::http::problem::Problem;
use crate::page::Page;
use crate::picker::{self, Picker, PickerField, Source};
use crate::preview::{AccessPreview, ask_if_revoking};

#[derive(Template)]
#[template(path = "cluster_operators.html", config = "pages/askama.toml")]
struct Operators {
    frame: Frame,
    tabs: Tabs,
    rows: Vec<Row>,
    may_order: bool,
    /// The page to add a second factor, for an operator who may change the cluster but has none.
    add_factor: Option<String>,
    /// The typed values, and their errors.
    user: Picker,
    operate: bool,
    errors: Errors,
}

struct Row {
    id: String,
    name: String,
    rights: &'static str,
    is_self: bool,
}

#[derive(Deserialize)]
struct Form {
    /// The username, email address or ID of a user.
    user: Option<String>,
    #[serde(default)]
    operate: bool,
}

const USER: PickerField =
    PickerField::new("user", "User", Source::Users, "Adding an operator again changes their access.");
const HOME: &str = "/console/cluster/operators";
const SET: &str = "/console/cluster/operators/set";

const fn label(rights: Rights) -> &'static str {
    match rights {
        Rights::Read => "Can view the cluster",
        Rights::Operate => "Can change the cluster",
    }
}

pub(super) async fn list(page: &Page<'_>, operator: &Operator) -> Answer {
    show_list(page, operator, StatusCode::OK, (String::new(), false, Errors::default()))
}

fn show_list(
    page: &Page<'_>,
    operator: &Operator,
    status: StatusCode,
    (user, operate, errors): (String, bool, Errors),
) -> Answer {
    let mut rows = Vec::new();
    for (id, rights) in operator::list(page.view)? {
        let found = user::find(page.view, page.account, id)?;
        let name = found.map(|row| row.value.login());
        let name = name.unwrap_or_else(|| id.to_string());
        let is_self = page.caller.principal() == Principal::User(id);
        rows.push(Row { id: id.to_string(), name, rights: label(rights), is_self });
    }
    rows.sort_by_cached_key(|row| row.name.to_lowercase());
    let add_factor = add_factor(page, operator);
    let template = Operators {
        frame: Frame::new(page, Section::Cluster, "Operators")?,
        tabs: tabs("Operators"),
        rows,
        may_order: operator.may_order() && add_factor.is_none(),
        add_factor,
        user: Picker::one(page, USER, &user)?,
        operate,
        errors,
    };
    page.render(status, &template)
}

pub(super) async fn set(page: &Page<'_>, operator: &Operator) -> Answer {
    operator.must_order()?;
    let Form { user: input, operate } = picker::read_form(page)?;
    let input = input.unwrap_or_default();
    let me = Some(page.caller.principal());
    let error = match named::user(page.view, page.account, me, input.trim()) {
        Ok(user) => return set_rights(page, user, operate).await,
        Err(NotNamed::Missing) => "The default account has no user with this username or email address.",
        Err(NotNamed::Ambiguous(_)) => "Two users match. Enter by-id/ followed by the user ID.",
        Err(NotNamed::Rejected(rejection)) => return Err(rejection.into()),
    };
    show_list(page, operator, StatusCode::UNPROCESSABLE_ENTITY, (input, operate, Errors::one("user", error)))
}

async fn set_rights(page: &Page<'_>, user: UserId, operate: bool) -> Answer {
    let rights = if operate { Rights::Operate } else { Rights::Read };
    let action = Action::Console(ConsoleCommand::Operators(OperatorCommand::Set { user, rights }));

    let preview = Box::pin(AccessPreview::of(page, &action));
    if let Some(confirmation) = ask_if_revoking(page, preview, Section::Cluster, HOME.to_owned()).await? {
        return Ok(confirmation);
    }

    change(page, OperatorCommand::Set { user, rights }).await?;
    let mut message = format!("{} {} now.", name_of(page, user)?, label(rights).to_lowercase());
    if operator::has_unknown_authors(page.view, user)? {
        message.push_str(" Their credentials may have an unknown author. If in doubt, recover the user.");
    }
    page.done(HOME, &message, None)
}

pub(super) async fn remove(page: &Page<'_>, operator: &Operator) -> Answer {
    operator.must_order()?;
    let Form { user, .. } = page.form()?;
    let missing = || Problem::not_found("There is no such user.");
    let user: UserId = user.and_then(|user| user.parse().ok()).ok_or_else(missing)?;
    let was = operator::rights(page.view, page.account, &Principal::User(user))?;
    change(page, OperatorCommand::Remove { user }).await?;
    // Users who remove themselves cannot undo that.
    let is_self = page.caller.principal() == Principal::User(user);
    let undo = was.filter(|_| !is_self).map(|rights| {
        let operate = (rights == Rights::Operate).to_string();
        let fields = vec![("user".to_owned(), user.to_string()), ("operate".to_owned(), operate)];
        Undo { action: SET.to_owned(), fields }
    });
    let to = if is_self { "/" } else { HOME };
    page.done(to, &format!("{} is no longer an operator.", name_of(page, user)?), undo)
}

/// Makes a change, and records it in the cluster's audit log too.
async fn change(page: &Page<'_>, command: OperatorCommand) -> Result<(), Problem> {
    let what = match &command {
        OperatorCommand::Set { user, rights } => {
            format!("make {} an operator who {}", Principal::User(*user), label(*rights).to_lowercase())
        }
        OperatorCommand::Remove { user } => format!("remove the operator {}", Principal::User(*user)),
    };
    let request = sign(page, what).await?;
    let action = Action::Console(ConsoleCommand::Operators(command));
    let changed = page.submit(&request, action).await;
    changed.map(drop).map_err(|failure| page.problem(failure))
}

fn name_of(page: &Page<'_>, user: UserId) -> Result<String, Problem> {
    let found = user::find(page.view, page.account, user)?;
    Ok(found.map_or_else(|| "The user".to_owned(), |row| row.value.login()))
}
