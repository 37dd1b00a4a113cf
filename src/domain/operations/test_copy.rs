//! Test copies: clusters from a backup that must not act as the original.
//!
//! The marker is a row, so nodes that join and backups of the copy have it too. It is written before the first start, and no command
//! reads or deletes it. That is why it needs no feature level.
//!
//! A copy gets new issuers and keys, ignores `jwt_secret`, and neither writes nor deletes in `backup_folder` and
//! `backup_target`. Two things can still reach production: a node that joins the copy exports traces until it has
//! caught up, and `conclave backup check` writes its probe into the target while the copy's node does not respond.

use crate::authority::Caller;
use crate::key::{self, NewSigningKey};
use crate::openid::key::NewKey;
use crate::openid::{self, Base};
use crate::rows::tables;
use crate::{AccountId, Context, Label, Origin, Read, Rejection, Rows, Timestamp, level, saml};

/// The keys of one account in a test copy.
#[derive(Debug)]
pub struct NewKeys {
    pub account: AccountId,
    pub signing: Option<NewSigningKey>,
    pub openid: Vec<NewKey>,
}

/// Whether the cluster is a test copy. A node that is joining has no rows yet, and so cannot tell.
pub fn is_active(rows: &dyn Read) -> bool {
    tables::TEST_COPY.revision(rows, &[]).is_some()
}

/// Marks the rows as a test copy, whose URL must differ from that of the original.
pub fn mark(rows: &mut dyn Rows, url: &Label) -> Result<(), Rejection> {
    let original = openid::base(rows)?;
    let is_same =
        original.as_ref().is_some_and(|base| base.address.as_str().eq_ignore_ascii_case(url.as_str()));
    if is_same && !is_active(rows) {
        return Err(Rejection::invalid("url", "a test copy needs another URL than the original"));
    }

    for (issuer, account) in openid::realm::list(rows)? {
        openid::realm::remove(rows, account, &issuer);
    }

    let base = Base { root: original.and_then(|base| base.root), ..Base::new(url.clone()) };
    tables::OPENID_BASE.put(rows, &[], &base)?;
    tables::TEST_COPY.put(rows, &[], &())
}

/// Deletes all keys with which the account signs, and adds these. A SAML key is created at its first use.
pub fn replace_keys(
    rows: &mut dyn Rows,
    at: Timestamp,
    revision: u64,
    new: &NewKeys,
) -> Result<(), Rejection> {
    let account = new.account;
    for old in key::list(rows, account)? {
        tables::SIGNING_KEY.delete(rows, account, old.id.as_bytes());
    }
    for old in openid::key::list(rows, account)? {
        tables::OPENID_KEY.delete(rows, account, old.id.as_bytes());
    }
    for old in saml::key::list_all(rows, account)? {
        tables::SAML_KEY.delete(rows, account, &old.owner.row_key(old.id));
    }

    let level = level::of(rows)?;
    let caller = Caller::System;
    let origin = Origin::default();
    let mut context =
        Context { rows, level, account, at, revision, caller: &caller, origin: &origin, address: None };
    if let Some(signing) = &new.signing {
        key::add(&mut context, signing)?;
    }
    openid::key::add(&mut context, &new.openid).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::restore::{Renewal, renew};
    use crate::testing::MemoryRows;

    #[test]
    fn a_copy_of_any_level_gets_another_url_and_stays_a_copy() {
        let original = Label::parse("https://id.example.com").unwrap();
        let staging = Label::parse("https://staging.example.com").unwrap();

        for mut rows in [MemoryRows::of_the_first_release(), MemoryRows::default()] {
            tables::OPENID_BASE.put(&mut rows, &[], &Base::new(original.clone())).unwrap();
            assert!(mark(&mut rows, &original).is_err() && !is_active(&rows));

            mark(&mut rows, &staging).unwrap();
            for why in [Renewal::Restored { keep_api_keys: false }, Renewal::Recovered] {
                renew(&mut rows, Timestamp(1), 1, why, "").unwrap();
                assert!(is_active(&rows));
            }
            assert_eq!(openid::base(&rows), Ok(Some(Base::new(staging.clone()))));
        }
    }
}
