//! Whether a cluster of a given level can decode a value, for the types that got new variants after their table.

use crate::access_review::store::ReviewPart;
use crate::account::Account;
use crate::credential::{Cause, LastingRevocation};
use crate::ldap::app_password::AppPassword;
use crate::level::{CLIENT_SESSIONS, GUARDS, LATIN_NAMES, REVOKED_MIGRATIONS, SUSPENSIONS};
use crate::mail::outbox::Mail;
use crate::openid::client::Client;
use crate::openid::session::SessionProof;
use crate::purge;
use crate::rows::from_bytes;
use crate::rows::void::Void;
use crate::session::Session;
use crate::sms::Gateway;
use crate::user::User;
use crate::user::deleted_logins::DeletedLogin;

/// Sessions have new variants that nodes of an older release cannot decode.
pub(super) fn is_session(value: &[u8], level: u32) -> bool {
    from_bytes::<Session>(value).is_ok_and(|session| session.level() <= level)
}

/// Nodes of an older release cannot decode a client with `groups_claim`.
pub(super) fn is_client(value: &[u8], level: u32) -> bool {
    let Ok(client) = from_bytes::<Client>(value) else { return false };
    level >= CLIENT_SESSIONS || client.groups_claim.is_default()
}

/// Nor an app password that says whose MFA has created it.
pub(super) fn is_app_password(value: &[u8], level: u32) -> bool {
    from_bytes::<AppPassword>(value).is_ok_and(|one| level >= GUARDS || one.is_by_provider_mfa.is_none())
}

/// Nor a suspended account.
pub(super) fn is_account(value: &[u8], level: u32) -> bool {
    from_bytes::<Account>(value).is_ok_and(|account| level >= SUSPENSIONS || !account.is_suspended())
}

/// Nor a gateway with an API key.
pub(super) fn is_sms_gateway(value: &[u8], level: u32) -> bool {
    from_bytes::<Gateway>(value).is_ok_and(|gateway| gateway.protocol.level() <= level)
}

/// The same applies to the proofs of their users.
pub(super) fn is_proof(value: &[u8], level: u32) -> bool {
    from_bytes::<SessionProof>(value).is_ok_and(|proof| proof.level() <= level)
}

/// And to the causes of revocations.
pub(super) fn is_lasting_revocation(value: &[u8], level: u32) -> bool {
    from_bytes::<LastingRevocation>(value).is_ok_and(|last| {
        level >= REVOKED_MIGRATIONS
            || !matches!(
                last.cause,
                Cause::MigrationTurnedOff
                    | Cause::SourcePasswordRevoked
                    | Cause::SourceFactorRevoked
                    | Cause::ImportedUserLinked
            )
    })
}

/// And to usernames outside ASCII.
pub(super) fn is_user(value: &[u8], level: u32) -> bool {
    from_bytes::<User>(value)
        .is_ok_and(|user| level >= LATIN_NAMES || user.name.is_none_or(|name| name.is_ascii()))
}

pub(super) fn is_deleted_login(value: &[u8], level: u32) -> bool {
    from_bytes::<DeletedLogin>(value)
        .is_ok_and(|row| level >= LATIN_NAMES || row.name.is_none_or(|name| name.is_ascii()))
}

/// And to hidden ranges.
pub(super) fn is_void(value: &[u8], level: u32) -> bool {
    from_bytes::<Void>(value).is_ok_and(|void| void.range.level() <= level)
}

/// And to purges.
pub(super) fn is_purge(value: &[u8], level: u32) -> bool {
    from_bytes::<purge::Task>(value).is_ok_and(|task| task.purge.level() <= level)
}

/// And to the parts of reviews.
pub(super) fn is_review_part(value: &[u8], level: u32) -> bool {
    from_bytes::<ReviewPart>(value).is_ok_and(|part| part.level() <= level)
}

/// And to the contents of emails.
pub(super) fn is_mail(value: &[u8], level: u32) -> bool {
    from_bytes::<Mail>(value).is_ok_and(|mail| mail.content.level() <= level)
}
