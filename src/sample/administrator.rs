//! What the company's first administrator sets up, through the API.

use std::net::SocketAddr;
use std::time::Duration;

use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::company::{
    ALL_STAFF, AWS_DEVELOPERS, CLOUD_ACCESS, MAYA, ROLES, TEAMS, WEB_APPLICATIONS, redirect_uri,
};
use crate::api::recipes::Recipe;
use crate::cli::Failure;
use crate::cli::ask::ask_until_served;
use crate::http::json::set;
use crate::secret::Secret;

/// The signed-in administrator.
pub(super) struct Administrator {
    pub(super) node: SocketAddr,
    token: Secret<String>,
}

const ACCOUNT: &str = "/v1/accounts/default";
/// How long a new node may take to create its first administrator.
const READY_WITHIN: Duration = Duration::from_mins(1);
const DAY_S: u64 = 86_400;

impl Administrator {
    pub(super) async fn sign_in(node: SocketAddr, password: &Secret<String>) -> Result<Self, Failure> {
        let body = json!({"login": MAYA.username(), "password": password.expose()}).to_string();
        let deadline = Instant::now() + READY_WITHIN;
        loop {
            let response =
                ask_until_served(node, "POST", &format!("{ACCOUNT}/sign-in"), None, Some(&body)).await?;
            let body: Value = serde_json::from_str(&response.body)?;
            match body.get("access_token").and_then(Value::as_str) {
                Some(token) => return Ok(Self { node, token: Secret::new(token.to_owned()) }),
                None if Instant::now() < deadline => sleep(Duration::from_millis(250)).await,
                None => return Err(format!("the administrator cannot sign in: {}", response.body).into()),
            }
        }
    }

    /// Creates the roles, applications and service accounts.
    pub(super) async fn configure(&self) -> Result<(), Failure> {
        self.send(
            "PATCH",
            "users/me",
            json!({"first_name": MAYA.first_name(), "last_name": MAYA.last_name()}),
        )
        .await?;
        let [help, privacy, terms] =
            ["help", "privacy", "terms"].map(|page| format!("https://example.com/{page}"));
        let brand = json!({"name": "Fernway", "help": help, "privacy": privacy, "terms": terms});
        self.send("PATCH", "openid", json!({"brand": brand})).await?;
        for (name, description, permissions) in ROLES {
            let role = json!({"name": name, "description": description, "permissions": permissions});
            self.send("POST", "roles", role).await?;
        }
        for (id, name, description, _) in WEB_APPLICATIONS {
            let (home, uris) = (format!("https://{id}.example.com"), [redirect_uri(id)]);
            let client = json!({"id": id, "name": name, "home_page": home, "redirect_uris": uris, "groups_claim": "groups", "launcher": {"description": description}});
            self.send("POST", "clients", client).await?;
        }
        self.send("POST", "service-accounts", json!({"name": "ci-pipeline", "roles": ["deployer"]})).await?;
        let export = json!({"name": "billing-export", "roles": ["billing-viewer"]});
        let export = self.send("POST", "service-accounts", export).await?;
        for client in [
            json!({"id": "mobile", "name": "Fernway Mobile", "type": "public", "redirect_uris": ["com.example.fernway:/callback"]}),
            json!({"id": "cli", "name": "Fernway CLI", "type": "public", "grant_types": ["device_code", "refresh_token"]}),
            json!({"id": "orders", "name": "Orders API", "grant_types": [], "resources": ["https://api.example.com/orders"]}),
            json!({"id": "billing-export", "name": "Billing export", "grant_types": ["client_credentials"], "service_account": export.get("id")}),
        ] {
            self.send("POST", "clients", client).await?;
        }
        Ok(())
    }

    /// Admits to each web application the administrators and the teams that use it. The groups must exist.
    pub(super) async fn restrict_access(&self) -> Result<(), Failure> {
        for (id, ..) in WEB_APPLICATIONS {
            let teams = TEAMS.iter().filter(|team| team.applications.contains(&id)).map(|team| team.name);
            let groups = if matches!(id, "wiki" | "expenses") { vec![ALL_STAFF] } else { teams.collect() };
            let access = json!({"access": {"groups": groups, "roles": ["admin"]}});
            self.send("PATCH", &format!("clients/{id}"), access).await?;
        }
        Ok(())
    }

    /// Creates a SAML application from its recipe, with a role for each of its three groups. The groups must exist.
    pub(super) async fn connect_aws(&self) -> Result<(), Failure> {
        const IAM: &str = "arn:aws:iam::111122223333";
        let recipe = Recipe::named("aws").ok_or("there is no recipe for AWS")?;
        let roles = [("Platform", "Operator"), ("Security", "Auditor"), (AWS_DEVELOPERS.0, "Developer")];
        let mut client = Value::Object(recipe.client(&recipe.example()));
        if let Some(Value::Array(attributes)) = client.pointer_mut("/saml/attributes") {
            attributes.extend(roles.map(|(team, role)| {
                let value = format!("{IAM}:role/{role},{IAM}:saml-provider/Conclave");
                json!({"name": "https://aws.amazon.com/SAML/Attributes/Role", "value": value, "if_group": team})
            }));
        }
        set(&mut client, "id", "aws");
        set(&mut client, "access", json!({"groups": [CLOUD_ACCESS]}));
        set(&mut client, "launcher", json!({"description": "Cloud infrastructure"}));
        self.send("POST", "clients", client).await.map(drop)
    }

    /// Creates what needs attention soon: invitations, and a secret that expires.
    pub(super) async fn leave_open_tasks(&self) -> Result<(), Failure> {
        self.send("POST", "clients/grafana/secrets", json!({"label": "Staging", "expires_in": 6 * DAY_S}))
            .await?;
        let emails = ["noor.hassan", "oscar.lund", "paula.vidal"].map(|name| format!("{name}@example.com"));
        self.send("POST", "invitations", json!({"emails": emails, "roles": ["engineer"]})).await.map(drop)
    }

    pub(super) async fn send(&self, method: &str, path: &str, body: Value) -> Result<Value, Failure> {
        self.send_text(method, path, Some(&body.to_string())).await
    }

    pub(super) async fn send_text(
        &self,
        method: &str,
        path: &str,
        body: Option<&str>,
    ) -> Result<Value, Failure> {
        send_as(self.node, &self.token, method, &format!("{ACCOUNT}/{path}"), body).await
    }
}

/// Sends a request that must succeed.
pub(super) async fn send_as(
    node: SocketAddr,
    token: &Secret<String>,
    method: &str,
    path: &str,
    body: Option<&str>,
) -> Result<Value, Failure> {
    let response = ask_until_served(node, method, path, Some(token), body).await?;
    match response.status {
        200..=299 => Ok(serde_json::from_str(&response.body)?),
        status => Err(format!("{method} {path}: {status}: {}", response.body).into()),
    }
}
