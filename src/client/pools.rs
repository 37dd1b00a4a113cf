//! The connection pools of a client, and the certificate authorities that they trust.
//!
//! # Why two pools
//! Reading the authorities of the operating system takes longer than a request, and fails in a container without any. So it
//! waits for the first request to an `https` node, whose pool is separate.

use std::sync::OnceLock;
use std::time::Duration;

use reqwest::Certificate;

use super::Error;
use super::transport::{Lost, of_reqwest};

pub(super) struct Pools {
    settings: PoolSettings,
    /// Trusts only the caller's own authorities, if there are any.
    own: reqwest::Client,
    /// `None` if the caller has its own authorities.
    system: Option<OnceLock<reqwest::Client>>,
}

#[derive(Clone, Debug)]
pub(super) struct PoolSettings {
    pub(super) connect: Duration,
    pub(super) idle_per_node: usize,
    pub(super) agent: String,
}

impl Pools {
    pub(super) fn new(settings: PoolSettings, authorities: Option<&[u8]>) -> Result<Self, Error> {
        let trusted = authorities.map(certificates).transpose()?.unwrap_or_default();
        let own = settings.builder().tls_certs_only(trusted).build();
        let own = own.map_err(|error| Error::Invalid(of_reqwest(error).reason))?;
        Ok(Self { settings, own, system: authorities.is_none().then(OnceLock::new) })
    }

    /// The pool for the node at this URL.
    pub(super) fn of(&self, base: &str) -> Result<&reqwest::Client, Lost> {
        let Some(system) = self.system.as_ref().filter(|_| base.starts_with("https:")) else {
            return Ok(&self.own);
        };
        if let Some(pool) = system.get() {
            return Ok(pool);
        }
        let pool = self.settings.builder().build().map_err(of_reqwest)?;
        Ok(system.get_or_init(|| pool))
    }
}

impl PoolSettings {
    fn builder(&self) -> reqwest::ClientBuilder {
        reqwest::Client::builder()
            // A redirect would send the token to another address; no node sends one.
            .redirect(reqwest::redirect::Policy::none())
            // The client itself selects the next node. A proxy from the environment would hide which node has failed.
            .no_proxy()
            .connect_timeout(self.connect)
            .pool_max_idle_per_host(self.idle_per_node)
            .tcp_nodelay(true)
            .user_agent(self.agent.as_str())
    }
}

fn certificates(pem: &[u8]) -> Result<Vec<Certificate>, Error> {
    let found = Certificate::from_pem_bundle(pem).ok().filter(|found| !found.is_empty());
    found.ok_or_else(|| Error::Invalid("no valid PEM certificates found".to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plain_http_does_not_read_the_authorities_of_the_system() {
        let settings = PoolSettings { connect: Duration::ZERO, idle_per_node: 1, agent: "test".to_owned() };
        let pools = Pools::new(settings, None).unwrap();
        pools.of("http://127.0.0.1").unwrap();
        assert!(pools.system.unwrap().get().is_none());
    }
}
