//! A previous identity provider on loopback, which responds as the documentation of each kind says.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex};

use aws_lc_rs::hmac;
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use bytes::Bytes;
use conclave::http::query::all_pairs;
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::http::request::Parts;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::sync::{RwLock, RwLockWriteGuard};

/// The password of all its users. It has the characters that forms and JSON must escape.
pub(super) const OLD_PASSWORD: &str = "Grüße & \"Köln\" +7%";
pub(super) const SECRET: &str = "secret of the+client";
const CLIENT: &str = "migration";

/// The ID of each user is `id-LOGIN`. The user `mfa` has a second factor.
pub(super) struct Source {
    address: SocketAddr,
    logins: Mutex<Vec<String>>,
    gate: RwLock<()>,
}

impl Source {
    pub(super) async fn open() -> Arc<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let source = Arc::new(Self { address, logins: Mutex::default(), gate: RwLock::default() });
        let serving = Arc::clone(&source);
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let source = Arc::clone(&serving);
                let service = service_fn(move |request| Arc::clone(&source).serve(request));
                tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service));
            }
        });
        source
    }

    /// The body that makes this the password source.
    pub(super) fn settings(&self, kind: &str) -> Value {
        let url = format!("http://{}/{kind}", self.address);
        json!({"kind": kind, "url": url, "client_id": CLIENT, "client_secret": SECRET})
    }

    /// The logins of all requests so far.
    pub(super) fn logins(&self) -> Vec<String> {
        self.logins.lock().unwrap().clone()
    }

    /// Holds the responses to the right password back until the guard is dropped.
    pub(super) async fn pause(&self) -> RwLockWriteGuard<'_, ()> {
        self.gate.write().await
    }

    async fn serve(
        self: Arc<Self>,
        request: Request<Incoming>,
    ) -> Result<Response<Full<Bytes>>, hyper::Error> {
        let (head, body) = request.into_parts();
        let body = String::from_utf8(body.collect().await?.to_bytes().to_vec()).unwrap();
        let body: Value = if header(&head, "content-type") == "application/x-www-form-urlencoded" {
            all_pairs(&body).into_iter().collect()
        } else {
            serde_json::from_str(&body).unwrap()
        };
        let any = |pointers: &[&str]| pointers.iter().find_map(|it| body.pointer(it)?.as_str()).unwrap();
        let login = any(&["/AuthParameters/USERNAME", "/username", "/login"]);
        let is_right = any(&["/AuthParameters/PASSWORD", "/password"]) == OLD_PASSWORD;
        self.logins.lock().unwrap().push(login.to_owned());
        if is_right {
            drop(self.gate.read().await);
        }
        let (status, response) = match head.uri.path() {
            "/cognito" => cognito(&head, &body, login, is_right),
            "/okta/api/v1/authn" => okta(login, is_right),
            "/oauth" => oauth(&body, login, is_right),
            "/http" if header(&head, "authorization") != format!("Bearer {SECRET}") => (403, json!({})),
            "/http" => (if is_right { 204 } else { 401 }, Value::Null),
            // A careless error page repeats the request.
            _ => (500, body.clone()),
        };
        let response = if response.is_null() { Full::default() } else { response.to_string().into() };
        Ok(Response::builder().status(status).body(response).unwrap())
    }
}

fn cognito(head: &Parts, body: &Value, login: &str, is_right: bool) -> (u16, Value) {
    assert_eq!(header(head, "content-type"), "application/x-amz-json-1.1");
    assert_eq!(header(head, "x-amz-target"), "AWSCognitoIdentityProviderService.InitiateAuth");
    assert_eq!([&body["AuthFlow"], &body["ClientId"]], ["USER_PASSWORD_AUTH", CLIENT]);
    let hash = hmac::sign(
        &hmac::Key::new(hmac::HMAC_SHA256, SECRET.as_bytes()),
        format!("{login}{CLIENT}").as_bytes(),
    );
    let denial = |message: &str| (400_u16, json!({"__type": "NotAuthorizedException", "message": message}));
    match (body["AuthParameters"]["SECRET_HASH"] == STANDARD.encode(hash), is_right, login) {
        (false, ..) => denial("Unable to verify secret hash for client migration"),
        (_, false, _) => denial("Incorrect username or password."),
        (.., "mfa") => (200, json!({"ChallengeName": "SOFTWARE_TOKEN_MFA", "Session": "s"})),
        _ => (200, json!({"AuthenticationResult": {"AccessToken": "a", "IdToken": id_token(login)}})),
    }
}

fn okta(login: &str, is_right: bool) -> (u16, Value) {
    if !is_right {
        return (401, json!({"errorCode": "E0000004", "errorSummary": "Authentication failed"}));
    }
    let status = if login == "mfa" { "MFA_REQUIRED" } else { "SUCCESS" };
    (200, json!({"status": status, "_embedded": {"user": {"id": id_of(login)}}}))
}

fn oauth(body: &Value, login: &str, is_right: bool) -> (u16, Value) {
    assert_eq!([&body["grant_type"], &body["client_id"]], ["password", CLIENT]);
    match (body["client_secret"] == SECRET, is_right, login) {
        (false, ..) => (401, json!({"error": "invalid_client"})),
        (_, false, _) => (403, json!({"error": "invalid_grant"})),
        (.., "mfa") => (403, json!({"error": "mfa_required", "mfa_token": "m"})),
        _ => (200, json!({"access_token": "a", "id_token": id_token(login)})),
    }
}

fn id_of(login: &str) -> String {
    // As in `cognito-users.json`.
    if login == "mara.lindqvist" {
        "5d0c1f2e-6a1b-4c3d-8e4f-0123456789a1".to_owned()
    } else {
        format!("id-{login}")
    }
}

fn id_token(login: &str) -> String {
    format!("e30.{}.c2ln", URL_SAFE_NO_PAD.encode(json!({"sub": id_of(login)}).to_string()))
}

fn header<'h>(head: &'h Parts, name: &str) -> &'h str {
    head.headers.get(name).map_or("", |value| value.to_str().unwrap())
}
