//! Applies a command: checks it, performs it and records it in the audit trail.
//!
//! # Why a command is checked again here
//! The node that received the request has already authenticated and authorized the caller, to answer quickly. But before
//! the command is applied, other log entries may have ended the session or removed a role. Only here are check and
//! effect one step, so this check decides.

use core::net::IpAddr;
use std::rc::Rc;

use crate::access_policy::lockout::LockoutCheck;
use crate::authority::{self, Caller, KnownRights};
use crate::credential::origin::non_operators;
use crate::effective::Grantor;
use crate::openid::revocation::ListedReview;
use crate::rows::check_available;
use crate::rule::WHOLE_COMMAND;
use crate::{
    AccountId, Action, Command, Origin, Rejection, Reply, Resource, Rows, Timestamp, account, audit, cluster,
    factor, holder, key, level, lockout, membership, operator, reseal, restore, role, service, session,
    settings, sign_in, subject, subject_key, user,
};
use crate::{Effect, guard, lease};

/// The longest transaction, in actions.
pub const MAX_TRANSACTION: usize = 100;

/// The input of one action.
pub(crate) struct Context<'a> {
    pub(crate) rows: &'a mut dyn Rows,
    /// The feature level of the cluster.
    pub(crate) level: u32,
    pub(crate) account: AccountId,
    pub(crate) at: Timestamp,
    /// The revision of this command: its number among all commands.
    pub(crate) revision: u64,
    pub(crate) caller: &'a Caller,
    pub(crate) origin: &'a Origin,
    /// The address of the request as access policies see it; `None` if it is unknown. That in `origin` may be a proxy's.
    pub(crate) address: Option<IpAddr>,
}

/// Applies one command at the leader's time `at`, as number `revision` of all commands. After a rejection, the caller of
/// `apply` must discard all rows that the command wrote.
///
/// # Errors
/// The [`Rejection`] names the rule that rejected the command.
pub fn apply(
    rows: &mut dyn Rows,
    at: Timestamp,
    revision: u64,
    command: &Command,
) -> Result<Reply, Rejection> {
    apply_from(rows, at, revision, command, None)
}

/// Like [`apply`], with the address of the request as access policies see it.
pub fn apply_from(
    rows: &mut dyn Rows,
    at: Timestamp,
    revision: u64,
    command: &Command,
    address: Option<IpAddr>,
) -> Result<Reply, Rejection> {
    lease::waiting::mark(rows, at, |rows| check_and_perform(rows, at, revision, command, address))
}

fn check_and_perform(
    rows: &mut dyn Rows,
    at: Timestamp,
    revision: u64,
    command: &Command,
    address: Option<IpAddr>,
) -> Result<Reply, Rejection> {
    let level = level::of(rows)?;
    if command.level_from(address) > level {
        return Err(Rejection::UnknownCommand);
    }
    if !restore::passes_gate(rows, command.account, &command.action)? {
        check_available(rows, command.account)?;
    }
    let caller = authority::caller(rows, command.account, &command.by, address, at)?;
    for expectation in &command.expect {
        expectation.check(rows, command.account).or_else(|unmet| {
            // A caller without the permission must not learn the revision.
            authority::refused(rows, command.account, &caller, &command.action).and(Err(unmet))
        })?;
    }
    check_rehashes(command)?;

    let (account, origin) = (command.account, &command.origin);
    let mut context = Context { rows, level, account, at, revision, caller: &caller, origin, address };
    let action = command.action.without_page().1;
    let is_exempt =
        action.effects().iter().any(|one| matches!(one, Effect::Restores | Effect::RunsOwnGuards));
    let reply = if is_exempt {
        perform_command(&mut context, command)?
    } else {
        let by = Grantor::of_caller(&context);
        guard::run(&mut context, &by, |context| perform_command(context, command))?
    };

    if !matches!(action, Action::Restore(_)) || check_available(context.rows, account).is_ok() {
        session::prune(context.rows, account, at, session::PRUNED_PER_COMMAND)?;
    }
    Ok(reply)
}

fn perform_command(context: &mut Context<'_>, command: &Command) -> Result<Reply, Rejection> {
    let (page, action) = command.action.without_page();
    page.map_or(Ok(()), |page| page.before(context, action))?;
    let review = ListedReview::begin(context, action)?;
    let lockout_check = LockoutCheck::begin(context, action)?;

    let reply = if let Action::Transaction(actions) = action {
        perform_transaction(context, actions)?
    } else {
        perform(context, action)?
    };
    lockout_check.map_or(Ok(()), |check| check.finish(context))?;

    review.finish(context, &reply)?;
    page.map_or(Ok(()), |page| page.after(context, action))?;
    Ok(reply)
}

fn perform_transaction(context: &mut Context<'_>, actions: &[Action]) -> Result<Reply, Rejection> {
    if actions.is_empty() || actions.len() > MAX_TRANSACTION {
        return Err(Rejection::invalid("actions", "a transaction has 1 to 100 actions"));
    }

    let mut known = Rc::default();
    for action in actions {
        if let Some(why) = action.spec().standalone {
            return Err(Rejection::Misplaced(why.to_owned()));
        }
        known = perform_next(context, action, known)?;
    }
    Ok(Reply::Done)
}

/// A new hash of the same password must not undo a password change that came first in the log. So the command must
/// expect the revision of the password that it hashed.
fn check_rehashes(command: &Command) -> Result<(), Rejection> {
    for action in command.action.each() {
        if let Action::RehashPassword { user, .. } = action {
            let resource = Resource::Password(*user);
            if !command.expect.iter().any(|expectation| expectation.resource == resource) {
                return Err(Rejection::Misplaced("a new hash expects a revision of the password".to_owned()));
            }
        }
    }
    Ok(())
}

/// Authorizes, applies and records one action.
pub(crate) fn perform(context: &mut Context<'_>, action: &Action) -> Result<Reply, Rejection> {
    perform_knowing(context, action, &Rc::default())
}

/// The same for one of several actions. Returns what is known for the next one.
pub(crate) fn perform_next(
    context: &mut Context<'_>,
    action: &Action,
    known: Rc<KnownRights>,
) -> Result<Rc<KnownRights>, Rejection> {
    perform_knowing(context, action, &known)?;
    Ok(known.keep_after(action, context.caller))
}

fn perform_knowing(
    context: &mut Context<'_>,
    action: &Action,
    known: &Rc<KnownRights>,
) -> Result<Reply, Rejection> {
    authority::authorize(context.rows, context.account, context.caller, action, known)?;
    crate::organization::confinement::check_new_factor(context, action)?;
    factor::check_proof(context, action)?;
    perform_authorized(context, action)
}

/// Applies and records an action that the caller may run.
pub(crate) fn perform_authorized(context: &mut Context<'_>, action: &Action) -> Result<Reply, Rejection> {
    factor::track_address(context, action)?;
    let before = audit::facts(context, action)?;
    let taken_over = operator::taken_over(context, action)?;
    let (reply, touched) = user::events::watch(context, action, dispatch)?;
    if reply != Reply::Changed(false) && action.spec().is_audited {
        audit::append_change(context, action, &reply, &before)?;
    }
    touched.record(context, action, &reply)?;
    crate::alert::attempt::note(context, action, &reply)?;
    if reply != Reply::Changed(false) {
        non_operators::record_action(context, action)?;
    }
    if let Some(user) = taken_over.filter(|_| reply != Reply::Changed(false)) {
        operator::revoke_rights(context, user)?;
    }
    Ok(reply)
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the list of flat variants is closed")]
pub(crate) fn dispatch(context: &mut Context<'_>, action: &Action) -> Result<Reply, Rejection> {
    match action {
        Action::InstallSecrets(secrets) => cluster::install(context, secrets),
        Action::CreateAccount(new) => account::sign_up(context, new),
        Action::CreateUser(new) => user::create(context, new, false),
        Action::UpdateUser { user, changes } => user::update(context, *user, changes),
        Action::RemoveLogin { user, login } => user::remove_login(context, *user, *login),
        Action::SetUserStatus { user, status } => user::set_status(context, *user, *status),
        Action::SetPassword { user, password, history } => {
            user::set_password(context, *user, password, *history)
        }
        Action::RehashPassword { user, password } => user::rehash(context, *user, password),
        Action::DeleteUser { user } => user::delete(context, *user),
        Action::CreateServiceAccount(new) => service::create(context, new),
        Action::DeleteServiceAccount { service } => service::delete(context, *service),
        Action::SetServiceStatus { service, active } => service::set_active(context, *service, *active),
        Action::AddApiKey { service, key } => service::add_key(context, *service, key),
        Action::RevokeApiKey { service, key } => service::revoke_key(context, *service, *key),
        Action::CreateRole(new) => role::create(context, new),
        Action::UpdateRole { role, changes } => role::update(context, role, changes),
        Action::DeleteRole { role } => role::delete(context, role),
        Action::AssignRole { principal, role } => membership::assign(context, principal, role),
        Action::UnassignRole { principal, role } => membership::unassign(context, principal, role),
        Action::SetRoles { principal, roles } => membership::set(context, principal, roles),
        Action::OpenSession(new) => session::open(context, new),
        Action::RefreshSession(rotation) => session::rotate(context, rotation),
        Action::ContinueSession(succession) => session::succeed(context, succession),
        Action::EndSession { session } => session::end_for_caller(context, *session),
        Action::EndSessions { principal, except } => session::end_all(context, principal, *except),
        Action::RotateSigningKey { key, retire_after } => key::rotate(context, key, *retire_after),
        Action::Reseal(new) => reseal::reseal(context, new),
        Action::Transaction(_) => Err(Rejection::Misplaced("a transaction cannot hold another".to_owned())),
        Action::OpenDefaultAccount(new) => account::open_default(context, new),
        Action::CreateFirstAdmin(new) => account::create_first_admin(context, new),
        Action::Register(new) => account::register(context, new),
        Action::OpenKeyAccount { key } => holder::open(context, *key),
        Action::RotateHolder { next } => holder::rotate(context, *next),
        Action::SetRecovery { secret } => holder::set_recovery(context, *secret),
        Action::Recover(recovery) => holder::recover(context, recovery),
        Action::ChangeSettings(changes) => settings::change(context, changes),
        Action::AddMember { user, role } => subject::add_member(context, user, role),
        Action::RemoveMember { user, role } => subject::remove_member(context, user, role),
        Action::AddSubjectKey { user, key } => subject_key::add(context, user, key),
        Action::RevokeSubjectKey { user, key } => subject_key::revoke(context, user, *key),
        Action::ShortenSubjectKey { user, key, end } => subject_key::shorten(context, user, *key, *end),
        Action::RefuseSignIn(refused) => lockout::refuse(context, refused),
        Action::Unlock { user } => lockout::unlock(context, *user),
        Action::SetClient { service, client } => service::set_client(context, *service, client),
        Action::Observe(seen) => audit::observe(context, seen),
        Action::ProvePassword { user, revision } => lockout::prove(context, *user, *revision),
        Action::OfferSetup { secret, good_for } => cluster::offer_setup(context, *secret, *good_for),
        Action::BeginRestore { id } => restore::begin(context, *id),
        Action::RestoreRows(part) => restore::add_part(context, part),
        Action::FinishRestore(whole) => restore::finish(context, whole),
        Action::AbandonRestore { id } => restore::abandon(context, *id),
        Action::RaiseLevel { to } => level::raise(context, *to),
        Action::ReopenAccount(new) => account::reopen(context, new),
        Action::ChangeSignIn(changes) => sign_in::change(context, changes),
        Action::ClearUp(leftovers) => leftovers.clear(context),
        Action::SetLanguage { user, language } => crate::language::set(context, *user, language.as_ref()),
        Action::Hosted { .. } => Err(Rejection::Misplaced(WHOLE_COMMAND.to_owned())),
        _ => action.rule().ok_or(Rejection::UnknownCommand)?.apply(context),
    }
}
