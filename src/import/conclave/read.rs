//! Turns lines into items, and rejects a file that is not whole.

use serde_json::Value;

use super::{VERSION, VERSION_WITH_END_DATES, record};
use crate::json::{self, Head, Json};
use crate::output::Output;
use crate::source::Source;
use crate::{
    AwaitedPassword, Binding, Carried, Client, Condition, EmailState, EndDates, Error, Grantee, Group,
    HashKey, Identity, Item, Manages, Membership, NoPassword, Only, Organization, Role, Secret, User, count,
    date, hash, text,
};

const FIRST: &str = "conclave_export";

pub(crate) fn recognizes(head: &Head<'_>) -> bool {
    head.get("type").and_then(Json::string).is_some_and(|kind| kind == FIRST)
}

pub(crate) fn read(sources: &[Source<'_>], out: &mut Output<'_>) -> Result<(), Error> {
    if out.options.only != Some(Only::Clients) {
        let is_user = |json: &Json<'_>| kind_of(*json).as_deref() == Some("user");
        count::check_users(sources, out, |source| json::values(source).flatten().filter(is_user).count())?;
    }

    sources.iter().try_for_each(|source| read_file(source, out))
}

fn kind_of(json: Json<'_>) -> Option<String> {
    json.get("type").and_then(Json::string).map(String::from)
}

fn read_file(source: &Source<'_>, out: &mut Output<'_>) -> Result<(), Error> {
    let mut lines = json::values(source);
    let first = lines.next().transpose()?.filter(|first| kind_of(*first).as_deref() == Some(FIRST));
    let first =
        first.ok_or_else(|| source.error("this is not the start of a Conclave export; check the format"))?;
    let version = first.parse::<record::Head>()?.version;
    if !(VERSION..=VERSION_WITH_END_DATES).contains(&version) {
        return Err(source.error(format_args!(
            "the export has version {version}, but this release reads up to version {VERSION_WITH_END_DATES}; upgrade the cluster"
        )));
    }
    let mut records = 0;
    while let Some(json) = lines.next().transpose()? {
        let kind =
            kind_of(json).ok_or_else(|| json.error("this record has no `type`; export the file again"))?;
        if kind == "end" {
            return check_end(json, records, lines.next().transpose()?);
        }
        records += 1;
        if out.options.only.is_none_or(|only| (only == Only::Clients) == (kind == "client")) {
            read_record(&kind, json, version, out)?;
        }
    }
    Err(source.error("the export is cut off before its last line; export it again"))
}

fn check_end(end: Json<'_>, records: u64, next: Option<Json<'_>>) -> Result<(), Error> {
    if let Some(next) = next {
        return Err(
            next.error("this record follows the export's last line; import each export as its own file")
        );
    }
    let expected = end.parse::<record::End>()?.records;
    if expected == records {
        return Ok(());
    }
    Err(end.error(format_args!(
        "the export has {records} records instead of {expected}; export it again, or correct `records` if you have edited it"
    )))
}

fn read_record(kind: &str, json: Json<'_>, version: u32, out: &mut Output<'_>) -> Result<(), Error> {
    let position = json.position();
    let item = match kind {
        "user" => return read_user(json, version, out),
        "role" => {
            let record::Role { name, description, permissions, manages } = json.parse()?;
            let manages = manages.map(|manages| match manages {
                record::Manages::Keyword(_) => Manages::All,
                record::Manages::Named { roles, groups } => Manages::Named { roles, groups },
            });
            Item::Role(Role { position, name, description, permissions, manages })
        }
        "group" => {
            let record::Group { name, description, parents, roles, posix_number } = json.parse()?;
            Item::Group(Group { position, name, description, parents, roles, posix_number })
        }
        "condition" => {
            let record::Condition { name, permissions, any, state } = json.parse()?;
            Item::Condition(Condition { position, name, permissions, any, state })
        }
        "client" => {
            let record::Client { id, settings, service_roles, service_disabled } = json.parse()?;
            let body = Value::Object(settings).to_string();
            Item::Client(Client {
                position,
                id,
                body,
                service_roles,
                is_service_disabled: service_disabled,
                ..Client::default()
            })
        }
        "hash_key" => {
            let record::HashKey { id, key } = json.parse()?;
            let key =
                text::base64(&key).ok_or_else(|| json.error("`key` is not base64; export the file again"))?;
            Item::HashKey(HashKey { id, key: Secret(key) })
        }
        "organization" => {
            let record::Organization { id, slug, name, require, attributes, max_members } = json.parse()?;
            let attributes = attributes.map(|members| Value::Object(members).to_string());
            let domains = Vec::new();
            Item::Organization(Organization {
                position,
                id,
                slug,
                name,
                require,
                attributes,
                max_members,
                domains,
            })
        }
        "member" => {
            let record::Member { organization, user, administrator, expires_at } = json.parse()?;
            Item::Membership(Membership {
                position,
                organization,
                login: user.clone(),
                user: Some(user),
                is_administrator: administrator,
                expires_at: time(json, "expires_at", expires_at.as_deref())?,
            })
        }
        "binding" => Item::Binding(binding(json)?),
        _ => {
            let detail =
                "This release does not know the type of this record. Upgrade the cluster to import it.";
            return out.warn(position, "record_left_out", kind, detail);
        }
    };
    out.item(item)
}

fn read_user(json: Json<'_>, version: u32, out: &mut Output<'_>) -> Result<(), Error> {
    let (mut record, position): (record::User, _) = (json.parse()?, json.position());
    // An earlier release may have imported them from Keycloak.
    if let Some(attributes) = &mut record.attributes
        && attributes.get(crate::posix::UNVERIFIED).is_none_or(|value| *value != false)
    {
        crate::posix::mark_unverified(attributes, out);
    }

    let login = record.name.as_deref().or(record.email.as_deref()).unwrap_or_default();
    let parsed = record.password_hash.map(|text| hash::parse_hash(&text, out.options));
    let why_none = match &parsed {
        Some(parsed) => NoPassword::of_result(parsed),
        None if record.password_left_out.is_some() => NoPassword::Unstated,
        None => NoPassword::Absent,
    };
    let password = match parsed.transpose() {
        Ok(password) => password,
        Err(unsupported) => {
            out.item(Item::Problem(unsupported.problem(position, login)))?;
            None
        }
    };
    if record.password_left_out.is_some() {
        out.warn(position, "password_left_out", login, "The export does not contain this user's password.")?;
    }
    if let Some(restrictions) = &record.restrictions_left_out {
        let detail = format!(
            "The user's password signs in here, although the source had: {}.",
            text::shorten(restrictions)
        );
        out.warn(position, "restrictions_left_out", login, detail)?;
    }

    let invalid =
        || json.error("a value of `groups_expire_at` is not a time; write it like 2030-01-31T12:00:00Z");
    let end_dates = EndDates {
        user: time(json, "expires_at", record.expires_at.as_deref())?,
        groups: EndDates::read_groups(record.groups_expire_at).ok_or_else(invalid)?,
        states_user: version >= VERSION_WITH_END_DATES,
        states_groups: version >= VERSION_WITH_END_DATES,
    };
    let identity = |record::Identity { provider, subject }| Identity { provider, subject };
    out.user(User {
        position,
        id: record.id,
        legacy_id: record.legacy_id,
        name: record.name,
        email: record.email,
        email_state: match record.email_state {
            Some(record::EmailState::Entered) | None => EmailState::Entered,
            Some(record::EmailState::Claimed) => EmailState::Claimed,
            Some(record::EmailState::Verified) => EmailState::Verified,
        },
        first_name: record.first_name,
        last_name: record.last_name,
        password,
        is_disabled: record.disabled,
        end_dates,
        created_at: time(json, "created_at", record.created_at.as_deref())?,
        language: record.language,
        attributes: record.attributes.map(|members| Value::Object(members).to_string()),
        groups: record.groups,
        roles: record.roles,
        identities: record.identities.into_iter().map(identity).collect(),
        loses_factor: record.mfa,
        carried: Carried { password: why_none, apps: false, identities: true, omits_email: false },
        posix_number: record.posix_number,
        awaited_password: record
            .lazy_migration
            .map(|record::LazyMigration { login, id }| AwaitedPassword { login, id }),
        ..User::default()
    })
}

fn binding(json: Json<'_>) -> Result<Binding, Error> {
    let record::Binding { principal, role, on, expires_at } = json.parse()?;
    let grantee = match principal.split_once('/') {
        Some(("users", id)) => Grantee::User(id.to_owned()),
        Some(("groups", name)) => Grantee::Group(name.to_owned()),
        Some(("organizations", id)) => Grantee::Organization(id.to_owned()),
        Some(_) | None => {
            return Err(
                json.error("`principal` is not users/ID, groups/NAME or organizations/ID; correct it")
            );
        }
    };
    let expires_at = time(json, "expires_at", expires_at.as_deref())?;
    Ok(Binding { position: json.position(), grantee, role, resource: on, expires_at })
}

/// An unreadable time is an error: without its end, a user or a binding would last forever.
fn time(json: Json<'_>, member: &str, text: Option<&str>) -> Result<Option<u64>, Error> {
    let invalid = || json.error(format_args!("`{member}` is not a time; write it like 2030-01-31T12:00:00Z"));
    text.map(|text| date::parse(text).ok_or_else(invalid)).transpose()
}
