//! When a provider is stale, and what follows.

use super::{ACCOUNT, ANN, SESSION, World};
use crate::directory::ldap::freshness::{self, Freshness};
use crate::directory::ldap::sync::{self, Report, State};
use crate::directory::ldap::{LdapChanges, LdapOptions, LdapSourceCommand};
use crate::federation::{FederationCommand, ProtocolChanges, ProviderChanges, ProviderFlag, provider};
use crate::rows::tables;
use crate::session::{self, Method, Session};
use crate::{Action, Lifetime, Rejection, Reply};

impl World {
    fn pass_minutes(&mut self, minutes: u64) {
        self.now = self.now.plus(Lifetime::from_secs(minutes * 60));
    }

    fn freshness(&self) -> Freshness {
        let provider = provider::existing(&self.rows, ACCOUNT, &self.provider).unwrap();
        freshness::of(&self.rows, ACCOUNT, &provider).unwrap()
    }

    fn request_sync(&mut self, is_dry_run: bool) {
        let provider = self.provider.clone();
        let request = LdapSourceCommand::RequestSync { provider, is_dry_run, is_confirmed: false };
        self.run(Action::LdapSource(request)).unwrap();
    }

    fn run_sync(&mut self, is_dry_run: bool, state: State) {
        self.request_sync(is_dry_run);
        let run = sync::find(&self.rows, ACCOUNT, self.provider.uid).unwrap().unwrap().id;
        let report = Box::new(Report { state, ..Report::default() });
        let finish = LdapSourceCommand::FinishSync { provider: self.provider.clone(), run, report };
        self.run(Action::LdapSource(finish)).unwrap();
    }

    fn report_stale(&mut self) -> bool {
        let command = LdapSourceCommand::ReportStale { provider: self.provider.clone() };
        self.run(Action::LdapSource(command)).unwrap() == Reply::Changed(true)
    }

    fn set_schedule(&mut self, minutes: u32, limit: Option<u32>) -> Result<Reply, Rejection> {
        let ldap = LdapChanges { sync_minutes: Some(minutes), ..LdapChanges::default() };
        let changes =
            ProviderChanges { protocol: Some(ProtocolChanges::Ldap(ldap)), ..ProviderChanges::default() };
        let provider = self.provider.clone();
        let Some(max_sync_age_minutes) = limit else {
            return self.run(Action::Federation(FederationCommand::update_provider(provider, changes, None)));
        };

        let options = LdapOptions { max_sync_age_minutes, ..LdapOptions::default() };
        self.run(Action::Federation(FederationCommand::UpdateProviderWithFlags {
            provider,
            changes: Box::new(changes),
            options: None,
            flags: vec![ProviderFlag::Ldap(Box::new(options))],
        }))
    }

    fn set_enabled(&mut self, is_enabled: bool) {
        let changes = ProviderChanges { is_enabled: Some(is_enabled), ..ProviderChanges::default() };
        let command = FederationCommand::update_provider(self.provider.clone(), changes, None);
        self.run(Action::Federation(command)).unwrap();
    }

    fn open_session(&mut self) -> Session {
        self.sign_in(self.proof()).unwrap();
        session::find(&self.rows, ACCOUNT, SESSION).unwrap().unwrap().value
    }
}

#[test]
fn only_a_real_sync_that_is_done_is_complete() {
    let mut world = World::new(false);
    assert_eq!(world.freshness().last_complete_at, None);
    world.run_sync(false, State::Done);
    let completed = world.now;

    for (is_dry_run, state) in [(true, State::Done), (false, State::Held), (false, State::Failed)] {
        assert!(!world.freshness().is_stale(world.now));
        world.pass_minutes(15);
        world.run_sync(is_dry_run, state);
        assert_eq!(world.freshness().last_complete_at, Some(completed));
    }
    assert!(world.freshness().is_stale(world.now) && !world.freshness().is_over_limit(world.now));
}

#[test]
fn after_an_upgrade_the_age_counts_from_the_last_sync() {
    for state in [State::Done, State::Failed] {
        let mut world = World::new(false);
        world.pass_minutes(1_000);
        world.run_sync(false, state);
        let ended = world.now;
        tables::LDAP_FRESHNESS.delete(&mut world.rows, ACCOUNT, world.provider.uid.uuid().as_bytes());

        world.pass_minutes(15);
        world.run_sync(false, State::Failed);
        assert_eq!(world.freshness().last_complete_at, (state == State::Done).then_some(ended));
        assert_eq!(world.freshness().age_seconds(world.now), Some(902));
    }
}

#[test]
fn a_provider_without_scheduled_syncs_is_never_stale() {
    let mut world = World::new(false);
    world.pass_minutes(46);
    assert!(world.freshness().is_stale(world.now));

    world.set_enabled(false);
    assert_eq!(world.freshness().age_seconds(world.now), None);
    world.set_enabled(true);
    world.set_schedule(0, None).unwrap();
    assert!(!world.freshness().is_stale(world.now));
}

#[test]
fn a_stale_provider_is_reported_once_and_after_the_overdue_sync_had_its_chance() {
    let mut world = World::new(false);
    world.pass_minutes(46);
    assert!(!world.report_stale());
    world.request_sync(false);
    assert!(!world.report_stale());
    world.pass_minutes(5);
    assert!(world.report_stale());

    world.run_sync(false, State::Failed);
    assert!(!world.report_stale());

    world.run_sync(false, State::Done);
    assert!(!world.report_stale());
    world.pass_minutes(46);
    world.run_sync(false, State::Held);
    assert!(world.report_stale());
}

#[test]
fn the_limit_must_fit_the_interval_after_all_changes() {
    let mut world = World::new(false);
    world.set_schedule(15, Some(30)).unwrap();
    for (minutes, limit) in [(16, None), (0, None), (60, Some(30))] {
        let rejection = world.set_schedule(minutes, limit).unwrap_err();
        assert!(matches!(rejection, Rejection::Invalid { field, .. } if field == "max_sync_age_minutes"));
    }
    for (minutes, limit) in [(60, 120), (5, 10), (0, 0)] {
        world.set_schedule(minutes, Some(limit)).unwrap();
    }
}

#[test]
fn the_limit_stops_refreshes_except_for_those_who_can_repair_the_provider() {
    let mut world = World::new(false);
    world.set_schedule(15, Some(30)).unwrap();
    world.run_sync(false, State::Done);
    let session = world.open_session();
    let check = |world: &World| freshness::check_refresh(&world.rows, ACCOUNT, &session, world.now);

    world.pass_minutes(29);
    assert_eq!(check(&world), Ok(()));
    world.pass_minutes(1);
    assert_eq!(check(&world), Err(Rejection::DirectoryStale));
    world.make_administrator(ANN);
    assert_eq!(check(&world), Ok(()));
}

#[test]
fn over_the_limit_only_a_recent_sign_in_at_the_directory_gives_single_sign_on() {
    let mut world = World::new(false);
    world.set_schedule(15, Some(30)).unwrap();
    world.pass_minutes(31);
    let session = world.open_session();
    let allows = |world: &World, session: &Session| {
        freshness::allows_single_sign_on(&world.rows, ACCOUNT, session, world.now).unwrap()
    };

    assert!(allows(&world, &session));
    assert!(!allows(&world, &Session { method: Method::Password, ..session.clone() }));
    world.pass_minutes(10);
    assert!(!allows(&world, &session));
    world.run_sync(false, State::Done);
    assert!(allows(&world, &session));
}
