//! What [organizations](crate::domain::organization) need from a node: keys for their SCIM clients, DNS lookups, and a bound on the
//! requests that they cause.

mod dns;
mod domains;
#[cfg(feature = "fuzzing")]
pub(crate) mod fuzzing;

use super::slots::{Slot, Slots};
use super::users::MintedKey;
use super::{App, Caller, Done, Failure, Request};
use crate::auth::mint::{ApiKeyForm, Mint};
use crate::domain::organization::Change;
use crate::domain::{AccountId, ApiKeyId, GroupId, Label, Lifetime, ServiceId};

/// The requests to providers and DNS servers that are under way for organizations. Customers choose those servers, so they get
/// none of the account's own slots.
#[derive(Debug, Default)]
pub(super) struct RequestSlots {
    of_all: Slots<SLOTS_OF_ALL>,
    of_one: Slots<SLOTS_OF_ONE, (AccountId, GroupId)>,
}

const SLOTS_OF_ALL: usize = 512;
const SLOTS_OF_ONE: usize = 32;

impl RequestSlots {
    /// `None` if too many requests are waiting.
    pub(super) fn take(
        &self,
        account: AccountId,
        organization: GroupId,
    ) -> Option<(Slot<(AccountId, GroupId)>, Slot)> {
        Some((self.of_one.take((account, organization))?, self.take_shared(account)?))
    }

    /// Only a slot of all organizations.
    pub(super) fn take_shared(&self, account: AccountId) -> Option<Slot> {
        self.of_all.take(account)
    }
}

impl App {
    /// Creates a SCIM client of an organization, with its first key.
    pub async fn create_organization_directory(
        &self,
        caller: &Caller,
        organization: GroupId,
        name: Label,
        request: &Request,
    ) -> Result<(ServiceId, MintedKey, Done), Failure> {
        let mut mint = self.mint(request)?;
        let directory = ServiceId::new(mint.uuid()?);
        let (key, shown) = self.new_directory_key(caller.account(), &mint_key(&mut mint)?, None, None);

        let action = Change::CreateDirectory { directory, name, key }.to(organization);
        Ok((directory, shown, self.execute(&caller.command(request, Vec::new(), action), request).await?))
    }

    pub async fn add_organization_directory_key(
        &self,
        caller: &Caller,
        organization: GroupId,
        directory: ServiceId,
        label: Option<Label>,
        lifetime: Option<Lifetime>,
        request: &Request,
    ) -> Result<(MintedKey, Done), Failure> {
        let minted = mint_key(&mut self.mint(request)?)?;
        let (key, shown) = self.new_directory_key(caller.account(), &minted, label, lifetime);

        let action = Change::AddDirectoryKey { directory, key }.to(organization);
        Ok((shown, self.execute(&caller.command(request, Vec::new(), action), request).await?))
    }
}

fn mint_key(mint: &mut Mint) -> Result<MintedKey, Failure> {
    Ok(MintedKey { id: ApiKeyId::new(mint.uuid()?), key: mint.api_key(ApiKeyForm::Prefixed)? })
}
