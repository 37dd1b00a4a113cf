//! The errors of calls.

use std::fmt;
use std::time::Duration;

use serde_json::{Map, Value};

use super::transport::Raw;

/// Why a call has failed.
///
/// Its text never contains a token, a password or an address with a name in it.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Error {
    /// The cluster refuses the request, and would refuse it again (4xx).
    #[error("refused: {0}")]
    Refused(Box<Refusal>),
    /// A temporary failure that lasted until the deadline: no leader, an overloaded cluster or too many requests (429,
    /// 502, 503, 504).
    #[error("unavailable: {reason}")]
    NotNow {
        /// The answer of the last node.
        reason: Box<Refusal>,
        /// Whether one of the attempts may have been carried out.
        outcome_unknown: bool,
    },
    /// No node answered before the deadline, or the TLS handshake failed with all of them.
    #[error("no response: {reason}")]
    Transport {
        /// The error of the last attempt.
        reason: String,
        /// Whether one of the attempts may have been carried out.
        outcome_unknown: bool,
    },
    /// The node failed to handle the request (500) or does not support it (501). The log of that node shows the cause
    /// under the request id. It is unknown whether anything was changed.
    #[error("the node failed: {0}")]
    Fault(Box<Refusal>),
    /// The answer is not one of this API: the address belongs to another program.
    #[error("unexpected response with status {status}: {reason}")]
    BadAnswer {
        /// Its HTTP status.
        status: u16,
        /// The problem. Does not quote the answer.
        reason: String,
    },
    /// The request is invalid, so nothing was sent.
    #[error("not sent: {0}")]
    Invalid(String),
}

/// An error answer (RFC 9457 on the native API).
#[derive(Clone)]
pub struct Refusal {
    /// HTTP status.
    pub status: u16,
    /// A stable code for programs, such as `email_taken`; `http_404` and similar if the answer contains no code.
    pub code: String,
    /// One sentence for people.
    pub detail: String,
    /// Identifies the request in the log of the node that answered.
    pub request_id: Option<String>,
    /// When the node suggests trying again.
    pub retry_after: Option<Duration>,
    /// All members of the body, such as `field`, `permission` or `revision`.
    pub members: Map<String, Value>,
}

impl fmt::Debug for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The flow proves that the password was right.
        let members: Vec<_> = self.members.iter().filter(|(name, _)| *name != "flow").collect();
        f.debug_struct("Refusal")
            .field("status", &self.status)
            .field("code", &self.code)
            .field("detail", &self.detail)
            .field("request_id", &self.request_id)
            .field("retry_after", &self.retry_after)
            .field("members", &members)
            .finish()
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}: {}", self.status, self.code, self.detail)
    }
}

impl Refusal {
    /// Reads an answer that is not a success. If it is neither JSON nor a node's plain text, only its status is used: the
    /// page of a proxy does not belong in a log.
    pub(super) fn read(raw: &Raw) -> Self {
        let status = raw.status.as_u16();
        let members = match serde_json::from_slice(&raw.body) {
            Ok(Value::Object(members)) => members,
            Ok(_) | Err(_) => Map::new(),
        };
        let text = |names: &[&str]| names.iter().find_map(|name| members.get(*name)?.as_str());
        // `/api` uses `message` and `reason`, like RODMENA `auth`.
        let detail = text(&["detail", "message", "hint", "reason", "error_description"]);
        let plain = read_plain_text(raw);
        let detail =
            detail.or(plain).or_else(|| raw.status.canonical_reason()).unwrap_or_default().to_owned();
        let code = text(&["code", "reason", "error"]).or_else(|| plain.and(read_challenge(raw)));
        let code = code.map_or_else(|| format!("http_{status}"), str::to_owned);
        let request_id = text(&["request_id"]).or_else(|| raw.header("x-request-id")).map(str::to_owned);
        let seconds = raw.header("retry-after").and_then(|text| text.parse::<u32>().ok());
        let retry_after = seconds.map(|seconds| Duration::from_secs(seconds.into()));
        Self { status, code, detail, request_id, retry_after, members }
    }

    /// Whether the request may have been carried out. Only an answer of a node can exclude it: 429, or a 503 with a
    /// code. An answer without a code, as from a proxy, leaves it open.
    pub(super) fn is_outcome_unknown(&self) -> bool {
        match self.member("outcome_unknown").and_then(Value::as_bool) {
            Some(unknown) => unknown,
            None if self.status == 429 => false,
            None => !self.member("code").is_some_and(Value::is_string),
        }
    }

    /// Returns a member of the body; in answers of `/api`, some are in `details`.
    fn member(&self, name: &str) -> Option<&Value> {
        let within = self.members.get("details").and_then(|details| details.get(name));
        within.or_else(|| self.members.get(name))
    }
}

/// The errors of the AuthZEN API are one line of text. A node's response has a request ID.
fn read_plain_text(raw: &Raw) -> Option<&str> {
    let is_of_node =
        raw.header("content-type")?.starts_with("text/plain") && raw.header("x-request-id").is_some();
    let text = std::str::from_utf8(&raw.body).ok()?.trim();
    (is_of_node && (1..=1000).contains(&text.len()) && !text.contains(char::is_control)).then_some(text)
}

/// The `error` in `WWW-Authenticate` (RFC 6750), such as `invalid_token`.
fn read_challenge(raw: &Raw) -> Option<&str> {
    raw.header("www-authenticate")?.split_once("error=\"")?.1.split('"').next()
}

impl Error {
    /// The stable code of an error answer.
    #[must_use]
    pub fn code(&self) -> Option<&str> {
        self.refusal().map(|refusal| refusal.code.as_str())
    }

    /// The HTTP status of the answer, if there was one.
    #[must_use]
    pub fn status(&self) -> Option<u16> {
        match self {
            Self::BadAnswer { status, .. } => Some(*status),
            Self::Refused(_)
            | Self::NotNow { .. }
            | Self::Fault(_)
            | Self::Transport { .. }
            | Self::Invalid(_) => self.refusal().map(|refusal| refusal.status),
        }
    }

    /// The error answer of the cluster, if there was one.
    #[must_use]
    pub fn refusal(&self) -> Option<&Refusal> {
        match self {
            Self::Refused(refusal) | Self::NotNow { reason: refusal, .. } | Self::Fault(refusal) => {
                Some(refusal)
            }
            Self::Transport { .. } | Self::BadAnswer { .. } | Self::Invalid(_) => None,
        }
    }

    /// Whether the same call may succeed later. If [`Error::is_outcome_unknown`], repeat it with the same idempotency
    /// key.
    #[must_use]
    pub fn is_retryable(&self) -> bool {
        match self {
            Self::NotNow { .. } | Self::Transport { .. } => true,
            Self::Refused(_) | Self::Fault(_) | Self::BadAnswer { .. } | Self::Invalid(_) => false,
        }
    }

    /// Whether the request may have been carried out although no answer confirms it.
    #[must_use]
    pub fn is_outcome_unknown(&self) -> bool {
        match self {
            Self::NotNow { outcome_unknown, .. } | Self::Transport { outcome_unknown, .. } => {
                *outcome_unknown
            }
            Self::Fault(_) | Self::BadAnswer { .. } => true,
            Self::Refused(_) | Self::Invalid(_) => false,
        }
    }
}
