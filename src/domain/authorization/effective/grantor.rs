//! Who granted a membership, an eligibility, a binding or an entry of an access rule, and when.
//!
//! # Why not the audit log
//! It forgets after its retention, most of it is in files, and it cannot be searched by membership. Access outlives all that.
//!
//! # Why no command records it
//! [`record`] derives the grants from the rows that a command has written, so a new writer cannot forget it. The grantor is the
//! caller, unless the writer names another with [`guard::attribute`](crate::guard::attribute).

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::access_review::{kept_out, rejected};
use crate::authority::Caller;
use crate::binding::BindingKey;
use crate::end_date::Expiring;
use crate::federation::ProviderId;
use crate::group::{self, nested};
use crate::guard::Diff;
use crate::openid::access::{self, Access, Match};
use crate::openid::client::{self, ClientId};
use crate::rows::tables;
use crate::{
    AccountId, Context, GroupId, Principal, Read, Rejection, ServiceId, Timestamp, directory, level,
    membership,
};

/// Who granted something, and by which means.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grantor {
    /// The user or service account that decided, if any did. It may have been deleted since.
    pub principal: Option<Principal>,
    pub source: Source,
}

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Source {
    /// The console, the API or configuration as code.
    Direct,
    Invitation,
    Import,
    /// A SCIM client, or the sync of an LDAP provider.
    Directory(ServiceId),
    /// The group mapping or the JIT provisioning of an identity provider.
    Provider(ProviderId),
    /// The roles of users who register themselves.
    Registration,
    /// The holder of the account's key.
    AccountKey,
    /// The cluster, as in the setup.
    System,
    /// The approval of an access request, or an activation.
    Request,
}

/// The row of a grant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Granted {
    pub by: Grantor,
    pub at: Timestamp,
}

/// One thing that can be granted.
pub(crate) enum Edge<'e> {
    Member(GroupId, Principal),
    /// The second group is a member of the first.
    Nesting(GroupId, GroupId),
    /// The users of the second group may activate the first.
    Eligibility(GroupId, GroupId),
    Binding(&'e BindingKey),
    Rule(&'e ClientId, &'e Match),
}

/// The keys of the grants that a command has made and removed.
#[derive(Default)]
pub(crate) struct Edges {
    added: Vec<Vec<u8>>,
    removed: Vec<Vec<u8>>,
}

impl Grantor {
    pub(crate) const fn of(source: Source) -> Self {
        Self { principal: None, source }
    }

    pub(crate) const fn by(principal: Principal, source: Source) -> Self {
        Self { principal: Some(principal), source }
    }

    pub(crate) fn of_caller(context: &Context<'_>) -> Self {
        match *context.caller {
            Caller::SignedIn { principal: Principal::Service(id), .. }
                if directory::exists(context.rows, context.account, id) =>
            {
                Self::of(Source::Directory(id))
            }
            Caller::SignedIn { principal, .. } => Self::by(principal, Source::Direct),
            Caller::KeyHolder(_) => Self::of(Source::AccountKey),
            Caller::Anonymous | Caller::System => Self::of(Source::System),
        }
    }
}

impl Edge<'_> {
    /// The tag of the table that has the grant, and its key there.
    pub(crate) fn key(&self) -> Vec<u8> {
        match self {
            Self::Member(group, member) => {
                tables::GROUP_MEMBER.tag().path(&[&group::member_key(*group, member)])
            }
            Self::Nesting(group, child) => tables::GROUP_CHILD.tag().path(&[&nested::key(*group, *child)]),
            Self::Eligibility(group, eligible) => {
                tables::ELIGIBLE_GROUP.tag().path(&[&nested::key(*eligible, *group)])
            }
            Self::Binding(key) => match key.member() {
                Some(member) => tables::MEMBERSHIP.tag().path(&[&membership::key(&member, &key.role)]),
                None => tables::BINDING.tag().path(&[&key.to_bytes()]),
            },
            Self::Rule(client, entry) => {
                let entry = match entry {
                    Match::Everyone => vec![b'*'],
                    Match::User(user) => [b"u".as_slice(), user.uuid().as_bytes()].concat(),
                    Match::Group(group) => [b"g".as_slice(), group.uuid().as_bytes()].concat(),
                    Match::Role(role) => [b"r".as_slice(), role.as_str().as_bytes()].concat(),
                };
                tables::CLIENT_ACCESS.tag().path(&[&crate::rows::joined(client.as_str().as_bytes(), &entry)])
            }
        }
    }

    /// When it was granted, and by whom. Grants from before [`level::GRANTORS`] have no grantor, and the
    /// entries of rules from then have no time either. Eligibilities from before [`level::ELIGIBILITY_GRANTORS`] have neither.
    pub(crate) fn find_origin(
        &self,
        rows: &dyn Read,
        account: AccountId,
    ) -> Result<(Option<Timestamp>, Option<Grantor>), Rejection> {
        let since = self.find_start(rows, account)?;
        let recorded = tables::GRANTED.get(rows, account, &self.key())?.map(|row| row.value);

        Ok(match recorded {
            // An older row would be that of an earlier grant.
            Some(Granted { by, at }) if since <= Some(at) => (Some(at), Some(by)),
            Some(_) | None => (since, None),
        })
    }

    fn find_start(&self, rows: &dyn Read, account: AccountId) -> Result<Option<Timestamp>, Rejection> {
        Ok(match self {
            Self::Member(group, member) => {
                let key = group::member_key(*group, member);
                tables::GROUP_MEMBER.get(rows, account, &key)?.map(|row| row.value.since)
            }
            Self::Nesting(group, child) => {
                let key = nested::key(*group, *child);
                tables::GROUP_CHILD.get(rows, account, &key)?.map(|row| row.value.since)
            }
            Self::Binding(key) => {
                crate::binding::find(rows, account, key)?.map(|one| one.validity.created_at)
            }
            Self::Eligibility(..) | Self::Rule(..) => None,
        })
    }
}

impl Edges {
    pub(crate) fn of(diff: &Diff<'_>) -> Result<Self, Rejection> {
        let mut edges = Self::default();

        for table in [&tables::GROUP_MEMBER, &tables::GROUP_CHILD] {
            for change in diff.of(table)? {
                edges.note(table.tag().path(&[&change.key]), change.is_removed());
            }
        }
        for change in diff.of(&tables::MEMBERSHIP)? {
            // Subjects are plain names, of which older clients keep millions.
            if !matches!(membership::parse_key(&change.key)?.0, Principal::Subject(_)) {
                edges.note(tables::MEMBERSHIP.tag().path(&[&change.key]), change.is_removed());
            }
        }
        // Whoever moves the end date grants the role anew.
        for change in diff.of(&tables::BINDING)? {
            edges.note(tables::BINDING.tag().path(&[&change.key]), change.is_removed());
        }

        if diff.touches(&tables::ELIGIBLE_GROUP) && level::of(diff.after)? >= level::ELIGIBILITY_GRANTORS {
            for change in diff.of(&tables::ELIGIBLE_GROUP)? {
                edges.note(tables::ELIGIBLE_GROUP.tag().path(&[&change.key]), change.is_removed());
            }
        }

        edges.note_end_dates(diff)?;
        edges.note_rules(diff)?;
        Ok(edges)
    }

    fn note(&mut self, key: Vec<u8>, is_removed: bool) {
        if is_removed { self.removed.push(key) } else { self.added.push(key) }
    }

    /// Whoever sets, moves or removes the end date of a membership grants it anew.
    fn note_end_dates(&mut self, diff: &Diff<'_>) -> Result<(), Rejection> {
        if !diff.touches(&tables::END_DATE) || level::of(diff.after)? < level::END_DATE_GRANTORS {
            return Ok(());
        }

        for change in diff.of(&tables::END_DATE)? {
            if let Expiring::Member(group, member) = Expiring::from_key(&change.key)?
                && group::is_member(diff.after, diff.account, group, &member)
            {
                self.added.push(Edge::Member(group, member).key());
            }
        }
        Ok(())
    }

    fn note_rules(&mut self, diff: &Diff<'_>) -> Result<(), Rejection> {
        let mut clients = BTreeSet::new();
        clients.extend(diff.of(&tables::CLIENT_ACCESS)?.into_iter().map(|change| change.key));
        clients.extend(diff.of(&tables::OPENID_CLIENT)?.into_iter().map(|change| change.key));

        for key in clients {
            let client = std::str::from_utf8(&key).ok().and_then(|id| ClientId::parse(id).ok());
            let client = client.ok_or(Rejection::Damaged)?;
            let before = find_entries(&diff.before(), diff.account, &client)?;
            let after = find_entries(diff.after, diff.account, &client)?;

            self.added.extend(after.difference(&before).cloned());
            self.removed.extend(before.difference(&after).cloned());
        }
        Ok(())
    }
}

/// The keys of all entries of a client's rule. Whoever creates a client without a rule grants it to everyone.
fn find_entries(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
) -> Result<BTreeSet<Vec<u8>>, Rejection> {
    let rule = match access::of(rows, account, client)? {
        Some(rule) => rule,
        None if client::find(rows, account, client)?.is_some() => Access::open(),
        None => return Ok(BTreeSet::new()),
    };
    Ok(rule.entries().map(|entry| Edge::Rule(client, &entry).key()).collect())
}

/// Stores `by` as the grantor of the new grants, except where an inner part of the command has named one.
pub(crate) fn record(context: &mut Context<'_>, edges: &Edges, by: &Grantor) -> Result<(), Rejection> {
    for key in &edges.removed {
        tables::GRANTED.set(context.rows, context.account, key, None)?;
    }

    let granted = Granted { by: by.clone(), at: context.at };
    for key in &edges.added {
        if tables::GRANTED.revision(context.rows, context.account, key) != Some(context.revision) {
            tables::GRANTED.put(context.rows, context.account, key, &granted)?;
        }
    }
    rejected::note_edges(context, &edges.added, &edges.removed)?;
    kept_out::forget(context, &edges.added)
}

/// Deletes the grantor of a grant that goes outside the guards.
pub(crate) fn forget(context: &mut Context<'_>, edge: &Edge<'_>) -> Result<(), Rejection> {
    tables::GRANTED.set(context.rows, context.account, &edge.key(), None)
}

/// Whether the row under `key` is about the member of a group who has no row, not even a hidden one.
pub(crate) fn has_lost_member(rows: &dyn Read, account: AccountId, key: &[u8]) -> bool {
    let member = tables::GROUP_MEMBER.tag().strip_from(key);
    member.is_some_and(|member| rows.get(&tables::GROUP_MEMBER.key(account, member)).is_none())
}
