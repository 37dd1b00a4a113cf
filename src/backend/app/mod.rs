//! The use cases of the product: signing up, signing in, refreshing and checking tokens, changing data.
//!
//! Every HTTP surface is a translation of these use cases. Here, passwords are hashed, ids and secrets drawn, commands proposed
//! and tokens signed. This module must not know HTTP, routes, or the format of errors.
//!
//! # Why this layer
//! Five APIs offer the same use cases in different formats. Their common steps (hash, propose, sign) belong to none of the
//! APIs, and are no domain rules either, because rules are pure.
//!
//! # Why `view`, `execute` and `admit` return boxed futures
//! Hundreds of handlers await them. For each one, the compiler would check and lay out all their nested futures again.

pub mod access_preview;
pub mod access_requests;
pub mod access_reviews;
pub mod account_states;
pub mod accounts;
mod acknowledged;
pub mod administration;
pub mod admit;
pub mod audit_polls;
pub mod backups;
pub mod bootstrap;
mod cache;
pub mod cacheable;
pub mod caller;
mod changed_accounts;
pub mod checks;
pub mod clients;
pub mod console;
pub mod counts;
mod dates;
pub mod directories;
pub mod download;
pub mod effective_access;
mod end_dates;
pub mod exports;
pub mod factors;
pub mod failure;
pub mod federation;
pub mod feed;
pub mod first;
pub mod first_passkey;
pub mod holders;
pub mod hooks;
mod hosted;
pub mod idempotency;
pub mod imports;
pub mod indexes;
pub mod jobs;
mod key_copy;
pub mod keyring;
pub mod keys;
pub mod ldap;
pub mod ldap_source;
pub mod links;
pub mod mail;
pub mod mail_sign_in;
pub mod named_principal;
pub mod nodes;
pub mod observer;
pub mod openid;
pub(crate) mod organizations;
pub(crate) mod outbound;
pub mod passkeys;
mod password_hashes;
pub mod password_source;
pub mod passwords;
pub mod permit;
mod provider_secrets;
pub mod provisioning;
pub mod read_budget;
mod read_lease;
pub mod record;
pub mod recovery;
pub mod refresh;
pub mod registration;
pub mod rotation;
pub mod saml;
pub mod scans;
pub mod scim;
mod secret_guesses;
mod sender;
mod session_list;
pub mod setup;
pub mod sign_in;
pub mod sign_in_failures;
pub mod sign_in_link;
pub mod sign_up;
mod slots;
pub mod sms;
pub mod statistics;
pub mod status_lists;
mod sweeps;
mod system;
pub mod tenant_tokens;
pub mod terms;
pub mod test_copy;
pub mod tokens;
pub mod trails;
pub mod upgrade;
mod upkeep;
pub mod user_list;
pub mod users;
pub mod webhooks;

use std::num::NonZeroUsize;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock};

use conclave_cluster::state::View;
use conclave_cluster::{Clock, Cluster, LogTime};
use futures_util::future::BoxFuture;
use tokio::time::Instant;
use tracing::Instrument;

use crate::auth::breached::BreachedPasswords;
use crate::auth::hasher::Hasher;
use crate::auth::keys::{KeyAlgorithm, VerifyingKey};
use crate::auth::mint::{Mint, MintKey};
use crate::auth::signer::SigningKey;
use crate::auth::verifier::Verifier;
use crate::config::{
    Destination, Keystone, LdapPorts, ListedHost, Nodes, OutboundProxy, RateLimits, SignUpRules,
};
use crate::domain::{Actor, Command, Lifetime, Rejection, Reply, Timestamp, authority};
use crate::leader::{Decided, Leader};
use crate::replica::{self, Consistency};
use crate::secret::Secret;

pub use caller::Caller;
pub use failure::{Failure, Renewal};
pub use idempotency::Request;
pub use keyring::KeyRing;
pub use permit::Permit;

/// The settings that the use cases need.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The beginning of all issuers of tokens, the same on all nodes. Each account has its own issuer.
    pub issuer: String,
    /// Where clients reach this node, according to its current settings: the members may know the address of an earlier start.
    pub base_url: String,
    pub access_token: Lifetime,
    pub refresh_token: Lifetime,
    pub api_key: Lifetime,
    pub directory_key: Lifetime,
    /// If set, tokens are signed with HS256 and this secret (at least 32 bytes) instead of the account's own key.
    pub jwt_secret: Option<Secret<String>>,
    /// The same secret with its line ending. Tokens that are signed with it are accepted too.
    pub untrimmed_jwt_secret: Option<Secret<String>>,
    /// Passwords that are known from breaches. Users cannot choose one of these.
    pub breached_passwords: Option<Arc<BreachedPasswords>>,
    /// Settings for the clients of `/api/v1`.
    pub keystone: Keystone,
    /// How clients without authentication can create accounts and users.
    pub sign_ups: SignUpRules,
    /// Where the operator has published the manual.
    pub manual_url: Option<String>,
    /// The rate limits.
    pub limits: RateLimits,
    /// Settings for the automatic changes of members.
    pub nodes: Nodes,
    /// The allowed destinations of requests for applications, in addition to public addresses.
    pub outbound_allow: Vec<Destination>,
    /// The same for the identity providers of organizations.
    pub organization_outbound_allow: Vec<Destination>,
    /// Where TXT records are looked up; empty for the servers of the system.
    pub dns_servers: Vec<std::net::SocketAddr>,
    /// The HTTP proxy for those requests.
    pub outbound_proxy: Option<OutboundProxy>,
    /// The only hosts that a test copy contacts.
    pub test_copy_allow: Vec<ListedHost>,
    /// The maximum number of open event feeds on this node.
    pub max_feeds: usize,
    /// The maximum size of the files of one import.
    pub max_import_bytes: usize,
    /// The memory for the responses of other servers.
    pub max_outbound_bytes: usize,
    /// The memory for the reads of one request, and the shared limit of all.
    pub max_read_bytes: usize,
    /// Where this node serves LDAP, for the console.
    pub ldap: LdapPorts,
    /// What this node would lose with its container, as of its start.
    pub volatile_paths: Vec<crate::config::VolatilePath>,
    /// Whether this is a node of `conclave dev`.
    pub is_dev: bool,
}

/// Everything that a use case needs. The node creates it once, and all requests share it.
pub struct App {
    pub cluster: Cluster,
    pub hasher: Hasher,
    leader: Leader,
    verifier: Verifier,
    keyring: Arc<KeyRing>,
    settings: Settings,
    clock: Arc<dyn Clock>,
    keys: keys::KeyCache,
    ldap: ldap::Memory,
    status_lists: status_lists::SignedLists,
    openid: openid::Memory,
    saml: saml::Keys,
    outbound: Arc<outbound::Outbound>,
    federation: federation::Memory,
    shared_key: Option<SigningKey>,
    mint_key: OnceLock<MintKey>,
    issuer_prefix: OnceLock<String>,
    opened: OnceLock<()>,
    counts: counts::Counts,
    observer: Arc<observer::Observer>,
    hooks: Arc<hooks::Calls>,
    inviting_slots: hooks::InvitingSlots,
    limited_sign_ins: admit::limited::LimitedSignIns,
    /// Whether the node is stopping. It then reports that it is not ready, but still answers requests.
    pub is_stopping: AtomicBool,
    /// The cluster has applied or rejected the bootstrap settings. Rejected ones must not keep a node out of service.
    pub is_bootstrap_decided: AtomicBool,
    /// Held by the leader while the membership changes.
    changing: tokio::sync::Mutex<()>,
    imports: imports::Imports,
    started: Instant,
    backups: backups::Backups,
    programs: upgrade::Programs,
    trails: Arc<trails::Trails>,
    mails: mail::Mailer,
    feeds: feed::Feeds,
    pub long_reads: admit::reads::LongReads,
    pub read_budgets: Arc<read_budget::ReadBudgets>,
    /// The queues of the API and the console.
    pub scans: scans::Scans,
    indexes: Arc<indexes::Indexes>,
    watched: console::cluster::Watched,
    sender_hold: sender::Hold,
    reconciler: provisioning::Reconciler,
    webhooks: webhooks::Sending,
    statistics: statistics::Counters,
    scim: scim::Memory,
    source_slots: password_source::Slots,
    ldap_sources: ldap_source::Memory,
    sms_slots: sms::Slots,
    organization_slots: organizations::RequestSlots,
}

/// The result of an executed command.
#[derive(Debug)]
pub struct Done {
    /// The revision that the command has created. For a retry, the revision of the first execution.
    pub revision: u64,
    pub at: Timestamp,
    pub reply: Reply,
    /// The rows at that revision if they are still kept, otherwise the current rows.
    pub view: View,
}

/// The `kid` of the shared HS256 secret.
const SHARED_KEY: &str = "hs256";
/// The audience of access tokens.
pub const AUDIENCE: &str = "conclave";
const REMEMBERED_TOKENS: NonZeroUsize = NonZeroUsize::MIN.saturating_add(65_535);

impl App {
    /// Creates the application from its parts.
    ///
    /// # Errors
    /// If the shared secret is too short for HS256.
    pub fn new(
        cluster: Cluster,
        leader: Leader,
        hasher: Hasher,
        keyring: Arc<KeyRing>,
        settings: Settings,
        clock: Arc<dyn Clock>,
    ) -> Result<Self, crate::auth::keys::KeyError> {
        let shared = settings.jwt_secret.as_ref().map(|secret| {
            let secret = Secret::new(secret.expose().as_bytes().to_vec());
            SigningKey::new(SHARED_KEY, KeyAlgorithm::Hs256, secret)
        });
        let outbound = outbound::Outbound::new(settings.outbound_allow.clone())
            .with_allowed_for_organizations(settings.organization_outbound_allow.clone())
            .with_isolation(test_copy::Isolation::of(cluster.clone(), &settings.test_copy_allow))
            .with_memory(settings.max_outbound_bytes)
            .with_proxy(settings.outbound_proxy.clone());
        let outbound = Arc::new(outbound);
        let counts = counts::Counts::new();

        Ok(Self {
            cluster,
            hasher,
            leader,
            verifier: Verifier::new(REMEMBERED_TOKENS),
            keyring,
            read_budgets: Arc::new(read_budget::ReadBudgets::new(settings.max_read_bytes)),
            settings,
            clock,
            keys: keys::KeyCache::default(),
            ldap: ldap::Memory::default(),
            status_lists: status_lists::SignedLists::default(),
            openid: openid::Memory::default(),
            saml: saml::Keys::default(),
            hooks: Arc::new(hooks::Calls::new(Arc::clone(&outbound), counts.hooks.clone())),
            outbound,
            federation: federation::Memory::default(),
            source_slots: password_source::Slots::default(),
            ldap_sources: ldap_source::Memory::default(),
            inviting_slots: hooks::InvitingSlots::default(),
            sms_slots: sms::Slots::default(),
            organization_slots: organizations::RequestSlots::default(),
            shared_key: shared.transpose()?,
            mint_key: OnceLock::new(),
            issuer_prefix: OnceLock::new(),
            opened: OnceLock::new(),
            counts,
            observer: Arc::default(),
            limited_sign_ins: admit::limited::LimitedSignIns::default(),
            is_stopping: AtomicBool::new(false),
            is_bootstrap_decided: AtomicBool::new(false),
            changing: tokio::sync::Mutex::default(),
            imports: imports::Imports::default(),
            started: Instant::now(),
            backups: backups::Backups::default(),
            programs: upgrade::Programs::default(),
            trails: Arc::default(),
            mails: mail::Mailer::default(),
            feeds: feed::Feeds::default(),
            long_reads: admit::reads::LongReads::default(),
            scans: scans::Scans::new(8, 64),
            indexes: Arc::default(),
            watched: console::cluster::Watched::default(),
            sender_hold: sender::Hold::default(),
            reconciler: provisioning::Reconciler::default(),
            webhooks: webhooks::Sending::default(),
            statistics: statistics::Counters::default(),
            scim: scim::Memory::default(),
        })
    }

    /// The rows, with the requested consistency.
    ///
    /// # Errors
    /// [`Failure::Unavailable`] if this takes too long, [`Failure::Revision`] if the requested revision is not kept.
    pub fn view(&self, consistency: Consistency, deadline: Instant) -> BoxFuture<'_, Result<View, Failure>> {
        Box::pin(async move { Ok(replica::read(&self.cluster, consistency, deadline).await?) })
    }

    /// Runs a command, and waits until this node has applied it.
    ///
    /// # Errors
    /// [`Failure::Rejected`] if a rule refuses the command; otherwise why it was not decided and applied in time.
    pub fn execute<'a>(
        &'a self,
        command: &'a Command,
        request: &'a Request,
    ) -> BoxFuture<'a, Result<Done, Failure>> {
        Box::pin(async move {
            self.needs_level(command.level(), request.deadline).await?;
            self.run_registration_hooks(command, request).await?;
            registration::must_be_free(&self.cluster.view(), command)?;
            mail::recipient::check_command(&self.cluster.view(), command)?;
            passkeys::must_be_possible(&self.cluster.view(), command)?;
            let proposed = request.proposed();
            let hosted = self.with_page(command, request)?;
            let sent = hosted.as_ref().unwrap_or(command);
            let address = self.address_to_send(command, request).await?;
            self.report_command(command, address);
            read_budget::record_command();
            let decided = self
                .leader
                .submit(sent, address, proposed.id, proposed.fingerprint, request.deadline)
                .await?;
            if decided.replayed {
                self.must_still_be(command, &decided, request).await.map_err(Failure::after_the_fact)?;
            }
            let applying = self.cluster.wait_revision(decided.revision, request.deadline);
            let applied = applying.instrument(tracing::debug_span!("apply")).await;
            let now = applied.map_err(|late| Failure::from(late).after_the_fact())?;
            let view = now.as_of(decided.revision).unwrap_or(now);
            if !decided.replayed {
                self.counts.count_alerts(&view, command, decided.revision);
            }
            Ok(Done { revision: decided.revision, at: decided.at, reply: decided.reply, view })
        })
    }

    /// A retry gets the first response, and its command is not decided again. So this function checks the caller: the response
    /// may contain a secret, and since then, the token may have been revoked or the key replaced. If this command itself did
    /// that, the caller is accepted: a node that sends a command twice, because the leader changed, must learn that it was
    /// executed.
    async fn must_still_be(
        &self,
        command: &Command,
        first: &Decided,
        request: &Request,
    ) -> Result<(), Failure> {
        match command.by {
            Actor::SignedIn { .. } | Actor::KeyHolder(_) => {}
            Actor::Anonymous | Actor::System => return Ok(()),
        }
        let view = self.view(Consistency::Linearizable, request.deadline).await?;
        let ended =
            match authority::caller(&view, command.account, &command.by, request.address, self.now(&view)) {
                Ok(by) => {
                    // The retry may come from another network, or after a policy has changed.
                    let denial = by.withheld().filter(|_| {
                        authority::needs_administration(&view, command.account, &by, &command.action)
                    });
                    return denial.map_or(Ok(()), |denial| Err(denial.clone().into()));
                }
                Err(ended) => ended,
            };
        let then = view.as_of(first.revision)?;
        match authority::caller(&then, command.account, &command.by, request.address, first.at) {
            Err(Rejection::Unauthenticated) => Ok(()),
            Ok(_) | Err(_) => Err(ended.into()),
        }
    }

    /// The rows that the first try of a request found, if this is a retry. Names in a retry mean what they meant then, even if
    /// the resource was renamed or deleted since, perhaps by this very request.
    pub fn rows_found_first(&self, view: &View, request: &Request) -> Option<View> {
        let decided = view.decided_at(request.proposed().id)?;
        view.as_of(decided.checked_sub(1)?).ok()
    }

    /// Whether this is a retry of a request that was decided, as far back as requests are remembered.
    pub fn was_decided(&self, view: &View, request: &Request) -> bool {
        view.decided_at(request.proposed().id).is_some()
    }

    /// Whether this node has opened the cluster's secrets, and the default account exists.
    pub fn is_open(&self) -> bool {
        self.opened.get().is_some()
    }

    /// Whether a token belongs to an operator of this machine.
    pub fn is_operator(&self, token: &str) -> bool {
        self.keyring.sealer().is_operator(token)
    }

    /// Draws ids for the resources that a request creates.
    ///
    /// # Errors
    /// [`Failure::NotReady`] while the cluster's secrets are not open.
    pub fn draw_ids(&self, request: &Request, count: usize) -> Result<Vec<uuid::Uuid>, Failure> {
        let mut mint = self.mint(request)?;
        (0..count).map(|_| Ok(mint.uuid()?)).collect()
    }

    /// Draws one id.
    pub fn draw_id(&self, request: &Request) -> Result<uuid::Uuid, Failure> {
        Ok(self.mint(request)?.uuid()?)
    }

    /// The current time of the cluster, by which everything expires.
    pub fn now(&self, view: &View) -> Timestamp {
        Timestamp(self.cluster.now().0.max(view.at().0))
    }

    /// The time of this node's clock.
    pub fn clock_now(&self) -> LogTime {
        self.clock.now()
    }

    /// The settings.
    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// Metrics of tried credentials and issued tokens.
    pub fn counts(&self) -> &counts::Counts {
        &self.counts
    }

    /// Number of access tokens whose signature does not have to be checked again.
    pub fn remembered_tokens(&self) -> usize {
        self.verifier.cached()
    }

    /// The source of ids and secrets for a request: repeatable if the request has an idempotency key.
    pub(crate) fn mint(&self, request: &Request) -> Result<Mint, Failure> {
        match request.name() {
            None => Ok(Mint::random()),
            Some(name) => {
                let key = self.mint_key.get().ok_or(Failure::NotReady)?;
                Ok(Mint::repeatable(key, &name))
            }
        }
    }

    /// The key of `jwt_secret`. A test copy has none, because production's services may trust it.
    fn find_shared_key(&self) -> Option<&SigningKey> {
        self.shared_key.as_ref().filter(|_| !self.is_test_copy())
    }

    /// The shared HS256 key, for the verification of tokens.
    pub(crate) fn shared_verifying_key(&self) -> Option<VerifyingKey> {
        let key = self.find_shared_key()?.verifying().clone();
        Some(match &self.settings.untrimmed_jwt_secret {
            Some(secret) => key.or_secret(secret.expose().as_bytes()),
            None => key,
        })
    }
}

impl std::fmt::Debug for App {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("App").field("settings", &self.settings).finish_non_exhaustive()
    }
}
