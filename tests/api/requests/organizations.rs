//! The sample requests for organizations.

use conclave::api::routes::Route;
use serde_json::{Value, json};
use support::client::Client;
use support::harness::{Account, unique};
use support::organizations::{Customer, PROVIDER};
use support::providers::settings as provider_settings;

use super::Sample;

/// What the parameters below `{organization}` stand for.
#[derive(Clone, Debug)]
pub(super) struct OrganizationThings {
    customer: Customer,
    /// A group and a role on offer. They exist only for the route that needs them.
    group: Option<(String, String)>,
    /// A domain that is not verified. It exists only for the route that needs one.
    pending_domain: Option<String>,
}

impl OrganizationThings {
    pub(super) async fn make(client: &Client, account: &Account) -> Self {
        Self { customer: Customer::create(client, account).await, group: None, pending_domain: None }
    }

    pub(super) fn covers(route: &Route) -> bool {
        route.pattern.contains("{account}/organizations") || route.pattern.ends_with("/invitations/join")
    }

    pub(super) async fn renew(&mut self, client: &Client, account: &Account, route: &Route) {
        *self = Self::make(client, account).await;

        if route.pattern.contains("{group}") {
            let role = format!("role-{}", unique());
            account.role(client, &role, &["orders:read"]).await;
            account
                .send(client, 0, "PATCH", "/settings", json!({"organization_roles": [role]}))
                .await
                .is(200);
            self.group = Some((self.customer.create_group(client).await, role));
        }
        if route.pattern.ends_with("/verify") {
            let domain = format!("pending-{}.test", unique());
            let path = format!("/organizations/{}/domains", self.customer.id);
            account.send(client, 0, "POST", &path, json!({"domain": domain})).await.is(201);
            self.pending_domain = Some(domain);
        }
    }

    pub(super) fn sample(&self, account: &Account, route: &Route) -> Sample {
        let Customer { id, domain, member, directory, key_id, .. } = &self.customer;
        let path = route
            .pattern
            .replace("{account}", &account.id)
            .replace("{organization}", id)
            .replace("{user}", member)
            .replace("{group}", self.group.as_ref().map_or(id, |(group, _)| group))
            .replace("{invitation}", "1-0")
            .replace("{domain}", self.pending_domain.as_ref().unwrap_or(domain))
            .replace("{provider}", PROVIDER)
            .replace("{directory}", directory)
            .replace("{key}", key_id);
        Sample {
            name: route.name,
            method: route.method,
            path,
            body: self.body(route),
            key: None,
            account: None,
        }
    }

    fn body(&self, route: &Route) -> Option<Value> {
        let name = format!("n{}", unique());
        Some(match (route.method, route.pattern.rsplit('/').next().unwrap()) {
            ("GET" | "DELETE", _) | ("POST", "test") => return None,
            ("POST", "organizations") => json!({"slug": name, "name": "Acme"}),
            ("PATCH", "{organization}") => json!({"max_members": 100}),
            ("PUT", "{user}") => json!({"administrator": true}),
            ("PUT", "roles") => json!({"roles": Vec::from_iter(self.group.iter().map(|(_, role)| role))}),
            ("POST", "invitations") => json!({"emails": [format!("{name}@stories.test")]}),
            ("POST", "join") => json!({"token": "none"}),
            ("POST", "domains") => json!({"domain": format!("{name}.test")}),
            // No sample sends a DNS query.
            ("POST", "verify") => json!({"skip_dns": true}),
            ("POST", "identity-providers") => provider_settings(&name, &json!({})),
            ("PATCH", "{provider}") => json!({"create": true}),
            ("POST", "directories") => json!({"name": name}),
            ("POST", "keys") => json!({"label": "l"}),
            (method, _) => panic!("no sample request for {method} {}", route.pattern),
        })
    }
}
