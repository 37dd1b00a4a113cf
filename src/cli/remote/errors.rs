//! Describes the errors of the client library to people.

use conclave_client::Error;
use conclave_client::native::Account;

use crate::terminal::printable;

pub(super) fn describe(account: &Account, error: &Error) -> String {
    // After a failure, the client's current node is already the next one.
    let (url, urls) = (account.client().current_node(), account.client().node_urls().join(", "));
    let text = match error {
        Error::Invalid(problem) => problem.clone(),
        Error::Refused(refusal) => match (refusal.status, refusal.code.as_str()) {
            (401, "invalid_token") => {
                format!("the access token has expired, or is not valid for the account {}", account.id())
            }
            (403, "denied_by_policy") => format!("{} {DENIED_BY_POLICY}", refusal.detail),
            (404, "http_404") => format!("{url} is not the URL of a Conclave cluster"),
            (404, "route_not_found") => {
                format!("{url} does not support this request: check the URL, or upgrade the cluster")
            }
            _ => refusal.detail.clone(),
        },
        Error::NotNow { reason, .. } => reason.detail.clone(),
        Error::Fault(refusal) => {
            let id = refusal.request_id.as_deref().unwrap_or("unknown");
            format!("the cluster at {urls} has failed: {} (request ID: {id})", refusal.detail)
        }
        Error::Transport { reason, .. } => match tls_problem(reason) {
            Some(problem) => format!("no secure connection to {urls}: {problem}"),
            None => format!("no response from {urls}: {reason}"),
        },
        Error::BadAnswer { .. } => format!("{error}; is {url} the URL of a Conclave cluster?"),
    };
    printable(&text)
}

/// Says how the user of a context gets the sign-in that a request requires.
pub(super) fn describe_step_up(context: &str, error: &Error) -> String {
    let command = format!("run `conclave login --step-up --context {context}`");
    let required = if let Error::Refused(refusal) = error { refusal.members.get("acr_values") } else { None };

    // The CLI gets the assurance of the browser that approves it, and the console asks that browser for the factor.
    let factor = match required.and_then(serde_json::Value::as_str) {
        Some("phr") => "a passkey",
        Some(_) => "MFA",
        None => return format!("this requires a recent sign-in: {command}"),
    };
    format!(
        "an access policy requires a sign-in with {factor}: open the console in your browser, then {command}"
    )
}

/// The client library passes on only the text of a TLS error.
fn tls_problem(reason: &str) -> Option<&str> {
    let known = TLS_PROBLEMS.into_iter().find(|(text, _)| reason.contains(text)).map(|(_, problem)| problem);
    known.or_else(|| Some(reason.split_once("invalid peer certificate: ")?.1))
}

const DENIED_BY_POLICY: &str = "Connect from an allowed network, such as your VPN. \
    If all administrators are locked out, run `conclave account suspend-policies` on a node";

const UNTRUSTED: &str =
    "the certificate is not signed by a trusted authority: pass the authority's certificate with --ca-file";

const TLS_PROBLEMS: [(&str, &str); 5] = [
    ("UnknownIssuer", UNTRUSTED),
    ("BadSignature", UNTRUSTED),
    ("CaUsedAsEndEntity", "the server presents the certificate of an authority: it needs one with CA:FALSE"),
    ("No CA certificates", "this system has no certificate authorities: install them, or pass --ca-file"),
    ("received corrupt message", "the port does not speak TLS: check the URL"),
];
