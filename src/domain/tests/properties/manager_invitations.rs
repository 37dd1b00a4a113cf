//! Tests that a manager with `iam:users:invite` brings people into her groups, and does nothing else. The histories are lines of
//! [scripts](script).

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;

use super::config;
use crate::tests::script;

/// Lena manages the team, and has invited ann. The root user has invited bo.
const SETUP: &str = "
    in cluster
    [system] cluster-address https://id.example -> Changed
    [system] mail-server -> Changed
    in acme
    create-account root email=root@acme.example -> Done
    open r1 root life=10000000 -> SessionOpened
    [root r1] create-role lead has=iam:users:invite -> Done
    [root r1] create-role payer has=pay:out -> Done
    [root r1] create-group team -> Done
    [root r1] create-group board -> Done
    [root r1] bind group:team payer * -> Changed
    [root r1] manage lead roles=payer groups=team -> Changed
    [root r1] create-user lena roles=lead -> Done
    [root r1] create-user tom -> Done
    open l1 lena -> SessionOpened
    [lena l1] invite ann@x group=team -> Done
    [root r1] invite bo@x group=team -> Done";

/// Changes that void her invitation, each with the one that undoes it.
const OBSTACLES: &[[&str; 2]] = &[
    ["[root r1] unassign lena lead", "[root r1] assign lena lead"],
    ["[root r1] manage lead nothing", "[root r1] manage lead roles=payer groups=team"],
    ["[root r1] update-role lead remove=iam:users:invite", "[root r1] update-role lead add=iam:users:invite"],
    [
        "[root r1] update-role payer add=iam:users:invite",
        "[root r1] update-role payer remove=iam:users:invite",
    ],
];

const DENIED: &[&str] = &[
    "invite cy@x",
    "invite cy@x group=board",
    "invite cy@x group=team group=board",
    "invite cy@x group=team roles=payer",
    "invite cy@x group=team name=ceo",
    "invite cy@x group=team title=CEO",
    "invite cy@x group=team end=5000",
    "invite cy@x,BO@x group=team",
    "uninvite bo@x",
    "create-user cy",
    "disable-user tom",
];

proptest! {
    #![proptest_config(config())]

    #[test]
    fn her_invitation_works_while_she_could_send_it(changes in vec((select(OBSTACLES), any::<bool>(), select(DENIED)), 0..6)) {
        let mut run = script::start(SETUP);
        let mut obstacles = Vec::new();
        for ([change, undo], is_undone, attempt) in changes {
            run(if is_undone { undo } else { change });
            obstacles.retain(|one| *one != change);
            obstacles.extend((!is_undone).then_some(change));
            prop_assert!(is_denial(&run(&format!("[lena l1] {attempt}"))), "{}", attempt);
        }

        let expected = if obstacles.is_empty() { "Done" } else { "LinkExpired" };
        prop_assert_eq!(run("accept ann ann@x"), expected);
        prop_assert_eq!(run("accept bo bo@x"), "Done");
    }
}

fn is_denial(reply: &str) -> bool {
    reply.starts_with("Forbidden") || reply.starts_with("NotFound")
}

#[test]
fn she_changes_only_her_own_invitations() {
    let mut run = script::start(SETUP);
    for attempt in DENIED {
        assert!(is_denial(&run(&format!("[lena l1] {attempt}"))), "{attempt}");
    }

    assert_eq!(run("[lena l1] uninvite ann@x"), "Done");
    assert_eq!(run("[lena l1] invite ann@x group=team"), "Done");
    assert_eq!(run("[lena l1] invite ann@x group=team"), "Done");
    run("[root r1] delete-group team");
    assert_eq!(run("accept ann ann@x"), "LinkExpired");
}

#[test]
fn she_gets_no_link_and_cannot_use_one_from_her_time_as_an_administrator() {
    let mut run = script::start(SETUP);
    for line in ["in cluster", "[system] no-mail-server", "in acme"] {
        run(line);
    }
    assert_eq!(run("[lena l1] invite cy@x group=team"), "NoMail");

    run("[root r1] update-role lead add=iam:users:write");
    assert_eq!(run("[lena l1] invite cy@x group=team"), "Done");
    run("[root r1] update-role lead remove=iam:users:write");
    assert_eq!(run("accept cy cy@x"), "LinkExpired");
    assert_eq!(run("accept ann ann@x"), "Done");
}
