//! Suspends, resumes and closes accounts on behalf of an operator: one, or all that a tenant creation token has created.

use futures_util::future::try_join_all;

use super::{App, Done, Failure, Request};
use crate::domain::account::{self, Account};
use crate::domain::rows::{Ungated, check_available};
use crate::domain::setup::SetupCommand;
use crate::domain::tenant_token::{self, TenantTokenId};
use crate::domain::{AccountId, Action, Noun, Read, Rejection};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StateChange {
    Suspend,
    Resume,
    Close,
}

/// The result for the accounts of a token.
#[derive(Clone, Copy, Debug)]
pub struct ChangedStates {
    pub changed: usize,
    /// Those beyond the limit of one request, and those that are being restored.
    pub remaining: usize,
    pub revision: u64,
}

/// The most accounts of one request. Each has a command of its own, so that other accounts need not wait.
const MAX_PER_REQUEST: usize = 200;
const AT_ONCE: usize = 20;

impl StateChange {
    fn is_needed_for(self, account: &Account) -> bool {
        match self {
            Self::Suspend => account.is_open(),
            Self::Resume => account.is_suspended(),
            Self::Close => !account.is_closed(),
        }
    }

    fn action_for(self, account: &Account) -> Result<Action, Rejection> {
        Ok(match self {
            Self::Suspend => Action::Setup(SetupCommand::SetSuspended(true)),
            Self::Resume => Action::Setup(SetupCommand::SetSuspended(false)),
            Self::Close => Action::DeleteUser { user: account::require_root(account)? },
        })
    }
}

/// The accounts that a token has created, in any state.
pub fn list_of_token(rows: &dyn Read, token: TenantTokenId) -> Result<Vec<Account>, Rejection> {
    let mut accounts = Vec::new();
    for id in tenant_token::list_accounts(rows, token)? {
        accounts.extend(account::find(&Ungated(rows), id)?.map(|row| row.value));
    }
    Ok(accounts)
}

impl App {
    /// # Errors
    /// [`Rejection::Misplaced`] for an account without a root user, and for a closed one.
    pub async fn change_account_state(
        &self,
        id: AccountId,
        change: StateChange,
        request: &Request,
    ) -> Result<Done, Failure> {
        let view = self.rows_for(request).await?;
        let account = account::find(&view, id)?.ok_or(Rejection::NotFound(Noun::Account))?.value;

        match self.execute_as_system_for(id, change.action_for(&account)?, request).await {
            Err(Failure::Rejected(Rejection::NotFound(Noun::User))) => {
                Err(Rejection::Misplaced("the account is closed".to_owned()).into())
            }
            result => result,
        }
    }

    /// Also for a revoked token. A further call continues with the remaining accounts.
    pub async fn change_token_accounts(
        &self,
        token: TenantTokenId,
        change: StateChange,
        request: &Request,
    ) -> Result<ChangedStates, Failure> {
        let view = self.rows_for(request).await?;
        tenant_token::find_usage(&view, token)?.ok_or(Rejection::NotFound(Noun::TenantToken))?;

        let mut due = list_of_token(&view, token)?;
        due.retain(|account| change.is_needed_for(account));
        let total = due.len();
        due.retain(|account| check_available(&view, account.id).is_ok());
        due.truncate(MAX_PER_REQUEST);

        let mut revision = view.revision();
        for part in due.chunks(AT_ONCE) {
            let running = part.iter().map(|account| self.change_one_of_many(account, change, request));
            revision = try_join_all(running).await?.into_iter().fold(revision, u64::max);
        }
        Ok(ChangedStates { changed: due.len(), remaining: total - due.len(), revision })
    }

    /// Returns the revision. A retry of the request meets other accounts, so no command has its idempotency key.
    async fn change_one_of_many(
        &self,
        account: &Account,
        change: StateChange,
        request: &Request,
    ) -> Result<u64, Failure> {
        let own = Request::once(request.deadline, request.origin.clone());
        Ok(self.execute_as_system_for(account.id, change.action_for(account)?, &own).await?.revision)
    }
}
