//! The events of users, invitations, imports and passwords.

use super::{Event, Section};

pub(super) const SECTION: Section = Section { title: "Users and invitations", events: EVENTS };

#[rustfmt::skip]
const EVENTS: &[Event] = &[
    Event::new("credentials.confirm", "Credentials confirmed", "key")
        .target("user/ID")
        .done("{actor} confirmed the credentials of {user}"),
    Event::new("credentials.warn", "Credentials with an unknown author promoted", "alert")
        .target("service-account/ID")
        .done("{user} got administrative rights, and has credentials whose author is unknown"),
    Event::new("email.confirm", "Email address verified", "mail")
        .target("user/ID")
        .done("{user} verified their email address"),
    Event::new("email.refuse", "Email verification failed", "mail")
        .target("user/ID")
        .failed("Email verification failed for {user}: wrong code"),
    Event::new("email.request", "Email verification requested", "mail")
        .target("user/ID")
        .done("{actor} requested a verification email for {other} | {actor} requested a verification email"),
    Event::new("email.undo", "Previous email address restored", "mail")
        .target("user/ID")
        .done("{user} restored their previous email address"),
    Event::new("email.verify", "Email address marked as verified", "mail")
        .target("user/ID")
        .done("{actor} marked the email address of {user} as verified"),
    Event::new("hash-key.reseal", "Password hash key re-encrypted", "cluster")
        .target("hash-key/ID")
        .done("{actor} re-encrypted a key of imported password hashes"),
    Event::new("import.dry-run", "Dry run of an import", "upload")
        .target("import/ID")
        .done("{actor} started a dry run of an import"),
    Event::new("import.fail", "Import failed", "upload")
        .target("import/ID")
        .failed("An import failed"),
    Event::new("import.finish", "Import finished", "upload")
        .target("import/ID")
        .done("An import finished"),
    Event::new("import.start", "Import started", "upload")
        .target("import/ID")
        .done("{actor} started an import"),
    Event::new("import.stop", "Import stopped", "upload")
        .target("import/ID")
        .done("{actor} stopped an import"),
    Event::new("invitation.accept", "Invitation accepted", "mail")
        .target("user/ID")
        .done("{user} accepted an invitation"),
    Event::new("invitation.withdraw", "Invitation revoked", "mail")
        .target("invitation/ID")
        .done("{actor} revoked the invitation of {recipient} | {actor} revoked an invitation"),
    Event::new("offboarding.confirm", "Access ended by hand", "user")
        .target("client/ID user/ID")
        .done("{actor} confirmed that {user} has no access to {client} any more"),
    Event::new("password-link.create", "Password reset link created", "lock")
        .target("user/ID")
        .done("{actor} created a password reset link for {user}"),
    Event::new("password-link.send", "First password link sent", "lock")
        .target("user/ID")
        .done("{actor} sent {user} a link to choose a password"),
    Event::new("password-reset.complete", "Password reset", "lock")
        .target("user/ID")
        .done("{user} reset their password"),
    Event::new("password-reset.request", "Password reset requested", "lock")
        .target("login/HASH")
        .done("{actor} required a new password from {user} | {actor} requested a password reset"),
    Event::new("password-source.delete", "Password source deleted", "lock")
        .done("{actor} deleted the password source"),
    Event::new("password-source.migrate", "Password migrated", "lock")
        .target("user/ID")
        .done("The password of {user} was migrated from the password source"),
    Event::new("password-source.reseal", "Password source secret re-encrypted", "lock")
        .done("{actor} re-encrypted the secret of the password source"),
    Event::new("password-source.set", "Password source set", "lock")
        .target("HOST")
        .done("{actor} set the password source: {changes} | {actor} set the password source")
        .changes(),
    Event::new("recovery.complete", "User recovered after a takeover", "lock")
        .target("user/ID")
        .done("{actor} recovered {user} after a takeover"),
    Event::new("registration.request", "Registration started", "user")
        .target("login/HASH")
        .done("{actor} started to register"),
    Event::new("user.cancel-delete", "User restored", "user")
        .target("user/ID")
        .done("{actor} restored {the other} | {actor} canceled the deletion of their own user"),
    Event::new("user.create", "User created", "user")
        .target("user/ID")
        .done("{actor} created {the other} | {user} became a user"),
    Event::new("user.create-first-admin", "First administrator created", "user")
        .target("user/ID")
        .done("{user} became the first administrator"),
    Event::new("user.delete", "User deleted", "user")
        .target("user/ID")
        .done("{actor} permanently deleted {the other} | {actor} permanently deleted their own user"),
    Event::new("user.delete-password", "Password invalidated", "user")
        .target("user/ID")
        .done("The password of {user} was invalidated"),
    Event::new("user.disable", "User disabled", "user")
        .target("user/ID")
        .done("{actor} disabled {other} | {user} was disabled"),
    Event::new("user.enable", "User enabled", "user")
        .target("user/ID")
        .done("{actor} enabled {other} | {user} was enabled"),
    Event::new("user.import", "User imported", "user")
        .target("user/ID")
        .done("{actor} imported {the user}"),
    Event::new("user.invite", "User invited", "mail")
        .target("role/editor")
        .done("{actor} invited {recipient} with {the role} | {actor} invited {recipient} | {actor} sent an invitation with {the role} | {actor} sent an invitation")
        .changes(),
    Event::new("user.lock", "User locked out", "lock")
        .target("user/ID")
        .done("{user} was locked out after too many failed attempts"),
    Event::new("user.offboarded", "Offboarding complete", "user")
        .target("user/ID")
        .done("The offboarding of {user} has no open items left"),
    Event::new("user.prove-password", "Password confirmed", "user")
        .target("user/ID")
        .done("{user} confirmed their password"),
    Event::new("user.register", "User registered", "user")
        .target("user/ID")
        .done("{user} registered"),
    Event::new("user.rehash-password", "Password hash upgraded", "user")
        .target("user/ID")
        .done("The password hash of {user} was upgraded"),
    Event::new("user.restore-all", "All users restored from a backup", "user")
        .target("backup/ID")
        .done("All users were restored from a backup"),
    Event::new("user.revoke-credentials", "Credentials revoked after a promotion", "lock")
        .target("user/ID")
        .done("The credentials of {user} were revoked: whoever set them has fewer rights than the user has now"),
    Event::new("user.schedule-delete", "User deleted, restorable for 7 days", "user")
        .target("user/ID")
        .done("{actor} deleted {the other} | {actor} deleted their own user"),
    Event::new("user.set-attributes", "Attributes changed", "user")
        .target("user/ID")
        .done("{user} got attributes from {invitation} | {actor} changed the attributes of {other}: {changes} | {actor} changed the attributes of {other} | {actor} changed their attributes")
        .changes(),
    Event::new("user.set-end-date", "End date changed", "user")
        .target("user/ID")
        .done("{actor} changed the end date of {user}: {changes} | {actor} changed the end date of {user}")
        .changes(),
    Event::new("user.set-language", "Language changed", "user")
        .target("user/ID")
        .done("{actor} changed the language of {other} | {actor} changed their language"),
    Event::new("user.set-password", "Password changed", "user")
        .target("user/ID")
        .done("{actor} changed the password of {other} | {actor} changed their password"),
    Event::new("user.unlock", "User unlocked", "user")
        .target("user/ID")
        .done("{actor} unlocked {user}"),
    Event::new("user.update", "Profile changed", "user")
        .target("user/ID")
        .done("{actor} changed the {fields} of {other} | {actor} changed their {fields}")
        .changes(),
];
