//! Forward auth: the settings of an application behind a reverse proxy.

use serde::{Deserialize, Serialize};

use super::client::ClientId;
use crate::rows::tables;
use crate::{AccountId, Label, Lifetime, Read, Rejection};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Proxy {
    /// Such as `https://wiki.example.com`: in lower case, without a default port.
    pub origins: Vec<Label>,
    /// Paths that need no sign-in, with all paths below them.
    pub public_paths: Vec<Label>,
    pub session: Lifetime,
}

/// `None` keeps a value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProxyChanges {
    pub origins: Option<Vec<Label>>,
    pub public_paths: Option<Vec<Label>>,
    pub session: Option<Lifetime>,
}

impl Default for Proxy {
    fn default() -> Self {
        Self { origins: Vec::new(), public_paths: Vec::new(), session: Lifetime::from_secs(12 * 3_600) }
    }
}

impl Proxy {
    /// Whether it has an origin or a public path that `before` has not.
    pub(super) fn is_wider_than(&self, before: &Self) -> bool {
        self.origins.iter().any(|one| !before.origins.contains(one))
            || self.public_paths.iter().any(|one| !before.public_paths.contains(one))
    }
}

impl ProxyChanges {
    pub(super) fn applied_to(&self, before: Option<Proxy>) -> Proxy {
        let before = before.unwrap_or_default();
        Proxy {
            origins: self.origins.clone().unwrap_or(before.origins),
            public_paths: self.public_paths.clone().unwrap_or(before.public_paths),
            session: self.session.unwrap_or(before.session),
        }
    }
}

pub fn of(rows: &dyn Read, account: AccountId, client: &ClientId) -> Result<Option<Proxy>, Rejection> {
    Ok(tables::CLIENT_PROXY.get(rows, account, client.as_str().as_bytes())?.map(|row| row.value))
}

/// Whether the account has a client with forward auth.
pub fn is_used(rows: &dyn Read, account: AccountId) -> bool {
    tables::CLIENT_PROXY.count(rows, account, &[], 1) > 0
}
