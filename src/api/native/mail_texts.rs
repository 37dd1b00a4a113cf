//! The email templates of an account, with a preview.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::{Operation, route};
use crate::app::mail::{Preview, built_in_text, fallback_language, languages};
use crate::app::permit::ReadSettings;
use crate::domain::mail::outbox::MailCommand;
use crate::domain::mail::text::{self, MailText, TextKind};
use crate::domain::{AccountId, Action, Label, Rejection, level, mail};
use crate::fields::{MailBodyText, MailSubjectText};
use crate::handler::{Json, Shown};
use crate::http::problem::Problem;
use crate::signed::{AnyWriter, Reader, WriteSettings, Writer};

pub(super) fn operations() -> Vec<Operation> {
    let example = json!({
        "subject": "Welcome to {{site}}",
        "text": "We look forward to working with you.\n\n{{link}}\n\nQuestions? Ask the people at the front desk.",
    });
    vec![
        route!(GET "/v1/accounts/{account}/mail/texts/{kind}/{language}" => show, kind, language)
            .read("getMailText", "Shows an email template")
            .about(KINDS),
        route!(PUT "/v1/accounts/{account}/mail/texts/{kind}/{language}" => set, kind, language)
            .write("setMailText", "Sets an email template in one language")
            .about(
                "Templates are plain text, and each line is a paragraph. `placeholders` lists the values that you can insert, such \
                 as `{{site}}`. `{{link}}` becomes the button and `{{code}}` the code: where they are listed, each needs its own \
                 line, `{{code}}` directly below `{{link}}`. URLs and email addresses are rejected; use `{{support}}` for a \
                 contact. An English or German template is also sent to users whose language has no template.",
            )
            .example(example.clone()),
        route!(DELETE "/v1/accounts/{account}/mail/texts/{kind}/{language}" => reset, kind, language)
            .write("resetMailText", "Resets an email template to the built-in text"),
        route!(POST "/v1/accounts/{account}/mail/texts/{kind}/{language}/preview" => preview, kind, language)
            .write("previewMailText", "Previews an email template without saving it")
            .about("The link in the preview does not work. `send` requires that your own email address is confirmed.")
            .example(example)
            .refuses(&[409]),
    ]
}

/// The event that causes each kind of email.
const KINDS: &str = "\
| kind | sent when |
|---|---|
| `new_password` | somebody requests a password reset |
| `address_restored` | a user undoes an address change, and needs a new password |
| `confirm_address` | a user enters an email address |
| `invitation` | somebody is invited |
| `first_password` | a user without a password is invited, or requests a password reset |
| `registration` | somebody registers on the hosted pages |
| `approval_requested` | a registration needs approval; to the administrators |
| `approval_pending` | a user who awaits approval asks for a link or a code |
| `approval_granted` | an administrator has approved a registration |
| `approval_denied` | an administrator has deleted a user who awaited approval |
| `address_changed` | a user changes their email address; to the old one |
| `address_replaced` | the same, if an administrator has changed it |
| `unconfirmed_address_changed` | the same, if the user entered the old address and never confirmed it |
| `password_changed` | a password was changed |
| `factor_added`, `factor_removed` | a user has added or removed an MFA factor |
| `app_password_created` | the user created an app password |
| `identity_added` | an identity at a provider was linked to an existing user |
| `credentials_removed` | a user got administrative rights, and lost the credentials that somebody else had set up |
| `factors_reset` | an administrator has removed all MFA factors of a user |
| `new_recovery_codes`, `recovery_code_used` | recovery codes were created, or one was used |
| `codes_locked` | somebody entered the right password, or a code from an email, and then several wrong codes |
| `sign_in_locked` | somebody entered several wrong passwords |
| `new_sign_in` | a user has signed in from a new IP address |
| `webhook_fails` | the endpoint of a webhook has failed for a day |
| `deactivation_overdue` | a provisioned application has not deactivated a user for an hour |
| `sign_in_alert` | failed sign-ins have raised an alert |
| `policies_suspended` | an operator has suspended the access policies for administration |
| `access_requested` | a user has requested a group; to its managers, or else to administrators |
| `access_approved` | a request for a group was approved |
| `access_not_approved` | a request for a group was denied, or has expired |
| `review_started` | an access review starts |
| `review_reminder` | an access review with open items is due in 3 days |
| `test` | an administrator tests the delivery |
| `sign_in` | somebody asks for a code to sign in with |
| `step_up_code` | a user needs a code to add or change MFA factors on the hosted pages |
| `password_demanded` | an administrator requires a new password in the console |
| `directory_password` | a user whose password is in an LDAP directory asks for a new one |

";

/// The template of one kind of email in one language.
#[derive(Serialize, ToSchema)]
#[schema(as = MailText)]
struct MailTextView {
    /// The subject, with placeholders.
    subject: String,
    /// The body, with placeholders. Each line is a paragraph.
    text: String,
    /// Whether this is the built-in text, because the account has no template in this language.
    is_built_in: bool,
    /// The language of the account's template that is sent instead of this built-in text: `en` or `de`. Missing if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    fallback_language: Option<&'static str>,
    /// The names that the template may contain in double braces.
    placeholders: Vec<&'static str>,
}

/// A template to save.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewMailText {
    /// The subject: one line, without `{{link}}`, `{{code}}` and `{{support}}`.
    pub(super) subject: MailSubjectText,
    /// The body, as plain text. Each line is a paragraph.
    pub(super) text: MailBodyText,
}

/// A template to preview.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct TriedMailText {
    /// The subject: one line, without `{{link}}`, `{{code}}` and `{{support}}`.
    subject: MailSubjectText,
    /// The body, as plain text. Each line is a paragraph.
    text: MailBodyText,
    /// Whether to also send the email to the caller. Default: `false`.
    #[serde(default)]
    send: bool,
}

/// An email with example values.
#[derive(Serialize, ToSchema)]
#[schema(as = MailPreview)]
struct MailPreviewView {
    /// The subject line, with the placeholders filled in.
    subject: String,
    /// The plain-text part.
    text: String,
    /// The HTML part, with the logo as a `data:` URL.
    html: String,
}

async fn show(by: Reader<ReadSettings>, kind: &str, language: &str) -> Result<Shown<MailTextView>, Problem> {
    let Reader { signed, permit } = &by;
    let (kind, language) = named(kind, language)?;
    shown(permit.rows(), signed.rows.revision(), permit.account(), kind, &language)
}

async fn set(
    by: Writer<WriteSettings>,
    kind: &str,
    language: &str,
    body: Json<'_, NewMailText>,
) -> Result<Shown<MailTextView>, Problem> {
    let (kind, language) = named(kind, language)?;
    let NewMailText { subject, text } = body.parse()?;
    let text = MailText { subject: subject.into(), text: text.into() };
    let command = MailCommand::SetText { kind, language: language.clone(), text };
    change(&by, command, kind, &language).await
}

async fn reset(
    by: Writer<WriteSettings>,
    kind: &str,
    language: &str,
) -> Result<Shown<MailTextView>, Problem> {
    let (kind, language) = named(kind, language)?;
    let command = MailCommand::ResetText { kind, language: language.clone() };
    change(&by, command, kind, &language).await
}

async fn change(
    by: &AnyWriter,
    command: MailCommand,
    kind: TextKind,
    language: &Label,
) -> Result<Shown<MailTextView>, Problem> {
    let done = by.execute(Action::Mail(command)).await?;
    shown(&done.view, done.revision, by.account(), kind, language)
}

async fn preview(
    by: Writer<WriteSettings>,
    kind: &str,
    language: &str,
    body: Json<'_, TriedMailText>,
) -> Result<Shown<MailPreviewView>, Problem> {
    let (kind, language) = named(kind, language)?;
    let TriedMailText { subject, text, send } = body.parse()?;
    let text = MailText { subject: subject.into(), text: text.into() };

    let rows = if send {
        let command = MailCommand::TryText { kind, language: language.clone(), text: text.clone() };
        by.execute(Action::Mail(command)).await?.view
    } else {
        by.read_rows().await?
    };
    if !mail::is_configured(&rows)? {
        return Err(Rejection::NoMail.into());
    }
    let Preview { subject, text, html } = by.app.preview_mail(&rows, by.account(), kind, language, text)?;
    Ok(Shown::new(rows.revision(), &MailPreviewView { subject, text, html }))
}

/// The kind and the language that a path names.
pub(super) fn named(kind: &str, language: &str) -> Result<(TextKind, Label), Rejection> {
    let kind = TextKind::parse(kind)?;
    let all = || format!("emails are in {}", languages().collect::<Vec<_>>().join(", "));
    let tag = languages().find(|tag| *tag == language);
    Ok((kind, Label::parse(tag.ok_or_else(|| Rejection::invalid("language", &all()))?)?))
}

fn shown(
    rows: &View,
    revision: u64,
    account: AccountId,
    kind: TextKind,
    language: &Label,
) -> Result<Shown<MailTextView>, Problem> {
    let own = text::find(rows, account, kind, language.as_str())?;
    let is_built_in = own.is_none();
    let MailText { subject, text } = own.unwrap_or_else(|| built_in_text(kind, language));
    let fallback_language = fallback_language(rows, account, kind, language)?;
    let view = MailTextView {
        subject,
        text,
        is_built_in,
        fallback_language,
        placeholders: kind.names(level::of(rows)?),
    };
    Ok(Shown::new(revision, &view))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_kind_is_explained() {
        for kind in TextKind::ALL {
            assert!(KINDS.contains(&format!("`{}`", kind.name())), "{kind:?}");
        }
    }
}
