//! Offboardings against the document.

use std::mem::replace;

use serde_json::json;
use support::harness::PASSWORD;

use super::{Asker, IN};

pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    let at = |route: &str| route.replace("..", IN);
    let names = &[("user", "leaver"), ("client", "mail")];
    let mail = json!({"id": "mail", "name": "Mail", "ldap": {}, "access": {"everyone": true}});
    asker.ask(&at("POST ../clients"), &[], Some(mail), 201).await;
    let leaver = json!({"name": "leaver", "password": PASSWORD});
    asker.ask(&at("POST ../users"), &[], Some(leaver), 201).await;

    let credentials = json!({"login": "leaver", "password": PASSWORD});
    let signed_in = asker.ask(&at("POST ../sign-in"), &[], Some(credentials), 200).await;
    let administrator = replace(&mut asker.token, signed_in["access_token"].as_str().unwrap().to_owned());
    asker.example_of(&at("POST ../users/{user}/app-passwords"), names, 201).await;
    asker.token = administrator;

    asker.ask(&at("GET ../users/{user}/offboarding"), names, None, 200).await;
    asker.ask(&at("POST ../users/{user}/disable"), names, None, 200).await;
    asker.ask(&at("POST ../users/{user}/offboarding/{client}/confirm"), names, None, 200).await;
    asker.ask(&at("GET ../offboardings"), &[], None, 200).await;

    asker.ask(&at("DELETE ../users/{user}"), names, None, 204).await;
    asker.ask(&at("DELETE ../clients/{client}"), names, None, 204).await;
}
