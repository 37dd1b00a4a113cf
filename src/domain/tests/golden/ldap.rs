//! Samples of the LDAP server's settings, app passwords and POSIX numbers.

use super::samples::{at, label, secret, user, uuid};
use crate::AppPasswordId;
use crate::ldap::LdapCommand;
use crate::ldap::app_password::{AppPassword, NewAppPassword};
use crate::ldap::bind::PasswordBind;
use crate::ldap::posix::claims::{Claim, Claims};
use crate::ldap::posix::values::IdRanges;
use crate::ldap::posix::{Numbering, Sweep};
use crate::openid::assurance::Assurance;
use crate::openid::client::ClientId;
use crate::session::Proof;

pub(super) fn commands() -> Vec<LdapCommand> {
    let AppPassword { id, client, label, hash, .. } = app_password();
    let proof = Proof::Password { user: user(), revision: 300 };
    vec![
        LdapCommand::CreateAppPassword(NewAppPassword {
            user: user(),
            id,
            client: client.clone(),
            label,
            hash,
        }),
        LdapCommand::RevokeAppPassword { user: user(), client: client.clone(), id },
        LdapCommand::Bind(Box::new(PasswordBind { client, user: user(), proof })),
        LdapCommand::ContinueNumbering,
    ]
}

pub(super) fn app_password() -> AppPassword {
    AppPassword {
        id: AppPasswordId::new(uuid(0xe8)),
        client: ClientId::parse("mail").unwrap(),
        label: label(),
        hash: secret(),
        assurance: Assurance::TwoFactors,
        created_at: at(),
        via: Some(super::federation::via()),
        is_by_provider_mfa: None,
    }
}

pub(super) fn sweeps() -> Vec<Sweep> {
    vec![Sweep::Groups(None), Sweep::Users(Some(uuid(1)))]
}

pub(super) fn numbering() -> Numbering {
    Numbering { next: 100_300, sweep: sweeps().pop() }
}

pub(super) fn id_ranges() -> IdRanges {
    IdRanges { min_uid: 10_000, max_uid: 59_999, min_gid: 500, max_gid: 9_999 }
}

pub(super) fn claims() -> Claims {
    Claims {
        uid: Some(Claim { number: 20_001, position: 300 }),
        gid: Some(Claim { number: 513, position: 301 }),
    }
}
