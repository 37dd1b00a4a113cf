//! Resolves a text in a path, a query or a body to a user or a service account. This is the only module that does so.
//!
//! | text | means |
//! |---|---|
//! | `me` | the caller |
//! | a UUID | the principal with that id |
//! | `by-id/…`, `by-name/…` | explicitly an id or a name |
//! | anything else | the principal with that name or e-mail address |
//!
//! A new name cannot look like one of the other forms ([`UserName::check_new`](crate::UserName)). Names from before that
//! rule can, so each text is also looked up as a name. If it matches two principals, the result is [`NotNamed::Ambiguous`].

use uuid::Uuid;

use crate::audit::search::By;
use crate::{
    AccountId, Principal, Read, Rejection, ServiceId, SubjectId, UserId, UserName, service, subject, user,
};

/// The form of a text that identifies a principal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reading<'t> {
    Me,
    Id(Uuid),
    Name(&'t str),
    /// A UUID that could also be a name.
    IdOrName(Uuid, &'t str),
}

impl<'t> Reading<'t> {
    fn of(text: &'t str) -> Self {
        if text == "me" {
            return Self::Me;
        }
        if let Some(name) = text.strip_prefix(BY_NAME) {
            return Self::Name(name);
        }
        match text.strip_prefix(BY_ID).map(Uuid::try_parse) {
            Some(Ok(id)) => Self::Id(id),
            Some(Err(_)) | None => match Uuid::try_parse(text) {
                Ok(id) => Self::IdOrName(id, text),
                Err(_) => Self::Name(text),
            },
        }
    }
}

/// Whether the text is `me` or has the form of an ID.
pub fn is_id_or_me(text: &str) -> bool {
    !matches!(Reading::of(text), Reading::Name(_))
}

/// This prefix marks the rest of the text as a name, whatever it looks like.
pub const BY_NAME: &str = "by-name/";
const BY_ID: &str = "by-id/";

/// Why a text does not identify a principal.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotNamed {
    /// No principal matches.
    #[error("there is none")]
    Missing,
    /// Two principals match.
    #[error("`{0}` means two: write by-id/ID for the one that is meant, or rename one of them")]
    Ambiguous(String),
    #[error(transparent)]
    Rejected(#[from] Rejection),
}

/// Whether a text always refers to the principal that was found: it is the id, or `me`. A name may later belong to another
/// principal.
pub fn is_for_good(text: &str, found: &Principal) -> bool {
    match Reading::of(text) {
        Reading::Me => true,
        Reading::Id(id) | Reading::IdOrName(id, _) => id.to_string() == found.id(),
        Reading::Name(_) => false,
    }
}

/// The user that `text` refers to, if `caller` sent it. For an id, the user need not exist.
pub fn user(
    rows: &dyn Read,
    account: AccountId,
    caller: Option<Principal>,
    text: &str,
) -> Result<UserId, NotNamed> {
    let me = match caller {
        Some(Principal::User(id)) => Some(id),
        Some(Principal::Service(_) | Principal::Subject(_)) | None => None,
    };
    let is_there = |id| Ok(user::find(rows, account, id)?.is_some());
    one(text, me, UserId::new, is_there, |name| user::with_login(rows, account, name))
}

/// The same for a service account.
pub fn service(
    rows: &dyn Read,
    account: AccountId,
    caller: Option<Principal>,
    text: &str,
) -> Result<ServiceId, NotNamed> {
    let me = match caller {
        Some(Principal::Service(id)) => Some(id),
        Some(Principal::User(_) | Principal::Subject(_)) | None => None,
    };
    let is_there = |id| Ok(service::find(rows, account, id)?.is_some());
    let named = |name: &str| Ok(service::find_by_name(rows, account, name)?.into_iter().collect());
    one(text, me, ServiceId::new, is_there, named)
}

/// The actor in a query for audit records: an id, which may belong to a deleted principal; a name; or a word that records
/// use for an actor that is no principal. The prefixes `user/`, `service-account/` and `subject/` limit the kind, as in the
/// records.
pub fn actor(
    rows: &dyn Read,
    account: AccountId,
    caller: Option<Principal>,
    text: &str,
) -> Result<By, NotNamed> {
    let kind = ["user/", "service-account/", "subject/"].into_iter().find(|kind| text.starts_with(kind));
    let is_of = |wanted: &str| kind.is_none_or(|kind| kind == wanted);
    let said = text.strip_prefix(kind.unwrap_or_default()).unwrap_or(text);
    let mut found = Vec::new();
    found.extend(match said {
        "anonymous" if kind.is_none() => Some(By::Anonymous),
        "system" if kind.is_none() => Some(By::System),
        "key-holder" if kind.is_none() => Some(By::KeyHolder),
        _ => None,
    });
    let (id, name) = match Reading::of(said) {
        Reading::Id(id) => (Some(id), None),
        Reading::IdOrName(id, name) => (Some(id), Some(name)),
        Reading::Name(name) => (None, Some(name)),
        Reading::Me => (None, Some(said)),
    };
    found.extend(id.map(|id| {
        let kinds = [
            ("user/", Principal::User(UserId::new(id))),
            ("service-account/", Principal::Service(ServiceId::new(id))),
            ("subject/", Principal::Subject(SubjectId::new(id))),
        ];
        By::Principals(
            kinds.into_iter().filter(|(kind, _)| is_of(kind)).map(|(_, principal)| principal).collect(),
        )
    }));
    let one = |principal| By::Principals(vec![principal]);
    if said == "me" {
        let is_meant = |me: &Principal| kind.is_none_or(|kind| me.to_string().starts_with(kind));
        found.extend(caller.filter(is_meant).map(one));
    }
    if said != text {
        // An e-mail address may begin with this prefix.
        found.extend(user::with_login(rows, account, text)?.into_iter().map(Principal::User).map(one));
    }
    if let Some(name) = name {
        if is_of("user/") {
            found.extend(user::with_login(rows, account, name)?.into_iter().map(Principal::User).map(one));
        }
        if is_of("service-account/") {
            found.extend(service::find_by_name(rows, account, name)?.map(Principal::Service).map(one));
        }
        // A subject is deleted with its last role or key, but its records stay.
        let subject =
            UserName::parse(name).ok().filter(|_| is_of("subject/")).map(|name| subject::id_of(&name));
        if let Some(id) = subject
            && (found.is_empty() || subject::find(rows, account, id)?.is_some())
        {
            found.push(one(Principal::Subject(id)));
        }
    }
    // The caller who asks for `me` may also be named `me`.
    found.dedup();
    match found.pop() {
        Some(_) if !found.is_empty() => Err(NotNamed::Ambiguous(text.to_owned())),
        Some(one) => Ok(one),
        None => Ok(By::Principals(Vec::new())),
    }
}

fn one<Id: Copy + PartialEq>(
    text: &str,
    me: Option<Id>,
    with_id: fn(Uuid) -> Id,
    is_there: impl Fn(Id) -> Result<bool, Rejection>,
    named: impl Fn(&str) -> Result<Vec<Id>, Rejection>,
) -> Result<Id, NotNamed> {
    let found = match Reading::of(text) {
        // If another principal is named `me`, the word is ambiguous.
        Reading::Me if named(text)?.iter().any(|id| Some(*id) != me) => {
            return Err(NotNamed::Ambiguous(text.to_owned()));
        }
        Reading::Me => me.into_iter().collect(),
        Reading::Id(id) => vec![with_id(id)],
        Reading::Name(name) if name == text => named(name)?,
        // An e-mail address may begin with `by-name/`.
        Reading::Name(name) => [named(name)?, named(text)?].concat(),
        Reading::IdOrName(id, name) => {
            let (id, mut found) = (with_id(id), named(name)?);
            if !found.contains(&id) && (found.is_empty() || is_there(id)?) {
                found.push(id);
            }
            found
        }
    };
    match found.as_slice() {
        [] => Err(NotNamed::Missing),
        [one] => Ok(*one),
        _ => Err(NotNamed::Ambiguous(text.to_owned())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rows::tables;
    use crate::testing::MemoryRows;
    use crate::user::{NewUser, UserChanges};
    use crate::{Action, Actor, Command, Email, Origin, PasswordHash, Timestamp, account, key, level};

    const ACCOUNT: AccountId = AccountId::DEFAULT;

    #[test]
    fn ids_and_me_are_told_from_logins() {
        let id = Uuid::nil();
        let texts = ["me".to_owned(), id.to_string(), format!("by-id/{id}"), "ann@example.com".to_owned()];
        assert_eq!(texts.map(|text| is_id_or_me(&text)), [true, true, true, false]);
    }

    fn id(number: u128) -> UserId {
        UserId::new(Uuid::from_u128(number))
    }

    /// Rows of a release that allowed any name. User 1 is an administrator, the name of 2 is its own id, 3 is named `me`, 4
    /// `anonymous`, and 5 has a UUID as name that is no user's id. 6 and 7 have the same address in two spellings, 8 has an
    /// address in an old spelling. 9 is named `by-name`, and the address of 10 begins with that.
    fn rows() -> MemoryRows {
        let mut rows = MemoryRows::of_the_first_release();
        let mut give = |action| {
            let command = Command {
                account: ACCOUNT,
                by: Actor::System,
                origin: Origin::default(),
                expect: Vec::new(),
                action,
            };
            rows.apply(Timestamp(1), &command).unwrap();
        };
        let algorithm = key::KeyAlgorithm::EdDsa;
        let private = crate::Sealed::new(Vec::new());
        let key = key::NewSigningKey { id: "k".to_owned(), algorithm, public: Vec::new(), private };
        give(Action::OpenDefaultAccount(account::DefaultAccount {
            key,
            roles: Vec::new(),
            registered: Vec::new(),
        }));
        let (own, nobodys) = (id(1).to_string(), id(99).to_string());
        let people = [
            ("ann", None),
            (own.as_str(), None),
            ("me", None),
            ("anonymous", None),
            (nobodys.as_str(), None),
            ("six", Some("jos\u{e9}@x")),
            ("seven", Some("jose\u{301}@x")),
            ("eight", Some("a/b@b\u{fc}cher.example")),
            ("by-name", None),
            ("ten", Some("by-name/ann@x")),
        ];
        for (number, (name, email)) in (1..).zip(people) {
            let name = Some(UserName::parse(name).unwrap());
            let email = email.map(|email| Email::stored(email).unwrap());
            let password = PasswordHash::new("hash".to_owned());
            let UserChanges { first_name, last_name, .. } = UserChanges::default();
            let roles = Vec::new();
            give(Action::CreateUser(NewUser {
                id: id(number),
                name,
                email,
                first_name,
                last_name,
                password,
                roles,
            }));
        }
        tables::LEVEL.put(&mut rows, &[], &level::LEVEL).unwrap();
        rows
    }

    #[test]
    fn no_text_is_taken_for_another() {
        let rows = rows();
        let ambiguous = |text: &str| Err(NotNamed::Ambiguous(text.to_owned()));
        let (own, nobodys) = (id(1).to_string(), id(99).to_string());
        let ann = Some(Principal::User(id(1)));
        for (text, expected) in [
            ("ann", Ok(id(1))),
            ("ANN", Ok(id(1))),
            ("me", ambiguous("me")),
            ("by-name/me", Ok(id(3))),
            (&own, ambiguous(&own)),
            (&format!("by-id/{own}"), Ok(id(1))),
            (&format!("by-name/{own}"), Ok(id(2))),
            (&nobodys, Ok(id(5))),
            (&id(3).to_string(), Ok(id(3))),
            (&id(50).to_string(), Ok(id(50))),
            ("jose\u{301}@x", ambiguous("jose\u{301}@x")),
            ("a/b@xn--bcher-kva.example", Ok(id(8))),
            ("a/b@BU\u{308}CHER.example", Ok(id(8))),
            ("nobody", Err(NotNamed::Missing)),
            ("by-name/nobody", Err(NotNamed::Missing)),
            ("by-name/ann", Ok(id(1))),
            ("by-name/by-name", Ok(id(9))),
            ("by-name", Ok(id(9))),
            ("by-name/ann@x", Ok(id(10))),
            ("", Err(NotNamed::Missing)),
        ] {
            assert_eq!(user(&rows, ACCOUNT, ann, text), expected, "{text}");
        }
        let called_me = Some(Principal::User(id(3)));
        assert_eq!(user(&rows, ACCOUNT, called_me, "me"), Ok(id(3)));
        let program = Some(Principal::Service(ServiceId::new(Uuid::nil())));
        assert_eq!(user(&rows, ACCOUNT, program, "me"), ambiguous("me"));
        assert_eq!(service(&rows, ACCOUNT, program, "me"), Ok(ServiceId::new(Uuid::nil())));
        assert_eq!(service(&rows, ACCOUNT, ann, "me"), Err(NotNamed::Missing));
    }

    #[test]
    fn only_a_name_may_be_anothers_later() {
        let (rows, caller) = (rows(), Some(Principal::User(id(3))));
        let (own, nobodys) = (id(1).to_string(), id(99).to_string());
        for (text, expected) in [
            ("me", true),
            (&format!("by-id/{own}"), true),
            (&id(4).to_string(), true),
            (&id(4).to_string().replace('-', ""), true),
            ("ann", false),
            ("by-name/ann", false),
            (&format!("by-name/{own}"), false),
            // The name of another user.
            (&nobodys, false),
        ] {
            let found = Principal::User(user(&rows, ACCOUNT, caller, text).unwrap());
            assert_eq!(is_for_good(text, &found), expected, "{text}");
        }
    }

    #[test]
    fn records_are_those_of_one() {
        let rows = rows();
        let of = |principal| Ok(By::Principals(vec![principal]));
        let by = |caller, text: &str| actor(&rows, ACCOUNT, Some(caller), text);
        let (ann, program) = (Principal::User(id(1)), Principal::Service(ServiceId::new(Uuid::nil())));
        let (own, nobodys) = (id(1).to_string(), id(99).to_string());
        for (text, expected) in [
            ("ann", of(Principal::User(id(1)))),
            ("system", Ok(By::System)),
            ("anonymous", Err(NotNamed::Ambiguous("anonymous".to_owned()))),
            ("user/anonymous", of(Principal::User(id(4)))),
            ("user/by-name/me", of(Principal::User(id(3)))),
            (&own, Err(NotNamed::Ambiguous(own.clone()))),
            (&format!("user/by-id/{own}"), of(Principal::User(id(1)))),
            (&nobodys, Err(NotNamed::Ambiguous(nobodys.clone()))),
            (&format!("user/{}", id(7)), of(Principal::User(id(7)))),
            ("me", Err(NotNamed::Ambiguous("me".to_owned()))),
        ] {
            assert_eq!(by(ann, text), expected, "{text}");
        }
        assert_eq!(by(Principal::User(id(3)), "me"), of(Principal::User(id(3))));
        assert_eq!(by(program, "service-account/me"), of(program));
        assert_eq!(by(ann, "service-account/me"), Ok(By::Principals(Vec::new())));
    }
}
