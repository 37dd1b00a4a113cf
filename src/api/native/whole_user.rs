//! All data that an account has about one user, in the format of the single calls: for users who export their data.

use conclave_cluster::state::View;
use serde::Serialize;

use super::app_passwords::AppPasswordView;
use super::consents::ConsentView;
use super::devices::DeviceView;
use super::factors::FactorView;
use super::groups::GroupView;
use super::identities::IdentityView;
use super::sessions::SessionView;
use super::user_attributes::UserAttributes;
use super::users::UserView;
use crate::app::App;
use crate::domain::federation::identity;
use crate::domain::offboarding::uses;
use crate::domain::openid::consent;
use crate::domain::provisioning::{self, Progress};
use crate::domain::user::{self, User, attributes};
use crate::domain::{
    AccountId, Principal, Rejection, SessionId, Timestamp, UserId, factor, group, lockout, membership,
    session,
};
use crate::reply::time;

#[derive(Serialize)]
pub struct WholeUser {
    #[serde(flatten)]
    user: UserView,
    #[serde(skip_serializing_if = "Option::is_none")]
    last_sign_in_at: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    password_set_at: Option<String>,
    attributes: UserAttributes,
    roles: Vec<String>,
    groups: Vec<GroupView>,
    factors: Vec<FactorView>,
    identities: Vec<IdentityView>,
    /// The app passwords, without their values.
    app_passwords: Vec<AppPasswordView>,
    devices: Vec<DeviceView>,
    sessions: Vec<SessionView>,
    /// The applications that the user has allowed access.
    consents: Vec<ConsentView>,
    /// The applications to which the user was sent by SCIM.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    provisioned_accounts: Vec<ProvisionedAccount>,
    /// The applications that the user's offboarding would list.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    used_applications: Vec<UsedApplication>,
}

#[derive(Serialize)]
struct UsedApplication {
    client: String,
    since: String,
}

#[derive(Serialize)]
struct ProvisionedAccount {
    client: String,
    user_name: String,
    remote_id: Option<String>,
    active: bool,
}

impl WholeUser {
    /// `current` is the session of the caller.
    pub fn new(
        app: &App,
        rows: &View,
        account: AccountId,
        of: &User,
        current: SessionId,
        now: Timestamp,
    ) -> Result<Self, Rejection> {
        let (id, principal) = (of.id, Principal::User(of.id));
        let mut groups = Vec::new();
        for one in group::groups_of(rows, account, &principal)? {
            if let Some(row) = group::find(rows, account, one)? {
                groups.push(GroupView::of_member(app, rows, account, &row.value, &principal)?);
            }
        }
        let factors = factor::list(rows, account, id)?;
        let sessions = session::list(rows, account, &principal, now)?;
        let consents = consent::connected(rows, account, id, now)?;
        Ok(Self {
            user: UserView::new(app, rows, account, of)?,
            last_sign_in_at: lockout::find(rows, account, id)?.last_success.map(time),
            password_set_at: user::find_password(rows, account, id)?.map(|row| time(row.value.set_at)),
            attributes: UserAttributes::new(&attributes::of(rows, account, id)?)?,
            roles: membership::roles_of(rows, account, &principal)?.into_iter().map(String::from).collect(),
            groups,
            factors: factors.iter().map(|factor| FactorView::new(rows, factor)).collect::<Result<_, _>>()?,
            identities: identity::of_user(rows, account, id)?.into_iter().map(IdentityView::from).collect(),
            app_passwords: AppPasswordView::all_of(rows, account, id, now)?,
            devices: factor::devices_of(rows, account, id, now)?.into_iter().map(DeviceView::from).collect(),
            sessions: sessions.iter().map(|session| SessionView::new(session, current)).collect(),
            consents: consents.iter().map(|(client, consent)| ConsentView::new(client, consent)).collect(),
            provisioned_accounts: ProvisionedAccount::all_of(rows, account, id)?,
            used_applications: UsedApplication::all_of(rows, account, id)?,
        })
    }
}

impl UsedApplication {
    fn all_of(rows: &View, account: AccountId, user: UserId) -> Result<Vec<Self>, Rejection> {
        let found = uses::list(rows, account, user)?.into_iter();
        Ok(found.map(|(client, used)| Self { client: client.into(), since: time(used.first_at) }).collect())
    }
}

impl ProvisionedAccount {
    fn all_of(rows: &View, account: AccountId, user: UserId) -> Result<Vec<Self>, Rejection> {
        let links = provisioning::links_of_user(rows, account, user)?.into_iter();
        let sent = links.filter(|(_, link)| link.progress != Progress::Unsent);
        let accounts = sent.map(|(client, link)| Self {
            client: client.into(),
            active: link.may_be_active(),
            user_name: link.user_name,
            remote_id: link.remote_id,
        });
        Ok(accounts.collect())
    }
}
