//! The subjects of a review: the applications, groups and administrative rights that it is about.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{MAX_NAMED, ReviewSettings};
use crate::GroupId;
use crate::openid::client::ClientId;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReviewSubject {
    Application(ClientId),
    Group(GroupId),
    Administrators,
}

/// One bit for each of [`ReviewSettings::list_subjects`], because each of 50,000 holders can have them all.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SubjectSet(pub u128);

const _: () = assert!(2 * MAX_NAMED < u128::BITS as usize);

/// As in the evidence, so never change it.
impl fmt::Display for ReviewSubject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Application(id) => write!(f, "client/{id}"),
            Self::Group(id) => write!(f, "group/{id}"),
            Self::Administrators => f.write_str("administrators"),
        }
    }
}

impl SubjectSet {
    pub(super) const fn with(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    pub(super) const fn without(self, other: Self) -> Self {
        Self(self.0 & !other.0)
    }

    pub(super) const fn overlaps(self, other: Self) -> bool {
        self.0 & other.0 != 0
    }
}

impl ReviewSettings {
    /// The subjects in the set.
    pub fn select_subjects(&self, set: SubjectSet) -> Vec<ReviewSubject> {
        self.list_subjects().filter(|(_, bit)| set.overlaps(*bit)).map(|(subject, _)| subject).collect()
    }

    /// Each with the set that has only this subject. Stored sets depend on the order.
    pub(super) fn list_subjects(&self) -> impl Iterator<Item = (ReviewSubject, SubjectSet)> + '_ {
        let applications = self.applications.iter().cloned().map(ReviewSubject::Application);
        let groups = self.groups.iter().copied().map(ReviewSubject::Group);
        let administrators = self.administrators.then_some(ReviewSubject::Administrators);

        applications.chain(groups).chain(administrators).zip((0..u128::BITS).map(|bit| SubjectSet(1 << bit)))
    }
}
