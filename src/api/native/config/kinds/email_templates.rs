//! The section `email_templates`.

use serde_json::{Value, json};

use crate::app::mail::languages;
use crate::domain::authority::permission;
use crate::domain::configuration::Object;
use crate::domain::mail::outbox::MailCommand;
use crate::domain::mail::text::{self, MailText, TextKind};
use crate::domain::{Action, Label};
use crate::http::problem::Problem;
use crate::native::config::entry::{Entry, Item};
use crate::native::config::kind::{Kind, Scope, Section, Steps};
use crate::native::config::schema::Schema;
use crate::native::mail_texts::{NewMailText, named};

pub(super) struct EmailTemplates;

impl Kind for EmailTemplates {
    fn section(&self) -> Section {
        Section {
            name: "email_templates",
            about: "Email templates, by kind and language, such as `invitation/en`.",
            is_single: false,
            permissions: &[permission::READ_SETTINGS],
        }
    }

    fn schema(&self) -> Schema {
        Schema::of::<NewMailText>()
    }

    fn has(&self, object: &Object) -> bool {
        matches!(object, Object::EmailTemplate(..))
    }

    fn read(&self, scope: Scope<'_>) -> Result<Vec<Entry>, Problem> {
        let mut entries = Vec::new();
        for kind in TextKind::ALL {
            for language in languages() {
                if let Some(MailText { subject, text }) =
                    text::find(scope.rows, scope.account, kind, language)?
                {
                    let (name, object) = (
                        format!("{}/{language}", kind.name()),
                        Object::EmailTemplate(kind, Label::parse(language)?),
                    );
                    entries.push(Entry::new(
                        &name,
                        Some(object),
                        json!({"subject": subject, "text": text}),
                        &Value::Null,
                    ));
                }
            }
        }
        Ok(entries)
    }

    fn write(&self, _: Scope<'_>, item: Item<'_>) -> Result<Steps, Problem> {
        let (kind, language) = item.name.split_once('/').ok_or_else(|| {
            Problem::bad_request(
                "invalid_value",
                "the name must be a kind and a language, such as `invitation/en`",
            )
        })?;
        let ((kind, language), NewMailText { subject, text }) = (named(kind, language)?, item.parse()?);
        let text = MailText { subject: subject.into(), text: text.into() };
        Ok(vec![Action::Mail(MailCommand::SetText { kind, language, text })].into())
    }
}
