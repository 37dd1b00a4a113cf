//! The metadata of the identity provider that one application sees.

use conclave_saml::metadata::MEDIA_TYPE;
use warp::http::StatusCode;
use warp::http::header::{CONTENT_TYPE, HeaderValue};
use warp::reply::Reply;

use crate::app::saml::ServiceProvider;
use crate::call::Call;
use crate::domain::openid::client::ClientId;
use crate::http::problem::Problem;
use crate::openid::issuer_urls;
use crate::replica::Consistency;
use crate::{Answer, Api};

/// A disabled client has metadata too, so that the other side can be set up first.
pub(super) async fn metadata(api: &Api, call: &Call, account: &str, client: &str) -> Answer {
    let (view, account, _) = issuer_urls(api, call, account, Consistency::Linearizable).await?;
    let unknown = || {
        Problem::new(StatusCode::NOT_FOUND, "not_found", "This account has no SAML application with this ID.")
    };
    let id = ClientId::parse(client).map_err(|_| unknown())?;
    let application = ServiceProvider::find(&view, account, &id)?.ok_or_else(unknown)?;
    let mut response =
        api.app.saml_metadata(&view, &application, &call.request_once()).await?.into_response();
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(MEDIA_TYPE));
    Ok(response)
}
