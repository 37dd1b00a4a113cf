//! The passwords and second factors of a realm's users.

use serde_json::json;
use support::phone::Phone;

use super::{Company, MARA, MARA_ID, MARA_PASSWORD, realm};

#[tokio::test]
async fn an_authenticator_app_keeps_working_and_a_lost_factor_must_be_replaced() {
    let company = Company::new("").await;
    let Company { node, account } = &company;
    let mut realm = realm();
    let otp = json!({
        "type": "otp",
        "secretData": json!({"value": "12345678901234567890"}).to_string(),
        "credentialData": json!({"subType": "totp", "digits": 6, "period": 30, "algorithm": "HmacSHA1"}).to_string(),
    });
    realm["users"][0]["credentials"].as_array_mut().unwrap().push(otp);
    realm["users"][1]["credentials"].as_array_mut().unwrap().push(json!({"type": "webauthn"}));
    let (_, report) = company.import(&realm).await;
    let lost: Vec<_> = report.iter().filter(|line| line.starts_with("factor_left_out")).collect();
    assert!(matches!(lost[..], [line] if line.contains("tomas")), "{report:?}");

    // Keycloak showed the app these 20 bytes in base 32.
    let phone = Phone::shown(&json!({"id": "", "secret": "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ"}));
    let code = phone.code(0);
    for (code, status) in [(phone.wrong_code(), 401), (code.clone(), 200), (code, 401)] {
        let asked = account.sign_in(node, 0, MARA, MARA_PASSWORD).await.says(401, "second_factor_required");
        let body = json!({"flow": asked.text("flow"), "code": code});
        node.post(0, account.at("/sign-in/factor")).json(&body).await.is(status);
    }
    account.sign_in(node, 0, "tomas.ferreira", "Grüße-aus-Köln-7").await.says(401, "second_factor_missing");
}

#[tokio::test]
async fn an_update_revokes_a_removed_address_and_reports_a_recreated_user() {
    let company = Company::new("").await;
    let Company { node, account } = &company;
    let mut realm = realm();
    company.import(&realm).await;
    let update = async |file: String| {
        let import = account.import(node, "update=true").file("realm.json", file).run().await;
        assert_eq!(import["read"], import["total"]);
        account.report(node, &import).await.join("\n")
    };

    let revoked = "credential_revoked mara.lindqvist@example.com";
    assert!(!update(realm.to_string()).await.contains(revoked));
    let email = realm["users"][0].as_object_mut().unwrap().remove("email").unwrap();
    assert!(update(realm.to_string()).await.contains(revoked));
    account.sign_in(node, 0, "mara.lindqvist@example.com", MARA_PASSWORD).await.is(401);

    realm["users"][0]["email"] = email;
    update(realm.to_string()).await;
    realm["users"][0]["id"] = json!("7c9e6679-7425-40de-944b-e07fc1f90ae7");
    assert!(update(realm.to_string()).await.contains("email_taken"));
    account.ask(node, 0, "DELETE", &format!("/users/{MARA_ID}")).await.is(204);
    update(realm.to_string()).await;
    account.sign_in(node, 0, MARA, MARA_PASSWORD).await.is(200);
}
