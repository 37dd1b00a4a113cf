//! Data of the cluster itself, which belongs to no account: its sealed secrets, and the offer to set it up.

use serde::{Deserialize, Serialize};

use crate::rows::tables;
use crate::{AccountId, Context, Lifetime, Read, Rejection, Reply, Sealed, SecretHash, Stored, Timestamp};

/// Secrets that all nodes share. The first leader installs them. They never change; they are only sealed again,
/// see [`crate::reseal`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterSecrets {
    /// The seed of the ids and secrets that are generated for a request with an idempotency key: a retry on any
    /// node generates the same ones.
    pub mint_key: Sealed,
}

/// Allows the holder of the secret to create the first administrator. There is only one first administrator, so
/// the secret works once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetupOffer {
    pub secret: SecretHash,
    pub expires_at: Timestamp,
}

/// The current setup offer, if there is one. It may have expired.
pub fn setup_offer(rows: &dyn Read) -> Result<Option<Stored<SetupOffer>>, Rejection> {
    tables::SETUP_OFFER.get(rows, &[])
}

/// Stores a new setup offer, which replaces the one before.
pub(crate) fn offer_setup(
    context: &mut Context<'_>,
    secret: SecretHash,
    good_for: Lifetime,
) -> Result<Reply, Rejection> {
    if context.account != AccountId::CLUSTER {
        return Err(Rejection::Misplaced("setting up belongs to the cluster".to_owned()));
    }
    let offer = SetupOffer { secret, expires_at: context.at.plus(good_for) };
    tables::SETUP_OFFER.put(context.rows, &[], &offer)?;
    Ok(Reply::Done)
}

/// The cluster's secrets, if they are installed.
pub fn secrets(rows: &dyn Read) -> Result<Option<Stored<ClusterSecrets>>, Rejection> {
    tables::CLUSTER_SECRETS.get(rows, &[])
}

pub(crate) fn install(context: &mut Context<'_>, new: &ClusterSecrets) -> Result<Reply, Rejection> {
    if context.account != AccountId::CLUSTER {
        return Err(Rejection::Misplaced("secrets belong to the cluster".to_owned()));
    }
    if secrets(context.rows)?.is_some() {
        return Ok(Reply::Changed(false));
    }
    tables::CLUSTER_SECRETS.put(context.rows, &[], new)?;
    Ok(Reply::Changed(true))
}
