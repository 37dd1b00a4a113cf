//! The methods for the options of an application.

use conclave_client::native::{Account, ApplicationOptions, NewApplication, SharedGroups, TestedSignIn};
use serde_json::json;

pub(super) async fn call_all(account: &Account) {
    let applications = account.applications();
    let mut all = json!({
        "access": {"everyone": true, "groups": [], "roles": [], "users": [], "assurance": "aal2"},
        "shared_groups": "all",
        "launcher": {"hidden": false, "description": "Team notes"},
        "proxy": {"origins": ["https://wiki.stories.test"], "public_paths": ["/health"], "session_seconds": 600, "allow_preflight": true, "sends_address": true},
        "claims": [{"name": "team", "value": "blue", "list": false, "in": ["id_token"]}],
        "api_access": {"service": false, "user": []},
        "always_scopes": ["email"],
        "refresh_idle_seconds": 3_600,
        "allow_http": true,
        "withhold_scopes": true,
        "revoke_on_lost_claims": true,
        "keeps_no_accounts": true,
        "shared_sessions": true,
        "recipe": "gitea",
        "contact_url": "mailto:it@example.com",
        "redirect_prefixes": ["https://wiki.stories.test/app/"],
        "logout_prefixes": ["https://wiki.stories.test/bye/"],
        "subject": "legacy_id",
        "token_format": "keycloak",
        "keycloak": {
            "scopes": ["roles"], "audiences": ["account"], "resolve_audiences": false, "roles": ["Release Manager"],
            "groups_claim": "teams", "group_paths": false, "groups_in": ["userinfo"],
        },
    });
    let extras = json!({
        "optional_scopes": ["audit"], "hidden_scopes": ["roles"], "scope_roles": {"audit": ["auditor"]},
        "mappers": [{"claim": "a.b", "from": "attributes.b", "type": "long", "in": ["userinfo"]}, {"role": "guest"}],
        "role_clients": ["urn:wiki"], "subject_from": "email", "web_origins": ["https://www.example.com"],
        "complete_claims": true, "jwt_refresh_tokens": true, "any_loopback_port": true, "force_name_id_format": true,
    });
    all["keycloak"].as_object_mut().unwrap().extend(extras.as_object().unwrap().clone());
    let options: ApplicationOptions = serde_json::from_value(all.clone()).unwrap();
    assert_eq!((json!(options), &options.shared_groups), (all, &Some(SharedGroups::All)));
    let new = NewApplication::named("Wiki", &["https://wiki.stories.test/callback"]);
    let id = applications.create_with(&new, &options).await.unwrap().value.application.id;
    assert_eq!(applications.options(&id).await.unwrap().value, options);
    assert!(applications.test_access(&id, "me").await.unwrap().value.allowed);
    let mut sign_in = TestedSignIn::default();
    for (assurance, is_allowed) in [("aal1", false), ("aal2", true)] {
        sign_in.assurance = Some(assurance.to_owned());
        let decision = account.access_policies().test_application(&id, &sign_in).await.unwrap().value;
        assert_eq!(decision.allowed, is_allowed, "{assurance}");
    }
    assert_eq!(applications.launcher_of("me").await.unwrap().value.items[0].url, "https://wiki.stories.test");

    let mut changes = ApplicationOptions::default();
    changes.shared_groups = Some(SharedGroups::Only(Vec::new()));
    let changed = applications.change_options(&id, &changes).await.unwrap().value;
    assert_eq!((changed.shared_groups, changed.access), (changes.shared_groups, options.access));
    assert_eq!(applications.remove_options(&id, &["claims"]).await.unwrap().value.claims, None);
    applications.delete(&id).await.unwrap();

    // A site behind a proxy cannot have these.
    let for_customers = json!({"organizations": "optional", "organization_sign_up": true});
    let options: ApplicationOptions = serde_json::from_value(for_customers).unwrap();
    let id = applications.create_with(&new, &options).await.unwrap().value.application.id;
    let stored = applications.options(&id).await.unwrap().value;
    assert_eq!((stored.organizations, stored.organization_sign_up), (options.organizations, Some(true)));
    applications.delete(&id).await.unwrap();
}
