//! Event feeds: new records of the audit log, as server-sent events (HTML Standard, section 9.2) or over a WebSocket.

use std::io;

use bytes::Bytes;
use conclave_cluster::state::View;
use serde::Deserialize;
use serde_json::json;
use tokio::sync::mpsc;
use utoipa::IntoParams;
use warp::http::StatusCode;
use warp::http::header::{HeaderName, HeaderValue};

use super::audit::Filters;
use super::{Answer, Api, Call, Operation, route};
use crate::access::Operator;
use crate::app::feed::{End, Event, Formatter, Listener, NotOpened, Position, Subscription};
use crate::app::permit::ReadAudit;
use crate::app::record::{LogName, RecordView};
use crate::call::REVISION;
use crate::domain::audit::{AuditRecord, Observation};
use crate::domain::{AccountId, Actor, Rejection, Timestamp};
use crate::event_format::{EventFormat, describe};
use crate::handler::{Query, RawResponse};
use crate::http::problem::Problem;
use crate::http::stream;
use crate::http::websocket::{Batch, Handshake};
use crate::ocsf::OcsfEvent;
use crate::replica::Consistency;
use crate::sentence::names::Names;
use crate::signed::Reader;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/events" => follow)
            .websocket()
            .read("followEvents", "Streams the audit log of changes and sign-ins")
            .about(
                "The response does not end: each new record arrives as a server-sent event (SSE), with the record \
                 as JSON in `data`. None is skipped or repeated. If the connection ends, reconnect to any node \
                 with the last `id` in the header `Last-Event-ID` (browsers do that) or in `after`. Other events \
                 have names. `reset`: the cluster was restored from a backup and does not know that ID; the feed \
                 continues after `newest`, so reload what you need. `gap`: the records between the sequence \
                 numbers `after` and `oldest` were deleted in the meantime. `end`: do not reconnect; `reason` \
                 says why. Every 15 s, an `id` without `data` serves as a keep-alive. Each caller can have 20 \
                 feeds on a node. The same URL upgrades to a WebSocket with the subprotocol `conclave.events`; \
                 browsers send their token as a second subprotocol, `bearer.TOKEN`. Each message is JSON with \
                 `id`, `event` (`message`, `heartbeat` or one of the names above) and `data`.",
            )
            .gives_text(FORMAT),
        route!(GET "/v1/cluster/events" => follow_cluster)
            .websocket()
            .read("followClusterEvents", "Streams the cluster's own audit log, as an operator")
            .about("For events that belong to no account. Otherwise like the events of an account.")
            .gives_text(FORMAT),
    ]
}

const FORMAT: &str = "text/event-stream";
const SUBPROTOCOL: &str = "conclave.events";
/// The name of an event with a record. It is the default name of a server-sent event.
const MESSAGE: &str = "message";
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
    /// The IP address that the request came from, or the IPv6 /64 of an alert.
    address: Option<String>,
    /// The `id` of the last event that you have, or the `sequence` of the last record: 0 begins with the oldest. By default,
    /// the feed begins with the next record.
    after: Option<String>,
    /// Ends the feed with the record of this `sequence`.
    until: Option<u64>,
    /// `acts` (the default): changes and sign-ins. `checks`: access decisions. `denials`: the denied sign-ins among those.
    /// Each log has its own IDs.
    #[param(inline)]
    trail: Option<LogName>,
    /// With `ocsf`, each record arrives as an event named `ocsf`, with an OCSF event in `data`.
    #[param(inline)]
    format: Option<EventFormat>,
    /// Adds `description`, `changes`, `actor` and `targets` to each record, with the names that you may read.
    describe: Option<bool>,
}

async fn follow(
    by: Reader<ReadAudit>,
    api: &Api,
    call: &Call,
    query: Query<'_, EventsQuery>,
) -> Result<RawResponse, Problem> {
    let Reader { signed, permit } = &by;
    let listener = Listener::SignedIn { caller: signed.caller.clone(), until: Timestamp(u64::MAX) };
    open_or_upgrade(api, call, query, permit.account(), listener).await
}

async fn follow_cluster(
    _: Operator,
    api: &Api,
    call: &Call,
    query: Query<'_, EventsQuery>,
) -> Result<RawResponse, Problem> {
    open_or_upgrade(api, call, query, AccountId::CLUSTER, Listener::Operator).await
}

/// Only for listeners with a token: CORS does not apply to a WebSocket, so other sites could open one with a cookie.
async fn open_or_upgrade(
    api: &Api,
    call: &Call,
    query: Query<'_, EventsQuery>,
    account: AccountId,
    listener: Listener,
) -> Result<RawResponse, Problem> {
    let handshake = Handshake::read(call.headers(), SUBPROTOCOL)?;
    let query = query.parse()?;
    let Some(handshake) = handshake else {
        return open_event_stream(api, call, query, account, listener).await.map(RawResponse);
    };

    let (batches, revision) = subscribe(api, call, query, account, listener, websocket_batch).await?;
    let mut response = handshake.accept(batches);
    response.headers_mut().insert(REVISION, HeaderValue::from(revision));
    Ok(RawResponse(response))
}

/// Opens a feed of server-sent events, for an authorized listener.
///
/// # Errors
/// For an invalid query, too many feeds, and a log that cannot be read now.
pub async fn open(api: &Api, call: &Call, account: AccountId, listener: Listener) -> Answer {
    open_event_stream(api, call, call.query()?, account, listener).await
}

async fn open_event_stream(
    api: &Api,
    call: &Call,
    query: EventsQuery,
    account: AccountId,
    listener: Listener,
) -> Answer {
    let write = |events: Vec<Event>| {
        io::Result::Ok(Bytes::from(events.into_iter().map(server_sent).collect::<String>()))
    };
    let (texts, revision) = subscribe(api, call, query, account, listener, write).await?;
    let mut response = stream::reply(FORMAT, texts);
    let headers = response.headers_mut();
    headers.insert(REVISION, HeaderValue::from(revision));
    // Proxies must not buffer events.
    headers.insert(HeaderName::from_static("x-accel-buffering"), HeaderValue::from_static("no"));
    Ok(response)
}

/// Starts the feed that the query asks for. Also returns the revision at which it starts.
async fn subscribe<T: Send + 'static>(
    api: &Api,
    call: &Call,
    query: EventsQuery,
    account: AccountId,
    listener: Listener,
    write: fn(Vec<Event>) -> T,
) -> Result<(mpsc::Receiver<T>, u64), Problem> {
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
    let wanted = filters.wanted(&api.app, &rows, account, caller)?;
    let log = query.trail.unwrap_or_default();
    let formatter: Option<Formatter> = match query.format.unwrap_or_default() {
        EventFormat::Ocsf => Some(write_ocsf),
        EventFormat::Conclave if query.describe == Some(true) => Some(write_described),
        EventFormat::Conclave => None,
    };

    let subscription = Subscription { account, listener, log, formatter, wanted, after, until: query.until };
    let feed = api.app.follow(&rows, subscription, write, call.context.deadline).await.map_err(not_opened)?;
    let seen = call.seen(by, "audit.read", log.text().to_owned(), true);
    api.app.observe(account, Observation { detail: detail.to_owned(), ..seen });
    Ok((feed, rows.revision()))
}

fn write_ocsf(rows: &View, feed: &Subscription, records: Vec<AuditRecord>) -> Result<Vec<Event>, Rejection> {
    let names = names_of(rows, feed)?;

    let mut events = Vec::new();
    for record in records {
        let json = json!(OcsfEvent::new(&names, feed.account, feed.log, &record)?).to_string();
        events.push(Event::Formatted { name: "ocsf", id: Position::of(&record), json });
    }
    Ok(events)
}

fn write_described(
    rows: &View,
    feed: &Subscription,
    records: Vec<AuditRecord>,
) -> Result<Vec<Event>, Rejection> {
    let names = names_of(rows, feed)?;

    let mut events = Vec::new();
    for record in records {
        let id = Position::of(&record);
        events.push(Event::Formatted {
            name: MESSAGE,
            id,
            json: json!(describe(&names, record)?).to_string(),
        });
    }
    Ok(events)
}

fn names_of<'r>(rows: &'r View, feed: &Subscription) -> Result<Names<'r>, Rejection> {
    let caller = match &feed.listener {
        Listener::SignedIn { caller, .. } => Some(caller),
        Listener::Operator => None,
    };
    Names::of_reader(rows, feed.account, caller)
}

fn not_an_id() -> Problem {
    let how = "`after` and `Last-Event-ID` must be the `id` of an event, such as 88213-5f0c2a9e, or the sequence \
        number of a record.";
    Problem::bad_request("invalid_event_id", how)
}

/// The name, the ID and the JSON data of an event.
fn fields(event: Event) -> (&'static str, Option<Position>, Option<String>) {
    match event {
        Event::Record(record) => {
            let id = Position::of(&record);
            // Encoding a record cannot fail.
            (MESSAGE, Some(id), serde_json::to_string(&RecordView::new(*record)).ok())
        }
        Event::Formatted { name, id, json } => (name, Some(id), Some(json)),
        Event::Reached(id) => ("heartbeat", Some(id), None),
        Event::Reset(id) => ("reset", Some(id), Some(json!({"newest": id.to_string()}).to_string())),
        Event::Gap { after, oldest } => {
            ("gap", None, Some(json!({"after": after, "oldest": oldest}).to_string()))
        }
        Event::End(why) => {
            let reason = match why {
                End::SessionEnded => "session_ended",
                End::NotAllowed => "forbidden",
                End::Complete => "complete",
            };
            ("end", None, Some(json!({"reason": reason}).to_string()))
        }
    }
}

fn server_sent(event: Event) -> String {
    let (name, id, data) = fields(event);
    let id = id.map_or_default(|id| format!("id: {id}\n"));
    match data {
        // Without data, browsers report no event, but they resume after this id.
        None => format!("retry: 2000\n{id}\n"),
        Some(data) if name == MESSAGE => format!("{id}data: {data}\n\n"),
        Some(data) => format!("event: {name}\n{id}data: {data}\n\n"),
    }
}

fn websocket_batch(events: Vec<Event>) -> Batch {
    let is_last = matches!(events.last(), Some(Event::End(_)));
    let messages = events.into_iter().map(fields).map(|(name, id, data)| {
        let (id, data) = (json!(id.map(|id| id.to_string())), data.as_deref().unwrap_or("null"));
        format!(r#"{{"id":{id},"event":"{name}","data":{data}}}"#)
    });
    Batch { messages: messages.collect(), is_last }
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
