//! A machine whose data is not where it was founds no other cluster.

use std::fs;
use std::process::Stdio;

use support::harness::{Account, PASSWORD};

use super::{Crew, said};

#[tokio::test]
async fn a_member_without_its_data_founds_nothing_and_comes_back_with_it() {
    let mut crew = Crew::new(1, "");
    crew.start(0);
    crew.ready(0).await;
    let client = crew.client();
    let account = Account::open(&client).await;
    let cluster = crew.members(0).unwrap()["cluster"].as_str().unwrap().to_owned();
    crew.kill(0);

    // As if the volume were not mounted: without its mount point, and with it.
    let (data, away) = (crew.data(0), crew.data(0).with_file_name("away"));
    fs::rename(&data, &away).unwrap();
    let expected = format!("node 1 of cluster {cluster}, with its data in {}", data.display());
    crew.refuses(0, &["start"], 1, &expected);
    fs::create_dir(&data).unwrap();
    crew.refuses(0, &["start"], 1, &expected);
    fs::remove_dir_all(&data).unwrap();
    fs::rename(&away, &data).unwrap();
    // As by a relative path in another working folder: only the key file is the same.
    let elsewhere = crew.folder.path().join("elsewhere");
    crew.refuses(0, &["start", "--data-dir", elsewhere.to_str().unwrap()], 1, &expected);
    assert!(!elsewhere.exists());
    crew.start(0);
    crew.ready(0).await;
    account.sign_in(&client, 0, &account.email, PASSWORD).await.is(200);

    // Whoever wants to begin anew is told how.
    crew.kill(0);
    fs::remove_dir_all(&data).unwrap();
    let refused = said(&crew.run(0, &["start"]));
    let (_, marks) = refused.trim_end().split_once("run `rm ").unwrap();
    for mark in marks.trim_end_matches('`').split(' ') {
        fs::remove_file(mark).unwrap();
    }
    crew.start(0);
    crew.ready(0).await;
    assert_ne!(crew.members(0).unwrap()["cluster"], cluster);
}

/// Only the settings file is the same then.
#[tokio::test]
async fn a_member_that_is_started_in_another_folder_founds_nothing() {
    let mut crew = Crew::new(1, "");
    let settings = crew.settings(0).to_owned();
    let text = fs::read_to_string(&settings).unwrap();
    let is_kept = |line: &&str| !line.starts_with("data_dir") && !line.starts_with("key_file");
    let lines: Vec<&str> = text.lines().filter(is_kept).chain(["data_dir = 'data'"]).collect();
    fs::write(&settings, lines.join("\n")).unwrap();
    let (home, elsewhere) = (settings.parent().unwrap(), crew.folder.path().to_owned());
    let start = |crew: &Crew| crew.command(0, &["start"]);
    let started = start(&crew).current_dir(home).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    crew.machines[0].running = Some(started);
    crew.ready(0).await;
    crew.kill(0);

    let refused = start(&crew).current_dir(&elsewhere).output().unwrap();
    let mark = settings.with_extension("member");
    assert_eq!(refused.status.code(), Some(1));
    assert!(said(&refused).contains(&format!("first run `rm {}`", mark.display())), "{}", said(&refused));
    assert!(!elsewhere.join("data").exists());
}
