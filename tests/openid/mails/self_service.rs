//! What users change about themselves, and what an administrator does about their addresses.

use serde_json::json;
use support::console::Visitor;
use support::harness::{Account, NEW_PASSWORD, PASSWORD, World};

use super::{Post, address, link_in, text};

#[tokio::test]
async fn an_own_new_address_on_the_profile_page_needs_its_link_or_code() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let ((_, old), (_, taken)) = (post.user(&account, "ann").await, post.user(&account, "bob").await);
    let shown = async || account.ask(&post, 1, "GET", "/users/ann").await.is(200).json;
    let mut ann = Visitor::enter(&post, &account, "ann").await;
    let new = address("ann");
    // The response does not tell whether another user has the address.
    for email in [&taken, &new] {
        let page = ann.post("/me/edit", &[("first_name", "Ann"), ("name", "ann"), ("email", email)]).await;
        page.says(&format!("in the email to {email}")).says("Code from the email");
    }
    let user = shown().await;
    assert_eq!((&user["first_name"], &user["email"]), (&json!("Ann"), &json!(old)));

    let page = ann.post("/me/edit", &[("name", "bob"), ("email", &new)]).await;
    page.answers(422, "Somebody else has this already").answers(422, "The other fields were not saved");
    let page = ann.post("/me/edit", &[("first_name", "Anna"), ("name", "ann"), ("email", &new)]).await;
    page.answers(422, "No email was sent").answers(422, "value=\"Anna\"");
    assert_eq!(shown().await, user);

    let link = link_in(&post.letter(&new, "Confirm your email address").await);
    post.use_link(2, &link, "address", &[]).await.is(200);
    let user = shown().await;
    assert_eq!((&user["email"], &user["email_verified"]), (&json!(new), &json!(true)));
    assert!(!ann.get("/me").await.says(&new).text.contains("Code from the email"));
}

#[tokio::test]
async fn the_limits_hold_on_every_api_and_page() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let ((mel, email), chief) = (post.user(&account, "mel").await, address("chief"));
    let mut root = Visitor::enter(&post, &account, &account.email).await;
    let client = json!({"name": "Wiki", "redirect_uris": ["https://wiki.example.com/callback"]});
    let client = account.send(&post, 0, "POST", "/clients", client).await.is(201).json;
    let page = format!("/applications/{}", client["id"].as_str().unwrap());
    root.get(&page).await.says("Users can change their own username");
    root.post("/settings/profile", &[("users_change_email", "true")]).await.says("Undo");
    assert!(!root.get(&page).await.text.contains("Users can change their own username"));

    let patch = |body| post.patch(1, account.at("/users/me")).by(&mel.token).json(&body);
    for body in [json!({"name": "admin"}), json!({"name": null}), json!({"email": chief})] {
        patch(body).await.says(403, "forbidden");
    }
    patch(json!({"name": "mel", "email": email, "first_name": "Mel"})).await.is(200);
    let older = post.put(2, format!("/iam/v1/users/{}", mel.id)).by(&mel.token);
    older.json(&json!({"email": chief})).await.is(403);

    let mut me = Visitor::enter(&post, &account, "mel").await;
    me.get("/me/edit").await.says("value=\"mel\" autocomplete=\"off\" readonly");
    let page = me.post("/me/edit", &[("first_name", "M"), ("name", "admin"), ("email", &email)]).await;
    page.answers(422, "role=\"alert\">Only an administrator can set this").answers(422, "value=\"M\"");

    root.post("/settings/profile", &[]).await.says("Undo");
    let ask = |email: &str| {
        post.put(1, account.at("/users/me/email")).by(&mel.token).json(&json!({"email": email}))
    };
    ask(&chief).await.says(403, "forbidden");
    ask(&email).await.is(202);
    let factors = format!("/oidc/{}/factors", account.id);
    let page = me.post(&factors, &[("step", "confirm_address"), ("email", &chief)]).await;
    page.answers(422, "Only an administrator can set this");
    me.post(&factors, &[("step", "confirm_address")]).await.says(&email);

    let bo = address("bo");
    account.send(&post, 0, "POST", "/invitations", json!({"emails": [bo]})).await.is(201);
    let link = link_in(&post.letter(&bo, "").await);
    assert!(!post.open_often(&link).await.contains("name=\"name\""));
    let named = post.use_link(0, &link, "invitation", &[("name", "admin"), ("new", NEW_PASSWORD)]).await;
    assert!(text(&named.is(422)).contains("Only an administrator can set this"));
    post.use_link(0, &link, "invitation", &[("new", NEW_PASSWORD)]).await;
    account.sign_in(&post, 1, &bo, NEW_PASSWORD).await.is(200);
}

#[tokio::test]
async fn an_undo_link_does_not_take_a_repaired_user_over_again() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let ((ada, owner), [first, second, fresh]) =
        (post.user(&account, "ada").await, ["x", "y", "z"].map(address));
    for email in [&first, &second] {
        post.patch(1, account.at("/users/me")).by(&ada.token).json(&json!({"email": email})).await.is(200);
    }
    assert!(!post.letter(&first, "has changed").await.text.contains("/link?t="));
    let undo = link_in(&post.letter(&owner, "has changed").await);
    account.send(&post, 0, "PATCH", "/users/ada", json!({"email": second})).await.is(200);
    post.get(2, &undo).await.is(200);
    account.send(&post, 0, "PATCH", "/users/ada", json!({"email": fresh})).await.is(200);
    post.get(2, &undo).await.is(410);
}

#[tokio::test]
async fn an_administrator_verifies_one_address_in_the_console() {
    let world = World::new();
    let account = world.account().await;
    // The page has the Unicode form, and the row has the ASCII form.
    let email = "ann@bücher.test".to_owned();
    let new = json!({"name": "ann", "email": email, "password": PASSWORD});
    let ann = account.send(&world, 0, "POST", "/users", new).await.is(201).json;
    let page = format!("/users/{}", ann["id"].as_str().unwrap());
    let mut root = Visitor::sign_in(&world, &account, &account.email).await;
    root.get(&format!("{page}?tab=security")).await.says("Not verified").says("Mark as verified");
    let verify = format!("{page}/verify-email");
    root.post(&verify, &[("email", "old@stories.test")]).await.answers(400, "current email address");
    let done = root.post(&verify, &[("email", &email)]).await.says("Verified by an administrator");
    assert!(!done.says("is now marked as verified").text.contains("Mark as verified"));
    assert_eq!(account.ask(&world, 2, "GET", "/users/ann").await.is(200).json["email_verified"], true);
}
