//! The audit logs, for callers with permission in an account, and for operators.

mod page;

use std::net::IpAddr;

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;
use utoipa::{IntoParams, ToSchema};

use super::{Api, Call, Operation, not_named, route};
use crate::access::Operator;
use crate::app::audit_polls::{AuditPoll, Interruption, PollStart};
use crate::app::permit::ReadAudit;
use crate::app::record::{HeadView, LogName, RecordView, TrailName};
use crate::app::{App, Caller};
use crate::clock::{DATE_LENGTH, parse_rfc3339};
use crate::domain::audit::search::{Found, Order, Pattern, Wanted, page};
use crate::domain::audit::{self, AuditRecord, Chain, Observation};
use crate::domain::authority::permission;
use crate::domain::named::{self, NotNamed};
use crate::domain::user::deleted_logins;
use crate::domain::{AccountId, Actor, Noun, Principal, Rejection, TimeRange, Timestamp, UserId, account};
use crate::event_format::describe;
use crate::fields::{PageSizeText, Rfc3339};
use crate::handler::{Query, Shown};
use crate::http::problem::Problem;
use crate::ocsf::OcsfEvent;
use crate::replica::Consistency;
use crate::reply::{self, PageQuery};
use crate::sentence::names::Names;
use crate::signed::Reader;
use page::{AuditListed, AuditPage};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/audit" => list)
            .read("listAudit", "Reads an audit log")
            .about(
                "Each record contains the hash of the previous one, so a missing or changed record can be \
                 detected. A page scans a limited part of the log: with a filter, it can be short or empty and \
                 still have a `next`. Permission checks appear in the log about 0.2 s later. Of a session's token \
                 refreshes, the log has only the first of each day (UTC) and those from a new IP address or user \
                 agent (`session.refresh`). If records are lost on all nodes, a page ends before them, and the \
                 next page fails with status 410 and the code `records_lost`; `first` and `last` are the sequence \
                 numbers of the lost records. Continue with `after`. To poll for new records, send `resume` as `cursor`.",
            ),
        route!(GET "/v1/accounts/{account}/audit/head" => show_head)
            .read("getAuditHead", "Shows the first and the last record of an audit log"),
        route!(GET "/v1/accounts/{account}/audit/ocsf" => list_ocsf)
            .read("listOcsfEvents", "Reads an audit log as OCSF events")
            .about(
                "For a SIEM. The events have the names that you may read. To poll for new events, send `resume` as \
                 `cursor`. After a restore, or if records have expired, a page has only the event `reset` or `gap`. `raw` and `describe` have no effect.",
            ),
        route!(GET "/v1/cluster/audit/ocsf" => list_ocsf_for_operator)
            .read("listClusterOcsfEvents", "Reads an audit log as OCSF events, as an operator")
            .about("The events of an account have IDs in place of names. `raw` has no effect.")
            .refuses(&[404]),
        route!(GET "/v1/cluster/audit" => list_for_operator)
            .read("listClusterAudit", "Reads an audit log, as an operator")
            .about("The log of an account, or the cluster's own log, for events that belong to no account.")
            .refuses(&[404]),
        route!(GET "/v1/cluster/audit/head" => show_head_for_operator)
            .read("getClusterAuditHead", "Shows the first and the last record of an audit log, to an operator")
            .about("Keep the `hash` elsewhere to prove later that the log was not rewritten.")
            .refuses(&[404]),
    ]
}

/// Which records, in which order.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct AuditQuery {
    /// `acts` (the default): changes and sign-ins. `checks`: access decisions. `denials`: the denied sign-ins among those.
    #[param(inline)]
    trail: Option<LogName>,
    /// An event type, such as `user.create`; a trailing `*` is a wildcard.
    action: Option<String>,
    /// The target, such as `user/<id>`; a trailing `*` is a wildcard.
    target: Option<String>,
    /// The actor: the ID, name or email address of a user or service account, or `me`, `anonymous`, `system` or
    /// `key-holder`. If a user and a service account have the same name, write `user/by-name/NAME` or
    /// `service-account/by-name/NAME`.
    by: Option<String>,
    /// A user who is the actor or is named in the target: an ID, a username or an email address. With the setting
    /// `keep_deleted_logins`, also those of a deleted user.
    user: Option<String>,
    /// Whether it succeeded, or for a permission check, whether it is allowed.
    success: Option<bool>,
    /// Only records from this time on (RFC 3339).
    since: Option<Rfc3339>,
    /// Only records before this time (RFC 3339).
    until: Option<Rfc3339>,
    /// `asc` (the default): the oldest first. `desc`: the newest first.
    #[param(inline)]
    order: Option<OrderName>,
    /// An ID that appears anywhere in `target`, such as that of a user, a session or a key.
    about: Option<String>,
    /// The IP address that the request came from, or the IPv6 /64 of an alert.
    address: Option<String>,
    /// Adds `hashed` to each record: the bytes that its hash covers.
    raw: Option<bool>,
    /// Adds `description`, `changes`, `actor` and `targets` to each record. The hash does not cover them.
    describe: Option<bool>,
    /// The page size: 1 to 200, by default 50.
    #[param(value_type = Option<PageSizeText>)]
    limit: Option<String>,
    /// `next` or `resume` from the previous page.
    cursor: Option<String>,
    /// Instead of a cursor: the sequence number of the last record that you have. It does not always detect a restore.
    after: Option<u64>,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
enum OrderName {
    #[default]
    Asc,
    Desc,
}

/// The same for an operator, of any account.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct OperatorAuditQuery {
    /// The account ID. Default: the cluster's own audit log.
    account: Option<String>,
    /// `acts` (the default): changes and sign-ins. `checks`: access decisions. `denials`: the denied sign-ins among those.
    #[param(inline)]
    trail: Option<LogName>,
    /// An event type, such as `account.create`; a trailing `*` is a wildcard.
    action: Option<String>,
    /// The target; a trailing `*` is a wildcard.
    target: Option<String>,
    /// The actor, as in the account's own audit log.
    by: Option<String>,
    /// Whether it succeeded, or for a permission check, whether it is allowed.
    success: Option<bool>,
    /// Only records from this time on (RFC 3339).
    since: Option<Rfc3339>,
    /// Only records before this time (RFC 3339).
    until: Option<Rfc3339>,
    /// `asc` (the default): the oldest first. `desc`: the newest first.
    #[param(inline)]
    order: Option<OrderName>,
    /// An ID that appears anywhere in `target`, such as that of a user, a session or a key.
    about: Option<String>,
    /// The IP address that the request came from.
    address: Option<String>,
    /// Adds `hashed` to each record: the bytes that its hash covers.
    raw: Option<bool>,
    /// The page size: 1 to 200, by default 50.
    #[param(value_type = Option<PageSizeText>)]
    limit: Option<String>,
    /// `next` or `resume` from the previous page.
    cursor: Option<String>,
    /// Instead of a cursor: the sequence number of the last record that you have. It does not always detect a restore.
    after: Option<u64>,
}

impl OperatorAuditQuery {
    fn split(self) -> (Option<String>, AuditQuery) {
        let Self {
            account,
            trail,
            action,
            target,
            by,
            success,
            since,
            until,
            order,
            about,
            address,
            raw,
            limit,
            cursor,
            after,
        } = self;
        let query = AuditQuery {
            trail,
            action,
            target,
            by,
            success,
            since,
            until,
            order,
            about,
            address,
            raw,
            limit,
            cursor,
            after,
            ..AuditQuery::default()
        };
        (account, query)
    }
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct HeadQuery {
    /// `acts` (the default): changes and sign-ins. `checks`: access decisions.
    #[param(inline)]
    trail: Option<TrailName>,
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct OperatorHeadQuery {
    /// The account ID. Default: the cluster's own audit log.
    account: Option<String>,
    /// `acts` (the default): changes and sign-ins. `checks`: access decisions.
    #[param(inline)]
    trail: Option<TrailName>,
}

async fn list(
    by: Reader<ReadAudit>,
    api: &Api,
    call: &Call,
    query: Query<'_, AuditQuery>,
) -> Result<AuditListed<RecordView>, Problem> {
    read_as_caller(by, api, call, query).await
}

async fn list_ocsf(
    by: Reader<ReadAudit>,
    api: &Api,
    call: &Call,
    query: Query<'_, AuditQuery>,
) -> Result<AuditListed<OcsfEvent>, Problem> {
    read_as_caller(by, api, call, query).await
}

async fn read_as_caller<T: Item>(
    by: Reader<ReadAudit>,
    api: &Api,
    call: &Call,
    query: Query<'_, AuditQuery>,
) -> Result<AuditListed<T>, Problem> {
    let Reader { signed, permit } = &by;
    let query = query.parse()?;
    let parsed = query.validate()?;

    let context = QueryContext {
        rows: permit.rows(),
        account: permit.account(),
        caller: Some(&signed.caller),
        deadline: call.context.deadline,
    };
    let page = query.read(api, call, &context, &parsed).await?;

    api.saw(call, signed.caller.asks(), "audit.read", query.trail().text().to_owned(), true);
    Ok(AuditListed::new(signed.rows.revision(), &page))
}

async fn show_head(by: Reader<ReadAudit>, query: Query<'_, HeadQuery>) -> Result<Shown<HeadView>, Problem> {
    let Reader { signed, permit } = &by;
    let trail = query.parse()?.trail.unwrap_or_default();
    let head = audit::head(permit.rows(), permit.account(), trail.into())?;
    Ok(Shown::new(signed.rows.revision(), &HeadView::new(permit.account(), trail, &head)))
}

async fn list_for_operator(
    _: Operator,
    api: &Api,
    call: &Call,
    query: Query<'_, OperatorAuditQuery>,
) -> Result<AuditListed<RecordView>, Problem> {
    read_as_operator(api, call, query).await
}

async fn list_ocsf_for_operator(
    _: Operator,
    api: &Api,
    call: &Call,
    query: Query<'_, OperatorAuditQuery>,
) -> Result<AuditListed<OcsfEvent>, Problem> {
    read_as_operator(api, call, query).await
}

async fn read_as_operator<T: Item>(
    api: &Api,
    call: &Call,
    query: Query<'_, OperatorAuditQuery>,
) -> Result<AuditListed<T>, Problem> {
    let (account, query) = query.parse()?.split();
    let parsed = query.validate()?;

    let rows = api.app.view(call.consistency()?, call.context.deadline).await?;
    let account = existing(&rows, account.as_deref())?;
    let context = QueryContext { rows: &rows, account, caller: None, deadline: call.context.deadline };
    let page = query.read(api, call, &context, &parsed).await?;

    let seen = call.seen(Actor::System, "audit.read", query.trail().text().to_owned(), true);
    api.app.observe(account, Observation { detail: "by an operator".to_owned(), ..seen });
    Ok(AuditListed::new(rows.revision(), &page))
}

async fn show_head_for_operator(
    _: Operator,
    api: &Api,
    call: &Call,
    query: Query<'_, OperatorHeadQuery>,
) -> Result<Shown<HeadView>, Problem> {
    let query = query.parse()?;
    let trail = query.trail.unwrap_or_default();

    let rows = api.app.view(call.consistency()?, call.context.deadline).await?;
    let account = existing(&rows, query.account.as_deref())?;
    let head = audit::head(&rows, account, trail.into())?;
    Ok(Shown::new(rows.revision(), &HeadView::new(account, trail, &head)))
}

/// The account that an operator names, open or closed.
fn existing(rows: &View, text: Option<&str>) -> Result<AccountId, Problem> {
    let missing = || Problem::from(Rejection::NotFound(Noun::Account));
    let Some(text) = text else { return Ok(AccountId::CLUSTER) };
    let id = AccountId::parse(text).map_err(|_| missing())?;
    if id != AccountId::CLUSTER && account::find(rows, id)?.is_none() {
        return Err(missing());
    }
    Ok(id)
}

/// The parsed query, except for the filters that need rows.
struct ParsedQuery {
    since: Option<Timestamp>,
    until: Option<Timestamp>,
    order: Order,
    start: Option<PollStart>,
    limit: usize,
}

/// The rows, the account, the caller and the deadline for a query.
struct QueryContext<'r> {
    rows: &'r View,
    account: AccountId,
    caller: Option<&'r Caller>,
    deadline: Instant,
}

/// The items of a page, in one format.
trait Item: Serialize + Sized {
    fn of_records(
        query: &AuditQuery,
        context: &QueryContext<'_>,
        records: Vec<AuditRecord>,
    ) -> Result<Vec<Self>, Rejection>;

    /// `None` if the format has only records.
    fn of_interruption(poll: &AuditPoll<'_>, by: Interruption) -> Option<Self>;
}

impl AuditQuery {
    fn trail(&self) -> LogName {
        self.trail.unwrap_or_default()
    }

    /// Checks all that needs no rows, before any name is looked up.
    fn validate(&self) -> Result<ParsedQuery, Problem> {
        let paging = PageQuery { limit: self.limit.clone(), cursor: self.cursor.clone() };
        let cursor = paging.after()?;
        if cursor.is_some() && self.after.is_some() {
            return Err(Problem::bad_request("invalid_value", "Send cursor or after, not both."));
        }
        if self.raw == Some(true) && self.trail() == LogName::Denials {
            return Err(Problem::bad_request(
                "invalid_value",
                "Denials are copies. For raw=true, use trail=checks.",
            ));
        }
        Ok(ParsedQuery {
            since: moment("since", self.since.as_deref())?,
            until: moment("until", self.until.as_deref())?,
            order: match self.order.unwrap_or_default() {
                OrderName::Asc => Order::OldestFirst,
                OrderName::Desc => Order::NewestFirst,
            },
            start: cursor.or(self.after.map(PollStart::Sequence)),
            limit: paging.limit()?,
        })
    }

    async fn read<T: Item>(
        &self,
        api: &Api,
        call: &Call,
        context: &QueryContext<'_>,
        parsed: &ParsedQuery,
    ) -> Result<AuditPage<T>, Problem> {
        let QueryContext { rows, account, deadline, .. } = *context;
        let is_current = matches!(call.consistency()?, Consistency::Linearizable | Consistency::Acknowledged);
        let poll = AuditPoll { app: &api.app, rows, account, log: self.trail(), is_current, deadline };
        let is_poll = parsed.order == Order::OldestFirst && parsed.until.is_none();

        if let Some(start) = parsed.start.filter(|_| is_poll)
            && let Some(by) = poll.check(start).await?
        {
            let resume = reply::cursor(poll.cursor_at(by.continues_after()).await?);
            return Ok(AuditPage::interrupted(by, Vec::from_iter(T::of_interruption(&poll, by)), resume));
        }

        let Found { records, next } = self.find(api, context, parsed).await?;
        let reached = next.unwrap_or(self.trail().head(rows, account)?.sequence);
        let resume = match parsed.start {
            _ if !is_poll => None,
            // The client is ahead of a stale read.
            Some(start @ PollStart::Cursor(cursor)) if start.sequence() > reached => Some(cursor),
            Some(_) | None => Some(poll.cursor_at(reached).await?),
        };

        Ok(AuditPage {
            items: T::of_records(self, context, records)?,
            next: next.map(reply::cursor),
            resume: resume.map(reply::cursor),
            reset: None,
            gap: None,
        })
    }

    async fn find(
        &self,
        api: &Api,
        context: &QueryContext<'_>,
        parsed: &ParsedQuery,
    ) -> Result<Found, Problem> {
        let QueryContext { rows, account, caller, deadline } = *context;
        let filters = Filters {
            action: self.action.as_deref(),
            target: self.target.as_deref(),
            by: self.by.as_deref(),
            success: self.success,
            since: parsed.since,
            until: parsed.until,
            about: self.about.as_deref(),
            address: self.address.as_deref(),
        };
        let involves = match self.user.as_deref().zip(caller) {
            Some((text, caller)) => Some(find_user(&api.app, rows, account, caller, text).await?),
            None => None,
        };
        let wanted =
            Wanted { involves, ..filters.wanted(&api.app, rows, account, caller.map(Caller::principal))? };

        let head = self.trail().head(rows, account)?;
        let (at, limit) = ((parsed.order, parsed.start.map(PollStart::sequence)), parsed.limit);
        let read = api.app.read_log(rows, account, self.trail(), deadline, move |records| {
            page(records, &head, &wanted, at, limit)
        });
        Ok(read.await?)
    }
}

impl Item for RecordView {
    fn of_records(
        query: &AuditQuery,
        context: &QueryContext<'_>,
        records: Vec<AuditRecord>,
    ) -> Result<Vec<Self>, Rejection> {
        let QueryContext { rows, account, caller, .. } = *context;
        let viewer = caller.filter(|_| query.describe == Some(true));
        let names = viewer.map(|viewer| Names::new(rows, account, viewer)).transpose()?;
        let chain =
            query.trail().trail().filter(|_| query.raw == Some(true)).map(|trail| Chain { account, trail });

        let mut items = Vec::new();
        for record in records {
            let hashed = chain.and_then(|chain| Self::whole(chain, record.clone()).hashed);
            let view = match &names {
                Some(names) => describe(names, record)?,
                None => Self::new(record),
            };
            items.push(Self { hashed, ..view });
        }
        Ok(items)
    }

    fn of_interruption(_: &AuditPoll<'_>, _: Interruption) -> Option<Self> {
        None
    }
}

impl Item for OcsfEvent {
    fn of_records(
        query: &AuditQuery,
        context: &QueryContext<'_>,
        records: Vec<AuditRecord>,
    ) -> Result<Vec<Self>, Rejection> {
        let QueryContext { rows, account, caller, .. } = *context;
        let names = Names::of_reader(rows, account, caller)?;

        records.iter().map(|record| Self::new(&names, account, query.trail(), record)).collect()
    }

    fn of_interruption(poll: &AuditPoll<'_>, by: Interruption) -> Option<Self> {
        Some(Self::of_poll(poll.account, poll.log, by, poll.app.now(poll.rows)))
    }
}

/// The one user, present or deleted, whom the text names.
async fn find_user(
    app: &App,
    rows: &View,
    account: AccountId,
    caller: &Caller,
    text: &str,
) -> Result<Principal, Problem> {
    let mut found = deleted_users(app, rows, account, caller, text).await?;
    match named::user(rows, account, Some(caller.principal()), text) {
        Ok(user) => found.extend(Some(user).filter(|user| !found.contains(user))),
        Err(NotNamed::Missing) => {}
        Err(other) => return Err(not_named(other)),
    }

    match found.as_slice() {
        [] => Err(Rejection::NotFound(Noun::User).into()),
        [user] => Ok(Principal::User(*user)),
        [_, _, ..] => {
            let ids = found.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
            Err(Problem::conflict(
                "ambiguous_name",
                format!("Several users have had this login. Use an ID: {ids}."),
            ))
        }
    }
}

/// The deleted users who had this login, if the account keeps them and the caller may read users.
pub async fn deleted_users(
    app: &App,
    rows: &View,
    account: AccountId,
    caller: &Caller,
    login: &str,
) -> Result<Vec<UserId>, Problem> {
    if named::is_id_or_me(login.strip_prefix("user/").unwrap_or(login))
        || !caller.holds(rows, permission::READ_USERS)?
        || !deleted_logins::are_kept(rows, account)?
    {
        return Ok(Vec::new());
    }

    // This reads all kept logins.
    let (rows, login) = (rows.clone(), login.to_owned());
    Ok(app.scans.run(account, move || deleted_logins::with_login(&rows, account, &login)).await??)
}

/// The filters for audit records, from an API request or a page.
#[derive(Clone, Copy, Debug, Default)]
pub struct Filters<'q> {
    pub action: Option<&'q str>,
    pub target: Option<&'q str>,
    pub by: Option<&'q str>,
    pub success: Option<bool>,
    pub since: Option<Timestamp>,
    pub until: Option<Timestamp>,
    pub about: Option<&'q str>,
    pub address: Option<&'q str>,
}

impl Filters<'_> {
    /// The same for a search; `caller` is the principal that `me` means.
    ///
    /// # Errors
    /// When `by` names no principal, or several.
    pub fn wanted(
        &self,
        app: &App,
        rows: &View,
        account: AccountId,
        caller: Option<Principal>,
    ) -> Result<Wanted, Problem> {
        let by = self.by.map(|text| named::actor(rows, account, caller, text)).transpose();
        // Records contain addresses in one normalized form.
        let address = |text: &str| text.parse::<IpAddr>().map_or(text.to_owned(), |ip| ip.to_string());
        let shorten = |text: &str| app.shorten_client_id(rows, account, text);
        let target = self.target.map(shorten).transpose()?;
        Ok(Wanted {
            action: self.action.map(Pattern::parse),
            target: target.as_deref().map(Pattern::parse),
            by: by.map_err(not_named)?,
            success: self.success,
            since: self.since,
            until: self.until,
            about: self.about.map(shorten).transpose()?,
            address: self.address.map(address),
            involves: None,
        })
    }
}

pub(super) fn parse_period(since: Option<&Rfc3339>, until: Option<&Rfc3339>) -> Result<TimeRange, Problem> {
    Ok(TimeRange {
        since: moment("since", since.map(Rfc3339::as_str))?,
        until: moment("until", until.map(Rfc3339::as_str))?,
    })
}

fn moment(name: &str, text: Option<&str>) -> Result<Option<Timestamp>, Problem> {
    let Some(text) = text else { return Ok(None) };
    // An unescaped `+` means a space in a query.
    let zone = text.rsplit_once(' ').filter(|(local, _)| local.len() > DATE_LENGTH);
    let text = zone.map_or_else(|| text.to_owned(), |(local, zone)| format!("{local}+{zone}"));
    let at = parse_rfc3339(&text).ok_or_else(|| {
        let rule = format!(
            "{name} must be an RFC 3339 timestamp, such as 2026-01-31T12:00:00Z or \
            2026-01-31T13:00:00+01:00."
        );
        Problem::bad_request("invalid_value", rule)
    })?;
    Ok(Some(Timestamp(at.0)))
}
