//! Sorts a client's redirect URIs into exact URIs, prefixes, and those that cannot be registered.
//!
//! The server checks each URI again, and skips the whole client for a bad one. So the usual faults are found here.

/// The most entries of a list of a client.
pub(super) const MAX_ENTRIES: usize = 50;
const MAX_BYTES: usize = 2_000;

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Redirects {
    pub(super) exact: Vec<String>,
    pub(super) prefixes: Vec<String>,
    /// Each with the reason.
    pub(super) left_out: Vec<(String, &'static str)>,
}

impl Redirects {
    pub(super) fn sort<'u>(uris: impl Iterator<Item = &'u str>, root: &str) -> Self {
        let mut sorted = Self::default();
        for uri in uris.map(str::trim).filter(|uri| !uri.is_empty()) {
            if let Err(reason) = sorted.add(&absolute(uri, root)) {
                sorted.left_out.push((uri.to_owned(), reason));
            }
        }
        sorted
    }

    fn add(&mut self, uri: &str) -> Result<(), &'static str> {
        let Some(prefix) = uri.strip_suffix('*') else {
            check(uri)?;
            return push(&mut self.exact, uri);
        };
        if after_host(prefix).is_none_or(|path| !path.starts_with('/') || path.contains('?')) {
            return Err(WILDCARD);
        }
        check(prefix)?;
        push(&mut self.prefixes, prefix)?;
        // In Keycloak, `https://app/*` also matches `https://app`.
        push(&mut self.exact, prefix.strip_suffix('/').unwrap_or(prefix))
    }
}

const WILDCARD: &str =
    "a wildcard works only at the end of the path of an https URI. Register the exact URIs";

/// A URI that begins with a slash follows the client's root URL.
pub(super) fn absolute(uri: &str, root: &str) -> String {
    if uri.starts_with('/') && root.len() <= MAX_BYTES {
        format!("{}{uri}", root.trim_end_matches('/'))
    } else {
        uri.to_owned()
    }
}

/// Whether Keycloak accepts any port for a wildcard URI.
pub(super) fn has_any_port(uri: &str) -> bool {
    uri.ends_with('*')
        && ["http://localhost/", "http://127.0.0.1/", "http://[::1]/"]
            .iter()
            .any(|start| uri.starts_with(start))
}

/// Whether the server can send requests to the URL.
pub(super) fn is_https(url: &str) -> bool {
    url.starts_with("https://") && check(url).is_ok()
}

fn push(list: &mut Vec<String>, uri: &str) -> Result<(), &'static str> {
    if list.iter().any(|known| known == uri) {
        return Ok(());
    }
    if list.len() >= MAX_ENTRIES {
        return Err("a client has at most 50");
    }
    list.push(uri.to_owned());
    Ok(())
}

fn check(uri: &str) -> Result<(), &'static str> {
    const INVALID: &str =
        "it is not an absolute URI without a fragment. Register the URI that the application sends";
    if uri.contains('*') {
        return Err(WILDCARD);
    }
    let is_plain = uri.len() <= MAX_BYTES
        && uri.bytes().all(|byte| byte.is_ascii_graphic() && !b"\\\"<>`{}|^#".contains(&byte))
        && !uri.split('/').any(|segment| matches!(segment, "." | ".."));
    let (scheme, rest) = uri.split_once(':').filter(|_| is_plain).ok_or(INVALID)?;
    let authority =
        rest.strip_prefix("//").and_then(|rest| rest.split(['/', '?']).next()).unwrap_or_default();
    let is_valid = match scheme {
        "https" => !authority.is_empty() && !authority.starts_with(':') && !authority.contains('@'),
        "http" if is_loopback(authority) => true,
        "http" => return Err("http is for loopback hosts. Use https, or `allow_http` in a private network"),
        _ => {
            scheme.starts_with(|c: char| c.is_ascii_alphabetic())
                && scheme.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-".contains(&byte))
                && !["http", "https", "file", "chrome-extension", "moz-extension"]
                    .contains(&scheme.to_ascii_lowercase().as_str())
                && (rest.starts_with('/') || (scheme.contains('.') && !rest.is_empty()))
        }
    };
    is_valid.then_some(()).ok_or(INVALID)
}

fn is_loopback(authority: &str) -> bool {
    let is_port = |rest: &str| {
        rest.strip_prefix(':').is_some_and(|port| port.parse::<u16>().is_ok_and(|port| port > 0))
    };
    let mut rests =
        ["localhost", "127.0.0.1", "[::1]"].into_iter().filter_map(|host| authority.strip_prefix(host));
    rests.any(|rest| rest.is_empty() || is_port(rest))
}

/// The path and query of a web URL.
fn after_host(url: &str) -> Option<&str> {
    let rest = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://"))?;
    rest.get(rest.find(['/', '?']).unwrap_or(rest.len())..)
}
