//! The changes that a node derives from what it has read. Each can be repeated, and one that is skipped does not stop the others.

use serde::{Deserialize, Serialize};

use super::details::UserDetails;
use super::groups::{self, GroupEntry};
use super::replica::Replica;
use super::users::{self, UserEntry};
use crate::authority::{Caller, administrators};
use crate::directory::{self, Directory, ExternalName};
use crate::effective::{self, Grantor};
use crate::federation::Provider;
use crate::federation::former_owner::EndedSubject;
use crate::import::attempt;
use crate::rows::overlay::{Changes, Overlay};
use crate::{AccountId, Context, GroupId, Origin, Read, Rejection, Timestamp, UserId, guard, level};

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Change {
    /// Creates, takes over or updates the user of an entry. `new_id` is the ID of the user if one is created.
    User {
        new_id: UserId,
        entry: UserEntry,
    },
    /// Disables a user whose entry is gone.
    MissingUser(UserId),
    /// The same as `User`, without the members.
    Group {
        new_id: GroupId,
        entry: GroupEntry,
    },
    /// Frees the name of a group whose entry is gone. Its roles must not pass to a successor.
    RetireGroup(GroupId),
    AddMembers {
        group: GroupId,
        users: Vec<UserId>,
    },
    RemoveMembers {
        group: GroupId,
        users: Vec<UserId>,
    },
    /// The same as `User`, with attributes and an end date.
    UserWithDetails {
        new_id: UserId,
        entry: UserEntry,
        details: UserDetails,
    },
    /// The server shows these users and groups exactly as they are stored: see [`super::replica`].
    Agreement(Vec<ExternalName>),
    /// Disables a user whose entry says so, but is unusable or no longer matches the settings.
    DisabledUser {
        user: UserId,
        changed_at: u64,
    },
}

/// What changes have done.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counts {
    pub users_created: u64,
    pub users_updated: u64,
    pub users_disabled: u64,
    pub groups_created: u64,
    pub groups_updated: u64,
    pub members_added: u64,
    pub members_removed: u64,
}

/// The result of one change. It can have both: a user is disabled even if the new name is taken.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Outcome {
    pub counts: Counts,
    pub skip: Option<Skip>,
    /// Whether an agreement was stored, which `counts` does not show.
    pub is_agreed: bool,
}

/// Why an entry was not stored.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Skip {
    #[error("it has no user yet, and `create` is off")]
    NotCreated,
    #[error("its email address is not in `domains`")]
    DomainNotAllowed,
    #[error("another user has its username")]
    NameTaken,
    #[error("another user has its email address")]
    EmailTaken,
    #[error("its user is an administrator or belongs to another directory, and must be handed over first")]
    NotHandedOver,
    #[error("another group has its name")]
    GroupNameTaken,
    #[error("its attributes have more than 8 KiB, so the largest were left out")]
    AttributesTooLarge,
    #[error("another server has shown it otherwise, and this one may lag behind")]
    MayBeOutdated,
    #[error(
        "it is disabled, and this server may lag behind. If that lasts, change the user's source to Local and back"
    )]
    StaysDisabled,
    #[error("{0}")]
    Ended(EndedSubject),
    #[error("{0}")]
    Rejected(Rejection),
}

/// Changes whose effects stay in the memory of one node: for a dry run, and to keep those without an effect out of the log.
#[derive(Debug, Default)]
pub struct Rehearsal(Changes);

/// A provider with its directory, and when its server was read.
pub(super) struct Source<'s> {
    pub(super) provider: &'s Provider,
    pub(super) directory: Directory,
    pub(super) read_at: Timestamp,
    /// `None` below [`level::DOMAIN_CONTROLLERS`].
    pub(super) replica: Option<&'s Replica>,
}

/// The most changes of a command. They fit a log entry even with the longest names.
pub const MAX_CHANGES: usize = 64;
/// The most users of a change of members. So many are reviewed for lost access without a sweep.
pub const MAX_MEMBERS: usize = 100;

/// Newer than every stored row.
const REVISION: u64 = u64::MAX;

impl Change {
    /// Whether it disables a user.
    pub(crate) const fn disables(&self) -> bool {
        matches!(
            self,
            Self::MissingUser(_)
                | Self::DisabledUser { .. }
                | Self::User { entry: UserEntry { is_disabled: true, .. }, .. }
                | Self::UserWithDetails { entry: UserEntry { is_disabled: true, .. }, .. }
        )
    }

    pub(super) const fn level(&self) -> u32 {
        let is_newer =
            matches!(self, Self::UserWithDetails { .. } | Self::Agreement(_) | Self::DisabledUser { .. });
        if is_newer { level::DOMAIN_CONTROLLERS } else { level::LDAP_SOURCES }
    }

    pub(super) fn apply(&self, context: &mut Context<'_>, source: &Source<'_>) -> Result<Outcome, Rejection> {
        if self.disables() {
            keep_last_administrator(context, |context| self.execute(context, source))
        } else {
            self.execute(context, source)
        }
    }

    fn execute(&self, context: &mut Context<'_>, source: &Source<'_>) -> Result<Outcome, Rejection> {
        match self {
            Self::User { new_id, entry } => {
                users::store(context, source, *new_id, entry, &UserDetails::default())
            }
            Self::UserWithDetails { new_id, entry, details } => {
                users::store(context, source, *new_id, entry, details)
            }
            Self::Agreement(subjects) => {
                let mut outcome = Outcome::default();
                for subject in subjects.iter().take(MAX_MEMBERS) {
                    outcome.is_agreed |= source.record_agreement(context, subject)?;
                }
                Ok(outcome)
            }
            Self::MissingUser(user) => users::disable(context, source, *user, None),
            Self::DisabledUser { user, changed_at } => {
                users::disable(context, source, *user, Some(*changed_at))
            }
            Self::Group { new_id, entry } => groups::store(context, source, *new_id, entry),
            Self::RetireGroup(group) => groups::retire(context, source, *group),
            Self::AddMembers { group, users } => {
                let by = Grantor::of(effective::Source::Directory(source.directory.id));
                guard::attribute(context, &by, |context| groups::add_members(context, source, *group, users))
            }
            Self::RemoveMembers { group, users } => groups::remove_members(context, source, *group, users),
        }
    }
}

/// The account `default` has no root user who could correct a wrong filter.
pub(super) fn keep_last_administrator(
    context: &mut Context<'_>,
    change: impl FnOnce(&mut Context<'_>) -> Result<Outcome, Rejection>,
) -> Result<Outcome, Rejection> {
    if context.account != AccountId::DEFAULT {
        return change(context);
    }

    let before = administrators::find(context.rows)?;
    let stored = attempt(context, |context| {
        let outcome = change(context)?;
        if administrators::find(context.rows)? < before {
            return Err(Rejection::Misplaced("the last administrator stays enabled".to_owned()));
        }
        Ok(outcome)
    })?;
    Ok(stored.unwrap_or_else(|rejection| Skip::Rejected(rejection).into()))
}

impl Outcome {
    pub fn has_effect(&self) -> bool {
        self.is_agreed || !self.counts.is_empty()
    }
}

impl Counts {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

impl std::ops::AddAssign for Counts {
    fn add_assign(&mut self, other: Self) {
        self.users_created += other.users_created;
        self.users_updated += other.users_updated;
        self.users_disabled += other.users_disabled;
        self.groups_created += other.groups_created;
        self.groups_updated += other.groups_updated;
        self.members_added += other.members_added;
        self.members_removed += other.members_removed;
    }
}

impl From<Skip> for Outcome {
    fn from(skip: Skip) -> Self {
        Self { skip: Some(skip), ..Self::default() }
    }
}

impl From<Counts> for Outcome {
    fn from(counts: Counts) -> Self {
        Self { counts, ..Self::default() }
    }
}

impl Rehearsal {
    /// `base` with the changes.
    pub fn rows<'r>(&'r mut self, base: &'r dyn Read) -> impl Read + 'r {
        Overlay { base, changes: &mut self.0, revision: REVISION }
    }

    /// Runs the real rules on a change that was read at `read_at`.
    pub fn apply(
        &mut self,
        base: &dyn Read,
        (account, provider): (AccountId, &Provider),
        (read_at, replica): (Timestamp, Option<&Replica>),
        change: &Change,
    ) -> Result<Outcome, Rejection> {
        let (level, source) = (level::of(base)?, Source::new(base, account, provider, (read_at, replica))?);
        let rows = &mut Overlay { base, changes: &mut self.0, revision: REVISION };
        let (caller, origin) = (&Caller::System, &Origin::default());
        change.apply(
            &mut Context {
                rows,
                level,
                account,
                at: read_at,
                revision: REVISION,
                caller,
                origin,
                address: None,
            },
            &source,
        )
    }
}

impl<'s> Source<'s> {
    pub(super) fn new(
        rows: &dyn Read,
        account: AccountId,
        provider: &'s Provider,
        (read_at, replica): (Timestamp, Option<&'s Replica>),
    ) -> Result<Self, Rejection> {
        let found = directory::find(rows, account, super::directory_id(provider.uid))?;
        let directory = found.ok_or(Rejection::NotFound(crate::Noun::Provider))?.value;
        Ok(Self { provider, directory, read_at, replica })
    }
}
