//! The page of one user, and what administrators do there.

use conclave::dev::ParsedMail;
use conclave::http::query::encode;
use conclave::node::Node;
use serde_json::json;
use support::browser::{hidden, posted};
use support::client::Client;
use support::console::{Page, Visitor};
use support::harness::sending::SENDING;
use support::harness::{Account, OPENID_BASE, PASSWORD, World, eventually, unique};
use support::phone::Phone;

/// Presses "Undo".
pub(super) async fn undo(visitor: &mut Visitor, page: &Page) -> Page {
    let notice = page.text.split_once("role=\"status\"").unwrap().1;
    let fields = hidden(notice);
    let form: Vec<(&str, &str)> =
        fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    visitor.post(between(notice, "action=\""), &form).await
}

fn between<'p>(page: &'p str, start: &str) -> &'p str {
    page.split_once(start).unwrap().1.split_once('"').unwrap().0
}

#[tokio::test]
async fn who_cannot_sign_in_is_let_in_by_one_click() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    let mut admin = Visitor::sign_in(&world, &account, &account.email).await;
    let page = format!("/users/{}", ann.id);
    admin.get(&page).await.says("<span class=\"state good\">Active</span>");

    account.sign_in(&world, 0, "ann", "wrong").await.is(401);
    let text = admin.get(&page).await.text;
    let order = ["<b>Can sign in", "<h2>Groups", "<h2>Applications", "<h2>Roles"]
        .map(|part| text.find(part).unwrap());
    assert!(order.is_sorted() && !text.contains("in a row"), "{text}");

    for _ in 0..4 {
        account.sign_in(&world, 0, "ann", "wrong").await.is(401);
    }
    let locked = admin.get(&page).await.says("<b>Locked out</b> after 5 wrong passwords from 127.0.0.1");
    assert!(!locked.text.contains("Can sign in"));
    admin.post(&format!("{page}/unlock"), &[]).await.says("The user was unlocked.");
    account.sign_in(&world, 1, "ann", PASSWORD).await.is(200);

    let disabled = admin.post(&format!("{page}/disable"), &[]).await;
    let disabled = disabled.says("signed out of Conclave").says("<b>Disabled</b> by <bdi>Ada</bdi>");
    account.sign_in(&world, 2, "ann", PASSWORD).await.is(401);
    undo(&mut admin, &disabled).await.says("can sign in again");
    account.sign_in(&world, 0, "ann", PASSWORD).await.is(200);
    admin.get(&format!("{page}?tab=activity")).await.says("/audit?address=127.0.0.1\"");
    let session = admin.get(&format!("{page}?tab=sessions")).await.says("from 127.0.0.1").field("session");
    let ended = admin.post(&format!("{page}/end-session"), &[("session", session.as_str())]).await;
    ended.says("The session was revoked").says("No active sessions");
    account.sign_in(&world, 0, "ann", PASSWORD).await.is(200);
    admin.post(&format!("{page}/end-sessions"), &[]).await.says("No active sessions");
}

#[tokio::test]
async fn two_who_edit_a_user_see_both_versions() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    let edit = format!("/users/{}/edit", ann.id);
    let mut one = Visitor::sign_in(&world, &account, &account.email).await;
    let mut other = Visitor::sign_in(&world, &account, &account.email).await;
    let form = one.get(&edit).await.says("Edit ");
    let revision = between(&form.text, "name=\"revision\" value=\"");
    let names = |first, revision| [("first_name", first), ("name", "ann"), ("revision", revision)];

    other.post(&edit, &names("Olu", revision)).await.says("Saved.");
    let stale = one.post(&edit, &names("Anna", revision)).await;
    assert_eq!(stale.status, 422);
    for shown in ["Save my version", "<bdi>Olu</bdi>", "<bdi>Anna</bdi>"] {
        assert!(stale.text.contains(shown), "{shown}: {}", stale.text);
    }
    let newest = between(&stale.text, "name=\"revision\" value=\"");
    let saved = one.post(&edit, &names("Anna", newest)).await.says("<h1><bdi>Anna</bdi></h1>");
    undo(&mut one, &saved).await.says("<h1><bdi>Olu</bdi></h1>");

    let taken = one.post(&edit, &[("name", "ann"), ("email", account.email.as_str())]).await;
    assert!(
        taken.status == 422 && taken.text.contains("Another user has this email address"),
        "{}",
        taken.text
    );
}

#[tokio::test]
async fn roles_are_given_one_by_one_or_as_a_colleague_has_them() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "clerk", &["orders:read"]).await;
    let ann = account.user(&world, "ann", &[]).await;
    account.user(&world, "ben", &["clerk"]).await;
    let mut admin = Visitor::sign_in(&world, &account, &account.email).await;
    let page = format!("/users/{}", ann.id);
    let asked = format!("{page}?permission=orders:read");

    let unknown = admin.post(&format!("{page}/add-role"), &[("role", "clrk")]).await;
    assert!(unknown.status == 422 && unknown.text.contains("Did you mean"), "{}", unknown.text);
    let added = admin
        .post_and_confirm(&format!("{page}/add-role"), &[("role", "clerk")])
        .await
        .says("clerk was assigned");
    undo(&mut admin, &added).await.says("clerk was removed");
    admin.get(&asked).await.says("No role grants it");

    let same = admin.post_and_confirm(&format!("{page}/same-roles"), &[("colleague", "ben")]).await;
    let same = same.says("has the same roles as");
    admin.get(&asked).await.says("Granted by clerk");
    undo(&mut admin, &same).await.says("The previous roles were restored");
    admin.get(&asked).await.says("No role grants it");
}

#[tokio::test]
async fn a_user_is_deleted_at_once_by_the_typed_name_alone() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    let mut admin = Visitor::sign_in(&world, &account, &account.email).await;
    let delete = format!("/users/{}/delete-now", ann.id);
    admin.get(&delete).await.says("This cannot be undone");
    let refused = admin.post(&delete, &[("name", "anna")]).await;
    assert!(refused.status == 422 && refused.text.contains("Nothing was deleted"), "{}", refused.text);
    account.sign_in(&world, 0, "ann", PASSWORD).await.is(200);
    admin.post(&delete, &[("name", "Ann")]).await.says("was deleted permanently");
    account.sign_in(&world, 1, "ann", PASSWORD).await.is(401);
    assert_eq!(admin.get(&format!("/users/{}", ann.id)).await.status, 404);
}

#[tokio::test]
async fn who_may_only_read_has_no_buttons_and_others_see_nothing() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "reader", &["iam:users:read"]).await;
    let ann = account.user(&world, "ann", &["reader"]).await;
    let ben = account.user(&world, "ben", &[]).await;
    let page = format!("/users/{}", ben.id);

    let mut reader = Visitor::sign_in(&world, &account, "ann").await;
    let shown = reader.get(&page).await.says("<h1><bdi>ben</bdi></h1>");
    for verb in ["disable", "add-role", "end-sessions", "delete", "edit", "password"] {
        assert!(!shown.text.contains(&format!("{}/{verb}\"", ben.id)), "{verb}");
    }
    for form in ["disable", "delete", "add-role"] {
        let refused = reader.post(&format!("{page}/{form}"), &[("name", "ben"), ("role", "reader")]).await;
        assert_eq!(refused.status, 403, "{form}: {}", refused.text);
    }

    reader.get(&format!("{page}?tab=sessions")).await.answers(403, "iam:sessions:read");
    reader.get(&format!("{page}?tab=activity")).await.answers(403, "iam:audit:read");
    reader
        .post(&format!("{page}/password"), &[("new_password", PASSWORD)])
        .await
        .answers(403, "iam:users:write");

    let mut stranger = Visitor::sign_in(&world, &account, "ben").await;
    assert_eq!(stranger.get(&format!("/users/{}", ann.id)).await.status, 403);
    // The answer does not tell what she is called.
    for name in ["ann", "anna"] {
        let refused = stranger.post(&format!("/users/{}/delete-now", ann.id), &[("name", name)]).await;
        refused.answers(403, "Missing permission: iam:users:write");
    }
    assert!(!stranger.get("/me").await.text.contains(&format!("/console/{}/users", account.id)));
}

#[tokio::test]
async fn the_same_form_about_another_user_is_another_request() {
    let world = World::new();
    let account = world.account().await;
    let mut admin = Visitor::sign_in(&world, &account, &account.email).await;
    for name in ["ann", "ben"] {
        let user = account.user(&world, name, &[]).await;
        admin.post(&format!("/users/{}/disable", user.id), &[("once", "1")]).await.says("Disabled");
        let found = account.ask(&world, 1, "GET", &format!("/users/{name}")).await.is(200);
        assert_eq!(found.text("status"), "disabled");
    }
}

#[tokio::test]
async fn an_administrator_sets_a_password_and_renames_a_factor() {
    let world = World::new();
    let account = world.account().await;
    let (ann, ben) = (account.user(&world, "ann", &[]).await, account.user(&world, "ben", &[]).await);
    let mut admin = Visitor::sign_in(&world, &account, &account.email).await;
    let form = format!("/users/{}/password", ann.id);
    admin.get(&format!("/users/{}?tab=security", ann.id)).await.says(&form).says("No MFA");
    admin.post(&form, &[]).await.answers(422, "Enter a password");
    admin.post(&form, &[("new_password", "short")]).await.answers(422, "at least 15 characters");
    let new = "another horse without any battery";
    admin.post(&form, &[("new_password", new)]).await.says("inside applications may continue");
    world.get(1, account.at("/users/me")).by(&ann.token).await.is(401);
    account.sign_in(&world, 2, "ann", new).await.is(200);
    admin
        .post(&format!("/users/{}/password", account.root), &[("new_password", new)])
        .await
        .answers(400, "My account");

    Phone::enrol(&world, &account, &ben.token).await;
    let page = admin.get(&format!("/users/{}?tab=security", ben.id)).await;
    let (factor, form) =
        (between(&page.text, "rename-factor?factor="), format!("/users/{}/rename-factor", ben.id));
    admin.get(&format!("{form}?factor={factor}")).await.says("Rename factor");
    admin.post(&form, &[("factor", factor)]).await.answers(422, "1 to 200 characters");
    admin.post(&form, &[("factor", factor), ("label", "Work phone")]).await.says("<bdi>Work phone</bdi>");
}

#[tokio::test]
async fn an_administrator_sends_the_link_that_verifies_an_email_address() {
    let client = Client::new(SENDING.nodes.iter().map(Node::http_address).collect());
    let account = Account::open(&client).await;
    let email = format!("ann-{}@stories.test", unique());
    let body = json!({"name": "ann", "email": email, "password": PASSWORD});
    let ann = account.send(&client, 0, "POST", "/users", body).await.is(201).text("id");
    let mut admin = Visitor::enter(&client, &account, &account.email).await;
    let tab = format!("/users/{ann}?tab=security");
    admin.get(&tab).await.says("Send verification email");
    admin.post(&format!("/users/{ann}/mail-confirmation"), &[]).await.says("is on its way");
    let letter = eventually("the link", async || {
        let mails = SENDING.mailbox.mails();
        mails.iter().map(|(_, mail)| ParsedMail::read(mail.as_bytes())).find(|letter| letter.to == email)
    })
    .await;
    let link = letter.text.lines().find(|line| line.starts_with(OPENID_BASE)).unwrap();
    let token = link.split("t=").nth(1).unwrap().split('&').next().unwrap();
    client.post(1, account.at("/email/confirm")).json(&json!({"token": token})).await.is(204);
    assert!(!admin.get(&tab).await.says("Verified").text.contains("Send verification email"));
}

#[tokio::test]
async fn the_access_of_an_application_is_revoked_on_the_page_of_its_user() {
    const CALLBACK: &str = "https://orders.stories.test/callback";
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    let mut admin = Visitor::sign_in(&world, &account, &account.email).await;
    let body = json!({"name": "Orders", "redirect_uris": [CALLBACK], "type": "public"});
    let id = account.send(&world, 0, "POST", "/clients", body).await.is(201).text("id");
    let client = [("client_id", id.as_str()), ("redirect_uri", CALLBACK)];
    // The PKCE values are those of RFC 7636, appendix B.
    let request = [
        ("response_type", "code"),
        ("scope", "openid"),
        ("code_challenge", "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"),
        ("code_challenge_method", "S256"),
    ];
    let path = format!("/oidc/{}/authorize?{}", account.id, encode(&[&client[..], &request].concat()));
    let back = Visitor::enter(&world, &account, "ann").await.browser.send("GET", &path, &[]).await;
    let code = back.header("location").and_then(|to| to.split("code=").nth(1)).unwrap();
    let exchange = [
        ("grant_type", "authorization_code"),
        ("code", code.split('&').next().unwrap()),
        ("code_verifier", "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"),
    ];
    let tokens =
        posted(world.post(2, format!("/oidc/{}/token", account.id)), &[&client[..], &exchange].concat());
    let token = tokens.await.is(200).text("access_token");
    let userinfo = format!("/oidc/{}/userinfo", account.id);
    world.get(0, userinfo.clone()).by(&token).await.is(200);

    let page = format!("/users/{}", ann.id);
    admin.get(&page).await.says("Revoke access for Orders");
    let revoked = admin.post(&format!("{page}/revoke-access"), &[("client", &id)]).await.says("were revoked");
    assert!(!revoked.text.contains("Connected applications"));
    world.get(1, userinfo).by(&token).await.is(401);
}

#[tokio::test]
async fn a_recovery_shows_what_it_revokes_and_then_offers_a_link() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    Phone::enrol(&world, &account, &ann.token).await;
    let mut admin = Visitor::sign_in(&world, &account, &account.email).await;
    let page = format!("/users/{}", ann.id);
    let recover = format!("{page}/recover");

    admin.get(&page).await.says(&recover);
    admin.get(&recover).await.says("<dt>Sessions</dt><dd>1</dd>").says("<dt>MFA factors</dt><dd>1</dd>");
    admin.post(&recover, &[("email", "nonsense")]).await.answers(422, "id=\"email-error\"");
    admin.post(&recover, &[("email", account.email.as_str())]).await.answers(422, "Another user has");
    world.get(1, account.at("/users/me")).by(&ann.token).await.is(200);

    let recovered = admin.post(&recover, &[("email", "ann@stories.test")]).await;
    recovered.says("User recovered").says(&format!("{page}/password-link"));
    world.get(2, account.at("/users/me")).by(&ann.token).await.is(401);
    admin.post(&format!("{page}/password-link"), &[]).await.says("/link?t=");
    admin.get(&format!("{page}?tab=activity")).await.says("after a takeover");
}

#[tokio::test]
async fn the_page_warns_of_an_author_of_credentials_with_fewer_rights() {
    const WARNING: &str = "Somebody with fewer rights";
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "helpdesk", &["iam:users:*"]).await;
    account.role(&world, "auditor", &["iam:audit:read"]).await;
    let help = account.user(&world, "help", &["helpdesk"]).await;
    let body = json!({"name": "ann", "password": PASSWORD});
    let ann = world.post(0, account.at("/users")).by(&help.token).json(&body).await.is(201).text("id");
    let mut admin = Visitor::sign_in(&world, &account, &account.email).await;
    let page = format!("/users/{ann}?tab=security");
    let recover = format!("/users/{ann}/recover");
    assert!(!admin.get(&page).await.says("Credentials set by <bdi>help</bdi>").text.contains(WARNING));

    account.ask(&world, 0, "PUT", "/users/ann/roles/auditor").await.is(200);
    admin.get(&page).await.says(WARNING).says("Recover user");
    let mut helpdesk = Visitor::enter(&world, &account, "help").await;
    assert_eq!(helpdesk.get(&recover).await.status, 403);

    admin.post(&recover, &[]).await.says("User recovered");
    let after = admin.get(&page).await.says("Password and email");
    assert!(!after.text.contains(WARNING) && !after.text.contains("Credentials set by"));
}
