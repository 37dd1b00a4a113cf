//! Tests what access policies do to the sessions of applications.

use super::logouts::{signed_in, target};
use super::*;
use crate::GroupId;
use crate::access_policy::AccessPolicyCommand::{DeletePolicy, SetNetwork, SetPolicy, Suspend};
use crate::access_policy::{
    AccessPolicy, Applications, Case, Circumstances, Network, Outcome, PolicyName, PolicyState, Requirement,
    Target, forecast, report,
};
use crate::audit::{Observation, Trail};
use crate::credential::Basis;
use crate::group::{GroupCommand, NewGroup};
use crate::openid::assurance::Assurance;

pub(super) const OFFICE: &str = "203.0.113.7";
pub(super) const HOME: &str = "198.51.100.7";
const EXEMPT: GroupId = GroupId::new(Uuid::from_u128(77));

pub(super) fn outside_office(require: Requirement) -> AccessPolicy {
    AccessPolicy {
        name: PolicyName::parse("outside").unwrap(),
        applications: Applications::Listed([orders()].into()),
        administration: false,
        except_groups: [EXEMPT].into(),
        outside: Some([Network::parse("office", &[OFFICE]).unwrap().name].into()),
        require: Some(require),
        max_age: None,
        state: PolicyState::Enforced,
    }
}

fn recent_sign_in() -> AccessPolicy {
    AccessPolicy {
        require: None,
        max_age: Some(Lifetime::from_secs(300)),
        ..outside_office(Requirement::Deny)
    }
}

pub(super) fn set_policy(policy: AccessPolicy) -> Action {
    Action::AccessPolicy(SetPolicy(policy))
}

fn delete_policy() -> Action {
    Action::AccessPolicy(DeletePolicy(recent_sign_in().name))
}

pub(super) fn set_office(range: &str) -> Action {
    Action::AccessPolicy(SetNetwork(Network::parse("office", &[range]).unwrap()))
}

fn join() -> Action {
    Action::Group(GroupCommand::AddMember { group: EXEMPT, member: Principal::User(user(2)) })
}

/// User 2 is signed in in browser 1, and has no session at `orders`.
pub(super) fn with_office() -> World {
    let mut world = signed_in(&["openid"]);
    world.by(2, 1, OpenIdCommand::Disconnect { client: orders() }).unwrap();
    world.deliver();

    let name = Label::parse("exempt").unwrap();
    world.act(Action::Group(GroupCommand::Create(NewGroup { id: EXEMPT, name, description: None })));
    world.act(set_office("203.0.113.0/24"));
    world
}

pub(super) fn in_browser() -> Actor {
    Actor::SignedIn { principal: Principal::User(user(2)), session: session(1) }
}

impl World {
    pub(super) fn execute_from(
        &mut self,
        address: &str,
        by: Actor,
        action: Action,
    ) -> Result<Reply, Rejection> {
        self.now += 1;
        let command =
            Command { account: account(), by, origin: Origin::default(), expect: Vec::new(), action };
        self.rows.apply_from(Timestamp(self.now), &command, address.parse().ok())
    }

    fn opens_from(&mut self, address: &str, id: u8) -> bool {
        self.redeems_from(address, self.code(id, 1, &["openid"]))
    }

    fn redeems_from(&mut self, address: &str, code: Redemption) -> bool {
        let redeem = OpenIdCommand::RedeemCode(code);
        self.execute_from(address, Actor::System, Action::OpenId(redeem)).is_ok()
    }

    /// Opens session 13.
    fn opens_device(&mut self, of_browser: &str, of_device: &str) -> bool {
        let code = self.allow_device(of_browser, 13);
        self.redeems_from(of_device, code)
    }

    fn allow_device(&mut self, of_browser: &str, id: u8) -> Redemption {
        let client_name = Label::parse("Orders").unwrap();
        let new = NewDeviceRequest {
            code: hash(id),
            client: orders(),
            client_name,
            scopes: Vec::new(),
            resources: Vec::new(),
            address: None,
        };
        self.system(OpenIdCommand::RequestDevice(new)).unwrap();
        let expires_at = Timestamp(self.now).plus(device::DEVICE_LIFETIME);
        let allow = OpenIdCommand::DecideDevice { code: hash(id), is_allowed: true };
        self.execute_from(of_browser, in_browser(), Action::OpenId(allow)).unwrap();

        Redemption { expires_at, ..self.code(id, 1, &[]) }
    }

    /// What the test of a case says.
    fn is_explained_as_allowed(&self, circumstances: Circumstances) -> bool {
        let client = orders();
        let case =
            Case { who: Principal::User(user(2)), target: Target::Application(&client), circumstances };
        let results = case.explain(&self.rows, account()).unwrap();
        !results
            .iter()
            .any(|one| one.state == PolicyState::Enforced && matches!(one.outcome, Outcome::Violated(_)))
    }
}

fn compare_ways(policy: AccessPolicy, address: &str, age_s: u64, is_exempt: bool) {
    let label = format!("{policy:?} at {address} after {age_s} s, exempt: {is_exempt}");
    let mut world = with_office();
    if is_exempt {
        world.act(join());
    }
    assert!(world.opens_from(address, 11));
    world.act(set_policy(policy));
    world.now += age_s * SECOND;

    let now = Timestamp(world.now);
    let browser = sessions::find(&world.rows, account(), session(1)).unwrap().unwrap().value;
    let at = |text: &str| {
        Circumstances::of_session(&world.rows, account(), &browser, text.parse().ok(), now).unwrap()
    };
    let expected = world.is_explained_as_allowed(at(address));
    let binds = Basis::of_bound_password(user(2), &orders()).holds(&world.rows, account(), now).unwrap();
    assert_eq!(
        binds,
        world.is_explained_as_allowed(Circumstances::of_bind(Assurance::Password, now)),
        "{label}"
    );

    let exchange = Program {
        session: session(20),
        client: orders(),
        subject: Some(session(11)),
        key: None,
        scopes: Vec::new(),
        resources: Vec::new(),
        access: Lifetime::from_secs(60),
    };
    let mut other = World { rows: world.rows.clone(), now: world.now };
    let ways = [
        world.is_live(11),
        world.refresh(0, 11, 21).is_ok(),
        world.system(OpenIdCommand::OpenProgram(exchange)).is_ok(),
        world.opens_from(address, 12),
        world.opens_device(address, OFFICE),
        other.opens_device(OFFICE, address),
    ];
    assert_eq!(ways, [expected; 6], "{label}");
}

#[test]
fn each_way_in_agrees_with_the_evaluation() {
    for policy in Requirement::ALL.map(outside_office).into_iter().chain([recent_sign_in()]) {
        for state in PolicyState::ALL {
            for address in [OFFICE, HOME, "unknown"] {
                for (age_s, is_exempt) in [(0, false), (300, false), (300, true)] {
                    compare_ways(AccessPolicy { state, ..policy.clone() }, address, age_s, is_exempt);
                }
            }
        }
    }
}

#[test]
fn each_loss_ends_the_session_for_good_with_a_logout_token() {
    let deny = outside_office(Requirement::Deny);
    let leave = Action::Group(GroupCommand::RemoveMember { group: EXEMPT, member: Principal::User(user(2)) });
    for (address, loss) in [
        (OFFICE, set_policy(AccessPolicy { outside: None, ..deny.clone() })),
        (OFFICE, set_office("203.0.113.128/25")),
        (HOME, leave),
        (HOME, Action::Group(GroupCommand::Delete { group: EXEMPT })),
    ] {
        let mut world = with_office();
        if address == HOME {
            world.act(join());
        }
        assert!(world.opens_from(address, 11));
        world.act(set_policy(deny.clone()));
        assert!(world.is_live(11) && world.deliver().is_empty(), "{loss:?}");

        world.act(loss.clone());
        assert_eq!(world.deliver(), [target(1)], "{loss:?}");
        assert_eq!(tables::SIGN_IN_TERMS.count(&world.rows, account(), &[], 1), 0);
        world.act(delete_policy());
        assert!(!world.is_live(11) && world.is_live(1), "{loss:?}");
    }
}

#[test]
fn nothing_revives_a_session_that_got_too_old() {
    for gain in [delete_policy(), join(), set_office(HOME)] {
        let mut world = with_office();
        assert!(world.opens_from(HOME, 11));
        world.act(set_policy(recent_sign_in()));
        assert!(world.opens_from(HOME, 12) && world.is_live(11));

        world.now += 300 * SECOND;
        world.act(gain);
        assert!(!world.is_live(11) && !world.is_live(12));
    }
}

#[test]
fn nothing_loosens_a_policy_for_applications_during_a_sweep() {
    let mut world = with_office();
    world.act(set_policy(AccessPolicy { administration: true, ..outside_office(Requirement::Deny) }));
    tables::REVOCATION_SWEEP.put(&mut world.rows, account(), &[], &revocation::Sweep::Targets(None)).unwrap();

    for gain in [delete_policy(), set_office("203.0.0.0/16"), Action::AccessPolicy(Suspend)] {
        assert_eq!(world.execute(Actor::System, gain), Err(Rejection::RevocationPending));
    }

    world.system(OpenIdCommand::ContinueRevocation).unwrap();
    assert_eq!(world.execute(Actor::System, Action::AccessPolicy(Suspend)), Ok(Reply::Changed(true)));
}

#[test]
fn a_policy_for_administration_alone_is_suspended_during_a_sweep() {
    let mut world = with_office();
    let policy = outside_office(Requirement::Deny);
    world.act(set_policy(AccessPolicy { applications: Applications::NONE, administration: true, ..policy }));
    tables::REVOCATION_SWEEP.put(&mut world.rows, account(), &[], &revocation::Sweep::Targets(None)).unwrap();

    assert_eq!(world.execute(Actor::System, Action::AccessPolicy(Suspend)), Ok(Reply::Changed(true)));
}

#[test]
fn a_remembered_device_is_no_recent_sign_in_for_administration() {
    use crate::openid::session::{Factor, SessionProof};

    let mut world = with_office();
    super::factors::add_app(&mut world, &in_browser(), user(2));
    world.act(set_policy(AccessPolicy { administration: true, ..recent_sign_in() }));
    let at = Timestamp(world.now);

    for (factors, is_withheld) in
        [(vec![Factor::Password], true), (vec![Factor::Password, Factor::Totp], false)]
    {
        let proof = SessionProof { at, factors };
        tables::SESSION_PROOF.put(&mut world.rows, account(), session(1).uuid().as_bytes(), &proof).unwrap();
        let caller = crate::authority::caller(&world.rows, account(), &in_browser(), None, at).unwrap();
        assert_eq!(caller.withheld().is_some(), is_withheld);
    }
}

#[test]
fn a_report_only_policy_has_a_forecast_and_a_report() {
    let mut world = with_office();
    let name = recent_sign_in().name;
    world.act(set_policy(AccessPolicy {
        state: PolicyState::ReportOnly,
        ..outside_office(Requirement::Deny)
    }));
    assert!(world.opens_from(OFFICE, 11) && world.opens_from(HOME, 12));
    assert_eq!(forecast::of(&world.rows, account(), &name, Timestamp(world.now)).unwrap().sessions, 1);

    let seen = Observation {
        trail: Trail::Checks,
        by: in_browser(),
        origin: Origin::default(),
        action: report::REPORTED.to_owned(),
        target: "client/orders".to_owned(),
        success: true,
        detail: format!("policy outside: denies, address {HOME}"),
        count: 1,
        used: None,
    };
    world.act(Action::Observe(vec![seen.clone(), seen]));
    let now = Timestamp(world.now);
    let found = report::of(&world.rows, account(), &name, now).unwrap();
    assert_eq!(found.principals.len(), 1);
    assert_eq!(found.targets[0].value, Some(orders()));
    assert_eq!(found.addresses[0].value.unwrap().to_string(), HOME);
    assert!(
        report::of(&world.rows, account(), &name, now.plus(report::PERIOD)).unwrap().principals.is_empty()
    );

    let mut restored = world.rows.clone();
    let why = crate::restore::Renewal::Restored { keep_api_keys: false };
    crate::restore::renew(&mut restored, now, 1_000, why, "").unwrap();
    assert_eq!(report::of(&restored, account(), &name, now), Ok(found), "a new cluster has the same report");
    expiry::prune(&mut restored, account(), now.plus(report::PERIOD).plus(report::PERIOD), usize::MAX)
        .unwrap();
    assert_eq!(tables::POLICY_REPORT.count(&restored, account(), &[], 1), 0);

    world.act(delete_policy());
    assert_eq!(tables::POLICY_REPORT.count(&world.rows, account(), &[], 1), 0);
}

#[test]
fn each_device_is_judged_by_the_address_of_its_own_approval() {
    let mut world = with_office();
    world.act(set_policy(outside_office(Requirement::Deny)));
    let from_home = world.allow_device(HOME, 13);
    let from_office = world.allow_device(OFFICE, 14);

    assert!(!world.redeems_from(OFFICE, from_home));
    assert!(world.redeems_from(OFFICE, from_office));
}

#[test]
fn only_the_browser_outside_is_signed_out_of_the_application() {
    let mut world = with_office();
    world.sign_in(2, 2);
    assert!(world.opens_from(OFFICE, 11));
    assert!(world.redeems_from(HOME, world.code(12, 2, &["openid"])));

    world.act(set_policy(outside_office(Requirement::Deny)));
    assert_eq!(world.deliver(), [target(2)]);
}

#[test]
fn the_address_of_a_service_account_counts_once_there_is_a_network() {
    let mut world = super::optimistic::machine_world();
    let opens = |world: &mut World, address: &str, id: u128| {
        let open = OpenIdCommand::OpenProgram(super::optimistic::grant(world, id).program);
        world.execute_from(address, Actor::System, Action::OpenId(open)).is_ok()
    };
    assert!(opens(&mut world, OFFICE, 20));
    assert_eq!(tables::SESSION_TERMS.count(&world.rows, account(), &[], 1), 0);

    world.act(set_office(OFFICE));
    world.act(set_policy(AccessPolicy { except_groups: [].into(), ..outside_office(Requirement::Deny) }));
    assert!(opens(&mut world, OFFICE, 21));
    assert!(!opens(&mut world, HOME, 22));
}

#[test]
fn no_terms_are_stored_during_a_rolling_upgrade() {
    let mut world = World::new(Vec::new());
    tables::LEVEL.put(&mut world.rows, &[], &(level::ACCESS_POLICIES - 1)).unwrap();
    world.sign_in(2, 1);

    assert!(world.opens_device("unknown", "unknown"));
    assert_eq!(tables::SESSION_TERMS.count(&world.rows, account(), &[], 1), 0);
    assert_eq!(tables::SIGN_IN_TERMS.count(&world.rows, account(), &[], 1), 0);
}
