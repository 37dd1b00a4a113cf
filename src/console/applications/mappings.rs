//! The tabs Claims and Attributes: what an application is told about a user in addition to the standard, and a preview of it.

mod assertion;
pub(super) mod editor;
mod entry;
mod tokens;

use askama::Template;
use askama::filters::HtmlSafe;
use conclave_cluster::state::View;
use serde::Deserialize;
use serde_json::{Value, json};

use super::detail::{Context, show};
use super::shared_groups::GroupsPanel;
use super::tab::Tab;
use super::{edit, existing, saml};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::native::{client_json, client_settings};
use crate::app::Failure;
use crate::controls::{Controls, Field, Input, Values, field_error};
use crate::domain::authority::permission;
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::client::Client;
use crate::domain::{Action, Rejection, Resource, Stored, group};
use crate::http::json::set;
use crate::http::problem::Problem;
use crate::page::{Page, Saved};
use crate::settings::rule_of;
use assertion::AssertionPreview;
use entry::Row;
use tokens::TokenPreview;

/// Which of an application's two lists is meant: the claims, or the SAML attributes. Both have the same sources.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Protocol {
    Oidc,
    Saml,
}

#[derive(Template)]
#[template(path = "application_mappings.html", config = "pages/askama.toml")]
pub(super) struct MappingsTab {
    protocol: Protocol,
    /// The URL of the form for a mapping.
    editor: String,
    /// The idempotency key of the form.
    once: String,
    revision: u64,
    rows: Vec<Row>,
    /// No fields, only the reason why a mapping was not removed or moved.
    error: Controls,
    may_write: bool,
    groups: Option<GroupsPanel>,
    tokens: Option<TokenPreview>,
    assertion: Option<AssertionPreview>,
}

impl HtmlSafe for MappingsTab {}

/// The revision that the list showed, and the position of the mapping whose button was pressed.
#[derive(Deserialize)]
struct Button {
    revision: u64,
    remove: Option<usize>,
    raise: Option<usize>,
}

/// The result of saving a list.
enum Outcome {
    Saved(Answer),
    /// The reason, and the rows to show with it.
    Rejected(String, View),
}

/// Marks a rejected form as that of the list.
const LIST: Field = Field::new("mappings", "", Input::Code(""), "");
const STALE: &str = "Someone else has changed this application. Review the mappings, and try again.";

impl Protocol {
    pub(super) fn of(tab: Tab) -> Option<Self> {
        [Self::Oidc, Self::Saml].into_iter().find(|protocol| protocol.tab() == tab)
    }

    const fn tab(self) -> Tab {
        match self {
            Self::Oidc => Tab::Claims,
            Self::Saml => Tab::Attributes,
        }
    }

    const fn noun(self) -> &'static str {
        match self {
            Self::Oidc => "claim",
            Self::Saml => "attribute",
        }
    }

    /// The mappings as the API shows them.
    fn list_entries(self, page: &Page<'_>, rows: &View, client: &Client) -> Result<Vec<Value>, Problem> {
        let list = match self {
            Self::Oidc => client_json(rows, page.account, client)?.get("claims").cloned(),
            Self::Saml => saml::json_of(page, rows, client)?.get("attributes").cloned(),
        };
        Ok(list.as_ref().and_then(Value::as_array).cloned().unwrap_or_default())
    }

    /// The command that replaces the mappings.
    fn replace_entries(
        self,
        page: &Page<'_>,
        rows: &View,
        client: &Client,
        entries: &[Value],
    ) -> Result<Action, Problem> {
        let patch = match self {
            Self::Oidc => json!({"claims": entries}),
            Self::Saml => json!({"saml": {"attributes": entries}}),
        };
        let settings = client_settings(&patch, rows, page.caller)?;
        Ok(Action::OpenId(OpenIdCommand::UpdateClient { client: client.id.clone(), settings }))
    }

    async fn save_entries(
        self,
        page: &Page<'_>,
        rows: View,
        client: &Stored<Client>,
        entries: &[Value],
    ) -> Result<Outcome, Problem> {
        let action = match self.replace_entries(page, &rows, &client.value, entries) {
            Ok(action) => action,
            Err(problem) => return Ok(Outcome::Rejected(field_error(&problem), rows)),
        };

        let id = &client.value.id;
        Ok(match page.save(Resource::Client(id.clone()), client.revision, action).await? {
            Saved::Done(done) => Outcome::Saved(edit::done(page, id, self.tab(), &done, &rows)),
            Saved::Conflict(newest) => Outcome::Rejected(STALE.to_owned(), newest),
            Saved::Failed(Failure::Rejected(rejection @ Rejection::Invalid { .. })) => {
                Outcome::Rejected(field_error(&rejection.into()), rows)
            }
            Saved::Failed(failure) => {
                let Some(rule) = rule_of(&failure) else { return Err(page.problem(failure)) };
                Outcome::Rejected(rule, rows)
            }
        })
    }
}

impl MappingsTab {
    pub(super) async fn new(context: &Context<'_>, protocol: Protocol) -> Result<Self, Problem> {
        let Context { page, rows, client, .. } = *context;
        let may_preview = page.holds(permission::READ_USERS)?;
        let (tokens, assertion) = match protocol {
            Protocol::Oidc if may_preview => (Some(TokenPreview::new(context).await?), None),
            Protocol::Saml if may_preview => (None, Some(AssertionPreview::new(context).await?)),
            Protocol::Oidc | Protocol::Saml => (None, None),
        };

        let mut entries = protocol.list_entries(page, rows, client)?;
        for entry in &mut entries {
            name_group(page, rows, entry)?;
        }

        // The rules decide about a change, so this needs a list that differs from the stored one.
        let other = if entries.is_empty() { vec![json!({"name": "id", "from": "id"})] } else { Vec::new() };
        let may_write = page.may(rows, &protocol.replace_entries(page, rows, client, &other)?)?;

        let rejected = context.rejected.filter(|rejected| rejected.has(&LIST));
        Ok(Self {
            protocol,
            editor: format!("{}/{}", context.here(), protocol.tab().name()),
            once: context.once()?,
            revision: context.revision,
            rows: entries.iter().map(Row::new).collect(),
            error: Controls::new(&[], &Values::default(), rejected),
            may_write,
            groups: GroupsPanel::new(context)?,
            tokens,
            assertion,
        })
    }
}

pub(super) async fn arrange_claims(page: &Page<'_>) -> Answer {
    arrange(page, Protocol::Oidc).await
}

pub(super) async fn remove_attribute(page: &Page<'_>) -> Answer {
    arrange(page, Protocol::Saml).await
}

/// Removes a mapping, or moves it before its predecessor. Positions are valid only for the revision that the list showed.
async fn arrange(page: &Page<'_>, protocol: Protocol) -> Answer {
    let rows = page.rows()?;
    let button: Button = page.form()?;
    let client = existing(&page.permit_at(&rows)?, page.call)?;
    let mut entries = protocol.list_entries(page, &rows, &client.value)?;

    let outcome = if client.revision == button.revision {
        let at = button.remove.or(button.raise).filter(|at| *at < entries.len()).ok_or_else(bad_id)?;
        let entry = entries.remove(at);
        if button.remove.is_none() {
            entries.insert(at.saturating_sub(1), entry);
        }
        protocol.save_entries(page, rows, &client, &entries).await?
    } else {
        Outcome::Rejected(STALE.to_owned(), rows)
    };

    let (reason, rows) = match outcome {
        Outcome::Saved(answer) => return answer,
        Outcome::Rejected(reason, rows) => (reason, rows),
    };
    let rejected = Values::typed(&[LIST], "").invalid("", reason);
    show(page, &rows, protocol.tab(), Some(&rejected)).await
}

/// Replaces the ID of an entry's group by its name, for a user who may read groups.
fn name_group(page: &Page<'_>, rows: &View, entry: &mut Value) -> Result<(), Problem> {
    if let Some(id) = entry.get("if_group").and_then(|id| id.as_str()?.parse().ok())
        && page.holds(permission::READ_GROUPS)?
        && let Some(found) = group::find(rows, page.account, id)?
    {
        set(entry, "if_group", found.value.name.as_str());
    }
    Ok(())
}
