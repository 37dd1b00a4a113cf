//! Connections to other systems: contractors from a SCIM directory, the dry run of an import, and a SIEM.

use std::time::Duration;

use serde_json::{Value, json};
use tokio::time::sleep;

use super::administrator::{Administrator, send_as};
use super::lifecycle::day_after;
use crate::cli::Failure;
use crate::secret::Secret;

/// First name, last name, job title, and the days for which the contract still runs, unless it has ended.
const CONTRACTORS: [(&str, &str, &str, Option<u64>); 5] = [
    ("Anouk", "Visser", "Penetration tester", Some(9)),
    ("Dele", "Adeyemi", "Site reliability engineer", Some(92)),
    ("Ingrid", "Solberg", "Technical writer", Some(45)),
    ("Marek", "Dvorak", "Data engineer", Some(180)),
    ("Selin", "Arslan", "Designer", None),
];

/// With the mistakes that such lists have.
const INTERNS: &str = "\
    First name;Last name;Email;Groups\n\
    Lotte;Jansen;lotte.jansen@example.com;Interns\n\
    Nuno;Faria;nuno.faria@example.com;Interns\n\
    Sana;Qureshi;sana.qureshi@example.com;Interns\n\
    Tim;Baker;tim.baker(at)example.com;Interns\n\
    Lotte;Jansen;Lotte.Jansen@example.com;Interns\n";

impl Administrator {
    /// The webhook sends nothing: until it is paused, it has a type that does not occur.
    pub(super) async fn connect_siem(&self) -> Result<(), Failure> {
        let new = json!({"url": "https://siem.example.com/conclave", "types": ["webhook.disable"]});
        let id = text(&self.send("POST", "webhooks", new).await?, "id");

        let changes = json!({"types": [], "format": "ocsf", "denials": true, "state": "paused"});
        self.send("PATCH", &format!("webhooks/{id}"), changes).await.map(drop)
    }

    pub(super) async fn provision_contractors(&self) -> Result<(), Failure> {
        let directory = json!({"name": "Entra", "trusted_domains": ["example.com"]});
        let key = Secret::new(text(&self.send("POST", "directories", directory).await?, "api_key"));
        let mut members = Vec::new();
        for (first, last, title, days_left) in CONTRACTORS {
            let email = format!("{first}.{last}@example.com").to_lowercase();
            let name = json!({"givenName": first, "familyName": last});
            let user = json!({"userName": email, "name": name, "emails": [{"value": email}], "title": title, "active": days_left.is_some()});
            let user = send_as(self.node, &key, "POST", "/scim/v2/Users", Some(&user.to_string())).await?;
            let id = text(&user, "id");
            if let Some(days) = days_left {
                self.send("PATCH", &format!("users/{id}"), json!({"expires_at": day_after(days)})).await?;
            }
            members.push(json!({"value": id}));
        }
        let group = json!({"displayName": "Contractors", "members": members}).to_string();
        send_as(self.node, &key, "POST", "/scim/v2/Groups", Some(&group)).await.map(drop)
    }

    /// Waits for the end, because the node stops next.
    pub(super) async fn rehearse_import(&self) -> Result<(), Failure> {
        let mut import =
            self.send_text("POST", "imports?dry_run=true&file_name=interns.csv", Some(INTERNS)).await?;
        while text(&import, "state") == "running" {
            sleep(Duration::from_millis(50)).await;
            import = self.send_text("GET", &format!("imports/{}", text(&import, "id")), None).await?;
        }
        Ok(())
    }
}

fn text(object: &Value, name: &str) -> String {
    object.get(name).and_then(Value::as_str).unwrap_or_default().to_owned()
}
