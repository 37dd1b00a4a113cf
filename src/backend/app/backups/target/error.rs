//! Says why a backup target cannot be used, and what a restore loses.

use std::{fmt, io};

use conclave_cluster::archive::ArchiveError;

use super::{Point, StorageError};
use crate::clock::rfc3339;

/// Why a backup target cannot be read or written.
#[derive(Debug, thiserror::Error)]
pub enum TargetError {
    #[error(transparent)]
    Storage(#[from] StorageError),
    #[error(transparent)]
    Damaged(#[from] Damage),
    #[error("{0} was written by a newer release of Conclave: use a newer release")]
    NewerRelease(String),
    #[error(
        "the backup target contains no full backup: name it exactly as in `backup_target`, with its prefix. If its \
         objects were deleted from a versioned bucket, remove their delete markers"
    )]
    Empty,
    #[error("the backup target has no history {0}")]
    NoSuchHistory(String),
    #[error("the backup target contains several histories:\n  {0}")]
    SeveralHistories(String),
    #[error("that point cannot be restored; the backup target has {0}")]
    NotRestorable(String),
    #[error(transparent)]
    Io(#[from] io::Error),
}

/// An object that cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{object} {cause}")]
pub struct Damage {
    pub object: String,
    pub cause: DamageCause,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DamageCause {
    #[error("is missing")]
    Missing,
    #[error("is unreadable: {0}")]
    Unreadable(StorageError),
    #[error("is truncated, altered or swapped with another object")]
    Altered,
    #[error("is encrypted with key {0}, which is not in the key file")]
    WrongKey(String),
    #[error("has a secret that is encrypted with key {0}, which is not in the key file")]
    SecretWithWrongKey(String),
    #[error("does not give the digest that the cluster recorded at revision {0}")]
    Diverged(u64),
}

/// Why a replay has not reached its goal, or may not have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Loss {
    /// `None` if a gap has stopped the replay.
    pub damage: Option<Damage>,
    pub last_good: Point,
    /// The newest point that the history is known to have reached.
    pub newest: Point,
}

impl TargetError {
    pub(super) fn damaged(object: &str, cause: DamageCause) -> Self {
        Self::Damaged(Damage { object: object.to_owned(), cause })
    }

    pub(super) fn from_archive(object: &str, error: ArchiveError) -> Self {
        match error {
            ArchiveError::NotABackup | ArchiveError::Damaged(_) => {
                Self::damaged(object, DamageCause::Altered)
            }
            ArchiveError::WrongKey { id } => Self::damaged(object, DamageCause::WrongKey(id)),
            ArchiveError::NewerFormat { .. } => Self::NewerRelease(object.to_owned()),
            // The reader of parts wraps its errors.
            ArchiveError::Io(error) => error.downcast::<Self>().unwrap_or_else(Self::Io),
        }
    }
}

impl fmt::Display for Loss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { damage, last_good, newest } = self;
        match damage {
            Some(damage) => write!(f, "{damage}")?,
            None => f.write_str("The log has a gap, and no usable full backup follows it")?,
        }
        write!(f, ". The last good point is revision {} at {}. ", last_good.revision, rfc3339(last_good.at))?;
        if newest.revision > last_good.revision {
            write!(
                f,
                "The later changes, up to revision {} at {}, are lost",
                newest.revision,
                rfc3339(newest.at)
            )
        } else {
            f.write_str("Any later changes are lost")
        }
    }
}

/// Separates damage, which a reader may work around, from the errors that end its work.
pub(super) fn catch_damage<T>(result: Result<T, TargetError>) -> Result<Result<T, Damage>, TargetError> {
    match result {
        Err(TargetError::Damaged(damage)) => Ok(Err(damage)),
        other => other.map(Ok),
    }
}
