//! Shows who has set the credentials of a principal, and lets a person confirm them.
//!
//! Whoever confirms them vouches that only their owner has them, and replaces their authors, together with the authors of that
//! person's own credentials. So they outlast every promotion that each of these could grant, whoever grants it.

use super::machine::{LinkedClients, MachineCredential};
use super::origin::{self, AuthorSet, Authors};
use crate::authority::{Me, permission};
use crate::factor::unconfirmed;
use crate::openid::client::ClientId;
use crate::{AccountId, Context, Principal, Read, Rejection, Reply, ServiceId, Timestamp, effective};

/// A credential that somebody without `*` may know.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Authorship {
    /// `None` for the credentials of a user, which have their authors in common.
    pub credential: Option<MachineCredential>,
    pub client: Option<ClientId>,
    pub authors: AuthorSet,
    /// Whether the principal has administrative rights, and an author is unknown or could not set the credential today.
    pub is_at_risk: bool,
}

pub fn list(
    rows: &dyn Read,
    account: AccountId,
    principal: Principal,
    now: Timestamp,
) -> Result<Vec<Authorship>, Rejection> {
    let mut found = match principal {
        Principal::User(user) => {
            let authors = origin::authors_of(rows, account, user)?.as_ref().map(Authors::to_set);
            Vec::from_iter(authors.map(|authors| Authorship {
                credential: None,
                client: None,
                authors,
                is_at_risk: false,
            }))
        }
        Principal::Service(service) => list_of_service(rows, account, service, now)?,
        Principal::Subject(_) => Vec::new(),
    };

    if !found.is_empty() && effective::has_administrative_rights(rows, account, &principal)? {
        for one in &mut found {
            one.is_at_risk = !one.authors.outrank(rows, account, principal)?;
        }
    }
    Ok(found)
}

/// Requires what setting the credentials does. An author may be the one who is signed in as their owner.
pub(super) fn may_confirm(me: &Me<'_>, principal: &Principal) -> Result<(), Rejection> {
    let is_service = matches!(principal, Principal::Service(_));
    me.need(if is_service { permission::WRITE_SERVICES } else { permission::WRITE_USERS })?;

    if !matches!(me.principal(), Principal::User(_)) || !me.uses_own_rights() {
        return Err(Rejection::Forbidden("a user in person".to_owned()));
    }
    if me.principal() == principal {
        return Err(Rejection::Forbidden("another administrator".to_owned()));
    }
    me.outrank(principal)
}

pub(super) fn confirm(context: &mut Context<'_>, principal: Principal) -> Result<Reply, Rejection> {
    if !principal.exists(context.rows, context.account)? {
        return Err(Rejection::NotFound(principal.noun()));
    }

    match principal {
        Principal::User(user) => {
            origin::confirm(context, user)?;
            unconfirmed::confirm(context, user)?;
        }
        Principal::Service(service) => {
            let by = origin::of_caller(context)?;
            let confirmers = origin::trusted::list_confirmers(context)?;
            for machine in LinkedClients::read(context.rows, context.account)?.machines_of(service) {
                machine.replace_authors(context, &by)?;
                machine.retain_key_authors(context, &confirmers)?;
            }
        }
        Principal::Subject(_) => {}
    }
    Ok(Reply::Done)
}

fn list_of_service(
    rows: &dyn Read,
    account: AccountId,
    service: ServiceId,
    now: Timestamp,
) -> Result<Vec<Authorship>, Rejection> {
    let mut found = Vec::new();
    for machine in LinkedClients::read(rows, account)?.machines_of(service) {
        for (credential, authors) in machine.read_authors(rows, account, now)?.by_credential {
            if !authors.is_empty() {
                let client = machine.client().cloned();
                found.push(Authorship { credential: Some(credential), client, authors, is_at_risk: false });
            }
        }
    }
    Ok(found)
}
