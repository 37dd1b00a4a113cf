//! Compares an imported client with the file of an update. Its credentials follow the source; other settings are only reported.

use std::collections::BTreeSet;

use super::Lost;
use super::baseline::{self, ClientBaseline, fingerprint, fingerprint_certificates};
use super::marks::{self, Key};
use super::report::Reason;
use super::step::{Step, recoverable};
use crate::authority::permission;
use crate::binding::{self, BindingKey};
use crate::openid::OpenIdCommand;
use crate::openid::client::{self, Client, ClientId, ClientKeys, ClientSetting, ClientType};
use crate::openid::imported::{self, ImportMark, ImportedClient};
use crate::openid::keycloak::subject;
use crate::openid::mapping::Source;
use crate::openid::options::{self, ClientOption, Options};
use crate::openid::resource::starts_offer;
use crate::openid::secret::{self, NewClientSecret};
use crate::rows::tables;
use crate::saml::application::{self as saml, Saml, SamlSetting};
use crate::{AccountId, Action, Principal, Read, Rejection, level, membership, service};

/// The fingerprint here, and that in the file.
type CertificatePair = (Option<u64>, Option<u64>);

impl Step<'_> {
    /// Call this when the import has created the client.
    pub(super) fn record_client(&mut self, new: &ImportedClient) -> Result<(), Rejection> {
        if self.context.level < level::IMPORT_REVOCATIONS {
            return Ok(());
        }

        let (rows, account) = (&*self.context.rows, self.context.account);
        let Some(row) = client::find(rows, account, &new.client.id)? else { return Ok(()) };
        let mut known = infer_baseline(rows, account, &row.value, baseline::source_key(&self.plan.source))?;
        known.settings = Some(fingerprint_settings(new)?);
        if self.plan.source.format.as_str() == "keycloak" {
            known.source_id = saml::of(rows, account, &new.client.id)?.and_then(|found| found.entity_id);
        }
        baseline::save_client(&mut self.context, &new.client.id, &known)
    }

    /// For a new client, if it is the first that knows users by name: a name from here may be another person's there.
    pub(super) fn exclude_local_names(&mut self, id: &ClientId) -> Result<(), Rejection> {
        let (rows, account) = (&*self.context.rows, self.context.account);
        let is_first = subject::source_of(rows, account, id)? == Some(Source::Login)
            && subject::list_sources(rows, account)?.iter().filter(|one| **one == Source::Login).count() == 1;
        if !is_first {
            return Ok(());
        }

        let mut created = BTreeSet::new();
        marks::visit_users(rows, account, |mark| {
            // A match proves the address, not the name.
            if !mark.is_matched {
                created.insert(mark.user);
            }
            Ok::<(), Rejection>(())
        })?;
        subject::exclude_local_names(&mut self.context, &created)
    }

    /// Returns the new baseline for [`Self::update_client`], if the client is of this source.
    pub(super) fn follow_client_credentials(
        &mut self,
        new: &ImportedClient,
        states_secret: bool,
    ) -> Result<Option<ClientBaseline>, Rejection> {
        let (rows, account) = (&*self.context.rows, self.context.account);
        let id = &new.client.id;
        let is_updated = self.plan.mode.updates
            && imported::was_imported(rows, account, id)
            && recoverable(self.me()?.need(permission::WRITE_CLIENTS))?.is_ok();
        let Some(here) = client::find(rows, account, id)?.filter(|_| is_updated).map(|row| row.value) else {
            return Ok(None);
        };
        let Ok((stated, stated_options)) = recoverable(new.client.build(here.created_at))? else {
            self.report(id.as_str(), Reason::Unfollowed(Lost::Settings));
            return Ok(None);
        };

        let source = baseline::source_key(&self.plan.source);
        let stored = baseline::find_client(rows, account, id)?;
        let is_early = stored.is_none();
        let mut known = stored.map_or_else(|| infer_baseline(rows, account, &here, source), Ok)?;
        if known.source != source || known.created_at != here.created_at {
            return Ok(None);
        }

        let is_stated = states_secret || states_credentials(new, &stated);
        let stated_saml = stated_options.saml.unwrap_or_default();
        let has_other_keys = (is_stated && here.keys != ClientKeys::None && here.keys != stated.keys)
            || self.pair_certificates(id, &stated_saml)?.iter().any(|(own, new)| own.is_some() && own != new);

        // No row names the source of an early import, and two systems may have a client with this ID.
        let is_alike = here.name == stated.name && here.redirect_uris == stated.redirect_uris;
        let has_same_secret = known
            .secret
            .as_ref()
            .zip(new.client.secret.as_ref())
            .is_some_and(|(was, is)| was.hash == is.hash);
        if is_early && !is_alike && !has_same_secret {
            if has_other_keys || (is_stated && known.secret.is_some()) {
                self.close_client(&here)?;
            } else {
                self.report(id.as_str(), Reason::Unfollowed(Lost::Settings));
            }
            return Ok(None);
        }

        // Nor does a row say whether its keys were changed here. Those of the file may be the revoked ones.
        let is_doubtful = known.keys.is_none() && has_other_keys;
        if is_stated {
            self.follow_secret(&mut known, new, &stated)?;
        }
        let keeps_keys = self.follow_keys(&mut known, &here, &stated)?;
        let keeps_certificate = self.follow_certificates(&mut known, id, &stated_saml)?;

        let is_closed = (is_doubtful || keeps_keys || keeps_certificate) && self.close_client(&here)?;
        if is_doubtful {
            // Whoever enables the client again accepts its keys.
            known.keys = is_closed.then_some(fingerprint(&stated.keys)?);
        }
        Ok(Some(known))
    }

    /// Follows or reports all but the credentials, and stores the baseline. A skipped record has only credentials.
    pub(super) fn update_client(
        &mut self,
        mut known: ClientBaseline,
        new: &ImportedClient,
        is_skipped: bool,
        states_roles: bool,
        prunes: bool,
    ) -> Result<(), Rejection> {
        let id = &new.client.id;
        let here =
            client::find(self.context.rows, self.context.account, id)?.ok_or(Rejection::Damaged)?.value;
        let (stated, stated_options) = new.client.build(here.created_at)?;

        if !is_skipped {
            if known.is_enabled && !stated.is_enabled {
                let disable = change_setting(id, ClientSetting::IsEnabled(false));
                known.is_enabled =
                    here.is_enabled && !self.follow(id.as_str(), Lost::Client, prunes, &disable)?;
            }
            known.is_enabled |= stated.is_enabled && here.is_enabled;
            self.follow_service(&mut known, new, &here, states_roles, prunes)?;
            self.review_settings(&mut known, new, &here, &stated, &stated_options)?;
        } else if here.is_enabled {
            self.report(id.as_str(), Reason::Unfollowed(Lost::Settings));
        }

        if baseline::find_client(self.context.rows, self.context.account, id)?.as_ref() == Some(&known) {
            Ok(())
        } else {
            baseline::save_client(&mut self.context, id, &known)
        }
    }

    /// The last resort against a revoked credential. Returns whether this call has disabled the client.
    fn close_client(&mut self, here: &Client) -> Result<bool, Rejection> {
        let disable = change_setting(&here.id, ClientSetting::IsEnabled(false));
        Ok(here.is_enabled && self.follow(here.id.as_str(), Lost::ClientCredential, true, &disable)?)
    }

    fn follow_secret(
        &mut self,
        known: &mut ClientBaseline,
        new: &ImportedClient,
        stated: &Client,
    ) -> Result<(), Rejection> {
        let id = &stated.id;
        let stated_hash = new.client.secret.as_ref().map(|secret| secret.hash);
        if known.secret.as_ref().map(|secret| secret.hash) == stated_hash {
            return Ok(());
        }

        let secrets = secret::list(self.context.rows, self.context.account, id)?;
        let old = known
            .secret
            .as_ref()
            .map(|secret| secret.id)
            .filter(|old| secrets.iter().any(|one| one.id == *old));
        if let Some(secret) = old {
            let revoke = Action::OpenId(OpenIdCommand::RevokeSecret { client: id.clone(), secret });
            if !self.follow(id.as_str(), Lost::ClientSecret, true, &revoke)? {
                return Ok(());
            }
        }

        let same = secrets.iter().find(|one| Some(one.hash) == stated_hash);
        known.secret = same
            .map(|one| NewClientSecret { id: one.id, hash: one.hash })
            .or_else(|| new.client.secret.clone());
        let Some(secret) = new.client.secret.clone().filter(|_| same.is_none()) else { return Ok(()) };

        let mark = ImportMark { weak_secret: new.has_weak_secret.then_some(secret.id) };
        let add = Action::OpenId(OpenIdCommand::AddSecret { client: id.clone(), secret });
        // Whoever has revoked the imported secret here has taken over.
        if old.is_none() || self.perform(&add)?.is_err() {
            self.report(id.as_str(), Reason::ClientChanged);
            return Ok(());
        }
        tables::IMPORTED_CLIENT.put(self.context.rows, self.context.account, id.as_str().as_bytes(), &mark)
    }

    /// Returns whether revoked keys remain. A confidential client without keys stays confidential.
    fn follow_keys(
        &mut self,
        known: &mut ClientBaseline,
        here: &Client,
        stated: &Client,
    ) -> Result<bool, Rejection> {
        let is_imported = known.keys == Some(fingerprint(&here.keys)?);
        let setting = ClientSetting::Keys(stated.keys.clone());
        if here.keys == stated.keys || (is_imported && self.replace_keys(&here.id, setting)?) {
            known.keys = Some(fingerprint(&stated.keys)?);
            return Ok(false);
        }

        if here.keys == ClientKeys::None {
            self.report(here.id.as_str(), Reason::ClientChanged);
            return Ok(false);
        }
        Ok(is_imported)
    }

    /// Returns whether a revoked one remains. None is removed: requests would be unsigned, or assertions unencrypted.
    /// [`Self::review_settings`] reports those that were changed here.
    fn follow_certificates(
        &mut self,
        known: &mut ClientBaseline,
        id: &ClientId,
        stated: &Saml,
    ) -> Result<bool, Rejection> {
        let pairs = self.pair_certificates(id, stated)?;
        let settings = [
            SamlSetting::Certificates(stated.certificates.clone()),
            SamlSetting::EncryptionCertificate(stated.encryption_certificate.clone()),
        ];

        let mut keeps_revoked = false;
        for ((last, (own, new)), setting) in known.certificates.iter_mut().zip(pairs).zip(settings) {
            let is_imported = own == *last && own.is_some();
            let setting = ClientSetting::Option(ClientOption::Saml(Some(vec![setting])));
            if own == new || (is_imported && new.is_some() && self.replace_keys(id, setting)?) {
                *last = new;
            } else {
                keeps_revoked |= is_imported;
            }
        }
        Ok(keeps_revoked)
    }

    /// For signatures, then for encryption. Those from a metadata URL do not count.
    fn pair_certificates(&self, id: &ClientId, stated: &Saml) -> Result<Vec<CertificatePair>, Rejection> {
        let here =
            saml::of(self.context.rows, self.context.account, id)?.filter(|here| here.metadata_url.is_none());
        Ok(fingerprint_certificates(here.as_ref())?
            .into_iter()
            .zip(fingerprint_certificates(Some(stated))?)
            .collect())
    }

    fn replace_keys(&mut self, id: &ClientId, setting: ClientSetting) -> Result<bool, Rejection> {
        let is_replaced = self.perform(&change_setting(id, setting))?.is_ok();
        if is_replaced {
            self.report(id.as_str(), Reason::Followed(Lost::ClientKeys));
        }
        Ok(is_replaced)
    }

    fn follow_service(
        &mut self,
        known: &mut ClientBaseline,
        new: &ImportedClient,
        here: &Client,
        states_roles: bool,
        prunes: bool,
    ) -> Result<(), Rejection> {
        let Some(id) = known.service.filter(|id| here.acts_as == Some(*id)) else { return Ok(()) };
        let login = here.id.as_str();
        let Some(stated) = &new.service else {
            if service::find(self.context.rows, self.context.account, id)?
                .is_some_and(|row| row.value.is_active)
            {
                let options = options::of(self.context.rows, self.context.account, &here.id)?;
                let mut settings = vec![ClientSetting::ActsAs(None)];
                // A revocation must not give dynamic clients anything.
                if starts_offer(here, &options, &settings) {
                    settings.push(ClientSetting::Scopes(Vec::new()));
                }

                let detach =
                    Action::OpenId(OpenIdCommand::UpdateClient { client: here.id.clone(), settings });
                if self.follow(login, Lost::ServiceAccount, prunes, &detach)? {
                    known.service = None;
                }
            }
            return Ok(());
        };

        let principal = Principal::Service(id);
        let held = membership::roles_of(self.context.rows, self.context.account, &principal)?;
        if stated.roles.iter().any(|role| !known.roles.contains(role) && !held.contains(role)) {
            self.report(login, Reason::ClientChanged);
        }

        let gone: Vec<_> =
            known.roles.extract_if(.., |role| states_roles && !stated.roles.contains(role)).collect();
        for role in gone.into_iter().filter(|role| held.contains(role)) {
            let unassign = Action::UnassignRole { principal, role: role.clone() };
            if !self.follow(login, Lost::Role(role.to_string()), prunes, &unassign)? {
                known.roles.push(role);
            }
        }
        Ok(())
    }

    /// Reports a change at the source until the client here has it too.
    fn review_settings(
        &mut self,
        known: &mut ClientBaseline,
        new: &ImportedClient,
        here: &Client,
        stated: &Client,
        stated_options: &Options,
    ) -> Result<(), Rejection> {
        let settings = Some(fingerprint_settings(new)?);
        let is_enabled_again = stated.is_enabled && !known.is_enabled;
        if known.settings == settings && !is_enabled_again {
            return Ok(());
        }

        let options = options::of(self.context.rows, self.context.account, &here.id)?;
        let comparable = Client {
            keys: here.keys.clone(),
            acts_as: here.acts_as,
            is_enabled: here.is_enabled || is_enabled_again,
            updated_at: here.updated_at,
            ..stated.clone()
        };
        // No source states this switch, which is on for the clients of an earlier release.
        let comparable_options =
            Options { withholds_scopes: options.withholds_scopes, ..stated_options.clone() };
        if comparable == *here && options == comparable_options {
            known.settings = settings;
        } else if here.is_enabled && is_wider((here, &options), (stated, stated_options)) {
            self.report(here.id.as_str(), Reason::Unfollowed(Lost::Settings));
        } else {
            self.report(here.id.as_str(), Reason::ClientChanged);
        }
        Ok(())
    }
}

/// What the client still has from its creation.
pub(super) fn infer_baseline(
    rows: &dyn Read,
    account: AccountId,
    client: &Client,
    source: Key,
) -> Result<ClientBaseline, Rejection> {
    let created_at = client.created_at;
    let is_unchanged = client.updated_at == created_at;
    let first_secret =
        secret::list(rows, account, &client.id)?.into_iter().find(|one| one.created_at == created_at);
    let first_saml = saml::of(rows, account, &client.id)?.filter(|_| is_unchanged);
    let acts_as = client.acts_as.map(|id| service::find(rows, account, id)).transpose()?.flatten();
    let service = acts_as.filter(|row| row.value.created_at == created_at).map(|row| row.value.id);

    let mut roles = Vec::new();
    if let Some(principal) = service.map(Principal::Service) {
        for role in membership::roles_of(rows, account, &principal)? {
            let found = binding::find(rows, account, &BindingKey::of_member(principal, role.clone()))?;
            if found.is_some_and(|one| one.validity.created_at == created_at) {
                roles.push(role);
            }
        }
    }

    Ok(ClientBaseline {
        source,
        created_at,
        secret: first_secret.map(|one| NewClientSecret { id: one.id, hash: one.hash }),
        keys: is_unchanged.then_some(fingerprint(&client.keys)?),
        settings: None,
        is_enabled: client.is_enabled || !is_unchanged,
        service,
        roles,
        certificates: fingerprint_certificates(first_saml.as_ref())?,
        source_id: None,
    })
}

pub(super) fn change_setting(id: &ClientId, setting: ClientSetting) -> Action {
    Action::OpenId(OpenIdCommand::UpdateClient { client: id.clone(), settings: vec![setting] })
}

/// Otherwise the file may have a mask, or no secrets at all.
fn states_credentials(new: &ImportedClient, stated: &Client) -> bool {
    new.client.secret.is_some() || stated.keys != ClientKeys::None || stated.client_type == ClientType::Public
}

fn fingerprint_settings(new: &ImportedClient) -> Result<u64, Rejection> {
    let all = new.client.settings.iter();
    let settings: Vec<_> =
        all.filter(|one| !matches!(one, ClientSetting::Keys(_) | ClientSetting::IsEnabled(_))).collect();
    fingerprint(&(new.client.client_type, settings))
}

/// Whether the client here may accept a request that the source rejects.
fn is_wider((here, options): (&Client, &Options), (stated, stated_options): (&Client, &Options)) -> bool {
    [
        here.client_type == ClientType::Public && stated.client_type != ClientType::Public,
        here.redirect_uris.iter().any(|uri| !stated.redirect_uris.contains(uri)),
        options.prefixes.redirect.iter().any(|uri| !stated_options.prefixes.redirect.contains(uri)),
        here.grants.iter().any(|grant| !stated.grants.contains(grant)),
        here.is_without_pkce && !stated.is_without_pkce,
        stated.asks_consent && !here.asks_consent,
        stated.is_pushed_only && !here.is_pushed_only,
        stated.is_key_bound && !here.is_key_bound,
        stated_options.access.is_some() && stated_options.access != options.access,
        stated_options.saml != options.saml,
        options.keycloak_extras.has_complete_claims
            && stated_options.keycloak_extras.scope_roles != options.keycloak_extras.scope_roles,
    ]
    .contains(&true)
}
