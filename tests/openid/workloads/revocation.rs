//! What ends the sessions of a federated credential, on each of three nodes.

use serde_json::json;
use support::harness::World;

use super::mock::{GITHUB, GITLAB, Issuer};
use super::{NODES, Tenant};

#[tokio::test]
async fn deleting_a_credential_ends_only_its_sessions_on_all_nodes_at_once() {
    let tenant = Tenant::new().await;
    let github = Issuer::start(&GITHUB).await;
    let gitlab = Issuer::start(&GITLAB).await;
    tenant.create_client("deploy", &[gitlab.inline_credential()]).await;
    tenant.create_client("other", &[github.inline_credential()]).await;
    let id = tenant.add_credential("deploy", github.inline_credential()).await.is(201).text("id");
    let secret = tenant.post("/clients/deploy/secrets", json!({})).await.is(201).text("client_secret");
    let token = github.issue(&tenant.audience);

    // In turns on each node, because a node may reuse a session for the next token.
    let (mut ending, mut staying) = (Vec::new(), Vec::new());
    for node in 0..2 * NODES {
        let by_secret = tenant.request_token(node, "deploy", &[("client_secret", &secret)]).await;
        staying.push(by_secret.is(200).text("access_token"));
        ending.push(tenant.obtain_access(node, "deploy", &token).await);
        staying.push(tenant.obtain_access(node, "deploy", &gitlab.issue(&tenant.audience)).await);
        staying.push(tenant.obtain_access(node, "other", &token).await);
    }
    for access in &ending {
        assert_eq!(tenant.call_api(access).await, [200; NODES]);
    }

    tenant.delete_credential("deploy", &id).await.is(204);
    for access in &ending {
        assert_eq!(tenant.call_api(access).await, [401; NODES]);
    }
    for node in (0..NODES).rev() {
        tenant.sign_in(node, "deploy", &token).await.is(401);
    }
    for access in &staying {
        assert_eq!(tenant.call_api(access).await, [200; NODES]);
    }

    // An equal credential revives nothing.
    tenant.add_credential("deploy", github.inline_credential()).await.is(201);
    let renewed = tenant.obtain_access(1, "deploy", &token).await;
    assert_eq!(tenant.call_api(&renewed).await, [200; NODES]);
    assert_eq!(tenant.call_api(&ending[1]).await, [401; NODES]);
}

#[tokio::test]
async fn a_job_is_out_with_its_client_or_its_service_account() {
    let github = Issuer::start(&GITHUB).await;
    for (method, path) in [("DELETE", "/clients/deploy"), ("POST", "/service-accounts/deployer/disable")] {
        let tenant = Tenant::new().await;
        tenant.create_client("deploy", &[github.inline_credential()]).await;
        let token = github.issue(&tenant.audience);
        let access = tenant.obtain_access(2, "deploy", &token).await;

        assert!(tenant.account.ask(&tenant.client, 0, method, path).await.status < 300, "{path}");
        assert_eq!(tenant.call_api(&access).await, [401; NODES], "{path}");
        for node in 0..NODES {
            let response = tenant.sign_in(node, "deploy", &token).await;
            assert!(matches!(response.status, 400 | 401), "{path}: {response:?}");
        }
    }
}

#[tokio::test]
async fn a_restore_does_not_bring_a_deleted_credential_back() {
    let tenant = Tenant::new().await;
    let github = Issuer::start(&GITHUB).await;
    let gitlab = Issuer::start(&GITLAB).await;
    tenant.create_client("deploy", &[gitlab.inline_credential()]).await;
    let id = tenant.add_credential("deploy", github.inline_credential()).await.is(201).text("id");
    let token = github.issue(&tenant.audience);
    let access = tenant.obtain_access(0, "deploy", &token).await;

    let restore = tenant.account.backup(World::node(0)).await;
    tenant.delete_credential("deploy", &id).await.is(204);
    restore.await;

    assert_eq!(tenant.call_api(&access).await, [401; NODES]);
    for node in 0..NODES {
        tenant.sign_in(node, "deploy", &token).await.is(401);
        tenant.sign_in(node, "deploy", &gitlab.issue(&tenant.audience)).await.is(200);
    }
    assert_eq!(tenant.list_credentials("deploy").await.len(), 1);
}
