//! Invitations to an organization. No response has a link, or says whether an address belongs to a user.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::callers::{OrganizationReader, OrganizationWriter};
use super::members::{UserOrganization, parse_roles};
use crate::Api;
use crate::call::bad_id;
use crate::domain::hosted::{HostedPage, WayBack};
use crate::domain::mail::ItemId;
use crate::domain::organization::invitations::{self, OrganizationInvitation};
use crate::domain::organization::members::Grant;
use crate::domain::organization::{self, Change, OrganizationCommand};
use crate::domain::{Action, Noun, Principal, Rejection};
use crate::fields::{EmailText, LanguageTag, Rfc3339, RoleNameText};
use crate::handler::{Issued, Json, Listed, NoContent, Query, Shown};
use crate::http::json::or_default;
use crate::http::problem::Problem;
use crate::names::given;
use crate::native::openid::language_of;
use crate::native::{Operation, route};
use crate::people::addresses;
use crate::reply::{Page, PageQuery};
use crate::secret::Secret;
use crate::signed::{Varied, Writer};

pub(super) fn operations() -> Vec<Operation> {
    let new = json!({"emails": ["maya@acme.example", "tomas@acme.example"], "roles": ["editor"]});
    vec![
        route!(POST "/v1/accounts/{account}/organizations/{organization}/invitations" => invite)
            .write("inviteOrganizationMembers", "Invites people to an organization by email")
            .about(
                "They may be users already. Only the email has the link, so this requires an SMTP server. The link is valid \
                 for 7 days, as long as you administer the organization. A new invitation replaces the organization's \
                 earlier one to the same address. An organization can invite at most 100 people a day.",
            )
            .example(new)
            .refuses(&[403, 409]),
        route!(GET "/v1/accounts/{account}/organizations/{organization}/invitations" => list)
            .read("listOrganizationInvitations", "Lists the pending invitations of an organization"),
        route!(DELETE "/v1/accounts/{account}/organizations/{organization}/invitations/{invitation}" => revoke, invitation)
            .write("revokeOrganizationInvitation", "Revokes an invitation to an organization")
            .refuses(&[403]),
        route!(POST "/v1/accounts/{account}/invitations/join" => join)
            .write("joinOrganization", "Accepts an invitation to an organization, as an existing user")
            .about("You must be the user with the invited address. Somebody without a user calls `POST /invitations/accept`.")
            .example(json!({"token": "from the link in the email"}))
            .refuses(&[403, 410]),
    ]
}

/// New invitations to an organization.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewOrganizationInvitations {
    /// The email addresses: at most 100. A string may hold several, as pasted from an email or a spreadsheet.
    #[schema(min_length = 3, min_items = 1, max_items = 100)]
    emails: Vec<String>,
    /// The roles of the new members, from the account's `organization_roles`.
    #[serde(default, deserialize_with = "or_default")]
    #[schema(required = false)]
    roles: Vec<RoleNameText>,
    /// Whether the new members administer the organization. Default: `false`.
    administrator: Option<bool>,
    /// The language of the email, as a tag such as `de`: one of those of the hosted pages.
    language: Option<LanguageTag>,
    /// The ID of the application that the email names, and to which the new member continues.
    application: Option<String>,
}

/// A pending invitation to an organization.
#[derive(Serialize, ToSchema)]
#[schema(as = OrganizationInvitation)]
struct InvitationView {
    /// The invitation's ID.
    id: String,
    /// The invited email address.
    email: EmailText,
    /// The roles of the new member.
    roles: Vec<RoleNameText>,
    /// Whether the new member administers the organization.
    administrator: bool,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
    /// When the link expires (RFC 3339).
    expires_at: Rfc3339,
}

#[derive(Serialize, ToSchema)]
struct SentOrganizationInvitations {
    /// The invitations that were created.
    items: Vec<InvitationView>,
}

/// Accepts an invitation to an organization.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct OrganizationInvitee {
    /// The parameter `t` of the link in the email.
    #[schema(value_type = String)]
    token: Secret<String>,
}

impl From<OrganizationInvitation> for InvitationView {
    fn from(invitation: OrganizationInvitation) -> Self {
        Self {
            id: invitation.id.to_string(),
            email: EmailText::new(&invitation.email),
            roles: invitation.grant.roles.iter().map(RoleNameText::new).collect(),
            administrator: invitation.grant.is_administrator,
            created_at: Rfc3339::from(invitation.created_at),
            expires_at: Rfc3339::from(invitation.expires_at),
        }
    }
}

async fn invite(
    by: OrganizationWriter,
    body: Json<'_, NewOrganizationInvitations>,
) -> Result<Issued<SentOrganizationInvitations>, Problem> {
    let body = body.parse()?;
    let emails = addresses(&by.rows, &body.emails)?;
    let grant =
        Grant { roles: parse_roles(&body.roles)?, is_administrator: body.administrator == Some(true) };
    let language = given(body.language.as_deref(), language_of)?;
    let way_back = given(body.application.as_deref(), |id| WayBack::to_client(&by.rows, by.account(), id))?;

    let command = by.build_command(None, Change::Invite { emails, grant, language }.to(by.id()))?;
    let request = by.request.clone().on_page(HostedPage { language: None, way_back });
    let done = by.app.execute(&command, &request).await?;

    // The ID of an invitation has the revision of the command that created it.
    let pending = invitations::list(&done.view, by.account(), by.id(), done.at)?;
    let items = pending.into_iter().filter(|one| one.id.revision == done.revision).map(Into::into).collect();
    Ok(Issued::new(done.revision, &SentOrganizationInvitations { items }))
}

async fn list(
    by: OrganizationReader,
    api: &Api,
    query: Query<'_, PageQuery>,
) -> Result<Listed<InvitationView>, Problem> {
    let query = query.parse()?;
    let after = query.after::<ItemId>()?;

    let mut found = invitations::list(by.rows(), by.account(), by.id(), api.app.now(by.rows()))?;
    found.retain(|one| after.is_none_or(|after| one.id > after));
    let page = Page::new(found, query.limit()?, |one| one.id.to_string(), InvitationView::from);
    Ok(Listed::new(by.revision(), &page))
}

async fn revoke(by: OrganizationWriter, invitation: &str) -> Result<NoContent, Problem> {
    let invitation = invitation.parse::<ItemId>().map_err(|_| Rejection::NotFound(Noun::Invitation))?;
    Ok(NoContent(by.change(Change::RevokeInvitation { invitation }).await?.revision))
}

async fn join(
    by: Writer<Varied>,
    body: Json<'_, OrganizationInvitee>,
) -> Result<Shown<UserOrganization>, Problem> {
    let body = body.parse()?;
    let Principal::User(user) = by.caller.principal() else {
        return Err(Rejection::Forbidden("a user".to_owned()).into());
    };

    let found =
        by.app.find_organization_invitation(&by.read_rows().await?, by.account(), body.token.expose())?;
    let OrganizationInvitation { id: invitation, organization: id, .. } =
        found.ok_or(Rejection::LinkExpired)?;

    let command = OrganizationCommand::AcceptInvitation { organization: id, invitation };
    let done = by.execute(Action::Organization(command)).await?;

    let stored = organization::find(&done.view, by.account(), id)?.ok_or_else(bad_id)?;
    Ok(Shown::new(
        done.revision,
        &UserOrganization::new(&by.app, &done.view, by.account(), &stored.value, user)?,
    ))
}
