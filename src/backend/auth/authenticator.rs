//! A device that creates and uses passkeys, for tests: it produces what a browser sends, without a browser.

use aws_lc_rs::digest::{SHA256, digest};
use aws_lc_rs::rand::{SystemRandom, fill};
use aws_lc_rs::rsa;
use aws_lc_rs::signature::{
    ECDSA_P256_SHA256_ASN1_SIGNING, EcdsaKeyPair, Ed25519KeyPair, KeyPair, RSA_PKCS1_SHA256,
};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Value, json};

/// A device with one passkey. Tests may change the public fields to see what is refused.
#[derive(Debug)]
pub struct Authenticator {
    pair: Pair,
    id: Vec<u8>,
    /// The user handle of the passkey, as the page gave it.
    pub owner: String,
    /// The address of the page that it is used on.
    pub origin: String,
    /// The host that it is for.
    pub host: String,
    /// The authenticator flags: user presence and verification, and whether the key can be and was copied: see
    /// [`Self::VERIFIED`].
    pub flags: u8,
    /// How often the passkey was used, as the device reports it.
    pub counter: u32,
}

/// The signature algorithm of a passkey.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Algorithm {
    Es256,
    EdDsa,
    /// Used by older Windows versions.
    Rs256,
}

#[derive(Debug)]
enum Pair {
    Ec(EcdsaKeyPair),
    Ed(Ed25519KeyPair),
    Rsa(rsa::KeyPair),
}

impl Authenticator {
    /// A user was present, but the device did not verify which one.
    pub const PRESENT: u8 = 0x01;
    /// The device verified its user.
    pub const VERIFIED: u8 = 0x05;
    /// The device verified its user, and the passkey is on other devices too.
    pub const SYNCED: u8 = 0x1d;
    const HAS_KEY: u8 = 0x40;

    /// Creates a passkey, or a security key that does not verify its user, for a page at `origin` with these creation
    /// options. Returns the device and what `toJSON()` gives to the page; `None` if the options are invalid.
    pub fn create(origin: &str, options: &Value) -> Option<(Self, Value)> {
        Self::create_with(Algorithm::Es256, origin, options)
    }

    /// As [`Self::create`], with this algorithm.
    pub fn create_with(algorithm: Algorithm, origin: &str, options: &Value) -> Option<(Self, Value)> {
        let text = |member: &str| Some(options.pointer(member)?.as_str()?.to_owned());
        let mut id = vec![0; 32];
        fill(&mut id).ok()?;
        let verification = options.pointer("/authenticatorSelection/userVerification")?;
        let device = Self {
            pair: Pair::generate(algorithm)?,
            id,
            owner: text("/user/id")?,
            origin: origin.to_owned(),
            host: text("/rp/id")?,
            flags: if verification == "discouraged" { Self::PRESENT } else { Self::VERIFIED },
            counter: 0,
        };
        let answer = device.attest(options)?;
        Some((device, answer))
    }

    /// Returns the same passkey as the answer to these creation options.
    pub fn attest(&self, options: &Value) -> Option<Value> {
        let (key, length) = (self.pair.public_key()?, u16::try_from(self.id.len()).ok()?.to_be_bytes());
        let data = [&self.data(Self::HAS_KEY)[..], &[0; 16], &length, &self.id, &key].concat();
        let length = match u8::try_from(data.len()) {
            Ok(length) => vec![0x58, length],
            Err(_) => [&[0x59][..], &u16::try_from(data.len()).ok()?.to_be_bytes()].concat(),
        };
        let head = b"\xa3\x63fmt\x64none\x67attStmt\xa0\x68authData";
        let object = [&head[..], &length, &data].concat();
        let response = json!({
            "clientDataJSON": URL_SAFE_NO_PAD.encode(self.client_data("webauthn.create", options)),
            "attestationObject": URL_SAFE_NO_PAD.encode(object),
            "transports": ["internal"],
        });
        Some(self.credential(&response))
    }

    /// Uses the passkey, and returns what `toJSON()` gives to the page; `None` if these options ask for other passkeys.
    pub fn sign(&self, options: &Value) -> Option<Value> {
        let id = URL_SAFE_NO_PAD.encode(&self.id);
        let allowed = options.get("allowCredentials")?.as_array()?;
        let is_meant = |one: &Value| one.get("id").and_then(Value::as_str) == Some(id.as_str());
        if !allowed.is_empty() && !allowed.iter().any(is_meant) {
            return None;
        }
        let (data, said) = (self.data(0), self.client_data("webauthn.get", options));
        let signed = [&data[..], digest(&SHA256, said.as_bytes()).as_ref()].concat();
        let signature = self.pair.sign(&signed)?;
        let response = json!({
            "clientDataJSON": URL_SAFE_NO_PAD.encode(said),
            "authenticatorData": URL_SAFE_NO_PAD.encode(data),
            "signature": URL_SAFE_NO_PAD.encode(signature),
            "userHandle": self.owner,
        });
        Some(self.credential(&response))
    }

    fn data(&self, more_flags: u8) -> Vec<u8> {
        let host = digest(&SHA256, self.host.as_bytes());
        [host.as_ref(), &[self.flags | more_flags], &self.counter.to_be_bytes()].concat()
    }

    fn client_data(&self, kind: &str, options: &Value) -> String {
        let challenge = options.get("challenge");
        json!({"type": kind, "challenge": challenge, "origin": self.origin, "crossOrigin": false}).to_string()
    }

    fn credential(&self, response: &Value) -> Value {
        let id = URL_SAFE_NO_PAD.encode(&self.id);
        json!({
            "id": id,
            "rawId": id,
            "type": "public-key",
            "authenticatorAttachment": "platform",
            "response": response,
            "clientExtensionResults": {},
        })
    }
}

impl Pair {
    fn generate(algorithm: Algorithm) -> Option<Self> {
        Some(match algorithm {
            Algorithm::Es256 => Self::Ec(EcdsaKeyPair::generate(&ECDSA_P256_SHA256_ASN1_SIGNING).ok()?),
            Algorithm::EdDsa => Self::Ed(Ed25519KeyPair::generate().ok()?),
            Algorithm::Rs256 => Self::Rsa(rsa::KeyPair::generate(rsa::KeySize::Rsa2048).ok()?),
        })
    }

    /// The public key in COSE format.
    fn public_key(&self) -> Option<Vec<u8>> {
        Some(match self {
            Self::Ec(pair) => {
                let (x, y) = pair.public_key().as_ref().get(1..)?.split_at_checked(32)?;
                [&[0xa5, 1, 2, 3, 0x26, 0x20, 1, 0x21, 0x58, 32][..], x, &[0x22, 0x58, 32], y].concat()
            }
            Self::Ed(pair) => {
                [&[0xa4, 1, 1, 3, 0x27, 0x20, 6, 0x21, 0x58, 32][..], pair.public_key().as_ref()].concat()
            }
            Self::Rsa(pair) => {
                // The modulus is between the DER headers of two integers.
                let n = pair.public_key().as_ref().get(9..265)?;
                [&[0xa4, 1, 3, 3, 0x39, 1, 0, 0x20, 0x59, 1, 0][..], n, &[0x21, 0x43, 1, 0, 1]].concat()
            }
        })
    }

    fn sign(&self, text: &[u8]) -> Option<Vec<u8>> {
        let random = SystemRandom::new();
        Some(match self {
            Self::Ec(pair) => pair.sign(&random, text).ok()?.as_ref().to_vec(),
            Self::Ed(pair) => pair.try_sign(text).ok()?.as_ref().to_vec(),
            Self::Rsa(pair) => {
                let mut signature = vec![0; pair.public_modulus_len()];
                pair.sign(&RSA_PKCS1_SHA256, &random, text, &mut signature).ok()?;
                signature
            }
        })
    }
}
