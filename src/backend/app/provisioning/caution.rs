//! Finds out whether an empty search proves anything. An application may hide inactive accounts, or find nothing by a filter that
//! it does not know. So a search counts only once it has found an inactive account.
//!
//! # Why not `filter=active eq false`
//! An application may show inactive accounts to that filter alone.

use conclave_scim::outbound::{EmailSearch, Error, RemoteUser};

use super::worker::{Halt, Host, Scim, Worker};
use crate::domain::UserId;

/// Which searches have found an inactive account.
#[derive(Debug, Default)]
pub(super) struct Visibility {
    /// That of the settings. Another token may see other accounts.
    revision: u64,
    /// An inactive account that has not been searched for yet.
    sample: Option<RemoteUser>,
    is_shown_by_name: bool,
    is_shown_by_email: bool,
}

impl Visibility {
    const fn suffices(&self, needs_email: bool) -> bool {
        self.is_shown_by_name && (self.is_shown_by_email || !needs_email)
    }
}

impl<H: Host> Worker<H> {
    /// Notes an account from a search or a list.
    pub(super) fn note_listed(&self, account: &RemoteUser) {
        if is_inactive(account) {
            self.with_visibility(|known| {
                if known.sample.is_none() || !account.emails().is_empty() {
                    known.sample = Some(account.clone());
                }
            });
        }
    }

    /// Whether the usual search shows inactive accounts, and with `needs_email` also that by email address.
    pub(super) async fn test_searches(
        &self,
        scim: &mut Scim<H>,
        user: UserId,
        needs_email: bool,
    ) -> Result<bool, Halt> {
        if self.with_visibility(|known| known.suffices(needs_email)) {
            return Ok(true);
        }
        let Some(sample) = self.with_visibility(|known| known.sample.clone()) else { return Ok(false) };
        let name = sample.user_name().unwrap_or_default();
        let email = sample.emails().into_iter().next();
        let matches_by_email = scim.dialect().matches_by_email();

        let mut is_shown_by_email = false;
        if let Some(email) = &email {
            let searched = self.observe(user.uuid(), scim.find_users_by_email(email).await)?;
            is_shown_by_email =
                matches!(searched, EmailSearch::Found(accounts) if accounts.iter().any(is_inactive));
        }
        let is_shown_by_name = if matches_by_email {
            is_shown_by_email
        } else {
            match self.observe(user.uuid(), scim.find_user(&name, None).await) {
                Err(Halt::Remote(Error::Rejected { .. } | Error::Uncertain { .. })) => false,
                other => other?.as_ref().is_some_and(is_inactive),
            }
        };

        Ok(self.with_visibility(|known| {
            known.sample = None;
            known.is_shown_by_name |= is_shown_by_name;
            known.is_shown_by_email |= is_shown_by_email;
            known.suffices(needs_email)
        }))
    }

    fn with_visibility<T>(&self, act: impl FnOnce(&mut Visibility) -> T) -> T {
        let revision = self.target.revision;
        self.agenda.with(|agenda| {
            if agenda.visibility.revision != revision {
                agenda.visibility = Visibility { revision, ..Visibility::default() };
            }
            act(&mut agenda.visibility)
        })
    }
}

fn is_inactive(account: &RemoteUser) -> bool {
    account.active() == Some(false)
}
