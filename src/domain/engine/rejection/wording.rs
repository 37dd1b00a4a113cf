//! How responses word the texts of rejections.
//!
//! The texts that `apply` returns are part of the state's digest, so they never change where they are made.

/// The wording of a stored text. Rewording the result changes nothing.
pub(super) fn reworded(text: &str) -> String {
    match TEXTS.iter().find(|(stored, _)| *stored == text) {
        Some((_, shown)) => (*shown).to_owned(),
        None => PARTS.iter().fold(text.to_owned(), |text, (stored, shown)| text.replace(stored, shown)),
    }
}

/// Whole texts: as stored, and as shown.
const TEXTS: &[(&str, &str)] = &[
    ("there is one default account", "the account `default` already exists"),
    ("this account has an owner", "this account already has an owner"),
    ("who registers does not choose roles", "users cannot choose their roles when they register"),
    (
        "a mail has to show first that the address is yours: ask for it, and use the link in it",
        "the email address must be verified first: request the email, and use the link in it",
    ),
    (
        "people register here with an address of certain domains, and this is none of them",
        "registration is limited to certain email domains, and this address is in none of them",
    ),
    ("the account is open", "the account is not closed"),
    ("a transaction has 1 to 100 actions", "a transaction must have 1 to 100 actions"),
    ("a transaction cannot hold another", "transactions cannot be nested"),
    (
        "nobody else administers this account: first give another user a role that has the permission `*`",
        "this is the account's last administrator: first assign another user a role with the permission `*`",
    ),
    ("authenticator apps of one user", "authenticator apps per user"),
    ("this account remembers no devices", "remembered devices are disabled in this account"),
    ("the user has this passkey already", "the user already has this passkey"),
    ("passkeys of one user", "passkeys per user"),
    (
        "recovery codes are for users who have an authenticator app, a passkey or a security key",
        "recovery codes require an authenticator app, a passkey or a security key",
    ),
    (
        "the name of a group has 1 to 200 characters, none of them invisible, and no blank at either end",
        "a group name must have 1 to 200 characters, no invisible ones, and no leading or trailing space",
    ),
    ("an account id has 12 digits", "an account ID has 12 digits"),
    ("a lock comes after at most 100 failures", "the lockout threshold must be at most 100 failures"),
    ("a lock lasts a minute to a day", "a lockout must last between a minute and a day"),
    ("a transaction lies too deep in others", "the transaction is nested too deeply"),
    ("a join token is good for 1 second to 7 days", "a join token must be valid for 1 second to 7 days"),
    ("a node has a number from 1", "a node ID is an integer from 1"),
    (
        "certificates of a node that are good at once: revoke the older ones",
        "valid certificates per node: revoke the older ones",
    ),
    (
        "a logo is a PNG or WebP file of at most 8 KiB, in base64",
        "a logo must be a PNG or WebP file of at most 8 KiB, in base64",
    ),
    (
        "a client id has 1 to 128 of: letters, digits, and _ . -",
        "a client ID must have 1 to 128 of: ASCII letters, digits, and _ . -",
    ),
    (
        "a name has 1 to 200 characters, none of them invisible",
        "a name must have 1 to 200 characters, none of them invisible",
    ),
    ("a client id must not have the form of a user's id", "a client ID must not have the form of a user ID"),
    (
        "a client has a name, which people see when they sign in",
        "a client must have a name, which users see when they sign in",
    ),
    ("only a confidential client may do without PKCE", "PKCE can be optional only for a confidential client"),
    ("tokens are signed with RS256 or ES256", "the signing algorithm must be RS256 or ES256"),
    ("a key set has at most 16384 bytes", "a JWKS must be at most 16384 bytes"),
    (
        "a public client has no keys, and exchanges no tokens",
        "a public client cannot have keys or use token exchange",
    ),
    ("a public client cannot act for itself", "a public client cannot use client credentials"),
    ("scopes or resources of one client", "scopes or resources per client"),
    (
        "this is not the user's current address: look at the user again, or change the address first",
        "this is not the user's current email address: reload the user, or change the address first",
    ),
    ("a redirect URI has 1 to 2000 characters", "a redirect URI must have 1 to 2000 characters"),
    (
        "a redirect URI has no blanks, backslashes or characters outside of ASCII: write them as %XX",
        "a redirect URI must not contain spaces, backslashes or non-ASCII characters: percent-encode them as %XX",
    ),
    ("a redirect URI has no fragment (`#`)", "a redirect URI must not have a fragment (`#`)"),
    (
        "a redirect URI is absolute: https://app.example.com/callback",
        "a redirect URI must be absolute: https://app.example.com/callback",
    ),
    (
        "a redirect URI begins with https://, http://127.0.0.1 or an application's own scheme like com.example.app:/; administrators can allow more by `redirect_schemes`",
        "a redirect URI must begin with https://, http://127.0.0.1 or an application's own scheme like com.example.app:/; administrators can allow more with `redirect_schemes`",
    ),
    ("a redirect URI begins with https://", "a redirect URI must begin with https://"),
    ("a redirect URI names a host", "a redirect URI must have a host"),
    (
        "a redirect URI has no user information (`user@`)",
        "a redirect URI must not contain user information (`user@`)",
    ),
    ("a redirect URI has no `.` or `..` in its path", "a redirect URI must not have `.` or `..` in its path"),
    ("clients that answer for one resource", "clients per resource"),
    (
        "a resource is an absolute URI without a fragment: https://api.example.com",
        "a resource must be an absolute URI without a fragment: https://api.example.com",
    ),
    ("secrets of a client", "secrets per client"),
    ("hosts of client documents", "allowed hosts of client metadata documents"),
    (
        "a client's tokens are good for a minute to a day",
        "a client's token lifetime must be between a minute and a day",
    ),
    ("live API keys", "active API keys"),
    ("what was done is kept for a day at least", "the audit log must be retained for at least a day"),
    ("at most 1000000 checks are kept", "at most 1000000 permission checks can be retained"),
    ("roles, and domains, in the rules for signing in", "roles or domains in the sign-in policy"),
    ("a period of grace is a year at most", "the grace period must be at most a year"),
    (
        "where a second factor is required, at least one kind must be allowed",
        "if MFA is required, at least one kind of factor must be allowed",
    ),
    ("a device is remembered for 90 days at most", "a device can be remembered for at most 90 days"),
    (
        "a name has 1 to 128 of: letters, digits, and _ - . @ + : |",
        "a name must have 1 to 128 of: ASCII letters, digits, and _ - . @ + : |",
    ),
    (
        "an e-mail address has the form name@host, at most 254 bytes",
        "an email address must have the form name@host, and at most 254 bytes",
    ),
    (
        "a role name has 1 to 64 of: letters, digits, and _ - . :",
        "a role name must have 1 to 64 of: ASCII letters, digits, and _ - . :",
    ),
    (
        "a permission has 1 to 128 of: letters, digits, and _ - . : /, and may end in *",
        "a permission must have 1 to 128 of: ASCII letters, digits, and _ - . : /, and may end in *",
    ),
    (
        "a text has at most 200 characters and no control characters",
        "a text must have at most 200 characters and no control characters",
    ),
    ("the part behind the @ is no host name", "the part after the @ is not a valid domain"),
    (
        "a name has 1 to 64 of: letters, digits, and _ - ., and begins with a letter or digit",
        "use no spaces, as in `vpn-only`: at most 64 letters, digits, hyphens, underscores and dots, with a letter or digit first",
    ),
    (
        "a name must not have the form of an id (32 hexadecimal digits)",
        "a name must not have the form of an ID (32 hexadecimal digits)",
    ),
    (
        "a role is not called `.` or `..`: no path can name it",
        "a role cannot be named `.` or `..`, because a URL path cannot contain these",
    ),
    (
        "a user has a name, an e-mail address, or both",
        "a user must have a username, an email address, or both",
    ),
    ("a root user has an e-mail address", "a root user must have an email address"),
    ("a user keeps a name or an e-mail address", "a user must keep a username or an email address"),
    (
        "the root user leaves at once, and closes the account: delete the user itself",
        "the root user cannot be scheduled for deletion: deleting it closes the account at once",
    ),
    ("types of a webhook", "event types per webhook"),
    ("an address has at most 2000 characters", "a URL must have at most 2000 characters"),
    (
        "an address has no blanks, no `#`, and only characters of ASCII: write others as %XX",
        "a URL must not contain spaces, `#` or non-ASCII characters: percent-encode them as %XX",
    ),
    ("an address begins with https://", "a URL must begin with https://"),
    ("an address has no user information (`user@`)", "a URL must not contain user information (`user@`)"),
    ("an address names a host", "a URL must have a host"),
    ("a port is a number up to 65535", "a port must be a number up to 65535"),
    ("an IPv6 address stands in brackets", "an IPv6 address must be in brackets"),
    ("a workflow has 1 to 50 steps", "a workflow must have 1 to 50 steps"),
    ("at least one address is invited", "at least one email address is required"),
    ("addresses, and roles, in one invitation", "email addresses or roles per invitation"),
    ("you have no e-mail address", "you have no email address"),
    (
        "texts that you write are sent to a confirmed address only: confirm yours first",
        "custom templates are sent only to a verified email address: verify yours first",
    ),
    ("such mails a day", "such emails a day"),
    (
        "links are for users with an e-mail address: give the user one, or set a password",
        "a link requires an email address: add one to the user, or set a password",
    ),
    (
        "the address of a mail server holds no user and no password: they have members of their own",
        "the SMTP URL must not contain a username or password: they have their own fields",
    ),
    ("at least one mail a second is sent", "the rate must be at least one email a second"),
    (
        "nobody signs in by mail in this account: an administrator has to set `sign_in_by_mail`",
        "sign-in by email is disabled in this account: an administrator must enable `sign_in_by_mail`",
    ),
];

/// Parts of texts that contain a value.
const PARTS: &[(&str, &str)] = &[
    ("is the last that votes: let another one in first", "is the last voter: add another one first"),
    (
        "an e-mail address has no invisible characters",
        "an email address must not contain invisible characters",
    ),
    (" is no scheme of an application", " is not a custom URI scheme"),
    (" is no action such as", " is not an event type such as"),
    ("this resource is registered already as", "this resource is already registered as"),
    ("mails of a kind in 15 minutes", "emails of one kind in 15 minutes"),
    ("mail programs make a link of", "email clients make a link of"),
    ("and mails have no links but their own", "and a template must not add links"),
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rewording_twice_changes_nothing() {
        for (stored, shown) in TEXTS.iter().chain(PARTS) {
            assert_eq!(reworded(stored), *shown);
            assert_eq!(reworded(shown), *shown);
        }
    }
}
