//! Whom an application's access rule has recently denied.

use std::time::Duration;

use tokio::time::Instant;

use crate::app::openid::admission::DENIAL_EVENT;
use crate::app::permit::ReadAudit;
use crate::app::sign_in_failures::describe_denial;
use crate::domain::Actor;
use crate::domain::audit::search::{self, Order, Pattern, Wanted};
use crate::domain::audit::{self, AuditRecord, Trail};
use crate::domain::authority::permission;
use crate::domain::openid::client::ClientId;
use crate::http::problem::Problem;
use crate::http::query::encode;
use crate::members::{Names, Somebody};
use crate::page::Page;
use crate::time::Moment;

pub(super) struct Denials {
    /// The newest comes first.
    pub(super) list: Vec<Denied>,
    /// The URL of all of them in the audit log.
    pub(super) all: String,
}

pub(super) struct Denied {
    /// `None` if the record names nobody.
    pub(super) who: Option<Somebody>,
    pub(super) reason: String,
    pub(super) at: Moment,
}

/// The number of records on a tab, which links to the rest.
const SHOWN: usize = 10;
/// How long to wait for the records. A tab is useful without them.
const READ_TIMEOUT: Duration = Duration::from_secs(1);

impl Denials {
    /// `None` if the signed-in user may not read the audit log.
    pub(super) async fn new(page: &Page<'_>, client: &ClientId) -> Result<Option<Self>, Problem> {
        let target = format!("client/{client}");
        let query = encode(&[("trail", "checks"), ("action", DENIAL_EVENT), ("target", &target)]);
        let Some(records) = recent_checks(page, DENIAL_EVENT, target).await? else { return Ok(None) };

        let names = Names::new(page)?;
        let mut list = Vec::new();
        for record in records {
            let who = match &record.by {
                Actor::SignedIn { principal, .. } => Some(names.of(principal)?),
                Actor::Anonymous | Actor::System | Actor::KeyHolder(_) => None,
            };
            list.push(Denied {
                who,
                reason: describe_denial(&record.detail),
                at: Moment::new(record.at, page.now()),
            });
        }
        Ok(Some(Self { list, all: format!("/console/{}/audit?{query}", page.account) }))
    }
}

/// The newest records of an event in the trail of checks. `None` if the signed-in user may not read the audit log.
pub(in crate::applications) async fn recent_checks(
    page: &Page<'_>,
    event: &str,
    target: String,
) -> Result<Option<Vec<AuditRecord>>, Problem> {
    if !page.holds(permission::READ_AUDIT)? {
        return Ok(None);
    }
    let log = page.current_permit::<ReadAudit>()?;
    let (rows, account) = (log.rows(), log.account());
    let head = audit::head(rows, account, Trail::Checks)?;
    let filter = Wanted {
        action: Some(Pattern::Exact(event.to_owned())),
        target: Some(Pattern::Exact(target)),
        ..Wanted::default()
    };
    let deadline = page.deadline.min(Instant::now() + READ_TIMEOUT);
    let reading = page.app.read_trail(rows, account, Trail::Checks, deadline, move |records| {
        search::page(records, &head, &filter, (Order::NewestFirst, None), SHOWN)
    });
    let found =
        reading.await.inspect_err(|error| tracing::info!(%error, event, "recent records are left out"));
    Ok(Some(found.map_or_default(|found| found.records)))
}
