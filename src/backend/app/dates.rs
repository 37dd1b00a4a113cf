//! Converts between the time of the log and dates, which clients compare with their clocks. Expiry is judged by the time of the
//! log, which may be ahead of the clocks.

use conclave_cluster::state::View;

use super::App;
use crate::domain::Timestamp;

/// How far the time of the log is ahead of the clocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Ahead {
    seconds: i64,
}

/// Smaller differences are clock drift and delay.
const DRIFT_SECONDS: u64 = 5;

impl App {
    /// How far the time of the log is ahead now.
    pub(super) fn ahead(&self, view: &View) -> Ahead {
        Ahead::between(self.now(view), Timestamp(self.cluster.wall_time().0))
    }

    /// The date to show for a stored deadline.
    pub fn date_of(&self, view: &View, time: Timestamp) -> Timestamp {
        self.ahead(view).in_minutes().date(time)
    }

    /// The deadline to store for a date in a request.
    pub fn time_of(&self, view: &View, date: Timestamp) -> Timestamp {
        self.ahead(view).in_minutes().time(date)
    }
}

impl Ahead {
    pub(super) const NONE: Self = Self { seconds: 0 };

    fn between(now: Timestamp, date_now: Timestamp) -> Self {
        let seconds = now.seconds().cast_signed() - date_now.seconds().cast_signed();
        if seconds.unsigned_abs() <= DRIFT_SECONDS { Self::NONE } else { Self { seconds } }
    }

    /// The same difference in whole minutes, for dates that must be equal in every response.
    pub(super) fn in_minutes(self) -> Self {
        Self { seconds: (self.seconds + 30).div_euclid(60) * 60 }
    }

    /// Converts a time of the log to a date.
    pub(super) fn date(self, time: Timestamp) -> Timestamp {
        later(time, -self.seconds)
    }

    /// Converts a date to a time of the log.
    pub(super) fn time(self, date: Timestamp) -> Timestamp {
        later(date, self.seconds)
    }
}

fn later(time: Timestamp, seconds: i64) -> Timestamp {
    Timestamp(time.0.saturating_add_signed(seconds.saturating_mul(1_000)))
}

#[cfg(test)]
mod tests {
    use super::*;

    const MONTH: u64 = 30 * 86_400_000;

    #[test]
    fn the_date_at_a_time_of_the_log_is_the_same_whenever_it_is_asked() {
        const END: u64 = 100 * MONTH;
        // The time of the log is correct, a month ahead, and a month behind.
        for (now, date_now, date) in
            [(MONTH, MONTH, END), (2 * MONTH, MONTH, END - MONTH), (MONTH, 2 * MONTH, END + MONTH)]
        {
            // The time of the log and the clock are not read at the same moment.
            for (later_ms, between_ms) in [(0, 0), (3_600_000, 3)] {
                let date_now = Timestamp(date_now + later_ms - between_ms);
                let ahead = Ahead::between(Timestamp(now + later_ms), date_now).in_minutes();
                assert_eq!(ahead.date(Timestamp(END)), Timestamp(date));
            }
        }
    }

    #[test]
    fn what_is_dated_now_is_not_of_the_future_for_clocks_that_are_right() {
        for (now, date_now) in [(2 * MONTH + 900, MONTH + 1), (2 * MONTH + 1, MONTH + 900), (999, MONTH)] {
            let (now, date_now) = (Timestamp(now), Timestamp(date_now));
            let ahead = Ahead::between(now, date_now);
            assert_eq!(ahead.date(now).seconds(), date_now.seconds());
            assert_eq!(ahead.time(ahead.date(now)), now);
        }
        assert_eq!(Ahead::between(Timestamp(MONTH + 5_999), Timestamp(MONTH)), Ahead::NONE);
    }
}
