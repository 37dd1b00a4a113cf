//! `/console/{account}` and `/me/{account}`: pages for administrators, and for each user.
//!
//! The server renders the pages, and they work without JavaScript. Changes use the commands of `/v1`, with the permissions of the
//! signed-in user: the browser session of the OpenID Provider becomes a [`Caller`].
//!
//! `page!` declares a route and its permission. The handler gets a `Page`, reads with the same permits as `/v1`, and renders
//! an Askama template from `pages/`. A change is a POST form with a hidden idempotency key, and its response redirects to a
//! page that confirms it. `pages/console.js` refreshes parts of pages.
//!
//! [`Caller`]: crate::app::Caller

mod access_policies;
mod access_requests;
mod access_reviews;
mod alerts;
mod applications;
mod assets;
mod attribute_rows;
mod audit;
mod bindings;
mod branding;
mod bulk;
mod calendar;
mod check;
mod cluster;
mod conditions;
mod configurations;
mod confinement;
mod controls;
mod credential_authors;
mod directories;
mod effective_access;
mod end_field;
mod enter;
mod export;
mod forms;
mod frame;
mod groups;
mod help;
mod hooks;
mod imports;
mod invitations;
mod listed;
mod mail;
mod me;
mod members;
mod navigation;
mod numbers;
mod offboarding;
mod organizations;
mod overview;
mod own_names;
mod page;
mod period;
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
mod themes;
mod time;
mod undo;
mod upload;
mod user;
mod users;
mod webhooks;
mod withheld;

use conclave_api as api;
use conclave_backend::{app, auth, clock, config, date, replica, secret};
use conclave_domain as domain;
use conclave_http as http;
use conclave_import::export::spreadsheet as csv;

use crate::api::Api;
use crate::api::limits::LimitClass;
use crate::api::routes::{Route, RouteConflict, Routes, in_class, with_trimming};
use crate::api::typed::Trimming;
use crate::http::router::Surface;

/// The surfaces of the console, which render their errors as pages.
pub fn surfaces(api: &Api) -> Result<[Surface; 4], RouteConflict> {
    let routes = Routes::new(routes())?;
    let create_surface = |prefix| routes.surface(api, prefix).shared(|_| false);

    Ok([
        create_surface("/console")
            .with_alias("/console/")
            .render(frame::of_problem)
            .slow(conclave_api::native::reads_application),
        create_surface("/me").with_alias("/me/").render(me::error::render),
        create_surface("/").render(frame::of_problem),
        create_surface("/setup").render(frame::of_problem),
    ])
}

/// All routes of the console.
pub fn routes() -> Vec<Route> {
    let general = [
        assets::routes(),
        start::routes(),
        setup::routes(),
        enter::routes(),
        overview::routes(),
        users::routes(),
        bulk::routes(),
        invitations::routes(),
        search::routes(),
        picker::routes(),
        help::routes(),
        user::routes(),
        offboarding::routes(),
        groups::routes(),
        organizations::routes(),
        roles::routes(),
        effective_access::routes(),
        applications::routes(),
        access_policies::routes(),
        access_requests::routes(),
        access_reviews::routes(),
        services::routes(),
        credential_authors::routes(),
        providers::routes(),
        directories::routes(),
        imports::routes(),
        audit::routes(),
        alerts::routes(),
        webhooks::routes(),
        hooks::routes(),
        conditions::routes(),
        mail::routes(),
        sms::routes(),
        branding::routes(),
        themes::routes(),
        configurations::routes(),
        settings::routes(),
        cluster::routes(),
        me::routes(),
        export::routes(),
        statistics::routes(),
    ];
    let about_resources = [bindings::routes(), resources::routes(), check::routes()];
    let all = [
        with_trimming(Trimming::Console, general.concat()),
        with_trimming(Trimming::ResourcePage, about_resources.concat()),
    ];

    // `signed_in` applies the rate limit for pages, because it knows the session.
    in_class(LimitClass::Exempt, all.concat())
}
