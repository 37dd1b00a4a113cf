//! Our endpoints as the service provider of one identity provider.

use conclave_saml::metadata::MEDIA_TYPE;
use warp::http::header::{CONTENT_TYPE, HeaderValue};
use warp::reply::Reply;

use crate::call::Call;
use crate::domain::federation::{Provider, ProviderId, provider};
use crate::domain::{AccountId, Read};
use crate::http::problem::Problem;
use crate::openid::{issuer_urls, redirect};
use crate::replica::Consistency;
use crate::{Answer, Api};

/// A disabled provider has metadata too, so that the other side can be set up first.
pub(super) async fn metadata(api: &Api, call: &Call, account: &str, id: &str) -> Answer {
    let (view, account, urls) = issuer_urls(api, call, account, Consistency::Linearizable).await?;
    let (provider, request) = (existing(&view, account, id)?, call.request_once());
    let saml = provider.saml().ok_or_else(unknown)?;
    let xml = api.app.service_provider_metadata(&view, (account, &urls), (&provider, saml), &request).await?;
    let mut response = xml.into_response();
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(MEDIA_TYPE));
    Ok(response)
}

/// The assertion consumer service. A post from another site has no cookies, so the result goes on to a page.
pub(super) async fn acs(api: &Api, call: &Call, account: &str, id: &str) -> Answer {
    let (view, account, urls) = issuer_urls(api, call, account, Consistency::Linearizable).await?;
    let (provider, request) = (existing(&view, account, id)?, call.request_once());
    let (sender, form) = ((&provider, provider.saml().ok_or_else(unknown)?), call.raw_body());
    let sealed = api.app.receive_saml_response(&view, (account, &urls), sender, form, &request).await?;
    redirect(&format!("{}/provider?saml={sealed}", urls.endpoints))
}

fn existing(rows: &dyn Read, account: AccountId, id: &str) -> Result<Provider, Problem> {
    let id = ProviderId::parse_any(id).map_err(|_| unknown())?;
    Ok(provider::find(rows, account, &id)?.ok_or_else(unknown)?.value)
}

fn unknown() -> Problem {
    Problem::not_found("This account has no SAML identity provider with this ID.")
}
