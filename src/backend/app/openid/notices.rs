//! Notifies applications that a browser was signed out (OpenID Connect Back-Channel Logout).
//!
//! The leader checks which browser sessions have ended that applications want to know about. A new leader starts from the
//! beginning, so a notice may be sent twice, but none is skipped.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use conclave_cluster::state::View;
use futures_util::{StreamExt, stream};
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::{IssuerUrls, by_system};
use crate::app::outbound::NamedBy;
use crate::app::{App, Failure};
use crate::auth::mint::Mint;
use crate::domain::audit::{Observation, Trail};
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::client::{self, Client};
use crate::domain::openid::notice::{self, NoticeKey};
use crate::domain::session::{self, Session};
use crate::domain::{AccountId, Action, Actor, Origin, Rejection, account, level};

/// The next step for a notice.
enum Due {
    /// The browser is still signed in.
    Later,
    /// The session expired without a sign-out, or the application wants no notices any more.
    Never,
    Now(Box<Notice>),
}

/// A notice that must be sent.
struct Notice {
    account: AccountId,
    key: NoticeKey,
    uri: String,
    client: Client,
    session: Session,
}

/// How often a notice has failed, and when it is tried again.
#[derive(Clone, Copy)]
struct Tries {
    count: usize,
    next: Instant,
}

type Memory = BTreeMap<(AccountId, NoticeKey), Tries>;

/// The pauses before a failed notice is sent again. After the last one, it is given up.
const AGAIN: [Duration; 4] =
    [Duration::from_secs(5), Duration::from_secs(30), Duration::from_mins(3), Duration::from_mins(10)];
/// The minimum pause between two checks of the rows.
const PAUSE: Duration = Duration::from_secs(2);
/// The checks take at most a fiftieth of the time.
const SHARE: u32 = 50;
/// The maximum number of applications that are notified at the same time.
const AT_ONCE: usize = 16;
/// The timeout of one command.
const STEP_TIMEOUT: Duration = Duration::from_secs(5);
/// The maximum number of notices in one command.
const MAX_FORGOTTEN: usize = 1_000;
/// The lifetime of a logout token.
const TOKEN_SECS: u64 = 120;

const EVENT: &str = "http://schemas.openid.net/event/backchannel-logout";

impl App {
    /// Notifies applications of sign-outs until the future is dropped.
    pub async fn send_notices(self: Arc<Self>) {
        let mut memory = Memory::new();
        loop {
            let begun = Instant::now();
            let mut looked = Duration::ZERO;
            let is_due = self.is_open()
                && self.cluster.is_leader()
                && self.level().is_ok_and(|level| level >= level::OPENID);
            if is_due {
                let view = self.cluster.view();
                let (over, due) = self.to_do(&view, &memory);
                // Without the time for the requests to applications.
                looked = begun.elapsed();
                self.forget_notices(over).await;
                let sent = self.send_all(&view, due, &mut memory).await;
                self.forget_notices(sent).await;
            } else {
                memory.clear();
            }
            sleep(PAUSE.max(looked * SHARE)).await;
        }
    }

    /// The notices that are not needed any more, and those to send.
    fn to_do(&self, view: &View, memory: &Memory) -> (Vec<(AccountId, NoticeKey)>, Vec<Notice>) {
        let (mut over, mut due) = (Vec::new(), Vec::new());
        let mut next = account::next(view, None);
        while let Some(account) = next {
            for key in notice::list(view, account).unwrap_or_default() {
                let tries = memory.get(&(account, key.clone()));
                if tries.is_some_and(|tries| Instant::now() < tries.next) {
                    continue;
                }
                match self.due(view, account, &key) {
                    Ok(Due::Later) => {}
                    Ok(Due::Never) => over.push((account, key)),
                    Ok(Due::Now(notice)) => due.push(*notice),
                    Err(failure) => tracing::debug!(%account, %failure, "a notice of a sign-out waits"),
                }
            }
            next = account::next(view, Some(account));
        }
        (over, due)
    }

    /// Sends notices, and returns those that do not have to be sent again.
    async fn send_all(
        &self,
        view: &View,
        due: Vec<Notice>,
        memory: &mut Memory,
    ) -> Vec<(AccountId, NoticeKey)> {
        let sent = stream::iter(due).map(|notice| async move {
            let why = match self.send_notice(view, &notice).await {
                Ok(200 | 204) => None,
                Ok(answer) => Some(format!("it answers {answer}")),
                Err(failure) => Some(failure),
            };
            (notice, why)
        });
        let mut sent = sent.buffer_unordered(AT_ONCE);
        let mut over = Vec::new();
        while let Some((notice, why)) = sent.next().await {
            let Notice { account, key, uri, .. } = notice;
            let id = (account, key);
            let client = &id.1.client;
            let count = memory.get(&id).map_or(0, |tries| tries.count);
            if let (Some(why), Some(pause)) = (&why, AGAIN.get(count)) {
                tracing::info!(%account, %client, uri, why, "a notice of a sign-out failed");
                memory.insert(id, Tries { count: count + 1, next: Instant::now() + *pause });
                continue;
            }
            if let Some(why) = why {
                tracing::warn!(%account, %client, uri, why, "a notice of a sign-out is given up");
                self.observe(account, given_up(&id.1, &why));
            }
            memory.remove(&id);
            over.push(id);
        }
        over
    }

    /// Signs the token only now, because it is valid for two minutes.
    async fn send_notice(&self, view: &View, notice: &Notice) -> Result<u16, String> {
        let token = self.notice_token(view, notice).map_err(|failure| failure.to_string())?;
        let form = format!("logout_token={token}");
        let answer = self.outbound.post_form(&notice.uri, form, NamedBy::Administrator).await;
        answer.map(|answer| answer.status).map_err(|failure| failure.to_string())
    }

    async fn forget_notices(&self, mut over: Vec<(AccountId, NoticeKey)>) {
        over.sort_unstable();
        for of_account in over.chunk_by(|one, other| one.0 == other.0) {
            for part in of_account.chunks(MAX_FORGOTTEN) {
                let Some((account, _)) = part.first() else { continue };
                let notices = part.iter().map(|(_, key)| key.clone()).collect();
                let action = Action::OpenId(OpenIdCommand::ForgetNotices { notices });
                let request = Self::own_request(STEP_TIMEOUT);
                if let Err(failure) = self.execute(&by_system(*account, action, &request), &request).await {
                    tracing::debug!(%account, %failure, "notices of sign-outs stay");
                }
            }
        }
    }

    fn due(&self, view: &View, account: AccountId, key: &NoticeKey) -> Result<Due, Failure> {
        let now = self.now(view);
        match session::live(view, account, key.browser, now) {
            Ok(_) => return Ok(Due::Later),
            Err(Rejection::Unauthenticated) => {}
            Err(other) => return Err(other.into()),
        }
        let ended = session::find(view, account, key.browser)?.map(|row| row.value);
        let was_ended = |session: &Session| session.ended_at.is_some() || now < session.expires_at;
        let Some(session) = ended.filter(was_ended) else { return Ok(Due::Never) };
        let client = client::find(view, account, &key.client)?.map(|row| row.value);
        let Some((client, uri)) =
            client.and_then(|client| client.notice_uri.clone().map(|uri| (client, uri)))
        else {
            return Ok(Due::Never);
        };
        let key = key.clone();
        Ok(Due::Now(Box::new(Notice { account, key, uri: uri.to_string(), client, session })))
    }

    fn notice_token(&self, view: &View, notice: &Notice) -> Result<String, Failure> {
        let Notice { account, key, client, session, .. } = notice;
        // Also works for a closed account, whose sessions have ended with it.
        let base = self.openid_base(view)?.ok_or(Failure::Internal("no issuer for a notice"))?;
        let issuer = IssuerUrls::of(&base, *account).issuer;
        let now = self.now(view);
        let date = self.ahead(view).date(now).seconds();
        let claims = json!({
            "iss": issuer, "aud": client.id.as_str(), "sub": session.principal.id(), "sid": key.browser,
            "iat": date, "exp": date + TOKEN_SECS, "jti": Mint::random().jti()?,
            "events": { EVENT: {} },
        });
        let keys = self.openid_keys(view, *account)?;
        let token = keys.signing(client.algorithm, now)?.sign("logout+jwt", &claims);
        token.map_err(|_| Failure::Internal("a notice could not be signed"))
    }
}

/// A record for the administrators of the application, who do not see the logs of nodes: the user may still be signed in there.
fn given_up(key: &NoticeKey, why: &str) -> Observation {
    Observation {
        trail: Trail::Acts,
        by: Actor::System,
        origin: Origin::default(),
        action: "client.notice-failed".to_owned(),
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
    use crate::domain::SessionId;
    use crate::domain::openid::client::ClientId;

    #[test]
    fn a_notice_that_is_given_up_is_a_record_of_its_own() {
        let browser = SessionId::new(uuid::Uuid::from_u128(7));
        let key = NoticeKey { browser, client: ClientId::parse("orders").unwrap() };
        let record = given_up(&key, &"x".repeat(300));
        assert_eq!((record.action.as_str(), record.success), ("client.notice-failed", false));
        assert_eq!(record.target, "client/orders session/00000000-0000-0000-0000-000000000007");
        assert_eq!(record.detail.len(), 200);
    }
}
