//! The key-encryption keys of this node, for operators of this machine.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::{Api, Call, Operation, route};
use crate::access::Operator;
use crate::app::App;
use crate::app::rotation::{KeyReport, NotReloaded, Reloaded};
use crate::auth::kek::{Kek, KeyId};
use crate::domain::Rejection;
use crate::handler::{Json, NoContent, Shown};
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
        route!(POST "/v1/cluster/keys/confirm" => confirm)
            .write("confirmKeyCopy", "Records that keys have a copy away from the nodes")
            .about(
                "This does not check the copy: `conclave keys confirm` does, and then sends this request. The nodes need \
                 not have loaded the keys yet.",
            )
            .example(json!({"keys": ["9f3c61d07ab2e845"]})),
    ]
}

#[derive(Deserialize, ToSchema)]
#[schema(as = KeyCopy)]
#[serde(deny_unknown_fields)]
struct KeyCopyBody {
    /// The IDs of the keys in the copy.
    #[schema(min_items = 1, max_items = 8)]
    keys: Vec<String>,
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
    /// Whether an operator has confirmed a copy of it. Absent for a missing key, under `conclave dev`, in a test copy, and
    /// until an upgrade from 0.6.0 is complete.
    #[serde(skip_serializing_if = "Option::is_none")]
    copy_confirmed: Option<bool>,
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
    fn new(app: &App, report: &KeyReport) -> Self {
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
            let copy_confirmed = app.is_copy_confirmed(*id);
            let id = id.to_string();
            let (data_keys, secrets) = uses.remove(&id).unwrap_or_default();
            keys.push(KeyView {
                id,
                role: if index == 0 { "seals" } else { "opens" },
                data_keys,
                secrets,
                copy_confirmed,
            });
        }
        keys.extend(uses.into_iter().map(|(id, (data_keys, secrets))| KeyView {
            id,
            role: "missing",
            data_keys,
            secrets,
            copy_confirmed: None,
        }));
        let outdated = keys.iter().skip(1).map(|key| key.data_keys + key.secrets).sum();
        Self { keys, outdated }
    }
}

async fn status(_: Operator, api: &Api) -> Result<Shown<KeysView>, Problem> {
    let report = api.app.key_report().await?;
    Ok(Shown::new(report.revision, &KeysView::new(&api.app, &report)))
}

async fn reload(_: Operator, api: &Api, call: &Call) -> Result<Shown<ReloadedView>, Problem> {
    let Reloaded { data_keys, secrets, report } =
        api.app.reload_keys(call.context.deadline).await.map_err(not_reloaded)?;
    let body = ReloadedView { data_keys, secrets, now: KeysView::new(&api.app, &report) };
    Ok(Shown::new(report.revision, &body))
}

async fn confirm(
    _: Operator,
    api: &Api,
    call: &Call,
    body: Json<'_, KeyCopyBody>,
) -> Result<NoContent, Problem> {
    let keys: Option<Vec<KeyId>> = body.parse()?.keys.iter().map(|id| KeyId::parse(id)).collect();
    let keys = keys
        .filter(|keys| (1..=Kek::MAX_KEYS).contains(&keys.len()))
        .ok_or_else(|| Rejection::invalid("keys", "must be 1 to 8 key IDs, each of 16 hexadecimal digits"))?;

    let done = api.app.confirm_key_copy(&keys, &call.request("", "operator")?).await?;
    Ok(NoContent(done.revision))
}

fn not_reloaded(error: NotReloaded) -> Problem {
    match error {
        // The error names the file, never its content.
        NotReloaded::Unreadable(error) => Problem::conflict("key_file_unusable", format!("{error}.")),
        NotReloaded::StillNeeded { .. } => Problem::conflict("key_still_needed", format!("{error}.")),
        NotReloaded::Failed(failure) => failure.into(),
    }
}
