//! Four rows that are derived from all networks and policies of an account. Decisions search them in place, because each
//! introspection needs one.
//!
//! A policy's position is its number in the order of names. An account without policies has none of these rows.
//!
//! | row | content |
//! |---|---|
//! | [`HEAD`] | a [`Head`] |
//! | [`ADDRESSES`] | sorted: an address, and the policies for which it and all before the next one are inside |
//! | [`CLIENTS`] | sorted: a digest of a client ID, and the position of a policy that lists it |
//! | [`GROUPS`] | sorted: a group ID, and the position of a policy that exempts it |
//!
//! A restore accepts rows of at most 128 KiB. At the limits of an account, each of these stays below that.

use core::net::IpAddr;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::{
    AccessPolicy, Applications, MAX_POLICIES, Network, PolicyName, PolicyState, Requirement, network,
};
use crate::openid::client::ClientId;
use crate::rows::{check_available, encode, from_bytes, tables};
use crate::{AccountId, Context, GroupId, Lifetime, Read, Rejection, Rows};

/// A set of policies, with one bit for each position.
pub(super) type Mask = u128;

/// The properties of all policies, apart from their lists.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Head<'r> {
    pub(super) all: Mask,
    pub(super) enforced: Mask,
    pub(super) administration: Mask,
    pub(super) all_applications: Mask,
    pub(super) with_clients: Mask,
    pub(super) with_networks: Mask,
    pub(super) with_groups: Mask,
    pub(super) with_max_age: Mask,
    pub(super) deny: Mask,
    pub(super) passkey: Mask,
    pub(super) two_factors: Mask,
    /// Eight bytes for each policy.
    max_ages: &'r [u8],
    /// Separated by spaces.
    names: &'r [u8],
}

/// The row [`GROUPS`].
pub(crate) struct ExemptGroups<'r>(&'r [[u8; GROUP_BYTES + 1]]);

const HEAD: &[u8] = b"h";
const ADDRESSES: &[u8] = b"a";
const CLIENTS: &[u8] = b"c";
const GROUPS: &[u8] = b"g";

const ADDRESS_BYTES: usize = 17;
/// Two clients with the same digest would share their policies, which only restricts them.
const CLIENT_BYTES: usize = 8;
const GROUP_BYTES: usize = 16;
const MASK_BYTES: usize = 13;
const _: () = assert!(MAX_POLICIES <= 8 * MASK_BYTES);

impl Head<'_> {
    pub(super) fn name(&self, position: usize) -> Result<PolicyName, Rejection> {
        let bytes = self.names.split(|byte| *byte == b' ').nth(position).unwrap_or_default();
        PolicyName::parse(&String::from_utf8_lossy(bytes)).map_err(|_| Rejection::Damaged)
    }

    /// Only for a policy in `with_max_age`.
    pub(super) fn max_age(&self, position: usize) -> Lifetime {
        let bytes = self.max_ages.as_chunks::<8>().0.get(position);
        Lifetime(bytes.copied().map_or(0, u64::from_le_bytes))
    }
}

impl ExemptGroups<'_> {
    /// Whether any policy exempts the group, also one that only reports.
    pub(crate) fn contains(&self, group: GroupId) -> bool {
        self.select_exempting(group) != 0
    }

    pub(super) fn select_exempting(&self, group: GroupId) -> Mask {
        search_positions(self.0, group.uuid().as_bytes())
    }
}

/// Whether the account has a policy, in any state. It costs one lookup.
pub fn has_any(rows: &dyn Read, account: AccountId) -> bool {
    tables::ACCESS_POLICY_INDEX.has(rows, account, HEAD)
}

pub(crate) fn has_enforced(rows: &dyn Read, account: AccountId) -> Result<bool, Rejection> {
    Ok(read_head_for_guards(rows, account)?.enforced != 0)
}

/// Whether a policy for administration exempts one of the groups, also a policy that only reports.
pub(crate) fn exempts_from_administration(
    rows: &dyn Read,
    account: AccountId,
    mut groups: impl Iterator<Item = GroupId>,
) -> Result<bool, Rejection> {
    let head = read_head_for_guards(rows, account)?;
    let policies = head.administration & head.with_groups;
    if policies == 0 {
        return Ok(false);
    }

    let exempt = read_groups(rows, account)?;
    Ok(groups.any(|group| (exempt.select_exempting(group) & policies) != 0))
}

/// Guards also run during a restore, in which [`read_head`] fails.
fn read_head_for_guards(rows: &dyn Read, account: AccountId) -> Result<Head<'_>, Rejection> {
    let bytes = read(rows, account, HEAD)?;
    if bytes.is_empty() { Ok(Head::default()) } else { from_bytes(bytes) }
}

/// How many cases one request may evaluate. Its read budget charges the whole size of these rows for each of them.
pub(super) fn count_affordable_cases(rows: &dyn Read, account: AccountId) -> Result<usize, Rejection> {
    const MAX_BYTES: usize = 512 << 20;

    let mut bytes = 1;
    for key in [HEAD, ADDRESSES, CLIENTS, GROUPS] {
        bytes += read(rows, account, key)?.len();
    }
    Ok(MAX_BYTES / bytes)
}

/// Whether any policy names the client.
pub(crate) fn lists_client(rows: &dyn Read, account: AccountId, id: &ClientId) -> Result<bool, Rejection> {
    Ok(select_listing(rows, account, id)? != 0)
}

pub(crate) fn read_groups(rows: &dyn Read, account: AccountId) -> Result<ExemptGroups<'_>, Rejection> {
    Ok(ExemptGroups(read(rows, account, GROUPS)?.as_chunks().0))
}

pub(super) fn read_head(rows: &dyn Read, account: AccountId) -> Result<Head<'_>, Rejection> {
    let bytes = read(rows, account, HEAD)?;
    if bytes.is_empty() {
        return Ok(Head::default());
    }
    check_available(rows, account)?;
    from_bytes(bytes)
}

/// The policies that name the client.
pub(super) fn select_listing(rows: &dyn Read, account: AccountId, id: &ClientId) -> Result<Mask, Rejection> {
    let entries = read(rows, account, CLIENTS)?.as_chunks::<{ CLIENT_BYTES + 1 }>().0;
    Ok(search_positions(entries, &client_key(id)))
}

/// The policies with a network that contains the address.
pub(super) fn select_inside(rows: &dyn Read, account: AccountId, address: IpAddr) -> Result<Mask, Rejection> {
    let entries = read(rows, account, ADDRESSES)?.as_chunks::<{ ADDRESS_BYTES + MASK_BYTES }>().0;
    let key = address_key(address.to_canonical());

    let after = entries.partition_point(|entry| entry.split_at(ADDRESS_BYTES).0 <= key.as_slice());
    let Some(entry) = entries.split_at(after).0.last() else { return Ok(0) };
    Ok(Mask::from_le_bytes(resized(entry.split_at(ADDRESS_BYTES).1)))
}

/// The positions in a mask, in ascending order.
pub(super) fn positions(mut mask: Mask) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let position = mask.trailing_zeros() as usize;
        mask &= mask.checked_sub(1)?;
        Some(position)
    })
}

pub(super) fn mask_of(positions: impl Iterator<Item = usize>) -> Mask {
    positions.fold(0, |mask: Mask, position| mask | (1_u128 << position))
}

/// Must follow each change of a policy, or of a network that one names. A row that stays the same is not written.
pub(super) fn rebuild(context: &mut Context<'_>) -> Result<(), Rejection> {
    let account = context.account;
    let policies: Vec<_> = super::list(context.rows, account)?.into_iter().map(|row| row.value).collect();
    let networks: Vec<_> = network::list(context.rows, account)?.into_iter().map(|row| row.value).collect();
    write(context.rows, account, &policies, &networks)
}

pub(super) fn write(
    rows: &mut dyn Rows,
    account: AccountId,
    policies: &[AccessPolicy],
    networks: &[Network],
) -> Result<(), Rejection> {
    for (key, bytes) in [HEAD, ADDRESSES, CLIENTS, GROUPS].into_iter().zip(build(policies, networks)?) {
        if read(rows, account, key)? != bytes.as_slice() {
            let value = (!bytes.is_empty()).then_some(&bytes);
            tables::ACCESS_POLICY_INDEX.set(rows, account, key, value)?;
        }
    }
    Ok(())
}

/// The four rows, in the order of the table above.
pub(crate) fn build(policies: &[AccessPolicy], networks: &[Network]) -> Result<[Vec<u8>; 4], Rejection> {
    let mut clients = Vec::new();
    let mut groups = Vec::new();
    for (position, policy) in (0..u8::MAX).zip(policies) {
        clients.extend(policy.applications.listed().map(|id| (client_key(id), position)));
        groups.extend(policy.except_groups.iter().map(|id| (*id.uuid().as_bytes(), position)));
    }

    Ok([
        build_head(policies)?,
        build_addresses(policies, networks),
        build_positions(clients),
        build_positions(groups),
    ])
}

fn build_head(policies: &[AccessPolicy]) -> Result<Vec<u8>, Rejection> {
    if policies.is_empty() {
        return Ok(Vec::new());
    }
    let max_ages: Vec<u8> =
        policies.iter().flat_map(|one| one.max_age.unwrap_or_default().0.to_le_bytes()).collect();
    let names = policies.iter().map(|one| one.name.as_str()).collect::<Vec<_>>().join(" ");

    encode(&Head {
        all: mask_of(0..policies.len()),
        enforced: select(policies, |one| one.state == PolicyState::Enforced),
        administration: select(policies, |one| one.administration),
        all_applications: select(policies, |one| one.applications == Applications::All),
        with_clients: select(policies, |one| one.applications.listed().next().is_some()),
        with_networks: select(policies, |one| one.outside.is_some()),
        with_groups: select(policies, |one| !one.except_groups.is_empty()),
        with_max_age: select(policies, |one| one.max_age.is_some()),
        deny: select(policies, |one| one.require == Some(Requirement::Deny)),
        passkey: select(policies, |one| one.require == Some(Requirement::Passkey)),
        two_factors: select(policies, |one| one.require == Some(Requirement::TwoFactors)),
        max_ages: &max_ages,
        names: names.as_bytes(),
    })
}

/// Cuts the addresses wherever a range begins or ends, and marks the pieces of each range.
fn build_addresses(policies: &[AccessPolicy], networks: &[Network]) -> Vec<u8> {
    let mut ranges = BTreeMap::<_, Mask>::new();
    for network in networks {
        let naming = select(policies, |one| one.names_network(&network.name));
        for range in network.ranges.iter().filter(|_| naming != 0) {
            let bounds = [address_key(range.first()), next_key(address_key(range.last()))];
            *ranges.entry(bounds).or_default() |= naming;
        }
    }

    let mut pieces: BTreeMap<[u8; ADDRESS_BYTES], Mask> =
        ranges.keys().flatten().map(|key| (*key, 0)).collect();
    for ([start, end], naming) in ranges {
        for (_, inside) in pieces.range_mut(start..end) {
            *inside |= naming;
        }
    }

    let mut bytes: Vec<u8> = Vec::new();
    for (start, inside) in pieces {
        bytes.extend(start);
        bytes.extend(resized::<MASK_BYTES>(&inside.to_le_bytes()));
    }
    bytes
}

fn build_positions<const BYTES: usize>(mut entries: Vec<([u8; BYTES], u8)>) -> Vec<u8> {
    entries.sort_unstable();
    entries.into_iter().flat_map(|(key, position)| key.into_iter().chain([position])).collect()
}

fn search_positions<const BYTES: usize>(entries: &[[u8; BYTES]], key: &[u8]) -> Mask {
    let first = entries.partition_point(|entry| entry.as_slice() < key);
    let found = entries.iter().skip(first).take_while(|entry| entry.starts_with(key));
    mask_of(found.filter_map(|entry| entry.last().copied()).map(usize::from))
}

fn select(policies: &[AccessPolicy], is_selected: impl Fn(&AccessPolicy) -> bool) -> Mask {
    mask_of(policies.iter().enumerate().filter_map(|(position, one)| is_selected(one).then_some(position)))
}

/// Empty if the row does not exist. Unlike the methods of the table, this is a single lookup.
fn read<'r>(rows: &'r dyn Read, account: AccountId, key: &[u8]) -> Result<&'r [u8], Rejection> {
    let Some(row) = rows.get(&tables::ACCESS_POLICY_INDEX.key(account, key)) else { return Ok(&[]) };
    from_bytes(row.value)
}

fn client_key(id: &ClientId) -> [u8; CLIENT_BYTES] {
    resized(&Sha256::digest(id.as_str().as_bytes()))
}

/// The IP version comes first, so that no IPv6 range contains an IPv4 address.
fn address_key(address: IpAddr) -> [u8; ADDRESS_BYTES] {
    let mut key = [0; ADDRESS_BYTES];
    let [version, number @ ..] = &mut key;
    (*version, *number) = match address {
        IpAddr::V4(v4) => (4, u128::from(v4.to_bits()).to_be_bytes()),
        IpAddr::V6(v6) => (6, v6.octets()),
    };
    key
}

fn next_key(mut key: [u8; ADDRESS_BYTES]) -> [u8; ADDRESS_BYTES] {
    for byte in key.iter_mut().rev() {
        *byte = byte.wrapping_add(1);
        if *byte != 0 {
            break;
        }
    }
    key
}

/// Cuts the bytes, or fills them up with zeros.
fn resized<const BYTES: usize>(bytes: &[u8]) -> [u8; BYTES] {
    std::array::from_fn(|at| bytes.get(at).copied().unwrap_or(0))
}
