//! The status of the continuous backup in the API, the console and the metrics.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

use serde_json::Value;
use support::client::Client;
use support::harness::{Own, eventually};

use crate::cluster::{admin, enter, token};

const BACKUPS: &str = "/console/cluster/backups";

/// Atomic, so that the node cannot create a directory in between.
fn replace_link(link: &Path, destination: &Path) {
    let temporary = link.with_extension("new");
    symlink(destination, &temporary).unwrap();
    fs::rename(temporary, link).unwrap();
}

async fn wait_for_target(client: &Client, operator: &str, is_expected: impl Fn(&Value) -> bool) -> Value {
    eventually("the expected status of the target", async || {
        let response = client.get(0, "/v1/cluster/backup-target").by(operator).await.is(200);
        let target = &response.json["target"];
        is_expected(target).then(|| target.clone())
    })
    .await
}

async fn read_metric(client: &Client, name: &str) -> f64 {
    let response = client.get(0, "/metrics").await.is(200);
    let text = String::from_utf8_lossy(&response.body);
    let value = text.lines().find_map(|line| line.strip_prefix(name));
    value.unwrap().trim().parse().unwrap()
}

#[tokio::test]
async fn an_outage_of_the_target_shows_with_its_cause_until_it_ends() {
    let directory = tempfile::tempdir().unwrap();
    let [link, volume, file] = ["offsite", "volume", "file"].map(|name| directory.path().join(name));
    fs::create_dir(&volume).unwrap();
    fs::write(&file, "not a directory").unwrap();
    replace_link(&link, &volume);
    let own = Own::start(1, &format!("backup_target = '{}'\n", link.display())).await;
    let operator = token(&own.data(0).with_file_name("conclave.kek"));
    let account = admin(&own, &operator).await;
    let (mut visitor, _) = enter(&own, &account, None).await;

    let working = wait_for_target(&own, &operator, |target| target["health"] == "ok").await;
    assert!(working["last_full_backup"]["size_bytes"].as_u64() > Some(0), "{working}");
    let page =
        visitor.send("GET", BACKUPS, &[]).await.says("would be lost now").says("Restorable").says("Passed");
    page.says("Z</code> to <code>")
        .says(&format!("conclave backup verify {}", link.display()))
        .says(&format!("conclave backup restore {}", link.display()));
    visitor.send("GET", "/console/cluster", &[]).await.says("Continuous backup");
    assert!(read_metric(&own, "conclave_backup_restorable").await > 0.0);
    assert!(read_metric(&own, "conclave_backup_target_bytes_total").await > 0.0);

    replace_link(&link, &file);
    admin(&own, &operator).await;
    let broken = wait_for_target(&own, &operator, |target| {
        target["error"].is_string() && target["unstored_age_ms"].as_u64() > Some(0)
    })
    .await;
    assert_ne!(broken["health"], "ok");
    visitor.send("GET", BACKUPS, &[]).await.says("of changes would be lost now").says("Error: ");
    assert!(read_metric(&own, "conclave_backup_unstored_age_seconds").await > 0.0);
    assert!(read_metric(&own, "conclave_backup_target_failing").await > 0.0);

    replace_link(&link, &volume);
    let repaired = wait_for_target(&own, &operator, |target| target["unstored_age_ms"] == 0).await;
    assert!(repaired["newest"]["revision"].as_u64() > working["newest"]["revision"].as_u64(), "{repaired}");
    assert!(repaired["last_gap"].is_null(), "{repaired}");
}
