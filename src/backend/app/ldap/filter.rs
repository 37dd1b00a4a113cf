//! Decides whether an entry matches a filter. The assertions are resolved once for each search, so that a test of membership
//! never lists the members of a group.

use std::cmp::Ordering;
use std::ops::RangeInclusive;

use conclave_ldap::{Assertion, Dn, Filter, Test, TextTest};

use super::entry::{Content, Entry, generalized_time};
use super::schema::{Attribute, Syntax};
use super::tree::{Key, Tree};
use crate::clock::parse_rfc3339;
use crate::domain::{GroupId, Rejection, Timestamp};

/// An assertion, ready for many entries.
pub(super) enum Check {
    /// The attribute or matching rule is unknown, or the value does not fit it.
    Undefined,
    Present(Attribute),
    /// With the value as it was sent, or an address as it is stored, for an index.
    Equal(Attribute, TextTest, String),
    Exact(Attribute, String),
    Substrings(Attribute, TextTest),
    /// An integer, or a time as the number that its digits spell.
    Within(Attribute, RangeInclusive<i64>),
    SameDn(Attribute, Dn),
    /// `member` or `memberUid`: the groups of the user whom the value names.
    IsOneOf(Vec<GroupId>),
    /// `memberOf`; `None` if the tree has no such group.
    IsMemberOf(Option<GroupId>),
    /// The entry or its DN has the attribute with this value.
    OrInDn(Attribute, TextTest),
}

/// Rules that compare as the attribute's own does. Groups are flattened, so that includes Active Directory's "in chain".
const USUAL_RULES: [(Syntax, &[&str]); 3] = [
    (Syntax::Text, &["caseIgnoreMatch", "2.5.13.2", "caseIgnoreIA5Match", "1.3.6.1.4.1.1466.109.114.2"]),
    (Syntax::Dn, &["distinguishedNameMatch", "2.5.13.1", "1.2.840.113556.1.4.1941"]),
    (Syntax::Integer, &["integerMatch", "2.5.13.14"]),
];
const EXACT_RULES: [&str; 4] =
    ["caseExactMatch", "2.5.13.5", "caseExactIA5Match", "1.3.6.1.4.1.1466.109.114.1"];

/// Resolves a filter. The root DSE and the subschema need no tree.
pub(super) fn resolve(filter: &Filter, tree: Option<&Tree>) -> Result<Filter<Check>, Rejection> {
    let mut failure = None;
    let resolved = filter.map(&mut |assertion| {
        Check::new(assertion, tree).unwrap_or_else(|rejection| {
            failure = Some(rejection);
            Check::Undefined
        })
    });
    failure.map_or(Ok(resolved), Err)
}

pub(super) fn matches(filter: &Filter<Check>, entry: &Entry<'_>) -> Result<bool, Rejection> {
    Ok(filter.evaluate(&mut |check| check.test(entry))? == Some(true))
}

impl Check {
    fn new(Assertion { attribute, test }: &Assertion, tree: Option<&Tree>) -> Result<Self, Rejection> {
        let known = Attribute::named(attribute).filter(|named| tree.is_none_or(|tree| tree.knows(*named)));
        let Some(attribute) = known else { return Ok(Self::Undefined) };
        Ok(match test {
            Test::Present => Self::Present(attribute),
            Test::Equal(value) | Test::Approximate(value) => Self::equal(attribute, value, tree)?,
            Test::GreaterOrEqual(value) => Self::within(attribute, value, Ordering::Greater),
            Test::LessOrEqual(value) => Self::within(attribute, value, Ordering::Less),
            Test::Substrings(_) => {
                let test = TextTest::new(test).filter(|_| attribute.syntax() == Syntax::Text);
                test.map_or(Self::Undefined, |test| Self::Substrings(attribute, test))
            }
            Test::Extensible { rule, value, in_dn } => {
                match (Self::by_rule(attribute, rule.as_deref(), value, tree)?, *in_dn) {
                    (Self::Equal(_, test, _), true) => Self::OrInDn(attribute, test),
                    (check, _) => check,
                }
            }
        })
    }

    pub(super) fn equal(attribute: Attribute, value: &[u8], tree: Option<&Tree>) -> Result<Self, Rejection> {
        let Ok(text) = str::from_utf8(value) else { return Ok(Self::Undefined) };
        if let Syntax::Integer | Syntax::Time = attribute.syntax() {
            return Ok(Self::within(attribute, value, Ordering::Equal));
        }
        if attribute.syntax() == Syntax::Octets {
            return Ok(Self::Exact(attribute, text.to_owned()));
        }
        if let Some(tree) = tree.filter(|tree| attribute == Attribute::MemberUid && tree.has_posix) {
            let groups = tree.person_named(text)?.map(|person| tree.groups_of(person.user.id));
            return Ok(Self::IsOneOf(groups.transpose()?.unwrap_or_default()));
        }
        if attribute.syntax() != Syntax::Dn {
            let text = tree.map_or_else(|| Ok(text.to_owned()), |tree| tree.respell(attribute, text))?;
            return Ok(Self::Equal(attribute, TextTest::Equal(conclave_ldap::fold(&text)), text));
        }
        let Ok(dn) = text.parse::<Dn>() else { return Ok(Self::Undefined) };
        // The DN may have an address in another spelling.
        if let (Some(tree), Attribute::EntryDn) = (tree, attribute)
            && let Some(key @ Key::User(_)) = tree.find(&dn)?
            && let Some(entry) = Entry::of(tree, key)?
        {
            return Ok(Self::SameDn(attribute, entry.dn.parse().unwrap_or(dn)));
        }
        let (Some(tree), Attribute::Member | Attribute::MemberOf) = (tree, attribute) else {
            return Ok(Self::SameDn(attribute, dn));
        };
        Ok(match (attribute, tree.find(&dn)?) {
            (Attribute::Member, Some(Key::User(user))) => Self::IsOneOf(tree.groups_of(user)?),
            (Attribute::MemberOf, Some(Key::Group(group))) => Self::IsMemberOf(Some(group)),
            _ => Self::IsMemberOf(None),
        })
    }

    fn by_rule(
        attribute: Attribute,
        rule: Option<&str>,
        value: &[u8],
        tree: Option<&Tree>,
    ) -> Result<Self, Rejection> {
        let Some(rule) = rule else { return Self::equal(attribute, value, tree) };
        let is_in = |rules: &[&str]| rules.iter().any(|known| known.eq_ignore_ascii_case(rule));
        if USUAL_RULES.iter().any(|(syntax, rules)| *syntax == attribute.syntax() && is_in(rules)) {
            return Self::equal(attribute, value, tree);
        }
        let text =
            str::from_utf8(value).ok().filter(|_| attribute.syntax() == Syntax::Text && is_in(&EXACT_RULES));
        Ok(text.map_or(Self::Undefined, |text| Self::Exact(attribute, text.trim().to_owned())))
    }

    /// The values that equal `bound` or lie on that `side` of it. Only integers and times have an order.
    fn within(attribute: Attribute, bound: &[u8], side: Ordering) -> Self {
        let text = str::from_utf8(bound).unwrap_or_default().trim();
        let bound = match attribute.syntax() {
            Syntax::Integer => text.parse().ok(),
            Syntax::Time => parse_time(text).and_then(|at| number(&generalized_time(at))),
            Syntax::Text
            | Syntax::Dn
            | Syntax::Oid
            | Syntax::Uuid
            | Syntax::Octets
            | Syntax::AttributeType
            | Syntax::ObjectClass => None,
        };
        bound.map_or(Self::Undefined, |bound| match side {
            Ordering::Less => Self::Within(attribute, i64::MIN..=bound),
            Ordering::Equal => Self::Within(attribute, bound..=bound),
            Ordering::Greater => Self::Within(attribute, bound..=i64::MAX),
        })
    }

    /// The attribute whose values the check reads.
    pub(super) const fn attribute(&self) -> Option<Attribute> {
        match self {
            Self::Present(attribute)
            | Self::Equal(attribute, ..)
            | Self::Exact(attribute, _)
            | Self::Substrings(attribute, _)
            | Self::Within(attribute, _)
            | Self::SameDn(attribute, _)
            | Self::OrInDn(attribute, _) => Some(*attribute),
            Self::Undefined | Self::IsOneOf(_) | Self::IsMemberOf(_) => None,
        }
    }

    /// `None` is undefined.
    pub(super) fn test(&self, entry: &Entry<'_>) -> Result<Option<bool>, Rejection> {
        Ok(Some(match self {
            Self::Undefined => return Ok(None),
            Self::Present(attribute) => entry.has_value(*attribute, &|_| true)?,
            // Two users can have addresses that differ only in the form of a sigma. This compares as the index of logins does.
            Self::Equal(attribute @ (Attribute::Uid | Attribute::Mail), _, login) => {
                let login = login.trim_matches(' ').to_lowercase();
                entry.has_value(*attribute, &|value| value.to_lowercase() == login)?
            }
            Self::Equal(attribute, test, _) | Self::Substrings(attribute, test) => {
                entry.has_value(*attribute, &|value| test.matches(value))?
            }
            Self::Exact(attribute, text) => entry.has_value(*attribute, &|value| value == text.as_str())?,
            Self::Within(attribute, range) => entry
                .has_value(*attribute, &|value| number(value).is_some_and(|value| range.contains(&value)))?,
            Self::SameDn(attribute, dn) => {
                entry.has_value(*attribute, &|value| value.parse::<Dn>().is_ok_and(|value| value == *dn))?
            }
            Self::IsOneOf(groups) => {
                matches!(&entry.content, Content::Group(_, group) if groups.contains(&group.id))
            }
            Self::IsMemberOf(group) => match (group, &entry.content) {
                (Some(group), Content::User(tree, person)) => tree.groups_of(person.user.id)?.contains(group),
                _ => false,
            },
            Self::OrInDn(attribute, test) => {
                let dn = entry.dn.parse::<Dn>().unwrap_or_default();
                let mut in_dn = dn.0.iter().filter_map(|rdn| rdn.value_of(attribute.name()));
                in_dn.any(|value| test.matches(value))
                    || entry.has_value(*attribute, &|value| test.matches(value))?
            }
        }))
    }
}

fn number(value: &str) -> Option<i64> {
    value.trim_end_matches('Z').parse().ok()
}

/// A generalized time (RFC 4517): `YYYYMMDDHH[MM[SS]]`, a fraction that is ignored, and `Z` or an offset.
pub(in crate::app) fn parse_time(text: &str) -> Option<Timestamp> {
    let (local, zone) = text.split_at(text.find(['Z', '+', '-'])?);
    let digits = local.split(['.', ',']).next().filter(|digits| [10, 12, 14].contains(&digits.len()))?;
    let part = |at: usize| digits.get(at..at + 2).unwrap_or("00");
    let date = format!("{}{}-{}-{}", part(0), part(2), part(4), part(6));
    // Clients ask for all entries with the year 1601 or 0.
    if date.as_str() < "1970" {
        return digits.parse::<u64>().ok().and(Some(Timestamp(0)));
    }
    let zone_minutes = if zone.len() == "+01".len() { "00" } else { "" };
    parse_rfc3339(&format!("{date}T{}:{}:{}{zone}{zone_minutes}", part(8), part(10), part(12)))
        .map(|at| Timestamp(at.0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_read_in_every_form() {
        for (text, expected) in [
            ("20261123143305Z", Some("20261123143305Z")),
            ("20261123143305.0Z", Some("20261123143305Z")),
            ("202611231433+0130", Some("20261123130300Z")),
            ("2026112314+01", Some("20261123130000Z")),
            ("2026112314Z", Some("20261123140000Z")),
            ("16010101000000Z", Some("19700101000000Z")),
            ("20261123143305", None),
            ("20261323143305Z", None),
            ("yesterday", None),
        ] {
            assert_eq!(parse_time(text).map(generalized_time).as_deref(), expected, "{text}");
        }
    }
}
