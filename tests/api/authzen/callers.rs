//! Who may ask, with which credential, and what the audit log keeps of it.

use conclave::auth::kek::Kek;
use serde_json::{Value, json};
use support::browser::posted;
use support::client::Client;
use support::harness::{Account, OPENID_BASE, Own, eventually};
use support::openid::set_address;

use super::{Pdp, entity, message, post, request, with};

const ENDPOINTS: [&str; 5] =
    ["evaluation", "evaluations", "search/subject", "search/resource", "search/action"];

fn alice_reads() -> Value {
    request("user/alice", "read", "record/record-1")
}

/// Asserts the status of every endpoint. All nodes get a request.
async fn assert_status(client: &Client, token: &str, status: u16) {
    for (node, endpoint) in ENDPOINTS.into_iter().enumerate() {
        let response = post(client, node, endpoint).by(token).json(&alice_reads()).await.is(status);
        if status != 200 {
            assert!(!message(&response).contains(token));
            assert!(response.header("www-authenticate").unwrap().starts_with("Bearer error="));
        }
    }
}

/// Creates the service account `gateway`, which may ask about everybody. Returns the path of its key, and `ACCOUNT.KEY`.
async fn create_gateway(client: &Client, account: &Account) -> (String, String) {
    account.role(client, "asker", &["iam:checks:read"]).await;
    let (id, key) = account.service(client, "gateway", &["asker"]).await.key.unwrap();
    (format!("/service-accounts/gateway/keys/{id}"), format!("{}.{key}", account.id))
}

/// Creates an application that acts as `gateway`. Returns a token with the scope `conclave`, one without, and the application's path.
async fn create_application(client: &Client, account: &Account) -> [String; 3] {
    let settings = json!({
        "name": "Gateway",
        "redirect_uris": ["https://gateway.stories.test/callback"],
        "service_account": "gateway",
        "api_access": {"service": true},
    });
    let created = account.send(client, 0, "POST", "/clients", settings).await.is(201);
    let (id, secret) = (created.text("id"), created.text("client_secret"));

    let form = [
        ("grant_type", "client_credentials"),
        ("client_id", &id),
        ("client_secret", &secret),
        ("scope", "conclave"),
    ];
    let path = format!("/oidc/{}/token", account.id);
    let scoped = posted(client.post(1, &path), &form).await.is(200).text("access_token");
    let unscoped = posted(client.post(2, &path), &form[..3]).await.is(200).text("access_token");
    [scoped, unscoped, format!("/clients/{id}")]
}

#[tokio::test]
async fn each_kind_of_token_holds_until_it_is_revoked_on_any_node() {
    let Pdp { world, account } = &Pdp::with_records().await;
    set_address(world, account).await;
    let (key_path, key) = create_gateway(world, account).await;
    let [scoped, unscoped, application] = create_application(world, account).await;
    let auditor = account.user(world, "auditor", &["asker"]).await;

    for token in [&auditor.token, &scoped, &key] {
        assert_status(world, token, 200).await;
        let response = post(world, 2, "evaluation").by(token).json(&alice_reads()).await;
        assert_eq!(response.json, json!({"decision": true}));
    }
    assert_status(world, &unscoped, 401).await;
    world.get(0, account.at("")).by(&key).await.is(401);

    account.ask(world, 0, "POST", "/users/auditor/disable").await.is(200);
    assert_status(world, &auditor.token, 401).await;
    account.send(world, 1, "PATCH", &application, json!({"api_access": {"service": false}})).await.is(200);
    assert_status(world, &scoped, 401).await;

    for (verb, status) in [("disable", 401), ("enable", 200)] {
        account.ask(world, 2, "POST", &format!("/service-accounts/gateway/{verb}")).await.is(200);
        assert_status(world, &key, status).await;
    }
    account.ask(world, 0, "DELETE", &key_path).await.is(204);
    assert_status(world, &key, 401).await;
}

#[tokio::test]
async fn a_key_holds_only_in_its_open_account_and_not_that_of_a_directory() {
    let pdp = Pdp::new().await;
    let Pdp { world, account } = &pdp;
    let (_, key) = create_gateway(world, account).await;
    let (_, bare_key) = key.split_once('.').unwrap();
    let other = world.account().await;
    let directory =
        pdp.manage("POST", "/directories", json!({"name": "entra"})).await.is(201).text("api_key");

    let wrong = [
        format!("{}.{bare_key}", other.id),
        format!("{key}x"),
        bare_key.to_owned(),
        directory,
        "a.b.c".to_owned(),
    ];
    for token in &wrong {
        assert_status(world, token, 401).await;
    }
    let anonymous = post(world, 0, "evaluation").body("{").await.is(401);
    assert_eq!(anonymous.header("www-authenticate"), Some("Bearer"));

    assert_status(world, &key, 200).await;
    pdp.delete("/users/me").await;
    assert_status(world, &key, 401).await;
}

#[tokio::test]
async fn a_token_of_the_root_issuer_names_its_account() {
    let node = Own::start(1, "").await;
    let account = Account::open(&node).await;
    let operator = Kek::read_file(&node.data(0).with_file_name("conclave.kek")).unwrap().operator_token();
    let base = json!({"base": OPENID_BASE, "root": account.id});
    node.put(0, "/v1/cluster/openid").by(operator.expose()).json(&base).await.is(200);

    create_gateway(&node, &account).await;
    let [scoped, ..] = create_application(&node, &account).await;
    assert_status(&node, &scoped, 200).await;
}

#[tokio::test]
async fn without_the_permission_a_caller_learns_only_about_itself() {
    let Pdp { world, account } = &Pdp::with_records().await;
    let bob = account.member(world, "bob").await;
    let ask = |endpoint: &str, body: &Value| post(world, 1, endpoint).by(&bob.token).json(body);
    let about = |subject: &str| request(subject, "read", "record/record-1");

    for own in ["user/bob".to_owned(), format!("identity/{}", bob.id)] {
        assert_eq!(ask("evaluation", &about(&own)).await.is(200).json["decision"], true);
    }
    assert_status(world, &bob.token, 403).await;
    let denial = message(&ask("evaluation", &alice_reads()).await.is(403));
    for (endpoint, body) in [
        ("evaluation", about("user/nobody")),
        ("evaluation", about("user/me")),
        ("evaluation", about("robot/bob")),
        ("evaluation", request("user/alice", "re ad", "record/record-1")),
        (
            "evaluations",
            with(&about("user/bob"), "evaluations", json!([{}, {"subject": entity("user/nobody")}])),
        ),
        ("search/resource", about("user/bob")),
        ("search/action", about("user/bob")),
    ] {
        assert_eq!(message(&ask(endpoint, &body).await.is(403)), denial, "{body}");
    }
}

#[tokio::test]
async fn a_past_revision_decides_on_request() {
    let pdp = Pdp::with_records().await;
    let binding = pdp.bind("users/bob", "writer", "record/*").await;
    let body = request("user/bob", "write", "record/record-1");
    let before = pdp.ask("evaluation", &body).await.is(200).revision();
    pdp.delete(&binding).await;

    let ask =
        |endpoint: &str, how: &str| pdp.post(2, endpoint).header("conclave-consistency", how).json(&body);
    assert_eq!(ask("evaluation", "linearizable").await.is(200).json["decision"], false);
    let as_of = format!("as-of={before}");
    let past = ask("evaluation", &as_of).await.is(200);
    assert_eq!((past.revision(), &past.json["decision"]), (before, &json!(true)));
    assert_eq!(ask("search/resource", &as_of).await.is(200).json["page"]["count"], 1);
    assert!(message(&ask("evaluation", "soon").await.is(400)).contains("Conclave-Consistency"));
}

#[tokio::test]
async fn the_audit_log_has_the_questions_but_no_unknown_name_and_no_property() {
    let Pdp { world, account } = &Pdp::with_records().await;
    let (_, key) = create_gateway(world, account).await;
    let alice = account.member(world, "alice").await.id;
    let items = json!([{}, {"subject": entity("user/hunter2")}, {"resource": entity("user/bob")}]);
    let batch = with(&with(&alice_reads(), "context", json!({"pin": "hunter3"})), "evaluations", items);
    for (endpoint, body) in [("evaluations", batch), ("search/resource", alice_reads())] {
        post(world, 0, endpoint).by(&key).json(&body).await.is(200);
    }

    let mut records = eventually("the questions in the audit log", async || {
        let page = account.ask(world, 1, "GET", "/audit?trail=checks").await.is(200);
        assert!(!page.json.to_string().contains("hunter"), "{}", page.json);
        let is_question = |record: &&Value| record["action"].as_str().unwrap().starts_with("check.");
        let describe =
            |record: &Value| format!("{} {} {}", record["action"], record["target"], record["success"]);
        let records: Vec<String> = page.items().iter().filter(is_question).map(describe).collect();
        (records.len() == 4).then_some(records)
    })
    .await;
    records.sort();
    let expected = [
        format!(r#""check.permission" "user:read for user/{alice}" false"#),
        r#""check.resource" "record/record-1 record:read for nobody" false"#.to_owned(),
        format!(r#""check.resource" "record/record-1 record:read for user/{alice}" true"#),
        format!(r#""check.search" "resources record/* record:read for user/{alice}" true"#),
    ];
    assert_eq!(records, expected);
}
