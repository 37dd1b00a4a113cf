//! Samples of rejections and nouns.

use super::samples::at;
use crate::node::TokenFault;
use crate::{Noun, Rejection};

pub(super) fn rejections() -> Vec<Rejection> {
    vec![
        Rejection::Invalid { field: "f".to_owned(), rule: "r".to_owned() },
        Rejection::Unauthenticated,
        Rejection::BadCredentials,
        Rejection::BadRefreshToken,
        Rejection::Forbidden("p".to_owned()),
        Rejection::NotFound(Noun::Role),
        Rejection::AccountIdTaken,
        Rejection::EmailTaken,
        Rejection::NameTaken,
        Rejection::RoleExists,
        Rejection::IdTaken,
        Rejection::PreconditionFailed { resource: "user/x".to_owned(), expected: 300, actual: 1 },
        Rejection::LimitReached { what: "w".to_owned(), limit: 300 },
        Rejection::Misplaced("m".to_owned()),
        Rejection::Damaged,
        Rejection::UnknownCommand,
        Rejection::KeyTaken,
        Rejection::RecoveryIssued,
        Rejection::NotKeyBacked,
        Rejection::RegistrationClosed,
        Rejection::JoinToken(TokenFault::Used),
        Rejection::NodeRemoved,
        Rejection::ProofTooOld,
        Rejection::LinkExpired,
        Rejection::NoMail,
        Rejection::AddressUnproven,
        Rejection::AddressChanged { until: at() },
        Rejection::Restoring,
        Rejection::SlugTaken,
        Rejection::UrlAlreadySet("u".to_owned()),
        Rejection::ClusterInUse,
        Rejection::GroupCycle,
        Rejection::RevocationPending,
        Rejection::ManagedElsewhere,
        Rejection::ProviderDenied(crate::federation::Denial::NoEmail),
        Rejection::IdentityTaken,
        Rejection::LastCredential,
        Rejection::NoSmsGateway,
        Rejection::SmsLimit { seconds: 300, is_of_account: true },
        Rejection::PlanChanged,
        Rejection::WouldLockOut("text".to_owned()),
        Rejection::ExpiryPending,
        Rejection::ResourceCycle,
        Rejection::ResourceHasChildren,
        Rejection::TooManyAncestors,
        Rejection::DeniedByPolicy(super::access_policies::policy().name),
        Rejection::NetworkInUse(super::access_policies::policy().name),
        Rejection::StepUpByPolicy {
            assurance: crate::openid::assurance::Assurance::Passkey,
            max_age: Some(crate::Lifetime::from_secs(300)),
        },
    ]
}

pub(super) fn nouns() -> Vec<Noun> {
    vec![
        Noun::Account,
        Noun::User,
        Noun::ServiceAccount,
        Noun::ApiKey,
        Noun::Role,
        Noun::Session,
        Noun::SigningKey,
        Noun::Node,
        Noun::JoinToken,
        Noun::Group,
        Noun::Client,
        Noun::DeviceRequest,
        Noun::Factor,
        Noun::Mail,
        Noun::Invitation,
        Noun::Device,
        Noun::Webhook,
        Noun::Binding,
        Noun::Directory,
        Noun::Provider,
        Noun::Identity,
        Noun::Import,
        Noun::Provisioning,
        Noun::ProvisionedUser,
        Noun::Resource,
        Noun::TenantToken,
        Noun::Network,
        Noun::AccessPolicy,
        Noun::Alert,
    ]
}

pub(super) fn token_faults() -> Vec<TokenFault> {
    vec![TokenFault::Unknown, TokenFault::Used, TokenFault::Expired]
}
