//! The query of the audit log's page: its filters, and the links that change one of them.

use std::net::IpAddr;

use serde::Deserialize;

use crate::api::native::audit::{Filters, deleted_users};
use crate::api::reply;
use crate::api::sentence::names::{Kind, principal};
use crate::app::permit::ReadUsers;
use crate::app::record::TrailName;
use crate::app::user_list;
use crate::calendar::DAY;
use crate::clock::{self, DATE_LENGTH};
use crate::domain::audit::AuditRecord;
use crate::domain::audit::search::{By, Wanted};
use crate::domain::authority::permission;
use crate::domain::openid::client;
use crate::domain::search::Search;
use crate::domain::{
    AccountId, Lifetime, Principal, Rejection, Stored, Timestamp, group, named, service, user,
};
use crate::http::problem::Problem;
use crate::http::query::encode;
use crate::listed::find_matches;
use crate::page::Page;

/// The filters, and the record after which the page starts.
#[derive(Clone, Debug, Default, Deserialize)]
pub(super) struct AuditQuery {
    /// The text in the search box. It becomes one of the other filters.
    pub(super) q: Option<String>,
    trail: Option<TrailName>,
    pub(super) action: Option<String>,
    /// `user/<id>` or `service-account/<id>`, as actor or as target.
    involves: Option<String>,
    /// A username, an email address or an ID; the same for `about`.
    by: Option<String>,
    about: Option<String>,
    target: Option<String>,
    address: Option<String>,
    pub(super) success: Option<bool>,
    /// Dates, or times in the format of the API.
    pub(super) since: Option<String>,
    pub(super) until: Option<String>,
    /// The last record of the previous page.
    pub(super) after: Option<u64>,
    /// Whether new records appear automatically.
    #[serde(default)]
    pub(super) live: bool,
}

/// A value of `action` that only the console has: the two actions that the statistics count as failed sign-ins.
pub(crate) const FAILED_SIGN_INS: &str = "failed-sign-ins";
/// The most users that a search offers.
const CANDIDATES: usize = 8;

impl AuditQuery {
    pub(super) fn trail(&self) -> TrailName {
        self.trail.unwrap_or_default()
    }

    pub(super) fn is_checks(&self) -> bool {
        self.trail() == TrailName::Checks
    }

    pub(super) fn is_filtered(&self) -> bool {
        self.pairs().iter().any(|(name, _)| *name != "trail")
    }

    fn wants_failed_sign_ins(&self) -> bool {
        self.action.as_deref() == Some(FAILED_SIGN_INS)
    }

    /// Whether a record that [`AuditQuery::filter`] has found is shown. A search takes only one action.
    pub(super) fn keeps(&self, record: &AuditRecord) -> bool {
        !self.wants_failed_sign_ins() || matches!(record.action.as_str(), "session.refuse" | "factor.refuse")
    }

    /// The same with all failures in place of failed sign-ins, as searches and the API understand it.
    fn widened(&self) -> Self {
        if self.wants_failed_sign_ins() {
            Self { action: None, success: self.success.or(Some(false)), ..self.clone() }
        } else {
            self.clone()
        }
    }

    /// The date in the format of a date field.
    pub(super) fn first_day(&self) -> &str {
        self.since.as_deref().and_then(|text| text.get(..DATE_LENGTH)).unwrap_or_default()
    }

    pub(super) fn last_day(&self) -> &str {
        self.until.as_deref().and_then(|text| text.get(..DATE_LENGTH)).unwrap_or_default()
    }

    /// All active filters, as query parameters.
    pub(super) fn pairs(&self) -> Vec<(&'static str, String)> {
        let trail = self.is_checks().then(|| "checks".to_owned());
        let all = [
            ("trail", trail),
            ("action", self.action.clone()),
            ("involves", self.involves.clone()),
            ("by", self.by.clone()),
            ("about", self.about.clone()),
            ("target", self.target.clone()),
            ("address", self.address.clone()),
            ("success", self.success.map(|success| success.to_string())),
            ("since", self.since.clone()),
            ("until", self.until.clone()),
        ];
        all.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }

    /// The URL of a page with these filters, and with `name` set to `value`, or without `name` if `value` is empty.
    pub(super) fn link(&self, path: &str, name: &str, value: &str) -> String {
        let own = self.pairs();
        let kept = own.iter().filter(|(own, _)| *own != name).map(|(name, value)| (*name, value.as_str()));
        let new = (!value.is_empty()).then_some((name, value));
        let query = encode(&kept.chain(new).collect::<Vec<_>>());
        if query.is_empty() { path.to_owned() } else { format!("{path}?{query}") }
    }

    /// The same list with one filter changed. The URL is relative, because a page has a hundred of them.
    pub(super) fn list(&self, name: &str, value: &str) -> String {
        let link = self.link("audit", name, value);
        let sign = if link.contains('?') { '&' } else { '?' };
        if self.live && name != "live" { format!("{link}{sign}live=true") } else { link }
    }

    /// The same list from a date on, or without dates.
    pub(super) fn list_since(&self, date: &str) -> String {
        Self { until: None, ..self.clone() }.list("since", date)
    }

    pub(super) fn with_about(&self, about: Option<String>) -> Self {
        Self { about, ..self.clone() }
    }

    /// The URL of the event stream that starts after this position. It may send more events than the page shows.
    pub(super) fn stream(&self, account: AccountId, after: &str) -> String {
        let filters = Self { involves: None, since: None, until: None, ..self.widened() };
        filters.link(&format!("/console/{account}/events"), "after", after)
    }

    /// The closest query of the API, which filters by actor or by target, but not by either of them.
    pub(super) fn for_api(&self) -> Result<String, Problem> {
        let time = |text: Option<&str>, within| -> Result<Option<String>, Problem> {
            Ok(text.map(|text| moment(text, within)).transpose()?.map(reply::time))
        };
        let (since, until) = (time(self.since.as_deref(), Lifetime(0))?, time(self.until.as_deref(), DAY)?);
        let about = self.about.clone().or_else(|| self.involves.clone());
        Ok(Self { since, until, about, involves: None, ..self.widened() }.link("", "order", "desc"))
    }

    /// The search for these filters.
    pub(super) fn filter(&self, page: &Page<'_>) -> Result<Wanted, Problem> {
        let (rows, account, caller) = (page.view, page.account, Some(page.caller.principal()));
        // Users type a name, but records contain IDs.
        let about = self.about.as_deref().map(|text| {
            named::user(rows, account, caller, text).map_or_else(|_| text.to_owned(), |id| id.to_string())
        });
        let Self { action, success, .. } = self.widened();
        let filters = Filters {
            action: action.as_deref(),
            target: self.target.as_deref(),
            by: self.by.as_deref(),
            success,
            since: self.since.as_deref().map(|text| moment(text, Lifetime(0))).transpose()?,
            until: self.until.as_deref().map(|text| moment(text, DAY)).transpose()?,
            about: about.as_deref(),
            address: self.address.as_deref(),
        };
        let invalid = || Rejection::invalid("involves", "user/ID or service-account/ID");
        let involves =
            self.involves.as_deref().map(|text| principal(text).ok_or_else(invalid)).transpose()?;
        Ok(Wanted { involves, ..filters.wanted(page.app, rows, account, caller)? })
    }

    /// Turns the text of the search box into a filter. If it matches several users, returns them instead.
    pub(super) async fn resolve_search(&mut self, page: &Page<'_>) -> Result<Vec<Principal>, Problem> {
        let Some(text) = self.q.take().map(|text| text.trim().to_owned()).filter(|text| !text.is_empty())
        else {
            return Ok(Vec::new());
        };
        if text.parse::<IpAddr>().is_ok() {
            self.address = Some(text);
            return Ok(Vec::new());
        }

        // A deleted user's login may have been given to somebody else since.
        let mut found: Vec<Principal> = exact_principal(page, &text)?.into_iter().collect();
        for deleted in deleted_users(page.app, page.view, page.account, page.caller, &text).await? {
            found.extend(Some(Principal::User(deleted)).filter(|one| !found.contains(one)));
        }
        if found.is_empty() {
            if let Some(word) = object(page, &text)? {
                self.about = Some(word);
                return Ok(Vec::new());
            }
            found = users(page, &text).await?;
        }

        match found.as_slice() {
            // It may be the ID of a session or a key, or a role.
            [] => self.about = Some(text),
            [one] => self.involves = Some(one.to_string()),
            [_, _, ..] => {
                self.q = Some(text);
                return Ok(found);
            }
        }
        Ok(Vec::new())
    }

    /// If the log of changes is filtered by a user: the list of what that user was denied in the same period.
    pub(super) fn link_to_denials(
        &self,
        page: &Page<'_>,
        filter: &Wanted,
    ) -> Result<Option<String>, Problem> {
        let actors = if let Some(By::Principals(actors)) = &filter.by { actors.as_slice() } else { &[] };
        let about = filter.about.as_deref().and_then(|text| text.trim_start_matches("user/").parse().ok());
        let named =
            filter.involves.into_iter().chain(actors.iter().copied()).chain(about.map(Principal::User));

        for one in named.filter(|_| !self.is_checks()) {
            if let Principal::User(id) = one
                && user::find(page.view, page.account, id)?.is_some()
            {
                let denials = Self {
                    trail: Some(TrailName::Checks),
                    success: Some(false),
                    since: self.since.clone(),
                    until: self.until.clone(),
                    ..Self::default()
                };
                return Ok(Some(denials.list("involves", &one.to_string())));
            }
        }
        Ok(None)
    }
}

/// The user or service account with this login, name or ID.
fn exact_principal(page: &Page<'_>, text: &str) -> Result<Option<Principal>, Problem> {
    let (rows, account, caller) = (page.view, page.account, Some(page.caller.principal()));
    if let Ok(id) = named::user(rows, account, caller, text)
        && user::find(rows, account, id)?.is_some()
    {
        return Ok(Some(Principal::User(id)));
    }
    if let Ok(id) = named::service(rows, account, caller, text)
        && service::find(rows, account, id)?.is_some()
    {
        return Ok(Some(Principal::Service(id)));
    }
    Ok(principal(text))
}

/// The application, group or role with this name, as records refer to it.
fn object(page: &Page<'_>, text: &str) -> Result<Option<String>, Problem> {
    let (rows, account) = (page.view, page.account);
    if Kind::of_word(text).is_some() {
        return Ok(Some(text.to_owned()));
    }
    if page.holds(permission::READ_CLIENTS)? {
        let lower = text.to_lowercase();
        let found = find_matches::<Stored<client::Client>>(
            1,
            |last, size| client::list(rows, account, last.map(|row| &row.value.id), size),
            |row| Ok(row.value.name.as_str().to_lowercase() == lower),
        )?;
        if let Some(row) = found.first() {
            return Ok(Some(format!("client/{}", row.value.id)));
        }
    }
    if page.holds(permission::READ_GROUPS)?
        && let Some(row) = group::find_named(rows, account, text)?
    {
        return Ok(Some(format!("group/{}", row.value.id)));
    }
    Ok(None)
}

/// Some of the users whose names contain these words.
async fn users(page: &Page<'_>, text: &str) -> Result<Vec<Principal>, Problem> {
    if !page.holds(permission::READ_USERS)? {
        return Ok(Vec::new());
    }
    let permit = page.permit::<ReadUsers>()?;
    let filter = user_list::Wanted { search: Some(Search::new(text)), ..user_list::Wanted::default() };
    let found = page.app.list_users(&permit, filter, None, CANDIDATES).await?;
    Ok(found.users.into_iter().map(|row| Principal::User(row.value.id)).collect())
}

/// A time, or the time `within` after the start of a day in UTC.
pub(crate) fn moment(text: &str, within: Lifetime) -> Result<Timestamp, Problem> {
    let day = clock::moment(&format!("{text}T00:00:00"), 0).map(|day| Timestamp(day.0).plus(within));
    let exact = || clock::parse_rfc3339(text).map(|at| Timestamp(at.0));
    day.filter(|_| text.len() == DATE_LENGTH).or_else(exact).ok_or_else(|| {
        Problem::bad_request("invalid_value", format!("{text} is not a date. Use the format 2026-01-31."))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_day_is_whole_and_a_time_exact() {
        let day = moment("2026-01-31", Lifetime(0)).unwrap();
        assert_eq!(moment("2026-01-31", DAY).unwrap(), day.plus(DAY));
        assert_eq!(moment("2026-01-31T00:00:01Z", DAY).unwrap(), day.plus(Lifetime(1_000)));
        assert!(moment("yesterday", DAY).is_err());
    }

    #[test]
    fn a_link_has_all_filters_and_one_more() {
        let by = Some("user/1".to_owned());
        let query = AuditQuery { by, success: Some(false), after: Some(9), ..AuditQuery::default() };
        assert_eq!(query.link("/audit", "action", "a&b"), "/audit?by=user%2F1&success=false&action=a%26b");
        assert_eq!(query.link("/audit", "by", ""), "/audit?success=false");
        assert_eq!(AuditQuery::default().link("/audit", "by", ""), "/audit");
    }
}
