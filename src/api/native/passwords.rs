//! Checks the strength of a password, and changes a password without a token.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::{Api, Call, Operation, PASSWORDS, route};
use crate::access::Anonymous;
use crate::app::passwords::{WantedPassword, names_of, password_policy};
use crate::app::sign_in::RefreshStyle;
use crate::app::{Caller, Failure};
use crate::auth::guesses::strength;
use crate::auth::password::Password;
use crate::auth::policy::Breach;
use crate::domain::policy::{CharacterClasses, PasswordPolicy};
use crate::domain::settings::PasswordRule;
use crate::domain::{AccountId, Lifetime, Principal, user};
use crate::fields::PasswordText;
use crate::handler::{Json, NoContent, Shown};
use crate::http::failures::without_factors;
use crate::http::json::or_default;
use crate::http::problem::Problem;
use crate::signed::Signed;
use conclave_cluster::state::View;

pub(super) fn operations() -> Vec<Operation> {
    let passwords = json!({
        "login": "dev@example.com",
        "current_password": "super_secure_password",
        "new_password": "KettleOnShelf9",
    });
    let question = json!({"password": "super_secure_password", "names": ["dev@example.com"]});
    vec![
        route!(POST "/v1/accounts/{account}/password" => change, account)
            .write(
                "changePassword",
                "Changes a password without a token, and ends all sessions of the user",
            )
            .about(
                "For users whose password has expired, so that they cannot sign in. Limits, errors and audit \
                 records are those of a sign-in. Users with MFA get `second_factor_required`: they change the \
                 password when they are signed in, or on the page that the error names.",
            )
            .example(passwords)
            .refuses(&[401, 412]),
        route!(POST "/v1/accounts/{account}/password-strength" => judge)
            .read("judgePassword", "Rates the strength of a password, and lists the policy rules that it violates")
            .about("The password is not stored, and not compared with earlier ones.")
            .example(question),
    ]
}

/// A password change without a token.
#[derive(Deserialize, ToSchema)]
#[schema(as = PasswordChange)]
#[serde(deny_unknown_fields)]
struct Change {
    /// The username or email address.
    login: String,
    /// The password that the user has now. A wrong one counts as a failed sign-in.
    current_password: PasswordText,
    /// The new password, which must satisfy the password policy.
    new_password: PasswordText,
}

async fn change(
    _: Anonymous,
    api: &Api,
    call: &Call,
    account: &str,
    body: Json<'_, Change>,
) -> Result<NoContent, Problem> {
    let body = body.parse()?;
    let current = Password::parse(body.current_password).map_err(Failure::from)?;
    let new = WantedPassword::parse(body.new_password.into(), PASSWORDS)?;
    let request = call.request(account, "")?;
    let Ok(account) = AccountId::parse(account) else {
        return Err(refused(api.app.sign_in_nobody(current, &request).await));
    };

    let terms = api.app.native_terms(RefreshStyle::Rotating);
    let changed = api.app.replace_password(account, body.login, current, new, terms, &request).await;
    // Without pages, the flow continues at `/sign-in/factor`.
    let has_pages = api.app.openid_address().is_some();
    let refusal = |failure| {
        if has_pages {
            without_factors(failure, "second_factor_required", "password")
        } else {
            failure.into()
        }
    };
    let done = changed.map_err(refusal)?;
    Ok(NoContent(done.revision))
}

/// The error of a sign-in that can never succeed.
fn refused<T>(never: Result<T, Failure>) -> Problem {
    never.err().map_or_else(Problem::internal, Problem::from)
}

/// A password to rate.
#[derive(Deserialize, ToSchema)]
#[schema(as = PasswordQuestion)]
#[serde(deny_unknown_fields)]
struct Question {
    /// The password to rate. It is not stored.
    password: PasswordText,
    /// At most 8 names that the password must not contain: username, email address, first and last name. Default:
    /// those of the caller.
    #[serde(default, deserialize_with = "or_default")]
    #[schema(min_items = 0, max_items = 8)]
    names: Vec<String>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = PasswordStrength)]
struct Judgement {
    /// The strength, by the guesses needed: 0 (up to 10^3), 1 (10^6), 2 (10^8), 3 (10^10) or 4 (more).
    #[schema(minimum = 0, maximum = 4)]
    score: u8,
    /// The base-10 logarithm of the number of guesses that find it.
    guesses_log10: f64,
    /// The policy rules that it violates. If there are none, it is allowed.
    breaches: Vec<BreachView>,
}

/// A rule of the password policy that a password violates.
#[derive(Serialize, ToSchema)]
#[schema(as = Breach)]
struct BreachView {
    /// A stable, machine-readable code, such as `too_short`.
    code: &'static str,
    /// A human-readable message.
    message: String,
}

/// Requires a token: the check is expensive, and unauthenticated callers could request it without limit.
async fn judge(signed: Signed, api: &Api, body: Json<'_, Question>) -> Result<Shown<Judgement>, Problem> {
    let body = body.parse()?;
    let password = Password::parse(body.password).map_err(Failure::from)?;
    let is_short = |name: &String| name.chars().count() <= MAX_NAME_CHARS;
    if body.names.len() > MAX_NAMES || !body.names.iter().all(is_short) {
        return Err(Problem::bad_request(
            "invalid_value",
            format!("names: at most {MAX_NAMES}, of at most {MAX_NAME_CHARS} characters."),
        )
        .with("field", "names"));
    }
    let names = if body.names.is_empty() { own_names(&signed.now, &signed.caller)? } else { body.names };
    let about: Vec<&str> = names.iter().map(String::as_str).collect();
    let account = signed.caller.account();
    let policy = password_policy(&signed.rows, account, PASSWORDS)?;
    let broken = api.app.breaches(Some((&signed.rows, account)), &policy, &password, &about).await?;

    let view = |breach: Breach| BreachView { code: breach.code(), message: breach.to_string() };
    let strength = strength(&password, &about);
    let judgement = Judgement {
        score: strength.score,
        guesses_log10: (strength.guesses_log10 * 10.0).round() / 10.0,
        breaches: broken.into_iter().map(view).collect(),
    };
    Ok(Shown::new(signed.rows.revision(), &judgement))
}

fn own_names(view: &View, caller: &Caller) -> Result<Vec<String>, Problem> {
    let Principal::User(id) = caller.principal() else { return Ok(vec![caller.name().to_owned()]) };
    let found = user::find(view, caller.account(), id)?;
    Ok(found.map_or_default(|row| names_of(&row.value).into_iter().map(str::to_owned).collect()))
}

/// The password policy for new passwords.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct PasswordsRule {
    /// The account's own policy, for all APIs and pages. Without it, `/v1` has the defaults below, `/api/v1` stricter
    /// ones, and `/iam/v1` none. The hosted pages require 15 characters, or 8 if MFA is always required for everyone.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    own: Option<Policy>,
}

/// A password policy. Omitted rules have the defaults of `/v1`.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = PasswordPolicy)]
#[serde(deny_unknown_fields, default)]
#[expect(clippy::struct_excessive_bools, reason = "each is a rule of its own, on or off")]
pub(super) struct Policy {
    /// The minimum number of characters (Unicode code points): 1 to 64.
    #[schema(minimum = 1, maximum = 64)]
    min_chars: u32,
    /// The maximum number of characters: 64 to 128.
    #[schema(minimum = 64, maximum = 128)]
    max_chars: u32,
    /// The password must contain a character of each of these classes.
    #[serde(deserialize_with = "or_default")]
    required: Vec<Class>,
    /// The password must not contain the user's names, the account's brand name, or the name of this product.
    no_names: bool,
    /// The password must not be easy to guess.
    no_common: bool,
    /// The password must not begin with `password`, `qwerty` or the like.
    no_beginnings: bool,
    /// The password must not contain a whole keyboard row, in either direction.
    no_keyboard_rows: bool,
    /// The password must differ from this many previous ones, including the current one: at most 24. This applies if
    /// the request contains the current one.
    #[schema(maximum = 24)]
    history: u32,
    /// Seconds until a password expires: at least 86400. By default, passwords do not expire, which is recommended.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 86_400)]
    max_age_s: Option<u64>,
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = CharacterClass)]
#[serde(rename_all = "snake_case")]
enum Class {
    UpperCase,
    LowerCase,
    Digit,
    /// One of `!@#$%^&*(),.?":{}|<>`.
    SpecialCharacter,
}

impl From<PasswordRule> for PasswordsRule {
    fn from(rule: PasswordRule) -> Self {
        Self {
            own: match rule {
                PasswordRule::OfSurface => None,
                PasswordRule::Own(policy) => Some(policy.into()),
            },
        }
    }
}

impl PasswordsRule {
    pub(super) fn parse(self) -> Result<PasswordRule, Problem> {
        let Some(policy) = self.own else { return Ok(PasswordRule::OfSurface) };
        let has = |class| policy.required.contains(&class);
        // A number that does not fit becomes 255. That is above every range, so the policy refuses it.
        let number = |number: u32| u8::try_from(number).unwrap_or(u8::MAX);
        let policy = PasswordPolicy {
            min_chars: number(policy.min_chars),
            max_chars: number(policy.max_chars),
            required: CharacterClasses {
                upper: has(Class::UpperCase),
                lower: has(Class::LowerCase),
                digit: has(Class::Digit),
                special: has(Class::SpecialCharacter),
            },
            no_names: policy.no_names,
            no_common: policy.no_common,
            no_beginnings: policy.no_beginnings,
            no_keyboard_rows: policy.no_keyboard_rows,
            history: number(policy.history),
            max_age: policy.max_age_s.map(Lifetime::from_secs),
        };
        Ok(PasswordRule::Own(policy.validated()?))
    }
}

impl From<PasswordPolicy> for Policy {
    fn from(policy: PasswordPolicy) -> Self {
        let CharacterClasses { upper, lower, digit, special } = policy.required;
        let classes = [
            (upper, Class::UpperCase),
            (lower, Class::LowerCase),
            (digit, Class::Digit),
            (special, Class::SpecialCharacter),
        ];
        Self {
            min_chars: policy.min_chars.into(),
            max_chars: policy.max_chars.into(),
            required: classes.into_iter().filter(|(is_on, _)| *is_on).map(|(_, class)| class).collect(),
            no_names: policy.no_names,
            no_common: policy.no_common,
            no_beginnings: policy.no_beginnings,
            no_keyboard_rows: policy.no_keyboard_rows,
            history: policy.history.into(),
            max_age_s: policy.max_age.map(Lifetime::seconds),
        }
    }
}

impl Default for Policy {
    fn default() -> Self {
        PASSWORDS.into()
    }
}

/// More names than a user has. The longest name is an e-mail address, so each may be as long as one.
const MAX_NAMES: usize = 8;
const MAX_NAME_CHARS: usize = 254;
