//! The email of an [organization's invitation](crate::organization::invitations), and the user whom its link creates.

use super::super::outbox::Content;
use super::super::queue::{self, Recipient};
use super::super::{ItemId, address, must_be_configured, sent};
use super::Invitation;
use super::profile::Profile;
use crate::organization::invitations::{self, OrganizationInvitation};
use crate::user::PasswordlessUser;
use crate::{Context, Email, GroupId, Label, PasswordHash, Rejection, Reply};

impl From<OrganizationInvitation> for Invitation {
    /// Without roles, because it gives none in the account.
    fn from(invitation: OrganizationInvitation) -> Self {
        let OrganizationInvitation { id, email, by, language, created_at, expires_at, .. } = invitation;
        Self { id, email, roles: Vec::new(), by: Some(by), language, created_at, expires_at }
    }
}

/// The link is never shown to the inviter, who could otherwise become the owner of any address.
pub(crate) fn send(
    context: &mut Context<'_>,
    organization: GroupId,
    email: &Email,
    language: Option<&Label>,
) -> Result<ItemId, Rejection> {
    must_be_configured(context.rows)?;

    let to = Recipient { user: None, email, language };
    queue::write(context, &to, Content::OrganizationInvitation(organization))?.ok_or_else(sent::too_much)
}

/// Creates the user, and makes her a member. If a user has the address, this is rejected, so the link sets no credential of hers.
pub(super) fn accept(
    context: &mut Context<'_>,
    invitation: &OrganizationInvitation,
    new: PasswordlessUser,
    password: Option<PasswordHash>,
) -> Result<Reply, Rejection> {
    let user = new.id;
    let new = PasswordlessUser { email: Some(invitation.email.clone()), roles: Vec::new(), ..new };

    crate::language::adopt(context, user, invitation.language.as_ref())?;
    Profile::default().create_user(context, new, password)?;
    address::confirmed(context, user, &invitation.email)?;

    invitations::accept(context, invitation, user)?;
    Ok(Reply::Done)
}
