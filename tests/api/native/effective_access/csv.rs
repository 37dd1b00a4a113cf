//! Access reports as CSV.

use std::fmt::Write;

use serde_json::json;
use support::harness::eventually;

use super::Company;

impl Company {
    /// The cells of each line. No cell in these tests has quotes or line breaks.
    async fn download(&self, path: &str) -> Vec<Vec<String>> {
        let reply = self.account.ask(&self.world, 0, "GET", path).await.is(200);
        assert_eq!(reply.header("content-type"), Some("text/csv; charset=utf-8"));
        assert!(reply.header("content-disposition").unwrap().starts_with("attachment; filename=\"access-"));

        let text = std::str::from_utf8(&reply.body).unwrap().strip_prefix('\u{feff}').unwrap();
        let cells = |line: &str| line[1..line.len() - 1].split("\",\"").map(str::to_owned).collect();
        text.lines().map(cells).collect()
    }
}

fn cell<'f>(file: &'f [Vec<String>], row: usize, column: &str) -> &'f str {
    &file[row][file[0].iter().position(|title| title == column).unwrap()]
}

#[tokio::test]
async fn a_row_answers_an_auditor_alone_and_runs_no_formula() {
    let company = Company::new().await;
    let Company { world, account } = &company;
    account.send(world, 0, "PATCH", "/users/ann", json!({"first_name": "=1+1"})).await.is(200);
    account.send(world, 0, "PATCH", "/users/me", json!({"first_name": "+Root"})).await.is(200);
    account.send(world, 0, "PATCH", "/groups/Platform", json!({"name": "@Platform"})).await.is(200);

    let file = company.download("/clients/vault/users?format=csv&search=ann").await;
    assert_eq!(file.len(), 3, "the header and two paths: {file:?}");
    let root = format!("+Root [{}]", account.email);
    let steps = company.get("/users/ann/access").await["applications"][0]["paths"][0]["steps"].clone();
    let [joined_at, allowed_at] = [0, 1].map(|step| steps[step]["granted_at"].as_str().unwrap());
    for (column, expected) in [
        ("username", "ann"),
        ("first_name", "'=1+1"),
        ("status", "active"),
        ("mfa", "none"),
        ("last_sign_in", "never"),
        ("type", "application"),
        ("name", "Vault"),
        ("path", "'@Platform > Vault"),
        ("last_granted_by", &format!("'{root}")),
        ("last_granted_at", allowed_at),
        ("grants", &format!("'@Platform: {root}, {joined_at} | Vault: {root}, {allowed_at}")),
    ] {
        assert_eq!(cell(&file, 1, column), expected, "{column}");
    }

    let file = company.download("/users/bob/access?format=csv").await;
    let kinds: Vec<_> = (1..file.len()).map(|row| cell(&file, row, "type")).collect();
    assert_eq!(kinds, ["application", "group", "role"]);

    eventually("the export is audited", async || {
        let log = company.get("/audit?action=access.export").await;
        log["items"].as_array().unwrap().iter().any(|record| record["target"] == "client/vault").then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_row_ends_at_the_earlier_date_of_user_and_membership() {
    let company = Company::new().await;
    let Company { world, account } = &company;
    let member = json!({"member": "users/bob", "expires_at": "2098-01-31"});
    account.send(world, 0, "POST", "/groups/Engineering/members", member).await.is(200);

    for (user_end, expected) in [
        (None, "2098-01-31T23:59:59.000Z"),
        (Some("2099-01-31"), "2098-01-31T23:59:59.000Z"),
        (Some("2097-01-31"), "2097-01-31T23:59:59.000Z"),
    ] {
        account.send(world, 0, "PATCH", "/users/bob", json!({"expires_at": user_end})).await.is(200);
        for path in ["/users/bob/access?format=csv", "/clients/vault/users?format=csv&search=bob"] {
            assert_eq!(cell(&company.download(path).await, 1, "expires_at"), expected, "{path}");
        }
    }
}

#[tokio::test]
async fn each_path_to_a_role_has_its_own_end() {
    let company = Company::new().await;
    let (world, account) = (&company.world, &company.account);
    let end = "2098-01-31T12:00:00.000Z";
    account.role(world, "editor", &["record:edit"]).await;
    account
        .send(world, 0, "POST", "/groups/Engineering/members", json!({"member": "users/bob"}))
        .await
        .is(200);
    for (principal, expires_at) in [("users/bob", Some(end)), ("groups/Engineering", None)] {
        let binding =
            json!({"principal": principal, "role": "editor", "on": "record/1", "expires_at": expires_at});
        account.send(world, 0, "POST", "/bindings", binding).await.is(201);
    }

    let file = company.download("/users/bob/access?format=csv").await;
    let rows = (1..file.len()).filter(|row| cell(&file, *row, "resource") == "record/1");
    assert_eq!(rows.map(|row| cell(&file, row, "expires_at")).collect::<Vec<_>>(), [end, ""]);
}

#[tokio::test]
async fn a_file_of_several_parts_has_each_user_once() {
    const USERS: usize = 2_100;
    let company = Company::new().await;
    let mut table = "email,groups\n".to_owned();
    for number in 0..USERS {
        writeln!(table, "u{number}@stories.test,Crowd").unwrap();
    }
    company.account.import(&company.world, "").file("users.csv", table).run().await;

    for filter in ["", "&without_mfa=true", "&search=stories"] {
        let file = company.download(&format!("/groups/Crowd/users?format=csv{filter}")).await;
        assert_eq!(file.len(), USERS + 1, "{filter}");
        assert!(file[1..].is_sorted_by(|one, next| one[0] < next[0]), "{filter}");
    }

    let page = company.get("/groups/Crowd/users?status=disabled").await;
    assert_eq!(
        (&page["items"], page["next"].is_string()),
        (&json!([]), true),
        "the work of a page is bounded"
    );
}
