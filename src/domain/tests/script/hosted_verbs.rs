//! Script verbs for languages and hosted pages. With `page=de` or `app=orders`, a hosted page sends the command of a line.
//!
//! ```text
//! set-language alice de     language alice   -> de
//! mail-pages 2              -> de:orders -:-
//! way-back alice            -> orders
//! ```

use super::words::{Labels, Words};
use crate::hosted::{self, HostedPage, WayBack};
use crate::mail::outbox::{self, Mail};
use crate::openid::client::ClientId;
use crate::rows::tables;
use crate::{AccountId, Action, Label, Read, language};

/// The command of the line, if it sets a language. `-` removes it.
pub(super) fn action(words: &Words<'_>, labels: &mut Labels) -> Option<Action> {
    (words.verb() == "set-language").then(|| {
        let language = (words.at(2) != "-").then(|| Label::parse(words.at(2)).unwrap());
        Action::SetLanguage { user: labels.user(words.at(1)), language }
    })
}

/// The action together with the page that the line names.
pub(super) fn on_page(words: &Words<'_>, action: Action) -> Action {
    let language = words.option("page").map(|tag| Label::parse(tag).unwrap());
    let way_back = words.option("app").map(|id| WayBack { client: ClientId::parse(id).unwrap(), site: None });
    let page = HostedPage { language, way_back };
    if page == HostedPage::default() { action } else { Action::Hosted { page, action: Box::new(action) } }
}

/// The reply to a query, if it is about languages or applications of flows.
pub(super) fn answer(
    words: &Words<'_>,
    labels: &mut Labels,
    rows: &dyn Read,
    account: AccountId,
) -> Option<String> {
    let tag = |language: Option<Label>| language.map_or_else(|| "-".to_owned(), String::from);
    let client =
        |found: Option<WayBack>| found.map_or_else(|| "-".to_owned(), |found| found.client.to_string());
    Some(match words.verb() {
        "language" => tag(language::of(rows, account, labels.user(words.at(1))).unwrap()),
        "way-back" => client(hosted::of_user(rows, account, labels.user(words.at(1))).unwrap()),
        "link-way-backs" => {
            tables::LINK_WAY_BACK.scan(rows, account, &[], None, 100).unwrap().len().to_string()
        }
        "mail-pages" => {
            let page = |mail: Mail| {
                format!("{}:{}", tag(mail.language), client(hosted::of_link(rows, account, mail.id).unwrap()))
            };
            let mails = outbox::list(rows, account, None, words.number(1)).unwrap();
            mails.into_iter().map(page).collect::<Vec<_>>().join(" ")
        }
        _ => return None,
    })
}
