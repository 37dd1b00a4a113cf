//! The credentials of users: everything that signs somebody in as a user.
//!
//! | question | answered by |
//! |---|---|
//! | which event revokes which kind | [`table`] |
//! | whether a credential still holds, in any protocol | [`Basis`] |
//! | who may know a credential, apart from its user | [`origin`] |
//! | what new rights revoke | `promotion` |

mod basis;
mod command;
pub mod origin;
pub(crate) mod promotion;
pub mod recovery;
mod revocation;
pub mod table;

pub use basis::{Basis, Lapse};
pub use command::CredentialCommand;
pub(crate) use revocation::{Bounds, Revocation, revoke, revoke_within};
pub use revocation::{LastingRevocation, last_lasting};
pub use table::Cause;
