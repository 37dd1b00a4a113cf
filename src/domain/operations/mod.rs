//! What operators do with the whole cluster: setup, nodes, read leases, restores and key rotation.

pub mod cluster;
pub mod key_copy;
pub mod lease;
pub mod node;
pub mod operator;
pub mod reseal;
pub mod restore;
pub mod setup;
pub mod tenant_token;
pub mod test_copy;
