//! App passwords against the document.

use serde_json::json;

use super::{Asker, IN};

pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    let at = |route: &str| route.replace("..", IN);
    let mail = json!({"id": "mail", "name": "Mail", "ldap": {"posix": true}, "access": {"everyone": true}});
    asker.ask(&at("POST ../clients"), &[], Some(mail), 201).await;
    let created = asker.example_of(&at("POST ../users/{user}/app-passwords"), &[("user", "me")], 201).await;
    let names = &[("user", "me"), ("app_password", created["id"].as_str().unwrap())];
    asker.example_of(&at("GET ../users/{user}/app-passwords"), names, 200).await;
    asker.example_of(&at("DELETE ../users/{user}/app-passwords/{app_password}"), names, 204).await;
    asker.ask(&at("DELETE ../clients/{client}"), &[("client", "mail")], None, 204).await;
}
