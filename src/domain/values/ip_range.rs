//! Ranges of IP addresses, for the networks of an account and for the settings of a node.

use core::net::IpAddr;
use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

/// An address, or a range in CIDR notation (RFC 4632 and RFC 4291 section 2.3).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct IpRange {
    first: IpAddr,
    prefix: u32,
}

/// The text is not a range.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("is not an IP address like 10.1.2.3 or a network like 10.0.0.0/8")]
pub struct BadIpRange;

impl IpRange {
    /// Whether the range contains the address. An IPv4-mapped IPv6 address counts as the IPv4 address.
    pub fn contains(&self, address: IpAddr) -> bool {
        masked(address.to_canonical(), self.prefix) == Some(self.first)
    }

    pub const fn first(&self) -> IpAddr {
        self.first
    }

    pub fn last(&self) -> IpAddr {
        match self.first {
            IpAddr::V4(v4) => {
                IpAddr::V4((v4.to_bits() | u32::MAX.checked_shr(self.prefix).unwrap_or(0)).into())
            }
            IpAddr::V6(v6) => {
                IpAddr::V6((v6.to_bits() | u128::MAX.checked_shr(self.prefix).unwrap_or(0)).into())
            }
        }
    }

    pub const fn prefix(&self) -> u32 {
        self.prefix
    }
}

impl FromStr for IpRange {
    type Err = BadIpRange;

    fn from_str(text: &str) -> Result<Self, BadIpRange> {
        let (address, prefix) = match text.trim().split_once('/') {
            Some((address, prefix)) => (address, Some(prefix)),
            None => (text.trim(), None),
        };
        let address: IpAddr = address.parse().map_err(|_| BadIpRange)?;
        let prefix = match prefix {
            // Without this check, `/+8` and `/08` would be parsed as numbers too.
            Some(text)
                if text.bytes().all(|b| b.is_ascii_digit()) && (text == "0" || !text.starts_with('0')) =>
            {
                text.parse().map_err(|_| BadIpRange)?
            }
            Some(_) => return Err(BadIpRange),
            None if address.is_ipv4() => 32,
            None => 128,
        };
        // Bits beyond the prefix are a mistake, and the intended network is unknown.
        masked(address, prefix).filter(|first| *first == address).ok_or(BadIpRange)?;
        Ok(Self { first: address, prefix })
    }
}

impl fmt::Display for IpRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.first, self.prefix)
    }
}

impl TryFrom<String> for IpRange {
    type Error = BadIpRange;

    fn try_from(text: String) -> Result<Self, BadIpRange> {
        text.parse()
    }
}

impl From<IpRange> for String {
    fn from(range: IpRange) -> Self {
        range.to_string()
    }
}

/// The first address of the network that contains this one; `None` if the address has fewer bits than the prefix.
pub(crate) fn masked(address: IpAddr, prefix: u32) -> Option<IpAddr> {
    match address {
        IpAddr::V4(v4) => {
            let hidden = 32u32.checked_sub(prefix)?;
            Some(IpAddr::V4((v4.to_bits() & u32::MAX.checked_shl(hidden).unwrap_or(0)).into()))
        }
        IpAddr::V6(v6) => {
            let hidden = 128u32.checked_sub(prefix)?;
            Some(IpAddr::V6((v6.to_bits() & u128::MAX.checked_shl(hidden).unwrap_or(0)).into()))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_network_contains_what_begins_alike() {
        for (network, inside, outside) in [
            ("10.0.0.0/8", "10.255.1.2", "11.0.0.0"),
            ("10.1.2.3", "10.1.2.3", "10.1.2.4"),
            ("10.1.2.3", "::ffff:10.1.2.3", "::10.1.2.3"),
            ("192.168.4.0/22", "192.168.7.255", "192.168.8.0"),
            ("0.0.0.0/0", "255.1.1.1", "::1"),
            ("2001:db8::/32", "2001:db8:ffff::1", "2001:db9::"),
            ("::/0", "fe80::1", "1.2.3.4"),
            ("::1", "::1", "::2"),
        ] {
            let network: IpRange = network.parse().unwrap();
            assert!(network.contains(inside.parse().unwrap()), "{network:?} {inside}");
            assert!(!network.contains(outside.parse().unwrap()), "{network:?} {outside}");
        }
    }

    #[test]
    fn what_is_no_network_is_refused() {
        let bad = ["", "*", "10.0.0.1/8", "10.0.0.0/33", "::/129", "10.0.0.0/", "10.0.0.0/+8", "10.0.0.0/08"];
        for text in bad.into_iter().chain(["10.0.0", "host", "10.0.0.0/8/8", "10.0.0.0/a", "10.0.0.1:80"]) {
            assert_eq!(text.parse::<IpRange>(), Err(BadIpRange), "{text}");
        }
    }
}
