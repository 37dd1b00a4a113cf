//! Writes the organizations of an account, each followed by its members.

use conclave_import as item;
use conclave_import::export::Entry;

use super::contents::{Contents, Output, PAGE, Written, each};
use crate::domain::openid::assurance::Assurance;
use crate::domain::organization::members::{self, Member};
use crate::domain::organization::{self, Organization};
use crate::domain::{GroupId, Principal, Stored, end_date};

impl Contents<'_> {
    pub(super) fn write_organizations(&self, out: &mut Output) -> Written {
        let page = |last: Option<&Stored<Organization>>| {
            organization::list(self.rows, self.account, "", last.map(|row| row.value.slug.as_str()), PAGE)
        };

        each(page, |row| {
            let Organization { id, slug, name, require, attributes, max_members, .. } = &row.value;
            out.write(Entry::Organization(&item::Organization {
                id: id.to_string(),
                slug: slug.to_string(),
                name: name.to_string(),
                require: (*require != Assurance::Password).then(|| require.name().to_owned()),
                attributes: (!attributes.is_empty()).then(|| attributes.as_str().to_owned()),
                max_members: *max_members,
                ..item::Organization::default()
            }))?;
            self.write_members(*id, out)
        })
    }

    fn write_members(&self, id: GroupId, out: &mut Output) -> Written {
        let (rows, account, now) = (self.rows, self.account, self.app.now(self.rows));
        let page =
            |last: Option<&Member>| members::list(rows, account, id, last.map(|one| one.user), PAGE, now);

        each(page, |member| {
            let principal = Principal::User(member.user);
            if self.exported_user(&principal)?.is_none() {
                return Ok(());
            }

            let end = end_date::of_member(rows, account, id, &principal)?;
            out.write(Entry::Membership(&item::Membership {
                organization: id.to_string(),
                user: Some(member.user.to_string()),
                is_administrator: member.is_administrator,
                expires_at: end.map(|end| self.app.date_of(rows, end).0),
                ..item::Membership::default()
            }))
        })
    }
}
