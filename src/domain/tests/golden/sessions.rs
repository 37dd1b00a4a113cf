//! Samples of sessions and of the proofs that open them.

use super::factors::{new_factor, seconds, used_passkey};
use super::mails::serial;
use super::samples::{api_key, at, label, secret, session, user};
use crate::session::{
    Factors, Family, First, Grant, Method, NewRefresh, NewSession, Proof, Refresh, RefreshHash, Succession,
    TokenProfile, Written,
};
use crate::{Lifetime, Permission, SecretHash};

pub(super) fn new_session() -> NewSession {
    NewSession {
        id: session(),
        proof: Proof::ApiKey { hash: secret() },
        refresh: NewRefresh::Rotating(secret()),
        lifetime: Lifetime(300),
        grant: grant(),
    }
}

pub(super) fn grant() -> Grant {
    Grant {
        profile: TokenProfile::Keystone,
        access: Lifetime(300),
        scope: vec![Permission::parse("read:a").unwrap()],
        client: Some(label()),
        audience: vec![label()],
    }
}

pub(super) fn proofs() -> Vec<Proof> {
    let second = seconds().remove(0);
    let shown = Factors { user: user(), epoch: 300, proven_at: at(), second, first: First::Password };
    vec![
        Proof::Password { user: user(), revision: 300 },
        Proof::ApiKey { hash: secret() },
        Proof::Factors(shown),
        Proof::NewFactor(Box::new(new_factor())),
        Proof::Passkey { user: user(), used: used_passkey() },
        Proof::MailCode { user: user(), link: serial(), wants_more: true },
        Proof::PasswordAndMore { user: user(), revision: 300 },
        Proof::Provider(super::federation::proof()),
        Proof::Ldap(super::ldap_sources::proof()),
        Proof::Link { user: user(), revision: 300 },
        Proof::OwnPage {
            user: user(),
            session: super::samples::session(),
            client: super::openid::client_id(),
        },
    ]
}

pub(super) fn new_refreshes() -> Vec<NewRefresh> {
    vec![
        NewRefresh::None,
        NewRefresh::Fixed(secret()),
        NewRefresh::Rotating(secret()),
        NewRefresh::Family(refresh_hash()),
    ]
}

fn refresh_hash() -> RefreshHash {
    RefreshHash { whole: secret(), family: SecretHash::new([0xed; 32]) }
}

pub(super) fn succession() -> Succession {
    Succession { presented: refresh_hash(), next: SecretHash::new([0xef; 32]) }
}

pub(super) fn refreshes() -> Vec<Refresh> {
    let written = Some(Written { day: 20_717, from: [7; 8] });
    let family = Family { good: secret(), spent: Some(SecretHash::new([0xed; 32])), written };
    vec![Refresh::None, Refresh::Fixed, Refresh::Rotating { generation: 300 }, Refresh::Family(family)]
}

pub(super) fn methods() -> Vec<Method> {
    vec![
        Method::Password,
        Method::ApiKey(api_key()),
        Method::ClientSecret,
        Method::Passkey,
        Method::MailCode,
        Method::Provider(super::federation::via()),
        Method::Workload(super::workloads::reference()),
    ]
}

pub(super) fn token_profiles() -> Vec<TokenProfile> {
    vec![TokenProfile::Native, TokenProfile::Keystone, TokenProfile::Browser, TokenProfile::OpenId]
}
