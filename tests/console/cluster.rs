//! The pages for operators: who sees them, and what can be ordered there.

use std::path::Path;

use conclave::auth::kek::Kek;
use serde_json::json;
use support::browser::{Browser, hidden};
use support::client::Client;
use support::console::{Page, Visitor};
use support::harness::{Account, OPENID_BASE, Own, PASSWORD, World, eventually, unique};
use support::phone::Phone;
use support::themes;

const DEFAULT: &str = "000000000001";
const HOME: &str = "/console/cluster";

pub(super) fn token(key_file: &Path) -> String {
    Kek::read_file(key_file).unwrap().operator_token().expose().clone()
}

/// An administrator of the account `default`, whose name stands in the place of the address.
pub(super) async fn admin(client: &Client, operator: &str) -> Account {
    client.put(0, "/v1/cluster/openid").by(operator).json(&json!({"base": OPENID_BASE})).await.is(200);
    let name = format!("boss-{}", unique());
    let new = json!({"username": name, "password": PASSWORD});
    let made = client.post(0, "/v1/cluster/admins").by(operator).json(&new).await.is(201);
    let typed = json!({"login": name, "password": PASSWORD});
    let signed = client.post(0, format!("/v1/accounts/{DEFAULT}/sign-in")).json(&typed).await.is(200);
    let token = signed.text("access_token");
    Account { id: DEFAULT.to_owned(), email: name, root: made.text("id"), token }
}

/// Opens the first page about the cluster, and signs in on the way there.
pub(super) async fn enter(client: &Client, account: &Account, phone: Option<&Phone>) -> (Visitor, Page) {
    let mut visitor = Visitor { browser: Browser::new(client), account: account.id.clone() };
    let mut page = visitor.send("GET", HOME, &[]).await;
    let code = phone.map_or_default(|phone| phone.code(1));
    let first = [("login", account.email.as_str()), ("password", PASSWORD)];
    let steps: [(&str, &[(&str, &str)]); 2] = [("sign-in", &first), ("factor", &[("code", code.as_str())])];
    for (step, typed) in steps.into_iter().take(1 + usize::from(phone.is_some())) {
        let fields = hidden(&page.text);
        let fields = fields.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        let form: Vec<(&str, &str)> = fields.chain(typed.iter().copied()).collect();
        page = visitor.send("POST", &format!("/oidc/{DEFAULT}/{step}"), &form).await;
    }
    // Whoever shows a first factor here is given recovery codes before.
    if page.text.contains("<h1>Recovery codes</h1>") {
        page = visitor.send("GET", HOME, &[]).await;
    }
    assert_eq!(page.path, HOME, "{}", page.text);
    (visitor, page)
}

#[tokio::test]
async fn no_role_makes_an_operator_and_some_may_only_look() {
    let world = World::new();
    let operator = token(World::key_file());
    let account = admin(&world, &operator).await;
    let own = format!("/v1/cluster/operators/{}", account.email);
    // The first administrator of a cluster is one.
    world.delete(1, &own).by(&operator).await.is(204);
    let (mut visitor, page) = enter(&world, &account, None).await;
    assert_eq!(page.status, 403, "{}", page.text);
    assert!(!visitor.get("").await.says("Overview").text.contains(HOME), "the navigation leads there");

    world.put(2, &own).by(&operator).json(&json!({"rights": "read"})).await.is(204);
    let page = visitor.send("GET", HOME, &[]).await.says("Node 3");
    assert!(!page.text.contains("/console/cluster/add"), "{}", page.text);
    let add = format!("{HOME}/add");
    assert_eq!(visitor.send("POST", &add, &[("reason", "more")]).await.status, 403);
    for (list, text) in [
        ("accounts", account.id.as_str()),
        ("operators", &account.email),
        ("audit", "Newest first"),
        ("backups", "conclave backup restore"),
        ("backups", "Everything could be lost now"),
        ("backups", "To lose at most 10 seconds"),
    ] {
        visitor.send("GET", &format!("{HOME}/{list}"), &[]).await.says(text);
    }

    // Who may change the cluster still needs a second factor for it.
    world.put(0, &own).by(&operator).json(&json!({"rights": "operate"})).await.is(204);
    visitor.send("GET", HOME, &[]).await.says("Add node");
    let page = visitor.send("POST", &add, &[("reason", "more")]).await;
    assert!(page.status == 403 && page.text.contains("requires MFA"), "{}", page.text);
    visitor.send("GET", &add, &[]).await.says("you have no factor yet");
}

#[tokio::test]
async fn an_own_sign_in_page_is_no_way_to_the_rights_of_an_operator() {
    let cluster = support::harness::Own::start(1, "").await;
    let operator = token(&cluster.key_file());
    let boss = admin(&cluster, &operator).await;
    boss.role(&cluster, "all", &["*"]).await;
    let mal = boss.user(&cluster, "mal", &["all"]).await;

    let own_page = json!({"sign_in_url": themes::OWN_PAGE});
    let application = support::openid::Application::of(&cluster, &boss, json!({})).await;
    let path = boss.at(&format!("/clients/{}", application.id));
    cluster.patch(0, &path).by(&mal.token).json(&own_page).await.is(403);
    cluster.patch(0, &path).by(&boss.token).json(&own_page).await.is(200);

    let mut visitor = Visitor { browser: Browser::new(&cluster), account: boss.id.clone() };
    let handle = themes::begin(&mut visitor.browser, &application.request(&[])).await;
    let url = themes::pass(&cluster, &boss, &handle, &boss.email).await;
    support::openid::code_in(&visitor.browser.go("GET", &url, &[]).await.unwrap_err());
    assert!(visitor.send("GET", HOME, &[]).await.path.contains("/sign-in"));
}

#[tokio::test]
async fn what_an_operator_orders_stands_in_the_log_with_name_and_reason() {
    let world = World::new();
    let operator = token(World::key_file());
    let account = admin(&world, &operator).await;
    let own = format!("/v1/cluster/operators/{}", account.email);
    world.put(0, &own).by(&operator).json(&json!({"rights": "operate"})).await.is(204);
    let phone = Phone::enrol(&world, &account, &account.token).await;
    let (mut visitor, _) = enter(&world, &account, Some(&phone)).await;

    // The cluster is shared, so no node goes: it takes the number of the node.
    let remove = format!("{HOME}/members/3/remove");
    visitor.send("GET", &remove, &[]).await.says("Remove node 3");
    let wrong = visitor.send("POST", &remove, &[("reason", "it is old"), ("node", "2")]).await;
    assert_eq!(wrong.status, 422, "{}", wrong.text);
    assert_eq!(visitor.send("GET", &format!("{HOME}/members/99/remove"), &[]).await.status, 404);

    let renew = format!("{HOME}/members/2/renew");
    let wrong = visitor.send("POST", &renew, &[("reason", " ")]).await;
    assert!(wrong.status == 422 && wrong.text.contains("Enter a reason"), "{}", wrong.text);
    let reason = format!("key <b>leaked</b> {}", unique());
    visitor.send("POST", &renew, &[("reason", &reason)]).await.says("Node 2 has a new certificate");

    let add = format!("{HOME}/add");
    let wrong = visitor.send("POST", &add, &[("reason", " "), ("learner", "true")]).await;
    wrong.answers(422, "name=\"learner\" value=\"true\" checked");
    let page = visitor.send("POST", &add, &[("reason", "more"), ("learner", "true")]).await;
    let page = page.says("conclave join cj1_");
    let follow = page.text.split("data-source=\"").nth(1).unwrap().split('"').next().unwrap();
    visitor.send("GET", follow, &[]).await.says("Waiting for the new machine");
    visitor.send("GET", HOME, &[]).await.says(&format!("{follow}/revoke"));
    visitor.send("POST", &format!("{follow}/revoke"), &[]).await.says("The join token is revoked.");
    assert_eq!(visitor.send("GET", follow, &[]).await.status, 404);

    let log = visitor.send("GET", &format!("{HOME}/audit?action=operator.order"), &[]).await;
    let log = log.says(&reason.replace('<', "&#60;").replace('>', "&#62;"));
    log.says(&format!("<bdi>{}</bdi></b> asked to renew the certificate of node 2", account.email));
}

#[tokio::test]
async fn a_policy_of_the_operators_account_covers_the_pages_of_the_cluster() {
    let own = Own::start(1, "").await;
    let operator = token(&own.data(0).with_file_name("conclave.kek"));
    let account = admin(&own, &operator).await;
    let (visitor, _) = enter(&own, &account, None).await;

    support::administration::restrict(&own, &account, &json!({})).await;
    crate::administration::assert_all_denied(&visitor, HOME).await;

    own.post(0, "/v1/cluster/accounts/default/suspend-policies").by(&operator).await.is(200);
    support::administration::outside(own.get(0, HOME))
        .header("cookie", &visitor.browser.cookies())
        .await
        .is(200);
}

#[tokio::test]
async fn an_operator_changes_the_leader_and_removes_a_node() {
    let own = Own::start(3, "").await;
    let operator = token(&own.data(0).with_file_name("conclave.kek"));
    let here = Client::new(vec![own.nodes[0].http_address()]);
    // The first administrator of a new cluster operates it.
    let account = admin(&here, &operator).await;
    let phone = Phone::enrol(&here, &account, &account.token).await;
    let (mut visitor, _) = enter(&here, &account, Some(&phone)).await;
    let next = if own.leader().await == 0 { "2" } else { "1" };
    let (form, said) =
        ([("reason", "a new kernel"), ("leader", next)], format!("Node {next} is now the leader."));
    // Another one may be faster where the machine is busy.
    eventually("another leader", async || {
        let page = visitor.send("POST", &format!("{HOME}/step-down"), &form).await;
        page.text.contains(&said).then_some(())
    })
    .await;

    for (verb, said) in [
        ("demote", "Node 3 is a learner."),
        ("promote", "Node 3 is a voter."),
        ("revoke", "certificates of node 3 are revoked"),
    ] {
        eventually(said, async || {
            let page =
                visitor.send("POST", &format!("{HOME}/members/3/{verb}"), &[("reason", "a drill")]).await;
            page.text.contains(said).then_some(())
        })
        .await;
    }

    let remove = format!("{HOME}/members/3/remove");
    eventually("a leader who knows how the others are", async || {
        let page = visitor.send("GET", &remove, &[]).await;
        page.text.contains("Afterwards 2 nodes vote, and none may fail.").then_some(())
    })
    .await;
    let form = [("once", "a-form"), ("reason", "it is old"), ("node", "3")];
    let removed = visitor.send("POST", &remove, &form).await;
    removed.says("Node 3 is removed. Now 2 nodes vote, and none may fail.");
    // The same form once more, when the page has noticed.
    eventually("a second click that finds it done", async || {
        let page = visitor.send("POST", &remove, &form).await;
        page.text.contains("The node is removed.").then_some(())
    })
    .await;
}

#[tokio::test]
async fn operators_make_others_and_take_it_back() {
    let world = World::new();
    let operator = token(World::key_file());
    let (boss, other) = (admin(&world, &operator).await, admin(&world, &operator).await);
    let own = format!("/v1/cluster/operators/{}", boss.email);
    world.put(0, &own).by(&operator).json(&json!({"rights": "operate"})).await.is(204);
    let (mut visitor, _) = enter(&world, &boss, None).await;
    let (set, remove) = (format!("{HOME}/operators/set"), format!("{HOME}/operators/remove"));
    visitor.send("GET", &format!("{HOME}/operators"), &[]).await.says("you have no factor yet");
    visitor.send("POST", &set, &[("user", &other.email)]).await.answers(403, "an MFA factor");
    let phone = Phone::enrol(&world, &boss, &boss.token).await;
    let (mut visitor, _) = enter(&world, &boss, Some(&phone)).await;
    let unknown = visitor.send("POST", &set, &[("user", "nobody-at-all")]).await;
    assert!(unknown.status == 422 && unknown.text.contains("nobody-at-all"), "{}", unknown.text);
    let said = format!("{} can view the cluster now.", other.email);
    // Read as everywhere else, also what looks like an id.
    let named = format!("by-name/{}", other.email);
    visitor.send("POST", &set, &[("user", &named)]).await.says(&said);
    let said = format!("{} is no longer an operator.", other.email);
    let page = visitor.send("POST", &remove, &[("user", &other.root)]).await.says(&said);
    page.says("Undo");
    let undo = [("user", other.root.as_str()), ("operate", "false")];
    visitor.send("POST", &set, &undo).await.says("can view the cluster now");
}

#[tokio::test]
async fn operators_see_when_the_newest_backup_was_saved() {
    let kept = tempfile::tempdir().unwrap();
    let own = Own::start(1, &format!("backup_folder = '{}'\n", kept.path().display())).await;
    let operator = token(&own.data(0).with_file_name("conclave.kek"));
    // The first administrator of a new cluster operates it.
    let account = admin(&own, &operator).await;
    let (mut visitor, _) = enter(&own, &account, None).await;
    eventually("a backup", async || {
        let page = visitor.send("GET", HOME, &[]).await.text;
        (page.contains("Last backup") && page.contains("verified on node 1")).then_some(())
    })
    .await;
}

#[tokio::test]
async fn without_a_leader_a_node_shows_what_it_knows() {
    let mut own = Own::start(3, "").await;
    let operator = token(&own.data(0).with_file_name("conclave.kek"));
    let one = Client::new(vec![own.nodes[0].http_address()]);
    // The first administrator of a new cluster operates it.
    let account = admin(&one, &operator).await;
    let (mut visitor, page) = enter(&one, &account, None).await;
    page.says("3 voters online, 2 needed").says("Add node");
    // One slow sync on a busy disk counts as degraded until the next write.
    let mut writes = 0;
    eventually("no badge in the sidebar", async || {
        writes += 1;
        let name = format!("user-{writes}");
        visitor.post("/new-user", &[("name", name.as_str()), ("password", PASSWORD)]).await.says(&name);
        (!visitor.get("/users").await.text.contains("Degraded")).then_some(())
    })
    .await;
    own.nodes.pop().unwrap().stop().await;
    eventually("the badge in the sidebar", async || {
        visitor.get("/users").await.text.contains(">Degraded<").then_some(())
    })
    .await;

    own.nodes.pop().unwrap().stop().await;
    let page = eventually("a cluster without a leader", async || {
        let page = visitor.send("GET", HOME, &[]).await;
        let is_seen =
            ["The cluster has no leader", "does not respond"].iter().all(|text| page.text.contains(text));
        is_seen.then_some(page)
    });
    let page = page.await.says("Changes are not possible");
    assert!(!page.text.contains("Add node"), "{}", page.text);
    // What was typed is kept until there is one.
    let late = visitor.post("/new-user", &[("name", "ben")]).await.answers(503, "Try again");
    late.answers(503, "name=\"name\" value=\"ben\"");
}

#[tokio::test]
async fn an_operator_closes_sign_up_and_manages_accounts_and_the_url() {
    let own = Own::start(1, "").await;
    let operator = token(&own.data(0).with_file_name("conclave.kek"));
    let account = admin(&own, &operator).await;
    let (mut visitor, page) = enter(&own, &account, None).await;
    page.says("conclave sign-up close");
    visitor.get("").await.says("conclave sign-up close");
    // Closing requires no MFA; opening and creating do.
    let (sign_up, new) = (format!("{HOME}/settings/sign-up"), format!("{HOME}/new-account"));
    let closed = visitor.send("POST", &sign_up, &[]).await.says("Tenant creation is closed.");
    assert!(!closed.text.contains("self-registration is open"), "{}", closed.text);
    visitor.send("POST", &sign_up, &[("accounts", "true")]).await.answers(403, "MFA");
    let form = |slug, email| [("once", "a-form"), ("slug", slug), ("email", email), ("password", PASSWORD)];
    visitor.send("POST", &new, &form("cargo", "it@cargo.test")).await.answers(403, "MFA");

    let phone = Phone::enrol(&own, &account, &account.token).await;
    let (mut visitor, _) = enter(&own, &account, Some(&phone)).await;
    visitor
        .send("POST", &new, &form("Car go", "it@cargo.test"))
        .await
        .answers(422, "value=\"it@cargo.test\"");
    for _double_click in 0..2 {
        visitor.send("POST", &new, &form("cargo", "it@cargo.test")).await.says("<code>cargo</code>");
    }
    visitor.send("POST", &new, &form("cargo", "it@other.test")).await.answers(422, "has or had this slug");
    let credentials = json!({"login": "it@cargo.test", "password": PASSWORD});
    let root =
        own.post(0, "/v1/accounts/cargo/sign-in").json(&credentials).await.is(200).text("access_token");
    let id = own.get(0, "/v1/accounts/cargo").by(&root).await.is(200).text("id");
    let edit = format!("{HOME}/accounts/{id}");
    visitor.send("POST", &edit, &[("slug", "freight"), ("main", "true")]).await.says("<code>freight</code>");
    assert_eq!(own.get(0, "/v1/accounts/main").by(&root).await.is(200).text("slug"), "freight");
    let found = visitor.send("GET", &format!("{HOME}/accounts?q=Cargo"), &[]).await.says(&id);
    assert!(!found.text.contains("Default account"), "{}", found.text);
    own.delete(0, "/v1/accounts/cargo/users/me").by(&root).await.is(204);
    visitor.send("GET", &edit, &[]).await.says("Reopen");
    visitor.send("POST", &format!("{edit}/reopen"), &[]).await.says("The account was reopened.");
    visitor.send("POST", &sign_up, &[("accounts", "true")]).await.says("Anybody can create accounts.");

    let add = format!("{HOME}/settings/add-realm");
    let realm = [("issuer", "https://sso.stories.test/realms/demo"), ("account", "default")];
    visitor.send("POST", &add, &realm).await.says("The realm issuer was added.");
    visitor.send("POST", &format!("{HOME}/settings/remove-realm"), &realm[1..]).await.says("was removed.");

    let url = format!("{HOME}/settings/url");
    visitor.send("POST", &url, &[("url", "login.stories.test")]).await.answers(422, "begins with https://");
    let moved = [("url", "https://login.stories.test/"), ("root", "freight"), ("confirm", "true")];
    visitor.send("POST", &url, &moved[..2]).await.answers(422, "All issuers change");
    visitor.send("POST", &url, &moved).await.says("href=\"https://login.stories.test/console/cluster\"");
    assert_eq!(
        own.get(0, "/.well-known/openid-configuration").await.is(200).text("issuer"),
        "https://login.stories.test"
    );
}

#[tokio::test]
async fn an_operator_with_mfa_switches_read_leases() {
    const API: &str = "/v1/cluster/read-lease";
    let own = Own::start(2, "").await;
    let operator = token(&own.data(0).with_file_name("conclave.kek"));
    let account = admin(&own, &operator).await;
    let settings = format!("{HOME}/settings");
    let path = format!("{settings}/read-lease");
    let on = |length_ms| [("enabled", "true"), ("length_ms", length_ms)];

    let (mut visitor, _) = enter(&own, &account, None).await;
    visitor.send("GET", &settings, &[]).await.says("10% faster");
    visitor.send("POST", &path, &on("1500")).await.answers(403, "MFA");

    let phone = Phone::enrol(&own, &account, &account.token).await;
    let (mut visitor, _) = enter(&own, &account, Some(&phone)).await;
    visitor.send("POST", &path, &on("99")).await.answers(422, "from 100 to 2000");
    visitor.send("POST", &path, &on("1500")).await.says("Read leases are on.");
    let shown = eventually("the second node has a lease", async || {
        let shown = own.get(1, API).by(&operator).await.is(200).json;
        (shown["is_valid"] == true && shown["holders"][0].is_object()).then_some(shown)
    })
    .await;
    assert_eq!(shown["holders"][0]["length_ms"], 1500);
    visitor.send("GET", &settings, &[]).await.says("Holds a lease");

    let too_long = json!({"enabled": true, "length_ms": 2001});
    assert_eq!(own.put(1, API).by(&operator).json(&too_long).await.is(400).text("field"), "length_ms");
    let usual = own.put(1, API).by(&operator).json(&json!({"enabled": true})).await.is(200);
    assert_eq!(usual.json["length_ms"], 1000);

    visitor.send("POST", &path, &[("length_ms", "1000")]).await.says("Read leases are off.");
    assert_eq!(own.get(1, API).by(&operator).await.is(200).json["enabled"], false);
}
