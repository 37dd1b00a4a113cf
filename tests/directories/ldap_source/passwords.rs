//! The responses of a domain controller, its lockout, and passwords that are expired or forgotten.

use conclave::dev::ParsedMail;
use conclave_ldap::{LdapResult, Request, ResultCode};
use futures_util::future::join_all;
use serde_json::json;
use support::browser::{Browser, hidden};
use support::client::Reply;
use support::harness::sending::send_mails_to;
use support::harness::{NEW_PASSWORD, OPENID_BASE, eventually};
use support::mailbox::Mailbox;
use support::phone::Phone;

use super::server::{PASSWORD, READER_PASSWORD, dn};
use super::{Corp, text};

const PASSWORD_URL: &str = "https://passwords.corp.test/reset";
const HALF_AN_HOUR: &str = "-18000000000";
const LONG_AGO: &str = "132000000000000000";
/// Windows names no rule.
const POLICY_VIOLATION: &str =
    "0000052D: AtrErr: DSID-03191083, #1: problem 1005 (CONSTRAINT_ATT_TYPE), data 0";

impl Corp {
    /// With TLS, and the entry `ann`.
    async fn changing_passwords(nodes: u16) -> Self {
        let corp = Self::active_directory(nodes).await;
        let settings = json!({"change_passwords": true, "ca_certificates": [corp.server.authority], "bind_password": READER_PASSWORD});
        corp.change(settings).await;
        corp.server.add_user("ann");
        corp
    }

    /// With the entry `ann`, whose failures are counted.
    async fn locking_after(threshold: &str, nodes: u16) -> Self {
        let corp = Self::active_directory(nodes).await;
        corp.server
            .set_policy(&[("lockoutThreshold", threshold), ("lockOutObservationWindow", HALF_AN_HOUR)]);
        corp.server.add_user("ann");
        corp.server.set("ann", "badPwdCount", &["0"]);
        corp
    }

    async fn replace_password(&self, current: &str, new: &str) -> Reply {
        let body = json!({"login": "ann", "current_password": current, "new_password": new});
        self.cluster.post(self.node(), self.account.at("/password")).json(&body).await
    }

    async fn causes(&self) -> Vec<String> {
        let failures = self.get("/users/ann/sign-in-failures").await;
        failures["failures"]
            .as_array()
            .unwrap()
            .iter()
            .map(|one| one["cause"].as_str().unwrap().to_owned())
            .collect()
    }

    fn page(&self, name: &str) -> String {
        format!("/oidc/{}/{name}", self.account.id)
    }

    fn reject_next_change(&self, code: ResultCode, message: &str) {
        self.server.state().modify_result = Some(LdapResult::new(code, message));
    }
}

/// Sends the form of a page, with its hidden fields.
async fn submit(browser: &mut Browser, path: &str, page: &str, typed: &[(&str, &str)]) -> Reply {
    let hidden = hidden(page);
    let mut form: Vec<_> = hidden.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    form.extend(typed);
    browser.send("POST", path, &form).await
}

#[tokio::test]
async fn only_the_help_desk_learns_why_the_controller_denies_a_sign_in() {
    let corp = Corp::active_directory(1).await;
    corp.server.add_user("ann");
    corp.sign_in("ann").await.is(200);

    for (code, cause) in [
        ("775", "directory_locked"),
        ("52f", "directory_restricted"),
        ("701", "disabled"),
        ("525", "not_in_directory"),
    ] {
        corp.server.set("ann", "bindSubCode", &[code]);
        corp.sign_in("ann").await.says(401, "bad_credentials");
        corp.sign_in("ann").await.says(401, "bad_credentials");
        assert!(corp.causes().await.contains(&cause.to_owned()), "{code}");
    }
    corp.server.set("ann", "bindSubCode", &["51f"]);
    corp.sign_in("ann").await.says(503, "password_source_unavailable");

    // None of them has counted towards the lockout here.
    assert!(!corp.causes().await.contains(&"wrong_password".to_owned()));
    corp.server.set("ann", "bindSubCode", &[]);
    corp.sign_in("ann").await.is(200);
}

#[tokio::test]
async fn guesses_stop_one_short_of_the_threshold_until_the_window_has_passed() {
    let corp = Corp::locking_after("4", 1).await;
    corp.sign_in("ann").await.is(200);
    corp.server.state().binds.clear();

    for _ in 0..6 {
        corp.try_password("ann", "wrong").await.says(401, "bad_credentials");
    }
    corp.sign_in("ann").await.says(401, "bad_credentials");
    assert_eq!(corp.server.state().binds.len(), 3);
    assert!(corp.causes().await.contains(&"directory_lockout_prevented".to_owned()));

    corp.server.set("ann", "badPasswordTime", &[LONG_AGO]);
    corp.sign_in("ann").await.is(200);
}

#[tokio::test]
async fn parallel_guesses_at_all_nodes_do_not_lock_an_entry_without_a_user() {
    let corp = Corp::locking_after("5", 3).await;
    for _ in 0..3 {
        corp.try_password("ann", "wrong").await.is(401);
    }

    let replies = join_all((0..6).map(|_| corp.try_password("ann", "wrong"))).await;

    assert!(replies.iter().all(|reply| reply.status == 401));
    assert_eq!(corp.server.state().binds.len(), 4);
}

#[tokio::test]
async fn a_hidden_policy_is_taken_for_the_domains() {
    let corp = Corp::locking_after("5", 1).await;
    corp.server.set("ann", "msDS-ResultantPSO", &[&dn("hidden")]);

    for _ in 0..5 {
        corp.try_password("ann", "wrong").await.is(401);
    }

    assert_eq!(corp.server.state().binds.len(), 4);
}

#[tokio::test]
async fn a_fine_grained_policy_replaces_the_domains_and_a_hidden_one_can_be_taken_for_strict() {
    let corp = Corp::locking_after("0", 1).await;
    corp.change(json!({"assume_strict_lockout": true})).await;
    corp.server.set("ann", "msDS-ResultantPSO", &[&dn("strict")]);
    let binds_after_guesses = async || {
        for _ in 0..5 {
            corp.try_password("ann", "wrong").await.is(401);
        }
        corp.server.state().binds.len()
    };
    assert_eq!(binds_after_guesses().await, 2);

    corp.server.add_group("strict", &[]);
    corp.server.set("strict", "distinguishedName", &[&dn("strict")]);
    corp.server.set("strict", "msDS-LockoutThreshold", &["5"]);
    corp.server.set("strict", "msDS-LockoutObservationWindow", &[HALF_AN_HOUR]);
    assert_eq!(binds_after_guesses().await, 4);

    corp.server.set("ann", "msDS-ResultantPSO", &[]);
    assert_eq!(binds_after_guesses().await, 9);
}

#[tokio::test]
async fn a_newcomer_changes_her_first_password_on_the_sign_in_page() {
    let corp = Corp::changing_passwords(3).await;
    corp.server.set_policy(&[("minPwdLength", "12"), ("pwdProperties", "1")]);
    corp.server.set("ann", "pwdLastSet", &["0"]);
    let mut browser = Browser::new(&corp.cluster);
    let path = corp.page("password");

    let form = [("login", "ann"), ("password", PASSWORD)];
    let page = text(&browser.send("POST", &corp.page("sign-in"), &form).await.is(422));
    assert!(page.contains("Choose a new one"), "{page}");

    corp.reject_next_change(ResultCode::CONSTRAINT_VIOLATION, POLICY_VIOLATION);
    let typed = |new| [("login", "ann"), ("current", PASSWORD), ("new", new)];
    let page = text(&submit(&mut browser, &path, &page, &typed("short")).await.is(422));
    assert!(page.contains("12 characters") && page.contains("at least three of these"), "{page}");
    assert!(corp.call("GET", "/users/ann/sessions").await.is(200).items().is_empty());

    let done = submit(&mut browser, &path, &page, &typed(NEW_PASSWORD)).await;
    assert!(done.status < 400, "{}", text(&done));
    assert_eq!(corp.call("GET", "/users/ann/sessions").await.is(200).items().len(), 1);
    assert_eq!(corp.records("user.set-password").await.len(), 1);
    corp.sign_in("ann").await.is(401);
    corp.try_password("ann", NEW_PASSWORD).await.is(200);
}

#[tokio::test]
async fn the_change_follows_the_second_factor_and_its_session_outlasts_a_sync() {
    let corp = Corp::changing_passwords(3).await;
    let phone = Phone::enrol(&corp.cluster, &corp.account, &corp.token("ann").await).await;
    corp.server.set("ann", "pwdLastSet", &["0"]);
    corp.sign_in("ann").await.says(403, "password_expired");
    let mut browser = Browser::new(&corp.cluster);
    let factor = corp.page("factor");

    let form = [("login", "ann"), ("current", PASSWORD), ("new", NEW_PASSWORD)];
    let page = text(&browser.send("POST", &corp.page("password"), &form).await.is(200));
    submit(&mut browser, &factor, &page, &[("code", &phone.wrong_code())]).await.is(422);
    assert_eq!(corp.server.state().modifies, 0);

    let done = submit(&mut browser, &factor, &page, &[("code", &phone.code(1))]).await;
    assert!(done.status < 400, "{}", text(&done));
    assert_eq!(corp.server.state().modifies, 1);
    corp.sync(json!({})).await;
    assert_eq!(corp.call("GET", "/users/ann/sessions").await.is(200).items().len(), 1);
    corp.try_password("ann", NEW_PASSWORD).await.says(401, "second_factor_required");
}

#[tokio::test]
async fn a_password_that_is_rejected_after_the_second_factor_leaves_no_session() {
    let corp = Corp::changing_passwords(1).await;
    let phone = Phone::enrol(&corp.cluster, &corp.account, &corp.token("ann").await).await;
    corp.server.set("ann", "pwdLastSet", &["0"]);
    let mut browser = Browser::new(&corp.cluster);
    let form = [("login", "ann"), ("current", PASSWORD), ("new", NEW_PASSWORD)];
    let page = text(&browser.send("POST", &corp.page("password"), &form).await.is(200));
    let code = phone.code(1);

    corp.reject_next_change(ResultCode::CONSTRAINT_VIOLATION, POLICY_VIOLATION);
    let again = text(&submit(&mut browser, &corp.page("factor"), &page, &[("code", &code)]).await.is(422));
    assert!(again.contains("does not allow this password") && again.contains("name=\"new\""), "{again}");

    submit(&mut browser, &corp.page("factor"), &page, &[("code", &code)]).await.is(422);
    assert_eq!(corp.server.state().modifies, 1);
    assert!(corp.call("GET", "/users/ann/sessions").await.is(200).items().is_empty());
}

#[tokio::test]
async fn the_api_changes_only_an_expired_password_and_revokes_the_sessions() {
    let corp = Corp::changing_passwords(1).await;
    let token = corp.token("ann").await;
    corp.replace_password(PASSWORD, NEW_PASSWORD).await.says(409, "managed_elsewhere");
    corp.replace_password("wrong", NEW_PASSWORD).await.says(401, "bad_credentials");
    assert_eq!(corp.server.state().modifies, 0);

    corp.server.set("ann", "pwdLastSet", &["0"]);
    corp.reject_next_change(ResultCode::INSUFFICIENT_ACCESS_RIGHTS, "00002098: SecErr");
    corp.replace_password(PASSWORD, NEW_PASSWORD).await.says(403, "directory_password_expired");
    assert!(corp.last_failure().await.contains("insufficientAccessRights"));

    corp.replace_password(PASSWORD, NEW_PASSWORD).await.is(204);
    corp.me(&token).await.is(401);
    corp.try_password("ann", NEW_PASSWORD).await.is(200);
}

#[tokio::test]
async fn a_change_without_a_response_is_not_repeated_at_another_server() {
    let corp = Corp::changing_passwords(1).await;
    let urls = [format!("ldap://{}", corp.server.plain), format!("ldaps://{}", corp.server.secure)];
    corp.change(json!({"urls": urls, "bind_password": READER_PASSWORD})).await;
    corp.server.set("ann", "pwdLastSet", &["0"]);

    // Without a receiver, the server closes the connection in place of its response.
    drop(corp.server.delay(|request| matches!(request, Request::Modify(_))));
    let reply = corp.replace_password(PASSWORD, NEW_PASSWORD).await;

    assert!(reply.status >= 500, "{}", text(&reply));
    assert_eq!(corp.server.state().modifies, 1);
    corp.try_password("ann", NEW_PASSWORD).await.is(200);
}

#[tokio::test]
async fn without_tls_or_the_option_the_page_links_the_password_url() {
    let corp = Corp::active_directory(1).await;
    corp.server.add_user("ann");
    corp.server.set("ann", "pwdLastSet", &["0"]);

    for is_on in [false, true] {
        corp.change(json!({"change_passwords": is_on, "password_url": PASSWORD_URL})).await;
        let form = [("login", "ann"), ("password", PASSWORD)];
        let page =
            text(&Browser::new(&corp.cluster).send("POST", &corp.page("sign-in"), &form).await.is(422));
        assert!(page.contains(PASSWORD_URL), "{page}");

        let reply =
            corp.replace_password(PASSWORD, NEW_PASSWORD).await.says(403, "directory_password_expired");
        assert_eq!(reply.text("password_url"), PASSWORD_URL);
    }
    assert!(corp.last_failure().await.contains("requires TLS"));
    assert_eq!(corp.server.state().modifies, 0);
}

#[tokio::test]
async fn a_forgotten_password_gets_an_email_that_says_where_to_reset_it() {
    let corp = Corp::active_directory(1).await;
    let mailbox = Mailbox::open().await;
    send_mails_to(&corp.cluster.nodes[0], &mailbox.url()).await;
    corp.change(json!({"domains": ["corp.test"]})).await;
    corp.server.add_user("ann");
    corp.sign_in("ann").await.is(200);
    let mut browser = Browser::new(&corp.cluster);
    let mail_with = async |words: &str| {
        let read = || mailbox.mails().into_iter().map(|(_, mail)| ParsedMail::read(mail.as_bytes()));
        eventually(words, async || {
            read().find(|mail| mail.text.lines().collect::<Vec<_>>().join(" ").contains(words))
        })
        .await
    };

    browser.send("POST", &corp.page("reset"), &[("login", "ann")]).await.is(200);
    let mail = mail_with("help desk").await;
    assert!(mail.to == "ann@corp.test" && !mail.text.contains("/link?t="), "{mail:?}");

    corp.change(json!({"password_url": PASSWORD_URL})).await;
    browser.send("POST", &corp.page("reset"), &[("login", "ann@corp.test")]).await.is(200);
    let mail = mail_with("/password?directory=corp").await;
    let link = mail.text.lines().find_map(|line| line.strip_prefix(OPENID_BASE)).unwrap();
    assert!(text(&browser.send("GET", link, &[]).await.is(200)).contains(PASSWORD_URL));
}
