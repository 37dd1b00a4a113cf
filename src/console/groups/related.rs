//! What a group is connected to: the groups inside and around it.

use serde::Deserialize;

use super::{InvalidInput, existing, page_of, show_group};
use crate::api::Answer;
use crate::domain::authority::permission;
use crate::domain::group::{self, Group, GroupCommand, nested};
use crate::domain::{Action, GroupId, directory};
use crate::frame::{Section, Undo};
use crate::http::problem::Problem;
use crate::members::{FieldInput, quoted};
use crate::organizations::find_page_of_group;
use crate::page::Page;
use crate::picker::{self, DialogTexts, PickerDialog, PickerField, Source, find_group};
use crate::preview::Question;
use crate::undo::Reversible;

/// A group on the page of something else.
pub(crate) struct GroupLink {
    pub(crate) id: GroupId,
    /// A part of the ID if the signed-in user may not read the group.
    pub(crate) name: String,
    pub(crate) page: Option<String>,
}

/// The neighbors of a group, sorted by name.
pub(super) struct Nesting {
    pub(super) children: Vec<GroupLink>,
    pub(super) parents: Vec<GroupLink>,
    /// `None` if the signed-in user may not change the groups inside.
    pub(super) picker: Option<PickerDialog>,
}

#[derive(Deserialize)]
struct OneGroup {
    #[serde(default)]
    group: String,
}

const CHILD: DialogTexts = DialogTexts {
    field: PickerField::new("group", "Group", Source::Groups, ""),
    action: "Add group",
    hint: "Its members get the roles of this group, and access to its applications.",
};

impl GroupLink {
    pub(crate) fn new(page: &Page<'_>, id: GroupId) -> Result<Self, Problem> {
        if let Some(url) = find_page_of_group(page, id)?
            && let Some(row) = group::find_any(page.view, page.account, id)?
        {
            return Ok(Self { id, name: row.value.name.to_string(), page: Some(url) });
        }

        let may_read =
            page.holds(permission::READ_GROUPS)? || page.caller.managed(page.view)?.groups.contains(&id);
        Ok(match group::find(page.view, page.account, id)?.filter(|_| may_read) {
            Some(row) => Self { id, name: row.value.name.to_string(), page: Some(page_of(page, id)) },
            None => Self { id, name: format!("group {:.8}", id.to_string()), page: None },
        })
    }
}

pub(crate) fn links(page: &Page<'_>, ids: Vec<GroupId>) -> Result<Vec<GroupLink>, Problem> {
    ids.into_iter().map(|id| GroupLink::new(page, id)).collect()
}

impl Nesting {
    pub(super) fn new(page: &Page<'_>, group: GroupId, input: Option<FieldInput>) -> Result<Self, Problem> {
        let (rows, account) = (page.view, page.account);
        let mut children = links(page, nested::children_of(rows, account, group)?)?;
        // Whoever may read a group may read the names of its members, as in the API.
        for child in children.iter_mut().filter(|child| child.page.is_none()) {
            if let Some(row) = group::find(rows, account, child.id)? {
                child.name = row.value.name.to_string();
            }
        }
        let mut parents = links(page, nested::parents_of(rows, account, group)?)?;
        for list in [&mut children, &mut parents] {
            list.sort_by_cached_key(|link| link.name.to_lowercase());
        }
        // Groups that were inside before a directory took this one over can still be removed.
        let is_fixed = children.is_empty() && directory::groups::manager_of(rows, account, group)?.is_some();
        if is_fixed || !page.holds_or_manages(permission::WRITE_GROUPS)? {
            return Ok(Self { children, parents, picker: None });
        }
        let above = nested::above(rows, account, group)?;
        let taken: Vec<String> =
            above.ids().chain(children.iter().map(|child| child.id)).map(|id| id.to_string()).collect();

        let here = page_of(page, group);
        let urls = (here.as_str(), format!("{here}/add-group"));
        let picker = PickerDialog::new(page, &CHILD, urls, input.unwrap_or_default(), &taken)?;
        Ok(Self { children, parents, picker: Some(picker) })
    }
}

/// The group that a form names. A manager, who may not read all groups, names one of their own or one that is inside already.
fn find_child(page: &Page<'_>, parent: GroupId, text: &str) -> Result<Result<Group, FieldInput>, Problem> {
    if page.holds(permission::READ_GROUPS)? {
        return find_group(page, text);
    }

    let (rows, account) = (page.view, page.account);
    let mut known = page.caller.managed(rows)?.groups;
    known.extend(nested::children_of(rows, account, parent)?);

    let named = group::find_named(rows, account, text.trim())?.map(|row| row.value.id);
    let id = text.trim().parse().ok().into_iter().chain(named).find(|id| known.contains(id));
    let found = id.map(|id| group::find(rows, account, id)).transpose()?.flatten();
    Ok(found.map(|row| row.value).ok_or_else(|| FieldInput {
        text: text.to_owned(),
        error: Some(format!("You manage no group {}.", quoted(text))),
        nearest: None,
    }))
}

pub(super) async fn change_child(page: &Page<'_>, is_added: bool) -> Answer {
    let parent = existing(&page.current_permit()?, page.call)?.value;
    let OneGroup { group: text } = picker::read_form(page)?;
    let child = match find_child(page, parent.id, &text)? {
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
