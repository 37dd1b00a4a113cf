//! Invitations to an organization.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::Deserialize;
use serde_json::json;

use super::{OrganizationGrant, Organizations, UserOrganization};
use crate::native::{Answer, Call, Page, Pages, Write};
use crate::secret::Secret;
use crate::wire;

/// A pending invitation to an organization.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct OrganizationInvitation {
    /// Its ID.
    pub id: String,
    /// The invited email address.
    pub email: String,
    /// The roles that the new member gets.
    pub roles: Vec<String>,
    /// Whether the new member administers the organization.
    pub administrator: bool,
    /// When it was created.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// When its link expires.
    #[serde(deserialize_with = "wire::time")]
    pub expires_at: SystemTime,
}

impl Organizations {
    /// Invites people by email, whether they are users or not.
    pub fn invite(
        &self,
        organization: impl Display,
        emails: &[&str],
        grant: &OrganizationGrant,
    ) -> Call<Answer<Page<OrganizationInvitation>>, Write> {
        let body = json!({"emails": emails, "roles": grant.roles, "administrator": grant.administrator});
        self.0.write(Method::POST, self.one(organization).word("invitations")).json(&body)
    }

    /// Lists the pending invitations.
    pub fn invitations(&self, organization: impl Display) -> Pages<OrganizationInvitation> {
        Pages::new(&self.0, self.one(organization).word("invitations"))
    }

    /// Revokes an invitation.
    pub fn revoke_invitation(
        &self,
        organization: impl Display,
        invitation: impl Display,
    ) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.one(organization).word("invitations").name(invitation))
    }

    /// Accepts an invitation as the signed-in user. `token` is the parameter `t` of the link in the email.
    pub fn accept_invitation(
        &self,
        token: impl Into<Secret<String>>,
    ) -> Call<Answer<UserOrganization>, Write> {
        let target = self.0.below("invitations").word("join");
        self.0.write(Method::POST, target).json(&json!({"token": token.into().expose()}))
    }
}
