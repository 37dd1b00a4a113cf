//! Checks whether the cluster is open to strangers.

use super::{Check, Health};
use crate::app::sign_up::Exposure;
use crate::config::Config;
use crate::operator;
use crate::sign_up::{PATH, SignUp};

const NAME: &str = "sign-up";

/// `None` if the node cannot tell: it has no leader, or runs an earlier release.
pub(super) async fn look(config: &Config) -> Option<Check> {
    let sign_up: SignUp = operator::read(&operator::ask(config, "GET", PATH).await.ok()?).ok()?;
    Some(match Exposure::describe(&sign_up.exposures()) {
        Some(can) => {
            let remedy = "unless that is intended, run `conclave sign-up close`";
            Check::is(NAME, Health::Warn, format!("anybody can {can}"), remedy)
        }
        None => Check::ok(NAME, "closed"),
    })
}
