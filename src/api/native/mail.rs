//! Email: recent deliveries, and the SMTP server.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::memberships::Changed;
use super::openid::language_of;
use super::{Api, Call, Operation, route};
use crate::access::Operator;
use crate::app::Failure;
use crate::app::mail::{MailStatus, NewMailServer, NewOAuthClient};
use crate::app::permit::ReadUsers;
use crate::call::bad_id;
use crate::domain::mail::outbox::{self, Mail, MailCommand, MailState};
use crate::domain::mail::server::{self, MailServer, OAuthClient};
use crate::domain::mail::{self, ItemId};
use crate::domain::{Action, Reply};
use crate::fields::{LabelText, LanguageTag, MailGrantText, PasswordText, Rfc3339};
use crate::handler::{Json, Listed, OptionalJson, Query, Shown};
use crate::http::problem::Problem;
use crate::names::{given, masked};
use crate::reply::{Page, PageQuery};
use crate::signed::{Reader, WriteSettings, WriteUsers, Writer};
use conclave_cluster::state::View;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/mail" => list)
            .read("listMails", "Lists recent emails and their delivery status, newest first")
            .about("Sent emails are listed for at least a day, failed and expired ones for a week."),
        route!(POST "/v1/accounts/{account}/mail/test" => test)
            .write("sendTestMail", "Sends a test email to the caller")
            .example(json!({"language": "en"}))
            .refuses(&[409]),
        route!(POST "/v1/accounts/{account}/mail/{mail}/retry" => retry, mail)
            .write("retryMail", "Retries a failed or queued email now")
            .about("Rejected if the link in the email has expired: the user must request a new one.")
            .refuses(&[400, 409]),
    ]
}

/// The SMTP server, for operators.
pub(super) fn cluster_operations() -> Vec<Operation> {
    let server = json!({
        "url": "smtps://mail.example.com", "user": "conclave", "password": "the SMTP password",
        "from": "Example <login@example.com>",
    });
    vec![
        route!(GET "/v1/cluster/mail" => show_server)
            .local("getClusterMail", "Shows the SMTP server and the delivery status")
            .about("Also works without a leader."),
        route!(PUT "/v1/cluster/mail" => set_server)
            .local("setMailServer", "Sets the SMTP server")
            .about(
                "Replaces all settings. Secrets are encrypted and never returned. You can omit them if `url` and `user` (and, \
                 for OAuth, `oauth_token_url` and `oauth_client_id`) are unchanged. The node then tests the connection: if \
                 that fails, the settings stay saved, and `answer` has the error.",
            )
            .example(server)
            .refuses(&[400, 503]),
        route!(DELETE "/v1/cluster/mail" => remove_server)
            .local("removeMailServer", "Removes the SMTP server, which disables email")
            .about("Until one is configured again, administrators pass invitation and reset links on themselves.")
            .refuses(&[400, 503]),
    ]
}

/// An email and its delivery status.
#[derive(Serialize, ToSchema)]
#[schema(as = Mail)]
struct MailView {
    /// The email's ID.
    id: String,
    /// The kind of email, such as `invitation` or `new_password`.
    kind: &'static str,
    /// The recipient, masked: the first character and the domain.
    to: String,
    /// `queued`, `sent`, `failed`, `expired`, or `shown` if an administrator got the link instead.
    state: &'static str,
    /// The number of delivery attempts.
    attempts: u32,
    /// The last response of the SMTP server, or the connection error.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    answer: Option<String>,
    /// When the email was queued.
    created_at: Rfc3339,
    /// The email is not sent after this time.
    expires_at: Rfc3339,
    /// The next attempt for a queued email.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    next_at: Option<Rfc3339>,
    /// When the email was sent, failed or expired.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    ended_at: Option<Rfc3339>,
}

impl MailView {
    fn new(mail: &Mail) -> Self {
        let (state, next_at, ended_at) = match mail.state {
            MailState::Queued { next } => ("queued", Some(next), None),
            MailState::Sent { at } => ("sent", None, Some(at)),
            MailState::Failed { at } => ("failed", None, Some(at)),
            MailState::Expired { at } => ("expired", None, Some(at)),
            MailState::Shown { at } => ("shown", None, Some(at)),
        };
        Self {
            id: mail.id.to_string(),
            kind: mail.content.text_kind().name(),
            to: masked(&mail.to),
            state,
            attempts: mail.attempts,
            answer: mail.answer.as_ref().map(ToString::to_string),
            created_at: Rfc3339::from(mail.created_at),
            expires_at: Rfc3339::from(mail.expires_at),
            next_at: next_at.map(Rfc3339::from),
            ended_at: ended_at.map(Rfc3339::from),
        }
    }
}

/// A test email.
#[derive(Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct TestMail {
    /// The language of the email. Default: the caller's, or else the account's.
    language: Option<LanguageTag>,
}

async fn list(by: Reader<ReadUsers>, query: Query<'_, PageQuery>) -> Result<Listed<MailView>, Problem> {
    let Reader { signed, permit } = &by;
    let page = query.parse()?;
    let limit = page.limit()?;
    let before = page.after()?;
    let found = outbox::list(permit.rows(), permit.account(), before, limit + 1)?;
    let page = Page::new(found, limit, |mail| mail.id.to_string(), |mail| MailView::new(&mail));
    Ok(Listed::new(signed.rows.revision(), &page))
}

async fn test(
    by: Writer<WriteSettings>,
    body: OptionalJson<'_, TestMail>,
) -> Result<Shown<MailView>, Problem> {
    let body = body.parse()?;
    let language = given(body.language.as_deref(), language_of)?;
    let action = Action::Mail(MailCommand::Test { language });
    let done = by.execute(action).await?;

    // Its id has the revision of the command that created it.
    let id = ItemId { revision: done.revision, number: 0 };
    let mail = outbox::find(&done.view, by.account(), id)?.ok_or_else(bad_id)?;
    Ok(Shown::new(done.revision, &MailView::new(&mail)))
}

async fn retry(by: Writer<WriteUsers>, mail: &str) -> Result<Shown<MailView>, Problem> {
    let id = mail.parse::<ItemId>().map_err(|_| bad_id())?;
    let action = Action::Mail(MailCommand::Retry { mail: id });
    let done = by.execute(action).await?;
    let mail = outbox::find(&done.view, by.account(), id)?.ok_or_else(bad_id)?;
    Ok(Shown::new(done.revision, &MailView::new(&mail)))
}

/// The SMTP server and the delivery status of all accounts. The counts cover at most 5,000 emails.
#[derive(Serialize, ToSchema)]
#[schema(as = ClusterMail)]
struct ClusterMailView {
    /// The SMTP server. Missing if none is set.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    server: Option<MailServerView>,
    /// Whether emails are sent. This also requires the cluster's URL: `PUT /v1/cluster/openid`.
    is_sending: bool,
    /// The number of emails that wait to be sent.
    queued: usize,
    /// When the oldest of them was queued.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    oldest_queued_at: Option<Rfc3339>,
    /// The number of emails sent in the last 24 hours.
    sent: usize,
    /// The number of emails that failed or expired in the last 24 hours.
    failed: usize,
    /// The SMTP server's response to the newest queued or failed email, or the connection error.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    answer: Option<String>,
}

/// The SMTP settings, without secrets.
#[derive(Serialize, ToSchema)]
#[schema(as = MailServer)]
struct MailServerView {
    /// The server's URL. Its scheme selects the encryption.
    url: String,
    /// The username for SMTP authentication.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    user: Option<String>,
    /// The sender of all emails.
    from: String,
    /// The `Reply-To` address.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    reply_to: Option<String>,
    /// The most emails a second.
    rate: u32,
    /// The OAuth token endpoint. Missing if OAuth is not used.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    oauth_token_url: Option<String>,
    /// The client ID with which the nodes request OAuth tokens. Missing if OAuth is not used.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    oauth_client_id: Option<String>,
    /// The scope that token requests ask for.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    oauth_scope: Option<String>,
    /// `client_credentials` or `refresh_token`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    oauth_grant_type: Option<&'static str>,
}

impl MailServerView {
    fn new(server: MailServer, oauth: Option<&OAuthClient>) -> Self {
        Self {
            url: server.url.to_string(),
            user: server.user.map(String::from),
            from: server.from.to_string(),
            reply_to: server.reply_to.map(String::from),
            rate: server.rate,
            oauth_token_url: oauth.map(|oauth| oauth.token_url.to_string()),
            oauth_client_id: oauth.map(|oauth| oauth.client_id.to_string()),
            oauth_scope: oauth.and_then(|oauth| oauth.scope.clone()).map(String::from),
            oauth_grant_type: oauth.map(|oauth| oauth.grant.name()),
        }
    }
}

/// The SMTP settings.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct MailServerRequest {
    /// `smtps://host` (TLS, port 465), `smtp://host` (STARTTLS, port 587), or without TLS (port 25): `smtp+private://host` for
    /// a relay in a private network, `smtp+plain://localhost` for the same machine.
    url: LabelText,
    /// The username for SMTP authentication. With OAuth, the email address of the sending mailbox.
    user: Option<LabelText>,
    /// The user's password. Not with OAuth.
    password: Option<PasswordText>,
    /// The sender of all emails: `login@example.com` or `Example <login@example.com>`.
    from: LabelText,
    /// The `Reply-To` address, if replies should not go to the sender.
    reply_to: Option<LabelText>,
    /// The most emails a second. Default: 10.
    #[schema(minimum = 1, maximum = 1_000)]
    rate: Option<u32>,
    /// The OAuth token endpoint. With it, the cluster authenticates by `XOAUTH2`.
    oauth_token_url: Option<LabelText>,
    /// The OAuth client ID. Required with `oauth_token_url`.
    oauth_client_id: Option<LabelText>,
    /// The OAuth client secret. Required for `client_credentials`.
    oauth_client_secret: Option<PasswordText>,
    /// The refresh token, for the grant `refresh_token`. If the provider rotates it, the new one is stored.
    oauth_refresh_token: Option<PasswordText>,
    /// The scope of token requests, such as `https://outlook.office365.com/.default`.
    oauth_scope: Option<LabelText>,
    /// `client_credentials` or `refresh_token`. Default: `refresh_token` if there is a new or a stored refresh token.
    oauth_grant_type: Option<MailGrantText>,
}

async fn show_server(_: Operator, api: &Api) -> Result<Shown<ClusterMailView>, Problem> {
    let rows = api.app.cluster.view();
    Ok(Shown::new(rows.revision(), &shown(api, &rows)?))
}

async fn set_server(
    _: Operator,
    api: &Api,
    call: &Call,
    body: Json<'_, MailServerRequest>,
) -> Result<Shown<ClusterMailView>, Problem> {
    let body = body.parse()?;
    let oauth = NewOAuthClient {
        token_url: body.oauth_token_url.map(Into::into),
        client_id: body.oauth_client_id.map(Into::into),
        client_secret: body.oauth_client_secret.map(Into::into),
        refresh_token: body.oauth_refresh_token.map(Into::into),
        scope: body.oauth_scope.map(Into::into),
        grant_type: body.oauth_grant_type.map(Into::into),
    };
    let server = NewMailServer {
        url: body.url.into(),
        user: body.user.map(Into::into),
        password: body.password.map(Into::into),
        from: body.from.into(),
        reply_to: body.reply_to.map(Into::into),
        rate: body.rate,
    };

    let done = api.app.set_mail_server_with(server, oauth, &call.request("", "operator")?).await?;
    let fault = api.app.try_mail_server(&done.view, call.context.deadline).await?;
    let view = shown(api, &done.view)?;
    let view = ClusterMailView { answer: fault, ..view };
    Ok(Shown::new(done.view.revision(), &view))
}

async fn remove_server(_: Operator, api: &Api, call: &Call) -> Result<Shown<Changed>, Problem> {
    let done = api.app.remove_mail_server(&call.request("", "operator")?).await?;
    let changed = done.reply != Reply::Changed(false);
    Ok(Shown::new(done.revision, &Changed { changed }))
}

fn shown(api: &Api, rows: &View) -> Result<ClusterMailView, Failure> {
    let MailStatus { queued, oldest_queued_at, sent, failed, answer } = api.app.mail_status(rows)?;
    let oauth = server::find_oauth(rows)?;
    Ok(ClusterMailView {
        server: api.app.mail_server(rows)?.map(|server| MailServerView::new(server, oauth.as_ref())),
        is_sending: mail::is_configured(rows)?,
        queued,
        oldest_queued_at: oldest_queued_at.map(Rfc3339::from),
        sent,
        failed,
        answer: answer.map(|answer| answer.to_string()),
    })
}
