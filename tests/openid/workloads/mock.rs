//! The OIDC issuer of a platform, on loopback.
//!
//! Paths and claims follow <https://docs.github.com/actions/reference/security/oidc> and
//! <https://docs.gitlab.com/ci/secrets/id_token_authentication>. Those of Kubernetes are what `kube-apiserver` 1.34 sends.

use std::convert::Infallible;
use std::future::ready;
use std::sync::{Arc, Mutex, MutexGuard};

use bytes::Bytes;
use conclave::clock::{Clock, SystemClock};
use http_body_util::Full;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use jsonwebtoken::Header;
use serde_json::{Value, json};
use support::harness::unique;
use support::proofs::Key;
use tokio::net::TcpListener;

use super::with;

const DISCOVERY_PATH: &str = "/.well-known/openid-configuration";

pub(super) struct Platform {
    label: &'static str,
    keys_path: &'static str,
    /// The keys are sent only to a request that accepts this type.
    keys_type: &'static str,
    /// The claims of the usual job.
    job: fn() -> Value,
    /// The claims of a credential that trusts this job.
    trusted: fn() -> Value,
}

pub(super) static GITHUB: Platform = Platform {
    label: "GitHub",
    keys_path: "/.well-known/jwks",
    keys_type: "application/json",
    job: || {
        json!({
            "sub": "repo:fernway/iam:ref:refs/heads/main", "repository": "fernway/iam", "repository_id": "456789",
            "repository_owner": "fernway", "repository_owner_id": "123456", "ref": "refs/heads/main",
            "ref_type": "branch", "event_name": "push",
        })
    },
    trusted: || json!({"repository_id": "456789", "ref": ["refs/heads/main", "refs/tags/*"]}),
};

pub(super) static GITLAB: Platform = Platform {
    label: "GitLab",
    keys_path: "/oauth/discovery/keys",
    keys_type: "application/json",
    job: || {
        json!({
            "sub": "project_path:fernway/iam:ref_type:branch:ref:main", "namespace_id": "72", "project_id": "20",
            "project_path": "fernway/iam", "ref": "main", "ref_type": "branch", "ref_path": "refs/heads/main",
            "ref_protected": "true", "runner_id": 1,
        })
    },
    trusted: || json!({"project_id": "20", "ref_protected": "true", "runner_id": "1"}),
};

pub(super) static KUBERNETES: Platform = Platform {
    label: "Kubernetes",
    keys_path: "/openid/v1/jwks",
    keys_type: "application/jwk-set+json",
    job: || {
        json!({
            "sub": "system:serviceaccount:iam:deploy",
            "kubernetes.io": {"namespace": "iam", "serviceaccount": {"name": "deploy"}},
        })
    },
    trusted: || json!({"/kubernetes.io/namespace": "iam", "/kubernetes.io/serviceaccount/name": "deploy"}),
};

#[derive(Clone)]
pub(super) struct Issuer {
    pub(super) url: String,
    platform: &'static Platform,
    state: Arc<Mutex<State>>,
}

pub(super) struct State {
    key_id: String,
    key: Key,
    /// What discovery names.
    pub(super) jwks_uri: String,
    /// Each response is 500.
    pub(super) is_down: bool,
    /// The paths of all requests.
    pub(super) seen: Vec<String>,
}

pub(super) fn now_s() -> u64 {
    SystemClock.now().0 / 1_000
}

pub(super) fn sign(key: &Key, key_id: Option<&str>, claims: &Value) -> String {
    let mut header = Header::new(key.algorithm);
    header.kid = key_id.map(str::to_owned);
    jsonwebtoken::encode(&header, claims, &key.private).unwrap()
}

impl Issuer {
    pub(super) async fn start(platform: &'static Platform) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let state = State {
            key_id: format!("key-{}", unique()),
            key: Key::of("RS256"),
            jwks_uri: format!("{url}{}", platform.keys_path),
            is_down: false,
            seen: Vec::new(),
        };
        let issuer = Self { url, platform, state: Arc::new(Mutex::new(state)) };

        let server = issuer.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let server = server.clone();
                let service = service_fn(move |request: Request<Incoming>| {
                    ready(Ok::<_, Infallible>(server.respond(&request)))
                });
                tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service));
            }
        });
        issuer
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    pub(super) fn key_id(&self) -> String {
        self.state().key_id.clone()
    }

    pub(super) fn jwks_uri(&self) -> String {
        self.state().jwks_uri.clone()
    }

    pub(super) fn count_requests(&self) -> usize {
        self.state().seen.len()
    }

    pub(super) fn rotate_key(&self) {
        let mut state = self.state();
        state.key_id = format!("key-{}", unique());
        state.key = Key::of("RS256");
    }

    pub(super) fn jwks(&self) -> Value {
        let state = self.state();
        let key = with(state.key.jwk.clone(), &json!({"kid": state.key_id, "alg": "RS256", "use": "sig"}));
        json!({"keys": [key]})
    }

    /// A credential that trusts the usual job, with keys from discovery.
    pub(super) fn credential(&self) -> Value {
        let claims = (self.platform.trusted)();
        json!({"label": self.platform.label, "issuer": self.url, "claims": claims})
    }

    pub(super) fn inline_credential(&self) -> Value {
        with(self.credential(), &json!({"jwks": self.jwks()}))
    }

    pub(super) fn claims(&self, audience: &str) -> Value {
        let now = now_s();
        let standard = json!({
            "iss": self.url, "aud": audience, "iat": now, "nbf": now - 5, "exp": now + 300,
            "jti": format!("token-{}", unique()),
        });
        with((self.platform.job)(), &standard)
    }

    pub(super) fn issue(&self, audience: &str) -> String {
        self.issue_with(audience, &json!({}))
    }

    pub(super) fn issue_with(&self, audience: &str, changes: &Value) -> String {
        let claims = with(self.claims(audience), changes);
        let state = self.state();
        sign(&state.key, Some(&state.key_id), &claims)
    }

    fn respond(&self, request: &Request<Incoming>) -> Response<Full<Bytes>> {
        let path = request.uri().path();
        let accepted = request.headers().get("accept").map_or("*/*", |value| value.to_str().unwrap());
        self.state().seen.push(path.to_owned());
        let is_down = self.state().is_down;

        let (status, document) = if is_down {
            (500_u16, Value::Null)
        } else if path == DISCOVERY_PATH {
            // Without `authorization_endpoint`, which an issuer for workloads lacks.
            (
                200,
                json!({"issuer": self.url, "jwks_uri": self.jwks_uri(), "response_types_supported": ["id_token"]}),
            )
        } else if path != self.platform.keys_path {
            (404, Value::Null)
        } else if accepted.contains(self.platform.keys_type) || accepted.contains("*/*") {
            (200, self.jwks())
        } else {
            (406, Value::Null)
        };
        Response::builder().status(status).body(Full::from(document.to_string())).unwrap()
    }
}
