//! `conclave init-secrets`: creates the files that the nodes of a new cluster share when they find each other automatically.

use std::fs::{self, OpenOptions};
use std::io::Write as _;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::Path;

use conclave_cluster::pki::Authority;
use conclave_cluster::{Clock, SystemClock};
use zeroize::Zeroizing;

use super::{Failure, say};
use crate::auth::kek::Kek;
use crate::config::access::{Need, explain};
use crate::config::text;

/// Creates the missing files; existing ones stay.
pub(super) fn make(folder: &Path) -> Result<(), Failure> {
    let unwritable = |error| explain(folder, Need::Directory, error);
    fs::DirBuilder::new().recursive(true).mode(0o700).create(folder).map_err(unwritable)?;
    let (authority, keys) = (folder.join("authority.pem"), folder.join("conclave.kek"));
    if authority.try_exists().map_err(|error| format!("{}: {error}", authority.display()))? {
        // Check the file here, so that its errors do not appear on three nodes instead.
        let text = text::read_pem(&authority)?;
        let cluster = Authority::cluster_of(&text)?;
        Authority::from_pem(cluster, &text, &text)?;
        say(&format!("{} exists, for cluster {cluster}", authority.display()));
    } else {
        let made = Authority::create(SystemClock.now())?;
        let text = Zeroizing::new(format!("{}{}", made.certificate_pem(), *made.key_pem()));
        let mut file = OpenOptions::new()
            .write(true)
            .create_new(true)
            .mode(0o600)
            .open(&authority)
            .map_err(unwritable)?;
        file.write_all(text.as_bytes())?;
        file.sync_all()?;
        say(&format!("{} was created, for the new cluster {}", authority.display(), made.cluster()));
    }
    let is_there = keys.exists();
    Kek::read_or_create_file(&keys)?;
    say(&format!("{} {}", keys.display(), if is_there { "exists" } else { "was created" }));
    say(
        "Keep the key file: nodes and backups need it. Only nodes that find each other automatically need the CA file.",
    );
    Ok(())
}
