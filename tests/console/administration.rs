//! The console under an access policy for administration.

use serde_json::json;
use support::administration::{outside, restrict};
use support::browser::{hidden, posted};
use support::console::{Page, Visitor};
use support::harness::{Account, OPENID_BASE, PASSWORD, World};
use support::phone::Phone;

/// Requires the page of a denial from each route below `prefix` that needs a session.
pub(crate) async fn assert_all_denied(visitor: &Visitor, prefix: &str) {
    const ID: &str = "00000000-0000-0000-0000-000000000000";
    let browser = &visitor.browser;

    for route in conclave::console::routes() {
        if route.pattern.strip_prefix(prefix).is_none_or(|rest| matches!(rest, "/enter" | "/sign-in-link")) {
            continue;
        }
        let path = route.pattern.replace("{account}", &visitor.account);
        let parts: Vec<_> =
            path.split('/').map(|part| if part.starts_with('{') { ID } else { part }).collect();
        let mut ask = outside(browser.client.ask(0, route.method, parts.join("/")))
            .header("cookie", &browser.cookies());
        if route.method == "POST" {
            ask = posted(ask, &[]).header("origin", OPENID_BASE);
        }

        let reply = ask.await.is(403);
        let text = String::from_utf8_lossy(&reply.body);
        assert!(text.contains("Your IP address") && text.contains("href=\"/me/"), "{}: {text}", route.name);
    }
}

#[tokio::test]
async fn from_outside_the_root_user_gets_only_my_account() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    restrict(&world, &account, &json!({})).await;

    assert_all_denied(&ada, "/console/{account}").await;
    for path in [format!("/me/{}", account.id), format!("/me/{}/security", account.id)] {
        outside(world.get(0, path)).header("cookie", &ada.browser.cookies()).await.is(200);
    }
    ada.get("/users").await.says(&account.email);
}

#[tokio::test]
async fn a_weak_sign_in_leads_to_a_factor_and_back() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "all", &["*"]).await;
    // No requirement for a sign-in locks a service account out.
    let robot = Account { token: account.service(&world, "robot", &["all"]).await.token, ..account.clone() };
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;

    restrict(&world, &robot, &json!({"outside": null, "require": "aal2"})).await;
    let page = ada.get("/users").await.answers(403, "Set up MFA");
    assert!(page.text.contains("page=console_step_up"), "{}", page.text);

    restrict(&world, &robot, &json!({"state": "report_only"})).await;
    let phone = Phone::enrol(&world, &account, &account.token).await;
    restrict(&world, &robot, &json!({"outside": null, "require": "aal2"})).await;

    let users = format!("/console/{}/users", account.id);
    let page = ada.get(&format!("/oidc/{}/sign-in?page=console_step_up&to={users}", account.id)).await;
    let page = submit(&mut ada, &page, "sign-in", &[("login", &account.email), ("password", PASSWORD)]).await;
    let page = submit(&mut ada, &page, "factor", &[("code", &phone.code(1))]).await;
    // The first use of a factor may show recovery codes, with a link onwards.
    page.says(&users);
    ada.get("/users").await.says(&account.email);

    restrict(&world, &robot, &json!({"outside": null, "require": "phr"})).await;
    ada.get("/users").await.answers(403, "Add a passkey");
}

pub(crate) async fn submit(visitor: &mut Visitor, page: &Page, action: &str, typed: &[(&str, &str)]) -> Page {
    let fields = hidden(&page.text);
    let mut form: Vec<_> = fields.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    form.extend_from_slice(typed);

    let path = format!("/oidc/{}/{action}", visitor.account);
    visitor.post(&path, &form).await
}
