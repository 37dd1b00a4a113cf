//! Gives the session of an application its organization.

use serde::{Deserialize, Serialize};

use super::access::{self, Mode};
use crate::openid::OpenIdCommand;
use crate::openid::expiry::{self, Expires};
use crate::openid::logout::{self, Scope, TargetKey};
use crate::openid::session::Redemption;
use crate::rows::tables;
use crate::saml::{self, SamlCommand};
use crate::{
    AccountId, Action, Context, GroupId, Read, Rejection, Reply, SessionId, Timestamp, UserId, apply, purge,
    session,
};

/// The command that opens the session. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Opening {
    Code(Redemption),
    Saml(saml::session::SignIn),
}

/// The organizations for which a browser has signed in to an application, which may keep its own session long after ours.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct TargetOrganizations {
    pub(crate) last: Option<GroupId>,
    /// The latest first.
    pub(crate) all: Vec<GroupId>,
    pub(crate) expires_at: Timestamp,
}

const MAX_REMEMBERED: usize = 100;

impl Opening {
    /// The action that opens the session, for the organization or without one.
    pub fn into_action(self, organization: Option<GroupId>) -> Action {
        match (self, organization) {
            (opening, Some(organization)) => {
                let opening = Box::new(opening);
                Action::Organization(super::OrganizationCommand::SignIn { organization, opening })
            }
            (Self::Code(code), None) => Action::OpenId(OpenIdCommand::RedeemCode(code)),
            (Self::Saml(sign_in), None) => Action::Saml(SamlCommand::SignIn(sign_in)),
        }
    }
}

impl Expires for TargetOrganizations {
    fn expires_at(&self) -> Timestamp {
        self.expires_at
    }
}

/// The rules for a new session read its organization from the rows, so that is stored first.
pub(super) fn open(
    context: &mut Context<'_>,
    organization: GroupId,
    opening: &Opening,
) -> Result<Reply, Rejection> {
    let (id, client) = match opening {
        Opening::Code(code) => (code.session, &code.client),
        Opening::Saml(sign_in) => (sign_in.index.session, &sign_in.client),
    };

    // The second redemption of a code finds its session, and must reach the check for reuse.
    if session::find(context.rows, context.account, id)?.is_none() {
        if access::of_client(context.rows, context.account, client)?.mode == Mode::Off {
            return Err(Rejection::BadCredentials);
        }
        tables::SESSION_ORGANIZATION.put(
            context.rows,
            context.account,
            id.uuid().as_bytes(),
            &organization,
        )?;
    }
    apply::perform(context, &opening.clone().into_action(None))
}

/// Call this for the session of an exchanged token.
pub(crate) fn hand_down(context: &mut Context<'_>, from: SessionId, to: SessionId) -> Result<(), Rejection> {
    let organization = access::of_session(context.rows, context.account, from)?;
    tables::SESSION_ORGANIZATION.set(
        context.rows,
        context.account,
        to.uuid().as_bytes(),
        organization.as_ref(),
    )
}

/// Call this after the logout target of a new session is stored.
pub(crate) fn note_target(
    context: &mut Context<'_>,
    key: &TargetKey,
    session: SessionId,
) -> Result<(), Rejection> {
    let (rows, account, key) = (&*context.rows, context.account, key.bytes());
    let last = access::of_session(rows, account, session)?;
    let earlier = tables::TARGET_ORGANIZATIONS.get(rows, account, &key)?.map_or_default(|row| row.value.all);
    if last.is_none() && earlier.is_empty() {
        return Ok(());
    }

    let others = earlier.into_iter().filter(|one| Some(*one) != last);
    let all = last.into_iter().chain(others).take(MAX_REMEMBERED).collect();
    let expires_at =
        tables::LOGOUT_TARGET.get(rows, account, &key)?.ok_or(Rejection::Damaged)?.value.expires_at;
    expiry::put(context, &tables::TARGET_ORGANIZATIONS, &key, &TargetOrganizations { last, all, expires_at })
}

/// The organization of the last sign-in to a logout target.
pub(crate) fn of_target(
    rows: &dyn Read,
    account: AccountId,
    key: &TargetKey,
) -> Result<Option<GroupId>, Rejection> {
    Ok(tables::TARGET_ORGANIZATIONS.get(rows, account, &key.bytes())?.and_then(|row| row.value.last))
}

pub(crate) fn forget_target(context: &mut Context<'_>, key: &TargetKey) -> Result<(), Rejection> {
    expiry::delete(context, &tables::TARGET_ORGANIZATIONS, &key.bytes())
}

/// Queues a logout token for each sign-in of the user that was for this organization, also if a later one was for another.
pub(super) fn sign_out_applications(
    context: &mut Context<'_>,
    organization: GroupId,
    user: UserId,
) -> Result<(), Rejection> {
    let prefix = user.uuid().as_bytes();
    let page =
        tables::TARGET_ORGANIZATIONS.scan(context.rows, context.account, prefix, None, purge::page_size())?;

    for (key, _) in page.iter().filter(|(_, row)| row.value.all.contains(&organization)) {
        logout::notify(context, Scope::Revoked(TargetKey::from_bytes(key).ok_or(Rejection::Damaged)?))?;
    }
    Ok(())
}
