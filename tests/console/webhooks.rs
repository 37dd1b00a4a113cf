//! Webhooks: made with one form, tried, paused, changed and deleted.

use std::net::TcpListener;
use std::sync::LazyLock;

use support::browser::Browser;
use support::console::Visitor;
use support::harness::World;

/// Nothing is sent there: it is not public, and no operator allows it. It is ours as long as the nodes run, which keep the
/// webhooks.
static RECEIVER: LazyLock<TcpListener> = LazyLock::new(|| {
    let receiver = TcpListener::bind("127.0.0.1:0").unwrap();
    receiver.set_nonblocking(true).unwrap();
    receiver
});

/// An address there.
pub(super) fn receiver(path: &str) -> String {
    format!("https://{}/{path}", RECEIVER.local_addr().unwrap())
}

#[tokio::test]
async fn a_webhook_takes_an_address_and_says_how_it_is() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    ada.get("/webhooks").await.says("No webhooks yet");
    let plain = [("url", "http://bakery.example/hooks")];
    ada.post("/new-webhook", &plain)
        .await
        .answers(422, "use https://")
        .answers(422, "bakery.example/hooks\"");
    let url = receiver("hooks");
    let misspelt = [("url", url.as_str()), ("others", "user create!")];
    ada.post("/new-webhook", &misspelt).await.answers(422, "is not an event type");

    let new = [("url", url.as_str()), ("kind", "user.*"), ("kind", "role.*"), ("others", "consent.give")];
    let page = ada.post("/new-webhook", &new).await.says("whsec_");
    let id = page.text.split("/webhooks/").nth(1).unwrap().split('"').next().unwrap();
    let at = |verb: &str| format!("/webhooks/{id}/{verb}");
    ada.get("/webhooks").await.says(">Users</span>").says(">Roles</span>").says(">consent.give</span>");
    ada.post(&at("test"), &[]).await.says("test event was not delivered");
    ada.post(&at("replay"), &[("from", "1"), ("to", "1")]).await.says("Event 1 will be resent");
    let undo = ada.post(&at("pause"), &[]).await.says("The webhook was paused").field("revision");
    ada.get("/webhooks").await.says("Paused");
    ada.post(&at("resume"), &[("revision", &undo)]).await.says("The webhook was resumed");
    // An old page does not take back what was decided since.
    ada.post(&at("pause"), &[]).await.says("The webhook was paused");
    ada.post(&at("resume"), &[("revision", &undo)]).await.answers(412, "Someone else has changed this");
    let shown = ada.post(&at("new-secret"), &[]).await.says("whsec_").says("24 hours");
    assert!(!ada.get(&format!("/webhooks/{id}")).await.text.contains("whsec_"), "{}", shown.text);

    ada.get(&at("delete")).await.says("signing secret is deleted");
    ada.post(&at("delete"), &[]).await.says("was deleted");
    ada.get(&format!("/webhooks/{id}")).await.answers(404, "This webhook does not exist");
    assert!(RECEIVER.accept().is_err(), "a node has connected to it");
}

#[tokio::test]
async fn a_header_value_is_never_shown_and_never_follows_a_new_url() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let (url, other) = (receiver("hooks"), receiver("other"));
    let form =
        ada.get("/new-webhook").await.form("/new-webhook").with(&[("url", &url), ("header_value", "s3cret")]);
    let rejected = form
        .clone()
        .with(&[("header_name", "Host")])
        .submit(&mut ada)
        .await
        .answers(422, "header_name-error");
    let page = form.with(&[("header_name", "X-Api-Key")]).submit(&mut ada).await.says("whsec_");
    let here =
        format!("/webhooks/{}", page.text.split("/webhooks/").nth(1).unwrap().split('"').next().unwrap());
    let edit = format!("{here}/edit");
    let kept = ada
        .get(&edit)
        .await
        .form("/edit")
        .with(&[("kind", "user.*")])
        .submit(&mut ada)
        .await
        .says("X-Api-Key: •");
    let opened = ada.get(&edit).await;
    let moved = opened.form("/edit").with(&[("url", &other)]);
    moved.submit(&mut ada).await.answers(422, "never sent to a new URL");
    let removed = moved.with(&[("header_name", "")]).submit(&mut ada).await.says("was saved");
    assert!(!removed.text.contains("X-Api-Key"));
    let signed_out = Visitor { browser: Browser::new(&world), account: account.id.clone() }
        .post("/new-webhook", &[("url", &url), ("header_name", "X-Api-Key"), ("header_value", "s3cret")])
        .await
        .answers(401, "Enter the header value again");
    assert!([rejected, page, kept, opened, signed_out].iter().all(|page| !page.text.contains("s3cret")));
}

#[tokio::test]
async fn two_who_edit_a_webhook_see_both_versions() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let [first, theirs, mine] = ["hooks", "theirs", "mine"].map(receiver);
    let page = ada.post("/new-webhook", &[("url", &first), ("kind", "user.*")]).await.says("whsec_");
    let id = page.text.split("/webhooks/").nth(1).unwrap().split('"').next().unwrap();
    let edit = format!("/webhooks/{id}/edit");
    let revision = ada.get(&edit).await.says("value=\"user.*\" checked").field("revision");
    let change = |url| [("revision", revision.as_str()), ("url", url)];
    ada.post(&edit, &change(&theirs)).await.says("The webhook was saved");
    let page = ada.post(&edit, &change(&mine)).await.answers(412, "Save my version");
    let page = page.answers(412, "/theirs</bdi>");
    let revision = page.field("revision");
    let again = [("revision", revision.as_str()), ("url", &mine)];
    ada.post(&edit, &again).await.says("The webhook was saved").says("/mine</code>");
}

#[tokio::test]
async fn webhooks_are_for_those_who_may_see_them() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "watcher", &["iam:webhooks:read"]).await;
    account.user(&world, "ann", &["watcher"]).await;
    account.user(&world, "ben", &[]).await;
    let url = receiver("hooks");
    let new = [("url", url.as_str())];
    let mut ann = Visitor::sign_in(&world, &account, "ann").await;
    let page = ann.get("/webhooks").await.says("No webhooks yet");
    assert!(!page.text.contains("new-webhook"), "{}", page.text);
    ann.post("/new-webhook", &new).await.answers(403, "iam:webhooks:write");
    let mut ben = Visitor::sign_in(&world, &account, "ben").await;
    assert!(!ben.get("/me").await.text.contains("/webhooks\""));
    ben.get("/webhooks").await.answers(403, "Access denied");
    ben.post("/new-webhook", &new).await.answers(403, "iam:webhooks:write");
}

#[tokio::test]
async fn a_type_that_never_occurs_is_rejected_with_the_nearest_action() {
    let world = World::new();
    let account = world.account().await;
    let new = |types: &[&str]| serde_json::json!({"url": receiver("types"), "types": types});
    for (typed, nearest) in [("user.created", "user.create"), ("users.*", "user.*"), ("user", "user.*")] {
        let rejected = account.send(&world, 0, "POST", "/webhooks", new(&[typed])).await.is(400);
        assert_eq!([rejected.text("field"), rejected.text("nearest")], ["types", nearest]);
    }
    account.send(&world, 0, "POST", "/webhooks", new(&["check.*"])).await.is(400);
    let id = account.send(&world, 0, "POST", "/webhooks", new(&["account.re*"])).await.is(201).text("id");
    account.send(&world, 0, "PATCH", &format!("/webhooks/{id}"), new(&["role.assigned"])).await.is(400);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let url = receiver("types");
    let form = [("url", url.as_str()), ("others", "user.created")];
    ada.post("/new-webhook", &form).await.answers(422, "Did you mean `user.create`?");
}
