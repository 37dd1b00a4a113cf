//! Streams all parts of the list as one CSV file. Its last row says whether the list is whole.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use conclave_cluster::state::View;
use conclave_import::export::spreadsheet;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout};

use super::{OrphanPage, OrphanedAccount};
use crate::app::admit::reads::LongRead;
use crate::app::feed::SLOWEST;
use crate::app::read_budget::spawn_stream;
use crate::app::{App, Caller, Failure};
use crate::clock::{LogTime, rfc3339};
use crate::domain::openid::client::ClientId;
use crate::domain::{Rejection, Timestamp};
use crate::replica::Consistency;

struct OrphanExport {
    app: Arc<App>,
    caller: Caller,
    client: ClientId,
    to: mpsc::Sender<io::Result<Bytes>>,
}

const COLUMNS: [&str; 11] = [
    "remote_id",
    "user_name",
    "display_name",
    "email",
    "active",
    "reason",
    "user_id",
    "login",
    "deactivation",
    "checked_at",
    "note",
];
const PART_TIME: Duration = Duration::from_secs(20);
/// After this silence, an empty line keeps clients and proxies from giving up.
const HEARTBEAT: Duration = Duration::from_secs(15);
const LONGEST: Duration = Duration::from_hours(1);

impl App {
    /// The parts of the file. They end with an error if the caller loses the rights for it.
    pub fn export_orphans(
        self: &Arc<Self>,
        caller: &Caller,
        rows: &View,
        client: &ClientId,
        reading: LongRead,
    ) -> Result<mpsc::Receiver<io::Result<Bytes>>, Rejection> {
        self.authorize_remote_read(caller, rows, client)?;

        let (to, parts) = mpsc::channel(1);
        let export =
            OrphanExport { app: Arc::clone(self), caller: caller.clone(), client: client.clone(), to };
        spawn_stream(async move {
            let ended = timeout(LONGEST, export.write()).await.map_err(io::Error::from).flatten();
            drop(reading);
            if let Err(error) = ended {
                tracing::warn!(account = %export.caller.account(), %error, "an export was not finished");
                drop(export.to.send(Err(error)).await);
            }
        });
        Ok(parts)
    }
}

impl OrphanExport {
    async fn write(&self) -> io::Result<()> {
        self.send(format!("{}{}", spreadsheet::BEGINNING, spreadsheet::line(COLUMNS))).await?;

        let mut cursor = None;
        let mut delay = None;
        loop {
            let mut reading = Box::pin(self.read_until_found(cursor.take(), delay));
            let (page, at) = loop {
                if let Ok(result) = timeout(HEARTBEAT, reading.as_mut()).await {
                    break result.map_err(io::Error::other)?;
                }
                self.send("\r\n".to_owned()).await?;
            };

            let at = rfc3339(LogTime(at.0));
            let lines: String = page.accounts.iter().map(|account| write_account(account, &at)).collect();
            if page.next.is_none() {
                return self.send([lines, write_summary(&page, &at)].concat()).await;
            }
            self.send(lines).await?;
            cursor = page.next;
            delay = page.retry_after;
        }
    }

    /// The next part that has accounts, or the last one.
    async fn read_until_found(
        &self,
        mut cursor: Option<String>,
        mut delay: Option<Duration>,
    ) -> Result<(OrphanPage, Timestamp), Failure> {
        let Self { app, caller, client, .. } = self;
        loop {
            sleep(delay.unwrap_or_default()).await;
            let deadline = Instant::now() + PART_TIME;
            let rows = app.view(Consistency::Linearizable, deadline).await?;

            let page = app.list_orphans(caller, &rows, client, cursor.as_deref(), deadline).await?;
            if page.next.is_none() || !page.accounts.is_empty() {
                return Ok((page, app.now(&rows)));
            }
            cursor = page.next;
            delay = page.retry_after;
        }
    }

    async fn send(&self, text: String) -> io::Result<()> {
        timeout(SLOWEST, self.to.send(Ok(text.into()))).await?.map_err(|_| io::ErrorKind::BrokenPipe.into())
    }
}

fn write_account(account: &OrphanedAccount, at: &str) -> String {
    let user = account.user.map(|id| id.to_string());
    spreadsheet::line([
        account.remote_id.as_str(),
        account.user_name.as_deref().unwrap_or_default(),
        account.display_name.as_deref().unwrap_or_default(),
        account.email.as_deref().unwrap_or_default(),
        if account.is_shown_active { "true" } else { "unknown" },
        account.reason.name(),
        user.as_deref().unwrap_or_default(),
        account.login.as_deref().unwrap_or_default(),
        account.deactivation.as_ref().map_or("", |requested| requested.state.name()),
        at,
        "",
    ])
}

fn write_summary(last: &OrphanPage, at: &str) -> String {
    let note = if last.is_whole {
        format!("Complete. Accounts checked: {}.", last.checked)
    } else {
        let cause = last.error.as_deref().unwrap_or("The application has not listed all its accounts.");
        format!("Incomplete. Accounts checked: {}. {cause}", last.checked)
    };
    spreadsheet::line([""; COLUMNS.len() - 2].into_iter().chain([at, note.as_str()]))
}
