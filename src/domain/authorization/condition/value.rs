//! The values that tests compare. Nothing is converted: `"5"` is not `5`.
//!
//! Attributes, properties and constants are all compact JSON from one serializer. So they are read in place, and two strings are
//! equal if their texts are.

use core::net::IpAddr;
use std::borrow::Cow;
use std::cmp::Ordering;

use super::{Comparison, time};
use crate::Timestamp;
use crate::user::attributes::{items, unquote};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Value<'v> {
    Json(Cow<'v, str>),
    /// The present date.
    Now(Timestamp),
    /// Seconds since 1970. It compares with times, and with numbers like the claim.
    AuthTime(u64),
}

#[derive(Clone, Copy)]
enum Number {
    Integer(i128),
    Float(f64),
}

impl<'v> Value<'v> {
    /// `None` for `null`.
    pub(super) fn of_json(json: &'v str) -> Option<Self> {
        (json != "null").then_some(Self::Json(Cow::Borrowed(json)))
    }

    /// The text has no control characters.
    pub(super) fn of_text(text: &str) -> Self {
        let mut json = String::with_capacity(text.len() + 2);
        json.push('"');
        for character in text.chars() {
            json.extend(matches!(character, '"' | '\\').then_some('\\'));
            json.push(character);
        }
        json.push('"');
        Self::Json(Cow::Owned(json))
    }

    pub(super) fn into_owned(self) -> Value<'static> {
        match self {
            Self::Json(json) => Value::Json(Cow::Owned(json.into_owned())),
            Self::Now(date) => Value::Now(date),
            Self::AuthTime(seconds) => Value::AuthTime(seconds),
        }
    }

    /// Empty for a time.
    pub(super) fn json(&self) -> &str {
        if let Self::Json(json) = self { json } else { "" }
    }

    /// With its escapes.
    pub(super) fn text(&self) -> Option<&str> {
        unquote(self.json())
    }

    pub(super) fn address(&self) -> Option<IpAddr> {
        self.text()?.parse::<IpAddr>().ok().map(|address| address.to_canonical())
    }

    pub(super) fn list(&self) -> Option<Vec<Value<'_>>> {
        let json = Some(self.json()).filter(|json| json.starts_with('['))?;
        Some(items(json).into_iter().map(|item| Value::Json(Cow::Borrowed(item))).collect())
    }

    /// Whether the comparison holds. It never does for values of different types.
    pub(super) fn compare(&self, comparison: Comparison, other: &Value<'_>) -> bool {
        match comparison {
            Comparison::Equal => self.equals(other) == Some(true),
            Comparison::NotEqual => self.equals(other) == Some(false),
            Comparison::Less => self.order(other).is_some_and(Ordering::is_lt),
            Comparison::LessOrEqual => self.order(other).is_some_and(Ordering::is_le),
            Comparison::Greater => self.order(other).is_some_and(Ordering::is_gt),
            Comparison::GreaterOrEqual => self.order(other).is_some_and(Ordering::is_ge),
            Comparison::In => {
                other.list().is_some_and(|list| list.iter().any(|item| self.equals(item) == Some(true)))
            }
            Comparison::NotIn => {
                self.equals(self).is_some()
                    && other
                        .list()
                        .is_some_and(|list| list.iter().all(|item| self.equals(item) == Some(false)))
            }
        }
    }

    /// Whether the comparison could hold for values of these types.
    pub(super) fn fits(&self, comparison: Comparison, other: &Value<'_>) -> bool {
        if comparison.takes_list() {
            return other.list().is_some_and(|list| list.iter().all(|item| self.equals(item).is_some()));
        }
        if comparison.is_ordering() { self.order(other).is_some() } else { self.equals(other).is_some() }
    }

    /// `None` unless both are strings, numbers or booleans.
    pub(super) fn equals(&self, other: &Value<'_>) -> Option<bool> {
        let (own, others) = (self.json(), other.json());
        let are_both = |is_of_type: fn(&str) -> bool| is_of_type(own) && is_of_type(others);
        if are_both(|json| json.starts_with('"')) || are_both(|json| matches!(json, "true" | "false")) {
            return Some(own == others);
        }
        let exact = |value: &Value<'_>| value.number().filter(|number| !number.is_rounded());
        exact(self)?.order(exact(other)?).map(Ordering::is_eq)
    }

    /// `None` unless both are numbers or times.
    pub(super) fn order(&self, other: &Value<'_>) -> Option<Ordering> {
        match self.number().zip(other.number()) {
            Some((own, others)) => own.order(others),
            None => Some(self.nanoseconds()?.cmp(&other.nanoseconds()?)),
        }
    }

    fn number(&self) -> Option<Number> {
        if let Self::AuthTime(seconds) = self {
            return Some(Number::Integer((*seconds).into()));
        }
        let json =
            Some(self.json()).filter(|json| json.starts_with(|c: char| c == '-' || c.is_ascii_digit()))?;
        json.parse().map(Number::Integer).or_else(|_| json.parse().map(Number::Float)).ok()
    }

    fn nanoseconds(&self) -> Option<i128> {
        match self {
            Self::Json(_) => time::parse_nanoseconds(self.text()?),
            Self::Now(date) => Some(i128::from(date.0) * 1_000_000),
            Self::AuthTime(seconds) => Some(i128::from(*seconds) * 1_000_000_000),
        }
    }
}

impl Number {
    /// The JSON parser makes floats of integers beyond 64 bits, so such IDs would equal their neighbours.
    fn is_rounded(self) -> bool {
        matches!(self, Self::Float(float) if float.abs() >= 2.0_f64.powi(63))
    }

    /// Exact also for 64-bit IDs, which a conversion to a float would round to their neighbours.
    #[expect(clippy::cast_possible_truncation, reason = "the cast saturates far beyond the integers of JSON")]
    fn order(self, other: Self) -> Option<Ordering> {
        match (self, other) {
            (Self::Integer(own), Self::Integer(other)) => Some(own.cmp(&other)),
            (Self::Float(own), Self::Float(other)) => own.partial_cmp(&other),
            (Self::Integer(own), Self::Float(other)) => {
                Some(own.cmp(&(other as i128)).then(0.0.partial_cmp(&other.fract())?))
            }
            (Self::Float(_), Self::Integer(_)) => other.order(self).map(Ordering::reverse),
        }
    }
}
