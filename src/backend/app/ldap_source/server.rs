//! One server of a provider, bound as `bind_dn`.

use std::collections::BTreeMap;
use std::sync::Arc;

use conclave_ldap::{Compare, Entry, Filter, LdapResult, Modify, ResultCode, Scope, Search};
use tokio::time::Instant;

use super::connection::{Connection, Limits, Visit};
use super::entries::{Person, Unusable, subject_of, with_subject};
use super::failover::{LAST_RESORT, Purpose};
use super::{Error, Fault, Step};
use crate::app::App;
use crate::app::outbound::Reservation;
use crate::domain::directory::ExternalName;
use crate::domain::directory::ldap::{Ldap, LdapOptions, LdapUrl, options};
use crate::domain::federation::Provider;
use crate::domain::{AccountId, Noun, ProviderUid, Rejection, Timestamp};

pub(super) struct Server<'s> {
    app: &'s App,
    account: AccountId,
    provider: ProviderUid,
    pub(super) ldap: &'s Ldap,
    pub(super) options: Arc<LdapOptions>,
    pub(super) url: &'s LdapUrl,
    connection: Connection,
}

/// The most entries that one search names.
pub(super) const ASKED_AT_ONCE: usize = 50;

impl<'s> Server<'s> {
    pub(super) async fn connect(
        app: &'s App,
        (account, provider): (AccountId, &'s Provider),
        url: &'s LdapUrl,
        purpose: Purpose,
        limits: Limits,
    ) -> Result<Self, Error> {
        let ldap = provider.ldap().ok_or(Rejection::NotFound(Noun::Provider))?;
        let options = Arc::new(options::of(&app.cluster.view(), account, provider.uid)?);

        let opening = async {
            let mut connection =
                Connection::open(&app.outbound, (account, url), &ldap.ca_certificates, limits).await?;
            app.bind_service_account(&mut connection, (account, provider), url, purpose).await?;
            Ok(connection)
        };
        match opening.await {
            Ok(connection) => {
                Ok(Self { app, account, provider: provider.uid, ldap, options, url, connection })
            }
            Err(Error::Server(fault)) => {
                app.ldap_sources.of(provider.uid).failures.record(url);
                Err(at(url, &fault).into())
            }
            Err(other @ Error::Cluster(_)) => Err(other),
        }
    }

    pub(super) const fn set_limits(&mut self, limits: Limits) {
        self.connection.limits = limits;
    }

    pub(super) fn count_as_sync(&mut self) {
        self.connection.count_as_sync(&self.app.outbound.memory, self.account);
    }

    /// Passes the people to `visit` who match `users_filter` and `only`. `most` is 0 for all of them.
    pub(super) async fn each_person(
        &mut self,
        only: Option<Filter>,
        most: u32,
        visit: &mut (dyn FnMut(Result<Person, Unusable>) -> Result<(), Fault> + Send),
    ) -> Result<(), Fault> {
        let (ldap, options, now) = (self.ldap, Arc::clone(&self.options), self.now());
        let search = Search { size_limit: most, ..self.user_search(only)? };
        self.search(search, &mut |entry| visit(Person::read(ldap, &options, entry, now))).await
    }

    /// The first entries that match.
    pub(super) async fn find_people(
        &mut self,
        only: Filter,
        most: u32,
    ) -> Result<Vec<Result<Person, Unusable>>, Fault> {
        let mut found = Vec::new();
        let mut keep = |person| {
            found.push(person);
            Ok(())
        };
        self.each_person(Some(only), most, &mut keep).await?;
        Ok(found)
    }

    /// The usable entries with these IDs.
    pub(super) async fn find_people_by_ids(
        &mut self,
        subjects: &[&ExternalName],
    ) -> Result<Vec<Person>, Fault> {
        let (ldap, options, now) = (self.ldap, Arc::clone(&self.options), self.now());
        let search = self.user_search(None)?;
        self.find_by_ids(&search, subjects, &|_, entry| Person::read(ldap, &options, entry, now).ok()).await
    }

    /// The IDs of the people who have another DN or login by now. Groups that were read meanwhile may name them by the new one.
    pub(super) async fn find_moved(&mut self, people: &[&Person]) -> Result<Vec<ExternalName>, Fault> {
        let subjects: Vec<_> = people.iter().map(|person| &person.entry.subject).collect();
        let mut current = self.find_people_by_ids(&subjects).await?;

        let before: BTreeMap<_, _> =
            people.iter().map(|person| (person.entry.subject.as_str(), person)).collect();
        current.retain(|now| {
            let before = before.get(now.entry.subject.as_str());
            before.is_some_and(|before| before.dn != now.dn || before.entry.login != now.entry.login)
        });
        Ok(current.into_iter().map(|person| person.entry.subject).collect())
    }

    /// What `read` makes of the results of a search that have one of these IDs.
    pub(super) async fn find_by_ids<T: Send>(
        &mut self,
        search: &Search,
        subjects: &[&ExternalName],
        read: &(dyn Fn(ExternalName, Entry) -> Option<T> + Sync),
    ) -> Result<Vec<T>, Fault> {
        let (ldap, mut found) = (self.ldap, Vec::new());
        for chunk in subjects.chunks(ASKED_AT_ONCE) {
            let ids = Filter::Or(chunk.iter().map(|subject| with_subject(ldap, subject)).collect());
            let filter = Filter::And(vec![search.filter.clone(), ids]);
            let mut unseen = chunk.to_vec();
            let mut keep = |entry: Entry| {
                if let Some(subject) = subject_of(ldap, &entry).filter(|subject| unseen.contains(&subject)) {
                    unseen.retain(|other| **other != subject);
                    found.extend(read(subject, entry));
                }
                Ok(())
            };
            self.search(Search { filter, ..search.clone() }, &mut keep).await?;
        }
        Ok(found)
    }

    /// Whether the server's schema has this attribute, whose values are times. `slapd` checks the syntax of a comparison before any
    /// right. Other servers may close the connection instead, so it has its own.
    pub(super) async fn knows_time_attribute(&mut self, name: &str) -> Result<bool, Fault> {
        let mut own = self.open_connection().await?;
        own.limits.deadline = own.limits.deadline.min(Instant::now() + LAST_RESORT);

        let value = b"no time".as_slice().into();
        let code = own
            .compare(Compare { dn: self.ldap.users_base.clone(), attribute: name.to_owned(), value })
            .await;
        own.close().await;
        Ok(code.is_ok_and(|code| code == ResultCode::INVALID_ATTRIBUTE_SYNTAX))
    }

    pub(super) fn user_search(&self, only: Option<Filter>) -> Result<Search, Fault> {
        let filter = narrowed(&self.ldap.users_filter, only)?;
        Ok(Search::new(
            &self.ldap.users_base,
            Scope::Subtree,
            filter,
            &Person::attributes(self.ldap, &self.options),
        ))
    }

    pub(super) async fn read_entry(&mut self, dn: &str, attributes: &[&str]) -> Result<Option<Entry>, Fault> {
        self.read_one(Search::new(dn, Scope::Base, Filter::present("objectClass"), attributes)).await
    }

    pub(super) async fn read_one(&mut self, search: Search) -> Result<Option<Entry>, Fault> {
        self.connection.read_one(search).await.map_err(|fault| self.failed(&fault))
    }

    pub(super) fn now(&self) -> Timestamp {
        Timestamp(self.app.cluster.wall_time().0)
    }

    pub(super) async fn search(&mut self, search: Search, visit: &mut Visit<'_>) -> Result<(), Fault> {
        self.connection.search(search, visit).await.map_err(|fault| self.failed(&fault))
    }

    /// After an error, the change may have been made.
    pub(super) async fn modify(&mut self, modify: Modify) -> std::io::Result<LdapResult> {
        self.connection.modify(modify).await
    }

    pub(super) const fn is_encrypted(&self) -> bool {
        self.connection.is_encrypted
    }

    /// Returns the memory for the entries that were read.
    pub(super) async fn close(self) -> Reservation {
        self.connection.close().await
    }

    /// Another connection to the same server, without a bind.
    pub(super) async fn open_connection(&mut self) -> Result<Connection, Fault> {
        let (to, limits) = ((self.account, self.url), self.connection.limits);
        let opened = Connection::open(&self.app.outbound, to, &self.ldap.ca_certificates, limits).await;
        opened.map_err(|fault| self.failed(&fault))
    }

    /// Names the server in a fault. The next sign-in begins with another.
    pub(super) fn failed(&self, fault: &Fault) -> Fault {
        self.app.ldap_sources.of(self.provider).failures.record(self.url);
        at(self.url, fault)
    }
}

/// A filter of the settings, and a further condition.
pub(super) fn narrowed(setting: &str, only: Option<Filter>) -> Result<Filter, Fault> {
    let filter = setting.parse::<Filter>().map_err(|error| Step::Search.fault(error))?;
    Ok(match only {
        Some(only) => Filter::And(vec![filter, only]),
        None => filter,
    })
}

fn at(url: &LdapUrl, fault: &Fault) -> Fault {
    fault.step.fault(format!("{url}: {}", fault.detail))
}
