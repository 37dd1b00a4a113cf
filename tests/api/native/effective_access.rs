//! Who has an application, a group or a role, why, and who granted it.

mod csv;
mod grantors;
mod permissions;

use std::collections::BTreeSet;

use serde_json::{Value, json};
use support::harness::{Account, PASSWORD, World};
use support::phone::Phone;

/// Ann is in Platform, which is in Engineering, which has the role `engineer`. Bob is in Engineering, and Cy in no group.
/// Vault allows the role and Platform.
struct Company {
    world: World,
    account: Account,
}

impl Company {
    async fn new() -> Self {
        let world = World::new();
        let company = Self { account: world.account().await, world };

        company.create("/roles", json!({"name": "engineer"})).await;
        for name in ["Platform", "Engineering"] {
            company.create("/groups", json!({"name": name})).await;
        }
        company.change("PUT", "/groups/Engineering/members/groups/Platform").await;
        company
            .create("/bindings", json!({"principal": "groups/Engineering", "role": "engineer", "on": "*"}))
            .await;

        for (name, groups) in
            [("ann", json!(["Platform"])), ("bob", json!(["Engineering"])), ("cy", json!([]))]
        {
            company.create("/users", json!({"name": name, "password": PASSWORD, "groups": groups})).await;
        }
        let access = json!({"groups": ["Platform"], "roles": ["engineer"]});
        let uris = ["https://vault.stories.test/callback"];
        company
            .create(
                "/clients",
                json!({"id": "vault", "name": "Vault", "redirect_uris": uris, "access": access}),
            )
            .await;
        company
    }

    async fn create(&self, path: &str, body: Value) -> Value {
        self.account.send(&self.world, 0, "POST", path, body).await.is(201).json
    }

    async fn change(&self, method: &str, path: &str) {
        self.account.ask(&self.world, 0, method, path).await.is(200);
    }

    async fn get(&self, path: &str) -> Value {
        self.account.ask(&self.world, 1, "GET", path).await.is(200).json
    }

    /// Each path of a list as `USER: PATH`, sorted.
    async fn list(&self, path: &str) -> Vec<String> {
        describe_users(&self.get(path).await)
    }
}

fn describe_users(page: &Value) -> Vec<String> {
    let mut lines = Vec::new();
    for listed in page["items"].as_array().unwrap() {
        let name = listed["user"]["name"].as_str().unwrap_or("root");
        lines.extend(path_texts(listed).into_iter().map(|path| format!("{name}: {path}")));
    }
    lines.sort();
    lines
}

fn path_texts(holder: &Value) -> Vec<&str> {
    holder["paths"].as_array().unwrap().iter().map(|path| path["text"].as_str().unwrap()).collect()
}

fn column<'v>(list: &'v Value, field: &str) -> Vec<&'v str> {
    list.as_array().unwrap().iter().map(|item| item[field].as_str().unwrap()).collect()
}

#[tokio::test]
async fn lists_have_every_path_through_groups_and_roles() {
    let company = Company::new().await;
    assert_eq!(
        company.list("/clients/vault/users").await,
        [
            "ann: Platform > Engineering > role engineer > Vault",
            "ann: Platform > Vault",
            "bob: Engineering > role engineer > Vault",
        ]
    );
    assert_eq!(
        company.list("/groups/engineering/users").await,
        ["ann: Platform > Engineering", "bob: Engineering"]
    );

    company.change("PUT", "/users/cy/roles/engineer").await;
    assert_eq!(
        company.list("/roles/engineer/users").await,
        [
            "ann: Platform > Engineering > role engineer",
            "bob: Engineering > role engineer",
            "cy: role engineer"
        ]
    );

    for missing in ["clients/no/users", "groups/no/users", "roles/no/users", "users/no/access"] {
        for query in ["", "?format=csv"] {
            company
                .account
                .ask(&company.world, 0, "GET", &format!("/{missing}{query}"))
                .await
                .says(404, "not_found");
        }
    }
}

#[tokio::test]
async fn applications_of_every_protocol_are_listed_and_programs_are_not() {
    let company = Company::new().await;
    let saml = json!({"entity_id": "urn:aws", "acs_urls": ["https://aws.stories.test/acs"]});
    let proxy = json!({"origins": ["https://wiki.stories.test"]});
    let robot = company.create("/service-accounts", json!({"name": "robot"})).await;
    for client in [
        json!({"id": "aws", "name": "AWS", "grant_types": [], "saml": saml, "access": {"groups": ["Engineering"]}}),
        json!({"id": "mail", "name": "Mail", "grant_types": [], "ldap": {}, "access": {"users": ["ann"]}}),
        json!({"id": "wiki", "name": "Wiki", "grant_types": [], "proxy": proxy, "access": {"everyone": true}}),
        json!({"id": "job", "name": "Job", "grant_types": ["client_credentials"], "service_account": robot["id"]}),
    ] {
        company.create("/clients", client).await;
    }
    company
        .create("/bindings", json!({"principal": "groups/Platform", "role": "engineer", "on": "repo/core"}))
        .await;

    let access = company.get("/users/ann/access").await;
    let applications = access["applications"].as_array().unwrap();
    let found: Vec<_> =
        applications.iter().map(|one| (path_texts(one)[0], one["protocols"][0].as_str().unwrap())).collect();
    assert_eq!(
        found,
        [
            ("Platform > Engineering > AWS", "saml"),
            ("Mail", "ldap"),
            ("Platform > Vault", "oidc"),
            ("All users > Wiki", "forward_auth"),
        ]
    );
    assert_eq!(column(&access["groups"], "name"), ["Engineering", "Platform"]);
    assert_eq!((access["roles"][0].get("on"), &access["roles"][1]["on"]), (None, &json!("repo/core")));

    assert_eq!(company.list("/clients/wiki/users").await.len(), 4, "the root user too");
    assert_eq!(company.list("/clients/mail/users").await, ["ann: Mail"]);
    assert_eq!(company.list("/clients/job/users").await, [""; 0]);
}

#[tokio::test]
async fn service_accounts_and_scim_clients_are_listed_among_the_administrators_on_request() {
    let company = Company::new().await;
    let Company { world, account } = &company;
    company.create("/roles", json!({"name": "support", "template": "help-desk"})).await;
    company.create("/bindings", json!({"principal": "groups/Platform", "role": "support", "on": "*"})).await;
    for (name, roles) in
        [("deploy", json!(["support"])), ("nested", json!([])), ("plain", json!(["engineer"]))]
    {
        company.create("/service-accounts", json!({"name": name, "roles": roles})).await;
    }
    company.change("PUT", "/groups/Platform/members/service-accounts/nested").await;
    company.create("/directories", json!({"name": "entra"})).await;

    let ann = "ann: Platform > role support";
    let all = [
        ann,
        "deploy: role support",
        "entra: SCIM client",
        "nested: Platform > role support",
        "root: root user",
    ];
    assert_eq!(company.list("/administrators").await, [ann, "root: root user"]);

    let mut paged = Vec::new();
    let mut page = company.get("/administrators?machines=true&limit=2").await;
    paged.extend(describe_users(&page));
    while let Some(next) = page["next"].as_str() {
        page = company.get(&format!("/administrators?machines=true&limit=2&cursor={next}")).await;
        paged.extend(describe_users(&page));
    }
    paged.sort();
    assert_eq!(paged, all);

    let file = account.ask(world, 0, "GET", "/administrators?machines=true&format=csv").await.is(200);
    let text = String::from_utf8_lossy(&file.body);
    let mut kinds: Vec<_> = text.lines().filter_map(|line| line.rsplit('"').nth(1)).collect();
    kinds.sort_unstable();
    assert_eq!(
        kinds,
        ["principal_type", "scim_client", "service_account", "service_account", "user", "user"]
    );

    for path in ["/administrators?machines=true&search=ann", "/roles/support/users?machines=true"] {
        account.ask(world, 0, "GET", path).await.says(400, "invalid_value");
    }
    account.role(world, "reader", &["iam:users:read", "iam:roles:read"]).await;
    let reader = account.user(world, "rita", &["reader"]).await;
    world.get(0, account.at("/administrators?machines=true")).by(&reader.token).await.is(403);
}

#[tokio::test]
async fn administrators_without_mfa_are_found_also_through_groups() {
    let company = Company::new().await;
    let Company { world, account } = &company;
    company.create("/roles", json!({"name": "support", "template": "help-desk"})).await;
    company
        .create("/bindings", json!({"principal": "groups/Engineering", "role": "support", "on": "*"}))
        .await;
    Phone::enrol(world, account, &account.member(world, "bob").await.token).await;

    let ann = "ann: Platform > Engineering > role support";
    assert_eq!(
        company.list("/administrators").await,
        [ann, "bob: Engineering > role support", "root: root user"]
    );
    assert_eq!(company.list("/administrators?without_mfa=true").await, [ann, "root: root user"]);

    let bob = company.get("/administrators?search=bob").await["items"][0]["user"].clone();
    assert_eq!((&bob["mfa"], bob["last_sign_in_at"].is_string()), (&json!("on"), true));
    let ann = company.get("/users/ann/access").await["user"].clone();
    assert_eq!((&ann["mfa"], ann.get("last_sign_in_at")), (&json!("none"), None));
}

#[tokio::test]
async fn disabled_users_stay_listed_and_deleted_ones_do_not() {
    let company = Company::new().await;
    company.change("POST", "/users/bob/disable").await;
    let disabled = company.get("/groups/Engineering/users?status=disabled").await;
    assert_eq!(describe_users(&disabled), ["bob: Engineering"]);
    assert_eq!(disabled["items"][0]["user"]["status"], "disabled");
    assert_eq!(
        company.list("/groups/Engineering/users?status=active").await,
        ["ann: Platform > Engineering"]
    );

    company.account.ask(&company.world, 0, "DELETE", "/users/bob").await.is(204);
    assert_eq!(company.list("/groups/Engineering/users").await, ["ann: Platform > Engineering"]);
}

#[tokio::test]
async fn pages_have_each_user_once_with_and_without_filters() {
    let company = Company::new().await;
    for number in 0..7 {
        let groups = if number == 3 { json!([]) } else { json!(["Platform", "Engineering"]) };
        company
            .create(
                "/users",
                json!({"name": format!("temp{number}"), "passwordless": true, "groups": groups}),
            )
            .await;
    }

    for (filter, count) in [("", 8), ("&without_mfa=true", 8), ("&search=temp", 6), ("&search=cy", 0)] {
        let mut seen = BTreeSet::new();
        let mut cursor = Some(String::new());
        while let Some(after) = cursor {
            let page = company.get(&format!("/clients/vault/users?limit=2{filter}{after}")).await;
            let items = page["items"].as_array().unwrap();
            assert_eq!(items.len(), count.min(2), "{filter}: no page is short, and none is empty at the end");
            for item in items {
                assert!(seen.insert(item["user"]["id"].to_string()), "{filter}: twice: {item}");
            }
            cursor = page["next"].as_str().map(|next| format!("&cursor={next}"));
        }
        assert_eq!(seen.len(), count, "{filter}");
    }

    for bad in ["limit=201", "cursor=AA", "status=asleep", "format=xml", "format=csv&limit=2"] {
        company.account.ask(&company.world, 0, "GET", &format!("/administrators?{bad}")).await.is(400);
    }
}

#[tokio::test]
async fn the_list_of_users_includes_inherited_members_only_on_request() {
    let company = Company::new().await;
    company.change("POST", "/users/bob/disable").await;
    for (query, expected) in [
        ("role=engineer", &[][..]),
        ("role=engineer&effective=true", &["ann", "bob"]),
        ("group=Engineering", &["bob"]),
        ("group=Engineering&effective=true", &["ann", "bob"]),
        ("group=Engineering&effective=true&status=active", &["ann"]),
        ("status=disabled", &["bob"]),
    ] {
        assert_eq!(
            column(&company.get(&format!("/users?{query}")).await["items"], "name"),
            expected,
            "{query}"
        );
    }
}

#[tokio::test]
async fn a_group_goes_by_name_but_no_name_passes_for_an_id() {
    let company = Company::new().await;
    let Company { world, account } = &company;
    let id = company.get("/groups/platform").await["id"].as_str().unwrap().to_owned();
    company.create("/groups", json!({"name": id})).await;
    assert_eq!(company.get(&format!("/groups/{id}")).await["name"], "Platform");

    account.send(world, 2, "PATCH", "/groups/Platform", json!({"name": "R&D / Ops"})).await.is(200);
    account.ask(world, 0, "PUT", "/groups/Platform/members/users/cy").await.is(404);
    company.change("PUT", "/groups/R%26D%20%2F%20Ops/members/users/cy").await;
    assert_eq!(company.get(&format!("/groups/{id}/members")).await["items"].as_array().unwrap().len(), 2);

    let delete = || account.ask(world, 1, "DELETE", "/groups/Engineering").key("once");
    delete().await.is(204);
    delete().await.is(204);
}
