//! An import grants no more than its source, and drops nothing silently.

use serde_json::{Value, json};

use super::*;

/// Steps are `REQUIREMENT:NAME`, where the name is an authenticator, a subflow, or a condition on the role `hr.pay`.
fn flow(alias: &str, steps: &str) -> Value {
    let step = |text: &str| {
        let (requirement, name) = text.split_once(':').unwrap_or(("REQUIRED", text));
        match name {
            "forms" | "inner" => json!({"requirement": requirement, "flowAlias": name}),
            "has" | "lacks" => {
                json!({"requirement": requirement, "authenticator": "conditional-user-role", "authenticatorConfig": name})
            }
            _ => json!({"requirement": requirement, "authenticator": name}),
        }
    };
    json!({"id": alias, "alias": alias, "authenticationExecutions": steps.split(' ').map(step).collect::<Value>()})
}

/// The flow `own` has the `inner` steps after the password. Ann has the role through the parent of her group.
fn realm(requirement: &str, inner: &str) -> Value {
    json!({
        "realm": "r",
        "authenticationFlows": [
            flow("browser", "auth-username-password-form"),
            flow("own", "ALTERNATIVE:auth-cookie ALTERNATIVE:forms"),
            flow("forms", &format!("auth-username-password-form {requirement}:inner")),
            flow("inner", inner),
        ],
        "authenticatorConfig": [
            {"alias": "has", "config": {"condUserRole": "hr.pay"}},
            {"alias": "lacks", "config": {"condUserRole": "hr.pay", "negate": "true"}},
        ],
        "groups": [{"name": "a", "clientRoles": {"hr": ["pay"]}, "subGroups": [{"name": "b"}]}],
        "users": [
            {"username": "ann", "enabled": true, "groups": ["/a/b"]},
            {"username": "bob", "enabled": true, "groups": []},
        ],
        "clients": [{"clientId": "hr"}],
    })
}

impl Read {
    fn access(&self) -> Value {
        let body = self
            .items
            .iter()
            .find_map(|item| if let Item::Client(it) = item { Some(&it.body) } else { None });
        serde_json::from_str::<Value>(body.unwrap()).unwrap()["access"].take()
    }

    fn count_lines(&self, code: &str, part: &str) -> usize {
        self.problems().iter().filter(|line| line.code == code && line.detail.contains(part)).count()
    }
}

#[test]
fn the_flow_of_the_realm_decides_who_needs_mfa() {
    for (requirement, inner, expected) in [
        ("REQUIRED", "auth-otp-form", [true, true]),
        ("REQUIRED", "auth-otp-form custom", [true, true]),
        ("DISABLED", "auth-otp-form", [false, false]),
        ("ALTERNATIVE", "auth-otp-form", [false, false]),
        ("CONDITIONAL", "conditional-user-configured ALTERNATIVE:auth-otp-form", [false, false]),
        ("CONDITIONAL", "has auth-otp-form", [true, false]),
        ("CONDITIONAL", "lacks webauthn-authenticator", [false, true]),
        ("CONDITIONAL", "conditional-user-attribute auth-otp-form", [true, true]),
    ] {
        let mut realm = realm(requirement, inner);
        realm["browserFlow"] = json!("own");

        let read = read_all(&[realm.to_string()]);
        assert_eq!([0, 1].map(|index| read.users()[index].loses_factor), expected, "{requirement} {inner}");
        assert!(read.access().is_null());
    }
}

#[test]
fn whom_the_realm_denies_is_kept_out() {
    for (condition, has_rule) in [("lacks", true), ("has", false)] {
        let mut realm = realm("CONDITIONAL", &format!("{condition} deny-access-authenticator"));
        realm["browserFlow"] = json!("own");

        let read = read_all(&[realm.to_string()]);
        assert_eq!(read.access().is_object(), has_rule);
        assert_eq!((read.users()[0].is_disabled, read.users()[1].is_disabled), (!has_rule, false));
    }
}

#[test]
fn the_flow_of_a_client_becomes_its_access_rule_or_closes_it() {
    let closed = json!({"everyone": false});
    for (requirement, inner, expected) in [
        (
            "CONDITIONAL",
            "lacks deny-access-authenticator",
            &json!({"everyone": false, "source_roles": ["hr:pay"]}),
        ),
        ("REQUIRED", "webauthn-authenticator", &json!({"assurance": "phr"})),
        (
            "REQUIRED",
            "ALTERNATIVE:webauthn-authenticator ALTERNATIVE:auth-otp-form",
            &json!({"assurance": "aal2"}),
        ),
        ("CONDITIONAL", "has deny-access-authenticator", &closed),
        ("CONDITIONAL", "conditional-user-attribute deny-access-authenticator", &closed),
        ("REQUIRED", "custom", &closed),
        ("REQUIRED", "identity-provider-redirector", &closed),
        ("REQUIRED", "forms", &closed),
    ] {
        let mut realm = realm(requirement, inner);
        realm["clients"][0]["authenticationFlowBindingOverrides"] = json!({"browser": "own"});

        let read = read_all(&[realm.to_string()]);
        assert_eq!(&read.access(), expected, "{inner}");
        assert!(read.count_lines("protection_changed", "access") > 0 && !read.users()[0].loses_factor);
    }
}

#[test]
fn a_setting_of_a_realm_has_a_line_unless_it_is_the_default() {
    for (name, default, other, code) in [
        ("enabled", json!(true), json!(false), "protection_lost"),
        ("verifyEmail", json!(false), json!(true), "protection_lost"),
        ("browserFlow", json!("browser"), json!("gone"), "protection_lost"),
        ("passwordPolicy", json!("hashIterations(9)"), json!("length(12)"), "protection_lost"),
        ("eventsListeners", json!(["jboss-logging"]), json!(["email"]), "setting_left_out"),
        ("neverSeen", json!(null), json!(false), "setting_left_out"),
    ] {
        let counts = [default, other].map(|value| {
            let mut realm = realm("DISABLED", "custom");
            realm[name] = value;
            read_all(&[realm.to_string()]).count_lines(code, &format!("`{name}`"))
        });
        assert_eq!(counts, [0, 1], "{name}");
    }
}

#[test]
fn an_unknown_field_has_one_line_without_its_value() {
    for record in [
        r#"{"user_id":"auth0|1","email":"a@x.io","FIELD":"hush"}"#,
        r#"{"users":[{"localId":"1","email":"a@x.io","FIELD":"hush"}]}"#,
        r#"{"Username":"a","Attributes":[{"Name":"FIELD","Value":"hush"}]}"#,
        r#"{"model":"auth.user","fields":{"username":"a","FIELD":"hush"}}"#,
        r#"{"realm":"r","users":[{"username":"a","FIELD":"hush"}]}"#,
        "dn: uid=a\nobjectClass: inetOrgPerson\nuid: a\nFIELD: hush\n",
    ] {
        for (name, code) in [("shoeSize", "setting_left_out"), ("isBanned", "protection_lost")] {
            let read = read_all(&[format!("{record}\n").repeat(3).replace("FIELD", name)]);
            assert_eq!(
                [name, "Occurrences: 3", "hush"].map(|part| read.count_lines(code, part)),
                [1, 1, 0],
                "{record}"
            );
        }
    }
}

#[test]
fn many_unknown_fields_leave_room_for_a_protection() {
    let mut user = json!({"user_id": "auth0|1", "email": "a@x.io"});
    for number in 0..500 {
        user[format!("field{number}")] = json!(1);
    }
    user["suspended"] = json!(true);

    let read = read_all(&[user.to_string()]);
    assert_eq!((read.problems().len(), read.count_lines("protection_lost", "`suspended`")), (102, 1));
}

#[test]
fn resets_locks_and_factors_of_directories_are_kept_or_reported() {
    let revoked = ["warn password_left_out a", "a"];
    let reported = ["warn protection_lost a", "a hash"];
    for (line, expected) in [
        ("pwdReset: TRUE", revoked),
        ("shadowLastChange: 0", reported),
        ("krbPasswordExpiration: 20200101000000Z", reported),
        ("lockoutTime: 130000000000000000", reported),
        ("loginShell: /bin/false", reported),
        ("userAccountControl: 262656", ["warn factor_left_out a", "a factor hash"]),
    ] {
        let file = format!(
            "dn: uid=a\nobjectClass: inetOrgPerson\nuid: a\nuserPassword: {{CRYPT}}{BCRYPT}\n{line}\n"
        );
        assert_eq!(lines(file), expected, "{line}");
    }

    for (ages, expected) in [("0:0:99999:7:", revoked), ("1:0:9:7:5", revoked), ("1:0:9:7:", reported)] {
        let shadow = format!("a:{BCRYPT}:{ages}::\n");
        assert_eq!(read_all(&["a:x:1000:9::/:/bin/sh\n", &shadow]).lines(), expected, "{ages}");
    }
}
