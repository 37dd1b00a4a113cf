//! Decides whether policies withhold the administrative rights of a request. Reads and `apply` both ask here.
//!
//! The request then has the rights of a user without roles: its session goes on, and its user may still change their own data.
//!
//! Running imports, open invitations, provisioning and webhooks are not restricted: a policy applies only to the
//! request that starts them. Operators are subject to the policies of the account `default`, and not to those of the
//! tenant that they administer.

use core::net::IpAddr;

use super::{Authenticated, Case, Circumstances, Target, Unmet, index};
use crate::openid::assurance::Assurance;
use crate::{AccountId, Principal, Read, Rejection, SessionId, Timestamp, session};

/// The case of a request; `None`, after one lookup, if no policy covers administration.
pub fn find_case(
    rows: &dyn Read,
    account: AccountId,
    (who, id): (Principal, SessionId),
    address: Option<IpAddr>,
    now: Timestamp,
) -> Result<Option<Case<'static>>, Rejection> {
    if index::read_head(rows, account)?.administration == 0 {
        return Ok(None);
    }

    // For a service account only the address counts, and its API key may come without a session.
    let own = if matches!(who, Principal::User(_)) { session::find(rows, account, id)? } else { None };
    let circumstances = match own {
        Some(row) => Circumstances::of_session(rows, account, &row.value, address, now)?,
        None => Circumstances {
            assurance: Assurance::Password,
            address,
            authenticated: Authenticated::At(Timestamp(0)),
            now,
        },
    };
    Ok(Some(Case { who, target: Target::Administration, circumstances }))
}

/// The rejection for each use of an administrative right, if a policy withholds them.
pub fn find_denial(
    rows: &dyn Read,
    account: AccountId,
    case: &Case<'_>,
) -> Result<Option<Rejection>, Rejection> {
    let Some(violation) = case.find_violation(rows, account)? else { return Ok(None) };
    if violation.unmet == Unmet::Deny {
        return Ok(Some(Rejection::DeniedByPolicy(violation.policy)));
    }

    // One new sign-in must satisfy all policies, also those that hold now.
    let verdict = case.verdict(rows, account)?;
    Ok(Some(Rejection::StepUpByPolicy { assurance: verdict.assurance, max_age: verdict.max_age }))
}
