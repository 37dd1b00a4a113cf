//! Outbound SCIM: sends users and groups to applications.
//!
//! The leader reconciles state, and replays no events. `watch` says whom to compare, `plan` decides one step from the user's
//! rows and link, a lane sends it, and the new link decides the next step. So only the links must outlive a leader.
//!
//! | lane | does | in |
//! |---|---|---|
//! | compare | finds who needs a request, stores waiting deactivations and the status | `compare`, `status` |
//! | deactivate | sends deactivations | `deactivate` |
//! | update | sends all other requests | `users`, `linking`, `creation`, `restore`, `members`, `groups`, `orphans` |
//!
//! # Why deactivations have a lane of their own
//! Going first in one queue is not enough: the request that is on its way may take 15 seconds, and listing a large group takes
//! many requests. So an application gets up to two requests at a time, but never two about the same user's account.

mod account_index;
mod agenda;
mod caution;
mod compare;
mod creation;
mod deactivate;
mod draft;
mod groups;
mod job;
mod linking;
pub mod listing;
mod members;
mod orphans;
mod ownership;
mod pace;
mod plan;
pub mod preview;
pub mod reconciliation;
mod resource;
mod restore;
mod schedule;
mod second_account;
pub mod settings;
mod status;
mod swap;
mod target;
#[cfg(test)]
mod tests;
mod transport;
mod users;
mod watch;
mod worker;

pub(in crate::app) use job::Reconciler;
