//! A condition as the API, the console, configurations and exports write it.

use serde::{Deserialize, Serialize};

use super::{Comparison, Condition, ConditionName, MAX_ITEMS, Operand, Path, PathSource, Test, Value, place};
use crate::access_policy::{NetworkName, PolicyState};
use crate::{GroupId, Label, Permission, Rejection, RoleName, Timestamp};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConditionFields {
    pub name: String,
    pub permissions: Vec<String>,
    pub any: Vec<Vec<TestFields>>,
    pub state: Option<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TestFields {
    pub path: Option<String>,
    pub op: Option<String>,
    /// Compact JSON.
    pub value: Option<String>,
    pub other: Option<String>,
    pub role: Option<String>,
    /// A name or an ID.
    pub group: Option<String>,
    pub deleted: Option<String>,
}

/// Finds the group with a name or an ID.
type FindGroup<'f> = &'f dyn Fn(&str) -> Result<Option<GroupId>, Rejection>;

const IN_NETWORK: &str = "in_network";
const ABSENT: &str = "absent";

impl ConditionFields {
    /// Callers must also ask [`Condition::check`].
    pub fn parse(&self, find_group: FindGroup<'_>) -> Result<Condition, Rejection> {
        self.parse_with(|test| test.parse(find_group))
    }

    pub(crate) fn parse_with(
        &self,
        mut parse_test: impl FnMut(&TestFields) -> Result<Test, Rejection>,
    ) -> Result<Condition, Rejection> {
        let name = ConditionName::parse(&self.name)?;
        let permissions = self.permissions.iter().map(|text| rename("permissions", Permission::parse(text)));
        let permissions = permissions.collect::<Result<_, _>>()?;
        let state = self.state.as_deref().map(PolicyState::parse).transpose()?.unwrap_or_default();

        let mut any = Vec::new();
        for (alternative, tests) in self.any.iter().enumerate() {
            let parsed = tests.iter().enumerate().map(|(position, test)| {
                parse_test(test).map_err(|rejection| place(rejection, alternative, position))
            });
            any.push(parsed.collect::<Result<_, _>>()?);
        }
        Ok(Condition { name, permissions, any, state })
    }
}

impl TestFields {
    /// A group has its ID.
    pub fn of(test: &Test) -> Self {
        let of_path = |path: &Path, op: &str| Self {
            path: Some(path.to_string()),
            op: Some(op.to_owned()),
            ..Self::default()
        };

        match test {
            Test::Compare(path, comparison, Operand::Constant(json)) => {
                Self { value: Some(json.clone()), ..of_path(path, comparison.name()) }
            }
            Test::Compare(path, comparison, Operand::Other(other)) => {
                Self { other: Some(other.to_string()), ..of_path(path, comparison.name()) }
            }
            Test::InNetwork(path, name) => {
                Self { value: Some(format!("\"{name}\"")), ..of_path(path, IN_NETWORK) }
            }
            Test::Absent(path) => of_path(path, ABSENT),
            Test::Role(name) => Self { role: Some(name.to_string()), ..Self::default() },
            Test::Group(id) => Self { group: Some(id.to_string()), ..Self::default() },
            Test::Deleted(what) => Self { deleted: Some(what.to_string()), ..Self::default() },
        }
    }

    pub fn parse(&self, find_group: FindGroup<'_>) -> Result<Test, Rejection> {
        let Self { path, op, value, other, role, group, deleted } = self;
        let count = [path, op, value, other, role, group, deleted].into_iter().flatten().count();
        let alone = |field: &str| {
            let rule = "stands alone: it takes no operator, and cannot be negated";
            if count == 1 { Ok(()) } else { Err(Rejection::invalid(field, rule)) }
        };

        if let Some(name) = role {
            alone("role")?;
            return rename("role", RoleName::parse(name)).map(Test::Role);
        }
        if let Some(name) = group {
            alone("group")?;
            let unknown = || {
                let shown: String = name.chars().take(80).collect();
                Rejection::invalid("group", &format!("there is no group `{}`", shown.escape_debug()))
            };
            return find_group(name)?.map(Test::Group).ok_or_else(unknown);
        }
        if let Some(what) = deleted {
            alone("deleted")?;
            return rename("deleted", Label::parse(what)).map(Test::Deleted);
        }

        let missing = || Rejection::invalid("path", "a test has `path` and `op`, or `role`, or `group`");
        self.parse_operation(Path::parse(path.as_deref().ok_or_else(missing)?, "path")?)
    }

    fn parse_operation(&self, path: Path) -> Result<Test, Rejection> {
        let op = self.op.as_deref().unwrap_or_default();
        let constant = self.value.as_deref().and_then(Value::of_json);
        let other = self.other.as_deref().map(|text| Path::parse(text, "other")).transpose()?;

        match (op, &constant, &other) {
            (_, Some(_), Some(_)) => {
                return Err(Rejection::invalid("other", "a test has `value` or `other`, not both"));
            }
            (ABSENT, None, None) => return Ok(Test::Absent(path)),
            (ABSENT, ..) => {
                return Err(Rejection::invalid("op", "`absent` takes neither `value` nor `other`"));
            }
            (IN_NETWORK, ..) => {
                let name =
                    constant.as_ref().and_then(Value::text).and_then(|text| NetworkName::parse(text).ok());
                let invalid = || Rejection::invalid("value", "`in_network` takes the name of a network");
                return name.map(|name| Test::InNetwork(path, name)).ok_or_else(invalid);
            }
            _ => {}
        }

        let comparison = Comparison::ALL.into_iter().find(|one| one.name() == op).ok_or_else(|| {
            Rejection::invalid(
                "op",
                "must be `eq`, `ne`, `lt`, `le`, `gt`, `ge`, `in`, `not_in`, `in_network` or `absent`",
            )
        })?;
        let operand = match (constant, other) {
            (Some(constant), _) => Operand::Constant(check_constant(comparison, &constant)?.to_owned()),
            (None, Some(other)) => Operand::Other(other),
            (None, None) => {
                let rule =
                    "a comparison needs `value` or `other`; `absent` tests for a missing value or null";
                return Err(Rejection::invalid("value", rule));
            }
        };
        check_own_values(&path, comparison, &operand)?;
        Ok(Test::Compare(path, comparison, operand))
    }
}

/// Rejects a constant for which the comparison could never hold.
fn check_constant<'c>(comparison: Comparison, constant: &'c Value<'_>) -> Result<&'c str, Rejection> {
    let (fits, rule) = if comparison.takes_list() {
        let list = constant.list().unwrap_or_default();
        let is_uniform =
            list.first().is_some_and(|first| list.iter().all(|item| first.equals(item).is_some()));
        (
            is_uniform && list.len() <= MAX_ITEMS,
            "a list of 1 to 100 strings, numbers or booleans, all of one type",
        )
    } else if comparison.is_ordering() {
        (constant.order(constant).is_some(), "a number, or an RFC 3339 time such as 2030-01-31T12:00:00Z")
    } else {
        (constant.equals(constant).is_some(), "a string, a boolean, or a number of at most 64 bits")
    };

    let invalid = || Rejection::invalid("value", &format!("`{}` takes {rule}", comparison.name()));
    fits.then(|| constant.json()).ok_or_else(invalid)
}

/// The same for Conclave's own values, whose types are known.
fn check_own_values(path: &Path, comparison: Comparison, operand: &Operand) -> Result<(), Rejection> {
    let unfit = |field: &str, own: &Path| {
        let fitting = match own.source() {
            Some(PathSource::Now) => {
                "is a time: compare it with an RFC 3339 time, by `lt`, `le`, `gt` or `ge`"
            }
            Some(PathSource::TokenAuthTime) => {
                "is a time: compare it with an RFC 3339 time, or with seconds since 1970"
            }
            _ => "is a string: compare it with strings, by `eq`, `ne`, `in` or `not_in`",
        };
        Err(Rejection::invalid(field, &format!("`{own}` {fitting}")))
    };

    let own = sample_own_value(path);
    if own.as_ref().is_some_and(|own| !own.fits(choose_single(comparison), own)) {
        return unfit("op", path);
    }
    match operand {
        Operand::Constant(json) => match own.zip(Value::of_json(json)) {
            Some((own, constant)) if !own.fits(comparison, &constant) => unfit("value", path),
            Some(_) | None => Ok(()),
        },
        Operand::Other(other) => match sample_own_value(other) {
            Some(_) if comparison.takes_list() => Err(Rejection::invalid(
                "other",
                &format!("must be the list, which `{other}` is not: swap it with `path`"),
            )),
            Some(own) if !own.fits(comparison, &own) => unfit("op", other),
            Some(_) | None => Ok(()),
        },
    }
}

/// What a comparison does with each item of a list.
const fn choose_single(comparison: Comparison) -> Comparison {
    if comparison.takes_list() { Comparison::Equal } else { comparison }
}

fn sample_own_value(path: &Path) -> Option<Value<'static>> {
    match path.source()? {
        PathSource::Now => Some(Value::Now(Timestamp(0))),
        PathSource::TokenAuthTime => Some(Value::AuthTime(0)),
        PathSource::SubjectId
        | PathSource::SubjectEmail
        | PathSource::ResourceId
        | PathSource::TokenAcr
        | PathSource::TokenClient
        | PathSource::TokenOrganization => Some(Value::of_text("")),
        PathSource::Subject(_) | PathSource::Resource(_) | PathSource::Action(_) | PathSource::Context(_) => {
            None
        }
    }
}

fn rename<T>(field: &str, parsed: Result<T, Rejection>) -> Result<T, Rejection> {
    parsed.map_err(|rejection| {
        if let Rejection::Invalid { rule, .. } = &rejection {
            Rejection::invalid(field, rule)
        } else {
            rejection
        }
    })
}
