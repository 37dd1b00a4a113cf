//! Runs the reconciler against a mock application and rows that real commands write, with paused time and without a cluster.

mod actors;
mod attributes;
mod caution;
mod creations;
mod evidence;
mod failures;
mod ownership;
mod rate_limits;
mod simulation;
mod stories;
mod time_limits;

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use conclave_cluster::state::{LogPosition, State as Rows, View};
use conclave_cluster::{Applied, LogTime, Proposal, RequestId};
use conclave_scim::outbound::mock::Application;
use conclave_scim::outbound::{Client, Document, Error, Method, NoResponse, Request, Response, Transport};
use futures_util::future::BoxFuture;
use tokio::sync::Notify;
use tokio::task::JoinSet;
use tokio::time::{Duration, Instant, sleep, timeout};
use uuid::Uuid;

use super::resource::dialect_of;
use super::target::Target;
use super::watch::Watch;
use super::worker::Host;
use crate::app::Failure;
use crate::domain::account::NewAccount;
use crate::domain::group::{GroupCommand, NewGroup};
use crate::domain::key::{KeyAlgorithm, NewSigningKey};
use crate::domain::level::LEVEL;
use crate::domain::offboarding::record::{self, Report};
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::client::{ClientId, ClientSetting, ClientType, NewClient};
use crate::domain::provisioning::{
    self, Evidence, Profile, ProvisioningChanges, ProvisioningCommand, ProvisioningUrl, State, Status, Token,
    UserLink,
};
use crate::domain::user::{NewUser, UserChanges, UserStatus};
use crate::domain::{
    AccountId, Action, Actor, Command, Email, GroupId, Label, Origin, PasswordHash, Principal,
    ProvisioningId, Rejection, Reply, Sealed, Timestamp, UserId,
};
use crate::replica::{Rules, decode_reply, encode_command};

/// An account whose one client is provisioned, with its leader and its application.
struct World {
    node: Node,
    application: Application,
    /// Dropping the task is a crash.
    leader: JoinSet<()>,
}

#[derive(Clone)]
struct Node {
    log: Arc<Mutex<Log>>,
    wire: Wire,
    began: Instant,
    /// Begins the next search early.
    wake: Arc<Notify>,
}

#[derive(Default)]
struct Log {
    rows: Rows,
    proposals: u128,
    /// The commands of the reconciler.
    commits: usize,
}

#[derive(Clone)]
struct Wire {
    application: Application,
    network: Arc<Mutex<Network>>,
}

struct Network {
    choose_fate: Box<dyn FnMut(&Request) -> Fate + Send>,
    sent: Vec<(Instant, Request)>,
}

/// What happens to a request. Even after a crash of its sender, it arrives as planned.
#[derive(Clone, Copy)]
enum Fate {
    Takes(Duration),
    LosesResponse,
    /// It arrives after its sender has given up.
    Late,
    Hangs,
}

const QUICK: Fate = Fate::Takes(Duration::from_millis(10));
const TIMEOUT: Duration = Duration::from_secs(15);
const MINUTE: u64 = 60;
const HOUR: u64 = 3_600;

impl World {
    fn new(profile: Profile) -> Self {
        Self::at_level(profile, LEVEL)
    }

    fn at_level(profile: Profile, level: u32) -> Self {
        let application = Application::new(dialect_of(profile));
        let network = Network { choose_fate: Box::new(|_| QUICK), sent: Vec::new() };
        let wire = Wire { application: application.clone(), network: Arc::new(Mutex::new(network)) };
        let node = Node { log: Arc::default(), wire, began: Instant::now(), wake: Arc::default() };
        node.raise_level(level);
        node.open_account();

        let mut world = Self { node, application, leader: JoinSet::new() };
        let url = ProvisioningUrl::parse("https://scim.example.com").unwrap();
        world.change_settings(ProvisioningChanges {
            url: Some(url.clone()),
            token: Some(Token { url, sealed: Sealed::new(vec![1]) }),
            profile: Some(profile),
            state: Some(State::Active),
            ..ProvisioningChanges::default()
        });
        world.replace_leader();
        world
    }

    /// With this many users, who are active in the application.
    async fn with_users(count: usize) -> Self {
        let world = Self::new(Profile::Generic);
        for number in 0..count {
            world.create_user(number);
        }
        pass(10).await;
        assert_eq!(world.active_users().len(), count);
        world.take_sent();
        world
    }

    fn replace_leader(&mut self) {
        self.leader = JoinSet::new();
        self.leader.spawn(self.node.clone().lead());
    }

    fn set_fate(&self, choose_fate: impl FnMut(&Request) -> Fate + Send + 'static) {
        self.node.wire.network.lock().unwrap().choose_fate = Box::new(choose_fate);
    }

    fn try_to(&self, action: Action) -> Result<Reply, Rejection> {
        self.node.apply(account(), Actor::System, action)
    }

    #[track_caller]
    fn must(&self, action: Action) {
        self.try_to(action).unwrap();
    }

    fn create_user(&self, number: usize) {
        self.must(Action::CreateUser(new_user(number, &email(number))));
    }

    fn disable(&self, number: usize) {
        self.must(Action::SetUserStatus { user: user(number), status: UserStatus::Disabled });
    }

    /// Creates a group, and lists it alone.
    fn send_group(&self, number: usize, name: &str, members: impl IntoIterator<Item = usize>) {
        self.must(create_group(number, name));
        for member in members {
            self.must(set_member(number, member, true));
        }
        self.change_settings(ProvisioningChanges {
            groups: Some(vec![group(number)]),
            ..ProvisioningChanges::default()
        });
    }

    fn change_settings(&self, changes: ProvisioningChanges) {
        self.must(change_settings(changes));
    }

    fn set_state(&self, state: State) {
        self.change_settings(ProvisioningChanges { state: Some(state), ..ProvisioningChanges::default() });
    }

    fn request_sync(&self) {
        self.must(Action::Provisioning(ProvisioningCommand::Sync { client: client() }));
    }

    fn find_link(&self, number: usize) -> Option<UserLink> {
        let found =
            provisioning::find_user_link(&self.node.view(), account(), provisioning_id(), user(number));
        found.unwrap().map(|row| row.value)
    }

    fn evidence_of(&self, number: usize) -> Evidence {
        provisioning::evidence_of(&self.node.view(), account(), provisioning_id(), user(number)).unwrap()
    }

    fn find_offboarding(&self, number: usize) -> Option<Report> {
        record::find(&self.node.view(), account(), user(number), self.node.now()).unwrap()
    }

    fn status(&self) -> Status {
        provisioning::status(&self.node.view(), account(), &client()).unwrap()
    }

    /// The active users there, without the root user and the application's own.
    fn active_users(&self) -> BTreeSet<String> {
        ours(self.application.active_user_names())
    }

    fn take_sent(&self) -> Vec<(Instant, Request)> {
        std::mem::take(&mut self.node.wire.network.lock().unwrap().sent)
    }

    fn take_writes(&self) -> Vec<Request> {
        let requests = self.take_sent().into_iter().map(|(_, request)| request);
        requests.filter(|request| request.method != Method::Get).collect()
    }

    fn take_commits(&self) -> usize {
        std::mem::take(&mut self.node.log.lock().unwrap().commits)
    }
}

impl Node {
    fn raise_level(&self, to: u32) {
        self.apply(AccountId::CLUSTER, Actor::System, Action::RaiseLevel { to }).unwrap();
    }

    fn open_account(&self) {
        let private = Sealed::new(vec![1]);
        let key =
            NewSigningKey { id: "key".to_owned(), algorithm: KeyAlgorithm::EdDsa, public: vec![1], private };
        let root = new_user(1_000_000, "root@x.test");
        self.apply(account(), Actor::Anonymous, Action::CreateAccount(NewAccount { root, key })).unwrap();

        let settings = vec![ClientSetting::Name(label("Wiki"))];
        let new = NewClient { id: client(), client_type: ClientType::Confidential, settings, secret: None };
        self.apply(account(), Actor::System, Action::OpenId(OpenIdCommand::CreateClient(new))).unwrap();
    }

    fn apply(&self, account: AccountId, by: Actor, action: Action) -> Result<Reply, Rejection> {
        let command = Command { account, by, origin: Origin::default(), expect: Vec::new(), action };
        let mut log = self.log.lock().unwrap();
        log.proposals += 1;
        let request = RequestId(log.proposals.to_be_bytes());
        let proposal = Proposal { request, fingerprint: 1, command: encode_command(&command).unwrap() };

        let position = LogPosition { term: 1, node: 1, index: log.rows.revision() };
        let applied = log.rows.apply_entry(&Rules, position, LogTime(self.now().0), &[proposal]);
        let [Applied::Done { reply, .. }] = &applied[..] else { panic!("{applied:?}") };
        decode_reply(reply)
    }

    /// Searches as the sender does, but without being told of new entries.
    async fn lead(self) {
        let mut watch = Watch::default();
        let mut runs = JoinSet::new();
        let wake = Arc::clone(&self.wake);
        loop {
            sleep(Duration::from_millis(100)).await;
            while let Some(ended) = runs.try_join_next() {
                ended.unwrap();
            }

            for mut run in watch.begin_due_runs(&self.view(), &self) {
                let wake = Arc::clone(&wake);
                runs.spawn(async move {
                    while run.advance().await {
                        wake.notify_one();
                    }
                    wake.notify_one();
                });
            }
            let _ = timeout(Duration::from_millis(900), wake.notified()).await;
        }
    }
}

impl Host for Node {
    type Transport = Wire;

    fn view(&self) -> View {
        self.log.lock().unwrap().rows.view()
    }

    fn now(&self) -> Timestamp {
        Timestamp(1 + u64::try_from(self.began.elapsed().as_millis()).unwrap())
    }

    fn is_leading(&self) -> bool {
        true
    }

    fn connect(&self, target: &Target) -> Result<Client<Wire>, Failure> {
        Ok(Client::new(self.wire.clone(), dialect_of(target.settings.profile)))
    }

    async fn commit(&self, account: AccountId, command: ProvisioningCommand) -> Result<(), Failure> {
        sleep(Duration::from_millis(3)).await;
        self.log.lock().unwrap().commits += 1;
        self.apply(account, Actor::System, Action::Provisioning(command)).unwrap();
        sleep(Duration::from_millis(1)).await;
        Ok(())
    }

    fn scan<T: Send + 'static>(
        &self,
        scan: impl FnOnce() -> T + Send + 'static,
    ) -> BoxFuture<'static, Result<T, Failure>> {
        Box::pin(async move {
            sleep(Duration::from_millis(5)).await;
            Ok(scan())
        })
    }
}

impl Transport for Wire {
    async fn send(&mut self, request: Request) -> Result<Response, NoResponse> {
        let fate = {
            let mut network = self.network.lock().unwrap();
            network.sent.push((Instant::now(), request.clone()));
            (network.choose_fate)(&request)
        };
        let mut application = self.application.clone();
        let deliver_after = move |delay: Duration| {
            tokio::spawn(async move {
                sleep(delay).await;
                application.send(request).await
            })
        };

        match fate {
            Fate::Takes(time) => {
                let response = deliver_after(time / 2).await.unwrap();
                sleep(time / 2).await;
                return response;
            }
            Fate::LosesResponse => drop(deliver_after(Duration::ZERO)),
            Fate::Late => drop(deliver_after(TIMEOUT * 2)),
            Fate::Hangs => {}
        }
        sleep(TIMEOUT).await;
        Err(NoResponse("timed out".to_owned()))
    }

    async fn parse(&mut self, body: Vec<u8>) -> Result<Document, Error> {
        self.application.parse(body).await
    }

    fn redact(&self, text: &str) -> String {
        text.to_owned()
    }
}

async fn pass(seconds: u64) {
    sleep(Duration::from_secs(seconds)).await;
}

fn mentions(request: &Request, text: &str) -> bool {
    request.path.contains(text) || request.body.as_ref().is_some_and(|body| body.to_string().contains(text))
}

fn ours(mut names: BTreeSet<String>) -> BTreeSet<String> {
    names.retain(|name| name.starts_with("user"));
    names
}

fn emails(numbers: impl IntoIterator<Item = usize>) -> BTreeSet<String> {
    numbers.into_iter().map(email).collect()
}

fn email(number: usize) -> String {
    format!("user{number}@x.test")
}

fn new_user(number: usize, email: &str) -> NewUser {
    NewUser {
        id: user(number),
        name: None,
        email: Some(Email::parse(email).unwrap()),
        first_name: Some(label("Amara")),
        last_name: Some(label("Okafor")),
        password: PasswordHash::new("hash".to_owned()),
        roles: Vec::new(),
    }
}

fn change_email(number: usize, email: &str) -> Action {
    let changes = UserChanges { email: Some(Email::parse(email).unwrap()), ..UserChanges::default() };
    Action::UpdateUser { user: user(number), changes }
}

fn create_group(number: usize, name: &str) -> Action {
    Action::Group(GroupCommand::Create(NewGroup { id: group(number), name: label(name), description: None }))
}

fn set_member(of: usize, member: usize, is_member: bool) -> Action {
    let group = group(of);
    let member = Principal::User(user(member));
    Action::Group(if is_member {
        GroupCommand::AddMember { group, member }
    } else {
        GroupCommand::RemoveMember { group, member }
    })
}

fn change_settings(changes: ProvisioningChanges) -> Action {
    Action::Provisioning(ProvisioningCommand::Set { client: client(), id: provisioning_id(), changes })
}

fn change_client(setting: ClientSetting) -> Action {
    Action::OpenId(OpenIdCommand::UpdateClient { client: client(), settings: vec![setting] })
}

fn account() -> AccountId {
    AccountId::parse("100000000001").unwrap()
}

fn client() -> ClientId {
    ClientId::parse("wiki").unwrap()
}

fn provisioning_id() -> ProvisioningId {
    ProvisioningId::new(Uuid::from_u128(1))
}

fn user(number: usize) -> UserId {
    UserId::new(Uuid::from_u64_pair(1, number as u64))
}

fn group(number: usize) -> GroupId {
    GroupId::new(Uuid::from_u64_pair(2, number as u64))
}

fn label(text: &str) -> Label {
    Label::parse(text).unwrap()
}
