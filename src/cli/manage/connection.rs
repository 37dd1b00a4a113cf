//! What all resources share: requests, paging, the choice between text and JSON, and the question before a deletion.

use std::num::NonZeroUsize;

use clap::Args;
use conclave_client::Error;
use conclave_client::native::{Request, Response};
use hyper::Method;
use serde_json::Value;

use super::print::{self, Columns, Listing, text};
use crate::remote::{Remote, RemoteArgs};
use crate::terminal::{Prompt, printable};
use crate::{BadInput, Failure};

#[derive(Debug, Args)]
pub(crate) struct ConnectionArgs {
    /// Print the API's response as JSON.
    #[arg(long, global = true)]
    json: bool,
    #[command(flatten)]
    remote: RemoteArgs,
}

#[derive(Clone, Copy, Debug, Default, Args)]
pub(crate) struct Limit {
    /// List at most this many [default: all].
    #[arg(short = 'L', long, value_name = "COUNT")]
    limit: Option<NonZeroUsize>,
}

#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct Confirmation {
    /// Do not ask for confirmation.
    #[arg(short, long)]
    pub(super) yes: bool,
}

pub(super) struct Connection {
    pub(super) remote: Remote,
    pub(super) prints_json: bool,
}

/// The largest page of the API.
const PAGE: usize = 200;
const OUTCOME_UNKNOWN: &str = "The change may have taken effect: check before you repeat it.";

pub(super) fn get(segments: &[&str]) -> Request {
    Request::new(Method::GET, segments)
}

impl Limit {
    pub(super) const fn at_most(count: NonZeroUsize) -> Self {
        Self { limit: Some(count) }
    }

    pub(super) fn count(self) -> usize {
        self.limit.map_or(usize::MAX, NonZeroUsize::get)
    }
}

impl Connection {
    pub(super) async fn open(args: &ConnectionArgs) -> Result<Self, Failure> {
        Ok(Self { remote: Remote::connect(&args.remote).await?, prints_json: args.json })
    }

    /// The inner error leaves no doubt that nothing was changed.
    pub(super) async fn try_send(&mut self, request: Request) -> Result<Result<Response, Error>, Failure> {
        match Box::pin(self.remote.try_call(|account| account.send(request.clone()))).await? {
            Err(error) if request.is_write() && error.is_outcome_unknown() => {
                Err(format!("{}\n{OUTCOME_UNKNOWN}", self.failure(&error)).into())
            }
            result => Ok(result),
        }
    }

    pub(super) async fn response(&mut self, request: Request) -> Result<Response, Failure> {
        self.try_send(request).await?.map_err(|error| self.failure(&error))
    }

    pub(super) async fn send(&mut self, request: Request) -> Result<Value, Failure> {
        self.response(request).await?.json().map_err(|error| self.failure(&error))
    }

    /// Reads a resource that may not exist.
    pub(super) async fn find(&mut self, request: Request) -> Result<Option<Value>, Failure> {
        match self.try_send(request).await?.and_then(|response| response.json()) {
            Ok(found) => Ok(Some(found)),
            Err(error) if error.code() == Some("not_found") => Ok(None),
            Err(error) => Err(self.failure(&error)),
        }
    }

    /// Reads a user or role, and reports a mistyped name, which the API's own error does not quote. `None` for a caller who may
    /// not read it, and may still be allowed to change it.
    pub(super) async fn peek(&mut self, command: &str, name: &str) -> Result<Option<Value>, Failure> {
        match self.try_send(get(&[&format!("{command}s"), name])).await?.and_then(|found| found.json()) {
            Ok(found) => Ok(Some(found)),
            Err(error) if error.code() == Some("not_found") => Err(self.unknown(command, name)),
            Err(error) if error.status() == Some(403) => Ok(None),
            Err(error) => Err(self.failure(&error)),
        }
    }

    /// Whether the cluster denies that a resource has this ID. It does not tell a caller who may not read it.
    pub(super) async fn lacks(&mut self, collection: &str, id: &str) -> Result<bool, Failure> {
        match self.try_send(get(&[collection, id])).await? {
            Err(error) if error.code() == Some("not_found") => Ok(true),
            Err(error) if error.status() != Some(403) => Err(self.failure(&error)),
            Ok(_) | Err(_) => Ok(false),
        }
    }

    /// The error for a name that `conclave COMMAND list` does not have.
    pub(super) fn unknown(&self, command: &str, name: &str) -> Failure {
        let account = self.remote.name();
        printable(&format!("the account {account} has no {command} {name}: see `conclave {command} list`"))
            .into()
    }

    /// The items of all pages.
    pub(super) async fn all(&mut self, request: Request) -> Result<Vec<Value>, Failure> {
        let mut all = Vec::new();
        let mut keep = |items: &[Value]| {
            all.extend_from_slice(items);
            Ok(())
        };
        self.each_page(request, Limit::default(), &mut keep).await?;
        Ok(all)
    }

    pub(super) async fn list(
        &mut self,
        request: Request,
        limit: Limit,
        columns: Columns,
    ) -> Result<(), Failure> {
        let mut listing = Listing::new(columns, self.prints_json);
        self.each_page(request, limit, &mut |items| listing.add(items)).await?;
        listing.finish()
    }

    /// The names on the first page of a list, to show with a resource.
    pub(super) async fn names(
        &mut self,
        request: Request,
        name: impl Fn(&Value) -> String,
    ) -> Result<String, Failure> {
        let page = match self.try_send(request).await?.and_then(|response| response.json()) {
            Ok(page) => page,
            Err(error) if error.status() == Some(403) => return Ok("(no permission)".to_owned()),
            // An older cluster lacks the route or one of its parameters.
            Err(error) if matches!(error.status(), Some(400 | 404)) => {
                return Ok("(not available)".to_owned());
            }
            Err(error) => return Err(self.failure(&error)),
        };
        let more = page.get("next").filter(|next| next.is_string()).map(|_| "…".to_owned());
        Ok(items(&page).iter().map(name).chain(more).collect::<Vec<_>>().join(", "))
    }

    pub(super) fn show(&self, resource: &Value) -> Result<(), Failure> {
        if self.prints_json { print::json(resource) } else { print::details(resource, &[]) }
    }

    /// Sends a write, and reports it.
    pub(super) async fn change(&mut self, request: Request, message: &str) -> Result<(), Failure> {
        let response = self.send(request).await?;
        self.report_change(&response, message)
    }

    pub(super) fn report_change(&self, response: &Value, message: &str) -> Result<(), Failure> {
        let is_unchanged = response.get("changed") == Some(&Value::Bool(false));
        self.report(response, &format!("{message}{}", if is_unchanged { " (no change)" } else { "" }))
    }

    pub(super) fn report(&self, response: &Value, message: &str) -> Result<(), Failure> {
        if !self.prints_json {
            return print::line(message);
        }
        if response.is_null() { Ok(()) } else { print::json(response) }
    }

    /// Asks before an irreversible action, such as `Delete the user maya`.
    pub(super) async fn confirm(&self, confirmation: Confirmation, action: &str) -> Result<(), Failure> {
        if confirmation.yes {
            return Ok(());
        }
        let no_terminal = || BadInput("there is no terminal to ask for confirmation: pass --yes".to_owned());
        let question =
            printable(&format!("{action} in the account {} at {}?", self.remote.name(), self.remote.url()));
        let is_confirmed = Prompt::open(false).ok_or_else(no_terminal)?.confirm(&question).await;
        if is_confirmed { Ok(()) } else { Err("canceled: nothing was changed".into()) }
    }

    /// Whatever the cluster rejects has exit code 1.
    pub(super) fn failure(&self, error: &Error) -> Failure {
        self.remote.failure(error).to_string().into()
    }

    pub(super) async fn each_page(
        &mut self,
        request: Request,
        limit: Limit,
        take: &mut impl FnMut(&[Value]) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let (mut left, mut cursor) = (limit.count(), None::<String>);
        loop {
            let page = self
                .send(request.clone().query("limit", Some(left.min(PAGE))).query("cursor", cursor))
                .await?;
            if !page.get("items").is_some_and(Value::is_array) {
                return Err("the response is not a list".into());
            }
            take(items(&page))?;
            left = left.saturating_sub(items(&page).len());
            cursor = Some(text(&page, "next")).filter(|next| !next.is_empty());
            if left == 0 || cursor.is_none() {
                return Ok(());
            }
        }
    }
}

pub(super) fn items(page: &Value) -> &[Value] {
    page.get("items").and_then(Value::as_array).map_or(&[], Vec::as_slice)
}
