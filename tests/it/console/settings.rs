//! Settings: each with its default, saved part by part, and taken back.

use serde_json::json;

use super::Visitor;
use crate::harness::World;

#[tokio::test]
async fn a_second_factor_is_demanded_of_everybody_and_taken_back() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let page = ada.get("/settings").await.says("Who needs a second factor").says("Default: Nobody.");
    let page = page.says("Default: 10,000 records.").says("Records kept now: ");
    let revision = page.field("revision");
    let demanded = async |node| account.ask(&world, node, "GET", "/settings").await.is(200).json;

    let kinds = [("revision", revision.as_str()), ("passkey", "true")];
    let form = [&kinds[..], &[("who", "everybody"), ("grace_days", "14")]].concat();
    let saved = ada.post("/settings/second-factor", &form).await.says("are saved").says("Undo");
    let now = demanded(1).await;
    assert_eq!(now["second_factor"], json!({"required": true, "roles": [], "grace_days": 14}));
    assert_eq!(now["second_factor_kinds"], json!(["passkey"]));
    let undo = saved.field("revision");
    let restored = ada.post("/settings/second-factor/restore", &[("revision", &undo)]).await;
    restored.says("as they were before");
    assert_eq!(demanded(2).await["second_factor"]["required"], false);

    let nobody = ada.post("/settings/second-factor", &[("who", "everybody")]).await;
    nobody.answers(422, "at least one kind of factor must be allowed");
    let many = ada.post("/settings/lockout", &[("failures", "101")]).await;
    many.answers(422, "Enter a number from 0 to 100.").answers(422, "value=\"101\"");
    let unknown = [("registration", "open"), ("new_roles", "clrek"), ("domains", "stories.test")];
    ada.post("/settings/registration", &unknown).await.answers(422, "There is no role");
    ada.post("/settings/nothing", &[]).await.answers(404, "There are no such settings");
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
    eve.post("/settings/lockout", &lockout("7", &seen)).await.says("are saved");
    // Those have nothing to do with it.
    let other = [("by_mail", "true"), ("remember_days", "30"), ("revision", seen.as_str())];
    ada.post("/settings/sign-in", &other).await.says("are saved");

    let both = ada.post("/settings/lockout", &lockout("3", &seen)).await.answers(412, "Save mine");
    let both = both.answers(412, "<bdi>7 in a row</bdi>").answers(412, "<bdi>3 in a row</bdi>");
    let newest = both.field("revision");
    ada.post("/settings/lockout", &lockout("3", &newest)).await.says("are saved");
    let now = account.ask(&world, 0, "GET", "/settings").await.is(200).json;
    assert_eq!(now["lockout"], json!({"failures": 3, "lock_for_s": 1_800}));
    assert_eq!(now["sign_in_by_mail"], true);
}

#[tokio::test]
async fn keys_are_replaced_unnoticed_or_revoked() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let page = ada.post("/signing-keys/replace", &[]).await.says("There are new signing keys");
    page.says("Replaced. Its tokens count until").says("Begins to sign");
    account.ask(&world, 1, "GET", "/settings").await.is(200);
    ada.get("/signing-keys/revoke").await.says("Revoke the signing keys?").says("/openid/rotate-keys -H");
    ada.post("/signing-keys/revoke", &[]).await.says("are worthless");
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
    assert!(!page.text.contains(">Save<") && !page.text.contains("Replace keys"), "{}", page.text);
    for path in ["/settings/lockout", "/settings/lockout/restore"] {
        rea.post(path, &[("failures", "0"), ("revision", "1")]).await.answers(403, "iam:settings:write");
    }
    rea.post("/signing-keys/replace", &[]).await.answers(403, "iam:signing-keys:write");
}
