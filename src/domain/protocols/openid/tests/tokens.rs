//! Tests what keeps tokens and assertions from being used again.

use super::*;
use crate::openid::client::GroupsClaim;
use crate::rows::{is_row, prefix_of};

fn set_enabled(world: &mut World, is_enabled: bool) {
    let settings = vec![ClientSetting::IsEnabled(is_enabled)];
    world.system(OpenIdCommand::UpdateClient { client: orders(), settings }).unwrap();
}

#[test]
fn enabling_a_client_brings_no_session_back() {
    for (level, comes_back) in [(level::CLIENT_SESSIONS - 1, true), (level::CLIENT_SESSIONS, false)] {
        let mut world = World::new(Vec::new());
        tables::LEVEL.put(&mut world.rows, &[], &(level::CLIENT_SESSIONS - 1)).unwrap();
        world.sign_in(2, 1);
        world.redeem(&world.code(10, 1, &["openid", session::OFFLINE_ACCESS])).unwrap();
        set_enabled(&mut world, false);
        tables::LEVEL.put(&mut world.rows, &[], &level).unwrap();
        set_enabled(&mut world, true);
        assert_eq!(world.is_live(10), comes_back);
        world.redeem(&world.code(11, 1, &["openid"])).unwrap();
        set_enabled(&mut world, true);
        assert!(world.is_live(11), "a client that is enabled already keeps its sessions");
    }
}

#[test]
fn unblocking_a_self_registered_client_brings_no_session_back() {
    let mut world = World::new(Vec::new());
    world.system(OpenIdCommand::ChangeSettings(vec![OpenIdSetting::DocumentHosts(labels(&["*"]))])).unwrap();
    world.sign_in(2, 1);
    let (client, client_name) = (ClientId::of_document("a").unwrap(), Label::parse("Editor").unwrap());
    let (scopes, resources) = (labels(&["openid"]), Vec::new());
    world
        .by(2, 1, OpenIdCommand::GiveConsent { client: client.clone(), client_name, scopes, resources })
        .unwrap();
    world.redeem(&Redemption { client: client.clone(), ..world.code(10, 1, &["openid"]) }).unwrap();
    assert!(world.is_live(10));
    let block = NewClient { id: client.clone(), ..new_client(vec![ClientSetting::IsEnabled(false)]) };
    world.system(OpenIdCommand::CreateClient(block)).unwrap();
    world.system(OpenIdCommand::DeleteClient { client }).unwrap();
    assert!(!world.is_live(10));
}

#[test]
fn an_assertion_is_accepted_once_and_its_row_goes_after_its_expiry() {
    let mut world = World::new(Vec::new());
    let using =
        |id, expires_at| OpenIdCommand::UseAssertion { id: [id; 16], expires_at: Timestamp(expires_at) };
    let end = world.now + 60 * SECOND;
    assert_eq!(world.system(using(1, end)), Ok(Reply::Done));
    assert_eq!(world.system(using(1, end + SECOND)), Err(Rejection::BadCredentials));
    world.now = end;
    assert_eq!(world.system(using(2, end + SECOND)), Ok(Reply::Done));
    assert_eq!(tables::USED_ASSERTION.count(&world.rows, account(), &[], 9), 1);
    assert_eq!(world.system(using(1, end)), Err(Rejection::BadCredentials));
}

#[test]
fn the_first_key_in_the_log_binds_a_refresh_token() {
    let mut world = World::new(Vec::new());
    world.sign_in(2, 1);
    world.redeem(&world.code(10, 1, &["openid"])).unwrap();
    let succession = Succession { presented: token(10), next: hash(20) };
    let with = |key| OpenIdCommand::RefreshWithKey { succession, key: Label::parse(key).unwrap() };
    assert!(is_opened(&world.system(with("first"))));
    assert!(is_opened(&world.system(with("first"))), "a lost response is repeated");
    assert_eq!(world.system(with("second")), Err(Rejection::BadRefreshToken));
    let own = session::find(&world.rows, account(), session(10)).unwrap().unwrap();
    assert_eq!(own.key, Label::parse("first").ok());
}

#[test]
fn a_replaced_refresh_token_binds_no_key() {
    let mut world = World::new(Vec::new());
    world.sign_in(2, 1);
    world.redeem(&world.code(10, 1, &["openid"])).unwrap();
    let succession = Succession { presented: token(10), next: hash(20) };

    for (presented, next) in [(10, 20), (20, 30)] {
        assert!(is_opened(&world.refresh(0, presented, next)));
        let late = OpenIdCommand::RefreshWithKey { succession, key: Label::parse("thief").unwrap() };
        assert!(is_opened(&world.system(late)));
        assert_eq!(session::find(&world.rows, account(), session(10)).unwrap().unwrap().key, None);
    }
}

#[test]
fn only_a_client_with_group_names_requires_the_new_level() {
    for (claim, is_old) in [(GroupsClaim::Roles, true), (GroupsClaim::Groups, false)] {
        let settings = vec![ClientSetting::GroupsClaim(claim)];
        let mut world = World::new(settings.clone());
        let key = tables::OPENID_CLIENT.key(account(), b"orders");
        let (rest, value) = (&key[prefix_of(account()).len()..], &world.rows.rows[&key].value);
        assert_eq!(is_row(rest, value, level::CLIENT_SESSIONS - 1), is_old);
        assert_eq!(
            client::find(&world.rows, account(), &orders()).unwrap().unwrap().value.groups_claim,
            claim
        );
        tables::LEVEL.put(&mut world.rows, &[], &(level::CLIENT_SESSIONS - 1)).unwrap();
        let update = OpenIdCommand::UpdateClient { client: orders(), settings };
        assert_eq!(world.system(update), Err(Rejection::UnknownCommand));
    }
}

#[test]
fn a_stored_pattern_may_be_sent_back_in_its_own_field_only() {
    let uris = |text: &str| vec![redirect::RedirectUri::parse(text).unwrap()];
    let old = ClientSetting::RedirectUris(uris("https://a.example/*"));
    let world = World::new(vec![old.clone()]);
    let stored = client::find(&world.rows, account(), &orders()).unwrap().unwrap().value;
    assert_eq!(pattern::check_settings(&[old], Some(&stored)), Ok(()));
    for new in [
        ClientSetting::RedirectUris(uris("https://*.example/cb")),
        ClientSetting::LogoutUris(uris("https://a.example/*")),
    ] {
        assert!(pattern::check_settings(&[new], Some(&stored)).is_err());
    }
}

#[test]
fn a_session_with_an_idle_timeout_lasts_while_it_is_refreshed() {
    let idle = options::ClientOption::RefreshIdle(Some(Lifetime::from_secs(100)));
    let mut world = World::new(vec![ClientSetting::Option(idle)]);
    world.sign_in(2, 1);
    world.redeem(&world.code(10, 1, &["openid"])).unwrap();
    for (id, refresh) in [(11, NewRefresh::Fixed(hash(11))), (12, NewRefresh::None)] {
        world.redeem(&Redemption { refresh, ..world.code(id, 1, &["openid"]) }).unwrap();
    }
    let keep_alive = || OpenIdCommand::KeepAlive { session: session(11) };
    for (presented, next) in [(10, 20), (20, 30)] {
        assert!(is_opened(&world.refresh(99, presented, next)) && is_opened(&world.system(keep_alive())));
    }
    assert_eq!(world.refresh(100, 30, 40), Err(Rejection::BadRefreshToken));
    assert_eq!(world.system(keep_alive()), Err(Rejection::BadRefreshToken));
    assert_eq!([10, 11, 12].map(|id| world.is_live(id)), [false, false, true]);
}
