//! The base URL of an application's SCIM API.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::Rejection;
use crate::webhook::WebhookUrl;

/// A URL as for webhooks, without a query. It has one spelling, because another URL forgets all links.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ProvisioningUrl(String);

impl ProvisioningUrl {
    /// Checks a URL. The result has a lowercase scheme and host, no default port and no final slash.
    pub fn parse(text: &str) -> Result<Self, Rejection> {
        let text = text.trim();
        if text.contains('?') {
            return Err(Rejection::invalid("url", "a SCIM base URL has no query (`?`)"));
        }

        let (scheme, rest) = text.split_once("://").unwrap_or(("", text));
        let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
        let origin = format!("{scheme}://{authority}").to_ascii_lowercase();
        WebhookUrl::parse(&format!("{origin}{path}"))?;

        let default_port = if origin.starts_with("https:") { ":443" } else { ":80" };
        let origin = origin.strip_suffix(default_port).unwrap_or(&origin);
        Ok(Self(format!("{origin}{}", path.trim_end_matches('/'))))
    }

    /// The URL, to which `/Users` or `/Groups` can be appended.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Its host, with the port if it names one.
    pub fn host(&self) -> &str {
        self.0.split('/').nth(2).unwrap_or_default()
    }
}

impl fmt::Display for ProvisioningUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spellings_of_one_url_are_equal() {
        for text in ["https://scim.example.com/V2", " HTTPS://SCIM.Example.com:443/V2/\n"] {
            let url = ProvisioningUrl::parse(text).unwrap();
            assert_eq!((url.as_str(), url.host()), ("https://scim.example.com/V2", "scim.example.com"));
        }
        assert_eq!(
            ProvisioningUrl::parse("http://localhost:8080/").unwrap().as_str(),
            "http://localhost:8080"
        );
    }

    #[test]
    fn a_url_has_no_credentials_query_or_fragment() {
        for text in [
            "scim.example.com/v2",
            "http://scim.example.com/v2",
            "https://user:s3cret@scim.example.com/v2",
            "https://scim.example.com/v2?token=s3cret",
            "https://scim.example.com/v2#s3cret",
        ] {
            assert!(!ProvisioningUrl::parse(text).unwrap_err().to_string().contains("s3cret"), "{text}");
        }
    }
}
