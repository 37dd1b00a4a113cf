//! The console's page of one review: its details, its evidence, and closing it.

use askama::Template;
use serde::Deserialize;

use super::{DecisionOutcome, ReviewContent, ReviewVisit, may_run, require_runner, review_url};
use crate::api::Answer;
use crate::api::native::access_reviews::{download, parse_id};
use crate::app::Failure;
use crate::app::access_reviews::{EvidenceOptions, ReviewReader};
use crate::domain::access_review::{ReviewEnding, ReviewPhase, ReviewSettings};
use crate::domain::authority::permission;
use crate::domain::{Principal, Rejection};
use crate::forms::{ask_first, by_api};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::overview::counted;
use crate::page::Page;
use crate::picker::Source;
use crate::time::Moment;

#[derive(Template)]
#[template(path = "review.html", config = "pages/askama.toml")]
struct ReviewPage {
    frame: Frame,
    here: String,
    content: ReviewContent,
    /// The icon and the name of each reviewed thing.
    subjects: Vec<(&'static str, String)>,
    started: Moment,
    started_by: String,
    closed: Option<Moment>,
    closed_by: Option<String>,
    sha256: Option<String>,
    may_run: bool,
    is_auditor: bool,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct EvidenceQuery {
    logins: bool,
}

impl ReviewPage {
    const fn is_starting(&self) -> bool {
        matches!(self.content.review.phase, ReviewPhase::Listing(_))
    }

    /// Whether the leader is listing or settling the items.
    const fn is_busy(&self) -> bool {
        !self.content.summary.is_open && self.sha256.is_none()
    }

    const fn is_canceled(&self) -> bool {
        matches!(self.content.review.phase, ReviewPhase::Closed(ReviewEnding::Canceled, _))
    }
}

pub(super) async fn show(page: &Page<'_>) -> Answer {
    let visit = ReviewVisit::in_console(page)?;
    render(page, visit.show().await?)
}

pub(super) async fn decide(page: &Page<'_>) -> Answer {
    let visit = ReviewVisit::in_console(page)?;
    match visit.decide().await? {
        DecisionOutcome::Saved { url, notice } => page.done(&url, &notice, None),
        DecisionOutcome::Shown(content) => render(page, *content),
    }
}

pub(super) async fn ask_to_close(page: &Page<'_>) -> Answer {
    require_runner(page)?;
    let visit = ReviewVisit::in_console(page)?;
    let (_, shown) = visit.read_review(page.view).await?;

    let text = if matches!(shown.review.phase, ReviewPhase::Listing(_)) {
        "Its items are not all listed yet, so it is recorded as canceled.".to_owned()
    } else if shown.counts.open == 0 {
        "All items are decided. Closing makes the evidence final.".to_owned()
    } else {
        let open = counted(shown.counts.open as usize, "undecided item is", "undecided items are");
        format!("{open} recorded as not reviewed. Closing removes no access, and makes the evidence final.")
    };

    let frame = Frame::new(page, Section::Governance, format!("Close {}?", shown.review.settings.name))?;
    let same = by_api(&frame, "POST", &format!("access-reviews/{}/close", visit.id.0));
    ask_first(page, frame, text, "Close review", visit.url, same)
}

pub(super) async fn close(page: &Page<'_>) -> Answer {
    require_runner(page)?;
    let id = parse_id(page.call.parameter("review"))?;
    let request = page.request()?;

    let notice = match page.app.close_review(page.caller, id, &request).await {
        Ok(_) => "The review has ended.",
        Err(Failure::Rejected(Rejection::AlreadyDecided)) => "The review had already ended.",
        Err(failure) => return Err(page.problem(failure)),
    };
    page.done(&review_url(page, id), notice, None)
}

pub(super) async fn export(page: &Page<'_>) -> Answer {
    let id = parse_id(page.call.parameter("review"))?;
    let EvidenceQuery { logins } = page.call.query()?;

    let reader = ReviewReader::new(page.app, page.caller, page.view)?;
    download(
        page.api,
        page.call,
        reader,
        id,
        EvidenceOptions { has_logins: logins, ..EvidenceOptions::default() },
    )
    .await
}

fn render(page: &Page<'_>, content: ReviewContent) -> Answer {
    let review = &content.review;
    let reader = ReviewReader::new(page.app, page.caller, page.view)?;
    let name = |principal: Principal| reader.name_principal(principal).map(|named| named.display_name());

    let template = ReviewPage {
        frame: Frame::new(page, Section::Governance, review.settings.name.as_str())?,
        here: review_url(page, review.id),
        subjects: list_subjects(page, &review.settings)?,
        started: Moment::new(review.created_at, page.now()),
        started_by: name(review.created_by)?,
        closed: review.closed_at.map(|at| Moment::new(at, page.now())),
        closed_by: review.closed_by().map(name).transpose()?,
        sha256: review.sha256().map(str::to_owned),
        may_run: may_run(page),
        is_auditor: page.holds(permission::READ_AUDIT)?,
        content,
    };
    page.render(template.content.status, &template)
}

/// What is deleted, or hidden from this user, has only its ID.
fn list_subjects(page: &Page<'_>, settings: &ReviewSettings) -> Result<Vec<(&'static str, String)>, Problem> {
    let applications = settings.applications.iter().map(|id| ("apps", Source::Applications, id.to_string()));
    let groups = settings.groups.iter().map(|id| ("group", Source::Groups, id.to_string()));

    let mut subjects = Vec::new();
    for (icon, source, id) in applications.chain(groups) {
        let found = source.find(page, &id)?;
        subjects.push((icon, found.map_or(id, |pick| pick.name)));
    }
    subjects.extend(settings.administrators.then(|| ("shield", "Administrators".to_owned())));
    Ok(subjects)
}
