//! The users who have something, in the order of their IDs. Disabled users are among them: enabling one gives it all back.
//!
//! # Why it reads memberships, and not users
//! Asking the rule about each user would take as long for an application of five users as for one of all. So a page merges the sorted
//! members of the groups and roles that lead to the entitlement. A property test shows that both ways agree.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use uuid::Uuid;

use crate::access_request::settings;
use crate::group::nested;
use crate::openid::access::{self, Access, Match};
use crate::openid::client::ClientId;
use crate::rows::void::Visible;
use crate::rows::{check_available, joined, tables};
use crate::{
    AccountId, GroupId, Principal, Read, Rejection, RoleName, ServiceId, UserId, account, binding, operator,
    role,
};

/// Something that a user can have.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Entitlement {
    /// The access rule of this client allows the user.
    Application(ClientId),
    Group(GroupId),
    /// On `*`, except where a path is about one binding.
    Role(RoleName),
    /// The user is the root user, who holds every permission.
    Root,
    /// The user operates the cluster.
    Operator,
}

/// A set of users.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Audience {
    Of(Entitlement),
    /// The root user, operators, and all who have a role with an administrative permission or that manages others.
    Administrators,
}

/// The sorted lists of users whose union is an audience. It stays valid as long as the rows do, so an export builds it once.
pub struct Roster<'r> {
    rows: &'r dyn Read,
    account: AccountId,
    /// Prefixes of keys that end with the ID of a user.
    lists: BTreeSet<Vec<u8>>,
    named: BTreeSet<UserId>,
    /// The groups among the lists.
    groups: Vec<GroupId>,
}

/// The most users that are read at once to count them.
const CHUNK: usize = 4_096;
/// What a short list counts as, because each page seeks in it again.
const ROWS_PER_LIST: usize = 64;

/// At most `limit` users of an audience that follow `after`.
pub fn users_of(
    rows: &dyn Read,
    account: AccountId,
    audience: &Audience,
    after: Option<UserId>,
    limit: usize,
) -> Result<Vec<UserId>, Rejection> {
    Roster::of(rows, account, audience)?.page(after, limit)
}

/// The number of users of an audience, counted up to `most`.
pub fn count_users(
    rows: &dyn Read,
    account: AccountId,
    audience: &Audience,
    most: usize,
) -> Result<usize, Rejection> {
    let roster = Roster::of(rows, account, audience)?;
    let mut count = 0;
    let mut after = None;

    while count < most {
        let limit = CHUNK.min(most - count);
        let page = roster.page(after, limit)?;
        count += page.len();
        if page.len() < limit {
            break;
        }
        after = page.last().copied();
    }
    Ok(count)
}

/// The service accounts with an administrative role, ordered by ID. They cannot activate anything.
pub fn list_administrative_services(
    rows: &dyn Read,
    account: AccountId,
) -> Result<BTreeSet<ServiceId>, Rejection> {
    let roster = Roster::of(rows, account, &Audience::Administrators)?;
    let visible = Visible::of(rows, account, tables::GROUP_MEMBER.tag());
    let rows = visible.as_ref().map_or(rows, |visible| visible);

    let mut services = BTreeSet::new();
    for (_, list) in roster.lists.iter().filter_map(|users| users.split_last()) {
        rows.scan(&[list, &[Principal::SERVICE_TAG]].concat(), None, &mut |key, _| {
            services.extend(key.last_chunk().map(|id| ServiceId::new(Uuid::from_bytes(*id))));
            ControlFlow::Continue(())
        });
    }
    Ok(services)
}

impl<'r> Roster<'r> {
    pub fn of(rows: &'r dyn Read, account: AccountId, audience: &Audience) -> Result<Self, Rejection> {
        check_available(rows, account)?;
        let mut roster =
            Self { rows, account, lists: BTreeSet::new(), named: BTreeSet::new(), groups: Vec::new() };

        match audience {
            Audience::Of(Entitlement::Application(client)) => roster.add_application(client)?,
            Audience::Of(Entitlement::Group(group)) => roster.add_group(*group)?,
            Audience::Of(Entitlement::Role(role)) => roster.add_role(role)?,
            Audience::Of(Entitlement::Root) => roster.add_root()?,
            Audience::Of(Entitlement::Operator) => roster.add_operators()?,
            Audience::Administrators => roster.add_administrators()?,
        }
        Ok(roster)
    }

    /// Also has the users of the groups that may activate it. Some may have no path: activations do not chain.
    pub fn with_eligible(
        rows: &'r dyn Read,
        account: AccountId,
        audience: &Audience,
    ) -> Result<Self, Rejection> {
        let mut roster = Self::of(rows, account, audience)?;
        if settings::has_any(rows, account) {
            for group in std::mem::take(&mut roster.groups) {
                for eligible in settings::list_activating(rows, account, group)? {
                    roster.add_group(eligible)?;
                }
            }
        }
        Ok(roster)
    }

    /// At most `limit` users that follow `after`. Only the last page is shorter.
    pub fn page(&self, mut after: Option<UserId>, limit: usize) -> Result<Vec<UserId>, Rejection> {
        let mut users = Vec::new();
        while users.len() < limit {
            let merged = self.merge(after, limit);
            let is_last = merged.len() < limit;
            after = merged.last().copied();

            for user in merged {
                if users.len() < limit && Principal::User(user).exists(self.rows, self.account)? {
                    users.push(user);
                }
            }
            if is_last {
                break;
            }
        }
        Ok(users)
    }

    /// About the number of rows that all pages read, counted up to `most`. Much faster than reading them.
    pub fn estimate_rows(&self, most: usize) -> usize {
        let mut rows = self.named.len();
        for prefix in &self.lists {
            if rows >= most {
                break;
            }
            rows += self.rows.count(prefix, most - rows).max(ROWS_PER_LIST);
        }
        rows.min(most)
    }

    /// The first `limit` IDs after `after` in all lists, including those of deleted users.
    fn merge(&self, after: Option<UserId>, limit: usize) -> BTreeSet<UserId> {
        let mut merged: BTreeSet<UserId> =
            self.named.iter().copied().filter(|user| after < Some(*user)).take(limit).collect();

        let visible = Visible::of(self.rows, self.account, tables::GROUP_MEMBER.tag());
        let rows = visible.as_ref().map_or(self.rows, |visible| visible);
        for prefix in &self.lists {
            let start = after.map(|user| [prefix.as_slice(), user.uuid().as_bytes()].concat());
            rows.scan(prefix, start.as_deref(), &mut |key, _| {
                let Some(id) = key.last_chunk() else { return ControlFlow::Continue(()) };
                let user = UserId::new(Uuid::from_bytes(*id));

                // Most lists end here at their first row, so thousands of teams cost little.
                if merged.len() == limit && merged.last() <= Some(&user) {
                    return ControlFlow::Break(());
                }
                merged.insert(user);
                if merged.len() > limit {
                    merged.pop_last();
                }
                ControlFlow::Continue(())
            });
        }
        merged
    }

    fn add_application(&mut self, client: &ClientId) -> Result<(), Rejection> {
        let rule = access::of(self.rows, self.account, client)?.unwrap_or_else(Access::open);
        for entry in rule.entries() {
            match entry {
                Match::Everyone => {
                    self.lists.insert(tables::USER.key(self.account, &[]));
                    break;
                }
                Match::User(user) => self.named.extend([user]),
                Match::Group(group) => self.add_group(group)?,
                Match::Role(role) => self.add_role(&role)?,
            }
        }
        Ok(())
    }

    fn add_group(&mut self, group: GroupId) -> Result<(), Rejection> {
        // Many entries of a rule may contain the same groups.
        let mut unvisited = vec![group];
        while let Some(inner) = unvisited.pop() {
            let users = [inner.uuid().as_bytes().as_slice(), &[Principal::USER_TAG]].concat();
            if self.lists.insert(tables::GROUP_MEMBER.key(self.account, &users)) {
                self.groups.push(inner);
                unvisited.extend(nested::children_of(self.rows, self.account, inner)?);
            }
        }
        Ok(())
    }

    fn add_role(&mut self, role: &RoleName) -> Result<(), Rejection> {
        let users = joined(role.as_str().as_bytes(), &[Principal::USER_TAG]);
        self.lists.insert(tables::ROLE_MEMBER.key(self.account, &users));

        for group in binding::groups_with(self.rows, self.account, role)? {
            self.add_group(group)?;
        }
        Ok(())
    }

    fn add_root(&mut self) -> Result<(), Rejection> {
        self.named.extend(account::find(self.rows, self.account)?.and_then(|row| row.value.root()));
        Ok(())
    }

    fn add_operators(&mut self) -> Result<(), Rejection> {
        if self.account == AccountId::DEFAULT {
            self.named.extend(operator::list(self.rows)?.into_iter().map(|(user, _)| user));
        }
        Ok(())
    }

    fn add_administrators(&mut self) -> Result<(), Rejection> {
        self.add_root()?;
        self.add_operators()?;

        for (key, _) in tables::ROLE.revisions(self.rows, self.account) {
            let name = role::name_in(&key, 0)?;
            if role::is_administrative(self.rows, self.account, &name)? {
                self.add_role(&name)?;
            }
        }
        Ok(())
    }
}
