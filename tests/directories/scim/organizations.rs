//! The SCIM client of an organization manages its members, and sees nothing else.

use serde_json::json;
use support::harness::{Account, World};
use support::organizations::Customer;
use support::scim::{Directory, column, sorted};

use super::{fails, provisioned};

async fn customer(world: &World, account: &Account) -> (Customer, Directory) {
    let customer = Customer::create(world, account).await;
    let directory = Directory::new(world, customer.directory.clone(), customer.key.clone());
    (customer, directory)
}

#[tokio::test]
async fn a_client_sees_only_its_own_members_and_groups() {
    let (world, account, of_account) = provisioned().await;
    let (acme, of_acme) = customer(&world, &account).await;
    let (globex, of_globex) = customer(&world, &account).await;
    let address = format!("gus@{}", globex.domain);
    let gus = of_globex.user(&json!({"userName": address})).await;
    let their_group = of_globex.group("Sales", &[&gus]).await;
    let employee = of_account.user(&json!({"userName": "eve@example.com"})).await;
    let staff = of_account.group("Staff", &[&employee]).await;

    let ann = of_acme.user(&json!({"userName": format!("ann@{}", acme.domain)})).await;
    let group = of_acme.group("Sales", &[&ann, &gus, &employee]).await;

    let users = column(&of_acme.get("/Users").await["Resources"], "id");
    assert_eq!(users, sorted(&[&ann, &acme.member]));
    assert_eq!(column(&of_acme.get("/Groups").await["Resources"], "id"), [group.as_str()]);
    assert_eq!(of_acme.members_of(&group).await, [ann.as_str()]);
    assert!(of_acme.find("/Users", &format!("userName eq \"{address}\"")).await.is_empty());
    assert_eq!(column(&of_account.get("/Groups").await["Resources"], "id"), [staff.as_str()]);

    let users = [&gus, &employee].map(|id| format!("/Users/{id}"));
    let groups = [&their_group, &staff, &globex.id, &acme.id].map(|id| format!("/Groups/{id}"));
    for path in users.iter().chain(&groups) {
        fails(of_acme.ask("GET", path).await, 404, "");
        fails(of_acme.ask("DELETE", path).await, 404, "");
    }
    fails(of_acme.send("POST", "/Users", &json!({"userName": address})).await, 400, "invalidValue");
    world.get(1, format!("/v1/accounts/{}/users", account.id)).by(&acme.key).await.is(401);
}

#[tokio::test]
async fn a_client_ends_the_membership_of_an_existing_user_and_changes_nothing_else() {
    let (world, account, _) = provisioned().await;
    let (acme, directory) = customer(&world, &account).await;
    let address = format!("cleo@{}", acme.domain);
    let new = json!({"email": address, "first_name": "Cleo", "passwordless": true});
    let id = account.send(&world, 0, "POST", "/users", new).await.is(201).text("id");
    let (user, member) = (format!("/users/{id}"), format!("/organizations/{}/members/{id}", acme.id));
    let before = account.ask(&world, 0, "GET", &user).await.is(200).json;

    let body =
        json!({"userName": address, "name": {"givenName": "Other"}, "password": "chosen by the customer"});
    assert_eq!(directory.user(&body).await, id);
    assert_eq!(directory.get(&format!("/Users/{id}")).await["name"]["givenName"], "Other");

    for (is_active, status) in [(false, 404), (true, 200)] {
        directory.set_active(&id, is_active).await.is(200);
        account.ask(&world, 2, "GET", &member).await.is(status);
    }
    directory.ask("DELETE", &format!("/Users/{id}")).await.is(204);

    account.ask(&world, 1, "GET", &member).await.is(404);
    assert_eq!(account.ask(&world, 1, "GET", &user).await.is(200).json, before);
}

#[tokio::test]
async fn the_last_error_of_a_client_is_shown() {
    let (world, account, _) = provisioned().await;
    let (acme, directory) = customer(&world, &account).await;

    directory.send("POST", "/Users", &json!({"userName": "ann@elsewhere.test"})).await.is(400);

    let path = format!("/organizations/{}/directories", acme.id);
    let error = support::harness::eventually("the report", async || {
        let list = account.ask(&world, 0, "GET", &path).await.is(200);
        list.items()[0]["last_error"].as_str().map(str::to_owned)
    });
    assert!(error.await.contains("verified domain"));
}
