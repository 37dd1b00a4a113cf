//! Passkeys on the pages: the data that the script needs to ask the browser for a passkey, and the response.

use serde::Deserialize;
use serde_json::{Value, json};
use warp::http::header::USER_AGENT;
use warp::http::{HeaderMap, StatusCode};

use super::enrolment::NEW_FACTOR;
use super::issuer_urls;
use super::texts::fill;
use super::visit::{Visit, host_of};
use crate::app::passkeys::PasskeyRequest;
use crate::call::Call;
use crate::http::json::reply;
use crate::http::problem::Problem;
use crate::replica::{Consistency, MAX_STALENESS};
use crate::{Answer, Api};

/// A page at the address of the cluster, for browsers that have opened it at another address: passkeys do not work there.
pub(super) struct Elsewhere {
    pub(super) address: String,
    pub(super) text: String,
}

/// This page, if passkeys are available at all.
pub(super) fn elsewhere(visit: &Visit<'_>, address: String) -> Option<Elsewhere> {
    let text = fill(visit.texts.passkeys_at, &[("host", host_of(&address))]);
    visit.api.app.has_passkeys(&visit.view).then_some(Elsewhere { address, text })
}

#[derive(Deserialize)]
struct SignInFlow {
    /// The sign-in whose password was right.
    flow: Option<String>,
    /// The next step of the sign-in: see [`super::factor`].
    ways: Option<String>,
    /// The link of a new user.
    t: Option<String>,
}

#[derive(Deserialize)]
struct New {
    kind: Option<String>,
}

/// Whether the browser creates a security key instead of a passkey.
pub(super) fn is_security_key(call: &Call) -> Result<bool, Problem> {
    let (New { kind }, _) = call.form_with_resources()?;
    Ok(kind.as_deref() == Some("security_key"))
}

/// The data that the script needs to ask the browser for a passkey.
pub(super) async fn request(api: &Api, call: &Call, account: &str) -> Answer {
    let (_, account, _) = issuer_urls(api, call, account, Consistency::Bounded(MAX_STALENESS)).await?;
    let ((SignInFlow { flow, ways, t: link }, _), deadline) =
        (call.form_with_resources()?, call.context.deadline);
    let request = match (link, flow.as_deref()) {
        (Some(link), _) => api.app.request_passkey_for_link(account, &link, &call.request_once()).await?,
        (None, Some(flow)) if ways.as_deref() == Some(NEW_FACTOR) => {
            api.app.first_passkey(account, flow, is_security_key(call)?, deadline).await?
        }
        (None, flow) => api.app.passkey_request(account, flow, deadline).await?,
    };
    Ok(reply(StatusCode::OK, &for_script(&request)))
}

/// A request in the format of the script.
pub(super) fn for_script(PasskeyRequest { flow, public_key }: &PasskeyRequest) -> Value {
    json!({"flow": flow, "publicKey": public_key})
}

#[derive(Deserialize)]
struct Answered {
    passkey_flow: Option<String>,
    credential: Option<String>,
}

/// The response of a passkey and the request that it belongs to, if the script has added them to a form. Invalid JSON
/// becomes `null`, and is refused like any other wrong response.
pub(super) fn answer(call: &Call) -> Result<Option<(String, Value)>, Problem> {
    let (Answered { passkey_flow, credential }, _) = call.form_with_resources()?;
    let answer = passkey_flow.zip(credential);
    Ok(answer.map(|(flow, credential)| (flow, serde_json::from_str(&credential).unwrap_or_default())))
}

/// The name of a new passkey or security key that the user has not named: a passkey gets the name of the browser.
pub(super) fn default_name(visit: &Visit<'_>, is_security_key: bool) -> String {
    if is_security_key {
        return visit.texts.security_key.to_owned();
    }
    let name = suggested_name(visit.call.headers());
    if name.is_empty() { visit.texts.passkey.to_owned() } else { name }
}

/// The marks of browsers in `User-Agent`, and their names. Many browsers also name others, so the first match counts.
const BROWSERS: [(&str, &str); 9] = [
    ("Edg", "Edge"),
    ("OPR/", "Opera"),
    ("SamsungBrowser/", "Samsung Internet"),
    ("Firefox/", "Firefox"),
    ("FxiOS/", "Firefox"),
    ("CriOS/", "Chrome"),
    ("Chromium/", "Chromium"),
    ("Chrome/", "Chrome"),
    ("Safari/", "Safari"),
];
const SYSTEMS: [(&str, &str); 7] = [
    ("iPhone", "iPhone"),
    ("iPad", "iPad"),
    ("Android", "Android"),
    ("Windows", "Windows"),
    ("Macintosh", "Mac"),
    ("CrOS", "ChromeOS"),
    ("Linux", "Linux"),
];

/// A name for a passkey that this browser creates, such as `Firefox, Windows`; empty if the browser is unknown.
pub fn suggested_name(headers: &HeaderMap) -> String {
    let agent = headers.get(USER_AGENT).and_then(|agent| agent.to_str().ok()).unwrap_or_default();
    let named = |names: &[(&str, &'static str)]| {
        names.iter().find(|(mark, _)| agent.contains(mark)).map(|(_, name)| *name)
    };
    let parts: Vec<&str> = named(&BROWSERS).into_iter().chain(named(&SYSTEMS)).collect();
    parts.join(", ")
}

#[cfg(test)]
mod tests {
    use warp::http::HeaderValue;

    use super::*;

    #[test]
    fn a_passkey_is_called_after_its_browser() {
        for (agent, name) in [
            ("Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0", "Firefox, Linux"),
            (
                "Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 \
                 Safari/537.36 Edg/140.0.0.0",
                "Edge, Windows",
            ),
            (
                "Mozilla/5.0 (iPhone; CPU iPhone OS 18_5 like Mac OS X) AppleWebKit/605.1.15 (KHTML, like Gecko) \
                 Version/18.5 Mobile/15E148 Safari/604.1",
                "Safari, iPhone",
            ),
            (
                "Mozilla/5.0 (Linux; Android 10; K) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Mobile \
                 Safari/537.36",
                "Chrome, Android",
            ),
            ("curl/8.5.0", ""),
        ] {
            let headers = HeaderMap::from_iter([(USER_AGENT, HeaderValue::from_static(agent))]);
            assert_eq!(suggested_name(&headers), name);
        }
        assert_eq!(suggested_name(&HeaderMap::new()), "");
    }
}
