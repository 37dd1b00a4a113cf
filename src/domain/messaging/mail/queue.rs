//! The mail queue: adds mails, schedules further attempts, and deletes old mails.
//!
//! A table of the cluster contains the next due time of each mail, so the leader need not search all accounts. Only
//! [`store`] changes the two rows of a mail.

use super::outbox::{self, Content, Due, Mail, MailState, Outcome};
use super::{ItemId, approval, author, invitation, sent};
use crate::rows::tables;
use crate::{AccountId, Context, Email, Label, Lifetime, Noun, Rejection, Reply, Timestamp, UserId, user};

/// The recipient of a mail.
pub(super) struct Recipient<'r> {
    /// `None` for an invitation.
    pub(super) user: Option<UserId>,
    pub(super) email: &'r Email,
    /// The language of the request; `None` for that of the user.
    pub(super) language: Option<&'r Label>,
}

/// The rank of mails that need not be sent any more.
pub(super) const ENDED: u8 = 3;
/// How long failed and expired mails are kept.
const KEPT: Lifetime = Lifetime::from_secs(7 * 86_400);

/// Stores a mail and the link in it, which has the same id. Does nothing if the recipient has already received too many
/// mails of this kind: the sender of the request must not learn that.
pub(super) fn write(
    context: &mut Context<'_>,
    to: &Recipient<'_>,
    content: Content,
) -> Result<Option<ItemId>, Rejection> {
    if sent::is_too_much(context, sent::counted_by(to.user, to.email, &content), content.kind())? {
        return Ok(None);
    }
    write_always(context, to, content).map(Some)
}

/// The same for a user, if the user is active and has an address. A user who awaits approval is told that instead.
pub(super) fn write_to_user(
    context: &mut Context<'_>,
    id: UserId,
    language: Option<&Label>,
    content: Content,
) -> Result<(), Rejection> {
    let user = user::existing(context.rows, context.account, id)?;
    if let Some(email) = user.email.as_ref().filter(|_| user.is_active()) {
        write(context, &Recipient { user: Some(id), email, language }, content)?;
    }
    approval::remind(context, &user, language)
}

/// The same as [`write`], without the limit.
pub(super) fn write_always(
    context: &mut Context<'_>,
    to: &Recipient<'_>,
    content: Content,
) -> Result<ItemId, Rejection> {
    let state = MailState::Queued { next: context.at };
    add(context, to, content, state)
}

/// Stores a link whose mail is never sent, because the caller of the command is shown the link.
pub(super) fn show(
    context: &mut Context<'_>,
    to: &Recipient<'_>,
    content: Content,
) -> Result<ItemId, Rejection> {
    let state = MailState::Shown { at: context.at };
    add(context, to, content, state)
}

fn add(
    context: &mut Context<'_>,
    to: &Recipient<'_>,
    content: Content,
    state: MailState,
) -> Result<ItemId, Rejection> {
    let id = next(context)?;
    let expires_at = context.at.plus(content.lifetime().unwrap_or(sent::DAY));
    let recipient = sent::counted_by(to.user, to.email, &content);
    sent::issue(context, recipient, content.kind(), id, to.email, expires_at)?;
    let language = match (to.language, to.user) {
        (None, Some(user)) => crate::language::of(context.rows, context.account, user)?,
        (requested, _) => requested.cloned(),
    };
    let mail = Mail {
        id,
        user: to.user,
        to: to.email.clone(),
        language,
        content,
        created_at: context.at,
        expires_at,
        attempts: 0,
        state,
        answer: None,
    };
    store(context, id, Some(&mail))?;
    Ok(id)
}

/// Stores the results of mails. Does not change an earlier result, because two leaders may have sent the same mail.
pub(super) fn record_results(
    context: &mut Context<'_>,
    outcomes: &[(ItemId, Outcome)],
) -> Result<Reply, Rejection> {
    let mut is_changed = false;
    for (id, outcome) in outcomes {
        if let Some(mail) = outbox::find(context.rows, context.account, *id)? {
            is_changed |= record_result(context, mail, outcome)?;
        }
    }
    Ok(Reply::Changed(is_changed))
}

fn record_result(context: &mut Context<'_>, mail: Mail, outcome: &Outcome) -> Result<bool, Rejection> {
    let (at, attempts) = (context.at, mail.attempts.saturating_add(1));
    let (state, answer) = match outcome {
        Outcome::Sent { answer } => (MailState::Sent { at }, answer),
        Outcome::Refused { answer } => (MailState::Failed { at }, answer),
        Outcome::Delayed { answer } => (MailState::Queued { next: at.plus(wait_after(attempts)) }, answer),
        Outcome::Expired => return end(context, mail),
    };
    if !mail.is_waiting() {
        return Ok(false);
    }
    let mail = Mail { attempts, state, answer: Some(answer.clone()), ..mail };
    store(context, mail.id, Some(&mail))?;
    Ok(true)
}

/// Marks a waiting mail as expired, or deletes any other mail, if its time has come.
fn end(context: &mut Context<'_>, mail: Mail) -> Result<bool, Rejection> {
    let at = context.at;
    if mail.is_waiting() && mail.expires_at <= at {
        let mail = Mail { state: MailState::Expired { at }, ..mail };
        store(context, mail.id, Some(&mail))?;
        return Ok(true);
    }
    if mail.is_waiting() || at < mail.due_at() {
        return Ok(false);
    }
    match invitation::expired::kept_until(context, mail.id)? {
        // The link has its own expiry, and stays invalid.
        Some(expires_at) => store(context, mail.id, Some(&Mail { expires_at, ..mail }))?,
        None => remove(context, &mail)?,
    }
    Ok(true)
}

/// Sends a mail again immediately, if it has failed or is waiting for its next attempt.
pub(super) fn retry(context: &mut Context<'_>, id: ItemId) -> Result<Reply, Rejection> {
    super::must_be_configured(context.rows)?;
    let found = outbox::find(context.rows, context.account, id)?;
    let mail = found.ok_or(Rejection::NotFound(Noun::Mail))?;
    if matches!(mail.state, MailState::Sent { .. } | MailState::Shown { .. }) {
        return Ok(Reply::Changed(false));
    }
    if !sent::is_current(context, &mail)? {
        return Err(Rejection::Misplaced("the mail has expired".to_owned()));
    }
    let mail = Mail { attempts: 0, state: MailState::Queued { next: context.at }, ..mail };
    store(context, id, Some(&mail))?;
    Ok(Reply::Changed(true))
}

/// Deletes the mails with this content that the present command has written to the user.
pub(super) fn cancel(context: &mut Context<'_>, user: UserId, content: &Content) -> Result<(), Rejection> {
    for (id, _) in sent::to(context.rows, context.account, user, content.kind())? {
        if id.revision == context.revision
            && let Some(mail) = outbox::find(context.rows, context.account, id)?
            && mail.content == *content
        {
            remove(context, &mail)?;
        }
    }
    Ok(())
}

/// Deletes all mails to a deleted user, and the links in them.
pub(super) fn forget(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    for id in sent::all_of(context.rows, context.account, user)? {
        if let Some(mail) = outbox::find(context.rows, context.account, id)? {
            remove(context, &mail)?;
        }
    }
    Ok(())
}

fn remove(context: &mut Context<'_>, mail: &Mail) -> Result<(), Rejection> {
    sent::forget(context, mail);
    invitation::forget(context, mail.id);
    crate::organization::invitations::forget(context, mail.id)?;
    author::forget(context, mail.id);
    crate::hosted::forget_link(context, mail.id);
    store(context, mail.id, None)
}

/// Stores or deletes a mail, and updates its next due time.
fn store(context: &mut Context<'_>, id: ItemId, mail: Option<&Mail>) -> Result<(), Rejection> {
    let account = context.account;
    if let Some(before) = outbox::find(context.rows, account, id)? {
        tables::MAIL_DUE.delete(context.rows, &due_key(account, &before));
    }
    let Some(mail) = mail else {
        tables::MAIL.delete(context.rows, account, &key(id));
        return Ok(());
    };
    let expires_at = if mail.is_waiting() { mail.expires_at } else { mail.due_at() };
    tables::MAIL_DUE.put(context.rows, &due_key(account, mail), &expires_at)?;
    tables::MAIL.put(context.rows, account, &key(id), mail)
}

impl Mail {
    fn is_waiting(&self) -> bool {
        matches!(self.state, MailState::Queued { .. })
    }

    /// The rank among the mails that are due.
    pub(crate) fn rank(&self) -> u8 {
        if self.is_waiting() { self.content.rank() } else { ENDED }
    }

    /// When the mail must be sent, expires or must be deleted. It is kept as long as its link may be valid.
    pub(crate) fn due_at(&self) -> Timestamp {
        match self.state {
            MailState::Queued { next } => next.min(self.expires_at),
            MailState::Sent { at } | MailState::Shown { at } => at.plus(sent::DAY).max(self.expires_at),
            MailState::Failed { at } | MailState::Expired { at } => at.plus(KEPT).max(self.expires_at),
        }
    }
}

/// The delay until the next attempt.
const fn wait_after(attempts: u32) -> Lifetime {
    Lifetime::from_secs(match attempts {
        0 | 1 => 5,
        2 => 30,
        3 => 120,
        4 => 600,
        5 => 1_800,
        6 => 7_200,
        _ => 21_600,
    })
}

/// The id for the next mail of this command.
fn next(context: &Context<'_>) -> Result<ItemId, Rejection> {
    // The bits are inverted as in `key`, so the last mail of the command comes first.
    let of_command = context.revision.to_be_bytes().map(|byte| !byte);
    let last = tables::MAIL.scan(context.rows, context.account, &of_command, None, 1)?.pop();
    let number = last.map_or(0, |(_, row)| row.value.id.number.saturating_add(1));
    Ok(ItemId { revision: context.revision, number })
}

/// The mails with a link that this command has stored.
pub(crate) fn links_of_command(context: &Context<'_>) -> Result<Vec<ItemId>, Rejection> {
    let mails = of_command(context)?.into_iter();
    Ok(mails.filter(|mail| mail.content.purpose().is_some()).map(|mail| mail.id).collect())
}

/// Gives the emails of this command the stored language of their users. Anybody can request an email on a page in any language.
pub(crate) fn prefer_stored_language(context: &mut Context<'_>) -> Result<(), Rejection> {
    for mail in of_command(context)? {
        let Some(user) = mail.user else { continue };
        let language = crate::language::of(context.rows, context.account, user)?;
        if language.is_some() && language != mail.language {
            store(context, mail.id, Some(&Mail { language, ..mail }))?;
        }
    }
    Ok(())
}

fn of_command(context: &Context<'_>) -> Result<Vec<Mail>, Rejection> {
    let prefix = context.revision.to_be_bytes().map(|byte| !byte);
    let mails = tables::MAIL.scan(context.rows, context.account, &prefix, None, usize::MAX)?;
    Ok(mails.into_iter().map(|(_, row)| row.value).collect())
}

/// The key of a mail. The newest mail comes first.
pub(super) fn key(id: ItemId) -> [u8; 10] {
    id.to_bytes().map(|byte| !byte)
}

pub(crate) fn due_key(account: AccountId, mail: &Mail) -> Vec<u8> {
    let at = mail.due_at().0.to_be_bytes();
    [&[mail.rank()][..], &at, account.as_bytes(), &mail.id.to_bytes()].concat()
}

/// Decodes the output of [`due_key`] and the value of its row.
pub(super) fn read_due(key: &[u8], expires_at: Timestamp) -> Option<Due> {
    let (rank, rest) = key.split_first()?;
    let (at, rest) = rest.split_first_chunk::<8>()?;
    let (account, mail) = rest.split_at_checked(AccountId::DIGITS)?;
    let account = AccountId::parse(std::str::from_utf8(account).ok()?).ok()?;
    let (mail, since) = (ItemId::from_bytes(mail)?, Timestamp(u64::from_be_bytes(*at)));
    Some(Due { account, mail, rank: *rank, since, expires_at })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Origin;
    use crate::authority::Caller;
    use crate::mail::outbox::Notice;
    use crate::testing::MemoryRows;

    #[test]
    fn older_notices_hold_up_nobody_who_waits_for_a_mail() {
        let (mut rows, account) = (MemoryRows::default(), AccountId::DEFAULT);
        let (caller, origin, email) = (Caller::System, Origin::default(), Email::parse("ann@x").unwrap());
        for at in 1..=3 {
            let (revision, at) = (at, Timestamp(at));
            let mut context = Context {
                rows: &mut rows,
                level: crate::level::LEVEL,
                account,
                at,
                revision,
                caller: &caller,
                origin: &origin,
                address: None,
            };
            let to = Recipient { user: None, email: &email, language: None };
            let content = if at.0 == 3 { Content::Test } else { Content::Notice(Notice::CodesLocked) };
            write(&mut context, &to, content).unwrap();
            if at.0 == 1 {
                let id = ItemId { revision, number: 0 };
                record_results(&mut context, &[(id, Outcome::Sent { answer: Label::parse("ok").unwrap() })])
                    .unwrap();
            }
        }
        let due = |now, limit| {
            let due = outbox::due(&rows, Timestamp(now), limit).unwrap().into_iter();
            due.map(|due| (due.mail.revision, due.is_waiting())).collect::<Vec<_>>()
        };
        assert_eq!(due(2, 9), [(2, true)]);
        assert_eq!(due(3, 1), [(3, true)]);
        assert_eq!(due(u64::MAX, 9), [(3, true), (2, true), (1, false)]);
    }

    #[test]
    fn a_mail_is_tried_less_and_less_often() {
        let waits: Vec<u64> = (1..=9).map(|attempts| wait_after(attempts).seconds()).collect();
        assert_eq!(waits, [5, 30, 120, 600, 1_800, 7_200, 21_600, 21_600, 21_600]);
    }
}
