//! Invitations in the console: the limits, and invitations that have expired.

use std::sync::Arc;

use serde_json::json;
use support::browser::Browser;
use support::clock::Forward;
use support::console::Visitor;
use support::harness::sending::send_mails_to;
use support::harness::{Account, OPENID_BASE, Own, PASSWORD, World, eventually};
use support::mailbox::Mailbox;
use tokio::time::Duration;

use crate::user::undo;

fn people(prefix: &str, count: usize) -> String {
    (0..count).map(|number| format!("{prefix}{number}@x.example")).collect::<Vec<_>>().join(" ")
}

#[tokio::test]
async fn a_list_beyond_the_daily_limit_invites_nobody_and_stays_in_the_form() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    for (batch, count) in [100, 100, 100, 100, 100, 100, 100, 100, 50].into_iter().enumerate() {
        let body = json!({"emails": [people(&format!("a{batch}-"), count)]});
        account.send(&world, 0, "POST", "/invitations", body).await.is(201);
    }
    let list = people("b", 200);
    let page = ada.post("/invitations/send", &[("emails", &list)]).await;
    page.answers(422, "Nobody was invited: the list has 200 addresses, and 150 of 1000")
        .answers(422, &format!("{list}</textarea>"));
    ada.post("/invitations/send", &[("emails", &people("b", 150))]).await.says("b149@x.example");
}

#[tokio::test]
async fn an_expired_invitation_is_listed_and_sent_again() {
    let clock = Arc::new(Forward::default());
    let (own, mailbox) = (Own::start_by(1, &clock).await, Mailbox::open().await);
    send_mails_to(&own.nodes[0], &mailbox.url()).await;
    let account = Account::open(&own).await;
    account.role(&own, "editor", &["docs:write"]).await;
    account
        .send(&own, 0, "POST", "/invitations", json!({"emails": ["bo@x.example"], "roles": ["editor"]}))
        .await
        .is(201);
    let (_, mail) = eventually("the invitation", async || mailbox.mails().pop()).await;
    let text = conclave::dev::ParsedMail::read(mail.as_bytes()).text;
    let link = text.lines().find_map(|line| line.strip_prefix(OPENID_BASE)).unwrap();

    clock.pass(Duration::from_hours(8 * 24));
    let mut ada = Visitor::enter(&own, &account, &account.email).await;
    ada.get(link).await.answers(410, "Ask the person who invited you");
    let token = account.sign_in(&own, 0, &account.email, PASSWORD).await.is(200).text("access_token");
    let listed = async |query: &str| {
        own.get(0, account.at(&format!("/invitations{query}"))).by(&token).await.is(200).json["items"].clone()
    };
    assert_eq!(listed("").await, json!([]));
    let id = listed("?status=expired").await[0]["id"].as_str().unwrap().to_owned();
    ada.get("/invitations").await.says("bo@x.example</bdi>").says("warn\">Expired");
    ada.post("/invitations/again", &[("invitation", &id)]).await.says("bo@x.example was invited");
    assert_eq!(
        (&listed("").await[0]["roles"], listed("?status=expired").await),
        (&json!(["editor"]), json!([]))
    );

    // The fourth invitation in 15 minutes is skipped, and stays in the form.
    for _ in 0..2 {
        ada.post("/invitations/send", &[("emails", "bo@x.example")]).await.says("was invited");
    }
    let page = ada.post("/invitations/send", &[("emails", "bo@x.example, cy@x.example")]).await;
    page.says("cy@x.example was invited. Skipped: bo@x.example.").says(">bo@x.example</textarea>");
}

#[tokio::test]
async fn an_invitation_has_the_chosen_language_also_after_an_undo() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let wrong = ada.post("/invitations/send", &[("emails", "bo"), ("language", "de")]).await;
    wrong.answers(422, "lang=\"de\" selected");
    let page = ada.post("/invitations/send", &[("emails", "bo@x.example"), ("language", "de")]).await;
    let id = page.text.split("name=\"invitation\" value=\"").nth(1).unwrap().split('"').next().unwrap();
    let revoked = ada.post("/invitations/withdraw", &[("invitation", id)]).await.says("was revoked");
    let again = undo(&mut ada, &revoked).await.says("Pass on these links");
    let link = again.text.split(&format!("id=\"link-1\">{OPENID_BASE}")).nth(1).unwrap();
    let link = link.split('<').next().unwrap().replace("&#38;", "&");
    let mut bo = Visitor { browser: Browser::new(&world), account: account.id.clone() };
    bo.get(&link).await.says("<html lang=\"de\"");
}

#[tokio::test]
async fn the_forms_give_groups_and_attributes_and_need_no_password() {
    let world = World::new();
    let account = world.account().await;
    let staff = account.send(&world, 0, "POST", "/groups", json!({"name": "Staff"})).await.is(201).text("id");
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let form = ada.get("/new-user").await.says("value=\"link\"").form("/new-user");
    let form = form.with(&[("name", "ann"), ("sign_in", "without"), ("groups", &staff)]);
    let wrong = form.clone().with(&[("attributes", "[]"), ("password", PASSWORD)]).submit(&mut ada).await;
    wrong
        .answers(422, "not a JSON object")
        .answers(422, "value=\"without\" checked")
        .answers(422, &format!("{staff}\" checked"));
    form.with(&[("attributes", r#"{"level": 3}"#)])
        .submit(&mut ada)
        .await
        .says("was created without a password");
    assert_eq!(
        account.ask(&world, 1, "GET", "/users/ann/attributes").await.is(200).json,
        json!({"level": 3})
    );
    assert_eq!(account.ask(&world, 1, "GET", "/users/ann/groups").await.is(200).items()[0]["id"], staff);

    let form = ada.get("/invitations").await.form("/send");
    let form = form.with(&[("emails", "bo@x.example"), ("groups", &staff), ("name", "ann")]);
    form.submit(&mut ada).await.answers(422, "Another user has this username");
    let form = form.with(&[("name", "bo"), ("attributes.1.name", "team"), ("attributes.1.value", "Sales")]);
    form.clone()
        .with(&[("emails", &people("b", 2))])
        .submit(&mut ada)
        .await
        .answers(422, "exactly one email");
    form.submit(&mut ada).await.says("<bdi>bo</bdi>").says("<bdi>Staff</bdi></a>");
    let listed = async || account.ask(&world, 2, "GET", "/invitations").await.is(200).items()[0].clone();
    let first = listed().await;
    ada.post("/invitations/again", &[("invitation", first["id"].as_str().unwrap())])
        .await
        .says("bo@x.example");
    let second = listed().await;
    assert!(second["id"] != first["id"] && second["groups"] == json!([staff]), "{second}");
    assert_eq!((&second["name"], &second["attributes"]), (&json!("bo"), &json!({"team": "Sales"})));
}

#[tokio::test]
async fn an_invitation_keeps_its_end_date_when_it_is_sent_again() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let form = |date| [("emails", "ida@x.example"), ("expires_at", date)];
    let read_id = async || {
        let listed = account.ask(&world, 0, "GET", "/invitations").await.is(200).json;
        assert!(
            listed["items"][0]["user_expires_at"].as_str().unwrap().starts_with("2099-03-31"),
            "{listed}"
        );
        listed["items"][0]["id"].as_str().unwrap().to_owned()
    };

    ada.post("/invitations/send", &form("2001-03-31")).await.answers(422, "must be in the future");
    ada.post("/invitations/send", &form("2099-03-31 12:00")).await.says("ida@x.example");
    let first = read_id().await;

    ada.post("/invitations/again", &[("invitation", &first)]).await.says("ida@x.example");
    assert_ne!(read_id().await, first);
}

#[tokio::test]
async fn a_manager_invites_into_her_group_and_sees_only_her_invitations() {
    let (own, mailbox) = (Own::start(1, "").await, Mailbox::open().await);
    send_mails_to(&own.nodes[0], &mailbox.url()).await;
    let account = Account::open(&own).await;
    let team = account.send(&own, 0, "POST", "/groups", json!({"name": "Team"})).await.is(201).text("id");
    let role = json!({"name": "lead", "permissions": ["iam:users:invite"], "manages": {"groups": [team]}});
    account.send(&own, 0, "POST", "/roles", role).await.is(201);
    let token = account.user(&own, "lena", &["lead"]).await.token;
    let other =
        account.send(&own, 0, "POST", "/invitations", json!({"emails": ["bo@x.example"]})).await.is(201);
    let other = other.items()[0]["id"].as_str().unwrap();

    let mut lena = Visitor::enter(&own, &account, "lena").await;
    lena.get("/groups").await.says("Invitations</a>");
    assert!(!lena.get("/invitations").await.says(&team).text.contains("bo@x.example"));
    lena.post("/invitations/send", &[("emails", "ann@x.example")]).await.answers(422, "one of your groups");
    let sent = lena.post("/invitations/send", &[("emails", "ann@x.example"), ("groups", &team)]).await;
    sent.says("Invited by you").says("<bdi>Team</bdi></a>");
    lena.post("/invitations/again", &[("invitation", other)]).await.says("Nothing was sent");
    lena.post("/invitations/withdraw", &[("invitation", other)]).await.says("Nothing was changed");

    let listed = own.get(0, account.at("/invitations")).by(&token).await.is(200);
    assert_eq!(listed.items().len(), 1);
    for (id, status) in [(other, 404), (listed.items()[0]["id"].as_str().unwrap(), 204)] {
        let path = account.at(&format!("/invitations/{id}"));
        own.ask(0, "DELETE", &path).by(&token).await.is(status);
    }
}
