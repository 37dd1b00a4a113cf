//! `/console/cluster/mail`: the mail server of all accounts, for operators.

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use crate::api::call::Call;
use crate::api::console::cluster::{Operator, Tabs, tabs};
use crate::api::console::cluster_words::grouped;
use crate::api::console::forms::{ask_first, fields_of};
use crate::api::console::frame::{Frame, Section, done, show};
use crate::api::console::settings::rule_of;
use crate::api::console::time::Moment;
use crate::api::{Answer, Api};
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

pub(super) async fn server_page(api: &Api, call: &Call, operator: &Operator) -> Answer {
    let server = api.app.mail_server(&operator.signed.view)?;
    let stored = server.map(Form::of).unwrap_or_default();
    show_server(api, call, operator, &stored, None)
}

/// The page, with the typed values and the reason for the rejection.
fn show_server(
    api: &Api,
    call: &Call,
    operator: &Operator,
    form: &Form,
    refusal: Option<(&str, &str)>,
) -> Answer {
    let signed = &operator.signed;
    let (view, now) = (&signed.view, signed.now(api));
    let MailStatus { queued, oldest_queued_at, sent, failed, answer } = api.app.mail_status(view)?;
    let fields = form.fields(refusal);
    let has_place = refusal.is_some_and(|(name, _)| fields.iter().any(|field| field.name == name));
    let lacks_factor = signed.browser.within_reach == Assurance::Password;
    let page = ServerPage {
        frame: Frame::new(api, call, signed, Section::Cluster, "Mail server")?,
        tabs: tabs("Mail"),
        has_server: api.app.mail_server(view)?.is_some(),
        sent: grouped(sent as u64),
        failed: grouped(failed as u64),
        queued: grouped(queued as u64),
        oldest: oldest_queued_at.map(|at| Moment::new(at, now)),
        answer: answer.map(String::from).unwrap_or_default(),
        may_order: operator.may_order(),
        add_factor: lacks_factor.then(|| format!("{}/factors", signed.place.endpoints)),
        fields,
        error: refusal.filter(|_| !has_place).map(|(_, rule)| rule.to_owned()),
    };
    let status = if refusal.is_some() { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
    show(signed, call, status, &page)
}

/// Records who changes the mail server: the owner of the server can read the links in all mails.
async fn sign(api: &Api, operator: &Operator, what: &str, request: &Request) -> Result<(), Failure> {
    let (signed, reason) = (&operator.signed, Label::parse("in the console")?);
    api.app.sign_order(&signed.caller, &signed.browser, what.to_owned(), &reason, request).await
}

pub(super) async fn save(api: &Api, call: &Call, operator: &Operator) -> Answer {
    operator.must_order()?;
    let signed = &operator.signed;
    let form: Form = fields_of(call)?;
    let request = signed.request(call)?;
    let signing = sign(api, operator, "set the mail server", &request).await;
    signing.map_err(|failure| signed.refused(call, failure))?;
    let Form { url, user, password, from, reply_to, rate } = &form;
    let wanted = NewMailServer {
        url: url.trim().to_owned(),
        user: user.clone(),
        password: password.clone(),
        from: from.trim().to_owned(),
        reply_to: reply_to.clone(),
        rate: *rate,
    };
    let set = match api.app.set_mail_server(wanted, &request).await {
        Ok(set) => set,
        Err(failure) => {
            let Some(rule) = rule_of(&failure) else { return Err(signed.refused(call, failure)) };
            let mut name = "";
            if let Failure::Rejected(Rejection::Invalid { field, .. }) = &failure {
                name = field;
            }
            return show_server(api, call, operator, &form, Some((name, rule.as_str())));
        }
    };
    let said = match api.app.try_mail_server(&set.view, call.context.deadline).await? {
        None => "Saved. The mail server answers, and mails are sent.".to_owned(),
        Some(fault) => format!("Saved, but this node cannot use the mail server: {fault}"),
    };
    done(signed, HOME, &said, None)
}

pub(super) async fn ask_to_remove(api: &Api, call: &Call, operator: &Operator) -> Answer {
    operator.must_order()?;
    let signed = &operator.signed;
    let frame = Frame::new(api, call, signed, Section::Cluster, "Remove the mail server?")?;
    let text = "No account sends mails any more: nobody can ask for a new password, and administrators hand \
                links on themselves. The password of the server is forgotten.";
    let same = "conclave mail remove   # DELETE /v1/cluster/mail".to_owned();
    ask_first(signed, call, frame, text, "Remove it", HOME.to_owned(), same)
}

pub(super) async fn remove(api: &Api, call: &Call, operator: &Operator) -> Answer {
    operator.must_order()?;
    let signed = &operator.signed;
    let request = signed.request(call)?;
    let refused = |failure| -> Problem { signed.refused(call, failure) };
    sign(api, operator, "remove the mail server", &request).await.map_err(refused)?;
    api.app.remove_mail_server(&request).await.map_err(refused)?;
    done(signed, HOME, "The mail server is removed. No more mails are sent.", None)
}
