//! The LDAP server, on three nodes. `scripts/ldap.sh` runs real clients against it.

mod app_passwords;
mod binds;
mod connections;
mod console;
mod posix;
mod searches;

use conclave::auth::kek::Kek;
use conclave_ldap::ResultCode;
use serde_json::{Value, json};
use support::client::{Client, Reply};
use support::harness::{Account, OPENID_BASE, PASSWORD, World};
use support::ldap::Connection;

/// An account whose application `wiki` admits Staff: ann, and ben through Team. cleo is only in Sales.
pub(crate) struct Company {
    pub(crate) client: Client,
    pub(crate) account: Account,
    base: String,
    secret: String,
    /// The ID of the group Staff.
    staff: String,
}

impl Company {
    async fn new() -> Self {
        let (world, operator) = (World::new(), Kek::read_file(World::key_file()).unwrap().operator_token());
        // MFA can be required only in a cluster that has hosted pages.
        world
            .put(0, "/v1/cluster/openid")
            .by(operator.expose())
            .json(&json!({"base": OPENID_BASE}))
            .await
            .is(200);
        Self::in_cluster(&world).await
    }

    pub(crate) async fn in_cluster(client: &Client) -> Self {
        let account = Account::open(client).await;
        let (base, secret, staff) = Default::default();
        let mut it = Self { client: client.clone(), account, base, secret, staff };
        let ann = json!({
            "name": "ann", "email": "Ann@stories.test", "first_name": "Änne", "last_name": "Berg", "password": PASSWORD,
        });
        it.send("POST", "/users", ann).await.is(201);
        for name in ["ben", "cleo"] {
            it.send("POST", "/users", json!({"name": name, "password": PASSWORD})).await.is(201);
        }
        let (staff, team) = (it.group("Staff", &["ann"]).await, it.group("Team", &["ben"]).await);
        it.call("PUT", &format!("/groups/{staff}/members/groups/{team}")).await.is(200);
        it.staff = staff;
        it.group("Sales", &["ann", "cleo"]).await;
        let wiki = json!({
            "id": "wiki", "name": "Wiki", "ldap": {}, "access": {"groups": ["Staff"]}, "shared_groups": ["Staff", "Team"],
        });
        let wiki = it.send("POST", "/clients", wiki).await.is(201);
        (it.base, it.secret) =
            (wiki.json["ldap"]["base_dn"].as_str().unwrap().to_owned(), wiki.text("client_secret"));
        it
    }

    async fn send(&self, method: &str, path: &str, body: Value) -> Reply {
        self.account.send(&self.client, 0, method, path, body).await
    }

    async fn call(&self, method: &str, path: &str) -> Reply {
        self.account.ask(&self.client, 0, method, path).await
    }

    async fn change_wiki(&self, patch: Value) {
        self.send("PATCH", "/clients/wiki", patch).await.is(200);
    }

    async fn group(&self, name: &str, members: &[&str]) -> String {
        let id = self.send("POST", "/groups", json!({"name": name})).await.is(201).text("id");
        for member in members {
            self.call("PUT", &format!("/groups/{id}/members/users/{member}")).await.is(200);
        }
        id
    }

    /// Imports users without passwords, whose names start with `many`.
    async fn import(&self, count: usize) {
        let rows: Vec<_> = (0..count).map(|number| format!("many{number}")).collect();
        self.account
            .import(&self.client, "")
            .file("users.csv", format!("username\n{}\n", rows.join("\n")))
            .run()
            .await;
    }

    pub(crate) fn dn(&self, login: &str) -> String {
        format!("uid={login},ou=people,{}", self.base)
    }

    fn group_dn(&self, name: &str) -> String {
        format!("cn={name},ou=groups,{}", self.base)
    }

    fn reader_dn(&self) -> String {
        format!("cn=reader,{}", self.base)
    }

    /// A connection to the last node of the shared cluster. Changes go to the first.
    async fn bound(&self, dn: &str, password: &str) -> Connection {
        let mut connection = Connection::to(World::node(2)).await;
        assert_eq!(connection.bind(dn, password).await, ResultCode::SUCCESS, "{dn}");
        connection
    }

    async fn reader(&self) -> Connection {
        self.bound(&self.reader_dn(), &self.secret).await
    }

    /// Whether a new connection can bind.
    async fn binds(&self, dn: &str, password: &str) -> bool {
        let code = Connection::to(World::node(1)).await.bind(dn, password).await;
        assert!([ResultCode::SUCCESS, ResultCode::INVALID_CREDENTIALS].contains(&code), "{code}");
        code == ResultCode::SUCCESS
    }

    /// Asks for an app password in the session of this token.
    async fn ask_app_password(&self, token: &str, client: &str) -> Reply {
        let body = json!({"client": client, "label": "Phone"});
        self.client.post(1, self.account.at("/users/me/app-passwords")).by(token).json(&body).await
    }

    /// A new app password of a user without MFA, for the wiki.
    pub(crate) async fn app_password(&self, name: &str) -> String {
        let user = self.account.member(&self.client, name).await;
        self.ask_app_password(&user.token, "wiki").await.is(201).text("password")
    }
}
