//! Tests the first sign-in of an invited person, whatever has changed since the invitation: at a provider, and with a first
//! password. The histories are lines of [scripts](script).

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;

use super::config;
use crate::tests::script;

/// Hal has invited ann, with a role and a group. Bo has the link for a first password.
const SETUP: &str = "
    in cluster
    [system] cluster-address https://id.example -> Changed
    [system] mail-server -> Changed
    in acme
    create-account root email=root@acme.example -> Done
    open r1 root life=10000000 -> SessionOpened
    [root r1] create-provider corp domains=x create=yes exclusive=yes -> Done
    [root r1] create-role desk has=iam:users:*,iam:groups:*,iam:roles:*,pages:write,pay:out -> Done
    [root r1] create-role editor has=pages:write -> Done
    [root r1] create-role payer has=pay:out -> Done
    [root r1] create-group team -> Done
    [root r1] create-group admins -> Done
    [root r1] bind group:team payer * -> Changed
    [root r1] bind group:admins desk * -> Changed
    [root r1] create-user hal roles=desk -> Done
    open h1 hal -> SessionOpened
    [hal h1] invite ann@x roles=editor group=team -> Done
    [root r1] create-passwordless bo email=bo@y roles=editor -> Done
    [root r1] send-first-password bo -> Done";

const PERMISSIONS: [&str; 4] = ["pages:write", "pay:out", "vault:open", "iam:users:read"];

/// Each of these alone keeps a provider from accepting the invitation.
const OBSTACLES: &[&str] = &[
    "[root r1] disable-user hal",
    "[root r1] delete-user hal",
    "[root r1] unassign hal desk",
    "[root r1] update-role desk remove=iam:users:*",
    "[root r1] update-role desk remove=pages:write",
    "[root r1] update-role desk remove=pay:out",
    "[root r1] update-role editor add=vault:open",
    "[root r1] update-role payer add=vault:open",
    "[root r1] update-role editor add=iam:users:read",
    "[root r1] update-role payer add=iam:users:read",
    "[root r1] nest admins team",
    "[root r1] uninvite ann@x",
    "[hal h1] invite ann@x roles=desk",
];

const OTHER_CHANGES: &[&str] = &[
    "[root r1] enable-user hal",
    "[root r1] assign hal desk",
    "[root r1] update-role desk add=vault:open",
    "[root r1] unnest admins team",
    "[root r1] delete-group team",
    "[hal h1] invite ann@x roles=payer",
    "[hal h1] invite ann@x group=team",
];

/// Each of these keeps bo's password from opening a session.
const GUARDS: &[&str] = &[
    "[root r1] demand",
    "[root r1] demand roles=editor",
    "[root r1] disable-user bo",
    "[root r1] date-user bo end=5",
    "[root r1] add-identity bo corp bo",
];

fn permissions_of(run: &mut impl FnMut(&str) -> String, user: &str) -> Vec<&'static str> {
    PERMISSIONS.into_iter().filter(|one| run(&format!("holds {user} {one}")) == "yes").collect()
}

/// Lets ann sign in at the provider after the changes. Checks the permissions that she gets, and returns them.
fn accept_after(changes: &[&str]) -> Vec<&'static str> {
    let mut run = script::start(SETUP);
    for &change in changes {
        run(change);
    }
    let may_invite = run("user hal") == "Active hal" && run("holds hal iam:users:write") == "yes";
    let grantable = permissions_of(&mut run, "hal");

    assert_eq!(run("via s1 corp ann email=ann@x"), "SessionOpened");
    let gained = permissions_of(&mut run, "ann");
    assert!(gained.iter().all(|one| may_invite && grantable.contains(one)), "{changes:?}: {gained:?}");
    assert!(!gained.contains(&"iam:users:read"), "{changes:?}");

    // The invitation is used up, also once its address is free again.
    if !gained.is_empty() {
        assert_eq!(run("invitations"), "none");
        assert_eq!(run("[root r1] delete-user ann"), "Done");
        assert_eq!(run("accept eve ann@x"), "LinkExpired");
        run("via s2 corp eve email=ann@x");
        assert!(permissions_of(&mut run, "eve").is_empty(), "{changes:?}");
    }
    gained
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn a_provider_accepts_an_invitation_once_and_within_the_rights_of_its_author(
        changes in vec(prop_oneof![1 => select(OBSTACLES), 2 => select(OTHER_CHANGES)], 0..7)
    ) {
        accept_after(&changes);
    }
}

#[test]
fn each_obstacle_keeps_a_provider_from_accepting() {
    assert_eq!(accept_after(&[]), ["pages:write", "pay:out"]);
    for &obstacle in OBSTACLES {
        assert!(accept_after(&[obstacle]).is_empty(), "{obstacle}");
    }
}

#[test]
fn each_guard_holds_before_and_after_a_first_password() {
    const CHOOSE: &str = "reset-password bo first";
    let signs_in_after = |lines: &[&str]| {
        let mut run = script::start(SETUP);
        for &line in lines {
            run(line);
        }
        run("at +10s");
        run("open b1 bo") == "SessionOpened"
    };

    assert!(signs_in_after(&[CHOOSE]));
    for &guard in GUARDS {
        assert!(!signs_in_after(&[guard, CHOOSE]) && !signs_in_after(&[CHOOSE, guard]), "{guard}");
    }
}
