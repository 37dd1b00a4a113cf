//! All reasons to reject a command. A rejection is a reply like any other; the command changes no rows.

mod wording;

use serde::{Deserialize, Serialize};

use crate::access_policy::PolicyName;
use crate::node::TokenFault;
use crate::openid::assurance::Assurance;
use crate::{Lifetime, Timestamp};

/// The reason why a command was refused, with a stable code for clients.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
pub enum Rejection {
    /// A value breaks the rule of its type.
    #[error("{field}: {rule}")]
    Invalid { field: String, rule: String },
    /// The session has ended or expired, or its principal was deleted.
    #[error("not signed in, or the session has ended")]
    Unauthenticated,
    /// The credentials do not open a session. Deliberately does not say which part was wrong.
    #[error("the credentials are wrong")]
    BadCredentials,
    /// The refresh token is unknown, expired or used.
    #[error("the refresh token is invalid")]
    BadRefreshToken,
    /// The caller is authenticated but lacks a permission.
    #[error("{0} is required")]
    Forbidden(String),
    /// The resource does not exist in this account.
    #[error("no such {0}")]
    NotFound(Noun),
    /// The random account id is in use: generate another one.
    #[error("the account ID is taken")]
    AccountIdTaken,
    /// Another user of the account, or another root user, has the e-mail address.
    #[error("the email address is taken")]
    EmailTaken,
    /// Another user, service account or group of the account has the name.
    #[error("the name is taken")]
    NameTaken,
    /// The account already has a role with this name.
    #[error("the role exists")]
    RoleExists,
    /// The generated id is in use. Random ids do not collide by chance.
    #[error("the ID is taken")]
    IdTaken,
    /// A row named by `If-Match` or by a precondition has another revision now.
    #[error("{resource} is at revision {actual}, not {expected}")]
    PreconditionFailed { resource: String, expected: u64, actual: u64 },
    /// A limit that prevents one account from using up the resources of a node.
    #[error("at most {limit} {what}")]
    LimitReached { what: String, limit: u64 },
    /// The command is not allowed in this context, for instance a transaction inside another one.
    #[error("{0}")]
    Misplaced(String),
    /// A row does not decode: this is damage or a bug, not an error of the caller.
    #[error("a stored row does not decode")]
    Damaged,
    /// The command does not decode on this version.
    #[error("the command is not known to this version")]
    UnknownCommand,
    /// The key already owns an account.
    #[error("the key is in use")]
    KeyTaken,
    /// The recovery secret of the account was already issued.
    #[error("the recovery secret was already issued")]
    RecoveryIssued,
    /// In a strict account, only subjects with a valid key can get roles.
    #[error("the user has no key of its own")]
    NotKeyBacked,
    /// The account does not allow people to register themselves.
    #[error("registration is closed")]
    RegistrationClosed,
    /// The join token does not admit a node.
    #[error("the join token {0}")]
    JoinToken(TokenFault),
    /// The node was removed from the cluster, which is final.
    #[error("the node was removed from the cluster, and node IDs are never reused")]
    NodeRemoved,
    /// The action needs a second factor that was verified recently, and the last verification is too old.
    #[error("recent MFA is required")]
    ProofTooOld,
    /// The link was already used, has expired, or was replaced.
    #[error("the link has expired")]
    LinkExpired,
    /// The operators have not configured a mail server, or the public address of this cluster.
    #[error("this cluster has no SMTP server")]
    NoMail,
    /// The user has no second factor yet, and has not confirmed in this session that they receive the mails to their
    /// address.
    #[error("a recently entered code from an email to the user is required")]
    AddressUnproven,
    /// The user has no second factor yet, and an attacker may have changed the address that receives the codes.
    #[error("the user's email address was changed, and its previous owner can still revert that")]
    AddressChanged { until: Timestamp },
    /// The account is being restored in steps. The same request may succeed later.
    #[error("the account is being restored from a backup")]
    Restoring,
    /// Another account has or had the slug.
    #[error("another account has or had this slug")]
    SlugTaken,
    /// The setup names another URL than the one that the cluster has.
    #[error("the cluster already has the URL {0}, and the setup does not change it")]
    UrlAlreadySet(String),
    /// The setup would disable too many users.
    #[error(
        "more than 1,000 users have registered in the account `default`, and the setup would disable them all; create an \
         administrator with `conclave admin create` instead"
    )]
    ClusterInUse,
    /// A group would be inside itself.
    #[error("a group cannot contain itself, or a group that it is in")]
    GroupCycle,
    /// The change could make sessions valid again that a sweep is about to end.
    #[error("sessions are still being revoked after an earlier change of access; try again in a few seconds")]
    RevocationPending,
    /// Only the directory that manages the user or group may make this change.
    #[error("this is managed by a directory; change it there")]
    ManagedElsewhere,
    /// The word of an identity provider signs nobody in, or links nothing.
    #[error("{0}")]
    ProviderDenied(crate::federation::Denial),
    #[error("another user has this identity")]
    IdentityTaken,
    /// The user would be locked out, or must sign in at this provider.
    #[error("the user needs this identity or passkey to sign in")]
    LastCredential,
    #[error("the account has no SMS gateway")]
    NoSmsGateway,
    /// The user, or the whole account, may get the next SMS only after this time.
    #[error("too many SMS; retry in {seconds} s")]
    SmsLimit { seconds: u64, is_of_account: bool },
    /// The rows are no longer those from which a plan was derived.
    #[error("the account has changed since the plan was made; review the new plan")]
    PlanChanged,
    /// After a plan or a change of access policies, its caller would lack this.
    #[error("this configuration would lock you out: you would lose {0}")]
    WouldLockOut(String),
    /// The leader has yet to apply an end date of the principal, or to revoke its credentials after a promotion. The same request
    /// may succeed later.
    #[error("an end date is being applied; try again in a few seconds")]
    ExpiryPending,
    #[error("a resource cannot be its own parent or ancestor")]
    ResourceCycle,
    /// They would lose what they inherit through it.
    #[error("the resource is a parent of others; move or delete these first")]
    ResourceHasChildren,
    #[error("a resource has at most {} ancestors", crate::resource::MAX_ANCESTORS)]
    TooManyAncestors,
    /// The name is for the audit log. Responses deliberately name neither the policy nor a network.
    #[error("an access policy denies this request")]
    DeniedByPolicy(PolicyName),
    #[error("the access policy `{0}` uses this network; remove it there first")]
    NetworkInUse(PolicyName),
    /// What all policies for administration require together.
    #[error("an access policy requires a stronger or more recent sign-in")]
    StepUpByPolicy { assurance: Assurance, max_age: Option<Lifetime> },
    #[error("you have a pending request for this group")]
    AlreadyRequested,
    #[error("you are in this group already")]
    AlreadyMember,
    #[error("this has been decided already, or has ended")]
    AlreadyDecided,
    /// The user's LDAP provider has had no complete sync for longer than it allows. The same request succeeds after one.
    #[error("the user's directory has not been synced for too long")]
    DirectoryStale,
    #[error("another organization has or had this slug")]
    OrganizationSlugTaken,
    /// Only the proven owner of a domain learns this.
    #[error("another organization, or an identity provider of the account, has this domain")]
    DomainTaken,
    #[error("the TXT record of the domain was not found")]
    DomainNotVerified,
    /// Nobody could sign in for the organization, or administer it, after the change.
    #[error("this would lock the organization out: {0}")]
    OrganizationLockOut(String),
    #[error("{0} uses the theme")]
    ThemeInUse(String),
    #[error("the condition `{0}` uses this network; remove it there first")]
    NetworkInCondition(crate::condition::ConditionName),
}

/// The kinds of resources that can be missing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Noun {
    Account,
    User,
    ServiceAccount,
    ApiKey,
    Role,
    Session,
    SigningKey,
    Node,
    JoinToken,
    Group,
    Client,
    DeviceRequest,
    Factor,
    Mail,
    Invitation,
    Device,
    Webhook,
    Binding,
    Directory,
    Provider,
    Identity,
    Import,
    Provisioning,
    ProvisionedUser,
    Resource,
    TenantToken,
    Network,
    AccessPolicy,
    Alert,
    AccessRequest,
    AccessReview,
    ReviewItem,
    Organization,
    Member,
    Domain,
    Theme,
    File,
    Hook,
    Condition,
}

impl std::fmt::Display for Noun {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Account => "account",
            Self::User => "user",
            Self::ServiceAccount => "service account",
            Self::ApiKey => "API key",
            Self::Role => "role",
            Self::Session => "session",
            Self::SigningKey => "signing key",
            Self::Node => "node",
            Self::JoinToken => "join token",
            Self::TenantToken => "tenant creation token",
            Self::Alert => "alert",
            Self::AccessRequest => "access request",
            Self::AccessReview => "access review",
            Self::ReviewItem => "item in this access review",
            Self::Group => "group",
            Self::Client => "client",
            Self::DeviceRequest => "device with that code",
            Self::Factor => "MFA factor",
            Self::Mail => "email",
            Self::Invitation => "invitation",
            Self::Device => "remembered device",
            Self::Webhook => "webhook",
            Self::Binding => "binding",
            Self::Provider => "identity provider",
            Self::Identity => "identity",
            Self::Directory => "directory",
            Self::Import => "import",
            Self::Provisioning => "provisioning configuration",
            Self::ProvisionedUser => "provisioned user",
            Self::Resource => "registered resource",
            Self::Network => "network",
            Self::AccessPolicy => "access policy",
            Self::Organization => "organization",
            Self::Member => "member",
            Self::Domain => "domain",
            Self::Theme => "theme",
            Self::File => "file",
            Self::Hook => "hook",
            Self::Condition => "condition",
        })
    }
}

impl Rejection {
    /// Whether an access policy has rejected the request.
    pub const fn is_by_policy(&self) -> bool {
        matches!(self, Self::DeniedByPolicy(_) | Self::StepUpByPolicy { .. })
    }

    /// The rejection of a value that breaks a rule.
    pub fn invalid(field: &str, rule: &str) -> Self {
        Self::Invalid { field: field.to_owned(), rule: rule.to_owned() }
    }

    /// The rejection as responses word it. Texts that `apply` returns are part of the state's digest, so they are corrected here.
    #[must_use]
    pub fn reworded(self) -> Self {
        let mut reworded = self;
        if let Self::Invalid { rule: text, .. }
        | Self::LimitReached { what: text, .. }
        | Self::Misplaced(text) = &mut reworded
        {
            *text = wording::reworded(text);
        }
        reworded
    }

    /// The stable code for clients.
    pub const fn code(&self) -> &'static str {
        match self {
            Self::Invalid { .. } => "invalid_value",
            Self::Unauthenticated => "unauthenticated",
            Self::BadCredentials => "bad_credentials",
            Self::BadRefreshToken => "bad_refresh_token",
            Self::Forbidden(_) => "forbidden",
            Self::NotFound(_) => "not_found",
            Self::AccountIdTaken => "account_id_taken",
            Self::EmailTaken => "email_taken",
            Self::NameTaken => "name_taken",
            Self::RoleExists => "role_exists",
            Self::IdTaken => "id_taken",
            Self::PreconditionFailed { .. } => "precondition_failed",
            Self::LimitReached { .. } => "limit_reached",
            Self::Misplaced(_) => "misplaced_action",
            Self::Damaged => "damaged_row",
            Self::UnknownCommand => "unknown_command",
            Self::KeyTaken => "key_taken",
            Self::RecoveryIssued => "rotate_key_already_issued",
            Self::NotKeyBacked => "user_not_key_backed",
            Self::RegistrationClosed => "registration_closed",
            Self::JoinToken(TokenFault::Unknown) => "join_token_unknown",
            Self::JoinToken(TokenFault::Used) => "join_token_used",
            Self::JoinToken(TokenFault::Expired) => "join_token_expired",
            Self::NodeRemoved => "node_removed",
            Self::ProofTooOld | Self::StepUpByPolicy { .. } => "insufficient_user_authentication",
            Self::LinkExpired => "link_expired",
            Self::NoMail => "mail_not_configured",
            Self::NoSmsGateway => "sms_not_configured",
            Self::SmsLimit { .. } => "sms_limit_reached",
            Self::AddressUnproven => "email_code_needed",
            Self::AddressChanged { .. } => "email_changed_recently",
            Self::Restoring => "account_restoring",
            Self::SlugTaken | Self::OrganizationSlugTaken => "slug_taken",
            Self::DomainTaken => "domain_taken",
            Self::DomainNotVerified => "domain_not_verified",
            Self::UrlAlreadySet(_) => "url_already_set",
            Self::ClusterInUse => "cluster_in_use",
            Self::GroupCycle => "group_cycle",
            Self::ManagedElsewhere => "managed_elsewhere",
            Self::RevocationPending => "revocation_pending",
            Self::ProviderDenied(_) => "provider_denied",
            Self::IdentityTaken => "identity_taken",
            Self::LastCredential => "last_credential",
            Self::PlanChanged => "plan_changed",
            Self::WouldLockOut(_) | Self::OrganizationLockOut(_) => "would_lock_out",
            Self::ExpiryPending => "busy",
            Self::ResourceCycle => "resource_cycle",
            Self::ResourceHasChildren => "resource_has_children",
            Self::TooManyAncestors => "too_many_ancestors",
            Self::DeniedByPolicy(_) => "denied_by_policy",
            Self::NetworkInUse(_) | Self::NetworkInCondition(_) => "network_in_use",
            Self::ThemeInUse(_) => "theme_in_use",
            Self::AlreadyRequested => "already_requested",
            Self::AlreadyMember => "already_member",
            Self::AlreadyDecided => "already_decided",
            Self::DirectoryStale => "directory_stale",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_not_there_is_named() {
        assert_eq!(Rejection::NotFound(Noun::ApiKey).to_string(), "no such API key");
        assert_eq!(Rejection::NotFound(Noun::JoinToken).to_string(), "no such join token");
    }
}
