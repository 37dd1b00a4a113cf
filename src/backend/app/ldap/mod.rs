//! The read-only LDAP server: each application with `ldap` has a tree of the users that it admits, and of their groups.
//!
//! No entry is stored or cached. Each operation reads the rows linearizably, checks the connection's credential again, and
//! makes its entries from the users and groups. `conclave_ldap` has the protocol, and `node` the ports and TLS.
//!
//! | module | does |
//! |---|---|
//! | `connection` | reads requests, and responds to each in turn |
//! | `bind` | verifies credentials, at the bind and before each operation |
//! | `tree`, `entry`, `members`, `schema` | which entries there are, their values, and the attributes |
//! | `filter`, `plan`, `candidates`, `search` | which entries match, which ones must be looked at, and in which steps |
//! | `index`, `indexes` | finds entries by their names, and keeps that up to date for each account |

mod app_passwords;
mod bind;
mod candidates;
mod connection;
mod entry;
mod filter;
mod index;
mod indexes;
mod members;
mod plan;
mod schema;
mod search;
mod throttle;
mod tree;

use arc_swap::ArcSwapOption;
use conclave_ldap::{LdapResult, ResultCode};

pub(super) use entry::generalized_time;
pub(super) use filter::parse_time;

use super::Failure;
use super::read_budget::BudgetExceeded;
use super::scans::Scans;
use crate::domain::Rejection;
pub use app_passwords::MintedAppPassword;
pub use bind::{BIND_EVENT, reader_dn};
pub use connection::{Connection, Stream, Transport};
pub use tree::{groups_dn, people_dn};

/// What all connections of a node share.
pub(super) struct Memory {
    throttle: throttle::Throttle,
    /// Long searches take turns, so that they leave the cores to other requests.
    scans: Scans,
    indexes: ArcSwapOption<indexes::Indexes>,
}

impl Default for Memory {
    fn default() -> Self {
        Self {
            throttle: throttle::Throttle::default(),
            scans: Scans::new(2, 8),
            indexes: ArcSwapOption::empty(),
        }
    }
}

/// The result of a request that did not succeed.
struct Error(LdapResult);

impl Error {
    fn new(code: ResultCode, message: impl Into<String>) -> Self {
        Self(LdapResult::new(code, message))
    }
}

impl From<Failure> for Error {
    fn from(failure: Failure) -> Self {
        if let Failure::Busy { .. } | Failure::Limited(_) = failure {
            Self::new(ResultCode::BUSY, "Too many requests. Try again later.")
        } else if failure == Failure::ExpiryPending {
            Self::new(ResultCode::BUSY, "An end date is being applied. Try again in a few seconds.")
        } else if let Failure::Internal(_) | Failure::Rejected(_) = failure {
            tracing::error!(%failure, "an LDAP request failed");
            Self::new(ResultCode::OTHER, "Internal error. The node's log has the details.")
        } else {
            tracing::debug!(%failure, "an LDAP request cannot be served now");
            Self::new(ResultCode::UNAVAILABLE, "Temporarily unavailable. Try again, or try another node.")
        }
    }
}

impl From<BudgetExceeded> for Error {
    fn from(exceeded: BudgetExceeded) -> Self {
        let code = match exceeded {
            BudgetExceeded::Rows(_) | BudgetExceeded::Memory(_) | BudgetExceeded::LargeMemory(_) => {
                ResultCode::ADMIN_LIMIT_EXCEEDED
            }
            BudgetExceeded::SharedMemory | BudgetExceeded::SharedThreads => ResultCode::BUSY,
            BudgetExceeded::Time => ResultCode::TIME_LIMIT_EXCEEDED,
        };
        Self::new(code, exceeded.to_string())
    }
}

impl From<Rejection> for Error {
    fn from(rejection: Rejection) -> Self {
        Failure::from(rejection).into()
    }
}
