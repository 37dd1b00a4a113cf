//! Samples of offboardings, and of the uses that they are derived from.

use super::samples::{at, group, label, user};
use super::variants_of;
use crate::offboarding::OffboardingCommand;
use crate::offboarding::allowed::{DirectGrant, LostGrant};
use crate::offboarding::assumed::AssumedUse;
use crate::offboarding::logins::ConfirmerLogin;
use crate::offboarding::logouts::{Delivery, LastLogout, LogoutFailure};
use crate::offboarding::notes::OffboardingNotes;
use crate::offboarding::record::{Confirmation, Offboarding};
use crate::offboarding::remote_accounts::RemoteAccounts;
use crate::offboarding::uses::{RemoteUser, Use, Way};
use crate::openid::client::ClientId;
use crate::{Principal, ProvisioningId, RoleName};

const WAYS: [Way; 2] = [Way::OwnSession, Way::Checked];
const FAILURE: LogoutFailure = LogoutFailure::Status(503);

fn client() -> ClientId {
    ClientId::parse("wiki").unwrap()
}

pub(super) fn commands() -> Vec<OffboardingCommand> {
    vec![
        OffboardingCommand::Confirm { user: user(), client: client() },
        OffboardingCommand::Reconcile { users: vec![user()] },
    ]
}

pub(super) fn application_use() -> Use {
    Use {
        first_at: at(),
        name: Some(label()),
        ways: WAYS.into(),
        logout: Some(LastLogout::GivenUp { at: at(), failure: FAILURE }),
        remote: Some(RemoteUser::Deactivated { at: at() }),
        untracked_at: Some(at()),
    }
}

pub(super) fn remote_accounts() -> RemoteAccounts {
    RemoteAccounts {
        latest: Some(ProvisioningId::new(uuid::Uuid::from_u128(7))),
        has_unlinked: true,
        was_linked: false,
        has_own_account: true,
        verified_at: Some(at()),
    }
}

pub(super) fn stored() -> Offboarding {
    Offboarding {
        ended_at: at(),
        clients: [client()].into(),
        assumed: vec![AssumedUse { client: client(), until: at(), ways: WAYS.into() }],
        confirmations: vec![Confirmation { client: client(), by: Principal::User(user()), at: at() }],
        is_announced: true,
    }
}

pub(super) fn notes() -> OffboardingNotes {
    OffboardingNotes {
        lost: vec![LostGrant { grant: DirectGrant::Group(group()), at: at() }],
        allowed: Some([client()].into()),
    }
}

pub(super) fn confirmer_login() -> ConfirmerLogin {
    ConfirmerLogin { by: Principal::User(user()), login: "alice".to_owned() }
}

pub(super) fn lines(text: &mut String) {
    let deliveries = [Delivery::Acknowledged, Delivery::GivenUp(FAILURE), Delivery::Unconfirmed];
    let logouts = [LastLogout::Acknowledged { at: at() }, LastLogout::GivenUp { at: at(), failure: FAILURE }];

    variants_of("OffboardingCommand", &commands(), text);
    variants_of("UseWay", &WAYS, text);
    variants_of("RemoteUser", &[RemoteUser::MayBeActive, RemoteUser::Deactivated { at: at() }], text);
    variants_of("LogoutDelivery", &deliveries, text);
    variants_of("LogoutFailure", &[LogoutFailure::NoResponse, FAILURE], text);
    variants_of("LastLogout", &logouts, text);
    variants_of(
        "DirectGrant",
        &[DirectGrant::Group(group()), DirectGrant::Role(RoleName::parse("editor").unwrap())],
        text,
    );
}
