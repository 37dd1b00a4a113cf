//! Access requests as CSV, the newest first.

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use conclave_import::export::spreadsheet;
use tokio::sync::mpsc;

use super::{NamedRequest, RequestReader};
use crate::app::admit::reads::LongRead;
use crate::app::backups::Outgoing;
use crate::app::download::TextParts;
use crate::app::{App, Failure};
use crate::clock::{LogTime, rfc3339};
use crate::domain::access_request::RequestFilter;
use crate::domain::audit::{Observation, Trail};
use crate::domain::authority::permission;
use crate::domain::{Origin, Rejection, Timestamp};

const COLUMNS: [&str; 19] = [
    "id",
    "state",
    "type",
    "user_id",
    "user",
    "group_id",
    "group",
    "reason",
    "duration_s",
    "created_at",
    "decided_by_id",
    "decided_by",
    "decided_at",
    "comment",
    "expires_at",
    "canceled_at",
    "removed",
    "removed_at",
    "independence",
];
const AT_ONCE: usize = 500;

impl RequestReader {
    /// Audits an export and starts it. `reading` counts it among the node's long reads until it ends.
    pub fn export(
        self,
        filter: RequestFilter,
        reading: LongRead,
        origin: Origin,
    ) -> Result<Outgoing, Failure> {
        // Otherwise an auditor whose rights are withheld would take a file of her own requests for all.
        self.caller.must_pass_policies_if_administrator(&self.newest)?;

        let app = Arc::clone(&self.app);
        let caller = self.caller.clone();
        let account = caller.account();
        let revision = self.rows.revision();
        let is_auditor = self.is_auditor()?;

        let record = Observation {
            trail: Trail::Acts,
            by: caller.actor(),
            origin,
            action: "access-request.export".to_owned(),
            target: "access-requests".to_owned(),
            success: true,
            detail: String::new(),
            count: 1,
            used: None,
        };
        app.observe(account, record);

        let authorize = move |app: &App| {
            let newest = app.cluster.view();
            if caller.is_revoked(&newest, app.now(&newest)) {
                return Err(Rejection::Unauthenticated);
            }
            if is_auditor { caller.require(&newest, permission::READ_AUDIT) } else { Ok(()) }
        };
        let write = move |to: mpsc::Sender<Bytes>| self.write_file(&filter, TextParts::new(to));
        Ok(Outgoing { revision, parts: app.start_download(account, reading, write, authorize) })
    }

    fn write_file(mut self, filter: &RequestFilter, mut file: TextParts) -> io::Result<()> {
        file.push(spreadsheet::BEGINNING)?;
        file.push(&spreadsheet::line(COLUMNS))?;

        let mut before = None;
        loop {
            let page = self.read_page(filter, before, AT_ONCE).map_err(io::Error::other)?;
            for request in page.requests {
                file.push(&format_row(request))?;
            }
            file.flush()?;

            before = page.next;
            if before.is_none() {
                return Ok(());
            }
            // An approver may have lost a group meanwhile.
            self.newest = self.app.cluster.view();
        }
    }
}

fn format_row(named: NamedRequest) -> String {
    let NamedRequest {
        request,
        state,
        user,
        group_name,
        decided_by,
        expires_at,
        is_removed,
        removed_at,
        independence,
        ..
    } = named;
    let time = |at: Option<Timestamp>| at.map_or_default(|at| rfc3339(LogTime(at.0)));

    let cells: [String; COLUMNS.len()] = [
        request.reference.id.to_string(),
        state.name().to_owned(),
        String::from(if request.is_activation { "activation" } else { "request" }),
        request.reference.user.to_string(),
        user.login.unwrap_or_default(),
        request.reference.group.to_string(),
        group_name,
        request.reason,
        request.duration.seconds().to_string(),
        time(Some(request.created_at)),
        decided_by.as_ref().map_or_default(|by| by.principal.to_string()),
        decided_by.and_then(|by| by.login).unwrap_or_default(),
        time(request.decided_at),
        request.comment,
        time(expires_at),
        time(request.canceled_at),
        is_removed.to_string(),
        time(removed_at),
        independence.unwrap_or_default().to_owned(),
    ];
    spreadsheet::line(cells.iter().map(String::as_str))
}
