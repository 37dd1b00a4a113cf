//! Tests that SSO which is enforced for a domain holds on every way in, however a user with such an address came to exist.

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use uuid::Uuid;

use super::super::world::new_user;
use super::company::{Company, Idp, acme, find_provider};
use super::model::{Person, SEATS};
use super::moves::{self, Move, Rule, Staff, Way, history};
use super::oracles::{try_link, try_sign_in, ways_without_mfa};
use crate::federation::{FederationCommand, ProviderChanges, ProviderFlag, provider};
use crate::mail::link::Purpose;
use crate::session::Proof;
use crate::settings::{Registration, SettingsChanges};
use crate::user::{self, NewUser};
use crate::{Action, Actor, Email, Label};

/// The ID of whatever a trial creates.
const FRESH: Uuid = Uuid::from_u128(0x7e58);
/// The second mailbox of the first employee.
const EXEMPT: &str = "owner0.home@corp";

proptest! {
    #![proptest_config(super::config())]

    #[test]
    fn enforced_sso_holds_on_every_way_in(moves in history(moves::TAKEOVERS), before in 0..30_usize) {
        let mut company = Company::new();
        for (number, one) in moves.iter().filter(|one| keeps_rule(one)).enumerate() {
            if number == before {
                enforce(&mut company, true);
            }
            company.make(one);

            let ways = if number < before { Vec::new() } else { ways_around(&company) };
            prop_assert!(ways.is_empty(), "{ways:?}\n{}", company.trace.join("\n"));
        }
    }
}

/// Otherwise the property could pass because its trials never work.
#[test]
fn the_histories_find_each_way_around_a_provider_that_binds_only_linked_users() {
    let mut missing =
        vec!["password", "passkey", "email code", "reset link", "bind", "other provider", "registration"];
    let mut runner = TestRunner::deterministic();
    let histories = history(moves::TAKEOVERS);

    for _ in 0..300 {
        let mut company = Company::new();
        enforce(&mut company, false);
        for one in histories.new_tree(&mut runner).unwrap().current().iter().filter(|one| keeps_rule(one)) {
            company.make(one);
            let found = ways_around(&company);
            missing.retain(|way| !found.contains(way));
        }
        if missing.is_empty() {
            return;
        }
    }
    panic!("no history has {missing:?}");
}

/// Whether the move leaves the providers' own settings as they are.
fn keeps_rule(one: &Move) -> bool {
    let changes_provider = matches!(
        one,
        Move::Set { rule: Rule::Exclusive(_) | Rule::ProviderExists(_), .. }
            | Move::Flip { rule: Rule::Exclusive(_) | Rule::ProviderExists(_), .. }
    );
    !changes_provider && !matches!(one, Move::Other(_) | Move::Samples { .. })
}

fn enforce(company: &mut Company, covers_domains: bool) {
    let domains = Some(vec![Label::parse("corp").unwrap()]);
    let update = FederationCommand::UpdateProviderWithFlags {
        provider: find_provider(&company.world.rows, Idp::Oidc.id()),
        changes: Box::new(ProviderChanges {
            is_exclusive: Some(true),
            domains,
            ..ProviderChanges::default()
        }),
        options: None,
        flags: vec![
            ProviderFlag::Routed(false),
            ProviderFlag::CoversDomains(covers_domains),
            ProviderFlag::Exempt(vec![Email::parse(EXEMPT).unwrap()]),
        ],
    };
    company.run_as(Staff::Administrator, Action::Federation(update)).unwrap();
}

/// The ways on which somebody with an address in the domain gets past the first step of a sign-in without its provider.
fn ways_around(company: &Company) -> Vec<&'static str> {
    let (rows, now) = (&company.world.rows, company.world.at);
    let providers = provider::list(rows, acme()).unwrap();
    assert!(providers.iter().all(|row| row.value.is_exclusive == (row.value.id.as_str() == Idp::Oidc.id())));

    let mut ways = Vec::from_iter(can_register(company).then_some("registration"));
    for seat in 0..SEATS {
        let is_bound = |email: &Email| email.as_str().ends_with("@corp") && email.as_str() != EXEMPT;
        let Some(user) = company.user(seat).filter(|user| user.email.as_ref().is_some_and(is_bound)) else {
            continue;
        };

        let password = user::find_password(rows, acme(), user.id).unwrap();
        let mut proofs = Vec::from_iter(
            password.map(|stored| ("password", Proof::Password { user: user.id, revision: stored.revision })),
        );
        let elsewhere = Way::Provider { idp: Idp::Entra, has_mfa: true, is_administrator: false };
        for person in [Person::Owner, Person::Desk, Person::Intruder] {
            for (name, way) in
                [("passkey", Way::Passkey), ("LDAP password", Way::Ldap), ("other provider", elsewhere)]
            {
                proofs.extend(company.first_proof(seat, person, way, FRESH).map(|proof| (name, proof)));
            }
        }

        for (name, proof) in proofs {
            ways.extend(try_sign_in(&mut company.trial(), user.id, proof).map(|_| name));
        }
        for (name, purpose) in [("email code", Purpose::SignIn), ("reset link", Purpose::NewPassword)] {
            ways.extend(try_link(&mut company.trial(), &user, purpose, now).map(|_| name));
        }
        let with_one_factor = ways_without_mfa(company, seat).into_iter().map(|(way, _)| way);
        ways.extend(with_one_factor.filter(|way| ["bind", "sign-in link"].contains(way)));
    }
    ways
}

fn can_register(company: &Company) -> bool {
    let registration = Some(Registration::Open { roles: Vec::new() });
    let open = Action::ChangeSettings(SettingsChanges { registration, ..SettingsChanges::default() });
    let stranger =
        NewUser { email: Email::parse("stranger@corp").ok(), ..new_user(99, "stranger", None, Vec::new()) };

    let mut trial = company.trial();
    trial.run(&Actor::System, open).unwrap();
    trial.run(&Actor::Anonymous, Action::Register(stranger)).is_ok()
}
