//! Script verbs for the review of credentials, and for the credentials of clients.
//!
//! ```text
//! job-secret deploy s1, revoke-job-secret deploy s1, link-job deploy robot
//! job-keys deploy a,b            a key set with these keys
//! job-api deploy iam:*           `api_access.user`
//! job-uris deploy a,b            redirect URIs on these hosts; `job-prefixes` likewise
//! job-redirects deploy           -> https://a/,https://b/
//! job-credentials deploy         -> keys,secret
//! authorship svc:robot           -> api_key:hal,public_keys:unknown!    `!` marks a risk
//! ```

use super::runner::listed;
use super::words::{Labels, Words, api_key, secret};
use crate::credential::machine::MachineCredential;
use crate::credential::{CredentialCommand, authorship};
use crate::openid::OpenIdCommand;
use crate::openid::client::{self, ClientId, ClientKeys, ClientSetting};
use crate::openid::options::ClientOption;
use crate::openid::prefix;
use crate::openid::redirect::RedirectUri;
use crate::openid::secret::{self as secrets, ClientSecretId, NewClientSecret};
use crate::purge::PurgeCommand;
use crate::sign_in::SignInSetting;
use crate::{AccountId, Action, Permission, Read, Timestamp};

pub(super) fn action(words: &Words<'_>, labels: &mut Labels) -> Option<Action> {
    let client = || ClientId::parse(words.at(1)).unwrap();
    let secret_id = || ClientSecretId(*api_key(words.at(2)).uuid());
    let update =
        |setting| Action::OpenId(OpenIdCommand::UpdateClient { client: client(), settings: vec![setting] });
    let uris = || -> Vec<_> {
        words.at(2).split(',').map(|host| RedirectUri::parse(&format!("https://{host}/")).unwrap()).collect()
    };
    let is_on = words.at(1) == "on";

    Some(match words.verb() {
        "review-manual-grants" => Action::ChangeSignIn(vec![SignInSetting::ReviewManualGrants(is_on)]),
        "mfa-for-resource-roles" => Action::ChangeSignIn(vec![SignInSetting::MfaForResourceRoles(is_on)]),
        "confirm-credentials" => {
            Action::Credential(CredentialCommand::Confirm(labels.principal(words.at(1))))
        }
        "continue-review" => Action::Purge(PurgeCommand::Continue),
        "link-job" => update(ClientSetting::ActsAs(Some(labels.service(words.at(2))))),
        "job-keys" => {
            let keys: Vec<_> = words.at(2).split(',').map(|key| format!("{key:_<43}")).collect();
            update(ClientSetting::Keys(ClientKeys::Inline(format!("{keys:?}"))))
        }
        "job-uris" => update(ClientSetting::RedirectUris(uris())),
        "job-prefixes" => update(ClientSetting::Option(ClientOption::RedirectPrefixes(uris()))),
        "job-api" => {
            let permissions = words.at(2).split(',').map(|text| Permission::parse(text).unwrap()).collect();
            update(ClientSetting::Option(ClientOption::ApiUser(Some(permissions))))
        }
        "job-secret" => {
            let secret = NewClientSecret { id: secret_id(), hash: secret(words.at(2)) };
            Action::OpenId(OpenIdCommand::AddSecret { client: client(), secret })
        }
        "revoke-job-secret" => {
            Action::OpenId(OpenIdCommand::RevokeSecret { client: client(), secret: secret_id() })
        }
        _ => return None,
    })
}

pub(super) fn answer(
    words: &Words<'_>,
    labels: &mut Labels,
    rows: &dyn Read,
    account: AccountId,
    at: Timestamp,
) -> Option<String> {
    Some(match words.verb() {
        "job-credentials" => {
            let id = ClientId::parse(words.at(1)).unwrap();
            let has_keys = client::find(rows, account, &id).unwrap().unwrap().value.keys != ClientKeys::None;
            let found = secrets::list(rows, account, &id).unwrap();
            listed(found.iter().map(|_| "secret").chain(has_keys.then_some("keys")).map(str::to_owned))
        }
        "job-redirects" => {
            let id = ClientId::parse(words.at(1)).unwrap();
            let uris = client::find(rows, account, &id).unwrap().unwrap().value.redirect_uris;
            let prefixes = prefix::of(rows, account, &id).unwrap().redirect;
            listed(uris.iter().chain(&prefixes).map(|uri| uri.as_str().to_owned()))
        }
        "authorship" => {
            let found = authorship::list(rows, account, labels.principal(words.at(1)), at).unwrap();
            listed(found.iter().map(|one| {
                let names = one.authors.principals.iter().map(|author| labels.principal_name(author));
                let names = listed(names.chain(one.authors.has_unknown.then(|| "unknown".to_owned())));
                let kind = one.credential.map_or("user", MachineCredential::kind);
                format!("{kind}:{names}{}", if one.is_at_risk { "!" } else { "" })
            }))
        }
        _ => return None,
    })
}
