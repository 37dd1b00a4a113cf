//! The part of BER that LDAP uses (RFC 4511, section 5.1): tags of one byte, definite lengths and primitive strings.

/// Why bytes are no LDAP message. The stream cannot be read further.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    #[error("the message is not valid LDAP")]
    Malformed,
    #[error("the message is longer than {0} bytes")]
    TooLong(usize),
    #[error("the filter is nested more than {} levels deep", crate::MAX_FILTER_DEPTH)]
    FilterTooDeep,
    #[error("the filter has more than {} parts", crate::MAX_FILTER_PARTS)]
    FilterTooLarge,
}

/// The length of the message at the start of `bytes`, or `None` while a part of it is missing.
///
/// Rejects a message above `max_bytes` by its header, so that the caller never buffers more.
pub fn message_length(bytes: &[u8], max_bytes: usize) -> Result<Option<usize>, DecodeError> {
    if bytes.first().is_some_and(|tag| *tag != SEQUENCE) {
        return Err(DecodeError::Malformed);
    }
    let Some((header, content)) = header(bytes)? else { return Ok(None) };
    let length = header.saturating_add(content);
    if length > max_bytes {
        return Err(DecodeError::TooLong(max_bytes));
    }
    Ok((length <= bytes.len()).then_some(length))
}

/// About the memory that a response takes once it is decoded. Empty values make that 32 times its length.
pub fn estimate_decoded_bytes(response: &[u8]) -> usize {
    response.len() + ELEMENT_BYTES * count_elements(response, MAX_RESPONSE_DEPTH)
}

fn count_elements(bytes: &[u8], depth: usize) -> usize {
    let mut elements = Reader(bytes);
    let mut count = 0;
    while let Ok((tag, content)) = elements.any() {
        count += 1;
        if tag & CONSTRUCTED != 0 && depth > 0 {
            count += count_elements(content, depth - 1);
        }
    }
    count
}

/// The lengths of an element's header and of its content, or `None` if the header is incomplete.
fn header(bytes: &[u8]) -> Result<Option<(usize, usize)>, DecodeError> {
    let [_, first, rest @ ..] = bytes else { return Ok(None) };
    match *first {
        short @ 0..=0x7f => Ok(Some((2, short.into()))),
        // Lengths need not be minimal: Active Directory always sends four bytes.
        long @ 0x81..=0x88 => {
            let count = usize::from(long & 0x7f);
            let Some(digits) = rest.get(..count) else { return Ok(None) };
            let length = digits.iter().fold(0, |length, digit| (length << 8) | u64::from(*digit));
            Ok(Some((2 + count, usize::try_from(length).unwrap_or(usize::MAX))))
        }
        _ => Err(DecodeError::Malformed),
    }
}

/// Reads the elements of a sequence from left to right.
pub(crate) struct Reader<'a>(pub &'a [u8]);

impl<'a> Reader<'a> {
    pub(crate) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The tag and the content of the next element.
    pub(crate) fn any(&mut self) -> Result<(u8, &'a [u8]), DecodeError> {
        let (header, length) = header(self.0)?.ok_or(DecodeError::Malformed)?;
        let Some(([tag, ..], rest)) = self.0.split_at_checked(header) else {
            return Err(DecodeError::Malformed);
        };
        let (content, rest) = rest.split_at_checked(length).ok_or(DecodeError::Malformed)?;
        self.0 = rest;
        Ok((*tag, content))
    }

    pub(crate) fn optional(&mut self, tag: u8) -> Result<Option<&'a [u8]>, DecodeError> {
        if self.0.first() == Some(&tag) { Ok(Some(self.any()?.1)) } else { Ok(None) }
    }

    pub(crate) fn bytes(&mut self, tag: u8) -> Result<&'a [u8], DecodeError> {
        self.optional(tag)?.ok_or(DecodeError::Malformed)
    }

    pub(crate) fn nested(&mut self, tag: u8) -> Result<Self, DecodeError> {
        self.bytes(tag).map(Self)
    }

    pub(crate) fn text(&mut self, tag: u8) -> Result<String, DecodeError> {
        text(self.bytes(tag)?)
    }

    pub(crate) fn number(&mut self, tag: u8) -> Result<u32, DecodeError> {
        number(self.bytes(tag)?)
    }

    /// A boolean that is false if it is absent.
    pub(crate) fn flag(&mut self, tag: u8) -> Result<bool, DecodeError> {
        match self.optional(tag)? {
            None => Ok(false),
            Some([byte]) => Ok(*byte != 0),
            Some(_) => Err(DecodeError::Malformed),
        }
    }

    /// Reads all remaining elements with `read`.
    pub(crate) fn all<T>(
        mut self,
        mut read: impl FnMut(&mut Self) -> Result<T, DecodeError>,
    ) -> Result<Vec<T>, DecodeError> {
        let mut items = Vec::new();
        while !self.is_empty() {
            items.push(read(&mut self)?);
        }
        Ok(items)
    }

    pub(crate) const fn end(&self) -> Result<(), DecodeError> {
        if self.is_empty() { Ok(()) } else { Err(DecodeError::Malformed) }
    }
}

pub(crate) fn text(bytes: &[u8]) -> Result<String, DecodeError> {
    str::from_utf8(bytes).map(str::to_owned).map_err(|_| DecodeError::Malformed)
}

/// LDAP has no negative numbers.
pub(crate) fn number(bytes: &[u8]) -> Result<u32, DecodeError> {
    if bytes.first().is_none_or(|first| *first >= 0x80) {
        return Err(DecodeError::Malformed);
    }
    let push = |number: u32, byte: &u8| Some(number.checked_mul(256)? | u32::from(*byte));
    bytes.iter().try_fold(0, push).ok_or(DecodeError::Malformed)
}

/// Appends elements to a buffer.
pub(crate) struct Writer<'a>(pub &'a mut Vec<u8>);

impl Writer<'_> {
    pub(crate) fn bytes(&mut self, tag: u8, content: impl AsRef<[u8]>) {
        self.nested(tag, |writer| writer.0.extend_from_slice(content.as_ref()));
    }

    pub(crate) fn number(&mut self, tag: u8, number: u32) {
        // One bit more than the number has, for the sign.
        let length = number.bit_width() as usize / 8 + 1;
        let digits = u64::from(number).to_be_bytes();
        self.bytes(tag, digits.split_at(digits.len() - length).1);
    }

    pub(crate) fn flag(&mut self, tag: u8, flag: bool) {
        self.bytes(tag, [if flag { 0xff } else { 0 }]);
    }

    pub(crate) fn nested(&mut self, tag: u8, write: impl FnOnce(&mut Self)) {
        let start = self.open(tag);
        write(self);
        self.close(start);
    }

    /// Begins an element, and returns where its content starts.
    pub(crate) fn open(&mut self, tag: u8) -> usize {
        self.0.extend([tag, 0]);
        self.0.len()
    }

    /// Fills in the length of the element whose content starts at `start`. Long content moves to make room for it.
    pub(crate) fn close(&mut self, start: usize) {
        let length = self.0.len() - start;
        let digits = length.to_be_bytes();
        let first = u8::try_from(length).ok().filter(|short| *short < 0x80).unwrap_or_else(|| {
            let digits = digits.split_at(length.leading_zeros() as usize / 8).1;
            self.0.splice(start..start, digits.iter().copied());
            0x80 | u8::try_from(digits.len()).unwrap_or_default()
        });
        if let Some(byte) = self.0.get_mut(start - 1) {
            *byte = first;
        }
    }
}

/// A `Vec` in a list that has just doubled, and the smallest allocation.
const ELEMENT_BYTES: usize = 64;
/// A value is inside a message, an entry, its attributes, one of them, and its set.
const MAX_RESPONSE_DEPTH: usize = 5;
/// The bit of a tag whose content consists of elements.
const CONSTRUCTED: u8 = 0x20;

pub(crate) const BOOLEAN: u8 = 0x01;
pub(crate) const INTEGER: u8 = 0x02;
pub(crate) const STRING: u8 = 0x04;
pub(crate) const ENUMERATED: u8 = 0x0a;
pub(crate) const SEQUENCE: u8 = 0x30;
pub(crate) const SET: u8 = 0x31;
