//! The commands of administrators about directories, and those of directories about users and groups.

use serde::{Deserialize, Serialize};

use super::{
    Directory, DirectoryChanges, GroupChanges, NewDirectory, UserState, activity, handover, index, leavers,
    lifecycle, posix, provision_group, provision_user,
};
use crate::authority::{Caller, Me, permission, system_only};
use crate::rule::{Audited, Callers, Effect, NamedObject, Rule, Spec, UNAUDITED};
use crate::{Context, GroupId, Principal, Rejection, Reply, Resource, ServiceId, UserId, level};

/// New variants go at the end: the log stores variants by their number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DirectoryCommand {
    Create(NewDirectory),
    Update {
        directory: ServiceId,
        changes: DirectoryChanges,
    },
    /// Its users and groups stay, unmanaged.
    Delete {
        directory: ServiceId,
    },
    /// Hands a user to a directory, or takes the user back.
    SetUserManager {
        user: UserId,
        directory: Option<ServiceId>,
    },
    /// The same for a group.
    SetGroupManager {
        group: GroupId,
        directory: Option<ServiceId>,
    },
    /// A SCIM request of the directory that sends the command.
    Provision(Provision),
    /// Records that the directory has sent a request, and why it failed.
    Report {
        directory: ServiceId,
        error: Option<String>,
    },
    /// Deletes a page of the rows that name a deleted directory.
    Sweep,
    /// Cancels the scheduled deletion of a leaver, who stays disabled. For other users, enabling does that.
    KeepLeaver {
        user: UserId,
    },
    /// Whether a SCIM directory writes the POSIX attributes of its users.
    AllowPosix {
        directory: ServiceId,
        is_allowed: bool,
    },
}

/// What a directory does. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Provision {
    CreateUser { user: UserId, state: UserState },
    UpdateUser { user: UserId, state: UserState },
    DeleteUser { user: UserId },
    CreateGroup { group: GroupId, changes: GroupChanges },
    UpdateGroup { group: GroupId, changes: GroupChanges },
    DeleteGroup { group: GroupId },
}

/// The detail of the audit records of a [`Provision`]. They have the usual names, such as `user.create`.
pub(super) const CAUSE: &str = "scim";

impl Rule for DirectoryCommand {
    fn spec(&self) -> Spec {
        let spec = |callers| Spec::new(level::DIRECTORIES, callers);
        match self {
            Self::Create(_)
            | Self::Update { .. }
            | Self::Delete { .. }
            | Self::SetUserManager { .. }
            | Self::SetGroupManager { .. }
            | Self::KeepLeaver { .. } => spec(Callers::SignedIn),
            Self::AllowPosix { .. } => Spec::new(level::POSIX_ATTRIBUTES, Callers::SignedIn),
            Self::Provision(_) => spec(Callers::SignedIn).standalone(UNAUDITED).unaudited(),
            Self::Report { .. } | Self::Sweep => spec(Callers::System).standalone(UNAUDITED).unaudited(),
        }
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            Self::Create(_)
            | Self::Update { .. }
            | Self::Delete { .. }
            | Self::SetUserManager { .. }
            | Self::SetGroupManager { .. }
            | Self::AllowPosix { .. } => me.need(permission::EVERYTHING),
            Self::KeepLeaver { user } => me.delete_user(*user),
            // Which users and groups it may change is decided with the change.
            Self::Provision(_) if super::is_one(me.rows(), me.account(), me.principal()) => Ok(()),
            Self::Provision(_) => Err(directories_only()),
            Self::Report { .. } | Self::Sweep => Err(system_only()),
        }
    }

    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(match self {
            Self::Create(_)
            | Self::Update { .. }
            | Self::Delete { .. }
            | Self::SetUserManager { .. }
            | Self::SetGroupManager { .. }
            | Self::AllowPosix { .. } => true,
            Self::Provision(_) | Self::Report { .. } | Self::Sweep | Self::KeepLeaver { .. } => false,
        })
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::Create(new) => vec![Effect::creates_or_deletes(NamedObject::Directory(new.id))],
            Self::Delete { directory } => {
                vec![Effect::creates_or_deletes(NamedObject::Directory(*directory))]
            }
            Self::Update { directory, .. } | Self::AllowPosix { directory, .. } => {
                vec![Effect::Changes(Audited::Directory(*directory))]
            }
            Self::Provision(
                Provision::CreateUser { user, state } | Provision::UpdateUser { user, state },
            ) => vec![Effect::SyncsLogin(*user, state)],
            Self::Provision(
                Provision::DeleteUser { .. }
                | Provision::CreateGroup { .. }
                | Provision::UpdateGroup { .. }
                | Provision::DeleteGroup { .. },
            )
            | Self::SetUserManager { .. }
            | Self::SetGroupManager { .. }
            | Self::Report { .. }
            | Self::Sweep
            | Self::KeepLeaver { .. } => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::Create(new) => lifecycle::create(context, new),
            Self::Update { directory, changes } => lifecycle::update(context, *directory, changes),
            Self::Delete { directory } => lifecycle::delete(context, *directory),
            Self::SetUserManager { user, directory } => {
                handover::set_user_manager(context, *user, *directory)
            }
            Self::SetGroupManager { group, directory } => {
                handover::set_group_manager(context, *group, *directory)
            }
            Self::Provision(provision) => provision.apply(context),
            Self::Report { directory, error } => activity::report(context, *directory, error.as_deref()),
            Self::Sweep => index::sweep(context),
            Self::KeepLeaver { user } => leavers::keep(context, *user),
            Self::AllowPosix { directory, is_allowed } => posix::allow(context, *directory, *is_allowed),
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        let target = |id: &ServiceId| Resource::Directory(*id).to_string();
        let handed = |what: String, to: &Option<ServiceId>| match to {
            Some(id) => ("directory.assign", format!("{what} {}", target(id))),
            None => ("directory.release", what),
        };
        match self {
            Self::Create(new) => ("directory.create", target(&new.id)),
            Self::Update { directory, .. } | Self::AllowPosix { directory, .. } => {
                ("directory.update", target(directory))
            }
            Self::Delete { directory } => ("directory.delete", target(directory)),
            Self::SetUserManager { user, directory } => handed(Principal::User(*user).to_string(), directory),
            Self::SetGroupManager { group, directory } => {
                handed(Resource::Group(*group).to_string(), directory)
            }
            // Subscribers learn the new state of the user.
            Self::KeepLeaver { user } => ("user.disable", Principal::User(*user).to_string()),
            Self::Provision(_) | Self::Report { .. } | Self::Sweep => (CAUSE, String::new()),
        }
    }
}

impl Provision {
    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        let directory = &sender(context)?;
        match self {
            Self::CreateUser { user, state } => {
                provision_user::create_successor(context, directory, *user, state)
            }
            Self::UpdateUser { user, state } => {
                provision_user::update_or_disable(context, directory, *user, state)
            }
            Self::DeleteUser { user } => provision_user::delete(context, directory, *user),
            Self::CreateGroup { group, changes } => {
                provision_group::create_with_known(context, directory, *group, changes)
            }
            Self::UpdateGroup { group, changes } => {
                provision_group::update_or_remove(context, directory, *group, changes)
            }
            Self::DeleteGroup { group } => provision_group::delete(context, directory, *group),
        }
    }
}

fn sender(context: &Context<'_>) -> Result<Directory, Rejection> {
    let Caller::SignedIn { principal: Principal::Service(id), .. } = context.caller else {
        return Err(directories_only());
    };
    super::existing(context.rows, context.account, *id)
}

fn directories_only() -> Rejection {
    Rejection::Forbidden("the key of a directory".to_owned())
}
