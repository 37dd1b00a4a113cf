//! Lists the users who may see or change the cluster, and changes them.
//!
//! # Why changes here also require a second factor
//! Changes of the nodes require one. Otherwise, an operator without a second factor could bypass that rule: by making another
//! user, who has one, an operator.

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::cluster::{Operator, Tabs, tabs};
use super::frame::{Frame, Section, Undo, done, show};
use crate::api::call::Call;
use crate::api::{Answer, Api, Route, route};
use crate::app::openid::assurance::Assurance;
use crate::domain::console::ConsoleCommand;
use crate::domain::named::{self, NotNamed};
use crate::domain::operator::{self, OperatorCommand, Rights};
use crate::domain::{Action, Label, Principal, UserId, user};
use crate::http::form;
use crate::http::problem::Problem;

#[derive(Template)]
#[template(path = "cluster_operators.html", config = "src/api/console/pages/askama.toml")]
struct Operators {
    frame: Frame,
    tabs: Tabs,
    rows: Vec<Row>,
    may_order: bool,
    /// The page to add a second factor, for an operator who may change the cluster but has none.
    add_factor: Option<String>,
    /// The typed name, and its error.
    user: String,
    error: Option<&'static str>,
}

struct Row {
    id: UserId,
    name: String,
    rights: &'static str,
    is_self: bool,
}

#[derive(Deserialize)]
struct Form {
    /// The name or e-mail address of a user, or the id.
    user: Option<String>,
    #[serde(default)]
    operate: bool,
}

const HOME: &str = "/console/cluster/operators";
const SET: &str = "/console/cluster/operators/set";

pub(super) fn routes() -> Vec<Route> {
    vec![
        route!(GET "/console/cluster/operators", Operator => list),
        route!(POST "/console/cluster/operators/set", Operator => set),
        route!(POST "/console/cluster/operators/remove", Operator => remove),
    ]
}

const fn words(rights: Rights) -> &'static str {
    match rights {
        Rights::Read => "may look",
        Rights::Operate => "may change the cluster",
    }
}

async fn list(api: &Api, call: &Call, operator: &Operator) -> Answer {
    show_list(api, call, operator, StatusCode::OK, (String::new(), None))
}

fn show_list(
    api: &Api,
    call: &Call,
    operator: &Operator,
    status: StatusCode,
    (user, error): (String, Option<&'static str>),
) -> Answer {
    let signed = &operator.signed;
    let mut rows = Vec::new();
    for (id, rights) in operator::list(&signed.view)? {
        let found = user::find(&signed.view, signed.account, id)?;
        let name = found.map(|row| row.value.login()).unwrap_or_default();
        let is_self = signed.caller.principal() == Principal::User(id);
        rows.push(Row { id, name, rights: words(rights), is_self });
    }
    rows.sort_by_cached_key(|row| row.name.to_lowercase());
    let lacks_factor = operator.may_order() && signed.browser.within_reach == Assurance::Password;
    let page = Operators {
        frame: Frame::new(api, call, signed, Section::Cluster, "Operators")?,
        tabs: tabs("Operators"),
        rows,
        may_order: operator.may_order() && !lacks_factor,
        add_factor: lacks_factor.then(|| format!("{}/factors", signed.place.endpoints)),
        user,
        error,
    };
    show(signed, call, status, &page)
}

async fn set(api: &Api, call: &Call, operator: &Operator) -> Answer {
    operator.must_order()?;
    let signed = &operator.signed;
    let Form { user: typed, operate } = form::parse(call.form_text()?.as_bytes())?;
    let typed = typed.unwrap_or_default();
    let me = Some(signed.caller.principal());
    let error = match named::user(&signed.view, signed.account, me, typed.trim()) {
        Ok(user) => return make(api, call, operator, user, operate).await,
        Err(NotNamed::Missing) => "The account default has no user with that name or address.",
        Err(NotNamed::Ambiguous(_)) => "That means two users. Enter by-id/ and the id of the one you mean.",
        Err(NotNamed::Rejected(rejection)) => return Err(rejection.into()),
    };
    show_list(api, call, operator, StatusCode::UNPROCESSABLE_ENTITY, (typed, Some(error)))
}

async fn make(api: &Api, call: &Call, operator: &Operator, user: UserId, operate: bool) -> Answer {
    let rights = if operate { Rights::Operate } else { Rights::Read };
    change(api, call, operator, OperatorCommand::Set { user, rights }).await?;
    let said = format!("{} {} now.", name_of(operator, user)?, words(rights));
    done(&operator.signed, HOME, &said, None)
}

async fn remove(api: &Api, call: &Call, operator: &Operator) -> Answer {
    operator.must_order()?;
    let signed = &operator.signed;
    let Form { user, .. } = form::parse(call.form_text()?.as_bytes())?;
    let missing = || Problem::not_found("There is no such user.");
    let user: UserId = user.and_then(|user| user.parse().ok()).ok_or_else(missing)?;
    let was = operator::rights(&signed.view, signed.account, &Principal::User(user))?;
    change(api, call, operator, OperatorCommand::Remove { user }).await?;
    // Users who remove themselves cannot undo that.
    let is_self = signed.caller.principal() == Principal::User(user);
    let undo = was.filter(|_| !is_self).map(|rights| {
        let operate = (rights == Rights::Operate).to_string();
        let fields = vec![("user".to_owned(), user.to_string()), ("operate".to_owned(), operate)];
        Undo { action: SET.to_owned(), fields }
    });
    let to = if is_self { "/" } else { HOME };
    done(signed, to, &format!("{} is no operator any more.", name_of(operator, user)?), undo)
}

/// Makes a change, and records it in the cluster's audit log too.
async fn change(
    api: &Api,
    call: &Call,
    operator: &Operator,
    command: OperatorCommand,
) -> Result<(), Problem> {
    let signed = &operator.signed;
    let request = signed.request(call)?;
    let what = match &command {
        OperatorCommand::Set { user, rights } => {
            format!("make {} an operator who {}", Principal::User(*user), words(*rights))
        }
        OperatorCommand::Remove { user } => format!("remove the operator {}", Principal::User(*user)),
    };
    let reason = Label::parse("in the console")?;
    let signing = api.app.sign_order(&signed.caller, &signed.browser, what, &reason, &request);
    signing.await.map_err(|failure| signed.refused(call, failure))?;
    let action = Action::Console(ConsoleCommand::Operators(command));
    let changed = signed.execute(api, &request, Vec::new(), action).await;
    changed.map(drop).map_err(|failure| signed.refused(call, failure))
}

fn name_of(operator: &Operator, user: UserId) -> Result<String, Problem> {
    let found = user::find(&operator.signed.view, operator.signed.account, user)?;
    Ok(found.map_or_else(|| "The user".to_owned(), |row| row.value.login()))
}
