//! The fields `retention` and `pending_retention` of the settings.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::app::App;
use crate::domain::audit::retention;
use crate::domain::settings::Retention;
use crate::domain::{AccountId, Lifetime, Rejection};
use crate::fields::Rfc3339;

/// The retention of the audit log.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct RetentionRule {
    /// Seconds for which changes and sign-ins are retained: at least 86400, by default 400 days.
    #[schema(minimum = 86_400)]
    acts_for_s: u64,
    /// How many permission checks are retained: at most 1,000,000, by default 10,000.
    #[schema(maximum = 1_000_000)]
    checks: u64,
}

/// A shorter retention that deletes nothing yet. To cancel it, set `retention` to the value of `in_force`.
#[derive(Serialize, ToSchema)]
pub(super) struct PendingRetention {
    /// The retention that applies meanwhile.
    in_force: RetentionRule,
    /// When it was announced to the administrators (RFC 3339).
    announced_at: Rfc3339,
    /// Whether a holder of `*` has set or confirmed it.
    confirmed: bool,
    /// From when it applies, if it is confirmed (RFC 3339).
    due_at: Rfc3339,
}

impl PendingRetention {
    pub(super) fn read(app: &App, rows: &View, account: AccountId) -> Result<Option<Self>, Rejection> {
        Ok(retention::find_pending(rows, account, app.now(rows))?.map(|change| Self {
            in_force: change.in_force.into(),
            announced_at: change.announced_at.into(),
            confirmed: change.is_confirmed,
            due_at: change.due_at().into(),
        }))
    }
}

impl From<Retention> for RetentionRule {
    fn from(retention: Retention) -> Self {
        Self { acts_for_s: retention.acts.seconds(), checks: retention.checks }
    }
}

impl From<RetentionRule> for Retention {
    fn from(rule: RetentionRule) -> Self {
        Self { acts: Lifetime::from_secs(rule.acts_for_s), checks: rule.checks }
    }
}
