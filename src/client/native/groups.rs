//! Groups: named sets of users, service accounts and other groups. Members inherit the roles that are bound to a group.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{Account, Answer, Call, Changed, Page, Pages, Principal, PrincipalView, Read, Write};
use crate::path::Target;
use crate::wire;

/// The groups of an account. Calls identify a group by its ID or name.
#[derive(Clone, Debug)]
pub struct Groups(pub(super) Account);

/// A group as the API shows it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Group {
    /// Its id.
    pub id: Uuid,
    /// Its name.
    pub name: String,
    /// The description.
    pub description: Option<String>,
    /// When it was made.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// When it was changed last.
    #[serde(deserialize_with = "wire::time")]
    pub updated_at: SystemTime,
}

/// A group to be made.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct NewGroup {
    /// The name, unique in the account independent of case.
    pub name: String,
    /// The description.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
}

impl NewGroup {
    /// A group without a description.
    pub fn named(name: impl Into<String>) -> Self {
        Self { name: name.into(), ..Self::default() }
    }
}

/// Changes to a group; an empty description removes it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct GroupChanges {
    /// The new name. The old one becomes available.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The new description.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
}

impl Groups {
    /// Makes a group.
    pub fn create(&self, new: &NewGroup) -> Call<Answer<Group>, Write> {
        self.0.write(Method::POST, self.0.below("groups")).json(new)
    }

    /// Shows a group.
    pub fn get(&self, group: impl Display) -> Call<Answer<Group>, Read> {
        self.0.get(self.one(group))
    }

    /// Finds a group by its name, independent of case: the page contains that group, or none. An empty name does not
    /// filter.
    pub fn find(&self, name: impl Display) -> Call<Answer<Page<Group>>, Read> {
        self.0.get(self.0.below("groups").query("name", Some(name)))
    }

    /// Lists the groups.
    pub fn list(&self) -> Pages<Group> {
        Pages::new(&self.0, self.0.below("groups"))
    }

    /// Changes a group.
    pub fn update(&self, group: impl Display, changes: &GroupChanges) -> Call<Answer<Group>, Write> {
        self.0.write(Method::PATCH, self.one(group)).json(changes)
    }

    /// Deletes a group. Its members stay in the account.
    pub fn delete(&self, group: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.one(group))
    }

    /// Lists the members of a group.
    pub fn members(&self, group: impl Display) -> Pages<PrincipalView> {
        Pages::new(&self.0, self.one(group).word("members"))
    }

    /// Adds a principal to a group. Changes nothing if the principal is already a member.
    pub fn add(&self, group: impl Display, member: &Principal) -> Call<Answer<Changed>, Write> {
        self.0.write(Method::PUT, self.member(group, member))
    }

    /// Removes a principal from a group.
    pub fn remove(&self, group: impl Display, member: &Principal) -> Call<Answer<Changed>, Write> {
        self.0.write(Method::DELETE, self.member(group, member))
    }

    /// Replaces all members of a group.
    pub fn set_members(&self, group: impl Display, members: &[Principal]) -> Call<Answer<Changed>, Write> {
        let body = serde_json::json!({"members": members});
        self.0.write(Method::PUT, self.one(group).word("members")).json(&body)
    }

    /// Lists the members of a group and of all groups inside it.
    pub fn transitive_members(&self, group: impl Display) -> Pages<PrincipalView> {
        Pages::new(&self.0, self.one(group).word("members").query("transitive", Some(true)))
    }

    /// Lists the groups that are direct members of a group.
    pub fn nested(&self, group: impl Display) -> Pages<Group> {
        Pages::new(&self.0, self.inside(group))
    }

    /// Adds the group `member` to a group. Fails with `group_cycle` if it contains that group.
    pub fn add_group(&self, group: impl Display, member: impl Display) -> Call<Answer<Changed>, Write> {
        self.0.write(Method::PUT, self.inside(group).name(member))
    }

    /// Removes the group `member` from a group.
    pub fn remove_group(&self, group: impl Display, member: impl Display) -> Call<Answer<Changed>, Write> {
        self.0.write(Method::DELETE, self.inside(group).name(member))
    }

    /// Lists the groups of a principal, and all groups that contain them.
    pub fn transitive_of(&self, principal: &Principal) -> Call<Answer<Page<Group>>, Read> {
        self.0.get(principal.below(&self.0).word("groups").query("transitive", Some(true)))
    }

    /// Lists the groups of which a principal is a direct member.
    pub fn of(&self, principal: &Principal) -> Call<Answer<Page<Group>>, Read> {
        self.0.get(principal.below(&self.0).word("groups"))
    }

    pub(super) fn one(&self, group: impl Display) -> Target {
        self.0.below("groups").name(group)
    }

    fn inside(&self, group: impl Display) -> Target {
        self.one(group).word("members").word("groups")
    }

    fn member(&self, group: impl Display, member: &Principal) -> Target {
        let (collection, name) = member.parts();
        self.one(group).word("members").word(collection).name(name)
    }
}
