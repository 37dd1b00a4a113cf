//! Compares what holds for each command with `commands.golden`, where a reviewer sees it at a glance.

use std::fmt::Write as _;

use super::{all_actions, compare, samples};
use crate::authority::{Caller, may};
use crate::rule::Callers;
use crate::testing::MemoryRows;
use crate::{Action, Rejection};

#[test]
fn each_command_keeps_its_level_callers_and_audit() {
    let mut text = format!("{:48} level callers       transaction audited effects\n", "command");
    let yes = |is: bool| if is { "yes" } else { "no" };
    for action in all_actions() {
        let (name, level, callers) = (name_of(&action), action.level(), callers_of(&action));
        let (fits, is_audited) = (yes(action.spec().standalone.is_none()), yes(action.spec().is_audited));
        let line =
            format!("{name:48} {level:<5} {callers:13} {fits:11} {is_audited:7} {}", effects_of(&action));
        // The samples of `Action` contain one command of each nested enum.
        if !text.lines().any(|known| known == line) {
            writeln!(text, "{line}").unwrap();
        }
    }
    compare("commands.golden", &text);
}

#[test]
fn deletions_and_revocations_run_on_a_nearly_full_disk() {
    let has_verb = |kind: &str, verbs: &[&str]| {
        verbs.iter().any(|verb| kind.rsplit('.').next().unwrap().starts_with(verb))
    };
    let freeing = ["Delete", "Remove", "Revoke", "End", "Forget", "Erase", "Release", "ClearUp", "Sweep"];
    for action in all_actions() {
        let kind = action.kind();
        assert!(kind.chars().all(|c| c.is_ascii_alphabetic() || c == '.'), "{kind}");
        if has_verb(&kind, &freeing) || kind == "Purge.Continue" {
            assert!(action.frees_space(), "{kind}");
        }
        // Strangers must not use up the reserve.
        if has_verb(&kind, &["Create", "Add", "Open"]) || action.spec().callers == Callers::Anyone {
            assert!(!action.frees_space(), "{kind}");
        }
    }

    let (freeing, others): (Vec<_>, Vec<_>) = all_actions().into_iter().partition(Action::frees_space);
    assert!(Action::Transaction(freeing.clone()).frees_space());
    assert!(!Action::Transaction([&freeing[..], &others[..1]].concat()).frees_space());
}

/// The variant, and the variants of the command enums inside it: `Console Webhooks Create`.
fn name_of(action: &Action) -> String {
    let shown = format!("{action:?}");
    let depth = match shown.split('(').next() {
        Some("Console") => 3,
        Some("Organization") if shown.starts_with("Organization(Change") => {
            let change = shown.split("change: ").nth(1).unwrap();
            return format!("Organization {}", change.split(['(', ' ']).next().unwrap());
        }
        Some(
            "Directory" | "LdapSource" | "Federation" | "Node" | "Lease" | "Group" | "OpenId" | "Trail"
            | "Factor" | "Mail" | "Link" | "Restore" | "Setup" | "Provisioning" | "EndDate" | "Offboarding"
            | "Resource" | "AccessPolicy" | "Organization",
        ) => 2,
        _ => 1,
    };
    shown.split(['(', ')', ' ']).take(depth).collect::<Vec<_>>().join(" ")
}

fn effects_of(action: &Action) -> String {
    let name = |effect| format!("{effect:?}").split('(').next().unwrap().to_owned();
    let names: Vec<String> = action.effects().into_iter().map(name).collect();
    if names.is_empty() { "-".to_owned() } else { names.join(" ") }
}

fn callers_of(action: &Action) -> &'static str {
    let rows = MemoryRows::default();
    let check = |caller| may(&rows, samples::account(), &caller, action);
    let holder = check(Caller::KeyHolder(samples::secret()));
    match (check(Caller::Anonymous), check(Caller::System)) {
        (Ok(()), _) => "anyone",
        (Err(Rejection::Forbidden(_)), _) => "system",
        (_, Err(Rejection::Forbidden(_))) => "key",
        _ if holder.is_ok() => "signed-in,key",
        _ => "signed-in",
    }
}
