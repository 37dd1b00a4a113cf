//! `/saml/{account}`: the endpoints of SAML 2.0. Those that a browser visits show hosted pages, so their handlers are in
//! [`super::openid`].

mod idp;
mod sp;

use conclave_saml::MAX_ENCODED_BYTES;

use super::body::BodyLimit;
use super::openid::{self, saml};
use super::routes::{RouteConflict, Routes};
use super::{Api, LimitClass, Route, in_class, route};
use crate::app::read_budget::BudgetClass;
use crate::http::router::Surface;

/// All routes below `/saml`.
pub fn routes() -> Vec<Route> {
    let all = vec![
        route!(GET "/saml/{account}/idp/{client}/metadata", open => idp::metadata, account, client),
        route!(GET "/saml/{account}/idp/{client}/sso", open => saml::sso, account, client),
        route!(POST "/saml/{account}/idp/{client}/sso", open => saml::sso, account, client),
        route!(GET "/saml/{account}/idp/{client}/start", open => saml::start, account, client),
        route!(GET "/saml/{account}/idp/{client}/logout", open => saml::logout::receive, account, client)
            .budget(BudgetClass::Write),
        route!(POST "/saml/{account}/idp/{client}/logout", open => saml::logout::receive, account, client),
        route!(GET "/saml/{account}/sp/{provider}/metadata", open => sp::metadata, account, provider),
        route!(POST "/saml/{account}/sp/{provider}/acs", open => sp::acs, account, provider)
            .body_limit(BodyLimit::for_anyone(MAX_ENCODED_BYTES)),
    ];
    in_class(LimitClass::Exempt, all)
}

pub(super) fn surface(api: &Api) -> Result<Surface, RouteConflict> {
    let surface = Routes::new(routes())?.surface(api, "/saml");
    Ok(surface.render(openid::pages::of_problem).shared(|_| false))
}
