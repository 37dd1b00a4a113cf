//! Looks for an account that a leaver's sign-in has created beside the linked one. It is only reported: it may be somebody else's.

use conclave_scim::outbound::{EmailSearch, Field};

use super::draft::Draft;
use super::worker::{Halt, Host, Scim, Worker};
use crate::domain::offboarding::last_use;
use crate::domain::provisioning::Outcome;

impl<H: Host> Worker<H> {
    /// The outcome to store, given that of the linked account.
    pub(super) async fn check_second_account(
        &self,
        scim: &mut Scim<H>,
        draft: &Draft,
        outcome: Outcome,
    ) -> Result<Outcome, Halt> {
        if !draft.can_hold() || !outcome.ends_access() {
            return Ok(outcome);
        }

        let was_found =
            draft.evidence.deactivation.is_some_and(|known| known.outcome == Outcome::SecondAccount);
        let is_found = Box::pin(self.search_second_account(scim, draft)).await?.unwrap_or(was_found);
        Ok(if is_found { Outcome::SecondAccount } else { outcome })
    }

    /// `None` if there is no telling.
    async fn search_second_account(&self, scim: &mut Scim<H>, draft: &Draft) -> Result<Option<bool>, Halt> {
        let Some(email) = self.find_sign_in_email(draft)? else { return Ok(None) };
        let searched = scim.find_users_by_email(&email).await;
        let EmailSearch::Found(accounts) = self.observe(draft.user.uuid(), searched)? else {
            return Ok(None);
        };

        let rows = self.host.view();
        for account in accounts {
            if account.is_active() && self.target.find_owner(&rows, &account.id)?.is_none() {
                return Ok(Some(true));
            }
        }
        Ok(Some(false))
    }

    /// `None` for a user who has never signed in there. Of a deleted user, at most the name in the link is left.
    fn find_sign_in_email(&self, draft: &Draft) -> Result<Option<String>, Halt> {
        let rows = self.host.view();
        if !last_use::may_have_signed_in(&rows, self.target.account, draft.user, &self.target.client)? {
            return Ok(None);
        }

        let present = self.target.find_present_values(&rows, draft.user)?;
        let email = present.as_ref().and_then(|user| user.value(&Field::EMAIL));
        let stored = Some(draft.link.user_name.as_str()).filter(|name| name.contains('@'));
        Ok(email.or(stored).map(str::to_owned))
    }
}
