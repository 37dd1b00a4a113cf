//! Writes one small account in every format, and reads it back.

use serde_json::{Value, json};

use super::*;
use crate::{EmailState, File, Grantee, Identity, Item, Manages, Options, Position, Secret};

pub(super) const ARGON2: &str =
    "$argon2id$v=19$m=7168,t=2,p=1$AAECAwQFBgcICQoLDA0ODw$rypAr4Ujmh+l/CWfZaYI/GAcAhY6Shz+XRuPIfZf18k";
pub(super) const PBKDF2: &str =
    "$pbkdf2-sha256$i=60000,l=32$AAECAwQFBgcICQoLDA0ODw$sP2xNtUPwH5eNqfmxplPH5aA3/bUty/M2tmNm+6eFGc";
pub(super) const BCRYPT: &str = "$2b$10$abcdefghijklmnopqrstuupIrJGZZU7uEnlF7rRF8Rdd3DgfvK.zu";
pub(super) const SHA_CRYPT: &str = "$5$saltsaltsaltsalt$/4/IqDSeHkri8chpXiS1QVbXeI/52RxPvnEnMzZfB/1";

pub(super) fn texts(all: &[&str]) -> Vec<String> {
    all.iter().map(|text| (*text).to_owned()).collect()
}

pub(super) fn user(number: usize, name: &str, hash: &str) -> User {
    User {
        id: Some(format!("5d0c1f2e-6a1b-4c3d-8e4f-{number:012}")),
        name: Some(name.to_owned()),
        email: Some(format!("{name}@example.com")),
        email_state: EmailState::Verified,
        password: Some(Password::Hash(hash.to_owned().into())),
        created_at: Some(1_767_322_800_412),
        ..User::default()
    }
}

fn account() -> Vec<Item> {
    let group = |name: &str, parents: &[&str], roles: &[&str]| {
        Item::Group(Group {
            name: name.to_owned(),
            parents: texts(parents),
            roles: texts(roles),
            ..Group::default()
        })
    };
    let mara = User {
        legacy_id: Some("auth0|mara".to_owned()),
        first_name: Some("=Mära, \"M\"".to_owned()),
        last_name: Some("Lindqvist".to_owned()),
        language: Some("sv".to_owned()),
        attributes: Some(r#"{"floor":3,"teams":["a","b"]}"#.to_owned()),
        groups: texts(&["staff/engineering"]),
        roles: texts(&["editor"]),
        identities: vec![Identity { provider: "google".to_owned(), subject: "42".to_owned() }],
        loses_factor: true,
        ..user(1, "mara", ARGON2)
    };
    let body = json!({"id": "shop", "name": "Shop", "redirect_uris": ["https://shop.example.com/back"],
        "grant_types": ["authorization_code"]});
    vec![
        Item::Role(Role {
            name: "editor".to_owned(),
            description: Some("Edits".to_owned()),
            permissions: texts(&["docs:write"]),
            manages: Some(Manages::Named { roles: Vec::new(), groups: texts(&["staff"]) }),
            ..Role::default()
        }),
        Item::Role(Role { name: "shop:read".to_owned(), manages: Some(Manages::All), ..Role::default() }),
        group("R+D #1", &[], &[]),
        group("all", &[], &[]),
        group("staff", &["all"], &["shop:read"]),
        group("staff/engineering", &["staff"], &[]),
        Item::Client(Client {
            id: "shop".to_owned(),
            body: body.to_string(),
            service_roles: Some(texts(&["editor"])),
            ..Client::default()
        }),
        Item::HashKey(HashKey { id: "k1".to_owned(), key: Secret(b"pepper".to_vec()) }),
        Item::Binding(Binding {
            position: Position::default(),
            grantee: Grantee::Group("staff/engineering".to_owned()),
            role: "editor".to_owned(),
            resource: "record/42".to_owned(),
            expires_at: Some(1_900_000_000_000),
        }),
        Item::User(Box::new(mara)),
        Item::User(Box::new(user(2, "tomas", PBKDF2))),
        Item::User(Box::new(User { is_disabled: true, ..user(3, "olu", BCRYPT) })),
        Item::User(Box::new(User {
            email: None,
            email_state: EmailState::Entered,
            ..user(4, "old", SHA_CRYPT)
        })),
    ]
}

pub(super) fn write(format: ExportFormat, items: &[Item]) -> Vec<u8> {
    let group_names = items
        .iter()
        .filter_map(|item| if let Item::Group(group) = item { Some(group.name.clone()) } else { None })
        .collect();
    let settings = Settings {
        format,
        account: "demo".to_owned(),
        group_names,
        with_passwords: true,
        ..Settings::default()
    };
    write_with(&settings, items)
}

pub(super) fn write_with(settings: &Settings, items: &[Item]) -> Vec<u8> {
    let (mut writer, mut file) = (Writer::new(settings), Vec::new());
    for item in items {
        writer.write(match item {
            Item::User(user) => {
                Entry::User(ExportedUser { user, is_operator: user.name.as_deref() == Some("operator") })
            }
            Item::Group(group) => Entry::Group(group),
            Item::Role(role) => Entry::Role(role),
            Item::Organization(organization) => Entry::Organization(organization),
            Item::Membership(membership) => Entry::Membership(membership),
            Item::Condition(condition) => Entry::Condition(condition),
            Item::Binding(binding) => Entry::Binding(binding),
            Item::Client(client) => Entry::Client(client),
            Item::HashKey(key) => Entry::HashKey(key),
            Item::Problem(_) | Item::Skipped(_) => panic!("{item:?}"),
        });
        if matches!(item, Item::Group(group) if group.name == "staff/engineering") {
            writer.write(Entry::Member(Member::User("mara")));
        }
        file.extend(writer.take(100).unwrap_or_default());
    }
    [file, writer.finish()].concat()
}

pub(super) fn read(bytes: &[u8]) -> Result<Vec<Item>, String> {
    let mut items = Vec::new();
    let mut sink = |item| {
        items.push(item);
        Ok(())
    };
    crate::read(&[File { name: "export", bytes }], &Options::default(), &mut sink)
        .map_err(|error| error.0)?;
    Ok(items)
}

/// The names and contents of the files in an archive.
pub(super) fn unpack(mut archive: &[u8]) -> Vec<(String, &[u8])> {
    let mut files = Vec::new();
    while archive[0] != 0 {
        let field =
            |from: usize, to: usize| str::from_utf8(&archive[from..to]).unwrap().trim_end_matches('\0');
        let size = usize::from_str_radix(field(124, 136), 8).unwrap();
        files.push((field(0, 100).to_owned(), &archive[512..512 + size]));
        archive = &archive[512 + size.next_multiple_of(512)..];
    }
    files
}

#[test]
fn our_own_format_is_read_back_whole() {
    let file = write(ExportFormat::Conclave, &account());
    let mut items = read(&file).unwrap();
    for item in &mut items {
        if let Item::User(user) = item {
            user.carried = crate::Carried::default();
        }
    }
    assert_eq!(write(ExportFormat::Conclave, &items), file);
    let without_lines = |items: &[Item]| format!("{items:?}").replace(|c: char| c.is_ascii_digit(), "");
    assert_eq!(without_lines(&items), without_lines(&account()));
}

#[test]
fn a_file_that_is_not_whole_is_rejected() {
    let text = String::from_utf8(write(ExportFormat::Conclave, &account())).unwrap();
    for end in 0..text.len() - 1 {
        assert!(read(&text.as_bytes()[..end]).is_err(), "{end}");
    }
    let lines: Vec<&str> = text.lines().collect();
    for (file, expected) in [
        (lines[..5].join("\n"), "cut off before its last line"),
        ([&lines[..3], &lines[4..]].concat().join("\n"), "has 12 records instead of 13"),
        (text.repeat(2), "line 16, column 1: this record follows"),
        (text.replace("\"version\":1", "\"version\":3"), "upgrade the cluster"),
        (text.replace("2030-03-17T", "soon "), "`expires_at` is not a time"),
    ] {
        let error = read(file.as_bytes()).unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
    let newer = read(text.replace("hash_key", "novelty").as_bytes()).unwrap();
    assert!(
        newer.iter().any(|item| matches!(item, Item::Problem(problem) if problem.code == "record_left_out"))
    );
}

#[test]
fn what_is_left_out_is_listed_and_a_cut_is_noticed() {
    let mut items = account();
    items.push(Item::User(Box::new(user(5, "operator", "$2b$10$secret"))));
    items.push(Item::User(Box::new(user(6, "devise", &format!("$pepper$k=0123456789abcdef{BCRYPT}")))));
    for (format, expected) in ExportFormat::ALL.into_iter().zip([(1, 0), (4, 0), (2, 1), (2, 0), (3, 0)]) {
        let file = write(format, &items);
        assert!(!String::from_utf8_lossy(&file).contains("$secret"), "{format:?}");
        let (mut received, (last, parts)) = (Received::new(format), file.split_last().unwrap());
        for part in parts.chunks(7) {
            received.add(part);
            let is_at_end =
                received.totals().bytes + 512 > file.len() as u64 && format == ExportFormat::Auth0;
            assert!(!received.is_whole() || format == ExportFormat::Csv || is_at_end, "{format:?}");
        }
        received.add(&[*last]);
        let totals = received.totals();
        assert!(received.is_whole(), "{format:?}");
        assert_eq!((totals.passwords_left_out, totals.users_left_out), expected, "{format:?}");
    }
}

#[test]
fn keycloak_gets_a_tree_of_groups_and_roles_of_clients() {
    let realm: Value = serde_json::from_slice(&write(ExportFormat::Keycloak, &account())).unwrap();
    assert_eq!(realm["roles"]["client"], json!({"shop": [{"name": "read"}]}));
    let staff = &realm["groups"][2];
    assert_eq!(staff["clientRoles"], json!({"shop": ["read"]}));
    assert_eq!(staff["subGroups"][0]["name"], "engineering");
    assert_eq!(realm["users"][4]["serviceAccountClientId"], "shop");
    let mara = &realm["users"][0];
    assert_eq!(mara["groups"], json!(["/all", "/staff/engineering"]), "`staff` is no subgroup of `all`");
    assert_eq!(mara["attributes"], json!({"floor": ["3"], "teams": ["a", "b"], "locale": ["sv"]}));
    let data: Value =
        serde_json::from_str(mara["credentials"][0]["credentialData"].as_str().unwrap()).unwrap();
    assert_eq!((&data["algorithm"], &data["hashIterations"]), (&json!("argon2"), &json!(2)));
    let empty: Value = serde_json::from_slice(&write(ExportFormat::Keycloak, &[])).unwrap();
    assert_eq!(empty["users"], json!([]));
}

#[test]
fn a_client_gains_no_access_on_its_way_through_keycloak() {
    let client = |access: Value| Client {
        id: "shop".to_owned(),
        body: json!({"name": "Shop", "access": access, "dpop_bound_access_tokens": true}).to_string(),
        service_roles: Some(texts(&["editor"])),
        is_service_disabled: true,
        ..Client::default()
    };

    for (access, expected) in [
        (json!({"everyone": true, "assurance": "aal1"}), Value::Null),
        (json!({"everyone": true, "assurance": "aal2"}), json!({"everyone": false})),
        (json!({"everyone": false, "groups": ["staff"]}), json!({"everyone": false})),
    ] {
        let items = [Item::Client(client(access)), Item::User(Box::new(user(1, "mara", ARGON2)))];
        let items = read(&write(ExportFormat::Keycloak, &items)).unwrap();
        let copy = items
            .iter()
            .find_map(|item| if let Item::Client(copy) = item { Some(copy) } else { None })
            .unwrap();

        let body: Value = serde_json::from_str(&copy.body).unwrap();
        assert_eq!((&body["access"], &body["dpop_bound_access_tokens"]), (&expected, &json!(true)));
        assert_eq!(copy.service_roles, None);
    }
}

#[test]
fn csv_has_a_json_array_for_names_that_a_reader_would_split() {
    for (groups, cell) in [
        (["Interns", "R&D/Köln"], r#""Interns;R&D/Köln""#),
        (["Interns, Finance", "a;=b"], r#""[""Interns, Finance"",""a\u003b=b""]""#),
    ] {
        let user = User { groups: texts(&groups), ..user(1, "mara", ARGON2) };
        let text = String::from_utf8(write(ExportFormat::Csv, &[Item::User(Box::new(user))])).unwrap();
        assert!(text.contains(cell), "{text}");
    }
}

#[test]
fn auth0_gets_files_below_its_limit() {
    let many = (5..4_000).map(|number| Item::User(Box::new(user(number, &format!("u{number}"), ARGON2))));
    let archive = write(ExportFormat::Auth0, &account().into_iter().chain(many).collect::<Vec<_>>());
    let (lists, left_out): (Vec<_>, Vec<_>) =
        unpack(&archive).into_iter().partition(|(name, _)| name.starts_with("users-"));
    assert!(lists.len() > 1 && lists.iter().all(|(_, file)| file.len() < 500_000));
    let users: Vec<Value> =
        lists.iter().flat_map(|(_, file)| serde_json::from_slice::<Vec<Value>>(file).unwrap()).collect();
    assert_eq!(users.len(), 3_998);
    assert_eq!(users[0]["user_id"], "mara", "the ID that the user had at Auth0");
    assert_eq!(users[0]["custom_password_hash"]["hash"]["value"], ARGON2);
    assert_eq!(left_out[0].1, b"user_left_out: old: Auth0 requires an email address\n");
}

#[test]
fn ldif_escapes_names_and_gives_disabled_users_no_password() {
    let text = String::from_utf8(write(ExportFormat::Ldif, &account())).unwrap();
    for expected in [
        "dn: cn=R\\2BD \\231,ou=groups,dc=example,dc=com\nobjectClass: groupOfNames\ncn: R+D #1\nmember:\n\n",
        "member: uid=mara,ou=people,dc=example,dc=com\n",
        "userPassword: {PBKDF2-SHA256}60000$AAECAwQFBgcICQoLDA0ODw$sP2xNtUPwH5eNqfmxplPH5aA3/bUty/M2tmNm.6eFGc\n",
        "# password_left_out: disabled\n",
    ] {
        assert!(text.contains(expected), "{expected} in {text}");
    }
    assert!(text.is_ascii() && !text.contains(BCRYPT));
    assert!(Domain::parse("a,ou=b").is_none() && Domain::parse("").is_none());
}
