//! The tab Requests: the groups that the user may request or activate, their form, and the user's requests.

use askama::Template;
use serde::Deserialize;

use super::durations::{DAY, DurationChoice, HOUR, list_choices};
use super::frame::Frame;
use super::request_entry::{RequestEntry, open_reader};
use super::{Me, Tab};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::openid::providers::identities::connections;
use crate::api::openid::redirect;
use crate::api::openid::texts::fill;
use crate::app::Failure;
use crate::domain::access_request::{
    self, AccessRequestCommand, RequestFilter, RequestRef, RequestableGroup, parse_text,
};
use crate::domain::openid::client::ClientId;
use crate::domain::{AccessRequestId, Action, GroupId, Label, Lifetime, Rejection, Reply, factor};
use crate::http::problem::Problem;
use crate::listed::PAGE;
use crate::time::Moment;

#[derive(Template)]
#[template(path = "my_requests.html", config = "me/pages/askama.toml")]
struct RequestsPage {
    frame: Frame,
    offers: Vec<Offer>,
    entries: Vec<RequestEntry>,
    next: Option<u64>,
    error: Option<&'static str>,
}

#[derive(Template)]
#[template(path = "request_form.html", config = "me/pages/askama.toml")]
struct RequestForm {
    frame: Frame,
    offer: Offer,
    reason: String,
    is_reason_invalid: bool,
    durations: Vec<DurationChoice>,
    /// The sentence for a user who cannot activate without setting up a factor.
    missing_factor: Option<String>,
    /// Whether MFA at an identity provider may replace that.
    has_provider: bool,
    error: Option<&'static str>,
}

/// A group for which the user is eligible.
struct Offer {
    id: GroupId,
    name: Label,
    description: Option<Label>,
    applications: Vec<Label>,
    until: Option<Moment>,
    is_pending: bool,
    is_activation: bool,
    /// The label of its button. `None` if a request would give nothing now.
    action: Option<&'static str>,
    /// What is left of the membership.
    remaining: Lifetime,
    longest: Lifetime,
}

#[derive(Deserialize)]
struct RequestsQuery {
    application: Option<String>,
    before: Option<u64>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct RequestInput {
    reason: String,
    duration_s: Option<u64>,
}

#[derive(Deserialize)]
struct OneRequest {
    request: String,
}

impl Offer {
    fn new(me: &Me<'_>, found: RequestableGroup) -> Self {
        let RequestableGroup { group, settings, applications, member_until, pending } = found;
        let texts = &me.t.requests;
        let remaining = Lifetime(member_until.map_or(0, |end| end.0.saturating_sub(me.now.0)));
        let action = match (member_until.is_some(), settings.needs_approval) {
            (false, true) => Some(texts.request_access),
            (false, false) => Some(texts.activate),
            (true, true) => (remaining <= settings.max_duration).then_some(texts.extend),
            (true, false) => None,
        };

        Self {
            id: group.id,
            name: group.name,
            description: group.description,
            applications: applications.into_iter().map(|(_, name)| name).collect(),
            until: member_until.map(|end| Moment::with_zone(me.page.app.date_of(me.page.view, end))),
            is_pending: pending.is_some(),
            is_activation: !settings.needs_approval,
            action: action.filter(|_| pending.is_none()),
            remaining,
            longest: settings.max_duration,
        }
    }

    async fn of_path(me: &Me<'_>) -> Result<Self, Problem> {
        let id: GroupId = me.page.call.parameter("group").parse().map_err(|_| bad_id())?;
        let all = open_reader(me.page).list_requestable(None).await?;
        let found = all.into_iter().find(|one| one.group.id == id).ok_or_else(bad_id)?;
        Ok(Self::new(me, found))
    }
}

impl RequestsPage {
    async fn new(me: &Me<'_>, error: Option<&'static str>) -> Result<Self, Problem> {
        let RequestsQuery { application, before } = me.page.call.query()?;
        let application = application.as_deref().map(ClientId::parse).transpose().map_err(|_| bad_id())?;
        let filter = RequestFilter { user: Some(me.user.id), ..RequestFilter::default() };

        let reader = open_reader(me.page);
        let groups = reader.list_requestable(application).await?;
        let own = reader.list(filter, before, PAGE).await?;

        Ok(Self {
            frame: Frame::new(me, Tab::Requests)?,
            offers: groups.into_iter().map(|one| Offer::new(me, one)).collect(),
            entries: own.requests.into_iter().map(|one| RequestEntry::new(me.t, one, me.now)).collect(),
            next: own.next,
            error,
        })
    }
}

impl RequestForm {
    fn new(me: &Me<'_>, offer: Offer, input: RequestInput) -> Result<Self, Problem> {
        let page = me.page;
        let title = offer.action.unwrap_or(me.t.requests.request_access);
        let usual_s = if offer.is_activation { HOUR } else { 7 * DAY };
        let lacks_factor = offer.is_activation
            && !factor::has_any(page.view, page.account, me.user.id)?
            && !factor::has_verified_factor(page.view, page.account, page.caller.session(), me.now)?;

        Ok(Self {
            frame: Frame { title, ..Frame::new(me, Tab::Requests)? },
            reason: input.reason,
            is_reason_invalid: false,
            durations: list_choices(
                me.t,
                offer.remaining,
                offer.longest,
                input.duration_s.unwrap_or(usual_s),
            ),
            missing_factor: lacks_factor.then(|| fill(me.t.needs_factor, &[("app", offer.name.as_str())])),
            has_provider: lacks_factor
                && connections(page.view, page.account, me.user.id)?.iter().any(|one| one.identity.is_some()),
            error: None,
            offer,
        })
    }
}

pub(super) async fn show(me: &Me<'_>) -> Answer {
    let template = RequestsPage::new(me, None).await?;
    me.page.show(&template)
}

pub(super) async fn show_form(me: &Me<'_>) -> Answer {
    let offer = Offer::of_path(me).await?;
    if offer.action.is_none() {
        return redirect(&me.url(Tab::Requests));
    }
    me.page.show(&RequestForm::new(me, offer, RequestInput::default())?)
}

pub(super) async fn create(me: &Me<'_>) -> Answer {
    let page = me.page;
    let offer = Offer::of_path(me).await?;
    let input: RequestInput = page.form()?;
    let duration = Lifetime::from_secs(input.duration_s.unwrap_or_default());
    let form = RequestForm::new(me, offer, input)?;
    let Some(reason) = parse_text("reason", &form.reason).ok().filter(|text| !text.is_empty()) else {
        return page.invalid(&RequestForm { is_reason_invalid: true, ..form });
    };

    let request = page.request()?;
    let id = AccessRequestId::new(page.app.draw_id(&request)?);
    let reference = RequestRef { id, user: me.user.id, group: form.offer.id };
    let command = AccessRequestCommand::Create { request: reference, reason, duration };

    let error = match page.submit(&request, Action::AccessRequest(command)).await {
        Ok(done) => {
            let result = if done.reply == Reply::Done { me.t.requests.sent } else { me.t.requests.active };
            return page.done(&me.url(Tab::Requests), &format!("{result}: {}", form.offer.name), None);
        }
        Err(Failure::Rejected(Rejection::AlreadyRequested | Rejection::AlreadyMember)) => {
            return show_outdated(me).await;
        }
        Err(Failure::Rejected(rejection)) if access_request::activation::needs_confirmation(&rejection) => {
            me.t.requests.unconfirmed_mfa
        }
        Err(Failure::Rejected(Rejection::Forbidden(_))) if form.missing_factor.is_some() => me.t.other_site,
        Err(Failure::Rejected(Rejection::LimitReached { .. })) => me.t.limit_reached,
        // The maximum was lowered. The form now has the durations that are left.
        Err(Failure::Rejected(Rejection::Invalid { .. })) => me.t.try_again,
        Err(failure) => return Err(page.problem(failure)),
    };
    page.invalid(&RequestForm { error: Some(error), ..form })
}

pub(super) async fn cancel(me: &Me<'_>) -> Answer {
    let page = me.page;
    let id: AccessRequestId = page.form::<OneRequest>()?.request.parse().map_err(|_| bad_id())?;
    let found = access_request::find(page.view, page.account, id)?;
    let own = found.filter(|one| one.reference.user == me.user.id).ok_or_else(bad_id)?;

    let action = Action::AccessRequest(AccessRequestCommand::Cancel { request: own.reference });
    match page.submit(&page.request()?, action).await {
        Ok(_) => page.done(
            &me.url(Tab::Requests),
            &format!("{}: {}", me.t.requests.canceled, own.group_name),
            None,
        ),
        Err(Failure::Rejected(Rejection::AlreadyDecided)) => show_outdated(me).await,
        Err(failure) => Err(page.problem(failure)),
    }
}

async fn show_outdated(me: &Me<'_>) -> Answer {
    let template = RequestsPage::new(me, Some(me.t.requests.outdated)).await?;
    me.page.invalid(&template)
}
