//! `conclave config` against real nodes.

use std::fs;
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

use serde_json::{Value, json};
use support::harness::Account;
use support::processes::{Processes, program};
use tempfile::TempDir;

use super::{Pipeline, everything};

/// A directory with files, and the credentials of a pipeline.
struct Checkout {
    directory: TempDir,
    urls: String,
    root: Pipeline,
}

impl Checkout {
    fn new(root: Pipeline, urls: &[String]) -> Self {
        Self { directory: tempfile::tempdir().unwrap(), urls: urls.join(","), root }
    }

    async fn of_new_account() -> Self {
        let root = Pipeline::new().await;
        let urls = [root.client.url(0)];
        Self::new(root, &urls)
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        fs::write(self.directory.path().join(name), content).unwrap();
    }

    fn command(&self, arguments: &str) -> Command {
        let mut command = program();
        command.arg("config").args(arguments.split(' ')).current_dir(&self.directory).envs([
            ("CONCLAVE_URL", self.urls.as_str()),
            ("CONCLAVE_ACCOUNT", &self.root.account.id),
            ("CONCLAVE_TOKEN", &self.root.account.token),
            ("APP_SECRET", "hunter2-hunter2-hunter2-hunter2-hunter2-"),
        ]);
        command
    }

    /// Both outputs of a command that ends with this exit code.
    async fn run(&self, arguments: &str, code: i32) -> String {
        let output = tokio::process::Command::from(self.command(arguments)).output().await.unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert_eq!(output.status.code(), Some(code), "{text}");
        assert!(!text.contains("hunter2"), "{text}");
        text
    }
}

#[tokio::test]
async fn drift_is_an_exit_code_and_only_a_confirmed_plan_is_applied() {
    let checkout = Checkout::of_new_account().await;
    checkout.write(
        "iam.yaml",
        "\u{feff}version: 1\r\nclients:\r\n  app: {client_secret: {$env: APP_SECRET}}\r\n",
    );
    assert!(checkout.run("diff -f .", 3).await.contains("+     client_secret: (secret)\n"));
    assert!(checkout.run("apply -f .", 2).await.contains("pass --yes"));
    assert!(checkout.run("apply -f . --yes --digest 0", 1).await.contains("plan"));
    assert_eq!(checkout.root.export().await, json!({"version": 1}));

    let plan: Value = serde_json::from_str(&checkout.run("diff -f . --json", 3).await).unwrap();
    let applied =
        checkout.run(&format!("apply -f . --yes --digest {}", plan["digest"].as_str().unwrap()), 0).await;
    assert!(applied.contains("Applied 1 change at revision "), "{applied}");
    assert!(checkout.run("diff -f .", 0).await.starts_with("No changes"));
}

#[tokio::test]
async fn the_yaml_of_an_export_is_no_drift() {
    let checkout = Checkout::of_new_account().await;
    checkout.root.apply(&everything()).await.is(200);
    let texts = ["no", "007", "1e3", "~", "*", "#1", "a: b", "2026-01-01", "<<", "Zoë \"Z\""];
    let groups: Value = texts.iter().map(|text| (*text, json!({"description": text}))).collect();
    checkout.root.apply(&json!({"groups": groups})).await.is(200);
    checkout.run("export --out iam.yaml", 0).await;
    checkout.run("diff -f iam.yaml --prune", 0).await;
}

#[tokio::test]
async fn the_errors_of_all_files_and_of_the_cluster_come_at_once() {
    let checkout = Checkout::of_new_account().await;
    checkout.write(
        "a.yaml",
        "version: 1\nroles:\n  ops: {}\ngroups:\n  Team:\n    roles:\n      - ops\n      - dev\n",
    );
    checkout.write("b.yaml", "roles:\n  ops: {}\nclients:\n  app:\n    client_secret: {$env: UNSET}\n");
    let expected = "conclave: the configuration has 3 errors, and nothing was changed\n\
                    a.yaml:8: groups.Team.roles.1: there is no role `dev`\n\
                    b.yaml:2: roles.ops: duplicate key; the first is at a.yaml:3\n\
                    b.yaml:5: clients.app.client_secret: the environment variable UNSET is not set\n";
    assert_eq!(checkout.run("apply -f a.yaml b.yaml --yes", 2).await, expected);
    assert_eq!(checkout.root.export().await, json!({"version": 1}));
}

#[tokio::test]
async fn a_plan_is_applied_once_although_the_leader_is_killed() {
    const ROLES: usize = 100;
    let mut nodes = Processes::start("").await;
    let leader = nodes.leader(&[0, 1, 2]).await;
    let root = Pipeline::of(&nodes.client(), Account::open(&nodes.client()).await);
    let mut urls = nodes.urls();
    urls.rotate_left(leader);
    let checkout = Checkout::new(root, &urls);
    let roles: Value = (0..ROLES).map(|n| (format!("r{n}"), json!({}))).collect();
    checkout.write("iam.json", json!({"version": 1, "roles": roles}).to_string());

    let mut apply = checkout.command("apply -f iam.json --yes").stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(apply.stdout.take().unwrap()).lines().map(Result::unwrap);
    // The command sends the apply right after this line.
    assert!(lines.any(|line| line.starts_with("Plan: ")));
    nodes.kill(leader);
    assert!(lines.any(|line| line.starts_with("Applied 100 changes")));
    assert!(apply.wait().unwrap().success());

    let Pipeline { account, client, .. } = &checkout.root;
    let log = account.ask(client, (leader + 1) % 3, "GET", "/audit?limit=200").await.is(200);
    let revisions = |action: &str| {
        log.items()
            .iter()
            .filter(|one| one["action"] == action)
            .map(|one| &one["revision"])
            .collect::<Vec<_>>()
    };
    assert_eq!(revisions("role.create"), revisions("config.apply").repeat(ROLES));
    assert_eq!(revisions("config.apply").len(), 1);
}
