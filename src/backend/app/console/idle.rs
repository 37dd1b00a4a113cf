//! Tracks when a user last used the console in a browser.
//!
//! # Why a cookie has the time
//! In the row of the session, the time would be a replicated write for each page. Any node can decrypt the sealed cookie.

use conclave_cluster::state::View;

use crate::app::openid::authorize::Browser;
use crate::app::{App, Failure};
use crate::auth::mint::{MintKey, NoRandomness};
use crate::auth::sealed_value::{self, Purpose};
use crate::domain::{AccountId, SessionId, Timestamp};

impl App {
    /// Seals the current time for the cookie of a browser in which a user works with the console.
    ///
    /// # Errors
    /// If this node cannot decrypt the cluster's secrets, or there is no randomness.
    pub fn seal_use(&self, view: &View, account: AccountId, browser: &Browser) -> Result<String, Failure> {
        let key = self.read_mint_key(view)?;
        Ok(seal(&key, account, browser.session.id, self.now(view))?)
    }

    /// The last time at which the user of a browser used the console, by this cookie, or signed in.
    ///
    /// # Errors
    /// If this node cannot decrypt the cluster's secrets.
    pub fn last_use(
        &self,
        view: &View,
        account: AccountId,
        browser: &Browser,
        cookie: &str,
    ) -> Result<Timestamp, Failure> {
        let key = self.read_mint_key(view)?;
        // After a sign-in through an identity provider, `authenticated_at` is the provider's, and may be hours older.
        let signed_in_at = browser.session.used_at.max(browser.authenticated_at);
        Ok(open(&key, account, browser.session.id, cookie).unwrap_or_default().max(signed_in_at))
    }
}

fn seal(
    key: &MintKey,
    account: AccountId,
    session: SessionId,
    at: Timestamp,
) -> Result<String, NoRandomness> {
    sealed_value::seal(key, Purpose::LastUse, account.as_str(), &(session, at))
}

/// `None` for the cookie of another session, which must not keep this one open.
fn open(key: &MintKey, account: AccountId, session: SessionId, cookie: &str) -> Option<Timestamp> {
    let opened =
        sealed_value::open::<(SessionId, Timestamp)>(key, Purpose::LastUse, account.as_str(), cookie);
    opened.ok().filter(|(of, _)| *of == session).map(|(_, at)| at)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cookie_counts_for_its_own_session() {
        let (key, account) = (MintKey::random().unwrap(), AccountId::DEFAULT);
        let [own, other] = [1, 2].map(|id| SessionId::new(uuid::Uuid::from_u128(id)));
        let cookie = seal(&key, account, own, Timestamp(7)).unwrap();
        assert_eq!(open(&key, account, own, &cookie), Some(Timestamp(7)));
        assert_eq!(open(&key, account, other, &cookie), None);
        assert_eq!(open(&key, account, own, ""), None);
    }
}
