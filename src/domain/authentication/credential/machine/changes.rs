//! Records the caller as the author of the machine credentials that a command has written.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use super::{Machine, MachineAuthors, MachineCredential, client_in};
use crate::authority::Caller;
use crate::credential::origin::{self, AuthorSet, sources};
use crate::guard::Diff;
use crate::openid::client::{self, ClientId, ClientKeys};
use crate::rows::Table;
use crate::rows::tables::{self, KEY_AUTHORS, MACHINE_AUTHORS};
use crate::{Context, Lifetime, Read, Rejection, ServiceId, level};

/// What a command has done to the credentials of one machine.
pub(crate) struct MachineChange {
    /// `None` if it did not exist. It differs from `after` if a client has another service account now.
    before: Option<Machine>,
    after: Option<Machine>,
    written: BTreeSet<MachineCredential>,
    /// Whether a new key set still has a key of the old one.
    keeps_public_key: bool,
}

/// The longest lifetime of an access token.
const TOKEN_LIFETIME: Lifetime = Lifetime::from_secs(86_400);
/// The shortest public key has 32 bytes, which are 43 characters in a JWK.
const MIN_KEY_CHARS: usize = 43;

pub(crate) fn find_changes(diff: &Diff<'_>) -> Result<Vec<MachineChange>, Rejection> {
    let mut changes = find_in_services(diff)?;
    changes.extend(find_in_clients(diff)?);
    Ok(changes)
}

pub(crate) fn record_authors(context: &mut Context<'_>, changes: &[MachineChange]) -> Result<(), Rejection> {
    if changes.is_empty() {
        return Ok(());
    }

    let caller = origin::of_caller(context)?;
    for change in changes {
        change.record(context, &caller)?;
    }
    if context.level < level::INDEPENDENCE {
        return Ok(());
    }

    let mut holders = AuthorSet::default();
    if let Caller::SignedIn { principal, .. } = *context.caller {
        holders = origin::with_key_holders(context, principal)?;
    }
    changes.iter().try_for_each(|change| change.record_key_authors(context, &holders))
}

fn find_in_services(diff: &Diff<'_>) -> Result<Vec<MachineChange>, Rejection> {
    let service_in = |key: &[u8]| {
        key.first_chunk().map(|id| ServiceId::new(Uuid::from_bytes(*id))).ok_or(Rejection::Damaged)
    };

    let mut touched = BTreeMap::<ServiceId, BTreeSet<MachineCredential>>::new();
    for change in diff.of(&tables::API_KEY)? {
        if let Some(key) = change.after {
            let written = key.revoked_at.is_none().then_some(MachineCredential::ApiKey(key.id));
            touched.entry(service_in(&change.key)?).or_default().extend(written);
        }
    }
    for change in diff.of(&tables::SERVICE)?.iter().filter(|one| one.is_removed()) {
        touched.entry(service_in(&change.key)?).or_default();
    }

    let changes = touched.into_iter().map(|(id, written)| MachineChange {
        before: Some(Machine::Service(id)),
        after: tables::SERVICE
            .has(diff.after, diff.account, id.uuid().as_bytes())
            .then_some(Machine::Service(id)),
        written,
        keeps_public_key: false,
    });
    Ok(changes.collect())
}

fn find_in_clients(diff: &Diff<'_>) -> Result<Vec<MachineChange>, Rejection> {
    let mut touched = BTreeMap::<ClientId, BTreeSet<MachineCredential>>::new();
    for change in diff.of(&tables::CLIENT_SECRET)? {
        let written = change.after.map(|secret| MachineCredential::Secret(secret.id));
        touched.entry(client_in(&change.key)?).or_default().extend(written);
    }
    for change in diff.of(&tables::FEDERATED_CREDENTIAL)? {
        let written = change.after.map(|credential| MachineCredential::Federated(credential.id));
        touched.entry(client_in(&change.key)?).or_default().extend(written);
    }

    let mut overlapping = BTreeSet::new();
    for change in diff.of(&tables::OPENID_CLIENT)? {
        let before = change.before.map(|client| (client.keys, client.acts_as));
        let after = change.after.map(|client| (client.keys, client.acts_as));
        if before == after {
            continue;
        }

        let id = client_in(&change.key)?;
        let old_keys = before.unwrap_or_default().0;
        let new_keys = after.unwrap_or_default().0;
        if share_key(&old_keys, &new_keys) {
            overlapping.insert(id.clone());
        }
        touched
            .entry(id)
            .or_default()
            .extend((old_keys != new_keys).then_some(MachineCredential::PublicKeys));
    }

    let mut changes = Vec::new();
    for (id, written) in touched {
        let machine_in = |rows: &dyn Read| -> Result<Option<Machine>, Rejection> {
            Ok(client::find(rows, diff.account, &id)?
                .map(|row| Machine::Client(row.value.id, row.value.acts_as)))
        };
        changes.push(MachineChange {
            before: machine_in(&diff.before())?,
            after: machine_in(diff.after)?,
            written,
            keeps_public_key: overlapping.contains(&id),
        });
    }
    Ok(changes)
}

/// The domain parses no JSON, so any long string in both sets counts as a key. An error only keeps an author.
fn share_key(old: &ClientKeys, new: &ClientKeys) -> bool {
    let (ClientKeys::Inline(old), ClientKeys::Inline(new)) = (old, new) else { return false };
    old.split('"').any(|text| text.len() >= MIN_KEY_CHARS && new.contains(text))
}

impl MachineChange {
    fn record(&self, context: &mut Context<'_>, caller: &AuthorSet) -> Result<(), Rejection> {
        let earlier = self.take_authors(&MACHINE_AUTHORS, context)?;
        let Some(machine) = &self.after else { return Ok(()) };

        if let Some(id) = machine.client().filter(|_| !self.written.is_empty()) {
            sources::record_client_author(context, id)?;
        }

        let authors = self.add_caller(context, machine, earlier, caller)?;
        machine.store(&MACHINE_AUTHORS, context, &authors)
    }

    fn record_key_authors(&self, context: &mut Context<'_>, caller: &AuthorSet) -> Result<(), Rejection> {
        let earlier = self.take_authors(&KEY_AUTHORS, context)?;
        let Some(machine) = &self.after else { return Ok(()) };

        let authors = self.add_caller(context, machine, earlier, caller)?;
        machine.store(&KEY_AUTHORS, context, &authors.without_unnamed())
    }

    /// Deletes the row, because its key may change.
    fn take_authors(
        &self,
        table: &Table<MachineAuthors>,
        context: &mut Context<'_>,
    ) -> Result<MachineAuthors, Rejection> {
        let Some(before) = &self.before else { return Ok(MachineAuthors::NONE) };

        let authors = before.read_stored(table, context.rows, context.account, context.at)?;
        before.store(table, context, &MachineAuthors::NONE)?;
        Ok(authors)
    }

    fn add_caller(
        &self,
        context: &Context<'_>,
        machine: &Machine,
        mut authors: MachineAuthors,
        caller: &AuthorSet,
    ) -> Result<MachineAuthors, Rejection> {
        let mut former = std::mem::take(&mut authors.by_credential);
        for credential in machine.list_credentials(context.rows, context.account, context.at)? {
            let is_written = self.written.contains(&credential);
            let mut set = AuthorSet::default();
            if !is_written || (credential == MachineCredential::PublicKeys && self.keeps_public_key) {
                set = former.remove(&credential).unwrap_or(AuthorSet::UNKNOWN);
            }
            if is_written {
                set.merge(caller);
            }
            authors.by_credential.insert(credential, set);
        }

        for (credential, set) in former {
            let leaves_tokens =
                matches!(credential, MachineCredential::Secret(_) | MachineCredential::PublicKeys);
            if leaves_tokens && !set.principals.is_empty() {
                authors.of_tokens.merge(&set);
                authors.tokens_until = context.at.plus(TOKEN_LIFETIME);
            }
        }
        Ok(authors)
    }
}
