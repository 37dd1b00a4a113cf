//! Requests are read as their authors mean them: what is left out, what is taken away, and what proxies and programs add.

use serde_json::{Value, json};
use support::client::Ask;
use support::harness::{PASSWORD, World, unique};
use support::raw;

use crate::keystone::Desk;

fn merge_patch(ask: Ask, body: &Value) -> Ask {
    ask.header("content-type", "Application/Merge-Patch+JSON; charset=utf-8").body(body.to_string())
}

/// Typed clients send `null` for every member that they leave alone.
#[tokio::test]
async fn null_in_a_put_changes_nothing() {
    let world = World::new();
    let account = world.account().await;
    let desk = Desk::make(&world, &account).await;
    let (id, email) = (&desk.user.id, format!("ada-{}@stories.test", unique()));
    let names = json!({"email": email, "last_name": "King"});
    account.send(&world, 0, "PATCH", &format!("/users/{id}"), names).await.is(200);
    for (path, token, more) in [
        (format!("/iam/v1/users/{id}"), &account.token, &["password"][..]),
        (format!("/api/v1/admin/users/{id}"), &desk.admin.access, &["roles", "enabled"]),
        ("/api/v1/users/profile".to_owned(), &desk.user.access, &[]),
    ] {
        let first_name = format!("Ada {}", unique());
        let mut body = json!({"firstName": first_name, "lastName": null, "email": null});
        for member in more {
            body[member] = Value::Null;
        }
        let shown = world.put(1, &path).by(token).json(&body).await.is(200);
        let names = ["firstName", "lastName", "email"].map(|member| shown.text(member));
        assert_eq!(names, [first_name.as_str(), "King", email.as_str()], "{path}");
        account.sign_in(&world, 2, &email, PASSWORD).await.is(200);
    }
    let unknown = world.put(0, format!("/iam/v1/users/{id}")).by(&account.token);
    unknown.json(&json!({"surname": null})).await.is(400);
}

/// A person with all names, and what each surface says to a patch of them.
#[tokio::test]
async fn null_takes_away_and_what_must_stay_is_refused_by_name() {
    let world = World::new();
    let account = world.account().await;
    let desk = Desk::make(&world, &account).await;
    let surfaces = [
        ("PATCH", format!("/v1/accounts/{}/users", account.id), &account.token, "last_name"),
        ("PUT", "/iam/v1/users".to_owned(), &account.token, "lastName"),
        ("PUT", "/api/v1/admin/users".to_owned(), &desk.admin.access, "lastName"),
    ];
    for (node, (method, path, token, last_name)) in surfaces.into_iter().enumerate() {
        let email = format!("ada-{}@stories.test", unique());
        let name = format!("ada-{}", unique());
        let person = json!({"name": name, "email": email, "last_name": "King", "password": PASSWORD});
        let id = account.send(&world, node, "POST", "/users", person).await.is(201).text("id");
        let patch = async |body: Value| {
            let ask = world.ask(node + 1, method, format!("{path}/{id}")).by(token);
            if method == "PUT" { merge_patch(ask, &body) } else { ask.json(&body) }.await
        };
        let shown = patch(json!({last_name: null})).await.is(200).json;
        assert!(shown[last_name].is_null() && shown["email"] == email, "{path}: {shown}");
        let shown = patch(json!({"email": null})).await.is(200).json;
        assert!(shown["email"].is_null(), "{path}: {shown}");
        account.sign_in(&world, node, &email, PASSWORD).await.is(401);
        account.sign_in(&world, node, &name, PASSWORD).await.is(200);
    }
    let profile = world.put(1, "/api/v1/users/profile").by(&desk.user.access);
    let profile = merge_patch(profile, &json!({"email": null}));
    assert!(profile.await.is(200).json["email"].is_null());
    let root = json!({"email": null});
    let refused = account.send(&world, 0, "PATCH", "/users/me", root).await.is(400);
    assert_eq!(refused.json["field"], "email");
    let body = json!({"password": null});
    let refused =
        merge_patch(world.put(1, format!("/iam/v1/users/{}", account.root)).by(&account.token), &body).await;
    assert!(refused.is(400).text("detail").contains("password"));
    account
        .send(&world, 2, "PATCH", "/settings", json!({"lockout": {"failures": 7, "lock_for_s": 60}}))
        .await
        .is(200);
    let back = account.send(&world, 0, "PATCH", "/settings", json!({"lockout": null})).await.is(200);
    assert_eq!(back.json["lockout"]["lock_for_s"], 900, "{}", back.json);
}

#[tokio::test]
async fn what_an_application_always_has_is_not_taken_away() {
    let world = World::new();
    let account = world.account().await;
    let orders = json!({"name": "Orders", "redirect_uris": ["https://orders.stories.test/callback"]});
    let client = account.send(&world, 0, "POST", "/clients", orders).await.is(201).text("id");
    let client = format!("/clients/{client}");
    for (path, members) in [
        (
            client.as_str(),
            &[
                "name",
                "consent",
                "pkce",
                "assertion_audience",
                "require_pushed_authorization_requests",
                "dpop_bound_access_tokens",
                "algorithm",
                "enabled",
            ][..],
        ),
        ("/openid", &["mcp", "registration", "resources", "emails_are_verified", "dpop_nonce"]),
    ] {
        for (node, member) in members.iter().enumerate() {
            let refused = account.send(&world, node, "PATCH", path, json!({*member: null})).await;
            assert_eq!(refused.says(400, "invalid_value").text("field"), *member);
        }
    }
    // A list that is `null` is as if left out.
    let kept = account.send(&world, 1, "PATCH", &client, json!({"redirect_uris": null})).await.is(200);
    assert_eq!(kept.json["redirect_uris"], json!(["https://orders.stories.test/callback"]));
}

#[tokio::test]
async fn nothing_is_as_good_as_left_out() {
    let world = World::new();
    let account = world.account().await;
    let name = format!("eve-{}", unique());
    let person = json!({"name": name, "email": "", "first_name": "", "roles": null, "password": PASSWORD});
    let made = account.send(&world, 0, "POST", "/users", person).await.is(201).json;
    assert!(made.get("email").is_none() && made.get("first_name").is_none(), "{made}");
    account.ask(&world, 1, "GET", "/users?cursor=&limit=").await.is(200);
    // But nobody has an empty name: the question is not about the caller, who may do everything.
    for nobody in ["user=", "user", "service_account="] {
        let check = account.ask(&world, 1, "GET", &format!("/check?{nobody}&permission=x")).await.is(200);
        assert_eq!(check.json, json!({"allowed": false}), "{nobody}");
    }
    for (about, is_allowed) in [
        (json!({"user": ""}), false),
        (json!({"user": "", "service_account": ""}), false),
        (json!({"user": null, "service_account": ""}), false),
        (json!({"user": account.email, "service_account": ""}), true),
        (json!({"user": null, "service_account": null}), true),
    ] {
        let (mut check, mut workflow) = (about.clone(), about.clone());
        (check["permission"], workflow["steps"]) = (json!("x"), json!(["x"]));
        let batch = json!({"checks": [check]});
        let check = account.send(&world, 0, "POST", "/check", check).await.is(200).json;
        let batch = account.send(&world, 1, "POST", "/check/batch", batch).await.is(200).json;
        let run = account.send(&world, 2, "POST", "/workflows/check", workflow).await.is(200).json;
        for answer in [&check["allowed"], &batch["results"][0]["allowed"], &run["can_run"]] {
            assert_eq!(*answer, is_allowed, "{about}");
        }
    }
    let form = format!("grant_type=password&username={name}&password={PASSWORD}&client_id=&scope=");
    let json = json!({"grant_type": "password", "username": name, "password": PASSWORD, "client_id": ""});
    for (kind, body) in [("application/x-www-form-urlencoded", form), ("application/json", json.to_string())]
    {
        let ask = world.post(2, "/api/v1/auth/token").header("x-account-id", &account.id);
        let signed = ask.header("content-type", kind).body(body).await.is(200);
        let claims = support::tokens::claims(&signed.text("access_token"));
        assert_ne!(claims["client_id"], "", "{claims}");
    }
    let rules = json!({"passwords": {"own": {"required": null}}});
    let set = account.send(&world, 0, "PATCH", "/settings", rules).await.is(200).json;
    assert_eq!(set["passwords"]["own"]["required"], json!([]), "{set}");
}

/// So load balancers ask that know no names.
#[tokio::test]
async fn probes_are_answered_without_a_host() {
    let address = World::node(0).http_address();
    for probe in ["/ping", "/health", "/ready", "/readyz", "/metrics"] {
        let asked = format!("GET {probe} HTTP/1.0\r\n\r\n");
        let answer = raw::send(address, asked.as_bytes()).await.unwrap();
        assert_eq!(answer.status, 200, "{probe}: {answer:?}");
    }
}

#[tokio::test]
async fn requests_that_differ_in_their_query_are_no_retries() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "old", &[]).await;
    account.role(&world, "kept", &[]).await;
    let remove =
        |node, name: &str| account.ask(&world, node, "DELETE", &format!("/roles?name={name}")).key("k");
    remove(0, "old").await.is(204);
    remove(1, "old").await.is(204);
    remove(2, "kept").await.says(422, "idempotency_key_reused");
    account.ask(&world, 0, "GET", "/roles/kept").await.is(200);
}

#[tokio::test]
async fn what_proxies_and_programs_add_does_no_harm_or_is_named() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "dev", &[]).await;
    let role = account.ask(&world, 0, "GET", "/roles/dev").await.is(200);
    let patch = |tag: &str| {
        let ask = account.ask(&world, 1, "PATCH", "/roles/dev").header("if-match", tag);
        ask.header("content-type", "application/merge-patch+json").body("\u{feff}{\"description\": \"D\"}")
    };
    patch("W/\"1\"").await.is(412);
    patch(&format!("W/{}", role.headers["etag"].to_str().unwrap())).await.is(200);

    let packed = account.ask(&world, 2, "POST", "/roles").header("content-encoding", "gzip").body("\u{1f}");
    assert!(packed.await.is(415).text("detail").contains("Content-Encoding"));
    let slash = account.ask(&world, 0, "GET", "/roles/").await.is(404);
    assert!(slash.text("detail").ends_with(&account.at("/roles")), "{}", slash.json);

    let since = |moment: &str| account.ask(&world, 0, "GET", &format!("/audit?limit=1&since={moment}"));
    for past in ["2020-01-31T12:00:00%2B01:00", "2020-01-31T12:00:00+01:00", "2020-01-31t12:00:00.5z"] {
        assert_eq!(since(past).await.is(200).json["items"].as_array().unwrap().len(), 1, "{past}");
    }
    since("2020-01-31T12:00:00").await.is(400);
}
