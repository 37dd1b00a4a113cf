//! Builds a client from its settings.

use std::sync::Arc;
use std::time::Duration;

use reqwest::Url;

use super::breaker;
use super::nodes::Nodes;
use super::pools::{PoolSettings, Pools};
use super::{Client, Error, LONGEST};

/// The settings of a [`Client`], each with a default.
#[derive(Clone, Debug)]
#[must_use = "a builder does nothing until it builds"]
pub struct Builder {
    nodes: Vec<String>,
    deadline: Duration,
    attempt: Duration,
    connect: Duration,
    idle_per_node: usize,
    breaker: breaker::Limits,
    authorities: Option<Vec<u8>>,
    agent: String,
}

impl Builder {
    pub(super) fn new(nodes: impl IntoIterator<Item = impl Into<String>>) -> Self {
        Self {
            nodes: nodes.into_iter().map(Into::into).collect(),
            deadline: Duration::from_secs(15),
            attempt: Duration::from_millis(5_500),
            connect: Duration::from_secs(1),
            idle_per_node: 64,
            breaker: breaker::Limits { failures: 5, pause: Duration::from_secs(5) },
            authorities: None,
            agent: format!("conclave-client/{}", env!("CARGO_PKG_VERSION")),
        }
    }

    /// The time limit of a call with all its attempts, unless the call sets its own. 15 s by default.
    pub fn deadline(mut self, deadline: Duration) -> Self {
        self.deadline = deadline.min(LONGEST);
        self
    }

    /// The time limit of one attempt. 5.5 s by default: a node answers every request within 5 s, so a node that takes
    /// longer is unreachable.
    pub fn attempt_timeout(mut self, attempt: Duration) -> Self {
        self.attempt = attempt.min(LONGEST);
        self
    }

    /// The time limit for connecting to a node. 1 s by default.
    pub fn connect_timeout(mut self, connect: Duration) -> Self {
        self.connect = connect;
        self
    }

    /// The number of idle connections that are kept to each node. 64 by default.
    pub fn idle_connections(mut self, per_node: usize) -> Self {
        self.idle_per_node = per_node;
        self
    }

    /// The number of failures in a row after which a node gets no requests, and for how long. 5 and 5 s by default. 4xx
    /// answers are not failures.
    pub fn breaker(mut self, failures: u32, pause: Duration) -> Self {
        self.breaker = breaker::Limits { failures: failures.max(1), pause: pause.min(LONGEST) };
        self
    }

    /// Trusts only these certificate authorities (PEM) for `https` nodes. By default, those of the operating system are
    /// trusted, and read at the first request to such a node.
    pub fn trust_only(mut self, pem: impl Into<Vec<u8>>) -> Self {
        self.authorities = Some(pem.into());
        self
    }

    /// The user agent, which the audit log shows.
    pub fn user_agent(mut self, agent: impl Into<String>) -> Self {
        self.agent = agent.into();
        self
    }

    /// Creates the client. Sends no request.
    ///
    /// # Errors
    /// [`Error::Invalid`] without a node, or if an address or a certificate is invalid.
    pub fn build(self) -> Result<Client, Error> {
        let bases = self.nodes.iter().map(|node| base(node)).collect::<Result<Vec<_>, _>>()?;
        if bases.is_empty() {
            return Err(Error::Invalid("a client needs the URL of at least one node".to_owned()));
        }
        let settings =
            PoolSettings { connect: self.connect, idle_per_node: self.idle_per_node, agent: self.agent };
        let pools = Arc::new(Pools::new(settings, self.authorities.as_deref())?);
        let nodes = Arc::new(Nodes::new(bases.len(), self.breaker));
        Ok(Client { pools, bases: bases.into(), nodes, deadline: self.deadline, attempt: self.attempt })
    }
}

/// Returns the address that paths are appended to: without a final slash, query or credentials.
fn base(node: &str) -> Result<String, Error> {
    // What is before an `@` may be a password.
    let shown: String = node.rsplit('@').next().unwrap_or_default().chars().take(80).collect();
    let url = Url::parse(node).map_err(|_| Error::Invalid(format!("invalid node URL: {shown}")))?;
    let is_http = ["http", "https"].contains(&url.scheme()) && url.has_host();
    let is_plain = url.username().is_empty() && url.password().is_none();
    if !is_http || !is_plain || url.query().is_some() || url.fragment().is_some() {
        // Not quoted, because it may contain a password.
        return Err(Error::Invalid(
            "a node URL must be http://host:port or https://host:port, without a path".to_owned(),
        ));
    }
    Ok(url.as_str().trim_end_matches('/').to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_http_without_credentials() {
        assert_eq!(base("http://127.0.0.1:8080/").unwrap(), "http://127.0.0.1:8080");
        assert_eq!(base("https://iam.example.com/inner/").unwrap(), "https://iam.example.com/inner");
        for bad in [
            "",
            "127.0.0.1:8080",
            "ftp://a",
            "http://u:hunter2@a",
            "http://u:hunter2@a:b",
            "http://a?b",
            "http://a#b",
        ] {
            let error = base(bad).unwrap_err().to_string();
            assert!(!error.contains("hunter2"), "{error}");
        }
        assert!(Client::builder(Vec::<String>::new()).build().is_err());
        for pem in ["-----BEGIN CERTIFICATE-----\nx", "no certificate", ""] {
            assert!(Client::builder(["https://a"]).trust_only(pem).build().is_err(), "{pem}");
        }
    }
}
