//! Script verbs for end dates. `end=60` is a minute after the script's start; without it, the date is removed.

use std::collections::BTreeSet;

use super::runner::listed;
use super::words::{Labels, Words, moment};
use crate::end_date::{self, EndDateCommand};
use crate::openid::client::ClientId;
use crate::openid::mapping::Source;
use crate::saml::application::Attribute;
use crate::{AccountId, Action, Label, Read, Timestamp};

/// The action of the line, if it is about end dates.
pub(super) fn action(words: &Words<'_>, labels: &mut Labels) -> Option<Action> {
    let (first, second) = (words.at(1), words.at(2));
    let end = || words.option("end").map(moment);
    Some(Action::EndDate(match words.verb() {
        "date-user" => EndDateCommand::SetUser { user: labels.user(first), expires_at: end() },
        "date-member" => EndDateCommand::AddMember {
            group: labels.group(first),
            member: labels.principal(second),
            expires_at: end(),
        },
        "expire" => EndDateCommand::Expire {
            principals: first.split(',').map(|name| labels.principal(name)).collect(),
        },
        _ => return None,
    }))
}

/// The reply to a query, if it is about end dates.
pub(super) fn answer(
    words: &Words<'_>,
    labels: &mut Labels,
    rows: &dyn Read,
    account: AccountId,
    at: Timestamp,
) -> Option<String> {
    let (first, second) = (words.at(1), words.at(2));
    let date = match words.verb() {
        "user-date" => end_date::of_user(rows, account, labels.user(first)),
        "member-date" => end_date::of_member(rows, account, labels.group(first), &labels.principal(second)),
        "earliest-date" => end_date::earliest(rows, account, &labels.principal(first)),
        // The end of a SAML session of 9000 seconds, whose one attribute has this source.
        "saml-end" => {
            let source = match second {
                "groups" => Source::Groups,
                "roles" => Source::Roles,
                _ => Source::Email,
            };
            let if_group = words.option("if").map(|name| labels.group(name));
            let attributes = [Attribute { name: Label::parse("a").unwrap(), source, if_group }];
            let client = ClientId::parse("wiki").unwrap();
            let asserted = end_date::Asserted::Saml { client: &client, attributes: &attributes };
            asserted.cap(rows, account, &labels.principal(first), moment("9000")).map(Some)
        }
        "due" => {
            let due = end_date::list_due(rows, account, at, &BTreeSet::new()).unwrap();
            return Some(listed(due.iter().map(|principal| labels.principal_name(principal))));
        }
        _ => return None,
    };
    Some(date.unwrap().map_or("none".to_owned(), |date| (date.seconds() - moment("0").seconds()).to_string()))
}
