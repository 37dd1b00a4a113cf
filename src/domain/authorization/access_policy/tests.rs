//! Tests networks and access policies with commands in log order.

mod commands;
mod decisions;
mod restores;
mod withheld;

use core::net::IpAddr;

use uuid::Uuid;

use super::AccessPolicyCommand::{DeleteNetwork, DeletePolicy, SetNetwork, SetPolicy, Suspend};
use super::*;
use crate::account::NewAccount;
use crate::group::{GroupCommand, NewGroup};
use crate::key::{KeyAlgorithm, NewSigningKey};
use crate::openid::OpenIdCommand;
use crate::openid::client::{ClientSetting, ClientType, NewClient};
use crate::session::{Grant, NewRefresh, NewSession, Proof};
use crate::testing::MemoryRows;
use crate::user::NewUser;
use crate::{
    Actor, Command, Email, Label, Origin, PasswordHash, Principal, Sealed, SecretHash, SessionId, Timestamp,
    UserId,
};

const ROOT: u8 = 1;
const ANN: u8 = 2;
const OFFICE: &str = "203.0.113.7";
const HOME: &str = "198.51.100.7";

struct World {
    rows: MemoryRows,
    now: Timestamp,
    /// Where the next commands come from.
    address: Option<IpAddr>,
}

impl World {
    /// An account with two users, the groups 1 and 2, the clients `payroll` and `wiki`, and the network `office`.
    fn new() -> Self {
        let mut world = Self::without_account();
        let key = NewSigningKey {
            id: "kid".to_owned(),
            algorithm: KeyAlgorithm::EdDsa,
            public: Vec::new(),
            private: Sealed::new(Vec::new()),
        };
        world
            .execute(&Actor::Anonymous, Action::CreateAccount(NewAccount { root: new_user(ROOT), key }))
            .unwrap();

        world.run(Action::CreateUser(new_user(ANN)));
        world.create_group(1);
        world.create_group(2);
        world.create_client("payroll");
        world.create_client("wiki");
        world.change(SetNetwork(office())).unwrap();
        world
    }

    fn without_account() -> Self {
        Self { rows: MemoryRows::default(), now: Timestamp(1_000_000_000), address: None }
    }

    fn execute(&mut self, by: &Actor, action: Action) -> Result<Reply, Rejection> {
        self.now.0 += 1;
        let command = Command {
            account: acme(),
            by: by.clone(),
            origin: Origin::default(),
            expect: Vec::new(),
            action,
        };
        self.rows.apply_from(self.now, &command, self.address)
    }

    fn run(&mut self, action: Action) {
        self.execute(&Actor::System, action).unwrap();
    }

    fn change(&mut self, command: AccessPolicyCommand) -> Result<Reply, Rejection> {
        self.change_as(&Actor::System, command)
    }

    fn change_as(&mut self, by: &Actor, command: AccessPolicyCommand) -> Result<Reply, Rejection> {
        self.execute(by, Action::AccessPolicy(command))
    }

    fn create_group(&mut self, number: u8) {
        let name = Label::parse(&format!("team-{number}")).unwrap();
        self.run(Action::Group(GroupCommand::Create(NewGroup { id: team(number), name, description: None })));
    }

    fn join(&mut self, who: u8, number: u8) {
        self.run(Action::Group(GroupCommand::AddMember { group: team(number), member: person(who) }));
    }

    fn create_client(&mut self, id: &str) {
        let settings = vec![ClientSetting::Name(Label::parse(id).unwrap())];
        let new = NewClient { id: app(id), client_type: ClientType::Confidential, settings, secret: None };
        self.run(Action::OpenId(OpenIdCommand::CreateClient(new)));
    }

    fn sign_in(&mut self, who: u8) -> Actor {
        let user = new_user(who).id;
        let session = SessionId::new(*user.uuid());
        let revision = crate::user::find_password(&self.rows, acme(), user).unwrap().unwrap().revision;
        let new = NewSession {
            id: session,
            proof: Proof::Password { user, revision },
            refresh: NewRefresh::Fixed(SecretHash::new([who; 32])),
            lifetime: Lifetime::from_secs(3_600),
            grant: Grant::native(Lifetime::from_secs(3_600)),
        };

        self.execute(&Actor::Anonymous, Action::OpenSession(new)).unwrap();
        Actor::SignedIn { principal: person(who), session }
    }

    /// Whether Ann may use the client with a password.
    fn admits(&self, id: &str, address: &str) -> bool {
        let id = app(id);
        let circumstances = Circumstances {
            assurance: Assurance::Password,
            address: address.parse().ok(),
            authenticated: Authenticated::At(self.now),
            now: self.now,
        };
        let case = Case { who: person(ANN), target: Target::Application(&id), circumstances };
        case.find_violation(&self.rows, acme()).unwrap().is_none()
    }

    fn stored_policy(&self) -> AccessPolicy {
        find(&self.rows, acme(), &office_only().name).unwrap().unwrap().value
    }
}

fn acme() -> AccountId {
    AccountId::parse("123456789012").unwrap()
}

fn new_user(number: u8) -> NewUser {
    NewUser {
        id: UserId::new(Uuid::from_u128(number.into())),
        name: None,
        email: Some(Email::parse(&format!("user-{number}@example.com")).unwrap()),
        first_name: None,
        last_name: None,
        password: PasswordHash::new("hash".to_owned()),
        roles: Vec::new(),
    }
}

fn person(number: u8) -> Principal {
    Principal::User(new_user(number).id)
}

fn team(number: u8) -> GroupId {
    GroupId::new(Uuid::from_u128(1_000 + u128::from(number)))
}

fn app(id: &str) -> ClientId {
    ClientId::parse(id).unwrap()
}

fn delete_client(id: &str) -> Action {
    Action::OpenId(OpenIdCommand::DeleteClient { client: app(id) })
}

fn office() -> Network {
    Network::parse("office", &["203.0.113.0/24"]).unwrap()
}

/// Denies `payroll` outside the office, except to group 1.
fn office_only() -> AccessPolicy {
    AccessPolicy {
        name: PolicyName::parse("office-only").unwrap(),
        applications: Applications::Listed([app("payroll")].into()),
        administration: false,
        except_groups: [team(1)].into(),
        outside: Some([office().name].into()),
        require: Some(Requirement::Deny),
        max_age: None,
        state: PolicyState::Enforced,
    }
}

fn numbered_policy(number: usize) -> AccessPolicy {
    AccessPolicy { name: PolicyName::parse(&format!("p{number:03}")).unwrap(), ..office_only() }
}
