//! A pipeline with `*` promotes employees and a robot, by every kind of row. The help desk sets credentials of that robot.

use uuid::Uuid;

use super::super::workloads;
use super::company::{Company, MONTH, acme, hash_of, label};
use super::moves::{Channel, Staff};
use crate::binding::{BindingKey, Grantee, Target};
use crate::group::{GroupCommand, NewGroup};
use crate::openid::OpenIdCommand;
use crate::openid::client::{self, ClientId, ClientKeys, ClientSetting};
use crate::openid::federated::{self, FederatedCredentialId};
use crate::openid::secret::{self, ClientSecretId, NewClientSecret};
use crate::role::{NewRole, RoleChanges};
use crate::service::{self, NewApiKey, NewServiceAccount};
use crate::session::{Grant, NewRefresh, NewSession, Proof};
use crate::sign_in::SignInSetting;
use crate::{
    Action, Actor, ApiKeyId, GroupId, Lifetime, Principal, Read, RoleName, ServiceId, SessionId, Timestamp,
    UserName,
};

#[derive(Clone, Copy, Debug)]
pub(super) enum Job {
    /// The help desk sets a credential of the robot or of its client.
    Plant(KeyKind),
    /// An administrator who does it `in_person` has enabled `review_manual_grants`.
    Promote { who: Worker, row: Row, channel: Channel, in_person: bool },
    /// Undoes every promotion.
    Demote(Worker),
    /// Requires MFA for a role that the employee has only on a resource.
    ShareWithMfa(usize),
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Worker {
    Employee(usize),
    Robot,
}

/// The row that gives `*`.
#[derive(Clone, Copy, Debug)]
pub(super) enum Row {
    Role,
    Member,
    Binding,
    Nesting,
    Permission,
    /// The robot's client acts as the pipeline.
    Link,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum KeyKind {
    ApiKey,
    Secret,
    PublicKeys,
    Federated,
}

/// A machine credential that the help desk has.
#[derive(Clone, Copy, Debug)]
pub(super) struct Planted(KeyKind, Uuid);

const PIPELINE: ServiceId = ServiceId::new(Uuid::from_u128(0x9190));
const ROBOT: ServiceId = ServiceId::new(Uuid::from_u128(0x9191));
/// This group gives nothing at first, and the next one `*`.
const CREW: GroupId = GroupId::new(Uuid::from_u128(0x9192));
const LEADS: GroupId = GroupId::new(Uuid::from_u128(0x9193));

impl Planted {
    pub(super) const fn is_key_set(self) -> bool {
        matches!(self.0, KeyKind::PublicKeys)
    }

    /// The service account as which a node would let it sign in.
    pub(super) fn signs_in_as(self, rows: &dyn Read, now: Timestamp) -> Option<ServiceId> {
        let Self(kind, id) = self;
        let client = client::find(rows, acme(), &deploy()).unwrap()?.value;
        let is_accepted = match kind {
            KeyKind::ApiKey => {
                let (owner, key) = service::find_key(rows, acme(), &hash_of(&id)).unwrap()?;
                return key.is_good(now).then_some(owner);
            }
            KeyKind::Secret => {
                secret::list(rows, acme(), &client.id).unwrap().iter().any(|one| one.id.0 == id)
            }
            KeyKind::PublicKeys => client.keys == ClientKeys::Inline(id.to_string()),
            KeyKind::Federated => {
                federated::find(rows, acme(), &client.id, FederatedCredentialId(id)).unwrap().is_some()
            }
        };
        client.acts_as.filter(|_| is_accepted && client.is_enabled)
    }
}

impl Company {
    pub(super) fn run_job(&mut self, job: Job) {
        if service::find(&self.world.rows, acme(), PIPELINE).unwrap().is_none() {
            drop(self.run_as(Staff::Administrator, Action::Transaction(set_up())));
        }

        match job {
            Job::Plant(kind) => self.plant(kind),
            Job::Promote { who, row, channel, in_person } => {
                let review = Action::ChangeSignIn(vec![SignInSetting::ReviewManualGrants(true)]);
                let by = if in_person && self.run_as(Staff::Administrator, review).is_ok() {
                    self.sign_in_staff(Staff::Administrator)
                } else {
                    self.sign_in_pipeline()
                };
                for action in promote(self.principal_of(who), row) {
                    let action = self.send_through(channel, action);
                    drop(self.run(&by, action));
                }
            }
            Job::Demote(who) => {
                for action in demote(self.principal_of(who)) {
                    drop(self.run_as(Staff::Administrator, action));
                }
            }
            Job::ShareWithMfa(seat) => {
                let grantee = Grantee::Principal(Principal::User(self.seats[seat].user));
                let share = BindingKey { grantee, on: Target::parse("folder/1").unwrap(), role: crew_role() };
                let demand = SignInSetting::Demand { roles: vec![crew_role()], grace: Lifetime(0) };
                let require = Action::ChangeSignIn(vec![demand, SignInSetting::MfaForResourceRoles(true)]);
                drop(self.run_as(
                    Staff::Administrator,
                    Action::Transaction(vec![share.create(None).unwrap(), require]),
                ));
            }
        }
    }

    fn principal_of(&self, who: Worker) -> Principal {
        match who {
            Worker::Employee(seat) => Principal::User(self.seats[seat].user),
            Worker::Robot => Principal::Service(ROBOT),
        }
    }

    fn plant(&mut self, kind: KeyKind) {
        let id = self.draw_id();
        let action = match kind {
            KeyKind::ApiKey => Action::AddApiKey { service: ROBOT, key: new_key(id) },
            KeyKind::Secret => {
                let secret = NewClientSecret { id: ClientSecretId(id), hash: hash_of(&id) };
                Action::OpenId(OpenIdCommand::AddSecret { client: deploy(), secret })
            }
            KeyKind::PublicKeys => update_client(ClientSetting::Keys(ClientKeys::Inline(id.to_string()))),
            KeyKind::Federated => {
                let mut credential = workloads::new_credential(0);
                credential.id = FederatedCredentialId(id);
                Action::OpenId(OpenIdCommand::AddFederatedCredential { client: deploy(), credential })
            }
        };

        if self.run_as(Staff::Desk, action).is_ok() {
            self.planted.push(Planted(kind, id));
        }
    }

    fn sign_in_pipeline(&mut self) -> Actor {
        let id = SessionId::new(self.draw_id());
        let proof = Proof::ApiKey { hash: hash_of(PIPELINE.uuid()) };
        let new =
            NewSession { id, proof, refresh: NewRefresh::None, lifetime: MONTH, grant: Grant::native(MONTH) };

        drop(self.run(&Actor::Anonymous, Action::OpenSession(new)));
        Actor::SignedIn { principal: Principal::Service(PIPELINE), session: id }
    }
}

fn set_up() -> Vec<Action> {
    let create_service = |id: ServiceId, name: &str, roles| {
        let name = UserName::parse(name).unwrap();
        Action::CreateServiceAccount(NewServiceAccount {
            id,
            name,
            roles,
            key: new_key(*id.uuid()),
            client: None,
        })
    };
    let create_group = |id, name: &str| {
        Action::Group(GroupCommand::Create(NewGroup { id, name: label(name), description: None }))
    };

    vec![
        create_service(PIPELINE, "ci-pipeline", vec![Staff::Administrator.role()]),
        create_service(ROBOT, "ci-robot", Vec::new()),
        Action::OpenId(workloads::create_client(deploy(), ROBOT)),
        Action::CreateRole(NewRole { name: crew_role(), description: None, permissions: [].into() }),
        create_group(CREW, "CI crew"),
        create_group(LEADS, "CI leads"),
        administration_by(LEADS).create(None).unwrap(),
    ]
}

fn promote(member: Principal, row: Row) -> Vec<Action> {
    let join = |group| Action::Group(GroupCommand::AddMember { group, member });
    let assign = |role| Action::AssignRole { principal: member, role };
    let changes = RoleChanges { add: Staff::Administrator.permissions(), ..RoleChanges::default() };

    match row {
        Row::Role => vec![assign(Staff::Administrator.role())],
        Row::Member => vec![join(LEADS)],
        Row::Binding => vec![join(CREW), administration_by(CREW).create(None).unwrap()],
        Row::Nesting => {
            vec![join(CREW), Action::Group(GroupCommand::AddGroup { group: LEADS, member: CREW })]
        }
        Row::Permission => vec![assign(crew_role()), Action::UpdateRole { role: crew_role(), changes }],
        Row::Link => vec![update_client(ClientSetting::ActsAs(Some(PIPELINE)))],
    }
}

fn demote(member: Principal) -> [Action; 6] {
    let changes = RoleChanges { remove: Staff::Administrator.permissions(), ..RoleChanges::default() };
    [
        Action::UnassignRole { principal: member, role: Staff::Administrator.role() },
        Action::Group(GroupCommand::RemoveMember { group: LEADS, member }),
        administration_by(CREW).delete(),
        Action::Group(GroupCommand::RemoveGroup { group: LEADS, member: CREW }),
        Action::UpdateRole { role: crew_role(), changes },
        update_client(ClientSetting::ActsAs(Some(ROBOT))),
    ]
}

fn administration_by(group: GroupId) -> BindingKey {
    BindingKey { grantee: Grantee::Group(group), on: Target::all(), role: Staff::Administrator.role() }
}

fn update_client(setting: ClientSetting) -> Action {
    Action::OpenId(OpenIdCommand::UpdateClient { client: deploy(), settings: vec![setting] })
}

fn new_key(id: Uuid) -> NewApiKey {
    NewApiKey { id: ApiKeyId::new(id), hash: hash_of(&id), label: None, lifetime: Lifetime(MONTH.0 * 100) }
}

fn deploy() -> ClientId {
    ClientId::parse("ci-deploy").unwrap()
}

fn crew_role() -> RoleName {
    RoleName::parse("ci-crew").unwrap()
}
