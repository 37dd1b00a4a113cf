//! Searches in rows that real commands have written, without a cluster.

mod costs;
mod results;

use std::sync::Arc;
use std::time::Duration;

use conclave_cluster::state::{LogPosition, State, View};
use conclave_cluster::{Applied, LogTime, Proposal, RequestId};
use conclave_ldap::Search;
use tokio::time::Instant;
use uuid::Uuid;

use super::{End, MAX_CHANGES, Planning, Position, Running};
use crate::app::ldap::indexes::Indexes;
use crate::app::ldap::tree::{Key, Tree};
use crate::domain::account::NewAccount;
use crate::domain::group::{GroupCommand, NewGroup};
use crate::domain::key::{KeyAlgorithm, NewSigningKey};
use crate::domain::ldap::LdapChanges;
use crate::domain::level::LEVEL;
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::access::AccessChanges;
use crate::domain::openid::client::{ClientId, ClientSetting, ClientType, NewClient};
use crate::domain::openid::options::{ClientOption, SharedGroups};
use crate::domain::role::NewRole;
use crate::domain::user::NewUser;
use crate::domain::{
    AccountId, Action, Actor, Command, Email, GroupId, Label, Origin, PasswordHash, Principal, Rejection,
    Reply, RoleName, Sealed, Timestamp, UserId, UserName,
};
use crate::replica::{Rules, decode_reply, encode_command};

/// An account with a root user, and the role `staff`.
struct Company {
    state: State,
}

/// How a search is run.
struct Run<'r> {
    /// The indexes of the node, which may show other rows.
    published: Option<Arc<Indexes>>,
    open_tree: &'r dyn Fn() -> Tree,
    page_size: Option<u32>,
    /// Zero ends each step as early as possible.
    step_time: Duration,
}

const AMPLE_TIME: Duration = Duration::from_hours(1);

impl Company {
    fn new() -> Self {
        let mut company = Self { state: State::default() };
        company.send(AccountId::CLUSTER, Actor::System, Action::RaiseLevel { to: LEVEL }).unwrap();

        let key = NewSigningKey {
            id: "key".to_owned(),
            algorithm: KeyAlgorithm::EdDsa,
            public: vec![1],
            private: Sealed::new(vec![1]),
        };
        let root = new_user(1_000_000, ["", "root@root.test", "", ""]);
        company.send(account(), Actor::Anonymous, Action::CreateAccount(NewAccount { root, key })).unwrap();
        company.must(Action::CreateRole(NewRole { name: role(), description: None, permissions: [].into() }));
        company
    }

    fn send(&mut self, account: AccountId, by: Actor, action: Action) -> Result<Reply, Rejection> {
        let command = Command { account, by, origin: Origin::default(), expect: Vec::new(), action };
        let index = self.state.revision();
        let request = RequestId(u128::from(index).to_be_bytes());
        let proposal = Proposal { request, fingerprint: 1, command: encode_command(&command).unwrap() };

        let position = LogPosition { term: 1, node: 1, index };
        let applied = self.state.apply_entry(&Rules, position, LogTime(index + 1), &[proposal]);
        let [Applied::Done { reply, .. }] = &applied[..] else { panic!("{applied:?}") };
        decode_reply(reply)
    }

    #[track_caller]
    fn must(&mut self, action: Action) {
        self.send(account(), Actor::System, action).unwrap();
    }

    fn create_client(&mut self, id: &str, access: AccessChanges, shared: SharedGroups, has_posix: bool) {
        let options = [
            ClientOption::Access(Some(access)),
            ClientOption::SharedGroups(Some(shared)),
            ClientOption::Ldap(Some(LdapChanges { has_posix: Some(has_posix) })),
        ];
        let settings = options.map(ClientSetting::Option).into_iter().chain([ClientSetting::Name(label(id))]);
        self.must(Action::OpenId(OpenIdCommand::CreateClient(NewClient {
            id: ClientId::parse(id).unwrap(),
            client_type: ClientType::Confidential,
            settings: settings.collect(),
            secret: None,
        })));
    }
}

impl Run<'_> {
    /// The entries of all pages, as they are sent.
    fn search(&self, base: Key, search: &Search) -> Vec<u8> {
        let mut out = Vec::new();
        let mut position = Position::default();
        loop {
            let start = ((self.open_tree)(), base);
            let mut running = Running::new(1, start, search, self.page_size.is_some()).ok().unwrap();
            if let Some(size) = self.page_size {
                running.open_page(position, size);
            }

            if self.finish_page(&mut running, &mut out) != End::PageFull {
                return out;
            }
            position = running.position;
        }
    }

    fn finish_page(&self, running: &mut Running, out: &mut Vec<u8>) -> End {
        let published = self.published.clone();
        let index =
            published.as_ref().and_then(|all| all.catch_up(&running.tree.rows, account(), MAX_CHANGES));
        assert_eq!(index.is_some(), published.is_some());
        running.plan_quickly(Planning { published, index }).unwrap();

        let mut end = running.step_quickly(out, Instant::now() + self.step_time).unwrap();
        loop {
            if let Some(end) = end {
                return end;
            }
            let mut more = Vec::new();
            end = running.step(&mut more, Instant::now() + self.step_time).unwrap();
            out.append(&mut more);
        }
    }
}

fn build_indexes(rows: View) -> Arc<Indexes> {
    Arc::new(Indexes::build(rows, &[account()]))
}

fn open_tree(rows: &View, client: &str) -> Tree {
    Tree::open(rows.clone(), Timestamp(1), account(), &ClientId::parse(client).unwrap()).unwrap().unwrap()
}

/// An empty text is absent.
fn new_user(number: usize, [name, email, first, last]: [&str; 4]) -> NewUser {
    NewUser {
        id: user(number),
        name: UserName::parse(name).ok(),
        email: Email::parse(email).ok(),
        first_name: (!first.is_empty()).then(|| label(first)),
        last_name: (!last.is_empty()).then(|| label(last)),
        password: PasswordHash::new("hash".to_owned()),
        roles: Vec::new(),
    }
}

fn create_group(number: usize, name: &str) -> Action {
    Action::Group(GroupCommand::Create(NewGroup { id: group(number), name: label(name), description: None }))
}

fn add_member(to: usize, member: usize) -> Action {
    Action::Group(GroupCommand::AddMember { group: group(to), member: Principal::User(user(member)) })
}

fn assign_role(to: usize) -> Action {
    Action::AssignRole { principal: Principal::User(user(to)), role: role() }
}

fn admit_everyone() -> AccessChanges {
    AccessChanges { everyone: Some(true), ..AccessChanges::default() }
}

fn admit_group(number: usize) -> AccessChanges {
    AccessChanges { groups: Some(vec![group(number)]), ..AccessChanges::default() }
}

fn admit_role() -> AccessChanges {
    AccessChanges { roles: Some(vec![role()]), ..AccessChanges::default() }
}

fn account() -> AccountId {
    AccountId::parse("100000000001").unwrap()
}

fn user(number: usize) -> UserId {
    UserId::new(scatter(2 * number + 1))
}

fn group(number: usize) -> GroupId {
    GroupId::new(scatter(2 * number + 2))
}

/// The order of IDs must not be that of names.
fn scatter(number: usize) -> Uuid {
    Uuid::from_u128(u128::try_from(number).unwrap().wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835))
}

fn role() -> RoleName {
    RoleName::parse("staff").unwrap()
}

fn label(text: &str) -> Label {
    Label::parse(text).unwrap()
}
