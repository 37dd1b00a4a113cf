//! Short sequences of commands that depend on each other, and that random commands hardly ever complete.

use uuid::Uuid;

use super::super::pools::{self, session};
use super::super::steps::{AS_IT_IS, By, Step};
use super::super::{resources, workloads};
use super::company::{App, Company, Idp, MONTH, Team, acme, find_provider, hash_of, label, signed_in};
use super::moves::Staff;
use super::writers;
use crate::account::Reopening;
use crate::binding::{BindingKey, Grantee, Target};
use crate::condition::{Condition, ConditionCommand};
use crate::console::ConsoleCommand;
use crate::credential::CredentialCommand;
use crate::directory::DirectoryCommand;
use crate::directory::ldap::LdapSourceCommand;
use crate::federation::FederationCommand;
use crate::federation::failure::RejectedResponse;
use crate::hook::activity::Report;
use crate::hook::values::{HookValues, SessionValues};
use crate::hook::{HeaderChange, Hook, HookCommand, HookSettings, NewHook};
use crate::mail::ItemId;
use crate::mail::link::{self, LinkCommand, Purpose};
use crate::mail::outbox::{self, MailCommand, Outcome};
use crate::mail::text::{MailText, TextKind};
use crate::openid::OpenIdCommand;
use crate::openid::client::ClientId;
use crate::openid::federated::CredentialRef;
use crate::openid::redirect::RedirectUri;
use crate::openid::secret::{ClientSecretId, NewClientSecret, SecretTerms};
use crate::password_source::{PasswordSource, SourceKind};
use crate::provisioning::orphans::OrphanResult;
use crate::provisioning::{
    Entry, Evidence, Hold, HoldReason, Progress, ProvisioningChanges, ProvisioningCommand, ProvisioningUrl,
    Record, Token, UserLink,
};
use crate::saml::application::Refresh;
use crate::saml::key::{NewKey, Owner, WARNING_DAYS};
use crate::saml::session::{SessionIndex, SignIn};
use crate::saml::{Certificate, SamlCommand};
use crate::service::{Client, NewApiKey, NewServiceAccount};
use crate::sign_in::{Kind, SignInSetting};
use crate::sms::{Gateway, PhoneNumber, Prefix, Protocol, SmsCommand};
use crate::webhook::{OptionChanges, WebhookCommand, WebhookUrl};
use crate::{
    Action, Actor, ApiKeyId, Email, PasswordHash, ProvisioningId, SamlKeyId, Sealed, ServiceId, SessionId,
    Timestamp, UserName, WebhookId,
};

#[derive(Clone, Copy, Debug)]
pub(super) enum Chore {
    ServiceAccount,
    ClientSecrets,
    Connections,
    Provisioning,
    Jobs,

    Emails,
    WrongCode,
    CloseAndReopen,
}

pub(super) fn phone() -> PhoneNumber {
    PhoneNumber::parse("+447700900123").unwrap()
}

pub(super) fn allow_sms() -> [Action; 2] {
    let gateway = Gateway {
        protocol: Protocol::Http,
        url: WebhookUrl::parse("https://sms.example.com").unwrap(),
        secret: Some(Sealed::new(vec![1])),
        prefixes: [Prefix::parse("+44").unwrap()].into(),
        daily_limit: 1_000,
    };
    let kinds = SignInSetting::Kinds([Kind::Totp, Kind::Passkey, Kind::Sms].into());
    [Action::Sms(SmsCommand::SetGateway(gateway)), Action::ChangeSignIn(vec![kinds])]
}

/// No guard may read a hook: it only restricts, outside `apply`.
fn use_hook(session: Uuid, expires_at: Timestamp) -> Vec<Action> {
    let Hook { name: hook, settings, secret, .. } = crate::tests::golden::hooks::hook();
    let settings = HookSettings { applications: None, ..settings };
    let claimed = HookValues { json: r#"{"roles": ["admin"]}"#.to_owned(), state_since: expires_at };
    let values = SessionValues { by_hook: [(hook.clone(), claimed)].into(), expires_at };

    let commands = [
        HookCommand::Set(Box::new(NewHook {
            name: hook.clone(),
            settings,
            header: HeaderChange::Keep,
            secret: secret.clone(),
        })),
        HookCommand::ReplaceSecret { hook: hook.clone(), secret },
        HookCommand::Test { hook: hook.clone() },
        HookCommand::StoreValues { session: SessionId::new(session), values },
        HookCommand::Report(vec![(hook.clone(), Report::default())]),
        HookCommand::Delete { hook },
    ];
    commands.map(Action::Hook).into()
}

/// No guard may read a condition: sessions and tokens do not depend on one.
fn use_condition() -> Vec<Action> {
    let sample = crate::tests::golden::conditions::condition();
    let never = Condition { any: vec![sample.tests().last().cloned().into_iter().collect()], ..sample };
    [ConditionCommand::Set(never.clone()), ConditionCommand::Delete(never.name)].map(Action::Condition).into()
}

impl Chore {
    pub(super) const ALL: [Self; 8] = [
        Self::ServiceAccount,
        Self::ClientSecrets,
        Self::Connections,
        Self::Provisioning,
        Self::Jobs,
        Self::Emails,
        Self::WrongCode,
        Self::CloseAndReopen,
    ];
}

impl Company {
    pub(super) fn run_chore(&mut self, seat: usize, chore: Chore) {
        let ids = [self.draw_id(), self.draw_id()];
        let actions = match chore {
            Chore::ServiceAccount => use_service_account(ids),
            Chore::ClientSecrets => {
                self.run_workload(ids);
                rotate_client_secrets(ids)
            }
            Chore::Connections => {
                [self.maintain_connections(ids), use_hook(ids[0], self.world.at.plus(MONTH)), use_condition()]
                    .concat()
            }
            Chore::Provisioning => self.provision_portal(seat, ProvisioningId::new(ids[0])),
            Chore::Jobs => return self.run_jobs(),
            Chore::Emails => return self.set_up_emails(),
            Chore::WrongCode => return self.enter_wrong_code(seat),
            Chore::CloseAndReopen => {
                let reopening = Reopening {
                    email: Email::parse("root0@x").ok(),
                    password: Some(self.draw_password(Staff::Administrator.confidant(), pools::user(0))),
                };
                vec![Action::DeleteUser { user: pools::user(0) }, Action::ReopenAccount(reopening)]
            }
        };
        for action in actions {
            self.run_as_anybody(action);
        }
    }

    /// As the administrator, or else as the cluster.
    pub(super) fn run_as_anybody(&mut self, action: Action) {
        if self.run_as(Staff::Administrator, action.clone()).is_err() {
            drop(self.run(&Actor::System, action));
        }
    }

    fn run_workload(&mut self, [first, second]: [Uuid; 2]) {
        let (client, service) = (ClientId::parse("pipeline").unwrap(), ServiceId::new(first));
        let credential = workloads::new_credential(0);
        let id = credential.id;
        self.run_as_anybody(create_robot(first));
        self.run_as_anybody(Action::OpenId(workloads::create_client(client.clone(), service)));
        self.run_as_anybody(Action::OpenId(OpenIdCommand::AddFederatedCredential {
            client: client.clone(),
            credential,
        }));

        let reference = CredentialRef { id, revision: self.world.rows.revision };
        let grant = workloads::open_workload(client.clone(), SessionId::new(second), reference);
        drop(self.run(&Actor::System, Action::OpenId(grant)));

        for action in [
            Action::OpenId(OpenIdCommand::DeleteFederatedCredential {
                client: client.clone(),
                credential: id,
            }),
            Action::OpenId(OpenIdCommand::DeleteClient { client }),
            Action::DeleteServiceAccount { service },
        ] {
            self.run_as_anybody(action);
        }
    }

    fn provision_portal(&self, seat: usize, id: ProvisioningId) -> Vec<Action> {
        let client = || App::Portal.id();
        let user = self.seats[seat].user;
        let url = ProvisioningUrl::parse("https://portal.example.com/scim").unwrap();
        let changes = ProvisioningChanges {
            url: Some(url.clone()),
            token: Some(Token { url, sealed: Sealed::new(vec![1]) }),
            groups: Some(vec![Team::Employees.id()]),
            ..ProvisioningChanges::default()
        };
        let progress = Progress::Deactivating { since: self.world.at };
        let users = vec![Entry {
            id: user,
            revision: None,
            link: Some(UserLink { progress, ..UserLink::new("owner".to_owned()) }),
        }];

        let hold = Some(Hold { reason: HoldReason::Match, remote_id: "1".to_owned(), since: self.world.at });
        let held = vec![Entry { id: user, revision: None, link: Some(UserLink::new("owner".to_owned())) }];

        let commands = [
            ProvisioningCommand::Set { client: client(), id, changes: changes.clone() },
            ProvisioningCommand::SetAndVouch { client: client(), id, changes, rejects_duplicates: true },
            ProvisioningCommand::Record(Record {
                client: client(),
                id,
                users,
                groups: Vec::new(),
                status: None,
            }),
            ProvisioningCommand::Notify { client: client() },
            ProvisioningCommand::Sync { client: client() },
            ProvisioningCommand::ForgetUser { client: client(), user },
            ProvisioningCommand::RecordWithEvidence {
                record: Record { client: client(), id, users: held, groups: Vec::new(), status: None },
                evidence: [(user, Evidence { hold, ..Evidence::default() })].into(),
            },
            ProvisioningCommand::ConfirmLink { client: client(), user, remote_id: "1".to_owned() },
            ProvisioningCommand::DeactivateOrphans { client: client(), id, remote_ids: vec!["2".to_owned()] },
            ProvisioningCommand::RecordOrphans {
                client: client(),
                id,
                results: vec![("2".to_owned(), OrphanResult::Skipped)],
            },
            ProvisioningCommand::Delete { client: client() },
        ];
        commands.map(Action::Provisioning).into()
    }

    fn maintain_connections(&self, [first, second]: [Uuid; 2]) -> Vec<Action> {
        let (rows, expires_at) = (&self.world.rows, self.world.at.plus(MONTH));
        let url = WebhookUrl::parse("https://old.example.com/token").unwrap();
        let source = PasswordSource {
            kind: SourceKind::OAuth,
            url,
            client_id: Some("migration".to_owned()),
            client_secret: None,
            until: expires_at,
        };
        let share = BindingKey {
            grantee: Grantee::Group(Team::Employees.id()),
            on: Target::parse("record/1").unwrap(),
            role: pools::role(2),
        };
        let owner = Owner::Provider(find_provider(rows, "okta"));
        let key = |id| NewKey {
            id: SamlKeyId::new(id),
            certificate: Certificate(vec![1]),
            private: Sealed::new(vec![1]),
            expires_at,
        };

        vec![
            Action::Credential(CredentialCommand::SetSource(source)),
            Action::Sms(SmsCommand::SendTest { message: first, to: phone() }),
            Action::Directory(DirectoryCommand::Report {
                directory: writers::scim(),
                error: Some("409".to_owned()),
            }),
            Action::Federation(FederationCommand::RecordFailure {
                provider: find_provider(rows, Idp::Oidc.id()),
                detail: "timeout".to_owned(),
            }),
            share.clone().create(None).unwrap(),
            share.delete(),
            resources::set("record/1", &["folder/1"]),
            resources::delete("record/1"),
            resources::set("record/2", &[]),
            resources::delete_with_bindings("record/2"),
            Action::Saml(SamlCommand::AddFirstKey { owner: owner.clone(), key: key(first) }),
            Action::Saml(SamlCommand::AddKey { owner: owner.clone(), key: key(second) }),
            Action::Saml(SamlCommand::ActivateKey { owner: owner.clone(), key: SamlKeyId::new(second) }),
            Action::Saml(SamlCommand::WarnOfExpiry {
                owner: owner.clone(),
                key: SamlKeyId::new(second),
                days: WARNING_DAYS[0],
            }),
            Action::Saml(SamlCommand::DeleteKey { owner, key: SamlKeyId::new(first) }),
        ]
    }

    /// For the providers, the application and the webhook of the world, which fills in the placeholders.
    fn run_jobs(&mut self) {
        let (saml, ldap) = (find_provider(&self.world.rows, "okta"), find_provider(&self.world.rows, "corp"));
        let (partner, certificates) = ("https://partner.example/saml", vec![Certificate(vec![9])]);
        let refresh = Refresh {
            client: ClientId::parse("client-0").unwrap(),
            metadata_url: RedirectUri::parse(partner).unwrap(),
            entity_id: partner.to_owned(),
            certificates: certificates.clone(),
            encryption_certificate: None,
        };
        let sign_in = SignIn {
            index: SessionIndex { session: SessionId::new(self.draw_id()), nonce: Uuid::max() },
            client: refresh.client.clone(),
            browser: session(5),
            acs_url: refresh.metadata_url.clone(),
            scopes: Vec::new(),
        };
        let webhook = WebhookId::new(Uuid::nil());
        let changes = OptionChanges { has_denials: Some(true), ..OptionChanges::default() };
        let mail = ItemId { revision: 0, number: 0 };

        for action in [
            Action::Saml(SamlCommand::SignIn(sign_in)),
            Action::Saml(SamlCommand::RefreshCertificates(refresh)),
            Action::Federation(FederationCommand::RecordRejection {
                provider: saml.clone(),
                rejected: RejectedResponse::new("rule"),
            }),
            Action::Federation(FederationCommand::RefreshCertificates {
                provider: saml,
                version: AS_IT_IS,
                certificates,
            }),
            Action::LdapSource(LdapSourceCommand::ScheduleSync { provider: ldap.clone() }),
            Action::LdapSource(LdapSourceCommand::RequestSync {
                provider: ldap.clone(),
                is_dry_run: false,
                is_confirmed: false,
            }),
            Action::LdapSource(LdapSourceCommand::FinishSync {
                provider: ldap,
                run: AS_IT_IS,
                report: Box::default(),
            }),
            Action::Console(ConsoleCommand::Webhooks(WebhookCommand::SetHeader { webhook, header: None })),
            Action::Console(ConsoleCommand::Webhooks(WebhookCommand::Replay { webhook, from: 1, to: 5 })),
            Action::Console(ConsoleCommand::Webhooks(WebhookCommand::SetOptions { webhook, changes })),
            Action::Console(ConsoleCommand::Webhooks(WebhookCommand::Test { webhook })),
            Action::Link(LinkCommand::AskRegistration {
                email: Email::parse("jobs@x").unwrap(),
                language: None,
            }),
            Action::Mail(MailCommand::RecordResults(vec![(mail, Outcome::Refused { answer: label("550") })])),
            Action::Mail(MailCommand::Retry { mail }),
            Action::Link(LinkCommand::Invite {
                emails: vec![Email::parse("guest@x").unwrap()],
                roles: Vec::new(),
                language: None,
            }),
            Action::Link(LinkCommand::Uninvite { invitation: mail }),
            Action::RehashPassword {
                user: pools::user(2),
                password: PasswordHash::new("rehashed".to_owned()),
            },
        ] {
            self.take(&Step { account: 0, by: By::System, wait_ms: 0, action, expect: None });
        }
    }

    fn set_up_emails(&mut self) {
        // This user of the world has `*` and a confirmed address.
        let by = signed_in(pools::user(1), session(1));
        let text = MailText { subject: "Hi".to_owned(), text: "{{link}}".to_owned() };
        let email = Email::parse("support@corp").unwrap();
        for action in [
            Action::Mail(MailCommand::Test { language: None }),
            Action::Mail(MailCommand::TryText {
                kind: TextKind::parse("invitation").unwrap(),
                language: label("en"),
                text,
            }),
            Action::Link(LinkCommand::AskSupport { email, language: None }),
        ] {
            drop(self.run(&by, action));
        }

        if let Some(mail) = outbox::list(&self.world.rows, acme(), None, 1).unwrap().pop() {
            drop(self.run(&Actor::Anonymous, Action::Link(LinkCommand::ConfirmSupport { link: mail.id })));
        }
    }

    fn enter_wrong_code(&mut self, seat: usize) {
        let (user, by) = (pools::user(1), signed_in(pools::user(1), session(1)));
        let email = Email::parse(&format!("typo{seat}@x")).unwrap();
        drop(self.run(&by, Action::Link(LinkCommand::AskAddress { user, email, language: None })));

        if let Some((link, _)) =
            link::newest(&self.world.rows, acme(), user, Purpose::Address, self.world.at).unwrap()
        {
            drop(self.run(&by, Action::Link(LinkCommand::RefuseCode { user, link })));
        }
    }
}

fn new_api_key(id: Uuid) -> NewApiKey {
    NewApiKey { id: ApiKeyId::new(id), hash: hash_of(&id), label: None, lifetime: MONTH }
}

fn create_robot(id: Uuid) -> Action {
    Action::CreateServiceAccount(NewServiceAccount {
        id: ServiceId::new(id),
        name: UserName::parse("robot").unwrap(),
        roles: Vec::new(),
        key: new_api_key(id),
        client: None,
    })
}

fn use_service_account([first, second]: [Uuid; 2]) -> Vec<Action> {
    let service = ServiceId::new(first);
    vec![
        create_robot(first),
        Action::AddApiKey { service, key: new_api_key(second) },
        Action::RevokeApiKey { service, key: ApiKeyId::new(first) },
        Action::SetClient {
            service,
            client: Client { title: label("Robot"), audiences: Vec::new(), token_lifetime: None },
        },
        Action::SetServiceStatus { service, active: false },
        Action::DeleteServiceAccount { service },
    ]
}

fn rotate_client_secrets([first, second]: [Uuid; 2]) -> Vec<Action> {
    let secret = |id| NewClientSecret { id: ClientSecretId(id), hash: hash_of(&id) };
    let terms = SecretTerms { label: None, lifetime: Some(MONTH) };
    let commands = [
        OpenIdCommand::AddSecret { client: App::Portal.id(), secret: secret(first) },
        OpenIdCommand::AddSecretOnTerms { client: App::Portal.id(), secret: secret(second), terms },
        OpenIdCommand::RevokeSecret { client: App::Portal.id(), secret: ClientSecretId(first) },
    ];
    commands.map(Action::OpenId).into()
}
