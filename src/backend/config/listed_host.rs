//! The entries of `test_copy_allow`.

use std::str::FromStr;

use super::host_of;

/// `HOST` for all its ports, or `HOST:PORT`. Names are not resolved: staging and production may share an IP address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedHost {
    host: String,
    port: Option<u16>,
}

impl ListedHost {
    pub fn matches(&self, host: &str, port: u16) -> bool {
        let host = host.trim_matches(['[', ']']).trim_end_matches('.');
        self.host.eq_ignore_ascii_case(host) && self.port.is_none_or(|listed| listed == port)
    }
}

impl FromStr for ListedHost {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let host = host_of(text)
            .ok_or_else(|| format!("`{text}` is not a host or host:port, like localhost:1025"))?;
        let port = text.rsplit_once(':').and_then(|(_, port)| port.parse().ok());
        Ok(Self { host, port })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_entry_names_one_host_and_perhaps_one_port() {
        for (entry, host, expected) in [
            ("mail.test", "MAIL.test.", true),
            ("mail.test:25", "mail.test", true),
            ("mail.test:1025", "mail.test", false),
            ("mail.test", "a.mail.test", false),
            ("[::1]", "::1", true),
        ] {
            assert_eq!(entry.parse::<ListedHost>().unwrap().matches(host, 25), expected, "{entry} {host}");
        }
        for bad in ["", "*", "*.test", "10.0.0.0/8", "smtp://mail.test", "mail.test:70000"] {
            assert!(bad.parse::<ListedHost>().is_err(), "{bad}");
        }
    }
}
