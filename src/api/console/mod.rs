//! `/console/{account}` and `/me/{account}`: pages for administrators, and for each user.
//!
//! The server renders the pages, and they work without JavaScript. Changes use the commands of `/v1`, with the permissions of the
//! signed-in user: the browser session of the OpenID Provider becomes a [`Caller`].
//!
//! [`Caller`]: crate::app::Caller

mod applications;
mod assets;
pub(super) mod attribute_rows;
mod audit;
mod bindings;
mod branding;
mod bulk;
mod calendar;
mod check;
mod cluster;
mod configurations;
mod controls;
mod directories;
mod effective_access;
mod end_field;
mod enter;
mod export;
mod forms;
mod frame;
mod groups;
mod help;
mod imports;
mod invitations;
mod listed;
mod mail;
mod me;
mod members;
mod navigation;
mod numbers;
mod offboarding;
mod overview;
mod own_names;
mod page;
mod picker;
mod preview;
mod providers;
mod resources;
mod roles;
mod saml_keys;
mod search;
mod services;
mod settings;
mod setup;
mod signed_in;
mod sms;
mod start;
mod statistics;
mod time;
mod undo;
pub(super) mod upload;
mod user;
mod users;
mod webhooks;

use conclave_import::export::spreadsheet as csv;
use warp::reply::Response;

use super::{LimitClass, Route, in_class};
use crate::http::problem::{Asked, Problem};
pub(super) use frame::say;
pub(super) use imports::takes_upload;
pub use me::error::render as render_me;

/// All routes of the console.
pub fn routes() -> Vec<Route> {
    let all = [
        assets::routes(),
        start::routes(),
        setup::routes(),
        enter::routes(),
        overview::routes(),
        users::routes(),
        bulk::routes(),
        invitations::routes(),
        search::routes(),
        help::routes(),
        user::routes(),
        offboarding::routes(),
        groups::routes(),
        roles::routes(),
        bindings::routes(),
        effective_access::routes(),
        applications::routes(),
        services::routes(),
        providers::routes(),
        directories::routes(),
        imports::routes(),
        resources::routes(),
        check::routes(),
        audit::routes(),
        webhooks::routes(),
        mail::routes(),
        sms::routes(),
        branding::routes(),
        configurations::routes(),
        settings::routes(),
        cluster::routes(),
        me::routes(),
        export::routes(),
        statistics::routes(),
    ];
    // `signed_in` applies the rate limit for pages, because it knows the session.
    in_class(LimitClass::Exempt, all.concat())
}

/// Renders a problem as a page.
pub fn render(problem: &Problem, asked: &Asked<'_>) -> Response {
    frame::of_problem(problem, asked)
}
