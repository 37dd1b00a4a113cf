//! The sections of a provider's form. Rare settings are folded away under Advanced.

use askama::Template;
use askama::filters::HtmlSafe;

use super::fields::MAP;
use super::mapping::MappingRows;
use crate::controls::{Controls, Field, Rejected, Values};
use crate::http::problem::Problem;
use crate::page::Page;

#[derive(Template)]
#[template(path = "provider_sections.html", config = "pages/askama.toml")]
pub(super) struct Sections {
    notes: Controls,
    parts: Vec<Part>,
    /// The label of the form's button.
    pub(super) button: &'static str,
}

impl HtmlSafe for Sections {}

struct Part {
    section: Section,
    controls: Controls,
    mapping: Option<MappingRows>,
    is_open: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Section {
    Connection,
    Entries,
    Rules,
    Groups,
    Advanced,
}

impl Sections {
    /// Shows the stored values, or the typed ones if the form was rejected.
    pub(super) fn new(
        page: &Page<'_>,
        fields: &[Field],
        stored: &Values,
        rejected: Option<&Rejected>,
    ) -> Result<Self, Problem> {
        let whole = Controls::new(fields, stored, rejected);
        let mapping = whole.state_of(MAP.name).map(|(text, error)| MappingRows::new(page, text, error));
        let mut mapping = mapping.transpose()?;

        let mut parts = Vec::new();
        for section in Section::ALL {
            let own = fields.iter().filter(|field| field.name != MAP.name && Section::of(field) == section);
            let own: Vec<Field> = own.copied().collect();
            let mapping = mapping.take_if(|_| section == Section::Groups);
            if !own.is_empty() || mapping.is_some() {
                let controls = Controls::new(&own, stored, rejected).without_notes();
                // The error of the whole form may be about a folded field.
                let is_open =
                    controls.has_invalid_field() || (rejected.is_some() && !whole.has_invalid_field());
                parts.push(Part { section, controls, mapping, is_open });
            }
        }
        Ok(Self { button: whole.button(), notes: whole.without_fields(), parts })
    }
}

impl Section {
    const ALL: [Self; 5] = [Self::Connection, Self::Entries, Self::Rules, Self::Groups, Self::Advanced];

    fn of(field: &Field) -> Self {
        match field.name {
            "users_base" | "groups_base" | "user_attributes" => Self::Entries,
            "domains"
            | "link"
            | "create"
            | "trust_mfa"
            | "exclusive"
            | "enforce_for_domains"
            | "exempt_emails"
            | "route_by_domain"
            | "change_passwords"
            | "assume_strict_lockout"
            | "password_url"
            | "hidden" => Self::Rules,
            "claim" | "groups_attribute" => Self::Groups,
            "users_filter"
            | "groups_filter"
            | "sync_minutes"
            | "poll_seconds"
            | "max_sync_age_minutes"
            | "follow_all_nesting"
            | "migrate_passwords"
            | "scopes"
            | "structured"
            | "update_profile"
            | "sign_requests"
            | "encrypt" => Self::Advanced,
            // It cannot change, so nobody may overlook it.
            "subject_attribute" => Self::Connection,
            name if name.ends_with("_attribute") => Self::Advanced,
            _ => Self::Connection,
        }
    }

    const fn title(self) -> &'static str {
        match self {
            Self::Connection => "Connection",
            Self::Entries => "Users and groups",
            Self::Rules => "Sign-in rules",
            Self::Groups => "Groups",
            Self::Advanced => "Advanced",
        }
    }
}
