//! What a restore does to provisioning.
//!
//! | settings | afterwards | why |
//! |---|---|---|
//! | of the cluster | `RemovalsOnly`, if they were active | the backup enables users who have left since |
//! | of a backup | `Paused` | the cluster may be a test copy |
//! | of a client that the backup lacks | deleted, with an audit record | a later client with its ID must not inherit the token |

use super::{Provisioning, State, forget_client, link, list, settings};
use crate::rows::tables;
use crate::{AccountId, Context, Rejection, Rows};

/// After the restore of one account. `is_known` says whether the settings are the cluster's own.
pub(crate) fn conclude(context: &mut Context<'_>, is_known: bool) -> Result<(), Rejection> {
    for (client, _) in list(context.rows, context.account)? {
        if !tables::OPENID_CLIENT.has(context.rows, context.account, client.as_str().as_bytes()) {
            forget_client(context, &client, "the backup lacks the client")?;
        }
    }

    hold_back(context.rows, context.account, if is_known { State::RemovalsOnly } else { State::Paused })
}

/// In a new cluster. `is_copy` says whether its rows come from a backup, and not from the last node.
pub(crate) fn renew(rows: &mut dyn Rows, account: AccountId, is_copy: bool) -> Result<(), Rejection> {
    for (_, row) in list(rows, account)? {
        link::index_waiting(rows, account, row.value.id)?;
    }

    if is_copy { hold_back(rows, account, State::Paused) } else { settings::note_work(rows, account) }
}

/// Gives all settings this state, except paused ones.
fn hold_back(rows: &mut dyn Rows, account: AccountId, state: State) -> Result<(), Rejection> {
    for (client, row) in list(rows, account)? {
        if ![State::Paused, state].contains(&row.value.state) {
            settings::save(rows, account, &client, &Provisioning { state, ..row.value })?;
        }
    }
    settings::note_work(rows, account)
}
