//! The setup of a cluster for an organization, and the commands by which operators manage sign-up and accounts.
//!
//! The setup creates the first administrator, stores the cluster's URL, makes `default` the main account and closes sign-up.
//!
//! # Why the setup is one command
//! A cluster must never have its administrator and still be open to strangers, and of two racing setups one must win whole.
//! Its steps are ordinary actions, so each leaves its usual audit record.

#[cfg(test)]
mod tests;

use serde::{Deserialize, Serialize};

use crate::account::{self, NewAccount};
use crate::apply::perform;
use crate::authority::{Me, system_only};
use crate::delegation::{DelegationCommand, Template};
use crate::effective::Grantor;
use crate::openid::brand::Brand;
use crate::openid::settings::OpenIdSetting;
use crate::openid::{self, Base, OpenIdCommand, cli_client, client};
use crate::rows::tables;
use crate::rule::{Audited, Callers, Effect, Rule, Spec, UNAUDITED};
use crate::settings::{Registration, SettingsChanges};
use crate::sign_in::SignInSetting;
use crate::sign_up::{self, SignUp};
use crate::slug::{self, Slug};
use crate::tenant_token::{self, NewTenantToken, TenantTokenId};
use crate::user::{self, NewUser, UserStatus};
use crate::{
    AccountId, Action, Context, Label, Noun, Principal, Rejection, Reply, RoleName, SecretHash, UserId,
    guard, key_copy, level, role,
};

/// Add new variants only at the end: the log stores variants by index.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SetupCommand {
    /// Creates the first administrator, names the account `default` and closes the cluster. Changes nothing if there has been an
    /// administrator.
    SetUp { admin: NewUser, organization: Organization },
    /// [`SignUp::CLOSED`] also closes registration in the account `default`.
    SetSignUp(SignUp),
    /// Creates an account, even if sign-up is closed.
    CreateAccount { new: NewAccount, slug: Option<Slug> },
    /// `None` keeps a value.
    UpdateAccount { slug: Option<SlugChange>, is_main: Option<bool> },
    /// Creates a tenant creation token.
    CreateToken(NewTenantToken),
    /// Its audit record has the token's name, which only the rows know.
    RevokeToken(TenantTokenId),
    /// As `CreateAccount`, if the tenant creation token with this secret is valid.
    CreateAccountWithToken { new: NewAccount, slug: Option<Slug>, secret: SecretHash },
    /// Limits how many accounts a tenant creation token creates.
    SetTokenQuota { token: TenantTokenId, max_accounts: Option<u32> },
    /// Suspends or resumes the account. To close it, an operator deletes its root user, as that user would.
    SetSuspended(bool),
    /// Records that the key-encryption keys with these IDs have a copy away from the nodes.
    ConfirmKeyCopy { keys: Vec<u64> },
    /// As `CreateAccount` or `CreateAccountWithToken`, with the protections that the setup gives the account `default`.
    CreateSafeAccount { new: NewAccount, slug: Option<Slug>, secret: Option<SecretHash> },
}

/// The organization that a cluster is set up for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Organization {
    pub name: Label,
    pub slug: Option<Slug>,
    /// The URL of the cluster.
    pub url: Label,
}

/// The new slug of an account; `None` removes the current one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SlugChange(pub Option<Slug>);

/// The most users that the setup disables. More of them show that the cluster is in use.
pub const MAX_REGISTERED: usize = 1_000;

/// The roles that the account `default` has only for clients of `/api/v1`.
const KEYSTONE_ROLES: [&str; 3] = ["service", "trader", "user"];

impl Rule for SetupCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::SetUp { .. }
            | Self::SetSignUp(_)
            | Self::CreateAccount { .. }
            | Self::UpdateAccount { .. } => Spec::new(level::SETUP, Callers::System),
            Self::CreateToken(_) | Self::CreateAccountWithToken { .. } => {
                Spec::new(level::TENANT_TOKENS, Callers::System)
            }
            Self::SetTokenQuota { .. } | Self::SetSuspended(_) => {
                Spec::new(level::SUSPENSIONS, Callers::System)
            }
            Self::ConfirmKeyCopy { .. } => Spec::new(level::KEY_COPIES, Callers::System),
            Self::CreateSafeAccount { .. } => Spec::new(level::SAFE_DEFAULTS, Callers::System),
            Self::RevokeToken(_) => {
                Spec::new(level::TENANT_TOKENS, Callers::System).standalone(UNAUDITED).unaudited()
            }
        }
    }

    fn authorize(&self, _: &Me<'_>) -> Result<(), Rejection> {
        Err(system_only())
    }

    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(false)
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::SetSignUp(_) => vec![Effect::Changes(Audited::SignUp)],
            Self::UpdateAccount { .. } => vec![Effect::Changes(Audited::Account)],
            Self::CreateAccount { new, .. }
            | Self::CreateAccountWithToken { new, .. }
            | Self::CreateSafeAccount { new, .. } => {
                vec![Effect::CreatesRootLogin(new.root.login())]
            }
            Self::SetUp { .. }
            | Self::CreateToken(_)
            | Self::RevokeToken(_)
            | Self::SetTokenQuota { .. }
            | Self::SetSuspended(_)
            | Self::ConfirmKeyCopy { .. } => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::SetUp { .. }
            | Self::SetSignUp(_)
            | Self::CreateToken(_)
            | Self::RevokeToken(_)
            | Self::SetTokenQuota { .. }
            | Self::ConfirmKeyCopy { .. }
                if context.account != AccountId::CLUSTER =>
            {
                Err(Rejection::Misplaced("setup and sign-up belong to the cluster".to_owned()))
            }
            Self::SetUp { admin, organization } => set_up(context, admin, organization),
            Self::SetSignUp(allowed) => set_sign_up(context, *allowed),
            Self::CreateAccount { new, slug } => create_account(context, new, slug.as_ref()),
            Self::CreateAccountWithToken { new, slug, secret } => {
                tenant_token::record_use(context, secret)?;
                create_account(context, new, slug.as_ref())
            }
            Self::CreateSafeAccount { new, slug, secret } => {
                if let Some(secret) = secret {
                    tenant_token::record_use(context, secret)?;
                }
                create_account(context, new, slug.as_ref())?;
                enable_protections(context, context.account).map(|()| Reply::Done)
            }
            Self::CreateToken(new) => tenant_token::create(context, new),
            Self::RevokeToken(id) => tenant_token::revoke(context, *id),
            Self::SetTokenQuota { token, max_accounts } => {
                tenant_token::set_quota(context, *token, *max_accounts)
            }
            Self::SetSuspended(is_suspended) => account::set_suspended(context, *is_suspended),
            Self::ConfirmKeyCopy { keys } => key_copy::confirm(context, keys),
            Self::UpdateAccount { slug, is_main } => {
                account::find(context.rows, context.account)?.ok_or(Rejection::NotFound(Noun::Account))?;
                let renamed =
                    slug.as_ref().map(|change| slug::set(context, change.0.as_ref())).transpose()?;
                let moved = is_main.map(|is_main| slug::set_main(context, is_main)).transpose()?;
                Ok(Reply::Changed(renamed == Some(true) || moved == Some(true)))
            }
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        match self {
            Self::SetUp { organization, .. } => ("cluster.set-up", organization.name.to_string()),
            Self::SetSignUp(SignUp { accounts, key_accounts }) => {
                let [accounts, keys] = [accounts, key_accounts].map(|is| if *is { "open" } else { "closed" });
                ("sign-up.update", format!("accounts {accounts}, key accounts {keys}"))
            }
            Self::CreateToken(new) => ("tenant-token.create", tenant_token::describe(&new.name, new.id)),
            Self::RevokeToken(id) => ("tenant-token.revoke", id.0.to_string()),
            Self::SetTokenQuota { token, max_accounts } => {
                let quota = max_accounts.map_or_else(|| "none".to_owned(), |most| most.to_string());
                ("tenant-token.set-quota", format!("{} to {quota}", token.0))
            }
            Self::SetSuspended(true) => ("account.suspend", String::new()),
            Self::SetSuspended(false) => ("account.resume", String::new()),
            Self::ConfirmKeyCopy { keys } => {
                let keys: Vec<String> = keys.iter().map(|key| format!("{key:016x}")).collect();
                ("cluster.confirm-key-copy", keys.join(", "))
            }
            Self::CreateAccount { new, .. }
            | Self::CreateAccountWithToken { new, .. }
            | Self::CreateSafeAccount { new, .. } => {
                ("account.create", Principal::User(new.root.id).to_string())
            }
            Self::UpdateAccount { slug, is_main } => {
                let slug = slug.iter().map(|change| {
                    change.0.as_ref().map_or_else(|| "no slug".to_owned(), |slug| format!("slug {slug}"))
                });
                let main =
                    is_main.map(|is| if is { "main account" } else { "not the main account" }.to_owned());
                ("account.update", slug.chain(main).collect::<Vec<_>>().join(", "))
            }
        }
    }
}

fn create_account(
    context: &mut Context<'_>,
    new: &NewAccount,
    slug: Option<&Slug>,
) -> Result<Reply, Rejection> {
    account::create(context, new)?;
    slug::set(context, slug)?;
    create_cli_client(context, context.account)?;
    Ok(Reply::Done)
}

fn set_up(
    context: &mut Context<'_>,
    admin: &NewUser,
    organization: &Organization,
) -> Result<Reply, Rejection> {
    if in_default(context, &Action::CreateFirstAdmin(admin.clone()))? == Reply::Changed(false) {
        return Ok(Reply::Changed(false));
    }
    set_url(context, &organization.url)?;
    perform(context, &Action::Setup(SetupCommand::SetSignUp(SignUp::CLOSED)))?;
    disable_registered(context, admin.id)?;
    for name in KEYSTONE_ROLES {
        let role = RoleName::parse(name)?;
        if role::find(context.rows, AccountId::DEFAULT, &role)?.is_some() {
            in_default(context, &Action::DeleteRole { role })?;
        }
    }
    create_templates(context)?;
    create_cli_client(context, AccountId::DEFAULT)?;
    let name = organization.name.clone();
    let brand = Brand { name, logo: None, color: None, help: None, privacy: None, terms: None };
    let slug = organization.slug.clone().map(|slug| SlugChange(Some(slug)));
    in_default(
        context,
        &Action::OpenId(OpenIdCommand::ChangeSettings(vec![OpenIdSetting::Brand(Some(brand))])),
    )?;
    enable_protections(context, AccountId::DEFAULT)?;
    in_default(context, &Action::Setup(SetupCommand::UpdateAccount { slug, is_main: Some(true) }))?;
    Ok(Reply::Changed(true))
}

/// The settings that are off by default only because programs for earlier releases expect that.
fn enable_protections(context: &mut Context<'_>, account: AccountId) -> Result<(), Rejection> {
    let mut sign_in = vec![
        SignInSetting::UsersChangeNames(false),
        SignInSetting::PasskeysEnableMfa(true),
        SignInSetting::MfaForResourceRoles(true),
        SignInSetting::ReviewManualGrants(true),
        SignInSetting::StrictOffboarding(true),
    ];
    sign_in.retain(|setting| setting.level() <= context.level);

    perform_in(context, account, &Action::ChangeSignIn(sign_in))?;
    perform_in(context, account, &Action::Delegation(DelegationCommand::SetStrict(true))).map(drop)
}

/// A role that already has the name of a template stays as it is.
fn create_templates(context: &mut Context<'_>) -> Result<(), Rejection> {
    for template in Template::ALL {
        let name = RoleName::parse(template.name())?;
        if role::find(context.rows, AccountId::DEFAULT, &name)?.is_none() {
            for action in template.copy_at_level(name, None, context.level)? {
                in_default(context, &action)?;
            }
        }
    }
    Ok(())
}

fn create_cli_client(context: &mut Context<'_>, account: AccountId) -> Result<(), Rejection> {
    let new = cli_client::new()?;
    if client::find(context.rows, account, &new.id)?.is_none() {
        let action = Action::OpenId(OpenIdCommand::CreateClient(new));
        perform_in(context, account, &action)?;
    }
    Ok(())
}

/// An existing URL stays as it is, because applications may know their issuers already.
fn set_url(context: &mut Context<'_>, url: &Label) -> Result<(), Rejection> {
    match openid::base(context.rows)? {
        Some(base) if base.address.folded() == url.folded() => Ok(()),
        Some(base) => Err(Rejection::UrlAlreadySet(base.address.to_string())),
        None => {
            let base = Some(Base { root: Some(AccountId::DEFAULT), ..Base::new(url.clone()) });
            perform(context, &Action::OpenId(OpenIdCommand::SetBase { base })).map(drop)
        }
    }
}

/// Before the first administrator, all users have registered themselves, so they may be strangers.
fn disable_registered(context: &mut Context<'_>, admin: UserId) -> Result<(), Rejection> {
    let mut users = user::list(context.rows, AccountId::DEFAULT, None, MAX_REGISTERED + 2)?;
    users.retain(|row| row.value.id != admin);
    if users.len() > MAX_REGISTERED {
        return Err(Rejection::ClusterInUse);
    }
    for row in users {
        in_default(context, &Action::SetUserStatus { user: row.value.id, status: UserStatus::Disabled })?;
    }
    Ok(())
}

fn set_sign_up(context: &mut Context<'_>, allowed: SignUp) -> Result<Reply, Rejection> {
    let mut is_changed = sign_up::of(context.rows)? != allowed;
    if is_changed {
        tables::SIGN_UP.put(context.rows, &[], &allowed)?;
    }
    if allowed == SignUp::CLOSED {
        let changes =
            SettingsChanges { registration: Some(Registration::Closed), ..SettingsChanges::default() };
        is_changed |= in_default(context, &Action::ChangeSettings(changes))? != Reply::Changed(false);
    }
    Ok(Reply::Changed(is_changed))
}

/// Performs one step in the account `default`.
fn in_default(context: &mut Context<'_>, action: &Action) -> Result<Reply, Rejection> {
    perform_in(context, AccountId::DEFAULT, action)
}

/// The guards of the command watch only its own account, so they would not record what a step grants in another.
fn perform_in(context: &mut Context<'_>, account: AccountId, action: &Action) -> Result<Reply, Rejection> {
    let context = &mut Context { rows: &mut *context.rows, account, ..*context };
    let by = Grantor::of_caller(context);
    guard::attribute(context, &by, |context| perform(context, action))
}
