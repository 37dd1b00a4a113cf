//! The test of a provider. It names the step that fails.

use std::sync::Arc;
use std::time::Duration;

use conclave_ldap::Filter;
use futures_util::future::join_all;
use tokio::time::Instant;

use super::absence::describe_blind_spots;
use super::connection::Limits;
use super::entries::{Person, Unusable, changed_attribute};
use super::failover::Purpose;
use super::field::Field;
use super::password_policy::describe_lockout;
use super::poll::USN_CHANGED;
use super::server::Server;
use super::{Error, Step};
use crate::app::{App, Failure};
use crate::domain::AccountId;
use crate::domain::directory::ldap::{Attribute, Ldap, LdapUrl, Preset};
use crate::domain::federation::Provider;

/// The most entries that a test reads, of users and of groups.
const SAMPLE: u32 = 100;
/// Enough for a sample with the largest attributes.
const MAX_BYTES: usize = 4 << 20;
const FOR_THE_RESPONSE: Duration = Duration::from_millis(500);

impl App {
    /// Tests every URL, because a broken one is otherwise noticed only when it is needed. Both results are for the administrator.
    pub(in crate::app) async fn test_ldap(
        &self,
        (account, provider): (AccountId, &Provider),
        ldap: &Ldap,
        deadline: Instant,
    ) -> Result<Result<String, String>, Failure> {
        let _slot =
            self.ldap_sources.slots.take(account).ok_or(Failure::Busy { retry_after: FOR_THE_RESPONSE })?;
        let limits = Limits::new(deadline.checked_sub(FOR_THE_RESPONSE).unwrap_or(deadline), MAX_BYTES);
        let (mut found, mut faults) = (String::new(), Vec::new());
        for result in
            join_all(ldap.urls.iter().map(|url| self.test_url((account, provider), url, limits))).await
        {
            match result {
                Ok(text) => found = text,
                Err(Error::Server(fault)) => faults.push(fault.to_string()),
                Err(Error::Cluster(failure)) => return Err(failure),
            }
        }
        if !faults.is_empty() && !found.is_empty() {
            faults.push("The other servers work.".to_owned());
        }
        Ok(if faults.is_empty() { Ok(found) } else { Err(faults.join(" ")) })
    }

    async fn test_url(
        &self,
        of: (AccountId, &Provider),
        url: &LdapUrl,
        limits: Limits,
    ) -> Result<String, Error> {
        let mut server = Server::connect(self, of, url, Purpose::Request, limits).await?;
        let (mut people, mut problem) = (Vec::new(), None);
        let mut keep = |person: Result<Person, Unusable>| {
            match person {
                Ok(person) => people.push(person),
                Err(entry) => problem = Some(entry),
            }
            Ok(())
        };
        server.each_person(None, SAMPLE, &mut keep).await?;
        if people.is_empty() {
            let none = || {
                "no entry below `users_base` matches `users_filter`, or `bind_dn` may read none".to_owned()
            };
            let why = problem.map_or_else(none, |entry| {
                format!("no entry is usable, such as {}: {}", entry.dn, entry.reason)
            });
            return Err(Step::Search.fault(format!("{url}: {why}")).into());
        }
        // Servers ignore a mistyped attribute, and a sync would then clear its field for everybody.
        let ldap = server.ldap;
        for name in [Attribute::Email, Attribute::GivenName, Attribute::FamilyName]
            .iter()
            .filter_map(|one| ldap.attributes.get(one))
        {
            if server.find_people(Filter::present(name), 1).await?.is_empty() {
                return Err(Step::Search
                    .fault(format!("{url}: no user has `{name}`; check `attributes`"))
                    .into());
            }
        }
        if let Some(sentence) = describe_blind_spots(&mut server, &people).await? {
            return Err(Step::Search.fault(format!("{url}: {sentence}")).into());
        }

        let mut found = counted(u32::try_from(people.len()).unwrap_or(SAMPLE), "user");
        if !ldap.groups_base.is_empty() {
            let groups = server.count_groups(SAMPLE).await?;
            found = format!("{found} and {}", counted(groups, "group"));
            if groups > 0 && !server.shows(Field::Members).await? {
                let attributes = Field::Members.describe(&server);
                found = format!("{found}, but no members: check that `bind_dn` may read {attributes}");
            }
        }

        let mut sentences = vec![format!("Found {found}. A dry run shows what a sync would change.")];
        for (position, mapped) in Arc::clone(&server.options).user_attributes.values().enumerate() {
            // A server matches an alias such as `surname`, but sends the attribute under its main name.
            let holders = server.find_people(Filter::present(&mapped.name), 1).await?;
            if holders.iter().flatten().all(|person| person.absent.contains(&Field::Mapped(position))) {
                sentences.push(format!(
                    "No user has `{}`; check `user_attributes`, and use no alias.",
                    mapped.name
                ));
            }
        }
        if server.options.poll_seconds > 0 && ldap.sync_minutes > 0 {
            let numbered = (ldap.preset == Preset::ActiveDirectory).then_some(USN_CHANGED);
            for name in numbered.into_iter().chain([changed_attribute(ldap)]) {
                if server.find_people(Filter::present(name), 1).await?.is_empty() {
                    sentences
                        .push(format!("Polls find no leavers, because `bind_dn` may not read `{name}`."));
                }
            }
        }
        sentences.extend(describe_lockout(&mut server, &people).await?);
        server.close().await;
        Ok(sentences.join(" "))
    }
}

fn counted(count: u32, noun: &str) -> String {
    match count {
        1 => format!("1 {noun}"),
        SAMPLE.. => format!("at least {SAMPLE} {noun}s"),
        _ => format!("{count} {noun}s"),
    }
}
