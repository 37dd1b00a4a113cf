//! What a caller sees of effective access.

use serde_json::json;

use super::{Company, describe_users, path_texts};

#[tokio::test]
async fn a_list_requires_reading_users_and_what_it_is_about() {
    let company = Company::new().await;
    let Company { world, account } = &company;
    let lists = [
        "clients/vault/users",
        "groups/Platform/users",
        "roles/engineer/users",
        "administrators",
        "users/ann/access",
    ];
    for (name, permissions, expected) in [
        ("no-users", &["iam:clients:read", "iam:groups:read", "iam:roles:read"][..], [403; 5]),
        ("users", &["iam:users:read"], [403, 403, 403, 403, 200]),
        ("clients", &["iam:users:read", "iam:clients:read"], [200, 403, 403, 403, 200]),
        ("groups", &["iam:users:read", "iam:groups:read"], [403, 200, 403, 403, 200]),
        ("roles", &["iam:users:read", "iam:roles:read"], [403, 403, 200, 200, 200]),
    ] {
        account.role(world, name, permissions).await;
        let token = account.user(world, name, &[name]).await.token;
        for (list, status) in lists.into_iter().zip(expected) {
            for query in ["", "?format=csv"] {
                let reply = world.get(0, account.at(&format!("/{list}{query}"))).by(&token).await;
                assert_eq!(reply.status, status, "{name}: {list}{query}");

                let body = String::from_utf8_lossy(&reply.body);
                assert!(name == "groups" || !body.contains("Platform"), "{name}: {body}");
                assert!(name == "roles" || !body.contains("engineer"), "{name}: {body}");
            }
        }
    }
}

#[tokio::test]
async fn a_help_desk_sees_the_names_of_applications_and_nothing_more_of_them() {
    let company = Company::new().await;
    let Company { world, account } = &company;
    company.create("/roles", json!({"name": "support", "template": "help-desk"})).await;
    let farid = account.user(world, "farid", &["support"]).await;
    account.role(world, "everything", &["*"]).await;
    let robot = account.service(world, "robot", &["everything"]).await;
    world.put(0, account.at("/groups/Platform/members/users/cy")).by(&robot.token).await.is(200);

    let reply = world.get(1, account.at("/users/cy/access")).by(&farid.token).await.is(200);
    let vault = &reply.json["applications"][0];
    assert_eq!(vault.as_object().unwrap().len(), 2, "the name and the paths: {vault}");
    assert_eq!(path_texts(vault)[0], "Platform > Vault");
    assert_eq!(vault["paths"][0]["steps"][0]["granted_by"]["text"], "a service account");

    let body = String::from_utf8_lossy(&reply.body);
    assert!(["vault", "robot", &robot.id].iter().all(|hidden| !body.contains(hidden)), "{body}");
}

#[tokio::test]
async fn the_manager_of_a_group_sees_only_that_group_by_name() {
    let company = Company::new().await;
    let Company { world, account } = &company;
    let engineering = company.get("/groups/Engineering").await;
    let manages = json!({"roles": ["engineer"], "groups": [engineering["id"]]});
    company
        .create("/roles", json!({"name": "lead", "permissions": ["iam:users:read"], "manages": manages}))
        .await;
    let lena = account.user(world, "lena", &["lead"]).await;
    let ask = |method, path: &str| world.ask(1, method, account.at(path)).by(&lena.token);

    let page = ask("GET", "/groups/Engineering/users").await.is(200).json;
    assert_eq!(describe_users(&page), ["ann: a group > Engineering", "bob: Engineering"]);
    ask("PUT", "/groups/Engineering/members/users/cy").await.is(200);

    // The response does not reveal which names exist.
    for group in ["Platform", "Missing"] {
        ask("GET", &format!("/groups/{group}/users")).await.is(403);
        ask("PUT", &format!("/groups/{group}/members/users/cy")).await.is(403);
    }
}
