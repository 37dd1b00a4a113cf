//! A machine for tests: `put key value`, and `take name owner`, which succeeds only for the first owner. The row
//! `level` is the level of the rows, and a row `removed-N` means that node N was removed.

use bytes::Bytes;
use conclave_cluster::state::Transaction;
use conclave_cluster::{LogTime, Machine, NodeId, Proposal, RequestId, Roster, Verdict, View};

/// The field is the newest level that it knows.
#[derive(Debug)]
pub(crate) struct Names(pub(crate) u32);

impl Machine for Names {
    fn apply(&self, _: LogTime, _: u64, rows: &mut Transaction<'_>, command: &[u8]) -> Verdict {
        let text = String::from_utf8_lossy(command);
        let words: Vec<&str> = text.split(' ').collect();
        let (reply, keep) = match words[..] {
            ["put", key, value] => {
                rows.put(key.as_bytes(), value.as_bytes());
                ("ok".to_owned(), true)
            }
            ["take", name, owner] => {
                if let Some(row) = rows.get(name.as_bytes()) {
                    let reply = Bytes::copy_from_slice(row.value());
                    return Verdict { reply, keep: false, is_idempotent: false };
                }
                rows.put(name.as_bytes(), owner.as_bytes());
                (owner.to_owned(), true)
            }
            _ => ("what?".to_owned(), false),
        };
        Verdict { reply: Bytes::from(reply), keep, is_idempotent: false }
    }

    fn group<'k>(&self, _: &'k [u8]) -> Option<&'k [u8]> {
        None
    }

    fn known_level(&self) -> u32 {
        self.0
    }

    fn level(&self, rows: &View) -> u32 {
        let level = rows.get(b"level").and_then(|row| String::from_utf8_lossy(row.value()).parse().ok());
        level.unwrap_or(1)
    }

    fn roster(&self, rows: &View) -> Option<Roster> {
        let rows = rows.scan(b"removed-", None);
        let removed =
            rows.filter_map(|row| String::from_utf8_lossy(&row.key()[8..]).parse().ok().map(NodeId));
        Some(Roster { removed: removed.collect(), ..Roster::default() })
    }
}

/// A proposal that is the same for the same `id`.
pub(crate) fn proposal(id: u64, command: &str) -> Proposal {
    let mut request = [0; 16];
    request[..8].copy_from_slice(&id.to_le_bytes());
    Proposal {
        request: RequestId(request),
        fingerprint: id,
        command: Bytes::copy_from_slice(command.as_bytes()),
    }
}
