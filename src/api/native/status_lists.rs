//! Token status lists, for `/v1` and for the OpenID Provider.

use warp::http::StatusCode;
use warp::http::header::HeaderValue;

use super::{Answer, Api, Call, Operation, route};
use crate::access::Anonymous;
use crate::app::status_lists::ListName;
use crate::call::REVISION;
use crate::domain::status_list::Issuer;
use crate::handler::RawResponse;
use crate::http::problem::Problem;
use crate::limits::LimitClass;
use crate::signed::account_id;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/status-lists/{list}" => of_native_tokens)
            // Many verifiers may share an IP address, and a 429 would hide revocations from them.
            .class(LimitClass::Exempt)
            .read("getStatusList", "Shows which access tokens are revoked, for offline validation")
            .about(
                "An IETF Token Status List: a JWT that is signed with the account's key, with one bit for each \
                 of 4,096 sessions. With the setting `status_lists`, the claim `status` of an access token has \
                 this URL and the index of its bit. A list is at most 200 ms old, and expires after 60 s. After \
                 404 `status_list_not_found`, reject all tokens that refer to the list.",
            )
            .gives_text(FORMAT),
    ]
}

const FORMAT: &str = "application/statuslist+jwt";

/// Whether this is the path of a list. Scripts of every origin may read those.
pub(crate) fn is_list(path: &str) -> bool {
    let below = path.strip_prefix("/v1/accounts/").or_else(|| path.strip_prefix("/oidc/"));
    below.and_then(|rest| rest.split_once('/')).is_some_and(|(_, rest)| rest.starts_with("status-lists/"))
}

async fn of_native_tokens(_: Anonymous, api: &Api, call: &Call) -> Result<RawResponse, Problem> {
    show(api, call, Issuer::Native).await.map(RawResponse)
}

pub(crate) async fn of_openid_tokens(api: &Api, call: &Call) -> Answer {
    show(api, call, Issuer::OpenId).await
}

async fn show(api: &Api, call: &Call, issuer: Issuer) -> Answer {
    let account = account_id(call.parameter("account"))?;
    let name = ListName { account, issuer, id: call.parameter("list").parse().map_err(|_| not_found())? };
    let list = api.app.status_list(name, call.context.deadline).await?.ok_or_else(not_found)?;
    let mut response = crate::http::response(StatusCode::OK, FORMAT, list.jwt);
    response.headers_mut().insert(REVISION, HeaderValue::from(list.revision));
    Ok(response)
}

fn not_found() -> Problem {
    let detail = "There is no such status list. Reject the tokens that refer to it.";
    Problem::new(StatusCode::NOT_FOUND, "status_list_not_found", detail)
}
