//! What users, a help desk and an operator do.

use serde_json::json;
use uuid::Uuid;

use super::{World, account, change_client, client, email, new_user, user};
use crate::app::provisioning::worker::Host;
use crate::domain::openid::access::{self, AccessChanges};
use crate::domain::openid::client::ClientSetting;
use crate::domain::openid::options::ClientOption;
use crate::domain::openid::redirect::RedirectUri;
use crate::domain::provisioning::ProvisioningCommand;
use crate::domain::restore::{NewPart, RestoredRow, WholeRestore};
use crate::domain::role::NewRole;
use crate::domain::rows::prefix_of;
use crate::domain::saml::SamlCommand;
use crate::domain::saml::application::SamlSetting;
use crate::domain::saml::session::{SessionIndex, SignIn};
use crate::domain::session::{Grant, NewRefresh, NewSession, Proof, TokenProfile};
use crate::domain::{
    self, Action, Actor, Lifetime, Permission, Principal, Rejection, Reply, RestoreId, RoleName, SecretHash,
    SessionId,
};

/// The number of a user who may change users, but not provisioning.
pub(super) const HELP_DESK: usize = 2_000_000;
const WIKI_URL: &str = "https://wiki.example.com/saml";

impl World {
    pub(super) fn create_help_desk(&self) {
        let role = RoleName::parse("desk").unwrap();
        let permissions = [Permission::parse("iam:users:write").unwrap()].into();
        self.must(Action::CreateRole(NewRole { name: role.clone(), description: None, permissions }));
        self.must(Action::CreateUser(new_user(HELP_DESK, "desk@x.test")));
        self.must(Action::AssignRole { principal: Principal::User(user(HELP_DESK)), role });
    }

    pub(super) fn try_as(&self, number: usize, action: Action) -> Result<Reply, Rejection> {
        let session = self.open_session(number)?;
        self.node.apply(
            account(),
            Actor::SignedIn { principal: Principal::User(user(number)), session },
            action,
        )
    }

    /// Signs the user in to the application.
    pub(super) fn sign_in(&self, number: usize) -> Result<Reply, Rejection> {
        if access::of(&self.node.view(), account(), &client())?.is_none() {
            // SAML requires a rule.
            let everyone = AccessChanges { everyone: Some(true), ..AccessChanges::default() };
            self.must(change_client(ClientSetting::Option(ClientOption::Access(Some(everyone)))));
        }

        let acs_url = RedirectUri::parse(WIKI_URL).unwrap();
        let settings = vec![
            SamlSetting::EntityId(Some(WIKI_URL.to_owned())),
            SamlSetting::AcsUrls(vec![acs_url.clone()]),
        ];
        self.must(change_client(ClientSetting::Option(ClientOption::Saml(Some(settings)))));

        let browser = self.open_session(number)?;
        let index = SessionIndex { session: SessionId::new(self.draw_id()), nonce: Uuid::max() };
        self.try_to(Action::Saml(SamlCommand::SignIn(SignIn {
            index,
            client: client(),
            browser,
            acs_url,
            scopes: Vec::new(),
        })))
    }

    /// Creates an account with the user's email address and another name, as an application does at a sign-in.
    pub(super) fn insert_own_account(&self, number: usize) -> String {
        let remote_id = self.application.insert_user(&format!("user{number}"));
        self.application.set_attribute(&remote_id, "emails", json!([{"value": email(number)}]));
        remote_id
    }

    /// An application that lists this account shows that it hides none.
    pub(super) fn insert_inactive(&self, name: &str) {
        self.application.set_attribute(&self.application.insert_user(name), "active", json!(false));
    }

    pub(super) fn confirm_hold(&self, number: usize) {
        let remote_id = self.evidence_of(number).hold.unwrap().remote_id;
        self.must(Action::Provisioning(ProvisioningCommand::ConfirmLink {
            client: client(),
            user: user(number),
            remote_id,
        }));
    }

    pub(super) fn back_up(&self) -> Vec<RestoredRow> {
        let view = self.node.view();
        let prefix = prefix_of(account());
        let rows = view.scan(&prefix, None);
        rows.map(|row| RestoredRow { key: row.key()[prefix.len()..].to_vec(), value: row.value().to_vec() })
            .collect()
    }

    pub(super) fn restore(&self, backup: &[RestoredRow]) {
        let id = RestoreId::new(self.draw_id());
        let mut whole = WholeRestore { id, parts: 0, rows: backup.len() as u64, backup: 1 };

        self.must(Action::BeginRestore { id });
        for rows in backup.chunks(200) {
            self.must(Action::RestoreRows(NewPart { id, number: whole.parts, rows: rows.to_vec() }));
            whole.parts += 1;
        }
        self.must(Action::FinishRestore(whole));
    }

    fn open_session(&self, number: usize) -> Result<SessionId, Rejection> {
        let password = domain::user::find_password(&self.node.view(), account(), user(number))?;
        let revision = password.ok_or(Rejection::BadCredentials)?.revision;
        let id = self.draw_id();
        let lifetime = Lifetime::from_secs(3_600);

        let new = NewSession {
            id: SessionId::new(id),
            proof: Proof::Password { user: user(number), revision },
            refresh: NewRefresh::Fixed(SecretHash::new(id.as_bytes().repeat(2).try_into().unwrap())),
            lifetime,
            grant: Grant { profile: TokenProfile::Browser, ..Grant::native(lifetime) },
        };
        self.node.apply(account(), Actor::Anonymous, Action::OpenSession(new))?;
        Ok(SessionId::new(id))
    }

    /// Another one after each command.
    fn draw_id(&self) -> Uuid {
        Uuid::from_u128(self.node.log.lock().unwrap().proposals)
    }
}
