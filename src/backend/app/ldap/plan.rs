//! Chooses the candidates of a search: by the indexes that the rows have anyway, by the index of names, and by the access rule.
//!
//! Results come in the order of IDs, so all matches of a prefix must be read and sorted first. A budget bounds that. A prefix that
//! exceeds it is so common that a scan soon fills a page.

use conclave_ldap::{Filter, Scope, TextTest, fold};

use super::candidates::Candidates;
use super::filter::Check;
use super::index::Index;
use super::schema::{
    Attribute, GROUP_CLASSES, POSIX_GROUP_CLASS, POSIX_USER_CLASS, SSH_USER_CLASS, USER_CLASSES,
};
use super::tree::{Key, Kind, Tree};
use crate::domain::Rejection;
use crate::domain::effective::Entitlement;
use crate::domain::ldap::posix;
use crate::domain::ldap::posix::claims::{self, NumberKind};
use crate::domain::openid::options::SharedGroups;

pub(super) struct Planner<'p> {
    tree: &'p Tree,
    /// For the rows of the tree.
    index: Option<&'p Index>,
    /// The keys that it may still read from the index.
    budget: usize,
    /// How often it may still count members, and how far.
    estimates_left: usize,
    estimate_limit: usize,
}

/// The keys of the index that a quick plan reads. Small in tests, which have few users.
const QUICK_BUDGET: usize = if cfg!(test) { 128 } else { 4_096 };
/// So few candidates are not worth an estimate of the alternative.
const FEW: usize = 16;
const MAX_ESTIMATES: usize = 16;

/// Whether the index of names can help with a filter.
pub(super) fn needs_index(filter: &Filter<Check>) -> bool {
    let mut is_needed = false;
    filter.map(&mut |check| {
        let is_login = matches!(check, Check::Equal(Attribute::Uid | Attribute::Mail, ..));
        is_needed |= !is_login && find_prefix(check).is_some();
    });
    is_needed
}

impl<'p> Planner<'p> {
    /// For the connection's own task.
    pub(super) const fn quick(tree: &'p Tree, index: Option<&'p Index>) -> Self {
        Self { tree, index, budget: QUICK_BUDGET, estimates_left: 0, estimate_limit: 0 }
    }

    /// For a thread that scans, in an account with about this many users.
    pub(super) fn thorough(tree: &'p Tree, index: Option<&'p Index>, users: usize) -> Self {
        let budget = QUICK_BUDGET.max(users / 4);
        Self { tree, index, budget, estimates_left: MAX_ESTIMATES, estimate_limit: budget }
    }

    pub(super) fn plan(
        mut self,
        base: Key,
        scope: Scope,
        filter: &Filter<Check>,
    ) -> Result<Candidates, Rejection> {
        let is_in_scope = |key: &Key| key.depth_below(base).is_some_and(|depth| scope.includes(depth));
        let mut candidates = Candidates::of([base, Key::People, Key::Groups].into_iter().filter(is_in_scope));

        for (kind, any) in [(Kind::User, Key::BEFORE_USERS), (Kind::Group, Key::BEFORE_GROUPS)] {
            if is_in_scope(&any) {
                let matching = self.plan_filter(kind, filter)?;
                let in_tree = self.plan_tree(kind)?;
                candidates.add(self.narrow(matching, in_tree)?);
            }
        }

        candidates.sort();
        Ok(candidates)
    }

    /// The entries that the tree can have at all. An application for a small team does not read all users.
    fn plan_tree(&self, kind: Kind) -> Result<Candidates, Rejection> {
        let Tree { access, viewer, shared, client, .. } = self.tree;
        Ok(match (kind, viewer, shared) {
            (Kind::User, Some(viewer), _) => Candidates::of([Key::User(*viewer)]),
            (Kind::User, None, _) if access.everyone => Candidates::all(kind),
            (Kind::User, None, _) if access.roles.is_empty() => {
                let mut admitted = Candidates::holding(access.groups.iter().copied().map(Entitlement::Group));
                admitted.add(Candidates::of(access.users.iter().copied().map(Key::User)));
                admitted
            }
            // Merging the holders of a common role is slower than a scan.
            (Kind::User, None, _) => {
                let admitted = Candidates::holding([Entitlement::Application(client.clone())]);
                let is_rare = admitted.estimate_size(self.tree, self.estimate_limit)? < self.estimate_limit;
                if is_rare { admitted } else { Candidates::all(kind) }
            }
            (Kind::Group, _, SharedGroups::Only(groups)) => {
                Candidates::of(groups.iter().copied().map(Key::Group))
            }
            (Kind::Group, _, SharedGroups::All) => Candidates::all(kind),
        })
    }

    fn plan_filter(&mut self, kind: Kind, filter: &Filter<Check>) -> Result<Candidates, Rejection> {
        match filter {
            Filter::And(parts) => parts.iter().try_fold(Candidates::all(kind), |best, part| {
                if best.count_listed() == Some(0) {
                    return Ok(best);
                }
                let other = self.plan_filter(kind, part)?;
                self.narrow(best, other)
            }),
            Filter::Or(parts) => parts.iter().try_fold(Candidates::default(), |mut all, part| {
                if !all.has_all() {
                    all.add(self.plan_filter(kind, part)?);
                }
                Ok(if all.has_all() { Candidates::all(kind) } else { all })
            }),
            Filter::Not(part) if matches!(**part, Filter::Item(Check::Undefined)) => {
                Ok(Candidates::default())
            }
            Filter::Not(_) => Ok(Candidates::all(kind)),
            Filter::Item(check) => self.plan_check(kind, check),
        }
    }

    fn plan_check(&mut self, kind: Kind, check: &Check) -> Result<Candidates, Rejection> {
        let tree = self.tree;
        Ok(match (check, kind) {
            (Check::OrInDn(..), _) => Candidates::all(kind),
            (Check::IsOneOf(groups), Kind::Group) => Candidates::of(groups.iter().copied().map(Key::Group)),
            (Check::IsMemberOf(group), Kind::User) => Candidates::holding(group.map(Entitlement::Group)),
            _ if !check.attribute().is_some_and(|attribute| self.may_have(kind, attribute)) => {
                Candidates::default()
            }
            (Check::Equal(Attribute::ObjectClass, test, _), _) if !self.may_have_class(kind, test) => {
                Candidates::default()
            }
            (
                Check::Equal(Attribute::Uid | Attribute::Mail, _, login)
                | Check::Exact(Attribute::Uid | Attribute::Mail, login),
                Kind::User,
            ) => Candidates::of(tree.user_with(login)?.map(Key::User)),
            (Check::Equal(Attribute::Cn, _, name), Kind::Group) => {
                Candidates::of(tree.group_named(name)?.map(Key::Group))
            }
            (Check::Equal(Attribute::EntryUuid, _, id), _) => {
                Candidates::of(id.trim().parse().ok().map(|id| kind.key_of(id)))
            }
            (Check::SameDn(Attribute::EntryDn, dn), _) => {
                Candidates::of(tree.find(dn)?.filter(|key| kind.is_of(*key)))
            }
            (Check::Within(attribute @ (Attribute::UidNumber | Attribute::GidNumber), range), _)
                if range.start() == range.end() =>
            {
                let number = u32::try_from(*range.start()).unwrap_or_default();
                self.plan_number(kind, *attribute, number)?
            }
            _ => self.read_index(kind, check).map_or_else(|| Candidates::all(kind), Candidates::of),
        })
    }

    fn plan_number(
        &mut self,
        kind: Kind,
        attribute: Attribute,
        number: u32,
    ) -> Result<Candidates, Rejection> {
        let Tree { rows, account, .. } = self.tree;
        let mut candidates =
            Candidates::of(posix::owner_of(rows, *account, number)?.map(|id| kind.key_of(id)));
        if kind == Kind::Group || self.tree.posix_values().is_none() {
            return Ok(candidates);
        }

        // A UID can also be the GID of a private group.
        let mut holders = Vec::from_iter(claims::first_holder(rows, *account, (NumberKind::Uid, number))?);
        if attribute == Attribute::GidNumber {
            let members = claims::list_holders(rows, *account, (NumberKind::Gid, number), self.budget + 1)?;
            if members.len() > self.budget {
                self.budget /= 2;
                return Ok(Candidates::all(kind));
            }
            self.budget -= members.len();
            holders.extend(members);
        }

        candidates.add(Candidates::of(holders.iter().map(|holder| Key::User(holder.user))));
        Ok(candidates)
    }

    /// `None` if the index cannot tell, or has more matches than the budget allows.
    fn read_index(&mut self, kind: Kind, check: &Check) -> Option<Vec<Key>> {
        let (attribute, prefix) = find_prefix(check)?;
        let column = self.index?.find_column(kind, attribute)?;

        let count = column.count(&prefix, self.budget + 1);
        if count > self.budget {
            // Counting is cheap, but a filter can have thousands of parts.
            self.budget -= self.budget / 16;
            return None;
        }
        self.budget -= count;
        Some(column.list(&prefix))
    }

    /// Candidates for the entries that are among both.
    fn narrow(&mut self, one: Candidates, other: Candidates) -> Result<Candidates, Rejection> {
        let listed = [one.count_listed(), other.count_listed()];
        if listed.iter().all(Option::is_some) {
            return Ok(one.intersect(other));
        }

        let is_obvious =
            one.has_all() || other.has_all() || listed.iter().flatten().any(|count| *count <= FEW);
        if is_obvious || self.estimates_left == 0 {
            return Ok(std::cmp::min_by_key(one, other, Candidates::guess_size));
        }

        self.estimates_left -= 1;
        let size = one.estimate_size(self.tree, self.estimate_limit)?;
        Ok(if other.estimate_size(self.tree, size)? < size { other } else { one })
    }

    /// Whether entries of this kind may have the attribute. A wrong yes only costs time.
    const fn may_have(&self, kind: Kind, attribute: Attribute) -> bool {
        use Attribute::{
            Dc, Description, DisplayName, GidNumber, GivenName, HomeDirectory, LoginShell, Mail, Member,
            MemberOf, MemberUid, Ou, Sn, SshPublicKey, Uid, UidNumber,
        };
        let is_posix = matches!(attribute, UidNumber | GidNumber | HomeDirectory | LoginShell | MemberUid);
        match kind {
            _ if attribute.is_absent() || (is_posix && !self.tree.has_posix) => false,
            Kind::User => !matches!(attribute, Dc | Ou | Description | Member | MemberUid),
            Kind::Group => !matches!(
                attribute,
                Dc | Ou | Uid | Sn | GivenName | DisplayName | Mail | UidNumber | MemberOf | SshPublicKey
            ),
        }
    }

    fn may_have_class(&self, kind: Kind, test: &TextTest) -> bool {
        let (usual, posix) = match kind {
            Kind::User => (&USER_CLASSES[..], POSIX_USER_CLASS),
            Kind::Group => (&GROUP_CLASSES[..], POSIX_GROUP_CLASS),
        };
        let has_keys = kind == Kind::User && self.tree.knows(Attribute::SshPublicKey);
        usual.iter().any(|class| test.matches(class))
            || (self.tree.has_posix && test.matches(posix))
            || (has_keys && test.matches(SSH_USER_CLASS))
    }
}

/// A column of the index, and a prefix that the key of each entry has there if it passes the check.
fn find_prefix(check: &Check) -> Option<(Attribute, String)> {
    let (attribute, start, is_whole) =
        if let Check::Equal(attribute, _, text) | Check::Exact(attribute, text) = check {
            (*attribute, fold(text), true)
        } else if let Check::Substrings(attribute, TextTest::Substrings { start, .. }) = check
            && !start.is_empty()
        {
            (*attribute, start.clone(), false)
        } else {
            return None;
        };

    // The `cn` of a user starts with the first name.
    if attribute == Attribute::GivenName {
        return Some((Attribute::Cn, start));
    }
    let column = if attribute == Attribute::DisplayName { Attribute::Cn } else { attribute };
    let is_indexed = matches!(column, Attribute::Uid | Attribute::Cn | Attribute::Sn | Attribute::Mail);
    is_indexed.then(|| (column, if is_whole { start + "\0" } else { start }))
}
