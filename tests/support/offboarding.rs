//! Users who have used applications, and can then leave.

use serde_json::json;

use crate::browser::Browser;
use crate::harness::{Account, Member, World};
use crate::openid::Application;

/// A new user who has signed in to the application "Orders", which nothing notifies, and has an app password for "Mail".
pub async fn hire(world: &World, account: &Account, orders: &Application, name: &str) -> Member {
    let member = account.user(world, name, &[]).await;
    let code = orders.sign_in(&mut Browser::new(world), name).await;
    orders.redeem(0, &code).await.is(200);

    let password = json!({"client": "mail", "label": "Phone"});
    world.post(1, account.at("/users/me/app-passwords")).by(&member.token).json(&password).await.is(201);
    member
}

/// Creates both applications, and returns "Orders".
pub async fn create_applications(world: &World, account: &Account) -> Application {
    let mail = json!({"id": "mail", "name": "Mail", "ldap": {}, "access": {"everyone": true}});
    account.send(world, 0, "POST", "/clients", mail).await.is(201);
    Application::make(world, account).await
}
