//! `/me/{account}`: what users see and change of their own, in their language.
//!
//! The pages require no permission, and show of other users only what the reader is to decide. Passwords and factors are
//! changed on the hosted pages, which ask for the proof that such a change needs.

mod activity;
mod app_passwords;
mod applications;
mod approvals;
mod data;
pub(super) mod decision;
mod durations;
mod edit;
pub(super) mod error;
mod frame;
mod language;
pub(super) mod organizations;
mod profile;
pub(super) mod request_entry;
mod requests;
mod reviews;
mod security;
mod sessions;
mod time;

use super::page::{Page, page};
use super::signed_in::SignedIn;
use crate::api::call::bad_id;
use crate::api::openid::texts::Texts;
use crate::api::routes::caller;
use crate::api::{Answer, Route};
use crate::app::read_budget::BudgetClass;
use crate::domain::user::{self, User};
use crate::domain::{Label, Principal, Stored, Timestamp};
use crate::http::problem::Problem;
use frame::Tab;
pub(super) use frame::styles;
use time::When;

/// Declares the route of a page. The handler gets a [`Me`], and every error carries the language of its reader.
macro_rules! me {
    ($method:ident $pattern:literal => $handler:path) => {
        page!(@route $method $pattern, |api, call| Box::pin(async move {
            let answer: Answer = async {
                let signed: SignedIn = caller(api, call).await?;
                let context = Page::new(api, call, &signed);
                $handler(&Me::new(&context)?).await
            }
            .await;
            answer.map_err(|problem| error::in_language(api, call, problem))
        }))
    };
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        me!(GET "/me/{account}" => profile::show),
        me!(GET "/me/{account}/edit" => edit::show),
        me!(POST "/me/{account}/edit" => edit::save),
        me!(POST "/me/{account}/language" => language::choose),
        me!(GET "/me/{account}/security" => security::show),
        me!(GET "/me/{account}/sessions" => sessions::show),
        me!(POST "/me/{account}/end-session" => sessions::end_one),
        me!(POST "/me/{account}/end-others" => sessions::end_others),
        me!(GET "/me/{account}/applications" => applications::show),
        me!(GET "/me/{account}/applications/{client}/icon" => applications::icon),
        me!(POST "/me/{account}/disconnect" => applications::disconnect),
        me!(GET "/me/{account}/app-password" => app_passwords::form),
        me!(POST "/me/{account}/app-password" => app_passwords::create),
        me!(POST "/me/{account}/revoke-app-password" => app_passwords::revoke),
        me!(GET "/me/{account}/requests" => requests::show),
        me!(GET "/me/{account}/requests/{group}" => requests::show_form),
        me!(POST "/me/{account}/requests/{group}" => requests::create),
        me!(POST "/me/{account}/cancel-request" => requests::cancel),
        me!(GET "/me/{account}/approvals" => approvals::list),
        me!(POST "/me/{account}/approvals" => approvals::decide_selected),
        me!(GET "/me/{account}/approvals/{request}" => approvals::show),
        me!(POST "/me/{account}/approvals/{request}" => approvals::decide_one),
        me!(GET "/me/{account}/activity" => activity::show),
        me!(GET "/me/{account}/reviews" => reviews::list),
        me!(GET "/me/{account}/reviews/{review}" => reviews::show),
        me!(POST "/me/{account}/reviews/{review}" => reviews::decide),
        me!(GET "/me/{account}/organizations" => organizations::list),
        me!(GET "/me/{account}/data" => data::show),
        me!(GET "/me/{account}/export" => data::export).budget(BudgetClass::Unlimited),
        me!(GET "/me/{account}/delete" => data::confirm_deletion),
        me!(POST "/me/{account}/delete" => data::delete),
        me!(GET "/me/{account}/stay" => data::offer_to_stay),
        me!(POST "/me/{account}/stay" => data::stay),
        me!(GET "/me/{account}/signed-in" => error::signed_in),
    ]
}

/// The signed-in user on one of these pages.
struct Me<'p> {
    page: &'p Page<'p>,
    user: User,
    /// The revision of the user's row.
    revision: u64,
    /// The stored language of the user. The page may have another one.
    language: Option<Label>,
    t: &'static Texts,
    now: Timestamp,
}

impl<'p> Me<'p> {
    fn new(page: &'p Page<'p>) -> Result<Self, Problem> {
        let Principal::User(id) = page.caller.principal() else { return Err(bad_id()) };
        let Stored { revision, value: user } = user::find(page.view, page.account, id)?.ok_or_else(bad_id)?;
        let language = crate::domain::language::of(page.view, page.account, id)?;
        let t = language::of_page(page, language.as_ref());
        Ok(Self { page, user, revision, language, t, now: page.now() })
    }

    fn url(&self, tab: Tab) -> String {
        format!("/me/{}{}", self.page.account, tab.path())
    }

    fn when(&self, at: Timestamp) -> When {
        When::new(self.t, at, self.now)
    }
}

#[cfg(test)]
pub(super) mod tests {
    use std::fs;

    use crate::api::ui::icons::symbol;

    #[test]
    fn templates_escape_all_texts_and_have_no_english_of_their_own() {
        check_templates("me/pages");
    }

    pub(crate) fn check_templates(directory: &str) {
        let entries = fs::read_dir(format!("{}/{directory}", env!("CARGO_MANIFEST_DIR"))).unwrap();
        let paths = entries.map(|entry| entry.unwrap().path());
        let paths: Vec<_> =
            paths.filter(|path| path.extension().is_some_and(|kind| kind == "html")).collect();
        assert!(paths.len() > 5);
        for path in paths {
            let text = fs::read_to_string(&path).unwrap();
            for word in ["safe", "escape", " style=", "<style", "<script>"] {
                assert!(!text.contains(word), "{word} in {}", path.display());
            }
            for icon in text.split("icon(\"").skip(1).filter_map(|rest| rest.split('"').next()) {
                assert!(symbol(icon).is_some(), "{icon} in {}", path.display());
            }
            let outside = |text: &str, open: &str, close: &str| -> String {
                text.split(open).map(|part| part.split_once(close).map_or(part, |(_, rest)| rest)).collect()
            };
            let words =
                outside(&outside(&outside(&outside(&text, "{#", "#}"), "{%", "%}"), "{{", "}}"), "<", ">");
            assert!(!words.contains(char::is_alphabetic), "{words} in {}", path.display());
        }
    }
}
