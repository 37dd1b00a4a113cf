//! Reads a client as the API shows it.

use serde_json::Value;

/// The client, or a part of it. An absent member is `null`.
#[derive(Clone, Copy)]
pub(super) struct Body<'b>(pub(super) &'b Value);

impl<'b> Body<'b> {
    pub(super) fn get(self, key: &str) -> Self {
        Self(self.0.get(key).unwrap_or(&Value::Null))
    }

    pub(super) fn has(self, key: &str) -> bool {
        !self.get(key).0.is_null()
    }

    pub(super) fn is_on(self, key: &str) -> bool {
        self.get(key).0.as_bool() == Some(true)
    }

    pub(super) fn text(self, key: &str) -> Option<&'b str> {
        self.get(key).0.as_str()
    }

    pub(super) fn list(self, key: &str) -> Vec<&'b str> {
        self.get(key).0.as_array().into_iter().flatten().filter_map(Value::as_str).collect()
    }
}
