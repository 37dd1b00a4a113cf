//! Who is reviewed below [`level::GUARDS`], where nodes of earlier releases apply the same log and must write the same rows.
//!
//! Never extend this list: from that level on, it is not read.

use std::collections::BTreeSet;

use super::lapsed::Search;
use super::{Affected, Sweep, advance, has_rules, is_sweeping};
use crate::binding::{BindingCommand, BindingKey, Grantee};
use crate::directory::{DirectoryCommand, Provision};
use crate::group::{self, GroupCommand};
use crate::level;
use crate::openid::client::{self, ClientId, ClientSetting};
use crate::openid::options::{self, ClientOption};
use crate::openid::{OpenIdCommand, access};
use crate::{AccountId, Action, Context, GroupId, Principal, Read, Rejection, Reply, RoleName};

/// What a command may do to access. It is read before the command runs, and acted on afterwards.
#[derive(Default)]
pub(crate) struct ListedReview {
    losses: Affected,
    gains: Affected,
    /// Whether the gains could revive a session that a sweep has not reached.
    must_wait: bool,
    /// The roles that clients name. A plan has many actions, so the clients are read only once.
    named_roles: Option<BTreeSet<RoleName>>,
}

/// The most principals that a command reviews itself.
const MAX_PRINCIPALS: usize = 100;

impl ListedReview {
    /// Call this before the command runs.
    pub(crate) fn begin(context: &mut Context<'_>, action: &Action) -> Result<Self, Rejection> {
        let mut review = Self::default();
        if context.level >= level::GUARDS {
            return Ok(review);
        }

        for one in action.each() {
            review.add(context.rows, context.account, one)?;
        }
        if review.gains.is_any() && is_sweeping(context.rows, context.account) {
            review.must_wait = !revoke(context, &review.gains)?;
        }
        Ok(review)
    }

    /// Call this after the command has run.
    pub(crate) fn finish(self, context: &mut Context<'_>, reply: &Reply) -> Result<(), Rejection> {
        if *reply == Reply::Changed(false) {
            return Ok(());
        }
        if self.must_wait {
            return Err(Rejection::RevocationPending);
        }
        if self.losses.is_any() && has_rules(context.rows, context.account) && !revoke(context, &self.losses)?
        {
            advance(context, Sweep::Targets(None))?;
        }
        Ok(())
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "few actions change what an access rule reads")]
    fn add(&mut self, rows: &dyn Read, account: AccountId, action: &Action) -> Result<(), Rejection> {
        match action {
            Action::OpenId(OpenIdCommand::CreateClient(new)) => {
                self.losses.is_wide |= sets_rule(&new.settings);
            }
            Action::OpenId(OpenIdCommand::UpdateClient { client, settings }) => {
                self.add_client(rows, account, client, settings)?;
            }
            Action::OpenId(OpenIdCommand::DeleteClient { client }) => {
                self.add_client(rows, account, client, &[ClientSetting::Resources(Vec::new())])?;
            }
            Action::Group(command) if has_rules(rows, account) => self.add_group(rows, account, command)?,
            Action::Directory(DirectoryCommand::Provision(provision)) if has_rules(rows, account) => {
                self.add_provision(rows, account, provision)?;
            }
            Action::AssignRole { principal, .. } => self.gains.principals.push(*principal),
            Action::UnassignRole { principal, .. } => self.losses.principals.push(*principal),
            Action::SetRoles { principal, .. } => {
                self.gains.principals.push(*principal);
                self.losses.principals.push(*principal);
            }
            Action::DeleteRole { role } => {
                self.losses.is_wide |= self.is_named(rows, account, role)?;
            }
            Action::Binding(BindingCommand::Create { key, .. }) => {
                self.gains.is_wide |= self.may_admit(rows, account, key)?;
            }
            Action::Binding(BindingCommand::Delete { key }) => {
                self.losses.is_wide |= self.may_admit(rows, account, key)?;
            }
            _ => {}
        }
        Ok(())
    }

    /// Whether a binding gives a group a role that a client names. The roles of a principal on `*` are memberships.
    fn may_admit(
        &mut self,
        rows: &dyn Read,
        account: AccountId,
        key: &BindingKey,
    ) -> Result<bool, Rejection> {
        Ok(matches!(key.grantee, Grantee::Group(_))
            && key.on.is_all()
            && self.is_named(rows, account, &key.role)?)
    }

    fn is_named(&mut self, rows: &dyn Read, account: AccountId, role: &RoleName) -> Result<bool, Rejection> {
        let named = self.named_roles.take().map_or_else(|| options::named_roles(rows, account), Ok)?;
        Ok(self.named_roles.insert(named).contains(role))
    }

    /// The rule of a client also guards its resources, and the rules of its audiences guard it. So a change of these counts too.
    fn add_client(
        &mut self,
        rows: &dyn Read,
        account: AccountId,
        id: &ClientId,
        settings: &[ClientSetting],
    ) -> Result<(), Rejection> {
        self.losses.is_wide |= sets_rule(settings);
        let before = options::of(rows, account, id)?;
        let after = before.with(settings);
        self.gains.is_wide |= before.audiences().iter().any(|one| !after.audiences().contains(one));
        self.losses.is_wide |= after.audiences().iter().any(|one| !before.audiences().contains(one));
        let Some(rule) = before.access else { return Ok(()) };
        self.gains.is_wide |= after.access.unwrap_or_else(access::Access::open).is_wider_than(&rule);
        let owned = client::find(rows, account, id)?.map_or_default(|row| row.value.resources);
        for setting in settings {
            if let ClientSetting::Resources(resources) = setting {
                self.gains.is_wide |= owned.iter().any(|one| !resources.contains(one));
                self.losses.is_wide |= resources.iter().any(|one| !owned.contains(one));
            }
        }
        Ok(())
    }

    /// A user who is disabled or deleted loses all sessions anyway, and a new group gives nothing.
    fn add_provision(
        &mut self,
        rows: &dyn Read,
        account: AccountId,
        provision: &Provision,
    ) -> Result<(), Rejection> {
        match provision {
            Provision::UpdateGroup { group: id, changes } => {
                if group::gives_rights(rows, account, *id)? {
                    self.gains
                        .principals
                        .extend(changes.joining(rows, account, *id).into_iter().map(Principal::User));
                    self.losses.principals.extend(changes.leaving(rows, account, *id)?);
                }
            }
            Provision::DeleteGroup { group: id } => {
                self.losses.is_wide |= group::gives_rights(rows, account, *id)?;
            }
            Provision::CreateUser { .. }
            | Provision::UpdateUser { .. }
            | Provision::DeleteUser { .. }
            | Provision::CreateGroup { .. } => {}
        }
        Ok(())
    }

    fn add_group(
        &mut self,
        rows: &dyn Read,
        account: AccountId,
        command: &GroupCommand,
    ) -> Result<(), Rejection> {
        let gives_rights = |id: &GroupId| group::gives_rights(rows, account, *id);
        match command {
            GroupCommand::Create(_) | GroupCommand::Update { .. } => {}
            GroupCommand::AddMember { member, .. } => self.gains.principals.push(*member),
            GroupCommand::RemoveMember { member, .. } => self.losses.principals.push(*member),
            GroupCommand::SetMembers { group: id, members } => {
                if gives_rights(id)? {
                    let before =
                        BTreeSet::from_iter(group::members_of(rows, account, *id, None, usize::MAX)?);
                    let after: BTreeSet<Principal> = members.iter().copied().collect();
                    self.gains.principals.extend(after.difference(&before));
                    self.losses.principals.extend(before.difference(&after));
                }
            }
            GroupCommand::AddGroup { group: id, .. } => {
                self.gains.is_wide = self.gains.is_wide || gives_rights(id)?;
            }
            GroupCommand::RemoveGroup { group: id, .. } | GroupCommand::Delete { group: id } => {
                self.losses.is_wide = self.losses.is_wide || gives_rights(id)?;
            }
        }
        Ok(())
    }
}

/// Revokes what the rules deny to the named principals. Returns whether that has covered everybody who is affected.
fn revoke(context: &mut Context<'_>, affected: &Affected) -> Result<bool, Rejection> {
    let mut is_complete = !affected.is_wide && affected.principals.len() <= MAX_PRINCIPALS;
    for principal in affected.principals.iter().take(MAX_PRINCIPALS) {
        let mut search = Search::new(context.rows, context.account, context.at)?;
        is_complete &= search.read_principal(principal)?;
        search.finish().store(context)?;
    }
    Ok(is_complete)
}

fn sets_rule(settings: &[ClientSetting]) -> bool {
    settings.iter().any(|setting| matches!(setting, ClientSetting::Option(ClientOption::Access(Some(_)))))
}
