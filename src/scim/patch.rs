//! Parses the body of a PATCH (RFC 7644, section 3.5.2) into edits of single attributes.

mod edit;
#[cfg(test)]
mod tests;

use serde_json::Value;

use crate::path::{self, Path};
use crate::posix::PosixEdit;
use crate::schema::{self, Mutability, ResourceType};
use crate::{Error, ErrorKind, Filter, MemberChange, Object, members, resource, value};
use edit::Edit;
pub(crate) use edit::Op;

/// The operations of one request. It has no `Debug`, because it may contain a password.
pub struct Patch {
    of: ResourceType,
    edits: Vec<Edit>,
    /// The bytes of the paths and values in `edits`.
    bytes: usize,
    members: Vec<MemberChange>,
    posix: Vec<PosixEdit>,
    /// The attribute of [`Patch::parse_only`].
    only: Option<&'static str>,
}

impl Patch {
    /// Operations on attributes that are not kept are ignored: clients send them by default, and give up on the whole
    /// user after an error.
    pub fn parse(of: ResourceType, body: &[u8]) -> Result<Self, Error> {
        let mut patch = Self::new(of, None);
        patch.read(body)?;
        members::check_count(&patch.members)?;
        Ok(patch)
    }

    /// The operations on one attribute, without those that are invalid.
    pub(crate) fn parse_only(of: ResourceType, body: &[u8], attribute: &'static str) -> Self {
        let mut patch = Self::new(of, Some(attribute));
        // A body that cannot be read has no operations.
        drop(patch.read(body));
        patch
    }

    /// The value that the last valid operation leaves, after [`Patch::parse_only`] for a simple attribute.
    pub(crate) fn last_value(&self) -> Option<Value> {
        let left_by = |edit: &Edit| match edit.op {
            Op::Remove => Some(None),
            Op::Add | Op::Replace => value::read(edit.path.attribute, &edit.value).ok(),
        };
        self.edits.iter().rev().find_map(left_by)?
    }

    /// The resource after all operations but those on members. Both are in canonical form.
    pub fn apply(&self, mut resource: Object) -> Result<Object, Error> {
        for edit in &self.edits {
            edit.apply(&mut resource)?;
        }
        PosixEdit::apply_all(&self.posix, &mut resource);
        if let Some(missing) = resource::missing(self.of, &resource) {
            return Err(ErrorKind::Mutability.because(format!("{} cannot be removed.", missing.name)));
        }
        // Only now: one operation may give a new email address its type, and the next one its value.
        resource::tidy(self.of, &mut resource);
        Ok(resource)
    }

    /// Whether any operation is about this attribute.
    pub fn names(&self, attribute: &str) -> bool {
        self.edits.iter().any(|edit| edit.path.attribute.name == attribute)
    }

    /// The operations on the members of a group, in order.
    pub fn members(&self) -> &[MemberChange] {
        &self.members
    }

    const fn new(of: ResourceType, only: Option<&'static str>) -> Self {
        Self { of, edits: Vec::new(), bytes: 0, members: Vec::new(), posix: Vec::new(), only }
    }

    fn read(&mut self, body: &[u8]) -> Result<(), Error> {
        let body = resource::parse_object(body)?;
        let operations = value::member(&body, "Operations").and_then(Value::as_array);
        let operations = operations.filter(|operations| !operations.is_empty());
        let operations =
            operations.ok_or_else(|| syntax("Operations must be a list of at least one operation."))?;

        for operation in operations {
            let result = self.operation(operation);
            self.forgive(result)?;
        }
        Ok(())
    }

    fn forgive(&self, result: Result<(), Error>) -> Result<(), Error> {
        if self.only.is_some() { Ok(()) } else { result }
    }

    fn operation(&mut self, operation: &Value) -> Result<(), Error> {
        let operation = operation.as_object().ok_or_else(|| syntax("Each operation must be an object."))?;
        let name = value::member(operation, "op").and_then(Value::as_str).unwrap_or_default();
        let op = match name.to_ascii_lowercase().as_str() {
            "add" => Op::Add,
            "replace" => Op::Replace,
            "remove" => Op::Remove,
            _ => return Err(syntax("op must be add, replace or remove.")),
        };
        let value = match value::member(operation, "value") {
            Some(value) => value,
            None if op == Op::Remove => &Value::Null,
            None => {
                return Err(
                    ErrorKind::InvalidValue.because("The operations add and replace require a value.")
                );
            }
        };
        match value::member(operation, "path").unwrap_or(&Value::Null) {
            Value::String(path) if !path.is_empty() => self.at(op, path, value, Origin::Path),
            Value::String(_) | Value::Null if op == Op::Remove => {
                Err(ErrorKind::NoTarget.because("The operation remove requires a path."))
            }
            Value::String(_) | Value::Null => self.each(op, value),
            Value::Bool(_) | Value::Number(_) | Value::Array(_) | Value::Object(_) => Err(bad_path()),
        }
    }

    /// Entra uses whole paths as the keys of a value.
    fn each(&mut self, op: Op, value: &Value) -> Result<(), Error> {
        let not_object =
            || ErrorKind::InvalidValue.because("Without an attribute in path, value must be an object.");
        let members = value.as_object().ok_or_else(not_object)?;
        for (key, value) in members {
            let result = self.at(op, key, value, Origin::Key);
            self.forgive(result)?;
        }
        Ok(())
    }

    fn at(&mut self, op: Op, text: &str, value: &Value, origin: Origin) -> Result<(), Error> {
        if self.of == ResourceType::User {
            self.posix.extend(PosixEdit::parse(op, text, value));
        }
        if path::is_extension(text) && (op == Op::Remove || value.is_null()) {
            let remove = |attribute| Edit::remove(Path { attribute, sub: None });
            return self.of.extension().iter().map(remove).try_for_each(|edit| self.push(edit, 0));
        }
        if path::is_extension(text) || (op != Op::Remove && text.eq_ignore_ascii_case(self.of.schema())) {
            return self.each(op, value);
        }
        let Some((path, filter)) = target(self.of, text)? else { return Ok(()) };
        if *path.attribute == schema::MEMBERS {
            return self.change_members(op, path, filter, value);
        }
        // Clients send back what they have read. `Edit` checks that the `id` is the same.
        if path.attribute.mutability == Mutability::ReadOnly && path.attribute.name != "id" {
            return if origin == Origin::Key { Ok(()) } else { Err(edit::read_only(path.attribute)) };
        }
        self.push(Edit { op, path, filter, value: value.clone() }, text.len() + value.to_string().len())
    }

    fn push(&mut self, edit: Edit, bytes: usize) -> Result<(), Error> {
        if self.only.is_some_and(|only| only != edit.path.attribute.name) {
            return Ok(());
        }
        self.bytes += bytes;
        if self.edits.len() >= MAX_EDITS || self.bytes > MAX_EDIT_BYTES {
            let detail =
                format!("A request can change at most {MAX_EDITS} attributes, with 64 KiB together.");
            return Err(ErrorKind::TooLarge.because(detail));
        }
        self.edits.push(edit);
        Ok(())
    }

    fn change_members(
        &mut self,
        op: Op,
        path: Path,
        filter: Option<Filter>,
        value: &Value,
    ) -> Result<(), Error> {
        if path.sub.is_some() {
            return Err(ErrorKind::Mutability.because("Members can be added and removed, but not changed."));
        }
        // A replacement would remove the member that could not be read.
        let may_skip = self.only.is_some() && op != Op::Replace;
        let ids = if may_skip { members::readable_ids(value) } else { members::ids(value)? };
        let removed = match (op, filter) {
            (Op::Add, _) => None,
            (Op::Remove | Op::Replace, Some(filter)) => Some(match filter.listed_values() {
                Some(ids) => MemberChange::Remove(ids.into_iter().map(str::to_owned).collect()),
                None => MemberChange::RemoveMatching(filter),
            }),
            // Entra lists the members to remove in `value`. By the standard alone, that would remove all.
            (Op::Remove, None) if !value.is_null() => Some(MemberChange::Remove(ids.clone())),
            (Op::Remove | Op::Replace, None) => Some(MemberChange::Clear),
        };
        self.members.extend(removed);
        if op != Op::Remove {
            self.members.push(MemberChange::Add(ids));
        }
        Ok(())
    }
}

/// Where an operation names an attribute.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Origin {
    Path,
    Key,
}

/// Parses `attribute`, `attribute[filter]` or `attribute[filter].sub`; `None` if the attribute is not kept.
fn target(of: ResourceType, text: &str) -> Result<Option<(Path, Option<Filter>)>, Error> {
    let (name, filter) = match text.split_once('[') {
        None => (text.to_owned(), None),
        Some((attribute, rest)) => {
            let parts = rest.rsplit_once(']').filter(|(_, sub)| sub.is_empty() || sub.starts_with('.'));
            let (filter, sub) = parts.ok_or_else(bad_path)?;
            (format!("{attribute}{sub}"), Some(filter))
        }
    };
    if !path::is_well_formed(&name) {
        return Err(bad_path());
    }
    let Some(path) = Path::resolve(of, &name) else { return Ok(None) };
    if filter.is_some() && !path.attribute.is_list() {
        return Err(ErrorKind::InvalidPath.because(format!("{} is not multi-valued.", path.attribute.name)));
    }
    Ok(Some((path, filter.map(|filter| Filter::parse_within(path.attribute, filter)).transpose()?)))
}

fn bad_path() -> Error {
    ErrorKind::InvalidPath
        .because(r#"A path must have the form title, name.givenName or emails[type eq "work"].value."#)
}

fn syntax(detail: &str) -> Error {
    ErrorKind::InvalidSyntax.because(detail)
}

const MAX_EDITS: usize = 1_000;
/// An edit may copy its value into each item of a list, and run its filter on each. A whole body of that would stall a node.
const MAX_EDIT_BYTES: usize = 64 * 1024;
