//! Applies a command: checks it, performs it and records it in the audit trail.
//!
//! # Why a command is checked again here
//! The node that received the request has already authenticated and authorized the caller, to answer quickly. But before
//! the command is applied, other log entries may have ended the session or removed a role. Only here are check and
//! effect one step, so this check decides.

use crate::authority::{self, Caller, administrators};
use crate::mail::link::LinkCommand;
use crate::operator;
use crate::{
    AccountId, Action, Command, Origin, Rejection, Reply, Resource, Rows, Timestamp, account, audit, cluster,
    factor, holder, key, level, lockout, membership, node, reseal, restore, role, service, session, settings,
    sign_in, subject, subject_key, user,
};

/// The longest transaction, in actions.
pub const MAX_TRANSACTION: usize = 100;

const WHOLE_COMMAND: &str = "a hosted page sends a whole command";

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
}

/// Applies one command at the leader's time `at`, as number `revision` of all commands. After a rejection, the caller of
/// `apply` must discard all rows that the command wrote.
///
/// # Errors
/// The [`Rejection`] names the rule that refused the command.
pub fn apply(
    rows: &mut dyn Rows,
    at: Timestamp,
    revision: u64,
    command: &Command,
) -> Result<Reply, Rejection> {
    let level = level::of(rows)?;
    if command.level() > level {
        return Err(Rejection::UnknownCommand);
    }
    let caller = authority::caller(rows, command.account, &command.by, at)?;
    for expectation in &command.expect {
        expectation.check(rows, command.account).or_else(|unmet| {
            // A caller without the permission must not learn the revision.
            authority::refused(rows, command.account, &caller, &command.action).and(Err(unmet))
        })?;
    }
    guarded(command)?;
    let administrators_before = administrators::administrators_before(rows, command)?;
    let (account, origin) = (command.account, &command.origin);
    let mut context = Context { rows, level, account, at, revision, caller: &caller, origin };
    let (page, action) = command.action.without_page();
    page.map_or(Ok(()), |page| page.before(&mut context, action))?;
    let reply = if let Action::Transaction(actions) = action {
        if actions.is_empty() || actions.len() > MAX_TRANSACTION {
            return Err(Rejection::invalid("actions", "a transaction has 1 to 100 actions"));
        }
        for action in actions {
            stands_in_transaction(action)?;
            perform(&mut context, action)?;
        }
        Reply::Done
    } else {
        perform(&mut context, action)?
    };
    page.map_or(Ok(()), |page| page.after(&mut context, action))?;
    administrators::check(context.rows, &caller, administrators_before)?;
    session::prune(context.rows, command.account, at, session::PRUNED_PER_COMMAND)?;
    Ok(reply)
}

/// A new hash of the same password must not undo a password change that came first in the log. So the command must
/// expect the revision of the password that it hashed.
fn guarded(command: &Command) -> Result<(), Rejection> {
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

/// Whether a transaction may contain this action. A transaction would lose the reply that opens a session. And if a
/// later action were refused, the transaction would undo that a reused token ended its session, or that a wrong password
/// was counted.
pub(super) fn stands_in_transaction(action: &Action) -> Result<(), Rejection> {
    const SESSION: &str = "a session is opened or refreshed by a command of its own";
    let why_not = match action {
        Action::OpenSession(_)
        | Action::RefreshSession(_)
        | Action::ContinueSession(_)
        | Action::RefuseSignIn(_)
        | Action::ProvePassword { .. }
        | Action::Observe(_) => SESSION,
        Action::Factor(command) if !command.fits_transaction() => SESSION,
        Action::OpenId(command) if command.opens_session() => SESSION,
        Action::BeginRestore { .. }
        | Action::RestoreRows(_)
        | Action::FinishRestore(_)
        | Action::AbandonRestore { .. } => "each step of a restore is a command of its own",
        // The level of the whole command was checked before it was raised.
        Action::RaiseLevel { .. } => "a level is raised by a command of its own",
        Action::Hosted { .. } => WHOLE_COMMAND,
        Action::Trail(_) => "records leave a trail by a command of their own",
        Action::Console(command) if command.is_silent() => "it leaves no record, which others in it would",
        Action::OpenId(command) if command.is_silent() => "it leaves no record, which others in it would",
        // Their replies must not tell who has an account, and what they count must not be undone. An administrator's demand
        // is the exception: it follows the action that replaces the password.
        Action::Mail(_) | Action::Link(_)
            if !matches!(action, Action::Link(LinkCommand::DemandPassword { .. })) =>
        {
            "mails and links have commands of their own"
        }
        // All variants are listed, so that a new one is not allowed by omission.
        Action::InstallSecrets(_)
        | Action::Mail(_)
        | Action::Link(_)
        | Action::CreateAccount(_)
        | Action::CreateUser(_)
        | Action::UpdateUser { .. }
        | Action::RemoveLogin { .. }
        | Action::SetLanguage { .. }
        | Action::SetUserStatus { .. }
        | Action::SetPassword { .. }
        | Action::RehashPassword { .. }
        | Action::DeleteUser { .. }
        | Action::CreateServiceAccount(_)
        | Action::DeleteServiceAccount { .. }
        | Action::SetServiceStatus { .. }
        | Action::AddApiKey { .. }
        | Action::RevokeApiKey { .. }
        | Action::CreateRole(_)
        | Action::UpdateRole { .. }
        | Action::DeleteRole { .. }
        | Action::AssignRole { .. }
        | Action::UnassignRole { .. }
        | Action::SetRoles { .. }
        | Action::EndSession { .. }
        | Action::EndSessions { .. }
        | Action::RotateSigningKey { .. }
        | Action::Reseal(_)
        | Action::Transaction(_)
        | Action::OpenDefaultAccount(_)
        | Action::CreateFirstAdmin(_)
        | Action::Register(_)
        | Action::OpenKeyAccount { .. }
        | Action::RotateHolder { .. }
        | Action::SetRecovery { .. }
        | Action::Recover(_)
        | Action::ChangeSettings(_)
        | Action::AddMember { .. }
        | Action::RemoveMember { .. }
        | Action::AddSubjectKey { .. }
        | Action::RevokeSubjectKey { .. }
        | Action::ShortenSubjectKey { .. }
        | Action::Unlock { .. }
        | Action::SetClient { .. }
        | Action::Node(_)
        | Action::OfferSetup { .. }
        | Action::ReopenAccount(_)
        | Action::ClearUp(_)
        | Action::ChangeSignIn(_)
        | Action::Group(_)
        | Action::Factor(_)
        | Action::OpenId(_)
        | Action::Console(_) => return Ok(()),
    };
    Err(Rejection::Misplaced(why_not.to_owned()))
}

fn perform(context: &mut Context<'_>, action: &Action) -> Result<Reply, Rejection> {
    authority::may(context.rows, context.account, context.caller, action)?;
    factor::check_proof(context, action)?;
    factor::track_address(context, action)?;
    let before = audit::facts(context, action)?;
    let taken_over = operator::taken_over(context, action)?;
    let (reply, touched) = user::events::watch(context, action, dispatch)?;
    if reply != Reply::Changed(false) && !is_silent(action) {
        audit::append_change(context, action, &reply, &before)?;
    }
    touched.record(context, action, &reply)?;
    if let Some(user) = taken_over.filter(|_| reply != Reply::Changed(false)) {
        operator::revoke_rights(context, user)?;
    }
    Ok(reply)
}

/// Whether the action leaves no audit record. `Observe` writes its own records, a restore is recorded when it finishes, and
/// a refresh records itself if it differs from the one before. Trail commands are not recorded, because that would only
/// lengthen the trail; nor is the deletion of leftovers that ended long ago.
pub(super) fn is_silent(action: &Action) -> bool {
    matches!(
        action,
        Action::Observe(_)
            | Action::ContinueSession(_)
            | Action::BeginRestore { .. }
            | Action::RestoreRows(_)
            | Action::AbandonRestore { .. }
            | Action::Trail(_)
            | Action::ClearUp(_)
    ) || matches!(action, Action::Console(command) if command.is_silent())
        || matches!(action, Action::OpenId(command) if command.is_silent())
}

fn dispatch(context: &mut Context<'_>, action: &Action) -> Result<Reply, Rejection> {
    match action {
        Action::InstallSecrets(secrets) => cluster::install(context, secrets),
        Action::CreateAccount(new) => account::create(context, new),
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
        Action::EndSession { session } => session::end(context, *session),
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
        Action::Node(command) => node::apply(context, command),
        Action::OfferSetup { secret, good_for } => cluster::offer_setup(context, *secret, *good_for),
        Action::BeginRestore { id } => restore::begin(context, *id),
        Action::RestoreRows(part) => restore::add_part(context, part),
        Action::FinishRestore(whole) => restore::finish(context, whole),
        Action::AbandonRestore { id } => restore::abandon(context, *id),
        Action::RaiseLevel { to } => level::raise(context, *to),
        Action::ReopenAccount(new) => account::reopen(context, new),
        Action::Group(command) => command.apply(context),
        Action::OpenId(command) => command.apply(context),
        Action::Factor(command) => command.apply(context),
        Action::ChangeSignIn(changes) => sign_in::change(context, changes),
        Action::Mail(command) => command.apply(context),
        Action::Link(command) => command.apply(context),
        Action::Console(command) => command.apply(context),
        Action::Trail(command) => command.apply(context),
        Action::ClearUp(leftovers) => leftovers.clear(context),
        Action::SetLanguage { user, language } => crate::language::set(context, *user, language.as_ref()),
        Action::Hosted { .. } => Err(Rejection::Misplaced(WHOLE_COMMAND.to_owned())),
    }
}
