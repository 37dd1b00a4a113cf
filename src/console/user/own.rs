//! The audit records of the signed-in user, for `/me`. Users may read all records about themselves.

use super::{About, activity};
use crate::app::Permit;
use crate::app::permit::ReadAudit;
use crate::domain::Origin;
use crate::domain::audit::search::Found;
use crate::domain::session::Session;
use crate::http::problem::Problem;
use crate::page::Page;

/// A page of records, newest first. It starts after the record `after`.
pub(crate) async fn records(page: &Page<'_>, after: Option<u64>) -> Result<Found, Problem> {
    activity::records_behind(&About::new(page)?, &permit(page)?, after, page.deadline).await
}

/// Where the first of these sessions were opened, in their order.
pub(crate) async fn origins(page: &Page<'_>, sessions: &[Session]) -> Result<Vec<Origin>, Problem> {
    activity::origins(&About::new(page)?, &permit(page)?, sessions, page.deadline).await
}

fn permit(page: &Page<'_>) -> Result<Permit<ReadAudit>, Problem> {
    Ok(page.caller.authorize_about(&page.caller.principal(), page.view, page.view)?)
}
