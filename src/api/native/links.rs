//! Password resets and confirmations of e-mail addresses: requests a mail, and uses the link in it.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::factors::named;
use super::openid::language_of;
use super::{Api, Call, Operation, PASSWORDS, route};
use crate::access::Anonymous;
use crate::app::passwords::WantedPassword;
use crate::app::{Done, Failure};
use crate::call::bad_id;
use crate::domain::mail::ItemId;
use crate::domain::mail::link::LinkCommand;
use crate::domain::{AccountId, Action, Email, Label, openid};
use crate::fields::{EmailText, LanguageTag, PasswordText, Rfc3339};
use crate::handler::{Accepted, Issued, Json, NoContent, Unstamped};
use crate::http::problem::Problem;
use crate::leader::Gate;
use crate::names::given;
use crate::secret::Secret;
use crate::signed::{OrOwn, WriteUsers, Writer, account_id};

pub(super) fn operations() -> Vec<Operation> {
    const TOKEN: &str = "from the link in the email";
    vec![
        route!(POST "/v1/password-reset" => ask_root_password)
            .write("requestRootPasswordReset", "Emails a password reset link to a root user")
            .about(
                "For root users, who sign in without naming their account. Otherwise as \
                 `POST /v1/accounts/{account}/password-reset`.",
            )
            .example(json!({"email": "admin@example.com"}))
            .refuses(&[409]),
        route!(POST "/v1/accounts/{account}/password-reset" => ask_password, account)
            .write("requestPasswordReset", "Emails a password reset link to a user")
            .about(
                "The response is the same whether there is such a user or not. The link works for 30 minutes. A \
                 user gets at most 3 of these emails in 15 minutes. After 10 in a day, the next one is sent when \
                 the last link has expired.",
            )
            .example(json!({"login": "dev@example.com"}))
            .refuses(&[409]),
        route!(POST "/v1/accounts/{account}/password-reset/complete" => set_password, account)
            .write("completePasswordReset", "Sets a new password with the link, and ends the user's sessions")
            .about(
                "The user is not signed in: the next sign-in asks for the MFA factor, if there is one. If the \
                 password violates the policy, the error `weak_password` lists the rules in `breaches`, and the \
                 link still works.",
            )
            .example(json!({"token": TOKEN, "password": "KettleOnShelf9"}))
            .refuses(&[410]),
        route!(POST "/v1/accounts/{account}/users/{user}/password-link" => create_link, user)
            .write("createPasswordLink", "Creates a password reset link, which you pass on yourself")
            .about(
                "For users who cannot receive email. Whoever has the link can choose the user's password, once, \
                 within 30 minutes. The user needs an email address, which the link does not verify. For \
                 yourself, ask another administrator.",
            )
            .refuses(&[409]),
        route!(PUT "/v1/accounts/{account}/users/{user}/email" => ask_email, user)
            .write("requestEmail", "Emails a verification link to a user's new or current email address")
            .about(
                "The address changes only once it is verified; send the current one to verify it. The link is \
                 valid for 24 hours, and the code beside it for 10 minutes. After a change, the old address gets \
                 a link that reverts it, valid for 7 days, unless the user entered that address and never \
                 verified it. The link works only as long as you could request it again. A user gets at most 3 of \
                 these emails in 15 minutes, and 10 a day.",
            )
            .example(json!({"email": "grace@example.com"}))
            .refuses(&[409]),
        route!(POST "/v1/accounts/{account}/users/{user}/email/verify" => verify_email, user)
            .write("verifyEmail", "Marks the current email address of a user as verified, without an email")
            .about(
                "You vouch that the address belongs to the user: `email_verified` is `true` until the address changes. If \
                 `email` is not the user's current address, the status is 400. You must have all permissions of the user.",
            )
            .example(json!({"email": "grace@example.com"})),
        route!(POST "/v1/accounts/{account}/email/confirm" => confirm_email, account)
            .write("confirmEmail", "Verifies an email address with the link or the code from the email")
            .about(
                "Send either `token`, or `code` with an access token of the user. After 5 wrong codes, only the link works.",
            )
            .example(json!({"token": TOKEN}))
            .refuses(&[401, 409, 410]),
        route!(POST "/v1/accounts/{account}/email/undo" => undo_email, account)
            .write("undoEmail", "Reverts a change of a user's email address, and ends the user's sessions")
            .about("This also invalidates the password. A password reset link is emailed to the restored address.")
            .example(json!({"token": TOKEN}))
            .refuses(&[409, 410]),
    ]
}

/// An email was sent if the address belongs to a user.
#[derive(Serialize, ToSchema)]
#[schema(as = Accepted)]
struct AcceptedView {
    /// A human-readable confirmation.
    message: &'static str,
}

/// A request for a password reset link.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct PasswordResetRequest {
    /// The username or email address.
    login: String,
    /// The language of the email, as a tag such as `de`: one of those of the hosted pages.
    language: Option<LanguageTag>,
}

/// A request for a password reset link.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct RootPasswordResetRequest {
    /// The root user's email address.
    email: EmailText,
    /// The language of the email, as a tag such as `de`: one of those of the hosted pages.
    language: Option<LanguageTag>,
}

async fn ask_password(
    _: Anonymous,
    api: &Api,
    call: &Call,
    account: &str,
    body: Json<'_, PasswordResetRequest>,
) -> Result<Unstamped<AcceptedView, 202>, Problem> {
    let PasswordResetRequest { login, language } = body.parse()?;
    ask_new_password(api, call, Some(account_id(account)?), &login, language.as_deref()).await
}

async fn ask_root_password(
    _: Anonymous,
    api: &Api,
    call: &Call,
    body: Json<'_, RootPasswordResetRequest>,
) -> Result<Unstamped<AcceptedView, 202>, Problem> {
    let RootPasswordResetRequest { email, language } = body.parse()?;
    ask_new_password(api, call, None, &email, language.as_deref()).await
}

async fn ask_new_password(
    api: &Api,
    call: &Call,
    account: Option<AccountId>,
    login: &str,
    language: Option<&str>,
) -> Result<Unstamped<AcceptedView, 202>, Problem> {
    let language = given(language, language_of)?;
    let language = language.as_ref().map(Label::as_str);
    let request = call.request(account.as_ref().map_or("", AccountId::as_str), "")?;
    api.app.ask_new_password(account, login, language, Gate::SignIn, &request).await?;
    let message = "If there is such a user with an email address, an email with a link is on its way.";
    Ok(Unstamped::new(&AcceptedView { message }))
}

#[derive(Serialize, ToSchema)]
pub(super) struct PasswordLink<'l> {
    /// The password reset link. It works once.
    link: &'l str,
    /// When the link expires (RFC 3339).
    expires_at: Rfc3339,
}

async fn create_link(
    by: Writer<WriteUsers>,
    api: &Api,
    text: &str,
) -> Result<Issued<PasswordLink<'static>>, Problem> {
    let user = named(&by, text).await?;
    let action = Action::Link(LinkCommand::CreatePasswordLink { user });
    let done = by.execute(action).await?;
    made(api, by.account(), &done)
}

/// The link that a command has created.
pub(super) fn made(
    api: &Api,
    account: AccountId,
    done: &Done,
) -> Result<Issued<PasswordLink<'static>>, Problem> {
    // Its id has the revision of the command.
    let id = ItemId { revision: done.revision, number: 0 };
    let link = api.app.shown_link(&done.view, account, id)?.ok_or_else(bad_id)?;
    let body = PasswordLink { link: link.address.expose(), expires_at: Rfc3339::from(link.expires_at) };
    Ok(Issued::new(done.revision, &body))
}

/// Completes a password reset.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct PasswordReset {
    /// The parameter `t` of the link in the email.
    #[schema(value_type = String)]
    token: Secret<String>,
    /// The new password, which must satisfy the password policy.
    password: PasswordText,
}

async fn set_password(
    _: Anonymous,
    api: &Api,
    call: &Call,
    account: &str,
    body: Json<'_, PasswordReset>,
) -> Result<NoContent, Problem> {
    let body = body.parse()?;
    let wanted = WantedPassword::parse(body.password.into(), PASSWORDS)?;
    let account = account_id(account)?;
    let request = call.request(account.as_str(), "")?;
    let (_, done) = api.app.set_password_by_link(account, body.token.expose(), wanted, &request).await?;
    Ok(NoContent(done.revision))
}

/// An email address to verify.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewEmail {
    /// The new email address, or the current one.
    email: EmailText,
    /// The language of the email, as a tag such as `de`: one of those of the hosted pages.
    language: Option<LanguageTag>,
}

async fn ask_email(
    by: Writer<OrOwn<WriteUsers>>,
    text: &str,
    body: Json<'_, NewEmail>,
) -> Result<Accepted<AcceptedView>, Problem> {
    let body = body.parse()?;
    let email = Email::parse(&body.email)?;
    let language = given(body.language.as_deref(), language_of)?;
    let user = named(&by, text).await?;
    let language = language.as_ref().map(Label::as_str);

    let done = by.app.ask_address(&by.caller, user, email, language, &by.request).await?;
    let message = "An email with a link is on its way. The address is verified when the link is used.";
    Ok(Accepted::new(done.revision, &AcceptedView { message }))
}

/// An email address that an administrator vouches for.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct VerifiedEmail {
    /// The user's current email address.
    email: EmailText,
}

async fn verify_email(
    by: Writer<WriteUsers>,
    text: &str,
    body: Json<'_, VerifiedEmail>,
) -> Result<NoContent, Problem> {
    let seen = body.parse()?.email;
    let user = named(&by, text).await?;
    let email = openid::email::as_stored(&by.read_rows().await?, by.account(), user, &seen)?;

    let action = Action::Link(LinkCommand::VerifyAddress { user, email });
    let done = by.execute(action).await?;
    Ok(NoContent(done.revision))
}

/// Verifies an email address, with `token` or `code`.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct EmailConfirmation {
    /// The parameter `t` of the link in the email.
    #[schema(value_type = Option<String>)]
    token: Option<Secret<String>>,
    /// The code in the email. It requires an access token of the user.
    code: Option<PasswordText>,
}

async fn confirm_email(
    _: Anonymous,
    api: &Api,
    call: &Call,
    account: &str,
    body: Json<'_, EmailConfirmation>,
) -> Result<NoContent, Problem> {
    let body = body.parse()?;
    let account = account_id(account)?;
    let done = match (body.token, body.code) {
        (Some(token), None) => {
            let request = call.request(account.as_str(), "")?;
            api.app.confirm_address(account, token.expose(), &request).await?
        }
        (None, Some(code)) => {
            let caller = api.known(call, call.bearer()?).await?;
            caller.must_be_of(account)?;
            let request = call.request(account.as_str(), &caller.principal().to_string())?;
            let confirmed = api.app.confirm_address_by_code(&caller, code.expose(), &request).await;
            confirmed.map_err(of_code)?
        }
        (None, None) | (Some(_), Some(_)) => {
            let rule = "Send the `token` of the link, or the `code` from the email with an access token.";
            return Err(Problem::bad_request("invalid_value", rule).with("field", "token"));
        }
    };
    Ok(NoContent(done.revision))
}

/// The error for a wrong code from a mail. The general text is for authenticator apps.
fn of_code(failure: Failure) -> Problem {
    if failure != Failure::WrongCode {
        return failure.into();
    }
    let detail =
        "The code is wrong. Send the code from the latest email; after 5 wrong codes, only its link works.";
    Problem::bad_request("wrong_code", detail).with("field", "code")
}

/// Reverts a change of the email address.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct EmailUndo {
    /// The parameter `t` of the link in the email.
    #[schema(value_type = String)]
    token: Secret<String>,
}

async fn undo_email(
    _: Anonymous,
    api: &Api,
    call: &Call,
    account: &str,
    body: Json<'_, EmailUndo>,
) -> Result<NoContent, Problem> {
    let body = body.parse()?;
    let account = account_id(account)?;
    let request = call.request(account.as_str(), "")?;
    let (_, done) = api.app.undo_address(account, body.token.expose(), &request).await?;
    Ok(NoContent(done.revision))
}
