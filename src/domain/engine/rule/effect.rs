//! What a guard must know about a command before it runs.
//!
//! Whatever can be seen in the rows that a command writes is not declared here, because a declaration can be wrong: see
//! `guard`.

use crate::access_policy::{NetworkName, PolicyName};
use crate::binding::BindingKey;
use crate::directory::UserState;
use crate::federation::ProviderId;
use crate::mail::ItemId;
use crate::mail::link::Purpose;
use crate::mail::text::TextKind;
use crate::openid::client::ClientId;
use crate::openid::federated::FederatedCredentialId;
use crate::user::{NewUser, PasswordlessUser};
use crate::{Email, GroupId, Label, Principal, RoleName, ServiceId, UserId, UserName, WebhookId};

/// Something that a command does, and that is decided in one place for all commands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect<'a> {
    /// The caller may be able to sign in as this user afterwards. An operator loses their rights to a lesser caller.
    TakesControlOf(UserId),
    /// It adds or removes a way to sign in. A session through a provider cannot do that to an operator.
    ChangesCredentialOf(UserId),
    /// It grants or removes the rights of an operator.
    ChangesOperators,
    /// It creates a user. Logins must be free in every spelling.
    CreatesLogin(Logins<'a>),
    /// The same for the root user of a new account.
    CreatesRootLogin(Logins<'a>),
    /// It changes these logins of a user at once.
    SetsLogin(Logins<'a>),
    /// A directory sends all logins of a user, also those that stay.
    SyncsLogin(UserId, &'a UserState),
    /// The root user gets this address, or the former one back.
    RestoresRootLogin(Option<&'a Email>),
    /// It sends a link that gives the user this address.
    RequestsEmail(UserId, &'a Email),
    /// It gives the user the address to which this link was sent.
    UsesEmailLink(UserId, Purpose, ItemId),
    /// SMTP must be able to deliver to this address.
    SendsEmailTo(&'a Email),
    /// Its audit record says how these values have changed.
    Changes(Audited<'a>),
    /// It calls the row guards itself, as far as it needs them: it acts for somebody else, or completes an earlier command.
    RunsOwnGuards,
    /// It replaces the rows of an account. The rules of a restore take the place of the row guards.
    Restores,
}

/// The username and the email address that a command gives to a user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Logins<'a> {
    pub user: UserId,
    pub name: Option<&'a UserName>,
    pub email: Option<&'a Email>,
}

/// Values whose changes the audit log shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Audited<'a> {
    User(UserId),
    Role(&'a RoleName),
    RolesOf(&'a Principal),
    ManagedBy(&'a RoleName),
    Settings,
    SignInSettings,
    OpenIdSettings,
    StatusLists,
    StrictDelegation,
    AccessPolicy(&'a PolicyName),
    Account,
    Attributes(UserId),
    Base,
    Binding(&'a BindingKey),
    Client(&'a ClientId),
    DeletedLogins,
    Directory(ServiceId),
    EmailTemplate(TextKind, &'a Label),
    FederatedCredential(&'a ClientId, FederatedCredentialId),
    Group(GroupId),
    Condition(&'a crate::condition::ConditionName),
    Hook(&'a crate::hook::HookName),
    MailServer,
    MemberEndDate(GroupId, &'a Principal),
    /// Only the name of an object that the command creates or deletes.
    Name(NamedObject<'a>),
    Network(&'a NetworkName),
    /// The attributes in the invitations that the command creates.
    NewInvitations,
    Operator(UserId),
    Organization(GroupId),
    PasswordSource,
    Provider(&'a ProviderId),
    Provisioning(&'a ClientId),
    ReadLease,
    ServiceAccount(ServiceId),
    SignUp,
    SmsGateway,
    Theme(&'a crate::openid::theme::ThemeName),
    UserEndDate(UserId),
    Webhook(WebhookId),
}

/// An object that audit records know only by its ID. Never a user, whose name is personal data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NamedObject<'a> {
    Client(&'a ClientId),
    Directory(ServiceId),
    Group(GroupId),
    Provider(&'a ProviderId),
    ServiceAccount(ServiceId),
    Webhook(WebhookId),
}

impl<'a> Effect<'a> {
    pub(crate) const fn creates_or_deletes(object: NamedObject<'a>) -> Self {
        Self::Changes(Audited::Name(object))
    }
}

impl PasswordlessUser {
    pub(crate) const fn login(&self) -> Logins<'_> {
        Logins { user: self.id, name: self.name.as_ref(), email: self.email.as_ref() }
    }
}

impl NewUser {
    pub(crate) const fn login(&self) -> Logins<'_> {
        Logins { user: self.id, name: self.name.as_ref(), email: self.email.as_ref() }
    }
}
