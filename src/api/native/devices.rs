//! Remembered devices of users, on which sign-ins do not ask for the second factor.

use serde::Serialize;
use utoipa::ToSchema;

use super::factors::named;
use super::{Api, Operation, route};
use crate::app::permit::ReadUsers;
use crate::call::bad_id;
use crate::domain::factor::{self, FactorCommand, RememberedDevice};
use crate::domain::{Action, DeviceId, Principal};
use crate::fields::{Rfc3339, UuidText};
use crate::handler::{Listed, NoContent};
use crate::http::problem::Problem;
use crate::signed::{AnyWriter, OrOwn, ReaderOf, WriteUsers, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/users/{user}/devices" => list)
            .read("listDevices", "Lists the remembered devices of a user")
            .about(
                "Devices on which the user skips MFA for some days, chosen on the hosted pages or with `remember` \
                 in a request.",
            ),
        route!(DELETE "/v1/accounts/{account}/users/{user}/devices" => remove_all, user)
            .write("removeDevices", "Removes all remembered devices of a user")
            .about("The next sign-in on each of them requires MFA again. Sessions continue."),
        route!(DELETE "/v1/accounts/{account}/users/{user}/devices/{device}" => remove, user, device)
            .write("removeDevice", "Removes a remembered device")
            .about("The next sign-in on it requires MFA again. Sessions continue."),
    ]
}

/// A remembered device, on which sign-ins skip MFA.
#[derive(Serialize, ToSchema)]
#[schema(as = RememberedDevice)]
pub(super) struct DeviceView {
    /// The device's ID.
    id: UuidText,
    /// Browser and system, for example `Firefox, Windows`; empty if they are not known.
    label: String,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
    /// When it last replaced MFA in a sign-in (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    used_at: Option<Rfc3339>,
    /// When the device is forgotten (RFC 3339).
    expires_at: Rfc3339,
}

impl From<RememberedDevice> for DeviceView {
    fn from(device: RememberedDevice) -> Self {
        Self {
            id: UuidText::new(device.id),
            label: device.label.to_string(),
            created_at: Rfc3339::from(device.created_at),
            used_at: device.used_at.map(Rfc3339::from),
            expires_at: Rfc3339::from(device.expires_at),
        }
    }
}

async fn list(by: ReaderOf<ReadUsers>, api: &Api) -> Result<Listed<DeviceView>, Problem> {
    let ReaderOf { signed, about, permit } = &by;
    let Principal::User(user) = about else { return Err(bad_id()) };
    let now = api.app.now(&signed.rows);
    let devices = factor::devices_of(permit.rows(), permit.account(), *user, now)?;
    let items = devices.into_iter().map(DeviceView::from).collect();
    Ok(Listed::whole(signed.rows.revision(), items))
}

async fn remove_all(by: Writer<OrOwn<WriteUsers>>, text: &str) -> Result<NoContent, Problem> {
    forget(&by, text, None).await
}

async fn remove(by: Writer<OrOwn<WriteUsers>>, text: &str, device: &str) -> Result<NoContent, Problem> {
    forget(&by, text, Some(device.parse().map_err(|_| bad_id())?)).await
}

async fn forget(by: &AnyWriter, text: &str, device: Option<DeviceId>) -> Result<NoContent, Problem> {
    let user = named(by, text).await?;
    let done = by.execute(Action::Factor(FactorCommand::RemoveDevices { user, device })).await?;
    Ok(NoContent(done.revision))
}
