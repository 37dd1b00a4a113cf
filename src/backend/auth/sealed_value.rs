//! Encrypted values that browsers and applications hold and send back: authorization requests, codes, and sign-ins that
//! wait for a second factor.
//!
//! Any node can decrypt the values of any other, and nothing is stored for them. Each value has its own key, derived
//! from a secret of the cluster or the account, the purpose, the account and 16 random bytes. So a request cannot be
//! used as a code, no value is valid in another account, and there is no key to rotate.

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use aws_lc_rs::hkdf::{HKDF_SHA256, Salt};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize};

use super::mint::{MintKey, NoRandomness};

/// The purpose of a value. A value for another purpose cannot be decrypted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// An authorization request, while its user signs in.
    Request,
    /// An authorization code.
    Code,
    /// The code that a device sends when it asks whether its user has answered.
    Device,
    /// An authorization request that an application has pushed.
    Pushed,
    /// The id of a client that registered itself.
    Registration,
    /// A question to a user, until the answer arrives.
    Question,
    /// The nonce of a proof of possession, so that it cannot be made in advance.
    Nonce,
    /// A sign-in that waits for its second factor.
    Flow,
    /// A sign-in that waits for a passkey.
    Passkey,
    /// A passkey that a browser is about to make.
    NewPasskey,
    /// A sign-in that waits for the code in a mail.
    MailCode,
    /// A link that signs a user in, once.
    SignInLink,
    /// The time when a user last used the console in a browser.
    LastUse,
    /// Where a paged LDAP search continues.
    LdapPage,
    /// The session of a browser at an application behind a reverse proxy.
    ProxyCookie,
    /// A SAML logout, between two pages.
    SamlLogout,
    /// The `state` of a sign-in at an identity provider.
    ProviderState,
    /// The provider's response, between the redirect URI and the page that handles it.
    ProviderResponse,
    /// A request to a SAML provider, in the cookie that waits for the response.
    SamlAttempt,
    /// What a SAML provider has responded, between the ACS URL and the page that handles it.
    SamlResponse,
    /// An identity that waits for its user to confirm the link.
    PendingLink,
    /// The handle of a request on an application's own sign-in page.
    SignInRequest,
    /// The link from such a page back to the request.
    Continuation,
}

/// Changed, truncated, or from another account, purpose or cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not a value that this cluster has encrypted for this purpose")]
pub struct NotSealedHere;

const VERSION: u8 = 1;
const SALT_BYTES: usize = 16;

/// Encrypts a value as text for a URL.
pub fn seal(
    key: &MintKey,
    purpose: Purpose,
    account: &str,
    value: &impl Serialize,
) -> Result<String, NoRandomness> {
    let mut salt = [0; SALT_BYTES];
    aws_lc_rs::rand::fill(&mut salt).map_err(|_| NoRandomness)?;
    let mut body = postcard::to_vec(value).map_err(|_| NoRandomness)?;
    // The key is used only once, so the nonce may be constant.
    let nonce = Nonce::assume_unique_for_key([0; NONCE_LEN]);
    let cipher = cipher(key, purpose, account, &salt).ok_or(NoRandomness)?;
    cipher.seal_in_place_append_tag(nonce, Aad::from([VERSION]), &mut body).map_err(|_| NoRandomness)?;
    Ok(URL_SAFE_NO_PAD.encode([&[VERSION][..], &salt, &body].concat()))
}

/// Decrypts a value that [`seal`] created.
pub fn open<T: DeserializeOwned>(
    key: &MintKey,
    purpose: Purpose,
    account: &str,
    text: &str,
) -> Result<T, NotSealedHere> {
    let bytes = URL_SAFE_NO_PAD.decode(text).map_err(|_| NotSealedHere)?;
    let Some((&VERSION, rest)) = bytes.split_first() else { return Err(NotSealedHere) };
    let (salt, body) = rest.split_first_chunk::<SALT_BYTES>().ok_or(NotSealedHere)?;
    let cipher = cipher(key, purpose, account, salt).ok_or(NotSealedHere)?;
    let nonce = Nonce::assume_unique_for_key([0; NONCE_LEN]);
    let mut body = body.to_vec();
    let opened = cipher.open_in_place(nonce, Aad::from([VERSION]), &mut body).map_err(|_| NotSealedHere)?;
    postcard::from_bytes(opened).map_err(|_| NotSealedHere)
}

/// Reads an optional last field that the previous release does not write. That release ignores bytes after the fields that it
/// knows, so the nodes of both open each other's values.
pub fn appended<'de, D: Deserializer<'de>, T: Deserialize<'de>>(from: D) -> Result<Option<T>, D::Error> {
    Ok(Option::<T>::deserialize(from).unwrap_or(None))
}

fn cipher(key: &MintKey, purpose: Purpose, account: &str, salt: &[u8; SALT_BYTES]) -> Option<LessSafeKey> {
    let purpose: &[u8] = match purpose {
        Purpose::Request => b"request",
        Purpose::Code => b"code",
        Purpose::Device => b"device",
        Purpose::Pushed => b"pushed",
        Purpose::Registration => b"registration",
        Purpose::Question => b"question",
        Purpose::Nonce => b"nonce",
        Purpose::Flow => b"flow",
        Purpose::Passkey => b"passkey",
        Purpose::NewPasskey => b"new passkey",
        Purpose::MailCode => b"mail code",
        Purpose::SignInLink => b"sign-in link",
        Purpose::LastUse => b"last use",
        Purpose::LdapPage => b"ldap page",
        Purpose::ProxyCookie => b"proxy cookie",
        Purpose::SamlLogout => b"saml logout",
        Purpose::ProviderState => b"provider state",
        Purpose::ProviderResponse => b"provider response",
        Purpose::SamlAttempt => b"saml attempt",
        Purpose::SamlResponse => b"saml response",
        Purpose::PendingLink => b"pending link",
        Purpose::SignInRequest => b"sign-in request",
        Purpose::Continuation => b"continuation",
    };
    let secret = Salt::new(HKDF_SHA256, salt).extract(key.expose());
    let info = [b"conclave openid 1 ", purpose, b"\0", account.as_bytes()];
    let key = UnboundKey::from(secret.expand(&info, &AES_256_GCM).ok()?);
    Some(LessSafeKey::new(key))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn releases_with_and_without_an_appended_field_read_each_other() {
        #[derive(Debug, PartialEq, Serialize, Deserialize)]
        struct New(u32, #[serde(deserialize_with = "appended")] Option<String>);

        let key = MintKey::random().unwrap();
        let old = seal(&key, Purpose::Flow, "1", &7_u32).unwrap();
        let new = seal(&key, Purpose::Flow, "1", &New(7, Some("a".to_owned()))).unwrap();
        assert_eq!(open(&key, Purpose::Flow, "1", &old), Ok(New(7, None)));
        assert_eq!(open(&key, Purpose::Flow, "1", &new), Ok(New(7, Some("a".to_owned()))));
        assert_eq!(open(&key, Purpose::Flow, "1", &new), Ok(7_u32));
    }

    #[test]
    fn a_value_opens_in_its_place_only() {
        let (key, other) = (MintKey::random().unwrap(), MintKey::random().unwrap());
        let text = seal(&key, Purpose::Code, "1", &("ann", 7_u32)).unwrap();
        let opened = |key, purpose, account, text: &str| open::<(String, u32)>(key, purpose, account, text);
        assert_eq!(opened(&key, Purpose::Code, "1", &text), Ok(("ann".to_owned(), 7)));
        assert_eq!(opened(&other, Purpose::Code, "1", &text), Err(NotSealedHere));
        assert_eq!(opened(&key, Purpose::Request, "1", &text), Err(NotSealedHere));
        assert_eq!(opened(&key, Purpose::Code, "2", &text), Err(NotSealedHere));
        let bytes = URL_SAFE_NO_PAD.decode(&text).unwrap();
        for at in 0..bytes.len() {
            let mut bytes = bytes.clone();
            bytes[at] ^= 1;
            let forged = URL_SAFE_NO_PAD.encode(&bytes);
            assert_eq!(opened(&key, Purpose::Code, "1", &forged), Err(NotSealedHere), "byte {at}");
            assert!(opened(&key, Purpose::Code, "1", &URL_SAFE_NO_PAD.encode(&bytes[..at])).is_err());
        }
        assert_ne!(text, seal(&key, Purpose::Code, "1", &("ann", 7_u32)).unwrap());
    }
}
