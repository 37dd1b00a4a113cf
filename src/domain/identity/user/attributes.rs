//! Attributes of users: values that only administrators write, that applications get as claims, and that conditions read.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use serde::{Deserialize, Serialize};

use crate::authority::{Me, permission};
use crate::ldap::posix::claims;
use crate::openid::keycloak::subject;
use crate::rows::tables;
use crate::{AccountId, Context, Read, Rejection, Reply, Stored, UserId, directory};

/// A JSON object as compact text with sorted keys. The node that received the request has parsed it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attributes(String);

/// The longest text, in bytes.
pub const MAX_BYTES: usize = 8 * 1024;

const EMPTY: &str = "{}";

impl Attributes {
    pub fn new(json: String) -> Result<Self, Rejection> {
        if json.len() > MAX_BYTES || !json.starts_with('{') {
            return Err(Rejection::invalid("attributes", "must be a JSON object of at most 8 KiB"));
        }
        Ok(Self(json))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    pub(crate) fn may_have(&self, key: &str) -> bool {
        // Without a parser, a nested key counts too, and so does any key that JSON would escape.
        key.contains(['"', '\\']) || self.0.contains(&format!("\"{key}\":"))
    }

    /// The keys of the object with their values, both as the JSON text has them.
    pub(crate) fn members(&self) -> Vec<(&str, &str)> {
        split_members(&self.0).collect()
    }

    /// The value of a key, as the JSON text has it.
    pub fn member(&self, key: &str) -> Option<&str> {
        find_member(&self.0, key)
    }

    /// The same object with this JSON text as the value of a key, or without the key.
    pub(crate) fn with_member(&self, key: &str, value: Option<&str>) -> Result<Self, Rejection> {
        if self.member(key) == value {
            return Ok(self.clone());
        }

        let mut members = BTreeMap::from_iter(self.members());
        members.remove(key);
        members.extend(value.map(|value| (key, value)));

        let texts: Vec<_> = members.iter().map(|(name, value)| format!("\"{name}\":{value}")).collect();
        Self::new(format!("{{{}}}", texts.join(",")))
    }

    pub fn is_empty(&self) -> bool {
        self.0 == EMPTY
    }
}

/// The value of a key in a compact JSON object. Any other value has no keys.
pub(crate) fn find_member<'j>(json: &'j str, key: &str) -> Option<&'j str> {
    split_members(json).find_map(|(name, value)| (name == key).then_some(value))
}

fn split_members(json: &str) -> impl Iterator<Item = (&str, &str)> {
    let mut rest = json.strip_prefix('{').unwrap_or_default();
    std::iter::from_fn(move || {
        let (key, after_key) = split_json(rest)?;
        let (value, after_value) = split_json(after_key)?;
        rest = after_value;
        Some((unquote(key).unwrap_or(key), value))
    })
}

/// The text between the quotes of a JSON string, with its escapes.
pub(crate) fn unquote(json: &str) -> Option<&str> {
    json.strip_prefix('"')?.strip_suffix('"')
}

/// The items of a JSON list. Any other value is its only item.
pub(crate) fn items(json: &str) -> Vec<&str> {
    let Some(mut rest) = json.strip_prefix('[').and_then(|list| list.strip_suffix(']')) else {
        return vec![json];
    };

    let mut items = Vec::new();
    while let Some((item, after)) = split_json(rest) {
        items.push(item);
        rest = after;
    }
    items.extend(Some(rest).filter(|last| !last.is_empty()));
    items
}

/// Splits compact JSON at the `:`, `,` or `}` that ends its first key or value.
fn split_json(json: &str) -> Option<(&str, &str)> {
    let mut depth = 0_usize;
    let mut is_in_string = false;
    let mut bytes = json.bytes().enumerate();
    while let Some((at, byte)) = bytes.next() {
        match byte {
            b'\\' => {
                bytes.next();
            }
            b'"' => is_in_string = !is_in_string,
            _ if is_in_string => {}
            b':' | b',' | b'}' if depth == 0 => return json.get(..at).zip(json.get(at + 1..)),
            b'{' | b'[' => depth += 1,
            b'}' | b']' => depth = depth.saturating_sub(1),
            _ => {}
        }
    }
    None
}

impl Default for Attributes {
    fn default() -> Self {
        Self(EMPTY.to_owned())
    }
}

/// Attributes are personal data.
impl std::fmt::Debug for Attributes {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Attributes({} bytes)", self.0.len())
    }
}

/// The attributes of a user; `None` if they were never set.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<Option<Stored<Attributes>>, Rejection> {
    tables::USER_ATTRIBUTES.get(rows, account, user.uuid().as_bytes())
}

/// The attributes of a user; an empty object if there are none.
pub fn of(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Attributes, Rejection> {
    Ok(find(rows, account, user)?.map_or_default(|row| row.value))
}

/// The attributes of the first users by ID, up to about `max_bytes`, and whether those are all.
pub fn sample(
    rows: &dyn Read,
    account: AccountId,
    max_bytes: usize,
) -> Result<(Vec<Attributes>, bool), Rejection> {
    /// Empty attributes take time to read too.
    const ROW_BYTES: usize = 64;

    let mut found = Vec::new();
    let mut bytes = 0;
    tables::USER_ATTRIBUTES.visit(rows, account, &mut |row| {
        bytes += ROW_BYTES + row.as_ref().map_or(0, |row| row.value.0.len());
        found.push(row.map(|row| row.value));
        if bytes < max_bytes { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    });
    Ok((found.into_iter().collect::<Result<_, _>>()?, bytes < max_bytes))
}

/// Attributes give rights in applications. Only a holder of `*` writes its own: it gains nothing, and no other user could write
/// those of the root user.
pub(crate) fn may_set(me: &Me<'_>, user: UserId) -> Result<(), Rejection> {
    me.need(permission::ASSIGN_ROLES)?;
    me.take_over_user(user)?;
    if me.is(user) {
        me.need(permission::EVERYTHING)?;
    }
    me.manage_all_if_strict()
}

/// The same for a user who does not exist yet. The caller outranks that user if it may give the initial roles and groups.
pub(crate) fn may_set_initial(me: &Me<'_>) -> Result<(), Rejection> {
    me.need(permission::ASSIGN_ROLES)?;
    me.manage_all_if_strict()
}

pub(super) fn set(
    context: &mut Context<'_>,
    user: UserId,
    attributes: &Attributes,
) -> Result<Reply, Rejection> {
    super::existing(context.rows, context.account, user)?;
    if of(context.rows, context.account, user)? == *attributes {
        return Ok(Reply::Changed(false));
    }
    directory::guard::attributes(context, user, attributes)?;
    replace(context, user, attributes)?;
    Ok(Reply::Changed(true))
}

/// Stores the attributes, also those of a managed user. Empty ones need no new row.
pub(crate) fn replace(
    context: &mut Context<'_>,
    user: UserId,
    attributes: &Attributes,
) -> Result<(), Rejection> {
    let key = user.uuid().as_bytes();
    if attributes.is_empty() && !tables::USER_ATTRIBUTES.has(context.rows, context.account, key) {
        return Ok(());
    }
    subject::reserve_attributes(context, user, attributes)?;
    claims::update(context, user, attributes)?;
    tables::USER_ATTRIBUTES.put(context.rows, context.account, key, attributes)
}

pub(crate) fn forget(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    claims::forget(context, user)?;
    tables::USER_ATTRIBUTES.set(context.rows, context.account, user.uuid().as_bytes(), None)
}
