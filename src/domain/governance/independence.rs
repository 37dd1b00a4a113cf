//! Decides whether somebody is independent of the principal whose request or review item they decide: the *subject*.
//!
//! | who has set a credential of whom | result |
//! |---|---|
//! | the subject, of the decider or of the decider's application | barred |
//! | the decider, of the subject | barred if the grant is administrative: a manager must decide for those whom she has invited |
//! | either of these, but it is the password of a user, and its author holds `*` | allowed, and recorded as `self` |
//!
//! A barred decision is allowed too, and recorded as `self`, if no user could make it who is not barred. Nobody decides in their own
//! name about themselves.
//!
//! # Why a password from a holder of `*` bars nobody
//! In a small account, one such administrator has created all users. Unlike a key, a password is handed over.

use std::collections::BTreeSet;

use crate::credential::origin::{self, trusted};
use crate::{AccountId, Principal, Read, Rejection, SessionId, Timestamp, UserId, level};

/// A request, or an item of a review.
pub(crate) trait Matter {
    fn subject(&self) -> Principal;

    fn is_administrative(&self) -> Result<bool, Rejection>;

    /// A bounded number of managers and administrators.
    fn list_candidates(&self) -> Result<BTreeSet<UserId>, Rejection>;

    /// Whether the rights of the user suffice for the decision.
    fn is_within_rights_of(&self, user: UserId) -> Result<bool, Rejection>;
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Independence {
    Independent,
    /// The decision is allowed, but its record must say that decider and subject may be one person.
    SelfDecided,
    Barred(Tie),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tie {
    /// The subject is the decider, or may be able to act as the decider.
    SubjectBehindDecider,
    DeciderBehindSubject,
}

pub(crate) struct Decider<'r> {
    rows: &'r dyn Read,
    account: AccountId,
    principal: Principal,
    now: Timestamp,
    /// Itself, and whoever may be able to sign in as it.
    behind: BTreeSet<Principal>,
}

impl Independence {
    pub(crate) const fn is_barred(self) -> bool {
        matches!(self, Self::Barred(_))
    }
}

impl<'r> Decider<'r> {
    pub(crate) fn new(
        rows: &'r dyn Read,
        account: AccountId,
        (principal, session): (Principal, Option<SessionId>),
        now: Timestamp,
    ) -> Result<Self, Rejection> {
        let behind = origin::list_behind(rows, account, principal, session, now)?;
        Ok(Self { rows, account, principal, now, behind })
    }

    pub(crate) fn judge(&self, matter: &dyn Matter) -> Result<Independence, Rejection> {
        let Some(tie) = self.find_tie(matter)? else {
            let is_doubted = self.has_password_tie(matter)?;
            return Ok(if is_doubted { Independence::SelfDecided } else { Independence::Independent });
        };

        let is_last_resort = matter.subject() != self.principal
            && level::of(self.rows)? >= level::INDEPENDENCE
            && !self.has_alternative(matter)?;
        Ok(if is_last_resort { Independence::SelfDecided } else { Independence::Barred(tie) })
    }

    /// The subjects that may be barred in any matter.
    pub(crate) const fn behind(&self) -> &BTreeSet<Principal> {
        &self.behind
    }

    /// Whether the subject may be barred in an administrative matter.
    pub(crate) fn is_behind(&self, subject: Principal) -> Result<bool, Rejection> {
        Ok(origin::list_behind(self.rows, self.account, subject, None, self.now)?.contains(&self.principal))
    }

    fn find_tie(&self, matter: &dyn Matter) -> Result<Option<Tie>, Rejection> {
        if self.behind.contains(&matter.subject()) {
            return Ok(Some(Tie::SubjectBehindDecider));
        }

        let is_tied = self.is_behind(matter.subject())? && matter.is_administrative()?;
        Ok(is_tied.then_some(Tie::DeciderBehindSubject))
    }

    fn has_password_tie(&self, matter: &dyn Matter) -> Result<bool, Rejection> {
        let subject = matter.subject();
        let list_authors = |principal| trusted::list_password_authors(self.rows, self.account, principal);

        for one in &self.behind {
            if list_authors(*one)?.contains(&subject) {
                return Ok(true);
            }
        }
        Ok(list_authors(subject)?.contains(&self.principal) && matter.is_administrative()?)
    }

    /// The decider's own user counts too, because the tie may be that of an application.
    fn has_alternative(&self, matter: &dyn Matter) -> Result<bool, Rejection> {
        for user in matter.list_candidates()? {
            let other = Self::new(self.rows, self.account, (Principal::User(user), None), self.now)?;
            if other.find_tie(matter)?.is_none() && matter.is_within_rights_of(user)? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
