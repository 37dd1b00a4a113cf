//! Tests which sign-ins at an identity provider wait for the holders of read leases.

use super::runner::Runner;
use crate::lease::tests::add_holder;
use crate::lease::waiting_revision;

#[test]
fn a_sign_in_waits_if_its_group_mapping_changes_access() {
    let mut runner = Runner::start(
        "[root r1] create-group eng -> Done
        [root r1] create-provider corp map=dev:eng -> Done
        [root r1] create-user ann -> Done
        [root r1] add-identity ann corp sub-ann -> Changed
        via a1 corp sub-ann groups=dev -> SessionOpened",
    );
    add_holder(&mut runner.rows);

    for (script, is_waiting) in [
        ("via a2 corp sub-ann groups=dev -> SessionOpened\ngroups-of ann -> eng", false),
        ("via a3 corp sub-ann groups=sales -> SessionOpened\ngroups-of ann -> none", true),
        ("via a4 corp sub-ann groups=dev -> SessionOpened\ngroups-of ann -> eng", true),
    ] {
        let before = waiting_revision(&runner.rows);
        runner.play(script);
        assert_eq!(waiting_revision(&runner.rows) > before, is_waiting, "{script}");
    }
}
