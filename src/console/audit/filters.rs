//! The filter bar of the audit log: chips whose links apply one filter and keep the others.

use super::query::{AuditQuery, FAILED_SIGN_INS, moment};
use crate::api::events;
use crate::api::sentence::names::Names;
use crate::calendar::Date;
use crate::domain::{Lifetime, Principal, Timestamp};
use crate::http::problem::Problem;

pub(super) struct Filters {
    pub(super) menus: Vec<Menu>,
    /// Filters that come from a search or a link. Their links remove them.
    pub(super) chips: Vec<Choice>,
    /// The fields that keep the filters in a form.
    pub(super) hidden: Vec<(&'static str, String)>,
    /// The same list with or without live updates.
    pub(super) toggle: String,
    pub(super) clear: Option<&'static str>,
}

/// A chip with a menu.
pub(super) struct Menu {
    pub(super) id: &'static str,
    pub(super) name: &'static str,
    pub(super) chosen: Option<String>,
    pub(super) choices: Vec<Choice>,
}

pub(super) struct Choice {
    pub(super) label: String,
    pub(super) to: String,
}

/// Each range with the number of days before today that it includes.
const RANGES: [(&str, u64); 3] = [("Today", 0), ("Last 7 days", 6), ("Last 30 days", 29)];

/// Groups of actions that the page offers as a filter.
const KINDS: [(&str, &str); 20] = [
    ("session.*", "Sign-ins and sessions"),
    ("user.*", "Users"),
    ("invitation.*", "Invitations"),
    ("factor.*", "MFA"),
    ("email.*", "Email addresses"),
    ("password-reset.*", "Password resets"),
    ("role.*", "Roles"),
    ("binding.*", "Role bindings"),
    ("group.*", "Groups"),
    ("service-account.*", "Service accounts"),
    ("identity-provider.*", "Identity providers"),
    ("identity.*", "Linked identities"),
    ("directory.*", "SCIM clients"),
    ("api-key.*", "API keys"),
    ("client.*", "Applications"),
    ("condition.*", "Conditions"),
    ("hook.*", "Hooks"),
    ("webhook.*", "Webhooks"),
    ("settings.*", "Settings"),
    ("denied", "Access denied"),
];

impl Filters {
    pub(super) fn new(query: &AuditQuery, names: &Names<'_>, now: Timestamp) -> Result<Self, Problem> {
        let menu = |id, name, chosen: Option<&str>, choices: &[(&str, &str)]| Menu {
            id,
            name,
            chosen: chosen.map(str::to_owned),
            choices: choices.iter().map(|(value, label)| choice(label, query.list(id, value))).collect(),
        };
        let kinds = [[("", "All events"), (FAILED_SIGN_INS, "Failed sign-ins")].as_slice(), &KINDS].concat();
        let event = query.action.as_deref().map(|action| {
            kinds.iter().find(|(kind, _)| *kind == action).map_or(events::label(action), |(_, label)| *label)
        });
        let results = [("", "Any result"), ("true", "Succeeded"), ("false", "Failed")];
        let result = query.success.map(|success| if success { "Succeeded" } else { "Failed" });
        let logs = [("", "Changes and sign-ins"), ("checks", "Access decisions")];
        let mut hidden = query.pairs();
        hidden.extend(query.live.then(|| ("live", "true".to_owned())));
        Ok(Self {
            menus: vec![
                dates(query, now)?,
                menu("action", "Event", event, &kinds),
                menu("success", "Result", result, &results),
                menu("trail", "Log", query.is_checks().then_some("Access decisions"), &logs),
            ],
            chips: chips(query, names)?,
            hidden,
            toggle: query.list("live", if query.live { "" } else { "true" }),
            clear: query.is_filtered().then_some(if query.is_checks() {
                "audit?trail=checks"
            } else {
                "audit"
            }),
        })
    }

    /// The fields of the form for a range of dates.
    pub(super) fn hidden_without_dates(&self) -> impl Iterator<Item = &(&'static str, String)> {
        self.hidden.iter().filter(|(name, _)| !matches!(*name, "since" | "until"))
    }
}

fn choice(label: &str, to: String) -> Choice {
    Choice { label: label.to_owned(), to }
}

fn dates(query: &AuditQuery, now: Timestamp) -> Result<Menu, Problem> {
    let ranges = RANGES.map(|(label, days)| (label, Date::days_before(now, days).iso().to_owned()));
    let day = |text: Option<&str>| -> Result<Option<String>, Problem> {
        Ok(text.map(|text| moment(text, Lifetime(0))).transpose()?.map(|at| Date::new(at).day_and_year()))
    };
    let range = ranges.iter().find(|(_, first)| query.since.as_ref() == Some(first));
    let chosen = match (day(query.since.as_deref())?, day(query.until.as_deref())?) {
        (Some(since), None) => {
            Some(range.map_or_else(|| format!("Since {since}"), |(label, _)| (*label).to_owned()))
        }
        (Some(since), Some(until)) if since == until => Some(since),
        (Some(since), Some(until)) => Some(format!("{since} to {until}")),
        (None, Some(until)) => Some(format!("Until {until}")),
        (None, None) => None,
    };
    let mut choices = vec![choice("Any date", query.list_since(""))];
    choices.extend(ranges.iter().map(|(label, first)| choice(label, query.list_since(first))));
    Ok(Menu { id: "date", name: "Date", chosen, choices })
}

fn chips(query: &AuditQuery, names: &Names<'_>) -> Result<Vec<Choice>, Problem> {
    let mut chips = Vec::new();
    for (parameter, value) in query.pairs() {
        let prefix = match parameter {
            "involves" | "address" => "",
            "by" => "Actor: ",
            "about" | "target" => "Target: ",
            _ => continue,
        };
        // A bare ID may also be that of a session or a key.
        let user = value.parse().ok().map(|id| names.of_principal(&Principal::User(id))).transpose()?;
        let name = names.of_word(&value)?.or(user.filter(|name| name.text.is_some()));
        let label = name.map_or(value, |name| name.label());
        chips.push(choice(&format!("{prefix}{label}"), query.list(parameter, "")));
    }
    Ok(chips)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_has_events() {
        for (kind, _) in KINDS {
            let prefix = kind.trim_end_matches('*');
            assert!(events::all().any(|event| event.name.starts_with(prefix)), "{kind}");
        }
    }
}
