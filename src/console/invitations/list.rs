//! The rows of the list of invitations.

use conclave_cluster::state::View;

use crate::domain::authority::permission;
use crate::domain::mail::ItemId;
use crate::domain::mail::invitation::{self, Invitation, profile};
use crate::domain::{GroupId, RoleName, UserName, group, user};
use crate::end_field;
use crate::http::problem::Problem;
use crate::members::Names;
use crate::page::Page;
use crate::time::Moment;

pub(super) struct Invited {
    pub(super) id: ItemId,
    pub(super) email: String,
    /// The username that the invitation gives.
    pub(super) name: Option<UserName>,
    pub(super) is_name_taken: bool,
    pub(super) roles: Vec<RoleName>,
    /// Each group, with its name if the signed-in user may read that.
    pub(super) groups: Vec<(GroupId, Option<String>)>,
    pub(super) by: String,
    pub(super) ends: Moment,
    /// That of the new user.
    pub(super) end_date: Option<Moment>,
    /// Why the link does not work, if so.
    pub(super) fault: Option<&'static str>,
}

impl Invited {
    pub(super) fn list(page: &Page<'_>, rows: &View, found: &[Invitation]) -> Result<Vec<Self>, Problem> {
        let names = Names::new(page)?;
        let may_read_groups = page.holds(permission::READ_GROUPS)?;
        let managed = page.caller.managed(page.view)?.groups;

        let mut list = Vec::new();
        for invitation in found {
            let mut groups = Vec::new();
            for id in invitation::groups_of(rows, page.account, invitation.id)? {
                let is_known = may_read_groups || managed.contains(&id);
                let stored = group::find(rows, page.account, id)?.filter(|_| is_known);
                groups.push((id, stored.map(|row| row.value.name.to_string())));
            }

            let profile = profile::of(rows, page.account, invitation.id)?;
            list.push(Self {
                id: invitation.id,
                email: invitation.email.to_string(),
                is_name_taken: profile.name.is_some() && profile.free_name(rows, page.account)?.is_none(),
                name: profile.name,
                roles: invitation.roles.clone(),
                groups,
                by: match &invitation.by {
                    Some(by) if *by == page.caller.principal() && !page.holds(permission::READ_USERS)? => {
                        "Invited by you".to_owned()
                    }
                    Some(by) => format!("Invited by {}", names.of(by)?.name),
                    None => "Self-registration".to_owned(),
                },
                ends: Moment::new(
                    invitation::cap_expiry(rows, page.account, invitation.id, invitation.expires_at)?,
                    page.now(),
                ),
                end_date: invitation::end_date_of(rows, page.account, invitation.id)?
                    .map(|date| end_field::show(page, date)),
                fault: find_fault(page, rows, invitation)?,
            });
        }
        Ok(list)
    }
}

fn find_fault(
    page: &Page<'_>,
    rows: &View,
    invitation: &Invitation,
) -> Result<Option<&'static str>, Problem> {
    let end_date = invitation::end_date_of(rows, page.account, invitation.id)?;
    Ok(if end_date.is_some_and(|date| date <= page.now()) {
        Some("End date passed")
    } else if invitation.expires_at <= page.now() {
        Some("Expired")
    } else if invitation::find(rows, page.account, invitation.id, page.now())?.is_none() {
        Some("Inviter lost access")
    } else {
        user::find_by_login(rows, page.account, invitation.email.as_str())?.map(|_| "Already a user")
    })
}
