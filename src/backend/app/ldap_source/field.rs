//! The values that an entry may lack, and how to ask a server whether it hides them.

use std::collections::BTreeSet;

use conclave_ldap::Filter;

use super::Fault;
use super::groups::{MEMBER, MEMBER_UID, UNIQUE_MEMBER, group_search};
use super::server::Server;
use crate::domain::directory::ExternalName;
use crate::domain::directory::ldap::{Attribute, Ldap, LdapOptions, Preset};

/// Something that Conclave reads from an entry, and that the entry may lack.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Field {
    Email,
    GivenName,
    FamilyName,
    /// By its position in `user_attributes`.
    Mapped(usize),
    // Of OpenLDAP's `ppolicy` overlay.
    LockedTime,
    StartTime,
    EndTime,
    ChangedTime,
    // Of Active Directory, where every user has them.
    AccountExpires,
    PasswordLastSet,
    PrimaryGroup,
    // Of groups.
    GroupName,
    Members,
}

/// The groups to read in search of a usable one.
const SAMPLE: u32 = 10;

impl Field {
    pub(super) const PPOLICY: [Self; 4] =
        [Self::LockedTime, Self::StartTime, Self::EndTime, Self::ChangedTime];
    pub(super) const ACTIVE_DIRECTORY: [Self; 3] =
        [Self::AccountExpires, Self::PasswordLastSet, Self::PrimaryGroup];
    /// Each can close an account by itself.
    pub(super) const LOCKS: [Self; 4] =
        [Self::LockedTime, Self::StartTime, Self::EndTime, Self::AccountExpires];

    /// Its main attribute at the server.
    pub(super) fn attribute<'a>(self, ldap: &'a Ldap, options: &'a LdapOptions) -> &'a str {
        match self {
            Self::Email => ldap.attribute(Attribute::Email),
            Self::GivenName => ldap.attribute(Attribute::GivenName),
            Self::FamilyName => ldap.attribute(Attribute::FamilyName),
            Self::Mapped(position) => {
                options.user_attributes.values().nth(position).map_or("", |mapped| &mapped.name)
            }
            Self::LockedTime => "pwdAccountLockedTime",
            Self::StartTime => "pwdStartTime",
            Self::EndTime => "pwdEndTime",
            Self::ChangedTime => "pwdChangedTime",
            Self::AccountExpires => "accountExpires",
            Self::PasswordLastSet => "pwdLastSet",
            Self::PrimaryGroup => "primaryGroupID",
            Self::GroupName => ldap.attribute(Attribute::GroupName),
            Self::Members => MEMBER,
        }
    }

    /// All its attributes, as part of a sentence.
    pub(super) fn describe(self, server: &Server<'_>) -> String {
        let ldap = server.ldap;
        let name = self.attribute(ldap, &server.options);
        match (self, ldap.preset) {
            (Self::PrimaryGroup, _) => format!("`{name}` or `objectSid`"),
            (Self::GroupName, _) => format!("`{name}` or `{}`", ldap.attribute(Attribute::Id)),
            (Self::Members, Preset::OpenLdap) => format!("`{name}`, `{UNIQUE_MEMBER}` or `{MEMBER_UID}`"),
            _ => format!("`{name}`"),
        }
    }

    pub(super) fn is_lock(self) -> bool {
        Self::LOCKS.contains(&self)
    }

    pub(super) const fn is_of_groups(self) -> bool {
        matches!(self, Self::GroupName | Self::Members)
    }
}

impl Server<'_> {
    /// Whether any entry shows the field.
    pub(super) async fn shows(&mut self, field: Field) -> Result<bool, Fault> {
        if field == Field::GroupName {
            return Ok(self.count_groups(SAMPLE).await? > 0);
        }
        if field == Field::Members {
            return self.has_group_with_members().await;
        }
        let filter = Filter::present(field.attribute(self.ldap, &self.options));
        Ok(!self.find_people(filter, 1).await?.is_empty())
    }

    /// Of the entries with these IDs, which came without the field, those where the server is known to hide it.
    ///
    /// A filter on an attribute that the reader may not search is undefined, and so is its negation (RFC 4511, section 4.5.1.7).
    /// So `(!(mail=*))` selects only entries that really have no `mail`. Active Directory treats a hidden attribute as absent in
    /// filters too, so it is not asked.
    pub(super) async fn find_hiding<'e>(
        &mut self,
        field: Field,
        subjects: &[&'e ExternalName],
    ) -> Result<BTreeSet<&'e str>, Fault> {
        let ldap = self.ldap;
        let name = &field.attribute(ldap, &self.options).to_owned();
        if subjects.is_empty() || ldap.preset == Preset::ActiveDirectory || field == Field::GroupName {
            return Ok(BTreeSet::new());
        }
        // Without the overlay, the filter is undefined too.
        if Field::PPOLICY.contains(&field) && !self.knows_time_attribute(name).await? {
            return Ok(BTreeSet::new());
        }

        let search = if field == Field::Members {
            group_search(ldap, Some(without_members()), &[])?
        } else {
            self.user_search(Some(not(Filter::present(name))))?
        };
        let mut hiding: BTreeSet<&str> = subjects.iter().map(|subject| subject.as_str()).collect();
        for subject in self.find_by_ids(&search, subjects, &|subject, _| Some(subject)).await? {
            hiding.remove(subject.as_str());
        }
        Ok(hiding)
    }
}

/// Asks only about the attribute of a group's own class: the reader needs no right to the others.
fn without_members() -> Filter {
    let classes =
        [("groupOfNames", MEMBER), ("groupOfUniqueNames", UNIQUE_MEMBER), ("posixGroup", MEMBER_UID)];
    let filled = classes.map(|(class, members)| {
        Filter::And(vec![Filter::equal("objectClass", class), Filter::present(members)])
    });
    not(Filter::Or(filled.into()))
}

fn not(filter: Filter) -> Filter {
    Filter::Not(Box::new(filter))
}
