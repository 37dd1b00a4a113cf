//! The certificates that are issued to nodes.

use super::{IssuedCertificate, Node, NodeNumber, admitted, put};
use crate::{Context, Rejection, Reply, level};

pub(super) fn issue(
    context: &mut Context<'_>,
    number: NodeNumber,
    new: IssuedCertificate,
) -> Result<Reply, Rejection> {
    let mut node = admitted(context.rows, number)?;
    let now = context.at;
    // The new certificate may not reach the node. So the last expired one is kept, and the node is still
    // recognized by it after a long stop.
    let last_over = if context.level >= level::ORDINARY_LIFE {
        node.certificates.iter().rfind(|issued| issued.revoked_at.is_none() && issued.expires_at <= now)
    } else {
        None
    };
    let last_over = last_over.map(|issued| issued.serial.clone());
    node.certificates.retain(|issued| issued.expires_at > now || Some(&issued.serial) == last_over.as_ref());
    if node.certificates.iter().any(|issued| issued.serial == new.serial) {
        return Ok(Reply::Changed(false));
    }
    if node.certificates.iter().filter(|issued| issued.expires_at > now).count() >= Node::MAX_CERTIFICATES {
        // A node uses only one certificate. An unexpired certificate must stay in the list, because otherwise
        // it could no longer be revoked. So the new one is refused.
        return Err(Rejection::LimitReached {
            what: "certificates of a node that are good at once: revoke the older ones".to_owned(),
            limit: u64::try_from(Node::MAX_CERTIFICATES).unwrap_or(u64::MAX),
        });
    }
    node.certificates.push(new);
    put(context, number, &node)?;
    Ok(Reply::Changed(true))
}

pub(super) fn revoke(
    context: &mut Context<'_>,
    number: NodeNumber,
    except: Option<&str>,
) -> Result<Reply, Rejection> {
    let mut node = admitted(context.rows, number)?;
    let at = context.at;
    let mut is_changed = false;
    for issued in &mut node.certificates {
        if issued.revoked_at.is_none() && Some(issued.serial.as_str()) != except {
            issued.revoked_at = Some(at);
            is_changed = true;
        }
    }
    if is_changed {
        put(context, number, &node)?;
    }
    Ok(Reply::Changed(is_changed))
}
