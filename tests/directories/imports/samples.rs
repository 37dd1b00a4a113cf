//! The sample of each source, imported twice into an empty account. Its users sign in with their old passwords.

use serde_json::{Value, json};
use support::harness::{Account, Own};

use super::{counts, names};

const MARA: (&str, &str) = ("mara.lindqvist@example.com", "KettleOnShelf9");
const TOMAS: (&str, &str) = ("tomas.ferreira@example.com", "Grüße-aus-Köln-7");
/// In the files without email addresses.
const BY_NAME: [(&str, &str); 2] = [("mara", MARA.1), ("tomas", TOMAS.1)];

#[derive(Default)]
struct Sample {
    files: &'static [&'static str],
    pepper: &'static str,
    created: u64,
    without_password: u64,
    skipped: u64,
    /// How often the report has each code.
    codes: Value,
    groups: &'static [&'static str],
    roles: &'static [&'static str],
    /// Logins and passwords.
    sign_in: &'static [(&'static str, &'static str)],
    disabled: &'static [&'static str],
}

impl Sample {
    async fn check(&self, node: &Own) -> Account {
        let (account, files) = (Account::open(node).await, self.files);
        let upload = files.iter().fold(account.import(node, ""), |upload, name| upload.sample(name));
        let upload = upload
            .field("pepper", self.pepper)
            .field("hash_config", include_str!("../../data/import/firebase-hash.txt"));
        let first = upload.run().await;
        assert_eq!(counts(&first), [self.created, 0, 0, self.skipped], "{first}");
        assert_eq!(first["without_password"], self.without_password, "{first}");
        assert_eq!(
            first["codes"],
            if self.codes.is_null() { json!({}) } else { self.codes.clone() },
            "{first}"
        );
        assert_eq!(first["new_roles"], json!(self.roles), "{first}");
        assert_eq!(names(node, &account, "/groups").await, self.groups, "{files:?}");
        for (login, password) in self.sign_in {
            let reply = account.sign_in(node, 0, login, password).await;
            assert!(reply.status == 200, "{files:?}, {login}: {}", reply.json);
        }
        let users = account.ask(node, 0, "GET", "/users").await.is(200);
        let disabled = users.items().iter().filter(|user| user["status"] != "active");
        let login = |user: &Value| user["email"].as_str().or(user["name"].as_str()).unwrap().to_owned();
        assert_eq!(disabled.map(login).collect::<Vec<_>>(), self.disabled, "{files:?}");
        let again = upload.run().await;
        assert_eq!(counts(&again), [0, 0, self.created, self.skipped], "{again}");
        account
    }
}

/// The timeout is for the slow hashes of the sources, on a busy machine.
async fn node() -> Own {
    Own::start(1, "").await
}

#[tokio::test]
async fn users_of_identity_providers_move_in() {
    let firebase = |files: &'static [&'static str]| Sample {
        files,
        created: 3,
        without_password: 1,
        skipped: 1,
        codes: json!({"no_login": 1, "identity_left_out": 1}),
        sign_in: &[MARA],
        disabled: &[TOMAS.0],
        ..Sample::default()
    };
    let samples = [
        Sample {
            files: &["keycloak-realm.json"],
            created: 4,
            without_password: 1,
            skipped: 1,
            codes: json!({"service_account": 1, "identity_left_out": 1}),
            groups: &["staff", "staff/engineering"],
            roles: &["Release-Manager", "shop:orders-read"],
            sign_in: &[MARA, TOMAS],
            disabled: &["olu.adeyemi@example.com"],
            ..Sample::default()
        },
        Sample {
            files: &["auth0.ndjson"],
            created: 2,
            skipped: 1,
            codes: json!({"email_repeated": 1}),
            sign_in: &[MARA, TOMAS],
            ..Sample::default()
        },
        firebase(&["firebase.json"]),
        firebase(&["firebase.csv"]),
        Sample {
            files: &["cognito-users.json"],
            created: 3,
            without_password: 3,
            codes: json!({"protection_lost": 1, "identity_left_out": 1}),
            disabled: &["olu.adeyemi@example.com"],
            ..Sample::default()
        },
        Sample { files: &["cognito.csv"], created: 1, without_password: 1, ..Sample::default() },
        Sample { files: &["okta.csv"], created: 2, without_password: 2, ..Sample::default() },
    ];
    let node = node().await;
    for sample in samples {
        sample.check(&node).await;
    }
}

#[tokio::test]
async fn users_of_web_frameworks_move_in() {
    let samples = [
        Sample {
            files: &["django.json"],
            created: 4,
            without_password: 1,
            codes: json!({"administrator_not_copied": 1}),
            groups: &["engineering"],
            sign_in: &[MARA, TOMAS],
            disabled: &["olu"],
            ..Sample::default()
        },
        Sample {
            files: &["devise.csv"],
            pepper: "pepper-of-the-app",
            created: 1,
            sign_in: &[MARA],
            ..Sample::default()
        },
        Sample { files: &["laravel.csv"], created: 2, sign_in: &[TOMAS], ..Sample::default() },
        Sample {
            files: &["supabase.csv"],
            created: 1,
            skipped: 1,
            codes: json!({"anonymous": 1}),
            sign_in: &[TOMAS],
            ..Sample::default()
        },
    ];
    let node = node().await;
    for sample in samples {
        sample.check(&node).await;
    }
}

#[tokio::test]
async fn users_of_directories_and_password_files_move_in() {
    let node = node().await;
    let ldif = Sample {
        files: &["people.ldif"],
        created: 4,
        without_password: 1,
        codes: json!({"hash_not_supported": 1}),
        groups: &["all", "engineering"],
        sign_in: &[MARA, TOMAS],
        ..Sample::default()
    };
    let account = ldif.check(&node).await;
    assert_eq!(names(&node, &account, "/users/mara/groups?transitive=true").await, ["all", "engineering"]);
    let htpasswd = Sample {
        files: &["htpasswd"],
        created: 5,
        without_password: 1,
        codes: json!({"hash_not_supported": 1}),
        sign_in: &BY_NAME,
        ..Sample::default()
    };
    htpasswd.check(&node).await;
    let shadow = Sample {
        files: &["passwd", "shadow", "group"],
        created: 3,
        skipped: 2,
        codes: json!({"system_account": 2, "administrator_not_copied": 1}),
        groups: &["developers", "sudo"],
        sign_in: &BY_NAME,
        disabled: &["olu"],
        ..Sample::default()
    };
    shadow.check(&node).await;
}

#[tokio::test]
async fn a_list_of_staff_gives_the_same_result_however_it_is_saved() {
    let node = node().await;
    for files in [&["staff-semicolon-bom.csv"], &["staff-latin1.csv"], &["staff-utf16.txt"], &["staff.xlsx"]]
    {
        let sample = Sample {
            files,
            created: 3,
            without_password: 3,
            skipped: 2,
            codes: json!({"email_invalid": 1, "email_repeated": 1}),
            groups: &["Admins", "Engineering", "Support"],
            disabled: &["olu.adeyemi@example.com"],
            ..Sample::default()
        };
        let account = sample.check(&node).await;
        let tomas = account.ask(&node, 0, "GET", &format!("/users/{}", TOMAS.0)).await.is(200);
        assert_eq!(tomas.text("first_name"), "Tomás", "{files:?}");
    }
}
