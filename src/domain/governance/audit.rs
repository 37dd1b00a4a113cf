//! The audit trails: which caller did what to which resource, and which caller queried what.
//!
//! A command that changes something records itself. Queries (permission checks, denials) change nothing, so nodes collect
//! them and record them in batches, see [`Observation`].
//!
//! Each trail of an account is a hash chain: a record contains the SHA-256 of the record before it and of itself. So a
//! change or removal of a record changes all later hashes.
//!
//! # Why two trails
//! Queries are many and cheap. In a common trail, a client could push out the records of changes by sending enough
//! queries. So changes are kept by age and queries by number, each in a trail of its own.
//!
//! # Where records are stored
//! All rows are in the memory of every node, and a trail only grows. So only its newest records are rows. Older ones are
//! in files: see [`mod@released`] and [`block`].

pub mod block;
pub mod by_organization;
mod chain;
pub mod changes;
pub mod denials;
mod detail;
mod facts;
mod filter;
#[cfg(test)]
pub(crate) mod in_files;
pub mod released;
pub mod retention;
pub(crate) mod rights;
pub mod search;
#[cfg(test)]
mod tests;

use std::fmt::Write as _;

use serde::{Deserialize, Serialize};

pub use block::Block;
pub use chain::Chain;
pub use released::{Released, TrailCommand, released};

use detail::method;
pub(crate) use detail::{facts, facts_of};
use facts::Facts;

use crate::access_review::AccessReview;
use crate::directory::ldap;
use crate::factor::FactorCommand;
use crate::lockout::RefusedSignIn;
use crate::openid::redirect::RedirectUri;
use crate::openid::{OpenIdCommand, proxy};
use crate::reseal::SealedSecret;
use crate::rows::tables;
use crate::rule::{Audited, NamedObject};
use crate::saml::SamlCommand;
use crate::settings::Retention;
use crate::sms::SmsCommand;
use crate::user::UserStatus;
use crate::{
    AccountId, Action, Actor, ApiKeyId, Context, Origin, Principal, Read, Rejection, Reply, Resource,
    SubjectId, Timestamp, UserId, UserName, level, subject_key,
};

/// One recorded event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditRecord {
    /// Position in its trail, from 1 without gaps.
    pub sequence: u64,
    /// When it was recorded.
    pub at: Timestamp,
    /// The revision of the command; the actions of a transaction share it.
    pub revision: u64,
    pub by: Actor,
    pub origin: Origin,
    /// The action, as a stable name such as `user.create`.
    pub action: String,
    /// The target of the action.
    pub target: String,
    /// Whether the action succeeded, or the answer to the query was yes.
    pub success: bool,
    /// Further details; never a secret.
    pub detail: String,
    /// The number of identical queries that this record stands for.
    pub count: u32,
    /// The hash of the record before; zeros for the first one.
    pub previous: [u8; 32],
    /// SHA-256 of this record without this field, see [`Chain::hashed`].
    pub hash: [u8; 32],
}

/// The two trails of an account.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Trail {
    /// Changes and attempted changes.
    Acts,
    /// Queries.
    Checks,
}

/// The two ends of a trail.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditHead {
    /// The newest record, and its hash.
    pub sequence: u64,
    pub hash: [u8; 32],
    /// The oldest stored record, as a row or in a file; 0 for an empty trail.
    pub first: u64,
    /// The hash of the record before the oldest one.
    pub anchor: [u8; 32],
}

/// An event that a node observed and that changed no rows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Observation {
    pub trail: Trail,
    pub by: Actor,
    pub origin: Origin,
    pub action: String,
    pub target: String,
    pub success: bool,
    pub detail: String,
    pub count: u32,
    /// The subject's key that was checked.
    pub used: Option<(SubjectId, ApiKeyId)>,
}

/// The longest target and the longest detail of a record, in bytes. With this limit, the longest block still fits into a
/// message between nodes.
pub const MAX_TEXT: usize = 3_000;

/// The most observations in one command.
pub const MAX_OBSERVATIONS: usize = 256;

impl Trail {
    pub(crate) const fn key(self) -> [u8; 1] {
        match self {
            Self::Acts => *b"a",
            Self::Checks => *b"c",
        }
    }

    fn path(self, sequence: u64) -> Vec<u8> {
        [self.key().as_slice(), &sequence.to_be_bytes()].concat()
    }
}

/// The two ends of a trail; zeros for an empty trail.
pub fn head(rows: &dyn Read, account: AccountId, trail: Trail) -> Result<AuditHead, Rejection> {
    Ok(tables::AUDIT_HEAD.get(rows, account, &trail.key())?.map_or_default(|row| row.value))
}

/// At most `limit` records of a trail that follow `after`, oldest first. Only records that are rows.
pub fn list(
    rows: &dyn Read,
    account: AccountId,
    trail: Trail,
    after: u64,
    limit: usize,
) -> Result<Vec<AuditRecord>, Rejection> {
    let page = tables::AUDIT.scan(rows, account, &trail.key(), Some(&trail.path(after)), limit)?;
    Ok(page.into_iter().map(|(_, row)| row.value).collect())
}

/// The records of the command with this revision, if it is among the newest of the trail of actions.
pub fn list_recent_of(
    rows: &dyn Read,
    account: AccountId,
    revision: u64,
) -> Result<Vec<AuditRecord>, Rejection> {
    const RECENT: u64 = 1_000;

    let newest = head(rows, account, Trail::Acts)?.sequence;
    let mut records = list(rows, account, Trail::Acts, newest.saturating_sub(RECENT), usize::MAX)?;
    records.retain(|record| record.revision == revision);
    Ok(records)
}

/// One record of a trail, if it is a row.
pub fn get(
    rows: &dyn Read,
    account: AccountId,
    trail: Trail,
    sequence: u64,
) -> Result<Option<AuditRecord>, Rejection> {
    Ok(tables::AUDIT.get(rows, account, &trail.path(sequence))?.map(|row| row.value))
}

/// Records an action.
pub(crate) fn append(context: &mut Context<'_>, action: &Action, reply: &Reply) -> Result<(), Rejection> {
    append_change(context, action, reply, &Facts::default())
}

/// The same, including the changed values. `before` is the result of [`facts()`] from before the action.
pub(crate) fn append_change(
    context: &mut Context<'_>,
    action: &Action,
    reply: &Reply,
    before: &Facts,
) -> Result<(), Rejection> {
    let (name, target) = described(action, reply);
    let target = locked_out_user(context, action, reply).unwrap_or(target);
    if let Action::Sms(SmsCommand::RecordError { reason }) = action {
        return append_outcome(context, name, target, reason, false);
    }
    let (name, detail) = match reply {
        Reply::SignInLocked { .. } => ("session.refuse", "locked".to_owned()),
        Reply::FactorNeeded { .. } => ("session.challenge", challenge_detail(action)),
        Reply::SignInRefused { locked_until: Some(_) } => (name, locked_detail(action)),
        Reply::SignInRefused { locked_until: None } => (name, detail_of(action)),
        Reply::SessionOpened { .. } => {
            (name, proxy_detail(context, action)?.unwrap_or_else(|| detail_of(action)))
        }
        Reply::Done | Reply::Changed(_) | Reply::ReuseEndedSession { .. } | Reply::TooManyGuesses { .. } => {
            (name, String::new())
        }
    };
    let by_ldap =
        matches!(reply, Reply::SessionOpened { .. }).then(|| ldap::sign_in::detail(context, action));
    let mut continuations = Vec::new();
    let detail = if let Some(named) = by_ldap.transpose()?.flatten() {
        named
    } else if !detail.is_empty() {
        detail
    } else if let Reply::SessionOpened { .. } = reply {
        method(context, action).to_owned()
    } else if matches!(action, Action::Factor(FactorCommand::AddPasskey { .. }))
        && context.level >= level::ALERTS
    {
        ACTIVE_FACTOR.to_owned()
    } else {
        let (first, rest) = detail::describe(context, before, &facts(context, action)?);
        continuations = rest;
        first
    };
    let success = match reply {
        Reply::Done | Reply::Changed(_) | Reply::SessionOpened { .. } | Reply::FactorNeeded { .. } => true,
        Reply::ReuseEndedSession { .. }
        | Reply::SignInRefused { .. }
        | Reply::SignInLocked { .. }
        | Reply::TooManyGuesses { .. } => false,
    };
    let entry = Observation {
        trail: Trail::Acts,
        by: context.caller.actor(),
        origin: context.origin.clone(),
        action: name.to_owned(),
        target: target.clone(),
        success,
        detail,
        count: 1,
        used: None,
    };
    write(context, entry)?;
    append_continuations(context, &target, &continuations)
}

/// Records the attributes that a new user has got from an invitation, if there are any.
pub(crate) fn append_invited_attributes(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    let before = Facts::default();
    let after = facts_of(context, Audited::Attributes(user))?;
    if before.list_changes(&after).is_empty() {
        return Ok(());
    }

    let target = Principal::User(user).to_string();
    append_caused(context, "user.set-attributes", &target, changes::BY_INVITATION, &before, &after)
}

/// Records an object that a directory or an import has created, with its name.
pub(crate) fn append_created(
    context: &mut Context<'_>,
    name: &str,
    target: &str,
    cause: &str,
    object: NamedObject<'_>,
) -> Result<(), Rejection> {
    let after = facts_of(context, Audited::Name(object))?;
    append_caused(context, name, target, cause, &Facts::default(), &after)
}

/// Records the start of a review, with its settings.
pub(crate) fn append_new_review(context: &mut Context<'_>, review: &AccessReview) -> Result<(), Rejection> {
    let has_details = context.level >= level::FINAL_ACCESS;
    let after = if has_details { Facts::of_review(&review.settings) } else { Facts::default() };
    let (changes, continuations) = detail::describe(context, &Facts::default(), &after);

    let target = review.id.target();
    append_beside(context, "access-review.create", target.clone(), &changes)?;
    append_continuations(context, &target, &continuations)
}

/// Records what a directory or an invitation has changed in an object. `cause` is one that [`changes::Changes`] knows.
pub(crate) fn append_caused(
    context: &mut Context<'_>,
    name: &str,
    target: &str,
    cause: &str,
    before: &Facts,
    after: &Facts,
) -> Result<(), Rejection> {
    let (changes, continuations) = detail::describe(context, before, after);
    let detail = if changes.is_empty() { cause.to_owned() } else { format!("{cause}; {changes}") };

    append_beside(context, name, target.to_owned(), &detail)?;
    append_continuations(context, target, &continuations)
}

fn append_continuations(
    context: &mut Context<'_>,
    target: &str,
    details: &[String],
) -> Result<(), Rejection> {
    details
        .iter()
        .try_for_each(|detail| append_beside(context, changes::CONTINUATION, target.to_owned(), detail))
}

/// Records a further effect of an action, under another name than the action's own.
pub(crate) fn append_beside(
    context: &mut Context<'_>,
    name: &str,
    target: String,
    detail: &str,
) -> Result<(), Rejection> {
    append_outcome(context, name, target, detail, true)
}

/// Records how work outside the log ended. It may have failed although the command that reports it succeeds.
pub(crate) fn append_outcome(
    context: &mut Context<'_>,
    name: &str,
    target: String,
    detail: &str,
    success: bool,
) -> Result<(), Rejection> {
    let (by, origin) = (context.caller.actor(), context.origin.clone());
    let (trail, action, detail) = (Trail::Acts, name.to_owned(), detail.to_owned());
    write(context, Observation { trail, by, origin, action, target, success, detail, count: 1, used: None })
}

/// Records the observations of a node.
pub(crate) fn observe(context: &mut Context<'_>, seen: &[Observation]) -> Result<Reply, Rejection> {
    if seen.is_empty() || seen.len() > MAX_OBSERVATIONS {
        return Err(Rejection::invalid("observations", "1 to 256 at once"));
    }
    for observation in seen {
        if let Some((subject, key)) = observation.used {
            let at = context.at;
            subject_key::used(context, subject, key, at)?;
        }
        write(context, observation.clone())?;
    }
    Ok(Reply::Done)
}

fn write(context: &mut Context<'_>, mut entry: Observation) -> Result<(), Rejection> {
    let trail = entry.trail;
    for text in [&mut entry.target, &mut entry.detail] {
        // Only applications and anonymous callers can name such long texts. Older releases do not shorten them.
        if text.len() > MAX_TEXT && context.level >= level::HISTORY {
            text.truncate(text.floor_char_boundary(MAX_TEXT - 3));
            text.push_str("...");
        }
    }
    let mut head = head(context.rows, context.account, trail)?;
    let mut record = AuditRecord {
        sequence: head.sequence + 1,
        at: context.at,
        revision: context.revision,
        by: entry.by,
        origin: entry.origin,
        action: entry.action,
        target: entry.target,
        success: entry.success,
        detail: entry.detail,
        count: entry.count,
        previous: head.hash,
        hash: [0; 32],
    };
    record.hash = Chain { account: context.account, trail }.hash_of(&record);
    (head.sequence, head.hash) = (record.sequence, record.hash);
    if head.first == 0 {
        head.first = record.sequence;
    }
    tables::AUDIT.put(context.rows, context.account, &trail.path(record.sequence), &record)?;
    crate::sign_in::failures::note(context, &record)?;
    crate::access_policy::report::note(context, &record)?;
    match trail {
        Trail::Acts => by_organization::note(context, &record)?,
        Trail::Checks => {
            denials::note(context, &record)?;
            crate::condition::report::note(context, &record)?;
        }
    }
    forget(context, trail, &mut head)?;
    tables::AUDIT_HEAD.put(context.rows, context.account, &trail.key(), &head)
}

/// Deletes a few records whose retention has ended; each new record deletes some old ones. [`TrailCommand::Forget`]
/// deletes those in files. Until then the oldest record is not a row, and this function deletes nothing.
fn forget(context: &mut Context<'_>, trail: Trail, head: &mut AuditHead) -> Result<(), Rejection> {
    for _ in 0..FORGOTTEN_PER_RECORD {
        let Some(oldest) = get(context.rows, context.account, trail, head.first)? else { break };
        let retention = retention::in_force(context.rows, context.account, context.at)?;
        let newer = head.sequence.saturating_sub(oldest.sequence);
        if newer == 0 || !is_over(retention, trail, newer, oldest.at, context.at) {
            break;
        }
        tables::AUDIT.delete(context.rows, context.account, &trail.path(oldest.sequence));
        (head.first, head.anchor) = (oldest.sequence + 1, oldest.hash);
    }
    Ok(())
}

/// Whether the retention of a record has ended. `newer` is the number of newer records, `at` the time when it was
/// recorded.
pub fn is_over(retention: Retention, trail: Trail, newer: u64, at: Timestamp, now: Timestamp) -> bool {
    match trail {
        Trail::Acts => at.plus(retention.acts) < now,
        Trail::Checks => newer >= retention.checks,
    }
}

/// The detail of `factor.add` if no `factor.confirm` has to follow.
pub const ACTIVE_FACTOR: &str = "active";

const FORGOTTEN_PER_RECORD: usize = 2;

/// The most roles that a record names when they are assigned at once. Records are read by people and kept for a long time.
const NAMED_ROLES: usize = 20;

/// The stable name of an action, and its target. Never contains a secret, because people read the records.
#[expect(clippy::wildcard_enum_match_arm, reason = "the list of flat variants is closed")]
pub(crate) fn described(action: &Action, reply: &Reply) -> (&'static str, String) {
    let user = |id: &crate::UserId| Principal::User(*id).to_string();
    let service = |id: &crate::ServiceId| Principal::Service(*id).to_string();
    match action {
        Action::InstallSecrets(_) => ("cluster.install-secrets", String::new()),
        Action::CreateAccount(new) => ("account.create", user(&new.root.id)),
        Action::OpenDefaultAccount(_) | Action::OpenKeyAccount { .. } => ("account.create", String::new()),
        Action::CreateUser(new) => ("user.create", user(&new.id)),
        Action::CreateFirstAdmin(new) => ("user.create-first-admin", user(&new.id)),
        Action::Register(new) => ("user.register", user(&new.id)),
        Action::UpdateUser { user: id, .. } | Action::RemoveLogin { user: id, .. } => {
            ("user.update", user(id))
        }
        Action::SetUserStatus { user: id, status } => match status {
            UserStatus::Active => ("user.enable", user(id)),
            UserStatus::Disabled => ("user.disable", user(id)),
            UserStatus::Deleted => ("user.delete", user(id)),
        },
        Action::SetPassword { user: id, .. } => ("user.set-password", user(id)),
        Action::RehashPassword { user: id, .. } => ("user.rehash-password", user(id)),
        Action::DeleteUser { user: id } => ("user.delete", user(id)),
        Action::Unlock { user: id } => ("user.unlock", user(id)),
        Action::ProvePassword { user: id, .. } => ("user.prove-password", user(id)),
        Action::CreateRole(new) => ("role.create", Resource::Role(new.name.clone()).to_string()),
        Action::UpdateRole { role, changes } => match (changes.add.first(), changes.remove.first()) {
            (Some(added), None) if changes.add.len() == 1 => ("role.grant", format!("role/{role} {added}")),
            (None, Some(removed)) if changes.remove.len() == 1 => {
                ("role.withdraw", format!("role/{role} {removed}"))
            }
            _ => ("role.update", format!("role/{role}")),
        },
        Action::DeleteRole { role } => ("role.delete", Resource::Role(role.clone()).to_string()),
        Action::AssignRole { principal, role } => ("role.assign", format!("role/{role} to {principal}")),
        Action::UnassignRole { principal, role } => {
            ("role.unassign", format!("role/{role} from {principal}"))
        }
        Action::SetRoles { principal, roles } => {
            let names: Vec<&str> = roles.iter().take(NAMED_ROLES).map(crate::RoleName::as_str).collect();
            let more = if roles.len() > NAMED_ROLES { ",..." } else { "" };
            ("role.set", format!("role/{}{more} to {principal}", names.join(",")))
        }
        Action::AddMember { user, role } => ("role.assign", format!("role/{role} to {}", named(user))),
        Action::RemoveMember { user, role } => ("role.unassign", format!("role/{role} from {}", named(user))),
        Action::OpenSession(_) => ("session.open", session_of(reply)),
        Action::RefuseSignIn(refused) => ("session.refuse", tried(refused)),
        Action::RefreshSession(_) | Action::ContinueSession(_) => match reply {
            Reply::ReuseEndedSession { .. } => ("session.end-on-reuse", session_of(reply)),
            Reply::Done
            | Reply::Changed(_)
            | Reply::SessionOpened { .. }
            | Reply::SignInRefused { .. }
            | Reply::SignInLocked { .. }
            | Reply::TooManyGuesses { .. }
            | Reply::FactorNeeded { .. } => ("session.refresh", session_of(reply)),
        },
        Action::EndSession { session } => ("session.end", format!("session/{session}")),
        Action::EndSessions { principal, .. } => ("session.end-all", principal.to_string()),
        Action::RotateSigningKey { key, .. } => ("signing-key.rotate", format!("signing-key/{}", key.id)),
        Action::ChangeSettings(_) => ("settings.update", "settings".to_owned()),
        Action::Observe(_) => ("observe", String::new()),
        Action::ClearUp(_) => ("account.clear-up", String::new()),
        Action::Reseal(new) => resealed(&new.secret),
        Action::OfferSetup { .. } => ("cluster.offer-setup", String::new()),
        Action::FinishRestore(whole) => ("account.restore", format!("backup/{}", whole.backup)),
        Action::BeginRestore { id } => ("account.begin-restore", format!("restore/{id}")),
        Action::RestoreRows(part) => ("account.restore-rows", format!("restore/{}", part.id)),
        Action::AbandonRestore { id } => ("account.abandon-restore", format!("restore/{id}")),
        Action::RaiseLevel { to } => ("cluster.raise-level", format!("level/{to}")),
        Action::ReopenAccount(_) => ("account.reopen", String::new()),
        Action::ChangeSignIn(_) => ("settings.update", "sign-in".to_owned()),
        Action::Transaction(_) => ("transaction", String::new()),
        Action::Hosted { action, .. } => described(action, reply),
        Action::SetLanguage { user, .. } => ("user.set-language", Principal::User(*user).to_string()),
        Action::CreateServiceAccount(new) => ("service-account.create", service(&new.id)),
        Action::DeleteServiceAccount { service: id } => ("service-account.delete", service(id)),
        Action::SetServiceStatus { service: id, active: true } => ("service-account.enable", service(id)),
        Action::SetServiceStatus { service: id, active: false } => ("service-account.disable", service(id)),
        Action::SetClient { service: id, .. } => ("service-account.update", service(id)),
        Action::AddApiKey { service: id, key } => ("api-key.create", format!("{}/{}", service(id), key.id)),
        Action::RevokeApiKey { service: id, key } => ("api-key.revoke", format!("{}/{key}", service(id))),
        Action::RotateHolder { .. } => ("account-key.rotate", String::new()),
        Action::SetRecovery { .. } => ("account-key.issue-recovery", String::new()),
        Action::Recover(_) => ("account-key.recover", String::new()),
        Action::AddSubjectKey { user, key } => ("user-key.create", format!("{}/{}", named(user), key.id)),
        Action::RevokeSubjectKey { user, key } => ("user-key.revoke", format!("{}/{key}", named(user))),
        Action::ShortenSubjectKey { user, key, .. } => ("user-key.shorten", format!("{}/{key}", named(user))),
        _ => action.rule().map_or_default(|rule| rule.audit(reply)),
    }
}

fn resealed(secret: &SealedSecret) -> (&'static str, String) {
    match secret {
        SealedSecret::MintKey => ("cluster.reseal", "mint-key".to_owned()),
        SealedSecret::NodeAuthority => ("cluster.reseal", "authority".to_owned()),
        SealedSecret::SigningKey(id) => ("signing-key.reseal", format!("signing-key/{id}")),
        SealedSecret::OpenIdKey(id) => ("openid-key.reseal", format!("openid-key/{id}")),
        SealedSecret::ProviderSecret(provider) => {
            ("identity-provider.reseal", format!("identity-provider/{}", provider.id))
        }
        SealedSecret::SamlKey(owner, id) => ("saml-key.reseal", format!("{owner} saml-key/{id}")),
        SealedSecret::HashKey(id) => ("hash-key.reseal", format!("hash-key/{id}")),
        SealedSecret::PasswordSourceSecret => ("password-source.reseal", String::new()),
        SealedSecret::SmsGatewaySecret => ("sms-gateway.reseal", String::new()),
        SealedSecret::ProvisioningToken(client, _) => ("provisioning.reseal", format!("client/{client}")),
        SealedSecret::HookSecret(name) | SealedSecret::HookHeader(name) => {
            ("hook.reseal", format!("hook/{name}"))
        }
        SealedSecret::MailPassword => ("mail-password.reseal", String::new()),
        SealedSecret::WebhookSecret(id)
        | SealedSecret::OldWebhookSecret(id)
        | SealedSecret::WebhookHeader(id) => ("webhook-secret.reseal", format!("webhook/{id}")),
    }
}

fn named(user: &UserName) -> String {
    format!("subject/{user}")
}

pub(crate) fn session_of(reply: &Reply) -> String {
    match reply {
        Reply::SessionOpened { session, principal, .. } => format!("session/{session} of {principal}"),
        Reply::ReuseEndedSession { session } => format!("session/{session}"),
        Reply::FactorNeeded { user, .. } => Principal::User(*user).to_string(),
        Reply::Done
        | Reply::Changed(_)
        | Reply::SignInRefused { .. }
        | Reply::SignInLocked { .. }
        | Reply::TooManyGuesses { .. } => String::new(),
    }
}

/// The user whose correct password a lockout has rejected. There is no session to name.
fn locked_out_user(context: &Context<'_>, action: &Action, reply: &Reply) -> Option<String> {
    let (Action::OpenSession(new) | Action::OpenId(OpenIdCommand::SignInBrowser { new, .. })) = action else {
        return None;
    };
    let is_locked = matches!(reply, Reply::SignInLocked { .. } | Reply::SignInRefused { .. });
    let user = new.proof.user().filter(|_| is_locked && context.level >= level::SIGN_IN_DETAILS)?;
    Some(Principal::User(user).to_string())
}

/// The target of a failed sign-in: its user, or the hash of an unknown login.
pub fn tried(refused: &RefusedSignIn) -> String {
    match refused.user {
        Some(user) => Principal::User(user).to_string(),
        None => refused.login.iter().fold("login/".to_owned(), |mut text, byte| {
            // Writing to a string cannot fail.
            let _ = write!(text, "{byte:02x}");
            text
        }),
    }
}

fn detail_of(action: &Action) -> String {
    let text = if let Action::RefuseSignIn(refused) = action {
        refused.why.text()
    } else if let Action::Factor(FactorCommand::Refuse { .. }) = action {
        "wrong code"
    } else if let Action::OpenSession(new) | Action::OpenId(OpenIdCommand::SignInBrowser { new, .. }) = action
    {
        if let crate::session::Proof::Provider(proof) = &new.proof {
            return proof.detail();
        }
        if let crate::session::Proof::OwnPage { client, .. } = &new.proof {
            return format!("{}{client}", crate::openid::own_page::DETAIL);
        }
        new.proof.second()
    } else if let Action::Saml(SamlCommand::SignIn(sign_in)) = action {
        return format!("SAML to {}", sign_in.acs_url);
    } else if let Action::OpenId(OpenIdCommand::OpenWorkload { workload, .. }) = action {
        return workload.describe();
    } else if let Action::OpenId(OpenIdCommand::OpenSharedSession { .. }) = action {
        "shared session"
    } else if let Action::OpenId(OpenIdCommand::RedeemCode(code)) = action {
        code.redirect_uri.as_ref().map_or_default(RedirectUri::as_str)
    } else {
        ""
    };
    text.to_owned()
}

/// The protocol and the origin of a sign-in at an application behind a reverse proxy.
fn proxy_detail(context: &Context<'_>, action: &Action) -> Result<Option<String>, Rejection> {
    let Action::OpenId(OpenIdCommand::RedeemCode(code)) = action else { return Ok(None) };
    let uri = code.redirect_uri.as_ref().map_or("", RedirectUri::as_str);
    let is_callback = proxy::is_callback(context.rows, context.account, &code.client, uri)?;
    Ok(is_callback.then(|| format!("forward auth at {}", uri.trim_end_matches(proxy::CALLBACK))))
}

/// Some programs cannot present a second factor. This text shows why their sign-in did not succeed.
fn challenge_detail(action: &Action) -> String {
    match detail_of(action).as_str() {
        "" => "second factor needed".to_owned(),
        first => format!("{first}; second factor needed"),
    }
}

fn locked_detail(action: &Action) -> String {
    match detail_of(action).as_str() {
        "" => "locked".to_owned(),
        why => format!("{why}; locked"),
    }
}
