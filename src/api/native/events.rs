//! Event feeds: new records of the audit log, as server-sent events (HTML Standard, section 9.2).

use serde::Deserialize;
use serde_json::json;
use utoipa::IntoParams;
use warp::http::StatusCode;
use warp::http::header::{HeaderName, HeaderValue};

use super::audit::Filters;
use super::{Answer, Api, Call, Operation, route};
use crate::api::call::REVISION;
use crate::api::signed::Reader;
use crate::app::feed::{End, Event, Listener, NotOpened, Position, Subscription};
use crate::app::permit::ReadAudit;
use crate::app::record::RecordView;
use crate::domain::audit::Observation;
use crate::domain::{AccountId, Actor, Timestamp};
use crate::http::problem::Problem;
use crate::http::stream;
use crate::replica::Consistency;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/events", Reader<ReadAudit> => follow)
            .read("followEvents", "Streams the audit log of changes and sign-ins")
            .about(
                "The response does not end: each new record arrives as a server-sent event (SSE), with the record \
                 as JSON in `data`. None is skipped or repeated. If the connection ends, reconnect to any node \
                 with the last `id` in the header `Last-Event-ID` (browsers do that) or in `after`. Other events \
                 have names. `reset`: the cluster was restored from a backup and does not know that ID; the feed \
                 continues after `newest`, so reload what you need. `gap`: the records between the sequence \
                 numbers `after` and `oldest` were deleted in the meantime. `end`: do not reconnect; `reason` \
                 says why. Every 15 s, an `id` without `data` serves as a keep-alive. Each caller can have 20 \
                 feeds on a node.",
            )
            .query::<EventsQuery>()
            .gives_text(FORMAT),
        route!(GET "/v1/cluster/events", operator => follow_cluster)
            .read("followClusterEvents", "Streams the cluster's own audit log, as an operator")
            .about("For events that belong to no account. Otherwise like the events of an account.")
            .query::<EventsQuery>()
            .gives_text(FORMAT),
    ]
}

const FORMAT: &str = "text/event-stream";
/// The header that browsers send when they reconnect.
const LAST_EVENT_ID: HeaderName = HeaderName::from_static("last-event-id");

/// Which records, and from where on.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct EventsQuery {
    /// An event type, such as `user.create`; a trailing `*` is a wildcard.
    action: Option<String>,
    /// The target, such as `user/<id>`; a trailing `*` is a wildcard.
    target: Option<String>,
    /// The actor: the ID, name or email address of a user or service account, or `me`, `anonymous`, `system` or
    /// `key-holder`.
    by: Option<String>,
    /// Only events that succeeded (`true`) or failed (`false`).
    success: Option<bool>,
    /// An ID that appears anywhere in `target`, such as that of a user, a session or a key.
    about: Option<String>,
    /// The IP address that the request came from.
    address: Option<String>,
    /// The `id` of the last event that you have, or the `sequence` of the last record: 0 begins with the oldest. By default,
    /// the feed begins with the next record.
    after: Option<String>,
    /// Ends the feed with the record of this `sequence`.
    until: Option<u64>,
}

async fn follow(api: &Api, call: &Call, by: &Reader<ReadAudit>) -> Answer {
    let Reader { signed, permit } = by;
    let listener = Listener::SignedIn { caller: signed.caller.clone(), until: Timestamp(u64::MAX) };
    open(api, call, permit.account(), listener).await
}

async fn follow_cluster(api: &Api, call: &Call) -> Answer {
    open(api, call, AccountId::CLUSTER, Listener::Operator).await
}

/// Opens the feed that the query asks for, for an authorized listener.
///
/// # Errors
/// For an invalid query, too many feeds, and a log that cannot be read now.
pub(in crate::api) async fn open(api: &Api, call: &Call, account: AccountId, listener: Listener) -> Answer {
    let query: EventsQuery = call.query()?;
    let last = call.headers().get(LAST_EVENT_ID).map(HeaderValue::to_str).transpose();
    let last = last.map_err(|_| not_an_id())?.filter(|id| !id.is_empty());
    // A browser repeats the query when it reconnects, so the header is newer.
    let after = last.or(query.after.as_deref()).map(str::parse::<Position>).transpose();
    let after = after.map_err(|_| not_an_id())?;
    let rows = api.app.view(Consistency::Linearizable, call.context.deadline).await?;
    let (caller, by, detail) = match &listener {
        Listener::SignedIn { caller, .. } => (Some(caller.principal()), caller.actor(), ""),
        Listener::Operator => (None, Actor::System, "by an operator"),
    };
    let filters = Filters {
        action: query.action.as_deref(),
        target: query.target.as_deref(),
        by: query.by.as_deref(),
        success: query.success,
        about: query.about.as_deref(),
        address: query.address.as_deref(),
        ..Filters::default()
    };
    let wanted = filters.wanted(&rows, account, caller)?;
    let subscription = Subscription { account, listener, wanted, after, until: query.until };
    let texts = api.app.follow(&rows, subscription, text, call.context.deadline).await.map_err(not_opened)?;
    let seen = call.seen(by, "audit.read", "acts".to_owned(), true);
    api.app.observe(account, Observation { detail: detail.to_owned(), ..seen });
    let mut response = stream::reply(FORMAT, texts);
    let headers = response.headers_mut();
    headers.insert(REVISION, HeaderValue::from(rows.revision()));
    // Proxies must not buffer events.
    headers.insert(HeaderName::from_static("x-accel-buffering"), HeaderValue::from_static("no"));
    Ok(response)
}

fn not_an_id() -> Problem {
    let how = "`after` and `Last-Event-ID` must be the `id` of an event, such as 88213-5f0c2a9e, or the sequence \
        number of a record.";
    Problem::bad_request("invalid_event_id", how)
}

/// An event in the format of browsers. `onmessage` gets only events without a name.
fn text(event: Event) -> String {
    match event {
        Event::Record(record) => {
            let id = Position::of(&record);
            // Encoding a record cannot fail.
            let data = serde_json::to_string(&RecordView::new(*record)).unwrap_or_default();
            format!("id: {id}\ndata: {data}\n\n")
        }
        // Without data, browsers report no event, but they resume after this id.
        Event::Reached(id) => format!("retry: 2000\nid: {id}\n\n"),
        Event::Reset(id) => {
            format!("event: reset\nid: {id}\ndata: {}\n\n", json!({"newest": id.to_string()}))
        }
        Event::Gap { after, oldest } => {
            format!("event: gap\ndata: {}\n\n", json!({"after": after, "oldest": oldest}))
        }
        Event::End(why) => {
            let reason = match why {
                End::SessionEnded => "session_ended",
                End::NotAllowed => "forbidden",
                End::Complete => "complete",
            };
            format!("event: end\ndata: {}\n\n", json!({"reason": reason}))
        }
    }
}

fn not_opened(error: NotOpened) -> Problem {
    let detail = format!("{error}. Close one, or try another node.");
    match error {
        NotOpened::Full => Problem::unavailable("too_many_feeds", detail, 5),
        NotOpened::TooMany => {
            Problem::new(StatusCode::TOO_MANY_REQUESTS, "too_many_feeds", detail).retry_after(5)
        }
        NotOpened::Failed(failure) => failure.into(),
    }
}
