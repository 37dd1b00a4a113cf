//! Finds or creates the account of a user. Every account is linked or held here.
//!
//! # Why the search comes before the first link
//! A link without a remote ID means that a creation may have arrived, so whoever has its name there is deactivated with the user.
//! It is stored only after a search has found nobody. So a leaver whose turn never came is not touched.

use conclave_scim::outbound::{EmailSearch, Field, RemoteUser, User};

use super::creation::{Clearance, creation_id};
use super::draft::{Draft, Next};
use super::ownership::Ownership;
use super::plan::has_name;
use super::worker::{Halt, Host, Scim, Worker};
use crate::domain::UserId;
use crate::domain::provisioning::{HoldReason, LinkOrigin, Progress, UserLink};

/// An account that belongs to no other link.
pub(super) struct Match {
    pub(super) account: RemoteUser,
    ownership: Ownership,
}

const TAKEN: &str = "The matching user in the application is linked to another user, perhaps a deleted one.";
const UNPROVEN: &str = "An account in the application has this username, but not the user's confirmed email address. \
                        If it is theirs, set the address there and sync. Otherwise change the username.";

impl<H: Host> Worker<H> {
    /// Sends searches or a creation. A match is changed only in a later round, once its link is stored.
    pub(super) async fn link_user(
        &self,
        scim: &mut Scim<H>,
        draft: &mut Draft,
        intended: &User,
    ) -> Result<(), Halt> {
        let link = &draft.link;
        let is_renamed = !has_name(link, intended);
        let is_announced = matches!(link.progress, Progress::Sending { .. });
        let may_exist =
            is_announced || matches!(link.progress, Progress::Deactivated { is_read_back: false, .. });
        let is_absent = self.agenda.with(|agenda| agenda.absent.remove(&draft.user))
            == Some((self.target.revision, creation_id(intended)));
        if is_announced && !is_renamed && is_absent {
            return Box::pin(self.create_user(scim, draft, intended)).await;
        }

        if may_exist
            && is_renamed
            && let Some(found) = self.search_stored_name(scim, draft).await?
            && found.ownership != Ownership::Unproven
        {
            self.adopt_for_update(draft, &found);
            if draft.evidence.is_match_held() {
                // Otherwise a search for the new name would end the hold at once.
                draft.set_name(intended);
            }
            return Ok(());
        }
        self.search_user(scim, draft, intended).await
    }

    /// The account with the name of the link, unless it is somebody else's.
    pub(super) async fn search_stored_name(
        &self,
        scim: &mut Scim<H>,
        draft: &Draft,
    ) -> Result<Option<Match>, Halt> {
        let UserLink { user_name, match_email, remote_id, .. } = &draft.link;
        if user_name.is_empty() {
            return Ok(None);
        }

        self.check_turn()?;
        let searched = scim.find_user(user_name, match_email.as_deref()).await;
        let Some(account) = self.observe(draft.user.uuid(), searched)? else { return Ok(None) };
        if remote_id.as_ref() != Some(&account.id) && account.has_other_external_id(&draft.user.to_string()) {
            return Ok(None);
        }
        self.judge_match(draft.user, account)
    }

    /// An account with the user's email address, under whatever name.
    pub(super) async fn search_email(
        &self,
        scim: &mut Scim<H>,
        draft: &Draft,
    ) -> Result<Option<Match>, Halt> {
        if !draft.can_hold() || scim.dialect().matches_by_email() {
            return Ok(None);
        }
        let present = self.target.find_present_values(&self.current_rows()?, draft.user)?;
        let Some(email) = present.as_ref().and_then(|user| user.value(&Field::EMAIL)) else {
            return Ok(None);
        };

        let searched = scim.find_users_by_email(email).await;
        let EmailSearch::Found(accounts) = self.observe(draft.user.uuid(), searched)? else {
            return Ok(None);
        };
        self.choose_match(draft, accounts)
    }

    /// `None` if all accounts belong to other links.
    fn choose_match(&self, draft: &Draft, accounts: Vec<RemoteUser>) -> Result<Option<Match>, Halt> {
        let mut matches = Vec::new();
        for account in accounts {
            matches.extend(self.judge_match(draft.user, account)?);
        }
        let is_ambiguous = matches.len() > 1;
        let best = matches
            .into_iter()
            .min_by_key(|found| (found.ownership != Ownership::Created, !found.account.is_active()));
        Ok(best.map(|found| {
            let is_foreign = found.account.has_other_external_id(&draft.user.to_string());
            let is_guess = (is_ambiguous || is_foreign) && found.ownership != Ownership::Created;
            if is_guess { Match { ownership: Ownership::Doubtful, ..found } } else { found }
        }))
    }

    /// Links the account or holds it. Returns whether it is linked.
    pub(super) fn adopt(&self, draft: &mut Draft, found: &Match) -> bool {
        self.agenda.with(|agenda| agenda.uncreated.remove(&draft.user));
        let origin = match found.ownership {
            Ownership::Created => LinkOrigin::Created,
            Ownership::Doubtful | Ownership::Unproven if draft.can_hold() => {
                draft.unlink();
                draft.hold(HoldReason::Match, &found.account.id, self.host.now());
                return false;
            }
            Ownership::Trusted | Ownership::Doubtful | Ownership::Unproven => LinkOrigin::Matched,
        };

        draft.set_remote_id(Some(found.account.id.clone()));
        draft.evidence.origin = Some(origin);
        draft.note_account(&found.account);
        true
    }

    fn adopt_for_update(&self, draft: &mut Draft, found: &Match) {
        if !self.adopt(draft, found) {
            return;
        }

        let outcome = draft.note_account(&found.account);
        if draft.pass_restore(&found.account.id, outcome, self.host.now()) {
            self.announce(draft);
        }
    }

    async fn search_user(&self, scim: &mut Scim<H>, draft: &mut Draft, intended: &User) -> Result<(), Halt> {
        let searched = scim.find_user(intended.user_name(), intended.match_email()).await;
        let named = self.observe(draft.user.uuid(), searched)?;
        let doubts = self.target.find_doubts(&self.host.view(), draft.user, intended)?;
        if named.is_none() && doubts.is_none() {
            draft.next = Next::AtOnce;
            return Ok(());
        }
        let may_have_own_account = self.target.may_have_own_account(&self.host.view(), draft.user)?;

        let found = if let Some(account) = named {
            self.note_listed(&account);
            draft.set_name(intended);
            Some(self.judge_match(draft.user, account)?.ok_or_else(|| reject_match(draft, TAKEN))?)
        } else if let Some(doubts) = doubts.filter(|doubts| doubts.is_any()) {
            let clearance = Box::pin(self.clear_creation(scim, draft.user, intended, doubts)).await?;
            let id = creation_id(intended);
            let is_confirmed = draft.evidence.confirmed_creation.as_ref() == Some(&id);

            match clearance {
                Clearance::Postponed(delay) => {
                    draft.next = Next::After(delay);
                    return Ok(());
                }
                Clearance::Found(accounts) => {
                    draft.set_name(intended);
                    Some(self.choose_match(draft, accounts)?.ok_or_else(|| reject_match(draft, TAKEN))?)
                }
                Clearance::Held(reason) if reason == HoldReason::RestoredCreation || !is_confirmed => {
                    draft.set_name(intended);
                    draft.hold(reason, &id, self.host.now());
                    return Ok(());
                }
                Clearance::Held(_) | Clearance::Granted => None,
            }
        } else if may_have_own_account {
            self.search_email(scim, draft).await?
        } else {
            None
        };

        draft.set_name(intended);
        match found {
            Some(found) if found.ownership == Ownership::Unproven => {
                return Err(reject_match(draft, UNPROVEN));
            }
            Some(found) => self.adopt_for_update(draft, &found),
            None if self.is_name_taken(draft.user, intended)? => return Err(reject_match(draft, TAKEN)),
            None => self.announce_creation(draft, intended),
        }
        draft.next = Next::AtOnce;
        Ok(())
    }

    fn announce_creation(&self, draft: &mut Draft, intended: &User) {
        self.agenda.with(|agenda| {
            agenda.absent.insert(draft.user, (self.target.revision, creation_id(intended)));
            if draft.link.progress == Progress::Unsent {
                agenda.uncreated.insert(draft.user);
            }
        });

        // A rejected user stays failed while the creation is repeated.
        let error = draft.link.error.take();
        self.announce(draft);
        draft.link.error = error;
        // A restore stays unchecked: the creation may still lead to an inactive account.
        draft.evidence.hold = None;
    }

    async fn create_user(&self, scim: &mut Scim<H>, draft: &mut Draft, intended: &User) -> Result<(), Halt> {
        let is_only_attempt = self.agenda.with(|agenda| agenda.uncreated.remove(&draft.user));
        let result = self.observe(draft.user.uuid(), scim.create_user(intended).await);

        let is_rejected = matches!(&result, Err(Halt::Remote(error)) if error.is_definite());
        if is_only_attempt && is_rejected {
            // The draft is not stored if the user has left meanwhile.
            self.agenda.with(|agenda| agenda.uncreated.insert(draft.user));
            draft.unlink();
        }

        let account = result?;
        self.agenda.with(|agenda| {
            if let Some(index) = &mut agenda.account_index {
                index.add(&account);
            }
        });

        // Some applications respond with an account that they had before. Others only drop `externalId`.
        let has_other_name = match intended.match_email() {
            Some(email) => !account.emails().is_empty() && !account.has_email(email),
            None => account.user_name().is_some() && !account.has_user_name(intended.user_name()),
        };
        let may_be_older = has_other_name || account.has_other_external_id(&draft.user.to_string());
        let remote_id = account.id.clone();
        let Some(mut found) = self.judge_match(draft.user, account)? else {
            self.agenda.with(|agenda| agenda.returned_ids.insert(intended.user_name().to_owned(), remote_id));
            return Err(reject_match(draft, TAKEN));
        };

        if !may_be_older {
            found.ownership = Ownership::Created;
        }
        if !self.adopt(draft, &found) || found.ownership != Ownership::Created {
            return Ok(());
        }

        let outcome = draft.note_account(&found.account);
        if draft.pass_restore(&remote_id, outcome, self.host.now()) {
            self.confirm(draft, intended, Some(&found.account))?;
        }
        Ok(())
    }

    /// `None` if the account belongs to another link.
    fn judge_match(&self, user: UserId, account: RemoteUser) -> Result<Option<Match>, Halt> {
        if self.check_owner(user, &account)? {
            return Ok(None);
        }
        let ownership = self.target.judge_account(&self.host.view(), user, &account)?;
        Ok(Some(Match { account, ownership }))
    }

    /// Whether a remote user belongs to another link. That one is then compared with the application: some hide deactivated users
    /// from searches, and activate them again when their name is created.
    fn check_owner(&self, user: UserId, remote: &RemoteUser) -> Result<bool, Halt> {
        let rows = self.host.view();
        if let Some(owner) = self.target.find_owner(&rows, &remote.id)?.filter(|owner| *owner != user) {
            self.agenda.with(|agenda| agenda.check_user(owner));
        }
        Ok(self.target.is_taken(&rows, user, remote)?)
    }

    /// Whether creating this name has returned an account that still belongs to another link.
    fn is_name_taken(&self, user: UserId, intended: &User) -> Result<bool, Halt> {
        let returned = self.agenda.with(|agenda| agenda.returned_ids.get(intended.user_name()).cloned());
        let Some(remote_id) = returned else { return Ok(false) };
        Ok(self.target.find_owner(&self.host.view(), &remote_id)?.is_some_and(|owner| owner != user))
    }
}

fn reject_match(draft: &mut Draft, reason: &str) -> Halt {
    draft.unlink();
    Halt::rejected(reason)
}
