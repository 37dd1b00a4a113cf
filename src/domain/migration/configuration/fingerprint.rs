//! A hash of the rows that a plan depends on. It leaves out what changes all day, such as users, the members of groups, and
//! the bindings that applications create.

use serde::Serialize;
use sha2::{Digest, Sha256};

use super::{Object, ownership_of};
use crate::binding::{self, BindingKey, Filter, Grantee, Target};
use crate::group::{self, nested};
use crate::openid::{federated, secret};
use crate::rows::{encode, tables};
use crate::{AccountId, Principal, Read, Rejection, Resource, access_request, directory, service, webhook};

/// Covers the settings of the account and these objects, whether they exist or not.
pub fn fingerprint(
    rows: &dyn Read,
    account: AccountId,
    listed: &[Object],
    pruned: &[Object],
) -> Result<[u8; 32], Rejection> {
    let mut state = State { rows, account, hash: Sha256::new() };
    state.add_revision(&Resource::Settings)?;
    state.add_revision(&Resource::OpenIdSettings)?;
    // These tables have a small limit.
    state.add(&[
        crate::federation::provider::list_revisions(rows, account),
        tables::DIRECTORY.revisions(rows, account),
        tables::WEBHOOK.revisions(rows, account),
        tables::WEBHOOK_HEADER.revisions(rows, account),
        tables::MAIL_TEXT.revisions(rows, account),
        tables::SMS_GATEWAY.revisions(rows, account),
        tables::PASSWORD_SOURCE.revisions(rows, account),
    ])?;
    listed.iter().chain(pruned).try_for_each(|object| state.add_object(object))?;
    Ok(state.hash.finalize().into())
}

struct State<'r> {
    rows: &'r dyn Read,
    account: AccountId,
    hash: Sha256,
}

impl State<'_> {
    fn add_object(&mut self, object: &Object) -> Result<(), Rejection> {
        let (rows, account) = (self.rows, self.account);
        self.add(&ownership_of(rows, account, object)?)?;
        match object {
            Object::Role(name) => self.add_revision(&Resource::Role(name.clone())),
            Object::Group(id) => {
                // Not the revision, which a directory changes with each member.
                self.add(
                    &group::find(rows, account, *id)?.map(|row| (row.value.name, row.value.description)),
                )?;
                self.add(&directory::groups::manager_of(rows, account, *id)?)?;
                self.add(&nested::children_of(rows, account, *id)?)?;
                self.add(&group::members_of(rows, account, *id, None, 1)?.is_empty())?;
                // Only if it has any, so that other groups have the fingerprint of earlier releases.
                if let Some(requests) = access_request::settings::of(rows, account, *id)? {
                    self.add(&requests)?;
                }
                self.add_roles(Grantee::Group(*id))
            }
            Object::ServiceAccount(id) => {
                self.add(&service::find(rows, account, *id)?.map(|row| row.value.is_active))?;
                self.add_roles(Grantee::Principal(Principal::Service(*id)))
            }
            Object::Client(id) => {
                self.add_revision(&Resource::Client(id.clone()))?;
                self.add(&secret::list(rows, account, id)?)?;
                // One by one, so that a client without any has the fingerprint of earlier releases. They never change.
                federated::list(rows, account, id)?.iter().try_for_each(|credential| self.add(&credential.id))
            }
            Object::Provisioning(id) => self.add_revision(&Resource::Provisioning(id.clone())),
            Object::Condition(name) => self.add_revision(&Resource::Condition(name.clone())),
            Object::Hook(name) => self.add_revision(&Resource::Hook(name.clone())),
            Object::Theme(name) => self.add_revision(&Resource::Theme(name.clone())),
            Object::Network(name) => self.add_revision(&Resource::Network(name.clone())),
            Object::AccessPolicy(name) => self.add_revision(&Resource::AccessPolicy(name.clone())),
            Object::Webhook(id) => self.add(&webhook::state(rows, account, *id)?.map(|state| state.status)),
            Object::Provider(_) | Object::Directory(_) | Object::EmailTemplate(..) => Ok(()),
        }
    }

    fn add_roles(&mut self, grantee: Grantee) -> Result<(), Rejection> {
        let filter = Filter { on: Some(Target::all()), ..Filter::of_grantee(grantee) };
        let all = binding::list(self.rows, self.account, &filter, None, usize::MAX)?;
        let permanent = all.into_iter().filter(|one| one.validity.expires_at.is_none());
        self.add(&permanent.map(|one| one.key).collect::<Vec<BindingKey>>())
    }

    fn add_revision(&mut self, resource: &Resource) -> Result<(), Rejection> {
        self.add(&resource.revision(self.rows, self.account)?)
    }

    fn add(&mut self, value: &impl Serialize) -> Result<(), Rejection> {
        self.hash.update(encode(value)?);
        Ok(())
    }
}
