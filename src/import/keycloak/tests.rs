use std::fmt::Write;

use serde_json::{Value, json};

use super::redirects::Redirects;
use crate::{Client, EmailState, File, Format, Item, Only, Options, Password, User};

const REALM: &str = include_str!("../../../tests/data/import/keycloak-realm.json");
const APPLICATIONS: &str = include_str!("../../../tests/data/import/keycloak-applications.json");

#[derive(Debug, Default)]
struct Read {
    users: Vec<User>,
    clients: Vec<Client>,
    /// Groups, roles and problems, one line each.
    lines: Vec<String>,
}

fn read_files(files: &[(&str, &Value)], only: Option<Only>) -> Result<Read, String> {
    let texts: Vec<String> = files.iter().map(|(_, value)| format!("{value:#}")).collect();
    let files: Vec<File<'_>> =
        files.iter().zip(&texts).map(|((name, _), text)| File { name, bytes: text.as_bytes() }).collect();
    let mut read = Read::default();
    let summary = crate::read(&files, &Options { only, ..Options::default() }, &mut |item| {
        match item {
            Item::User(user) => read.users.push(*user),
            Item::Client(client) => read.clients.push(client),
            Item::Group(group) => {
                read.lines.push(format!("group {} {:?} {:?}", group.name, group.parents, group.roles));
            }
            Item::Role(role) => read.lines.push(format!("role {}", role.name)),
            Item::Problem(problem) => read.lines.push(format!("{} {}", problem.code, problem.login)),
            Item::Organization(_)
            | Item::Membership(_)
            | Item::Binding(_)
            | Item::Condition(_)
            | Item::HashKey(_)
            | Item::Skipped(_) => panic!("{item:?}"),
        }
        Ok(())
    });
    assert_eq!(summary.map_err(|error| error.0)?.format, Format::Keycloak);
    Ok(read)
}

fn read(realm: &Value) -> Read {
    read_files(&[("realm.json", realm)], None).unwrap()
}

fn sample() -> Value {
    serde_json::from_str(REALM).unwrap()
}

/// The sample with these members instead of its own.
fn sample_with(members: &Value) -> Value {
    let mut realm = sample();
    realm.as_object_mut().unwrap().extend(members.as_object().unwrap().clone());
    realm
}

fn body(client: &Client) -> Value {
    serde_json::from_str(&client.body).unwrap()
}

#[test]
fn the_sample_has_four_people() {
    let Read { users, lines, .. } = read(&sample());
    let expected = [
        r#"group staff [] ["shop:orders-read"]"#,
        r#"group staff/engineering ["staff"] []"#,
        "role Release Manager",
        "role shop:orders-read",
        "service_account service-account-billing",
    ];
    assert_eq!(lines, expected);
    let [mara, tomas, olu, priya] = &users[..] else { panic!("{users:?}") };
    assert_eq!(
        (&mara.roles[..], &mara.groups[..]),
        (&["Release Manager".to_owned()][..], &["staff/engineering".to_owned()][..])
    );
    assert_eq!((mara.email_state, mara.created_at), (EmailState::Verified, Some(1_767_322_800_000)));
    for (user, form) in [
        (mara, "$pbkdf2-sha256$i=27500"),
        (tomas, "$argon2id$v=19$m=7168,t=5,p=1"),
        (olu, "$pbkdf2-sha1$i=20000"),
    ] {
        assert!(
            matches!(&user.password, Some(Password::Hash(hash)) if hash.text().starts_with(form)),
            "{form}"
        );
    }
    assert!(olu.is_disabled && !mara.is_disabled && priya.password.is_none());
    assert_eq!(priya.identities[0].provider, "google");
}

#[test]
fn a_directory_is_read_like_one_file_and_names_what_is_missing() {
    let mut realm = sample();
    let users = realm.as_object_mut().unwrap().remove("users").unwrap();
    let (first, second) = users.as_array().unwrap().split_at(2);
    let [first, second] = [first, second].map(|users| json!({"realm": "demo", "users": users}));
    let master = json!({"realm": "master", "enabled": true, "users": [{"username": "admin"}]});
    let files = [
        ("demo-users-0.json", &first),
        ("master-realm.json", &master),
        ("demo-realm.json", &realm),
        ("demo-users-1.json", &second),
    ];
    let (parts, whole) = (read_files(&files, None).unwrap(), read(&json!([master, sample()])));
    assert_eq!((parts.lines, parts.users.len()), (whole.lines, 4));

    let error = |files: &[(&str, &Value)]| read_files(files, None).unwrap_err();
    assert!(error(&files[2..3]).contains("demo-users-0.json"));
    assert!(error(&files[..1]).contains("demo-realm.json"));
    assert!(
        error(&[("all.json", &json!([sample(), sample_with(&json!({"realm": "other"}))]))])
            .contains("more than one realm")
    );
    assert!(read_files(&files[2..3], Some(Only::Clients)).is_ok());
}

#[test]
fn composites_are_resolved_and_give_no_power() {
    let roles = json!({"realm": [
        {"name": "default-roles-demo", "composites": {"realm": ["member", "offline_access"], "client": {"account": ["view-profile"]}}},
        {"name": "a", "composites": {"realm": ["b"]}},
        {"name": "b", "composites": {"realm": ["a"], "client": {"shop": ["admin"], "realm-management": ["realm-admin"]}}},
        {"name": "shop:owner"},
    ]});
    let users =
        json!([{"username": "ann", "realmRoles": ["default-roles-demo", "a", "shop:owner", "orders:read"]}]);
    let read = read(
        &json!({"realm": "demo", "roles": roles, "users": users, "clients": [{"clientId": "shop", "protocol": "saml"}]}),
    );
    assert_eq!(read.users[0].roles, ["a", "b", "member", "orders:read", "shop:admin"]);
    assert_eq!(
        read.lines[..4],
        ["administrator_not_copied ann", "role a", "role b", "role_name_repeated shop:owner"]
    );
}

#[test]
fn credentials_come_along_only_if_they_work_here() {
    let user = |members: Value| {
        let mut user = json!({"username": "Ann@example.com", "email": "ann@example.com", "groups": null});
        user.as_object_mut().unwrap().extend(members.as_object().unwrap().clone());
        let mut read = read(&json!({"realm": "demo", "users": [user]}));
        (read.users.remove(0), read.lines.join(","))
    };
    let otp = |value: &str, changes: Value| {
        let mut data = json!({"subType": "totp", "digits": 6, "period": 30, "algorithm": "HmacSHA1"});
        data.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
        let secret = json!({"value": value}).to_string();
        let (user, _) = user(
            json!({"credentials": [{"type": "otp", "secretData": secret, "credentialData": data.to_string()}]}),
        );
        assert_eq!(user.loses_factor, user.totp_secrets.is_empty());
        user.totp_secrets.first().map(|secret| secret.text().to_owned())
    };
    let key = "12345678901234567890";
    assert_eq!(otp(key, json!({})).as_deref(), Some(key));
    assert_eq!(
        otp("GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ", json!({"secretEncoding": "BASE32"})).as_deref(),
        Some(key)
    );
    for other in [
        json!({"digits": 8}),
        json!({"period": 60}),
        json!({"subType": "hotp"}),
        json!({"algorithm": "HmacSHA256"}),
    ] {
        assert_eq!(otp(key, other), None);
    }
    let (with_passkey, lines) = user(json!({"credentials": [{"type": "webauthn-passwordless"}]}));
    assert!(with_passkey.loses_factor && lines.starts_with("factor_left_out"), "{lines}");
    assert!(user(json!({"requiredActions": ["CONFIGURE_TOTP"]})).0.loses_factor);

    let olu = &sample()["users"][2]["credentials"];
    let secret: Value = serde_json::from_str(olu[0]["secretData"].as_str().unwrap()).unwrap();
    let old = json!({"type": "password", "hashedSaltedValue": secret["value"], "salt": secret["salt"], "hashIterations": 20_000, "algorithm": "pbkdf2"});
    assert_eq!(user(json!({"credentials": [old]})).0.password, read(&sample()).users[2].password);
    for (members, code) in [
        (json!({"credentials": olu, "requiredActions": ["UPDATE_PASSWORD"]}), "password_left_out"),
        (json!({"credentials": [{"type": "password", "value": "plain"}]}), "hash_not_supported"),
        (
            json!({"credentials": [{"type": "password", "secretData": "{", "credentialData": "{}"}]}),
            "hash_not_supported",
        ),
    ] {
        let (user, lines) = user(members);
        assert!(user.password.is_none() && lines.starts_with(code), "{lines}");
    }

    let (ann, _) = user(json!({"attributes": {"locale": ["de"], "team": ["a"], "sites": ["x", "y"]}}));
    assert_eq!((ann.name, ann.language.as_deref(), ann.email_state), (None, Some("de"), EmailState::Claimed));
    assert_eq!(
        serde_json::from_str::<Value>(&ann.attributes.unwrap()).unwrap(),
        json!({"sites": ["x", "y"], "team": "a"})
    );
}

fn read_saml(attributes: &Value, mapper: &str) -> (Value, Vec<String>) {
    let client = json!({
        "clientId": "urn:wiki", "protocol": "saml", "rootUrl": "https://wiki.example.com", "adminUrl": "/saml",
        "redirectUris": ["/*", "/acs"], "attributes": attributes, "fullScopeAllowed": false,
        "protocolMappers": [{"protocolMapper": mapper, "config": {"attribute.name": "Role"}}],
    });
    let roles = json!({"client": {"urn:wiki": [{"name": "author"}]}});
    let read =
        read(&json!({"realm": "demo", "users": [{"username": "ann"}], "roles": roles, "clients": [client]}));
    (body(&read.clients[0]), read.lines)
}

#[test]
fn a_saml_client_keeps_its_settings_but_no_private_key() {
    let attributes = json!({
        "saml.signing.certificate": "AAAA", "saml.signing.private.key": "PRIVATE", "saml.encrypt": "true",
        "saml.encryption.certificate": "BBBB", "saml_name_id_format": "persistent",
    });
    let (body, lines) = read_saml(&attributes, "saml-role-list-mapper");

    let expected = json!({
        "entity_id": "urn:wiki", "acs_urls": ["https://wiki.example.com/saml", "https://wiki.example.com/acs"],
        "logout_url": "https://wiki.example.com/saml", "logout_binding": "post", "sign": "response",
        "certificates": ["AAAA"], "require_signed_requests": true, "encryption_certificate": "BBBB", "encrypt": true,
        "name_id": "persistent", "attributes": [{"name": "Role", "from": "roles"}],
    });
    assert_eq!(body["saml"], expected);
    assert_eq!(body["access"], json!({"everyone": true}));
    assert_eq!(body["keycloak"]["roles"], json!(["urn:wiki:author"]));
    assert!(lines.iter().any(|line| line == "redirect_left_out urn:wiki"));
}

#[test]
fn a_forced_format_is_kept_and_a_username_as_name_id_is_reserved() {
    for (format, is_forced) in [("username", true), ("persistent", false)] {
        let attributes =
            json!({"saml_name_id_format": format, "saml_force_name_id_format": is_forced.to_string()});
        let (body, _) = read_saml(&attributes, "saml-role-list-mapper");

        assert_eq!(body["keycloak"].get("force_name_id_format").is_some(), is_forced);
        assert_eq!(body["keycloak"]["subject_from"] == "login", format == "username");
    }
}

#[test]
fn a_saml_client_that_would_lose_a_protection_is_closed() {
    for (name, mapper) in [
        ("saml.client.signature", ""),
        ("saml.encrypt", ""),
        ("saml.onetimeuse.condition", ""),
        ("saml.authnstatement", "saml-user-attribute-nameid-mapper"),
        ("saml.authnstatement", "saml-role-name-mapper"),
    ] {
        let mut attributes = json!({"saml.client.signature": "false"});
        attributes[name] = json!("true");
        let (body, lines) = read_saml(&attributes, mapper);

        assert_eq!(body["access"], json!({"everyone": false}), "{name} {mapper}");
        assert!(lines.iter().any(|line| line == "protection_changed urn:wiki"));
    }
}

#[test]
fn clients_become_bodies_and_lines_of_the_report() {
    let mut realm = sample_with(&serde_json::from_str(APPLICATIONS).unwrap());
    realm["users"][4]["groups"] = json!(["/staff/engineering"]);
    let Read { clients, lines, .. } = read(&realm);
    let [shop, billing, dashboard, wiki] = &clients[..] else { panic!("{clients:?}") };
    let mapper = json!({
        "claim": "cost_center", "from": "attributes.cost_center", "type": "string", "list": false,
        "in": ["id_token", "userinfo"],
    });
    let keycloak = json!({
        "scopes": ["profile", "roles", "email", "orders"], "audiences": ["billing", "account"], "resolve_audiences": true,
        "groups_claim": "groups", "group_paths": true, "groups_in": ["id_token", "userinfo", "access_token"],
        "optional_scopes": ["address", "phone", "offline_access", "microprofile-jwt"], "hidden_scopes": ["roles"],
        "scope_roles": {}, "mappers": [mapper], "role_clients": ["shop"], "subject_from": null, "web_origins": [],
        "complete_claims": true, "jwt_refresh_tokens": false, "any_loopback_port": false,
    });
    let expected = json!({
        "id": "shop", "name": "Shop", "type": "confidential", "consent": "never", "pkce": "optional",
        "home_page": "https://shop.example.com/", "grant_types": ["authorization_code", "refresh_token"],
        "redirect_uris": ["https://shop.example.com/app"], "redirect_prefixes": ["https://shop.example.com/app/"],
        "logout_uris": ["https://www.example.com/bye", "https://shop.example.com/app"],
        "logout_prefixes": ["https://shop.example.com/app/"],
        "access_token_seconds": 300, "subject": "legacy_id", "token_format": "keycloak",
        "keycloak": keycloak,
    });
    assert_eq!(body(shop), expected);
    assert_eq!(
        (&billing.service_roles, &body(billing)["grant_types"]),
        (&Some(vec!["shop:orders-read".to_owned()]), &json!([]))
    );
    assert_eq!(
        (&dashboard.secret, &body(dashboard)["keycloak"]["roles"]),
        (&None, &json!(["shop:orders-read"]))
    );
    let codes = |id: &str| {
        lines.iter().filter_map(|line| line.strip_suffix(&format!(" {id}"))).collect::<Vec<_>>().join(" ")
    };
    assert_eq!(
        codes("shop"),
        "issuer_changes redirect_left_out redirect_left_out redirect_prefix grant_not_supported"
    );
    assert_eq!(codes("billing"), "issuer_changes weak_secret claims_differ");
    assert_eq!(codes("dashboard"), "issuer_changes redirect_prefix needs_pkce");
    assert_eq!(wiki.id, "wiki-example-com-saml-b0f0a4ab", "updates find the client by this ID");

    let only = read_files(&[("", &realm)], Some(Only::Clients)).unwrap();
    assert!(only.users.is_empty() && only.clients == clients && only.lines[0] == "role shop:orders-read");
    assert!(read_files(&[("", &realm)], Some(Only::Users)).unwrap().clients.is_empty());
}

#[test]
fn a_scope_that_requires_a_role_is_not_granted_to_all() {
    let client = json!({"clientId": "shop", "secret": "**********", "defaultClientScopes": ["refunds", "iam:users:write", "quiet"]});
    let scopes = json!([{"name": "quiet", "attributes": {"include.in.token.scope": "false"}}]);
    let mappings = json!([{"clientScope": "refunds", "roles": ["manager"]}]);
    let read =
        read(&sample_with(&json!({"clients": [client], "clientScopes": scopes, "scopeMappings": mappings})));
    assert_eq!(
        (&body(&read.clients[0])["keycloak"]["scopes"], &read.clients[0].secret),
        (&json!(["refunds"]), &None)
    );
    assert_eq!(body(&read.clients[0])["keycloak"]["scope_roles"], json!({"refunds": ["manager"]}));
    assert!(read.lines.join(",").contains("secret_missing shop,scope_left_out shop"));
}

#[test]
fn during_an_upgrade_the_newer_settings_are_reported_instead() {
    let mut realm = sample_with(&serde_json::from_str(APPLICATIONS).unwrap());
    realm["scopeMappings"] = json!([{"clientScope": "orders", "roles": ["manager"]}]);
    let text = realm.to_string();
    let options = Options { is_upgrading: true, ..Options::default() };

    let mut details = String::new();
    crate::read(&[File { name: "realm.json", bytes: text.as_bytes() }], &options, &mut |item| {
        if let Item::Client(client) = &item {
            assert!(!client.body.contains("mappers") && !client.body.contains("\"orders\""));
        } else if let Item::Problem(problem) = &item {
            details.push_str(&problem.detail);
        }
        Ok(())
    })
    .unwrap();
    for name in ["`cost_center`", "`orders`", "`phone`", "`sub`"] {
        assert!(details.contains(name), "{name}");
    }
}

#[test]
fn only_a_wildcard_after_the_host_becomes_a_prefix() {
    let sort = |uri: &str| Redirects::sort([uri].into_iter(), "");
    for exact in ["https://a.example/cb?x=1", "http://localhost:3000", "com.example.app:/cb", "myapp://cb"] {
        assert_eq!(sort(exact).exact, [exact]);
    }
    assert_eq!(sort("https://a.example/cb*").prefixes, ["https://a.example/cb"]);
    for bad in [
        "*",
        "/*",
        "https://*",
        "https://a.example*",
        "https://a.example/*/cb",
        "https://a.example/?a=*",
        "https://a.example/#/cb",
        "http://localhost:*",
        "http://localhost.example/*",
        "myapp://*",
        "urn:ietf:wg:oauth:2.0:oob",
        "${URL}/*",
    ] {
        let Redirects { exact, prefixes, left_out } = sort(bad);
        assert_eq!((exact.len(), prefixes.len(), left_out.len()), (0, 0, 1), "{bad}");
    }
}

#[test]
fn groups_that_would_become_one_are_rejected() {
    for groups in [
        json!([{"name": "Admins"}, {"name": "admins"}]),
        json!([{"name": "a/b"}, {"name": "a", "subGroups": [{"name": "b"}]}]),
    ] {
        let error = read_files(&[("", &sample_with(&json!({"groups": groups})))], None).unwrap_err();
        assert!(error.contains("same path"), "{error}");
    }
}

#[test]
fn deep_groups_are_rejected() {
    let mut groups = String::new();
    (0..40).for_each(|level| write!(groups, r#"[{{"name": "g{level}", "subGroups": "#).unwrap());
    let groups: Value = serde_json::from_str(&format!("{groups}[]{}", "}]".repeat(40))).unwrap();
    assert!(
        read_files(&[("", &sample_with(&json!({"groups": groups})))], None)
            .unwrap_err()
            .contains("32 levels")
    );
}

#[test]
fn groups_go_by_their_names_and_a_placeholder_is_no_password() {
    let groups = json!([{"name": "HB Editor", "path": "/hb-editor"}, {"name": "p/q", "path": "/p~/q"}]);
    let credentials = json!([{"type": "password", "value": "${PASSWORD}"}]);
    let users = json!([{"username": "ann", "groups": ["/HB Editor", "/p~/q"], "credentials": credentials}]);
    let text = sample_with(&json!({"groups": groups, "users": users, "defaultGroups": []})).to_string();
    let (options, mut names) = (Options { plain_passwords: true, ..Options::default() }, Vec::new());
    crate::read(&[File { name: "realm.json", bytes: text.as_bytes() }], &options, &mut |item| {
        if let Item::Group(group) = &item {
            names.push(group.name.clone());
        } else if let Item::User(user) = &item {
            assert_eq!((&user.groups, &user.password), (&names, &None));
        }
        Ok(())
    })
    .unwrap();
    assert_eq!(names, ["HB Editor", "p/q"]);
}

#[test]
fn numbers_and_flags_may_be_in_quotes() {
    let realm = |lifespan: &str| {
        json!({"realm": "r", "accessTokenLifespan": lifespan,
            "users": [{"username": "ann", "enabled": "true", "createdTimestamp": "1700000000000"}],
            "clients": [{"clientId": "app", "publicClient": "true", "redirectUris": ["https://app.example.com/cb"]}]})
    };

    let Read { users, clients, .. } = read(&realm("120"));
    assert_eq!((users[0].is_disabled, users[0].created_at), (false, Some(1_700_000_000_000)));
    assert_eq!(body(&clients[0])["access_token_seconds"], 120);
    assert_eq!(body(&clients[0])["type"], "public");

    let left_out =
        |lifespan| read(&realm(lifespan)).lines.iter().filter(|line| *line == "setting_left_out app").count();
    assert_eq!(left_out("${LIFESPAN}"), left_out("120") + 1);

    let unclear = json!({"realm": "r", "users": [{"username": "ann", "enabled": "maybe"}]});
    assert!(read_files(&[("f", &unclear)], None).unwrap_err().contains("should be true or false"));
}

#[test]
fn a_user_whom_keycloak_has_not_copied_waits_for_her_login_or_is_named() {
    let app = json!({
        "type": "otp",
        "secretData": json!({"value": "12345678901234567890"}).to_string(),
        "credentialData": json!({"algorithm": "HmacSHA1", "digits": 6, "period": 30}).to_string(),
    });
    let uncopied = json!({"realm": "live", "federatedUsers": [
        {"id": "f:one:ann", "credentials": [app], "federatedIdentities": [{"identityProvider": "google", "userId": "1"}]},
        {"id": "f:one:bob", "requiredActions": ["CONFIGURE_TOTP"]},
        {"id": "f:one:cy", "attributes": {"ENABLED": ["false"]}},
    ]});
    let read_with = |providers: Value| {
        let components = json!({"org.keycloak.storage.UserStorageProvider": providers});
        let realm = json!({"realm": "live", "components": components, "users": [{"username": "local"}]});
        read_files(&[("live-realm.json", &realm), ("live-federated-users-0.json", &uncopied)], None).unwrap()
    };
    let ldap = |id: &str| json!({"id": id, "providerId": "ldap"});

    let Read { users, lines, .. } = read_with(json!([ldap("one")]));
    let [_, ann, bob, cy] = &users[..] else { panic!("{users:?}") };
    assert_eq!((ann.directory_login.as_deref(), ann.totp_secrets.len()), (Some("ann"), 1));
    assert!(ann.identities.is_empty() && lines.contains(&"identity_left_out ann".to_owned()), "{lines:?}");
    assert_eq!([ann, bob, cy].map(|user| user.loses_factor), [false, true, false]);
    assert_eq!([ann, bob, cy].map(|user| user.is_disabled), [false, false, true]);

    for providers in [json!([ldap("one"), ldap("two")]), json!([{"id": "one", "providerId": "custom"}])] {
        let Read { users, mut lines, .. } = read_with(providers);
        lines.retain(|line| line.contains("f:one"));
        assert_eq!(users.len(), 1);
        assert_eq!(lines, ["protection_lost f:one:ann", "protection_lost f:one:bob"]);
    }
}
