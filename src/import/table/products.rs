//! The headings of Google Workspace, Microsoft 365, Entra ID, Active Directory, Okta, Clerk and `WordPress`, and the formats
//! that headings reveal.
//!
//! # Why `Object Id` and `objectGUID` are missing
//! Users whom earlier releases imported from these tables are recognized by their login. With an ID they would seem new.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use super::fields::{Field, by_heading};
use crate::{Format, text};

/// The format of a table with these folded headings.
///
/// An import recognizes its users only within one format, so the tables of further products remain plain tables.
pub(super) fn format(headings: &[String]) -> Option<Format> {
    let any = |names: &[&str]| headings.iter().any(|heading| names.contains(&heading.as_str()));
    if any(&["cognitousername"]) {
        Some(Format::Cognito)
    } else if any(&["instanceid", "rawusermetadata", "rawappmetadata", "emailconfirmedat"])
        && any(&["encryptedpassword"])
    {
        Some(Format::Supabase)
    } else if any(&["encryptedpassword"]) {
        Some(Format::Devise)
    } else if any(&["remembertoken", "emailverifiedat"]) && any(&["password"]) {
        Some(Format::Laravel)
    } else {
        let is_okta =
            any(&["login"]) && any(&["firstname"]) && any(&["status", "honorificprefix", "secondemail"]);
        is_okta.then_some(Format::Okta)
    }
}

/// The field of a heading that is not a usual one.
pub(super) fn field_of(heading: &str) -> Option<Field> {
    let bracketed = heading.split_once('[').and_then(|(label, rest)| Some((label, rest.split_once(']')?.0)));
    let Some((label, inside)) = bracketed else { return field_of_key(&text::fold(heading)) };
    let label = text::fold(label);

    let key = match text::fold(inside).as_str() {
        // Google: "Status [READ ONLY]".
        "readonly" | "uploadonly" => label,
        // Entra's template asks "Block sign in", which is the reverse of the property. So only the label can tell.
        "accountenabled" => label.trim_end_matches("yesno").trim_end_matches("truefalse").to_owned(),
        // Entra: "Last name [surname]", with a label in any language.
        property => property.to_owned(),
    };
    Field::of_heading(&key).or_else(|| field_of_key(&key))
}

pub(super) fn field_of_key(key: &str) -> Option<Field> {
    static FIELDS: LazyLock<BTreeMap<&str, Field>> = LazyLock::new(|| by_heading(&HEADINGS));
    FIELDS.get(key).copied()
}

/// The field of a heading whose meaning depends on the others, whose folded `keys` are given.
pub(super) fn field_in_context(heading: &str, keys: &BTreeSet<&str>, format: Format) -> Option<Field> {
    let has = |names: &[&str]| names.iter().any(|name| keys.contains(name));
    let is_wordpress =
        has(&["userlogin"]) && has(&["userpass", "useremail", "usernicename", "userregistered"]);

    match text::fold(heading).as_str() {
        // The role of Supabase is one of its database, and its `confirmed_at` may be about a phone number.
        "role" | "confirmedat" if format == Format::Supabase => Some(Field::Ignored),
        // Okta has `user.login` and `user.status`.
        "userstatus" if is_wordpress && !heading.contains('.') => Some(Field::StatusCode),
        "spam" if is_wordpress => Some(Field::Disabled),
        // Okta's reports. Elsewhere, "User" may be anything.
        "user" if has(&["login"]) && !has(&["firstname", "lastname"]) => Some(Field::Name),
        // PowerShell writes the same time again as a local date, which can be ambiguous.
        "accountexpirationdate" if has(&["accountexpires"]) => Some(Field::Ignored),
        _ => None,
    }
}

/// Folded. A column with a usual heading is preferred to these.
const HEADINGS: [(Field, &str); 21] = [
    (Field::PrincipalName, "userprincipalname upn oktausername"),
    (Field::Email, "primaryemailaddress"),
    (Field::VerifiedEmails, "verifiedemailaddresses"),
    (Field::Name, "userfullname userdisplayname namefullname"),
    (Field::FirstName, "userfirstname namegivenname"),
    (Field::LastName, "sn userlastname namefamilyname"),
    (Field::Active, "signinallowed"),
    (
        Field::Disabled,
        "blockcredential blocksignin signinblocked accountdisabled archived isarchived banned isbanned issuspended",
    ),
    (Field::Status, "newstatus oktauserstatus signinstatus"),
    (Field::StatusCode, "wpuserstatus"),
    (Field::AccountControl, "useraccountcontrol"),
    (Field::AccountExpires, "accountexpires accountexpirationdate"),
    (
        Field::ExpiresAt,
        "expiresat expires expireson expiry expirydate expiration expirationdate accountexpiry accountexpiration enddate \
         contractend contractenddate employmentenddate terminationdate leavedate leavingdate exitdate lastday lastworkingday \
         validuntil accessuntil employeeleavedatetime enddatum ablaufdatum austritt austrittsdatum vertragsende gultigbis \
         datedefin datedexpiration findecontrat fechadefin fechafin fechadebaja datadefim datadetermino datadifine datafine \
         datadiscadenza einddatum vervaldatum",
    ),
    (Field::GroupsExpireAt, "groupsexpireat"),
    (Field::Deleted, "softdeletiontimestamp deleteddatetime"),
    (Field::Password, "passwordprofile"),
    (Field::HashFunction, "passwordhashfunction passwordhasher"),
    (
        Field::Factor,
        "2svenrolled 2svenforced isenrolledin2sv ismfaregistered mfa mfaenrolled mfastatus 2fa 2faenabled twofactorenabled \
         totpsecret totpenabled",
    ),
    (Field::CreatedAt, "whencreated createddatetime userregistered"),
    (Field::ObjectClass, "objectclass"),
    (Field::BuiltIn, "iscriticalsystemobject"),
];
