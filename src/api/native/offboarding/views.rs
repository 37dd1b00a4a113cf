//! An offboarding as JSON and as CSV.

use conclave_cluster::state::View;
use conclave_import::export::spreadsheet;
use serde::Serialize;
use utoipa::ToSchema;

use super::Details;
use crate::app::{App, Caller};
use crate::domain::authority::permission;
use crate::domain::offboarding::items::{Channel, Delay, Failure, Item, Proof, State};
use crate::domain::offboarding::logouts::LogoutFailure;
use crate::domain::offboarding::record::Report;
use crate::domain::user::UserStatus;
use crate::domain::{Principal, Rejection};
use crate::fields::{Rfc3339, UuidText};
use crate::native::memberships::PrincipalView;

/// The access of a user to each application.
#[derive(Serialize, ToSchema)]
#[schema(as = Offboarding)]
pub(super) struct OffboardingView {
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
    /// Whether the user is disabled or deleted, and all items have ended. Their `evidence` says how that is known.
    complete: bool,
    /// Whether `complete` also waits for `unopened`.
    strict: bool,
    /// Until when an API that verifies access tokens offline may still accept one of the user's (RFC 3339). `null` if all have
    /// expired, or the user is active.
    #[schema(required)]
    offline_tokens_until: Option<Rfc3339>,
    /// Ordered by client ID.
    items: Vec<ItemView>,
    /// The applications that allowed the user, but where no sign-in or account is known. Ordered by client ID.
    unopened: Vec<ItemView>,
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
    /// Only if the application has several items: what this one is about, for people. Its wording may change.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    covers: Option<&'static str>,
    /// `active` for an active user. Otherwise `pending`, `failed` or `ended`.
    state: &'static str,
    /// How an ended item is known to have ended. `verified`: the application has shown the account as inactive or gone, or
    /// Conclave rejects the user itself. `told`: it has only accepted the request. `confirmed`: somebody has ended it by hand.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    evidence: Option<&'static str>,
    /// When it was verified (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    verified_at: Option<Rfc3339>,
    /// When it ended or failed (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    at: Option<Rfc3339>,
    /// Why it is pending: `queued`, `paused`, `client_disabled`, `application_unavailable`, `unlinked` (the SCIM link or the
    /// provisioning settings were deleted first), `no_channel`, `held` (a link waits for confirmation), `no_match` (no account was
    /// found), `active_not_shown`, `own_account` (the user may have an account that is not linked) or `never_opened`.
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
    /// Their login at that time. A deleted user has one only with `keep_deleted_logins`. The name of a service account requires
    /// `iam:service-accounts:read`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    confirmed_by_login: Option<String>,
    /// Whether no use is known: the application admitted the user before uses were recorded, or before a restore.
    assumed: bool,
}

/// What a caller sees of an offboarding beyond users.
#[derive(Clone, Copy)]
pub struct OffboardingVisibility {
    pub may_read_clients: bool,
    may_read_services: bool,
}

const COLUMNS: [&str; 21] = [
    "user_id",
    "login",
    "status",
    "ended_at",
    "complete",
    "strict",
    "offline_tokens_until",
    "client_id",
    "application",
    "never_opened",
    "assumed",
    "by",
    "covers",
    "state",
    "evidence",
    "at",
    "verified_at",
    "confirmed_by_id",
    "confirmed_by_login",
    "reason",
    "error",
];
/// The last ones, which are about one application.
const ITEM_COLUMNS: usize = 14;

impl OffboardingVisibility {
    pub fn of(caller: &Caller, rows: &View) -> Result<Self, Rejection> {
        Ok(Self {
            may_read_clients: caller.holds(rows, permission::READ_CLIENTS)?,
            may_read_services: caller.holds(rows, permission::READ_SERVICES)?,
        })
    }

    pub(super) const fn hides_more_than(self, other: Self) -> bool {
        (other.may_read_clients && !self.may_read_clients)
            || (other.may_read_services && !self.may_read_services)
    }

    /// The login of whoever has confirmed the item.
    pub fn find_login(self, item: &Item) -> Option<&str> {
        let Some(Proof::Confirmed { login }) = &item.proof else { return None };
        let is_service = matches!(item.state, State::Ended { confirmed_by: Some(Principal::Service(_)), .. });
        login.as_deref().filter(|_| self.may_read_services || !is_service)
    }
}

/// The beginning of a CSV file.
pub(super) fn format_header() -> String {
    [spreadsheet::BEGINNING, spreadsheet::line(COLUMNS).as_str()].concat()
}

/// What sets an item apart from the others of its application. `None` if it is the only one.
pub fn describe_coverage(report: &Report, item: &Item) -> Option<&'static str> {
    let first = report.items.partition_point(|other| other.client < item.client);
    let has_others = report.items.get(first + 1).is_some_and(|second| second.client == item.client);
    has_others.then_some(match item.channel {
        Channel::Scim => "the provisioned account",
        Channel::BackchannelLogout => "the sessions that a logout reaches",
        Channel::Conclave => "the requests that Conclave checks",
        Channel::Manual => "any other session or account",
    })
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
    pub(super) fn new(app: &App, view: &View, details: Details, visibility: OffboardingVisibility) -> Self {
        let Details { report, login, offline_until } = details;
        let status = match report.status {
            UserStatus::Active => "active",
            UserStatus::Disabled => "disabled",
            UserStatus::Deleted => "deleted",
        };
        let describe = |item: &Item| ItemView::new(&report, item, visibility);

        Self {
            user: UuidText::new(report.user),
            login,
            status,
            ended_at: report.ended_at.map(Rfc3339::from),
            complete: report.is_complete(),
            strict: report.is_strict,
            offline_tokens_until: offline_until.map(|until| Rfc3339::from(app.date_of(view, until))),
            items: report.items.iter().map(describe).collect(),
            unopened: report.unopened.iter().map(describe).collect(),
        }
    }

    /// Each row is one item, and can be read without the others.
    pub(super) fn to_csv(&self) -> String {
        format_header() + &self.format_items()
    }

    /// The rows in a list of leavers, which must also have those without any application.
    pub(super) fn format_listed(&self) -> String {
        if self.items.is_empty() && self.unopened.is_empty() {
            return spreadsheet::line(self.list_user_cells().into_iter().chain([""; ITEM_COLUMNS]));
        }
        self.format_items()
    }

    fn format_items(&self) -> String {
        let unopened = self.unopened.iter().map(|item| self.format_row(item, true));
        self.items.iter().map(|item| self.format_row(item, false)).chain(unopened).collect()
    }

    fn list_user_cells(&self) -> [&str; COLUMNS.len() - ITEM_COLUMNS] {
        [
            self.user.as_str(),
            self.login.as_deref().unwrap_or_default(),
            self.status,
            self.ended_at.as_ref().map_or("", Rfc3339::as_str),
            flag(self.complete),
            flag(self.strict),
            self.offline_tokens_until.as_ref().map_or("", Rfc3339::as_str),
        ]
    }

    fn format_row(&self, item: &ItemView, is_unopened: bool) -> String {
        let cells: [&str; ITEM_COLUMNS] = [
            &item.client,
            &item.name,
            flag(is_unopened),
            flag(item.assumed),
            item.by,
            item.covers.unwrap_or_default(),
            item.state,
            item.evidence.unwrap_or_default(),
            item.at.as_ref().map_or("", Rfc3339::as_str),
            item.verified_at.as_ref().map_or("", Rfc3339::as_str),
            item.confirmed_by.as_ref().map_or("", |by| by.id.as_str()),
            item.confirmed_by_login.as_deref().unwrap_or_default(),
            item.reason.unwrap_or_default(),
            item.error.as_deref().unwrap_or_default(),
        ];
        spreadsheet::line(self.list_user_cells().into_iter().chain(cells))
    }
}

impl ItemView {
    fn new(report: &Report, item: &Item, visibility: OffboardingVisibility) -> Self {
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
        let (evidence, verified_at) = match item.proof {
            Some(Proof::Verified { at }) => (Some("verified"), Some(at)),
            Some(Proof::Told) => (Some("told"), None),
            Some(Proof::Confirmed { .. }) => (Some("confirmed"), None),
            None => (None, None),
        };

        Self {
            client: item.client.to_string(),
            name: item.name.clone(),
            by,
            covers: describe_coverage(report, item),
            state,
            evidence,
            verified_at: verified_at.map(Rfc3339::from),
            at: at.map(Rfc3339::from),
            reason,
            error: describe_error(&item.state, visibility.may_read_clients),
            confirmed_by: confirmed_by.map(PrincipalView::new),
            confirmed_by_login: visibility.find_login(item).map(str::to_owned),
            assumed: item.is_assumed,
        }
    }
}

const fn flag(is_set: bool) -> &'static str {
    if is_set { "true" } else { "false" }
}

const fn reason_of(delay: &Delay) -> &'static str {
    match delay {
        Delay::Queued => "queued",
        Delay::Paused => "paused",
        Delay::ClientDisabled => "client_disabled",
        Delay::Unavailable(_) => "application_unavailable",
        Delay::Unlinked => "unlinked",
        Delay::NoChannel => "no_channel",
        Delay::Held => "held",
        Delay::NoMatch => "no_match",
        Delay::ActiveNotShown => "active_not_shown",
        Delay::OwnAccount => "own_account",
        Delay::NeverOpened => "never_opened",
    }
}
