//! What an administrator sets for a client, and what it changes for the client.

use conclave::http::query::encode;
use jsonwebtoken::Algorithm;
use serde_json::{Value, json};
use support::browser::{Browser, posted};
use support::client::Reply;
use support::harness::{OPENID_BASE, World};
use support::openid::{Application, code_in};
use support::proofs::{Key, assertion, dated_assertion};
use support::tokens::claims;

#[tokio::test]
async fn an_assertion_for_another_server_is_worthless_and_one_for_this_is_good_once() {
    let world = World::new();
    let (account, other) = (world.account().await, world.account().await);
    let (here, there) = (Application::make(&world, &account).await, Application::make(&world, &other).await);
    account.service(&world, "reports", &[]).await;
    let key = Key::new();
    let new = json!({"name": "Reports", "service_account": "reports", "jwks": {"keys": [key.jwk]}});
    let id = account.send(&world, 0, "POST", "/clients", new).await.is(201).text("id");
    let path = format!("{}/token", here.issuer);
    let show = async |node: usize, assertion: &str| -> Reply {
        let form = [
            ("grant_type", "client_credentials"),
            ("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"),
            ("client_assertion", assertion),
        ];
        posted(world.post(node, &path), &form).await
    };
    let change = async |settings: Value| {
        account.send(&world, 1, "PATCH", &format!("/clients/{id}"), settings).await.is(200);
    };
    let (issuer, foreign) =
        (format!("{OPENID_BASE}{}", here.issuer), format!("{OPENID_BASE}{}", there.issuer));
    let endpoint = format!("{issuer}/token");
    for (node, (audience, is_good)) in [
        (json!(issuer), true),
        (json!([issuer]), true),
        (json!(foreign), false),
        (json!([foreign]), false),
        (json!([issuer, foreign]), false),
        (json!(format!("{issuer}/")), false),
        (json!([]), false),
        (json!(endpoint), false),
        (json!([issuer, endpoint]), false),
    ]
    .into_iter()
    .enumerate()
    {
        let reply = show(node, &assertion(&key, &id, &audience)).await;
        let expected = if is_good { (200, Value::Null) } else { (401, json!("invalid_client")) };
        assert_eq!((reply.status, reply.json["error"].clone()), expected, "{audience}");
    }
    change(json!({"assertion_audience": "token_endpoint"})).await;
    show(0, &assertion(&key, &id, &json!(endpoint))).await.is(200);
    show(1, &assertion(&key, &id, &json!([issuer, endpoint]))).await.is(200);
    show(2, &assertion(&key, &id, &json!([endpoint, foreign]))).await.is(401);
    // Some libraries write an hour, whatever they are told.
    for (node, (age_s, status)) in [(Some(0), 200), (None, 401), (Some(900), 401)].into_iter().enumerate() {
        let shown = dated_assertion(&key, &id, &json!(issuer), age_s, 3_600);
        show(node, &shown).await.is(status);
    }

    let shown = assertion(&key, &id, &json!(issuer));
    show(0, &shown).await.is(200);
    for node in 0..3 {
        show(node, &shown).await.is(401);
    }
    change(json!({"assertion_reuse": "until_expiry"})).await;
    for node in 0..3 {
        show(node, &shown).await.is(200);
    }
}

#[tokio::test]
async fn an_api_has_scopes_of_its_own_and_several_clients_that_answer_for_it() {
    const NOTES: &str = "https://notes.stories.test";
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "ann", &[]).await;
    let application = Application::make(&world, &account).await;
    let mut services = Vec::new();
    for name in ["Notes", "Search in notes"] {
        let new = json!({"name": name, "resources": [NOTES], "open_scopes": ["notes:read"]});
        let made = account.send(&world, 0, "POST", "/clients", new).await.is(201);
        services.push((made.text("id"), made.text("client_secret")));
    }
    let mut browser = Browser::new(&world);
    application.sign_in(&mut browser, "ann").await;
    let path = format!("{}/introspect", application.issuer);
    let scope = "openid notes:read notes:write";
    // By name, and then because it is where the tokens of this client are for.
    for (node, asked) in
        [vec![("scope", scope), ("resource", NOTES)], vec![("scope", scope)]].iter().enumerate()
    {
        let back = browser.go("GET", &application.request(asked), &[]).await.unwrap_err();
        let tokens = application.redeem(node, &code_in(&back)).await.is(200);
        assert_eq!(tokens.text("scope"), "openid notes:read");
        for (id, secret) in &services {
            let token = tokens.text("access_token");
            let form = [("client_id", id.as_str()), ("client_secret", secret), ("token", &token)];
            let told = posted(world.post(node, &path), &form).await.is(200).json;
            assert_eq!((&told["active"], &told["aud"]), (&json!(true), &json!(NOTES)), "{told}");
            assert_eq!(told["scope"], "openid notes:read", "{told}");
        }
        let settings = json!({"default_resource": NOTES});
        account.send(&world, 0, "PATCH", &format!("/clients/{}", application.id), settings).await.is(200);
    }
}

#[tokio::test]
async fn a_program_names_two_apis_in_either_way() {
    const APIS: [&str; 2] = ["https://mail.stories.test", "https://notes.stories.test"];
    let world = World::new();
    let account = world.account().await;
    account.service(&world, "reports", &[]).await;
    let application = Application::make(&world, &account).await;
    let settings = json!({"service_account": "reports", "resources": APIS});
    account.send(&world, 0, "PATCH", &format!("/clients/{}", application.id), settings).await.is(200);
    for name in ["resource", "audience"] {
        let form = [("grant_type", "client_credentials"), (name, APIS[0]), (name, APIS[1])];
        let token = application.token(1, &form).await.is(200).text("access_token");
        assert_eq!(claims(&token)["aud"], json!(APIS), "{name}");
    }
}

/// The algorithm that a token names in its header.
fn algorithm(token: &str) -> Algorithm {
    jsonwebtoken::decode_header(token).unwrap().alg
}

#[tokio::test]
async fn an_api_gets_tokens_as_it_says_until_it_is_gone() {
    const APIS: [&str; 2] = ["https://mail.stories.test", "https://notes.stories.test"];
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let settings = json!({"algorithm": "ES256"});
    account.send(&world, 0, "PATCH", &format!("/clients/{}", application.id), settings).await.is(200);
    let mut services = Vec::new();
    for resource in APIS {
        let new = json!({"name": resource, "resources": [resource], "access_token_seconds": 300});
        services.push(account.send(&world, 0, "POST", "/clients", new).await.is(201).text("id"));
    }
    let mut browser = Browser::new(&world);
    let code = application.sign_in(&mut browser, &account.email).await;
    let tokens = application.redeem(0, &code).await.is(200);
    assert_eq!(algorithm(&tokens.text("access_token")), Algorithm::ES256, "it is for no API");
    assert_eq!(tokens.json["expires_in"], 900);

    let request = application.request(&[("resource", APIS[0])]);
    let request = format!("{request}&{}", encode(&[("resource", APIS[1])]));
    let code = code_in(&browser.go("GET", &request, &[]).await.unwrap_err());
    let tokens = application.redeem(1, &code).await.is(200);
    let (access, refresh) = (tokens.text("access_token"), tokens.text("refresh_token"));
    assert_eq!(claims(&access)["aud"], json!(APIS));
    assert_eq!(algorithm(&access), Algorithm::RS256);
    assert_eq!(tokens.json["expires_in"], 300);
    assert_eq!(algorithm(&tokens.text("id_token")), Algorithm::ES256);

    let ask = async |node| application.introspect(node, &access).await.is(200).json;
    assert_eq!(ask(0).await["active"], true);
    account.ask(&world, 0, "DELETE", &format!("/clients/{}", services[1])).await.is(204);
    for node in 0..3 {
        assert_eq!(ask(node).await, json!({"active": false}));
        assert_eq!(application.refresh(node, &refresh).await.is(400).json["error"], "invalid_grant");
    }
    let form = [("grant_type", "refresh_token"), ("refresh_token", &refresh), ("resource", APIS[0])];
    let token = application.token(0, &form).await.is(200).text("access_token");
    assert_eq!(claims(&token)["aud"], APIS[0], "the other API is still there");
}

#[tokio::test]
async fn one_more_role_takes_nothing_away_from_a_program() {
    let world = World::new();
    let account = world.account().await;
    let first: Vec<String> = (0..60).map(|number| format!("orders:{number:03}")).collect();
    let more: Vec<String> = (0..100).map(|number| format!("accounts:{number:03}")).collect();
    for (role, permissions) in [("jobs", &first), ("auditor", &more)] {
        let permissions: Vec<&str> = permissions.iter().map(String::as_str).collect();
        account.role(&world, role, &permissions).await;
    }
    let service = account.service(&world, "reports", &["jobs"]).await.id;
    let application = Application::make(&world, &account).await;
    let settings = json!({"service_account": "reports"});
    account.send(&world, 0, "PATCH", &format!("/clients/{}", application.id), settings).await.is(200);
    let ask = async |node| {
        let reply = application.token(node, &[("grant_type", "client_credentials")]).await.is(200);
        (reply.text("scope"), reply.text("access_token"))
    };
    let (scope, token) = ask(0).await;
    assert_eq!((scope, claims(&token).get("scopes_omitted")), (first.join(" "), None));

    account.ask(&world, 0, "PUT", &format!("/service-accounts/{service}/roles/auditor")).await.is(200);
    let (scope, token) = ask(1).await;
    assert_eq!(scope, [&first[..], &more[..40]].concat().join(" "), "as many as there is room for");
    assert_eq!(claims(&token)["scopes_omitted"], true);
    let told = application.introspect(2, &token).await.is(200);
    assert_eq!(told.text("scope"), [more, first].concat().join(" "), "an answer has room for all");
    assert_eq!(told.json.get("scopes_omitted"), None);
}

#[tokio::test]
async fn one_setting_lets_agents_and_editors_in() {
    let world = World::new();
    let account = world.account().await;
    for (node, (change, mcp, rest)) in [
        (json!({"registration": "open", "resources": "any"}), "off", json!(["open", [], "any"])),
        (json!({"mcp": "on"}), "on", json!(["open", ["*"], "any"])),
        (json!({"client_documents": ["a.test"]}), "off", json!(["open", ["a.test"], "any"])),
        (json!({"mcp": "on", "registration": "off"}), "off", json!(["off", ["*"], "any"])),
        (json!({"mcp": "off"}), "off", json!(["off", [], "registered"])),
    ]
    .into_iter()
    .enumerate()
    {
        account.send(&world, node, "PATCH", "/openid", change.clone()).await.is(200);
        let told = account.ask(&world, node + 1, "GET", "/openid").await.is(200).json;
        let three = json!([told["registration"], told["client_documents"], told["resources"]]);
        assert_eq!((&told["mcp"], three), (&json!(mcp), rest), "{change}");
    }
}

#[tokio::test]
async fn an_administrator_says_what_tokens_are_like() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let settings = json!({
        "default_scopes": ["openid", "email", "offline_access"], "id_token_claims": "minimal",
        "refresh_token_seconds": 3_600,
    });
    account.send(&world, 0, "PATCH", &format!("/clients/{}", application.id), settings).await.is(200);
    let mut browser = Browser::new(&world);
    application.sign_in(&mut browser, &account.email).await;
    // A parameter without a value is as good as left out.
    let back = browser.go("GET", &application.request(&[("scope", "")]), &[]).await.unwrap_err();
    let tokens = application.redeem(1, &code_in(&back)).await.is(200);
    assert_eq!(tokens.text("scope"), "openid email offline_access");
    let told = claims(&tokens.text("id_token"));
    assert!(told["sub"].is_string() && told.get("email").is_none(), "{told}");
    assert_eq!(
        application.userinfo(2, &tokens.text("access_token")).await.is(200).text("email"),
        account.email
    );
    let form = [
        ("client_id", application.id.as_str()),
        ("client_secret", &application.secret),
        ("token", &tokens.text("refresh_token")),
    ];
    let path = format!("{}/introspect", application.issuer);
    let refresh = posted(world.post(0, path), &form).await.is(200).json;
    let left = refresh["exp"].as_u64().unwrap() - told["iat"].as_u64().unwrap();
    assert!((3_500..=3_600).contains(&left), "{left}");
}
