//! Lists, adds and removes the members of a group. The application's own members stay.
//!
//! # Why a removal has two forms
//! The standard form is the path `members[value eq "ID"]`. AWS and django-scim2 require the path `members` with a list in
//! `value`. By the standard alone, that removes all members. So the list is the last resort: it is not sent if the
//! application may only have complained that somebody is no member.

use serde_json::{Value, json};

use super::exchange::{Boxed, Rejection, Written, encode, read_id};
use super::field::to_text;
use super::groups::GROUPS;
use super::replacement::out_of_reach;
use super::search::filter_query;
use super::{Client, Dialect, Error, MemberSet, Transport};
use crate::{Object, ResourceType, value};

/// The most members that one request adds or removes. Longer lists are split.
pub const MAX_MEMBER_CHANGES: usize = 100;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Removal {
    ByFilter,
    ByList,
}

/// The effect of one request to remove members.
enum Effect {
    Removed,
    Ignored,
    Rejected(Rejection),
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
        if !rejection.is_about_form() && rejection.status != 409 {
            return Err(rejection.into_error());
        }

        // Some applications reject a user who is a member already.
        let members = match self.list_members(group).await {
            Ok(members) => members,
            Err(error) => return Err(error.after(Some(rejection.into_error()))),
        };
        let missing: Vec<String> = users.iter().filter(|user| !members.contains(user)).cloned().collect();
        drop(members);
        if missing.is_empty() {
            return Ok(());
        }

        let written = if missing.len() < users.len() {
            self.patch(GROUPS, group, vec![listing("add", &missing)]).await?
        } else {
            Written::Rejected(rejection)
        };
        let Written::Rejected(rejection) = written else { return Ok(()) };
        match self.replace_members(group, &missing, &[], rejection).await? {
            Written::Shown(_) | Written::NotShown => Ok(()),
            Written::Rejected(rejection) => Err(rejection.into_error()),
        }
    }

    async fn remove_batch(&mut self, group: &str, users: &[String]) -> Result<(), Error> {
        let form = if self.dialect == Dialect::Aws { Removal::ByList } else { Removal::ByFilter };
        let effect = self.send_removal(group, users, form).await?;
        if effect.is_final() {
            return effect.into_result();
        }

        let members = match self.list_members(group).await {
            Ok(members) => members,
            Err(error) => return Err(error.after(effect.into_result().err())),
        };
        if members.is_empty() {
            return self.remove_hidden(group, users, form, &effect).await;
        }
        let remaining: Vec<String> = users.iter().filter(|user| members.contains(user)).cloned().collect();
        drop(members);
        if remaining.is_empty() {
            return Ok(());
        }

        if form == Removal::ByFilter && remaining.len() < users.len() {
            let effect = self.send_removal(group, &remaining, form).await?;
            if effect.is_final() {
                return effect.into_result();
            }
        }
        self.remove_by_list_or_put(group, &remaining).await?.into_result()
    }

    /// After a `first` attempt has failed: either there is nobody to remove, or the application shows no members.
    async fn remove_hidden(
        &mut self,
        group: &str,
        users: &[String],
        form: Removal,
        first: &Effect,
    ) -> Result<(), Error> {
        if !matches!(first, Effect::Rejected(rejection) if is_about_absence(rejection)) {
            let effect = self.remove_by_list_or_put(group, users).await?;
            let is_no_member = matches!(&effect, Effect::Rejected(rejection) if rejection.status == 400)
                && self.is_shown_without(group, users).await?;
            return if is_no_member { Ok(()) } else { effect.into_result() };
        }

        if matches!(first, Effect::Rejected(rejection) if rejection.status == 404)
            && self.is_out_of_reach(group).await?
        {
            return Err(out_of_reach());
        }

        // A PATCH is atomic, so one user who is no member has failed the others.
        for user in users.chunks(1) {
            if let Written::Rejected(rejection) = self.patch(GROUPS, group, form.operations(user)).await?
                && !is_about_absence(&rejection)
            {
                return Err(rejection.into_error());
            }
        }
        Ok(())
    }

    async fn remove_by_list_or_put(&mut self, group: &str, users: &[String]) -> Result<Effect, Error> {
        let effect = self.send_removal(group, users, Removal::ByList).await?;
        let Effect::Rejected(rejection) = effect else { return Ok(effect) };

        let written = self.replace_members(group, &[], users, rejection).await?;
        self.verify_removal(group, users, written).await
    }

    async fn send_removal(&mut self, group: &str, users: &[String], form: Removal) -> Result<Effect, Error> {
        let written = self.patch(GROUPS, group, form.operations(users)).await?;
        self.verify_removal(group, users, written).await
    }

    /// Applications accept forms that they ignore, so the members are read unless the response has them.
    async fn verify_removal(
        &mut self,
        group: &str,
        users: &[String],
        written: Written,
    ) -> Result<Effect, Error> {
        let members = match written {
            Written::Rejected(rejection) => return Ok(Effect::Rejected(rejection)),
            Written::Shown(shown) if !shown.members.is_empty() => shown.members,
            Written::Shown(_) | Written::NotShown => match self.list_members(group).await {
                // A sync reports a group that cannot be read.
                Err(Error::Rejected { .. }) => return Ok(Effect::Removed),
                other => other?,
            },
        };
        let is_ignored = users.iter().any(|user| members.contains(user))
            || (members.is_empty() && self.has_hidden_member(group, users).await?);
        Ok(if is_ignored { Effect::Ignored } else { Effect::Removed })
    }

    /// Whether a group that lists nobody really lacks these users.
    fn is_shown_without<'c>(&'c mut self, group: &'c str, users: &'c [String]) -> Boxed<'c, bool> {
        Box::pin(async move {
            let shown = self.read(GROUPS, group).await?;
            Ok(self.shows_members(group, &shown).await? && !self.has_hidden_member(group, users).await?)
        })
    }

    /// An application that hides members may still show the `groups` of a user (RFC 7643, section 4.1.2).
    fn has_hidden_member<'c>(&'c mut self, group: &'c str, users: &'c [String]) -> Boxed<'c, bool> {
        Box::pin(async move {
            if self.dialect == Dialect::Aws {
                return Ok(false);
            }

            for user in users.iter().take(MAX_SAMPLED_USERS) {
                match self.read(ResourceType::User, user).await {
                    Ok(shown) if lists_group(&shown.object, group) => return Ok(true),
                    Ok(_) | Err(Error::NotFound | Error::Rejected { .. }) => {}
                    Err(error) => return Err(error),
                }
            }
            Ok(false)
        })
    }
}

impl Effect {
    /// Whether another form would change nothing.
    fn is_final(&self) -> bool {
        match self {
            Self::Removed => true,
            Self::Ignored => false,
            Self::Rejected(rejection) => !rejection.is_about_form() && !is_about_absence(rejection),
        }
    }

    fn into_result(self) -> Result<(), Error> {
        match self {
            Self::Removed => Ok(()),
            Self::Ignored => {
                Err(Error::rejected("The application has accepted the removal, but still lists the member."))
            }
            Self::Rejected(rejection) => Err(rejection.into_error()),
        }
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

fn lists_group(user: &Object, group: &str) -> bool {
    let groups = value::member(user, "groups").map_or_default(value::items);
    let mut direct = groups.iter().filter(|item| item.get("type").is_none_or(|kind| kind != "indirect"));
    direct.any(|item| item.get("value").and_then(to_text).as_deref() == Some(group))
}

fn is_about_absence(rejection: &Rejection) -> bool {
    rejection.status == 404 || rejection.scim_type.as_deref() == Some("noTarget")
}

/// A page of AWS has up to 100 users.
const MAX_MEMBER_PAGES: usize = 5_000;
/// A form that is ignored is ignored for all users of a request.
const MAX_SAMPLED_USERS: usize = 3;
