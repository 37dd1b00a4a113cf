//! Runs the real rules on rows whose changes stay in the memory of one node.

use core::net::IpAddr;

use super::MAX_ACTIONS;
use crate::apply::dispatch;
use crate::authority::{self, Caller};
use crate::credential::machine;
use crate::effective::Grantor;
use crate::effective::preview::{self, Preview};
use crate::openid::client::ClientId;
use crate::rows::overlay::{Changes, Overlay};
use crate::rows::tables;
use crate::{AccountId, Action, Command, Context, Origin, Read, Rejection, Reply, Timestamp, guard, level};

/// What some actions would change.
#[derive(Debug, Default)]
pub struct Draft {
    changes: Changes,
    /// The actions that had an effect.
    pub actions: Vec<Action>,
}

/// Newer than every stored row.
const REVISION: u64 = u64::MAX;

impl Draft {
    /// `base` with the changes.
    pub fn rows<'r>(&'r mut self, base: &'r dyn Read) -> impl Read + 'r {
        Overlay { base, changes: &mut self.changes, revision: REVISION }
    }

    /// Runs actions on `base`, even those that the caller may not run: a reader can plan too. Also returns the first denial.
    /// It stops once there are more actions than a plan can have.
    pub fn of(
        base: &dyn Read,
        (account, caller, address): (AccountId, &Caller, Option<IpAddr>),
        at: Timestamp,
        actions: Vec<Action>,
    ) -> Result<(Self, Option<Rejection>), Rejection> {
        let (mut draft, mut denial) = (Self::default(), None);
        let mut rows = Overlay { base, changes: &mut draft.changes, revision: REVISION };
        let (level, origin) = (level::of(base)?, &Origin::default());
        let mut context =
            Context { rows: &mut rows, level, account, at, revision: REVISION, caller, origin, address };
        for action in actions {
            let decision = authority::refused(context.rows, account, caller, &action);
            if dispatch(&mut context, &action)? != Reply::Changed(false) {
                denial = denial.or(decision.err());
                draft.actions.push(action);
            }
            if draft.actions.len() > MAX_ACTIONS {
                break;
            }
        }
        Ok((draft, denial))
    }

    /// Adds what the guards will do after the last action, and returns the changed clients that lose credentials by that. If the
    /// guards reject the changes, it adds nothing: [`rehearse`] reports that.
    pub fn run_guards(
        &mut self,
        base: &dyn Read,
        (account, caller, address): (AccountId, &Caller, Option<IpAddr>),
        at: Timestamp,
    ) -> Result<Vec<ClientId>, Rejection> {
        let mut changes = Changes::default();
        let mut after = Overlay { base, changes: &mut changes, revision: REVISION };
        let level = level::of(base)?;
        let origin = &Origin::default();
        let mut context =
            Context { rows: &mut after, level, account, at, revision: REVISION, caller, origin, address };

        let by = Grantor::of_caller(&context);
        let guarded = guard::run(&mut context, &by, |context| {
            self.changes.clone().commit(context.rows);
            Ok(())
        });
        if guarded.is_err() {
            return Ok(Vec::new());
        }

        let before = Overlay { base, changes: &self.changes, revision: REVISION };
        let prefix = tables::OPENID_CLIENT.key(account, &[]);
        let mut losing = Vec::new();
        for (key, _) in self.changes.below(&prefix) {
            let id = machine::client_in(key.get(prefix.len()..).unwrap_or_default())?;
            if machine::count_of_client(&after, account, &id, at)?
                < machine::count_of_client(&before, account, &id, at)?
            {
                losing.push(id);
            }
        }

        self.changes = changes;
        Ok(losing)
    }

    /// Who gains and who loses what by the changes. It stops once `has_time` returns `false`.
    pub fn preview(
        &self,
        base: &dyn Read,
        account: AccountId,
        at: Timestamp,
        has_time: &dyn Fn() -> bool,
    ) -> Result<Preview, Rejection> {
        preview::of_changes(base, &self.changes, account, at, has_time)
    }

    /// Adds a draft that was made on the rows of this one.
    pub fn append(&mut self, later: Self) {
        self.changes.append(later.changes);
        self.actions.extend(later.actions);
    }
}

/// The reply that the command would get.
pub fn rehearse(
    base: &dyn Read,
    at: Timestamp,
    command: &Command,
    address: Option<IpAddr>,
) -> Result<Reply, Rejection> {
    crate::apply_from(
        &mut Overlay { base, changes: &mut Changes::default(), revision: REVISION },
        at,
        REVISION,
        command,
        address,
    )
}
