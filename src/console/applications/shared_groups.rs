//! "Groups in tokens": which of a user's groups an application gets, whatever its protocol.

use askama::Template;
use askama::filters::HtmlSafe;
use conclave_cluster::state::View;
use serde_json::{Map, Value, json};

use super::detail::Context;
use super::form::SettingsForm;
use super::kind::Kind;
use super::tab::Tab;
use super::{page_of, recipes};
use crate::controls::Input::{Choice, Groups};
use crate::controls::{Field, Values, entries};
use crate::domain::authority::permission;
use crate::domain::openid::client::{Client, GroupsClaim};
use crate::domain::openid::mapping::Source;
use crate::domain::openid::options::{self, Options, SharedGroups};
use crate::domain::{GroupId, group, level};
use crate::http::problem::Problem;
use crate::members::quoted;
use crate::page::Page;
use crate::picker;

const SHARE: Field = Field::new(
    "share",
    "Which of a user’s groups it gets",
    Choice(&[(RULE, "Those in the access rule"), (ONLY, "Selected groups"), (ALL, "All groups")]),
    "If the access rule names no group, the first choice means all groups.",
);
pub(super) const SELECTED: Field = Field::new("shared_groups", "Groups", Groups, "").only(ONLY);
pub(super) const FIELDS: [Field; 2] = [SHARE, SELECTED];

const RULE: &str = "rule";
const ONLY: &str = "only";
const ALL: &str = "all";

/// The form, below what is wrong with its settings.
#[derive(Template)]
#[template(path = "application_groups.html", config = "pages/askama.toml")]
pub(super) struct GroupsPanel {
    warnings: Vec<Warning>,
    /// The URL of the setting by which the claim `groups` lists roles, if it does.
    roles_setting: Option<String>,
    form: SettingsForm,
}

impl HtmlSafe for GroupsPanel {}

#[derive(Template)]
#[template(path = "application_groups_warning.html", config = "pages/askama.toml")]
pub(super) struct Warning {
    heading: String,
    text: &'static str,
    /// The URL of the form, unless it is on the same page.
    form: Option<String>,
}

impl HtmlSafe for Warning {}

impl GroupsPanel {
    /// `None` on tabs that do not have the form.
    pub(super) fn new(context: &Context<'_>) -> Result<Option<Self>, Problem> {
        let Context { page, rows, client, tab, .. } = *context;
        let is_here = tab == Tab::Attributes || tab == tab_of(context.kind);
        if !is_here || level::of(rows)? < level::CLIENT_OPTIONS {
            return Ok(None);
        }

        let heading = if tab == Tab::Attributes {
            "Groups in assertions"
        } else if tab == Tab::Proxy {
            "Groups in headers"
        } else if tab == Tab::Ldap {
            "Groups in LDAP"
        } else {
            "Groups in tokens"
        };
        let mut form = SettingsForm::further(context, heading, &FIELDS)?;
        form.controls = form.controls.with_pickers(page, picker::Source::Roles)?;

        let lists_roles = tab == Tab::Claims && client.groups_claim == GroupsClaim::Roles;
        let warnings = warnings(page, rows, client)?.into_iter().map(|one| Warning { form: None, ..one });
        Ok(Some(Self {
            warnings: warnings.collect(),
            roles_setting: lists_roles.then(|| format!("{}?tab={}", context.here(), Tab::Tokens.name())),
            form,
        }))
    }
}

/// Where the application gets fewer groups than its recipe needs, or more than is safe.
pub(super) fn warnings(page: &Page<'_>, rows: &View, client: &Client) -> Result<Vec<Warning>, Problem> {
    let tab = tab_of(Kind::of(rows, page.account, client)?);
    let form = Some(format!("{}?tab={}#groups", page_of(page.account, &client.id), tab.name()));

    let warning = match options::shared_groups(rows, page.account, &client.id)? {
        SharedGroups::All => {
            gets_groups(client, &options::of(rows, page.account, &client.id)?).then(|| Warning {
                heading: "This application gets all groups of a user.".to_owned(),
                text: "Anyone who may create a group named “admins” gets what the application grants to that name.",
                form,
            })
        }
        SharedGroups::Only(shared) => {
            let missing = list_missing(page, rows, client, &shared)?;
            let noun = if missing.len() == 1 { "group" } else { "groups" };
            (!missing.is_empty()).then(|| Warning {
                heading: format!("This application does not get the {noun} {}.", missing.join(", ")),
                text: "Its recipe grants rights by group, so these members do not get theirs.",
                form,
            })
        }
    };
    Ok(warning.into_iter().collect())
}

/// Whether the application gets groups, and its access rule decides which.
pub(super) fn follow_rule(page: &Page<'_>, rows: &View, client: &Client) -> Result<bool, Problem> {
    let options = options::of(rows, page.account, &client.id)?;
    Ok(options.shared_groups.is_none() && gets_groups(client, &options))
}

/// Adds `share` and the selected groups to the values of a client's form. A selection starts with the groups of the rule.
pub(super) fn add_values(values: &mut Values, client: &Value) {
    let stored = client.get(SELECTED.name);
    let own = stored.and_then(Value::as_array);
    let groups = own.or_else(|| client.pointer("/access/groups")?.as_array());
    let ids: Vec<&str> = groups.into_iter().flatten().filter_map(Value::as_str).collect();

    let share = match (stored, own) {
        (None, _) => RULE,
        (Some(_), None) => ALL,
        (Some(_), Some(_)) => ONLY,
    };
    values.set(SHARE.name, share);
    values.set(SELECTED.name, ids.join("\n"));
}

/// Replaces the changed fields in a patch by the member `shared_groups`. The selection counts only while it is visible.
pub(super) fn nest(patch: &mut Map<String, Value>, typed: &Values) {
    let share = patch.remove(SHARE.name);
    let selected = patch.remove(SELECTED.name);
    if share.is_none() && selected.is_none() {
        return;
    }

    let shared = match typed.text(SHARE.name) {
        ALL => json!(ALL),
        ONLY => selected.unwrap_or_else(|| entries(typed.text(SELECTED.name)).collect()),
        _ => Value::Null,
    };
    patch.insert(SELECTED.name.to_owned(), shared);
}

/// The tab that has the form.
const fn tab_of(kind: Kind) -> Tab {
    match kind {
        Kind::Saml => Tab::Attributes,
        Kind::Proxy => Tab::Proxy,
        Kind::Ldap => Tab::Ldap,
        Kind::Web | Kind::Browser | Kind::Machine | Kind::Api | Kind::Device => Tab::Claims,
    }
}

fn gets_groups(client: &Client, options: &Options) -> bool {
    client.groups_claim == GroupsClaim::Groups
        || options.claims.iter().any(|claim| claim.source == Source::Groups)
        || options.keycloak.as_ref().is_some_and(|format| format.groups_claim.is_some())
        || options.keycloak_extras.claims().any(|claim| claim.source.has_groups())
        || options.proxy.is_some()
        || options.saml.iter().flat_map(|saml| &saml.attributes).any(|one| one.source == Source::Groups)
        || options.ldap.is_some()
        || options.shared_groups.is_some()
}

/// The quoted names of the groups that exist and that the client's recipe uses, but that are not shared.
fn list_missing(
    page: &Page<'_>,
    rows: &View,
    client: &Client,
    shared: &[GroupId],
) -> Result<Vec<String>, Problem> {
    let Some(recipe) = recipes::of(page, rows, client)? else { return Ok(Vec::new()) };
    if !page.holds(permission::READ_GROUPS)? {
        return Ok(Vec::new());
    }

    let mut missing = Vec::new();
    for name in &recipe.group_names {
        if group::find_named(rows, page.account, name)?.is_some_and(|row| !shared.contains(&row.value.id)) {
            missing.push(quoted(name));
        }
    }
    Ok(missing)
}
