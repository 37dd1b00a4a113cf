//! What each person sees and changes of their own.

use serde_json::json;
use support::console::Visitor;
use support::harness::{PASSWORD, World};

use crate::user::undo;

/// The value of a hidden field in the item of a list that says that.
fn in_row(page: &str, says: &str, field: &str) -> String {
    let field = format!("name=\"{field}\" value=\"");
    let mut rows = page.split("<li").filter(|row| row.contains(says) && row.contains(&field));
    let row = rows.next().unwrap_or_else(|| panic!("no row with {says:?}: {page}"));
    row.split(&field).nth(1).unwrap().split('"').next().unwrap().to_owned()
}

#[tokio::test]
async fn a_session_that_is_ended_on_one_node_is_over_on_all() {
    const SIGNED_OUT: &str = "role=\"status\">Signed out<";
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "bob", &[]).await;
    let mut here = Visitor::sign_in(&world, &account, "bob").await;
    let mut elsewhere = Visitor::sign_in(&world, &account, "bob").await;
    let page = here.get("/me/sessions").await.says("This browser");
    let other = in_row(&page.text, "Browser", "session");
    here.post("/me/end-session", &[("session", &other)]).await.says(SIGNED_OUT);
    for _ in 0..3 {
        assert!(elsewhere.get("/me").await.path.contains("/sign-in"));
    }
    // The one that the API has opened is left.
    let page = here.post("/me/end-others", &[]).await.says(SIGNED_OUT);
    assert!(!page.text.contains("/me/end-session"), "{}", page.text);
}

#[tokio::test]
async fn people_change_their_names_and_see_if_somebody_else_has() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "bob", &[]).await;
    let mut bob = Visitor::sign_in(&world, &account, "bob").await;
    let form = bob.get("/me/edit").await.says("First name").text;
    let revision = form.split("name=\"revision\" value=\"").nth(1).unwrap().split('"').next().unwrap();
    let typed = |name: &'static str| [("first_name", name), ("name", "bob"), ("revision", revision)];
    bob.post("/me/edit", &typed("Bo <b>")).await.says(">Saved<").says("Bo &#60;b&#62;").says("Undo");
    let page = bob.post("/me/edit", &typed("Bobby")).await;
    assert!(page.status == 422 && page.text.contains("Somebody else has changed this"), "{}", page.text);
    assert!(page.text.contains("Bobby") && page.text.contains("Bo &#60;b&#62;"), "{}", page.text);
    let again = [("first_name", "Bobby"), ("name", "bob"), ("revision", &page.field("revision"))];
    bob.post("/me/edit", &again).await.says("Welcome, Bobby");
    let saved = bob.post("/me/edit", &[("first_name", "Rob"), ("name", "bob")]).await.says("Welcome, Rob");
    undo(&mut bob, &saved).await.says("Welcome, Bobby");
}

#[tokio::test]
async fn every_tab_notice_and_error_is_in_the_chosen_language() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "bob", &[]).await;
    let mut bob = Visitor::sign_in(&world, &account, "bob").await;
    bob.get("/me?ui_locales=he").await.says("<html lang=\"he\" dir=\"rtl\">");
    let page =
        bob.post("/me/language", &[("language", "de"), ("tab", "sessions")]).await.says("Dieser Browser");
    assert!(page.path.ends_with("/sessions"), "{}", page.path);
    assert_eq!(account.ask(&world, 1, "GET", "/users/bob").await.is(200).json["language"], "de");
    assert_eq!(bob.post("/me/language", &[("language", "xx")]).await.status, 400);

    // Another browser has no cookie, and gets the stored language.
    let mut bob = Visitor::sign_in(&world, &account, "bob").await;
    for (tab, text) in [
        ("", "Willkommen, bob"),
        ("/edit", "Speichern"),
        ("/security", "Zuletzt geändert"),
        ("/sessions", "Überall sonst abmelden"),
        ("/applications", "Meine Apps"),
        ("/activity", "durch einen Administrator"),
        ("/data", "als eine Datei"),
        ("/signed-in", "Angemeldet"),
    ] {
        bob.get(&format!("/me{tab}")).await.says("<html lang=\"de\">").says(text);
    }
    let invalid = bob.post("/me/edit", &[("first_name", "a\tb"), ("name", "b ö"), ("email", "bob")]).await;
    assert!(invalid.status == 422 && invalid.text.matches("aria-invalid").count() == 3, "{}", invalid.text);
    invalid.answers(422, "value=\"b ö\"").answers(422, "200 Zeichen");
    bob.post("/me/edit", &[]).await.answers(422, "einen Benutzernamen oder eine E-Mail-Adresse");
    bob.post("/me/edit", &[("first_name", "Bo"), ("name", "bob")])
        .await
        .says(">Gespeichert<")
        .says("Rückgängig");
    bob.post("/me/delete", &[]).await.answers(403, "nur ein Administrator");
}

#[tokio::test]
async fn required_mfa_is_not_on_before_the_user_has_a_factor() {
    let world = World::new();
    let account = world.account().await;
    let mut root = Visitor::sign_in(&world, &account, &account.email).await;
    let required = json!({"second_factor": {"required": true, "grace_days": 0}, "confirm": true});
    account.send(&world, 0, "PATCH", "/settings", required).await.is(200);
    for page in ["/me", "/me/security", &format!("/oidc/{}/factors", account.id)] {
        root.get(page).await.says("verification is off");
    }
}

#[tokio::test]
async fn the_pages_have_the_brand_and_lead_administrators_to_the_console() {
    let world = World::new();
    let account = world.account().await;
    let mut root = Visitor::sign_in(&world, &account, &account.email).await;
    let brand = json!({"brand": {"name": "Fernway", "color": "#2453b0"}});
    account.send(&world, 0, "PATCH", "/openid", brand).await.is(200);
    let page =
        root.get("/me").await.says("your applications at Fernway").says("Your account has been created");
    let page = page.says(&format!("href=\"/console/{}\"", account.id));
    let colors = page.text.split('"').find(|url| url.contains("/colors.css?")).unwrap();
    assert!(world.get(1, colors).await.is(200).body.starts_with(b":root{--accent:#2453b0;"));
}

#[tokio::test]
async fn who_has_changed_the_password_is_told_so_once() {
    const SAID: &str = "role=\"status\">Your password has been changed<";
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "bob", &[]).await;
    let mut bob = Visitor::sign_in(&world, &account, "bob").await;
    let (form, me) = (format!("/oidc/{}/password", account.id), format!("/me/{}", account.id));
    let place = [("page", "console"), ("to", me.as_str()), ("login", "bob")];
    let passwords = [("current", PASSWORD), ("new", "another horse without any battery")];
    let page = bob.post(&form, &[&place[..], &passwords].concat()).await.says(SAID);
    assert_eq!(page.path, me);
    assert!(!bob.get("/me").await.says("My account").text.contains(SAID));
}

#[tokio::test]
async fn people_read_what_they_did_and_nothing_of_others() {
    let world = World::new();
    let account = world.account().await;
    let (_, eve) = (account.user(&world, "bob", &[]).await, account.user(&world, "eve", &[]).await);
    let mut visitor = Visitor::sign_in(&world, &account, "bob").await;
    let console = format!("/console/{}", account.id);
    visitor.get("/me/activity").await.says("Signed in").says("by an administrator");
    for page in ["/me", "/me/sessions", "/me/activity"] {
        let page = visitor.get(page).await.says("My account");
        for hidden in [&account.root, &eve.id, &console] {
            assert!(!page.text.contains(hidden), "{hidden}: {}", page.text);
        }
    }
    assert_eq!(visitor.get("").await.status, 403);
}

#[tokio::test]
async fn my_account_and_the_hosted_pages_need_nothing_of_the_console() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "bob", &[]).await;
    let mut bob = Visitor::sign_in(&world, &account, "bob").await;
    let me = format!("/me/{}", account.id);

    let tabs = [
        "",
        "/edit",
        "/security",
        "/sessions",
        "/applications",
        "/activity",
        "/data",
        "/signed-in",
        "/unknown",
    ];
    let own = tabs.map(|tab| format!("{me}{tab}"));
    let hosted =
        ["sign-in", "factors", "password", "logout"].map(|page| format!("/oidc/{}/{page}", account.id));
    let start = ["/", "/?another=true", "/?another=wrong"].map(str::to_owned);
    for path in own.iter().chain(&hosted).chain(&start) {
        let page = bob.send("GET", path, &[]).await;
        assert!(!page.path.contains("/console") && !page.text.contains("/console"), "{path}: {}", page.text);
    }

    let page = bob.get("/me").await;
    let sheet = page.text.split('"').find(|text| text.starts_with("/me/assets/")).unwrap();
    assert!(world.get(1, sheet).await.is(200).header("cache-control").unwrap().ends_with("immutable"));

    let mut administrator = Visitor::sign_in(&world, &account, &account.email).await;
    assert_eq!(administrator.send("GET", "/me", &[]).await.path, me);
}
