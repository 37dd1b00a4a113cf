//! Decides whose an account of an application is: by its link, its `externalId`, the searched value, and then any of its names.
//!
//! Only an account that provisioning has linked, or would link without a confirmation, counts as owned. Otherwise whoever can
//! create a user could hide an account from the list.

use std::collections::BTreeMap;

use conclave_cluster::state::View;
use conclave_scim::outbound::{Field, RemoteUser};

use super::{OrphanDeactivation, OrphanReason, OrphanedAccount};
use crate::app::Failure;
use crate::app::provisioning::creation::Doubts;
use crate::app::provisioning::ownership::Ownership;
use crate::app::provisioning::resource::dialect_of;
use crate::app::provisioning::target::Target;
use crate::domain::provisioning::{Outcome, orphans};
use crate::domain::user::{self, UserStatus};
use crate::domain::{Rejection, UserId};

pub(super) struct Owners {
    rows: View,
    target: Target,
    /// The users without a linked account, by the value that a search for them has, in lower case.
    unlinked: BTreeMap<String, UserId>,
}

pub(in crate::app::provisioning) enum Verdict {
    /// It belongs to an allowed user.
    Owned {
        user: UserId,
        is_inactive: bool,
    },
    /// It would wait for confirmation as this user's account. `orphan` is `None` if it is inactive.
    Held {
        user: UserId,
        orphan: Option<Box<OrphanedAccount>>,
    },
    /// It has the user's email address and another name, so it counts only if no account has the user's name.
    Similar {
        user: UserId,
        is_trusted: bool,
        orphan: Option<Box<OrphanedAccount>>,
    },
    Orphaned(Box<OrphanedAccount>),
    Inactive,
}

/// What provisioning does with an account that resembles an allowed user.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Claim {
    Links,
    Holds,
    FindsByEmail { is_trusted: bool },
    Ignores,
}

const PAGE: usize = 1_000;
const MAX_TEXT_CHARS: usize = 256;
const MAX_EMAILS: usize = 10;

impl Verdict {
    pub(in crate::app::provisioning) fn into_orphan(self) -> Option<OrphanedAccount> {
        match self {
            Self::Orphaned(orphan) => Some(*orphan),
            Self::Held { orphan, .. } | Self::Similar { orphan, .. } => orphan.map(|orphan| *orphan),
            Self::Owned { .. } | Self::Inactive => None,
        }
    }
}

impl Owners {
    /// Reads all users of the account.
    pub(super) fn index(rows: View, target: Target) -> Result<Self, Failure> {
        let mut owners = Self { rows, target, unlinked: BTreeMap::new() };
        let mut after = None;
        loop {
            let page = user::list(&owners.rows, owners.target.account, after, PAGE)?;
            let Some(last) = page.last() else { return Ok(owners) };
            after = Some(last.value.id);

            for row in page.iter().filter(|row| row.value.status != UserStatus::Deleted) {
                owners.index_user(row.value.id)?;
            }
        }
    }

    pub(super) fn judge(&self, remote: &RemoteUser) -> Result<Verdict, Failure> {
        let linked = self.target.find_owner(&self.rows, &remote.id)?;
        let evidence =
            linked.map(|user| self.target.evidence_of(&self.rows, user)).transpose()?.unwrap_or_default();
        let is_inactive =
            Outcome::of_active(remote.active(), evidence.has_shown_active) == Some(Outcome::Inactive);
        let user = if linked.is_some() { linked } else { self.find_similar(remote)? };

        let claim = match user {
            Some(user) if self.target.wants_user(&self.rows, user)? => {
                if linked.is_some() {
                    Claim::Links
                } else {
                    self.predict_claim(user, remote)?
                }
            }
            Some(_) | None => Claim::Ignores,
        };
        let is_listed = !is_inactive && claim != Claim::Links;
        let orphan =
            is_listed.then(|| self.describe(remote, user, linked.is_some())).transpose()?.map(Box::new);

        Ok(match (user, claim) {
            (Some(user), Claim::Links) => Verdict::Owned { user, is_inactive },
            (Some(user), Claim::Holds) => Verdict::Held { user, orphan },
            (Some(user), Claim::FindsByEmail { is_trusted }) => Verdict::Similar { user, is_trusted, orphan },
            (None, _) | (_, Claim::Ignores) => orphan.map_or(Verdict::Inactive, Verdict::Orphaned),
        })
    }

    fn index_user(&mut self, user: UserId) -> Result<(), Failure> {
        if self.target.find_link(&self.rows, user)?.is_some_and(|row| row.value.remote_id.is_some()) {
            return Ok(());
        }

        let intended = self.target.template.partial_user(&self.rows, user)?;
        let value = intended.match_email().unwrap_or_else(|| intended.user_name()).to_lowercase();
        // Users may share an attribute. Then the allowed one gets the account.
        if !value.is_empty()
            && (!self.unlinked.contains_key(&value) || self.target.wants_user(&self.rows, user)?)
        {
            self.unlinked.insert(value, user);
        }
        Ok(())
    }

    /// The user whose search would find this account.
    fn find_searcher(&self, remote: &RemoteUser) -> Option<UserId> {
        let is_by_email = dialect_of(self.target.settings.profile).matches_by_email();
        let values = if is_by_email { remote.emails() } else { remote.user_name().into_iter().collect() };
        values.iter().find_map(|value| self.unlinked.get(&value.to_lowercase()).copied())
    }

    /// An `externalId` that names no user comes last: an earlier identity provider may have set it.
    fn find_similar(&self, remote: &RemoteUser) -> Result<Option<UserId>, Rejection> {
        let named = parse_external_id(remote);
        if let Some(user) = named
            && user::find(&self.rows, self.target.account, user)?.is_some()
        {
            return Ok(named);
        }
        if let Some(user) = self.find_searcher(remote) {
            return Ok(Some(user));
        }

        for login in remote.emails().into_iter().take(MAX_EMAILS).chain(remote.user_name()) {
            if let Some(user) = user::find_by_login(&self.rows, self.target.account, &shorten(&login))? {
                return Ok(Some(user));
            }
        }
        Ok(named)
    }

    fn predict_claim(&self, user: UserId, remote: &RemoteUser) -> Result<Claim, Failure> {
        let Self { rows, target, .. } = self;
        let Ok(intended) = target.template.intended_user(rows, user)? else { return Ok(Claim::Ignores) };
        let is_by_email = self.find_searcher(remote) != Some(user);
        let is_found = !is_by_email
            || (intended.value(&Field::EMAIL).is_some_and(|email| remote.has_email(email))
                && target.find_link(rows, user)?.is_none_or(|row| row.value.remote_id.is_none())
                && (target.find_doubts(rows, user, &intended)?.is_some_and(Doubts::is_any)
                    || target.may_have_own_account(rows, user)?));
        if !is_found || target.is_taken(rows, user, remote)? {
            return Ok(Claim::Ignores);
        }

        Ok(match target.judge_account(rows, user, remote)? {
            Ownership::Created | Ownership::Trusted if is_by_email => {
                Claim::FindsByEmail { is_trusted: true }
            }
            Ownership::Doubtful if is_by_email => Claim::FindsByEmail { is_trusted: false },
            Ownership::Created | Ownership::Trusted => Claim::Links,
            Ownership::Doubtful => Claim::Holds,
            Ownership::Unproven => Claim::Ignores,
        })
    }

    fn describe(
        &self,
        remote: &RemoteUser,
        id: Option<UserId>,
        is_linked: bool,
    ) -> Result<OrphanedAccount, Rejection> {
        let account = self.target.account;
        let found =
            id.map(|id| user::find(&self.rows, account, id)).transpose()?.flatten().map(|row| row.value);
        let reason = match &found {
            None if id.is_some() => OrphanReason::UnknownUser,
            None => OrphanReason::NoMatch,
            Some(user) if !user.is_active() => OrphanReason::Leaver,
            Some(user) if self.target.wants_user(&self.rows, user.id)? => OrphanReason::NotLinked,
            Some(_) => OrphanReason::NoAccess,
        };

        let requested = orphans::find(&self.rows, account, self.target.settings.id, &remote.id)?;
        Ok(OrphanedAccount {
            remote_id: remote.id.clone(),
            user_name: remote.user_name().as_deref().map(shorten),
            display_name: remote.display_name().as_deref().map(shorten),
            email: remote.emails().first().map(String::as_str).map(shorten),
            is_shown_active: remote.is_active(),
            reason,
            user: id,
            login: found.filter(|user| user.status != UserStatus::Deleted).map(|user| user.login()),
            is_linked,
            deactivation: requested.map(OrphanDeactivation::from),
        })
    }
}

fn parse_external_id(remote: &RemoteUser) -> Option<UserId> {
    remote.external_id()?.parse().ok()
}

fn shorten(text: &str) -> String {
    text.chars().take(MAX_TEXT_CHARS).collect()
}
