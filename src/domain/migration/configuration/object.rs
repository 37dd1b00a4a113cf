//! The objects that a configuration can list, and which configuration applied each one last. Only that one may prune it.

use serde::{Deserialize, Serialize};

use super::Plan;
use crate::access_policy::{AccessPolicyCommand, NetworkName, PolicyName};
use crate::authority::{self, Caller, Me, permission};
use crate::condition::{ConditionCommand, ConditionName};
use crate::console::ConsoleCommand;
use crate::directory::DirectoryCommand;
use crate::federation::{FederationCommand, ProviderRef};
use crate::group::{self, GroupCommand};
use crate::hook::{HookCommand, HookName};
use crate::mail::outbox::MailCommand;
use crate::mail::text::TextKind;
use crate::openid::OpenIdCommand;
use crate::openid::client::ClientId;
use crate::openid::theme::{ThemeCommand, ThemeName};
use crate::provisioning::ProvisioningCommand;
use crate::rows::{encode, tables};
use crate::webhook::WebhookCommand;
use crate::{
    AccountId, Action, Context, GroupId, Label, Principal, Read, Rejection, RoleName, ServiceId, WebhookId,
    level,
};

/// New variants go at the end: they are part of row keys.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Object {
    Role(RoleName),
    Group(GroupId),
    ServiceAccount(ServiceId),
    Client(ClientId),
    Provider(ProviderRef),
    Directory(ServiceId),
    Webhook(WebhookId),
    /// By kind and language.
    EmailTemplate(TextKind, Label),
    /// The provisioning settings of a client.
    Provisioning(ClientId),
    Network(NetworkName),
    AccessPolicy(PolicyName),
    Theme(ThemeName),
    Hook(HookName),
    Condition(ConditionName),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ownership {
    pub object: Object,
    /// The name of the configuration.
    pub owner: Label,
    /// Anybody can use the name of a configuration. So a caller that does not manage all roles and groups adopts the object only
    /// for itself.
    pub only_for: Option<Principal>,
    /// A caller without `*` may have adopted an object of its own, and wait for a caller who gives that more than it could.
    #[serde(deserialize_with = "crate::rows::added", skip_serializing_if = "std::ops::Not::not")]
    pub is_below_everything: bool,
}

impl Ownership {
    /// Whether this configuration may give the object rights, without a new look at who holds it.
    pub fn is_adopted_by(&self, configuration: &Label, caller: Principal, holds_everything: bool) -> bool {
        self.owner == *configuration
            && self.only_for.is_none_or(|principal| principal == caller)
            && !(self.is_below_everything && holds_everything)
    }
}

impl Object {
    /// Anybody may list an unchanged object, and the next prune of its owner would delete it. So the caller must be allowed to do that.
    pub fn may_be_owned_by(
        &self,
        rows: &dyn Read,
        account: AccountId,
        caller: &Caller,
    ) -> Result<bool, Rejection> {
        is_allowed(authority::may(rows, account, caller, &self.deletion()))
    }

    /// The action that deletes the object.
    pub fn deletion(&self) -> Action {
        match self.clone() {
            Self::Role(role) => Action::DeleteRole { role },
            Self::Group(group) => Action::Group(GroupCommand::Delete { group }),
            Self::ServiceAccount(service) => Action::DeleteServiceAccount { service },
            Self::Client(client) => Action::OpenId(OpenIdCommand::DeleteClient { client }),
            Self::Provider(provider) => Action::Federation(FederationCommand::DeleteProvider { provider }),
            Self::Directory(directory) => Action::Directory(DirectoryCommand::Delete { directory }),
            Self::Webhook(webhook) => {
                Action::Console(ConsoleCommand::Webhooks(WebhookCommand::Delete { webhook }))
            }
            Self::EmailTemplate(kind, language) => Action::Mail(MailCommand::ResetText { kind, language }),
            Self::Provisioning(client) => Action::Provisioning(ProvisioningCommand::Delete { client }),
            Self::Condition(name) => Action::Condition(ConditionCommand::Delete(name)),
            Self::Hook(hook) => Action::Hook(HookCommand::Delete { hook }),
            Self::Theme(theme) => Action::Theme(ThemeCommand::Delete { theme }),
            Self::Network(name) => Action::AccessPolicy(AccessPolicyCommand::DeleteNetwork(name)),
            Self::AccessPolicy(name) => Action::AccessPolicy(AccessPolicyCommand::DeletePolicy(name)),
        }
    }
}

/// The name of the configuration that applied the object last.
pub fn owner_of(rows: &dyn Read, account: AccountId, object: &Object) -> Result<Option<Label>, Rejection> {
    Ok(ownership_of(rows, account, object)?.map(|one| one.owner))
}

pub fn ownership_of(
    rows: &dyn Read,
    account: AccountId,
    object: &Object,
) -> Result<Option<Ownership>, Rejection> {
    Ok(tables::OWNERSHIP.get(rows, account, &encode(object)?)?.map(|row| row.value))
}

/// The objects of all configurations. After a restore, some of them may not exist.
pub fn list_owned(rows: &dyn Read, account: AccountId) -> Result<Vec<Ownership>, Rejection> {
    let found = tables::OWNERSHIP.scan(rows, account, &[], None, usize::MAX)?;
    Ok(found.into_iter().map(|(_, row)| row.value).collect())
}

/// Forgets a deleted object, so that a new one with its name is not pruned.
pub(crate) fn forget(context: &mut Context<'_>, object: &Object) -> Result<(), Rejection> {
    tables::OWNERSHIP.set(context.rows, context.account, &encode(object)?, None)
}

/// Call this before a group gets the `name`. Files know groups by name, so it may now get the rights of another. Unless the caller
/// could have given it those, its adoption then counts only for the caller.
pub(crate) fn note_rename(
    context: &mut Context<'_>,
    id: GroupId,
    name: Option<&Label>,
) -> Result<(), Rejection> {
    let Some(name) = name.filter(|_| context.level >= level::RENAMED_ADOPTIONS) else { return Ok(()) };
    let object = Object::Group(id);
    let Some(ownership) = ownership_of(context.rows, context.account, &object)? else { return Ok(()) };
    let Some(me) = Me::of_caller(context)? else { return Ok(()) };

    let only_for = Some(*me.principal());
    let is_trusted = is_allowed(me.need(permission::EVERYTHING))?;
    if is_trusted || group::existing(context, id)?.name.folded() == name.folded() {
        return Ok(());
    }
    tables::OWNERSHIP.put(
        context.rows,
        context.account,
        &encode(&object)?,
        &Ownership { only_for, ..ownership },
    )
}

/// Makes the configuration of a plan the owner of its objects. Returns whether anything has changed.
pub(super) fn record_owners(context: &mut Context<'_>, plan: &Plan) -> Result<bool, Rejection> {
    let Some(me) = Me::of_caller(context)? else { return Ok(false) };
    let caller = *me.principal();
    let only_for = if is_allowed(me.manage_all())? { None } else { Some(caller) };
    let holds_everything = is_allowed(me.need(permission::EVERYTHING))?;
    let is_below_everything =
        context.level >= level::RENAMED_ADOPTIONS && only_for.is_none() && !holds_everything;

    let mut is_changed = false;
    for object in &plan.listed {
        let new =
            Ownership { object: object.clone(), owner: plan.name.clone(), only_for, is_below_everything };
        let counts_for_more = |old: &Ownership| {
            old.owner == new.owner && old.only_for.is_none() && !(old.is_below_everything && holds_everything)
        };
        let old = ownership_of(context.rows, context.account, object)?;
        if !old.is_some_and(|old| old == new || counts_for_more(&old)) {
            is_changed |= set(context, object, Some(&new))?;
        }
    }
    for object in &plan.pruned {
        if owner_of(context.rows, context.account, object)?.is_some() {
            is_changed |= set(context, object, None)?;
        }
    }
    Ok(is_changed)
}

fn set(context: &mut Context<'_>, object: &Object, row: Option<&Ownership>) -> Result<bool, Rejection> {
    let may_own = object.may_be_owned_by(context.rows, context.account, context.caller)?;
    if may_own {
        tables::OWNERSHIP.set(context.rows, context.account, &encode(object)?, row)?;
    }
    Ok(may_own)
}

fn is_allowed(decision: Result<(), Rejection>) -> Result<bool, Rejection> {
    match decision {
        Err(Rejection::Forbidden(_) | Rejection::NotFound(_)) => Ok(false),
        Err(rejection) if rejection.is_by_policy() => Ok(false),
        other => other.map(|()| true),
    }
}
