//! `conclave import` and `conclave export` against real nodes. `scripts/export.sh` runs them in a terminal.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use conclave::auth::kek::Kek;
use serde_json::{Value, json};
use support::harness::{Account, OPENID_BASE, World, eventually};
use support::processes::program;
use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

use super::{BCRYPT, exported, records, user};
use crate::imports::counts;

/// A directory, and the variables with which commands run in it.
pub(super) struct Shell {
    directory: TempDir,
    variables: Vec<(&'static str, String)>,
}

#[derive(Debug)]
pub(super) struct Ran {
    code: Option<i32>,
    stdout: String,
    stderr: String,
}

impl Shell {
    pub(super) fn new(urls: &str, account: &Account) -> Self {
        let mut shell = Self { directory: tempfile::tempdir().unwrap(), variables: Vec::new() };
        shell.set("CONCLAVE_URL", urls);
        shell.set("CONCLAVE_ACCOUNT", &account.id);
        shell.set("CONCLAVE_TOKEN", &account.token);
        shell
    }

    fn of_world(account: &Account) -> Self {
        Self::new(&format!("http://{}", World::node(2).http_address()), account)
    }

    fn set(&mut self, name: &'static str, value: &str) {
        self.variables.push((name, value.to_owned()));
    }

    fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    fn files(&self) -> Vec<String> {
        let entries = fs::read_dir(self.directory.path()).unwrap();
        let mut names: Vec<String> =
            entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
        names.sort();
        names
    }

    async fn run(&self, line: &str) -> Ran {
        self.pipe("", line).await
    }

    /// Runs `conclave LINE` with this standard input. Waits while another test has the node's slot for imports.
    pub(super) async fn pipe(&self, input: &str, line: &str) -> Ran {
        eventually("a free slot", async || {
            let mut command = tokio::process::Command::from(program());
            command.current_dir(self.directory.path()).args(line.split(' ')).envs(self.variables.clone());
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
            let mut child = command.spawn().unwrap();
            let _ = child.stdin.take().unwrap().write_all(input.as_bytes()).await;
            let output = child.wait_with_output().await.unwrap();
            let [stdout, stderr] =
                [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
            (!stderr.contains("another import")).then_some(Ran { code: output.status.code(), stdout, stderr })
        })
        .await
    }
}

impl Ran {
    #[track_caller]
    fn says(self, code: i32, text: &str) -> Self {
        let said = if code == 0 { format!("{}{}", self.stdout, self.stderr) } else { self.stderr.clone() };
        assert!(self.code == Some(code) && said.contains(text), "expected {code} and {text:?}: {self:#?}");
        self
    }

    #[track_caller]
    pub(super) fn json(self) -> Value {
        serde_json::from_str(&self.says(0, "").stdout).unwrap()
    }
}

fn mode(path: &Path) -> u32 {
    fs::metadata(path).unwrap().permissions().mode() & 0o777
}

#[tokio::test]
async fn import_shows_a_dry_run_and_writes_a_report() {
    let world = World::new();
    let account = world.account().await;
    let shell = Shell::of_world(&account);
    let table = format!(
        "email,Crews,password_hash\nmara@example.com,staff,{BCRYPT}\ntomas@example.com,,\nzoe\x1b[2J,,\n"
    );
    fs::write(shell.path("Zoë.csv"), &table).unwrap();
    let line = "import Zoë.csv --column Crews=groups --source hr";

    let dry = shell.run(&format!("{line} --dry-run")).await.says(0, "Dry run of Zoë.csv (csv)");
    let rows = [
        "Users      2 to create",
        "1 bcrypt; 1 new user without one",
        "1 to create: staff",
        "skipped  Zoë.csv:4",
    ];
    assert!(
        rows.iter().all(|row| dry.stdout.contains(row)) && !dry.stdout.contains('\x1b'),
        "{}",
        dry.stdout
    );
    assert_eq!(dry.stderr, "");
    shell.run(line).await.says(2, "pass --dry-run or --yes");
    shell.run(&format!("{line} --yes --report ./Zoë.csv")).await.says(2, "would overwrite");
    shell.run(&format!("{line} --yes --report none/report.csv")).await.says(2, "cannot write");
    shell.run("import none.csv --yes").await.says(2, "cannot read none.csv");
    shell.run("import . --yes").await.says(2, "is a directory");
    shell
        .pipe("{\"realm\": \"a\", \"users\": [{", "import - --yes --report report.csv")
        .await
        .says(2, "stdin");
    assert_eq!(shell.files(), ["Zoë.csv"]);
    assert!(records(&exported(&world, &account, "").await, "user").is_empty());

    shell.run(&format!("{line} --yes --report report.csv")).await.says(0, "Users      2 created");
    assert!(fs::read_to_string(shell.path("report.csv")).unwrap().contains("email_invalid"));
    let again = shell.pipe(&table, "import - --column Crews=groups --source hr --yes --json").await.json();
    assert_eq!(counts(&again), [0, 0, 2, 1]);

    // The node knows every flag's parameter, and gets the files with secrets.
    let samples = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/import");
    for name in ["firebase.json", "firebase-hash.txt", "devise.csv"] {
        fs::copy(samples.join(name), shell.path(name)).unwrap();
    }
    fs::write(shell.path("pepper"), "pepper-of-the-app\r\n").unwrap();
    let flags = "--format firebase --match email --update --only users --only-connection x --plain-passwords --trust-emails --lazy";
    let line = format!("import firebase.json --hash-config firebase-hash.txt {flags} --dry-run --json");
    assert_eq!(shell.run(&line).await.json()["created"], 3);
    shell.run("import devise.csv --pepper-file pepper --yes").await.says(0, "1 created");
    account.sign_in(&world, 0, "mara.lindqvist@example.com", "KettleOnShelf9").await.is(200);
}

#[tokio::test]
async fn export_writes_a_whole_file_for_its_owner_or_none() {
    let world = World::new();
    let account = world.account().await;
    account
        .import(&world, "")
        .file("users.csv", format!("username,email,password_hash\nmara,m@example.com,{BCRYPT}\n"))
        .run()
        .await;
    let mut shell = Shell::of_world(&account);
    fs::write(shell.path("all.jsonl"), "older").unwrap();
    shell.run("export --out all.jsonl --with-passwords").await.says(0, "conclave format, with passwords");
    let file = fs::read_to_string(shell.path("all.jsonl")).unwrap();
    assert_eq!(
        (user(&file, "mara")["password_hash"].as_str(), mode(&shell.path("all.jsonl"))),
        (Some(BCRYPT), 0o600)
    );
    shell.run("export --out a-realm.json --with-passwords").await.says(0, "Left out: 1 password");
    let piped =
        shell.run("export --out - --format ldif --ldap-domain corp.test").await.says(0, "without passwords");
    assert!(piped.stdout.starts_with("dn: dc=corp,dc=test\n"), "{piped:?}");

    // A proxy that turns a broken connection into a regular end.
    let proxy = TcpListener::bind("127.0.0.1:0").await.unwrap();
    shell.set("CONCLAVE_URL", &format!("http://{}", proxy.local_addr().unwrap()));
    let half = format!(
        "HTTP/1.1 200 OK\r\nconclave-revision: 1\r\nconnection: close\r\n\r\n{}\n",
        file.lines().next().unwrap()
    );
    let serve = async {
        let (mut stream, _) = proxy.accept().await.unwrap();
        assert!(stream.read(&mut [0; 8192]).await.unwrap() > 0);
        stream.write_all(half.as_bytes()).await.unwrap();
    };
    tokio::join!(shell.run("export --out all.jsonl"), serve).0.says(1, "broke off");
    assert_eq!(fs::read_to_string(shell.path("all.jsonl")).unwrap(), file);
    assert_eq!(shell.files(), ["a-realm.json", "all.jsonl"]);
}

#[tokio::test]
async fn credentials_come_from_the_environment() {
    let world = World::new();
    let key = Kek::read_file(World::key_file()).unwrap();
    let base = json!({"base": OPENID_BASE});
    world.put(0, "/v1/cluster/openid").by(key.operator_token().expose()).json(&base).await.is(200);
    let account = world.account().await;
    account.role(&world, "reader", &["iam:users:read", "iam:groups:read"]).await;
    let robot = account.service(&world, "robot", &["reader"]).await;
    let body =
        json!({"id": "job", "name": "Job", "service_account": "robot", "api_access": {"service": true}});
    let secret = account.send(&world, 0, "POST", "/clients", body).await.is(201).text("client_secret");
    let (mut shell, line) = (Shell::of_world(&account), "export --out people.ldif");

    shell.set("CONCLAVE_TOKEN", "wrong");
    shell.run(line).await.says(1, "the access token");
    shell.set("CONCLAVE_TOKEN", "");
    shell.run(line).await.says(2, "no credentials");
    shell.set("CONCLAVE_CLIENT_ID", "job");
    shell.run(line).await.says(2, "set both");
    shell.set("CONCLAVE_CLIENT_SECRET", "hunter2");
    assert!(!shell.run(line).await.says(1, "CONCLAVE_CLIENT_SECRET").stderr.contains("hunter2"));
    shell.set("CONCLAVE_CLIENT_SECRET", &secret);
    shell.run(line).await.says(0, "Exported");
    shell.set("CONCLAVE_CLIENT_SECRET", "hunter2");
    shell.set("CONCLAVE_API_KEY", &robot.key.unwrap().1);
    shell.run(line).await.says(0, "Exported");
    shell.run("export --out people.csv").await.says(1, "iam:roles:read");
    shell.pipe("email\na@example.com\n", "import - --yes").await.says(1, "iam:imports:write");
    // They are not settings, so the commands of a node ignore them.
    shell.run("members").await.says(1, "conclave-data.kek");
}
