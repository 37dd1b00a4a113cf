//! The form that takes the files of an import, with the list of recent imports.

use askama::Template;
use conclave_import::Format;
use serde_json::Value;
use warp::http::StatusCode;

use super::choices::Choices;
use super::{Heading, TITLE, Tabs, columns, source_name, tabs};
use crate::api::Answer;
use crate::api::native::imports::{ImportError, ImportView, Upload, start_from};
use crate::api::openid::redirect;
use crate::app::permit::ReadImports;
use crate::domain::authority::permission;
use crate::domain::{import, mail};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::numbers::grouped;
use crate::page::Page;
use crate::signed_in::SIGN_IN;
use crate::time::Moment;

#[derive(Template)]
#[template(path = "imports.html", config = "pages/askama.toml")]
struct ImportForm {
    frame: Frame,
    tabs: Tabs,
    choices: Choices,
    /// Why the last upload was rejected.
    error: Option<String>,
    /// The sign-in page, if the import requires a newer sign-in.
    sign_in: Option<String>,
    /// The value and label of each format.
    formats: Vec<(&'static str, &'static str)>,
    max_bytes: usize,
    holds_all: bool,
    sends_email: bool,
    recent: Vec<Recent>,
}

struct Recent {
    id: String,
    heading: Heading,
    created: String,
    skipped: String,
    started: Moment,
}

pub(super) async fn show_form(page: &Page<'_>) -> Answer {
    page.show(&ImportForm::new(page, Choices::of_query(page.call.query_text()))?)
}

pub(super) async fn start(page: &Page<'_>) -> Answer {
    let upload = match Upload::read(page.api, page.call, page.caller.account(), None).await {
        Ok(upload) => upload,
        Err(problem) => return rejected(page, Choices::of_query(""), &problem),
    };
    let choices = Choices::of_upload(&upload);
    // Only the button for it changes anything.
    let query = choices.for_api(upload.field("dry_run") != Some("false"));

    if let Some(table) = columns::find_table(page, &query, &upload).await? {
        if upload.field("dry_run") == Some("preview") {
            return columns::show(page, StatusCode::OK, &upload, table);
        }
        if table.needs_choices {
            return columns::show(page, StatusCode::UNPROCESSABLE_ENTITY, &upload, table);
        }
    }

    match start_from(page.api, page.call, page.caller, &query, upload).await {
        Ok((id, _)) => redirect(&choices.after(&format!("{}/{id}", page.call.path()))),
        Err(ImportError::Invalid(problem)) => rejected(page, choices, &problem),
        Err(ImportError::Failed(failure)) => rejected(page, choices, &page.problem(failure)),
    }
}

/// The usual error page would offer to send the form again, but without its files.
fn rejected(page: &Page<'_>, choices: Choices, problem: &Problem) -> Answer {
    let form = ImportForm {
        error: Some(super::wording::for_console(problem.detail())),
        sign_in: problem.extra().get(SIGN_IN).and_then(Value::as_str).map(str::to_owned),
        ..ImportForm::new(page, choices)?
    };
    let is_input = problem.status() == StatusCode::BAD_REQUEST;
    page.render(if is_input { StatusCode::UNPROCESSABLE_ENTITY } else { problem.status() }, &form)
}

impl ImportForm {
    fn new(page: &Page<'_>, choices: Choices) -> Result<Self, Problem> {
        let permit = page.current_permit::<ReadImports>()?;
        let recent = import::list(permit.rows(), page.account)?.into_iter().map(|one| {
            let view = ImportView::new(page.api, page.view, page.account, &one)?;
            Ok(Recent {
                heading: Heading::new(&view),
                created: grouped(view.created),
                skipped: grouped(view.skipped),
                started: Moment::new(one.started_at, page.now()),
                id: view.id.into(),
            })
        });
        Ok(Self {
            frame: Frame::new(page, Section::Imports, TITLE)?,
            tabs: tabs(page, "imports")?,
            choices,
            error: None,
            sign_in: None,
            formats: Format::ALL.into_iter().map(|format| (format.name(), source_name(format))).collect(),
            max_bytes: page.app.settings().max_import_bytes,
            holds_all: page.holds(permission::EVERYTHING)?,
            sends_email: mail::is_configured(page.view)?,
            recent: recent.collect::<Result<_, Problem>>()?,
        })
    }
}
