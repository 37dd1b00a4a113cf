//! The form that the tab Access had in earlier releases, which a browser can still send during an upgrade. Its lists have one entry
//! per line, because the name of a group may contain spaces and commas.

use conclave_cluster::state::View;
use serde_json::{Map, Value, json};

use super::changes::stale;
use crate::api::Answer;
use crate::api::native::client_settings;
use crate::applications::edit::{done, moved_from_access};
use crate::applications::existing;
use crate::applications::tab::Tab;
use crate::controls::Input::{Lines, Text};
use crate::controls::{Field, ON, Values, words};
use crate::domain::authority::permission;
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::access::Access;
use crate::domain::openid::options::{self, Options};
use crate::domain::{Action, GroupId, Rejection, Resource, group, user};
use crate::forms::Change;
use crate::http::problem::Problem;
use crate::page::Page;

const FIELDS: [Field; 5] = [
    Field::new("everyone", "", Text(""), ""),
    Field::new("groups", "", Lines(""), ""),
    Field::new("roles", "", Lines(""), ""),
    Field::new("users", "", Lines(""), ""),
    Field::new("assurance", "", Text(""), ""),
];

/// The stored options as the form shows them.
struct Shown {
    values: Values,
    /// The name and the ID of each group and user. A line that was not edited keeps its meaning, even if the name is ambiguous.
    groups: Vec<(String, String)>,
    users: Vec<(String, String)>,
}

impl Shown {
    /// Names that the signed-in user may not read are replaced by IDs.
    fn new(page: &Page<'_>, rows: &View, options: &Options) -> Result<Self, Problem> {
        let rule = options.access.clone().unwrap_or_else(Access::open);
        let groups = group_names(page, rows, &rule.groups)?;
        let (mut users, may_read) = (Vec::new(), page.holds(permission::READ_USERS)?);
        for id in &rule.users {
            let found = user::find(rows, page.account, *id)?.filter(|_| may_read);
            users.push((found.map_or_else(|| id.to_string(), |row| row.value.login()), id.to_string()));
        }
        let lines = |list: &[(String, String)]| {
            list.iter().map(|(name, _)| name.as_str()).collect::<Vec<_>>().join("\n")
        };
        let values = [
            ("everyone", rule.everyone.to_string()),
            ("groups", lines(&groups)),
            ("roles", rule.roles.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")),
            ("users", lines(&users)),
            ("assurance", rule.assurance.name().to_owned()),
        ];
        Ok(Self { values: values.into_iter().collect(), groups, users })
    }

    /// The request of the API for the options that were changed.
    fn patch(&self, typed: &Values) -> Result<Map<String, Value>, Problem> {
        let is_changed = |name: &str| !lines(typed.text(name)).eq(lines(self.values.text(name)));
        let is_added = |name: &str| is_changed(name) && lines(typed.text(name)).next().is_some();
        let ids = |name: &str, known: &[(String, String)]| -> Vec<String> {
            let id = |line: &str| known.iter().find(|(shown, _)| shown == line).map(|(_, id)| id.clone());
            lines(typed.text(name)).map(|line| id(line).unwrap_or_else(|| line.to_owned())).collect()
        };
        let everyone = typed.text("everyone") == ON;
        if everyone && ["groups", "roles", "users"].into_iter().any(is_added) {
            return Err(Rejection::invalid(
                "everyone",
                "the lists have no effect while all users are allowed",
            )
            .into());
        }
        let mut patch = Map::new();
        if ["everyone", "groups", "roles", "users", "assurance"].into_iter().any(is_changed) {
            let rule = json!({
                "everyone": everyone,
                "groups": ids("groups", &self.groups),
                "roles": words(typed.text("roles")).collect::<Vec<_>>(),
                "users": ids("users", &self.users),
                "assurance": typed.text("assurance"),
            });
            patch.insert("access".to_owned(), rule);
        }
        Ok(patch)
    }
}

fn group_names(page: &Page<'_>, rows: &View, ids: &[GroupId]) -> Result<Vec<(String, String)>, Problem> {
    let (mut names, may_read) = (Vec::new(), page.holds(permission::READ_GROUPS)?);
    for id in ids {
        let found = group::find(rows, page.account, *id)?.filter(|_| may_read);
        names.push((found.map_or_else(|| id.to_string(), |row| row.value.name.to_string()), id.to_string()));
    }
    Ok(names)
}

fn lines(text: &str) -> impl Iterator<Item = &str> {
    text.lines().map(str::trim).filter(|line| !line.is_empty())
}

pub(super) async fn save(page: &Page<'_>) -> Answer {
    let rows = page.rows()?;
    let row = existing(&page.permit_at(&rows)?, page.call)?;
    let client = &row.value.id;
    let Change { revision } = page.form()?;
    let typed = Values::typed(&FIELDS, page.call.form_text()?);

    let shown_at = |rows: &View| Shown::new(page, rows, &options::of(rows, page.account, client)?);
    let stored = shown_at(&rows)?;
    if revision != row.revision {
        let then = rows.as_of(revision).ok().map(|then| shown_at(&then)).transpose()?;
        if typed.overwrites(&FIELDS, &stored.values, then.as_ref().map(|then| &then.values)) {
            return Err(stale());
        }
    }

    let mut patch = stored.patch(&typed)?;
    patch.extend(moved_from_access(page, &rows, &row, revision)?);
    let settings = client_settings(&Value::Object(patch), &rows, page.caller)?;
    let action = Action::OpenId(OpenIdCommand::UpdateClient { client: client.clone(), settings });

    let saved = page.execute_if(Resource::Client(client.clone()), row.revision, action).await?;
    done(page, client, Tab::Access, &saved, &rows)
}
