//! Lets users swap their names or email addresses, which an application keeps unique. One of them gets a temporary one.

use conclave_scim::outbound::User;

use super::draft::Draft;
use super::resource::short_hash;
use super::schedule::Priority;
use super::worker::{Halt, Host, Scim, Worker};
use crate::domain::UserId;

/// The most other users in a cycle of names.
const MAX_PARTNERS: usize = 8;

impl<H: Host> Worker<H> {
    /// After a conflict: frees the user's old name if that resolves it, and returns what the application has accepted.
    pub(super) async fn free_swapped_name(
        &self,
        scim: &mut Scim<H>,
        draft: &Draft,
        remote_id: &str,
        intended: &User,
    ) -> Result<Option<User>, Halt> {
        let Some(partners) = self.find_swap_partners(scim, draft, intended).await? else { return Ok(None) };

        let temporary = intended.with_alias(&format!("renaming-{}", short_hash(draft.user)));
        self.check_turn()?;
        self.observe(draft.user.uuid(), scim.update_user(remote_id, &temporary).await)?;

        self.agenda.with(|agenda| {
            agenda.users.settle(draft.user);
            for partner in partners.into_iter().rev() {
                agenda.users.settle(partner);
                agenda.users.push(partner, Priority::Urgent);
            }
        });
        Ok(Some(temporary))
    }

    /// Who has the wanted name, who has the one that they want, and so on. `None` unless the last wants the user's old name:
    /// otherwise the temporary one might stay.
    async fn find_swap_partners(
        &self,
        scim: &mut Scim<H>,
        draft: &Draft,
        intended: &User,
    ) -> Result<Option<Vec<UserId>>, Halt> {
        let old_name = draft.link.match_email.as_deref().unwrap_or(&draft.link.user_name);
        let mut partners = Vec::new();
        let mut wanted = intended.clone();
        while partners.len() <= MAX_PARTNERS && !wanted.user_name().is_empty() {
            if wanted.match_email().unwrap_or(wanted.user_name()).eq_ignore_ascii_case(old_name) {
                return Ok((!partners.is_empty()).then_some(partners));
            }

            let searched = scim.find_user(wanted.user_name(), wanted.match_email()).await;
            let Some(holder) = self.observe(draft.user.uuid(), searched)? else { break };
            let Some((partner, next)) = self.find_intended_owner(&holder.id)? else { break };
            if partners.contains(&partner) {
                break;
            }
            partners.push(partner);
            wanted = next;
        }
        Ok(None)
    }

    fn find_intended_owner(&self, remote_id: &str) -> Result<Option<(UserId, User)>, Halt> {
        let rows = self.current_rows()?;
        let Some(owner) = self.target.find_owner(&rows, remote_id)? else { return Ok(None) };
        if !self.target.wants_user(&rows, owner)? {
            return Ok(None);
        }
        Ok(self.target.template.intended_user(&rows, owner)?.ok().map(|intended| (owner, intended)))
    }
}
