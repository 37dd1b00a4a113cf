//! Shows the claims that a client would get for a user, by the code that issues tokens. Nothing is signed or stored.

use conclave_cluster::state::View;
use serde_json::{Map, Value, json};
use uuid::Uuid;

use super::access::userinfo_of;
use super::api_scope;
use super::clients::KnownClient;
use super::lists::json_bytes;
use super::mapped::Subject;
use super::request::{Granted, OAuthError};
use super::token::{ACCESS_LIFETIME, TokenInput, id_claims};
use crate::app::hooks::MAX_VALUES_BYTES;
use crate::app::permit::{ReadClients, ReadUsers};
use crate::app::{App, Failure, Permit, status_lists};
use crate::domain::openid::claimed::ClaimedGrants;
use crate::domain::openid::client::Client;
use crate::domain::openid::prefix::Prefixes;
use crate::domain::openid::session::ClientSession;
use crate::domain::session::{Grant, Method, Refresh, Session, TokenProfile};
use crate::domain::status_list::{self, Issuer, StatusEntry};
use crate::domain::{AccountId, Principal, Rejection, SessionId, StatusListId, Timestamp, UserId};

/// The parts of an authorization request that decide about claims.
#[derive(Clone, Copy, Debug)]
pub struct PreviewRequest<'r> {
    pub user: UserId,
    pub scope: Option<&'r str>,
    pub resource: Option<&'r str>,
    /// In place of what `token` hooks would supply.
    pub hook_values: &'r Map<String, Value>,
}

/// The claims after a sign-in with a password.
#[derive(Clone, Debug)]
pub struct Preview {
    /// `None` without the scope `openid`, like `userinfo`.
    pub id_token: Option<Value>,
    pub access_token: Value,
    pub userinfo: Option<Value>,
    /// The sorted names of the claims that are too large for a token.
    pub omitted: Vec<String>,
}

impl App {
    /// Previews the tokens of a client. Its access rule is not applied.
    ///
    /// # Errors
    /// [`Rejection::Invalid`] with the field for which an authorization request would fail.
    pub fn preview_tokens(
        &self,
        (permit, _): (&Permit<ReadClients>, &Permit<ReadUsers>),
        client: Client,
        request: PreviewRequest<'_>,
    ) -> Result<Preview, Failure> {
        if json_bytes(request.hook_values) > MAX_VALUES_BYTES {
            return Err(Rejection::invalid("hook_values", "must have at most 2 KiB as JSON").into());
        }

        let (view, account) = (permit.rows(), permit.account());
        let client = KnownClient {
            name: client.id.to_string(),
            row: client,
            prefixes: Prefixes::default(),
            secret: None,
            assertion: None,
            workload: None,
            allows_any_loopback_port: false,
            is_at_realm: false,
        };
        let resources: Vec<String> = request.resource.map(str::to_owned).into_iter().collect();
        let granted = self.granted(view, account, &client, request.scope, &resources)?.map_err(invalid)?;
        let now = self.now(view);
        let (session, own) = imagined_session(view, account, &client, request.user, granted, now)?;
        let given = TokenInput {
            client: &client,
            session: &session,
            nonce: None,
            refresh: None,
            key: None,
            narrower: None,
            scopes_omitted: false,
            moved_to: None,
            sample_values: Some(request.hook_values),
        };
        let is_api_session = api_scope::is_granted(view, account, &client, &own.scopes)?;
        let mut draft = self.draft_tokens(view, account, &given, &own, is_api_session, now)?;
        if status_list::is_enabled(view, account)? {
            let entry = StatusEntry { list: StatusListId::new(Uuid::nil()), index: 0 };
            draft.access.status = Some(status_lists::claim(view, account, Issuer::OpenId, entry)?);
        }
        let (id_token, userinfo) = if draft.has_id_token {
            let subject =
                Subject::new(view, account, &session.principal, None).with_sample_values(given.sample_values);
            let id_token = id_claims(view, account, &given, &own, &mut draft, "")?;
            (Some(id_token), Some(userinfo_of(subject, &client, None, &draft.access)?))
        } else {
            (None, None)
        };
        let (access_token, mut omitted) = (json!(draft.access), draft.omitted);
        for token in [id_token.as_ref(), access_token.as_object()].into_iter().flatten() {
            omitted.extend(omitted_lists(token));
        }
        omitted.sort_unstable();
        omitted.dedup();
        Ok(Preview { id_token: id_token.map(Value::Object), access_token, userinfo, omitted })
    }
}

fn imagined_session(
    view: &View,
    account: AccountId,
    client: &KnownClient,
    user: UserId,
    Granted { scopes, resources }: Granted,
    now: Timestamp,
) -> Result<(Session, ClientSession), Rejection> {
    let principal = Principal::User(user);
    let standing = principal.standing(view, account).map_err(|rejection| {
        let is_inactive = matches!(rejection, Rejection::NotFound(_));
        if is_inactive { Rejection::invalid("user", "only an active user gets tokens") } else { rejection }
    })?;
    let access = client.row.access.unwrap_or(ACCESS_LIFETIME);
    let session = Session {
        id: SessionId::new(Uuid::nil()),
        principal,
        opened_at: now,
        expires_at: now.plus(access),
        epoch: standing.epoch,
        method: Method::Password,
        refresh: Refresh::None,
        ended_at: None,
        used_at: now,
        grant: Grant { profile: TokenProfile::OpenId, ..Grant::native(access) },
    };
    let own = ClientSession {
        client: client.row.id.clone(),
        parent: None,
        scopes,
        resources,
        authenticated_at: now,
        void_until: Timestamp(0),
        key: None,
        is_delegated: false,
        claimed: ClaimedGrants::default(),
    };
    Ok((session, own))
}

fn omitted_lists(token: &Map<String, Value>) -> Vec<String> {
    let is_omitted = |list: &&str| token.contains_key(&format!("{list}_omitted"));
    ["roles", "groups"].into_iter().filter(is_omitted).map(str::to_owned).collect()
}

fn invalid(OAuthError(code, description): OAuthError) -> Rejection {
    let field = if code == "invalid_target" { "resource" } else { "scope" };
    Rejection::invalid(field, description.trim_end_matches('.'))
}
