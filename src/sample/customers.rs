//! The company's customers: two organizations, and a consultant who works for both.

use serde_json::{Value, json};

use super::administrator::Administrator;
use crate::cli::Failure;
use crate::secret::Secret;

/// The roles that customers assign to their members: name, description and permissions.
const ROLES: [(&str, &str, &[&str]); 2] = [
    ("buyer", "Places orders for a customer", &["orders:read", "orders:write"]),
    ("order-viewer", "Reads the orders of a customer", &["orders:read"]),
];

/// Slug, name and plan.
const CUSTOMERS: [(&str, &str, &str); 2] = [("acme", "Acme", "enterprise"), ("globex", "Globex", "team")];

/// The slug of an organization, the role there, and whether the member is an administrator.
type Membership = (&'static str, &'static str, bool);

/// First name, last name, email domain and memberships.
const PEOPLE: [(&str, &str, &str, &[Membership]); 5] = [
    ("Alma", "Reyes", "acme.example", &[("acme", "buyer", true)]),
    ("Tomas", "Berg", "acme.example", &[("acme", "order-viewer", false)]),
    ("Grace", "Otieno", "globex.example", &[("globex", "buyer", true)]),
    ("Henrik", "Madsen", "globex.example", &[("globex", "buyer", false)]),
    ("Carla", "Ferri", "consulting.example", &[("acme", "buyer", false), ("globex", "order-viewer", false)]),
];

impl Administrator {
    pub(super) async fn add_customers(&self, password: &Secret<String>) -> Result<(), Failure> {
        for (name, description, permissions) in ROLES {
            let role = json!({"name": name, "description": description, "permissions": permissions});
            self.send("POST", "roles", role).await?;
        }
        self.send("PATCH", "settings", json!({"organization_roles": ROLES.map(|(name, ..)| name)})).await?;

        for (slug, name, plan) in CUSTOMERS {
            let organization = json!({"slug": slug, "name": name, "attributes": {"plan": plan}});
            self.send("POST", "organizations", organization).await?;
        }

        for (first, last, domain, memberships) in PEOPLE {
            let email = format!("{first}.{last}@{domain}").to_lowercase();
            let user = json!({"email": email, "first_name": first, "last_name": last, "password": password.expose()});
            let user = self.send("POST", "users", user).await?;
            let id = user.get("id").and_then(Value::as_str).ok_or("a new user has no ID")?;

            for (slug, role, is_administrator) in memberships {
                let member = json!({"roles": [role], "administrator": is_administrator});
                self.send("PUT", &format!("organizations/{slug}/members/{id}"), member).await?;
            }
        }
        Ok(())
    }
}
