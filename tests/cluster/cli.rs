//! The program itself: its exit codes, what it says when it cannot start, and that it stops when told to.

use std::io::{BufRead as _, BufReader, Write};
use std::net::{SocketAddr, TcpListener};
use std::os::unix::net::UnixDatagram;
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Output, Stdio};
use std::time::{Duration, Instant};

use conclave::auth::join_token::JoinToken;
use conclave::auth::kek::Kek;
use conclave::cli::ask::ask;
use rustix::process::Signal;
use support::harness::{eventually, free_address};
use support::processes::send_signal;
use support::raw::send;
use uuid::Uuid;

/// The program with no variable of ours in its environment.
fn program(folder: &Path) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_conclave"));
    command.current_dir(folder).env_clear().stdin(Stdio::null());
    command
}

fn run(arguments: &[&str], environment: &[(&str, &str)]) -> Output {
    let folder = tempfile::tempdir().unwrap();
    program(folder.path()).args(arguments).envs(environment.iter().copied()).output().unwrap()
}

fn stderr(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

#[test]
fn version_and_help_are_answered() {
    let version = run(&["--version"], &[]);
    assert!(version.status.success());
    assert!(String::from_utf8_lossy(&version.stdout).starts_with("conclave 0."), "{version:?}");
    let help = run(&["start", "--help"], &[]);
    let text = String::from_utf8_lossy(&help.stdout);
    assert!(text.contains("--join") && !text.contains("stdin") && !text.contains("secret"), "{text}");
}

#[test]
fn what_the_operator_must_change_is_exit_code_2() {
    let secret = "hunter2-hunter2";
    for (arguments, environment, says) in [
        (&["begin"][..], &[][..], "unrecognized subcommand"),
        (&["start", "--config", "none.toml"], &[], "none.toml"),
        (&["start", "--http-listen", "8080"], &[], "`http_listen` on the command line"),
        (&["start"], &[("CONCLAVE_HTP_LISTEN", "x")], "did you mean `http_listen`?"),
        (&["start"], &[("CONCLAVE_JWT_SECRET", secret)], "needs 32"),
        (&["members", "--data-dir", "/"], &[], "root directory"),
        (&["dev", "--nodes", "0"], &[], "--nodes"),
    ] {
        let output = run(arguments, environment);
        assert_eq!(output.status.code(), Some(2), "{arguments:?} {output:?}");
        assert!(stderr(&output).contains(says), "{arguments:?}: {}", stderr(&output));
        assert!(!stderr(&output).contains(secret));
    }
}

/// Scripts that were written for earlier releases.
#[test]
fn earlier_names_of_commands_and_flags_still_work() {
    let folder = tempfile::tempdir().unwrap();
    for (arguments, makes) in [
        (&["prepare", "--nodes", "1", "--data", "one"][..], "one/node-1.toml"),
        (&["dev", "--init-only", "--nodes", "1", "--data-dir", "two"], "two/node-1.toml"),
        (&["secrets", "three"], "three/authority.pem"),
        (&["init-secrets", "four"], "four/authority.pem"),
    ] {
        let output = program(folder.path()).args(arguments).output().unwrap();
        assert!(output.status.success(), "{arguments:?}: {}", stderr(&output));
        assert!(folder.path().join(makes).is_file(), "{arguments:?}");
    }
    for (arguments, says) in [
        (&["members", "--data", "other"][..], "other.kek"),
        (&["members", "--data", "one", "--data-dir", "two"], "--data and --data-dir mean the same setting"),
        (&["dev", "--data", "one", "--data-dir", "two"], "cannot be used with"),
        (&["start", "--data", "one", "--peer-advertise", "nowhere"], "`nowhere` is not host:port"),
    ] {
        let output = program(folder.path()).args(arguments).output().unwrap();
        assert!(stderr(&output).contains(says), "{arguments:?}: {}", stderr(&output));
    }
}

/// As compose files and `--env-file` hand it over.
#[test]
fn the_variable_that_names_the_settings_is_read_as_others_are() {
    for (value, says) in [
        ("", "conclave-data.kek"),
        ("\"none.toml\"\r", "configuration file none.toml: "),
        ("no\rne.toml", "CONCLAVE_CONFIG: contains a control character (U+000D)"),
    ] {
        let output = run(&["members"], &[("CONCLAVE_CONFIG", value)]);
        assert!(stderr(&output).contains(says), "{value:?}: {}", stderr(&output));
    }
}

#[test]
fn dev_names_a_taken_port_and_starts_nothing() {
    let holder = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = holder.local_addr().unwrap().port();
    let folder = tempfile::tempdir().unwrap();
    // Ports near the top have no room for those of the peers, which is another error.
    let output = program(folder.path()).args(["dev", "--port", &port.to_string()]).output().unwrap();
    assert_eq!(output.status.code(), Some(1));
    let said = stderr(&output);
    assert!(said.contains(&format!("port {port} is taken")) || said.contains("too high"), "{said}");
    assert!(!folder.path().join("conclave-dev/node-1").exists());
}

/// A node that was killed and started again by hand still ends with `dev`.
#[tokio::test]
async fn commands_find_the_cluster_of_dev_and_all_its_nodes_end_with_it() {
    let folder = tempfile::tempdir().unwrap();
    // `dev` takes several ports, so all must be below those that `free_address` gives to other tests.
    let is_free = |port: u16| TcpListener::bind(("127.0.0.1", port)).is_ok();
    let port = (7000 + free_address().port() % 900..9900)
        .find(|port| [0, 1, 20, 1000, 1001, 2000, 2001].iter().all(|offset| is_free(port + offset)))
        .unwrap();
    let (mut said, writer) = std::io::pipe().unwrap();
    let mut command = program(folder.path());
    command.args(["dev", "--nodes", "2", "--port", &port.to_string()]).stdout(writer);
    let mut dev = Running(command.spawn().unwrap(), SocketAddr::from(([127, 0, 0, 1], port)));
    drop(command);
    let mut said = BufReader::new(&mut said).lines().map(Result::unwrap);
    let pid = said.find_map(|line| {
        let mut words = line.split_whitespace();
        (words.next() == Some("1")).then(|| words.nth(2).unwrap().to_owned())
    });
    said.find(|line| line.contains("Ctrl-C")).unwrap();
    let members = || program(folder.path()).arg("members").output().unwrap();
    // What programs that rotate logs send ends nothing.
    for (signal, says) in [
        (Signal::HUP, "told all nodes"),
        (Signal::USR1, "SIGUSR1 is ignored"),
        (Signal::USR2, "SIGUSR2 is ignored"),
    ] {
        dev.signal(signal);
        said.find(|line| line.contains(says)).unwrap();
    }
    assert!(String::from_utf8_lossy(&members().stdout).contains("leader"), "{:?}", members());
    // Who names another node is not answered by this one.
    let other = free_address();
    let nobody = format!("no node responds at {other}");
    for (variable, value, says) in [
        ("CONCLAVE_DATA_DIR", "other", "other.kek"),
        ("CONCLAVE_DATA", "other", "other.kek"),
        ("CONCLAVE_KEY_FILE", "other.kek", "other.kek"),
        ("CONCLAVE_HTTP_LISTEN", "127.0.0.1:1", "conclave-data.kek"),
        ("CONCLAVE_ENCRYPTION_KEY", "aHVudGVyMmh1bnRlcjJodW50ZXIyaHVudGVyMmh1bnQ=", &nobody),
    ] {
        let mut command = program(folder.path());
        command.arg("members").env("PORT", other.port().to_string()).env(variable, value);
        let output = command.output().unwrap();
        assert!(!output.status.success() && stderr(&output).contains(says), "{variable}: {output:?}");
    }

    send_signal(pid.unwrap().parse().unwrap(), Signal::KILL);
    let again = said.find(|line| line.contains("start --")).unwrap();
    let again: Vec<_> = again.split_whitespace().skip(1).collect();
    let mut again = Running(program(folder.path()).args(again).spawn().unwrap(), dev.1);
    again.until("/ready", |status| status == Some(200)).await;
    dev.signal(Signal::INT);
    assert!(again.end().await.success() && dev.end().await.success());
    assert!(stderr(&members()).contains("--config"), "{:?}", members());
}

#[test]
fn members_says_what_is_missing() {
    let address = free_address().to_string();
    let folder = tempfile::tempdir().unwrap();
    let ask =
        || program(folder.path()).arg("members").env("CONCLAVE_HTTP_LISTEN", &address).output().unwrap();
    let output = ask();
    assert_eq!(output.status.code(), Some(1));
    assert!(stderr(&output).contains("conclave-data.kek"), "{output:?}");
    Kek::read_or_create_file(&folder.path().join("conclave-data.kek")).unwrap();
    let output = ask();
    assert_eq!(output.status.code(), Some(1));
    assert!(stderr(&output).contains(&format!("no node responds at {address}")), "{output:?}");
}

#[test]
fn where_there_is_no_node_its_settings_are_asked_for() {
    for arguments in [&["members"][..], &["backup", "save", "file"], &["audit", "export"]] {
        let output = run(arguments, &[]);
        assert_eq!(output.status.code(), Some(1), "{arguments:?} {output:?}");
        assert!(
            stderr(&output).contains("specify its configuration file with --config"),
            "{arguments:?} {output:?}"
        );
    }
}

#[test]
fn settings_are_printed_as_a_file_that_loads() {
    let output = run(&["settings"], &[]);
    assert!(output.status.success(), "{output:?}");
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("conclave.toml");
    std::fs::write(&file, &output.stdout).unwrap();
    // It gets as far as looking for the key file.
    let members = program(folder.path()).args(["members", "--config"]).arg(&file).output().unwrap();
    assert!(stderr(&members).contains("conclave-data.kek"), "{members:?}");
}

#[tokio::test]
async fn variables_of_older_systems_are_said_at_the_start_without_their_values() {
    let folder = tempfile::tempdir().unwrap();
    let log = std::fs::File::create(folder.path().join("log")).unwrap();
    let http = free_address();
    let mut command = program(folder.path());
    command
        .args(["start", "--peer-listen", &free_address().to_string()])
        .envs([("HOST", "localhost"), ("PORT", &http.port().to_string())])
        .env("DATABASE_URL", "postgresql://keystone:hunter2@localhost/keystone")
        .stdin(Stdio::piped())
        .stdout(log.try_clone().unwrap())
        .stderr(log);
    let mut node = Running(command.spawn().unwrap(), http);
    node.until("/ready", |status| status == Some(200)).await;
    drop(node);
    let said = std::fs::read_to_string(folder.path().join("log")).unwrap();
    assert_eq!(said.matches("DATABASE_URL has no effect: there is no database").count(), 1, "{said}");
    assert!(!said.contains("hunter2"), "{said}");
}

/// A node of its own, stopped when dropped.
struct Running(Child, SocketAddr);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

impl Running {
    async fn start(folder: &Path, more: &[&str]) -> Self {
        let (http, peers) = (free_address(), free_address());
        let mut command = program(folder);
        command
            .args(["start", "--http-listen", &http.to_string(), "--peer-listen", &peers.to_string()])
            .env("CONCLAVE_REQUEST_TIMEOUT", "30s")
            .args(more);
        let mut running = Self(command.stdin(Stdio::piped()).spawn().unwrap(), http);
        running.until("/ready", |status| status == Some(200)).await;
        running
    }

    fn signal(&self, signal: Signal) {
        send_signal(self.0.id(), signal);
    }

    async fn until(&mut self, path: &str, good: impl Fn(Option<u16>) -> bool) {
        let deadline = Instant::now() + Duration::from_mins(1);
        while !good(ask(self.1, "GET", path, None).await.ok().map(|answer| answer.status)) {
            assert!(self.0.try_wait().unwrap().is_none(), "the node ended");
            assert!(Instant::now() < deadline, "{path} takes too long");
            tokio::task::yield_now().await;
        }
    }

    /// How the process ends, within a time that only a hanging one reaches.
    async fn end(&mut self) -> ExitStatus {
        let deadline = Instant::now() + Duration::from_mins(1);
        loop {
            if let Some(status) = self.0.try_wait().unwrap() {
                return status;
            }
            assert!(Instant::now() < deadline, "it does not stop");
            tokio::task::yield_now().await;
        }
    }
}

#[tokio::test]
async fn a_node_stops_gracefully_on_signals_and_with_its_parent() {
    for signal in [Signal::TERM, Signal::INT] {
        let folder = tempfile::tempdir().unwrap();
        let mut node = Running::start(folder.path(), &[]).await;
        node.signal(signal);
        assert!(node.end().await.success(), "{signal:?}");
    }
    let folder = tempfile::tempdir().unwrap();
    let mut node = Running::start(folder.path(), &["--stop-with-stdin"]).await;
    drop(node.0.stdin.take());
    assert!(node.end().await.success());
}

#[tokio::test]
async fn a_machine_that_waits_to_be_let_in_heeds_signals() {
    let silent = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = silent.local_addr().unwrap();
    let drawn = (Uuid::from_u128(1), [Uuid::from_u128(2); 2]);
    let token = JoinToken::new(Uuid::from_u128(3), [4; 32], drawn, u64::MAX, vec![address.to_string()]);
    let folder = tempfile::tempdir().unwrap();
    let log = std::fs::File::create(folder.path().join("log")).unwrap();
    let mut command = program(folder.path());
    command.args(["join", token.text().expose()]).stderr(log);
    let mut joining = Running(command.spawn().unwrap(), address);
    let _asked = tokio::time::timeout(Duration::from_mins(1), silent.accept()).await.unwrap().unwrap();
    for signal in [Signal::HUP, Signal::USR1, Signal::USR2, Signal::TERM] {
        joining.signal(signal);
    }
    // A signal that nobody heeds would leave no code.
    assert_eq!(joining.end().await.code(), Some(1));
    let said = std::fs::read_to_string(folder.path().join("log")).unwrap();
    assert!(said.contains("stopped before this machine had joined"), "{said}");
}

/// `systemctl start` returns then, and the next command of an install finds a node that answers.
#[tokio::test]
async fn systemd_is_told_when_the_node_serves() {
    let folder = tempfile::tempdir().unwrap();
    let socket = folder.path().join("notify");
    let systemd = UnixDatagram::bind(&socket).unwrap();
    let (http, peers) = (free_address().to_string(), free_address().to_string());
    let mut command = program(folder.path());
    command.args(["start", "--peer-listen", &peers]).env("CONCLAVE_HTTP_LISTEN", &http);
    let node = Running(command.env("NOTIFY_SOCKET", &socket).spawn().unwrap(), http.parse().unwrap());
    systemd.set_read_timeout(Some(Duration::from_mins(1))).unwrap();
    let mut told = [0; 64];
    let length = systemd.recv(&mut told).unwrap();
    assert_eq!(std::str::from_utf8(&told[..length]), Ok("READY=1\nSTATUS=Serving"));
    let setup = program(folder.path()).arg("setup").env("CONCLAVE_HTTP_LISTEN", &http).output().unwrap();
    assert!(setup.status.success(), "{}", stderr(&setup));
    drop(node);
}

/// It follows the settings of this start, not the address that the cluster has stored.
#[tokio::test]
async fn a_setup_link_names_the_port_that_the_node_has_now() {
    let folder = tempfile::tempdir().unwrap();
    for _ in 0..2 {
        let node = Running::start(folder.path(), &[]).await;
        let http = node.1.to_string();
        let setup = program(folder.path()).arg("setup").env("CONCLAVE_HTTP_LISTEN", &http).output().unwrap();
        let said = String::from_utf8_lossy(&setup.stdout);
        assert!(said.contains(&format!("http://{http}/setup#")), "{said}{}", stderr(&setup));
    }
}

/// A link that lets somebody in has no place in a log. `scripts/smoke.sh` checks that a terminal shows it.
#[tokio::test]
async fn a_new_cluster_says_where_its_data_is_and_shows_its_setup_link_on_a_terminal_only() {
    let folder = tempfile::tempdir().unwrap();
    let (log, http) = (folder.path().join("log"), free_address());
    let file = std::fs::File::create(&log).unwrap();
    let mut command = program(folder.path());
    command
        .args(["start", "--stop-with-stdin"])
        .env("CONCLAVE_HTTP_LISTEN", http.to_string())
        .env("CONCLAVE_PEER_LISTEN", free_address().to_string())
        .stdin(Stdio::piped())
        .stdout(file.try_clone().unwrap())
        .stderr(file);
    let mut node = Running(command.spawn().unwrap(), http);
    let hint = "`conclave setup`";
    let read = async || Some(std::fs::read_to_string(&log).unwrap()).filter(|said| said.contains(hint));
    let said = eventually(hint, read).await;
    let data = folder.path().canonicalize().unwrap().join("conclave-data");
    assert!(said.contains("bootstrapping a new cluster") && said.contains(data.to_str().unwrap()), "{said}");
    assert!(!said.contains("/setup#"), "{said}");
    node.signal(Signal::TERM);
    node.end().await;
}

/// The volume that is not mounted holds all that lay beside the data, and the key file lies where no mark can.
#[tokio::test]
async fn a_unit_whose_volume_is_missing_founds_no_other_cluster() {
    let folder = tempfile::tempdir().unwrap();
    let [volume, other] = ["volume", "other"].map(|name| folder.path().join(name));
    std::fs::create_dir(&volume).unwrap();
    std::fs::create_dir(&other).unwrap();
    let http = free_address();
    let start = || {
        let mut command = program(folder.path());
        command
            .args(["start", "--http-listen", &http.to_string(), "--peer-listen", &free_address().to_string()])
            .env("CONCLAVE_DATA_DIR", volume.join("data"))
            .env("CONCLAVE_ENCRYPTION_KEY", "aHVudGVyMmh1bnRlcjJodW50ZXIyaHVudGVyMmh1bnQ=")
            .env("STATE_DIRECTORY", std::env::join_paths([&volume, &other]).unwrap());
        command
    };
    let mut node = Running(start().spawn().unwrap(), http);
    node.until("/ready", |status| status == Some(200)).await;
    drop(node);
    std::fs::remove_dir_all(&volume).unwrap();
    std::fs::create_dir(&volume).unwrap();
    let mut again = Running(start().stderr(Stdio::piped()).spawn().unwrap(), http);
    assert_eq!(again.end().await.code(), Some(1));
    let said = std::io::read_to_string(again.0.stderr.take().unwrap()).unwrap();
    assert!(said.contains("holds no data") && said.contains("other/data.member"), "{said}");
}

#[tokio::test]
async fn probes_are_answered_when_clients_have_taken_all_files() {
    let folder = tempfile::tempdir().unwrap();
    let log = std::fs::File::create(folder.path().join("log")).unwrap();
    let (http, peers) = (free_address(), free_address());
    let mut command = Command::new("sh");
    let limited = "ulimit -n 300; exec \"$0\" start --http-listen \"$1\" --peer-listen \"$2\"";
    command.args(["-c", limited, env!("CARGO_BIN_EXE_conclave"), &http.to_string(), &peers.to_string()]);
    command.current_dir(folder.path()).env_clear().stdin(Stdio::null()).stderr(log);
    let mut node = Running(command.spawn().unwrap(), http);
    node.until("/ready", |status| status == Some(200)).await;
    let connect = || std::net::TcpStream::connect(http).unwrap();
    let mut idle: Vec<_> = (0..100).map(|_| connect()).collect();
    eventually("probes are answered while all places are taken", async || {
        // As the simplest of load balancers ask.
        for path in ["/health", "/ready", "/readyz", "/ping", "/metrics"] {
            let request = format!("GET {path} HTTP/1.0\r\n\r\n");
            let answered =
                async || send(http, request.as_bytes()).await.filter(|answer| answer.status == 200);
            eventually(path, answered).await;
        }

        // An earlier connection may have released its place only after the idle ones came.
        let status = ask(http, "GET", "/openapi.json", None).await.ok()?.status;
        idle.extend((status == 200).then(connect));
        (status == 503).then_some(())
    })
    .await;
    drop(idle);
    let said = std::fs::read_to_string(folder.path().join("log")).unwrap();
    assert!(said.contains("the open file limit is too low for 4096 connections"), "{said}");
}

/// The limit that a process starts with is one for old programs.
#[test]
fn as_many_files_may_be_open_as_the_system_allows() {
    let folder = tempfile::tempdir().unwrap();
    let mut command = Command::new("sh");
    command.args(["-c", "ulimit -Sn 300; exec \"$0\" doctor", env!("CARGO_BIN_EXE_conclave")]);
    command.current_dir(folder.path()).env_clear().stdin(Stdio::null());
    let output = command.env("CONCLAVE_HTTP_LISTEN", free_address().to_string()).output().unwrap();
    let said = String::from_utf8_lossy(&output.stdout);
    assert!(said.contains(" of this shell") && !said.contains(" 300 of this shell"), "{output:?}");
}

#[tokio::test]
async fn the_settings_make_an_administrator_once_and_it_is_said_when_they_do_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let log = folder.path().join("log");
    let (http, peers) = (free_address(), free_address());
    for says in ["created the first administrator from", "bootstrap_admin_password has no effect: the first"]
    {
        let mut command = program(folder.path());
        command
            .args(["start", "--http-listen", &http.to_string(), "--peer-listen", &peers.to_string()])
            .env("CONCLAVE_BOOTSTRAP_ADMIN_USERNAME", "grace")
            .env("CONCLAVE_BOOTSTRAP_ADMIN_PASSWORD", "a long and unusual sentence")
            .stderr(std::fs::File::create(&log).unwrap());
        let node = Running(command.spawn().unwrap(), http);
        let said = async || Some(std::fs::read_to_string(&log).unwrap()).filter(|said| said.contains(says));
        assert!(!eventually(says, said).await.contains("unusual"));
        drop(node);
    }
}

#[tokio::test]
async fn an_administrator_is_made_by_whoever_can_read_the_key_file() {
    let folder = tempfile::tempdir().unwrap();
    let node = Running::start(folder.path(), &[]).await;
    let create = |arguments: &[&str], input: &str| {
        let mut command = program(folder.path());
        command.args(["admin", "create"]).args(arguments).env("CONCLAVE_HTTP_LISTEN", node.1.to_string());
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().unwrap();
        // One that needs no input may be gone already.
        let _ = child.stdin.take().unwrap().write_all(input.as_bytes());
        child.wait_with_output().unwrap()
    };
    let said = |output: &Output| String::from_utf8_lossy(&output.stdout).into_owned();
    let first = create(&[], "");
    assert!(first.status.success(), "{}", stderr(&first));
    let text = said(&first);
    let password = text.lines().find_map(|line| line.strip_prefix("password: ")).unwrap();
    let other = create(&["--username", "grace", "--password-stdin"], "a long and unusual sentence\nmore\n");
    assert!(other.status.success(), "{}", stderr(&other));
    assert!(said(&other).starts_with("administrator grace (") && !said(&other).contains("unusual"));
    for (name, password) in [("admin", password), ("grace", "a long and unusual sentence")] {
        let body = format!(r#"{{"grant_type":"password","username":"{name}","password":"{password}"}}"#);
        let answer = ask(node.1, "POST", "/api/v1/auth/token", Some(&body)).await.unwrap();
        assert_eq!(answer.status, 200, "{}", answer.body);
    }
    for (arguments, input, says) in [
        (&["--username", "grace"][..], "", "name_taken"),
        (&["--username", "a b"], "", "invalid_value"),
        (&["--username", "weak", "--password-stdin"], "password\n", "weak_password"),
        (&["--username", "none", "--password-stdin"], "", "no password"),
    ] {
        let output = create(arguments, input);
        assert_eq!(output.status.code(), Some(1), "{arguments:?}");
        assert!(stderr(&output).contains(says), "{arguments:?}: {}", stderr(&output));
    }
}
