//! Tests client credentials that `apply` confirms.

use super::*;
use crate::audit::{self, Trail};
use crate::rows::read_set::ReadSet;

/// The client `orders` acts as a service account.
pub(super) fn machine_world() -> World {
    let mut world = World::new(Vec::new());
    let id = ServiceId::new(Uuid::from_u128(7));
    let key = NewApiKey {
        id: ApiKeyId::new(Uuid::from_u128(8)),
        hash: hash(8),
        label: None,
        lifetime: Lifetime::from_secs(60),
    };
    let name = UserName::parse("nightly").unwrap();
    let new = NewServiceAccount { id, name, roles: Vec::new(), key, client: None };
    world.execute(Actor::System, Action::CreateServiceAccount(new)).unwrap();

    let settings = vec![ClientSetting::ActsAs(Some(id))];
    world.system(OpenIdCommand::UpdateClient { client: orders(), settings }).unwrap();
    world
}

/// A grant for which the node has read the secrets of all clients.
pub(super) fn grant(world: &World, number: u128) -> OptimisticProgram {
    let program = Program {
        session: session(number),
        client: orders(),
        subject: None,
        key: None,
        scopes: Vec::new(),
        resources: Vec::new(),
        access: Lifetime::from_secs(60),
    };
    let secrets = tables::CLIENT_SECRET.key(account(), &[]);
    let reads = ReadSet::new(&world.rows, world.rows.revision, account(), [], [secrets]).unwrap();
    OptimisticProgram { program, reads, expires_at: Timestamp(world.now + 5 * SECOND), assertion: None }
}

fn confirm(world: &mut World, grant: &OptimisticProgram) -> Result<Reply, Rejection> {
    world.system(OpenIdCommand::ConfirmProgram(grant.clone()))
}

#[test]
fn a_confirmed_grant_writes_what_a_linearizable_one_writes() {
    let (mut optimistic, mut linearizable) = (machine_world(), machine_world());
    let grant = grant(&optimistic, 20);

    let reply = confirm(&mut optimistic, &grant);
    assert!(is_opened(&reply));
    assert_eq!(reply, linearizable.system(OpenIdCommand::OpenProgram(grant.program)));
    assert_eq!(optimistic.rows, linearizable.rows);
}

#[test]
fn a_grant_is_rejected_after_a_change_or_its_expiry() {
    let mut world = machine_world();
    let stale = grant(&world, 20);
    let secret = NewClientSecret { id: ClientSecretId(Uuid::from_u128(99)), hash: hash(99) };
    world.system(OpenIdCommand::AddSecret { client: orders(), secret }).unwrap();
    assert_eq!(confirm(&mut world, &stale), Err(Rejection::PlanChanged));

    let late = grant(&world, 21);
    world.now = late.expires_at.0 - 1;
    assert_eq!(confirm(&mut world, &late), Err(Rejection::PlanChanged));
}

#[test]
fn a_retry_changes_nothing_and_an_assertion_opens_one_session() {
    let mut world = machine_world();
    let assertion = Some(([1; 16], Timestamp(world.now + 60 * SECOND)));
    let [first, second] = [20, 21].map(|number| OptimisticProgram { assertion, ..grant(&world, number) });
    assert!(is_opened(&confirm(&mut world, &first)));
    let head = audit::head(&world.rows, account(), Trail::Acts);

    assert_eq!(confirm(&mut world, &second), Err(Rejection::BadCredentials));
    world.now += 10 * SECOND;
    assert_eq!(confirm(&mut world, &first), Ok(Reply::Changed(false)));
    assert_eq!(audit::head(&world.rows, account(), Trail::Acts), head);
}

#[test]
fn a_cluster_with_older_nodes_does_not_know_the_command() {
    let mut world = machine_world();
    tables::LEVEL.put(&mut world.rows, &[], &(level::OPTIMISTIC_GRANTS - 1)).unwrap();
    let grant = grant(&world, 20);
    assert_eq!(confirm(&mut world, &grant), Err(Rejection::UnknownCommand));
}
