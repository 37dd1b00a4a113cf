//! The methods for SAML applications.

use conclave_client::native::{Account, ApplicationOptions, NewApplication};
use serde_json::json;

pub(super) async fn call_all(account: &Account) {
    let applications = account.applications();
    let saml = json!({"entity_id": "urn:chat", "acs_urls": ["https://chat.stories.test/acs"], "attributes": [{"name": "id", "from": "id"}]});
    let options: ApplicationOptions =
        serde_json::from_value(json!({"access": {"everyone": true}, "saml": saml})).unwrap();
    let id = applications
        .create_with(&NewApplication::named("Chat", &[]), &options)
        .await
        .unwrap()
        .value
        .application
        .id;
    let stored = applications.options(&id).await.unwrap().value;
    assert_eq!(stored.saml.as_ref().unwrap().name_id.as_deref(), Some("persistent"));
    assert_eq!(applications.change_options(&id, &stored).await.unwrap().value, stored);
    let preview = applications.preview_saml(&id, "me").await.unwrap().value;
    assert_eq!(preview.attributes[0].values, [preview.name_id.unwrap()]);

    let old = applications.saml_keys(&id).await.unwrap().value.items.remove(0);
    let new = applications.create_saml_key(&id).await.unwrap().value;
    assert!(applications.activate_saml_key(&id, &new.id).await.unwrap().value.active);
    applications.delete_saml_key(&id, &old.id).await.unwrap();
    assert_eq!(applications.saml_endpoints(&id).await.unwrap().value.certificate, new.certificate);
    applications.delete(&id).await.unwrap();
}
