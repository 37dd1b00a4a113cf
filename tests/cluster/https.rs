//! Operator commands and the remote CLI with a node that serves HTTPS, under certificates that nobody else would believe.

use std::fs;
use std::path::Path;
use std::process::{Child, Output};
use std::time::{Duration, Instant};

use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair};
use rustix::process::Signal;
use support::harness::{Prepared, eventually};
use support::processes::{SETTINGS, program, send_signal};

/// One node as a process; killed when dropped.
struct Served {
    node: Child,
    prepared: Prepared,
    folder: tempfile::TempDir,
}

impl Served {
    async fn start(more: &str) -> Self {
        Self::start_certified(more, |folder, _| certify(folder)).await
    }

    /// `certify` gets the directory for the certificate, and the node's IP address.
    async fn start_certified(more: &str, certify: impl Fn(&Path, &str)) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let file = |name: &str| folder.path().join(name).display().to_string();
        let tls =
            format!("tls_certificate = '{}'\ntls_key = '{}'\n{more}", file("http.pem"), file("http.key"));
        let prepared = Prepared::new(folder.path(), 1, &format!("{SETTINGS}{tls}"));
        certify(folder.path(), &prepared.http[0].ip().to_string());
        let log = fs::File::create(folder.path().join("node.log")).unwrap();
        let node =
            program().args(["start", "--config"]).arg(&prepared.settings[0]).stderr(log).spawn().unwrap();
        let served = Self { node, prepared, folder };
        eventually("it is ready", async || served.run(&["health"]).status.success().then_some(())).await;
        served
    }

    fn run(&self, command: &[&str]) -> Output {
        program().args(command).arg("--config").arg(&self.prepared.settings[0]).output().unwrap()
    }

    /// Runs a remote command, on a system whose certificate authorities are in the file `system`.
    #[track_caller]
    fn remote(&self, line: &str, system: &str, code: i32, says: &str) {
        let (folder, url) = (self.folder.path(), format!("https://{}", self.prepared.http[0]));
        let mut command = program();
        command.current_dir(folder).env("HOME", folder).env("SSL_CERT_FILE", system);
        command.stdin(fs::File::open(folder.join("password")).unwrap());
        let output = command.args(line.replace("URL", &url).split(' ')).output().unwrap();
        let said = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(output.status.code() == Some(code) && said.contains(says), "{line}: {said}");
    }

    #[track_caller]
    fn must(&self, command: &[&str]) -> String {
        let output = self.run(command);
        assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    #[track_caller]
    fn refused(&self, command: &[&str]) -> String {
        let output = self.run(command);
        assert_eq!(output.status.code(), Some(1), "{command:?}");
        String::from_utf8_lossy(&output.stderr).into_owned()
    }
}

impl Drop for Served {
    fn drop(&mut self) {
        let _ = self.node.kill();
        let _ = self.node.wait();
    }
}

/// A certificate as people make their own: signed by itself, an authority by mistake, for a name that is not loopback.
fn certify(folder: &Path) {
    let key = KeyPair::generate().unwrap();
    let mut parameters = CertificateParams::new(vec!["iam.example.com".to_owned()]).unwrap();
    parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    fs::write(folder.join("http.pem"), parameters.self_signed(&key).unwrap().pem()).unwrap();
    fs::write(folder.join("http.key"), key.serialize_pem()).unwrap();
}

/// A certificate from a private authority, which is in `ca.pem`. The authority in `other.pem` has signed nothing.
fn certify_privately(folder: &Path, name: &str) {
    let authority = |file: &str| {
        let (key, mut parameters) = (KeyPair::generate().unwrap(), CertificateParams::default());
        parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        parameters.distinguished_name.push(DnType::CommonName, file);
        fs::write(folder.join(file), parameters.self_signed(&key).unwrap().pem()).unwrap();
        Issuer::new(parameters, key)
    };
    authority("other.pem");
    let (key, parameters) =
        (KeyPair::generate().unwrap(), CertificateParams::new([name.to_owned()]).unwrap());
    fs::write(folder.join("http.pem"), parameters.signed_by(&key, &authority("ca.pem")).unwrap().pem())
        .unwrap();
    fs::write(folder.join("http.key"), key.serialize_pem()).unwrap();
    fs::write(folder.join("password"), "").unwrap();
}

const LOGIN: &str = "login URL --account default --username ada --password-stdin";

#[tokio::test]
async fn remote_commands_trust_the_system_or_only_their_own_authority() {
    let served = Served::start_certified("", certify_privately).await;
    let created = served.must(&["admin", "create", "--username", "ada"]);
    let password = created.lines().find_map(|line| line.strip_prefix("password: ")).unwrap();
    fs::write(served.folder.path().join("password"), password).unwrap();

    served.remote(LOGIN, "other.pem", 1, "pass the authority's certificate with --ca-file");
    served.remote(LOGIN, "/dev/null", 1, "this system has no certificate authorities");
    served.remote(&format!("{LOGIN} --ca-file other.pem"), "ca.pem", 1, "not signed by a trusted authority");
    served.remote(&format!("{LOGIN} --ca-file http.key"), "ca.pem", 2, "http.key has no certificate");
    served.remote(LOGIN, "ca.pem", 0, "Signed in as ada");
    served.remote("whoami", "other.pem", 1, "not signed by a trusted authority");
    served.remote("whoami --ca-file ca.pem", "other.pem", 0, "ada");

    // The context remembers the file, and needs no authority of the system.
    served.remote(&format!("{LOGIN} --ca-file ca.pem"), "/dev/null", 0, "Signed in as ada");
    served.remote("user list", "/dev/null", 0, "ada");
    served.remote("logout", "/dev/null", 0, "Signed out");
}

#[tokio::test]
async fn remote_commands_reject_a_certificate_for_another_name() {
    let served = Served::start_certified("", |folder, _| certify_privately(folder, "iam.example.com")).await;
    served.remote("login URL --ca-file ca.pem", "/dev/null", 1, "certificate not valid for name");
}

#[tokio::test]
async fn operator_commands_speak_tls_to_the_node_of_their_settings_and_to_no_other() {
    let served = Served::start("public_url = 'https://iam.example.com:8443'\n").await;
    assert!(served.must(&["members"]).contains("can lose 0"));
    assert!(served.must(&["keys", "status"]).contains("encrypts"));
    assert!(served.must(&["token", "create"]).len() > 40);
    // A first node writes its own certificate down soon after it has begun to serve.
    let listed = async || served.must(&["certs", "list"]).lines().nth(1).map(|line| line.starts_with("1 "));
    assert!(eventually("its certificate is listed", listed).await);
    assert!(served.must(&["setup"]).contains("https://iam.example.com:8443/"));
    assert!(served.must(&["admin", "create", "--username", "ada"]).contains("ada"));
    let trail = served.folder.path().join("trail.jsonl");
    served.must(&["audit", "export", "--out", &trail.display().to_string()]);

    // Replaced while it serves: the very next command finds the node, which shows the new one within seconds.
    certify(served.folder.path());
    let begun = Instant::now();
    served.must(&["members"]);
    assert!(begun.elapsed() < Duration::from_secs(5), "{:?}", begun.elapsed());

    // Somebody else's certificate on our port, as far as these settings say.
    let copy = tempfile::tempdir().unwrap();
    certify(copy.path());
    let foreign = copy.path().join("http.pem").display().to_string();
    let text = fs::read_to_string(&served.prepared.settings[0]).unwrap();
    let own = served.folder.path().join("http.pem").display().to_string();
    let settings = copy.path().join("foreign.toml");
    fs::write(&settings, text.replace(&own, &foreign)).unwrap();
    let output = program().args(["members", "--config"]).arg(&settings).output().unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.code() == Some(1) && said.contains("another certificate than"), "{said}");
}

/// Programs that rotate logs and certificates send them.
#[tokio::test]
async fn signals_have_files_read_again_and_end_nothing() {
    let served = Served::start("").await;
    let log = async |says: &str| {
        eventually(says, async || {
            let log = fs::read_to_string(served.folder.path().join("node.log")).unwrap();
            log.contains(says).then_some(log)
        })
        .await
    };
    let signal = |signal| send_signal(served.node.id(), signal);
    signal(Signal::USR1);
    log("SIGUSR1 is ignored").await;
    signal(Signal::USR2);
    log("SIGUSR2 is ignored").await;
    let settings = &served.prepared.settings[0];
    let text = fs::read_to_string(settings).unwrap();
    fs::write(settings, format!("{text}log_level = 'debug'\n")).unwrap();
    signal(Signal::HUP);
    for says in ["reloaded the log level", "reloaded the TLS certificate", "reloaded the key file"] {
        log(says).await;
    }
    assert!(log("reloaded the key file").await.contains(" keys=\""));
    served.must(&["health"]);
    log(" DEBUG ").await;
    // What cannot be used changes nothing.
    fs::write(settings, format!("{text}log_level = 'loud'\n")).unwrap();
    fs::write(served.folder.path().join("http.pem"), "").unwrap();
    signal(Signal::HUP);
    log("`loud` is not a level").await;
    log("TLS certificate is invalid; the previous one stays in use").await;
    signal(Signal::TERM);
    let mut served = served;
    assert!(eventually("it ends", async || served.node.try_wait().unwrap()).await.success());
}

#[tokio::test]
async fn a_port_that_speaks_no_tls_is_named() {
    let mut served = Served::start("").await;
    served.node.kill().unwrap();
    served.node.wait().unwrap();
    assert!(served.refused(&["members"]).contains("no node responds"));
    let listener = std::net::TcpListener::bind(served.prepared.http[0]).unwrap();
    let answering = std::thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        let _ = std::io::Write::write_all(&mut stream, b"SSH-2.0-x\r\n");
    });
    assert!(served.refused(&["members"]).contains("does not speak HTTPS"));
    answering.join().unwrap();
}
