//! Parses filters by recursive descent.
//!
//! # Why not the crate `scim_v2`
//! Its version 1.0 has exactly the grammar of the RFC. It rejects `emails[type eq "work"].value eq "…"`, by which Entra matches
//! users, and `not(…)` without a space. Its generated parser has 15,000 lines.

use std::time::{Duration, SystemTime};

use serde_json::Value;

use super::{Expression, Operand, Operator};
use crate::path::Path;
use crate::schema::{Attribute, Kind, Mutability, ResourceType};
use crate::{Error, ErrorKind, value};

const MAX_BYTES: usize = 8 * 1024;
const MAX_DEPTH: usize = 20;

pub(super) fn filter(of: ResourceType, text: &str) -> Result<Expression, Error> {
    whole(Scope::Resource(of), text)
}

pub(super) fn within(attribute: &'static Attribute, text: &str) -> Result<Expression, Error> {
    whole(Scope::Within(attribute), text)
}

/// An RFC 3339 time. Without a zone, it is in UTC.
pub(super) fn time(text: &str) -> Option<SystemTime> {
    let (date, _) = text.split_once('T')?;
    let Some(sign) = text.rfind(['+', '-']).filter(|sign| *sign > date.len()) else {
        return humantime::parse_rfc3339_weak(text).ok();
    };
    let (local, zone) = text.split_at_checked(sign)?;
    let (hours, minutes) = zone.get(1..)?.split_once(':')?;
    let minutes = u64::from(hours.parse::<u8>().ok()?) * 60 + u64::from(minutes.parse::<u8>().ok()?);
    let (local, offset) = (humantime::parse_rfc3339_weak(local).ok()?, Duration::from_secs(minutes * 60));
    if zone.starts_with('+') { local.checked_sub(offset) } else { local.checked_add(offset) }
}

/// What the names in an expression refer to.
#[derive(Clone, Copy)]
enum Scope {
    Resource(ResourceType),
    Within(&'static Attribute),
}

struct Parser<'t> {
    text: &'t str,
    rest: &'t str,
    depth: usize,
}

fn whole(scope: Scope, text: &str) -> Result<Expression, Error> {
    if text.len() > MAX_BYTES {
        return Err(invalid(format!("A filter can have at most {MAX_BYTES} bytes.")));
    }
    let mut parser = Parser { text, rest: text, depth: 0 };
    let expression = parser.or(scope)?;
    if parser.rest.trim_start().is_empty() { Ok(expression) } else { Err(parser.expected("`and` or `or`")) }
}

impl<'t> Parser<'t> {
    fn or(&mut self, scope: Scope) -> Result<Expression, Error> {
        let mut terms = vec![self.and(scope)?];
        while self.keyword("or") {
            terms.push(self.and(scope)?);
        }
        Ok(joined(terms, Expression::Or))
    }

    fn and(&mut self, scope: Scope) -> Result<Expression, Error> {
        let mut terms = vec![self.term(scope)?];
        while self.keyword("and") {
            terms.push(self.term(scope)?);
        }
        Ok(joined(terms, Expression::And))
    }

    fn term(&mut self, scope: Scope) -> Result<Expression, Error> {
        if self.keyword("not") {
            if !self.symbol('(') {
                return Err(self.expected("`(`"));
            }
            return Ok(not(self.nested(scope, ')')?));
        }
        if self.symbol('(') {
            return self.nested(scope, ')');
        }
        let path = self.path(scope)?;
        if path.sub.is_some() || !self.symbol('[') {
            return self.comparison(path);
        }
        let within = Scope::Within(path.attribute);
        let mut inner = self.nested(within, ']')?;
        if self.symbol('.') {
            let sub = self.path(within)?;
            inner = Expression::And(vec![inner, self.comparison(sub)?]);
        }
        Ok(Expression::Any(path.attribute, Box::new(inner)))
    }

    fn nested(&mut self, scope: Scope, closing: char) -> Result<Expression, Error> {
        self.depth += 1;
        if self.depth > MAX_DEPTH {
            return Err(invalid(format!("A filter can be nested at most {MAX_DEPTH} levels deep.")));
        }
        let inner = self.or(scope)?;
        self.depth -= 1;
        if self.symbol(closing) { Ok(inner) } else { Err(self.expected(&format!("`{closing}`"))) }
    }

    fn path(&mut self, scope: Scope) -> Result<Path, Error> {
        let name = self.peek_word();
        let path = match scope {
            Scope::Resource(of) => {
                std::iter::once(of).chain(ResourceType::ALL).find_map(|of| Path::resolve(of, name))
            }
            Scope::Within(parent) => {
                parent.sub_attribute(name).map(|attribute| Path { attribute, sub: None })
            }
        };
        let path = path.filter(|path| path.attribute.mutability != Mutability::WriteOnly);
        let path = path.ok_or_else(|| self.expected("an attribute that /Schemas lists"))?;
        self.skip(name);
        Ok(path)
    }

    fn comparison(&mut self, mut path: Path) -> Result<Expression, Error> {
        let present = Expression::Present(path.sub.unwrap_or(path.attribute)).at(path);
        if self.keyword("pr") {
            return Ok(present);
        }
        let word = self.peek_word();
        let is_negated = word.eq_ignore_ascii_case("ne");
        let operator = operator(word).ok_or_else(|| self.expected("an operator such as `eq`"))?;
        self.skip(word);
        let literal = self.literal()?;
        if literal.is_null() && operator == Operator::Equal {
            return Ok(if is_negated { present } else { not(present) });
        }
        // `members eq "ID"` compares `members.value`.
        path.sub = path.sub.or_else(|| path.attribute.sub_attribute("value"));
        let attribute = path.sub.unwrap_or(path.attribute);
        let operand = operand(attribute, operator, &literal).ok_or_else(|| {
            invalid(format!("{} cannot be compared by `{word}` with this value.", attribute.name))
        })?;
        let compare = Expression::Compare(attribute, operator, operand);
        Ok(match (is_negated, path.attribute.is_list()) {
            (false, _) => compare.at(path),
            (true, false) => not(compare.at(path)),
            (true, true) => not(compare).at(path),
        })
    }

    fn literal(&mut self) -> Result<Value, Error> {
        let rest = self.rest.trim_start();
        let mut strings = serde_json::Deserializer::from_str(rest).into_iter::<String>();
        if let Some(Ok(text)) = strings.next() {
            self.rest = rest.get(strings.byte_offset()..).unwrap_or_default();
            return Ok(text.into());
        }
        let word = self.peek_word();
        let literal = serde_json::from_str(&word.to_ascii_lowercase());
        let literal = literal.map_err(|_| self.expected("a value, such as a string in double quotes"))?;
        self.skip(word);
        Ok(literal)
    }

    fn keyword(&mut self, keyword: &str) -> bool {
        let word = self.peek_word();
        let is_next = word.eq_ignore_ascii_case(keyword);
        if is_next {
            self.skip(word);
        }
        is_next
    }

    fn symbol(&mut self, symbol: char) -> bool {
        self.rest.trim_start().strip_prefix(symbol).map(|rest| self.rest = rest).is_some()
    }

    fn peek_word(&self) -> &'t str {
        let is_end = |c: char| c.is_whitespace() || "()[]\"".contains(c);
        self.rest.trim_start().split(is_end).next().unwrap_or_default()
    }

    fn skip(&mut self, word: &str) {
        self.rest = self.rest.trim_start().strip_prefix(word).unwrap_or_default();
    }

    fn expected(&self, what: &str) -> Error {
        let position = self.text.chars().count() - self.rest.trim_start().chars().count() + 1;
        invalid(format!("Expected {what} at character {position} of the filter."))
    }
}

/// `ne` is `eq`, negated by the caller.
fn operator(word: &str) -> Option<Operator> {
    Some(match word.to_ascii_lowercase().as_str() {
        "eq" | "ne" => Operator::Equal,
        "co" => Operator::Contains,
        "sw" => Operator::StartsWith,
        "ew" => Operator::EndsWith,
        "gt" => Operator::Greater,
        "ge" => Operator::GreaterOrEqual,
        "lt" => Operator::Less,
        "le" => Operator::LessOrEqual,
        _ => return None,
    })
}

fn operand(attribute: &Attribute, operator: Operator, literal: &Value) -> Option<Operand> {
    match attribute.kind {
        Kind::Boolean if operator == Operator::Equal => value::boolean(literal).map(Operand::Boolean),
        Kind::DateTime if !operator.is_substring() => time(literal.as_str()?).map(Operand::Time),
        Kind::Text | Kind::Reference(_) => {
            let sent = literal.as_str()?.to_owned();
            let compared = if attribute.is_case_exact { sent.clone() } else { operator.fold(&sent) };
            Some(Operand::Text { sent, compared, spellings: Vec::new() })
        }
        Kind::Boolean | Kind::DateTime | Kind::Complex(_) | Kind::List(_) => None,
    }
}

fn joined(terms: Vec<Expression>, join: fn(Vec<Expression>) -> Expression) -> Expression {
    match <[Expression; 1]>::try_from(terms) {
        Ok([only]) => only,
        Err(terms) => join(terms),
    }
}

fn not(inner: Expression) -> Expression {
    Expression::Not(Box::new(inner))
}

fn invalid(detail: String) -> Error {
    ErrorKind::InvalidFilter.because(detail)
}
