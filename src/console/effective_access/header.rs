//! The header and the tabs that groups and roles share, and their tab with all users.

use askama::Template;
use askama::filters::HtmlSafe;

use super::{MemberCounts, UserList, may_list};
use crate::access_reviews::link_to_start;
use crate::api::Answer;
use crate::domain::AccountId;
use crate::domain::authority::permission;
use crate::domain::effective::{Audience, Entitlement};
use crate::domain::group::Group;
use crate::domain::role::Role;
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::page::Page;

#[derive(Template)]
#[template(path = "members_header.html", config = "pages/askama.toml")]
pub(crate) struct MembersHeader {
    account: AccountId,
    subject: Subject,
    pub(crate) counts: MemberCounts,
    /// The URL of the tab with all users; `None` if the signed-in user may not open it.
    pub(crate) all_users: Option<String>,
    is_on_all_users: bool,
    may_write: bool,
    new_review: Option<String>,
}

impl HtmlSafe for MembersHeader {}

/// A group or a role.
struct Subject {
    entitlement: Entitlement,
    section: Section,
    /// `group` or `role`, which is also its icon.
    noun: &'static str,
    label: &'static str,
    /// What stands for it in URLs.
    id: String,
    name: String,
    description: Option<String>,
}

#[derive(Template)]
#[template(path = "all_users.html", config = "pages/askama.toml")]
struct AllUsersTab {
    frame: Frame,
    header: MembersHeader,
    users: UserList,
}

impl MembersHeader {
    pub(crate) async fn of_group(page: &Page<'_>, group: &Group) -> Result<Self, Problem> {
        let subject = Subject {
            entitlement: Entitlement::Group(group.id),
            section: Section::Groups,
            noun: "group",
            label: "Group",
            id: group.id.to_string(),
            name: group.name.to_string(),
            description: group.description.as_ref().map(ToString::to_string),
        };
        let new_review = link_to_start(page, "groups", &subject.id);
        let header = Self::new(page, subject, permission::WRITE_GROUPS).await?;
        Ok(Self { new_review, ..header })
    }

    pub(crate) async fn of_role(page: &Page<'_>, role: &Role) -> Result<Self, Problem> {
        let subject = Subject {
            entitlement: Entitlement::Role(role.name.clone()),
            section: Section::Roles,
            noun: "role",
            label: "Role",
            id: role.name.to_string(),
            name: role.name.to_string(),
            description: role.description.as_ref().map(ToString::to_string),
        };
        Self::new(page, subject, permission::WRITE_ROLES).await
    }

    async fn new(page: &Page<'_>, subject: Subject, write_permission: &str) -> Result<Self, Problem> {
        let account = page.account;
        let has_list = may_list(page, &Audience::Of(subject.entitlement.clone()))?;
        Ok(Self {
            account,
            counts: MemberCounts::of(page, subject.entitlement.clone()).await?,
            all_users: has_list.then(|| format!("/console/{account}/{}/users", subject.path())),
            is_on_all_users: false,
            may_write: page.holds(write_permission)?,
            new_review: None,
            subject,
        })
    }

    pub(crate) async fn show_all_users(self, page: &Page<'_>) -> Answer {
        let users = UserList::new(page, &Audience::Of(self.subject.entitlement.clone())).await?;
        let frame = Frame::new(page, self.subject.section, self.subject.name.clone())?;
        page.show(&AllUsersTab { frame, header: Self { is_on_all_users: true, ..self }, users })
    }
}

impl Subject {
    /// Its path below the account, in the console and in the API.
    fn path(&self) -> String {
        format!("{}s/{}", self.noun, self.id)
    }
}
