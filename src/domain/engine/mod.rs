//! How every command runs: tables, feature levels, rejections, the guards around each rule, and background cleanup.

pub(crate) mod apply;
pub mod compatibility;
pub mod console;
pub(crate) mod expectation;
pub(crate) mod guard;
pub mod leader_work;
pub mod level;
pub(crate) mod nesting;
pub mod purge;
pub(crate) mod rejection;
pub mod rows;
pub(crate) mod rule;
pub mod upkeep;
