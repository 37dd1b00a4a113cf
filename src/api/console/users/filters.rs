//! The filters of the list of users, as in its query and its form.

use serde::Deserialize;

use crate::api::console::members::quoted;
use crate::app::user_list::{State, Wanted};
use crate::domain::search::Search;
use crate::domain::{Rejection, RoleName, Timestamp};
use crate::http::problem::Problem;

/// All filters are optional.
#[derive(Clone, Debug, Default, Deserialize)]
pub(in crate::api::console) struct Filters {
    /// A part of a name or an e-mail address.
    pub(super) q: Option<String>,
    state: Option<String>,
    role: Option<String>,
    factor: Option<String>,
    /// The number of days without a sign-in.
    unused: Option<String>,
}

/// A field with one of a few values.
pub(super) struct Choice {
    pub(super) name: &'static str,
    pub(super) label: &'static str,
    /// Each value with its label, and whether it is selected.
    pub(super) values: Vec<(String, String, bool)>,
}

const STATES: [(&str, &str); 6] = [
    ("", "Any state"),
    ("active", "Active"),
    ("disabled", "Disabled"),
    ("waiting", "Waiting for approval"),
    ("locked", "Locked"),
    ("leaving", "Deleted, can be restored"),
];
const FACTORS: [(&str, &str); 2] = [("", "Any second factor"), ("none", "No second factor")];
const UNUSED: [(&str, &str); 4] = [
    ("", "Any last sign-in"),
    ("30", "Unused for 30 days"),
    ("90", "Unused for 90 days"),
    ("365", "Unused for a year"),
];

pub(super) fn choice(
    name: &'static str,
    label: &'static str,
    chosen: Option<&str>,
    values: &[(&str, &str)],
) -> Choice {
    let values = values.iter().map(|(value, label)| {
        let is_chosen = *value == chosen.unwrap_or_default();
        ((*value).to_owned(), (*label).to_owned(), is_chosen)
    });
    Choice { name, label, values: values.collect() }
}

impl Filters {
    pub(in crate::api::console) fn filter(&self, now: Timestamp) -> Result<Wanted, Problem> {
        let state = match self.state.as_deref() {
            None => None,
            Some("active") => Some(State::Active),
            Some("disabled") => Some(State::Disabled),
            Some("waiting") => Some(State::Waiting),
            Some("locked") => Some(State::Locked),
            Some("leaving") => Some(State::Leaving),
            Some(_) => {
                let rule = "active, disabled, waiting, locked or leaving";
                return Err(Rejection::invalid("state", rule).into());
            }
        };
        let days = self.unused.as_deref().map(str::parse::<u64>).transpose();
        let days = days.map_err(|_| Rejection::invalid("unused", "a number of days"))?;
        Ok(Wanted {
            search: self.q.as_deref().map(Search::new),
            role: self.role.as_deref().map(RoleName::parse).transpose()?,
            state,
            lacks_factor: self.factor.is_some(),
            unused_since: days.map(|days| Timestamp(now.0.saturating_sub(days.saturating_mul(86_400_000)))),
        })
    }

    /// The filters as pairs for a query or for hidden fields.
    pub(in crate::api::console) fn pairs(&self) -> Vec<(&'static str, String)> {
        let all = [
            ("q", self.q.clone()),
            ("state", self.state.clone()),
            ("role", self.role.clone()),
            ("factor", self.factor.clone()),
            ("unused", self.unused.clone()),
        ];
        all.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }

    pub(super) fn choices(&self, roles: &[String]) -> Vec<Choice> {
        let mut names: Vec<(&str, &str)> = vec![("", "Any role")];
        // The list offers only the first roles, but the query may contain another one.
        let other = self.role.as_deref().filter(|role| !roles.iter().any(|known| known == role));
        names.extend(other.into_iter().chain(roles.iter().map(String::as_str)).map(|role| (role, role)));
        vec![
            choice("state", "State", self.state.as_deref(), &STATES),
            choice("role", "Role", self.role.as_deref(), &names),
            choice("factor", "Second factor", self.factor.as_deref(), &FACTORS),
            choice("unused", "Last sign-in", self.unused.as_deref(), &UNUSED),
        ]
    }

    /// Each active filter as text, with the other filters.
    pub(super) fn each(&self) -> Vec<(String, Self)> {
        let known = |values: &[(&str, &str)], chosen: Option<&str>| {
            let chosen = chosen?;
            let label = values.iter().find(|(value, _)| *value == chosen);
            Some(label.map_or(chosen, |(_, label)| *label).to_owned())
        };
        let all = [
            (self.q.as_deref().map(quoted), Self { q: None, ..self.clone() }),
            (known(&STATES, self.state.as_deref()), Self { state: None, ..self.clone() }),
            (self.role.as_ref().map(|role| format!("Role {role}")), Self { role: None, ..self.clone() }),
            (known(&FACTORS, self.factor.as_deref()), Self { factor: None, ..self.clone() }),
            (known(&UNUSED, self.unused.as_deref()), Self { unused: None, ..self.clone() }),
        ];
        all.into_iter().filter_map(|(label, others)| Some((label?, others))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::console::users::with;

    #[test]
    fn filters_are_named_and_each_can_be_left_out() {
        let filters =
            Filters { q: Some("a&b".to_owned()), state: Some("locked".to_owned()), ..Filters::default() };
        assert_eq!(with("/users", &filters.pairs()), "/users?q=a%26b&state=locked");
        let each = filters.each().into_iter().map(|(label, others)| (label, with("/users", &others.pairs())));
        let each: Vec<(String, String)> = each.collect();
        let expected = [(quoted("a&b"), "/users?state=locked"), ("Locked".to_owned(), "/users?q=a%26b")];
        assert_eq!(each, expected.map(|(label, to)| (label, to.to_owned())));
        let chosen = filters.choices(&["ops".to_owned()]);
        let chosen = chosen.iter().flat_map(|choice| &choice.values).filter(|(.., is_chosen)| *is_chosen);
        let chosen: Vec<&str> = chosen.map(|(_, label, _)| label.as_str()).collect();
        assert_eq!(chosen, ["Locked", "Any role", "Any second factor", "Any last sign-in"]);
    }

    #[test]
    fn what_is_no_filter_is_refused() {
        let now = Timestamp(100 * 86_400_000);
        let unused = |days: &str| Filters { unused: Some(days.to_owned()), ..Filters::default() };
        assert_eq!(unused("30").filter(now).unwrap().unused_since, Some(Timestamp(70 * 86_400_000)));
        assert!(unused("many").filter(now).is_err());
        let state = Filters { state: Some("tired".to_owned()), ..Filters::default() };
        assert!(state.filter(now).is_err());
    }
}
