//! The codes of authenticator apps (RFC 6238), and the ways to give an app its secret.
//!
//! SHA-1, six digits and 30 seconds are the only parameters that all apps support. The weaknesses of SHA-1 do not
//! affect an HMAC.

use aws_lc_rs::hmac;
use conclave_cluster::LogTime;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use super::base32;
use crate::domain::ascii_digit;
use crate::domain::factor::TotpSecret;
use crate::secret::Secret;

const STEP_MS: u64 = 30_000;
const DIGITS: usize = 6;
const CODES: u32 = 1_000_000;

/// The 30-second step since 1970 that a code belongs to: the current one, the previous or the next, because clocks
/// differ and people need time to type.
pub fn step_of(secret: &TotpSecret, code: &str, now: LogTime) -> Option<u64> {
    let code = read(code)?;
    let step = now.0 / STEP_MS;
    let near = [step, step.saturating_sub(1), step.saturating_add(1)];
    near.into_iter().find(|step| code_of(secret, *step) == Some(code))
}

/// The code of a step (RFC 4226, section 5.3).
fn code_of(secret: &TotpSecret, step: u64) -> Option<u32> {
    let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, secret.as_bytes());
    let tag = hmac::sign(&key, &step.to_be_bytes());
    let mac: &[u8] = tag.as_ref();
    let offset = usize::from(mac.last()? & 0xf);
    let word = mac.get(offset..)?.first_chunk::<4>()?;
    Some((u32::from_be_bytes(*word) & 0x7fff_ffff) % CODES)
}

fn read(text: &str) -> Option<u32> {
    digits(text).filter(|digits| digits.len() == DIGITS)?.parse().ok()
}

/// Reads digits of any script, with or without spaces, and returns them in ASCII.
pub(super) fn digits(text: &str) -> Option<String> {
    let typed = text.chars().filter(|symbol| !symbol.is_whitespace());
    typed.map(ascii_digit).collect()
}

/// The secret in base32 and groups of four, for users who type it.
pub fn shown(secret: &TotpSecret) -> Secret<String> {
    base32::in_groups(&base32::encode(base32::STANDARD, secret.as_bytes()), ' ')
}

/// The secret as a URI for authenticator apps. They show its codes with the names of the issuer and of the user.
pub fn uri(secret: &TotpSecret, issuer: &str, login: &str) -> Secret<String> {
    // A colon ends the issuer, even if it is escaped.
    let [issuer, login] = [issuer, login].map(|name| escaped(&name.replace(':', " ")));
    let secret = base32::encode(base32::STANDARD, secret.as_bytes());
    Secret::new(format!(
        "otpauth://totp/{issuer}:{login}?secret={secret}&issuer={issuer}&algorithm=SHA1&digits=6&period=30"
    ))
}

/// Escapes all characters with a special meaning in a URI.
fn escaped(text: &str) -> String {
    const RESERVED: &AsciiSet =
        &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~').remove(b'@');
    utf8_percent_encode(text, RESERVED).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn secret() -> TotpSecret {
        TotpSecret::new(*b"12345678901234567890")
    }

    /// The examples of RFC 6238, appendix B, with the last six of their eight digits.
    const EXAMPLES: [(u64, &str); 6] = [
        (59, "287082"),
        (1_111_111_109, "081804"),
        (1_111_111_111, "050471"),
        (1_234_567_890, "005924"),
        (2_000_000_000, "279037"),
        (20_000_000_000, "353130"),
    ];

    #[test]
    fn codes_are_those_of_the_standard() {
        for (seconds, code) in EXAMPLES {
            assert_eq!(step_of(&secret(), code, LogTime(seconds * 1_000)), Some(seconds / 30), "{code}");
        }
    }

    #[test]
    fn a_code_is_good_in_its_half_minute_and_those_beside_it() {
        let at = |seconds: u64| step_of(&secret(), "005924", LogTime(seconds * 1_000));
        let step = 1_234_567_890 / 30;
        let begins = step * 30;
        for (seconds, found) in [
            (begins - 31, None),
            (begins - 30, Some(step)),
            (begins, Some(step)),
            (begins + 59, Some(step)),
            (begins + 60, None),
        ] {
            assert_eq!(at(seconds), found, "{seconds}");
        }
        assert_eq!(step_of(&secret(), "755224", LogTime(0)), Some(0), "time begins with a code");
    }

    #[test]
    fn codes_are_read_as_people_type_them() {
        for typed in ["005924", " 005 924\u{a0}", "٠٠٥٩٢٤", "۰۰۵۹۲۴", "००५९२४", "００５９２４"]
        {
            assert_eq!(read(typed), Some(5_924), "{typed}");
        }
        for wrong in ["", "5924", "0005924", "00592a", "-05924", "+05924", "½05924"] {
            assert_eq!(read(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn an_app_is_told_the_secret() {
        assert_eq!(shown(&secret()).expose(), "GEZD GNBV GY3T QOJQ GEZD GNBV GY3T QOJQ");
        assert_eq!(
            uri(&secret(), "Acme: Überall & mehr", "ann@example.com").expose(),
            "otpauth://totp/Acme%20%20%C3%9Cberall%20%26%20mehr:ann@example.com\
             ?secret=GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ&issuer=Acme%20%20%C3%9Cberall%20%26%20mehr\
             &algorithm=SHA1&digits=6&period=30"
        );
    }
}
