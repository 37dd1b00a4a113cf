//! `/console/cluster/mail`: the SMTP server of all accounts, for operators.

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;
use warp::http::StatusCode;

use super::delivery::{self, TestResult};
use crate::api::Answer;
use crate::app::mail::{MailStatus, NewMailServer, NewOAuthClient};
use crate::app::openid::assurance::Assurance;
use crate::app::{Failure, Request};
use crate::cluster::{Operator, Tabs, tabs};
use crate::domain::authority::permission;
use crate::domain::mail::server;
use crate::domain::{Label, Rejection};
use crate::forms::{Errors, ask_first};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::numbers::grouped;
use crate::page::Page;
use crate::secret::Secret;
use crate::settings::rule_of;
use crate::time::Moment;

#[derive(Template)]
#[template(path = "cluster_mail.html", config = "pages/askama.toml")]
struct ServerPage {
    frame: Frame,
    tabs: Tabs,
    /// `None` without an SMTP server.
    status: Option<Status>,
    may_order: bool,
    may_test: bool,
    /// The page to add a factor, for an operator who has none.
    add_factor: Option<String>,
    /// The presets: query value, label, and whether it is the current one.
    providers: Vec<(&'static str, &'static str, bool)>,
    input: Form,
    errors: Errors,
}

/// The results of the last day.
struct Status {
    sent: String,
    failed: String,
    queued: String,
    oldest: Option<Moment>,
    /// The last response of the SMTP server to an email that is queued or has failed.
    answer: Option<Label>,
}

/// The fields have the names of the API.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Form {
    url: String,
    user: String,
    password: Option<Secret<String>>,
    from: String,
    reply_to: String,
    rate: String,
    oauth_token_url: String,
    oauth_client_id: String,
    oauth_client_secret: Option<Secret<String>>,
    oauth_refresh_token: Option<Secret<String>>,
    oauth_scope: String,
    oauth_grant_type: String,
}

#[derive(Deserialize)]
struct ServerQuery {
    provider: Option<String>,
}

const HOME: &str = "/console/cluster/mail";
const PROVIDERS: [(&str, &str); 4] = [
    ("smtp", "SMTP"),
    ("microsoft", "Microsoft 365"),
    ("google", "Google Workspace"),
    ("relay", "Private relay"),
];
const FIELDS: [&str; 12] = [
    "url",
    "user",
    "password",
    "from",
    "reply_to",
    "rate",
    "oauth_token_url",
    "oauth_client_id",
    "oauth_client_secret",
    "oauth_refresh_token",
    "oauth_scope",
    "oauth_grant_type",
];

impl Form {
    fn stored(rows: &View) -> Result<Self, Rejection> {
        let Some(server) = server::find(rows)? else { return Ok(Self::default()) };
        let text = |label: Option<Label>| label.map_or_default(String::from);
        let mut form = Self {
            url: server.url.into(),
            user: text(server.user),
            from: server.from.into(),
            reply_to: text(server.reply_to),
            rate: server.rate.to_string(),
            ..Self::default()
        };
        if let Some(oauth) = server::find_oauth(rows)? {
            (form.oauth_token_url, form.oauth_client_id) = (oauth.token_url.into(), oauth.client_id.into());
            (form.oauth_scope, form.oauth_grant_type) = (text(oauth.scope), oauth.grant.name().to_owned());
        }
        Ok(form)
    }

    /// The preset that these settings belong to.
    fn provider(&self) -> &'static str {
        if self.url.starts_with("smtp+private") {
            "relay"
        } else if self.url.contains("smtp.office365.com") {
            "microsoft"
        } else if self.url.contains("smtp.gmail.com") {
            "google"
        } else {
            "smtp"
        }
    }

    /// The form for another provider. It keeps the sender.
    fn with_preset(self, provider: &str) -> Self {
        let [url, oauth_token_url, oauth_scope, oauth_grant_type] = match provider {
            "microsoft" => [
                "smtp://smtp.office365.com:587",
                "https://login.microsoftonline.com/TENANT_ID/oauth2/v2.0/token",
                "https://outlook.office365.com/.default",
                "client_credentials",
            ],
            "google" => {
                ["smtps://smtp.gmail.com", "https://oauth2.googleapis.com/token", "", "refresh_token"]
            }
            "relay" => ["smtp+private://relay:25", "", "", ""],
            _ => [""; 4],
        }
        .map(str::to_owned);
        let Self { from, reply_to, rate, .. } = self;
        Self { url, from, reply_to, rate, oauth_token_url, oauth_scope, oauth_grant_type, ..Self::default() }
    }

    fn uses_oauth(&self) -> bool {
        [&self.oauth_token_url, &self.oauth_client_id, &self.oauth_scope].iter().any(|text| !text.is_empty())
            || Self::is_typed(self.oauth_client_secret.as_ref())
            || Self::is_typed(self.oauth_refresh_token.as_ref())
    }

    /// Whether a rejected form had a secret. The page never contains one, so the user must enter it again.
    fn has_lost_secret(&self) -> bool {
        [&self.password, &self.oauth_client_secret, &self.oauth_refresh_token]
            .iter()
            .any(|secret| Self::is_typed(secret.as_ref()))
    }

    fn is_typed(secret: Option<&Secret<String>>) -> bool {
        secret.is_some_and(|secret| !secret.expose().is_empty())
    }

    fn settings(&self) -> (NewMailServer, NewOAuthClient) {
        let rate = self.rate.trim();
        let server = NewMailServer {
            url: self.url.clone(),
            user: Some(self.user.clone()),
            password: self.password.clone(),
            from: self.from.clone(),
            reply_to: Some(self.reply_to.clone()),
            // Zero gets the error that names the range.
            rate: (!rate.is_empty()).then(|| rate.parse().unwrap_or(0)),
        };
        let oauth = NewOAuthClient {
            token_url: Some(self.oauth_token_url.clone()),
            client_id: Some(self.oauth_client_id.clone()),
            client_secret: self.oauth_client_secret.clone(),
            refresh_token: self.oauth_refresh_token.clone(),
            scope: Some(self.oauth_scope.clone()),
            grant_type: Some(self.oauth_grant_type.clone()),
        };
        (server, oauth)
    }
}

pub(super) async fn server_page(page: &Page<'_>, operator: &Operator) -> Answer {
    let ServerQuery { provider } = page.call.query()?;
    let stored = Form::stored(page.view)?;
    let form = match provider.filter(|provider| provider != stored.provider()) {
        Some(provider) => stored.with_preset(&provider),
        None => stored,
    };
    page.show(&ServerPage::new(page, operator, page.view, form, Errors::default())?)
}

impl ServerPage {
    fn new(
        page: &Page<'_>,
        operator: &Operator,
        rows: &View,
        input: Form,
        errors: Errors,
    ) -> Result<Self, Problem> {
        let MailStatus { queued, oldest_queued_at, sent, failed, answer } = page.app.mail_status(rows)?;
        let [sent, failed, queued] = [sent, failed, queued].map(|count| grouped(count as u64));
        let oldest = oldest_queued_at.map(|at| Moment::new(at, page.now()));
        let lacks_factor = page.browser.within_reach == Assurance::Password;
        Ok(Self {
            frame: Frame::new(page, Section::Cluster, "SMTP server")?,
            tabs: tabs("Email"),
            status: server::find(rows)?.map(|_| Status { sent, failed, queued, oldest, answer }),
            may_order: operator.may_order(),
            may_test: page.holds(permission::WRITE_SETTINGS)?,
            add_factor: lacks_factor.then(|| format!("{}/factors", page.issuer.endpoints)),
            providers: PROVIDERS.map(|(id, label)| (id, label, id == input.provider())).into(),
            input,
            errors,
        })
    }

    /// The page with the stored settings and an error.
    fn failed(page: &Page<'_>, operator: &Operator, rows: &View, error: String) -> Result<Self, Problem> {
        Self::new(page, operator, rows, Form::stored(rows)?, Errors::one("", error))
    }
}

/// Records who changes the SMTP server: its owner can read the links in all emails.
async fn sign(page: &Page<'_>, what: &str, request: &Request) -> Result<(), Failure> {
    let reason = Label::parse("in the console")?;
    page.app.sign_order(page.caller, page.browser, what.to_owned(), &reason, request).await
}

pub(super) async fn save(page: &Page<'_>, operator: &Operator) -> Answer {
    operator.must_order()?;
    let form: Form = page.form()?;
    let request = page.request()?;
    sign(page, "set the SMTP server", &request).await.map_err(|failure| page.problem(failure))?;
    let (server, oauth) = form.settings();
    let set = match page.app.set_mail_server_with(server, oauth, &request).await {
        Ok(set) => set,
        Err(failure) => {
            let other = || rule_of(&failure).map(|rule| Errors::one("", rule));
            let Some(errors) = Errors::of(&failure, &FIELDS).or_else(other) else {
                return Err(page.problem(failure));
            };
            return page.invalid(&ServerPage::new(page, operator, page.view, form, errors)?);
        }
    };
    match page.app.try_mail_server(&set.view, page.deadline).await? {
        None => page.done(HOME, "Saved. The connection to the SMTP server works.", None),
        Some(fault) => {
            let error = format!("Saved, but this node cannot connect: {fault}");
            page.show(&ServerPage::failed(page, operator, &set.view, error)?)
        }
    }
}

/// Sends a test email to the operator.
pub(super) async fn test(page: &Page<'_>, operator: &Operator) -> Answer {
    let (status, error) = match delivery::test(page, None).await? {
        TestResult::Good(message) => return page.done(HOME, &message, None),
        TestResult::Undelivered(error) => (StatusCode::OK, error),
        TestResult::Invalid(error) => (StatusCode::UNPROCESSABLE_ENTITY, error),
    };
    page.render(status, &ServerPage::failed(page, operator, page.view, error)?)
}

pub(super) async fn ask_to_remove(page: &Page<'_>, operator: &Operator) -> Answer {
    operator.must_order()?;
    let frame = Frame::new(page, Section::Cluster, "Remove the SMTP server?")?;
    let text = "No account can send email any more: users cannot reset their passwords, and administrators must pass on \
                links themselves. The stored credentials are deleted.";
    let same = "conclave mail remove   # DELETE /v1/cluster/mail".to_owned();
    ask_first(page, frame, text, "Remove SMTP server", HOME.to_owned(), same)
}

pub(super) async fn remove(page: &Page<'_>, operator: &Operator) -> Answer {
    operator.must_order()?;
    let request = page.request()?;
    let rejected = |failure| -> Problem { page.problem(failure) };
    sign(page, "remove the SMTP server", &request).await.map_err(rejected)?;
    page.app.remove_mail_server(&request).await.map_err(rejected)?;
    page.done(HOME, "The SMTP server was removed.", None)
}
