//! Whom a change would activate or deactivate in provisioned applications.

use super::comparison::Outcome;
use super::written::Application;
use super::{Privilege, Sides};
use crate::openid::access::{self, Access};
use crate::openid::client;
use crate::provisioning::{self, State};
use crate::{ProvisioningId, Rejection, UserId};

/// An application that is provisioned after the change. Its rules count even while the client is disabled.
pub(super) struct Provisioned {
    pub(super) application: Application,
    id: ProvisioningId,
    state: State,
}

impl Provisioned {
    pub(super) fn list(sides: Sides<'_>) -> Result<Vec<Self>, Rejection> {
        let Sides { before, after, account, .. } = sides;
        let mut found = Vec::new();
        for (id, row) in provisioning::list(after, account)? {
            // A new client has no links, and a warning of its own.
            let Some(client) = client::find(before, account, &id)? else { continue };
            let rule_before = access::of(before, account, &id)?.unwrap_or_else(Access::open);
            let rule_after = access::of(after, account, &id)?.unwrap_or_else(Access::open);

            let application = Application::new(id, client.value.name, rule_before, rule_after);
            found.push(Self { application, id: row.value.id, state: row.value.state });
        }
        Ok(found)
    }

    /// A deactivation counts also while provisioning is paused, because it follows when that ends.
    pub(super) fn compare(
        &self,
        sides: Sides<'_>,
        user: UserId,
    ) -> Result<Option<(Privilege, Outcome)>, Rejection> {
        let Sides { before, after, account, .. } = sides;
        let Application { id, name, .. } = &self.application;
        let was_wanted = provisioning::is_wanted(before, account, id, user)?;
        if was_wanted == provisioning::is_wanted(after, account, id, user)? {
            return Ok(None);
        }

        let outcome = if was_wanted {
            let link = provisioning::find_user_link(after, account, self.id, user)?;
            link.is_some_and(|row| row.value.may_be_active()).then_some(Outcome::Lost)
        } else {
            (self.state == State::Active).then_some(Outcome::Gained)
        };
        Ok(outcome
            .map(|outcome| (Privilege::ProvisionedAccount { name: name.clone(), id: id.clone() }, outcome)))
    }
}
