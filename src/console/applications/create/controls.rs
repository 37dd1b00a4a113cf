//! The fields of the form for a new application or credential. Those that few need are folded away.

use askama::Template;
use askama::filters::HtmlSafe;

use crate::applications::fields::{ALLOW_HTTP, AUTHENTICATION, CLIENT_SECRET, ID, JWKS, JWKS_URI, PROFILE};
use crate::applications::{first_rule, proxy};
use crate::controls::{Controls, Field, Rejected, Values};
use crate::domain::level;
use crate::http::problem::Problem;
use crate::page::Page;
use crate::picker::Source;

#[derive(Template)]
#[template(path = "application_new_controls.html", config = "pages/askama.toml")]
pub(in crate::applications) struct NewControls {
    notes: Controls,
    main: Controls,
    /// The groups that the recipe's configuration names.
    pub(in crate::applications) recipe_groups: &'static [String],
    more: Option<Controls>,
    /// After an error, the fold is open, because it may hold the cause or the remedy.
    is_open: bool,
}

impl HtmlSafe for NewControls {}

/// The fields that most forms fold away.
pub(in crate::applications) const RARE: [Field; 8] =
    [ID, CLIENT_SECRET, ALLOW_HTTP, PROFILE, JWKS_URI, JWKS, proxy::PUBLIC_PATHS, proxy::SESSION_SECONDS];

impl NewControls {
    pub(in crate::applications) fn new(
        page: &Page<'_>,
        fields: &[Field],
        folded: &[Field],
        initial: &Values,
        rejected: Option<&Rejected>,
    ) -> Result<Self, Problem> {
        let has_rules = level::of(page.view)? >= level::CLIENT_OPTIONS;
        let has_workloads = level::of(page.view)? >= level::WORKLOADS;
        let has_profiles = level::of(page.view)? >= level::CLIENT_PROFILES;
        let offered = fields
            .iter()
            .filter(|field| has_rules || !first_rule::is_field(field))
            .filter(|field| has_profiles || field.name != PROFILE.name)
            .filter(|field| has_workloads || field.name != AUTHENTICATION.name);
        let (more, main): (Vec<Field>, Vec<Field>) =
            offered.partition(|field| folded.iter().any(|one| one.name == field.name));

        let controls = |fields: &[Field]| Controls::new(fields, initial, rejected);
        Ok(Self {
            notes: controls(fields).without_fields(),
            main: controls(&main).without_notes().with_pickers(page, Source::AssignableRoles)?,
            recipe_groups: &[],
            more: (!more.is_empty()).then(|| controls(&more).without_notes()),
            is_open: rejected.is_some(),
        })
    }
}
