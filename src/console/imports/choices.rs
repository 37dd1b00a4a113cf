//! The options of the import form. They travel in URLs, so that the form comes back filled in. Secrets are not among them.

use std::collections::BTreeMap;

use crate::api::native::imports::{ImportQuery, Upload};
use crate::domain::import::Plan;
use crate::http::query;

/// The fields that have a value, by the names that the API gives them.
pub(super) struct Choices(BTreeMap<&'static str, String>);

const NAMES: [&str; 12] = [
    "columns",
    "format",
    "invite",
    "lazy",
    "match",
    "only",
    "only_connection",
    "plain_passwords",
    "prune",
    "source",
    "trust_emails",
    "update",
];
/// Proxies reject long URLs.
const MAX_BYTES_IN_URL: usize = 1_000;

impl Choices {
    pub(super) fn of_upload(upload: &Upload) -> Self {
        Self::of(|name| upload.field(name).map(str::to_owned))
    }

    pub(super) fn of_query(text: &str) -> Self {
        Self::of(|name| query::split_off(text, name).0.pop())
    }

    fn of(value: impl Fn(&str) -> Option<String>) -> Self {
        let given = NAMES.into_iter().filter_map(|name| Some((name, value(name)?)));
        Self(given.filter(|(_, text)| !text.is_empty()).collect())
    }

    /// Adds the options that an import has stored. Those about reading its files are not stored.
    pub(super) fn with(mut self, plan: &Plan) -> Self {
        let mode = plan.mode;
        for (name, is_on, value) in [
            ("invite", mode.invites, "true"),
            ("lazy", mode.is_lazy, "true"),
            ("match", mode.matches_email, "email"),
            ("trust_emails", mode.trusts_emails, "true"),
            ("update", mode.updates, "true"),
        ] {
            if is_on {
                self.0.insert(name, value.to_owned());
            }
        }
        self.0.extend(plan.source.name.as_ref().map(|name| ("source", name.to_string())));
        self
    }

    pub(super) fn without(mut self, name: &str) -> Self {
        self.0.remove(name);
        self
    }

    pub(super) fn into_pairs(self) -> Vec<(&'static str, String)> {
        self.0.into_iter().collect()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    pub(super) fn text(&self, name: &str) -> &str {
        self.0.get(name).map_or("", String::as_str)
    }

    /// The path with these options as its query.
    pub(super) fn after(&self, path: &str) -> String {
        let short = self.0.iter().filter(|(_, text)| text.len() <= MAX_BYTES_IN_URL);
        let pairs: Vec<(&str, &str)> = short.map(|(name, text)| (*name, text.as_str())).collect();
        if pairs.is_empty() { path.to_owned() } else { format!("{path}?{}", query::encode(&pairs)) }
    }

    pub(super) fn for_api(&self, is_dry_run: bool) -> ImportQuery {
        let text = |name: &str| self.0.get(name).cloned();
        ImportQuery {
            dry_run: Some(is_dry_run),
            file_name: None,
            format: text("format"),
            source: text("source"),
            matching: text("match"),
            update: Some(self.has("update")),
            prune: Some(self.has("prune")),
            only: text("only"),
            only_connection: text("only_connection"),
            plain_passwords: Some(self.has("plain_passwords")),
            trust_emails: Some(self.has("trust_emails")),
            lazy: Some(self.has("lazy")),
            invite: Some(self.has("invite")),
        }
    }
}
