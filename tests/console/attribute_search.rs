//! Finding users by their attributes.

use serde_json::json;
use support::console::Visitor;
use support::harness::World;

#[tokio::test]
async fn a_department_is_searched_filtered_and_exported() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    let ben = account.user(&world, "ben", &[]).await;
    let sales = json!({"department": "Sales", "note": "=1+1"});
    account.send(&world, 0, "PUT", "/users/ann/attributes", sales.clone()).await.is(200);
    account
        .send(&world, 0, "PUT", "/users/ben/attributes", json!({"department": ["Presales"]}))
        .await
        .is(200);
    account.send(&world, 0, "POST", "/clients", json!({"id": "wiki", "name": "Wiki"})).await.is(201);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    for path in ["/users?q=sales", "/search?q=sales"] {
        ada.get(path).await.says("department: Sales").says("department: Presales");
    }
    ada.get("/users?q=department").await.says("No matching users");
    ada.get("/search?q=disable+sales").await.says("No results");
    ada.get("/users").await.says("users?attribute=department").says("users?columns=note");
    ada.get("/users?attribute=department").await.says("value=Presales");

    for (path, cell) in [
        ("/users?", "<bdi>=1+1"),
        ("/applications/wiki?tab=access&", "<bdi>=1+1"),
        ("/users.csv?", "\"'=1+1\""),
        ("/applications/wiki/users.csv?", "\"'=1+1\""),
    ] {
        let found = ada.get(&format!("{path}attribute=department&value=SALES&columns=note")).await;
        // The picker of Assign offers everybody, as `user/ID`.
        let text = found.says(cell).text.replace(&format!("user/{}", ben.id), "");
        assert!(text.contains(&ann.id) && !text.contains(&ben.id), "{path}");
    }
    let page = ada.get("/users?attribute=department&value=sales&columns=note").await;
    page.says("Filtered: 1 of 3 users").says("data-label=\"note\"");

    let all = [("do", "disable"), ("all", "true"), ("attribute", "department"), ("value", "sales")];
    assert_eq!(ada.post("/bulk", &all).await.says("1 user").field("value"), "sales");

    let path = "/users?attribute=department=sales&with_attributes=true";
    let found = account.ask(&world, 1, "GET", path).await.is(200);
    assert_eq!((found.items().len(), &found.json["items"][0]["attributes"]), (1, &sales));
    assert!(account.ask(&world, 1, "GET", "/users?search=sales").await.is(200).items().is_empty());
    world.get(2, format!("/v1/accounts/{}{path}", account.id)).by(&ben.token).await.is(403);
}
