//! Finds users and groups by their position in the order of IDs, because SCIM clients ask for pages by number.

use std::ops::Range;

use uuid::Uuid;

use crate::rows::{check_available, tables};
use crate::summaries::Summaries;
use crate::user::{self, UserStatus};
use crate::{AccountId, GroupId, Read, Rejection, UserId, group};

/// What is listed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Listed {
    /// Without the root user and deleted users.
    Users,
    Groups,
}

/// The number of listed rows in each block.
pub type Counts = Summaries<usize>;

impl Listed {
    /// Counts the blocks that have changed since `earlier`.
    pub fn count(self, rows: &dyn Read, account: AccountId, earlier: &Counts) -> Result<Counts, Rejection> {
        match self {
            Self::Users => earlier.update_users(rows, account, |users| {
                users.iter().filter(|user| !user.is_root && user.status != UserStatus::Deleted).count()
            }),
            Self::Groups => {
                check_available(rows, account)?;
                earlier.update(rows, &tables::GROUP.key(account, &[]), &|groups| Ok(groups.len()))
            }
        }
    }

    /// The IDs at these positions, which begin at 0. `counts` must be those of `rows`.
    pub fn ids(
        self,
        rows: &dyn Read,
        account: AccountId,
        counts: &Counts,
        positions: Range<usize>,
    ) -> Result<Vec<Uuid>, Rejection> {
        let positions = positions.start..positions.end.min(total(counts));
        if positions.is_empty() {
            return Ok(Vec::new());
        }

        let mut after = None;
        let mut skipped = positions.start;
        for (last, count) in counts.blocks() {
            let Some(rest) = skipped.checked_sub(*count) else { break };
            after = Some(last);
            skipped = rest;
        }

        let limit = skipped + positions.len();
        let ids: Vec<Uuid> = match self {
            Self::Users => {
                let with_root = user::list(rows, account, after.map(UserId::new), limit + 1)?;
                with_root.iter().filter(|row| !row.value.is_root).map(|row| *row.value.id.uuid()).collect()
            }
            Self::Groups => {
                let groups = group::list(rows, account, after.map(GroupId::new), limit)?;
                groups.iter().map(|row| *row.value.id.uuid()).collect()
            }
        };
        Ok(ids.into_iter().take(limit).skip(skipped).collect())
    }
}

/// The length of the whole list.
pub fn total(counts: &Counts) -> usize {
    counts.blocks().map(|(_, count)| count).sum()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::MemoryRows;
    use crate::user::User;
    use crate::{Label, Timestamp};

    #[test]
    fn every_range_has_the_visible_users_at_its_positions() {
        let account = AccountId::DEFAULT;
        let mut rows = MemoryRows::default();
        let mut visible = Vec::new();
        let statuses = [UserStatus::Active, UserStatus::Deleted, UserStatus::Disabled];
        for (number, status) in (1..20).zip(statuses.into_iter().cycle()) {
            let id = Uuid::from_u128(number);
            let user = User {
                id: UserId::new(id),
                is_root: number == 7,
                name: None,
                email: None,
                first_name: Label::parse(&"x".repeat(if number % 2 == 0 { 200 } else { 2 })).ok(),
                last_name: None,
                status,
                epoch: 2,
                created_at: Timestamp(2),
                updated_at: Timestamp(2),
            };
            tables::USER.put(&mut rows, account, id.as_bytes(), &user).unwrap();
            visible.extend((number != 7 && status != UserStatus::Deleted).then_some(id));
        }

        let counts = Listed::Users.count(&rows, account, &Counts::default()).unwrap();
        assert_eq!(total(&counts), visible.len());
        for start in 0..15 {
            for count in 0..15 {
                let expected: Vec<Uuid> = visible.iter().copied().skip(start).take(count).collect();
                let found = Listed::Users.ids(&rows, account, &counts, start..start + count);
                assert_eq!(found, Ok(expected), "{count} from {start}");
            }
        }
    }
}
