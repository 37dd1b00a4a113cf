//! The rules for new passwords in this API.

use crate::Api;
use crate::app::passwords::WantedPassword;
use crate::auth::password::Password;
use crate::domain::policy::PasswordPolicy;

/// A new password under Keystone's policy, with the minimum length from the settings of this node. The policy applies
/// unless the account has its own.
pub(crate) fn wanted(api: &Api, password: Password) -> WantedPassword {
    let least = api.app.settings().keystone.password_min_length;
    let min_chars = u8::try_from(least).unwrap_or(PasswordPolicy::MAX_CHARS);
    WantedPassword { password, of_surface: PasswordPolicy { min_chars, ..PasswordPolicy::KEYSTONE } }
}
