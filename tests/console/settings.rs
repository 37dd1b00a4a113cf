//! Settings: each with its default, saved part by part, and taken back.

use serde_json::json;
use support::console::Visitor;
use support::harness::World;

#[tokio::test]
async fn a_second_factor_is_demanded_of_everybody_and_taken_back() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let page = ada.get("/settings?tab=mfa").await.says("Require MFA for").says("Default: Nobody.");
    let page = page.says("You have not set up MFA");
    ada.get("/settings?tab=advanced").await.says("Default: 10,000 records.").says("Stored now: ");
    let revision = page.field("revision");
    let demanded = async |node| account.ask(&world, node, "GET", "/settings").await.is(200).json;

    let kinds = [("revision", revision.as_str()), ("passkey", "true"), ("passkeys_enable_mfa", "true")];
    let form = [&kinds[..], &[("who", "everybody"), ("grace_days", "14")]].concat();
    let saved = ada.post("/settings/second-factor", &form).await.says("were saved").says("Undo");
    let now = demanded(1).await;
    assert_eq!(now["second_factor"], json!({"required": true, "roles": [], "grace_days": 14}));
    assert_eq!(now["second_factor_kinds"], json!(["passkey"]));
    assert_eq!(now["passkeys_enable_mfa"], true);
    let undo = saved.field("revision");
    let restored = ada.post("/settings/second-factor/restore", &[("revision", &undo)]).await;
    restored.says("was undone");
    assert_eq!(demanded(2).await["second_factor"]["required"], false);

    let nobody = ada.post("/settings/second-factor", &[("who", "everybody")]).await;
    nobody.answers(422, "allow authenticator apps, passkeys, or both");
    let many = ada.post("/settings/lockout", &[("failures", "101")]).await;
    many.answers(422, "Enter a number from 0 to 100.").answers(422, "value=\"101\"");
    let unknown = [("registration", "open"), ("new_roles", "clrek"), ("domains", "stories.test")];
    ada.post("/settings/registration", &unknown).await.answers(422, "There is no role");
    ada.post("/settings/nothing", &[]).await.answers(404, "There are no such settings");
}

#[tokio::test]
async fn an_administrator_who_requires_mfa_at_once_stays_signed_in_and_is_told_what_to_do() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let form = ada.get("/settings").await.form("/second-factor").with(&[("who", "everybody")]);
    let page = form.submit(&mut ada).await.says("MFA is required for you too").says("/factors\">Set up MFA");
    ada.get(&format!("/oidc/{}/factors", account.id)).await.says("authenticator app");
    let page = page.form("/restore").submit(&mut ada).await.says("was undone");
    assert!(!page.text.contains("MFA is required for you"));
}

#[tokio::test]
async fn each_form_saves_its_own_settings_and_no_others() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let stored = async |path| account.ask(&world, 1, "GET", path).await.is(200).json;
    let policy = json!({"passwords": {"own": {"min_chars": 12}}});
    account.send(&world, 0, "PATCH", "/settings", policy).await.is(200);
    for (tab, form, typed, path, pointer, value) in [
        (
            "passwords",
            "/passwords",
            ("max_chars", "100"),
            "/settings",
            "/passwords/own/max_chars",
            json!(100),
        ),
        (
            "users",
            "/registration",
            ("domains", "@Stories.test"),
            "/settings",
            "/registration_domains",
            json!(["stories.test"]),
        ),
        ("sign-in", "/sessions", ("session_minutes", "60"), "/settings", "/session_lifetime_s", json!(3_600)),
        ("advanced", "/compatibility", ("strict_users", "true"), "/settings", "/strict_users", json!(true)),
        ("openid", "/dynamic-clients", ("registration", "open"), "/openid", "/registration", json!("open")),
        ("openid", "/dynamic-clients", ("resources", "any"), "/openid", "/resources", json!("any")),
        (
            "openid",
            "/dynamic-clients",
            ("client_documents", "a.test"),
            "/openid",
            "/client_documents",
            json!(["a.test"]),
        ),
        (
            "openid",
            "/dynamic-clients",
            ("redirect_schemes", "myapp"),
            "/openid",
            "/redirect_schemes",
            json!(["myapp"]),
        ),
        (
            "openid",
            "/tokens",
            ("emails_are_verified", "true"),
            "/openid",
            "/emails_are_verified",
            json!(true),
        ),
        ("openid", "/tokens", ("dpop_nonce", "required"), "/openid", "/dpop_nonce", json!("required")),
    ] {
        let before = stored(path).await;
        let form = ada.get(&format!("/settings?tab={tab}")).await.form(form).with(&[typed]);
        let saved = form.submit(&mut ada).await.says("were saved");
        let mut expected = before.clone();
        *expected.pointer_mut(pointer).unwrap() = value;
        assert_eq!(stored(path).await, expected, "{pointer}");
        saved.form("/restore").submit(&mut ada).await.says("was undone");
        assert_eq!(stored(path).await, before, "{pointer}");
    }
    let form = ada
        .get("/settings?tab=openid")
        .await
        .form("/dynamic-clients")
        .with(&[("redirect_schemes", "myapp://")]);
    form.submit(&mut ada)
        .await
        .answers(422, "id=\"redirect_schemes-error\"")
        .answers(422, "myapp://</textarea>");
    ada.get("/signing-keys/registrations")
        .await
        .form("/registrations")
        .submit(&mut ada)
        .await
        .says("clients were revoked");
}

#[tokio::test]
async fn two_who_change_the_same_settings_see_both_versions() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let mut eve = Visitor::sign_in(&world, &account, &account.email).await;
    let seen = ada.get("/settings").await.field("revision");
    let lockout =
        |failures, revision| [("lock_minutes", "30"), ("failures", failures), ("revision", revision)];
    eve.post("/settings/lockout", &lockout("7", &seen)).await.says("were saved");
    // Those have nothing to do with it.
    let other = [("by_mail", "true"), ("remember_days", "30"), ("revision", seen.as_str())];
    ada.post("/settings/sign-in", &other).await.says("were saved");

    let both = ada.post("/settings/lockout", &lockout("3", &seen)).await.answers(412, "Save my version");
    let both = both.answers(412, "<bdi>7 wrong passwords</bdi>").answers(412, "<bdi>3 wrong passwords</bdi>");
    let newest = both.field("revision");
    ada.post("/settings/lockout", &lockout("3", &newest)).await.says("were saved");
    let now = account.ask(&world, 0, "GET", "/settings").await.is(200).json;
    assert_eq!(now["lockout"], json!({"failures": 3, "lock_for_s": 1_800}));
    assert_eq!(now["sign_in_by_mail"], true);
}

#[tokio::test]
async fn keys_are_replaced_unnoticed_or_revoked() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let page = ada.post("/signing-keys/replace", &[]).await.says("keys were rotated");
    page.says("Retiring").says("Starts signing");
    account.ask(&world, 1, "GET", "/settings").await.is(200);
    ada.get("/signing-keys/revoke").await.says("Revoke the signing keys?").says("/openid/rotate-keys -H");
    ada.post("/signing-keys/revoke", &[]).await.says("keys were revoked");
    account.ask(&world, 2, "GET", "/settings").await.is(401);
}

#[tokio::test]
async fn settings_are_for_those_who_may_see_or_change_them() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "reader", &["iam:settings:read"]).await;
    account.user(&world, "ben", &[]).await;
    account.user(&world, "rea", &["reader"]).await;
    let mut ben = Visitor::sign_in(&world, &account, "ben").await;
    assert!(!ben.get("/me").await.text.contains("/settings\""));
    ben.get("/settings").await.answers(403, "iam:settings:read");
    let mut rea = Visitor::sign_in(&world, &account, "rea").await;
    let page = rea.get("/settings").await.says("disabled>");
    assert!(!page.text.contains("Save changes") && !page.text.contains("tab=openid"), "{}", page.text);
    assert!(!rea.get("/settings?tab=keys").await.says("Key ID").text.contains("Rotate keys"));
    for path in ["/settings/lockout", "/settings/lockout/restore"] {
        rea.post(path, &[("failures", "0"), ("revision", "1")]).await.answers(403, "iam:settings:write");
    }
    rea.post("/signing-keys/replace", &[]).await.answers(403, "iam:signing-keys:write");
}
