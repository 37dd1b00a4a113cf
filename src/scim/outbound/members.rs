//! Lists, adds and removes the members of a group. They are never replaced, because the application has members of its own.
//!
//! # Why a removal has two forms
//! The standard form is the path `members[value eq "ID"]`. AWS and django-scim2 require the path `members` with a list in
//! `value`. By the standard alone, that removes all members. So the list is the last resort: it is not sent if the
//! application may only have complained that somebody is no member.

use serde_json::{Value, json};

use super::exchange::{Rejection, Written, encode, read_id};
use super::groups::GROUPS;
use super::search::filter_query;
use super::{Client, Dialect, Document, Error, MemberSet, Transport};
use crate::ResourceType;

/// The most members that one request adds or removes. Longer lists are split.
pub const MAX_MEMBER_CHANGES: usize = 100;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Removal {
    ByFilter,
    ByList,
}

impl<T: Transport> Client<T> {
    /// The IDs of all members, also of those whom the application has added.
    pub async fn list_members(&mut self, group: &str) -> Result<MemberSet, Error> {
        let mut members = self.read(GROUPS, group).await?.into_members()?;
        if self.dialect == Dialect::Aws {
            members.clear();
            self.list_users_in(group, &mut members).await?;
        }
        Ok(members)
    }

    /// Adds users, who may be members already. One user whom the application no longer has may fail the whole request.
    pub async fn add_members(&mut self, group: &str, users: &[String]) -> Result<(), Error> {
        for batch in users.chunks(MAX_MEMBER_CHANGES) {
            self.add_batch(group, batch).await?;
        }
        Ok(())
    }

    /// Removes users, who need not be members.
    pub async fn remove_members(&mut self, group: &str, users: &[String]) -> Result<(), Error> {
        for batch in users.chunks(MAX_MEMBER_CHANGES) {
            self.remove_batch(group, batch).await?;
        }
        Ok(())
    }

    async fn list_users_in(&mut self, group: &str, members: &mut MemberSet) -> Result<(), Error> {
        let filter = filter_query("groups.value", group);
        let mut cursor = String::new();
        for _ in 0..MAX_MEMBER_PAGES {
            let page = self.list(ResourceType::User, &format!("{filter}&cursor={}", encode(&cursor))).await?;
            for user in &page.resources {
                members.insert(&read_id(user)?);
            }
            members.reserve_with(0)?;

            match page.next_cursor {
                None if page.total.is_none_or(|total| total <= members.len()) => return Ok(()),
                Some(next) if next != cursor => cursor = next,
                None | Some(_) => break,
            }
        }
        Err(Error::rejected("The application does not list all members of the group."))
    }

    async fn add_batch(&mut self, group: &str, users: &[String]) -> Result<(), Error> {
        let Written::Rejected(rejection) = self.patch(GROUPS, group, vec![listing("add", users)]).await?
        else {
            return Ok(());
        };
        if !matches!(rejection.status, 400 | 404 | 409) {
            return Err(rejection.into_error());
        }

        // Some applications reject a user who is a member already.
        let members = self.list_members(group).await?;
        let missing: Vec<String> = users.iter().filter(|user| !members.contains(user)).cloned().collect();
        if missing.is_empty() {
            return Ok(());
        }
        if missing.len() == users.len() {
            return Err(rejection.into_error());
        }

        match self.patch(GROUPS, group, vec![listing("add", &missing)]).await? {
            Written::Shown(_) | Written::NotShown => Ok(()),
            Written::Rejected(rejection) => Err(rejection.into_error()),
        }
    }

    async fn remove_batch(&mut self, group: &str, users: &[String]) -> Result<(), Error> {
        let form = if self.dialect == Dialect::Aws { Removal::ByList } else { Removal::ByFilter };
        match self.patch(GROUPS, group, form.operations(users)).await? {
            Written::Rejected(rejection) if is_about_absence(&rejection) => {
                self.remove_each(group, users, form).await
            }
            Written::Rejected(rejection) if rejection.is_about_form() => {
                self.remove_remaining(group, users, form).await
            }
            Written::Shown(resource) if has_any(&resource, users) => {
                self.remove_remaining(group, users, form).await
            }
            written @ (Written::Shown(_) | Written::NotShown | Written::Rejected(_)) => {
                check_removal(written, users)
            }
        }
    }

    /// A PATCH is atomic, so one user who is no member has failed the others.
    async fn remove_each(&mut self, group: &str, users: &[String], form: Removal) -> Result<(), Error> {
        self.read(GROUPS, group).await?;
        for user in users.chunks(1) {
            let written = self.patch(GROUPS, group, form.operations(user)).await?;
            if !matches!(&written, Written::Rejected(rejection) if is_about_absence(rejection)) {
                check_removal(written, user)?;
            }
        }
        Ok(())
    }

    /// Removes those who are still members, after the application has rejected or ignored a request in `form`.
    async fn remove_remaining(&mut self, group: &str, users: &[String], form: Removal) -> Result<(), Error> {
        let members = self.list_members(group).await?;
        if members.is_empty() {
            // Either there is nobody to remove, or the application shows no members.
            return match self.patch(GROUPS, group, Removal::ByList.operations(users)).await? {
                Written::Rejected(rejection) if rejection.status == 400 => Ok(()),
                written @ (Written::Shown(_) | Written::NotShown | Written::Rejected(_)) => {
                    check_removal(written, users)
                }
            };
        }

        let remaining: Vec<String> = users.iter().filter(|user| members.contains(user)).cloned().collect();
        if remaining.is_empty() {
            return Ok(());
        }
        if form == Removal::ByFilter && remaining.len() < users.len() {
            let written = self.patch(GROUPS, group, form.operations(&remaining)).await?;
            if !matches!(&written, Written::Rejected(rejection) if rejection.is_about_form()) {
                return check_removal(written, &remaining);
            }
        }

        let written = self.patch(GROUPS, group, Removal::ByList.operations(&remaining)).await?;
        check_removal(written, &remaining)
    }
}

impl Removal {
    fn operations(self, users: &[String]) -> Vec<Value> {
        let by_filter = |user: &String| {
            let path = format!("members[value eq {}]", Value::from(user.as_str()));
            json!({"op": "remove", "path": path})
        };
        match self {
            Self::ByFilter => users.iter().map(by_filter).collect(),
            Self::ByList => vec![listing("remove", users)],
        }
    }
}

fn listing(op: &str, users: &[String]) -> Value {
    let members: Vec<Value> = users.iter().map(|user| json!({"value": user})).collect();
    json!({"op": op, "path": "members", "value": members})
}

fn is_about_absence(rejection: &Rejection) -> bool {
    rejection.status == 404 || rejection.scim_type.as_deref() == Some("noTarget")
}

fn check_removal(written: Written, users: &[String]) -> Result<(), Error> {
    match written {
        Written::Shown(group) if has_any(&group, users) => {
            Err(Error::rejected("The application has accepted the removal, but still lists the member."))
        }
        Written::Shown(_) | Written::NotShown => Ok(()),
        Written::Rejected(rejection) => Err(rejection.into_error()),
    }
}

fn has_any(group: &Document, users: &[String]) -> bool {
    users.iter().any(|user| group.members.contains(user))
}

/// A page of AWS has up to 100 users.
const MAX_MEMBER_PAGES: usize = 5_000;
