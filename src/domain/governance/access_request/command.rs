//! The commands about access requests, and who may send them.

use serde::{Deserialize, Serialize};

use super::{RequestRef, RequestSettings, decision, settings, submission, upkeep};
use crate::authority::{Me, permission, system_only};
use crate::rule::{Audited, Callers, Effect, Rule, Spec, UNAUDITED};
use crate::{AccessRequestId, Context, GroupId, Lifetime, Rejection, Reply, Resource, level};

/// New variants go at the end: the log stores variants by their number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AccessRequestCommand {
    /// Sets or removes the field `requests` of a group.
    Configure {
        group: GroupId,
        settings: Option<RequestSettings>,
    },
    /// Replies [`Reply::Done`] if the request is pending, and [`Reply::Changed`] after an activation.
    Create {
        request: RequestRef,
        reason: String,
        duration: Lifetime,
    },
    /// `duration` can only shorten the requested one.
    Approve {
        request: RequestRef,
        duration: Option<Lifetime>,
        comment: String,
    },
    Deny {
        request: RequestRef,
        comment: String,
    },
    /// Withdraws a pending request, or gives back what an approved one has given.
    Cancel {
        request: RequestRef,
    },
    /// Expires or deletes these requests, or erases their texts, as far as that is due.
    ClearUp {
        requests: Vec<AccessRequestId>,
    },
    /// Sets `strict_mfa` of a group that has the field `requests`.
    SetStrictMfa {
        group: GroupId,
        is_on: bool,
    },
}

impl Rule for AccessRequestCommand {
    fn spec(&self) -> Spec {
        let signed_in = Spec::new(level::ACCESS_REQUESTS, Callers::SignedIn);
        match self {
            Self::Configure { .. } => signed_in,
            Self::SetStrictMfa { .. } => Spec::new(level::STRICT_MFA, Callers::SignedIn),
            // The guards must have seen each earlier change of eligibility.
            Self::Create { .. } | Self::Approve { .. } | Self::Deny { .. } | Self::Cancel { .. } => {
                signed_in.standalone("an access request is a command of its own")
            }
            Self::ClearUp { .. } => {
                Spec::new(level::ACCESS_REQUESTS, Callers::System).standalone(UNAUDITED).unaudited()
            }
        }
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            Self::Configure { group, settings: new } => {
                // Some clients send all fields to change one.
                if settings::of(me.rows(), me.account(), *group)? == *new {
                    return me.need(permission::WRITE_GROUPS);
                }
                me.add_to_group(*group)?;
                me.manage_all()
            }
            Self::SetStrictMfa { group, .. } => {
                me.add_to_group(*group)?;
                me.manage_all()
            }
            Self::Cancel { request } if !me.is(request.user) => {
                let needed = "the requester. A manager can deny the request, or remove the member";
                Err(Rejection::Forbidden(needed.to_owned()))
            }
            Self::Create { request, .. } | Self::Cancel { request } => me.act_fully_as(request.user),
            Self::Approve { request, .. } | Self::Deny { request, .. } => {
                if me.is(request.user) {
                    return Err(decision::own_request());
                }
                me.add_to_group(request.group)
            }
            Self::ClearUp { .. } => Err(system_only()),
        }
    }

    /// An activation checks the factor itself: it requires one of every user.
    fn needs_step_up(&self, context: &Context<'_>) -> Result<bool, Rejection> {
        Ok(match self {
            Self::Configure { group, settings: new } => {
                settings::of(context.rows, context.account, *group)? != *new
            }
            Self::Approve { .. } | Self::SetStrictMfa { .. } => true,
            Self::Create { .. } | Self::Deny { .. } | Self::Cancel { .. } | Self::ClearUp { .. } => false,
        })
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::Configure { group, .. } | Self::SetStrictMfa { group, .. } => {
                vec![Effect::Changes(Audited::Group(*group))]
            }
            Self::Create { .. }
            | Self::Approve { .. }
            | Self::Deny { .. }
            | Self::Cancel { .. }
            | Self::ClearUp { .. } => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::Configure { group, settings: new } => settings::set(context, *group, new.as_ref()),
            Self::SetStrictMfa { group, is_on } => settings::set_strict_mfa(context, *group, *is_on),
            Self::Create { request, reason, duration } => {
                submission::create(context, request, reason, *duration)
            }
            Self::Approve { request, duration, comment } => {
                decision::approve(context, request, *duration, comment)
            }
            Self::Deny { request, comment } => decision::deny(context, request, comment),
            Self::Cancel { request } => decision::cancel(context, request),
            Self::ClearUp { requests } => upkeep::clear_up(context, requests),
        }
    }

    fn audit(&self, reply: &Reply) -> (&'static str, String) {
        match self {
            Self::Configure { group, .. } | Self::SetStrictMfa { group, .. } => {
                ("group.update", Resource::Group(*group).to_string())
            }
            Self::Create { request, .. } if *reply == Reply::Done => {
                ("access-request.create", request.to_string())
            }
            Self::Create { request, .. } => ("access-request.activate", request.to_string()),
            Self::Approve { request, .. } => ("access-request.approve", request.to_string()),
            Self::Deny { request, .. } => ("access-request.deny", request.to_string()),
            Self::Cancel { request } => ("access-request.cancel", request.to_string()),
            Self::ClearUp { .. } => ("", String::new()),
        }
    }
}

impl AccessRequestCommand {
    pub(crate) const fn frees_space(&self) -> bool {
        match self {
            Self::Configure { settings, .. } => settings.is_none(),
            Self::Cancel { .. } | Self::ClearUp { .. } => true,
            Self::Create { .. } | Self::Approve { .. } | Self::Deny { .. } | Self::SetStrictMfa { .. } => {
                false
            }
        }
    }
}
