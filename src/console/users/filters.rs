//! The filters of the list of users, as in its query and its form.

use serde::Deserialize;

use super::with;
use crate::api::native::references;
use crate::app::user_list::{AttributeColumns, AttributeFilter, SearchScope, State, Wanted};
use crate::domain::authority::permission;
use crate::domain::search::Search;
use crate::domain::{GroupId, Rejection, RoleName, Timestamp};
use crate::http::problem::Problem;
use crate::members::quoted;
use crate::page::Page;
use crate::picker::{self, Pick, Picker, PickerField, Source};

/// All filters are optional.
#[derive(Clone, Debug, Default, Deserialize)]
pub(crate) struct Filters {
    /// A part of a name, an email address or the value of an attribute.
    pub(crate) q: Option<String>,
    state: Option<String>,
    /// The ID of a group. The query of a list may have its name instead.
    group: Option<String>,
    pub(super) role: Option<String>,
    /// Whom `group` and `role` find. Forms and export links of earlier releases lack it, and mean direct members.
    members: Option<Members>,
    factor: Option<String>,
    /// The number of days without a sign-in.
    unused: Option<String>,
    /// The name of an attribute that the users have.
    attribute: Option<String>,
    /// The value of that attribute.
    value: Option<String>,
    /// The attributes to show. This filters nothing, but goes wherever the filters go.
    columns: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Members {
    /// Also those who are members through a group.
    All,
    Direct,
}

/// A filter in the bar above the list. Its options are links that keep the other filters.
pub(crate) struct Chip {
    pub(crate) name: &'static str,
    pub(crate) label: &'static str,
    /// The label of the selected option.
    pub(crate) chosen: Option<String>,
    /// The URL without this filter.
    pub(crate) cleared: String,
    /// The URL and the label of each option.
    pub(crate) options: Vec<(String, String)>,
    /// The notice that more options exist. The filter then has a field for a name.
    pub(crate) cut: Option<&'static str>,
    /// Replaces the options, if the page has its dialog.
    pub(crate) picker: Option<Picker>,
}

const GROUP: PickerField = PickerField::new("group", "Group", Source::Groups, "");
const ROLE: PickerField = PickerField::new("role", "Role", Source::Roles, "");
const STATES: [(&str, &str); 5] = [
    ("active", "Active"),
    ("locked", "Locked"),
    ("disabled", "Disabled"),
    ("waiting", "Pending approval"),
    ("leaving", "Deleted"),
];
const FACTORS: [(&str, &str); 1] = [("none", "No MFA")];
const UNUSED: [(&str, &str); 3] =
    [("30", "Over 30 days ago"), ("90", "Over 90 days ago"), ("365", "Over a year ago")];

impl Chip {
    /// The filters of the list of all users, which include those by group and by role.
    pub(super) fn of_users(
        page: &Page<'_>,
        filters: &Filters,
        query: &[(&'static str, String)],
    ) -> Result<Vec<Self>, Problem> {
        let group = Picker::in_query(page, GROUP, filters.group.as_deref().unwrap_or_default())?;
        let role = Picker::in_query(page, ROLE, filters.role.as_deref().unwrap_or_default())?;
        let groups = if page.holds(permission::READ_GROUPS)? { group.entries() } else { Vec::new() };

        let mut chips = Self::all("users", query, &groups, &role.entries());
        for (name, picker) in [("group", group), ("role", role)] {
            if let Some(chip) = chips.iter_mut().find(|chip| chip.name == name) {
                chip.picker = Some(picker.with_focus());
            }
        }
        chips.extend(Self::of_attributes(page, "users", query)?);
        Ok(chips)
    }

    /// The filters of the list with this path and query. Those without options are left out.
    pub(crate) fn all(
        path: &str,
        query: &[(&'static str, String)],
        groups: &[Pick],
        roles: &[Pick],
    ) -> Vec<Self> {
        let of_picks = |name, label, picks: &[Pick]| {
            let options: Vec<(&str, &str)> =
                picks.iter().map(|pick| (pick.value.as_str(), pick.name.as_str())).collect();
            Self::new(name, label, path, query, &options)
        };
        let all = [
            Self::new("state", "Status", path, query, &STATES),
            of_picks("group", "Group", groups),
            of_picks("role", "Role", roles),
            Self::new("factor", "MFA", path, query, &FACTORS),
            Self::new("unused", "Last sign-in", path, query, &UNUSED),
        ];
        all.into_iter().filter(|chip| chip.chosen.is_some() || !chip.options.is_empty()).collect()
    }

    /// `options` has values and labels. The query may contain another value.
    pub(crate) fn new(
        name: &'static str,
        label: &'static str,
        path: &str,
        query: &[(&'static str, String)],
        options: &[(&str, &str)],
    ) -> Self {
        let link = |value: Option<&str>| {
            let mut pairs: Vec<_> = query.iter().filter(|(other, _)| *other != name).cloned().collect();
            pairs.extend(value.map(|value| (name, value.to_owned())));
            with(path, &pairs)
        };
        let value = query.iter().find(|(other, _)| *other == name).map(|(_, value)| value.as_str());
        Self {
            name,
            label,
            chosen: known(options, value),
            cleared: link(None),
            cut: None,
            picker: None,
            options: options.iter().map(|(value, label)| (link(Some(value)), (*label).to_owned())).collect(),
        }
    }
}

/// The label of a value, or else the value itself.
fn known(options: &[(&str, &str)], chosen: Option<&str>) -> Option<String> {
    let chosen = chosen?;
    let label = options.iter().find(|(value, _)| *value == chosen);
    Some(label.map_or(chosen, |(_, label)| *label).to_owned())
}

impl Members {
    pub(super) const fn other(self) -> Self {
        match self {
            Self::All => Self::Direct,
            Self::Direct => Self::All,
        }
    }

    const fn name(self) -> &'static str {
        match self {
            Self::All => "all",
            Self::Direct => "direct",
        }
    }
}

impl Filters {
    /// The filters of a list, which finds inherited members unless its query says otherwise.
    pub(crate) fn of_list(page: &Page<'_>) -> Result<Self, Problem> {
        let mut filters: Self = picker::read_query(page)?;
        filters.authorize(page)?;
        if let Some(name) = filters.group.as_mut().filter(|text| text.parse::<GroupId>().is_err()) {
            *name = references::group(page.view, page.account, name, "group")?.to_string();
        }
        Ok(filters.with_members(filters.members.unwrap_or(Members::All)))
    }

    pub(super) fn with_members(&self, members: Members) -> Self {
        Self { members: Some(members), ..self.clone() }
    }

    /// `None` if no filter is about members.
    pub(super) fn members(&self) -> Option<Members> {
        self.members.filter(|_| self.group.is_some() || self.role.is_some())
    }

    /// The filter by group reveals its members, so it requires the permission to read groups.
    pub(crate) fn authorize(&self, page: &Page<'_>) -> Result<(), Problem> {
        if self.group.is_some() { page.require(permission::READ_GROUPS) } else { Ok(()) }
    }

    pub(crate) fn filter(&self, now: Timestamp) -> Result<Wanted, Problem> {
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
        let group = self.group.as_deref().map(str::parse::<GroupId>).transpose();
        Ok(Wanted {
            search: self.q.as_deref().map(Search::new),
            scope: SearchScope::NamesAndAttributes,
            attribute: self
                .attribute
                .as_deref()
                .map(|name| AttributeFilter::new(name, self.value.as_deref())),
            role: self.role.as_deref().map(RoleName::parse).transpose()?,
            group: group.map_err(|_| Rejection::invalid("group", "the ID of a group"))?,
            is_effective: self.members == Some(Members::All),
            state,
            lacks_factor: self.factor.is_some(),
            lacks_mfa: false,
            unused_in: None,
            unused_since: days.map(|days| Timestamp(now.0.saturating_sub(days.saturating_mul(86_400_000)))),
        })
    }

    /// The same for a list of effective access, where "No MFA" also finds users with optional MFA. Its search needs the
    /// index of names.
    pub(crate) fn filter_for_access(&self, now: Timestamp) -> Result<Wanted, Problem> {
        Ok(Wanted {
            scope: SearchScope::Names,
            lacks_factor: false,
            lacks_mfa: self.factor.is_some(),
            ..self.filter(now)?
        })
    }

    pub(crate) fn columns(&self) -> Result<AttributeColumns, Rejection> {
        AttributeColumns::parse(self.columns.as_deref())
    }

    /// The filters as pairs for a query or for hidden fields.
    pub(crate) fn pairs(&self) -> Vec<(&'static str, String)> {
        let all = [
            ("q", self.q.clone()),
            ("state", self.state.clone()),
            ("group", self.group.clone()),
            ("role", self.role.clone()),
            ("members", self.members().map(|members| members.name().to_owned())),
            ("factor", self.factor.clone()),
            ("unused", self.unused.clone()),
            ("attribute", self.attribute.clone()),
            ("value", self.value.clone()),
            ("columns", self.columns.clone()),
        ];
        all.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }

    /// Each active filter as text, with the other filters.
    pub(super) fn each(&self) -> Vec<(String, Self)> {
        let all = [
            (self.q.as_deref().map(quoted), Self { q: None, ..self.clone() }),
            (known(&STATES, self.state.as_deref()), Self { state: None, ..self.clone() }),
            (self.group.as_ref().map(|_| "the group".to_owned()), Self { group: None, ..self.clone() }),
            (self.role.as_ref().map(|role| format!("the role {role}")), Self { role: None, ..self.clone() }),
            (known(&FACTORS, self.factor.as_deref()), Self { factor: None, ..self.clone() }),
            (known(&UNUSED, self.unused.as_deref()), Self { unused: None, ..self.clone() }),
            (self.attribute.as_deref().map(quoted), Self { attribute: None, value: None, ..self.clone() }),
        ];
        all.into_iter().filter_map(|(label, others)| Some((label?, others))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn filters_are_named_and_each_can_be_left_out() {
        let filters =
            Filters { q: Some("a&b".to_owned()), state: Some("locked".to_owned()), ..Filters::default() };
        assert_eq!(with("/users", &filters.pairs()), "/users?q=a%26b&state=locked");
        let each = filters.each().into_iter().map(|(label, others)| (label, with("/users", &others.pairs())));
        let each: Vec<(String, String)> = each.collect();
        let expected = [(quoted("a&b"), "/users?state=locked"), ("Locked".to_owned(), "/users?q=a%26b")];
        assert_eq!(each, expected.map(|(label, to)| (label, to.to_owned())));
        let chips = Chip::all("users", &filters.pairs(), &[], &[]);
        let chosen: Vec<_> = chips.iter().map(|chip| (chip.label, chip.chosen.as_deref())).collect();
        assert_eq!(chosen, [("Status", Some("Locked")), ("MFA", None), ("Last sign-in", None)]);
        assert_eq!(chips[0].cleared, "users?q=a%26b");
        assert_eq!(chips[0].options[0].0, "users?q=a%26b&state=active");
        assert_eq!(chips[1].options[0].0, "users?q=a%26b&state=locked&factor=none");
    }

    #[test]
    fn a_form_finds_inherited_members_only_if_it_says_so() {
        let released = Filters { role: Some("boss".to_owned()), ..Filters::default() };
        assert!(!released.filter(Timestamp(1)).unwrap().is_effective);

        let all = released.with_members(Members::All);
        assert!(all.filter(Timestamp(1)).unwrap().is_effective);
        assert_eq!(with("/users", &all.pairs()), "/users?role=boss&members=all");
        assert_eq!(Filters::default().with_members(Members::All).pairs(), []);
    }

    #[test]
    fn no_mfa_includes_optional_mfa_only_in_lists_of_access() {
        let filters = Filters { factor: Some("none".to_owned()), ..Filters::default() };
        let both =
            [filters.filter(Timestamp(1)), filters.filter_for_access(Timestamp(1))].map(Result::unwrap);
        assert_eq!(both.map(|one| (one.lacks_factor, one.lacks_mfa)), [(true, false), (false, true)]);
    }

    #[test]
    fn an_invalid_filter_is_rejected() {
        let now = Timestamp(100 * 86_400_000);
        let unused = |days: &str| Filters { unused: Some(days.to_owned()), ..Filters::default() };
        assert_eq!(unused("30").filter(now).unwrap().unused_since, Some(Timestamp(70 * 86_400_000)));
        assert!(unused("many").filter(now).is_err());
        let state = Filters { state: Some("tired".to_owned()), ..Filters::default() };
        assert!(state.filter(now).is_err());
    }
}
