//! Tests which applications get logout tokens, and when.

use super::*;
use crate::leader_work::{Work, accounts_with};
use crate::openid::logout::{self, TargetKey};
use crate::openid::notice;
use crate::restore::{NewPart, RestoredRow, WholeRestore};
use crate::rows::prefix_of;
use crate::user::UserStatus;
use crate::{RestoreId, upkeep};

const HOUR: u64 = 3_600 * SECOND;
const DAY: u64 = 24 * HOUR;
const OFFLINE: &[&str] = &["openid", session::OFFLINE_ACCESS];

fn listening() -> World {
    let uri = redirect::RedirectUri::parse("https://orders.example.com/signed-out").unwrap();
    World::new(vec![ClientSetting::NoticeUri(Some(uri))])
}

/// User 2 is signed in to `orders` with session 10, in browser 1.
pub(super) fn signed_in(scopes: &[&str]) -> World {
    let mut world = listening();
    world.sign_in(2, 1);
    world.redeem(&world.code(10, 1, scopes)).unwrap();
    world
}

pub(super) fn target(browser: u128) -> TargetKey {
    TargetKey { user: user(2), browser: session(browser), client: orders() }
}

impl World {
    pub(super) fn act(&mut self, action: Action) {
        self.execute(Actor::System, action).unwrap();
    }

    /// Does what the leader does, and returns the tokens that it would send.
    pub(super) fn deliver(&mut self) -> Vec<TargetKey> {
        let mut sent = Vec::new();
        while !accounts_with(&self.rows, Work::Logouts).unwrap().is_empty() {
            let logouts = logout::due(&self.rows, account(), usize::MAX).unwrap();
            sent.extend(logouts.iter().map(|logout| logout.target.clone()));
            self.system(OpenIdCommand::SettleLogouts { logouts }).unwrap();
            self.system(OpenIdCommand::ContinueLogouts).unwrap();
        }
        sent
    }

    fn targets(&self) -> usize {
        tables::LOGOUT_TARGET.count(&self.rows, account(), &[], usize::MAX)
    }
}

fn disable() -> Action {
    Action::SetUserStatus { user: user(2), status: UserStatus::Disabled }
}

fn disable_client() -> Action {
    Action::OpenId(OpenIdCommand::UpdateClient {
        client: orders(),
        settings: vec![ClientSetting::IsEnabled(false)],
    })
}

#[test]
fn every_act_that_ends_access_is_notified_once_even_weeks_later() {
    let password = PasswordHash::new("other".to_owned());
    let acts = [
        disable(),
        Action::DeleteUser { user: user(2) },
        Action::SetPassword { user: user(2), password, history: 0 },
        Action::EndSessions { principal: Principal::User(user(2)), except: None },
        Action::EndSessions { principal: Principal::User(user(2)), except: Some(session(1)) },
        Action::OpenId(OpenIdCommand::Withdraw { user: user(2), client: orders() }),
        Action::OpenId(OpenIdCommand::SignOutExpired { user: user(2), browser: session(1) }),
        disable_client(),
        // This closes the account.
        Action::DeleteUser { user: user(1) },
        Action::Transaction(vec![disable(), disable_client()]),
    ];
    for act in acts {
        for (scopes, later) in
            [(OFFLINE, 0), (OFFLINE, 13 * HOUR), (&["openid"], 13 * HOUR), (&["openid"], 29 * DAY)]
        {
            let mut world = signed_in(scopes);
            world.now += later;
            // Any command deletes the expired sessions.
            world.act(Action::CreateUser(new_user(3)));
            assert_eq!(world.deliver(), [], "expiry is not a logout");
            world.act(act.clone());
            assert_eq!(world.deliver(), [target(1)], "{act:?} {scopes:?} {later}");
        }
    }
}

#[test]
fn other_users_browsers_and_clients_are_not_affected() {
    let mut world = signed_in(&["openid"]);
    for (who, browser) in [(2, 2), (1, 3)] {
        world.sign_in(who, browser);
        world.redeem(&world.code(10 + browser, browser.into(), &["openid"])).unwrap();
    }
    let client = ClientId::parse("order").unwrap();
    world.system(OpenIdCommand::Withdraw { user: user(2), client }).unwrap();
    assert_eq!(world.deliver(), []);
    world.act(Action::EndSession { session: session(2) });
    assert_eq!(world.deliver(), [target(2)]);
    world.act(disable());
    assert_eq!((world.deliver(), world.targets()), (vec![target(1)], 1));
}

#[test]
fn an_offline_session_is_notified_of_the_sign_out_and_of_its_own_end() {
    let mut world = signed_in(OFFLINE);
    world.act(Action::EndSession { session: session(1) });
    assert_eq!(world.deliver(), [target(1)]);
    assert_eq!(logout::awaits_sign_out(&world.rows, account(), user(2), session(1)), Ok(false));
    let again = OpenIdCommand::SignOutExpired { user: user(2), browser: session(1) };
    assert_eq!(world.system(again), Ok(Reply::Changed(false)));
    assert!(world.is_live(10));
    world.act(disable());
    assert_eq!((world.deliver(), world.targets()), (vec![target(1)], 0));
}

#[test]
fn a_revoked_session_is_notified_unless_the_application_revoked_it() {
    let mut world = signed_in(&["openid"]);
    world.redeem(&world.code(11, 1, &["openid"])).unwrap();
    world.act(Action::EndSession { session: session(10) });
    assert_eq!(world.deliver(), []);
    let by = Actor::SignedIn { principal: Principal::User(user(2)), session: session(1) };
    world.execute(by, Action::EndSession { session: session(11) }).unwrap();
    assert_eq!(world.deliver(), [target(1)]);
}

#[test]
fn a_target_expires_30_days_after_the_refresh_token() {
    let mut world = signed_in(OFFLINE);
    world.now += 2 * HOUR + 30 * DAY;
    let mut late = World { rows: world.rows.clone(), now: world.now };
    late.act(disable());
    assert_eq!(late.deliver(), []);
    world.now += DAY + 1;
    world.act(Action::CreateUser(new_user(3)));
    let leftovers = upkeep::find(&world.rows, account(), Timestamp(world.now)).unwrap().unwrap();
    world.act(Action::ClearUp(leftovers));
    assert_eq!((world.targets(), tables::OPENID_EXPIRY.count(&world.rows, account(), &[], 9)), (0, 0));
}

#[test]
fn a_deleted_client_leaves_no_targets_to_its_successor() {
    let mut world = signed_in(OFFLINE);
    world.system(OpenIdCommand::DeleteClient { client: orders() }).unwrap();
    assert_eq!((world.deliver(), world.targets()), (Vec::new(), 0));
}

#[test]
fn many_targets_are_queued_in_bounded_steps_and_later_sign_ins_stay() {
    let mut world = signed_in(&["openid"]);
    let (caller, origin, at) = (Caller::System, Origin::default(), Timestamp(world.now));
    let rows = &mut world.rows;
    let mut context = Context {
        rows,
        level: level::LEVEL,
        account: account(),
        at,
        revision: 1,
        caller: &caller,
        origin: &origin,
        address: None,
    };
    for browser in 100..2_599 {
        logout::track(&mut context, &target(browser), Lifetime(0), false, None).unwrap();
    }
    let queued = |world: &World| logout::due(&world.rows, account(), usize::MAX).unwrap().len();
    world.act(disable_client());
    assert_eq!(queued(&world), 100);
    world.system(OpenIdCommand::ContinueLogouts).unwrap();
    assert_eq!((queued(&world), logout::can_continue(&world.rows, account())), (1_000, Ok(false)));

    let settings = vec![ClientSetting::IsEnabled(true)];
    world.system(OpenIdCommand::UpdateClient { client: orders(), settings }).unwrap();
    let browser = world.new_browser(2, 9_000, 9);
    world.execute(Actor::Anonymous, Action::OpenSession(browser)).unwrap();
    world.redeem(&world.code(11, 9_000, &["openid"])).unwrap();
    let sent = world.deliver();
    assert_eq!((sent.len(), world.targets()), (2_500, 1));
    assert!(!sent.contains(&target(9_000)));
}

#[test]
fn notices_from_before_the_upgrade_become_targets() {
    let mut world = listening();
    tables::LEVEL.put(&mut world.rows, &[], &(level::CLIENT_SESSIONS - 1)).unwrap();
    for browser in 1..=3 {
        world.sign_in(2, browser);
        world.redeem(&world.code(10 + browser, browser.into(), &["openid"])).unwrap();
    }
    world.act(Action::EndSession { session: session(2) });
    let notices = vec![NoticeKey { browser: session(3), client: orders() }];
    assert_eq!(world.system(OpenIdCommand::ForgetNotices { notices }), Ok(Reply::Changed(true)));
    assert_eq!((notice::list(&world.rows, account()).unwrap().len(), world.targets()), (2, 0));

    tables::LEVEL.put(&mut world.rows, &[], &level::CLIENT_SESSIONS).unwrap();
    assert_eq!(logout::can_continue(&world.rows, account()), Ok(true));
    world.system(OpenIdCommand::ContinueLogouts).unwrap();
    assert_eq!((world.deliver(), notice::list(&world.rows, account())), (vec![target(2)], Ok(Vec::new())));
    world.now += 13 * HOUR;
    world.act(disable());
    assert!(world.deliver().contains(&target(1)));
}

#[test]
fn a_restore_notifies_the_current_sign_ins_and_not_those_of_the_backup() {
    let mut world = signed_in(&["openid"]);
    let prefix = prefix_of(account());
    let rows = world.rows.rows.iter().filter_map(|(key, row)| {
        Some(RestoredRow { key: key.strip_prefix(prefix.as_slice())?.to_vec(), value: row.value.clone() })
    });
    let rows: Vec<_> = rows.collect();
    world.act(Action::EndSession { session: session(1) });
    world.deliver();
    world.sign_in(2, 2);
    world.redeem(&world.code(11, 2, &["openid"])).unwrap();
    let (id, count) = (RestoreId::new(Uuid::nil()), rows.len() as u64);
    world.act(Action::BeginRestore { id });
    world.act(Action::RestoreRows(NewPart { id, number: 0, rows }));
    world.act(Action::FinishRestore(WholeRestore { id, parts: 1, rows: count, backup: 1 }));
    assert_eq!(world.deliver(), [target(2)]);
}
