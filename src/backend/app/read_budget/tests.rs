use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use conclave_cluster::state::State;
use conclave_heap::CountingAllocator;
use futures_util::FutureExt;
use tokio::sync::oneshot;

use super::*;
use crate::app::scans::{Scans, run_unqueued};
use crate::domain::Read;
use crate::domain::rows::prefix_of;

#[global_allocator]
static ALLOCATOR: CountingAllocator = CountingAllocator;

const ROWS: usize = 1_000;
const BYTES: usize = 16 * MIB;
const HOUR: Duration = Duration::from_hours(1);

fn create_node(max_rows: usize) -> Arc<ReadBudgets> {
    Arc::new(ReadBudgets { max_rows, ..ReadBudgets::new(BYTES) })
}

async fn run<T>(
    node: &Arc<ReadBudgets>,
    class: BudgetClass,
    request: impl Future<Output = T> + Send,
) -> Result<T, BudgetExceeded> {
    node.open(class, Instant::now() + HOUR).run(pin!(request)).await
}

fn read_rows_of(account: AccountId, count: usize) {
    let view = State::default().view();
    let key = prefix_of(account);
    assert!((0..count).all(|_| Read::get(&view, &key).is_none()));
}

fn read_rows(count: usize) {
    read_rows_of(AccountId::DEFAULT, count);
}

fn read_with_memory(account: AccountId, mib: usize) -> Vec<u8> {
    let kept = std::hint::black_box(vec![0; mib * MIB]);
    read_rows_of(account, 64);
    kept
}

#[tokio::test]
async fn a_request_and_its_scans_share_their_rows() {
    let node = create_node(ROWS);
    let read_twice = |count| async move {
        read_rows(count);
        run_unqueued(move || read_rows(count)).await.is_ok()
    };

    assert_eq!(run(&node, BudgetClass::Read, read_twice(400)).await, Ok(true));
    assert_eq!(run(&node, BudgetClass::Read, read_twice(700)).await, Err(BudgetExceeded::Rows(ROWS)));
    assert_eq!(run(&node, BudgetClass::Unlimited, read_twice(7_000)).await, Ok(true));
    assert_eq!(run(&node, BudgetClass::LargeRead, read_twice(7_000)).await, Ok(true));
    assert!(read_twice(7_000).await, "the thread keeps no budget");
}

#[tokio::test]
async fn only_the_memory_that_a_request_keeps_counts() {
    let node = create_node(ROWS);
    let parts = || (0..10).map(|_| read_with_memory(AccountId::DEFAULT, 4));

    assert_eq!(run(&node, BudgetClass::Read, async { parts().for_each(drop) }).await, Ok(()));
    let kept = run(&node, BudgetClass::Read, async { drop(parts().collect::<Vec<_>>()) }).await;
    assert_eq!(kept, Err(BudgetExceeded::Memory(BYTES)));
}

#[tokio::test]
async fn an_unsent_response_keeps_out_only_large_reads_of_its_account() {
    let node = create_node(ROWS);
    let own = AccountId::DEFAULT;
    let other = AccountId::parse("100000000001").unwrap();
    let read = |class, account, mib| run(&node, class, async move { drop(read_with_memory(account, mib)) });

    let first = node.open(BudgetClass::Read, Instant::now() + HOUR);
    let body = first.run(pin!(async { read_with_memory(own, 15) })).await.unwrap();
    let unsent = first.count_response(body.into()).unwrap();
    drop(first);

    assert_eq!(read(BudgetClass::Read, own, 8).await, Err(BudgetExceeded::SharedMemory));
    assert_eq!(read(BudgetClass::Read, own, 3).await, Ok(()));
    assert_eq!(read(BudgetClass::Write, own, 8).await, Ok(()));
    assert_eq!(read(BudgetClass::Read, other, 15).await, Ok(()));

    drop(unsent);
    assert_eq!(read(BudgetClass::Read, own, 15).await, Ok(()));
}

#[tokio::test]
async fn an_unsent_export_leaves_room_for_writes_and_other_accounts() {
    let node = create_node(ROWS);
    let own = AccountId::DEFAULT;
    let other = AccountId::parse("100000000001").unwrap();
    let read = |class, account, mib| run(&node, class, async move { drop(read_with_memory(account, mib)) });
    assert_eq!(read(BudgetClass::LargeRead, own, 33).await, Err(BudgetExceeded::LargeMemory(2 * BYTES)));

    let first = node.open(BudgetClass::LargeRead, Instant::now() + HOUR);
    let body = first.run(pin!(async { read_with_memory(own, 30) })).await.unwrap();
    let unsent = first.count_response(body.into()).unwrap();

    assert_eq!(read(BudgetClass::Read, own, 1).await, Ok(()));
    assert_eq!(read(BudgetClass::LargeRead, own, 3).await, Err(BudgetExceeded::SharedMemory));
    for class in [BudgetClass::Write, BudgetClass::LargeWrite] {
        assert_eq!(read(class, own, 5).await, Ok(()));
        assert_eq!(read(class, own, 15).await, Err(BudgetExceeded::SharedMemory));
    }
    assert_eq!(read(BudgetClass::LargeRead, other, 15).await, Ok(()));
    assert_eq!(read(BudgetClass::LargeRead, other, 30).await, Err(BudgetExceeded::SharedMemory));

    let upload = run(&node, BudgetClass::LargeRead, async { charge_upload(own, 3 * MIB) }).await;
    assert_eq!(upload, Err(BudgetExceeded::SharedMemory));

    drop(unsent);
    assert_eq!(read(BudgetClass::LargeRead, other, 30).await, Ok(()));
}

#[tokio::test]
async fn reads_do_not_hold_back_the_scans_of_writes_and_jobs() {
    let node = create_node(ROWS);
    let scans = Scans::new(1, 1);
    let (_finish, finished) = std::sync::mpsc::channel::<()>();
    let endless = scans.run(AccountId::DEFAULT, move || finished.recv().is_ok());
    assert!(run(&node, BudgetClass::Read, endless).now_or_never().is_none());

    let scan = || scans.run(AccountId::DEFAULT, || 1);
    assert_eq!(run(&node, BudgetClass::Write, scan()).await.unwrap().unwrap(), 1);
    assert_eq!(scan().await.unwrap(), 1);
}

#[tokio::test]
async fn a_destructor_may_read_while_its_request_is_stopped() {
    struct ReadsOnDrop;
    impl Drop for ReadsOnDrop {
        fn drop(&mut self) {
            read_rows(ROWS);
        }
    }

    let request = async {
        let _reads = ReadsOnDrop;
        count_as_rows(AccountId::DEFAULT, ROWS + 1);
    };
    assert_eq!(run(&create_node(ROWS), BudgetClass::Read, request).await, Err(BudgetExceeded::Rows(ROWS)));
}

#[tokio::test]
async fn the_deadline_stops_even_an_unlimited_read() {
    let late = create_node(ROWS).open(BudgetClass::Unlimited, Instant::now());
    assert_eq!(late.run(pin!(async { read_rows(usize::MAX) })).await, Err(BudgetExceeded::Time));
}

#[tokio::test]
async fn a_scan_stops_when_its_request_is_dropped() {
    let node = create_node(usize::MAX);
    let (started, has_started) = oneshot::channel();
    let (running, has_stopped) = oneshot::channel::<()>();
    let scan = run_unqueued(move || {
        let _running = running;
        started.send(()).unwrap();
        read_rows(usize::MAX);
    });

    tokio::select! {
        ended = run(&node, BudgetClass::Read, scan) => panic!("{ended:?}"),
        _ = has_started => {}
    }
    assert!(has_stopped.await.is_err());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_long_handler_lets_the_only_worker_run_other_tasks() {
    static OTHER_TASK_RAN: AtomicBool = AtomicBool::new(false);
    let handler = async {
        tokio::spawn(async { OTHER_TASK_RAN.store(true, Ordering::Relaxed) });
        while !OTHER_TASK_RAN.load(Ordering::Relaxed) {
            read_rows(ROWS);
        }
    };

    let request = tokio::spawn(async { run(&create_node(MAX_ROWS), BudgetClass::Read, handler).await });
    assert_eq!(request.await.unwrap(), Ok(()));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_stream_outlasts_its_request_and_lets_the_only_worker_run_other_tasks() {
    static OTHER_TASK_RAN: AtomicBool = AtomicBool::new(false);
    let (end_request, request_ended) = oneshot::channel();
    let (end_stream, stream_ended) = oneshot::channel();
    let stream = async {
        request_ended.await.unwrap();
        tokio::spawn(async { OTHER_TASK_RAN.store(true, Ordering::Relaxed) });
        while !OTHER_TASK_RAN.load(Ordering::Relaxed) {
            read_rows(2 * ROWS);
        }
        end_stream.send(()).unwrap();
    };

    run(&create_node(ROWS), BudgetClass::Read, async { spawn_stream(stream) }).await.unwrap();
    end_request.send(()).unwrap();
    assert_eq!(stream_ended.await, Ok(()));
}

#[tokio::test]
async fn a_page_goes_on_without_a_costly_count_or_a_late_preview() {
    let page = async {
        assert_eq!(run_if_cheap(|| read_rows(2 * lane::ROWS_PER_TURN)), None);
        assert_eq!(run_optional_for(Duration::ZERO, || read_rows(ROWS)), None);
        assert_eq!(run_if_cheap(|| read_rows(ROWS)), Some(()));
        read_rows(2 * lane::ROWS_PER_TURN);
    };
    assert_eq!(run(&create_node(MAX_ROWS), BudgetClass::Read, page).await, Ok(()));
}

#[tokio::test]
async fn a_write_goes_on_after_a_preview_an_index_and_each_command() {
    let write = async {
        assert_eq!(run_optional(|| read_rows(usize::MAX)), None);
        let _index = run_unmetered(|| (read_rows(10 * ROWS), read_with_memory(AccountId::DEFAULT, 32)));
        for _ in 0..3 {
            assert!(has_room());
            read_rows(900);
            assert!(!has_room());
            record_command();
        }
    };
    assert_eq!(run(&create_node(ROWS), BudgetClass::Write, write).await, Ok(()));
}

#[tokio::test]
#[should_panic(expected = "a bug")]
async fn a_panic_stays_a_panic() {
    run(&create_node(ROWS), BudgetClass::Read, async { panic!("a bug") }).await.unwrap_or(());
}
