//! The changes that a node derives from what it has read. Each can be repeated, and one that is skipped does not stop the others.

use serde::{Deserialize, Serialize};

use super::groups::{self, GroupEntry};
use super::users::{self, UserEntry};
use crate::authority::{Caller, administrators};
use crate::directory::{self, Directory};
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
}

/// The most changes of a command. They fit a log entry even with the longest names.
pub const MAX_CHANGES: usize = 64;
/// The most users of a change of members. So many are reviewed for lost access without a sweep.
pub const MAX_MEMBERS: usize = 100;

/// Newer than every stored row.
const REVISION: u64 = u64::MAX;

impl Change {
    pub(super) fn apply(&self, context: &mut Context<'_>, source: &Source<'_>) -> Result<Outcome, Rejection> {
        let disables = matches!(
            self,
            Self::MissingUser(_) | Self::User { entry: UserEntry { is_disabled: true, .. }, .. }
        );
        if !disables || context.account != AccountId::DEFAULT {
            return self.execute(context, source);
        }
        // This account has no root user who could correct a wrong filter.
        let before = administrators::find(context.rows)?;
        let stored = attempt(context, |context| {
            let outcome = self.execute(context, source)?;
            if administrators::find(context.rows)? < before {
                return Err(Rejection::Misplaced("the last administrator stays enabled".to_owned()));
            }
            Ok(outcome)
        })?;
        Ok(stored.unwrap_or_else(|rejection| Skip::Rejected(rejection).into()))
    }

    fn execute(&self, context: &mut Context<'_>, source: &Source<'_>) -> Result<Outcome, Rejection> {
        match self {
            Self::User { new_id, entry } => users::store(context, source, *new_id, entry),
            Self::MissingUser(user) => users::disable_missing(context, source, *user),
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
        Self { counts: Counts::default(), skip: Some(skip) }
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
        read_at: Timestamp,
        change: &Change,
    ) -> Result<Outcome, Rejection> {
        let (level, source) = (level::of(base)?, Source::new(base, account, provider, read_at)?);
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
        read_at: Timestamp,
    ) -> Result<Self, Rejection> {
        let found = directory::find(rows, account, super::directory_id(provider.uid))?;
        let directory = found.ok_or(Rejection::NotFound(crate::Noun::Provider))?.value;
        Ok(Self { provider, directory, read_at })
    }
}
