//! What interactive commands share: a progress line, a question, Ctrl-C, and text for people.
//!
//! Results go to standard output. Progress and questions go to standard error, and only if that is a terminal.

use std::fs::File;
use std::io::{self, BufRead, BufReader, IsTerminal, Read, Write};

use rustix::termios::{LocalModes, OptionalActions, SpecialCodeIndex, tcgetattr, tcsetattr};
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::oneshot;
use zeroize::Zeroizing;

use crate::Failure;
use crate::secret::Secret;

/// A line that is overwritten while a command works, and erased when the value is dropped.
pub(super) struct Progress {
    is_shown: bool,
}

/// The terminal, for a question.
pub(super) struct Prompt(File);

/// Turns SIGINT and SIGTERM into an error, so that a command can clean up.
pub(super) struct Interrupt([Signal; 2]);

#[derive(Debug, thiserror::Error)]
#[error("interrupted")]
pub(super) struct Interrupted;

const BAR_WIDTH: usize = 24;
/// The longest line that a terminal delivers.
const MAX_LINE_BYTES: usize = 4096;

impl Progress {
    pub(super) fn new() -> Self {
        Self {
            is_shown: io::stderr().is_terminal()
                && std::env::var_os("TERM").is_none_or(|term| term != "dumb"),
        }
    }

    pub(super) fn show(&self, text: &str) {
        if self.is_shown {
            let _ = write!(io::stderr(), "\r{text}\x1b[K");
        }
    }

    pub(super) fn show_bar(&self, title: &str, done: u64, total: u64) {
        self.show(&format!("{title} {}", bar(done, total)));
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.show("");
    }
}

impl Prompt {
    /// `None` in a script. If standard input carries a file, the answer still comes from the terminal.
    pub(super) fn open(is_stdin_used: bool) -> Option<Self> {
        let is_interactive = io::stderr().is_terminal() && (is_stdin_used || io::stdin().is_terminal());
        is_interactive.then(Self::of_terminal).flatten()
    }

    /// The controlling terminal, wherever the standard streams lead.
    pub(super) fn of_terminal() -> Option<Self> {
        File::options().read(true).write(true).open("/dev/tty").ok().map(Self)
    }

    /// Asks a question whose default answer is no.
    pub(super) async fn confirm(self, question: &str) -> bool {
        // Erases a progress line.
        drop(Progress::new());
        let _ = write!(io::stderr(), "{question} [y/N] ");
        let (answer, answered) = oneshot::channel();
        // The runtime would wait for a task of its own at the exit.
        std::thread::spawn(move || {
            let mut line = String::new();
            let _ = BufReader::new(self.0).read_line(&mut line);
            let _ = answer.send(matches!(line.trim().to_lowercase().as_str(), "y" | "yes"));
        });
        answered.await.unwrap_or_default()
    }

    /// Asks a question without a default, until the answer is yes or no. `None` at the end of the input.
    pub(super) async fn decide(self, question: &str) -> Option<bool> {
        drop(Progress::new());
        let _ = write!(io::stderr(), "{question} [y/n] ");

        let (answer, answered) = oneshot::channel();
        std::thread::spawn(move || {
            let _ = answer.send(read_decision(BufReader::new(self.0), io::stderr()));
        });
        answered.await.ok().flatten()
    }

    /// Asks for a line without showing it.
    pub(super) fn secret(mut self, question: &str) -> Result<Secret<String>, Failure> {
        let before = tcgetattr(&self.0)?;
        let mut hidden = before.clone();
        hidden.local_modes.remove(LocalModes::ECHO | LocalModes::ECHONL | LocalModes::ISIG);
        hidden.local_modes.insert(LocalModes::ICANON);
        // Ctrl-C ends the line instead of the process, which would leave the terminal without echo.
        hidden.special_codes[SpecialCodeIndex::VEOL] = before.special_codes[SpecialCodeIndex::VINTR];
        tcsetattr(&self.0, OptionalActions::Now, &hidden)?;
        let _ = write!(self.0, "{}: ", printable(question));
        let mut line = Zeroizing::new(vec![0; MAX_LINE_BYTES]);
        let length = self.0.read(&mut line);
        tcsetattr(&self.0, OptionalActions::Now, &before)?;
        let _ = writeln!(self.0);
        line.truncate(length?);
        let typed = line.strip_suffix(b"\n").ok_or(Interrupted)?;
        Ok(Secret::new(str::from_utf8(typed).map_err(|_| "the terminal does not send UTF-8")?.to_owned()))
    }
}

impl Interrupt {
    /// From now on, these signals no longer end the process.
    pub(super) fn listen() -> io::Result<Self> {
        Ok(Self([signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?]))
    }

    /// Runs `work`, and drops it at a signal.
    pub(super) async fn run<T>(&mut self, work: impl Future<Output = T>) -> Result<T, Interrupted> {
        let [interrupt, terminate] = &mut self.0;
        tokio::select! {
            result = Box::pin(work) => Ok(result),
            _ = interrupt.recv() => Err(Interrupted),
            _ = terminate.recv() => Err(Interrupted),
        }
    }
}

/// Text from a file or a server, without the characters that control a terminal or reverse the writing direction.
pub(super) fn printable(text: &str) -> String {
    text.replace(is_unsafe, "\u{fffd}")
}

pub(super) fn is_unsafe(letter: char) -> bool {
    letter.is_control() || matches!(letter, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Prints lines to standard error, as text only. Unlike `eprintln!`, it does not panic if that is closed.
pub(super) fn note(lines: &str) {
    let is_replaced = |letter: char| is_unsafe(letter) && !matches!(letter, '\n' | '\t');
    let _ = writeln!(io::stderr(), "{}", lines.replace(is_replaced, "\u{fffd}"));
}

/// Such as `1,234,567`.
pub(super) fn number(value: u64) -> String {
    match value / 1_000 {
        0 => value.to_string(),
        thousands => format!("{},{:03}", number(thousands), value % 1_000),
    }
}

/// Such as `1 user` and `2,000 users`.
pub(super) fn counted(count: u64, noun: &str) -> String {
    format!("{} {noun}{}", number(count), if count == 1 { "" } else { "s" })
}

/// Such as `3.2 MB`.
pub(super) fn size(bytes: u64) -> String {
    let (unit, name) = match bytes {
        0..1_000 => return counted(bytes, "byte"),
        1_000..1_000_000 => (1_000, "kB"),
        _ => (1_000_000, "MB"),
    };
    format!("{}.{} {name}", number(bytes / unit), bytes % unit * 10 / unit)
}

fn read_decision(input: impl BufRead, mut output: impl Write) -> Option<bool> {
    for line in input.lines().map_while(Result::ok) {
        match line.trim().to_lowercase().as_str() {
            "y" | "yes" => return Some(true),
            "n" | "no" => return Some(false),
            _ => write!(output, "Answer yes or no: ").ok()?,
        }
    }

    let _ = writeln!(output);
    None
}

fn bar(done: u64, total: u64) -> String {
    let percent = (done.min(total).saturating_mul(100)).checked_div(total).unwrap_or(100);
    let filled = "#".repeat(usize::try_from(percent).unwrap_or_default() * BAR_WIDTH / 100);
    format!("[{filled:-<BAR_WIDTH$}] {percent:>3}%  {} of {}", number(done), number(total))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn figures_are_written_for_people() {
        assert_eq!([0, 999, 1_000, 1_002_030].map(number), ["0", "999", "1,000", "1,002,030"]);
        assert_eq!([1, 999, 1_050, 3_299_999].map(size), ["1 byte", "999 bytes", "1.0 kB", "3.2 MB"]);
        assert_eq!(bar(25_000, 100_000), "[######------------------]  25%  25,000 of 100,000");
        assert_eq!(bar(0, 0), "[########################] 100%  0 of 0");
    }

    #[test]
    fn only_yes_or_no_is_a_decision() {
        let read = |typed: &str| read_decision(typed.as_bytes(), io::sink());
        assert_eq!(["yse\n\nYes\n", "n\n", "yse\n", ""].map(read), [Some(true), Some(false), None, None]);
    }

    #[test]
    fn text_cannot_control_the_terminal() {
        assert_eq!(printable("Zoë\x1b[2J\r\u{202e}"), "Zoë\u{fffd}[2J\u{fffd}\u{fffd}");
    }
}
