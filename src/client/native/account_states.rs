//! Operators suspend, resume and close accounts.

use std::fmt::Display;

use reqwest::Method;
use serde::Deserialize;
use uuid::Uuid;

use super::{Answer, Call, Client, ListedAccount, Write};
use crate::call::answer;
use crate::path::Target;
use crate::proof::Proof;
use crate::secret::Secret;

/// What an operator does to an account with a root user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum AccountStateChange {
    /// Stops all sign-ins, tokens and emails, until it is resumed.
    Suspend,
    /// Ends a suspension. Users must sign in again.
    Resume,
    /// Closes it. It can be reopened for 30 days.
    Close,
}

/// What a request has done to the accounts of a tenant creation token.
#[derive(Clone, Copy, Debug, Deserialize)]
#[non_exhaustive]
pub struct ChangedAccounts {
    /// How many it has changed.
    pub changed: u64,
    /// How many are left for a further request.
    pub remaining: u64,
}

impl AccountStateChange {
    const fn word(self) -> &'static str {
        match self {
            Self::Suspend => "suspend",
            Self::Resume => "resume",
            Self::Close => "close",
        }
    }
}

impl Client {
    /// Suspends, resumes or closes an account.
    pub fn change_account_state(
        &self,
        operator_token: impl Into<Secret<String>>,
        account: impl Display,
        change: AccountStateChange,
    ) -> Call<Answer<ListedAccount>, Write> {
        let target = Target::new("/v1/cluster/accounts").name(account).word(change.word());
        Call::writing(self, &Proof::Token(operator_token.into()), Method::POST, target, answer)
    }

    /// The same for up to 200 of the accounts that a tenant creation token has created, also a revoked one.
    pub fn change_token_accounts(
        &self,
        operator_token: impl Into<Secret<String>>,
        token: Uuid,
        change: AccountStateChange,
    ) -> Call<Answer<ChangedAccounts>, Write> {
        let target =
            Target::new("/v1/cluster/tenant-tokens").name(token).word("accounts").word(change.word());
        Call::writing(self, &Proof::Token(operator_token.into()), Method::POST, target, answer)
    }
}
