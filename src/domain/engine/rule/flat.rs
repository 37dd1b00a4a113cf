//! The [`Spec`] and the effects of each flat variant of [`Action`]: those that hold no enum of commands. Their other rules are arms in
//! `Me::may`, `is_sensitive`, `dispatch` and `described`.

use super::Callers::{Anyone, KeyHolder, SignedIn, System};
use super::{Audited, Effect, Logins, NamedObject, RESTORE, Rule, SESSION, Spec, WHOLE_COMMAND};
use crate::Action;
use crate::level::{FACTORS, FAMILIES, FIRST, HISTORY, HOSTED_FLOWS, OPERATIONS, ORDINARY_LIFE};
use crate::sign_in::SignInSetting;
use crate::user::UserStatus;

#[expect(clippy::wildcard_enum_match_arm, reason = "the list of flat variants is closed")]
pub(super) fn spec(action: &Action) -> Spec {
    match action {
        Action::CreateUser(_)
        | Action::UpdateUser { .. }
        | Action::SetUserStatus { .. }
        | Action::SetPassword { .. }
        | Action::DeleteUser { .. }
        | Action::Unlock { .. }
        | Action::CreateServiceAccount(_)
        | Action::DeleteServiceAccount { .. }
        | Action::SetServiceStatus { .. }
        | Action::SetClient { .. }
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
        | Action::ChangeSettings(_) => Spec::new(FIRST, SignedIn),
        Action::ProvePassword { .. } => Spec::new(FIRST, SignedIn).standalone(SESSION),
        Action::RemoveLogin { .. } => Spec::new(ORDINARY_LIFE, SignedIn),
        Action::ChangeSignIn(changes) => {
            Spec::new(changes.iter().map(SignInSetting::level).fold(FACTORS, u32::max), SignedIn)
        }
        Action::SetLanguage { .. } => Spec::new(HOSTED_FLOWS, SignedIn),

        Action::CreateAccount(_)
        | Action::Register(_)
        | Action::OpenKeyAccount { .. }
        | Action::Recover(_) => Spec::new(FIRST, Anyone),
        Action::OpenSession(new) => Spec::new(new.level(), Anyone).standalone(SESSION),
        Action::RefreshSession(_) => Spec::new(FIRST, Anyone).standalone(SESSION),
        // A refresh writes its own record, if it differs from the one before.
        Action::ContinueSession(_) => Spec::new(FAMILIES, Anyone).standalone(SESSION).unaudited(),
        Action::RefuseSignIn(refused) => Spec::new(refused.why.level(), Anyone).standalone(SESSION),

        Action::RotateHolder { .. }
        | Action::SetRecovery { .. }
        | Action::AddMember { .. }
        | Action::RemoveMember { .. }
        | Action::AddSubjectKey { .. }
        | Action::RevokeSubjectKey { .. }
        | Action::ShortenSubjectKey { .. } => Spec::new(FIRST, KeyHolder),

        Action::InstallSecrets(_)
        | Action::RehashPassword { .. }
        | Action::OpenDefaultAccount(_)
        | Action::CreateFirstAdmin(_) => Spec::new(FIRST, System),
        Action::Reseal(new) => Spec::new(new.secret.level(), System),
        Action::OfferSetup { .. } => Spec::new(OPERATIONS, System),
        Action::ReopenAccount(_) => Spec::new(ORDINARY_LIFE, System),
        Action::ClearUp(_) => Spec::new(HISTORY, System).unaudited(),
        // It writes its own records.
        Action::Observe(seen) => {
            let level = seen.iter().map(|one| one.by.level()).max().unwrap_or(FIRST);
            Spec::new(level, System).standalone(SESSION).unaudited()
        }
        Action::BeginRestore { .. } | Action::RestoreRows(_) | Action::AbandonRestore { .. } => {
            Spec::new(OPERATIONS, System).standalone(RESTORE).unaudited()
        }
        Action::FinishRestore(_) => Spec::new(OPERATIONS, System).standalone(RESTORE),
        // It must be allowed before the level rises. The leader proposes it only when all nodes support the new level.
        Action::RaiseLevel { .. } => {
            Spec::new(FIRST, System).standalone("a level is raised by a command of its own")
        }

        // `authority::may` checks the callers of the actions inside these two.
        Action::Transaction(actions) => {
            Spec::new(actions.iter().map(Action::level).max().unwrap_or(FIRST), SignedIn)
        }
        Action::Hosted { action, .. } => {
            Spec::new(action.level().max(HOSTED_FLOWS), SignedIn).standalone(WHOLE_COMMAND)
        }

        // No cluster reaches that level, so a variant with neither a line here nor a rule is never applied.
        _ => action.rule().map_or(Spec::new(u32::MAX, System), Rule::spec),
    }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the list of flat variants is closed")]
pub(super) fn effects(action: &Action) -> Vec<Effect<'_>> {
    match action {
        Action::CreateAccount(new) => vec![Effect::CreatesRootLogin(new.root.login())],
        Action::ReopenAccount(new) => vec![Effect::RestoresRootLogin(new.email.as_ref())],
        Action::CreateUser(new) | Action::Register(new) | Action::CreateFirstAdmin(new) => {
            vec![Effect::CreatesLogin(new.login())]
        }
        Action::UpdateUser { user, changes } => {
            let login = Logins { user: *user, name: changes.name.as_ref(), email: changes.email.as_ref() };
            vec![Effect::SetsLogin(login), Effect::Changes(Audited::User(*user))]
        }
        Action::RemoveLogin { user, .. } => {
            vec![Effect::ChangesCredentialOf(*user), Effect::Changes(Audited::User(*user))]
        }
        Action::SetPassword { user, .. } => {
            vec![Effect::TakesControlOf(*user), Effect::ChangesCredentialOf(*user)]
        }
        Action::SetUserStatus { user, status: UserStatus::Active } => vec![Effect::TakesControlOf(*user)],
        Action::CreateRole(new) => vec![Effect::Changes(Audited::Role(&new.name))],
        // The target of the record already names a single permission.
        Action::UpdateRole { changes, .. }
            if changes.description.is_none() && changes.add.len() + changes.remove.len() == 1 =>
        {
            vec![]
        }
        Action::UpdateRole { role, .. } | Action::DeleteRole { role } => {
            vec![Effect::Changes(Audited::Role(role))]
        }
        Action::SetRoles { principal, .. } => vec![Effect::Changes(Audited::RolesOf(principal))],
        Action::CreateServiceAccount(new) => {
            vec![Effect::creates_or_deletes(NamedObject::ServiceAccount(new.id))]
        }
        Action::DeleteServiceAccount { service } => {
            vec![Effect::creates_or_deletes(NamedObject::ServiceAccount(*service))]
        }
        Action::SetClient { service, .. } => vec![Effect::Changes(Audited::ServiceAccount(*service))],
        Action::ChangeSettings(_) => vec![Effect::Changes(Audited::Settings)],
        Action::ChangeSignIn(_) => vec![Effect::Changes(Audited::SignInSettings)],
        Action::FinishRestore(_) => vec![Effect::Restores],
        _ => action.rule().map_or_default(Rule::effects),
    }
}
