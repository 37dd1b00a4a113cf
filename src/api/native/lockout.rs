//! Lockouts after too many wrong passwords or codes: shows them and ends them.

use serde::Serialize;
use utoipa::ToSchema;

use super::factors::named;
use super::{Api, Operation, route};
use crate::app::permit::ReadUsers;
use crate::call::bad_id;
use crate::domain::factor::{self, FailedAttempts};
use crate::domain::lockout::{self, Attempts, Count};
use crate::domain::{Action, Principal, Timestamp};
use crate::fields::Rfc3339;
use crate::handler::{NoContent, Shown};
use crate::http::problem::Problem;
use crate::signed::{ReaderOf, WriteUsers, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/users/{user}/lockout" => show)
            .read("getLockout", "Shows whether a user is locked out, and the number of failed attempts")
            .about(
                "Wrong passwords are counted separately for each IP address from which the user has signed in \
                 before, so strangers cannot lock the user out there. Wrong MFA codes are counted together.",
            ),
        route!(DELETE "/v1/accounts/{account}/users/{user}/lockout" => unlock, user)
            .write("unlockUser", "Unlocks a user, and resets the counts of wrong passwords and codes"),
    ]
}

#[derive(Serialize, ToSchema)]
#[schema(as = Lockout)]
struct LockoutView {
    /// Whether the user is locked out now, from some or all IP addresses.
    locked: bool,
    /// Failed attempts from all IP addresses that are not in `known`, counted together.
    strangers: CountView,
    /// Failed attempts from each IP address from which the user has signed in before, the latest last.
    known: Vec<CountView>,
    /// Wrong MFA codes since the last lockout. During a lockout, only recovery codes finish a sign-in.
    second_factor: CountView,
    /// When the user last signed in (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    last_sign_in_at: Option<Rfc3339>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = LockoutCount)]
struct CountView {
    /// The number of consecutive wrong passwords or codes.
    failures: u32,
    /// When the lockout ends (RFC 3339), if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    locked_until: Option<Rfc3339>,
}

impl CountView {
    /// An expired lock does not count.
    fn new(count: &Count, now: Timestamp) -> Self {
        match count.locked_until {
            Some(until) if until <= now => Self { failures: 0, locked_until: None },
            until => Self { failures: count.failures, locked_until: until.map(Rfc3339::from) },
        }
    }
}

impl LockoutView {
    fn new(attempts: &Attempts, tries: FailedAttempts, now: Timestamp) -> Self {
        Self {
            locked: attempts.locked_until(now).is_some(),
            strangers: CountView::new(&attempts.strangers, now),
            known: attempts.known.iter().map(|known| CountView::new(&known.count, now)).collect(),
            second_factor: CountView {
                failures: tries.failures,
                locked_until: tries.locked_until(now).map(Rfc3339::from),
            },
            last_sign_in_at: attempts.last_success.map(Rfc3339::from),
        }
    }
}

async fn show(by: ReaderOf<ReadUsers>, api: &Api) -> Result<Shown<LockoutView>, Problem> {
    let ReaderOf { signed, about, permit } = &by;
    let Principal::User(user) = about else { return Err(bad_id()) };
    let attempts = lockout::find(permit.rows(), permit.account(), *user)?;
    let tries = factor::failed_attempts(permit.rows(), permit.account(), *user)?;
    let body = LockoutView::new(&attempts, tries, api.app.now(&signed.rows));
    Ok(Shown::new(signed.rows.revision(), &body))
}

async fn unlock(by: Writer<WriteUsers>, text: &str) -> Result<NoContent, Problem> {
    let user = named(&by, text).await?;
    Ok(NoContent(by.execute(Action::Unlock { user }).await?.revision))
}
