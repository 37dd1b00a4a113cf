//! The attributes of Unix accounts and groups.

use std::collections::BTreeSet;

use serde_json::json;
use support::harness::{PASSWORD, World, eventually};
use support::ldap::Connection;

use super::Company;

async fn number_of(reader: &mut Connection, it: &Company, login: &str) -> u32 {
    reader.search(&it.dn(login), "objectClass=posixAccount", &[]).await.values("uidNumber")[0]
        .parse()
        .unwrap()
}

#[tokio::test]
async fn users_and_groups_are_found_by_their_numbers() {
    let it = Company::new().await;
    let mut reader = it.reader().await;
    assert_eq!(reader.search(&it.base, "|(objectClass=posixAccount)(memberUid=ben)", &[]).await.names(), "");
    it.change_wiki(json!({"ldap": {"posix": true}})).await;
    let number = number_of(&mut reader, &it, "ben").await;
    let ben = reader.search(&it.base, &format!("uidNumber={number}"), &[]).await;
    assert!(number >= 100_000 && ben.values("gidNumber") == ben.values("uidNumber"));
    assert_eq!([ben.values("homeDirectory"), ben.values("loginShell")], [["/home/ben"], ["/bin/bash"]]);
    assert_eq!(
        reader.search(&it.base, "&(objectClass=posixGroup)(memberUid=ben)", &[]).await.names(),
        "Staff Team"
    );
    let staff = reader.search(&it.base, "cn=Staff", &[]).await;
    assert_eq!(staff.values("memberUid"), ["ann", "ben"]);
    assert_eq!(
        reader.search(&it.base, &format!("gidNumber={}", staff.values("gidNumber")[0]), &[]).await.names(),
        "Staff"
    );
    assert_eq!(reader.search(&it.base, "&(uidNumber>=100000)(!(uidNumber=0))", &[]).await.names(), "ann ben");
}

#[tokio::test]
async fn a_number_stays_with_its_user_through_a_restore() {
    let it = Company::new().await;
    it.change_wiki(json!({"ldap": {"posix": true}, "access": {"everyone": true}})).await;
    let mut reader = it.reader().await;
    let (ben, backup) = (number_of(&mut reader, &it, "ben").await, it.account.backup(World::node(0)).await);
    assert!(it.call("DELETE", "/users/ben").await.status < 300);
    let create =
        async |name| it.send("POST", "/users", json!({"name": name, "password": PASSWORD})).await.is(201);
    create("lost").await;
    let lost = number_of(&mut reader, &it, "lost").await;
    backup.await;
    create("later").await;
    assert_eq!(number_of(&mut reader, &it, "ben").await, ben);
    assert!(ben < lost && lost < number_of(&mut reader, &it, "later").await);
}

#[tokio::test]
async fn the_leader_numbers_a_large_account() {
    let it = Company::new().await;
    it.import(1_100).await;
    it.change_wiki(json!({"ldap": {"posix": true}, "access": {"everyone": true}})).await;
    let mut reader = it.reader().await;
    eventually("a number of its own for each user", async || {
        let found = reader.search(&it.base, "objectClass=posixAccount", &["uidNumber"]).await;
        let numbers: BTreeSet<_> =
            found.entries.iter().map(|entry| entry.text("uidNumber").unwrap()).collect();
        (numbers.len() == 1_104).then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_login_that_a_host_would_misread_is_no_unix_account() {
    let it = Company::new().await;
    for mut user in [
        json!({"name": "Root"}),
        json!({"name": "0"}),
        json!({"name": "a:b"}),
        json!({"email": "a/b@stories.test"}),
    ] {
        user["passwordless"] = json!(true);
        let id = it.send("POST", "/users", user).await.is(201).text("id");
        it.call("PUT", &format!("/groups/{}/members/users/{id}", it.staff)).await.is(200);
    }
    it.change_wiki(json!({"ldap": {"posix": true}})).await;
    let mut reader = it.reader().await;
    assert_eq!(reader.search(&it.base, "objectClass=person", &[]).await.entries.len(), 6);
    let filter = "(|(objectClass=posixAccount)(uidNumber=*)(homeDirectory=*))";
    assert_eq!(reader.search(&it.base, filter, &[]).await.names(), "ann ben");
}
