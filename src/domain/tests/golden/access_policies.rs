//! Samples of networks and access policies.

use super::samples::{at, group};
use super::{one, variants_of};
use crate::Lifetime;
use crate::access_policy::references::DeletedClient;
use crate::access_policy::sessions::{SessionTerms, SignInTerms};
use crate::access_policy::{
    AccessPolicy, AccessPolicyCommand, Applications, Network, PolicyName, PolicyRow, PolicyState,
    Requirement, index,
};
use crate::openid::client::ClientId;

pub(super) fn network() -> Network {
    Network::parse("office", &["203.0.113.0/24", "2001:db8::/32"]).unwrap()
}

pub(super) fn policy() -> AccessPolicy {
    AccessPolicy {
        name: PolicyName::parse("mfa-outside").unwrap(),
        applications: Applications::Listed([ClientId::parse("orders").unwrap()].into()),
        administration: true,
        except_groups: [group()].into(),
        outside: Some([network().name].into()),
        require: Some(Requirement::TwoFactors),
        max_age: Some(Lifetime::from_secs(300)),
        state: PolicyState::Enforced,
    }
}

pub(super) fn session_terms() -> SessionTerms {
    SessionTerms { addresses: ["203.0.113.7".parse().ok(), "2001:db8::7".parse().ok()], ends_at: Some(at()) }
}

pub(super) fn sign_in_terms() -> SignInTerms {
    SignInTerms { addresses: session_terms().addresses, authenticated_at: at(), expires_at: at() }
}

pub(super) fn row() -> PolicyRow {
    let deleted = DeletedClient { id: ClientId::parse("payroll").unwrap(), created_at: at() };
    PolicyRow { policy: policy(), deleted_clients: vec![deleted] }
}

pub(super) fn index_rows() -> Vec<Vec<u8>> {
    index::build(&[policy()], &[network()]).unwrap().into()
}

pub(super) fn commands() -> Vec<AccessPolicyCommand> {
    vec![
        AccessPolicyCommand::SetNetwork(network()),
        AccessPolicyCommand::DeleteNetwork(network().name),
        AccessPolicyCommand::SetPolicy(policy()),
        AccessPolicyCommand::DeletePolicy(policy().name),
        AccessPolicyCommand::Suspend,
    ]
}

pub(super) fn lines(text: &mut String) {
    variants_of("AccessPolicyCommand", &commands(), text);
    variants_of("PolicyApplications", &[Applications::All, policy().applications], text);
    variants_of("PolicyRequirement", &Requirement::ALL, text);
    variants_of("PolicyState", &PolicyState::ALL, text);
    one("AccessPolicyIndex", &index_rows(), text);
}
