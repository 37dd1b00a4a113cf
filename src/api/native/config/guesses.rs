//! A plan shows whether a listed secret is the stored one. For a caller who may not write that secret, it is a guess.
//!
//! # Why guesses are counted before the plan is made
//! Its errors and its digest depend on the comparison too, and so does the response to an apply.

use std::collections::BTreeSet;

use conclave_cluster::state::View;
use serde_json::Value;
use warp::http::StatusCode;

use super::document::{DEFAULT_NAME, may_read, path_of};
use super::entry::Fields;
use super::kind::{Kind, Scope};
use super::kinds::KINDS;
use crate::app::{App, Caller};
use crate::domain::configuration::{GuessId, MAX_GUESSES, MAX_OBJECTS};
use crate::domain::{Action, Label, authority, level};
use crate::http::problem::Problem;

/// A stored secret for which a configuration lists a value, or two.
pub(super) struct ListedSecret<'c> {
    pub(super) field: &'static str,
    /// The listed values that are not the stored secret.
    pub(super) wrong: Vec<&'c str>,
    /// An action that requires the same permissions as replacing the secret. It is never run.
    pub(super) write: Action,
}

impl<'c> ListedSecret<'c> {
    pub(super) fn new(field: &'static str, value: &'c str, is_stored: bool, write: Action) -> Self {
        Self { field, wrong: if is_stored { Vec::new() } else { vec![value] }, write }
    }
}

/// The wrong guesses in a configuration; `None` if it has no guesses at all.
pub(super) fn find_wrong(
    app: &App,
    caller: &Caller,
    (current, rows): (&View, &View),
    config: &Fields,
) -> Result<Option<BTreeSet<GuessId>>, Problem> {
    if level::of(current)? < level::GUARDS {
        return Ok(None);
    }

    let account = caller.account();
    let configuration = &Label::parse(DEFAULT_NAME)?;
    let scope = Scope { app, rows, account, now: app.now(rows), configuration, caller: caller.principal() };
    let author = caller.look_up(current, app.now(current))?;

    let mut wrong = None::<BTreeSet<GuessId>>;
    // The planner rejects other sections before it compares anything.
    for kind in KINDS.into_iter().filter(|kind| may_read(caller, rows, *kind).is_ok()) {
        for (name, object) in list_objects(kind, config) {
            for secret in kind.compare_secrets(scope, name, object)? {
                if authority::may(current, account, &author, &secret.write).is_ok() {
                    continue;
                }
                let path = format!("{}.{}", path_of(kind.section().name, &kind.key(name)), secret.field);
                let wrong = wrong.get_or_insert_default();
                for value in secret.wrong {
                    // One more than the limit exceeds it like any number.
                    if wrong.len() <= MAX_GUESSES {
                        wrong.insert(app.identify_guess(account, &path, value)?);
                    }
                }
            }
        }
    }
    Ok(wrong)
}

/// Rejects a caller who has guessed too often, whether these guesses are right or not.
pub(super) async fn admit(app: &App, caller: &Caller, wrong: BTreeSet<GuessId>) -> Result<(), Problem> {
    let Some(wait) = app.count_guesses(caller, wrong).await? else { return Ok(()) };

    let seconds = wait.as_secs() + 1;
    let detail = format!(
        "You may not write some of the listed secrets, and have compared them with {MAX_GUESSES} wrong values within an \
         hour. Leave them out, use a caller who may write them, or retry in {seconds} s."
    );
    let problem = Problem::new(StatusCode::TOO_MANY_REQUESTS, "too_many_guesses", detail);
    Err(problem.retry_after(seconds).with("retry_after", seconds))
}

/// The objects of a section by name. The planner rejects a section with more before it compares anything.
fn list_objects<'c>(kind: &dyn Kind, config: &'c Fields) -> Vec<(&'c str, &'c Value)> {
    let section = kind.section();
    let content = config.get(section.name);
    if section.is_single {
        return Vec::from_iter(content.map(|object| ("", object)));
    }

    let objects = content.and_then(Value::as_object).into_iter().flatten();
    objects.take(MAX_OBJECTS).map(|(name, object)| (name.as_str(), object)).collect()
}
