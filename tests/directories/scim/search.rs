//! Filters, pages and the selection of attributes.

use serde_json::{Value, json};
use support::scim::{column, sorted};

use super::{ENTERPRISE, fails, provisioned};

#[tokio::test]
async fn filters_and_pages_find_each_resource_once() {
    let (world, account, directory) = provisioned().await;
    let emails = json!([{"value": "ann@example.org", "type": "home"}, {"value": "Ann@example.com", "type": "work", "primary": true}]);
    let ann = json!({"userName": "Ann", "externalId": "A1", "title": "CFO", "emails": emails, ENTERPRISE: {"department": "Sales"}});
    let ann = directory.user(&ann).await;
    let bob = directory
        .user(&json!({"userName": "bob", "externalId": "a1", "displayName": "Sales", "active": false}))
        .await;
    let unmanaged =
        json!({"name": "cyd", "email": "cyd@example.com", "password": support::harness::PASSWORD});
    let cyd = account.send(&world, 0, "POST", "/users", unmanaged).await.is(201).text("id");
    let (ann, bob, cyd) = (ann.as_str(), bob.as_str(), cyd.as_str());
    let (sales, empty) = (directory.group("Sales", &[ann, bob]).await, directory.group("Empty", &[]).await);

    for (filter, expected) in [
        (r#"USERNAME EQ "aNN""#, &[ann][..]),
        (r#"userName eq "cyd@example.com""#, &[cyd]),
        (r#"userName eq "cyd""#, &[]),
        (r#"externalId eq "A1""#, &[ann]),
        (r#"externalId eq "a1" or userName eq "ann" or externalId eq "A1""#, &[ann, bob]),
        (r#"emails.value eq "ANN@example.com""#, &[ann]),
        (r#"emails[type eq "work"].value eq "cyd@example.com""#, &[cyd]),
        (r#"emails[type eq "home" and value eq "ann@example.com"]"#, &[]),
        // The manual states this limit, and the way around it.
        (r#"emails.value eq "ann@example.org""#, &[]),
        (r#"emails.value sw "ann@example.org""#, &[ann]),
        (r#"displayName eq "sales""#, &[bob]),
        (r#"not (title pr) and (active eq true or userName co "z")"#, &[cyd]),
        (r#"meta.lastModified gt "2020-01-01T00:00:00Z""#, &[ann, bob, cyd]),
        (&format!("{ENTERPRISE}:department ew \"LES\""), &[ann]),
        (&format!("groups.value eq \"{sales}\""), &[ann, bob]),
        (&format!("id eq \"{}\" or userName eq \"{}\"", account.root, account.email), &[]),
    ] {
        assert_eq!(directory.find("/Users", filter).await, sorted(expected), "{filter}");
    }
    for (filter, expected) in [
        (r#"displayName eq "SALES""#, &sales),
        (&format!("members.value eq \"{bob}\""), &sales),
        ("not (members pr)", &empty),
    ] {
        assert_eq!(directory.find("/Groups", filter).await, [expected.as_str()], "{filter}");
    }
    let deep = format!("{}title pr{}", "(".repeat(21), ")".repeat(21));
    let long = format!("title eq \"{}\"", "x".repeat(8 * 1024));
    for filter in ["userName", "userName eq ann", "unknown pr", "password pr", "active gt true", &deep, &long]
    {
        fails(directory.filter("/Users", filter).await, 400, "invalidFilter");
    }

    let all = sorted(&[ann, bob, cyd]);
    for (query, start, expected) in [
        ("", 1, &all[..]),
        ("startIndex=-1&count=2", 1, &all[..2]),
        ("startIndex=3&count=2", 3, &all[2..]),
        ("startIndex=4", 4, &[]),
        ("count=0", 1, &[]),
        ("filter=id+pr&startIndex=2&count=1", 2, &all[1..2]),
    ] {
        let page = directory.get(&format!("/Users?{query}")).await;
        assert_eq!(column(&page["Resources"], "id"), expected, "{query}");
        let counts = json!([page["totalResults"], page["startIndex"], page["itemsPerPage"]]);
        assert_eq!(counts, json!([3, start, expected.len()]), "{query}");
    }
    fails(directory.ask("GET", "/Users?count=many").await, 400, "invalidValue");

    let search = async |path: &str, body: Value| directory.send("POST", path, &body).await.is(200).json;
    let both = search("/.search", json!({"filter": "displayName eq \"Sales\""})).await;
    assert_eq!(column(&both["Resources"], "id"), [bob, sales.as_str()]);
    let across = search("/.search", json!({"startIndex": 3, "count": 2})).await;
    assert_eq!(column(&across["Resources"], "id"), [all[2].as_str(), sales.as_str().min(empty.as_str())]);
    let only = search("/Users/.search", json!({"filter": "title pr", "attributes": ["title"]})).await;
    let schemas = ["urn:ietf:params:scim:schemas:core:2.0:User"];
    assert_eq!(only["Resources"], json!([{"schemas": schemas, "id": ann, "title": "CFO"}]));
    let without = search("/Groups/.search", json!({"excludedAttributes": ["members"]})).await;
    assert!(without["totalResults"] == 2 && !without.to_string().contains("members"), "{without}");
    assert_eq!(
        directory.get(&format!("/Groups/{sales}?excludedAttributes=members")).await["members"],
        Value::Null
    );
}

#[tokio::test]
async fn an_address_is_found_in_either_spelling() {
    let (world, account, directory) = provisioned().await;
    let ann = json!({"userName": "ann@bücher.example", "emails": [{"value": "ann@bücher.example"}]});
    let ann = directory.user(&ann).await;
    let unmanaged =
        json!({"name": "cyd", "email": "cyd@bücher.example", "password": support::harness::PASSWORD});
    let cyd = account.send(&world, 0, "POST", "/users", unmanaged).await.is(201).text("id");

    for (name, id) in [("ann", ann.as_str()), ("cyd", cyd.as_str())] {
        for host in ["BÜCHER.example", "xn--bcher-kva.example"] {
            for filter in [
                format!(r#"userName eq "{name}@{host}""#),
                format!(r#"emails.value eq "{name}@{host}""#),
                format!(r#"emails[value eq "{name}@{host}"]"#),
                // No index serves this one.
                format!(r#"not (userName ne "{name}@{host}")"#),
            ] {
                assert_eq!(directory.find("/Users", &filter).await, [id], "{filter}");
            }
        }
    }

    // A `userName` that is not the user's address can exist in both spellings.
    for (number, host) in ["bücher.example", "xn--bcher-kva.example"].into_iter().enumerate() {
        let name = format!("bob@{host}");
        let twin = json!({"userName": name, "emails": [{"value": format!("twin{number}@example.com")}]});
        let twin = directory.user(&twin).await;
        assert_eq!(directory.find("/Users", &format!(r#"userName eq "{name}""#)).await, [twin], "{host}");
    }
}

#[tokio::test]
async fn pages_follow_every_change_of_the_list() {
    let (world, account, directory) = provisioned().await;
    let names: Vec<String> = (0..600).map(|number| format!("many{number}")).collect();
    account.import(&world, "").file("users.csv", format!("username\n{}\n", names.join("\n"))).run().await;
    let list = async || {
        let mut ids = Vec::new();
        for start in (1..700).step_by(100) {
            let page = directory.get(&format!("/Users?attributes=id&startIndex={start}")).await;
            assert_eq!(page["totalResults"], 600);
            ids.extend(column(&page["Resources"], "id"));
        }
        ids
    };

    let mut ids = list().await;
    assert!(ids.len() == 600 && ids.is_sorted_by(|a, b| a < b));

    directory.ask("DELETE", &format!("/Users/{}", ids.remove(0))).await.is(204);
    ids.push(directory.user(&json!({"userName": "ann"})).await);
    ids.sort();
    assert_eq!(list().await, ids);
}
