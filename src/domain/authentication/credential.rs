//! The credentials of users: everything that signs somebody in as a user. Those of clients follow the same pattern.
//!
//! | question | answered by |
//! |---|---|
//! | which event revokes which kind | [`table`] |
//! | the same for the credentials of clients | [`clients`] |
//! | whether a credential still holds, in any protocol | [`Basis`] |
//! | which removed ones a restore must leave out | `tombstone` |
//! | who may know a credential, apart from its user | [`origin`] |
//! | the same for service accounts and clients | [`machine`] |
//! | who may receive the codes of a client | `redirects` |
//! | what new rights revoke | `promotion` |
//! | what administrators see of the authors, and how they keep a credential | [`authorship`] |

pub mod authorship;
mod basis;
pub mod clients;
mod command;
pub mod machine;
pub mod origin;
pub(crate) mod promotion;
pub mod recovery;
pub(crate) mod redirects;
mod revocation;
pub mod ssh_key;
pub mod table;
pub(crate) mod tombstone;

pub use basis::{Basis, Lapse};
pub use command::CredentialCommand;
pub(crate) use revocation::{Bounds, Revocation, revoke, revoke_within};
pub use revocation::{LastingRevocation, last_lasting};
pub use table::Cause;
