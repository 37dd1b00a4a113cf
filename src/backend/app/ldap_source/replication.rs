//! Reads which server a connection has reached, and how far it has replicated: see [`replica`].
//!
//! | server | its position | what it has received |
//! |---|---|---|
//! | Active Directory | its `invocationId` and `highestCommittedUSN` | `replUpToDateVector` of the domain |
//! | `slapd` | `contextCSN` of the suffix | the same |
//!
//! A server that shows none of these is known by its URL alone.

use conclave_ldap::{Dn, Entry};

use super::Fault;
use super::server::Server;
use crate::app::ldap::parse_time;
use crate::domain::directory::ldap::Preset;
use crate::domain::directory::ldap::replica::{self, Counter, MAX_COUNTERS, ReplicaId};

/// What a server says about itself.
#[derive(Debug)]
pub(super) struct ServerInfo {
    pub(super) id: ReplicaId,
    database: u64,
    pub(super) received: Vec<Counter>,
    pub(super) position: Vec<Counter>,
    /// The number of its last change, in Active Directory.
    pub(super) usn: Option<u64>,
    /// The roots of the trees that contain `users_base` and `groups_base`, or else those bases.
    pub(super) users_root: String,
    pub(super) groups_root: String,
    /// The DN below which Active Directory lists its domains.
    pub(super) configuration: Option<String>,
}

const USN: &str = "highestCommittedUSN";
const SETTINGS: &str = "dsServiceName";
const CONTEXTS: &str = "namingContexts";
const CONFIGURATION: &str = "configurationNamingContext";
const INVOCATION_ID: &str = "invocationId";
const VECTOR: &str = "replUpToDateVector";
const CSN: &str = "contextCSN";
/// A position is stored with each user.
const MAX_SERVER_IDS: usize = 32;

impl Server<'_> {
    /// Call this before any entry is read.
    pub(super) async fn read_info(&mut self) -> Result<ServerInfo, Fault> {
        let ldap = self.ldap;
        let root = self.read_entry("", &[CONTEXTS, CONFIGURATION, SETTINGS, USN]).await?;
        let text = |name| {
            root.as_ref().and_then(|root| root.text(name)).filter(|_| ldap.preset == Preset::ActiveDirectory)
        };
        let users_root = find_root(root.as_ref(), &ldap.users_base);

        let mut database = 0;
        if let Some(settings) = text(SETTINGS) {
            let entry = self.read_entry(settings, &[INVOCATION_ID]).await?;
            let id = entry.as_ref().and_then(|entry| entry.values(INVOCATION_ID).first());
            database = replica::hash_id(id.map_or(settings.as_bytes(), Vec::as_slice));
        }

        let usn = text(USN).and_then(|text| text.parse().ok());
        let (received, position) = match ldap.preset {
            Preset::OpenLdap => {
                let counters = self.read_csns(&users_root).await?;
                (counters.clone(), counters)
            }
            Preset::ActiveDirectory => {
                let domain = self.read_entry(&users_root, &[VECTOR]).await?;
                let vector = domain.as_ref().and_then(|domain| domain.values(VECTOR).first());
                // A clone of a controller has its ID too, but other changes under the same numbers.
                let mut received = vector.map_or_default(|bytes| parse_vector(bytes));
                received.retain(|counter| counter.origin != database);
                (received, Vec::from_iter(usn.map(|number| Counter { origin: database, number })))
            }
        };

        Ok(ServerInfo {
            id: ReplicaId::new(self.url, database),
            database,
            received,
            position,
            usn,
            users_root,
            groups_root: find_root(root.as_ref(), &ldap.groups_base),
            configuration: text(CONFIGURATION).map(str::to_owned),
        })
    }

    /// Its position now, which includes all that has been read from it.
    pub(super) async fn read_position(&mut self, info: &ServerInfo) -> Result<Vec<Counter>, Fault> {
        if info.position.is_empty() {
            return Ok(Vec::new());
        }
        if self.ldap.preset == Preset::OpenLdap {
            return self.read_csns(&info.users_root).await;
        }

        let root = self.read_entry("", &[USN]).await?;
        let usn = root.and_then(|root| root.text(USN)?.parse().ok());
        Ok(Vec::from_iter(usn.map(|number| Counter { origin: info.database, number })))
    }

    async fn read_csns(&mut self, root: &str) -> Result<Vec<Counter>, Fault> {
        let suffix = self.read_entry(root, &[CSN]).await?;
        let values = suffix.as_ref().map_or(&[][..], |suffix| suffix.values(CSN));
        Ok(values
            .iter()
            .take(MAX_SERVER_IDS)
            .filter_map(|value| parse_csn(str::from_utf8(value).ok()?))
            .collect())
    }
}

/// The DNS name of the domain that contains an entry, in lower case.
pub(super) fn find_dns_name(dn: &str) -> Option<String> {
    let dn = dn.parse::<Dn>().ok()?;
    let mut labels: Vec<&str> = dn.0.iter().rev().map_while(|level| level.value_of("dc")).collect();
    labels.reverse();
    (!labels.is_empty()).then(|| labels.join(".").to_lowercase())
}

/// The deepest naming context that contains `base`.
fn find_root(root: Option<&Entry>, base: &str) -> String {
    let parsed = base.parse::<Dn>().unwrap_or_default();
    let texts = root
        .into_iter()
        .flat_map(|root| root.values(CONTEXTS))
        .filter_map(|value| str::from_utf8(value).ok());
    let contains = |text: &&str| {
        text.parse::<Dn>().is_ok_and(|context| !context.0.is_empty() && parsed.below(&context).is_some())
    };
    texts.filter(contains).max_by_key(|text| text.len()).unwrap_or(base).to_owned()
}

/// A header of 16 bytes that begins with the version. Each cursor has an invocation ID and a USN, and from version 2 on a time.
pub(super) fn parse_vector(bytes: &[u8]) -> Vec<Counter> {
    let size = match bytes.first() {
        Some(1) => 24,
        Some(2) => 32,
        Some(_) | None => return Vec::new(),
    };
    let parse = |cursor: &[u8]| {
        let (id, rest) = cursor.split_first_chunk::<16>()?;
        Some(Counter { origin: replica::hash_id(id), number: u64::from_le_bytes(*rest.first_chunk()?) })
    };
    bytes.get(16..).unwrap_or_default().chunks_exact(size).take(MAX_COUNTERS).filter_map(parse).collect()
}

/// `20270105143300.123456Z#000000#001#000000`: a time, a counter, the ID of the server, and another counter.
pub(super) fn parse_csn(text: &str) -> Option<Counter> {
    let mut parts = text.split('#');
    let time = parts.next()?;
    let microseconds: u64 = time.get(15..21)?.parse().ok()?;
    let origin = u64::from_str_radix(parts.nth(1)?, 16).ok()?;
    Some(Counter { origin, number: parse_time(time)?.0.checked_mul(1_000)?.checked_add(microseconds)? })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_metadata_of_both_kinds_becomes_counters() {
        let vector = [
            &[2, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0][..],
            &[7; 16],
            &4_003_u64.to_le_bytes(),
            &[9; 8],
        ]
        .concat();
        assert_eq!(parse_vector(&vector), [Counter { origin: replica::hash_id(&[7; 16]), number: 4_003 }]);
        for length in 0..vector.len() {
            assert_eq!(parse_vector(&vector[..length]), []);
        }

        assert_eq!(
            parse_csn("19700101000002.000003Z#000000#00a#000000"),
            Some(Counter { origin: 10, number: 2_000_003 })
        );
        assert_eq!(parse_csn("19700101000002Z"), None);
    }

    #[test]
    fn a_domain_is_named_by_the_end_of_a_dn() {
        assert_eq!(
            find_dns_name("CN=Ann,DC=a,OU=Staff,DC=Corp, dc=Example").as_deref(),
            Some("corp.example")
        );
        assert_eq!(find_dns_name("cn=ann,o=example"), None);
    }
}
