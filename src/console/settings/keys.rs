//! The keys that sign the tokens of an account.

use conclave_cluster::state::View;

use crate::api::Answer;
use crate::app::openid::keys::MAX_ACCESS_SECS;
use crate::app::{Failure, Request};
use crate::domain::key::{self, KeyState};
use crate::domain::openid::key as openid_key;
use crate::domain::openid::key::Algorithm;
use crate::domain::{AccountId, Lifetime, Rejection, Timestamp};
use crate::forms::{ask_first, by_api};
use crate::frame::{Frame, Section};
use crate::page::Page;
use crate::time::Moment;

pub(super) struct KeyRow {
    /// The key ID, as in the headers of tokens.
    pub(super) id: String,
    pub(super) purpose: &'static str,
    pub(super) algorithm: &'static str,
    pub(super) state: State,
    pub(super) at: Moment,
}

pub(super) struct State {
    pub(super) class: &'static str,
    pub(super) word: &'static str,
    /// What the time of the row means.
    pub(super) when: &'static str,
}

const ACTIVE: State = State { class: "", word: "Active", when: "Activated" };
const NEXT: State = State { class: "info", word: "Next", when: "Starts signing" };
const RETIRING: State = State { class: "off", word: "Retiring", when: "Expires" };
const LONGEST_TOKEN: Lifetime = Lifetime::from_secs(MAX_ACCESS_SECS);

/// The keys that sign now or soon, and those whose tokens may still be valid.
pub(super) fn list(rows: &View, account: AccountId, now: Timestamp) -> Result<Vec<KeyRow>, Rejection> {
    let mut found = Vec::new();
    let mut add = |id, purpose, algorithm, (state, at)| {
        found.push(KeyRow { id, purpose, algorithm, state, at: Moment::new(at, now) });
    };
    for key in key::list(rows, account)?.into_iter().filter(|key| key.verifies(now)) {
        let state = match key.state {
            KeyState::Signing => (ACTIVE, key.created_at),
            KeyState::Retiring { until } => (RETIRING, until),
        };
        add(key.id, "Tokens for the Conclave API", "EdDSA", state);
    }
    let keys = openid_key::list(rows, account)?;
    for key in keys.iter().filter(|key| key.algorithm != Algorithm::Registration) {
        let state = match openid_key::signed_until(&keys, key) {
            Some(until) if until.plus(LONGEST_TOKEN) <= now => continue,
            Some(until) if until <= now => (RETIRING, until.plus(LONGEST_TOKEN)),
            Some(_) | None if now < key.signs_from => (NEXT, key.signs_from),
            Some(_) | None => (ACTIVE, key.signs_from),
        };
        add(key.id.clone(), "Tokens for applications", crate::auth::jws::name(key.algorithm), state);
    }
    found.sort_by_key(|row| (row.purpose, row.algorithm, row.state.word));
    Ok(found)
}

/// Creates new keys. The old ones stay valid until their tokens expire, or are revoked at once.
async fn rotate_all(page: &Page<'_>, immediately: bool, request: &Request) -> Result<(), Failure> {
    let (caller, next) = (page.caller, request.step(1));
    page.app.rotate_signing_key(caller, immediately, Vec::new(), request).await?;
    // The first key is already replaced, so the client must not read that nothing was done.
    page.app.make_openid_keys(page.account, &next).await.map_err(Failure::after_the_fact)?;
    let algorithms = [Algorithm::Rs256, Algorithm::Es256];
    let rotated = page.app.rotate_openid_keys(caller, &algorithms, immediately, &next).await;
    rotated.map(drop).map_err(Failure::after_the_fact)
}

pub(super) async fn rotate(page: &Page<'_>) -> Answer {
    rotate_all(page, false, &page.request()?).await.map_err(|failure| page.problem(failure))?;
    page.done(
        &path_of(page),
        "The signing keys were rotated. Existing tokens stay valid until they expire.",
        None,
    )
}

pub(super) async fn ask_to_revoke(page: &Page<'_>) -> Answer {
    let frame = Frame::new(page, Section::Settings, "Revoke the signing keys?")?;
    let text = "Do this if a key has leaked. New keys sign at once, and all access tokens become invalid: \
                applications must refresh theirs.";
    let at_once = |path| by_api(&frame, "POST", path) + " --json '{\"immediately\": true}'";
    let same = ["signing-keys", "openid/rotate-keys"].map(at_once).join("\n");
    ask_first(page, frame, text, "Revoke keys", path_of(page), same)
}

pub(super) async fn revoke(page: &Page<'_>) -> Answer {
    rotate_all(page, true, &page.request()?).await.map_err(|failure| page.problem(failure))?;
    page.done(&path_of(page), "The old signing keys were revoked, and new ones are active.", None)
}

pub(super) async fn ask_to_revoke_registrations(page: &Page<'_>) -> Answer {
    let frame = Frame::new(page, Section::Settings, "Revoke all self-registered clients?")?;
    let text = "Clients from dynamic client registration get no more tokens until they register again. Applications \
                that an administrator created are not affected.";
    let same = by_api(&frame, "POST", "openid/rotate-keys") + " --json '{\"registrations\": true}'";
    ask_first(page, frame, text, "Revoke clients", path_of(page), same)
}

/// Their client IDs are sealed with a key of their own.
pub(super) async fn revoke_registrations(page: &Page<'_>) -> Answer {
    let request = page.request()?;
    page.app.make_openid_keys(page.account, &request).await.map_err(|failure| page.problem(failure))?;
    let rotated = page.app.rotate_openid_keys(page.caller, &[Algorithm::Registration], false, &request).await;
    rotated.map_err(|failure| page.problem(failure))?;
    page.done(&path_of(page), "All self-registered clients were revoked.", None)
}

fn path_of(page: &Page<'_>) -> String {
    format!("/console/{}/settings?tab=keys", page.account)
}
