//! Tests when the session of an application's own sign-in page becomes a browser's.

use super::*;
use crate::openid::options::ClientOption;

fn set_url(url: Option<&str>) -> ClientSetting {
    ClientSetting::Option(ClientOption::SignInUrl(url.map(|url| Label::parse(url).unwrap())))
}

/// Ann has signed in on the page as session 1, for the request 5.
fn on_page(profile: TokenProfile) -> World {
    let mut world = World::new(vec![set_url(Some("https://shop.example:443/sign-in"))]);
    let mut new = world.new_browser(2, 1, 1);
    new.grant.profile = profile;
    new.grant.scope.push(own_page::scope_for(session(5)).unwrap());
    world.execute(Actor::Anonymous, Action::OpenSession(new)).unwrap();
    world
}

impl World {
    fn complete(&mut self, request: u128, profile: TokenProfile) -> bool {
        let mut new = self.new_browser(2, request, 2);
        new.proof = Proof::OwnPage { user: user(2), session: session(1), client: orders() };
        new.grant.profile = profile;
        is_opened(&self.execute(Actor::Anonymous, Action::OpenSession(new)))
    }
}

#[test]
fn only_its_own_request_continues_and_only_once() {
    assert!(!on_page(TokenProfile::Browser).complete(5, TokenProfile::Browser));

    let mut world = on_page(TokenProfile::Native);
    assert!(!world.complete(6, TokenProfile::Browser));
    assert!(!world.complete(5, TokenProfile::Native));
    assert!(world.complete(5, TokenProfile::Browser));

    assert_eq!([1, 5].map(|id| world.is_live(id)), [false, true]);
    assert!(!world.complete(5, TokenProfile::Browser));
}

#[test]
fn a_client_that_is_disabled_or_has_lost_its_page_continues_nothing() {
    for setting in [ClientSetting::IsEnabled(false), set_url(None)] {
        let mut world = on_page(TokenProfile::Native);
        world.system(OpenIdCommand::UpdateClient { client: orders(), settings: vec![setting] }).unwrap();

        assert!(!world.complete(5, TokenProfile::Browser));
    }
}

#[test]
fn only_the_origin_of_a_page_gets_cors() {
    let world = on_page(TokenProfile::Native);
    let is_known = |origin| own_page::has_origin(&world.rows, account(), origin).unwrap();

    assert_eq!(["https://shop.example", "https://shop.example:8443"].map(is_known), [true, false]);
}
