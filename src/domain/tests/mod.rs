//! Tests that concern all rules: stored bytes, the last release's decisions, properties, and scripts.

pub(crate) mod decisions;
pub(crate) mod golden;
mod growth;
mod properties;
mod provisioning;
pub(crate) mod script;

/// For an account without conditions.
fn no_inputs() -> crate::decision::Inputs {
    crate::decision::Inputs::at(crate::Timestamp(0))
}
