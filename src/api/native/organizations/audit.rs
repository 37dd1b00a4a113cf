//! The audit log of one organization: those records of the account's log that are about it, without the account's staff.
//!
//! A record is rebuilt from its sentence, so nothing appears here that [`Names::of_organization`] has not let through.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;
use utoipa::{IntoParams, ToSchema};

use super::callers::OrganizationReader;
use crate::Api;
use crate::app::App;
use crate::app::record::{ChangeView, LogName, NameView};
use crate::call::Call;
use crate::domain::audit::AuditRecord;
use crate::domain::audit::by_organization::Index;
use crate::domain::audit::search::{Found, Pattern, Wanted};
use crate::domain::organization::{self, Organization};
use crate::domain::{AccountId, Rejection, Timestamp};
use crate::event_format::view_name;
use crate::fields::{PageSizeText, Rfc3339};
use crate::handler::{Listed, Query};
use crate::http::problem::Problem;
use crate::native::audit::parse_period;
use crate::native::{Operation, route};
use crate::reply::{self, Page, PageQuery};
use crate::sentence::names::{Kind, Names};
use crate::sentence::{Sentence, changes};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/organizations/{organization}/audit" => list)
            .read("listOrganizationAudit", "Reads the audit log of an organization, newest first")
            .about(
                "It has the events `organization.*` about this organization. The account's staff appear without a name or an \
                 IP address. With `action`, a page can be short or empty and still have a `next`.",
            ),
    ]
}

/// Which records of an organization to read.
#[derive(Default)]
pub struct OrganizationAuditFilter<'q> {
    /// An event type; a trailing `*` is a wildcard.
    pub action: Option<&'q str>,
    pub since: Option<Timestamp>,
    pub until: Option<Timestamp>,
    /// [`OrganizationAuditPage::next`] of the previous page.
    pub before: Option<u64>,
}

/// Events of an organization, newest first.
pub struct OrganizationAuditPage {
    pub events: Vec<OrganizationEvent>,
    /// Present if older records may follow, even if this page is empty.
    pub next: Option<u64>,
}

/// An audit record, as the administrators of its organization may see it.
pub struct OrganizationEvent {
    pub at: Timestamp,
    pub action: String,
    pub sentence: Sentence,
    /// The IP address, unless the actor is hidden.
    pub address: Option<String>,
}

/// An event about an organization.
#[derive(Serialize, ToSchema)]
#[schema(as = OrganizationAuditRecord)]
struct EventView {
    /// When it happened (RFC 3339).
    at: Rfc3339,
    /// The event type, such as `organization.add-member`.
    action: String,
    /// Whether it succeeded.
    success: bool,
    /// The event as a sentence, with current names.
    description: String,
    /// Who did it. All of the account's staff have the type `staff`.
    actor: NameView,
    /// What it was done to.
    targets: Vec<NameView>,
    /// The fields that it changed.
    changes: Vec<ChangeView>,
    /// The IP address of the request. Missing for the account's staff.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    address: Option<String>,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct EventQuery {
    /// An event type, such as `organization.add-member`; a trailing `*` is a wildcard.
    action: Option<String>,
    /// Only records from this time on (RFC 3339).
    since: Option<Rfc3339>,
    /// Only records before this time (RFC 3339).
    until: Option<Rfc3339>,
    /// The page size: 1 to 200, by default 50.
    #[param(value_type = Option<PageSizeText>)]
    limit: Option<String>,
    /// `next` from the previous page.
    cursor: Option<String>,
}

/// Reads at most `limit` events. The caller has checked that its user may read the organization.
pub async fn read_events(
    app: &App,
    (rows, account): (&View, AccountId),
    organization: &Organization,
    filter: &OrganizationAuditFilter<'_>,
    limit: usize,
    deadline: Instant,
) -> Result<OrganizationAuditPage, Problem> {
    let OrganizationAuditFilter { action, since, until, before } = *filter;
    let wanted = Wanted { action: action.map(Pattern::parse), since, until, ..Wanted::default() };
    let head = LogName::Acts.head(rows, account)?;
    let index = Index::read(rows, account, organization.id)?;

    let read = app.read_log(rows, account, LogName::Acts, deadline, move |records| {
        index.page(records, &head, &wanted, before, limit)
    });
    let Found { records, next } = read.await?;

    let names = Names::of_organization(rows, account, organization.id);
    let events = records.into_iter().map(|record| OrganizationEvent::new(&names, record));
    Ok(OrganizationAuditPage { events: events.collect::<Result<_, _>>()?, next })
}

impl OrganizationEvent {
    fn new(names: &Names<'_>, record: AuditRecord) -> Result<Self, Rejection> {
        let sentence = Sentence::new(names, &record)?;
        let is_own_actor =
            matches!(sentence.actor.kind, Kind::User | Kind::Directory) && !sentence.actor.id.is_empty();
        let address = record.origin.address.filter(|_| is_own_actor);
        Ok(Self { at: record.at, action: record.action, sentence, address })
    }
}

impl From<OrganizationEvent> for EventView {
    fn from(OrganizationEvent { at, action, sentence, address }: OrganizationEvent) -> Self {
        let changes =
            sentence.changes.changes.iter().map(|one| ChangeView::new(one.clone(), changes::to_text(one)));
        Self {
            at: Rfc3339::from(at),
            action,
            success: !sentence.is_failure,
            description: sentence.text(),
            actor: view_name(&sentence.actor),
            targets: sentence.targets.iter().map(view_name).collect(),
            changes: changes.collect(),
            address,
        }
    }
}

async fn list(
    by: OrganizationReader,
    api: &Api,
    call: &Call,
    query: Query<'_, EventQuery>,
) -> Result<Listed<EventView>, Problem> {
    let EventQuery { action, since, until, limit, cursor } = query.parse()?;
    let paging = PageQuery { limit, cursor };
    let period = parse_period(since.as_ref(), until.as_ref())?;
    let filter = OrganizationAuditFilter {
        action: action.as_deref(),
        since: period.since,
        until: period.until,
        before: paging.after()?,
    };

    let log = (by.rows(), by.account());
    let found =
        read_events(&api.app, log, &by.organization.value, &filter, paging.limit()?, call.context.deadline)
            .await?;
    api.saw(call, by.signed.caller.asks(), "audit.read", organization::target(by.id()).to_string(), true);

    let items = found.events.into_iter().map(EventView::from).collect();
    Ok(Listed::new(by.revision(), &Page { items, next: found.next.map(reply::cursor) }))
}
