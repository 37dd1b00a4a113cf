//! `conclave account suspend`, `resume` and `close`: for one account, or for all that a tenant creation token has created.

use clap::Args;
use serde::Deserialize;
use uuid::Uuid;

use super::account::path_of;
use super::terminal::Prompt;
use super::{Failure, PlaceArgs, operator, say};
use crate::config::Config;

#[derive(Debug, Args)]
pub(super) struct AccountsArgs {
    #[command(flatten)]
    pub(super) place: PlaceArgs,
    /// Account ID or slug.
    #[arg(required_unless_present = "created_by")]
    account: Option<String>,
    /// All accounts that the tenant creation token with this ID has created, also if it is revoked.
    #[arg(long, value_name = "TOKEN_ID", conflicts_with = "account")]
    created_by: Option<Uuid>,
}

#[derive(Deserialize)]
struct Changed {
    id: String,
    state: String,
}

#[derive(Deserialize)]
struct ChangedAccounts {
    changed: u64,
    remaining: u64,
}

pub(super) async fn close(config: &Config, args: &AccountsArgs, is_confirmed: bool) -> Result<(), Failure> {
    if !is_confirmed {
        let which = args.account.as_ref().map_or_else(
            || "all accounts of this token".to_owned(),
            |account| format!("the account {account}"),
        );
        let prompt = Prompt::open(false).ok_or("closing requires a confirmation: add --yes")?;
        if !prompt.confirm(&format!("Close {which}?")).await {
            return Err("nothing was changed".into());
        }
    }
    change(config, args, "close").await
}

/// `verb` is the last segment of the route.
pub(super) async fn change(config: &Config, args: &AccountsArgs, verb: &str) -> Result<(), Failure> {
    if let Some(token) = args.created_by {
        return change_all(config, &format!("/v1/cluster/tenant-tokens/{token}/accounts/{verb}")).await;
    }

    let path = path_of(args.account.as_deref().unwrap_or_default(), &format!("/{verb}"))?;
    let Changed { id, state } = operator::read(&operator::send(config, "POST", &path, None).await?)?;
    say(&format!("account {id} is {state}"));
    Ok(())
}

async fn change_all(config: &Config, path: &str) -> Result<(), Failure> {
    let mut total = 0;
    let remaining = loop {
        let ChangedAccounts { changed, remaining } =
            operator::read(&operator::send(config, "POST", path, None).await?)?;
        total += changed;
        if changed == 0 || remaining == 0 {
            break remaining;
        }
    };

    say(&format!("accounts changed: {total}"));
    if remaining == 0 {
        Ok(())
    } else {
        Err(format!("accounts that are being restored: {remaining}; run this again afterwards").into())
    }
}
