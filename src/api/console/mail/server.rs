//! `/console/cluster/mail`: the mail server of all accounts, for operators.

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use crate::api::Answer;
use crate::api::console::cluster::{Operator, Tabs, tabs};
use crate::api::console::forms::ask_first;
use crate::api::console::frame::{Frame, Section};
use crate::api::console::numbers::grouped;
use crate::api::console::page::Page;
use crate::api::console::settings::rule_of;
use crate::api::console::time::Moment;
use crate::app::mail::{MailStatus, NewMailServer};
use crate::app::openid::assurance::Assurance;
use crate::app::{Failure, Request};
use crate::domain::mail::server::MailServer;
use crate::domain::{Label, Rejection};
use crate::http::problem::Problem;
use crate::secret::Secret;

#[derive(Template)]
#[template(path = "cluster_mail.html", config = "src/api/console/pages/askama.toml")]
struct ServerPage {
    frame: Frame,
    tabs: Tabs,
    has_server: bool,
    /// The results of the last day.
    sent: String,
    failed: String,
    queued: String,
    oldest: Option<Moment>,
    /// The last response of the mail server to a mail that waits or failed.
    answer: String,
    may_order: bool,
    /// The page to add a second factor, for an operator who has none.
    add_factor: Option<String>,
    fields: Vec<Field>,
    /// An error that belongs to no single field.
    error: Option<String>,
}

struct Field {
    name: &'static str,
    label: &'static str,
    hint: &'static str,
    kind: &'static str,
    is_needed: bool,
    value: String,
    error: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Form {
    url: String,
    user: Option<String>,
    password: Option<Secret<String>>,
    from: String,
    reply_to: Option<String>,
    rate: Option<u32>,
}

const HOME: &str = "/console/cluster/mail";

impl Form {
    fn of(server: MailServer) -> Self {
        Self {
            url: server.url.to_string(),
            user: server.user.map(String::from),
            password: None,
            from: server.from.to_string(),
            reply_to: server.reply_to.map(String::from),
            rate: Some(server.rate),
        }
    }

    /// The fields, with the error of one of them.
    fn fields(&self, wrong: Option<(&str, &str)>) -> Vec<Field> {
        let text = |text: Option<&str>| text.unwrap_or_default().to_owned();
        let rate = self.rate.map(|rate| rate.to_string());
        // The page never contains the password. Without this hint, the user would not notice that it is missing.
        let lost = wrong.and(self.password.as_ref()).map(|_| "Type it once more.");
        [
            (
                "url",
                "Server",
                "smtps://mail.example.com, or smtp:// for STARTTLS. On this machine, smtp+plain://localhost.",
                self.url.clone(),
            ),
            ("from", "Sender", "As Example <login@example.com>.", self.from.clone()),
            ("user", "User name", "If the server asks for one.", text(self.user.as_deref())),
            ("password", "Password", "Leave it empty to keep the one that is stored.", String::new()),
            (
                "reply_to",
                "Replies to",
                "If they go elsewhere than to the sender.",
                text(self.reply_to.as_deref()),
            ),
            ("rate", "Mails a second", "As many as the server takes; 10 by default.", text(rate.as_deref())),
        ]
        .map(|(name, label, hint, value)| Field {
            name,
            label,
            hint,
            kind: match name {
                "password" => "password",
                "rate" => "number",
                _ => "text",
            },
            is_needed: matches!(name, "url" | "from"),
            value,
            error: wrong
                .filter(|(field, _)| *field == name)
                .map(|(_, rule)| rule)
                .or(lost.filter(|_| name == "password"))
                .map(str::to_owned),
        })
        .into()
    }
}

pub(super) async fn server_page(page: &Page<'_>, operator: &Operator) -> Answer {
    let server = page.app.mail_server(page.view)?;
    let stored = server.map(Form::of).unwrap_or_default();
    show_server(page, operator, &stored, None)
}

/// The page, with the typed values and the reason for the rejection.
fn show_server(page: &Page<'_>, operator: &Operator, form: &Form, refusal: Option<(&str, &str)>) -> Answer {
    let (view, now) = (page.view, page.now());
    let MailStatus { queued, oldest_queued_at, sent, failed, answer } = page.app.mail_status(view)?;
    let fields = form.fields(refusal);
    let has_field = refusal.is_some_and(|(name, _)| fields.iter().any(|field| field.name == name));
    let lacks_factor = page.browser.within_reach == Assurance::Password;
    let template = ServerPage {
        frame: Frame::new(page, Section::Cluster, "Mail server")?,
        tabs: tabs("Email"),
        has_server: page.app.mail_server(view)?.is_some(),
        sent: grouped(sent as u64),
        failed: grouped(failed as u64),
        queued: grouped(queued as u64),
        oldest: oldest_queued_at.map(|at| Moment::new(at, now)),
        answer: answer.map(String::from).unwrap_or_default(),
        may_order: operator.may_order(),
        add_factor: lacks_factor.then(|| format!("{}/factors", page.issuer.endpoints)),
        fields,
        error: refusal.filter(|_| !has_field).map(|(_, rule)| rule.to_owned()),
    };
    let status = if refusal.is_some() { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
    page.render(status, &template)
}

/// Records who changes the mail server: the owner of the server can read the links in all mails.
async fn sign(page: &Page<'_>, what: &str, request: &Request) -> Result<(), Failure> {
    let reason = Label::parse("in the console")?;
    page.app.sign_order(page.caller, page.browser, what.to_owned(), &reason, request).await
}

pub(super) async fn save(page: &Page<'_>, operator: &Operator) -> Answer {
    operator.must_order()?;
    let form: Form = page.form()?;
    let request = page.request()?;
    let signing = sign(page, "set the mail server", &request).await;
    signing.map_err(|failure| page.problem(failure))?;
    let Form { url, user, password, from, reply_to, rate } = &form;
    let server = NewMailServer {
        url: url.trim().to_owned(),
        user: user.clone(),
        password: password.clone(),
        from: from.trim().to_owned(),
        reply_to: reply_to.clone(),
        rate: *rate,
    };
    let set = match page.app.set_mail_server(server, &request).await {
        Ok(set) => set,
        Err(failure) => {
            let Some(rule) = rule_of(&failure) else { return Err(page.problem(failure)) };
            let mut name = "";
            if let Failure::Rejected(Rejection::Invalid { field, .. }) = &failure {
                name = field;
            }
            return show_server(page, operator, &form, Some((name, rule.as_str())));
        }
    };
    let message = match page.app.try_mail_server(&set.view, page.deadline).await? {
        None => "Saved. The mail server answers, and mails are sent.".to_owned(),
        Some(fault) => format!("Saved, but this node cannot use the mail server: {fault}"),
    };
    page.done(HOME, &message, None)
}

pub(super) async fn ask_to_remove(page: &Page<'_>, operator: &Operator) -> Answer {
    operator.must_order()?;
    let frame = Frame::new(page, Section::Cluster, "Remove the mail server?")?;
    let text = "No account sends mails any more: nobody can ask for a new password, and administrators hand \
                links on themselves. The password of the server is forgotten.";
    let same = "conclave mail remove   # DELETE /v1/cluster/mail".to_owned();
    ask_first(page, frame, text, "Remove it", HOME.to_owned(), same)
}

pub(super) async fn remove(page: &Page<'_>, operator: &Operator) -> Answer {
    operator.must_order()?;
    let request = page.request()?;
    let refused = |failure| -> Problem { page.problem(failure) };
    sign(page, "remove the mail server", &request).await.map_err(refused)?;
    page.app.remove_mail_server(&request).await.map_err(refused)?;
    page.done(HOME, "The mail server is removed. No more mails are sent.", None)
}
