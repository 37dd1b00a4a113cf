//! The field in which every form chooses users, groups, roles or applications.
//!
//! A picker has three parts: what is chosen, a text field, and the first matches. All three are native controls,
//! so an exact name can always be typed. `console.js` makes a combobox of them.

mod dialog;
mod lookup;
mod source;
mod submitted;

use askama::Template;
use askama::filters::HtmlSafe;

use super::forms::Errors;
use super::members::{FieldInput, quoted};
use super::page::Page;
use crate::domain::GroupId;
use crate::domain::authority::permission;
use crate::domain::group::{self, Group};
use crate::http::problem::Problem;
pub(super) use dialog::{DialogTexts, PickerDialog};
pub(super) use lookup::routes;
use source::Matches;
pub(super) use source::{Pick, Source};
pub(super) use submitted::{chosen, keep_last, read_form, read_lines, read_query};

#[derive(Clone, Template)]
#[template(path = "picker_field.html", config = "pages/askama.toml")]
pub(super) struct Picker {
    field: PickerField,
    id: String,
    name: String,
    mode: Mode,
    chosen: Vec<Pick>,
    /// What was typed, if it is none of `chosen`.
    text: String,
    matches: Matches,
    /// The URL of the page that searches the source. `None` if the user may list none of it.
    lookup: Option<String>,
    /// Where the script searches instead, because that page knows what is taken.
    own_search: Option<String>,
    error: Option<String>,
    has_focus: bool,
    is_disabled: bool,
}

impl HtmlSafe for Picker {}

#[derive(Clone, Copy)]
pub(super) struct PickerField {
    name: &'static str,
    label: &'static str,
    source: Source,
    hint: &'static str,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Mode {
    One,
    Many,
    /// One, in a GET form. A query cannot repeat a name, so what is chosen has a suffix too.
    Query,
    /// One, in each row of a list. It has no visible label, and the page has no matches for it.
    Row,
}

pub(super) const ROLE: PickerField = PickerField::new("role", "Role", Source::AssignableRoles, "");
pub(super) const GROUP: PickerField = PickerField::new("group", "Group", Source::JoinableGroups, "");
pub(super) const ROLES: PickerField = PickerField::new("roles", "Roles", Source::AssignableRoles, "");

impl PickerField {
    pub(super) const fn new(
        name: &'static str,
        label: &'static str,
        source: Source,
        hint: &'static str,
    ) -> Self {
        Self { name, label, source, hint }
    }
}

impl Picker {
    fn blank(page: &Page<'_>, field: PickerField, mode: Mode) -> Result<Self, Problem> {
        Ok(Self {
            field,
            id: field.name.to_owned(),
            name: field.name.to_owned(),
            mode,
            chosen: Vec::new(),
            text: String::new(),
            matches: Matches::default(),
            lookup: field.source.is_visible(page)?.then(|| lookup::url_of(page, field.source)),
            own_search: None,
            error: None,
            has_focus: false,
            is_disabled: false,
        })
    }

    fn with_value(mut self, page: &Page<'_>, value: &str) -> Result<Self, Problem> {
        match self.field.source.find(page, value)? {
            Some(pick) => self.chosen.push(Pick { value: value.to_owned(), ..pick }),
            None => value.clone_into(&mut self.text),
        }
        Ok(self)
    }

    /// Chooses at most one. `value` is what is stored or was submitted. Read its form with [`read_form`].
    pub(super) fn one(page: &Page<'_>, field: PickerField, value: &str) -> Result<Self, Problem> {
        let picker = Self::blank(page, field, Mode::One)?.with_value(page, value)?;
        let matches = field.source.search(page, &picker.text, &[])?;
        Ok(Self { matches, ..picker })
    }

    /// The same in a GET form, which [`read_query`] reads.
    pub(super) fn in_query(page: &Page<'_>, field: PickerField, value: &str) -> Result<Self, Problem> {
        Ok(Self { mode: Mode::Query, ..Self::one(page, field, value)? })
    }

    /// One picker for each value of a list whose rows `forms::rows` reads.
    pub(super) fn in_rows(
        page: &Page<'_>,
        list: &str,
        field: PickerField,
        values: &[&str],
    ) -> Result<Vec<Self>, Problem> {
        let blank = Self::blank(page, field, Mode::Row)?;
        let in_row = |(index, value): (usize, &&str)| {
            let name = format!("{list}.{}.{}", index + 1, field.name);
            Self { id: name.clone(), name, ..blank.clone() }.with_value(page, value)
        };
        values.iter().enumerate().map(in_row).collect()
    }

    /// Chooses any number. Each of `values` stays chosen, even if it is unknown or hidden: saving must not drop it.
    pub(super) fn many<'v>(
        page: &Page<'_>,
        field: PickerField,
        values: impl Iterator<Item = &'v str>,
    ) -> Result<Self, Problem> {
        let mut picker = Self::blank(page, field, Mode::Many)?;
        let mut taken = Vec::new();
        let mut unknown = "";
        for value in values {
            let pick = field.source.find(page, value)?.unwrap_or_else(|| {
                unknown = value;
                Pick::unknown(value)
            });
            if !taken.contains(&pick.value) {
                taken.push(pick.value.clone());
                picker.chosen.push(Pick { value: value.to_owned(), ..pick });
            }
        }

        // Without the script, a part of a name is searched by submitting it.
        picker.matches = field.source.search(page, unknown, &taken)?;
        if picker.matches.picks.is_empty() && !unknown.is_empty() {
            picker.matches = field.source.search(page, "", &taken)?;
        }
        Ok(picker)
    }

    /// Adds the users and service accounts that match a typed text.
    pub(super) async fn with_people(mut self, page: &Page<'_>) -> Result<Self, Problem> {
        if !self.text.is_empty() {
            self.field.source.add_people(page, &mut self.matches, &[]).await?;
        }
        Ok(self)
    }

    /// For a form that opens above a page with a field of the same name.
    pub(super) fn with_id(self, id: &str) -> Self {
        Self { id: id.to_owned(), ..self }
    }

    pub(super) fn with_focus(self) -> Self {
        Self { has_focus: true, ..self }
    }

    pub(super) fn disabled_if(self, is_disabled: bool) -> Self {
        Self { is_disabled, ..self }
    }

    pub(super) fn with_errors(&self, errors: &Errors) -> Self {
        Self { error: errors.at(&self.name).map(str::to_owned), ..self.clone() }
    }

    pub(super) fn set_error(&mut self, error: Option<String>) {
        self.error = error;
    }

    pub(super) const fn is_valid(&self) -> bool {
        self.error.is_none()
    }

    /// Whether it has a list to choose from, or something chosen.
    pub(super) fn is_useful(&self) -> bool {
        self.lookup.is_some() || !self.chosen.is_empty()
    }

    pub(super) fn values(&self) -> Vec<String> {
        self.chosen.iter().map(|pick| pick.value.clone()).collect()
    }

    /// What is chosen, and then the matches.
    pub(super) fn entries(&self) -> Vec<Pick> {
        self.chosen.iter().chain(&self.matches.picks).cloned().collect()
    }

    fn search_url(&self) -> Option<&str> {
        let lookup = self.lookup.as_deref().filter(|_| !self.is_disabled)?;
        Some(self.own_search.as_deref().unwrap_or(lookup))
    }
}

/// The group that a text names, by its name or its ID. A name may look like the ID of another group.
pub(super) fn find_group(page: &Page<'_>, text: &str) -> Result<Result<Group, FieldInput>, Problem> {
    page.require(permission::READ_GROUPS)?;
    let text = text.trim();
    let with_id = match text.parse::<GroupId>() {
        Ok(id) => group::find(page.view, page.account, id)?,
        Err(_) => None,
    };
    let error = match (with_id, group::find_named(page.view, page.account, text)?) {
        (Some(one), Some(other)) if one.value.id != other.value.id => {
            format!("{} matches two groups. Rename one of them.", quoted(text))
        }
        (Some(found), _) | (None, Some(found)) => return Ok(Ok(found.value)),
        (None, None) if text.is_empty() => "Choose a group.".to_owned(),
        (None, None) => format!("There is no group {}.", quoted(text)),
    };
    Ok(Err(FieldInput { text: text.to_owned(), error: Some(error), nearest: None }))
}
