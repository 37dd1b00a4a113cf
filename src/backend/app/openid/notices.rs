//! Sends logout tokens to applications (OpenID Connect Back-Channel Logout).
//!
//! The leader delivers the queue of [`logout`]. A new leader starts from its beginning, so a token may be sent twice, but none
//! is skipped.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use conclave_cluster::state::View;
use futures_util::{StreamExt, stream};
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::IssuerUrls;
use crate::app::changed_accounts::ChangedAccounts;
use crate::app::{App, Failure};
use crate::auth::mint::Mint;
use crate::domain::audit::{Observation, Trail};
use crate::domain::leader_work::{self, Work};
use crate::domain::offboarding::logouts::{Delivery, LogoutFailure};
use crate::domain::openid::client::{self, Client, ClientId};
use crate::domain::openid::logout::{self, Logout, TargetKey};
use crate::domain::openid::notice::{self, BrowserState, NoticeKey};
use crate::domain::openid::{OpenIdCommand, legacy_id};
use crate::domain::{AccountId, Action, Actor, Origin, Principal, level};

/// A logout token that must be sent, and its account.
type Due = (AccountId, Logout);

/// The clients that gave no response in this round, each with the error. Their other tokens fail without a request, or the
/// timeouts of one application would delay all others.
type Unreachable = Mutex<BTreeMap<(AccountId, ClientId), String>>;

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
    failed: BTreeMap<Due, Tries>,
    changed: ChangedAccounts,
    /// Whether the last round used the queue.
    has_queue: bool,
}

/// The work of one round.
#[derive(Default)]
struct Round {
    due: Vec<Due>,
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
/// The maximum number of applications that are notified at the same time.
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
    fn is_ready(&self, due: &Due) -> bool {
        self.failed.get(due).is_none_or(|tries| tries.next <= Instant::now())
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
                let settled = self.send_all(&view, round.due, &mut memory).await;
                for (account, deliveries) in settled {
                    self.run_logout_command(account, settling(deliveries, level)).await;
                }
            } else {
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
                        due.push((account, Logout { revision: 0, target }));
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
            round.due.extend(due.into_iter().filter(|due| memory.is_ready(due)).take(MAX_OF_ACCOUNT));
            notices.truncate(MAX_OF_ACCOUNT);
            if !notices.is_empty() {
                round.commands.push((account, OpenIdCommand::ForgetNotices { notices }));
            }
        }
        round
    }

    /// Sends tokens, and returns those that do not have to be sent again.
    async fn send_all(
        &self,
        view: &View,
        due: Vec<Due>,
        memory: &mut Memory,
    ) -> BTreeMap<AccountId, Vec<(Logout, Delivery)>> {
        let unreachable = &Unreachable::default();
        let sent = stream::iter(due).map(|due| async move {
            let result = self.deliver(view, due.0, &due.1.target, unreachable).await;
            (due, result)
        });
        let mut sent = sent.buffer_unordered(AT_ONCE);
        let mut settled: BTreeMap<_, Vec<_>> = BTreeMap::new();
        let mut reported = BTreeSet::new();
        while let Some((due, result)) = sent.next().await {
            let count = memory.failed.remove(&due).map_or(0, |tries| tries.count);
            let (account, client) = (due.0, &due.1.target.client);
            let delivery = match result {
                Ok(delivery) => delivery,
                Err(Undelivered { failure, why }) => {
                    if let Some(pause) = AGAIN.get(count) {
                        tracing::info!(%account, %client, why, "a back-channel logout request failed");
                        // One record for each application, however many users it misses in this round.
                        if count == 0 && reported.insert((account, client.clone())) {
                            self.observe(account, describe_failure(DELAYED, &due.1.target, &why));
                        }
                        memory.failed.insert(due, Tries { count: count + 1, next: Instant::now() + *pause });
                        continue;
                    }
                    tracing::warn!(%account, %client, why, "giving up on a back-channel logout request");
                    self.observe(account, describe_failure(GIVEN_UP, &due.1.target, &why));
                    Delivery::GivenUp(failure)
                }
            };
            settled.entry(account).or_default().push((due.1, delivery));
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
        if let Some(error) = errors().get(&(account, target.client.clone())) {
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
                let why = errors().entry((account, client.id)).or_insert(error.to_string()).clone();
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
        let issuer = IssuerUrls::of(&base, account).issuer;
        let now = self.now(view);
        let date = self.ahead(view).date(now).seconds();
        let subject = legacy_id::subject(view, account, &client.id, &Principal::User(target.user))?;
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
        let queue = logout::due(view, account, MAX_OF_ACCOUNT + memory.failed.len()).unwrap_or_default();
        let ready = queue.into_iter().map(|logout| (account, logout)).filter(|due| memory.is_ready(due));
        round.due.extend(ready.take(MAX_OF_ACCOUNT));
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
