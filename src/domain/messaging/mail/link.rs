//! Links in mails: their purposes, and which links are still valid.

use serde::{Deserialize, Serialize};

use super::invitation::by_manager;
use super::invitation::profile::Profile;
use super::outbox::Content;
use super::sent::{self, DAY, Kind};
use super::{ItemId, address, author, invitation, password, sign_in, support};
use crate::authority::{Me, permission};
use crate::factor::FirstPasskey;
use crate::lockout::beginning_of_hash;
use crate::rows::tables;
use crate::rule::{Audited, Callers, Effect, Rule, Spec};
use crate::user::{NewUser, PasswordlessUser};
use crate::{
    AccountId, Context, Email, GroupId, Label, Lifetime, PasswordHash, Principal, Read, Rejection, Reply,
    RoleName, Timestamp, UserId, account, factor, group, level, openid, self_service,
};

/// The purpose of a link. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Purpose {
    /// Set a new password.
    NewPassword,
    /// Confirm an address, and set it as the user's address.
    Address,
    /// Restore the user's former address.
    Undo,
    /// Become a user. The link's row is an [`Invitation`](super::invitation::Invitation).
    Invitation,
    /// Sign in with a code. The mail contains no link.
    SignIn,
    /// Confirm the support address of the account.
    Support,
}

/// A link or code that was sent to a user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IssuedLink {
    pub issued_at: Timestamp,
    pub expires_at: Timestamp,
    /// The address that the mail was sent to.
    pub email: Email,
    /// The number of wrong codes that were entered.
    pub wrong_codes: u32,
    /// Whether the user had already confirmed this address.
    pub is_confirmed: bool,
}

/// Commands that create links, and commands that links authorize. New variants go at the end: the log stores variants by their
/// number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinkCommand {
    /// Sends a link for a new password to the user with this login. The reply does not reveal whether the user exists.
    /// `others` are the other spellings under which the login may be stored.
    AskNewPassword { login: String, others: Vec<String>, language: Option<Label> },
    /// Sets a new password by means of a link, and ends all sessions of the user.
    SetPassword { user: UserId, link: ItemId, password: PasswordHash, history: u8 },
    /// Sends a link to the current address of the user or to a new one. A new address is set when the link is used.
    AskAddress { user: UserId, email: Email, language: Option<Label> },
    /// Uses such a link. A signed-in user has entered the code from the mail instead, which expires earlier.
    ConfirmAddress { user: UserId, link: ItemId },
    /// Counts a wrong code that a user entered instead of using the link.
    RefuseCode { user: UserId, link: ItemId },
    /// Restores the address that the link was sent to, ends all sessions, deletes the password, and sends a link to set a new
    /// one.
    UndoAddress { user: UserId, link: ItemId },
    /// Invites people to become users with these roles.
    Invite { emails: Vec<Email>, roles: Vec<RoleName>, language: Option<Label> },
    /// Withdraws an invitation.
    Uninvite { invitation: ItemId },
    /// Starts a registration. The person must first confirm the address.
    AskRegistration { email: Email, language: Option<Label> },
    /// Creates the invited user. The address and the roles come from the invitation.
    AcceptInvitation { invitation: ItemId, user: NewUser },
    /// Sends a sign-in code to the user with this login. As [`LinkCommand::AskNewPassword`].
    AskSignIn { login: String, others: Vec<String>, language: Option<Label> },
    /// Sends a code to a user who is signing in and must add a first factor.
    AskFactorCode { user: UserId, language: Option<Label> },
    /// Creates a link for a new password of another user. It is not sent: the caller passes it on.
    CreatePasswordLink { user: UserId },
    /// An administrator vouches for the current address of a user, without a link. `email` is the address that the caller saw.
    VerifyAddress { user: UserId, email: Email },
    /// Sends a code without a link to a signed-in user who wants to change factors. [`LinkCommand::ConfirmAddress`] uses it.
    AskStepUpCode { user: UserId, language: Option<Label> },
    /// Tells the user that an administrator demands a new password, with a link to set it. In a transaction, this replaces the
    /// notice of an earlier action that has changed the password.
    DemandPassword { user: UserId },
    /// Sends a link to an address, which becomes the support address of the account when the link is used.
    AskSupport { email: Email, language: Option<Label> },
    /// Uses such a link.
    ConfirmSupport { link: ItemId },
    /// Removes the support address, and revokes the link to a pending one.
    RemoveSupport,
    /// Like [`LinkCommand::Invite`]. The new users also become members of these groups.
    InviteToGroups { emails: Vec<Email>, roles: Vec<RoleName>, groups: Vec<GroupId>, language: Option<Label> },
    /// Like [`LinkCommand::InviteToGroups`]. The new users also get a username or attributes.
    InviteWithProfile {
        emails: Vec<Email>,
        roles: Vec<RoleName>,
        groups: Vec<GroupId>,
        language: Option<Label>,
        profile: Profile,
    },
    /// Like [`LinkCommand::InviteWithProfile`]. The new users also get an end date.
    InviteUntil {
        emails: Vec<Email>,
        roles: Vec<RoleName>,
        groups: Vec<GroupId>,
        language: Option<Label>,
        profile: Profile,
        end_date: Timestamp,
    },
    /// Like [`LinkCommand::AcceptInvitation`], for a user who chooses a passkey.
    AcceptWithPasskey { invitation: ItemId, user: PasswordlessUser, passkey: Box<FirstPasskey> },
    /// Like [`LinkCommand::SetPassword`], for a user who has never had a way to sign in, and chooses a passkey.
    SetFirstPasskey { user: UserId, link: ItemId, passkey: Box<FirstPasskey> },
}

/// How long the code in a mail can be used instead of the link.
pub const CODE_LIFETIME: Lifetime = Lifetime::from_secs(600);
/// The number of wrong codes after which no code is accepted.
pub const MAX_WRONG_CODES: u32 = 5;

impl Purpose {
    /// The lifetime of such a link.
    pub const fn lifetime(self) -> Lifetime {
        match self {
            Self::NewPassword => Lifetime::from_secs(1_800),
            Self::Address | Self::Support => DAY,
            Self::SignIn => CODE_LIFETIME,
            Self::Undo | Self::Invitation => Lifetime::from_secs(7 * 86_400),
        }
    }

    /// The byte for this purpose in keys.
    pub(super) const fn tag(self) -> u8 {
        match self {
            Self::NewPassword => 0,
            Self::Address => 1,
            Self::Undo => 2,
            Self::Invitation => 3,
            Self::SignIn => 4,
            Self::Support => 5,
        }
    }
}

impl Content {
    /// The lifetime of the link or code in the mail, if there is one. A link for a first password lasts as long as an invitation.
    pub fn lifetime(&self) -> Option<Lifetime> {
        let purpose = if *self == Self::FirstPassword { Some(Purpose::Invitation) } else { self.purpose() };
        purpose.map(Purpose::lifetime)
    }
}

impl IssuedLink {
    /// Whether the code in the mail can still be used instead of the link.
    pub fn takes_codes(&self, now: Timestamp) -> bool {
        now < self.issued_at.plus(CODE_LIFETIME) && self.wrong_codes < MAX_WRONG_CODES
    }
}

impl LinkCommand {
    /// The user whom this command creates by accepting an invitation.
    pub(crate) const fn new_user(&self) -> Option<UserId> {
        if let Self::AcceptInvitation { user: NewUser { id, .. }, .. }
        | Self::AcceptWithPasskey { user: PasswordlessUser { id, .. }, .. } = self
        {
            Some(*id)
        } else {
            None
        }
    }

    /// The command for an invitation. It is the oldest one that can hold these values, so that earlier releases know it.
    pub fn invite(
        emails: Vec<Email>,
        roles: Vec<RoleName>,
        groups: Vec<GroupId>,
        language: Option<Label>,
        profile: Profile,
        end_date: Option<Timestamp>,
    ) -> Self {
        if let Some(end_date) = end_date {
            Self::InviteUntil { emails, roles, groups, language, profile, end_date }
        } else if !profile.is_empty() {
            Self::InviteWithProfile { emails, roles, groups, language, profile }
        } else if groups.is_empty() {
            Self::Invite { emails, roles, language }
        } else {
            Self::InviteToGroups { emails, roles, groups, language }
        }
    }
}

fn may_invite(me: &Me<'_>, roles: &[RoleName], groups: &[GroupId]) -> Result<(), Rejection> {
    me.need(permission::WRITE_USERS)?;
    me.give_new(roles)?;
    groups.iter().try_for_each(|group| me.add_to_group(*group))
}

impl Rule for LinkCommand {
    fn spec(&self) -> Spec {
        // Responses must not reveal who has an account, and counted attempts must not be rolled back.
        let standalone = |level, callers| Spec::new(level, callers).standalone(super::STANDALONE);
        match self {
            // The node that received the request has verified the link, or anyone may send the request.
            Self::AskNewPassword { .. }
            | Self::SetPassword { .. }
            | Self::ConfirmAddress { .. }
            | Self::UndoAddress { .. }
            | Self::AskRegistration { .. }
            | Self::AcceptInvitation { .. }
            | Self::AskSignIn { .. }
            | Self::AskFactorCode { .. } => standalone(level::MAILS, Callers::Anyone),
            Self::AskAddress { .. }
            | Self::RefuseCode { .. }
            | Self::Invite { .. }
            | Self::Uninvite { .. }
            | Self::CreatePasswordLink { .. } => standalone(level::MAILS, Callers::SignedIn),
            Self::InviteToGroups { .. } => standalone(level::ONBOARDING, Callers::SignedIn),
            Self::InviteWithProfile { .. } => standalone(level::INVITATION_PROFILES, Callers::SignedIn),
            Self::InviteUntil { .. } => standalone(level::INVITATION_END_DATES, Callers::SignedIn),
            Self::VerifyAddress { .. } => standalone(level::ADDRESSES, Callers::SignedIn),
            Self::AskStepUpCode { .. } => standalone(level::STEP_UP, Callers::SignedIn),
            Self::AskSupport { .. } | Self::RemoveSupport => {
                standalone(level::EMAIL_OPTIONS, Callers::SignedIn)
            }
            Self::ConfirmSupport { .. } => standalone(level::EMAIL_OPTIONS, Callers::Anyone),
            Self::AcceptWithPasskey { .. } | Self::SetFirstPasskey { .. } => {
                standalone(level::FIRST_PASSKEYS, Callers::Anyone)
            }
            // It follows the action that replaces the password.
            Self::DemandPassword { .. } => Spec::new(level::STEP_UP, Callers::SignedIn),
        }
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            // An attacker with an open session could take over the user through such a link.
            Self::CreatePasswordLink { user } if me.is(*user) => {
                Err(Rejection::Forbidden("another administrator".to_owned()))
            }
            Self::CreatePasswordLink { user } => me.take_over_user(*user),
            Self::AskAddress { user, email, .. } => {
                me.take_over_user(*user)?;
                self_service::may_confirm(me, *user, email)
            }
            Self::VerifyAddress { user, .. } => {
                me.need(permission::WRITE_USERS)?;
                me.take_over_user(*user)
            }
            Self::RefuseCode { user, .. } | Self::AskStepUpCode { user, .. } => me.must_be(*user),
            Self::Invite { emails, roles, .. } if roles.is_empty() && by_manager::applies_to(me)? => {
                by_manager::may_invite(me, emails, &[])
            }
            Self::InviteToGroups { emails, roles, groups, .. }
                if roles.is_empty() && by_manager::applies_to(me)? =>
            {
                by_manager::may_invite(me, emails, groups)
            }
            Self::Uninvite { invitation } if by_manager::applies_to(me)? => {
                by_manager::may_revoke(me, *invitation)
            }
            Self::Invite { roles, .. } => may_invite(me, roles, &[]),
            Self::InviteToGroups { roles, groups, .. } => may_invite(me, roles, groups),
            Self::InviteWithProfile { roles, groups, profile, .. }
            | Self::InviteUntil { roles, groups, profile, .. } => {
                may_invite(me, roles, groups)?;
                profile.authorize(me)
            }
            Self::Uninvite { .. } | Self::DemandPassword { .. } => me.need(permission::WRITE_USERS),
            Self::AskSupport { .. } | Self::RemoveSupport => me.need(permission::WRITE_SETTINGS),
            Self::AskNewPassword { .. }
            | Self::ConfirmSupport { .. }
            | Self::SetPassword { .. }
            | Self::ConfirmAddress { .. }
            | Self::UndoAddress { .. }
            | Self::AskRegistration { .. }
            | Self::AcceptInvitation { .. }
            | Self::AskSignIn { .. }
            | Self::AcceptWithPasskey { .. }
            | Self::SetFirstPasskey { .. }
            | Self::AskFactorCode { .. } => Ok(()),
        }
    }

    fn needs_step_up(&self, context: &Context<'_>) -> Result<bool, Rejection> {
        Ok(match self {
            Self::AskAddress { user, email, .. } => factor::is_new_email(context, *user, email)?,
            Self::Invite { roles, .. } => !roles.is_empty(),
            Self::InviteWithProfile { profile, .. } | Self::InviteUntil { profile, .. }
                if !profile.attributes.is_empty() =>
            {
                true
            }
            Self::InviteToGroups { roles, groups, .. }
            | Self::InviteWithProfile { roles, groups, .. }
            | Self::InviteUntil { roles, groups, .. } => {
                let groups = groups.iter().copied();
                !roles.is_empty()
                    || !group::select_giving_rights(context.rows, context.account, groups)?.is_empty()
            }
            Self::CreatePasswordLink { .. }
            | Self::VerifyAddress { .. }
            | Self::AskSupport { .. }
            | Self::RemoveSupport => true,
            // The other commands need a link, or change no user.
            Self::AskNewPassword { .. }
            | Self::SetPassword { .. }
            | Self::ConfirmAddress { .. }
            | Self::RefuseCode { .. }
            | Self::UndoAddress { .. }
            | Self::Uninvite { .. }
            | Self::AskRegistration { .. }
            | Self::AcceptInvitation { .. }
            | Self::AskSignIn { .. }
            | Self::AskStepUpCode { .. }
            | Self::DemandPassword { .. }
            | Self::ConfirmSupport { .. }
            | Self::AcceptWithPasskey { .. }
            | Self::SetFirstPasskey { .. }
            | Self::AskFactorCode { .. } => false,
        })
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::AskAddress { user, email, .. } => vec![
                Effect::TakesControlOf(*user),
                Effect::ChangesCredentialOf(*user),
                Effect::RequestsEmail(*user, email),
                Effect::SendsEmailTo(email),
            ],
            Self::CreatePasswordLink { user } => {
                vec![Effect::TakesControlOf(*user), Effect::ChangesCredentialOf(*user)]
            }
            Self::ConfirmAddress { user, link } => {
                vec![Effect::UsesEmailLink(*user, Purpose::Address, *link)]
            }
            Self::UndoAddress { user, link } => vec![Effect::UsesEmailLink(*user, Purpose::Undo, *link)],
            Self::AcceptInvitation { user, .. } => vec![Effect::CreatesLogin(user.login())],
            Self::AcceptWithPasskey { user, .. } => vec![Effect::CreatesLogin(user.login())],
            Self::Invite { emails, .. } | Self::InviteToGroups { emails, .. } => {
                emails.iter().map(Effect::SendsEmailTo).collect()
            }
            Self::InviteWithProfile { emails, .. } | Self::InviteUntil { emails, .. } => {
                let attributes = Effect::Changes(Audited::NewInvitations);
                emails.iter().map(Effect::SendsEmailTo).chain([attributes]).collect()
            }
            Self::AskRegistration { email, .. } | Self::AskSupport { email, .. } => {
                vec![Effect::SendsEmailTo(email)]
            }
            Self::AskNewPassword { .. }
            | Self::SetPassword { .. }
            | Self::RefuseCode { .. }
            | Self::Uninvite { .. }
            | Self::AskSignIn { .. }
            | Self::AskFactorCode { .. }
            | Self::VerifyAddress { .. }
            | Self::AskStepUpCode { .. }
            | Self::DemandPassword { .. }
            | Self::ConfirmSupport { .. }
            | Self::SetFirstPasskey { .. }
            | Self::RemoveSupport => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::AskNewPassword { login, others, language } => {
                password::ask(context, login, others, language.as_ref())
            }
            Self::SetPassword { user, link, password, history } => {
                password::set(context, *user, *link, password, *history)
            }
            Self::AskAddress { user, email, language } => {
                address::ask(context, *user, email, language.as_ref())
            }
            Self::ConfirmAddress { user, link } => address::confirm(context, *user, *link),
            Self::RefuseCode { user, link } => address::refuse_code(context, *user, *link),
            Self::UndoAddress { user, link } => address::undo(context, *user, *link),
            Self::Invite { emails, roles, language } => {
                invitation::invite(context, emails, roles, &[], language.as_ref(), &Profile::default(), None)
            }
            Self::InviteToGroups { emails, roles, groups, language } => invitation::invite(
                context,
                emails,
                roles,
                groups,
                language.as_ref(),
                &Profile::default(),
                None,
            ),
            Self::InviteWithProfile { emails, roles, groups, language, profile } => {
                invitation::invite(context, emails, roles, groups, language.as_ref(), profile, None)
            }
            Self::InviteUntil { emails, roles, groups, language, profile, end_date } => invitation::invite(
                context,
                emails,
                roles,
                groups,
                language.as_ref(),
                profile,
                Some(*end_date),
            ),
            Self::Uninvite { invitation } => invitation::withdraw(context, *invitation),
            Self::AskRegistration { email, language } => invitation::ask(context, email, language.as_ref()),
            Self::AcceptInvitation { invitation, user } => {
                invitation::accept(context, *invitation, user.without_password(), Some(user.password.clone()))
            }
            Self::AcceptWithPasskey { invitation, user, passkey } => {
                invitation::accept(context, *invitation, user.clone(), None)?;
                factor::add_first_passkey(context, user.id, passkey).map(|()| Reply::Done)
            }
            Self::SetFirstPasskey { user, link, passkey } => {
                password::set_first_passkey(context, *user, *link, passkey)
            }
            Self::AskSignIn { login, others, language } => {
                sign_in::ask(context, login, others, language.as_ref())
            }
            Self::AskFactorCode { user, language } => {
                sign_in::ask_before_factor(context, *user, language.as_ref(), Content::SignIn)
            }
            Self::CreatePasswordLink { user } => password::create_link(context, *user),
            Self::VerifyAddress { user, email } => openid::email::vouch(context, *user, email),
            Self::AskStepUpCode { user, language } => {
                sign_in::ask_before_factor(context, *user, language.as_ref(), Content::StepUpCode)
            }
            Self::DemandPassword { user } => password::demand(context, *user),
            Self::AskSupport { email, language } => support::ask(context, email, language.as_ref()),
            Self::ConfirmSupport { link } => support::confirm(context, *link),
            Self::RemoveSupport => support::remove(context),
        }
    }

    /// For a login that an anonymous caller entered, the target is
    /// only the first bytes of its hash, and is the same whether the user exists or not.
    fn audit(&self, _: &Reply) -> (&'static str, String) {
        let of = |user: &UserId| Principal::User(*user).to_string();
        let typed = |login: &str| format!("login/{:016x}", u64::from_be_bytes(beginning_of_hash(login)));
        match self {
            Self::AskNewPassword { login, .. } => ("password-reset.request", typed(login)),
            Self::SetPassword { user, .. } => ("password-reset.complete", of(user)),
            Self::AskAddress { user, .. } => ("email.request", of(user)),
            Self::ConfirmAddress { user, .. } | Self::SetFirstPasskey { user, .. } => {
                ("email.confirm", of(user))
            }
            Self::RefuseCode { user, .. } => ("email.refuse", of(user)),
            Self::UndoAddress { user, .. } => ("email.undo", of(user)),
            Self::Invite { roles, .. } => {
                let roles: Vec<_> = roles.iter().map(|role| format!("role/{role}")).collect();
                ("user.invite", roles.join(" "))
            }
            Self::InviteToGroups { roles, groups, .. }
            | Self::InviteWithProfile { roles, groups, .. }
            | Self::InviteUntil { roles, groups, .. } => {
                let roles = roles.iter().map(|role| format!("role/{role}"));
                let groups = groups.iter().map(|group| format!("group/{group}"));
                ("user.invite", roles.chain(groups).collect::<Vec<_>>().join(" "))
            }
            Self::Uninvite { invitation } => ("invitation.withdraw", format!("invitation/{invitation}")),
            Self::AskRegistration { email, .. } => ("registration.request", typed(email.as_str())),
            Self::AcceptInvitation { user, .. } => ("invitation.accept", of(&user.id)),
            Self::AcceptWithPasskey { user, .. } => ("invitation.accept", of(&user.id)),
            Self::AskSignIn { login, .. } => ("sign-in-code.request", typed(login)),
            Self::AskFactorCode { user, .. } | Self::AskStepUpCode { user, .. } => {
                ("factor-code.request", of(user))
            }
            Self::DemandPassword { user } => ("password-reset.request", of(user)),
            Self::CreatePasswordLink { user } => ("password-link.create", of(user)),
            Self::VerifyAddress { user, .. } => ("email.verify", of(user)),
            Self::AskSupport { .. } => ("support-address.request", String::new()),
            Self::ConfirmSupport { .. } => ("support-address.confirm", String::new()),
            Self::RemoveSupport => ("support-address.remove", String::new()),
        }
    }
}

/// The link, if it has not expired and its author could still create it. For invitations use [`invitation::find`].
pub fn find_valid(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    purpose: Purpose,
    link: ItemId,
    now: Timestamp,
) -> Result<Option<IssuedLink>, Rejection> {
    let found = tables::MAIL_LINK.get(rows, account, &sent::key(user, Kind::Link(purpose), link))?;
    let Some(issued) = found.map(|row| row.value).filter(|issued| now < issued.expires_at) else {
        return Ok(None);
    };
    Ok(author::stands_behind(rows, account, user, (purpose, link), &issued.email, now)?.then_some(issued))
}

/// The newest valid link of a user. The user must enter the code of this one.
pub fn newest(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    purpose: Purpose,
    now: Timestamp,
) -> Result<Option<(ItemId, IssuedLink)>, Rejection> {
    for (link, _) in sent::to(rows, account, user, Kind::Link(purpose))?.into_iter().rev() {
        if let Some(issued) = find_valid(rows, account, user, purpose, link, now)? {
            return Ok(Some((link, issued)));
        }
    }
    Ok(None)
}

/// The link that a command uses, if it is valid and the account is open.
pub(super) fn get_valid(
    context: &Context<'_>,
    user: UserId,
    purpose: Purpose,
    link: ItemId,
) -> Result<IssuedLink, Rejection> {
    must_be_open(context)?;
    let found = find_valid(context.rows, context.account, user, purpose, link, context.at)?;
    found.ok_or(Rejection::LinkExpired)
}

/// Links are invalid in a closed account.
pub(super) fn must_be_open(context: &Context<'_>) -> Result<(), Rejection> {
    let found = account::find(context.rows, context.account)?;
    if found.is_some_and(|row| row.value.is_open()) { Ok(()) } else { Err(Rejection::LinkExpired) }
}
