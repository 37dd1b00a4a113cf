//! The list of offboardings as CSV.

use std::io;
use std::sync::Arc;

use conclave_cluster::state::View;

use super::views::{self, OffboardingView};
use super::{Details, OffboardingVisibility};
use crate::app::backups::Outgoing;
use crate::app::download::TextParts;
use crate::app::{App, Caller};
use crate::domain::audit::{Observation, Trail};
use crate::domain::authority::permission;
use crate::domain::{Rejection, TimeRange};
use crate::native::export::begin_long_read;
use crate::native::{Answer, Api, Call, csv_file};
use crate::sentence::OFFBOARDINGS_REPORT;

const AT_ONCE: usize = 200;

/// Audits the export, and responds with its file. `now` decides about permissions, and `rows` are shown.
pub fn download_list(
    api: &Api,
    call: &Call,
    caller: &Caller,
    (now, rows): (&View, &View),
    period: TimeRange,
) -> Answer {
    let account = caller.account();
    let visibility = OffboardingVisibility::of(caller, now)?;
    let reading = begin_long_read(&api.app, caller)?;

    let seen = call.seen(caller.actor(), "access.export", "offboardings".to_owned(), true);
    api.app
        .observe(account, Observation { trail: Trail::Acts, detail: OFFBOARDINGS_REPORT.to_owned(), ..seen });

    let caller = caller.clone();
    let authorize = move |app: &App| {
        let newest = app.cluster.view();
        let is_narrower = OffboardingVisibility::of(&caller, &newest)?.hides_more_than(visibility);
        if is_narrower || caller.is_revoked(&newest, app.now(&newest)) {
            return Err(Rejection::Unauthenticated);
        }
        caller.require(&newest, permission::READ_USERS)
    };

    let app = Arc::clone(&api.app);
    let revision = rows.revision();
    let rows = rows.clone();
    let write = move |to| -> io::Result<()> {
        let mut file = TextParts::new(to);
        file.push(&views::format_header())?;

        let at = app.now(&rows);
        let mut after = None;
        loop {
            let page =
                Details::read_page(&rows, account, period, (after, AT_ONCE), at).map_err(io::Error::other)?;
            for details in page.leavers {
                file.push(&OffboardingView::new(&app, &rows, details, visibility).format_listed())?;
            }
            file.flush()?;

            after = page.next;
            if after.is_none() {
                return Ok(());
            }
        }
    };

    let parts = api.app.start_download(account, reading, write, authorize);
    csv_file::reply("offboardings.csv", Outgoing { revision, parts })
}
