//! An identity provider on this machine. Below `/KIND`, it behaves as the documentation of that kind describes.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::{Arc, Mutex, MutexGuard};

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use bytes::Bytes;
use conclave::auth::jws::{self, JwsKey, NewPair};
use conclave::clock::Clock;
use conclave::domain::openid::key::Algorithm;
use conclave::http::query::{all_pairs, encode};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use support::clock::Forward;
use support::harness::unique;
use tokio::net::TcpListener;

pub(super) const CLIENT_ID: &str = "conclave";
/// HTTP Basic requires form encoding for some of its characters.
pub(super) const SECRET: &str = "mock secret:+/~";
const BASIC: &str = "conclave:mock%20secret%3A%2B%2F~";

pub(super) type Parameters = BTreeMap<String, String>;

#[derive(Clone)]
pub(super) struct Mock {
    pub(super) origin: String,
    clock: Arc<Forward>,
    /// The key with which a client signs its secret for Apple.
    apple_key: Arc<NewPair>,
    state: Arc<Mutex<State>>,
}

pub(super) struct State {
    key: (String, NewPair),
    /// By code: the authorization request, and the claims.
    codes: BTreeMap<String, (Parameters, Value)>,
    /// By access token.
    users: BTreeMap<String, Value>,
    /// What paths with this beginning respond instead. Status 0 never responds.
    pub(super) broken: Option<(&'static str, u16, String)>,
    /// The paths of all requests.
    pub(super) seen: Vec<String>,
}

/// The request with which a browser returns from the provider.
pub(super) struct Return {
    pub(super) method: &'static str,
    pub(super) url: String,
    pub(super) fields: Parameters,
}

pub(super) fn parameters(url: &str) -> Parameters {
    all_pairs(url.split_once('?').unwrap().1).into_iter().collect()
}

fn new_key() -> (String, NewPair) {
    (format!("key-{}", unique()), jws::generate(Algorithm::Es256).unwrap())
}

impl Mock {
    pub(super) async fn open(clock: &Arc<Forward>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let state = State {
            key: new_key(),
            codes: BTreeMap::new(),
            users: BTreeMap::new(),
            broken: None,
            seen: Vec::new(),
        };
        let mock = Self {
            origin: format!("http://{}", listener.local_addr().unwrap()),
            clock: Arc::clone(clock),
            apple_key: Arc::new(new_key().1),
            state: Arc::new(Mutex::new(state)),
        };
        let own = mock.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let own = own.clone();
                let service = service_fn(move |request| own.clone().serve(request));
                tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service));
            }
        });
        mock
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    pub(super) fn now_s(&self) -> u64 {
        self.clock.now().0 / 1_000
    }

    pub(super) fn rotate_key(&self) {
        self.state().key = new_key();
    }

    /// The fields with which an administrator creates a provider of this kind.
    pub(super) fn settings(&self, kind: &str) -> Value {
        let issuer = format!("{}/{kind}", self.origin);
        let mut settings = json!({"id": kind, "name": format!("Mock {kind}"), "kind": kind, "issuer": issuer, "client_id": CLIENT_ID});
        if kind == "apple" {
            let key = STANDARD.encode(self.apple_key.private.expose());
            let label = "PRIVATE KEY";
            settings["private_key"] =
                json!(format!("-----BEGIN {label}-----\n{key}\n-----END {label}-----\n"));
            (settings["team_id"], settings["key_id"]) = (json!("TEAM123456"), json!("KEY1234567"));
        } else {
            settings["client_secret"] = json!(SECRET);
        }
        if kind == "github" {
            settings["api_url"] = json!(format!("{issuer}/api"));
        }
        settings
    }

    /// Signs in the user with these claims, who was sent to `url`. The member `userinfo` has claims for that endpoint only.
    pub(super) fn authorize(&self, url: &str, claims: Value) -> Return {
        let kind =
            url.strip_prefix(&self.origin).unwrap_or_else(|| panic!("{url}")).split('/').nth(1).unwrap();
        let (asked, code) = (parameters(url), format!("code-{}", unique()));
        assert_eq!((asked["response_type"].as_str(), asked["client_id"].as_str()), ("code", CLIENT_ID));
        let mut fields =
            Parameters::from([("code".into(), code.clone()), ("state".into(), asked["state"].clone())]);
        if kind == "oidc" {
            fields.insert("iss".into(), format!("{}/oidc", self.origin));
        }
        if kind == "apple" {
            assert_eq!(
                (asked["response_mode"].as_str(), asked["scope"].as_str()),
                ("form_post", "name email")
            );
        }
        assert_eq!(asked.contains_key("code_challenge"), kind != "apple");
        let url = asked["redirect_uri"].clone();
        self.state().codes.insert(code, (asked, claims));
        Return { method: if kind == "apple" { "POST" } else { "GET" }, url, fields }
    }

    async fn serve(self, request: Request<Incoming>) -> Result<Response<Full<Bytes>>, Infallible> {
        let (head, body) = request.into_parts();
        let body = body.collect().await.unwrap().to_bytes();
        let form: Parameters = all_pairs(std::str::from_utf8(&body).unwrap()).into_iter().collect();
        let header = |name: &str| head.headers.get(name).map_or("", |value| value.to_str().unwrap());
        let path = head.uri.path();
        self.state().seen.push(path.to_owned());
        let broken = self.state().broken.clone().filter(|(start, ..)| path.starts_with(*start));
        let (status, text) = match broken {
            Some((_, 0, _)) => std::future::pending().await,
            Some((_, status, text)) => (status, text),
            // GitHub rejects requests without `User-Agent`, and responds with a form unless JSON is accepted.
            None if header("user-agent").is_empty() => (403, String::new()),
            None if header("accept") != "application/json" => (200, encode(&[("access_token", "x")])),
            None => {
                let (kind, endpoint) = path[1..].split_once('/').unwrap();
                let (status, json) = self.respond(kind, endpoint, header("authorization"), &form);
                (status, json.to_string())
            }
        };
        Ok(Response::builder().status(status).body(Full::from(text)).unwrap())
    }

    fn respond(&self, kind: &str, endpoint: &str, authorization: &str, form: &Parameters) -> (u16, Value) {
        let user =
            authorization.strip_prefix("Bearer ").and_then(|token| self.state().users.get(token).cloned());
        match (endpoint, user) {
            (".well-known/openid-configuration", _) if kind != "github" => (200, self.discovery(kind)),
            ("keys", _) => {
                let state = self.state();
                (
                    200,
                    json!({"keys": [jws::jwk(&state.key.0, Algorithm::Es256, &state.key.1.public).unwrap()]}),
                )
            }
            ("token" | "access_token", _) => match (self.redeem(kind, authorization, form), kind) {
                (Ok(tokens), _) => (200, tokens),
                (Err("invalid_grant"), "github") => (200, json!({"error": "bad_verification_code"})),
                (Err(_), "github") => (200, json!({"error": "incorrect_client_credentials"})),
                (Err(error), _) => {
                    (400, json!({"error": error, "error_description": format!("{authorization} {SECRET}")}))
                }
            },
            ("userinfo", Some(user)) => {
                (200, user.get("userinfo").cloned().unwrap_or_else(|| json!({"sub": user["sub"]})))
            }
            ("api/user", Some(user)) => (200, user["user"].clone()),
            ("api/user/emails", Some(user)) => (200, user["emails"].clone()),
            _ => (401, json!({"message": "Requires authentication"})),
        }
    }

    fn discovery(&self, kind: &str) -> Value {
        let at = format!("{}/{kind}", self.origin);
        json!({
            "issuer": if kind == "entra" { format!("{}/{{tenantid}}/v2.0", self.origin) } else { at.clone() },
            "authorization_endpoint": format!("{at}/authorize"),
            "token_endpoint": format!("{at}/token"),
            "jwks_uri": format!("{at}/keys"),
            "userinfo_endpoint": (kind != "apple").then(|| format!("{at}/userinfo")),
            "token_endpoint_auth_methods_supported":
                if kind == "apple" { vec!["client_secret_post"] } else { vec!["client_secret_post", "client_secret_basic"] },
            "prompt_values_supported": (kind == "oidc").then_some(["none", "login", "select_account"]),
            "authorization_response_iss_parameter_supported": kind == "oidc",
        })
    }

    fn redeem(&self, kind: &str, authorization: &str, form: &Parameters) -> Result<Value, &'static str> {
        let field = |name: &str| form.get(name).map_or("", String::as_str);
        let is_client = match kind {
            "github" => field("client_id") == CLIENT_ID && field("client_secret") == SECRET,
            "apple" => field("client_id") == CLIENT_ID && self.is_apple_secret(field("client_secret")),
            _ => authorization == format!("Basic {}", STANDARD.encode(BASIC)),
        };
        if !is_client {
            return Err("invalid_client");
        }
        let mut state = self.state();
        let (asked, user) = state.codes.remove(field("code")).ok_or("invalid_grant")?;
        let challenge =
            form.get("code_verifier").map(|verifier| URL_SAFE_NO_PAD.encode(Sha256::digest(verifier)));
        if asked.get("code_challenge") != challenge.as_ref() || asked["redirect_uri"] != field("redirect_uri")
        {
            return Err("invalid_grant");
        }
        let access_token = format!("token-{}", unique());
        state.users.insert(access_token.clone(), user.clone());
        if kind == "github" {
            return Ok(json!({"access_token": access_token, "token_type": "bearer"}));
        }
        let issuer = match kind {
            "entra" => format!("{}/{}/v2.0", self.origin, user["tid"].as_str().unwrap()),
            "google" => format!("{}/google", self.origin.strip_prefix("http://").unwrap()),
            _ => format!("{}/{kind}", self.origin),
        };
        let now = self.now_s();
        let mut claims =
            json!({"iss": issuer, "aud": CLIENT_ID, "iat": now, "exp": now + 300, "nonce": asked["nonce"]});
        claims.as_object_mut().unwrap().extend(user.as_object().unwrap().clone());
        let key = JwsKey::new(&state.key.0, Algorithm::Es256, &state.key.1.private).unwrap();
        Ok(
            json!({"access_token": access_token, "token_type": "Bearer", "id_token": key.sign("JWT", &claims).unwrap()}),
        )
    }

    /// Apple accepts a JWT that the team's key has signed, and that expires within six months.
    fn is_apple_secret(&self, secret: &str) -> bool {
        let Ok(claims) = jws::verify::<Value>(secret, Algorithm::Es256, &self.apple_key.public) else {
            return false;
        };
        let left = claims["exp"].as_u64().unwrap().saturating_sub(self.now_s());
        (1..=15_777_000).contains(&left)
            && jws::header(secret).unwrap().kid == "KEY1234567"
            && (claims["iss"] == "TEAM123456" && claims["sub"] == CLIENT_ID)
            && claims["aud"] == format!("{}/apple", self.origin)
    }
}
