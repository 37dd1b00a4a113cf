//! Decides which providers are asked about a login, and which entries it names. A password goes only to the first that has one.
//!
//! | login | asked, in this order |
//! |---|---|
//! | `name` | the provider of the user with that name, or else each provider |
//! | `DOMAIN\name` | each provider, for entries in that domain only |
//! | `name@suffix` | unless a user has that address, providers of the domain `suffix`, for that UPN; then as for `name`, also for email addresses; then providers of that domain, for `name` |
//!
//! The last is the implicit UPN, which every account has. As in Windows, somebody's explicit one comes first.

use conclave_cluster::state::View;
use conclave_ldap::{Entry, Filter, Scope, Search};

use super::{SignIn, has_own_password};
use crate::app::App;
use crate::app::ldap_source::Error;
use crate::app::ldap_source::entries::{ACCOUNT_NAME, Person, Unusable, with_subject};
use crate::app::ldap_source::replication::find_dns_name;
use crate::domain::directory::ldap::{self, Attribute, Ldap, Preset};
use crate::domain::directory::{self, ExternalName};
use crate::domain::federation::{Provider, provider};
use crate::domain::{AccountId, Rejection, Stored, account, user};

/// A question to one provider.
pub(super) struct Route {
    pub(super) provider: Stored<Provider>,
    pub(super) lookup: Lookup,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lookup {
    ExplicitUpn,
    /// Every other form.
    Usual,
    ImplicitUpn,
}

const MAX_LOGIN_BYTES: usize = 512;
/// So many entries with one login are ambiguous, even if most are disabled.
pub(super) const MAX_MATCHES: u32 = 20;
const UPN: &str = "userPrincipalName";
const NETBIOS_NAME: &str = "nETBIOSName";
const DOMAIN_DN: &str = "nCName";

impl App {
    pub(super) fn route_login(
        &self,
        view: &View,
        account: AccountId,
        login: &str,
    ) -> Result<Vec<Route>, Rejection> {
        if !(1..=MAX_LOGIN_BYTES).contains(&login.len())
            || login.contains(char::is_control)
            || account::open_account(view, account).is_err()
        {
            return Ok(Vec::new());
        }
        let mut all = provider::list(view, account)?;
        all.retain(|row| row.value.is_enabled && row.value.ldap().is_some());
        if all.is_empty() {
            return Ok(Vec::new());
        }

        let mut manager = None;
        if let Some(id) = user::find_by_login(view, account, login)? {
            if has_own_password(view, account, id)? {
                return Ok(Vec::new());
            }
            manager = directory::users::manager_of(view, account, id)?;
        }
        let is_home = |row: &Stored<Provider>| manager == Some(ldap::directory_id(row.value.uid));
        if manager.is_some() && !all.iter().any(is_home) {
            return Ok(Vec::new());
        }

        // Only a server knows the short name of its domain. This order keeps another domain's outage from using up the time.
        if let Some((domain, _)) = login.split_once('\\') {
            all.sort_by_cached_key(|row| !self.is_likely_domain(&row.value, &domain.to_lowercase()));
        }

        let suffix = split_upn(login).map_or_default(|(_, suffix)| suffix);
        let mut routes = Vec::new();
        for lookup in [Lookup::ExplicitUpn, Lookup::Usual, Lookup::ImplicitUpn] {
            for row in &all {
                let is_named = row.value.ldap().is_some_and(|ldap| may_contain(ldap, &suffix));
                let is_asked = match lookup {
                    Lookup::ExplicitUpn => is_named && all.len() > 1 && manager.is_none(),
                    Lookup::Usual => manager.is_none() || is_home(row),
                    Lookup::ImplicitUpn => is_named,
                };
                routes.extend(is_asked.then(|| Route { provider: row.clone(), lookup }));
            }
        }
        Ok(routes)
    }

    fn is_likely_domain(&self, provider: &Provider, name: &str) -> bool {
        let dns_name = provider.ldap().and_then(|ldap| find_dns_name(&ldap.users_base)).unwrap_or_default();
        dns_name == name
            || dns_name.split('.').next() == Some(name)
            || self.ldap_sources.of(provider.uid).domain.load().as_deref().is_some_and(|known| known == name)
    }
}

impl SignIn<'_> {
    /// The first entries that the login names.
    pub(super) async fn find_entries(
        &mut self,
        login: &str,
        lookup: Lookup,
    ) -> Result<Vec<Result<Person, Unusable>>, Error> {
        let ldap = self.server.ldap;
        let qualified = login.split_once('\\').filter(|_| ldap.preset == Preset::ActiveDirectory);

        let (filter, domain) = match (lookup, qualified, split_upn(login)) {
            (Lookup::ImplicitUpn, _, Some((name, suffix))) => {
                (Filter::equal(ACCOUNT_NAME, name), Some(suffix))
            }
            (Lookup::ExplicitUpn, ..) => (Filter::equal(UPN, login), None),
            (_, Some((domain, name)), _) => {
                let domain = match self.resolve_domain(&domain.to_lowercase()).await? {
                    Domain::Named(dns_name) => Some(dns_name),
                    Domain::Any => None,
                    Domain::Other => return Ok(Vec::new()),
                };
                (with_value(&[ldap.attribute(Attribute::Login), ACCOUNT_NAME], name), domain)
            }
            _ => match self.find_namesake(login)? {
                Some(subject) => (with_subject(ldap, &subject), None),
                None => (with_login_or_email(ldap, login), None),
            },
        };

        // A global catalog has the entries of several domains.
        let mut found = self.server.find_people(filter, MAX_MATCHES).await?;
        if domain.is_some() && found.len() < MAX_MATCHES as usize {
            found.retain(|entry| {
                find_dns_name(entry.as_ref().map_or_else(|entry| &entry.dn, |person| &person.dn)) == domain
            });
        }
        Ok(found)
    }

    /// The ID of the entry whose user is called `user-ID`. Pages that ask for the password again know only that name.
    fn find_namesake(&mut self, login: &str) -> Result<Option<ExternalName>, Rejection> {
        let (account, uid) = (self.account, self.provider.uid);
        self.writer.read(|rows| match user::find_by_login(rows, account, login)? {
            Some(id) if login.eq_ignore_ascii_case(&ldap::namesake_login(id)) => {
                ldap::subject_of(rows, account, uid, id)
            }
            Some(_) | None => Ok(None),
        })
    }

    /// `name` is the short name or the DNS name of a domain, in lower case.
    async fn resolve_domain(&mut self, name: &str) -> Result<Domain, Error> {
        let ldap = self.server.ldap;
        let Some(own) = find_dns_name(&ldap.users_base) else { return Ok(Domain::Any) };
        if may_contain(ldap, name) {
            return Ok(Domain::Named(name.to_owned()));
        }

        let domains = self.list_domains().await?;
        if domains.is_empty() {
            let providers = provider::list(&self.writer.start, self.account)?;
            let is_alone = providers.iter().filter(|row| row.value.ldap().is_some()).count() == 1;
            return Ok(if is_alone || own.split('.').next() == Some(name) {
                Domain::Any
            } else {
                Domain::Other
            });
        }

        let found =
            domains.into_iter().find(|(short, dns_name)| short == name && may_contain(ldap, dns_name));
        Ok(found.map_or(Domain::Other, |(short, dns_name)| {
            if dns_name == own {
                self.app.ldap_sources.of(self.provider.uid).domain.store(Some(short.into()));
            }
            Domain::Named(dns_name)
        }))
    }

    /// The short name and the DNS name of each domain in the forest, as far as they may be read.
    async fn list_domains(&mut self) -> Result<Vec<(String, String)>, Error> {
        let mut domains = Vec::new();
        let Some(configuration) = &self.info.configuration else { return Ok(domains) };
        let base = format!("CN=Partitions,{configuration}");
        if self.server.read_entry(&base, &["objectClass"]).await?.is_none() {
            return Ok(domains);
        }

        let mut add = |entry: Entry| {
            let short = entry.text(NETBIOS_NAME).map(str::to_lowercase);
            domains.extend(short.zip(entry.text(DOMAIN_DN).and_then(find_dns_name)));
            Ok(())
        };
        let search =
            Search::new(&base, Scope::Subtree, Filter::present(NETBIOS_NAME), &[NETBIOS_NAME, DOMAIN_DN]);
        self.server.search(search, &mut add).await?;
        Ok(domains)
    }
}

/// What the part before the backslash of a login means at one provider.
enum Domain {
    /// The domain with this DNS name.
    Named(String),
    /// The server does not tell, and nothing speaks against it.
    Any,
    Other,
}

/// Selects the entries with this login. It is a value in a tree, so no character of it has a meaning.
pub(super) fn with_login(ldap: &Ldap, login: &str) -> Filter {
    let name = ldap.attribute(Attribute::Login);
    let is_upn = ldap.preset == Preset::ActiveDirectory && login.contains('@');
    with_value(&[name, if is_upn { UPN } else { name }], login)
}

/// The same, and the entries with this email address.
fn with_login_or_email(ldap: &Ldap, login: &str) -> Filter {
    let by_email = login.contains('@').then(|| Filter::equal(ldap.attribute(Attribute::Email), login));
    Filter::Or(std::iter::once(with_login(ldap, login)).chain(by_email).collect())
}

fn with_value(attributes: &[&str], value: &str) -> Filter {
    let mut names = attributes.to_vec();
    names.dedup_by(|one, other| one.eq_ignore_ascii_case(other));
    Filter::Or(names.into_iter().map(|name| Filter::equal(name, value)).collect())
}

/// The name, and the suffix in lower case.
fn split_upn(login: &str) -> Option<(&str, String)> {
    let (name, suffix) = login.rsplit_once('@').filter(|_| !login.contains('\\'))?;
    Some((name, suffix.to_lowercase()))
}

/// Whether `users_base` can contain accounts of this domain. Only a global catalog has those of child domains.
fn may_contain(ldap: &Ldap, dns_name: &str) -> bool {
    let is_catalog = ldap.urls.iter().any(|url| [3268, 3269].contains(&url.port));
    let own = find_dns_name(&ldap.users_base).filter(|_| ldap.preset == Preset::ActiveDirectory);
    own.is_some_and(|own| dns_name == own || (is_catalog && dns_name.ends_with(&format!(".{own}"))))
}
