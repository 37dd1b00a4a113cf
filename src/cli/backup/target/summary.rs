//! Tells the operator which point a restore reaches and what that costs, and asks for the decisions.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use conclave_cluster::ClusterId;
use conclave_cluster::state::Point;
use serde_json::{Value, json};

use crate::backup::RestoreArgs;
use crate::backup::account::{Changes, DELETES_NEWER};
use crate::clock::{LogTime, rfc3339};
use crate::domain::AccountId;
use crate::domain::restore::Rewound;
use crate::terminal::{Prompt, note};
use crate::{Failure, say};

pub(super) struct Summary {
    pub(super) target: String,
    pub(super) cluster: ClusterId,
    pub(super) point: Point,
    /// The revision from which the accounts in `rewound` go back.
    pub(super) newest_revision: u64,
    /// The point has every change that was acknowledged before this time.
    pub(super) complete_at: LogTime,
    /// Secrets that were revoked before this time stay revoked.
    pub(super) revocations_until: LogTime,
    pub(super) losses: Vec<String>,
    pub(super) rewound: BTreeMap<AccountId, Rewound>,
}

impl Summary {
    /// Prints the point. If something is lost, fails unless the operator accepts that.
    pub(super) async fn confirm(&self, args: &RestoreArgs) -> Result<(), Failure> {
        if !args.json {
            say(&self.describe(args));
        }

        let Some(loss) = self.describe_loss() else { return Ok(()) };
        note(&format!("warning: {loss}"));
        if args.options.dry_run || args.point.accept_loss || ask(args, "Restore anyway?").await? {
            return Ok(());
        }
        Err("nothing was restored. To restore in spite of this, add --accept-loss".into())
    }

    /// Whether API keys and client secrets are kept. A script must say so with the flag.
    pub(super) async fn offer_api_keys(&self, args: &RestoreArgs) -> Result<bool, Failure> {
        let until = rfc3339(self.revocations_until);
        let scope = if args.account.is_some() { ", if the account is new to this cluster" } else { "" };
        let question = format!(
            "The target is complete up to {until}. A secret that was revoked after that would work again.\n\
             Keep API keys and client secrets{scope}, so that applications keep working?"
        );
        Ok(args.keep_api_keys || ask(args, &question).await?)
    }

    /// `result` with the fields that describe the point.
    pub(super) fn add_to_json(&self, mut result: Value, is_dry_run: bool) -> Value {
        let rewound = self.rewound.iter().map(|(account, outcome)| {
            let (code, _, changes) = explain(outcome);
            json!({"account": account.as_str(), "outcome": code, "changes": changes})
        });
        let point = json!({
            "target": self.target, "backup_cluster": self.cluster.to_string(), "backup_revision": self.point.revision,
            "backup_at": rfc3339(self.point.at), "complete_at": rfc3339(self.complete_at),
            "revocations_until": rfc3339(self.revocations_until), "loss": self.describe_loss(),
            "rewound": rewound.collect::<Vec<_>>(), "dry_run": is_dry_run,
        });

        if let (Value::Object(fields), Value::Object(point)) = (&mut result, point) {
            fields.extend(point);
        }
        result
    }

    pub(super) fn describe_left_to_do(&self, keep_api_keys: bool) -> String {
        let until = rfc3339(self.revocations_until);
        let keys = if keep_api_keys { WITH_KEPT_KEYS } else { crate::backup::WITHOUT_KEYS };
        let going_back = if self.rewound.is_empty() { "" } else { AFTER_GOING_BACK };

        format!(
            "Left to do:
  - Repeat any change made after {until}, above all disabled users and revoked secrets.
{going_back}{keys}  - Resume the webhooks, and send open invitations again.
  - Repeat open access reviews. A restore cancels them, and pending access requests and activations.
  - Preview and start the provisioning of applications.
"
        )
    }

    fn describe(&self, args: &RestoreArgs) -> String {
        let mut text = format!("target    {}, cluster {}\n", self.target, self.cluster);
        let _ = writeln!(text, "point     revision {} of {}", self.point.revision, rfc3339(self.point.at));
        let _ = writeln!(text, "complete  up to {}", rfc3339(self.complete_at));

        for (account, outcome) in &self.rewound {
            let (_, sentence, changes) = explain(outcome);
            let _ = writeln!(text, "\nAccount {account} {sentence}.");
            if let Some(changes) = changes {
                changes.describe_lists(&mut text);
            }
        }
        if !self.rewound.is_empty() {
            let _ = writeln!(
                text,
                "\nSecrets that were revoked before {} stay revoked, and those created after the point are gone.\n\
                 Passwords are those of the point, except after a takeover.",
                rfc3339(self.revocations_until)
            );
        }
        if !self.rewound.is_empty() && args.account.is_none() {
            let _ = writeln!(
                text,
                "\n{DELETES_NEWER}\n\
                 To undo the restore, restore this history (--history) with --to {} into an empty data directory.\n\
                 That does not bring back sessions, invitations, or changes made in the new cluster.",
                self.newest_revision
            );
        }
        text
    }

    fn describe_loss(&self) -> Option<String> {
        let mut lines = self.losses.clone();
        for (account, outcome) in &self.rewound {
            if let Rewound::Rejected(why) = outcome {
                lines.push(format!("account {account} cannot go back: {why}"));
            }
        }
        (!lines.is_empty()).then(|| lines.join("\n"))
    }
}

/// The answer is no in a script and in a dry run.
async fn ask(args: &RestoreArgs, question: &str) -> Result<bool, Failure> {
    match Prompt::open(false).filter(|_| !args.options.dry_run) {
        Some(prompt) => prompt.decide(question).await.ok_or_else(|| "no answer: nothing was restored".into()),
        None => Ok(false),
    }
}

/// The outcome's name in JSON, its sentence, and its lists.
fn explain(outcome: &Rewound) -> (&'static str, &'static str, Option<Changes>) {
    match outcome {
        Rewound::Restored(report) => ("restored", "goes back to the point", Some(report.into())),
        Rewound::Reopened(report) => (
            "reopened",
            "was closed since. It opens again without API keys and client secrets, and all its users regain access",
            Some(report.into()),
        ),
        Rewound::KeptClosed => ("kept_closed", "was closed since, and stays closed", None),
        Rewound::Newer => ("newer", "was created since, and keeps its newest state", None),
        Rewound::Rejected(_) => ("rejected", "cannot go back, and keeps its newest state", None),
    }
}

const WITH_KEPT_KEYS: &str = "  - Restart provisioning in SCIM directories: they send only changes.\n";
const AFTER_GOING_BACK: &str =
    "  - Review who has regained access, and repeat the changes since the point that you want to keep.
  - Tell users who have changed their password since the point.
";
