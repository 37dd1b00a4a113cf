//! The key of the tenant: rotate and recover it.

use std::collections::BTreeMap;

use reqwest::Method;
use serde::{Deserialize, Serialize};

use super::wire::data;
use super::{AuthClient, Call, Client, Proof, Target, Write};
use crate::secret::Secret;
use crate::wire::{exposed, exposed_if_any};

/// The result of rotating the key.
#[derive(Clone, Debug, Deserialize)]
pub struct Rotated {
    /// The new key: create an [`AuthClient`] with it. The old key is no longer valid.
    pub new_key: Secret<String>,
    /// The number of transferred objects, by kind.
    #[serde(default)]
    pub migrated: BTreeMap<String, u64>,
}

/// The result of recovering the tenant.
#[derive(Clone, Debug, Deserialize)]
pub struct Recovered {
    /// The new key.
    pub client_key: Secret<String>,
    /// The rotate key for the next recovery; the used one is invalid.
    pub rotate_key: Secret<String>,
}

#[derive(Deserialize)]
struct RotateKey {
    rotate_key: Secret<String>,
}

#[derive(Serialize)]
struct Recover {
    #[serde(serialize_with = "exposed")]
    rotate_key: Secret<String>,
    #[serde(skip_serializing_if = "Option::is_none", serialize_with = "exposed_if_any")]
    new_client_key: Option<Secret<String>>,
}

impl AuthClient {
    /// Transfers the whole tenant to a new key. The call is not repeated if its outcome is unknown: then try the old
    /// key, and recover the tenant if that key is invalid.
    pub fn rotate_key(&self) -> Call<Rotated, Write> {
        self.write(Method::POST, Target::new("/api/keys/rotate"), data).only_if_not_done()
    }

    /// Returns the rotate key for recovering the tenant, `rrk_…`. It is only returned once.
    pub fn get_rotate_key(&self) -> Call<Secret<String>, Write> {
        let read = |raw| Ok(data::<RotateKey>(raw)?.rotate_key);
        self.write(Method::POST, Target::new("/api/keys/get_rotate_key"), read).only_if_not_done()
    }

    /// Sets a new key for the tenant of this rotate key: `new_client_key`, or a generated one. Does not need the
    /// tenant's current key.
    pub fn recover(
        client: &Client,
        rotate_key: impl Into<Secret<String>>,
        new_client_key: Option<Secret<String>>,
    ) -> Call<Recovered, Write> {
        let body = Recover { rotate_key: rotate_key.into(), new_client_key };
        let target = Target::new("/api/keys/recover");
        Call::writing(client, &Proof::Nobody, Method::POST, target, data).only_if_not_done().json(&body)
    }
}
