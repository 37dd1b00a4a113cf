//! Replaces the placeholders in commands about SAML and LDAP by what a node would read or generate.

use uuid::Uuid;

use super::super::steps::AS_IT_IS;
use super::super::world::World;
use super::steps::{LDAP, reference};
use crate::directory::DirectoryCommand;
use crate::directory::ldap::{Change, LdapProof, LdapSourceCommand, directory_id, sync};
use crate::federation::{FederationCommand, ProviderRef, Step, provider};
use crate::ldap::LdapCommand;
use crate::rows::tables;
use crate::saml::SamlCommand;
use crate::saml::key::Owner;
use crate::session::Proof;
use crate::{AccountId, Action, GroupId, ProviderUid, UserId, user};

pub(in crate::tests::properties) fn fill_in(world: &World, account: AccountId, action: &mut Action) {
    let mut node = Node { world, account, ids: Vec::new() };
    if let Action::OpenSession(new) = action {
        node.prove(&mut new.proof);
    } else if let Action::Ldap(LdapCommand::Bind(bind)) = action {
        node.prove(&mut bind.proof);
    } else if let Action::LdapSource(command) = action {
        node.sync(command);
    } else if let Action::Federation(FederationCommand::CreateProvider(new)) = action {
        new.uid = ProviderUid::new(node.generate_id());
    } else if let Action::Federation(FederationCommand::RefreshCertificates { provider, version, .. }) =
        action
    {
        node.resolve_version(provider, version);
    } else if let Action::Federation(
        FederationCommand::UpdateProvider { provider, .. }
        | FederationCommand::DeleteProvider { provider }
        | FederationCommand::AddIdentity { provider, .. }
        | FederationCommand::RecordRejection { provider, .. },
    )
    | Action::Saml(
        SamlCommand::AddFirstKey { owner: Owner::Provider(provider), .. }
        | SamlCommand::AddKey { owner: Owner::Provider(provider), .. }
        | SamlCommand::ActivateKey { owner: Owner::Provider(provider), .. }
        | SamlCommand::DeleteKey { owner: Owner::Provider(provider), .. }
        | SamlCommand::WarnOfExpiry { owner: Owner::Provider(provider), .. },
    ) = action
    {
        provider.uid = node.uid_of(provider);
    } else if let Action::Directory(
        DirectoryCommand::SetUserManager { directory: Some(id), .. }
        | DirectoryCommand::SetGroupManager { directory: Some(id), .. },
    ) = action
    {
        *id = directory_id(node.uid_of(&reference(LDAP)));
    }
}

struct Node<'n> {
    world: &'n World,
    account: AccountId,
    /// The new IDs in this command.
    ids: Vec<Uuid>,
}

impl Node<'_> {
    fn prove(&mut self, proof: &mut Proof) {
        if let Proof::Password { user, revision: revision @ AS_IT_IS } = proof {
            let found = user::find_password(&self.world.rows, self.account, *user).unwrap();
            *revision = found.map_or(0, |row| row.revision);
        } else if let Proof::Ldap(proof) = proof {
            self.bind(proof);
        } else if let Proof::Provider(proof) = proof {
            let assertion = &mut proof.assertion;
            self.resolve_version(&mut assertion.provider, &mut assertion.saml_version);
            assertion.verified_at = self.world.at;
            if let Step::Callback { new_user, .. } = &mut proof.step {
                *new_user = UserId::new(self.unused(*new_user.uuid()));
            }
        }
    }

    fn bind(&self, proof: &mut LdapProof) {
        let found = user::find(&self.world.rows, self.account, proof.user).unwrap();
        proof.epoch = found.map_or(0, |row| row.value.epoch);
        proof.provider = self.uid_of(&reference(LDAP));
    }

    fn sync(&mut self, command: &mut LdapSourceCommand) {
        let uid = self.uid_of(&reference(LDAP));
        let provider = match command {
            LdapSourceCommand::RequestSync { provider, .. }
            | LdapSourceCommand::ReportStale { provider }
            | LdapSourceCommand::ScheduleSync { provider }
            | LdapSourceCommand::AcquireBindLease { provider, .. }
            | LdapSourceCommand::RecordBind { provider, .. }
            | LdapSourceCommand::ReleaseBindLease { provider, .. }
            | LdapSourceCommand::RecordPasswordChange { provider, .. } => provider,
            LdapSourceCommand::Store { provider, read_at, changes }
            | LdapSourceCommand::StoreFrom { provider, read_at, changes, .. } => {
                *read_at = self.world.at;
                for change in changes {
                    if let Change::User { new_id, .. } = change {
                        *new_id = UserId::new(self.unused(*new_id.uuid()));
                    } else if let Change::Group { new_id, .. } = change {
                        *new_id = GroupId::new(self.unused(*new_id.uuid()));
                    }
                }
                provider
            }
            LdapSourceCommand::FinishSync { provider, run, .. }
            | LdapSourceCommand::FinishSyncWithLosses { provider, run, .. } => {
                *run = sync::find(&self.world.rows, self.account, uid).unwrap().map_or(0, |last| last.id);
                provider
            }
            LdapSourceCommand::MigratePassword { provider, proof, .. } => {
                self.bind(proof);
                provider
            }
        };
        provider.uid = uid;
    }

    fn uid_of(&self, named: &ProviderRef) -> ProviderUid {
        let found = provider::find(&self.world.rows, self.account, &named.id).unwrap();
        found.map_or(named.uid, |row| row.value.uid)
    }

    fn resolve_version(&self, named: &mut ProviderRef, version: &mut u64) {
        let Some(row) = provider::find(&self.world.rows, self.account, &named.id).unwrap() else { return };
        named.uid = row.value.uid;
        if let Some(saml) = row.value.saml().filter(|_| *version == AS_IT_IS) {
            *version = saml.version;
        }
    }

    /// The ID from the pool if it is free, so that other commands find the new user or group.
    fn unused(&mut self, of_pool: Uuid) -> Uuid {
        let (rows, key) = (&self.world.rows, of_pool.as_bytes());
        let is_used = self.ids.contains(&of_pool)
            || tables::USER.has(rows, self.account, key)
            || tables::GROUP.has(rows, self.account, key);
        let id = if is_used { self.generate_id() } else { of_pool };
        self.ids.push(id);
        id
    }

    fn generate_id(&self) -> Uuid {
        Uuid::from_u64_pair(self.world.rows.revision, self.ids.len() as u64)
    }
}
