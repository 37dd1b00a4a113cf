//! What the tree has, and what filters find in it.

use std::collections::BTreeSet;

use conclave_ldap::{Compare, Control, Filter, Page, Request, ResultCode, Scope, Search, Write, oid};
use serde_json::json;
use support::harness::{PASSWORD, World};
use support::ldap::Connection;

use super::Company;

#[tokio::test]
async fn an_application_sees_only_its_users_and_shared_groups() {
    let it = Company::new().await;
    assert_eq!(it.base, format!("dc=wiki,dc={}", it.account.id));
    let mut reader = it.reader().await;
    assert_eq!(
        reader.search(&it.base, "objectClass=*", &[]).await.names(),
        "Staff Team ann ben groups people wiki"
    );

    let ann = reader.search(&it.base, "uid=ann", &[]).await;
    let names: Vec<_> = ann.entries[0].attributes.iter().map(|attribute| attribute.name.as_str()).collect();
    assert_eq!(names.join(" "), "objectClass uid cn sn givenName displayName mail memberOf");
    assert_eq!([ann.values("cn"), ann.values("mail")], [["Änne Berg"], ["Ann@stories.test"]]);
    assert_eq!(ann.values("memberOf"), [it.group_dn("Staff")]);
    let ben = reader.search(&it.dn("ben"), "objectClass=*", &["CN", "surname", "+", "userPassword"]).await;
    assert_eq!([ben.values("cn"), ben.values("sn"), ben.values("uid")], [vec!["ben"], vec!["ben"], vec![]]);
    assert_eq!(ben.values("entryUUID"), [it.call("GET", "/users/ben").await.text("id")]);
    let staff = reader.search(&it.base, "cn=staff", &["member"]).await;
    assert_eq!(staff.values("member"), [it.dn("ann"), it.dn("ben")]);

    it.call("POST", "/users/ben/disable").await.is(200);
    assert_eq!(reader.search(&it.base, "cn=staff", &["member"]).await.values("member"), [it.dn("ann")]);
    it.change_wiki(json!({"access": {"groups": [], "users": ["cleo"]}, "shared_groups": "all"})).await;
    assert_eq!(reader.search(&it.base, "|(uid=*)(member=*)", &[]).await.names(), "Sales cleo");
}

#[tokio::test]
async fn filters_ignore_case_and_survive_odd_parts() {
    let it = Company::new().await;
    let mut reader = it.reader().await;
    let id = it.call("GET", "/users/ann").await.text("id");
    let (staff, ben) = (it.group_dn("staff").to_uppercase().replace(',', ", "), it.dn("BEN"));
    for (filter, expected) in [
        ("(UID=ANN)", "ann"),
        ("(&(OBJECTCLASS=INETORGPERSON)(Mail=ann@STORIES.test))", "ann"),
        ("(cn=ÄNNE  berg)", "ann"),
        ("(|(uid=*n)(cn=t*))", "Team ann ben"),
        ("(uid=ann@stories.test)", ""),
        ("(uid=cleo)", ""),
        ("(|(sAMAccountName=ann)(uid=ann))", "ann"),
        (
            "(|(userAccountControl:1.2.840.113556.1.4.803:=2)(uid:1.2.3:=ann)(memberOf=*staff*)(uid=ben))",
            "ben",
        ),
        ("(&(uid=ann)(!(shoeSize=7)))", ""),
        ("(&(|(uid=ann)(uniqueMember=cn=x))(!(shadowExpire=*))(!(employeeType=former)))", "ann"),
        ("(&(objectClass=person)(!(mail=*)))", "ben"),
        ("(|(uid:caseExactMatch:=ANN)(uid:caseExactMatch:=ben))", "ben"),
        ("(ou:dn:=Groups)", "Staff Team groups"),
        ("(&(createTimestamp>=20200101000000Z)(!(createTimestamp>=29990101000000.0Z))(uid=*))", "ann ben"),
        (format!("(memberOf={staff})").as_str(), "ann ben"),
        (format!("(memberOf:1.2.840.113556.1.4.1941:={staff})").as_str(), "ann ben"),
        (format!("(memberOf={})", it.group_dn("Sales")).as_str(), ""),
        (format!("(&(objectClass=groupOfNames)(member={ben}))").as_str(), "Staff Team"),
        (format!("(member={})", it.dn("cleo")).as_str(), ""),
        (format!("(|(entryUUID={id})(entryDN={ben}))").as_str(), "ann ben"),
    ] {
        assert_eq!(
            reader.search(&it.base.to_uppercase(), filter, &["1.1"]).await.names(),
            expected,
            "{filter}"
        );
        // A double negation has no index.
        assert_eq!(
            reader.search(&it.base, &format!("(!(!{filter}))"), &["1.1"]).await.names(),
            expected,
            "{filter}"
        );
    }
}

#[tokio::test]
async fn a_filter_cannot_list_the_members_of_a_group_again_and_again() {
    let it = Company::new().await;
    let mut reader = it.reader().await;
    let mut any_of = async |part: &str, times| {
        reader.search(&it.base, &format!("(|{})", part.repeat(times)), &["1.1"]).await
    };
    assert_eq!(any_of("(member=*)", 8).await.names(), "Staff Team");
    assert_eq!(any_of("(member=*)", 9).await.result.code, ResultCode::ADMIN_LIMIT_EXCEEDED);
    assert_eq!(any_of(&format!("(member={})(memberUid=ann)", it.dn("ann")), 50).await.names(), "Staff");
}

#[tokio::test]
async fn scopes_and_unknown_bases() {
    let (it, other) = (Company::new().await, Company::new().await);
    let mut reader = it.reader().await;
    let people = format!("ou=people,{}", it.base);
    for (base, scope, expected) in [
        (&it.base, Scope::Base, "wiki"),
        (&it.base, Scope::OneLevel, "groups people"),
        (&people, Scope::Subtree, "ann ben people"),
        (&people, Scope::Subordinates, "ann ben"),
        (&it.dn("ann"), Scope::Base, "ann"),
        (&it.dn("ann"), Scope::OneLevel, ""),
    ] {
        let search = Search::new(base, scope, Filter::present("objectClass"), &[]);
        assert_eq!(reader.run(search, Vec::new()).await.names(), expected, "{base} {scope:?}");
    }
    let mut result = async |base: &str| reader.search(base, "objectClass=*", &[]).await.result;
    let (hidden, missing) = (result(&it.dn("cleo")).await, result(&it.dn("nobody")).await);
    assert_eq!((hidden.code, &hidden.matched_dn), (ResultCode::NO_SUCH_OBJECT, &people));
    assert_eq!(hidden, missing);
    assert_eq!(result(&other.base).await, result("dc=wiki,dc=000000000001").await);
    assert_eq!(result(&other.dn("ann")).await.code, ResultCode::NO_SUCH_OBJECT);
    assert_eq!(result("people").await.code, ResultCode::INVALID_DN_SYNTAX);
}

#[tokio::test]
async fn a_name_cannot_become_a_part_of_a_dn() {
    let it = Company::new().await;
    it.group("R+D, ou=admins", &["ann"]).await;
    it.change_wiki(json!({"shared_groups": ["R+D, ou=admins"]})).await;
    let mut reader = it.reader().await;
    let dn = it.group_dn(r"R\2BD\2C ou\3Dadmins");
    assert_eq!(reader.search(&it.base, "uid=ann", &[]).await.values("memberOf"), [&dn]);
    assert_eq!(
        reader.search(&it.group_dn(r"r\+d\, ou=admins"), "cn=*", &[]).await.values("cn"),
        ["R+D, ou=admins"]
    );
}

#[tokio::test]
async fn users_cannot_choose_how_an_application_knows_them() {
    let it = Company::new().await;
    let ben = it.account.member(&it.client, "ben").await;
    let patch = |body| it.client.patch(1, it.account.at("/users/me")).by(&ben.token).json(&body);
    patch(json!({"name": "admin"})).await.is(403);
    patch(json!({"email": "chief@stories.test"})).await.is(200);
    let mut reader = it.reader().await;
    assert_eq!(reader.search(&it.base, "mail=*", &[]).await.names(), "ann");
    it.send("PATCH", "/users/ben", json!({"name": null})).await.is(200);
    assert_eq!(
        reader.search(&it.base, "|(uid=chief@stories.test)(mail=chief@stories.test)", &[]).await.names(),
        ""
    );
    assert!(
        it.binds(&it.dn(&ben.id), PASSWORD).await && !it.binds(&it.dn("chief@stories.test"), PASSWORD).await
    );
}

#[tokio::test]
async fn pages_continue_on_any_node_and_miss_nothing() {
    let it = Company::new().await;
    it.import(300).await;
    it.change_wiki(json!({"access": {"everyone": true}})).await;
    let search = Search::new(&it.base, Scope::Subtree, "(|(uid=many*)(cn=Staff))".parse().unwrap(), &[]);
    let (mut seen, mut cookie) = (BTreeSet::new(), Vec::new());
    for (node, expected) in [140, 140, 21].into_iter().enumerate() {
        let mut reader = Connection::to(World::node(node)).await;
        reader.bind(&it.reader_dn(), &it.secret).await;
        let page = reader.run(search.clone(), vec![Page { size: 140, cookie }.to_control()]).await;
        assert_eq!((page.entries.len(), page.cookie.is_empty()), (expected, node == 2));
        seen.extend(page.entries.into_iter().map(|entry| entry.dn));
        cookie = page.cookie;
    }
    assert_eq!(seen.len(), 301);

    let mut reader = it.reader().await;
    let forged =
        reader.run(search.clone(), vec![Page { size: 1, cookie: b"AAAA".to_vec() }.to_control()]).await;
    assert_eq!(forged.result.code, ResultCode::UNWILLING_TO_PERFORM);
    for (size_limit, code) in [(300, ResultCode::SIZE_LIMIT_EXCEEDED), (301, ResultCode::SUCCESS)] {
        let found = reader.run(Search { size_limit, ..search.clone() }, Vec::new()).await;
        assert_eq!((found.entries.len(), found.result.code), (size_limit as usize, code));
    }

    let members: Vec<_> = (0..300).map(|number| format!("users/many{number}")).collect();
    let large = it.group("Large", &[]).await;
    it.send("PUT", &format!("/groups/{large}/members"), json!({"members": members})).await.is(200);
    it.change_wiki(json!({"shared_groups": "all"})).await;
    assert_eq!(reader.search(&it.base, "cn=large", &[]).await.values("member").len(), 300);
    assert_eq!(
        reader.search(&it.base, &format!("memberOf={}", it.group_dn("Large")), &[]).await.entries.len(),
        300
    );
}

#[tokio::test]
async fn anonymous_connections_see_only_the_root_and_the_schema() {
    let it = Company::new().await;
    let root = Search::new("", Scope::Base, Filter::present("objectClass"), &["+"]);
    let mut anonymous = Connection::to(World::node(0)).await;
    assert_eq!(anonymous.bind("", "").await, ResultCode::SUCCESS);
    let found = anonymous.run(root.clone(), Vec::new()).await;
    assert_eq!([found.values("supportedLDAPVersion"), found.values("namingContexts")], [vec!["3"], vec![]]);
    let schema = anonymous.search("cn=subschema", "objectClass=subschema", &["attributeTypes"]).await;
    assert!(schema.values("attributeTypes").iter().any(|value| value.contains("'memberOf'")));
    for base in [it.base.as_str(), "dc=unknown", ""] {
        assert_eq!(anonymous.reads(base).await, ResultCode::INSUFFICIENT_ACCESS_RIGHTS);
    }
    assert_eq!(it.reader().await.run(root, Vec::new()).await.values("namingContexts"), [&it.base]);
}

#[tokio::test]
async fn compare_works_and_nothing_can_be_written() {
    let it = Company::new().await;
    let mut reader = it.reader().await;
    for (dn, attribute, value, code) in [
        (it.group_dn("Staff"), "member", it.dn("Ben"), ResultCode::COMPARE_TRUE),
        (it.group_dn("Team"), "member", it.dn("ann"), ResultCode::COMPARE_FALSE),
        (it.dn("ann"), "userPassword", PASSWORD.to_owned(), ResultCode::UNDEFINED_ATTRIBUTE_TYPE),
        (it.dn("cleo"), "uid", "cleo".to_owned(), ResultCode::NO_SUCH_OBJECT),
    ] {
        let compare = Compare { dn, attribute: attribute.to_owned(), value: value.as_bytes().into() };
        assert_eq!(reader.result(Request::Compare(compare)).await.code, code, "{attribute}");
    }
    let writes = [Write::Add, Write::Modify, Write::Delete, Write::Rename].map(Request::Write);
    for request in
        writes.into_iter().chain([Request::Extended { oid: oid::PASSWORD_MODIFY.to_owned(), value: None }])
    {
        assert_eq!(reader.result(request).await.code, ResultCode::UNWILLING_TO_PERFORM);
    }
    reader.send(Request::Abandon(1), Vec::new()).await;
    for (is_critical, code) in
        [(false, ResultCode::SUCCESS), (true, ResultCode::UNAVAILABLE_CRITICAL_EXTENSION)]
    {
        let sorting = Control { oid: "1.2.840.113556.1.4.473".to_owned(), is_critical, value: None };
        let search = Search::new(&it.base, Scope::Base, Filter::present("dc"), &[]);
        assert_eq!(reader.run(search, vec![sorting]).await.result.code, code);
    }
}

#[tokio::test]
async fn no_group_is_taken_for_another() {
    let it = Company::new().await;
    it.change_wiki(json!({"shared_groups": "all"})).await;
    let newcomer = it.group("Interns", &["ben"]).await;
    let admins = it.group("Domain Admins", &["ann"]).await;
    let path = format!("/groups/{newcomer}");
    let renamed = it.send("PATCH", &path, json!({"name": "Domain  Admins"})).await.is(200);
    let created = it.send("POST", "/groups", json!({"name": "domain   admins"})).await.is(201);
    assert!(renamed.text("warning").starts_with("LDAP") && created.text("warning").starts_with("LDAP"));
    assert!(it.call("GET", &format!("/groups/{admins}")).await.is(200).json["warning"].is_null());

    let mut reader = it.reader().await;
    for name in ["Domain Admins", "Domain  Admins"] {
        let (ben, dn) = (it.dn("ben"), it.group_dn(name));
        for (filter, expected) in [
            (format!("(cn={name})"), "Domain Admins"),
            (format!("(&(member={ben})(cn={name}))"), ""),
            (format!("(&(member={ben})(cn:dn:={name}))"), ""),
            (format!("(&(member={ben})(entryDN={dn}))"), ""),
            (format!("(&(member={ben})(cn={name}*))"), ""),
            (format!("(memberOf={dn})"), "ann"),
        ] {
            assert_eq!(reader.search(&it.base, &filter, &[]).await.names(), expected, "{filter}");
        }
        assert_eq!(reader.search(&dn, "cn=*", &["member"]).await.values("member"), [it.dn("ann")]);
    }
    assert_eq!(
        reader.search(&it.base, &format!("memberOf={}", it.group_dn(&newcomer)), &[]).await.names(),
        "ben"
    );

    let mut ben = it.bound(&it.dn("ben"), PASSWORD).await;
    let own = ben.search(&it.dn("ben"), "uid=*", &["memberOf"]).await;
    let mut expected = [newcomer.as_str(), "Staff", "Team"].map(|name| it.group_dn(name));
    expected.sort();
    assert_eq!(own.values("memberOf"), expected);
    assert_eq!(ben.search(&it.base, "cn=Domain Admins", &[]).await.names(), "");
}

#[tokio::test]
async fn no_user_is_taken_for_another() {
    let it = Company::new().await;
    it.change_wiki(json!({"access": {"groups": [], "everyone": true}})).await;
    let addresses = ["οδος@stories.test", "οδοσ@stories.test"];
    for email in addresses {
        it.send("POST", "/users", json!({"email": email, "password": PASSWORD})).await.is(201);
    }

    let mut reader = it.reader().await;
    for email in addresses {
        // The substring makes the search read all users.
        let filter = format!("(|(uid={email})(mail={email})(cn=nobody*))");
        assert_eq!(reader.search(&it.base, &filter, &["mail"]).await.values("mail"), [email]);
    }
}
