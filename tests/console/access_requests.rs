//! The pages of access requests: for employees, team leads and administrators.

use serde_json::json;
use support::browser::Browser;
use support::console::{Page, Visitor};
use support::harness::{Account, PASSWORD, World};
use support::openid::Application;
use support::phone::Phone;

use crate::administration::submit;

/// Creates a group that everyone may request, and `lena`, who manages it. Returns its ID.
async fn create_aws(world: &World, account: &Account) -> String {
    let group = account.send(world, 0, "POST", "/groups", json!({"name": "AWS"})).await.is(201).text("id");
    account.role(world, "deployer", &["aws:deploy"]).await;
    let binding = json!({"principal": format!("groups/{group}"), "role": "deployer", "on": "*"});
    account.send(world, 0, "POST", "/bindings", binding).await.is(201);
    let settings = json!({"requests": {"eligible": "everyone", "max_duration_s": 28_800}});
    account.send(world, 0, "PATCH", "/groups/AWS", settings).await.is(200);

    let lead = json!({"name": "lead", "manages": {"groups": [group]}});
    account.send(world, 0, "POST", "/roles", lead).await.is(201);
    account.user(world, "lena", &["lead"]).await;
    group
}

async fn request_aws(world: &World, account: &Account, token: &str) -> String {
    let body = json!({"group": "AWS", "reason": "Release", "duration_s": 3600});
    world.post(0, account.at("/access-requests")).by(token).json(&body).await.is(201).text("id")
}

/// Opens a link in a new browser, and signs in.
async fn follow(world: &World, account: &Account, login: &str, link: &str) -> (Visitor, Page) {
    let mut visitor = Visitor { browser: Browser::new(world), account: account.id.clone() };
    let page = visitor.get(link).await;
    let page = submit(&mut visitor, &page, "sign-in", &[("login", login), ("password", PASSWORD)]).await;
    (visitor, page)
}

#[tokio::test]
async fn managers_are_chosen_on_the_group_and_get_nothing_more() {
    let world = World::new();
    let account = world.account().await;
    let group = account.send(&world, 0, "POST", "/groups", json!({"name": "AWS"})).await.is(201).text("id");
    let (lena, omar) = (account.user(&world, "lena", &[]).await, account.user(&world, "omar", &[]).await);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let (form, role) = (format!("/groups/{group}/managers"), format!("/roles/managers-{group}"));
    let may_add = async |token: &str| {
        world
            .put(1, account.at(&format!("/groups/{group}/members/users/{}", account.root)))
            .by(token)
            .await
            .status
            == 200
    };

    ada.post(&form, &[("managers", "nobody")]).await.answers(422, "nobody");
    let question = ada.post(&form, &[("managers", "lena")]).await.says("Change the managers of");
    question.form("/managers").submit(&mut ada).await.says("The managers were saved");
    ada.get(&form).await.says(&lena.id);
    assert!(may_add(&account.member(&world, "lena").await.token).await);

    let question = ada.post(&form, &[("shown", &lena.id), ("managers", "omar")]).await;
    question.form("/managers").submit(&mut ada).await.says("The managers were saved");
    assert!(!may_add(&account.member(&world, "lena").await.token).await);

    account.send(&world, 0, "PATCH", &role, json!({"add_permissions": ["aws:deploy"]})).await.is(200);
    ada.post(&form, &[("shown", &omar.id), ("managers", "lena")]).await.answers(400, "does not only manage");

    account.send(&world, 0, "PATCH", &role, json!({"remove_permissions": ["aws:deploy"]})).await.is(200);
    ada.post(&format!("/groups/{group}/delete"), &[]).await.says("was deleted");
    account.ask(&world, 1, "GET", &role).await.is(404);
}

#[tokio::test]
async fn a_denied_user_asks_and_a_team_lead_approves_for_less_time() {
    let world = World::new();
    let account = world.account().await;
    let application = Application::make(&world, &account).await;
    let group = create_aws(&world, &account).await;
    let rule = json!({"access": {"groups": [group]}});
    account.send(&world, 0, "PATCH", &format!("/clients/{}", application.id), rule).await.is(200);
    account.user(&world, "ann", &[]).await;

    let (mut ann, denial) = follow(&world, &account, "ann", &application.request(&[])).await;
    let link = format!("/me/{}/requests?application={}", account.id, application.id);
    denial.answers(403, &format!("{link}\">Request access"));
    ann.get(&link).await.says("Request access: AWS").says("Orders");
    ann.get("/me/applications?ui_locales=de").await.says("Zugriff beantragen");

    let form = ann.get(&format!("/me/requests/{group}")).await.form(&group);
    form.submit(&mut ann).await.answers(422, "500 characters");
    let form = form.with(&[("reason", "<b>Release")]);
    for _ in 0..2 {
        form.submit(&mut ann).await.says("Request sent: AWS").says(">Pending<");
    }

    let listed = account.ask(&world, 0, "GET", "/access-requests").await.is(200);
    let id = listed.items()[0]["id"].as_str().unwrap().to_owned();
    let path = format!("/me/approvals/{id}");
    ann.post(&path, &[("verdict", "approve")]).await.answers(422, ">Pending<");

    let (mut lena, page) = follow(&world, &account, "lena", &path).await;
    let page = page
        .says("&#60;b&#62;Release")
        .says("Orders")
        .says("deployer")
        .says("Approvals <span class=\"tag\">1<");
    let decision =
        page.form(&id).with(&[("verdict", "approve"), ("duration_s", "3600"), ("comment", "One hour")]);
    decision.submit(&mut lena).await.says("Approved: ann").says("No requests are waiting");
    lena.post(&path, &[("verdict", "deny")]).await.answers(422, "no longer possible");
    assert_eq!(lena.post("/me/cancel-request", &[("request", &id)]).await.status, 404);

    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    ada.get(&format!("/groups/{group}/users")).await.says("lena (request)");
    ann.get("/me/requests").await.says("One hour").says("Extend: AWS").says("End access: AWS");
    ann.get("/me/export").await.says("<b>Release").says("One hour");
    ann.get("").await.answers(403, ">My account<");
    let extension = ann.get(&format!("/me/requests/{group}")).await.says(">4 h<");
    assert!(!extension.text.contains(">30 min<"));
    ann.post("/me/cancel-request", &[("request", &id)]).await.says("Canceled: AWS");
    ann.get(&application.request(&[])).await.answers(403, "Request access");

    account.send(&world, 0, "PATCH", "/groups/AWS", json!({"requests": null})).await.is(200);
    ann.get(&application.request(&[])).await.answers(403, "Ask an administrator");
    let page = lena.get("/me/applications").await.says("My apps");
    assert!(!page.text.contains("/requests") && !page.text.contains("/approvals"), "{}", page.text);
}

#[tokio::test]
async fn many_are_approved_at_once_except_those_with_a_warning() {
    let world = World::new();
    let account = world.account().await;
    create_aws(&world, &account).await;
    account.role(&world, "desk", &["iam:users:*"]).await;
    let desk = account.user(&world, "desk", &["desk"]).await;
    let body = json!({"name": "cleo", "password": PASSWORD});
    world.post(0, account.at("/users")).by(&desk.token).json(&body).await.is(201);
    let risky = request_aws(&world, &account, &account.member(&world, "cleo").await.token).await;
    for name in ["ann", "ben"] {
        request_aws(&world, &account, &account.user(&world, name, &[]).await.token).await;
    }

    let mut lena = Visitor::sign_in(&world, &account, "lena").await;
    lena.get("").await.says("3 access requests");
    let page = lena.get("/me/approvals?select=all").await.says("may be able to sign in");
    let mut form = page.form("/approvals").with(&[("verdict", "approve")]);
    form.values.push(("request".to_owned(), risky.clone()));

    let mut ann = Visitor::sign_in(&world, &account, "ann").await;
    let path = format!("/me/approvals/{risky}");
    form.submit(&mut ann).await.says("Approved: 0 · Skipped: 3").says("No requests are waiting");
    assert_eq!(ann.get(&path).await.status, 404);
    assert_eq!(ann.post(&path, &[("verdict", "deny")]).await.status, 404);
    assert_eq!(ann.get("/access-requests").await.status, 403);

    form.submit(&mut lena).await.says("Approved: 2 · Skipped: 1");
    lena.get(&path).await.says("<bdi>desk</bdi>");

    account.ask(&world, 0, "DELETE", "/groups/AWS/members/users/ann").await.is(200);
    ann.get("/me/requests").await.says(">Removed<");

    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    ada.get("/search?q=governance").await.says("Access requests").says("Access reviews");
    ada.get("/access-requests?state=pending&user=cleo").await.says(">Decide<");
    ada.get("/access-requests?user=nobody").await.says("No matching requests");
    ada.get("/access-requests?until=2020-01-01")
        .await
        .says("No matching requests")
        .says("through 2020-01-01");
    assert_eq!(ada.get("/access-requests.csv?state=approved").await.text.lines().count(), 3);
    let page = ada.get(&format!("/access-requests/{risky}")).await;
    page.form(&risky).with(&[("verdict", "deny")]).submit(&mut ada).await.says("Denied: cleo");
}

#[tokio::test]
async fn an_eligible_user_is_marked_and_keeps_the_input_while_verifying_a_factor() {
    let world = World::new();
    let account = world.account().await;
    let group = create_aws(&world, &account).await;
    let user = account.user(&world, "ann", &[]).await;
    account.send(&world, 0, "POST", "/groups", json!({"name": "Staff"})).await.is(201);
    account.ask(&world, 0, "PUT", "/groups/Staff/members/users/ann").await.is(200);

    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let page = ada.get(&format!("/groups/{group}/requests")).await.says("lena");
    let form = page.form("/requests").with(&[("approval", ""), ("max_duration", "2 days")]);
    form.submit(&mut ada)
        .await
        .answers(422, "only members of chosen groups")
        .answers(422, "5 minutes to 1 day");
    let form = form.with(&[("who", "groups"), ("eligible", "Staff"), ("max_duration", "2h")]);
    let question = form.submit(&mut ada).await.says("Gains the right to activate").says("deployer");
    question.confirm(&mut ada).await.says("users activate it with MFA").says("Up to 2 hours");
    ada.get("/roles/deployer/users").await.says(">Eligible<").says("May activate");
    let page = ada.get(&format!("/users/{}", user.id)).await.says(">Eligible<").says("/roles/deployer");
    assert!(!page.text.contains("Remove from the group AWS"), "{}", page.text);

    let mut ann = Visitor::sign_in(&world, &account, "ann").await;
    let page = ann.get(&format!("/me/requests/{group}")).await.says("AWS requires two-step verification");
    let page =
        page.form(&group).with(&[("reason", "Incident")]).submit(&mut ann).await.answers(422, "/factors");

    let phone = Phone::enrol(&world, &account, &user.token).await;
    account.ask(&world, 0, "POST", "/users/ann/confirm-credentials").await.is(204);
    let kept = page.form(&group).submit(&mut ann).await.answers(401, "Nothing is lost");
    let page = ann.get(&format!("/oidc/{0}/sign-in?page=console&to=/me/{0}/signed-in", account.id)).await;
    let page = submit(&mut ann, &page, "sign-in", &[("login", "ann"), ("password", PASSWORD)]).await;
    submit(&mut ann, &page, "factor", &[("code", &phone.code(1))]).await;
    kept.form(&group).submit(&mut ann).await.says("Active: AWS").says("Incident");
}

#[tokio::test]
async fn the_page_of_a_group_warns_until_strict_mfa_is_on() {
    const WARNING: &str = "Strict MFA is off";

    let world = World::new();
    let account = world.account().await;
    let group = create_aws(&world, &account).await;
    account.send(&world, 0, "POST", "/groups", json!({"name": "Staff"})).await.is(201);
    let just_in_time =
        json!({"requests": {"eligible": ["Staff"], "approval": false, "max_duration_s": 3_600}});
    account.send(&world, 0, "PATCH", "/groups/AWS", just_in_time.clone()).await.is(200);

    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    ada.get(&format!("/groups/{group}")).await.says(WARNING);
    let form = ada.get(&format!("/groups/{group}/requests")).await.form("/requests");
    let saved =
        form.with(&[("eligible", "Staff"), ("strict_mfa", "true")]).submit(&mut ada).await.says("were saved");
    assert!(!saved.text.contains(WARNING));

    // A program that does not know the field leaves it on.
    let changed = account.send(&world, 1, "PATCH", "/groups/AWS", just_in_time).await.is(200);
    assert_eq!(changed.json["requests"]["strict_mfa"], true);
}
