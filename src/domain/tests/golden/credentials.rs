//! Samples of the commands and rows about passwords of other systems.

use super::samples::new_user;
use crate::credential::CredentialCommand;
use crate::password_source::{AwaitedPassword, MigratedPassword, PasswordSource, SourceError, SourceKind};
use crate::webhook::WebhookUrl;
use crate::{Sealed, Timestamp};

pub(super) fn key() -> Sealed {
    Sealed::new(vec![1, 2, 3])
}

pub(super) fn source() -> PasswordSource {
    PasswordSource {
        kind: SourceKind::OAuth,
        url: WebhookUrl::parse("https://old.example.com/token").unwrap(),
        client_id: Some("migration".to_owned()),
        client_secret: Some(key()),
        until: Timestamp(300),
    }
}

pub(super) fn awaited() -> AwaitedPassword {
    AwaitedPassword { login: "mara".to_owned(), source_id: Some("00u1".to_owned()) }
}

pub(super) fn error() -> SourceError {
    SourceError { at: Timestamp(300), reason: "status 500".to_owned() }
}

pub(super) fn commands() -> Vec<CredentialCommand> {
    let (user, password) = (new_user().id, new_user().password);
    vec![
        CredentialCommand::SetSource(source()),
        CredentialCommand::DeleteSource,
        CredentialCommand::Migrate(MigratedPassword {
            user,
            password,
            source_revision: 300,
            needs_factor: true,
        }),
        CredentialCommand::RecordError { source_revision: 300, reason: error().reason },
        CredentialCommand::Confirm(crate::Principal::User(user)),
    ]
}
