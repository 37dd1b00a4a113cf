//! The setting of an account that this API has: whether its users must have keys of their own.
//!
//! In the original, this is on for new accounts since 3.0. Here it is off by default, because the quick start gives a
//! role to a user without a key.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::caller::{Reader, Writer};
use super::envelope::{envelope, wraps};
use super::seen::Seen;
use super::{Answer, Api, Call, Operation, route};
use crate::app::holders::Absent;
use crate::domain::Action;
use crate::domain::settings::{self, SettingsChanges};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        wraps::<SettingsView>(
            route!(GET "/api/settings", Reader => show)
                .read("authzGetSettings", "Shows the settings of the account")
                .about("The only setting is `strict_users`."),
        ),
        wraps::<SettingsView>(
            route!(PUT "/api/settings", Writer => change)
                .write("authzPutSettings", "Changes the settings of the account"),
        )
        .about(
            "With `strict_users` on, only users with a valid API key can get roles and pass permission \
             checks.",
        )
        .takes::<NewSettings>(json!({"strict_users": false}))
        .refuses(&[403]),
    ]
}

#[derive(Serialize, ToSchema)]
#[schema(as = AuthzSettings)]
struct SettingsView {
    /// Whether only users with an active API key can be assigned roles and pass permission checks.
    strict_users: bool,
}

#[derive(Deserialize, ToSchema)]
#[schema(as = AuthzNewSettings)]
#[serde(deny_unknown_fields)]
struct NewSettings {
    /// Whether only users with an active API key can be assigned roles and pass permission checks.
    strict_users: bool,
}

async fn show(api: &Api, call: &Call, reader: &Reader) -> Answer {
    let settings = reader.ask(|rows, account| settings::of(rows, account))?;
    let view = SettingsView { strict_users: settings.strict_users };
    api.seen(call, reader, Seen::new("read.settings", "settings"));
    Ok(envelope(api, &reader.rows, "Settings of this account", view))
}

async fn change(api: &Api, call: &Call, writer: &Writer) -> Answer {
    let body: NewSettings = call.json()?;
    // `false` is the default, so it needs no new account.
    let absent = if body.strict_users { Absent::Open } else { Absent::Leave };
    let changes = SettingsChanges { strict_users: Some(body.strict_users), ..SettingsChanges::default() };
    let written = api.write(writer, absent, Action::ChangeSettings(changes), |_| false).await?;
    api.tried(call, &written, true, Seen::new("settings.update", "settings"));
    let view = SettingsView { strict_users: body.strict_users };
    Ok(envelope(api, &written.rows, "Settings of this account", view))
}
