//! What the lists with `format=csv` share.

use warp::http::header::{CONTENT_DISPOSITION, HeaderValue};

use super::Answer;
use crate::app::backups::Outgoing;
use crate::call::REVISION;
use crate::http::problem::Problem;
use crate::http::stream;

pub(super) fn reply(name: &str, file: Outgoing) -> Answer {
    let disposition = format!("attachment; filename=\"{name}\"");
    let disposition = HeaderValue::from_bytes(disposition.as_bytes()).map_err(|_| Problem::internal())?;

    let mut response = stream::reply("text/csv; charset=utf-8", file.parts);
    response.headers_mut().insert(REVISION, HeaderValue::from(file.revision));
    response.headers_mut().insert(CONTENT_DISPOSITION, disposition);
    Ok(response)
}

pub(super) fn reject_paging(limit: Option<&str>, cursor: Option<&str>) -> Result<(), Problem> {
    if limit.is_some() || cursor.is_some() {
        let detail = "A CSV file has no pages: remove `limit` and `cursor`.";
        return Err(Problem::bad_request("invalid_value", detail).with("field", "format"));
    }
    Ok(())
}
