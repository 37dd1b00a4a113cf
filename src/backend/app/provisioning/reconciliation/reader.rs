//! Reads the accounts of an application for as long as one request may, and waits for short rate limits.

use std::sync::Arc;
use std::time::Duration;

use conclave_cluster::state::View;
use conclave_scim::ResourceType;
use conclave_scim::outbound::{Bookmark, Client, Error, RemoteUser, UserCursor};
use tokio::time::{Instant, sleep, timeout_at};

use super::owners::{Owners, Verdict};
use crate::app::provisioning::target::Target;
use crate::app::provisioning::transport::HttpTransport;
use crate::app::scans::Scans;
use crate::app::{App, Failure};
use crate::domain::AccountId;

pub(in crate::app::provisioning) struct AccountReader {
    pub(in crate::app::provisioning) cursor: UserCursor,
    pub(in crate::app::provisioning) interruption: Option<Interruption>,
    application: Client<HttpTransport>,
    scans: Scans,
    account: AccountId,
    owners: Arc<Owners>,
    /// No request starts after this.
    last_start: Instant,
    deadline: Instant,
    has_time: bool,
}

/// Why the application has not sent the next page.
pub(in crate::app::provisioning) struct Interruption {
    pub(in crate::app::provisioning) detail: String,
    /// Only for a rate limit.
    pub(super) delay: Option<Duration>,
}

const PAGE_USERS: usize = 100;
const DEFAULT_DELAY: Duration = Duration::from_secs(2);
/// Lets waiting deactivations use a new window of a rate limit first.
const HEAD_START: Duration = Duration::from_millis(250);

impl AccountReader {
    pub(in crate::app::provisioning) async fn open(
        app: &App,
        rows: &View,
        target: Target,
        start: Bookmark,
        deadline: Instant,
    ) -> Result<Self, Failure> {
        let account = target.account;
        let application = app.provisioning_client(account, &target.client, &target.settings)?;
        let rows = rows.clone();
        let owners = app.scans.run(account, move || Owners::index(rows, target)).await??;

        let now = Instant::now();
        let time_left = deadline.saturating_duration_since(now);
        Ok(Self {
            cursor: UserCursor::resume(start),
            interruption: None,
            application,
            scans: app.scans.clone(),
            account,
            owners: Arc::new(owners),
            last_start: now + time_left / 2,
            deadline: now + time_left * 4 / 5,
            has_time: true,
        })
    }

    /// `None` at the end of the list or of the time, and after an interruption.
    pub(in crate::app::provisioning) async fn read_page(&mut self) -> Result<Option<Vec<Verdict>>, Failure> {
        if self.cursor.is_finished() || !self.has_time {
            return Ok(None);
        }
        let users = match self.fetch_page().await {
            Ok(users) => users,
            Err(interruption) => {
                self.interruption = Some(interruption);
                return Ok(None);
            }
        };

        let owners = Arc::clone(&self.owners);
        let judge = move || users.into_iter().map(|user| owners.judge(&user)).collect::<Result<Vec<_>, _>>();
        let verdicts = self.scans.run(self.account, judge).await??;
        self.has_time = Instant::now() < self.last_start;
        Ok(Some(verdicts))
    }

    async fn fetch_page(&mut self) -> Result<Vec<RemoteUser>, Interruption> {
        loop {
            let listing = self.application.list_users(&mut self.cursor, PAGE_USERS);
            let error = match respond_by(self.deadline, listing).await {
                Ok(users) => return Ok(users),
                Err(error) => error,
            };

            let time_left = self.last_start.saturating_duration_since(Instant::now());
            match find_delay(&error) {
                Some(delay) if delay < time_left => sleep(delay).await,
                delay => return Err(Interruption { detail: error.to_string(), delay }),
            }
        }
    }
}

/// Tests that the application responds to a search, and waits for rate limits that end before the deadline.
pub(in crate::app::provisioning) async fn test_search(
    application: &mut Client<HttpTransport>,
    of: ResourceType,
    deadline: Instant,
) -> Result<(), Error> {
    loop {
        let result = match of {
            ResourceType::User => respond_by(deadline, application.check_connection()).await,
            ResourceType::Group => respond_by(deadline, application.check_groups()).await,
        };

        let time_left = deadline.saturating_duration_since(Instant::now());
        match result.as_ref().err().and_then(find_delay) {
            Some(delay) if delay < time_left => sleep(delay).await,
            _ => return result,
        }
    }
}

/// Blames the application before the request itself times out.
async fn respond_by<T>(
    deadline: Instant,
    operation: impl Future<Output = Result<T, Error>>,
) -> Result<T, Error> {
    timeout_at(deadline, operation)
        .await
        .unwrap_or_else(|_| Err(Error::unavailable("The application has not responded in time.")))
}

fn find_delay(error: &Error) -> Option<Duration> {
    let Error::Unavailable { retry_after, is_rate_limit, .. } = error else { return None };
    let delay = retry_after.or_else(|| is_rate_limit.then_some(DEFAULT_DELAY))?;
    Some(delay.saturating_add(HEAD_START))
}
