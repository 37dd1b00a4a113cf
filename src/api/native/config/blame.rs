//! Finds all mistakes in an object, although the API's parsers and the domain stop at the first one.
//!
//! The value that caused an error is removed, and the rest is tried again. What remains goes into the draft, so that references
//! to the object are not reported as mistakes too.

use serde::Serialize;
use serde_json::Value;

use super::entry::Fields;
use crate::http::problem::Problem;

/// One of the `errors` of an invalid configuration.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(super) struct Mistake {
    /// Keys and list indexes, separated by dots.
    pub(super) path: String,
    pub(super) detail: String,
}

/// Tries the fields of an object, and changes nothing.
pub(super) type Attempt<'a, T> = &'a dyn Fn(&Fields) -> Result<T, Problem>;

/// An object whose invalid values are removed one by one.
pub(super) struct Suspect<'o> {
    pub(super) path: String,
    original: &'o Fields,
    rest: Fields,
    /// The fields that have lost a value. An error that asks for one of them follows from an earlier mistake.
    damaged: Vec<String>,
}

/// The longest list whose items are tried one by one.
const MAX_PROBED: usize = 100;
/// The most mistakes that are searched for in one object.
const MAX_MISTAKES: usize = 50;

impl<'o> Suspect<'o> {
    /// `known` are the fields of `original` that its kind has.
    pub(super) const fn new(path: String, original: &'o Fields, known: Fields) -> Self {
        Self { path, original, rest: known, damaged: Vec::new() }
    }

    pub(super) fn has(&self, field: &str) -> bool {
        self.rest.contains_key(field)
    }

    /// The result for the valid fields; `None` if the object cannot do without the others.
    ///
    /// # Errors
    /// Only failures of the node.
    pub(super) fn examine<T>(
        &mut self,
        attempt: Attempt<'_, T>,
        mistakes: &mut Vec<Mistake>,
    ) -> Result<Option<T>, Problem> {
        for _ in 0..MAX_MISTAKES {
            let problem = match attempt(&self.rest) {
                Ok(result) => return Ok(Some(result)),
                Err(problem) if problem.status().is_server_error() => return Err(problem),
                Err(problem) => problem,
            };
            let culprit = self.locate(&problem, &|fields| attempt(fields).map(drop));
            if !self.follows_from_earlier(&problem) {
                mistakes
                    .push(Mistake { path: self.path_of(&culprit), detail: detail_of(&problem, &culprit) });
            }
            let Some(field) = culprit.first() else { break };
            self.rest = without(&self.rest, &culprit);
            self.damaged.push(field.clone());
        }
        Ok(None)
    }

    /// The path of the value that causes the problem; empty for the whole object.
    fn locate(&self, problem: &Problem, attempt: Attempt<'_, ()>) -> Vec<String> {
        let is_cause = |path: &Vec<String>| {
            attempt(&without(&self.rest, path)).err().is_none_or(|other| {
                let is_required = field_of(&other) == *path;
                other.detail() != problem.detail() && !is_required
            })
        };
        let mut path = field_of(problem);
        while !path.is_empty() && find(&self.rest, &path).is_none() {
            path.pop();
        }
        if path.is_empty() && !self.follows_from_earlier(problem) {
            path = self.rest.keys().map(|name| vec![name.clone()]).find(is_cause).unwrap_or_default();
        }
        // Some errors name a member without the field around it.
        let nested = [path.clone(), field_of(problem)].concat();
        if find(&self.rest, &nested).is_some() {
            path = nested;
        }
        let items = find(&self.rest, &path).and_then(Value::as_array).map_or(0, Vec::len);
        let item = |index: usize| [path.as_slice(), &[index.to_string()]].concat();
        let probed = || (0..items).filter(|_| items <= MAX_PROBED);
        // If several items have the same error, it ends when the list is cut off before the first of them.
        let ends_error = |first: &usize| {
            let shorter =
                (*first..items).rev().fold(self.rest.clone(), |rest, index| without(&rest, &item(index)));
            attempt(&shorter).err().is_none_or(|other| other.detail() != problem.detail())
        };
        let found = probed().map(item).find(is_cause).or_else(|| probed().rev().find(ends_error).map(item));
        found.unwrap_or(path)
    }

    fn follows_from_earlier(&self, problem: &Problem) -> bool {
        let field = field_of(problem);
        let is_gone = |path: &[String]| {
            find(&self.rest, path)
                .is_none_or(|rest| is_empty(rest) && find(self.original, path) != Some(rest))
        };
        self.damaged.iter().any(|name| {
            (field.first() == Some(name) && is_gone(&field))
                || (is_gone(std::slice::from_ref(name)) && problem.detail().contains(&format!("`{name}`")))
        })
    }

    /// The index of an item is the one that it had before others were removed.
    fn path_of(&self, culprit: &[String]) -> String {
        let mut path = culprit.to_vec();
        if let Some((last, parent)) = path.split_last_mut()
            && let Some(Value::Array(items)) = find(self.original, parent)
            && let Some(index) = items.iter().position(|item| Some(item) == find(&self.rest, culprit))
        {
            *last = index.to_string();
        }
        path.insert(0, self.path.clone());
        path.join(".")
    }
}

fn field_of(problem: &Problem) -> Vec<String> {
    let field = problem.extra().get("field").and_then(Value::as_str).unwrap_or_default();
    field.split('.').filter(|part| !part.is_empty()).map(str::to_owned).collect()
}

/// The detail without its field, if the path has that already.
fn detail_of(problem: &Problem, culprit: &[String]) -> String {
    let detail = problem.detail().trim_end_matches('.');
    let field = field_of(problem);
    let name = field.join(".");
    let rest = match detail.split_once(": ") {
        Some((named, rest)) if named.trim_matches('`').eq_ignore_ascii_case(&name) => Some(rest),
        Some(_) | None => detail.strip_prefix(&format!("`{name}` ")),
    };
    let detail = rest.filter(|_| culprit.starts_with(&field)).unwrap_or(detail);
    // People write `yes` and `no` in YAML.
    detail.replace("expected a boolean", "expected `true` or `false`")
}

fn is_empty(value: &Value) -> bool {
    value.as_array().is_some_and(Vec::is_empty) || value.as_object().is_some_and(Fields::is_empty)
}

fn pointer(path: &[String]) -> String {
    path.iter().flat_map(|part| ["/".to_owned(), part.replace('~', "~0").replace('/', "~1")]).collect()
}

fn find<'f>(fields: &'f Fields, path: &[String]) -> Option<&'f Value> {
    let (first, below) = path.split_first()?;
    fields.get(first)?.pointer(&pointer(below))
}

fn without(fields: &Fields, path: &[String]) -> Fields {
    let mut object = Value::Object(fields.clone());
    if let Some((last, parent)) = path.split_last() {
        match (object.pointer_mut(&pointer(parent)), last.parse::<usize>()) {
            (Some(Value::Object(members)), _) => drop(members.remove(last)),
            (Some(Value::Array(items)), Ok(index)) if index < items.len() => drop(items.remove(index)),
            _ => {}
        }
    }
    super::entry::into_fields(object)
}
