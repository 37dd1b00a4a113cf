//! The list of applications.

use askama::Template;
use serde::Deserialize;

use super::access::summary;
use super::kind::Kind;
use super::saml;
use super::secrets::{SecretRow, needs_secret};
use crate::api::Answer;
use crate::app::permit::ReadClients;
use crate::domain::Stored;
use crate::domain::authority::permission;
use crate::domain::openid::client::{self, Client, ClientId, ClientType};
use crate::domain::openid::{access, cli_client};
use crate::frame::{Frame, Section};
use crate::http::query::encode;
use crate::listed::{ListQuery, Listed, MAX_ROWS, find_matches};
use crate::page::Page;
use crate::time::Moment;

#[derive(Template)]
#[template(path = "applications.html", config = "pages/askama.toml")]
#[expect(clippy::struct_excessive_bools, reason = "each shows a part of the page")]
struct Applications {
    frame: Frame,
    list: Listed<ApplicationRow>,
    filter: Filter,
    chips: [Chip; 2],
    /// Whether the account has no applications at all.
    is_empty: bool,
    /// Whether more applications match than the page sorts.
    is_cut: bool,
    may_write: bool,
    /// Whether the account lacks `conclave-cli`, and the user may create it.
    offers_cli: bool,
}

struct ApplicationRow {
    id: ClientId,
    name: String,
    kind: Kind,
    /// The CSS class and the text.
    status: (&'static str, &'static str),
    host: String,
    /// Who may use it.
    access: String,
    created: Moment,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Filter {
    #[serde(rename = "type")]
    kind: String,
    status: String,
}

/// A filter with its menu.
struct Chip {
    label: &'static str,
    selected: Option<&'static str>,
    /// The query and the label of each option.
    options: Vec<(String, &'static str)>,
}

impl Filter {
    fn matches(&self, kind: Kind, client: &Client) -> bool {
        let status = if client.is_enabled { "active" } else { "disabled" };
        ["", kind.about().name].contains(&self.kind.as_str()) && ["", status].contains(&self.status.as_str())
    }

    fn chips(&self, q: &str) -> [Chip; 2] {
        let kinds = Kind::ALL.map(|kind| (kind.about().name, kind.about().label));
        let chip = |label, name, value: &str, options: &[(&'static str, &'static str)], other| Chip {
            label,
            selected: options.iter().find(|(known, _)| *known == value).map(|(_, label)| *label),
            options: [("", "All")]
                .iter()
                .chain(options)
                .map(|(value, label)| (encode(&[("q", q), (name, *value), other]), *label))
                .collect(),
        };
        [
            chip("Type", "type", &self.kind, &kinds, ("status", self.status.as_str())),
            chip(
                "Status",
                "status",
                &self.status,
                &[("active", "Active"), ("disabled", "Disabled")],
                ("type", self.kind.as_str()),
            ),
        ]
    }
}

pub(super) async fn show(page: &Page<'_>) -> Answer {
    let permit = page.permit::<ReadClients>()?;
    let (rows, account, now) = (permit.rows(), permit.account(), page.now());
    let (query, filter) = (page.call.query::<ListQuery>()?, page.call.query::<Filter>()?);
    let search = query.search();
    // Several applications may have the same name. The search finds them by their ID too.
    let key_of = |client: &Client| format!("{} {}", client.name, client.id);

    let found = find_matches::<Stored<Client>>(
        MAX_ROWS + 1,
        |last, size| client::list(rows, account, last.map(|row| &row.value.id), size),
        |row| {
            let client = &row.value;
            Ok(search.matches(&key_of(client)) && filter.matches(Kind::of(rows, account, client)?, client))
        },
    )?;
    let is_empty = client::list(rows, account, None, 1)?.is_empty();
    let is_cut = found.len() > MAX_ROWS;

    let named: Vec<_> = found.into_iter().map(|row| (key_of(&row.value), row.value)).collect();
    let list = Listed::sorted(&page.call.path(), &query, named, |(key, _)| key.as_str());
    let mut list = list.show(|(_, client)| {
        let secrets = SecretRow::list(rows, account, &client.id, now)?;
        let needed = needs_secret(rows, account, &client).then_some(secrets.as_slice());
        Ok(ApplicationRow {
            name: client.name.to_string(),
            kind: Kind::of(rows, account, &client)?,
            status: status(&client, needed, saml::Status::of(page, rows, &client)?),
            host: host(&client),
            access: summary(access::of(rows, account, &client.id)?),
            created: Moment::new(client.created_at, now),
            id: client.id,
        })
    })?;
    let kept = encode(&[("type", &filter.kind), ("status", &filter.status)]);
    list.next = list.next.map(|next| format!("{next}&{kept}"));
    let template = Applications {
        frame: Frame::new(page, Section::Applications, "Applications")?,
        chips: filter.chips(&list.q),
        list,
        filter,
        is_empty,
        is_cut,
        may_write: page.holds(permission::WRITE_CLIENTS)?,
        offers_cli: page.holds("*")?
            && client::find(rows, account, &ClientId::parse(cli_client::ID)?)?.is_none(),
    };
    page.show(&template)
}

/// `secrets` is `None` if the client can do without them.
fn status(
    client: &Client,
    secrets: Option<&[SecretRow]>,
    saml: saml::Status,
) -> (&'static str, &'static str) {
    let are_all =
        |test: fn(&SecretRow) -> bool| secrets.is_some_and(|all| !all.is_empty() && all.iter().all(test));
    let is_machine = client.acts_as.is_some() && client.client_type == ClientType::Confidential;
    let is_without_credential = is_machine && secrets.is_some_and(<[SecretRow]>::is_empty);
    if !client.is_enabled {
        ("off", "Disabled")
    } else if are_all(|secret| !secret.is_valid) {
        ("bad", "Secret expired")
    } else if are_all(|secret| secret.expires_soon) {
        ("warn", "Secret expires")
    } else if saml == saml::Status::Incomplete || is_without_credential {
        ("warn", "Setup incomplete")
    } else {
        ("", "Active")
    }
}

/// The host or scheme of its first redirect URI or API identifier.
fn host(client: &Client) -> String {
    let redirect = client.redirect_uris.first().map(ToString::to_string);
    let uri = redirect.or_else(|| client.resources.first().map(ToString::to_string)).unwrap_or_default();
    let authority = uri.split_once("://").map_or(uri.as_str(), |(_, rest)| rest).split(['/', '?']).next();
    authority.filter(|host| !host.is_empty()).unwrap_or(&uri).trim_end_matches(':').to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::openid::redirect::RedirectUri;
    use crate::domain::{Label, Timestamp};

    #[test]
    fn an_application_is_known_by_the_host_of_its_redirect_uri() {
        for (uri, expected) in [
            ("https://orders.example.com/callback?x=1", "orders.example.com"),
            ("http://127.0.0.1:8080/callback", "127.0.0.1:8080"),
            ("com.example.app:/callback", "com.example.app"),
        ] {
            let (id, name) = (ClientId::parse("a").unwrap(), Label::parse("Orders").unwrap());
            let mut client = Client::new(id, name, ClientType::Public, Timestamp(1));
            client.redirect_uris.push(RedirectUri::of_administrator(uri).unwrap());
            assert_eq!(host(&client), expected);
        }
    }
}
