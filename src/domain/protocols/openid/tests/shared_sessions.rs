//! Tests when a shared session gets another token, and what ends it.

use super::optimistic::machine_world;
use super::policies::{HOME, OFFICE, outside_office, set_office, set_policy};
use super::*;
use crate::RoleName;
use crate::access_policy::{AccessPolicy, Requirement};
use crate::lease::tests::add_holder;
use crate::lease::waiting_revision;
use crate::openid::options::ClientOption;
use crate::role::NewRole;
use crate::status_list::StatusListCommand;

const SECRET: ClientSecretId = ClientSecretId(Uuid::from_u128(3));
const SERVICE: Principal = Principal::Service(ServiceId::new(Uuid::from_u128(7)));

fn program(number: u128) -> Program {
    Program {
        session: session(number),
        client: orders(),
        subject: None,
        key: None,
        scopes: labels(&[api_access::SCOPE, "roles"]),
        resources: Vec::new(),
        access: Lifetime::from_secs(60),
    }
}

fn configure(setting: ClientSetting) -> Action {
    Action::OpenId(OpenIdCommand::UpdateClient { client: orders(), settings: vec![setting] })
}

/// The client has the secret, which lasts an hour, and the shared session 20.
fn shared_world() -> World {
    let mut world = machine_world();
    let secret = NewClientSecret { id: SECRET, hash: hash(3) };
    let terms = SecretTerms { label: None, lifetime: Some(Lifetime::from_secs(3_600)) };
    world.system(OpenIdCommand::AddSecretOnTerms { client: orders(), secret, terms }).unwrap();
    assert!(is_opened(&world.share(program(20))));
    world
}

impl World {
    fn share(&mut self, program: Program) -> Result<Reply, Rejection> {
        let action = Action::OpenId(OpenIdCommand::OpenSharedSession { program, secret: SECRET });
        self.execute_from(OFFICE, Actor::System, action)
    }

    fn reuses(&self, id: u128, program: &Program, address: &str) -> bool {
        let request = (program, address.parse().ok());
        let found =
            shared_session::find_reusable(&self.rows, account(), session(id), request, Timestamp(self.now));
        found.unwrap().is_some()
    }
}

#[test]
fn a_session_gets_tokens_for_one_lifetime_and_outlasts_the_last() {
    let mut world = shared_world();
    let opened_at = world.now;

    for (after, is_reused, is_live) in [
        (0, true, true),
        (60_000, true, true),
        (60_001, false, true),
        (119_999, false, true),
        (120_000, false, false),
    ] {
        world.now = opened_at + after;
        assert_eq!(
            (world.reuses(20, &program(21), OFFICE), world.is_live(20)),
            (is_reused, is_live),
            "{after}"
        );
    }
}

#[test]
fn a_session_is_only_for_the_grant_that_has_opened_it() {
    let mut world = shared_world();
    for other in [
        Program { client: ClientId::parse("other").unwrap(), ..program(21) },
        Program { scopes: labels(&["roles"]), ..program(21) },
        Program { resources: labels(&["https://api.example.com"]), ..program(21) },
        Program { key: labels(&["thumbprint"]).pop(), ..program(21) },
        Program { access: Lifetime::from_secs(30), ..program(21) },
    ] {
        assert!(!world.reuses(20, &other, OFFICE), "{other:?}");
    }

    assert!(is_opened(&world.system(OpenIdCommand::OpenProgram(program(22)))));
    assert!(!world.reuses(22, &program(23), OFFICE), "a session that is not shared");
    assert!(!world.reuses(24, &program(23), OFFICE), "a session that does not exist");
}

#[test]
fn a_session_is_not_reused_if_a_new_one_would_store_more() {
    let role = RoleName::parse("clerk").unwrap();
    let new_role = NewRole { name: role.clone(), description: None, permissions: [].into() };
    for changes in [
        vec![Action::StatusList(StatusListCommand::SetEnabled(true))],
        vec![set_office(OFFICE)],
        vec![configure(ClientSetting::Option(ClientOption::ApiService(true)))],
        vec![
            configure(ClientSetting::Option(ClientOption::RevokesOnLostClaims(true))),
            Action::CreateRole(new_role),
            Action::AssignRole { principal: SERVICE, role },
        ],
    ] {
        let mut world = shared_world();
        for change in changes.clone() {
            world.act(change);
        }

        assert!(!world.reuses(20, &program(21), OFFICE), "{changes:?}");
        assert!(is_opened(&world.share(program(21))));
        assert!(world.reuses(21, &program(22), OFFICE), "{changes:?}");
    }
}

#[test]
fn policies_judge_the_address_of_a_shared_session() {
    let mut world = shared_world();
    world.act(set_office(OFFICE));
    world.act(set_policy(AccessPolicy { except_groups: [].into(), ..outside_office(Requirement::Deny) }));
    assert!(is_opened(&world.share(program(21))));
    assert!(world.reuses(21, &program(22), OFFICE) && !world.reuses(21, &program(22), HOME));

    world.act(set_office(HOME));
    assert!(!world.is_live(21) && !world.reuses(21, &program(22), OFFICE));
}

#[test]
fn a_revocation_ends_the_session_and_waits_for_lease_holders() {
    for revocation in [
        Action::OpenId(OpenIdCommand::VoidTokens { session: session(20), until: Timestamp(1) }),
        Action::EndSession { session: session(20) },
        Action::EndSessions { principal: SERVICE, except: None },
        configure(ClientSetting::IsEnabled(false)),
        configure(ClientSetting::ActsAs(None)),
    ] {
        let mut world = shared_world();
        let exchange = Program { subject: Some(session(20)), ..program(21) };
        assert!(is_opened(&world.system(OpenIdCommand::OpenProgram(exchange))));
        add_holder(&mut world.rows);
        assert!(is_opened(&world.share(program(22))));
        assert_ne!(waiting_revision(&world.rows), world.rows.revision);

        world.act(revocation.clone());
        assert_eq!(waiting_revision(&world.rows), world.rows.revision, "{revocation:?}");
        assert!(!world.is_live(20) && !world.is_live(21), "{revocation:?}");
        assert!(!world.reuses(20, &program(23), OFFICE), "{revocation:?}");
    }
}

#[test]
fn a_client_opts_in() {
    let mut world = machine_world();
    assert!(!shared_session::is_enabled(&world.rows, account(), &orders()));

    world.act(configure(ClientSetting::Option(ClientOption::SharesSessions(true))));
    assert!(shared_session::is_enabled(&world.rows, account(), &orders()));
}

#[test]
fn only_a_valid_secret_opens_a_session() {
    let mut world = shared_world();
    let exchange = Program { subject: Some(session(20)), ..program(21) };
    assert_eq!(world.share(exchange), Err(Rejection::BadCredentials));
    world.now += 3_600 * SECOND;
    assert_eq!(world.share(program(21)), Err(Rejection::BadCredentials));

    let mut world = shared_world();
    world.system(OpenIdCommand::RevokeSecret { client: orders(), secret: SECRET }).unwrap();
    assert_eq!(world.share(program(21)), Err(Rejection::BadCredentials));
}
