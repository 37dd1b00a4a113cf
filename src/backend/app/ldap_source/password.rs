//! Has a server verify a user's password.

use conclave_ldap::ResultCode;

use super::connection::describe;
use super::server::Server;
use super::{Fault, Step};
use crate::auth::password::Password;

/// What the server says about a user's password.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Bound {
    Right,
    Wrong,
    /// It is right, but must be changed first.
    Expired,
}

impl Server<'_> {
    /// Binds as a person, on a connection of its own: this one must keep its rights.
    pub(super) async fn check_password(&mut self, dn: &str, password: &Password) -> Result<Bound, Fault> {
        // The server has never seen the normalized form.
        let typed = password.as_typed().unwrap_or_else(|| password.clone());
        // An empty password is an anonymous bind, which succeeds. Some servers end a password at its first zero byte.
        if dn.is_empty() || typed.expose().is_empty() || typed.expose().contains('\0') {
            return Ok(Bound::Wrong);
        }
        let mut own = self.open_connection().await?;
        let result = own.bind(dn, typed.expose().as_bytes()).await.map_err(|fault| self.failed(&fault))?;
        own.close().await;
        // Active Directory: "password expired" and "must change password".
        let is_expired = ["data 532", "data 773"].iter().any(|code| result.message.contains(code));
        match result.code {
            ResultCode::SUCCESS => Ok(Bound::Right),
            ResultCode::INVALID_CREDENTIALS if is_expired => Ok(Bound::Expired),
            // With the last three, servers report entries that are locked or have no password.
            ResultCode::INVALID_CREDENTIALS
            | ResultCode::INAPPROPRIATE_AUTHENTICATION
            | ResultCode::CONSTRAINT_VIOLATION
            | ResultCode::UNWILLING_TO_PERFORM => Ok(Bound::Wrong),
            _ => Err(self.failed(&Step::Bind.fault(format!("for a user, {}", describe(&result))))),
        }
    }
}
