//! Authenticates the holder of a client key: reads the key from the header, and finds the account that it owns.

use std::fmt::Write as _;

use conclave_cluster::state::View;
use warp::http::HeaderMap;
use warp::http::header::AUTHORIZATION;

use super::{Api, Call, RECOVER};
use crate::access::{Access, Authorized};
use crate::app::holders::{Absent, Executed};
use crate::app::{Failure, Request};
use crate::auth::client_key::ClientKey;
use crate::domain::decision::Inputs;
use crate::domain::{AccountId, Action, Rejection, Reply, SecretHash, Timestamp, holder};
use crate::http::problem::Problem;
use crate::replica::Consistency;
use crate::signed::view_for_response;

/// Refuses every request without a well-formed key, even for paths that do not exist: 401 without a key, 400 for a
/// malformed one.
///
/// # Errors
/// As described.
pub fn gate(headers: &HeaderMap, path: &str) -> Result<(), Problem> {
    if path == RECOVER { Ok(()) } else { key_in(headers).map(|_| ()) }
}

fn key_in(headers: &HeaderMap) -> Result<ClientKey, Problem> {
    let missing =
        || Problem::unauthenticated("no_key", "Send the client key in the header Authorization: Bearer.");
    let mut given = headers.get_all(AUTHORIZATION).iter();
    let header = given.next().ok_or_else(missing)?;
    if given.next().is_some() {
        let detail = "The header authorization is given twice.";
        return Err(Problem::bad_request("duplicate_header", detail));
    }
    let text = header.to_str().map_err(|_| missing())?;
    let mut words = text.split_ascii_whitespace();
    let key = match (words.next(), words.next(), words.next()) {
        (Some(scheme), Some(key), None) if scheme.eq_ignore_ascii_case("bearer") => key,
        _ => return Err(missing()),
    };
    ClientKey::parse(key).ok_or_else(|| {
        Problem::bad_request("invalid_key", "The client key is not a UUID of version 4, with hyphens.")
    })
}

/// A caller that reads, with the rows for the answer.
#[derive(Debug)]
pub(super) struct Reader {
    /// The hash of the key.
    pub(super) key: SecretHash,
    /// The account that the key owns, if any.
    pub(super) account: Option<AccountId>,
    pub(super) rows: View,
    /// The time of the rows: a read of the past checks keys as of that time.
    pub(super) now: Timestamp,
    /// For conditions.
    pub(super) inputs: Inputs,
}

impl Reader {
    fn new(api: &Api, call: &Call, key: SecretHash, present: &View) -> Result<Self, Problem> {
        let account = holder::account_of(present, &key)?;
        let rows = view_for_response(call, present)?;
        let is_past = matches!(call.consistency()?, Consistency::AsOf(_));
        let now = if is_past { Timestamp(rows.at().0) } else { api.app.now(&rows) };
        Ok(Self { key, account, rows, now, inputs: api.app.base_inputs(present) })
    }

    /// Has leased rows if `is_accepted` finds the request's credentials valid in them.
    pub(super) async fn for_check(
        api: &Api,
        call: &Call,
        is_accepted: impl FnOnce(&Self) -> bool + Send,
    ) -> Result<Self, Problem> {
        let key = key_in(call.headers())?.hash();
        let (_, reader) =
            api.read_and_judge(call, |view| Self::new(api, call, key, view), is_accepted).await?;
        Ok(reader)
    }

    /// Reads an answer from the account. A key without an account reads as an empty account.
    pub(super) fn ask<T: Default>(
        &self,
        ask: impl FnOnce(&View, AccountId) -> Result<T, Rejection>,
    ) -> Result<T, Problem> {
        match self.account {
            Some(account) => Ok(ask(&self.rows, account)?),
            None => Ok(T::default()),
        }
    }

    /// Like [`Reader::ask`], for an answer that grows with the account.
    pub(super) async fn scan<T: Default + Send + 'static>(
        &self,
        api: &Api,
        scan: impl FnOnce(&View, AccountId) -> Result<T, Rejection> + Send + 'static,
    ) -> Result<T, Problem> {
        let Some(account) = self.account else { return Ok(T::default()) };
        let rows = self.rows.clone();
        Ok(api.app.scans.run(account, move || scan(&rows, account)).await??)
    }
}

/// A caller that writes with a key.
#[derive(Debug)]
pub(super) struct Writer {
    /// The hash of the key.
    pub(super) key: SecretHash,
    /// The request as the log records it.
    pub(super) request: Request,
}

impl Authorized for Reader {
    const ACCESS: Access = Access::ClientKey;

    /// 401 and 400 for the key, 503 when the rows cannot be as fresh as requested.
    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        let key = key_in(call.headers())?.hash();
        let present = api.view_for_authorization(call).await?;
        Self::new(api, call, key, &present)
    }
}

/// A [`Reader`] whose rows may be leased, so they serve only for decisions about access.
#[derive(Debug)]
pub(super) struct Checker(pub(super) Reader);

impl Authorized for Checker {
    const ACCESS: Access = Access::ClientKey;

    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        Reader::for_check(api, call, |reader| reader.account.is_some()).await.map(Self)
    }
}

impl Authorized for Writer {
    const ACCESS: Access = Access::ClientKey;

    /// 401 and 400 for the key, 400 for a malformed idempotency key.
    async fn authorize(_: &Api, call: &Call) -> Result<Self, Problem> {
        let key = key_in(call.headers())?.hash();
        let name = key.as_bytes().iter().fold("key/".to_owned(), |mut name, byte| {
            // Writing into a string does not fail.
            let _ = write!(name, "{byte:02x}");
            name
        });
        Ok(Self { key, request: call.request("", &name)? })
    }
}

/// The result of a write that succeeded, or that a rule refused for which the handler has a reply.
#[derive(Debug)]
pub(super) struct Written {
    pub(super) key: SecretHash,
    pub(super) account: Option<AccountId>,
    /// The rows after the write.
    pub(super) rows: View,
    /// The rule that refused the write.
    pub(super) refusal: Option<Rejection>,
    /// Whether the write changed anything.
    pub(super) is_change: bool,
}

impl Written {
    /// Whether the requested state holds now, even if it held before.
    pub(super) fn is_done(&self) -> bool {
        self.account.is_some() && self.refusal.is_none()
    }
}

impl Api {
    /// Executes a write in the account that the key owns. The rejections that `known` accepts are not errors: the
    /// handler has a reply for them.
    ///
    /// # Errors
    /// Any other rejection, or the reason why the write could not be done in time.
    pub(super) async fn write(
        &self,
        writer: &Writer,
        absent: Absent,
        action: Action,
        known: impl Fn(&Rejection) -> bool,
    ) -> Result<Written, Problem> {
        let (key, request) = (writer.key, &writer.request);
        match self.app.execute_by_key(key, absent, action, request).await {
            Ok(Executed::Done { account, done }) => {
                let is_change = done.reply != Reply::Changed(false);
                let account = Some(account);
                Ok(Written { key, account, rows: done.view, refusal: None, is_change })
            }
            Ok(Executed::NoAccount(rows)) => {
                Ok(Written { key, account: None, rows, refusal: None, is_change: false })
            }
            Err(Failure::Rejected(rejection)) if known(&rejection) => {
                // The reply must not have an older revision than the refusal.
                let rows = self.app.view(Consistency::Linearizable, request.deadline).await?;
                let account = holder::account_of(&rows, &key)?;
                Ok(Written { key, account, rows, refusal: Some(rejection), is_change: false })
            }
            Err(Failure::Rejected(Rejection::RegistrationClosed)) => {
                let detail = "This key owns no account, and this cluster opens none for new keys.";
                Err(Problem::forbidden("key_accounts_off", detail))
            }
            Err(Failure::Rejected(Rejection::Unauthenticated)) => {
                let detail = "This client key was replaced after the request was first sent.";
                Err(Problem::unauthenticated("key_replaced", detail))
            }
            Err(other) => Err(other.into()),
        }
    }
}

#[cfg(test)]
mod tests {
    use warp::http::HeaderValue;

    use super::*;

    const KEY: &str = "67e55044-10b1-426f-9247-bb680e5fe0c8";

    fn status(values: &[&str]) -> u16 {
        let mut headers = HeaderMap::new();
        for value in values {
            headers.append(AUTHORIZATION, HeaderValue::from_str(value).unwrap());
        }
        gate(&headers, "/api/nowhere").map_or_else(|problem| problem.status().as_u16(), |()| 200)
    }

    #[test]
    fn the_gate_wants_one_well_formed_key() {
        for good in [format!("Bearer {KEY}"), format!("bEARER  {}", KEY.to_uppercase())] {
            assert_eq!(status(&[&good]), 200, "{good}");
        }
        for missing in ["", "Bearer", "Bearer ", KEY, &format!("Basic {KEY}"), &format!("Bearer {KEY} x")] {
            assert_eq!(status(&[missing]), 401, "{missing}");
        }
        assert_eq!(status(&[]), 401);
        for bad in
            ["x", "a.b.c", "67e55044-10b1-126f-9247-bb680e5fe0c8", "{67e55044-10b1-426f-9247-bb680e5fe0c8}"]
        {
            assert_eq!(status(&[&format!("Bearer {bad}")]), 400, "{bad}");
        }
        let twice = format!("Bearer {KEY}");
        assert_eq!(status(&[&twice, &twice]), 400);
        assert!(crate::rodmena::routes().iter().any(|route| route.pattern == RECOVER));
        assert!(gate(&HeaderMap::new(), RECOVER).is_ok());
        assert!(gate(&HeaderMap::new(), "/api/keys/recover/").is_err());
    }
}
