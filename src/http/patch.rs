//! Members of a merge patch (RFC 7396): a missing member stays unchanged, `null` removes it.

use serde::{Deserialize, Deserializer};

use super::problem::Problem;

/// The change of one member. Its field needs `#[serde(default)]`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Patch<T> {
    /// The patch does not contain the member.
    #[default]
    Keep,
    Remove,
    Set(T),
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Patch<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Option::deserialize(deserializer)?.map_or(Self::Remove, Self::Set))
    }
}

impl<T> Patch<T> {
    /// The new value of a member that cannot be removed.
    ///
    /// # Errors
    /// 400 that names the member if the patch removes it.
    pub fn kept(self, member: &'static str) -> Result<Option<T>, Problem> {
        match self {
            Self::Keep => Ok(None),
            Self::Set(value) => Ok(Some(value)),
            Self::Remove => {
                let detail = format!("`{member}` cannot be removed. Omit it to leave it unchanged.");
                Err(Problem::bad_request("invalid_value", detail).with("field", member))
            }
        }
    }

    /// The new value, or `none` if the patch removes the member.
    pub fn or(self, none: T) -> Option<T> {
        match self {
            Self::Keep => None,
            Self::Remove => Some(none),
            Self::Set(value) => Some(value),
        }
    }

    /// Converts the value.
    ///
    /// # Errors
    /// The errors of `map`.
    pub fn try_map<U>(self, map: impl FnOnce(T) -> Result<U, Problem>) -> Result<Patch<U>, Problem> {
        Ok(match self {
            Self::Keep => Patch::Keep,
            Self::Remove => Patch::Remove,
            Self::Set(value) => Patch::Set(map(value)?),
        })
    }

    pub fn as_deref(&self) -> Patch<&T::Target>
    where
        T: std::ops::Deref,
    {
        match self {
            Self::Keep => Patch::Keep,
            Self::Remove => Patch::Remove,
            Self::Set(value) => Patch::Set(value),
        }
    }

    pub const fn is_removal(&self) -> bool {
        matches!(self, Self::Remove)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::json;

    #[derive(Debug, PartialEq, Eq, Deserialize)]
    struct User {
        #[serde(default)]
        email: Patch<String>,
    }

    #[test]
    fn null_says_something_else_than_nothing() {
        let email = |body: &str| json::parse::<User>(body.as_bytes()).map(|user| user.email);
        assert_eq!(email("{}").unwrap(), Patch::Keep);
        assert_eq!(email(r#"{"email": null}"#).unwrap(), Patch::Remove);
        assert_eq!(email(r#"{"email": "a@b"}"#).unwrap(), Patch::Set("a@b".to_owned()));
        assert!(email(r#"{"email": 5}"#).is_err());
        let problem = Patch::<String>::Remove.kept("email").unwrap_err();
        assert_eq!((problem.status().as_u16(), &problem.extra()["field"]), (400, &"email".into()));
    }
}
