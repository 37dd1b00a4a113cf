//! Grants client credentials in one round trip to a quorum, without a linearizable read.
//!
//! The node checks the request against its own rows, which may be stale, and records what it reads. `apply` opens the session
//! only if none of that has changed. The token is then built from the rows at the revision of that command. So no input needs a
//! check of its own here, not even a future one.
//!
//! The command carries the read set, but no secret. `apply` also checks the credential's expiry and the access rules, and
//! consumes an assertion. A retry finds its own session, so the cluster need not remember the request.
//!
//! This path never rejects a request, counts against no limit and records no failure. Whatever it does not grant, [`App::grant_tokens`] decides.
//! That includes clients with a weak imported secret, hooks or shared sessions, and read sets that are too large for a command.

use conclave_cluster::state::{Recorder, View};

use super::clients::{ClientProof, KnownClient};
use super::grants::{Sought, Wanted};
use super::programs::ProgramPlan;
use super::proof::VerifiedProof;
use super::shared_sessions::gets_shared_session;
use super::token::{OpenIdTokens, TokenInput};
use crate::app::hooks::has_token_hooks;
use crate::app::{App, Failure, Request};
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::optimistic::OptimisticProgram;
use crate::domain::rows::read_set::ReadSet;
use crate::domain::{AccountId, Action, Lifetime, Rejection, level, session};

/// A grant that the rows of this node allow.
struct LocalGrant {
    client: KnownClient,
    command: OptimisticProgram,
    key_proof: Option<VerifiedProof>,
    scopes_omitted: bool,
}

impl App {
    /// Issues a token for client credentials, if the rows of `local` allow it and are still current. After `None` nothing has
    /// happened, and the request needs a linearizable read.
    ///
    /// # Errors
    /// If the command was not decided in time, or the token cannot be signed.
    pub async fn grant_optimistically(
        &self,
        local: &View,
        account: AccountId,
        proof: &ClientProof,
        wanted: Wanted<'_>,
        request: &Request,
    ) -> Result<Option<OpenIdTokens>, Failure> {
        // Even an error may be out of date, such as that the account is being restored.
        let Ok(Some(grant)) = self.plan_local_grant(local, account, proof, wanted) else { return Ok(None) };
        let LocalGrant { mut client, command, key_proof, scopes_omitted } = grant;
        client.is_at_realm = wanted.is_at_realm;
        if key_proof.as_ref().is_some_and(|proof| !self.consume_proof(account, proof, self.now(local))) {
            return Ok(None);
        }

        let id = command.program.session;
        let action = Action::OpenId(OpenIdCommand::ConfirmProgram(command));
        let done = match self.execute_as_system_for(account, action, request).await {
            Err(Failure::Rejected(_)) => {
                self.counts.count_optimistic_grant(false);
                if let Some(proof) = &key_proof {
                    self.release_proof(account, proof);
                }
                return Ok(None);
            }
            done => done?,
        };
        self.counts.count_optimistic_grant(true);

        // After a change of leader, an earlier copy of the command may have opened the session.
        let opened = session::find(&done.view, account, id)?.ok_or(Rejection::Unauthenticated)?;
        let view = done.view.as_of(opened.revision).unwrap_or(done.view);
        self.report_session(&view, account, &opened.value, &request.origin)?;

        let key = key_proof.map(|proof| proof.key);
        let input = TokenInput::of_program(&client, &opened.value, key, scopes_omitted);
        self.openid_tokens(&view, account, input, opened.value.opened_at).map(Some)
    }

    /// Runs the checks of [`App::grant_tokens`] without their side effects. Access rules are left to `apply`.
    fn plan_local_grant(
        &self,
        local: &View,
        account: AccountId,
        proof: &ClientProof,
        wanted: Wanted<'_>,
    ) -> Result<Option<LocalGrant>, Failure> {
        let recorder = Recorder::default();
        let view = &local.recording(&recorder);
        if level::of(local)? < level::OPTIMISTIC_GRANTS
            || gets_shared_session(view, account, proof)
            || self.openid_place(view, account)?.is_none()
        {
            return Ok(None);
        }
        let Some((client, validity)) = self.prove_client_locally(view, account, proof)? else {
            return Ok(None);
        };

        let key_proof = match wanted.proof {
            Some(proof) => match self.verify_proof(view, account, proof, ("POST", "token"), None)? {
                Ok(verified) => Some(verified),
                Err(_) => return Ok(None),
            },
            None if client.row.is_key_bound => return Ok(None),
            None => None,
        };
        let key = key_proof.as_ref().map(|proof| proof.key.clone());
        let sought = Sought { scope: wanted.scope, resources: wanted.resources, key };
        let Ok(ProgramPlan { program, scopes_omitted }) =
            self.plan_program(view, account, &client, &sought)?
        else {
            return Ok(None);
        };

        // No hook may be called for a client that only stale rows know.
        if has_token_hooks(view, account, &program.client, &program.resources)? {
            return Ok(None);
        }

        let reads = recorder.take_reads();
        let Some(reads) = ReadSet::new(local, local.revision(), account, reads.keys, reads.prefixes) else {
            return Ok(None);
        };
        let latest = self.now(local).plus(CONFIRM_WITHIN);
        let expires_at = validity.expires_at.map_or(latest, |expiry| expiry.min(latest));
        let command = OptimisticProgram { program, reads, expires_at, assertion: validity.assertion };
        Ok(Some(LocalGrant { client, command, key_proof, scopes_omitted }))
    }
}

/// No request takes longer. If `apply` sees a later time, this node's time is stale too, and with it every check of an expiry.
const CONFIRM_WITHIN: Lifetime = Lifetime::from_secs(5);
