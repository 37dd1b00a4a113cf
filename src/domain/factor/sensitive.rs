//! Lists the actions that need a recently verified second factor: those with which an attacker with a stolen session
//! could keep the access or gain more. All actions that grant permissions are included, because the attacker could
//! continue as another user.
//!
//! # Why only real changes count
//! Some clients send all data of a user or an application to change one field.

use std::slice;

use super::recent::RECENT_FOR;
use super::{CONFIRM_WITHIN, Factor, FactorCommand, added_in, list};
use crate::mail::link::LinkCommand;
use crate::mail::outbox::MailCommand;
use crate::openid::OpenIdCommand;
use crate::openid::client::{self, Client, ClientSetting};
use crate::user::{self, UserStatus};
use crate::{
    Action, Context, Email, Principal, Rejection, RoleName, UserId, level, membership, role, service,
};

/// Whether the action needs one. All variants are listed, so that a new one is not left out by omission.
pub(super) fn is_sensitive(context: &Context<'_>, action: &Action) -> Result<bool, Rejection> {
    Ok(match action {
        Action::SetPassword { .. }
        | Action::RemoveLogin { .. }
        | Action::DeleteUser { .. }
        | Action::AddApiKey { .. }
        // This action also creates a key.
        | Action::CreateServiceAccount(_)
        | Action::ChangeSettings(_)
        | Action::ChangeSignIn(_)
        | Action::RotateSigningKey { .. }
        // An attacker could use the mails to deceive all users.
        | Action::Mail(MailCommand::SetText { .. }) => true,
        Action::Mail(MailCommand::ResetText { .. }) => context.level >= level::STEP_UP,
        Action::CreateUser(new) => !new.roles.is_empty(),
        Action::UpdateUser { user, changes } => match &changes.email {
            Some(email) => is_new_address(context, *user, email)?,
            None => false,
        },
        Action::SetUserStatus { user, status } => {
            let found = user::find(context.rows, context.account, *user)?;
            *status == UserStatus::Active && found.is_some_and(|row| !row.value.is_active())
        }
        Action::SetServiceStatus { service, active } => {
            let found = service::find(context.rows, context.account, *service)?;
            *active && found.is_some_and(|row| !row.value.is_active)
        }
        Action::CreateRole(new) => !new.permissions.is_empty(),
        Action::UpdateRole { role, changes } => {
            let found = role::find(context.rows, context.account, role)?;
            found.is_some_and(|row| !changes.add.is_subset(&row.value.permissions))
        }
        Action::AssignRole { principal, role } => gives_role(context, principal, slice::from_ref(role)),
        Action::SetRoles { principal, roles } => gives_role(context, principal, roles),
        Action::Factor(command) => changes_factors(context, command)?,
        Action::Link(command) => changes_users(context, command)?,
        Action::OpenId(command) => opens_applications(context, command)?,
        Action::Console(command) => command.is_sensitive(),
        // Each action of a transaction is checked separately.
        Action::Transaction(_)
        | Action::Hosted { .. }
        | Action::SetLanguage { .. }
        | Action::InstallSecrets(_)
        | Action::CreateAccount(_)
        | Action::RehashPassword { .. }
        | Action::DeleteServiceAccount { .. }
        | Action::RevokeApiKey { .. }
        | Action::DeleteRole { .. }
        | Action::UnassignRole { .. }
        | Action::OpenSession(_)
        | Action::RefreshSession(_)
        | Action::ContinueSession(_)
        | Action::EndSession { .. }
        | Action::EndSessions { .. }
        | Action::OpenDefaultAccount(_)
        | Action::CreateFirstAdmin(_)
        | Action::Register(_)
        | Action::OpenKeyAccount { .. }
        | Action::RotateHolder { .. }
        | Action::SetRecovery { .. }
        | Action::Recover(_)
        | Action::AddMember { .. }
        | Action::RemoveMember { .. }
        | Action::AddSubjectKey { .. }
        | Action::RevokeSubjectKey { .. }
        | Action::ShortenSubjectKey { .. }
        | Action::RefuseSignIn(_)
        | Action::Unlock { .. }
        | Action::SetClient { .. }
        | Action::Observe(_)
        | Action::ProvePassword { .. }
        | Action::Reseal(_)
        | Action::Node(_)
        | Action::OfferSetup { .. }
        | Action::BeginRestore { .. }
        | Action::RestoreRows(_)
        | Action::FinishRestore(_)
        | Action::AbandonRestore { .. }
        | Action::RaiseLevel { .. }
        | Action::ReopenAccount(_)
        // A group grants no permissions.
        | Action::Group(_)
        | Action::Trail(_)
        | Action::ClearUp(_)
        | Action::Mail(
            MailCommand::SetServer(_)
            | MailCommand::RecordResults(_)
            | MailCommand::Retry { .. }
            | MailCommand::Test { .. }
            | MailCommand::TryText { .. },
        ) => false,
    })
}

fn is_new_address(context: &Context<'_>, user: UserId, email: &Email) -> Result<bool, Rejection> {
    let found = user::find(context.rows, context.account, user)?;
    Ok(found
        .is_some_and(|row| !crate::address::is_same(context.level, row.value.email.as_ref(), Some(email))))
}

fn gives_role(context: &Context<'_>, principal: &Principal, roles: &[RoleName]) -> bool {
    roles.iter().any(|role| !membership::is_member(context.rows, context.account, principal, role))
}

fn changes_factors(context: &Context<'_>, command: &FactorCommand) -> Result<bool, Rejection> {
    Ok(match command {
        FactorCommand::AddTotp { .. }
        | FactorCommand::AddPasskey { .. }
        | FactorCommand::Remove { .. }
        | FactorCommand::Reset { .. } => true,
        FactorCommand::NewRecoveryCodes { user, .. } => !awaits_codes(context, *user)?,
        // The check when the app was added is enough, and its installation may take a while. `RememberDevice` has its own
        // check.
        FactorCommand::ConfirmTotp { .. }
        | FactorCommand::Rename { .. }
        | FactorCommand::Refuse { .. }
        | FactorCommand::RememberDevice { .. }
        | FactorCommand::RemoveDevices { .. } => false,
    })
}

/// Whether the caller's session has just added a factor, and the user has no recovery codes yet. Both belong together, and the
/// check for the factor is enough.
fn awaits_codes(context: &Context<'_>, user: UserId) -> Result<bool, Rejection> {
    let factors = list(context.rows, context.account, user)?;
    let is_new = |factor: &Factor| context.at <= factor.created_at.plus(CONFIRM_WITHIN).plus(RECENT_FOR);
    if factors.iter().any(Factor::is_recovery_codes) {
        return Ok(false);
    }
    if context.level < level::STEP_UP {
        return Ok(factors.iter().any(is_new));
    }
    let Some(own) = context.caller.session() else { return Ok(false) };
    let added = added_in(context.rows, context.account, user, own)?;
    Ok(added.is_some_and(|factor| !factor.is_waiting() && is_new(&factor)))
}

fn changes_users(context: &Context<'_>, command: &LinkCommand) -> Result<bool, Rejection> {
    Ok(match command {
        LinkCommand::AskAddress { user, email, .. } => is_new_address(context, *user, email)?,
        LinkCommand::Invite { roles, .. } => !roles.is_empty(),
        LinkCommand::CreatePasswordLink { .. } | LinkCommand::VerifyAddress { .. } => true,
        // The other commands need a link, or change no user.
        LinkCommand::AskNewPassword { .. }
        | LinkCommand::SetPassword { .. }
        | LinkCommand::ConfirmAddress { .. }
        | LinkCommand::RefuseCode { .. }
        | LinkCommand::UndoAddress { .. }
        | LinkCommand::Uninvite { .. }
        | LinkCommand::AskRegistration { .. }
        | LinkCommand::AcceptInvitation { .. }
        | LinkCommand::AskSignIn { .. }
        | LinkCommand::AskStepUpCode { .. }
        | LinkCommand::DemandPassword { .. }
        | LinkCommand::AskFactorCode { .. } => false,
    })
}

/// Whether the command gives an application more rights, sends its users to a new address, or gives the account a new
/// signing key.
fn opens_applications(context: &Context<'_>, command: &OpenIdCommand) -> Result<bool, Rejection> {
    Ok(match command {
        OpenIdCommand::RotateKeys { .. }
        | OpenIdCommand::ChangeSettings(_)
        | OpenIdCommand::CreateClient(_)
        | OpenIdCommand::AddSecret { .. }
        | OpenIdCommand::AddSecretOnTerms { .. } => true,
        OpenIdCommand::UpdateClient { client, settings } => {
            let found = client::find(context.rows, context.account, client)?;
            let counts = |client: &Client, setting: &ClientSetting| {
                widens(client, setting) || (context.level >= level::STEP_UP && loosens(client, setting))
            };
            found.is_some_and(|row| settings.iter().any(|setting| counts(&row.value, setting)))
        }
        OpenIdCommand::SetBase { .. }
        | OpenIdCommand::AddKeys { .. }
        | OpenIdCommand::DeleteClient { .. }
        | OpenIdCommand::RevokeSecret { .. }
        | OpenIdCommand::SignInBrowser { .. }
        | OpenIdCommand::GiveConsent { .. }
        | OpenIdCommand::Disconnect { .. }
        | OpenIdCommand::RedeemCode(_)
        | OpenIdCommand::OpenProgram(_)
        | OpenIdCommand::VoidTokens { .. }
        | OpenIdCommand::ForgetNotices { .. }
        | OpenIdCommand::UseAssertion { .. }
        | OpenIdCommand::RefreshWithKey { .. }
        | OpenIdCommand::SignOutExpired { .. }
        | OpenIdCommand::ContinueLogouts
        | OpenIdCommand::SettleLogouts { .. }
        | OpenIdCommand::RequestDevice(_)
        | OpenIdCommand::DecideDevice { .. }
        | OpenIdCommand::Withdraw { .. } => false,
    })
}

fn widens(client: &Client, setting: &ClientSetting) -> bool {
    match setting {
        ClientSetting::RedirectUris(uris) => has_new(uris, &client.redirect_uris),
        ClientSetting::Scopes(scopes) => has_new(scopes, &client.scopes),
        ClientSetting::OpenScopes(scopes) => has_new(scopes, &client.open_scopes),
        ClientSetting::GroupsClaim(claim) => *claim != client.groups_claim,
        ClientSetting::Keys(keys) => *keys != client.keys,
        ClientSetting::ActsAs(service) => service.is_some() && *service != client.acts_as,
        ClientSetting::IsEnabled(is_enabled) => *is_enabled && !client.is_enabled,
        ClientSetting::Name(_)
        | ClientSetting::LogoutUris(_)
        | ClientSetting::NoticeUri(_)
        | ClientSetting::HomePage(_)
        | ClientSetting::Grants(_)
        | ClientSetting::AsksConsent(_)
        | ClientSetting::IsWithoutPkce(_)
        | ClientSetting::Resources(_)
        | ClientSetting::ExchangesFor(_)
        | ClientSetting::NamesEndpoint(_)
        | ClientSetting::IsPushedOnly(_)
        | ClientSetting::IsKeyBound(_)
        | ClientSetting::Algorithm(_)
        | ClientSetting::Access(_)
        | ClientSetting::DefaultResource(_)
        | ClientSetting::DefaultScopes(_)
        | ClientSetting::Refresh(_)
        | ClientSetting::RepeatsAssertions(_)
        | ClientSetting::HasSmallIdTokens(_) => false,
    }
}

/// Whether the setting removes a protection of the client, or lets it get tokens in another way or for another API.
fn loosens(client: &Client, setting: &ClientSetting) -> bool {
    match setting {
        ClientSetting::Grants(grants) => has_new(grants, &client.grants),
        ClientSetting::Resources(resources) => has_new(resources, &client.resources),
        ClientSetting::ExchangesFor(resources) => has_new(resources, &client.exchanges_for),
        ClientSetting::AsksConsent(asks) => !asks && client.asks_consent,
        ClientSetting::IsPushedOnly(is_so) => !is_so && client.is_pushed_only,
        ClientSetting::IsKeyBound(is_so) => !is_so && client.is_key_bound,
        ClientSetting::IsWithoutPkce(is_so) => *is_so && !client.is_without_pkce,
        ClientSetting::NamesEndpoint(may) => *may && !client.names_endpoint,
        ClientSetting::RepeatsAssertions(may) => *may && !client.repeats_assertions,
        ClientSetting::Name(_)
        | ClientSetting::RedirectUris(_)
        | ClientSetting::LogoutUris(_)
        | ClientSetting::NoticeUri(_)
        | ClientSetting::HomePage(_)
        | ClientSetting::Scopes(_)
        | ClientSetting::OpenScopes(_)
        | ClientSetting::Keys(_)
        | ClientSetting::GroupsClaim(_)
        | ClientSetting::ActsAs(_)
        | ClientSetting::Algorithm(_)
        | ClientSetting::Access(_)
        | ClientSetting::IsEnabled(_)
        | ClientSetting::DefaultResource(_)
        | ClientSetting::DefaultScopes(_)
        | ClientSetting::Refresh(_)
        | ClientSetting::HasSmallIdTokens(_) => false,
    }
}

fn has_new<T: PartialEq>(wanted: &[T], present: &[T]) -> bool {
    wanted.iter().any(|one| !present.contains(one))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::openid::client::{ClientId, ClientKeys, ClientType};
    use crate::openid::redirect::RedirectUri;
    use crate::{Label, Permission, ServiceId, Timestamp};

    #[test]
    fn a_client_is_loosened_only_by_a_real_change() {
        let (id, name) = (ClientId::parse("orders").unwrap(), Label::parse("Orders").unwrap());
        let apis = || vec![Label::parse("https://api.example.com").unwrap()];
        let strict = Client {
            grants: Vec::new(),
            asks_consent: true,
            is_pushed_only: true,
            is_key_bound: true,
            ..Client::new(id, name, ClientType::Confidential, Timestamp(1))
        };
        let grants =
            Client::new(strict.id.clone(), strict.name.clone(), strict.client_type, Timestamp(1)).grants;
        let loose = Client {
            grants: grants.clone(),
            resources: apis(),
            exchanges_for: apis(),
            asks_consent: false,
            is_pushed_only: false,
            is_key_bound: false,
            is_without_pkce: true,
            names_endpoint: true,
            repeats_assertions: true,
            ..strict.clone()
        };
        for setting in [
            ClientSetting::Grants(grants),
            ClientSetting::Resources(apis()),
            ClientSetting::ExchangesFor(apis()),
            ClientSetting::AsksConsent(false),
            ClientSetting::IsPushedOnly(false),
            ClientSetting::IsKeyBound(false),
            ClientSetting::IsWithoutPkce(true),
            ClientSetting::NamesEndpoint(true),
            ClientSetting::RepeatsAssertions(true),
        ] {
            assert!(loosens(&strict, &setting) && !loosens(&loose, &setting), "{setting:?}");
        }
        assert!(!loosens(&loose, &ClientSetting::AsksConsent(true)));
    }

    #[test]
    fn an_application_may_lose_something_or_get_what_it_has() {
        let uri = |path: &str| RedirectUri::parse(&format!("https://app.example.com/{path}")).unwrap();
        let scope = |text: &str| Permission::parse(text).unwrap();
        let id = ClientId::parse("orders").unwrap();
        let (name, at) = (Label::parse("Orders").unwrap(), Timestamp(1));
        let client = Client {
            redirect_uris: vec![uri("a"), uri("b")],
            scopes: vec![scope("orders:read")],
            is_enabled: false,
            ..Client::new(id, name, ClientType::Confidential, at)
        };
        let service = ServiceId::new(uuid::Uuid::from_u128(1));
        for (setting, does) in [
            (ClientSetting::RedirectUris(vec![uri("b")]), false),
            (ClientSetting::RedirectUris(vec![uri("b"), uri("c")]), true),
            (ClientSetting::Scopes(vec![scope("orders:read")]), false),
            (ClientSetting::Scopes(vec![scope("orders:write")]), true),
            (ClientSetting::OpenScopes(vec![scope("orders:read")]), true),
            (ClientSetting::Keys(ClientKeys::None), false),
            (ClientSetting::Keys(ClientKeys::Inline("{}".to_owned())), true),
            (ClientSetting::ActsAs(None), false),
            (ClientSetting::ActsAs(Some(service)), true),
            (ClientSetting::IsEnabled(false), false),
            (ClientSetting::IsEnabled(true), true),
            (ClientSetting::AsksConsent(true), false),
        ] {
            assert_eq!(widens(&client, &setting), does, "{setting:?}");
        }
    }
}
