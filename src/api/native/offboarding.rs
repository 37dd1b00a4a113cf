//! The offboarding of a user: for each application, whether access has ended, and by what.

use conclave_cluster::state::View;
use serde::Serialize;
use utoipa::ToSchema;

use super::factors::named;
use super::memberships::PrincipalView;
use super::{Api, Call, Operation, find_user, route};
use crate::app::permit::ReadUsers;
use crate::app::{App, Caller};
use crate::call::bad_id;
use crate::domain::authority::permission;
use crate::domain::offboarding::OffboardingCommand;
use crate::domain::offboarding::items::{Channel, Delay, Failure, Item, State};
use crate::domain::offboarding::logouts::LogoutFailure;
use crate::domain::offboarding::record::{self, Report};
use crate::domain::offboarding::tokens;
use crate::domain::openid::client::ClientId;
use crate::domain::user::{self, UserStatus, deleted_logins};
use crate::domain::{AccountId, Action, Read, Rejection, Timestamp, UserId, level};
use crate::fields::{Rfc3339, UuidText};
use crate::handler::{Listed, Query, Shown};
use crate::http::problem::Problem;
use crate::reply::{Page, PageQuery};
use crate::signed::{Reader, WriteUsers, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/users/{user}/offboarding" => show, user)
            .read("getOffboarding", "Shows whether a user's access has ended in each application")
            .about(
                "It lists each application that the user has used or was provisioned to, once for each channel. It works \
                 by ID for 90 days after the user was deleted.",
            ),
        route!(POST "/v1/accounts/{account}/users/{user}/offboarding/{client}/confirm" => confirm, user, client)
            .write("confirmOffboarding", "Records that a user's access to an application was ended by hand")
            .about(
                "It ends all open items of the application, and requires the right to disable the user. The user must be \
                 disabled or deleted. Pending requests to the application are still sent.",
            ),
        route!(GET "/v1/accounts/{account}/offboardings" => list)
            .read("listOffboardings", "Lists the incomplete offboardings")
            .about("They are ordered by user ID."),
    ]
}

/// The access of a user to each application.
#[derive(Serialize, ToSchema)]
#[schema(as = Offboarding)]
struct OffboardingView {
    /// The user's ID.
    user: UuidText,
    /// The username, or else the email address. A deleted user has one only with `keep_deleted_logins`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    login: Option<String>,
    /// `active`, `disabled` or `deleted`.
    status: &'static str,
    /// When the user was disabled or deleted (RFC 3339). `null` for an active user, and for one who never had access.
    #[schema(required)]
    ended_at: Option<Rfc3339>,
    /// Whether the user is disabled or deleted, and all items have ended.
    complete: bool,
    /// Until when an API that verifies access tokens offline may still accept one of the user's (RFC 3339). `null` if all have
    /// expired, or the user is active.
    #[schema(required)]
    offline_tokens_until: Option<Rfc3339>,
    /// Ordered by client ID.
    items: Vec<ItemView>,
}

/// One application, and one channel through which access ends there.
#[derive(Serialize, ToSchema)]
#[schema(as = OffboardingItem)]
struct ItemView {
    /// The client ID.
    client: String,
    /// The name of the application.
    name: String,
    /// `scim`, `backchannel_logout` (it ends sessions, and leaves the account there), `conclave` (forward auth and LDAP), or
    /// `manual` if nothing reaches the application.
    by: &'static str,
    /// `active` for an active user. Otherwise `pending`, `failed` or `ended`.
    state: &'static str,
    /// When it ended or failed (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    at: Option<Rfc3339>,
    /// Why it is pending: `queued`, `paused`, `client_disabled`, `application_unavailable`, `unlinked` (the SCIM link or the
    /// provisioning settings were deleted first) or `no_channel`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    reason: Option<&'static str>,
    /// What went wrong. It quotes the application only for callers with `iam:clients:read`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    error: Option<String>,
    /// Who has ended it by hand.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    confirmed_by: Option<PrincipalView>,
    /// Whether no use is known: the application admitted the user before uses were recorded.
    assumed: bool,
}

/// A report, with what takes further reads.
pub struct Details {
    pub report: Report,
    pub login: Option<String>,
    /// A time of the log.
    pub offline_until: Option<Timestamp>,
}

impl Details {
    /// `None` for an unknown user, and for one who was deleted long ago.
    pub async fn load(
        app: &App,
        view: &View,
        account: AccountId,
        user: UserId,
    ) -> Result<Option<Self>, Problem> {
        let rows = view.clone();
        let now = app.now(view);
        let read = move || -> Result<Option<Self>, Rejection> {
            let found = record::find(&rows, account, user, now)?;
            found.map(|report| Self::new(&rows, account, report, now)).transpose()
        };
        Ok(app.scans.run(account, read).await??)
    }

    /// At most `limit` incomplete offboardings that follow `after`.
    pub async fn list(
        app: &App,
        view: &View,
        account: AccountId,
        after: Option<UserId>,
        limit: usize,
    ) -> Result<Vec<Self>, Problem> {
        let rows = view.clone();
        let now = app.now(view);
        let read = move || -> Result<Vec<Self>, Rejection> {
            let reports = record::list_incomplete(&rows, account, after, limit, now)?;
            reports.into_iter().map(|report| Self::new(&rows, account, report, now)).collect()
        };
        Ok(app.scans.run(account, read).await??)
    }

    fn new(rows: &dyn Read, account: AccountId, report: Report, now: Timestamp) -> Result<Self, Rejection> {
        let login = if report.status == UserStatus::Deleted {
            deleted_logins::find(rows, account, report.user)?.map(|kept| kept.login().to_owned())
        } else {
            user::find(rows, account, report.user)?.map(|row| row.value.login())
        };
        let offline_until = tokens::find_last_expiry(rows, account, &report, now)?;
        Ok(Self { report, login, offline_until })
    }
}

/// The error of an item as a sentence. A remote server's own text may show its URL or other users, so it needs `may_read_clients`.
pub fn describe_error(state: &State, may_read_clients: bool) -> Option<String> {
    let quote = |summary: &str, detail: &str| {
        if may_read_clients { format!("{summary}: {detail}") } else { format!("{summary}.") }
    };
    match state {
        State::Failed { failure: Failure::Logout(LogoutFailure::NoResponse), .. } => {
            Some("The application did not respond to the logout request.".to_owned())
        }
        State::Failed { failure: Failure::Logout(LogoutFailure::Status(status)), .. } => {
            Some(format!("The application rejected the logout request with status {status}."))
        }
        State::Failed { failure: Failure::Scim(detail), .. } => {
            Some(quote("The deactivation failed", detail))
        }
        State::Pending(Delay::Unavailable(detail)) => Some(quote("The application is unavailable", detail)),
        State::Active | State::Pending(_) | State::Ended { .. } => None,
    }
}

impl OffboardingView {
    fn new(app: &App, view: &View, details: Details, may_read_clients: bool) -> Self {
        let Details { report, login, offline_until } = details;
        let status = match report.status {
            UserStatus::Active => "active",
            UserStatus::Disabled => "disabled",
            UserStatus::Deleted => "deleted",
        };
        Self {
            user: UuidText::new(report.user),
            login,
            status,
            ended_at: report.ended_at.map(Rfc3339::from),
            complete: report.is_complete(),
            offline_tokens_until: offline_until.map(|until| Rfc3339::from(app.date_of(view, until))),
            items: report.items.into_iter().map(|item| ItemView::new(item, may_read_clients)).collect(),
        }
    }
}

impl ItemView {
    fn new(item: Item, may_read_clients: bool) -> Self {
        let by = match item.channel {
            Channel::Scim => "scim",
            Channel::BackchannelLogout => "backchannel_logout",
            Channel::Conclave => "conclave",
            Channel::Manual => "manual",
        };
        let (state, at, reason, confirmed_by) = match &item.state {
            State::Active => ("active", None, None, None),
            State::Pending(delay) => ("pending", None, Some(reason_of(delay)), None),
            State::Failed { at, .. } => ("failed", Some(*at), None, None),
            State::Ended { at, confirmed_by } => ("ended", Some(*at), None, confirmed_by.as_ref()),
        };
        Self {
            client: item.client.to_string(),
            by,
            state,
            at: at.map(Rfc3339::from),
            reason,
            error: describe_error(&item.state, may_read_clients),
            confirmed_by: confirmed_by.map(PrincipalView::new),
            assumed: item.is_assumed,
            name: item.name,
        }
    }
}

const fn reason_of(delay: &Delay) -> &'static str {
    match delay {
        Delay::Queued => "queued",
        Delay::Paused => "paused",
        Delay::ClientDisabled => "client_disabled",
        Delay::Unavailable(_) => "application_unavailable",
        Delay::Unlinked => "unlinked",
        Delay::NoChannel => "no_channel",
    }
}

async fn show(
    by: Reader<ReadUsers>,
    api: &Api,
    call: &Call,
    text: &str,
) -> Result<Shown<OffboardingView>, Problem> {
    let Reader { signed, permit } = &by;
    // Before the upgrade, nothing is known, and every offboarding would look complete.
    api.app.needs_level(level::OFFBOARDING, call.context.deadline).await?;

    let user = find_user(permit.rows(), &signed.caller, text)?;
    respond(&api.app, &signed.caller, (&signed.now, permit.rows()), user).await
}

async fn confirm(
    by: Writer<WriteUsers>,
    text: &str,
    client: &str,
) -> Result<Shown<OffboardingView>, Problem> {
    let user = named(&by, text).await?;
    let client = ClientId::parse(client).map_err(|_| bad_id())?;

    let action = Action::Offboarding(OffboardingCommand::Confirm { user, client });
    let done = by.execute(action).await?;
    respond(&by.app, &by.caller, (&done.view, &done.view), user).await
}

async fn list(
    by: Reader<ReadUsers>,
    api: &Api,
    call: &Call,
    query: Query<'_, PageQuery>,
) -> Result<Listed<OffboardingView>, Problem> {
    let Reader { signed, permit } = &by;
    let query = query.parse()?;
    let limit = query.limit()?;
    let after = query.after()?;
    api.app.needs_level(level::OFFBOARDING, call.context.deadline).await?;

    let may_read_clients = signed.caller.holds(&signed.now, permission::READ_CLIENTS)?;
    let found = Details::list(&api.app, permit.rows(), permit.account(), after, limit + 1).await?;
    let page = Page::new(
        found,
        limit,
        |details| details.report.user.to_string(),
        |details| OffboardingView::new(&api.app, permit.rows(), details, may_read_clients),
    );
    Ok(Listed::new(signed.rows.revision(), &page))
}

/// `now` decides about permissions, and `rows` are shown.
async fn respond(
    app: &App,
    caller: &Caller,
    (now, rows): (&View, &View),
    user: UserId,
) -> Result<Shown<OffboardingView>, Problem> {
    let may_read_clients = caller.holds(now, permission::READ_CLIENTS)?;
    let details = Details::load(app, rows, caller.account(), user).await?.ok_or_else(bad_id)?;
    let body = OffboardingView::new(app, rows, details, may_read_clients);
    Ok(Shown::new(rows.revision(), &body))
}
