//! The audit log: found, looked into, exported and verified.

use std::fs;
use std::io::Write as _;

use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::{Value, json};
use support::console::Visitor;
use support::harness::{World, eventually};
use support::processes::program;

/// A name in a sentence.
pub(super) fn name(text: &str) -> String {
    format!("<b><bdi>{text}</bdi></b>")
}

#[tokio::test]
async fn what_was_done_is_found_by_whom_to_whom_and_what_and_shown_as_it_was() {
    let world = World::new();
    let account = world.account().await;
    let ann = account.user(&world, "ann", &[]).await;
    let body = json!({"last_name": "Kim <b>"});
    account.send(&world, 1, "PATCH", &format!("/users/{}", ann.id), body).await.is(200);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    // Each detail leads to the same list with one filter more.
    let created = format!("{} created the user {}", name("Ada"), name("Kim &#60;b&#62;"));
    let page = ada.get("/audit").await.says(&created).says(&format!("\"audit?involves=user%2F{}", ann.id));
    page.says("\"audit?address=127.0.0.1").says("\"audit?action=user.create").says("Today, ");
    for query in ["about=ann&trail=", "q=ann", "q=+kim+", &format!("q={}", ann.id)] {
        let page = ada.get(&format!("/audit?{query}")).await.says("changed the last name of");
        let page = page.says(&format!("{} signed in with a password", name("Kim &#60;b&#62;")));
        assert!(!page.text.contains("created the account"), "{query}: {}", page.text);
    }
    ada.get("/audit?by=user/nobody").await.says("No user or service account has that name");
    ada.get("/audit?action=webhook.*").await.says("No matching events");
    ada.get("/audit?q=198.51.100.7").await.says("No matching events").says("name=\"address\"");
    // A page that follows the log keeps doing so with another filter.
    let page = ada.get("/audit?live=true").await.says("data-live=\"/console/").says("&#38;live=true\"");
    page.says("name=\"live\" value=\"true\"");

    // The log keeps which field has changed, and its values can be seen for an hour.
    let page = ada.get("/audit?action=user.update").await.says("<bdi>last_name</bdi>");
    let records = page.text.split("/audit/").skip(1);
    let mut numbers = records.filter_map(|rest| rest.split('"').next()?.parse::<u64>().ok());
    let number = numbers.next().unwrap();
    let page = ada.get(&format!("/audit/{number}")).await.says("Before and after");
    page.says("<strong><bdi>Kim &#60;b&#62;</bdi></strong>").says("Previous hash");
    ada.get("/audit/999999").await.answers(404, "There is no such event");

    // A full page is still quick to load.
    let pair = ["disable_user", "enable_user"].map(|action| json!({"action": action, "user": ann.id}));
    let actions: Vec<&Value> = pair.iter().cycle().take(40).collect();
    account.send(&world, 2, "POST", "/transactions", json!({"actions": actions})).await.is(200);
    let page = ada.get("/audit").await.says("Older events");
    let mut compressed = GzEncoder::new(Vec::new(), Compression::fast());
    compressed.write_all(page.text.as_bytes()).unwrap();
    let bytes = compressed.finish().unwrap().len();
    assert!(page.text.matches("View full record").count() == 30 && bytes < 15_000, "{bytes}");
}

#[tokio::test]
async fn events_name_what_still_exists_and_mark_what_was_deleted() {
    let world = World::new();
    let account = world.account().await;
    let (ann, ben) = (account.user(&world, "ann", &[]).await, account.user(&world, "ben", &[]).await);
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let body = json!({"name": "On-call"});
    let group = account.send(&world, 0, "POST", "/groups", body).await.is(201).text("id");
    let body = json!({"members": [format!("users/{}", ann.id)]});
    account.send(&world, 0, "PUT", &format!("/groups/{group}/members"), body).await.is(200);
    let body = json!({"emails": ["elif@example.com"]});
    account.send(&world, 1, "POST", "/invitations", body).await.is(201);
    account.sign_in(&world, 2, "ann", "wrong").await.is(401);
    let page = ada.get("/audit").await.says(&format!("the group {} to {}", name("On-call"), name("ann")));
    let page = page.says(&format!("invited {}", name("elif@example.com")));
    let page = page.says(&format!("Sign-in failed for {}: wrong password", name("ann")));
    assert!(!page.text.contains("Anonymous"), "{}", page.text);
    // While a search is ambiguous, an export would ignore it.
    let page = ada.get("/audit?q=n").await.says("Several users match");
    assert!(!page.text.contains("Export CSV"), "{}", page.text);
    ada.get("/audit?q=on-call").await.says("Target: On-call").says("3 matching events");

    account
        .send(&world, 0, "PATCH", &format!("/users/{}", ben.id), json!({"last_name": "=1+1"}))
        .await
        .is(200);
    assert!(account.ask(&world, 0, "DELETE", &format!("/users/{}", ann.id)).await.status < 300);
    assert!(account.ask(&world, 0, "DELETE", &format!("/groups/{group}")).await.status < 300);
    ada.get("/audit").await.says("set the members of a deleted group to a deleted user");
    let file = ada.get("/audit/export").await;
    let file =
        file.says("\"hash\",\"actor_name\",\"actor_login\",\"target_names\",\"description\",\"changes\"\r\n");
    let file = file.says(&format!("\"Deleted user {}\"", &ann.id[..8])).says("\"'=1+1 <ben>\"");
    file.says("\"'=1+1\",\"ben\",").says("\"'=1+1 signed in with a password\"");
}

#[tokio::test]
async fn whoever_reads_the_log_is_written_down_however_it_is_shown() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    ada.get("/audit?live=true&after=1").await.says("Audit log");
    let read = "/audit?trail=checks&action=audit.read&target=acts";
    eventually("the record of it", async || {
        let found = account.ask(&world, 0, "GET", read).await.is(200);
        (!found.items().is_empty()).then_some(())
    })
    .await;
}

#[tokio::test]
async fn an_export_can_be_verified_without_the_cluster() {
    let world = World::new();
    let account = world.account().await;
    account.user(&world, "ann", &[]).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let head = account.ask(&world, 0, "GET", "/audit/head").await.is(200).text("hash");
    ada.get("/audit/verify").await.says("The log is intact").says(&head);
    ada.get("/audit/verify?trail=checks").await.says("The log is intact");

    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(file.path(), ada.get("/audit/export?format=jsonl").await.text).unwrap();
    let verified = program().args(["audit", "verify"]).arg(file.path()).output().unwrap();
    let said = String::from_utf8_lossy(&verified.stdout).into_owned();
    assert!(verified.status.success() && said.contains(&head), "{said}");
    let page = ada.get("/audit/export?format=csv&action=user.create").await;
    let page = page.says("\u{feff}\"sequence\",\"at\",");
    assert_eq!(page.text.lines().count(), 3, "the titles, the root user and ann: {}", page.text);
}

#[tokio::test]
async fn only_who_may_read_the_log_sees_it() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "auditor", &["iam:audit:read"]).await;
    account.user(&world, "ann", &["auditor"]).await;
    let ben = account.user(&world, "ben", &[]).await;
    account.send(&world, 0, "POST", "/groups", json!({"name": "Payroll"})).await.is(201);
    let client = json!({"name": "Payslips", "redirect_uris": ["https://pay.example.com/back"]});
    account.send(&world, 0, "POST", "/clients", client).await.is(201);
    let mut ada = Visitor::sign_in(&world, &account, "ann").await;
    // Without the permission to read an object, a viewer sees only the start of its ID.
    for path in ["/audit", "/audit/export", ""] {
        let page = ada.get(path).await.says(&format!("user {}", &ben.id[..8])).says("created a group");
        // An export has the stored details, which the hash covers.
        let text =
            page.text.replace("\"name: none -> Payroll\"", "").replace("\"name: none -> Payslips\"", "");
        for hidden in [">ben<", "\"ben\"", " ben ", "Payroll", "Payslips", ">Ada<", &account.email] {
            assert!(!text.contains(hidden), "{path} has {hidden}: {text}");
        }
    }
    ada.get("/audit").await.says(&format!("{} signed in", name("ann")));
    ada.get("/events?after=0&until=1").await.says("data: {\"sequence\":1,");

    let mut ben = Visitor::sign_in(&world, &account, "ben").await;
    for path in ["/audit", "/audit/1", "/audit/export", "/audit/verify", "/events"] {
        ben.get(path).await.answers(403, "Access denied");
    }
    let page = ben.get("/me").await;
    assert!(!page.text.contains("Audit log"), "{}", page.text);
}
