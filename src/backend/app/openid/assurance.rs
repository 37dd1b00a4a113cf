//! How certain the identity of a user is: the levels in tokens, and the levels that applications request.

use serde_json::Value;

use crate::domain::factor::{self, FactorKind, Passkey};
pub use crate::domain::openid::assurance::Assurance;
use crate::domain::openid::session::Factor;
use crate::domain::{AccountId, Principal, Read, Rejection};

/// The highest level that the principal can reach with its factors.
pub(super) fn within_reach(
    rows: &dyn Read,
    account: AccountId,
    principal: Principal,
) -> Result<Assurance, Rejection> {
    let Principal::User(user) = principal else { return Ok(Assurance::Password) };
    let level = |factor: &factor::Factor| match factor.kind {
        FactorKind::Passkey(Passkey { is_security_key: false, .. }) => Assurance::Passkey,
        FactorKind::Passkey(_) | FactorKind::Totp(_) | FactorKind::Sms(_) => Assurance::TwoFactors,
        FactorKind::RecoveryCodes(_) => Assurance::Password,
    };
    let best = factor::usable(rows, account, user)?.iter().map(level).max();
    Ok(best.unwrap_or(Assurance::Password))
}

/// The lowest level that satisfies a request: from its essential `acr`, or otherwise from its `acr_values`.
pub(super) fn asked(acr_values: Option<&str>, claims: Option<&str>) -> Option<Assurance> {
    let claims: Value = claims.and_then(|text| serde_json::from_str(text).ok()).unwrap_or_default();
    let essential = list_essential(&claims).into_iter().filter_map(Assurance::named).min();
    let voluntary = acr_values.unwrap_or_default().split(' ');
    essential.or_else(|| voluntary.filter_map(Assurance::named).min())
}

/// The values of an essential `acr` in the parameter `claims`.
pub(super) fn list_essential(claims: &Value) -> Vec<&str> {
    let acr = claims.pointer("/id_token/acr").filter(|acr| acr.get("essential") == Some(&Value::Bool(true)));
    let several = acr.and_then(|acr| acr.get("values")?.as_array()).into_iter().flatten();
    several.chain(acr.and_then(|acr| acr.get("value"))).filter_map(Value::as_str).collect()
}

/// The factors that were used, by the names of RFC 8176.
pub(in crate::app) fn methods(shown: &[Factor]) -> Vec<String> {
    let name = |factor: &Factor| match factor {
        Factor::Password => "pwd",
        Factor::Totp | Factor::RecoveryCode | Factor::MailCode => "otp",
        Factor::Passkey | Factor::SecurityKey => "pop",
        Factor::Sms => "sms",
        Factor::Provider => "fed",
        Factor::ProviderMfa | Factor::UndatedProviderMfa => "mfa",
    };
    let more: &[&str] = match Assurance::of(shown) {
        Assurance::Password => &[],
        Assurance::TwoFactors => &["mfa"],
        Assurance::Passkey => &["user", "mfa"],
    };
    let mut names: Vec<&str> = shown.iter().map(name).chain(more.iter().copied()).collect();
    // A code of an app may follow a code from a mail.
    names.dedup();
    names.into_iter().map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tokens_say_how_sure_it_is_who_the_user_is() {
        for (shown, level, names) in [
            (vec![Factor::Password], "aal1", "pwd"),
            (vec![Factor::Password, Factor::Totp], "aal2", "pwd otp mfa"),
            (vec![Factor::Password, Factor::RecoveryCode], "aal2", "pwd otp mfa"),
            (vec![Factor::Password, Factor::SecurityKey], "aal2", "pwd pop mfa"),
            (vec![Factor::Password, Factor::Passkey], "phr", "pwd pop user mfa"),
            (vec![Factor::Passkey], "phr", "pop user mfa"),
            (vec![Factor::MailCode], "aal1", "otp"),
            (vec![Factor::MailCode, Factor::Totp], "aal2", "otp mfa"),
            (vec![Factor::Provider], "aal1", "fed"),
            (vec![Factor::Provider, Factor::ProviderMfa], "aal2", "fed mfa"),
            (vec![Factor::Provider, Factor::Totp], "aal2", "fed otp mfa"),
        ] {
            assert_eq!((Assurance::of(&shown).name(), methods(&shown).join(" ")), (level, names.to_owned()));
        }
    }

    #[test]
    fn applications_ask_for_the_least_that_they_take() {
        let essential = r#"{"id_token": {"acr": {"essential": true, "values": ["phr", "aal2"]}}}"#;
        for (acr_values, claims, least) in [
            (None, None, None),
            (Some("urn:other"), None, None),
            (Some("phr aal2"), None, Some(Assurance::TwoFactors)),
            (Some("aal1"), Some(essential), Some(Assurance::TwoFactors)),
            (
                None,
                Some(r#"{"id_token": {"acr": {"essential": true, "value": "phr"}}}"#),
                Some(Assurance::Passkey),
            ),
            (None, Some(r#"{"id_token": {"acr": {"value": "phr"}}}"#), None),
            (None, Some("no JSON"), None),
        ] {
            assert_eq!(asked(acr_values, claims), least, "{acr_values:?} {claims:?}");
        }
    }
}
