//! From bytes to a tree. Every document, received or derived, is parsed here and nowhere else (rule 1).

use std::collections::BTreeSet;

use roxmltree::ParsingOptions;

use super::{Node, limits, write};
use crate::encoding::to_text;
use crate::{Error, MAX_XML_BYTES, Rule};

/// XML text of bounded size, without a declaration and without carriage returns.
pub(crate) struct Source(String);

/// A tree within the limits.
pub(crate) struct Document<'a>(roxmltree::Document<'a>);

impl Source {
    /// Reads UTF-8, UTF-16 or, if the declaration says so, ISO-8859-1.
    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, Error> {
        if bytes.len() > MAX_XML_BYTES {
            return Err(Self::too_large());
        }
        let text = to_text(bytes).or_else(|| latin1(bytes).map(Into::into));
        let text = text.ok_or_else(|| Error::new(Rule::Xml, "The document is neither UTF-8 nor UTF-16."))?;
        // XML normalizes line ends before parsing. roxmltree does it while parsing, and misses a CR before a reference.
        Ok(Self(without_declaration(text.trim_start()).replace("\r\n", "\n").replace('\r', "\n")))
    }

    /// Text that this crate has written or canonicalized.
    pub(super) const fn own(text: String) -> Self {
        Self(text)
    }

    /// Decrypted text, below a root element that declares the namespaces of `context`, as XML Encryption requires.
    pub(crate) fn fragment(text: &str, context: Node<'_>) -> Result<Self, Error> {
        let mut xml = String::from("<fragment");
        for namespace in context.0.namespaces() {
            write::namespace(&mut xml, namespace.name().unwrap_or_default(), namespace.uri());
        }
        Ok(Self(format!("{xml}>{}</fragment>", Self::decode(text.as_bytes())?.0)))
    }

    pub(crate) fn looks_like_xml(bytes: &[u8]) -> bool {
        let is_mark = |byte: &u8| [0xef, 0xbb, 0xbf, 0xfe, 0xff, 0].contains(byte);
        bytes.iter().find(|byte| !is_mark(byte) && !byte.is_ascii_whitespace()) == Some(&b'<')
    }

    pub(crate) fn too_large() -> Error {
        Error::new(Rule::Limit, format!("The document is larger than {} KiB.", MAX_XML_BYTES >> 10))
    }

    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }

    pub(crate) fn parse(&self) -> Result<Document<'_>, Error> {
        limits::check(&self.0)?;
        let options =
            ParsingOptions { allow_dtd: false, nodes_limit: limits::MAX_NODES, ..ParsingOptions::default() };
        let document = roxmltree::Document::parse_with_options(&self.0, options).map_err(|error| {
            if error == roxmltree::Error::NodesLimitReached {
                Error::new(Rule::Limit, format!("The document has more than {} nodes.", limits::MAX_NODES))
            } else {
                Error::new(Rule::Xml, format!("The document is not well-formed XML: {error}."))
            }
        })?;
        let document = Document(document);
        let mut ids = BTreeSet::new();
        let repeated = document
            .root()
            .descendants()
            .filter_map(|element| element.attribute("ID"))
            .find(|id| !ids.insert(*id));
        if let Some(id) = repeated {
            return Err(Error::new(Rule::Xml, "Two elements have the same ID.").received(id));
        }
        Ok(document)
    }
}

impl Document<'_> {
    pub(crate) fn root(&self) -> Node<'_> {
        Node(self.0.root_element())
    }
}

fn without_declaration(text: &str) -> &str {
    let declaration = text.strip_prefix("<?xml").filter(|rest| rest.starts_with([' ', '\t', '\r', '\n']));
    declaration.and_then(|rest| rest.split_once("?>")).map_or(text, |(_, rest)| rest)
}

fn latin1(bytes: &[u8]) -> Option<String> {
    let text: String = bytes.iter().copied().map(char::from).collect();
    let (declaration, _) = text.strip_prefix("<?xml")?.split_once("?>")?;
    declaration.to_ascii_lowercase().contains("iso-8859-1").then_some(text)
}
