//! Opens and closes sign-up, and tells what strangers can still do on this node.

use super::{App, Done, Failure, Request};
use crate::domain::rows::Ungated;
use crate::domain::setup::SetupCommand;
use crate::domain::sign_up::{self, SignUp};
use crate::domain::{AccountId, Action, Read, Rejection};

/// Something that anybody can do without credentials.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exposure {
    Accounts,
    KeyAccounts,
    /// Registration in the account `default`.
    Registration,
}

impl Exposure {
    pub const ALL: [Self; 3] = [Self::Accounts, Self::KeyAccounts, Self::Registration];

    /// The name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Accounts => "accounts",
            Self::KeyAccounts => "key_accounts",
            Self::Registration => "registration",
        }
    }

    /// The words after "anybody can", or `None` for an empty list.
    pub fn describe(all: &[Self]) -> Option<String> {
        let words = all.iter().map(|exposure| match exposure {
            Self::Accounts => "create accounts",
            Self::KeyAccounts => "create key accounts",
            Self::Registration => "register in the default account",
        });
        let words: Vec<&str> = words.collect();
        let (last, others) = words.split_last()?;
        Some(if others.is_empty() { (*last).to_owned() } else { format!("{} and {last}", others.join(", ")) })
    }
}

impl App {
    /// What both the cluster and the settings of this node allow to anybody.
    pub fn exposures(&self, rows: &dyn Read) -> Result<Vec<Exposure>, Rejection> {
        let (cluster, node) = (sign_up::of(rows)?, self.settings().sign_ups);
        let registration = node.registration && sign_up::is_registration_open(&Ungated(rows))?;
        let are_open =
            [cluster.accounts && node.sign_up, cluster.key_accounts && node.key_accounts, registration];
        Ok(Exposure::ALL.into_iter().zip(are_open).filter_map(|(way, is)| is.then_some(way)).collect())
    }

    /// Logs a warning if the cluster is open to strangers.
    pub fn warn_of_exposures(&self) {
        if let Some(can) = self.exposures(&self.cluster.view()).ok().and_then(|all| Exposure::describe(&all))
        {
            tracing::warn!("sign-up is open: anybody can {can}; to close it, run `conclave sign-up close`");
        }
    }

    /// Sets what the cluster allows, on behalf of an operator.
    pub async fn set_sign_up(&self, allowed: SignUp, request: &Request) -> Result<Done, Failure> {
        let action = Action::Setup(SetupCommand::SetSignUp(allowed));
        let done = self.execute_as_system_for(AccountId::CLUSTER, action, request).await?;
        self.warn_of_exposures();
        Ok(done)
    }
}
