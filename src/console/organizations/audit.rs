//! The tab Audit log: the events about one organization as sentences, in which the account's staff have no name.

use askama::Template;
use serde::Deserialize;

use super::context::{Context, Frame};
use super::view::Tab;
use crate::api::Answer;
use crate::api::native::organizations::audit::{OrganizationAuditFilter, OrganizationEvent, read_events};
use crate::api::sentence::Sentence;
use crate::domain::authority::permission;
use crate::domain::organization;
use crate::listed::PAGE;
use crate::time::Moment;

#[derive(Template)]
#[template(path = "events.html", config = "organizations/pages/askama.toml")]
struct EventsPage<'p> {
    frame: &'p Frame,
    events: Vec<Event>,
    next: Option<u64>,
    /// The same events in the account's log, which names the staff.
    full_log: Option<String>,
}

struct Event {
    sentence: Sentence,
    at: Moment,
    address: Option<String>,
}

#[derive(Deserialize)]
struct Cursor {
    after: Option<u64>,
}

pub(super) async fn list(context: &Context<'_>) -> Answer {
    let Context { page, account, organization, frame, .. } = context;
    let Cursor { after } = page.call.query()?;

    let filter = OrganizationAuditFilter { action: None, since: None, until: None, before: after };
    let found =
        read_events(page.app, (page.view, *account), organization, &filter, PAGE, page.deadline).await?;
    let target = organization::target(organization.id).to_string();
    page.audit("audit.read", target.clone(), true);

    let show = |event: OrganizationEvent| Event {
        sentence: event.sentence,
        at: Moment::new(event.at, page.now()),
        address: event.address,
    };
    let events = found.events.into_iter().map(show).collect();

    let has_full_log = context.is_console() && page.holds(permission::READ_AUDIT)?;
    let full_log = has_full_log.then(|| format!("/console/{account}/audit?about={target}"));
    context.show_tab(Tab::Audit, false, &EventsPage { frame, events, next: found.next, full_log })
}
