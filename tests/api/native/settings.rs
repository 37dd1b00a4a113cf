//! What an account decides for itself, and that it counts on every node.

use serde_json::{Value, json};
use support::harness::{Account, PASSWORD, World};

fn defaults() -> Value {
    json!({
        "lockout": {"failures": 5, "lock_for_s": 900},
        "alerts": {"spraying_users": 10, "user_failures": 15, "email": false},
        "passwords": {},
        "strict_users": false,
        "registration": {"open": false, "roles": []},
        "registration_domains": [],
        "registration_needs_approval": false,
        "sign_in_by_mail": false,
        "second_factor": {"required": false, "roles": [], "grace_days": 0},
        "second_factor_kinds": ["totp", "passkey"],
        "passkeys_enable_mfa": false,
        "mfa_for_resource_roles": false,
        "review_manual_grants": false,
        "strict_offboarding": false,
        "remember_days": 30,
        "session_lifetime_s": 43_200,
        "keep_signed_in_days": 30,
        "users_delete_themselves": false,
        "users_change_names": true,
        "users_change_email": true,
        "strict_delegation": false,
        "status_lists": false,
        "organization_roles": [],
        "keep_deleted_logins": false,
        "retention": {"acts_for_s": 400 * 86_400, "checks": 10_000},
    })
}

/// One that differs from the usual in every member.
fn own_policy() -> Value {
    json!({
        "min_chars": 15,
        "max_chars": 100,
        "required": ["upper_case", "lower_case", "digit", "special_character"],
        "no_names": false,
        "no_common": false,
        "no_beginnings": true,
        "no_keyboard_rows": true,
        "history": 24,
        "max_age_s": 86_400,
    })
}

#[tokio::test]
async fn what_a_policy_leaves_out_is_as_usual_and_it_counts() {
    let world = World::new();
    let account = world.account().await;
    let body = json!({"passwords": {"own": {"min_chars": 30, "required": ["digit"]}}});
    let changed = account.send(&world, 0, "PATCH", "/settings", body).await.is(200);
    let policy = json!({
        "min_chars": 30, "max_chars": 128, "required": ["digit"], "no_names": true, "no_common": true,
        "no_beginnings": false, "no_keyboard_rows": false, "history": 0,
    });
    assert_eq!(changed.json["passwords"]["own"], policy);
    let weak = account.send(&world, 1, "POST", "/users", json!({"name": "ann", "password": PASSWORD})).await;
    let codes = weak.says(400, "weak_password").json["breaches"].clone();
    assert_eq!([&codes[0]["code"], &codes[1]["code"]], ["too_short", "no_digit"]);
    account.send(&world, 2, "PATCH", "/settings", json!({"passwords": {}})).await.is(200);
    account.user(&world, "ann", &[]).await;
}

#[tokio::test]
async fn settings_begin_with_defaults_and_change_one_by_one() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "member", &["docs:read"]).await;
    let mut expected = defaults();
    let first = account.ask(&world, 0, "GET", "/settings").await.is(200);
    assert_eq!((&first.json, first.tag()), (&expected, "\"0\"".to_owned()));
    for (node, member, value) in [
        (0, "lockout", json!({"failures": 0, "lock_for_s": 60})),
        (2, "alerts", json!({"spraying_users": 50, "user_failures": 0, "email": true})),
        (1, "strict_users", json!(true)),
        (2, "registration", json!({"open": true, "roles": ["member"]})),
        (1, "keep_deleted_logins", json!(true)),
        (0, "retention", json!({"acts_for_s": 800 * 86_400, "checks": 20_000})),
        (1, "registration_domains", json!(["stories.test", "acme.example"])),
        (2, "registration_needs_approval", json!(true)),
        (1, "sign_in_by_mail", json!(true)),
        (2, "passkeys_enable_mfa", json!(true)),
        (0, "mfa_for_resource_roles", json!(true)),
        (1, "review_manual_grants", json!(true)),
        (1, "strict_offboarding", json!(true)),
        (0, "remember_days", json!(7)),
        (1, "session_lifetime_s", json!(3_600)),
        (2, "keep_signed_in_days", json!(0)),
        (2, "second_factor_kinds", json!(["passkey"])),
        (0, "users_delete_themselves", json!(true)),
        (1, "users_change_names", json!(false)),
        (2, "users_change_email", json!(false)),
        (1, "registration", json!({"open": false, "roles": []})),
        (2, "passwords", json!({"own": own_policy()})),
        (0, "passwords", json!({})),
    ] {
        expected[member] = value.clone();
        let changed = account.send(&world, node, "PATCH", "/settings", json!({member: value})).await.is(200);
        assert_eq!(changed.json, expected, "{member}");
        assert_eq!(changed.tag(), format!("\"{}\"", changed.revision()));
        for node in 0..3 {
            let shown = account.ask(&world, node, "GET", "/settings").await.is(200);
            assert_eq!((&shown.json, shown.tag()), (&expected, changed.tag()), "{member}");
        }
    }
    // What changes nothing leaves the tag as it is, and no record.
    let tag = account.ask(&world, 0, "GET", "/settings").await.is(200).tag();
    for body in [json!({}), json!({"strict_users": true})] {
        assert_eq!(account.send(&world, 1, "PATCH", "/settings", body).await.is(200).tag(), tag);
    }
    let records = account.ask(&world, 2, "GET", "/audit?action=settings.update").await.is(200);
    assert_eq!(records.items().len(), 23);
}

#[tokio::test]
async fn a_shorter_retention_reads_back_as_pending_until_it_is_confirmed_and_due() {
    let world = World::new();
    let account = world.account().await;
    let short = json!({"acts_for_s": 86_400, "checks": 0});
    account.role(&world, "configurer", &["iam:settings:read", "iam:settings:write"]).await;
    let token = account.user(&world, "ada", &["configurer"]).await.token;
    let ada = Account { token, id: account.id.clone(), email: String::new(), root: String::new() };

    let set = ada.send(&world, 0, "PATCH", "/settings", json!({"retention": short})).await.is(200).json;
    assert_eq!((&set["retention"], &set["pending_retention"]["confirmed"]), (&short, &json!(false)));
    assert_eq!(set["pending_retention"]["in_force"], defaults()["retention"]);

    // A program that sends back what it has read confirms nothing.
    assert_eq!(account.send(&world, 1, "PATCH", "/settings", set.clone()).await.is(200).json, set);
    let confirm = json!({"retention": short, "confirm_retention": true});
    ada.send(&world, 2, "PATCH", "/settings", confirm.clone()).await.is(403);
    let confirmed = account.send(&world, 2, "PATCH", "/settings", confirm).await.is(200).json;
    assert_eq!(confirmed["pending_retention"]["confirmed"], true);

    let kept = account.send(&world, 0, "PATCH", "/settings", json!({"retention": null})).await.is(200);
    assert!(kept.json.get("pending_retention").is_none());
    for event in ["retention.announce", "retention.confirm"] {
        let records =
            account.ask(&world, 1, "GET", &format!("/audit?action={event}&success=true")).await.is(200);
        assert_eq!(records.items().len(), 1, "{event}");
    }
}

#[tokio::test]
async fn of_two_who_change_what_they_saw_one_is_told() {
    let world = World::new();
    let account = world.account().await;
    let tag = account.ask(&world, 0, "GET", "/settings").await.is(200).tag();
    let change = |node, strict: bool, tag: &str| {
        let ask = account.ask(&world, node, "PATCH", "/settings").json(&json!({"strict_users": strict}));
        ask.header("if-match", tag)
    };
    let changed = change(0, true, &tag).await.is(200);
    change(1, false, &tag).await.says(412, "precondition_failed");
    change(2, false, &changed.tag()).await.is(200);
    change(0, true, "nonsense").await.is(400);
}

#[tokio::test]
async fn bad_settings_are_refused_and_only_who_may_sees_or_changes_them() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "looker", &["iam:settings:read"]).await;
    account.role(&world, "setter", &["iam:settings:*"]).await;
    account.role(&world, "boss", &["*"]).await;
    let (plain, looker, setter) = (
        account.user(&world, "plain", &[]).await,
        account.user(&world, "looker", &["looker"]).await,
        account.user(&world, "setter", &["setter"]).await,
    );
    let before = world.digest(&account.id).await;
    for bad in [
        json!({"lockout": {"failures": 101, "lock_for_s": 900}}),
        json!({"alerts": {"spraying_users": 51, "user_failures": 15, "email": false}}),
        json!({"lockout": {"failures": 5, "lock_for_s": 59}}),
        json!({"lockout": {"failures": 5, "lock_for_s": 86_401}}),
        json!({"lockout": {"failures": 5}}),
        json!({"lockout": {"failures": -1, "lock_for_s": 900}}),
        json!({"retention": {"acts_for_s": 86_399, "checks": 1}}),
        json!({"retention": {"acts_for_s": 86_400, "checks": 1_000_001}}),
        json!({"registration": {"open": false, "roles": ["looker"]}}),
        json!({"registration": {"open": true, "roles": ["a b"]}}),
        json!({"registration": {"roles": []}}),
        json!({"registration_domains": ["acme example"]}),
        json!({"registration_domains": "acme.example"}),
        json!({"second_factor": {"required": false, "roles": ["looker"]}}),
        json!({"second_factor": {"required": false, "grace_days": 1}}),
        json!({"second_factor": {"roles": ["looker"]}}),
        json!({"second_factor_kinds": ["recovery_codes"]}),
        json!({"remember_days": 91}),
        json!({"session_lifetime_s": 299}),
        json!({"session_lifetime_s": u64::MAX}),
        json!({"keep_signed_in_days": 31}),
        json!({"registration_domains": ["*.example.com"]}),
        json!({"passwords": {"own": {"min_chars": 0}}}),
        json!({"passwords": {"own": {"min_chars": 65}}}),
        json!({"passwords": {"own": {"max_chars": 63}}}),
        json!({"passwords": {"own": {"max_chars": 129}}}),
        json!({"passwords": {"own": {"history": 25}}}),
        json!({"passwords": {"own": {"max_age_s": 86_399}}}),
        json!({"passwords": {"own": {"required": ["emoji"]}}}),
        json!({"passwords": {"own": {"least": 8}}}),
        json!({"passwords": {"own": []}}),
        json!({"passwords": {"min_chars": 8}}),
        json!({"strict_users": "yes"}),
        json!({"strict": true}),
    ] {
        account.send(&world, 0, "PATCH", "/settings", bad).await.is(400);
    }
    // The range is told, also for what is far outside of it.
    let far = json!({"passwords": {"own": {"min_chars": 300}}});
    let refused = account.send(&world, 0, "PATCH", "/settings", far).await.is(400);
    assert!(refused.text("detail").contains("min_chars is 1 to 64"), "{}", refused.json);
    let path = account.at("/settings");
    let strict = json!({"strict_users": true});
    world.get(0, &path).by(&plain.token).await.says(403, "forbidden");
    for member in [&plain, &looker] {
        world.patch(1, &path).by(&member.token).json(&strict).await.says(403, "forbidden");
    }
    // Nobody gives strangers what they do not hold.
    let open = json!({"registration": {"open": true, "roles": ["boss"]}});
    world.patch(2, &path).by(&setter.token).json(&open).await.says(403, "forbidden");
    assert_eq!(world.digest(&account.id).await, before, "a refused request left something behind");
    world.get(0, &path).by(&looker.token).await.is(200);
    world.patch(1, &path).by(&setter.token).json(&strict).await.is(200);
}
