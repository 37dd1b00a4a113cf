//! Organizations: the section of the console, and the pages on which a product's customers administer their own.
//!
//! The pages of one organization exist twice, with the same handlers and templates: below `/console/{account}` for the account's
//! staff, and below `/me/{account}` for its administrators. A handler gets a [`Context`], which has checked the caller.

mod audit;
mod context;
mod create;
mod domains;
mod form;
mod guides;
mod invitations;
mod list;
mod mapping;
mod member_form;
mod members;
mod membership;
mod offered_roles;
mod provider_fields;
mod provider_form;
mod providers;
mod role_choice;
mod scim;
mod settings;
mod sso;
mod texts;
mod view;
pub(super) mod way_back;

use super::page::{Page, page};
use super::signed_in::SignedIn;
use super::upload::{METADATA_LIMIT, SMALL_FILE};
use crate::api::access::Access;
use crate::api::routes::caller;
use crate::api::{Answer, Route};
use crate::domain::authority::permission;
use context::{Context, Need, Surface};
pub(super) use membership::{Membership, UserOrganizations, find_page_of_group};
pub(super) use view::Html;

/// Declares a page of one organization in the console and for its administrators, or with `Console` only in the former.
macro_rules! pages {
    ($method:ident $path:literal, $need:ident => $handler:path) => {{
        let console = pages!(Console $method $path, $need => $handler);
        let name = concat!(stringify!($method), " /me/{account}/organizations/{organization}", $path);
        [console, Route::new(name, Access::Open, console.handler)]
    }};
    (Console $method:ident $path:literal, $need:ident => $handler:path) => {
        Route::new(
            concat!(stringify!($method), " /console/{account}/organizations/{organization}", $path),
            Access::Open,
            |api, call| Box::pin(async move {
                let answer: Answer = async {
                    let signed: SignedIn = caller(api, call).await?;
                    let page = Page::new(api, call, &signed);
                    match Context::open(&page, Need::$need).await? {
                        Ok(context) => $handler(&context).await,
                        Err(denied) => Ok(denied),
                    }
                }
                .await;
                answer.map_err(|problem| Surface::of(call).translate(api, call, problem))
            }),
        )
    };
}

pub(super) fn routes() -> Vec<Route> {
    let with_metadata = |route: Route| route.upload(SMALL_FILE).body_limit(METADATA_LIMIT);
    let shared = [
        pages!(GET "", Read => members::list),
        pages!(GET "/members", Read => members::list),
        pages!(GET "/members/{user}", Write => member_form::show),
        pages!(POST "/members/{user}", Write => member_form::save),
        pages!(GET "/members/{user}/remove", Write => member_form::ask_to_remove),
        pages!(POST "/members/{user}/remove", Write => member_form::remove),
        pages!(GET "/invite", Write => invitations::show_form),
        pages!(POST "/invite", Write => invitations::send),
        pages!(POST "/revoke-invitation", Write => invitations::revoke),
        pages!(GET "/domains", Read => domains::list),
        pages!(POST "/domains", Write => domains::add),
        pages!(POST "/domains/{domain}/verify", Write => domains::verify),
        pages!(GET "/domains/{domain}/remove", Write => domains::ask_to_remove),
        pages!(POST "/domains/{domain}/remove", Write => domains::remove),
        pages!(GET "/sso", Read => sso::list),
        pages!(POST "/require-sso", Write => sso::require),
        pages!(GET "/new-sso/{vendor}/{protocol}", Write => provider_form::show_new),
        pages!(POST "/new-sso/{vendor}/{protocol}", Write => provider_form::create).map(with_metadata),
        pages!(GET "/sso/{provider}", Read => providers::show),
        pages!(GET "/sso/{provider}/edit", Write => provider_form::show_edit),
        pages!(POST "/sso/{provider}/edit", Write => provider_form::update).map(with_metadata),
        pages!(POST "/sso/{provider}/mapping", Write => mapping::save),
        pages!(POST "/sso/{provider}/enable", Write => providers::enable),
        pages!(GET "/sso/{provider}/disable", Write => providers::ask_to_disable),
        pages!(POST "/sso/{provider}/disable", Write => providers::disable),
        pages!(GET "/sso/{provider}/delete", Write => providers::ask_to_delete),
        pages!(POST "/sso/{provider}/delete", Write => providers::delete),
        pages!(GET "/scim", Read => scim::list),
        pages!(POST "/scim", Write => scim::create),
        pages!(POST "/scim/{directory}/keys", Write => scim::add_key),
        pages!(GET "/scim/{directory}/keys/{key}/revoke", Write => scim::ask_to_revoke),
        pages!(POST "/scim/{directory}/keys/{key}/revoke", Write => scim::revoke),
        pages!(GET "/scim/{directory}/delete", Write => scim::ask_to_delete),
        pages!(POST "/scim/{directory}/delete", Write => scim::delete),
        pages!(GET "/groups/{group}", Write => member_form::show_group),
        pages!(POST "/groups/{group}", Write => member_form::save_group),
        pages!(GET "/audit", Read => audit::list),
        pages!(GET "/settings", Read => settings::show),
        pages!(POST "/settings", Write => settings::save),
    ];
    let for_staff = [
        page!(GET "/console/{account}/organizations", permission::READ_ORGANIZATIONS => list::show),
        page!(GET "/console/{account}/new-organization", permission::WRITE_ORGANIZATIONS => create::show_form),
        page!(POST "/console/{account}/new-organization", permission::WRITE_ORGANIZATIONS => create::create),
        page!(GET "/console/{account}/organization-roles", permission::WRITE_SETTINGS => offered_roles::show_form),
        page!(POST "/console/{account}/organization-roles", permission::WRITE_SETTINGS => offered_roles::save),
        pages!(Console GET "/add-member", Write => member_form::show_add),
        pages!(Console POST "/add-member", Write => member_form::add),
        pages!(Console GET "/delete", Write => settings::ask_to_delete),
        pages!(Console POST "/delete", Write => settings::delete),
    ];
    shared.into_iter().flatten().chain(for_staff).collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn templates_escape_all_texts_and_have_no_english_of_their_own() {
        crate::me::tests::check_templates("organizations/pages");
    }

    #[test]
    fn no_text_has_a_term_that_customers_do_not_know() {
        let source = include_str!("organizations/texts.rs").split_once("texts! {").unwrap().1.to_lowercase();
        for term in ["conclave", "account", "binding", "director", "permission"] {
            assert!(!source.contains(term), "{term}");
        }
    }
}
