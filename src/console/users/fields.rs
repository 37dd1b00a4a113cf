//! The fields that the forms for a new user and for invitations share: roles and language.

use crate::api::openid::named_languages;
use crate::controls::words;
use crate::domain::authority::permission;
use crate::domain::{Label, Rejection, RoleName, membership};
use crate::http::problem::Problem;
use crate::http::query;
use crate::members::{find, find_role};
use crate::page::Page;
use crate::picker::{self, Picker, PickerField, Source};

/// The part of a form that assigns roles.
pub(crate) struct RoleFields {
    pub(crate) picker: Picker,
    /// The user whose roles the new user gets too, and its field.
    like: String,
    pub(crate) colleague: Picker,
}

/// The language of emails and hosted pages. Without one, the default of the account applies.
pub(crate) struct LanguageField {
    chosen: Option<String>,
}

const LIKE: PickerField = PickerField::new(
    "like",
    "Copy roles from (optional)",
    Source::Members,
    "A colleague whose roles are added.",
);

impl RoleFields {
    /// The selection in a submitted form, or an empty one.
    pub(crate) fn new(page: &Page<'_>, text: &str) -> Result<Self, Problem> {
        let (given, rest) = Self::split_off(text);
        let like = query::split_off(&picker::keep_last(&rest), "like").0.pop().unwrap_or_default();
        Ok(Self {
            picker: Picker::many(page, picker::ROLES, words(&given.join("\n")))?,
            colleague: Picker::one(page, LIKE, &like)?,
            like,
        })
    }

    /// The selected roles of a form, and its other fields. Pages that were opened before an upgrade send `role`.
    fn split_off(text: &str) -> (Vec<String>, String) {
        let (mut chosen, rest) = query::split_off(text, "roles");
        let (more, rest) = query::split_off(&rest, "role");
        chosen.extend(more);
        (chosen, rest)
    }

    /// Whether [`Self::resolve`] has found all names.
    pub(crate) const fn is_valid(&self) -> bool {
        self.picker.is_valid() && self.colleague.is_valid()
    }

    /// The roles to assign. If a typed role or the user in `like` is unknown, keeps the error for that field.
    pub(crate) fn resolve(&mut self, page: &Page<'_>) -> Result<Vec<RoleName>, Problem> {
        let mut roles = Vec::new();
        for name in &self.picker.values() {
            match find_role(page, page.view, name)? {
                Ok(role) => roles.push(role.value.name),
                Err(input) => {
                    self.picker.set_error(Some(input.sentence()));
                    break;
                }
            }
        }
        if !self.like.is_empty() {
            page.require(permission::READ_USERS)?;
            match find(page, &self.like)? {
                Ok(principal) => {
                    roles.extend(membership::roles_of(page.view, page.account, &principal)?);
                }
                Err(input) => self.colleague.set_error(Some(input.sentence())),
            }
        }
        roles.sort_unstable();
        roles.dedup();
        Ok(roles)
    }
}

impl LanguageField {
    /// The selection in a submitted form, or an empty one.
    pub(crate) fn new(text: &str) -> Self {
        Self { chosen: query::split_off(text, "language").0.into_iter().next() }
    }

    /// The tag and the name of each language, and whether it is selected.
    pub(crate) fn options(&self) -> Vec<(&'static str, &'static str, bool)> {
        named_languages().map(|(tag, name)| (tag, name, self.chosen.as_deref() == Some(tag))).collect()
    }

    pub(crate) fn resolve(&self) -> Result<Option<Label>, Rejection> {
        let Some(chosen) = self.chosen.as_deref() else { return Ok(None) };
        if named_languages().all(|(tag, _)| tag != chosen) {
            return Err(Rejection::invalid("language", "choose a language from the list"));
        }
        Label::parse(chosen).map(Some)
    }
}
