//! The setup for an organization, sign-up, and the slugs of accounts.

use std::fmt::Display;

use reqwest::Method;
use serde::{Deserialize, Serialize};

use super::{
    Account, AccountState, Answer, Call, Client, NewAccount, OpenedAccount, Page, Read, Setup, Write,
};
use crate::call::answer;
use crate::path::Target;
use crate::proof::Proof;
use crate::secret::Secret;

/// The organization that a cluster is set up for.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Organization {
    /// The name on hosted pages, in emails and in the console.
    pub name: String,
    /// A name that works in URLs in place of the account ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub slug: Option<String>,
    /// The URL of the cluster. By default, the `public_url` of the node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
}

impl Organization {
    /// Sets the required field.
    pub fn new(name: impl Into<String>) -> Self {
        Self { name: name.into(), slug: None, url: None }
    }
}

/// The first administrator of a cluster that was set up for an organization.
#[derive(Clone, Debug, Deserialize)]
#[non_exhaustive]
pub struct CompletedSetup {
    /// The user ID.
    pub id: String,
    pub username: String,
    /// The ID of the account `default`.
    pub account: String,
    /// Signs the administrator in to the console, once, within 5 minutes.
    pub link: Secret<String>,
}

/// What anonymous callers may create.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct SignUp {
    /// Accounts with a root user.
    pub accounts: bool,
    /// Accounts that a client key of `/api` owns.
    pub key_accounts: bool,
    /// What anybody can do on the responding node: `accounts`, `key_accounts`, and `registration` in the account `default`.
    #[serde(default)]
    pub open_to_anybody: Vec<String>,
}

/// An account with its names.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct AccountSummary {
    /// Twelve digits.
    pub id: String,
    #[serde(default)]
    pub slug: Option<String>,
    /// The name in its branding. Only responses to operators have it.
    #[serde(default)]
    pub name: Option<String>,
    /// Whether it is the main account. Only responses to operators have it.
    #[serde(default)]
    pub main: Option<bool>,
    pub state: AccountState,
}

/// The changes to an account. `None` keeps a value.
#[derive(Clone, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct AccountChanges {
    /// The new slug. An empty text removes the current one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub slug: Option<String>,
    /// Whether it is the main account.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub main: Option<bool>,
}

#[derive(Serialize)]
struct SetupBody<'b> {
    #[serde(flatten)]
    setup: &'b Setup,
    organization: &'b Organization,
}

#[derive(Serialize)]
struct NewAccountBody<'b> {
    #[serde(flatten)]
    new: &'b NewAccount,
    #[serde(skip_serializing_if = "Option::is_none")]
    slug: Option<&'b str>,
}

const SIGN_UP: &str = "/v1/cluster/sign-up";
const ACCOUNTS: &str = "/v1/cluster/accounts";

impl Client {
    /// Creates the first administrator with a setup link, and closes the cluster to strangers. Works once.
    pub fn set_up_organization(
        &self,
        setup: &Setup,
        organization: &Organization,
    ) -> Call<Answer<CompletedSetup>, Write> {
        let body = SetupBody { setup, organization };
        Call::writing(self, &Proof::Nobody, Method::POST, Target::new("/v1/setup"), answer).json(&body)
    }

    /// Shows whether anybody can create accounts.
    pub fn sign_up_settings(&self, operator_token: impl Into<Secret<String>>) -> Call<Answer<SignUp>, Read> {
        Call::reading(self, &Proof::Token(operator_token.into()), Method::GET, Target::new(SIGN_UP), answer)
    }

    /// Opens or closes sign-up. Closing both kinds also closes registration in the account `default`.
    pub fn set_sign_up(
        &self,
        operator_token: impl Into<Secret<String>>,
        accounts: bool,
        key_accounts: bool,
    ) -> Call<Answer<SignUp>, Write> {
        let body = serde_json::json!({"accounts": accounts, "key_accounts": key_accounts});
        Call::writing(self, &Proof::Token(operator_token.into()), Method::PUT, Target::new(SIGN_UP), answer)
            .json(&body)
    }

    /// Creates an account, even if sign-up is closed. A tenant creation token works in place of the operator token.
    pub fn create_account(
        &self,
        operator_token: impl Into<Secret<String>>,
        new: &NewAccount,
        slug: Option<&str>,
    ) -> Call<Answer<OpenedAccount>, Write> {
        let proof = Proof::Token(operator_token.into());
        Call::writing(self, &proof, Method::POST, Target::new(ACCOUNTS), answer)
            .json(&NewAccountBody { new, slug })
    }

    /// Like [`Client::accounts`], with slugs and names.
    pub fn account_summaries(
        &self,
        operator_token: impl Into<Secret<String>>,
        cursor: Option<&str>,
    ) -> Call<Answer<Page<AccountSummary>>, Read> {
        let target = Target::new(ACCOUNTS).query("cursor", cursor);
        Call::reading(self, &Proof::Token(operator_token.into()), Method::GET, target, answer)
    }

    /// Sets the slug of an account, or makes it the main account.
    pub fn update_account(
        &self,
        operator_token: impl Into<Secret<String>>,
        account: impl Display,
        changes: &AccountChanges,
    ) -> Call<Answer<AccountSummary>, Write> {
        let target = Target::new(ACCOUNTS).name(account);
        Call::writing(self, &Proof::Token(operator_token.into()), Method::PATCH, target, answer).json(changes)
    }
}

impl Account {
    /// Shows the ID and the slug of the account. Unlike [`Account::show`], it works for an account without a root user.
    pub fn summary(&self) -> Call<Answer<AccountSummary>, Read> {
        self.get(self.at())
    }
}
