//! Decides which commands still run when the leader's disk is nearly full: deletions, revocations, and the background steps
//! that finish them.
//!
//! No match has a wildcard, so a new command does not compile without an answer. Only the leader asks, before it proposes a
//! command, so an answer can change without a new level.

use crate::Action;
use crate::access_policy::AccessPolicyCommand;
use crate::access_review::{AccessReviewCommand, ReviewDecision, ReviewStep};
use crate::audit::TrailCommand;
use crate::binding::BindingCommand;
use crate::configuration::ConfigurationCommand;
use crate::console::ConsoleCommand;
use crate::credential::CredentialCommand;
use crate::delegation::DelegationCommand;
use crate::directory::ldap::{Change, LdapSourceCommand};
use crate::directory::{DirectoryCommand, Provision};
use crate::end_date::EndDateCommand;
use crate::factor::FactorCommand;
use crate::federation::FederationCommand;
use crate::group::GroupCommand;
use crate::hook::HookCommand;
use crate::import::ImportCommand;
use crate::ldap::LdapCommand;
use crate::lease::LeaseCommand;
use crate::mail::link::LinkCommand;
use crate::mail::outbox::MailCommand;
use crate::node::NodeCommand;
use crate::offboarding::OffboardingCommand;
use crate::openid::OpenIdCommand;
use crate::openid::client::ClientSetting;
use crate::openid::theme::ThemeCommand;
use crate::operator::OperatorCommand;
use crate::organization::{self, OrganizationCommand};
use crate::provisioning::ProvisioningCommand;
use crate::purge::PurgeCommand;
use crate::resource::ResourceCommand;
use crate::restore::RestoreCommand;
use crate::saml::SamlCommand;
use crate::settings::SettingsChanges;
use crate::setup::SetupCommand;
use crate::sms::SmsCommand;
use crate::status_list::StatusListCommand;
use crate::user::deletion::DeletionCommand;
use crate::user::{UserCommand, UserStatus};
use crate::webhook::WebhookCommand;

impl Action {
    /// Whether the action only deletes or revokes, so that a leader with a nearly full disk accepts it.
    pub fn frees_space(&self) -> bool {
        match self {
            Self::DeleteUser { .. }
            | Self::DeleteServiceAccount { .. }
            | Self::RevokeApiKey { .. }
            | Self::DeleteRole { .. }
            | Self::UnassignRole { .. }
            | Self::EndSession { .. }
            | Self::EndSessions { .. }
            | Self::RemoveMember { .. }
            | Self::RevokeSubjectKey { .. }
            | Self::ShortenSubjectKey { .. }
            | Self::AbandonRestore { .. }
            | Self::RemoveLogin { .. }
            | Self::ClearUp(_) => true,
            Self::InstallSecrets(_)
            | Self::CreateAccount(_)
            | Self::CreateUser(_)
            | Self::UpdateUser { .. }
            | Self::SetPassword { .. }
            | Self::RehashPassword { .. }
            | Self::CreateServiceAccount(_)
            | Self::AddApiKey { .. }
            | Self::CreateRole(_)
            | Self::AssignRole { .. }
            | Self::OpenSession(_)
            | Self::RefreshSession(_)
            | Self::RotateSigningKey { .. }
            | Self::OpenDefaultAccount(_)
            | Self::CreateFirstAdmin(_)
            | Self::Register(_)
            | Self::OpenKeyAccount { .. }
            | Self::RotateHolder { .. }
            | Self::SetRecovery { .. }
            | Self::Recover(_)
            | Self::AddMember { .. }
            | Self::AddSubjectKey { .. }
            | Self::RefuseSignIn(_)
            | Self::Alert(_)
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
            | Self::RaiseLevel { .. }
            | Self::ReopenAccount(_)
            | Self::ContinueSession(_)
            | Self::ChangeSignIn(_)
            | Self::SetLanguage { .. } => false,
            Self::SetUserStatus { status, .. } => *status != UserStatus::Active,
            Self::SetServiceStatus { active, .. } => !active,
            Self::UpdateRole { changes, .. } => changes.add.is_empty() && changes.description.is_none(),
            // A shorter retention deletes archived audit records, and its delay should start now.
            Self::ChangeSettings(changes) => {
                SettingsChanges { retention: None, ..changes.clone() } == SettingsChanges::default()
            }
            Self::Transaction(actions) => actions.iter().all(Self::frees_space),
            Self::Hosted { action, .. } => action.frees_space(),
            Self::Console(ConsoleCommand::Operators(command)) => command.frees_space(),
            Self::Console(ConsoleCommand::Webhooks(command)) => command.frees_space(),
            Self::Console(ConsoleCommand::Deletions(command)) => command.frees_space(),
            Self::Node(command) => command.frees_space(),
            Self::Group(command) => command.frees_space(),
            Self::OpenId(command) => command.frees_space(),
            Self::Trail(command) => command.frees_space(),
            Self::Factor(command) => command.frees_space(),
            Self::Mail(command) => command.frees_space(),
            Self::Link(command) => command.frees_space(),
            Self::Restore(command) => command.frees_space(),
            Self::Setup(command) => command.frees_space(),
            Self::Binding(command) => command.frees_space(),
            Self::Delegation(command) => command.frees_space(),
            Self::User(command) => command.frees_space(),
            Self::Directory(command) => command.frees_space(),
            Self::Organization(command) => command.frees_space(),
            Self::Condition(command) => matches!(command, crate::condition::ConditionCommand::Delete(_)),
            Self::Hook(command) => command.frees_space(),
            Self::Theme(command) => command.frees_space(),
            Self::Federation(command) => command.frees_space(),
            Self::Credential(command) => command.frees_space(),
            Self::Import(command) => command.frees_space(),
            Self::Saml(command) => command.frees_space(),
            Self::Sms(command) => command.frees_space(),
            Self::StatusList(command) => command.frees_space(),
            Self::Configuration(command) => command.frees_space(),
            Self::Ldap(command) => command.frees_space(),
            Self::LdapSource(command) => command.frees_space(),
            Self::Provisioning(command) => command.frees_space(),
            Self::Purge(command) => command.frees_space(),
            Self::Offboarding(command) => command.frees_space(),
            Self::EndDate(command) => command.frees_space(),
            Self::Resource(command) => command.frees_space(),
            Self::Lease(command) => command.frees_space(),
            Self::AccessPolicy(command) => command.frees_space(),
            Self::AccessReview(command) => command.frees_space(),
            Self::AccessRequest(command) => command.frees_space(),
        }
    }
}

impl AccessReviewCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::Close { .. } | Self::DeleteExpired => true,
            Self::Start(_) => false,
            Self::Decide { items, .. } => items.iter().all(|one| one.decision == ReviewDecision::Remove),
            Self::Advance { step, .. } => {
                !matches!(step, ReviewStep::List { .. } | ReviewStep::Notify { .. })
            }
        }
    }
}

impl BindingCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::Delete { .. } => true,
            Self::Create { .. } => false,
        }
    }
}

impl ConfigurationCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::CountGuesses { .. } => false,
            Self::Apply(plan) => plan.actions.iter().all(Action::frees_space),
        }
    }
}

impl CredentialCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::DeleteSource => true,
            Self::SetSource(_) | Self::Migrate(_) | Self::RecordError { .. } | Self::Confirm(_) => false,
        }
    }
}

impl DelegationCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::SetManages { .. } | Self::SetStrict(_) => false,
        }
    }
}

impl DeletionCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::Schedule { .. } | Self::Finish { .. } | Self::EraseLogins { .. } => true,
            Self::KeepLogins(_) | Self::Cancel { .. } => false,
        }
    }
}

impl DirectoryCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::Delete { .. } | Self::Sweep => true,
            Self::Create(_)
            | Self::Update { .. }
            | Self::SetUserManager { .. }
            | Self::SetGroupManager { .. }
            | Self::Report { .. }
            | Self::KeepLeaver { .. }
            | Self::AllowPosix { .. } => false,
            Self::Provision(provision) => provision.frees_space(),
        }
    }
}

impl Provision {
    fn frees_space(&self) -> bool {
        match self {
            Self::DeleteUser { .. } | Self::DeleteGroup { .. } => true,
            Self::CreateUser { .. } | Self::CreateGroup { .. } => false,
            Self::UpdateGroup { changes, .. } => {
                changes.add.is_empty() && changes.name.is_none() && changes.external_id.is_none()
            }
            Self::UpdateUser { state, .. } => state.active == Some(false),
        }
    }
}

impl EndDateCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::Expire { .. } => true,
            Self::SetUser { .. } | Self::AddMember { .. } => false,
        }
    }
}

impl ResourceCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::Delete { .. } | Self::DeleteWithBindings { .. } => true,
            Self::Set { .. } => false,
        }
    }
}

impl FactorCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::Remove { .. } | Self::Reset { .. } | Self::RemoveDevices { .. } => true,
            Self::AddTotp { .. }
            | Self::ConfirmTotp { .. }
            | Self::NewRecoveryCodes { .. }
            | Self::Rename { .. }
            | Self::Refuse { .. }
            | Self::AddPasskey { .. }
            | Self::RememberDevice { .. }
            | Self::AddPhone { .. }
            | Self::ConfirmPhone { .. } => false,
        }
    }
}

impl FederationCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::DeleteProvider { .. } | Self::RemoveIdentity { .. } | Self::ContinueSweep => true,
            Self::CreateProvider(_)
            | Self::AddIdentity { .. }
            | Self::Connect { .. }
            | Self::Confirm { .. }
            | Self::RecordFailure { .. }
            | Self::RecordRejection { .. }
            | Self::RefreshCertificates { .. }
            | Self::CreateProviderWithOptions { .. }
            | Self::CreateHiddenProvider { .. }
            | Self::CreateProviderWithFlags { .. }
            | Self::UpdateProviderWithFlags { .. }
            | Self::UpdateProviderWithHidden { .. }
            | Self::UpdateProviderWithOptions { .. } => false,
            Self::UpdateProvider { changes, .. } => changes.is_enabled == Some(false),
        }
    }
}

impl OrganizationCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::Change { change, .. } => change.frees_space(),
            Self::Provision { provision, .. } => provision.frees_space(),
            Self::Create(_)
            | Self::SignUp { .. }
            | Self::SetOfferedRoles { .. }
            | Self::AcceptInvitation { .. }
            | Self::SignIn { .. }
            | Self::RecordDomainChecks { .. }
            | Self::ReportRequest { .. } => false,
        }
    }
}

impl organization::Change {
    fn frees_space(&self) -> bool {
        match self {
            Self::Delete
            | Self::RemoveMember { .. }
            | Self::RevokeInvitation { .. }
            | Self::RemoveDomain { .. }
            | Self::DeleteProvider { .. }
            | Self::DeleteDirectory { .. }
            | Self::RevokeDirectoryKey { .. } => true,
            Self::Update(_)
            | Self::SetMember { .. }
            | Self::SetGroupRoles { .. }
            | Self::Invite { .. }
            | Self::AddDomain { .. }
            | Self::VerifyDomain { .. }
            | Self::CreateProvider { .. }
            | Self::UpdateProvider { .. }
            | Self::CreateDirectory { .. }
            | Self::AddDirectoryKey { .. } => false,
        }
    }
}

impl GroupCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::Delete { .. } | Self::RemoveMember { .. } | Self::RemoveGroup { .. } => true,
            Self::Create(_) | Self::Update { .. } | Self::AddMember { .. } | Self::AddGroup { .. } => false,
            Self::SetMembers { members, .. } => members.is_empty(),
        }
    }
}

impl ImportCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::Stop { .. } | Self::Upkeep => true,
            Self::Start { .. }
            | Self::Step { .. }
            | Self::Report { .. }
            | Self::Finish { .. }
            | Self::DetailedStep { .. }
            | Self::DetailedReport { .. } => false,
        }
    }
}

impl LdapCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::RevokeAppPassword { .. } => true,
            Self::CreateAppPassword(_) | Self::Bind(_) | Self::ContinueNumbering => false,
        }
    }
}

impl LdapSourceCommand {
    fn frees_space(&self) -> bool {
        match self {
            // Only a sync finds the leavers. Sign-ins need the leases, and a new password revokes sessions.
            Self::ScheduleSync { .. }
            | Self::FinishSync { .. }
            | Self::FinishSyncWithLosses { .. }
            | Self::RecordBind { .. }
            | Self::AcquireBindLease { .. }
            | Self::ReleaseBindLease { .. }
            | Self::RecordPasswordChange { .. } => true,
            Self::RequestSync { is_dry_run, .. } => !is_dry_run,
            Self::Store { changes, .. } | Self::StoreFrom { changes, .. } => {
                changes.iter().all(Change::frees_space)
            }
            Self::MigratePassword { .. } | Self::ReportStale { .. } => false,
        }
    }
}

impl Change {
    fn frees_space(&self) -> bool {
        self.disables() || matches!(self, Self::RemoveMembers { .. })
    }
}

impl AccessPolicyCommand {
    fn frees_space(&self) -> bool {
        match self {
            // Administrators who are locked out can delete nothing.
            Self::DeleteNetwork(_) | Self::DeletePolicy(_) | Self::Suspend => true,
            Self::SetNetwork(_) | Self::SetPolicy(_) => false,
        }
    }
}

impl LeaseCommand {
    /// Otherwise every revocation would wait for a holder that has failed.
    fn frees_space(&self) -> bool {
        match self {
            Self::SetLength { .. }
            | Self::Configure { .. }
            | Self::Enter { .. }
            | Self::Leave { .. }
            | Self::Drop { .. } => true,
        }
    }
}

impl LinkCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::Uninvite { .. } | Self::RemoveSupport => true,
            Self::AskNewPassword { .. }
            | Self::SetPassword { .. }
            | Self::AskAddress { .. }
            | Self::ConfirmAddress { .. }
            | Self::RefuseCode { .. }
            | Self::UndoAddress { .. }
            | Self::Invite { .. }
            | Self::AskRegistration { .. }
            | Self::AcceptInvitation { .. }
            | Self::AcceptWithPasskey { .. }
            | Self::SetFirstPasskey { .. }
            | Self::AskSignIn { .. }
            | Self::AskFactorCode { .. }
            | Self::CreatePasswordLink { .. }
            | Self::VerifyAddress { .. }
            | Self::AskStepUpCode { .. }
            | Self::DemandPassword { .. }
            | Self::AskSupport { .. }
            | Self::ConfirmSupport { .. }
            | Self::InviteToGroups { .. }
            | Self::InviteWithProfile { .. }
            | Self::InviteUntil { .. } => false,
        }
    }
}

impl MailCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::RecordResults(_) | Self::ResetText { .. } => true,
            Self::SetServer(_)
            | Self::Retry { .. }
            | Self::Test { .. }
            | Self::SetText { .. }
            | Self::TryText { .. }
            | Self::SetServerWith { .. }
            | Self::RotateToken { .. } => false,
        }
    }
}

impl NodeCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::RevokeToken { .. } | Self::Remove { .. } | Self::RevokeCertificates { .. } => true,
            Self::InstallAuthority(_)
            | Self::CreateToken { .. }
            | Self::Admit { .. }
            | Self::Register { .. }
            | Self::SetRole { .. }
            | Self::IssueCertificate { .. } => false,
        }
    }
}

impl OffboardingCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::Reconcile { .. } => true,
            Self::Confirm { .. } => false,
        }
    }
}

impl OpenIdCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::DeleteClient { .. }
            | Self::RevokeSecret { .. }
            | Self::DeleteFederatedCredential { .. }
            | Self::Disconnect { .. }
            | Self::VoidTokens { .. }
            | Self::ForgetNotices { .. }
            | Self::Withdraw { .. }
            | Self::SignOutExpired { .. }
            | Self::ContinueLogouts
            | Self::SettleLogouts { .. }
            | Self::RecordLogouts { .. }
            | Self::ContinueRevocation => true,
            Self::SetBase { .. }
            | Self::AddKeys { .. }
            | Self::RotateKeys { .. }
            | Self::ChangeSettings(_)
            | Self::CreateClient(_)
            | Self::AddSecret { .. }
            | Self::SignInBrowser { .. }
            | Self::GiveConsent { .. }
            | Self::RedeemCode(_)
            | Self::OpenProgram(_)
            | Self::RequestDevice(_)
            | Self::DecideDevice { .. }
            | Self::RequestDeviceFor { .. }
            | Self::AllowDeviceIn { .. }
            | Self::AddSecretOnTerms { .. }
            | Self::UseAssertion { .. }
            | Self::RefreshWithKey { .. }
            | Self::KeepAlive { .. }
            | Self::AddFederatedCredential { .. }
            | Self::OpenWorkload { .. }
            | Self::OpenSharedSession { .. }
            | Self::NoteRealmSignIn { .. }
            | Self::NoteClaims { .. }
            | Self::ConfirmProgram(_) => false,
            Self::SetRealm { issuer, .. } => issuer.is_none(),
            Self::UpdateClient { settings, .. } => settings.contains(&ClientSetting::IsEnabled(false)),
        }
    }
}

impl OperatorCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::Remove { .. } => true,
            Self::Set { .. } => false,
        }
    }
}

impl ProvisioningCommand {
    fn frees_space(&self) -> bool {
        match self {
            // No deactivation is sent before it is recorded.
            Self::Delete { .. }
            | Self::ForgetUser { .. }
            | Self::Record(_)
            | Self::DeactivateOrphans { .. }
            | Self::RecordWithEvidence { .. }
            | Self::RecordOrphans { .. } => true,
            Self::Set { .. }
            | Self::SetAndVouch { .. }
            | Self::Sync { .. }
            | Self::Notify { .. }
            | Self::ConfirmLink { .. } => false,
        }
    }
}

impl PurgeCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::Continue => true,
        }
    }
}

impl RestoreCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::Stage(_)
            | Self::Commit { .. }
            | Self::Continue
            | Self::Complete { .. }
            | Self::CompleteWithApiKeys { .. }
            | Self::Replace { .. } => false,
        }
    }
}

impl SamlCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::DeleteKey { .. } | Self::ConfirmLogout(_) => true,
            Self::AddFirstKey { .. }
            | Self::AddKey { .. }
            | Self::ActivateKey { .. }
            | Self::WarnOfExpiry { .. }
            | Self::RefreshCertificates(_)
            | Self::SignIn(_) => false,
        }
    }
}

impl SetupCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::SetUp { .. }
            | Self::SetSignUp(_)
            | Self::CreateAccount { .. }
            | Self::UpdateAccount { .. }
            | Self::CreateToken(_)
            | Self::CreateAccountWithToken { .. }
            | Self::CreateSafeAccount { .. }
            | Self::SetTokenQuota { .. }
            | Self::ConfirmKeyCopy { .. } => false,
            Self::RevokeToken(_) => true,
            Self::SetSuspended(is_suspended) => *is_suspended,
        }
    }
}

impl SmsCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::DeleteGateway => true,
            Self::SetGateway(_)
            | Self::SendTest { .. }
            | Self::SendCode { .. }
            | Self::RefuseCode { .. }
            | Self::RecordError { .. }
            | Self::RecordSent => false,
        }
    }
}

impl StatusListCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::SetEnabled(_) | Self::Assign { .. } => false,
        }
    }
}

impl TrailCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::Release { .. } | Self::Forget { .. } | Self::ConfirmRetention(_) => true,
        }
    }
}

impl UserCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::SetAttributes { .. }
            | Self::CreatePasswordless(_)
            | Self::SendFirstPassword { .. }
            | Self::Recover { .. } => false,
        }
    }
}

impl ThemeCommand {
    const fn frees_space(&self) -> bool {
        match self {
            Self::Delete { .. } | Self::DeleteFile { .. } => true,
            Self::Set { .. } | Self::PutFile { .. } => false,
        }
    }
}

impl HookCommand {
    const fn frees_space(&self) -> bool {
        match self {
            Self::Delete { .. } => true,
            Self::Set(_)
            | Self::ReplaceSecret { .. }
            | Self::Test { .. }
            | Self::StoreValues { .. }
            | Self::Report(_) => false,
        }
    }
}

impl WebhookCommand {
    fn frees_space(&self) -> bool {
        match self {
            Self::Delete { .. } => true,
            Self::Create(_)
            | Self::Update { .. }
            | Self::Pause { .. }
            | Self::Resume { .. }
            | Self::ReplaceSecret { .. }
            | Self::Replay { .. }
            | Self::Test { .. }
            | Self::Settle(_)
            | Self::SetOptions { .. }
            | Self::SettleDenials(_)
            | Self::SetHeader { .. } => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;
    use crate::directory::GroupChanges;
    use crate::federation::{ProviderChanges, ProviderId, ProviderRef};
    use crate::openid::client::ClientId;
    use crate::{GroupId, ProviderUid, Timestamp, UserId};

    #[test]
    fn an_update_runs_only_if_it_removes_or_disables() {
        let (user, group) = (UserId::new(Uuid::nil()), GroupId::new(Uuid::nil()));
        let provider =
            ProviderRef { id: ProviderId::parse("corp").unwrap(), uid: ProviderUid::new(Uuid::nil()) };

        for grants in [false, true] {
            let added = Vec::from_iter(grants.then_some(user));
            let changes = GroupChanges { add: added, remove: vec![user], ..GroupChanges::default() };
            assert_eq!(Provision::UpdateGroup { group, changes }.frees_space(), !grants);

            let changes = ProviderChanges { is_enabled: Some(grants), ..ProviderChanges::default() };
            assert_eq!(
                FederationCommand::update_provider(provider.clone(), changes, None).frees_space(),
                !grants
            );

            let (client, settings) =
                (ClientId::parse("wiki").unwrap(), vec![ClientSetting::IsEnabled(grants)]);
            assert_eq!(OpenIdCommand::UpdateClient { client, settings }.frees_space(), !grants);

            let mut changes = vec![Change::MissingUser(user)];
            changes.extend(grants.then(|| Change::AddMembers { group, users: vec![user] }));
            let store =
                LdapSourceCommand::Store { provider: provider.clone(), read_at: Timestamp(0), changes };
            assert_eq!(store.frees_space(), !grants);
        }
    }
}
