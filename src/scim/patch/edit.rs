//! Applies one operation of a PATCH to one attribute.

use serde_json::Value;

use crate::path::Path;
use crate::schema::{Attribute, Kind, Mutability};
use crate::{Error, ErrorKind, Filter, Object, resource, value};

/// No user can store more. This is checked after each edit, because the next one reads the whole list.
const MAX_LIST_BYTES: usize = 8 * 1024;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Op {
    Add,
    Replace,
    Remove,
}

pub(super) struct Edit {
    pub(super) op: Op,
    pub(super) path: Path,
    /// Selects items of a multi-valued attribute.
    pub(super) filter: Option<Filter>,
    pub(super) value: Value,
}

impl Edit {
    pub(super) const fn remove(path: Path) -> Self {
        Self { op: Op::Remove, path, filter: None, value: Value::Null }
    }

    pub(super) fn apply(&self, resource: &mut Object) -> Result<(), Error> {
        let attribute = self.path.attribute;
        if attribute.mutability == Mutability::ReadOnly {
            let is_same = self.op != Op::Remove && resource.get(attribute.name) == Some(&self.value);
            return if is_same { Ok(()) } else { Err(read_only(attribute)) };
        }
        let changed = match (attribute.kind, resource.remove(attribute.name)) {
            (Kind::List(_), Some(Value::Array(list))) => self.list(list)?,
            (Kind::List(_), _) => self.list(Vec::new())?,
            (Kind::Complex(_), Some(Value::Object(object))) => self.complex(object)?,
            (Kind::Complex(_), _) => self.complex(Object::new())?,
            _ if self.op == Op::Remove => None,
            _ => value::read(attribute, &self.value)?,
        };
        value::assign(resource, attribute, changed);
        Ok(())
    }

    fn complex(&self, mut object: Object) -> Result<Option<Value>, Error> {
        self.change(&mut object)?;
        Ok((!object.is_empty()).then_some(Value::Object(object)))
    }

    /// Changes one complex value. Even `replace` keeps the sub-attributes that it does not name.
    fn change(&self, object: &mut Object) -> Result<(), Error> {
        let Path { attribute, sub } = self.path;
        match (sub, value::items(&self.value)) {
            (Some(sub), _) if self.op == Op::Remove => value::assign(object, sub, None),
            (Some(sub), _) => value::assign(object, sub, value::read_sub(attribute, sub, &self.value)?),
            (None, [] | [Value::Null]) => object.clear(),
            (None, _) if self.op == Op::Remove => object.clear(),
            (None, [only]) => value::merge(attribute, object, only)?,
            (None, _) => value::merge(attribute, object, &self.value)?,
        }
        Ok(())
    }

    fn list(&self, mut list: Vec<Value>) -> Result<Option<Value>, Error> {
        if self.filter.is_some() || self.path.sub.is_some() {
            self.change_items(&mut list)?;
        } else {
            self.change_list(&mut list)?;
        }
        value::check_length(self.path.attribute, &list)?;
        let list = Value::Array(list);
        if list.to_string().len() > MAX_LIST_BYTES {
            let detail = format!("{} can have at most 8 KiB.", self.path.attribute.name);
            return Err(ErrorKind::InvalidValue.because(detail));
        }
        Ok(Some(list))
    }

    fn change_list(&self, list: &mut Vec<Value>) -> Result<(), Error> {
        let sent = value::read(self.path.attribute, &self.value)?;
        let sent = sent.as_ref().map_or_default(value::items);
        match self.op {
            Op::Replace => *list = sent.to_vec(),
            Op::Remove if self.value.is_null() => list.clear(),
            Op::Remove => list.retain(|item| !sent.iter().any(|removed| is_same(item, removed))),
            Op::Add => {
                for added in sent {
                    let at = list.iter().position(|item| is_same(item, added)).unwrap_or(list.len());
                    match list.get_mut(at).and_then(Value::as_object_mut) {
                        Some(item) => value::merge(self.path.attribute, item, added)?,
                        None => list.push(added.clone()),
                    }
                    if resource::is_primary(added) {
                        resource::keep_primary(list, at);
                    }
                }
            }
        }
        Ok(())
    }

    fn change_items(&self, list: &mut Vec<Value>) -> Result<(), Error> {
        let is_selected = |item: &Object| self.filter.as_ref().is_none_or(|filter| filter.matches(item));
        let selected = list.iter().enumerate().filter(|(_, item)| item.as_object().is_some_and(is_selected));
        let mut selected: Vec<usize> = selected.map(|(at, _)| at).collect();
        // Entra replaces `emails[type eq "work"].value` also if the user has no such address yet.
        if selected.is_empty() && self.op != Op::Remove {
            let described = self.filter.as_ref().map_or(Some(Object::new()), Filter::described);
            let no_target = || ErrorKind::NoTarget.because("No value matches the filter in path.");
            selected.push(list.len());
            list.push(described.ok_or_else(no_target)?.into());
        }
        for at in selected {
            if let Some(item) = list.get_mut(at).and_then(Value::as_object_mut) {
                self.change(item)?;
            }
            if list.get(at).is_some_and(resource::is_primary) {
                resource::keep_primary(list, at);
            }
        }
        list.retain(|item| item.as_object().is_some_and(|item| !item.is_empty()));
        Ok(())
    }
}

pub(super) fn read_only(attribute: &Attribute) -> Error {
    ErrorKind::Mutability.because(format!("{} is read-only.", attribute.name))
}

/// Whether a sent item means one that the list has: the same value, and the same type if it names one.
fn is_same(item: &Value, sent: &Value) -> bool {
    let text = |of: &Value, name: &str| of.get(name).and_then(Value::as_str).map(str::to_lowercase);
    text(item, "value") == text(sent, "value")
        && (sent.get("type").is_none() || text(item, "type") == text(sent, "type"))
}
