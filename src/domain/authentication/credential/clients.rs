//! Which event revokes which credential of a client. As with the [table for users](super::table), every cause decides about every
//! kind, and the table in the manual is generated from this one.

use uuid::Uuid;

use crate::openid::client::ClientId;
use crate::openid::federated;
use crate::openid::logout::{self, Scope};
use crate::openid::secret;
use crate::{Context, Rejection};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Secrets,
    FederatedCredentials,
    /// With their tokens.
    Sessions,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    SecretRevoked,
    FederatedCredentialDeleted,
    ClientDisabled,
    ClientDeleted,
    ProfileSet,
}

/// Which credentials of a kind are revoked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Share {
    Keep,
    All,
    /// The credential that the event is about.
    Named,
    /// The sessions that the client has opened for itself with that credential, and those of exchanged tokens.
    Via,
}

impl Kind {
    pub const ALL: [Self; 3] = [Self::Secrets, Self::FederatedCredentials, Self::Sessions];
}

impl Cause {
    pub const ALL: [Self; 5] = [
        Self::SecretRevoked,
        Self::FederatedCredentialDeleted,
        Self::ClientDisabled,
        Self::ClientDeleted,
        Self::ProfileSet,
    ];

    /// What the event revokes of each kind in [`Kind::ALL`].
    #[rustfmt::skip]
    pub const fn shares(self) -> [Share; Kind::ALL.len()] {
        use Share::{All, Keep, Named, Via};
        match self {
            //                                   secrets federated sessions
            Self::SecretRevoked              => [Named,  Keep,     Keep],
            Self::FederatedCredentialDeleted => [Keep,   Named,    Via],
            Self::ClientDisabled             => [Keep,   Keep,     All],
            Self::ClientDeleted
            | Self::ProfileSet               => [All,    All,      All],
        }
    }
}

/// Revokes what `cause` revokes. `named` is the ID for [`Share::Named`]. Call it after the row of the client has changed.
pub(crate) fn revoke(
    context: &mut Context<'_>,
    client: &ClientId,
    cause: Cause,
    named: Option<Uuid>,
) -> Result<(), Rejection> {
    for (kind, share) in Kind::ALL.into_iter().zip(cause.shares()) {
        let is_meant = |id: Uuid| share == Share::All || named == Some(id);
        match (kind, share) {
            // Each use of a session asks for its credential: see `Basis`.
            (_, Share::Keep) | (Kind::Sessions, Share::Via) => {}
            // It also asks for its client. But an application must be told to end its own sessions.
            (Kind::Sessions, _) => {
                logout::notify(context, Scope::Client(client.clone()))?;
            }
            (Kind::Secrets, _) => {
                let secrets = secret::list(context.rows, context.account, client)?;
                for one in secrets.iter().filter(|one| is_meant(one.id.0)) {
                    secret::forget(context, client, one.id);
                }
            }
            (Kind::FederatedCredentials, _) => {
                let credentials = federated::list(context.rows, context.account, client)?;
                for one in credentials.iter().filter(|one| is_meant(one.id.0)) {
                    federated::forget(context, client, one.id);
                }
            }
        }
    }
    Ok(())
}
