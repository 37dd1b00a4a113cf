//! Which failed sign-ins raise an alert, and what a flood of them costs.

use super::{SECOND, World, account, new_user, user};
use crate::alert::attempt::RATE_LIMITED;
use crate::alert::spraying::SLOTS;
use crate::alert::{self, Alert, AlertCommand, AlertKind, AlertSettings, AlertSubject};
use crate::audit::{self, Observation, Trail};
use crate::factor::FactorCommand;
use crate::lockout::{RefusedSignIn, Why, beginning_of_hash};
use crate::mail::outbox;
use crate::mail::server::MailServer;
use crate::openid::Base;
use crate::rows::tables;
use crate::session::{Grant, NewRefresh, NewSession};
use crate::sign_in::SignInSetting;
use crate::{Action, Actor, Command, Label, Lifetime, Origin, Timestamp, ldap, level};

const ATTACKER: &str = "203.0.113.7";
const HOUR: u64 = 3_600 * SECOND;

struct Company(World);

fn origin(address: &str) -> Origin {
    Origin { address: Some(address.to_owned()), agent: None }
}

impl Company {
    fn new(users: u128) -> Self {
        let mut world = World::new(Vec::new());
        for number in 3..=users {
            world.execute(Actor::System, Action::CreateUser(new_user(number))).unwrap();
        }
        Self(world)
    }

    fn send(&mut self, origin: Origin, action: Action) {
        self.0.now += 1;
        let command =
            Command { account: account(), by: Actor::Anonymous, origin, expect: Vec::new(), action };
        self.0.rows.apply(Timestamp(self.0.now), &command).unwrap();
    }

    fn fail(&mut self, origin: Origin, who: u128) {
        self.send(origin, Action::RefuseSignIn(RefusedSignIn::new(Some(user(who)), "", Why::WrongPassword)));
    }

    fn try_unknown(&mut self, address: &str, login: u128) {
        self.send(
            origin(address),
            Action::RefuseSignIn(RefusedSignIn::new(None, &format!("nobody-{login}"), Why::Unknown)),
        );
    }

    fn spray(&mut self, address: &str, logins: u128) {
        for login in 0..logins {
            self.try_unknown(address, login);
        }
    }

    fn succeed(&mut self, address: &str, who: u128) {
        let browser = self.0.new_browser(who, self.0.now.into(), 0);
        let new = NewSession {
            refresh: NewRefresh::None,
            grant: Grant::native(Lifetime::from_secs(60)),
            ..browser
        };
        self.send(origin(address), Action::OpenSession(new));
    }

    fn observe(&mut self, action: &str, target: String, success: bool) {
        let seen = Observation {
            trail: Trail::Checks,
            by: Actor::Anonymous,
            origin: origin(ATTACKER),
            action: action.to_owned(),
            target,
            success,
            detail: String::new(),
            count: 1,
            used: None,
        };
        self.0.execute(Actor::System, Action::Observe(vec![seen])).unwrap();
    }

    fn list_alerts(&self) -> Vec<Alert> {
        alert::list_open(&self.0.rows, account(), Timestamp(self.0.now)).unwrap()
    }

    fn list_events(&self) -> Vec<String> {
        let records = audit::list(&self.0.rows, account(), Trail::Acts, 0, usize::MAX).unwrap();
        let raised =
            records.iter().filter(|record| AlertKind::ALL.iter().any(|kind| kind.event() == record.action));
        raised.map(|record| format!("{} {}", record.target, record.detail)).collect()
    }
}

#[test]
fn spraying_raises_one_alert_although_the_attacker_has_a_valid_login() {
    let mut company = Company::new(31);
    for who in 1..=30 {
        company.fail(origin(ATTACKER), who);
        company.succeed(ATTACKER, 31);
        company.succeed(ATTACKER, 31);
    }

    assert_eq!(company.list_events(), ["address/203.0.113.7 users: 10; attempts: 10"]);
    let alert = company.list_alerts().remove(0);
    assert_eq!((alert.count_users(), alert.attempts), (30, 30));
}

#[test]
fn an_office_raises_nothing_until_somebody_sprays_from_it() {
    let mut company = Company::new(500);
    for seed in 0..5 {
        let office = format!("198.51.100.{seed}");
        for who in 1..=500 {
            let [typo, patience, pause, ..] = beginning_of_hash(&format!("{seed} {who}"));
            company.0.now += u64::from(pause) * seed * 10;
            match typo {
                0..13 => company.fail(origin(&office), who),
                13..26 => company.try_unknown(&office, who),
                _ => {}
            }
            if typo >= 26 || patience >= 50 {
                company.succeed(&office, who);
            }
        }
        assert!(company.list_events().is_empty(), "seed {seed}");
    }

    company.spray("198.51.100.4", 33);
    assert_eq!(company.list_events().len(), 1);
}

#[test]
fn a_network_is_an_ipv6_prefix_or_the_peer_of_a_bind() {
    let mut company = Company::new(10);
    for who in 1..=10 {
        company.fail(origin(&format!("2001:db8:{who}::1")), who);
        company.fail(origin(&format!("2001:db8::{who}")), who);
        company.fail(ldap::bind::origin("::ffff:192.0.2.1"), who);
    }

    let expected =
        ["2001:db8::/64", "192.0.2.1"].map(|network| format!("address/{network} users: 10; attempts: 10"));
    assert_eq!(company.list_events(), expected);
}

#[test]
fn binds_with_app_passwords_offset_the_failures_at_their_application() {
    let mut company = Company::new(40);
    for who in 1..=20 {
        company.fail(ldap::bind::origin(ATTACKER), who);
        company.observe("ldap.bind", format!("client/mail user/{}", user(who + 20)), true);
        company.observe("ldap.bind", format!("client/mail user/{}", user(who + 40)), true);
    }
    assert!(company.list_events().is_empty());
}

#[test]
fn rate_limited_attempts_count_only_beside_failures_and_do_not_displace_them() {
    let mut company = Company::new(3);
    for who in 1..=3 {
        for login in 0..70 {
            let refused = RefusedSignIn::new(None, &format!("{who}-{login}"), Why::Unknown);
            company.observe(RATE_LIMITED, crate::audit::tried(&refused), false);
        }
        assert!(company.list_events().is_empty());
        company.fail(origin(ATTACKER), who);
    }
    assert_eq!(company.list_events().len(), 1);
}

#[test]
fn rate_limited_attempts_evict_no_other_network() {
    let mut company = Company::new(2);
    company.spray("198.51.100.1", 9);
    for login in 0..=SLOTS {
        company.observe(RATE_LIMITED, format!("login/{login:04x}"), false);
    }

    company.try_unknown("198.51.100.1", 9);
    assert_eq!(company.list_events(), ["address/198.51.100.1 users: 10; attempts: 10"]);
}

#[test]
fn failures_and_their_alerts_wait_for_no_holder_of_a_lease() {
    let mut company = Company::new(2);
    crate::lease::tests::add_holder(&mut company.0.rows);
    let before = crate::lease::waiting_revision(&company.0.rows);

    company.spray(ATTACKER, 10);
    for _ in 0..15 {
        company.fail(origin(ATTACKER), 2);
    }
    company.observe("ldap.bind", "client/mail".to_owned(), false);

    assert_eq!(company.list_events().len(), 2);
    assert_eq!(crate::lease::waiting_revision(&company.0.rows), before);
}

#[test]
fn passwords_and_codes_from_any_address_count_for_their_user_for_an_hour() {
    let mut company = Company::new(2);
    company.succeed("192.0.2.1", 2);
    for _ in 0..2 {
        company.0.now += HOUR;
        for host in 0..14 {
            company.fail(origin(&format!("203.0.113.{host}")), 2);
            company.succeed("192.0.2.1", 2);
        }
    }
    assert!(company.list_events().is_empty());

    let proven_at = Timestamp(company.0.now);
    company.send(origin(ATTACKER), Action::Factor(FactorCommand::Refuse { user: user(2), proven_at }));
    assert_eq!(company.list_events(), [format!("user/{} users: 1; attempts: 15", user(2))]);
}

#[test]
fn a_dismissed_alert_returns_after_a_day_and_an_open_one_expires() {
    let mut company = Company::new(2);
    company.spray(ATTACKER, 10);
    let id = company.list_alerts()[0].id;
    company.0.execute(Actor::System, Action::Alert(AlertCommand::Dismiss { id })).unwrap();

    for (hours, open) in [(23, 0), (1, 1)] {
        company.0.now += hours * HOUR;
        company.spray(ATTACKER, 10);
        assert_eq!(company.list_alerts().len(), open);
    }

    company.0.now += 7 * 24 * HOUR;
    assert!(company.list_alerts().is_empty());
}

#[test]
fn a_flood_of_addresses_has_bounded_rows_and_hides_no_sprayer() {
    let mut company = Company::new(2);
    for network in 0..SLOTS + 1_000 {
        company.try_unknown(&format!("2001:db8:{network:x}::1"), 0);
        if network >= SLOTS && network.is_multiple_of(100) {
            company.try_unknown(ATTACKER, network.into());
        }
    }

    assert_eq!(company.list_events(), ["address/203.0.113.7 users: 10; attempts: 10"]);
    assert!(
        tables::ALERT_STATE.count(&company.0.rows, account(), &[], usize::MAX) <= 2 * usize::from(SLOTS) + 3
    );
}

#[test]
fn a_flood_of_sprayers_raises_few_alerts_and_a_summary() {
    let mut company = Company::new(2);
    for hour in 1..=6 {
        for host in 0..25 {
            company.spray(&format!("10.0.{hour}.{host}"), 10);
        }
        assert_eq!(company.list_events().len(), hour * 20 + 1);
        company.0.now += HOUR;
    }

    let alerts = company.list_alerts();
    assert_eq!(alerts.len(), 100);
    assert!(alerts.iter().any(|alert| alert.subject == AlertSubject::Many(AlertKind::PasswordSpraying)));
}

#[test]
fn nothing_is_stored_with_thresholds_of_zero_or_during_an_upgrade() {
    let mut disabled = Company::new(2);
    let off = AlertSettings { spraying_users: 0, user_failures: 0, sends_email: false };
    disabled.0.execute(Actor::System, Action::ChangeSignIn(vec![SignInSetting::Alerts(off)])).unwrap();
    let mut older = Company::new(2);
    tables::LEVEL.put(&mut older.0.rows, &[], &(level::ALERTS - 1)).unwrap();

    for mut company in [disabled, older] {
        company.fail(origin(ATTACKER), 2);
        assert_eq!(tables::ALERT_STATE.count(&company.0.rows, account(), &[], 1), 0);
    }
}

#[test]
fn emails_are_opt_in_and_few() {
    for (sends_email, expected) in [(false, 0), (true, 5)] {
        let mut company = Company::new(2);
        let url = Label::parse("https://id.example.com").unwrap();
        let server = MailServer {
            url: url.clone(),
            user: None,
            password: None,
            from: url.clone(),
            reply_to: None,
            rate: 300,
        };
        tables::MAIL_SERVER.put(&mut company.0.rows, &[], &server).unwrap();
        tables::OPENID_BASE.put(&mut company.0.rows, &[], &Base::new(url)).unwrap();
        let setting = SignInSetting::Alerts(AlertSettings { sends_email, ..AlertSettings::default() });
        company.0.execute(Actor::System, Action::ChangeSignIn(vec![setting])).unwrap();

        for host in 0..20 {
            company.spray(&format!("10.0.0.{host}"), 10);
            company.0.now += HOUR / 6;
        }
        assert_eq!(outbox::list(&company.0.rows, account(), None, 99).unwrap().len(), expected);
    }
}

#[test]
fn a_block_covers_an_ipv6_network_and_expires() {
    let mut company = Company::new(2);
    let address = alert::block::parse_address("2001:db8::/64").unwrap();
    company.0.execute(Actor::System, Action::Alert(AlertCommand::Block { address })).unwrap();

    for (from, hours, is_blocked) in
        [("2001:db8::7", 167, true), ("2001:db8:0:1::7", 0, false), ("2001:db8::7", 169, false)]
    {
        let now = Timestamp(company.0.now + hours * HOUR);
        let found = alert::block::find_for(&company.0.rows, account(), &origin(from), now).unwrap();
        assert_eq!(found.is_some(), is_blocked, "{from} after {hours} hours");
    }
}
