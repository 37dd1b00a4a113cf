//! The first administrator comes by a link that works once.

use conclave::auth::kek::Kek;
use futures_util::future::join_all;
use serde_json::{Value, json};
use support::harness::{Own, PASSWORD, eventually};

use super::Crew;

fn offer(crew: &Crew, machine: usize) -> (String, String) {
    let offer: Value = serde_json::from_str(&crew.must(machine, &["setup", "--json"])).unwrap();
    let (base, secret) = offer["url"].as_str().unwrap().split_once("/setup#").unwrap();
    (base.to_owned(), secret.to_owned())
}

#[tokio::test]
async fn a_setup_link_works_once_on_any_node_whoever_races() {
    let crew = Crew::grown(2, "").await;
    let client = crew.client();
    let (base, void) = offer(&crew, 0);
    assert_eq!(base, format!("http://{}", crew.machines[0].http));
    let (_, secret) = offer(&crew, 1);
    // A retry on another node gives the same link.
    let again = async |node: usize| {
        let key = Kek::read_file(&crew.settings(node).with_file_name("own.kek")).unwrap().operator_token();
        let asked = client.post(node, "/v1/cluster/setup").by(key.expose()).header("idempotency-key", "lost");
        asked.await.is(201).text("url").split_once('#').unwrap().1.to_owned()
    };
    let secrets = [again(0).await, again(1).await];
    assert_eq!(secrets[0], secrets[1]);
    assert_ne!(secrets[0], secret);
    let [secret, _] = secrets;
    let body = |secret: &str, name: &str| json!({"secret": secret, "username": name, "password": PASSWORD});
    for wrong in [void.as_str(), "", "rubbish", &secret[1..]] {
        client.post(1, "/v1/setup").json(&body(wrong, "eve")).await.is(401);
    }
    let weak = json!({"secret": secret, "username": "ada", "password": "12345678"});
    client.post(0, "/v1/setup").json(&weak).await.is(400);
    client.post(0, "/v1/setup").json(&json!({"secret": secret})).await.is(400);

    let form = String::from_utf8_lossy(&client.get(1, "/setup").await.is(200).body).into_owned();

    // Six at once, at both nodes: one gets in.
    let bodies: Vec<Value> = (0..6).map(|number| body(&secret, &format!("admin-{number}"))).collect();
    let asked =
        bodies.iter().enumerate().map(|(node, body)| client.post(node, "/v1/setup").json(body).send());
    let replies: Vec<_> = join_all(asked).await.into_iter().map(Result::unwrap).collect();
    let made: Vec<_> = replies.iter().filter(|reply| reply.status == 201).collect();
    assert_eq!(made.len(), 1, "{replies:?}");
    assert!(replies.iter().all(|reply| matches!(reply.status, 201 | 401)), "{replies:?}");
    let name = made[0].text("username");
    let credentials = json!({"grant_type": "password", "username": name, "password": PASSWORD});
    let signed = client.post(1, "/api/v1/auth/token").json(&credentials).await.is(200);
    client.get(0, "/api/v1/admin/users").by(&signed.text("access_token")).await.is(200);
    // Without an organization, nothing is closed.
    assert!(made[0].json.get("link").is_none());
    assert!(!crew.must(0, &["sign-up", "show"]).contains("closed"));
    client.post(0, "/v1/setup").json(&body(&secret, "late")).await.is(401);
    for machine in 0..2 {
        crew.refuses(machine, &["setup"], 1, "conclave admin create");
        let log = crew.log(machine);
        assert!(
            !log.contains(&secret) && !log.contains(&void) && !log.contains(PASSWORD),
            "a secret is logged"
        );
    }

    // The page that the link opens.
    let page = client.get(1, "/setup").await.is(200);
    assert_eq!(page.header("content-type"), Some("text/html; charset=utf-8"));
    let policy = page.header("content-security-policy").unwrap();
    for rule in ["script-src 'self'", "frame-ancestors 'none'"] {
        assert!(policy.contains(rule), "{policy}");
    }
    let html = String::from_utf8_lossy(&page.body).into_owned();
    assert!(html.contains("already set up"), "{html}");
    for (file, kind) in
        [("/setup/page.js", "text/javascript; charset=utf-8"), ("/setup/page.css", "text/css; charset=utf-8")]
    {
        assert!(form.contains(file), "{form}");
        let reply = client.get(0, file).await.is(200);
        assert_eq!(reply.header("content-type"), Some(kind));
        let text = String::from_utf8_lossy(&reply.body).into_owned();
        assert!(!text.contains("innerHTML") && !form.contains("<style") && !form.contains("onclick"));
    }
}

#[tokio::test]
async fn commands_set_a_cluster_up_and_manage_its_accounts() {
    let crew = Crew::grown(1, "").await;
    let client = crew.client();
    eventually("a warning", async || crew.log(0).contains("conclave sign-up close").then_some(())).await;
    let set_up = ["setup", "--organization", "Fernway", "--username", "maya", "--slug", "fernway", "--json"];
    crew.refuses(0, &set_up[..3], 2, "--username");
    crew.refuses(0, &[&set_up[..], &["--url", "id.example.com"]].concat(), 1, "https://");
    let done: Value = serde_json::from_str(&crew.must(0, &set_up)).unwrap();
    assert!(
        done["link"].as_str().unwrap().starts_with(&format!("http://{}/console/", crew.machines[0].http))
    );
    let credentials = json!({"login": "maya", "password": done["password"]});
    client.post(0, "/v1/accounts/fernway/sign-in").json(&credentials).await.is(200);
    assert!(!crew.must(0, &["sign-up", "show"]).contains("open"));

    let created = crew.must(0, &["account", "create", "--email", "it@cargo.test", "--slug", "cargo"]);
    let password = created.lines().find_map(|line| line.strip_prefix("password: ")).unwrap();
    crew.refuses(0, &["account", "set", "cargo"], 2, "--slug");
    crew.refuses(0, &["account", "set", "cargo", "--slug", "fernway"], 1, "slug_taken");
    crew.must(0, &["account", "set", "cargo", "--main"]);
    let credentials = json!({"login": "it@cargo.test", "password": password});
    client.post(0, "/v1/accounts/main/sign-in").json(&credentials).await.is(200);
    let listed = crew.must(0, &["account", "list"]);
    assert!(listed.lines().count() == 3 && listed.contains("Fernway"), "{listed}");
    for (verb, status) in [("open", 201), ("close", 403)] {
        crew.must(0, &["sign-up", verb]);
        let root = json!({"email": format!("{verb}@stories.test"), "password": PASSWORD});
        client.post(0, "/v1/accounts").json(&root).await.is(status);
    }
}

#[tokio::test]
async fn the_settings_of_three_nodes_set_the_cluster_up_once() {
    let settings = format!(
        "public_url = 'https://id.stories.test'\nbootstrap_organization = 'Fernway'\n\
         bootstrap_admin_username = 'maya'\nbootstrap_admin_password = '{PASSWORD}'\n"
    );
    let own = Own::start(3, &settings).await;
    let credentials = json!({"login": "maya", "password": PASSWORD});
    eventually("the setup", async || {
        let signed = own.post(1, "/v1/accounts/main/sign-in").json(&credentials).await;
        (signed.status == 200).then_some(())
    })
    .await;
    let discovery = own.get(2, "/.well-known/openid-configuration").await.is(200);
    assert_eq!(discovery.text("issuer"), "https://id.stories.test");
    own.post(0, "/v1/accounts")
        .json(&json!({"email": "eve@stories.test", "password": PASSWORD}))
        .await
        .is(403);
}
