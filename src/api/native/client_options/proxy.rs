//! The member `proxy` of a client.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{each, invalid, label, texts};
use crate::domain::openid::Base;
use crate::domain::openid::proxy::{Proxy, ProxyChanges};
use crate::domain::{Label, Lifetime};
use crate::http::problem::Problem;

/// Forward auth for an application behind a reverse proxy. A response has all members.
#[derive(Deserialize, Serialize, ToSchema)]
#[schema(as = ClientProxy)]
#[serde(deny_unknown_fields)]
pub(in crate::api::native) struct ProxyBody {
    /// The origins of the application, such as `https://wiki.example.com`: 1 to 50. `http` is only for loopback hosts.
    origins: Option<Vec<String>>,
    /// Paths that need no sign-in, each with all paths below it: at most 50.
    public_paths: Option<Vec<String>>,
    /// The lifetime of the application's cookie, in seconds: 60 to 2592000, by default 43200.
    session_seconds: Option<u64>,
}

const MAX_SESSION_SECS: u64 = 30 * 86_400;

impl ProxyBody {
    pub(super) fn new(proxy: &Proxy) -> Self {
        Self {
            origins: Some(texts(&proxy.origins)),
            public_paths: Some(texts(&proxy.public_paths)),
            session_seconds: Some(proxy.session.seconds()),
        }
    }

    pub(super) fn changes(self) -> Result<ProxyChanges, Problem> {
        if self.session_seconds.is_some_and(|seconds| !(60..=MAX_SESSION_SECS).contains(&seconds)) {
            return Err(invalid("proxy.session_seconds", &format!("must be 60 to {MAX_SESSION_SECS}")));
        }
        Ok(ProxyChanges {
            origins: self.origins.map(|list| each(&list, "proxy.origins", origin)).transpose()?,
            public_paths: self
                .public_paths
                .map(|list| each(&list, "proxy.public_paths", path))
                .transpose()?,
            session: self.session_seconds.map(Lifetime::from_secs),
        })
    }
}

fn origin(text: &str) -> Result<Label, Problem> {
    Base::parse_url(&text.trim().to_ascii_lowercase()).ok_or_else(|| {
        invalid("proxy.origins", "an origin is `https://host` without a path, or `http` on a loopback host")
    })
}

fn path(text: &str) -> Result<Label, Problem> {
    if !text.starts_with('/') {
        return Err(invalid("proxy.public_paths", "a path begins with `/`"));
    }
    label(text, "proxy.public_paths")
}
