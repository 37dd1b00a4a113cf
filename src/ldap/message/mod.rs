//! The envelope of requests and responses (RFC 4511, section 4.1.1).

mod request;
mod response;
#[cfg(test)]
mod tests;

pub use request::{
    Bind, Compare, Credentials, Modification, Modify, Request, Scope, Search, SecretBytes, Write,
};
pub use response::{Attribute, Entry, EntryWriter, LdapResult, Response, ResultCode};

use crate::Control;
use crate::ber::{DecodeError, INTEGER, Reader, SEQUENCE, Writer};

/// A [`Request`] or a [`Response`], with its envelope.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Message<T> {
    /// A response repeats the ID of its request. 0 is for notices of the server.
    pub id: u32,
    pub operation: T,
    pub controls: Vec<Control>,
}

/// What a message carries in one direction.
pub trait Operation: Sized {
    /// Reads the element with this tag and content.
    fn decode(tag: u8, content: &[u8]) -> Result<Self, DecodeError>;

    /// Appends the whole element.
    fn encode(&self, out: &mut Vec<u8>);
}

impl<T: Operation> Message<T> {
    pub const fn new(id: u32, operation: T) -> Self {
        Self { id, operation, controls: Vec::new() }
    }

    #[must_use]
    pub fn with(mut self, control: Control) -> Self {
        self.controls.push(control);
        self
    }

    /// Reads exactly one message. Unknown elements at the end of a sequence are ignored, as section 4 requires.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let mut outer = Reader(bytes);
        let mut fields = outer.nested(SEQUENCE)?;
        outer.end()?;
        let id = fields.number(INTEGER)?;
        let (tag, content) = fields.any()?;
        let controls = Reader(fields.optional(CONTROLS)?.unwrap_or_default()).all(Control::read)?;
        Ok(Self { id, operation: T::decode(tag, content)?, controls })
    }

    /// Appends the message to `out`.
    pub fn encode(&self, out: &mut Vec<u8>) {
        Writer(out).nested(SEQUENCE, |writer| {
            writer.number(INTEGER, self.id);
            self.operation.encode(writer.0);
            if !self.controls.is_empty() {
                writer.nested(CONTROLS, |writer| {
                    self.controls.iter().for_each(|control| control.write(writer));
                });
            }
        });
    }
}

const CONTROLS: u8 = 0xa0;
