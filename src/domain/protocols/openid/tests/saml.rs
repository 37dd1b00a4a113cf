//! The rules for the SAML settings of a client, its keys and its sessions.

use super::*;
use crate::openid::access::AccessChanges;
use crate::openid::mapping::Source;
use crate::openid::options::{ClientOption, Options};
use crate::openid::redirect::RedirectUri;
use crate::saml::application::{self, Attribute, NameIdFormat, Refresh, Saml, SamlSetting};
use crate::saml::key::{self as saml_key, Owner};
use crate::saml::session::{self as saml_session, SessionIndex, SignIn};
use crate::saml::{Certificate, SamlCommand};
use crate::{GroupId, SamlKeyId};

const DAY: u64 = 86_400 * SECOND;

fn url(path: &str) -> RedirectUri {
    RedirectUri::parse(&format!("https://orders.example.com/{path}")).unwrap()
}

fn saml(settings: Vec<SamlSetting>) -> ClientSetting {
    ClientSetting::Option(ClientOption::Saml(Some(settings)))
}

fn admitting(users: &[u128]) -> ClientSetting {
    let users = Some(users.iter().copied().map(user).collect());
    ClientSetting::Option(ClientOption::Access(Some(AccessChanges { users, ..AccessChanges::default() })))
}

fn owner() -> Owner {
    Owner::Client(orders())
}

fn key_id(number: u8) -> SamlKeyId {
    SamlKeyId::new(Uuid::from_u128(number.into()))
}

fn new_key(number: u8) -> saml_key::NewKey {
    let (certificate, private) = (Certificate(vec![number]), Sealed::new(vec![number]));
    saml_key::NewKey { id: key_id(number), certificate, private, expires_at: Timestamp(100 * DAY) }
}

fn index(number: u128) -> SessionIndex {
    SessionIndex { session: session(number), nonce: Uuid::from_u128(number + 1_000) }
}

impl World {
    fn with_saml() -> Self {
        let settings = vec![
            SamlSetting::EntityId(Some("urn:orders".to_owned())),
            SamlSetting::AcsUrls(vec![url("acs")]),
        ];
        Self::new(vec![admitting(&[2]), saml(settings)])
    }

    fn saml(&mut self, command: SamlCommand) -> Result<Reply, Rejection> {
        self.execute(Actor::System, Action::Saml(command))
    }

    fn set_up(&mut self, setting: ClientSetting) -> Result<Reply, Rejection> {
        self.system(OpenIdCommand::UpdateClient { client: orders(), settings: vec![setting] })
    }

    fn assert(&mut self, id: u128, browser: u128, acs: &str) -> Result<Reply, Rejection> {
        let (browser, acs_url) = (session(browser), url(acs));
        self.saml(SamlCommand::SignIn(SignIn {
            index: index(id),
            client: orders(),
            browser,
            acs_url,
            scopes: Vec::new(),
        }))
    }

    /// The numbers of the keys, the active one first.
    fn saml_keys(&self) -> Vec<u8> {
        saml_key::list(&self.rows, account(), &owner())
            .unwrap()
            .iter()
            .map(|key| key.certificate.0[0])
            .collect()
    }

    fn participants(&self, browser: u128) -> Vec<SessionIndex> {
        let found = saml_session::participants(&self.rows, account(), session(browser), Timestamp(self.now));
        found.unwrap().into_iter().map(|own| own.index).collect()
    }
}

#[test]
fn settings_that_cannot_work_are_rejected_by_their_field() {
    let mut world = World::with_saml();
    let attribute = |name: &str, if_group| {
        SamlSetting::Attributes(vec![Attribute {
            name: Label::parse(name).unwrap(),
            source: Source::Id,
            if_group,
        }])
    };
    for (setting, field) in [
        (ClientSetting::Option(ClientOption::Access(None)), "access"),
        (ClientSetting::Grants(vec![client::GrantType::AuthorizationCode]), "grant_types"),
        (saml(vec![SamlSetting::EntityId(Some(String::new()))]), "saml.entity_id"),
        (saml(vec![SamlSetting::RelayState(Some("x".repeat(2_049)))]), "saml.relay_state"),
        (saml(vec![SamlSetting::AcsUrls(vec![url("a"); 51])]), "saml.acs_urls"),
        (saml(vec![SamlSetting::AcsIndexes(vec![1, 1])]), "saml.acs_indexes"),
        (saml(vec![SamlSetting::RequiresSignedRequests(true)]), "saml.require_signed_requests"),
        (saml(vec![SamlSetting::Encrypts(true)]), "saml.encrypt"),
        (saml(vec![attribute(" ", None)]), "saml.attributes"),
        (saml(vec![attribute("role", Some(GroupId::new(Uuid::nil())))]), "saml.attributes"),
    ] {
        let rejection = world.set_up(setting).unwrap_err();
        assert!(format!("{rejection:?}").contains(&format!("\"{field}\"")), "{field}: {rejection:?}");
    }
}

#[test]
fn an_acs_url_keeps_its_index_when_the_list_changes() {
    let urls = |paths: &[&str]| SamlSetting::AcsUrls(paths.iter().copied().map(url).collect());
    let counted = Saml::default().with(vec![urls(&["a", "b"])]);
    assert_eq!(counted.indexed_acs_urls().collect::<Vec<_>>(), [(&url("a"), 0), (&url("b"), 1)]);
    let indexed = counted.with(vec![SamlSetting::AcsIndexes(vec![5, 2]), urls(&["c", "b"])]);
    assert_eq!(indexed.indexed_acs_urls().collect::<Vec<_>>(), [(&url("c"), 6), (&url("b"), 2)]);
}

#[test]
fn only_changes_that_reveal_more_require_step_up() {
    let certificates = |numbers: &[u8]| {
        SamlSetting::Certificates(numbers.iter().map(|one| Certificate(vec![*one])).collect())
    };
    let strict = vec![
        SamlSetting::AcsUrls(vec![url("a"), url("b")]),
        certificates(&[1, 2]),
        SamlSetting::RequiresSignedRequests(true),
        SamlSetting::Encrypts(true),
    ];
    let before = Options::default().with(&[admitting(&[2]), saml(strict)]);
    for (setting, is_wider) in [
        (SamlSetting::AcsUrls(vec![url("b")]), false),
        (SamlSetting::AcsUrls(vec![url("c")]), true),
        (certificates(&[2]), false),
        (certificates(&[3]), true),
        (certificates(&[]), true),
        (SamlSetting::EntityId(Some("urn:other".to_owned())), true),
        (SamlSetting::MetadataUrl(Some(url("metadata"))), true),
        (SamlSetting::RequiresSignedRequests(false), true),
        (SamlSetting::Encrypts(false), true),
        (SamlSetting::NameId(NameIdFormat::Email), true),
        (SamlSetting::Attributes(Vec::new()), true),
        (SamlSetting::Session(Lifetime::from_secs(60)), false),
    ] {
        assert_eq!(
            before.with(&[saml(vec![setting.clone()])]).is_wider_than(&before),
            is_wider,
            "{setting:?}"
        );
    }
}

#[test]
fn a_key_signs_only_when_it_is_activated_and_goes_with_its_settings() {
    let mut world = World::with_saml();
    let first = |number| SamlCommand::AddFirstKey { owner: owner(), key: new_key(number) };
    let add = |number| SamlCommand::AddKey { owner: owner(), key: new_key(number) };
    let delete = |number| SamlCommand::DeleteKey { owner: owner(), key: key_id(number) };
    assert_eq!(
        (world.saml(first(1)), world.saml(first(9))),
        (Ok(Reply::Changed(true)), Ok(Reply::Changed(false)))
    );
    world.saml(add(2)).unwrap();
    world.saml(add(3)).unwrap();
    assert!(matches!(world.saml(add(4)), Err(Rejection::LimitReached { limit: 3, .. })));
    assert_eq!(world.saml_keys(), [1, 2, 3]);
    assert!(matches!(world.saml(delete(1)), Err(Rejection::Invalid { .. })));
    world.saml(SamlCommand::ActivateKey { owner: owner(), key: key_id(3) }).unwrap();
    world.saml(delete(1)).unwrap();
    assert_eq!(world.saml_keys(), [3, 2]);

    world.set_up(saml(vec![SamlSetting::IsIdpInitiated(true)])).unwrap();
    assert_eq!(world.saml_keys(), [3, 2]);
    world.set_up(ClientSetting::Option(ClientOption::Saml(None))).unwrap();
    assert_eq!(world.saml_keys(), [0_u8; 0]);
    assert!(matches!(world.saml(first(5)), Err(Rejection::NotFound(_))));
}

#[test]
fn each_expiry_warning_is_given_once() {
    let mut world = World::with_saml();
    world.saml(SamlCommand::AddFirstKey { owner: owner(), key: new_key(1) }).unwrap();
    for (day, due) in [(39, None), (40, Some(60)), (92, None), (93, Some(7)), (200, None)] {
        let key = saml_key::active(&world.rows, account(), &owner()).unwrap().unwrap();
        assert_eq!(key.due_warning(Timestamp(day * DAY)), due, "day {day}");
        if let Some(days) = due {
            let warning = SamlCommand::WarnOfExpiry { owner: owner(), key: key.id, days };
            assert_eq!(world.saml(warning.clone()), Ok(Reply::Changed(true)));
            assert_eq!(world.saml(warning), Ok(Reply::Changed(false)));
        }
    }
}

#[test]
fn published_certificates_replace_the_stored_ones_but_never_remove_them() {
    let mut world = World::with_saml();
    world.set_up(saml(vec![SamlSetting::MetadataUrl(Some(url("metadata")))])).unwrap();
    let mut refresh = |path: &str, entity_id: &str, certificates: &[u8]| {
        let reply = world.saml(SamlCommand::RefreshCertificates(Refresh {
            client: orders(),
            metadata_url: url(path),
            entity_id: entity_id.to_owned(),
            certificates: certificates.iter().map(|one| Certificate(vec![*one])).collect(),
            encryption_certificate: None,
        }));
        let stored = application::of(&world.rows, account(), &orders()).unwrap().unwrap().certificates;
        (reply.is_ok(), stored.iter().map(|one| one.0[0]).collect::<Vec<_>>())
    };
    assert_eq!(refresh("metadata", "urn:orders", &[1]), (true, vec![1]));
    assert_eq!(refresh("metadata", "urn:orders", &[2, 3]), (true, vec![2, 3]));
    assert_eq!(refresh("earlier", "urn:orders", &[4]), (true, vec![2, 3]));
    assert_eq!(refresh("metadata", "urn:other", &[4]), (false, vec![2, 3]));
    assert_eq!(refresh("metadata", "urn:orders", &[]), (false, vec![2, 3]));
}

#[test]
fn the_log_decides_whether_a_sign_in_is_still_allowed() {
    let mut world = World::with_saml();
    world.sign_in(1, 1);
    world.sign_in(2, 2);
    assert_eq!(world.assert(10, 1, "acs"), Err(Rejection::BadCredentials), "the root user is not admitted");
    assert_eq!(world.assert(10, 2, "removed"), Err(Rejection::BadCredentials));
    assert!(is_opened(&world.assert(10, 2, "acs")) && world.is_live(10));
    assert_eq!(world.assert(10, 2, "acs"), Err(Rejection::IdTaken));
    world.execute(Actor::System, Action::EndSession { session: session(2) }).unwrap();
    assert!(!world.is_live(10));
    assert_eq!(world.assert(11, 2, "acs"), Err(Rejection::BadCredentials));
}

#[test]
fn a_logout_reaches_the_first_session_until_it_is_confirmed_or_expires() {
    let mut world = World::with_saml();
    world.sign_in(2, 1);
    world.sign_in(2, 2);
    for (id, browser) in [(10, 1), (11, 1), (12, 2)] {
        world.assert(id, browser, "acs").unwrap();
    }
    assert_eq!(SessionIndex::parse(&index(10).to_string()), Some(index(10)));
    let guessed = SessionIndex { nonce: Uuid::nil(), ..index(10) };
    assert_eq!(world.saml(SamlCommand::ConfirmLogout(guessed)), Ok(Reply::Changed(false)));
    assert_eq!(world.participants(1), [index(10)]);
    world.saml(SamlCommand::ConfirmLogout(index(10))).unwrap();
    assert_eq!((world.participants(1), world.participants(2)), (Vec::new(), vec![index(12)]));

    world.now += DAY;
    assert_eq!(world.participants(2), []);
    for _ in 0..2 {
        world.set_up(admitting(&[2])).unwrap();
    }
    assert_eq!(tables::SAML_SESSION.count(&world.rows, account(), &[], 9), 0);
}

#[test]
fn assertions_name_one_session_until_it_is_revoked_or_the_name_id_changes() {
    let mut world = World::with_saml();
    world.set_up(saml(vec![SamlSetting::Session(Lifetime::from_secs(60))])).unwrap();
    world.sign_in(2, 1);
    world.assert(19, 1, "acs").unwrap();
    world.assert(18, 1, "acs").unwrap();
    world.now += 120 * SECOND;
    assert_eq!(world.participants(1), [index(19)], "the application may ignore `SessionNotOnOrAfter`");
    assert!(world.is_live(19) && !world.is_live(18));

    world.set_up(saml(vec![SamlSetting::NameId(NameIdFormat::Transient)])).unwrap();
    world.assert(17, 1, "acs").unwrap();
    world.assert(16, 1, "acs").unwrap();
    assert_eq!(world.participants(1), [index(17)]);
    world.execute(Actor::System, Action::EndSession { session: session(17) }).unwrap();
    world.assert(15, 1, "acs").unwrap();
    assert_eq!(world.participants(1), [index(15)]);
}

#[test]
fn assertions_name_one_session_after_the_sso_session_is_shortened() {
    let mut world = World::with_saml();
    world.sign_in(2, 1);
    let shorter = crate::sign_in::SignInSetting::SessionLifetime(Lifetime::from_secs(300));
    world.execute(Actor::System, Action::ChangeSignIn(vec![shorter])).unwrap();

    for id in [10, 11] {
        world.now += SECOND;
        world.assert(id, 1, "acs").unwrap();
        assert_eq!(world.participants(1), [index(10)]);
    }
}

#[test]
fn only_a_newer_encryption_certificate_replaces_the_stored_one() {
    let (mut world, certificate) = (World::with_saml(), |number| Certificate(vec![number]));
    let encrypting = |number| vec![SamlSetting::EncryptionCertificate(Some(certificate(number)))];
    world.set_up(saml(vec![SamlSetting::MetadataUrl(Some(url("metadata")))])).unwrap();
    world.set_up(saml(encrypting(9))).unwrap();
    for (published, recipient) in [(None, 9), (Some(2), 2), (Some(1), 1)] {
        let refresh = Refresh {
            client: orders(),
            metadata_url: url("metadata"),
            entity_id: "urn:orders".to_owned(),
            certificates: vec![certificate(1)],
            encryption_certificate: published.map(certificate),
        };
        world.saml(SamlCommand::RefreshCertificates(refresh)).unwrap();
        let stored = application::of(&world.rows, account(), &orders()).unwrap().unwrap();
        assert_eq!(stored.recipient_certificate(), Some(&certificate(recipient)));
    }
    let [saved, current] = [1, 2].map(|number| Saml::default().with(encrypting(number)));
    assert_eq!(saved.with_certificates_of(current.clone()), current, "after a restore");
}
