//! Runs the records of one step in the name of the import's author.

use super::grants::Grants;
use super::report::{DetailedOutcome, Line, Part, Position, Reason};
use super::{Author, DetailedRecord, Entry, Import, MAX_RECORDS, Plan, may_run};
use crate::authority::{Caller, Me};
use crate::effective::{Grantor, Source};
use crate::guard;
use crate::level;
use crate::openid::revocation::ListedReview;
use crate::rows::overlay::{Changes, Overlay};
use crate::rows::tables;
use crate::{Action, Context, Rejection, Reply, apply};

/// A step that is being applied.
pub(super) struct Step<'a> {
    /// Its caller is the author.
    pub(super) context: Context<'a>,
    pub(super) plan: &'a Plan,
    pub(super) author: &'a Author,
    pub(super) grants: Grants,
    pub(super) outcome: DetailedOutcome,
    /// Of the current record.
    position: Position,
    row: Option<u32>,
}

/// The result of something that a rule may reject without failing the step.
pub(super) type Attempt<T> = Result<Result<T, Rejection>, Rejection>;

pub(super) fn run(
    context: &mut Context<'_>,
    import: &Import,
    records: &[DetailedRecord],
) -> Result<DetailedOutcome, Rejection> {
    if records.len() > MAX_RECORDS {
        return Err(Rejection::LimitReached {
            what: "records at once".to_owned(),
            limit: MAX_RECORDS as u64,
        });
    }
    let (rows, account) = (&*context.rows, context.account);
    let author = tables::IMPORT_AUTHOR.get(rows, account, import.id.uuid().as_bytes())?;
    let author = author.ok_or(Rejection::Unauthenticated)?.value;
    let standing = recoverable(author.principal.standing(rows, account))?.ok();
    let standing = standing.filter(|now| now.epoch == author.epoch).ok_or(Rejection::Unauthenticated)?;
    crate::end_date::check(rows, account, &author.principal, context.at)?;
    may_run(&author.me(rows, account)?, import.plan.mode)?;
    let caller = Caller::SignedIn {
        principal: author.principal,
        session: author.session,
        is_root: standing.is_root,
        // Access policies have judged the request that started the import.
        withheld: None,
    };
    let import_records = |context: &mut Context<'_>| {
        let mut step = Step {
            context: Context { rows: context.rows, ..*context },
            plan: &import.plan,
            author: &author,
            grants: Grants::default(),
            outcome: DetailedOutcome::default(),
            position: Position::default(),
            row: None,
        };
        for detailed in records {
            step.position = detailed.record.position;
            step.row = detailed.row;
            // The total counts each client once.
            step.outcome.tally.read +=
                u64::from(!matches!(detailed.record.entry, Entry::UpdatedClient { .. }));
            step.apply(detailed)?;
        }
        Ok(step.outcome)
    };

    let context = &mut Context { rows: context.rows, caller: &caller, ..*context };
    if context.level < level::GUARDS {
        return import_records(context);
    }

    guard::run(context, &Grantor::by(author.principal, Source::Import), import_records)
}

impl Step<'_> {
    fn apply(&mut self, detailed: &DetailedRecord) -> Result<(), Rejection> {
        match &detailed.record.entry {
            Entry::Problem { login, reason } => {
                self.report(login, reason.clone());
                return Ok(());
            }
            Entry::User(user) if detailed.is_skipped => return self.restrict_user(user, detailed.unstated),
            Entry::User(user) => return self.import_user(user, detailed.unstated),
            Entry::DatedUser(user, dates) => return self.import_dated_user(user, dates, detailed),
            Entry::Supplement(supplement) => return self.apply_supplement(supplement),
            Entry::UpdatedUser(user, dates, carried) => {
                return self.import_updated_user(user, dates.as_ref(), *carried, detailed);
            }
            Entry::UpdatedClient { client, states_roles, states_secret, prunes } => {
                let known = self.follow_client_credentials(client, *states_secret)?;
                if let Some(known) = known {
                    self.update_client(known, client, detailed.is_skipped, *states_roles, *prunes)?;
                }
            }
            Entry::Removal { removal, prunes } => self.apply_removal(removal, *prunes)?,
            Entry::HashKey { id, key } => self.add_hash_key(id, key)?,
            Entry::Role { role, source_name } => self.create_role(role, source_name.as_ref())?,
            Entry::Group(group) => self.create_group(group)?,
            Entry::Nesting { group, parent } => self.nest(group, parent)?,
            Entry::Binding { grantee, role, on, expires_at } => self.bind(grantee, role, on, *expires_at)?,
            Entry::Manages { role, named } => self.set_manages(role, named.as_ref())?,
            Entry::Client { id, client } => self.create_client(id, client)?,
        }
        // These entries change what a role or a group gives.
        self.grants = Grants::default();
        Ok(())
    }

    pub(super) const fn has_details(&self) -> bool {
        self.context.level >= level::IMPORT_DETAILS
    }

    pub(super) fn me(&self) -> Result<Me<'_>, Rejection> {
        self.author.me(self.context.rows, self.context.account)
    }

    pub(super) fn report(&mut self, login: &str, reason: Reason) {
        let line = Line { position: self.position, login: login.to_owned(), reason };
        self.outcome.lines.push((line, self.row));
    }

    /// Reports a rejection, and returns any other result.
    pub(super) fn or_report<T>(
        &mut self,
        login: &str,
        (part, name): (Part, &str),
        result: Result<T, Rejection>,
    ) -> Option<T> {
        result
            .map_err(|rejection| {
                self.report(login, Reason::Rejected { part, name: name.to_owned(), rejection });
            })
            .ok()
    }

    /// Runs an ordinary action, with its authorization and its audit records. MFA was checked at the start.
    pub(super) fn perform(&mut self, action: &Action) -> Attempt<Reply> {
        if let Err(denial) = recoverable(self.me()?.may(action))? {
            return Ok(Err(denial));
        }
        attempt(&mut self.context, |context| {
            let review = ListedReview::begin(context, action)?;
            // So that a guard rejects this record, and not the whole step.
            let reply =
                guard::keep_administrator(context, |context| apply::perform_authorized(context, action))?;
            review.finish(context, &reply)?;
            Ok(reply)
        })
    }
}

/// Runs `change`, and discards its writes if it is rejected.
pub(crate) fn attempt<T>(
    context: &mut Context<'_>,
    change: impl FnOnce(&mut Context<'_>) -> Result<T, Rejection>,
) -> Attempt<T> {
    let mut changes = Changes::default();
    let mut rows = Overlay { base: context.rows, changes: &mut changes, revision: context.revision };
    let result = recoverable(change(&mut Context { rows: &mut rows, ..*context }))?;
    if result.is_ok() {
        changes.commit(context.rows);
    }
    Ok(result)
}

/// Tells a rejection of one record from a rejection of the step.
pub(super) fn recoverable<T>(result: Result<T, Rejection>) -> Attempt<T> {
    match result {
        Err(fatal @ (Rejection::Damaged | Rejection::Restoring | Rejection::RevocationPending)) => Err(fatal),
        result => Ok(result),
    }
}
