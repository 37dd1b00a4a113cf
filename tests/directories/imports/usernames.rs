//! Usernames with letters outside ASCII.

use serde_json::json;
use support::harness::{PASSWORD, World};

#[tokio::test]
async fn only_an_import_gives_a_name_with_latin_letters() {
    let world = World::new();
    let account = world.account().await;
    let credentials = json!([{"type": "password", "value": PASSWORD}]);
    let users = [("a", "jürgen.müller"), ("b", "JÜRGEN.MÜLLER"), ("c", "\u{430}dmin")]
        .map(|(id, name)| json!({"id": id, "username": name, "enabled": true, "credentials": credentials}));
    let realm = json!({"realm": "demo", "users": users}).to_string();

    let import = account.import(&world, "plain_passwords=true").file("demo-realm.json", realm).run().await;
    for code in ["name_repeated", "name_not_allowed"] {
        assert_eq!(import["codes"][code], 1, "{import}");
    }

    let user = account.member(&world, "JÜrgen.Müller").await;
    assert_eq!(
        world.get(2, account.at("/users/me")).by(&user.token).await.is(200).text("name"),
        "jürgen.müller"
    );
    account
        .send(&world, 0, "POST", "/users", json!({"name": "jürgen.múller", "password": PASSWORD}))
        .await
        .is(400);
}
