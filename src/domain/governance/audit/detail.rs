//! The details of an audit record: how somebody signed in, and which values of an object an action has changed.

#[cfg(test)]
mod tests;

use super::changes;
use super::facts::{Facts, Value};
use crate::access_policy::{self, network};
use crate::condition;
use crate::directory;
use crate::federation::{self, provider};
use crate::openid::{self, OpenIdCommand, client, federated, options};
use crate::rows::tables;
use crate::rule::{Audited, Effect, NamedObject};
use crate::session::Proof;
use crate::user::{self, attributes, deleted_logins};
use crate::{
    AccountId, Action, Context, GroupId, Principal, ProviderUid, Read, Rejection, ServiceId, binding,
    delegation, end_date, group, lease, level, mail, membership, operator, password_source, provisioning,
    role, service, settings, sign_up, slug, sms, status_list, webhook,
};

/// The current values of the object that the action changes.
pub(crate) fn facts(context: &Context<'_>, action: &Action) -> Result<Facts, Rejection> {
    for effect in action.effects() {
        if let Effect::Changes(audited) = effect {
            return facts_of(context, audited);
        }
    }
    Ok(Facts::default())
}

/// Empty if the object does not exist, or if the feature level of the cluster does not allow its details yet.
pub(crate) fn facts_of(context: &Context<'_>, audited: Audited<'_>) -> Result<Facts, Rejection> {
    let is_released = matches!(
        audited,
        Audited::User(_)
            | Audited::Role(_)
            | Audited::RolesOf(_)
            | Audited::ManagedBy(_)
            | Audited::Settings
            | Audited::SignInSettings
            | Audited::OpenIdSettings
            | Audited::StatusLists
            | Audited::StrictDelegation
    );
    let since = if is_released { level::CONSOLE } else { level::AUDIT_CHANGES };
    if context.level < since {
        return Ok(Facts::default());
    }
    Ok(read_facts(context, audited)?.unwrap_or_default())
}

/// The detail of the record, and those of its continuations.
pub(super) fn describe(context: &Context<'_>, before: &Facts, after: &Facts) -> (String, Vec<String>) {
    if context.level < level::AUDIT_CHANGES {
        return (before.write_as_released(after), Vec::new());
    }
    changes::write(&before.list_changes(after))
}

fn read_group(rows: &dyn Read, account: AccountId, id: GroupId) -> Result<Option<Facts>, Rejection> {
    let managed = tables::MANAGED_GROUP.get(rows, account, id.uuid().as_bytes())?;
    let external_id = managed.and_then(|row| row.value.external_id).map(Value::withheld);
    let is_strict = crate::access_request::settings::has_strict_mfa(rows, account, id);
    let requests = crate::access_request::settings::of(rows, account, id)?
        .map(|settings| Facts::of_requests(&settings).with_flag("strict_mfa", is_strict));

    let facts = group::find(rows, account, id)?.map(|row| Facts::of_group(&row.value));
    Ok(facts.map(|facts| facts.with_value("externalId", external_id).with_section("requests", requests)))
}

fn read_facts(context: &Context<'_>, audited: Audited<'_>) -> Result<Option<Facts>, Rejection> {
    let rows: &dyn Read = context.rows;
    let account = context.account;
    let only = |name: &str, is_on: bool| Some(Facts::default().with(name, is_on));

    Ok(match audited {
        Audited::Name(object) => Some(read_name(rows, account, object)?),
        Audited::User(id) => user::find(rows, account, id)?.map(|row| Facts::of_user(&row.value)),
        Audited::Attributes(id) => Some(Facts::of_attributes(&attributes::of(rows, account, id)?)),
        Audited::UserEndDate(id) => Some(Facts::of_end_date(end_date::of_user(rows, account, id)?)),
        Audited::MemberEndDate(group, member) => {
            Some(Facts::of_end_date(end_date::of_member(rows, account, group, member)?))
        }
        Audited::NewInvitations => {
            // All invitations of one command have the same profile.
            let first = mail::ItemId { revision: context.revision, number: 0 };
            let attributes = mail::invitation::profile::of(rows, account, first)?.attributes;
            let end_date = mail::invitation::end_date_of(rows, account, first)?;
            Some(Facts::of_attributes(&attributes).with_end_date(end_date))
        }
        Audited::Role(name) => role::find(rows, account, name)?.map(|row| Facts::of_role(&row.value)),
        Audited::RolesOf(who) => {
            Some(Facts::default().with_members(membership::roles_of(rows, account, who)?))
        }
        Audited::ManagedBy(role) => delegation::of_role(rows, account, role)?.as_ref().map(Facts::of_manages),
        Audited::Binding(key) => {
            binding::find(rows, account, key)?.map(|found| Facts::of_binding(found.validity))
        }
        Audited::Group(id) => read_group(rows, account, id)?,
        Audited::Organization(id) => {
            crate::organization::find(rows, account, id)?.map(|row| Facts::of_organization(&row.value))
        }
        Audited::ServiceAccount(id) => {
            service::find(rows, account, id)?.map(|row| Facts::of_service(&row.value))
        }
        Audited::Directory(id) => read_directory(rows, account, id)?,
        Audited::Client(id) => {
            let options = options::of(rows, account, id)?;
            client::find(rows, account, id)?.map(|row| Facts::of_client(&row.value, &options))
        }
        Audited::FederatedCredential(client, id) => {
            federated::find(rows, account, client, id)?.map(|found| Facts::of_trust(&found.trust))
        }
        Audited::Provider(id) => read_provider(rows, account, id)?,
        Audited::Webhook(id) => {
            let header = webhook::header(rows, account, id)?;
            let options = webhook::options(rows, account, id)?;
            webhook::find(rows, account, id)?
                .map(|row| Facts::of_webhook(&row.value, header.as_ref(), options))
        }
        Audited::Provisioning(id) => {
            let Some(row) = provisioning::find(rows, account, id)? else { return Ok(None) };
            let is_vouched = provisioning::rejects_duplicates(rows, account, row.value.id);
            let is_unchecked = provisioning::allows_unchecked_creations(rows, account, &row.value)?;
            let facts = Facts::of_provisioning(&row.value).with_flag("rejects_duplicates", is_vouched);
            Some(facts.with_flag("unchecked_creations", is_unchecked))
        }
        Audited::EmailTemplate(kind, language) => {
            mail::text::find(rows, account, kind, language.as_str())?.as_ref().map(Facts::of_email_template)
        }
        Audited::Network(id) => network::find(rows, account, id)?.map(|row| Facts::of_network(&row.value)),
        Audited::Condition(id) => {
            condition::find(rows, account, id)?.map(|row| Facts::of_condition(&row.value))
        }
        Audited::Hook(name) => crate::hook::find(rows, account, name)?.map(|row| Facts::of_hook(&row.value)),
        Audited::Theme(name) => {
            openid::theme::find(rows, account, name)?.map(|row| Facts::of_theme(&row.value))
        }
        Audited::AccessPolicy(name) => {
            access_policy::find(rows, account, name)?.map(|row| Facts::of_access_policy(&row.value))
        }
        Audited::SmsGateway => sms::find_gateway(rows, account)?.as_ref().map(Facts::of_sms_gateway),
        Audited::PasswordSource => {
            password_source::find(rows, account)?.map(|row| Facts::of_password_source(&row.value))
        }

        Audited::Settings => Some(Facts::of_settings(&settings::of(rows, account)?)),
        Audited::SignInSettings => Some(Facts::of_sign_in(rows, account, context.level)?),
        Audited::OpenIdSettings => {
            let facts = Facts::of_openid(&openid::settings::of(rows, account)?, context.level);
            Some(facts.with_optional("theme", openid::theme::of_account(rows, account)?))
        }
        Audited::StatusLists => only("status_lists", status_list::is_enabled(rows, account)?),
        Audited::StrictDelegation => only("strict_delegation", delegation::is_strict(rows, account)?),
        Audited::DeletedLogins => only("keep_deleted_logins", deleted_logins::are_kept(rows, account)?),

        Audited::Account => {
            let facts = Facts::default().with_optional("slug", slug::of(rows, account)?);
            Some(facts.with_flag("main", slug::main_account(rows)? == Some(account)))
        }
        Audited::Base => openid::base(rows)?.as_ref().map(Facts::of_base),
        Audited::MailServer => {
            let oauth = mail::server::find_oauth(rows)?;
            mail::server::find(rows)?.map(|server| Facts::of_mail_server(&server, oauth.as_ref()))
        }
        Audited::Operator(id) => {
            let rights = operator::rights(rows, account, &Principal::User(id))?;
            rights.map(|rights| Facts::default().with("rights", rights.text()))
        }
        Audited::ReadLease => {
            Some(Facts::default().with_optional("length_ms", lease::roster(rows)?.length_ms))
        }
        Audited::SignUp => Some(Facts::of_sign_up(sign_up::of(rows)?)),
    })
}

/// Empty if the object does not exist.
fn read_name(rows: &dyn Read, account: AccountId, object: NamedObject<'_>) -> Result<Facts, Rejection> {
    let name = match object {
        NamedObject::Client(id) => client::find(rows, account, id)?.map(|row| row.value.name.to_string()),
        NamedObject::Directory(id) => {
            directory::find(rows, account, id)?.map(|row| row.value.name.to_string())
        }
        NamedObject::Group(id) => group::find_any(rows, account, id)?.map(|row| row.value.name.to_string()),
        NamedObject::Provider(id) => provider::find(rows, account, id)?.map(|row| row.value.name.to_string()),
        NamedObject::ServiceAccount(id) => {
            service::find(rows, account, id)?.map(|row| row.value.name.to_string())
        }
        NamedObject::Webhook(id) => {
            webhook::find(rows, account, id)?.map(|row| row.value.url.host().to_owned())
        }
    };

    let field = if matches!(object, NamedObject::Webhook(_)) { changes::HOST } else { changes::NAME };
    Ok(Facts::default().with_optional(field, name))
}

fn read_provider(
    rows: &dyn Read,
    account: AccountId,
    id: &federation::ProviderId,
) -> Result<Option<Facts>, Rejection> {
    let Some(row) = provider::find(rows, account, id)? else { return Ok(None) };
    let uid = row.value.uid;
    let enforcement = federation::enforcement::of(rows, account, uid)?;

    let facts = Facts::of_provider(&row.value, federation::options::of(rows, account, uid)?)
        .with_flag("hidden", federation::routing::is_hidden(rows, account, uid))
        .with_flag("route_by_domain", federation::routing::is_routed(rows, account, &row.value)?)
        .with_flag("enforce_for_domains", enforcement.covers_domains)
        .with_list("exempt_emails", &enforcement.exempt);
    if row.value.ldap().is_none() {
        return Ok(Some(facts));
    }
    Ok(Some(facts.with_ldap_options(&directory::ldap::options::of(rows, account, uid)?)))
}

fn read_directory(rows: &dyn Read, account: AccountId, id: ServiceId) -> Result<Option<Facts>, Rejection> {
    let Some(row) = directory::find(rows, account, id)? else { return Ok(None) };

    let uid = row.value.provider.map(ProviderUid::new);
    let providers = provider::list(rows, account)?;
    let linked = providers.iter().find(|one| Some(one.value.uid) == uid);
    let writes_posix = directory::posix::is_allowed(rows, account, id);
    Ok(Some(Facts::of_directory(&row.value, linked.map(|one| &one.value.id), writes_posix)))
}

/// How the principal signed in, if [`Proof::second`] gives no text: with a password, or with a key.
pub(super) fn method(context: &Context<'_>, action: &Action) -> &'static str {
    let (Action::OpenSession(new) | Action::OpenId(OpenIdCommand::SignInBrowser { new, .. })) = action else {
        return "";
    };
    if context.level < level::CONSOLE {
        return "";
    }
    match new.proof {
        Proof::Password { .. } | Proof::PasswordAndMore { .. } => "password",
        Proof::ApiKey { .. } => "API key",
        Proof::Factors(_)
        | Proof::NewFactor(_)
        | Proof::Passkey { .. }
        | Proof::MailCode { .. }
        | Proof::Ldap(_)
        | Proof::Link { .. }
        | Proof::OwnPage { .. }
        | Proof::Provider(_) => "",
    }
}
