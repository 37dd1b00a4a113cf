//! The native API, `/v1`: a handle for each kind of resource in an account, and a method for each operation.
//!
//! A resource is identified by its id or its name; `me` is the caller. Times are those of the cluster. Additional data
//! from a later version of the cluster is ignored, and a state that this version does not know is `Unknown`. What
//! an earlier version does not send has its default.

mod access_policies;
mod access_preview;
mod access_requests;
mod access_reviews;
mod account_states;
mod accounts;
mod alerts;
mod app_passwords;
mod application_options;
mod applications;
mod audit;
mod backup_target;
mod bindings;
mod checks;
mod client_assertion;
mod cluster;
mod conditions;
mod config;
mod credential_authors;
mod decisions;
mod delegation;
mod directories;
mod effective_access;
mod end_dates;
mod events;
mod export;
mod factors;
mod federated_credentials;
mod groups;
mod hooks;
mod identity_providers;
mod imports;
mod ldap_syncs;
mod links;
mod mail;
mod memberships;
mod nodes;
mod oauth;
mod offboarding;
mod onboarding;
mod organizations;
mod page;
mod password_source;
mod passwords;
mod provisioning;
mod provisioning_orphans;
mod provisioning_preview;
mod read_lease;
mod realm_issuers;
mod recovery;
mod reports;
mod resources;
mod roles;
mod saml;
mod service_accounts;
mod sessions;
mod settings;
mod setup;
mod sign_in;
mod sign_in_failures;
mod sign_in_requests;
mod sms;
mod statistics;
mod status_lists;
mod tenant_tokens;
mod themes;
mod tokens;
mod transactions;
mod untyped;
mod users;
mod webhooks;

pub use access_policies::{
    AccessPolicies, AccessPolicy, Network, PolicyApplications, PolicyForecast, PolicyReport, PolicyResult,
    PolicySettings, ReportDetails, ReportEntry, SignInDecision, TestedSignIn,
};
pub use access_preview::{
    AccessChange, AccessDifference, AccessPreview, AccessTally, AffectedPrincipal, KeptAccess,
};
pub use access_requests::{
    AccessParty, AccessRequest, AccessRequestBriefing, AccessRequestFilter, AccessRequestGain,
    AccessRequestObject, AccessRequestWarning, AccessRequests, EarlierAccessRequest, EligibleUsers,
    GroupRequests, GroupWithRequests, RequestableGroup,
};
pub use access_reviews::{
    AccessAtClose, AccessReview, AccessReviews, NewAccessReview, ReviewDecision, ReviewGrant, ReviewItem,
    ReviewItemDecision, ReviewItemFilter, ReviewItemOutcome, ReviewLoss, ReviewOutcome, ReviewPath,
    ReviewProgress,
};
pub use account_states::{AccountStateChange, ChangedAccounts};
pub use accounts::{AccountState, AccountView, Jwk, Jwks, NewAccount, OpenedAccount};
pub use alerts::{Alert, AlertSettings, AlertsRule, BlockedAddress};
pub use app_passwords::{AppPassword, AppPasswords, CreatedAppPassword};
pub use application_options::{
    AccessDecision, AccessRule, ApiAccess, ApplicationOptions, ClaimMapping, ForwardAuth, IdRanges,
    KeycloakFormat, KeycloakMapper, Launcher, LdapTree, SharedGroups, UserApplication,
};
pub use applications::{
    Application, ApplicationChanges, ApplicationClaims, ApplicationKind, ApplicationSecret,
    ApplicationSettings, Applications, Brand, ConnectedApplication, CreatedApplication, GroupsClaim,
    ListedSecret, NewApplication, NewApplicationSecret, OpenIdBase, OpenIdSettings, OpenIdSettingsChanges,
    TokenPreview,
};
pub use audit::{
    Audit, AuditChange, AuditHead, AuditName, AuditQuery, AuditRecord, DeletedLoginSettings, DescribedRecord,
    Trail,
};
pub use backup_target::{BackupGap, BackupPoint, BackupStatus, BackupTarget, FullBackup, RestoreCheck};
pub use bindings::{Binding, BindingFilter, Bindings, Grantee, NewBinding};
pub use checks::{
    Checks, Holder, Holders, Question, ResourceQuestion, Run, Runners, Verdict, WorkflowQuestion,
};
pub use client_assertion::{ClientAssertion, ClientAssertionError};
pub use cluster::{
    Admin, ClusterStatus, KeyStatus, ListedAccount, MemberStatus, NewAdmin, NodeRole, Operator,
    OperatorRights, Operators, ReloadedKeys, ReopenedAccount, SealingKey, SealingRole,
};
pub use conditions::{Condition, ConditionReport, ConditionSettings, Conditions, ReportedCheck};
pub use config::{ConfigChange, ConfigFieldChange, ConfigPlan, ConfigRequest};
pub use credential_authors::{CredentialAuthors, CredentialReviewSettings};
pub use decisions::{
    Action, Decision, Decisions, Evaluation, EvaluationsSemantic, ExplainedRole, Explanation, Search, Subject,
};
pub use delegation::{DelegationSettings, Manages, RoleDelegation, RoleTemplate};
pub use directories::{Directories, Directory, DirectorySettings, DirectoryWithKey, ManagedBy};
pub use effective_access::{
    AccessEntry, AccessGrantor, AccessPath, AccessProfile, AccessStep, Audience, AudienceFilter,
    EffectiveAccess, UserAccess, UserWithAccess,
};
pub use end_dates::Expiring;
pub use events::{Event, EventQuery, Events, NamedEvent, NamedEvents};
pub use export::{Export, ExportOptions};
pub use factors::{
    Factor, FactorKind, Factors, NewAuthenticatorApp, OfferedFactor, PasskeyOptions, RecoveryCodes,
    RememberedDevice, SecondFactor,
};
pub use federated_credentials::{FederatedCredential, NewFederatedCredential, TokenTest, TokenTestResult};
pub use groups::{Group, GroupChanges, Groups, NewGroup};
pub use hooks::{CreatedHook, Hook, HookApplications, HookCall, HookCalls, HookSettings, Hooks, TestedHook};
pub use identity_providers::{
    Identity, IdentityProvider, IdentityProviders, ProviderFailure, ProviderGroups, ProviderSettings,
    SamlServiceProvider, TestedProvider,
};
pub use imports::{Import, ImportFile, ImportProblem, ImportState, Imports, NewImport};
pub use ldap_syncs::{
    LdapSync, LdapSyncCounts, LdapSyncGroup, LdapSyncOptions, LdapSyncUser, SkippedLdapEntry,
};
pub use links::{
    Invitation, InvitationReport, Invitations, NewInvitations, NewPerson, PasswordLink, SentInvitation,
    SentInvitations, SkippedAddress,
};
pub use mail::{
    ClusterMail, ClusterMailOAuth, Mail, MailOAuth, MailPreview, MailServer, MailState, MailText,
    MailTextFallback, Mails, NewMailOAuth, NewMailServer, NewMailText, SupportAddress,
};
pub use memberships::{Changed, Memberships, Principal, PrincipalKind, PrincipalView};
pub use nodes::{
    ChangedMembership, CreatedJoinToken, JoinToken, JoinTokenState, JoinTokens, NewJoinToken,
    NodeCertificate, NodeCertificates, RevokedCertificates, RotatedCertificate, Setup, SetupOffer,
};
pub use oauth::{ApplicationToken, DeviceAuthorization, DeviceFlow};
pub use offboarding::{Offboarding, OffboardingItem};
pub use onboarding::{
    Attributes, InvitationDetails, InvitationExtras, PasswordlessUser, UserExtras, UserFilter,
};
pub use organizations::{
    OrganizationAuditRecord, OrganizationDirectory, OrganizationDirectoryWithKey, OrganizationDomain,
    OrganizationGrant, OrganizationGroup, OrganizationInvitation, OrganizationMember, OrganizationProvider,
    OrganizationProviderSettings, OrganizationRole, OrganizationRoleSettings, OrganizationSettings,
    OrganizationView, Organizations, ProviderRoles, TxtRecord, UserOrganization,
};
pub use page::{Page, Pages};
pub use password_source::{NewPasswordSource, PasswordSource, PasswordSourceState};
pub use passwords::{Breach, PasswordStrength};
pub use provisioning::{
    ProvisionedGroup, ProvisionedUser, Provisioning, ProvisioningAttribute, ProvisioningChanges,
    ProvisioningHold, ProvisioningSettings, ProvisioningState,
};
pub use provisioning_orphans::{OrphanDeactivation, OrphanPage, OrphanQueue, OrphanedAccount};
pub use provisioning_preview::{
    MissingProvisioningValue, PreviewedUser, ProvisioningPreview, ProvisioningTally,
};
pub use read_lease::{ReadLease, ReadLeaseHolder};
pub use realm_issuers::{RealmIssuer, RealmIssuers};
pub use recovery::{RecoveredUser, RecoveryStep, RevokedCredentials, UserRecovery};
pub use reports::{NodeReport, Reports};
pub use resources::{Resource, ResourceChange, ResourceId, ResourceSettings, Resources};
pub use roles::{NewRole, Role, RoleChanges, Roles};
pub use saml::{SamlAttribute, SamlAttributeValues, SamlEndpoints, SamlKey, SamlPreview, SamlSettings};
pub use service_accounts::{
    ApiKey, ApiKeyStatus, KeyForm, NewApiKey, NewServiceAccount, ServiceAccount, ServiceAccountWithKey,
    ServiceAccounts, ServiceStatus, ShownApiKey,
};
pub use sessions::{SessionRefresh, SessionView, Sessions, SignInMethod};
pub use settings::{
    CharacterClass, FailureCount, Lockout, LockoutRule, MfaRoleSettings, OffboardingSettings,
    PasskeySettings, PasswordPolicy, PasswordsRule, RegistrationRule, RetentionRule, SecondFactorRule,
    SelfService, SessionSettings, Settings, SettingsChanges,
};
pub use setup::{AccountChanges, AccountSummary, CompletedSetup, Organization, SignUp};
pub use sign_in::{AssuranceLevel, MailCodeFlow, RefreshStyle, SignInOptions, Tokens};
pub use sign_in_failures::{SignInFailure, SignInFailures, SignInObstacle};
pub use sign_in_requests::{
    CompletedSignInRequest, SignInRequest, SignInRequestApplication, SignInRequestCalls,
    SignInRequestProvider,
};
pub use sms::{NewSmsGateway, Phone, Phones, SentSms, SmsGateway};
pub use statistics::{Statistics, StatisticsCount, StatisticsPart, StatisticsPeriod};
pub use status_lists::StatusListSettings;
pub use tenant_tokens::{CreatedTenantToken, TenantToken, TenantTokens};
pub use themes::{AccountTheme, Theme, ThemeBrand, ThemeFile, ThemeSettings, Themes};
pub use tokens::{Introspection, TokenCalls, Validity};
pub use transactions::{Committed, Precondition, Step, StepResult, Transaction};
pub use untyped::{Request, Response};
pub use users::{
    NewUser, User, UserChanges, UserLanguage, UserLegacyId, UserStatus, UserWithAttributes, Users,
};
pub use webhooks::{
    CreatedWebhook, DeadLetter, NewWebhook, TestedWebhook, Webhook, WebhookChanges, WebhookHeader,
    WebhookHeaderName, WebhookOptions, WebhookSecret, WebhookState, Webhooks,
};

use std::sync::Arc;

pub use reqwest::Method;
use serde::de::DeserializeOwned;

use super::call::{answer, nothing};
use super::path::Target;
use super::proof::Proof;
use super::{Answer, Call, Client, Read, Session, Write};
use crate::secret::Secret;

/// An account, and the credentials for its calls. Creating it sends no request, and cloning it is cheap.
#[derive(Clone, Debug)]
pub struct Account {
    client: Client,
    id: Arc<str>,
    proof: Proof,
}

impl Client {
    /// The account with this id, without credentials: to sign in, to check tokens, or to read its keys.
    pub fn account(&self, id: impl Into<String>) -> Account {
        Account { client: self.clone(), id: id.into().into(), proof: Proof::Nobody }
    }
}

impl Account {
    /// Uses the account with a session.
    #[must_use]
    pub fn with_session(mut self, session: &Session) -> Self {
        self.proof = Proof::Session(session.clone());
        self
    }

    /// Uses the account with an access token, which is not renewed.
    #[must_use]
    pub fn with_token(mut self, access_token: impl Into<Secret<String>>) -> Self {
        self.proof = Proof::Token(access_token.into());
        self
    }

    /// The id of the account.
    #[must_use]
    pub fn id(&self) -> &str {
        &self.id
    }

    /// The client that sends the requests.
    #[must_use]
    pub fn client(&self) -> &Client {
        &self.client
    }

    /// The users.
    #[must_use]
    pub fn users(&self) -> Users {
        Users(self.clone())
    }

    /// The invitations of future users.
    #[must_use]
    pub fn invitations(&self) -> Invitations {
        Invitations(self.clone())
    }

    /// The second factors of the users.
    #[must_use]
    pub fn factors(&self) -> Factors {
        Factors(self.clone())
    }

    /// The service accounts and their API keys.
    #[must_use]
    pub fn service_accounts(&self) -> ServiceAccounts {
        ServiceAccounts(self.clone())
    }

    /// The roles.
    #[must_use]
    pub fn roles(&self) -> Roles {
        Roles(self.clone())
    }

    /// The assignment of roles.
    #[must_use]
    pub fn memberships(&self) -> Memberships {
        Memberships(self.clone())
    }

    /// The identity providers, and the identities of users there.
    #[must_use]
    pub fn identity_providers(&self) -> IdentityProviders {
        IdentityProviders(self.clone())
    }

    /// The app passwords of the users.
    #[must_use]
    pub fn app_passwords(&self) -> AppPasswords {
        AppPasswords(self.clone())
    }

    /// The SCIM directories.
    #[must_use]
    pub fn directories(&self) -> Directories {
        Directories(self.clone())
    }

    /// The imports from other systems.
    #[must_use]
    pub fn imports(&self) -> Imports {
        Imports(self.clone())
    }

    /// The groups.
    #[must_use]
    pub fn groups(&self) -> Groups {
        Groups(self.clone())
    }

    /// The role bindings.
    #[must_use]
    pub fn bindings(&self) -> Bindings {
        Bindings(self.clone())
    }

    /// The applications that sign their users in here.
    #[must_use]
    pub fn applications(&self) -> Applications {
        Applications(self.clone())
    }

    /// The permission checks.
    #[must_use]
    pub fn checks(&self) -> Checks {
        Checks(self.clone())
    }

    /// The sessions.
    #[must_use]
    pub fn sessions(&self) -> Sessions {
        Sessions(self.clone())
    }

    /// The tokens.
    #[must_use]
    pub fn tokens(&self) -> TokenCalls {
        TokenCalls(self.clone())
    }

    /// The mails to the users.
    #[must_use]
    pub fn mails(&self) -> Mails {
        Mails(self.clone())
    }

    /// The webhooks, which receive events of the account.
    #[must_use]
    pub fn webhooks(&self) -> Webhooks {
        Webhooks(self.clone())
    }

    /// The audit log.
    #[must_use]
    pub fn audit(&self) -> Audit {
        Audit(self.clone())
    }

    /// The path of the account.
    fn at(&self) -> Target {
        Target::new("/v1/accounts").name(&self.id)
    }

    /// The path of one of its collections.
    fn below(&self, collection: &'static str) -> Target {
        self.at().word(collection)
    }

    fn get<T: DeserializeOwned>(&self, target: Target) -> Call<Answer<T>, Read> {
        Call::reading(&self.client, &self.proof, Method::GET, target, answer)
    }

    /// Creates a read with a request body, although it uses POST.
    fn query<T: DeserializeOwned>(&self, target: Target) -> Call<Answer<T>, Read> {
        Call::reading(&self.client, &self.proof, Method::POST, target, answer)
    }

    fn write<T: DeserializeOwned>(&self, method: Method, target: Target) -> Call<Answer<T>, Write> {
        Call::writing(&self.client, &self.proof, method, target, answer)
    }

    /// Creates a write whose answer has no useful body.
    fn command(&self, method: Method, target: Target) -> Call<Answer<()>, Write> {
        Call::writing(&self.client, &self.proof, method, target, nothing)
    }
}
