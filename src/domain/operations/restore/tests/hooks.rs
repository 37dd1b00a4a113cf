//! Tests the hooks in a new cluster.

use super::*;
use crate::hook::activity::Activity;
use crate::hook::{self, State};
use crate::tests::golden::hooks;

/// Pausing them, like webhooks, would admit whom they deny.
#[test]
fn a_new_cluster_enforces_them_and_forgets_their_calls() {
    let (id, mut enforced) = (account(1), hooks::hook());
    let key = b"billing";
    enforced.settings.state = State::Enforced;
    let mut rows = rows_of(id, Owner::KeyHolder);
    tables::HOOK.put(&mut rows, id, key, &enforced).unwrap();
    tables::HOOK_ACTIVITY.put(&mut rows, id, key, &hooks::activity()).unwrap();

    renew(&mut rows, Timestamp(9), 1, Renewal::Restored { keep_api_keys: false }, "").unwrap();
    assert_eq!(hook::existing(&rows, id, &enforced.name).unwrap().value.settings, enforced.settings);
    assert_eq!(hook::activity::of(&rows, id, &enforced.name), Ok(Activity::default()));
}
