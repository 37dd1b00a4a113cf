//! The notice that the next page of the console shows once. Hosted pages set it too.

use warp::reply::Response;

use crate::app::openid::IssuerUrls;
use crate::http::problem::Problem;
use crate::http::query::encode;
use crate::openid::visit::set_cookie;

/// The name of the cookie.
pub const NOTICE: &str = "notice";

/// `undo` has the fields of a form that undoes the change, if there is one.
pub fn set_notice_cookie(
    response: &mut Response,
    issuer: &IssuerUrls,
    text: &str,
    undo: &[(String, String)],
) -> Result<(), Problem> {
    let mut pairs = vec![("text", text)];
    pairs.extend(undo.iter().map(|(name, value)| (name.as_str(), value.as_str())));

    set_cookie(response, issuer, NOTICE, &encode(&pairs), Some(60))
}
