//! Import and export, without JavaScript: a dry run, the import, its report, the export, and the password source.

use std::fmt::Write;

use support::console::{Page, Visitor};
use support::form::unescape;
use support::harness::{OPENID_BASE, Own, World, eventually};

use crate::cluster::{admin, token};

/// Sends the form with one file, and waits until the import has ended.
async fn upload(cluster: &Own, visitor: &mut Visitor, file: &str, fields: &[(&str, &str)]) -> Page {
    let part = "--b0undary\r\nContent-Disposition: form-data; name=";
    let mut body = format!("{part}\"file\"; filename=\"<staff>.csv\"\r\n\r\n{file}\r\n");
    for (name, value) in fields {
        write!(body, "{part}\"{name}\"\r\n\r\n{value}\r\n").unwrap();
    }
    let path = format!("/console/{}/imports", visitor.account);
    let request =
        cluster.post(0, &path).header("cookie", &visitor.browser.cookies()).header("origin", OPENID_BASE);
    let request = request.header("content-type", "multipart/form-data; boundary=b0undary");
    let response = request.body(body + "--b0undary--\r\n").await;
    let Some(result) = response.header("location") else {
        return Page {
            status: response.status,
            path,
            text: String::from_utf8(response.body.to_vec()).unwrap(),
        };
    };
    eventually("the import ends", async || {
        Some(visitor.get(result).await).filter(|page| !page.text.contains("data-refresh"))
    })
    .await
}

/// The target of the link that has this text after its `href`.
fn link(page: &Page, after: &str) -> String {
    let before = page.text.split_once(after).unwrap_or_else(|| panic!("no {after}: {}", page.text)).0;
    unescape(before.rsplit_once("href=\"").unwrap().1.split('"').next().unwrap())
}

#[tokio::test]
async fn a_file_is_reviewed_imported_and_exported() {
    let cluster = Own::start(1, "").await;
    let account = admin(&cluster, &token(&cluster.data(0).with_file_name("conclave.kek"))).await;
    let mut ada = Visitor::enter(&cluster, &account, &account.email).await;
    let mut file = "Email,Teams\nann@example.com,Sales\nbob@example.com,Sales\n".to_owned();
    for number in 0..30 {
        writeln!(file, "<b>{number},Sales").unwrap();
    }
    let options = [("columns", "Teams=groups"), ("update", "true"), ("pepper", "")];

    // A broken file gets one sentence, and the options stay.
    let broken = upload(&cluster, &mut ada, "\u{0}\u{1}\u{2}", &options).await;
    broken.answers(422, "role=\"alert\"><svg").answers(422, ">Teams=groups</textarea>");

    // Without the button for it, nothing is imported.
    let review = upload(&cluster, &mut ada, &file, &options).await.says("Dry run").says("Import 2 users");
    assert!(!review.text.contains("<staff>") && !review.text.contains("<b>0"), "{}", review.text);
    account.ask(&cluster, 0, "GET", "/users/ann@example.com").await.is(404);
    let rest = ada.get(&link(&review, " data-part=\"problems\"")).await.says("Skipped");
    assert_eq!(rest.text.matches("state bad\">Skipped").count(), 5);
    ada.get(&link(&review, " data-resend"))
        .await
        .says(">Teams=groups</textarea>")
        .says("update-hint\" checked");

    let real = [&options[..], &[("dry_run", "false")]].concat();
    let done = upload(&cluster, &mut ada, &file, &real).await.says("Imported").says("<bdi>Sales</bdi>");
    account.ask(&cluster, 0, "GET", "/users/ann@example.com").await.is(200);
    let path = done.path.split('?').next().unwrap();
    assert_eq!(ada.get(&format!("{path}/report.csv")).await.says("email_invalid").text.lines().count(), 31);
    ada.post(&format!("{path}/stop"), &[]).await.says("Imported");
    upload(&cluster, &mut ada, &file, &options).await.says("would change nothing");
    assert_eq!(ada.get("/imports").await.text.matches("Import from CSV").count(), 3);

    let export = ada.get("/export").await.form("/export");
    export.with(&[("format", "csv")]).submit(&mut ada).await.says("ann@example.com");
}

#[tokio::test]
async fn the_columns_of_a_table_are_mapped_with_a_preview() {
    let cluster = Own::start(1, "").await;
    let account = admin(&cluster, &token(&cluster.data(0).with_file_name("conclave.kek"))).await;
    let mut ada = Visitor::enter(&cluster, &account, &account.email).await;
    // More columns than a form may have parts.
    let (headings, cells) =
        ((0..40).map(|number| format!(",A{number}")).collect::<Vec<_>>().concat(), ",".repeat(40));
    let file = format!(
        "Name,Private,<i>Work,Gone,Password{headings}\n\
         Mara Berg,mara@home.example,mara@example.com,no,KettleOnShelf9{cells}\n\
         Olu Adeyemi,olu@home.example,olu@example.com,yes,{cells}\n"
    );

    // An ambiguous table leads to this page, whichever button was pressed.
    let asked = upload(&cluster, &mut ada, &file, &[("dry_run", "false"), ("plain_passwords", "true")]).await;
    let asked = asked.answers(422, "Choose the column");
    assert_eq!(asked.text.matches("May hold the email addresses").count(), 2);
    assert!(asked.text.contains("mara@home.example") && !asked.text.contains("<i>"), "{}", asked.text);

    let mut fields = asked.form("/imports").values;
    fields.extend(["<i>Work=email", "Gone=disabled"].map(|line| ("columns".to_owned(), line.to_owned())));
    let shown = upload(&cluster, &mut ada, &file, &pressing(&fields, "preview")).await.says("Mara Berg");
    for part in ["state off\">Disabled", "data-label=\"Password\">Yes", "Gone=disabled\" selected"] {
        assert_eq!(shown.text.matches(part).count(), 1, "{part}");
    }
    assert!(!asked.text.contains("Kettle") && !shown.text.contains("Kettle"));
    assert!(!ada.get("/imports").await.text.contains("Recent imports"));

    let fields = shown.form("/imports").values;
    let review = upload(&cluster, &mut ada, &file, &pressing(&fields, "true")).await.says("Import 2 users");
    let fields = ada.get(&link(&review, " data-resend")).await.form("/imports").values;
    upload(&cluster, &mut ada, &file, &pressing(&fields, "false")).await.says("Imported");
    account.sign_in(&cluster, 0, "mara@example.com", "KettleOnShelf9").await.is(200);
    assert_eq!(account.ask(&cluster, 0, "GET", "/users/olu@example.com").await.text("status"), "disabled");

    // Other files have no columns, so their review is the dry run.
    let ldif = "dn: uid=ines,dc=example\nobjectClass: inetOrgPerson\nuid: ines\n";
    upload(&cluster, &mut ada, ldif, &[("dry_run", "preview")]).await.says("Import 1 user");
}

/// What a form sends beside its files, with the value of a button.
fn pressing<'f>(fields: &'f [(String, String)], button: &'f str) -> Vec<(&'f str, &'f str)> {
    let fields = fields.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    fields.filter(|(name, _)| *name != "file").chain([("dry_run", button)]).collect()
}

#[tokio::test]
async fn a_password_source_keeps_its_secret_and_each_tab_has_its_permission() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let stored = async || account.ask(&world, 1, "GET", "/password-source").await.is(200).json;
    let form = ada.get("/password-source").await.says("Not set").form("/password-source");
    let form = form.with(&[
        ("kind", "oauth"),
        ("url", "https://login.stories.test/token"),
        ("client_secret", "hunter2"),
    ]);
    assert!(!form.submit(&mut ada).await.answers(422, "is required for").text.contains("hunter2"));
    let form = form.with(&[("client_id", "migration")]);
    form.clone().with(&[("until", "2001-01-01")]).submit(&mut ada).await.answers(422, "in the future");
    let saved = form.submit(&mut ada).await.says("was saved").says("Active");
    assert!(!saved.text.contains("hunter2"));
    let saved = saved.form("/password-source").submit(&mut ada).await.says("was saved");
    assert_eq!(stored().await["has_client_secret"], true);
    saved
        .form("/password-source")
        .with(&[("remove_secret", "true")])
        .submit(&mut ada)
        .await
        .says("was saved");
    assert_eq!(stored().await["has_client_secret"], false);
    ada.post("/password-source/delete", &[]).await.says("was deleted").says("Not set");

    account.role(&world, "reader", &["iam:users:read", "iam:groups:read", "iam:roles:read"]).await;
    account.user(&world, "ben", &["reader"]).await;
    let mut ben = Visitor::enter(&world, &account, "ben").await;
    assert!(!ben.get("/export").await.says("Only the owner").text.contains("Password source"));
    ben.post("/export", &[("format", "csv")]).await.says("ben");
    ada.post("/export", &[("format", "csv"), ("changes", "true")]).await.says("source_id");
    ben.post("/export", &[("format", "csv"), ("hashes", "true")]).await.answers(403, "Access denied");
    for path in ["/imports", "/password-source"] {
        ben.get(path).await.answers(403, "Access denied");
        ben.post(path, &[]).await.answers(403, "Access denied");
    }
}
