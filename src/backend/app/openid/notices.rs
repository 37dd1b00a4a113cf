//! Sends logout tokens to applications (OpenID Connect Back-Channel Logout).
//!
//! The leader delivers the queue of [`logout`]. A new leader starts from its beginning, so a token may be sent twice, but none
//! is skipped. Each account sends in a task of its own, so that it does not wait for the slow applications of another.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use conclave_cluster::state::View;
use futures_util::{StreamExt, stream};
use serde_json::json;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use super::IssuerUrls;
use super::mapped::Subject;
use crate::app::changed_accounts::ChangedAccounts;
use crate::app::sender::Queue;
use crate::app::{App, Failure};
use crate::auth::mint::Mint;
use crate::domain::audit::{Observation, Trail};
use crate::domain::leader_work::{self, Work};
use crate::domain::offboarding::logouts::{Delivery, LogoutFailure};
use crate::domain::openid::client::{self, Client, ClientId};
use crate::domain::openid::logout::{self, Logout, TargetKey};
use crate::domain::openid::notice::{self, BrowserState, NoticeKey};
use crate::domain::openid::{OpenIdCommand, realm};
use crate::domain::{AccountId, Action, Actor, Origin, Principal, level};

/// The tokens of an account that are sent again.
type FailedLogouts = BTreeMap<Logout, Tries>;

/// The clients that gave no response in this round, each with the error. Their other tokens fail without a request, or the
/// timeouts of one application would delay all others.
type Unreachable = Mutex<BTreeMap<ClientId, String>>;

/// Why a delivery has failed.
struct Undelivered {
    failure: LogoutFailure,
    /// For the log and the audit log. It may name the application's host.
    why: String,
}

/// How often a delivery has failed, and when it is tried again.
#[derive(Clone, Copy)]
struct Tries {
    count: usize,
    next: Instant,
}

/// What the leader keeps between its rounds.
#[derive(Default)]
struct Memory {
    failed: BTreeMap<AccountId, FailedLogouts>,
    /// The accounts that have one of the tasks. They skip rounds until it has ended.
    sending: BTreeSet<AccountId>,
    tasks: JoinSet<(AccountId, FailedLogouts)>,
    places: Queue,
    changed: ChangedAccounts,
    /// Whether the last round used the queue.
    has_queue: bool,
}

/// The work of one round.
#[derive(Default)]
struct Round {
    due: BTreeMap<AccountId, Vec<Logout>>,
    /// Commands that need no delivery first.
    commands: Vec<(AccountId, OpenIdCommand)>,
}

/// The pauses before a failed token is sent again. After the last one, it is given up.
const AGAIN: [Duration; 4] =
    [Duration::from_secs(5), Duration::from_secs(30), Duration::from_mins(3), Duration::from_mins(10)];
/// The minimum pause between two rounds.
const PAUSE: Duration = Duration::from_secs(2);
/// Reading the rows takes at most a fiftieth of the time.
const SHARE: u32 = 50;
/// The maximum number of tokens that one account sends at the same time.
const AT_ONCE: usize = 16;
/// The maximum number of tokens for one account in a round, and of notices in one command.
const MAX_OF_ACCOUNT: usize = 1_000;
/// The lifetime of a logout token.
const TOKEN_SECS: u64 = 120;

const EVENT: &str = "http://schemas.openid.net/event/backchannel-logout";

/// The audit events of a token's first failure, and of its last.
const DELAYED: &str = "client.notice-delayed";
const GIVEN_UP: &str = "client.notice-failed";

impl Undelivered {
    fn without_response(why: &dyn Display) -> Self {
        Self { failure: LogoutFailure::NoResponse, why: why.to_string() }
    }
}

impl Memory {
    fn select_ready(&self, account: AccountId, due: Vec<Logout>) -> Vec<Logout> {
        if self.sending.contains(&account) {
            return Vec::new();
        }

        let is_ready = |logout: &Logout| {
            let tries = self.failed.get(&account).and_then(|failed| failed.get(logout));
            tries.is_none_or(|tries| tries.next <= Instant::now())
        };
        due.into_iter().filter(is_ready).take(MAX_OF_ACCOUNT).collect()
    }

    /// Call this before taking a view. An older one still has the tokens that these tasks have delivered.
    fn join_ended_tasks(&mut self) {
        while let Some(ended) = self.tasks.try_join_next() {
            let Ok((account, failed)) = ended else {
                // A panic names no account, so this starts again as a new leader does.
                *self = Self::default();
                return;
            };

            self.sending.remove(&account);
            if !failed.is_empty() {
                self.failed.insert(account, failed);
            }
        }
    }
}

impl App {
    /// Sends logout tokens until the future is dropped.
    pub async fn send_notices(self: Arc<Self>) {
        let mut memory = Memory::default();
        loop {
            let mut reading = Duration::ZERO;
            let level = self.level().unwrap_or(level::FIRST);
            if self.is_open() && self.cluster.is_leader() && level >= level::OPENID {
                memory.join_ended_tasks();
                let (begun, view) = (Instant::now(), self.cluster.view());
                let has_queue = level >= level::CLIENT_SESSIONS;
                if std::mem::replace(&mut memory.has_queue, has_queue) != has_queue {
                    // The notices of all accounts are converted after an upgrade.
                    memory.changed = ChangedAccounts::default();
                }
                let changed = memory.changed.take(&view);
                let round = if has_queue {
                    queued(&view, &changed, &memory)
                } else {
                    self.noticed(&view, &changed, &mut memory)
                };
                reading = begun.elapsed();
                for (account, command) in round.commands {
                    // The command may fail, and change nothing.
                    memory.changed.put_back(account);
                    self.run_logout_command(account, command).await;
                }
                for (account, due) in round.due {
                    self.start_logout_task(view.clone(), account, due, level, &mut memory);
                }
            } else {
                while memory.tasks.join_next().await.is_some() {}
                memory = Memory::default();
            }
            sleep(PAUSE.max(reading * SHARE)).await;
        }
    }

    /// The round during a rolling upgrade, while commands do not fill the queue yet.
    fn noticed(&self, view: &View, changed: &BTreeSet<AccountId>, memory: &mut Memory) -> Round {
        let (mut round, now) = (Round::default(), self.now(view));
        for account in changed.iter().copied() {
            let (mut due, mut notices) = (Vec::new(), Vec::new());
            for key in notice::list(view, account).unwrap_or_default() {
                match key.browser_state(view, account, now) {
                    Ok(Some((user, BrowserState::Ended))) => {
                        let target = TargetKey { user, browser: key.browser, client: key.client };
                        due.push(Logout { revision: 0, target });
                    }
                    Ok(Some((_, BrowserState::Live | BrowserState::Expired))) => {}
                    Ok(None) => notices.push(key),
                    Err(rejection) => {
                        tracing::debug!(%account, %rejection, "a back-channel logout request is unreadable");
                    }
                }
            }
            if !due.is_empty() {
                memory.changed.put_back(account);
            }
            round.due.insert(account, memory.select_ready(account, due));
            notices.truncate(MAX_OF_ACCOUNT);
            if !notices.is_empty() {
                round.commands.push((account, OpenIdCommand::ForgetNotices { notices }));
            }
        }
        round
    }

    fn start_logout_task(
        self: &Arc<Self>,
        view: View,
        account: AccountId,
        due: Vec<Logout>,
        level: u32,
        memory: &mut Memory,
    ) {
        if due.is_empty() {
            return;
        }

        let app = Arc::clone(self);
        let places = memory.places.clone();
        let mut failed = memory.failed.remove(&account).unwrap_or_default();

        memory.sending.insert(account);
        memory.tasks.spawn(async move {
            if !app.may_report(&view).await {
                return (account, failed);
            }

            let settled = app.send_all(&view, account, due, &places, &mut failed).await;
            if !settled.is_empty() {
                app.run_logout_command(account, settling(settled, level)).await;
            }
            (account, failed)
        });
    }

    /// Sends tokens, and returns those that do not have to be sent again.
    async fn send_all(
        &self,
        view: &View,
        account: AccountId,
        due: Vec<Logout>,
        places: &Queue,
        failed: &mut FailedLogouts,
    ) -> Vec<(Logout, Delivery)> {
        let unreachable = &Unreachable::default();
        let sent = stream::iter(due).map(|due| async move {
            let _place = places.wait(account).await;
            // Boxed, because thousands of these futures may wait for a place.
            let result = Box::pin(self.deliver(view, account, &due.target, unreachable)).await;
            (due, result)
        });
        let mut sent = sent.buffer_unordered(AT_ONCE);
        let mut settled = Vec::new();
        let mut reported = BTreeSet::new();
        while let Some((due, result)) = sent.next().await {
            let count = failed.remove(&due).map_or(0, |tries| tries.count);
            let client = &due.target.client;
            let delivery = match result {
                Ok(delivery) => delivery,
                Err(Undelivered { failure, why }) => {
                    if let Some(pause) = AGAIN.get(count) {
                        tracing::info!(%account, %client, why, "a back-channel logout request failed");
                        // One record for each application, however many users it misses in this round.
                        if count == 0 && reported.insert(client.clone()) {
                            self.observe(account, describe_failure(DELAYED, &due.target, &why));
                        }
                        failed.insert(due, Tries { count: count + 1, next: Instant::now() + *pause });
                        continue;
                    }
                    tracing::warn!(%account, %client, why, "giving up on a back-channel logout request");
                    self.observe(account, describe_failure(GIVEN_UP, &due.target, &why));
                    Delivery::GivenUp(failure)
                }
            };
            settled.push((due, delivery));
        }
        settled
    }

    /// Signs the token only now, because it is valid for two minutes. A client that has lost its URI meanwhile needs none.
    async fn deliver(
        &self,
        view: &View,
        account: AccountId,
        target: &TargetKey,
        unreachable: &Unreachable,
    ) -> Result<Delivery, Undelivered> {
        let errors = || unreachable.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(error) = errors().get(&target.client) {
            return Err(Undelivered::without_response(error));
        }

        let client = client::find(view, account, &target.client);
        let client = client.map_err(|rejection| Undelivered::without_response(&rejection))?;
        let Some(client) = client.map(|row| row.value) else { return Ok(Delivery::Unconfirmed) };
        let Some(uri) = &client.notice_uri else { return Ok(Delivery::Unconfirmed) };

        let token = self.logout_token(view, account, &client, target);
        let token = token.map_err(|failure| Undelivered::without_response(&failure))?;
        let form = format!("logout_token={token}");

        let response = self.outbound.post_logout_form(account, uri.as_str(), form).await;
        match response.map(|response| response.status) {
            Ok(200 | 204) => Ok(Delivery::Acknowledged),
            Ok(status) => Err(Undelivered {
                failure: LogoutFailure::Status(status),
                why: format!("it responded with {status}"),
            }),
            Err(error) => {
                let why = errors().entry(client.id).or_insert(error.to_string()).clone();
                Err(Undelivered { failure: LogoutFailure::NoResponse, why })
            }
        }
    }

    async fn run_logout_command(&self, account: AccountId, command: OpenIdCommand) {
        if let Err(failure) = self.execute_as_system(account, Action::OpenId(command)).await {
            tracing::debug!(%account, %failure, "the logout queue was not updated");
        }
    }

    fn logout_token(
        &self,
        view: &View,
        account: AccountId,
        client: &Client,
        target: &TargetKey,
    ) -> Result<String, Failure> {
        // Also works for a closed account, whose sessions have ended with it.
        let base = self.openid_base(view)?.ok_or(Failure::Internal("no issuer for a logout token"))?;
        let issuer = realm::issuer_of(view, account)?
            .filter(|_| realm::has_sign_in(view, account, target.browser, &client.id))
            .map_or_else(|| IssuerUrls::of(&base, account).issuer, String::from);
        let now = self.now(view);
        let date = self.ahead(view).date(now).seconds();
        let subject =
            Subject::new(view, account, &Principal::User(target.user), None).identify_at(&client.id)?;
        let claims = json!({
            "iss": issuer, "aud": client.id.as_str(), "sub": subject, "sid": target.browser,
            "iat": date, "exp": date + TOKEN_SECS, "jti": Mint::random().jti()?,
            "events": { EVENT: {} },
        });
        let keys = self.openid_keys(view, account)?;
        let token = keys.signing(client.algorithm, now)?.sign("logout+jwt", &claims);
        token.map_err(|_| Failure::Internal("a logout token could not be signed"))
    }
}

/// The round for the accounts that have queued tokens or sweeps.
fn queued(view: &View, changed: &BTreeSet<AccountId>, memory: &Memory) -> Round {
    let mut round = Round::default();
    for account in leader_work::accounts_with(view, Work::Logouts).unwrap_or_default() {
        // Failed tokens stay at the front of the queue, and must not hide the others.
        let failed = memory.failed.get(&account).map_or(0, BTreeMap::len);
        let queue = logout::due(view, account, MAX_OF_ACCOUNT + failed).unwrap_or_default();
        round.due.insert(account, memory.select_ready(account, queue));
    }
    let unfinished =
        changed.iter().copied().filter(|account| logout::can_continue(view, *account) == Ok(true));
    round.commands.extend(unfinished.map(|account| (account, OpenIdCommand::ContinueLogouts)));
    round
}

/// The command that removes tokens which need no further delivery.
fn settling(deliveries: Vec<(Logout, Delivery)>, level: u32) -> OpenIdCommand {
    if level >= level::OFFBOARDING {
        return OpenIdCommand::RecordLogouts { deliveries };
    }

    let logouts = deliveries.into_iter().map(|(logout, _)| logout);
    if level >= level::CLIENT_SESSIONS {
        return OpenIdCommand::SettleLogouts { logouts: logouts.collect() };
    }
    let key = |Logout { target, .. }| NoticeKey { browser: target.browser, client: target.client };
    OpenIdCommand::ForgetNotices { notices: logouts.map(key).collect() }
}

/// A record for the administrators of the application, who do not see the logs of nodes: the user may still be signed in there.
fn describe_failure(action: &str, key: &TargetKey, why: &str) -> Observation {
    Observation {
        trail: Trail::Acts,
        by: Actor::System,
        origin: Origin::default(),
        action: action.to_owned(),
        target: format!("client/{} session/{}", key.client, key.browser),
        success: false,
        detail: why.chars().take(200).collect(),
        count: 1,
        used: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::openid::client::ClientId;
    use crate::domain::{SessionId, UserId};

    #[tokio::test]
    async fn an_account_waits_only_for_its_own_task_and_pauses() {
        let [slow, quick] = [AccountId::DEFAULT, AccountId::CLUSTER];
        let target = TargetKey {
            user: UserId::new(uuid::Uuid::nil()),
            browser: SessionId::new(uuid::Uuid::nil()),
            client: ClientId::parse("orders").unwrap(),
        };
        let logout = |revision: u64| Logout { revision, target: target.clone() };
        let paused = Tries { count: 1, next: Instant::now() + Duration::from_hours(1) };

        let mut memory = Memory { sending: BTreeSet::from([slow, quick]), ..Memory::default() };
        memory.tasks.spawn(std::future::pending());
        memory.tasks.spawn(std::future::ready((quick, FailedLogouts::from([(logout(1), paused)]))));
        while memory.sending.contains(&quick) {
            tokio::task::yield_now().await;
            memory.join_ended_tasks();
        }

        assert!(memory.select_ready(slow, vec![logout(2)]).is_empty());
        assert_eq!(memory.select_ready(quick, vec![logout(1), logout(2)]), [logout(2)]);
    }

    #[test]
    fn a_notice_that_is_given_up_is_a_record_of_its_own() {
        let (user, browser) = (UserId::new(uuid::Uuid::nil()), SessionId::new(uuid::Uuid::from_u128(7)));
        let key = TargetKey { user, browser, client: ClientId::parse("orders").unwrap() };
        let record = describe_failure(GIVEN_UP, &key, &"x".repeat(300));
        assert_eq!((record.action.as_str(), record.success), ("client.notice-failed", false));
        assert_eq!(record.target, "client/orders session/00000000-0000-0000-0000-000000000007");
        assert_eq!(record.detail.len(), 200);
    }
}
