//! Merges service accounts and SCIM clients into the pages of administrators. All are ordered by ID, so they share one cursor.

use uuid::Uuid;

use super::views::ListedUserView;
use crate::app::effective_access::AccessReader;
use crate::app::user_list::Wanted;
use crate::domain::UserId;
use crate::domain::effective::Audience;
use crate::http::problem::Problem;
use crate::reply::{self, Page};

pub(super) async fn read_page(
    reader: &AccessReader,
    after: Option<Uuid>,
    limit: usize,
) -> Result<Page<ListedUserView>, Problem> {
    let machines = reader.list_machines(after, limit + 1).await?;
    let users = reader
        .list_users(&Audience::Administrators, &Wanted::default(), after.map(UserId::new), limit)
        .await?;
    let mut next = users.next.map(|id| *id.uuid());

    let mut entries: Vec<(Uuid, ListedUserView)> = Vec::new();
    entries.extend(users.users.into_iter().map(|one| (*one.profile.user.id.uuid(), one.into())));
    entries.extend(machines.into_iter().map(|one| (*one.id.uuid(), one.into())));
    entries.retain(|(id, _)| next.is_none_or(|last| *id <= last));
    entries.sort_by_key(|(id, _)| *id);

    if entries.len() > limit {
        entries.truncate(limit);
        next = entries.last().map(|(id, _)| *id);
    }
    Ok(Page { items: entries.into_iter().map(|(_, view)| view).collect(), next: next.map(reply::cursor) })
}
