//! `conclave import`: uploads the files of another system, shows what a dry run finds, asks, and follows the import.
//!
//! The node reads the files, so this command, the console and the API give the same result.

mod args;
mod summary;

use std::time::Duration;

use conclave_client::Error;
use conclave_client::native::{Import, ImportState, NewImport};
use tokio::time::sleep;
use uuid::Uuid;

use super::output::Output;
use super::remote::Remote;
use super::terminal::{Interrupt, Progress, Prompt, note, printable};
use super::{BadInput, Failure, say};
pub(super) use args::ImportArgs;

struct Importer<'a> {
    args: &'a ImportArgs,
    remote: Remote,
    interrupt: Interrupt,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Detail {
    Full,
    /// The dry run has shown the notes and problems already.
    Counts,
}

/// The report's lines that the summary shows.
const SHOWN_PROBLEMS: u16 = 10;
const FIRST_PAUSE: Duration = Duration::from_millis(25);
const LONGEST_PAUSE: Duration = Duration::from_millis(400);

pub(super) async fn run(args: &ImportArgs) -> Result<(), Failure> {
    args.check()?;
    let no_terminal =
        || BadInput("there is no terminal to ask for confirmation: pass --dry-run or --yes".to_owned());
    let must_ask = !args.dry_run && !args.yes;
    let prompt = must_ask.then(|| Prompt::open(args.reads_stdin()).ok_or_else(no_terminal)).transpose()?;
    let mut remote = Remote::connect(&args.remote).await?;
    // This rejects wrong credentials now. During an upload, a rejection can look like a broken connection.
    remote.call(|account| async move { account.imports().list().first().await }).await?;
    let mut new = args.read()?;
    let mut importer = Importer { args, remote, interrupt: Interrupt::listen()? };
    if let Some(prompt) = prompt {
        new.dry_run = true;
        importer.import(&new, Detail::Full).await?;
        let question = format!("\nImport into the account {}?", importer.remote.name());
        if !importer.interrupt.run(prompt.confirm(&question)).await? {
            return Err("canceled: nothing was imported".into());
        }
        note("");
    }
    new.dry_run = args.dry_run;
    importer.import(&new, if must_ask { Detail::Counts } else { Detail::Full }).await
}

impl Importer<'_> {
    /// Runs one import or dry run, and prints its result.
    async fn import(&mut self, new: &NewImport, detail: Detail) -> Result<(), Failure> {
        let report = self.args.report.as_deref().map(Output::create).transpose()?;
        let import = self.complete(new).await?;
        self.interrupt.run(show(self.args, &mut self.remote, &import, report, detail)).await??;
        if import.state == ImportState::Finished {
            return Ok(());
        }
        Err(printable(import.detail.as_deref().unwrap_or("the import did not finish")).into())
    }

    /// Starts the import and waits for its end. A signal stops it.
    async fn complete(&mut self, new: &NewImport) -> Result<Import, Failure> {
        let progress = Progress::new();
        progress.show("Uploading and reading the files");
        let started =
            self.interrupt.run(self.remote.try_call(|account| account.imports().start(new))).await??;
        let import = started.map_err(|error| self.upload_failure(&error))?.value;
        let id = import.id;
        let ended = if let Ok(ended) = self.interrupt.run(follow(&mut self.remote, import, &progress)).await {
            ended
        } else {
            progress.show("Stopping");
            self.interrupt.run(stop(&mut self.remote, id)).await?
        };
        let hint = "The import may still be running. To finish it, run this command again: nobody is imported twice.";
        ended.map_err(|error| if new.dry_run { error } else { format!("{error}\n{hint}").into() })
    }

    /// A server that rejects an upload at its start may close the connection before its response can be read.
    fn upload_failure(&self, error: &Error) -> Failure {
        let failure = self.remote.failure(error);
        if !matches!(error, Error::Transport { outcome_unknown: true, .. }) {
            return failure;
        }
        let hint = "The upload broke off. The node may be running another import, or the files may be larger than its \
                    `max_import_bytes` (256 MiB by default) or than a proxy allows. It is safe to run this command again.";
        format!("{failure}\n{hint}").into()
    }
}

async fn follow(remote: &mut Remote, mut import: Import, progress: &Progress) -> Result<Import, Failure> {
    let mut pause = FIRST_PAUSE;
    while import.state == ImportState::Running {
        progress.show_bar(if import.dry_run { "Dry run" } else { "Importing" }, import.read, import.total);
        sleep(pause).await;
        pause = LONGEST_PAUSE.min(pause * 2);
        let id = import.id;
        import = remote.call(|account| account.imports().get(id)).await?.value;
    }
    Ok(import)
}

async fn stop(remote: &mut Remote, id: Uuid) -> Result<Import, Failure> {
    Ok(remote.call(|account| account.imports().stop(id)).await?.value)
}

/// Prints the result, and writes the report.
async fn show(
    args: &ImportArgs,
    remote: &mut Remote,
    import: &Import,
    report: Option<Output>,
    detail: Detail,
) -> Result<(), Failure> {
    let imports = remote.account().await?.imports();
    if args.json {
        say(&serde_json::to_string_pretty(import)?);
    } else {
        say(&summary::counts(import, remote.name()));
    }
    if let Some(mut report) = report {
        report.write(&imports.report_csv(import.id).await.map_err(|error| remote.failure(&error))?)?;
        report.finish()?;
    }
    if args.json || detail == Detail::Counts {
        return Ok(());
    }
    let page = imports.report(import.id).limit(SHOWN_PROBLEMS).first().await;
    let problems = page.map_err(|error| remote.failure(&error))?.value.items;
    for paragraph in summary::details(import, &problems, args.report.as_deref()) {
        say(&format!("\n{paragraph}"));
    }
    Ok(())
}
