//! Realm issuers: the issuer of a Keycloak realm, which an account has in addition to its own.
//!
//! They belong to the cluster, so the backup of an account carries none. Requests are routed by their path alone, so a path is
//! unique in the cluster.

use serde::{Deserialize, Serialize};

use super::client::ClientId;
use super::expiry::{self, Expires};
use super::{Base, logout};
use crate::rows::tables;
use crate::{
    AccountId, Context, Label, Lifetime, Read, Rejection, Reply, Rows, SessionId, Timestamp, account,
};

/// A sign-in whose logout token must name the realm issuer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RealmSignIn {
    pub expires_at: Timestamp,
}

impl Expires for RealmSignIn {
    fn expires_at(&self) -> Timestamp {
        self.expires_at
    }
}

/// What comes before the name of a realm. Keycloak had `/auth` until version 17.
pub const PREFIXES: [&str; 2] = ["/realms", "/auth/realms"];

pub fn parse_issuer(text: &str) -> Result<Label, Rejection> {
    let text = text.trim_end_matches('/');
    let path = path_of(text);
    let origin = text.strip_suffix(path).and_then(Base::parse_url);
    let (prefix, name) = path.rsplit_once('/').unwrap_or_default();
    let is_name = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._~".contains(&byte))
        && !name.trim_matches('.').is_empty();

    Label::parse(text).ok().filter(|_| origin.is_some() && PREFIXES.contains(&prefix) && is_name).ok_or_else(|| {
        let rule = "a realm issuer is an https URL (http on a loopback host) with the path /realms/NAME or \
                    /auth/realms/NAME, where NAME has letters, digits and - . _ ~";
        Rejection::invalid("issuer", rule)
    })
}

/// The path of a URL; empty if it has none.
pub fn path_of(url: &str) -> &str {
    url.match_indices('/').nth(2).and_then(|(at, _)| url.get(at..)).unwrap_or_default()
}

pub fn issuer_of(rows: &dyn Read, account: AccountId) -> Result<Option<Label>, Rejection> {
    Ok(tables::REALM_ISSUER.get(rows, account.as_bytes())?.map(|row| row.value))
}

/// The account whose realm issuer has this path.
pub fn find_account(rows: &dyn Read, path: &str) -> Result<Option<AccountId>, Rejection> {
    Ok(tables::REALM_PATH.get(rows, path.as_bytes())?.map(|row| row.value))
}

/// All realm issuers, in the order of their paths.
pub fn list(rows: &dyn Read) -> Result<Vec<(Label, AccountId)>, Rejection> {
    let mut all = Vec::new();
    for (_, row) in tables::REALM_PATH.scan(rows, &[])? {
        all.extend(issuer_of(rows, row.value)?.map(|issuer| (issuer, row.value)));
    }
    Ok(all)
}

/// Whether the last sign-in of a browser to a client was at the realm issuer. Known only for clients with back-channel logout.
pub fn has_sign_in(rows: &dyn Read, account: AccountId, browser: SessionId, client: &ClientId) -> bool {
    tables::REALM_SIGN_IN.has(rows, account, &sign_in_key(browser, client))
}

pub(super) fn set(
    context: &mut Context<'_>,
    id: AccountId,
    issuer: Option<&Label>,
) -> Result<Reply, Rejection> {
    if context.account != AccountId::CLUSTER {
        return Err(Rejection::Misplaced("realm issuers belong to the cluster".to_owned()));
    }

    match (issuer_of(context.rows, id)?, issuer) {
        (None, None) => return Ok(Reply::Changed(false)),
        (Some(before), Some(issuer)) if before == *issuer => return Ok(Reply::Changed(false)),
        (Some(_), Some(_)) => {
            return Err(Rejection::invalid(
                "issuer",
                "the account has another realm issuer: remove that first",
            ));
        }
        (Some(before), None) => remove(context.rows, id, &before),
        (None, Some(issuer)) => {
            account::open_account(context.rows, id)?;
            let path = path_of(issuer.as_str());
            if find_account(context.rows, path)?.is_some() {
                return Err(Rejection::invalid(
                    "issuer",
                    "another account has a realm issuer with this path",
                ));
            }
            tables::REALM_PATH.put(context.rows, path.as_bytes(), &id)?;
            tables::REALM_ISSUER.put(context.rows, id.as_bytes(), issuer)?;
        }
    }
    Ok(Reply::Changed(true))
}

pub(crate) fn remove(rows: &mut dyn Rows, account: AccountId, issuer: &Label) {
    tables::REALM_PATH.delete(rows, path_of(issuer.as_str()).as_bytes());
    tables::REALM_ISSUER.delete(rows, account.as_bytes());
}

pub(super) fn note_sign_in(
    context: &mut Context<'_>,
    browser: SessionId,
    client: &ClientId,
    lifetime: Option<Lifetime>,
) -> Result<Reply, Rejection> {
    let key = sign_in_key(browser, client);
    let before = tables::REALM_SIGN_IN.get(context.rows, context.account, &key)?.map(|row| row.value);
    let after = lifetime.map(|lifetime| RealmSignIn {
        expires_at: context.at.plus(lifetime).plus(logout::KEPT).plus(DELIVERY),
    });
    if before == after {
        return Ok(Reply::Changed(false));
    }

    match after {
        Some(sign_in) => expiry::put(context, &tables::REALM_SIGN_IN, &key, &sign_in)?,
        None => expiry::delete(context, &tables::REALM_SIGN_IN, &key)?,
    }
    Ok(Reply::Changed(true))
}

fn sign_in_key(browser: SessionId, client: &ClientId) -> Vec<u8> {
    [browser.uuid().as_bytes(), client.as_str().as_bytes()].concat()
}

/// A logout token may still be in the queue when its target has expired.
const DELIVERY: Lifetime = Lifetime::from_secs(86_400);

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_copy;
    use crate::testing::MemoryRows;

    #[test]
    fn an_issuer_has_the_path_of_a_realm() {
        for good in ["https://a.example/realms/Demo-1", "http://127.0.0.1:8080/auth/realms/a.b"] {
            assert_eq!(parse_issuer(&format!("{good}/")).unwrap().as_str(), good);
        }
        for bad in [
            "",
            "/realms/demo",
            "https://a.example",
            "http://a.example/realms/demo",
            "https://user@a.example/realms/demo",
            "https://a.example/realms/",
            "https://a.example/realms/..",
            "https://a.example/realms/a/b",
            "https://a.example/realms/demo?a",
            "https://a.example/oidc/default",
        ] {
            assert!(parse_issuer(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn a_test_copy_has_no_realm_issuer() {
        let mut rows = MemoryRows::default();
        let id = AccountId::DEFAULT;
        let issuer = parse_issuer("https://a.example/realms/demo").unwrap();
        tables::REALM_PATH.put(&mut rows, b"/realms/demo", &id).unwrap();
        tables::REALM_ISSUER.put(&mut rows, id.as_bytes(), &issuer).unwrap();
        assert_eq!(list(&rows), Ok(vec![(issuer, id)]));

        test_copy::mark(&mut rows, &Label::parse("https://staging.example").unwrap()).unwrap();

        assert_eq!(issuer_of(&rows, id), Ok(None));
        assert_eq!(find_account(&rows, "/realms/demo"), Ok(None));
    }
}
