//! `conclave audit export`: reads an audit log from the node on this machine, page by page, and writes it to a file.

use std::ffi::OsString;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use std::time::Duration;

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use zeroize::Zeroizing;

use super::{ExportArgs, FORMAT, FirstLine, Lost, LostLine, NotWhole};
use crate::app::record::{HeadView, RecordView};
use crate::ask::{Answer, ask_with_token};
use crate::config::{Config, text};
use crate::secret::Secret;
use crate::terminal::note;
use crate::{Failure, TOKEN_VARIABLE, operator};

/// Maximum number of attempts for a request, if the node answers to try again later.
const TRIES: u32 = 60;

/// The node, the access token and the audit log to export.
struct Source<'c> {
    config: &'c Config,
    token: Secret<String>,
    /// The path of the audit log.
    path: String,
    /// The text after the path: `?` and the query, to which further parameters are added.
    query: String,
}

/// The next part after a record.
enum Part {
    Records(Vec<RecordView>),
    Lost(Lost),
}

/// Exports the audit log that the arguments name.
pub(super) async fn export(args: &ExportArgs, config: &Config) -> Result<(), Failure> {
    if args.trail == "denials" && !args.ocsf {
        return Err("denials are copies without a hash chain: add --ocsf, or export --trail checks".into());
    }

    let source = Source::new(args, config)?;
    let Some(path) = &args.out else {
        return source.write_as(args, &mut io::stdout().lock()).await;
    };
    let mut file = create(path)?;
    let written = match source.write_as(args, &mut file).await {
        Ok(()) => file.sync_all().map_err(Failure::from),
        Err(failure) => Err(failure),
    };
    if written.as_ref().is_err_and(|failure| !failure.is::<NotWhole>()) {
        // An incomplete export must not be taken for a complete one.
        let _ = fs::remove_file(path);
    }
    written
}

/// Creates a new file, never replacing one, because an exported audit log is evidence. Only the owner can read it,
/// because it contains users' addresses.
fn create(path: &Path) -> Result<File, Failure> {
    let file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(path);
    file.map_err(|error| format!("cannot create {}: {error}", path.display()).into())
}

/// Returns the access token from the file, or from the variable. An empty variable counts as not set.
fn given_token(file: Option<&Path>, variable: Option<OsString>) -> Result<Option<Secret<String>>, Failure> {
    let text = match (file, variable.filter(|text| !text.is_empty())) {
        (Some(file), _) => {
            text::read(file).map_err(|error| format!("cannot read {}: {error}", file.display()))?
        }
        (None, Some(text)) => {
            Zeroizing::new(text.into_string().map_err(|_| format!("{TOKEN_VARIABLE} is not UTF-8"))?)
        }
        (None, None) => return Ok(None),
    };
    Ok(Some(Secret::new(text::bare(&text).to_owned())))
}

impl<'c> Source<'c> {
    fn new(args: &ExportArgs, config: &'c Config) -> Result<Self, Failure> {
        if let Some(account) = &args.account
            && (account.is_empty()
                || !account.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-'))
        {
            return Err("--account: an account ID has 12 digits".into());
        }
        let given = given_token(args.token_file.as_deref(), std::env::var_os(TOKEN_VARIABLE))?;
        let trail = &args.trail;
        let (path, query, token) = match (given, &args.account) {
            (Some(token), Some(account)) => {
                (format!("/v1/accounts/{account}/audit"), format!("?trail={trail}"), token)
            }
            (Some(_), None) => return Err("a token belongs to an account: specify it with --account".into()),
            (None, account) => {
                let account = account.as_ref().map_or_else(String::new, |id| format!("&account={id}"));
                let token = operator::keys(config)?.operator_token();
                ("/v1/cluster/audit".to_owned(), format!("?trail={trail}{account}"), token)
            }
        };
        Ok(Self { config, token, path, query })
    }

    async fn write_as(&self, args: &ExportArgs, out: &mut impl Write) -> Result<(), Failure> {
        if args.ocsf { self.write_ocsf(out).await } else { self.write(out).await }
    }

    /// Writes OCSF events until it reaches the end of the log. Fails with [`NotWhole`] if the cluster has lost some.
    async fn write_ocsf(&self, out: &mut impl Write) -> Result<(), Failure> {
        let mut after = 0;
        let mut is_whole = true;

        loop {
            let answer = self.answer(&format!("/ocsf{}&limit=200&after={after}", self.query)).await?;
            if let Some(lost) = lost(&answer).filter(|lost| lost.last > after) {
                note(&format!("the cluster has lost records {} to {}", lost.first, lost.last));
                after = lost.last;
                is_whole = false;
                continue;
            }

            let page: OcsfPage = self.read(&answer)?;
            for event in &page.items {
                let sequence = event
                    .pointer("/metadata/sequence")
                    .and_then(Value::as_u64)
                    .ok_or("an event has no sequence number")?;
                if after > 0 && sequence != after + 1 {
                    return Err("old records expired during the export: export the audit log again".into());
                }
                line(out, event)?;
                after = sequence;
            }
            if page.next.is_none() {
                out.flush()?;
                return if is_whole { Ok(()) } else { Err(NotWhole.into()) };
            }
        }
    }

    /// Writes the audit log up to its present end.
    async fn write(&self, out: &mut impl Write) -> Result<(), Failure> {
        // Old records may be removed between the two requests, so both are repeated until they match.
        let (head, mut part) = loop {
            let head: HeadView = self.read(&self.answer(&format!("/head{}", self.query)).await?)?;
            let part = self.part(0).await?;
            if head.first == 0 || part.begins_with(head.first) {
                break (head, part);
            }
        };
        let (mut reached, last) = (head.first.saturating_sub(1), head.sequence);
        line(out, &FirstLine { format: FORMAT.to_owned(), head })?;
        loop {
            let before = reached;
            match part {
                Part::Records(records) => {
                    if records.first().is_some_and(|record| record.sequence != reached + 1) {
                        return Err(
                            "old records expired during the export: export the audit log again".into()
                        );
                    }
                    for record in records.iter().filter(|record| record.sequence <= last) {
                        line(out, record)?;
                        reached = record.sequence;
                    }
                }
                Part::Lost(lost) if lost.last > reached => {
                    let lost = Lost { first: reached + 1, last: lost.last.min(last) };
                    note(&format!("the cluster has lost records {} to {}", lost.first, lost.last));
                    line(out, &LostLine { lost })?;
                    reached = lost.last;
                }
                Part::Lost(_) => {}
            }
            if reached >= last {
                return Ok(out.flush()?);
            }
            if reached == before {
                return Err(format!("the node returns nothing after record {reached} of {last}").into());
            }
            part = self.part(reached).await?;
        }
    }

    /// Reads the part after the record with this number.
    async fn part(&self, after: u64) -> Result<Part, Failure> {
        let answer = self.answer(&format!("{}&raw=true&limit=200&after={after}", self.query)).await?;
        if let Some(lost) = lost(&answer) {
            return Ok(Part::Lost(lost));
        }
        let page: Page = self.read(&answer)?;
        Ok(Part::Records(page.items))
    }

    fn read<T: DeserializeOwned>(&self, answer: &Answer) -> Result<T, Failure> {
        let node = self.config.http_listen;
        if answer.status != 200 {
            return Err(
                format!("the node at {node} responded with {}: {}", answer.status, answer.body).into()
            );
        }
        serde_json::from_str(&answer.body)
            .map_err(|error| format!("unexpected response from the node at {node}: {error}").into())
    }

    /// Requests `rest`, which follows the path of the audit log. Repeats the request while the node is overloaded.
    async fn answer(&self, rest: &str) -> Result<Answer, Failure> {
        let path = format!("{}{rest}", self.path);
        let mut tries = 0;
        loop {
            let answer = ask_with_token(self.config, "GET", &path, &self.token, None).await?;
            tries += 1;
            if !matches!(answer.status, 429 | 503) || tries == TRIES {
                return Ok(answer);
            }
            let wait = answer.retry_after_s.unwrap_or(1).min(60);
            tokio::time::sleep(Duration::from_secs(wait)).await;
        }
    }
}

impl Part {
    fn begins_with(&self, sequence: u64) -> bool {
        match self {
            Self::Records(records) => records.first().is_some_and(|record| record.sequence == sequence),
            Self::Lost(lost) => (lost.first..=lost.last).contains(&sequence),
        }
    }
}

/// Returns the next records if they are lost, which is the reason for the node's refusal.
fn lost(answer: &Answer) -> Option<Lost> {
    #[derive(Deserialize)]
    struct Refusal {
        code: String,
        first: u64,
        last: u64,
    }
    let refusal = (answer.status == 410).then_some(&answer.body)?;
    let Refusal { code, first, last } = serde_json::from_str(refusal).ok()?;
    (code == "records_lost").then_some(Lost { first, last })
}

#[derive(Deserialize)]
struct Page {
    items: Vec<RecordView>,
}

#[derive(Deserialize)]
struct OcsfPage {
    items: Vec<Value>,
    next: Option<String>,
}

fn line(out: &mut impl Write, value: &impl serde::Serialize) -> Result<(), Failure> {
    serde_json::to_writer(&mut *out, value)?;
    Ok(out.write_all(b"\n")?)
}

#[cfg(test)]
mod tests {
    use std::net::SocketAddr;

    use http_body_util::BodyExt;
    use serde_json::json;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;
    use tokio::task::JoinHandle;

    use super::*;
    use crate::audit::verify::check;
    use crate::audit::verify::tests::lines;
    use crate::config::Flags;
    use crate::http::problem::{self, Asked, Problem};

    /// Starts a node that gives these answers in turn, and then returns the requested paths.
    async fn node(answers: Vec<(u16, String)>) -> (SocketAddr, JoinHandle<Vec<String>>) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let answering = tokio::spawn(async move {
            let mut paths = Vec::new();
            for (status, body) in answers {
                let (mut stream, _) = listener.accept().await.unwrap();
                let mut request = [0; 1024];
                let length = stream.read(&mut request).await.unwrap();
                let request = String::from_utf8_lossy(&request[..length]);
                paths.push(request.split(' ').nth(1).unwrap().to_owned());
                let head = format!("HTTP/1.1 {status} x\r\ncontent-length: {}\r\n\r\n", body.len());
                stream.write_all((head + &body).as_bytes()).await.unwrap();
            }
            paths
        });
        (address, answering)
    }

    #[tokio::test]
    async fn an_export_goes_on_behind_lost_records_and_says_which() {
        let refusal = Problem::from(crate::app::Failure::RecordsLost { first: 4, last: 6 });
        let refusal = problem::native(&refusal, &Asked::default());
        let refusal = refusal.into_body().collect().await.unwrap().to_bytes();
        let lines = lines(1, 9);
        let page = |first: usize, last: usize| (200, json!({"items": lines[first..=last]}).to_string());
        let answers = vec![
            (200, lines[0]["head"].to_string()),
            page(1, 3),
            (410, String::from_utf8(refusal.to_vec()).unwrap()),
            page(7, 9),
        ];
        let (address, answering) = node(answers).await;
        let flags = Flags::default().with("http_listen", Some(address.to_string()));
        let config = Config::load(flags, None, Vec::new()).unwrap();
        let (path, query) = ("/audit".to_owned(), "?trail=acts".to_owned());
        let source = Source { config: &config, token: Secret::new("t".to_owned()), path, query };
        let mut file = Vec::new();
        source.write(&mut file).await.unwrap();
        let asked = answering.await.unwrap();
        assert_eq!(asked[0], "/audit/head?trail=acts");
        for (path, after) in asked[1..].iter().zip([0, 3, 6]) {
            assert_eq!(*path, format!("/audit?trail=acts&raw=true&limit=200&after={after}"));
        }
        let text = String::from_utf8(file).unwrap();
        assert_eq!(text.lines().nth(4), Some(r#"{"lost":{"first":4,"last":6}}"#));
        assert!(!check(text.as_bytes(), None).unwrap().is_whole());
    }

    #[test]
    fn a_token_is_the_same_whichever_program_saved_it() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("token");
        let utf16: Vec<u8> = "\u{feff}abc\r\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [&b"abc"[..], "\u{feff}abc\r\n".as_bytes(), &utf16] {
            fs::write(&file, bytes).unwrap();
            let token = given_token(Some(&file), Some("of the variable".into())).unwrap().unwrap();
            assert_eq!(token.expose(), "abc", "{bytes:?}");
        }
        assert_eq!(given_token(None, Some(" abc\n".into())).unwrap().unwrap().expose(), "abc");
        assert!(given_token(None, Some(OsString::new())).unwrap().is_none());
    }
}
