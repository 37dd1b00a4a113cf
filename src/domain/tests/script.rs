//! Runs the scripts in `scripts/`. They test the domain rules with one command or query per line.
//!
//! ```text
//! in acme                                           use this account from here on
//! [root r1] create-user alice email=a@x  -> Done    the caller: a principal and its session
//! [system] disable-user alice            -> Changed the cluster itself; `[-]` or nothing is an anonymous caller
//! at +5s                                            moves the time forward
//! note before user/alice                            stores a revision, for `expect=` and `seen=`
//! back-up, then restore                  -> Done    saves the account, and restores what was saved last
//! begin ... commit -> Done                          a transaction; its lines have no result
//! repeat 25 add-key robot k%  -> Done               repeats the line with % from 1 to 25
//! ```
//!
//! A label (`alice`, `svc:robot`, `s1`, `token`) always stands for the same id or hash. [`Words::action`]
//! defines the commands and their arguments, and [`Runner::answer`] the queries. Further verbs are defined in
//! [`group_verbs`] for groups, [`factor_verbs`] for second factors, [`mail_verbs`] for mails, [`webhook_verbs`]
//! for webhooks, [`binding_verbs`] for role bindings, [`delegation_verbs`] for managers,
//! [`directory_verbs`] for SCIM directories, [`federation_verbs`] for identity providers,
//! [`end_date_verbs`] for end dates, [`resource_verbs`] for resources, [`workload_verbs`] for federated credentials,
//! [`review_verbs`] for the review of credentials,
//! [`guard_verbs`] for the state of the guards, and [`console_verbs`] for the rest of the console.

mod binding_verbs;
mod callers;
mod console_verbs;
mod delegation_verbs;
mod directory_verbs;
mod end_date_verbs;
mod factor_verbs;
mod federation_verbs;
mod group_verbs;
mod guard_verbs;
mod guards;
mod hosted_verbs;
mod leases;
mod mail_verbs;
mod people;
mod purges;
mod resource_verbs;
mod restores;
mod review_verbs;
mod reviews;
mod runner;
mod sms_verbs;
mod sources;
mod webhook_verbs;
mod words;
mod workload_verbs;

use runner::Runner;

/// Runs the script and reports the lines whose result differs from the expected one.
fn check(name: &str, text: &str) {
    let mut runner = Runner::default();
    let mut wrong = Vec::new();
    for (number, line) in (1..).zip(text.lines()) {
        let line = line.split_once('#').map_or(line, |(code, _)| code).trim();
        if line.is_empty() {
            continue;
        }
        let (command, expected) = match line.split_once("->") {
            Some((command, expected)) => (command.trim(), Some(expected.trim())),
            None => (line, None),
        };
        for actual in runner.run(command) {
            if actual.as_deref() != expected {
                let (expected, actual) =
                    (expected.unwrap_or("nothing"), actual.as_deref().unwrap_or("nothing"));
                wrong.push(format!("{name}.txt:{number}: {command}: expected {expected}, got {actual}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Checks `setup`, and returns a function that runs one more line and returns its result. It serves generated scripts.
pub(super) fn start(setup: &'static str) -> impl FnMut(&str) -> String {
    let mut runner = Runner::default();
    runner.play(setup);
    move |line: &str| runner.run(line).pop().flatten().unwrap_or_default()
}

macro_rules! scripts {
    ($($name:ident),* $(,)?) => {$(
        #[test]
        fn $name() {
            check(stringify!($name), include_str!(concat!("script/", stringify!($name), ".txt")));
        }
    )*};
}

scripts!(
    accounts,
    addresses,
    authority,
    authors,
    bindings,
    changing_rights,
    cluster,
    defaults,
    delegation,
    deletions,
    devices,
    directories,
    directory_groups,
    directory_restores,
    directory_users,
    earlier_levels,
    enforced_domains,
    end_dates,
    end_dates_asserted,
    expectations,
    factors,
    families,
    first_factors,
    first_passwords,
    former_owners,
    groups,
    guarded_links,
    guarded_mfa,
    guesses,
    hosted,
    invitation_end_dates,
    invitation_profiles,
    invitations,
    invitations_by_sso,
    keys,
    last_administrator,
    link_authors,
    link_co_authors,
    linking,
    lockout,
    machine_credentials,
    mail_codes,
    mail_options,
    mails,
    managers,
    new_rights,
    operator_authors,
    operators,
    passkey_mfa,
    provider_mfa,
    promotions,
    providers,
    recovery,
    resource_guards,
    resources,
    review_pages,
    review_scope,
    reviewed_grants,
    later_operators,
    upgraded_operators,
    saml_providers,
    roles,
    self_service,
    services,
    sessions,
    sms,
    step_up,
    subjects,
    suspensions,
    transactions,
    trusted_addresses,
    users,
    webhooks,
    workloads
);
