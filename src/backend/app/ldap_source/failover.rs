//! Repeats a whole operation at the provider's next URL. A server can accept a bind and still serve nothing.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

use super::connection::Limits;
use super::replication::ServerInfo;
use super::server::Server;
use super::{Error, Fault, Step};
use crate::app::App;
use crate::domain::directory::ldap::LdapUrl;
use crate::domain::federation::Provider;
use crate::domain::{AccountId, Noun, Rejection};

/// The URLs that one operation has not tried yet.
pub(super) struct Failover<'f> {
    app: &'f App,
    account: AccountId,
    provider: &'f Provider,
    purpose: Purpose,
    limits: Limits,
    /// The next one comes last.
    urls: Vec<&'f LdapUrl>,
    /// Why the last one has failed.
    fault: Fault,
}

/// Why a server is asked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    /// Somebody waits, so servers that have just failed come last, and a slow one is passed over.
    SignIn,
    /// The next one is near, so a slow server is passed over.
    Poll,
    /// A scheduled sync.
    Schedule,
    /// An administrator's test or sync.
    Request,
}

/// When each URL of a provider has last failed on this node.
#[derive(Default)]
pub(super) struct RecentFailures(Mutex<Vec<(LdapUrl, Instant)>>);

/// The time for connection, TLS and bind, if there is another URL to try. A sign-in waits no longer for any response.
const PATIENCE: Duration = Duration::from_secs(2);
/// The time for connection, TLS and bind at the last one.
pub(super) const LAST_RESORT: Duration = Duration::from_secs(10);
/// Afterwards sign-ins return to the order of the settings.
const REMEMBERED_FOR: Duration = Duration::from_mins(5);

impl<'f> Failover<'f> {
    pub(super) fn new(
        app: &'f App,
        (account, provider): (AccountId, &'f Provider),
        purpose: Purpose,
        limits: Limits,
    ) -> Result<Self, Rejection> {
        let mut urls = Vec::from_iter(&provider.ldap().ok_or(Rejection::NotFound(Noun::Provider))?.urls);
        if purpose == Purpose::SignIn {
            let memory = app.ldap_sources.of(provider.uid);
            urls.sort_by_cached_key(|url| memory.failures.find(url));
        }
        urls.reverse();

        Ok(Self {
            app,
            account,
            provider,
            purpose,
            limits,
            urls,
            fault: Step::Address.fault("there is no URL"),
        })
    }

    /// The next server that accepts the bind.
    ///
    /// # Errors
    /// The last fault, if there is no such server.
    pub(super) async fn connect(&mut self) -> Result<(Server<'f>, ServerInfo), Error> {
        while let Some(url) = self.urls.pop().filter(|_| Instant::now() < self.limits.deadline) {
            let result = self.connect_to(url).await;
            if let Some(connected) = self.settle(result)? {
                return Ok(connected);
            }
        }
        Err(self.fault.clone().into())
    }

    async fn connect_to(&self, url: &'f LdapUrl) -> Result<(Server<'f>, ServerInfo), Error> {
        let is_last = self.urls.is_empty();
        let mut opening = self.limits;
        opening.deadline =
            opening.deadline.min(Instant::now() + if is_last { LAST_RESORT } else { PATIENCE });
        let mut server =
            Server::connect(self.app, (self.account, self.provider), url, self.purpose, opening).await?;

        let mut limits = self.limits;
        match self.purpose {
            Purpose::SignIn if !is_last => limits.silence = PATIENCE,
            Purpose::Poll if !is_last => limits.silence = LAST_RESORT,
            Purpose::SignIn | Purpose::Poll | Purpose::Schedule | Purpose::Request => {}
        }
        server.set_limits(limits);
        let info = server.read_info().await?;
        Ok((server, info))
    }

    /// Takes the result of the operation at one server. `None` means that it must be repeated at the next.
    pub(super) fn settle<T>(&mut self, result: Result<T, Error>) -> Result<Option<T>, Error> {
        match result {
            Ok(value) => Ok(Some(value)),
            Err(Error::Server(fault)) => {
                self.fault = fault;
                Ok(None)
            }
            Err(other @ Error::Cluster(_)) => Err(other),
        }
    }
}

impl RecentFailures {
    pub(super) fn record(&self, url: &LdapUrl) {
        let mut all = self.lock();
        all.retain(|(other, at)| other != url && at.elapsed() < REMEMBERED_FOR);
        all.push((url.clone(), Instant::now()));
    }

    fn find(&self, url: &LdapUrl) -> Option<Instant> {
        self.lock()
            .iter()
            .find(|(other, at)| other == url && at.elapsed() < REMEMBERED_FOR)
            .map(|(_, at)| *at)
    }

    fn lock(&self) -> MutexGuard<'_, Vec<(LdapUrl, Instant)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
