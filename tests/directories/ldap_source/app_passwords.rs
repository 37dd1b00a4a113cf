//! App passwords of users who sign in through a provider.

use conclave_ldap::ResultCode;
use serde_json::json;
use support::harness::Own;
use support::ldap::{Connection, LISTEN};

use super::{Corp, SETTINGS};

#[tokio::test]
async fn disabling_the_provider_revokes_them_for_good() {
    let corp = Corp::on(Own::start(1, &format!("{SETTINGS}{LISTEN}")).await, false).await;
    corp.server.add_user("ann");
    let imap = json!({"id": "imap", "name": "IMAP", "ldap": {}, "access": {"everyone": true}});
    corp.send("POST", "/clients", imap).await.is(201);
    let (token, new) = (corp.token("ann").await, json!({"client": "imap", "label": "Phone"}));
    let created =
        corp.cluster.post(0, corp.account.at("/users/me/app-passwords")).by(&token).json(&new).await;
    let (dn, password) =
        (format!("uid=ann,ou=people,dc=imap,dc={}", corp.account.id), created.is(201).text("password"));
    let mut connection = Connection::to(&corp.cluster.nodes[0]).await;
    assert_eq!(connection.bind(&dn, &password).await, ResultCode::SUCCESS);

    corp.change(json!({"enabled": false})).await;
    assert_eq!(connection.reads(&dn).await, ResultCode::INSUFFICIENT_ACCESS_RIGHTS);
    corp.change(json!({"enabled": true})).await;
    assert_eq!(connection.bind(&dn, &password).await, ResultCode::INVALID_CREDENTIALS);
    assert_eq!(corp.records("app-password.revoke").await.len(), 1);
}
