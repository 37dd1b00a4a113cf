//! The trait that each enum of commands implements, and the one list of these enums.

mod effect;
mod flat;
mod space;

use crate::authority::Me;
use crate::console::ConsoleCommand;
use crate::openid::OpenIdCommand;
use crate::{Action, Context, Rejection, Reply};
pub use effect::{Audited, Effect, Logins, NamedObject};

/// Everything that [`apply`](crate::apply()) needs to know about a command, in the order in which it asks. No method has a
/// default, so that nothing is allowed by omission.
pub(crate) trait Rule {
    /// The properties that do not depend on the rows.
    fn spec(&self) -> Spec;

    /// Rejects a signed-in caller who may not run the command. Called only for [`Callers::SignedIn`].
    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection>;

    /// Whether a user with a second factor must have verified it in the last few minutes.
    fn needs_step_up(&self, context: &Context<'_>) -> Result<bool, Rejection>;

    /// What the guards must know before the command runs.
    fn effects(&self) -> Vec<Effect<'_>>;

    /// Changes the rows. After a rejection, all changes are discarded.
    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection>;

    /// The event name and the target of the audit record. They never contain a secret.
    fn audit(&self, reply: &Reply) -> (&'static str, String);
}

/// Who may send a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Callers {
    /// The command carries its own proof, or needs none.
    Anyone,
    /// Only the cluster itself.
    System,
    /// Only the holder of the key that owns the account.
    KeyHolder,
    /// A principal that [`Rule::authorize`] accepts, or the cluster itself.
    SignedIn,
}

/// The properties of a command that do not depend on the rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Spec {
    /// The feature level that all nodes must support.
    pub(crate) level: u32,
    pub(crate) callers: Callers,
    /// The text of the rejection, if a transaction cannot hold the command.
    pub(crate) standalone: Option<&'static str>,
    pub(crate) is_audited: bool,
}

impl Spec {
    /// A command that is audited, and that a transaction may hold.
    pub(crate) const fn new(level: u32, callers: Callers) -> Self {
        Self { level, callers, standalone: None, is_audited: true }
    }

    /// Keeps the command out of transactions. `why` counts in the digest: never change it.
    #[must_use]
    pub(crate) const fn standalone(self, why: &'static str) -> Self {
        Self { standalone: Some(why), ..self }
    }

    /// `apply` writes no audit record for the command.
    #[must_use]
    pub(crate) const fn unaudited(self) -> Self {
        Self { is_audited: false, ..self }
    }
}

/// A transaction would lose the reply that opens a session. And if a later action were rejected, it would roll back that a
/// reused token ended its session, or that a wrong password was counted.
pub(crate) const SESSION: &str = "a session is opened or refreshed by a command of its own";
/// For [`Spec::standalone`], if the command is not audited.
pub(crate) const UNAUDITED: &str = "it leaves no record, which others in it would";
/// For the commands of a restore.
pub(crate) const RESTORE: &str = "each step of a restore is a command of its own";
/// For an [`Action::Hosted`] inside another action.
pub(crate) const WHOLE_COMMAND: &str = "a hosted page sends a whole command";

impl Action {
    /// The command inside this action; `None` for the flat variants.
    pub(crate) fn rule(&self) -> Option<&dyn Rule> {
        match self {
            Self::Node(command) => Some(command),
            Self::Group(command) => Some(command),
            Self::OpenId(command) => Some(command),
            Self::Trail(command) => Some(command),
            Self::Factor(command) => Some(command),
            Self::Mail(command) => Some(command),
            Self::Link(command) => Some(command),
            Self::Console(ConsoleCommand::Operators(command)) => Some(command),
            Self::Console(ConsoleCommand::Webhooks(command)) => Some(command),
            Self::Console(ConsoleCommand::Deletions(command)) => Some(command),
            Self::Restore(command) => Some(command),
            Self::Setup(command) => Some(command),
            Self::Configuration(command) => Some(command),
            Self::Binding(command) => Some(command),
            Self::Delegation(command) => Some(command),
            Self::Ldap(command) => Some(command),
            Self::StatusList(command) => Some(command),
            Self::User(command) => Some(command),
            Self::Federation(command) => Some(command),
            Self::Directory(command) => Some(command),
            Self::LdapSource(command) => Some(command),
            Self::Credential(command) => Some(command),
            Self::Saml(command) => Some(command),
            Self::Sms(command) => Some(command),
            Self::Import(command) => Some(command),
            Self::Provisioning(command) => Some(command),
            Self::Purge(command) => Some(command),
            Self::EndDate(command) => Some(command),
            Self::Offboarding(command) => Some(command),
            Self::Resource(command) => Some(command),
            Self::Lease(command) => Some(command),
            Self::AccessPolicy(command) => Some(command),
            Self::Alert(command) => Some(command),
            Self::AccessReview(command) => Some(command),
            Self::AccessRequest(command) => Some(command),
            Self::Organization(command) => Some(command),
            Self::Theme(command) => Some(command),
            Self::Hook(command) => Some(command),
            Self::Condition(command) => Some(command),
            // This list is closed: a new command goes into an enum that implements `Rule`.
            Self::InstallSecrets(_)
            | Self::CreateAccount(_)
            | Self::CreateUser(_)
            | Self::UpdateUser { .. }
            | Self::SetUserStatus { .. }
            | Self::SetPassword { .. }
            | Self::RehashPassword { .. }
            | Self::DeleteUser { .. }
            | Self::CreateServiceAccount(_)
            | Self::DeleteServiceAccount { .. }
            | Self::AddApiKey { .. }
            | Self::RevokeApiKey { .. }
            | Self::CreateRole(_)
            | Self::UpdateRole { .. }
            | Self::DeleteRole { .. }
            | Self::AssignRole { .. }
            | Self::UnassignRole { .. }
            | Self::OpenSession(_)
            | Self::RefreshSession(_)
            | Self::EndSession { .. }
            | Self::EndSessions { .. }
            | Self::RotateSigningKey { .. }
            | Self::Transaction(_)
            | Self::SetServiceStatus { .. }
            | Self::OpenDefaultAccount(_)
            | Self::CreateFirstAdmin(_)
            | Self::Register(_)
            | Self::OpenKeyAccount { .. }
            | Self::RotateHolder { .. }
            | Self::SetRecovery { .. }
            | Self::Recover(_)
            | Self::ChangeSettings(_)
            | Self::AddMember { .. }
            | Self::RemoveMember { .. }
            | Self::AddSubjectKey { .. }
            | Self::RevokeSubjectKey { .. }
            | Self::ShortenSubjectKey { .. }
            | Self::RefuseSignIn(_)
            | Self::Unlock { .. }
            | Self::SetClient { .. }
            | Self::Observe(_)
            | Self::ProvePassword { .. }
            | Self::Reseal(_)
            | Self::SetRoles { .. }
            | Self::OfferSetup { .. }
            | Self::BeginRestore { .. }
            | Self::RestoreRows(_)
            | Self::FinishRestore(_)
            | Self::AbandonRestore { .. }
            | Self::RaiseLevel { .. }
            | Self::RemoveLogin { .. }
            | Self::ReopenAccount(_)
            | Self::ContinueSession(_)
            | Self::ClearUp(_)
            | Self::ChangeSignIn(_)
            | Self::SetLanguage { .. }
            | Self::Hosted { .. } => None,
        }
    }

    /// The variant, and those of the enums of commands inside it, such as `Group.Delete`. It has none of their data.
    pub fn kind(&self) -> String {
        let action = self.without_page().1;
        let depth =
            1 + usize::from(action.rule().is_some()) + usize::from(matches!(action, Self::Console(_)));
        format!("{action:?}").split(['(', ')', ' ']).take(depth).collect::<Vec<_>>().join(".")
    }

    pub(crate) fn spec(&self) -> Spec {
        flat::spec(self)
    }

    /// Whether `apply` recognises a retry by the rows, so that the cluster need not remember the request. Remembered requests
    /// count in the digest: never change the answer for a released command.
    pub const fn is_idempotent(&self) -> bool {
        matches!(self, Self::OpenId(OpenIdCommand::ConfirmProgram(_)))
    }

    /// The effects of this action alone. For those of a transaction or a plan, ask [`Action::each`] of its actions.
    pub fn effects(&self) -> Vec<Effect<'_>> {
        flat::effects(self)
    }
}
