//! How many users an application, a group or a role has.

use std::fmt;

use conclave_cluster::state::View;
use uuid::Uuid;

use crate::domain::effective::{self, Audience, Entitlement};
use crate::domain::{AccountId, Principal, Rejection, UserId, group, membership};
use crate::http::problem::Problem;
use crate::numbers::grouped;
use crate::page::Page;

/// A number that is exact up to a limit, and shown like `1,000+` above it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Count {
    found: usize,
    limit: usize,
}

/// The users of a group or a role. Service accounts are not counted.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MemberCounts {
    pub(crate) direct: Count,
    /// With those who are members through a group.
    pub(crate) all: Count,
}

/// Counting stops here, so that a page stays fast in an account of any size.
const LIMIT: usize = 10_000;
/// The same for each row of a list.
const ROW_LIMIT: usize = 1_000;

impl Count {
    pub(crate) async fn of(page: &Page<'_>, audience: &Audience) -> Result<Self, Problem> {
        let audience = audience.clone();
        read(page, move |rows, account| Self::of_users(rows, account, &audience, LIMIT)).await
    }

    /// The users of each row of a list.
    pub(crate) async fn of_each(
        page: &Page<'_>,
        entitlements: Vec<Entitlement>,
    ) -> Result<Vec<Self>, Problem> {
        read(page, move |rows, account| {
            let audiences = entitlements.into_iter().map(Audience::Of);
            audiences.map(|audience| Self::of_users(rows, account, &audience, ROW_LIMIT)).collect()
        })
        .await
    }

    fn of_users(
        rows: &View,
        account: AccountId,
        audience: &Audience,
        limit: usize,
    ) -> Result<Self, Rejection> {
        Ok(Self { found: effective::count_users(rows, account, audience, limit + 1)?, limit })
    }

    /// `None` above the limit.
    pub(crate) fn exact(self) -> Option<usize> {
        (self.found <= self.limit).then_some(self.found)
    }

    /// Such as `1 user`.
    pub(crate) fn users(self) -> String {
        if self.found == 1 { "1 user".to_owned() } else { format!("{self} users") }
    }
}

impl fmt::Display for Count {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.exact() {
            Some(count) => f.write_str(&grouped(count as u64)),
            None => write!(f, "{}+", grouped(self.limit as u64)),
        }
    }
}

impl MemberCounts {
    pub(crate) async fn of(page: &Page<'_>, of: Entitlement) -> Result<Self, Problem> {
        read(page, move |rows, account| Self::count(rows, account, of, LIMIT)).await
    }

    /// The members of each row of a list.
    pub(crate) async fn of_each(
        page: &Page<'_>,
        entitlements: Vec<Entitlement>,
    ) -> Result<Vec<Self>, Problem> {
        read(page, move |rows, account| {
            entitlements.into_iter().map(|one| Self::count(rows, account, one, ROW_LIMIT)).collect()
        })
        .await
    }

    fn count(rows: &View, account: AccountId, of: Entitlement, limit: usize) -> Result<Self, Rejection> {
        // Users are the last kind of member, so only they follow this one.
        let start = Principal::User(UserId::new(Uuid::nil()));
        let members = match &of {
            Entitlement::Group(id) => group::members_of(rows, account, *id, Some(&start), limit + 1)?,
            Entitlement::Role(name) => membership::members_of(rows, account, name, Some(&start), limit + 1)?,
            Entitlement::Application(_) | Entitlement::Root | Entitlement::Operator => Vec::new(),
        };

        let all = Count::of_users(rows, account, &Audience::Of(of), limit)?;
        Ok(Self { direct: Count { found: members.len(), limit }, all })
    }

    /// Whether some users are members only through a group, as far as they were counted.
    pub(crate) const fn has_inherited(self) -> bool {
        self.all.found > self.direct.found
    }

    /// Such as `239 users: 2 direct, 237 through groups`.
    pub(crate) fn summary(self) -> String {
        let Self { direct, all } = self;
        match all.exact() {
            Some(count) => {
                let inherited = grouped(count.saturating_sub(direct.found) as u64);
                format!("{}: {direct} direct, {inherited} through groups", all.users())
            }
            None => format!("{}: {direct} direct", all.users()),
        }
    }
}

/// Counts in a scan, so that other requests do not wait.
async fn read<T: Send + 'static>(
    page: &Page<'_>,
    count: impl FnOnce(&View, AccountId) -> Result<T, Rejection> + Send + 'static,
) -> Result<T, Problem> {
    let (rows, account) = (page.view.clone(), page.account);
    Ok(page.app.scans.run(account, move || count(&rows, account)).await??)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_count_above_its_limit_is_not_given_as_exact() {
        let summary = |direct, all| {
            let [direct, all] = [direct, all].map(|found| Count { found, limit: 1_000 });
            MemberCounts { direct, all }.summary()
        };
        assert_eq!(summary(1, 1), "1 user: 1 direct, 0 through groups");
        assert_eq!(summary(0, 1_000), "1,000 users: 0 direct, 1,000 through groups");
        assert_eq!(summary(7, 1_001), "1,000+ users: 7 direct");
    }
}
