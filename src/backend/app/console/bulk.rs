//! Makes one change to many users, with the rights of the caller.
//!
//! # Why the cluster does not run this as a background job
//! A job that runs as the system has more rights than the caller who started it. So a page makes the change step by step, and
//! keeps the list of the remaining users. It is safe to repeat a step: users who already have the change are skipped.

mod judge;

use std::collections::BTreeMap;

use conclave_cluster::state::View;
use futures_util::future::join_all;
use tokio::time::Instant;

use crate::app::passwords::password_policy;
use crate::app::permit::ReadUsers;
use crate::app::user_list::Wanted;
use crate::app::{App, Caller, Failure, Permit, Request};
use crate::auth::mint::ApiKeyForm;
use crate::auth::password::Password;
use crate::domain::audit::search::{By, Order, Pattern, page};
use crate::domain::audit::{self, AuditHead, Trail};
use crate::domain::end_date::{self, EndDateCommand};
use crate::domain::group::Group;
use crate::domain::mail::link::LinkCommand;
use crate::domain::policy::PasswordPolicy;
use crate::domain::user::list::changed_at;
use crate::domain::user::{self, User, UserStatus};
use crate::domain::{
    AccountId, Action, Actor, GroupId, MAX_TRANSACTION, PasswordHash, Principal, Rejection, Resource,
    RoleName, SessionId, Timestamp, UserId, level, mail,
};
use crate::replica::Consistency;
use judge::{Judge, no_password};
pub use judge::{restoring, revision_for_restoring};

/// The change to each user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Change {
    Enable,
    Disable,
    Delete,
    /// Cancels a scheduled deletion, as long as the user still exists.
    Restore,
    Assign(RoleName),
    Unassign(RoleName),
    Join(Group),
    Leave(Group),
    EndSessions,
    /// Replaces the password by an unknown one, and mails a link to set a new one.
    NewPassword,
}

/// The users to change.
#[derive(Clone, Debug)]
pub enum Whom {
    These(Vec<UserId>),
    /// All users that match, with an id after this one.
    Matching(Wanted, Option<UserId>),
    /// The users of an earlier change, to undo it.
    Changed(Changed),
}

/// An earlier change, as the audit log has recorded it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Changed {
    pub change: Change,
    /// The session of the same caller that made the change.
    pub session: SessionId,
    /// The number of the record before the first one, and of the last one.
    pub after: u64,
    pub last: u64,
}

/// Why a user is skipped.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Why {
    Yourself,
    Root,
    AlreadySo,
    /// The user has the role, or is in the group, only through another group.
    Inherited,
    /// The user is deleted. Only restoring may bring them back.
    Deleted,
    /// The user was changed after the earlier change.
    ChangedSince,
    /// The membership had an end date, which the history no longer has. The user must not return for good.
    HadEndDate,
    /// The user cannot receive the link.
    NoMail,
    /// A directory has disabled the user.
    Leaver,
    /// The caller may not make the change. Contains the missing permission.
    Forbidden(String),
}

/// The effect that a change would have.
#[derive(Debug, Default)]
pub struct Preview {
    /// The first users who would be changed.
    pub first: Vec<User>,
    pub count: usize,
    /// The number of users for whom the caller cannot undo the change.
    pub lasting: usize,
    pub skipped: BTreeMap<Why, usize>,
    /// Whether there are more users, who were not checked in time.
    pub is_partial: bool,
    /// The actions of a change of roles or groups, to preview the access that they give and remove.
    pub actions: Vec<Action>,
    /// The skipped users who inherit what is removed.
    pub keepers: Keepers,
}

/// The users who still have a removed role, or are still in a group that they left, through another group.
#[derive(Debug, Default)]
pub struct Keepers {
    /// The first of them, each with a group of its own that is the reason.
    pub first: Vec<(UserId, GroupId)>,
    pub count: usize,
}

/// A change in progress.
#[derive(Debug)]
pub struct Run {
    pub change: Change,
    /// The remaining users.
    pub whom: Whom,
    pub done: usize,
    pub skipped: BTreeMap<Why, usize>,
    pub refused: Vec<(UserId, Rejection)>,
    /// Whether the caller may undo the change for at least one user.
    pub may_undo: bool,
    pub keepers: Keepers,
}

/// The maximum number of users that a preview lists.
const FIRST: usize = 20;

impl Change {
    /// The change that undoes this one, if there is one.
    pub fn opposite(&self) -> Option<Self> {
        match self {
            Self::Enable => Some(Self::Disable),
            Self::Disable => Some(Self::Enable),
            Self::Delete => Some(Self::Restore),
            Self::Restore => Some(Self::Delete),
            Self::Assign(role) => Some(Self::Unassign(role.clone())),
            Self::Unassign(role) => Some(Self::Assign(role.clone())),
            Self::Join(group) => Some(Self::Leave(group.clone())),
            Self::Leave(group) => Some(Self::Join(group.clone())),
            Self::EndSessions | Self::NewPassword => None,
        }
    }

    /// Whether the change is about a role or a group.
    pub const fn is_about_access(&self) -> bool {
        matches!(self, Self::Assign(_) | Self::Unassign(_) | Self::Join(_) | Self::Leave(_))
    }

    /// The maximum number of users in one transaction. Restoring a user may take two actions.
    fn at_once(&self) -> usize {
        if matches!(self, Self::Restore | Self::NewPassword) { MAX_TRANSACTION / 2 } else { MAX_TRANSACTION }
    }
}

impl Keepers {
    /// The most users in `first`.
    pub const MAX_NAMED: usize = 50;

    fn add(&mut self, user: UserId, group: GroupId) {
        self.count = self.count.saturating_add(1);
        if self.first.len() < Self::MAX_NAMED {
            self.first.push((user, group));
        }
    }
}

impl Whom {
    /// Takes at most `most` users from the front, and returns them and the others. Blocks while it reads some thousand users.
    fn split(
        self,
        permit: &Permit<ReadUsers>,
        most: usize,
        now: Timestamp,
    ) -> Result<(Vec<User>, Self), Rejection> {
        match self {
            Self::These(mut ids) => {
                let others = ids.split_off(ids.len().min(most));
                Ok((existing(permit, ids)?, Self::These(others)))
            }
            Self::Matching(wanted, after) => {
                let (users, reached) = wanted.by_id(permit, after, most, now)?;
                let others = match reached {
                    Some(id) => Self::Matching(wanted, Some(id)),
                    None => Self::These(Vec::new()),
                };
                Ok((users, others))
            }
            // Only the audit log knows these users: `App::changed` reads them.
            Self::Changed(_) => Ok((Vec::new(), Self::These(Vec::new()))),
        }
    }

    /// Whether no users are left.
    pub fn is_nobody(&self) -> bool {
        matches!(self, Self::These(ids) if ids.is_empty())
    }
}

/// The users with these ids, without deleted ones.
fn existing(permit: &Permit<ReadUsers>, ids: Vec<UserId>) -> Result<Vec<User>, Rejection> {
    let mut users = Vec::new();
    for id in ids {
        let found = user::find(permit.rows(), permit.account(), id)?.map(|row| row.value);
        users.extend(found.filter(|user| user.status != UserStatus::Deleted));
    }
    Ok(users)
}

impl Preview {
    /// Calculates the effect of a change. Blocks until `until` at most, or longer for the first users.
    ///
    /// # Errors
    /// [`Rejection::NotFound`] for an unknown role; [`Rejection::Damaged`] if a row does not decode.
    pub fn new(
        permit: &Permit<ReadUsers>,
        caller: &Caller,
        change: &Change,
        mut whom: Whom,
        now: Timestamp,
        until: Instant,
    ) -> Result<Self, Rejection> {
        let judge = Judge::new(permit, caller, now)?;
        let mut preview = Self::default();
        while !whom.is_nobody() && !preview.is_partial {
            let (users, others) = whom.split(permit, change.at_once(), now)?;
            whom = others;
            for user in users {
                if let Some(why) = judge.why_not(change, &user)? {
                    if let Some(group) = judge.inherits_from(change, user.id)? {
                        preview.keepers.add(user.id, group);
                    }
                    *preview.skipped.entry(why).or_default() += 1;
                    continue;
                }
                if change.is_about_access() {
                    preview.actions.push(judge.action(change, user.id, &no_password())?);
                }
                preview.count += 1;
                preview.lasting += usize::from(!judge.may_undo(change, user.id)?);
                if preview.first.len() < FIRST {
                    preview.first.push(user);
                }
            }
            preview.is_partial = !whom.is_nobody() && until <= Instant::now();
        }
        Ok(preview)
    }
}

impl Run {
    /// A change that has not started yet.
    pub fn new(change: Change, whom: Whom) -> Self {
        let (skipped, refused) = (BTreeMap::new(), Vec::new());
        Self { change, whom, done: 0, skipped, refused, may_undo: false, keepers: Keepers::default() }
    }
}

impl App {
    /// Continues a change until the time `until`, in transactions. After a failure, `run` counts the users who were changed
    /// before it, and the next call continues from there.
    ///
    /// # Errors
    /// A failure that concerns all users, and not only some.
    pub async fn change_users(
        &self,
        caller: &Caller,
        run: &mut Run,
        until: Instant,
        request: &Request,
    ) -> Result<(), Failure> {
        let mut step = 0;
        while !run.whom.is_nobody() {
            self.change_some(caller, run, &request.step(step)).await?;
            step += 1;
            if until <= Instant::now() {
                break;
            }
        }
        Ok(())
    }

    /// The actions by which `change` undoes an earlier change of roles or groups, to preview them. `None` if they cannot be listed
    /// by the time `until`.
    pub async fn list_undo_actions(
        &self,
        permit: &Permit<ReadUsers>,
        caller: &Caller,
        change: &Change,
        mut whom: Whom,
        (until, deadline): (Instant, Instant),
    ) -> Result<Option<Vec<Action>>, Failure> {
        let mut actions = Vec::new();
        while let Whom::Changed(earlier) = whom {
            if until <= Instant::now() {
                return Ok(None);
            }
            let (users, others) = self
                .changed(permit, caller, &earlier, &mut Vec::new(), &mut BTreeMap::new(), deadline)
                .await?;
            whom = others;

            let judge = Judge::new(permit, caller, self.now(permit.rows()))?;
            for user in &users {
                if judge.why_not(change, user)?.is_none() {
                    actions.push(judge.action(change, user.id, &no_password())?);
                }
            }
        }
        Ok(Some(actions))
    }

    async fn change_some(&self, caller: &Caller, run: &mut Run, request: &Request) -> Result<(), Failure> {
        let view = self.view(Consistency::Linearizable, request.deadline).await?;
        let (permit, now) = (caller.authorize::<ReadUsers>(&view, &view)?, self.now(&view));
        let mut skipped = Vec::new();
        let mut rejoining = BTreeMap::new();
        let (users, others) = if let Whom::Changed(changed) = &run.whom {
            self.changed(&permit, caller, changed, &mut skipped, &mut rejoining, request.deadline).await?
        } else {
            let (whom, permit, most) = (run.whom.clone(), permit.clone(), run.change.at_once());
            self.scans.run(caller.account(), move || whom.split(&permit, most, now)).await??
        };
        let is_new_password = run.change == Change::NewPassword;
        let sends_demand = is_new_password && level::of(&view)? >= level::STEP_UP;
        let password = if is_new_password {
            self.unknown_password(&view, caller.account(), request).await?
        } else {
            no_password()
        };
        let (mut actions, mut logins) = (Vec::new(), Vec::new());
        let mut keepers = Vec::new();
        let judge = Judge::new(&permit, caller, now)?;
        for user in &users {
            keepers.extend(judge.inherits_from(&run.change, user.id)?.map(|group| (user.id, group)));
            let why_not = judge.why_not(&run.change, user)?;
            // If a response was lost, an earlier step may already have made the change.
            if !run.may_undo && matches!(why_not, None | Some(Why::AlreadySo | Why::Inherited)) {
                run.may_undo = judge.may_undo(&run.change, user.id)?;
            }
            if let Some(why) = why_not {
                skipped.push(why);
                continue;
            }
            let mut action = match rejoining.remove(&user.id) {
                Some(action) => action,
                None => judge.action(&run.change, user.id, &password)?,
            };
            if sends_demand {
                let email = Action::Link(LinkCommand::DemandPassword { user: user.id });
                action = Action::Transaction(vec![action, email]);
            }
            actions.push((user.id, action));
            logins.push((user.id, user.login()));
        }
        let refused = self.try_all(caller, actions, request).await?;
        logins.retain(|(id, _)| !refused.iter().any(|(refused, _)| refused == id));
        let done = logins.len();
        if is_new_password && !sends_demand {
            // Without a link, these users cannot sign in. If this fails, the next call repeats the change for all of them.
            self.mail_links(caller, logins, request).await?;
        }
        run.done += done;
        run.refused.extend(refused);
        for why in skipped {
            *run.skipped.entry(why).or_default() += 1;
        }
        for (user, group) in keepers {
            run.keepers.add(user, group);
        }
        run.whom = others;
        Ok(())
    }

    /// The next users of an earlier change, and the others. Users who were changed after it are skipped. `rejoining` gets the
    /// actions of those who return to a group with an end date.
    async fn changed(
        &self,
        permit: &Permit<ReadUsers>,
        caller: &Caller,
        changed: &Changed,
        skipped: &mut Vec<Why>,
        rejoining: &mut BTreeMap<UserId, Action>,
        deadline: Instant,
    ) -> Result<(Vec<User>, Whom), Failure> {
        let (rows, account) = (permit.rows(), permit.account());
        let head = audit::head(rows, account, Trail::Acts)?;
        let head = AuditHead { sequence: head.sequence.min(changed.last), ..head };
        let (action, target) = recorded(&changed.change, level::of(rows)?);
        let wanted = audit::search::Wanted {
            action: Some(Pattern::Exact(action.to_owned())),
            target: Some(Pattern::Prefix(target)),
            by: Some(By::Principals(vec![caller.principal()])),
            ..audit::search::Wanted::default()
        };
        let at = (Order::OldestFirst, Some(changed.after));
        let most = changed.change.opposite().map_or(MAX_TRANSACTION, |back| back.at_once());
        let reading = self.read_trail(rows, account, Trail::Acts, deadline, move |records| {
            page(records, &head, &wanted, at, most)
        });
        let found = reading.await?;
        let others = match found.next {
            Some(after) => Whom::Changed(Changed { after, ..changed.clone() }),
            None => Whom::These(Vec::new()),
        };
        let by = Actor::SignedIn { principal: caller.principal(), session: changed.session };
        let mut users = Vec::new();
        for record in found.records.iter().filter(|record| record.by == by) {
            let id = record.target.rsplit_once("user/").and_then(|(_, id)| id.parse().ok());
            let Some(id) = id else { continue };
            if changed_at(rows, account, id)? > record.revision {
                skipped.push(Why::ChangedSince);
                continue;
            }

            // The record says whether there was a date, also after the history has dropped that revision.
            if let Change::Leave(from) = &changed.change
                && record.detail.contains("expires_at")
            {
                let Some(action) = rejoin_until_end(permit, from.id, id, record.revision)? else {
                    skipped.push(Why::HadEndDate);
                    continue;
                };
                rejoining.insert(id, action);
            }
            users.extend(existing(permit, vec![id])?);
        }
        Ok((users, others))
    }

    /// The hash of a random password that is not stored, and how many earlier passwords are kept.
    async fn unknown_password(
        &self,
        view: &View,
        account: AccountId,
        request: &Request,
    ) -> Result<(PasswordHash, u8), Failure> {
        // Without mails, the users could never sign in again.
        if !mail::is_configured(view)? {
            return Err(Rejection::NoMail.into());
        }
        let drawn = self.mint(request)?.api_key(ApiKeyForm::Prefixed)?;
        let hash = self.hasher.for_account(account).hash(Password::parse(drawn)?).await?;
        let policy = password_policy(view, account, PasswordPolicy::MODERN)?;
        Ok((PasswordHash::new(hash), policy.remembered()))
    }

    /// Runs all actions in one transaction. If it is rejected, runs each action by itself, and returns the rejected ones.
    async fn try_all(
        &self,
        caller: &Caller,
        actions: Vec<(UserId, Action)>,
        request: &Request,
    ) -> Result<Vec<(UserId, Rejection)>, Failure> {
        if actions.is_empty() {
            return Ok(Vec::new());
        }
        let all = actions.iter().flat_map(|(_, action)| action.each()).cloned().collect();
        let together = caller.command(request, Vec::new(), Action::Transaction(all));
        match self.execute(&together, request).await {
            Ok(_) => return Ok(Vec::new()),
            Err(Failure::Rejected(rejection)) if is_about_some(&rejection) => {}
            Err(failure) => return Err(failure),
        }
        let each = actions.into_iter().zip(1..).map(|((user, action), step)| async move {
            let request = request.step(step);
            (user, self.execute(&caller.command(&request, Vec::new(), action), &request).await)
        });
        let mut refused = Vec::new();
        for (user, done) in join_all(each).await {
            match done {
                Ok(_) => {}
                Err(Failure::Rejected(rejection)) if is_about_some(&rejection) => {
                    refused.push((user, rejection));
                }
                Err(failure) => return Err(failure),
            }
        }
        Ok(refused)
    }

    /// Mails links to set a new password, until all nodes know [`LinkCommand::DemandPassword`].
    /// Users who got too many such mails lately get none, and can request one later.
    async fn mail_links(
        &self,
        caller: &Caller,
        logins: Vec<(UserId, String)>,
        request: &Request,
    ) -> Result<(), Failure> {
        let each = logins.into_iter().zip(1_001..).map(|((_, login), step)| async move {
            let (request, others) = (request.step(step), user::other_spellings(&login));
            let action = Action::Link(LinkCommand::AskNewPassword { login, others, language: None });
            self.execute(&caller.command(&request, Vec::new(), action), &request).await
        });
        join_all(each).await.into_iter().try_for_each(|done| done.map(drop))
    }
}

/// The action that undoes the removal at `revision` of a member with an end date. `None` if the history lacks that date.
fn rejoin_until_end(
    permit: &Permit<ReadUsers>,
    group: GroupId,
    user: UserId,
    revision: u64,
) -> Result<Option<Action>, Rejection> {
    let Ok(before) = permit.rows().as_of(revision.saturating_sub(1)) else { return Ok(None) };

    let member = Principal::User(user);
    let expires_at = end_date::of_member(&before, permit.account(), group, &member)?;
    Ok(expires_at.map(|_| Action::EndDate(EndDateCommand::AddMember { group, member, expires_at })))
}

/// Whether a rejection may concern only some of the users, and not the caller.
fn is_about_some(rejection: &Rejection) -> bool {
    !rejection.is_by_policy()
        && !matches!(rejection, Rejection::Unauthenticated | Rejection::ProofTooOld | Rejection::Damaged)
}

/// The action in the audit records of a change, and the beginning of their targets.
fn recorded(change: &Change, level: u32) -> (&'static str, String) {
    match change {
        Change::Restore if level >= level::CANCELLED_DELETIONS => ("user.cancel-delete", "user/".to_owned()),
        Change::Enable | Change::Restore => ("user.enable", "user/".to_owned()),
        Change::Disable => ("user.disable", "user/".to_owned()),
        Change::Delete => ("user.schedule-delete", "user/".to_owned()),
        Change::Assign(role) => ("role.assign", format!("role/{role} to user/")),
        Change::Unassign(role) => ("role.unassign", format!("role/{role} from user/")),
        Change::Join(group) => ("group.add-member", format!("{} user/", Resource::Group(group.id))),
        Change::Leave(group) => ("group.remove-member", format!("{} user/", Resource::Group(group.id))),
        Change::EndSessions => ("session.end-all", "user/".to_owned()),
        Change::NewPassword => ("user.set-password", "user/".to_owned()),
    }
}
