//! The HTTP APIs. Each surface parses requests, calls `app` and writes replies in its own format.
//!
//! Every request passes the same steps: authenticate → authorize → parse → execute or read → respond; `access`
//! describes how this order is enforced. This layer has no business rules: `domain` decides what is allowed, and `app`
//! runs operations of several steps. The path selects the surface, never the format of a token.

pub mod access;
pub mod authzen;
mod body_limit;
mod cacheable;
pub mod call;
mod checked;
pub mod console;
pub mod docs;
mod event_types;
pub mod events;
mod forward_auth;
pub mod health;
pub mod iam;
pub mod keystone;
pub mod limits;
pub mod names;
pub mod native;
pub mod openid;
mod people;
mod permissions;
pub mod recipes;
pub mod reply;
pub mod rodmena;
pub mod routes;
pub mod saml;
pub mod scim;
pub mod seen;
mod sentence;
pub mod signed;
mod slugs;
mod typed;
mod ui;

use std::sync::Arc;

use warp::filters::BoxedFilter;
use warp::reply::Response;

use crate::app::App;
use crate::http::problem::{self, Problem};
use crate::http::router::{Router, Surface};
use crate::telemetry::Metrics;
use limits::{LimitClass, RequestLimits};
use routes::{Route, Routes, in_class, route};

/// The shared state that every handler gets.
#[derive(Clone, Debug)]
pub struct Api {
    pub app: Arc<App>,
    pub limits: Arc<RequestLimits>,
    pub metrics: Arc<Metrics>,
}

/// The result of a handler: a reply, or a problem that its surface renders in its own format.
type Answer = Result<Response, Problem>;

impl Api {
    /// All surfaces, each with its own error format.
    ///
    /// # Errors
    /// When two routes conflict.
    pub fn router(&self) -> Result<Router, matchit::InsertError> {
        let probes = self.filter(health::routes())?;
        let docs = self.filter(docs::routes())?;
        let well_known = self.filter(openid::well_known_routes())?;
        let console = self.filter(console::routes())?;
        let aliases = self.filter(openid::root::routes())?;
        let create_surface =
            |path| Surface::new(path, aliases.clone()).render(openid::render).shared(openid::is_shared);

        let router = openid::root::PATHS.into_iter().map(create_surface).fold(Router::new(), Router::with);
        Ok(router
            .with(
                Surface::new("/v1", self.filter(native::routes())?)
                    .uploads(native::takes_upload)
                    .body_limit(body_limit::of_native(self))
                    .also_shared(native::status_lists::is_list),
            )
            .with(Surface::new("/iam", self.filter(iam::routes())?).render(problem::detail))
            .with(
                Surface::new("/api/v1", self.filter(keystone::routes())?)
                    .render(keystone::render)
                    .with_headers(&keystone::HEADERS),
            )
            .with(
                Surface::new("/api", self.filter(rodmena::routes())?)
                    .render(rodmena::render)
                    .behind(rodmena::gate),
            )
            .with(authzen::surface(self.filter(authzen::routes())?))
            .with(authzen::metadata::surface(self.filter(authzen::metadata::routes())?))
            .with(scim::surface(self, self.filter(scim::routes())?))
            .with(Surface::new("/health", probes.clone()).probe())
            .with(Surface::new("/ready", probes.clone()).probe())
            .with(Surface::new("/readyz", probes.clone()).probe())
            .with(Surface::new("/ping", probes.clone()).probe())
            .with(Surface::new("/metrics", probes).probe())
            .with(Surface::new("/openapi.json", docs.clone()))
            .with(Surface::new("/redoc", docs.clone()))
            .with(Surface::new("/docs", docs).pages())
            .with(
                Surface::new("/oidc", self.filter(openid::routes())?)
                    .render(openid::render)
                    .slow(openid::is_slow)
                    .shared(openid::is_shared),
            )
            .with(
                Surface::new("/.well-known", well_known.clone())
                    .render(openid::render)
                    .shared(openid::is_shared),
            )
            .with(saml::surface(self.filter(saml::routes())?))
            .with(Surface::new(forward_auth::PREFIX, forward_auth::filter(self.clone())).forwarded())
            .with(Surface::new("/device", well_known).render(openid::render).shared(openid::is_shared))
            .with(
                Surface::new("/console", console.clone())
                    .render(console::render)
                    .shared(|_| false)
                    .uploads(console::takes_upload)
                    .body_limit(console::upload::body_limit(self)),
            )
            .with(Surface::new("/me", console.clone()).render(console::render_me).shared(|_| false))
            .with(Surface::new("/", console.clone()).render(console::render).shared(|_| false))
            .with(Surface::new("/setup", console).render(console::render).shared(|_| false)))
    }

    /// Every route of every API, and the pages of the cluster. The routes of [`authzen`], [`openid`], [`saml`] and [`scim`]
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

    fn filter(&self, routes: Vec<Route>) -> Result<BoxedFilter<(Response,)>, matchit::InsertError> {
        Ok(Routes::new(routes)?.filter(self.clone()))
    }
}
