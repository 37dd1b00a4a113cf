//! Subjects: plain names that hold roles and cannot sign in (the users of RODMENA `auth`).
//!
//! A subject exists as long as it has a role or a key, as in the original. Its id is derived from its name, so
//! it needs no index, and two nodes never generate two ids for one name.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::rows::tables;
use crate::{
    AccountId, Context, Noun, Principal, Read, Rejection, Reply, RoleName, SubjectId, Timestamp, UserName,
    live_keys, membership, role, settings, subject_key,
};

/// A named subject.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Subject {
    pub id: SubjectId,
    /// Case-sensitive.
    pub name: UserName,
    pub created_at: Timestamp,
}

/// The id of the subject with this name.
pub fn id_of(name: &UserName) -> SubjectId {
    let hash: [u8; 32] = Sha256::digest([b"subject\0", name.as_str().as_bytes()].concat()).into();
    let mut bytes = [0; 16];
    for (to, from) in bytes.iter_mut().zip(hash) {
        *to = from;
    }
    // Version 8: a custom format (RFC 9562 section 5.8).
    SubjectId::new(uuid::Builder::from_custom_bytes(bytes).into_uuid())
}

/// The subject with that id.
pub fn find(rows: &dyn Read, account: AccountId, id: SubjectId) -> Result<Option<Subject>, Rejection> {
    Ok(tables::SUBJECT.get(rows, account, id.uuid().as_bytes())?.map(|row| row.value))
}

/// Whether the account is strict and the subject has no valid key at `now`. Such a subject has no permissions.
pub fn is_barred(
    rows: &dyn Read,
    account: AccountId,
    id: SubjectId,
    now: Timestamp,
) -> Result<bool, Rejection> {
    Ok(settings::of(rows, account)?.strict_users && !subject_key::has_live(rows, account, id, now)?)
}

/// Gives a role to the subject with this name. Changes nothing if the subject has the role.
pub(crate) fn add_member(
    context: &mut Context<'_>,
    name: &UserName,
    role: &RoleName,
) -> Result<Reply, Rejection> {
    let id = id_of(name);
    if is_barred(context.rows, context.account, id, context.at)? {
        return Err(Rejection::NotKeyBacked);
    }
    if role::find(context.rows, context.account, role)?.is_none() {
        return Err(Rejection::NotFound(Noun::Role));
    }
    ensure(context, name)?;
    membership::add(context, &Principal::Subject(id), role).map(Reply::Changed)
}

/// Removes a role from the subject with this name, if it has the role.
pub(crate) fn remove_member(
    context: &mut Context<'_>,
    name: &UserName,
    role: &RoleName,
) -> Result<Reply, Rejection> {
    let principal = Principal::Subject(id_of(name));
    if !membership::is_member(context.rows, context.account, &principal, role) {
        return Ok(Reply::Changed(false));
    }
    membership::remove(context, &principal, role)?;
    Ok(Reply::Changed(true))
}

/// Creates the subject if it does not exist, and returns its id.
pub(crate) fn ensure(context: &mut Context<'_>, name: &UserName) -> Result<SubjectId, Rejection> {
    let id = id_of(name);
    match find(context.rows, context.account, id)? {
        Some(subject) if subject.name == *name => {}
        // Two names with the same SHA-256. No such names are known.
        Some(_) => return Err(Rejection::IdTaken),
        None => {
            let subject = Subject { id, name: name.clone(), created_at: context.at };
            tables::SUBJECT.put(context.rows, context.account, id.uuid().as_bytes(), &subject)?;
        }
    }
    Ok(id)
}

/// Deletes a subject that has neither roles nor keys.
pub(crate) fn tidy(context: &mut Context<'_>, id: SubjectId) -> Result<(), Rejection> {
    let has_role = membership::has_any(context.rows, context.account, &Principal::Subject(id))?;
    if !has_role && !subject_key::has_any(context.rows, context.account, id)? {
        tables::SUBJECT.delete(context.rows, context.account, id.uuid().as_bytes());
        live_keys::forget(context, id.uuid())?;
    }
    Ok(())
}
