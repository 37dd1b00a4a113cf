//! Second factors, which a sign-in requires after the password: authenticator apps, passkeys, security keys and recovery codes.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use uuid::Uuid;

use super::{Account, Answer, Call, Page, Read, Write};
use crate::call::unstamped;
use crate::path::Target;
use crate::secret::Secret;
use crate::{Error, wire};

/// The second factors of an account's users. A user is identified by id, name, e-mail address or `me`.
#[derive(Clone, Debug)]
pub struct Factors(pub(super) Account);

/// A second factor as the API shows it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Factor {
    /// Its id.
    pub id: Uuid,
    /// The kind of the factor.
    pub kind: FactorKind,
    /// The name that the user has given it; recovery codes have none at first.
    pub label: String,
    /// Whether it can be used to sign in. An authenticator app must first be confirmed.
    pub is_active: bool,
    /// Whether a passkey is synced to other devices.
    pub synced: Option<bool>,
    /// The number of unused recovery codes.
    pub codes_left: Option<u32>,
    /// When it was added.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// When it last completed a sign-in.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub used_at: Option<SystemTime>,
}

/// The kinds of second factors.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FactorKind {
    /// An authenticator app, which shows a new code every 30 seconds.
    Totp,
    /// A key pair of a device or a password manager. It can also sign the user in without a password.
    Passkey,
    /// A key pair of a device that need not verify its user. It can only follow a password.
    SecurityKey,
    /// Codes that work once each.
    RecoveryCodes,
    /// A [`Phone`](super::Phone), or a kind of a later version.
    #[serde(other)]
    Unknown,
}

/// A new authenticator app. None of this is shown again.
#[derive(Clone, Debug, Deserialize)]
pub struct NewAuthenticatorApp {
    /// For [`Factors::confirm`].
    pub id: Uuid,
    /// The secret in base32, for typing.
    pub secret: Secret<String>,
    /// The secret as an `otpauth:` URI.
    pub uri: Secret<String>,
    /// The secret as a QR code: an SVG image.
    pub qr: Secret<String>,
}

/// New recovery codes. They are not shown again.
#[derive(Clone, Debug, Deserialize)]
pub struct RecoveryCodes {
    /// Each works once.
    pub codes: Vec<Secret<String>>,
}

/// Options for a browser to use or create a passkey. Browsers accept them only on pages at the address of the cluster.
#[derive(Clone, Debug, Deserialize)]
pub struct PasskeyOptions {
    /// Must be sent back with the answer.
    pub flow: Secret<String>,
    /// For `PublicKeyCredential.parseRequestOptionsFromJSON`, or `parseCreationOptionsFromJSON` for a new passkey.
    #[serde(rename = "publicKey")]
    pub public_key: Value,
}

/// The answer of a browser.
#[derive(Serialize)]
pub(super) struct PasskeyAnswer<'a> {
    #[serde(serialize_with = "wire::exposed")]
    pub(super) flow: Secret<String>,
    pub(super) credential: &'a Value,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) label: Option<&'a str>,
}

/// The next step of a sign-in after the right password: see [`Error::second_factor`].
#[derive(Clone, Debug, Deserialize)]
pub struct SecondFactor {
    /// The account of the user.
    pub account: String,
    /// Continues the sign-in, for 10 minutes: see [`Account::sign_in_with_factor`].
    pub flow: Secret<String>,
    /// The factors that can finish it.
    pub factors: Vec<OfferedFactor>,
}

/// A factor that can finish a sign-in.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct OfferedFactor {
    /// Its id.
    pub id: Uuid,
    /// The kind of the factor.
    pub kind: FactorKind,
    /// The name that the user has given it.
    pub label: String,
}

impl Error {
    /// The next step of a sign-in, if the password was right and the user has a second factor
    /// (`second_factor_required`).
    #[must_use]
    pub fn second_factor(&self) -> Option<SecondFactor> {
        let refusal = self.refusal().filter(|refusal| refusal.code == "second_factor_required")?;
        SecondFactor::deserialize(Value::Object(refusal.members.clone())).ok()
    }
}

#[derive(Serialize)]
struct Confirmation {
    #[serde(serialize_with = "wire::exposed")]
    code: Secret<String>,
}

/// A browser where sign-ins do not require the second factor.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct RememberedDevice {
    /// Its id.
    pub id: Uuid,
    /// The browser and the operating system; empty if unknown.
    pub label: String,
    /// When it was remembered.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// When it last replaced a second factor.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub used_at: Option<SystemTime>,
    /// When it expires.
    #[serde(deserialize_with = "wire::time")]
    pub expires_at: SystemTime,
}

impl Factors {
    /// Lists the second factors of a user.
    pub fn list(&self, user: impl Display) -> Call<Answer<Page<Factor>>, Read> {
        self.0.get(self.of(user))
    }

    /// Renames a factor.
    pub fn rename(
        &self,
        user: impl Display,
        factor: impl Display,
        label: &str,
    ) -> Call<Answer<Factor>, Write> {
        let body = serde_json::json!({"label": label});
        self.0.write(Method::PATCH, self.of(user).name(factor)).json(&body)
    }

    /// Removes a factor. The recovery codes are removed with the last other factor.
    pub fn remove(&self, user: impl Display, factor: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.of(user).name(factor))
    }

    /// As [`Factors::remove`], for a lost device: also signs the user out everywhere but in the caller's own session.
    pub fn remove_and_sign_out(&self, user: impl Display, factor: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.of(user).name(factor).query("sign_out", Some("true")))
    }

    /// Adds an authenticator app for the caller. It becomes active after [`Factors::confirm`].
    pub fn add_authenticator_app(&self, label: &str) -> Call<Answer<NewAuthenticatorApp>, Write> {
        let body = serde_json::json!({"label": label});
        self.0.write(Method::POST, self.of("me").word("totp")).json(&body)
    }

    /// Confirms a new authenticator app or phone with one of its codes. From now on, sign-ins require it.
    pub fn confirm(&self, factor: impl Display, code: impl Into<String>) -> Call<Answer<Factor>, Write> {
        let body = Confirmation { code: Secret::new(code.into()) };
        self.0.write(Method::POST, self.of("me").name(factor).word("confirm")).json(&body)
    }

    /// Begins to add a passkey for the caller: a browser creates one with these options.
    pub fn new_passkey_options(&self) -> Call<PasskeyOptions, Read> {
        let target = self.of("me").word("passkeys").word("options");
        Call::reading(&self.0.client, &self.0.proof, Method::POST, target, unstamped)
    }

    /// As [`Factors::new_passkey_options`], for a security key, which can only follow a password.
    pub fn new_security_key_options(&self) -> Call<PasskeyOptions, Read> {
        self.new_passkey_options().json(&serde_json::json!({"security_key": true}))
    }

    /// Adds the passkey or security key that a browser has created. `credential` is the result of its `toJSON()`.
    pub fn add_passkey(
        &self,
        flow: impl Into<Secret<String>>,
        credential: &Value,
        label: &str,
    ) -> Call<Answer<Factor>, Write> {
        let body = PasskeyAnswer { flow: flow.into(), credential, label: Some(label) };
        self.0.write(Method::POST, self.of("me").word("passkeys")).json(&body)
    }

    /// Creates recovery codes for the caller. Earlier codes become invalid.
    pub fn new_recovery_codes(&self) -> Call<Answer<RecoveryCodes>, Write> {
        self.0.write(Method::POST, self.of("me").word("recovery-codes"))
    }

    /// Removes all second factors of another user, who has lost them, and ends the user's sessions.
    pub fn reset(&self, user: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::POST, self.of(user).word("reset"))
    }

    /// Lists the devices where a user's sign-ins do not require a second factor.
    pub fn devices(&self, user: impl Display) -> Call<Answer<Page<RememberedDevice>>, Read> {
        self.0.get(self.devices_of(user))
    }

    /// Removes one of these devices: sign-ins there require the second factor again.
    pub fn remove_device(&self, user: impl Display, device: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.devices_of(user).name(device))
    }

    /// Removes all of these devices: sign-ins there require the second factor again.
    pub fn remove_devices(&self, user: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.devices_of(user))
    }

    fn devices_of(&self, user: impl Display) -> Target {
        self.0.below("users").name(user).word("devices")
    }

    pub(super) fn of(&self, user: impl Display) -> Target {
        self.0.below("users").name(user).word("factors")
    }
}
