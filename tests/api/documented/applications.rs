//! Applications and the OpenID Provider against the document.

use serde_json::json;

use super::{Asker, IN, as_operator};

/// One application; with the address of the cluster, its issuer is known.
pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    let at = |route: &str| route.replace("..", IN);
    let token = asker.token.clone();
    as_operator(asker);
    let unset = asker.node.get("/.well-known/openid-configuration").await;
    assert_eq!((unset.status, &unset.json()["error"]), (404, &json!("openid_not_configured")));
    asker.example_of("PUT /v1/cluster/openid", &[], 200).await;
    for (method, rest) in [("PUT", "/{account}"), ("GET", ""), ("DELETE", "/{account}")] {
        asker.example_of(&format!("{method} /v1/cluster/openid/realms{rest}"), &[], 200).await;
    }
    asker.token = token;
    let made = asker.example_of(&at("POST ../clients"), &[], 201).await;
    assert!(made["issuer"].as_str().unwrap().starts_with("https://id.example.com/oidc/"), "{made}");
    let client = ("client", made["id"].as_str().unwrap());
    let secret = asker.example_of(&at("POST ../clients/{client}/secrets"), &[client], 201).await;
    let credential =
        asker.example_of(&at("POST ../clients/{client}/federated-credentials"), &[client], 201).await;
    let names = &[
        client,
        ("key", secret["secret_id"].as_str().unwrap()),
        ("credential", credential["id"].as_str().unwrap()),
        ("user", "me"),
    ];
    for (route, status) in [
        ("GET ../clients", 200),
        ("GET ../clients/{client}", 200),
        ("PATCH ../clients/{client}", 200),
        ("POST ../clients/{client}/preview", 200),
        ("GET ../clients/{client}/secrets", 200),
        ("DELETE ../clients/{client}/secrets/{key}", 200),
        ("POST ../clients/{client}/federated-credentials", 409),
        ("GET ../clients/{client}/federated-credentials", 200),
        ("POST ../clients/{client}/federated-credentials/test", 200),
        ("DELETE ../clients/{client}/federated-credentials/{credential}", 204),
        ("GET ../users/{user}/consents", 200),
        ("GET ../users/{user}/applications", 200),
        ("GET ../clients/{client}/access", 200),
        ("GET ../clients/{client}/users", 200),
        ("GET ../users/{user}/access", 200),
        ("DELETE ../users/{user}/consents/{client}", 200),
        ("DELETE ../clients/{client}", 204),
        ("GET ../clients/{client}", 404),
        ("GET ../openid", 200),
        ("PATCH ../openid", 200),
        ("POST ../openid/rotate-keys", 200),
    ] {
        asker.example_of(&at(route), names, status).await;
    }
    saml(asker).await;
    root_account(asker).await;
}

async fn saml(asker: &mut Asker<'_>) {
    let at = |route: &str| route.replace("..", &format!("{IN}/clients"));
    let saml =
        json!({"entity_id": "urn:chat", "acs_urls": ["https://chat.example.com/acs"], "idp_initiated": true});
    let new = json!({"id": "chat", "name": "Chat", "access": {"everyone": true}, "saml": saml});
    asker.ask(&at("POST .."), &[], Some(new), 201).await;
    let client = ("client", "chat");
    let keys = asker.example_of(&at("GET ../{client}/saml/keys"), &[client], 200).await;
    let added = asker.example_of(&at("POST ../{client}/saml/keys"), &[client], 201).await;
    for (route, key, status) in [
        ("GET ../{client}/saml", &added, 200),
        ("GET ../{client}/saml/preview", &added, 200),
        ("POST ../{client}/saml/keys/{key}/activate", &added, 200),
        ("DELETE ../{client}/saml/keys/{key}", &added, 400),
        ("DELETE ../{client}/saml/keys/{key}", &keys["items"][0], 204),
        ("DELETE ../{client}", &added, 204),
    ] {
        asker.example_of(&at(route), &[client, ("key", key["id"].as_str().unwrap())], status).await;
    }
}

/// One account has the address itself as issuer, for applications that accept no path in it.
async fn root_account(asker: &mut Asker<'_>) {
    const BASE: &str = "https://id.example.com";
    let token = asker.token.clone();
    as_operator(asker);
    assert_eq!(asker.node.get("/.well-known/openid-configuration").await.status, 404);
    for (body, status) in [
        (json!({"base": format!("{BASE}/path")}), 400),
        (json!({"base": "http://id.example.com"}), 400),
        (json!({"base": BASE, "passkey_domain": "example.org"}), 400),
        (json!({"base": BASE, "passkey_domain": "id.example.com"}), 200),
        (json!({"base": BASE, "passkey_domain": "example.com"}), 409),
        (json!({"base": "https://login.example.com"}), 409),
        (json!({"base": null}), 409),
    ] {
        asker.ask("PUT /v1/cluster/openid", &[], Some(body), status).await;
    }
    let root = json!({"base": BASE, "root": asker.account, "confirm": true});
    asker.ask("PUT /v1/cluster/openid", &[], Some(root), 200).await;
    asker.token = token;
    let endpoints = format!("{BASE}/oidc/{}", asker.account);
    let beside = format!("/oidc/{}/.well-known/openid-configuration", asker.account);
    let paths = ["/.well-known/openid-configuration", "/.well-known/oauth-authorization-server"];
    for path in paths.into_iter().chain([beside.as_str()]) {
        let told = asker.node.get(path).await.json();
        assert_eq!(told["issuer"], BASE, "{path}");
        assert_eq!(told["token_endpoint"], format!("{endpoints}/token"), "{path}");
    }
    let finger = "/.well-known/webfinger?resource=acct:mia@example.com";
    let link = json!({"rel": "http://openid.net/specs/connect/1.0/issuer", "href": BASE});
    let found = asker.node.get(finger).await.json();
    assert_eq!(found, json!({"subject": "acct:mia@example.com", "links": [link]}));
    assert_eq!(asker.node.get(&format!("{finger}&rel=avatar")).await.json()["links"], json!([]));
    assert_eq!(asker.node.get("/.well-known/webfinger").await.status, 400);
    let page = asker.node.get("/.well-known/change-password").await;
    let place = page.header("location").unwrap_or_default();
    assert!(page.status == 303 && place.starts_with(&format!("{endpoints}/password")), "{page:?}");
}
