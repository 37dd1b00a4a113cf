//! Runs whole nodes in one process, on a simulated network, disk and clock, from a seed.
//!
//! The nodes are the real ones: only the transport, the log device, the disk of the state and the clock are simulated.
//! During a run, clients record the answers that they get, and a nemesis injects faults: it cuts links, delays and
//! loses messages, crashes nodes and skews clocks. At the end all faults are removed, and the recorded answers are
//! checked. The machines are from one rack to 300 ms apart ([`Distance`]), and no election may happen without a fault
//! ([`keeps_leader`]).
//!
//! [`run`] runs a story, which is one test scenario, from a seed. A story founds a [`World`] of nodes with a [`Layer`]
//! on each, runs clients while [`nemesis`] injects faults, and compares the nodes all the time ([`World::compare`]). At
//! the end, without faults, every node [`serves`] again, and [`agrees`] with all others. The crate's own stories are
//! tests below; with the feature `testing`, crates that use this one add more, with a machine of their own.
//!
//! A seed determines all random numbers of the simulation and of openraft. tokio and hash maps take other seeds from
//! the system: so under `cargo test`, runs with the same seed may differ. `tests/run simulation -- [SEEDS] [FIRST]` fixes
//! those as well, and then a seed replays exactly: `tests/run simulation -- 1 7`. (So it does with `RUSTFLAGS="--cfg
//! tokio_unstable"`, which means building everything again.)
//!
//! `CONCLAVE_SIM_SEED=7 cargo test -p conclave-cluster simulation_loses` runs one seed, `CONCLAVE_SIM_SEEDS=1000` runs
//! 1000 seeds. Tests add known bugs, one at a time, to show that the simulation finds them: [`Bug`].
#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::indexing_slicing,
    clippy::missing_errors_doc,
    clippy::missing_panics_doc,
    clippy::must_use_candidate,
    reason = "all of this is test code: an error is a failed test, and so is a panic"
)]

mod bug;
mod clock;
mod disk;
mod distance;
mod files;
mod layer;
mod nemesis;
mod network;
mod operator;
mod peace;
mod random;
mod run;
mod watch;
mod world;

#[cfg(test)]
mod bugs;
#[cfg(test)]
mod clients;
#[cfg(test)]
mod copies;
#[cfg(test)]
mod full_disk;
#[cfg(test)]
pub(crate) mod keys;
#[cfg(test)]
mod leases;
#[cfg(test)]
pub(crate) mod machine;
#[cfg(test)]
mod membership;
#[cfg(test)]
mod outcomes;
#[cfg(test)]
mod regions;
#[cfg(test)]
mod sickness;
#[cfg(test)]
mod simulation;
#[cfg(test)]
mod snapshots;
#[cfg(test)]
mod stories;
#[cfg(test)]
mod suite;

pub use bug::{Bug, FORGOTTEN};
pub use distance::Distance;
pub use files::files_in_memory;
pub use layer::{Layer, Setup};
pub use nemesis::nemesis;
pub use peace::{agrees, keeps_leader, serves};
pub use random::Random;
pub use run::run;
pub use world::World;
