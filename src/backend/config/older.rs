//! The environment variables of older systems, and their meaning here.
//!
//! # Why
//! - A variable without an effect here is still known. So an operator who moves from an older system can start a node
//!   with the existing environment, and a notice names the replacement. Notices show no values, because connection
//!   strings contain passwords.
//! - If two variables set one setting to different values, it is an error: any precedence would be a guess.
//! - The variables `HOST` and `PORT` are so common that other programs set them too. So only these have a lower
//!   precedence than our settings file.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};

use zeroize::Zeroizing;

use super::sources::{RawValue, Values};
use super::table::SETTINGS;
use super::{ConfigError, Origin, text};

/// The meaning of a variable.
#[derive(Clone, Copy)]
enum Meaning {
    /// It sets this setting; the function converts the value.
    Is(&'static str, fn(&str) -> String),
    /// The host of `http_listen`.
    Host,
    /// The port of `http_listen`.
    Port,
    /// Whether there are allowed origins.
    Cors,
    /// The signature algorithm of tokens.
    Algorithm,
    /// It has no effect; the text names the replacement.
    Unused(&'static str),
    /// It has no effect. There is no notice if its value is off.
    UnusedIfOn(&'static str),
    /// It has no effect. There is a notice only if its value is off.
    UnusedIfOff(&'static str),
}

use Meaning::{Algorithm, Cors, Host, Is, Port, Unused, UnusedIfOff, UnusedIfOn};

const NO_DATABASE: &str =
    "there is no database: the nodes store and replicate all data themselves, in the directory `data_dir`";
const NO_STORE: &str =
    "there is no external store: the nodes replicate its data, and the leader counts rate limits";

const VARIABLES: [(&str, Meaning); 25] = [
    ("ACCESS_TOKEN_EXPIRE_MINUTES", Is("keystone_access_token_lifetime", minutes)),
    ("ALLOWED_ORIGINS", Is("allowed_origins", same)),
    ("ALLOW_CORS", Cors),
    ("AUTH_DB_PATH", Unused(NO_DATABASE)),
    ("AUTH_DB_TYPE", Unused(NO_DATABASE)),
    ("CORS_ORIGINS", Is("allowed_origins", same)),
    ("DATABASE_URL", Unused(NO_DATABASE)),
    ("DEBUG", UnusedIfOn("responses never contain internal errors; `log_level` sets what is logged")),
    ("ENABLE_ENCRYPTION", UnusedIfOff("data is always encrypted")),
    (
        "ENCRYPTION_KEY",
        Unused(
            "data is encrypted with random keys from `key_file` or CONCLAVE_ENCRYPTION_KEY, never with a passphrase",
        ),
    ),
    ("HOST", Host),
    ("JWT_ACCESS_TOKEN_EXPIRE_MINUTES", Is("access_token_lifetime", minutes)),
    ("JWT_ALGORITHM", Algorithm),
    ("JWT_SECRET_KEY", Is("jwt_secret", same)),
    ("PASSWORD_MIN_LENGTH", Is("keystone_password_min_length", same)),
    ("PORT", Port),
    ("POSTGRESQL_URL", Unused(NO_DATABASE)),
    ("RATELIMIT_STORAGE_URL", Unused(NO_STORE)),
    ("RATE_LIMIT_API", Is("rate_limit_api", same)),
    ("RATE_LIMIT_DEFAULT", Is("rate_limit_default", same)),
    ("RATE_LIMIT_LOGIN", Is("rate_limit_login", same)),
    ("REDIS_URL", Unused(NO_STORE)),
    ("REFRESH_TOKEN_EXPIRE_DAYS", Is("keystone_refresh_token_lifetime", days)),
    ("SERVER_HOST", Host),
    ("SERVER_PORT", Port),
];

fn same(value: &str) -> String {
    value.to_owned()
}

fn minutes(value: &str) -> String {
    format!("{value}m")
}

fn days(value: &str) -> String {
    format!("{value}d")
}

/// Returns the variables that set a setting or a part of it.
pub(super) fn variables_of(setting: &'static str) -> impl Iterator<Item = &'static str> {
    let stands_for = move |meaning: &Meaning| match meaning {
        Is(name, _) => *name == setting,
        Host | Port => setting == LISTEN,
        Cors => setting == ORIGINS,
        Algorithm => setting == SECRET,
        Unused(_) | UnusedIfOn(_) | UnusedIfOff(_) => false,
    };
    VARIABLES.iter().filter(move |(_, meaning)| stands_for(meaning)).map(|(name, _)| *name)
}

/// Returns the variables without an effect here, and their replacements.
pub fn unused_variables() -> impl Iterator<Item = (&'static str, &'static str)> {
    VARIABLES.iter().filter_map(|(name, meaning)| match meaning {
        Unused(why) | UnusedIfOn(why) | UnusedIfOff(why) => Some((*name, *why)),
        Is(..) | Host | Port | Cors | Algorithm => None,
    })
}

const LISTEN: &str = "http_listen";
const ORIGINS: &str = "allowed_origins";
const SECRET: &str = "jwt_secret";

/// The variables of older systems that are set.
#[derive(Default)]
pub(super) struct Older(BTreeMap<&'static str, Zeroizing<String>>);

impl Older {
    /// Returns the name if it is one of these variables.
    pub(super) fn known(variable: &str) -> Option<&'static str> {
        VARIABLES.iter().map(|(name, _)| *name).find(|name| *name == variable)
    }

    /// Stores a variable's value; an empty value is ignored.
    pub(super) fn set(&mut self, variable: &'static str, value: String) {
        let value = Zeroizing::new(value);
        // White space and quotes may be part of a secret.
        let is_secret = variables_of(SECRET).any(|name| name == variable);
        let value = if is_secret { value } else { Zeroizing::new(text::bare(&value).to_owned()) };
        if !value.is_empty() {
            self.0.insert(variable, value);
        }
    }

    /// Adds the settings from these variables to the `values` of the file, unless `stronger` contains them. Returns
    /// notices about variables without an effect.
    pub(super) fn settle(&self, values: &mut Values, stronger: &Values) -> Result<Vec<String>, ConfigError> {
        let is_given = |values: &Values, name| values.contains_key(name) || stronger.contains_key(name);
        if !is_given(values, LISTEN)
            && let Some(listen) = self.listen()?
        {
            values.insert(LISTEN, listen);
        }
        let mut meant = Values::new();
        for (variable, meaning) in self.set_ones() {
            if let (Is(name, in_our_terms), Some(value)) = (meaning, self.0.get(variable))
                && !stronger.contains_key(name)
            {
                agree(&mut meant, name, variable, in_our_terms(value))?;
            }
        }
        let mut notices = self.unused();
        if !stronger.contains_key(ORIGINS) {
            match self.allows_origins()? {
                None => {}
                Some(false) => drop(meant.insert(ORIGINS, one(String::new(), "ALLOW_CORS"))),
                Some(true) if meant.contains_key(ORIGINS) || values.contains_key(ORIGINS) => {}
                Some(true) => notices
                    .push(notice("ALLOW_CORS", "no origin is allowed until `allowed_origins` lists it")),
            }
        }
        values.extend(meant);
        notices.extend(self.algorithm(is_given(values, SECRET))?);
        Ok(notices)
    }

    fn set_ones(&self) -> impl Iterator<Item = (&'static str, Meaning)> {
        VARIABLES.iter().copied().filter(|(name, _)| self.0.contains_key(name))
    }

    /// Builds `http_listen` from its host and port, one of which may be missing.
    fn listen(&self) -> Result<Option<(RawValue, Origin)>, ConfigError> {
        let mut parts = Values::new();
        for (variable, meaning) in self.set_ones() {
            let part = match meaning {
                Host => "host",
                Port => "port",
                Is(..) | Cors | Algorithm | Unused(_) | UnusedIfOn(_) | UnusedIfOff(_) => continue,
            };
            let value = self.0.get(variable).map_or_default(|value| value.to_string());
            agree(&mut parts, part, variable, value)?;
        }
        let default = SETTINGS.iter().find(|setting| setting.name == LISTEN).map_or("", |s| s.default);
        let mut address: std::net::SocketAddr = match default.parse() {
            Ok(address) => address,
            Err(_) => return Ok(None),
        };
        let mut origin = None;
        for (part, (given, from)) in parts {
            let RawValue::One(text) = given else { continue };
            let problem = match part {
                "host" => host(&text).map(|host| address.set_ip(host)),
                _ => port(&text).map(|port| address.set_port(port)),
            };
            problem.map_err(|problem| ConfigError::Bad { name: LISTEN, origin: from.clone(), problem })?;
            origin = Some(from);
        }
        Ok(origin.map(|origin| (RawValue::One(address.to_string()), origin)))
    }

    fn allows_origins(&self) -> Result<Option<bool>, ConfigError> {
        const CORS: &str = "ALLOW_CORS";
        let Some(value) = self.0.get(CORS) else { return Ok(None) };
        let problem = format!("`{}` is neither true nor false", value.as_str());
        let origin = Origin::Variable(CORS.to_owned());
        truth(value).map(Some).ok_or(ConfigError::Bad { name: ORIGINS, origin, problem })
    }

    fn algorithm(&self, has_secret: bool) -> Result<Option<String>, ConfigError> {
        const ALGORITHM: &str = "JWT_ALGORITHM";
        let problem = match (self.0.get(ALGORITHM).map(|value| value.as_str()), has_secret) {
            (None, _) | (Some("HS256"), true) | (Some("EdDSA"), false) => return Ok(None),
            (Some("HS256"), false) => {
                return Ok(Some(notice(
                    ALGORITHM,
                    "tokens are signed with EdDSA until there is a `jwt_secret`",
                )));
            }
            (Some("EdDSA"), true) => {
                "with a jwt_secret tokens are signed with HS256; remove one of the two".to_owned()
            }
            (Some(other), _) => {
                format!("`{other}` is neither HS256, with a jwt_secret, nor EdDSA, without one")
            }
        };
        Err(ConfigError::Bad { name: SECRET, origin: Origin::Variable(ALGORITHM.to_owned()), problem })
    }

    fn unused(&self) -> Vec<String> {
        let is = |variable, wanted| self.0.get(variable).and_then(|value| truth(value)) == Some(wanted);
        let notices = self.set_ones().filter_map(|(variable, meaning)| match meaning {
            Unused(why) => Some(notice(variable, why)),
            UnusedIfOn(why) => (!is(variable, false)).then(|| notice(variable, why)),
            UnusedIfOff(why) => is(variable, false).then(|| notice(variable, why)),
            Is(..) | Host | Port | Cors | Algorithm => None,
        });
        notices.collect()
    }
}

/// Adds a value, unless another variable has set a different one.
fn agree(
    values: &mut Values,
    name: &'static str,
    variable: &'static str,
    value: String,
) -> Result<(), ConfigError> {
    match values.get(name) {
        Some((RawValue::One(other), origin)) if *other != value => Err(ConfigError::Conflict {
            name: if SETTINGS.iter().any(|setting| setting.name == name) { name } else { LISTEN },
            one: origin.clone(),
            other: Origin::Variable(variable.to_owned()),
        }),
        Some(_) => Ok(()),
        None => {
            values.insert(name, one(value, variable));
            Ok(())
        }
    }
}

fn one(value: String, variable: &str) -> (RawValue, Origin) {
    (RawValue::One(value), Origin::Variable(variable.to_owned()))
}

/// Never includes the value, which may be a secret.
fn notice(variable: &str, instead: &str) -> String {
    format!("the environment variable {variable} has no effect: {instead}")
}

pub(super) fn truth(text: &str) -> Option<bool> {
    match text.to_ascii_lowercase().as_str() {
        "true" | "yes" | "on" | "1" => Some(true),
        "false" | "no" | "off" | "0" => Some(false),
        _ => None,
    }
}

fn host(text: &str) -> Result<IpAddr, String> {
    if text == "localhost" {
        return Ok(Ipv4Addr::LOCALHOST.into());
    }
    text.parse().map_err(|_| {
        format!("`{text}` is not an IP address like 127.0.0.1 or 0.0.0.0; http_listen takes precedence")
    })
}

fn port(text: &str) -> Result<u16, String> {
    text.parse().map_err(|_| format!("`{text}` is not a port; http_listen takes precedence"))
}
