//! Compares the decisions from the index with a naive reading of each policy.

use super::*;
use crate::{Rows, ServiceId};

const SERVICE: ServiceId = ServiceId::new(Uuid::from_u128(7));
const DIRECTORY: ServiceId = ServiceId::new(Uuid::from_u128(8));

/// They nest, touch, and reach both ends of both IP versions.
const RANGES: &str = "0.0.0.0/1 10.0.0.0/8 10.0.0.0/24 10.0.1.0/24 10.0.0.255 255.255.255.254/31 \
                      ::/1 ::/96 2001:db8::/32 2001:db8::1 ffff::/16";
const ADDRESSES: &str = "unknown 0.0.0.0 9.255.255.255 10.0.0.0 10.0.0.254 10.0.0.255 10.0.1.0 10.0.2.0 11.0.0.0 \
                         128.0.0.0 255.255.255.255 :: ::10.0.0.1 ::ffff:10.0.0.1 ::ffff:200.0.0.1 2001:db8::1 \
                         2001:db8::2 2001:db9:: 8000:: ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff";

struct Dice(u64);

impl Dice {
    fn pick<T: Clone>(&mut self, values: &[T]) -> T {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        values[usize::try_from(self.0 >> 33).unwrap() % values.len()].clone()
    }

    fn subset<T: Ord>(&mut self, values: impl IntoIterator<Item = T>) -> BTreeSet<T> {
        values.into_iter().filter(|_| self.pick(&[true, false, false])).collect()
    }

    fn draw_policy(&mut self, number: usize, networks: &[Network]) -> AccessPolicy {
        let listed = Applications::Listed(self.subset([app("payroll"), app("wiki")]));
        let outside = self.subset(networks.iter().map(|one| one.name.clone()));
        let requirement = self.pick(&Requirement::ALL);
        let age = Lifetime::from_secs(self.pick(&[300, 600]));
        let (require, max_age) =
            self.pick(&[(Some(requirement), None), (None, Some(age)), (Some(requirement), Some(age))]);

        AccessPolicy {
            name: numbered_policy(number).name,
            applications: self.pick(&[Applications::All, listed]),
            administration: self.pick(&[true, false]),
            except_groups: self.subset([team(1), team(2)]),
            outside: (!outside.is_empty()).then_some(outside),
            require,
            max_age,
            state: self.pick(&PolicyState::ALL),
        }
    }
}

fn assurance_of(policy: &AccessPolicy) -> Assurance {
    policy.require.and_then(|one| Assurance::named(one.name())).unwrap_or_default()
}

/// Ann is in group 1, and everybody has authenticated at the time 0.
fn judge_naively(case: &Case<'_>, policy: &AccessPolicy, networks: &[Network]) -> Outcome {
    let Circumstances { assurance, address, authenticated, now } = case.circumstances;
    let denies = policy.require == Some(Requirement::Deny);
    let is_inside =
        |ip: IpAddr| networks.iter().any(|one| policy.names_network(&one.name) && one.contains(ip));
    let exceeded =
        policy.max_age.filter(|age| authenticated != Authenticated::NotApplicable && age.0 <= now.0);

    if !policy.covers(case.target) {
        Outcome::OtherTarget
    } else if case.who == Principal::Service(DIRECTORY) {
        Outcome::ScimClient
    } else if case.who == Principal::Service(SERVICE) && !denies {
        Outcome::ServiceAccount
    } else if address.is_some_and(is_inside) {
        Outcome::InsideNetwork
    } else if policy.except_groups.contains(&team(1)) && case.who == person(ANN) {
        Outcome::ExemptGroup
    } else if denies {
        Outcome::Violated(Unmet::Deny)
    } else if assurance < assurance_of(policy) {
        Outcome::Violated(Unmet::Assurance(assurance_of(policy)))
    } else {
        exceeded.map_or(Outcome::Satisfied, |age| Outcome::Violated(Unmet::MaxAge(age)))
    }
}

fn compare(rows: &MemoryRows, case: &Case<'_>, policies: &[AccessPolicy], networks: &[Network], seed: u64) {
    let has_age = matches!(case.who, Principal::User(_))
        && case.circumstances.authenticated != Authenticated::NotApplicable;
    let mut results = Vec::new();
    let mut reported: Vec<Violation> = Vec::new();
    let mut verdict =
        Verdict { violation: None, assurance: Assurance::Password, max_age: None, ends_at: None };

    for policy in policies {
        let outcome = judge_naively(case, policy, networks);
        results.push(PolicyResult { policy: policy.name.clone(), state: policy.state, outcome });

        let unmet = if let Outcome::Violated(unmet) = outcome { Some(unmet) } else { None };
        let violation = unmet.map(|unmet| Violation { policy: policy.name.clone(), unmet });
        if policy.state == PolicyState::ReportOnly {
            reported.extend(violation);
        } else if unmet.is_some() || outcome == Outcome::Satisfied {
            let max_age = policy.max_age.filter(|_| has_age);
            let ends_at = max_age.map(|age| Timestamp(age.0));
            verdict = verdict.and(Verdict { violation, assurance: assurance_of(policy), max_age, ends_at });
        }
    }

    assert_eq!(case.explain(rows, acme()).unwrap(), results, "seed {seed}: {case:?}");
    assert_eq!(case.list_reported(rows, acme()).unwrap(), reported, "seed {seed}: {case:?}");
    assert_eq!(case.find_violation(rows, acme()).unwrap(), verdict.violation, "seed {seed}: {case:?}");
    assert_eq!(case.verdict(rows, acme()).unwrap(), verdict, "seed {seed}: {case:?}");
}

#[test]
fn the_index_decides_like_the_policies() {
    let ranges: Vec<_> = RANGES.split(' ').collect();
    let addresses: Vec<_> = ADDRESSES.split(' ').collect();
    let clients = ["payroll", "wiki", "other"].map(app);
    let targets: Vec<_> = clients.iter().map(Target::Application).chain([Target::Administration]).collect();
    let principals = [person(ROOT), person(ANN), Principal::Service(SERVICE), Principal::Service(DIRECTORY)];

    for (seed, count) in (0..32).zip([0, 1, 2, 3, 5, 8, 20, MAX_POLICIES].into_iter().cycle()) {
        let mut dice = Dice(seed);
        let networks = ["a", "b", "c"]
            .map(|name| Network::parse(name, &[dice.pick(&ranges), dice.pick(&ranges)]).unwrap());
        let policies: Vec<_> = (0..count).map(|number| dice.draw_policy(number, &networks)).collect();

        let mut world = World::new();
        world.join(ANN, 1);
        for command in networks.iter().cloned().map(SetNetwork).chain(policies.iter().cloned().map(SetPolicy))
        {
            world.change(command).unwrap();
        }
        world.rows.put(&tables::DIRECTORY.key(acme(), DIRECTORY.uuid().as_bytes()), &[]);

        for _ in 0..150 {
            let circumstances = Circumstances {
                assurance: dice.pick(&Assurance::ALL),
                address: dice.pick(&addresses).parse().ok(),
                authenticated: dice.pick(&[Authenticated::At(Timestamp(0)), Authenticated::NotApplicable]),
                now: Timestamp(dice.pick(&[299_999, 300_000, 600_000])),
            };
            let case = Case { who: dice.pick(&principals), target: dice.pick(&targets), circumstances };
            compare(&world.rows, &case, &policies, &networks, seed);
        }
    }
}

#[test]
fn a_denial_beats_assurance_which_beats_age() {
    let order = [
        Unmet::Deny,
        Unmet::Assurance(Assurance::Passkey),
        Unmet::Assurance(Assurance::TwoFactors),
        Unmet::MaxAge(SHORTEST_MAX_AGE),
        Unmet::MaxAge(LONGEST_MAX_AGE),
    ];
    assert!(order.is_sorted_by(|first, second| first.rank() < second.rank()));
}

#[test]
fn only_an_enforced_policy_with_a_target_requires_mfa_of_a_user() {
    let mut world = World::new();
    let mfa = AccessPolicy { require: Some(Requirement::TwoFactors), ..office_only() };

    for (policy, is_required) in [
        (AccessPolicy { administration: true, ..mfa.clone() }, true),
        (AccessPolicy { administration: true, applications: Applications::All, ..mfa.clone() }, true),
        (AccessPolicy { state: PolicyState::ReportOnly, ..mfa.clone() }, false),
        (AccessPolicy { applications: Applications::NONE, ..mfa }, false),
        (office_only(), false),
    ] {
        world.change(SetPolicy(policy.clone())).unwrap();
        let found = find_mfa_policy(&world.rows, acme(), person(ANN), None).unwrap();
        assert_eq!(found.is_some(), is_required, "{policy:?}");
    }
}
