//! Imports and exports.

use conclave_client::native::{Account, ExportOptions, ImportState, NewImport};
use support::harness::eventually;

pub(super) async fn dry_run_and_export(account: &Account) {
    let mut new = NewImport::of("staff.csv", "email,Crews\nmara@example.com,staff\nnobody,\n");
    new.dry_run = true;
    new.columns = vec![("Crews".to_owned(), "groups".to_owned())];
    assert!(!format!("{new:?}").contains("mara"));
    let imports = account.imports();
    let id = eventually("a free slot", async || match imports.start(&new).await {
        Err(error) if error.code() == Some("import_running") => None,
        started => Some(started.unwrap().id),
    })
    .await;
    let import = eventually("the end", async || {
        Some(imports.get(id).await.unwrap().value).filter(|import| import.state != ImportState::Running)
    })
    .await;
    assert_eq!((import.created, import.skipped, import.new_groups), (1, 1, vec!["staff".to_owned()]));
    assert_eq!(imports.stop(id).await.unwrap().state, ImportState::Finished);
    assert_eq!(imports.list().all().await.unwrap()[0].id, id);
    let problem = imports.report(id).all().await.unwrap().remove(0);
    assert_eq!((problem.file.as_str(), problem.line, problem.skipped), ("staff.csv", 3, true));
    assert!(String::from_utf8_lossy(&imports.report_csv(id).await.unwrap()).contains(&problem.code));

    let (mut export, mut file) = (account.export(&ExportOptions::default()).await.unwrap(), Vec::new());
    while let Some(part) = export.next_part().await.unwrap() {
        file.extend(part);
    }
    assert!(export.revision() > 0 && file.starts_with(br#"{"type":"conclave_export""#));
}
