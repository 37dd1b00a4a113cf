//! The key-encryption keys of this node, for operators of this machine.

use std::collections::BTreeMap;

use serde::Serialize;
use utoipa::ToSchema;

use super::{Api, Call, Operation, route};
use crate::access::Operator;
use crate::app::rotation::{KeyReport, NotReloaded, Reloaded};
use crate::handler::Shown;
use crate::http::problem::Problem;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/cluster/keys" => status)
            .local("keyStatus", "Shows what each key encrypts on this node")
            .about("Only the names of the keys are shown."),
        route!(POST "/v1/cluster/keys/reload" => reload)
            .local("reloadKeys", "Reloads the key file, and encrypts everything with its first key")
            .about(
                "Repeat this until `outdated` is 0. If the new keys cannot decrypt everything, this fails and changes \
                 nothing.",
            )
            .refuses(&[409, 503]),
    ]
}

#[derive(Serialize, ToSchema)]
#[schema(as = Keys)]
struct KeysView {
    /// The key that encrypts, then those that only decrypt, then those that are missing on this node.
    keys: Vec<KeyView>,
    /// The number of data keys and secrets that are not encrypted with the first key.
    outdated: usize,
}

#[derive(Serialize, ToSchema)]
#[schema(as = Key)]
struct KeyView {
    /// The key ID, which reveals nothing about the key.
    id: String,
    /// `seals` (encrypts), `opens` (only decrypts) or `missing`.
    role: &'static str,
    /// The number of data keys on this node's disk that it wraps.
    data_keys: usize,
    /// The number of replicated secrets that it encrypts.
    secrets: usize,
}

#[derive(Serialize, ToSchema)]
#[schema(as = ReloadedKeys)]
struct ReloadedView {
    /// The number of data keys on this node's disk that were rewrapped.
    data_keys: usize,
    /// The number of replicated secrets that were re-encrypted.
    secrets: usize,
    /// The state of the keys after the reload.
    now: KeysView,
}

impl KeysView {
    fn new(report: &KeyReport) -> Self {
        let mut uses: BTreeMap<String, (usize, usize)> = BTreeMap::new();
        for data_key in &report.data_keys {
            if let Some(id) = &data_key.key {
                uses.entry(id.clone()).or_default().0 += 1;
            }
        }
        for id in &report.secrets {
            uses.entry(id.to_string()).or_default().1 += 1;
        }
        let mut keys = Vec::new();
        for (index, id) in report.keys.iter().enumerate() {
            let id = id.to_string();
            let (data_keys, secrets) = uses.remove(&id).unwrap_or_default();
            keys.push(KeyView { id, role: if index == 0 { "seals" } else { "opens" }, data_keys, secrets });
        }
        keys.extend(uses.into_iter().map(|(id, (data_keys, secrets))| KeyView {
            id,
            role: "missing",
            data_keys,
            secrets,
        }));
        let outdated = keys.iter().skip(1).map(|key| key.data_keys + key.secrets).sum();
        Self { keys, outdated }
    }
}

async fn status(_: Operator, api: &Api) -> Result<Shown<KeysView>, Problem> {
    let report = api.app.key_report().await?;
    Ok(Shown::new(report.revision, &KeysView::new(&report)))
}

async fn reload(_: Operator, api: &Api, call: &Call) -> Result<Shown<ReloadedView>, Problem> {
    let Reloaded { data_keys, secrets, report } =
        api.app.reload_keys(call.context.deadline).await.map_err(not_reloaded)?;
    let body = ReloadedView { data_keys, secrets, now: KeysView::new(&report) };
    Ok(Shown::new(report.revision, &body))
}

fn not_reloaded(error: NotReloaded) -> Problem {
    match error {
        // The error names the file, never its content.
        NotReloaded::Unreadable(error) => Problem::conflict("key_file_unusable", format!("{error}.")),
        NotReloaded::StillNeeded { .. } => Problem::conflict("key_still_needed", format!("{error}.")),
        NotReloaded::Failed(failure) => failure.into(),
    }
}
