//! The keys that sign the tokens of an account.

use conclave_cluster::state::View;

use crate::api::Answer;
use crate::api::console::forms::{ask_first, by_api};
use crate::api::console::frame::{Frame, Section};
use crate::api::console::page::Page;
use crate::api::console::time::Moment;
use crate::app::openid::keys::MAX_ACCESS_SECS;
use crate::app::{Failure, Request};
use crate::domain::key::{self, KeyState};
use crate::domain::openid::key as openid_key;
use crate::domain::openid::key::Algorithm;
use crate::domain::{AccountId, Lifetime, Rejection, Timestamp};

pub(super) struct KeyRow {
    /// The key id, as in the headers of tokens.
    pub(super) id: String,
    pub(super) of: &'static str,
    /// The state of the key, and the time since which or until which it applies.
    pub(super) state: &'static str,
    pub(super) at: Moment,
    pub(super) signs: bool,
}

const LONGEST_TOKEN: Lifetime = Lifetime::from_secs(MAX_ACCESS_SECS);

/// The keys that sign now or soon, and those whose tokens may still be valid.
pub(super) fn list(rows: &View, account: AccountId, now: Timestamp) -> Result<Vec<KeyRow>, Rejection> {
    let mut found = Vec::new();
    for key in key::list(rows, account)?.into_iter().filter(|key| key.verifies(now)) {
        let (state, at, signs) = match key.state {
            KeyState::Signing => ("Signs since", key.created_at, true),
            KeyState::Retiring { until } => ("Replaced. Its tokens count until", until, false),
        };
        found.push(KeyRow { id: key.id, of: "API", state, at: Moment::new(at, now), signs });
    }
    let keys = openid_key::list(rows, account)?;
    for key in &keys {
        let of = match key.algorithm {
            Algorithm::Rs256 => "Applications, RS256",
            Algorithm::Es256 => "Applications, ES256",
            Algorithm::Registration => continue,
        };
        let (state, at, signs) = match openid_key::signed_until(&keys, key) {
            Some(until) if until.plus(LONGEST_TOKEN) <= now => continue,
            Some(until) if until <= now => ("Replaced", until, false),
            Some(_) | None if now < key.signs_from => ("Begins to sign", key.signs_from, false),
            Some(_) | None => ("Signs since", key.signs_from, true),
        };
        found.push(KeyRow { id: key.id.clone(), of, state, at: Moment::new(at, now), signs });
    }
    found.sort_by_key(|row| (row.of, !row.signs));
    Ok(found)
}

/// Creates new keys. The old ones stay valid until their tokens expire, or are revoked at once.
async fn rotate(page: &Page<'_>, immediately: bool, request: &Request) -> Result<(), Failure> {
    let (caller, next) = (page.caller, request.step(1));
    page.app.rotate_signing_key(caller, immediately, Vec::new(), request).await?;
    // The first key is already replaced, so the client must not read that nothing was done.
    page.app.make_openid_keys(page.account, &next).await.map_err(Failure::after_the_fact)?;
    let algorithms = [Algorithm::Rs256, Algorithm::Es256];
    let rotated = page.app.rotate_openid_keys(caller, &algorithms, immediately, &next).await;
    rotated.map(drop).map_err(Failure::after_the_fact)
}

pub(super) async fn replace(page: &Page<'_>) -> Answer {
    let rotated = rotate(page, false, &page.request()?).await;
    rotated.map_err(|failure| page.problem(failure))?;
    let message =
        "There are new signing keys. Tokens of the old ones count until they end, so nobody notices.";
    page.done(&path_of(page), message, None)
}

pub(super) async fn ask_to_revoke(page: &Page<'_>) -> Answer {
    let frame = Frame::new(page, Section::Settings, "Revoke the signing keys?")?;
    let text = "Do this if a key has leaked. New keys sign at once, and all access tokens that there are \
                become worthless: programs and applications have to refresh theirs.";
    let at_once = |path| by_api(&frame, "POST", path) + " --json '{\"immediately\": true}'";
    let same = ["signing-keys", "openid/rotate-keys"].map(at_once).join("\n");
    ask_first(page, frame, text, "Revoke keys", path_of(page), same)
}

pub(super) async fn revoke(page: &Page<'_>) -> Answer {
    let rotated = rotate(page, true, &page.request()?).await;
    rotated.map_err(|failure| page.problem(failure))?;
    page.done(&path_of(page), "The old signing keys are worthless, on all nodes. New ones sign.", None)
}

fn path_of(page: &Page<'_>) -> String {
    format!("/console/{}/settings", page.account)
}
