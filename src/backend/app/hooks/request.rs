//! The request to a hook. It never has a password, a code or a token.

use conclave_cluster::state::View;
use serde::Serialize;
use serde_json::{Map, Value};
use utoipa::ToSchema;

use crate::app::{App, Failure, Request};
use crate::clock::{LogTime, rfc3339};
use crate::domain::federation::provider;
use crate::domain::group::{self, nested};
use crate::domain::hook::Point;
use crate::domain::openid::assurance::Assurance;
use crate::domain::openid::client::ClientId;
use crate::domain::openid::{email, session as client_session};
use crate::domain::organization::{self, access};
use crate::domain::session::Session;
use crate::domain::user::{self, attributes};
use crate::domain::{AccountId, Email, GroupId, Label, Principal, Rejection, UserId, UserName, language};

/// What hooks are asked about.
#[derive(Clone)]
pub struct HookCase<'c> {
    pub flow: Flow,
    pub grant: Option<&'static str>,
    pub client: Option<&'c ClientId>,
    pub who: Who<'c>,
    pub organization: Option<GroupId>,
    /// The slug and the name of `organization`, if it does not exist yet.
    pub new_organization: Option<(&'c str, &'c str)>,
    /// Of a new user. A session knows its own.
    pub provider: Option<&'c str>,
    pub scopes: &'c [Label],
    pub resources: &'c [Label],
    /// Of the page. Default: the user's.
    pub language: Option<&'c str>,
    /// Otherwise a redirect is a denial.
    pub may_redirect: bool,
}

#[derive(Clone)]
pub enum Who<'w> {
    Session(&'w Session),
    Principal(Principal, Option<Assurance>),
    New(HookUser),
}

/// The protocol of a sign-in or a token, or the way in which a user registers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = HookFlow)]
pub enum Flow {
    Oidc,
    Device,
    Saml,
    ForwardAuth,
    Ldap,
    SelfRegistration,
    Provider,
    OrganizationSignUp,
    OrganizationInvitation,
    OrganizationScim,
}

/// The body that a hook receives. It is signed as Standard Webhooks specifies.
#[derive(Debug, Serialize, ToSchema)]
pub struct HookRequest {
    /// `hook.registration`, `hook.sign_in` or `hook.token`.
    #[serde(rename = "type")]
    kind: String,
    /// When it was sent (RFC 3339).
    #[schema(format = DateTime)]
    timestamp: String,
    /// What the hook is asked about.
    pub(super) data: HookData,
}

/// What a hook is asked about.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct HookData {
    /// The account's ID.
    account: String,
    /// The client ID. A registration has one only if it began at an application.
    #[schema(required)]
    pub(super) application: Option<String>,
    /// The protocol, or the way of the registration.
    flow: Flow,
    /// At the token endpoint: the `grant_type`.
    #[schema(required)]
    grant: Option<&'static str>,
    /// `null` for a service account.
    #[schema(required)]
    user: Option<HookUser>,
    /// The ID of the service account that the token is for.
    #[schema(required)]
    service_account: Option<String>,
    /// The organization of the sign-in, or the one that registers the user or is being created.
    #[schema(required)]
    organization: Option<HookOrganization>,
    /// The requested scopes.
    scopes: Vec<String>,
    /// The APIs that the token is for.
    resources: Vec<String>,
    /// The assurance of the sign-in: `aal1`, `aal2` or `phr`.
    #[schema(required)]
    acr: Option<&'static str>,
    /// The ID of the identity provider at which the user has signed in.
    #[schema(required)]
    provider: Option<String>,
    /// The IP address of the browser or the client.
    #[schema(required)]
    address: Option<String>,
    /// The language of the page, or else that of the user.
    #[schema(required)]
    language: Option<String>,
    /// Whether an administrator is testing the hook.
    pub(super) test: bool,
}

/// The user of a sign-in, or what is known about a new one.
#[derive(Clone, Debug, Default, Serialize, ToSchema)]
pub struct HookUser {
    /// `null` for a user who does not exist yet.
    #[schema(required)]
    pub(super) id: Option<String>,
    /// The username.
    #[schema(required)]
    pub(super) name: Option<String>,
    /// The email address.
    #[schema(required)]
    pub(super) email: Option<String>,
    /// Whether the address is known to be the user's.
    pub(super) email_verified: bool,
    /// The user's given name.
    #[schema(required)]
    pub(super) first_name: Option<String>,
    /// The user's family name.
    #[schema(required)]
    pub(super) last_name: Option<String>,
    /// The names of all groups, also through other groups. Empty after a sign-in at an organization's provider.
    pub(super) groups: Vec<String>,
    /// What administrators and directories have stored about the user.
    #[schema(value_type = Object)]
    pub(super) attributes: Map<String, Value>,
}

/// An organization, as a hook sees it.
#[derive(Debug, Serialize, ToSchema)]
struct HookOrganization {
    /// Its ID.
    id: String,
    /// Its slug.
    slug: String,
    /// Its name.
    name: String,
    /// Its attributes.
    #[schema(value_type = Object)]
    attributes: Map<String, Value>,
}

impl<'c> HookCase<'c> {
    pub const fn new(flow: Flow, client: Option<&'c ClientId>, who: Who<'c>) -> Self {
        Self {
            flow,
            grant: None,
            client,
            who,
            organization: None,
            new_organization: None,
            provider: None,
            scopes: &[],
            resources: &[],
            language: None,
            may_redirect: false,
        }
    }
}

impl HookUser {
    pub(super) fn with_email(email: &Email) -> Self {
        Self { email: Some(email.to_string()), ..Self::default() }
    }

    pub(super) fn with_names(name: Option<&UserName>, first: Option<&Label>, last: Option<&Label>) -> Self {
        Self {
            name: name.map(ToString::to_string),
            first_name: first.map(ToString::to_string),
            last_name: last.map(ToString::to_string),
            ..Self::default()
        }
    }

    /// Whoever runs an organization's provider can sign its users in, so `is_confined` hides the account's groups, as in claims.
    fn read(view: &View, account: AccountId, id: UserId, is_confined: bool) -> Result<Self, Rejection> {
        let found = user::find(view, account, id)?.ok_or(Rejection::Unauthenticated)?.value;

        let mut groups = Vec::new();
        if !is_confined {
            for group in nested::all_groups_of(view, account, &Principal::User(id))?.ids() {
                groups.extend(group::find(view, account, group)?.map(|row| row.value.name.to_string()));
            }
        }
        groups.sort();

        Ok(Self {
            id: Some(id.to_string()),
            email: found.email.as_ref().map(ToString::to_string),
            email_verified: found.email.is_some() && email::is_verified(view, account, &found)?,
            groups,
            attributes: parse_object(attributes::of(view, account, id)?.as_str())?,
            ..Self::with_names(found.name.as_ref(), found.first_name.as_ref(), found.last_name.as_ref())
        })
    }
}

impl HookOrganization {
    fn read(view: &View, account: AccountId, case: &HookCase<'_>) -> Result<Option<Self>, Rejection> {
        let Some(id) = case.organization else { return Ok(None) };
        if let Some((slug, name)) = case.new_organization {
            return Ok(Some(Self {
                id: id.to_string(),
                slug: slug.to_owned(),
                name: name.to_owned(),
                attributes: Map::new(),
            }));
        }

        let Some(found) = organization::find(view, account, id)?.map(|row| row.value) else {
            return Ok(None);
        };
        Ok(Some(Self {
            id: id.to_string(),
            slug: found.slug.to_string(),
            name: found.name.to_string(),
            attributes: parse_object(found.attributes.as_str())?,
        }))
    }
}

impl App {
    pub(super) fn build_hook_request(
        &self,
        view: &View,
        account: AccountId,
        point: Point,
        case: &HookCase<'_>,
        request: &Request,
    ) -> Result<HookRequest, Failure> {
        let list = |labels: &[Label]| labels.iter().map(ToString::to_string).collect();
        let mut data = HookData {
            account: account.to_string(),
            application: case.client.map(ToString::to_string),
            flow: case.flow,
            grant: case.grant,
            user: None,
            service_account: None,
            organization: HookOrganization::read(view, account, case)?,
            scopes: list(case.scopes),
            resources: list(case.resources),
            acr: None,
            provider: case.provider.map(str::to_owned),
            address: request.address.map(|address| address.to_string()),
            language: case.language.map(str::to_owned),
            test: false,
        };
        data.describe(view, account, &case.who)?;

        let timestamp = rfc3339(LogTime(self.ahead(view).date(self.now(view)).0));
        Ok(HookRequest { kind: format!("hook.{}", point.name()), timestamp, data })
    }
}

impl HookData {
    fn describe(&mut self, view: &View, account: AccountId, who: &Who<'_>) -> Result<(), Rejection> {
        let (principal, assurance, is_confined) = match who {
            Who::New(user) => {
                self.user = Some(user.clone());
                return Ok(());
            }
            Who::Principal(principal, assurance) => (*principal, *assurance, false),
            Who::Session(session) => {
                if let Some(via) = session.method.via() {
                    self.provider =
                        provider::find_by_uid(view, account, via.provider)?.map(|one| one.id.to_string());
                }
                let assurance = Assurance::of(&client_session::factors(view, account, session.id)?);
                (
                    session.principal,
                    Some(assurance),
                    access::confinement(view, account, session.id)?.is_some(),
                )
            }
        };

        let Principal::User(id) = principal else {
            self.service_account = Some(principal.id());
            return Ok(());
        };
        self.user = Some(HookUser::read(view, account, id, is_confined)?);
        self.acr = assurance.map(Assurance::name);
        if self.language.is_none() {
            self.language = language::of(view, account, id)?.map(|tag| tag.to_string());
        }
        Ok(())
    }
}

pub(super) fn parse_object(json: &str) -> Result<Map<String, Value>, Rejection> {
    serde_json::from_str(json).map_err(|_| Rejection::Damaged)
}
