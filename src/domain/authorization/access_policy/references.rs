//! Keeps the lists of policies in step with the groups and clients that they name.
//!
//! | event | an exempt group | a listed client |
//! |---|---|---|
//! | deleted | leaves | leaves, unless it has registered itself: such a client works without its row |
//! | created again | is another one | is another one, so the deletion requires the right to change policies |
//! | removed by a restore | leaves | stays listed, and is restricted again if it returns |
//! | brought back by a restore | is not exempt | is listed again |

use serde::{Deserialize, Serialize};

use super::{Applications, MAX_LISTED, index, update_each};
use crate::openid::client::{self, Client, ClientId};
use crate::rows::tables;
use crate::{Context, GroupId, Rejection, Timestamp};

/// A client that a policy listed until it was deleted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DeletedClient {
    pub(crate) id: ClientId,
    /// Tells it from a later client with the same ID.
    pub(crate) created_at: Timestamp,
}

pub(crate) fn forget_client(context: &mut Context<'_>, client: &Client) -> Result<(), Rejection> {
    if client.id.is_self_made() || !index::lists_client(context.rows, context.account, &client.id)? {
        return Ok(());
    }

    update_each(context, |_, row| {
        if let Applications::Listed(ids) = &mut row.policy.applications
            && ids.remove(&client.id)
        {
            row.deleted_clients.push(DeletedClient { id: client.id.clone(), created_at: client.created_at });
        }
        if row.deleted_clients.len() > MAX_LISTED {
            row.deleted_clients.remove(0);
        }
        Ok(())
    })?;
    Ok(())
}

pub(crate) fn forget_group(context: &mut Context<'_>, group: GroupId) -> Result<(), Rejection> {
    if index::read_groups(context.rows, context.account)?.contains(group) {
        update_each(context, |_, row| {
            row.policy.except_groups.remove(&group);
            Ok(())
        })?;
    }
    Ok(())
}

/// Runs after all rows of the account are merged.
pub(crate) fn conclude_restore(context: &mut Context<'_>) -> Result<(), Rejection> {
    let account = context.account;
    update_each(context, |rows, row| {
        row.policy.except_groups.retain(|id| tables::GROUP.has(rows, account, id.uuid().as_bytes()));

        let Applications::Listed(ids) = &mut row.policy.applications else { return Ok(()) };
        for deleted in &row.deleted_clients {
            let restored = client::find(rows, account, &deleted.id)?;
            if restored.is_some_and(|found| found.value.created_at <= deleted.created_at) {
                ids.insert(deleted.id.clone());
            }
        }
        row.deleted_clients.retain(|deleted| !ids.contains(&deleted.id));
        Ok(())
    })?;
    Ok(())
}
