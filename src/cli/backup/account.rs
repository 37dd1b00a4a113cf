//! Restores one account of the running cluster, and prints what that does to access.

use std::fmt::Write as _;
use std::path::Path;

use clap::Args;
use serde::{Deserialize, Serialize};

use super::{Report, describe_left_to_do, in_path, off_runtime};
use crate::app::KeyRing;
use crate::auth::key_file::KeySource;
use crate::config::Config;
use crate::domain::federation::ProviderId;
use crate::domain::restore::{self, RestoreOptions};
use crate::say;
use crate::terminal::printable;
use crate::{Failure, transfer};

/// The flags of a restore that compares accounts with a newer state.
#[derive(Debug, Args)]
pub(crate) struct AccountArgs {
    /// With a target or --account, only show the point, who would get access back and what would be left out.
    #[arg(long)]
    pub(super) dry_run: bool,
    /// With --to or --account, enable no user or service account that was disabled or deleted since.
    #[arg(long)]
    keep_disabled: bool,
    /// With --account, also restore this deleted identity provider and its identities. Can be repeated.
    #[arg(long, value_name = "ID", requires = "account")]
    provider: Vec<String>,
}

/// The response of the node.
#[derive(Debug, Deserialize)]
struct Restored {
    account: String,
    backup_revision: u64,
    backup_created_at: String,
    rows: u64,
    revision: u64,
    changes: Option<Changes>,
}

#[derive(Debug, Deserialize, Serialize)]
pub(super) struct Changes {
    pub(super) new_account: bool,
    enabled: List,
    regained: List,
    disabled: List,
    protected: List,
    left_out: List,
}

#[derive(Debug, Deserialize, Serialize)]
struct List {
    total: usize,
    items: Vec<Item>,
}

#[derive(Debug, Deserialize, Serialize)]
struct Item {
    kind: String,
    id: String,
    name: String,
    detail: String,
}

/// The items of a list in the text output.
const SHOWN: usize = 20;
pub(super) const DELETES_NEWER: &str = "Going back deletes all users, service accounts, groups, roles, applications and API keys created after that point.";
pub(super) const DRY_RUN: &str = "\nThis was a dry run: nothing has changed.\n";

/// `name` is what the user calls the file.
pub(super) async fn restore(
    config: &Config,
    (file, name): (&Path, &Path),
    account: &str,
    args: &AccountArgs,
    keep_api_keys: bool,
    json: bool,
) -> Result<(), Failure> {
    let path = prepare_route(config, account, args, keep_api_keys).await?;

    // The node checks the file too. But it would refuse a long file in the middle of the upload, and its reason
    // would be lost.
    let keys = KeySource::of(config);
    let checked = file.to_owned();
    off_runtime(move || Report::of(&checked, &KeyRing::given(keys)?)).await?;

    let response = transfer::post_file(config, &path, file).await?;
    if json {
        say(response.trim_end());
    } else {
        say(describe(&serde_json::from_str(&response)?, name, args.dry_run, keep_api_keys).trim_end());
    }
    Ok(())
}

/// The path and query for the upload. Fails if the node would ignore the query.
pub(super) async fn prepare_route(
    config: &Config,
    account: &str,
    args: &AccountArgs,
    keep_api_keys: bool,
) -> Result<String, Failure> {
    let path = format!("/v1/cluster/accounts/{}/restore{}", in_path(account)?, args.query(keep_api_keys)?);
    if keep_api_keys || args.is_any_set() {
        check_has_options(config).await?;
    }
    Ok(path)
}

impl AccountArgs {
    pub(super) fn to_options(&self) -> Result<RestoreOptions, Failure> {
        let providers = self.provider.iter().map(|id| ProviderId::parse(id)).collect::<Result<_, _>>()?;
        Ok(RestoreOptions { keeps_disabled: self.keep_disabled, providers, keeps_api_keys: false })
    }

    fn query(&self, keep_api_keys: bool) -> Result<String, Failure> {
        let mut parameters = Vec::new();
        if self.dry_run {
            parameters.push("dry_run=true".to_owned());
        }
        if self.keep_disabled {
            parameters.push("keep_disabled=true".to_owned());
        }
        if keep_api_keys {
            parameters.push("keep_api_keys=true".to_owned());
        }
        if !self.provider.is_empty() {
            for id in &self.provider {
                ProviderId::parse(id)?;
            }
            parameters.push(format!("providers={}", self.provider.join(",")));
        }

        Ok(if parameters.is_empty() { String::new() } else { format!("?{}", parameters.join("&")) })
    }

    pub(super) fn is_any_set(&self) -> bool {
        self.dry_run || self.keep_disabled || !self.provider.is_empty()
    }
}

/// A node of an earlier release ignores the query, and would restore the account without the options.
async fn check_has_options(config: &Config) -> Result<(), Failure> {
    let reports: serde_json::Value =
        serde_json::from_str(&crate::operator::ask(config, "GET", "/v1/cluster/reports").await?)?;

    // Both came with the same release.
    if reports.get("pending").is_none() {
        return Err("the node runs an earlier release, which has no options for a restore: restart it with this binary".into());
    }
    Ok(())
}

fn describe(done: &Restored, file: &Path, is_dry_run: bool, keep_api_keys: bool) -> String {
    let verb = if is_dry_run { "would be" } else { "is" };
    let mut text = format!("account {} {verb} restored to {}\n", done.account, file.display());
    let _ = writeln!(text, "backup    revision {} of {}", done.backup_revision, done.backup_created_at);
    let _ = writeln!(text, "rows      {}", done.rows);
    let _ = writeln!(text, "revision  {}", done.revision);

    if let Some(changes) = &done.changes {
        changes.describe(&describe_left_to_do(keep_api_keys), &mut text);
    }

    if is_dry_run {
        text.push_str(DRY_RUN);
    }
    text
}

impl Changes {
    /// The lists, and what follows from them. `left_to_do` is for an account that is new to the cluster.
    pub(super) fn describe(&self, left_to_do: &str, text: &mut String) {
        self.describe_lists(text);

        if self.left_out.items.iter().any(|item| item.kind == "identity_provider") {
            text.push_str("\nTo restore an identity provider too, run the command with --provider ID.\n");
        }
        if self.new_account {
            let _ = write!(text, "\nThe account is new to this cluster. {left_to_do}");
        } else {
            let passwords = if self.protected.total == 0 { "Passwords" } else { "Other passwords" };
            let _ = writeln!(text, "\n{DELETES_NEWER}");
            let _ = writeln!(
                text,
                "{passwords} are those of the backup. Tell users who have changed theirs since."
            );
            text.push_str(
                "A restore cancels open access reviews, pending access requests and activations.\n",
            );
        }
    }

    pub(super) fn describe_lists(&self, text: &mut String) {
        self.enabled.describe("Enabled again", text);
        self.regained.describe("Groups, roles, permissions and parents regained", text);
        self.disabled.describe("Disabled, although enabled in the backup", text);
        self.protected.describe("Password not taken from the backup, because it was revoked since", text);
        self.left_out.describe("Not taken from the backup", text);
    }
}

impl From<&restore::Report> for Changes {
    fn from(report: &restore::Report) -> Self {
        Self {
            new_account: report.is_new,
            enabled: List::from(&report.enabled),
            regained: List::from(&report.regained),
            disabled: List::from(&report.disabled),
            protected: List::from(&report.protected),
            left_out: List::from(&report.left_out),
        }
    }
}

impl From<&restore::Items> for List {
    fn from(list: &restore::Items) -> Self {
        let convert =
            |restore::Item { kind, id, name, detail }| Item { kind: kind.to_owned(), id, name, detail };
        let total = usize::try_from(list.total).unwrap_or(usize::MAX);
        Self { total, items: list.items.iter().cloned().map(convert).collect() }
    }
}

impl List {
    fn describe(&self, title: &str, text: &mut String) {
        if self.total == 0 {
            return;
        }

        let _ = writeln!(text, "\n{title}: {}", self.total);
        for Item { kind, name, detail, .. } in self.items.iter().take(SHOWN) {
            let subject = format!("{} {name}", kind.replace('_', " "));
            let separator = if detail.is_empty() { "" } else { ": " };
            let _ = writeln!(text, "  {}", printable(&format!("{}{separator}{detail}", subject.trim_end())));
        }
        if self.total > SHOWN {
            let _ = writeln!(text, "  and {} more; --json lists up to 1,000", self.total - SHOWN);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restore_says_that_it_cancels_reviews() {
        let empty = || List { total: 0, items: Vec::new() };
        for new_account in [false, true] {
            let changes = Changes {
                new_account,
                enabled: empty(),
                regained: empty(),
                disabled: empty(),
                protected: empty(),
                left_out: empty(),
            };

            let mut text = String::new();
            changes.describe(&describe_left_to_do(false), &mut text);
            assert!(text.contains("open access reviews"), "{text}");
        }
    }

    #[test]
    fn a_long_list_is_cut_and_names_cannot_control_the_terminal() {
        let item = |number| Item {
            kind: "service_account".to_owned(),
            id: String::new(),
            name: format!("\u{1b}{number}"),
            detail: "role x".to_owned(),
        };
        let list = List { total: 5_000, items: (0..1_000).map(item).collect() };

        let mut text = String::new();
        list.describe("Regained", &mut text);

        assert!(text.starts_with("\nRegained: 5000\n  service account \u{fffd}0: role x\n"), "{text}");
        assert!(text.ends_with("  and 4980 more; --json lists up to 1,000\n"), "{text}");
    }
}
