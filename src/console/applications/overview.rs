//! The tab Settings: an application's credentials and endpoints, its main settings, and its tile.

use askama::Template;
use askama::filters::HtmlSafe;

use super::detail::Context;
use super::federated::FederatedPanel;
use super::form::SettingsForm;
use super::kind::{Endpoint, Kind};
use super::saml::Details;
use super::secrets::{SecretRow, needs_secret};
use super::tile::TileForms;
use crate::controls::Field;
use crate::domain::authority::permission;
use crate::domain::openid::client::{ClientId, ClientType};
use crate::domain::openid::{email, options};
use crate::domain::{Principal, effective, self_service, user};
use crate::http::problem::Problem;

#[derive(Template)]
#[template(path = "application_overview.html", config = "pages/askama.toml")]
pub(super) struct SettingsTab {
    here: String,
    client_id: ClientId,
    kind: Kind,
    form: SettingsForm,
    tile: Option<TileForms>,
    /// A SAML application has these instead of credentials.
    saml: Option<Details>,
    /// `None` for a public client.
    secrets: Option<Vec<SecretRow>>,
    /// What the list of secrets says while it is empty.
    no_secrets: &'static str,
    federated: Option<FederatedPanel>,
    endpoints: Vec<Endpoint>,
    /// The page of its service account, and the roles of that.
    service: Option<(String, Vec<String>)>,
    risks: Risks,
    may_write: bool,
    may_add_secret: bool,
}

impl HtmlSafe for SettingsTab {}

/// Settings of the account that applications often do not expect.
struct Risks {
    has_unverified_emails: bool,
    /// Whether users choose the username that the application gets.
    users_change_names: bool,
    /// The URL of the account's settings, if the user may see them.
    settings: Option<String>,
}

/// The number of users that are searched for an unverified email address.
const USERS_SEARCHED: usize = 1_000;

impl SettingsTab {
    pub(super) async fn new(context: &Context<'_>, fields: &[Field]) -> Result<Self, Problem> {
        let Context { page, rows, client, kind, may_edit, .. } = *context;
        let saml = if kind == Kind::Saml { Details::of(context).await? } else { None };
        let is_confidential = client.client_type == ClientType::Confidential;
        let secrets = is_confidential.then(|| SecretRow::list(rows, page.account, &client.id, page.now()));

        Ok(Self {
            here: context.here(),
            client_id: client.id.clone(),
            kind,
            form: SettingsForm::main(context, fields)?,
            tile: TileForms::new(context)?,
            saml,
            secrets: secrets.transpose()?,
            no_secrets: if context.is_fapi() {
                "FAPI 2.0 allows no secrets. It needs its client keys (private_key_jwt) to get tokens."
            } else if needs_secret(rows, page.account, client) {
                "No secrets. It needs a secret, a key or a federated credential to get tokens."
            } else {
                "No secrets. It authenticates with a key or a federated credential."
            },
            federated: FederatedPanel::new(context)?,
            endpoints: kind.endpoints(page.issuer),
            service: find_service(context)?,
            risks: Risks::new(context)?,
            may_write: page.holds(permission::WRITE_CLIENTS)?,
            may_add_secret: may_edit && is_confidential && !context.is_fapi(),
        })
    }
}

impl Risks {
    fn new(context: &Context<'_>) -> Result<Self, Problem> {
        let Context { page, rows, client, .. } = *context;
        let may_see_settings = page.holds(permission::READ_SETTINGS)?;
        Ok(Self {
            has_unverified_emails: !client.grants.is_empty() && has_unverified_emails(context)?,
            users_change_names: !client.redirect_uris.is_empty()
                && self_service::of(rows, page.account)?.changes_names
                && !options::trusts_names(rows, page.account),
            settings: may_see_settings.then(|| format!("/console/{}/settings", page.account)),
        })
    }
}

/// Whether one of the first users would get `email_verified: false`, for which many applications reject the sign-in.
fn has_unverified_emails(context: &Context<'_>) -> Result<bool, Problem> {
    let Context { page, rows, .. } = *context;
    if !page.holds(permission::READ_USERS)? {
        return Ok(false);
    }

    for row in user::list(rows, page.account, None, USERS_SEARCHED)? {
        let is_active = row.value.status == user::UserStatus::Active;
        if is_active && row.value.email.is_some() && !email::is_verified(rows, page.account, &row.value)? {
            return Ok(true);
        }
    }
    Ok(false)
}

fn find_service(context: &Context<'_>) -> Result<Option<(String, Vec<String>)>, Problem> {
    let Context { page, rows, client, .. } = *context;
    let Some(id) = client.acts_as else { return Ok(None) };
    if !page.holds(permission::READ_SERVICES)? {
        return Ok(None);
    }

    let roles = effective::roles_of(rows, page.account, &Principal::Service(id))?;
    let path = format!("/console/{}/service-accounts/{id}", page.account);
    Ok(Some((path, roles.into_iter().map(String::from).collect())))
}
