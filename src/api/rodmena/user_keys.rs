//! API keys of users: creates, lists, revokes and checks them. A key only identifies its user; it gives no access to
//! this API. Secrets are sent only in bodies, because paths are written to logs.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::caller::{Reader, Writer, Written};
use super::checks::Verdict;
use super::envelope::{envelope, wraps};
use super::memberships::name_of;
use super::seen::Seen;
use super::time::naive;
use super::{Answer, Api, Call, Operation, names, route, time};
use crate::access::{Access, Authorized};
use crate::app::holders::Absent;
use crate::auth::client_key::is_subject_key;
use crate::auth::token;
use crate::domain::subject_key::{self, KeyFault, SubjectKey};
use crate::domain::{
    Action, ApiKeyId, Label, Noun, Principal, Rejection, SecretHash, SubjectId, Timestamp, UserName, subject,
};
use crate::http::problem::Problem;
use crate::secret::Secret;

pub(super) fn operations() -> Vec<Operation> {
    let key = "rak_0000000000000000000000000000000000000000000";
    vec![
        wraps::<MadeKey>(
            route!(POST "/api/apikeys/user/{user}", Writer => create, user)
                .write("authzCreateUserKey", "Creates an API key for a user"),
        )
        .about("The key is shown only once. A user can have at most 25 active keys.")
        .may_take::<NewKey>(json!({"label": "laptop"}))
        .refuses(&[403]),
        wraps::<UserKeys>(
            route!(GET "/api/apikeys/user/{user}", Reader => list, user)
                .read("authzListUserKeys", "Lists the keys of a user, revoked and expired ones too")
                .about("The keys themselves cannot be shown again."),
        ),
        wraps::<KeyView>(
            route!(PATCH "/api/apikeys/user/{user}/{key}", Writer => shorten, user, key)
                .write("authzShortenUserKey", "Shortens the lifetime of a user's API key")
                .about("The expiry can only move to an earlier time."),
        )
        .takes::<NewEnd>(json!({"expires_at": "2027-01-01T00:00:00"}))
        .refuses(&[404]),
        wraps::<Revoked>(
            route!(DELETE "/api/apikeys/user/{user}/{key}", Writer => revoke, user, key)
                .write("authzRevokeUserKey", "Revokes a key of a user")
                .about("Revoking it again is not an error: `already_revoked` is then `true`."),
        )
        .refuses(&[404]),
        wraps::<Validated>(
            route!(POST "/api/apikeys/validate", KeyChecker => validate)
                .read("authzValidateUserKey", "Shows the user of a key, if the key is valid")
                .about("For an unknown, revoked or expired key, `valid` is `false` and `reason` says which."),
        )
        .takes::<PresentedKey>(json!({"api_key": key})),
        wraps::<Checked>(
            route!(POST "/api/apikeys/check_permission", KeyChecker => check_permission)
                .read("authzCheckUserKey", "Shows the user of a key, and whether the user has a permission")
                .about(
                    "Validates the API key and checks the permission in one request. For an invalid key, \
                    `valid` is `false`.",
                ),
        )
        .takes::<KeyQuestion>(json!({"api_key": key, "permission": "manage_users"})),
    ]
}

#[derive(Default, Deserialize, ToSchema)]
#[schema(as = AuthzNewUserKey)]
#[serde(deny_unknown_fields)]
struct NewKey {
    /// A note that tells keys apart: 1 to 64 letters, digits, spaces and `_ . -`.
    label: Option<String>,
    /// When the key expires: ISO 8601, in UTC unless a zone is given; at most 365 days from now.
    expires_at: Option<String>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = AuthzMadeUserKey)]
struct MadeKey {
    /// The API key. It is shown only once.
    api_key: String,
    /// The API key's ID.
    key_id: String,
    /// The user's name.
    user: String,
    /// The note that tells the user's keys apart.
    label: Option<String>,
    /// The first characters of the key, by which it can be recognized.
    key_prefix: String,
    /// When the key was created (ISO 8601, UTC).
    created: String,
    /// When the key expires (ISO 8601, UTC), if it does.
    expires_at: Option<String>,
}

async fn create(api: &Api, call: &Call, writer: &Writer, user: &str) -> Answer {
    let user = names::user(user)?;
    let body: NewKey = call.json_or_default()?;
    let label = body.label.as_deref().map(label).transpose()?;
    let expires_at = body.expires_at.as_deref().map(end).transpose()?;
    let (key, secret) = api.app.draw_subject_key(label, expires_at, &writer.request)?;
    let (id, tried) = (key.id, Seen::new("user-key.create", format!("subject/{user}")));
    let action = Action::AddSubjectKey { user: user.clone(), key };
    let known = |rule: &Rejection| matches!(rule, Rejection::LimitReached { .. });
    let written = api.write(writer, Absent::Open, action, known).await?;
    if let Some(refusal) = &written.refusal {
        api.tried(call, &written, false, tried);
        // The clients of this API expect 400 for this.
        return Err(Problem::bad_request(refusal.code(), format!("{refusal}.")));
    }
    let made = stored(&written, &user, id)?;
    let made = MadeKey {
        api_key: secret.expose().clone(),
        key_id: made.id.to_string(),
        user: user.to_string(),
        label: made.label.map(String::from),
        key_prefix: made.prefix.into(),
        created: naive(made.created_at),
        expires_at: made.expires_at.map(naive),
    };
    Ok(envelope(api, &written.rows, &format!("Created a key for {user}. It is shown only once"), made))
}

fn label(text: &str) -> Result<Label, Problem> {
    if names::is_label(text) {
        return Ok(Label::parse(text)?);
    }
    Err(Rejection::invalid("label", "a label has 1 to 64 of: letters, digits, spaces, and _ . -").into())
}

fn end(text: &str) -> Result<Timestamp, Problem> {
    time::parse(text).ok_or_else(|| Rejection::invalid("expires_at", "the end is an ISO 8601 time").into())
}

/// The key after a write.
fn stored(written: &Written, user: &UserName, id: ApiKeyId) -> Result<SubjectKey, Problem> {
    let account = written.account.ok_or(NO_KEY)?;
    Ok(subject_key::get(&written.rows, account, subject::id_of(user), id)?.ok_or(NO_KEY)?)
}

/// The rejection for a key that does not exist.
const NO_KEY: Rejection = Rejection::NotFound(Noun::ApiKey);

#[derive(Serialize, ToSchema)]
#[schema(as = AuthzUserKey)]
struct KeyView {
    /// The API key's ID.
    key_id: String,
    /// The first characters of the key, by which it can be recognized.
    key_prefix: String,
    /// The note that tells the user's keys apart.
    label: Option<String>,
    /// Whether the key is not revoked. Check `expires_at` too.
    is_active: bool,
    /// When the key was created (ISO 8601, UTC).
    created: String,
    /// When the key was revoked (ISO 8601, UTC), if it was.
    revoked_at: Option<String>,
    /// When the key expires (ISO 8601, UTC), if it does.
    expires_at: Option<String>,
    /// Approximately when the key was last validated (ISO 8601, UTC).
    last_used_at: Option<String>,
}

impl KeyView {
    fn new(key: SubjectKey) -> Self {
        Self {
            key_id: key.id.to_string(),
            key_prefix: key.prefix.into(),
            label: key.label.map(String::from),
            is_active: key.revoked_at.is_none(),
            created: naive(key.created_at),
            revoked_at: key.revoked_at.map(naive),
            expires_at: key.expires_at.map(naive),
            last_used_at: key.last_used_at.map(naive),
        }
    }
}

#[derive(Default, Serialize, ToSchema)]
#[schema(as = AuthzUserKeys)]
struct UserKeys {
    /// The number of items in the list.
    count: usize,
    /// The user's keys, including revoked and expired ones.
    keys: Vec<KeyView>,
}

async fn list(api: &Api, call: &Call, reader: &Reader, user: &str) -> Answer {
    let user = names::user(user)?;
    let mut keys = reader.ask(|rows, account| subject_key::list(rows, account, subject::id_of(&user)))?;
    keys.sort_by_key(|key| (key.created_at, key.id));
    let keys = UserKeys { count: keys.len(), keys: keys.into_iter().map(KeyView::new).collect() };
    api.seen(call, reader, Seen::new("list.user-keys", format!("subject/{user}")));
    Ok(envelope(api, &reader.rows, &format!("Keys of {user}"), keys))
}

#[derive(Deserialize, ToSchema)]
#[schema(as = AuthzNewEnd)]
#[serde(deny_unknown_fields)]
struct NewEnd {
    /// The new expiry, earlier than the current one: ISO 8601, in UTC unless a zone is given.
    expires_at: String,
}

async fn shorten(api: &Api, call: &Call, writer: &Writer, user: &str, key: &str) -> Answer {
    let (user, id) = (names::user(user)?, key_id(key)?);
    let body: NewEnd = call.json()?;
    let action = Action::ShortenSubjectKey { user: user.clone(), key: id, end: end(&body.expires_at)? };
    let written = api.write(writer, Absent::Leave, action, |rule| *rule == NO_KEY).await?;
    let key = stored(&written, &user, id)?;
    Ok(envelope(api, &written.rows, &format!("The end of key {id}"), KeyView::new(key)))
}

#[derive(Serialize, ToSchema)]
#[schema(as = AuthzRevokedUserKey)]
struct Revoked {
    /// Whether the key is revoked now.
    revoked: bool,
    /// Whether it was revoked before this request.
    already_revoked: bool,
}

async fn revoke(api: &Api, call: &Call, writer: &Writer, user: &str, key: &str) -> Answer {
    let (user, id) = (names::user(user)?, key_id(key)?);
    let tried = Seen::new("user-key.revoke", format!("subject/{user}/{id}"));
    let action = Action::RevokeSubjectKey { user, key: id };
    let written = api.write(writer, Absent::Leave, action, |rule| *rule == NO_KEY).await?;
    if !written.is_done() {
        return Err(NO_KEY.into());
    }
    api.tried(call, &written, true, tried);
    let revoked = Revoked { revoked: true, already_revoked: !written.is_change };
    Ok(envelope(api, &written.rows, &format!("Revoked key {id}"), revoked))
}

fn key_id(text: &str) -> Result<ApiKeyId, Problem> {
    let is_hyphenated = text.len() == 36;
    text.parse()
        .ok()
        .filter(|_| is_hyphenated)
        .ok_or_else(|| Rejection::invalid("key_id", "the id of a key is a UUID with hyphens").into())
}

#[derive(Deserialize, ToSchema)]
#[schema(as = AuthzPresentedKey)]
#[serde(deny_unknown_fields)]
struct PresentedKey {
    /// The API key: `rak_` and 43 letters and digits.
    #[schema(value_type = String)]
    api_key: Secret<String>,
}

#[derive(Deserialize, ToSchema)]
#[schema(as = AuthzKeyQuestion)]
#[serde(deny_unknown_fields)]
struct KeyQuestion {
    /// The API key: `rak_` and 43 letters and digits.
    #[schema(value_type = String)]
    api_key: Secret<String>,
    /// The permission to check for the key's user.
    #[schema(pattern = "^[A-Za-z0-9_-]{1,128}$")]
    permission: String,
}

#[derive(Serialize, ToSchema)]
#[schema(as = AuthzValidUserKey)]
struct ValidKey {
    /// Always `true`: the key is valid.
    valid: bool,
    /// The user's name.
    user: String,
    /// The API key's ID.
    key_id: String,
    /// The note that tells the user's keys apart.
    label: Option<String>,
    /// When the key expires (ISO 8601, UTC), if it does.
    expires_at: Option<String>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = AuthzCheckedUserKey)]
struct CheckedKey {
    /// Always `true`: the key is valid.
    valid: bool,
    /// The user's name.
    user: String,
    /// The API key's ID.
    key_id: String,
    /// Whether the user has the permission, or the role that was asked about.
    has_permission: bool,
}

#[derive(Serialize, ToSchema)]
#[schema(as = AuthzInvalidUserKey)]
struct InvalidKey {
    /// Always `false`: the key is not valid.
    valid: bool,
    /// `unknown_key`, `revoked` or `expired`.
    reason: &'static str,
}

#[derive(Serialize, ToSchema)]
#[serde(untagged)]
#[schema(as = AuthzValidatedUserKey)]
enum Validated {
    Valid(ValidKey),
    Invalid(InvalidKey),
}

#[derive(Serialize, ToSchema)]
#[serde(untagged)]
#[schema(as = AuthzUserKeyVerdict)]
enum Checked {
    Valid(CheckedKey),
    Invalid(InvalidKey),
}

/// A [`Reader`] whose rows may be leased if the user's key in the body is valid.
struct KeyChecker(Reader);

impl Authorized for KeyChecker {
    const ACCESS: Access = Access::ClientKey;

    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        Reader::for_check(api, call, |reader| has_valid_key(call, reader).unwrap_or(false)).await.map(Self)
    }
}

fn has_valid_key(call: &Call, reader: &Reader) -> Result<bool, Problem> {
    #[derive(Deserialize)]
    struct KeyInBody {
        api_key: Secret<String>,
    }

    let hash = presented(&call.json::<KeyInBody>()?.api_key)?;
    let found = reader.ask(|rows, account| subject_key::find(rows, account, &hash))?;
    Ok(found.is_some_and(|(_, key)| key.fault(reader.now).is_none()))
}

async fn validate(api: &Api, call: &Call, KeyChecker(reader): &KeyChecker) -> Answer {
    let body: PresentedKey = call.json()?;
    let presented = presented(&body.api_key)?;
    let (found, seen) = look_up(reader, &presented, "check.user-key")?;
    let validated = match found {
        Err(reason) => Validated::Invalid(InvalidKey { valid: false, reason }),
        Ok(good) => Validated::Valid(ValidKey {
            valid: true,
            user: good.user.into(),
            key_id: good.key.id.to_string(),
            label: good.key.label.map(String::from),
            expires_at: good.key.expires_at.map(naive),
        }),
    };
    api.seen(call, reader, seen);
    Ok(envelope(api, &reader.rows, "The user of the key", validated))
}

async fn check_permission(api: &Api, call: &Call, KeyChecker(reader): &KeyChecker) -> Answer {
    let body: KeyQuestion = call.json()?;
    let (presented, permission) = (presented(&body.api_key)?, names::permission(&body.permission)?);
    let (found, seen) = look_up(reader, &presented, "check.user-key-permission")?;
    let (checked, seen) = match found {
        Err(reason) => (Checked::Invalid(InvalidKey { valid: false, reason }), seen),
        Ok(good) => {
            let Verdict { has_permission, failed_conditions, .. } =
                Verdict::on_permission(reader, &good.user, &permission)?;
            let user = good.user.into();
            let checked = CheckedKey { valid: true, user, key_id: good.key.id.to_string(), has_permission };
            let separator = if failed_conditions.is_empty() { "" } else { "; " };
            let detail = format!(
                "{permission}: {}{separator}{failed_conditions}",
                if has_permission { "yes" } else { "no" }
            );
            (Checked::Valid(checked), seen.detailed(detail))
        }
    };
    api.seen(call, reader, seen);
    Ok(envelope(api, &reader.rows, "The user of the key, and whether the user has the permission", checked))
}

fn presented(text: &Secret<String>) -> Result<SecretHash, Problem> {
    if is_subject_key(text.expose()) {
        return Ok(token::hash(text.expose()));
    }
    Err(Rejection::invalid("api_key", "a key has the form rak_ and 43 letters and digits").into())
}

/// A valid key, and its user.
struct GoodKey {
    subject: SubjectId,
    user: UserName,
    key: SubjectKey,
}

/// Finds a key, or returns the reason why it is invalid. A key of another account is as unknown as one that does not exist.
fn look_up(
    reader: &Reader,
    presented: &SecretHash,
    action: &'static str,
) -> Result<(Result<GoodKey, &'static str>, Seen), Problem> {
    let found = reader.ask(|rows, account| {
        let Some((subject, key)) = subject_key::find(rows, account, presented)? else { return Ok(None) };
        let user = name_of(rows, account, &Principal::Subject(subject))?;
        Ok(Some(GoodKey { subject, user, key }))
    })?;
    let Some(found) = found else {
        return Ok((
            Err("unknown_key"),
            Seen::new(action, "api_key").answered(false).detailed("unknown_key"),
        ));
    };
    let seen = Seen::new(action, format!("subject/{}/{}", found.user, found.key.id));
    let reason = match found.key.fault(reader.now) {
        None => {
            let used = (found.subject, found.key.id);
            return Ok((Ok(found), seen.used(used)));
        }
        Some(KeyFault::Revoked) => "revoked",
        Some(KeyFault::Expired) => "expired",
    };
    Ok((Err(reason), seen.answered(false).detailed(reason)))
}
