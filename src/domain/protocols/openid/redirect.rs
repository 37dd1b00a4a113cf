//! Redirect URIs: the addresses to which a browser may be sent back.
//!
//! # Why they are compared byte for byte
//! If two programs parse one address differently (`@`, `\`, dot segments, upper case), attackers can steal codes. So
//! nothing is decoded or normalized: an address equals the registered one, or it is refused. Only the port of a loopback
//! address may differ, because command-line tools listen on any free port (RFC 8252 section 7.3).

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{Label, Rejection};

/// A registered address.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct RedirectUri(String);

/// The longest address, in bytes.
const MAX_BYTES: usize = 2_000;

/// Host names of the browser's own machine, as they appear in addresses.
const LOOPBACK: [&str; 3] = ["127.0.0.1", "[::1]", "localhost"];

/// Schemes without a dot that widely used programs register: editors that connect to MCP servers.
const KNOWN_SCHEMES: [&str; 6] = ["claude", "cursor", "vscode", "vscode-insiders", "windsurf", "zed"];

/// Schemes that browsers handle themselves: some run the content of the address, others read it or send it elsewhere. All
/// other schemes are handled by the application that registered them.
const OF_BROWSERS: [&str; 26] = [
    "about",
    "blob",
    "chrome",
    "chrome-extension",
    "content",
    "data",
    "devtools",
    "edge",
    "feed",
    "file",
    "filesystem",
    "ftp",
    "http",
    "https",
    "intent",
    "jar",
    "javascript",
    "mailto",
    "moz-extension",
    "resource",
    "sms",
    "tel",
    "vbscript",
    "view-source",
    "ws",
    "wss",
];

impl RedirectUri {
    /// Checks an address that an application registers itself.
    ///
    /// # Errors
    /// [`Rejection::Invalid`] with the reason.
    pub fn parse(text: &str) -> Result<Self, Rejection> {
        Self::parse_with(text, &[])
    }

    /// The same, for an account that allows additional schemes.
    pub fn parse_with(text: &str, schemes: &[Label]) -> Result<Self, Rejection> {
        Self::checked(text, |scheme, _| {
            is_private_use(scheme)
                || KNOWN_SCHEMES.contains(&scheme)
                || schemes.iter().any(|taken| taken.as_str() == scheme)
        })
    }

    /// Checks an address that an administrator registers. Administrators know the application, so any scheme is allowed
    /// that browsers do not handle themselves.
    pub fn of_administrator(text: &str) -> Result<Self, Rejection> {
        Self::checked(text, |scheme, rest| {
            // Without the slash, `localhost:3000` would be a scheme.
            is_private_use(scheme) || (may_be_of_application(scheme) && rest.starts_with('/'))
        })
    }

    /// The same for a client with `allow_http`: an `http` URI must be valid as an `https` one.
    pub fn with_http(text: &str) -> Result<Self, Rejection> {
        match text.strip_prefix("http://") {
            Some(rest) => Self::parse(&format!("https://{rest}")).map(|_| Self(text.to_owned())),
            None => Self::of_administrator(text),
        }
    }

    fn checked(text: &str, is_of_application: impl Fn(&str, &str) -> bool) -> Result<Self, Rejection> {
        match fault(text, is_of_application) {
            None => Ok(Self(text.to_owned())),
            Some(rule) => Err(Rejection::invalid("redirect_uris", rule)),
        }
    }

    /// Accepts an address from a row or a command. An earlier release has already checked it, and the rules may have
    /// changed.
    fn stored(text: String) -> Result<Self, Rejection> {
        if text.len() > MAX_BYTES || !text.is_ascii() {
            return Err(Rejection::Damaged);
        }
        Ok(Self(text))
    }

    /// The address.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether the address is on the browser's own machine.
    pub fn is_loopback(&self) -> bool {
        loopback(&self.0).is_some()
    }

    /// Whether the address in a request matches this registered one.
    pub fn matches(&self, requested: &str) -> bool {
        if self.0 == requested {
            return true;
        }
        match (loopback(&self.0), loopback(requested)) {
            (Some(registered), Some(requested)) => registered == requested,
            (Some(_) | None, Some(_) | None) => false,
        }
    }
}

/// The host, and the part after the port, of an `http` loopback address. An empty path equals `/`.
pub(super) fn loopback(text: &str) -> Option<(&str, &str)> {
    let rest = text.strip_prefix("http://")?;
    let host = LOOPBACK.into_iter().find(|host| rest.starts_with(host))?;
    let rest = rest.get(host.len()..)?;
    let rest = match rest.strip_prefix(':') {
        Some(port) => {
            let digits = port.bytes().take_while(u8::is_ascii_digit).count();
            let number = port.get(..digits)?;
            number.parse::<u16>().ok().filter(|_| !number.starts_with('0'))?;
            port.get(digits..)?
        }
        None => rest,
    };
    match rest {
        "" => Some((host, "/")),
        _ if rest.starts_with(['/', '?']) => Some((host, rest)),
        _ => None,
    }
}

fn fault(text: &str, is_of_application: impl Fn(&str, &str) -> bool) -> Option<&'static str> {
    if text.is_empty() || text.len() > MAX_BYTES {
        return Some("a redirect URI has 1 to 2000 characters");
    }
    if !text.bytes().all(|byte| byte.is_ascii_graphic())
        || text.contains(['\\', '"', '<', '>', '`', '{', '}', '|', '^'])
    {
        return Some(
            "a redirect URI has no blanks, backslashes or characters outside of ASCII: write them as %XX",
        );
    }
    if text.contains('#') {
        return Some("a redirect URI has no fragment (`#`)");
    }
    let Some((scheme, rest)) = text.split_once(':') else {
        return Some("a redirect URI is absolute: https://app.example.com/callback");
    };
    let path = match scheme {
        "https" => return web_fault(rest),
        "http" if loopback(text).is_some() => rest,
        "http" => return Some("http is for 127.0.0.1, [::1] and localhost only: use https"),
        _ if !rest.is_empty() && is_of_application(scheme, rest) => rest,
        _ => {
            return Some(
                "a redirect URI begins with https://, http://127.0.0.1 or an application's own scheme like com.example.app:/; \
                 administrators can allow more by `redirect_schemes`",
            );
        }
    };
    dots_fault(path)
}

/// Whether it is a private-use scheme: a domain name in reverse order (RFC 8252 section 7.1), which contains a dot.
fn is_private_use(scheme: &str) -> bool {
    scheme.contains('.') && is_scheme(scheme) && !scheme.contains(|c: char| c.is_ascii_uppercase())
}

/// Whether an application can register this scheme: browsers do not handle it themselves.
pub(super) fn may_be_of_application(scheme: &str) -> bool {
    is_scheme(scheme) && !OF_BROWSERS.iter().any(|other| other.eq_ignore_ascii_case(scheme))
}

/// Letters, digits, `-` and `.`, with a letter first (RFC 3986 section 3.1). `+` is not allowed, because any website can
/// register a handler for schemes that begin with `web+`.
fn is_scheme(text: &str) -> bool {
    let is_name = |part: &str| {
        part.starts_with(|c: char| c.is_ascii_alphanumeric())
            && part.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
    };
    text.starts_with(|c: char| c.is_ascii_alphabetic()) && text.split('.').all(is_name)
}

fn web_fault(rest: &str) -> Option<&'static str> {
    let Some(rest) = rest.strip_prefix("//") else { return Some("a redirect URI begins with https://") };
    let (authority, path) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
    if authority.is_empty() || authority.starts_with(':') {
        return Some("a redirect URI names a host");
    }
    if authority.contains('@') {
        return Some("a redirect URI has no user information (`user@`)");
    }
    dots_fault(path)
}

/// Browsers remove such segments and then request another address.
fn dots_fault(path: &str) -> Option<&'static str> {
    let path = path.split('?').next().unwrap_or_default();
    let is_dots = |segment: &str| {
        let plain = segment.to_ascii_lowercase().replace("%2e", ".");
        plain == "." || plain == ".."
    };
    path.split('/').any(is_dots).then_some("a redirect URI has no `.` or `..` in its path")
}

impl fmt::Display for RedirectUri {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl TryFrom<String> for RedirectUri {
    type Error = Rejection;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        Self::stored(text)
    }
}

impl From<RedirectUri> for String {
    fn from(uri: RedirectUri) -> Self {
        uri.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_that_could_lead_elsewhere_is_not_registered() {
        for good in [
            "https://app.example.com/callback",
            "https://app.example.com",
            "https://app.example.com:8443/a/b?c=d&e=%20",
            "http://127.0.0.1/callback",
            "http://localhost:8000",
            "http://[::1]:1/x",
            "com.example.app:/callback",
            "com.example.app://callback",
            "com.7notes.app:/callback",
            "edu.kit.data.oidc-agent:/redirect",
            "cursor://anysphere.cursor-mcp/oauth/callback",
        ] {
            let (alone, vouched) = (RedirectUri::parse(good), RedirectUri::of_administrator(good));
            assert!(alone.is_ok() && vouched.is_ok(), "{good}");
        }
        for known in ["myapp://callback", "myapp:/callback", "msauth.com.example.MyApp://auth"] {
            assert!(RedirectUri::parse(known).is_err(), "{known}");
            assert!(RedirectUri::of_administrator(known).is_ok(), "{known}");
        }
        for bad in [
            "",
            "/callback",
            "app.example.com/callback",
            "https:app.example.com",
            "https://",
            "https:///x",
            "https://:1/",
            "http://app.example.com/callback",
            "http://127.0.0.1.example.com/",
            "http://localhost.example.com/",
            "http://127.0.0.1@example.com/",
            "https://user@example.com/",
            "https://example.com/#a",
            "https://example.com/a/../b",
            "https://example.com/%2e%2E/b",
            "https://example.com/./b",
            "https://example.com\\@evil.example/",
            "https://example.com/a b",
            "https://example.com/ü",
            "https://example.com/\n",
            "HTTPS://example.com/",
            "HTTPS:///example.com/",
            "Http://example.com/",
            "javascript:alert(1)",
            "JavaScript:/alert(1)",
            "javascript://example.com/%0aalert(1)",
            "javascript.:/alert(1)",
            "data:/text/html,x",
            "vbscript:/x",
            "file:///etc/passwd",
            "blob://example.com/1",
            "FileSystem://example.com/1",
            "about:/blank",
            "view-source://example.com/",
            "ftp://example.com/",
            "ws://example.com/",
            "intent://example.com/",
            "web+notes:/callback",
            "localhost:3000/callback",
            "urn:ietf:wg:oauth:2.0:oob",
            "myapp:",
            "myapp:/a/../b",
            "1app:/callback",
            "-app:/callback",
            "com..app:/callback",
            "com.example.app:",
        ] {
            assert!(RedirectUri::parse(bad).is_err() && RedirectUri::of_administrator(bad).is_err(), "{bad}");
        }
        assert!(RedirectUri::parse("COM.example.app:/x").is_err());
        let taken = [Label::parse("myapp").unwrap()];
        assert!(RedirectUri::parse_with("myapp:/callback", &taken).is_ok());
        for other in ["myapp2:/callback", "myapp:", "https://user@example.com/"] {
            assert!(RedirectUri::parse_with(other, &taken).is_err(), "{other}");
        }
        let long = format!("https://example.com/{}", "x".repeat(MAX_BYTES - 20));
        assert!(RedirectUri::parse(&long).is_ok() && RedirectUri::parse(&(long + "x")).is_err());
    }

    #[test]
    fn only_the_port_of_this_machine_is_free() {
        let matches =
            |registered: &str, requested: &str| RedirectUri::parse(registered).unwrap().matches(requested);
        for (registered, requested) in [
            ("https://a.example/cb", "https://a.example/cb"),
            ("http://127.0.0.1/cb", "http://127.0.0.1:49152/cb"),
            ("http://127.0.0.1:3000/cb", "http://127.0.0.1/cb"),
            ("http://localhost", "http://localhost:8080/"),
            ("http://[::1]/cb?x=1", "http://[::1]:9/cb?x=1"),
        ] {
            assert!(matches(registered, requested), "{registered} {requested}");
        }
        let near_misses = [
            "http://127.0.0.1:80/cb/",
            "http://127.0.0.1:80/CB",
            "http://127.0.0.1:80/cb?",
            "http://127.0.0.1:80/cb?a",
            "http://127.0.0.1:80/cb#",
            "http://127.0.0.1:80@evil.example/cb",
            "http://127.0.0.1:80.evil.example/cb",
            "http://127.0.0.1.evil.example/cb",
            "http://127.0.0.1:/cb",
            "http://127.0.0.1:0/cb",
            "http://127.0.0.1:99999/cb",
            "http://127.0.0.1:080/cb",
            "http://127.0.0.1:+80/cb",
            "http://127.0.0.1: 80/cb",
            "http://127.0.0.1:80\\cb",
            "http://127.0.0.1:80/./cb",
            "http://127.0.0.1:80/x/../cb",
            "http://127.0.0.1:80/%63b",
            "http://127.0.0.1:80//cb",
            "http://127.0.0.2:80/cb",
            "http://127.1:80/cb",
            "http://2130706433/cb",
            "http://localhost:80/cb",
            "https://127.0.0.1:80/cb",
            "HTTP://127.0.0.1:80/cb",
            "http:/127.0.0.1:80/cb",
            "http://user@127.0.0.1:80/cb",
            " http://127.0.0.1:80/cb",
            "http://127.0.0.1:80/cb ",
            "",
        ];
        for requested in near_misses {
            assert!(!matches("http://127.0.0.1/cb", requested), "{requested}");
        }
        assert!(!matches("https://a.example/cb", "https://a.example:443/cb"));
        assert!(!matches("https://a.example/cb", "https://a.example/cb/../x"));
    }
}
