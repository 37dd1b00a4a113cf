//! Tests that a deleted federated credential never comes back, and that none of its sessions outlives it: not through a grant that
//! raced with the deletion, an ID that is used again, an exchanged token or a restore. Nor does a deletion end other sessions.

use std::collections::BTreeMap;

use proptest::prelude::*;
use uuid::Uuid;

use super::config;
use super::pools::{account, api_key, secret, service};
use super::restores::{backup, execute, restore};
use super::world::World;
use crate::credential::clients::{Cause, Kind, Share};
use crate::openid::OpenIdCommand;
use crate::openid::client::{ClientId, ClientKeys, ClientSetting, ClientType, NewClient};
use crate::openid::federated::{
    self, CredentialRef, FederatedCredentialId, IssuerKeys, NewFederatedCredential, Trust, Workload,
    WorkloadIssuer,
};
use crate::openid::options::ClientOption;
use crate::openid::profile::SecurityProfile;
use crate::openid::secret::{self as secrets, ClientSecretId, NewClientSecret};
use crate::openid::session::Program;
use crate::restore::{Renewal, RestoredRow, renew};
use crate::service::{NewApiKey, NewServiceAccount};
use crate::status_list::{self, StatusListCommand, Statuses};
use crate::{Action, Actor, Label, Lifetime, ServiceId, SessionId, UserName, audit, session};

const DAY: Lifetime = Lifetime::from_secs(86_400);

/// The number of a client, and that of one of its credentials.
type Slot = (u8, u8);

#[derive(Clone, Copy, Debug)]
enum Move {
    Add(Slot),
    Delete(Slot),
    /// A node has read a credential at some time, and now proposes its session.
    Grant(usize),
    Exchange(usize),
    SetEnabled(u8, bool),
    Recreate(u8),
    BackUp,
    Restore,
}

/// A credential that has existed.
struct Known {
    slot: Slot,
    reference: CredentialRef,
    is_deleted: bool,
}

struct Opened {
    id: SessionId,
    /// The index in [`Pipeline::known`].
    credential: usize,
    is_ended: bool,
}

/// The rows, and what must be true of them.
struct Pipeline {
    world: World,
    known: Vec<Known>,
    opened: Vec<Opened>,
    is_enabled: [bool; 2],
    /// With the number of credentials that were known then, and the state of the clients.
    saved: Option<(Vec<RestoredRow>, usize, [bool; 2])>,
}

fn label(text: &str) -> Label {
    Label::parse(text).unwrap()
}

fn client(n: u8) -> ClientId {
    ClientId::parse(&format!("job-{n}")).unwrap()
}

fn credential_id(n: u8) -> FederatedCredentialId {
    FederatedCredentialId(Uuid::from_u128(n.into()))
}

pub(super) fn new_credential(n: u8) -> NewFederatedCredential {
    let trust = Trust {
        label: label(&format!("Pipeline {n}")),
        issuer: WorkloadIssuer::parse("https://ci.example").unwrap(),
        claims: BTreeMap::from([("sub".to_owned(), vec!["deploy".to_owned()])]),
        audience: None,
        keys: IssuerKeys::Discovery,
        is_single_use: false,
    };
    NewFederatedCredential { id: credential_id(n), trust }
}

pub(super) fn create_client(id: ClientId, service: ServiceId) -> OpenIdCommand {
    let settings = vec![ClientSetting::Name(label("Job")), ClientSetting::ActsAs(Some(service))];
    OpenIdCommand::CreateClient(NewClient {
        id,
        client_type: ClientType::Confidential,
        settings,
        secret: None,
    })
}

fn program(client: ClientId, session: SessionId, subject: Option<SessionId>) -> Program {
    Program { session, client, subject, key: None, scopes: Vec::new(), resources: Vec::new(), access: DAY }
}

pub(super) fn open_workload(
    client: ClientId,
    session: SessionId,
    credential: CredentialRef,
) -> OpenIdCommand {
    let workload = Workload { credential, subject: label("deploy") };
    OpenIdCommand::OpenWorkload { program: program(client, session, None), workload }
}

impl Pipeline {
    /// Two clients without credentials, in an account with status lists.
    fn new() -> Self {
        let mut world = World::new();
        let key = NewApiKey { id: api_key(0), hash: secret(100), label: None, lifetime: DAY };
        let name = UserName::parse("job").unwrap();
        for action in [
            Action::CreateServiceAccount(NewServiceAccount {
                id: service(0),
                name,
                roles: Vec::new(),
                key,
                client: None,
            }),
            Action::OpenId(create_client(client(0), service(0))),
            Action::OpenId(create_client(client(1), service(0))),
            Action::StatusList(StatusListCommand::SetEnabled(true)),
        ] {
            world.must(account(0), &Actor::System, action);
        }
        Self { world, known: Vec::new(), opened: Vec::new(), is_enabled: [true; 2], saved: None }
    }

    /// Returns whether the command was accepted.
    fn run(&mut self, command: OpenIdCommand) -> bool {
        self.world.at = self.world.at.plus(Lifetime(1));
        self.world.rows.apply(self.world.at, &execute(account(0), Action::OpenId(command))).is_ok()
    }

    fn make(&mut self, one: Move) {
        match one {
            Move::Add(slot) => self.add(slot),
            Move::Delete(slot) => {
                let credential = credential_id(slot.1);
                assert!(
                    self.run(OpenIdCommand::DeleteFederatedCredential { client: client(slot.0), credential })
                );
                self.note_deleted(|_, known| known.slot == slot);
            }
            Move::Grant(n) => self.grant(n),
            Move::Exchange(n) => self.exchange(n),
            Move::SetEnabled(n, is_enabled) => self.set_enabled(n, is_enabled),
            Move::Recreate(n) => {
                assert!(self.run(OpenIdCommand::DeleteClient { client: client(n) }));
                assert!(self.run(create_client(client(n), service(0))));
                self.is_enabled[usize::from(n)] = true;
                self.note_deleted(|_, known| known.slot.0 == n);
            }
            Move::BackUp => {
                self.saved = Some((backup(&self.world.rows, account(0)), self.known.len(), self.is_enabled));
            }
            Move::Restore => self.restore(),
        }
    }

    fn add(&mut self, slot: Slot) {
        let is_free = self.known.iter().all(|known| known.slot != slot || known.is_deleted);
        // A restore could not tell two equal credentials apart, and need not.
        let mut credential = new_credential(slot.1);
        credential.trust.audience = Some(label(&self.known.len().to_string()));
        let add = OpenIdCommand::AddFederatedCredential { client: client(slot.0), credential };
        assert_eq!(self.run(add), is_free);

        if is_free {
            let reference = CredentialRef { id: credential_id(slot.1), revision: self.world.rows.revision };
            self.known.push(Known { slot, reference, is_deleted: false });
        }
    }

    fn next_session(&self) -> SessionId {
        SessionId::new(Uuid::from_u64_pair(0x77, u64::try_from(self.opened.len()).unwrap()))
    }

    fn grant(&mut self, n: usize) {
        let Some(credential) = n.checked_rem(self.known.len()) else { return };
        let Known { slot: (owner, _), reference, is_deleted } = self.known[credential];
        let id = self.next_session();

        let is_valid = !is_deleted && self.is_enabled[usize::from(owner)];
        assert_eq!(self.run(open_workload(client(owner), id, reference)), is_valid);
        if is_valid {
            self.opened.push(Opened { id, credential, is_ended: false });
        }
    }

    fn exchange(&mut self, n: usize) {
        let Some(subject) = n.checked_rem(self.opened.len()) else { return };
        let Opened { id: subject, credential, is_ended } = self.opened[subject];
        let (owner, id) = (self.known[credential].slot.0, self.next_session());

        if self.run(OpenIdCommand::OpenProgram(program(client(owner), id, Some(subject)))) {
            assert!(!is_ended, "an ended session was exchanged");
            self.opened.push(Opened { id, credential, is_ended: false });
        }
    }

    fn set_enabled(&mut self, n: u8, is_enabled: bool) {
        let settings = vec![ClientSetting::IsEnabled(is_enabled)];
        assert!(self.run(OpenIdCommand::UpdateClient { client: client(n), settings }));

        self.is_enabled[usize::from(n)] = is_enabled;
        for opened in &mut self.opened {
            opened.is_ended |= !is_enabled && self.known[opened.credential].slot.0 == n;
        }
    }

    /// As with secrets, only what both sides have remains. No session of an application does.
    fn restore(&mut self) {
        let Some((rows, count, was_enabled)) = self.saved.clone() else { return };
        restore(&mut self.world.rows, self.world.at, account(0), &rows).unwrap();

        self.note_deleted(|index, _| index >= count);
        self.is_enabled = [0, 1].map(|n| self.is_enabled[n] && was_enabled[n]);
        for opened in &mut self.opened {
            opened.is_ended = true;
        }
    }

    fn note_deleted(&mut self, is_meant: impl Fn(usize, &Known) -> bool) {
        for (index, known) in self.known.iter_mut().enumerate() {
            known.is_deleted |= is_meant(index, known);
        }
        for opened in &mut self.opened {
            opened.is_ended |= self.known[opened.credential].is_deleted;
        }
    }

    fn is_live(&self, id: SessionId) -> bool {
        session::live(&self.world.rows, account(0), id, self.world.at).is_ok()
    }

    fn list_revisions(&self, n: u8) -> Vec<u64> {
        let stored = federated::list_stored(&self.world.rows, account(0), &client(n)).unwrap();
        stored.iter().map(|row| row.revision).collect()
    }

    fn check(&self) {
        for n in 0..2 {
            let kept = self.known.iter().filter(|known| known.slot.0 == n && !known.is_deleted);
            assert_eq!(
                self.list_revisions(n),
                kept.map(|known| known.reference.revision).collect::<Vec<_>>()
            );
        }

        let (rows, now) = (&self.world.rows, self.world.at);
        for opened in &self.opened {
            assert_eq!(self.is_live(opened.id), !opened.is_ended, "session {}", opened.id);
        }
        if let Some(newest) = self.opened.last()
            && let Some(entry) = status_list::entry_of(rows, account(0), newest.id).unwrap()
        {
            assert_eq!(
                Statuses::of(rows, account(0), entry.list, now).unwrap().is_revoked(entry.index),
                newest.is_ended
            );
        }
    }

    /// The first client has two secrets and two credentials, each with a session.
    fn furnished() -> Self {
        let mut pipeline = Self::new();
        for n in 0..2_u8 {
            let secret = NewClientSecret { id: ClientSecretId(Uuid::from_u128(n.into())), hash: secret(n) };
            assert!(pipeline.run(OpenIdCommand::AddSecret { client: client(0), secret }));
            pipeline.add((0, n));
            pipeline.grant(n.into());
        }
        pipeline
    }
}

fn any_move() -> impl Strategy<Value = Move> {
    let slot = || (0..2_u8, 0..2_u8);
    prop_oneof![
        5 => slot().prop_map(Move::Add),
        2 => slot().prop_map(Move::Delete),
        8 => (0..100_usize).prop_map(Move::Grant),
        2 => (0..100_usize).prop_map(Move::Exchange),
        2 => (0..2_u8, prop::bool::weighted(0.7)).prop_map(|(n, is_enabled)| Move::SetEnabled(n, is_enabled)),
        1 => (0..2_u8).prop_map(Move::Recreate),
        1 => Just(Move::BackUp),
        1 => Just(Move::Restore),
    ]
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn a_session_lives_exactly_as_long_as_its_credential(moves in prop::collection::vec(any_move(), 1..60)) {
        let mut pipeline = Pipeline::new();
        for one in moves {
            pipeline.make(one);
            pipeline.check();
        }
    }
}

#[test]
fn each_event_revokes_what_the_table_says() {
    for cause in Cause::ALL {
        let mut pipeline = Pipeline::furnished();
        match cause {
            Cause::SecretRevoked => {
                let secret = ClientSecretId(Uuid::from_u128(0));
                assert!(pipeline.run(OpenIdCommand::RevokeSecret { client: client(0), secret }));
            }
            Cause::FederatedCredentialDeleted => pipeline.make(Move::Delete((0, 0))),
            Cause::ClientDisabled => pipeline.make(Move::SetEnabled(0, false)),
            Cause::ClientDeleted => pipeline.make(Move::Recreate(0)),
            Cause::ProfileSet => {
                let settings = vec![
                    ClientSetting::Keys(ClientKeys::Inline("{}".to_owned())),
                    ClientSetting::Option(ClientOption::Profile(Some(SecurityProfile::Fapi2))),
                ];
                assert!(pipeline.run(OpenIdCommand::UpdateClient { client: client(0), settings }));
            }
        }

        for (kind, share) in Kind::ALL.into_iter().zip(cause.shares()) {
            let left = match kind {
                Kind::Secrets => secrets::list(&pipeline.world.rows, account(0), &client(0)).unwrap().len(),
                Kind::FederatedCredentials => pipeline.list_revisions(0).len(),
                Kind::Sessions => pipeline.opened.iter().filter(|opened| pipeline.is_live(opened.id)).count(),
            };
            let expected = match share {
                Share::Keep => 2,
                Share::Named | Share::Via => 1,
                Share::All => 0,
            };
            assert_eq!(left, expected, "{cause:?} {kind:?}");
        }
    }
}

#[test]
fn a_new_cluster_keeps_credentials_only_with_api_keys() {
    for (keep_api_keys, expected) in [(true, 2), (false, 0)] {
        let mut pipeline = Pipeline::furnished();
        let World { rows, at } = &mut pipeline.world;
        renew(rows, *at, 1_000, Renewal::Restored { keep_api_keys }, "").unwrap();

        assert_eq!(pipeline.list_revisions(0).len(), expected);
        assert!(!pipeline.is_live(pipeline.opened[0].id));
    }
}

#[test]
fn the_audit_log_shows_whom_a_credential_trusts_and_who_used_it() {
    let pipeline = Pipeline::furnished();
    let records = audit::list(&pipeline.world.rows, account(0), audit::Trail::Acts, 0, usize::MAX).unwrap();
    let detail = |action: &str| records.iter().find(|record| record.action == action).unwrap().detail.clone();

    let created = detail("federated-credential.create");
    assert!(
        ["https://ci.example", "claims.sub", "deploy"].iter().all(|part| created.contains(part)),
        "{created}"
    );
    assert_eq!(
        detail("client.open-session"),
        format!("federated credential {}, sub \"deploy\"", credential_id(0))
    );
}
