//! Previews an email with a template that an administrator writes.

use conclave_cluster::state::View;

use super::texts;
use crate::app::{App, Failure};
use crate::domain::mail::ItemId;
use crate::domain::mail::outbox::{Content, Mail, MailState, Notice};
use crate::domain::mail::text::{self, MailText, TextKind};
use crate::domain::openid::client::ClientId;
use crate::domain::openid::settings;
use crate::domain::{AccountId, Email, Label, Read, Rejection, level};

/// A mail as its recipient would see it.
#[derive(Clone, Debug)]
pub struct Preview {
    pub subject: String,
    pub text: String,
    pub html: String,
}

/// The languages of mails, as browsers name them (BCP 47).
pub fn languages() -> impl Iterator<Item = &'static str> {
    texts::ALL.iter().map(|texts| texts.tag)
}

/// The text of such mails in an account without a text of its own.
pub fn built_in_text(kind: TextKind, language: &Label) -> MailText {
    texts::choose(&[Some(language)]).text(kind)
}

/// The language whose template is sent in place of the built-in text, because the account has none in `language`.
pub fn fallback_language(
    rows: &dyn Read,
    account: AccountId,
    kind: TextKind,
    language: &Label,
) -> Result<Option<&'static str>, Rejection> {
    let default = settings::of(rows, account)?.language;
    let fallback = texts::fallback(&[Some(language), default.as_ref()]).tag;
    let has_template = |language: &str| text::revision(rows, account, kind, language) != 0;
    Ok((!has_template(language.as_str()) && has_template(fallback)).then_some(fallback))
}

impl App {
    /// Renders a mail with that text and with example values.
    ///
    /// # Errors
    /// [`Rejection::Invalid`] for a text that such mails cannot have, [`Rejection::NoMail`] if the cluster has no URL.
    pub fn preview_mail(
        &self,
        rows: &View,
        account: AccountId,
        kind: TextKind,
        language: Label,
        text: MailText,
    ) -> Result<Preview, Failure> {
        text.check(kind, level::of(rows)?)?;
        let now = self.now(rows);
        let mail = Mail {
            id: NO_ITEM,
            user: None,
            to: Email::parse("ann@example.com")?,
            language: Some(language),
            content: Content::Sample { kind, text },
            created_at: now,
            expires_at: now,
            attempts: 0,
            state: MailState::Queued { next: now },
            answer: None,
        };
        let rendered = self.rendered(rows, account, &mail)?;
        let (text, html) = rendered.preview()?;
        Ok(Preview { subject: rendered.subject, text, html })
    }
}

/// No command has this id, so a link with it is invalid.
const NO_ITEM: ItemId = ItemId { revision: 0, number: 0 };

/// The sample as a mail of that kind, with example values.
pub(super) fn example(sample: &Mail, kind: TextKind) -> Result<Mail, Rejection> {
    let name = Label::parse("Phone")?;
    let content = match kind {
        TextKind::NewPassword => Content::NewPassword,
        TextKind::DirectoryPassword => Content::Notice(Notice::DirectoryPassword(Some(
            crate::domain::federation::ProviderId::parse("example")?,
        ))),
        TextKind::AddressRestored => Content::AddressRestored,
        TextKind::ConfirmAddress => Content::ConfirmAddress,
        TextKind::ConfirmSupport => Content::ConfirmSupport,
        TextKind::Invitation => Content::Invitation,
        TextKind::Registration => Content::Registration,
        TextKind::AddressChanged => Content::AddressChanged { now: Some(sample.to.clone()) },
        TextKind::AddressReplaced => Content::AddressReplaced,
        TextKind::UnconfirmedAddressChanged => Content::Notice(Notice::UnconfirmedAddressChanged),
        TextKind::PasswordChanged => Content::Notice(Notice::PasswordChanged),
        TextKind::AppPasswordCreated => {
            Content::Notice(Notice::AppPasswordCreated(Label::parse("Thunderbird")?))
        }
        TextKind::IdentityAdded => Content::Notice(Notice::IdentityAdded(Label::parse("Google")?)),
        TextKind::CredentialsRemoved => Content::Notice(Notice::CredentialsRemoved),
        TextKind::FactorAdded => Content::Notice(Notice::FactorAdded(name)),
        TextKind::FactorRemoved => Content::Notice(Notice::FactorRemoved(name)),
        TextKind::FactorsReset => Content::Notice(Notice::FactorsReset),
        TextKind::NewRecoveryCodes => Content::Notice(Notice::NewRecoveryCodes),
        TextKind::RecoveryCodeUsed => Content::Notice(Notice::RecoveryCodeUsed { left: 3 }),
        TextKind::CodesLocked => Content::Notice(Notice::CodesLocked),
        TextKind::SignInLocked => Content::Notice(Notice::SignInLocked),
        TextKind::NewSignIn => {
            let address = Some(Label::parse("192.0.2.1")?);
            Content::Notice(Notice::NewSignIn { agent: None, address })
        }
        TextKind::Test => Content::Test,
        TextKind::SignIn => Content::SignIn,
        TextKind::StepUpCode => Content::StepUpCode,
        TextKind::FirstPassword => Content::FirstPassword,
        TextKind::PasswordDemanded => Content::PasswordDemanded,
        TextKind::WebhookFails => Content::Notice(Notice::WebhookFails),
        TextKind::PoliciesSuspended => Content::Notice(Notice::PoliciesSuspended),
        TextKind::ReviewStarted | TextKind::ReviewReminder => Content::Notice(Notice::AccessReview {
            review: crate::domain::access_review::ReviewId(1),
            due_at: sample.expires_at,
            is_reminder: kind == TextKind::ReviewReminder,
        }),
        TextKind::AccessRequested => Content::Notice(Notice::AccessRequested(
            Label::parse("On-call")?,
            crate::domain::AccessRequestId::new(uuid::Uuid::nil()),
        )),
        TextKind::AccessActivated => {
            let group = crate::domain::GroupId::new(uuid::Uuid::nil());
            Content::Notice(Notice::AccessActivated(Label::parse("On-call")?, group))
        }
        TextKind::DirectoryStale => Content::Notice(Notice::DirectoryStale {
            provider: crate::domain::federation::ProviderId::parse("ldap")?,
            name: Label::parse("Company directory")?,
            cause: crate::domain::directory::ldap::freshness::StaleCause::Failed,
        }),
        TextKind::RetentionShortened => {
            Content::Notice(Notice::RetentionShortened { due_at: sample.expires_at })
        }
        TextKind::AccessApproved => Content::Notice(Notice::AccessApproved(Label::parse("On-call")?)),
        TextKind::AccessNotApproved => Content::Notice(Notice::AccessNotApproved(Label::parse("On-call")?)),
        TextKind::SignInAlert => Content::Notice(Notice::SignInAlert(Label::parse("192.0.2.1")?)),
        TextKind::DeactivationOverdue => {
            Content::Notice(Notice::DeactivationOverdue(ClientId::parse("wiki")?))
        }
        TextKind::ApprovalRequested => Content::Notice(Notice::ApprovalRequested),
        TextKind::ApprovalPending => Content::Notice(Notice::ApprovalPending),
        TextKind::ApprovalGranted => Content::Notice(Notice::ApprovalGranted),
        TextKind::ApprovalDenied => Content::Notice(Notice::ApprovalDenied),
    };
    let until = content.lifetime().map(|lifetime| sample.created_at.plus(lifetime));
    let expires_at = until.unwrap_or(sample.expires_at);
    Ok(Mail { id: NO_ITEM, content, expires_at, ..sample.clone() })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::Timestamp;

    #[test]
    fn an_example_is_of_the_kind_that_is_tried() {
        let at = Timestamp(1);
        let sample = Mail {
            id: NO_ITEM,
            user: None,
            to: Email::parse("ann@example.com").unwrap(),
            language: None,
            content: Content::Test,
            created_at: at,
            expires_at: at,
            attempts: 0,
            state: MailState::Queued { next: at },
            answer: None,
        };
        for kind in TextKind::ALL {
            assert_eq!(example(&sample, kind).unwrap().content.text_kind(), kind);
        }
    }
}
