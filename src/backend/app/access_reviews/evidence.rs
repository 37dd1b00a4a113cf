//! The items of a review as CSV.
//!
//! The facts about a holder are those at the start. At the close, `access_at_close` has what the holder had by any
//! grant, `eligible_at_close` what they could only activate, and `accounts_at_close` the applications that no longer
//! admitted them, but had not confirmed a deactivation. `added_at_close` marks a grant that was made during the review.
//!
//! # Why no byte may change
//! The audit log has the SHA-256 of each closed review's file, and every later release must write that file again. So a line
//! depends only on its stored item and section. Logins change and are erased, so only another form of the file has them.
//!
//! New columns go behind all others, and only into the files of reviews that have their data.

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use conclave_cluster::state::View;
use conclave_import::export::spreadsheet;
use sha2::{Digest, Sha256};
use tokio::sync::mpsc;

use super::{ItemFilter, ReviewReader};
use crate::app::admit::reads::LongRead;
use crate::app::backups::Outgoing;
use crate::app::download::TextParts;
use crate::app::record::hex;
use crate::app::{App, Caller, Failure};
use crate::clock::{LogTime, rfc3339};
use crate::domain::access_review::{
    self, AccessReview, ItemNotes, REMOVING_PERMISSIONS, ReviewId, ReviewItem, ReviewItemId, ReviewSection,
    ReviewSettings, SubjectSet,
};
use crate::domain::audit::{Observation, Trail};
use crate::domain::authority::permission;
use crate::domain::delegation::Managed;
use crate::domain::effective::{Mfa, Source};
use crate::domain::{AccountId, Origin, Rejection, Timestamp};

/// The default gives an auditor the file whose hash is recorded.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct EvidenceOptions {
    pub filter: ItemFilter,
    /// Adds the current logins as further columns.
    pub has_logins: bool,
}

/// What a file has beside the stored items.
#[derive(Clone, Copy)]
struct Columns<'r> {
    /// Reads the logins.
    names: Option<&'r ReviewReader>,
    has_notes: bool,
    /// A mere reviewer does not learn what the holders have by other grants.
    has_access: bool,
}

const COLUMNS: [&str; 21] = [
    "review",
    "item",
    "holder",
    "status",
    "mfa",
    "last_sign_in_at",
    "last_used",
    "grant_type",
    "grant_id",
    "grant_name",
    "paths",
    "granted_by",
    "granted_via",
    "granted_at",
    "expires_at",
    "state",
    "decision",
    "decided_by",
    "decided_at",
    "removed_at",
    "comment",
];
const LOGIN_COLUMNS: [&str; 3] = ["holder_login", "granted_by_login", "decided_by_login"];
const NOTE_COLUMNS: [&str; 6] = [
    "independence",
    "added_at_close",
    "access_at_close",
    "eligible_at_close",
    "accounts_at_close",
    "access_checked_at",
];

impl App {
    /// Audits an export and starts it. Also returns the name of the file.
    pub async fn export_review(
        self: &Arc<Self>,
        reader: ReviewReader,
        (review, options): (ReviewId, EvidenceOptions),
        reading: LongRead,
        origin: Origin,
    ) -> Result<(String, Outgoing), Failure> {
        let (found, ids) = reader
            .read_in_background(move |reader, reviewer| {
                let found = reader.find_visible(reviewer, review)?;
                Ok((found, reader.list_ids(reviewer, review, options.filter, None, usize::MAX)?))
            })
            .await?;
        let part = if reader.is_auditor && options.filter == ItemFilter::default() { "" } else { "-part" };
        let logins = if options.has_logins { "-logins" } else { "" };
        let name = format!("access-review-{}{part}{logins}.csv", review.0);

        let caller = reader.caller.clone();
        let account = caller.account();
        let record = Observation {
            trail: Trail::Acts,
            by: caller.actor(),
            origin,
            action: "access-review.export".to_owned(),
            target: review.target(),
            success: true,
            detail: String::new(),
            count: 1,
            used: None,
        };
        self.observe(account, record);

        let rights = read_rights(&caller, &reader.rows)?;
        let authorize = move |app: &Self| -> Result<(), Rejection> {
            let newest = app.cluster.view();
            if caller.is_revoked(&newest, app.now(&newest)) || read_rights(&caller, &newest)? != rights {
                return Err(Rejection::Unauthenticated);
            }
            Ok(())
        };

        let has_notes = found.sha256().is_none() || access_review::has_notes(&reader.rows, account, review)?;
        let revision = reader.rows.revision();
        let write = move |to: mpsc::Sender<Bytes>| -> io::Result<()> {
            let mut file = TextParts::new(to);
            let names = options.has_logins.then_some(&reader);
            write_file(
                &reader.rows,
                account,
                &found,
                &ids,
                Columns { names, has_notes, has_access: reader.is_auditor },
                &mut |text| file.push(text),
            )?;
            file.flush()
        };
        Ok((name, Outgoing { revision, parts: self.start_download(account, reading, write, authorize) }))
    }
}

/// The SHA-256 of the file with all items.
pub(super) fn compute_digest(
    rows: &View,
    account: AccountId,
    review: &AccessReview,
) -> Result<String, Rejection> {
    let ids = access_review::list_items(rows, account, review.id, (None, None), None, usize::MAX)?;
    let has_notes = access_review::has_notes(rows, account, review.id)?;

    let mut digest = Sha256::new();
    let written = write_file(
        rows,
        account,
        review,
        &ids,
        Columns { names: None, has_notes, has_access: true },
        &mut |text| {
            digest.update(text.as_bytes());
            Ok(())
        },
    );
    written.map_err(|_| Rejection::Damaged)?;
    Ok(hex(&digest.finalize()))
}

/// By which means something was granted. Unlike effective access, it cannot look up whether a directory uses SCIM or LDAP.
pub const fn name_source(source: &Source) -> &'static str {
    match source {
        Source::Direct => "direct",
        Source::Invitation => "invitation",
        Source::Import => "import",
        Source::Directory(_) => "directory",
        Source::Provider(_) => "identity_provider",
        Source::Registration => "registration",
        Source::AccountKey => "account_key",
        Source::System => "system",
        Source::Request => "request",
    }
}

/// A download ends if these change.
fn read_rights(caller: &Caller, rows: &View) -> Result<(Vec<bool>, Managed), Rejection> {
    let permissions = REMOVING_PERMISSIONS.into_iter().chain([permission::READ_AUDIT]);
    let held = permissions.map(|one| caller.holds(rows, one)).collect::<Result<Vec<_>, _>>()?;
    Ok((held, caller.managed(rows)?))
}

fn write_file(
    rows: &View,
    account: AccountId,
    AccessReview { id: review, settings, .. }: &AccessReview,
    ids: &[ReviewItemId],
    Columns { names, has_notes, has_access }: Columns<'_>,
    write: &mut dyn FnMut(&str) -> io::Result<()>,
) -> io::Result<()> {
    let review = *review;
    write(&format_head(names.is_some(), has_notes))?;

    for run in ids.chunk_by(|one, next| one.section == next.section) {
        let Some(first) = run.first() else { continue };
        let section =
            access_review::read_section(rows, account, review, first.section).map_err(io::Error::other)?;
        for id in run {
            let found = access_review::find_item(rows, account, review, *id).map_err(io::Error::other)?;
            let item = found.ok_or(io::ErrorKind::NotFound)?;
            let logins =
                names.map(|reader| read_logins(reader, &item)).transpose().map_err(io::Error::other)?;

            let mut further = logins.unwrap_or_default();
            if has_notes {
                let notes =
                    access_review::read_notes(rows, account, review, *id).map_err(io::Error::other)?;
                further.extend(format_notes(
                    settings,
                    &ItemNotes { access: notes.access.filter(|_| has_access), ..notes },
                ));
            }
            write(&format_line(review, *id, &section, &item, &further))?;
        }
    }
    Ok(())
}

fn read_logins(reader: &ReviewReader, item: &ReviewItem) -> Result<Vec<String>, Rejection> {
    let grantor = item.granted_by.as_ref().and_then(|by| by.principal);
    let decider = item.verdict.as_ref().and_then(|verdict| verdict.by);

    let mut logins = Vec::new();
    for principal in [Some(item.holder), grantor, decider] {
        let named = principal.map(|one| reader.name_principal(one)).transpose()?;
        logins.push(named.and_then(|one| one.login).unwrap_or_default());
    }
    Ok(logins)
}

fn format_head(has_logins: bool, has_notes: bool) -> String {
    let logins = LOGIN_COLUMNS.into_iter().filter(|_| has_logins);
    let titles = COLUMNS.into_iter().chain(logins).chain(NOTE_COLUMNS.into_iter().filter(|_| has_notes));
    format!("{}{}", spreadsheet::BEGINNING, spreadsheet::line(titles))
}

fn format_line(
    review: ReviewId,
    id: ReviewItemId,
    section: &ReviewSection,
    item: &ReviewItem,
    further: &[String],
) -> String {
    let grantor = item.granted_by.as_ref();
    let verdict = item.verdict.as_ref();
    let paths: Vec<&str> = section.paths.iter().map(|path| path.text.as_str()).collect();
    let uses: Vec<String> =
        item.last_uses.iter().map(|(client, at)| format!("{client}: {:.10}", format_time(*at))).collect();

    let cells: [String; COLUMNS.len()] = [
        review.0.to_string(),
        id.to_string(),
        item.holder.to_string(),
        String::from(if item.is_active { "active" } else { "disabled" }),
        or_empty(item.mfa.map(Mfa::name)),
        or_empty(item.last_sign_in.map(format_time)),
        uses.join(" | "),
        section.reviewed.kind().to_owned(),
        section.reviewed.id(),
        section.name.clone(),
        paths.join(" | "),
        or_empty(grantor.and_then(|by| by.principal)),
        or_empty(grantor.map(|by| name_source(&by.source))),
        or_empty(item.granted_at.map(format_time)),
        or_empty(item.expires_at.map(format_time)),
        item.state.name().to_owned(),
        or_empty(verdict.map(|one| one.decision.name())),
        or_empty(verdict.map(|one| one.by.map_or_else(|| "system".to_owned(), |by| by.to_string()))),
        or_empty(verdict.map(|one| format_time(one.at))),
        or_empty(item.removed_at.map(format_time)),
        or_empty(verdict.and_then(|one| one.comment.as_deref())),
    ];
    spreadsheet::line(cells.iter().chain(further).map(String::as_str))
}

fn format_notes(settings: &ReviewSettings, notes: &ItemNotes) -> [String; NOTE_COLUMNS.len()] {
    let (checked_at, access) = notes.access.unzip();
    let access = access.unwrap_or_default();
    let list = |set: SubjectSet| {
        settings.select_subjects(set).iter().map(ToString::to_string).collect::<Vec<_>>().join(" | ")
    };

    [
        or_empty(notes.is_self_decided.then_some("self")),
        or_empty(notes.is_added_at_close.then_some("true")),
        list(access.held),
        list(access.eligible),
        list(access.accounts),
        or_empty(checked_at.map(format_time)),
    ]
}

fn format_time(at: Timestamp) -> String {
    rfc3339(LogTime(at.0))
}

fn or_empty(value: Option<impl ToString>) -> String {
    value.map_or_default(|value| value.to_string())
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;
    use crate::domain::access_review::{
        FinalAccess, ItemState, ItemVerdict, ReviewDecision, ReviewPath, Reviewed,
    };
    use crate::domain::effective::Grantor;
    use crate::domain::openid::client::ClientId;
    use crate::domain::{GroupId, Label, Principal, ServiceId, UserId};

    /// If this fails, closed reviews no longer match their hashes. Keep the old format for them.
    #[test]
    fn the_bytes_of_the_evidence_never_change() {
        let holder = Principal::User(UserId::new(Uuid::nil()));
        let robot = Some(Principal::Service(ServiceId::new(Uuid::nil())));
        let paths = ["=Ops > AWS", "=Ops"].map(|text| ReviewPath {
            text: text.to_owned(),
            application: None,
            is_eligible: false,
        });
        let reviewed = Reviewed::Group(GroupId::new(Uuid::nil()));
        let section = ReviewSection { reviewed, name: "=Ops".to_owned(), paths: paths.to_vec() };
        let comment = Some("@left \"us\";+1\n -2".to_owned());
        let item = ReviewItem {
            holder,
            is_active: true,
            mfa: Some(Mfa::On),
            last_sign_in: Some(Timestamp(1)),
            last_uses: vec![(ClientId::parse("aws").unwrap(), Timestamp(86_400_000))],
            granted_at: Some(Timestamp(2)),
            granted_by: Some(Grantor { principal: robot, source: Source::Import }),
            expires_at: None,
            state: ItemState::Removed,
            verdict: Some(ItemVerdict {
                decision: ReviewDecision::Remove,
                by: None,
                at: Timestamp(3),
                comment,
            }),
            removed_at: Some(Timestamp(4)),
        };

        let head = concat!(
            "\u{feff}",
            r#""review","item","holder","status","mfa","last_sign_in_at","last_used","grant_type","grant_id","grant_name","#,
            r#""paths","granted_by","granted_via","granted_at","expires_at","state","decision","decided_by","decided_at","#,
            "\"removed_at\",\"comment\"\r\n",
        );
        let line = concat!(
            r#""7","3-u-NIL","user/NIL","active","on","1970-01-01T00:00:00.001Z","aws: 1970-01-02","group","NIL","'=Ops","#,
            r#""'=Ops > AWS | =Ops","service-account/NIL","import","1970-01-01T00:00:00.002Z","","removed","remove","#,
            r#""system","1970-01-01T00:00:00.003Z","1970-01-01T00:00:00.004Z","#,
            "\"'@left \"\"us\"\";'+1\n '-2\"\r\n",
        );
        let written = format_line(ReviewId(7), ReviewItemId { section: 3, holder }, &section, &item, &[]);
        assert_eq!(format_head(false, false), head);
        assert_eq!(written, line.replace("NIL", &Uuid::nil().to_string()));
        assert_eq!(
            ItemState::ALL.map(ItemState::name).join(" "),
            "open kept removed removal_pending not_reviewed"
        );
        assert_eq!([Mfa::Optional, Mfa::None].map(Mfa::name), ["optional", "none"]);
    }

    /// The same for the columns that later reviews have.
    #[test]
    fn the_bytes_of_the_notes_never_change() {
        let settings = ReviewSettings {
            name: Label::parse("Q1").unwrap(),
            applications: ["wiki", "aws"].map(|id| ClientId::parse(id).unwrap()).into(),
            groups: [GroupId::new(Uuid::nil())].into(),
            administrators: true,
            due_at: Timestamp(0),
            undecided: ReviewDecision::Keep,
        };
        let access = FinalAccess {
            held: SubjectSet(0b0101),
            eligible: SubjectSet(0b1000),
            accounts: SubjectSet(0b0010),
        };
        let notes = ItemNotes {
            is_self_decided: true,
            is_added_at_close: true,
            access: Some((Timestamp(5), access)),
        };

        let held = format!("client/aws | group/{}", Uuid::nil());
        let cells = ["self", "true", &held, "administrators", "client/wiki", "1970-01-01T00:00:00.005Z"];
        assert_eq!(format_notes(&settings, &notes), cells);
        assert_eq!(format_notes(&settings, &ItemNotes::default()), [""; 6]);

        let end = concat!(
            r#""decided_by_login","independence","added_at_close","access_at_close","eligible_at_close","#,
            "\"accounts_at_close\",\"access_checked_at\"\r\n",
        );
        assert!(format_head(true, true).ends_with(end));
    }
}
