//! One change for many users: previewed, made in parts, and taken back.

use conclave::auth::kek::Kek;
use conclave::dev::ParsedMail;
use conclave::node::Node;
use serde_json::{Value, json};
use support::browser::{Browser, hidden};
use support::client::Client;
use support::console::{Page, Visitor};
use support::harness::sending::SENDING;
use support::harness::{Account, OPENID_BASE, Own, PASSWORD, World, eventually, unique};

use crate::cluster::{admin, token};

/// It costs nothing to make users with it.
pub(super) const HASH: &str =
    "$argon2id$v=19$m=65536,t=3,p=4$c2FsdCBvZiAxNiBieXRlcw$aN1Hx7+fmZrpbhh7ZK0Y0t8R5Le6IVFm9nXfaTKwWdI";

/// Makes the users `many-0000`, `many-0001` and so on.
async fn fill(client: &Client, account: &Account, count: usize) {
    let new = |number: usize| json!({"action": "create_user", "name": format!("many-{number:04}"), "password_hash": HASH});
    let users: Vec<Value> = (0..count).map(new).collect();
    for (node, some) in users.chunks(100).enumerate() {
        account.send(client, node, "POST", "/transactions", json!({"actions": some})).await.is(200);
    }
}

async fn status(client: &Client, account: &Account, user: &str) -> String {
    account.ask(client, 1, "GET", &format!("/users/{user}")).await.is(200).text("status")
}

/// Presses the button of the form that goes to this path, with these fields filled in.
async fn press(visitor: &mut Visitor, page: &Page, path: &str, typed: &[(&str, &str)]) -> Page {
    let fields = hidden(page.text.split_once(&format!("{path}\"")).unwrap().1);
    let fields = fields.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    let form: Vec<(&str, &str)> = fields.chain(typed.iter().copied()).collect();
    visitor.post(path, &form).await
}

/// Goes on until the last part is done. Where no page came, the form is sent again.
async fn finish(visitor: &mut Visitor, mut page: Page) -> Page {
    loop {
        let next = press(visitor, &page, "/bulk/run", &[]).await;
        if next.status == 503 {
            continue;
        }
        if !next.text.contains(">Continue<") {
            return next;
        }
        page = next;
    }
}

#[tokio::test]
async fn many_users_are_disabled_and_come_back_but_for_whom_somebody_has_changed() {
    let world = World::new();
    let account = world.account().await;
    fill(&world, &account, 230).await;
    let mut visitor = Visitor::sign_in(&world, &account, &account.email).await;
    let disable = [("q", "any-"), ("all", "true"), ("do", "disable")];
    let preview = visitor.post("/bulk", &disable).await.says("Disable 230 users?").says("and 210 more");
    press(&mut visitor, &preview, "/bulk/run", &[("stop", "true")]).await.says("0 users disabled");
    assert_eq!(status(&world, &account, "many-0000").await, "active");

    let done = finish(&mut visitor, preview).await.says("230 users disabled");
    assert_eq!(status(&world, &account, "many-0229").await, "disabled");
    let again = visitor.post("/bulk", &disable).await.says("There is nobody to change");
    again.says("230 users: no change needed");

    let change = json!({"first_name": "Eve"});
    account.send(&world, 0, "PATCH", "/users/many-0007", change).await.is(200);
    let gone = account.ask(&world, 0, "GET", "/users/many-0008").await.is(200).text("id");
    visitor.post(&format!("/users/{gone}/delete"), &[]).await.says("can be restored for 7 days");
    finish(&mut visitor, done).await.says("228 users enabled").says("2 skipped");
    assert_eq!(status(&world, &account, "many-0007").await, "disabled");
    assert_eq!(status(&world, &account, "many-0008").await, "disabled");
    assert_eq!(status(&world, &account, "many-0229").await, "active");
}

#[tokio::test]
async fn who_is_deleted_comes_back_as_before() {
    let world = World::new();
    let account = world.account().await;
    fill(&world, &account, 3).await;
    account.ask(&world, 0, "POST", "/users/many-0001/disable").await.is(200);
    let mut visitor = Visitor::sign_in(&world, &account, &account.email).await;
    let all = [("q", "many-"), ("all", "true"), ("do", "delete")];
    let preview = visitor.post("/bulk", &all).await.says("Delete 3 users?").says("You can undo this.");
    let done = finish(&mut visitor, preview).await.says("3 users deleted");
    visitor.get("/users?state=leaving").await.says("1–3 of 3").says("off\">Deleted<");
    visitor.get("/users?state=disabled").await.says("No user matches all filters");

    let restored = finish(&mut visitor, done).await.says("3 users restored");
    for (user, before) in [("many-0000", "active"), ("many-0001", "disabled"), ("many-0002", "active")] {
        assert_eq!(status(&world, &account, user).await, before, "{user}");
    }
    visitor.get("/users?state=leaving").await.says("No user matches all filters");
    finish(&mut visitor, restored).await.says("3 users deleted");
    // Also without "Undo", and whoever opens that page again is led to the list.
    visitor.get("/bulk/run").await.says("<h1>Users</h1>").says(">Restore<");
    let leaving = [("state", "leaving"), ("all", "true"), ("do", "restore")];
    let preview = visitor.post("/bulk", &leaving).await.says("Restore 3 users?");
    finish(&mut visitor, preview).await.says("3 users restored");
    assert_eq!(status(&world, &account, "many-0001").await, "disabled");
}

#[tokio::test]
async fn a_new_password_is_demanded_and_the_link_comes_by_mail() {
    let client = Client::new(SENDING.nodes.iter().map(Node::http_address).collect());
    let account = Account::open(&client).await;
    let email = format!("ann-{}@stories.test", unique());
    let body = json!({"name": "ann", "email": email, "password": PASSWORD});
    let ann = account.send(&client, 0, "POST", "/users", body).await.is(201).text("id");
    let mut visitor = Visitor::enter(&client, &account, &account.email).await;
    let chosen = [("user", ann.as_str()), ("do", "new-password")];
    let preview = visitor.post("/bulk", &chosen).await.says("Force a password reset for 1 user?");
    let done = finish(&mut visitor, preview).await.says("Password reset for 1 user");
    assert!(!done.text.contains(">Undo<"), "{}", done.text);
    account.sign_in(&client, 1, "ann", PASSWORD).await.is(401);
    let letter = eventually("a link", async || {
        let mails = SENDING.mailbox.mails();
        let mut letters = mails.iter().map(|(_, mail)| ParsedMail::read(mail.as_bytes()));
        letters.find(|letter| letter.to == email && letter.text.contains("/link?t="))
    })
    .await;
    assert!(
        letter.text.contains("An administrator of") && letter.text.contains("Forgot your"),
        "{}",
        letter.text
    );
    let outbox = account.ask(&client, 2, "GET", "/mail").await.is(200);
    assert_eq!(outbox.items().len(), 1, "no notice of the change: {outbox:?}");
}

#[tokio::test]
async fn who_is_refused_is_named_and_the_others_are_changed() {
    let own = Own::start(1, "").await;
    let operator = token(&own.data(0).with_file_name("conclave.kek"));
    // Nobody else administers the account, which no preview looks at.
    let account = admin(&own, &operator).await;
    account.role(&own, "clerk", &["iam:users:read", "iam:users:write"]).await;
    account.user(&own, "ben", &["clerk"]).await;
    let carl = account.user(&own, "carl", &[]).await;
    let mut visitor = Visitor::enter(&own, &account, "ben").await;
    let chosen = [("user", account.root.as_str()), ("user", carl.id.as_str()), ("do", "disable")];
    let preview = visitor.post("/bulk", &chosen).await.says("Disable 2 users?");
    // Whoever may do more than ben is not his to enable.
    let preview = preview.says("You cannot undo this for 1 user");
    let done = finish(&mut visitor, preview).await.says("1 user disabled").says("<h2>Rejected</h2>");
    done.says("last administrator");
    assert_eq!(status(&own, &account, "carl").await, "disabled");
    assert_eq!(status(&own, &account, &account.root).await, "active");
}

#[tokio::test]
async fn nobody_changes_themselves_the_root_user_or_who_may_do_more() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "clerk", &["iam:users:read", "iam:users:write"]).await;
    account.role(&world, "boss", &["*"]).await;
    let clerk = account.user(&world, "ben", &["clerk"]).await;
    let boss = account.user(&world, "ann", &["boss"]).await;
    let carl = account.user(&world, "carl", &[]).await;
    for user in ["ann", "carl"] {
        account.ask(&world, 0, "POST", &format!("/users/{user}/disable")).await.is(200);
    }
    let mut visitor = Visitor::sign_in(&world, &account, "ben").await;
    let chosen = [&clerk.id, &boss.id, &carl.id, &account.root].map(|id| ("user", id.as_str()));
    let form: Vec<(&str, &str)> = chosen.into_iter().chain([("do", "enable")]).collect();
    let preview =
        visitor.post("/bulk", &form).await.says("Enable 1 user?").says("1 user: you cannot change yourself");
    let preview = preview.says("1 user: the root user").says("1 user: requires the permission *");
    finish(&mut visitor, preview).await.says("1 user enabled");
    assert_eq!(status(&world, &account, "ann").await, "disabled");
    assert_eq!(status(&world, &account, "carl").await, "active");
    visitor.post("/bulk", &[("do", "disable")]).await.says("Select users first");
}

#[tokio::test]
async fn a_role_is_given_to_those_who_are_chosen() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "writer", &["docs:write"]).await;
    let ann = account.user(&world, "ann", &[]).await;
    let ben = account.user(&world, "ben", &["writer"]).await;
    let mut visitor = Visitor::sign_in(&world, &account, &account.email).await;
    let chosen = [("user", ann.id.as_str()), ("user", ben.id.as_str()), ("do", "add-role")];
    let question = visitor.post("/bulk", &chosen).await.says("Choose a role");
    let unknown = press(&mut visitor, &question, "/bulk", &[("with", "writter")]).await;
    let question = unknown.answers(422, "There is no role");
    let preview = press(&mut visitor, &question, "/bulk", &[("with", "writer")]).await;
    let done = finish(&mut visitor, preview.says("Assign the role writer to 1 user?")).await;
    let may = async |user: &str| {
        let path = format!("/check?user={user}&permission=docs:write");
        account.ask(&world, 2, "GET", &path).await.is(200).json["allowed"].clone()
    };
    assert_eq!(may("ann").await, true);
    finish(&mut visitor, done.says("Role writer assigned to 1 user")).await.says("removed from 1 user");
    assert_eq!((may("ann").await, may("ben").await), (json!(false), json!(true)));
}

#[tokio::test]
async fn a_change_goes_on_when_the_leader_stops() {
    let mut own = Own::start(3, "").await;
    let key = Kek::read_file(&own.data(0).with_file_name("conclave.kek")).unwrap();
    let base = json!({"base": OPENID_BASE});
    own.put(0, "/v1/cluster/openid").by(key.operator_token().expose()).json(&base).await.is(200);
    let account = Account::open(&own).await;
    fill(&own, &account, 1_000).await;
    let leader = own.leader().await;
    let here = Client::new(vec![own.nodes[(leader + 1) % 3].http_address()]);
    let mut visitor = Visitor { browser: Browser::new(&here), account: account.id.clone() };
    let page = visitor.get("/me").await;
    let fields = hidden(&page.text);
    let fields = fields.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    let form: Vec<_> = fields.chain([("login", account.email.as_str()), ("password", PASSWORD)]).collect();
    visitor.send("POST", &format!("/oidc/{}/sign-in", account.id), &form).await.says("My account");

    let all = [("q", "many-"), ("all", "true"), ("do", "disable")];
    let preview = visitor.post("/bulk", &all).await.says("Disable 1,000 users?");
    let stopping = own.nodes.remove(leader);
    let (done, ()) = tokio::join!(finish(&mut visitor, preview), async {
        stopping.stop().await;
    });
    visitor.get("/users?q=many-&state=active").await.says("No user matches all filters");
    finish(&mut visitor, done.says("users disabled")).await.says("users enabled");
    visitor.get("/users?q=many-&state=disabled").await.says("No user matches all filters");
    visitor.get("/users?q=many-").await.says("1–50 of 1,000");
}

#[tokio::test]
async fn a_deleted_user_is_not_enabled_and_is_exported_as_deleted() {
    let world = World::new();
    let account = world.account().await;
    fill(&world, &account, 2).await;
    let mut visitor = Visitor::sign_in(&world, &account, &account.email).await;
    let all = |what| [("q", "many-"), ("all", "true"), ("do", what)];
    let preview = visitor.post("/bulk", &all("disable")).await;
    finish(&mut visitor, preview).await.says("2 users disabled");
    let gone = account.ask(&world, 0, "GET", "/users/many-0001").await.is(200).text("id");
    visitor.post(&format!("/users/{gone}/delete"), &[]).await.says("can be restored for 7 days");
    let preview = visitor.post("/bulk", &all("enable")).await.says("Enable 1 user?").says("1 user: deleted");
    finish(&mut visitor, preview).await.says("1 user enabled");
    assert_eq!(status(&world, &account, "many-0001").await, "disabled");
    let exported = visitor.get("/users.csv?state=leaving").await.says("many-0001").says("deleted");
    assert!(!exported.text.contains("disabled"), "{}", exported.text);
}

#[tokio::test]
async fn users_are_added_to_a_group_whose_members_are_sorted_by_name() {
    let world = World::new();
    let account = world.account().await;
    fill(&world, &account, 60).await;
    let sales = account.send(&world, 0, "POST", "/groups", json!({"name": "Sales"})).await.is(201).text("id");
    let group = format!("/groups/{sales}");
    let mut visitor = Visitor::sign_in(&world, &account, &account.email).await;
    visitor.post(&format!("{group}/add"), &[("members", "many-0007")]).await.says("was added to");
    let question =
        visitor.post("/bulk", &[("all", "true"), ("do", "add-group")]).await.says("Choose a group");
    press(&mut visitor, &question, "/bulk", &[("with", "Slaes")]).await.answers(422, "There is no group");
    let preview = press(&mut visitor, &question, "/bulk", &[("with", &sales)]).await;
    // A group grants nothing, so administrators may add themselves.
    let done = finish(&mut visitor, preview.says("Add 60 users to").says("1 user: no change needed")).await;

    let mut names = Vec::new();
    for (query, range) in [("", "1–50 of 61"), ("?page=2", "51–61 of 61")] {
        let page = visitor.get(&format!("{group}{query}")).await.says(range);
        let removals = page.text.split("aria-label=\"Remove many-").skip(1);
        names.extend(removals.map(|rest| rest[..4].parse::<usize>().unwrap()));
    }
    assert_eq!(names, (0..60).collect::<Vec<_>>());

    finish(&mut visitor, done.says("60 users added to")).await.says("60 users removed from");
    visitor.get(&group).await.says("1–1 of 1").says("Remove many-0007");
    // The picker offers those who match and are not members yet.
    let picker = visitor.get(&format!("{group}?find=many-000")).await.says("<bdi>many-0008</bdi> <small");
    assert!(!picker.text.contains("<bdi>many-0007</bdi> <small") && !picker.text.contains("many-0010"));
}
