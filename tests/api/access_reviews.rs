//! Access reviews over HTTP: a team lead decides, and an auditor verifies the evidence.

use conclave::app::record::hex;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use support::client::Reply;
use support::harness::{Account, Member, World, eventually};

/// The group `ops` admits Amara, Ben and their lead to `aws`. Chen has an entry in its rule.
struct Company {
    world: World,
    account: Account,
    lead: Member,
}

const REVIEW: &str = "/access-reviews/1";
const ITEMS: &str = "/access-reviews/1/items";

impl Company {
    async fn new() -> Self {
        let world = World::new();
        let account = world.account().await;
        let group =
            account.send(&world, 0, "POST", "/groups", json!({"name": "ops"})).await.is(201).text("id");
        account
            .send(&world, 0, "POST", "/roles", json!({"name": "lead", "manages": {"groups": [group]}}))
            .await
            .is(201);
        let lead = account.user(&world, "lead", &["lead"]).await;

        let company = Self { world, account, lead };
        for name in ["amara", "ben", "chen"] {
            company.send("POST", "/users", json!({"name": name, "passwordless": true})).await.is(201);
        }
        let members = json!({"members": ["users/amara", "users/ben", "users/lead"]});
        company.send("PUT", "/groups/ops/members", members).await.is(200);
        let access = json!({"groups": ["ops"], "users": ["chen"]});
        let client = json!({"id": "aws", "name": "AWS", "redirect_uris": ["https://aws.stories.test/cb"], "access": access});
        company.send("POST", "/clients", client).await.is(201);
        company
    }

    async fn send(&self, method: &str, path: &str, body: Value) -> Reply {
        self.account.send(&self.world, 0, method, path, body).await
    }

    async fn ask(&self, method: &str, path: &str) -> Reply {
        self.account.ask(&self.world, 1, method, path).await
    }

    async fn get_as(&self, who: &Member, path: &str) -> Reply {
        self.world.get(2, self.account.at(path)).by(&who.token).await
    }

    async fn start(&self) {
        let new = json!({"name": "Q1", "applications": ["aws"], "due_at": "2099-03-31"});
        self.send("POST", "/access-reviews", new).await.is(201);
        self.await_review("/state", json!("open")).await;
    }

    async fn await_review(&self, pointer: &str, expected: Value) -> Value {
        eventually(pointer, async || {
            let review = self.ask("GET", REVIEW).await.is(200).json;
            (review.pointer(pointer) == Some(&expected)).then_some(review)
        })
        .await
    }

    async fn item_of(&self, login: &str) -> Value {
        let listed = self.ask("GET", ITEMS).await.is(200);
        listed.items().iter().find(|item| item["holder"]["login"] == login).unwrap().clone()
    }

    async fn remove_as_lead(&self, login: &str, is_dry_run: bool) -> Reply {
        let item = self.item_of(login).await;
        let body = json!({"items": [{"id": item["id"], "decision": "remove", "comment": "=1+1"}], "dry_run": is_dry_run});
        self.world
            .post(2, self.account.at("/access-reviews/1/decisions"))
            .by(&self.lead.token)
            .json(&body)
            .await
    }
}

#[tokio::test]
async fn a_team_lead_sees_previews_and_decides_only_her_items() {
    let company = Company::new().await;
    let other = company.account.user(&company.world, "other", &[]).await;
    company.start().await;

    assert!(company.get_as(&other, "/access-reviews").await.is(200).items().is_empty());
    for path in [REVIEW, ITEMS, "/access-reviews/1/items?format=csv"] {
        company.get_as(&other, path).await.is(404);
    }
    let review = company.get_as(&company.lead, REVIEW).await.is(200).json;
    assert!(review["progress"]["total"] == 2 && review["applications"].is_null(), "{review}");
    let first = company.get_as(&company.lead, &format!("{ITEMS}?limit=1")).await.is(200);
    let rest = company.get_as(&company.lead, &format!("{ITEMS}?cursor={}", first.text("next"))).await.is(200);
    assert_eq!(rest.items().len(), 1);
    assert_eq!(rest.items()[0]["paths"][0]["text"], "ops > AWS");

    for (login, is_dry_run) in [("lead", false), ("chen", false), ("chen", true)] {
        company.remove_as_lead(login, is_dry_run).await.is(403);
    }
    let preview = company.remove_as_lead("amara", true).await.is(200).json;
    assert_eq!(preview["losses"], json!([{"kind": "application", "name": "AWS", "lost": 1, "kept": 0}]));

    company.remove_as_lead("amara", false).await.is(200);
    company.remove_as_lead("amara", false).await.says(409, "already_decided");
    assert!(company.ask("GET", "/users/amara/groups").await.is(200).items().is_empty());
    assert_eq!(company.item_of("amara").await["decided_by"]["login"], "lead");
}

#[tokio::test]
async fn the_evidence_keeps_its_hash_on_every_node_after_renames_and_deletions() {
    let company = Company::new().await;
    company.start().await;
    company.remove_as_lead("amara", false).await.is(200);
    company.ask("POST", "/access-reviews/1/close").await.is(200);
    let review = company.await_review("/state", json!("closed")).await;
    assert_eq!(review["progress"]["not_reviewed"], 3);
    company.remove_as_lead("ben", false).await.says(409, "already_decided");

    company.send("PATCH", "/groups/ops", json!({"name": "platform"})).await.is(200);
    company.ask("DELETE", "/users/ben").await.is(204);
    company.ask("DELETE", "/clients/aws").await.is(204);

    let log = company.ask("GET", "/audit?action=access-review.close").await.is(200);
    for node in 0..3 {
        let file =
            company.account.ask(&company.world, node, "GET", &format!("{ITEMS}?format=csv")).await.is(200);
        let digest = hex(&Sha256::digest(&file.body));
        assert_eq!(review["sha256"], digest);
        assert_eq!(log.items()[0]["detail"], format!("sha256: {digest}"));
    }

    let named = company.ask("GET", &format!("{ITEMS}?format=csv&logins=true")).await.is(200);
    let text = String::from_utf8_lossy(&named.body);
    assert!(text.contains(r#""'=1+1","amara""#) && !text.contains(r#""ben""#), "{text}");
}

#[tokio::test]
async fn a_removal_from_the_group_of_a_directory_waits_until_the_member_is_gone() {
    let company = Company::new().await;
    let directory = company.send("POST", "/directories", json!({"name": "hr"})).await.is(201).text("id");
    let managed = company.send("PUT", "/groups/ops/managed-by", json!({"directory": directory})).await;
    assert!(managed.status < 300, "{}", managed.json);
    company.start().await;

    assert_eq!(company.remove_as_lead("amara", false).await.is(200).items()[0]["state"], "removal_pending");
    assert_eq!(company.ask("GET", "/users/amara/groups").await.is(200).items().len(), 1);

    company.ask("DELETE", "/users/amara").await.is(204);
    company.await_review("/progress/removed", json!(1)).await;
}

#[tokio::test]
async fn the_evidence_says_who_has_kept_the_application_through_an_inner_group() {
    let company = Company::new().await;
    company.send("POST", "/groups", json!({"name": "interns"})).await.is(201);
    company.ask("PUT", "/groups/ops/members/groups/interns").await.is(200);
    company.start().await;

    company.ask("PUT", "/groups/interns/members/users/amara").await.is(200);
    company.remove_as_lead("amara", false).await.is(200);
    company.ask("POST", "/access-reviews/1/close").await.is(200);
    company.await_review("/state", json!("closed")).await;

    let listed = company.ask("GET", ITEMS).await.is(200);
    let own = listed.items().iter().filter(|item| item["holder"]["login"] == "amara");
    let rows: Vec<_> = own
        .map(|item| {
            json!([item["grant"]["name"], item["state"], item["added_at_close"], item["at_close"]["access"]])
        })
        .collect();
    assert_eq!(
        rows,
        [
            json!(["ops", "removed", null, ["client/aws"]]),
            json!(["interns", "not_reviewed", true, ["client/aws"]])
        ]
    );

    let file = company.ask("GET", &format!("{ITEMS}?format=csv&logins=true")).await.is(200);
    let text = String::from_utf8_lossy(&file.body);
    assert!(
        text.contains(r#""comment","holder_login","granted_by_login","decided_by_login","independence""#)
    );
    assert!(text.contains(r#""lead","","","client/aws","","""#), "{text}");
    assert!(company.get_as(&company.lead, ITEMS).await.is(200).items()[0]["at_close"].is_null());

    let log = company.ask("GET", "/audit?action=access-review.create").await.is(200);
    assert!(
        log.items()[0]["detail"]
            .as_str()
            .unwrap()
            .contains("applications: +client/aws, due_at: none -> 2099-")
    );
}

#[tokio::test]
async fn a_role_from_configuration_files_is_pending_and_each_plan_names_the_review() {
    let company = Company::new().await;
    let files = |roles: &[&str]| {
        let ops = json!({"permissions": ["iam:users:write"]});
        json!({"config": {"version": 1, "roles": {"ops": ops}, "service_accounts": {"robot": {"roles": roles}}}})
    };
    company.send("POST", "/config/apply", files(&["ops"])).await.is(200);
    let new = json!({"name": "Q1", "administrators": true, "due_at": "2099-03-31"});
    company.send("POST", "/access-reviews", new).await.is(201);
    company.await_review("/state", json!("open")).await;

    let decisions = json!({"items": [{"id": company.item_of("robot").await["id"], "decision": "remove"}]});
    let decided = company.send("POST", "/access-reviews/1/decisions", decisions).await.is(200);
    assert_eq!(decided.items()[0]["state"], "removal_pending");

    let warning =
        "service_accounts.robot: lists the role `ops`, which access review 1 (`Q1`) has rejected: remove it";
    let is_named = |plan: Reply| plan.json["warnings"].as_array().unwrap().contains(&json!(warning));
    assert!(is_named(company.send("POST", "/config/plan", files(&["ops"])).await.is(200)));

    assert!(!is_named(company.send("POST", "/config/apply", files(&[])).await.is(200)));
    company.await_review("/progress/removed", json!(1)).await;
    assert!(is_named(company.send("POST", "/config/plan", files(&["ops"])).await.is(200)));
}

#[tokio::test]
async fn the_only_administrator_decides_about_her_service_account_and_the_evidence_says_so() {
    let company = Company::new().await;
    company.account.role(&company.world, "all", &["*"]).await;
    company.account.service(&company.world, "robot", &["all"]).await;
    let new = json!({"name": "Q1", "administrators": true, "due_at": "2099-03-31"});
    company.send("POST", "/access-reviews", new).await.is(201);
    company.await_review("/state", json!("open")).await;

    let decisions = json!({"items": [{"id": company.item_of("robot").await["id"], "decision": "keep"}]});
    company.send("POST", "/access-reviews/1/decisions", decisions).await.is(200);
    assert_eq!(company.item_of("robot").await["independence"], "self");
}

#[tokio::test]
async fn bad_settings_name_their_field() {
    let company = Company::new().await;
    company.send("POST", "/clients", json!({"id": "wiki", "name": "Wiki"})).await.is(201);
    company.send("POST", "/groups", json!({"name": "empty"})).await.is(201);

    for (field, value, says) in [
        ("applications", json!(["wiki"]), "admits everyone"),
        ("applications", json!(["unknown"]), "no application"),
        ("applications", json!([]), "an application, a group"),
        ("groups", json!(["empty"]), "would be empty"),
        ("due_at", json!("2020-01-01"), "future"),
        ("undecided", json!("maybe"), "`keep` or `remove`"),
    ] {
        let mut body = json!({"name": "Q1", "due_at": "2099-03-31"});
        body[field] = value;
        let rejected = company.send("POST", "/access-reviews", body).await.says(400, "invalid_value");
        assert!(
            rejected.text("field") == field && rejected.text("detail").contains(says),
            "{}",
            rejected.json
        );
    }
}
