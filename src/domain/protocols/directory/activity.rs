//! The last request and the last error of each directory, which tell administrators whether provisioning works.

use serde::{Deserialize, Serialize};

use crate::rows::tables;
use crate::{AccountId, Context, Read, Rejection, Reply, ServiceId, Timestamp};

/// Nodes report only some requests, so the times can be a minute behind.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Activity {
    pub last_request: Timestamp,
    pub last_error: Option<(Timestamp, String)>,
}

const MAX_ERROR_BYTES: usize = 300;

/// `None` if the directory has sent no request yet.
pub fn of(rows: &dyn Read, account: AccountId, directory: ServiceId) -> Result<Option<Activity>, Rejection> {
    Ok(tables::DIRECTORY_ACTIVITY.get(rows, account, directory.uuid().as_bytes())?.map(|row| row.value))
}

pub(super) fn report(
    context: &mut Context<'_>,
    id: ServiceId,
    error: Option<&str>,
) -> Result<Reply, Rejection> {
    super::existing(context.rows, context.account, id)?;
    record(context, id, error)
}

/// The same for any SCIM client, which must exist.
pub(crate) fn record(
    context: &mut Context<'_>,
    id: ServiceId,
    error: Option<&str>,
) -> Result<Reply, Rejection> {
    let cut =
        |text: &str| text.get(..text.floor_char_boundary(MAX_ERROR_BYTES)).unwrap_or_default().to_owned();
    let last_error = match error {
        Some(text) => Some((context.at, cut(text))),
        None => of(context.rows, context.account, id)?.and_then(|before| before.last_error),
    };
    let activity = Activity { last_request: context.at, last_error };
    tables::DIRECTORY_ACTIVITY.put(context.rows, context.account, id.uuid().as_bytes(), &activity)?;
    Ok(Reply::Done)
}
