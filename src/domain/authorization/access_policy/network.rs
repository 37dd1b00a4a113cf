//! Networks: named sets of IP address ranges, such as an office or a VPN.

use core::net::{IpAddr, Ipv4Addr};
use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{AccessPolicy, NetworkName, index, limit_reached};
use crate::configuration::{self, Object};
use crate::ip_range::masked;
use crate::rows::tables;
use crate::{AccountId, Context, IpRange, Noun, Read, Rejection, Reply, Stored, is_invisible};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Network {
    pub name: NetworkName,
    pub ranges: BTreeSet<IpRange>,
}

/// The most networks of an account.
pub const MAX_NETWORKS: usize = 100;
/// The most ranges of all its networks together.
pub const MAX_RANGES: usize = 2_000;

impl Network {
    pub fn parse(name: &str, ranges: &[impl AsRef<str>]) -> Result<Self, Rejection> {
        let name = NetworkName::parse(name)?;
        let ranges = ranges.iter().map(|text| parse_range(text.as_ref())).collect::<Result<_, _>>()?;

        let network = Self { name, ranges };
        network.check()?;
        Ok(network)
    }

    pub fn contains(&self, address: IpAddr) -> bool {
        self.ranges.iter().any(|range| range.contains(address))
    }

    pub fn overlaps(&self, other: &IpRange) -> bool {
        self.ranges.iter().any(|range| range.first() <= other.last() && other.first() <= range.last())
    }

    pub fn has_ipv6(&self) -> bool {
        self.ranges.iter().any(|range| range.first().is_ipv6())
    }

    fn check(&self) -> Result<(), Rejection> {
        if self.ranges.is_empty() {
            return Err(Rejection::invalid("ranges", "a network must have at least one range"));
        }
        check_range_count(self.ranges.len())?;

        for range in &self.ranges {
            if range.prefix() == 0 {
                return Err(Rejection::invalid("ranges", &format!("`{range}` is the whole internet")));
            }
            // It would contain nobody, because such addresses count as IPv4.
            if range.first() != range.first().to_canonical() {
                return Err(Rejection::invalid("ranges", &format!("write `{range}` as an IPv4 range")));
            }
        }
        Ok(())
    }
}

/// The ranges in a pasted list or a file. White space, commas and semicolons separate them, and `#` starts a comment.
pub fn split_ranges(text: &str) -> Vec<&str> {
    let lines = text.split(['\n', '\r']).filter_map(|line| line.split('#').next());
    let words = lines.flat_map(|line| line.split(|c: char| c.is_whitespace() || c == ',' || c == ';'));
    words.map(|word| word.trim_matches(is_invisible)).filter(|word| !word.is_empty()).collect()
}

pub fn find(
    rows: &dyn Read,
    account: AccountId,
    name: &NetworkName,
) -> Result<Option<Stored<Network>>, Rejection> {
    tables::NETWORK.get(rows, account, name.as_str().as_bytes())
}

/// All networks, ordered by name.
pub fn list(rows: &dyn Read, account: AccountId) -> Result<Vec<Stored<Network>>, Rejection> {
    let page = tables::NETWORK.scan(rows, account, &[], None, usize::MAX)?;
    Ok(page.into_iter().map(|(_, row)| row).collect())
}

/// The policies that name the network.
pub fn list_policies(
    rows: &dyn Read,
    account: AccountId,
    name: &NetworkName,
) -> Result<Vec<AccessPolicy>, Rejection> {
    let policies = super::list(rows, account)?.into_iter().map(|row| row.value);
    Ok(policies.filter(|policy| policy.names_network(name)).collect())
}

pub(super) fn set(context: &mut Context<'_>, network: &Network) -> Result<Reply, Rejection> {
    network.check()?;
    let before = find(context.rows, context.account, &network.name)?;
    if before.as_ref().is_some_and(|row| row.value == *network) {
        return Ok(Reply::Changed(false));
    }

    let mut others = list(context.rows, context.account)?;
    others.retain(|row| row.value.name != network.name);
    if others.len() >= MAX_NETWORKS {
        return Err(limit_reached("networks", MAX_NETWORKS));
    }
    let other_ranges: usize = others.iter().map(|row| row.value.ranges.len()).sum();
    check_range_count(other_ranges + network.ranges.len())?;

    tables::NETWORK.put(context.rows, context.account, network.name.as_str().as_bytes(), network)?;
    if before.is_none() {
        return Ok(Reply::Done);
    }
    index::rebuild(context)?;
    Ok(Reply::Changed(true))
}

pub(super) fn delete(context: &mut Context<'_>, name: &NetworkName) -> Result<Reply, Rejection> {
    find(context.rows, context.account, name)?.ok_or(Rejection::NotFound(Noun::Network))?;
    if let Some(policy) = list_policies(context.rows, context.account, name)?.into_iter().next() {
        return Err(Rejection::NetworkInUse(policy.name));
    }

    if let Some(condition) =
        crate::condition::list_naming_network(context.rows, context.account, name)?.pop_first()
    {
        return Err(Rejection::NetworkInCondition(condition));
    }

    configuration::forget(context, &Object::Network(name.clone()))?;
    tables::NETWORK.delete(context.rows, context.account, name.as_str().as_bytes());
    Ok(Reply::Done)
}

fn parse_range(text: &str) -> Result<IpRange, Rejection> {
    // A pasted `10.0.0.0 255.0.0.0` would otherwise pass as two addresses.
    let is_netmask = parse_netmask(text).is_some_and(|prefix| prefix < 32);

    text.parse::<IpRange>().ok().filter(|_| !is_netmask).ok_or_else(|| {
        let shown: String = text.chars().filter(|c| !c.is_control() && !is_invisible(*c)).take(80).collect();
        Rejection::invalid("ranges", &format!("`{shown}` {}", describe_mistake(text.trim())))
    })
}

fn describe_mistake(text: &str) -> String {
    if let Some(hidden) =
        text.chars().find(|c| *c != ' ' && (c.is_control() || c.is_whitespace() || is_invisible(*c)))
    {
        return format!("contains the invisible character U+{:04X}: type it again", u32::from(hidden));
    }
    if let Some(prefix) = text.rsplit(['/', ' ']).next().and_then(parse_netmask) {
        return format!("is netmask notation: write /{prefix} after the address instead");
    }
    if let Some((start, _)) = text.split_once(['-', '–'])
        && (start.is_empty() || start.trim().parse::<IpAddr>().is_ok())
    {
        return "gives a start and an end: use CIDR notation like 203.0.113.0/24, or list each address"
            .to_owned();
    }

    if let Some((address, prefix)) = text.split_once('/')
        && let (Ok(address), Ok(prefix)) = (address.parse::<IpAddr>(), prefix.parse::<u32>())
    {
        let Some(first) = masked(address, prefix) else {
            return "has too long a prefix: the limit is /32 for IPv4, and /128 for IPv6".to_owned();
        };
        if first != address {
            return format!(
                "has host bits: write {first}/{prefix} for the range, or {address} for one address"
            );
        }
    }
    "is not an IP address like 203.0.113.7, or a range like 203.0.113.0/24".to_owned()
}

/// The prefix length of a netmask that begins with 255.
fn parse_netmask(text: &str) -> Option<u32> {
    let bits = text.parse::<Ipv4Addr>().ok()?.to_bits();
    let prefix = bits.leading_ones();
    (prefix >= 8 && prefix == bits.count_ones()).then_some(prefix)
}

fn check_range_count(count: usize) -> Result<(), Rejection> {
    if count > MAX_RANGES { Err(limit_reached("ranges in all networks", MAX_RANGES)) } else { Ok(()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bad_range_is_told_its_cause() {
        for (text, cause) in [
            ("10.0.0.7/24", "write 10.0.0.0/24"),
            ("2001:db8::1/32", "write 2001:db8::/32"),
            ("10.0.0.1-10.0.0.9", "a start and an end"),
            ("10.0.0.0/255.255.255.0", "write /24"),
            ("255.255.0.0", "write /16"),
            ("10.0.0.1\u{200b}", "U+200B"),
            ("10.0.0.0/33", "too long a prefix"),
            ("main-office", "is not an IP address"),
        ] {
            let error = parse_range(text).unwrap_err().to_string();
            assert!(error.contains(cause), "{error}");
        }
    }

    #[test]
    fn wider_and_narrower_ranges_overlap() {
        let network = Network::parse("office", &["10.1.0.0/16"]).unwrap();
        for (text, overlaps) in
            [("10.0.0.0/8", true), ("10.1.2.3", true), ("10.2.0.0/16", false), ("::/0", false)]
        {
            assert_eq!(network.overlaps(&text.parse().unwrap()), overlaps, "{text}");
        }
    }
}
