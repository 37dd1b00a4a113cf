//! Authorization: decides which caller may run which action. The API layer calls it for a quick answer, and
//! `apply` calls it again for the final decision.
//!
//! - The root user may do everything in its account, and no other user may change the root user.
//! - The holder of an account's key may do everything with names, roles and their keys in the account.
//! - All users and service accounts may read and change themselves, within [`self_service`].
//! - Everything else needs a permission of the `iam:` family, held through a role.
//! - No caller can grant more than it holds. To assign a role, to add a permission to a role, or to take over a
//!   principal (its password, its keys, enabling it), the caller must hold or manage everything that it would gain.
//! - An application that acts for a user has only the permissions in its [`Limit`], and never changes that user.
//! - A session from an organization's provider may do next to nothing outside that organization: see [`confinement`].
//! - An access policy can withhold all administrative rights from a request, also those of the root user.

pub(crate) mod administrators;
mod grants;
mod known;
pub mod permission;

use core::net::IpAddr;
use std::collections::BTreeSet;
use std::rc::Rc;

use crate::access_policy::administration;
use crate::access_request::activation;
use crate::delegation::{self, Managed};
use crate::group::nested::{self, Reached};
use crate::openid::api_access::{self, Limit};
use crate::organization::{self, confinement};
use crate::rows::Read;
use crate::rule::Callers;
use crate::settings::{Registration, SettingsChanges};
use crate::user::UserStatus;
use crate::{
    AccountId, Action, Actor, Context, GroupId, Noun, Principal, Rejection, RoleName, SecretHash, SessionId,
    Timestamp, UserId, account, directory, effective, group, holder, level, membership, role, self_service,
    session, sign_in,
};
pub use grants::givable;
pub(crate) use grants::is_allowed;
pub(crate) use known::KnownRights;

/// The caller of a command, as found in the rows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Caller {
    Anonymous,
    System,
    SignedIn {
        principal: Principal,
        session: SessionId,
        is_root: bool,
        /// Why an access policy withholds the administrative rights. It holds for the whole command.
        withheld: Option<Rejection>,
    },
    KeyHolder(SecretHash),
}

impl Caller {
    /// The rejection for each use of an administrative right, if an access policy withholds them.
    pub const fn withheld(&self) -> Option<&Rejection> {
        match self {
            Self::SignedIn { withheld, .. } => withheld.as_ref(),
            Self::Anonymous | Self::System | Self::KeyHolder(_) => None,
        }
    }

    /// The session that authenticated the command.
    pub(crate) fn session(&self) -> Option<SessionId> {
        match self {
            Self::SignedIn { session, .. } => Some(*session),
            Self::Anonymous | Self::System | Self::KeyHolder(_) => None,
        }
    }

    pub(crate) fn actor(&self) -> Actor {
        match self {
            Self::Anonymous => Actor::Anonymous,
            Self::System => Actor::System,
            Self::SignedIn { principal, session, .. } => {
                Actor::SignedIn { principal: *principal, session: *session }
            }
            Self::KeyHolder(key) => Actor::KeyHolder(*key),
        }
    }
}

/// Looks up the caller of a request from `address`. Its session must be live at `at`.
///
/// # Errors
/// [`Rejection::Unauthenticated`] if the session is not live, or does not belong to the caller.
pub fn caller(
    rows: &dyn Read,
    account: AccountId,
    by: &Actor,
    address: Option<IpAddr>,
    at: Timestamp,
) -> Result<Caller, Rejection> {
    match by {
        Actor::Anonymous => Ok(Caller::Anonymous),
        Actor::System => Ok(Caller::System),
        Actor::SignedIn { principal: principal @ Principal::Service(id), session }
            if directory::exists(rows, account, *id) =>
        {
            if !directory::may_act(rows, account, *id, *session, at)? {
                return Err(Rejection::Unauthenticated);
            }
            Ok(Caller::SignedIn { principal: *principal, session: *session, is_root: false, withheld: None })
        }
        Actor::SignedIn { principal, session } => {
            let live = session::live(rows, account, *session, at)?;
            if live.session.principal != *principal {
                return Err(Rejection::Unauthenticated);
            }

            let is_confined = live.session.method.via().is_some()
                && organization::access::confinement(rows, account, *session)?.is_some();
            let withheld = if is_confined {
                Some(confinement::denial())
            } else {
                match administration::find_case(rows, account, (*principal, *session), address, at)? {
                    Some(case) => administration::find_denial(rows, account, &case)?,
                    None => None,
                }
            };
            Ok(Caller::SignedIn {
                principal: *principal,
                session: *session,
                is_root: live.standing.is_root,
                withheld,
            })
        }
        Actor::KeyHolder(key) => match holder::account_of(rows, key)? {
            Some(owned) if owned == account => Ok(Caller::KeyHolder(*key)),
            Some(_) | None => Err(Rejection::Unauthenticated),
        },
    }
}

/// Whether the principal holds `permission`: the root user always does, others through a role on `*`, their own or a group's.
///
/// # Errors
/// [`Rejection::NotFound`] if the principal is disabled, deleted or unknown; [`Rejection::Damaged`].
pub fn holds(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
    permission: &str,
) -> Result<bool, Rejection> {
    if principal.standing(rows, account)?.is_root {
        return Ok(true);
    }
    effective::give(rows, account, principal, permission)
}

/// Whether `caller` may do `action` in `account`.
///
/// # Errors
/// [`Rejection::Forbidden`] with the missing permission, [`Rejection::Unauthenticated`] for an anonymous
/// caller, or [`Rejection::NotFound`] if the target does not exist.
pub fn may(rows: &dyn Read, account: AccountId, caller: &Caller, action: &Action) -> Result<(), Rejection> {
    authorize(rows, account, caller, action, &Rc::default())
}

/// Answers [`may`] for any number of actions, and reads the caller's groups once.
pub fn prepare_decisions(rows: &dyn Read, account: AccountId, caller: Caller) -> impl Fn(&Action) -> bool {
    let known = Rc::default();
    move |action| authorize(rows, account, &caller, action, &known).is_ok()
}

/// Like [`may`], with what earlier decisions know about the same caller.
pub(crate) fn authorize(
    rows: &dyn Read,
    account: AccountId,
    caller: &Caller,
    action: &Action,
    known: &Rc<KnownRights>,
) -> Result<(), Rejection> {
    if let Action::Transaction(actions) = action {
        return actions.iter().try_for_each(|action| authorize(rows, account, caller, action, known));
    }
    if let Action::Hosted { action, .. } = action {
        return authorize(rows, account, caller, action, known);
    }
    if let Action::Observe(_) = action {
        system(caller)?;
        return if account == AccountId::CLUSTER { Ok(()) } else { existing_account(rows, account) };
    }
    match action.spec().callers {
        Callers::Anyone => Ok(()),
        Callers::System => system(caller),
        Callers::KeyHolder => key_holder(caller),
        Callers::SignedIn => match caller {
            Caller::Anonymous => Err(Rejection::Unauthenticated),
            Caller::System => existing_account(rows, account),
            Caller::KeyHolder(_) => by_key(action),
            Caller::SignedIn { principal, is_root, session, withheld } => {
                crate::operator::check_provider_session(rows, account, *session, action)?;
                confinement::check_action(rows, account, (principal, *session), action)?;
                let limit = api_access::limit_of(rows, account, *session)?;
                let is_withheld = withheld.is_some();
                let me = Me {
                    rows,
                    account,
                    principal,
                    session: Some(*session),
                    is_root: *is_root,
                    limit,
                    is_withheld,
                    activated: Vec::new(),
                    known: Rc::clone(known),
                };

                me.may(action).map_err(|rejection| match withheld {
                    Some(denial) if me.is_due_to_policy(action, &rejection) => denial.clone(),
                    Some(_) | None => rejection,
                })
            }
        },
    }
}

/// Rejects like [`may`], but only if the caller lacks a permission. In a transaction, an earlier action may
/// create the target of a later one, so a missing target is not an error here.
pub fn refused(
    rows: &dyn Read,
    account: AccountId,
    caller: &Caller,
    action: &Action,
) -> Result<(), Rejection> {
    let known = Rc::default();
    for action in action.each() {
        if let Err(refusal) = authorize(rows, account, caller, action, &known)
            && (refusal.is_by_policy()
                || matches!(refusal, Rejection::Forbidden(_) | Rejection::Unauthenticated))
        {
            return Err(refusal);
        }
    }
    Ok(())
}

/// Whether a signed-in caller would be denied the action without administrative rights.
pub fn needs_administration(rows: &dyn Read, account: AccountId, caller: &Caller, action: &Action) -> bool {
    let Caller::SignedIn { principal, session, is_root, .. } = *caller else { return false };
    let withheld = Some(Rejection::Forbidden("an administrator".to_owned()));

    refused(rows, account, &Caller::SignedIn { principal, session, is_root, withheld }, action).is_err()
}

/// The cluster itself may do anything, but only in an existing account, open or closed.
fn existing_account(rows: &dyn Read, account: AccountId) -> Result<(), Rejection> {
    match account::find(rows, account)? {
        Some(_) => Ok(()),
        None => Err(Rejection::NotFound(Noun::Account)),
    }
}

/// The rejection of any other caller for a command of the system.
pub(crate) fn system_only() -> Rejection {
    Rejection::Forbidden("the cluster itself".to_owned())
}

fn system(caller: &Caller) -> Result<(), Rejection> {
    match caller {
        Caller::System => Ok(()),
        Caller::Anonymous | Caller::SignedIn { .. } | Caller::KeyHolder(_) => Err(system_only()),
    }
}

/// Only accounts that are owned by a key have subjects and their keys.
fn key_holder(caller: &Caller) -> Result<(), Rejection> {
    match caller {
        Caller::KeyHolder(_) => Ok(()),
        Caller::Anonymous => Err(Rejection::Unauthenticated),
        Caller::System | Caller::SignedIn { .. } => {
            Err(Rejection::Forbidden("the key of the account".to_owned()))
        }
    }
}

/// The other actions of a key holder: roles and settings. Users and service accounts need an account with a
/// signing key, which an account that is owned by a key does not have.
fn by_key(action: &Action) -> Result<(), Rejection> {
    let is_about_roles = matches!(
        action,
        Action::CreateRole(_)
            | Action::UpdateRole { .. }
            | Action::DeleteRole { .. }
            | Action::ChangeSettings(_)
    );
    if is_about_roles { Ok(()) } else { Err(Rejection::Forbidden("another kind of account".to_owned())) }
}

/// A signed-in caller.
pub(crate) struct Me<'a> {
    rows: &'a dyn Read,
    account: AccountId,
    principal: &'a Principal,
    session: Option<SessionId>,
    is_root: bool,
    limit: Option<Limit>,
    is_withheld: bool,
    /// Groups that count although the principal is no member: see [`Me::of_author`].
    activated: Vec<GroupId>,
    known: Rc<KnownRights>,
}

impl<'a> Me<'a> {
    /// A principal outside of a session, to which no access policy applies. Fails with [`Rejection::NotFound`] if it is disabled or deleted.
    pub(crate) fn of(rows: &'a dyn Read, account: AccountId, who: &'a Principal) -> Result<Self, Rejection> {
        let is_root = who.standing(rows, account)?.is_root;
        Ok(Self {
            rows,
            account,
            principal: who,
            session: None,
            is_root,
            limit: None,
            is_withheld: false,
            activated: Vec::new(),
            known: Rc::default(),
        })
    }

    /// The author of something that acts later, such as an invitation or a review. An activation in which she has created it is soon
    /// over, so it counts for as long as she could repeat it. Mere eligibility does not, or her password would replace her MFA.
    pub(crate) fn of_author(
        rows: &'a dyn Read,
        account: AccountId,
        who: &'a Principal,
        created_at: Timestamp,
    ) -> Result<Self, Rejection> {
        let me = Self::of(rows, account, who)?;
        match *who {
            Principal::User(user) if level::of(rows)? >= level::ELIGIBLE_AUTHORS => {
                Ok(Self { activated: activation::list_repeatable(rows, account, user, created_at)?, ..me })
            }
            Principal::User(_) | Principal::Service(_) | Principal::Subject(_) => Ok(me),
        }
    }

    /// The caller of a command, if it is signed in.
    pub(crate) fn of_caller(context: &'a Context<'_>) -> Result<Option<Self>, Rejection> {
        let Caller::SignedIn { .. } = context.caller else { return Ok(None) };
        Self::of_signed_in(context.rows, context.account, context.caller).map(Some)
    }

    pub(crate) fn of_signed_in(
        rows: &'a dyn Read,
        account: AccountId,
        caller: &'a Caller,
    ) -> Result<Self, Rejection> {
        let Caller::SignedIn { principal, session, .. } = caller else {
            return Err(Rejection::Unauthenticated);
        };
        let me = Self::of(rows, account, principal)?.limited(api_access::limit_of(rows, account, *session)?);
        Ok(Self { session: Some(*session), is_withheld: caller.withheld().is_some(), ..me })
    }

    /// With what earlier decisions know about the same principal and limit.
    pub(crate) fn knowing(self, known: &Rc<KnownRights>) -> Self {
        Self { known: Rc::clone(known), ..self }
    }

    /// The same principal with the limit of an application's token.
    pub(crate) fn limited(self, limit: Option<Limit>) -> Self {
        Self { limit, known: Rc::default(), ..self }
    }

    pub(crate) fn rows(&self) -> &dyn Read {
        self.rows
    }

    pub(crate) fn account(&self) -> AccountId {
        self.account
    }

    /// `None` outside of a request.
    pub(crate) fn session(&self) -> Option<SessionId> {
        self.session
    }

    pub(crate) fn principal(&self) -> &Principal {
        self.principal
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the list of flat variants is closed")]
    pub(crate) fn may(&self, action: &Action) -> Result<(), Rejection> {
        match action {
            Action::CreateUser(new) => {
                self.need(permission::WRITE_USERS)?;
                self.give_new(&new.roles)
            }
            // An email address can be used to take over its user, so changing it needs the same rights.
            Action::UpdateUser { user, changes } => {
                self.take_over_user(*user)?;
                self_service::may_update(self, *user, changes)
            }
            Action::RemoveLogin { user, login } => {
                self.take_over_user(*user)?;
                self_service::may_remove(self, *user, *login)
            }
            // Enabling a principal restores all its permissions; disabling it grants nothing.
            Action::SetPassword { user, .. } | Action::SetUserStatus { user, status: UserStatus::Active } => {
                self.take_over_user(*user)
            }
            Action::SetUserStatus { user, status: UserStatus::Disabled | UserStatus::Deleted } => {
                self.disable_user(*user)
            }
            Action::SetLanguage { user, .. } => self.take_over_user(*user),
            Action::DeleteUser { user } => self.delete_user(*user),
            Action::CreateServiceAccount(new) => {
                self.need(permission::WRITE_SERVICES)?;
                self.give_new(&new.roles)
            }
            Action::AddApiKey { service, .. } | Action::SetServiceStatus { service, active: true } => {
                self.need(permission::WRITE_SERVICES)?;
                self.outrank(&Principal::Service(*service))
            }
            Action::DeleteServiceAccount { service }
            | Action::SetServiceStatus { service, active: false }
            | Action::RevokeApiKey { service, .. }
                if directory::exists(self.rows, self.account, *service) =>
            {
                // Without its directory, leavers would keep their access.
                self.need(permission::EVERYTHING)
            }
            Action::DeleteServiceAccount { service }
            | Action::SetServiceStatus { service, active: false } => {
                self.need(permission::WRITE_SERVICES)?;
                self.outrank_if_strict(&Principal::Service(*service))
            }
            Action::SetClient { .. } | Action::RevokeApiKey { .. } => self.need(permission::WRITE_SERVICES),
            Action::CreateRole(new) => {
                self.need(permission::WRITE_ROLES)?;
                self.grant(new.permissions.iter())
            }
            Action::UpdateRole { role, changes } => {
                self.need(permission::WRITE_ROLES)?;
                self.grant(changes.add.iter())?;
                self.change_role(role)
            }
            Action::DeleteRole { role } => {
                self.need(permission::WRITE_ROLES)?;
                self.change_role(role)
            }
            Action::AssignRole { role, .. } => self.assign(role),
            Action::UnassignRole { principal, role } => {
                self.unassign(role)?;
                self.spare_root(principal)
            }
            Action::SetRoles { principal, roles } => self.set_roles(principal, roles),
            Action::EndSession { session } => self.end_session(*session),
            Action::EndSessions { principal, .. } => self.end_sessions_of(principal),
            Action::RotateSigningKey { .. } => self.need(permission::WRITE_KEYS),
            Action::ChangeSettings(changes) => self.change_settings(changes),
            Action::Unlock { user } => self.manage_user(*user),
            Action::ChangeSignIn(changes) => sign_in::may_change(self, changes),
            Action::ProvePassword { user, .. } => self.must_be(*user),
            _ => action.rule().ok_or_else(system_only)?.authorize(self),
        }
    }

    pub(crate) fn is(&self, user: UserId) -> bool {
        *self.principal == Principal::User(user)
    }

    /// Rejects all callers except this user.
    pub(crate) fn must_be(&self, user: UserId) -> Result<(), Rejection> {
        if self.is(user) {
            self.act_in_person()
        } else {
            Err(Rejection::Forbidden("the user itself".to_owned()))
        }
    }

    /// Like [`Self::must_be`], but accepts an application with all rights of the user, such as the CLI.
    pub(crate) fn act_fully_as(&self, user: UserId) -> Result<(), Rejection> {
        let has_all_rights = self.limit.as_ref().is_some_and(|limit| limit.covers(permission::EVERYTHING));
        if self.is(user) && has_all_rights { Ok(()) } else { self.must_be(user) }
    }

    /// Rejects an application that acts for the user.
    pub(crate) fn act_in_person(&self) -> Result<(), Rejection> {
        if self.limit.is_none() { Ok(()) } else { Err(api_access::not_in_person()) }
    }

    /// Whether the roles and groups of the caller count, and not only some of its permissions.
    pub(crate) fn uses_own_rights(&self) -> bool {
        self.may_use(permission::EVERYTHING)
    }

    /// Whether an access policy withholds the administrative rights.
    pub(crate) fn is_withheld(&self) -> bool {
        self.is_withheld
    }

    /// Whether the request may use a permission, if its principal has it.
    fn may_use(&self, wanted: &str) -> bool {
        if self.is_withheld && permission::is_administrative(wanted) {
            return false;
        }
        self.is_within_limit(wanted)
    }

    /// Whether the application that acts for the user, if any, may use the permission.
    pub(crate) fn is_within_limit(&self, wanted: &str) -> bool {
        self.limit.as_ref().is_none_or(|limit| limit.covers(wanted))
    }

    /// Whether the decision would be another one with all rights. That one stays secret: it may reveal what the target holds.
    fn is_due_to_policy(&self, action: &Action, rejection: &Rejection) -> bool {
        let unrestricted = Self {
            is_withheld: false,
            limit: self.limit.clone(),
            activated: self.activated.clone(),
            known: Rc::default(),
            ..*self
        };
        unrestricted.may(action).as_ref() != Err(rejection)
    }

    fn is_unlimited_root(&self) -> bool {
        self.is_root && self.limit.is_none() && !self.is_withheld
    }

    pub(crate) fn managed(&self) -> Result<&Managed, Rejection> {
        if let Some(managed) = self.known.managed.get() {
            return Ok(managed);
        }
        let managed = if self.uses_own_rights() {
            delegation::of_roles(self.rows, self.account, || {
                let direct = membership::roles_of(self.rows, self.account, self.principal)?;
                Ok(self.group_roles()?.iter().cloned().chain(direct).collect())
            })?
        } else {
            Managed::default()
        };
        Ok(self.known.managed.get_or_init(|| managed))
    }

    pub(crate) fn holds(&self, permission: &str) -> Result<bool, Rejection> {
        Ok(self.may_use(permission)
            && (self.is_root
                || membership::give(self.rows, self.account, self.principal, permission)?
                || role::any_grants(self.rows, self.account, self.group_roles()?, permission)?))
    }

    fn groups(&self) -> Result<&Reached, Rejection> {
        if let Some(groups) = self.known.groups.get() {
            return Ok(groups);
        }

        let mut own = group::groups_of(self.rows, self.account, self.principal)?;
        own.extend(&self.activated);
        let groups = nested::above_any(self.rows, self.account, own)?;
        Ok(self.known.groups.get_or_init(|| groups))
    }

    /// Those on `*`.
    fn group_roles(&self) -> Result<&BTreeSet<RoleName>, Rejection> {
        if let Some(roles) = self.known.group_roles.get() {
            return Ok(roles);
        }
        let roles = effective::roles_of_groups(self.rows, self.account, self.groups()?)?;
        Ok(self.known.group_roles.get_or_init(|| roles))
    }

    /// Rejects callers without this permission.
    pub(crate) fn need(&self, permission: &str) -> Result<(), Rejection> {
        if self.holds(permission)? { Ok(()) } else { Err(Rejection::Forbidden(permission.to_owned())) }
    }

    pub(crate) fn take_over_user(&self, user: UserId) -> Result<(), Rejection> {
        if self.is(user) {
            return self.act_in_person();
        }
        self.need(permission::WRITE_USERS)?;
        self.outrank(&Principal::User(user))
    }

    fn manage_user(&self, user: UserId) -> Result<(), Rejection> {
        self.need(permission::WRITE_USERS)?;
        if self.is(user) {
            self.act_in_person()?;
        }
        self.spare_root(&Principal::User(user))
    }

    pub(crate) fn disable_user(&self, user: UserId) -> Result<(), Rejection> {
        self.manage_user(user)?;
        self.outrank_if_strict(&Principal::User(user))
    }

    /// With open registration, anyone can get these roles. So the caller must be allowed to assign them.
    fn change_settings(&self, changes: &SettingsChanges) -> Result<(), Rejection> {
        self.need(permission::WRITE_SETTINGS)?;
        match &changes.registration {
            Some(Registration::Open { roles }) => self.give_new(roles),
            Some(Registration::Closed) | None => Ok(()),
        }
    }

    /// Only new roles count: a principal that keeps a role gains nothing.
    fn set_roles(&self, principal: &Principal, roles: &[RoleName]) -> Result<(), Rejection> {
        self.need(permission::ASSIGN_ROLES)?;
        self.spare_root(principal)?;
        let is_new = |role: &&RoleName| !membership::is_member(self.rows, self.account, principal, role);
        roles.iter().filter(is_new).try_for_each(|role| self.give(role))?;
        let had = membership::roles_of(self.rows, self.account, principal)?;
        had.iter().filter(|role| !roles.contains(role)).try_for_each(|role| self.change_role(role))
    }

    /// The root user may delete itself, which closes the account. Other users can only be deleted by a caller
    /// who manages them.
    pub(crate) fn delete_user(&self, user: UserId) -> Result<(), Rejection> {
        if self.is_unlimited_root() && self.is(user) { Ok(()) } else { self.disable_user(user) }
    }

    fn end_session(&self, id: SessionId) -> Result<(), Rejection> {
        if self.limit.as_ref().is_some_and(|limit| limit.is_of(id)) {
            return Ok(());
        }
        let found = session::find(self.rows, self.account, id)?;
        let owner = found.ok_or(Rejection::NotFound(Noun::Session))?.value.principal;
        self.end_sessions_of(&owner)
    }

    fn end_sessions_of(&self, owner: &Principal) -> Result<(), Rejection> {
        if self.principal == owner {
            return if self.limit.is_none() { Ok(()) } else { self.need(permission::END_SESSIONS) };
        }
        self.need(permission::END_SESSIONS)?;
        self.spare_root(owner)
    }

    /// Only the root user may change the root user.
    pub(crate) fn spare_root(&self, target: &Principal) -> Result<(), Rejection> {
        if self.is_unlimited_root() {
            return Ok(());
        }
        let is_root = match target {
            Principal::User(id) => {
                crate::user::find(self.rows, self.account, *id)?.is_some_and(|row| row.value.is_root)
            }
            Principal::Service(_) | Principal::Subject(_) => false,
        };
        if is_root { Err(Rejection::Forbidden("the root user itself".to_owned())) } else { Ok(()) }
    }
}
