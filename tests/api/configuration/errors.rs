//! Invalid configurations: all errors at once, each at its path, and nothing changes.

use serde_json::{Value, json};

use super::{Pipeline, has_errors};

#[tokio::test]
async fn all_mistakes_are_reported_once_and_none_that_only_follows_from_another() {
    let root = Pipeline::new().await;
    let config = json!({
        "name": "a b", "role": {}, "users": {}, "directories": [],
        "roles": {"fine": {"description": "Folded\n"}, "ops": {"permission": [], "description": 7, "permissions": ["a", "b c", "iam:user:read", "d e"]}, "a b": {}},
        "groups": {"Team": {"roles": ["nope", "ops", "neither"], "groups": ["Team"], "bindings": {"a b": ["fine"]}}, "team": {}},
        "service_accounts": {"bot": {"status": "off", "roles": ["nope"]}},
        "clients": {
            "app": {
                "client_secret": "hunter2", "redirect_uris": ["https://a.example/", "http://a.example/"], "access_token_seconds": 1,
                "grant_types": ["client_credentials"], "service_account": "nobody", "enabled": "no",
                "secret:hunter2": null, "jwks": {"kty": "oct", "k": "hunter2"},
            },
            "wiki": {"access": {"groups": ["Team", "Nope"], "users": ["ada"], "rols": []}, "client_secret": {"$env": "HOME"}},
        },
        "identity_providers": {"corp": {"kind": "google", "name": "Corp", "link": "always"}},
        "webhooks": {"ftp://a.example": {}, "https://a.example": {"types": ["user.creat"], "secret": "hunter2"}},
        "email_templates": {"invitation": {}},
        "openid": {"language": "xx", "brand": {"name": "F", "color": "green"}},
        "settings": {"remember_days": 200, "lockout": {"failures": "three", "lock_for_s": 60}, "registration": {"open": true, "roles": ["nope"]}},
    });
    let reply = root.apply(&config).await;
    assert!(!reply.json.to_string().contains("hunter2"));
    let expected = [
        ("name", "1 to 64"),
        ("role", "did you mean `roles`?"),
        ("users", "has no users"),
        ("directories", "must be a map"),
        ("roles.ops.permission", "did you mean `permissions`?"),
        ("roles.ops.description", "expected a string"),
        ("roles.ops.permissions.1", "permission"),
        ("roles.ops.permissions.2", "iam:users:read"),
        ("roles.ops.permissions.3", "permission"),
        ("clients.app.secret", "a space after its colon"),
        ("clients.app.jwks", "must have the form"),
        ("clients.app.enabled", "`true` or `false`"),
        ("roles.a b", "1 to 64"),
        ("groups.Team.roles.0", "no role `nope`"),
        ("groups.Team.roles.2", "no role `neither`"),
        ("groups.Team.groups.0", "cannot contain itself"),
        ("groups.Team.bindings.a b", "must be a type"),
        ("groups.team", "same object as `Team`"),
        ("service_accounts.bot.status", "active, disabled"),
        ("service_accounts.bot.roles.0", "no role `nope`"),
        ("clients.app.client_secret", "32 to 256"),
        ("clients.app.redirect_uris.1", "https"),
        ("clients.app.access_token_seconds", "60 to"),
        ("clients.app.service_account", "no service account `nobody`"),
        ("clients.wiki.access.groups.1", "no group `Nope`"),
        ("clients.wiki.access.users.0", "user ID"),
        ("clients.wiki.access.rols", "not a known field"),
        ("clients.wiki.client_secret", "expected a string"),
        ("identity_providers.corp.link", "`confirm`"),
        ("identity_providers.corp", "client_id"),
        ("webhooks.ftp://a.example", "https"),
        ("webhooks.https://a.example.types.0", "user.create"),
        ("webhooks.https://a.example.secret", "whsec_"),
        ("email_templates.invitation", "`invitation/en`"),
        ("openid.language", "available in"),
        ("openid.brand.color", "hexadecimal"),
        ("settings.remember_days", "90"),
        ("settings.lockout.failures", "expected an integer"),
        ("settings.registration.roles.0", "no role `nope`"),
    ];
    has_errors(reply, &expected);
    assert_eq!(root.export().await, json!({"version": 1}));
    has_errors(
        root.ask("POST", "/config/plan").json(&json!({"config": {}})).await,
        &[("version", "version: 1")],
    );
}

#[tokio::test]
async fn what_cannot_change_is_an_error_and_never_a_replacement() {
    let root = Pipeline::new().await;
    let config = |client_type: &str, issuer: &str| json!({"clients": {"app": {"type": client_type}}, "identity_providers": {"corp": {"kind": "oidc", "name": "C", "client_id": "1", "issuer": issuer}}});
    root.apply(&config("public", "https://a.stories.test")).await.is(200);
    let expected =
        [("clients.app.type", "cannot change"), ("identity_providers.corp.issuer", "cannot change")];
    has_errors(root.apply(&config("confidential", "https://b.stories.test")).await, &expected);
}

#[tokio::test]
async fn each_limit_is_named() {
    let root = Pipeline::new().await;
    let roles = |count: usize, role: Value| json!({"roles": (0..count).map(|n| (format!("r{n}"), role.clone())).collect::<Value>()});
    let heavy = json!({"permissions": (0..100).map(|n| format!("{n:0100}")).collect::<Value>()});
    for (config, limit) in [
        (roles(1_001, json!({})), "1000 actions"),
        (roles(5_001, json!({})), "5000 objects"),
        (roles(30, heavy.clone()), "256 KiB"),
    ] {
        assert!(root.plan(&config).await.says(413, "plan_too_large").text("detail").contains(limit));
    }
    root.apply(&roles(250, heavy.clone())).await.says(413, "body_too_large");
    root.by("expired").apply(&roles(150, heavy.clone())).await.is(401);
    root.apply(&roles(10, heavy)).await.is(200);
}
