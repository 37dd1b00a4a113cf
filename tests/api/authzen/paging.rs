//! The pages of searches, and their tokens.

use serde_json::{Value, json};
use support::client::Reply;

use super::{Pdp, message, request, results, with};

fn next_token(page: &Reply) -> String {
    page.json["page"]["next_token"].as_str().unwrap().to_owned()
}

/// All pages of a search, each from another node.
async fn list_pages(pdp: &Pdp, kind: &str, body: &Value, limit: Option<usize>) -> Vec<Vec<String>> {
    let mut pages = Vec::new();
    let mut token = String::new();
    loop {
        let body = with(body, "page", json!({"token": token, "limit": limit}));
        let page = pdp.post(pages.len(), &format!("search/{kind}")).json(&body).await.is(200);
        assert_eq!(page.json["page"]["count"], results(&page).len());
        pages.push(results(&page));

        token = next_token(&page);
        if token.is_empty() {
            return pages;
        }
        assert!(pages.len() < 10, "{pages:?}");
    }
}

#[tokio::test]
async fn every_result_comes_once_and_a_revocation_holds_between_pages() {
    let pdp = Pdp::with_records().await;
    let ids: Vec<String> = (0..120).map(|number| format!("{number:03}")).collect();
    for some in ids.chunks(40) {
        let register = |id: &String| json!({"action": "set_resource", "type": "record", "id": id, "parents": [{"type": "folder", "id": "7"}]});
        let actions: Vec<Value> = some.iter().map(register).collect();
        pdp.manage("POST", "/transactions", json!({"actions": actions})).await.is(200);
    }
    pdp.create_user("cy").await;
    let binding = pdp.bind("users/cy", "reader", "folder/7").await;

    let records = request("user/cy", "read", "record");
    for (limit, sizes) in [(None, vec![100, 20]), (Some(60), vec![60, 60]), (Some(5_000), vec![120])] {
        let pages = list_pages(&pdp, "resource", &records, limit).await;
        assert_eq!(pages.iter().map(Vec::len).collect::<Vec<_>>(), sizes);
        assert_eq!(pages.concat(), ids);
    }
    let both = request("user/alice", "read", "record/record-1");
    assert_eq!(list_pages(&pdp, "action", &both, Some(1)).await, [["read"], ["write"]]);
    let mut users = list_pages(&pdp, "subject", &both, Some(1)).await;
    let mut expected = [["alice"], ["bob"], [pdp.account.root.as_str()]];
    users.sort();
    expected.sort_unstable();
    assert_eq!(users, expected);

    let empty = pdp.ask("search/resource", &with(&records, "page", json!({"limit": 0}))).await.is(200);
    assert!(results(&empty).is_empty() && !next_token(&empty).is_empty(), "{empty:?}");

    let first = pdp.ask("search/resource", &records).await.is(200);
    pdp.delete(&binding).await;
    let rest = with(&records, "page", json!({"token": next_token(&first)}));
    assert_eq!(pdp.search("resource", &rest).await, [""; 0]);
}

#[tokio::test]
async fn a_token_of_another_search_and_a_bad_limit_get_400() {
    let (pdp, other) = (Pdp::with_records().await, Pdp::new().await);
    let body = request("user/alice", "read", "record/record-1");
    let first = pdp.ask("search/subject", &with(&body, "page", json!({"limit": 1}))).await.is(200);
    let token = next_token(&first);
    let second = with(&body, "page", json!({"token": token}));
    assert_eq!(results(&pdp.ask("search/subject", &second).await.is(200)).len(), 2);

    for (asked, endpoint, body) in [
        (&other, "search/subject", second.clone()),
        (&pdp, "search/resource", second.clone()),
        (&pdp, "search/subject", with(&second, "action", json!({"name": "write"}))),
        (&pdp, "search/subject", with(&second, "context", json!({"shift": "night"}))),
        (&pdp, "search/subject", with(&body, "page", json!({"token": &token[..token.len() - 4]}))),
        (&pdp, "search/subject", with(&body, "page", json!({"token": "page two"}))),
        (&pdp, "search/subject", with(&body, "page", json!({"token": 2}))),
    ] {
        assert!(message(&asked.ask(endpoint, &body).await.is(400)).contains("`page.token`"), "{body}");
    }
    for limit in [json!(-1), json!(1.5), json!("1")] {
        let response = pdp.ask("search/subject", &with(&body, "page", json!({"limit": limit}))).await;
        assert!(message(&response.is(400)).contains("`page.limit`"), "{limit}");
    }
}
