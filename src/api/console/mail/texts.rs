//! The texts of mails. Administrators can change them, after a preview.

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;
use warp::http::StatusCode;
use warp::http::header::{CONTENT_SECURITY_POLICY, CONTENT_TYPE, HeaderName, HeaderValue};
use warp::reply::Response;

use super::words;
use crate::api::call::{Call, bad_id};
use crate::api::console::forms::{Change, Errors, execute, fields_of, undo_of};
use crate::api::console::frame::{Frame, Section, done, show};
use crate::api::console::settings::rule_of;
use crate::api::console::signed_in::SignedIn;
use crate::api::console::undo::{must_hold, rows_for};
use crate::api::{Answer, Api};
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
    typed: Typed,
    /// The placeholders that the text may contain, in braces.
    placeholders: Vec<String>,
    is_own: bool,
    may_write: bool,
    /// The text that another user has saved in the meantime.
    theirs: Option<MailText>,
    errors: Errors,
    /// The result for a text that is not saved yet.
    said: Option<&'static str>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Typed {
    subject: String,
    body: String,
    /// The revision of the text that was changed.
    revision: u64,
}

/// The text in the path.
struct Named {
    account: AccountId,
    kind: TextKind,
    language: Label,
}

/// The values that a page shows in addition to the stored text.
#[derive(Default)]
struct Shown {
    typed: Option<Typed>,
    is_stale: bool,
    errors: Option<Errors>,
    said: Option<&'static str>,
}

/// A mail contains inline styles. The sandbox gives the page its own origin, without scripts and forms.
const POLICY: &str = "sandbox; default-src 'none'; style-src 'unsafe-inline'; form-action 'none'; \
    frame-ancestors 'none'; base-uri 'none'";

impl Named {
    fn read(call: &Call, signed: &SignedIn) -> Result<Self, Problem> {
        let kind = TextKind::parse(call.parameter("kind")).map_err(|_| bad_id())?;
        let language = languages().find(|tag| *tag == call.parameter("language")).ok_or_else(bad_id)?;
        Ok(Self { account: signed.account, kind, language: Label::parse(language)? })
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

impl Typed {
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
pub(super) fn list(signed: &SignedIn) -> Result<Option<Vec<TextRow>>, Problem> {
    if !signed.holds(permission::READ_SETTINGS)? {
        return Ok(None);
    }
    let (rows, account) = (&signed.view, signed.account);
    let usual = settings::of(rows, account)?.language;
    let is_usual = |tag: &&str| usual.as_ref().is_some_and(|usual| usual.as_str() == *tag);
    let language = languages().find(is_usual).or_else(|| languages().next()).unwrap_or_default();
    let row = |kind: TextKind| -> Result<TextRow, Problem> {
        let (name, when) = words::of(kind);
        let is_own = text::find(rows, account, kind, language)?.is_some();
        Ok(TextRow { name, when, page: page_of(account, kind, language), is_own })
    };
    TextKind::ALL.into_iter().map(row).collect::<Result<_, _>>().map(Some)
}

pub(super) async fn text_page(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    show_text(api, call, signed, &Named::read(call, signed)?, Shown::default())
}

fn show_text(api: &Api, call: &Call, signed: &SignedIn, named: &Named, shown: Shown) -> Answer {
    let permit = signed.caller.authorize::<ReadSettings>(&signed.view, &signed.view)?;
    let (rows, revision) = (permit.rows(), named.revision(permit.rows()));
    let stored = named.stored(rows)?;
    let Shown { typed, is_stale, errors, said } = shown;
    let status = match &errors {
        _ if is_stale => StatusCode::PRECONDITION_FAILED,
        Some(_) => StatusCode::UNPROCESSABLE_ENTITY,
        None => StatusCode::OK,
    };
    let typed = match typed {
        // The user now sees both versions, so saving again replaces the newer one.
        Some(typed) if is_stale => Typed { revision, ..typed },
        Some(typed) => typed,
        None => Typed { subject: stored.subject.clone(), body: stored.text.clone(), revision },
    };
    let (name, when) = words::of(named.kind);
    let language = |tag: &'static str| {
        let page = page_of(named.account, named.kind, tag);
        (page, name_of(tag), tag == named.language.as_str())
    };
    let page = TextPage {
        frame: Frame::new(api, call, signed, Section::Mail, format!("Mail: {name}"))?,
        here: named.page(),
        id: format!("{}/{}", named.kind.name(), named.language),
        when,
        languages: languages().map(language).collect(),
        typed,
        placeholders: named.kind.names().into_iter().map(in_braces).collect(),
        is_own: named.own(rows)?.is_some(),
        may_write: signed.holds(permission::WRITE_SETTINGS)?,
        theirs: is_stale.then_some(stored),
        errors: errors.unwrap_or_default(),
        said,
    };
    show(signed, call, status, &page)
}

/// The form again with its error, or the problem if the form cannot correct it.
fn refused(
    api: &Api,
    call: &Call,
    signed: &SignedIn,
    named: &Named,
    typed: Typed,
    failure: Failure,
) -> Answer {
    let other = || rule_of(&failure).map(|rule| Errors::one("", rule));
    let errors = Errors::of(&failure, &["subject", "text"]).or_else(other);
    let Some(errors) = errors else { return Err(signed.refused(call, failure)) };
    let shown = Shown { typed: Some(typed), errors: Some(errors), ..Shown::default() };
    show_text(api, call, signed, named, shown)
}

pub(super) async fn save(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_SETTINGS)?;
    let (named, typed): (_, Typed) = (Named::read(call, signed)?, fields_of(call)?);
    let request = signed.request(call)?;
    let (rows, text) = (rows_for(api, signed, &request), typed.text());
    if typed.revision != named.revision(&rows) && text != named.stored(&rows)? {
        let shown = Shown { typed: Some(typed), is_stale: true, ..Shown::default() };
        return show_text(api, call, signed, &named, shown);
    }
    let command = MailCommand::SetText { kind: named.kind, language: named.language.clone(), text };
    match signed.execute(api, &request, Vec::new(), Action::Mail(command)).await {
        Ok(saved) => said_anew(signed, &named, &saved, "Saved. Mails say that from now on."),
        Err(failure) => refused(api, call, signed, &named, typed, failure),
    }
}

/// Redirects to the text, with an undo.
fn said_anew(signed: &SignedIn, named: &Named, changed: &Done, said: &str) -> Answer {
    let page = named.page();
    if changed.reply == Reply::Changed(false) {
        return done(signed, &page, "Nothing was changed: it was so already.", None);
    }
    done(signed, &page, said, Some(undo_of(changed, format!("{page}/restore"))))
}

/// Goes back to the built-in text.
pub(super) async fn reset(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let named = Named::read(call, signed)?;
    let command = MailCommand::ResetText { kind: named.kind, language: named.language.clone() };
    let reset = execute(api, call, signed, Vec::new(), Action::Mail(command)).await?;
    said_anew(signed, &named, &reset, "Mails say again what is built in.")
}

/// Undoes the change of this revision.
pub(super) async fn restore(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let named = Named::read(call, signed)?;
    let change: Change = fields_of(call)?;
    let rows = rows_for(api, signed, &signed.request(call)?);
    // A text that was reset has no revision.
    if ![0, change.revision].contains(&named.revision(&rows)) {
        let why = "Somebody else has changed this text since. Nothing was undone.";
        return Err(Problem::precondition_failed(why));
    }
    let (kind, language) = (named.kind, named.language.clone());
    let command = match named.own(&change.before(signed)?)? {
        Some(text) => MailCommand::SetText { kind, language, text },
        None => MailCommand::ResetText { kind, language },
    };
    execute(api, call, signed, Vec::new(), Action::Mail(command)).await?;
    done(signed, &named.page(), "Mails say what they said before.", None)
}

/// Shows how the mail would look. This is a page of its own, because the pages of the console allow no inline styles.
pub(super) async fn preview(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_SETTINGS)?;
    let (named, typed): (_, Typed) = (Named::read(call, signed)?, fields_of(call)?);
    let (account, language) = (named.account, named.language.clone());
    let html = match api.app.preview_mail(&signed.view, account, named.kind, language, typed.text()) {
        Ok(preview) => preview.html,
        Err(failure) => return refused(api, call, signed, &named, typed, failure),
    };
    let mut response = Response::new(html.into());
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/html; charset=utf-8"));
    headers.insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static(POLICY));
    headers.insert(HeaderName::from_static("x-frame-options"), HeaderValue::from_static("DENY"));
    Ok(response)
}

/// Mails an unsaved text to the user who edits it.
pub(super) async fn try_out(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_SETTINGS)?;
    let (named, typed): (_, Typed) = (Named::read(call, signed)?, fields_of(call)?);
    let (kind, language, text) = (named.kind, named.language.clone(), typed.text());
    let action = Action::Mail(MailCommand::TryText { kind, language, text });
    match signed.execute(api, &signed.request(call)?, Vec::new(), action).await {
        Ok(_) => {
            let said = Some("A mail with this text is on its way to you. The text is not saved yet.");
            show_text(api, call, signed, &named, Shown { typed: Some(typed), said, ..Shown::default() })
        }
        Err(failure) => refused(api, call, signed, &named, typed, failure),
    }
}
