//! Sign-ins to SAML applications. Each opens an ordinary application session below the browser's, so access rules and every kind of
//! sign-out apply to it. This module adds what single logout needs.
//!
//! # Why all assertions for one browser name the same session
//! We do not learn which assertion an application has accepted: it rejects the one that the back button causes. And many keep their
//! session beyond `SessionNotOnOrAfter`. So the first sign-in opens a session that lasts as long as the browser's, and later assertions
//! repeat its index.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::application::{self, NameIdFormat};
use super::imported;
use crate::openid::client::{self, ClientId};
use crate::openid::redirect::RedirectUri;
use crate::openid::session::{self as client_session, Redemption};
use crate::openid::{email, legacy_id};
use crate::rows::tables;
use crate::session::{self, NewRefresh, Session, limits};
use crate::{
    AccountId, Context, Label, Lifetime, Principal, Read, Rejection, Reply, SessionId, Timestamp, user,
};

/// What an application was told about a session.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SamlSession {
    pub index: SessionIndex,
    pub client: ClientId,
    pub name_id: NameId,
    /// Whether the application has confirmed a logout.
    pub is_signed_out: bool,
}

/// The `SessionIndex` of an assertion. Audit logs show the IDs of sessions, so it has a random part too: it can end a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionIndex {
    pub session: SessionId,
    pub nonce: Uuid,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NameId {
    pub format: NameIdFormat,
    pub value: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignIn {
    pub index: SessionIndex,
    pub client: ClientId,
    pub browser: SessionId,
    pub acs_url: RedirectUri,
    /// For a client that requires consent.
    pub scopes: Vec<Label>,
}

impl SessionIndex {
    pub fn parse(text: &str) -> Option<Self> {
        let (session, nonce) = text.strip_prefix('_')?.split_at_checked(32)?;
        Some(Self { session: session.parse().ok()?, nonce: nonce.parse().ok()? })
    }
}

/// A valid XML ID: some applications expect one.
impl fmt::Display for SessionIndex {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "_{}{}", self.session.uuid().simple(), self.nonce.simple())
    }
}

impl NameId {
    /// How the client knows a user in this session. `None` if it needs an email address, and the user has none that may be passed on.
    pub fn of(
        rows: &dyn Read,
        account: AccountId,
        (client, format): (&ClientId, NameIdFormat),
        principal: &Principal,
        session: SessionId,
    ) -> Result<Option<Self>, Rejection> {
        let Principal::User(id) = principal else { return Err(Rejection::BadCredentials) };
        let user = user::existing(rows, account, *id)?;
        let is_claimed = email::is_claimed(rows, account, &user)?;
        let email = user.email.filter(|_| !is_claimed).map(String::from);
        let value = match format {
            NameIdFormat::Persistent => {
                let subject = legacy_id::subject(rows, account, client, principal)?;
                Some(imported::find(rows, account, client, *id)?.unwrap_or(subject))
            }
            NameIdFormat::Email => email,
            NameIdFormat::Unspecified => match user.name.map(String::from).or(email) {
                Some(login) if imported::may_send_login(rows, account, client, *id, &login)? => Some(login),
                Some(_) | None => Some(principal.id()),
            },
            NameIdFormat::Transient => Some(format!("_{}", session.uuid().simple())),
        };
        Ok(value.map(|value| Self { format, value }))
    }
}

/// The session with this index, live or not, and the browser session above it.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    index: SessionIndex,
) -> Result<Option<(SamlSession, SessionId)>, Rejection> {
    let Some(browser) = browser_of(rows, account, index.session)? else { return Ok(None) };
    let found = tables::SAML_SESSION.get(rows, account, &row_key(browser, index.session))?;
    Ok(found.filter(|row| row.value.index == index).map(|row| (row.value, browser)))
}

/// The session that the assertion for a committed sign-in names.
pub fn named_by(
    rows: &dyn Read,
    account: AccountId,
    sign_in: &SignIn,
) -> Result<Option<SamlSession>, Rejection> {
    if let Some((own, _)) = find(rows, account, sign_in.index)? {
        return Ok(Some(own));
    }
    Ok(newest(rows, account, sign_in.browser)?.remove(&sign_in.client).map(|(own, _)| own))
}

/// The newest session of a browser at each application, unless the application has confirmed a logout. Revoked sessions count, because
/// the application does not know of that.
pub fn participants(
    rows: &dyn Read,
    account: AccountId,
    browser: SessionId,
    now: Timestamp,
) -> Result<Vec<SamlSession>, Rejection> {
    let mut participants = Vec::new();
    for (own, session) in newest(rows, account, browser)?.into_values() {
        // A new client may have the ID of a deleted one, and must not learn about its users.
        let is_same_client = client::find(rows, account, &own.client)?
            .is_some_and(|row| row.value.created_at <= session.opened_at);
        if is_same_client && !own.is_signed_out && now < session.expires_at {
            participants.push(own);
        }
    }
    Ok(participants)
}

/// The complete key of the row that must be deleted with a session, if there is one.
pub(crate) fn stored_key(
    rows: &dyn Read,
    account: AccountId,
    id: SessionId,
) -> Result<Option<Vec<u8>>, Rejection> {
    let rest = browser_of(rows, account, id)?.map(|browser| row_key(browser, id));
    let rest = rest.filter(|rest| tables::SAML_SESSION.has(rows, account, rest));
    Ok(rest.map(|rest| tables::SAML_SESSION.key(account, &rest)))
}

pub(super) fn open(context: &mut Context<'_>, sign_in: &SignIn) -> Result<Reply, Rejection> {
    let SignIn { index, client, browser, acs_url, scopes } = sign_in;
    if session::find(context.rows, context.account, index.session)?.is_some() {
        return Err(Rejection::IdTaken);
    }
    let saml = application::of(context.rows, context.account, client)?;
    let saml = saml.filter(|saml| saml.entity_id.is_some() && saml.has_acs_url(acs_url.as_str()));
    let saml = saml.ok_or(Rejection::BadCredentials)?;
    let parent =
        session::find(context.rows, context.account, *browser)?.ok_or(Rejection::BadCredentials)?.value;
    let parent = Session { expires_at: limits::expiry_of(context.rows, context.account, &parent)?, ..parent };
    let is_repeated = may_repeat(context, (&parent, index.session), (client, saml.name_id))?;
    let remaining = Lifetime(parent.expires_at.0.saturating_sub(context.at.0));
    let redemption = Redemption {
        session: index.session,
        client: client.clone(),
        browser: *browser,
        redirect_uri: None,
        scopes: scopes.clone(),
        resources: Vec::new(),
        expires_at: context.at,
        key: None,
        refresh: NewRefresh::None,
        lifetime: if is_repeated { saml.session } else { remaining },
        access: saml.session,
    };
    let reply = client_session::redeem(context, &redemption)?;
    if is_repeated {
        return Ok(reply);
    }
    let name_id =
        NameId::of(context.rows, context.account, (client, saml.name_id), &parent.principal, index.session)?;
    let name_id = name_id.ok_or(Rejection::BadCredentials)?;
    save(
        context,
        *browser,
        &SamlSession { index: *index, client: client.clone(), name_id, is_signed_out: false },
    )?;
    Ok(reply)
}

pub(super) fn confirm_logout(context: &mut Context<'_>, index: SessionIndex) -> Result<Reply, Rejection> {
    let found = find(context.rows, context.account, index)?.filter(|(own, _)| !own.is_signed_out);
    let Some((own, browser)) = found else { return Ok(Reply::Changed(false)) };
    save(context, browser, &SamlSession { is_signed_out: true, ..own })?;
    Ok(Reply::Changed(true))
}

/// Whether the browser has a session at the client that another assertion can name: it is live, and its `NameID` is still right.
fn may_repeat(
    context: &Context<'_>,
    (browser, new): (&Session, SessionId),
    (client, format): (&ClientId, NameIdFormat),
) -> Result<bool, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let Some((own, session)) = newest(rows, account, browser.id)?.remove(client) else { return Ok(false) };
    let organization_of = |id| crate::organization::access::of_session(rows, account, id);
    if organization_of(session.id)? != organization_of(new)? {
        return Ok(false);
    }
    // Authenticating again extends the browser's session.
    if own.is_signed_out || session.expires_at < browser.expires_at {
        return Ok(false);
    }
    match session::live(rows, account, session.id, context.at) {
        Ok(_) => {
            Ok(NameId::of(rows, account, (client, format), &browser.principal, session.id)?
                == Some(own.name_id))
        }
        Err(Rejection::Unauthenticated) => Ok(false),
        Err(other) => Err(other),
    }
}

/// The newest session of a browser at each application, live or not.
fn newest(
    rows: &dyn Read,
    account: AccountId,
    browser: SessionId,
) -> Result<BTreeMap<ClientId, (SamlSession, Session)>, Rejection> {
    let mut by_age = Vec::new();
    for (_, row) in tables::SAML_SESSION.scan(rows, account, browser.uuid().as_bytes(), None, usize::MAX)? {
        if let Some(session) = session::find(rows, account, row.value.index.session)? {
            by_age.push((row.value, session.value));
        }
    }
    by_age.sort_by_key(|(_, session)| session.opened_at);
    Ok(by_age.into_iter().map(|(own, session)| (own.client.clone(), (own, session))).collect())
}

fn browser_of(rows: &dyn Read, account: AccountId, id: SessionId) -> Result<Option<SessionId>, Rejection> {
    Ok(client_session::find(rows, account, id)?.and_then(|own| own.parent))
}

fn save(context: &mut Context<'_>, browser: SessionId, own: &SamlSession) -> Result<(), Rejection> {
    tables::SAML_SESSION.put(context.rows, context.account, &row_key(browser, own.index.session), own)
}

fn row_key(browser: SessionId, id: SessionId) -> Vec<u8> {
    [*browser.uuid().as_bytes(), *id.uuid().as_bytes()].concat()
}
