//! Turns a configuration into one command, and says what that command changes.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use conclave_cluster::state::View;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use tokio::time::Instant;
use warp::http::StatusCode;

use super::blame::Mistake;
use super::comparison::{Comparison, Sides};
use super::document::{self, Listed, mistake, path_of};
use super::entry::{Entries, Fields, Item, patch};
use super::kind::{Kind, Scope, Steps};
use super::kinds::KINDS;
use super::kinds::groups::Groups;
use super::{ConfigRequest, PlanView, access_warnings};
use crate::app::access_preview::{keep_readable, start_timer};
use crate::app::read_budget::run_optional;
use crate::app::{App, Caller, Request, passkeys};
use crate::domain::configuration::{
    self, ConfigurationCommand, Draft, MAX_ACTIONS, MAX_OBJECTS, Object, Plan,
};
use crate::domain::effective::preview::Preview;
use crate::domain::openid::theme::ThemeCommand;
use crate::domain::{Action, Command, Rejection, authority};
use crate::http::problem::Problem;
use crate::replica::{MAX_COMMAND_BYTES, encode_command};

pub(super) struct Planned {
    pub(super) view: PlanView,
    pub(super) command: Command,
    address: Option<IpAddr>,
    /// The warnings about permissions that the caller lacks.
    pub(super) denials: Vec<String>,
}

/// A section that the configuration lists or prunes.
struct Part<'c> {
    kind: &'static dyn Kind,
    stored: Entries,
    listed: BTreeMap<String, Listed<'c>>,
}

struct Planner<'p> {
    /// The account as it is.
    live: Scope<'p>,
    caller: authority::Caller,
    address: Option<IpAddr>,
    deadline: Instant,
    draft: Draft,
    /// Like `restrictions`, by the path of their object.
    revocations: Vec<(String, Vec<Action>)>,
    restrictions: Vec<(String, Vec<Action>)>,
    mistakes: Vec<Mistake>,
    warnings: Vec<String>,
    /// The objects that the caller may not change, by reason.
    denials: BTreeMap<String, BTreeSet<String>>,
}

type Pass = fn(&dyn Kind, Scope<'_>, Item<'_>) -> Result<Steps, Problem>;

/// The most mistakes in a response.
const MAX_MISTAKES: usize = 200;

/// For a retry, `rows` are those of the first attempt, which may lack the caller's session.
pub(super) fn plan(
    app: &App,
    caller: &Caller,
    (current, rows): (&View, &View),
    request: &Request,
    body: &ConfigRequest,
) -> Result<Planned, Problem> {
    let (account, now, mut mistakes) = (caller.account(), app.now(rows), Vec::new());
    let name = document::read_head(&body.config, &mut mistakes)?;
    let live = Scope { app, rows, account, now, configuration: &name, caller: caller.principal() };
    let mut parts = read_parts(live, (caller, rows), body, &mut mistakes)?;
    let mut planner = Planner {
        live,
        caller: caller.look_up(current, app.now(current))?,
        address: request.address,
        deadline: request.deadline,
        draft: Draft::default(),
        revocations: Vec::new(),
        restrictions: Vec::new(),
        mistakes,
        warnings: Vec::new(),
        denials: BTreeMap::new(),
    };
    planner.write(&mut parts)?;
    let pruned = if body.prune { planner.prune(&parts)? } else { Vec::new() };
    for (path, actions) in std::mem::take(&mut planner.restrictions) {
        planner.run(&path, actions)?;
    }
    if !planner.mistakes.is_empty() {
        return Err(invalid(planner.mistakes));
    }
    let comparison = planner.compare(&parts)?;
    let Planner { mut draft, mut warnings, denials, caller: by, .. } = planner;
    warnings.extend(comparison.warnings());
    let revoked =
        run_optional(|| draft.run_guards(rows, (account, &by, request.address), now)).transpose()?;
    warnings.extend(revoked.iter().flatten().map(access_warnings::describe_revocation));
    warnings.extend(warn_of_access(live, caller, current, &draft, request.deadline)?);
    let Comparison { changes, listed, .. } = comparison;
    let denials = denials.iter().map(|(reason, paths)| denial_warning(reason, paths)).collect();

    let digest = Sha256::digest(json!([account.as_str(), name, changes]).to_string());
    let digest = digest.iter().take(16).fold(0, |number: u128, byte| number << 8 | u128::from(*byte));
    let fingerprint = configuration::fingerprint(rows, account, &listed, &pruned)?;
    let plan = Plan { name, listed, pruned, fingerprint, actions: draft.actions };
    let command =
        caller.command(request, Vec::new(), Action::Configuration(ConfigurationCommand::Apply(plan)));
    if encode_command(&command)?.len() > MAX_COMMAND_BYTES {
        let has_files = command
            .action
            .each()
            .iter()
            .any(|one| matches!(one, Action::Theme(ThemeCommand::PutFile { .. })));
        let files = if has_files {
            ", including new files of themes, which `conclave theme upload` can add first"
        } else {
            ""
        };
        return Err(too_large(&format!("{} KiB of changes{files}", MAX_COMMAND_BYTES / 1024)));
    }
    let view = PlanView { changes, warnings, digest: format!("{digest:032x}") };
    Ok(Planned { view, command, address: request.address, denials })
}

/// Who gains and loses what. It leaves half of the remaining time for applying the plan.
fn warn_of_access(
    live: Scope<'_>,
    caller: &Caller,
    current: &View,
    draft: &Draft,
    deadline: Instant,
) -> Result<Vec<String>, Rejection> {
    let started = Instant::now();
    let half = deadline.saturating_duration_since(started) / 2;
    let timer = start_timer();
    let has_time = || timer() && started.elapsed() < half;

    let compare = || draft.preview(live.rows, live.account, live.now, &has_time);
    let preview = run_optional(compare).unwrap_or(Ok(Preview::UNKNOWN))?;
    Ok(access_warnings::describe(&keep_readable(preview, caller, current)?))
}

impl Planned {
    /// Runs the whole command on a copy of the rows, and warns if it is rejected.
    pub(super) fn rehearsed(mut self, app: &App, rows: &View) -> Self {
        let possible = passkeys::must_be_possible(rows, &self.command);
        let outcome =
            possible.and_then(|()| configuration::rehearse(rows, app.now(rows), &self.command, self.address));
        // In a lockout, the denials only follow from it.
        if !matches!(outcome, Err(Rejection::WouldLockOut(_))) {
            self.view.warnings.append(&mut self.denials);
        }
        let reason = match outcome {
            Ok(_) | Err(Rejection::Forbidden(_)) => return self,
            Err(Rejection::ProofTooOld) => "It requires MFA within the last 10 minutes.".to_owned(),
            Err(rejection) => Problem::from(rejection).detail().to_owned(),
        };
        self.view.warnings.push(format!("You cannot apply this plan. {reason}"));
        self
    }
}

fn read_parts<'c>(
    live: Scope<'_>,
    (caller, rows): (&Caller, &View),
    body: &'c ConfigRequest,
    mistakes: &mut Vec<Mistake>,
) -> Result<Vec<Part<'c>>, Problem> {
    let collections = KINDS.iter().map(|kind| kind.section()).filter(|section| !section.is_single);
    let objects = collections.filter_map(|section| body.config.get(section.name)?.as_object());
    if objects.map(Fields::len).sum::<usize>() > MAX_OBJECTS {
        return Err(too_large(&format!("{MAX_OBJECTS} objects")));
    }
    let mut owned = if body.prune { configuration::list_owned(rows, live.account)? } else { Vec::new() };
    owned.retain(|one| one.owner == *live.configuration);
    let mut parts = Vec::new();
    for kind in KINDS {
        let content: Option<&Value> = body.config.get(kind.section().name);
        let access = document::may_read(caller, rows, kind);
        if content.is_some() || owned.iter().any(|one| kind.has(&one.object)) {
            access?;
        } else if owned.is_empty() || access.is_err() {
            // Only a deletion reaches into other sections, where it removes references.
            continue;
        }
        let listed = content.map_or_default(|content| document::read_section(kind, content, mistakes));
        parts.push(Part { kind, stored: live.entries(kind)?, listed });
    }
    Ok(parts)
}

impl Planner<'_> {
    fn write(&mut self, parts: &mut [Part<'_>]) -> Result<(), Problem> {
        let passes: [Pass; 2] =
            [|kind, scope, item| kind.declare(scope, item), |kind, scope, item| kind.write(scope, item)];
        let groups = parts.iter().filter(|part| part.kind.section().name == Groups.section().name);
        let listed_groups = groups.flat_map(|part| part.listed.keys().cloned()).collect();
        for pass in passes {
            parts.iter_mut().try_for_each(|part| self.write_part(part, pass, &listed_groups))?;
        }
        let revocations = std::mem::take(&mut self.revocations);
        revocations.into_iter().try_for_each(|(path, actions)| self.run(&path, actions))
    }

    fn write_part(
        &mut self,
        part: &mut Part<'_>,
        pass: Pass,
        listed_groups: &BTreeSet<String>,
    ) -> Result<(), Problem> {
        for (key, Listed { name, fields }) in &mut part.listed {
            let Some(suspect) = fields.as_mut().filter(|_| self.mistakes.len() <= MAX_MISTAKES) else {
                continue;
            };
            let examined = {
                let rows = self.draft.rows(self.live.rows);
                let scope = Scope { rows: &rows, ..self.live };
                let attempt = |fields: &Fields| {
                    if Instant::now() > self.deadline {
                        return Err(Problem::unavailable(
                            "timeout",
                            "The plan took too long. Nothing was changed.",
                            1,
                        ));
                    }
                    let item = Item { name, fields, stored: part.stored.get(key), listed_groups };
                    let mut steps =
                        if item.is_as_exported() { Steps::default() } else { pass(part.kind, scope, item)? };
                    let actions = std::mem::take(&mut steps.actions);
                    Ok((
                        Draft::of(&rows, (scope.account, &self.caller, self.address), scope.now, actions)?,
                        steps,
                    ))
                };
                suspect.examine(&attempt, &mut self.mistakes)?
            };
            let Some((drafted, steps)) = examined else {
                *fields = None;
                continue;
            };
            let path = &suspect.path;
            self.keep(path, drafted)?;
            self.warnings.extend(steps.warnings.iter().map(|warning| format!("{path}: {warning}")));
            self.revocations.push((path.clone(), steps.revocations));
            self.restrictions.push((path.clone(), steps.restrictions));
        }
        Ok(())
    }

    /// Deletes what the configuration owns and no longer lists, and returns it.
    fn prune(&mut self, parts: &[Part<'_>]) -> Result<Vec<Object>, Problem> {
        let before = parts.iter().map(|part| self.drafted(part)).collect::<Result<Vec<_>, _>>()?;
        let mut pruned = Vec::new();
        for part in parts.iter().rev() {
            for (_, entry) in part.stored.iter().filter(|(key, _)| !part.listed.contains_key(*key)) {
                if let Some(object) = &entry.object
                    && self.live.owns(object)?
                {
                    self.run(
                        &path_of(part.kind.section().name, &entry.name),
                        part.kind.prune(self.live, object)?,
                    )?;
                    pruned.push(object.clone());
                }
            }
        }
        for (part, before) in parts.iter().zip(before).filter(|_| !pruned.is_empty()) {
            let after = self.drafted(part)?;
            for (key, listed) in &part.listed {
                let (Some(suspect), Some(old), Some(new)) = (&listed.fields, before.get(key), after.get(key))
                else {
                    continue;
                };
                for field in patch(&old.fields, &new.fields).keys().filter(|field| suspect.has(field)) {
                    let detail = "refers to an object that is no longer listed, and would be pruned";
                    self.mistakes.push(mistake(&format!("{}.{field}", suspect.path), detail));
                }
            }
        }
        Ok(pruned)
    }

    fn compare(&mut self, parts: &[Part<'_>]) -> Result<Comparison, Problem> {
        let rows = self.draft.rows(self.live.rows);
        let drafted = Scope { rows: &rows, ..self.live };
        let mut comparison = Comparison::new(drafted)?;
        for Part { kind, stored, listed } in parts {
            let sides = Sides { live: self.live, drafted, caller: &self.caller };
            comparison.add_section(*kind, sides, stored, &|key| listed.contains_key(key))?;
        }
        Ok(comparison)
    }

    fn drafted(&mut self, part: &Part<'_>) -> Result<Entries, Problem> {
        Scope { rows: &self.draft.rows(self.live.rows), ..self.live }.entries(part.kind)
    }

    fn run(&mut self, path: &str, actions: Vec<Action>) -> Result<(), Problem> {
        let Scope { rows, account, now, .. } = self.live;
        let drafted = Draft::of(&self.draft.rows(rows), (account, &self.caller, self.address), now, actions)?;
        self.keep(path, drafted)
    }

    fn keep(&mut self, path: &str, (draft, denial): (Draft, Option<Rejection>)) -> Result<(), Problem> {
        self.draft.append(draft);
        if self.draft.actions.len() > MAX_ACTIONS {
            return Err(too_large(&format!("{MAX_ACTIONS} actions")));
        }
        if let Some(denial) = denial {
            self.denials
                .entry(Problem::from(denial).detail().to_owned())
                .or_default()
                .insert(path.to_owned());
        }
        Ok(())
    }
}

fn denial_warning(reason: &str, paths: &BTreeSet<String>) -> String {
    const NAMED: usize = 3;
    let named: Vec<_> = paths.iter().take(NAMED).map(String::as_str).collect();
    let more = if paths.len() > NAMED { format!(" and {} more", paths.len() - NAMED) } else { String::new() };
    format!("You may not apply {}{more}. {reason}", named.join(", "))
}

fn invalid(mut mistakes: Vec<Mistake>) -> Problem {
    let count = match mistakes.len() {
        1 => "1 error".to_owned(),
        count @ ..=MAX_MISTAKES => format!("{count} errors"),
        _ => format!("more than {MAX_MISTAKES} errors"),
    };
    mistakes.truncate(MAX_MISTAKES);
    mistakes.sort();
    let detail = format!("The configuration has {count}. Nothing was changed.");
    Problem::new(StatusCode::UNPROCESSABLE_ENTITY, "invalid_config", detail).with("errors", json!(mistakes))
}

fn too_large(limit: &str) -> Problem {
    let detail = format!("A plan has at most {limit}. Apply the configuration in parts.");
    Problem::new(StatusCode::PAYLOAD_TOO_LARGE, "plan_too_large", detail)
}
