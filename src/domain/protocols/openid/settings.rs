//! The settings of an account for the OpenID Provider: which applications may register themselves, and the
//! design of the pages.

use serde::{Deserialize, Serialize};

use super::brand::{Brand, Logo, store_parts};
use super::redirect;
use super::theme::{self, ThemeName};
use crate::rows::{self, tables};
use crate::{AccountId, Context, Label, Read, Rejection, Reply, level};

/// All features are off until an administrator turns them on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "each is a setting of its own")]
pub struct OpenIdSettings {
    /// Applications may register themselves (RFC 7591).
    pub takes_registrations: bool,
    /// Hosts that may serve client metadata documents, whose address is the client id; `*` allows any host.
    pub document_hosts: Vec<Label>,
    /// Whether tokens can be issued for any `https` address, and not only for registered resources.
    pub takes_any_resource: bool,
    /// Whether the e-mail addresses of the account are reported to applications as verified.
    pub vouches_for_emails: bool,
    /// The branding of the pages.
    pub brand: Option<Brand>,
    /// The language of the pages, for browsers that request no available language.
    #[serde(deserialize_with = "rows::added")]
    pub language: Option<Label>,
    /// Whether each `DPoP` proof must contain a nonce from the cluster (RFC 9449).
    #[serde(deserialize_with = "rows::added")]
    pub needs_nonce: bool,
    /// Redirect URI schemes that applications may register themselves, in addition to those that all accounts
    /// allow.
    #[serde(deserialize_with = "rows::added")]
    pub redirect_schemes: Vec<Label>,
}

/// A change of one setting. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OpenIdSetting {
    TakesRegistrations(bool),
    DocumentHosts(Vec<Label>),
    TakesAnyResource(bool),
    VouchesForEmails(bool),
    Brand(Option<Brand>),
    Language(Option<Label>),
    NeedsNonce(bool),
    RedirectSchemes(Vec<Label>),
    /// It has a row of its own: see [`theme::of_account`].
    Theme(Option<ThemeName>),
}

/// The most entries of each list.
const MAX_ENTRIES: usize = 100;

impl OpenIdSettings {
    fn logo(&self) -> Option<&Logo> {
        self.brand.as_ref()?.logo.as_ref()
    }

    fn logo_mut(&mut self) -> Option<&mut Logo> {
        self.brand.as_mut()?.logo.as_mut()
    }

    /// Whether client metadata documents from this host are accepted.
    pub fn takes_documents_of(&self, host: &str) -> bool {
        self.document_hosts
            .iter()
            .any(|known| known.as_str() == "*" || known.as_str().eq_ignore_ascii_case(host))
    }
}

/// The settings of the account.
pub fn of(rows: &dyn Read, account: AccountId) -> Result<OpenIdSettings, Rejection> {
    Ok(tables::OPENID_SETTINGS.get(rows, account, &[])?.map_or_default(|row| row.value))
}

/// The same with the image of a large logo, in place of its hash.
pub fn with_logo(rows: &dyn Read, account: AccountId) -> Result<OpenIdSettings, Rejection> {
    let mut settings = of(rows, account)?;
    if let Some(logo) = settings.logo_mut() {
        logo.load(rows, account)?;
    }
    Ok(settings)
}

/// The branding of the account's pages, and the revision of its row.
pub fn brand(rows: &dyn Read, account: AccountId) -> Result<Option<(Brand, u64)>, Rejection> {
    let row = tables::OPENID_SETTINGS.get(rows, account, &[])?;
    Ok(row.and_then(|row| Some((row.value.brand?, row.revision))))
}

pub(super) fn level_of(changes: &[OpenIdSetting]) -> u32 {
    if changes.iter().any(|change| matches!(change, OpenIdSetting::Theme(_))) {
        return level::THEMES;
    }
    let has_large_logo = changes.iter().any(|change| {
        let OpenIdSetting::Brand(Some(brand)) = change else { return false };
        brand.logo.as_ref().is_some_and(Logo::needs_own_rows)
    });
    if has_large_logo { level::LARGE_LOGOS } else { level::OPENID }
}

pub(super) fn change(context: &mut Context<'_>, changes: &[OpenIdSetting]) -> Result<Reply, Rejection> {
    let before = of(context.rows, context.account)?;
    let mut settings = before.clone();
    let theme_before = theme::of_account(context.rows, context.account)?;
    let mut new_theme = theme_before.clone();
    for change in changes {
        match change.clone() {
            OpenIdSetting::TakesRegistrations(does) => settings.takes_registrations = does,
            OpenIdSetting::DocumentHosts(hosts) => settings.document_hosts = hosts,
            OpenIdSetting::TakesAnyResource(does) => settings.takes_any_resource = does,
            OpenIdSetting::VouchesForEmails(does) => settings.vouches_for_emails = does,
            OpenIdSetting::Brand(brand) => settings.brand = brand,
            OpenIdSetting::Theme(name) => new_theme = name,
            OpenIdSetting::Language(language) => settings.language = language,
            OpenIdSetting::NeedsNonce(does) => settings.needs_nonce = does,
            OpenIdSetting::RedirectSchemes(schemes) => settings.redirect_schemes = schemes,
        }
    }
    let (hosts, schemes) = (&settings.document_hosts, &settings.redirect_schemes);
    for (what, list) in [("hosts of client documents", hosts), ("redirect schemes", schemes)] {
        if list.len() > MAX_ENTRIES {
            return Err(Rejection::LimitReached { what: what.to_owned(), limit: MAX_ENTRIES as u64 });
        }
    }
    if let Some(bad) = schemes.iter().find(|scheme| !redirect::may_be_of_application(scheme.as_str())) {
        let rule = format!("`{bad}` is no scheme of an application: write it without the colon, like myapp");
        return Err(Rejection::invalid("redirect_schemes", &rule));
    }
    let mut new_hosts = hosts.iter().filter(|host| !before.document_hosts.contains(host));
    if let Some(bad) =
        new_hosts.find(|host| host.as_str() != "*" && host.as_str().contains(['*', '/', '@', ' ']))
        && context.level >= level::SIGN_IN_DETAILS
    {
        let rule = format!("`{bad}` is not a host such as example.com; list each host, or `*` for all");
        return Err(Rejection::invalid("client_documents", &rule));
    }

    let image = settings.logo_mut().map_or_default(Logo::detach);
    if settings == before && new_theme == theme_before {
        return Ok(Reply::Changed(false));
    }
    new_theme.iter().try_for_each(|name| theme::must_exist(context.rows, context.account, name))?;
    tables::ACCOUNT_THEME.set(context.rows, context.account, &[], new_theme.as_ref())?;
    if context.level >= level::LARGE_LOGOS && settings.logo() != before.logo() {
        store_parts(context, &image)?;
    }
    tables::OPENID_SETTINGS.put(context.rows, context.account, &[], &settings)?;
    Ok(Reply::Changed(true))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::account::DefaultAccount;
    use crate::authority::Caller;
    use crate::key::{KeyAlgorithm, NewSigningKey};
    use crate::restore::{NewPart, RestoredRow, WholeRestore};
    use crate::testing::MemoryRows;
    use crate::{Action, Actor, Command, Origin, RestoreId, Sealed, Timestamp};

    const ACCOUNT: AccountId = AccountId::DEFAULT;
    const AT: Timestamp = Timestamp(1);

    fn png(length: usize) -> Logo {
        Logo::for_brand(b"\x89PNG\r\n\x1a\n".iter().copied().cycle().take(length).collect()).unwrap()
    }

    fn branded(logo: Logo) -> [OpenIdSetting; 1] {
        let name = Label::parse("Acme").unwrap();
        [OpenIdSetting::Brand(Some(Brand {
            name,
            logo: Some(logo),
            color: None,
            help: None,
            privacy: None,
            terms: None,
        }))]
    }

    fn set_logo(rows: &mut MemoryRows, logo: Logo) {
        let origin = &Origin::default();
        let caller = &Caller::System;
        let mut context = Context {
            rows,
            level: level::LEVEL,
            account: ACCOUNT,
            at: AT,
            revision: 1,
            caller,
            origin,
            address: None,
        };
        change(&mut context, &branded(logo)).unwrap();
    }

    fn run(rows: &mut MemoryRows, action: Action) {
        let origin = Origin::default();
        rows.apply(AT, &Command { account: ACCOUNT, by: Actor::System, origin, expect: Vec::new(), action })
            .unwrap();
    }

    #[test]
    fn only_a_logo_that_older_nodes_reject_waits_for_the_upgrade() {
        assert_eq!(level_of(&branded(png(8_192))), level::OPENID);
        for logo in [png(8_193), Logo::for_brand(b"\xff\xd8\xff".to_vec()).unwrap()] {
            assert_eq!(level_of(&branded(logo)), level::LARGE_LOGOS);
        }
    }

    #[test]
    fn a_restored_logo_has_no_part_of_a_later_one() {
        let mut rows = MemoryRows::default();
        let private = Sealed::new(Vec::new());
        let key =
            NewSigningKey { id: "k".to_owned(), algorithm: KeyAlgorithm::EdDsa, public: Vec::new(), private };
        run(
            &mut rows,
            Action::OpenDefaultAccount(DefaultAccount { key, roles: Vec::new(), registered: Vec::new() }),
        );
        set_logo(&mut rows, png(70_000));

        let prefix = rows::prefix_of(ACCOUNT);
        let backup = rows.rows.iter().filter_map(|(key, row)| {
            Some(RestoredRow { key: key.strip_prefix(&prefix[..])?.to_vec(), value: row.value.clone() })
        });
        let backup: Vec<RestoredRow> = backup.collect();
        set_logo(&mut rows, png(190_000));

        let id = RestoreId::new(uuid::Uuid::from_u128(1));
        let whole = WholeRestore { id, parts: 1, rows: backup.len() as u64, backup: 1 };
        run(&mut rows, Action::BeginRestore { id });
        run(&mut rows, Action::RestoreRows(NewPart { id, number: 0, rows: backup }));
        run(&mut rows, Action::FinishRestore(whole));
        assert_eq!(with_logo(&rows, ACCOUNT).unwrap().logo(), Some(&png(70_000)));
    }
}
