//! The forms that register and change an application.

use askama::Template;
use serde::Deserialize;

use super::{existing, page_of, secrets};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::console::forms::{Change, Errors, rule, undo_of};
use crate::api::console::frame::{Frame, Section};
use crate::api::console::members::quoted;
use crate::api::console::page::{Page, Saved};
use crate::api::console::settings::rule_of;
use crate::api::console::undo::offered;
use crate::app::Failure;
use crate::app::permit::ReadClients;
use crate::domain::openid::client::{
    self, Client, ClientId, ClientSetting, ClientType, GroupsClaim, NewClient, parse_name,
};
use crate::domain::openid::redirect::RedirectUri;
use crate::domain::openid::{OpenIdCommand, pattern};
use crate::domain::{Action, Rejection, Reply, Resource, Stored, level};
use crate::http::problem::Problem;

#[derive(Template)]
#[template(path = "application_form.html", config = "src/api/console/pages/askama.toml")]
struct ApplicationForm {
    frame: Frame,
    /// The address of the form.
    here: String,
    back: String,
    is_new: bool,
    /// False until all nodes are upgraded.
    has_groups_claim: bool,
    /// The id of the edited application.
    id: String,
    input: ApplicationInput,
    errors: Errors,
    /// Values that another user has saved in the meantime: the label of the field, the saved value, and the typed one.
    theirs: Vec<(&'static str, String, String)>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ApplicationInput {
    name: String,
    /// Whether it is a public client, which cannot keep a secret.
    public: bool,
    /// One address in each line.
    redirect_uris: String,
    logout_uris: String,
    asks_consent: bool,
    /// Missing in a form from before the upgrade.
    groups_claim: Option<GroupsClaim>,
    revision: u64,
}

impl ApplicationInput {
    fn of(stored: &Stored<Client>) -> Self {
        let client = &stored.value;
        Self {
            name: client.name.to_string(),
            public: client.client_type == ClientType::Public,
            redirect_uris: lines(&client.redirect_uris),
            logout_uris: lines(&client.logout_uris),
            asks_consent: client.asks_consent,
            groups_claim: Some(client.groups_claim),
            revision: stored.revision,
        }
    }

    /// Whether the claim `groups` has role names. New applications get group names.
    fn sends_roles(&self) -> bool {
        self.groups_claim == Some(GroupsClaim::Roles)
    }

    /// The label and the value of each field, to compare two versions.
    fn summary(&self) -> [(&'static str, String); 5] {
        let asks = if self.asks_consent { "yes" } else { "no" };
        let listed = |uris: &str| uris.split_whitespace().collect::<Vec<_>>().join(" ");
        [
            ("Name", self.name.trim().to_owned()),
            ("Redirect URIs", listed(&self.redirect_uris)),
            ("Addresses after signing out", listed(&self.logout_uris)),
            ("Asks its users", asks.to_owned()),
            ("Groups claim", if self.sends_roles() { "Role names" } else { "Group names" }.to_owned()),
        ]
    }
}

fn lines(uris: &[RedirectUri]) -> String {
    uris.iter().map(RedirectUri::as_str).collect::<Vec<_>>().join("\n")
}

/// The addresses in a text, separated by whitespace. Only `stored` ones may look like patterns.
fn uris(text: &str, stored: &[RedirectUri]) -> Result<Vec<RedirectUri>, String> {
    let read = |word: &str| {
        if !stored.iter().any(|uri| uri.as_str() == word) {
            pattern::check("", word).map_err(rule)?;
        }
        let named = |rejection| format!("{} Look at {}.", rule(rejection), quoted(word));
        RedirectUri::of_administrator(word).map_err(named)
    };
    text.split_whitespace().map(read).collect()
}

impl ApplicationForm {
    fn new(page: &Page<'_>, client: Option<&ClientId>, input: ApplicationInput) -> Result<Self, Problem> {
        let account = page.account;
        let title = if client.is_some() { "Change an application" } else { "Register an application" };
        Ok(Self {
            frame: Frame::new(page, Section::Applications, title)?,
            here: page.call.path(),
            back: match client {
                Some(id) => page_of(account, id),
                None => format!("/console/{account}/applications"),
            },
            is_new: client.is_none(),
            has_groups_claim: level::of(page.view)? >= level::CLIENT_SESSIONS,
            id: client.map(ToString::to_string).unwrap_or_default(),
            input,
            errors: Errors::default(),
            theirs: Vec::new(),
        })
    }

    /// The values of the fields, if all are valid.
    fn validate(&mut self, stored: Option<&Client>) -> Option<Vec<ClientSetting>> {
        let Self { input, errors, has_groups_claim, .. } = self;
        let unchanged = stored.map_or(GroupsClaim::Groups, |client| client.groups_claim);
        let groups_claim = *input.groups_claim.get_or_insert(unchanged);
        let name = errors.check("name", parse_name(&input.name).map_err(rule));
        let redirects = errors.check(
            "redirect_uris",
            uris(&input.redirect_uris, stored.map_or(&[], |client| &client.redirect_uris)),
        );
        let logouts = errors
            .check("logout_uris", uris(&input.logout_uris, stored.map_or(&[], |client| &client.logout_uris)));
        let mut settings = vec![
            ClientSetting::Name(name?),
            ClientSetting::RedirectUris(redirects?),
            ClientSetting::LogoutUris(logouts?),
            ClientSetting::AsksConsent(input.asks_consent),
        ];
        settings.extend(has_groups_claim.then_some(ClientSetting::GroupsClaim(groups_claim)));
        Some(settings)
    }

    /// Shows the form next to the version of another user. Saving the form now replaces that version.
    fn show_conflict(mut self, page: &Page<'_>, stored: &Stored<Client>) -> Answer {
        let (theirs, mine) = (ApplicationInput::of(stored).summary(), self.input.summary());
        let both = theirs.into_iter().zip(mine).filter(|(theirs, mine)| theirs != mine);
        self.theirs = both.map(|((label, theirs), (_, mine))| (label, theirs, mine)).collect();
        self.input.revision = stored.revision;
        page.conflict(&self)
    }

    /// The response to a failed command.
    fn show_failure(self, page: &Page<'_>, failure: Failure) -> Answer {
        match rule_of(&failure) {
            Some(rule) => page.invalid(&Self { errors: Errors::one("", rule), ..self }),
            None => Err(page.problem(failure)),
        }
    }
}

pub(super) async fn new_form(page: &Page<'_>) -> Answer {
    let form = ApplicationForm::new(page, None, ApplicationInput::default())?;
    page.show(&form)
}

pub(super) async fn create(page: &Page<'_>) -> Answer {
    let request = page.request()?;
    let mut form = ApplicationForm::new(page, None, page.form()?)?;
    let Some(settings) = form.validate(None) else { return page.invalid(&form) };
    if form.input.redirect_uris.trim().is_empty() {
        let needed = "Enter the address to which the application wants its users back.";
        let errors = Errors::one("redirect_uris", needed);
        return page.invalid(&ApplicationForm { errors, ..form });
    }
    let id = ClientId::parse(&page.app.draw_id(&request)?.simple().to_string())?;
    let client_type = if form.input.public { ClientType::Public } else { ClientType::Confidential };
    let new = NewClient { id: id.clone(), client_type, settings, secret: None };
    let (minted, made) = match page.app.create_openid_client(page.caller, new, &request).await {
        Ok(made) => made,
        Err(failure) => return form.show_failure(page, failure),
    };
    let client = client::find(&made.view, page.account, &id)?.ok_or_else(bad_id)?.value;
    let title = format!("{} is registered", quoted(client.name.as_str()));
    secrets::show_credentials(page, &client, minted.as_ref(), title)
}

pub(super) async fn edit_form(page: &Page<'_>) -> Answer {
    let stored = existing(&page.permit()?, page.call)?;
    let form = ApplicationForm::new(page, Some(&stored.value.id), ApplicationInput::of(&stored))?;
    page.show(&form)
}

pub(super) async fn save(page: &Page<'_>) -> Answer {
    let stored = existing(&page.permit()?, page.call)?;
    let id = stored.value.id.clone();
    let mut form = ApplicationForm::new(page, Some(&id), page.form()?)?;
    let Some(settings) = form.validate(Some(&stored.value)) else { return page.invalid(&form) };
    if form.input.revision != stored.revision
        && form.input.summary() != ApplicationInput::of(&stored).summary()
    {
        return form.show_conflict(page, &stored);
    }
    let action = Action::OpenId(OpenIdCommand::UpdateClient { client: id.clone(), settings });
    let saved = match page.save(Resource::Client(id.clone()), stored.revision, action).await? {
        Saved::Done(saved) => saved,
        Saved::Conflict(rows) => {
            return form.show_conflict(page, &existing(&page.permit_at(&rows)?, page.call)?);
        }
        Saved::Failed(failure) => return form.show_failure(page, failure),
    };
    let back = page_of(page.account, &id);
    if saved.reply == Reply::Changed(false) {
        return page.done(&back, "Nothing was changed: it was so already.", None);
    }
    let undo = undo_of(&saved, format!("{back}/restore"));
    let undo = offered(page, &saved.view, &as_before(page, &stored.value)?, undo, None);
    page.done(&back, "The application is saved.", undo)
}

/// The command that restores the values of all fields.
fn as_before(page: &Page<'_>, before: &Client) -> Result<Action, Rejection> {
    let mut settings = vec![
        ClientSetting::Name(before.name.clone()),
        ClientSetting::RedirectUris(before.redirect_uris.clone()),
        ClientSetting::LogoutUris(before.logout_uris.clone()),
        ClientSetting::AsksConsent(before.asks_consent),
    ];
    if level::of(page.view)? >= level::CLIENT_SESSIONS {
        settings.push(ClientSetting::GroupsClaim(before.groups_claim));
    }
    Ok(Action::OpenId(OpenIdCommand::UpdateClient { client: before.id.clone(), settings }))
}

/// Undoes the change of this revision.
pub(super) async fn restore(page: &Page<'_>) -> Answer {
    let change: Change = page.form()?;
    let permit = page.permit_at::<ReadClients>(&change.before(page)?)?;
    let before = existing(&permit, page.call)?.value;
    let resource = Resource::Client(before.id.clone());
    page.execute_if(resource, change.revision, as_before(page, &before)?).await?;
    page.done(&page_of(page.account, &before.id), "The application is as it was before.", None)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wrong_address_is_named() {
        assert_eq!(uris(" https://a.example/cb\r\n\r\nhttp://localhost/cb ", &[]).unwrap().len(), 2);
        let wrong = uris("https://a.example/cb javascript:alert(1)", &[]).unwrap_err();
        assert!(wrong.contains("javascript:alert(1)") && wrong.ends_with('.'), "{wrong}");
    }
}
