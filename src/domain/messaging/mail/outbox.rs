//! The outbox: mails that are waiting to be sent, and mails that were sent recently.

use serde::{Deserialize, Serialize};

use super::link::Purpose;
use super::queue::{self, Recipient};
use super::sent::{self, Kind};
use super::server::{MailServer, OAuthClient};
use super::text::{self, MailText, TextKind};
use super::{ItemId, server};
use crate::authority::{Caller, Me, permission, system_only};
use crate::rows::{check_available, tables};
use crate::rule::{Audited, Callers, Effect, Rule, Spec};
use crate::user::{self, UserStatus};
use crate::{
    AccountId, Context, Email, Label, Principal, Read, Rejection, Reply, Sealed, Timestamp, UserId, level,
};

/// A mail in the outbox.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mail {
    pub id: ItemId,
    /// The user whom the mail is about; `None` for an invitation.
    pub user: Option<UserId>,
    pub to: Email,
    /// The requested language; `None` for the language of the account.
    pub language: Option<Label>,
    pub content: Content,
    pub created_at: Timestamp,
    /// The mail expires at this time.
    pub expires_at: Timestamp,
    /// The number of attempts to send it.
    pub attempts: u32,
    pub state: MailState,
    /// The last reply of the mail server, or the reason why it was not reachable.
    pub answer: Option<Label>,
}

/// The delivery state of a mail.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MailState {
    /// The mail is due at this time.
    Queued {
        next: Timestamp,
    },
    Sent {
        at: Timestamp,
    },
    /// The server refused the mail permanently.
    Failed {
        at: Timestamp,
    },
    /// The mail was not delivered in time.
    Expired {
        at: Timestamp,
    },
    /// The mail is never sent, because an administrator was shown its link.
    Shown {
        at: Timestamp,
    },
}

/// The content of a mail. If it has a link, the link has the same id as the mail. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Content {
    /// A link to set a new password.
    NewPassword,
    /// The same, after an address was restored and the old password was deleted.
    AddressRestored,
    /// A link and a code to confirm the address.
    ConfirmAddress,
    /// An invitation.
    Invitation,
    /// The reply to a person who wants to register.
    Registration,
    /// A sign-in code. There is no link, but the code has an id like a link.
    SignIn,
    /// A notice to the old address: the user has a new address, or none. The link restores the old one.
    AddressChanged {
        now: Option<Email>,
    },
    /// The same, if another principal changed the address. There is no link to restore it.
    AddressReplaced,
    Notice(Notice),
    /// A test message, with which an administrator checks the delivery.
    Test,
    /// A test of a text that an administrator is writing for these mails.
    Sample {
        kind: TextKind,
        text: MailText,
    },
    /// A code for a change of factors. There is no link, because the owner might open it for an attacker.
    StepUpCode,
    /// A link to set a new password, because an administrator has invalidated the old one.
    PasswordDemanded,
    /// A link to confirm the support address of the account.
    ConfirmSupport,
    /// A link with which a user without a password chooses one.
    FirstPassword,
    /// An invitation into this organization, for a new or an existing user.
    OrganizationInvitation(crate::GroupId),
}

/// An event that the user should know about, because an attacker may have caused it. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Notice {
    PasswordChanged,
    /// The name of the factor.
    FactorAdded(Label),
    FactorRemoved(Label),
    /// An administrator removed all factors.
    FactorsReset,
    NewRecoveryCodes,
    /// A recovery code was used, and `left` codes are unused.
    RecoveryCodeUsed {
        left: u8,
    },
    /// Too many wrong codes: another person may know the password.
    CodesLocked,
    /// Too many wrong passwords.
    SignInLocked,
    /// A sign-in from a new address: the user agent and the address.
    NewSignIn {
        agent: Option<Label>,
        address: Option<Label>,
    },
    /// The receiver of a webhook has not accepted any event for a day.
    WebhookFails,
    /// To administrators: a user has registered and awaits approval.
    ApprovalRequested,
    /// To such a user, who asked for a link or a code.
    ApprovalPending,
    ApprovalGranted,
    ApprovalDenied,
    /// To an address that the user entered and never confirmed: the user has another one, or none.
    UnconfirmedAddressChanged,
    /// The user can now sign in at the identity provider with this name.
    IdentityAdded(Label),
    /// The label of the app password.
    AppPasswordCreated(Label),
    /// The user has got administrative rights, and lost the credentials that a lesser administrator had set up.
    CredentialsRemoved,
    PasswordSetByAdministrator,
    FactorRemovedByAdministrator(Label),
    /// As `FactorsReset`, for a user who must have a factor.
    RequiredFactorsReset,
    /// To administrators: this application has not confirmed a deactivation for an hour.
    DeactivationOverdue(crate::openid::client::ClientId),
    /// To administrators: failed sign-ins have raised an alert. The last one came from this IP address.
    SignInAlert(Label),
    /// To administrators: an operator has suspended the access policies for administration.
    PoliciesSuspended,
    /// To approvers: a user has requested the group with this name.
    AccessRequested(Label, crate::AccessRequestId),
    AccessApproved(Label),
    /// The request was denied, or has expired.
    AccessNotApproved(Label),
    /// To reviewers: an access review has open items for them.
    AccessReview {
        review: crate::access_review::ReviewId,
        due_at: Timestamp,
        is_reminder: bool,
    },
    /// To administrators: a user has activated the group with this name, which gives administrative rights.
    AccessActivated(Label, crate::GroupId),
    /// To administrators: a shorter retention can apply from this time on.
    RetentionShortened {
        due_at: Timestamp,
    },
    /// To administrators: the LDAP provider with this ID and name has had no complete sync for too long.
    DirectoryStale {
        provider: crate::federation::ProviderId,
        name: Label,
        cause: crate::directory::ldap::freshness::StaleCause,
    },
    /// To a user who asked for a new password, which an LDAP directory holds. It names the provider if that has a password URL.
    DirectoryPassword(Option<crate::federation::ProviderId>),
}

/// Commands about mails. New variants go at the end: the log stores variants by their number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MailCommand {
    /// Sets or removes the mail server. It belongs to the cluster.
    SetServer(Option<MailServer>),
    /// Stores the results of delivery attempts.
    RecordResults(Vec<(ItemId, Outcome)>),
    /// Sends a failed mail again, or a waiting one immediately.
    Retry { mail: ItemId },
    /// Sends a test message to the signed-in user.
    Test { language: Option<Label> },
    /// Sets the text of these mails in one language.
    SetText { kind: TextKind, language: Label, text: MailText },
    /// Restores the built-in text.
    ResetText { kind: TextKind, language: Label },
    /// Sends a sample of a text to the signed-in user.
    TryText { kind: TextKind, language: Label, text: MailText },
    /// Sets an SMTP server that older releases cannot use: one with OAuth, or a private relay.
    SetServerWith { server: MailServer, oauth: Option<OAuthClient> },
    /// Stores the OAuth secrets with a rotated refresh token, unless they have changed since they were read.
    RotateToken { was: Sealed, now: Sealed },
}

/// The result of a delivery attempt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    Sent {
        answer: Label,
    },
    /// The server refused the mail permanently.
    Refused {
        answer: Label,
    },
    /// The server may accept the mail later.
    Delayed {
        answer: Label,
    },
    /// The mail expired: a waiting mail changes to the state `Expired`, any other mail is deleted.
    Expired,
}

/// The data that the leader needs to choose mails: it reads thousands of these and sends a few mails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Due {
    pub account: AccountId,
    pub mail: ItemId,
    /// Mails with a lower rank are sent first.
    pub rank: u8,
    pub since: Timestamp,
    /// The mail need not be sent after this time.
    pub expires_at: Timestamp,
}

/// The most mails that an audit record names when their results are stored at once.
const NAMED: usize = 20;

impl Content {
    /// The purpose of the link or code in the mail, if there is one.
    pub const fn purpose(&self) -> Option<Purpose> {
        match self {
            Self::NewPassword | Self::AddressRestored | Self::PasswordDemanded | Self::FirstPassword => {
                Some(Purpose::NewPassword)
            }
            Self::ConfirmAddress | Self::StepUpCode => Some(Purpose::Address),
            Self::Invitation | Self::OrganizationInvitation(_) | Self::Registration => {
                Some(Purpose::Invitation)
            }
            Self::SignIn => Some(Purpose::SignIn),
            Self::ConfirmSupport => Some(Purpose::Support),
            Self::AddressChanged { .. } => Some(Purpose::Undo),
            Self::AddressReplaced | Self::Notice(_) | Self::Test | Self::Sample { .. } => None,
        }
    }

    /// The kind of text that the mail uses.
    pub const fn text_kind(&self) -> TextKind {
        match self {
            Self::NewPassword => TextKind::NewPassword,
            Self::AddressRestored => TextKind::AddressRestored,
            Self::ConfirmAddress => TextKind::ConfirmAddress,
            Self::ConfirmSupport => TextKind::ConfirmSupport,
            Self::Invitation | Self::OrganizationInvitation(_) => TextKind::Invitation,
            Self::Registration => TextKind::Registration,
            Self::SignIn => TextKind::SignIn,
            Self::StepUpCode => TextKind::StepUpCode,
            Self::FirstPassword => TextKind::FirstPassword,
            Self::PasswordDemanded => TextKind::PasswordDemanded,
            Self::AddressChanged { .. } => TextKind::AddressChanged,
            Self::AddressReplaced => TextKind::AddressReplaced,
            Self::Notice(Notice::PasswordChanged | Notice::PasswordSetByAdministrator) => {
                TextKind::PasswordChanged
            }
            Self::Notice(Notice::FactorAdded(_)) => TextKind::FactorAdded,
            Self::Notice(Notice::FactorRemoved(_) | Notice::FactorRemovedByAdministrator(_)) => {
                TextKind::FactorRemoved
            }
            Self::Notice(Notice::FactorsReset | Notice::RequiredFactorsReset) => TextKind::FactorsReset,
            Self::Notice(Notice::NewRecoveryCodes) => TextKind::NewRecoveryCodes,
            Self::Notice(Notice::RecoveryCodeUsed { .. }) => TextKind::RecoveryCodeUsed,
            Self::Notice(Notice::CodesLocked) => TextKind::CodesLocked,
            Self::Notice(Notice::SignInLocked) => TextKind::SignInLocked,
            Self::Notice(Notice::NewSignIn { .. }) => TextKind::NewSignIn,
            Self::Notice(Notice::WebhookFails) => TextKind::WebhookFails,
            Self::Notice(Notice::ApprovalRequested) => TextKind::ApprovalRequested,
            Self::Notice(Notice::ApprovalPending) => TextKind::ApprovalPending,
            Self::Notice(Notice::ApprovalGranted) => TextKind::ApprovalGranted,
            Self::Notice(Notice::ApprovalDenied) => TextKind::ApprovalDenied,
            Self::Notice(Notice::UnconfirmedAddressChanged) => TextKind::UnconfirmedAddressChanged,
            Self::Notice(Notice::IdentityAdded(_)) => TextKind::IdentityAdded,
            Self::Notice(Notice::AppPasswordCreated(_)) => TextKind::AppPasswordCreated,
            Self::Notice(Notice::CredentialsRemoved) => TextKind::CredentialsRemoved,
            Self::Notice(Notice::DeactivationOverdue(_)) => TextKind::DeactivationOverdue,
            Self::Notice(Notice::SignInAlert(_)) => TextKind::SignInAlert,
            Self::Notice(Notice::PoliciesSuspended) => TextKind::PoliciesSuspended,
            Self::Notice(Notice::AccessRequested(..)) => TextKind::AccessRequested,
            Self::Notice(Notice::AccessApproved(..)) => TextKind::AccessApproved,
            Self::Notice(Notice::AccessNotApproved(..)) => TextKind::AccessNotApproved,
            Self::Notice(Notice::AccessReview { is_reminder: false, .. }) => TextKind::ReviewStarted,
            Self::Notice(Notice::AccessReview { is_reminder: true, .. }) => TextKind::ReviewReminder,
            Self::Notice(Notice::AccessActivated(..)) => TextKind::AccessActivated,
            Self::Notice(Notice::RetentionShortened { .. }) => TextKind::RetentionShortened,
            Self::Notice(Notice::DirectoryStale { .. }) => TextKind::DirectoryStale,
            Self::Notice(Notice::DirectoryPassword(_)) => TextKind::DirectoryPassword,
            Self::Test | Self::Sample { .. } => TextKind::Test,
        }
    }

    /// The feature level that a row with this content requires.
    pub(crate) const fn level(&self) -> u32 {
        if let Self::Sample { kind, .. } = self {
            kind.level()
        } else if let Self::OrganizationInvitation(_) = self {
            crate::level::ORGANIZATIONS
        } else if let Self::Notice(
            Notice::PasswordSetByAdministrator
            | Notice::FactorRemovedByAdministrator(_)
            | Notice::RequiredFactorsReset,
        ) = self
        {
            crate::level::SIGN_IN_DETAILS
        } else {
            self.text_kind().level()
        }
    }

    /// The kind by which the mail is counted.
    pub(super) fn kind(&self) -> Kind {
        match self {
            // Strangers can cause all three, so they must not use up the limit for notices.
            Self::Registration | Self::Notice(Notice::ApprovalRequested | Notice::ApprovalPending) => {
                Kind::Registration
            }
            Self::Notice(Notice::NewSignIn { .. }) => Kind::NewSignIn,
            Self::Notice(Notice::SignInAlert(_)) => Kind::Alert,
            Self::Notice(Notice::AccessReview { .. }) => Kind::AccessReview,
            Self::Notice(
                Notice::AccessRequested(..) | Notice::AccessApproved(_) | Notice::AccessNotApproved(_),
            ) => Kind::AccessRequest,
            Self::Notice(Notice::AccessActivated(..)) => Kind::Activation,
            Self::Notice(Notice::RetentionShortened { .. }) => Kind::Retention,
            Self::Notice(Notice::DirectoryPassword(_)) => Kind::DirectoryPassword,
            Self::Notice(Notice::UnconfirmedAddressChanged) => Kind::UnconfirmedAddress,
            Self::Test | Self::Sample { .. } => Kind::Test,
            Self::NewPassword
            | Self::AddressRestored
            | Self::ConfirmAddress
            | Self::Invitation
            | Self::OrganizationInvitation(_)
            | Self::SignIn
            | Self::AddressChanged { .. }
            | Self::AddressReplaced
            | Self::Notice(_)
            | Self::StepUpCode
            | Self::PasswordDemanded
            | Self::ConfirmSupport
            | Self::FirstPassword => self.purpose().map_or(Kind::Notice, Kind::Link),
        }
    }

    /// The priority: mails that people wait for come first, then invitations, then notices. The rank is part of keys, so it
    /// must not change.
    pub(super) const fn rank(&self) -> u8 {
        match self {
            Self::NewPassword
            | Self::AddressRestored
            | Self::ConfirmAddress
            | Self::ConfirmSupport
            | Self::Registration
            | Self::SignIn
            | Self::StepUpCode
            | Self::AddressChanged { .. }
            | Self::Test
            | Self::Sample { .. } => 0,
            Self::Invitation
            | Self::OrganizationInvitation(_)
            | Self::PasswordDemanded
            | Self::FirstPassword => 1,
            Self::AddressReplaced | Self::Notice(_) => 2,
        }
    }

    /// Whether strangers can cause this mail repeatedly.
    fn is_about_lock(&self) -> bool {
        matches!(self, Self::Notice(Notice::CodesLocked | Notice::SignInLocked))
    }
}

impl Due {
    /// Whether the mail is waiting to be sent, or was waiting until it expired.
    pub const fn is_waiting(&self) -> bool {
        self.rank != queue::ENDED
    }
}

impl Outcome {
    /// The text in the audit trail.
    const fn text(&self) -> &'static str {
        match self {
            Self::Sent { .. } => "sent",
            Self::Refused { .. } => "refused",
            Self::Delayed { .. } => "delayed",
            Self::Expired => "over",
        }
    }
}

impl Rule for MailCommand {
    fn spec(&self) -> Spec {
        let spec = match self {
            Self::SetServer(_) | Self::RecordResults(_) => Spec::new(level::MAILS, Callers::System),
            Self::SetServerWith { .. } | Self::RotateToken { .. } => {
                Spec::new(level::EMAIL_OPTIONS, Callers::System)
            }
            Self::Retry { .. } | Self::Test { .. } => Spec::new(level::MAILS, Callers::SignedIn),
            Self::SetText { kind, .. } | Self::ResetText { kind, .. } | Self::TryText { kind, .. } => {
                Spec::new(kind.level(), Callers::SignedIn)
            }
        };
        spec.standalone(super::STANDALONE)
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            Self::SetServer(_)
            | Self::SetServerWith { .. }
            | Self::RotateToken { .. }
            | Self::RecordResults(_) => Err(system_only()),
            Self::Retry { .. } => me.need(permission::WRITE_USERS),
            Self::Test { .. } | Self::SetText { .. } | Self::ResetText { .. } | Self::TryText { .. } => {
                me.need(permission::WRITE_SETTINGS)
            }
        }
    }

    fn needs_step_up(&self, context: &Context<'_>) -> Result<bool, Rejection> {
        Ok(match self {
            // An attacker could use the templates to deceive all users.
            Self::SetText { .. } => true,
            Self::ResetText { .. } => context.level >= level::STEP_UP,
            Self::SetServer(_)
            | Self::SetServerWith { .. }
            | Self::RotateToken { .. }
            | Self::RecordResults(_)
            | Self::Retry { .. }
            | Self::Test { .. }
            | Self::TryText { .. } => false,
        })
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::SetServer(_) | Self::SetServerWith { .. } => vec![Effect::Changes(Audited::MailServer)],
            Self::SetText { kind, language, .. } => {
                vec![Effect::Changes(Audited::EmailTemplate(*kind, language))]
            }
            Self::RecordResults(_)
            | Self::Retry { .. }
            | Self::Test { .. }
            | Self::ResetText { .. }
            | Self::TryText { .. }
            | Self::RotateToken { .. } => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::SetServer(server) => server::set(context, server.as_ref(), None),
            Self::SetServerWith { server, oauth } => server::set(context, Some(server), oauth.as_ref()),
            Self::RotateToken { was, now } => server::rotate_token(context, was, now),
            Self::RecordResults(outcomes) => queue::record_results(context, outcomes),
            Self::Retry { mail } => queue::retry(context, *mail),
            Self::Test { language } => test(context, language.as_ref(), Content::Test),
            Self::SetText { kind, language, text } => text::set(context, *kind, language, Some(text)),
            Self::ResetText { kind, language } => text::set(context, *kind, language, None),
            Self::TryText { kind, language, text } => {
                text.check(*kind, context.level)?;
                test(context, Some(language), Content::Sample { kind: *kind, text: text.clone() })
            }
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        match self {
            Self::SetServer(Some(server)) | Self::SetServerWith { server, .. } => {
                ("mail-server.set", server.url.to_string())
            }
            Self::RotateToken { .. } => ("mail-token.rotate", String::new()),
            Self::SetServer(None) => ("mail-server.remove", String::new()),
            Self::RecordResults(outcomes) => {
                let named = outcomes.iter().take(NAMED);
                let named: Vec<_> =
                    named.map(|(mail, outcome)| format!("{} {}", target(*mail), outcome.text())).collect();
                let more = if outcomes.len() > NAMED { ",..." } else { "" };
                ("mail.settle", format!("{}{more}", named.join(",")))
            }
            Self::Retry { mail } => ("mail.retry", target(*mail)),
            Self::Test { .. } => ("test-mail.send", String::new()),
            Self::SetText { kind, language, .. } => ("mail-text.set", text_target(*kind, language)),
            Self::ResetText { kind, language } => ("mail-text.reset", text_target(*kind, language)),
            Self::TryText { kind, language, .. } => ("mail-text.preview", text_target(*kind, language)),
        }
    }
}

fn target(mail: ItemId) -> String {
    format!("mail/{mail}")
}

fn text_target(kind: TextKind, language: &Label) -> String {
    format!("mail-text/{}/{language}", kind.name())
}

/// The mail with this id.
pub fn find(rows: &dyn Read, account: AccountId, mail: ItemId) -> Result<Option<Mail>, Rejection> {
    Ok(tables::MAIL.get(rows, account, &queue::key(mail))?.map(|row| row.value))
}

/// Whether an administrator was shown the link in the mail. In that case, its use does not confirm the address.
pub(super) fn is_shown(context: &Context<'_>, mail: ItemId) -> Result<bool, Rejection> {
    let found = find(context.rows, context.account, mail)?;
    Ok(found.is_some_and(|mail| matches!(mail.state, MailState::Shown { .. })))
}

/// At most `limit` mails that are older than `before`, the newest first.
pub fn list(
    rows: &dyn Read,
    account: AccountId,
    before: Option<ItemId>,
    limit: usize,
) -> Result<Vec<Mail>, Rejection> {
    let before = before.map(queue::key);
    let page = tables::MAIL.scan(rows, account, &[], before.as_ref().map(<[u8; 10]>::as_slice), limit)?;
    Ok(page.into_iter().map(|(_, row)| row.value).collect())
}

/// At most `limit` mails of all accounts that must be sent, expire or must be deleted at `now`. They are sorted by rank, then
/// by the time since which they are due.
pub fn due(rows: &dyn Read, now: Timestamp, limit: usize) -> Result<Vec<Due>, Rejection> {
    let (mut found, now) = (Vec::new(), now.0.to_be_bytes());
    // The time follows the rank in the key.
    let is_due = |key: &[u8]| key.get(1..9).is_none_or(|since| since <= now.as_slice());
    for rank in 0..=queue::ENDED {
        for (key, row) in tables::MAIL_DUE.first(rows, &[rank], limit - found.len(), is_due)? {
            let due = queue::read_due(&key, row.value).ok_or(Rejection::Damaged)?;
            // The restore deletes the emails of its account.
            found.extend(check_available(rows, due.account).is_ok().then_some(due));
        }
    }
    Ok(found)
}

/// Sends a notice to a user, if mails are configured and the user has an address.
pub(crate) fn notify(context: &mut Context<'_>, user: UserId, notice: Notice) -> Result<(), Rejection> {
    if !super::is_configured(context.rows)? {
        return Ok(());
    }
    let found = user::find(context.rows, context.account, user)?.map(|row| row.value);
    let found = found.filter(|user| user.status != UserStatus::Deleted);
    let Some(email) = found.and_then(|user| user.email) else { return Ok(()) };
    let content = Content::Notice(notice);
    if content.is_about_lock() && was_notified_today(context, user, &content)? {
        return Ok(());
    }
    let to = Recipient { user: Some(user), email: &email, language: None };
    queue::write(context, &to, content)?;
    Ok(())
}

fn was_notified_today(context: &Context<'_>, user: UserId, content: &Content) -> Result<bool, Rejection> {
    for (mail, issued) in sent::to(context.rows, context.account, user, Kind::Notice)? {
        if context.at < issued.issued_at.plus(sent::DAY)
            && find(context.rows, context.account, mail)?.is_some_and(|mail| mail.content == *content)
        {
            return Ok(true);
        }
    }
    Ok(false)
}

fn test(context: &mut Context<'_>, language: Option<&Label>, content: Content) -> Result<Reply, Rejection> {
    super::must_be_configured(context.rows)?;
    let Caller::SignedIn { principal: Principal::User(user), .. } = context.caller else {
        return Err(Rejection::Forbidden("a user who is signed in".to_owned()));
    };
    let found = user::existing(context.rows, context.account, *user)?;
    let email = found.email.as_ref();
    let email = email.ok_or_else(|| Rejection::invalid("email", "you have no e-mail address"))?;
    // The user could otherwise send any text to any person, by entering that person's address as their own.
    if matches!(content, Content::Sample { .. })
        && !super::is_confirmed(context.rows, context.account, &found)?
    {
        let rule = "texts that you write are sent to a confirmed address only: confirm yours first";
        return Err(Rejection::invalid("email", rule));
    }
    let to = Recipient { user: Some(found.id), email, language };
    match queue::write(context, &to, content)? {
        Some(_) => Ok(Reply::Done),
        None => Err(Rejection::LimitReached {
            what: "such mails a day".to_owned(),
            limit: sent::NOTICES_A_DAY as u64,
        }),
    }
}
