//! Invitations to organizations, on a cluster that sends emails.

use conclave::auth::kek::Kek;
use serde_json::json;
use support::client::Reply;
use support::harness::{Member, OPENID_BASE, Own, PASSWORD, eventually};
use support::mailbox::Mailbox;
use support::organizations::tokens_in;

use super::{Product, column, is_invalid};

struct Mailed {
    product: Product,
    mailbox: Mailbox,
    _cluster: Own,
}

impl Mailed {
    async fn start() -> Self {
        let cluster = Own::start(1, "").await;
        let mailbox = Mailbox::open().await;
        let operator = Kek::read_file(&cluster.key_file()).unwrap().operator_token().expose().clone();
        cluster.put(0, "/v1/cluster/openid").by(&operator).json(&json!({"base": OPENID_BASE})).await.is(200);
        let server = json!({"url": mailbox.url(), "from": "login@product.test"});
        cluster.put(0, "/v1/cluster/mail").by(&operator).json(&server).await.is(200);

        Self { product: Product::on(&cluster).await, mailbox, _cluster: cluster }
    }

    /// Invites an administrator with the role `editor`. Returns the response, and the token in the email.
    async fn invite(&self, by: &Member, organization: &str, email: &str) -> (Reply, String) {
        let earlier = tokens_in(&self.mailbox.mails(), email).len();
        let body = json!({"emails": [email], "roles": ["editor"], "administrator": true});
        let path = format!("/organizations/{organization}/invitations");
        let sent = self.product.ask_as(by, "POST", &path).json(&body).await.is(201);

        let token =
            eventually("the email", async || tokens_in(&self.mailbox.mails(), email).get(earlier).cloned());
        (sent, token.await)
    }

    async fn join(&self, who: &Member, token: &str) -> Reply {
        self.product.ask_as(who, "POST", "/invitations/join").json(&json!({"token": token})).await
    }

    async fn sign_up(&self, name: &str, token: &str) -> Reply {
        let body = json!({"token": token, "name": name, "password": PASSWORD});
        self.product.client.post(0, self.product.account.at("/invitations/accept")).json(&body).await
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn two_organizations_invite_the_same_person() {
    let mailed = Mailed::start().await;
    let product = &mailed.product;
    let ada = product.administrator("acme", "ada").await;
    let gil = product.administrator("globex", "gil").await;

    let (sent, to_acme) = mailed.invite(&ada, "acme", "cora@consulting.test").await;
    let (_, to_globex) = mailed.invite(&gil, "globex", "cora@consulting.test").await;
    assert!(!sent.json.to_string().contains(&to_acme));
    assert_eq!(
        product.ask_as(&ada, "GET", "/organizations/acme/invitations").await.is(200).items(),
        sent.items()
    );
    assert!(product.ask("GET", "/invitations").await.is(200).items().is_empty());
    let foreign = format!("/organizations/globex/invitations/{}", column(&sent, "id")[0]);
    product.ask_as(&gil, "DELETE", &foreign).await.is(404);

    mailed.sign_up("cora", &to_acme).await.is(201);
    let cora = product.account.member(&product.client, "cora").await;
    assert_eq!(product.slugs_of(&cora).await, ["acme"]);

    // The second link neither creates a user nor sets a password, and it is hers alone.
    assert!(mailed.sign_up("cora2", &to_globex).await.status >= 400);
    assert!(mailed.join(&ada, &to_globex).await.status >= 400);
    let joined = mailed.join(&cora, &to_globex).await.is(200);
    assert_eq!((&joined.json["roles"], &joined.json["administrator"]), (&json!(["editor"]), &json!(true)));
    assert_eq!(product.slugs_of(&cora).await, ["acme", "globex"]);
    mailed.join(&cora, &to_globex).await.is(410);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_response_does_not_reveal_an_existing_user() {
    let mailed = Mailed::start().await;
    let product = &mailed.product;
    let ada = product.administrator("acme", "ada").await;
    let olga = product.user("olga").await;

    let (known, token) = mailed.invite(&ada, "acme", "olga@people.test").await;
    let (unknown, _) = mailed.invite(&ada, "acme", "nobody@people.test").await;
    let fields = |sent: &Reply| sent.items()[0].as_object().unwrap().keys().cloned().collect::<Vec<_>>();
    assert_eq!(fields(&known), fields(&unknown));

    let path = "/organizations/acme/invitations";
    product.ask_as(&ada, "DELETE", &format!("{path}/{}", column(&known, "id")[0])).await.is(204);
    mailed.join(&olga, &token).await.is(410);
    is_invalid(
        product.send("POST", path, json!({"emails": ["x@people.test"], "roles": ["root"]})).await,
        "roles",
    );
    is_invalid(product.send("POST", path, json!({"emails": ["no address"]})).await, "emails");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_removed_administrator_cannot_let_herself_back_in() {
    let mailed = Mailed::start().await;
    let product = &mailed.product;
    let ada = product.administrator("acme", "ada").await;
    let bea = product.administrator("acme", "bea").await;
    support::organizations::verify_domain(&product.client, &product.account, "acme", "acme.test").await;

    let (_, spare) = mailed.invite(&ada, "acme", "ada@private.test").await;
    let directory =
        product.ask_as(&ada, "POST", "/organizations/acme/directories").json(&json!({"name": "spare"}));
    let key = directory.await.is(201).text("api_key");
    product.client.get(0, "/scim/v2/Users").by(&key).await.is(200);

    product.ask_as(&bea, "DELETE", "/organizations/acme/members/ada@people.test").await.is(204);

    let grant = json!({"administrator": true});
    product.ask_as(&ada, "PUT", "/organizations/acme/members/me").json(&grant).await.is(404);
    let again = json!({"emails": ["ada@people.test"]});
    product.ask_as(&ada, "POST", "/organizations/acme/invitations").json(&again).await.is(404);
    mailed.sign_up("ada2", &spare).await.is(410);
    product.client.get(0, "/scim/v2/Users").by(&key).await.is(401);
    assert!(product.ask_as(&bea, "GET", "/organizations/acme/invitations").await.is(200).items().is_empty());

    // A later membership revives neither.
    product.send("PUT", "/organizations/acme/members/ada", grant).await.is(200);
    mailed.sign_up("ada2", &spare).await.is(410);
    product.client.get(0, "/scim/v2/Users").by(&key).await.is(401);
}
