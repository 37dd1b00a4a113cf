//! Script verbs for clients that act for themselves, and for their federated credentials.

use std::collections::BTreeMap;

use super::runner::listed;
use super::words::{Labels, Words, api_key, session_id};
use crate::openid::OpenIdCommand;
use crate::openid::client::{ClientId, ClientSetting, ClientType, NewClient};
use crate::openid::federated::{
    self, CredentialRef, FederatedCredentialId, IssuerKeys, NewFederatedCredential, Trust, Workload,
    WorkloadIssuer,
};
use crate::openid::session::Program;
use crate::{AccountId, Action, Label, Lifetime, Read};

/// The first word after the verb is the client: `federate deploy main claim=ref=main,v* issuer=…`, `open-workload deploy main s1`.
pub(super) fn action(
    words: &Words<'_>,
    labels: &mut Labels,
    rows: &dyn Read,
    account: AccountId,
) -> Option<Action> {
    let client = || ClientId::parse(words.at(1)).unwrap();
    let id = || FederatedCredentialId(*api_key(words.at(2)).uuid());

    Some(Action::OpenId(match words.verb() {
        "create-job" => {
            let service = words.option("service").map(|name| labels.service(name));
            let settings = vec![ClientSetting::Name(label(words.at(1))), ClientSetting::ActsAs(service)];
            let client_type =
                if words.at(2) == "public" { ClientType::Public } else { ClientType::Confidential };
            OpenIdCommand::CreateClient(NewClient { id: client(), client_type, settings, secret: None })
        }
        "delete-job" => OpenIdCommand::DeleteClient { client: client() },
        "federate" => {
            let credential = NewFederatedCredential { id: id(), trust: parse_trust(words) };
            OpenIdCommand::AddFederatedCredential { client: client(), credential }
        }
        "unfederate" => OpenIdCommand::DeleteFederatedCredential { client: client(), credential: id() },
        "open-workload" => {
            let stored = federated::list_stored(rows, account, &client()).unwrap();
            let revision = stored.iter().find(|row| row.value.id == id()).map_or(0, |row| row.revision);
            let workload =
                Workload { credential: CredentialRef { id: id(), revision }, subject: label("job") };
            OpenIdCommand::OpenWorkload { program: program(client(), words.at(3)), workload }
        }
        "open-job" => OpenIdCommand::OpenProgram(program(client(), words.at(2))),
        _ => return None,
    }))
}

/// The reply to a query, if it is about federated credentials.
pub(super) fn answer(words: &Words<'_>, rows: &dyn Read, account: AccountId) -> Option<String> {
    (words.verb() == "federated").then(|| {
        let found = federated::list(rows, account, &ClientId::parse(words.at(1)).unwrap()).unwrap();
        listed(found.iter().map(|credential| credential.trust.label.to_string()))
    })
}

fn parse_trust(words: &Words<'_>) -> Trust {
    let mut claims = BTreeMap::new();
    for claim in words.options("claim") {
        let (name, values) = claim.split_once('=').expect("claim=NAME=VALUE,VALUE");
        claims.insert(name.to_owned(), values.split(',').map(str::to_owned).collect());
    }

    Trust {
        label: label(words.option("label").unwrap_or(words.at(2))),
        issuer: WorkloadIssuer::parse(words.option("issuer").unwrap_or("https://ci.example")).unwrap(),
        claims,
        audience: words.label("audience"),
        keys: IssuerKeys::Discovery,
        is_single_use: false,
    }
}

fn program(client: ClientId, session: &str) -> Program {
    let (session, access) = (session_id(session), Lifetime::from_secs(3_600));
    Program { session, client, subject: None, key: None, scopes: Vec::new(), resources: Vec::new(), access }
}

fn label(text: &str) -> Label {
    Label::parse(text).unwrap()
}
