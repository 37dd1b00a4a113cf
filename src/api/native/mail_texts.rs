//! The texts of the mails of an account, with a preview.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::{Answer, Api, Call, Operation, route};
use crate::api::reply;
use crate::api::signed::{Reader, WriteSettings, Writer, signed_command};
use crate::app::mail::{Preview, built_in_text, languages};
use crate::app::permit::ReadSettings;
use crate::domain::mail::outbox::MailCommand;
use crate::domain::mail::text::{self, MailText, TextKind};
use crate::domain::{AccountId, Action, Label, Rejection};

pub(super) fn operations() -> Vec<Operation> {
    let example = json!({
        "subject": "Welcome to {{site}}",
        "text": "We look forward to working with you.\n\n{{link}}\n\nQuestions? Ask the people at the front desk.",
    });
    vec![
        route!(GET "/v1/accounts/{account}/mail/texts/{kind}/{language}", Reader<ReadSettings> => show, kind, language)
            .read("getMailText", "Shows an email template")
            .about(KINDS)
            .gives::<MailTextView>(),
        route!(PUT "/v1/accounts/{account}/mail/texts/{kind}/{language}", Writer<WriteSettings> => set, kind, language)
            .write("setMailText", "Customizes an email template")
            .about(
                "Templates are plain text: each line is a paragraph. Placeholders such as `{{site}}` are filled \
                 in; `placeholders` lists the available ones. `{{link}}` becomes the button, and `{{code}}` the \
                 code. Where the template lists them, each must be on a line of its own, `{{code}}` directly \
                 below `{{link}}`. Your own links and email addresses are rejected, also in the subject.",
            )
            .takes::<NewMailText>(example.clone())
            .gives::<MailTextView>(),
        route!(DELETE "/v1/accounts/{account}/mail/texts/{kind}/{language}", Writer<WriteSettings> => reset, kind, language)
            .write("resetMailText", "Restores the built-in email template")
            .gives::<MailTextView>(),
        route!(POST "/v1/accounts/{account}/mail/texts/{kind}/{language}/preview", Writer<WriteSettings> => preview, kind, language)
            .write("previewMailText", "Previews an email template before you save it")
            .about("The link in the preview leads nowhere. With `send`, your own email address must be verified.")
            .takes::<TriedMailText>(example)
            .gives::<MailPreviewView>()
            .refuses(&[409]),
    ]
}

/// The event that causes each kind of mail.
const KINDS: &str = "\
| kind | sent when |
|---|---|
| `new_password` | somebody asks for a new password |
| `address_restored` | a user has taken an old e-mail address back, and needs a new password |
| `confirm_address` | a user enters an e-mail address |
| `invitation` | somebody is invited |
| `registration` | somebody registers on the pages |
| `approval_requested` | a registration needs approval; to the administrators |
| `approval_pending` | a user who awaits approval asks for a link or a code |
| `approval_granted` | an administrator has approved a registration |
| `approval_denied` | an administrator has deleted a user who awaited approval |
| `address_changed` | a user has another e-mail address; to the old one |
| `address_replaced` | the same, if an administrator has changed it |
| `unconfirmed_address_changed` | the same, if the user entered the old address and never confirmed it |
| `password_changed` | a password was changed |
| `factor_added`, `factor_removed` | a user has added or removed a second factor |
| `factors_reset` | an administrator has removed all second factors of a user |
| `new_recovery_codes`, `recovery_code_used` | recovery codes were created, or one was used |
| `codes_locked` | somebody entered the right password, or a code from a mail, and then several wrong codes |
| `sign_in_locked` | somebody entered several wrong passwords |
| `new_sign_in` | a user has signed in from a new IP address |
| `webhook_fails` | the receiver of a webhook has not answered for a day |
| `test` | an administrator tests whether mails arrive |
| `sign_in` | somebody asks for a code to sign in with |
| `step_up_code` | a user needs a code to add or change second factors on the hosted pages |
| `password_demanded` | an administrator demands a new password in the console |

";

#[derive(Serialize, ToSchema)]
#[schema(as = MailText)]
struct MailTextView {
    /// The subject line, with placeholders in double braces.
    subject: String,
    /// The body as plain text, with placeholders in double braces.
    text: String,
    /// Whether this is the built-in template, which the account has not customized.
    is_built_in: bool,
    /// The placeholders that the template can use in double braces.
    placeholders: Vec<&'static str>,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewMailText {
    /// The subject line, with placeholders in double braces.
    subject: String,
    /// The body as plain text, with placeholders in double braces.
    text: String,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct TriedMailText {
    /// The subject line, with placeholders in double braces.
    subject: String,
    /// The body as plain text, with placeholders in double braces.
    text: String,
    /// Also sends the email to you. Default: `false`.
    #[serde(default)]
    send: bool,
}

#[derive(Serialize, ToSchema)]
#[schema(as = MailPreview)]
struct MailPreviewView {
    /// The rendered subject line.
    subject: String,
    /// The plain text part.
    text: String,
    /// The HTML part.
    html: String,
}

async fn show(_: &Api, _: &Call, by: &Reader<ReadSettings>, kind: &str, language: &str) -> Answer {
    let Reader { signed, permit } = by;
    let (kind, language) = named(kind, language)?;
    shown(permit.rows(), signed.rows.revision(), permit.account(), kind, &language)
}

async fn set(api: &Api, call: &Call, by: &Writer<WriteSettings>, kind: &str, language: &str) -> Answer {
    let (kind, language) = named(kind, language)?;
    let NewMailText { subject, text } = call.json()?;
    let text = MailText { subject, text };
    let command = MailCommand::SetText { kind, language: language.clone(), text };
    change(api, call, by, command, kind, &language).await
}

async fn reset(api: &Api, call: &Call, by: &Writer<WriteSettings>, kind: &str, language: &str) -> Answer {
    let (kind, language) = named(kind, language)?;
    let command = MailCommand::ResetText { kind, language: language.clone() };
    change(api, call, by, command, kind, &language).await
}

async fn change(
    api: &Api,
    call: &Call,
    by: &Writer<WriteSettings>,
    command: MailCommand,
    kind: TextKind,
    language: &Label,
) -> Answer {
    let Writer { caller, request, .. } = by;
    let command = signed_command(call, caller, request, None, Action::Mail(command))?;
    let done = api.app.execute(&command, request).await?;
    shown(&done.view, done.revision, caller.account(), kind, language)
}

async fn preview(api: &Api, call: &Call, by: &Writer<WriteSettings>, kind: &str, language: &str) -> Answer {
    let Writer { caller, request, .. } = by;
    let (kind, language) = named(kind, language)?;
    let TriedMailText { subject, text, send } = call.json()?;
    let text = MailText { subject, text };
    let rows = if send {
        let command = MailCommand::TryText { kind, language: language.clone(), text: text.clone() };
        let command = signed_command(call, caller, request, None, Action::Mail(command))?;
        api.app.execute(&command, request).await?.view
    } else {
        api.app.rows_for(request).await?
    };
    let Preview { subject, text, html } =
        api.app.preview_mail(&rows, caller.account(), kind, language, text)?;
    Ok(reply::at(rows.revision(), StatusCode::OK, &MailPreviewView { subject, text, html }))
}

/// The kind and the language that a path names.
fn named(kind: &str, language: &str) -> Result<(TextKind, Label), Rejection> {
    let kind = TextKind::parse(kind)?;
    let all = || format!("mails are in {}", languages().collect::<Vec<_>>().join(", "));
    let tag = languages().find(|tag| *tag == language);
    Ok((kind, Label::parse(tag.ok_or_else(|| Rejection::invalid("language", &all()))?)?))
}

fn shown(rows: &View, revision: u64, account: AccountId, kind: TextKind, language: &Label) -> Answer {
    let own = text::find(rows, account, kind, language.as_str())?;
    let is_built_in = own.is_none();
    let MailText { subject, text } = own.unwrap_or_else(|| built_in_text(kind, language));
    let view = MailTextView { subject, text, is_built_in, placeholders: kind.names() };
    Ok(reply::at(revision, StatusCode::OK, &view))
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
