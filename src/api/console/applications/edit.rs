//! The forms that register and change an application.

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::{existing, page_of, secrets};
use crate::api::call::{Call, bad_id};
use crate::api::console::forms::{Change, Errors, again, execute, fields_of, rule, undo_of};
use crate::api::console::frame::{Frame, Section, done, show};
use crate::api::console::members::quoted;
use crate::api::console::settings::rule_of;
use crate::api::console::signed_in::SignedIn;
use crate::api::console::undo::{must_hold, offered, rows_for};
use crate::api::{Answer, Api};
use crate::app::Failure;
use crate::app::permit::ReadClients;
use crate::domain::authority::permission;
use crate::domain::openid::client::{
    self, Client, ClientId, ClientSetting, ClientType, GroupsClaim, NewClient, parse_name,
};
use crate::domain::openid::redirect::RedirectUri;
use crate::domain::openid::{OpenIdCommand, pattern};
use crate::domain::{Action, Expectation, Rejection, Reply, Resource, Stored, level};
use crate::http::problem::Problem;
use crate::replica::Consistency;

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
    typed: Fields,
    errors: Errors,
    /// Values that another user has saved in the meantime: the label of the field, the saved value, and the typed one.
    theirs: Vec<(&'static str, String, String)>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Fields {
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

impl Fields {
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
    fn words(&self) -> [(&'static str, String); 5] {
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
    fn new(
        api: &Api,
        call: &Call,
        signed: &SignedIn,
        client: Option<&ClientId>,
        typed: Fields,
    ) -> Result<Self, Problem> {
        let account = signed.account;
        let title = if client.is_some() { "Change an application" } else { "Register an application" };
        Ok(Self {
            frame: Frame::new(api, call, signed, Section::Applications, title)?,
            here: call.path(),
            back: match client {
                Some(id) => page_of(account, id),
                None => format!("/console/{account}/applications"),
            },
            is_new: client.is_none(),
            has_groups_claim: level::of(&signed.view)? >= level::CLIENT_SESSIONS,
            id: client.map(ToString::to_string).unwrap_or_default(),
            typed,
            errors: Errors::default(),
            theirs: Vec::new(),
        })
    }

    /// The values of the fields, if all are valid.
    fn read(&mut self, stored: Option<&Client>) -> Option<Vec<ClientSetting>> {
        let Self { typed, errors, has_groups_claim, .. } = self;
        let unchanged = stored.map_or(GroupsClaim::Groups, |client| client.groups_claim);
        let groups_claim = *typed.groups_claim.get_or_insert(unchanged);
        let name = errors.check("name", parse_name(&typed.name).map_err(rule));
        let redirects = errors.check(
            "redirect_uris",
            uris(&typed.redirect_uris, stored.map_or(&[], |client| &client.redirect_uris)),
        );
        let logouts = errors
            .check("logout_uris", uris(&typed.logout_uris, stored.map_or(&[], |client| &client.logout_uris)));
        let mut settings = vec![
            ClientSetting::Name(name?),
            ClientSetting::RedirectUris(redirects?),
            ClientSetting::LogoutUris(logouts?),
            ClientSetting::AsksConsent(typed.asks_consent),
        ];
        settings.extend(has_groups_claim.then_some(ClientSetting::GroupsClaim(groups_claim)));
        Some(settings)
    }

    /// Shows the form next to the version of another user. Saving the form now replaces that version.
    fn beside(mut self, signed: &SignedIn, call: &Call, stored: &Stored<Client>) -> Answer {
        let (theirs, mine) = (Fields::of(stored).words(), self.typed.words());
        let both = theirs.into_iter().zip(mine).filter(|(theirs, mine)| theirs != mine);
        self.theirs = both.map(|((label, theirs), (_, mine))| (label, theirs, mine)).collect();
        self.typed.revision = stored.revision;
        show(signed, call, StatusCode::PRECONDITION_FAILED, &self)
    }

    /// The response to a failed command.
    fn failed(self, signed: &SignedIn, call: &Call, failure: Failure) -> Answer {
        match rule_of(&failure) {
            Some(rule) => again(signed, call, &Self { errors: Errors::one("", rule), ..self }),
            None => Err(signed.refused(call, failure)),
        }
    }
}

pub(super) async fn new_form(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_CLIENTS)?;
    let page = ApplicationForm::new(api, call, signed, None, Fields::default())?;
    show(signed, call, StatusCode::OK, &page)
}

pub(super) async fn create(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_CLIENTS)?;
    let request = signed.request(call)?;
    let mut page = ApplicationForm::new(api, call, signed, None, fields_of(call)?)?;
    let Some(settings) = page.read(None) else { return again(signed, call, &page) };
    if page.typed.redirect_uris.trim().is_empty() {
        let needed = "Enter the address to which the application wants its users back.";
        let errors = Errors::one("redirect_uris", needed);
        return again(signed, call, &ApplicationForm { errors, ..page });
    }
    let id = ClientId::parse(&api.app.draw_id(&request)?.simple().to_string())?;
    let client_type = if page.typed.public { ClientType::Public } else { ClientType::Confidential };
    let new = NewClient { id: id.clone(), client_type, settings, secret: None };
    let (minted, made) = match api.app.create_openid_client(&signed.caller, new, &request).await {
        Ok(made) => made,
        Err(failure) => return page.failed(signed, call, failure),
    };
    let client = client::find(&made.view, signed.account, &id)?.ok_or_else(bad_id)?.value;
    let title = format!("{} is registered", quoted(client.name.as_str()));
    secrets::hand_out(api, call, signed, &client, minted.as_ref(), title)
}

pub(super) async fn edit_form(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_CLIENTS)?;
    let stored = existing(&signed.caller.authorize::<ReadClients>(&signed.view, &signed.view)?, call)?;
    let page = ApplicationForm::new(api, call, signed, Some(&stored.value.id), Fields::of(&stored))?;
    show(signed, call, StatusCode::OK, &page)
}

pub(super) async fn save(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_CLIENTS)?;
    let request = signed.request(call)?;
    let permit = signed.caller.authorize::<ReadClients>(&signed.view, &rows_for(api, signed, &request))?;
    let stored = existing(&permit, call)?;
    let id = stored.value.id.clone();
    let mut page = ApplicationForm::new(api, call, signed, Some(&id), fields_of(call)?)?;
    let Some(settings) = page.read(Some(&stored.value)) else { return again(signed, call, &page) };
    if page.typed.revision != stored.revision && page.typed.words() != Fields::of(&stored).words() {
        return page.beside(signed, call, &stored);
    }
    let action = Action::OpenId(OpenIdCommand::UpdateClient { client: id.clone(), settings });
    let expect = vec![Expectation { resource: Resource::Client(id.clone()), revision: stored.revision }];
    let saved = match signed.execute(api, &request, expect, action).await {
        Ok(saved) => saved,
        Err(Failure::Rejected(Rejection::PreconditionFailed { .. })) => {
            let newest = api.app.view(Consistency::Linearizable, call.context.deadline).await?;
            return page.beside(signed, call, &existing(&signed.caller.authorize(&newest, &newest)?, call)?);
        }
        Err(failure) => return page.failed(signed, call, failure),
    };
    let back = page_of(signed.account, &id);
    if saved.reply == Reply::Changed(false) {
        return done(signed, &back, "Nothing was changed: it was so already.", None);
    }
    let undo = undo_of(&saved, format!("{back}/restore"));
    let undo = offered(api, signed, &saved.view, &as_before(signed, &stored.value)?, undo, None);
    done(signed, &back, "The application is saved.", undo)
}

/// The command that restores the values of all fields.
fn as_before(signed: &SignedIn, before: &Client) -> Result<Action, Rejection> {
    let mut settings = vec![
        ClientSetting::Name(before.name.clone()),
        ClientSetting::RedirectUris(before.redirect_uris.clone()),
        ClientSetting::LogoutUris(before.logout_uris.clone()),
        ClientSetting::AsksConsent(before.asks_consent),
    ];
    if level::of(&signed.view)? >= level::CLIENT_SESSIONS {
        settings.push(ClientSetting::GroupsClaim(before.groups_claim));
    }
    Ok(Action::OpenId(OpenIdCommand::UpdateClient { client: before.id.clone(), settings }))
}

/// Undoes the change of this revision.
pub(super) async fn restore(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let change: Change = fields_of(call)?;
    let permit = signed.caller.authorize::<ReadClients>(&signed.view, &change.before(signed)?)?;
    let before = existing(&permit, call)?.value;
    let resource = Resource::Client(before.id.clone());
    let expect = vec![Expectation { resource, revision: change.revision }];
    execute(api, call, signed, expect, as_before(signed, &before)?).await?;
    done(signed, &page_of(signed.account, &before.id), "The application is as it was before.", None)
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
