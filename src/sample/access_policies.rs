//! The company's networks and access policies. None of them stops a visitor.

use serde_json::json;

use super::administrator::Administrator;
use crate::cli::Failure;

impl Administrator {
    /// The employees from number 150 on work outside both networks.
    pub(super) async fn create_policies(&self) -> Result<(), Failure> {
        let office = ["198.51.100.0/25", "2001:db8:10::/48"];
        // Visitors come from this machine.
        let vpn = ["198.51.100.128/27", "2001:db8:20::/48", "127.0.0.1", "::1"];
        self.send("PUT", "networks/office", json!({"ranges": office})).await?;
        self.send("PUT", "networks/vpn", json!({"ranges": vpn})).await?;

        let outside = ["office", "vpn"];
        for (name, policy) in [
            (
                "internal-administration",
                json!({"administration": true, "outside": outside, "require": "deny"}),
            ),
            ("remote-mfa", json!({"applications": "all", "outside": outside, "require": "aal2"})),
            (
                "remote-expenses",
                json!({"applications": ["expenses"], "outside": outside, "max_age_s": 43_200, "state": "enforced"}),
            ),
        ] {
            self.send("PUT", &format!("access-policies/{name}"), policy).await?;
        }
        Ok(())
    }
}
