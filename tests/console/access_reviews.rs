//! The pages of access reviews: a team lead decides in My account, and an auditor verifies the evidence in the console.

use conclave::app::record::hex;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use support::administration::restrict;
use support::browser::{Browser, hidden};
use support::client::Reply;
use support::console::{Page, Visitor};
use support::form::{Form, unescape};
use support::harness::{Account, PASSWORD, World, eventually};
use support::scim::Directory;

/// The group `ops` admits Amara, Benno and their lead Lena to AWS. Chiara has an entry in its rule.
struct Company {
    world: World,
    account: Account,
    group: String,
}

const MINE: &str = "/me/reviews/1";
const REVIEW: &str = "/access-reviews/1";

impl Company {
    async fn new() -> Self {
        let world = World::new();
        let account = world.account().await;
        let group =
            account.send(&world, 0, "POST", "/groups", json!({"name": "ops"})).await.is(201).text("id");
        let company = Self { world, account, group };

        company
            .send("POST", "/roles", json!({"name": "lead", "manages": {"groups": [company.group]}}))
            .await
            .is(201);
        company.account.user(&company.world, "lena", &["lead"]).await;
        for name in ["amara", "benno", "chiara"] {
            company.send("POST", "/users", json!({"name": name, "passwordless": true})).await.is(201);
        }
        let members = json!({"members": ["users/amara", "users/benno", "users/lena"]});
        company.send("PUT", "/groups/ops/members", members).await.is(200);

        let access = json!({"groups": ["ops"], "users": ["chiara"]});
        let client = json!({"id": "aws", "name": "AWS", "redirect_uris": ["https://aws.stories.test/cb"], "access": access});
        company.send("POST", "/clients", client).await.is(201);
        company
    }

    async fn send(&self, method: &str, path: &str, body: Value) -> Reply {
        self.account.send(&self.world, 0, method, path, body).await
    }

    async fn read(&self, path: &str) -> Reply {
        self.account.ask(&self.world, 1, "GET", path).await.is(200)
    }

    async fn sign_in(&self, login: &str) -> Visitor {
        Visitor::sign_in(&self.world, &self.account, login).await
    }

    async fn start(&self, groups: &[&str]) {
        let new = json!({"name": "Q1", "applications": ["aws"], "groups": groups, "due_at": "2099-03-31"});
        self.send("POST", "/access-reviews", new).await.is(201);
        self.await_state("open").await;
    }

    async fn await_state(&self, state: &str) {
        eventually(state, async || (self.read(REVIEW).await.json["state"] == state).then_some(())).await;
    }

    async fn item_of(&self, login: &str) -> String {
        let listed = self.read("/access-reviews/1/items").await;
        let item = listed.items().iter().find(|item| item["holder"]["login"] == login).unwrap();
        item["id"].as_str().unwrap().to_owned()
    }
}

fn press(page: &Page, decision: &str) -> Form {
    page.form("reviews/1").with(&[("decision", decision)])
}

fn count_selected(page: &Page) -> usize {
    page.form("reviews/1").values.iter().filter(|(name, _)| name == "item").count()
}

#[tokio::test]
async fn a_team_lead_follows_the_link_and_decides_her_own_items() {
    let company = Company::new().await;
    assert!(!company.sign_in("lena").await.get("/me").await.text.contains("/reviews"));
    company.start(&[]).await;

    let mut lena = Visitor { browser: Browser::new(&company.world), account: company.account.id.clone() };
    let fields = hidden(&lena.get(MINE).await.text);
    let mut form: Vec<_> = fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    form.extend([("login", "lena"), ("password", PASSWORD)]);
    let page = lena.post(&format!("/oidc/{}/sign-in", company.account.id), &form).await;
    let page = page.says("0 of 2 done").says("amara").says("No recorded use").says("Granted by");
    assert!(!page.text.contains("chiara"));
    assert!(page.text.find("amara") < page.text.find("benno"));

    lena.get("/me").await.says("/reviews");
    lena.get("/me/reviews").await.says("To review: 2");
    lena.get("/me/reviews/2").await.answers(404, "Q1");
    assert_eq!(lena.get(REVIEW).await.status, 403);
    press(&page, "keep").submit(&mut lena).await.answers(422, "Select at least one");
    for login in ["lena", "chiara"] {
        let item = company.item_of(login).await;
        press(&page, "keep")
            .with(&[("item", &item)])
            .submit(&mut lena)
            .await
            .answers(403, "Nothing was saved");
    }

    let amara = company.item_of("amara").await;
    let removal = press(&page, "remove").with(&[("item", &amara), ("comment", "Left the team")]);
    let preview = removal.submit(&mut lena).await.says("Lose access: 1").says("amara");
    assert!(preview.text.find("amara") < preview.text.find("Lose access"));
    let canceled =
        preview.form("reviews/1").submit(&mut lena).await.says("0 of 2 done").says("Left the team");
    assert_eq!(count_selected(&canceled), 1);

    // A double click is no conflict.
    for _ in 0..2 {
        press(&preview, "remove").submit(&mut lena).await.says("Removed: 1").says("1 of 2 done");
    }
    assert!(company.read("/users/amara/groups").await.items().is_empty());
    lena.get("/me/reviews/1?state=removed&ui_locales=de")
        .await
        .says("1 von 2 erledigt")
        .says("Left the team");
}

#[tokio::test]
async fn a_conflict_with_another_reviewer_saves_the_rest() {
    let company = Company::new().await;
    company.start(&[]).await;
    let mut lena = company.sign_in("lena").await;
    let page = lena.get("/me/reviews/1?select=all").await;

    let decisions = json!({"items": [{"id": company.item_of("amara").await, "decision": "remove"}]});
    company.send("POST", "/access-reviews/1/decisions", decisions).await.is(200);
    let saved = press(&page, "keep").submit(&mut lena).await;
    saved.says("Kept: 1").says("left unchanged: amara (Removed)").says("2 of 2 done");
    press(&page, "remove").submit(&mut lena).await.answers(409, "benno (Kept)");

    company.account.ask(&company.world, 0, "POST", "/access-reviews/1/close").await.is(200);
    press(&page, "remove").submit(&mut lena).await.answers(409, "This review has ended");
}

#[tokio::test]
async fn a_step_up_keeps_the_selection() {
    let company = Company::new().await;
    company.start(&[]).await;
    let Company { world, account, .. } = &company;
    let mut lena = company.sign_in("lena").await;
    let page = lena.get("/me/reviews/1?select=unused").await;

    account.role(world, "all", &["*"]).await;
    let robot = Account { token: account.service(world, "robot", &["all"]).await.token, ..account.clone() };
    restrict(world, &robot, &json!({"outside": null, "require": "aal2"})).await;
    let question = press(&page, "keep").submit(&mut lena).await.answers(401, "console_step_up");

    restrict(world, &robot, &json!({"state": "report_only"})).await;
    question.form("reviews/1").submit(&mut lena).await.says("Kept: 2");
}

#[tokio::test]
async fn a_synced_group_has_pages_and_explains_its_pending_removals() {
    let company = Company::new().await;
    let directory = Directory::create(&company.world, &company.account, json!({"name": "entra"})).await;
    let mut users = Vec::new();
    for number in 0..100 {
        users.push(directory.user(&json!({"userName": format!("user{number}")})).await);
    }
    directory.group("Synced", &users.iter().map(String::as_str).collect::<Vec<_>>()).await;
    company.start(&["Synced"]).await;
    let mut ada = company.sign_in(&company.account.email).await;

    let first = ada.get("/access-reviews/1?select=all").await;
    let next = unescape(first.text.split_once("#items\">Next").unwrap().0.rsplit('"').next().unwrap());
    let second = ada.get(&format!("{next}&select=all")).await;
    assert_eq!((count_selected(&first), count_selected(&second)), (100, 4));
    press(&second, "keep").submit(&mut ada).await.says("4 of 104 done").says("name=\"item\"");

    let preview = press(&first, "remove").submit(&mut ada).await.says("Another system manages this access");
    press(&preview, "remove").submit(&mut ada).await.says("104 of 104 done").says("Removal pending (");
}

#[tokio::test]
async fn a_pending_removal_needs_attention_after_the_close_until_it_is_done() {
    let company = Company::new().await;
    let directory = company.send("POST", "/directories", json!({"name": "hr"})).await.is(201).text("id");
    company.send("PUT", "/groups/ops/managed-by", json!({"directory": directory})).await;
    company.start(&[]).await;
    let decisions = json!({"items": [{"id": company.item_of("amara").await, "decision": "remove"}]});
    company.send("POST", "/access-reviews/1/decisions", decisions).await.is(200);
    company.account.ask(&company.world, 0, "POST", "/access-reviews/1/close").await.is(200);
    company.await_state("closed").await;

    let mut ada = company.sign_in(&company.account.email).await;
    ada.get(REVIEW).await.says("Access at the close");
    ada.get("/administrators").await.says("Can take over users");
    ada.get("").await.says("still has the group").says("Remove the member in the directory");

    company.account.ask(&company.world, 0, "DELETE", "/users/amara").await.is(204);
    assert!(!ada.get("").await.text.contains("still has the group"));
}

#[tokio::test]
async fn an_administrator_runs_a_review_and_an_auditor_verifies_it() {
    let company = Company::new().await;
    company.account.role(&company.world, "auditor", &["iam:audit:read"]).await;
    company.account.user(&company.world, "otto", &["auditor"]).await;
    let mut ada = company.sign_in(&company.account.email).await;
    let mut otto = company.sign_in("otto").await;

    ada.get("/access-reviews").await.says("No access reviews yet");
    for path in ["/applications/aws", "/administrators", &format!("/groups/{}", company.group)] {
        ada.get(path).await.says("Start a review");
    }
    let form = ada
        .get("/new-access-review?applications=aws")
        .await
        .form("/new-access-review")
        .with(&[("name", "Q1")]);
    for (field, value) in
        [("name", ""), ("applications", ""), ("groups", "Nowhere"), ("due_at", "2001-01-01")]
    {
        form.clone()
            .with(&[(field, value)])
            .submit(&mut ada)
            .await
            .answers(422, &format!("id=\"{field}-error\""));
    }
    assert_eq!(form.submit(&mut otto).await.status, 403);
    form.submit(&mut ada).await.says("The review was started");
    company.await_state("open").await;

    let page = otto.get(REVIEW).await.says("chiara").says("0 of 4 done");
    assert!(!page.text.contains("name=\"item\"") && !page.text.contains("Close review"));
    let item = company.item_of("chiara").await;
    assert_eq!(otto.post(REVIEW, &[("item", &item), ("decision", "keep")]).await.status, 403);
    assert_eq!(otto.post("/access-reviews/1/close", &[]).await.status, 403);
    otto.get(MINE).await.says("Nothing to review");

    let question = ada.get("/access-reviews/1/close").await.says("4 undecided items");
    question.form("/close").submit(&mut ada).await.says("The review has ended");
    company.await_state("closed").await;

    let file = otto.get("/access-reviews/1/evidence.csv").await.says("not_reviewed");
    let digest = hex(&Sha256::digest(file.text.as_bytes()));
    otto.get(REVIEW).await.says(&digest).says("action=access-review.close");
    let event = "/audit?action=access-review.close&target=access-review/1";
    eventually("the closing event", async || otto.get(event).await.text.contains(&digest).then_some(()))
        .await;
    otto.get("/access-reviews/1/evidence.csv?logins=true").await.says("chiara");

    let repeat = ada.get("/new-access-review?repeat=1").await.form("/new-access-review");
    assert!(repeat.submit(&mut ada).await.says("AWS").path.ends_with("/access-reviews/2"));
}

#[tokio::test]
async fn an_item_that_nobody_can_review_needs_attention() {
    let company = Company::new().await;
    company.send("POST", "/groups", json!({"name": "board"})).await.is(201);
    let members = json!({"members": [format!("users/{}", company.account.email)]});
    company.send("PUT", "/groups/board/members", members).await.is(200);
    company.start(&["board"]).await;

    let mut ada = company.sign_in(&company.account.email).await;
    eventually("the warning", async || {
        ada.get("").await.text.contains("Nobody can review 1 item of Q1").then_some(())
    })
    .await;
    ada.get(REVIEW).await.says("1 item has no reviewer");
}
