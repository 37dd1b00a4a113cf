//! The sentences of a report, and those that say why an import has ended.

use super::Failure;
use crate::domain::Rejection;
use crate::domain::import::report::{Part, Reason};
use crate::domain::import::{Lost, State, Stop};

/// What happened to a line, and what to do.
pub fn reason(reason: &Reason) -> String {
    let sentence = match reason {
        Reason::Stated { detail, .. } => detail,
        Reason::EmailTaken => {
            "A user here has this email address. If the source has recreated that user with a new ID, delete the old one \
             here permanently, and import again. Otherwise, to give that user the groups and roles, import with `match=email`."
        }
        Reason::NameTaken => {
            "A user here has this username. If the source has recreated that user with a new ID, delete the old one here \
             permanently, and import again. Otherwise rename one of the two."
        }
        Reason::NotMatched => {
            "A user here has this email address, but is an administrator or has not verified it. Assign groups and roles by hand."
        }
        Reason::IdReused => {
            "An earlier import brought another user with this ID. If the file is from another system, give it a name with `source`. \
             If it is the same person, change the email address here first."
        }
        Reason::DeletedHere => "This user was imported and then deleted here, and stays deleted.",
        Reason::DefinitionDeletedHere => {
            "This group or role was imported and then deleted here, and stays deleted. To import its members, create it again."
        }
        Reason::ActiveHere => {
            "The user is disabled in the file, but active here. Import with `update`, or if that is set, disable the user by hand."
        }
        Reason::EndsLaterHere => {
            "The file has an end date for this user or a membership, but here it is later or missing. Import with `update`, or \
             if that is set, change the date by hand."
        }
        Reason::Followed(lost) => return describe_followed(lost),
        Reason::Unfollowed(lost) => {
            let advice = if lost.is_credential() || *lost == Lost::Settings {
                "Change it by hand"
            } else {
                "Import with `prune`, or if that is set, change it by hand"
            };
            return format!("{} That is not applied here. {advice}.", describe_loss(lost));
        }
        Reason::ClientChanged => {
            "The client's settings, secret or roles differ from the file, and stay as they are. Compare them by hand."
        }
        Reason::SyncedFirst { is_weaker: true } => {
            "A sync has already created this user, with another `sub` and without the second factor or the disabled status. Unless \
             another line says `not_updated`, the user now has to set up MFA, or is disabled. To keep the ID and the factor, disable \
             the LDAP provider, delete this user, and import again."
        }
        Reason::SyncedFirst { is_weaker: false } => {
            "A sync has already created this user, with another `sub`. To keep the old one, disable the LDAP provider, delete this \
             user, and import again."
        }
        Reason::OnlyDisabled => "The user is disabled as this line says, although the line is skipped.",
        Reason::LoginDiffers => {
            "An earlier import brought this ID with another username or email address, so both count as one user. If the file \
             is from another system, give it a name with `source`."
        }
        Reason::LegacyIdTaken => {
            "Another user has or had this user's ID. Applications get a new `sub` for this user."
        }
        Reason::Administrative(name) => {
            return format!(
                "`{name}` exists here and makes its members administrators, so it is not assigned. If it means something else \
                 at the source, rename it there, or import into an account without it. Assign it only to those who should \
                 administer this account."
            );
        }
        Reason::NotUpdated => {
            "An import does not update its author, an operator, or a user whom a directory manages."
        }
        Reason::PasswordChangedHere => {
            "The password was changed or removed here, so that of the file is not imported."
        }
        Reason::DisabledHere => "The user was disabled here, and stays disabled.",
        Reason::PosixNumberLeftOut => {
            "The POSIX number of the file was assigned here before, or this user or group has another one. Change the owner of its files."
        }
        Reason::Rejected { part, name, rejection } => {
            let what = match part {
                Part::Role => format!("The role `{name}` is left out"),
                Part::Group => format!("The group `{name}` is left out"),
                Part::Attributes if !name.is_empty() => format!("A {name} is left out"),
                Part::Attributes => "The attributes are left out".to_owned(),
                Part::Identity => format!("The identity at `{name}` is left out"),
                Part::Factor => "An authenticator app is left out".to_owned(),
                Part::Update => "The user is not updated".to_owned(),
                Part::Organization => format!("The organization `{name}` is left out"),
                Part::Domain => format!("The domain `{name}` is not verified"),
                Part::Client => "The client is left out".to_owned(),
            };
            return format!("{what}: {}.", rejection.clone().reworded());
        }
    };
    sentence.to_owned()
}

fn describe_followed(lost: &Lost) -> String {
    const REMOVED: &str = "The source has removed or replaced this email address, so it is removed here.";

    if *lost == Lost::Email {
        format!("{REMOVED} The user has none now.")
    } else if let Lost::OnlyLogin(id) = lost {
        format!("{REMOVED} It was the only login: give the user {id} a new address or username.")
    } else if *lost == Lost::ClientCredential {
        "The client is disabled, because it has a certificate, key or secret that the source does not have. Replace or \
         remove that, then enable the client."
            .to_owned()
    } else {
        format!("{} The update does the same here.", describe_loss(lost))
    }
}

fn describe_loss(lost: &Lost) -> String {
    let change = match lost {
        Lost::Password => "revoked the imported password",
        Lost::UnsaltedPassword => {
            "perhaps changed the password: a hash without a salt cannot be compared after a sign-in"
        }
        Lost::Email | Lost::OnlyLogin(_) => "replaced or removed the imported email address",
        Lost::ClientCredential => "replaced or removed a certificate, key or secret of the client",
        Lost::App => "changed the user's authenticator apps",
        Lost::ClientSecret => "replaced or removed the client's secret",
        Lost::ClientKeys => "replaced or removed the client's keys",
        Lost::User => "ended the access of this user, who is no longer in the files",
        Lost::Client => "ended the access of this client",
        Lost::ServiceAccount => "turned off the client's service account",
        Lost::Settings => "other settings or credentials for this client, which may admit less",
        Lost::Identity(name) => return format!("The source has unlinked the identity at `{name}`."),
        Lost::Role(name) => return format!("The source has removed the role `{name}`."),
        Lost::Nesting(name) => return format!("The source has removed this group from `{name}`."),
    };
    format!("The source has {change}.")
}

/// Why an import has ended early.
pub fn state(state: &State) -> Option<String> {
    let cause = match state {
        State::Running | State::Finished => return None,
        State::Stopped(Stop::Requested) => "The import was stopped on request.",
        State::Stopped(Stop::NoProgress) => {
            "The import made no progress for a minute; its node may have stopped."
        }
        State::Stopped(Stop::Restored) => "The account was restored from a backup.",
        State::Failed(cause) => cause,
    };
    Some(format!("{cause} Send the same files again to continue."))
}

pub(super) fn failure(failure: &Failure) -> String {
    if *failure == Failure::Rejected(Rejection::Unauthenticated) {
        return "The import has ended, because its author was disabled or signed out everywhere.".to_owned();
    }
    format!("The import has failed: {failure}.")
}
