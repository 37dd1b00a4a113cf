//! The page of an application: its header, and one of its tabs.

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;

use super::access::AccessTab;
use super::form::SettingsForm;
use super::kind::Kind;
use super::ldap::LdapSetup;
use super::mappings::{self, MappingsTab, Protocol};
use super::overview::SettingsTab;
use super::provisioning::ProvisioningTab;
use super::proxy::ProxySetup;
use super::recipes::{self, Setup};
use super::saml::{self, Details, SamlForm, SamlTab};
use super::shared_groups::GroupsPanel;
use super::tab::{Tab, Tabs};
use super::users::Users;
use super::{enabling, existing, fields, page_of};
use crate::access_reviews::link_from_application;
use crate::api::Answer;
use crate::app::permit::ReadClients;
use crate::controls::Rejected;
use crate::domain::authority::permission;
use crate::domain::openid::client::Client;
use crate::domain::openid::{prefix, profile, resource};
use crate::domain::{Stored, level};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::page::Page;
use crate::saml_keys::KeysPanel;

/// What the parts of a tab are made from.
#[derive(Clone, Copy)]
pub(super) struct Context<'c> {
    pub(super) page: &'c Page<'c>,
    pub(super) rows: &'c View,
    pub(super) client: &'c Client,
    pub(super) revision: u64,
    pub(super) kind: Kind,
    pub(super) tab: Tab,
    /// A form of this tab that was not saved.
    pub(super) rejected: Option<&'c Rejected>,
    /// Changing the application, enabling it or adding a secret requires all permissions that it may request.
    pub(super) may_edit: bool,
}

#[derive(Template)]
#[template(path = "application.html", config = "pages/askama.toml")]
struct ApplicationPage<'c> {
    frame: Frame,
    here: String,
    client: &'c Client,
    kind: Kind,
    is_fapi: bool,
    tabs: Tabs,
    content: Content,
    saml_status: saml::Status,
    may: May,
    new_review: Option<String>,
    redirect_prefixes: Vec<String>,
    withholds_offer: bool,
}

/// What is below the tabs.
enum Content {
    Settings(Box<SettingsTab>),
    Setup(Box<Setup>, Option<Box<Details>>),
    Access(Box<AccessTab>),
    Mappings(Box<MappingsTab>),
    Provisioning(Box<ProvisioningTab>),
    Consents(Box<Users>),
    Form(Box<SettingsForm>),
    Protocol(Box<ProtocolTab>),
    Saml(Box<SamlTab>),
    SamlForm(Box<SamlForm>),
    SamlKeys(Box<KeysPanel>),
}

/// The tab Forward auth or LDAP.
struct ProtocolTab {
    form: SettingsForm,
    groups: Option<GroupsPanel>,
    proxy: Option<ProxySetup>,
    ldap: Option<LdapSetup>,
}

/// What the user may do with the application.
struct May {
    write: bool,
    edit: bool,
    revoke_tokens: bool,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Selected {
    tab: String,
    /// The position of a mapping, in the URLs of earlier releases.
    edit: Option<usize>,
}

impl Context<'_> {
    /// The URL of the application's page.
    pub(super) fn here(&self) -> String {
        page_of(self.page.account, &self.client.id)
    }

    pub(super) fn is_fapi(&self) -> bool {
        profile::is_fapi(self.rows, self.page.account, self.client)
    }

    /// The idempotency key of the page's forms.
    pub(super) fn once(&self) -> Result<String, Problem> {
        Ok(self.page.app.draw_id(&self.page.call.request_once())?.to_string())
    }
}

pub(super) async fn open(page: &Page<'_>) -> Answer {
    let selected: Selected = page.call.query()?;
    let tab = Tab::named(&selected.tab);
    if let Some(protocol) = Protocol::of(tab)
        && selected.edit.is_some()
        && page.holds(permission::WRITE_CLIENTS)?
    {
        return mappings::editor::open(page, protocol);
    }
    show(page, page.view, tab, None).await
}

/// Shows a tab, with its form as it was typed if that was rejected.
pub(super) async fn show(page: &Page<'_>, rows: &View, tab: Tab, rejected: Option<&Rejected>) -> Answer {
    let Stored { value: client, revision, .. } = existing(&page.permit_at(rows)?, page.call)?;
    let kind = Kind::of(rows, page.account, &client)?;
    let tabs = Tabs::new(page, rows, &client, kind, tab)?;
    let may_edit = page.may(rows, &enabling(&client.id, true))?;
    let context =
        Context { page, rows, client: &client, revision, kind, tab: tabs.selected, rejected, may_edit };
    let content = Content::new(&context).await?;

    let may = May {
        write: page.holds(permission::WRITE_CLIENTS)?,
        edit: may_edit,
        revoke_tokens: may_edit && client.is_enabled && level::of(rows)? >= level::CLIENT_SESSIONS,
    };
    let prefixes = prefix::of(rows, page.account, &client.id)?;
    let template = ApplicationPage {
        frame: Frame::new(page, Section::Applications, client.name.to_string())?,
        here: context.here(),
        client: &client,
        kind,
        is_fapi: context.is_fapi(),
        tabs,
        content,
        saml_status: saml::Status::of(page, rows, &client)?,
        may,
        new_review: link_from_application(page, &client.id)?,
        redirect_prefixes: prefixes.redirect.into_iter().map(String::from).collect(),
        withholds_offer: resource::withholds_offer(rows, page.account, &client)?,
    };
    page.render(Rejected::status(rejected), &template)
}

impl Content {
    async fn new(context: &Context<'_>) -> Result<Self, Problem> {
        let Context { page, rows, client, revision, kind, tab, may_edit, .. } = *context;
        let fields = fields::of_tab(tab, kind, client, level::of(rows)?, context.is_fapi());

        Ok(match tab {
            Tab::Settings => Self::Settings(Box::new(SettingsTab::new(context, &fields).await?)),
            Tab::Setup => {
                let recipe = recipes::of(page, rows, client)?.ok_or_else(Problem::internal)?;
                let details = Details::of(context).await?;
                let setup = Setup::new(page, recipe, client, None, details.as_ref());
                Self::Setup(Box::new(setup), details.map(Box::new))
            }
            Tab::Access => {
                let client = Stored { revision, value: client };
                Self::Access(Box::new(AccessTab::new(page, rows, client, may_edit).await?))
            }
            Tab::Claims => Self::Mappings(Box::new(MappingsTab::new(context, Protocol::Oidc).await?)),
            Tab::Attributes => Self::Mappings(Box::new(MappingsTab::new(context, Protocol::Saml).await?)),
            Tab::Provisioning => Self::Provisioning(Box::new(ProvisioningTab::new(context).await?)),
            Tab::Consents => {
                let permit = page.permit_at::<ReadClients>(rows)?;
                Self::Consents(Box::new(Users::of(&permit, page, Some(client.id.clone())).await?))
            }
            Tab::Flows | Tab::Tokens | Tab::Scopes | Tab::ApiAccess | Tab::Keys | Tab::Compatibility => {
                Self::Form(Box::new(SettingsForm::main(context, &fields)?))
            }
            Tab::Proxy | Tab::Ldap => Self::Protocol(Box::new(ProtocolTab {
                form: SettingsForm::main(context, &fields)?,
                groups: GroupsPanel::new(context)?,
                proxy: ProxySetup::of(page, rows, &client.id)?.filter(|_| tab == Tab::Proxy),
                ldap: LdapSetup::of(page, rows, &client.id)?.filter(|_| tab == Tab::Ldap),
            })),
            Tab::Saml => Self::Saml(Box::new(SamlTab::new(context).await?)),
            Tab::SamlSecurity | Tab::SamlLogout => Self::SamlForm(Box::new(SamlForm::new(context)?)),
            Tab::SamlKeys => {
                Self::SamlKeys(Box::new(saml::keys::of(page, &client.id).panel(page, rows).await?))
            }
        })
    }
}
