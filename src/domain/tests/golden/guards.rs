//! Samples of the rows by which guards remember who has set or revoked a credential.

use super::samples::{at, label, user};
use super::{federation, ldap, one, openid, variants};
use crate::Principal;
use crate::credential::origin::Authors;
use crate::credential::recovery::{RepairStep, Step};
use crate::credential::{Cause, LastingRevocation};
use crate::ldap::app_password::AppPassword;
use crate::openid::cutoff::{Cutoff, Expired};
use crate::openid::logout::{Target, Terms};
use crate::openid::session::Factor;

pub(super) fn authors() -> Authors {
    let principals = [Principal::User(user())].into();
    Authors {
        principals,
        has_unknown: false,
        since: at(),
        address: crate::credential::origin::Address::Chosen,
        has_secret: true,
        verified_by: None,
        spared: None,
        is_newer_than_backup: false,
    }
}

pub(super) fn repair_step() -> RepairStep {
    RepairStep { step: Step::Password, at: at() }
}

pub(super) fn lasting_revocation() -> LastingRevocation {
    LastingRevocation { cause: Cause::Recovered, revision: 300, recovered_at: 300 }
}

/// The causes, and the fields that older rows lack.
pub(super) fn lines(text: &mut String) {
    super::variants_of("Cause", &variants::all::<Cause>(), text);

    let password = AppPassword { is_by_provider_mfa: Some(true), ..ldap::app_password() };
    one("AppPassword+is_by_provider_mfa", &password, text);

    let terms =
        Terms { factors: vec![Factor::Provider], via: Some(federation::via()), resources: vec![label()] };
    one("Target+terms", &Target { terms: Some(terms), ..openid::stored_target() }, text);

    let expired =
        Expired { changed_at: at(), idle_until: at(), cookies_until: at(), origins: vec![(label(), at())] };
    one("Cutoff+expired", &Cutoff { at: at(), expired: Some(expired) }, text);
}
