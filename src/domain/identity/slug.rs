//! Slugs: names of accounts that work in URLs. And the main account, which `main` names.
//!
//! # Why a slug never moves to another account
//! Bookmarks and scripts keep an old slug. If another account could take it, they would send their passwords to a stranger.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::account::{self, Owner};
use crate::rows::tables;
use crate::{AccountId, Context, Noun, Read, Rejection};

/// The name of an account in URLs. It begins with a letter, so it is never an account ID.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Slug(String);

/// The word that names the main account in URLs.
pub const MAIN: &str = "main";

/// Words that have another meaning in the place of an account.
const RESERVED: [&str; 4] = ["default", MAIN, "cluster", "assets"];

impl Slug {
    /// Checks the text.
    ///
    /// # Errors
    /// [`Rejection::Invalid`] for the field `slug`.
    pub fn parse(text: &str) -> Result<Self, Rejection> {
        let is_well_formed = (2..=40).contains(&text.len())
            && text.starts_with(|c: char| c.is_ascii_lowercase())
            && text.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-');
        let rule = if !is_well_formed {
            "a slug has 2 to 40 lowercase ASCII letters, digits and hyphens, and begins with a letter"
        } else if RESERVED.contains(&text) || text.starts_with("acc-") {
            "default, main, cluster, assets and slugs that begin with acc- are reserved"
        } else {
            return Ok(Self(text.to_owned()));
        };
        Err(Rejection::invalid("slug", rule))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for Slug {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The current slug of an account.
pub fn of(rows: &dyn Read, account: AccountId) -> Result<Option<Slug>, Rejection> {
    Ok(tables::ACCOUNT_SLUG.get(rows, account.as_bytes())?.map(|row| row.value))
}

/// The account that has or had this slug.
pub fn owner(rows: &dyn Read, slug: &Slug) -> Result<Option<AccountId>, Rejection> {
    Ok(tables::SLUG.get(rows, slug.0.as_bytes())?.map(|row| row.value))
}

/// The account that the start page leads to.
pub fn main_account(rows: &dyn Read) -> Result<Option<AccountId>, Rejection> {
    Ok(tables::MAIN_ACCOUNT.get(rows, &[])?.map(|row| row.value))
}

/// The account that an ID, `default`, a slug or `main` names. An account with that ID need not exist.
pub fn resolve(rows: &dyn Read, text: &str) -> Result<Option<AccountId>, Rejection> {
    if text == MAIN {
        return main_account(rows);
    }
    match Slug::parse(text) {
        Ok(slug) => owner(rows, &slug),
        Err(_) => Ok(AccountId::parse(text).ok()),
    }
}

/// Sets or removes the current slug. Returns whether it changed.
pub(crate) fn set(context: &mut Context<'_>, slug: Option<&Slug>) -> Result<bool, Rejection> {
    let id = context.account;
    let account = account::find(context.rows, id)?.ok_or(Rejection::NotFound(Noun::Account))?.value;
    if of(context.rows, id)?.as_ref() == slug {
        return Ok(false);
    }
    if let Some(slug) = slug {
        if owner(context.rows, slug)?.is_some_and(|owner| owner != id) {
            return Err(Rejection::SlugTaken);
        }
        tables::SLUG.put(context.rows, slug.0.as_bytes(), &id)?;
        tables::ACCOUNT_SLUG.put(context.rows, id.as_bytes(), slug)?;
    } else {
        tables::ACCOUNT_SLUG.delete(context.rows, id.as_bytes());
    }
    // The account shows its slug, so its `ETag` must change.
    tables::ACCOUNT.put(context.rows, id, &[], &account)?;
    Ok(true)
}

/// Makes the account the main account, or ends that. Returns whether it changed.
pub(crate) fn set_main(context: &mut Context<'_>, is_main: bool) -> Result<bool, Rejection> {
    if (main_account(context.rows)? == Some(context.account)) == is_main {
        return Ok(false);
    }
    if !is_main {
        tables::MAIN_ACCOUNT.delete(context.rows, &[]);
        return Ok(true);
    }
    let account = account::find(context.rows, context.account)?.ok_or(Rejection::NotFound(Noun::Account))?;
    if !account.value.is_open() || account.value.owner == Owner::KeyHolder {
        return Err(Rejection::invalid("main", "nobody can sign in to a closed account or a key account"));
    }
    tables::MAIN_ACCOUNT.put(context.rows, &[], &context.account)?;
    Ok(true)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slug_is_never_an_id_or_a_word_of_the_paths() {
        for good in ["ab", "fernway", "a-1", "acc", "account", "mains", &"a".repeat(40)] {
            assert_eq!(Slug::parse(good).unwrap().as_str(), good);
            assert!(AccountId::parse(good).is_err(), "{good}");
        }
        let malformed = ["", "a", "Fernway", "1a", "-a", "a b", "a.b", "a/b", "f\u{fc}r", &"a".repeat(41)];
        for bad in malformed.into_iter().chain(RESERVED).chain(["acc-", "acc-123456789012"]) {
            assert!(Slug::parse(bad).is_err(), "{bad}");
        }
    }
}
