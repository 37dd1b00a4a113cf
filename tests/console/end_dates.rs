//! End dates of users and memberships.

use serde_json::{Value, json};
use support::access_preview::Company;
use support::console::Visitor;
use support::harness::{Account, World};

use crate::user::undo;

const END: &str = "2099-03-31T23:59:59.000Z";

async fn end_in_first_group(world: &World, account: &Account, user: &str) -> Value {
    let groups = account.ask(world, 0, "GET", &format!("/users/{user}/groups")).await.is(200);
    groups.items()[0]["expires_at"].clone()
}

#[tokio::test]
async fn the_date_of_a_user_is_read_in_the_zone_of_the_browser_and_kept_until_it_is_edited() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let stored =
        async || account.ask(&world, 0, "GET", "/users/amara").await.is(200).json["expires_at"].clone();

    let new = |end| [("name", "amara"), ("passwordless", "true"), ("expires_at", end), ("utc_offset", "120")];
    for (end, error) in [("01/02/2099", "This date can mean"), ("2020-01-01", "must be in the future")] {
        ada.post("/new-user", &new(end)).await.answers(422, error).answers(422, "id=\"expires_at-error\"");
    }
    let created = ada.post("/new-user", &new("31.03.2099")).await.says("2099-03-31 23:59 UTC+02:00");
    let edit = format!("{}/edit", created.path);
    ada.get("/users").await.says("2099-03-31 21:59 UTC");

    // The form shows no milliseconds, and somebody else sets this date while it is open.
    let form = ada.get(&edit).await.form("/edit").with(&[("first_name", "Amara")]);
    let exact = "2099-01-01T10:00:00.250Z";
    account.send(&world, 0, "PATCH", "/users/amara", json!({"expires_at": exact})).await.is(200);
    let stale = form.submit(&mut ada).await.answers(422, "2099-01-01 10:00:00 UTC");
    stale.form("/edit").submit(&mut ada).await.says("Saved.");
    assert_eq!(stored().await, exact);

    let form = ada.get(&edit).await.form("/edit").with(&[("expires_at", "")]);
    let cleared = form.submit(&mut ada).await.says("The end date was removed.");
    assert!(stored().await.is_null());
    undo(&mut ada, &cleared).await.says("Saved.");
    assert_eq!(stored().await, exact);

    let root = account.ask(&world, 0, "GET", "/users/me").await.is(200).text("id");
    assert!(!ada.get(&format!("/users/{root}/edit")).await.says("First name").text.contains("expires_at"));
}

#[tokio::test]
async fn a_member_is_added_until_a_date_and_undo_brings_it_back_with_that_date() {
    let world = World::new();
    let Company { account, cy, ops, .. } = Company::new(&world).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let (group, user, member) =
        (format!("/groups/{ops}"), format!("/users/{}", cy.id), format!("user/{}", cy.id));
    let add = format!("{group}/add");

    // A pick follows the text that has narrowed the list.
    let picked = [("members", "c"), ("members", member.as_str()), ("expires_at", "soon")];
    let rejected = ada.post(&add, &picked).await.answers(422, "This is not a date");
    let question = rejected.form("/add").with(&[("expires_at", "in 3 days")]).submit(&mut ada).await;
    question.says(" until ").confirm(&mut ada).await.says("was added to").says("Ends <time");
    ada.get("").await.says("1 user or membership expires within 2 weeks");

    let change = format!("{group}/end-date?member={member}");
    let form =
        ada.get(&change).await.form("/end-date").with(&[("expires_at", "2099-03-31"), ("expires_time", "")]);
    form.submit(&mut ada).await.says("until 2099-03-31 23:59 UTC");
    ada.get(&user).await.says("Membership ends").says(END);

    let of_group = (format!("{group}/remove"), ("members", "cy"));
    for (path, field) in [of_group, (format!("{user}/remove-group"), ("group", ops.as_str()))] {
        let removed = ada.post_and_confirm(&path, &[field]).await.says("was removed from");
        ada.get(&change).await.answers(404, "This membership does not exist");
        undo(&mut ada, &removed).await.says("was added to");
        assert_eq!(end_in_first_group(&world, &account, "cy").await, END);
    }

    let many = [("user", cy.id.as_str()), ("do", "remove-group"), ("with", "Ops")];
    let removed = ada.post("/bulk", &many).await.form("/run").submit(&mut ada).await.says("Undo");
    removed.form("/run").submit(&mut ada).await.says("Undo");
    assert_eq!(end_in_first_group(&world, &account, "cy").await, END);

    let form = ada.get(&change).await.form("/end-date").with(&[("expires_at", "")]);
    let permanent = form.submit(&mut ada).await.says("is now a permanent member");
    assert!(end_in_first_group(&world, &account, "cy").await.is_null());
    undo(&mut ada, &permanent).await.says(END);

    let mut own = Visitor::sign_in(&world, &account, "cy").await;
    let form = own.get(&change).await.form("/end-date").with(&[("expires_at", "2100-01-01")]);
    form.submit(&mut own).await.answers(422, "Ask another administrator.");
}
