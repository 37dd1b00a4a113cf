//! Reads Auth0: the password hashes from its support, its export of users, and its files for bulk imports.
//!
//! A hash and the profile with the same user ID make one user. A hash without any ID is joined by its email address.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::end_date::End;
use crate::export::END_DATE_NOT_ENFORCED;
use crate::json::{self, Head, Json};
use crate::output::Output;
use crate::record::{self, Record, member};
use crate::source::Source;
use crate::unread::Fields;
use crate::{EmailState, Error, NoPassword, Unstated, User, export, text};

pub(crate) fn recognizes(head: &Head<'_>) -> bool {
    let any = |keys: &[&str]| keys.iter().any(|key| head.has(key));
    (head.has("_id") && any(&["passwordHash", "connection", "identifiers", "tenant"]))
        || any(&["user_id", "custom_password_hash", "Email Verified"])
        || (head.has("email") && any(&["email_verified", "password_hash", "passwordHash"]))
}

pub(crate) fn read(sources: &[Source<'_>], out: &mut Output<'_>) -> Result<(), Error> {
    let (mut hashes, mut profiles) = (Vec::new(), Vec::new());
    for source in sources {
        json::records(source, |json| {
            let list = if json.get("_id").is_some() { &mut hashes } else { &mut profiles };
            list.push(Some(json));
            out.check_users(list.len())
        })?;
    }
    let by_id = if hashes.is_empty() { BTreeMap::new() } else { index(&profiles)? };
    if profiles.is_empty() && !hashes.is_empty() {
        out.note("The file of hashes has no names and does not say who is blocked. Import Auth0's export of users with it.");
    }

    let mut without_profile = Vec::new();
    for json in hashes.into_iter().flatten() {
        let hash = Record::parse(json)?;
        let Some(index) = hash_id(&hash).and_then(|id| by_id.get(&id)) else {
            without_profile.push(json);
            continue;
        };

        if let Some(profile) = profiles.get_mut(*index).and_then(Option::take) {
            read_user(&Record::parse(profile)?, &hash, out)?;
        } else {
            let detail =
                "This is a second password of a user with linked accounts. Only the first is imported.";
            out.skip(hash.position(), "user_repeated", hash.str(EMAIL), detail)?;
        }
    }

    join_by_address(&mut profiles, out)?;

    // The first user with an address gets it, and only a profile says whether that user is blocked.
    for json in profiles.into_iter().flatten().chain(without_profile) {
        let record = Record::parse(json)?;
        read_user(&record, &record, out)?;
    }
    Ok(())
}

/// Takes each hash without an ID out of `records`, together with the only database profile that has its address and no hash.
fn join_by_address(records: &mut [Option<Json<'_>>], out: &mut Output<'_>) -> Result<(), Error> {
    let has = |json: Json<'_>, keys: &[&str]| keys.iter().any(|key| json.get(key).is_some());
    if !records.iter().flatten().any(|json| !has(*json, ID) && has(*json, HASH)) {
        return Ok(());
    }

    let mut by_address = BTreeMap::<String, (Vec<usize>, Vec<usize>)>::new();
    for (index, json) in records.iter().enumerate() {
        let Some(record) = json.map(Record::parse).transpose()? else { continue };
        let Some(address) = record.text(EMAIL) else { continue };
        let has_hash = !record.get(HASH).is_null();
        let (profiles, hashes) = by_address.entry(address.to_ascii_lowercase()).or_default();
        match record.text(ID).map(with_prefix) {
            // Anybody can register a password for the address of a social account.
            Some(id) if id.starts_with("auth0|") && !has_hash => profiles.push(index),
            None if has_hash => hashes.push(index),
            Some(_) | None => {}
        }
    }

    for (profiles, hashes) in by_address.values() {
        let ([profile], [hash]) = (profiles.as_slice(), hashes.as_slice()) else { continue };
        let pair = [*profile, *hash].map(|index| records.get_mut(index).and_then(Option::take));
        let [Some(profile), Some(hash)] = pair else { continue };
        let profile = Record::parse(profile)?;
        let hash = Record::parse(hash)?;

        if is_same_account(&profile, &hash)? {
            read_user(&profile, &hash, out)?;
        } else {
            read_user(&profile, &profile, out)?;
            read_user(&hash, &hash, out)?;
        }
    }
    Ok(())
}

/// Whether nothing in a hash contradicts the profile with its address.
fn is_same_account(profile: &Record<'_>, hash: &Record<'_>) -> Result<bool, Error> {
    let names_connection = profile.text(&["connection"]).is_some()
        || profile.list(IDENTITIES).iter().any(|identity| member(identity, "connection").is_some());
    let connection = hash.text(&["connection"]).filter(|_| names_connection);

    Ok(connection.is_none_or(|name| is_in_connection(&name, profile, profile))
        && (hash.flag(&["blocked"])? != Some(true) || profile.flag(&["blocked"])? == Some(true)))
}

/// The index of each profile by its ID, and by those of its linked database accounts.
fn index(profiles: &[Option<Json<'_>>]) -> Result<BTreeMap<String, usize>, Error> {
    let mut by_id = BTreeMap::new();
    for (index, json) in profiles.iter().flatten().enumerate() {
        let profile = Record::parse(*json)?;
        let linked = profile
            .list(IDENTITIES)
            .iter()
            .filter(|identity| member(identity, "provider").as_deref() == Some("auth0"));
        let linked = linked.filter_map(|identity| member(identity, "user_id")).map(in_database);
        by_id.extend(profile.text(ID).map(with_prefix).into_iter().chain(linked).map(|id| (id, index)));
    }
    Ok(by_id)
}

/// `profile` and `hash` are the same record if there is only one.
fn read_user(profile: &Record<'_>, hash: &Record<'_>, out: &mut Output<'_>) -> Result<(), Error> {
    let identifier = |kind| {
        hash.list(&["identifiers"]).iter().find(|entry| member(entry, "type").as_deref() == Some(kind))
    };
    let value = |kind| member(identifier(kind)?, "value");
    let email = profile.text(EMAIL).or_else(|| hash.text(EMAIL)).or_else(|| value("email"));
    // The two files may be of different days, so a flag counts only beside the address that is imported.
    let claims = [
        (profile.text(EMAIL), record::flag(profile.get(VERIFIED))),
        (hash.text(EMAIL).or_else(|| value("email")), record::flag(hash.get(VERIFIED))),
        (value("email"), identifier("email").and_then(|entry| record::flag(entry.get("verified")?))),
    ];
    let is_verified = claims.into_iter().find_map(|(address, flag)| flag.filter(|_| address == email));
    // Without a name, Auth0 puts the email address there.
    let full_name =
        Some(profile.str(&["name", "Name"])).filter(|name| !name.contains('@')).unwrap_or_default();
    let (first_name, last_name) = text::names(
        profile.str(&["given_name", "Given Name"]),
        profile.str(&["family_name", "Family Name"]),
        full_name,
    );
    let mut user = User {
        position: hash.position(),
        id: profile.text(ID).map(with_prefix).or_else(|| hash_id(hash)),
        name: profile.text(USERNAME).or_else(|| hash.text(USERNAME)).or_else(|| value("username")),
        email,
        email_state: if is_verified == Some(true) { EmailState::Verified } else { EmailState::Claimed },
        first_name,
        last_name,
        is_disabled: profile.flag(&["blocked", "Blocked"])? == Some(true),
        unstated: Unstated {
            first_name: profile.lacks(&["given_name", "Given Name"]) && full_name.is_empty(),
            last_name: profile.lacks(&["family_name", "Family Name"]) && full_name.is_empty(),
            status: profile.flag(&["blocked", "Blocked"])?.is_none(),
            attributes: profile.lacks_attributes("app_metadata"),
            groups: true,
            roles: true,
        },
        created_at: profile.time(&["created_at", "Created At"]),
        language: text::language(profile.str(&["locale"])),
        attributes: record::attributes(profile.get(&["app_metadata"])),
        ..User::default()
    };
    // Every database connection accepts the email address, but only some accept the username.
    user.source_login = user.email.clone().filter(|_| user.name.is_some());
    if out.options.only_connection.as_deref().is_some_and(|only| !is_in_connection(only, profile, hash)) {
        let detail = "The user belongs to another connection than the one that was selected.";
        return out.skip(user.position, "other_connection", user.login(), detail);
    }
    export::auth0::read_metadata(&mut user, profile.get(&["app_metadata"]));
    if let Some(end) = profile.get(&["app_metadata"]).get(END_DATE_NOT_ENFORCED) {
        out.set_end_date(&mut user, END_DATE_NOT_ENFORCED, end.as_str().and_then(End::parse))?;
    }
    if [profile, hash].iter().any(|record| record.flag(VERIFIED).is_err()) {
        read_password(&mut user, hash, out)?;
        return out.skip_unreadable(user, "email_verified");
    }
    out.count_fields(&USER, user.login(), profile.json());
    if !std::ptr::addr_eq(profile, hash) {
        out.count_fields(&USER, user.login(), hash.json());
    }
    read_identities(&mut user, profile, out)?;
    if FACTORS.iter().any(|key| !profile.list(&[*key]).is_empty() || !hash.list(&[*key]).is_empty()) {
        out.factor_left_out(&mut user)?;
    }
    read_password(&mut user, hash, out)?;
    out.user(user)
}

fn read_identities(user: &mut User, profile: &Record<'_>, out: &mut Output<'_>) -> Result<(), Error> {
    user.carried.identities = !profile.lacks(IDENTITIES);
    let listed = profile.list(IDENTITIES).iter();
    let mut ids: Vec<_> = listed
        .filter_map(|identity| {
            Some(format!("{}|{}", member(identity, "provider")?, member(identity, "user_id")?))
        })
        .collect();
    if ids.is_empty() {
        ids.extend(user.id.clone());
    }
    for (provider, subject) in ids.iter().filter_map(|id| id.split_once('|')) {
        match (provider, subject.split_once('|')) {
            ("auth0" | "email" | "sms", _) => {}
            ("oidc" | "okta", Some((connection, subject))) => out.add_identity(user, connection, subject)?,
            _ => out.add_identity(user, provider, subject)?,
        }
    }
    Ok(())
}

fn read_password(user: &mut User, hash: &Record<'_>, out: &mut Output<'_>) -> Result<(), Error> {
    let custom = hash.get(&["custom_password_hash"]);
    // Hashes come in a file for each connection, and one may be missing.
    if custom.is_null() && hash.get(&["passwordHash", "password_hash"]).is_null() {
        return Ok(());
    }
    if custom.is_null() {
        return out.set_password(user, hash.str(&["passwordHash", "password_hash"]));
    }
    if let Some(scrypt) = export::auth0::read_scrypt(custom) {
        return out.set_password(user, &scrypt.to_text());
    }
    let value = custom.pointer("/hash/value").and_then(Value::as_str).unwrap_or_default();
    if value.starts_with(['$', '{']) && custom.get("salt").is_none() {
        return out.set_password(user, value);
    }
    user.carried.password = NoPassword::Unreadable;
    out.hash_not_supported(user, "Only custom hashes in the PHC, bcrypt or LDAP form are supported.")
}

fn is_in_connection(name: &str, profile: &Record<'_>, hash: &Record<'_>) -> bool {
    let linked = profile.list(IDENTITIES).iter().filter_map(|identity| member(identity, "connection"));
    hash.text(&["connection", "Connection"])
        .map_or_else(|| linked.into_iter().any(|other| other == name), |own| own == name)
}

fn hash_id(hash: &Record<'_>) -> Option<String> {
    let id =
        hash.text(&["alt_id"]).or_else(|| member(hash.get(&["_id"]), "$oid")).or_else(|| hash.text(&["_id"]));
    id.map(in_database)
}

/// The user ID of a database account, whose own ID may contain `|`.
fn in_database(id: String) -> String {
    if id.starts_with("auth0|") { id } else { format!("auth0|{id}") }
}

fn with_prefix(id: String) -> String {
    if id.contains('|') { id } else { format!("auth0|{id}") }
}

// The second names are those of the extension "User Import / Export".
const ID: &[&str] = &["user_id", "Id"];
const EMAIL: &[&str] = &["email", "Email"];
const VERIFIED: &[&str] = &["email_verified", "Email Verified"];
const USERNAME: &[&str] = &["username", "Username"];
const HASH: &[&str] = &["passwordHash", "password_hash", "custom_password_hash"];
const FACTORS: &[&str] = &["multifactor", "mfa_factors", "guardian_authenticators"];
const IDENTITIES: &[&str] = &["identities"];

const USER: Fields = Fields {
    known: "_id id user_id alt_id email email_verified username name given_name family_name blocked created_at \
            locale app_metadata identities identifiers connection multifactor mfa_factors guardian_authenticators \
            passwordHash password_hash custom_password_hash tenant version _tmp_is_unique password_set_date \
            updated_at last_login last_ip last_password_reset logins_count multifactor_last_modified",
    defaults: "phone_verified",
    ..Fields::NONE
};
