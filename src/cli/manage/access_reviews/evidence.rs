//! `conclave review evidence`: saves the CSV file of a closed review, after comparing it with the audit log.

use std::num::NonZeroUsize;
use std::path::Path;

use aws_lc_rs::digest::{SHA256, digest};
use serde_json::{Value, json};

use super::{COLLECTION, read};
use crate::Failure;
use crate::app::record::hex;
use crate::manage::access::download_csv;
use crate::manage::connection::{Connection, Limit, get};
use crate::manage::print::text;
use crate::output::{Output, is_standard_stream};
use crate::terminal::{note, printable};

pub(super) async fn save(api: &mut Connection, id: &str, path: &Path) -> Result<(), Failure> {
    let review = read(api, id).await?;
    let state = text(&review, "state");
    if state != "closed" {
        return Err(
            printable(&format!("only a closed review has evidence, and review {id} is {state}")).into()
        );
    }
    let record = read_closing_record(api, &review).await?;
    let mut output = Output::create(path)?;

    // It is held back, because a pipe must not get a file that fails the check.
    let mut file: Vec<u8> = Vec::new();
    let mut keep = |part: &[u8]| {
        file.extend_from_slice(part);
        Ok(())
    };
    download_csv(api, get(&[COLLECTION, id, "items"]), &mut keep).await?;
    let sha256 = verify(&file, &record)?;

    output.write(&file)?;
    output.finish()?;

    let verdict = format!("SHA-256 matches audit record {}: {sha256}", text(&record, "sequence"));
    if is_standard_stream(path) {
        note(&printable(&format!("The {verdict}")));
        return Ok(());
    }
    api.report(
        &json!({"sha256": sha256, "record": record}),
        &format!("Wrote {}. Its {verdict}", path.display()),
    )
}

async fn read_closing_record(api: &mut Connection, review: &Value) -> Result<Value, Failure> {
    let request = get(&["audit"])
        .query("action", Some("access-review.close"))
        .query("target", Some(format!("access-review/{}", text(review, "id"))))
        .query("since", Some(text(review, "closed_at")))
        .query("success", Some(true));

    let mut found: Vec<Value> = Vec::new();
    let mut keep = |records: &[Value]| {
        found.extend_from_slice(records);
        Ok(())
    };
    api.each_page(request, Limit::at_most(NonZeroUsize::MIN), &mut keep).await?;
    found.pop().ok_or_else(|| NO_RECORD.into())
}

/// Returns the SHA-256 of the file.
fn verify(file: &[u8], record: &Value) -> Result<String, Failure> {
    let sha256 = hex(digest(&SHA256, file).as_ref());
    let detail = text(record, "detail");
    if detail.strip_prefix("sha256: ") == Some(sha256.as_str()) {
        return Ok(sha256);
    }

    let problem = format!("the file has the SHA-256 {sha256}, but the audit log has `{detail}`");
    Err(printable(&format!("{problem}: nothing was written")).into())
}

const NO_RECORD: &str = "the audit log no longer has the event access-review.close of this review: \
    compare the output of `conclave review items --csv` with your archive of the log";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_recorded_file_passes() {
        let record =
            json!({"detail": "sha256: ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"});
        assert!(verify(b"abc", &record).is_ok());
        assert!(verify(b"abc\n", &record).is_err());
        assert!(verify(b"abc", &json!({})).is_err());
    }
}
