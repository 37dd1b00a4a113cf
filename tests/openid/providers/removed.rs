//! What still holds for a subject after its identity was removed.

use std::time::Duration;

use conclave::clock::{Clock, LogTime, SystemClock, rfc3339};
use serde_json::json;
use support::harness::PASSWORD;

use super::{CONFIRM, REFUSED, Stage, person, says, with};

async fn link(stage: &Stage, user: &str) -> String {
    let path = format!("/users/{user}/identities");
    let linked = stage.api("POST", &path, json!({"provider": "oidc", "subject": "sub-ida"})).await.is(201);
    format!("{path}/{}", linked.text("id"))
}

async fn delete(stage: &Stage, path: &str) {
    stage.account.ask(&stage.client, 0, "DELETE", path).await.is(204);
}

#[tokio::test]
async fn a_contractor_keeps_her_end_date_as_a_new_user() {
    let stage = Stage::new(1).await;
    let staff = stage.group("staff").await;
    stage
        .provider("oidc", json!({"create": true, "groups": {"claim": "groups", "map": {"staff": staff}}}))
        .await;
    let ida = stage.user("ida").await;
    let identity = link(&stage, &ida).await;
    let end = rfc3339(LogTime(SystemClock.now().0 + 300_000));
    let dated = stage.api("PATCH", "/users/ida", json!({"expires_at": end})).await.is(200);

    let login = json!({"login": "ida", "password": PASSWORD});
    let token =
        stage.client.post(0, stage.account.at("/sign-in")).json(&login).await.is(200).text("access_token");
    stage.client.delete(0, stage.account.at(&identity)).by(&token).await.is(204);
    stage.api("PATCH", "/users/ida", json!({"email": "ida@home.test"})).await.is(200);

    let claims = with(person("ida"), json!({"groups": ["staff"]}));
    let second = stage.sign_in("oidc", claims.clone()).await["sub"].as_str().unwrap().to_owned();
    assert_ne!(second, ida);
    assert_eq!(stage.get(&format!("/users/{second}")).await.text("expires_at"), dated.text("expires_at"));

    delete(&stage, &format!("/users/{second}")).await;
    stage.clock.pass(Duration::from_mins(6));
    let rehired = stage.user("rehired").await;
    says(stage.visit(&mut stage.browser(), "oidc", claims.clone()).await, REFUSED);
    let failure = stage.last_failure("oidc").await;
    assert!(failure.contains(&second) && failure.contains("sub-ida"), "{failure}");

    link(&stage, &rehired).await;
    assert_eq!(stage.sign_in("oidc", claims).await["sub"], rehired);
}

#[tokio::test]
async fn a_restore_brings_back_a_user_without_the_identity_that_was_removed() {
    let stage = Stage::new(1).await;
    stage.provider("oidc", json!({})).await;
    let ida = stage.user("ida").await;
    let identity = link(&stage, &ida).await;
    let restore = stage.account.backup(&stage.nodes[0]).await;

    delete(&stage, &identity).await;
    delete(&stage, "/users/ida").await;
    restore.await;

    assert!(stage.subjects(&ida).await.is_empty());
    says(stage.visit(&mut stage.browser(), "oidc", person("ida")).await, CONFIRM);
}
