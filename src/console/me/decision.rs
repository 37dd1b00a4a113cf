//! One access request with the form that decides it. My account and the console each put their frame around it.

use askama::Template;
use askama::filters::HtmlSafe;
use serde::Deserialize;

use super::durations::{DurationChoice, list_choices};
use super::request_entry::{RequestEntry, open_reader};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::openid::texts::Texts;
use crate::app::Failure;
use crate::app::access_requests::Briefing;
use crate::app::named_principal::NamedPrincipal;
use crate::domain::access_request::{self, AccessRequestCommand, RequestRef, parse_text, settings};
use crate::domain::effective::preview::Privilege;
use crate::domain::{AccessRequestId, Action, Lifetime, Rejection};
use crate::http::problem::Problem;
use crate::page::Page;

#[derive(Template)]
#[template(path = "request_panel.html", config = "me/pages/askama.toml")]
pub(crate) struct RequestPanel {
    t: &'static Texts,
    path: String,
    once: String,
    entry: RequestEntry,
    /// `None` unless the reader may decide.
    advice: Option<Advice>,
    durations: Vec<DurationChoice>,
    comment: String,
    is_comment_invalid: bool,
    is_outdated: bool,
}

impl HtmlSafe for RequestPanel {}

/// A [`Briefing`] in words.
struct Advice {
    is_eligible: bool,
    /// The icon and the name of each.
    gains: Vec<(&'static str, String)>,
    is_complete: bool,
    /// The names of those who have set credentials. Empty if they are unknown, and `None` if there are none.
    authors: Option<Vec<String>>,
    revokes_credentials: bool,
    earlier: Vec<RequestEntry>,
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Verdict {
    Approve,
    Deny,
}

#[derive(Deserialize)]
pub(super) struct DecisionInput {
    pub(super) verdict: Verdict,
    duration_s: Option<u64>,
    #[serde(default)]
    comment: String,
}

const MAX_GAINS: usize = 40;

impl RequestPanel {
    /// Shows the request in the path. One that the reader may not see does not exist.
    pub(crate) async fn new(page: &Page<'_>, t: &'static Texts) -> Result<Self, Problem> {
        Self::with_duration(page, t, None).await
    }

    async fn with_duration(
        page: &Page<'_>,
        t: &'static Texts,
        chosen_s: Option<u64>,
    ) -> Result<Self, Problem> {
        let id = parse_id(page)?;
        let (named, briefing) = open_reader(page).show(id).await?;
        let requested = named.request.duration;
        let terms = settings::of(page.view, page.account, named.request.reference.group)?;
        let longest = terms.map_or(requested, |terms| terms.max_duration.min(requested));

        Ok(Self {
            t,
            path: page.call.path(),
            once: page.app.draw_id(&page.call.request_once())?.to_string(),
            entry: RequestEntry::new(t, named, page.now()),
            advice: briefing.map(|briefing| Advice::new(page, t, briefing)),
            durations: list_choices(t, Lifetime::default(), longest, chosen_s.unwrap_or(u64::MAX)),
            comment: String::new(),
            is_comment_invalid: false,
            is_outdated: false,
        })
    }
}

impl Advice {
    fn new(page: &Page<'_>, t: &Texts, briefing: Briefing) -> Self {
        let mut gains = Vec::new();
        for gain in briefing.gains().take(MAX_GAINS).filter_map(|one| describe_gain(t, one)) {
            if !gains.contains(&gain) {
                gains.push(gain);
            }
        }
        let is_cut = briefing.gains().count() > MAX_GAINS;
        let authors: Vec<String> =
            briefing.credential_authors.iter().map(NamedPrincipal::display_name).collect();

        Self {
            is_eligible: briefing.is_eligible,
            gains,
            is_complete: briefing.preview.is_complete && !is_cut,
            authors: (briefing.has_unknown_author || !authors.is_empty()).then_some(authors),
            revokes_credentials: briefing.revokes_credentials(),
            earlier: briefing.earlier.into_iter().map(|one| RequestEntry::new(t, one, page.now())).collect(),
        }
    }
}

impl Verdict {
    pub(super) const fn describe(self, t: &Texts) -> &'static str {
        match self {
            Self::Approve => t.requests.approved,
            Self::Deny => t.requests.denied,
        }
    }
}

impl DecisionInput {
    pub(super) fn build_action(&self, request: RequestRef) -> Result<Action, Rejection> {
        let comment = parse_text("comment", &self.comment)?;
        let duration = self.duration_s.map(Lifetime::from_secs);
        Ok(Action::AccessRequest(match self.verdict {
            Verdict::Approve => AccessRequestCommand::Approve { request, duration, comment },
            Verdict::Deny => AccessRequestCommand::Deny { request, comment },
        }))
    }
}

/// Decides the request in the path, and continues at `back`. `show_again` responds if the form is rejected.
pub(crate) async fn decide(
    page: &Page<'_>,
    t: &'static Texts,
    back: &str,
    show_again: impl FnOnce(RequestPanel) -> Answer + Send,
) -> Answer {
    let input: DecisionInput = page.form()?;
    let stored = access_request::find(page.view, page.account, parse_id(page)?)?.ok_or_else(bad_id)?;
    let action = input.build_action(stored.reference);
    let is_comment_invalid = action.is_err();

    if let Ok(action) = action {
        match page.submit(&page.request()?, action).await {
            Ok(_) => {
                let named = open_reader(page).name_request(stored)?;
                let message = format!(
                    "{}: {} · {}",
                    input.verdict.describe(t),
                    named.user.display_name(),
                    named.group_name
                );
                return page.done(back, &message, None);
            }
            Err(failure) if is_outdated(&failure) => {}
            Err(failure) => return Err(page.problem(failure)),
        }
    }

    let panel = RequestPanel::with_duration(page, t, input.duration_s).await?;
    show_again(RequestPanel {
        comment: input.comment,
        is_comment_invalid,
        is_outdated: !is_comment_invalid,
        ..panel
    })
}

/// Whether the request, its group or the approver's rights are not what the page showed.
pub(super) const fn is_outdated(failure: &Failure) -> bool {
    matches!(
        failure,
        Failure::Rejected(
            Rejection::AlreadyDecided
                | Rejection::NotFound(_)
                | Rejection::Forbidden(_)
                | Rejection::Invalid { .. }
        )
    )
}

fn parse_id(page: &Page<'_>) -> Result<AccessRequestId, Problem> {
    page.call.parameter("request").parse().map_err(|_| bad_id())
}

fn describe_gain(t: &Texts, privilege: &Privilege) -> Option<(&'static str, String)> {
    Some(match privilege {
        Privilege::Administration => ("shield", t.requests.administration.to_owned()),
        Privilege::Credentials => return None,
        Privilege::Exemption(policy) => ("shield", format!("{} ({policy})", t.requests.exemption)),
        Privilege::Application { name, .. } | Privilege::ProvisionedAccount { name, .. } => {
            ("apps", name.to_string())
        }
        Privilege::Role { on, name } if on.is_all() => ("role", name.to_string()),
        Privilege::Role { on, name } => ("role", format!("{name} ({on})")),
        Privilege::Permission(name) | Privilege::ResourcePermission(name) => {
            ("key", name.as_str().to_owned())
        }
    })
}
