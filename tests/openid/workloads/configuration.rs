//! Federated credentials in configuration as code.

use serde_json::{Value, json};
use support::client::Reply;

use super::mock::{GITHUB, GITLAB, Issuer};
use super::{NODES, Tenant, describe_client, with};

async fn apply(tenant: &Tenant, client: Value) -> Reply {
    tenant.post("/config/apply", json!({"config": {"version": 1, "clients": {"deploy": client}}})).await
}

async fn export(tenant: &Tenant) -> Value {
    tenant.get("/config").await.json["clients"]["deploy"].clone()
}

#[tokio::test]
async fn an_export_signs_in_elsewhere_and_a_change_ends_only_that_credentials_sessions() {
    let tenant = Tenant::new().await;
    let github = Issuer::start(&GITHUB).await;
    let gitlab = Issuer::start(&GITLAB).await;
    apply(&tenant, describe_client(&[github.inline_credential(), gitlab.inline_credential()])).await.is(200);
    let from_github = tenant.obtain_access(1, "deploy", &github.issue(&tenant.audience)).await;
    let from_gitlab = tenant.obtain_access(2, "deploy", &gitlab.issue(&tenant.audience)).await;

    let exported = export(&tenant).await;
    let reordered = describe_client(&[gitlab.inline_credential(), github.inline_credential()]);
    for same in [exported.clone(), reordered] {
        assert_eq!(apply(&tenant, same).await.is(200).json["changes"], json!([]));
    }
    assert_eq!(tenant.call_api(&from_github).await, [200; NODES]);

    let copy = Tenant::new().await;
    apply(&copy, exported.clone()).await.is(200);
    assert_eq!(export(&copy).await, exported);
    copy.sign_in(1, "deploy", &github.issue(&copy.audience)).await.is(200);

    let too_wide = with(github.inline_credential(), &json!({"claims": {"ref": "refs/*"}}));
    apply(&tenant, describe_client(&[too_wide])).await.says(422, "invalid_config");
    assert_eq!(export(&tenant).await, exported);

    let only_tags = json!({"claims": {"repository_id": "456789", "ref": "refs/tags/*"}});
    let narrowed = [with(github.inline_credential(), &only_tags), gitlab.inline_credential()];
    apply(&tenant, describe_client(&narrowed)).await.is(200);
    assert_eq!(tenant.call_api(&from_github).await, [401; NODES]);
    assert_eq!(tenant.call_api(&from_gitlab).await, [200; NODES]);
    tenant.sign_in(1, "deploy", &github.issue(&tenant.audience)).await.is(401);
    let of_tag = github.issue_with(&tenant.audience, &json!({"ref": "refs/tags/v1"}));
    tenant.sign_in(1, "deploy", &of_tag).await.is(200);

    apply(&tenant, describe_client(&[])).await.is(200);
    assert_eq!(tenant.call_api(&from_gitlab).await, [401; NODES]);
    assert!(tenant.list_credentials("deploy").await.is_empty());
}
