//! Which event revokes which kind of credential. A new kind does not compile until every cause decides about it, nor does a new
//! cause. The table in the manual is generated from this one.

use serde::{Deserialize, Serialize};

/// A kind of credential, in the order in which they are revoked. That order shows in the audit log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Also one that lazy migration still waits for.
    Password,
    /// With their tokens, codes and cookies.
    Sessions,
    /// Browsers that skip the second factor.
    Devices,
    /// Links and codes that set a password or an address, or sign in.
    Links,
    /// Links that restore a former address.
    UndoLinks,
    /// Authenticator apps, passkeys, security keys, phones and recovery codes.
    Factors,
    AppPasswords,
    /// Accounts at identity providers.
    Identities,
    /// An application with a consent gets tokens without a question.
    Consents,
    /// The attribute `sshPublicKey`. Like factors, they outlast a new password: a session of the user cannot add one.
    SshKeys,
}

/// An event that revokes credentials of a user. New variants go at the end: rows store them by their number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Cause {
    SignedOutEverywhere,
    /// A new password, whoever has set it.
    PasswordChanged,
    /// In addition, if it is an administrator's, and the user did not enter the current address.
    PasswordAssigned,
    /// In addition, if a link to an address that nobody had confirmed has set it.
    UnconfirmedAddressProven,
    /// An LDAP directory reports a new password.
    DirectoryPasswordChanged,
    /// An LDAP directory keeps the password from now on.
    PasswordMovedToDirectory,
    EmailChanged,
    /// A directory or an import has changed the address.
    EmailAssigned,
    /// An undo link was used.
    EmailRestored,
    /// A provider has vouched for the owner of an address that a stranger may have registered.
    OwnerSignedIn,
    /// A directory takes over a user whom a stranger may have registered.
    DirectoryTookOver,
    MfaTurnedOn,
    FactorRemoved,
    MfaReset,
    /// A provider was disabled or deleted, or no longer accepts an identity, or the identity was removed.
    ProviderLost,
    UserDisabled,
    UserEnabled,
    UserDeleted,
    /// The root user has closed the account.
    AccountClosed,
    AccountReopened,
    /// An administrator has set both a new address and a new password.
    Repaired,
    /// An administrator has recovered the user after a takeover.
    Recovered,
    /// The user gets administrative rights that somebody who set the user's credentials could not give.
    Promoted,
    /// An LDAP provider no longer migrates passwords.
    MigrationTurnedOff,
    /// The source of an import no longer accepts the imported password, and the update brings no other.
    SourcePasswordRevoked,
    /// The source of an import has replaced or removed an authenticator app, perhaps that of a stolen phone.
    SourceFactorRevoked,
    /// A directory gets a user whom an import has brought as one of a directory.
    ImportedUserLinked,
}

/// Which credentials of a kind are revoked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Share {
    Keep,
    All,
    /// All sessions but the one that causes the event.
    Others,
    /// What the password alone could create: app passwords from a session without MFA, and recovery codes.
    Weak,
    /// What a sign-in through that provider has created.
    Via,
    /// The identities that the user connected.
    Own,
    /// What was added since the other person could first sign in as the user.
    Recent,
    /// All identities but older ones at exclusive providers. Otherwise their users could leave them by changing their address and
    /// undoing that.
    Leavable,
    /// The password, unless the user is an operator, who must be able to repair the cluster while the directory is down.
    Migrated,
}

/// What an event does to the accounts that outbound SCIM keeps in applications. The leader derives that from the rows, so they are no
/// [`Kind`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProvisionedAccounts {
    Keep,
    Deactivate,
    /// The event is rejected while one may be active.
    Block,
}

impl Kind {
    pub const ALL: [Self; 10] = [
        Self::Password,
        Self::Sessions,
        Self::Devices,
        Self::Links,
        Self::UndoLinks,
        Self::Factors,
        Self::AppPasswords,
        Self::Identities,
        Self::Consents,
        Self::SshKeys,
    ];
}

impl Cause {
    /// Whether the tenant creation tokens of an operator end too: the user is out, or somebody else may have been in. Programs use
    /// them, so they outlast a new password.
    pub(super) const fn revokes_tenant_tokens(self) -> bool {
        matches!(
            self,
            Self::UserDisabled
                | Self::UserDeleted
                | Self::EmailRestored
                | Self::Repaired
                | Self::Recovered
                | Self::Promoted
        )
    }

    /// What the event revokes of each kind in [`Kind::ALL`].
    #[rustfmt::skip]
    #[expect(clippy::match_same_arms, reason = "one row for each cause")]
    pub const fn shares(self) -> [Share; Kind::ALL.len()] {
        use Share::{All, Keep, Leavable, Migrated, Others, Own, Recent, Via, Weak};
        match self {
            //                                 password  sessions devices links undo  factors app pw. identities consents SSH keys
            Self::SignedOutEverywhere      => [Keep,     Others,  All,    Keep, Keep, Keep,   Keep,   Keep,      Keep,    Keep],
            Self::PasswordChanged          => [Keep,     Others,  All,    All,  Keep, Keep,   All,    Keep,      Keep,    Keep],
            Self::PasswordAssigned         => [Keep,     Keep,    Keep,   Keep, All,  Keep,   Keep,   Keep,      Keep,    Keep],
            Self::UnconfirmedAddressProven => [Keep,     Keep,    Keep,   Keep, Keep, Keep,   Keep,   All,       All,     Keep],
            Self::DirectoryPasswordChanged => [Migrated, All,     All,    Keep, Keep, Keep,   All,    Keep,      Keep,    Keep],
            Self::PasswordMovedToDirectory => [All,      Keep,    Keep,   Keep, Keep, Keep,   Keep,   Keep,      Keep,    Keep],
            Self::EmailChanged             => [Keep,     Keep,    Keep,   All,  Keep, Keep,   Keep,   Keep,      Keep,    Keep],
            Self::EmailAssigned            => [Keep,     Keep,    Keep,   All,  All,  Keep,   Keep,   Keep,      Keep,    Keep],
            Self::EmailRestored            => [All,      All,     All,    All,  Keep, Keep,   All,    Leavable,  All,     Keep],
            Self::OwnerSignedIn            => [All,      All,     All,    All,  All,  Keep,   All,    All,       All,     All],
            Self::DirectoryTookOver        => [All,      All,     All,    All,  All,  All,    All,    All,       All,     All],
            Self::MfaTurnedOn              => [Keep,     Others,  All,    Keep, Keep, Weak,   Weak,   Keep,      Keep,    Keep],
            Self::FactorRemoved            => [Keep,     Keep,    All,    Keep, Keep, Keep,   Keep,   Keep,      Keep,    Keep],
            Self::MfaReset                 => [Keep,     All,     All,    Keep, Keep, All,    All,    Keep,      Keep,    Keep],
            Self::ProviderLost             => [Keep,     Via,     Keep,   Keep, Keep, Keep,   Via,    Keep,      Keep,    Keep],
            Self::UserDisabled             => [Keep,     All,     All,    All,  Keep, Keep,   All,    Keep,      Keep,    Keep],
            Self::UserEnabled              => [Keep,     All,     All,    Keep, Keep, Keep,   Keep,   Keep,      Keep,    Keep],
            Self::UserDeleted              => [All,      All,     All,    All,  All,  All,    All,    All,       All,     All],
            Self::AccountClosed            => [Keep,     All,     All,    Keep, Keep, Keep,   All,    Keep,      All,     Keep],
            Self::AccountReopened          => [Keep,     Keep,    Keep,   All,  All,  Keep,   Keep,   Keep,      Keep,    Keep],
            Self::Repaired                 => [Keep,     Keep,    Keep,   Keep, Keep, Keep,   Keep,   Own,       Keep,    Keep],
            Self::Recovered                => [All,      All,     All,    All,  All,  All,    All,    All,       All,     All],
            Self::Promoted                 => [All,      All,     All,    All,  All,  Recent, All,    Recent,    All,     All],
            Self::MigrationTurnedOff       => [Migrated, Keep,    Keep,   Keep, Keep, Keep,   Keep,   Keep,      Keep,    Keep],
            Self::SourcePasswordRevoked    => [All,      All,     All,    All,  Keep, Keep,   All,    Keep,      Keep,    Keep],
            Self::SourceFactorRevoked      => [Keep,     All,     All,    Keep, Keep, Weak,   All,    Keep,      Keep,    Keep],
            Self::ImportedUserLinked       => [All,      All,     All,    All,  All,  Keep,   All,    Keep,      All,     Keep],
        }
    }

    pub const fn provisioned_accounts(self) -> ProvisionedAccounts {
        match self {
            Self::UserDisabled | Self::UserDeleted => ProvisionedAccounts::Deactivate,
            Self::AccountClosed => ProvisionedAccounts::Block,
            Self::SignedOutEverywhere
            | Self::PasswordChanged
            | Self::PasswordAssigned
            | Self::UnconfirmedAddressProven
            | Self::DirectoryPasswordChanged
            | Self::PasswordMovedToDirectory
            | Self::EmailChanged
            | Self::EmailAssigned
            | Self::EmailRestored
            | Self::OwnerSignedIn
            | Self::DirectoryTookOver
            | Self::ImportedUserLinked
            | Self::MfaTurnedOn
            | Self::FactorRemoved
            | Self::MfaReset
            | Self::ProviderLost
            | Self::UserEnabled
            | Self::AccountReopened
            | Self::Repaired
            | Self::Recovered
            | Self::Promoted
            | Self::SourcePasswordRevoked
            | Self::SourceFactorRevoked
            | Self::MigrationTurnedOff => ProvisionedAccounts::Keep,
        }
    }

    /// Whether somebody else may know the password that the user had before. A restore does not bring that one back, nor the
    /// address that could reset it. An ordinary new password is not among these: a restore must be able to undo a mass reset.
    pub const fn outlasts_restore(self) -> bool {
        match self {
            Self::UnconfirmedAddressProven
            | Self::DirectoryPasswordChanged
            | Self::EmailRestored
            | Self::OwnerSignedIn
            | Self::DirectoryTookOver
            | Self::ImportedUserLinked
            | Self::Repaired
            | Self::Recovered
            | Self::MigrationTurnedOff
            | Self::SourcePasswordRevoked
            | Self::Promoted => true,
            Self::SignedOutEverywhere
            | Self::PasswordChanged
            | Self::PasswordAssigned
            | Self::PasswordMovedToDirectory
            | Self::EmailChanged
            | Self::EmailAssigned
            | Self::MfaTurnedOn
            | Self::FactorRemoved
            | Self::MfaReset
            | Self::ProviderLost
            | Self::UserDisabled
            | Self::UserEnabled
            | Self::UserDeleted
            | Self::AccountClosed
            | Self::SourceFactorRevoked
            | Self::AccountReopened => false,
        }
    }

    /// The detail of the audit record of each app password and identity that the event revokes. It counts in the digest.
    pub(crate) const fn detail(self) -> &'static str {
        match self {
            Self::SignedOutEverywhere => "the user was signed out everywhere",
            Self::PasswordChanged
            | Self::PasswordAssigned
            | Self::DirectoryPasswordChanged
            | Self::MigrationTurnedOff
            | Self::SourcePasswordRevoked
            | Self::PasswordMovedToDirectory => "the password was changed",
            Self::UnconfirmedAddressProven | Self::OwnerSignedIn | Self::DirectoryTookOver => {
                "the email address was not confirmed"
            }
            Self::EmailChanged | Self::EmailAssigned => "the email address was changed",
            Self::EmailRestored => "the email address was restored",
            Self::MfaTurnedOn => "MFA was turned on",
            Self::FactorRemoved | Self::SourceFactorRevoked => "a factor was removed",
            Self::ImportedUserLinked => "the user was linked to a directory",
            Self::MfaReset => "MFA was reset",
            Self::ProviderLost => "the identity provider was disabled, deleted or unlinked",
            Self::UserDisabled => "the user was disabled",
            Self::UserEnabled | Self::AccountReopened => "the user was enabled",
            Self::UserDeleted | Self::AccountClosed => "the user was deleted",
            Self::Repaired => "an administrator replaced the email address and the password",
            Self::Recovered => "the user was recovered after a takeover",
            Self::Promoted => "somebody with fewer rights had set the user's credentials",
        }
    }
}
