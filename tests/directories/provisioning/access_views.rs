//! The views of access agree with what happens: the tokens that are issued, and the accounts in the applications.

use std::collections::BTreeSet;

use conclave::app::backups::RestoreLimits;
use conclave::auth::kek::Kek;
use conclave::clock::{Clock, LogTime, SystemClock, rfc3339};
use conclave::domain::restore::RestoreOptions;
use conclave_scim::outbound::mock::{self, Fault, Quirk, TOKEN};
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use serde_json::{Value, json};
use support::browser::Browser;
use support::harness::{Account, OPENID_BASE, Own, eventually};
use support::openid::{Application, code_in};

use super::{ALLOWED, SETTINGS, Wiki, listener};

const API: &str = "https://notes.stories.test";
const USERS: [&str; 2] = ["ann", "ben"];
/// Users sign in to the first, get tokens for the second, and are provisioned to the third.
const CLIENTS: [&str; 3] = ["orders", "notes", "wiki"];

/// Users, each with a client.
type Access = BTreeSet<(&'static str, &'static str)>;

#[derive(Clone, Debug)]
enum Change {
    Member {
        group: &'static str,
        member: &'static str,
        is_added: bool,
    },
    Client(&'static str, Value),
    /// The wiki gets a new server. The accounts on the old one stay as they are.
    MoveWiki,
}

struct Company<'c> {
    wiki: Wiki<'c>,
    former_wikis: Vec<mock::Application>,
    orders: Application,
    /// It admits everyone, and requests the tokens for the API.
    front: Application,
    browsers: Vec<(&'static str, Browser)>,
}

impl<'c> Company<'c> {
    async fn new(cluster: &'c Own, account: &'c Account) -> Self {
        let wiki = Wiki::provision(cluster, account).await;
        wiki.send("PATCH", "/clients/wiki", json!({"grant_types": []})).await;
        wiki.send("POST", "/clients", json!({"id": "notes", "name": "Notes", "resources": [API]})).await;
        for group in ["staff", "team"] {
            wiki.send("POST", "/groups", json!({"name": group})).await;
        }
        let orders = Application::of(cluster, account, json!({"id": "orders"})).await;
        let front = Application::of(cluster, account, json!({"id": "front", "name": "Front"})).await;

        let mut browsers = Vec::new();
        for name in USERS {
            account.user(cluster, name, &[]).await;
            let mut browser = Browser::new(cluster);
            front.sign_in(&mut browser, name).await;
            browsers.push((name, browser));
        }
        Self { wiki, former_wikis: Vec::new(), orders, front, browsers }
    }

    /// Makes a change, and returns what its preview says is gained and lost.
    async fn make(&mut self, change: &Change) -> [Access; 2] {
        match change {
            Change::Member { group, member, is_added } => {
                let (action, method) =
                    if *is_added { ("add_group_member", "PUT") } else { ("remove_group_member", "DELETE") };
                let preview = self.preview(json!({"action": action, "group": group, "member": member})).await;
                self.wiki.ask(method, &format!("/groups/{group}/members/{member}")).await;
                preview
            }
            Change::Client(client, changes) => {
                let preview = self
                    .preview(json!({"action": "update_client", "client": client, "changes": changes}))
                    .await;
                self.wiki.send("PATCH", &format!("/clients/{client}"), changes.clone()).await;
                preview
            }
            Change::MoveWiki => {
                self.former_wikis.push(std::mem::take(&mut self.wiki.application));
                let url = listener::serve(&self.wiki.application).await;
                self.wiki
                    .send("PATCH", SETTINGS, json!({"url": url, "token": TOKEN, "state": "active"}))
                    .await;
                [Access::new(), Access::new()]
            }
        }
    }

    async fn preview(&self, action: Value) -> [Access; 2] {
        let preview = self.wiki.send("POST", "/access/preview", json!({"actions": [action]})).await.json;
        let differences = preview["differences"].as_array().unwrap();
        ["gained", "lost"].map(|side| {
            let is_named = |&(user, client): &(&str, &str)| {
                let mut own =
                    differences.iter().filter(|one| one["kind"] == "application" && one["id"] == client);
                own.any(|one| has(&one[side]["first"], "name", user))
            };
            USERS.into_iter().flat_map(|user| CLIENTS.map(|client| (user, client))).filter(is_named).collect()
        })
    }

    /// Compares the lists with what each user really gets, and returns that.
    async fn check_lists(&mut self) -> Access {
        let mut real = Access::new();
        for (user, browser) in &mut self.browsers {
            let user = *user;
            let id = self.wiki.ask("GET", &format!("/users/{user}")).await.text("id");
            let listed = self.wiki.ask("GET", &format!("/users/{user}/access")).await.json;
            let is_listed = CLIENTS.map(|client| has(&listed["applications"], "id", client));

            let has_account = || self.wiki.application.is_active(user) == Some(true);
            eventually("the listed account", async || (has_account() == is_listed[2]).then_some(())).await;
            let is_real = [
                gets_token(&self.orders, browser, &[]).await,
                gets_token(&self.front, browser, &[("resource", API)]).await,
                has_account(),
            ];
            assert_eq!(is_listed, is_real, "{user}: {listed}");

            for (client, is_real) in CLIENTS.into_iter().zip(is_real) {
                let users = self.wiki.ask("GET", &format!("/clients/{client}/users")).await.json;
                let is_listed =
                    users["items"].as_array().unwrap().iter().any(|one| one["user"]["id"] == id.as_str());
                // The list of a disabled application shows who would get it back.
                let is_enabled =
                    self.wiki.ask("GET", &format!("/clients/{client}")).await.json["enabled"] == true;
                assert!(is_listed == is_real || (is_listed && !is_enabled), "{user} in {client}: {users}");
                real.extend(is_real.then_some((user, client)));
            }
        }
        real
    }

    /// The wiki is left to a person if any of its servers still has an active account.
    async fn check_offboarding(&self, user: &str) {
        self.wiki.ask("POST", &format!("/users/{user}/disable")).await;
        let view = await_offboarding(&self.wiki, user).await;

        let mut servers = self.former_wikis.iter().chain([&self.wiki.application]);
        let is_active = servers.any(|server| server.is_active(user) == Some(true));
        assert!(!is_active || has(&view["items"], "reason", "unlinked"), "{user}: {view}");
    }
}

fn any_change() -> impl Strategy<Value = Change> {
    let members = select(vec![("staff", "users/ann"), ("team", "users/ben"), ("staff", "groups/team")]);
    let rules = select(vec![
        json!({"everyone": true}),
        json!({"groups": ["staff"], "users": []}),
        json!({"groups": ["team"], "users": ["ann"]}),
    ]);
    prop_oneof![
        3 => (members, any::<bool>()).prop_map(|((group, member), is_added)| Change::Member { group, member, is_added }),
        3 => (select(CLIENTS.to_vec()), rules).prop_map(|(client, rule)| Change::Client(client, json!({"access": rule}))),
        // A disabled wiki would get no requests, and fall behind.
        2 => (select(vec!["orders", "notes"]), any::<bool>())
            .prop_map(|(client, is_enabled)| Change::Client(client, json!({"enabled": is_enabled}))),
        1 => Just(Change::MoveWiki),
    ]
}

async fn start() -> (Own, Account) {
    let cluster = Own::start(1, ALLOWED).await;
    let key = Kek::read_file(&cluster.data(0).with_file_name("conclave.kek")).unwrap();
    let base = json!({"base": OPENID_BASE});
    cluster.put(0, "/v1/cluster/openid").by(key.operator_token().expose()).json(&base).await.is(200);

    let account = Account::open(&cluster).await;
    (cluster, account)
}

async fn gets_token(application: &Application, browser: &mut Browser, query: &[(&str, &str)]) -> bool {
    let response = browser.send("GET", &application.request(query), &[]).await;
    let Some(back) = response.header("location").filter(|back| back.contains("code=")) else { return false };
    application.redeem(0, &code_in(back)).await.status == 200
}

/// The view, once no request is on its way.
async fn await_offboarding(wiki: &Wiki<'_>, user: &str) -> Value {
    eventually("the responses of the applications", async || {
        let view = wiki.ask("GET", &format!("/users/{user}/offboarding")).await.json;
        (!has(&view["items"], "reason", "queued")).then_some(view)
    })
    .await
}

/// Waits until Mara's link has this state.
async fn await_link(wiki: &Wiki<'_>, state: &str) {
    let path = format!("{SETTINGS}/users?state={state}");
    eventually("the link", async || {
        wiki.ask("GET", &path).await.json.to_string().contains("mara").then_some(())
    })
    .await;
}

fn has(list: &Value, field: &str, value: &str) -> bool {
    list.as_array().is_some_and(|items| items.iter().any(|item| item[field] == value))
}

#[tokio::test]
async fn lists_previews_and_offboardings_agree_with_tokens_and_accounts() {
    let history = vec(any_change(), 30).new_tree(&mut TestRunner::deterministic()).unwrap().current();
    let (cluster, account) = start().await;
    let mut company = Company::new(&cluster, &account).await;

    let mut before = company.check_lists().await;
    for change in history {
        println!("{change:?}");
        let preview = company.make(&change).await;
        let after = company.check_lists().await;
        assert_eq!(preview, [&after - &before, &before - &after]);
        before = after;
    }

    for user in USERS {
        company.check_offboarding(user).await;
    }
}

#[tokio::test]
async fn disabling_ends_sign_ins_but_neither_tokens_for_an_api_nor_accounts() {
    let (cluster, account) = start().await;
    let mut company = Company::new(&cluster, &account).await;
    assert_eq!(company.check_lists().await.len(), 6);
    // The sign-in is lost, although the application stays listed as an API.
    let resources = json!({"resources": ["https://front.stories.test"]});
    company.wiki.send("PATCH", "/clients/orders", resources).await;
    let disable = json!({"enabled": false});
    let [_, lost] =
        company.preview(json!({"action": "update_client", "client": "orders", "changes": disable})).await;
    assert_eq!(lost.len(), 2);

    for client in ["notes", "wiki"] {
        let [_, lost] = company.make(&Change::Client(client, disable.clone())).await;
        assert_eq!((lost.len(), company.check_lists().await.len()), (0, 6), "{client}");
    }

    let access = company.wiki.ask("GET", "/users/ann/access").await.json;
    for (client, protocol) in [("notes", "api"), ("wiki", "scim")] {
        let found = access["applications"].as_array().unwrap().iter().find(|one| one["id"] == client);
        assert_eq!(found.unwrap()["protocols"], json!([protocol]));
    }
}

#[tokio::test]
async fn a_client_that_is_only_a_keycloak_audience_is_listed() {
    let (cluster, account) = start().await;
    account.user(&cluster, "ann", &[]).await;
    for id in ["notes", "unused"] {
        let client = json!({"id": id, "name": id, "grant_types": []});
        account.send(&cluster, 0, "POST", "/clients", client).await.is(201);
    }
    let format = json!({"token_format": "keycloak", "keycloak": {"audiences": ["notes"]}});
    let orders = Application::of(&cluster, &account, format).await;

    let tokens = orders.redeem(0, &orders.sign_in(&mut Browser::new(&cluster), "ann").await).await.is(200);
    assert_eq!(support::tokens::claims(&tokens.text("access_token"))["aud"], "notes");

    let access = account.ask(&cluster, 0, "GET", "/users/ann/access").await.is(200).json;
    for (id, is_listed) in [("notes", true), ("unused", false)] {
        let users = account.ask(&cluster, 0, "GET", &format!("/clients/{id}/users")).await.is(200);
        assert_eq!(
            [has(&access["applications"], "id", id), !users.items().is_empty()],
            [is_listed; 2],
            "{id}"
        );
    }
}

#[tokio::test]
async fn whoever_makes_a_membership_permanent_is_its_grantor() {
    let (cluster, account) = start().await;
    account.role(&cluster, "owner", &["*"]).await;
    let second = account.user(&cluster, "second", &["owner"]).await;
    account.user(&cluster, "ann", &[]).await;
    account.send(&cluster, 0, "POST", "/groups", json!({"name": "staff"})).await.is(201);

    let in_an_hour = rfc3339(LogTime(SystemClock.now().0 + 3_600_000));
    for (token, expires_at) in [(&account.token, Some(in_an_hour)), (&second.token, None)] {
        let member = json!({"member": "users/ann", "expires_at": expires_at});
        super::succeeded(cluster.post(0, account.at("/groups/staff/members")).by(token).json(&member).await);
    }

    let users = account.ask(&cluster, 0, "GET", "/groups/staff/users").await.is(200);
    assert_eq!(users.items()[0]["paths"][0]["steps"][0]["granted_by"]["login"], "second");
}

#[tokio::test]
async fn the_account_in_a_deleted_application_stays_open_when_its_id_is_used_again() {
    let (cluster, account) = start().await;
    let wiki = Wiki::provision(&cluster, &account).await;
    account.user(&cluster, "ann", &[]).await;
    wiki.await_user("ann", true).await;
    wiki.ask("DELETE", "/clients/wiki").await;

    let receiver = mock::Application::default();
    receiver.set_fault(Some(Fault::status(200)));
    let uri = format!("{}/logout", listener::serve(&receiver).await);
    let settings = json!({"id": "wiki", "allow_http": true, "backchannel_logout_uri": uri});
    let successor = Application::of(&cluster, &account, settings).await;
    successor.redeem(0, &successor.sign_in(&mut Browser::new(&cluster), "ann").await).await.is(200);
    wiki.ask("POST", "/users/ann/disable").await;

    let view = await_offboarding(&wiki, "ann").await;
    assert_eq!(wiki.application.is_active("ann"), Some(true));
    assert!(view["complete"] == false && has(&view["items"], "reason", "unlinked"), "{view}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restore_keeps_the_expiry_of_a_leavers_tokens() {
    let (cluster, account) = start().await;
    let orders = Application::of(&cluster, &account, json!({})).await;
    account.user(&cluster, "ann", &[]).await;
    let options = RestoreOptions { keeps_disabled: true, ..RestoreOptions::default() };
    let restore = account.backup_with(&cluster.nodes[0], options, RestoreLimits::default()).await;

    let tokens = orders.redeem(0, &orders.sign_in(&mut Browser::new(&cluster), "ann").await).await.is(200);
    account.ask(&cluster, 0, "POST", "/users/ann/disable").await.is(200);
    restore.await;

    let view = account.ask(&cluster, 0, "GET", "/users/ann/offboarding").await.is(200);
    let expiry = support::tokens::claims(&tokens.text("access_token"))["exp"].as_u64().unwrap();
    // A token has whole seconds.
    assert!(view.text("offline_tokens_until") >= rfc3339(LogTime((expiry - 1) * 1_000)), "{}", view.json);
}

#[tokio::test]
async fn an_account_that_was_never_linked_keeps_the_offboarding_open() {
    let (cluster, _) = start().await;
    for (rejection, state) in [(Some(409), "failed"), (None, "active")] {
        let account = Account::open(&cluster).await;
        let front = Application::of(&cluster, &account, json!({"id": "wiki"})).await;
        account.user(&cluster, "mara", &[]).await;
        front.redeem(0, &front.sign_in(&mut Browser::new(&cluster), "mara").await).await.is(200);

        let wiki = Wiki { client: &cluster, account: &account, application: mock::Application::default() };
        wiki.application.insert_user("m.keller");
        wiki.application.reject_user("mara", rejection);
        wiki.send("PATCH", "/clients/wiki", json!({"access": {"users": ["mara"]}})).await;
        let url = listener::serve(&wiki.application).await;
        let attributes = json!([{"name": "userName", "from": "login"}]);
        let settings = json!({"url": url, "token": TOKEN, "state": "active", "attributes": attributes});
        wiki.send("PUT", SETTINGS, settings).await;
        await_link(&wiki, state).await;

        wiki.ask("POST", "/users/mara/disable").await;
        let view = await_offboarding(&wiki, "mara").await;
        assert_eq!(wiki.application.is_active("m.keller"), Some(true));
        assert!(view["complete"] == false && has(&view["items"], "by", "manual"), "{view}");
        if rejection.is_none() {
            assert!(has(&view["items"], "covers", "any other session or account"), "{view}");
        }
    }
}

#[tokio::test]
async fn only_an_application_that_shows_active_verifies_a_deactivation() {
    let (cluster, _) = start().await;
    for (quirk, field, value) in
        [(Quirk::NoContent, "evidence", "verified"), (Quirk::DropsActive, "reason", "active_not_shown")]
    {
        let account = Account::open(&cluster).await;
        let wiki = Wiki::provision(&cluster, &account).await;
        wiki.application.set_quirks(&[quirk]);
        wiki.create_user("mara").await;
        await_link(&wiki, "active").await;

        wiki.ask("POST", "/users/mara/disable").await;
        let view = await_offboarding(&wiki, "mara").await;
        assert!(has(&view["items"], field, value), "{view}");
        assert_eq!(view["complete"], value == "verified", "{view}");
    }
}
