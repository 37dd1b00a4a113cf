//! Maps failures to HTTP problems: one table of status codes, without a default arm.
//!
//! The only file of this crate that knows the use cases: Rust allows `From` only in a crate of one of its two types.

use serde_json::json;
use warp::http::StatusCode;
use warp::http::header::{HeaderValue, WWW_AUTHENTICATE};

use crate::clock::{LogTime, rfc3339};
use crate::limit;
use crate::problem::Problem;
use conclave_backend::app::Failure;
use conclave_backend::app::factors::{Challenge, Offer};
use conclave_backend::auth::password::Password;
use conclave_backend::auth::policy::Breach;
use conclave_cluster::Unavailable;
use conclave_cluster::state::AsOfError;
use conclave_domain::Rejection;

impl From<Failure> for Problem {
    fn from(failure: Failure) -> Self {
        match failure {
            Failure::Rejected(rejection) => rejection.into(),
            Failure::Password(_) => Self::bad_request(
                "invalid_password",
                format!(
                    "A password has 1 to {} characters, at most {} bytes.",
                    Password::MAX_CHARS,
                    Password::MAX_BYTES
                ),
            ),
            Failure::WeakPassword(breaches) => weak_password(&breaches),
            Failure::PasswordExpired { account } => Self::forbidden(
                "password_expired",
                format!(
                    "The password is right, and too old to sign in with. Change it by POST \
                     /v1/accounts/{account}/password."
                ),
            )
            .with("account", account.as_str()),
            Failure::FactorNeeded(challenge) => second_factor_required(&challenge),
            Failure::WrongCode => Self::bad_request(
                "wrong_code",
                "The code is wrong. Send the one that the app shows now; if that is wrong too, check the clock of the device.",
            )
            .with("field", "code"),
            Failure::SignInAgain => sign_in_again(
                "Bearer error=\"insufficient_user_authentication\", max_age=\"600\"",
                "Authenticator apps and passkeys must be added within 10 minutes of a sign-in. Sign in again, and use the new \
                 token.",
            ),
            Failure::Unavailable(unavailable) => of_unavailable(unavailable),
            Failure::Busy { retry_after } => {
                let seconds = retry_after.as_secs().max(1);
                Self::unavailable("busy", "Too much is waiting already. Nothing was done.", seconds)
            }
            Failure::Limited(exceeded) => limit::exceeded(exceeded),
            Failure::Endangers(reason) => Self::conflict("would_endanger_cluster", reason),
            Failure::SwitchedOff { setting } => Self::forbidden(
                "switched_off",
                format!("An operator has switched this off ({setting}). Nothing was done."),
            ),
            // Clients of these surfaces get the same error for every failed sign-in.
            Failure::Locked { .. } | Failure::Disabled => Rejection::BadCredentials.into(),
            Failure::NothingGranted => {
                Self::bad_request("invalid_scope", "Nothing of what is asked for can be given.")
            }
            Failure::Upgrading(waits_for) => Self::unavailable(
                "upgrading",
                format!("The cluster is being upgraded: {waits_for}. Nothing was done."),
                5,
            ),
            Failure::KeyReused => Self::new(
                StatusCode::UNPROCESSABLE_ENTITY,
                "idempotency_key_reused",
                "The idempotency key was used for another request.",
            ),
            Failure::Revision(AsOfError::TooOld { oldest }) => {
                Self::new(StatusCode::GONE, "revision_gone", "The rows of that revision are no longer kept.")
                    .with("oldest_revision", oldest)
            }
            Failure::Revision(AsOfError::NotYet { newest }) => {
                Self::bad_request("revision_ahead", "There is no such revision yet.")
                    .with("newest_revision", newest)
            }
            Failure::RecordsLost { first, last } => Self::new(
                StatusCode::GONE,
                "records_lost",
                format!(
                    "Records {first} to {last} of this audit log are on no node any more. Read on with \
                     after={last}, or with order=desc and after={first}."
                ),
            )
            .with("first", first)
            .with("last", last),
            Failure::Restoring => Rejection::Restoring.into(),
            Failure::NotReady => Self::unavailable("not_ready", "This node is still starting.", 1),
            Failure::Internal(reason) => {
                tracing::error!(reason, "a request failed");
                Self::internal()
            }
        }
    }
}

/// The error that tells a client how to continue the sign-in with a second factor.
fn second_factor_required(challenge: &Challenge) -> Problem {
    let Challenge { account, flow, factors, .. } = challenge;
    let page = page_of(challenge, "sign-in");
    if challenge.must_enrol {
        let detail = no_factor(page.as_deref());
        return Problem::unauthenticated("second_factor_missing", detail).with("account", account.as_str());
    }
    let has_app = factors.iter().any(|offer| offer.kind == "totp");
    let needed = match page {
        Some(page) if !has_app => format!(
            "a passkey or a security key. Browsers use these only at the address of this cluster: \
             sign in on {page}"
        ),
        Some(_) | None => format!(
            "a second factor. Send `flow` and a code to POST /v1/accounts/{account}/sign-in/factor, or `flow` to POST \
             /v1/accounts/{account}/sign-in/passkey/options."
        ),
    };
    let detail = format!("This user also needs {needed}");
    let offer = |offer: &Offer| json!({"id": offer.id.to_string(), "kind": offer.kind, "label": offer.label});
    Problem::unauthenticated("second_factor_required", detail)
        .with("account", account.as_str())
        .with("flow", flow.as_str())
        .with("factors", factors.iter().map(offer).collect::<Vec<_>>())
}

/// The URL of a page of the account, if the cluster has an address.
fn page_of(challenge: &Challenge, name: &str) -> Option<String> {
    let Challenge { account, base, .. } = challenge;
    base.as_ref().map(|base| format!("{}/oidc/{account}/{name}", base.address))
}

/// Users cannot add their first second factor through the API: a caller with only the password may be a thief, and the
/// page shows the user what happens.
fn no_factor(page: Option<&str>) -> String {
    let way = match page {
        Some(page) => format!("Sign in on this page to add one: {page}"),
        None => "Users add one on the sign-in page, which this cluster does not show yet: an operator sets the address of \
                 the cluster with `conclave openid base`."
            .to_owned(),
    };
    format!("This account demands a second factor, and this user has none. {way}")
}

/// A failure of a request that cannot ask for a second factor. If the user needs one, the problem has the `code` that the
/// clients know, and names the page to open.
pub fn without_factors(failure: Failure, code: &'static str, page: &str) -> Problem {
    let Failure::FactorNeeded(challenge) = &failure else { return failure.into() };
    let page = page_of(challenge, page);
    if challenge.must_enrol {
        return Problem::unauthenticated(code, no_factor(page.as_deref()));
    }
    let place = page.unwrap_or_else(|| format!("POST /v1/accounts/{}/sign-in", challenge.account));
    let detail =
        format!("This user needs a second factor, which this request cannot ask for. Use instead: {place}");
    Problem::unauthenticated(code, detail)
}

/// A 401 with a challenge of RFC 9470, so that clients know that they need a new token.
fn sign_in_again(challenge: &'static str, detail: &str) -> Problem {
    Problem::unauthenticated(Rejection::ProofTooOld.code(), detail)
        .with_header(WWW_AUTHENTICATE, HeaderValue::from_static(challenge))
}

/// Says where the rules for new passwords are set.
pub const PASSWORD_RULES: &str =
    "An administrator can change these rules: `passwords` in PATCH /v1/accounts/{account}/settings.";

/// Lists all breaches, also in the detail, because some surfaces show nothing else.
fn weak_password(breaches: &[Breach]) -> Problem {
    let sentences = breaches.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ");
    let each = |breach: &Breach| json!({"code": breach.code(), "message": breach.to_string()});
    Problem::bad_request("weak_password", format!("{sentences} {PASSWORD_RULES}"))
        .with("breaches", breaches.iter().map(each).collect::<Vec<_>>())
}

fn of_unavailable(unavailable: Unavailable) -> Problem {
    let problem = match unavailable {
        Unavailable::NoLeader | Unavailable::NotLeader { .. } => {
            Problem::unavailable("no_leader", "The cluster has no leader at the moment. Nothing was done.", 1)
        }
        Unavailable::TooLong => Problem::too_large(conclave_cluster::Proposal::MAX_COMMAND_BYTES),
        Unavailable::Overloaded => {
            Problem::unavailable("busy", "Too much is waiting already. Nothing was done.", 1)
        }
        Unavailable::Stopping => {
            Problem::unavailable("stopping", "This node is stopping. Nothing was done.", 1)
        }
        Unavailable::Timeout { outcome_unknown: false } => {
            Problem::unavailable("timeout", "The cluster did not answer in time. Nothing was done.", 1)
        }
        Unavailable::Timeout { outcome_unknown: true } | Unavailable::Unreachable => Problem::unavailable(
            "outcome_unknown",
            "The cluster did not answer in time. Whether it was done is not known: ask, or retry with the same \
             Idempotency-Key.",
            1,
        ),
    };
    problem.with("outcome_unknown", unavailable.is_outcome_unknown())
}

impl From<Rejection> for Problem {
    fn from(rejection: Rejection) -> Self {
        let rejection = rejection.reworded();
        let code = rejection.code();
        let said = sentence(&rejection);
        match rejection {
            Rejection::Invalid { field, .. } => Self::bad_request(code, said).with("field", field),
            Rejection::Misplaced(_) => Self::bad_request(code, said),
            Rejection::Unauthenticated => Self::unauthenticated(
                "invalid_token",
                "The access token is invalid, expired or revoked, or it is for another API. `/v1` and `/iam/v1` accept \
                 tokens from their own sign-in, not those from OpenID Connect (`/oidc`) or `/api/v1`.",
            ),
            Rejection::BadCredentials => Self::unauthenticated(code, "The credentials are wrong."),
            Rejection::BadRefreshToken => {
                Self::unauthenticated(code, "The refresh token is unknown, expired or already used.")
            }
            // Some rules describe the requirement in words instead of a permission.
            Rejection::Forbidden(needed) if needed.contains(' ') => {
                Self::forbidden(code, format!("This needs {}.", needed.trim_end_matches(',')))
            }
            Rejection::Forbidden(permission) => {
                Self::forbidden(code, format!("Missing permission: {permission}."))
                    .with("permission", permission)
            }
            Rejection::ProofTooOld => sign_in_again(
                "Bearer error=\"insufficient_user_authentication\", acr_values=\"aal2\", max_age=\"600\"",
                "This needs a sign-in with a second factor, 10 minutes ago at most. Sign in again with it, and use the new token. \
                 If the password alone signs the user in, use a passkey, or send \"acr\":\"aal2\" with the password.",
            ),
            Rejection::NotFound(_) => Self::not_found(said),
            Rejection::LinkExpired => {
                Self::new(StatusCode::GONE, code, "The link was used, or is too old. Ask for a new one.")
            }
            Rejection::NoMail => Self::conflict(
                code,
                "This cluster sends no links yet. An operator sets the address of the cluster with `conclave openid base`, \
                 and the mail server with `conclave mail set`.",
            ),
            Rejection::AddressUnproven => Self::forbidden(
                code,
                "To change second factors, the user has to enter a code from a mail first. Send the user's e-mail address to PUT \
                 /v1/accounts/{account}/users/me/email, and the code from the mail to POST /v1/accounts/{account}/email/confirm, \
                 both with the same access token. Then try again within 5 minutes.",
            ),
            Rejection::AddressChanged { until } => Self::forbidden(
                code,
                "The user's e-mail address was changed recently, and somebody else may have done that. Until `until`, a first \
                 second factor takes a sign-in with a passkey. The link in the mail to the former address gives it back.",
            )
            .with("until", rfc3339(LogTime(until.0))),
            Rejection::AccountIdTaken
            | Rejection::EmailTaken
            | Rejection::NameTaken
            | Rejection::RoleExists
            | Rejection::KeyTaken
            | Rejection::RecoveryIssued
            | Rejection::NotKeyBacked
            | Rejection::NodeRemoved
            | Rejection::IdTaken => Self::conflict(code, said),
            Rejection::RegistrationClosed | Rejection::JoinToken(_) => Self::forbidden(code, said),
            Rejection::PreconditionFailed { resource, actual, .. } => {
                Self::precondition_failed(said).with("resource", resource).with("revision", actual)
            }
            Rejection::LimitReached { limit, .. } => {
                Self::new(StatusCode::UNPROCESSABLE_ENTITY, code, said).with("limit", limit)
            }
            Rejection::Restoring => Self::unavailable(code, "An account is being restored from a backup. Try again later.", 10),
            Rejection::UnknownCommand => {
                Self::new(StatusCode::NOT_IMPLEMENTED, code, "Not every node of the cluster knows this yet.")
            }
            Rejection::Damaged => {
                tracing::error!("a stored row does not decode");
                Self::internal()
            }
        }
    }
}

/// The message of a rejection as a sentence. A message that begins with the name of a field or resource stays unchanged.
fn sentence(rejection: &Rejection) -> String {
    let said = format!("{rejection}.");
    if matches!(rejection, Rejection::Invalid { .. } | Rejection::PreconditionFailed { .. }) {
        return said;
    }
    let mut letters = said.chars();
    letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use conclave_domain::openid::Base;
    use conclave_domain::{AccountId, FactorId, Label};

    #[test]
    fn whoever_needs_a_second_factor_is_told_where_to_show_or_get_one() {
        let address = Label::parse("https://id.example.com").unwrap();
        let page = "https://id.example.com/oidc/123456789012/sign-in";
        for (kinds, has_pages, said) in [
            (&["totp", "passkey"][..], true, "/sign-in/passkey/options."),
            (&["totp"], false, "/sign-in/passkey/options."),
            (&["passkey", "recovery_codes"], true, page),
            (&[], true, page),
            (&[], false, "`conclave openid base`."),
        ] {
            let id = FactorId::new(uuid::Uuid::from_u128(1));
            let offer = |kind: &&'static str| Offer { id, kind, label: String::new() };
            let challenge = Challenge {
                account: AccountId::parse("123456789012").unwrap(),
                flow: "flow".to_owned(),
                factors: kinds.iter().map(offer).collect(),
                must_enrol: kinds.is_empty(),
                base: has_pages.then(|| Base::new(address.clone())),
            };
            let problem = Problem::from(Failure::FactorNeeded(Box::new(challenge)));
            assert!(problem.detail().ends_with(said), "{kinds:?}: {}", problem.detail());
        }
    }

    #[test]
    fn only_a_permission_is_called_one() {
        for (needed, said, permission) in [
            ("iam:users:write", "Missing permission: iam:users:write.", Some(&json!("iam:users:write"))),
            ("a user who is not the root user", "This needs a user who is not the root user.", None),
        ] {
            let problem = Problem::from(Rejection::Forbidden(needed.to_owned()));
            assert_eq!((problem.detail(), problem.extra().get("permission")), (said, permission));
        }
    }

    #[test]
    fn a_refusal_is_a_sentence_in_which_names_are_as_written() {
        let said = |rejection| Problem::from(rejection).detail().to_owned();
        assert_eq!(said(Rejection::NameTaken), "The name is taken.");
        assert_eq!(said(Rejection::invalid("color", "it has six digits")), "color: it has six digits.");
    }
}
