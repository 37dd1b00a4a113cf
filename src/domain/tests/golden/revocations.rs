//! Generates the manual's tables of what each event revokes.

use std::fmt::Write as _;

use super::variants;
use crate::credential::table::{Kind, ProvisionedAccounts, Share};
use crate::credential::{Cause, clients};

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/revocation.md");

#[test]
fn the_manual_shows_what_each_event_revokes() {
    let mut table = String::from("| Event | Revokes | Outlasts a restore |\n|---|---|---|\n");
    for cause in variants::all::<Cause>() {
        let revoked = list_revoked(cause);
        let provisioned = match cause.provisioned_accounts() {
            ProvisionedAccounts::Keep => "",
            ProvisionedAccounts::Deactivate => ". Provisioned accounts are deactivated",
            ProvisionedAccounts::Block => ". Provisioned accounts must be inactive or unlinked first",
        };
        let outlasts = if cause.outlasts_restore() { "yes" } else { "" };
        writeln!(table, "| {} | {revoked}{provisioned} | {outlasts} |", event(cause)).unwrap();
    }
    table.push('\n');
    table.push_str(&write_table_of_clients());

    let page = std::fs::read_to_string(PAGE).unwrap();
    let (before, rest) = page.split_at(page.find("| Event |").unwrap());
    let tables: Vec<_> = rest.split("\n\n").take_while(|block| block.starts_with('|')).collect();
    let (shown, after) = rest.split_at(tables.join("\n\n").len() + 1);
    if std::env::var_os("CONCLAVE_GOLDEN").is_some() {
        std::fs::write(PAGE, [before, &table, after].concat()).unwrap();
    } else {
        assert_eq!(shown, table, "CONCLAVE_GOLDEN=write cargo test -p conclave-domain golden");
    }
}

/// Names what is kept instead, if that is little.
fn list_revoked(cause: Cause) -> String {
    let shares = || Kind::ALL.into_iter().zip(cause.shares());
    let kept: Vec<&str> =
        shares().filter(|(_, share)| *share == Share::Keep).map(|(kind, _)| name(kind)).collect();
    let is_whole = shares().all(|(_, share)| matches!(share, Share::Keep | Share::All));

    match kept.len() {
        0 if is_whole => "everything".to_owned(),
        1..=3 if is_whole => format!("everything except {}", kept.join(", ")),
        _ => shares().filter_map(|(kind, share)| describe(kind, share)).collect::<Vec<_>>().join(", "),
    }
}

fn write_table_of_clients() -> String {
    let mut table = String::from("| Event for an application | Revokes |\n|---|---|\n");
    for cause in clients::Cause::ALL {
        let event = match cause {
            clients::Cause::SecretRevoked => "A client secret is revoked",
            clients::Cause::FederatedCredentialDeleted => "A federated credential is deleted",
            clients::Cause::ClientDisabled => "The application is disabled",
            clients::Cause::ClientDeleted => "The application is deleted",
            clients::Cause::ProfileSet => "The application gets the profile `fapi2`",
        };
        let shares = clients::Kind::ALL.into_iter().zip(cause.shares());
        let revoked: Vec<String> =
            shares.filter_map(|(kind, share)| describe_for_client(kind, share)).collect();
        writeln!(table, "| {event} | {} |", revoked.join(", ")).unwrap();
    }
    table
}

fn describe_for_client(kind: clients::Kind, share: clients::Share) -> Option<String> {
    let name = match kind {
        clients::Kind::Secrets => "client secret",
        clients::Kind::FederatedCredentials => "federated credential",
        clients::Kind::Sessions => "session",
    };
    match share {
        clients::Share::Keep => None,
        clients::Share::All => Some(format!("{name}s")),
        clients::Share::Named => Some(format!("that {name}")),
        clients::Share::Via => Some(format!("{name}s from client credentials grants with it")),
    }
}

const fn name(kind: Kind) -> &'static str {
    match kind {
        Kind::Password => "password",
        Kind::Sessions => "sessions",
        Kind::Devices => "remembered devices",
        Kind::Links => "email links",
        Kind::UndoLinks => "undo links",
        Kind::Factors => "MFA factors",
        Kind::AppPasswords => "app passwords",
        Kind::Identities => "identities",
        Kind::Consents => "consents",
        Kind::SshKeys => "SSH keys",
    }
}

const fn event(cause: Cause) -> &'static str {
    match cause {
        Cause::SignedOutEverywhere => "Signed out everywhere",
        Cause::PasswordChanged => "New password",
        Cause::PasswordAssigned => "Also, if an administrator sets it and the user did not enter the address",
        Cause::UnconfirmedAddressProven => "Also, if a reset link to an unconfirmed address sets it",
        Cause::DirectoryPasswordChanged => "New password in an LDAP directory",
        Cause::PasswordMovedToDirectory => "An LDAP directory takes over the password",
        Cause::MigrationTurnedOff => "`migrate_passwords` of an LDAP provider is turned off",
        Cause::SourcePasswordRevoked => "An import finds the password revoked at its source",
        Cause::SourceFactorRevoked => "An import removes an authenticator app that its source has revoked",
        Cause::EmailChanged => "New email address",
        Cause::EmailAssigned => "New email address from a directory or an import",
        Cause::EmailRestored => "An undo link is used",
        Cause::OwnerSignedIn => "A provider links the owner of an unconfirmed address",
        Cause::ImportedUserLinked => "A directory links a user who was imported from it",
        Cause::DirectoryTookOver => "A directory takes over a user whom a stranger may have registered",
        Cause::MfaTurnedOn => "MFA is turned on",
        Cause::FactorRemoved => "A factor is removed",
        Cause::MfaReset => "MFA is reset",
        Cause::ProviderLost => "A provider is disabled or deleted, or a tenant or identity is removed",
        Cause::UserDisabled => "The user is disabled",
        Cause::UserEnabled => "The user is enabled",
        Cause::UserDeleted => "The user is deleted",
        Cause::AccountClosed => "The root user closes the account",
        Cause::AccountReopened => "The account is reopened",
        Cause::Repaired => "An administrator sets an address and a password within 7 days",
        Cause::Recovered => "Recovery after a takeover",
        Cause::Promoted => "The user gets administrative rights beyond those of whoever set a credential",
    }
}

fn describe(kind: Kind, share: Share) -> Option<String> {
    let name = name(kind);
    Some(match share {
        Share::Keep => return None,
        Share::All => name.to_owned(),
        Share::Others => format!("other {name}"),
        Share::Weak if kind == Kind::Factors => "recovery codes".to_owned(),
        Share::Weak => format!("{name} created without MFA"),
        Share::Via => format!("{name} from that provider"),
        Share::Own => format!("{name} that the user connected"),
        Share::Recent => format!("{name} added since"),
        Share::Leavable => format!("{name} (except older ones with enforced SSO)"),
        Share::Migrated => format!("migrated {name}"),
    })
}
