//! IP addresses from which no password is checked.
//!
//! # Why a block stops only passwords, and expires
//! Many people can share an address, and it passes on to others. Passkeys, SSO and open sessions cannot be guessed, so they keep working.

use core::net::IpAddr;

use super::attempt::{address_of, network_of};
use super::state::{self, AlertState};
use crate::rows::tables::ALERT_STATE;
use crate::{AccountId, Context, Lifetime, Origin, Read, Rejection, Reply, Timestamp};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Block {
    /// An IPv4 address, or an IPv6 /64.
    pub network: String,
    pub expires_at: Timestamp,
}

const MAX_BLOCKS: usize = 1_000;
const LIFETIME: Lifetime = Lifetime::from_secs(7 * 86_400);

/// Reads an IP address, or the network of a [`Block`].
pub fn parse_address(text: &str) -> Result<IpAddr, Rejection> {
    let address = match text.strip_suffix("/64") {
        Some(network) => network.parse().map(IpAddr::V6),
        None => text.parse(),
    };
    address.map_err(|_| Rejection::invalid("address", "must be one IP address, such as 203.0.113.7"))
}

/// Whether a block of `blocked` applies to `other`.
pub fn covers(blocked: IpAddr, other: IpAddr) -> bool {
    network_of(blocked) == network_of(other)
}

pub fn find(
    rows: &dyn Read,
    account: AccountId,
    address: IpAddr,
    now: Timestamp,
) -> Result<Option<Block>, Rejection> {
    let network = network_of(address);
    let row = ALERT_STATE.get(rows, account, &state::block_key(&network))?;
    Ok(row
        .map(|row| Block { network, expires_at: row.value.expires_at })
        .filter(|block| now < block.expires_at))
}

/// The block that applies to a sign-in.
pub fn find_for(
    rows: &dyn Read,
    account: AccountId,
    origin: &Origin,
    now: Timestamp,
) -> Result<Option<Block>, Rejection> {
    address_of(origin).map_or(Ok(None), |address| find(rows, account, address, now))
}

pub fn list(rows: &dyn Read, account: AccountId, now: Timestamp) -> Result<Vec<Block>, Rejection> {
    let prefix = state::block_key("");
    let mut blocks = Vec::new();
    for (key, row) in ALERT_STATE.scan(rows, account, &prefix, None, usize::MAX)? {
        let network = key.strip_prefix(prefix.as_slice()).and_then(|rest| str::from_utf8(rest).ok());
        blocks.push(Block {
            network: network.ok_or(Rejection::Damaged)?.to_owned(),
            expires_at: row.value.expires_at,
        });
    }

    blocks.retain(|block| now < block.expires_at);
    Ok(blocks)
}

/// A block that exists starts anew.
pub(super) fn add(context: &mut Context<'_>, address: IpAddr) -> Result<Reply, Rejection> {
    let network = network_of(address);
    if address_of(context.origin).is_some_and(|own| covers(address, own)) {
        let rule =
            "your own request comes from this IP address. If every alert names it, set `trusted_proxies`";
        return Err(Rejection::invalid("address", rule));
    }

    let blocks = list(context.rows, context.account, context.at)?;
    if blocks.iter().filter(|block| block.network != network).count() >= MAX_BLOCKS {
        return Err(Rejection::LimitReached {
            what: "blocked IP addresses".to_owned(),
            limit: MAX_BLOCKS as u64,
        });
    }

    state::put(context, &state::block_key(&network), context.at.plus(LIFETIME), AlertState::Block)?;
    Ok(Reply::Done)
}

pub(super) fn remove(context: &mut Context<'_>, address: IpAddr) -> Result<Reply, Rejection> {
    let Some(block) = find(context.rows, context.account, address, context.at)? else {
        return Ok(Reply::Changed(false));
    };

    state::delete(context, &state::block_key(&block.network))?;
    Ok(Reply::Changed(true))
}
