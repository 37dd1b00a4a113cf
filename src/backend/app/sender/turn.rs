//! Keeps the place of a run with its task, so that a long wait in the middle of a step can free it.

use std::cell::RefCell;

use super::queue::Place;

tokio::task_local! {
    static PLACE: RefCell<Option<Place>>;
}

pub(super) async fn with_place(place: Place, run: impl Future<Output = ()>) {
    PLACE.scope(RefCell::new(Some(place)), run).await;
}

pub(super) fn is_place_wanted(is_turn_over: bool) -> bool {
    PLACE.with(|place| place.borrow().as_ref().is_none_or(|place| place.is_wanted(is_turn_over)))
}

/// Leaves the run's place, if it has one, to others during `wait`. Then queues for a new one.
pub(in crate::app) async fn without_place<T>(wait: impl Future<Output = T>) -> T {
    let left = PLACE.try_with(RefCell::take).ok().flatten().map(Place::leave);
    let output = wait.await;

    if let Some((queue, account)) = left {
        let new = queue.wait(account).await;
        PLACE.with(|place| *place.borrow_mut() = Some(new));
    }
    output
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::app::sender::Queue;
    use crate::domain::AccountId;

    #[tokio::test]
    async fn a_run_has_no_place_while_it_waits() {
        let queue = Queue::default();
        let run = async {
            assert!(!without_place(async { queue.is_busy() }).await);
            assert!(queue.is_busy());
        };

        with_place(queue.wait(AccountId::DEFAULT).await, run).await;
        assert!(!queue.is_busy());
    }
}
