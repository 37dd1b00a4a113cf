//! Who granted a step, for each way of granting.

use serde_json::{Value, json};
use support::harness::PASSWORD;
use support::openid::set_address;
use support::scim::Directory;

use super::Company;

impl Company {
    /// Who made the only matching user a member of the group.
    async fn grantor(&self, group: &str, user: &str) -> Value {
        let page = self.get(&format!("/groups/{group}/users?search={user}")).await;
        let step = &page["items"][0]["paths"][0]["steps"][0];
        assert!(step["granted_at"].is_string(), "{user}: {page}");
        step["granted_by"].clone()
    }
}

#[tokio::test]
async fn each_step_names_its_own_grantor_also_after_a_deletion() {
    let company = Company::new().await;
    let Company { world, account } = &company;
    account.role(world, "everything", &["*"]).await;
    let maya = account.user(world, "maya", &["everything"]).await;
    let robot = account.service(world, "robot", &["everything"]).await;
    world.put(0, account.at("/groups/Platform/members/users/cy")).by(&maya.token).await.is(200);
    world.put(0, account.at("/groups/Platform/members/users/bob")).by(&robot.token).await.is(200);

    let steps = company.get("/users/cy/access").await["applications"][0]["paths"][0]["steps"].clone();
    let by_maya = json!({"text": "maya", "type": "user", "id": maya.id, "name": "maya", "login": "maya", "via": "direct"});
    assert_eq!((&steps[0]["granted_by"], &steps[1]["granted_by"]["id"]), (&by_maya, &json!(account.root)));
    assert_eq!(company.grantor("Platform", "bob").await["text"], "service account robot");

    account.ask(world, 0, "DELETE", "/users/maya").await.is(204);
    assert_eq!(company.grantor("Platform", "cy").await["text"], format!("deleted user {}", maya.id));
}

#[tokio::test]
async fn directories_imports_and_invitations_are_named() {
    let company = Company::new().await;
    let Company { world, account } = &company;

    let directory = Directory::create(world, account, json!({"name": "Entra"})).await;
    let dele = directory.user(&json!({"userName": "dele"})).await;
    directory.group("Contractors", &[&dele]).await;
    assert_eq!(company.grantor("Contractors", "dele").await["text"], "Entra (SCIM)");

    account.import(world, "").file("users.csv", "email,groups\nlotte@stories.test,Interns\n").run().await;
    let imported = company.grantor("Interns", "lotte").await;
    assert_eq!((&imported["via"], &imported["id"]), (&json!("import"), &json!(account.root)));

    set_address(world, account).await;
    let sent = company
        .create("/invitations", json!({"emails": ["noor@stories.test"], "groups": ["Platform"]}))
        .await;
    let (_, token) = sent["items"][0]["link"].as_str().unwrap().split_once("?t=").unwrap();
    let accepted = world
        .post(0, account.at("/invitations/accept"))
        .json(&json!({"token": token, "password": PASSWORD}))
        .await;
    assert!(accepted.status < 300, "{}", accepted.json);
    let invited = company.grantor("Platform", "noor").await;
    assert_eq!((&invited["via"], &invited["id"]), (&json!("invitation"), &json!(account.root)));
}
