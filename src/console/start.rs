//! The start page `/`, which redirects to the user's home page or to a sign-in, and the page on which a sign-in in a second tab
//! ends.

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;
use warp::http::StatusCode;

use super::frame::{Frame, NO_ADDRESS, Section, home, html};
use super::page::{Page, page};
use super::signed_in::{all_here, check_form, cookies};
use super::{assets, enter};
use crate::api::call::Call;
use crate::api::openid::{redirect, with_query};
use crate::api::{Answer, Api, Route, route};
use crate::app::Failure;
use crate::app::sign_in::Who;
use crate::auth::password::Password;
use crate::domain::account::Owner;
use crate::domain::openid::Base;
use crate::domain::rows::check_available;
use crate::domain::{AccountId, Email, Label, Rejection, account, slug};
use crate::http::form;
use crate::http::problem::Problem;
use crate::replica::Consistency;
use crate::secret::Secret;

pub(super) fn routes() -> Vec<Route> {
    vec![
        route!(GET "/", open => start),
        route!(GET "/console", open => to_start),
        route!(GET "/me", open => to_my_account),
        route!(POST "/", open => sign_in_as_root),
        page!(GET "/console/{account}/signed-in", signed_in => signed_in),
    ]
}

/// Asks for the slug or ID of an account, or for the credentials of a root user, who needs neither.
#[derive(Default, Template, Clone, Copy)]
#[template(path = "start.html", config = "pages/askama.toml")]
struct Start<'p> {
    style: &'static str,
    account: &'p str,
    email: &'p str,
    account_error: Option<&'static str>,
    error: Option<&'static str>,
}

#[derive(Template)]
#[template(path = "signed_in.html", config = "pages/askama.toml")]
struct Back {
    frame: Frame,
}

#[derive(Deserialize)]
struct StartQuery {
    account: Option<String>,
    /// Whether a signed-in user wants to sign in to another account too.
    #[serde(default)]
    another: bool,
}

#[derive(Deserialize)]
struct Credentials {
    email: Option<String>,
    password: Option<Secret<String>>,
}

const WRONG: &str = "No root user has this email address and password. Other users enter their account above. After several wrong \
     passwords, sign-in is locked for a while.";

async fn start(api: &Api, call: &Call) -> Answer {
    let StartQuery { account, another } = call.query()?;
    let view = api.app.view(Consistency::Linearizable, call.context.deadline).await?;
    let base = base_of(api, &view)?;
    let address = base.address.as_str();
    if let Some(input) = account.as_deref() {
        let known = slug::resolve(&view, &input.trim().to_ascii_lowercase())?;
        known.map_or(Ok(()), |id| check_available(&view, id))?;
        if let Some(id) = known.filter(|id| account::open_account(&view, *id).is_ok()) {
            return redirect(&sign_in_page(address, id));
        }
        let why = Some("No account has this slug or ID. An ID has 12 digits.");
        let page = Start { account: input, account_error: why, ..Start::default() };
        return ask(StatusCode::UNPROCESSABLE_ENTITY, &page);
    }
    if another {
        return ask(StatusCode::OK, &Start::default());
    }
    let is_secure = address.starts_with("https://");
    if let Some(caller) = all_here(api, call, &view, is_secure)?.first() {
        return redirect(&home(&view, caller)?);
    }
    match guess_account(call, &view, &base)? {
        Some(id) => redirect(&sign_in_page(address, id)),
        None => ask(StatusCode::OK, &Start::default()),
    }
}

/// Unlike `/`, it does not lead an administrator to the console, which a proxy may block.
async fn to_my_account(api: &Api, call: &Call) -> Answer {
    let view = api.app.view(Consistency::Linearizable, call.context.deadline).await?;
    let Some(base) = api.app.openid_base(&view)? else { return redirect("/") };
    let address = base.address.as_str();

    if let Some(caller) = all_here(api, call, &view, address.starts_with("https://"))?.first() {
        let own = Some(home(&view, caller)?).filter(|path| path.starts_with("/me/"));
        return redirect(&own.unwrap_or_else(|| format!("/me/{}", caller.account())));
    }
    match guess_account(call, &view, &base)? {
        Some(id) => redirect(&with_query(&format!("{address}/oidc/{id}/sign-in"), &[("page", "me")])),
        None => redirect("/"),
    }
}

/// The account in which this browser had a session before, or else the main one.
fn guess_account(call: &Call, view: &View, base: &Base) -> Result<Option<AccountId>, Rejection> {
    let is_secure = base.address.as_str().starts_with("https://");
    let before = cookies(call, is_secure).into_iter().map(|(account, _)| account);
    let exists =
        |id: &AccountId| matches!(account::open_account(view, *id), Ok(_) | Err(Rejection::Restoring));
    Ok(before.chain(slug::main_account(view)?).chain(base.root).find(exists))
}

/// For a URL without an account.
async fn to_start(_: &Api, _: &Call) -> Answer {
    redirect("/")
}

fn ask(status: StatusCode, page: &Start<'_>) -> Answer {
    html(status, &Start { style: assets::PUBLIC_STYLE.path(), ..*page })
}

/// The sign-in redirects to `/`, which redirects to the user's home page.
fn sign_in_page(base: &str, account: AccountId) -> String {
    with_query(&format!("{base}/oidc/{account}/sign-in"), &[("page", "console")])
}

/// The URL of the cluster, or the problem that says how to set it.
fn base_of(api: &Api, view: &View) -> Result<Base, Problem> {
    if let Some(base) = api.app.openid_base(view)? {
        return Ok(base);
    }
    let owner = account::find(view, AccountId::DEFAULT)?.map(|row| row.value.owner);
    let how = if owner == Some(Owner::Cluster { has_had_admin: true }) {
        let own = Base::parse_url(&api.app.settings().base_url);
        let url = own.as_ref().map_or("https://id.example.com", Label::as_str);
        format!(
            "To set it, run `conclave openid base {url}` on a node, and then `conclave account set default --main`."
        )
    } else {
        "It is not set up. Run `conclave setup` on a node, and open the link that it prints.".to_owned()
    };
    Err(Problem::new(StatusCode::NOT_FOUND, NO_ADDRESS, how))
}

/// Signs in a root user without an account ID. If more than the password is needed, redirects to the sign-in page of the
/// account.
async fn sign_in_as_root(api: &Api, call: &Call) -> Answer {
    let view = api.app.view(Consistency::Linearizable, call.context.deadline).await?;
    let base = base_of(api, &view)?;
    check_form(call, base.address.as_str())?;
    let Credentials { email, password } = form::parse(call.form_text()?.as_bytes())?;
    let input = email.unwrap_or_default();
    let invalid = |error| {
        ask(
            StatusCode::UNPROCESSABLE_ENTITY,
            &Start { email: &input, error: Some(error), ..Start::default() },
        )
    };
    let (Ok(email), Some(Ok(password))) = (Email::parse(input.trim()), password.map(Password::parse)) else {
        return invalid("Enter your email address and your password.");
    };
    let (who, terms) = (Who::Root(email.clone()), api.app.browser_terms(None, false));
    let tokens = match api.app.sign_in(&who, password, &terms, &call.request_once()).await {
        Ok(tokens) => tokens,
        // The same error for both: otherwise, a lockout would show that the password is correct.
        Err(Failure::Rejected(Rejection::BadCredentials) | Failure::Locked { .. }) => return invalid(WRONG),
        // These errors occur only after the correct password, so the user may learn the account.
        Err(failure @ (Failure::FactorNeeded(_) | Failure::PasswordExpired { .. } | Failure::Disabled)) => {
            let account = account::find_by_root_email(&view, &email)?.ok_or(failure)?;
            return redirect(&sign_in_page(base.address.as_str(), account));
        }
        Err(failure) => return Err(failure.into()),
    };
    enter::signed_in(api, &tokens)
}

/// The page on which a sign-in in another tab ends. The first tab can then send its form again.
async fn signed_in(page: &Page<'_>) -> Answer {
    let frame = Frame::new(page, Section::Me, "You are signed in")?;
    page.show(&Back { frame })
}
