//! Connects a thread to the budget that it works for. A section is one poll of a request, or one scan.

use std::cell::RefCell;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;

use conclave_cluster::state::{ReadMeter, set_read_meter};
use conclave_heap::thread_balance;

use super::lane::LaneTicket;
use super::{BudgetExceeded, ReadBudget};
use crate::domain::AccountId;
use crate::domain::rows::account_of;

struct Section {
    budget: Arc<ReadBudget>,
    /// The thread's balance when the budget was last charged.
    charged_balance: isize,
    /// `None` on the thread of a scan.
    ticket: Option<LaneTicket>,
}

/// The section that continues when this is dropped.
struct OuterSection(Option<Section>);

thread_local! {
    static SECTION: RefCell<Option<Section>> = const { RefCell::new(None) };
}

pub(in crate::app) fn current_budget() -> Option<Arc<ReadBudget>> {
    SECTION.with_borrow(|section| Some(Arc::clone(&section.as_ref()?.budget)))
}

/// Runs work that no request pays for or stops, such as the update of an index that later requests use too.
pub fn run_unmetered<T>(work: impl FnOnce() -> T) -> T {
    let _outer = OuterSection(switch_section(None));
    work()
}

/// Unwinds to the start of the section. Unlike a panic, this logs nothing.
pub(in crate::app) fn stop_request(exceeded: BudgetExceeded) -> ! {
    resume_unwind(Box::new(exceeded))
}

pub(super) fn run_on_worker<T>(
    budget: &Arc<ReadBudget>,
    poll: impl FnOnce() -> T,
) -> Result<T, BudgetExceeded> {
    let mut ticket = LaneTicket::default();
    // Rendering the large result of a scan takes long, and reads no row.
    let has_large_result = std::mem::take(&mut budget.lock().has_large_result);
    if has_large_result {
        ticket.wait_for_turn(budget)?;
    }
    run_section(budget, Some(ticket), poll)
}

pub(super) fn run_on_own_thread<T>(
    budget: &Arc<ReadBudget>,
    scan: impl FnOnce() -> T,
) -> Result<T, BudgetExceeded> {
    run_section(budget, None, scan)
}

fn run_section<T>(
    budget: &Arc<ReadBudget>,
    ticket: Option<LaneTicket>,
    work: impl FnOnce() -> T,
) -> Result<T, BudgetExceeded> {
    let section = Section { budget: Arc::clone(budget), charged_balance: 0, ticket };
    let _outer = OuterSection(switch_section(Some(section)));

    catch_unwind(AssertUnwindSafe(work)).map_err(|payload| match payload.downcast::<BudgetExceeded>() {
        Ok(exceeded) => *exceeded,
        Err(panic) => resume_unwind(panic),
    })
}

/// Returns the section that this thread has worked for until now.
fn switch_section(mut next: Option<Section>) -> Option<Section> {
    if let Some(next) = &mut next {
        next.charged_balance = thread_balance();
    }
    set_read_meter(next.is_some().then_some(report_rows as ReadMeter));

    let mut previous = SECTION.replace(next)?;
    previous.charge_memory();
    Some(previous)
}

/// Acts only at the rows of accounts. The cluster reads its own ones under locks, where a thread must not wait or unwind.
fn report_rows(key: &[u8], rows: usize) -> bool {
    let Some(account) = account_of(key).and_then(|id| AccountId::parse(str::from_utf8(id).ok()?).ok()) else {
        return false;
    };

    count_as_rows(account, rows);
    true
}

/// For a loop that builds much without reading a row. Like a read, this may wait or unwind.
pub(in crate::app) fn count_as_rows(account: AccountId, rows: usize) {
    // Unwinding from a destructor that runs because of another unwinding would abort the process.
    if std::thread::panicking() {
        return;
    }

    let charged =
        SECTION.with_borrow_mut(|section| section.as_mut().map(|section| section.charge(account, rows)));
    if let Some(Err(exceeded)) = charged {
        stop_request(exceeded);
    }
}

impl Section {
    fn charge(&mut self, account: AccountId, rows: usize) -> Result<(), BudgetExceeded> {
        self.charge_memory();
        self.budget.charge_rows(account, rows)?;
        self.ticket.as_mut().map_or(Ok(()), |ticket| ticket.count_rows(&self.budget, rows))
    }

    fn charge_memory(&mut self) {
        let balance = thread_balance();
        self.budget.add_bytes(balance.wrapping_sub(self.charged_balance));
        self.charged_balance = balance;
    }
}

impl Drop for OuterSection {
    fn drop(&mut self) {
        switch_section(self.0.take());
    }
}
