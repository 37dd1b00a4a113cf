//! Themes and the requests of own sign-in pages against the document.

use serde_json::json;
use support::client::Client;
use support::harness::PASSWORD;
use support::openid::CALLBACK;
use support::themes::OWN_PAGE;

use super::{Asker, IN};

pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    let file = json!({"content": "iVBORw0KGgo="});
    let theme = json!({"brand": {"name": "Shop"}, "layout": "split", "css": "a{}", "texts": {"en": {"login": "Email"}}});
    for (route, body, status) in [
        ("PUT ../themes/{theme}", Some(&theme), 201),
        ("PUT ../themes/{theme}/files/{file}", Some(&file), 200),
        ("PUT ../themes/{theme}", Some(&theme), 200),
        ("GET ../themes", None, 200),
        ("GET ../themes/{theme}", None, 200),
        ("GET ../themes/{theme}/files/{file}", None, 200),
        ("DELETE ../themes/{theme}/files/{file}", None, 204),
        ("DELETE ../themes/{theme}", None, 204),
    ] {
        asker
            .ask(&route.replace("..", IN), &[("theme", "shop"), ("file", "logo.png")], body.cloned(), status)
            .await;
    }
}

pub(super) async fn ask_for_own_page(asker: &mut Asker<'_>) {
    let at = |route: &str| route.replace("..", IN);
    let client = json!({"id": "own", "name": "Own", "redirect_uris": [CALLBACK], "pkce": "optional", "sign_in_url": OWN_PAGE});
    asker.ask(&at("POST ../clients"), &[], Some(client), 201).await;
    asker.ask(&at("POST ../users"), &[], Some(json!({"name": "shopper", "password": PASSWORD})), 201).await;

    let query =
        format!("client_id=own&redirect_uri={CALLBACK}&response_type=code&scope=openid&login_hint=shopper");
    let redirect = Client::new(vec![asker.node.node.http_address()])
        .get(0, format!("/oidc/{}/authorize?{query}", asker.account))
        .await;
    let handle = redirect.header("location").unwrap().split_once("?request=").unwrap().1;
    asker.ask(&at("GET ../sign-in-requests/{handle}"), &[("handle", handle)], None, 200).await;
    asker.ask(&at("GET ../sign-in-requests/{handle}"), &[("handle", "old")], None, 410).await;

    let credentials = json!({"login": "shopper", "password": PASSWORD, "request": handle});
    let tokens = asker.ask(&at("POST ../sign-in"), &[], Some(credentials), 200).await;
    let administrator =
        std::mem::replace(&mut asker.token, tokens["access_token"].as_str().unwrap().to_owned());
    asker
        .ask(&at("POST ../sign-in-requests/{handle}/complete"), &[("handle", handle)], Some(json!({})), 200)
        .await;
    asker.token = administrator;
}
