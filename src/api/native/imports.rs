//! Imports from the files of another system.

mod query;
mod upload;
mod views;

use std::sync::Arc;

use conclave_import::export::spreadsheet;
use serde::Deserialize;
use utoipa::IntoParams;
use warp::http::header::{CONTENT_DISPOSITION, CONTENT_TYPE, HeaderValue};
use warp::reply::{Reply as _, Response};

use super::{Api, Call, Operation, client_import, route};
use crate::app::imports::{NewImport, NotStarted};
use crate::app::permit::ReadImports;
use crate::app::{Caller, Done, Failure};
use crate::body::UploadMode;
use crate::call::{REVISION, bad_id};
use crate::docs::Contract;
use crate::domain::import::{self, Import, ImportCommand, report};
use crate::domain::{AccountId, Action, ImportId, Read};
use crate::fields::PageSizeText;
use crate::handler::{Accepted, JsonOrCsv, Listed, Output, Query, Shown};
use crate::http::problem::Problem;
use crate::reply::{Page, PageQuery};
use crate::signed::{Reader, WriteImports, Writer};
pub use query::ImportQuery;
pub use upload::Upload;
pub use views::{ImportView, LineView};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(POST "/v1/accounts/{account}/imports" => start)
            .upload(UploadMode::Stream)
            .write("startImport", "Starts an import, or a dry run")
            .about(
                "The body is one file. For several files or further input, send `multipart/form-data` with the parts `file` \
                 (one for each file), `hash_config` (Firebase), `pepper` (Devise) and `columns` (lines of the form \
                 `Heading=field`). The files are read before the response: if one is broken, the status is 400 with the code \
                 `invalid_file`, and nothing changes. Importing the same files again creates nobody twice. A node runs one \
                 import of an account at a time.",
            )
            .refuses(&[409, 413, 429]),
        route!(GET "/v1/accounts/{account}/imports" => list)
            .read("listImports", "Lists the imports of the last 7 days, newest first"),
        route!(GET "/v1/accounts/{account}/imports/{import}" => show, import)
            .read("getImport", "Shows the progress or the result of an import"),
        route!(GET "/v1/accounts/{account}/imports/{import}/report" => show_report, import)
            .read("getImportReport", "Lists what an import has left out")
            .about("Lines about protection come first. Then, in the order of the files: the first 10,000 skipped users and clients, and the first 10,000 other warnings."),
        route!(POST "/v1/accounts/{account}/imports/{import}/stop" => stop, import)
            .write("stopImport", "Stops an import")
            .about("What was imported stays. To continue, import the same files again."),
    ]
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct ReportQuery {
    /// `json` (the default), or `csv` for all lines at once.
    format: Option<String>,
    /// The page size: 1 to 200, by default 50.
    #[param(value_type = Option<PageSizeText>)]
    limit: Option<String>,
    /// `next` from the previous page.
    cursor: Option<String>,
}

/// The published specification lists only the JSON form of a report.
struct ReportResponse(JsonOrCsv<Listed<LineView>>);

impl Output for ReportResponse {
    fn into_response(self) -> Response {
        self.0.into_response()
    }

    fn describe(contract: &mut Contract) {
        Listed::<LineView>::describe(contract);
    }
}

/// Why an import did not start. The console offers a new sign-in for some failures.
pub enum ImportError {
    Failed(Failure),
    Invalid(Problem),
}

async fn start(
    by: Writer<WriteImports>,
    api: &Api,
    call: &Call,
    query: Query<'_, ImportQuery>,
) -> Result<Accepted<ImportView>, Problem> {
    let query = query.parse()?;
    let upload = Upload::read(api, call, by.account(), query.file_name.as_deref()).await?;
    let (id, done) =
        start_from(api, call, &by.caller, &query, upload).await.map_err(|error| match error {
            ImportError::Failed(failure) => failure.into(),
            ImportError::Invalid(problem) => problem,
        })?;
    Ok(Accepted::new(done.revision, &changed(api, &done, by.account(), id)?))
}

/// Reads the files and starts their import.
pub async fn start_from(
    api: &Api,
    call: &Call,
    caller: &Caller,
    query: &ImportQuery,
    upload: Upload,
) -> Result<(ImportId, Done), ImportError> {
    let now = api.app.clock_now().0 / 1000;
    let invalid = |rejection: crate::domain::Rejection| ImportError::Invalid(rejection.into());
    let new = NewImport {
        options: query.options(&upload, now).map_err(invalid)?,
        mode: query.mode().map_err(invalid)?,
        source_name: query.source_name().map_err(invalid)?,
        is_dry_run: query.dry_run.unwrap_or_default(),
        prunes: query.prune.unwrap_or_default(),
        files: upload.files,
        prepare_client: client_import::prepare,
    };
    Arc::clone(&api.app).start_import(upload.slot, caller, call.origin(), new).await.map_err(|error| {
        match error {
            NotStarted::File(error) => ImportError::Invalid(Problem::bad_request("invalid_file", error.0)),
            NotStarted::NoRoom => ImportError::Invalid(upload::no_room()),
            NotStarted::Failed(failure) => ImportError::Failed(failure),
        }
    })
}

async fn list(by: Reader<ReadImports>, api: &Api) -> Result<Listed<ImportView>, Problem> {
    let rows = by.permit.rows();
    let account = by.permit.account();
    let imports = import::list(rows, account)?;
    let items =
        imports.iter().map(|one| ImportView::new(api, rows, account, one)).collect::<Result<_, _>>()?;
    Ok(Listed::whole(rows.revision(), items))
}

async fn show(by: Reader<ReadImports>, api: &Api, id: &str) -> Result<Shown<ImportView>, Problem> {
    let rows = by.permit.rows();
    let account = by.permit.account();
    let body = ImportView::new(api, rows, account, &existing(rows, account, id)?)?;
    Ok(Shown::new(rows.revision(), &body))
}

async fn show_report(
    by: Reader<ReadImports>,
    id: &str,
    query: Query<'_, ReportQuery>,
) -> Result<ReportResponse, Problem> {
    let rows = by.permit.rows();
    let account = by.permit.account();
    let import = existing(rows, account, id)?;
    let ReportQuery { format, limit, cursor } = query.parse()?;
    match format.as_deref() {
        None | Some("json") => {}
        Some("csv") => {
            let mut response = report_csv(rows, account, &import)?;
            response.headers_mut().insert(REVISION, HeaderValue::from(rows.revision()));
            return Ok(ReportResponse(JsonOrCsv::Csv(response)));
        }
        Some(_) => return Err(crate::domain::Rejection::invalid("format", "must be `json` or `csv`").into()),
    }

    let query = PageQuery { limit, cursor };
    let limit = query.limit()?;
    let lines = report::page(rows, account, import.id, query.after()?, limit + 1)?;
    let page = Page::new(
        lines,
        limit,
        |(key, ..)| key.to_string(),
        |(_, line, row)| LineView::new(&import, line, row),
    );
    Ok(ReportResponse(JsonOrCsv::Json(Listed::new(rows.revision(), &page))))
}

/// The whole report as a file for spreadsheets.
pub fn report_csv(rows: &dyn Read, account: AccountId, import: &Import) -> Result<Response, Problem> {
    let mut text = spreadsheet::BEGINNING.to_owned();
    text += &spreadsheet::line(["file", "line", "code", "login", "skipped", "detail", "row"]);
    for (_, line, row) in report::page(rows, account, import.id, None, usize::MAX)? {
        let LineView { file, line, row, code, login, detail, skipped } = LineView::new(import, line, row);
        let row = row.map_or_default(|row| row.to_string());
        text += &spreadsheet::line(
            [&file, &line.to_string(), &code, &login, &skipped.to_string(), &detail, &row]
                .map(String::as_str),
        );
    }
    let mut response = text.into_response();
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/csv; charset=utf-8"));
    headers
        .insert(CONTENT_DISPOSITION, HeaderValue::from_static("attachment; filename=\"import-report.csv\""));
    Ok(response)
}

async fn stop(by: Writer<WriteImports>, api: &Api, id: &str) -> Result<Shown<ImportView>, Problem> {
    let import = id.parse::<ImportId>().map_err(|_| bad_id())?;
    let done = by.execute(Action::Import(ImportCommand::Stop { import })).await?;
    Ok(Shown::new(done.revision, &changed(api, &done, by.account(), import)?))
}

fn changed(api: &Api, done: &Done, account: AccountId, id: ImportId) -> Result<ImportView, Problem> {
    let import = import::find(&done.view, account, id)?.ok_or_else(bad_id)?;
    Ok(ImportView::new(api, &done.view, account, &import)?)
}

/// The import with the ID in a path.
pub fn existing(rows: &dyn Read, account: AccountId, id: &str) -> Result<Import, Problem> {
    let id = id.parse::<ImportId>().map_err(|_| bad_id())?;
    import::find(rows, account, id)?.ok_or_else(bad_id)
}
