//! Access that ends: a temporary administrator, the provisioning of AWS, and the offboarding of those who have left.

use serde_json::{Value, json};

use super::administrator::Administrator;
use super::company::{FORMER_EMPLOYEE, IT_ADMINS, RECENT_LEAVER, TEMPORARY_ADMINISTRATOR};
use super::{DAY_MINUTES, MINUTE_MS};
use crate::cli::Failure;
use crate::clock::{Clock, LogTime, SystemClock, rfc3339};

impl Administrator {
    pub(super) async fn limit_administrator(&self) -> Result<(), Failure> {
        let member = format!("users/{}", TEMPORARY_ADMINISTRATOR.username());
        let path = format!("groups/{}/members", IT_ADMINS.0.replace(' ', "%20"));
        self.send("POST", &path, json!({"member": member, "expires_at": day_after(5)})).await.map(drop)
    }

    /// It stays paused, because its host does not exist.
    pub(super) async fn provision_aws(&self) -> Result<(), Failure> {
        let settings = json!({
            "url": "https://scim.aws.example.com/scim/v2",
            "token": "a-sample-token",
            "profile": "aws",
            "state": "paused",
            "groups": ["Platform", "Security"],
            "attributes": [
                {"name": "department", "from": "attributes.department"},
                {"name": "employeeNumber", "from": "attributes.employee_number"},
            ],
        });
        self.send("PUT", "clients/aws/provisioning", settings).await.map(drop)
    }

    /// Completes the earlier offboarding, and the first application of the recent one.
    pub(super) async fn confirm_offboardings(&self) -> Result<(), Failure> {
        for (leaver, most) in [(FORMER_EMPLOYEE, usize::MAX), (RECENT_LEAVER, 1)] {
            let path = format!("users/{}/offboarding", leaver.username());
            let offboarding = self.send_text("GET", &path, None).await?;

            let items = ["items", "unopened"]
                .into_iter()
                .filter_map(|list| offboarding.get(list).and_then(Value::as_array))
                .flatten();
            let mut clients: Vec<&str> = items.filter_map(|item| item.get("client")?.as_str()).collect();
            clients.dedup();
            for client in clients.into_iter().take(most) {
                self.send_text("POST", &format!("{path}/{client}/confirm"), None).await?;
            }
        }
        Ok(())
    }
}

/// The day that is this many days from now, as `2027-03-31`.
pub(super) fn day_after(days: u64) -> String {
    rfc3339(LogTime(SystemClock.now().0 + days * DAY_MINUTES * MINUTE_MS)).chars().take(10).collect()
}
