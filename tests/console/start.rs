//! The way in, and from one account to another.

use conclave::auth::kek::Kek;
use conclave::domain::AccountId;
use serde_json::json;
use support::browser::{Browser, hidden, posted};
use support::console::Visitor;
use support::harness::{Account, NEW_PASSWORD, OPENID_BASE, Own, PASSWORD, World};

#[tokio::test]
async fn the_start_leads_to_whoever_is_signed_in_until_they_sign_out() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "bob", &[]).await;
    for (login, home) in [(account.email.as_str(), "console"), ("bob", "me")] {
        let mut visitor = Visitor::sign_in(&world, &account, login).await;
        assert_eq!(visitor.send("GET", "/", &[]).await.path, format!("/{home}/{}", account.id));
        let (out, yes) = (format!("/oidc/{}/logout", account.id), [("confirmed", "yes")]);
        let page = visitor.get("/me").await.text;
        assert_eq!(page.matches(&format!("action=\"{out}\"")).count(), 1, "{page}");
        // A double click reaches two nodes at once.
        let cookies = visitor.browser.cookies();
        let late = posted(world.post(0, &out), &yes).header("origin", OPENID_BASE).header("cookie", &cookies);
        let (page, late) = tokio::join!(visitor.post(&out, &yes), late.into_future());
        page.says("You are signed out");
        late.is(200);
        assert!(visitor.get("/me").await.path.contains("/sign-in?"));
        visitor.send("GET", "/", &[]).await.says("Account slug or ID");
    }
}

#[tokio::test]
async fn a_browser_has_a_session_in_each_of_two_accounts() {
    let world = World::new();
    let (one, other) = (world.account().await, world.account().await);
    let mut visitor = Visitor::sign_in(&world, &one, &one.email).await;
    visitor.send("GET", "/?another=true", &[]).await.says("Account slug or ID");
    let page = visitor.send("GET", &format!("/?account={}", other.id), &[]).await.says("Sign in");
    let fields = hidden(&page.text);
    let mut form: Vec<(&str, &str)> =
        fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    form.extend([("login", other.email.as_str()), ("password", PASSWORD)]);
    let page = visitor.send("POST", &format!("/oidc/{}/sign-in", other.id), &form).await;
    // Whoever has signed in last comes first, and each page leads to the other account.
    assert_eq!(page.path, format!("/console/{}", other.id));
    page.says(&format!("{}, {}", one.email, one.id));
    visitor.get("/me").await.says(&format!("{}, {}", other.email, other.id));
    assert_eq!(visitor.send("GET", "/?account=123", &[]).await.status, 422);
}

#[tokio::test]
async fn a_root_user_signs_in_without_the_number_of_the_account() {
    let world = World::new();
    let account = world.account().await;
    // By this the cluster has an address.
    Visitor::sign_in(&world, &account, &account.email).await;
    let mut visitor = Visitor { browser: Browser::new(&world), account: account.id.clone() };
    for (email, password) in
        [(account.email.as_str(), "another one"), ("nobody@stories.test", PASSWORD), ("nobody", PASSWORD)]
    {
        let page = visitor.send("POST", "/", &[("email", email), ("password", password)]).await;
        // What was typed is still there, but for the password.
        let is_again = page.status == 422 && page.text.contains(email) && !page.text.contains(password);
        assert!(is_again, "{}", page.text);
    }
    let typed = [("email", account.email.as_str()), ("password", PASSWORD)];
    let page = visitor.send("POST", "/", &typed).await;
    assert_eq!((page.status, page.path), (200, format!("/console/{}", account.id)));
}

#[tokio::test]
async fn the_link_of_a_development_cluster_signs_in_once() {
    const BASE: &str = "http://localhost:8080";
    let own = Own::start(1, "").await;
    let key_file = own.data(0).with_file_name("conclave.kek");
    let operator = Kek::read_file(&key_file).unwrap().operator_token();
    let account = Account::open(&own).await;
    let wanted = format!("/console/{}/sign-in-link", account.id);
    let set_base = async |base: &str| {
        let body = json!({"base": base, "confirm": true});
        own.put(0, "/v1/cluster/openid").by(operator.expose()).json(&body).await.is(200);
    };
    // Elsewhere an operator does not enter accounts.
    set_base("https://id.example.com").await;
    own.post(0, &wanted).by(operator.expose()).await.is(400);
    set_base(BASE).await;
    own.post(0, &wanted).by(&account.token).await.is(401);
    let link = own.post(0, &wanted).by(operator.expose()).await.is(201).text("link");
    let path = link.strip_prefix(BASE).unwrap();

    let page = async || String::from_utf8(own.get(0, path).await.is(200).body.to_vec()).unwrap();
    let enter = async |page: &str| {
        let fields = hidden(page);
        let form: Vec<(&str, &str)> =
            fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        let to = path.split('?').next().unwrap();
        posted(own.post(0, to), &form).header("origin", BASE).await
    };
    // To look at it uses nothing up. Sent twice, a form gets the same answer; another one comes too late.
    let (first, second) = (page().await, page().await);
    let entered = enter(&first).await.is(303);
    let cookie = entered.header("set-cookie").unwrap().split(';').next().unwrap().to_owned();
    assert_eq!(enter(&first).await.is(303).header("set-cookie"), entered.header("set-cookie"));
    enter(&second).await.is(410);
    let home = format!("/console/{}", account.id);
    own.get(0, &home).header("cookie", &cookie).await.is(200);
}

#[tokio::test]
async fn a_form_is_kept_for_whoever_is_signed_out_unless_another_site_has_sent_it() {
    let world = World::new();
    let account = world.account().await;
    // By this the cluster has an address.
    Visitor::sign_in(&world, &account, &account.email).await;
    let path = format!("/console/{}/new-user", account.id);
    for (origin, status, is_kept) in [(OPENID_BASE, 401, true), ("https://evil.example", 403, false)] {
        let form = posted(world.post(0, &path), &[("once", "a-form"), ("name", "mallory")]);
        let reply = form.header("origin", origin).await.is(status);
        let page = String::from_utf8(reply.body.to_vec()).unwrap();
        // The button may be pressed twice.
        for field in ["name=\"name\" value=\"mallory\"", "name=\"once\" value=\"a-form\""] {
            assert_eq!(page.contains(field), is_kept, "{page}");
        }
        assert_eq!(page.contains(&format!("Open {OPENID_BASE} and")), !is_kept, "{page}");
    }
}

#[tokio::test]
async fn only_our_own_pages_change_something_with_the_cookie() {
    let world = World::new();
    let account = world.account().await;
    let mut visitor = Visitor::sign_in(&world, &account, &account.email).await;
    let page = visitor.browser.send("GET", &format!("/console/{}", account.id), &[]).await.is(200);
    let policy = page.header("content-security-policy").unwrap();
    assert!(policy.contains("script-src 'self'; ") && policy.ends_with("trusted-types console"), "{policy}");
    let text = String::from_utf8(page.body.to_vec()).unwrap();
    let sheet = text.split('"').find(|text| text.starts_with("/console/assets/")).unwrap();
    let sheet = world.get(1, sheet).await.is(200);
    assert!(sheet.header("cache-control").unwrap().ends_with("immutable"), "{sheet:?}");

    let cookies = visitor.browser.cookies();
    world.get(0, account.at("/users")).header("cookie", &cookies).await.is(401);
    let path = format!("/me/{}/end-others", account.id);
    for (site, origin, status) in [
        (Some("same-origin"), None, 303),
        (Some("same-site"), Some(OPENID_BASE), 403),
        (Some("none"), None, 403),
        (None, Some(OPENID_BASE), 303),
        (None, Some("https://evil.example"), 403),
        (None, None, 403),
    ] {
        let mut form = posted(world.post(2, &path), &[]).header("cookie", &cookies);
        for (name, value) in [("sec-fetch-site", site), ("origin", origin)] {
            if let Some(value) = value {
                form = form.header(name, value);
            }
        }
        form.await.is(status);
    }
}

#[tokio::test]
async fn pages_about_signing_in_lead_back_to_the_own_page() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "bob", &[]).await;
    let mut bob = Visitor::sign_in(&world, &account, "bob").await;
    let (own, provider) = (format!("/me/{}", account.id), format!("/oidc/{}", account.id));
    for page in ["factors", "apps"] {
        bob.get(&format!("{provider}/{page}")).await.says(&format!("href=\"{own}\""));
    }
    let own = format!("{own}/security");
    let page = bob.get(&own).await.text;
    let link = page.split('"').find(|text| text.contains("/password?")).unwrap().replace("&amp;", "&");
    let page = bob.get(link.strip_prefix(OPENID_BASE).unwrap()).await.says("Change your password");
    let fields = hidden(&page.text);
    let mut form: Vec<(&str, &str)> =
        fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    form.extend([("login", "bob"), ("current", PASSWORD), ("new", NEW_PASSWORD)]);
    let page = bob.post(&format!("{provider}/password"), &form).await;
    assert_eq!((page.status, page.path), (200, own), "{}", page.text);
}

#[tokio::test]
async fn a_user_without_permissions_gets_nothing_by_any_address() {
    // Three that take no permission, and two that lead to a list.
    const OPEN: [&str; 5] = ["/enter", "/help", "/signed-in", "/bulk", "/bulk/run"];
    const ID: &str = "00000000-0000-0000-0000-000000000000";
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "bob", &[]).await;
    let mut bob = Visitor::sign_in(&world, &account, "bob").await;
    for route in conclave::console::routes() {
        let of_account = route.pattern.strip_prefix("/console/{account}").unwrap_or_default();
        if !route.pattern.starts_with("/console/") || (route.method == "GET" && OPEN.contains(&of_account)) {
            continue;
        }
        let path = route.pattern.replace("{account}", &account.id);
        let parts = path.split('/').map(|part| if part.starts_with('{') { ID } else { part });
        let path = parts.collect::<Vec<_>>().join("/");
        let answer = bob.browser.send(route.method, &path, &[]).await;
        // The cluster's pages ask him to sign in to the account of the operators.
        if path.starts_with("/console/cluster") && answer.status == 303 {
            let place = answer.header("location").unwrap();
            assert!(place.contains(&format!("/oidc/{}/", AccountId::DEFAULT)), "{}: {place}", route.name);
            continue;
        }
        assert!((400..500).contains(&answer.status), "{}: {}", route.name, answer.status);
    }
}

#[tokio::test]
async fn help_leads_to_the_manual() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    ada.get("").await.says(&format!("/console/{}/help", account.id));
    ada.get("/help").await.says("The Conclave manual");

    ada.get("/users").await.says("href=\"/docs/manual/administer/users\"");
    ada.get("/settings?tab=mfa").await.says("href=\"/docs/manual/administer/mfa\"");
    for (kind, topic) in
        [("saml", "identity-providers"), ("ldap", "ldap-source"), ("oidc", "identity-providers")]
    {
        let url = format!("/docs/manual/administer/{topic}");
        ada.get(&format!("/new-identity-provider?type={kind}")).await.says(&url);
        ada.post(&format!("/new-identity-provider/{kind}"), &[("name", "")]).await.answers(422, &url);
    }
}

#[tokio::test]
async fn the_page_of_factors_leads_an_administrator_back() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    let page = ada.get(&format!("/oidc/{}/factors", account.id)).await;
    page.says(&format!("/console/{}\" aria-label=\"Admin console", account.id)).says("<h1>Security</h1>");
}
