//! Exports all data of one user as a JSON file: for users who want their own data, and for administrators who must provide it.
//! The file is complete at any size, so it is sent while it is created.

use std::io;
use std::net::IpAddr;
use std::sync::Arc;

use bytes::Bytes;
use conclave_cluster::state::View;
use serde::Serialize;
use tokio::sync::mpsc;
use tokio::time::timeout;
use warp::http::header::{CONTENT_DISPOSITION, HeaderValue};

use super::me::request_entry::open_reader;
use super::page::{Page, page};
use crate::api::call::bad_id;
use crate::api::native::access_requests::list_of_user;
use crate::api::native::whole_user::WholeUser;
use crate::api::{Answer, Route, reply};
use crate::app::admit::reads::LongRead;
use crate::app::console::export::{Found, RecordsOf};
use crate::app::feed::SLOWEST;
use crate::app::permit::{ReadAudit, ReadClients, ReadGroups, ReadSessions, ReadUsers};
use crate::app::read_budget::BudgetClass;
use crate::app::read_budget::spawn_stream;
use crate::app::record::{Lost, LostLine, RecordView};
use crate::app::{App, Caller, Failure};
use crate::domain::audit::{AuditRecord, Trail};
use crate::domain::authority::permission;
use crate::domain::user::{self, UserStatus};
use crate::domain::{AccountId, Actor, Principal, SessionId, UserId};
use crate::http::problem::Problem;
use crate::http::stream;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/users/{user}/export", by_handler => export)
            .budget(BudgetClass::Unlimited),
    ]
}

/// The start of the file. The records follow.
#[derive(Serialize)]
struct Beginning {
    format: &'static str,
    account: String,
    exported_at: String,
    #[serde(flatten)]
    user: WholeUser,
    access_requests: Vec<serde_json::Value>,
}

/// An export in progress.
struct Export {
    app: Arc<App>,
    account: AccountId,
    user: UserId,
    /// The session of the user who downloads the file.
    session: SessionId,
    address: Option<IpAddr>,
    /// Whether this user may see which others acted, and from which addresses.
    tells_others: bool,
    to: mpsc::Sender<io::Result<Bytes>>,
}

const FORMAT: &str = "conclave user 1";

/// Rejects callers who may not read the parts of the file elsewhere. Users may read all their own data.
pub(super) fn must_see(caller: &Caller, rows: &View, user: UserId) -> Result<(), Failure> {
    let user = Principal::User(user);
    caller.authorize_about::<ReadUsers>(&user, rows, rows)?;
    caller.authorize_about::<ReadSessions>(&user, rows, rows)?;
    caller.authorize_about::<ReadGroups>(&user, rows, rows)?;
    caller.authorize_about::<ReadClients>(&user, rows, rows)?;
    caller.authorize_about::<ReadAudit>(&user, rows, rows).map(drop)
}

/// Without a user in the path, exports the signed-in user.
pub(super) async fn export(page: &Page<'_>) -> Answer {
    let (caller, rows) = (page.caller, page.view);
    let own = caller.principal();
    let named = Some(page.call.parameter("user")).filter(|id| !id.is_empty());
    let id: UserId = named.map_or_else(|| own.id(), str::to_owned).parse().map_err(|_| bad_id())?;
    must_see(caller, rows, id)?;
    page.require_recent_factor()?;
    let reading = page.begin_long_read()?;
    page.audit("audit.read", Principal::User(id).to_string(), true);
    let (account, now) = (page.account, page.now());
    let found = user::find(rows, account, id)?.map(|row| row.value);
    let found = found.filter(|user| user.status != UserStatus::Deleted).ok_or_else(bad_id)?;
    let access_requests = list_of_user(open_reader(page), id).await?;
    let beginning = Beginning {
        format: FORMAT,
        account: account.to_string(),
        exported_at: reply::time(now),
        user: WholeUser::new(page.app, rows, account, &found, page.caller.session(), now)?,
        access_requests,
    };
    let beginning = serde_json::to_string(&beginning).map_err(|_| Problem::internal())?;
    let (to, parts) = mpsc::channel(2);
    let tells_others = page.holds(permission::READ_AUDIT)?;
    let (app, session) = (Arc::clone(page.app), caller.session());
    let export = Export { app, account, user: id, session, address: page.call.address(), tells_others, to };
    spawn_stream(export.run(beginning, reading));
    let mut response = stream::reply("application/json", parts);
    let name = format!("attachment; filename=\"user-{id}.json\"");
    let name = HeaderValue::from_bytes(name.as_bytes()).map_err(|_| Problem::internal())?;
    response.headers_mut().insert(CONTENT_DISPOSITION, name);
    Ok(response)
}

impl Export {
    async fn run(self, beginning: String, reading: LongRead) {
        let written = self.write(beginning).await;
        // A stalled download must not block another one.
        drop(reading);
        // A broken connection shows that the file is incomplete.
        if let Err(error) = written
            && self.to.send(Err(error)).await.is_ok()
        {
            tracing::warn!(account = %self.account, "the export of a user was given up");
        }
    }

    async fn write(&self, beginning: String) -> io::Result<()> {
        let mut text = beginning;
        // Removes the closing brace: the object continues.
        text.pop();
        text += ",\n\"activity\":[";
        let mut separator = "\n";
        for trail in [Trail::Acts, Trail::Checks] {
            let mut reading = RecordsOf::new(self.account, self.user, trail);
            while let Some(found) = self.app.next_records_of(&mut reading).await.map_err(io::Error::other)? {
                self.must_go_on().map_err(io::Error::other)?;
                for item in self.items(found)? {
                    text += separator;
                    text += &item;
                    separator = ",\n";
                }
                // If there are no records for a long time, this shows that the connection works.
                text += "\n";
                let part = std::mem::take(&mut text).into();
                if timeout(SLOWEST, self.to.send(Ok(part))).await?.is_err() {
                    return Ok(());
                }
            }
        }
        text += "\n]}\n";
        // The result does not matter: the client may have disconnected.
        let _ = timeout(SLOWEST, self.to.send(Ok(text.into()))).await?;
        Ok(())
    }

    /// The export ends with the session, and when the caller loses a permission.
    fn must_go_on(&self) -> Result<(), Failure> {
        let rows = self.app.cluster.view();
        must_see(&self.app.browser_caller(&rows, self.account, self.session, self.address)?, &rows, self.user)
    }

    /// Records in the format of the API, and an entry for lost ones.
    fn items(&self, found: Found) -> io::Result<Vec<String>> {
        Ok(match found {
            Found::Records(records) => {
                let views = records.into_iter().map(|record| serde_json::to_string(&self.view(record)));
                views.collect::<Result<_, _>>()?
            }
            Found::Lost { first, last } => {
                vec![serde_json::to_string(&LostLine { lost: Lost { first, last } })?]
            }
        })
    }

    fn view(&self, record: AuditRecord) -> RecordView {
        let own = Principal::User(self.user);
        let is_others = matches!(&record.by, Actor::SignedIn { principal, .. } if *principal != own);
        let view = RecordView::new(record);
        if self.tells_others || !is_others {
            return view;
        }
        RecordView { by: "an administrator".to_owned(), session: None, address: None, agent: None, ..view }
    }
}
