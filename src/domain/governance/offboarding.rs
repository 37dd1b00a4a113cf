//! Offboarding: ends the access of a leaver, and proves for each application that it has ended.
//!
//! | module | job |
//! |---|---|
//! | [`uses`] | one row for each application that a user has used, with the application's last responses |
//! | [`logouts`], `links` | copy the results of back-channel logout and of outbound SCIM into those rows |
//! | [`remote_accounts`] | remembers the accounts that an earlier client or provisioning has left active |
//! | [`assumed`] | stands in for the uses from before the upgrade, and for those that a restore has lost |
//! | [`allowed`] | finds the applications that admitted a leaver |
//! | [`notes`] | stores these |
//! | [`logins`] | keeps and erases the logins of those who confirm |
//! | [`last_use`] | the day of the last sign-in to each application |
//! | [`items`] | derives the state of each application from the rows |
//! | [`record`] | stores what cannot be derived: when access ended, and who confirmed what |
//! | [`leavers`] | lists them |
//! | `changes` | the row guard that begins, resets and completes offboardings |
//! | [`upkeep`] | erases old offboardings, and catches up with changes that affect all users at once |
//!
//! It begins when an administrator, a directory or an end date disables the user. In the same command, the row guards revoke
//! the credentials and queue logout tokens. Then the leader updates the user's accounts in applications: see
//! [`crate::provisioning`].
//!
//! # Why items are derived
//! Deleting a client, pausing its provisioning or restoring the account changes the items of any number of users. No command could
//! rewrite them all.

pub mod allowed;
pub mod assumed;
mod changes;
mod command;
pub mod items;
pub mod last_use;
pub mod leavers;
mod links;
pub mod logins;
pub mod logouts;
pub mod notes;
pub mod record;
pub mod remote_accounts;
pub mod tokens;
pub mod upkeep;
pub mod uses;

pub(crate) use changes::StatusChanges;
pub use command::OffboardingCommand;

use crate::import::attempt;
use crate::{Context, Rejection};

/// The results of [`end_access_first`].
#[must_use = "a rejection of the rest must be reported"]
pub(crate) struct Offboarded<E, R> {
    pub(crate) ended: E,
    /// After a rejection, nothing of the rest is stored.
    pub(crate) rest: Result<R, Rejection>,
}

/// Runs `end_access`, and then tries `change_rest`. So ending access succeeds, whatever else in the same request, entry or row is wrong.
///
/// Directories and files send all that they know of a person at once, and repeat it unchanged after an error. If one bad value
/// rejected the whole, a leaver would keep access until somebody read the sender's log.
///
/// `end_access` disables a user or removes members. It must read no other value of the request, and reject only a sender who may
/// not do that: its rejection is that of the whole call.
pub(crate) fn end_access_first<E, R>(
    context: &mut Context<'_>,
    end_access: impl FnOnce(&mut Context<'_>) -> Result<E, Rejection>,
    change_rest: impl FnOnce(&mut Context<'_>) -> Result<R, Rejection>,
) -> Result<Offboarded<E, R>, Rejection> {
    let ended = end_access(context)?;
    let rest = attempt(context, change_rest)?;
    Ok(Offboarded { ended, rest })
}
