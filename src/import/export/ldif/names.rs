//! Replaces the names that `slapadd` rejects in a DN.

use std::collections::{BTreeMap, BTreeSet};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use icu_normalizer::ComposingNormalizerBorrowed;
use sha2::{Digest, Sha256};

use super::escape;
use crate::export::limits::{claim_name, cut, is_claimed_from};

/// The database `mdb` stores an RDN and its normal form in 511 bytes.
const MAX_BYTES: usize = 240;

/// New names for the groups that are too long, or that LDAP takes for another one.
pub(super) fn rename_groups(names: &[String]) -> BTreeMap<String, String> {
    // Applications mean the group with the plain spelling, so it keeps its name.
    let mut rejected: Vec<&String> = names.iter().collect();
    rejected.sort_by_cached_key(|name| fold(name) != name.to_lowercase());
    let mut taken = BTreeSet::new();
    rejected.retain(|name| !fits(name) || !taken.insert(fold(name)));

    let mut renamed = BTreeMap::new();
    for name in rejected {
        let free = claim_name(&stem(name), |candidate| taken.insert(fold(candidate)));
        renamed.insert(name.clone(), free);
    }
    renamed
}

/// Whether an export can have renamed the group so. A description alone must not make it another group.
pub(crate) fn is_renamed(original: &str, name: &str) -> bool {
    is_claimed_from(&stem(original), name)
}

/// A second `uid` for the DN, if the login is too long for it. No username has a `~`.
pub(super) fn find_alias(login: &str) -> Option<String> {
    (!fits(login)).then(|| format!("~{}", URL_SAFE_NO_PAD.encode(Sha256::digest(login.as_bytes()))))
}

fn stem(name: &str) -> String {
    cut(&fold(name), 60).trim_end().to_owned()
}

fn fits(name: &str) -> bool {
    escape(name).len() + escape(&fold(name)).len() <= 2 * MAX_BYTES
}

/// As `caseIgnoreMatch` compares.
fn fold(name: &str) -> String {
    let normal = ComposingNormalizerBorrowed::new_nfkc().normalize(name);
    let lower: String = normal.chars().filter_map(|letter| letter.to_lowercase().next()).collect();
    lower.split_whitespace().collect::<Vec<_>>().join(" ")
}
