//! Nodes fetch the keys of an issuer.

use serde_json::json;
use support::harness::{Account, OPENID_BASE, Own, eventually};

use super::mock::{GITHUB, GITLAB, Issuer, KUBERNETES};
use super::{NODES, Tenant, with};
use crate::providers::set_base;

#[tokio::test]
async fn nodes_fetch_the_keys_of_issuers() {
    let cluster = Own::start(3, "outbound_allow = ['127.0.0.1']\n").await;
    set_base(&cluster.nodes[0], OPENID_BASE).await;
    let tenant = Tenant::of(&cluster, Account::open(&cluster).await).await;

    each_platform_signs_in_by_discovery(&tenant).await;
    keys_may_be_on_another_host(&tenant).await;
    a_new_key_replaces_the_old_one(&tenant).await;
    an_outage_affects_only_the_clients_of_that_issuer(&tenant).await;
}

async fn each_platform_signs_in_by_discovery(tenant: &Tenant) {
    for (client, platform) in [("github", &GITHUB), ("gitlab", &GITLAB), ("kubernetes", &KUBERNETES)] {
        let issuer = Issuer::start(platform).await;
        tenant.create_client(client, &[issuer.credential()]).await;
        let stranger =
            json!({"repository_id": "1", "project_id": "1", "kubernetes.io": {"namespace": "other"}});
        tenant.sign_in(0, client, &issuer.issue_with(&tenant.audience, &stranger)).await.is(401);
        assert_eq!(issuer.count_requests(), 0, "neither saving nor a stranger's token causes a request");

        let token = issuer.issue(&tenant.audience);
        for node in 0..2 * NODES {
            let access = tenant.obtain_access(node, client, &token).await;
            assert_eq!(tenant.call_api(&access).await, [200; NODES]);
        }
        assert_eq!(issuer.count_requests(), 2 * NODES, "each node fetches each document once");
    }
}

/// keycloak#49039.
async fn keys_may_be_on_another_host(tenant: &Tenant) {
    let issuer = Issuer::start(&GITHUB).await;
    let key_host = Issuer::start(&GITHUB).await;
    issuer.state().jwks_uri = key_host.jwks_uri();
    let configured = with(issuer.credential(), &json!({"jwks_uri": key_host.jwks_uri()}));
    tenant.create_client("configured", &[configured]).await;
    tenant.create_client("discovered", &[issuer.credential()]).await;
    tenant.create_client("inline", &[issuer.inline_credential()]).await;

    let token = key_host.issue_with(&tenant.audience, &json!({"iss": issuer.url}));
    let by_inline_key = issuer.issue(&tenant.audience);
    tenant.sign_in(0, "configured", &token).await.is(200);
    tenant.sign_in(0, "inline", &by_inline_key).await.is(200);
    assert_eq!(issuer.count_requests(), 0);
    tenant.sign_in(0, "discovered", &token).await.is(200);

    // The credentials have one issuer, and each has its own keys.
    tenant.sign_in(0, "inline", &token).await.is(401);
    tenant.sign_in(0, "configured", &by_inline_key).await.is(401);
    tenant.sign_in(0, "discovered", &by_inline_key).await.is(401);
}

async fn a_new_key_replaces_the_old_one(tenant: &Tenant) {
    let issuer = Issuer::start(&GITLAB).await;
    tenant.create_client("rotating", &[issuer.credential()]).await;
    let by_old_key = issuer.issue(&tenant.audience);
    for node in 0..NODES {
        tenant.sign_in(node, "rotating", &by_old_key).await.is(200);
    }

    issuer.rotate_key();
    let by_new_key = issuer.issue(&tenant.audience);
    for node in 0..NODES {
        tenant.sign_in(node, "rotating", &by_new_key).await.is(200);
        let requests = issuer.count_requests();
        tenant.sign_in(node, "rotating", &by_old_key).await.is(401);
        assert_eq!(issuer.count_requests(), requests, "unknown keys cause no flood of requests");
    }
}

async fn an_outage_affects_only_the_clients_of_that_issuer(tenant: &Tenant) {
    let failing = Issuer::start(&GITHUB).await;
    let healthy = Issuer::start(&GITLAB).await;
    tenant.create_client("failing", &[failing.credential()]).await;
    tenant.create_client("both", &[failing.credential(), healthy.credential()]).await;
    let token = failing.issue(&tenant.audience);
    failing.state().is_down = true;

    for node in 0..NODES {
        assert_eq!(
            tenant.sign_in(node, "failing", &token).await.is(503).json["error"],
            "temporarily_unavailable"
        );
        tenant.sign_in(node, "both", &healthy.issue(&tenant.audience)).await.is(200);
    }
    assert_eq!(tenant.test_token("failing", &token).await["failed_rule"], "keys");
    tenant.sign_in(0, "failing", &failing.issue("https://elsewhere.stories.test")).await.is(401);

    // A node that has the keys does not need the issuer.
    healthy.state().is_down = true;
    tenant.sign_in(0, "both", &healthy.issue(&tenant.audience)).await.is(200);

    failing.state().is_down = false;
    eventually("a sign-in after the outage", async || {
        (tenant.sign_in(1, "failing", &token).await.status == 200).then_some(())
    })
    .await;
}
