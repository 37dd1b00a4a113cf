//! What the people of a run were told, and what must follow from it.
//!
//! - A name that somebody was told is theirs is nobody else's.
//! - Whatever was taken back (a session, a key, a role, a whole service account) is refused to everybody who asks after
//!   that was acknowledged; whatever nobody began to take back is good.
//! - A refresh token is spent once.
//! - Each command acts once, however often it was sent, and is answered with the same revision.
//! - No read is older than what was acknowledged before it.
//! - Every node gives the whole audit trail, wherever its records lie: each acknowledged change but some refreshes, and
//!   what nodes saw, at its revision, in a chain without gaps.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use conclave::app::{App, Failure, Request};
use conclave::auth::keys::KeyAlgorithm;
use conclave::auth::mint::Mint;
use conclave::auth::seal::AssociatedData;
use conclave::auth::signer::SigningKey;
use conclave::auth::token;
use conclave::domain::account::NewAccount;
use conclave::domain::audit::{self, AuditRecord, Chain, MAX_OBSERVATIONS, Released, Trail};
use conclave::domain::key::{self, NewSigningKey};
use conclave::domain::level::LEVEL;
use conclave::domain::role::NewRole;
use conclave::domain::service;
use conclave::domain::session::{Grant, NewRefresh, NewSession, Proof};
use conclave::domain::user::{self, NewUser};
use conclave::domain::{
    AccountId, Action, Actor, ApiKeyId, Command, Email, Lifetime, Origin, PasswordHash, Permission, RoleName,
    Sealed, ServiceId, SessionId, UserId,
};
use conclave_cluster::View;
use conclave_cluster::testing::World;
use tokio::time::{self, Instant};

use super::old_records::{SEEN, by_system};
use super::operations::is_for_now;
use super::system::System;

/// Clones are the same.
#[derive(Clone)]
pub(super) struct History {
    pub(super) account: AccountId,
    pub(super) root: UserId,
    /// The role that is given and taken, and what it permits.
    pub(super) role: RoleName,
    told: Arc<Mutex<Told>>,
}

#[derive(Default)]
pub(super) struct Told {
    /// The access token of the root user; it is good all the time.
    pub(super) root_token: String,
    pub(super) owners: BTreeMap<String, ServiceId>,
    pub(super) services: Vec<Service>,
    pub(super) tokens: Vec<Token>,
    pub(super) chains: Vec<SpentChain>,
    changes: BTreeSet<u64>,
    /// Those of them that need not be written down: refreshes that look like one before.
    refreshes: BTreeSet<u64>,
    pub(super) checks: u64,
}

/// A service account that somebody was told of.
pub(super) struct Service {
    pub(super) id: ServiceId,
    pub(super) keys: Vec<Key>,
    /// Keys that were asked for and neither given nor refused: the run was over.
    pub(super) keys_unknown: usize,
    /// Commands in flight that end all its sessions. One whose outcome is not known stays under way.
    pub(super) ending: u32,
    /// The newest acknowledged revision that ended all its sessions.
    pub(super) ended_at: u64,
    pub(super) role: Register,
}

pub(super) struct Key {
    pub(super) id: ApiKeyId,
    pub(super) text: String,
    pub(super) ending: u32,
    pub(super) ended: bool,
}

/// An access token of a service account.
pub(super) struct Token {
    pub(super) text: String,
    pub(super) service: usize,
    pub(super) session: SessionId,
    pub(super) since: u64,
    pub(super) ending: u32,
    pub(super) ended: bool,
}

/// Whether a service account has the role. One person at a time changes it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Register {
    pub(super) is_set: bool,
    pub(super) version: u64,
    pub(super) is_changing: bool,
}

/// A session of refresh tokens, each of which is good once.
pub(super) struct SpentChain {
    pub(super) current: String,
    pub(super) spent: BTreeSet<String>,
}

pub(super) const PERMISSION: &str = "docs:read";

impl History {
    /// Opens an account with a root user that is signed in, on a world that has just been founded.
    pub(super) async fn open(world: &World, system: &System) -> Result<Self, String> {
        let soon = Instant::now() + Duration::from_mins(1);
        let app = loop {
            let leads = |app: &Arc<App>| app.cluster.is_leader() && app.is_open();
            match system.apps().into_iter().find(leads) {
                Some(app) => break app,
                None if Instant::now() > soon => return Err("nobody opens the cluster's secrets".to_owned()),
                None => time::sleep(Duration::from_millis(20)).await,
            }
        };
        world.compare()?;
        let mut mint = Mint::random();
        let account = AccountId::parse("123456789012").unwrap();
        let root = UserId::new(mint.uuid().unwrap());
        let role = RoleName::parse("readers").unwrap();
        let told = Arc::default();
        let history = Self { account, root, role: role.clone(), told };
        let failed = |failure: Failure| format!("at the beginning: {failure}");
        // Where a node was away at first, it is the one before.
        if app.level().map_err(failed)? < LEVEL {
            let raise = by_system(AccountId::CLUSTER, Action::RaiseLevel { to: LEVEL });
            app.execute(&raise, &request()).await.map_err(failed)?;
        }
        history.execute(&app, history.opening(system, &mut mint)).await.map_err(failed)?;
        let refresh = history.sign_in(&app).await.map_err(failed)?;
        let asked = conclave::app::refresh::Asked {
            profile: conclave::domain::session::TokenProfile::Native,
            token: &refresh,
            scope: None,
            client: None,
        };
        let tokens = app.refresh(account, &asked, &request()).await.map_err(failed)?;
        tokens.access.expose().clone_into(&mut history.told().root_token);
        let permissions = BTreeSet::from([Permission::parse(PERMISSION).unwrap()]);
        let making = Action::CreateRole(NewRole { name: role, description: None, permissions });
        let caller = app.authenticate(&app.cluster.view(), tokens.access.expose()).map_err(failed)?;
        let request = request();
        app.execute(&caller.command(&request, Vec::new(), making), &request).await.map_err(failed)?;
        for _ in 0..CHAINS {
            let current = history.sign_in(&app).await.map_err(failed)?;
            history.told().chains.push(SpentChain { current, spent: BTreeSet::new() });
        }
        Ok(history)
    }

    fn opening(&self, system: &System, mint: &mut Mint) -> Action {
        let kid = mint.uuid().unwrap().simple().to_string();
        let private = SigningKey::generate_ed25519().unwrap();
        let associated_data =
            AssociatedData { account: self.account.as_str(), record: &kid, purpose: "signing key" };
        let sealed = system.keyring().sealer().seal(&associated_data, private.expose()).unwrap();
        let pair = SigningKey::new(&kid, KeyAlgorithm::EdDsa, private).unwrap();
        let public = pair.verifying().public().unwrap().to_vec();
        let algorithm = key::KeyAlgorithm::EdDsa;
        let root = NewUser {
            id: self.root,
            name: None,
            email: Some(Email::parse("root@example.com").unwrap()),
            first_name: None,
            last_name: None,
            password: PasswordHash::new("nobody signs in with it".to_owned()),
            roles: Vec::new(),
        };
        let key = NewSigningKey { id: kid, algorithm, public, private: Sealed::new(sealed) };
        Action::CreateAccount(NewAccount { root, key })
    }

    /// Opens a session of the root user, as if its password had been checked, and gives the refresh token.
    pub(super) async fn sign_in(&self, app: &App) -> Result<String, Failure> {
        let view = app.view(conclave::replica::Consistency::Linearizable, soon()).await?;
        let stored = user::find_password(&view, self.account, self.root)?;
        let revision = stored.ok_or(Failure::Internal("no password"))?.revision;
        let mut mint = Mint::random();
        let token = mint.refresh_token()?.expose().clone();
        let opening = Action::OpenSession(NewSession {
            id: SessionId::new(mint.session_id()?),
            proof: Proof::Password { user: self.root, revision },
            refresh: NewRefresh::Family(token::refresh_hash(&token)),
            lifetime: Lifetime::from_secs(30 * 86_400),
            grant: Grant::native(Lifetime::from_secs(30 * 86_400)),
        });
        self.execute(app, opening).await?;
        Ok(token)
    }

    async fn execute(&self, app: &App, action: Action) -> Result<(), Failure> {
        let command = Command { by: Actor::Anonymous, ..by_system(self.account, action) };
        let done = app.execute(&command, &request()).await?;
        self.changed(done.revision);
        Ok(())
    }

    pub(super) fn told(&self) -> MutexGuard<'_, Told> {
        self.told.lock().unwrap()
    }

    /// Somebody was told that something was done at this revision.
    pub(super) fn changed(&self, revision: u64) {
        self.told().changes.insert(revision);
    }

    /// Somebody was told of a refresh.
    pub(super) fn refreshed(&self, revision: u64) {
        let mut told = self.told();
        told.changes.insert(revision);
        told.refreshes.insert(revision);
    }

    pub(super) fn changes(&self) -> usize {
        self.told().changes.len()
    }

    pub(super) fn checks(&self) -> u64 {
        self.told().checks
    }

    /// What was acknowledged to anybody so far is in every read that begins now.
    pub(super) fn newest(&self) -> u64 {
        self.told().changes.last().copied().unwrap_or_default()
    }

    /// Everything that anybody was told is so in `view`.
    pub(super) fn holds(&self, view: &View) -> Result<(), String> {
        let told = self.told();
        let newest = told.changes.last().copied().unwrap_or_default();
        if view.revision() < newest {
            return Err(format!("the end is at {}, and {newest} was acknowledged", view.revision()));
        }
        for (name, id) in &told.owners {
            let owner = service::find_by_name(view, self.account, name).map_err(|error| error.to_string())?;
            if owner != Some(*id) {
                return Err(format!("{name} was acknowledged as {id}'s, and is {owner:?}'s"));
            }
        }
        for service in &told.services {
            let keys =
                service::list_keys(view, self.account, service.id).map_err(|error| error.to_string())?;
            if keys.len() < service.keys.len() || keys.len() > service.keys.len() + service.keys_unknown {
                return Err(format!(
                    "{} has {} keys; {} were given, and of {} the outcome is not known",
                    service.id,
                    keys.len(),
                    service.keys.len(),
                    service.keys_unknown
                ));
            }
        }
        // Older records have left the rows.
        let (account, trail) = (self.account, Trail::Acts);
        let released = audit::released(view, account, trail).map_err(|error| error.to_string())?;
        let rows = audit::list(view, account, trail, 0, usize::MAX).map_err(|error| error.to_string())?;
        told.are_written(Chain { account, trail }, view.revision(), released, &rows)
    }

    /// Reads the whole audit trail through a node, wherever its records lie. Says whether that can be done now.
    pub(super) async fn trail_is_whole(&self, app: &App, view: &View) -> Result<bool, String> {
        let (account, trail) = (self.account, Trail::Acts);
        let last = audit::head(view, account, trail).map_err(|error| error.to_string())?.sequence;
        let reading = app.read_trail(view, account, trail, soon(), move |records| {
            (1..=last).map(|sequence| records.at(sequence)).collect::<Result<Vec<_>, _>>()
        });
        match reading.await {
            Ok(records) => {
                let (chain, start) = (Chain { account, trail }, Released::default());
                self.told().are_written(chain, view.revision(), start, &records).map(|()| true)
            }
            Err(failure) if is_for_now(&failure) => Ok(false),
            Err(failure) => {
                let node = app.cluster.identity().node;
                Err(format!("node {node} does not give the whole audit trail: {failure}"))
            }
        }
    }
}

impl Told {
    /// Looks through all records behind `before` that a trail had at a revision: whatever was acknowledged by then is
    /// among them, or older.
    fn are_written(
        &self,
        chain: Chain,
        revision: u64,
        before: Released,
        records: &[AuditRecord],
    ) -> Result<(), String> {
        if let Some(sequence) = chain.first_break(before.sequence, before.hash, records) {
            return Err(format!("the audit trail breaks at {sequence}"));
        }
        // Of what was written down together with the first of them, some may be older.
        let oldest = records.first().filter(|_| before.sequence > 0).map_or(0, |first| first.revision);
        let mut written = BTreeSet::new();
        for together in records.chunk_by(|one, next| one.revision == next.revision) {
            let (at, count) = (together[0].revision, together.len());
            let whole = match together[0].action.as_str() {
                SEEN => MAX_OBSERVATIONS,
                // The record of the root user follows.
                "account.create" => 2,
                _ => 1,
            };
            if !written.insert(at) || (at > oldest && count != whole) {
                return Err(format!("{count} records are of the change at {at}, and not {whole}"));
            }
        }
        let mut changes = self.changes.difference(&self.refreshes);
        match changes.find(|&&at| (oldest..=revision).contains(&at) && !written.contains(&at)) {
            Some(at) => Err(format!("the change at {at} is not written down")),
            None => Ok(()),
        }
    }
}

/// A request of its own.
pub(super) fn request() -> Request {
    Request::once(soon(), Origin::default())
}

fn soon() -> Instant {
    Instant::now() + Duration::from_secs(5)
}

const CHAINS: usize = 3;
