//! Chooses the user for whom a tab shows a preview or a test, by any part of their name.

use askama::Template;
use askama::filters::HtmlSafe;
use conclave_cluster::state::View;
use serde::Deserialize;

use crate::api::native::references;
use crate::domain::authority::permission;
use crate::domain::user::{self, User};
use crate::http::problem::Problem;
use crate::members::quoted;
use crate::page::Page;
use crate::picker::{self, Picker, PickerField, Source};
use crate::search::users_named;

/// A form whose picker sets the parameter `user`. Without the permission to read users, it
/// finds only an exact name, and shows none.
#[derive(Template)]
#[template(path = "tested_user.html", config = "pages/askama.toml")]
pub(super) struct TestedUser {
    /// The path of the page, and the other parameters of its query.
    here: String,
    kept: Vec<(&'static str, String)>,
    button: &'static str,
    /// The parameter `user`. It may be empty.
    text: String,
    /// `None` if the text matches no user, or several.
    pub(super) user: Option<User>,
    picker: Picker,
}

impl HtmlSafe for TestedUser {}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Query {
    user: String,
}

const USER: PickerField = PickerField::new("user", "User", Source::Users, "");

impl TestedUser {
    pub(super) async fn new(
        page: &Page<'_>,
        rows: &View,
        here: String,
        kept: Vec<(&'static str, String)>,
        button: &'static str,
    ) -> Result<Self, Problem> {
        let query: Query = picker::read_query(page)?;
        let text = query.user.trim().to_owned();
        let mut found = if text.is_empty() {
            Vec::new()
        } else if let Ok(id) = references::user(rows, page.caller, &text, "user") {
            user::find(rows, page.account, id)?.into_iter().map(|row| row.value).collect()
        } else {
            search_users(page, &text).await?
        };

        let is_unknown = !text.is_empty() && found.is_empty();
        let user = if !text.is_empty() && found.len() == 1 { found.pop() } else { None };
        let mut picker = show_user(page, user.as_ref(), &text)?.with_people(page).await?;
        picker.set_error(
            is_unknown
                .then(|| format!("There is no user with the username or email address {}.", quoted(&text))),
        );
        Ok(Self { here, kept, button, text, user, picker })
    }

    /// Starts with the signed-in user, if no other is requested.
    pub(super) fn or_me(mut self, page: &Page<'_>, rows: &View) -> Result<Self, Problem> {
        if self.text.is_empty() {
            let id = references::user(rows, page.caller, "me", "user")?;
            self.user = user::find(rows, page.account, id)?.map(|row| row.value);
            self.picker = show_user(page, self.user.as_ref(), "")?;
        }
        Ok(self)
    }

    /// The parameter `user` for links. A username may be another user's email address, so it is the ID.
    pub(super) fn key(&self) -> String {
        self.user.as_ref().map_or_else(|| self.text.clone(), |user| user.id.to_string())
    }
}

fn show_user(page: &Page<'_>, user: Option<&User>, text: &str) -> Result<Picker, Problem> {
    match user {
        Some(user) if page.holds(permission::READ_USERS)? => {
            Picker::in_query(page, USER, &user.id.to_string())
        }
        Some(_) | None => Picker::in_query(page, USER, text),
    }
}

async fn search_users(page: &Page<'_>, text: &str) -> Result<Vec<User>, Problem> {
    if !page.holds(permission::READ_USERS)? {
        return Ok(Vec::new());
    }
    let permit = page.current_permit()?;
    let (users, _) = users_named(page, &permit, text).await?;
    Ok(users.into_iter().map(|row| row.value).collect())
}
