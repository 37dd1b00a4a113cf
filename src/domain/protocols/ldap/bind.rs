//! Binds with a user's own password. They work only where that password alone would open a session.

use serde::{Deserialize, Serialize};

use crate::access_policy::Circumstances;
use crate::credential::Basis;
use crate::federation::{exclusive, identity, provider};
use crate::offboarding::uses::{self, Way};
use crate::openid::access;
use crate::openid::assurance::Assurance;
use crate::openid::client::ClientId;
use crate::session::{self, Proof};
use crate::user::{self, User};
use crate::{
    AccountId, Context, Origin, Principal, ProviderUid, Read, Rejection, Reply, Timestamp, UserId, settings,
};

/// A password that the node has verified for the user whom the DN names.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PasswordBind {
    pub client: ClientId,
    pub user: UserId,
    pub proof: Proof,
}

/// What a bind with a password depends on. The connection stays bound as long as this does not change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PasswordState {
    epoch: u64,
    set_at: Option<Timestamp>,
    is_exclusive: bool,
    /// For a user without a password here: the providers that may have verified it, with their epochs.
    providers: Vec<(ProviderUid, Option<u64>)>,
}

const AGENT: &str = "LDAP bind";

/// `None` if the user's password is not enough now: it has expired, or does not [hold](Basis) at this client.
pub fn password_state(
    rows: &dyn Read,
    account: AccountId,
    user: &User,
    client: &ClientId,
    now: Timestamp,
) -> Result<Option<PasswordState>, Rejection> {
    let set_at = user::find_password(rows, account, user.id)?.map(|row| row.value.set_at);
    let policy = settings::of(rows, account)?.passwords;
    if set_at.is_some_and(|at| policy.has_expired(at, now))
        || !Basis::of_bound_password(user.id, client).holds(rows, account, now)?
    {
        return Ok(None);
    }
    let mut providers = Vec::new();
    if set_at.is_none() {
        for one in identity::providers_for(rows, account, user.id)? {
            providers.push((one.uid, provider::state(rows, account, one.uid)?.map(|state| state.epoch)));
        }
    }
    let is_exclusive = exclusive::applies_to(rows, account, user.id)?;
    Ok(Some(PasswordState { epoch: user.epoch, set_at, is_exclusive, providers }))
}

/// The origin of the commands of a bind. It has no IP address, because `peer` is the application's, and all its visitors share
/// that. So a [lockout](crate::lockout) counts them as strangers.
pub fn origin(peer: &str) -> Origin {
    Origin { address: None, agent: Some(format!("{AGENT} from {peer}")) }
}

/// The IP address of the application, if this is the origin of a bind.
pub(crate) fn peer_of(origin: &Origin) -> Option<&str> {
    origin.agent.as_deref().filter(|_| is_bind(origin))?.rsplit(' ').next()
}

/// An HTTP client cannot pass for a bind by its `User-Agent`, because it has an IP address.
pub(crate) fn is_bind(origin: &Origin) -> bool {
    origin.address.is_none() && origin.agent.as_deref().is_some_and(|agent| agent.starts_with(AGENT))
}

/// Replies [`Reply::Done`], or what a sign-in would get instead of a session.
pub(super) fn decide(context: &mut Context<'_>, bind: &PasswordBind) -> Result<Reply, Rejection> {
    let principal = match session::admit_without_session(context, &bind.proof)? {
        Ok(principal) => principal,
        Err(reply) => return Ok(reply),
    };
    let circumstances = Circumstances::of_bind(Assurance::Password, context.at);
    // Only now, because a provider may just have changed the user's groups.
    let is_admitted = principal == Principal::User(bind.user)
        && super::of(context.rows, context.account, &bind.client)?.is_some()
        && access::admits_at(context.rows, context.account, &principal, &bind.client, circumstances)?;
    if !is_admitted {
        return Ok(Reply::SignInRefused { locked_until: None });
    }

    uses::note_sign_in(context, &principal, &bind.client, Way::Checked)?;
    Ok(Reply::Done)
}
