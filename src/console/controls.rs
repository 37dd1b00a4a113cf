//! Settings forms that are described as lists of [`Field`]s: those of applications, branding and the account.

pub(super) mod duration;
mod parts;
mod values;

use askama::Template;
use askama::filters::HtmlSafe;

use super::numbers::grouped;
use super::page::Page;
use super::picker::{Picker, PickerField, Source};
use crate::api::openid::named_languages;
use crate::http::problem::Problem;
pub(super) use values::{Rejected, Values, entries, field_error, words};

/// One setting in a form.
#[derive(Clone, Copy)]
pub(super) struct Field {
    pub(super) name: &'static str,
    pub(super) label: &'static str,
    pub(super) input: Input,
    pub(super) hint: &'static str,
    /// The field is visible only while the option with this value is selected. `ui.css` lists these values.
    only: &'static str,
    is_required: bool,
}

/// Values, each with its label.
pub(super) type Options = &'static [(&'static str, &'static str)];

/// The kind of control. The text of a variant is its placeholder.
#[derive(Clone, Copy)]
pub(super) enum Input {
    /// A name for people.
    Text(&'static str),
    /// A URL or an identifier.
    Code(&'static str),
    /// A list of those.
    Lines(&'static str),
    /// A value that is never shown. If the form is rejected, it must be entered again.
    Secret(&'static str),
    /// A text of several lines, such as XML.
    Block(&'static str),
    /// Certificates as PEM, with a file field that adds to them. The route of its form must be listed in `upload.rs`.
    Certificates,
    /// The same for one certificate, which the file replaces.
    Certificate,
    Json(&'static str),
    /// The accepted types, and the limit in bytes. The route of its form must be listed in `upload.rs`.
    File(&'static str, usize),
    /// Seconds, written like `15 minutes`.
    Duration(&'static str),
    /// The minimum, the maximum, and the unit.
    Number(u64, u64, &'static str),
    /// The values for on and off.
    Switch(&'static str, &'static str),
    /// One of the options.
    Choice(Options),
    /// Any of the options.
    Checks(Options),
    Roles,
    /// Any groups, by ID or name. [`Controls::with_pickers`] gives the choices, also of roles.
    Groups,
    Language,
}

/// A switch for a boolean.
pub(super) const FLAG: Input = Input::Switch(ON, "");
pub(super) const ON: &str = "true";

/// The body of a form's panel. It is a template of its own, so that it is compiled once.
#[derive(Template)]
#[template(path = "controls.html", config = "pages/askama.toml")]
pub(super) struct Controls {
    groups: Vec<Group>,
    is_disabled: bool,
    /// An error that belongs to no single field.
    error: Option<String>,
    /// What someone else has saved in the meantime: the label, the saved value, and the typed one.
    theirs: Vec<(&'static str, String, String)>,
}

impl HtmlSafe for Controls {}

/// Neighboring controls that look alike and are hidden together.
struct Group {
    are_switches: bool,
    only: &'static str,
    controls: Vec<Control>,
}

struct Control {
    field: Field,
    value: String,
    error: Option<String>,
    /// The default in words, if the hint names it.
    default: Option<String>,
    /// The value and the label of each option, and whether it is selected.
    options: Vec<(String, String, bool)>,
    picker: Option<Picker>,
}

impl Field {
    pub(super) const fn new(
        name: &'static str,
        label: &'static str,
        input: Input,
        hint: &'static str,
    ) -> Self {
        Self { name, label, input, hint, only: "", is_required: false }
    }

    pub(super) const fn only(self, only: &'static str) -> Self {
        Self { only, ..self }
    }

    pub(super) const fn required(self) -> Self {
        Self { is_required: true, ..self }
    }

    /// A value in words.
    fn display(&self, text: &str) -> String {
        let label = |options: Options, text: &str| {
            options.iter().find(|(value, _)| *value == text).map_or(text, |(_, label)| *label).to_owned()
        };
        match self.input {
            Input::Switch(on, _) => (if text == on { "On" } else { "Off" }).to_owned(),
            Input::Secret(_) => (if text.is_empty() { "Not shown" } else { "A new value" }).to_owned(),
            _ if text.is_empty() => "None".to_owned(),
            Input::Number(_, _, unit) => {
                format!("{} {unit}", text.parse().map_or_else(|_| text.to_owned(), grouped))
            }
            Input::Choice(options) | Input::Checks(options) => {
                text.lines().map(|one| label(options, one)).collect::<Vec<_>>().join(", ")
            }
            Input::Lines(_) | Input::Roles => words(text).collect::<Vec<_>>().join(", "),
            Input::Groups => entries(text).collect::<Vec<_>>().join(", "),
            Input::Text(_)
            | Input::Code(_)
            | Input::Json(_)
            | Input::Block(_)
            | Input::Certificates
            | Input::Certificate
            | Input::File(..)
            | Input::Duration(_)
            | Input::Language => text.to_owned(),
        }
    }
}

impl Controls {
    /// Shows the stored values, or the typed ones if the form was rejected.
    pub(super) fn new(fields: &[Field], stored: &Values, rejected: Option<&Rejected>) -> Self {
        let (mut groups, mut theirs) = (Vec::<Group>::new(), Vec::new());
        for field in fields {
            let typed = rejected.map(|rejected| &rejected.typed).filter(|typed| typed.has(field.name));
            let shown = typed.unwrap_or(stored);
            if rejected.is_some_and(Rejected::is_stale) && shown.differs(stored, field) {
                let [saved, own] = [stored, shown].map(|values| field.display(values.text(field.name)));
                theirs.push((field.label, saved, own));
            }
            let error = rejected.and_then(|rejected| rejected.errors.get(field.name).cloned());
            // A hidden field would hide its error too.
            let only = if error.is_some() { "" } else { field.only };
            let control = Control::new(*field, shown.text(field.name), error);
            let are_switches = matches!(field.input, Input::Switch(..));
            match groups.last_mut().filter(|last| (last.are_switches, last.only) == (are_switches, only)) {
                Some(last) => last.controls.push(control),
                None => groups.push(Group { are_switches, only, controls: vec![control] }),
            }
        }
        let is_shown = |name: &str| fields.iter().any(|field| field.name == name);
        let mut errors = rejected.into_iter().flat_map(|rejected| &rejected.errors);
        let error = errors.find(|(name, _)| !is_shown(name)).map(|(_, error)| error.clone());
        Self { groups, is_disabled: false, error, theirs }
    }

    /// Adds the defaults of numbers and choices to their hints.
    pub(super) fn with_defaults(mut self, defaults: &Values) -> Self {
        for Control { field, default, .. } in self.groups.iter_mut().flat_map(|group| &mut group.controls) {
            if matches!(field.input, Input::Number(..) | Input::Choice(_)) {
                *default = Some(field.display(defaults.text(field.name)));
            }
        }
        self
    }

    /// Gives the fields for groups and for `roles` their pickers. It follows [`Self::disabled_unless`].
    pub(super) fn with_pickers(mut self, page: &Page<'_>, roles: Source) -> Result<Self, Problem> {
        for control in self.groups.iter_mut().flat_map(|group| &mut group.controls) {
            let Field { name, label, input, hint, .. } = control.field;
            let field = |source| PickerField::new(name, label, source, hint);
            let mut picker = if matches!(input, Input::Groups) {
                Picker::many(page, field(Source::Groups), entries(&control.value))?
            } else if matches!(input, Input::Roles) {
                Picker::many(page, field(roles), words(&control.value))?
            } else {
                continue;
            };
            picker.set_error(control.error.clone());
            control.picker = Some(picker.disabled_if(self.is_disabled));
        }

        for text in self.theirs.iter_mut().flat_map(|(_, saved, own)| [saved, own]) {
            let values = text.clone();
            for value in values.split(", ") {
                if let Some(pick) = Source::Groups.find(page, value)? {
                    *text = text.replace(&pick.value, &pick.name);
                }
            }
        }
        Ok(self)
    }

    /// For a user who may only read.
    pub(super) fn disabled_unless(self, may_write: bool) -> Self {
        Self { is_disabled: !may_write, ..self }
    }

    /// Removes the error that belongs to none of these fields, for a page that shows it at a field of its own.
    pub(super) const fn take_error(&mut self) -> Option<String> {
        self.error.take()
    }

    /// The label of the form's button.
    pub(super) fn button(&self) -> &'static str {
        if self.theirs.is_empty() { "Save changes" } else { "Save my version" }
    }
}

impl Control {
    fn new(field: Field, text: &str, error: Option<String>) -> Self {
        let all: Vec<(&str, &str)> = match field.input {
            Input::Choice(options) | Input::Checks(options) => options.to_vec(),
            Input::Language => named_languages().collect(),
            Input::Text(_)
            | Input::Code(_)
            | Input::Lines(_)
            | Input::Secret(_)
            | Input::Json(_)
            | Input::Block(_)
            | Input::Certificates
            | Input::Certificate
            | Input::File(..)
            | Input::Duration(_)
            | Input::Number(..)
            | Input::Switch(..)
            | Input::Groups
            | Input::Roles => Vec::new(),
        };
        let option = |(value, label): (&str, &str)| {
            (value.to_owned(), label.to_owned(), words(text).any(|word| word == value))
        };
        let options = all.into_iter().map(option).collect();
        Self { field, value: text.to_owned(), error, default: None, options, picker: None }
    }

    fn has_boxes(&self) -> bool {
        !self.options.is_empty() && !matches!(self.field.input, Input::Language)
    }

    fn is(&self, value: &str) -> bool {
        self.value == value
    }
}
