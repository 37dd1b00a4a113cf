//! Evaluates conditions for one question. Only [`crate::decision`] calls this.

use super::{Condition, Operand, Path, PathSource, Test, Value};
use crate::access_policy::{NetworkName, network};
use crate::decision::{Case, Properties, subject};
use crate::group::nested::{self, Reached};
use crate::rows::{Table, tables};
use crate::user::attributes::{self, Attributes};
use crate::{GroupId, Principal, Rejection};

/// A condition, and why it does not hold.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConditionResult {
    pub condition: Condition,
    /// For each alternative its first failed test; `None` if it holds.
    pub alternatives: Vec<Option<FailedTest>>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FailedTest {
    /// In its alternative, from 0.
    pub position: usize,
    pub test: Test,
    /// The paths that it reads, each with its value if it has one.
    pub values: Vec<(Path, Option<Value<'static>>)>,
}

/// Reads attributes and groups at most once, and only if a test needs them.
pub(crate) struct Evaluator<'e> {
    case: &'e Case<'e>,
    subject_attributes: Option<&'e str>,
    resource_attributes: Option<&'e str>,
    groups: Option<Reached>,
    /// The bytes of JSON that were searched, and that the read budget does not know yet.
    uncharged_bytes: usize,
}

/// Searching so many takes about as long as reading a row.
const BYTES_PER_ROW: usize = 16;
const CHARGED_AT_ONCE: usize = 256 * BYTES_PER_ROW;

impl ConditionResult {
    pub fn holds(&self) -> bool {
        self.alternatives.iter().any(Option::is_none)
    }
}

impl FailedTest {
    /// Whether it has failed for the type or the format of a value, such as `"5"` for `5`.
    pub fn has_wrong_type(&self) -> bool {
        let mut values = self.values.iter().map(|(_, value)| value.clone());
        let Some(value) = values.next().flatten() else { return false };

        match &self.test {
            Test::Compare(_, comparison, operand) => {
                let other = if let Operand::Constant(json) = operand {
                    Value::of_json(json)
                } else {
                    values.next().flatten()
                };
                other.is_some_and(|other| !value.fits(*comparison, &other))
            }
            Test::InNetwork(..) => value.address().is_none(),
            Test::Absent(_) | Test::Role(_) | Test::Group(_) | Test::Deleted(_) => false,
        }
    }

    /// The first of its paths without a value.
    pub fn missing_path(&self) -> Option<&Path> {
        self.values.iter().find_map(|(path, value)| value.is_none().then_some(path))
    }
}

impl<'e> Evaluator<'e> {
    pub(crate) const fn new(case: &'e Case<'e>) -> Self {
        Self { case, subject_attributes: None, resource_attributes: None, groups: None, uncharged_bytes: 0 }
    }

    pub(crate) fn holds(&mut self, condition: &Condition) -> Result<bool, Rejection> {
        // To decode a test takes about as long as to read a row.
        self.charge(condition.tests().count() * BYTES_PER_ROW);
        for tests in &condition.any {
            if self.find_failed(tests)?.is_none() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    pub(crate) fn explain(&mut self, condition: Condition) -> Result<ConditionResult, Rejection> {
        let mut alternatives = Vec::new();
        for tests in &condition.any {
            let failed = self.find_failed(tests)?;
            alternatives.push(failed.map(|(position, test)| self.describe(position, test)).transpose()?);
        }
        Ok(ConditionResult { condition, alternatives })
    }

    fn describe(&mut self, position: usize, test: &Test) -> Result<FailedTest, Rejection> {
        let mut values = Vec::new();
        for path in test.paths() {
            values.push((path.clone(), self.read(path)?.map(Value::into_owned)));
        }
        Ok(FailedTest { position, test: test.clone(), values })
    }

    fn find_failed<'t>(&mut self, tests: &'t [Test]) -> Result<Option<(usize, &'t Test)>, Rejection> {
        for (position, test) in tests.iter().enumerate() {
            if !self.passes(test)? {
                return Ok(Some((position, test)));
            }
        }
        Ok(None)
    }

    fn passes(&mut self, test: &Test) -> Result<bool, Rejection> {
        match test {
            Test::Compare(path, comparison, operand) => {
                let Some(value) = self.read(path)? else { return Ok(false) };
                let other = match operand {
                    Operand::Constant(json) => Value::of_json(json),
                    Operand::Other(path) => self.read(path)?,
                };
                let Some(other) = other else { return Ok(false) };

                // Each item of a list is split off, parsed and compared.
                self.charge(other.json().len() * if comparison.takes_list() { 4 } else { 1 });
                Ok(value.compare(*comparison, &other))
            }
            Test::InNetwork(path, name) => self.is_in_network(path, name),
            Test::Absent(path) => Ok(self.read(path)?.is_none()),
            Test::Role(name) => self.case.has_role(name),
            Test::Group(id) => self.is_in_group(*id),
            Test::Deleted(_) => Ok(false),
        }
    }

    fn is_in_network(&mut self, path: &Path, name: &NetworkName) -> Result<bool, Rejection> {
        let Some(address) = self.read(path)?.as_ref().and_then(Value::address) else { return Ok(false) };

        let found = network::find(self.case.facts.rows, self.case.facts.account, name)?;
        Ok(found.is_some_and(|row| row.value.contains(address)))
    }

    fn is_in_group(&mut self, group: GroupId) -> Result<bool, Rejection> {
        let Case { facts, question, .. } = self.case;
        if question.inputs.confinement().is_some() {
            return Ok(false);
        }

        if self.groups.is_none() {
            self.groups = Some(nested::all_groups_of(facts.rows, facts.account, question.principal)?);
        }
        Ok(self.groups.as_ref().is_some_and(|groups| groups.contains(group)))
    }

    fn read(&mut self, path: &Path) -> Result<Option<Value<'e>>, Rejection> {
        let Case { facts, question, .. } = self.case;
        let inputs = question.inputs;
        let token = inputs.token.as_ref();
        let resource = question.resource.filter(|target| target.is_single());

        Ok(match path.source().ok_or(Rejection::Damaged)? {
            PathSource::SubjectId => Some(Value::of_text(&question.principal.id())),
            PathSource::SubjectEmail => subject::find_email(facts.rows, facts.account, question.principal)?
                .map(|one| Value::of_text(one.as_str())),
            PathSource::ResourceId => resource
                .and_then(|target| target.id())
                .or(inputs.user_resource.as_deref())
                .map(Value::of_text),
            PathSource::Now => Some(Value::Now(inputs.date)),
            PathSource::TokenAcr => token.and_then(|token| token.acr.as_deref()).map(Value::of_text),
            PathSource::TokenAuthTime => token.and_then(|token| token.auth_time).map(Value::AuthTime),
            PathSource::TokenClient => token.and_then(|token| token.client.as_deref()).map(Value::of_text),
            PathSource::TokenOrganization => {
                token.and_then(|token| token.organization).map(|id| Value::of_text(&id.to_string()))
            }
            PathSource::Subject(keys) => {
                if let (None, Principal::User(id)) = (self.subject_attributes, question.principal) {
                    self.subject_attributes =
                        Some(self.read_attributes(&tables::USER_ATTRIBUTES, id.uuid().as_bytes())?);
                }
                self.find(self.subject_attributes, &inputs.subject, keys)
            }
            PathSource::Resource(keys) => {
                if let (None, Some(target)) = (self.resource_attributes, resource) {
                    let key = target.as_str().as_bytes();
                    self.resource_attributes =
                        Some(self.read_attributes(&tables::REGISTERED_ATTRIBUTES, key)?);
                }
                self.find(self.resource_attributes, &inputs.resource, keys)
            }
            PathSource::Action(keys) => self.find(None, &inputs.action, keys),
            PathSource::Context(keys) => self.find(None, &inputs.context, keys),
        })
    }

    fn read_attributes(&self, table: &Table<Attributes>, key: &[u8]) -> Result<&'e str, Rejection> {
        Ok(table.get_borrowed(self.case.facts.rows, self.case.facts.account, key)?.unwrap_or_default())
    }

    /// A stored attribute wins as a whole: a request can neither replace its `null`, nor add a key inside it.
    fn find(&mut self, stored: Option<&'e str>, requested: &'e Properties, keys: &str) -> Option<Value<'e>> {
        let stored = stored.unwrap_or_default();
        self.charge(stored.len() + requested.as_str().len());

        let mut keys = keys.split('.');
        let first = keys.next()?;
        let attribute = attributes::find_member(stored, first)
            .or_else(|| attributes::find_member(requested.as_str(), first))?;
        keys.try_fold(attribute, attributes::find_member).and_then(Value::of_json)
    }

    fn charge(&mut self, bytes: usize) {
        self.uncharged_bytes += bytes;
        if self.uncharged_bytes >= CHARGED_AT_ONCE {
            let rows = std::mem::take(&mut self.uncharged_bytes) / BYTES_PER_ROW;
            (self.case.question.inputs.charge_rows)(self.case.facts.account, rows);
        }
    }
}
