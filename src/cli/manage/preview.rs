//! `--dry-run`, and the summary before a deletion: who would gain and lose what.

use clap::Args;
use conclave_client::Error;
use conclave_client::native::{AccessDifference, AccessPreview, AccessTally, KeptAccess, Request};
use hyper::Method;
use serde_json::{Value, json};

use super::connection::{Confirmation, Connection};
use super::print;
use crate::Failure;
use crate::terminal::{note, number, printable};

#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct DryRun {
    /// Show who would gain and lose access, and change nothing.
    #[arg(long)]
    pub(super) dry_run: bool,
}

/// Prints the preview of one action of `POST access/preview`.
pub(super) async fn show(api: &mut Connection, action: Value) -> Result<(), Failure> {
    let side_effects = list_side_effects(&action);
    let response = request(api, action).await?.map_err(|error| api.failure(&error))?;
    if api.prints_json {
        return print::json(&response);
    }

    describe(&serde_json::from_value(response)?).iter().try_for_each(|line| print::line(line))?;
    side_effects.into_iter().try_for_each(print::line)?;
    print::line("Dry run: nothing was changed.")
}

/// Asks before an irreversible action, such as `Delete the group Finance`, after a summary of its effect.
pub(super) async fn confirm(
    api: &mut Connection,
    confirmation: Confirmation,
    action: Value,
    question: &str,
) -> Result<(), Failure> {
    if !confirmation.yes {
        // A caller may be allowed to delete without being allowed to read, and an older cluster has no preview.
        match request(api, action).await? {
            Ok(response) => {
                let lines = describe(&serde_json::from_value(response)?);
                note(&lines.iter().map(|line| printable(line)).collect::<Vec<_>>().join("\n"));
            }
            Err(error) => note(&format!("Who loses access is unknown: {}", api.failure(&error))),
        }
    }
    api.confirm(confirmation, question).await
}

/// Sends a write that can grant administrative rights, and says whose credentials it has revoked. `action` is the same change.
pub(super) async fn grant(
    api: &mut Connection,
    action: Value,
    write: Request,
    message: &str,
) -> Result<(), Failure> {
    let warning = describe_revocation(api, action).await;
    api.change(write, message).await?;

    if let Some(warning) = warning {
        note(&warning);
    }
    Ok(())
}

/// Call this before the change. `None` also if the preview fails, which must not prevent the change.
pub(super) async fn describe_revocation(api: &mut Connection, action: Value) -> Option<String> {
    let response = request(api, action).await.ok()?.ok()?;
    let preview: AccessPreview = serde_json::from_value(response).ok()?;

    let revoked = preview.differences.iter().find(|difference| difference.kind == "credentials")?;
    let loss = ("lose", "any credential or email address that a lesser administrator has set");
    let line = describe_tally(&revoked.lost, loss, "", preview.complete)?;
    Some(printable(&format!("Warning: {}", line.trim_start())))
}

/// Not through [`Connection::send`], which takes a `POST` for a change whose outcome can be unknown.
async fn request(api: &mut Connection, action: Value) -> Result<Result<Value, Error>, Failure> {
    let request = Request::new(Method::POST, &["access", "preview"]).json(json!({"actions": [action]}));
    let response = Box::pin(api.remote.try_call(|account| account.send(request.clone()))).await?;
    Ok(response.and_then(|response| response.json()))
}

/// What a change of an access rule can do besides allowing and denying users.
fn list_side_effects(action: &Value) -> Vec<&'static str> {
    let mut lines = Vec::new();
    if action.pointer("/changes/access/assurance").is_some_and(|level| level != "aal1") {
        lines.push(
            "Not compared: if the required authentication rises, weaker sessions of the application end, and users \
             without that factor must add it at their next sign-in.",
        );
    }
    if action.pointer("/changes/access/groups").is_some() {
        lines.push(
            "Not compared: unless shared_groups is set, the application gets only the groups that its rule names, \
             or all if it names none.",
        );
    }
    lines
}

fn describe(preview: &AccessPreview) -> Vec<String> {
    let mut lines = Vec::new();
    for difference in &preview.differences {
        let [loss, gain] = if difference.kind == "provisioned_account" {
            [("get", "deactivated there"), ("get", "activated there")]
        } else {
            [("lose", "it"), ("gain", "it")]
        };

        lines.push(title(difference));
        lines.extend(describe_tally(&difference.lost, loss, "", preview.complete));
        lines.extend(describe_tally(&difference.gained, gain, "", preview.complete));
        for (verb, tally) in
            [("lose", &difference.lost_eligibility), ("gain", &difference.gained_eligibility)]
        {
            let predicate = (verb, "the right to activate it");
            lines.extend(
                tally.as_ref().and_then(|tally| describe_tally(tally, predicate, "", preview.complete)),
            );
        }
        for kept in &difference.kept {
            lines.extend(describe_tally(&kept.by, ("keep", "it"), &way(kept), preview.complete));
        }
    }

    if !preview.complete {
        lines.push(
            "Incomplete: the change is too large to compare. More users may gain or lose access.".to_owned(),
        );
    } else if lines.is_empty() {
        let what = if preview.includes_applications { "an application, a role" } else { "a role" };
        lines.push(format!("Nobody gains or loses {what} or a permission."));
    }
    if !preview.includes_applications {
        lines.push("Applications are not listed: that requires the permission iam:clients:read.".to_owned());
    }
    lines
}

fn title(difference: &AccessDifference) -> String {
    let name = difference.name.as_deref().unwrap_or_default();
    name_privilege(&difference.kind, name, difference.on.as_deref())
}

pub(super) fn name_privilege(kind: &str, name: &str, on: Option<&str>) -> String {
    match (kind, on) {
        ("administration", _) => "Administrator rights".to_owned(),
        ("credentials", _) => {
            "Any credential or email address that a lesser administrator has set".to_owned()
        }
        ("exemption", _) => format!("Exemption from the access policy {name}"),
        ("application", _) => format!("Application {name}"),
        ("provisioned_account", _) => format!("Provisioned application {name}"),
        ("role", None | Some("*")) => format!("Role {name}"),
        ("role", Some(on)) => format!("Role {name} on {on}"),
        ("permission", _) => format!("Permission {name}"),
        ("resource_permission", _) => format!("Permission {name} on some resources"),
        (kind, _) => format!("{kind} {name}"),
    }
}

fn way(kept: &KeptAccess) -> String {
    match kept.through.as_str() {
        "direct" => " by a direct assignment".to_owned(),
        "everyone" => " as all users do".to_owned(),
        kind => format!(" through the {kind} {}", kept.name.as_deref().unwrap_or_default()),
    }
}

/// Such as "  7 users lose it: ann, ben and 5 more"; `None` for nobody.
fn describe_tally(
    tally: &AccessTally,
    (verb, object): (&str, &str),
    way: &str,
    is_complete: bool,
) -> Option<String> {
    let counted = |count: u64, noun: &str| match count {
        0 => None,
        1 => Some(format!("1 {noun}")),
        _ => Some(format!("{} {noun}s", number(count))),
    };
    let parts = [counted(tally.users, "user"), counted(tally.service_accounts, "service account")];
    let who = parts.into_iter().flatten().reduce(|users, services| format!("{users} and {services}"))?;

    let mut names: Vec<_> =
        tally.first.iter().map(|one| one.name.clone().unwrap_or_else(|| one.id.to_string())).collect();
    names.sort();
    let total = tally.users.saturating_add(tally.service_accounts);
    let more = match total.saturating_sub(names.len() as u64) {
        0 => String::new(),
        more => format!(" and {} more", number(more)),
    };

    let bound = if is_complete { "" } else { "At least " };
    let ending = if total == 1 { "s" } else { "" };
    Some(format!("  {bound}{who} {verb}{ending} {object}{way}: {}{more}", names.join(", ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dry_run_names_what_it_does_not_compare() {
        let lines = |access: Value| list_side_effects(&json!({"changes": {"access": access}})).concat();
        assert!(lines(json!({"assurance": "phr"})).contains("must add it"));
        assert!(lines(json!({"groups": []})).contains("shared_groups"));
        assert_eq!(lines(json!({"assurance": "aal1", "users": []})), "");
    }
}
