//! The member `proxy` of a client.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{each, invalid, label, texts};
use crate::domain::openid::options::{ClientOption, Options};
use crate::domain::openid::proxy::{Proxy, ProxyChanges, parse_origin};
use crate::domain::{Label, Lifetime, Read, level};
use crate::http::path::is_canonical;
use crate::http::problem::Problem;

/// Forward auth for an application behind a reverse proxy. A response has all members, but the two flags only if they are true.
#[derive(Deserialize, Serialize, ToSchema)]
#[schema(as = ClientProxy)]
#[serde(deny_unknown_fields)]
pub(in crate::native) struct ProxyBody {
    /// The origins of the application, such as `https://wiki.example.com`: 1 to 50. `http` is only for loopback hosts.
    origins: Option<Vec<String>>,
    /// Paths that need no sign-in, each with all paths below it: at most 50.
    public_paths: Option<Vec<String>>,
    /// The lifetime of the application's cookie, in seconds: 60 to 2592000, by default 43200.
    session_seconds: Option<u64>,
    /// Whether CORS preflight requests reach the application without a sign-in, and without an identity. Default: false.
    #[serde(skip_serializing_if = "Option::is_none")]
    allow_preflight: Option<bool>,
    /// Whether access policies judge the IP address of each request, and not only that of the sign-in. The proxy must overwrite
    /// `X-Forwarded-For`, and be in `trusted_proxies`. Default: false.
    #[serde(skip_serializing_if = "Option::is_none")]
    sends_address: Option<bool>,
}

const MAX_SESSION_SECS: u64 = 30 * 86_400;

impl ProxyBody {
    pub(super) fn new(proxy: &Proxy, options: &Options) -> Self {
        Self {
            origins: Some(texts(&proxy.origins)),
            public_paths: Some(texts(&proxy.public_paths)),
            session_seconds: Some(proxy.session.seconds()),
            allow_preflight: options.allows_preflights.then_some(true),
            sends_address: options.sends_address.then_some(true),
        }
    }

    /// During a rolling upgrade, a request with the default must not wait for the new level.
    pub(super) fn flag_options(&self, rows: &dyn Read) -> Result<[Option<ClientOption>; 2], Problem> {
        let current = level::of(rows)?;
        let preflight = self.allow_preflight.filter(|allows| *allows || current >= level::GUARDS);
        let address = self.sends_address.filter(|sends| *sends || current >= level::ACCESS_POLICIES);
        Ok([preflight.map(ClientOption::AllowsPreflights), address.map(ClientOption::SendsAddress)])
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
    parse_origin(text).ok_or_else(|| {
        invalid(
            "proxy.origins",
            "an origin is `https://host` without a path or wildcard, or `http` on a loopback host",
        )
    })
}

fn path(text: &str) -> Result<Label, Problem> {
    let path = text.strip_suffix('/').unwrap_or(text);
    let is_plain = path.bytes().all(|byte| byte.is_ascii_graphic() && !b"?#*".contains(&byte));
    if path.is_empty() || !is_plain || !is_canonical(text) {
        let rule = "a path has the form `/docs/public`: at least one segment, percent-encoded, without a query, wildcard or \
                    dot segment";
        return Err(invalid("proxy.public_paths", rule));
    }
    label(path, "proxy.public_paths")
}
