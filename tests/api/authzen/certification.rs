//! The levels of the working group's certification scenario that need no conditions, and the rules around them.

use serde_json::{Value, json};
use support::harness::{OPENID_BASE, Own};
use support::openid::set_address;

use super::{Pdp, entity, message, request, with};

fn alice_reads() -> Value {
    request("user/alice", "read", "record/record-1")
}

/// `body` without the member at this JSON pointer.
fn without(body: &Value, pointer: &str) -> Value {
    let (parent, member) = pointer.rsplit_once('/').unwrap();
    let mut body = body.clone();
    body.pointer_mut(parent).unwrap().as_object_mut().unwrap().remove(member).unwrap();
    body
}

#[tokio::test]
async fn without_conditions_an_evaluation_depends_on_identifiers_only() {
    let pdp = Pdp::with_records().await;
    for (subject, action, expected) in
        [("alice", "read", true), ("alice", "write", true), ("bob", "read", true), ("bob", "write", false)]
    {
        let plain = request(&format!("user/{subject}"), action, "record/record-1");
        let mut rich = with(&plain, "context", json!({"time": "2031-02-03T04:05:06Z"}));
        rich["later"] = json!({"versions": [2]});
        for part in ["subject", "action", "resource"] {
            rich[part]["properties"] = json!({"role": "admin", "status": "archived"});
            rich[part]["later"] = json!(true);
        }

        for (node, body) in [&plain, &plain, &rich].into_iter().enumerate() {
            let response = pdp.post(node, "evaluation").json(body).await.is(200);
            assert_eq!(response.json, json!({"decision": expected}), "{body}");
            assert_eq!(response.header("content-type"), Some("application/json"));
        }
    }

    // `check` rejects the last four.
    for (subject, action, resource) in [
        ("user/nobody", "read", "record/record-1"),
        ("robot/alice", "read", "record/record-1"),
        ("user/alice", "read", "record/record-2"),
        ("user/alice", "re ad", "record/record-1"),
        ("user/alice", "read", "re-cord/record-1"),
        ("user/alice", "read", "group/staff"),
        ("user/alice", "read", "record/"),
    ] {
        assert!(!pdp.allows(subject, action, resource).await, "{subject} {action} {resource}");
    }
    assert!(pdp.allows("user/alice", "record:write", "record/record-1").await);
}

#[tokio::test]
async fn a_malformed_request_gets_400_and_a_sentence() {
    let pdp = Pdp::new().await;
    let good = alice_reads();
    let required = [
        "/subject",
        "/subject/type",
        "/subject/id",
        "/action",
        "/action/name",
        "/resource",
        "/resource/type",
        "/resource/id",
    ];
    for (endpoint, ignored) in [
        ("evaluation", None),
        ("evaluations", None),
        ("search/subject", Some("/subject/id")),
        ("search/resource", Some("/resource/id")),
        ("search/action", Some("/action")),
    ] {
        for pointer in required {
            let mut mistyped = good.clone();
            *mistyped.pointer_mut(pointer).unwrap() = json!(7);
            let field = format!("`{}`", pointer[1..].replace('/', "."));

            for body in [without(&good, pointer), mistyped] {
                let response = pdp.ask(endpoint, &body).await;
                if ignored.is_some_and(|ignored| pointer.starts_with(ignored)) {
                    response.is(200);
                } else {
                    assert!(message(&response.is(400)).contains(&field), "{endpoint}: {body}");
                }
            }
        }

        for body in ["", "{", "[]", r#"{"context": {}, "context": {}}"#] {
            let response = pdp.post(0, endpoint).header("content-type", "application/json").body(body).await;
            assert!(message(&response.is(400)).ends_with('.'), "{endpoint}: {body}");
        }
        let untyped = pdp.post(2, endpoint).body(good.to_string());
        for ask in [untyped.clone().header("content-type", "text/plain"), untyped] {
            assert!(message(&ask.await.is(400)).contains("Content-Type"), "{endpoint}");
        }
    }
}

#[tokio::test]
async fn a_request_id_comes_back_as_it_was_sent() {
    let pdp = Pdp::new().await;
    for id in ["req-1", "trace=a/b {c}", &"x".repeat(200)] {
        for (endpoint, status) in [("evaluation", 200), ("search/action", 200), ("nothing", 404)] {
            let response = pdp.post(0, endpoint).header("x-request-id", id).json(&alice_reads()).await;
            assert_eq!(response.is(status).header("x-request-id"), Some(id));
        }
    }

    let native = pdp.account.ask(&pdp.world, 0, "GET", "").header("x-request-id", "a b").await.is(200);
    assert_eq!(native.header("x-request-id").map(str::len), Some(32));
}

#[tokio::test]
async fn the_items_of_a_batch_replace_the_defaults_as_a_whole() {
    let pdp = Pdp::with_records().await;
    let bob_writes = request("user/bob", "write", "record/record-1");
    let batch = |items: Value| with(&alice_reads(), "evaluations", items);

    let items = json!([
        {},
        {"resource": entity("record/record-2"), "context": {"shift": "night"}},
        {"subject": entity("user/bob")},
        bob_writes,
        {"action": {"name": "write"}},
    ]);
    assert_eq!(pdp.decide_many(&batch(items)).await, [true, false, true, false, true]);
    let unused_default = json!({"resource": {}, "evaluations": [bob_writes, alice_reads()]});
    assert_eq!(pdp.decide_many(&unused_default).await, [false, true]);
    for single in [alice_reads(), batch(json!([]))] {
        assert_eq!(pdp.ask("evaluations", &single).await.is(200).json, json!({"decision": true}));
    }

    let incomplete = json!([{"resource": entity("record/record-1")}, {}, {"subject": {"id": "bob"}}]);
    let response = pdp.ask("evaluations", &without(&batch(incomplete), "/resource")).await.is(200);
    let error =
        |text: &str| json!({"decision": false, "context": {"error": {"status": 400, "message": text}}});
    let expected =
        [json!({"decision": true}), error("`resource` is missing."), error("`subject.type` is missing.")];
    assert_eq!(response.json["evaluations"], json!(expected));

    assert_eq!(pdp.decide_many(&batch(json!(vec![json!({}); 200]))).await, [true; 200]);
    let too_many = pdp.ask("evaluations", &batch(json!(vec![json!({}); 201]))).await.is(400);
    assert!(message(&too_many).contains("at most 200"));
}

#[tokio::test]
async fn a_batch_ends_with_the_deciding_item() {
    let pdp = Pdp::with_records().await;
    let batch = |semantic: &str, actions: &[Option<&str>]| {
        let items: Vec<Value> = actions.iter().map(|name| json!({"action": {"name": name}})).collect();
        let body = with(&request("user/bob", "read", "record/record-1"), "evaluations", json!(items));
        with(&body, "options", json!({"evaluations_semantic": semantic, "later": 1}))
    };

    let (read, write) = (Some("read"), Some("write"));
    for (semantic, actions, expected) in [
        ("execute_all", [read, write, read], vec![true, false, true]),
        ("deny_on_first_deny", [read, write, read], vec![true, false]),
        ("deny_on_first_deny", [read, None, read], vec![true, false]),
        ("deny_on_first_deny", [read, read, read], vec![true, true, true]),
        ("permit_on_first_permit", [write, read, write], vec![false, true]),
        ("permit_on_first_permit", [None, write, write], vec![false, false, false]),
    ] {
        assert_eq!(pdp.decide_many(&batch(semantic, &actions)).await, expected, "{semantic} {actions:?}");
    }
    let unknown = pdp.ask("evaluations", &batch("majority", &[read])).await.is(400);
    assert!(message(&unknown).contains("execute_all"));
}

#[tokio::test]
async fn searches_ignore_the_searched_id_and_find_nothing_about_unknown_things() {
    let pdp = Pdp::with_records().await;
    for (kind, searched, expected) in [
        ("subject", "/subject/id", vec!["alice", "bob"]),
        ("resource", "/resource/id", vec!["record-1"]),
        ("action", "/action", vec!["read", "write"]),
    ] {
        let plain = without(&alice_reads(), searched);
        for body in [with(&plain, "context", json!({"shift": "night"})), plain, alice_reads()] {
            assert_eq!(pdp.search(kind, &body).await, expected, "{body}");
        }
    }

    let users = pdp.ask("search/subject", &request("identity", "write", "record/record-1")).await.is(200);
    let users = users.json["results"].as_array().unwrap();
    let alice = pdp.account.ask(&pdp.world, 0, "GET", "/users/alice").await.is(200).text("id");
    let root = pdp.account.root.as_str();
    assert_eq!(users.len(), 2);
    for (name, id) in [("alice", alice.as_str()), (root, root)] {
        assert!(
            users.contains(&json!({"type": "identity", "id": name, "properties": {"id": id}})),
            "{users:?}"
        );
    }
    let records = pdp.ask("search/resource", &request("user/bob", "read", "record")).await.is(200);
    assert_eq!(records.json["results"], json!([entity("record/record-1")]));

    for (kind, subject, action, resource) in [
        ("subject", "robot", "read", "record/record-1"),
        ("subject", "user", "re ad", "record/record-1"),
        ("subject", "user", "read", "re-cord/record-1"),
        ("resource", "user/nobody", "read", "record"),
        ("resource", "robot/alice", "read", "record"),
        ("resource", "user/alice", "read", "invoice"),
        ("resource", "user/alice", "read", "user"),
        ("action", "user/nobody", "", "record/record-1"),
        ("action", "user/alice", "", "record/record-2"),
        ("action", "user/alice", "", "re-cord/record-1"),
    ] {
        let body = request(subject, action, resource);
        let page = pdp.ask(&format!("search/{kind}"), &body).await.is(200);
        assert_eq!(page.json, json!({"page": {"next_token": "", "count": 0}, "results": []}), "{body}");
    }
}

#[tokio::test]
async fn the_metadata_names_every_endpoint_once_the_cluster_has_a_url() {
    const PATH: &str = "/.well-known/authzen-configuration";
    let alone = Own::start(1, "").await;
    assert!(message(&alone.get(0, PATH).await.is(404)).contains("URL"));

    let pdp = Pdp::new().await;
    set_address(&pdp.world, &pdp.account).await;
    let metadata = pdp.world.get(1, PATH).await.is(200);
    assert_eq!(metadata.text("policy_decision_point"), OPENID_BASE);
    for (member, endpoint) in [
        ("access_evaluation_endpoint", "evaluation"),
        ("access_evaluations_endpoint", "evaluations"),
        ("search_subject_endpoint", "search/subject"),
        ("search_resource_endpoint", "search/resource"),
        ("search_action_endpoint", "search/action"),
    ] {
        assert_eq!(metadata.text(member), format!("{OPENID_BASE}/access/v1/{endpoint}"));
        pdp.ask(endpoint, &alice_reads()).await.is(200);
    }
}
