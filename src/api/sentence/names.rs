//! Looks up the names of what audit records refer to. Targets contain only IDs, because nothing can be removed from the log.
//! So a name is the current one, and a viewer gets only names that they may read elsewhere in the console.
//! For the name that a creation or a deletion records, see `changes::recall_name`.

mod organizations;

use conclave_cluster::state::View;

use crate::app::Caller;
use crate::domain::audit::AuditRecord;
use crate::domain::audit::search::things;
use crate::domain::authority::permission;
use crate::domain::factor::{self, FactorKind};
use crate::domain::federation::{ProviderId, parse_detail, provider};
use crate::domain::mail::ItemId;
use crate::domain::mail::invitation::MAX_AT_ONCE;
use crate::domain::mail::outbox::{self, Content};
use crate::domain::openid::client::{self, ClientId};
use crate::domain::user::{self, User, UserStatus, deleted_logins, deletion};
use crate::domain::{
    AccountId, Actor, GroupId, Label, Principal, Rejection, RoleName, UserId, directory, group, readable,
    role, service, session, subject, webhook,
};

/// The names in an account, as one viewer may see them.
pub struct Names<'r> {
    rows: &'r View,
    pub account: AccountId,
    viewer: Option<Principal>,
    readable: Vec<Kind>,
    /// The organization whose own log this is for.
    within: Option<GroupId>,
}

/// An actor or a target.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Name {
    pub kind: Kind,
    pub id: String,
    /// `None` if the viewer may not read the name, or if it is gone.
    pub text: Option<String>,
    /// The username or email address of a user.
    pub login: String,
    pub is_deleted: bool,
    /// The user is gone for good, and the account has kept the login.
    pub is_kept_login: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    User,
    Service,
    /// A user of an account that a key owns.
    Subject,
    Client,
    Directory,
    Provider,
    Group,
    Organization,
    Role,
    Webhook,
    /// The recipient of an email or an invitation.
    Recipient,
    Node,
    System,
    AccountKey,
    Anonymous,
    /// Any of the account's administrators and service accounts, in the log of an organization.
    Staff,
}

/// All that a record refers to.
pub(crate) struct Named {
    pub actor: Name,
    pub targets: Vec<Name>,
    /// The identity provider whose group mapping has caused the record.
    pub source: Option<Name>,
    /// The kind of MFA method, if it is known: `a passkey`.
    pub factor: Option<&'static str>,
}

const PERMISSIONS: [(Kind, &str); 11] = [
    (Kind::User, permission::READ_USERS),
    (Kind::Subject, permission::READ_USERS),
    (Kind::Recipient, permission::READ_USERS),
    (Kind::Service, permission::READ_SERVICES),
    (Kind::Client, permission::READ_CLIENTS),
    (Kind::Directory, permission::READ_SETTINGS),
    (Kind::Provider, permission::READ_SETTINGS),
    (Kind::Group, permission::READ_GROUPS),
    (Kind::Organization, permission::READ_ORGANIZATIONS),
    (Kind::Role, permission::READ_ROLES),
    (Kind::Webhook, permission::READ_WEBHOOKS),
];
/// The characters of an ID that stand for a missing name. They are enough to tell two objects apart.
const SHORT_ID: usize = 8;

impl<'r> Names<'r> {
    pub fn new(rows: &'r View, account: AccountId, viewer: &Caller) -> Result<Self, Rejection> {
        let mut readable = Vec::new();
        for (kind, permission) in PERMISSIONS {
            if viewer.holds(rows, permission)? {
                readable.push(kind);
            }
        }
        Ok(Self { rows, account, viewer: Some(viewer.principal()), readable, within: None })
    }

    /// For the cluster's own log, in which users are operators.
    pub fn of_operators(rows: &'r View) -> Self {
        Self { rows, account: AccountId::DEFAULT, viewer: None, readable: vec![Kind::User], within: None }
    }

    /// For a caller, or else for the operator token, which reads no names in an account.
    pub fn of_reader(rows: &'r View, account: AccountId, caller: Option<&Caller>) -> Result<Self, Rejection> {
        match caller {
            Some(caller) => Self::new(rows, account, caller),
            None if account == AccountId::CLUSTER => Ok(Self::of_operators(rows)),
            None => Ok(Self { rows, account, viewer: None, readable: Vec::new(), within: None }),
        }
    }

    /// For a webhook with names: those that its author had to be allowed to read.
    pub(crate) fn of_webhooks(rows: &'r View, account: AccountId) -> Self {
        let granted = PERMISSIONS.into_iter().filter(|(_, name)| webhook::NAME_PERMISSIONS.contains(name));
        // An organization is a group here.
        let readable = granted.map(|(kind, _)| kind).chain([Kind::Organization]).collect();
        Self { rows, account, viewer: None, readable, within: None }
    }

    pub fn may_read(&self, kind: Kind) -> bool {
        self.readable.contains(&kind)
    }

    pub(crate) fn of_record(&self, record: &AuditRecord) -> Result<Named, Rejection> {
        let mut targets = Vec::new();
        if matches!(record.action.as_str(), "user.invite" | "organization.invite") {
            targets = self.invited(record)?;
        }
        // The type of an application's resource may be one of ours, such as `client`.
        let skipped = match record.action.as_str() {
            "check.resource" => 1,
            "check.search" => 2,
            _ => 0,
        };
        for word in things(own_objects(record)).skip(skipped) {
            targets.extend(self.of_word(&word)?);
        }
        if record.action == "session.open"
            && let Some((id, _)) = parse_detail(&record.detail)
        {
            targets.extend(self.of_word(&format!("identity-provider/{id}"))?);
        }
        if !targets.iter().any(Name::is_principal) {
            targets.extend(self.owner_of_session(own_objects(record))?);
        }
        let actor = match &record.by {
            Actor::SignedIn { principal, .. } => self.of_principal(principal)?,
            // A password, a link or a token has proved who it was. After a failure, it may have been anybody.
            Actor::Anonymous => {
                let proved = targets.iter().find(|name| record.success && name.is_principal());
                proved.cloned().unwrap_or_else(|| Name::new(Kind::Anonymous, "anonymous"))
            }
            Actor::System => Name::new(Kind::System, "system"),
            Actor::KeyHolder(_) => Name::new(Kind::AccountKey, "key-holder"),
        };
        let source = if is_mapped(record) { self.of_word(&record.detail)? } else { None };
        let mut named = Named { actor, targets, source, factor: self.factor(own_objects(record))? };
        self.adapt_to_organization(record, &mut named)?;
        Ok(named)
    }

    /// What a word of a target refers to, such as `group/<id>`. `None` for other words.
    pub fn of_word(&self, word: &str) -> Result<Option<Name>, Rejection> {
        if let Some(principal) = principal(word) {
            return self.of_principal(&principal).map(Some);
        }
        let Some((kind, id)) = Kind::of_word(word) else { return Ok(None) };
        let (rows, account, name) = (self.rows, self.account, Name::new(kind, id));
        // The record itself contains these names.
        let name = match kind {
            Kind::Role | Kind::Subject => name.with(Some(id.to_owned())),
            Kind::Provider => {
                let local_name = ProviderId::parse_any(id).map(|id| id.local_name().to_owned());
                name.with(Some(local_name.unwrap_or_else(|_| id.to_owned())))
            }
            Kind::Node => name.with(Some(format!("node {id}"))),
            Kind::User
            | Kind::Service
            | Kind::Client
            | Kind::Directory
            | Kind::Group
            | Kind::Organization
            | Kind::Staff
            | Kind::Webhook
            | Kind::Recipient
            | Kind::System
            | Kind::AccountKey
            | Kind::Anonymous => name,
        };
        if !self.may_read(kind) {
            return Ok(Some(name));
        }
        Ok(Some(if let (Kind::Client, Ok(id)) = (kind, ClientId::parse(id)) {
            let found = client::find(rows, account, &id)?.map(|row| row.value.name.to_string());
            // Applications that register themselves are not always stored.
            if found.is_none() && id.is_self_made() { name } else { name.with(found) }
        } else if let (Kind::Directory, Ok(id)) = (kind, id.parse()) {
            match directory::find(rows, account, id)?.map(|row| row.value) {
                // That of an LDAP provider has no page of its own.
                Some(found) if found.ldap_provider().is_some() => Name {
                    kind: Kind::Provider,
                    id: found.name.to_string(),
                    ..name.with(Some(found.name.to_string()))
                },
                found => name.with(found.map(|found| found.name.to_string())),
            }
        } else if let (Kind::Provider, Ok(id)) = (kind, ProviderId::parse_any(id)) {
            match provider::find(rows, account, &id)? {
                Some(row) => name.with(Some(row.value.name.to_string())),
                None => Name { is_deleted: true, ..name },
            }
        } else if let (Kind::Group | Kind::Organization, Ok(id)) = (kind, id.parse()) {
            name.with(group::find_any(rows, account, id)?.map(|row| row.value.name.to_string()))
        } else if let (Kind::Webhook, Ok(id)) = (kind, id.parse()) {
            name.with(webhook::find(rows, account, id)?.map(|row| row.value.url.host().to_owned()))
        } else if let (Kind::Role, Ok(role)) = (kind, RoleName::parse(id)) {
            Name { is_deleted: role::find(rows, account, &role)?.is_none(), ..name }
        } else if let (Kind::Recipient, Ok(id)) = (kind, id.parse()) {
            Name { text: outbox::find(rows, account, id)?.map(|mail| readable(mail.to.as_str())), ..name }
        } else if let (Kind::Subject, Ok(id)) = (kind, id.parse()) {
            let found = subject::find(rows, account, id)?.map(|subject| subject.name.to_string());
            if found.is_some() { name.with(found) } else { name }
        } else {
            name
        }))
    }

    pub fn of_principal(&self, principal: &Principal) -> Result<Name, Rejection> {
        let (rows, account) = (self.rows, self.account);
        Ok(match principal {
            Principal::User(id) if self.may_read_user(*id) => {
                let name = Name::new(Kind::User, &principal.id());
                let found = user::find(rows, account, *id)?.map(|row| row.value);
                match found.filter(|user| user.status != UserStatus::Deleted) {
                    Some(user) => Name {
                        text: Some(called(&user)),
                        login: readable(&user.login()),
                        is_deleted: deletion::find(rows, account, *id)?.is_some(),
                        ..name
                    },
                    None => match deleted_logins::find(rows, account, *id)? {
                        Some(kept) => {
                            let login = readable(kept.login());
                            Name {
                                text: Some(login.clone()),
                                login,
                                is_deleted: true,
                                is_kept_login: true,
                                ..name
                            }
                        }
                        None => name.with(None),
                    },
                }
            }
            Principal::Service(id) if self.may_read(Kind::Service) => {
                let found = service::find(rows, account, *id)?.map(|row| row.value.name.to_string());
                Name::new(Kind::Service, &principal.id()).with(found)
            }
            Principal::User(_) => Name::new(Kind::User, &principal.id()),
            Principal::Service(_) => Name::new(Kind::Service, &principal.id()),
            Principal::Subject(_) => Name::new(Kind::Subject, &principal.id()),
        })
    }

    fn may_read_user(&self, user: UserId) -> bool {
        self.may_read(Kind::User) || self.viewer == Some(Principal::User(user))
    }

    /// The recipients of an invitation, as long as its emails are stored. Their IDs start with the revision of the command.
    fn invited(&self, record: &AuditRecord) -> Result<Vec<Name>, Rejection> {
        let content = organizations::organization_in(record)
            .map_or(Content::Invitation, Content::OrganizationInvitation);
        let mut names = Vec::new();
        for number in (0..u16::MAX).take(if self.may_read(Kind::Recipient) { MAX_AT_ONCE } else { 0 }) {
            let id = ItemId { revision: record.revision, number };
            let found = outbox::find(self.rows, self.account, id)?;
            // A restored account may contain the revisions of another cluster, so the time must match too.
            let found = found.filter(|mail| mail.content == content && mail.created_at == record.at);
            names.extend(found.map(|mail| {
                Name::new(Kind::Recipient, &id.to_string()).with(Some(readable(mail.to.as_str())))
            }));
        }
        Ok(names)
    }

    fn owner_of_session(&self, target: &str) -> Result<Option<Name>, Rejection> {
        let Some(id) = id_in(target, "session/").and_then(|id| id.parse().ok()) else { return Ok(None) };
        let found = session::find(self.rows, self.account, id)?;
        found.map(|row| self.of_principal(&row.value.principal)).transpose()
    }

    fn factor(&self, target: &str) -> Result<Option<&'static str>, Rejection> {
        let user = id_in(target, "user/").and_then(|id| id.parse().ok()).filter(|id| self.may_read_user(*id));
        let id = id_in(target, "factor/").and_then(|id| id.parse().ok());
        let (Some(user), Some(id)) = (user, id) else { return Ok(None) };
        Ok(factor::find(self.rows, self.account, user, id)?.map(|factor| match factor.kind {
            FactorKind::Totp(_) => "an authenticator app",
            FactorKind::RecoveryCodes(_) => "recovery codes",
            FactorKind::Passkey(_) => "a passkey",
            FactorKind::Sms(_) => "a phone number",
        }))
    }
}

impl Name {
    pub fn new(kind: Kind, id: &str) -> Self {
        Self {
            kind,
            id: id.to_owned(),
            text: None,
            login: String::new(),
            is_deleted: false,
            is_kept_login: false,
        }
    }

    /// The same with the result of a lookup.
    #[must_use]
    pub fn with(self, text: Option<String>) -> Self {
        Self { is_deleted: text.is_none(), text, ..self }
    }

    pub const fn is_principal(&self) -> bool {
        matches!(self.kind, Kind::User | Kind::Service | Kind::Subject)
    }

    /// The name of a user, for an avatar.
    pub fn person(&self) -> Option<&str> {
        self.text.as_deref().filter(|_| self.kind == Kind::User)
    }

    /// The name outside a sentence: `Ben Novak`, `Deleted user 3f2a91c0`, or `User 3f2a91c0` if it is hidden.
    pub fn label(&self) -> String {
        let noun = self.kind.noun();
        match (&self.text, self.is_deleted) {
            (Some(text), false) => text.clone(),
            (Some(text), true) => format!("{text} (deleted)"),
            (None, true) => format!("Deleted {noun} {}", self.short_id()).trim_end().to_owned(),
            (None, false) if self.kind == Kind::Anonymous => "Not signed in".to_owned(),
            (None, false)
                if matches!(self.kind, Kind::System | Kind::AccountKey | Kind::Recipient | Kind::Staff) =>
            {
                capitalized(noun)
            }
            (None, false) => format!("{} {}", capitalized(noun), self.short_id()),
        }
    }

    pub fn short_id(&self) -> String {
        self.id.chars().take(SHORT_ID).collect()
    }

    /// The query parameter that finds all records of it.
    pub fn filter(&self) -> (&'static str, String) {
        let id = &self.id;
        match self.kind {
            Kind::User => ("involves", format!("user/{id}")),
            Kind::Service => ("involves", format!("service-account/{id}")),
            Kind::Subject => ("about", format!("subject/{id}")),
            Kind::Client => ("about", format!("client/{id}")),
            Kind::Directory => ("about", format!("directory/{id}")),
            Kind::Provider => ("about", format!("identity-provider/{id}")),
            Kind::Group => ("about", format!("group/{id}")),
            Kind::Organization => ("about", format!("organization/{id}")),
            Kind::Role => ("about", format!("role/{id}")),
            Kind::Webhook => ("about", format!("webhook/{id}")),
            Kind::Node => ("about", format!("node/{id}")),
            // An invitation and its email have the same ID.
            Kind::Recipient => ("about", id.clone()),
            Kind::System | Kind::AccountKey | Kind::Anonymous | Kind::Staff => ("by", id.clone()),
        }
    }
}

impl Kind {
    /// The kind and the ID in a word such as `group/<id>`. A part of the object may follow the ID.
    pub fn of_word(word: &str) -> Option<(Self, &str)> {
        let (prefix, rest) = word.split_once('/')?;
        let kind = match prefix {
            "user" => Self::User,
            "service-account" => Self::Service,
            "subject" => Self::Subject,
            "client" => Self::Client,
            "directory" => Self::Directory,
            "identity-provider" => Self::Provider,
            "group" => Self::Group,
            "organization" => Self::Organization,
            "role" => Self::Role,
            "webhook" => Self::Webhook,
            "mail" | "invitation" => Self::Recipient,
            "node" => Self::Node,
            _ => return None,
        };
        Some((kind, rest.split('/').next().filter(|id| !id.is_empty())?))
    }

    pub const fn noun(self) -> &'static str {
        match self {
            Self::User | Self::Subject => "user",
            Self::Service => "service account",
            Self::Client => "application",
            Self::Directory => "directory",
            Self::Provider => "identity provider",
            Self::Group => "group",
            Self::Organization => "organization",
            Self::Staff => "staff",
            Self::Role => "role",
            Self::Webhook => "webhook",
            Self::Recipient => "recipient",
            Self::Node => "node",
            Self::System => "system",
            Self::AccountKey => "account key",
            Self::Anonymous => "someone",
        }
    }
}

/// Whether the record is of a membership that the group mapping of an identity provider has changed.
pub(super) fn is_mapped(record: &AuditRecord) -> bool {
    matches!(record.action.as_str(), "group.add-member" | "group.remove-member")
        && matches!(Kind::of_word(&record.detail), Some((Kind::Provider, _)))
}

/// The target without resources. Applications name their resources, so one can look like any object here.
fn own_objects(record: &AuditRecord) -> &str {
    if record.action.starts_with("resource.") {
        return "";
    }
    match record.target.split_once(" on ") {
        Some((own, _)) if record.action.starts_with("binding.") => own,
        Some(_) | None => &record.target,
    }
}

/// The user or service account in a word of a record, such as `user/<id>`.
pub fn principal(word: &str) -> Option<Principal> {
    match Kind::of_word(word)? {
        (Kind::User, id) => id.parse().ok().map(Principal::User),
        (Kind::Service, id) => id.parse().ok().map(Principal::Service),
        _ => None,
    }
}

/// What follows `prefix` in a word of a target.
pub(crate) fn id_in<'t>(target: &'t str, prefix: &str) -> Option<&'t str> {
    target.split(' ').find_map(|word| word.strip_prefix(prefix))
}

pub fn capitalized(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().map(|first| first.to_ascii_uppercase()).into_iter().chain(letters).collect()
}

/// The display name of a user.
pub fn called(user: &User) -> String {
    let names = [&user.first_name, &user.last_name].into_iter().flatten().map(Label::as_str);
    let name = names.collect::<Vec<_>>().join(" ");
    if name.trim().is_empty() { readable(&user.login()) } else { name }
}
