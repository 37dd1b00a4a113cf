//! What clients send.

use std::fmt;

use zeroize::Zeroizing;

use super::Operation;
use crate::ber::{self, BOOLEAN, DecodeError, ENUMERATED, INTEGER, Reader, SEQUENCE, SET, STRING, Writer};
use crate::{Filter, oid};

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Request {
    Bind(Bind),
    /// Has no response: the server closes the connection.
    Unbind,
    Search(Search),
    Compare(Compare),
    /// Asks to stop the request with this ID. Has no response.
    Abandon(u32),
    Extended {
        oid: String,
        value: Option<SecretBytes>,
    },
    Modify(Modify),
    /// Any other change, of which only the kind is read or written.
    Write(Write),
}

impl Request {
    /// A simple bind. Servers treat an empty password as anonymous access, and many report success for it.
    pub fn simple_bind(dn: &str, password: &[u8]) -> Self {
        Self::Bind(Bind { version: 3, dn: dn.to_owned(), credentials: Credentials::Simple(password.into()) })
    }

    pub fn start_tls() -> Self {
        Self::Extended { oid: oid::START_TLS.to_owned(), value: None }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Bind {
    pub version: u32,
    pub dn: String,
    pub credentials: Credentials,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Credentials {
    Simple(SecretBytes),
    /// Only the name of the mechanism is read or written.
    Sasl(String),
}

/// Bytes that may hold a password: wiped when dropped, and hidden from `Debug`.
#[derive(Clone, PartialEq, Eq)]
pub struct SecretBytes(Zeroizing<Vec<u8>>);

impl SecretBytes {
    pub fn expose(&self) -> &[u8] {
        &self.0
    }
}

impl From<&[u8]> for SecretBytes {
    fn from(bytes: &[u8]) -> Self {
        Self(Zeroizing::new(bytes.to_vec()))
    }
}

impl fmt::Debug for SecretBytes {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("<secret>")
    }
}

/// A search. Aliases are never dereferenced.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Search {
    pub base: String,
    pub scope: Scope,
    /// The most entries to return, or 0 for no limit.
    pub size_limit: u32,
    /// 0 for no limit.
    pub time_limit_seconds: u32,
    /// Whether to return attributes without their values.
    pub types_only: bool,
    pub filter: Filter,
    /// Names, `*` for all user attributes, `+` for all operational ones, or `1.1` for none. Empty means `*`.
    pub attributes: Vec<String>,
}

impl Search {
    /// A search without limits.
    pub fn new(base: &str, scope: Scope, filter: Filter, attributes: &[&str]) -> Self {
        Self {
            base: base.to_owned(),
            scope,
            size_limit: 0,
            time_limit_seconds: 0,
            types_only: false,
            filter,
            attributes: attributes.iter().map(|name| (*name).to_owned()).collect(),
        }
    }

    fn read(mut fields: Reader<'_>) -> Result<Self, DecodeError> {
        let base = fields.text(STRING)?;
        let scope = match fields.number(ENUMERATED)? {
            0 => Scope::Base,
            1 => Scope::OneLevel,
            2 => Scope::Subtree,
            3 => Scope::Subordinates,
            _ => return Err(DecodeError::Malformed),
        };
        let _aliases = fields.number(ENUMERATED)?;
        Ok(Self {
            base,
            scope,
            size_limit: fields.number(INTEGER)?,
            time_limit_seconds: fields.number(INTEGER)?,
            types_only: fields.flag(BOOLEAN)?,
            filter: Filter::read(&mut fields)?,
            attributes: fields.nested(SEQUENCE)?.all(|names| names.text(STRING))?,
        })
    }

    fn write(&self, writer: &mut Writer<'_>) {
        writer.bytes(STRING, &self.base);
        writer.number(ENUMERATED, self.scope as u32);
        writer.number(ENUMERATED, 0);
        writer.number(INTEGER, self.size_limit);
        writer.number(INTEGER, self.time_limit_seconds);
        writer.flag(BOOLEAN, self.types_only);
        self.filter.write(writer);
        writer.nested(SEQUENCE, |writer| self.attributes.iter().for_each(|name| writer.bytes(STRING, name)));
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scope {
    Base = 0,
    OneLevel = 1,
    Subtree = 2,
    /// The subtree without its base: `children` in `ldapsearch`.
    Subordinates = 3,
}

impl Scope {
    /// Whether the scope has the entries that are `depth` levels below the base.
    pub const fn includes(self, depth: usize) -> bool {
        match self {
            Self::Base => depth == 0,
            Self::OneLevel => depth == 1,
            Self::Subtree => true,
            Self::Subordinates => depth > 0,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Compare {
    pub dn: String,
    pub attribute: String,
    /// Some applications check passwords by comparing them.
    pub value: SecretBytes,
}

/// Changes of one entry. The server applies all of them, in order, or none.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Modify {
    pub dn: String,
    pub changes: Vec<Modification>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Modification {
    /// [`Modification::ADD`], [`Modification::DELETE`], or one that is never sent.
    pub operation: u32,
    pub attribute: String,
    pub values: Vec<SecretBytes>,
}

impl Modification {
    pub const ADD: u32 = 0;
    pub const DELETE: u32 = 1;
}

impl Modify {
    fn read(mut fields: Reader<'_>) -> Result<Self, DecodeError> {
        let dn = fields.text(STRING)?;
        let changes = fields.nested(SEQUENCE)?.all(|changes| {
            let mut change = changes.nested(SEQUENCE)?;
            let operation = change.number(ENUMERATED)?;
            let mut fields = change.nested(SEQUENCE)?;
            let attribute = fields.text(STRING)?;
            let values = fields.nested(SET)?.all(|values| values.bytes(STRING).map(SecretBytes::from))?;
            Ok(Modification { operation, attribute, values })
        })?;
        Ok(Self { dn, changes })
    }

    fn write(&self, writer: &mut Writer<'_>) {
        writer.bytes(STRING, &self.dn);
        writer.nested(SEQUENCE, |writer| {
            for Modification { operation, attribute, values } in &self.changes {
                writer.nested(SEQUENCE, |writer| {
                    writer.number(ENUMERATED, *operation);
                    writer.nested(SEQUENCE, |writer| {
                        writer.bytes(STRING, attribute);
                        writer.nested(SET, |writer| {
                            for value in values {
                                writer.bytes(STRING, value.expose());
                            }
                        });
                    });
                });
            }
        });
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Write {
    Modify,
    Add,
    Delete,
    Rename,
}

impl Write {
    pub(super) const ALL: [Self; 4] = [Self::Modify, Self::Add, Self::Delete, Self::Rename];

    /// The tags of the request and of the response.
    pub(super) const fn tags(self) -> (u8, u8) {
        match self {
            Self::Modify => (MODIFY, 0x67),
            Self::Add => (0x68, 0x69),
            Self::Delete => (0x4a, 0x6b),
            Self::Rename => (0x6c, 0x6d),
        }
    }
}

impl Operation for Request {
    fn decode(tag: u8, content: &[u8]) -> Result<Self, DecodeError> {
        let mut fields = Reader(content);
        Ok(match tag {
            BIND => Self::Bind(Bind {
                version: fields.number(INTEGER)?,
                dn: fields.text(STRING)?,
                credentials: match fields.any()? {
                    (SIMPLE, password) => Credentials::Simple(password.into()),
                    (SASL, sasl) => Credentials::Sasl(Reader(sasl).text(STRING)?),
                    _ => return Err(DecodeError::Malformed),
                },
            }),
            UNBIND => Self::Unbind,
            SEARCH => Self::Search(Search::read(fields)?),
            COMPARE => {
                let dn = fields.text(STRING)?;
                let mut pair = fields.nested(SEQUENCE)?;
                Self::Compare(Compare {
                    dn,
                    attribute: pair.text(STRING)?,
                    value: pair.bytes(STRING)?.into(),
                })
            }
            // A read-only server rejects a malformed one like any other.
            MODIFY => Modify::read(fields).map_or(Self::Write(Write::Modify), Self::Modify),
            ABANDON => Self::Abandon(ber::number(content)?),
            EXTENDED => Self::Extended {
                oid: fields.text(EXTENDED_NAME)?,
                value: fields.optional(EXTENDED_VALUE)?.map(SecretBytes::from),
            },
            _ => {
                let write = Write::ALL.into_iter().find(|write| write.tags().0 == tag);
                Self::Write(write.ok_or(DecodeError::Malformed)?)
            }
        })
    }

    fn encode(&self, out: &mut Vec<u8>) {
        let mut writer = Writer(out);
        match self {
            Self::Bind(bind) => writer.nested(BIND, |writer| {
                writer.number(INTEGER, bind.version);
                writer.bytes(STRING, &bind.dn);
                match &bind.credentials {
                    Credentials::Simple(password) => writer.bytes(SIMPLE, password.expose()),
                    Credentials::Sasl(name) => writer.nested(SASL, |writer| writer.bytes(STRING, name)),
                }
            }),
            Self::Unbind => writer.bytes(UNBIND, []),
            Self::Search(search) => writer.nested(SEARCH, |writer| search.write(writer)),
            Self::Compare(compare) => writer.nested(COMPARE, |writer| {
                writer.bytes(STRING, &compare.dn);
                writer.nested(SEQUENCE, |writer| {
                    writer.bytes(STRING, &compare.attribute);
                    writer.bytes(STRING, compare.value.expose());
                });
            }),
            Self::Abandon(id) => writer.number(ABANDON, *id),
            Self::Extended { oid, value } => writer.nested(EXTENDED, |writer| {
                writer.bytes(EXTENDED_NAME, oid);
                if let Some(value) = value {
                    writer.bytes(EXTENDED_VALUE, value.expose());
                }
            }),
            Self::Modify(modify) => writer.nested(MODIFY, |writer| modify.write(writer)),
            Self::Write(write) => writer.bytes(write.tags().0, []),
        }
    }
}

const BIND: u8 = 0x60;
const SIMPLE: u8 = 0x80;
const SASL: u8 = 0xa3;
const UNBIND: u8 = 0x42;
const SEARCH: u8 = 0x63;
const MODIFY: u8 = 0x66;
const COMPARE: u8 = 0x6e;
const ABANDON: u8 = 0x50;
const EXTENDED: u8 = 0x77;
const EXTENDED_NAME: u8 = 0x80;
const EXTENDED_VALUE: u8 = 0x81;
