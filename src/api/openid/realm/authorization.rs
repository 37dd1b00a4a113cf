//! Remembers across the redirect to the cluster's URL that an authorization request was sent to the realm issuer.
//!
//! Anybody can add the mark, just as anybody can call the realm's endpoint.

use crate::app::openid::clients::KnownClient;
use crate::app::openid::request::{AuthorizationRequest, Parameters, Refused, ResponseMode};
use crate::call::Call;
use crate::domain::openid::realm;
use crate::http::problem::Problem;
use crate::openid::visit::Visit;

pub(in crate::openid) fn mark(query: &str, is_registration: bool) -> String {
    let mark = if is_registration { REGISTRATION } else { SIGN_IN };
    if query.is_empty() { mark.to_owned() } else { format!("{query}&{mark}") }
}

pub(in crate::openid) fn wants_registration(call: &Call) -> bool {
    has_mark(call, REGISTRATION)
}

/// Reads an authorization request. The response to a marked one will name the realm issuer.
pub(in crate::openid) fn read_request(
    visit: &Visit<'_>,
    parameters: Parameters,
    resources: &[String],
) -> Result<Result<(AuthorizationRequest, KnownClient), Refused>, Problem> {
    let mut read = visit.api.app.read_request(&visit.view, visit.account, parameters, resources)?;
    if !has_mark(visit.call, SIGN_IN) && !wants_registration(visit.call) {
        return Ok(read);
    }

    realm::issuer_of(&visit.view, visit.account)?.ok_or_else(super::not_found)?;
    if let Ok((AuthorizationRequest { to, .. }, _)) | Err(Refused::Application(to, _)) = &mut read {
        to.mode = ResponseMode::OfRealm(Box::new(to.mode.clone()));
    }
    Ok(read)
}

fn has_mark(call: &Call, mark: &str) -> bool {
    call.query_text().split('&').any(|pair| pair == mark)
}

const SIGN_IN: &str = "conclave_realm=sign-in";
const REGISTRATION: &str = "conclave_realm=registration";
