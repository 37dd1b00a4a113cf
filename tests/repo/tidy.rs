//! Reads the sources and fails where one knows what it must not know, or has grown too long.
//!
//! Cargo keeps the crates apart. These checks order the modules inside a crate, and limit what a crate uses of its
//! dependencies. Test modules (behind `#[cfg(test)]`) may look anywhere: they do not run on a node.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use crate::root;

/// The modules of the root crate, and the crate `cli` between them. None imports one to its left.
const ROOT_LAYERS: [&str; 5] = ["main", "serve", "sample", "cli", "node"];

/// The same for the backend.
const BACKEND_LAYERS: [&str; 5] = ["app", "leader", "tenants", "auth", "replica"];

/// The modules of the backend and of `base` that import nothing of ours but each other.
const LEAVES: [&str; 6] = ["config", "clock", "date", "rate", "secret", "telemetry"];

/// Who may name the crate that replicates.
const CLUSTER_USERS: [&str; 7] = ["main", "node", "cli", "app", "leader", "tenants", "replica"];

/// Who may name only its [`READ_ONLY`] part.
const CLUSTER_READERS: [&str; 5] = ["sample", "console", "api", "http", "auth"];

/// What of that crate is only read, and so may be named by whoever answers a caller: no command can be
/// given with it.
const READ_ONLY: [&str; 12] = [
    "conclave_cluster::Condition",
    "conclave_cluster::LogTime",
    "conclave_cluster::MemberStatus",
    "conclave_cluster::NodeId",
    "conclave_cluster::Placement",
    "conclave_cluster::Proposal::MAX_COMMAND_BYTES",
    "conclave_cluster::Role",
    "conclave_cluster::Status",
    "conclave_cluster::Unavailable",
    "conclave_cluster::Unready",
    "conclave_cluster::state::AsOfError",
    "conclave_cluster::state::View",
];

/// What the domain is made of.
const PURE: [&str; 12] = [
    "std",
    "core",
    "crate",
    "conclave_rows",
    "serde",
    "postcard",
    "uuid",
    "thiserror",
    "sha2",
    "flate2",
    "icu_normalizer",
    "idna",
];

/// What is in `std` and still not pure.
const IMPURE: [&str; 9] = [
    "std::env",
    "std::fs",
    "std::io",
    "std::net",
    "std::process",
    "std::thread",
    "std::time",
    "std::sync::atomic",
    "std::sync::Mutex",
];

/// Named in `cluster/` and nowhere else.
const REPLICATION: [&str; 4] = ["openraft", "openraft_rt", "raft_log", "sled"];

/// The modules of the crate that replicates, from the inside out: each knows only those before it. A machine is asked about
/// rows of the state, and the state asks the machine: these two are one layer.
const CLUSTER_LAYERS: &str = "\
    files identity usage error seal pki fence leases machine state log zones conditions config timeouts wire reports network \
    disk_space disk_waits peers log_growth handover_state raft time blobs core liveness enrol folder call start_error \
    membership read_index barrier leasing gossip timekeeper node status handle certificates start archive offline";

const MAX_LINES: usize = 800;

/// A source file.
struct Source {
    /// Below the folder of the workspace.
    path: PathBuf,
    text: String,
    is_test: bool,
}

#[test]
fn arrows_point_inwards() {
    let sources = below("src");
    assert!(sources.len() > 20, "the sources were not found");
    report(sources.iter().flat_map(wrong_arrows).collect());
}

/// Applications compile all that the client depends on.
#[test]
fn the_client_depends_on_no_crate_of_the_server() {
    let workspace_dependencies = |folder: &str| {
        let path = root().join(folder).join("Cargo.toml");
        let manifest: toml::Table = fs::read_to_string(path).unwrap().parse().unwrap();
        let tables = manifest.iter().filter(|(key, _)| key.ends_with("dependencies"));
        let names = tables.flat_map(|(_, table)| table.as_table().unwrap().keys());
        names.filter(|name| name.starts_with("conclave")).cloned().collect::<Vec<_>>()
    };
    assert_eq!(workspace_dependencies("src/client"), ["conclave-base"]);
    assert_eq!(workspace_dependencies("src/base"), [""; 0]);
}

#[test]
fn the_cluster_has_no_ring_of_modules() {
    let rank = |name: &str| CLUSTER_LAYERS.split_whitespace().position(|layer| layer == name);
    let mut wrong = Vec::new();
    for source in below("cluster/src").iter().filter(|source| !source.is_test) {
        let module = module_of(&source.path).split_off(1);
        let Some(top) = module.first().filter(|top| !["testing", "fuzzing"].contains(&top.as_str())) else {
            continue;
        };
        let Some(from) = rank(top) else {
            wrong.push(format!("{}: {top} has no place in CLUSTER_LAYERS", source.path.display()));
            continue;
        };
        for path in paths(&code_of(&source.text), &module) {
            let other =
                path.strip_prefix("crate::").and_then(|path| path.split("::").next()).unwrap_or_default();
            let is_inward = rank(other).is_none_or(|to| to <= from);
            if !is_inward && (top.as_str(), other) != ("machine", "state") {
                wrong.push(format!("{}: {top} must not import {other}", source.path.display()));
            }
        }
    }
    report(wrong);
}

#[test]
fn every_file_says_what_lives_in_it() {
    let sources = below("src").into_iter().chain(below("cluster/src")).chain(below("tests"));
    // What is two lines long says it all by itself.
    let is_silent = |source: &Source| !source.text.starts_with("//!") && source.text.lines().count() > 2;
    let silent = sources.filter(|source| !source.is_test && is_silent(source));
    report(silent.map(|source| format!("{}: no //! at its head", source.path.display())).collect());
}

#[test]
fn no_file_is_too_long() {
    let sources = below("src").into_iter().chain(below("cluster/src")).chain(below("tests"));
    let long =
        sources.map(|source| (source.text.lines().count(), source)).filter(|(lines, _)| *lines > MAX_LINES);
    report(long.map(|(lines, source)| format!("{}: {lines} lines", source.path.display())).collect());
}

/// These checks see what they are there for.
#[test]
fn wrong_arrows_are_seen() {
    let faults = |path: &str, text: &str| {
        wrong_arrows(&Source { path: PathBuf::from(path), text: text.to_owned(), is_test: false }).len()
    };
    for (path, text) in [
        ("src/domain/identity/user.rs", "use tokio::time::Instant;"),
        ("src/domain/identity/user.rs", "use std::{fmt,\n    time::Instant};"),
        ("src/domain/identity/user.rs", "fn now() { std::time::Instant::now() }"),
        ("src/domain/identity/user.rs", "use std::collections::HashMap;"),
        ("src/domain/lib.rs", "pub async fn late() {}"),
        ("src/backend/replica.rs", "use super::leader::Leader;"),
        ("src/backend/auth/mod.rs", "use crate::{domain::UserId, app::{Caller, x::Y}};"),
        ("src/backend/auth/mod.rs", "use conclave_cluster::Cluster;"),
        ("src/backend/tenants/mod.rs", "fn f() { crate::app::jobs::go() }"),
        ("src/backend/config/mod.rs", "use crate::domain::Lifetime;"),
        ("src/http/lib.rs", "use conclave_cluster::Cluster;"),
        ("src/api/call.rs", "use conclave_cluster::Cluster;"),
        ("src/console/cluster.rs", "use conclave_cluster::{Cluster, NodeId};"),
        ("src/node/admin.rs", "use crate::sample::fill;"),
        ("src/node.rs", "use crate::dev::SAMPLE_ADMINISTRATOR;"),
        ("src/node.rs", "use conclave_client::Client;"),
        ("src/node.rs", "use crate::cli::dev;"),
        ("src/node.rs", "use sled::Db;"),
        ("src/node.rs", "use openraft::Raft;"),
        ("src/surprise.rs", "use crate::domain::UserId;"),
        ("src/backend/surprise.rs", "use std::fmt;"),
    ] {
        assert_eq!(faults(path, text), 1, "{path}: {text}");
    }
    for (path, text) in [
        (
            "src/domain/identity/user.rs",
            "use super::{Rejection, rows::tables};\nuse serde::Serialize;\nuse std::fmt;",
        ),
        ("src/domain/lib.rs", "mod user;\npub use user::User;\n// use tokio::time;"),
        ("src/backend/auth/mod.rs", "use conclave_cluster::LogTime;\nuse crate::secret::Secret;"),
        ("src/domain/identity/user.rs", "pub enum Cause { A }\nconst A: u8 = 1;"),
        ("src/backend/telemetry.rs", r#"format!(",conclave_cli::{rest}")"#),
        ("src/main.rs", "use conclave::cli;"),
        ("src/node.rs", "use crate::{api::Api, console};"),
        ("src/console/page.rs", "use crate::{api::Api, app::App};\nuse conclave_cluster::state::View;"),
        ("src/api/signed.rs", "use super::Api;\nuse crate::{app::App, domain::Action};"),
        ("src/backend/replica.rs", "#[cfg(test)]\nmod tests {\n    use crate::app::x;\n}"),
    ] {
        assert_eq!(faults(path, text), 0, "{path}: {text}");
    }
}

fn report(mut wrong: Vec<String>) {
    wrong.sort();
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}

fn wrong_arrows(source: &Source) -> Vec<String> {
    if source.is_test {
        return Vec::new();
    }
    let module = module_of(&source.path);
    let top = module.first().map_or("lib", String::as_str);
    let code = code_of(&source.text);
    let mut wrong: BTreeSet<String> = BTreeSet::new();
    let layers = find_layers(&source.path).filter(|_| top != "lib");
    if layers.is_some_and(|layers| !layers.contains(&top) && !LEAVES.contains(&top)) {
        wrong.insert(format!("{top} has no place in the layers of its crate"));
    }
    for path in paths(&code, &module) {
        wrong.extend(refusal(top, &path).or_else(|| check_layers(layers?, top, &path)));
    }
    if top == "domain" && code.split_whitespace().any(|word| word == "async") {
        wrong.insert("the domain waits for nothing".to_owned());
    }
    wrong.into_iter().map(|why| format!("{}: {why}", source.path.display())).collect()
}

/// Why a module below `top` must not name `path`.
fn refusal(top: &str, path: &str) -> Option<String> {
    let root = path.split("::").next().unwrap_or_default();
    if REPLICATION.contains(&root) {
        return Some(format!("{root} is named in cluster/ only"));
    }
    let may_read = CLUSTER_READERS.contains(&top) && READ_ONLY.contains(&path);
    if root == "conclave_cluster" && !may_read && !CLUSTER_USERS.contains(&top) {
        return Some(format!("{top} must not know {path}"));
    }
    if top == "domain" {
        let is_impure = IMPURE.iter().any(|name| path.starts_with(name)) || path.contains("::Hash");
        if is_impure || !PURE.contains(&root) {
            return Some(format!("the domain must not know {path}"));
        }
    }
    None
}

/// The layers of a file's crate. The other crates have none: `crate::app` there is an alias of a dependency.
fn find_layers(file: &Path) -> Option<&'static [&'static str]> {
    if file.starts_with("src/backend") {
        return Some(&BACKEND_LAYERS);
    }
    let directory: PathBuf = file.components().take(2).collect();
    let is_own_crate = root().join(directory).join("Cargo.toml").exists();
    (!is_own_crate).then_some(&ROOT_LAYERS)
}

/// Why the layers forbid a module below `top` to name `path`.
fn check_layers(layers: &[&str], top: &str, path: &str) -> Option<String> {
    let mut parts = path.split("::");
    let other = match (parts.next()?, parts.next()?) {
        // The root crate exports `cli::dev` under this name.
        ("crate" | "conclave", "dev") => "cli",
        ("crate" | "conclave" | "conclave_base", module) => module,
        (name, _) => name.strip_prefix("conclave_")?,
    };

    let is_wrong = match layers.iter().position(|layer| *layer == top) {
        // The root crate depends on the client only to export it.
        Some(rank) => layers[..rank].contains(&other) || other == "client",
        // Settings and access policies share one parser of ranges.
        None => LEAVES.contains(&top) && !LEAVES.contains(&other) && path != "crate::domain::IpRange",
    };
    is_wrong.then(|| format!("{top} must not import {other}"))
}

/// `src/a/b.rs` is `a::b`, as are `src/a/b/mod.rs`, `src/backend/a/b.rs` and `src/base/a/b.rs`.
fn module_of(path: &Path) -> Vec<String> {
    let parts = path.with_extension("");
    let parts = parts.components().map(|part| part.as_os_str().to_string_lossy().into_owned());
    parts.skip(1).filter(|part| !["mod", "lib", "backend", "base"].contains(&part.as_str())).collect()
}

/// The text without comments and without a test module at its end.
fn code_of(text: &str) -> String {
    let mut code = Vec::new();
    let mut lines = text.lines().peekable();
    while let Some(line) = lines.next() {
        let is_test_module = line.starts_with("#[cfg(test)]")
            && lines.peek().is_some_and(|next| next.starts_with("mod ") && next.ends_with('{'));
        if is_test_module {
            break;
        }
        code.push(line.split("//").next().unwrap_or_default());
    }
    code.join("\n")
}

/// Every path that the code names: those of its `use` lines, and others that start at a crate.
fn paths(code: &str, module: &[String]) -> Vec<String> {
    let mut found = Vec::new();
    let mut rest = code.to_owned();
    for line in code.split(';') {
        let statement = line.rsplit_once("use ").filter(|(before, _)| {
            let is_word = !before.ends_with(char::is_alphanumeric);
            let before = before.rsplit(['\n', '}', '{']).next().unwrap_or_default().trim();
            is_word && (before.is_empty() || before.starts_with("pub"))
        });
        if let Some((_, tree)) = statement {
            rest = rest.replace(&format!("use {tree};"), "");
            let tree: String = tree.split_whitespace().collect::<Vec<_>>().join(" ");
            expand("", &tree, &mut found);
        }
    }
    let mut local: Vec<String> = code
        .lines()
        .filter_map(|line| {
            line.trim().strip_suffix(';')?.rsplit_once("mod ").map(|(_, name)| name.to_owned())
        })
        .collect();
    // What a file imports from its own modules is local too.
    let imported = found.iter().filter_map(|path| path.split_once("::"));
    let imported: Vec<_> = imported
        .filter(|(root, _)| local.iter().any(|name| name == root))
        .map(|(_, name)| name.to_owned())
        .collect();
    local.extend(imported);

    found.retain(|path| {
        let root = path.split("::").next().unwrap_or_default();
        root != "self" && !local.iter().any(|name| name == root) && !root.starts_with(char::is_uppercase)
    });
    let mut found: Vec<String> = found.iter().map(|path| absolute(path, module)).collect();
    // A log target is no dependency, alone or after the comma of a filter.
    let rest = rest.replace("\"openraft::", "\"").replace("\"conclave::", "\"").replace(",conclave_", ",");
    let ends = |c: char| !(c.is_alphanumeric() || c == '_' || c == ':');
    let roots = ["crate::", "conclave::", "conclave_", "std::", "tokio::", "sled::", "openraft::"];
    found.extend(
        rest.split(ends).filter(|word| roots.iter().any(|root| word.starts_with(root))).map(str::to_owned),
    );
    found
}

/// `a::{b, c::{d}}` stands for `a::b` and `a::c::d`.
fn expand(head: &str, tree: &str, found: &mut Vec<String>) {
    let tree = tree.trim();
    let Some((before, group)) = tree.split_once('{') else {
        let name = tree.split(" as ").next().unwrap_or_default().trim();
        found.extend((!name.is_empty()).then(|| format!("{head}{name}")));
        return;
    };
    let head = format!("{head}{}", before.trim());
    let group = group.trim_end().strip_suffix('}').unwrap_or(group);
    let (mut depth, mut start) = (0, 0);
    for (at, c) in group.char_indices() {
        match c {
            '{' => depth += 1,
            '}' => depth -= 1,
            ',' if depth == 0 => {
                expand(&head, &group[start..at], found);
                start = at + 1;
            }
            _ => {}
        }
    }
    expand(&head, &group[start..], found);
}

/// The path from the crate's root: `super::x` in `a::b` is `crate::a::x`.
fn absolute(path: &str, module: &[String]) -> String {
    let mut base = module.to_vec();
    let mut rest = path;
    while let Some(shorter) = rest.strip_prefix("super::") {
        base.pop();
        rest = shorter;
    }
    if rest.len() == path.len() {
        return path.to_owned();
    }
    base.insert(0, "crate".to_owned());
    base.push(rest.to_owned());
    base.join("::")
}

/// Every Rust file below a folder of the workspace.
fn below(folder: &str) -> Vec<Source> {
    let root = root();
    let mut texts = BTreeMap::new();
    let mut folders = vec![root.join(folder)];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                folders.push(path);
            } else if path.extension().is_some_and(|extension| extension == "rs") {
                let text = fs::read_to_string(&path).unwrap();
                texts.insert(path, text);
            }
        }
    }
    let tests: Vec<PathBuf> = texts.iter().flat_map(|(path, text)| test_modules(path, text)).collect();
    let source = |(path, text): (PathBuf, String)| {
        let is_test = tests.iter().any(|test| path == test.with_extension("rs") || path.starts_with(test));
        Source { path: path.strip_prefix(root).unwrap().to_owned(), text, is_test }
    };
    texts.into_iter().map(source).collect()
}

/// The modules in files of their own that a file declares only for tests or fuzzing, as paths without extension.
fn test_modules(path: &Path, text: &str) -> Vec<PathBuf> {
    let name = path.file_stem().unwrap_or_default().to_string_lossy();
    let is_root = ["mod", "lib", "main"].contains(&name.as_ref());
    let folder = if is_root { path.parent().unwrap_or(path).to_owned() } else { path.with_extension("") };
    let mut modules = Vec::new();
    let (mut is_test, mut renamed) = (false, None);
    for line in text.lines().map(str::trim) {
        let names_tests = line.contains("test") || line.contains("fuzzing");
        if line.starts_with("#[cfg(") && names_tests && !line.contains("not(test") {
            is_test = true;
        } else if let Some(file) = line.strip_prefix("#[path = \"") {
            let beside = path.parent().unwrap_or(path);
            renamed = file.strip_suffix("\"]").map(|file| beside.join(file).with_extension(""));
        } else if !line.starts_with("#[") {
            let module = line.strip_suffix(';').and_then(|line| line.rsplit_once("mod "));
            if let (true, Some((_, name))) = (is_test, module) {
                modules.push(renamed.take().unwrap_or_else(|| folder.join(name)));
            }
            (is_test, renamed) = (false, None);
        }
    }
    modules
}
