//! The commands about providers and identities. A sign-in is a [`Proof`](crate::session::Proof).

use serde::{Deserialize, Serialize};

use super::assertion::Assertion;
use super::changes::{self, NewProvider, ProviderChanges};
use super::failure::RejectedResponse;
use super::options::{self, ProviderOptions};
use super::provider::{self, ProviderId, ProviderRef};
use super::routing::ProviderFlag;
use super::{connect, exclusive, failure, former_owner, identity, routing, saml, sessions};
use crate::authority::{Me, permission, system_only};
use crate::directory::ldap;
use crate::rule::{Audited, Callers, Effect, NamedObject, Rule, SESSION, Spec, UNAUDITED};
use crate::saml::Certificate;
use crate::{Context, IdentityId, Rejection, Reply, Resource, SessionId, UserId, level};

/// New variants go at the end: the log stores variants by their number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FederationCommand {
    CreateProvider(Box<NewProvider>),
    UpdateProvider {
        provider: ProviderRef,
        changes: Box<ProviderChanges>,
    },
    DeleteProvider {
        provider: ProviderRef,
    },
    /// An administrator links an identity, without the provider's word. The end date of its former user no longer holds for it.
    AddIdentity {
        user: UserId,
        provider: ProviderRef,
        subject: String,
    },
    RemoveIdentity {
        user: UserId,
        provider: ProviderId,
        identity: IdentityId,
    },
    /// Links the identity to the signed-in user who asked for that, whatever its email address.
    Connect {
        user: UserId,
        /// The session ID in `state`. It works once.
        attempt: SessionId,
        assertion: Box<Assertion>,
    },
    /// Links the identity after [`super::Denial::ConfirmationNeeded`]. The caller must be the user with its email address, and
    /// must have signed in since.
    Confirm {
        user: UserId,
        attempt: SessionId,
        assertion: Box<Assertion>,
    },
    /// Continues the work that disabling or deleting a provider has left.
    ContinueSweep,
    /// Stores why a sign-in at the provider failed.
    RecordFailure {
        provider: ProviderRef,
        detail: String,
    },
    /// Stores and audits why a SAML response was rejected.
    RecordRejection {
        provider: ProviderRef,
        rejected: RejectedResponse,
    },
    /// Takes over the certificates that a SAML provider publishes at its metadata URL.
    RefreshCertificates {
        provider: ProviderRef,
        /// Of the settings that named the URL.
        version: u64,
        certificates: Vec<Certificate>,
    },
    CreateProviderWithOptions {
        new: Box<NewProvider>,
        options: ProviderOptions,
    },
    UpdateProviderWithOptions {
        provider: ProviderRef,
        changes: Box<ProviderChanges>,
        options: ProviderOptions,
    },
    CreateHiddenProvider {
        new: Box<NewProvider>,
        options: ProviderOptions,
    },
    UpdateProviderWithHidden {
        provider: ProviderRef,
        changes: Box<ProviderChanges>,
        /// `None` keeps them.
        options: Option<ProviderOptions>,
        is_hidden: bool,
    },
    CreateProviderWithFlags {
        new: Box<NewProvider>,
        options: ProviderOptions,
        flags: Vec<ProviderFlag>,
    },
    UpdateProviderWithFlags {
        provider: ProviderRef,
        changes: Box<ProviderChanges>,
        /// `None` keeps them.
        options: Option<ProviderOptions>,
        flags: Vec<ProviderFlag>,
    },
}

impl FederationCommand {
    /// Without options, this is the command that every node knows during an upgrade.
    pub fn create_provider(new: NewProvider, options: Option<ProviderOptions>) -> Self {
        let new = Box::new(new);
        match options {
            Some(options) => Self::CreateProviderWithOptions { new, options },
            None => Self::CreateProvider(new),
        }
    }

    /// The same for a change. `None` keeps the options.
    pub fn update_provider(
        provider: ProviderRef,
        changes: ProviderChanges,
        options: Option<ProviderOptions>,
    ) -> Self {
        let changes = Box::new(changes);
        match options {
            Some(options) => Self::UpdateProviderWithOptions { provider, changes, options },
            None => Self::UpdateProvider { provider, changes },
        }
    }

    fn run(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::CreateProvider(new) => changes::create(context, new),
            Self::UpdateProvider { provider, changes } => changes::update(context, provider, changes),
            Self::CreateProviderWithOptions { new, options } => {
                options::create_provider(context, new, *options)
            }
            Self::UpdateProviderWithOptions { provider, changes, options } => {
                options::update_provider(context, provider, changes, *options)
            }
            Self::CreateHiddenProvider { new, options } => {
                create_with_flags(context, new, *options, &[ProviderFlag::Hidden(true)])
            }
            Self::CreateProviderWithFlags { new, options, flags } => {
                create_with_flags(context, new, *options, flags)
            }
            Self::UpdateProviderWithHidden { provider, changes, options, is_hidden } => {
                update_with_flags(context, provider, changes, *options, &[ProviderFlag::Hidden(*is_hidden)])
            }
            Self::UpdateProviderWithFlags { provider, changes, options, flags } => {
                update_with_flags(context, provider, changes, *options, flags)
            }
            Self::DeleteProvider { provider } => changes::delete(context, provider),
            Self::AddIdentity { user, provider, subject } => {
                let provider = provider::existing(context.rows, context.account, provider)?;
                former_owner::forget(context, provider.uid, identity::id_of(provider.uid, subject))?;
                identity::add_with_notice(
                    context,
                    *user,
                    &provider,
                    subject,
                    identity::AddedBy::Administrator,
                )
                .map(Reply::Changed)
            }
            Self::RemoveIdentity { user, provider, identity } => {
                identity::remove(context, *user, provider, *identity)
            }
            Self::Connect { user, attempt, assertion } => {
                connect::connect(context, *user, *attempt, assertion)
            }
            Self::Confirm { user, attempt, assertion } => {
                connect::confirm(context, *user, *attempt, assertion)
            }
            Self::ContinueSweep => sessions::resume(context),
            Self::RecordFailure { provider, detail } => failure::record(context, provider, detail),
            Self::RecordRejection { provider, rejected } => {
                failure::record_rejection(context, provider, rejected)
            }
            Self::RefreshCertificates { provider, version, certificates } => {
                saml::refresh(context, provider, *version, certificates)
            }
        }
    }
}

impl Rule for FederationCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::CreateProvider(_)
            | Self::UpdateProvider { .. }
            | Self::DeleteProvider { .. }
            | Self::AddIdentity { .. }
            | Self::RemoveIdentity { .. } => Spec::new(level::FEDERATION, Callers::SignedIn),
            Self::Connect { .. } | Self::Confirm { .. } => {
                Spec::new(level::FEDERATION, Callers::SignedIn).standalone(SESSION)
            }
            Self::ContinueSweep | Self::RecordFailure { .. } => {
                Spec::new(level::FEDERATION, Callers::System).standalone(UNAUDITED).unaudited()
            }
            // It writes its own audit record, which is a failure.
            Self::RecordRejection { .. } => {
                Spec::new(level::SAML_PROVIDERS, Callers::System).standalone(UNAUDITED).unaudited()
            }
            Self::RefreshCertificates { .. } => Spec::new(level::SAML_PROVIDERS, Callers::System),
            Self::CreateProviderWithOptions { .. } | Self::UpdateProviderWithOptions { .. } => {
                Spec::new(level::GUARDS, Callers::SignedIn)
            }
            Self::CreateHiddenProvider { .. } | Self::UpdateProviderWithHidden { .. } => {
                Spec::new(level::HIDDEN_PROVIDERS, Callers::SignedIn)
            }
            Self::CreateProviderWithFlags { .. } | Self::UpdateProviderWithFlags { .. } => {
                Spec::new(level::EARLIER_DEFAULTS, Callers::SignedIn)
            }
        }
    }

    /// Whoever controls a provider can sign in as its users, whatever permissions they get later.
    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            Self::CreateProvider(_)
            | Self::CreateProviderWithOptions { .. }
            | Self::UpdateProvider { .. }
            | Self::UpdateProviderWithOptions { .. }
            | Self::CreateHiddenProvider { .. }
            | Self::UpdateProviderWithHidden { .. }
            | Self::CreateProviderWithFlags { .. }
            | Self::UpdateProviderWithFlags { .. }
            | Self::DeleteProvider { .. } => me.need(permission::EVERYTHING),
            Self::AddIdentity { user, .. } => {
                me.need(permission::EVERYTHING)?;
                me.take_over_user(*user)
            }
            Self::RemoveIdentity { user, .. } => me.take_over_user(*user),
            Self::Connect { user, .. } | Self::Confirm { user, .. } => me.must_be(*user),
            Self::ContinueSweep
            | Self::RecordFailure { .. }
            | Self::RecordRejection { .. }
            | Self::RefreshCertificates { .. } => Err(system_only()),
        }
    }

    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(match self {
            Self::CreateProvider(_)
            | Self::UpdateProvider { .. }
            | Self::DeleteProvider { .. }
            | Self::AddIdentity { .. }
            | Self::RemoveIdentity { .. }
            | Self::Connect { .. }
            | Self::CreateProviderWithOptions { .. }
            | Self::CreateHiddenProvider { .. }
            | Self::UpdateProviderWithHidden { .. }
            | Self::CreateProviderWithFlags { .. }
            | Self::UpdateProviderWithFlags { .. }
            | Self::UpdateProviderWithOptions { .. } => true,
            // It has its own check, in which the provider can replace an email code.
            Self::Confirm { .. }
            | Self::ContinueSweep
            | Self::RecordFailure { .. }
            | Self::RecordRejection { .. }
            | Self::RefreshCertificates { .. } => false,
        })
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::CreateProvider(new)
            | Self::CreateProviderWithOptions { new, .. }
            | Self::CreateProviderWithFlags { new, .. }
            | Self::CreateHiddenProvider { new, .. } => {
                vec![Effect::creates_or_deletes(NamedObject::Provider(&new.id))]
            }
            Self::DeleteProvider { provider } => {
                vec![Effect::creates_or_deletes(NamedObject::Provider(&provider.id))]
            }
            Self::UpdateProvider { provider, .. }
            | Self::UpdateProviderWithOptions { provider, .. }
            | Self::UpdateProviderWithHidden { provider, .. }
            | Self::UpdateProviderWithFlags { provider, .. }
            | Self::RefreshCertificates { provider, .. } => {
                vec![Effect::Changes(Audited::Provider(&provider.id))]
            }
            Self::AddIdentity { .. }
            | Self::RemoveIdentity { .. }
            | Self::Connect { .. }
            | Self::Confirm { .. }
            | Self::ContinueSweep
            | Self::RecordFailure { .. }
            | Self::RecordRejection { .. } => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        let reply = exclusive::keep_caller(context, |context| self.run(context))?;
        for effect in self.effects() {
            if let Effect::Changes(Audited::Provider(id)) = effect {
                ldap::options::check_stored(context, id)?;
            }
        }
        Ok(reply)
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        let of = |id: &ProviderId| Resource::Provider(id.clone()).to_string();
        match self {
            Self::CreateProvider(new)
            | Self::CreateProviderWithOptions { new, .. }
            | Self::CreateProviderWithFlags { new, .. }
            | Self::CreateHiddenProvider { new, .. } => ("identity-provider.create", of(&new.id)),
            Self::UpdateProvider { provider, .. }
            | Self::UpdateProviderWithOptions { provider, .. }
            | Self::UpdateProviderWithFlags { provider, .. }
            | Self::UpdateProviderWithHidden { provider, .. } => {
                ("identity-provider.update", of(&provider.id))
            }
            Self::DeleteProvider { provider } => ("identity-provider.delete", of(&provider.id)),
            Self::AddIdentity { user, provider, .. } => {
                ("identity.add", identity::target(*user, &provider.id))
            }
            Self::Connect { user, assertion, .. } | Self::Confirm { user, assertion, .. } => {
                ("identity.add", identity::target(*user, &assertion.provider.id))
            }
            Self::RemoveIdentity { user, provider, .. } => {
                ("identity.remove", identity::target(*user, provider))
            }
            Self::ContinueSweep => ("sweep", String::new()),
            Self::RecordFailure { provider, .. } => ("failure", of(&provider.id)),
            Self::RecordRejection { provider, .. } => (failure::REJECTION_EVENT, of(&provider.id)),
            Self::RefreshCertificates { provider, .. } => {
                ("identity-provider.refresh-certificates", of(&provider.id))
            }
        }
    }
}

fn create_with_flags(
    context: &mut Context<'_>,
    new: &NewProvider,
    options: ProviderOptions,
    flags: &[ProviderFlag],
) -> Result<Reply, Rejection> {
    let reply = options::create_provider(context, new, options)?;
    routing::set_flags(context, &ProviderRef { id: new.id.clone(), uid: new.uid }, flags)?;
    Ok(reply)
}

fn update_with_flags(
    context: &mut Context<'_>,
    provider: &ProviderRef,
    changes: &ProviderChanges,
    options: Option<ProviderOptions>,
    flags: &[ProviderFlag],
) -> Result<Reply, Rejection> {
    let reply = match options {
        Some(options) => options::update_provider(context, provider, changes, options)?,
        None => changes::update(context, provider, changes)?,
    };
    let is_changed = routing::set_flags(context, provider, flags)?;
    Ok(if is_changed { Reply::Changed(true) } else { reply })
}
