//! Reads the output of `firebase auth:export`, as JSON or as CSV without a header.

use serde_json::Value;

use crate::hash::FirebaseConfig;
use crate::json::{self, Head, Json};
use crate::output::Output;
use crate::record::{self, Record, member};
use crate::source::Source;
use crate::table::Row;
use crate::table::delimited::Rows;
use crate::unread::Fields;
use crate::{EmailState, Error, NoPassword, Unstated, User, count, text};

pub(crate) fn recognizes(head: &Head<'_>) -> bool {
    let users = head.get("users").filter(|users| users.is_array());
    head.has("localId")
        || users.is_some_and(|users| users.elements().next().is_none_or(|user| user.get("localId").is_some()))
}

pub(crate) fn recognizes_csv(source: &Source<'_>) -> bool {
    rows(source).sample().take(TITLE_ROWS).any(|row| is_user(&row))
}

/// Whether a file holds the hash parameters, which people upload together with the users.
pub(crate) fn is_hash_config(source: &Source<'_>) -> bool {
    source.text().len() < MAX_CONFIG_BYTES && source.text().contains("base64_signer_key")
}

pub(crate) fn read(sources: &[Source<'_>], out: &mut Output<'_>) -> Result<(), Error> {
    let given = out.options.hash_config.as_ref().map(crate::Secret::text);
    let config = given.or_else(|| sources.iter().find(|source| is_hash_config(source)).map(Source::text));
    let config = config.map(FirebaseConfig::parse).transpose()?;
    let of_users = sources.iter().filter(|source| !is_hash_config(source));
    count::check_users(of_users.clone(), out, |source| {
        if json::is_json(source) {
            count::count_listed(source, "users")
        } else {
            rows(source).flatten().count()
        }
    })?;

    for source in of_users {
        let reader = Reader { source, config: config.as_ref() };
        if json::is_json(source) {
            json::records(source, |json| match json.get("users") {
                Some(users) => users.array()?.try_for_each(|user| reader.read_record(user, out)),
                None => reader.read_record(json, out),
            })?;
        } else {
            rows(source).try_for_each(|row| reader.read_row(&row?, out))?;
        }
    }
    Ok(())
}

struct Reader<'a> {
    source: &'a Source<'a>,
    config: Option<&'a FirebaseConfig>,
}

impl Reader<'_> {
    fn read_record(&self, json: Json<'_>, out: &mut Output<'_>) -> Result<(), Error> {
        let record = Record::parse(json)?;
        let (first_name, last_name) = text::split_name(record.str(&["displayName"]));
        let mut user = User {
            position: record.position(),
            id: record.text(&["localId"]),
            email: record.text(&["email"]),
            email_state: email_state(record::flag(record.get(&["emailVerified"]))),
            first_name,
            last_name,
            is_disabled: record.flag(&["disabled"])? == Some(true),
            unstated: Unstated {
                first_name: record.lacks(&["displayName"]),
                last_name: record.lacks(&["displayName"]),
                status: record.flag(&["disabled"])?.is_none(),
                attributes: record.lacks_attributes("customAttributes"),
                ..Unstated::default()
            },
            created_at: record.time(&["createdAt"]),
            attributes: record::attributes(record.get(&["customAttributes"])),
            ..User::default()
        };
        if record.flag(&["emailVerified"]).is_err() {
            return out.skip_unreadable(user, "emailVerified");
        }
        if user.email.is_some() {
            out.count_fields(&USER, user.login(), json);
        }
        user.carried.identities = !record.lacks(&["providerUserInfo"]);
        for identity in record.list(&["providerUserInfo"]) {
            let [provider, subject] =
                ["providerId", "rawId"].map(|key| member(identity, key).unwrap_or_default());
            if provider != "password" && provider != "phone" {
                let provider = provider.trim_start_matches("oidc.").trim_end_matches(".com");
                out.add_identity(&mut user, provider, &subject)?;
            }
        }
        if !record.list(&["mfaInfo"]).is_empty() {
            out.factor_left_out(&mut user)?;
        }
        self.finish(user, record.str(&["passwordHash"]), record.str(&["salt"]), out)
    }

    fn read_row(&self, row: &Row<'_>, out: &mut Output<'_>) -> Result<(), Error> {
        if !row.is_complete && row.cells.len() <= DISABLED {
            return Err(self
                .source
                .error_in_line(row.position.line, "the last row is cut off; export the file again"));
        }
        let is_disabled =
            if row.text(DISABLED).is_empty() { Some(false) } else { text::flag(row.text(DISABLED)) };
        let Some(is_disabled) = is_disabled.filter(|_| is_user(row)) else {
            let detail = "The row does not have the columns that Firebase writes, or its hash is damaged. Export the users as JSON.";
            let login = Some(row.text(1)).filter(|email| email.contains('@')).unwrap_or_default();
            return out.skip(row.position, "row_malformed", login, detail);
        };
        let (first_name, last_name) = text::split_name(row.text(5));
        let claims = row.cells.get(CLAIMS..).unwrap_or_default().join(",");
        let claims = claims.trim_end_matches([',', ';', '|', '\t', '\r', ' ']);
        let mut user = User {
            position: row.position,
            id: text::some(row.text(0)),
            email: text::some(row.text(1)),
            email_state: email_state(text::flag(row.text(2))),
            first_name,
            last_name,
            is_disabled,
            unstated: Unstated {
                status: row.cells.len() <= DISABLED,
                attributes: row.cells.len() <= CLAIMS || record::is_unreadable_object(&Value::from(claims)),
                ..Unstated::default()
            },
            created_at: out.creation_time(row.text(CREATED), row.position, CREATED),
            attributes: record::attributes(&Value::from(claims)),
            ..User::default()
        };
        if user.attributes.is_none() && !["", "{}"].contains(&claims.trim()) {
            let detail = "The custom claims are not a JSON object. Export the users as JSON.";
            out.warn(user.position, "attributes_left_out", user.login(), detail)?;
        }
        for (provider, column) in [("google", 7), ("facebook", 11), ("twitter", 15), ("github", 19)] {
            out.add_identity(&mut user, provider, row.text(column))?;
        }
        if user.email.is_some() {
            for (name, column) in [("photoUrl", 6), ("phoneNumber", 25)] {
                out.count_field(&USER, user.position, user.login(), name, row.text(column));
            }
        }
        self.finish(user, row.text(3), row.text(4), out)
    }

    fn finish(&self, mut user: User, hash: &str, salt: &str, out: &mut Output<'_>) -> Result<(), Error> {
        if hash.is_empty() {
            user.carried.password = NoPassword::Absent;
        }
        if user.email.is_none() {
            let detail =
                "The user has no email address. Phone numbers and anonymous users cannot sign in here.";
            return out.skip_user(user, "no_login", detail);
        }
        if hash == REDACTED {
            out.hash_not_supported(
                &user,
                "Firebase has hidden the hash. Export with the role Firebase Admin.",
            )?;
        } else if !hash.is_empty() {
            // Importing everybody without a password is never what was meant.
            let config =
                self.config.ok_or_else(|| self.source.error_in_line(user.position.line, NO_CONFIG))?;
            out.hash_key(config.key())?;
            out.accept_password(&mut user, config.password(hash, salt))?;
        }
        out.user(user)
    }
}

fn rows<'a>(source: &'a Source<'a>) -> Rows<'a> {
    Rows::new(source, |row| usize::from(is_user(row))).with_open_cell(CLAIMS)
}

fn is_user(row: &Row<'_>) -> bool {
    let is_time = |text: &str| text.starts_with(|c: char| c.is_ascii_digit());
    let (email, verified) = (row.text(1), row.text(2));
    !row.text(0).is_empty()
        && (email.is_empty() || email.contains('@'))
        && (verified.is_empty() || text::flag(verified).is_some())
        && (row.text(3).is_empty()
            || row.text(3) == REDACTED
            || (row.text(3).len() > 40 && !row.text(3).contains('$')))
        && is_time(row.text(CREATED))
        && row.text(CREATED).len() > 7
}

fn email_state(is_verified: Option<bool>) -> EmailState {
    if is_verified == Some(true) { EmailState::Verified } else { EmailState::Claimed }
}

const CREATED: usize = 23;
const DISABLED: usize = 26;
const CLAIMS: usize = 27;
const TITLE_ROWS: usize = 5;
const MAX_CONFIG_BYTES: usize = 4096;
/// "REDACTED" in base64.
const REDACTED: &str = "UkVEQUNURUQ=";
const NO_CONFIG: &str = "Firebase's password hashes require the project's hash parameters; copy them from \"Password hash \
                         parameters\" in the Firebase console into a file, and add it with --hash-config";

const USER: Fields = Fields {
    known: "localId email emailVerified displayName disabled createdAt customAttributes providerUserInfo mfaInfo \
            passwordHash salt version lastSignedInAt lastLoginAt lastRefreshAt passwordUpdatedAt validSince",
    protective: "tenantId",
    ..Fields::NONE
};
