//! Empty nodes find a restored or recovered cluster with the settings of the earlier one, and `--once` restores once.

use std::fs::{self, OpenOptions};
use std::io::Write as _;
use std::os::unix::fs::PermissionsExt;

use serde_json::Value;
use support::harness::{Account, PASSWORD, eventually};

use super::Crew;
use super::discovery::machines;

/// Machines with the same discovery settings. The first has run a cluster alone, with one account, and is stopped.
struct Site {
    crew: Crew,
    account: Account,
    old_cluster: Value,
    file: String,
    target: String,
}

impl Site {
    async fn new(count: usize, expect: usize) -> Self {
        let mut crew = machines(count);
        let [file, target] =
            ["all.backup", "target"].map(|name| crew.folder.path().join(name).display().to_string());
        fs::create_dir(&target).unwrap();
        let shared = fs::read_to_string(crew.settings(0)).unwrap();
        add_settings(&crew, 0, &format!("bootstrap_expect = 1\nbackup_target = '{target}'\n"));

        crew.start(0);
        crew.ready(0).await;
        let client = support::client::Client::new(vec![crew.machines[0].http]);
        let account = Account::open(&client).await;
        let revision = account.role(&client, "stored", &[]).await.is(201).revision();
        eventually("the target has the account", async || {
            let listed = crew.run(0, &["backup", "list", "--json"]);
            let history: Value = serde_json::from_slice(&listed.stdout).ok()?;
            history["ranges"].as_array()?.last()?["to_revision"].as_u64().filter(|stored| *stored >= revision)
        })
        .await;
        crew.must(0, &["backup", "save", &file]);
        let old_cluster = crew.members(0).unwrap()["cluster"].clone();
        crew.kill(0);

        fs::write(crew.settings(0), shared).unwrap();
        for machine in 0..count {
            add_settings(&crew, machine, &format!("bootstrap_expect = {expect}\n"));
        }
        let site = Self { crew, account, old_cluster, file, target };
        site.remove_shared_mark();
        site
    }

    /// Containers cannot write beside their secrets, so nothing there keeps them from founding a cluster.
    fn remove_shared_mark(&self) {
        drop(fs::remove_file(self.crew.folder.path().join("secrets/conclave.member")));
    }

    async fn start_restored(&mut self, machine: usize, flags: &[&str]) {
        self.crew.must(machine, &[&["backup", "restore", &self.file], flags].concat());
        self.crew.start(machine);
        self.crew.ready(machine).await;
        self.remove_shared_mark();
    }

    /// Waits until these machines serve the account in one new cluster.
    async fn assert_restored(&mut self, machines: &[usize]) {
        let mut clusters = Vec::new();
        for &machine in machines {
            self.crew.ready(machine).await;
            self.account.sign_in(&self.crew.client(), machine, &self.account.email, PASSWORD).await.is(200);
            clusters.push(self.crew.members(machine).unwrap()["cluster"].clone());
        }
        assert!(
            clusters.iter().all(|each| *each == clusters[0] && *each != self.old_cluster),
            "{clusters:?}"
        );
    }

    fn is_member(&self, machine: usize) -> bool {
        self.crew.data(machine).join("identity.toml").exists()
    }

    /// The command of the init containers, which restores on machine 1.
    fn once(&self) -> [String; 7] {
        ["backup", "restore", &self.target, "--once", "drill", "--on", &self.crew.peer(1)].map(str::to_owned)
    }
}

fn add_settings(crew: &Crew, machine: usize, text: &str) {
    OpenOptions::new().append(true).open(crew.settings(machine)).unwrap().write_all(text.as_bytes()).unwrap();
}

#[tokio::test]
async fn as_many_empty_nodes_as_expected_join_a_restored_one_and_answer_for_it() {
    let mut site = Site::new(5, 3).await;
    site.start_restored(1, &[]).await;
    for machine in [2, 3, 4] {
        site.crew.start(machine);
    }
    site.assert_restored(&[1, 2, 3, 4]).await;
    site.crew.voters(2, 4).await;

    site.crew.kill(1);
    fs::remove_dir_all(site.crew.data(1)).unwrap();
    site.crew.start(1);
    site.assert_restored(&[1, 2]).await;
}

#[tokio::test]
async fn empty_nodes_that_search_already_join_a_recovered_one() {
    let mut site = Site::new(3, 3).await;
    for machine in [1, 2] {
        site.crew.start(machine);
        site.crew.says(machine, "discovering the other nodes").await;
        assert_eq!(site.crew.data(machine).metadata().unwrap().permissions().mode() & 0o777, 0o700);
    }

    site.crew.must(0, &["recover", "--from-this-node", "--yes"]);
    site.crew.start(0);
    site.assert_restored(&[0, 1, 2]).await;
}

#[tokio::test]
async fn a_node_that_has_searched_can_be_restored_once_it_is_stopped() {
    let mut site = Site::new(2, 2).await;
    site.crew.start(1);
    site.crew.says(1, "discovering the other nodes").await;
    site.crew.refuses(1, &["backup", "restore", &site.file], 1, "another process is using");

    site.crew.kill(1);
    site.start_restored(1, &[]).await;
    assert!(!site.crew.data(1).join("seeking.toml").exists());
}

#[tokio::test]
async fn an_empty_node_joins_neither_of_two_clusters() {
    let mut site = Site::new(3, 3).await;
    site.start_restored(1, &[]).await;
    site.crew.start(0);
    site.crew.ready(0).await;

    site.crew.start(2);
    site.crew.says(2, "discovered more than one cluster").await;
    assert!(site.crew.log(2).contains(site.old_cluster.as_str().unwrap()) && !site.is_member(2));

    site.crew.kill(0);
    site.assert_restored(&[1, 2]).await;
}

#[tokio::test]
async fn a_test_copy_admits_nobody_by_discovery() {
    let mut site = Site::new(3, 1).await;
    site.start_restored(1, &["--test-copy", "--test-url", "https://id.staging.test"]).await;

    site.crew.start(2);
    site.crew.says(2, "this cluster is a test copy").await;
    assert!(!site.is_member(2));
    assert_eq!(site.crew.nodes(1), [1]);
}

#[tokio::test]
async fn a_member_starts_without_its_authority_file() {
    let mut site = Site::new(2, 2).await;
    fs::remove_file(site.crew.folder.path().join("secrets/authority.pem")).unwrap();

    site.start_restored(1, &[]).await;
    site.crew.says(1, "cannot use authority_file").await;
}

#[tokio::test]
async fn a_named_restore_is_repeated_only_until_its_marker_is_stored() {
    let mut site = Site::new(2, 1).await;
    let once = site.once();
    let once = once.each_ref().map(String::as_str);
    let marker = site.crew.folder.path().join("target/restores/drill");

    // The first attempt was killed while it wrote, and the second fails.
    fs::create_dir_all(site.crew.data(1).join("unfinished/state")).unwrap();
    site.crew.refuses(1, &[&once[..], &["--history", "ffffffffffff"]].concat(), 1, "ffffffffffff");
    assert!(!marker.exists());

    // The third restores. Then the files are as if it had been killed before it stored its marker.
    site.crew.must(1, &once);
    let identity = fs::read(site.crew.data(1).join("identity.toml")).unwrap();
    fs::remove_file(&marker).unwrap();
    fs::write(site.crew.data(1).join("conclave-restore-drill.pending"), "").unwrap();

    // The old cluster has started in the meantime.
    site.crew.start(0);
    site.crew.ready(0).await;
    site.crew.refuses(1, &once, 1, "must not start beside");
    site.crew.kill(0);

    site.crew.must(1, &once);
    assert!(marker.is_file());
    assert_eq!(fs::read(site.crew.data(1).join("identity.toml")).unwrap(), identity);

    fs::remove_dir_all(site.crew.data(1)).unwrap();
    site.crew.spawn(1, &once, None);
    site.crew.says(1, "choose a new name").await;
    assert!(!site.is_member(1));
}

#[tokio::test]
async fn a_named_restore_joins_a_running_cluster_without_its_target() {
    let mut site = Site::new(2, 2).await;
    let once = site.once();
    let once = once.each_ref().map(String::as_str);
    fs::remove_dir_all(&site.target).unwrap();
    fs::create_dir_all(site.crew.data(1).join("unfinished")).unwrap();
    site.crew.start(0);
    site.crew.ready(0).await;

    for machine in [1, 1, 0] {
        assert!(site.crew.must(machine, &once).contains(site.old_cluster.as_str().unwrap()));
    }
    site.crew.start(1);
    site.crew.voters(0, 2).await;
}

#[tokio::test]
async fn a_named_restore_waits_until_the_other_nodes_say_that_they_are_empty() {
    let mut site = Site::new(3, 2).await;
    let once = site.once();
    let once = once.each_ref().map(String::as_str);

    site.crew.spawn(1, &once, None);
    site.crew.says(1, "Waiting for 1 more of the other nodes").await;
    assert!(!site.is_member(1));

    site.crew.spawn(2, &once, None);
    site.crew.says(1, "nothing is left to restore").await;
    assert!(site.is_member(1) && !site.is_member(2));
}
