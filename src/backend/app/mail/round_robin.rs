//! Determines the order in which mails are sent.

use std::collections::BTreeMap;

use crate::domain::AccountId;
use crate::domain::mail::outbox::Due;

/// Sorts mails by rank. Within a rank, the accounts take turns, so that none delays the others; the account after `last`
/// begins.
pub(super) fn arrange(due: Vec<Due>, last: Option<AccountId>) -> Vec<Due> {
    let (mut turns, mut placed) = (BTreeMap::new(), Vec::with_capacity(due.len()));
    for mail in due {
        let Due { account, rank, .. } = mail;
        let turn = turns.entry((rank, account)).or_insert(0_usize);
        *turn += 1;
        placed.push(((rank, *turn, Some(account) <= last, account), mail));
    }
    placed.sort_by_key(|(place, _)| *place);
    placed.into_iter().map(|(_, mail)| mail).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::Timestamp;
    use crate::domain::mail::ItemId;

    #[test]
    fn no_account_holds_up_the_others() {
        let account = |id: &str| AccountId::parse(id).unwrap();
        let [first, second, third] = ["100000000001", "200000000002", "300000000003"].map(account);
        let (mail, at) = (ItemId { revision: 1, number: 0 }, Timestamp(1));
        let due = [(first, 2), (first, 1), (first, 1), (first, 1), (second, 1), (second, 0), (third, 1)];
        let due = due.map(|(account, rank)| Due { account, mail, rank, since: at, expires_at: at });
        for (last, expected) in [
            (None, [second, first, second, third, first, first, first]),
            (Some(first), [second, second, third, first, first, first, first]),
        ] {
            let order: Vec<_> = arrange(due.to_vec(), last).iter().map(|due| due.account).collect();
            assert_eq!(order, expected, "{last:?}");
        }
    }
}
