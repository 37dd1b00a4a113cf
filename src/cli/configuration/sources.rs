//! Merges files into one configuration, and remembers the file and the line of each value.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::Path;
use std::sync::Arc;

use serde_json::{Map, Value};

use super::files::SourceFile;
use super::slips;
use super::substitution::{self, Environment};
use super::yaml::{self, Node, SyntaxError};
use crate::BadInput;
use crate::config::text::{self, BadText};
use crate::terminal::{counted, printable};

#[derive(Default)]
pub(super) struct Sources {
    /// By the path of a value, as the cluster's errors have it. The empty path is the start of the first file.
    positions: BTreeMap<String, Position>,
    /// The paths of the values that have an error already.
    unresolved: BTreeSet<String>,
    errors: BTreeSet<(Position, String)>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Position {
    file: Arc<Path>,
    line: u64,
}

/// Reads one file.
struct Reader<'r> {
    sources: &'r mut Sources,
    file: Arc<Path>,
    environment: Environment<'r>,
}

const DUPLICATE: &str = "duplicate key";

impl Sources {
    /// Fails only if a file cannot be parsed: its objects would look missing. Other errors wait for [`Sources::check`].
    pub(super) fn merge(
        files: &[SourceFile],
        environment: Environment<'_>,
    ) -> Result<(Value, Self), BadInput> {
        let (mut sources, mut config, mut is_whole) = (Self::default(), Map::new(), true);
        for file in files {
            let mut reader = Reader { sources: &mut sources, file: file.path.as_path().into(), environment };
            reader.remember(&[], 1);
            if let Err(SyntaxError { line, detail }) = reader.read(&file.bytes, &mut config) {
                reader.fail(line, detail);
                is_whole = false;
            }
        }
        if !is_whole {
            sources.check()?;
        }
        Ok((config.into(), sources))
    }

    /// Adds an error of the cluster, at the nearest value that the files have.
    pub(super) fn add_remote_error(&mut self, path: &str, detail: &str) {
        let outward = std::iter::successors(Some(path), |path| Some(path.rsplit_once('.')?.0));
        let position = outward.chain([""]).find_map(|path| self.positions.get(path));
        if let Some(position) = position.filter(|_| !self.unresolved.contains(path)) {
            self.errors.insert((position.clone(), format!("{path}: {detail}")));
        }
    }

    /// Fails with all errors, in the form that editors and CI systems link.
    pub(super) fn check(&self) -> Result<(), BadInput> {
        if self.errors.is_empty() {
            return Ok(());
        }
        let lines: Vec<_> =
            self.errors.iter().map(|(position, text)| printable(&format!("{position}: {text}"))).collect();
        let count = counted(lines.len() as u64, "error");
        Err(BadInput(format!("the configuration has {count}, and nothing was changed\n{}", lines.join("\n"))))
    }
}

impl Reader<'_> {
    fn read(&mut self, bytes: &[u8], config: &mut Map<String, Value>) -> Result<(), SyntaxError> {
        let text = text::decode(bytes).map_err(|error| {
            let line = if let BadText::NotUtf8(line) = error { line as u64 } else { 1 };
            SyntaxError { line, detail: error.to_string() }
        })?;
        for document in yaml::read(&text)? {
            match document {
                Node::Map(sections) => self.add_document(&sections, config),
                Node::Scalar(Value::Null) => {}
                Node::Scalar(_) | Node::List(_) => {
                    let detail = "a configuration is a map of sections, such as `roles:`".to_owned();
                    return Err(SyntaxError { line: 1, detail });
                }
            }
        }
        Ok(())
    }

    /// Documents may share sections, and repeat the version and the name.
    fn add_document(&mut self, sections: &[(u64, String, Node)], config: &mut Map<String, Value>) {
        let mut seen = BTreeSet::new();
        // An `x-` key is a place for anchors, as in a Compose file.
        for (line, key, node) in
            sections.iter().filter(|(_, key, _)| key != "$schema" && !key.starts_with("x-"))
        {
            if !seen.insert(key) {
                self.conflict(&[key], *line, DUPLICATE);
            }
            match (config.get_mut(key), node) {
                (Some(Value::Object(objects)), Node::Map(more)) => self.add_members(&[key], more, objects),
                (Some(_), Node::Scalar(Value::Null)) => {}
                (None | Some(Value::Null), _) => {
                    drop(config.insert(key.clone(), self.value(&[key], *line, node)));
                }
                (Some(first), _) => {
                    if *first != self.value(&[key], *line, node) {
                        self.conflict(&[key], *line, "has two different values");
                    }
                }
            }
        }
    }

    fn add_members(
        &mut self,
        path: &[&str],
        members: &[(u64, String, Node)],
        object: &mut Map<String, Value>,
    ) {
        for (line, key, node) in members {
            let path = [path, &[key]].concat();
            if object.contains_key(key) {
                self.conflict(&path, *line, DUPLICATE);
            } else {
                object.insert(key.clone(), self.value(&path, *line, node));
            }
        }
    }

    fn value(&mut self, path: &[&str], line: u64, node: &Node) -> Value {
        self.remember(path, line);
        let slip = slips::find(node, path).map(|text| Err(text.to_owned()));
        match (slip.or_else(|| substitution::resolve(node, path, &self.file, self.environment)), node) {
            (Some(Ok(text)), _) => text.into(),
            (Some(Err(reason)), _) => {
                self.fail(line, format!("{}: {reason}", path.join(".")));
                self.sources.unresolved.insert(path.join("."));
                // The cluster rejects this at the same path, and checks the rest.
                false.into()
            }
            (None, Node::Scalar(value)) => value.clone(),
            (None, Node::List(items)) => {
                let items = items.iter().enumerate();
                items
                    .map(|(index, (line, item))| {
                        self.value(&[path, &[&index.to_string()]].concat(), *line, item)
                    })
                    .collect()
            }
            (None, Node::Map(members)) => {
                let mut object = Map::new();
                self.add_members(path, members, &mut object);
                object.into()
            }
        }
    }

    fn conflict(&mut self, path: &[&str], line: u64, problem: &str) {
        let path = path.join(".");
        let first = self.sources.positions.get(&path).map_or_default(ToString::to_string);
        self.fail(line, format!("{path}: {problem}; the first is at {first}"));
    }

    fn remember(&mut self, path: &[&str], line: u64) {
        self.sources
            .positions
            .entry(path.join("."))
            .or_insert(Position { file: Arc::clone(&self.file), line });
    }

    fn fail(&mut self, line: u64, text: String) {
        self.sources.errors.insert((Position { file: Arc::clone(&self.file), line }, text));
    }
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.file.display(), self.line)
    }
}
