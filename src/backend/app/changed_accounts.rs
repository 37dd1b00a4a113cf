//! Tells a background job which accounts have changed since it last looked, so that it need not walk over all of them.

use std::collections::BTreeSet;

use conclave_cluster::state::{Groups, View};

use crate::domain::AccountId;

/// What one job has seen. At first, all accounts count as changed.
#[derive(Debug, Default)]
pub(super) struct ChangedAccounts {
    seen: Groups,
    again: BTreeSet<AccountId>,
}

impl ChangedAccounts {
    /// The accounts whose rows differ from those of the last call, and those that were put back.
    pub(super) fn take(&mut self, rows: &View) -> BTreeSet<AccountId> {
        let before = std::mem::replace(&mut self.seen, rows.groups());
        let account = |digits| AccountId::parse(std::str::from_utf8(digits).ok()?).ok();
        let mut accounts = std::mem::take(&mut self.again);
        accounts.extend(self.seen.changed_since(&before).filter_map(account));
        accounts
    }

    /// For an account with unfinished work: the next call returns it, changed or not.
    pub(super) fn put_back(&mut self, account: AccountId) {
        self.again.insert(account);
    }
}

#[cfg(test)]
mod tests {
    use conclave_cluster::state::State;

    use super::*;
    use crate::domain::{Action, SecretHash};
    use crate::replica::testing::apply;

    #[test]
    fn an_account_is_returned_when_it_has_changed_or_was_put_back() {
        let (mut state, mut changed) = (State::default(), ChangedAccounts::default());
        let open = |state: &mut State, number: u8| {
            let account = AccountId::parse(&format!("10000000000{number}")).unwrap();
            apply(state, account, Action::OpenKeyAccount { key: SecretHash::new([number; 32]) });
            account
        };
        let (first, second) = (open(&mut state, 1), open(&mut state, 2));
        assert_eq!(changed.take(&state.view()), [first, second].into());
        assert_eq!(changed.take(&state.view()), [].into());
        changed.put_back(second);
        let third = open(&mut state, 3);
        assert_eq!(changed.take(&state.view()), [second, third].into());
        assert_eq!(changed.take(&state.view()), [].into());
    }
}
