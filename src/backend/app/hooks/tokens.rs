//! The point `token`: stores the values for the session, from where its claims are made.

use std::collections::BTreeMap;

use conclave_cluster::state::View;

use super::decision::list_hooks;
use super::request::HookCase;
use crate::app::{App, Failure, Request};
use crate::domain::hook::values::{self, HookValues, SessionValues};
use crate::domain::hook::{self, HookCommand, Point};
use crate::domain::openid::client::{self, ClientId};
use crate::domain::openid::{federated, secret};
use crate::domain::{AccountId, Action, Label, Read, Rejection, SessionId, Stored, Timestamp};
use crate::replica::Consistency;

pub(in crate::app) fn has_token_hooks(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
    resources: &[Label],
) -> Result<bool, Rejection> {
    Ok(!list_hooks(rows, account, Point::Token, Some(client), resources)?.is_empty())
}

impl App {
    /// Runs the hooks for a session that is about to be opened or refreshed, and ends by `expires_at`. Returns the rows by which to
    /// go on: if it has waited, they have all that was acknowledged meanwhile.
    pub(in crate::app) async fn run_token_hooks(
        &self,
        view: &View,
        account: AccountId,
        case: &HookCase<'_>,
        (session, expires_at): (SessionId, Timestamp),
        request: &Request,
    ) -> Result<View, Failure> {
        let mut verdict = self.run_hooks(view, account, Point::Token, case, request).await?;
        if !verdict.has_waited {
            return Ok(view.clone());
        }

        let stored = values::of(view, account, session)?;
        let mut by_hook = BTreeMap::new();
        for Stored { value: hook, .. } in hook::list(view, account)? {
            let values = match verdict.values.remove(&hook.name) {
                Some(new) => new.map(|json| HookValues { json, state_since: hook.state_since }),
                None => stored.get(&hook.name).filter(|values| values.are_of(&hook)).cloned(),
            };
            by_hook.extend(values.map(|values| (hook.name, values)));
        }

        let current = if by_hook == stored {
            self.view(Consistency::Linearizable, request.deadline).await?
        } else {
            let command = HookCommand::StoreValues { session, values: SessionValues { by_hook, expires_at } };
            let own = Request::once(request.deadline, request.origin.clone());
            self.execute_as_system_for(account, Action::Hook(command), &own).await?.view
        };

        // `apply` does not see the client's credential. An assertion is valid only once, so the client must present a new one.
        match case.client {
            Some(client) if !is_unchanged((view, &current), account, client)? => Err(Failure::HookFailed),
            Some(_) | None => Ok(current),
        }
    }
}

fn is_unchanged(
    (before, after): (&View, &View),
    account: AccountId,
    id: &ClientId,
) -> Result<bool, Rejection> {
    let read = |rows: &View| {
        let row = client::find(rows, account, id)?.map(|row| row.value);
        let workloads: Vec<_> = federated::list(rows, account, id)?.into_iter().map(|one| one.id).collect();
        Ok::<_, Rejection>((row, secret::list(rows, account, id)?, workloads))
    };
    Ok(read(before)? == read(after)?)
}
