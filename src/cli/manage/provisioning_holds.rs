//! `conclave app provisioning held` and `confirm`.

use conclave_client::native::Request;
use hyper::Method;
use serde_json::{Value, json};

use super::connection::{Confirmation, Connection, Limit, get};
use super::print::{Columns, text};
use crate::Failure;
use crate::terminal::{counted, note, printable};

const COLUMNS: Columns = &[
    ("USER", name_of),
    ("REASON", |user| read_hold(user, "reason")),
    ("REMOTE NAME", |user| text(user, "user_name")),
    ("REMOTE ID", |user| read_hold(user, "remote_id")),
    ("IF CONFIRMED", |user| describe_effect(user).to_owned()),
];

pub(super) async fn list(api: &mut Connection, client: &str) -> Result<(), Failure> {
    api.list(request_held(client), Limit::default(), COLUMNS).await
}

pub(super) async fn confirm(
    api: &mut Connection,
    client: &str,
    names: &[String],
    confirmation: Confirmation,
) -> Result<(), Failure> {
    let held = api.all(request_held(client)).await?;
    let mut selected = Vec::new();
    for name in names {
        let find = |id: &str| held.iter().find(|user| text(user, "id") == id);
        // A deleted user can be found only here.
        let mut found = find(name);
        if found.is_none() {
            found = api.peek("user", name).await?.and_then(|user| find(&text(&user, "id")));
        }
        selected.push(found.ok_or_else(|| printable(&format!("{name} is not held in {client}")))?);
    }

    for user in &selected {
        let account = format!("{} ({})", text(user, "user_name"), read_hold(user, "remote_id"));
        note(&printable(&format!(
            "{}: the account {account} would be {}",
            name_of(user),
            describe_effect(user)
        )));
    }
    let links = counted(selected.len() as u64, "link");
    api.confirm(confirmation, &format!("Confirm {links} to {client}")).await?;

    for user in selected {
        let id = text(user, "id");
        let request =
            Request::new(Method::POST, &["clients", client, "provisioning", "users", &id, "confirm"]);
        let request = request.json(json!({"remote_id": read_hold(user, "remote_id")}));
        api.change(request, &format!("Confirmed the link of {} to {client}", name_of(user))).await?;
    }
    Ok(())
}

fn request_held(client: &str) -> Request {
    get(&["clients", client, "provisioning", "users"]).query("state", Some("held"))
}

fn name_of(user: &Value) -> String {
    text(user, if user.get("login").is_some() { "login" } else { "id" })
}

fn read_hold(user: &Value, field: &str) -> String {
    user.get("hold").map_or_default(|hold| text(hold, field))
}

fn describe_effect(user: &Value) -> &'static str {
    if read_hold(user, "reason").ends_with("_creation") {
        return "created, or overwritten and activated if it exists";
    }
    if text(user, "has_access") == "true" { "updated and activated" } else { "deactivated" }
}
