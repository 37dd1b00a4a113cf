//! A sign-in with a password that an LDAP server has accepted. Lockouts and second factors apply as after a password here. But the
//! session belongs to the provider: it ends with it, and has no rights of an operator.

use serde::{Deserialize, Serialize};

use super::{provider_of, subject_of};
use crate::credential::origin::non_operators;
use crate::federation::sign_in::detail_for;
use crate::federation::{Provider, Via, exclusive, identity, provider};
use crate::openid::OpenIdCommand;
use crate::rows::tables;
use crate::session::{First, Method, Proof};
use crate::user::{self, Password};
use crate::{Action, Context, PasswordHash, ProviderUid, Rejection, Reply, UserId};

/// A node has bound as the entry of this user.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LdapProof {
    pub provider: ProviderUid,
    pub user: UserId,
    /// The user's epoch at that time. A new password there raises it.
    pub epoch: u64,
    /// As in [`Proof::PasswordAndMore`](crate::session::Proof::PasswordAndMore).
    pub wants_more: bool,
}

impl LdapProof {
    /// The method of the session, if the proof still holds.
    pub(crate) fn check(&self, context: &Context<'_>) -> Result<Method, Rejection> {
        let method = method_of(context, self.user)?;
        let is_current = method.via().is_some_and(|via| via.provider == self.provider)
            && user::existing(context.rows, context.account, self.user)?.epoch == self.epoch;
        if is_current { Ok(method) } else { Err(Rejection::BadCredentials) }
    }
}

/// The method of a session through the user's LDAP provider, if the user may sign in there.
pub(crate) fn method_of(context: &Context<'_>, user: UserId) -> Result<Method, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let found = provider_of(rows, account, user)?.filter(|provider| provider.is_enabled);
    let at = found.ok_or(Rejection::BadCredentials)?;
    let subject = subject_of(rows, account, at.uid, user)?.ok_or(Rejection::BadCredentials)?;
    // The sweep of a disabled provider finds sessions by their identity.
    let has_identity = identity::owner(rows, account, at.uid, subject.as_str())? == Some(user);
    if !has_identity || !exclusive::allows(rows, account, user, &at)? {
        return Err(Rejection::BadCredentials);
    }
    let epoch = provider::state(rows, account, at.uid)?.ok_or(Rejection::Damaged)?.epoch;
    Ok(Method::Provider(Via { provider: at.uid, identity: identity::id_of(at.uid, subject.as_str()), epoch }))
}

/// The detail of the audit record of a new session, if an LDAP server has accepted the password. It names the provider.
pub(crate) fn detail(context: &Context<'_>, action: &Action) -> Result<Option<String>, Rejection> {
    let (Action::OpenSession(new) | Action::OpenId(OpenIdCommand::SignInBrowser { new, .. })) = action else {
        return Ok(None);
    };
    let (user, second) = match &new.proof {
        Proof::Ldap(proof) => (proof.user, None),
        Proof::Factors(shown) if shown.first == First::Ldap => (shown.user, Some(&new.proof)),
        Proof::NewFactor(factor) if factor.first == First::Ldap => (factor.user, Some(&new.proof)),
        Proof::Factors(_)
        | Proof::NewFactor(_)
        | Proof::Password { .. }
        | Proof::PasswordAndMore { .. }
        | Proof::ApiKey { .. }
        | Proof::Passkey { .. }
        | Proof::MailCode { .. }
        | Proof::Link { .. }
        | Proof::OwnPage { .. }
        | Proof::Provider(_) => return Ok(None),
    };
    Ok(provider_of(context.rows, context.account, user)?.map(|at| detail_for(&at.id, second)))
}

/// Makes the password the user's own. It is not new to its user, so no session ends and no email is sent.
pub(super) fn migrate(
    context: &mut Context<'_>,
    provider: &Provider,
    proof: &LdapProof,
    hash: &PasswordHash,
) -> Result<Reply, Rejection> {
    proof.check(context)?;
    let (account, id) = (context.account, proof.user);
    // Whoever controls the provider must not get a password with the rights of an operator.
    let may_migrate = provider.ldap().is_some_and(|ldap| ldap.migrates_passwords)
        && user::find_password(context.rows, account, id)?.is_none()
        && crate::operator::rights(context.rows, account, &crate::Principal::User(id))?.is_none();
    if may_migrate {
        let password = Password { hash: hash.clone(), set_at: context.at, previous: Vec::new() };
        tables::PASSWORD.put(context.rows, account, id.uuid().as_bytes(), &password)?;
        crate::password_source::forget(context, id);
        non_operators::record_source(context, id)?;
    }
    Ok(Reply::Changed(may_migrate))
}
