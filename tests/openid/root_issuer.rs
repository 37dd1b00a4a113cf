//! An issuer without a path, as an installation has it: programs and people append the paths of endpoints and pages to it.

use conclave::api::openid;
use conclave::auth::kek::Kek;
use serde_json::json;
use support::browser::{Browser, posted};
use support::harness::{Account, OPENID_BASE, Own};
use support::openid::{Application, CALLBACK, VERIFIER, code_in};
use support::proofs::Key;

/// Makes the account the root account, and returns an application that uses only paths below that issuer.
async fn connect_to_root(cluster: &Own, account: &Account) -> Application {
    let key_file = cluster.data(0).with_file_name("conclave.kek");
    let operator = Kek::read_file(&key_file).unwrap().operator_token();
    let base = json!({"base": OPENID_BASE, "root": account.id});
    cluster.put(0, "/v1/cluster/openid").by(operator.expose()).json(&base).await.is(200);

    let application = Application::of(cluster, account, json!({})).await;
    assert_eq!(application.issuer, "");
    application
}

#[tokio::test]
async fn a_whole_sign_in_works_below_the_issuer() {
    let cluster = Own::start(1, "").await;
    let account = Account::open(&cluster).await;
    let application = connect_to_root(&cluster, &account).await;
    let endpoints = format!("/oidc/{}", account.id);
    let by_discovery = Application {
        client: application.client.clone(),
        issuer: endpoints.clone(),
        id: application.id.clone(),
        secret: application.secret.clone(),
    };
    let mut browser = Browser::new(&cluster);
    by_discovery.sign_in(&mut browser, &account.email).await;

    let code = code_in(&browser.go("GET", &application.request(&[]), &[]).await.unwrap_err());
    let tokens = application.redeem(0, &code).await.is(200);
    let access = tokens.text("access_token");
    assert_eq!(application.introspect(0, &access).await.is(200).json["active"], true);
    assert_eq!(application.userinfo(0, &access).await.is(200).text("email"), account.email);
    assert_eq!(by_discovery.redeem(0, &code).await.is(400).json["error"], "invalid_grant");

    let keys = cluster.get(0, "/jwks.json").header("origin", "https://elsewhere.test").await.is(200);
    assert_eq!(keys.json, cluster.get(0, format!("{endpoints}/jwks.json")).await.is(200).json);
    assert_eq!(keys.header("access-control-allow-origin"), Some("*"));

    // A DPoP proof names the URL that the client calls.
    let code = code_in(&browser.go("GET", &application.request(&[]), &[]).await.unwrap_err());
    let form = [
        ("grant_type", "authorization_code"),
        ("code", code.as_str()),
        ("redirect_uri", CALLBACK),
        ("code_verifier", VERIFIER),
        ("client_id", &application.id),
        ("client_secret", &application.secret),
    ];
    let proof = Key::new().proof("POST", &format!("{OPENID_BASE}/token"), None);
    let tokens = posted(cluster.post(0, "/token"), &form).header("dpop", &proof).await.is(200);
    assert_eq!(tokens.json["token_type"], "DPoP");

    let logout = format!("/logout?id_token_hint={}", tokens.text("id_token"));
    browser.go("GET", &logout, &[]).await.unwrap();
    let silent = browser.go("GET", &application.request(&[("prompt", "none")]), &[]).await.unwrap_err();
    assert!(silent.contains("error=login_required"), "{silent}");
}

#[tokio::test]
async fn every_endpoint_of_discovery_has_an_alias_once_there_is_a_root_account() {
    let cluster = Own::start(1, "").await;
    let account = Account::open(&cluster).await;
    for route in openid::root::routes() {
        cluster.ask(0, route.method, route.pattern).await.is(404);
    }

    connect_to_root(&cluster, &account).await;
    let endpoints = format!("{OPENID_BASE}/oidc/{}", account.id);
    let discovery = cluster.get(0, "/.well-known/openid-configuration").await.is(200);
    let urls = discovery.json.as_object().unwrap().values().filter_map(|value| value.as_str());
    let paths: Vec<&str> = urls.filter_map(|url| url.strip_prefix(&endpoints)).collect();
    assert!(paths.contains(&"/token"), "{paths:?}");
    for path in paths {
        assert!(openid::root::PATHS.contains(&path), "{path}");
    }

    for path in openid::root::PATHS {
        let route = openid::root::routes().into_iter().find(|route| route.pattern == path).unwrap();
        let response = cluster.ask(0, route.method, format!("{path}?a=b%20c")).await;
        if openid::is_shared(path) {
            let direct = cluster.ask(0, route.method, format!("/oidc/{}{path}?a=b%20c", account.id)).await;
            assert_eq!((response.status, &response.json), (direct.status, &direct.json), "{path}");
        } else {
            let page = format!("{endpoints}{path}?a=b%20c");
            assert_eq!(response.is(307).header("location"), Some(page.as_str()));
        }
    }
}
