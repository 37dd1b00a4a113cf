//! The route table: method, path pattern and handler of each route, as data. Each surface has one warp filter that
//! reads the request, and one tree of patterns that finds the route.
//!
//! # Why not a filter for each route
//! A chain of filters tries one after the other, so the last of sixty routes costs several times the first. The
//! compiler also builds a type for each chain, which takes minutes; a list does not. The API document is made from the
//! same list, and tests compare the list with the table of access rules.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use warp::Filter;
use warp::filters::BoxedFilter;
use warp::http::header::{ALLOW, HeaderValue};
use warp::http::{HeaderMap, Method, StatusCode};
use warp::path::FullPath;
use warp::reply::{Reply, Response};

use super::access::{Access, Authorized};
use super::body::{BodyLimit, UploadMode};
use super::budget::run_within_budget;
use super::call::Call;
use super::docs::Contract;
use super::limits::LimitClass;
use super::seen::DenialRecorder;
use super::typed::Trimming;
use super::{Answer, Api, slugs};
use crate::app::admit::Left;
use crate::app::read_budget::BudgetClass;
use crate::http::context::{Context, context};
use crate::http::json::MAX_BODY_BYTES;
use crate::http::metrics::Endpoint;
use crate::http::problem::Problem;
use crate::http::query::decode;
use crate::http::router::Surface;
use crate::http::{limit, websocket};

/// A function that answers a call.
pub type Handler = for<'r> fn(&'r Api, &'r Call) -> BoxFuture<'r, Answer>;

/// Puts the account into a call whose pattern names none. A response ends the request.
pub(crate) type ResolveAccount =
    for<'r> fn(&'r Api, &'r mut Call, &'static str) -> BoxFuture<'r, Result<Option<Response>, Problem>>;

/// The parameters of a path, by name, decoded.
pub type Parameters = Vec<(&'static str, String)>;

/// Two routes have patterns that match the same paths.
pub type RouteConflict = matchit::InsertError;

/// One route.
#[derive(Clone, Copy, Debug)]
pub struct Route {
    pub method: &'static str,
    /// The path, with `{parameters}`.
    pub pattern: &'static str,
    /// Method and pattern: names the route in metrics and idempotency keys.
    pub name: &'static str,
    /// The access rule. The handler runs only for callers that meet it.
    pub access: Access,
    pub handler: Handler,
    /// The general limit that it counts against.
    pub class: LimitClass,
    pub budget: BudgetClass,
    pub body_limit: BodyLimit,
    pub upload: UploadMode,
    pub trimming: Trimming,
    /// Whether the access token may come as a WebSocket subprotocol.
    pub is_websocket: bool,
    pub(super) resolve_account: Option<ResolveAccount>,
    /// Writes the contract of a typed handler.
    pub(super) describe: Option<fn(&mut Contract)>,
}

impl Route {
    /// A route without special needs. Declare routes with [`route!`].
    pub fn new(name: &'static str, access: Access, handler: Handler) -> Self {
        let (method, pattern) = name.split_once(' ').unwrap_or_default();
        Self {
            method,
            pattern,
            name,
            access,
            handler,
            class: LimitClass::Native,
            budget: if method == "GET" { BudgetClass::Read } else { BudgetClass::Write },
            body_limit: BodyLimit::DEFAULT,
            upload: UploadMode::None,
            trimming: Trimming::None,
            is_websocket: false,
            resolve_account: None,
            describe: None,
        }
    }

    #[must_use]
    pub const fn body_limit(self, body_limit: BodyLimit) -> Self {
        Self { body_limit, ..self }
    }

    /// For a route whose method does not tell: a `POST` that only reads, or a `GET` that revokes or exports.
    #[must_use]
    pub const fn budget(self, budget: BudgetClass) -> Self {
        Self { budget, ..self }
    }

    #[must_use]
    pub const fn upload(self, upload: UploadMode) -> Self {
        let budget = if matches!(upload, UploadMode::Stream) { BudgetClass::Unlimited } else { self.budget };
        Self { budget, upload, ..self }
    }

    #[must_use]
    pub const fn trimming(self, trimming: Trimming) -> Self {
        Self { trimming, ..self }
    }

    #[must_use]
    pub const fn websocket(self) -> Self {
        Self { is_websocket: true, ..self }
    }

    /// Counts it against another general limit than [`LimitClass::Native`].
    #[must_use]
    pub const fn class(mut self, class: LimitClass) -> Self {
        self.class = class;
        self
    }
}

/// Counts all these routes against one general limit.
pub fn in_class(class: LimitClass, routes: Vec<Route>) -> Vec<Route> {
    routes.into_iter().map(|route| route.class(class)).collect()
}

/// Gives all these routes one trimming rule.
pub fn with_trimming(trimming: Trimming, routes: Vec<Route>) -> Vec<Route> {
    routes.into_iter().map(|route| route.trimming(trimming)).collect()
}

/// Declares a route: method, pattern, handler, and the handler's `&str` arguments: parameters of the pattern by name, or
/// fixed texts.
///
/// A typed handler, as all of `/v1` are, names its caller in its signature. For a handler that returns an [`Answer`], the
/// access rule follows the pattern: `open` for every caller, or a type that implements [`Authorized`], whose value the
/// handler gets.
#[macro_export]
macro_rules! route {
    ($method:ident $pattern:literal => $handler:path $(, $argument:tt)*) => {
        $crate::routes::Route::typed(concat!(stringify!($method), " ", $pattern), $handler, |api, call| {
            $crate::handler::TypedHandler::handle($handler, api, call, [$($crate::route!(@argument call, $argument)),*])
        })
    };
    ($method:ident $pattern:literal, open => $handler:path $(, $argument:tt)*) => {
        $crate::route!(@route $method $pattern, $crate::access::Access::Open, |api, call| {
            Box::pin(async move {
                call.check()?;
                $handler(api, call $(, $crate::route!(@argument call, $argument))*).await
            })
        })
    };
    ($method:ident $pattern:literal, $caller:ty => $handler:path $(, $argument:tt)*) => {
        $crate::route!(@route $method $pattern, <$caller as $crate::access::Authorized>::ACCESS, |api, call| {
            Box::pin(async move {
                let caller: $caller = $crate::routes::caller(api, call).await?;
                $handler(api, call, &caller $(, $crate::route!(@argument call, $argument))*).await
            })
        })
    };
    (@route $method:ident $pattern:literal, $access:expr, $handler:expr) => {
        $crate::routes::Route::new(concat!(stringify!($method), " ", $pattern), $access, $handler)
    };
    (@argument $call:ident, $text:literal) => { $text };
    (@argument $call:ident, $parameter:ident) => { $call.parameter(stringify!($parameter)) };
}
pub use route;

/// Authorizes the caller first, and only then checks the request.
pub async fn caller<C: Authorized>(api: &Api, call: &Call) -> Result<C, Problem> {
    let caller = C::authorize(api, call).await?;
    call.check()?;
    Ok(caller)
}

/// The routes of one surface, found by path, then by method.
#[derive(Clone)]
pub struct Routes {
    paths: Arc<matchit::Router<BTreeMap<&'static str, Route>>>,
    largest_limit: BodyLimit,
}

impl Routes {
    pub fn new(routes: Vec<Route>) -> Result<Self, RouteConflict> {
        let largest_limit = find_largest_limit(routes.iter()).unwrap_or(BodyLimit::DEFAULT);

        let mut by_path: BTreeMap<&'static str, BTreeMap<&'static str, Route>> = BTreeMap::new();
        for route in routes {
            by_path.entry(route.pattern).or_default().insert(route.method, route);
        }
        let mut paths = matchit::Router::new();
        for (pattern, methods) in by_path {
            paths.insert(pattern, methods)?;
        }
        Ok(Self { paths: Arc::new(paths), largest_limit })
    }

    /// The surface that serves the routes below `prefix`, and reads each body as its route declares.
    pub fn surface(&self, api: &Api, prefix: &'static str) -> Surface {
        let routes = self.clone();
        let is_streamed = move |method: &Method, path: &str| {
            routes
                .list_at(path)
                .any(|route| route.method == method && matches!(route.upload, UploadMode::Stream))
        };

        let routes = self.clone();
        let app = Arc::clone(&api.app);
        // A wrong method or path must get 405 or 404, and not 413.
        let find_limit = move |path: &str, headers: &HeaderMap| {
            let limit = find_largest_limit(routes.list_at(path)).unwrap_or(routes.largest_limit);
            if (limit.applies)(&app, path, headers) { limit.bytes } else { MAX_BODY_BYTES }
        };

        let filter = self.clone().filter(api.clone());
        Surface::new(prefix, filter).uploads(Box::new(is_streamed)).body_limit(Box::new(find_limit))
    }

    fn list_at(&self, path: &str) -> impl Iterator<Item = &Route> {
        let methods = self.paths.at(&join_qualified_name(path)).ok().map(|found| found.value);
        methods.into_iter().flat_map(BTreeMap::values)
    }

    /// The filter that answers for the surface. It never rejects: an unknown route gets a problem as its reply.
    fn filter(self, api: Api) -> BoxedFilter<(Response,)> {
        let raw_query = warp::query::raw().map(Some).or(warp::any().map(|| None)).unify();
        context()
            .and(warp::method())
            .and(warp::path::full())
            .and(warp::header::headers_cloned())
            .and(raw_query)
            .and(warp::body::bytes())
            .then(move |context: Context, method: Method, path: FullPath, headers, query, body| {
                let (routes, api) = (self.clone(), api.clone());
                async move { routes.answer(api, context, &method, &path, headers, query, body).await }
            })
            .boxed()
    }

    #[expect(clippy::too_many_arguments, reason = "the parts of a request, as warp gives them")]
    async fn answer(
        &self,
        api: Api,
        context: Context,
        method: &Method,
        path: &FullPath,
        mut headers: HeaderMap,
        query: Option<String>,
        body: Bytes,
    ) -> Response {
        match self.find(method, path.as_str()) {
            Ok((route, parameters)) => {
                if route.is_websocket {
                    websocket::move_token(&mut headers);
                }
                let general = match api.limits.take(route.class, &headers, context.source) {
                    Ok(left) => left,
                    Err(exceeded) => {
                        api.app.counts().limited(route.class.name());
                        let mut response = limit::exceeded(exceeded).into_response();
                        response.extensions_mut().insert(exceeded.allowance);
                        response.extensions_mut().insert(Endpoint(route.pattern));
                        return response;
                    }
                };
                let left = Left::default();
                let body = match route.upload {
                    UploadMode::Form(rewrite) => rewrite(&mut headers, body),
                    UploadMode::None | UploadMode::Stream => body,
                };
                let (query, body) = route.trimming.trim_request(query, body);
                let mut call = Call::new(context, route.name, left.clone(), parameters, headers, query, body);
                call.max_body_bytes = route.body_limit.bytes;
                let recorder = DenialRecorder::of(&call);
                // Boxed, so that the future of every request does not grow.
                let early = if slugs::is_named(&call) {
                    Box::pin(slugs::resolve(&api, &mut call)).await.transpose()
                } else if let Some(resolve_account) = route.resolve_account {
                    resolve_account(&api, &mut call, route.pattern).await.transpose()
                } else {
                    None
                };
                let answer = match early {
                    Some(answer) => answer,
                    None => {
                        run_within_budget(&api, &call, route.budget, (route.handler)(&api, &call).as_mut())
                            .await
                    }
                };
                let mut response = answer.unwrap_or_else(Reply::into_response);
                recorder.record(&api.app, &response);
                response.extensions_mut().insert(Endpoint(route.pattern));
                // The cluster-wide limit is the narrower of the two.
                if let Some(left) = left.get().or(general) {
                    response.extensions_mut().insert(left);
                }
                response
            }
            Err(problem) => problem.into_response(),
        }
    }

    pub fn find(&self, method: &Method, path: &str) -> Result<(Route, Parameters), Problem> {
        let no_route =
            || Problem::new(StatusCode::NOT_FOUND, "route_not_found", "There is nothing at this path.");
        let path = &join_qualified_name(path);
        let found = self.paths.at(path).map_err(|_| no_route())?;
        let Some(route) = found.value.get(method.as_str()) else {
            let allowed = found.value.keys().copied().collect::<Vec<_>>().join(", ");
            let problem = Problem::new(
                StatusCode::METHOD_NOT_ALLOWED,
                "method_not_allowed",
                "This path does not support that method.",
            );
            return Err(match HeaderValue::from_str(&allowed) {
                Ok(allowed) => problem.with_header(ALLOW, allowed),
                Err(_) => problem,
            });
        };
        let mut parameters = Vec::with_capacity(found.params.len());
        for (name, raw) in found.params.iter() {
            let text =
                decode(raw, false).filter(|text| !text.is_empty() && !text.chars().any(char::is_control));
            parameters.push((name_in(route.pattern, name).ok_or_else(no_route)?, text.ok_or_else(no_route)?));
        }
        Ok((*route, parameters))
    }
}

fn find_largest_limit<'r>(routes: impl Iterator<Item = &'r Route>) -> Option<BodyLimit> {
    routes.map(|route| route.body_limit).max_by_key(|limit| limit.bytes)
}

/// `…/users/by-name/{name}` and `…/by-id/{id}` name one user, on every route that has a user. This joins the two
/// segments into one parameter, `by-name/{name}`, which [`crate::domain::named`] parses. The same applies to service
/// accounts.
fn join_qualified_name(path: &str) -> Cow<'_, str> {
    const OUTRIGHT: [(&str, &str); 4] = [
        ("/users/by-name/", "/users/by-name%2F"),
        ("/users/by-id/", "/users/by-id%2F"),
        ("/service-accounts/by-name/", "/service-accounts/by-name%2F"),
        ("/service-accounts/by-id/", "/service-accounts/by-id%2F"),
    ];
    if !path.starts_with("/v1/accounts/") || !path.contains("/by-") {
        return Cow::Borrowed(path);
    }
    match OUTRIGHT.iter().find(|(segments, _)| path.contains(segments)) {
        Some((segments, parameter)) => Cow::Owned(path.replacen(segments, parameter, 1)),
        None => Cow::Borrowed(path),
    }
}

/// The name of the parameter as the pattern has it, because that text is `'static`.
fn name_in(pattern: &'static str, name: &str) -> Option<&'static str> {
    let names = pattern.split('{').skip(1).filter_map(|rest| Some(rest.split_once('}')?.0));
    names.map(|known| known.trim_start_matches('*')).find(|known| *known == name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::UserName;
    use crate::{docs, health, iam, native, rodmena};

    #[test]
    fn every_route_is_found_by_its_own_pattern() {
        for routes in [native::routes(), iam::routes(), rodmena::routes(), health::routes(), docs::routes()] {
            let table = Routes::new(routes.clone()).unwrap();
            for route in routes {
                let path = route.pattern.replace(['{', '}'], "");
                let method: Method = route.method.parse().unwrap();
                let (found, parameters) = table.find(&method, &path).unwrap();
                assert_eq!(found.name, route.name);
                assert!(parameters.iter().all(|(name, text)| name == text), "{}", route.name);
            }
        }
    }

    #[test]
    fn a_name_that_is_said_outright_is_one_parameter() {
        let table = Routes::new(native::routes()).unwrap();
        for (path, route, user) in [
            ("users/by-name/me", "GET /v1/accounts/{account}/users/{user}", "by-name/me"),
            ("users/by-name/roles", "GET /v1/accounts/{account}/users/{user}", "by-name/roles"),
            ("users/by-name/me/roles", "GET /v1/accounts/{account}/users/{user}/roles", "by-name/me"),
            ("users/a%2Fb%40example.com", "GET /v1/accounts/{account}/users/{user}", "a/b@example.com"),
        ] {
            let (found, parameters) = table.find(&Method::GET, &format!("/v1/accounts/1/{path}")).unwrap();
            assert_eq!((found.name, parameters[1].1.as_str()), (route, user));
        }
    }

    /// Otherwise a user with such a name could not be addressed by name.
    #[test]
    fn a_word_in_the_place_of_a_name_is_no_new_name() {
        for route in native::routes() {
            let parts: Vec<&str> = route.pattern.split('/').collect();
            let named = parts.windows(2).filter(|pair| ["users", "service-accounts"].contains(&pair[0]));
            for word in named.map(|pair| pair[1]).filter(|part| !part.starts_with('{')) {
                assert!(UserName::parse(word).unwrap().check_new().is_err(), "{}", route.name);
            }
        }
    }

    #[test]
    fn another_method_is_told_which_there_are() {
        let table = Routes::new(native::routes()).unwrap();
        let problem = table.find(&Method::PUT, "/v1/accounts/1/roles").unwrap_err();
        assert_eq!(problem.status(), StatusCode::METHOD_NOT_ALLOWED);
        assert_eq!(table.find(&Method::GET, "/v1/nothing").unwrap_err().status(), StatusCode::NOT_FOUND);
        assert!(table.find(&Method::GET, "/v1/accounts/1/roles/%ZZ").is_err());
    }
}
