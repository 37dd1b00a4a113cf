//! The page that a setup link opens. It contains no secret: the secret is in the part of the link that browsers do not
//! send. The script of the page posts it with the form to `POST /v1/setup`.

use warp::http::header::{CONTENT_TYPE, HeaderValue};
use warp::reply::Response;

use super::call::Call;
use super::{Answer, Api, LimitClass, Route, in_class, route};

/// The page and the files that it loads.
pub fn routes() -> Vec<Route> {
    let pages = vec![
        route!(GET "/setup", open => page),
        route!(GET "/setup/page.js", open => script),
        route!(GET "/setup/page.css", open => style),
    ];
    in_class(LimitClass::Exempt, pages)
}

async fn page(_: &Api, _: &Call) -> Answer {
    Ok(file("text/html; charset=utf-8", include_str!("page.html")))
}

async fn script(_: &Api, _: &Call) -> Answer {
    Ok(file("text/javascript; charset=utf-8", include_str!("page.js")))
}

async fn style(_: &Api, _: &Call) -> Answer {
    Ok(file("text/css; charset=utf-8", include_str!("page.css")))
}

fn file(kind: &'static str, text: &'static str) -> Response {
    let mut response = Response::new(text.into());
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(kind));
    response
}
