//! Script verbs that show what the guards know.
//!
//! ```text
//! level 6                        sets the cluster's feature level
//! authors ann                    -> hal,unknown First secret verified spared newer
//! trusted-email ann              -> ann@x next=new@x
//! givable hal h1 roles=a,b       -> a
//! password-source                no-password-source
//! ```

use super::runner::{listed, yes_no};
use super::words::{Labels, Words, moment, session_id};
use crate::credential::origin::{self, Authors};
use crate::credential::{Basis, CredentialCommand, recovery};
use crate::factor::TrustedEmail;
use crate::password_source::{PasswordSource, SourceKind};
use crate::rows::tables;
use crate::webhook::WebhookUrl;
use crate::{AccountId, Action, Read, Rows, Timestamp, authority, factor, session, user};

pub(super) fn set_level(words: &Words<'_>, rows: &mut dyn Rows) {
    tables::LEVEL.put(rows, &[], &words.at(1).parse().expect("a level")).unwrap();
}

/// The action of the line, if it is about the password source.
pub(super) fn action(words: &Words<'_>) -> Option<Action> {
    Some(Action::Credential(match words.verb() {
        "password-source" => CredentialCommand::SetSource(PasswordSource {
            kind: SourceKind::Http,
            url: WebhookUrl::parse("https://old.example/verify").unwrap(),
            client_id: None,
            client_secret: None,
            until: moment("86400"),
        }),
        "no-password-source" => CredentialCommand::DeleteSource,
        _ => return None,
    }))
}

/// The reply to a query, if it is about the guards.
pub(super) fn answer(
    words: &Words<'_>,
    labels: &mut Labels,
    rows: &dyn Read,
    account: AccountId,
    at: Timestamp,
) -> Option<String> {
    let first = words.at(1);
    let id = labels.user(first);
    let or_none = |text: Option<String>| listed(text.into_iter());

    Some(match words.verb() {
        "authors" => {
            let authors = origin::authors_of(rows, account, id).unwrap();
            or_none(authors.map(|authors| describe_authors(&authors, labels)))
        }
        "trusted-email" => {
            let row = tables::TRUSTED_EMAIL.get(rows, account, id.uuid().as_bytes()).unwrap();
            or_none(row.map(|row| describe_trust(&row.value)))
        }
        "givable" => {
            let (principal, roles) = (labels.principal(first), words.roles());
            let givable =
                authority::givable(rows, account, (&principal, session_id(words.at(2))), roles.iter());
            listed(givable.unwrap().iter().map(ToString::to_string))
        }
        "single-sign-on" => {
            let browser = session::live(rows, account, session_id(first), at).unwrap().session;
            yes_no(Basis::of_single_sign_on(&browser).holds(rows, account, at).unwrap())
        }
        "step-up-provider" => {
            let provider = factor::required_provider(rows, account, id, at).unwrap();
            or_none(provider.map(|provider| provider.id.to_string()))
        }
        "gets-recovery-link" => {
            let user = user::existing(rows, account, id).unwrap();
            yes_no(recovery::can_send_link(rows, account, &user).unwrap())
        }
        _ => return None,
    })
}

fn describe_authors(authors: &Authors, labels: &Labels) -> String {
    let names = authors.principals.iter().map(|principal| labels.principal_name(principal));
    let unknown = authors.has_unknown.then(|| "unknown".to_owned());
    let flags = [
        (authors.has_secret, " secret"),
        (authors.verified_by.is_some(), " verified"),
        (authors.spared.is_some(), " spared"),
        (authors.is_newer_than_backup, " newer"),
    ];
    let flags: String = flags.into_iter().filter_map(|(is_set, word)| is_set.then_some(word)).collect();
    format!("{} {:?}{flags}", listed(names.chain(unknown)), authors.address)
}

fn describe_trust(trusted: &TrustedEmail) -> String {
    let email = trusted.email.as_ref().map_or("nothing", |email| email.as_str());
    trusted.next.as_ref().map_or_else(|| email.to_owned(), |next| format!("{email} next={next}"))
}
