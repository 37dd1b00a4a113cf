//! Tests the limits of an account for the SSO session.

use proptest::prelude::*;

use super::*;
use crate::session::limits::SessionLimits;
use crate::sign_in::SignInSetting;

const HOUR_S: u64 = 3_600;
const DAY_S: u64 = 24 * HOUR_S;

#[derive(Clone, Copy, Debug)]
enum Step {
    SignIn { is_kept: bool },
    Limit { lifetime_s: u64, kept_days: u8 },
    Wait { seconds: u64 },
}

impl World {
    fn limit(&mut self, lifetime_s: u64, kept_days: u8) -> Result<Reply, Rejection> {
        let settings = vec![
            SignInSetting::SessionLifetime(Lifetime::from_secs(lifetime_s)),
            SignInSetting::KeepSignedInDays(kept_days),
        ];
        self.execute(Actor::System, Action::ChangeSignIn(settings))
    }

    /// Signs user 2 in as the hosted pages do.
    fn open_browser(&mut self, id: u8, is_kept: bool) {
        let lifetime = if is_kept { SessionLimits::MAX_KEPT } else { SessionLimits::MAX_LIFETIME };
        let new = NewSession { lifetime, ..self.new_browser(2, id.into(), id) };
        self.execute(Actor::Anonymous, Action::OpenSession(new)).unwrap();
    }
}

#[test]
fn a_shorter_session_ends_the_applications_on_it_except_offline_ones() {
    let mut world = World::new(Vec::new());
    world.open_browser(1, false);
    world.redeem(&world.code(10, 1, &["openid"])).unwrap();
    world.redeem(&world.code(11, 1, &["openid", session::OFFLINE_ACCESS])).unwrap();
    world.now += 600 * SECOND;

    for lifetime_s in [300, 12 * HOUR_S] {
        world.limit(lifetime_s, 30).unwrap();
        assert_eq!([1, 10, 11].map(|id| world.is_live(id)), [false, false, true], "{lifetime_s}");
    }
}

#[test]
fn the_list_of_sessions_has_the_shortened_expiry() {
    let mut world = World::new(Vec::new());
    world.open_browser(1, true);
    let signed_in_at = Timestamp(world.now);
    world.limit(HOUR_S, 0).unwrap();

    let listed = sessions::list(&world.rows, account(), &Principal::User(user(2)), Timestamp(world.now));
    assert_eq!(listed.unwrap()[0].expires_at, signed_in_at.plus(Lifetime::from_secs(HOUR_S)));
}

#[test]
fn a_new_sign_in_in_the_same_browser_starts_the_limit_again() {
    let mut world = World::new(Vec::new());
    world.limit(600, 0).unwrap();
    world.open_browser(1, false);
    world.now += 500 * SECOND;

    let again = OpenIdCommand::SignInBrowser { before: session(1), new: world.new_browser(2, 2, 2) };
    world.execute(Actor::Anonymous, Action::OpenId(again)).unwrap();

    for is_live in [true, false] {
        world.now += 500 * SECOND;
        assert_eq!(world.is_live(1), is_live);
    }
}

#[test]
fn limits_only_shorten() {
    let mut world = World::new(Vec::new());
    assert_eq!(world.limit(12 * HOUR_S, 30), Ok(Reply::Changed(false)));
    for (lifetime_s, kept_days) in [(299, 30), (12 * HOUR_S + 1, 30), (300, 31)] {
        assert!(world.limit(lifetime_s, kept_days).is_err(), "{lifetime_s} {kept_days}");
    }
}

fn step() -> impl Strategy<Value = Step> {
    let lifetime_s = prop::sample::select(vec![300, HOUR_S, 12 * HOUR_S]);
    let kept_days = prop::sample::select(vec![0_u8, 1, 30]);
    let seconds = prop::sample::select(vec![200, 2_000, 8 * HOUR_S, 20 * HOUR_S, 16 * DAY_S]);
    prop_oneof![
        any::<bool>().prop_map(|is_kept| Step::SignIn { is_kept }),
        (lifetime_s, kept_days).prop_map(|(lifetime_s, kept_days)| Step::Limit { lifetime_s, kept_days }),
        seconds.prop_map(|seconds| Step::Wait { seconds }),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, failure_persistence: None, ..ProptestConfig::default() })]

    /// A session lives exactly until it is older than the limit of its sign-in, or than any limit while that was in force.
    #[test]
    fn a_session_lives_until_it_first_exceeds_a_limit(steps in prop::collection::vec(step(), 1..30)) {
        struct Browser { id: u8, at: u64, is_kept: bool, granted_s: u64, is_live: bool }

        let mut world = World::new(Vec::new());
        let mut browsers: Vec<Browser> = Vec::new();
        let (mut plain_s, mut kept_s) = (12 * HOUR_S, Some(30 * DAY_S));

        for (id, step) in (1..).zip(steps) {
            match step {
                Step::SignIn { is_kept } => {
                    world.open_browser(id, is_kept);
                    let kept_s = kept_s.filter(|_| is_kept);
                    let granted_s = kept_s.unwrap_or(plain_s);
                    browsers.push(Browser { id, at: world.now, is_kept: kept_s.is_some(), granted_s, is_live: true });
                }
                Step::Limit { lifetime_s, kept_days } => {
                    world.limit(lifetime_s, kept_days).unwrap();
                    plain_s = lifetime_s;
                    kept_s = (kept_days > 0).then_some(u64::from(kept_days) * DAY_S);
                }
                Step::Wait { seconds } => world.now += seconds * SECOND,
            }

            for browser in &mut browsers {
                let limit_s = kept_s.filter(|_| browser.is_kept).unwrap_or(plain_s).min(browser.granted_s);
                browser.is_live &= world.now < browser.at + limit_s * SECOND;
                prop_assert_eq!(world.is_live(browser.id.into()), browser.is_live, "session {}", browser.id);
            }
        }
    }
}
