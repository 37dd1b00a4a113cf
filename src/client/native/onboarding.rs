//! Users without a password, initial groups, attributes, and the search for users.

use std::fmt::Display;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::{
    Answer, Call, Invitation, InvitationReport, Invitations, NewInvitations, NewUser, Pages, Read, User,
    Users, Write,
};

/// The attributes of a user: a JSON object of at most 8 KiB.
pub type Attributes = Map<String, Value>;

/// A new user without a password. It has a name, an email address or both.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct PasswordlessUser {
    /// The name to sign in with.
    pub name: Option<String>,
    /// The email address to sign in with.
    pub email: Option<String>,
    /// The first name, for display only.
    pub first_name: Option<String>,
    /// The last name, for display only.
    pub last_name: Option<String>,
    /// The names of its roles.
    pub roles: Vec<String>,
    /// Whether the user gets an email with a link to choose a password.
    pub invite: bool,
}

/// What a new user gets besides names and roles.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct UserExtras {
    /// The language of its emails and hosted pages, such as `de`.
    pub language: Option<String>,
    /// The IDs or names of its groups.
    pub groups: Vec<String>,
    /// Its attributes.
    pub attributes: Attributes,
}

/// What invited people get besides roles.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct InvitationExtras {
    /// Their groups. A request takes IDs or names, a response has IDs.
    pub groups: Vec<String>,
    /// The username, for a single address. If it is taken by the time the invitation is accepted, the user is created without it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// Their attributes.
    #[serde(skip_serializing_if = "Attributes::is_empty")]
    pub attributes: Attributes,
    /// Their end date. A request takes RFC 3339 or a day such as `2036-03-31`, a response has RFC 3339.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub user_expires_at: Option<String>,
}

/// An invitation with everything that it gives.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct InvitationDetails {
    /// The address, the roles and the times.
    #[serde(flatten)]
    pub invitation: Invitation,
    /// The groups, the username and the attributes.
    #[serde(flatten)]
    pub extras: InvitationExtras,
}

/// The filters of [`Users::search`]. A user must match all of them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct UserFilter {
    /// Parts of the username, the email address, or the first and last name.
    pub search: Option<String>,
    /// The name of a role that is assigned to the user.
    pub role: Option<String>,
    /// The ID or name of a group that the user is a direct member of.
    pub group: Option<String>,
    /// Whether `role` and `group` also match users who have them through a group.
    pub effective: bool,
}

#[derive(Serialize)]
pub(super) struct UserBody<'b, U> {
    #[serde(flatten)]
    pub(super) user: &'b U,
    #[serde(flatten)]
    pub(super) extras: &'b UserExtras,
    pub(super) passwordless: bool,
}

#[derive(Serialize)]
struct InvitationBody<'b> {
    #[serde(flatten)]
    new: &'b NewInvitations,
    #[serde(flatten)]
    extras: &'b InvitationExtras,
}

impl Users {
    /// Creates a user with a password, and with a language, groups or attributes.
    pub fn create_with(&self, user: &NewUser, extras: &UserExtras) -> Call<Answer<User>, Write> {
        self.0.write(Method::POST, self.0.below("users")).json(&UserBody {
            user,
            extras,
            passwordless: false,
        })
    }

    /// Creates a user without a password.
    pub fn create_passwordless(
        &self,
        user: &PasswordlessUser,
        extras: &UserExtras,
    ) -> Call<Answer<User>, Write> {
        self.0.write(Method::POST, self.0.below("users")).json(&UserBody { user, extras, passwordless: true })
    }

    /// Lists the users that match. Pages before the last one can be incomplete or empty.
    pub fn search(&self, filter: &UserFilter) -> Pages<User> {
        let UserFilter { search, role, group, effective } = filter;
        let target = self.0.below("users").query("search", search.as_ref()).query("role", role.as_ref());
        Pages::new(
            &self.0,
            target.query("group", group.as_ref()).query("effective", effective.then_some(true)),
        )
    }

    /// Shows the attributes of a user.
    pub fn attributes(&self, user: impl Display) -> Call<Answer<Attributes>, Read> {
        self.0.get(self.0.below("users").name(user).word("attributes"))
    }

    /// Replaces all attributes of a user.
    pub fn set_attributes(
        &self,
        user: impl Display,
        attributes: &Attributes,
    ) -> Call<Answer<Attributes>, Write> {
        self.0.write(Method::PUT, self.0.below("users").name(user).word("attributes")).json(attributes)
    }
}

impl Invitations {
    /// Invites people who also join these groups, named by ID or name.
    pub fn send_to_groups(
        &self,
        new: &NewInvitations,
        groups: &[&str],
    ) -> Call<Answer<InvitationReport>, Write> {
        let groups = groups.iter().map(|group| (*group).to_owned()).collect();
        self.send_with(new, &InvitationExtras { groups, ..InvitationExtras::default() })
    }

    /// Invites people who also get groups, a username or attributes.
    pub fn send_with(
        &self,
        new: &NewInvitations,
        extras: &InvitationExtras,
    ) -> Call<Answer<InvitationReport>, Write> {
        self.0.write(Method::POST, self.0.below("invitations")).json(&InvitationBody { new, extras })
    }

    /// Like [`Invitations::list`], with the groups, the username and the attributes of each invitation.
    pub fn list_details(&self) -> Pages<InvitationDetails> {
        Pages::new(&self.0, self.0.below("invitations"))
    }
}
