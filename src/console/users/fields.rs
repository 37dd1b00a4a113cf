//! The fields that the forms for a new user and for invitations share: roles and language.

use conclave_cluster::state::View;

use crate::api::openid::named_languages;
use crate::domain::authority::permission;
use crate::domain::{Label, Rejection, RoleName, membership};
use crate::http::problem::Problem;
use crate::http::query;
use crate::members::{assignable_roles, find, find_role};
use crate::page::Page;
use crate::picker;

/// The part of a form that assigns roles.
pub(crate) struct RoleFields {
    /// Each role, and whether it is selected.
    pub(crate) names: Vec<(String, bool)>,
    /// The notice that more roles exist. The form then has a field for their names.
    pub(crate) cut: Option<&'static str>,
    /// The names in that field, and its error.
    pub(crate) typed: Vec<String>,
    pub(crate) typed_error: Option<String>,
    /// The user whose roles the new user gets too.
    pub(crate) like: String,
    pub(crate) error: Option<String>,
}

/// The language of emails and hosted pages. Without one, the default of the account applies.
pub(crate) struct LanguageField {
    chosen: Option<String>,
}

impl RoleFields {
    /// The selection in a submitted form, or an empty one.
    pub(crate) fn new(page: &Page<'_>, view: &View, text: &str) -> Result<Self, Problem> {
        let (given, rest) = Self::split_off(text);
        let words = given.iter().flat_map(|value| value.split(',')).flat_map(str::split_whitespace);
        let chosen: Vec<String> = words.map(str::to_owned).collect();
        let (like, _) = query::split_off(&rest, "like");
        // The form offers only the first roles, but may contain others.
        let mut names = assignable_roles(page, view)?;
        let mut typed = chosen.iter().filter(|name| !names.contains(name)).cloned().collect::<Vec<_>>();
        let cut = picker::roles_cut(page)?;
        if cut.is_none() {
            names.append(&mut typed);
        }

        let names = names.into_iter().map(|name| (chosen.contains(&name), name));
        Ok(Self {
            names: names.map(|(is_chosen, name)| (name, is_chosen)).collect(),
            cut,
            typed,
            typed_error: None,
            like: like.into_iter().next().unwrap_or_default(),
            error: None,
        })
    }

    /// The selected roles of a form, and its other fields. Pages that were opened before an upgrade send `role`.
    pub(super) fn split_off(text: &str) -> (Vec<String>, String) {
        let (mut chosen, rest) = query::split_off(text, "roles");
        let (more, rest) = query::split_off(&rest, "role");
        chosen.extend(more);
        (chosen, rest)
    }

    /// Whether [`Self::resolve`] has found all names.
    pub(crate) const fn is_valid(&self) -> bool {
        self.error.is_none() && self.typed_error.is_none()
    }

    /// The roles to assign. If a typed role or the user in `like` is unknown, keeps the error for that field.
    pub(crate) fn resolve(&mut self, page: &Page<'_>) -> Result<Vec<RoleName>, Problem> {
        let chosen = self.names.iter().filter(|(_, is_chosen)| *is_chosen);
        let mut roles = chosen.map(|(name, _)| RoleName::parse(name)).collect::<Result<Vec<_>, _>>()?;
        for name in &self.typed {
            match find_role(page.view, page.account, name)? {
                Ok(role) => roles.push(role.value.name),
                Err(input) => {
                    self.typed_error = Some(input.sentence());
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
                Err(input) => self.error = Some(input.sentence()),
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
