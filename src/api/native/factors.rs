//! Second factors of users: what a sign-in asks for after the password.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use super::{Api, Operation, route};
use crate::app::permit::ReadUsers;
use crate::app::{Caller, Done};
use crate::call::bad_id;
use crate::domain::factor::{self, Factor, FactorCommand, FactorKind, Passkey};
use crate::domain::named::is_for_good;
use crate::domain::{Action, FactorId, Label, Principal, Read, Rejection, Timestamp, UserId};
use crate::fields::{LabelText, PasswordText, Rfc3339, UuidText};
use crate::handler::{Issued, Json, Listed, NoContent, OptionalJson, Query, Shown};
use crate::http::problem::Problem;
use crate::names::given;
use crate::signed::{AnyWriter, OrOwn, ReaderOf, Varied, WriteUsers, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/users/{user}/factors" => list)
            .read("listFactors", "Lists the MFA factors of a user"),
        route!(PATCH "/v1/accounts/{account}/users/{user}/factors/{factor}" => rename, user, factor)
            .write("renameFactor", "Renames an MFA factor")
            .example(json!({"label": "Old phone"})),
        route!(DELETE "/v1/accounts/{account}/users/{user}/factors/{factor}" => remove, user, factor)
            .write("removeFactor", "Removes an MFA factor")
            .about(
                "Without an authenticator app, phone or security key, the password is enough to sign in, even if there \
                 is a passkey, unless the account requires MFA. Removing the last factor also deletes the \
                 recovery codes. A lost device stays signed in, unless you send `sign_out=true`.",
            ),
        route!(POST "/v1/accounts/{account}/users/{user}/factors/totp" => add_totp, user)
            .write("addAuthenticatorApp", "Enrolls an authenticator app (TOTP) for MFA")
            .about(
                "Only for yourself. The app scans `qr` (an SVG image) or opens `uri`, or the user types `secret`; \
                 they are shown only in this response. Confirm the app with a code within 15 minutes; after that, \
                 sign-ins ask for it. This requires a sign-in within the last 10 minutes. The error \
                 `email_code_needed` asks for a code from an email first; `email_changed_recently` lasts until \
                 the time in `until`.",
            )
            .example(json!({"label": "Phone"})),
        route!(POST "/v1/accounts/{account}/users/{user}/factors/{factor}/confirm" => confirm, user, factor)
            .write("confirmAuthenticatorApp", "Confirms an authenticator app or a phone with a code")
            .about(
                "Only for yourself. From now on, sign-ins ask for a code from this factor. Adding the first one ends \
                 your other sessions and invalidates old recovery codes.",
            )
            .example(json!({"code": "123456"})),
        route!(POST "/v1/accounts/{account}/users/{user}/factors/recovery-codes" => new_codes, user)
            .write("createRecoveryCodes", "Creates recovery codes, for users who have lost their app or passkey")
            .about("Only for yourself. Each code works once. They are shown only in this response, and replace \
                earlier ones."),
        route!(POST "/v1/accounts/{account}/users/{user}/factors/reset" => reset, user)
            .write("resetFactors", "Resets another user's MFA: removes all factors, and ends the user's sessions")
            .about("For users who have lost all their factors. Verify the user's identity first."),
    ]
}

/// An MFA factor.
#[derive(Serialize, ToSchema)]
#[schema(as = Factor)]
pub(super) struct FactorView {
    /// The factor's ID.
    id: UuidText,
    /// `totp` (an authenticator app), `passkey`, `security_key`, `sms` or `recovery_codes`.
    kind: &'static str,
    /// The name that the user gave it.
    label: String,
    /// Whether it can be used to sign in. An app or phone must be confirmed first, and a passkey or security key must be for
    /// the cluster's current URL.
    is_active: bool,
    /// Whether the passkey is synced to other devices.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    synced: Option<bool>,
    /// The masked number of a phone.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    phone: Option<String>,
    /// How many recovery codes are left.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    codes_left: Option<usize>,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
    /// When it was last used (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    used_at: Option<Rfc3339>,
}

impl FactorView {
    pub(super) fn new(rows: &dyn Read, factor: &Factor) -> Result<Self, Rejection> {
        let (kind, synced, codes_left) = match &factor.kind {
            FactorKind::Totp(_) => ("totp", None, None),
            FactorKind::Sms(_) => ("sms", None, None),
            FactorKind::Passkey(Passkey { is_security_key: true, .. }) => ("security_key", None, None),
            FactorKind::Passkey(passkey) => ("passkey", Some(passkey.is_backed_up), None),
            FactorKind::RecoveryCodes(codes) => ("recovery_codes", None, Some(codes.left())),
        };
        Ok(Self {
            id: UuidText::new(factor.id),
            kind,
            label: factor.label.to_string(),
            is_active: factor::is_active(rows, factor)?,
            synced,
            codes_left,
            phone: if let FactorKind::Sms(phone) = &factor.kind { Some(phone.number.masked()) } else { None },
            created_at: Rfc3339::from(factor.created_at),
            used_at: factor.used_at.map(Rfc3339::from),
        })
    }
}

/// A new authenticator app, shown only once.
#[derive(Serialize, ToSchema)]
#[schema(as = NewAuthenticatorApp)]
struct NewTotpView<'t> {
    /// The factor's ID.
    id: UuidText,
    /// The TOTP secret in base32, for manual entry.
    secret: &'t str,
    /// The secret as an `otpauth:` URI.
    uri: &'t str,
    /// The URI as a QR code: an SVG image.
    qr: &'t str,
}

#[derive(Serialize, ToSchema)]
#[schema(as = RecoveryCodes)]
struct RecoveryCodesView<'c> {
    /// The recovery codes. Each works once, and they are shown only once.
    #[schema(value_type = Vec<String>)]
    codes: Vec<&'c str>,
}

/// A new authenticator app.
#[derive(Default, Deserialize, ToSchema)]
#[schema(as = AuthenticatorAppRequest)]
#[serde(deny_unknown_fields)]
struct TotpRequest {
    /// A name that tells it apart from the user's other factors: at most 200 characters.
    label: Option<LabelText>,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct FactorPatch {
    /// The new name: 1 to 200 characters.
    label: LabelText,
}

#[derive(Deserialize, ToSchema)]
#[schema(as = FactorConfirmation)]
#[serde(deny_unknown_fields)]
struct Confirmation {
    /// The current code of the authenticator app, or the code in the SMS.
    code: PasswordText,
}

// Unknown parameters are ignored, as in the releases in which this route had none.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct RemovalQuery {
    /// Also signs the user out everywhere but in the caller's own session. That includes applications and their offline refresh
    /// tokens. For another user, it requires `iam:sessions:end`. Default: `false`.
    sign_out: Option<bool>,
}

async fn list(by: ReaderOf<ReadUsers>, api: &Api) -> Result<Listed<FactorView>, Problem> {
    let ReaderOf { signed, about, permit } = &by;
    let Principal::User(user) = about else { return Err(bad_id()) };
    let now = api.app.now(&signed.rows);
    let factors = factor::list(permit.rows(), permit.account(), *user)?;
    let kept = factors.iter().filter(|factor| is_kept(factor, now));
    let items = kept.map(|factor| FactorView::new(permit.rows(), factor)).collect::<Result<_, _>>()?;
    Ok(Listed::whole(signed.rows.revision(), items))
}

/// An app or phone that was not confirmed in time has expired.
fn is_kept(factor: &Factor, now: Timestamp) -> bool {
    match &factor.kind {
        FactorKind::Totp(totp) => totp.confirm_until.is_none_or(|until| now < until),
        FactorKind::Sms(phone) => phone.confirm_until.is_none_or(|until| now < until),
        FactorKind::Passkey(_) | FactorKind::RecoveryCodes(_) => true,
    }
}

async fn rename(
    by: Writer<OrOwn<WriteUsers>>,
    text: &str,
    factor: &str,
    body: Json<'_, FactorPatch>,
) -> Result<Shown<FactorView>, Problem> {
    let body = body.parse()?;
    let label = given(Some(&body.label), Label::parse)?;
    let label = label.ok_or_else(|| Rejection::invalid("label", "it must have 1 to 200 characters"))?;
    let factor = factor_id(factor)?;
    let user = named(&by, text).await?;

    let action = Action::Factor(FactorCommand::Rename { user, factor, label });
    let done = by.execute(action).await?;
    shown(&by.caller, user, factor, &done)
}

async fn remove(
    by: Writer<OrOwn<WriteUsers>>,
    text: &str,
    factor: &str,
    query: Query<'_, RemovalQuery>,
) -> Result<NoContent, Problem> {
    let factor = factor_id(factor)?;
    let user = named(&by, text).await?;
    let signs_out = query.parse()?.sign_out.unwrap_or_default();

    let action = factor::removal(user, factor, signs_out, by.caller.session());
    Ok(NoContent(by.execute(action).await?.revision))
}

async fn add_totp(
    by: Writer<Varied>,
    text: &str,
    body: OptionalJson<'_, TotpRequest>,
) -> Result<Issued<NewTotpView<'static>>, Problem> {
    myself(&by.caller, text)?;
    let body = body.parse()?;
    let label = given(body.label.as_deref(), Label::parse)?;
    let label = label.map_or_else(|| Label::parse("Authenticator app"), Ok)?;

    let (new, done) = by.app.add_totp(&by.caller, label, &by.request).await?;
    let body = NewTotpView {
        id: UuidText::new(new.id),
        secret: new.secret.expose(),
        uri: new.uri.expose(),
        qr: new.qr.expose(),
    };
    Ok(Issued::new(done.revision, &body))
}

async fn confirm(
    by: Writer<Varied>,
    text: &str,
    factor: &str,
    body: Json<'_, Confirmation>,
) -> Result<Shown<FactorView>, Problem> {
    let user = myself(&by.caller, text)?;
    let body = body.parse()?;
    let factor = factor_id(factor)?;

    let found = factor::find(&by.read_rows().await?, by.account(), user, factor)?;
    let done = if found.is_some_and(|found| matches!(found.kind, FactorKind::Sms(_))) {
        by.app.confirm_phone(&by.caller, factor, body.code.expose(), &by.request).await?
    } else {
        by.app.confirm_totp(&by.caller, factor, body.code.expose(), None, &by.request).await?
    };
    shown(&by.caller, user, factor, &done)
}

async fn new_codes(by: Writer<Varied>, text: &str) -> Result<Issued<RecoveryCodesView<'static>>, Problem> {
    myself(&by.caller, text)?;
    let (codes, done) = by.app.new_recovery_codes(&by.caller, &by.request).await?;
    let body = RecoveryCodesView { codes: codes.iter().map(|code| code.expose().as_str()).collect() };
    Ok(Issued::new(done.revision, &body))
}

async fn reset(by: Writer<WriteUsers>, text: &str) -> Result<NoContent, Problem> {
    let user = named(&by, text).await?;
    Ok(NoContent(by.execute(Action::Factor(FactorCommand::Reset { user })).await?.revision))
}

/// Refuses a caller that names another user: only users themselves may see the secrets of their factors.
pub(super) fn myself(caller: &Caller, text: &str) -> Result<UserId, Problem> {
    caller.must_act_in_person()?;
    match caller.principal() {
        Principal::User(id) if is_for_good(text, &caller.principal()) => Ok(id),
        Principal::User(_) | Principal::Service(_) | Principal::Subject(_) => Err(Problem::forbidden(
            "not_yourself",
            "Only users themselves can do this: send an access token of the user, and `me` in the path.",
        )),
    }
}

pub(super) async fn named(by: &AnyWriter, text: &str) -> Result<UserId, Problem> {
    match by.resolve_principal("users", text).await? {
        Principal::User(id) => Ok(id),
        Principal::Service(_) | Principal::Subject(_) => Err(bad_id()),
    }
}

fn shown(caller: &Caller, user: UserId, factor: FactorId, done: &Done) -> Result<Shown<FactorView>, Problem> {
    let found = factor::find(&done.view, caller.account(), user, factor)?.ok_or_else(bad_id)?;
    Ok(Shown::new(done.revision, &FactorView::new(&done.view, &found)?))
}

/// The factor in a path; an invalid id counts as a factor that does not exist.
fn factor_id(text: &str) -> Result<FactorId, Problem> {
    text.parse().map_err(|_| bad_id())
}
