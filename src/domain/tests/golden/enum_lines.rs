//! The lines of `golden.txt` for commands, replies and the enums inside them.

use std::fmt::Write as _;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{
    access, configuration, console, credentials, directories, end_dates, factors, federation, guards, hex,
    imports, ldap, ldap_sources, mails, migration, offboarding, openid, provisioning, purges, refusals,
    resources, saml, samples as sample, sessions, setup, sms, status_lists, variants, webhooks, workloads,
};
use crate::Rejection;
use crate::mail::text::TextKind;
use crate::openid::keycloak::mapper::{ClaimPlace, JsonType};
use crate::operator::Rights;
use crate::restore::ApiKeys;

pub(super) fn lines() -> String {
    let mut text = String::new();
    variants_of("Action", &sample::actions(), &mut text);
    variants_of("NodeCommand", &sample::node_commands(), &mut text);
    variants_of("GroupCommand", &sample::group_commands(), &mut text);
    variants_of("OpenIdCommand", &openid::commands(), &mut text);
    variants_of("FactorCommand", &factors::commands(), &mut text);
    variants_of("FactorKind", &factors::kinds(), &mut text);
    variants_of("Second", &factors::seconds(), &mut text);
    variants_of("NewKind", &factors::new_kinds(), &mut text);
    variants_of("SignInSetting", &mails::sign_in_settings(), &mut text);
    variants_of("MailCommand", &mails::mail_commands(), &mut text);
    let mut kinds = [
        TextKind::ALL.as_slice(),
        &[
            TextKind::ConfirmSupport,
            TextKind::AccessActivated,
            TextKind::RetentionShortened,
            TextKind::DirectoryStale,
        ],
    ]
    .concat();
    kinds.sort_by_key(|kind| *kind as usize);
    variants_of("TextKind", &kinds, &mut text);
    variants_of("OAuthGrant", &mails::oauth_grants(), &mut text);
    variants_of("Content", &mails::contents(), &mut text);
    variants_of("Notice", &mails::notices(), &mut text);
    variants_of("MailState", &mails::states(), &mut text);
    variants_of("Outcome", &mails::outcomes(), &mut text);
    variants_of("LinkCommand", &mails::link_commands(), &mut text);
    variants_of("Purpose", &mails::purposes(), &mut text);
    variants_of("ConsoleCommand", &console::commands(), &mut text);
    variants_of("OperatorCommand", &console::operator_commands(), &mut text);
    variants_of("WebhookCommand", &webhooks::commands(), &mut text);
    variants_of("WebhookStatus", &webhooks::statuses(), &mut text);
    variants_of("DeletionCommand", &console::deletion_commands(), &mut text);
    variants_of("Rights", &Rights::ALL, &mut text);
    variants_of("Algorithm", &openid::algorithms(), &mut text);
    variants_of("ClientType", &openid::types(), &mut text);
    variants_of("ClientSetting", &openid::settings(), &mut text);
    variants_of("GroupsClaim", &openid::groups_claims(), &mut text);
    variants_of("LogoutScope", &openid::logout_scopes(), &mut text);
    one("Client/groups_claim", &openid::client_with_groups(), &mut text);
    variants_of("GrantType", &openid::grants(), &mut text);
    variants_of("ClientKeys", &openid::keys(), &mut text);
    variants_of("DeviceAnswer", &openid::answers(), &mut text);
    variants_of("Factor", &openid::factors(), &mut text);
    variants_of("Admission", &sample::admissions(), &mut text);
    variants_of("MemberRole", &sample::member_roles(), &mut text);
    variants_of("NodeState", &sample::node_states(), &mut text);
    variants_of("TokenFault", &refusals::token_faults(), &mut text);
    variants_of("Actor", &sample::actors(), &mut text);
    variants_of("Reply", &sample::replies(), &mut text);
    variants_of("Rejection", &refusals::rejections(), &mut text);
    variants_of("Noun", &refusals::nouns(), &mut text);
    variants_of("Resource", &sample::resources(), &mut text);
    variants_of("Principal", &sample::principals(), &mut text);
    variants_of("Proof", &sessions::proofs(), &mut text);
    variants_of("NewRefresh", &sessions::new_refreshes(), &mut text);
    variants_of("Refresh", &sessions::refreshes(), &mut text);
    variants_of("Method", &sessions::methods(), &mut text);
    variants_of("UserStatus", &sample::statuses(), &mut text);
    variants_of("AccountState", &sample::account_states(), &mut text);
    variants_of("KeyAlgorithm", &sample::algorithms(), &mut text);
    variants_of("SealedSecret", &sample::sealed_secrets(), &mut text);
    variants_of("KeyState", &sample::key_states(), &mut text);
    variants_of("Owner", &sample::owners(), &mut text);
    variants_of("Registration", &sample::registrations(), &mut text);
    variants_of("PasswordRule", &sample::password_rules(), &mut text);
    variants_of("TokenProfile", &sessions::token_profiles(), &mut text);
    variants_of("Trail", &sample::trails(), &mut text);
    variants_of("TrailCommand", &sample::trail_commands(), &mut text);
    variants_of("RestoreCommand", &sample::restore_commands(), &mut text);
    variants_of("SetupCommand", &setup::commands(), &mut text);
    variants_of("Why", &sample::reasons(), &mut text);
    variants_of("Restriction", &crate::directory::ldap::Restriction::ALL, &mut text);
    one("Command", &sample::command(), &mut text);
    one("Verdict/Ok", &Ok::<_, Rejection>(sample::replies().remove(0)), &mut text);
    one("Verdict/Err", &Err::<crate::Reply, _>(Rejection::Unauthenticated), &mut text);
    access_lines(&mut text);
    provisioning::lines(&mut text);
    imports::lines(&mut text);
    offboarding::lines(&mut text);
    variants_of("IssuerKeys", &workloads::keys(), &mut text);
    variants_of("ResourceCommand", &resources::commands(), &mut text);
    variants_of("LeaseCommand", &sample::lease_commands(), &mut text);
    super::access_policies::lines(&mut text);
    super::alerts::enum_lines(&mut text);
    super::access_requests::enum_lines(&mut text);
    super::access_reviews::enum_lines(&mut text);
    super::organizations::enum_lines(&mut text);
    super::themes::enum_lines(&mut text);
    super::hooks::enum_lines(&mut text);
    super::conditions::enum_lines(&mut text);
    text
}

fn access_lines(text: &mut String) {
    variants_of("CredentialCommand", &credentials::commands(), text);
    variants_of("SourceKind", &crate::password_source::SourceKind::ALL, text);
    variants_of("SmsCommand", &sms::commands(), text);
    variants_of("SmsProtocol", &sms::protocols(), text);
    variants_of("BindingCommand", &access::binding_commands(), text);
    variants_of("Grantee", &access::grantees(), text);
    variants_of("GrantSource", &access::grant_sources(), text);
    variants_of("DelegationCommand", &access::delegation_commands(), text);
    variants_of("StatusListCommand", &status_lists::commands(), text);
    variants_of("StatusIssuer", &status_lists::ISSUERS, text);
    variants_of("Manages", &access::manages(), text);
    variants_of("UserCommand", &access::user_commands(), text);
    variants_of("DirectoryCommand", &directories::commands(), text);
    variants_of("Provision", &directories::provisions(), text);
    variants_of("LdapSourceCommand", &ldap_sources::commands(), text);
    variants_of("LdapChange", &ldap_sources::changes(), text);
    variants_of("LdapExpiry", &ldap_sources::expiries(), text);
    variants_of("LdapPreset", &crate::directory::ldap::Preset::ALL, text);
    variants_of("LdapAttribute", &crate::directory::ldap::Attribute::ALL, text);
    variants_of("LdapSyncMode", &ldap_sources::MODES, text);
    variants_of("LdapSyncState", &ldap_sources::STATES, text);
    variants_of("LdapStaleCause", &ldap_sources::CAUSES, text);
    variants_of("FederationCommand", &federation::commands(), text);
    variants_of("ProviderStep", &federation::steps(), text);
    variants_of("ProviderFlag", &federation::flags(), text);
    variants_of("ProviderKind", federation::KINDS, text);
    variants_of("OAuthKind", &federation::OAUTH_KINDS, text);
    variants_of("ProviderProtocol", &federation::protocols(), text);
    variants_of("ProtocolChanges", &federation::protocol_changes(), text);
    variants_of("LinkPolicy", &crate::federation::LinkPolicy::ALL, text);
    variants_of("Wanted", &federation::WANTED, text);
    variants_of("ProviderDenial", &federation::DENIALS, text);
    variants_of("ClientOption", &[access::options(), migration::options()].concat(), text);
    variants_of("ConfigurationCommand", &[configuration::command(), configuration::count_guesses()], text);
    variants_of("Object", &configuration::objects(), text);
    variants_of("KeycloakSetting", &migration::keycloak_settings(), text);
    variants_of("ExtraSetting", &migration::extra_settings(), text);
    variants_of("MapperEffect", &migration::mapper_effects(), text);
    variants_of("MapperSource", &migration::mapper_sources(), text);
    variants_of("JsonType", &JsonType::ALL, text);
    variants_of("ClaimPlace", &ClaimPlace::ALL, text);
    one("ImportedClient", &migration::imported_client(), text);
    variants_of("Assurance", &crate::openid::assurance::Assurance::ALL, text);
    variants_of("SamlCommand", &saml::commands(), text);
    variants_of("SamlSetting", &saml::settings(), text);
    variants_of("SamlBinding", &saml::BINDINGS, text);
    variants_of("NameIdFormat", &saml::FORMATS, text);
    variants_of("SignedPart", &saml::PARTS, text);
    variants_of("SamlKeyOwner", &saml::owners(), text);
    variants_of("SecurityProfile", &[crate::openid::profile::SecurityProfile::Fapi2], text);
    variants_of("SharedGroups", &access::shared_groups(), text);
    variants_of("LauncherSetting", &access::launcher_settings(), text);
    variants_of("LdapCommand", &ldap::commands(), text);
    variants_of("PosixSweep", &ldap::sweeps(), text);
    guards::lines(text);
    variants_of("PurgeCommand", &purges::commands(), text);
    variants_of("Purge", &purges::purges(), text);
    variants_of("SessionSelection", &purges::selections(), text);
    variants_of("VoidRange", &purges::ranges(), text);
    variants_of("EndDateCommand", &end_dates::commands(), text);
    variants_of("RestoredApiKeys", &[ApiKeys::InBoth, ApiKeys::Saved, ApiKeys::Dropped], text);
    variants_of("RevocationSweep", &openid::revocation_sweeps(), text);
    variants_of("Source", &access::sources(), text);
    variants_of("Destination", &access::destinations(), text);
    writeln!(text, "binding-key {}", hex(&access::binding_key().to_bytes())).unwrap();
}

/// Writes one line for each variant. Fails if a variant has no sample, or if the order differs.
pub(super) fn variants_of<V>(name: &str, samples: &[V], text: &mut String)
where
    V: Serialize + DeserializeOwned + PartialEq + std::fmt::Debug,
{
    let variants = variants::of::<V>();
    assert_eq!(
        variants.len(),
        samples.len(),
        "{name} needs a sample in golden/samples.rs for each of {variants:?}"
    );
    for (at, (variant, value)) in variants.iter().zip(samples).enumerate() {
        let bytes = postcard::to_vec(value).unwrap();
        assert_eq!(usize::from(bytes[0]), at, "the {at}th sample of {name} must be a {variant}");
        one(&format!("{name}::{variant}"), value, text);
    }
}

pub(super) fn one<V: Serialize + DeserializeOwned + PartialEq + std::fmt::Debug>(
    name: &str,
    value: &V,
    text: &mut String,
) {
    let bytes = postcard::to_vec(value).unwrap();
    assert_eq!(&postcard::from_bytes::<V>(&bytes).unwrap(), value, "{name} is not what it was");
    writeln!(text, "{name} {}", hex(&bytes)).unwrap();
}
