//! An account that is restored in steps, while the leader stops.

use std::sync::Arc;

use conclave::app::backups::{NotRestored, RestoreLimits};
use conclave::app::{Failure, Request};
use conclave::domain::openid::{Base, OpenIdCommand};
use conclave::domain::rows::check_available;
use conclave::domain::{AccountId, Action, Actor, Command, Label, Origin};
use serde_json::json;
use support::harness::{Account, OPENID_BASE, Own, PASSWORD, TEST_TIMEOUT, eventually};
use tokio::sync::mpsc;
use tokio::time::Instant;

#[tokio::test(flavor = "multi_thread")]
async fn a_new_leader_finishes_a_restore_while_other_accounts_go_on() {
    let mut cluster = Own::start(3, "").await;
    let (account, other) = (Account::open(&cluster).await, Account::open(&cluster).await);
    // Each permission is a row, and so a step: the restore outlasts the few requests below by far.
    for role in 0..25 {
        let permissions: Vec<_> = (0..20).map(|number| format!("doc-{role}:read-{number}")).collect();
        let permissions: Vec<_> = permissions.iter().map(String::as_str).collect();
        account.role(&cluster, &format!("role-{role}"), &permissions).await;
    }
    let (ann, bob) =
        (account.user(&cluster, "ann", &["role-24"]).await, account.user(&cluster, "bob", &[]).await);

    let (id, leader) = (AccountId::parse(&account.id).unwrap(), cluster.leader().await);
    let (follower, deadline) = ((leader + 1) % 3, Instant::now() + TEST_TIMEOUT);
    let (app, survivor) =
        (Arc::clone(cluster.nodes[leader].app()), Arc::clone(cluster.nodes[follower].app()));
    let base = Base::new(Label::parse(OPENID_BASE).unwrap());
    let set_base = OpenIdCommand::SetBase { base: Some(base) };
    let command = Command {
        account: AccountId::CLUSTER,
        by: Actor::System,
        origin: Origin::default(),
        expect: Vec::new(),
        action: Action::OpenId(set_base),
    };
    app.execute(&command, &Request::once(deadline, Origin::default())).await.unwrap();
    let (mut saving, (to, upload)) =
        (app.backup(Some(id), deadline).await.unwrap().parts, mpsc::channel(1_000));
    while let Some(part) = saving.recv().await {
        to.send(part).await.unwrap();
    }
    drop(to);
    account.role(&cluster, "later", &["doc:read"]).await;
    assert!(account.ask(&cluster, 0, "DELETE", &format!("/users/{}", bob.id)).await.status < 300);

    let limits = RestoreLimits { rows_at_once: 10, rows_per_step: 1 };
    let uploading =
        tokio::spawn(async move { app.restore_account_within(id, upload, Origin::default(), limits).await });
    let committed = eventually("the commit", async || {
        let view = survivor.cluster.view();
        check_available(&view, id).is_err().then(|| view.revision())
    })
    .await;
    eventually("some steps", async || (survivor.cluster.view().revision() > committed + 20).then_some(()))
        .await;

    let refresh = json!({"refresh_token": ann.refresh});
    let check = || cluster.get(follower, account.at("/check?permission=doc-24:read-19")).by(&ann.token);
    for response in [
        check().await,
        cluster.post(follower, account.at("/tokens/refresh")).json(&refresh).await,
        account.sign_in(&cluster, follower, "ann", PASSWORD).await,
        account
            .send(&cluster, follower, "POST", "/roles", json!({"name": "meanwhile", "permissions": []}))
            .await,
    ] {
        assert!(response.says(503, "account_restoring").header("retry-after").is_some());
    }
    cluster.get(follower, format!("/oidc/{id}/.well-known/openid-configuration")).await.is(503);
    assert_eq!(survivor.backup(None, deadline).await.err(), Some(Failure::Restoring));
    other.role(&cluster, "meanwhile", &["doc:read"]).await;

    assert!(
        check_available(&survivor.cluster.view(), id).is_err(),
        "the restore was too quick for this test"
    );
    cluster.nodes.remove(leader).stop().await;
    let uploaded = uploading.await.unwrap();
    assert!(matches!(uploaded, Err(NotRestored::Failed(Failure::Unavailable(_)))), "{uploaded:?}");

    eventually("the end", async || check_available(&survivor.cluster.view(), id).ok()).await;
    account.ask(&cluster, follower, "GET", "/roles/role-24").await.is(200);
    account.ask(&cluster, follower, "GET", "/roles/later").await.is(404);
    cluster.post(follower, account.at("/tokens/refresh")).json(&refresh).await.is(200);
    // The user is back, but not the session that ended with the deletion.
    cluster.get(follower, account.at("/users/me")).by(&bob.token).await.is(401);
    account.sign_in(&cluster, follower, "bob", PASSWORD).await.is(200);
    other.ask(&cluster, follower, "GET", "/roles/meanwhile").await.is(200);

    // An upload waits for the last step. The account `default` is restored like any other.
    let saved = survivor.backup(Some(AccountId::DEFAULT), Instant::now() + TEST_TIMEOUT).await.unwrap();
    let limits = RestoreLimits { rows_at_once: 1, rows_per_step: 5 };
    survivor
        .restore_account_within(AccountId::DEFAULT, saved.parts, Origin::default(), limits)
        .await
        .unwrap();
    assert_eq!(check_available(&survivor.cluster.view(), AccountId::DEFAULT), Ok(()));
}
