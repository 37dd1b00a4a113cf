//! Reads the output of `aws cognito-idp list-users`. Cognito's CSV is a table like any other.

use serde_json::Value;

use crate::json::{self, Head, Json};
use crate::output::Output;
use crate::record::{Record, member};
use crate::source::Source;
use crate::unread::{Fields, LOST, lists};
use crate::{EmailState, Error, NoPassword, Position, Unstated, User, count, text};

pub(crate) fn recognizes(head: &Head<'_>) -> bool {
    // In lower case, these are the members of many other products.
    let has = |key| head.get(key).is_some();
    has("Users") || (has("Username") && (has("Attributes") || has("UserAttributes")))
}

pub(crate) fn read(sources: &[Source<'_>], out: &mut Output<'_>) -> Result<(), Error> {
    count::check_users(sources, out, |source| count::count_listed(source, "Users"))?;

    let mut is_last_page = true;
    let mut has_last_page = false;
    let mut unknown_mfa = None;
    for source in sources {
        json::records(source, |json| {
            let Some(users) = json.get("Users") else { return read_user(json, &mut unknown_mfa, out) };
            is_last_page = json
                .get("PaginationToken")
                .or_else(|| json.get("NextToken"))
                .and_then(Json::string)
                .is_none();
            has_last_page |= is_last_page;
            users.array()?.try_for_each(|user| read_user(user, &mut unknown_mfa, out))
        })?;
    }
    if !is_last_page && !has_last_page {
        out.note("The list has a token for a next page, so users are missing. Run list-users without --limit and --max-items.");
    }

    let detail = "The output of list-users does not say who has an authenticator app. If the pool uses MFA, require it here.";
    unknown_mfa.map_or(Ok(()), |position| out.warn(position, LOST, "", detail))
}

/// Keeps the username only if a person has chosen it. Otherwise it is needed only to ask Cognito for the password.
pub(crate) fn read_username(user: &mut User, is_external: bool) {
    let is_generated = |name: &str| is_external || text::is_uuid(name) || user.has_email(name);
    if user.name.as_deref().is_some_and(is_generated) {
        user.source_login = user.name.take().filter(|_| !is_external);
    }
}

/// `unknown_mfa` gets the first user whose factors the file does not list.
fn read_user(json: Json<'_>, unknown_mfa: &mut Option<Position>, out: &mut Output<'_>) -> Result<(), Error> {
    let record = Record::parse(json)?;
    let attributes = record.list(&["Attributes", "UserAttributes"]);
    let name = |attribute: &'_ Value| member(attribute, "Name").unwrap_or_default();
    let get = |key: &str| {
        let listed = attributes.iter().find(|attribute| name(attribute).eq_ignore_ascii_case(key));
        // SDKs and scripts turn the list into an object.
        let value =
            listed.map_or_else(|| attributes.first()?.get(key), |attribute| attribute.get("Value"))?;
        value.as_bool().map(|flag| flag.to_string()).or_else(|| crate::record::scalar(value))
    };
    let [first, last, full, verified, locale] =
        ["given_name", "family_name", "name", "email_verified", "locale"]
            .map(|key| get(key).unwrap_or_default());
    let (first_name, last_name) = text::names(&first, &last, &full);
    let status = record.str(&["UserStatus"]).to_ascii_uppercase();
    let is_closed = ["ARCHIVED", "COMPROMISED"].contains(&status.as_str());
    let mut user = User {
        position: record.position(),
        id: get("sub"),
        name: record.text(&["Username"]),
        email: get("email"),
        email_state: if text::flag(&verified) == Some(true) {
            EmailState::Verified
        } else {
            EmailState::Claimed
        },
        first_name,
        last_name,
        is_disabled: record.flag(&["Enabled"])? == Some(false) || is_closed,
        unstated: Unstated {
            first_name: first.is_empty() && full.is_empty(),
            last_name: last.is_empty() && full.is_empty(),
            status: record.flag(&["Enabled"])?.is_none() && !is_closed,
            groups: true,
            roles: true,
            ..Unstated::default()
        },
        created_at: record.time(&["UserCreateDate"]),
        language: text::language(&locale),
        ..User::default()
    };
    if ["RESET_REQUIRED", "FORCE_CHANGE_PASSWORD", "COMPROMISED"].contains(&status.as_str()) {
        user.carried.password = NoPassword::Revoked;
    }
    user.carried.identities =
        get("identities").is_some_and(|json| serde_json::from_str::<Vec<Value>>(&json).is_ok());

    let is_external = status == "EXTERNAL_PROVIDER";
    let linked: Vec<Value> =
        get("identities").and_then(|json| serde_json::from_str(&json).ok()).unwrap_or_default();
    let mut identities: Vec<_> = linked
        .iter()
        .filter_map(|identity| member(identity, "providerName").zip(member(identity, "userId")))
        .collect();
    if identities.is_empty() && is_external {
        let parts = record.str(&["Username"]).split_once('_');
        identities.extend(parts.map(|(provider, subject)| (provider.to_owned(), subject.to_owned())));
    }
    read_username(&mut user, is_external);
    for (provider, subject) in identities {
        out.add_identity(&mut user, &provider.to_lowercase(), &subject)?;
    }
    if !record.list(&["MFAOptions"]).is_empty()
        || !record.list(&["UserMFASettingList"]).is_empty()
        || !record.str(&["PreferredMfaSetting"]).is_empty()
    {
        out.factor_left_out(&mut user)?;
    } else if record.lacks(&["UserAttributes", "UserMFASettingList"]) {
        unknown_mfa.get_or_insert(user.position);
    }
    if !status.is_empty()
        && !lists("CONFIRMED EXTERNAL_PROVIDER RESET_REQUIRED FORCE_CHANGE_PASSWORD", &status)
    {
        out.report_restriction(&user, "Cognito has not confirmed the user (`UserStatus`)")?;
    }

    out.count_fields(&USER, user.login(), json);
    if let Some(object) = json.get("Attributes").or_else(|| json.get("UserAttributes")) {
        out.count_fields(&ATTRIBUTES, user.login(), object);
    }
    for attribute in attributes {
        let value = member(attribute, "Value").unwrap_or_default();
        out.count_field(&ATTRIBUTES, user.position, user.login(), &name(attribute), &value);
    }
    if attributes.iter().any(|attribute| name(attribute).starts_with("custom:")) {
        out.note("Custom attributes were not read, because users may have written them.");
    }
    out.user(user)
}

const USER: Fields = Fields {
    known: "Username Attributes UserAttributes Enabled UserStatus UserCreateDate UserLastModifiedDate MFAOptions \
            UserMFASettingList PreferredMfaSetting",
    ..Fields::NONE
};

const ATTRIBUTES: Fields = Fields {
    prefix: "Attributes.",
    known: "sub email email_verified given_name family_name name locale identities updated_at",
    defaults: "phone_number_verified",
    ..Fields::NONE
};
