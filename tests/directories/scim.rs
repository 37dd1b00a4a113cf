//! Directories provision users and groups over SCIM, each request at another node, as behind a load balancer.

mod clients;
mod errors;
mod leavers;
mod organizations;
mod ownership;
mod search;
mod versions;

use conclave::auth::kek::Kek;
use serde_json::json;
use support::client::Reply;
use support::harness::{Account, OPENID_BASE, World};
use support::scim::{Directory, MEDIA_TYPE};

const ENTERPRISE: &str = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User";
const NOBODY: &str = "5171a35d-8207-4e06-8ce2-000000000000";

/// A new account of the shared cluster, and its directory.
async fn provisioned() -> (World, Account, Directory) {
    let world = World::new();
    // Without it, each node puts its own URL into `meta.location`.
    let key = Kek::read_file(World::key_file()).unwrap();
    let base = json!({"base": OPENID_BASE});
    world.put(0, "/v1/cluster/openid").by(key.operator_token().expose()).json(&base).await.is(200);
    let account = world.account().await;
    let directory = Directory::create(&world, &account, json!({"name": "entra"})).await;
    (world, account, directory)
}

/// Checks an error against RFC 7644, section 3.12. An empty `scim_type` means none.
#[track_caller]
fn fails(reply: Reply, status: u16, scim_type: &str) -> Reply {
    let reply = reply.is(status);
    assert_eq!(reply.header("content-type"), Some(MEDIA_TYPE), "{reply:?}");
    assert_eq!(reply.json["schemas"], json!(["urn:ietf:params:scim:api:messages:2.0:Error"]), "{reply:?}");
    assert_eq!(reply.text("status"), status.to_string());
    assert_eq!(reply.json["scimType"].as_str().unwrap_or_default(), scim_type, "{reply:?}");
    assert_ne!(reply.text("detail"), "");
    reply
}
