//! Exports what imported users and clients have lost since their import, to apply at the source before going back to it.

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use conclave_cluster::state::View;
use conclave_import::export::{ExportFormat, Settings, spreadsheet};
use tokio::sync::mpsc;

use super::contents::{Interrupted, PART_BYTES, Written};
use crate::app::admit::reads::LongRead;
use crate::app::backups::Outgoing;
use crate::app::{App, Caller, Failure, Request};
use crate::domain::import::{self, ChangeSinceImport};
use crate::domain::{AccountId, Timestamp};

impl App {
    /// Starts the download, as CSV or else as a JSON array.
    pub fn export_changes(
        self: &Arc<Self>,
        caller: Caller,
        rows: View,
        is_csv: bool,
        reading: LongRead,
        request: &Request,
    ) -> Result<Outgoing, Failure> {
        // The list names users, groups, roles and clients, as this format does.
        let settings = Settings { format: ExportFormat::Conclave, ..Settings::default() };
        self.authorize_export(&caller, &settings)?;

        let account = caller.account();
        self.observe(account, super::describe_export(&caller, "changes since import".to_owned(), request));

        let revision = rows.revision();
        let now = self.now(&rows);
        let write = move |to: mpsc::Sender<Bytes>| {
            write_changes(&rows, account, now, is_csv, &to).map_err(io::Error::other)
        };
        let authorize = move |app: &Self| app.authorize_export(&caller, &settings);
        Ok(Outgoing { revision, parts: self.start_download(account, reading, write, authorize) })
    }
}

fn write_changes(
    rows: &View,
    account: AccountId,
    now: Timestamp,
    is_csv: bool,
    to: &mpsc::Sender<Bytes>,
) -> Written {
    let send = |text: String| to.blocking_send(text.into()).map_err(|_| Interrupted::Abandoned);
    let mut text =
        if is_csv { spreadsheet::BEGINNING.to_owned() + &spreadsheet::line(COLUMNS) } else { "[".to_owned() };
    let mut separator = "\n";

    import::visit_changes::<Interrupted>(rows, account, now, |change| {
        if is_csv {
            let ChangeSinceImport { kind, source_id, id, login, name } = change;
            text +=
                &spreadsheet::line([kind, source_id.as_str(), id.as_str(), login.as_str(), name.as_str()]);
        } else {
            text += std::mem::replace(&mut separator, ",\n");
            text += &serde_json::json!(change).to_string();
        }
        if text.len() < PART_BYTES { Ok(()) } else { send(std::mem::take(&mut text)) }
    })?;

    if !is_csv {
        text += "\n]\n";
    }
    send(text)
}

const COLUMNS: [&str; 5] = ["change", "source_id", "id", "login", "name"];
