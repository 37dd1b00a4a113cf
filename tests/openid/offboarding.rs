//! The offboarding view says for each application whether a leaver's access has ended.

use serde_json::{Value, json};
use support::harness::{World, eventually};
use support::offboarding::{create_applications, hire};
use tokio::net::TcpListener;

fn find_item<'v>(view: &'v Value, name: &str) -> &'v Value {
    let found = view["items"].as_array().unwrap().iter().find(|item| item["name"] == name);
    found.unwrap_or_else(|| panic!("no {name} in {view}"))
}

#[tokio::test]
async fn the_help_desk_sees_what_is_left_and_confirms_it() {
    let world = World::new();
    let account = world.account().await;
    let orders = create_applications(&world, &account).await;
    let ann = hire(&world, &account, &orders, "ann").await;
    account.role(&world, "desk", &["iam:users:read", "iam:users:write"]).await;
    let desk = account.user(&world, "desk", &["desk"]).await;
    let ask = |method: &str, path: &str| world.ask(1, method, account.at(path)).by(&desk.token);

    let view = ask("GET", "/users/ann/offboarding").await.is(200).json;
    assert!(view["ended_at"].is_null() && view["complete"] == false, "{view}");
    assert_eq!(find_item(&view, "Orders")["state"], "active");
    let client = find_item(&view, "Orders")["client"].as_str().unwrap();
    let confirm = format!("/users/{}/offboarding/{client}/confirm", ann.id);
    ask("POST", &confirm).await.says(400, "invalid_value");

    ask("POST", "/users/ann/disable").await.is(200);
    let view = ask("GET", "/users/ann/offboarding").await.is(200).json;
    assert!(view["ended_at"].is_string() && view["offline_tokens_until"].is_string(), "{view}");
    let mail = find_item(&view, "Mail");
    assert!(mail["by"] == "conclave" && mail["state"] == "ended", "{view}");
    let open = find_item(&view, "Orders");
    assert!(open["by"] == "manual" && open["state"] == "pending", "{view}");
    assert_eq!(ask("GET", "/offboardings").await.is(200).items()[0]["login"], "ann");

    ask("DELETE", "/users/ann").await.is(204);
    ask("GET", "/users/ann/offboarding").await.is(404);
    ask("POST", &format!("/users/{}/offboarding/other/confirm", ann.id)).await.is(404);
    let view = ask("POST", &confirm).await.is(200).json;
    assert!(view["complete"] == true && view["status"] == "deleted" && view["login"].is_null(), "{view}");
    assert_eq!(find_item(&view, "Orders")["confirmed_by"]["id"], desk.id.as_str());
    assert!(ask("GET", "/offboardings").await.is(200).items().is_empty());

    let events = account.ask(&world, 2, "GET", "/audit?action=user.offboarded").await.is(200);
    assert_eq!(events.items().len(), 1, "{}", events.json);
}

#[tokio::test]
async fn the_first_failure_of_a_logout_is_in_the_audit_log() {
    let world = World::new();
    let account = world.account().await;
    let orders = create_applications(&world, &account).await;
    // It never responds.
    let server = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let uri = format!("http://{}/logout", server.local_addr().unwrap());
    let changes = json!({"allow_http": true, "backchannel_logout_uri": uri});
    account.send(&world, 0, "PATCH", &format!("/clients/{}", orders.id), changes).await.is(200);
    hire(&world, &account, &orders, "ann").await;

    account.ask(&world, 0, "POST", "/users/ann/disable").await.is(200);

    let record = eventually("the record of the failure", async || {
        let log = account.ask(&world, 1, "GET", "/audit?action=client.notice-delayed").await.is(200);
        log.items().first().cloned()
    })
    .await;
    assert!(record["detail"].as_str().is_some_and(|why| !why.is_empty()), "{record}");
    let view = account.ask(&world, 1, "GET", "/users/ann/offboarding").await.is(200).json;
    assert_eq!(find_item(&view, "Orders")["reason"], "queued");
}

#[tokio::test]
async fn the_list_has_pages_and_loses_whoever_is_enabled() {
    let world = World::new();
    let account = world.account().await;
    let orders = create_applications(&world, &account).await;
    for name in ["ann", "ben"] {
        hire(&world, &account, &orders, name).await;
        account.ask(&world, 0, "POST", &format!("/users/{name}/disable")).await.is(200);
    }

    let first = account.ask(&world, 1, "GET", "/offboardings?limit=1").await.is(200);
    let next = format!("/offboardings?limit=1&cursor={}", first.text("next"));
    let second = account.ask(&world, 2, "GET", &next).await.is(200);
    assert!(second.json["next"].is_null() && second.items()[0] != first.items()[0], "{}", second.json);

    account.ask(&world, 0, "POST", "/users/ann/enable").await.is(200);
    let left = account.ask(&world, 1, "GET", "/offboardings").await.is(200);
    assert!(left.items().len() == 1 && left.items()[0]["login"] == "ben", "{}", left.json);
}

#[tokio::test]
async fn an_application_that_was_never_opened_is_listed_and_counts_if_strict() {
    let world = World::new();
    let account = world.account().await;
    let orders = create_applications(&world, &account).await;
    for (id, name) in [("aws", "=Cloud console"), ("wiki-1", "Wiki"), ("wiki-2", "Wiki")] {
        let client = json!({"id": id, "name": name, "redirect_uris": ["https://stories.test/callback"]});
        account.send(&world, 0, "POST", "/clients", client).await.is(201);
    }
    hire(&world, &account, &orders, "omar").await;
    account.ask(&world, 0, "POST", "/users/omar/disable").await.is(200);
    let ask = |method: &str, rest: &str| {
        world.ask(1, method, account.at(&format!("/users/omar/offboarding{rest}"))).by(&account.token)
    };

    let view = ask("POST", "/Orders/confirm").await.is(200).json;
    assert!(view["complete"] == true && view["unopened"][0]["reason"] == "never_opened", "{view}");
    assert_eq!(find_item(&view, "Mail")["evidence"], "verified");
    assert_eq!(find_item(&view, "Orders")["evidence"], "confirmed");
    assert_eq!(find_item(&view, "Orders")["confirmed_by_login"], account.email.as_str());
    assert_eq!(ask("GET", "?strict=true").await.is(200).json["complete"], false);

    let file = ask("GET", "?format=csv").await.is(200);
    let file = String::from_utf8_lossy(&file.body);
    assert!(file.lines().count() == 6 && file.contains(r#""aws","'=Cloud console","true""#), "{file}");

    account.send(&world, 0, "PATCH", "/settings", json!({"strict_offboarding": true})).await.is(200);
    assert_eq!(ask("GET", "?strict=false").await.is(200).json["complete"], false);
    ask("POST", "/Wiki/confirm").await.says(400, "invalid_value");
    for (application, is_complete) in [("=cloud%20console", false), ("wiki-1", false), ("wiki-2", true)] {
        let view = ask("POST", &format!("/{application}/confirm")).await.is(200).json;
        assert_eq!(view["complete"], is_complete, "{view}");
    }
}

#[tokio::test]
async fn only_a_sign_in_to_the_application_is_a_use_of_it() {
    let world = World::new();
    let account = world.account().await;
    let orders = create_applications(&world, &account).await;
    hire(&world, &account, &orders, "ursula").await;
    account.user(&world, "omar", &[]).await;
    let list = |query: String| {
        world.get(1, account.at(&format!("/clients/{}/users?{query}", orders.id))).by(&account.token)
    };

    for (name, has_used) in [("ursula", true), ("omar", false)] {
        let page = list(format!("search={name}")).await.is(200);
        assert!(page.items()[0]["user"]["last_sign_in_at"].is_string());
        assert_eq!(page.items()[0]["last_used_at"].is_string(), has_used);
        assert_eq!(list(format!("search={name}&unused_days=30")).await.is(200).items().is_empty(), has_used);

        let file = list(format!("search={name}&format=csv")).await.is(200);
        let file = String::from_utf8_lossy(&file.body);
        assert!(file.contains("\"grants\",\"last_used_here\"\r\n"), "{file}");
        assert_eq!(file.ends_with(",\"\"\r\n"), !has_used, "{file}");
    }
    list("unused_days=-1".to_owned()).await.is(400);
    account.ask(&world, 1, "GET", "/administrators?unused_days=30").await.is(400);

    account.ask(&world, 0, "DELETE", &format!("/clients/{}", orders.id)).await.is(204);
    let successor =
        json!({"id": orders.id, "name": "Shop", "redirect_uris": ["https://stories.test/callback"]});
    account.send(&world, 0, "POST", "/clients", successor).await.is(201);
    assert!(list("search=ursula".to_owned()).await.is(200).items()[0]["last_used_at"].is_null());
}

#[tokio::test]
async fn a_period_lists_all_its_leavers_with_the_time_at_which_access_ended() {
    let world = World::new();
    let account = world.account().await;
    let get = async |path: &str| account.ask(&world, 1, "GET", path).await.is(200);
    account.user(&world, "ann", &[]).await;
    account.ask(&world, 0, "POST", "/users/ann/disable").await.is(200);
    let orders = create_applications(&world, &account).await;
    hire(&world, &account, &orders, "ben").await;
    account.ask(&world, 0, "POST", "/users/ben/disable").await.is(200);
    let first = get("/users/ann/offboarding").await.text("ended_at");
    let second = get("/users/ben/offboarding").await.text("ended_at");

    for (query, login) in
        [(String::new(), "ben"), (format!("since={second}"), "ben"), (format!("until={second}"), "ann")]
    {
        let list = get(&format!("/offboardings?{query}")).await;
        assert!(list.items().len() == 1 && list.items()[0]["login"] == login, "{query}: {}", list.json);
    }

    let page = get(&format!("/offboardings?since={first}&limit=1")).await;
    let last = get(&format!("/offboardings?since={first}&limit=1&cursor={}", page.text("next"))).await;
    assert!(last.json["next"].is_null() && last.items()[0] != page.items()[0], "{}", last.json);

    let file = get(&format!("/offboardings?since={first}&format=csv")).await;
    let file = String::from_utf8_lossy(&file.body).replace('"', "");
    assert!(file.contains(&format!(",ann,disabled,{first},true,")), "{file}");
    assert!(file.contains(&format!(",ben,disabled,{second},false,")), "{file}");
    assert!(file.lines().all(|line| line.split(',').count() == 21), "{file}");
}
