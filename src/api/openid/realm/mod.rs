//! `/realms/{realm}`: Keycloak's paths, for accounts with a [realm issuer](crate::domain::openid::realm).
//!
//! They are aliases, like those of the root account. Endpoints respond themselves. Browsers are redirected to the cluster's own
//! URL, which has their cookie.

pub(super) mod authorization;
mod documents;
mod iframes;

use warp::http::StatusCode;
use warp::reply::Response;

use super::{issuer_urls, metadata, pages, redirect, render_oauth};
use crate::call::Call;
use crate::domain::AccountId;
use crate::domain::openid::realm::{self, PREFIXES};
use crate::http::problem::{Asked, Problem};
use crate::http::router::Surface;
use crate::replica::{Consistency, MAX_STALENESS};
use crate::routes::{ResolveAccount, RouteConflict, Routes};
use crate::{Api, LimitClass, Route, in_class, route};

macro_rules! alias {
    ($path:literal, $original:literal) => {
        ([concat!("/realms/{realm}", $path), concat!("/auth/realms/{realm}", $path)], $original)
    };
}

/// The patterns of each path, and that of the routes which serve it.
const ALIASES: &[([&str; 2], &str)] = &[
    alias!("", "/realms/{realm}"),
    alias!("/account", "/realms/{realm}/account"),
    alias!("/.well-known/openid-configuration", "/oidc/{account}/.well-known/openid-configuration"),
    alias!(
        "/.well-known/oauth-authorization-server",
        "/oidc/{account}/.well-known/oauth-authorization-server"
    ),
    alias!("/protocol/openid-connect/auth", "/oidc/{account}/authorize"),
    alias!("/protocol/openid-connect/registrations", "/oidc/{account}/authorize"),
    alias!("/protocol/openid-connect/auth/device", "/oidc/{account}/device-authorization"),
    alias!("/protocol/openid-connect/ext/par/request", "/oidc/{account}/par"),
    alias!("/protocol/openid-connect/token", "/oidc/{account}/token"),
    alias!("/protocol/openid-connect/token/introspect", "/oidc/{account}/introspect"),
    alias!("/protocol/openid-connect/userinfo", "/oidc/{account}/userinfo"),
    alias!("/protocol/openid-connect/certs", "/oidc/{account}/jwks.json"),
    alias!("/protocol/openid-connect/revoke", "/oidc/{account}/revoke"),
    alias!("/protocol/openid-connect/logout", "/oidc/{account}/logout"),
    alias!("/protocol/openid-connect/3p-cookies/step1.html", "/realms/{realm}/cookie-check"),
    alias!("/protocol/openid-connect/login-status-iframe.html", "/realms/{realm}/session-check"),
];

/// The aliases. Each keeps the name of its route, and with it all its limits.
pub fn routes() -> Vec<Route> {
    let own = vec![
        route!(GET "/realms/{realm}", open => documents::show_realm, account),
        route!(GET "/realms/{realm}/account", open => documents::show_account, account),
        route!(GET "/realms/{realm}/cookie-check", open => iframes::check_cookies),
        route!(GET "/realms/{realm}/session-check", open => iframes::check_session),
    ];
    let originals = [super::routes(), in_class(LimitClass::Exempt, own)].concat();
    let resolve_realm: ResolveAccount = |api, call, pattern| Box::pin(resolve(api, call, pattern));

    let mut aliases = Vec::new();
    for &(patterns, original) in ALIASES {
        for route in originals.iter().filter(|route| route.pattern == original) {
            aliases.extend(patterns.map(|pattern| Route {
                pattern,
                resolve_account: Some(resolve_realm),
                ..*route
            }));
        }
    }
    aliases
}

pub(crate) fn surfaces(api: &Api) -> Result<[Surface; 2], RouteConflict> {
    let aliases = Routes::new(routes())?;
    Ok(PREFIXES.map(|prefix| {
        let surface = aliases.surface(api, prefix).render(render).shared(is_shared);
        surface.with_credentials(|path| find_original(path) == Some("/oidc/{account}/token"))
    }))
}

/// Whether the request has the path of a realm.
pub(crate) fn is_called(call: &Call) -> bool {
    !call.parameter("realm").is_empty()
}

/// Puts the account into the call, and returns the redirect if the route needs the browser's cookie.
async fn resolve(api: &Api, call: &mut Call, pattern: &str) -> Result<Option<Response>, Problem> {
    let (prefix, _) = pattern.split_once('{').unwrap_or_default();
    let path = [prefix, call.parameter("realm")].concat();
    let account = find_account(api, call, &path).await?;
    call.set_parameter("account", account.as_str());

    let page = match call.route {
        "GET /oidc/{account}/authorize" => {
            format!(
                "authorize?{}",
                authorization::mark(call.query_text(), pattern.ends_with("/registrations"))
            )
        }
        "GET /oidc/{account}/logout" => format!("logout?{}", call.query_text()),
        _ => return Ok(None),
    };
    let (_, _, urls) = issuer_urls(api, call, account.as_str(), Consistency::Bounded(MAX_STALENESS)).await?;
    redirect(&format!("{}/{page}", urls.endpoints)).map(Some)
}

async fn find_account(api: &Api, call: &Call, path: &str) -> Result<AccountId, Problem> {
    let deadline = call.context.deadline;
    let rows =
        api.app.cacheable_view(Consistency::Bounded(MAX_STALENESS), metadata::MAX_AGE, deadline).await?;
    if let Some(account) = realm::find_account(&rows.view, path)? {
        return Ok(account);
    }

    // Only the newest rows can show that there is none.
    let newest = api.app.view(Consistency::Linearizable, deadline).await?;
    realm::find_account(&newest, path)?.ok_or_else(not_found)
}

pub(super) fn not_found() -> Problem {
    let how = "No account has this realm issuer. An operator can add it: `conclave openid realm add URL --account ACCOUNT`.";
    Problem::new(StatusCode::NOT_FOUND, "realm_not_found", how)
}

/// The pattern of the routes that serve a path.
fn find_original(path: &str) -> Option<&'static str> {
    let (_, named) = path.split_once("/realms/")?;
    let rest = named.trim_start_matches(|c: char| c != '/');
    let found =
        ALIASES.iter().find(|([pattern, _], _)| pattern.strip_prefix("/realms/{realm}") == Some(rest));
    found.map(|(_, original)| *original)
}

/// The routes that only realms have read no cookie.
fn is_shared(path: &str) -> bool {
    find_original(path).is_some_and(|original| original.starts_with("/realms/") || super::is_shared(original))
}

fn render(problem: &Problem, asked: &Asked<'_>) -> Response {
    if is_shared(asked.path) { render_oauth(problem) } else { pages::of_problem(problem, asked) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_alias_has_a_route_whatever_the_realm_is_called() {
        let all = routes();
        for &(patterns, original) in ALIASES {
            for pattern in patterns {
                assert!(all.iter().any(|route| route.pattern == pattern), "{pattern}");
                for name in ["demo", "token", "realms"] {
                    assert_eq!(find_original(&pattern.replace("{realm}", name)), Some(original));
                }
            }
        }
        assert!(is_shared("/realms/demo/protocol/openid-connect/certs"));
        assert!(!is_shared("/realms/demo/protocol/openid-connect/logout"));
    }
}
