//! `conclave app provisioning preview`.

use std::time::Duration;

use conclave_client::native::{ProvisioningPreview, ProvisioningTally, Request};

use super::connection::Connection;
use super::print;
use crate::Failure;
use crate::terminal::{counted, note, number, printable};

/// Longer than a node waits for an application that does not respond, so that the error names the application.
pub(super) const TIME_LIMIT: Duration = Duration::from_mins(1);
const UNKNOWN: &str = "would stay active there with an unknown user ID";
const SEE_ORPHANS: &str = "see `conclave app provisioning orphans`";

/// Fails after the counts if the connection does not work, so that a script does not go on to `start`.
pub(super) async fn show(api: &mut Connection, request: Request) -> Result<(), Failure> {
    let request = request.time_limit(TIME_LIMIT);
    // Not through `Connection::send`, which takes a `POST` for a change whose outcome can be unknown.
    let response = Box::pin(api.remote.try_call(|account| account.send(request.clone()))).await?;
    let response = response.and_then(|response| response.json()).map_err(|error| api.failure(&error))?;
    let preview: ProvisioningPreview = serde_json::from_value(response.clone())?;

    if api.prints_json {
        print::json(&response)?;
    } else {
        describe(&preview).iter().try_for_each(|line| print::line(line))?;
    }

    if preview.connected {
        return Ok(());
    }
    Err(printable(&format!("the connection test has failed: {}", preview.error.unwrap_or_default())).into())
}

/// After a request for a sync, which has succeeded whatever happens here.
pub(super) async fn note_unknown_users(api: &mut Connection, request: Request) {
    let response = api.send(request.read_only().time_limit(TIME_LIMIT)).await.unwrap_or_default();
    let preview: ProvisioningPreview = serde_json::from_value(response).unwrap_or_default();

    if let Some(line) = describe_tally(&preview.unknown_users, UNKNOWN) {
        note(&printable(&format!("{line}; {SEE_ORPHANS}")));
    } else if preview.connected && !preview.complete {
        note(&format!("Not all accounts were checked for unknown user IDs: {SEE_ORPHANS}"));
    }
}

fn describe(preview: &ProvisioningPreview) -> Vec<String> {
    let mut lines = Vec::new();
    if preview.connected {
        lines.push("The application accepts the token.".to_owned());
    }

    lines.extend(describe_tally(&preview.sent, "would be created or linked"));
    lines.extend(describe_tally(&preview.updated, "would be updated"));
    lines.extend(describe_tally(&preview.reactivated, "would be reactivated"));
    lines.extend(describe_tally(&preview.deactivated, "would be deactivated"));
    lines.extend(describe_tally(
        &preview.held_reactivations,
        "would be reactivated after the restore, but only if you confirm",
    ));
    lines.extend(describe_tally(
        &preview.held_matches,
        "would be linked to an existing account only if you confirm",
    ));
    lines.extend(describe_tally(&preview.unlinked_leavers, "without access would stay active there"));
    lines.extend(describe_tally(&preview.unknown_users, UNKNOWN));
    for missing in &preview.missing_values {
        lines
            .extend(describe_tally(&missing.users, &format!("cannot be sent without {}", missing.attribute)));
    }
    lines.push(format!("{} would stay unchanged.", counted(preview.unchanged, "linked user")));
    if preview.orphans > 0 {
        let verb = if preview.orphans == 1 { "belongs" } else { "belong" };
        lines.push(format!(
            "{} {verb} to no allowed user: {SEE_ORPHANS}",
            counted(preview.orphans, "active account")
        ));
    }

    lines.extend(preview.warnings.iter().map(|warning| format!("Warning: {warning}")));
    lines
}

/// Such as "7 users would be updated: ann, ben and 5 more"; `None` for nobody.
fn describe_tally(tally: &ProvisioningTally, outcome: &str) -> Option<String> {
    let names: Vec<&str> = tally.first.iter().map(|user| user.name.as_str()).collect();
    let more = match tally.count.saturating_sub(names.len() as u64) {
        0 => String::new(),
        more => format!(" and {} more", number(more)),
    };
    (tally.count > 0)
        .then(|| format!("{} {outcome}: {}{more}", counted(tally.count, "user"), names.join(", ")))
}
