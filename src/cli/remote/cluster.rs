//! The URLs of a cluster, and how they are trusted.

use std::net::IpAddr;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use conclave_client::Client;
use hyper::Uri;
use serde::{Deserialize, Serialize};

use crate::BadInput;
use crate::config::text;

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Cluster {
    pub(crate) urls: Vec<String>,
    ca_file: Option<PathBuf>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    allow_http: bool,
}

#[derive(Debug, Args)]
pub(crate) struct TrustArgs {
    /// Trust only the certificate authorities in this PEM file [default: those of the operating system].
    #[arg(long, global = true, value_name = "FILE")]
    ca_file: Option<PathBuf>,
    /// Allow plain HTTP to other machines. Credentials and data are then sent unencrypted.
    #[arg(long, global = true)]
    allow_http: bool,
}

/// The library's default is for a data center.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

impl Cluster {
    /// Parses URLs with commas or spaces between them.
    pub(crate) fn parse(list: &str) -> Result<Self, BadInput> {
        let urls = list.split([',', ' ']).filter(|url| !url.is_empty());
        let urls: Vec<String> = urls.map(|url| url.trim_end_matches('/').to_owned()).collect();
        if urls.is_empty()
            || !urls.iter().all(|url| url.starts_with("https://") || url.starts_with("http://"))
        {
            return Err(BadInput("a cluster URL begins with https:// or http://".to_owned()));
        }
        Ok(Self { urls, ca_file: None, allow_http: false })
    }

    pub(crate) fn trusting(self, args: &TrustArgs) -> Self {
        // A context is used from other directories too.
        let ca_file = args.ca_file.clone().map(|file| std::path::absolute(&file).unwrap_or(file));
        Self {
            ca_file: ca_file.or(self.ca_file),
            allow_http: args.allow_http || self.allow_http,
            urls: self.urls,
        }
    }

    pub(crate) fn includes(&self, other: &Self) -> bool {
        other.urls.iter().all(|url| self.urls.contains(url))
    }

    /// The host and port of the first URL.
    pub(crate) fn host(&self) -> &str {
        self.urls.first().and_then(|url| url.split('/').nth(2)).unwrap_or_default()
    }

    pub(crate) fn client(&self) -> Result<Client, BadInput> {
        let agent = concat!("conclave-cli/", env!("CARGO_PKG_VERSION"));
        let mut builder = Client::builder(&self.urls).user_agent(agent).connect_timeout(CONNECT_TIMEOUT);
        if let Some(file) = &self.ca_file {
            let pem = text::read_pem(file).map_err(|error| BadInput::unreadable(file, &error))?;
            if !pem.contains("-----BEGIN CERTIFICATE-----") {
                return Err(BadInput(format!("{} has no certificate in PEM format", file.display())));
            }
            builder = builder.trust_only(pem.as_bytes());
        }
        let client = builder.build().map_err(|error| BadInput(error.to_string()))?;
        match self.urls.iter().find(|url| !self.allow_http && !is_private(url)) {
            Some(url) => Err(BadInput(format!("{url} is not encrypted: use https, or pass --allow-http"))),
            None => Ok(client),
        }
    }
}

/// Whether requests to the URL are encrypted, or stay on this machine.
fn is_private(url: &str) -> bool {
    let Ok(url) = url.parse::<Uri>() else { return false };
    let host = url.host().unwrap_or_default().trim_matches(['[', ']']);
    url.scheme_str() == Some("https")
        || host.eq_ignore_ascii_case("localhost")
        || host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plain_http_is_only_for_this_machine() {
        for url in
            ["https://id.example.com", "http://localhost:8080", "http://127.0.0.2", "http://[::1]:8080/"]
        {
            assert!(is_private(url), "{url}");
        }
        for url in
            ["http://id.example.com", "http://localhost.example.com", "http://192.0.2.1", "127.0.0.1.example"]
        {
            assert!(!is_private(url), "{url}");
        }
    }
}
