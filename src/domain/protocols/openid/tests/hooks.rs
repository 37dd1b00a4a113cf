//! Tests which changes of a client would get it past a hook.

use super::*;
use crate::authority::Me;
use crate::hook::{
    self, HeaderChange, HookCommand, HookName, HookSettings, NewHook, OnFailure, Point, State,
};
use crate::openid::options::ClientOption;
use crate::openid::proxy::{Proxy, ProxyChanges};
use crate::webhook::WebhookUrl;

#[derive(Clone, Copy, Debug)]
enum Covers {
    All,
    Orders,
    Another,
}

/// `orders` is an API, and has forward auth if `is_proxy`.
fn with_hook((point, state, covers): (Point, State, Covers), is_proxy: bool) -> World {
    let mut world = World::new(vec![ClientSetting::Resources(labels(&["https://orders.example"]))]);
    let another = ClientId::parse("another").unwrap();
    world
        .system(OpenIdCommand::CreateClient(NewClient { id: another.clone(), ..new_client(Vec::new()) }))
        .unwrap();
    tables::CLIENT_PROXY
        .set(&mut world.rows, account(), b"orders", is_proxy.then(Proxy::default).as_ref())
        .unwrap();

    let settings = HookSettings {
        point,
        url: WebhookUrl::parse("https://hooks.example").unwrap(),
        applications: match covers {
            Covers::All => None,
            Covers::Orders => Some([orders()].into()),
            Covers::Another => Some([another].into()),
        },
        timeout_ms: 1_000,
        on_failure: OnFailure::Deny,
        state,
        redirect_origins: [].into(),
    };
    let name = HookName::parse("billing").unwrap();
    let new = NewHook { name, settings, header: HeaderChange::Keep, secret: Sealed::new(vec![1]) };
    world.act(Action::Hook(HookCommand::Set(Box::new(new))));
    world
}

#[test]
fn only_what_lifts_an_enforced_hook_requires_all_permissions() {
    let update = |setting| OpenIdCommand::UpdateClient { client: orders(), settings: vec![setting] };
    let public = ProxyChanges { origins: None, public_paths: Some(labels(&["/open"])), session: None };
    let commands = [
        update(ClientSetting::Name(Label::parse("Shop").unwrap())),
        update(ClientSetting::Resources(Vec::new())),
        update(ClientSetting::Option(ClientOption::Proxy(Some(public)))),
        OpenIdCommand::DeleteClient { client: orders() },
    ];

    for (hook, is_proxy, expected) in [
        ((Point::Token, State::Enforced, Covers::Orders), false, [false, true, false, true]),
        ((Point::Token, State::Enforced, Covers::All), false, [false; 4]),
        ((Point::SignIn, State::Enforced, Covers::Orders), false, [false; 4]),
        ((Point::SignIn, State::Enforced, Covers::All), true, [false, false, true, true]),
        ((Point::SignIn, State::ReportOnly, Covers::All), true, [false; 4]),
        ((Point::SignIn, State::Enforced, Covers::Another), true, [false; 4]),
        ((Point::Registration, State::Enforced, Covers::All), true, [false; 4]),
    ] {
        let world = with_hook(hook, is_proxy);
        let ann = Principal::User(user(2));
        let me = Me::of(&world.rows, account(), &ann).unwrap();

        let are_denied = commands.each_ref().map(|command| hook::lifting::authorize(&me, command).is_err());
        assert_eq!(are_denied, expected, "{hook:?}");
    }
}
