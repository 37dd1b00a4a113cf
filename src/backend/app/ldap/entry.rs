//! The entries and their values. A value is made only when a filter or a response needs it.

use std::borrow::Cow;

use conclave_ldap::{EntryWriter, oid};

use super::members::Members;
use super::schema::{
    Attribute, GROUP_CLASSES, OBJECT_CLASSES, POSIX_GROUP_CLASS, POSIX_USER_CLASS, SSH_USER_CLASS,
    USER_CLASSES,
};
use super::tree::{GROUPS, Key, PEOPLE, Person, Tree, groups_dn, people_dn, text};
use crate::clock::{LogTime, rfc3339};
use crate::domain::group::Group;
use crate::domain::ldap::posix::values::{HOME_DIRECTORY, LOGIN_SHELL};
use crate::domain::{Rejection, Timestamp};

pub(super) struct Entry<'t> {
    pub(super) dn: String,
    pub(super) content: Content<'t>,
}

pub(super) enum Content<'t> {
    Fixed(Vec<(Attribute, String)>),
    User(&'t Tree, Person),
    Group(&'t Tree, Group),
}

/// The attributes that a search returns.
pub(super) struct Selection {
    pub(super) attributes: Vec<Attribute>,
    pub(super) types_only: bool,
}

pub(super) const SUBSCHEMA: &str = "cn=Subschema";

/// `+` selects all operational attributes (RFC 3673), and `(&)` and `(|)` are filters (RFC 4526).
const FEATURES: [&str; 2] = ["1.3.6.1.4.1.4203.1.5.1", "1.3.6.1.4.1.4203.1.5.3"];

impl<'t> Entry<'t> {
    pub(super) fn of(tree: &'t Tree, key: Key) -> Result<Option<Self>, Rejection> {
        let container = |dn, class, name| Some(Self::fixed(dn, [(Attribute::ObjectClass, class), name]));
        Ok(match key {
            Key::Base => container(tree.base.clone(), "domain", (Attribute::Dc, tree.client.as_str())),
            Key::People => container(people_dn(&tree.base), "organizationalUnit", (Attribute::Ou, PEOPLE)),
            Key::Groups => container(groups_dn(&tree.base), "organizationalUnit", (Attribute::Ou, GROUPS)),
            Key::User(id) => {
                let entry = |person: Person| Self {
                    dn: tree.user_dn(&person.login),
                    content: Content::User(tree, person),
                };
                tree.person(id)?.map(entry)
            }
            Key::Group(id) => match tree.group(id)? {
                Some(group) => {
                    Some(Self { dn: tree.group_dn(&group)?, content: Content::Group(tree, group) })
                }
                None => None,
            },
        })
    }

    /// The root DSE. It names only the tree to which the connection is bound.
    pub(super) fn root(tree: Option<&Tree>, has_start_tls: bool) -> Self {
        let values = [
            (Attribute::SupportedLdapVersion, "3"),
            (Attribute::SupportedControl, oid::PAGED_RESULTS),
            (Attribute::SupportedControl, oid::MANAGE_DSA_IT),
            (Attribute::SupportedExtension, oid::WHO_AM_I),
            (Attribute::VendorName, "Conclave"),
        ];
        let values = values
            .into_iter()
            .chain(FEATURES.map(|feature| (Attribute::SupportedFeatures, feature)))
            .chain(has_start_tls.then_some((Attribute::SupportedExtension, oid::START_TLS)))
            .chain(tree.map(|tree| (Attribute::NamingContexts, tree.base.as_str())));
        Self::fixed(String::new(), values)
    }

    pub(super) fn subschema() -> Self {
        let types: Vec<String> = Attribute::ALL.iter().map(|attribute| attribute.description()).collect();
        let values = [(Attribute::ObjectClass, "subschema"), (Attribute::Cn, "Subschema")]
            .into_iter()
            .chain(types.iter().map(|text| (Attribute::Types, text.as_str())))
            .chain(OBJECT_CLASSES.map(|text| (Attribute::ObjectClasses, text)));
        Self::fixed(SUBSCHEMA.to_owned(), values)
    }

    fn fixed<'v>(dn: String, values: impl IntoIterator<Item = (Attribute, &'v str)>) -> Self {
        let values = [(Attribute::ObjectClass, "top")].into_iter().chain(values);
        Self { dn, content: Content::Fixed(values.map(|(name, value)| (name, value.to_owned())).collect()) }
    }

    /// Whether a value of the attribute passes the test.
    pub(super) fn has_value(
        &self,
        attribute: Attribute,
        test: &dyn Fn(&str) -> bool,
    ) -> Result<bool, Rejection> {
        if let Content::Group(tree, group) = &self.content
            && tree.is_member_list(attribute)
        {
            return Members::of(group.id)
                .has_login(tree, &|login| test(&member_value(tree, attribute, login)));
        }
        Ok(self.values(attribute)?.iter().any(|value| test(value)))
    }

    /// Not for the members of a group.
    fn values(&self, attribute: Attribute) -> Result<Vec<String>, Rejection> {
        match &self.content {
            _ if attribute == Attribute::EntryDn => Ok(vec![self.dn.clone()]),
            _ if attribute == Attribute::SubschemaSubentry => Ok(vec![SUBSCHEMA.to_owned()]),
            Content::Fixed(values) => Ok(values
                .iter()
                .filter(|(name, _)| *name == attribute)
                .map(|(_, value)| value.clone())
                .collect()),
            Content::User(tree, person) => of_user(tree, person, attribute),
            Content::Group(tree, group) => of_group(tree, group, attribute),
        }
    }

    /// Appends the entry as a response to the request `id`, for a group with the logins of its `members`. After an error, `out` is
    /// as before.
    pub(super) fn write(
        &self,
        out: &mut Vec<u8>,
        id: u32,
        selection: &Selection,
        members: &[String],
    ) -> Result<(), Rejection> {
        let start = out.len();
        let written = EntryWriter::message(out, id, &self.dn, |writer| {
            for attribute in selection.attributes.iter().copied() {
                if let Content::Group(tree, _) = &self.content
                    && tree.is_member_list(attribute)
                {
                    let values = members.iter().map(|login| member_value(tree, attribute, login));
                    selection.write(writer, attribute, values);
                } else {
                    selection.write(writer, attribute, self.values(attribute)?.into_iter().map(Cow::Owned));
                }
            }
            Ok(())
        });
        written.inspect_err(|_| out.truncate(start))
    }
}

impl Selection {
    fn write<'v>(
        &self,
        writer: &mut EntryWriter<'_>,
        attribute: Attribute,
        values: impl ExactSizeIterator<Item = Cow<'v, str>>,
    ) {
        if values.len() > 0 {
            writer.attribute(attribute.name());
        }
        for value in values.filter(|_| !self.types_only) {
            writer.value(value.as_bytes());
        }
    }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "a user has no other attributes")]
fn of_user(tree: &Tree, person: &Person, attribute: Attribute) -> Result<Vec<String>, Rejection> {
    let user = &person.user;
    let value = match attribute {
        Attribute::ObjectClass => {
            let mut all = classes(&USER_CLASSES, find_number(tree, person)?.and(Some(POSIX_USER_CLASS)));
            if !of_unix_account(tree, person, Attribute::SshPublicKey)?.is_empty() {
                all.push(SSH_USER_CLASS.to_owned());
            }
            return Ok(all);
        }
        Attribute::MemberOf => {
            let groups = tree.groups_of(user.id)?.into_iter().filter_map(|id| tree.group(id).transpose());
            return groups.map(|group| tree.group_dn(&group?)).collect();
        }
        Attribute::UidNumber
        | Attribute::GidNumber
        | Attribute::HomeDirectory
        | Attribute::LoginShell
        | Attribute::SshPublicKey => return of_unix_account(tree, person, attribute),
        Attribute::EntryUuid => Some(user.id.to_string()),
        Attribute::CreateTimestamp => Some(generalized_time(user.created_at)),
        Attribute::ModifyTimestamp => Some(generalized_time(user.updated_at)),
        _ => person.find_name(attribute),
    };
    Ok(Vec::from_iter(value))
}

/// A value from the user's attributes if the tree serves it, or else the generated one.
#[expect(clippy::wildcard_enum_match_arm, reason = "a Unix account has no other attributes")]
fn of_unix_account(tree: &Tree, person: &Person, attribute: Attribute) -> Result<Vec<String>, Rejection> {
    if !tree.knows(attribute) {
        return Ok(Vec::new());
    }
    let Some(generated) = find_number(tree, person)? else { return Ok(Vec::new()) };

    let id = person.user.id;
    let own = tree.posix_values();
    let path = |key| own.map_or(Ok(None), |own| own.path(id, key));

    let value = match attribute {
        Attribute::UidNumber => own.map_or(Ok(None), |own| own.uid(id))?.unwrap_or(generated).to_string(),
        Attribute::GidNumber => own.map_or(Ok(None), |own| own.gid(id))?.unwrap_or(generated).to_string(),
        Attribute::HomeDirectory => {
            path(HOME_DIRECTORY)?.unwrap_or_else(|| format!("/home/{}", person.login))
        }
        Attribute::LoginShell => path(LOGIN_SHELL)?.unwrap_or_else(|| "/bin/bash".to_owned()),
        Attribute::SshPublicKey => return own.map_or(Ok(Vec::new()), |own| own.ssh_keys(id)),
        _ => return Ok(Vec::new()),
    };
    Ok(vec![value])
}

/// The generated number. A user without one is no Unix account.
fn find_number(tree: &Tree, person: &Person) -> Result<Option<u32>, Rejection> {
    if is_unix_login(&person.login) { tree.number_of(person.user.id.uuid()) } else { Ok(None) }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "a group has no other attributes")]
fn of_group(tree: &Tree, group: &Group, attribute: Attribute) -> Result<Vec<String>, Rejection> {
    let number = || tree.number_of(group.id.uuid());
    let value = match attribute {
        Attribute::ObjectClass => return Ok(classes(&GROUP_CLASSES, number()?.and(Some(POSIX_GROUP_CLASS)))),
        Attribute::Cn => Some(tree.group_name(group)?),
        Attribute::Description => text(group.description.as_ref()).map(str::to_owned),
        Attribute::GidNumber => number()?.map(|number| number.to_string()),
        Attribute::EntryUuid => Some(group.id.to_string()),
        Attribute::CreateTimestamp => Some(generalized_time(group.created_at)),
        // The members change without the group's row, and caches keep them while this time stays the same.
        Attribute::ModifyTimestamp => Some(generalized_time(tree.now)),
        _ => None,
    };
    Ok(Vec::from_iter(value))
}

/// A host would take other logins for its superuser, a number, an option, a path, or several fields of `passwd` or `group`.
fn is_unix_login(login: &str) -> bool {
    !(login.eq_ignore_ascii_case("root")
        || login.bytes().all(|byte| byte.is_ascii_digit())
        || login.starts_with(['-', '+', '.'])
        || login.contains(['/', ':', ',']))
}

fn classes(usual: &[&str], posix: Option<&str>) -> Vec<String> {
    usual.iter().copied().chain(posix).map(str::to_owned).collect()
}

fn member_value<'l>(tree: &Tree, attribute: Attribute, login: &'l str) -> Cow<'l, str> {
    if attribute == Attribute::Member { Cow::Owned(tree.user_dn(login)) } else { Cow::Borrowed(login) }
}

/// `20261123143300Z`
pub(in crate::app) fn generalized_time(at: Timestamp) -> String {
    rfc3339(LogTime(at.0)).chars().filter(char::is_ascii_digit).take(14).chain(['Z']).collect()
}
