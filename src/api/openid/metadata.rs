//! The metadata and the keys of an issuer, which applications read first.
//!
//! For `acct:mia@example.com`, a `WebFinger` client asks `example.com`, so that host must redirect the path to the
//! cluster.

use std::time::Duration;

use conclave_cluster::state::View;
use serde_json::{Value, json};
use warp::http::StatusCode;
use warp::http::header::{CACHE_CONTROL, ETAG, HeaderValue, IF_NONE_MATCH};
use warp::reply::Reply;

use super::{issuer_urls, not_configured, realm, root};
use crate::app::Failure;
use crate::app::cacheable::CacheableView;
use crate::app::openid::assurance::Assurance;
use crate::app::openid::proof::PROVEN_WITH;
use crate::app::openid::published::{Document, Published};
use crate::app::openid::realm::locate_in_realm;
use crate::app::openid::request::{PROMPTS, SCOPES};
use crate::app::openid::{IssuerUrls, SIGNED_WITH};
use crate::call::Call;
use crate::domain::openid::realm::issuer_of;
use crate::domain::openid::settings;
use crate::domain::{AccountId, Label, level};
use crate::http::json::set;
use crate::http::problem::Problem;
use crate::http::query::all_pairs;
use crate::replica::{Consistency, MAX_STALENESS};
use crate::signed::account_id;
use crate::{Answer, Api};

/// How long clients may cache the documents.
pub(super) const MAX_AGE: Duration = Duration::from_mins(5);

/// The metadata of the account whose issuer is the address of the cluster itself.
pub(super) async fn discovery_of_root(api: &Api, call: &Call) -> Answer {
    let account = root(api, call).await?;
    discovery(api, call, account.as_str()).await
}

/// Names the issuer of the root account (OpenID Connect Discovery, section 2). The response is the same for every resource, so it
/// does not reveal which users exist.
pub(super) async fn webfinger(api: &Api, call: &Call) -> Answer {
    const ISSUER: &str = "http://openid.net/specs/connect/1.0/issuer";
    let query = all_pairs(call.query_text());
    let values = |wanted: &str| -> Vec<&str> {
        query.iter().filter(|(name, _)| name == wanted).map(|(_, value)| value.as_str()).collect()
    };
    let (resources, relations) = (values("resource"), values("rel"));
    let Some(subject) = resources.first().filter(|uri| resources.len() == 1 && uri.contains(':')) else {
        let how = "Send one URI as `resource`, such as acct:mia@example.com.";
        return Err(Problem::bad_request("invalid_query", how));
    };
    let account = root(api, call).await?;
    let (_, _, urls) = issuer_urls(api, call, account.as_str(), Consistency::Bounded(MAX_STALENESS)).await?;
    let is_wanted = relations.is_empty() || relations.contains(&ISSUER);
    let links = Vec::from_iter(is_wanted.then(|| json!({"rel": ISSUER, "href": urls.issuer})));
    let body = json!({"subject": subject, "links": links}).to_string();
    Ok(crate::http::response(StatusCode::OK, "application/jrd+json", body.into()))
}

pub(super) async fn discovery(api: &Api, call: &Call, account: &str) -> Answer {
    let document = if realm::is_called(call) { Document::RealmMetadata } else { Document::Metadata };
    publish(api, call, account, document).await
}

pub(super) async fn jwks(api: &Api, call: &Call, account: &str) -> Answer {
    publish(api, call, account, Document::Keys).await
}

/// Returns a document. To confirm the cached one, rows that are a second old are enough, because clients cache it for some
/// minutes anyway. But only the newest rows can show that something is missing: applications may ask right after a change.
async fn publish(api: &Api, call: &Call, account: &str, document: Document) -> Answer {
    let account = account_id(account)?;
    let mut rows = api.read_cacheable(call, Consistency::Bounded(MAX_STALENESS), MAX_AGE).await?;
    if let Some(published) = api.app.published(&rows.view, account, document) {
        return public(call, &published, &rows);
    }

    if !rows.is_stale() {
        rows = api.read_cacheable(call, Consistency::Linearizable, MAX_AGE).await?;
    }
    let Some(urls) = api.app.openid_place(&rows.view, account)? else {
        rows.require_fresh()?;
        return Err(not_configured());
    };
    let value = match document {
        Document::Metadata => metadata(&rows.view, account, &urls, None)?,
        Document::RealmMetadata => {
            let issuer = issuer_of(&rows.view, account)?.ok_or_else(realm::not_found)?;
            metadata(&rows.view, account, &urls, Some(&issuer))?
        }
        Document::Keys => api.app.openid_jwks(&rows.view, account)?,
    };
    if value.get("keys") == Some(&json!([])) {
        rows.require_fresh()?;
    }
    public(call, &api.app.publish(&rows.view, account, document, &value), &rows)
}

fn metadata(
    view: &View,
    account: AccountId,
    urls: &IssuerUrls,
    realm: Option<&Label>,
) -> Result<Value, Problem> {
    let settings = settings::of(view, account)?;
    let at = |path: &str| {
        realm
            .and_then(|issuer| locate_in_realm(issuer, path))
            .unwrap_or_else(|| format!("{}/{path}", urls.endpoints))
    };
    let proving = ["client_secret_basic", "client_secret_post", "private_key_jwt"];
    let all = [&proving[..], &["none"]].concat();
    let mut document = json!({
        "issuer": urls.issuer,
        "authorization_endpoint": at("authorize"),
        "token_endpoint": at("token"),
        "userinfo_endpoint": at("userinfo"),
        "jwks_uri": at("jwks.json"),
        "introspection_endpoint": at("introspect"),
        "revocation_endpoint": at("revoke"),
        "end_session_endpoint": at("logout"),
        "device_authorization_endpoint": at("device-authorization"),
        "pushed_authorization_request_endpoint": at("par"),
        "response_types_supported": ["code"],
        "response_modes_supported": ["query", "fragment", "form_post"],
        "grant_types_supported": [
            "authorization_code", "refresh_token", "client_credentials", "urn:ietf:params:oauth:grant-type:device_code",
            "urn:ietf:params:oauth:grant-type:token-exchange"
        ],
        "code_challenge_methods_supported": ["S256"],
        "subject_types_supported": ["public"],
        "id_token_signing_alg_values_supported": ["RS256", "ES256"],
        "token_endpoint_auth_methods_supported": all,
        "token_endpoint_auth_signing_alg_values_supported": SIGNED_WITH,
        "dpop_signing_alg_values_supported": PROVEN_WITH,
        "revocation_endpoint_auth_methods_supported": all,
        "revocation_endpoint_auth_signing_alg_values_supported": SIGNED_WITH,
        "introspection_endpoint_auth_methods_supported": proving,
        "introspection_endpoint_auth_signing_alg_values_supported": SIGNED_WITH,
        "scopes_supported": SCOPES,
        "claims_supported": [
            "sub", "iss", "aud", "exp", "iat", "auth_time", "nonce", "amr", "acr", "sid", "name", "given_name", "family_name",
            "preferred_username", "locale", "updated_at", "email", "email_verified", "roles", "groups",
            "org_id", "org_name", "org_roles"
        ],
        "acr_values_supported": Assurance::ALL.map(Assurance::name),
        "prompt_values_supported": PROMPTS,
        "ui_locales_supported": super::texts::ALL.map(|texts| texts.tag),
        "claims_parameter_supported": level::of(view)? >= level::REQUESTED_CLAIMS,
        "request_parameter_supported": false,
        "request_uri_parameter_supported": false,
        "authorization_response_iss_parameter_supported": true,
        "backchannel_logout_supported": true,
        "backchannel_logout_session_supported": true,
    });
    if let Some(issuer) = realm {
        set(&mut document, "issuer", issuer.as_str());
        // keycloak-js with `oidcProvider` does not start without it.
        let iframe = format!("{issuer}/protocol/openid-connect/login-status-iframe.html");
        set(&mut document, "check_session_iframe", iframe);
    }
    if settings.takes_registrations {
        set(&mut document, "registration_endpoint", at("register"));
    }
    if !settings.document_hosts.is_empty() {
        set(&mut document, "client_id_metadata_document_supported", true);
    }
    Ok(document)
}

fn public(call: &Call, published: &Published, rows: &CacheableView) -> Answer {
    let tag = &published.tag;
    let mut known = call.headers().get_all(IF_NONE_MATCH).iter().filter_map(|value| value.to_str().ok());
    let is_known = known.any(|tags| tags.trim() == "*" || tags.contains(tag.as_str()));
    let mut response = if is_known {
        StatusCode::NOT_MODIFIED.into_response()
    } else {
        crate::http::response(StatusCode::OK, "application/json", published.text.clone())
    };
    let headers = response.headers_mut();
    headers
        .insert(CACHE_CONTROL, HeaderValue::try_from(rows.cache_control()).map_err(|_| Problem::internal())?);
    headers.insert(
        ETAG,
        HeaderValue::from_str(tag).map_err(|_| Failure::Internal("an ETag is not a valid header value"))?,
    );
    Ok(response)
}
