//! Mails: the sent mails, their delivery status, and the mail server.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::memberships::Changed;
use super::openid::language_of;
use super::{Answer, Api, Call, Operation, route};
use crate::api::call::bad_id;
use crate::api::names::{given, masked};
use crate::api::reply::{self, Page, PageQuery, time};
use crate::api::signed::{Reader, WriteSettings, WriteUsers, Writer, signed_command};
use crate::app::Failure;
use crate::app::mail::{MailStatus, NewMailServer};
use crate::app::permit::ReadUsers;
use crate::domain::mail::outbox::{self, Mail, MailCommand, MailState};
use crate::domain::mail::server::MailServer;
use crate::domain::mail::{self, ItemId};
use crate::domain::{Action, Reply};
use crate::secret::Secret;
use conclave_cluster::state::View;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/mail", Reader<ReadUsers> => list)
            .read("listMails", "Lists the account's emails, newest first")
            .about(
                "Sent emails are listed for at least a day, others for a week. `answer` is the SMTP server's last \
                 response, or why it could not be reached. The state `shown` means that no email is sent: an \
                 administrator got the link instead.",
            )
            .query::<PageQuery>()
            .lists::<MailView>(),
        route!(POST "/v1/accounts/{account}/mail/test", Writer<WriteSettings> => test)
            .write("sendTestMail", "Sends a test email to yourself")
            .may_take::<TestMail>(json!({"language": "en"}))
            .gives::<MailView>()
            .refuses(&[409]),
        route!(POST "/v1/accounts/{account}/mail/{mail}/retry", Writer<WriteUsers> => retry, mail)
            .write("retryMail", "Retries a failed or queued email now")
            .about("An email whose link has expired is rejected: its user must request a new one.")
            .gives::<MailView>()
            .refuses(&[400, 409]),
    ]
}

/// The mail server, for operators.
pub(super) fn cluster_operations() -> Vec<Operation> {
    let server = json!({
        "url": "smtps://mail.example.com", "user": "conclave", "password": "a password of that server",
        "from": "Example <login@example.com>",
    });
    vec![
        route!(GET "/v1/cluster/mail", operator => show_server)
            .local("getClusterMail", "Shows the SMTP server and the email delivery status")
            .about("Works without a leader too.")
            .stamped()
            .gives::<ClusterMailView>(),
        route!(PUT "/v1/cluster/mail", operator => set_server)
            .local("setMailServer", "Configures the SMTP server")
            .about(
                "`url` is `smtps://host`, `smtp://host` (with STARTTLS) or, for a server on the same machine, \
                 `smtp+plain://localhost`. The password is never shown again. You can omit it if `url` and `user` \
                 are unchanged. The node tests the connection: if that fails, `answer` says why.",
            )
            .stamped()
            .takes::<MailServerRequest>(server)
            .refuses(&[400, 503])
            .gives::<ClusterMailView>(),
        route!(DELETE "/v1/cluster/mail", operator => remove_server)
            .local("removeMailServer", "Removes the SMTP server")
            .about("From now on, no emails are sent.")
            .stamped()
            .refuses(&[400, 503])
            .gives::<Changed>(),
    ]
}

/// An outgoing email.
#[derive(Serialize, ToSchema)]
#[schema(as = Mail)]
struct MailView {
    /// The email's ID.
    id: String,
    /// The template that it uses, such as `invitation`.
    kind: &'static str,
    /// The recipient, masked except for the beginning and the domain.
    to: String,
    /// `queued`, `sent`, `failed`, `expired` or `shown`.
    state: &'static str,
    /// The number of delivery attempts.
    attempts: u32,
    /// The SMTP server's last response, or why it could not be reached.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    answer: Option<String>,
    /// When it was created (RFC 3339).
    #[schema(format = DateTime)]
    created_at: String,
    /// After this time, it is no longer sent (RFC 3339).
    #[schema(format = DateTime)]
    expires_at: String,
    /// The time of the next delivery attempt (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, format = DateTime)]
    next_at: Option<String>,
    /// When it was delivered or failed permanently (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, format = DateTime)]
    ended_at: Option<String>,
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
            created_at: time(mail.created_at),
            expires_at: time(mail.expires_at),
            next_at: next_at.map(time),
            ended_at: ended_at.map(time),
        }
    }
}

/// A test email.
#[derive(Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct TestMail {
    /// The language of the email, as a tag such as `de`: one of those of the hosted pages.
    language: Option<String>,
}

async fn list(_: &Api, call: &Call, by: &Reader<ReadUsers>) -> Answer {
    let Reader { signed, permit } = by;
    let page: PageQuery = call.query()?;
    let (limit, before) = (page.limit()?, page.after()?);
    let found = outbox::list(permit.rows(), permit.account(), before, limit + 1)?;
    let page = Page::new(found, limit, |mail| mail.id.to_string(), |mail| MailView::new(&mail));
    Ok(reply::at(signed.rows.revision(), StatusCode::OK, &page))
}

async fn test(api: &Api, call: &Call, by: &Writer<WriteSettings>) -> Answer {
    let Writer { caller, request, .. } = by;
    let body: TestMail = call.json_or_default()?;
    let language = given(body.language.as_deref(), language_of)?;
    let action = Action::Mail(MailCommand::Test { language });
    let done = api.app.execute(&signed_command(call, caller, request, None, action)?, request).await?;
    // Its id has the revision of the command that created it.
    let id = ItemId { revision: done.revision, number: 0 };
    let mail = outbox::find(&done.view, caller.account(), id)?.ok_or_else(bad_id)?;
    Ok(reply::at(done.revision, StatusCode::OK, &MailView::new(&mail)))
}

async fn retry(api: &Api, call: &Call, by: &Writer<WriteUsers>, mail: &str) -> Answer {
    let Writer { caller, request, .. } = by;
    let id = mail.parse::<ItemId>().map_err(|_| bad_id())?;
    let action = Action::Mail(MailCommand::Retry { mail: id });
    let done = api.app.execute(&signed_command(call, caller, request, None, action)?, request).await?;
    let mail = outbox::find(&done.view, caller.account(), id)?.ok_or_else(bad_id)?;
    Ok(reply::at(done.revision, StatusCode::OK, &MailView::new(&mail)))
}

/// The cluster's email delivery status. The counts cover the last day; with very many emails, only a part.
#[derive(Serialize, ToSchema)]
#[schema(as = ClusterMail)]
struct ClusterMailView {
    /// The SMTP server. Missing if none is configured.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    server: Option<MailServerView>,
    /// Whether emails are sent. This also requires the cluster's URL: `PUT /v1/cluster/openid`.
    is_sending: bool,
    /// The number of queued emails.
    queued: usize,
    /// When the oldest queued email was created (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, format = DateTime)]
    oldest_queued_at: Option<String>,
    /// The number of emails that the SMTP server accepted.
    sent: usize,
    /// The number of emails that failed permanently.
    failed: usize,
    /// The SMTP server's response to the newest queued or failed email, or why it could not be reached.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    answer: Option<String>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = MailServer)]
struct MailServerView {
    /// The URL of the SMTP server, such as `smtps://smtp.example.com`, without credentials.
    url: String,
    /// The username for SMTP authentication.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    user: Option<String>,
    /// The sender, such as `Fernway <id@example.com>`.
    from: String,
    /// The `Reply-To` address.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    reply_to: Option<String>,
    /// The maximum number of emails a second: 1 to 1000, by default 10.
    rate: u32,
}

impl From<MailServer> for MailServerView {
    fn from(server: MailServer) -> Self {
        Self {
            url: server.url.to_string(),
            user: server.user.map(|user| user.to_string()),
            from: server.from.to_string(),
            reply_to: server.reply_to.map(|reply_to| reply_to.to_string()),
            rate: server.rate,
        }
    }
}

/// The SMTP server and sender.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct MailServerRequest {
    /// The URL of the SMTP server, such as `smtps://smtp.example.com`, without credentials.
    url: String,
    /// The username for SMTP authentication.
    user: Option<String>,
    /// The password for SMTP authentication. It is stored encrypted and never shown.
    #[schema(value_type = Option<String>, format = Password)]
    password: Option<Secret<String>>,
    /// The sender, such as `Fernway <id@example.com>`.
    from: String,
    /// The `Reply-To` address.
    reply_to: Option<String>,
    /// The maximum number of emails a second: 1 to 1000, by default 10.
    rate: Option<u32>,
}

async fn show_server(api: &Api, _: &Call) -> Answer {
    let rows = api.app.cluster.view();
    Ok(reply::at(rows.revision(), StatusCode::OK, &shown(api, &rows)?))
}

async fn set_server(api: &Api, call: &Call) -> Answer {
    let MailServerRequest { url, user, password, from, reply_to, rate } = call.json()?;
    let wanted = NewMailServer { url, user, password, from, reply_to, rate };
    let done = api.app.set_mail_server(wanted, &call.request("", "operator")?).await?;
    let fault = api.app.try_mail_server(&done.view, call.context.deadline).await?;
    let view = shown(api, &done.view)?;
    let view = ClusterMailView { answer: fault.or(view.answer), ..view };
    Ok(reply::at(done.view.revision(), StatusCode::OK, &view))
}

async fn remove_server(api: &Api, call: &Call) -> Answer {
    let done = api.app.remove_mail_server(&call.request("", "operator")?).await?;
    let changed = done.reply != Reply::Changed(false);
    Ok(reply::at(done.revision, StatusCode::OK, &Changed { changed }))
}

fn shown(api: &Api, rows: &View) -> Result<ClusterMailView, Failure> {
    let MailStatus { queued, oldest_queued_at, sent, failed, answer } = api.app.mail_status(rows)?;
    Ok(ClusterMailView {
        server: api.app.mail_server(rows)?.map(MailServerView::from),
        is_sending: mail::is_configured(rows)?,
        queued,
        oldest_queued_at: oldest_queued_at.map(time),
        sent,
        failed,
        answer: answer.map(|answer| answer.to_string()),
    })
}
