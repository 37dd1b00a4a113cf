//! Generates the manual's tables of what each event revokes.

use std::fmt::Write as _;

use super::variants;
use crate::credential::table::{Kind, ProvisionedAccounts, Share};
use crate::credential::{Cause, clients};

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/revocation.md");

#[test]
fn the_manual_shows_what_each_event_revokes() {
    let mut table = String::from("| Event |");
    for kind in Kind::ALL {
        write!(table, " {} |", heading(kind)).unwrap();
    }
    writeln!(table, " Provisioned accounts | Outlasts a restore |\n|{}", "---|".repeat(Kind::ALL.len() + 3))
        .unwrap();
    for cause in variants::all::<Cause>() {
        write!(table, "| {} |", event(cause)).unwrap();
        for (kind, share) in Kind::ALL.into_iter().zip(cause.shares()) {
            write!(table, " {} |", cell(kind, share)).unwrap();
        }
        table.push_str(match cause.provisioned_accounts() {
            ProvisionedAccounts::Keep => "  |",
            ProvisionedAccounts::Deactivate => " deactivated |",
            ProvisionedAccounts::Block => " must be inactive or unlinked first |",
        });
        writeln!(table, " {} |", if cause.outlasts_restore() { "yes" } else { "" }).unwrap();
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

fn write_table_of_clients() -> String {
    let mut table = String::from("| Event for an application |");
    for kind in clients::Kind::ALL {
        table.push_str(match kind {
            clients::Kind::Secrets => " Client secrets |",
            clients::Kind::FederatedCredentials => " Federated credentials |",
            clients::Kind::Sessions => " Sessions and tokens |",
        });
    }
    writeln!(table, "\n|{}", "---|".repeat(clients::Kind::ALL.len() + 1)).unwrap();

    for cause in clients::Cause::ALL {
        let event = match cause {
            clients::Cause::SecretRevoked => "A client secret is revoked",
            clients::Cause::FederatedCredentialDeleted => "A federated credential is deleted",
            clients::Cause::ClientDisabled => "The application is disabled",
            clients::Cause::ClientDeleted => "The application is deleted",
            clients::Cause::ProfileSet => "The application gets the profile `fapi2`",
        };
        let cells = cause.shares().map(|share| match share {
            clients::Share::Keep => "",
            clients::Share::All => "all",
            clients::Share::Named => "that one",
            clients::Share::Via => "from client credentials grants with it",
        });
        writeln!(table, "| {event} | {} |", cells.join(" | ")).unwrap();
    }
    table
}

const fn heading(kind: Kind) -> &'static str {
    match kind {
        Kind::Password => "Password",
        Kind::Sessions => "Sessions and tokens",
        Kind::Devices => "Remembered browsers",
        Kind::Links => "Email links and codes",
        Kind::UndoLinks => "Undo links",
        Kind::Factors => "MFA factors",
        Kind::AppPasswords => "App passwords",
        Kind::Identities => "Identities",
        Kind::Consents => "Consents",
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

fn cell(kind: Kind, share: Share) -> &'static str {
    match share {
        Share::Keep => "",
        Share::All => "all",
        Share::Others => "all others",
        Share::Weak if kind == Kind::Factors => "recovery codes",
        Share::Weak => "created without MFA",
        Share::Via => "from that provider",
        Share::Own => "connected by the user",
        Share::Recent if kind == Kind::Identities => "connected since",
        Share::Recent => "added since",
        Share::Leavable => "all but older exclusive ones",
        Share::Migrated => "the migrated copy",
    }
}
