//! Reads the output of Django's `dumpdata`, as JSON or JSON lines.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::json::{self, Head, Json};
use crate::limits::MAX_GROUPS;
use crate::output::Output;
use crate::record::{self, Record};
use crate::source::Source;
use crate::unread::Fields;
use crate::{EmailState, Error, Group, Item, NoPassword, Unstated, User, text};

pub(crate) fn recognizes(head: &Head<'_>) -> bool {
    head.has("model") && head.has("fields")
}

pub(crate) fn read(sources: &[Source<'_>], out: &mut Output<'_>) -> Result<(), Error> {
    let mut related = Related::default();
    let mut users = Vec::new();
    for source in sources {
        json::records(source, |json| {
            let object = Object::of(json)?;
            if object.is_user() {
                users.push(json);
            } else {
                related.read(&object, out)?;
            }
            out.check_users(users.len().max(related.with_factor.len()).max(related.verified.len()))
        })?;
    }
    users.into_iter().try_for_each(|json| read_user(&Object::of(json)?, &related, out))
}

/// One row of any model.
struct Object<'a> {
    json: Json<'a>,
    model: String,
    fields: Json<'a>,
}

impl<'a> Object<'a> {
    fn of(json: Json<'a>) -> Result<Self, Error> {
        let (model, fields) =
            json.get("model").and_then(Json::string).zip(json.get("fields")).ok_or_else(|| {
                json.error(
                    "this record has no \"model\" or no \"fields\"; export the file again with dumpdata",
                )
            })?;
        Ok(Self { json, model: model.to_lowercase(), fields })
    }

    /// Every user model inherits `password` and `last_login`, but fixtures often leave out the second.
    fn is_user(&self) -> bool {
        let has = |field: &&str| self.fields.get(field).is_some();
        let is_like_user = self.model.ends_with("user")
            || ["last_login", "is_staff", "is_superuser", "date_joined"].iter().any(has);

        self.model == "auth.user" || (has(&"password") && is_like_user)
    }

    /// There is none in a dump with `--natural-primary`.
    fn pk(&self) -> Result<Option<String>, Error> {
        Ok(self.json.get("pk").map(Json::parse::<Value>).transpose()?.as_ref().and_then(record::scalar))
    }
}

/// What the other models say about users.
#[derive(Default)]
struct Related {
    /// Names by primary key.
    groups: BTreeMap<String, String>,
    group_count: usize,
    with_factor: BTreeSet<Key>,
    /// The addresses that django-allauth has verified.
    verified: BTreeSet<(Key, String)>,
}

/// How a row refers to another.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Key {
    Primary(String),
    Natural(String),
}

impl Key {
    fn of(value: &Value) -> Option<Self> {
        value.get(0).map_or_else(
            || record::scalar(value).map(Self::Primary),
            |name| record::scalar(name).map(Self::Natural),
        )
    }
}

impl Related {
    fn read(&mut self, object: &Object<'_>, out: &mut Output<'_>) -> Result<(), Error> {
        let model = object.model.as_str();
        let is_factor = (model.starts_with("otp_") && model.ends_with("device"))
            || [
                "two_factor.phonedevice",
                "phonenumber.phonedevice",
                "mfa.authenticator",
                "two_factor_webauthn.webauthndevice",
            ]
            .contains(&model);
        if !is_factor && model != "auth.group" && model != "account.emailaddress" {
            out.count_field(&MODELS, object.json.position(), "", model, "rows");
            return Ok(());
        }
        let fields = Record::parse(object.fields)?;
        let user = Key::of(fields.get(&["user"]));
        if is_factor && fields.flag(&["confirmed"])? != Some(false) {
            self.with_factor.extend(user);
        } else if model == "account.emailaddress" && fields.flag(&["verified"])? == Some(true) {
            self.verified.extend(user.zip(Some(fields.str(&["email"]).to_lowercase())));
        } else if let Some(name) = fields.text(&["name"]).filter(|_| model == "auth.group") {
            self.group_count += 1;
            if self.group_count > MAX_GROUPS {
                return Err(Error::too_many_groups());
            }
            if !fields.list(&["permissions"]).is_empty() {
                out.note(PERMISSIONS);
            }
            self.groups.extend(object.pk()?.map(|pk| (pk, name.clone())));
            out.item(Item::Group(Group { position: object.json.position(), name, ..Group::default() }))?;
        }
        Ok(())
    }
}

fn read_user(object: &Object<'_>, related: &Related, out: &mut Output<'_>) -> Result<(), Error> {
    let fields = Record::parse(object.fields)?;
    let (first_name, last_name) = text::names(
        fields.str(&["first_name"]),
        fields.str(&["last_name"]),
        fields.str(&["full_name", "name"]),
    );
    let mut user = User {
        position: object.json.position(),
        id: object.pk()?,
        name: fields.text(&["username"]),
        email: fields.text(&["email"]),
        email_state: EmailState::Claimed,
        first_name,
        last_name,
        is_disabled: fields.flag(&["is_active"])? == Some(false),
        unstated: Unstated {
            first_name: fields.lacks(&["first_name", "full_name", "name"]),
            last_name: fields.lacks(&["last_name", "full_name", "name"]),
            status: fields.flag(&["is_active"])?.is_none(),
            groups: fields.lacks(&["groups"]),
            ..Unstated::default()
        },
        created_at: fields.time(&["date_joined", "created_at"]),
        ..User::default()
    };
    let keys = user.id.clone().map(Key::Primary).into_iter().chain([Key::Natural(user.login().to_owned())]);
    let keys: Vec<_> = keys.chain(user.name.clone().map(Key::Natural)).collect();
    let email = fields.str(&["email"]).to_lowercase();
    if keys.iter().any(|key| related.verified.contains(&(key.clone(), email.clone()))) {
        user.email_state = EmailState::Verified;
    }
    if keys.iter().any(|key| related.with_factor.contains(key)) {
        out.factor_left_out(&mut user)?;
    }
    for key in fields.list(&["groups"]).iter().filter_map(Key::of).collect::<BTreeSet<_>>() {
        match key {
            Key::Primary(pk) if pk.parse::<u64>().is_ok() && !related.groups.contains_key(&pk) => {
                let detail = format!(
                    "The group {pk} is not in the file. Add auth.group to the arguments of dumpdata."
                );
                out.warn(user.position, "group_unknown", user.login(), detail)?;
                user.unstated.groups = true;
            }
            Key::Primary(pk) => user.groups.push(related.groups.get(&pk).map_or(pk, Clone::clone)),
            Key::Natural(name) => user.groups.push(name),
        }
    }
    if record::flag(fields.get(&["is_superuser"])) == Some(true) {
        out.administrator_not_copied(&user)?;
    }
    if !fields.list(&["user_permissions"]).is_empty() {
        out.note(PERMISSIONS);
    }
    out.count_fields(&USER, user.login(), object.fields);

    let password = fields.str(&["password"]);
    if password.starts_with('!') {
        user.carried.password = NoPassword::Revoked;
    } else if !fields.lacks(&["password"]) {
        out.set_password(&mut user, password)?;
    }
    out.user(user)
}

const PERMISSIONS: &str = "Django's permissions were not read. Create roles for them.";

const USER: Fields = Fields {
    prefix: "fields.",
    known: "username email password first_name last_name full_name name is_active is_staff is_superuser groups \
            user_permissions date_joined created_at updated_at last_login",
    ..Fields::NONE
};

const MODELS: Fields = Fields {
    known: "auth.permission contenttypes.* sessions.* sites.* admin.logentry otp_static.statictoken",
    protective: "axes.accessattempt defender.*",
    ..Fields::NONE
};
