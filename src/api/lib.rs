//! The HTTP APIs. Each surface parses requests, calls `app` and writes replies in its own format.
//!
//! Every request passes the same steps: authenticate → authorize → parse → execute or read → respond; `access`
//! describes how this order is enforced. This layer has no business rules: `domain` decides what is allowed, and `app`
//! runs operations of several steps. The path selects the surface, never the format of a token.
//!
//! `routes` declares and finds routes. The handlers of `/v1` (`native`) are typed: see `handler`. Those of the older APIs
//! and the protocols return an [`Answer`]. The console is a crate of its own, which builds on this one.

pub mod access;
pub mod authzen;
pub mod body;
mod budget;
mod cacheable;
pub mod call;
pub mod checked;
pub mod docs;
pub mod event_format;
pub mod event_types;
pub mod events;
pub mod fields;
pub mod forward_auth;
mod handler;
pub mod health;
pub mod iam;
pub mod keystone;
pub mod limits;
pub mod names;
pub mod native;
pub mod ocsf;
pub mod openid;
pub mod people;
pub mod permissions;
pub mod properties;
pub mod recipes;
pub mod reply;
pub mod rodmena;
pub mod routes;
pub mod saml;
pub mod scim;
pub mod seen;
pub mod sentence;
pub mod signed;
mod slugs;
pub mod typed;
pub mod ui;

use std::sync::Arc;

use conclave_backend::{app, auth, clock, config, date, leader, rate, replica, secret, telemetry};
use conclave_domain as domain;
use conclave_http as http;
use warp::reply::Response;

use crate::app::App;
use crate::http::problem::{self, Problem};
use crate::http::router::Surface;
use crate::telemetry::Metrics;
use limits::{LimitClass, RequestLimits};
pub use routes::Route;
use routes::{RouteConflict, Routes, in_class};

/// The shared state that every handler gets.
#[derive(Clone, Debug)]
pub struct Api {
    pub app: Arc<App>,
    pub limits: Arc<RequestLimits>,
    pub metrics: Arc<Metrics>,
}

/// The result of an untyped handler: a reply, or a problem that its surface renders in its own format.
pub type Answer = Result<Response, Problem>;

impl Api {
    /// All surfaces but the console, each with its own error format.
    pub fn surfaces(&self) -> Result<Vec<Surface>, RouteConflict> {
        let create_surface = |prefix, routes| Routes::new(routes).map(|routes| routes.surface(self, prefix));
        let as_openid = |surface: Surface| surface.render(openid::render).shared(openid::is_shared);
        let app = Arc::clone(&self.app);

        let mut all = vec![
            create_surface("/v1", native::routes())?
                .also_shared(native::status_lists::is_list)
                .also_allowing(move |path, origin| openid::own_sign_in::allows_origin(&app, path, origin))
                .slow(native::reads_application),
            create_surface("/iam", iam::routes())?.render(problem::detail),
            create_surface("/api/v1", keystone::routes())?
                .render(keystone::render)
                .with_headers(&keystone::HEADERS),
            create_surface("/api", rodmena::routes())?.render(rodmena::render).behind(rodmena::gate),
            create_surface("/openapi.json", docs::routes())?,
            create_surface("/redoc", docs::routes())?,
            create_surface("/docs", docs::routes())?.pages(),
            as_openid(create_surface("/oidc", openid::routes())?).slow(openid::is_slow),
            as_openid(create_surface("/.well-known", openid::well_known_routes())?),
            as_openid(create_surface("/device", openid::well_known_routes())?),
            authzen::surface(self)?,
            authzen::metadata::surface(self)?,
            saml::surface(self)?,
            scim::surface(self)?,
            Surface::new(forward_auth::PREFIX, forward_auth::filter(self.clone())).forwarded(),
        ];

        let aliases = Routes::new(openid::root::routes())?;
        all.extend(openid::root::PATHS.map(|path| as_openid(aliases.surface(self, path))));
        all.extend(openid::realm::surfaces(self)?);

        let probes = Routes::new(health::routes())?;
        let paths = ["/health", "/ready", "/readyz", "/ping", "/metrics"];
        all.extend(paths.map(|path| probes.surface(self, path).probe()));
        Ok(all)
    }

    /// Every route of every API, with probes and API docs. The routes of [`authzen`], [`openid`], [`saml`] and [`scim`]
    /// are not included: standards define them.
    pub fn routes() -> Vec<Route> {
        [
            native::routes(),
            iam::routes(),
            keystone::routes(),
            rodmena::routes(),
            health::routes(),
            docs::routes(),
        ]
        .concat()
    }
}
