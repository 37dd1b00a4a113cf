//! Which applications a user may use, and why.

use conclave_cluster::state::View;
use serde::Serialize;
use utoipa::ToSchema;

use super::access_policies::trial::{AccessPolicyResult, TrialQuery};
use super::clients::resolve_client;
use super::{Api, Operation, find_user, route};
use crate::app::permit::ReadClients;
use crate::app::{App, Caller};
use crate::body::BodyLimit;
use crate::call::{Call, bad_id};
use crate::domain::authority::permission;
use crate::domain::openid::access::{self, Match};
use crate::domain::openid::assurance::Assurance;
use crate::domain::openid::client::{self, Client};
use crate::domain::openid::launcher::{self, Tile};
use crate::domain::user::{self, UserStatus};
use crate::domain::{Principal, group};
use crate::fields::LabelText;
use crate::handler::{Listed, Query, Shown};
use crate::http::problem::Problem;
use crate::signed::{Reader, ReaderOf};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/clients/{client}/access" => test, client)
            .body_limit(BodyLimit::WITH_METADATA)
            .read("getClientAccess", "Tests whether a user may use an application")
            .about(
                "With only `user`, it applies the client's own access rule. With any other parameter, it tests a whole \
                 sign-in: the rules and access policies of the client and its default APIs. That also requires \
                 `iam:settings:read`, and the permission to read the user or service account.",
            ),
        route!(GET "/v1/accounts/{account}/users/{user}/applications" => list)
            .read("listUserApplications", "Lists the applications in a user's launcher")
            .about(
                "The enabled clients that admit the user, are not hidden, and have a `home_page`, a SAML start URL \
                 or a forward auth origin. They are ordered by name.",
            ),
    ]
}

/// Whether a user may use an application.
#[derive(Serialize, ToSchema)]
#[schema(as = ClientAccessDecision)]
pub struct Decision {
    /// Whether the user is admitted. Without `policies`, the sign-in must also satisfy the rule's `assurance` and the access
    /// policies.
    pub allowed: bool,
    /// The reason, as a sentence for people. Its wording may change.
    pub reason: String,
    /// The result of each access policy, ordered by name. Absent if only the access rule was tested.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub policies: Option<Vec<AccessPolicyResult>>,
}

/// An application in a user's launcher.
#[derive(Serialize, ToSchema)]
#[schema(as = UserApplication)]
struct TileView {
    /// The client ID.
    id: String,
    /// The name that users see.
    name: String,
    /// The URL that opens it.
    url: String,
    /// The text below its name.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    description: Option<LabelText>,
}

impl From<Tile> for TileView {
    fn from(tile: Tile) -> Self {
        Self {
            id: tile.client.into(),
            name: tile.name.to_string(),
            url: tile.url.to_string(),
            description: tile.description.map(LabelText::new),
        }
    }
}

impl Decision {
    /// Decides for the user whom `login` names; 404 if there is none. The reason names a group only for a caller who may read
    /// groups.
    pub fn new(
        app: &App,
        rows: &View,
        caller: &Caller,
        client: &Client,
        login: &str,
    ) -> Result<Self, Problem> {
        let account = caller.account();
        let found = user::find(rows, account, find_user(rows, caller, login)?)?;
        let user = found.filter(|row| row.value.status != UserStatus::Deleted).ok_or_else(bad_id)?.value;
        app.check_end_date(&app.cluster.view(), account, &Principal::User(user.id))?;

        let denied = |reason: &str| Ok(Self { allowed: false, reason: reason.to_owned(), policies: None });
        if !client.is_enabled {
            return denied("The application is disabled.");
        }
        if !user.is_active() {
            return denied("The user is disabled.");
        }
        let Some(rule) = access::of(rows, account, &client.id)? else {
            return Ok(Self {
                allowed: true,
                reason: "The application has no access rule.".to_owned(),
                policies: None,
            });
        };
        let why = match rule.admits(rows, account, &Principal::User(user.id))? {
            None => return denied("The user matches no group, role or user of the access rule."),
            Some(Match::Everyone) => "The access rule allows all users".to_owned(),
            Some(Match::User(_)) => "The access rule names the user".to_owned(),
            Some(Match::Role(role)) => format!("The user has the role {role}"),
            Some(Match::Group(id)) => {
                let may_read = caller.holds(rows, permission::READ_GROUPS)?;
                let name = group::find(rows, account, id)?.filter(|_| may_read).map(|row| row.value.name);
                format!("The user is in the group {}", name.map_or_else(|| id.to_string(), String::from))
            }
        };
        let factor = match rule.assurance {
            Assurance::Password => "",
            Assurance::TwoFactors => " The sign-in requires MFA.",
            Assurance::Passkey => " The sign-in requires a passkey.",
        };
        Ok(Self { allowed: true, reason: format!("{why}.{factor}"), policies: None })
    }
}

async fn test(
    by: Reader<ReadClients>,
    api: &Api,
    call: &Call,
    client: &str,
    query: Query<'_, TrialQuery>,
) -> Result<Shown<Decision>, Problem> {
    let Reader { signed, permit } = &by;
    let query = query.parse()?;
    let id = resolve_client(&api.app, permit.rows(), permit.account(), client)?;
    let client = client::find(permit.rows(), permit.account(), &id)?.ok_or_else(bad_id)?.value;
    let decision = if query.describes_sign_in() {
        query.resolve(signed)?.decide(&api.app, call, permit.rows(), &signed.caller, Some(&client))?
    } else {
        Decision::new(&api.app, permit.rows(), &signed.caller, &client, query.login())?
    };
    Ok(Shown::new(signed.rows.revision(), &decision))
}

async fn list(by: ReaderOf<ReadClients>) -> Result<Listed<TileView>, Problem> {
    let ReaderOf { signed, about, permit } = &by;
    let Principal::User(user) = about else { return Err(bad_id()) };
    let items =
        launcher::tiles(permit.rows(), permit.account(), *user)?.into_iter().map(TileView::from).collect();
    Ok(Listed::whole(signed.rows.revision(), items))
}
