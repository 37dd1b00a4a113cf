//! Caches the documents that applications read first, metadata and keys, until a row changes on which they depend.

use std::sync::Arc;

use bytes::Bytes;
use conclave_cluster::state::View;
use serde_json::Value;

use super::seen::id_of;
use crate::app::App;
use crate::app::cache::Cache;
use crate::domain::{AccountId, Lifetime, Timestamp, openid};

/// The kind of a document.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Document {
    /// Its metadata (OpenID Connect Discovery 1.0; RFC 8414).
    Metadata,
    /// The same for its realm issuer.
    RealmMetadata,
    /// Its public keys (RFC 7517).
    Keys,
}

/// A document as it is sent.
pub struct Published {
    pub text: Bytes,
    /// The `ETag`: it changes with the text.
    pub tag: String,
    revisions: Vec<Option<u64>>,
    made_at: Timestamp,
}

pub(super) type AllPublished = Cache<(AccountId, Document), Published, MOST>;

/// The maximum number of cached documents.
const MOST: usize = 10_000;
/// Also limited by time, because old keys leave the key set without a change of the rows.
const KEPT: Lifetime = Lifetime::from_secs(60);

impl App {
    /// The cached document, if nothing has changed since it was created.
    pub fn published(&self, view: &View, account: AccountId, document: Document) -> Option<Arc<Published>> {
        let found = self.openid.published.get((account, document))?;
        let is_new = self.now(view) < found.made_at.plus(KEPT);
        (is_new && found.revisions == openid::revisions(view, account)).then_some(found)
    }

    /// Caches the current document, unless it is an empty key set.
    pub fn publish(
        &self,
        view: &View,
        account: AccountId,
        document: Document,
        value: &Value,
    ) -> Arc<Published> {
        let text = value.to_string();
        let published = Arc::new(Published {
            tag: format!("\"{}\"", uuid::Uuid::from_bytes(id_of(&[&text])).simple()),
            text: text.into(),
            revisions: openid::revisions(view, account),
            made_at: self.now(view),
        });
        // The first keys must be found at once, also on a node that has not applied them yet.
        if document == Document::Keys && openid::key::revisions(view, account).is_empty() {
            return published;
        }
        self.openid.published.insert((account, document), Arc::clone(&published));
        published
    }
}
