//! Authenticates clients by a signed assertion (`private_key_jwt`, RFC 7523).

use conclave_cluster::state::View;
use jsonwebtoken::Algorithm;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;

use super::clients::{KnownClient, Validity};
use super::jose::{self, milliseconds};
use super::profile::algorithm_of;
use super::programs::session_of_assertion;
use super::seen::id_of;
use crate::app::{App, Failure, Request};
use crate::auth::mint::Mint;
use crate::domain::openid::assertion::AssertionId;
use crate::domain::openid::client::{ClientKeys, REGISTERED};
use crate::domain::openid::realm;
use crate::domain::openid::{OpenIdCommand, assertion, profile};
use crate::domain::{AccountId, Action, Lifetime, Rejection, Timestamp, level, session};
use crate::leader::Gate;

#[derive(Deserialize)]
struct Assertion {
    iss: String,
    sub: String,
    aud: OneOrMore,
    /// Some libraries write fractions.
    exp: f64,
    iat: Option<f64>,
    nbf: Option<f64>,
    jti: String,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum OneOrMore {
    One(String),
    More(Vec<String>),
}

/// The signature algorithms of assertions.
pub const SIGNED_WITH: [&str; 5] = ["RS256", "PS256", "ES256", "EdDSA", "Ed25519"];
const ALGORITHMS: [Algorithm; 4] = [Algorithm::RS256, Algorithm::PS256, Algorithm::ES256, Algorithm::EdDSA];

/// The maximum lifetime of an assertion, whatever it says.
const LONGEST_MS: u64 = 10 * 60_000;
/// The maximum error of a client's clock.
const SKEW_MS: u64 = 60_000;

impl Assertion {
    /// The date until which the assertion is valid. Some libraries always write an hour.
    fn until(&self) -> Option<Timestamp> {
        let exp = milliseconds(self.exp)?;
        Some(Timestamp(match self.iat {
            Some(iat) => exp.min(milliseconds(iat)? + LONGEST_MS),
            None => exp,
        }))
    }
}

impl App {
    /// Checks whether a client has signed this assertion for this cluster, and has not used it before, unless the client may
    /// repeat it. Returns a digest that identifies this use, for grants where each use opens a session.
    pub(super) async fn check_assertion(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        token: &str,
        request: &Request,
    ) -> Result<Option<[u8; 16]>, Failure> {
        // The claims are checked first, so that an invalid token never causes a request for the client's keys.
        let Some((jti, until)) = self.check_assertion_claims(view, account, client, token)? else {
            return Ok(None);
        };
        // Anybody can register such a client, and its assertion costs a write and perhaps an outbound request.
        if client.name.starts_with(REGISTERED) && client.is_self_made() {
            self.admit(Gate::Service, None, request).await?;
        }
        if !self.is_signed_with_known_keys(view, account, client, token)
            && !self.is_signed_with_new_keys(view, account, client, token).await
        {
            return Ok(None);
        }
        if client.row.repeats_assertions {
            // A random value distinguishes each use.
            return Ok(Some(*Mint::random().session_id()?.as_bytes()));
        }
        let now = self.now(view);
        let parts = [account.as_str(), &client.name, &jti];
        let id = id_of(&parts);
        if level::of(view)? < level::CLIENT_SESSIONS {
            return Ok(self.openid.assertions.is_new(account, &parts, until, now).then_some(id));
        }
        // A replay that this node can see needs no log entry.
        if assertion::is_used(view, account, &id, now)? {
            return Ok(None);
        }
        Ok(self.consume_assertion(account, id, until, request).await?.then_some(id))
    }

    /// Marks an assertion as used, for all nodes. Returns whether this is its first use.
    pub(super) async fn consume_assertion(
        &self,
        account: AccountId,
        id: AssertionId,
        expires_at: Timestamp,
        request: &Request,
    ) -> Result<bool, Failure> {
        let action = Action::OpenId(OpenIdCommand::UseAssertion { id, expires_at });
        // A separate request, because the original request may run a command of its own.
        let request = Request::once(request.deadline, request.origin.clone());
        match self.execute_as_system_for(account, action, &request).await {
            Ok(_) => Ok(true),
            Err(Failure::Rejected(Rejection::BadCredentials)) => Ok(false),
            Err(failure) => Err(failure),
        }
    }

    /// The same without side effects: it fetches no keys, and leaves it to the caller's command to consume the assertion.
    pub(super) fn check_assertion_locally(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        token: &str,
    ) -> Result<Option<Validity>, Failure> {
        let Some((jti, until)) = self.check_assertion_claims(view, account, client, token)? else {
            return Ok(None);
        };
        if !self.is_signed_with_known_keys(view, account, client, token) {
            return Ok(None);
        }
        if client.row.repeats_assertions {
            return Ok(Some(Validity { expires_at: Some(until), assertion: None }));
        }

        let id = id_of(&[account.as_str(), &client.name, &jti]);
        // Of a use just before an upgrade to `CLIENT_SESSIONS`, the rows have only its session.
        let is_used = assertion::is_used(view, account, &id, self.now(view))?
            || session::find(view, account, session_of_assertion(id))?.is_some();
        Ok((!is_used).then_some(Validity { expires_at: Some(until), assertion: Some((id, until)) }))
    }

    fn is_signed_with_known_keys(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        token: &str,
    ) -> bool {
        let is_fapi = profile::is_fapi(view, account, &client.row);
        match &client.row.keys {
            ClientKeys::None => false,
            ClientKeys::Inline(keys) => is_signed_with(token, keys, is_fapi),
            ClientKeys::At(uri) => self
                .cached_keys_at(account, client, uri.as_str())
                .is_some_and(|keys| is_signed_with(token, &keys, is_fapi)),
        }
    }

    async fn is_signed_with_new_keys(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        token: &str,
    ) -> bool {
        let ClientKeys::At(uri) = &client.row.keys else { return false };
        let keys = self.fetch_keys_at(account, client, uri.as_str()).await;
        keys.is_some_and(|keys| is_signed_with(token, &keys, profile::is_fapi(view, account, &client.row)))
    }

    /// The `jti` and the expiry of an assertion whose claims are valid. Does not verify the signature.
    fn check_assertion_claims(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        token: &str,
    ) -> Result<Option<(String, Timestamp)>, Failure> {
        let Some(place) = self.openid_place(view, account)? else { return Ok(None) };
        let Some(said) = jose::read_unverified::<Assertion>(token) else { return Ok(None) };
        let now = self.now(view);
        let realm = realm::issuer_of(view, account)?;
        let is_for = |audience: &str| {
            audience == place.issuer
                || realm.as_ref().is_some_and(|issuer| issuer.as_str() == audience)
                || (client.row.names_endpoint
                    && place.has_endpoint(realm.as_ref(), "token", |url| url == audience))
        };
        let is_fapi = profile::is_fapi(view, account, &client.row);
        let is_for_us = match &said.aud {
            OneOrMore::One(one) => is_for(one),
            OneOrMore::More(_) if is_fapi => false,
            OneOrMore::More(more) => match more.as_slice() {
                [one] => is_for(one),
                // Auth.js names both the issuer and the token endpoint.
                [one, other] => client.row.names_endpoint && is_for(one) && is_for(other),
                _ => false,
            },
        };
        let Some(until) = said.until() else { return Ok(None) };
        let until = self.ahead(view).time(until).plus(Lifetime(SKEW_MS));
        let Some(from) = said.nbf.map_or(Some(0), milliseconds) else { return Ok(None) };
        let issued = said.iat.filter(|_| is_fapi).and_then(milliseconds).unwrap_or_default();
        let has_begun = Timestamp(from.max(issued)) <= self.ahead(view).date(now).plus(Lifetime(SKEW_MS));
        let is_in_time = has_begun && now < until && until <= now.plus(Lifetime(LONGEST_MS + 2 * SKEW_MS));
        if !is_for_us || !is_in_time || said.iss != client.name || said.sub != client.name {
            return Ok(None);
        }
        Ok(Some((said.jti, until)))
    }
}

/// Whether one of the keys has signed the token. The caller checks the times, by the clock of the cluster.
fn is_signed_with(token: &str, keys: &str, is_fapi: bool) -> bool {
    let Some(header) = jose::header(token).filter(|header| ALGORITHMS.contains(&header.alg)) else {
        return false;
    };
    let is_meant = |key: &&Value| {
        let ids = header.kid.as_deref().zip(key.get("kid").and_then(Value::as_str));
        ids.is_none_or(|(named, own)| named == own) && (!is_fapi || algorithm_of(key) == Some(header.alg))
    };

    let keys = jose::list_keys(keys);
    keys.iter()
        .filter(is_meant)
        .filter_map(jose::parse_key)
        .any(|key| jose::verify::<IgnoredAny>(token, &key, header.alg).is_some())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::auth::jws::{self, JwsKey};
    use crate::domain::openid::key::Algorithm as Own;

    #[test]
    fn only_a_key_of_the_set_signs() {
        let pairs = [(); 2].map(|()| jws::generate(Own::Es256).unwrap());
        let set = json!({"keys": [jws::jwk("a", Own::Es256, &pairs[0].public).unwrap()]}).to_string();
        let claims = json!({"iss": "c", "sub": "c", "aud": ["x"], "exp": 12.5, "jti": "1"});
        let sign = |pair: usize, kid| {
            let key = JwsKey::new(kid, Own::Es256, &pairs[pair].private).unwrap();
            key.sign("JWT", &claims).unwrap()
        };
        assert!(is_signed_with(&sign(0, "a"), &set, false));
        assert_eq!(
            jose::read_unverified::<Assertion>(&sign(0, "a")).and_then(|said| said.until()),
            Some(Timestamp(12_500))
        );
        for (token, keys) in [
            (sign(1, "a"), set.as_str()),
            (sign(0, "b"), &set),
            (sign(0, "a"), "{}"),
            (sign(0, "a"), r#"{"keys": []}"#),
            ("a.b.c".to_owned(), &set),
        ] {
            assert!(!is_signed_with(&token, keys, false), "{token}");
        }
        assert_eq!(milliseconds(-1.0), None);
        assert_eq!(milliseconds(f64::NAN), None);
    }

    #[test]
    fn an_assertion_is_good_for_ten_minutes_whatever_it_says() {
        for (exp, iat, until_ms) in [
            (4_600.0, None, Some(4_600_000)),
            (4_600.0, Some(1_000.0), Some(1_600_000)),
            (1_300.0, Some(1_000.0), Some(1_300_000)),
            (1_300.0, Some(-1.0), None),
            (-1.0, Some(1_000.0), None),
        ] {
            let text = || "c".to_owned();
            let aud = OneOrMore::One(text());
            let said = Assertion { iss: text(), sub: text(), aud, exp, iat, nbf: None, jti: text() };
            assert_eq!(said.until(), until_ms.map(Timestamp), "{exp} {iat:?}");
        }
    }
}
