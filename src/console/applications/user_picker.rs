//! Chooses the user for whom a tab shows a preview or a test, by any part of their name.

use askama::Template;
use askama::filters::HtmlSafe;
use conclave_cluster::state::View;
use serde::Deserialize;

use crate::api::native::references;
use crate::domain::authority::permission;
use crate::domain::user::{self, User};
use crate::http::problem::Problem;
use crate::members::{called, email_or_login, quoted};
use crate::page::Page;
use crate::picker::Pick;
use crate::search::users_named;
use crate::users::with;

/// A search field that sets the parameter `user`, and the users who match. Without the permission to read users, it
/// finds only an exact name, and shows none.
#[derive(Template)]
#[template(path = "user_picker.html", config = "pages/askama.toml")]
pub(super) struct UserPicker {
    /// The path of the page, and the other parameters of its query.
    here: String,
    kept: Vec<(&'static str, String)>,
    /// The URL that has the picks for a typed text, which is appended.
    search: String,
    button: &'static str,
    /// The parameter `user`. It may be empty.
    text: String,
    /// `None` if the text matches no user, or several.
    pub(super) user: Option<User>,
    picks: Vec<Pick>,
    error: Option<String>,
    may_read_users: bool,
}

impl HtmlSafe for UserPicker {}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Query {
    user: String,
    /// What has been typed so far. Scripts send it.
    find: String,
}

impl UserPicker {
    pub(super) async fn new(
        page: &Page<'_>,
        rows: &View,
        here: String,
        kept: Vec<(&'static str, String)>,
        button: &'static str,
    ) -> Result<Self, Problem> {
        let query: Query = page.call.query()?;
        let text = query.user.trim().to_owned();
        let mut found = if text.is_empty() {
            search_users(page, query.find.trim()).await?
        } else if let Ok(id) = references::user(rows, page.caller, &text, "user") {
            user::find(rows, page.account, id)?.into_iter().map(|row| row.value).collect()
        } else {
            search_users(page, &text).await?
        };

        let is_unknown = !text.is_empty() && found.is_empty();
        let user = if !text.is_empty() && found.len() == 1 { found.pop() } else { None };
        let pick = |user: &User| Pick {
            value: user.id.to_string(),
            name: called(user),
            about: email_or_login(user),
        };
        Ok(Self {
            search: format!("{}&find=", with(&here, &kept)),
            here,
            kept,
            button,
            error: is_unknown.then(|| format!("There is no user {}.", quoted(&text))),
            text,
            user,
            may_read_users: page.holds(permission::READ_USERS)?,
            picks: found.iter().map(pick).collect(),
        })
    }

    /// Starts with the signed-in user, if no other is requested.
    pub(super) fn or_me(mut self, page: &Page<'_>, rows: &View) -> Result<Self, Problem> {
        if self.text.is_empty() {
            let id = references::user(rows, page.caller, "me", "user")?;
            self.user = user::find(rows, page.account, id)?.map(|row| row.value);
        }
        Ok(self)
    }

    /// The parameter `user` for links. A username may be another user's email address, so it is the ID.
    pub(super) fn key(&self) -> String {
        self.user.as_ref().map_or_else(|| self.text.clone(), |user| user.id.to_string())
    }

    /// What the field shows.
    fn value(&self) -> String {
        self.user.as_ref().filter(|_| self.may_read_users).map_or_else(|| self.text.clone(), User::login)
    }
}

async fn search_users(page: &Page<'_>, text: &str) -> Result<Vec<User>, Problem> {
    if text.is_empty() || !page.holds(permission::READ_USERS)? {
        return Ok(Vec::new());
    }
    let permit = page.current_permit()?;
    let (users, _) = users_named(page, &permit, text).await?;
    Ok(users.into_iter().map(|row| row.value).collect())
}
