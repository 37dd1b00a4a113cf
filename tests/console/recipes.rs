//! Applications that are created from recipes. `tests/run recipes` runs the products themselves.

use conclave::api::recipes::{BaseUrl, Category, Recipe, SECRET_PLACEHOLDER};
use serde_json::{Value, json};
use support::console::{Page, Visitor};
use support::form::unescape;
use support::harness::World;

const URL: &str = "https://product.stories.test/base";

/// The code in the element with this ID.
pub(super) fn code(page: &Page, id: &str) -> Option<String> {
    let (_, rest) = page.text.split_once(&format!("<code id=\"{id}\">"))?;
    rest.split('<').next().map(unescape)
}

fn configuration(page: &Page) -> String {
    (1..).map_while(|step| code(page, &format!("step-{step}"))).collect::<Vec<_>>().join("\n")
}

/// Whether `stored` has all that is in `sent`. It may add defaults, and sort lists.
fn includes(stored: &Value, sent: &Value) -> bool {
    match (stored, sent) {
        (_, Value::Object(members)) => members.iter().all(|(name, value)| includes(&stored[name], value)),
        (Value::Array(all), Value::Array(items)) => {
            all.len() == items.len() && items.iter().all(|item| all.iter().any(|one| includes(one, item)))
        }
        _ => stored == sent,
    }
}

#[tokio::test]
async fn every_recipe_creates_its_client_and_shows_the_secret_once() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let offered = ada.get("/new-application").await.text;
    assert!(Recipe::all().len() >= 22);
    for recipe in Recipe::all().iter().filter(|recipe| !recipe.is_saml()) {
        let name = recipe.name;
        assert!(offered.contains(&format!("?type={name}\"")), "{name}");
        let form = ada.get(&format!("/new-application?type={name}")).await.form(name);
        let created = form.with(&[("home_page", &format!("{URL}/")), ("id", name)]).submit(&mut ada).await;
        let created = created.says("Application created").says(if recipe.tested.is_some() {
            "Tested"
        } else {
            "Untested"
        });

        let stored = account.ask(&world, 1, "GET", &format!("/clients/{name}")).await.is(200).json;
        let sent = Value::Object(recipe.client(&BaseUrl::parse(URL).unwrap()));
        assert!(includes(&stored, &sent), "{stored} lacks {sent}");

        let (shown, secret) = (configuration(&created), code(&created, "client-secret"));
        assert!(shown.contains(&format!("/oidc/{}", account.id)), "{shown}");
        // Java's annotations begin with only one capital letter.
        let is_placeholder = |part: &str| part.bytes().take(2).all(|byte| byte.is_ascii_uppercase());
        assert!(!shown.split('@').skip(1).any(is_placeholder), "{shown}");
        assert_eq!(
            secret.as_ref().is_some_and(|secret| shown.contains(secret)),
            stored["type"] == "confidential"
        );
        let later = ada.get(&format!("/applications/{name}?tab=setup")).await;
        let expected =
            secret.map_or_else(|| shown.clone(), |secret| shown.replace(&secret, SECRET_PLACEHOLDER));
        assert_eq!(configuration(&later), expected);
    }
}

#[tokio::test]
async fn every_saml_recipe_creates_its_client_and_shows_its_own_entity_id() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let offered = ada.get("/new-application").await.text;
    assert_eq!(Category::Saml.recipes().len(), 6);
    for recipe in Category::Saml.recipes() {
        let name = recipe.name;
        assert!(offered.contains(&format!("?type={name}\"")), "{name}");
        let mut typed = vec![("id", name)];
        typed.extend(recipe.example_url.is_some().then_some(("home_page", URL)));
        let form = ada.get(&format!("/new-application?type={name}")).await.form(name);
        let page = form.with(&typed).submit(&mut ada).await.says("Follow these steps").says("Untested");

        let stored = account.ask(&world, 1, "GET", &format!("/clients/{name}")).await.is(200).json;
        let mut sent = Value::Object(recipe.client(&BaseUrl::parse(URL).unwrap()));
        sent["access"]["users"] = json!([account.root]);
        assert!(includes(&stored, &sent), "{stored} lacks {sent}");

        let (steps, _) = page.text.split_once("Identity provider details").unwrap();
        assert!(steps.contains(&format!("/saml/{}/idp/{name}", account.id)), "{steps}");
        assert!(
            !["@URL@", "@ISSUER@", "CERTIFICATE@", "YOUR_", "example URL"]
                .iter()
                .any(|text| steps.contains(text)),
            "{steps}"
        );
        let certificate = code(&page, "idp-certificate").unwrap();
        assert_eq!(steps.contains(certificate.trim()), ["atlassian", "gitlab-saml", "slack"].contains(&name));
    }
}

#[tokio::test]
async fn an_untested_recipe_says_with_what_it_was_compared() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    let found = ada.get("/new-application?q=harb").await.says("?type=harbor");
    assert!(!found.text.contains("?type=grafana"));
    ada.get("/new-application?type=harbor").await.says("not run, only compared with the source of Harbor");
}

#[tokio::test]
async fn harbor_may_return_to_its_sign_in_page_and_nextcloud_keeps_its_administrators() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    let form = ada.get("/new-application?type=harbor").await.form("harbor");
    form.with(&[("id", "harbor"), ("home_page", URL)]).submit(&mut ada).await.says("Application created");
    let stored = account.ask(&world, 1, "GET", "/clients/harbor").await.is(200).json;
    assert_eq!(stored["logout_uris"], json!([format!("{URL}/account/sign-in")]));

    let form = ada.get("/new-application?type=nextcloud").await.form("nextcloud");
    let created = form.with(&[("id", "nextcloud"), ("home_page", URL)]).submit(&mut ada).await;
    assert!(configuration(&created).contains("--group-whitelist-regex='/^(?!admin$)/'"));
}

#[tokio::test]
async fn text_from_users_cannot_break_out_of_a_configuration() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let form = ada.get("/new-application?type=vault").await.form("vault").with(&[("id", "vault")]);
    let unsafe_url = "https://vault.stories.test/';$(id)'";
    let form = form.with(&[("home_page", unsafe_url)]);
    form.submit(&mut ada).await.answers(422, "Enter a URL such as");
    let form = form.with(&[("home_page", "http://vault.stories.test")]);
    form.submit(&mut ada).await.answers(422, "id=\"home_page-error\"");
    account.ask(&world, 1, "GET", "/clients/vault").await.is(404);

    let form = form.with(&[("home_page", URL), ("name", "'$(id)")]);
    assert!(!configuration(&form.submit(&mut ada).await.says("Application created")).contains("$(id)"));
    let again = [("home_page", URL), ("name", "Vault"), ("id", "vault")];
    ada.post("/new-application/vault", &again).await.answers(422, "Another application has this client ID");

    // The API accepts more in a home page than the form of a recipe does.
    account.send(&world, 1, "PATCH", "/clients/vault", json!({"home_page": unsafe_url})).await.is(200);
    let later = ada.get("/applications/vault?tab=setup").await.says("These steps use an example URL");
    assert!(configuration(&later).contains("'https://vault.example.com:8200/ui/"));

    account.send(&world, 1, "PATCH", "/clients/vault", json!({"recipe": "of-a-later-release"})).await.is(200);
    assert!(
        !ada.get("/applications/vault?tab=setup").await.says("Main settings").text.contains("tab=setup\"")
    );
}

#[tokio::test]
async fn logout_tokens_are_sent_without_tls_only_if_http_is_allowed() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    for (id, url, allow_http) in
        [("local", "http://localhost:8008", ""), ("private", "http://matrix.stories.test", "true")]
    {
        let form = ada.get("/new-application?type=synapse").await.form("synapse");
        let form = form.with(&[("id", id), ("home_page", url), ("allow_http", allow_http)]);
        form.submit(&mut ada).await.says("Application created");
        let stored = account.ask(&world, 1, "GET", &format!("/clients/{id}")).await.is(200).json;
        assert_eq!(stored["backchannel_logout_uri"].is_string(), id == "private", "{stored}");
    }
}
