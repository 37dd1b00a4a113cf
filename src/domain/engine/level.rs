//! Feature levels: one number for the kinds of commands and the row formats that a release supports.
//!
//! A release supports all levels up to [`LEVEL`]. The level of the cluster is stored in a row; without that row it
//! is 1, the level of the first release. Every node rejects a command of a higher level. The level rises when all
//! members have confirmed that their release supports the next level, and that they will never start an older
//! release again. It never falls.
//!
//! # Why the level is a row, and nodes do not ask each other before each command
//! Every node must make the same decision about a command, even a node that applies it from its log a week later.
//! So the decision can depend only on the rows before the command.
//!
//! # Why such a command gets the reply for an unknown command
//! An older release cannot decode the command and replies [`Rejection::UnknownCommand`]. Replies are stored and
//! are part of the state's digest, so any other reply here would make the nodes differ. Clients do not see this
//! reply: the node that receives a request checks the level first, and names the nodes that are behind.
//!
//! # How a release adds something
//! - Give each new kind of command, and each new variant inside one, its level in its `Spec`. Only such commands may store
//!   anything new: a table, a version of a row, a [`Reply`] or a [`Rejection`]. Older commands must keep their old
//!   replies until `of(rows)` confirms that all nodes know the new ones.
//! - Do not add fields to a kind of command: an older release would misread the bytes after them.
//! - Raise [`LEVEL`] by one in each release that adds anything.

use core::net::IpAddr;

use crate::configuration::ConfigurationCommand;
use crate::reseal::SealedSecret;
use crate::rows::tables;
use crate::{AccountId, Action, Actor, Command, Context, Read, Rejection, Reply, Resource};

/// The highest level that this release supports.
pub const LEVEL: u32 = 9;

/// The version of this release, as it is reported to others.
pub const RELEASE: &str = env!("CARGO_PKG_VERSION");

/// The level of the first release, and of a cluster that never raised its level.
pub const FIRST: u32 = 1;
/// Operator commands: nodes, their tokens and certificates; the setup offer for the first administrator; the
/// restore of an account.
pub const OPERATIONS: u32 = 2;
/// Stricter rules for names, permissions and nodes; reopening of accounts.
pub const ORDINARY_LIFE: u32 = 3;
/// Groups.
pub const GROUPS: u32 = 3;
/// The OpenID Provider.
pub const OPENID: u32 = 4;
/// Refresh token families. Commands of [`OPENID`] may contain them too.
pub const FAMILIES: u32 = 4;
/// Audit records that move from the rows to files, and the cleanup of accounts without new commands.
pub const HISTORY: u32 = 5;
/// Second factors.
pub const FACTORS: u32 = 5;
/// Mails, and the links in them.
pub const MAILS: u32 = 5;
/// Token times that follow the wall clock. Releases of earlier levels compare them with the time of the log.
pub const DATES: u32 = 5;
/// Operators who sign in, webhooks, and scheduled deletions, which can be cancelled.
pub const CONSOLE: u32 = 5;
/// Step-up authentication for every change of a user's factors, and for settings that widen access.
pub const STEP_UP: u32 = 6;
/// Email links and confirmations that end with what they depend on; limits on what users change themselves.
pub const ADDRESSES: u32 = 6;
/// Invitations that outlive their expiry, meet registration, and lose deleted roles.
pub const INVITATIONS: u32 = 6;
/// Back-channel logout for long sessions, single-use client assertions, and groups in claims.
pub const CLIENT_SESSIONS: u32 = 6;
/// A custom header for each webhook.
pub const WEBHOOK_HEADERS: u32 = 6;
/// A stored language for each user, and email links that remember their application.
pub const HOSTED_FLOWS: u32 = 6;
/// A `user.*` audit record for every change of a user.
pub const USER_EVENTS: u32 = 6;
/// An idle cluster forgets expired history and requests, and expired sessions do not become history.
pub const FORGETTING: u32 = 6;
/// Support addresses, names in email templates, and SMTP with OAuth or through a private relay.
pub const EMAIL_OPTIONS: u32 = 6;
/// Restores of accounts of any size, in steps.
pub const STEPPED_RESTORE: u32 = 6;
/// The setup for an organization, closed sign-up, slugs and the main account.
pub const SETUP: u32 = 6;
/// Groups in groups, and role bindings.
pub const BINDINGS: u32 = 6;
/// Roles that manage other roles and groups, and `strict_delegation`.
pub const DELEGATION: u32 = 6;
/// Attributes of users.
pub const ATTRIBUTES: u32 = 6;
/// The LDAP server, with app passwords and POSIX numbers.
pub const LDAP: u32 = 6;
/// Users without a password, their links to choose one, and invitations to groups.
pub const ONBOARDING: u32 = 6;
/// Access rules, the launcher, forward auth, claim mappings and API access of clients.
pub const CLIENT_OPTIONS: u32 = 6;
/// The SAML identity provider, and SAML keys.
pub const SAML: u32 = 6;
/// Identity providers, and the identities of users there.
pub const FEDERATION: u32 = 6;
/// Identity providers that speak SAML.
pub const SAML_PROVIDERS: u32 = 6;
/// SCIM directories, and the users and groups that they manage.
pub const DIRECTORIES: u32 = 6;
/// LDAP and Active Directory as a source of users, groups and passwords.
pub const LDAP_SOURCES: u32 = 6;
/// Imports, the hashes and IDs that they bring, and the password source.
pub const IMPORTS: u32 = 6;
/// Configuration as code.
pub const CONFIGURATION: u32 = 6;
/// Token status lists.
pub const STATUS_LISTS: u32 = 6;
/// SMS gateways, and MFA by SMS.
pub const SMS: u32 = 6;
/// Guards that follow the rows, the origin of credentials, and the recovery after a takeover.
pub const GUARDS: u32 = 7;
/// A command that cancels a scheduled deletion, and changes nothing else.
pub const CANCELLED_DELETIONS: u32 = 7;
/// Client credentials that `apply` confirms, in place of a linearizable read.
pub const OPTIMISTIC_GRANTS: u32 = 7;
/// Invitations with a username and attributes.
pub const INVITATION_PROFILES: u32 = 7;
/// Imports that tell absent values from empty ones, and end access whatever else in a record is wrong.
pub const IMPORT_DETAILS: u32 = 7;
/// Who granted each membership, binding and entry of an access rule.
pub const GRANTORS: u32 = 7;
/// Limits for the SSO session, each user's failed sign-ins, and exact causes in approvals and notices.
pub const SIGN_IN_DETAILS: u32 = 7;
/// Audit records that say what changed in every object, and the logins of deleted users.
pub const AUDIT_CHANGES: u32 = 7;
/// Outbound SCIM.
pub const PROVISIONING: u32 = 7;
/// Rows that are too many for one command are deleted in the background.
pub const PURGES: u32 = 7;
/// The applications that each user has used, the results of back-channel logouts, and offboardings.
pub const OFFBOARDING: u32 = 7;
/// End dates of users and memberships.
pub const END_DATES: u32 = 7;
/// Registered resources, with their parents.
pub const RESOURCES: u32 = 7;
/// Federated credentials, with which workloads sign in as clients.
pub const WORKLOADS: u32 = 7;
/// The recovery codes that come with a new factor have no notice of their own.
pub const FIRST_RECOVERY_CODES: u32 = 7;
/// Removed identities and factors stay removed in every restore.
pub const TOMBSTONES: u32 = 8;
/// An end date outlasts its user, and holds for the user's former identities.
pub const KEPT_END_DATES: u32 = 8;
/// Turning `migrate_passwords` off revokes the migrated passwords.
pub const REVOKED_MIGRATIONS: u32 = 8;
/// A resource can be deleted with its bindings.
pub const RESOURCE_BINDINGS: u32 = 8;
/// A federated credential names its tenant at every known shared issuer.
pub const SHARED_ISSUERS: u32 = 8;
/// People cannot choose another principal's `sub` as their username.
pub const RESERVED_SUBJECTS: u32 = 8;
/// The authors of machine credentials, and a review of credentials after every grant of administrative rights.
pub const CREDENTIAL_REVIEWS: u32 = 8;
/// MFA for roles on resources, and moves of resources for which managing is not enough.
pub const RESOURCE_GUARDS: u32 = 8;
/// Whoever changes the end date of a membership is its grantor.
pub const END_DATE_GRANTORS: u32 = 8;
/// Offboardings remember the accounts of an earlier provisioning, and the tokens of sessions that a restore deletes.
pub const LASTING_USES: u32 = 8;
/// A sweep has shorter pages for principals in many groups.
pub const WEIGHED_SWEEPS: u32 = 8;
/// Only evidence ends an item of an offboarding. Provisioning holds doubtful accounts, and deactivates orphaned ones.
pub const EVIDENCE: u32 = 8;
/// An import sets the end dates of users and memberships.
pub const IMPORTED_END_DATES: u32 = 8;
/// An update of an import follows what its source has revoked or removed.
pub const IMPORT_REVOCATIONS: u32 = 8;
/// An LDAP provider links imported users by the ID of their entry. A link that removes a factor requires MFA.
pub const DIRECTORY_IMPORTS: u32 = 8;
/// An imported username can have Latin letters outside ASCII.
pub const LATIN_NAMES: u32 = 8;
/// The report of an import begins with its lines about protection, which have their own room.
pub const IMPORT_PROTECTIONS: u32 = 8;
/// A list without IDs finds the users whom its named source has brought with IDs.
pub const LIST_IDS: u32 = 8;
/// An invitation can give its user an end date.
pub const INVITATION_END_DATES: u32 = 8;
/// Who granted operator rights.
pub const OPERATOR_GRANTORS: u32 = 8;
/// An account that is restored into another cluster can keep its API keys. One that a restore reopens loses them.
pub const RESTORED_API_KEYS: u32 = 8;
/// An account can take over the issuer of a Keycloak realm.
pub const REALM_ISSUERS: u32 = 8;
/// Mappers, optional scopes and web origins in Keycloak's token format.
pub const KEYCLOAK_MAPPERS: u32 = 8;
/// Imported users keep Keycloak's persistent `NameID`s.
pub const IMPORTED_NAME_IDS: u32 = 8;
/// A client can have the security profile of FAPI 2.0.
pub const CLIENT_PROFILES: u32 = 8;
/// A session remembers the claims that its client has requested by name.
pub const REQUESTED_CLAIMS: u32 = 8;
/// A refresh token that was replaced a moment ago never ends its session.
pub const PARALLEL_REFRESHES: u32 = 8;
/// A change that offers the scopes of a client to dynamic clients requires step-up authentication.
pub const OFFERED_SCOPES: u32 = 8;
/// A client can register itself with keys.
pub const REGISTERED_KEYS: u32 = 8;
/// Read leases.
pub const READ_LEASES: u32 = 8;
/// Tenant creation tokens.
pub const TENANT_TOKENS: u32 = 8;
/// An identity provider can be hidden from the sign-in page.
pub const HIDDEN_PROVIDERS: u32 = 8;
/// A logo can be a JPEG, or have more than 8 KiB.
pub const LARGE_LOGOS: u32 = 8;
/// The first password of a new user has no notice.
pub const FIRST_PASSWORDS: u32 = 8;
/// An invitation applies to the user whom a provider creates.
pub const INVITATIONS_BY_SSO: u32 = 8;
/// The permission `iam:users:invite`.
pub const INVITATIONS_BY_MANAGERS: u32 = 8;
/// The contact link on the denial page of an application.
pub const CONTACT_URLS: u32 = 8;
/// The log of denials, and the options of webhooks.
pub const SIEM_EVENTS: u32 = 8;
/// Networks and access policies, and the address beside a command.
pub const ACCESS_POLICIES: u32 = 8;
/// Alerts about password spraying and repeated failures.
pub const ALERTS: u32 = 8;
/// Access reviews.
pub const ACCESS_REVIEWS: u32 = 8;
/// Requests for groups, and just-in-time access.
pub const ACCESS_REQUESTS: u32 = 8;
/// Tables whose tags have two bytes.
pub const WIDE_TAGS: u32 = 9;
/// Objects keep the defaults of the release that configured them: see [`crate::compatibility`].
pub const EARLIER_DEFAULTS: u32 = 9;
/// An imported user can wait for the LDAP entry with a login.
pub const AWAITED_LOGINS: u32 = 9;
/// The right to activate a group has a grantor.
pub const ELIGIBILITY_GRANTORS: u32 = 9;
/// A removed member's end date holds if a restore brings the membership back.
pub const KEPT_MEMBER_DATES: u32 = 9;
/// Only a trusted import reuses the ID of a user whom a restore has removed.
pub const FORMER_USER_IDS: u32 = 9;
/// A lesser administrator cannot pass off a group or a service account as the one that configuration files mean.
pub const RENAMED_ADOPTIONS: u32 = 9;
/// A session ends with a group or a role that its claims have named: see [`crate::openid::claimed`].
pub const CLAIMED_GRANTS: u32 = 9;
/// Each changed role, membership and MFA factor has an audit record, also after an import or a restore.
pub const RIGHT_RECORDS: u32 = 9;
/// Every leader reads the numbered heads of a backup target.
pub const NUMBERED_HEADS: u32 = 9;
/// `strict_mfa` of a group that users activate, and the email about an activation.
pub const STRICT_MFA: u32 = 9;
/// An author keeps the rights of her activation while she could repeat it.
pub const ELIGIBLE_AUTHORS: u32 = 9;
/// A shorter retention waits: see [`crate::audit::retention`]. The reasons of access requests stay with the login of a deleted user.
pub const RETENTION_DELAY: u32 = 9;
/// A review records the access at its close, and the removals that others must carry out.
pub const FINAL_ACCESS: u32 = 9;
/// Requests and reviews share one rule of independence, for which holders of `*` are authors too.
pub const INDEPENDENCE: u32 = 9;
/// The rules of an email address hold for every new user and every sign-in: enforced SSO, and the end date of an invitation.
pub const ADDRESS_RULES: u32 = 9;
/// Operators suspend accounts, and tenant creation tokens have quotas.
pub const SUSPENSIONS: u32 = 9;
/// Operators confirm that the key-encryption keys have a copy.
pub const KEY_COPIES: u32 = 9;
/// The LDAP server serves POSIX values from the attributes of users, whose SSH keys are credentials.
pub const POSIX_ATTRIBUTES: u32 = 9;
/// The options of LDAP providers, and which server has shown what is stored.
pub const DOMAIN_CONTROLLERS: u32 = 9;
/// Why a directory has denied a sign-in, leases on its entries, changes of its passwords, and the email about a forgotten one.
pub const DIRECTORY_PASSWORDS: u32 = 9;
/// A new account can start with the protections of `default`.
pub const SAFE_DEFAULTS: u32 = 9;
/// A new user chooses a passkey in place of a password, or adds one without a second email.
pub const FIRST_PASSKEYS: u32 = 9;
/// Passwords from an IP address can be blocked.
pub const BLOCKED_ADDRESSES: u32 = 9;
/// An application that keeps no accounts is not part of the offboarding of users who never opened it.
pub const ACCOUNTLESS_CLIENTS: u32 = 9;
/// Organizations, and the settings of clients that use them.
pub const ORGANIZATIONS: u32 = 9;
/// Themes, and the own sign-in pages of applications.
pub const THEMES: u32 = 9;
/// Hooks, and the claims that they supply.
pub const HOOKS: u32 = 9;
/// Conditions on permissions.
pub const CONDITIONS: u32 = 9;
/// A client gets many tokens from one session: see [`crate::openid::shared_session`].
pub const SHARED_SESSIONS: u32 = 9;

/// The feature level of the cluster.
pub fn of(rows: &dyn Read) -> Result<u32, Rejection> {
    Ok(tables::LEVEL.get(rows, &[])?.map_or(FIRST, |row| row.value))
}

/// Raises the level. The leader proposes this only when all members support the new level: see `app::upgrade`.
pub(crate) fn raise(context: &mut Context<'_>, to: u32) -> Result<Reply, Rejection> {
    if context.account != AccountId::CLUSTER {
        return Err(Rejection::Misplaced("the level belongs to the cluster".to_owned()));
    }
    let now = context.level;
    if to < now {
        return Err(Rejection::Misplaced(format!("the cluster is at level {now}, and a level never falls")));
    }
    if to == now {
        return Ok(Reply::Changed(false));
    }
    if now < OFFBOARDING && OFFBOARDING <= to {
        crate::offboarding::assumed::begin_tracking(context.rows, context.at)?;
    }
    if now < EVIDENCE && EVIDENCE <= to {
        tables::NAMES_TRACKED_SINCE.put(context.rows, &[], &context.at)?;
    }
    crate::compatibility::note_upgrade(context.rows, now, to)?;
    tables::LEVEL.put(context.rows, &[], &to)?;
    Ok(Reply::Changed(true))
}

impl Command {
    /// The level that this command requires: the highest level of all its parts.
    pub fn level(&self) -> u32 {
        let expected = self.expect.iter().map(|expectation| expectation.resource.level()).max();
        self.action.level().max(self.by.level()).max(expected.unwrap_or(FIRST))
    }

    /// The same if it is sent with this address.
    pub fn level_from(&self, address: Option<IpAddr>) -> u32 {
        self.level().max(if address.is_some() { ACCESS_POLICIES } else { FIRST })
    }
}

impl Action {
    /// The actions of a transaction or of a plan, or else the action itself.
    pub fn each(&self) -> &[Self] {
        let action = self.without_page().1;
        if let Self::Configuration(ConfigurationCommand::Apply(plan)) = action {
            return &plan.actions;
        }
        if let Self::Transaction(actions) = action { actions } else { std::slice::from_ref(action) }
    }

    /// The hosted page that sends this action, if any, and the action itself.
    pub(crate) fn without_page(&self) -> (Option<&crate::hosted::HostedPage>, &Self) {
        if let Self::Hosted { page, action } = self { (Some(page), action) } else { (None, self) }
    }

    /// The level that introduced this action.
    pub fn level(&self) -> u32 {
        self.spec().level
    }
}

impl SealedSecret {
    pub(crate) fn level(&self) -> u32 {
        match self {
            Self::MintKey | Self::SigningKey(_) => FIRST,
            Self::NodeAuthority => OPERATIONS,
            Self::OpenIdKey(_) => OPENID,
            Self::SamlKey(..) => SAML,
            Self::MailPassword => MAILS,
            Self::WebhookSecret(_) | Self::OldWebhookSecret(_) => CONSOLE,
            Self::WebhookHeader(_) => WEBHOOK_HEADERS,
            Self::ProviderSecret(_) => FEDERATION,
            Self::HashKey(_) | Self::PasswordSourceSecret => IMPORTS,
            Self::SmsGatewaySecret => SMS,
            Self::HookSecret(_) | Self::HookHeader(_) => HOOKS,
            Self::ProvisioningToken(..) => PROVISIONING,
        }
    }
}

impl Actor {
    pub(crate) fn level(&self) -> u32 {
        match self {
            Self::Anonymous | Self::SignedIn { .. } | Self::System | Self::KeyHolder(_) => FIRST,
        }
    }
}

impl Resource {
    fn level(&self) -> u32 {
        match self {
            Self::Account
            | Self::User(_)
            | Self::Password(_)
            | Self::ServiceAccount(_)
            | Self::Role(_)
            | Self::Settings => FIRST,
            Self::SetupOffer => OPERATIONS,
            Self::WithRoles(_) => ORDINARY_LIFE,
            Self::Group(_) => GROUPS,
            Self::Client(_) | Self::OpenIdSettings => OPENID,
            Self::Webhook(_) => CONSOLE,
            Self::Attributes(_) => ATTRIBUTES,
            Self::Provider(_) => FEDERATION,
            Self::Directory(_) | Self::DirectoryUser(_) => DIRECTORIES,
            Self::Provisioning(_) => PROVISIONING,
            Self::Registered(_) => RESOURCES,
            Self::Network(_) | Self::AccessPolicy(_) => ACCESS_POLICIES,
            Self::Theme(_) => THEMES,
            Self::Hook(_) => HOOKS,
            Self::Condition(_) => CONDITIONS,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::expectation::Expectation;
    use crate::node::{NodeCommand, NodeNumber};
    use crate::reseal::Resealed;
    use crate::testing::MemoryRows;
    use crate::{Origin, Sealed, Timestamp};

    fn command(action: Action) -> Command {
        Command {
            account: AccountId::CLUSTER,
            by: Actor::System,
            origin: Origin::default(),
            expect: Vec::new(),
            action,
        }
    }

    fn raise(to: u32) -> Command {
        command(Action::RaiseLevel { to })
    }

    fn newer() -> Action {
        Action::Node(NodeCommand::Remove { node: NodeNumber(7) })
    }

    #[test]
    fn a_cluster_of_the_first_release_is_at_level_1_and_a_level_only_rises() {
        let (mut rows, at) = (MemoryRows::of_the_first_release(), Timestamp(1));
        assert_eq!(of(&rows), Ok(1));
        assert_eq!(rows.apply(at, &raise(1)), Ok(Reply::Changed(false)));
        assert_eq!(rows.apply(at, &raise(3)), Ok(Reply::Changed(true)));
        assert_eq!(rows.apply(at, &raise(3)), Ok(Reply::Changed(false)));
        assert!(matches!(rows.apply(at, &raise(2)), Err(Rejection::Misplaced(_))));
        assert_eq!(of(&rows), Ok(3));
    }

    #[test]
    fn only_the_cluster_itself_raises_it_and_not_among_other_things() {
        let (mut rows, at) = (MemoryRows::of_the_first_release(), Timestamp(1));
        for by in [Actor::Anonymous, Actor::KeyHolder(crate::SecretHash::new([1; 32]))] {
            assert!(rows.apply(at, &Command { by, ..raise(2) }).is_err());
        }
        let elsewhere = Command { account: AccountId::parse("123456789012").unwrap(), ..raise(2) };
        assert!(matches!(rows.apply(at, &elsewhere), Err(Rejection::Misplaced(_))));
        let packed = command(Action::Transaction(vec![Action::RaiseLevel { to: 2 }]));
        assert!(matches!(rows.apply(at, &packed), Err(Rejection::Misplaced(_))));
        assert_eq!(of(&rows), Ok(1));
    }

    /// The reply must be the same as from an older release that cannot decode the command, for any caller and with
    /// any other error in the command: replies are stored and are part of the digest.
    #[test]
    fn what_the_cluster_is_too_old_for_is_refused_in_the_words_of_an_old_program() {
        let (mut rows, at) = (MemoryRows::of_the_first_release(), Timestamp(1));
        let older = rows.clone();
        for by in [Actor::System, Actor::KeyHolder(crate::SecretHash::new([1; 32]))] {
            for action in [newer(), Action::Transaction(vec![newer()])] {
                let refused = rows.apply(at, &Command { by: by.clone(), ..command(action) });
                assert_eq!(refused, Err(Rejection::UnknownCommand));
            }
        }
        assert_eq!(rows.rows, older.rows);
        rows.apply(at, &raise(2)).unwrap();
        assert_ne!(rows.apply(at, &command(newer())), Err(Rejection::UnknownCommand));
    }

    #[test]
    fn the_level_of_a_command_is_the_highest_inside() {
        let first = Action::Transaction(Vec::new());
        assert_eq!(command(Action::Transaction(vec![first, newer()])).level(), 2);
        assert_eq!(raise(9).level(), 1);
        for (resource, level) in [(Resource::Settings, 1), (Resource::SetupOffer, 2)] {
            let expect = vec![Expectation { resource, revision: 1 }];
            assert_eq!(Command { expect, ..raise(9) }.level(), level);
        }
        for (secret, level) in [(SealedSecret::MintKey, 1), (SealedSecret::NodeAuthority, 2)] {
            let sealed = Sealed::new(Vec::new());
            let new = Resealed { secret, was: sealed.clone(), now: sealed };
            assert_eq!(Action::Reseal(new).level(), level);
        }
    }
}
