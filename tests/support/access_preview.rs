//! An account with nested groups, for the previews of access changes.

use serde_json::{Value, json};

use crate::harness::{Account, Member, World};

/// The group Admins has the role `boss`, may use Vault, and contains the groups Ops (ann, ben) and Night (ben). Cy is in none.
pub struct Company {
    pub account: Account,
    pub ann: Member,
    pub ben: Member,
    pub cy: Member,
    /// The ID of the group Ops.
    pub ops: String,
}

impl Company {
    pub async fn new(world: &World) -> Self {
        let account = world.account().await;
        account.role(world, "boss", &["iam:*"]).await;
        let ann = account.user(world, "ann", &[]).await;
        let ben = account.user(world, "ben", &[]).await;
        let cy = account.user(world, "cy", &[]).await;

        let mut ops = String::new();
        for name in ["Admins", "Night", "Ops"] {
            ops = account.send(world, 0, "POST", "/groups", json!({"name": name})).await.is(201).text("id");
        }
        let add = |group, member| json!({"action": "add_group_member", "group": group, "member": member});
        let actions = json!([
            add("Admins", "groups/Ops"),
            add("Admins", "groups/Night"),
            add("Ops", "users/ann"),
            add("Ops", "users/ben"),
            add("Night", "users/ben"),
            {"action": "create_binding", "principal": "groups/Admins", "role": "boss", "on": "*"},
        ]);
        account.send(world, 0, "POST", "/transactions", json!({"actions": actions})).await.is(200);
        let vault = json!({"id": "vault", "name": "Vault", "access": {"groups": ["Admins"]}});
        account.send(world, 0, "POST", "/clients", vault).await.is(201);

        Self { account, ann, ben, cy, ops }
    }

    pub async fn token_with(&self, world: &World, name: &str, permissions: &[&str]) -> String {
        self.account.role(world, name, permissions).await;
        self.account.user(world, name, &[name]).await.token
    }

    pub async fn preview(&self, world: &World, token: &str, action: Value, status: u16) -> Value {
        let path = self.account.at("/access/preview");
        world.post(1, &path).by(token).json(&json!({"actions": [action]})).await.is(status).json
    }
}
