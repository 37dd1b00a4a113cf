//! Runs a search in steps, each of which fills a buffer for the connection.
//!
//! Nearly all searches find a few entries by an index, and end in a first step on the connection's own task. Further steps take
//! turns on the threads for scans. So a listing of a million users neither stalls other requests nor lies in memory as a whole.

#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::Duration;

use conclave_ldap::{Control, Filter, LdapResult, Page, ResultCode, Scope, Search};
use rustix::time::{ClockId, clock_gettime};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::Error;
use super::candidates::Candidates;
use super::entry::{Entry, Selection};
use super::filter::{self, Check};
use super::index::Index;
use super::indexes::Indexes;
use super::members::{self, Members};
use super::plan::{self, Planner};
use super::schema::Attribute;
use super::tree::{Key, Tree};
use crate::app::{App, Failure};
use crate::auth::sealed_value::{self, Purpose};
use crate::domain::Rejection;

/// A search between its steps.
pub(super) struct Running {
    pub(super) id: u32,
    tree: Tree,
    base: Key,
    scope: Scope,
    filter: Filter<Check>,
    selection: Selection,
    candidates: Candidates,
    /// Until the second step has replaced the quick plan by a thorough one.
    planning: Option<Planning>,
    /// Whether the filter, and whether the response, reads the members of groups.
    tests_members: bool,
    sends_members: bool,
    /// The members of the next entry, if a step has ended in the middle of them. The first step reads too few for that.
    members: Option<Members>,
    position: Position,
    /// The values of [`Position::sent`] at which the search and the page end.
    size_limit: u32,
    page_end: Option<u32>,
    /// Only the work counts, not the waiting for the client.
    time_left: Duration,
    has_time_limit: bool,
}

/// What the node has of indexes.
#[derive(Default)]
struct Planning {
    published: Option<Arc<Indexes>>,
    /// For the rows of the tree, if the filter needs it and it was quick to get.
    index: Option<Arc<Index>>,
}

/// What follows the visit of a candidate.
enum Visited {
    Next,
    /// The step's time is over before the entry is complete.
    Again,
    End(End),
}

/// The content of a page's cookie. It is sealed, because the last entry that was looked at need not be in the tree.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
struct Position {
    after: Option<Key>,
    sent: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum End {
    Complete,
    PageFull,
    SizeLimit,
    TimeLimit,
}

/// The most entries of a page, and of a search without pages.
const MAX_ENTRIES: u32 = 10_000;
const MAX_TIME: Duration = Duration::from_secs(5);
/// The parts of a filter that read all members of a group. The time is checked only between entries.
const MAX_LISTINGS: usize = 8;
/// The candidates that are read at once. The first step reads no more.
const BATCH: usize = 128;
/// A step ends after this much output or time.
const STEP_BYTES: usize = 128 * 1024;
const STEP_TIME: Duration = Duration::from_millis(50);
/// If the published index lacks more changes, a search scans.
const MAX_CHANGES: usize = 50_000;

impl Running {
    /// Prepares a search, or the next page of one.
    pub(super) async fn begin(
        app: &App,
        id: u32,
        start: (Tree, Key),
        search: &Search,
        page: Option<&Page>,
    ) -> Result<Self, Error> {
        let mut running = Self::new(id, start, search, page.is_some())?;
        if let Some(page) = page {
            let position = open_cookie(app, &running.tree, &page.cookie)?;
            running.open_page(position, page.size);
        }

        let mut planning = Planning { published: app.ldap.indexes.load_full(), index: None };
        if let Some(published) = planning.published.clone().filter(|_| plan::needs_index(&running.filter)) {
            planning.index =
                published.catch_up_quickly(running.tree.rows.clone(), running.tree.account).await;
        }
        running.plan_quickly(planning)?;
        Ok(running)
    }

    /// Appends entries to `out`, with little work. `None` if further steps must follow.
    pub(super) fn first_step(&mut self, out: &mut Vec<u8>) -> Result<Option<End>, Rejection> {
        self.step_quickly(out, Instant::now() + STEP_TIME / 50)
    }

    /// Runs a further step, and returns its entries.
    pub(super) async fn next_step(mut self, app: &App) -> Result<(Self, Vec<u8>, Option<End>), Failure> {
        let account = self.tree.account;
        let step = move || -> Result<_, Failure> {
            let mut out = Vec::new();
            let begun = read_cpu_time();
            let end = self.step(&mut out, Instant::now() + STEP_TIME)?;

            self.time_left = self.time_left.saturating_sub(read_cpu_time().saturating_sub(begun));
            let is_late = self.time_left.is_zero() && self.members.is_none();
            Ok((self, out, end.or(is_late.then_some(End::TimeLimit))))
        };
        app.ldap.scans.run(account, step).await?
    }

    /// The final response. A page that has used up its time ends early, and the next one continues.
    pub(super) fn result(&self, app: &App, end: End) -> Result<(LdapResult, Option<Control>), Failure> {
        let is_paged = self.page_end.is_some();
        let continues = end == End::PageFull || (end == End::TimeLimit && is_paged && !self.has_time_limit);
        let mut cookie = Vec::new();
        if continues {
            cookie =
                sealed_value::seal(app.sealing_key()?, Purpose::LdapPage, &self.tree.base, &self.position)?
                    .into();
        }
        let result = match end {
            End::SizeLimit if self.size_limit == MAX_ENTRIES && !is_paged => LdapResult::new(
                ResultCode::SIZE_LIMIT_EXCEEDED,
                format!("More than {MAX_ENTRIES} entries match. Use paged results."),
            ),
            End::SizeLimit => LdapResult::new(ResultCode::SIZE_LIMIT_EXCEEDED, ""),
            End::TimeLimit if !continues => LdapResult::new(
                ResultCode::TIME_LIMIT_EXCEEDED,
                "The search took too long. Use paged results, or search by uid, mail, member or memberOf.",
            ),
            End::Complete | End::PageFull | End::TimeLimit => LdapResult::SUCCESS,
        };
        Ok((result, is_paged.then(|| Page { size: 0, cookie }.to_control())))
    }

    fn new(id: u32, (tree, base): (Tree, Key), search: &Search, is_paged: bool) -> Result<Self, Error> {
        let filter = filter::resolve(&search.filter, Some(&tree))?;
        let mut listings = 0;
        filter.map(&mut |check| {
            listings +=
                usize::from(check.attribute().is_some_and(|attribute| tree.is_member_list(attribute)));
        });
        if listings > MAX_LISTINGS {
            let rule = format!(
                "A filter may test member and memberUid at most {MAX_LISTINGS} times other than for equality."
            );
            return Err(Error::new(ResultCode::ADMIN_LIMIT_EXCEEDED, rule));
        }

        let selection = selection(search);
        let most = if is_paged { u32::MAX } else { MAX_ENTRIES };
        let asked_time = Duration::from_secs(search.time_limit_seconds.into());
        let has_time_limit = !asked_time.is_zero() && asked_time < MAX_TIME;
        Ok(Self {
            scope: search.scope,
            candidates: Candidates::default(),
            planning: None,
            tests_members: listings > 0,
            sends_members: selection.attributes.iter().any(|attribute| tree.is_member_list(*attribute)),
            members: None,
            position: Position::default(),
            size_limit: if search.size_limit == 0 { most } else { search.size_limit.min(most) },
            page_end: None,
            time_left: if has_time_limit { asked_time } else { MAX_TIME },
            has_time_limit,
            id,
            tree,
            base,
            filter,
            selection,
        })
    }

    fn open_page(&mut self, position: Position, size: u32) {
        self.position = position;
        self.page_end = Some(position.sent.saturating_add(size.min(MAX_ENTRIES)));
    }

    fn plan_quickly(&mut self, planning: Planning) -> Result<(), Rejection> {
        let planner = Planner::quick(&self.tree, planning.index.as_deref());
        self.candidates = planner.plan(self.base, self.scope, &self.filter)?;
        self.planning = Some(planning);
        Ok(())
    }

    /// All plans have the same order, so the position stays valid.
    fn plan_thoroughly(&mut self, Planning { published, index }: Planning) -> Result<(), Rejection> {
        let Tree { rows, account, .. } = &self.tree;
        let users = published.as_ref().map_or(0, |published| published.count_users(*account));
        let published = published.filter(|_| plan::needs_index(&self.filter));
        let index = index.or_else(|| published?.catch_up(rows, *account, MAX_CHANGES));

        let planner = Planner::thorough(&self.tree, index.as_deref(), users);
        self.candidates = planner.plan(self.base, self.scope, &self.filter)?;
        Ok(())
    }

    fn step_quickly(&mut self, out: &mut Vec<u8>, until: Instant) -> Result<Option<End>, Rejection> {
        let keys = self.candidates.after(&self.tree, self.position.after, BATCH)?;
        let is_last = keys.len() < BATCH;

        for key in keys {
            if self.is_long(key)? || Instant::now() > until {
                return Ok(None);
            }
            match self.visit(key, out, until)? {
                Visited::Next => {}
                Visited::Again => return Ok(None),
                Visited::End(end) => return Ok(Some(end)),
            }
        }
        Ok(is_last.then_some(End::Complete))
    }

    fn step(&mut self, out: &mut Vec<u8>, until: Instant) -> Result<Option<End>, Rejection> {
        if let Some(planning) = self.planning.take() {
            self.plan_thoroughly(planning)?;
        }

        loop {
            let keys = self.candidates.after(&self.tree, self.position.after, BATCH)?;
            if keys.is_empty() {
                return Ok(Some(End::Complete));
            }
            for key in keys {
                match self.visit(key, out, until)? {
                    Visited::Next if out.len() < STEP_BYTES && Instant::now() < until => {}
                    Visited::Next | Visited::Again => return Ok(None),
                    Visited::End(end) => return Ok(Some(end)),
                }
            }
        }
    }

    /// Appends the entry if it matches. A limit ends the search only when one more entry matches.
    fn visit(&mut self, key: Key, out: &mut Vec<u8>, until: Instant) -> Result<Visited, Rejection> {
        if let Some(entry) = Entry::of(&self.tree, key)?
            && (self.members.is_some() || filter::matches(&self.filter, &entry)?)
        {
            if self.position.sent >= self.size_limit {
                return Ok(Visited::End(End::SizeLimit));
            }
            if Some(self.position.sent) == self.page_end {
                return Ok(Visited::End(End::PageFull));
            }

            if let Key::Group(group) = key
                && self.sends_members
            {
                let members = self.members.get_or_insert(Members::of(group));
                while members.read_batch(&self.tree)?
                    && (members.logins.is_empty() || !self.selection.types_only)
                {
                    if Instant::now() >= until {
                        return Ok(Visited::Again);
                    }
                }
            }

            let logins = self.members.take().map_or_default(|members| members.logins);
            entry.write(out, self.id, &self.selection, &logins)?;
            self.position.sent += 1;
        }
        self.position.after = Some(key);
        Ok(Visited::Next)
    }

    fn is_long(&self, key: Key) -> Result<bool, Rejection> {
        let Key::Group(group) = key else { return Ok(false) };
        let reads_members = self.tests_members || self.sends_members;
        Ok(reads_members
            && self.tree.members_of(group, None, members::FIRST_BATCH)?.len() == members::FIRST_BATCH)
    }
}

pub(super) fn selection(search: &Search) -> Selection {
    Selection { attributes: Attribute::selected(&search.attributes), types_only: search.types_only }
}

fn open_cookie(app: &App, tree: &Tree, cookie: &[u8]) -> Result<Position, Error> {
    if cookie.is_empty() {
        return Ok(Position::default());
    }
    let cookie = str::from_utf8(cookie).unwrap_or_default();
    let opened = sealed_value::open(app.sealing_key()?, Purpose::LdapPage, &tree.base, cookie);
    opened.map_err(|_| Error::new(ResultCode::UNWILLING_TO_PERFORM, "The cookie of the page is invalid."))
}

/// The time that this thread has worked. Scans have a low priority, so on a busy node they mostly wait.
fn read_cpu_time() -> Duration {
    Duration::try_from(clock_gettime(ClockId::ThreadCPUTime)).unwrap_or_default()
}
