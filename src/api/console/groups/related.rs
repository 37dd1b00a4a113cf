//! What a group is connected to: the groups inside and around it, and the applications that name it.

use serde::Deserialize;

use super::{InvalidInput, existing, page_of, show_group};
use crate::api::Answer;
use crate::api::console::frame::{Section, Undo};
use crate::api::console::members::{FieldInput, quoted};
use crate::api::console::page::Page;
use crate::api::console::picker::{self, Picker, Texts, find_group};
use crate::api::console::preview::Question;
use crate::api::console::undo::Reversible;
use crate::domain::authority::permission;
use crate::domain::group::{self, GroupCommand, nested};
use crate::domain::openid::client::{self, ClientId};
use crate::domain::openid::options;
use crate::domain::{Action, GroupId, directory};
use crate::http::problem::Problem;

/// A group on the page of something else.
pub(in crate::api::console) struct GroupLink {
    pub(in crate::api::console) id: GroupId,
    /// A part of the ID if the signed-in user may not read the group.
    pub(in crate::api::console) name: String,
    pub(in crate::api::console) page: Option<String>,
}

/// The neighbors of a group, sorted by name.
pub(super) struct Nesting {
    pub(super) children: Vec<GroupLink>,
    pub(super) parents: Vec<GroupLink>,
    /// `None` if the signed-in user may not change the groups inside.
    pub(super) picker: Option<Picker>,
}

#[derive(Deserialize)]
struct OneGroup {
    #[serde(default)]
    group: String,
}

const CHILD: Texts = Texts {
    action: "Add group",
    hint: "Its members get the roles of this group, and access to its applications.",
    ..picker::GROUP
};

impl GroupLink {
    pub(in crate::api::console) fn new(page: &Page<'_>, id: GroupId) -> Result<Self, Problem> {
        let may_read = page.holds(permission::READ_GROUPS)?;
        Ok(match group::find(page.view, page.account, id)?.filter(|_| may_read) {
            Some(row) => Self { id, name: row.value.name.to_string(), page: Some(page_of(page, id)) },
            None => Self { id, name: format!("group {:.8}", id.to_string()), page: None },
        })
    }
}

pub(in crate::api::console) fn links(page: &Page<'_>, ids: Vec<GroupId>) -> Result<Vec<GroupLink>, Problem> {
    ids.into_iter().map(|id| GroupLink::new(page, id)).collect()
}

impl Nesting {
    pub(super) fn new(page: &Page<'_>, group: GroupId, input: Option<FieldInput>) -> Result<Self, Problem> {
        let (rows, account) = (page.view, page.account);
        let mut children = links(page, nested::children_of(rows, account, group)?)?;
        let mut parents = links(page, nested::parents_of(rows, account, group)?)?;
        for list in [&mut children, &mut parents] {
            list.sort_by_cached_key(|link| link.name.to_lowercase());
        }
        // Groups that were inside before a directory took this one over can still be removed.
        let is_fixed = children.is_empty() && directory::groups::manager_of(rows, account, group)?.is_some();
        if is_fixed || !page.holds(permission::WRITE_GROUPS)? || !page.holds(permission::READ_GROUPS)? {
            return Ok(Self { children, parents, picker: None });
        }
        let above = nested::above(rows, account, group)?;
        let mut picks = picker::groups(page)?;
        picks.retain(|pick| {
            pick.value
                .parse()
                .is_ok_and(|id| !above.contains(id) && !nested::is_child(rows, account, group, id))
        });
        let (to, input) = (format!("{}/add-group", page_of(page, group)), input.unwrap_or_default());
        Ok(Self { children, parents, picker: Some(Picker { to, texts: &CHILD, input, picks, search: None }) })
    }
}

/// The applications that name the group or one that contains it, sorted by name. `None` if the user may not see applications.
pub(super) fn applications(
    page: &Page<'_>,
    group: GroupId,
) -> Result<Option<Vec<(ClientId, String)>>, Problem> {
    if !page.holds(permission::READ_CLIENTS)? {
        return Ok(None);
    }
    let (rows, account) = (page.view, page.account);
    let (above, mut list) = (nested::above(rows, account, group)?, Vec::new());
    for id in options::clients_naming(rows, account, |one| above.contains(one))? {
        list.extend(client::find(rows, account, &id)?.map(|row| (id, row.value.name.to_string())));
    }
    list.sort_by_cached_key(|(_, name)| name.to_lowercase());
    Ok(Some(list))
}

pub(super) async fn change_child(page: &Page<'_>, is_added: bool) -> Answer {
    let parent = existing(&page.current_permit()?, page.call)?.value;
    let OneGroup { group: text } = page.form()?;
    let child = match find_group(page, &text)? {
        Ok(child) => child,
        Err(input) => return show_group(page, Some(InvalidInput::Group(input))).await,
    };
    let (group, member) = (parent.id, child.id);
    let (outer, inner) = (quoted(parent.name.as_str()), quoted(child.name.as_str()));
    if is_added && nested::above(page.view, page.account, group)?.contains(member) {
        let error = if group == member {
            "A group cannot contain itself.".to_owned()
        } else {
            format!("{outer} is inside {inner}, so it cannot contain that group.")
        };
        let input = FieldInput { text, error: Some(error), nearest: None };
        return show_group(page, Some(InvalidInput::Group(input))).await;
    }
    let join = Action::Group(GroupCommand::AddGroup { group, member });
    let leave = Action::Group(GroupCommand::RemoveGroup { group, member });
    let (action, opposite, message, verb) = if is_added {
        (join, leave, format!("The group {inner} was added to {outer}."), "remove-group")
    } else {
        (leave, join, format!("The group {inner} was removed from {outer}."), "add-group")
    };
    let path = page_of(page, group);
    let undo =
        Undo { action: format!("{path}/{verb}"), fields: vec![("group".to_owned(), member.to_string())] };
    let question =
        Question::about_member(Section::Groups, path, (&outer, &format!("the group {inner}")), is_added);
    Reversible { action, message, opposite, undo, resource: None }.confirm_and_execute(page, question).await
}
