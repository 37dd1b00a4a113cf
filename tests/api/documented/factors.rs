//! Second factors against the document.

use conclave::auth::authenticator::Authenticator;
use serde_json::json;
use support::phone::Phone;

use super::{Asker, IN, as_operator};

/// An authenticator app of the root user, from the first code to its end.
pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    let at = |route: &str| route.replace("..", &format!("{IN}/users/{{user}}/factors"));
    let me = ("user", "me");
    let phone = Phone::shown(&asker.example_of(&at("POST ../totp"), &[me], 201).await);
    let names = &[me, ("factor", phone.id.as_str())];
    let code = json!({"code": phone.code(0)});
    asker.ask(&at("POST ../{factor}/confirm"), names, Some(code), 200).await;
    let codes = asker.example_of(&at("POST ../recovery-codes"), names, 201).await;
    for (route, status) in [("GET ..", 200), ("PATCH ../{factor}", 200), ("POST ../reset", 403)] {
        asker.example_of(&at(route), names, status).await;
    }
    let refused = asker.example_of("POST /v1/sign-in", &[], 401).await;
    let body = json!({"flow": refused["flow"], "code": codes["codes"][0], "remember": true});
    asker.ask(&format!("POST {IN}/sign-in/factor"), &[], Some(body), 200).await;
    asker.example_of(&at("DELETE ../{factor}"), names, 204).await;

    // How they come to be remembered is told of in `openid`.
    let devices = format!("{IN}/users/{{user}}/devices");
    asker.ask(&format!("GET {devices}"), &[me], None, 200).await;
    asker.ask(&format!("DELETE {devices}"), &[me], None, 204).await;
    let unknown = &[me, ("device", "00000000-0000-4000-8000-000000000000")];
    asker.ask(&format!("DELETE {devices}/{{device}}"), unknown, None, 404).await;
}

/// A passkey of the root user. Browsers have them only where the cluster has an address.
pub(super) async fn ask_passkeys(asker: &mut Asker<'_>) {
    let at = |route: &str| route.replace("..", &format!("{IN}/users/{{user}}/factors"));
    let me = ("user", "me");
    let asked = asker.ask(&at("POST ../passkeys/options"), &[me], None, 200).await;
    let (device, made) = Authenticator::create("https://id.example.com", &asked["publicKey"]).unwrap();
    let body = json!({"flow": asked["flow"], "credential": made, "label": "Laptop"});
    let added = asker.ask(&at("POST ../passkeys"), &[me], Some(body), 201).await;
    let asked = asker.ask(&format!("POST {IN}/sign-in/passkey/options"), &[], None, 200).await;
    let body = json!({"flow": asked["flow"], "credential": device.sign(&asked["publicKey"])});
    asker.ask(&format!("POST {IN}/sign-in/passkey"), &[], Some(body), 200).await;
    let token = asker.token.clone();
    as_operator(asker);
    let elsewhere = json!({"base": "https://login.example.com"});
    let refused = asker.ask("PUT /v1/cluster/openid", &[], Some(elsewhere), 409).await;
    assert!(refused["detail"].as_str().unwrap().contains("stop working: 1."), "{refused}");
    asker.token = token;
    let names = &[me, ("factor", added["id"].as_str().unwrap())];
    asker.ask(&at("DELETE ../{factor}"), names, None, 204).await;
}
