//! The secrets and the signatures of webhooks and hooks, as Standard Webhooks 1.0 specifies them.

use aws_lc_rs::hmac;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use crate::app::{App, Failure};
use crate::auth::seal::AssociatedData;
use crate::auth::token;
use crate::domain::{Rejection, Sealed};
use crate::secret::Secret;

impl App {
    /// The headers that sign a body with each of the secrets, at the current time.
    pub(in crate::app) fn sign_message<'s>(
        &self,
        data: &AssociatedData<'_>,
        secrets: impl Iterator<Item = &'s Sealed>,
        id: &str,
        body: &str,
    ) -> Result<Vec<(&'static str, String)>, Failure> {
        let secrets = secrets.map(|sealed| self.open_for(data, sealed)).collect::<Result<Vec<_>, _>>()?;
        // Receivers compare this time with their clocks.
        let seconds = self.cluster.wall_time().0 / 1_000;

        Ok(vec![
            ("webhook-id", id.to_owned()),
            ("webhook-timestamp", seconds.to_string()),
            ("webhook-signature", signature(&secrets, id, seconds, body)),
        ])
    }

    /// A secret that an administrator has chosen, as it is stored; `None` if it is the `current` one.
    pub(in crate::app) fn choose_signing_secret(
        &self,
        data: &AssociatedData<'_>,
        chosen: &Secret<String>,
        current: Option<&Sealed>,
    ) -> Result<Option<Sealed>, Failure> {
        let secret = parse_secret(chosen)?;
        let current = current.map(|sealed| self.open_for(data, sealed)).transpose()?;
        if current.is_some_and(|current| token::is_same_secret(current.expose(), secret.expose())) {
            return Ok(None);
        }

        self.seal_for(data, secret.expose()).map(Some)
    }

    pub(in crate::app) fn seal_for(
        &self,
        data: &AssociatedData<'_>,
        secret: &[u8],
    ) -> Result<Sealed, Failure> {
        let sealed = self.keyring.sealer().seal(data, secret);
        sealed.map(Sealed::new).map_err(|_| Failure::Internal("the random number generator failed"))
    }

    pub(super) fn open_for(
        &self,
        data: &AssociatedData<'_>,
        sealed: &Sealed,
    ) -> Result<Secret<Vec<u8>>, Failure> {
        let opened = self.keyring.sealer().open(data, sealed.as_bytes());
        opened.map_err(|_| {
            Failure::Internal("cannot decrypt a secret of a webhook or a hook with the key file")
        })
    }
}

/// A new secret in the format for receivers.
pub(in crate::app) fn show_secret(secret: &Secret<[u8; 32]>) -> Secret<String> {
    Secret::new(format!("whsec_{}", STANDARD.encode(secret.expose())))
}

/// Reads that format, with the lengths that Standard Webhooks allows.
fn parse_secret(text: &Secret<String>) -> Result<Secret<Vec<u8>>, Rejection> {
    let bytes = text
        .expose()
        .trim()
        .strip_prefix("whsec_")
        .and_then(|rest| STANDARD.decode(rest).ok())
        .map(Secret::new);
    let rule = "must be `whsec_` followed by 24 to 64 random bytes in base64";
    bytes
        .filter(|bytes| (24..=64).contains(&bytes.expose().len()))
        .ok_or_else(|| Rejection::invalid("secret", rule))
}

/// The signatures of an event, one for each secret.
fn signature(secrets: &[Secret<Vec<u8>>], id: &str, seconds: u64, body: &str) -> String {
    let signed = format!("{id}.{seconds}.{body}");
    let by = |secret: &Secret<Vec<u8>>| {
        let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret.expose()), signed.as_bytes());
        format!("v1,{}", STANDARD.encode(tag.as_ref()))
    };
    secrets.iter().map(by).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The test vector that libraries for receivers use.
    #[test]
    fn a_signature_is_that_of_the_specification() {
        const EXPECTED: &str = "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=";
        let known = Secret::new(STANDARD.decode("MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw").unwrap());
        let signed = |secrets: &[Secret<Vec<u8>>]| {
            signature(secrets, "msg_p5jXN8AQM9LWM0D4loKWxJek", 1_614_265_330, "{\"test\": 2432232314}")
        };
        assert_eq!(signed(std::slice::from_ref(&known)), EXPECTED);
        let both = signed(&[Secret::new(vec![7; 32]), known]);
        assert!(both.starts_with("v1,") && both.ends_with(&format!(" {EXPECTED}")), "{both}");
    }
}
