//! Samples of federated credentials.

use super::openid::client_id;
use super::samples::{at, label, session, uuid};
use crate::Lifetime;
use crate::federation::ProviderUrl;
use crate::openid::OpenIdCommand;
use crate::openid::federated::{
    CredentialRef, FederatedCredential, FederatedCredentialId, IssuerKeys, NewFederatedCredential, Trust,
    Workload, WorkloadIssuer,
};
use crate::openid::session::Program;

fn id() -> FederatedCredentialId {
    FederatedCredentialId(uuid(0xc2))
}

fn url() -> ProviderUrl {
    ProviderUrl::parse("issuer", "https://ci.example").unwrap()
}

fn trust() -> Trust {
    Trust {
        label: label(),
        issuer: WorkloadIssuer::parse(url().as_str()).unwrap(),
        claims: [("sub".to_owned(), vec!["build".to_owned(), "deploy".to_owned()])].into(),
        audience: Some(label()),
        keys: IssuerKeys::At(url()),
        is_single_use: true,
    }
}

pub(super) fn keys() -> Vec<IssuerKeys> {
    vec![IssuerKeys::Discovery, IssuerKeys::At(url()), IssuerKeys::Inline("{}".to_owned())]
}

pub(super) fn reference() -> CredentialRef {
    CredentialRef { id: id(), revision: 300 }
}

pub(super) fn stored() -> FederatedCredential {
    FederatedCredential { id: id(), trust: trust(), created_at: at() }
}

pub(super) fn commands() -> Vec<OpenIdCommand> {
    let credential = NewFederatedCredential { id: id(), trust: trust() };
    let program = Program {
        session: session(),
        client: client_id(),
        subject: None,
        key: Some(label()),
        scopes: vec![label()],
        resources: vec![label(), label()],
        access: Lifetime(300),
    };

    vec![
        OpenIdCommand::AddFederatedCredential { client: client_id(), credential },
        OpenIdCommand::DeleteFederatedCredential { client: client_id(), credential: id() },
        OpenIdCommand::OpenWorkload {
            program,
            workload: Workload { credential: reference(), subject: label() },
        },
    ]
}
