//! The position between two parts of the list. It is not signed: a forged one only misleads its sender.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use conclave_scim::outbound::Bookmark;
use serde::{Deserialize, Serialize};

use crate::app::Failure;
use crate::domain::{ProvisioningId, Rejection};

#[derive(Serialize, Deserialize)]
pub(super) struct ListCursor {
    pub(super) connection: ProvisioningId,
    pub(super) bookmark: Bookmark,
    /// How many parts in a row have read nothing.
    pub(super) stalls: u8,
}

impl ListCursor {
    /// Without a text, it is the start.
    pub(super) fn parse(text: Option<&str>, connection: ProvisioningId) -> Result<Self, Rejection> {
        let Some(text) = text else {
            return Ok(Self { connection, bookmark: Bookmark::default(), stalls: 0 });
        };

        let bytes = URL_SAFE_NO_PAD.decode(text).unwrap_or_default();
        let cursor =
            serde_json::from_slice::<Self>(&bytes).ok().filter(|cursor| cursor.connection == connection);
        cursor.ok_or_else(|| Rejection::invalid("cursor", "is not from this list; start again without it"))
    }

    pub(super) fn encode(&self) -> Result<String, Failure> {
        let bytes = serde_json::to_vec(self).map_err(|_| Failure::Internal("a cursor cannot be encoded"))?;
        Ok(URL_SAFE_NO_PAD.encode(bytes))
    }
}
