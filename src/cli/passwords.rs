//! `conclave passwords`: creates the file of breached passwords from a list.
//!
//! # Why it sorts on the disk
//! Public lists have a billion lines, and not all of them are sorted. The first byte of the SHA-1 divides the passwords
//! evenly into parts, and only one part at a time is in memory.

use std::fs::{self, File, OpenOptions, Permissions};
use std::io::{self, BufRead, BufReader, BufWriter, Read as _, Seek as _, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use clap::Subcommand;

use super::{Failure, say};
use crate::app::backups::aside::Aside;
use crate::auth::breached::{Prefix, Summary, prefix_of, write_index};
use crate::auth::password::Password;

#[derive(Debug, Subcommand)]
pub(super) enum PasswordsCommand {
    /// Build the file for the setting `breached_passwords` from a list. An existing file is replaced only once the
    /// new one is complete.
    Index {
        /// List of breached passwords, one `SHA1:count` on each line, or - to read it from standard input.
        input: PathBuf,
        /// File to write.
        output: PathBuf,
        /// Omit passwords with a lower count than this.
        #[arg(long, value_name = "N", default_value_t = 1, conflicts_with = "plain")]
        min_count: u64,
        /// The list has the passwords themselves, one on each line.
        #[arg(long)]
        plain: bool,
    },
}

pub(super) fn run(command: &PasswordsCommand) -> Result<(), Failure> {
    let PasswordsCommand::Index { input, output, min_count, plain } = command;
    let list: Box<dyn BufRead> = if input == Path::new("-") {
        Box::new(io::stdin().lock())
    } else {
        let file = File::open(input).map_err(|error| at(input, &error))?;
        Box::new(BufReader::with_capacity(BUFFER_BYTES, file))
    };
    let summary = index(Lines::new(list), output, *min_count, *plain)?;
    say(&format!("{}: {summary}", output.display()));
    Ok(())
}

fn at(path: &Path, error: &io::Error) -> String {
    format!("{}: {error}", path.display())
}

fn index(mut lines: Lines<'_>, output: &Path, min_count: u64, is_plain: bool) -> Result<Summary, Failure> {
    let writing = |error: io::Error| at(output, &error);
    // Check this before a long list is read in vain.
    if output.is_dir() {
        return Err(format!("{} is a directory: specify a file in it", output.display()).into());
    }
    let mut aside = Aside::create(output).map_err(writing)?;
    let mut parts = Parts::create(&aside.path().with_extension("sort")).map_err(writing)?;
    let mut is_first = true;
    while lines.advance().map_err(|error| format!("the list cannot be read: {error}"))? {
        let line = lines.line.as_slice();
        // Only the first line is checked, because later lines may be passwords that look like a hash.
        let is_foreign = is_first && (line.contains(&0) || is_counted_hash(line));
        let read = if is_plain { (!is_foreign).then(|| plain(line)) } else { hashed(line) };
        let (prefix, count) =
            read.ok_or_else(|| format!("line {} of the list {}", lines.number, fault(line, is_plain)))?;
        if count >= min_count {
            parts.add(prefix).map_err(writing)?;
            if is_plain && let Some(prefix) = normalized(line) {
                parts.add(prefix).map_err(writing)?;
            }
        }
        is_first = false;
    }
    let summary = write_index(&mut aside, parts.sorted()).map_err(writing)?;
    if summary.count == 0 {
        return Err("the list has no passwords, or none that reach --min-count".into());
    }
    // Nodes may run as another user, and this file is not secret.
    fs::set_permissions(aside.path(), Permissions::from_mode(0o644)).map_err(writing)?;
    aside.sync().and_then(|()| aside.keep()).map_err(writing)?;
    Ok(summary)
}

/// Returns the prefix of a password's hash, and its count: 0 if it is too long to be a password here.
fn plain(line: &[u8]) -> (Prefix, u64) {
    (prefix_of(line), u64::from(line.len() <= Password::MAX_BYTES))
}

/// The prefix of the password in the Unicode form in which it is checked, if the list has it in another form.
fn normalized(line: &[u8]) -> Option<Prefix> {
    let text = std::str::from_utf8(line).ok().filter(|text| !text.is_ascii())?;
    let password = Password::parse(text.to_owned()).ok()?;
    password.as_typed().map(|_| prefix_of(password.expose().as_bytes()))
}

/// As [`plain`], for a line `SHA1:count`. Without a count, the count is 1.
fn hashed(line: &[u8]) -> Option<(Prefix, u64)> {
    let line = std::str::from_utf8(line).ok()?.trim();
    let (hash, count) = line.split_once(':').unwrap_or((line, "1"));
    if hash.len() != 40 || !hash.bytes().all(|digit| digit.is_ascii_hexdigit()) {
        return None;
    }
    let prefix = u64::from_str_radix(hash.get(..16)?, 16).ok()?;
    Some((prefix.to_be_bytes(), count.parse().ok()?))
}

/// Returns why a line is invalid, and what to do.
fn fault(line: &[u8], is_plain: bool) -> &'static str {
    if line.contains(&0) {
        "has NUL bytes: the list must be a text file in UTF-8"
    } else if is_plain {
        "has a hash, not a password: omit --plain"
    } else if is_counted_hash(line) {
        "has another hash than SHA-1, which has 40 digits: use a list with SHA-1"
    } else {
        "is not `SHA1:count`; if it has the passwords themselves, add --plain"
    }
}

/// Whether a line belongs to a list of hashes, of any type.
fn is_counted_hash(line: &[u8]) -> bool {
    let line = std::str::from_utf8(line).unwrap_or_default().trim();
    let (hash, count) = line.split_once(':').unwrap_or_default();
    let is_hash = hash.len() >= 32 && hash.bytes().all(|digit| digit.is_ascii_hexdigit());
    is_hash && count.parse::<u64>().is_ok()
}

/// Reads lines with the line ends of any system, and skips blank ones.
struct Lines<'l> {
    list: Box<dyn BufRead + 'l>,
    /// The current line, cut after the length of the longest password: a file without line ends must not fill the memory.
    line: Vec<u8>,
    /// The number of the current line.
    number: u64,
    /// Whether a carriage return has ended the line. A line feed after it does not end another line.
    is_returned: bool,
}

impl<'l> Lines<'l> {
    fn new(list: Box<dyn BufRead + 'l>) -> Self {
        Self { list, line: Vec::new(), number: 0, is_returned: false }
    }

    /// Reads the next line that is not blank. Returns `false` at the end of the list.
    fn advance(&mut self) -> io::Result<bool> {
        loop {
            let is_last = self.read()?;
            if self.number == 1 {
                match self.line.as_slice() {
                    [0xef, 0xbb, 0xbf, line @ ..] => self.line = line.to_vec(),
                    [0xff, 0xfe, ..] | [0xfe, 0xff, ..] => {
                        return Err(io::Error::other("it is UTF-16: save it as UTF-8"));
                    }
                    _ => {}
                }
            }
            if !self.line.trim_ascii().is_empty() {
                return Ok(true);
            }
            if is_last {
                return Ok(false);
            }
        }
    }

    /// Reads to the end of a line. Returns `true` at the end of the list.
    fn read(&mut self) -> io::Result<bool> {
        self.line.clear();
        loop {
            let buffer = self.list.fill_buf()?;
            let part = buffer.split(|byte| matches!(byte, b'\n' | b'\r')).next().unwrap_or_default();
            let (end, length) = (buffer.get(part.len()).copied(), part.len());
            let room = Password::MAX_BYTES + 1 - self.line.len();
            self.line.extend_from_slice(part.get(..room).unwrap_or(part));
            let is_last = buffer.is_empty();
            self.list.consume(length + usize::from(end.is_some()));
            if is_last || end.is_some() {
                let is_half = self.is_returned && self.line.is_empty() && end == Some(b'\n');
                self.number += u64::from(!is_half);
                self.is_returned = end == Some(b'\r');
                return Ok(is_last);
            }
        }
    }
}

/// The parts of a list, by the first byte of each hash.
struct Parts(Vec<BufWriter<File>>);

const BUFFER_BYTES: usize = 1 << 16;

impl Parts {
    /// Creates the files of the parts and removes their names at once, so that nothing remains of them after any exit.
    fn create(path: &Path) -> io::Result<Self> {
        let file = |_| -> io::Result<BufWriter<File>> {
            let file = OpenOptions::new().read(true).write(true).create_new(true).open(path)?;
            fs::remove_file(path)?;
            Ok(BufWriter::with_capacity(BUFFER_BYTES, file))
        };
        (0..=u8::MAX).map(file).collect::<io::Result<_>>().map(Self)
    }

    fn add(&mut self, prefix: Prefix) -> io::Result<()> {
        let [first, ..] = prefix;
        self.0.get_mut(usize::from(first)).map_or(Ok(()), |part| part.write_all(&prefix))
    }

    /// Returns the parts in order, each sorted and without duplicates.
    fn sorted(self) -> impl Iterator<Item = io::Result<Vec<Prefix>>> {
        self.0.into_iter().map(|part| {
            let mut file = part.into_inner()?;
            file.rewind()?;
            let mut bytes = Vec::new();
            file.read_to_end(&mut bytes)?;
            let mut prefixes = bytes.as_chunks::<8>().0.to_vec();
            prefixes.sort_unstable();
            prefixes.dedup();
            Ok(prefixes)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::auth::breached::BreachedPasswords;

    /// The format of a public list, with `password`, `123456` and `qwerty`.
    const LIST: &str = "5BAA61E4C9B93F3F0682250B6CF8331B7EE68FD8:9545824\n\
        7C4A8D09CA3762AF61E59520943DC26494F8941B:37359195\n\
        B1B3773A05C0ED0176787A4F1574FF0075F7521E:10\n";

    /// Creates the file from a list, in a folder that must contain no other file afterwards.
    fn made(list: &[u8], min_count: u64, is_plain: bool) -> Result<(Summary, BreachedPasswords), String> {
        let folder = tempfile::tempdir().unwrap();
        let output = folder.path().join("breached");
        let summary = index(Lines::new(Box::new(list)), &output, min_count, is_plain);
        let left = fs::read_dir(folder.path()).unwrap().count();
        assert_eq!(left, usize::from(summary.is_ok()));
        Ok((summary.map_err(|error| error.to_string())?, BreachedPasswords::open(&output).unwrap()))
    }

    #[test]
    fn a_list_is_read_whoever_wrote_it() {
        let (expected, _) = made(LIST.as_bytes(), 1, false).unwrap();
        assert_eq!(expected.count, 3);
        let backwards: Vec<&str> = LIST.lines().rev().chain(LIST.lines()).collect();
        let hashes: Vec<&str> = LIST.lines().map(|line| &line[..40]).collect();
        for list in [
            LIST.to_lowercase(),
            format!("\u{feff}{LIST}"),
            LIST.replace('\n', "\r\n"),
            LIST.replace('\n', "\r"),
            LIST.replace('\n', "\n\n  \n"),
            LIST.trim_end().to_owned(),
            backwards.join("\n"),
            hashes.join("\n"),
        ] {
            assert_eq!(made(list.as_bytes(), 1, false).unwrap().0, expected, "{list:?}");
        }
        let with_junk = format!("{}\r\nqwerty\r\n123456\rpassword", "x".repeat(1 << 20));
        for list in ["password\n123456\nqwerty\n", &with_junk] {
            assert_eq!(made(list.as_bytes(), 1, true).unwrap().0, expected);
        }
    }

    #[test]
    fn rare_passwords_can_be_left_out() {
        let (summary, file) = made(LIST.as_bytes(), 11, false).unwrap();
        let has = |text: &str| file.has(&Password::parse(text.to_owned()).unwrap()).unwrap();
        assert!(summary.count == 2 && has("password") && has("123456") && !has("qwerty"));
    }

    #[test]
    fn what_is_no_such_list_is_refused_and_leaves_nothing() {
        let fifth_line = |line: &str| format!("{LIST}\r\n{line}").into_bytes();
        let listed = |hash: &str| format!("\n{hash}:3\n").into_bytes();
        let ntlm = "8846F7EAEE8FB117AD06BDD830B7586C";
        for (list, is_plain, says) in [
            (LIST.as_bytes().to_vec(), true, "line 1 of the list has a hash, not a password"),
            (listed(ntlm), true, "line 2 of the list has a hash"),
            (listed(ntlm), false, "line 2 of the list has another hash than SHA-1"),
            (b"p\0a\0s\0s\0\n\0".to_vec(), true, "line 1 of the list has NUL bytes"),
        ] {
            let error = made(&list, 1, is_plain).err().unwrap();
            assert!(error.contains(says), "{error}");
        }
        for (list, says) in [
            (Vec::new(), "no passwords"),
            (b"\n \r\n".to_vec(), "no passwords"),
            (fifth_line("password"), "line 5 of the list is not `SHA1:count`; if it has the passwords"),
            (fifth_line("5BAA61E4C9B93F3F0682250B6CF8331B7EE68FD8:many"), "line 5"),
            (fifth_line("+BAA61E4C9B93F3F0682250B6CF8331B7EE68FD8:3"), "line 5"),
            (b"\xff\xfe5\0B\0".to_vec(), "UTF-16"),
            (vec![0; 1 << 20], "line 1 of the list has NUL bytes"),
        ] {
            let error = made(&list, 1, false).err().unwrap();
            assert!(error.contains(says), "{error}");
        }
    }

    #[test]
    fn a_password_of_the_list_is_found_in_every_unicode_form() {
        let (composed, decomposed) = ("Grüße aus Köln am Rhein", "Gru\u{308}ße aus Ko\u{308}ln am Rhein");
        for listed in [composed, decomposed] {
            let (_, breached) = made(listed.as_bytes(), 1, true).unwrap();
            for typed in [composed, decomposed] {
                assert!(breached.has(&Password::parse(typed.to_owned()).unwrap()).unwrap());
            }
        }
    }
}
