//! The configurations of the supported proxies. The console fills in these templates, the manual prints them, and
//! `scripts/clients/forward_auth.py` runs them.

use super::PREFIX;
use crate::domain::AccountId;
use crate::domain::openid::client::ClientId;
use crate::openid::visit::host_of;

/// A reverse proxy.
pub struct Product {
    /// Its name in URLs.
    pub name: &'static str,
    pub label: &'static str,
    /// Where each text goes, and its template.
    files: &'static [(&'static str, &'static str)],
}

pub static PRODUCTS: [Product; 4] = [
    Product {
        name: "nginx",
        label: "nginx",
        files: &[("In the application’s server block", include_str!("configurations/nginx.conf"))],
    },
    Product {
        name: "caddy",
        label: "Caddy",
        files: &[("Caddyfile", include_str!("configurations/Caddyfile"))],
    },
    Product {
        name: "traefik",
        label: "Traefik",
        files: &[("Dynamic configuration", include_str!("configurations/traefik.yaml"))],
    },
    Product {
        name: "haproxy",
        label: "HAProxy",
        files: &[
            ("haproxy.cfg", include_str!("configurations/haproxy.cfg")),
            ("/etc/haproxy/conclave.lua", include_str!("configurations/conclave.lua")),
        ],
    },
];

/// The address of the application in all configurations. Only its operator knows the real one.
pub const UPSTREAM: &str = "127.0.0.1:3000";

/// The path that a proxy calls for a client.
pub fn check_path(account: AccountId, client: &ClientId) -> String {
    format!("{PREFIX}/{account}/{client}")
}

impl Product {
    /// Its files for one origin. `base` is the URL of the cluster, `path` the [`check_path`].
    pub fn files(&self, base: &str, path: &str, origin: &str) -> Vec<(&'static str, String)> {
        let authority = host_of(origin);
        let colon = authority.rfind(':').filter(|_| !authority.ends_with(']'));
        let (host, port) = authority.split_at(colon.unwrap_or(authority.len()));
        let values = [
            ("{{conclave}}", base),
            ("{{path}}", path),
            ("{{origin}}", origin),
            ("{{host}}", host),
            ("{{:port}}", port),
            ("{{upstream}}", UPSTREAM),
        ];
        let fill = |template: &str| {
            values
                .iter()
                .fold(template.trim_end().to_owned(), |text, (name, value)| text.replace(name, value))
        };
        self.files.iter().map(|(place, template)| (*place, fill(template))).collect()
    }
}
