//! Tests that the guards count hidden rows as deleted.

use super::runner::Runner;
use crate::purge;

#[test]
fn the_last_administrator_keeps_a_large_role_that_is_created_again() {
    let mut runner = Runner::default();
    runner.play(
        "in default
        [system] open-default -> Changed
        [system] first-admin boss roles=admin -> Changed
        open d1 boss -> SessionOpened
        [boss d1] create-group admins -> Done
        [boss d1] set-group admins boss -> Changed
        [boss d1] bind group:admins admin * -> Changed
        [system] create-role all has=* -> Done
        [system] assign boss all -> Changed
        [system] unassign boss admin -> Changed",
    );

    purge::lower_limits(0);
    runner.play(
        "begin
        delete-role all
        create-role all has=*
        [boss d1] commit -> Misplaced",
    );
    purge::lower_limits(usize::MAX);
}
