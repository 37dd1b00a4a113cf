//! Keeps the issuer of `/v1` tokens across a restore. It contains a cluster's ID, and services compare it with their settings.

use uuid::Uuid;

use crate::rows::tables;
use crate::{Read, Rejection, Rows, level};

/// The cluster whose ID this one uses in its issuers, instead of its own. This never changes after the first start.
pub fn find_inherited_issuer(rows: &dyn Read) -> Result<Option<Uuid>, Rejection> {
    Ok(tables::INHERITED_ISSUER.get(rows, &[])?.map(|row| row.value))
}

/// Gives a new cluster the issuer of the `original`, which may have inherited it too. With `None`, it gets its own.
pub fn inherit_issuer(rows: &mut dyn Rows, original: Option<Uuid>) -> Result<(), Rejection> {
    // Below this level, a node that ignores the row could join.
    let is_supported = level::of(rows)? >= level::RESTORED_API_KEYS;
    let Some(original) = original.filter(|_| is_supported) else {
        tables::INHERITED_ISSUER.delete(rows, &[]);
        return Ok(());
    };

    let first = find_inherited_issuer(rows)?.unwrap_or(original);
    tables::INHERITED_ISSUER.put(rows, &[], &first)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::MemoryRows;

    #[test]
    fn the_first_issuer_lasts_until_a_restore_drops_it() {
        let [first, second] = [1, 2].map(|id| Some(Uuid::from_u128(id)));
        let mut rows = MemoryRows::of_the_first_release();
        inherit_issuer(&mut rows, first).unwrap();
        assert_eq!(find_inherited_issuer(&rows), Ok(None));

        tables::LEVEL.put(&mut rows, &[], &level::RESTORED_API_KEYS).unwrap();
        for (original, expected) in [(first, first), (second, first), (None, None)] {
            inherit_issuer(&mut rows, original).unwrap();
            assert_eq!(find_inherited_issuer(&rows), Ok(expected));
        }
    }
}
