//! The attributes of Unix accounts and groups.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use support::harness::{PASSWORD, World, eventually};
use support::ldap::Connection;
use support::scim::Directory;

use super::Company;

const KEY: &str =
    "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl ann@laptop";
const EXTENSION: &str = "urn:conclave:params:scim:schemas:extension:posix:2.0:User";

fn opt_in() -> Value {
    let ranges = json!({"min_uid": 10_000, "max_uid": 59_999, "min_gid": 500, "max_gid": 59_999});
    json!({"ldap": {"posix": true, "user_attributes": ranges}})
}

async fn set_attributes(it: &Company, login: &str, attributes: Value) {
    it.send("PUT", &format!("/users/{login}/attributes"), attributes).await.is(200);
}

/// The UID, GID, home directory and shell.
async fn account_of(reader: &mut Connection, it: &Company, login: &str) -> String {
    let found = reader.search(&it.dn(login), "objectClass=posixAccount", &[]).await;
    ["uidNumber", "gidNumber", "homeDirectory", "loginShell"]
        .map(|name| found.values(name).join(","))
        .join(":")
}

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

#[tokio::test]
async fn only_an_application_that_opts_in_gets_the_attributes_of_users() {
    let it = Company::new().await;
    let ann = json!({
        "uidNumber": 20_001, "gidNumber": "513", "homeDirectory": "/srv/ann", "loginShell": "/bin/zsh", "sshPublicKey": KEY,
    });
    set_attributes(&it, "ann", ann).await;
    it.change_wiki(json!({"ldap": {"posix": true}})).await;

    let mut reader = it.reader().await;
    let number = number_of(&mut reader, &it, "ann").await;
    let generated = format!("{number}:{number}:/home/ann:/bin/bash");
    assert_eq!(account_of(&mut reader, &it, "ann").await, generated);
    assert_eq!(reader.search(&it.base, "|(sshPublicKey=*)(!(sshPublicKey=*))", &[]).await.names(), "");

    it.change_wiki(opt_in()).await;
    assert_eq!(account_of(&mut reader, &it, "ann").await, "20001:513:/srv/ann:/bin/zsh");
    for filter in ["uidNumber=20001", "gidNumber=513", "objectClass=ldapPublicKey"] {
        assert_eq!(reader.search(&it.base, filter, &[]).await.values("sshPublicKey"), [KEY], "{filter}");
    }
    assert_eq!(reader.search(&it.base, &format!("uidNumber={number}"), &[]).await.names(), "");

    it.change_wiki(json!({"ldap": {"user_attributes": null}})).await;
    assert_eq!(account_of(&mut reader, &it, "ann").await, generated);
}

#[tokio::test]
async fn a_taken_or_invalid_value_gives_way_to_the_generated_one() {
    let it = Company::new().await;
    it.change_wiki(opt_in()).await;
    let mut reader = it.reader().await;
    let generated = account_of(&mut reader, &it, "ben").await;

    // The first holder need not be in the tree.
    set_attributes(&it, "cleo", json!({"uidNumber": 20_001, "sshPublicKey": KEY})).await;
    for uid in [20_001, 0, 60_000] {
        let ben = json!({
            "uidNumber": uid, "gidNumber": 27, "homeDirectory": "/home/../root", "loginShell": "zsh",
            "sshPublicKey": [format!("restrict {KEY}")],
        });
        set_attributes(&it, "ben", ben).await;
        assert_eq!(account_of(&mut reader, &it, "ben").await, generated);
    }
    assert_eq!(reader.search(&it.base, "|(uidNumber=20001)(sshPublicKey=*)", &[]).await.names(), "");
}

#[tokio::test]
async fn the_ranges_require_posix_and_never_have_the_superuser() {
    let it = Company::new().await;
    for (pointer, value) in [("/ldap/posix", json!(false)), ("/ldap/user_attributes/min_uid", json!(0))] {
        let mut patch = opt_in();
        *patch.pointer_mut(pointer).unwrap() = value;
        it.send("PATCH", "/clients/wiki", patch).await.is(400);
    }
}

#[tokio::test]
async fn a_scim_client_writes_keys_only_if_its_directory_is_allowed_to() {
    let it = Company::new().await;
    it.change_wiki(opt_in()).await;
    it.change_wiki(json!({"access": {"everyone": true}})).await;
    let mut reader = it.reader().await;
    let scim = Directory::create(&it.client, &it.account, json!({"name": "okta"})).await;

    let dora = json!({"userName": "dora", EXTENSION: {"uidNumber": 20_004, "sshPublicKey": [KEY]}});
    let path = format!("/Users/{}", scim.user(&dora).await);
    assert_eq!(reader.search(&it.base, "|(uidNumber=20004)(sshPublicKey=*)", &[]).await.names(), "");
    assert!(scim.get(&path).await.get(EXTENSION).is_none());

    it.send("PATCH", "/directories/okta", json!({"posix_attributes": true})).await.is(200);
    scim.send("PUT", &path, &dora).await.is(200);
    assert_eq!(reader.search(&it.base, "uidNumber=20004", &[]).await.values("sshPublicKey"), [KEY]);
    assert_eq!(scim.get(&path).await[EXTENSION], dora[EXTENSION]);

    scim.set_active(path.trim_start_matches("/Users/"), false).await.is(200);
    assert_eq!(reader.search(&it.base, "sshPublicKey=*", &[]).await.names(), "");
}

#[tokio::test]
async fn values_that_a_user_may_have_written_in_keycloak_wait_for_an_administrator() {
    let it = Company::new().await;
    it.change_wiki(opt_in()).await;
    let written = json!({"uidNumber": ["20001"], "loginShell": ["/bin/zsh"], "sshPublicKey": [KEY]});
    let user = json!({"username": "kim", "enabled": true, "attributes": written});
    let realm = json!({"realm": "demo", "enabled": true, "users": [user]});
    it.account.import(&it.client, "").file("demo-realm.json", realm.to_string()).run().await;
    it.call("PUT", &format!("/groups/{}/members/users/kim", it.staff)).await.is(200);
    let mut reader = it.reader().await;
    let mut served = async || {
        let filter = "|(uidNumber=20001)(loginShell=/bin/zsh)(sshPublicKey=*)";
        reader.search(&it.base, filter, &[]).await.names()
    };
    assert_eq!(served().await, "");

    // She is not the first holder of that number.
    set_attributes(&it, "ben", json!({"uidNumber": 20_001})).await;
    assert_eq!(served().await, "ben");
    set_attributes(&it, "kim", json!({"sshPublicKey": KEY})).await;
    assert_eq!(served().await, "ben kim");
}
