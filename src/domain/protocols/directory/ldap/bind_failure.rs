//! Keeps nodes from locking the service account with a wrong `bind_password`.
//!
//! A directory counts the wrong passwords of all nodes, so their pause is a row. It ends when the provider's settings change.

use serde::{Deserialize, Serialize};

use super::LdapUrl;
use crate::federation::Provider;
use crate::rows::tables;
use crate::{AccountId, Context, Lifetime, Read, Rejection, Reply, Timestamp};

/// The binds of the service account that were rejected in a row.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BindFailure {
    /// The `updated_at` of the provider whose settings were used.
    pub settings_at: Timestamp,
    pub urls: Vec<LdapUrl>,
    pub attempts: u32,
    pub last_at: Timestamp,
    /// The last response.
    pub detail: String,
}

/// So many attempts, an administrator's tests and syncs need not wait.
const PROMPT_ATTEMPTS: u32 = 3;
const FIRST_PAUSE_MINUTES: u64 = 5;
/// By default, Active Directory forgets wrong passwords after 30 minutes. Each further pause is twice as long.
const SECOND_PAUSE_MINUTES: u64 = 40;
const MAX_PAUSE_MINUTES: u64 = 24 * 60;

impl BindFailure {
    /// `earlier` with one more rejection.
    pub fn after(
        earlier: Option<Self>,
        provider: &Provider,
        url: &LdapUrl,
        now: Timestamp,
        detail: &str,
    ) -> Self {
        let (mut urls, attempts) = earlier.map_or_default(|earlier| (earlier.urls, earlier.attempts));
        if !urls.contains(url) {
            urls.push(url.clone());
        }
        let attempts = attempts.saturating_add(1);
        Self { settings_at: provider.updated_at, urls, attempts, last_at: now, detail: detail.to_owned() }
    }

    /// One server may be broken, but two mean that the password is wrong.
    pub fn affects(&self, url: &LdapUrl) -> bool {
        self.urls.len() > 1 || self.urls.contains(url)
    }

    /// Whether the password must not be sent to this URL.
    pub fn prevents(&self, url: &LdapUrl, now: Timestamp, is_requested: bool) -> bool {
        self.affects(url) && now < self.retry_at() && !(is_requested && self.attempts < PROMPT_ATTEMPTS)
    }

    fn retry_at(&self) -> Timestamp {
        let minutes = match self.attempts.checked_sub(2) {
            None => FIRST_PAUSE_MINUTES,
            Some(further) => SECOND_PAUSE_MINUTES.saturating_mul(2_u64.saturating_pow(further)),
        };
        self.last_at.plus(Lifetime::from_secs(minutes.min(MAX_PAUSE_MINUTES) * 60))
    }
}

/// The failure with the provider's present settings.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    provider: &Provider,
) -> Result<Option<BindFailure>, Rejection> {
    let row = tables::LDAP_BIND_FAILURE.get(rows, account, provider.uid.uuid().as_bytes())?;
    Ok(row.map(|row| row.value).filter(|failure| failure.settings_at == provider.updated_at))
}

/// Stores the result of a bind with the settings of `settings_at`. `rejection` is the response, unless it has succeeded.
pub(super) fn record(
    context: &mut Context<'_>,
    provider: &Provider,
    (settings_at, url): (Timestamp, &LdapUrl),
    rejection: Option<&str>,
) -> Result<Reply, Rejection> {
    let before = find(context.rows, context.account, provider)?;
    if settings_at != provider.updated_at || (before.is_none() && rejection.is_none()) {
        return Ok(Reply::Changed(false));
    }

    let after = rejection.map(|detail| BindFailure::after(before, provider, url, context.at, detail));
    tables::LDAP_BIND_FAILURE.set(
        context.rows,
        context.account,
        provider.uid.uuid().as_bytes(),
        after.as_ref(),
    )?;
    Ok(Reply::Changed(true))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn at_most_three_wrong_passwords_fall_into_half_an_hour() {
        let urls = ["ldaps://a", "ldaps://b", "ldaps://c"].map(|text| LdapUrl::parse(text).unwrap());
        let first = vec![urls[0].clone()];
        let start = Timestamp(0);
        let mut failure = BindFailure {
            settings_at: start,
            urls: first,
            attempts: 1,
            last_at: start,
            detail: String::new(),
        };

        assert_eq!(urls.each_ref().map(|url| failure.prevents(url, start, false)), [true, false, false]);
        assert!(!failure.prevents(&urls[0], Timestamp(300_000), false));

        failure.urls.push(urls[1].clone());
        failure.attempts = 2;
        assert!(failure.prevents(&urls[2], Timestamp(1_800_000), false));
        assert!(!failure.prevents(&urls[2], start, true));

        failure.attempts = 3;
        assert!(failure.prevents(&urls[0], Timestamp(1_800_000), true));
        failure.attempts = u32::MAX;
        assert_eq!(failure.retry_at(), Timestamp(86_400_000));
    }
}
