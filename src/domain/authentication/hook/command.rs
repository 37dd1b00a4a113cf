//! The commands of hooks.

use serde::{Deserialize, Serialize};

use super::activity::{self, Report};
use super::values::{self, SessionValues};
use super::{Hook, HookName, HookSettings, MAX_AT_ONCE, MAX_HOOKS, existing, find, list};
use crate::authority::{Me, permission, system_only};
use crate::configuration::{self, Object};
use crate::rows::tables;
use crate::rule::{Audited, Callers, Effect, Rule, Spec, UNAUDITED};
use crate::webhook::{Header, keep_old_secret};
use crate::{Context, Rejection, Reply, Resource, Sealed, SessionId, level};

/// New variants go at the end: the log stores variants by their number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HookCommand {
    /// Creates a hook, or replaces its settings. Replies [`Reply::Done`] if it is new.
    Set(Box<NewHook>),
    Delete {
        hook: HookName,
    },
    ReplaceSecret {
        hook: HookName,
        secret: Sealed,
    },
    /// Records that a caller tests the hook.
    Test {
        hook: HookName,
    },
    /// Comes before the command that opens or refreshes the session.
    StoreValues {
        session: SessionId,
        values: SessionValues,
    },
    /// Adds the calls that one node has made since its last report.
    Report(Vec<(HookName, Report)>),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewHook {
    pub name: HookName,
    pub settings: HookSettings,
    pub header: HeaderChange,
    /// An existing hook keeps its own.
    pub secret: Sealed,
}

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HeaderChange {
    Keep,
    Remove,
    Set(Header),
}

impl Rule for HookCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::Set(_) | Self::Delete { .. } | Self::ReplaceSecret { .. } | Self::Test { .. } => {
                Spec::new(level::HOOKS, Callers::SignedIn)
            }
            Self::StoreValues { .. } | Self::Report(_) => {
                Spec::new(level::HOOKS, Callers::System).standalone(UNAUDITED).unaudited()
            }
        }
    }

    /// A hook sees users, and decides their claims.
    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            Self::Set(_) | Self::Delete { .. } | Self::ReplaceSecret { .. } | Self::Test { .. } => {
                me.need(permission::EVERYTHING)
            }
            Self::StoreValues { .. } | Self::Report(_) => Err(system_only()),
        }
    }

    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(matches!(self, Self::Set(_) | Self::Delete { .. } | Self::ReplaceSecret { .. }))
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::Set(new) => vec![Effect::Changes(Audited::Hook(&new.name))],
            Self::Delete { hook } => vec![Effect::Changes(Audited::Hook(hook))],
            Self::ReplaceSecret { .. } | Self::Test { .. } | Self::StoreValues { .. } | Self::Report(_) => {
                Vec::new()
            }
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::Set(new) => set(context, new),
            Self::Delete { hook } => delete(context, hook),
            Self::ReplaceSecret { hook, secret } => replace_secret(context, hook, secret),
            Self::Test { hook } => existing(context.rows, context.account, hook).map(|_| Reply::Done),
            Self::StoreValues { session, values } => values::store(context, *session, values),
            Self::Report(reports) => activity::add(context, reports),
        }
    }

    fn audit(&self, reply: &Reply) -> (&'static str, String) {
        let (event, hook) = match self {
            Self::Set(new) if *reply == Reply::Done => ("hook.create", &new.name),
            Self::Set(new) => ("hook.update", &new.name),
            Self::Delete { hook } => ("hook.delete", hook),
            Self::ReplaceSecret { hook, .. } => ("hook.replace-secret", hook),
            Self::Test { hook } => ("hook.test", hook),
            Self::StoreValues { .. } | Self::Report(_) => return ("settle", String::new()),
        };
        (event, Resource::Hook(hook.clone()).to_string())
    }
}

fn set(context: &mut Context<'_>, new: &NewHook) -> Result<Reply, Rejection> {
    let before = find(context.rows, context.account, &new.name)?.map(|row| row.value);
    new.settings.check(context.rows, context.account, before.as_ref().map(|hook| &hook.settings))?;
    check_limits(context, new)?;

    let settings = new.settings.clone();
    let header = choose_header(new, before.as_ref())?;
    let Some(before) = before else {
        let hook = Hook {
            name: new.name.clone(),
            settings,
            header,
            secret: new.secret.clone(),
            old_secrets: Vec::new(),
            state_since: context.at,
            created_at: context.at,
            updated_at: context.at,
        };
        save(context, &hook)?;
        return Ok(Reply::Done);
    };

    if (&settings, &header) == (&before.settings, &before.header) {
        return Ok(Reply::Changed(false));
    }
    activity::end_failing(context, &new.name)?;
    let state_since = if settings.state == before.settings.state { before.state_since } else { context.at };
    save(context, &Hook { settings, header, state_since, updated_at: context.at, ..before })?;
    Ok(Reply::Changed(true))
}

/// Nobody can read a header back, so it must not follow the hook to a server of the caller's.
fn choose_header(new: &NewHook, before: Option<&Hook>) -> Result<Option<Header>, Rejection> {
    match (&new.header, before) {
        (HeaderChange::Set(header), _) => Ok(Some(header.clone())),
        (HeaderChange::Remove, _) | (HeaderChange::Keep, None) => Ok(None),
        (HeaderChange::Keep, Some(hook))
            if hook.header.is_some() && hook.settings.url != new.settings.url =>
        {
            let rule =
                "the stored header is never sent to a new URL: send `header` again, or `null` to remove it";
            Err(Rejection::invalid("header", rule))
        }
        (HeaderChange::Keep, Some(hook)) => Ok(hook.header.clone()),
    }
}

fn check_limits(context: &Context<'_>, new: &NewHook) -> Result<(), Rejection> {
    let reached =
        |what: &str, limit: usize| Rejection::LimitReached { what: what.to_owned(), limit: limit as u64 };
    let mut others = list(context.rows, context.account)?;
    others.retain(|row| row.value.name != new.name);
    if others.len() >= MAX_HOOKS {
        return Err(reached("hooks", MAX_HOOKS));
    }

    let of_point = others.iter().map(|row| &row.value.settings).filter(|one| one.point == new.settings.point);
    let together: Vec<_> = of_point.chain([&new.settings]).collect();
    let for_all = together.iter().filter(|one| one.applications.is_none()).count();
    let listed = together.iter().filter_map(|one| one.applications.as_ref()).flatten();
    let most =
        listed.map(|id| together.iter().filter(|one| one.covers(id)).count()).fold(for_all, usize::max);
    if most > MAX_AT_ONCE {
        return Err(reached("hooks for one point and application", MAX_AT_ONCE));
    }
    Ok(())
}

fn delete(context: &mut Context<'_>, name: &HookName) -> Result<Reply, Rejection> {
    existing(context.rows, context.account, name)?;

    configuration::forget(context, &Object::Hook(name.clone()))?;
    tables::HOOK_ACTIVITY.set(context.rows, context.account, name.as_str().as_bytes(), None)?;
    tables::HOOK.delete(context.rows, context.account, name.as_str().as_bytes());
    Ok(Reply::Done)
}

fn replace_secret(context: &mut Context<'_>, name: &HookName, secret: &Sealed) -> Result<Reply, Rejection> {
    let mut hook = existing(context.rows, context.account, name)?.value;

    let old = std::mem::replace(&mut hook.secret, secret.clone());
    keep_old_secret(&mut hook.old_secrets, old, context.at);
    save(context, &Hook { updated_at: context.at, ..hook })?;
    Ok(Reply::Done)
}

fn save(context: &mut Context<'_>, hook: &Hook) -> Result<(), Rejection> {
    tables::HOOK.put(context.rows, context.account, hook.name.as_str().as_bytes(), hook)
}
