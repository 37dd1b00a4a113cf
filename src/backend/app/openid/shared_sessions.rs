//! Issues tokens for client credentials from [shared sessions](shared_session).
//!
//! The caller has authenticated the client and applied the access rules, as for any other grant. The memory of this node only
//! says which session to try. A lost entry costs one write, and so does each of several requests that miss at the same time.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use conclave_cluster::state::View;

use super::clients::{ClientProof, KnownClient};
use super::grants::Outcome;
use super::programs::ProgramPlan;
use super::seen::id_of;
use super::token::TokenInput;
use crate::app::hooks::ValuesByHook;
use crate::app::{App, Failure, Request};
use crate::domain::hook::values::{self, SessionValues};
use crate::domain::openid::client::ClientId;
use crate::domain::openid::secret::ClientSecretId;
use crate::domain::openid::session::{CODE_LIFETIME, Program};
use crate::domain::openid::{OpenIdCommand, shared_session};
use crate::domain::{AccountId, Label, SessionId};

/// The session that this node has last opened for each kind of request.
#[derive(Default)]
pub(super) struct SharedSessions(Mutex<Generations>);

/// When `newer` is full, it replaces `older`. An entry in use is written again with each new session.
#[derive(Default)]
struct Generations {
    newer: BTreeMap<RequestDigest, SessionId>,
    older: BTreeMap<RequestDigest, SessionId>,
}

type RequestDigest = [u8; 16];

/// Both generations together take about 5 MB.
const GENERATION_SIZE: usize = 50_000;

impl SharedSessions {
    fn get(&self, request: &RequestDigest) -> Option<SessionId> {
        let known = self.lock();
        known.newer.get(request).or_else(|| known.older.get(request)).copied()
    }

    fn put(&self, request: RequestDigest, session: SessionId) {
        let mut known = self.lock();
        if known.newer.len() >= GENERATION_SIZE {
            known.older = std::mem::take(&mut known.newer);
        }
        known.newer.insert(request, session);
    }

    fn lock(&self) -> MutexGuard<'_, Generations> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Whether client credentials with this proof get a shared session. An assertion does not, because its use must be written.
pub(super) fn gets_shared_session(view: &View, account: AccountId, proof: &ClientProof) -> bool {
    proof.secret.is_some()
        && ClientId::parse(&proof.id).is_ok_and(|id| shared_session::is_enabled(view, account, &id))
}

impl App {
    /// Whether a leased view is enough for client credentials with this proof. It can lack only sessions that other nodes have
    /// opened, and this node uses its own.
    pub fn can_share_under_lease(
        &self,
        view: &View,
        account: AccountId,
        proof: &ClientProof,
    ) -> Result<bool, Failure> {
        Ok(gets_shared_session(view, account, proof)
            && self.find_proven_client(view, account, proof)?.is_some())
    }

    /// Issues a token from the session that this node has for such a request, or from a new one.
    pub(super) async fn share_program(
        &self,
        view: &View,
        account: AccountId,
        (client, secret): (&KnownClient, ClientSecretId),
        ProgramPlan { program, scopes_omitted }: ProgramPlan,
        request: &Request,
    ) -> Outcome {
        let (view, by_hook) = self.call_hooks_of_shared(view, account, client, &program, request).await?;
        let digest = digest_request(account, (&program, &by_hook), secret, request);
        let now = self.now(&view);
        let key = program.key.clone();

        if let Some(id) = self.openid.shared_sessions.get(&digest)
            && let Some(session) =
                shared_session::find_reusable(&view, account, id, (&program, request.address), now)?
            && values::of(&view, account, id)? == by_hook
        {
            self.counts.count_reused_session();
            let input = TokenInput::of_program(client, &session, key, scopes_omitted);
            return self.openid_tokens(&view, account, input, now).map(Ok);
        }

        if !by_hook.is_empty() {
            let expires_at = now.plus(CODE_LIFETIME).plus(shared_session::lifetime_of(program.access));
            let values = SessionValues { by_hook, expires_at };
            Box::pin(self.store_hook_values(account, program.session, values, request)).await?;
        }
        let command = OpenIdCommand::OpenSharedSession { program, secret };
        let opening = self.open_program_session(&view, account, client.row.acts_as, command, request);
        let (done, session) = Box::pin(opening).await?;
        self.openid.shared_sessions.put(digest, session.id);

        let input = TokenInput::of_program(client, &session, key, scopes_omitted);
        self.openid_tokens(&done.view, account, input, done.at).map(Ok)
    }
}

/// The rows know neither the secret nor, without networks, the address of a session. So only this keeps those apart.
fn digest_request(
    account: AccountId,
    (program, by_hook): (&Program, &ValuesByHook),
    secret: ClientSecretId,
    request: &Request,
) -> RequestDigest {
    let secret = secret.to_string();
    let address = request.address.map_or_default(|address| address.to_string());
    let key = program.key.as_ref().map_or_default(Label::as_str);

    let mut parts = vec![account.as_str(), program.client.as_str(), &secret, &address, key];
    parts.extend(program.scopes.iter().map(Label::as_str));
    parts.push("");
    parts.extend(program.resources.iter().map(Label::as_str));
    parts.push("");
    parts.extend(by_hook.values().map(|values| values.json.as_str()));
    id_of(&parts)
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    #[test]
    fn a_flood_of_requests_displaces_only_the_oldest_entries() {
        let sessions = SharedSessions::default();
        let session = |number| SessionId::new(Uuid::from_u128(number));
        let size = GENERATION_SIZE as u128;
        for number in 0..=2 * size {
            sessions.put(number.to_be_bytes(), session(number));
        }

        assert_eq!(sessions.get(&(size - 1).to_be_bytes()), None);
        assert_eq!(sessions.get(&size.to_be_bytes()), Some(session(size)));
        sessions.put(size.to_be_bytes(), session(0));
        assert_eq!(sessions.get(&size.to_be_bytes()), Some(session(0)));
    }
}
