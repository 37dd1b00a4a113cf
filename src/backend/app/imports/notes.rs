//! What the author of an import should know before it runs.

use super::Failure;
use super::screen::{Counts, Screen, shortened};
use crate::domain::{Lifetime, level, password_source, webhook};

/// Adds to the notes of the parser.
pub(super) fn of(screen: &Screen<'_>, of_parser: Vec<String>) -> Result<Vec<String>, Failure> {
    let (view, account, mode, counts) =
        (screen.app.cluster.view(), screen.account, screen.new.mode, &screen.counts);
    let mut notes: Vec<String> =
        of_parser.into_iter().take(MAX_NOTES).map(|note| shortened(&note, 500)).collect();
    if counts.claimed > 0 && !mode.trusts_emails {
        notes.push(format!(
            "Unverified email addresses: {}. They count as entered by their users, so applications do not get them as verified. If \
             administrators have entered them, import with `trust_emails`.",
            counts.claimed
        ));
    }
    let organizations = screen.organizations.definitions.record_count();
    if organizations > 0 {
        let members = screen.organizations.members.record_count();
        notes.push(format!("Organizations: {organizations}, with {members} memberships."));
    }
    if counts.expiring > 0 {
        notes.push(format!("Users with an end date: {}.", counts.expiring));
    }
    if counts.expiring_memberships > 0 {
        notes.push(format!("Group memberships with an end date: {}.", counts.expiring_memberships));
    }
    let same_password = screen.repetitions.count_same_password();
    if same_password >= MANY_USERS {
        notes.push(format!(
            "{same_password} users have the same password in plain text, so each of them can sign in as the others. If it is \
             a placeholder or an initial password, import without `plain_passwords`, and with `invite`."
        ));
    }
    if mode.updates && !counts.unstated.is_empty() {
        notes.push(describe_unstated(counts, screen.app.level()?));
    }
    if mode.is_lazy && password_source::find(&view, account)?.is_none() {
        notes.push(
            "There is no password source yet. Users without a password cannot sign in until you set one."
                .to_owned(),
        );
    }
    let minutes = counts.users / EVENTS_PER_SECOND / 60;
    let webhooks = webhook::list(&view, account)?;
    for hook in webhooks.iter().filter(|row| minutes > 0 && row.value.takes("user.import")).take(MAX_NOTES) {
        notes.push(format!(
            "The webhook {} gets an event for each new user. Later events, such as `user.disable`, may wait {minutes} min behind them.",
            hook.value.id
        ));
    }
    Ok(notes)
}

fn describe_unstated(counts: &Counts, level: u32) -> String {
    let describe = |(part, count): (&&str, &u64)| {
        if *count == counts.users {
            (*part).to_owned()
        } else {
            format!("{part} (for {count} of {} users)", counts.users)
        }
    };
    let parts: Vec<_> = counts.unstated.iter().map(describe).collect();
    let result = if level >= level::IMPORT_DETAILS {
        "the update leaves them as they are"
    } else {
        "until all nodes are upgraded, the update takes them for empty, and a missing status for active"
    };
    format!("The files do not state these, so {result}: {}.", parts.join(", "))
}

pub(super) fn expected_time(records: u64, unhashed: u64) -> Lifetime {
    Lifetime::from_secs(records.div_ceil(RECORDS_PER_SECOND) + unhashed / HASHES_PER_SECOND)
}

const MAX_NOTES: usize = 20;
/// Two users may have the same password by chance.
const MANY_USERS: u64 = 3;
/// Rough rates of a small cluster.
const RECORDS_PER_SECOND: u64 = 5_000;
const HASHES_PER_SECOND: u64 = 65;
const EVENTS_PER_SECOND: u64 = 20;
