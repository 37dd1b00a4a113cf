//! Explains in one sentence why a user cannot sign in, with the button that solves the problem.

use super::parts::{Button, password_button};
use super::{About, activity};
use crate::app::console::access::Obstacle;
use crate::domain::mail::link::{self, Purpose};
use crate::domain::user::UserStatus;
use crate::domain::{Action, Timestamp, directory, readable};
use crate::http::problem::Problem;
use crate::time::Moment;

/// The sentence consists of `what`, `by`, `more` and `at`.
pub(super) struct Why {
    /// Whether the user is locked out, and has not only typed a wrong password.
    pub(super) is_out: bool,
    /// The class of the note.
    pub(super) tone: &'static str,
    pub(super) what: String,
    pub(super) by: Option<String>,
    pub(super) more: String,
    pub(super) at: Option<Moment>,
    pub(super) remedy: Option<Button>,
}

impl Why {
    pub(super) fn new(about: &About<'_>, obstacle: Obstacle) -> Result<Self, Problem> {
        let at = |at: Timestamp| Some(about.moment(at));
        let out = |what: &str, more: String, at, remedy| Self {
            is_out: true,
            tone: "bad",
            what: what.to_owned(),
            by: None,
            more,
            at,
            remedy,
        };
        let warning =
            |what, more, remedy| Self { is_out: false, tone: "warn", what, by: None, more, at: None, remedy };
        let (rows, account, user) = (about.permit.rows(), about.permit.account(), about.user.id);
        if let Some(id) = directory::users::disabled_by(rows, account, user)?
            && let Some(row) = directory::find(rows, account, id)?
        {
            let why =
                out("Disabled", ". Only that directory can enable the user again".to_owned(), None, None);
            return Ok(Self { by: Some(row.value.name.to_string()), ..why });
        }
        Ok(match obstacle {
            Obstacle::AccountClosed { at: since } => {
                out("The account was closed", String::new(), at(since), None)
            }
            Obstacle::AwaitsApproval { since } => {
                out("Pending approval", ", registered".to_owned(), at(since), enabling(about, "Approve")?)
            }
            Obstacle::Disabled { by: None } => {
                out("Disabled", String::new(), None, enabling(about, "Enable")?)
            }
            Obstacle::Disabled { by: Some((actor, since)) } => {
                let name = activity::name_of(about, &actor)?;
                let why = out("Disabled", String::new(), at(since), enabling(about, "Enable")?);
                Self { by: Some(name), ..why }
            }
            Obstacle::Locked { until, failures, from, is_open_to_known } => {
                let (tries, from) = (counted(failures, "wrong password"), source(&from));
                let spared =
                    if is_open_to_known { ", except where the user has signed in before" } else { "" };
                let more = format!(" after {tries}{from}{spared}. The lockout expires");
                out("Locked out", more, at(until), unlocking(about)?)
            }
            Obstacle::CodesLocked { until: Some(until), from } => {
                let more = format!(" after too many wrong codes{}. The lockout expires", source(&from));
                out("Locked out", more, at(until), unlocking(about)?)
            }
            Obstacle::CodesLocked { until: None, from } => {
                let more = format!(" after 100 wrong codes{}, until unlocked", source(&from));
                out("Locked out", more, None, unlocking(about)?)
            }
            Obstacle::NoPassword => match link::newest(rows, account, user, Purpose::NewPassword, about.now)?
            {
                Some((_, issued)) => {
                    let more = format!(". The link for {} expires", readable(issued.email.as_str()));
                    let remedy = password_button(about)?.map(offer_new_link);
                    Self {
                        tone: "info",
                        ..out("Has not chosen a password yet", more, at(issued.expires_at), remedy)
                    }
                }
                None => out("No password is set", String::new(), None, password_button(about)?),
            },
            Obstacle::PasswordExpired { set_at } => {
                let more = ": the sign-in page asks for a new one. It was set".to_owned();
                out("The password has expired", more, at(set_at), password_button(about)?)
            }
            Obstacle::FactorMissing { since } => {
                let more = ": the sign-in page asks for a factor, and the API rejects sign-ins. The requirement took effect";
                out("MFA is required but not set up", more.to_owned(), at(since), None)
            }
            Obstacle::WrongPasswords { failures, from } => {
                let more = format!(" in a row{}", source(&from));
                warning(counted(failures, "wrong password"), more, password_button(about)?)
            }
            Obstacle::WrongCodes { failures, from } => {
                let more = format!(" in a row{}. The clock of the phone may be wrong", source(&from));
                warning(counted(failures, "wrong code"), more, None)
            }
        })
    }
}

/// Everybody mistypes once or twice, so that is not worth a banner.
pub(super) const fn is_typo(obstacle: &Obstacle) -> bool {
    matches!(
        obstacle,
        Obstacle::WrongPasswords { failures: 0..=2, .. } | Obstacle::WrongCodes { failures: 0..=2, .. }
    )
}

fn offer_new_link(mut button: Button) -> Button {
    button.label = if button.verb.starts_with("mail") { "Send a new link" } else { "Create a new link" };
    button
}

fn enabling(about: &About<'_>, label: &'static str) -> Result<Option<Button>, Problem> {
    let action = Action::SetUserStatus { user: about.user.id, status: UserStatus::Active };
    Ok(about.may(&action)?.then_some(Button { verb: "enable", label }))
}

fn unlocking(about: &About<'_>) -> Result<Option<Button>, Problem> {
    let action = Action::Unlock { user: about.user.id };
    Ok(about.may(&action)?.then_some(Button { verb: "unlock", label: "Unlock" }))
}

fn counted(count: u32, what: &str) -> String {
    if count == 1 { format!("1 {what}") } else { format!("{count} {what}s") }
}

/// The IP addresses as a part of a sentence.
fn source(addresses: &[String]) -> String {
    match addresses {
        [] => String::new(),
        [one] => format!(" from {one}"),
        [one, other] => format!(" from {one} and {other}"),
        [one, others @ ..] => format!(" from {one} and {} other IP addresses", others.len()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_few_addresses_are_named_and_more_are_counted() {
        for (count, text) in [
            (0, ""),
            (1, " from 10.0.0.0"),
            (2, " from 10.0.0.0 and 10.0.0.1"),
            (4, " from 10.0.0.0 and 3 other IP addresses"),
        ] {
            let addresses: Vec<String> = (0..count).map(|last| format!("10.0.0.{last}")).collect();
            assert_eq!(source(&addresses), text);
        }
        assert_eq!(counted(1, "wrong code"), "1 wrong code");
        assert_eq!(counted(5, "wrong code"), "5 wrong codes");
    }
}
