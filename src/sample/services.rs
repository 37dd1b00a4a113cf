//! What the company's services use: records in folders with roles and conditions on them, and a pipeline that stores no secret.

use serde_json::{Value, json};

use super::administrator::Administrator;
use super::company::{ALL_STAFF, CARLA};
use super::{DAY_MINUTES, MINUTE_MS};
use crate::cli::Failure;
use crate::clock::{Clock, LogTime, SystemClock, rfc3339};

const READER: &str = "records-reader";
const WRITER: &str = "records-writer";
const REFUNDER: &str = "refunder";

/// The type, the ID, the title, and the folders that contain it.
const RESOURCES: [(&str, &str, &str, &[&str]); 11] = [
    ("folder", "company", "Company", &[]),
    ("folder", "handbook", "Handbook", &["company"]),
    ("folder", "finance", "Finance", &["company"]),
    ("folder", "contracts", "Contracts", &["finance"]),
    ("folder", "customers", "Customers", &["company"]),
    ("record", "travel-policy", "Travel policy", &["handbook"]),
    ("record", "onboarding-guide", "Onboarding guide", &["handbook"]),
    ("record", "annual-budget", "Annual budget", &["finance"]),
    ("record", "office-lease", "Lease of the Lisbon office", &["contracts"]),
    ("record", "alder-agreement", "Service agreement with Alder Freight", &["contracts", "customers"]),
    ("record", "alder-review", "Quarterly review with Alder Freight", &["customers"]),
];

/// The group, the role, and what it applies to.
const BINDINGS: [(&str, &str, &str); 5] = [
    ("Security", READER, "folder/company"),
    (ALL_STAFF, READER, "folder/handbook"),
    ("Finance", WRITER, "folder/finance"),
    ("Go-to-market", READER, "folder/customers"),
    ("People", READER, "record/office-lease"),
];

impl Administrator {
    /// The groups must exist, and the history must not have begun.
    pub(super) async fn register_records(&self) -> Result<(), Failure> {
        for role in [
            json!({"name": READER, "description": "Reads records", "permissions": ["folder:read", "record:read"]}),
            json!({"name": WRITER, "description": "Reads and edits records", "permissions": ["folder:read", "record:read", "record:write"]}),
        ] {
            self.send("POST", "roles", role).await?;
        }

        for (kind, id, title, folders) in RESOURCES {
            let parents: Vec<Value> =
                folders.iter().map(|folder| json!({"type": "folder", "id": folder})).collect();
            let attributes = match id {
                "annual-budget" => json!({"title": title, "owner": CARLA.email()}),
                "office-lease" => json!({"title": title, "status": "archived"}),
                _ => json!({"title": title}),
            };
            let resource = json!({"parents": parents, "attributes": attributes});
            self.send("PUT", &format!("resources/{kind}/{id}"), resource).await?;
        }

        for (group, role, on) in BINDINGS {
            let binding = json!({"principal": format!("groups/{group}"), "role": role, "on": on});
            self.send("POST", "bindings", binding).await?;
        }

        // It expires during the history, so that Check access has a near miss to show.
        let end = rfc3339(LogTime(SystemClock.now().0 - 4 * DAY_MINUTES * MINUTE_MS));
        let binding =
            json!({"principal": "groups/Sales", "role": WRITER, "on": "folder/contracts", "expires_at": end});
        self.send("POST", "bindings", binding).await.map(drop)
    }

    /// The roles of the records, and the groups, must exist.
    pub(super) async fn create_conditions(&self) -> Result<(), Failure> {
        let role =
            json!({"name": REFUNDER, "description": "Refunds orders", "permissions": ["order:refund"]});
        self.send("POST", "roles", role).await?;
        for group in ["groups/Support", "groups/Finance"] {
            self.send("POST", "bindings", json!({"principal": group, "role": REFUNDER, "on": "order/*"}))
                .await?;
        }

        let is_own = json!({"path": "resource.owner", "op": "eq", "other": "subject.email"});
        let is_live = json!({"path": "resource.status", "op": "ne", "value": "archived"});
        let is_small = json!({"path": "action.amount", "op": "le", "value": 500});
        for (name, permission, any) in [
            ("own-records", "record:write", json!([[is_own], [{"path": "resource.owner", "op": "absent"}]])),
            (
                "archived-is-read-only",
                "record:write",
                json!([[is_live], [{"path": "resource.status", "op": "absent"}]]),
            ),
            ("refund-limit", "order:refund", json!([[is_small], [{"group": "Finance"}]])),
        ] {
            let condition = json!({"permissions": [permission], "any": any, "state": "enforced"});
            self.send("PUT", &format!("conditions/{name}"), condition).await?;
        }
        Ok(())
    }

    /// The issuer's key is pasted, so no host is ever asked. Nobody has its private half.
    pub(super) async fn connect_pipeline(&self) -> Result<(), Failure> {
        let key = json!({"kty": "OKP", "crv": "Ed25519", "x": "neoX7HEepROQY2Oey0Y6Jdwf4Umb3BM_oZE5aHMeISc"});
        let credential = json!({
            "label": "Deploy from main",
            "issuer": "https://gitlab.example.com",
            "claims": {"project_id": "1042", "ref_path": ["refs/heads/main", "refs/tags/*"], "pipeline_source": "push"},
            "jwks": {"keys": [key]},
        });
        let client = json!({
            "id": "release-pipeline",
            "name": "Release pipeline",
            "grant_types": ["client_credentials"],
            "service_account": "ci-pipeline",
            "federated_credentials": [credential],
        });
        self.send("POST", "clients", client).await.map(drop)
    }
}
