//! Passkeys (WebAuthn): creates the options for browsers, and verifies their answers.
//!
//! # Why the library gets only a part of an answer
//! `webauthn_rp` checks the requirements of the standard. Some browsers and password managers add members that it
//! refuses, so it gets only the members that it needs.
//!
//! # Why its clock and counters do not decide
//! One node may create the options and another check the answer, and their clocks may differ. So the caller that stores the state
//! also stores its expiry. Many passkeys are copied between devices, so a decreasing counter alone does not prove a theft.

use std::net::Ipv4Addr;
use std::num::NonZeroU32;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Value, json};
use webauthn_rp::bin::{Decode, Encode};
use webauthn_rp::request::auth::AuthenticationVerificationOptions;
use webauthn_rp::request::register::{
    AuthenticatorSelectionCriteria, CoseAlgorithmIdentifier, CoseAlgorithmIdentifiers, Extension,
    RegistrationVerificationOptions, ResidentKeyRequirement, UserHandle,
};
use webauthn_rp::request::{
    AsciiDomain, BackupReq, DomainOrigin, Port, RpId, Scheme, UserVerificationRequirement,
};
use webauthn_rp::response::auth::AuthenticatorData;
use webauthn_rp::response::auth::error::AuthCeremonyErr;
use webauthn_rp::response::register::error::RegCeremonyErr;
use webauthn_rp::response::register::{
    AttestationObject, AuthenticatorExtensionOutputStaticState, CredentialProtectionPolicy, DynamicState,
    StaticState,
};
use webauthn_rp::response::{AuthenticatorAttachment, Backup};
use webauthn_rp::{
    AuthenticatedCredential, DiscoverableAuthentication, DiscoverableAuthenticationServerState,
    DiscoverableCredentialRequestOptions, PublicKeyCredentialCreationOptions, Registration,
    RegistrationServerState,
};

use super::cose;
use crate::domain::factor::{MAX_TRANSPORT_BYTES, MAX_TRANSPORTS, Passkey};
use crate::domain::session::UsedPasskey;
use crate::domain::{AccountId, FactorId, Label, UserId};

/// The cluster as a relying party: its identity for browsers that store passkeys.
#[derive(Clone, Debug)]
pub struct RelyingParty {
    /// The RP ID, the domain of the passkeys.
    host: Label,
    id: RpId,
    scheme: Scheme<'static>,
    /// The host of the cluster's pages: the same as `host`, or below it.
    page_host: String,
    port: Port,
}

/// The owner of a passkey, which devices store with the key (user handle).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PasskeyUserHandle {
    pub account: AccountId,
    pub user: UserId,
}

/// Options of a ceremony, for the browser.
#[derive(Clone, Debug)]
pub struct CeremonyOptions {
    /// For `PublicKeyCredential.parseCreationOptionsFromJSON` or `parseRequestOptionsFromJSON`.
    pub public_key: Value,
    /// The state that verifies the answer. The caller stores it and limits its lifetime.
    pub state: Vec<u8>,
}

/// An error in the answer of a browser.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PasskeyError {
    #[error("this is not the `toJSON()` output of a WebAuthn credential")]
    Unreadable,
    #[error("the WebAuthn challenge does not match: request new options, and use them once")]
    OtherRequest,
    #[error("the origin of the page is not the cluster's URL")]
    OtherOrigin,
    #[error("the passkey is for another relying party ID than this cluster's")]
    OtherHost,
    #[error("the authenticator did not verify the user by biometrics or PIN")]
    NotVerified,
    #[error("the passkey signature is invalid")]
    BadSignature,
    #[error("the passkey belongs to another user")]
    OtherUser,
    #[error("the passkey signs with an algorithm that was not offered")]
    OtherAlgorithm,
    /// Not an error of the browser.
    #[error("the clock of this node is out of range")]
    ClockOutOfRange,
}

/// 12 digits of the account and 16 bytes of the user.
const OWNER_BYTES: usize = 28;
/// How long browsers wait for the user.
const TIMEOUT_MS: u32 = 300_000;
/// ES256, `EdDSA` and RS256, the most common one first.
const REQUESTED: [i32; 3] = [-7, -8, -257];
const ACCEPTED: CoseAlgorithmIdentifiers =
    CoseAlgorithmIdentifiers::ALL.remove(CoseAlgorithmIdentifier::Es384);

impl RelyingParty {
    /// `base` is the address of the cluster: `https://id.example.com`, or `http://localhost:8080`. `domain` is the
    /// domain of its passkeys if it is not the host. Returns `None` if browsers do not support passkeys there: for an
    /// IP address, without TLS except on localhost, and for a domain that does not contain the host.
    pub fn new(base: &str, domain: Option<&str>) -> Option<Self> {
        let (scheme, authority) = base.split_once("://")?;
        let (host, port) = match authority.split_once(':') {
            Some((host, port)) => (host, Some(port.parse::<u16>().ok()?)),
            None => (authority, None),
        };
        let host = host.to_ascii_lowercase();
        let is_local = host == "localhost" || host.ends_with(".localhost");
        let scheme = match scheme {
            "https" => Scheme::Https,
            "http" if is_local => Scheme::Other("http"),
            _ => return None,
        };
        if host.parse::<Ipv4Addr>().is_ok() {
            return None;
        }
        let port = match port {
            // The nodes of `conclave dev` use several ports.
            _ if is_local => Port::Any,
            None | Some(443) => Port::NoneVal(443),
            Some(other) => Port::Val(other),
        };
        let domain = domain.map_or_else(|| host.clone(), str::to_ascii_lowercase);
        let is_below = host.strip_suffix(domain.as_str()).is_some_and(|rest| rest.ends_with('.'));
        // Browsers refuse a domain where anyone can register names, like `com`.
        if host != domain && !(is_below && (is_local || domain.contains('.'))) {
            return None;
        }
        let id = RpId::Domain(AsciiDomain::try_from(domain.clone()).ok()?);
        Some(Self { host: Label::parse(&domain).ok()?, id, scheme, page_host: host, port })
    }

    /// Creates the options for a new passkey or security key of the user `login`. Devices that have one of `known` are excluded.
    pub fn registration_options(
        &self,
        owner: PasskeyUserHandle,
        login: &str,
        known: &[Passkey],
        is_security_key: bool,
    ) -> Result<CeremonyOptions, PasskeyError> {
        let handle = owner.handle();
        let mut options =
            PublicKeyCredentialCreationOptions::first_passkey_with_blank_user_info(&self.id, &handle);
        options.pub_key_cred_params = ACCEPTED;
        options.extensions = Extension::default();
        options.timeout = NonZeroU32::MAX;
        let selection = if is_security_key {
            options.authenticator_selection = AuthenticatorSelectionCriteria::second_factor();
            // Otherwise browsers first offer to store it on the same device.
            json!({
                "authenticatorAttachment": "cross-platform",
                "residentKey": "discouraged",
                "userVerification": "discouraged",
            })
        } else {
            json!({"residentKey": "required", "requireResidentKey": true, "userVerification": "required"})
        };
        let (state, sent) = options.start_ceremony().map_err(|_| PasskeyError::ClockOutOfRange)?;
        let public_key = json!({
            "rp": {"id": self.host, "name": self.host},
            "user": {"id": URL_SAFE_NO_PAD.encode(owner.to_bytes()), "name": login, "displayName": login},
            "challenge": sent.options().challenge,
            "pubKeyCredParams": REQUESTED.map(|algorithm| json!({"type": "public-key", "alg": algorithm})),
            "timeout": TIMEOUT_MS,
            "excludeCredentials": listed(known),
            "authenticatorSelection": selection,
            "attestation": "none",
        });
        let state = state.encode().map_err(|_| PasskeyError::ClockOutOfRange)?;
        Ok(CeremonyOptions { public_key, state })
    }

    /// Verifies the answer of a browser, and returns the new passkey.
    ///
    /// # Errors
    /// Names the error in the answer.
    pub fn verify_registration(&self, state: &[u8], credential: &Value) -> Result<Passkey, PasskeyError> {
        let state = RegistrationServerState::<OWNER_BYTES>::decode(state);
        let state = state.map_err(|_| PasskeyError::OtherRequest)?;
        let object = text(credential, "/response/attestationObject")?;
        let answer = json!({
            "attestationObject": object,
            "clientDataJSON": text(credential, "/response/clientDataJSON")?,
            // Some devices report this extension although it was not requested, and the library requires both values to agree.
            "clientExtensionResults": {"prf": {"enabled": has_secret(object)}},
            "transports": [],
        });
        let answer = Registration::from_json_custom(answer.to_string().as_bytes());
        let answer = answer.map_err(|_| PasskeyError::Unreadable)?;
        let origins = [self.origin()];
        let options = RegistrationVerificationOptions {
            allowed_origins: &origins,
            allowed_top_origins: None::<&[&str]>,
            error_on_unsolicited_extensions: false,
            ..RegistrationVerificationOptions::default()
        };
        let made = state.verify(&self.id, &answer, &options).map_err(|fault| of_new(&fault))?;
        let now = made.dynamic_state();
        Ok(Passkey {
            credential: made.id().into_inner().to_vec(),
            public_key: cose::write(made.static_state().credential_public_key)
                .ok_or(PasskeyError::OtherAlgorithm)?,
            host: self.host.clone(),
            counter: now.sign_count,
            is_syncable: now.backup != Backup::NotEligible,
            is_backed_up: now.backup == Backup::Exists,
            transports: transports(credential),
            aaguid: made.metadata().aaguid.data().try_into().map_err(|_| PasskeyError::Unreadable)?,
            is_security_key: matches!(made.metadata().resident_key, ResidentKeyRequirement::Discouraged),
        })
    }

    /// Creates the options to sign in with one of these passkeys and security keys, or with any passkey if there are none.
    pub fn authentication_options(&self, allowed: &[Passkey]) -> Result<CeremonyOptions, PasskeyError> {
        let mut options = DiscoverableCredentialRequestOptions::passkey(&self.id);
        options.0.timeout = NonZeroU32::MAX;
        // A security key without a PIN does not answer if verification is required.
        options.0.user_verification = match allowed.iter().filter(|known| known.is_security_key).count() {
            0 => UserVerificationRequirement::Required,
            keys if keys == allowed.len() => UserVerificationRequirement::Discouraged,
            _ => UserVerificationRequirement::Preferred,
        };
        let (state, sent) = options.start_ceremony().map_err(|_| PasskeyError::ClockOutOfRange)?;
        let public_key = json!({
            "rpId": self.host,
            "challenge": sent.options().0.challenge,
            "timeout": TIMEOUT_MS,
            "allowCredentials": listed(allowed),
            "userVerification": sent.options().0.user_verification,
        });
        let state = state.encode().map_err(|_| PasskeyError::ClockOutOfRange)?;
        Ok(CeremonyOptions { public_key, state })
    }

    /// Verifies the use of a passkey that the rows contain for this owner.
    ///
    /// # Errors
    /// Names the error in the answer.
    pub fn verify_authentication(
        &self,
        state: &[u8],
        credential: &Value,
        owner: PasskeyUserHandle,
        (factor, passkey): (FactorId, &Passkey),
    ) -> Result<UsedPasskey, PasskeyError> {
        let state = DiscoverableAuthenticationServerState::decode(state);
        let state = state.map_err(|_| PasskeyError::OtherRequest)?;
        // WebAuthn Level 3, section 7.2, step 6. Some browsers send an empty handle for none.
        let has_handle = text(credential, "/response/userHandle").is_ok_and(|handle| !handle.is_empty());
        if has_handle && PasskeyUserHandle::of(credential) != Some(owner) {
            return Err(PasskeyError::OtherUser);
        }
        let answer = json!({
            "id": URL_SAFE_NO_PAD.encode(&passkey.credential),
            "authenticatorData": text(credential, "/response/authenticatorData")?,
            "clientDataJSON": text(credential, "/response/clientDataJSON")?,
            "clientExtensionResults": {},
            "signature": text(credential, "/response/signature")?,
            // Devices may leave it out if the options list allowed keys.
            "userHandle": URL_SAFE_NO_PAD.encode(owner.to_bytes()),
        });
        let answer =
            DiscoverableAuthentication::<OWNER_BYTES>::from_json_custom(answer.to_string().as_bytes());
        let answer = answer.map_err(|_| PasskeyError::Unreadable)?;
        let key = cose::read(&passkey.public_key).ok_or(PasskeyError::OtherAlgorithm)?;
        let handle = owner.handle();
        // With the former counter 0, the library accepts every counter.
        let before = DynamicState {
            user_verified: true,
            backup: Backup::NotEligible,
            sign_count: 0,
            authenticator_attachment: AuthenticatorAttachment::None,
        };
        // Some devices add a secret that was not requested; the library accepts it only with this setting.
        let extensions = AuthenticatorExtensionOutputStaticState {
            cred_protect: CredentialProtectionPolicy::None,
            hmac_secret: Some(true),
        };
        let known = StaticState { credential_public_key: key, extensions };
        let known = AuthenticatedCredential::new(answer.raw_id(), &handle, known, before);
        let mut known = known.map_err(|_| PasskeyError::Unreadable)?;
        let origins = [self.origin()];
        let options = AuthenticationVerificationOptions {
            allowed_origins: &origins,
            allowed_top_origins: None::<&[&str]>,
            backup_requirement: Some(BackupReq::None),
            error_on_unsolicited_extensions: false,
            ..AuthenticationVerificationOptions::default()
        };
        state.verify(&self.id, &answer, &mut known, &options).map_err(|fault| of_use(&fault))?;
        let now = known.dynamic_state();
        let said = AuthenticatorData::try_from(answer.response().authenticator_data());
        let is_verified = said.is_ok_and(|said| said.flags().user_verified) && !passkey.is_security_key;
        Ok(UsedPasskey {
            factor,
            counter: now.sign_count,
            is_backed_up: now.backup == Backup::Exists,
            is_verified,
        })
    }

    fn origin(&self) -> DomainOrigin<'static, '_> {
        DomainOrigin { scheme: self.scheme, host: &self.page_host, port: self.port }
    }
}

impl PasskeyUserHandle {
    /// The owner that the browser's answer names. `None` if there is none, or if it is of another system.
    pub fn of(credential: &Value) -> Option<Self> {
        let handle = URL_SAFE_NO_PAD.decode(text(credential, "/response/userHandle").ok()?).ok()?;
        let (account, user) = handle.split_first_chunk::<{ AccountId::DIGITS }>()?;
        let account = AccountId::parse(std::str::from_utf8(account).ok()?).ok()?;
        Some(Self { account, user: UserId::new(uuid::Uuid::from_slice(user).ok()?) })
    }

    fn to_bytes(self) -> [u8; OWNER_BYTES] {
        let mut bytes = [0; OWNER_BYTES];
        let parts = self.account.as_bytes().iter().chain(self.user.uuid().as_bytes());
        bytes.iter_mut().zip(parts).for_each(|(to, from)| *to = *from);
        bytes
    }

    fn handle(self) -> UserHandle<OWNER_BYTES> {
        let Ok(handle) = UserHandle::<OWNER_BYTES>::decode(self.to_bytes());
        handle
    }
}

/// The credential id that the browser's answer names.
pub fn credential_id(credential: &Value) -> Option<Vec<u8>> {
    URL_SAFE_NO_PAD.decode(text(credential, "/id").ok()?).ok()
}

fn text<'c>(credential: &'c Value, member: &str) -> Result<&'c str, PasskeyError> {
    credential.pointer(member).and_then(Value::as_str).ok_or(PasskeyError::Unreadable)
}

fn listed(passkeys: &[Passkey]) -> Vec<Value> {
    let one = |passkey: &Passkey| {
        let id = URL_SAFE_NO_PAD.encode(&passkey.credential);
        json!({"type": "public-key", "id": id, "transports": passkey.transports})
    };
    passkeys.iter().map(one).collect()
}

/// How browsers reach the device. Browsers have more transports than the library knows.
fn transports(credential: &Value) -> Vec<Label> {
    let said = credential.pointer("/response/transports").and_then(Value::as_array);
    let names = said.into_iter().flatten().filter_map(|name| Label::parse(name.as_str()?).ok());
    names.filter(|name| name.as_str().len() <= MAX_TRANSPORT_BYTES).take(MAX_TRANSPORTS).collect()
}

/// Whether a device reports that its new passkey can also generate secrets.
fn has_secret(attestation: &str) -> bool {
    let object = URL_SAFE_NO_PAD.decode(attestation).unwrap_or_default();
    AttestationObject::try_from(object.as_slice())
        .is_ok_and(|object| object.auth_data().extensions().hmac_secret.unwrap_or_default())
}

fn of_new(fault: &RegCeremonyErr) -> PasskeyError {
    use RegCeremonyErr as Fault;
    if matches!(fault, Fault::OriginMismatch | Fault::CrossOrigin | Fault::TopOriginMismatch) {
        PasskeyError::OtherOrigin
    } else if matches!(fault, Fault::ChallengeMismatch | Fault::Timeout) {
        PasskeyError::OtherRequest
    } else if matches!(fault, Fault::RpIdHashMismatch) {
        PasskeyError::OtherHost
    } else if matches!(fault, Fault::UserNotVerified | Fault::UserNotPresent) {
        PasskeyError::NotVerified
    } else if matches!(fault, Fault::AttestationSignature) {
        PasskeyError::BadSignature
    } else if matches!(fault, Fault::PublicKeyAlgorithmMismatch) {
        PasskeyError::OtherAlgorithm
    } else {
        PasskeyError::Unreadable
    }
}

fn of_use(fault: &AuthCeremonyErr) -> PasskeyError {
    use AuthCeremonyErr as Fault;
    if matches!(fault, Fault::OriginMismatch | Fault::CrossOrigin | Fault::TopOriginMismatch) {
        PasskeyError::OtherOrigin
    } else if matches!(fault, Fault::ChallengeMismatch | Fault::Timeout) {
        PasskeyError::OtherRequest
    } else if matches!(fault, Fault::RpIdHashMismatch) {
        PasskeyError::OtherHost
    } else if matches!(fault, Fault::UserNotVerified) {
        PasskeyError::NotVerified
    } else if matches!(fault, Fault::AssertionSignature) {
        PasskeyError::BadSignature
    } else {
        PasskeyError::Unreadable
    }
}

#[cfg(test)]
#[path = "passkey_tests.rs"]
mod tests;
