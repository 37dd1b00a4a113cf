//! The domain rules: what each command changes, and when it is refused.
//!
//! This code is pure: no async, clock, randomness, logging or I/O. The node that receives a request generates ids, hashes
//! passwords and parses the input before it proposes a command. So [`apply`] gives the same rows, reply and audit record on
//! every node.
//!
//! This module must not know HTTP, Raft, encoded tokens or plaintext passwords.
//!
//! The ten folders only sort the modules by subject, and are no layers. They are private, so a module has one path, such as
//! `domain::user`.

mod authentication;
mod authorization;
mod engine;
mod governance;
mod identity;
mod messaging;
mod migration;
mod operations;
mod protocols;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
#[cfg(test)]
mod tests;
mod values;

use authentication::live_keys;
pub use authentication::{
    alert, credential, factor, hook, hosted, key, lockout, policy, session, sign_in, status_list, subject_key,
};
pub use authorization::{
    access_policy, authority, binding, condition, decision, delegation, effective, membership, resource,
    role, workflow,
};
use engine::{apply, expectation, guard, nesting, rejection, rule};
pub use engine::{compatibility, console, leader_work, level, purge, rows, upkeep};
pub use governance::{access_request, access_review, audit, offboarding};
pub use identity::{
    account, end_date, group, holder, language, named, organization, principal, search, self_service,
    service, settings, sign_up, slug, subject, summaries, user,
};
pub use messaging::{mail, sms, webhook};
pub use migration::{configuration, hash_key, import, password_source};
pub use operations::{
    cluster, key_copy, lease, node, operator, reseal, restore, setup, tenant_token, test_copy,
};
pub use protocols::{directory, federation, ldap, openid, provisioning, saml};
use values::{address, digit, id, ip_range, secret, text, time};

use serde::{Deserialize, Serialize};

use account::{DefaultAccount, NewAccount, Reopening};
pub use address::{is_invisible, is_same as is_same_address, readable};
pub(crate) use apply::Context;
pub use apply::{MAX_TRANSACTION, apply, apply_from};
use audit::{Observation, TrailCommand};
use binding::BindingCommand;
use cluster::ClusterSecrets;
use console::ConsoleCommand;
use delegation::DelegationCommand;
pub use digit::ascii_digit;
use directory::DirectoryCommand;
pub use expectation::{Expectation, Resource};
use factor::FactorCommand;
use group::GroupCommand;
use holder::Recovery;
pub use id::{
    AccessRequestId, AccountId, ApiKeyId, AppPasswordId, DeviceId, FactorId, GroupId, IdentityId, ImportId,
    ProviderUid, ProvisioningId, RestoreId, SamlKeyId, ServiceId, SessionId, StatusListId, SubjectId, UserId,
    WebhookId,
};
pub use ip_range::{BadIpRange, IpRange};
use key::NewSigningKey;
use lockout::RefusedSignIn;
use mail::link::LinkCommand;
use mail::outbox::MailCommand;
use node::NodeCommand;
use openid::OpenIdCommand;
pub use principal::Principal;
pub use rejection::{Noun, Rejection};
use reseal::Resealed;
use restore::{NewPart, RestoreCommand, WholeRestore};
use role::{NewRole, RoleChanges};
pub use rows::{RawRow, Read, Rows, Stored};
pub use rule::{Audited, Effect, Logins, NamedObject};
pub use secret::{PasswordHash, Sealed, SecretHash};
use service::{Client, NewApiKey, NewServiceAccount};
use session::{NewSession, Rotation, Succession};
use settings::SettingsChanges;
use setup::SetupCommand;
use sign_in::SignInSetting;
use subject_key::NewSubjectKey;
pub use text::{Email, Label, Permission, RoleName, UserName};
pub use time::{Lifetime, TimeRange, Timestamp};
use upkeep::Leftovers;
use user::{Login, NewUser, UserChanges, UserCommand, UserStatus};

/// A request to change one account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Command {
    /// The account that the command changes; [`AccountId::CLUSTER`] if it belongs to no account.
    pub account: AccountId,
    pub by: Actor,
    pub origin: Origin,
    /// Rows that must still have the revision that the caller saw. Otherwise the command is refused.
    pub expect: Vec<Expectation>,
    pub action: Action,
}

/// The caller that gives a command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Actor {
    /// An unauthenticated caller: sign-up, sign-in, refresh. The action itself carries the proof.
    Anonymous,
    /// A signed-in principal, with its session.
    SignedIn { principal: Principal, session: SessionId },
    /// The cluster itself, for its own maintenance.
    System,
    /// The caller that presented the key that owns the account, by the hash of the key.
    KeyHolder(SecretHash),
}

/// The source of a request, for the audit trail. The API layer shortens the values.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Origin {
    /// The IP address of the client, as seen by the node that received the request.
    pub address: Option<String>,
    /// The `User-Agent` of the client, at most 200 characters.
    pub agent: Option<String>,
}

/// The operation of a command. The log stores variants by their index, so new ones go at the end. Each new variant holds an
/// enum of commands that implements `Rule`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Action {
    /// Stores the cluster's own secrets, once.
    InstallSecrets(ClusterSecrets),
    /// Opens an account with its root user and first signing key.
    CreateAccount(NewAccount),
    CreateUser(NewUser),
    UpdateUser {
        user: UserId,
        changes: UserChanges,
    },
    SetUserStatus {
        user: UserId,
        status: UserStatus,
    },
    /// Replaces the password and ends the other sessions of the user.
    SetPassword {
        user: UserId,
        password: PasswordHash,
        /// How many earlier passwords are kept, so that the user cannot reuse them.
        history: u8,
    },
    /// Replaces the hash by one of the same password with newer parameters; sessions continue.
    RehashPassword {
        user: UserId,
        password: PasswordHash,
    },
    DeleteUser {
        user: UserId,
    },
    CreateServiceAccount(NewServiceAccount),
    DeleteServiceAccount {
        service: ServiceId,
    },
    AddApiKey {
        service: ServiceId,
        key: NewApiKey,
    },
    RevokeApiKey {
        service: ServiceId,
        key: ApiKeyId,
    },
    CreateRole(NewRole),
    UpdateRole {
        role: RoleName,
        changes: RoleChanges,
    },
    DeleteRole {
        role: RoleName,
    },
    AssignRole {
        principal: Principal,
        role: RoleName,
    },
    UnassignRole {
        principal: Principal,
        role: RoleName,
    },
    OpenSession(NewSession),
    /// Consumes a rotating refresh token and issues the next one.
    RefreshSession(Rotation),
    EndSession {
        session: SessionId,
    },
    /// Ends all sessions of a principal, except `except`.
    EndSessions {
        principal: Principal,
        except: Option<SessionId>,
    },
    /// Signs with a new key from now on; the old key verifies until `retire_after` has passed.
    RotateSigningKey {
        key: NewSigningKey,
        retire_after: Lifetime,
    },
    /// Several actions that happen together or not at all.
    Transaction(#[serde(deserialize_with = "nesting::actions")] Vec<Action>),
    /// Suspends a service account (it cannot sign in, and its tokens are invalid) or resumes it.
    SetServiceStatus {
        service: ServiceId,
        active: bool,
    },
    /// Opens the account `default`, for clients that do not send an account id. Works once.
    OpenDefaultAccount(DefaultAccount),
    /// Creates the first administrator of the default account, once.
    CreateFirstAdmin(NewUser),
    /// Registers a user at their own request, if the account allows it.
    Register(NewUser),
    /// Opens an account that is owned by the holder of this key.
    OpenKeyAccount {
        key: SecretHash,
    },
    RotateHolder {
        next: SecretHash,
    },
    /// Sets the secret that replaces a lost key, once.
    SetRecovery {
        secret: SecretHash,
    },
    Recover(Recovery),
    ChangeSettings(SettingsChanges),
    /// Gives a role to a subject, by name.
    AddMember {
        user: UserName,
        role: RoleName,
    },
    RemoveMember {
        user: UserName,
        role: RoleName,
    },
    AddSubjectKey {
        user: UserName,
        key: NewSubjectKey,
    },
    RevokeSubjectKey {
        user: UserName,
        key: ApiKeyId,
    },
    /// Moves the expiry of a subject's key to an earlier time.
    ShortenSubjectKey {
        user: UserName,
        key: ApiKeyId,
        end: Timestamp,
    },
    /// Counts and records a failed sign-in.
    RefuseSignIn(RefusedSignIn),
    /// Ends the lockouts of a user.
    Unlock {
        user: UserId,
    },
    /// Changes the OAuth client settings of a service account.
    SetClient {
        service: ServiceId,
        client: Client,
    },
    /// Records events that nodes observed and that changed no rows.
    Observe(Vec<Observation>),
    /// A signed-in user gave the password that is stored at this revision. This counts as a password attempt, and is refused
    /// during a lockout.
    ProvePassword {
        user: UserId,
        revision: u64,
    },
    /// Replaces a sealed secret by the same secret, sealed under another key, if the stored one has not changed.
    Reseal(Resealed),
    /// Assigns these roles and removes all others.
    SetRoles {
        principal: Principal,
        roles: Vec<RoleName>,
    },
    /// Commands about the nodes of the cluster.
    Node(NodeCommand),
    /// Allows the holder of this secret to create the first administrator.
    OfferSetup {
        secret: SecretHash,
        good_for: Lifetime,
    },
    /// Starts a restore of the account. The rows of the backup follow.
    BeginRestore {
        id: RestoreId,
    },
    /// Adds some rows of the backup. They are staged until all have arrived.
    RestoreRows(NewPart),
    /// Finishes the restore: replaces the rows of the account by the staged rows.
    FinishRestore(WholeRestore),
    /// Cancels the restore and deletes the staged rows.
    AbandonRestore {
        id: RestoreId,
    },
    /// Raises the feature level of the cluster, which enables the commands of that level; see [`level`].
    RaiseLevel {
        to: u32,
    },
    RemoveLogin {
        user: UserId,
        login: Login,
    },
    /// Reopens an account that its root user closed.
    ReopenAccount(Reopening),
    /// Commands about groups. Newer kinds of resources have an enum of their own, in the module with their rules.
    Group(GroupCommand),
    /// Commands about the OpenID Provider and its clients.
    OpenId(OpenIdCommand),
    /// Consumes a refresh token and issues the next one of its family.
    ContinueSession(Succession),
    /// Removes audit records from the rows, or from the files.
    Trail(TrailCommand),
    /// Deletes sessions and keys that ended long ago.
    ClearUp(Leftovers),
    /// Commands about second factors.
    Factor(FactorCommand),
    /// Changes the sign-in and registration policy of the account.
    ChangeSignIn(Vec<SignInSetting>),
    /// Commands about mails and the mail server.
    Mail(MailCommand),
    /// Commands about links in mails, and commands that such a link authorizes.
    Link(LinkCommand),
    /// Commands that were added with the console.
    Console(ConsoleCommand),
    /// Sets or removes the language of a user.
    SetLanguage {
        user: UserId,
        language: Option<Label>,
    },
    /// An action, together with the hosted page that sends it. The action is checked and audited as without the page.
    Hosted {
        page: hosted::HostedPage,
        #[serde(deserialize_with = "nesting::action")]
        action: Box<Action>,
    },
    /// Restores a large account in steps.
    Restore(RestoreCommand),
    /// The setup of the cluster, and commands of operators about sign-up and accounts.
    Setup(SetupCommand),
    /// Roles for groups, and roles on resources.
    Binding(BindingCommand),
    /// Managers of roles and groups.
    Delegation(DelegationCommand),
    User(UserCommand),
    /// SCIM directories, and what they provision.
    Directory(DirectoryCommand),
    /// Identity providers, and the identities of users there.
    Federation(federation::FederationCommand),
    /// The password source of a lazy migration.
    Credential(credential::CredentialCommand),
    /// Imports from the files of another system.
    Import(import::ImportCommand),
    /// Sign-ins to SAML applications, and SAML keys.
    Saml(saml::SamlCommand),
    /// The SMS gateway, and its messages.
    Sms(sms::SmsCommand),
    /// Token status lists.
    StatusList(status_list::StatusListCommand),
    /// Configuration as code.
    Configuration(configuration::ConfigurationCommand),
    /// The LDAP server: app passwords, binds and POSIX numbers.
    Ldap(ldap::LdapCommand),
    /// What LDAP providers have read, and their syncs.
    LdapSource(directory::ldap::LdapSourceCommand),
    /// Deletes obsolete rows in the background.
    Purge(purge::PurgeCommand),
    /// Outbound SCIM: the settings of clients, and the progress of the leader.
    Provisioning(provisioning::ProvisioningCommand),
    /// End dates of users and memberships.
    EndDate(end_date::EndDateCommand),
    /// The proof that a leaver's access has ended in each application.
    Offboarding(offboarding::OffboardingCommand),
    /// Resources of applications, with their parents.
    Resource(resource::ResourceCommand),
    /// Read leases, and their holders.
    Lease(lease::LeaseCommand),
    /// Networks and access policies.
    AccessPolicy(access_policy::AccessPolicyCommand),
    /// Alerts about failed sign-ins.
    Alert(alert::AlertCommand),
    /// Requests for groups, and just-in-time access.
    AccessRequest(access_request::AccessRequestCommand),
    /// Access reviews, and their decisions.
    AccessReview(access_review::AccessReviewCommand),
    /// Organizations, with their members, domains, providers and SCIM clients.
    Organization(organization::OrganizationCommand),
    /// The themes of the hosted pages.
    Theme(openid::theme::ThemeCommand),
    /// Hooks, the values that they supply, and their calls.
    Hook(hook::HookCommand),
    /// Conditions on permissions.
    Condition(condition::ConditionCommand),
}

/// The reply to a command that succeeded. All other results can be read at its revision.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reply {
    Done,
    /// Whether the command changed anything: assigning a role twice does not.
    Changed(bool),
    SessionOpened {
        session: SessionId,
        principal: Principal,
        expires_at: Timestamp,
    },
    /// A used refresh token was presented again, and its session is ended. The caller gets an error. It is a reply and not a
    /// rejection because it changes rows.
    ReuseEndedSession {
        session: SessionId,
    },
    /// The sign-in is refused. It is a reply and not a rejection because it is counted and recorded.
    SignInRefused {
        /// The end of the lockout, if this attempt caused one or came during one.
        locked_until: Option<Timestamp>,
    },
    /// The password is correct, but the user is locked out after too many wrong ones.
    SignInLocked {
        until: Timestamp,
    },
    /// The password, or the code from a mail, is correct, but the user has a second factor, or must have one. It must be
    /// verified before a session opens.
    FactorNeeded {
        user: UserId,
        /// Must still be the user's epoch when the factor is verified. A new password raises the epoch.
        epoch: u64,
    },
    /// The caller must not learn what a plan has found. It is a reply and not a rejection because the guesses are counted.
    TooManyGuesses {
        until: Timestamp,
    },
}
