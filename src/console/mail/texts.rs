//! Email templates, which administrators edit for each language.

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;
use warp::http::StatusCode;

use super::{labels, preview};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::openid::named_languages;
use crate::app::mail::{built_in_text, fallback_language, languages};
use crate::app::permit::ReadSettings;
use crate::app::{Done, Failure};
use crate::domain::authority::permission;
use crate::domain::mail::outbox::MailCommand;
use crate::domain::mail::text::{self, MailText, TextKind, in_braces};
use crate::domain::openid::settings;
use crate::domain::{AccountId, Action, Label, Rejection, Reply, level};
use crate::forms::{Change, Errors, undo_of};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::page::Page;
use crate::settings::rule_of;

/// A group of templates in the list.
pub(super) struct Topic {
    pub(super) name: &'static str,
    pub(super) rows: Vec<TextRow>,
}

pub(super) struct TextRow {
    pub(super) name: &'static str,
    pub(super) when: &'static str,
    pub(super) page: String,
    /// The languages in which the account has a template.
    pub(super) custom: Vec<&'static str>,
}

#[derive(Template)]
#[template(path = "mail_text.html", config = "pages/askama.toml")]
struct TextPage {
    frame: Frame,
    /// The path of this page.
    here: String,
    /// The name of the text in the API.
    id: String,
    when: &'static str,
    language: &'static str,
    languages: Vec<LanguageLink>,
    /// The language whose template is sent instead, because this one has none.
    fallback: Option<&'static str>,
    input: TextInput,
    /// The placeholders that the text may contain, in braces, and their meanings.
    placeholders: Vec<(String, &'static str)>,
    is_own: bool,
    may_write: bool,
    /// The text that another user has saved in the meantime.
    theirs: Option<MailText>,
    errors: Errors,
    /// The result for a text that is not saved yet.
    message: Option<&'static str>,
}

struct LanguageLink {
    tag: &'static str,
    name: &'static str,
    page: String,
    is_custom: bool,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct TextInput {
    subject: String,
    #[serde(alias = "body")]
    text: String,
    /// The revision of the text that was changed.
    revision: u64,
}

/// The text in the path.
pub(super) struct TextId {
    account: AccountId,
    pub(super) kind: TextKind,
    pub(super) language: Label,
}

/// The values that a page shows in addition to the stored text.
#[derive(Default)]
struct FormState {
    input: Option<TextInput>,
    is_stale: bool,
    errors: Option<Errors>,
    message: Option<&'static str>,
}

impl TextId {
    pub(super) fn read(page: &Page<'_>) -> Result<Self, Problem> {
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

    pub(super) fn stored(&self, rows: &View) -> Result<MailText, Rejection> {
        Ok(self.own(rows)?.unwrap_or_else(|| built_in_text(self.kind, &self.language)))
    }
}

impl TextInput {
    pub(super) fn text(&self) -> MailText {
        // Browsers send line breaks as `\r\n`.
        MailText { subject: self.subject.trim().to_owned(), text: self.text.replace("\r\n", "\n") }
    }
}

fn page_of(account: AccountId, kind: TextKind, language: &str) -> String {
    format!("/console/{account}/mail/texts/{}/{language}", kind.name())
}

/// The name of a language in that language.
fn name_of(language: &str) -> &'static str {
    named_languages().find(|(tag, _)| *tag == language).map_or("", |(_, name)| name)
}

/// All templates. The links lead to the default language of the account.
pub(super) fn list(page: &Page<'_>) -> Result<Vec<Topic>, Problem> {
    let permit = page.current_permit::<ReadSettings>()?;
    let (rows, account) = (permit.rows(), page.account);
    let default = settings::of(rows, account)?.language;
    let language = languages().find(|tag| default.as_ref().is_some_and(|default| default.as_str() == *tag));
    let row = |kind: &TextKind| {
        let (name, when) = labels::of(*kind);
        let custom = languages().filter(|tag| text::revision(rows, account, *kind, tag) != 0).collect();
        TextRow { name, when, page: page_of(account, *kind, language.unwrap_or("en")), custom }
    };
    Ok(labels::TOPICS.map(|(name, kinds)| Topic { name, rows: kinds.iter().map(row).collect() }).into())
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
        None => TextInput { subject: stored.subject.clone(), text: stored.text.clone(), revision },
    };
    let (name, when) = labels::of(text_id.kind);
    let (account, kind) = (text_id.account, text_id.kind);
    let link = |(tag, name)| {
        let is_custom = text::revision(rows, account, kind, tag) != 0;
        LanguageLink { tag, name, page: page_of(account, kind, tag), is_custom }
    };
    let placeholders = kind.names(level::of(rows)?).into_iter();
    let template = TextPage {
        frame: Frame::new(page, Section::Mail, name)?,
        here: text_id.page(),
        id: format!("{}/{}", text_id.kind.name(), text_id.language),
        when,
        language: name_of(text_id.language.as_str()),
        languages: named_languages().map(link).collect(),
        fallback: fallback_language(rows, account, kind, &text_id.language)?.map(name_of),
        input,
        placeholders: placeholders.map(|name| (in_braces(name), labels::placeholder(name))).collect(),
        is_own: text_id.own(rows)?.is_some(),
        may_write: page.holds(permission::WRITE_SETTINGS)?,
        theirs: is_stale.then_some(stored),
        errors: errors.unwrap_or_default(),
        message,
    };
    page.render(status, &template).map(preview::allow_frame)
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
        Ok(done) => saved(page, &text_id, &done, "The template was saved."),
        Err(failure) => show_failure(page, &text_id, input, failure),
    }
}

/// Redirects to the text, with an undo.
fn saved(page: &Page<'_>, text_id: &TextId, changed: &Done, message: &str) -> Answer {
    let path = text_id.page();
    if changed.reply == Reply::Changed(false) {
        return page.done(&path, "There were no changes.", None);
    }
    page.done(&path, message, Some(undo_of(changed, format!("{path}/restore"))))
}

/// Goes back to the built-in text.
pub(super) async fn reset(page: &Page<'_>) -> Answer {
    let text_id = TextId::read(page)?;
    let command = MailCommand::ResetText { kind: text_id.kind, language: text_id.language.clone() };
    let reset = page.execute(Action::Mail(command)).await?;
    saved(page, &text_id, &reset, "The built-in template was restored.")
}

/// Undoes the change of this revision.
pub(super) async fn restore(page: &Page<'_>) -> Answer {
    let text_id = TextId::read(page)?;
    let change: Change = page.form()?;
    let rows = page.rows()?;
    // A text that was reset has no revision.
    if ![0, change.revision].contains(&text_id.revision(&rows)) {
        let why = "Somebody else has changed this template since. Nothing was undone.";
        return Err(Problem::precondition_failed(why));
    }
    let (kind, language) = (text_id.kind, text_id.language.clone());
    let command = match text_id.own(&change.before(page)?)? {
        Some(text) => MailCommand::SetText { kind, language, text },
        None => MailCommand::ResetText { kind, language },
    };
    page.execute(Action::Mail(command)).await?;
    page.done(&text_id.page(), "The previous template was restored.", None)
}

/// Sends an unsaved template to the user who edits it.
pub(super) async fn try_out(page: &Page<'_>) -> Answer {
    let (text_id, input): (_, TextInput) = (TextId::read(page)?, page.form()?);
    let (kind, language, text) = (text_id.kind, text_id.language.clone(), input.text());
    let action = Action::Mail(MailCommand::TryText { kind, language, text });
    match page.submit(&page.request()?, action).await {
        Ok(_) => {
            let message =
                Some("A test email with this template is queued for you. The template is not saved yet.");
            show_text(page, &text_id, FormState { input: Some(input), message, ..FormState::default() })
        }
        Err(failure) => show_failure(page, &text_id, input, failure),
    }
}
