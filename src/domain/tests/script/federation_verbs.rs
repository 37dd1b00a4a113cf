//! Script verbs for identity providers. The subject `2/ann` is that of an Entra user in the tenant 2.
//!
//! ```text
//! create-provider corp kind=entra tenants=1,2 domains=x create=yes link=never map=eng:staff mfa=yes exclusive=yes
//! enforce corp whole=yes exempt=ann@x,bo@x                              whom an exclusive provider binds
//! via s1 corp ann email=ann@x verified=no groups=eng mfa=yes auth=30    a callback; a new user gets the subject as its label
//! code s1 ann phone 100 after=provider                                  its second step
//! [ann a1] confirm-link s1 ann                                          links what `via s1` could not
//! [ann a1] connect s2 corp ann-there user=ann
//! ```

use std::collections::BTreeMap;

use uuid::Uuid;

use super::runner::{listed, yes_no};
use super::words::{Labels, Words, sealed, session_id};
use crate::audit::{self, Trail};
use crate::directory::{DirectoryChanges, DirectoryCommand};
use crate::federation::failure::RejectedResponse;
use crate::federation::{
    AssertedEmail, Assertion, FederationCommand, GroupMapping, LinkPolicy, NewProvider, OAuthChanges,
    OAuthKind, ProtocolChanges, ProviderChanges, ProviderFlag, ProviderId, ProviderKind, ProviderOptions,
    ProviderProof, ProviderRef, ProviderUrl, SamlChanges, Step, Wanted, failure, identity, provider, routing,
};
use crate::rows::tables;
use crate::saml::Certificate;
use crate::saml::application::Binding;
use crate::session::{self, Proof};
use crate::{
    AccountId, Action, Email, Label, Principal, ProviderUid, Read, Timestamp, factor, openid, operator, user,
};

/// What the provider said, by the session that the callback names.
pub(super) type Assertions = BTreeMap<String, Assertion>;

/// The action of the line, if it is about providers.
pub(super) fn action(
    words: &Words<'_>,
    labels: &mut Labels,
    assertions: &mut Assertions,
    (rows, account, at): (&dyn Read, AccountId, Timestamp),
) -> Option<Action> {
    let (first, second) = (words.at(1), words.at(2));
    let named = |labels: &mut Labels, id: &str| reference(words, labels, rows, account, id);
    let command = match words.verb() {
        "create-provider" => FederationCommand::create_provider(new_provider(words, labels), options(words)),
        "update-provider" => {
            let changes = changes(words, labels);
            FederationCommand::update_provider(named(labels, first), changes, options(words))
        }
        "enforce" => FederationCommand::UpdateProviderWithFlags {
            provider: named(labels, first),
            changes: Box::default(),
            options: None,
            flags: enforcement(words),
        },
        "delete-provider" => FederationCommand::DeleteProvider { provider: named(labels, first) },
        "sweep-providers" => FederationCommand::ContinueSweep,
        "provider-fails" => {
            FederationCommand::RecordFailure { provider: named(labels, first), detail: second.to_owned() }
        }
        "reject-response" => {
            let rejected = RejectedResponse::new(second).with(words.at(3), words.at(4));
            FederationCommand::RecordRejection { provider: named(labels, first), rejected }
        }
        "refresh-certificates" => FederationCommand::RefreshCertificates {
            provider: named(labels, first),
            version: version(words),
            certificates: certificates(words).expect("certificates"),
        },
        "add-identity" => {
            let (provider, subject) = (named(labels, second), subject(words.at(3)));
            FederationCommand::AddIdentity { user: labels.user(first), provider, subject }
        }
        "remove-identity" => {
            let ProviderRef { id, uid } = named(labels, second);
            let identity = identity::id_of(uid, &subject(words.at(3)));
            FederationCommand::RemoveIdentity { user: labels.user(first), provider: id, identity }
        }
        "connect" => {
            let assertion = Box::new(assertion(words, named(labels, second), at));
            let user = labels.user(words.option("user").expect("a user"));
            FederationCommand::Connect { user, attempt: session_id(first), assertion }
        }
        "confirm-link" => {
            let assertion = Box::new(assertions[first].clone());
            FederationCommand::Confirm { user: labels.user(second), attempt: session_id(first), assertion }
        }
        "via" => {
            let assertion = assertion(words, named(labels, second), at);
            assertions.insert(first.to_owned(), assertion.clone());
            let wanted = match words.option("want") {
                Some("mfa") => Wanted::Mfa,
                Some(_) => Wanted::OwnFactor,
                None => Wanted::Nothing,
            };
            let step =
                Step::Callback { new_user: labels.user(words.option("new").unwrap_or(words.at(3))), wanted };
            let proof = Proof::Provider(Box::new(ProviderProof { assertion, step }));
            return Some(Action::OpenSession(words.new_session(labels, proof)));
        }
        "directory-provider" => {
            let provider = Some(Some(*named(labels, second).uid.uuid()));
            let changes = DirectoryChanges { name: None, provider, trusted_domains: None, passwords: None };
            return Some(Action::Directory(DirectoryCommand::Update {
                directory: labels.service(first),
                changes,
            }));
        }
        _ => return None,
    };
    Some(Action::Federation(command))
}

/// A second step together with the assertion of its callback, if it had one.
pub(super) fn continued(words: &Words<'_>, assertions: &Assertions, action: Action) -> Action {
    let Some(assertion) = assertions.get(words.at(1)).filter(|_| words.option("after").is_some()) else {
        return action;
    };
    let Action::OpenSession(mut new) = action else { return action };
    new.proof = new.proof.after_provider(assertion.clone());
    Action::OpenSession(new)
}

/// The reply to a query, if it is about providers.
pub(super) fn answer(
    words: &Words<'_>,
    labels: &mut Labels,
    rows: &dyn Read,
    account: AccountId,
    at: Timestamp,
) -> Option<String> {
    let (first, id) = (words.at(1), labels.user(words.at(1)));
    let found = || user::existing(rows, account, id).unwrap();
    let (in_session, or_none) = (session_id(words.at(2)), |text: Option<String>| listed(text.into_iter()));
    Some(match words.verb() {
        "providers" => {
            listed(provider::list(rows, account).unwrap().iter().map(|row| row.value.id.to_string()))
        }
        "identities" => {
            let all = identity::of_user(rows, account, id).unwrap();
            listed(all.iter().map(|(one, provider)| format!("{}:{}", provider.id, one.subject)))
        }
        "identity-rows" => {
            let count = tables::IDENTITY.count(rows, account, &[], usize::MAX);
            assert_eq!(tables::IDENTITY_OWNER.count(rows, account, &[], usize::MAX), count);
            count.to_string()
        }
        "signed-in" => {
            let live = session::live(rows, account, session_id(first), at).ok();
            or_none(live.map(|live| labels.principal_name(&live.session.principal)))
        }
        "last-failure" => {
            let uid = reference(words, labels, rows, account, first).uid;
            or_none(failure::of(rows, account, uid).unwrap().map(|last| last.detail))
        }
        "exclusive-for" => {
            let found = routing::list_for_email(rows, account, first).unwrap();
            or_none(found.iter().find(|one| one.is_exclusive).map(|one| one.id.to_string()))
        }
        "claimed" => yes_no(openid::email::is_claimed(rows, account, &found()).unwrap()),
        "first-name" => or_none(found().first_name.map(String::from)),
        "has-recent-factor" => yes_no(factor::has_recent_factor(rows, account, id, in_session, at).unwrap()),
        "operates-in" => {
            yes_no(operator::rights_in(rows, account, &Principal::User(id), in_session).unwrap().is_some())
        }
        "detail-of" => {
            let records = audit::list(rows, account, Trail::Acts, 0, usize::MAX).unwrap();
            or_none(records.into_iter().rfind(|record| record.action == first).map(|record| record.detail))
        }
        _ => return None,
    })
}

/// The provider with this ID now, or with `uid=` an earlier one.
fn reference(
    words: &Words<'_>,
    labels: &mut Labels,
    rows: &dyn Read,
    account: AccountId,
    id: &str,
) -> ProviderRef {
    let id = ProviderId::parse(id).unwrap();
    match provider::find(rows, account, &id).unwrap().filter(|_| words.option("uid").is_none()) {
        Some(row) => row.value.reference(),
        None => ProviderRef { uid: uid(words, labels, id.as_str()), id },
    }
}

fn uid(words: &Words<'_>, labels: &mut Labels, id: &str) -> ProviderUid {
    ProviderUid::new(*labels.factor(words.option("uid").unwrap_or(id)).uuid())
}

fn new_provider(words: &Words<'_>, labels: &mut Labels) -> NewProvider {
    let (id, kind) = (words.at(1), ProviderKind::named(words.option("kind").unwrap_or("oidc")).unwrap());
    let protocol = match kind {
        ProviderKind::Ldap => panic!("`directory::ldap` has its own tests"),
        ProviderKind::OAuth(kind) => ProtocolChanges::OAuth(new_oauth(words, kind)),
        ProviderKind::Saml => ProtocolChanges::Saml(SamlChanges {
            sso_url: ProviderUrl::parse_with_query("sso_url", "https://idp.example/sso?id=1").ok(),
            ..saml_changes(words)
        }),
    };
    let settings =
        ProviderChanges { name: Some(label(id)), protocol: Some(protocol), ..changes(words, labels) };
    NewProvider { id: ProviderId::parse(id).unwrap(), uid: uid(words, labels, id), kind, settings }
}

fn new_oauth(words: &Words<'_>, kind: OAuthKind) -> OAuthChanges {
    let issuer = words.option("issuer").or((kind == OAuthKind::Oidc).then_some("https://idp.example"));
    OAuthChanges {
        issuer: issuer.filter(|url| *url != "none").map(|url| ProviderUrl::parse("issuer", url).unwrap()),
        api_url: words.option("api").map(|url| ProviderUrl::parse("api_url", url).unwrap()),
        client_id: Some(label("conclave")),
        secret: Some(sealed("old")),
        ..oauth_changes(words)
    }
}

fn oauth_changes(words: &Words<'_>) -> OAuthChanges {
    OAuthChanges {
        team_id: words.label("team"),
        key_id: words.label("key"),
        scopes: list(words, "scopes"),
        tenants: list(words, "tenants")
            .map(|all| all.iter().map(|one| label(&tenant(one.as_str()))).collect()),
        ..OAuthChanges::default()
    }
}

/// `options=post`, `options=structured`, or `options=none` for the defaults.
fn options(words: &Words<'_>) -> Option<ProviderOptions> {
    words.option("options").map(|option| ProviderOptions {
        sso_binding: if option == "post" { Binding::Post } else { Binding::Redirect },
        has_structured_groups: option == "structured",
    })
}

fn enforcement(words: &Words<'_>) -> Vec<ProviderFlag> {
    let covers = words.option("whole").map(|text| ProviderFlag::CoversDomains(text == "yes"));
    let routed = words.option("routed").map(|text| ProviderFlag::Routed(text == "yes"));
    let exempt = list(words, "exempt")
        .map(|all| ProviderFlag::Exempt(all.iter().map(|one| Email::parse(one.as_str()).unwrap()).collect()));
    [covers, routed, exempt].into_iter().flatten().collect()
}

fn saml_changes(words: &Words<'_>) -> SamlChanges {
    let url = |text| ProviderUrl::parse("metadata_url", text).ok();
    SamlChanges {
        entity_id: words.option("entity").map(str::to_owned),
        subject_attribute: words.label("subject").map(Some),
        metadata_url: words.option("metadata").map(url),
        certificates: certificates(words),
        ..SamlChanges::default()
    }
}

fn certificates(words: &Words<'_>) -> Option<Vec<Certificate>> {
    Some(list(words, "certificates")?.iter().map(|name| Certificate(name.as_str().into())).collect())
}

fn version(words: &Words<'_>) -> u64 {
    words.option("version").map_or(0, |number| number.parse().unwrap())
}

fn changes(words: &Words<'_>, labels: &mut Labels) -> ProviderChanges {
    let flag = |name: &str| words.option(name).map(|text| text == "yes");
    let groups = list(words, "map").map(|entries| {
        let entries = entries.iter().map(|entry| entry.as_str().split_once(':').expect("VALUE:GROUP"));
        GroupMapping {
            claim: label("groups"),
            map: entries.map(|(value, group)| (label(value), labels.group(group))).collect(),
        }
    });
    let oauth = Some(oauth_changes(words)).filter(|changes| *changes != OAuthChanges::default());
    let saml = Some(saml_changes(words)).filter(|changes| *changes != SamlChanges::default());
    ProviderChanges {
        is_enabled: flag("enabled"),
        protocol: oauth.map(ProtocolChanges::OAuth).or(saml.map(ProtocolChanges::Saml)),
        domains: list(words, "domains"),
        creates_users: flag("create"),
        link: words.option("link").map(|name| LinkPolicy::named(name).unwrap()),
        updates_profile: flag("profile"),
        groups,
        trusts_mfa: flag("mfa"),
        is_exclusive: flag("exclusive"),
        ..ProviderChanges::default()
    }
}

/// `auth` and `age` are seconds before now: the provider's `auth_time`, and when the token was verified.
fn assertion(words: &Words<'_>, provider: ProviderRef, at: Timestamp) -> Assertion {
    let ago = |name: &str| {
        words.option(name).map(|seconds| Timestamp(at.0 - 1_000 * seconds.parse::<u64>().unwrap()))
    };
    let is_verified = words.option("verified") != Some("no");
    Assertion {
        email: words.option("email").map(|text| AssertedEmail::new(Email::parse(text).unwrap(), is_verified)),
        hosted_domain: words.label("hd"),
        user_name: words.option("upn").map(str::to_owned),
        first_name: words.label("first"),
        groups: list(words, "groups").unwrap_or_default(),
        has_mfa: words.option("mfa").is_some(),
        authenticated_at: ago("auth"),
        saml_version: version(words),
        ..Assertion::new(provider, subject(words.at(3)), ago("age").unwrap_or(at))
    }
}

fn subject(text: &str) -> String {
    text.split_once('/')
        .map_or_else(|| text.to_owned(), |(number, object)| format!("{}/{object}", tenant(number)))
}

fn tenant(text: &str) -> String {
    text.parse().map_or_else(|_| text.to_owned(), |number| Uuid::from_u128(number).to_string())
}

fn list(words: &Words<'_>, option: &str) -> Option<Vec<Label>> {
    Some(words.option(option)?.split(',').filter(|text| !text.is_empty()).map(label).collect())
}

fn label(text: &str) -> Label {
    Label::parse(text).unwrap()
}
