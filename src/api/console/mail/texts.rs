//! The texts of mails. Administrators can change them, after a preview.

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;
use warp::http::StatusCode;
use warp::http::header::{CONTENT_SECURITY_POLICY, CONTENT_TYPE, HeaderName, HeaderValue};
use warp::reply::Response;

use super::labels;
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::console::forms::{Change, Errors, undo_of};
use crate::api::console::frame::{Frame, Section};
use crate::api::console::page::Page;
use crate::api::console::settings::rule_of;
use crate::app::mail::{built_in_text, languages};
use crate::app::permit::ReadSettings;
use crate::app::{Done, Failure};
use crate::domain::authority::permission;
use crate::domain::mail::outbox::MailCommand;
use crate::domain::mail::text::{self, MailText, TextKind, in_braces};
use crate::domain::openid::settings;
use crate::domain::{AccountId, Action, Label, Rejection, Reply};
use crate::http::problem::Problem;

/// A text in the list.
pub(super) struct TextRow {
    pub(super) name: &'static str,
    pub(super) when: &'static str,
    pub(super) page: String,
    /// Whether the account has its own text.
    pub(super) is_own: bool,
}

#[derive(Template)]
#[template(path = "mail_text.html", config = "src/api/console/pages/askama.toml")]
struct TextPage {
    frame: Frame,
    /// The address of this page.
    here: String,
    /// The name of the text in the API.
    id: String,
    when: &'static str,
    /// The languages of this mail: address, label, and whether it is the current one.
    languages: Vec<(String, &'static str, bool)>,
    input: TextInput,
    /// The placeholders that the text may contain, in braces.
    placeholders: Vec<String>,
    is_own: bool,
    may_write: bool,
    /// The text that another user has saved in the meantime.
    theirs: Option<MailText>,
    errors: Errors,
    /// The result for a text that is not saved yet.
    message: Option<&'static str>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct TextInput {
    subject: String,
    body: String,
    /// The revision of the text that was changed.
    revision: u64,
}

/// The text in the path.
struct TextId {
    account: AccountId,
    kind: TextKind,
    language: Label,
}

/// The values that a page shows in addition to the stored text.
#[derive(Default)]
struct FormState {
    input: Option<TextInput>,
    is_stale: bool,
    errors: Option<Errors>,
    message: Option<&'static str>,
}

/// A mail contains inline styles. The sandbox gives the page its own origin, without scripts and forms.
const POLICY: &str = "sandbox; default-src 'none'; style-src 'unsafe-inline'; form-action 'none'; \
    frame-ancestors 'none'; base-uri 'none'";

impl TextId {
    fn read(page: &Page<'_>) -> Result<Self, Problem> {
        let kind = TextKind::parse(page.call.parameter("kind")).map_err(|_| bad_id())?;
        let language = languages().find(|tag| *tag == page.call.parameter("language")).ok_or_else(bad_id)?;
        Ok(Self { account: page.account, kind, language: Label::parse(language)? })
    }

    fn page(&self) -> String {
        page_of(self.account, self.kind, self.language.as_str())
    }

    fn revision(&self, rows: &View) -> u64 {
        text::revision(rows, self.account, self.kind, self.language.as_str())
    }

    /// The account's own text, if it has one.
    fn own(&self, rows: &View) -> Result<Option<MailText>, Rejection> {
        text::find(rows, self.account, self.kind, self.language.as_str())
    }

    fn stored(&self, rows: &View) -> Result<MailText, Rejection> {
        Ok(self.own(rows)?.unwrap_or_else(|| built_in_text(self.kind, &self.language)))
    }
}

impl TextInput {
    fn text(&self) -> MailText {
        // Browsers send line breaks as `\r\n`.
        MailText { subject: self.subject.trim().to_owned(), text: self.body.replace("\r\n", "\n") }
    }
}

fn page_of(account: AccountId, kind: TextKind, language: &str) -> String {
    format!("/console/{account}/mail/texts/{}/{language}", kind.name())
}

fn name_of(language: &'static str) -> &'static str {
    match language {
        "en" => "English",
        "de" => "German",
        other => other,
    }
}

/// All texts, in the language of the account. `None` if the user may not read them.
pub(super) fn list(page: &Page<'_>) -> Result<Option<Vec<TextRow>>, Problem> {
    if !page.holds(permission::READ_SETTINGS)? {
        return Ok(None);
    }
    let (rows, account) = (page.view, page.account);
    let usual = settings::of(rows, account)?.language;
    let is_usual = |tag: &&str| usual.as_ref().is_some_and(|usual| usual.as_str() == *tag);
    let language = languages().find(is_usual).or_else(|| languages().next()).unwrap_or_default();
    let row = |kind: TextKind| -> Result<TextRow, Problem> {
        let (name, when) = labels::of(kind);
        let is_own = text::find(rows, account, kind, language)?.is_some();
        Ok(TextRow { name, when, page: page_of(account, kind, language), is_own })
    };
    TextKind::ALL.into_iter().map(row).collect::<Result<_, _>>().map(Some)
}

pub(super) async fn text_page(page: &Page<'_>) -> Answer {
    show_text(page, &TextId::read(page)?, FormState::default())
}

fn show_text(page: &Page<'_>, text_id: &TextId, state: FormState) -> Answer {
    let permit = page.current_permit::<ReadSettings>()?;
    let (rows, revision) = (permit.rows(), text_id.revision(permit.rows()));
    let stored = text_id.stored(rows)?;
    let FormState { input, is_stale, errors, message } = state;
    let status = match &errors {
        _ if is_stale => StatusCode::PRECONDITION_FAILED,
        Some(_) => StatusCode::UNPROCESSABLE_ENTITY,
        None => StatusCode::OK,
    };
    let input = match input {
        // The user now sees both versions, so saving again replaces the newer one.
        Some(input) if is_stale => TextInput { revision, ..input },
        Some(input) => input,
        None => TextInput { subject: stored.subject.clone(), body: stored.text.clone(), revision },
    };
    let (name, when) = labels::of(text_id.kind);
    let language = |tag: &'static str| {
        let path = page_of(text_id.account, text_id.kind, tag);
        (path, name_of(tag), tag == text_id.language.as_str())
    };
    let template = TextPage {
        frame: Frame::new(page, Section::Mail, format!("Mail: {name}"))?,
        here: text_id.page(),
        id: format!("{}/{}", text_id.kind.name(), text_id.language),
        when,
        languages: languages().map(language).collect(),
        input,
        placeholders: text_id.kind.names().into_iter().map(in_braces).collect(),
        is_own: text_id.own(rows)?.is_some(),
        may_write: page.holds(permission::WRITE_SETTINGS)?,
        theirs: is_stale.then_some(stored),
        errors: errors.unwrap_or_default(),
        message,
    };
    page.render(status, &template)
}

/// The form again with its error, or the problem if the form cannot correct it.
fn show_failure(page: &Page<'_>, text_id: &TextId, input: TextInput, failure: Failure) -> Answer {
    let other = || rule_of(&failure).map(|rule| Errors::one("", rule));
    let errors = Errors::of(&failure, &["subject", "text"]).or_else(other);
    let Some(errors) = errors else { return Err(page.problem(failure)) };
    let state = FormState { input: Some(input), errors: Some(errors), ..FormState::default() };
    show_text(page, text_id, state)
}

pub(super) async fn save(page: &Page<'_>) -> Answer {
    let (text_id, input): (_, TextInput) = (TextId::read(page)?, page.form()?);
    let request = page.request()?;
    let (rows, text) = (page.rows_for(&request), input.text());
    if input.revision != text_id.revision(&rows) && text != text_id.stored(&rows)? {
        let state = FormState { input: Some(input), is_stale: true, ..FormState::default() };
        return show_text(page, &text_id, state);
    }
    let command = MailCommand::SetText { kind: text_id.kind, language: text_id.language.clone(), text };
    match page.submit(&request, Action::Mail(command)).await {
        Ok(done) => saved(page, &text_id, &done, "Saved. Mails say that from now on."),
        Err(failure) => show_failure(page, &text_id, input, failure),
    }
}

/// Redirects to the text, with an undo.
fn saved(page: &Page<'_>, text_id: &TextId, changed: &Done, message: &str) -> Answer {
    let path = text_id.page();
    if changed.reply == Reply::Changed(false) {
        return page.done(&path, "Nothing was changed: it was so already.", None);
    }
    page.done(&path, message, Some(undo_of(changed, format!("{path}/restore"))))
}

/// Goes back to the built-in text.
pub(super) async fn reset(page: &Page<'_>) -> Answer {
    let text_id = TextId::read(page)?;
    let command = MailCommand::ResetText { kind: text_id.kind, language: text_id.language.clone() };
    let reset = page.execute(Action::Mail(command)).await?;
    saved(page, &text_id, &reset, "Mails say again what is built in.")
}

/// Undoes the change of this revision.
pub(super) async fn restore(page: &Page<'_>) -> Answer {
    let text_id = TextId::read(page)?;
    let change: Change = page.form()?;
    let rows = page.rows()?;
    // A text that was reset has no revision.
    if ![0, change.revision].contains(&text_id.revision(&rows)) {
        let why = "Somebody else has changed this text since. Nothing was undone.";
        return Err(Problem::precondition_failed(why));
    }
    let (kind, language) = (text_id.kind, text_id.language.clone());
    let command = match text_id.own(&change.before(page)?)? {
        Some(text) => MailCommand::SetText { kind, language, text },
        None => MailCommand::ResetText { kind, language },
    };
    page.execute(Action::Mail(command)).await?;
    page.done(&text_id.page(), "Mails say what they said before.", None)
}

/// Shows how the mail would look. This is a page of its own, because the pages of the console allow no inline styles.
pub(super) async fn preview(page: &Page<'_>) -> Answer {
    let (text_id, input): (_, TextInput) = (TextId::read(page)?, page.form()?);
    let (account, language) = (text_id.account, text_id.language.clone());
    let html = match page.app.preview_mail(page.view, account, text_id.kind, language, input.text()) {
        Ok(preview) => preview.html,
        Err(failure) => return show_failure(page, &text_id, input, failure),
    };
    let mut response = Response::new(html.into());
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/html; charset=utf-8"));
    headers.insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static(POLICY));
    headers.insert(HeaderName::from_static("x-frame-options"), HeaderValue::from_static("DENY"));
    Ok(response)
}

/// Mails an unsaved text to the user who edits it.
pub(super) async fn try_out(page: &Page<'_>) -> Answer {
    let (text_id, input): (_, TextInput) = (TextId::read(page)?, page.form()?);
    let (kind, language, text) = (text_id.kind, text_id.language.clone(), input.text());
    let action = Action::Mail(MailCommand::TryText { kind, language, text });
    match page.submit(&page.request()?, action).await {
        Ok(_) => {
            let message = Some("A mail with this text is on its way to you. The text is not saved yet.");
            show_text(page, &text_id, FormState { input: Some(input), message, ..FormState::default() })
        }
        Err(failure) => show_failure(page, &text_id, input, failure),
    }
}
