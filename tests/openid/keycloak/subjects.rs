//! An ID that is not a UUID stays the `sub` of the applications that knew it.

use conclave::http::query::encode;
use serde_json::json;
use support::harness::TEST_TIMEOUT;
use support::openid::Application;
use support::tokens::claims;
use tokio::io::AsyncReadExt;
use tokio::net::TcpListener;
use tokio::time::timeout;

use super::{Company, MARA, SHOP_SECRET, realm, tokens_of};

/// As Keycloak names the users of a storage provider.
const OLD: &str = "f:0b7c5f5e:mara";
const FRONT: &str = "https://front.stories.test";
const OLD_API: &str = "https://old.stories.test";
const NEW_API: &str = "https://new.stories.test";

async fn logout_token(server: &TcpListener) -> String {
    let (mut stream, _) = server.accept().await.unwrap();
    let mut request = String::new();
    loop {
        let mut part = [0; 4096];
        let length = stream.read(&mut part).await.unwrap();
        assert!(length > 0, "{request}");
        request.push_str(str::from_utf8(&part[..length]).unwrap());
        if let Some((_, token)) =
            request.split_once("logout_token=").filter(|(_, token)| token.matches('.').count() == 2)
        {
            return token.to_owned();
        }
    }
}

#[tokio::test]
async fn each_application_knows_a_user_by_one_id_everywhere() {
    let company = Company::new("outbound_allow = ['127.0.0.1']\n").await;
    let Company { node, account } = &company;
    let mut realm = realm();
    realm["users"][0]["id"] = json!(OLD);
    realm["users"][1]["id"] = json!("tomas");
    company.import(&realm).await;
    let mara = company.get(&format!("/users/{MARA}")).await.is(200);
    let new = mara.text("id");
    assert_eq!(mara.text("legacy_id"), OLD);
    // The tokens of a client that acts for itself have its ID as `sub`.
    company.send("POST", "/clients", json!({"id": "tomas", "name": "Tomas"})).await.is(400);

    let server = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let uri = format!("http://{}/logout", server.local_addr().unwrap());
    company.change("shop", json!({"allow_http": true, "backchannel_logout_uri": uri})).await;
    let shop = company.application("shop", SHOP_SECRET);
    let (mut browser, tokens) = company.sign_in().await;
    let [access, refresh, id] = ["access_token", "refresh_token", "id_token"].map(|name| tokens.text(name));
    for told in [
        claims(&access),
        claims(&id),
        shop.userinfo(0, &access).await.json,
        shop.introspect(0, &access).await.json,
        shop.introspect(0, &refresh).await.json,
    ] {
        assert_eq!(told["sub"], OLD, "{told}");
    }
    let hinted = [("redirect_uri", super::SHOP_CALLBACK), ("prompt", "none"), ("id_token_hint", &id)];
    tokens_of(&shop, &mut browser, &hinted).await;

    // In a token for an API, the API decides, whichever client asks.
    let old_api =
        Application::of(node, account, json!({"resources": [OLD_API], "subject": "legacy_id"})).await;
    let new_api = Application::of(node, account, json!({"resources": [NEW_API]})).await;
    let settings =
        json!({"resources": [FRONT], "default_resource": FRONT, "exchange_to": [OLD_API, NEW_API]});
    let front = Application::of(node, account, settings).await;
    let of_front = tokens_of(&front, &mut browser, &[]).await;
    assert_eq!(claims(&of_front.text("id_token"))["sub"], new);
    let subject = of_front.text("access_token");
    for (api, resource, expected) in [(&old_api, OLD_API, OLD), (&new_api, NEW_API, &new)] {
        let form = [
            ("grant_type", "urn:ietf:params:oauth:grant-type:token-exchange"),
            ("subject_token", &subject),
            ("subject_token_type", "urn:ietf:params:oauth:token-type:access_token"),
            ("resource", resource),
        ];
        let exchanged = front.token(0, &form).await.is(200).text("access_token");
        let direct =
            tokens_of(&shop, &mut browser, &[("redirect_uri", super::SHOP_CALLBACK), ("resource", resource)])
                .await;
        assert_eq!(claims(&direct.text("id_token"))["sub"], OLD);
        for token in [exchanged, direct.text("access_token")] {
            assert_eq!([&claims(&token)["sub"], &api.introspect(0, &token).await.json["sub"]], [expected; 2]);
        }
    }

    let logout = format!("{}/logout?{}", shop.issuer, encode(&[("id_token_hint", &id)]));
    assert!(browser.go("GET", &logout, &[]).await.unwrap().contains("You are signed out"));
    let token = timeout(TEST_TIMEOUT, logout_token(&server)).await.unwrap();
    assert_eq!([&claims(&token)["sub"], &claims(&token)["sid"]], [&json!(OLD), &claims(&id)["sid"]]);
    shop.userinfo(0, &token).await.is(401);
    shop.userinfo(0, &access).await.is(401);

    // Nobody inherits either ID of a deleted user.
    account.ask(node, 0, "DELETE", &format!("/users/{new}")).await.is(204);
    let heirs =
        json!({"realm": "other", "users": [{"id": OLD, "username": "ann"}, {"id": new, "username": "ben"}]});
    let import = account.import(node, "source=other").file("realm.json", heirs.to_string()).run().await;
    assert_eq!(import["codes"]["legacy_id_taken"], 2, "{import}");
    for name in ["ann", "ben"] {
        let user = company.get(&format!("/users/{name}")).await.is(200).json;
        assert!(user["id"] != new && user["legacy_id"].is_null(), "{user}");
    }
}
