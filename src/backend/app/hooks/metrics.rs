//! The metrics of hooks. No label has the name of an account or of a hook.

use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::Histogram;
use prometheus_client::registry::Registry;

use crate::domain::hook::Point;
use crate::domain::hook::activity::{Call, Outcome};

/// Clones share the values.
#[derive(Clone, Debug)]
pub(in crate::app) struct HookMetrics {
    calls: Family<ByOutcome, Counter>,
    durations: Family<ByPoint, Histogram>,
    pub(super) failing: Gauge,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ByOutcome {
    point: &'static str,
    outcome: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ByPoint {
    point: &'static str,
}

const BOUNDS_S: [f64; 9] = [0.001, 0.005, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.0];

impl Default for HookMetrics {
    /// A rate over a series that appears with its first count misses that count.
    fn default() -> Self {
        let calls: Family<ByOutcome, Counter> = Family::default();
        let durations: Family<ByPoint, Histogram> = Family::new_with_constructor(|| Histogram::new(BOUNDS_S));
        for point in Point::ALL.map(Point::name) {
            drop(durations.get_or_create(&ByPoint { point }));
            for outcome in Outcome::ALL.map(Outcome::name) {
                drop(calls.get_or_create(&ByOutcome { point, outcome }));
            }
        }
        Self { calls, durations, failing: Gauge::default() }
    }
}

impl HookMetrics {
    pub(in crate::app) fn register(&self, registry: &mut Registry) {
        registry.register("conclave_hook_calls", "Calls of hooks", self.calls.clone());
        registry.register(
            "conclave_hook_duration_seconds",
            "Response times of hooks",
            self.durations.clone(),
        );
        registry.register(
            "conclave_hooks_failing",
            "Enforced hooks whose last five calls from this node have failed",
            self.failing.clone(),
        );
    }

    pub(super) fn count(&self, point: Point, call: &Call) {
        let point = point.name();
        self.calls.get_or_create(&ByOutcome { point, outcome: call.outcome.name() }).inc();
        if let Some(duration_us) = call.duration_us {
            self.durations.get_or_create(&ByPoint { point }).observe(f64::from(duration_us) / 1e6);
        }
    }
}
