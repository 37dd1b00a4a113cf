//! The form that maps the groups at an identity provider to roles.

use std::collections::BTreeMap;
use std::iter::repeat_n;

use serde::Deserialize;

use super::context::{Context, named};
use super::providers;
use super::texts::Texts;
use crate::api::Answer;
use crate::api::native::providers::request::DEFAULT_CLAIM;
use crate::domain::federation::Provider;
use crate::domain::organization::sso::{self, RoleMapping};
use crate::domain::organization::{Change, offered_roles};
use crate::domain::{Label, RoleName};
use crate::forms::{self, SPARE_ROWS};
use crate::http::problem::Problem;

pub(super) struct Mapping {
    pub(super) claim: String,
    /// Each group with its role, followed by blank rows.
    pub(super) rows: Vec<(String, String)>,
    /// Those on offer, and those of the rows.
    pub(super) roles: Vec<String>,
    pub(super) error: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ClaimInput {
    claim: String,
}

impl Mapping {
    pub(super) fn stored(context: &Context<'_>, provider: &Provider) -> Result<Self, Problem> {
        let Some(RoleMapping { claim, map }) =
            sso::role_mapping_of(&context.rows, context.account, provider.uid)?
        else {
            return Self::new(context, DEFAULT_CLAIM, Vec::new());
        };
        Self::new(
            context,
            claim.as_str(),
            map.iter().map(|(group, role)| (group.to_string(), role.to_string())).collect(),
        )
    }

    fn new(context: &Context<'_>, claim: &str, mut rows: Vec<(String, String)>) -> Result<Self, Problem> {
        let mut roles: Vec<_> =
            offered_roles(&context.rows, context.account)?.iter().map(ToString::to_string).collect();
        for (_, role) in &rows {
            if !roles.contains(role) {
                roles.push(role.clone());
            }
        }

        rows.extend(repeat_n((String::new(), String::new()), SPARE_ROWS));
        Ok(Self { claim: claim.to_owned(), rows, roles, error: None })
    }
}

pub(super) async fn save(context: &Context<'_>) -> Answer {
    let page = context.page;
    let provider = providers::existing(context)?;

    let ClaimInput { claim } = page.form()?;
    let claim = Some(claim.trim()).filter(|claim| !claim.is_empty()).unwrap_or(DEFAULT_CLAIM);
    let rows = forms::rows(page.call.form_text()?, "map", ["value", "role"]).into_iter();
    let rows: Vec<_> = rows
        .map(|[group, role]| (group.trim().to_owned(), role))
        .filter(|(group, _)| !group.is_empty())
        .collect();

    let result = match parse(context.t, claim, &rows) {
        Ok(mapping) => {
            let provider = provider.reference();
            let change = Change::UpdateProvider {
                provider,
                changes: Box::default(),
                options: None,
                roles: Some(mapping),
            };
            context.change(change).await?
        }
        Err(error) => Err(error),
    };
    match result {
        Ok(_) => page.done(&providers::page_of(context, &provider.id), context.t.saved, None),
        Err(error) => providers::show_with(
            context,
            &provider,
            Mapping { error: Some(error), ..Mapping::new(context, claim, rows)? },
        ),
    }
}

fn parse(t: &Texts, claim: &str, rows: &[(String, String)]) -> Result<RoleMapping, String> {
    let label = |text| Label::parse(text).map_err(|_| t.bad_group.to_owned());

    let mut map = BTreeMap::new();
    for (group, role) in rows {
        let role = RoleName::parse(role).map_err(|_| t.role_not_offered.to_owned())?;
        if map.insert(label(group)?, role.clone()).is_some_and(|other| other != role) {
            return Err(named(t.repeated_group, group));
        }
    }
    Ok(RoleMapping { claim: label(claim)?, map })
}
