//! A closed account sends nothing, so the accounts that it has provisioned would stay active.
//!
//! # Why closing does not deactivate them
//! Nobody could sign in to see a failure, and an organization that moves to another identity provider wants to keep them.

use super::{MAX_ENTRIES, evidence_of, list, list_user_links, orphans};
use crate::authority::Caller;
use crate::{AccountId, Context, ProvisioningId, Read, Rejection, compatibility, level};

/// Rejects the root user's closing of the account while a provisioned account may be active. Release 0.5.0 allowed that, so
/// provisioning that was set up with its defaults does not count.
pub(crate) fn check_closing(context: &Context<'_>) -> Result<(), Rejection> {
    if context.level < level::EVIDENCE || *context.caller == Caller::System {
        return Ok(());
    }

    for (client, row) in list(context.rows, context.account)? {
        let is_earlier = compatibility::is_earlier(context.rows, context.account, row.value.created_at)?;
        if is_earlier != Some(true) && may_have_active(context.rows, context.account, row.value.id)? {
            return Err(Rejection::Misplaced(format!(
                "users may still be active in the application `{client}`, so delete its provisioning first; to deactivate \
                 them before that, let its access rule allow nobody"
            )));
        }
    }
    Ok(())
}

/// Links beyond the first page count as active: a command cannot read them all.
fn may_have_active(rows: &dyn Read, account: AccountId, id: ProvisioningId) -> Result<bool, Rejection> {
    let links = list_user_links(rows, account, id, None, MAX_ENTRIES + 1)?;
    for (user, link) in &links {
        if evidence_of(rows, account, id, *user)?.may_be_active(&link.value) {
            return Ok(true);
        }
    }
    Ok(links.len() > MAX_ENTRIES || orphans::count_queued(rows, account, id) > 0)
}
