//! Which addresses emails can be sent to. This rule is stricter than [`Email`], which also holds addresses that only name a user.

use lettre::Address;

use crate::domain::{Action, Command, Effect, Email, Read, Rejection, mail};

/// The address as SMTP needs it.
pub(super) fn address(email: &Email) -> Result<Address, Rejection> {
    let rule = "no email can be sent to this address: check it for a misplaced dot, comma or bracket";
    let invalid = || Rejection::invalid("email", rule);
    let (user, domain) = email.as_str().rsplit_once('@').ok_or_else(invalid)?;

    // lettre rejects an underscore in a host name, but company networks have such names.
    Address::new(user, domain.replace('_', "x")).map_err(|_| invalid())?;
    Ok(Address::new_dangerous(user, domain))
}

/// Rejects an address to which an email would be queued, and then fail. A cluster without an SMTP server accepts all.
///
/// # Errors
/// [`Rejection::Invalid`] for the field `email`.
pub fn check(rows: &dyn Read, email: &Email) -> Result<(), Rejection> {
    if mail::is_configured(rows)? { address(email).map(drop) } else { Ok(()) }
}

/// The same for all new addresses that a command sends a link to.
pub(in crate::app) fn check_command(rows: &dyn Read, command: &Command) -> Result<(), Rejection> {
    for effect in command.action.each().iter().flat_map(Action::effects) {
        if let Effect::SendsEmailTo(email) = effect {
            check(rows, email)?;
        }
    }
    Ok(())
}
