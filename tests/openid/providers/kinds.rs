//! The peculiarities of each kind of provider.

use std::time::Duration;

use serde_json::json;
use support::browser::{hidden, posted};
use support::harness::{Account, Own, PASSWORD};

use super::mock::{Return, parameters};
use super::{CONFIRM, REFUSED, Stage, click, come_back, person, says, set_base, with};

const TENANTS: [&str; 3] = [
    "11111111-1111-4111-8111-111111111111",
    "22222222-2222-4222-8222-222222222222",
    "33333333-3333-4333-8333-333333333333",
];

#[tokio::test]
async fn oidc_google_and_github_each_name_the_user_in_their_own_way() {
    let stage = Stage::new(1).await;
    let staff = stage.api("POST", "/groups", json!({"name": "Staff"})).await.is(201).text("id");
    stage
        .provider("oidc", json!({"create": true, "groups": {"claim": "groups", "map": {"staff": staff}}}))
        .await;
    stage.provider("google", json!({"create": true, "domains": ["acme.test"]})).await;
    stage.provider("github", json!({"create": true})).await;
    assert!(stage.mock.state().seen.is_empty(), "creating a provider sends no request");
    for kind in ["oidc", "google", "github"] {
        let tested = stage.api("POST", &format!("/identity-providers/{kind}/test"), json!({})).await.is(200);
        assert_eq!(tested.json["ok"], true, "{tested:?}");
    }

    // The token is thin, and userinfo has the rest.
    let userinfo =
        with(person("ann"), json!({"email_verified": "true", "name": "Ann Marie Berg", "groups": "staff"}));
    let token = stage.sign_in("oidc", json!({"sub": "sub-ann", "userinfo": userinfo})).await;
    assert_eq!((&token["acr"], &token["amr"]), (&json!("aal1"), &json!(["fed"])));
    assert_eq!((&token["email"], &token["email_verified"]), (&json!("ann@acme.test"), &json!(true)));
    let ann = stage.get(&format!("/users/{}", token["sub"].as_str().unwrap())).await;
    assert_eq!((ann.text("first_name"), ann.text("last_name")), ("Ann".into(), "Marie Berg".into()));
    let members = format!("/groups/{staff}/members");
    assert_eq!(stage.get(&members).await.items().len(), 1);
    // A new key is fetched, a changed address moves nothing, and an absent claim ends the membership.
    stage.mock.rotate_key();
    let again = stage.sign_in("oidc", with(person("ann"), json!({"email": "new@acme.test"}))).await;
    assert_eq!((&again["sub"], &again["email"]), (&token["sub"], &token["email"]));
    assert_eq!(stage.get(&members).await.items().len(), 0);
    let count = |end: &str| stage.mock.state().seen.iter().filter(|path| path.starts_with(end)).count();
    assert_eq!((count("/oidc/.well-known"), count("/oidc/keys")), (1, 2));

    // A private Google account may have a company's address, but has no `hd`.
    let mut browser = stage.browser();
    let page = says(stage.visit(&mut browser, "google", person("ben")).await, REFUSED);
    assert!(stage.last_failure("google").await.contains("domain"));
    let url = click(&mut browser, &page, "google").await.unwrap_err();
    assert_eq!(parameters(&url)["prompt"], "select_account", "or Google would return the same account");
    stage.sign_in("google", with(person("ben"), json!({"hd": "acme.test"}))).await;

    let github = |id: u64, login: &str, email: &str| {
        json!({
            "user": {"id": id, "login": login, "name": null, "email": "public@acme.test"},
            "emails": [{"email": "old@acme.test", "primary": false, "verified": true}, {"email": email, "primary": true, "verified": true}],
        })
    };
    let first = stage.sign_in("github", github(7, "cleo", "cleo@acme.test")).await;
    assert_eq!(first["email"], "cleo@acme.test");
    assert_eq!(stage.subjects(first["sub"].as_str().unwrap()).await, ["7"]);
    assert_eq!(stage.sign_in("github", github(7, "renamed", "cleo@acme.test")).await["sub"], first["sub"]);
    assert_ne!(stage.sign_in("github", github(8, "cleo", "dan@acme.test")).await["sub"], first["sub"]);
    stage.api("PATCH", "/identity-providers/github", json!({"client_secret": "wrong"})).await.is(200);
    says(
        stage.visit(&mut stage.browser(), "github", github(7, "cleo", "cleo@acme.test")).await,
        super::FAILED,
    );
    assert!(stage.last_failure("github").await.contains("incorrect_client_credentials"));
}

#[tokio::test]
async fn entra_admits_its_tenants_and_trusts_no_email_claim_alone() {
    let stage = Stage::new(1).await;
    let mara = stage.user("mara").await;
    let staff = stage.api("POST", "/groups", json!({"name": "Staff"})).await.is(201).text("id");
    let groups = json!({"claim": "groups", "map": {"g1": staff}});
    stage
        .provider(
            "entra",
            json!({"tenants": TENANTS[..2], "create": true, "link": "verified-email", "groups": groups}),
        )
        .await;
    let of = |tenant: usize, email: &str| json!({"sub": "pairwise", "tid": TENANTS[tenant], "oid": "o1", "email": email});

    let one = stage.sign_in("entra", of(0, "one@acme.test")).await;
    let other = stage.sign_in("entra", of(1, "other@acme.test")).await;
    assert_ne!(one["sub"], other["sub"]);
    assert_eq!(stage.subjects(one["sub"].as_str().unwrap()).await, [format!("{}/o1", TENANTS[0])]);
    says(stage.visit(&mut stage.browser(), "entra", of(2, "third@acme.test")).await, REFUSED);

    stage.sign_in("entra", with(of(0, "one@acme.test"), json!({"_claim_names": {"groups": "src1"}}))).await;
    assert!(stage.last_failure("entra").await.contains("too many groups"));

    // "nOAuth": any tenant can give a user any address.
    let claimed = with(of(1, "mara@acme.test"), json!({"oid": "o2", "email_verified": true}));
    says(stage.visit(&mut stage.browser(), "entra", claimed.clone()).await, CONFIRM);
    stage.api("PATCH", "/identity-providers/entra", json!({"domains": ["acme.test"]})).await.is(200);
    says(stage.visit(&mut stage.browser(), "entra", claimed).await, REFUSED);
    assert!(stage.subjects(&mara).await.is_empty());
    let verified = with(of(0, "mara@acme.test"), json!({"oid": "o3", "xms_edov": true}));
    assert_eq!(stage.sign_in("entra", verified).await["sub"], mara);
}

#[tokio::test]
async fn apple_posts_the_name_once_and_still_works_after_200_days() {
    let stage = Stage::new(1).await;
    stage.provider("apple", json!({"create": true})).await;
    let (mut browser, claims) = (stage.browser(), with(person("ann"), json!({"email_verified": "true"})));
    let mut back = stage.mock.authorize(&stage.leave(&mut browser, "apple", &[]).await, claims.clone());
    let user = json!({"name": {"firstName": "Ann", "lastName": "Berg"}, "email": "unsigned@acme.test"});
    back.fields.insert("user".into(), user.to_string());
    let first = stage.id_token(come_back(&mut browser, &back).await).await;
    assert_eq!(first["email"], "ann@acme.test");

    stage.clock.pass(Duration::from_hours(200 * 24));
    let url = stage.leave(&mut browser, "apple", &[("scope", "openid profile")]).await;
    let later = stage.id_token(come_back(&mut browser, &stage.mock.authorize(&url, claims)).await).await;
    assert_eq!((&later["sub"], &later["family_name"]), (&first["sub"], &json!("Berg")));
}

#[tokio::test]
async fn another_conclave_is_a_provider() {
    let (stage, upstream) = (Stage::new(1).await, Own::start(1, "").await);
    let base = format!("http://{}", upstream.nodes[0].http_address());
    set_base(&upstream.nodes[0], &base).await;
    let company = Account::open(&upstream).await;
    let uri = format!("{}{}", support::harness::OPENID_BASE, stage.at("providers/oidc/callback"));
    let made = company
        .send(&upstream, 0, "POST", "/clients", json!({"name": "Downstream", "redirect_uris": [uri]}))
        .await
        .is(201);
    let settings = json!({"issuer": made.text("issuer"), "client_id": made.text("id"), "client_secret": made.text("client_secret")});
    stage.provider("oidc", with(settings, json!({"create": true}))).await;

    let mut browser = stage.browser();
    let url = stage.leave(&mut browser, "oidc", &[("prompt", "login")]).await;
    let form = upstream.get(0, url.strip_prefix(&base).unwrap()).await.is(303);
    let page = upstream.get(0, form.header("location").unwrap().strip_prefix(&base).unwrap()).await.is(200);
    let fields = hidden(&super::text(&page));
    let typed = super::filled(&fields, &[("login", &company.email), ("password", PASSWORD)]);
    let signed_in = posted(upstream.post(0, format!("/oidc/{}/sign-in", company.id)), &typed).await.is(303);
    let back = Return { method: "GET", url: uri, fields: parameters(signed_in.header("location").unwrap()) };
    let token = stage.id_token(come_back(&mut browser, &back).await).await;
    assert_eq!(token["email"], company.email);
    assert_eq!(stage.subjects(token["sub"].as_str().unwrap()).await, [company.root]);
}
