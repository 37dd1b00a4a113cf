//! A user whom a directory disables, deletes or takes out of a group loses access at once, and applications are notified.

use conclave::auth::kek::Kek;
use serde_json::json;
use support::browser::Browser;
use support::harness::{Account, OPENID_BASE, Own, PASSWORD, TEST_TIMEOUT};
use support::openid::Application;
use support::scim::Directory;
use tokio::net::TcpListener;
use tokio::time::timeout;

/// `scripts/clients.sh flows` reads the logout token itself, which requires a certificate that the nodes trust.
#[tokio::test]
async fn a_leaver_is_signed_out_everywhere() {
    let cluster = Own::start(3, "outbound_allow = ['127.0.0.1']\n").await;
    let key = Kek::read_file(&cluster.data(0).with_file_name("conclave.kek")).unwrap();
    let base = json!({"base": OPENID_BASE});
    cluster.put(0, "/v1/cluster/openid").by(key.operator_token().expose()).json(&base).await.is(200);
    let account = Account::open(&cluster).await;
    let directory = Directory::create(&cluster, &account, json!({"name": "entra", "passwords": true})).await;

    for name in ["disabled", "deleted", "moved"] {
        let user = directory.user(&json!({"userName": name, "password": PASSWORD})).await;
        let group = directory.group(name, &[&user]).await;
        let server = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let uri = format!("https://{}/logout", server.local_addr().unwrap());
        let settings = json!({"backchannel_logout_uri": uri, "access": {"groups": [group]}});
        let application = Application::of(&cluster, &account, settings).await;
        let mut browser = Browser::new(&cluster);
        let code = application.sign_in(&mut browser, name).await;
        let tokens = application.redeem(0, &code).await.is(200);
        let native = account.member(&cluster, name).await;
        application.userinfo(1, &tokens.text("access_token")).await.is(200);

        let group = format!("/Groups/{group}");
        let membership = |op: &str| json!({"op": op, "path": "members", "value": [{"value": user}]});
        match name {
            "disabled" => directory.set_active(&user, false).await.is(200),
            "deleted" => directory.ask("DELETE", &format!("/Users/{user}")).await.is(204),
            _ => directory.patch(&group, &membership("remove")).await.is(204),
        };
        let is_out = async || {
            for node in 0..3 {
                application.userinfo(node, &tokens.text("access_token")).await.is(401);
                application.refresh(node, &tokens.text("refresh_token")).await.is(400);
                let own = cluster.get(node, account.at("/users/me")).by(&native.token).await;
                own.is(if name == "moved" { 200 } else { 401 });
            }
        };
        is_out().await;
        let silent = browser.go("GET", &application.request(&[("prompt", "none")]), &[]).await.unwrap_err();
        assert!(silent.contains("error="), "{name}: {silent}");
        timeout(TEST_TIMEOUT, server.accept()).await.unwrap().unwrap();

        // A return brings no session back.
        if name != "deleted" {
            directory.set_active(&user, true).await.is(200);
            directory.patch(&group, &membership("add")).await.is(204);
            is_out().await;
        }
    }
}
