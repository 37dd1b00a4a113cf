//! Maps failures to HTTP problems: one table of status codes, without a default arm.
//!
//! The only file of this crate that knows the use cases: Rust allows `From` only in a crate of one of its two types.

use serde_json::json;
use warp::http::StatusCode;
use warp::http::header::{HeaderValue, WWW_AUTHENTICATE};

use crate::clock::{LogTime, rfc3339};
use crate::limit;
use crate::problem::Problem;
use conclave_backend::app::factors::{Challenge, Offer};
use conclave_backend::app::{Failure, Renewal};
use conclave_backend::auth::password::Password;
use conclave_backend::auth::policy::Breach;
use conclave_cluster::Unavailable;
use conclave_cluster::state::AsOfError;
use conclave_domain::federation::ProviderUrl;
use conclave_domain::openid::assurance::Assurance;
use conclave_domain::{Lifetime, Rejection};

impl From<Failure> for Problem {
    fn from(failure: Failure) -> Self {
        match failure {
            Failure::Rejected(rejection) => rejection.into(),
            Failure::Password(_) => Self::bad_request(
                "invalid_password",
                format!(
                    "A password must have 1 to {} characters and at most {} bytes.",
                    Password::MAX_CHARS,
                    Password::MAX_BYTES
                ),
            ),
            Failure::WeakPassword(breaches) => weak_password(&breaches),
            Failure::PasswordExpired { account } | Failure::DirectoryPasswordExpired(Renewal::Here(account)) => Self::forbidden(
                "password_expired",
                format!(
                    "The password is correct but has expired. Change it with POST /v1/accounts/{account}/password."
                ),
            )
            .with("account", account.as_str()),
            Failure::DirectoryPasswordExpired(Renewal::Elsewhere(url)) => directory_password_expired(url.as_ref()),
            Failure::FactorNeeded(challenge) => second_factor_required(&challenge),
            Failure::WrongCode => Self::bad_request(
                "wrong_code",
                "The code is wrong or has expired. If it came by SMS, use the latest one: it expires after 5 minutes or \
                 5 wrong codes. If it is from an authenticator app, check the device's clock.",
            )
            .with("field", "code"),
            Failure::SignInAgain => sign_in_again(
                "Bearer error=\"insufficient_user_authentication\", max_age=\"600\"",
                "This requires a sign-in within the last 10 minutes. Sign in again, and use the new token.",
            ),
            Failure::Unavailable(unavailable) => of_unavailable(unavailable),
            Failure::Busy { retry_after } => {
                let seconds = retry_after.as_secs().max(1);
                Self::unavailable("busy", "The cluster is overloaded. Nothing was changed.", seconds)
            }
            Failure::Limited(exceeded) => limit::exceeded(exceeded),
            Failure::Endangers(reason) => Self::conflict("would_endanger_cluster", reason),
            Failure::SwitchedOff { setting } => Self::forbidden(
                "switched_off",
                format!("An operator has disabled this ({setting}). Nothing was changed."),
            ),
            // Clients of these surfaces get the same error for every failed sign-in.
            Failure::Locked { .. } | Failure::Disabled | Failure::WorkloadRejected(_) => {
                Rejection::BadCredentials.into()
            }
            Failure::IssuerUnavailable(_) => Self::unavailable(
                "issuer_unavailable",
                "The keys of the token's issuer cannot be read. Try again later.",
                5,
            ),
            Failure::NothingGranted => {
                Self::bad_request("invalid_scope", "None of the requested scopes can be granted.")
            }
            Failure::Upgrading(waits_for) => Self::unavailable(
                "upgrading",
                format!("The cluster is being upgraded: {waits_for}. Nothing was changed."),
                5,
            ),
            Failure::KeyReused => Self::new(
                StatusCode::UNPROCESSABLE_ENTITY,
                "idempotency_key_reused",
                "The idempotency key was used for another request.",
            ),
            Failure::Revision(AsOfError::TooOld { oldest }) => {
                Self::new(StatusCode::GONE, "revision_gone", "That revision is no longer retained.")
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
                    "Records {first} to {last} of this audit log are lost on all nodes. Continue with \
                     after={last}, or with order=desc and after={first}."
                ),
            )
            .with("first", first)
            .with("last", last),
            Failure::ExpiryPending => Rejection::ExpiryPending.into(),
            Failure::Restoring => Rejection::Restoring.into(),
            Failure::SourceUnavailable => Self::unavailable(
                "password_source_unavailable",
                "The directory or identity provider that verifies this sign-in is unavailable. Try again later.",
                5,
            ),
            Failure::DeniedByHook(message) => denied_by_hook(&message),
            Failure::HookFailed => Self::unavailable("temporarily_unavailable", HOOK_FAILED, 1),
            Failure::DnsUnavailable => Self::unavailable("dns_unavailable", "The DNS did not respond. Try again later.", 5),
            Failure::SmsNotSent(_) => sms_not_sent(
                "request a new code in 30 seconds, or use another factor. Earlier SMS codes are no longer valid",
            ),
            Failure::NotReady => Self::unavailable("not_ready", "This node is still starting.", 1),
            Failure::Internal(reason) => {
                tracing::error!(reason, "a request failed");
                Self::internal()
            }
        }
    }
}

const HOOK_FAILED: &str =
    "A hook of this account could not decide the request. Nothing was changed. Try again.";

pub fn denied_by_hook(message: &str) -> Problem {
    let detail = if message.is_empty() { "A hook of this account has denied the request." } else { message };
    Problem::forbidden("denied_by_hook", detail.to_owned())
}

/// Not a 503: another node would call the same gateway.
pub fn sms_not_sent(detail: &str) -> Problem {
    Problem::new(StatusCode::FAILED_DEPENDENCY, "sms_not_sent", format!("The SMS was not sent: {detail}."))
}

fn sms_limit(code: &'static str, seconds: u64, is_of_account: bool) -> Problem {
    let limit = if is_of_account {
        "The account has reached its `daily_limit` of SMS"
    } else {
        "A user gets one SMS in 30 seconds, and 10 a day"
    };
    Problem::new(StatusCode::TOO_MANY_REQUESTS, code, format!("{limit}; retry in {seconds} s."))
        .retry_after(seconds)
        .with("retry_after", seconds)
}

/// The error that tells a client how to continue the sign-in with a second factor.
fn second_factor_required(challenge: &Challenge) -> Problem {
    let Challenge { account, flow, factors, .. } = challenge;
    let page = page_of(challenge, "sign-in");
    if challenge.must_enrol {
        let detail = no_factor(challenge, page.as_deref());
        return Problem::unauthenticated("second_factor_missing", detail).with("account", account.as_str());
    }
    let has_app = factors.iter().any(|offer| offer.kind == "totp");
    let needed = match page {
        _ if !has_app && factors.iter().any(|offer| offer.phone.is_some()) => format!(
            "an MFA factor. Send `flow` to POST /v1/accounts/{account}/sign-in/sms, and then with the code from the \
             SMS to POST /v1/accounts/{account}/sign-in/factor."
        ),
        Some(page) if !has_app => format!(
            "a passkey or a security key. Browsers use these only at the cluster's URL: sign in at {page}"
        ),
        Some(_) | None => format!(
            "an MFA factor. Send `flow` and a code to POST /v1/accounts/{account}/sign-in/factor, or `flow` to \
             POST /v1/accounts/{account}/sign-in/passkey/options."
        ),
    };
    let detail = format!("This user must also verify {needed}");
    let offer = |offer: &Offer| {
        let fields =
            [("id", offer.id.to_string()), ("kind", offer.kind.to_owned()), ("label", offer.label.clone())];
        fields
            .into_iter()
            .chain(offer.phone.clone().map(|phone| ("phone", phone)))
            .collect::<serde_json::Value>()
    };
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
fn no_factor(challenge: &Challenge, page: Option<&str>) -> String {
    if let Some(provider) = &challenge.required_provider {
        let place = page.map_or_else(|| ".".to_owned(), |page| format!(", from this page: {page}"));
        return format!(
            "This account requires MFA, and this user has it only at the identity provider {provider}. Sign in there{place}"
        );
    }

    let way = match page {
        Some(page) => format!("Sign in on this page to enroll: {page}"),
        None => "Users enroll on the hosted sign-in page, which is not available until an operator sets the \
            cluster's URL with `conclave openid base`."
            .to_owned(),
    };
    format!("This account requires MFA, and this user has no factor. {way}")
}

/// A failure of a request that cannot ask for a second factor. If the user needs one, the problem has the `code` that the
/// clients know, and names the page to open.
pub fn without_factors(failure: Failure, code: &'static str, page: &str) -> Problem {
    let Failure::FactorNeeded(challenge) = &failure else { return failure.into() };
    let page = page_of(challenge, page);
    if challenge.must_enrol {
        return Problem::unauthenticated(code, no_factor(challenge, page.as_deref()));
    }
    let place = page.unwrap_or_else(|| format!("POST /v1/accounts/{}/sign-in", challenge.account));
    let detail =
        format!("This user must complete MFA, which this endpoint does not support. Use instead: {place}");
    Problem::unauthenticated(code, detail)
}

/// A 401 with a challenge of RFC 9470, so that clients know that they need a new token.
fn sign_in_again(challenge: &'static str, detail: &str) -> Problem {
    Problem::unauthenticated(Rejection::ProofTooOld.code(), detail)
        .with_header(WWW_AUTHENTICATE, HeaderValue::from_static(challenge))
}

/// The same with the requirements of access policies, which the body repeats.
fn step_up_by_policy(code: &'static str, assurance: Assurance, max_age: Option<Lifetime>) -> Problem {
    let detail = format!("{} Sign in again, and use the new token.", describe_step_up(assurance, max_age));
    let mut problem = Problem::unauthenticated(code, detail);
    let mut parameters = vec![format!("Bearer error=\"{code}\"")];

    if assurance > Assurance::Password {
        parameters.push(format!("acr_values=\"{}\"", assurance.name()));
        problem = problem.with("acr_values", assurance.name());
    }
    if let Some(seconds) = max_age.map(Lifetime::seconds) {
        parameters.push(format!("max_age=\"{seconds}\""));
        problem = problem.with("max_age", seconds);
    }

    match HeaderValue::try_from(parameters.join(", ")) {
        Ok(challenge) => problem.with_header(WWW_AUTHENTICATE, challenge),
        Err(_) => problem,
    }
}

/// The sign-in that access policies require for administration, as a sentence.
pub fn describe_step_up(assurance: Assurance, max_age: Option<Lifetime>) -> String {
    let how = match assurance {
        Assurance::Password => "",
        Assurance::TwoFactors => " with MFA",
        Assurance::Passkey => " with a passkey",
    };
    let when = match max_age.map(|age| age.seconds() / 60) {
        Some(minutes @ ..120) => format!(" within the last {minutes} minutes"),
        Some(minutes) => format!(" within the last {} hours", minutes / 60),
        None => String::new(),
    };
    format!("For administration, an access policy requires a sign-in{how}{when}.")
}

/// The code of [`Rejection::DeniedByPolicy`].
pub const DENIED_BY_POLICY: &str = "denied_by_policy";

/// Adds the caller's address to a denial by a policy. Forward auth has named one already: that of its visitor.
pub(crate) fn name_address(problem: Problem, address: Option<std::net::IpAddr>) -> Problem {
    if problem.code() != DENIED_BY_POLICY || problem.detail().contains("IP address") {
        return problem;
    }

    let shown = address.map_or_else(|| "unknown, because a proxy hides it".to_owned(), |own| own.to_string());
    problem.with_sentence(&format!("Your IP address is {shown}."))
}

/// Whether an access policy is the cause of the problem.
pub fn is_by_policy(problem: &Problem) -> bool {
    problem.code() == DENIED_BY_POLICY
        || ["acr_values", "max_age"].iter().any(|name| problem.extra().contains_key(name))
}

/// Says where the rules for new passwords are set.
pub const PASSWORD_RULES: &str = "An administrator can change the password policy: `passwords` in PATCH /v1/accounts/{account}/settings, or in the user's directory.";

/// Lists all breaches, also in the detail, because some surfaces show nothing else.
fn directory_password_expired(url: Option<&ProviderUrl>) -> Problem {
    let problem = Problem::forbidden(
        "directory_password_expired",
        "The password is correct but has expired. Change it in your organization's directory.",
    );
    match url {
        Some(url) => problem.with("password_url", url.as_str()),
        None => problem,
    }
}

fn weak_password(breaches: &[Breach]) -> Problem {
    let sentences = breaches.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ");
    let each = |breach: &Breach| json!({"code": breach.code(), "message": breach.to_string()});
    Problem::bad_request("weak_password", format!("{sentences} {PASSWORD_RULES}"))
        .with("breaches", breaches.iter().map(each).collect::<Vec<_>>())
}

fn of_unavailable(unavailable: Unavailable) -> Problem {
    let problem = match unavailable {
        Unavailable::NoLeader | Unavailable::NotLeader { .. } => Problem::unavailable(
            "no_leader",
            "The cluster has no leader at the moment. Nothing was changed.",
            1,
        ),
        Unavailable::TooLong => Problem::too_large(conclave_cluster::Proposal::MAX_COMMAND_BYTES),
        Unavailable::Overloaded => {
            Problem::unavailable("busy", "The cluster is overloaded. Nothing was changed.", 1)
        }
        Unavailable::Stopping => {
            Problem::unavailable("stopping", "This node is stopping. Nothing was changed.", 1)
        }
        Unavailable::Timeout { outcome_unknown: false } => {
            Problem::unavailable("timeout", "The cluster did not respond in time. Nothing was changed.", 1)
        }
        Unavailable::Timeout { outcome_unknown: true } | Unavailable::Unreachable => Problem::unavailable(
            "outcome_unknown",
            "The cluster did not respond in time, and the outcome is unknown: check the result, or retry with the \
             same Idempotency-Key.",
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
                 tokens from their own sign-in, not those from `/api/v1`. `/v1` accepts a token from OpenID Connect (`/oidc`) only \
                 with the scope `conclave`, from a client with `api_access`.",
            ),
            Rejection::BadCredentials => Self::unauthenticated(code, "The credentials are wrong."),
            Rejection::BadRefreshToken => Self::unauthenticated(code, "The refresh token is unknown, expired or already used."),
            // Some rules describe the requirement in words instead of a permission.
            Rejection::Forbidden(needed) if needed.contains(' ') => {
                Self::forbidden(code, format!("This requires {}.", needed.trim_end_matches(',')))
            }
            Rejection::Forbidden(permission) => {
                Self::forbidden(code, format!("Missing permission: {permission}."))
                    .with("permission", permission)
            }
            Rejection::ProofTooOld => sign_in_again(
                "Bearer error=\"insufficient_user_authentication\", acr_values=\"aal2\", max_age=\"600\"",
                "This requires MFA within the last 10 minutes. Sign in again with MFA, and use the new token. If \
                 the password alone signs the user in, use a passkey, or send \"acr\":\"aal2\" with the password. \
                 A user who has MFA only at an identity provider must sign in there.",
            ),
            Rejection::StepUpByPolicy { assurance, max_age } => step_up_by_policy(code, assurance, max_age),
            Rejection::NotFound(_) => Self::not_found(said),
            Rejection::LinkExpired => {
                Self::new(StatusCode::GONE, code, "The link has expired or was already used. Request a new one.")
            }
            Rejection::NoMail => Self::conflict(
                code,
                "This cluster cannot send email yet. An operator sets the cluster's URL with `conclave openid \
                 base`, and the SMTP server with `conclave mail set`.",
            ),
            Rejection::AddressUnproven => Self::forbidden(
                code,
                "To change MFA factors, the user must first enter a code from an email. Send the user's email \
                 address to PUT /v1/accounts/{account}/users/me/email, and the code from the email to POST \
                 /v1/accounts/{account}/email/confirm, both with the same access token. Then try again within 5 \
                 minutes.",
            ),
            Rejection::AddressChanged { until } => Self::forbidden(
                code,
                "The user's email address was changed recently, possibly by someone else. Until `until`, \
                 enrolling a first MFA factor requires a sign-in with a passkey. The link in the email to the \
                 previous address reverts the change.",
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
            | Rejection::ClusterInUse
            | Rejection::NoSmsGateway
            | Rejection::ManagedElsewhere
        | Rejection::PlanChanged
            | Rejection::WouldLockOut(_)
            | Rejection::OrganizationLockOut(_)
            | Rejection::DomainTaken
            | Rejection::ThemeInUse(_)
            | Rejection::DomainNotVerified
            | Rejection::GroupCycle
            | Rejection::ResourceCycle
            | Rejection::ResourceHasChildren
            | Rejection::TooManyAncestors
            | Rejection::NetworkInUse(_) | Rejection::NetworkInCondition(_) | Rejection::AlreadyRequested | Rejection::AlreadyMember | Rejection::AlreadyDecided
            | Rejection::RevocationPending
            | Rejection::IdentityTaken
            | Rejection::LastCredential
            | Rejection::IdTaken => Self::conflict(code, said),
            Rejection::SlugTaken | Rejection::OrganizationSlugTaken => Self::conflict(code, said).with("field", "slug"),
            Rejection::SmsLimit { seconds, is_of_account } => sms_limit(code, seconds, is_of_account),
            Rejection::UrlAlreadySet(_) => Self::conflict(code, said).with("field", "organization.url"),
            Rejection::RegistrationClosed | Rejection::JoinToken(_) | Rejection::ProviderDenied(_) | Rejection::DeniedByPolicy(_) => Self::forbidden(code, said),
            Rejection::PreconditionFailed { resource, actual, .. } => {
                Self::precondition_failed(said).with("resource", resource).with("revision", actual)
            }
            Rejection::LimitReached { limit, .. } => {
                Self::new(StatusCode::UNPROCESSABLE_ENTITY, code, said).with("limit", limit)
            }
            Rejection::Restoring => Self::unavailable(code, "An account is being restored from a backup. Try again later.", 10),
            Rejection::ExpiryPending => Self::unavailable(code, "An end date or a revocation is being applied. Try again in a few seconds.", 1),
            Rejection::DirectoryStale => Self::unavailable(code, "The user's directory has not been synced for too long. Try again later, or sign in again.", 60),
            Rejection::UnknownCommand => {
                Self::new(StatusCode::NOT_IMPLEMENTED, code, "Not every node of the cluster supports this yet.")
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
            let offer = |kind: &&'static str| Offer { id, kind, label: String::new(), phone: None };
            let challenge = Challenge {
                account: AccountId::parse("123456789012").unwrap(),
                flow: "flow".to_owned(),
                factors: kinds.iter().map(offer).collect(),
                must_enrol: kinds.is_empty(),
                required_provider: None,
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
            ("a user who is not the root user", "This requires a user who is not the root user.", None),
        ] {
            let problem = Problem::from(Rejection::Forbidden(needed.to_owned()));
            assert_eq!((problem.detail(), problem.extra().get("permission")), (said, permission));
        }
    }

    #[test]
    fn a_request_that_waits_for_an_expiry_learns_the_cause() {
        let problem = Problem::from(Failure::from(Rejection::ExpiryPending));
        assert_eq!(problem.code(), "busy");
        assert!(problem.detail().contains("end date"), "{}", problem.detail());
    }

    #[test]
    fn a_refusal_is_a_sentence_in_which_names_are_as_written() {
        let said = |rejection| Problem::from(rejection).detail().to_owned();
        assert_eq!(said(Rejection::NameTaken), "The name is taken.");
        assert_eq!(said(Rejection::invalid("color", "it has six digits")), "color: it has six digits.");
    }
}
