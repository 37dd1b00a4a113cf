//! The tab Provisioning: what an application is sent by SCIM, how that is going, and the buttons that start and stop it.

mod form;
mod holds;
mod links;
mod mappings;
mod orphans;
mod preview;

use askama::Template;
use askama::filters::HtmlSafe;
use conclave_cluster::state::View;

use super::detail::Context;
use super::{existing, page_of};
use crate::api::{Answer, Route};
use crate::app::provisioning::settings::SettingsUpdate;
use crate::app::read_budget::BudgetClass;
use crate::domain::authority::permission;
use crate::domain::openid::client::{Client, ClientId};
use crate::domain::provisioning::{
    self, OVERDUE_AFTER, Profile, Provisioning, ProvisioningChanges, ProvisioningCommand, State,
};
use crate::domain::{Action, ProvisioningId, Resource, Stored, level};
use crate::forms::{ask_first, by_api};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::http::query;
use crate::members::quoted;
use crate::numbers::grouped;
use crate::page::{Page, page};
use crate::time::Moment;
use crate::undo::seen;
use links::Links;
use mappings::MappingRows;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/applications/{client}/provisioning/edit", permission::WRITE_CLIENTS => form::show),
        page!(POST "/console/{account}/applications/{client}/provisioning/edit", permission::WRITE_CLIENTS => form::save),
        page!(POST "/console/{account}/applications/{client}/provisioning/preview", permission::WRITE_CLIENTS => preview::show).budget(BudgetClass::Read),
        page!(POST "/console/{account}/applications/{client}/provisioning/start", permission::WRITE_CLIENTS => set_active, true),
        page!(POST "/console/{account}/applications/{client}/provisioning/pause", permission::WRITE_CLIENTS => set_active, false),
        page!(POST "/console/{account}/applications/{client}/provisioning/sync", permission::WRITE_CLIENTS => sync),
        page!(GET "/console/{account}/applications/{client}/provisioning/remove", permission::WRITE_CLIENTS => ask_to_remove),
        page!(POST "/console/{account}/applications/{client}/provisioning/remove", permission::WRITE_CLIENTS => remove),
        page!(GET "/console/{account}/applications/{client}/provisioning/users/{user}/forget", permission::WRITE_CLIENTS => links::ask_to_forget),
        page!(POST "/console/{account}/applications/{client}/provisioning/users/{user}/forget", permission::WRITE_CLIENTS => links::forget),
        page!(POST "/console/{account}/applications/{client}/provisioning/confirm", permission::WRITE_CLIENTS => holds::confirm),
        page!(GET "/console/{account}/applications/{client}/provisioning/orphans", permission::WRITE_CLIENTS => orphans::show),
        page!(GET "/console/{account}/applications/{client}/provisioning/orphans.csv", permission::WRITE_CLIENTS => orphans::download),
        page!(POST "/console/{account}/applications/{client}/provisioning/deactivate", permission::WRITE_CLIENTS => orphans::deactivate),
        page!(GET "/console/{account}/applications/{client}/provisioning/deactivations", permission::READ_CLIENTS => orphans::show_results),
    ]
}

#[derive(Template)]
#[template(path = "application_provisioning.html", config = "pages/askama.toml")]
pub(super) struct ProvisioningTab {
    /// What the URLs of the forms begin with.
    forms: String,
    once: String,
    may_change: bool,
    /// `None` until provisioning is set up.
    current: Option<Current>,
}

impl HtmlSafe for ProvisioningTab {}

/// The settings and their status.
struct Current {
    revision: u64,
    state: State,
    /// A disabled application is sent nothing, whatever the state.
    is_enabled: bool,
    url: String,
    profile: &'static str,
    /// The name of each mapped attribute, and its source in words.
    attributes: Vec<(String, String)>,
    error: Option<(String, Moment)>,
    last_sync: Option<Moment>,
    is_sync_pending: bool,
    allows_unchecked_creations: bool,
    waiting: Option<Waiting>,
    links: Links,
}

/// The deactivations that the application has not confirmed.
struct Waiting {
    count: String,
    since: Moment,
    is_overdue: bool,
}

/// The application in the path, for a user who may see its provisioning.
struct Target {
    client: Client,
    rows: View,
    /// The URL of the tab.
    tab: String,
}

/// The most waiting deactivations that are counted.
const COUNTED: usize = 1_000;

/// Whether an application has the tab. Links and errors describe users.
pub(super) fn is_offered(page: &Page<'_>, rows: &View, client: &Client) -> Result<bool, Problem> {
    Ok(level::of(rows)? >= level::PROVISIONING
        && !client.id.is_self_made()
        && page.holds(permission::READ_USERS)?)
}

/// The sentence about the accounts that stay active in an application if nothing more is sent. `None` if there are none.
pub(super) async fn describe_remaining(
    page: &Page<'_>,
    client: &ClientId,
) -> Result<Option<String>, Problem> {
    if !provisioning::is_provisioned(page.view, page.account, client) {
        return Ok(None);
    }

    let counts = if page.holds(permission::READ_USERS)? {
        page.app.count_provisioned_users(page.view, page.account, client).await?
    } else {
        None
    };
    let Some(count) = counts.map(|counts| counts.may_be_active) else {
        return Ok(Some("Provisioned users stay active in the application.".to_owned()));
    };

    let verb = if count == 1 { "stays" } else { "stay" };
    let advice = "To deactivate everybody first, remove them from the access rule.";
    Ok((count > 0).then(|| format!("{} {verb} active in the application. {advice}", users(count))))
}

impl ProvisioningTab {
    pub(super) async fn new(context: &Context<'_>) -> Result<Self, Problem> {
        let Context { page, rows, client, .. } = *context;
        let may_change = page.may(rows, &syncing(&client.id))?;
        let current = match provisioning::find(rows, page.account, &client.id)? {
            Some(stored) => Some(Current::new(context, stored, may_change).await?),
            None => None,
        };
        Ok(Self {
            forms: format!("{}/provisioning", context.here()),
            once: context.once()?,
            may_change,
            current,
        })
    }
}

impl Current {
    async fn new(
        context: &Context<'_>,
        stored: Stored<Provisioning>,
        may_change: bool,
    ) -> Result<Self, Problem> {
        let Context { page, rows, client, .. } = *context;
        let (settings, now) = (stored.value, page.now());
        let status = provisioning::status(rows, page.account, &client.id)?;
        let links = Links::new(context, may_change).await?;

        let all_waiting = provisioning::list_waiting(rows, page.account, settings.id, COUNTED)?;
        let at_least = if all_waiting.len() == COUNTED { "At least " } else { "" };
        let waiting = all_waiting.first().map(|(since, _)| Waiting {
            count: format!("{at_least}{}", users(all_waiting.len())),
            since: Moment::new(*since, now),
            is_overdue: since.plus(OVERDUE_AFTER) <= now,
        });

        Ok(Self {
            revision: stored.revision,
            state: settings.state,
            is_enabled: client.is_enabled,
            url: settings.url.to_string(),
            profile: label_of(settings.profile),
            attributes: MappingRows::describe(&settings.attributes),
            is_sync_pending: status.is_sync_pending(),
            allows_unchecked_creations: provisioning::allows_unchecked_creations(
                rows,
                page.account,
                &settings,
            )?,
            last_sync: status.last_sync.map(|last| Moment::new(last.at, now)),
            error: status.error.map(|fault| (fault.detail.to_string(), Moment::new(fault.at, now))),
            waiting,
            links,
        })
    }

    /// Whether the page will soon be out of date.
    fn is_working(&self) -> bool {
        self.is_enabled && self.state == State::Active && (self.is_sync_pending || self.links.has_pending)
    }
}

impl Target {
    fn new(page: &Page<'_>) -> Result<Self, Problem> {
        page.require(permission::READ_USERS)?;
        let rows = page.rows()?;
        let client = existing(&page.permit_at(&rows)?, page.call)?.value;
        let tab = format!("{}?tab=provisioning", page_of(page.account, &client.id));
        Ok(Self { client, rows, tab })
    }

    fn find_settings(&self, page: &Page<'_>) -> Result<Option<Stored<Provisioning>>, Problem> {
        Ok(provisioning::find(&self.rows, page.account, &self.client.id)?)
    }

    fn settings(&self, page: &Page<'_>) -> Result<Stored<Provisioning>, Problem> {
        self.find_settings(page)?.ok_or_else(|| Problem::not_found("This application is not provisioned."))
    }

    fn name(&self) -> String {
        quoted(self.client.name.as_str())
    }

    /// What the URLs of the forms begin with.
    fn forms(&self, page: &Page<'_>) -> String {
        format!("{}/provisioning", page_of(page.account, &self.client.id))
    }

    fn resource(&self) -> Resource {
        Resource::Provisioning(self.client.id.clone())
    }

    fn updating(&self, page: &Page<'_>, update: SettingsUpdate) -> Result<Action, Problem> {
        let id = ProvisioningId::new(page.app.draw_id(&page.request()?)?);
        Ok(page.app.set_provisioning(&self.rows, page.account, &self.client.id, id, update)?)
    }
}

/// Starts or pauses. A start fails if the settings have changed since the page showed them.
async fn set_active(page: &Page<'_>, is_active: bool) -> Answer {
    let target = Target::new(page)?;
    let (state, message) = if is_active {
        (State::Active, "Provisioning was started. Changes reach the application within seconds.")
    } else {
        (State::Paused, "Provisioning was paused. Users who lose access now stay active in the application.")
    };
    let changes = ProvisioningChanges { state: Some(state), ..ProvisioningChanges::default() };
    let action = target.updating(page, SettingsUpdate { changes, ..SettingsUpdate::default() })?;

    match seen(page.call)?.filter(|_| is_active) {
        Some(revision) => page.execute_if(target.resource(), revision, action).await?,
        None => page.execute(action).await?,
    };
    page.done(&target.tab, message, None)
}

async fn sync(page: &Page<'_>) -> Answer {
    let target = Target::new(page)?;
    page.execute(syncing(&target.client.id)).await?;

    let remark = preview::describe_unknown_users(page, &target).await.unwrap_or_default();
    let message = format!("The sync was requested. It retries failures, and compares all links.{remark}");
    page.done(&target.tab, &message, None)
}

async fn ask_to_remove(page: &Page<'_>) -> Answer {
    let target = Target::new(page)?;
    target.settings(page)?;
    let remaining = describe_remaining(page, &target.client.id).await?;
    let remaining = remaining.unwrap_or_else(|| "No linked user is active in the application.".to_owned());

    let frame =
        Frame::new(page, Section::Applications, format!("Remove the provisioning of {}?", target.name()))?;
    let text = format!("{remaining} Nothing more is sent, and the token and all links are deleted.");
    let same = by_api(&frame, "DELETE", &format!("clients/{}/provisioning", target.client.id));
    ask_first(page, frame, text, "Remove provisioning", target.tab, same)
}

async fn remove(page: &Page<'_>) -> Answer {
    let target = Target::new(page)?;
    page.execute(Action::Provisioning(ProvisioningCommand::Delete { client: target.client.id })).await?;
    page.done(
        &target.tab,
        "Provisioning was removed. The accounts in the application stay as they are.",
        None,
    )
}

/// The values of the checkboxes with this name that are selected. There is at least one.
fn read_selection(page: &Page<'_>, name: &str) -> Result<Vec<String>, Problem> {
    let pairs = query::all_pairs(page.call.form_text()?).into_iter();
    let values: Vec<String> = pairs.filter(|(field, _)| field == name).map(|(_, value)| value).collect();
    if values.is_empty() {
        return Err(Problem::bad_request("invalid_value", "Select at least one account."));
    }
    Ok(values)
}

/// All changes require the same rights as this one.
fn syncing(client: &ClientId) -> Action {
    Action::Provisioning(ProvisioningCommand::Sync { client: client.clone() })
}

const fn label_of(profile: Profile) -> &'static str {
    match profile {
        Profile::Generic => "Standard SCIM 2.0",
        Profile::Aws => "AWS IAM Identity Center",
        Profile::Slack => "Slack",
        Profile::GitHub => "GitHub",
        Profile::Atlassian => "Atlassian",
    }
}

fn users(count: usize) -> String {
    if count == 1 { "1 user".to_owned() } else { format!("{} users", grouped(count as u64)) }
}
