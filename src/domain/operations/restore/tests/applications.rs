//! Tests the clients and their sessions in a restored account.

use super::*;
use crate::SessionId;
use crate::openid::claimed::ClaimedGrants;
use crate::openid::client::{Client, ClientId, ClientKeys, ClientType};
use crate::openid::key::{Algorithm, Key};
use crate::openid::session::ClientSession;
use crate::session::{self, Grant, Method, Refresh, Session, TokenProfile};

fn put_client(rows: &mut MemoryRows, account: AccountId, id: &str, keys: &str, is_enabled: bool) {
    let (known, name) = (ClientId::parse(id).unwrap(), Label::parse("Orders").unwrap());
    let keys = ClientKeys::Inline(keys.to_owned());
    let client = Client { keys, is_enabled, ..Client::new(known, name, ClientType::Confidential, AT) };
    tables::OPENID_CLIENT.put(rows, account, id.as_bytes(), &client).unwrap();
}

#[test]
fn a_restore_lets_no_application_in_that_was_shut_out_since() {
    let id = account(1);
    let with = |clients: &[(&str, &str, bool)]| {
        let mut rows = rows_of(id, Owner::KeyHolder);
        for (client, keys, is_enabled) in clients {
            put_client(&mut rows, id, client, keys, *is_enabled);
        }
        rows
    };
    let backup = backup_of(with(&[("a", "leaked", true), ("b", "", true), ("c", "", true)]));
    let now = with(&[("a", "new", true), ("b", "", false), ("d", "", true), ("reg_k.x", "", false)]);
    let merged = Merge { now: &now, at: AT, account: id, backup: &backup }.merged().unwrap();
    let expected = with(&[("a", "new", true), ("b", "", false), ("c", "", true), ("reg_k.x", "", false)]);
    assert_eq!(merged.0, backup_of(expected).0);
}

#[test]
fn a_restore_brings_back_saml_settings_but_no_replaced_certificate_or_key() {
    use crate::saml::Certificate;
    use crate::saml::application::Saml;
    use crate::saml::key::{Owner as KeyOwner, SamlKey};

    let (id, owner) = (account(1), KeyOwner::Client(ClientId::parse("orders").unwrap()));
    let with = |entity_id: &str, number: u8| {
        let mut rows = rows_of(id, Owner::KeyHolder);
        put_client(&mut rows, id, "orders", "", true);
        let (entity_id, certificate) = (Some(entity_id.to_owned()), Certificate(vec![number]));
        let saml = Saml { entity_id, certificates: vec![certificate.clone()], ..Saml::default() };
        tables::CLIENT_SAML.put(&mut rows, id, b"orders", &saml).unwrap();
        let key = SamlKey {
            id: crate::SamlKeyId::new(uuid::Uuid::from_u128(number.into())),
            owner: owner.clone(),
            certificate,
            private: Sealed::new(vec![number]),
            is_active: true,
            created_at: AT,
            expires_at: AT,
            warned_days: None,
        };
        tables::SAML_KEY.put(&mut rows, id, &owner.row_key(key.id), &key).unwrap();
        rows
    };
    let (backup, now) = (backup_of(with("urn:saved", 1)), with("urn:broken", 2));
    let merged = Merge { now: &now, at: AT, account: id, backup: &backup }.merged().unwrap();
    assert_eq!(merged.0, backup_of(with("urn:saved", 2)).0);
}

#[test]
fn a_registered_client_that_loses_its_access_rule_is_disabled() {
    let id = account(1);
    let backup = backup_of(rows_of(id, Owner::KeyHolder));
    let mut now = rows_of(id, Owner::KeyHolder);
    put_client(&mut now, id, "reg_k.x", "", true);
    tables::CLIENT_ACCESS.put(&mut now, id, b"reg_k.x", &crate::openid::access::Access::default()).unwrap();
    let merged = Merge { now: &now, at: AT, account: id, backup: &backup }.merged().unwrap();
    assert!(!tables::OPENID_CLIENT.get(&merged, id, b"reg_k.x").unwrap().unwrap().value.is_enabled);
}

#[test]
fn the_secret_of_a_key_for_applications_is_found_by_its_name() {
    let sealed = Sealed::new(vec![9]);
    let key = Key {
        id: "k1".to_owned(),
        algorithm: Algorithm::Es256,
        public: vec![1],
        private: sealed.clone(),
        created_at: AT,
        signs_from: AT,
    };
    let (mut rows, prefix) = (MemoryRows::default(), prefix_of(account(1)));
    tables::OPENID_KEY.put(&mut rows, account(1), b"k1", &key).unwrap();
    let (key, row) = rows.rows.iter().find(|(key, _)| key.starts_with(&prefix)).unwrap();
    let row = RestoredRow { key: key[prefix.len()..].to_vec(), value: row.value.clone() };
    assert_eq!(sealed_in(&row), Some(("k1".to_owned(), sealed)));
}

#[test]
fn a_restore_ends_the_sessions_of_browsers_and_applications() {
    let (id, user) = (account(1), UserId::new(uuid::Uuid::nil()));
    let named = |number: u128| SessionId::new(uuid::Uuid::from_u128(number));
    let mut rows = rows_of(id, Owner::KeyHolder);
    let row = user_row(user, UserStatus::Active);
    tables::USER.put(&mut rows, id, user.uuid().as_bytes(), &row).unwrap();
    put_client(&mut rows, id, "orders", "", true);
    let of_application = ClientSession {
        client: ClientId::parse("orders").unwrap(),
        parent: Some(named(2)),
        scopes: Vec::new(),
        resources: Vec::new(),
        authenticated_at: AT,
        void_until: Timestamp(0),
        key: None,
        is_delegated: false,
        claimed: ClaimedGrants::default(),
    };
    tables::CLIENT_SESSION.put(&mut rows, id, named(3).uuid().as_bytes(), &of_application).unwrap();
    let sessions = [(1, TokenProfile::Native), (2, TokenProfile::Browser), (3, TokenProfile::OpenId)];
    for (number, profile) in sessions {
        let session = Session {
            id: named(number),
            principal: Principal::User(user),
            opened_at: AT,
            expires_at: Timestamp(9),
            epoch: 0,
            method: Method::Password,
            refresh: Refresh::None,
            ended_at: None,
            used_at: AT,
            grant: Grant { profile, ..Grant::native(Lifetime(1)) },
        };
        tables::SESSION.put(&mut rows, id, named(number).uuid().as_bytes(), &session).unwrap();
    }
    let backup = backup_of(rows.clone());
    let merged = Merge { now: &rows, at: AT, account: id, backup: &backup }.merged().unwrap();
    for (number, profile) in sessions {
        assert!(session::live(&rows, id, named(number), AT).is_ok(), "{profile:?}");
        let goes_on = session::live(&merged, id, named(number), AT).is_ok();
        assert_eq!(goes_on, profile == TokenProfile::Native, "{profile:?}");
    }
}

#[test]
fn a_restore_releases_no_subject_and_no_name_id() {
    use crate::openid::keycloak::subject;
    use crate::openid::mapping::Source;

    let id = account(1);
    let [ann, bob] = [1, 2].map(|number| UserId::new(uuid::Uuid::from_u128(number)));
    let with = |value: &str| {
        let mut rows = rows_of(id, Owner::KeyHolder);
        tables::CLIENT_SUBJECT.put(&mut rows, id, b"orders", &Source::Login).unwrap();
        tables::SUBJECT_OWNER.put(&mut rows, id, value.as_bytes(), &Some(ann)).unwrap();
        tables::IMPORTED_NAME_ID
            .put(&mut rows, id, format!("v{value}").as_bytes(), &ann.to_string())
            .unwrap();
        rows
    };
    let backup = backup_of(with("old"));
    let mut now = with("new");
    tables::USER_NAME.put(&mut now, id, b"ann", &ann).unwrap();

    let merged = Merge { now: &now, at: AT, account: id, backup: &backup }.merged().unwrap();

    for value in ["old", "new"] {
        assert!(tables::SUBJECT_OWNER.has(&merged, id, value.as_bytes()));
        assert!(crate::saml::imported::is_taken(&merged, id, value));
    }
    let is_own = |user| subject::is_own(&merged, id, user, &Source::Login, "ann").unwrap();
    assert_eq!([ann, bob].map(is_own), [true, false]);
}

#[test]
fn a_restore_reports_a_lost_profile_and_brings_back_no_secret() {
    use crate::openid::profile::{self, SecurityProfile};
    use crate::openid::secret::{ClientSecret, ClientSecretId};

    let id = account(1);
    let mut lax = rows_of(id, Owner::KeyHolder);
    put_client(&mut lax, id, "orders", "", true);

    let mut strict = lax.clone();
    let mut client = tables::OPENID_CLIENT.get(&strict, id, b"orders").unwrap().unwrap().value;
    client.is_key_bound = true;
    tables::OPENID_CLIENT.put(&mut strict, id, b"orders", &client).unwrap();
    tables::CLIENT_PROFILE.put(&mut strict, id, b"orders", &SecurityProfile::Fapi2).unwrap();

    let secret = ClientSecret {
        id: ClientSecretId(uuid::Uuid::nil()),
        hash: SecretHash::new([1; 32]),
        created_at: AT,
        label: None,
        expires_at: None,
    };
    let key = [b"orders\0".as_slice(), secret.id.0.as_bytes()].concat();
    tables::CLIENT_SECRET.put(&mut lax, id, &key, &secret).unwrap();

    for (now, saved, has_profile) in [(&lax, &strict, true), (&strict, &lax, false)] {
        let backup = backup_of(saved.clone());
        let merged = Merge { now, at: AT, account: id, backup: &backup }.merged().unwrap();
        let restored = tables::OPENID_CLIENT.get(&merged, id, b"orders").unwrap().unwrap().value;
        assert_eq!(profile::is_fapi(&merged, id, &restored), has_profile);
        assert!(!tables::CLIENT_SECRET.has(&merged, id, &key));

        let left_out = crate::restore::report::compare(now, &merged, &backup, id, AT).unwrap().left_out;
        assert_eq!(left_out.items.iter().any(|item| item.kind == "application_profile"), !has_profile);
    }
}
