//! People who become users by a mail: because somebody has invited them, or by themselves.

use serde_json::{Value, json};
use support::client::{Client, Reply};
use support::harness::{Account, NEW_PASSWORD, OPENID_BASE, PASSWORD, World};
use support::mailbox::Mailbox;
use support::openid::set_address;

use super::{Post, address, link_in, text};

impl Post {
    /// Whether that user may do something, who signs in first.
    async fn may(&self, account: &Account, login: &str, permission: &str) -> Value {
        let token = account.sign_in(self, 1, login, PASSWORD).await.is(200).text("access_token");
        let check = self.get(2, account.at(&format!("/check?permission={permission}"))).by(&token);
        check.await.is(200).json["allowed"].clone()
    }
}

/// The cookie of somebody whom a page has signed in.
pub(super) fn cookie_in(reply: &Reply) -> String {
    reply.header("set-cookie").unwrap().split(';').next().unwrap().to_owned()
}

#[tokio::test]
async fn whoever_is_invited_chooses_a_password_and_has_the_roles() {
    let post = Post::new();
    let account = Account::open(&post).await;
    account.role(&post, "writer", &["docs:write"]).await;
    let (ann, eve) = (address("ann"), address("eve"));
    let body = json!({"emails": [format!("Ann Lee <{ann}>; {eve}")], "roles": ["writer"], "language": "de"});
    let sent = account.send(&post, 0, "POST", "/invitations", body).await.is(201).json;
    let link = link_in(&post.letter(&ann, "Ihre Einladung").await);
    let withdrawn = link_in(&post.letter(&eve, "Ihre Einladung").await);
    let id = sent["items"][1]["id"].as_str().unwrap();
    account.ask(&post, 1, "DELETE", &format!("/invitations/{id}")).await.is(204);
    post.get(2, &withdrawn).await.is(410);

    assert!(post.open_often(&link).await.contains(&ann));
    let accept = |node, typed: &[(&str, &str)]| post.use_link(node, &link, "invitation", typed);
    accept(0, &[("name", "ann"), ("new", "password")]).await.is(422);
    let signed_in = accept(1, &[("name", "ann"), ("new", PASSWORD)]).await.is(303);
    let apps = post.get(2, format!("/oidc/{}/apps", account.id)).header("cookie", &cookie_in(&signed_in));
    assert!(text(&apps.await.is(200)).contains("angemeldet"), "the pages keep the invitation's language");
    assert_eq!(post.may(&account, &ann, "docs:write").await, true);
    accept(2, &[("name", "bob"), ("new", PASSWORD)]).await.is(410);
    let left = account.ask(&post, 0, "GET", "/invitations").await.is(200);
    assert!(left.items().is_empty(), "{}", left.json);
}

#[tokio::test]
async fn an_invitation_sets_a_username_and_attributes_and_ends_at_my_apps() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let wiki = json!({"id": "wiki", "name": "Wiki", "home_page": "https://wiki.stories.test"});
    account.send(&post, 0, "POST", "/clients", wiki).await.is(201);
    let (ann, eve) = (address("ann"), address("eve"));
    let invite = async |emails: Value, name: &str| {
        let body = json!({"emails": emails, "name": name, "attributes": {"floor": 3}});
        account.send(&post, 0, "POST", "/invitations", body).await
    };
    invite(json!([ann, eve]), "lee").await.is(400);
    assert_eq!(invite(json!([ann]), "lee").await.is(201).json["items"][0]["name"], "lee");
    invite(json!([eve]), "lee").await.is(201);

    let link = link_in(&post.letter(&ann, "nvit").await);
    assert!(post.open_often(&link).await.contains("<input id=\"name\" value=\"lee\""));
    let signed_in = post.use_link(1, &link, "invitation", &[("new", PASSWORD)]).await.is(303);
    assert!(signed_in.header("location").unwrap().ends_with(&format!("/me/{}/applications", account.id)));
    assert_eq!(account.ask(&post, 2, "GET", "/users/lee/attributes").await.is(200).json, json!({"floor": 3}));
    invite(json!([address("bob")]), "LEE").await.is(409);

    // The other invitation has lost its username, and nothing else.
    let link = link_in(&post.letter(&eve, "nvit").await);
    assert!(post.open_often(&link).await.contains("name=\"name\" value=\"\""));
    post.use_link(1, &link, "invitation", &[("name", "eve"), ("new", PASSWORD)]).await.is(303);
    assert_eq!(account.ask(&post, 2, "GET", "/users/eve/attributes").await.is(200).json, json!({"floor": 3}));
}

#[tokio::test]
async fn without_a_mail_server_administrators_hand_links_on() {
    let world = World::new();
    let post = Post { client: Client::clone(&world), mailbox: Mailbox::open().await };
    let account = Account::open(&post).await;
    set_address(&post, &account).await;
    let path = |shown: &Value| shown["link"].as_str().unwrap().strip_prefix(OPENID_BASE).unwrap().to_owned();
    let ann = address("ann");
    let body = json!({"emails": [ann]});
    let sent = account.send(&post, 0, "POST", "/invitations", body).await.is(201).json;
    let invitation = path(&sent["items"][0]);
    post.use_link(1, &invitation, "invitation", &[("name", "ann"), ("new", PASSWORD)]).await.is(303);
    let shown = account.ask(&post, 2, "POST", "/users/ann/password-link").await.is(201).json;
    assert!(text(&post.get(0, path(&shown)).await.is(200)).contains("name=\"new\""));
    post.use_link(1, &path(&shown), "password", &[("new", NEW_PASSWORD)]).await.is(200);
    account.sign_in(&post, 2, &ann, NEW_PASSWORD).await.is(200);
    // No mail has shown that the address is hers.
    let user = account.ask(&post, 0, "GET", "/users/ann").await.is(200);
    assert_eq!(user.json["email_verified"], false);
    let listed = account.ask(&post, 1, "GET", "/mail").await.is(200);
    let states: Vec<&Value> = listed.items().iter().map(|mail| &mail["state"]).collect();
    assert_eq!(states, ["shown", "shown"]);
    post.use_link(2, &path(&shown), "password", &[("new", PASSWORD)]).await.is(410);
    account.ask(&post, 0, "POST", "/users/me/password-link").await.is(403);
}

#[tokio::test]
async fn whoever_registers_shows_first_that_the_address_is_theirs() {
    let post = Post::new();
    let account = Account::open(&post).await;
    account.role(&post, "reader", &["docs:read"]).await;
    let (_, known) = post.user(&account, "ann").await;
    let (new, page) = (address("bob"), format!("/oidc/{}/registration", account.id));
    let open = json!({"registration": {"open": true, "roles": ["reader"]}});
    account.send(&post, 0, "PATCH", "/settings", open).await.is(200);
    let ask = async |node, email: &str| {
        let asked = text(&post.form(node, &page, &[("email", email)]).await.is(200));
        asked.replace(email, "...")
    };
    assert_eq!(ask(1, &new).await, ask(2, &known).await, "nobody learns who has an account");
    // Who is a user already has forgotten that, and perhaps the password.
    post.letter(&known, "new password").await;

    let link = link_in(&post.letter(&new, "registration").await);
    assert!(post.open_often(&link).await.contains(&new));
    account.sign_in(&post, 0, &new, PASSWORD).await.is(401);
    post.use_link(1, &link, "invitation", &[("new", PASSWORD)]).await.is(303);
    assert_eq!(post.may(&account, &new, "docs:read").await, true);
    let shown = account.ask(&post, 2, "GET", &format!("/users/{new}")).await.is(200);
    assert_eq!(shown.json["email_verified"], true);
}

#[tokio::test]
async fn an_invited_person_gets_the_roles_by_registering_or_by_a_reset() {
    let post = Post::new();
    let account = Account::open(&post).await;
    account.role(&post, "editor", &["docs:write"]).await;
    let (bo, cy, di) = (address("bo"), address("cy"), address("di"));
    let body =
        json!({"emails": [format!("Lee, Bo <{bo}>; Roy, Cy <{cy}>\nDi Fox\t{di}.")], "roles": ["editor"]});
    account.send(&post, 0, "POST", "/invitations", body).await.is(201);
    let page = |name: &str| format!("/oidc/{}/{name}", account.id);
    post.form(1, &page("reset"), &[("login", &cy)]).await.is(200);
    let open = json!({"registration": {"open": true}, "registration_domains": ["stories.test"], "registration_needs_approval": true});
    account.send(&post, 0, "PATCH", "/settings", open).await.is(200);
    post.form(2, &page("registration"), &[("email", &bo)]).await.is(200);
    for person in [&bo, &cy] {
        let link = link_in(&post.letter(person, "registration").await);
        let typed = [("first_name", "B\to"), ("last_name", "Lee"), ("new", PASSWORD), ("ui_locales", "de")];
        let again = text(&post.use_link(0, &link, "invitation", &typed).await.is(422));
        assert!(
            again.contains("id=\"first-name-error\" role=\"alert\">Verwenden Sie")
                && again.contains("value=\"Lee\""),
            "{again}"
        );
        post.use_link(1, &link, "invitation", &[("new", PASSWORD)]).await.is(303);
        assert_eq!(post.may(&account, person, "docs:write").await, true);
    }
    let outside = post.form(0, &page("registration"), &[("email", "eve@x.example")]).await.is(422);
    assert!(text(&outside).contains("If you were invited"));

    // An existing user does not get the invitation, and its page leads to the sign-in.
    let link = link_in(&post.letter(&di, "invitation").await);
    account.send(&post, 0, "POST", "/users", json!({"email": di, "password": PASSWORD})).await.is(201);
    let taken = text(&post.get(1, &link).await.is(409));
    assert!(taken.contains("already an account") && taken.contains("/sign-in?"), "{taken}");
    assert_eq!(post.may(&account, &di, "docs:write").await, false);
}

#[tokio::test]
async fn a_registration_that_needs_approval_is_announced_at_each_step() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let open = json!({"registration": {"open": true}, "registration_needs_approval": true});
    account.send(&post, 0, "PATCH", "/settings", open).await.is(200);
    let page = |name: &str| format!("/oidc/{}/{name}", account.id);
    let (ann, eve) = (address("ann"), address("eve"));
    for person in [&ann, &eve] {
        post.form(0, &page("registration"), &[("email", person)]).await.is(200);
        let link = link_in(&post.letter(person, "Finish your registration").await);
        let waiting = post.use_link(1, &link, "invitation", &[("new", PASSWORD)]).await.is(200);
        assert!(text(&waiting).contains("You will get an email"));
    }
    assert!(post.letter(&account.email, "needs approval").await.text.contains("/users?state=waiting"));
    for (password, is_told) in [(PASSWORD, true), (NEW_PASSWORD, false)] {
        let tried = post
            .form(2, &page("sign-in"), &[("page", "apps"), ("login", &ann), ("password", password)])
            .await
            .is(422);
        assert_eq!(text(&tried).contains("waiting for approval"), is_told);
    }
    post.form(0, &page("reset"), &[("login", &ann)]).await.is(200);
    post.letter(&ann, "waiting for approval").await;
    account.ask(&post, 1, "POST", &format!("/users/{ann}/enable")).await.is(200);
    post.letter(&ann, "is approved").await;
    account.ask(&post, 2, "DELETE", &format!("/users/{eve}")).await.is(204);
    post.letter(&eve, "not approved").await;
}

#[tokio::test]
async fn addresses_that_get_no_email_are_named() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let invite =
        async |email: &str| account.send(&post, 0, "POST", "/invitations", json!({"emails": [email]})).await;
    let ann = address("ann");
    for _ in 0..3 {
        assert_eq!(invite(&ann).await.is(201).json.get("skipped"), None);
    }
    assert_eq!(
        invite(&ann).await.is(201).json,
        json!({"items": [], "skipped": [{"email": ann, "reason": "too_many_emails"}]})
    );

    let broken = "ann..lee@stories.test";
    assert!(invite(broken).await.is(400).text("detail").contains(broken));
    account.send(&post, 1, "PUT", "/users/me/email", json!({"email": broken})).await.is(400);
    account.send(&post, 0, "PATCH", "/settings", json!({"registration": {"open": true}})).await.is(200);
    let page = post
        .form(2, &format!("/oidc/{}/registration", account.id), &[("email", "ann@stories.test.")])
        .await
        .is(422);
    assert!(text(&page).contains("like name@example.com"));
    // This route sends no email.
    account.send(&post, 0, "POST", "/users", json!({"email": broken, "password": PASSWORD})).await.is(201);
}

#[tokio::test]
async fn a_user_without_a_password_chooses_one_by_a_link() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let create = async |body: Value| account.send(&post, 0, "POST", "/users", body).await;
    assert_eq!(create(json!({"name": "ann", "invite": true})).await.is(400).json["field"], "email");
    let (ann, bob) = (address("ann"), address("bob"));
    create(json!({"name": "ann", "email": ann, "invite": true, "language": "de"})).await.is(201);
    let link = link_in(&post.letter(&ann, "Wählen Sie Ihr Passwort").await);
    let body = json!({"token": link.split_once("?t=").unwrap().1, "password": PASSWORD});
    let complete = || post.post(1, account.at("/password-reset/complete")).json(&body);
    assert!(complete().await.status < 300);
    complete().await.is(410);
    account.sign_in(&post, 2, &ann, PASSWORD).await.is(200);

    create(json!({"email": bob, "passwordless": true})).await.is(201);
    post.post(1, account.at("/password-reset")).json(&json!({"login": bob})).await.is(202);
    assert!(post.letter(&bob, "Choose your password").await.text.contains("no password yet"));
}

#[tokio::test]
async fn a_first_password_signs_in_and_has_no_notice() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let ann = address("ann");
    account.send(&post, 0, "POST", "/users", json!({"email": ann, "invite": true})).await.is(201);
    let link = link_in(&post.letter(&ann, "Choose your password").await);
    assert!(post.open_often(&link).await.contains(">Choose a password</button>"));

    // A double click.
    for node in 0..2 {
        let done = post.use_link(node, &link, "password", &[("new", PASSWORD)]).await.is(303);
        assert!(done.header("location").unwrap().contains("/me/") && done.header("set-cookie").is_some());
    }

    post.post(1, account.at("/password-reset")).json(&json!({"login": ann})).await.is(202);
    let link = link_in(&post.letter(&ann, "new password").await);
    assert!(post.letters(&ann).iter().all(|letter| !letter.subject.contains("has changed")));
    post.use_link(2, &link, "password", &[("new", NEW_PASSWORD)]).await.is(200);
    post.letter(&ann, "has changed").await;
}

#[tokio::test]
async fn a_first_password_opens_no_session_past_a_guard() {
    let post = Post::new();
    let mfa = json!({"second_factor": {"required": true, "grace_days": 0}, "confirm": true});
    for (method, path, body, status) in
        [("PATCH", "/settings", mfa, 200), ("POST", "/users/ann/disable", json!({}), 410)]
    {
        let account = Account::open(&post).await;
        let ann = address("ann");
        let user = json!({"name": "ann", "email": ann, "invite": true});
        account.send(&post, 0, "POST", "/users", user).await.is(201);
        let link = link_in(&post.letter(&ann, "Choose your password").await);
        account.send(&post, 0, method, path, body).await.is(200);

        post.use_link(1, &link, "password", &[("new", PASSWORD)]).await.is(status);
        let sessions = account.ask(&post, 2, "GET", "/users/ann/sessions").await.is(200);
        assert!(sessions.items().is_empty(), "{path}");
    }
}

#[tokio::test]
async fn an_invitation_gives_its_groups_while_its_author_could() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let group = async |name: &str| {
        account.send(&post, 0, "POST", "/groups", json!({"name": name})).await.is(201).text("id")
    };
    let (staff, gone) = (group("Staff").await, group("Gone").await);
    account.role(&post, "inviter", &["iam:users:write"]).await;
    account.role(&post, "grouper", &["iam:groups:write"]).await;
    let author = account.user(&post, "author", &["inviter"]).await.token;
    let (ann, bob) = (address("ann"), address("bob"));
    let body = json!({"emails": [ann, bob], "groups": ["Staff", gone]});
    let invite = || post.post(0, account.at("/invitations")).by(&author).json(&body);
    invite().await.is(403);
    account.ask(&post, 0, "PUT", "/users/author/roles/grouper").await.is(200);
    invite().await.is(201);
    account.ask(&post, 0, "DELETE", &format!("/groups/{gone}")).await.is(204);
    assert_eq!(
        account.ask(&post, 1, "GET", "/invitations").await.is(200).items()[0]["groups"],
        json!([staff])
    );

    let accept = async |email: &str| {
        let link = link_in(&post.letter(email, "Your invitation").await);
        let body = json!({"token": link.split_once("?t=").unwrap().1, "password": PASSWORD});
        post.post(2, account.at("/invitations/accept")).json(&body).await
    };
    let id = accept(&ann).await.is(201).text("id");
    let groups = account.ask(&post, 1, "GET", &format!("/users/{id}/groups")).await.is(200);
    assert_eq!((groups.items().len(), &groups.items()[0]["id"]), (1, &json!(staff)));
    account.ask(&post, 0, "DELETE", "/users/author/roles/grouper").await.is(200);
    accept(&bob).await.is(410);
}

#[tokio::test]
async fn an_import_sends_no_email_unless_it_invites() {
    let post = Post::new();
    let account = Account::open(&post).await;
    let (ann, bob, cy) = (address("ann"), address("bob"), address("cy"));
    account.import(&post, "").file("users.csv", format!("email\n{ann}\n")).run().await;
    let file = format!("email,active,language\n{bob},no,\n{cy},yes,de_AT\n");
    account.import(&post, "invite=true").file("users.csv", file).run().await;
    let link = link_in(&post.letter(&cy, "Wählen Sie Ihr Passwort").await);
    let body = json!({"token": link.split_once("?t=").unwrap().1, "password": PASSWORD});
    assert!(post.post(1, account.at("/password-reset/complete")).json(&body).await.status < 300);
    account.sign_in(&post, 2, &cy, PASSWORD).await.is(200);
    assert!(post.letters(&ann).is_empty() && post.letters(&bob).is_empty());
}
