//! Suspends, resumes and closes one account, or all that a tenant creation token has created.

use askama::Template;

use super::accounts::{HOME, name_of};
use super::tenant_tokens::{find_usage, page_of};
use super::{Operator, add_factor, sign};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::signed::account_id;
use crate::app::account_states::{ChangedStates, StateChange};
use crate::domain::{Noun, Rejection, account};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::quoted;
use crate::page::Page;

#[derive(Template)]
#[template(path = "cluster_account_state.html", config = "pages/askama.toml")]
struct Confirmation {
    frame: Frame,
    add_factor: Option<String>,
    words: Words,
    back: String,
    /// The equivalent shell command.
    same: String,
}

/// How a change is worded.
struct Words {
    change: StateChange,
    button: &'static str,
    effect: &'static str,
    done: &'static str,
}

impl Words {
    /// `verb` is the last segment of the route.
    fn of(verb: &str) -> Result<Self, Problem> {
        Ok(match verb {
            "suspend" => Self {
                change: StateChange::Suspend,
                button: "Suspend",
                effect: "Everybody is signed out. Nobody can sign in, no token or key is valid, and no email is sent. All data \
                         stays, and you can resume at any time.",
                done: "suspended",
            },
            "resume" => Self {
                change: StateChange::Resume,
                button: "Resume",
                effect: "API keys work again, and users can sign in again.",
                done: "resumed",
            },
            "close" => Self {
                change: StateChange::Close,
                button: "Close",
                effect: "Everybody is signed out. Nobody can sign in, and no token or key is valid. Provisioned users stay \
                         active in their applications. A closed account can be reopened for 30 days.",
                done: "closed",
            },
            _ => return Err(bad_id()),
        })
    }
}

pub(super) async fn ask_about_one(page: &Page<'_>, operator: &Operator, id: &str, verb: &str) -> Answer {
    operator.must_order()?;
    let id = account_id(id)?;
    account::find(page.view, id)?.ok_or(Rejection::NotFound(Noun::Account))?;

    let words = Words::of(verb)?;
    let title = format!("{} the account {}?", words.button, quoted(&name_of(page.view, id)?));
    page.show(&Confirmation {
        frame: Frame::new(page, Section::Cluster, title)?,
        add_factor: add_factor(page, operator),
        words,
        back: format!("{HOME}/{id}"),
        same: format!("conclave account {verb} {id}"),
    })
}

pub(super) async fn change_one(page: &Page<'_>, operator: &Operator, id: &str, verb: &str) -> Answer {
    operator.must_order()?;
    let id = account_id(id)?;
    let words = Words::of(verb)?;

    let request = sign(page, format!("{verb} account/{id}")).await?;
    page.app
        .change_account_state(id, words.change, &request)
        .await
        .map_err(|failure| page.problem(failure))?;
    page.done(HOME, &format!("The account was {}.", words.done), None)
}

pub(super) async fn ask_about_all(page: &Page<'_>, operator: &Operator, id: &str, verb: &str) -> Answer {
    operator.must_order()?;
    let (id, usage) = find_usage(page, id)?;

    let words = Words::of(verb)?;
    let title = format!("{} all accounts that {} has created?", words.button, quoted(usage.name.as_str()));
    page.show(&Confirmation {
        frame: Frame::new(page, Section::Cluster, title)?,
        add_factor: add_factor(page, operator),
        words,
        back: page_of(id),
        same: format!("conclave account {verb} --created-by {}", id.0),
    })
}

pub(super) async fn change_all(page: &Page<'_>, operator: &Operator, id: &str, verb: &str) -> Answer {
    operator.must_order()?;
    let (id, _) = find_usage(page, id)?;
    let words = Words::of(verb)?;

    let request = sign(page, format!("{verb} the accounts of the tenant creation token {}", id.0)).await?;
    let changing = page.app.change_token_accounts(id, words.change, &request);
    let ChangedStates { changed, remaining, .. } = changing.await.map_err(|failure| page.problem(failure))?;

    let accounts = if changed == 1 { "1 account was".to_owned() } else { format!("{changed} accounts were") };
    let rest =
        if remaining == 0 { String::new() } else { format!(" Repeat this for the other {remaining}.") };
    page.done(&page_of(id), &format!("{accounts} {}.{rest}", words.done), None)
}
