//! An application is registered, signs somebody in, is changed, shut and deleted.

use conclave::http::query::encode;

use super::{Page, Visitor};
use crate::client::Client;
use crate::harness::{Account, World};
use crate::openid::posted;

const CALLBACK: &str = "https://orders.stories.test/callback";
/// Of RFC 7636, appendix B.
const VERIFIER: &str = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
const CHALLENGE: &str = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";

/// What stands beside that name, to be copied.
fn copied(page: &Page, name: &str) -> String {
    let rest = page.text.split(&format!("<td class=\"name\">{name}</td>")).nth(1).unwrap();
    let value = rest.split("<code id=\"").nth(1).unwrap().split('>').nth(1).unwrap();
    value.split('<').next().unwrap().to_owned()
}

/// Whether the application is known by that secret.
async fn is_known(client: &Client, account: &Account, id: &str, secret: &str) -> bool {
    let form = [("client_id", id), ("client_secret", secret), ("token", "none")];
    let asked = posted(client.post(1, format!("/oidc/{}/introspect", account.id)), &form).await;
    assert!([200, 401].contains(&asked.status), "{asked:?}");
    asked.status == 200
}

#[tokio::test]
async fn a_developer_copies_four_settings_and_users_sign_in() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    ada.get("/applications").await.says("Register the first one");
    let wrong = ada.post("/new-application", &[("name", "Orders"), ("redirect_uris", "orders")]).await;
    wrong.answers(422, "a redirect URI must be absolute").answers(422, "value=\"Orders\"");
    ada.post("/new-application", &[("name", "Orders")]).await.answers(422, "wants its users back");
    // Sent twice it makes one, and shows the same secret.
    let form = [("once", "a-form"), ("name", "Orders <b>"), ("public", "false"), ("redirect_uris", CALLBACK)];
    let page = ada.post("/new-application", &form).await.says("is registered").says("not shown again");
    let [issuer, id, secret, place] =
        ["Issuer", "Client ID", "Client secret", "Redirect URI"].map(|name| copied(&page, name));
    assert!(issuer.ends_with(&format!("/oidc/{}", account.id)) && place == CALLBACK, "{issuer} {place}");
    let again = ada.post("/new-application", &form).await;
    assert_eq!((copied(&again, "Client ID"), copied(&again, "Client secret")), (id.clone(), secret.clone()));
    ada.get("/applications").await.says("<bdi>Orders &#60;b&#62;</bdi>").says("orders.stories.test");
    assert!(is_known(&world, &account, &id, &secret).await);

    let request = encode(&[
        ("client_id", &id),
        ("redirect_uri", CALLBACK),
        ("response_type", "code"),
        ("scope", "openid"),
        ("code_challenge", CHALLENGE),
        ("code_challenge_method", "S256"),
    ]);
    let path = format!("/oidc/{}/authorize?{request}", account.id);
    let back = ada.browser.send("GET", &path, &[]).await;
    let code = back.header("location").and_then(|to| to.split("code=").nth(1)).unwrap();
    let form = [
        ("grant_type", "authorization_code"),
        ("code", code.split('&').next().unwrap()),
        ("redirect_uri", CALLBACK),
        ("code_verifier", VERIFIER),
        ("client_id", &id),
        ("client_secret", &secret),
    ];
    posted(world.post(2, format!("/oidc/{}/token", account.id)), &form).await.is(200);
    let here = format!("/applications/{id}");
    let page = ada.get(&here).await.says("Who uses it").says("<bdi>Ada</bdi>");
    assert!(!page.text.contains(&secret), "secrets are shown once");
    ada.get("/consents").await.says("<bdi>Ada</bdi>").says(&here);
    let consent = format!("{} {id}", account.root);
    let page = ada.post(&format!("{here}/withdraw"), &[("consent", &consent)]).await;
    page.says("signed out of the application").says("Nobody yet");
}

#[tokio::test]
async fn an_application_is_changed_shut_and_deleted() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let mut eve = Visitor::sign_in(&world, &account, &account.email).await;
    let form = [("name", "Orders"), ("redirect_uris", CALLBACK)];
    let page = ada.post("/new-application", &form).await.says("is registered");
    let (id, first) = (copied(&page, "Client ID"), copied(&page, "Client secret"));
    let here = format!("/applications/{id}");
    let at = |verb: &str| format!("{here}/{verb}");

    let seen = ada.get(&at("edit")).await.says(CALLBACK).field("revision");
    let named = |name, revision| [("name", name), ("redirect_uris", CALLBACK), ("revision", revision)];
    eve.post(&at("edit"), &named("Shop", &seen)).await.says("The application is saved");
    let both = ada.post(&at("edit"), &named("Till", &seen)).await.answers(412, "Save mine");
    let both = both.answers(412, "<bdi>Shop</bdi>").answers(412, "<bdi>Till</bdi>");
    let saved = ada.post(&at("edit"), &named("Till", &both.field("revision"))).await.says("<bdi>Till</bdi>");
    let restored = ada.post(&at("restore"), &[("revision", &saved.field("revision"))]).await;
    restored.says("as it was before").says("<bdi>Shop</bdi>");

    let page = ada.post(&at("add-secret"), &[("label", "second"), ("days", "30")]).await;
    let second = copied(&page.says("New secret of"), "Client secret");
    let page = ada.get(&here).await.says("<bdi>second</bdi>");
    // The first one has none.
    let row = page.text.split("No label").nth(1).unwrap();
    let revoke = at(row.split(&at("")).nth(1).unwrap().split('"').next().unwrap());
    ada.get(&revoke).await.says("Revoke the secret?");
    ada.post(&revoke, &[]).await.says("The secret is revoked");
    assert!(!is_known(&world, &account, &id, &first).await && is_known(&world, &account, &id, &second).await);

    let undo = ada.post(&at("disable"), &[]).await.says("is disabled").says("Undo").field("revision");
    assert!(!is_known(&world, &account, &id, &second).await);
    ada.post(&at("enable"), &[("revision", &undo)]).await.says("is enabled");
    assert!(is_known(&world, &account, &id, &second).await);
    ada.get(&at("delete")).await.says("Delete the application").says(&format!("/clients/{id} -H"));
    ada.post(&at("delete"), &[]).await.says("was deleted").says("Register the first one");
    ada.get(&at("edit")).await.answers(404, "There is no such application");
}

#[tokio::test]
async fn applications_are_for_those_who_may_see_them() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "ben", &[]).await;
    let mut ben = Visitor::sign_in(&world, &account, "ben").await;
    assert!(!ben.get("/me").await.text.contains("/applications\""));
    for path in ["/applications", "/consents"] {
        ben.get(path).await.answers(403, "iam:clients:read");
    }
    let form = [("name", "Mine"), ("redirect_uris", CALLBACK), ("consent", "a b")];
    for path in ["/new-application", "/consents/withdraw"] {
        ben.post(path, &form).await.answers(403, "iam:clients:write");
    }
}

#[tokio::test]
async fn a_new_application_gets_group_names_and_no_patterns() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    ada.get("/new-application").await.says("value=\"Groups\" checked");
    let pattern = [("name", "Orders"), ("redirect_uris", "https://orders.stories.test/*")];
    ada.post("/new-application", &pattern)
        .await
        .answers(422, "list each URI")
        .answers(422, "test/*</textarea>");
    let form = [("name", "Orders"), ("redirect_uris", CALLBACK)];
    let id = copied(&ada.post("/new-application", &form).await, "Client ID");
    let here = format!("/applications/{id}");
    ada.get(&here).await.says("has group names");
    let revision = ada.get(&format!("{here}/edit")).await.field("revision");
    let change = [form[0], form[1], ("groups_claim", "Roles"), ("revision", &revision)];
    let saved = ada.post(&format!("{here}/edit"), &change).await.says("has role names");
    ada.post(&format!("{here}/restore"), &[("revision", &saved.field("revision"))])
        .await
        .says("has group names");
}
