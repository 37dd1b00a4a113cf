//! Reads the body of an import into memory: one file, or a multipart form.

use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use bytes::Bytes;
use conclave_import::Secret;
use conclave_import::limits::MAX_FILES;
use futures_util::{Stream, StreamExt, stream};
use multer::{Constraints, Multipart, SizeLimit};
use tokio::time::timeout;
use warp::http::StatusCode;
use warp::http::header::{CONTENT_LENGTH, CONTENT_TYPE};

use crate::Api;
use crate::app::imports::Slot;
use crate::call::Call;
use crate::domain::AccountId;
use crate::http::problem::Problem;

/// The body of a request that starts an import. It has no `Debug`, because it holds hashes and peppers.
pub struct Upload {
    pub(super) slot: Slot,
    /// Each with its name.
    pub files: Vec<(String, Bytes)>,
    /// The other parts of a form.
    fields: BTreeMap<String, String>,
}

/// The parts of a body so far.
#[derive(Default)]
struct Form {
    files: Vec<(String, Bytes)>,
    fields: BTreeMap<String, String>,
}

const BUSY: &str = "import_running";
/// An upload occupies its account's only slot, so a slow one must end.
const LONGEST: Duration = Duration::from_mins(15);
const DISCARDING: Duration = Duration::from_secs(5);
const MAX_FIELDS: usize = 32;
const MAX_FIELD_BYTES: u64 = 16 * 1024;

impl Upload {
    /// `file_name` names a body that is not a form. Authorize the caller first.
    pub async fn read(
        api: &Api,
        call: &Call,
        account: AccountId,
        file_name: Option<&str>,
    ) -> Result<Self, Problem> {
        let limit = api.app.settings().max_import_bytes;
        let announced = call.one(&CONTENT_LENGTH)?.and_then(|text| text.parse::<usize>().ok());
        if announced.is_some_and(|length| length > limit) {
            return Err(too_large(limit));
        }
        if announced == Some(0) {
            return Err(Problem::bad_request("invalid_file", "The body is empty. Send a file."));
        }
        let boundary =
            call.one(&CONTENT_TYPE)?.and_then(|media_type| multer::parse_boundary(media_type).ok());
        let mut parts = call.context.upload.as_ref().ok_or_else(Problem::internal)?.into_parts();
        let mut body = stream::poll_fn(move |context| parts.poll_recv(context));

        let reading = async {
            let mut slot = api.app.reserve_import(account).await.ok_or_else(busy)?;
            let mut received = 0;
            let charged = body.by_ref().map(|part| {
                let part: Bytes = part?;
                received += part.len();
                // A body beyond the limit has an error of its own.
                if received > limit || slot.hold_upload(received) {
                    Ok(part)
                } else {
                    Err(io::Error::from(io::ErrorKind::QuotaExceeded))
                }
            });

            let mut form = Form::default();
            if let Some(boundary) = boundary {
                form.read(charged, boundary, limit).await?;
            } else {
                let bytes = read_file(charged, limit).await?;
                form.files.push((base_name(file_name.unwrap_or_default()), bytes));
            }
            Ok::<_, Problem>(Self { slot, files: form.files, fields: form.fields })
        };
        let upload = timeout(LONGEST, reading).await.unwrap_or_else(|_| Err(too_slow()));

        if upload.as_ref().is_err_and(|problem| problem.code() == BUSY) {
            // A client that is still sending would see a broken connection instead of the response.
            let _ = timeout(DISCARDING, body.count()).await;
        }
        upload
    }

    /// A part of a form that is not named `file`; `None` if it is empty.
    pub fn field(&self, name: &str) -> Option<&str> {
        self.fields.get(name).map(String::as_str).filter(|text| !text.trim().is_empty())
    }

    /// Without the line break that an editor adds.
    pub(super) fn secret(&self, name: &str) -> Option<Secret> {
        self.field(name).map(|text| text.trim_end_matches(['\r', '\n']).to_owned().into())
    }
}

impl Form {
    /// The parts named `columns` add up, because the console has a menu for each column.
    fn add_field(&mut self, name: String, text: &str) -> Result<(), Problem> {
        let earlier =
            self.fields.get(&name).filter(|earlier| name == "columns" && !earlier.trim().is_empty());
        let lines = earlier.map(String::as_str).into_iter().chain([text]);
        let value = lines.filter(|line| !line.is_empty()).collect::<Vec<_>>().join("\n");
        if value.len() as u64 > MAX_FIELD_BYTES {
            return Err(invalid_form("The parts named `columns` have more than 16 KiB together."));
        }

        self.fields.insert(name, value);
        Ok(())
    }

    async fn read(
        &mut self,
        body: impl Stream<Item = io::Result<Bytes>> + Send,
        boundary: String,
        limit: usize,
    ) -> Result<(), Problem> {
        let sizes = SizeLimit::new()
            .whole_stream(limit as u64)
            .per_field(MAX_FIELD_BYTES)
            .for_field("file", limit as u64);
        let mut form = Multipart::with_constraints(body, boundary, Constraints::new().size_limit(sizes));
        let problem = |error: multer::Error| {
            if matches!(error, multer::Error::StreamSizeExceeded { .. }) {
                return too_large(limit);
            }
            if let multer::Error::StreamReadFailed(cause) = &error
                && cause.downcast_ref::<io::Error>().is_some_and(is_over_budget)
            {
                return no_room();
            }
            invalid_form(&format!("The form cannot be read: {error}."))
        };
        while let Some(part) = form.next_field().await.map_err(problem)? {
            let name = part.name().unwrap_or_default().to_owned();
            let file_name = base_name(part.file_name().unwrap_or_default());
            let bytes = part.bytes().await.map_err(problem)?;
            if name != "file" {
                let text = str::from_utf8(&bytes)
                    .map_err(|_| invalid_form("Only `file` may be other than UTF-8 text."))?;
                self.add_field(name, text.trim_start_matches('\u{feff}'))?;
            } else if !(file_name.is_empty() && bytes.is_empty()) {
                // A browser sends that for an input without a file.
                self.files.push((file_name, bytes));
            }
            if self.files.len() > MAX_FILES || self.fields.len() > MAX_FIELDS {
                return Err(invalid_form("The form has more than 50,000 files or 32 other parts."));
            }
        }
        Ok(())
    }
}

async fn read_file(
    mut body: impl Stream<Item = io::Result<Bytes>> + Unpin,
    limit: usize,
) -> Result<Bytes, Problem> {
    let mut bytes = Vec::new();
    while let Some(part) = body.next().await {
        let part = part.map_err(|error| if is_over_budget(&error) { no_room() } else { interrupted() })?;
        if bytes.len() + part.len() > limit {
            return Err(too_large(limit));
        }
        bytes.extend_from_slice(&part);
    }
    bytes.shrink_to_fit();
    Ok(bytes.into())
}

fn is_over_budget(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::QuotaExceeded
}

/// The name without directories, and short enough for a report.
fn base_name(path: &str) -> String {
    path.rsplit(['/', '\\']).next().unwrap_or_default().chars().take(200).collect()
}

fn too_large(limit: usize) -> Problem {
    let detail = format!(
        "The files have more than {limit} bytes. Import them in parts, or raise the node's `max_import_bytes`."
    );
    Problem::new(StatusCode::PAYLOAD_TOO_LARGE, Problem::too_large(limit).code(), detail)
}

fn too_slow() -> Problem {
    Problem::new(StatusCode::REQUEST_TIMEOUT, "body_too_slow", "The upload took more than 15 minutes.")
}

fn interrupted() -> Problem {
    Problem::bad_request("body_incomplete", "The upload was interrupted. Try again.")
}

fn busy() -> Problem {
    let detail =
        "This node is running another import of this account. Wait until it has ended, or use another node.";
    Problem::new(StatusCode::TOO_MANY_REQUESTS, BUSY, detail).retry_after(10)
}

pub(super) fn no_room() -> Problem {
    let detail = "This node has no memory left for another import. Try again later, or use another node.";
    Problem::new(StatusCode::TOO_MANY_REQUESTS, BUSY, detail).retry_after(10)
}

fn invalid_form(detail: &str) -> Problem {
    Problem::bad_request("invalid_form", detail)
}
