//! Finds the paths that Cargo gives to a test target at compile time, but not to a library.

use std::path::{Path, PathBuf};
use std::{env, fs};

pub(crate) fn repository_root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).unwrap()
}

/// The binary `conclave`. With a `build.build-dir`, its path does not follow from that of the test executable.
pub(crate) fn program_path() -> PathBuf {
    let path = env::var_os("CARGO_BIN_EXE_conclave");
    path.expect("run this test with `cargo test`, or set CARGO_BIN_EXE_conclave to the path of the binary")
        .into()
}

/// A directory for data that outlives a test: `tmp` in the build directory, or the system's for a copied executable.
pub(crate) fn scratch_directory() -> PathBuf {
    // Cargo runs BUILD/PROFILE/build/PACKAGE/HASH/out/NAME.
    let executable = env::current_exe().unwrap();
    let out = executable.parent().filter(|parent| parent.ends_with("out"));
    let directory = match out.and_then(|out| out.ancestors().nth(5)) {
        Some(build) => build.join("tmp"),
        None => env::temp_dir().join("conclave-tests"),
    };

    fs::create_dir_all(&directory).unwrap();
    directory
}
