//! Client credentials with shared sessions, under read leases, distance and the nemesis.
//!
//! Each machine gets tokens from all nodes, so that they remember its sessions. Then it loses something, and asks all nodes again
//! as soon as that is acknowledged.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use conclave::app::openid::clients::ClientProof;
use conclave::app::openid::grants::{Grant, Wanted};
use conclave::app::openid::token::OpenIdTokens;
use conclave::app::{App, Failure};
use conclave::auth::mint::Mint;
use conclave::auth::token;
use conclave::domain::openid::client::{ClientId, ClientSetting, ClientType, NewClient};
use conclave::domain::openid::key::Algorithm;
use conclave::domain::openid::options::ClientOption;
use conclave::domain::openid::secret::{ClientSecretId, NewClientSecret};
use conclave::domain::openid::{Base, OpenIdCommand};
use conclave::domain::{Action, Label, Lifetime, Principal, Rejection, SessionId, Timestamp};
use conclave::replica::Consistency;
use conclave::secret::Secret;
use conclave_cluster::testing::{self, Distance, Random, Setup, World, nemesis};
use conclave_cluster::{NodeId, View};
use futures_util::future::join_all;
use support::tokens::claims;
use tokio::time::{self, Instant};

use super::history::{History, PERMISSION, request};
use super::old_records::by_system;
use super::operations::{Operation, is_for_now};
use super::seeds;
use super::system::{Bug, System};

const MACHINES: u64 = 4;
const FIGHT: Duration = Duration::from_secs(15);
/// For one request to one node.
const PATIENCE: Duration = Duration::from_secs(2);

/// What a run has seen.
#[derive(Debug, Default)]
struct Tally {
    leased_grants: AtomicU64,
    reused_sessions: AtomicU64,
    /// Responses to requests that began after a revocation.
    checks: AtomicU64,
}

struct Machine {
    system: System,
    history: History,
    random: Random,
    tally: Arc<Tally>,
    client: ClientId,
    service: Principal,
    /// For [`Bug::CachedRows`].
    rows_of_session: Mutex<BTreeMap<NodeId, View>>,
}

/// Why a machine stops.
enum Stop {
    OutOfTime,
    Violation(String),
}

fn expect(is_so: bool, violation: &str) -> Result<(), Stop> {
    if is_so { Ok(()) } else { Err(Stop::Violation(violation.to_owned())) }
}

fn session_of(tokens: &OpenIdTokens) -> SessionId {
    serde_json::from_value(claims(tokens.access.expose())["sid"].clone()).unwrap()
}

impl Machine {
    async fn live(self, end: Instant) -> Result<(), String> {
        loop {
            match self.play_round(end).await {
                Ok(()) => {}
                Err(Stop::OutOfTime) => return Ok(()),
                Err(Stop::Violation(violation)) => return Err(violation),
            }
        }
    }

    async fn play_round(&self, end: Instant) -> Result<(), Stop> {
        let mut mint = Mint::random();
        let (id, text) = (ClientSecretId(mint.uuid().unwrap()), mint.client_secret().unwrap());
        let secret = NewClientSecret { id, hash: token::hash(text.expose()) };
        let (client, principal, role) = (self.client.clone(), self.service, self.history.role.clone());
        self.act(Action::OpenId(OpenIdCommand::AddSecret { client: client.clone(), secret }), end).await?;
        self.act(Action::AssignRole { principal, role: role.clone() }, end).await?;

        self.rows_of_session.lock().unwrap().clear();
        let first = self.ask_for_tokens(&text).await?;
        let tokens = self.ask_for_tokens(&text).await?;
        expect(
            tokens.iter().all(|one| one.as_ref().is_some_and(|one| one.scope == PERMISSION)),
            "a valid grant fails",
        )?;
        let tokens: Vec<_> = tokens.into_iter().flatten().collect();
        let is_reused =
            |one: &&OpenIdTokens| first.iter().flatten().any(|early| session_of(early) == session_of(one));
        self.tally
            .reused_sessions
            .fetch_add(tokens.iter().filter(is_reused).count() as u64, Ordering::Relaxed);

        match (self.random.below(4), tokens.first()) {
            (0, _) => {
                self.act(Action::UnassignRole { principal, role }, end).await?;
                let later = self.ask_for_tokens(&text).await?;
                self.count_checks(later.len());
                expect(later.iter().flatten().all(|one| one.scope.is_empty()), "a lost scope is issued")?;
            }
            (1, Some(one)) => {
                let (session, until) = (session_of(one), Timestamp(1));
                self.act(Action::OpenId(OpenIdCommand::VoidTokens { session, until }), end).await?;
                self.check_revoked(std::slice::from_ref(one), &text).await?;
            }
            (2, _) => {
                self.act(Action::EndSessions { principal, except: None }, end).await?;
                self.check_revoked(&tokens, &text).await?;
            }
            _ => {}
        }

        self.act(Action::OpenId(OpenIdCommand::RevokeSecret { client, secret: id }), end).await?;
        let later = self.ask_for_tokens(&text).await?;
        self.count_checks(later.len());
        expect(later.iter().all(Option::is_none), "a revoked secret gets a token")
    }

    /// No node accepts these tokens, or issues another one for their sessions.
    async fn check_revoked(&self, tokens: &[OpenIdTokens], secret: &Secret<String>) -> Result<(), Stop> {
        let account = self.history.account;
        let apps = self.system.apps();
        let judging = join_all(apps.iter().map(async |app| {
            let is_any_valid = |view: &View| {
                let mut judged =
                    tokens.iter().map(|one| app.openid_access(view, account, one.access.expose()));
                judged.try_fold(false, |is_any, good| Ok::<_, Failure>(is_any || good?.is_some()))
            };
            let deadline = Instant::now() + PATIENCE;
            let read =
                app.read_and_judge(Consistency::Acknowledged, deadline, is_any_valid, |is_any| *is_any);
            read.await.ok().map(|(_, is_any)| is_any)
        }));
        let (verdicts, later) = tokio::join!(judging, self.ask_for_tokens(secret));

        self.count_checks(verdicts.iter().flatten().count());
        expect(!verdicts.contains(&Some(true)), "a revoked token is accepted")?;
        let is_of_ended = |new: &OpenIdTokens| tokens.iter().any(|old| session_of(old) == session_of(new));
        expect(!later?.iter().flatten().any(is_of_ended), "an ended session gets a token")
    }

    /// The responses of the nodes that can decide now: tokens, or `None` if the secret is rejected.
    async fn ask_for_tokens(&self, secret: &Secret<String>) -> Result<Vec<Option<OpenIdTokens>>, Stop> {
        let apps = self.system.apps();
        let outcomes =
            join_all(apps.iter().filter(|app| app.is_open()).map(|app| self.ask_node(app, secret))).await;

        let mut responses = Vec::new();
        for outcome in outcomes {
            match outcome {
                Ok(tokens) => responses.push(Some(tokens)),
                Err(Failure::Rejected(Rejection::BadCredentials)) => responses.push(None),
                Err(failure) if is_for_now(&failure) => {}
                Err(failure) => return Err(Stop::Violation(format!("a grant fails: {failure:?}"))),
            }
        }
        Ok(responses)
    }

    /// Does what the token endpoint does.
    async fn ask_node(&self, app: &App, secret: &Secret<String>) -> Result<OpenIdTokens, Failure> {
        let (account, node) = (self.history.account, app.cluster.identity().node);
        let secret = Some(Secret::new(secret.expose().clone()));
        let proof =
            ClientProof { id: self.client.to_string(), secret, undecoded_secret: None, assertion: None };
        let mut request = request();
        request.deadline = Instant::now() + PATIENCE;

        let is_leased = app.cluster.leased_view().is_some();
        let remembered = self.rows_of_session.lock().unwrap().get(&node).cloned();
        let view = match remembered {
            Some(rows) if self.system.has(Bug::CachedRows) => rows,
            Some(_) if self.system.has(Bug::CacheWithoutLease) => app.cluster.view(),
            Some(_) | None => {
                let judge = |view: &View| app.can_share_under_lease(view, account, &proof);
                app.read_and_judge(Consistency::Acknowledged, request.deadline, judge, |can| *can).await?.0
            }
        };

        let wanted = Wanted { scope: None, resources: &[], proof: None, is_at_realm: false };
        let tokens =
            app.grant_tokens(&view, account, &proof, &Grant::Client, wanted, &request).await?.unwrap();
        self.tally.leased_grants.fetch_add(u64::from(is_leased), Ordering::Relaxed);
        self.rows_of_session.lock().unwrap().entry(node).or_insert_with(|| app.cluster.view());
        Ok(tokens)
    }

    /// Repeats a change under one idempotency key until a node acknowledges it.
    async fn act(&self, action: Action, end: Instant) -> Result<(), Stop> {
        let command = by_system(self.history.account, action);
        let key = Mint::random().uuid().unwrap().to_string();
        while Instant::now() < end {
            time::sleep(self.random.millis(1, 50)).await;
            let apps = self.system.apps();
            if apps.is_empty() {
                continue;
            }

            let request = request().keyed(self.history.account.as_str(), "", &key, "simulated", b"");
            match self.random.pick(&apps).execute(&command, &request).await {
                Ok(_) => return Ok(()),
                Err(failure) if is_for_now(&failure) => {}
                Err(failure) => {
                    return Err(Stop::Violation(format!("{:?} fails: {failure:?}", command.action)));
                }
            }
        }
        Err(Stop::OutOfTime)
    }

    fn count_checks(&self, count: usize) {
        self.tally.checks.fetch_add(count as u64, Ordering::Relaxed);
    }
}

async fn create_client(app: &App, history: &History, name: String) -> Result<(ClientId, Principal), Failure> {
    let id = ClientId::parse(&name)?;
    let label = Label::parse(&name)?;
    let service = Operation::Create(name).carry_out(history, app, &request()).await?.service.unwrap();
    let settings = vec![
        ClientSetting::Name(label),
        ClientSetting::ActsAs(Some(service)),
        ClientSetting::Algorithm(Algorithm::Es256),
        ClientSetting::Access(Some(Lifetime::from_secs(3_600))),
        ClientSetting::Option(ClientOption::SharesSessions(true)),
    ];

    let new = NewClient { id: id.clone(), client_type: ClientType::Confidential, settings, secret: None };
    let command = by_system(history.account, Action::OpenId(OpenIdCommand::CreateClient(new)));
    app.execute(&command, &request()).await?;
    Ok((id, Principal::Service(service)))
}

async fn fight(random: Random, bug: Bug) -> Result<Arc<Tally>, String> {
    let system = System::new(bug);
    let mut setup = Setup { distance: Distance::draw(&random), ..Setup::of(3) };
    // A jump of the clock must not turn a retry into a new request.
    setup.limits.requests_ms = 24 * 3_600_000;
    let world = World::found(&random, setup, Arc::new(system.clone())).await;
    let history = History::open(&world, &system).await?;

    let failed = |failure: Failure| format!("at the beginning: {failure}");
    let leader = system.apps().into_iter().find(|app| app.cluster.is_leader()).ok_or("no leader")?;
    let base = Base::new(Label::parse("https://id.example.com").unwrap());
    leader.set_openid_base(Some(base), &request()).await.map_err(failed)?;
    leader.make_openid_keys(history.account, &request()).await.map_err(failed)?;
    leader.set_read_lease(Some(1_000), &request()).await.map_err(failed)?;

    let tally = Arc::<Tally>::default();
    let mut machines = Vec::new();
    for number in 0..MACHINES {
        let (client, service) =
            create_client(&leader, &history, format!("job-{number}")).await.map_err(failed)?;
        machines.push(Machine {
            system: system.clone(),
            history: history.clone(),
            random: random.fork(),
            tally: Arc::clone(&tally),
            client,
            service,
            rows_of_session: Mutex::default(),
        });
    }
    drop(leader);

    let end = Instant::now() + FIGHT * world.pace();
    let living = join_all(machines.into_iter().map(|machine| machine.live(end)));
    let (outcomes, faults) = tokio::join!(living, nemesis(world.clone(), random.fork(), end));
    outcomes.into_iter().chain([faults]).collect::<Result<(), String>>()?;
    Ok(tally)
}

#[test]
fn no_node_issues_or_accepts_what_was_revoked() {
    let mut totals = [0; 3];
    for seed in seeds(4) {
        let outcome = testing::run(seed, |random| fight(random, Bug::None));
        let tally = outcome.unwrap_or_else(|reason| panic!("seed {seed}: {reason}"));
        println!("seed {seed}: {tally:?}");
        for (total, count) in
            totals.iter_mut().zip([&tally.leased_grants, &tally.reused_sessions, &tally.checks])
        {
            *total += count.load(Ordering::Relaxed);
        }
    }
    assert!(totals.iter().all(|total| *total >= 10), "the runs have shown nothing: {totals:?}");
}

#[test]
fn planted_bugs_in_the_cache_are_found() {
    for bug in [Bug::CachedRows, Bug::CacheWithoutLease] {
        let found =
            (1..=60).find_map(|seed| Some((seed, testing::run(seed, |random| fight(random, bug)).err()?)));
        println!("{bug:?}: {found:?}");
        let violations = ["a lost scope", "a revoked secret", "an ended session"];
        let is_violation = |reason: &str| violations.iter().any(|start| reason.starts_with(start));
        assert!(found.is_some_and(|(_, reason)| is_violation(&reason)), "{bug:?} is not found");
    }
}
