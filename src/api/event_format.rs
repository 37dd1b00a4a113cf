//! Adds names to audit records, in the same way for pages, feeds and webhooks.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::ToSchema;

use crate::app::record::{ChangeView, NameView, RecordView};
use crate::app::webhooks::{Content, Event};
use crate::domain::audit::AuditRecord;
use crate::domain::webhook::Options;
use crate::domain::{AccountId, Rejection};
use crate::ocsf::OcsfEvent;
use crate::sentence::names::{Kind, Name, Names};
use crate::sentence::{Sentence, changes};

/// The format of events.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum EventFormat {
    /// Audit records.
    #[default]
    Conclave,
    /// Events of the Open Cybersecurity Schema Framework.
    Ocsf,
}

impl EventFormat {
    pub const fn of(options: Options) -> Self {
        if options.is_ocsf { Self::Ocsf } else { Self::Conclave }
    }

    pub const fn is_ocsf(self) -> bool {
        matches!(self, Self::Ocsf)
    }
}

/// The body for a webhook that has names.
pub fn write_webhook_body(
    rows: &View,
    account: AccountId,
    options: Options,
    event: &Event,
) -> Result<Value, Rejection> {
    let names = Names::of_webhooks(rows, account);

    Ok(match &event.content {
        _ if options.is_ocsf => json!(OcsfEvent::of_delivery(&names, account, event)?),
        Content::Record(record) => event.wrap(&json!(describe(&names, AuditRecord::clone(record))?)),
        Content::Notice { .. } => event.plain_body(),
    })
}

/// A record with its sentence, its changes, its actor and its targets.
pub(crate) fn describe(names: &Names<'_>, record: AuditRecord) -> Result<RecordView, Rejection> {
    let sentence = Sentence::new(names, &record)?;
    let texts = sentence.changes.changes.iter().map(changes::to_text);
    let stored = changes::read(&record).changes.into_iter();

    Ok(RecordView {
        description: Some(sentence.text()),
        changes: Some(stored.zip(texts).map(|(change, text)| ChangeView::new(change, text)).collect()),
        actor: Some(view_name(&sentence.actor)),
        targets: Some(sentence.targets.iter().map(view_name).collect()),
        ..RecordView::new(record)
    })
}

pub(crate) fn view_name(name: &Name) -> NameView {
    let noun = if name.kind == Kind::Anonymous { "anonymous" } else { name.kind.noun() };
    NameView {
        r#type: noun.replace(' ', "_"),
        id: name.id.clone(),
        name: name.text.clone(),
        login: (!name.login.is_empty()).then(|| name.login.clone()),
    }
}
