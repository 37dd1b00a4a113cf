//! Turns every change of a user into a `user.*` audit record, whichever command made it.
//!
//! # Why the rows are watched
//! Applications keep copies of the users, and subscribe to `user.*`. Many commands change a user under another name, such as
//! `invitation.accept`, and programs depend on these names. So a second record follows theirs. It is derived from the rows
//! that the command wrote, so that no future command can forget it.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use super::{User, UserStatus, find, find_password};
use crate::end_date::EndDateCommand;
use crate::openid::OpenIdCommand;
use crate::rows::{TableTag, split_key_of, tables};
use crate::session::Proof;
use crate::user::deletion;
use crate::{
    AccountId, Action, Context, PasswordHash, Principal, RawRow, Read, Rejection, Reply, Rows, UserId, audit,
    level, openid,
};

/// The users that an action may have changed, as they were before it. `None` if they did not exist.
#[derive(Default)]
pub(crate) struct Touched(BTreeMap<UserId, Result<Option<State>, Rejection>>);

/// What subscribers learn about.
#[derive(PartialEq, Eq)]
struct State {
    user: User,
    password: Option<PasswordHash>,
    is_verified: bool,
    is_leaving: bool,
}

/// Runs `action` by means of `run`, and notes the users whose rows it writes.
pub(crate) fn watch(
    context: &mut Context<'_>,
    action: &Action,
    run: fn(&mut Context<'_>, &Action) -> Result<Reply, Rejection>,
) -> Result<(Reply, Touched), Rejection> {
    // A restore writes all users, and gets one record for them. An import, a plan and an expiry write their own records.
    if context.level < level::USER_EVENTS
        || matches!(
            action,
            Action::FinishRestore(_)
                | Action::Restore(_)
                | Action::Import(_)
                | Action::Configuration(_)
                | Action::EndDate(EndDateCommand::Expire { .. })
        )
    {
        return Ok((run(context, action)?, Touched::default()));
    }
    let mut watched = Watched { rows: context.rows, account: context.account, touched: Touched::default() };
    let reply = run(&mut Context { rows: &mut watched, ..*context }, action)?;
    Ok((reply, watched.touched))
}

impl Touched {
    /// Records the changes, unless the action's own record is a `user.*` record about that user.
    pub(crate) fn record(
        self,
        context: &mut Context<'_>,
        action: &Action,
        reply: &Reply,
    ) -> Result<(), Rejection> {
        if matches!(action, Action::FinishRestore(_)) && context.level >= level::USER_EVENTS {
            return audit::append_beside(context, "user.restore-all", audit::described(action, reply).1, "");
        }
        for (id, before) in self.0 {
            let (cause, about) = audit::described(action, reply);
            let target = Principal::User(id).to_string();
            if cause.starts_with("user.") && about == target {
                continue;
            }
            let after = State::of(context.rows, context.account, id)?;
            let before = before?;
            for (name, detail) in changes(before.as_ref(), after.as_ref(), cause) {
                audit::append_beside(context, name, target.clone(), &detail)?;
            }
            if before.is_none() && context.level >= level::INVITATIONS_BY_SSO && is_provider_sign_in(action) {
                audit::append_invited_attributes(context, id)?;
            }
        }

        // Subscribers must learn of the user first.
        if let Action::Link(command) = action
            && let Some(user) = command.new_user()
        {
            audit::append_invited_attributes(context, user)?;
        }
        Ok(())
    }
}

fn is_provider_sign_in(action: &Action) -> bool {
    let (Action::OpenSession(new) | Action::OpenId(OpenIdCommand::SignInBrowser { new, .. })) = action else {
        return false;
    };
    matches!(new.proof, Proof::Provider(_))
}

/// The action and the detail of each record. The detail is `cause`, or for `user.update` the changed fields, as always.
fn changes(before: Option<&State>, after: Option<&State>, cause: &str) -> Vec<(&'static str, String)> {
    let caused = |name| (name, cause.to_owned());
    let (before, after) = match (before, after) {
        (None, None) => return Vec::new(),
        (None, Some(_)) => return vec![caused("user.create")],
        (Some(_), None) => return vec![caused("user.delete")],
        (Some(before), Some(after)) => (before, after),
    };
    let (old, new) = (&before.user, &after.user);
    let fields = [
        ("email", old.email != new.email),
        ("email_verified", before.is_verified != after.is_verified),
        ("first_name", old.first_name != new.first_name),
        ("last_name", old.last_name != new.last_name),
        ("name", old.name != new.name),
    ];
    let fields: Vec<&str> =
        fields.into_iter().filter_map(|(name, differs)| differs.then_some(name)).collect();
    let mut records = Vec::new();
    if !fields.is_empty() {
        records.push(("user.update", fields.join(", ")));
    }
    if before.password != after.password {
        records.push(caused(if after.password.is_some() {
            "user.set-password"
        } else {
            "user.delete-password"
        }));
    }
    if (old.status, before.is_leaving) != (new.status, after.is_leaving) {
        records.push(caused(match (after.is_leaving, new.is_active()) {
            (true, _) => "user.schedule-delete",
            (false, true) => "user.enable",
            (false, false) => "user.disable",
        }));
    }
    records
}

impl State {
    fn of(rows: &dyn Read, account: AccountId, id: UserId) -> Result<Option<Self>, Rejection> {
        let found = find(rows, account, id)?.map(|row| row.value);
        let Some(user) = found.filter(|user| user.status != UserStatus::Deleted) else { return Ok(None) };
        Ok(Some(Self {
            password: find_password(rows, account, id)?.map(|row| row.value.hash),
            is_verified: openid::email::is_verified(rows, account, &user)?,
            is_leaving: deletion::find(rows, account, id)?.is_some(),
            user,
        }))
    }
}

/// The tables from which a [`State`] is read. All have the user's id as their key.
const WATCHED: [TableTag; 5] = [
    tables::USER.tag(),
    tables::PASSWORD.tag(),
    tables::CONFIRMED_EMAIL.tag(),
    tables::VOUCHED_EMAIL.tag(),
    tables::DELETION.tag(),
];

/// Rows that read the state of a user before the first write to it.
struct Watched<'r> {
    rows: &'r mut dyn Rows,
    account: AccountId,
    touched: Touched,
}

impl Watched<'_> {
    fn note(&mut self, key: &[u8]) {
        if let Some((tag, id)) = split_key_of(self.account, key)
            && WATCHED.contains(&tag)
            && let Ok(id) = uuid::Uuid::from_slice(id).map(UserId::new)
        {
            self.touched.0.entry(id).or_insert_with(|| State::of(self.rows, self.account, id));
        }
    }
}

impl Read for Watched<'_> {
    fn get(&self, key: &[u8]) -> Option<RawRow<'_>> {
        self.rows.get(key)
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: &mut dyn FnMut(&[u8], RawRow<'_>) -> ControlFlow<()>,
    ) {
        self.rows.scan(prefix, after, visit);
    }

    fn count(&self, prefix: &[u8], most: usize) -> usize {
        self.rows.count(prefix, most)
    }
}

impl Rows for Watched<'_> {
    fn put(&mut self, key: &[u8], value: &[u8]) {
        self.note(key);
        self.rows.put(key, value);
    }

    fn delete(&mut self, key: &[u8]) {
        self.note(key);
        self.rows.delete(key);
    }

    fn forget(&mut self, key: &[u8]) {
        self.note(key);
        self.rows.forget(key);
    }
}
