//! An organization with one of everything that can be set up without DNS and email.

use serde_json::{Value, json};

use crate::client::Client;
use crate::harness::{Account, unique};
use crate::{providers, scim};

/// The ID of its identity provider.
pub const PROVIDER: &str = "corp";

/// The IDs of an organization and of what it has.
#[derive(Clone, Debug)]
pub struct Customer {
    pub id: String,
    /// It is verified.
    pub domain: String,
    /// A member without roles.
    pub member: String,
    pub directory: String,
    pub key_id: String,
    /// The bearer token of the directory.
    pub key: String,
}

impl Customer {
    pub async fn create(client: &Client, account: &Account) -> Self {
        let slug = format!("customer-{}", unique());
        let new = json!({"slug": slug, "name": "Customer"});
        let id = account.send(client, 0, "POST", "/organizations", new).await.is(201).text("id");
        let send = async |method, below: &str, body| {
            account.send(client, 0, method, &format!("/organizations/{id}{below}"), body).await
        };

        let domain = format!("{slug}.test");
        verify_domain(client, account, &id, &domain).await;
        send("POST", "/identity-providers", providers::settings(PROVIDER, &json!({}))).await.is(201);
        let directory = send("POST", "/directories", json!({"name": "entra"})).await.is(201);

        let user = json!({"name": format!("member-{}", unique()), "passwordless": true});
        let member = account.send(client, 0, "POST", "/users", user).await.is(201).text("id");
        send("PUT", &format!("/members/{member}"), json!({})).await.is(200);

        Self {
            id,
            domain,
            member,
            directory: directory.text("id"),
            key_id: directory.text("key_id"),
            key: directory.text("api_key"),
        }
    }

    /// Has the directory create a group without members, and returns its ID.
    pub async fn create_group(&self, client: &Client) -> String {
        let body = json!({"displayName": format!("group-{}", unique())});
        let ask = client.post(0, "/scim/v2/Groups").by(&self.key).header("content-type", scim::MEDIA_TYPE);
        ask.body(body.to_string()).await.is(201).text("id")
    }
}

/// Adds a domain, and verifies it as the root user, who needs no TXT record.
pub async fn verify_domain(client: &Client, account: &Account, organization: &str, domain: &str) -> Value {
    let path = format!("/organizations/{organization}/domains");
    account.send(client, 0, "POST", &path, json!({"domain": domain})).await.is(201);

    let path = format!("{path}/{domain}/verify");
    account.send(client, 0, "POST", &path, json!({"skip_dns": true})).await.is(200).json
}

/// The token of each invitation link in these emails to that address, oldest first.
pub fn tokens_in(mails: &[(usize, String)], to: &str) -> Vec<String> {
    let token_in = |mail: &str| {
        // Long lines are broken in emails.
        let text = mail.replace("=\r\n", "").replace("=3D", "=");
        let (_, token) = text.split_once("/link?t=")?;
        Some(token.chars().take_while(|c| c.is_ascii_alphanumeric() || "-_".contains(*c)).collect())
    };
    let own = mails.iter().filter(|(_, mail)| mail.lines().any(|line| line == format!("To: {to}")));
    own.filter_map(|(_, mail)| token_in(mail)).collect()
}
