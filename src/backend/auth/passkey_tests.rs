use uuid::Uuid;

use super::*;
use crate::auth::authenticator::{Algorithm, Authenticator};

const ORIGIN: &str = "https://id.example.com";

fn party() -> RelyingParty {
    RelyingParty::new(ORIGIN, None).unwrap()
}

fn owner() -> PasskeyUserHandle {
    let account = AccountId::parse("123456789012").unwrap();
    PasskeyUserHandle { account, user: UserId::new(Uuid::from_u128(7)) }
}

fn factor() -> FactorId {
    FactorId::new(Uuid::from_u128(8))
}

/// A device with a passkey for the cluster.
fn device() -> (Authenticator, Passkey) {
    device_with(Algorithm::Es256)
}

fn device_with(algorithm: Algorithm) -> (Authenticator, Passkey) {
    let asked = party().registration_options(owner(), "ann", &[], false).unwrap();
    let (device, answer) = Authenticator::create_with(algorithm, ORIGIN, &asked.public_key).unwrap();
    let passkey = party().verify_registration(&asked.state, &answer).unwrap();
    (device, passkey)
}

/// Returns the result of a sign-in with the device.
fn sign_in(
    party: &RelyingParty,
    device: &Authenticator,
    passkey: &Passkey,
) -> Result<UsedPasskey, PasskeyError> {
    let asked = party.authentication_options(&[]).unwrap();
    let answer = device.sign(&asked.public_key).unwrap();
    party.verify_authentication(&asked.state, &answer, owner(), (factor(), passkey))
}

#[test]
fn a_new_passkey_signs_in() {
    let (mut device, passkey) = device();
    assert_eq!((passkey.host.as_str(), passkey.counter, passkey.transports.len()), ("id.example.com", 0, 1));
    assert!(!passkey.is_syncable && !passkey.is_backed_up);
    let used = |counter, is_backed_up| {
        Ok(UsedPasskey { factor: factor(), counter, is_backed_up, is_verified: true })
    };
    assert_eq!(sign_in(&party(), &device, &passkey), used(0, false));
    // Later the passkey is copied to other devices, and its counter may decrease.
    device.flags = Authenticator::SYNCED;
    for counter in [9, 3] {
        device.counter = counter;
        assert_eq!(
            sign_in(&party(), &device, &Passkey { counter: 5, ..passkey.clone() }),
            used(counter, true)
        );
    }
    let asked = party().authentication_options(&[]).unwrap();
    let answer = device.sign(&asked.public_key).unwrap();
    assert_eq!(
        (PasskeyUserHandle::of(&answer), credential_id(&answer)),
        (Some(owner()), Some(passkey.credential))
    );
}

#[test]
fn passkeys_sign_with_each_algorithm_that_is_offered() {
    for algorithm in [Algorithm::Es256, Algorithm::EdDsa, Algorithm::Rs256] {
        let (device, passkey) = device_with(algorithm);
        assert!(sign_in(&party(), &device, &passkey).is_ok(), "{algorithm:?}");
        let (_, other) = device_with(algorithm);
        assert_eq!(sign_in(&party(), &device, &other), Err(PasskeyError::BadSignature), "{algorithm:?}");
    }
}

#[test]
fn browsers_are_asked_for_keys_that_know_their_user() {
    let (device, passkey) = device();
    let known = std::slice::from_ref(&passkey);
    let asked = party().registration_options(owner(), "ann", known, false).unwrap().public_key;
    let wanted =
        json!({"residentKey": "required", "requireResidentKey": true, "userVerification": "required"});
    assert_eq!((&asked["authenticatorSelection"], &asked["user"]["name"]), (&wanted, &json!("ann")));
    assert_eq!(asked["pubKeyCredParams"].as_array().unwrap().len(), 3);
    let id = URL_SAFE_NO_PAD.encode(&passkey.credential);
    let listed = json!([{"type": "public-key", "id": id, "transports": ["internal"]}]);
    assert_eq!(asked["excludeCredentials"], listed);
    let asked = party().authentication_options(known).unwrap();
    assert_eq!(
        (&asked.public_key["allowCredentials"], &asked.public_key["rpId"]),
        (&listed, &json!("id.example.com"))
    );
    // A device need not name the owner if the options list its key.
    let mut answer = device.sign(&asked.public_key).unwrap();
    answer["response"]["userHandle"] = Value::Null;
    party().verify_authentication(&asked.state, &answer, owner(), (factor(), &passkey)).unwrap();
}

#[test]
fn a_security_key_follows_a_password_and_need_not_know_its_user() {
    let asked = party().registration_options(owner(), "ann", &[], true).unwrap();
    let wanted = json!({
        "authenticatorAttachment": "cross-platform",
        "residentKey": "discouraged",
        "userVerification": "discouraged",
    });
    assert_eq!(asked.public_key["authenticatorSelection"], wanted);
    let (mut key, answer) = Authenticator::create(ORIGIN, &asked.public_key).unwrap();
    let security_key = party().verify_registration(&asked.state, &answer).unwrap();
    assert!(security_key.is_security_key);
    assert_eq!(sign_in(&party(), &key, &security_key), Err(PasskeyError::NotVerified), "alone");

    let (mut laptop, passkey) = device();
    let both = [security_key, passkey];
    let after_password = |allowed: &[Passkey], device: &Authenticator, used: &Passkey| {
        let asked = party().authentication_options(allowed).unwrap();
        let answer = device.sign(&asked.public_key).unwrap();
        let used = party().verify_authentication(&asked.state, &answer, owner(), (factor(), used));
        (asked.public_key["userVerification"].clone(), used.map(|used| used.is_verified))
    };
    let [security_key, passkey] = &both;
    assert_eq!(after_password(&both[..1], &key, security_key), (json!("discouraged"), Ok(false)));
    assert_eq!(after_password(&both[1..], &laptop, passkey), (json!("required"), Ok(true)));
    assert_eq!(after_password(&both, &laptop, passkey), (json!("preferred"), Ok(true)));
    laptop.flags = Authenticator::PRESENT;
    assert_eq!(after_password(&both, &laptop, passkey), (json!("preferred"), Ok(false)));
    // It remains a security key when it has a PIN.
    key.flags = Authenticator::VERIFIED;
    assert_eq!(after_password(&both, &key, security_key), (json!("preferred"), Ok(false)));
}

#[test]
fn what_is_wrong_with_a_sign_in_is_named() {
    let (_, passkey) = device();
    let refused = |change: fn(&mut Authenticator)| {
        let (mut device, own) = device();
        change(&mut device);
        sign_in(&party(), &device, &own).unwrap_err()
    };
    let from = |origin: &'static str| {
        let (mut device, own) = device();
        origin.clone_into(&mut device.origin);
        sign_in(&party(), &device, &own).err()
    };
    for origin in ["https://id.example.org", "http://id.example.com", "https://id.example.com:444"] {
        assert_eq!(from(origin), Some(PasskeyError::OtherOrigin), "{origin}");
    }
    assert_eq!(refused(|device| "example.com".clone_into(&mut device.host)), PasskeyError::OtherHost);
    assert_eq!(refused(|device| device.flags = Authenticator::PRESENT), PasskeyError::NotVerified);

    let (device, own) = device();
    assert_eq!(sign_in(&party(), &device, &passkey), Err(PasskeyError::BadSignature), "another key");
    let [asked, later] = [(); 2].map(|()| party().authentication_options(&[]).unwrap());
    let answer = device.sign(&asked.public_key).unwrap();
    let read = |state: &[u8], answer: &Value| {
        party().verify_authentication(state, answer, owner(), (factor(), &own))
    };
    assert_eq!(read(&later.state, &answer), Err(PasskeyError::OtherRequest));
    for member in ["clientDataJSON", "authenticatorData", "signature"] {
        let mut altered = answer.clone();
        altered["response"][member] = Value::Null;
        assert_eq!(read(&asked.state, &altered), Err(PasskeyError::Unreadable), "{member}");
    }
    let mut altered = answer.clone();
    let mut data = URL_SAFE_NO_PAD.decode(answer["response"]["authenticatorData"].as_str().unwrap()).unwrap();
    *data.last_mut().unwrap() ^= 1;
    altered["response"]["authenticatorData"] = URL_SAFE_NO_PAD.encode(data).into();
    assert_eq!(read(&asked.state, &altered), Err(PasskeyError::BadSignature));
    assert!(read(&asked.state, &answer).is_ok() && read(&[], &answer).is_err());
}

#[test]
fn what_is_wrong_with_a_new_passkey_is_named() {
    let [asked, later] = [(); 2].map(|()| party().registration_options(owner(), "ann", &[], false).unwrap());
    let (mut device, answer) = Authenticator::create(ORIGIN, &asked.public_key).unwrap();
    let refused = |device: &Authenticator| {
        party().verify_registration(&asked.state, &device.attest(&asked.public_key).unwrap()).unwrap_err()
    };
    assert_eq!(party().verify_registration(&later.state, &answer), Err(PasskeyError::OtherRequest));
    device.flags = Authenticator::PRESENT;
    assert_eq!(refused(&device), PasskeyError::NotVerified);
    device.flags = Authenticator::VERIFIED;
    "example.com".clone_into(&mut device.host);
    assert_eq!(refused(&device), PasskeyError::OtherHost);
    "https://example.com".clone_into(&mut device.origin);
    assert_eq!(refused(&device), PasskeyError::OtherOrigin);
    assert_eq!(party().verify_registration(&asked.state, &json!({})), Err(PasskeyError::Unreadable));
    party().verify_registration(&asked.state, &answer).unwrap();
}

#[test]
fn only_short_names_of_transports_are_kept() {
    let long = "x".repeat(MAX_TRANSPORT_BYTES + 1);
    let said = json!({"response": {"transports": ["usb", long, 7, "nfc"]}});
    assert_eq!(json!(transports(&said)), json!(["usb", "nfc"]));
}

#[test]
fn passkeys_are_for_names_where_the_browser_trusts_the_connection() {
    for (base, host) in [
        ("https://id.example.com", Some("id.example.com")),
        ("https://ID.example.com:8443", Some("id.example.com")),
        ("http://localhost:8080", Some("localhost")),
        ("http://login.localhost", Some("login.localhost")),
        ("http://id.example.com", None),
        ("http://127.0.0.1:8080", None),
        ("https://10.0.0.7", None),
        ("https://[::1]:8080", None),
        ("", None),
    ] {
        let party = RelyingParty::new(base, None);
        assert_eq!(party.as_ref().map(|party| party.host.as_str()), host, "{base}");
    }
    let (mut device, passkey) = device();
    let at = |device: &Authenticator, base: &str| {
        sign_in(&RelyingParty::new(base, None).unwrap(), device, &passkey)
    };
    "localhost".clone_into(&mut device.host);
    "http://localhost:8082".clone_into(&mut device.origin);
    assert!(at(&device, "http://localhost:8080").is_ok(), "another node of the same machine");
    assert_eq!(at(&device, "https://localhost"), Err(PasskeyError::OtherOrigin));
}

#[test]
fn a_passkey_for_a_domain_is_good_at_each_host_in_it() {
    let party = |base: &str, domain: &str| RelyingParty::new(base, Some(domain));
    let before = party(ORIGIN, "Example.com").unwrap();
    let asked = before.registration_options(owner(), "ann", &[], false).unwrap();
    let (mut device, answer) = Authenticator::create(ORIGIN, &asked.public_key).unwrap();
    let passkey = before.verify_registration(&asked.state, &answer).unwrap();
    assert_eq!(asked.public_key["rp"]["id"], "example.com");
    assert_eq!(passkey.host.as_str(), "example.com");
    assert!(sign_in(&before, &device, &passkey).is_ok());
    let after = party("https://login.example.com", "example.com").unwrap();
    assert_eq!(sign_in(&after, &device, &passkey), Err(PasskeyError::OtherOrigin));
    "https://login.example.com".clone_into(&mut device.origin);
    assert!(sign_in(&after, &device, &passkey).is_ok());

    assert!(party("http://id.localhost", "localhost").is_some());
    for (base, domain) in [
        (ORIGIN, "com"),
        (ORIGIN, "ample.com"),
        (ORIGIN, "example.org"),
        (ORIGIN, "a.id.example.com"),
        (ORIGIN, ""),
        (ORIGIN, ".com"),
        ("https://10.0.0.7", "0.7"),
    ] {
        assert!(party(base, domain).is_none(), "{base} {domain}");
    }
}
