//! What a webhook sends beyond plain records: OCSF events, names and denials.
//!
//! # Why names require more permissions
//! A reader of the audit log sees only the names that they may read elsewhere. A receiver gets all names. So whoever decides
//! where such events go must be allowed to read all of them.

use serde::{Deserialize, Serialize};

use super::{existing, save, sent};
use crate::audit::denials;
use crate::authority::{Me, permission};
use crate::rows::tables;
use crate::{AccountId, Context, Read, Rejection, Reply, WebhookId};

/// The default is plain records without denials.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Options {
    pub is_ocsf: bool,
    pub is_described: bool,
    pub has_denials: bool,
}

/// The options to change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OptionChanges {
    pub is_ocsf: Option<bool>,
    pub is_described: Option<bool>,
    pub has_denials: Option<bool>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OptionsRow {
    pub options: Options,
    /// The last denial that the receiver has accepted.
    pub denial_position: u64,
}

/// The permissions that show all names in events.
pub const NAME_PERMISSIONS: [&str; 7] = [
    permission::READ_USERS,
    permission::READ_SERVICES,
    permission::READ_CLIENTS,
    permission::READ_SETTINGS,
    permission::READ_GROUPS,
    permission::READ_ROLES,
    permission::READ_WEBHOOKS,
];

impl Options {
    pub const fn has_names(self) -> bool {
        self.is_ocsf || self.is_described
    }

    #[must_use]
    pub fn with(self, changes: OptionChanges) -> Self {
        Self {
            is_ocsf: changes.is_ocsf.unwrap_or(self.is_ocsf),
            is_described: changes.is_described.unwrap_or(self.is_described),
            has_denials: changes.has_denials.unwrap_or(self.has_denials),
        }
    }
}

impl From<Options> for OptionChanges {
    fn from(Options { is_ocsf, is_described, has_denials }: Options) -> Self {
        Self { is_ocsf: Some(is_ocsf), is_described: Some(is_described), has_denials: Some(has_denials) }
    }
}

/// The options of a webhook.
pub fn options(rows: &dyn Read, account: AccountId, id: WebhookId) -> Result<Options, Rejection> {
    Ok(read(rows, account, id)?.options)
}

/// The last denial that the receiver has accepted; `None` if it gets no denials.
pub fn denial_position(rows: &dyn Read, account: AccountId, id: WebhookId) -> Result<Option<u64>, Rejection> {
    let row = read(rows, account, id)?;
    Ok(row.options.has_denials.then_some(row.denial_position))
}

/// Requires the permissions to read what the webhook sends, before and after the changes.
pub(super) fn authorize(me: &Me<'_>, id: WebhookId, changes: OptionChanges) -> Result<(), Rejection> {
    me.need(permission::WRITE_WEBHOOKS)?;
    me.need(permission::READ_AUDIT)?;

    let before = options(me.rows(), me.account(), id)?;
    if before.has_names() || before.with(changes).has_names() {
        NAME_PERMISSIONS.into_iter().try_for_each(|name| me.need(name))?;
    }
    Ok(())
}

pub(super) fn set(
    context: &mut Context<'_>,
    id: WebhookId,
    changes: OptionChanges,
) -> Result<Reply, Rejection> {
    let mut webhook = existing(context, id)?;
    let before = read(context.rows, context.account, id)?;
    let mut row = OptionsRow { options: before.options.with(changes), ..before };
    if row == before {
        return Ok(Reply::Changed(false));
    }

    if !before.options.has_denials {
        row.denial_position = denials::head(context.rows, context.account)?.sequence;
    }
    if row.options == Options::default() {
        forget(context, id);
    } else {
        write(context, id, row)?;
    }

    // The receiver may have been rejecting the old format.
    sent::try_at_once(context, id)?;
    webhook.updated_at = context.at;
    save(context, &webhook)?;
    Ok(Reply::Changed(true))
}

/// The progress of a former leader may come late, so no position moves back.
pub(super) fn settle(context: &mut Context<'_>, positions: &[(WebhookId, u64)]) -> Result<Reply, Rejection> {
    let last = denials::head(context.rows, context.account)?.sequence;

    let mut is_changed = false;
    for &(id, position) in positions {
        let row = read(context.rows, context.account, id)?;
        if row.options.has_denials && row.denial_position < position && position <= last {
            write(context, id, OptionsRow { denial_position: position, ..row })?;
            is_changed = true;
        }
    }
    Ok(Reply::Changed(is_changed))
}

/// Lets all webhooks continue after the newest denial.
pub(crate) fn skip_denials(context: &mut Context<'_>) -> Result<(), Rejection> {
    let denial_position = denials::head(context.rows, context.account)?.sequence;

    for (key, row) in tables::WEBHOOK_OPTIONS.scan(context.rows, context.account, &[], None, usize::MAX)? {
        tables::WEBHOOK_OPTIONS.put(
            context.rows,
            context.account,
            &key,
            &OptionsRow { denial_position, ..row.value },
        )?;
    }
    Ok(())
}

/// Touches no row of a webhook without options, so that earlier releases decide alike.
pub(super) fn forget(context: &mut Context<'_>, id: WebhookId) {
    if tables::WEBHOOK_OPTIONS.has(context.rows, context.account, id.uuid().as_bytes()) {
        tables::WEBHOOK_OPTIONS.delete(context.rows, context.account, id.uuid().as_bytes());
    }
}

fn read(rows: &dyn Read, account: AccountId, id: WebhookId) -> Result<OptionsRow, Rejection> {
    Ok(tables::WEBHOOK_OPTIONS.get(rows, account, id.uuid().as_bytes())?.map_or_default(|row| row.value))
}

fn write(context: &mut Context<'_>, id: WebhookId, row: OptionsRow) -> Result<(), Rejection> {
    tables::WEBHOOK_OPTIONS.put(context.rows, context.account, id.uuid().as_bytes(), &row)
}
