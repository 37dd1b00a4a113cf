//! Passwords and second factors. Since version 8, a credential holds two JSON texts; before, its parts were members.

use serde::Deserialize;

use super::{Settings, lenient_flag, or_default};
use crate::hash::{self, Argon2, Argon2Kind, Prf, Unsupported};
use crate::output::Output;
use crate::{Carried, Error, NoPassword, Options, Password, Secret, User, text};

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Credential {
    r#type: Option<String>,
    secret_data: Option<String>,
    #[serde(rename = "credentialData")]
    parameters: Option<String>,
    /// A password as plain text, in files that people write.
    value: Option<String>,
    #[serde(deserialize_with = "lenient_flag")]
    temporary: Option<bool>,
    hashed_salted_value: Option<String>,
    salt: Option<String>,
    algorithm: Option<String>,
    hash_iterations: Option<i64>,
    digits: Option<i64>,
    period: Option<i64>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct SecretData {
    value: Option<String>,
    salt: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Parameters {
    algorithm: Option<String>,
    hash_iterations: Option<i64>,
    #[serde(rename = "additionalParameters", deserialize_with = "or_default")]
    additional: Settings,
    sub_type: Option<String>,
    digits: Option<i64>,
    period: Option<i64>,
    secret_encoding: Option<String>,
}

const TOTP_BYTES: usize = 20;

/// Adds the first password and all authenticator apps that work here.
pub(super) fn add(
    user: &mut User,
    login: &str,
    credentials: &[Credential],
    must_change: bool,
    out: &mut Output<'_>,
) -> Result<(), Error> {
    for credential in credentials.iter().filter(|one| one.is_factor()) {
        match credential.r#type.as_deref().unwrap_or_default() {
            "otp" | "totp" => match credential.totp() {
                Some(secret) => user.totp_secrets.push(secret),
                None => out.factor_left_out(user)?,
            },
            _ => out.factor_left_out(user)?,
        }
    }
    let Some(credential) = credentials.iter().find(|one| one.r#type.as_deref() == Some("password")) else {
        return Ok(());
    };
    if must_change || credential.temporary == Some(true) {
        let detail = "The user is imported without a password, because Keycloak requires a new one.";
        return out.warn(user.position, "password_left_out", login, detail);
    }
    match credential.password(out.options) {
        Ok(password) => user.password = Some(password),
        Err(why) => out.item(crate::Item::Problem(why.problem(user.position, &text::shorten(login))))?,
    }
    Ok(())
}

/// For a user whose record has the member `credentials`. `is_elsewhere` if a password would not be among them.
pub(super) fn find_carried(
    credentials: &[Credential],
    required_actions: &[String],
    is_elsewhere: bool,
    options: &Options,
) -> Carried {
    let must_change = required_actions.iter().any(|action| action == "UPDATE_PASSWORD");
    let password = match credentials.iter().find(|one| one.r#type.as_deref() == Some("password")) {
        found if must_change || found.is_some_and(|one| one.temporary == Some(true)) => NoPassword::Revoked,
        Some(one) if !one.is_masked() => NoPassword::of_result(&one.password(options)),
        None if !is_elsewhere => NoPassword::Absent,
        Some(_) | None => NoPassword::Unstated,
    };

    let mut apps = credentials.iter().filter(|one| matches!(one.r#type.as_deref(), Some("otp" | "totp")));
    Carried { password, apps: !apps.any(Credential::is_masked), ..Carried::default() }
}

impl Credential {
    /// Recovery codes only stand in for another factor.
    pub(super) fn is_factor(&self) -> bool {
        let kind = self.r#type.as_deref().unwrap_or_default();
        !matches!(kind, "" | "password" | "password-history" | "kerberos" | "recovery-authn-codes")
    }

    /// Keycloak's API lists credentials without their secrets.
    fn is_masked(&self) -> bool {
        let secret = self.parts().and_then(|(secret, _)| secret.value).or_else(|| self.value.clone());
        secret.is_none_or(|text| text.is_empty() || hash::is_mask(&text))
    }

    fn parts(&self) -> Option<(SecretData, Parameters)> {
        if let Some(secret) = &self.secret_data {
            let parameters = serde_json::from_str(self.parameters.as_deref()?).ok()?;
            return Some((serde_json::from_str(secret).ok()?, parameters));
        }
        let parameters = Parameters {
            algorithm: self.algorithm.clone(),
            hash_iterations: self.hash_iterations,
            digits: self.digits,
            period: self.period,
            ..Parameters::default()
        };
        Some((SecretData { value: self.hashed_salted_value.clone(), salt: self.salt.clone() }, parameters))
    }

    fn password(&self, options: &Options) -> Result<Password, Unsupported> {
        const MALFORMED: Unsupported = Unsupported::Malformed("password");
        if let (Some(plain), None) = (&self.value, &self.secret_data) {
            let is_placeholder = plain.contains("${") && plain.contains('}');
            return if is_placeholder { Err(Unsupported::Placeholder) } else { hash::plain(plain, options) };
        }
        let (secret, parameters) = self.parts().ok_or(MALFORMED)?;
        let value = secret.value.ok_or(MALFORMED)?;
        let decoded = || {
            let iterations = u32::try_from(parameters.hash_iterations?).ok()?;
            Some((iterations, text::base64(secret.salt.as_deref()?)?, text::base64(&value)?))
        };
        let prf = match parameters.algorithm.as_deref().unwrap_or_default() {
            // Version 1 named no other algorithm.
            "pbkdf2" | "" => Prf::Sha1,
            "pbkdf2-sha256" => Prf::Sha256,
            "pbkdf2-sha512" => Prf::Sha512,
            "argon2" => {
                let parts = decoded().and_then(|decoded| argon2(&parameters.additional, decoded));
                return hash::argon2(parts.ok_or(Unsupported::Malformed("Argon2"))?);
            }
            // Extensions, such as the one for bcrypt, store a hash that names its algorithm.
            _ if value.starts_with('$') => return hash::parse_hash(&value, options),
            _ => return Err(Unsupported::Unknown),
        };
        let (iterations, salt, output) = decoded().ok_or(Unsupported::Malformed("PBKDF2"))?;
        hash::pbkdf2(prf, iterations, &salt, &output)
    }

    /// The key is the text of `value` itself, unless the credential names an encoding.
    fn totp(&self) -> Option<Secret> {
        let (secret, parameters) = self.parts()?;
        let is_usual = parameters.sub_type.as_deref().is_none_or(|kind| kind == "totp")
            && parameters.algorithm.as_deref() == Some("HmacSHA1")
            && (parameters.digits, parameters.period) == (Some(6), Some(30));
        let key = match parameters.secret_encoding.as_deref() {
            None => secret.value?.into_bytes(),
            Some("BASE32") => base32(&secret.value?)?,
            Some(_) => return None,
        };
        (is_usual && key.len() == TOTP_BYTES).then_some(Secret(key))
    }
}

fn argon2(settings: &Settings, (passes, salt, output): (u32, Vec<u8>, Vec<u8>)) -> Option<Argon2> {
    let number = |name| u32::try_from(settings.number(name)?).ok();
    let kind = match settings.first("type")? {
        "id" => Argon2Kind::Id,
        "i" => Argon2Kind::I,
        "d" => Argon2Kind::D,
        _ => return None,
    };
    let version = match settings.first("version")? {
        "1.3" => 19,
        "1.0" => 16,
        _ => return None,
    };
    let (memory_kib, lanes) = (number("memory")?, number("parallelism")?);
    Some(Argon2 { kind, version, memory_kib, passes, lanes, salt, output: Secret(output) })
}

/// RFC 4648, section 6.
fn base32(text: &str) -> Option<Vec<u8>> {
    let (mut bytes, mut bits, mut count) = (Vec::new(), 0_u32, 0);
    for letter in text.trim_end_matches('=').bytes() {
        let value = match letter.to_ascii_uppercase() {
            letter @ b'A'..=b'Z' => letter - b'A',
            digit @ b'2'..=b'7' => digit - b'2' + 26,
            _ => return None,
        };
        (bits, count) = ((bits << 5 | u32::from(value)) & 0xffff, count + 5);
        if count >= 8 {
            count -= 8;
            bytes.push(u8::try_from(bits >> count & 0xff).ok()?);
        }
    }
    Some(bytes)
}
