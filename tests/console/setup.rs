//! The first day: from the setup link to the console of a closed cluster. And slugs in URLs.

use futures_util::future::join_all;
use serde_json::{Value, json};
use support::browser::{Browser, hidden, posted};
use support::client::Reply;
use support::console::Visitor;
use support::harness::{OPENID_BASE, Own, PASSWORD, World, unique};

use crate::cluster::token;

const DEFAULT: &str = "000000000001";

fn operator(own: &Own) -> String {
    token(&own.data(0).with_file_name("conclave.kek"))
}

async fn offer(own: &Own) -> String {
    own.post(0, "/v1/cluster/setup").by(&operator(own)).await.is(201).text("url")
}

fn text(reply: &Reply) -> String {
    String::from_utf8(reply.body.to_vec()).unwrap()
}

/// Opens a sign-in link in a new browser, and presses its button.
async fn use_link(own: &Own, node: usize, link: &str) -> Reply {
    let path = link.strip_prefix(OPENID_BASE).unwrap();
    let fields = hidden(&text(&own.get(node, path).await.is(200)));
    let form: Vec<(&str, &str)> =
        fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    posted(own.post(node, path.split('?').next().unwrap()), &form).header("origin", OPENID_BASE).await
}

#[tokio::test]
async fn one_of_racing_setups_closes_the_cluster_and_its_link_signs_in_once() {
    let own = Own::start(2, &format!("public_url = '{OPENID_BASE}'\n")).await;
    let stranger = json!({"name": "stranger", "password": PASSWORD});
    own.post(0, "/v1/accounts/default/register").json(&stranger).await.is(201);
    let credentials = json!({"login": "stranger", "password": PASSWORD});
    let early =
        own.post(0, "/v1/accounts/default/sign-in").json(&credentials).await.is(200).text("access_token");
    let url = offer(&own).await;
    let body = |number: usize, organization: Value| {
        let (secret, name) = (url.split_once('#').unwrap().1, format!("admin-{number}"));
        json!({"secret": secret, "username": name, "password": PASSWORD, "organization": organization})
    };
    for (organization, field) in [
        (json!({"name": " "}), "organization.name"),
        (json!({"name": "Fernway", "slug": "main"}), "organization.slug"),
        (json!({"name": "Fernway", "url": "http://id.stories.test"}), "organization.url"),
    ] {
        assert_eq!(own.post(0, "/v1/setup").json(&body(0, organization)).await.is(400).text("field"), field);
    }
    let bodies: Vec<Value> =
        (0..4).map(|n| body(n, json!({"name": "Fernway", "slug": format!("org-{n}")}))).collect();
    let send =
        |n: usize| own.post(n, "/v1/setup").header("idempotency-key", &format!("key-{n}")).json(&bodies[n]);
    let replies: Vec<Reply> = join_all((0..4).map(|n| send(n).into_future())).await;
    let winners: Vec<usize> = (0..4).filter(|n| replies[*n].status == 201).collect();
    assert!(
        winners.len() == 1 && replies.iter().all(|reply| matches!(reply.status, 201 | 401)),
        "{replies:?}"
    );
    let listed =
        own.get(1, "/v1/cluster/accounts").by(&operator(&own)).await.is(200).json["items"][0].clone();
    assert_eq!((&listed["slug"], &listed["main"]), (&json!(format!("org-{}", winners[0])), &json!(true)));

    // A retry gets another text for the same session. Signing out does not revive either.
    let links = [replies[winners[0]].text("link"), send(winners[0]).await.is(201).text("link")];
    let entered = use_link(&own, 0, &links[0]).await.is(303);
    let cookie = entered.header("set-cookie").unwrap().split(';').next().unwrap();
    assert!(
        text(&own.get(1, format!("/console/{DEFAULT}")).header("cookie", cookie).await.is(200))
            .contains("Fernway")
    );
    use_link(&own, 1, &links[1]).await.is(410);
    let out = posted(own.post(0, format!("/oidc/{DEFAULT}/logout")), &[("confirmed", "yes")]);
    out.header("origin", OPENID_BASE).header("cookie", cookie).await.is(200);
    use_link(&own, 1, &links[0]).await.is(410);

    own.get(1, "/v1/accounts/default/users/me").by(&early).await.is(401);
    let root = json!({"email": "eve@stories.test", "password": PASSWORD});
    let keystone = json!({"username": "eve", "email": "eve@stories.test", "password": "Tr0ub4dor&3-horse"});
    for node in 0..2 {
        own.post(node, "/v1/accounts").json(&root).await.says(403, "switched_off");
        own.post(node, "/iam/v1/SignUpAsRootUser").json(&root).await.is(403);
        own.post(node, "/v1/accounts/default/register").json(&root).await.says(403, "registration_closed");
        own.post(node, "/api/v1/users/register").json(&keystone).await.is(403);
        own.post(node, "/api/role/admin").by("2c9a3f8e-6d0b-4f5e-9a51-0d7c6f1f8b11").await.is(403);
        let shown = own.get(node, "/v1/cluster/sign-up").by(&operator(&own)).await.is(200);
        assert_eq!(shown.json, json!({"accounts": false, "key_accounts": false}));
    }
    let open = json!({"accounts": true, "key_accounts": false});
    own.put(0, "/v1/cluster/sign-up").by(&operator(&own)).json(&open).await.is(200);
    own.post(1, "/v1/accounts").json(&root).await.is(201);
}

#[tokio::test]
async fn the_page_needs_no_script_and_ends_in_the_console() {
    let own = Own::start(1, &format!("public_url = '{OPENID_BASE}'\n")).await;
    let mut visitor = Visitor { browser: Browser::new(&own), account: DEFAULT.to_owned() };
    visitor.send("GET", "/", &[]).await.answers(404, "conclave setup");
    let once =
        visitor.send("GET", "/setup", &[]).await.says(&format!("value=\"{OPENID_BASE}\"")).field("once");
    let link = format!(" {}\n", offer(&own).await);
    let valid = [
        ("once", once.as_str()),
        ("token", link.as_str()),
        ("organization", "Fern <way>"),
        ("url", "https://ID.stories.test/"),
        ("name", "maya"),
        ("email", "maya@stories.test"),
        ("password", PASSWORD),
    ];
    for (field, wrong, error) in [
        ("token", "expired", "token-error"),
        ("url", "id.stories.test", "url-error"),
        ("name", "me", "name-error"),
        ("email", "maya", "email-error"),
        ("password", "12345678", "class=\"error\" id=\"password-note\""),
    ] {
        let form = valid.map(|(name, value)| (name, if name == field { wrong } else { value }));
        let page = visitor
            .send("POST", "/setup", &form)
            .await
            .answers(422, error)
            .answers(422, "Fern &#60;way&#62;");
        assert!(!page.text.contains(PASSWORD), "{}", page.text);
    }
    for _double_click in 0..2 {
        let page = visitor.send("POST", "/setup", &valid).await.says("Fern &#60;way&#62;");
        assert!(
            page.path == format!("/console/{DEFAULT}") && !page.text.contains("self-registration is open"),
            "{}",
            page.text
        );
    }
    visitor.send("POST", "/setup", &valid[1..]).await.answers(410, "already set up");

    let mut colleague = Visitor { browser: Browser::new(&own), account: DEFAULT.to_owned() };
    assert!(colleague.send("GET", "/", &[]).await.path.starts_with(&format!("/oidc/{DEFAULT}/sign-in")));
    colleague.send("GET", "/?another=true", &[]).await.says("root users only");
}

#[tokio::test]
async fn at_another_url_the_page_ends_with_the_link() {
    let own = Own::start(1, "").await;
    let link = offer(&own).await;
    let form = [
        ("token", link.as_str()),
        ("organization", "Fernway"),
        ("url", OPENID_BASE),
        ("name", "maya"),
        ("password", PASSWORD),
    ];
    let reply = posted(own.post(0, "/setup"), &form).header("origin", "http://localhost:8080").await.is(200);
    assert_eq!(reply.header("set-cookie"), None);
    let page = text(&reply);
    use_link(&own, 0, page.split('"').find(|part| part.contains("/enter?link=")).unwrap()).await.is(303);
}

#[tokio::test]
async fn a_slug_works_in_the_api_and_pages_redirect_it_to_the_id() {
    let world = World::new();
    let (account, other, operator) = (world.account().await, world.account().await, token(World::key_file()));
    let mut visitor = Visitor::sign_in(&world, &account, &account.email).await;
    let (old, new) = (format!("old-{}", unique()), format!("new-{}", unique()));
    let set = |id: &str, slug: &str| {
        world.ask(0, "PATCH", format!("/v1/cluster/accounts/{id}")).by(&operator).json(&json!({"slug": slug}))
    };
    world.get(1, format!("/v1/accounts/{old}")).by(&account.token).await.is(404);
    set(&account.id, &old).await.is(200);
    set(&old, &new).await.is(200);
    set(&other.id, &old).await.says(409, "slug_taken");
    assert_eq!(set(&other.id, "Upper").await.is(400).text("field"), "slug");
    for (node, slug) in [(1, &old), (2, &new)] {
        let shown = world.get(node, format!("/v1/accounts/{slug}")).by(&account.token).await.is(200);
        assert_eq!((&shown.text("id"), &shown.text("slug")), (&account.id, &new));
        world.get(node, format!("/v1/accounts/{slug}")).by(&other.token).await.is(404);
        for path in ["/console/{}/users?q=a%20b", "/me/{}", "/oidc/{}/.well-known/openid-configuration"] {
            let moved = world.get(node, path.replace("{}", slug)).await.is(307);
            assert_eq!(moved.header("location"), Some(path.replace("{}", &account.id).as_str()));
        }
    }
    for typed in ["/console".to_owned(), "/console/".to_owned(), format!("/console/{}", new.to_uppercase())] {
        assert_eq!(visitor.send("GET", &typed, &[]).await.path, format!("/console/{}", account.id));
    }
    let page = visitor.send("GET", &format!("/?account={}", new.to_uppercase()), &[]).await;
    assert!(page.status == 200 && page.path.contains(&account.id), "{}", page.path);
}
