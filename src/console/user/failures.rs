//! The panel with a user's failed sign-ins and denials, and its export.

use super::About;
use crate::api::Answer;
use crate::api::native::export_failures;
use crate::app::Failure;
use crate::app::sign_in_failures::{SignInFailure, SignInFailures};
use crate::domain::Rejection;
use crate::domain::sign_in::failures::LDAP_BIND;
use crate::http::problem::Problem;
use crate::page::Page;
use crate::time::Moment;

pub(super) struct Failures {
    pub(super) list: Vec<FailureRow>,
    /// How far back the list reaches.
    pub(super) days: u64,
}

pub(super) struct FailureRow {
    pub(super) message: String,
    /// The application, or else the kind of sign-in.
    pub(super) place: String,
    /// The URL of the application's access rule, if the signed-in user may open it.
    pub(super) link: Option<String>,
    pub(super) at: Moment,
    pub(super) count: u32,
    pub(super) address: Option<String>,
}

/// The first tab shows only the newest failures, and only while they may explain a call to the help desk.
const PREVIEWED: usize = 3;
const PREVIEWED_FOR_S: u64 = 7 * DAY_S;
const DAY_S: u64 = 86_400;

impl Failures {
    /// `None` if the signed-in user may not see them.
    pub(super) fn new(about: &About<'_>, is_preview: bool) -> Result<Option<Self>, Problem> {
        let SignInFailures { period, mut list } = match read(about) {
            Err(Failure::Rejected(Rejection::Forbidden(_))) => return Ok(None),
            failures => failures?,
        };
        if is_preview {
            list.retain(|failure| about.now.seconds() < failure.last_at.seconds() + PREVIEWED_FOR_S);
            list.truncate(PREVIEWED);
        }

        let list = list.into_iter().map(|failure| FailureRow::new(about, failure)).collect();
        Ok(Some(Self { list, days: period.seconds() / DAY_S }))
    }
}

impl FailureRow {
    fn new(about: &About<'_>, failure: SignInFailure) -> Self {
        let place = match failure.application {
            Some(name) if failure.event == LDAP_BIND => format!("{name} (LDAP)"),
            Some(name) => name,
            None => "Sign-in".to_owned(),
        };
        let account = about.page.account;
        Self {
            message: failure.message,
            place,
            link: failure.client.map(|id| format!("/console/{account}/applications/{id}?tab=access")),
            at: about.moment(failure.last_at),
            count: failure.count,
            address: failure.address,
        }
    }
}

pub(super) async fn export(page: &Page<'_>) -> Answer {
    let about = About::new(page)?;
    Ok(export_failures(page.api, page.call, page.caller, about.user.id, read(&about)?.list))
}

fn read(about: &About<'_>) -> Result<SignInFailures, Failure> {
    let page = about.page;
    page.app.sign_in_failures(page.caller, page.view, &about.permit, about.user.id)
}
