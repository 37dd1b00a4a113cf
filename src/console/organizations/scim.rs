//! The tab SCIM: the clients with their keys, and the groups that they have sent. A key is shown only once.

use askama::Template;

use super::context::{Context, Frame, named};
use super::form::Question;
use super::view::Tab;
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::directories::WARN_BEFORE;
use crate::domain::directory::activity;
use crate::domain::organization::scim::{self, Directory};
use crate::domain::organization::{Change, domains, groups};
use crate::domain::{ApiKeyId, GroupId, Label, RoleName};
use crate::http::problem::Problem;
use crate::time::Moment;

#[derive(Template)]
#[template(path = "scim.html", config = "organizations/pages/askama.toml")]
struct ScimPage<'p> {
    frame: &'p Frame,
    error: Option<String>,
    url: String,
    has_domain: bool,
    may_add: bool,
    clients: Vec<ClientRow>,
    groups: Vec<GroupRow>,
}

#[derive(Template)]
#[template(path = "scim_key.html", config = "organizations/pages/askama.toml")]
struct KeyPage<'p> {
    frame: &'p Frame,
    url: String,
    key: &'p str,
}

struct ClientRow {
    url: String,
    name: String,
    /// The class and the text of the status.
    tone: &'static str,
    status: &'static str,
    last_request: Option<Moment>,
    last_error: Option<(Moment, String)>,
    keys: Vec<KeyRow>,
}

struct KeyRow {
    id: ApiKeyId,
    created: Moment,
    expires: Moment,
}

struct GroupRow {
    id: GroupId,
    name: String,
    roles: Vec<RoleName>,
}

impl ClientRow {
    fn new(context: &Context<'_>, directory: &Directory) -> Result<Self, Problem> {
        let t = context.t;
        let now = context.page.now();
        let moment = |at| Moment::new(at, now);

        let valid = || directory.keys.iter().filter(|key| now < key.expires_at);
        let activity = activity::of(&context.rows, context.account, directory.id)?;
        let (tone, status) = match valid().map(|key| key.expires_at).max() {
            None => ("bad", t.no_key),
            Some(last) if last <= now.plus(WARN_BEFORE) => ("warn", t.key_expires_soon),
            Some(_) if activity.is_none() => ("off", t.no_requests),
            Some(_) => ("", t.active),
        };

        Ok(Self {
            url: format!("{}/{}", context.url(Tab::Scim), directory.id),
            name: directory.name.to_string(),
            tone,
            status,
            last_request: activity.as_ref().map(|activity| moment(activity.last_request)),
            last_error: activity
                .and_then(|activity| activity.last_error)
                .map(|(at, text)| (moment(at), text)),
            keys: valid()
                .map(|key| KeyRow {
                    id: key.id,
                    created: moment(key.created_at),
                    expires: moment(key.expires_at),
                })
                .collect(),
        })
    }
}

pub(super) async fn list(context: &Context<'_>) -> Answer {
    show(context, None)
}

fn show(context: &Context<'_>, error: Option<String>) -> Answer {
    let Context { page, rows, account, frame, .. } = context;
    let clients = scim::list(rows, *account, context.id())?;
    let has_domain = !domains::list_verified(rows, *account, context.id())?.is_empty();

    let mut group_rows = Vec::new();
    for group in groups::list(rows, *account, context.id())?.into_iter().map(|row| row.value) {
        let roles = groups::roles_of(rows, *account, context.id(), group.id, page.now())?;
        group_rows.push(GroupRow {
            id: group.id,
            name: group.name.to_string(),
            roles: roles.into_iter().collect(),
        });
    }
    group_rows.sort_by_cached_key(|group| group.name.to_lowercase());

    let template = ScimPage {
        frame,
        error,
        url: page.app.directory_url(rows)?,
        has_domain,
        may_add: frame.may_write && has_domain && clients.len() < scim::MAX_DIRECTORIES,
        clients: clients.iter().map(|client| ClientRow::new(context, client)).collect::<Result<_, _>>()?,
        groups: group_rows,
    };
    context.show_tab(Tab::Scim, template.error.is_some(), &template)
}

pub(super) async fn create(context: &Context<'_>) -> Answer {
    let (page, t) = (context.page, context.t);
    let others = scim::list(&context.rows, context.account, context.id())?;
    let name = if others.iter().any(|other| other.name.as_str() == t.scim) { t.second_scim } else { t.scim };

    match page
        .app
        .create_organization_directory(page.caller, context.id(), Label::parse(name)?, &page.request()?)
        .await
    {
        Ok((_, minted, _)) => show_key(context, minted.key.expose()),
        Err(failure) => show(context, Some(context.explain(failure)?)),
    }
}

pub(super) async fn add_key(context: &Context<'_>) -> Answer {
    let page = context.page;
    let directory = existing(context)?.id;

    match page
        .app
        .add_organization_directory_key(page.caller, context.id(), directory, None, None, &page.request()?)
        .await
    {
        Ok((minted, _)) => show_key(context, minted.key.expose()),
        Err(failure) => show(context, Some(context.explain(failure)?)),
    }
}

/// The response to the form contains the key. It can be seen again only by sending the same form again.
fn show_key(context: &Context<'_>, key: &str) -> Answer {
    let template =
        KeyPage { frame: &context.frame, url: context.page.app.directory_url(&context.rows)?, key };
    context.show_below(Tab::Scim, context.t.copy_key_title, false, &template)
}

pub(super) async fn ask_to_revoke(context: &Context<'_>) -> Answer {
    let t = context.t;
    existing(context)?;
    Question {
        tab: Tab::Scim,
        title: t.revoke_key_title.to_owned(),
        text: t.revoke_key_hint,
        button: t.revoke,
    }
    .show(context, None)
}

pub(super) async fn revoke(context: &Context<'_>) -> Answer {
    let directory = existing(context)?.id;
    let key = context.page.call.parameter("key").parse().map_err(|_| bad_id())?;

    context.page.execute(Change::RevokeDirectoryKey { directory, key }.to(context.id())).await?;
    context.done(Tab::Scim, context.t.key_revoked)
}

pub(super) async fn ask_to_delete(context: &Context<'_>) -> Answer {
    let t = context.t;
    let title = named(t.delete_title, existing(context)?.name.as_str());
    Question { tab: Tab::Scim, title, text: t.delete_scim_hint, button: t.delete_scim }.show(context, None)
}

pub(super) async fn delete(context: &Context<'_>) -> Answer {
    let directory = existing(context)?;
    context.page.execute(Change::DeleteDirectory { directory: directory.id }.to(context.id())).await?;
    context.done(Tab::Scim, &named(context.t.was_deleted, directory.name.as_str()))
}

fn existing(context: &Context<'_>) -> Result<Directory, Problem> {
    let id = context.page.call.parameter("directory").parse().map_err(|_| bad_id())?;
    scim::find(&context.rows, context.account, context.id(), id)?.ok_or_else(bad_id)
}
