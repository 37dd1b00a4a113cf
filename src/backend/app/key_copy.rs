//! Records that the keys have a copy away from the nodes. Without one, the loss of all nodes makes every backup useless.

use super::{App, Done, Failure, Request};
use crate::auth::kek::KeyId;
use crate::domain::setup::SetupCommand;
use crate::domain::{AccountId, Action, key_copy, level, test_copy};

impl App {
    /// Whether an operator has confirmed a copy of the key that this node encrypts with. `None` where nobody needs to, or
    /// can: under `conclave dev`, in a test copy, and before an upgrade is complete.
    pub fn is_key_copy_confirmed(&self) -> Option<bool> {
        self.is_copy_confirmed(self.keyring.sealer().key_ids().next()?)
    }

    /// The same for any key.
    pub fn is_copy_confirmed(&self, key: KeyId) -> Option<bool> {
        let view = self.cluster.view();
        let is_supported = level::of(&view).ok()? >= level::KEY_COPIES;
        let is_needed = !self.settings().is_dev && !test_copy::is_active(&view);

        (is_supported && is_needed).then(|| key_copy::is_confirmed(&view, key.number()))
    }

    /// Records the statement of an operator. The command line checks the copy, which must not travel over HTTP.
    pub async fn confirm_key_copy(&self, keys: &[KeyId], request: &Request) -> Result<Done, Failure> {
        let keys = keys.iter().copied().map(KeyId::number).collect();
        let action = Action::Setup(SetupCommand::ConfirmKeyCopy { keys });
        self.execute_as_system_for(AccountId::CLUSTER, action, request).await
    }
}
