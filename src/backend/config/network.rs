//! Addresses and networks in settings.

use std::net::IpAddr;
use std::str::FromStr;

use super::IpRange;

/// An allowed destination for requests of a node, besides public addresses: `HOSTS` or `ACCOUNT=HOSTS`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Destination {
    /// The ID of the only account that may reach it; `None` for all accounts.
    account: Option<String>,
    hosts: Hosts,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Hosts {
    /// The host with this name.
    Named(String),
    /// Every address in this network.
    Network(IpRange),
}

const DEFAULT_ACCOUNT: &str = "000000000001";

impl Destination {
    /// Whether the entry allows a request to this host. `account` is `None` for requests of the operator.
    pub fn allows(&self, account: Option<&str>, host: &str, address: IpAddr) -> bool {
        match &self.hosts {
            Hosts::Named(_) => self.allows_name(account, host),
            Hosts::Network(network) => network.contains(address) && self.is_for(account),
        }
    }

    /// Like [`Self::allows`], for a host whose address is unknown.
    pub fn allows_name(&self, account: Option<&str>, host: &str) -> bool {
        matches!(&self.hosts, Hosts::Named(name) if name.eq_ignore_ascii_case(host)) && self.is_for(account)
    }

    fn is_for(&self, account: Option<&str>) -> bool {
        self.is_for_all_accounts() || self.account.as_deref() == account
    }

    pub fn is_for_all_accounts(&self) -> bool {
        self.account.is_none()
    }
}

impl FromStr for Destination {
    type Err = String;

    fn from_str(entry: &str) -> Result<Self, String> {
        let (account, text) = match entry.split_once('=') {
            Some(("default", text)) => (Some(DEFAULT_ACCOUNT.to_owned()), text),
            Some((id, text))
                if id.len() == DEFAULT_ACCOUNT.len() && id.bytes().all(|byte| byte.is_ascii_digit()) =>
            {
                (Some(id.to_owned()), text)
            }
            Some((id, _)) => {
                return Err(format!("`{id}` in `{entry}` is not `default` or an account ID of 12 digits"));
            }
            None => (None, entry),
        };
        if let Ok(network) = text.parse() {
            return Ok(Self { account, hosts: Hosts::Network(network) });
        }
        let is_name = |name: &str| name == text && !name.contains('*');
        match super::host_of(text).filter(|host| is_name(host)) {
            Some(host) => Ok(Self { account, hosts: Hosts::Named(host) }),
            None => Err(format!(
                "`{text}` is not a lowercase host name, an IP address or a network like 10.0.0.0/8"
            )),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_destination_is_a_name_or_a_network() {
        let hosts = |text: &str| text.parse::<Destination>().unwrap().hosts;
        assert_eq!(hosts("10.0.0.0/8"), Hosts::Network("10.0.0.0/8".parse().unwrap()));
        assert_eq!(hosts("app.internal"), Hosts::Named("app.internal".to_owned()));
        for bad in ["", "*", "*.internal", "https://app.internal", "app.internal:8080", "10.0.0.1/8", "a b"] {
            assert!(bad.parse::<Destination>().is_err(), "{bad}");
        }
    }

    #[test]
    fn an_entry_with_an_account_is_for_that_account_only() {
        let (own, other) = (Some("123456789012"), Some(DEFAULT_ACCOUNT));
        let allows = |entry: &str, account: Option<&str>| {
            entry.parse::<Destination>().unwrap().allows(account, "idp.internal", [10, 0, 0, 5].into())
        };
        for entry in ["123456789012=10.0.0.5", "123456789012=idp.internal"] {
            assert!(allows(entry, own) && !allows(entry, other) && !allows(entry, None), "{entry}");
        }
        assert!(allows("default=10.0.0.0/8", other) && allows("10.0.0.5", own) && allows("10.0.0.5", None));
        for bad in ["=10.0.0.5", "acme=10.0.0.5", "default=", "default=default=10.0.0.5"] {
            assert!(bad.parse::<Destination>().is_err(), "{bad}");
        }
    }
}
