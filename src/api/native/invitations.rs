//! Invitations: people become users with a link that is mailed to them.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use utoipa::{IntoParams, ToSchema};

use super::openid::language_of;
use super::user_attributes::{self, UserAttributes};
use super::users::UserView;
use super::{Api, Call, Operation, PASSWORDS, end_dates, location, references, route};
use crate::access::Anonymous;
use crate::app::App;
use crate::app::links::NewPerson;
use crate::app::passwords::WantedPassword;
use crate::call::bad_id;
use crate::domain::hosted::{HostedPage, WayBack};
use crate::domain::mail::ItemId;
use crate::domain::mail::invitation::profile::{self, Profile};
use crate::domain::mail::invitation::{self, Invitation, MAX_AT_ONCE};
use crate::domain::mail::link::LinkCommand;
use crate::domain::{AccountId, Action, Label, Rejection, RoleName, UserName, user};
use crate::fields::{
    EmailText, LabelText, LanguageTag, PageSizeText, PasswordText, Rfc3339, RoleNameText, UserNameText,
};
use crate::handler::{Created, Issued, Json, Listed, NoContent, Query};
use crate::http::json::or_default;
use crate::http::problem::Problem;
use crate::names::given;
use crate::people::{addresses, must_be_free, must_be_new};
use crate::reply::{Page, PageQuery};
use crate::secret::Secret;
use crate::signed::{InvitationLister, WriteInvitations, Writer, account_id};

pub(super) fn operations() -> Vec<Operation> {
    let people = "Ann Lee <ann@example.com>, bob@example.com";
    let person = json!({"token": "from the link in the email", "name": "ann", "password": "KettleOnShelf9"});
    vec![
        route!(POST "/v1/accounts/{account}/invitations" => invite)
            .write("inviteUsers", "Invites users by email")
            .about(
                "At most 100 addresses. Each string in `emails` may hold several, as pasted from an email or a \
                 spreadsheet: with names, other columns and a header row. The link in the email is valid for 7 \
                 days, as long as you could give its roles, groups and attributes. A new invitation replaces earlier ones to \
                 the same address. An address gets at most 3 in 15 minutes, and 10 a day; `skipped` lists the \
                 addresses beyond that. An account can invite at most 1,000 people a day. If the cluster has no \
                 SMTP server, the response contains the links, which you pass on yourself. With only `iam:users:invite`, \
                 you can send `emails`, `language`, and `groups` that you manage. That requires an SMTP server, and \
                 replaces only your own invitations.",
            )
            .example(json!({"emails": [people], "roles": ["developer"]}))
            .refuses(&[409]),
        route!(GET "/v1/accounts/{account}/invitations" => list)
            .read("listInvitations", "Lists the pending invitations")
            .about("With only `iam:users:invite`, you get your own."),
        route!(DELETE "/v1/accounts/{account}/invitations/{invitation}" => withdraw, invitation)
            .write("withdrawInvitation", "Revokes an invitation: its link no longer works")
            .about("With only `iam:users:invite`, you can revoke your own."),
        route!(POST "/v1/accounts/{account}/invitations/accept" => accept, account)
            .write("acceptInvitation", "Accepts an invitation and creates its user")
            .about(
                "The user has the email address, roles, groups, attributes and end date of the invitation. If the invitation has a \
                 username that is still free, it replaces `name`. If the password violates the \
                 policy, the error `weak_password` lists the rules in `breaches`, and the link still works.",
            )
            .example(person)
            .refuses(&[409, 410]),
    ]
}

/// New invitations.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewInvitations {
    /// The email addresses: at most 100. A string may hold several, as pasted from an email or a spreadsheet.
    #[schema(min_length = 3, min_items = 1, max_items = 100)]
    emails: Vec<String>,
    /// The roles that are assigned when the invitation is accepted.
    #[serde(default, deserialize_with = "or_default")]
    roles: Vec<RoleNameText>,
    /// The IDs or names of the groups that the new users join: at most 50. You must be allowed to add members to them, also when
    /// the invitation is accepted.
    #[serde(default, deserialize_with = "or_default")]
    #[schema(min_items = 0, max_items = 50)]
    groups: Vec<String>,
    /// The language of the email, as a tag such as `de`: one of those of the hosted pages.
    language: Option<LanguageTag>,
    /// The username of the new user; only with a single address. It is not reserved: if it is taken by the time the invitation is
    /// accepted, the user is created without it.
    name: Option<UserNameText>,
    /// The attributes of each new user: a JSON object of at most 8 KiB. Requires `iam:roles:assign`, also when the invitation is
    /// accepted.
    #[schema(value_type = Option<Object>)]
    attributes: Option<Map<String, Value>>,
    /// The end date of each new user: RFC 3339, or a day such as `2036-03-31`, which means its last second in UTC. The link does
    /// not work after it. By default, it is that of the invitation that this one replaces.
    user_expires_at: Option<String>,
    /// The ID of the application that the email names, and to which the new user continues.
    application: Option<String>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = Invitation)]
struct InvitationView {
    /// The invitation's ID.
    id: String,
    /// The invited email address.
    email: EmailText,
    /// The roles that are assigned when the invitation is accepted.
    roles: Vec<RoleNameText>,
    /// The IDs of the groups that the new user joins.
    groups: Vec<String>,
    /// The username of the new user, if the invitation sets one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    name: Option<String>,
    /// The attributes of the new user, if the invitation sets any.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>, nullable = false)]
    attributes: Option<UserAttributes>,
    /// The inviter, as in the audit log. Missing for a self-registration.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    by: Option<String>,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
    /// When the link expires (RFC 3339).
    expires_at: Rfc3339,
    /// The end date of the new user (RFC 3339), if the invitation sets one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    user_expires_at: Option<Rfc3339>,
    /// The link to pass on, if no email is sent. Only the response that creates the invitation has it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    link: Option<String>,
}

impl InvitationView {
    fn new(app: &App, rows: &View, account: AccountId, invitation: &Invitation) -> Result<Self, Rejection> {
        let groups = invitation::groups_of(rows, account, invitation.id)?;
        let Profile { name, attributes } = profile::of(rows, account, invitation.id)?;
        Ok(Self {
            name: name.as_ref().map(ToString::to_string),
            attributes: (!attributes.is_empty()).then(|| UserAttributes::new(&attributes)).transpose()?,
            groups: groups.iter().map(ToString::to_string).collect(),
            id: invitation.id.to_string(),
            email: EmailText::new(&invitation.email),
            roles: invitation.roles.iter().map(RoleNameText::new).collect(),
            by: invitation.by.as_ref().map(ToString::to_string),
            created_at: Rfc3339::from(invitation.created_at),
            expires_at: Rfc3339::from(invitation::cap_expiry(
                rows,
                account,
                invitation.id,
                invitation.expires_at,
            )?),
            user_expires_at: end_dates::show(
                app,
                rows,
                invitation::end_date_of(rows, account, invitation.id)?,
            ),
            link: None,
        })
    }
}

#[derive(Serialize, ToSchema)]
struct SentInvitations {
    /// The invitations that were created.
    items: Vec<InvitationView>,
    /// The addresses that got no invitation; missing if there are none. Their earlier invitations stay valid.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    skipped: Vec<SkippedAddress>,
}

#[derive(Serialize, ToSchema)]
struct SkippedAddress {
    /// The invited email address.
    email: EmailText,
    /// `too_many_emails`: the address got 3 invitations in the last 15 minutes, or 10 in the last 24 hours.
    reason: &'static str,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct InvitationQuery {
    /// `expired` lists the invitations that expired in the last 30 days, and those whose inviter can no longer assign their roles.
    /// By default, the list has the invitations that can be accepted.
    #[param(inline)]
    status: Option<InvitationStatus>,
    /// The page size: 1 to 200, by default 50.
    #[param(value_type = Option<PageSizeText>)]
    limit: Option<String>,
    /// `next` from the previous page.
    cursor: Option<String>,
}

#[derive(Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
enum InvitationStatus {
    Expired,
}

async fn invite(
    by: Writer<WriteInvitations>,
    body: Json<'_, NewInvitations>,
) -> Result<Issued<SentInvitations>, Problem> {
    let body = body.parse()?;
    let rows = by.read_rows().await?;
    let emails = addresses(&rows, &body.emails)?;
    let roles = body.roles.iter().map(|role| RoleName::parse(role)).collect::<Result<_, _>>()?;
    let language = given(body.language.as_deref(), language_of)?;
    must_be_new(&rows, by.account(), &emails)?;
    let groups = references::initial_groups(&rows, by.account(), &body.groups)?;
    let name = given(body.name.as_deref(), UserName::parse)?;
    name.iter().try_for_each(|name| must_be_free(&rows, by.account(), name))?;
    let attributes = body.attributes.map(user_attributes::parse).transpose()?.unwrap_or_default();
    let end_date = body
        .user_expires_at
        .map(|text| end_dates::parse_field(&by.app, "user_expires_at", &text))
        .transpose()?;

    let profile = Profile { name, attributes };
    let action =
        Action::Link(LinkCommand::invite(emails.clone(), roles, groups, language, profile, end_date));
    let way_back = given(body.application.as_deref(), |id| WayBack::to_client(&rows, by.account(), id))?;
    let request = by.request.clone().on_page(HostedPage { language: None, way_back });
    let done = by.app.execute(&by.build_command(None, action)?, &request).await?;

    // The id of an invitation has the revision of the command that created it.
    let before = ItemId { revision: done.revision.saturating_sub(1), number: u16::MAX };
    let mut made = invitation::list(&done.view, by.account(), Some(before), MAX_AT_ONCE, done.at)?;
    made.retain(|invitation| invitation.id.revision == done.revision);
    let items = made.iter().map(|one| InvitationView::new(&by.app, &done.view, by.account(), one));
    let mut items = items.collect::<Result<Vec<_>, _>>()?;
    for (item, invitation) in items.iter_mut().zip(&made) {
        let shown = by.app.shown_link(&done.view, by.account(), invitation.id)?;
        item.link = shown.map(|link| link.address.expose().clone());
    }
    let skipped = emails.iter().filter(|email| made.iter().all(|invitation| invitation.email != **email));
    let skipped = skipped
        .map(|email| SkippedAddress { email: EmailText::new(email), reason: "too_many_emails" })
        .collect();
    Ok(Issued::new(done.revision, &SentInvitations { items, skipped }))
}

async fn list(
    by: InvitationLister,
    api: &Api,
    query: Query<'_, InvitationQuery>,
) -> Result<Listed<InvitationView>, Problem> {
    let InvitationLister { signed, inviter } = by;
    let InvitationQuery { status, limit, cursor } = query.parse()?;
    let page = PageQuery { limit, cursor };
    let limit = page.limit()?;
    let after = page.after()?;
    let now = api.app.now(&signed.rows);

    // A page can skip any number of invitations that have the other status.
    let (rows, account) = (signed.rows.clone(), signed.caller.account());
    let are_expired = matches!(status, Some(InvitationStatus::Expired));
    let list = move || invitation::list_by(&rows, account, (inviter, are_expired), after, limit + 1, now);
    let found = api.app.scans.run(account, list).await??;

    let views = found.iter().map(|one| InvitationView::new(&api.app, &signed.rows, account, one));
    let page = Page::new(views.collect::<Result<Vec<_>, _>>()?, limit, |one| one.id.clone(), |one| one);
    Ok(Listed::new(signed.rows.revision(), &page))
}

async fn withdraw(by: Writer<WriteInvitations>, invitation: &str) -> Result<NoContent, Problem> {
    let invitation = invitation.parse::<ItemId>().map_err(|_| bad_id())?;
    let action = Action::Link(LinkCommand::Uninvite { invitation });
    Ok(NoContent(by.execute(action).await?.revision))
}

/// Accepts an invitation.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Invitee {
    /// The parameter `t` of the link in the email.
    #[schema(value_type = String)]
    token: Secret<String>,
    /// The username: 1 to 128 ASCII letters, digits and `_ - . @ + : |`, unique in the account, ignoring case.
    name: Option<UserNameText>,
    /// The user's first name: at most 200 characters.
    first_name: Option<LabelText>,
    /// The user's last name: at most 200 characters.
    last_name: Option<LabelText>,
    /// The user's password, which must satisfy the password policy.
    password: PasswordText,
}

async fn accept(
    _: Anonymous,
    api: &Api,
    call: &Call,
    account: &str,
    body: Json<'_, Invitee>,
) -> Result<Created<UserView>, Problem> {
    let body = body.parse()?;
    let person = NewPerson {
        name: given(body.name.as_deref(), UserName::parse)?,
        first_name: given(body.first_name.as_deref(), Label::parse)?,
        last_name: given(body.last_name.as_deref(), Label::parse)?,
        password: WantedPassword::parse(body.password.into(), PASSWORDS)?,
    };
    let account = account_id(account)?;
    let request = call.request(account.as_str(), "")?;

    let (id, done) = api.app.accept_invitation(account, body.token.expose(), person, &request).await?;

    let stored = user::find(&done.view, account, id)?.ok_or_else(bad_id)?;
    let location = location(account, "users", &id);
    let body = UserView::new(&api.app, &done.view, account, &stored.value)?;
    Ok(Created::new(done.revision, stored.revision, &location, &body))
}
