//! The tree of one application: which users and groups it has, and their names.

use conclave_cluster::state::View;
use conclave_ldap::{Dn, Rdn, fold, push_escaped};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::schema::Attribute;
use crate::domain::effective::{self, Audience, Entitlement};
use crate::domain::group::ldap_name::LdapNames;
use crate::domain::group::{self, Group, nested};
use crate::domain::ldap::posix::values::{self, IdRanges, PosixValues};
use crate::domain::ldap::{self, posix};
use crate::domain::openid::access::{self, Access};
use crate::domain::openid::client::{self, ClientId, ClientType};
use crate::domain::openid::email;
use crate::domain::openid::options::{self, SharedGroups};
use crate::domain::user::{self, User};
use crate::domain::{AccountId, GroupId, Label, Principal, Rejection, Timestamp, UserId, account};

/// A tree at one revision, as one connection sees it.
pub(super) struct Tree {
    pub(super) rows: View,
    pub(super) now: Timestamp,
    pub(super) account: AccountId,
    pub(super) client: ClientId,
    pub(super) client_type: ClientType,
    pub(super) base: String,
    pub(super) access: Access,
    pub(super) shared: SharedGroups,
    /// The groups of the whole tree. They decide the names, which must not depend on who has bound.
    shared_with_client: SharedGroups,
    /// The only user in it, if that user has bound.
    pub(super) viewer: Option<UserId>,
    pub(super) has_posix: bool,
    /// Only if it serves the POSIX values in the attributes of users.
    id_ranges: Option<IdRanges>,
}

/// Identifies an entry. A search returns entries in this order. Cookies hold it, so new variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Key {
    Base,
    People,
    Groups,
    User(UserId),
    Group(GroupId),
}

/// The kinds of entries that have rows.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    User,
    Group,
}

/// A user in a tree.
pub(super) struct Person {
    pub(super) user: User,
    /// The username, else the email address, else the ID.
    pub(super) login: String,
    /// Whether the address may be somebody else's. It is never passed on then.
    pub(super) is_email_claimed: bool,
}

/// A DN that has the form of one in a tree, whether that tree exists or not.
pub(super) struct Name<'d> {
    pub(super) account: AccountId,
    pub(super) client: ClientId,
    /// The levels below the base.
    pub(super) path: &'d [Rdn],
}

pub(super) const PEOPLE: &str = "people";
pub(super) const GROUPS: &str = "groups";

/// The DN of the entry above all users.
pub fn people_dn(base: &str) -> String {
    format!("ou={PEOPLE},{base}")
}

/// The DN of the entry above all groups.
pub fn groups_dn(base: &str) -> String {
    format!("ou={GROUPS},{base}")
}

impl<'d> Name<'d> {
    pub(super) fn of(dn: &'d Dn) -> Option<Self> {
        let [path @ .., client, account] = dn.0.as_slice() else { return None };
        Some(Self {
            account: AccountId::parse(account.value_of("dc")?).ok()?,
            client: ClientId::parse(&client.value_of("dc")?.to_ascii_lowercase()).ok()?,
            path,
        })
    }

    /// The login, if this is the DN of a user.
    pub(super) fn login(&self) -> Option<&'d str> {
        let [own, parent] = self.path else { return None };
        own.value_of("uid").filter(|_| is_unit(parent, PEOPLE))
    }
}

impl Key {
    /// The first keys of their kinds. No ID is nil.
    pub(super) const BEFORE_USERS: Self = Self::User(UserId::new(Uuid::nil()));
    pub(super) const BEFORE_GROUPS: Self = Self::Group(GroupId::new(Uuid::nil()));

    /// How many levels this entry is below `base`, if it is `base` or below it.
    pub(super) fn depth_below(self, base: Self) -> Option<usize> {
        let parent = |key: &Self| match key {
            Self::Base => None,
            Self::People | Self::Groups => Some(Self::Base),
            Self::User(_) => Some(Self::People),
            Self::Group(_) => Some(Self::Groups),
        };
        std::iter::successors(Some(self), parent).position(|key| key == base)
    }
}

impl Kind {
    pub(super) const fn is_of(self, key: Key) -> bool {
        matches!((self, key), (Self::User, Key::User(_)) | (Self::Group, Key::Group(_)))
    }

    pub(super) const fn key_of(self, id: Uuid) -> Key {
        match self {
            Self::User => Key::User(UserId::new(id)),
            Self::Group => Key::Group(GroupId::new(id)),
        }
    }
}

impl Person {
    pub(super) fn of(rows: &View, account: AccountId, user: User) -> Result<Self, Rejection> {
        let is_email_claimed = email::is_claimed(rows, account, &user)?;
        let login = ldap::login(&user, is_email_claimed);
        Ok(Self { user, login, is_email_claimed })
    }

    /// The value of an attribute with a name or the email address. It is the same in every tree.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the other attributes are no names")]
    pub(super) fn find_name(&self, attribute: Attribute) -> Option<String> {
        let Self { user, login, is_email_claimed } = self;
        let (first, last) = (text(user.first_name.as_ref()), text(user.last_name.as_ref()));
        match attribute {
            Attribute::Uid => Some(login.clone()),
            Attribute::Cn | Attribute::DisplayName => Some(match (first, last) {
                (Some(first), Some(last)) => format!("{first} {last}"),
                _ => first.or(last).unwrap_or(login).to_owned(),
            }),
            Attribute::Sn => Some(last.unwrap_or(login).to_owned()),
            Attribute::GivenName => first.map(str::to_owned),
            Attribute::Mail => user.email.as_ref().filter(|_| !is_email_claimed).map(ToString::to_string),
            _ => None,
        }
    }
}

impl Tree {
    /// The whole tree, if the client has one and is enabled.
    pub(super) fn open(
        rows: View,
        now: Timestamp,
        account: AccountId,
        client: &ClientId,
    ) -> Result<Option<Self>, Rejection> {
        let Some(settings) = ldap::of(&rows, account, client)? else { return Ok(None) };
        let is_open = account::find(&rows, account)?.is_some_and(|row| row.value.is_open());
        let found = client::find(&rows, account, client)?.map(|row| row.value);
        let Some(found) = found.filter(|found| found.is_enabled && is_open) else { return Ok(None) };
        let shared = options::shared_groups(&rows, account, client)?;
        Ok(Some(Self {
            base: ldap::base_dn(account, client),
            access: access::of(&rows, account, client)?.unwrap_or_default(),
            shared_with_client: shared.clone(),
            shared,
            client: found.id,
            client_type: found.client_type,
            viewer: None,
            has_posix: settings.has_posix,
            id_ranges: values::ranges_of(&rows, account, client)?,
            rows,
            now,
            account,
        }))
    }

    /// The part that a user sees: the own entry, and the own groups without other members.
    pub(super) fn seen_by(self, user: UserId) -> Result<Self, Rejection> {
        Ok(Self { shared: SharedGroups::Only(self.groups_of(user)?), viewer: Some(user), ..self })
    }

    /// The entry with this name.
    pub(super) fn find(&self, dn: &Dn) -> Result<Option<Key>, Rejection> {
        let is_own = |name: &Name<'_>| name.account == self.account && name.client == self.client;
        let Some(name) = Name::of(dn).filter(is_own) else { return Ok(None) };
        if let Some(login) = name.login() {
            return Ok(self.person_named(login)?.map(|person| Key::User(person.user.id)));
        }
        Ok(match name.path {
            [] => Some(Key::Base),
            [unit] if is_unit(unit, PEOPLE) => Some(Key::People),
            [unit] if is_unit(unit, GROUPS) => Some(Key::Groups),
            [own, unit] if is_unit(unit, GROUPS) => match own.value_of("cn") {
                Some(name) => self.group_named(name)?.map(Key::Group),
                None => None,
            },
            _ => None,
        })
    }

    /// The user, if active and admitted.
    pub(super) fn person(&self, id: UserId) -> Result<Option<Person>, Rejection> {
        let (rows, account) = (&self.rows, self.account);
        let found = user::find(rows, account, id)?.map(|row| row.value);
        let Some(user) = found.filter(User::is_active) else { return Ok(None) };
        if self.viewer.is_some_and(|viewer| viewer != id)
            || self.access.admits(rows, account, &Principal::User(id))?.is_none()
        {
            return Ok(None);
        }
        Person::of(rows, account, user).map(Some)
    }

    /// The user with this `uid`.
    pub(super) fn person_named(&self, login: &str) -> Result<Option<Person>, Rejection> {
        let login = self.respell(Attribute::Uid, login)?;
        let Some(id) = self.user_with(&login)? else { return Ok(None) };
        Ok(self.person(id)?.filter(|person| person.login == login || fold(&person.login) == fold(&login)))
    }

    /// An address as its owner's `uid` or `mail` spells it. Any other value stays as it is.
    pub(super) fn respell(&self, attribute: Attribute, value: &str) -> Result<String, Rejection> {
        let spellings = user::other_spellings(value.trim_matches(' '));
        if spellings.is_empty() || !matches!(attribute, Attribute::Uid | Attribute::Mail) {
            return Ok(value.to_owned());
        }

        let owner = self.user_with(value)?.map_or(Ok(None), |id| self.person(id))?;
        let stored = owner.and_then(|person| person.find_name(attribute));
        Ok(stored
            .filter(|stored| spellings.contains(&stored.to_lowercase()))
            .unwrap_or_else(|| value.to_owned()))
    }

    /// The only user who can have this `uid` or `mail`, in the tree or not. An ID counts first, so that no name can hide it.
    pub(super) fn user_with(&self, login: &str) -> Result<Option<UserId>, Rejection> {
        if let Ok(id) = login.trim().parse()
            && user::find(&self.rows, self.account, id)?.is_some()
        {
            return Ok(Some(id));
        }
        user::find_by_login(&self.rows, self.account, login.trim())
    }

    /// The group, if it is shared.
    pub(super) fn group(&self, id: GroupId) -> Result<Option<Group>, Rejection> {
        if !self.is_shared(id) {
            return Ok(None);
        }
        Ok(group::find(&self.rows, self.account, id)?.map(|row| row.value))
    }

    /// The group with this `cn`.
    pub(super) fn group_named(&self, cn: &str) -> Result<Option<GroupId>, Rejection> {
        let found = self.with_names(|names| names.find(cn.trim()))?;
        Ok(found.filter(|id| self.is_shared(*id)))
    }

    /// The `cn` of a group, which no other group of the tree has.
    pub(super) fn group_name(&self, group: &Group) -> Result<String, Rejection> {
        self.with_names(|names| names.of(group))
    }

    /// The shared groups of a user, also through other groups.
    pub(super) fn groups_of(&self, user: UserId) -> Result<Vec<GroupId>, Rejection> {
        let all = nested::all_groups_of(&self.rows, self.account, &Principal::User(user))?;
        Ok(all.ids().filter(|id| self.is_shared(*id)).collect())
    }

    /// At most `limit` users after `after` who belong to the group or to one inside it. Not all need be in the tree.
    pub(super) fn members_of(
        &self,
        group: GroupId,
        after: Option<UserId>,
        limit: usize,
    ) -> Result<Vec<UserId>, Rejection> {
        if let Some(viewer) = self.viewer {
            return Ok(Vec::from_iter(Some(viewer).filter(|viewer| Some(*viewer) > after)));
        }
        effective::users_of(&self.rows, self.account, &Audience::Of(Entitlement::Group(group)), after, limit)
    }

    /// Whether the attribute of a group has a value for each member.
    pub(super) fn is_member_list(&self, attribute: Attribute) -> bool {
        attribute == Attribute::Member || (attribute == Attribute::MemberUid && self.has_posix)
    }

    /// Whether filters know the attribute. An unknown one matches nothing, even when negated.
    pub(super) fn knows(&self, attribute: Attribute) -> bool {
        attribute != Attribute::SshPublicKey || self.id_ranges.is_some()
    }

    /// `None` unless the application has opted in.
    pub(super) fn posix_values(&self) -> Option<PosixValues<'_>> {
        self.id_ranges.map(|ranges| PosixValues { rows: &self.rows, account: self.account, ranges })
    }

    /// The generated POSIX number of a user or group.
    pub(super) fn number_of(&self, id: &Uuid) -> Result<Option<u32>, Rejection> {
        if self.has_posix { posix::number_of(&self.rows, self.account, id) } else { Ok(None) }
    }

    pub(super) fn user_dn(&self, login: &str) -> String {
        self.leaf_dn("uid=", login, PEOPLE)
    }

    pub(super) fn group_dn(&self, group: &Group) -> Result<String, Rejection> {
        Ok(self.leaf_dn("cn=", &self.group_name(group)?, GROUPS))
    }

    fn leaf_dn(&self, attribute: &str, value: &str, unit: &str) -> String {
        let mut dn = String::with_capacity(value.len() + self.base.len() + 16);
        dn.push_str(attribute);
        push_escaped(&mut dn, value);
        dn.extend([",ou=", unit, ",", &self.base]);
        dn
    }

    fn is_shared(&self, group: GroupId) -> bool {
        is_among(&self.shared, group)
    }

    fn with_names<T>(&self, read: impl FnOnce(LdapNames<'_>) -> T) -> T {
        let is_shared = &|group| is_among(&self.shared_with_client, group);
        read(LdapNames { rows: &self.rows, account: self.account, is_shared })
    }
}

/// LDAP has no empty values.
pub(super) fn text(label: Option<&Label>) -> Option<&str> {
    label.map(|label| label.as_str().trim()).filter(|text| !text.is_empty())
}

fn is_among(shared: &SharedGroups, group: GroupId) -> bool {
    match shared {
        SharedGroups::All => true,
        SharedGroups::Only(groups) => groups.contains(&group),
    }
}

fn is_unit(rdn: &Rdn, name: &str) -> bool {
    rdn.value_of("ou").is_some_and(|value| value.eq_ignore_ascii_case(name))
}
