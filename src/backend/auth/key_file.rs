//! Reads and edits the key-encryption keys of a node, which are in a file or in a setting.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Read, Write};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use zeroize::Zeroizing;

use super::kek::Kek;
use super::seal::Sealer;
use crate::config::access::{Need, advise_on_mode, explain};
use crate::config::{Config, text};
use crate::secret::Secret;

/// The source of a node's keys.
#[derive(Clone, Debug)]
pub enum KeySource {
    /// A file, which the node reads again on request.
    File(PathBuf),
    /// The setting `encryption_key`, which changes only with a restart.
    Setting(Secret<String>),
}

impl KeySource {
    /// The source according to the settings.
    pub fn of(config: &Config) -> Self {
        match &config.encryption_key {
            Some(keys) => Self::Setting(keys.clone()),
            None => Self::File(config.key_file.clone()),
        }
    }

    /// Reads the keys.
    pub fn read(&self) -> Result<Sealer, KekError> {
        match self {
            Self::File(path) => Kek::read_file(path),
            Self::Setting(keys) => parse_setting(keys),
        }
    }

    /// The path of the key file, if the source is a file and it is missing.
    ///
    /// # Errors
    /// When the path cannot be checked.
    pub fn missing(&self) -> Result<Option<&Path>, KekError> {
        match self {
            Self::Setting(_) => Ok(None),
            Self::File(path) => match path.try_exists() {
                Ok(exists) => Ok((!exists).then_some(path)),
                Err(source) => Err(failed(path, Need::ReadFile)(source)),
            },
        }
    }
}

/// An error of a key file. Names the file and the remedy, never its content.
#[derive(Debug, thiserror::Error)]
pub enum KekError {
    /// The file cannot be read or created.
    #[error("key file {path}: {source}")]
    Io {
        /// The file.
        path: PathBuf,
        /// The system's error.
        source: io::Error,
    },
    /// The file is missing, and must not be created.
    #[error("key file {path} is missing, and {reason}")]
    Missing {
        /// The file.
        path: PathBuf,
        /// Why no new file is created, and what to do.
        reason: &'static str,
    },
    /// The setting does not contain keys.
    #[error("encryption_key: expected 1 to {max} comma-separated keys, each 32 bytes in base64", max = Kek::MAX_KEYS)]
    Setting,
    /// Other users than the owner have permissions on the file.
    #[error("key file {path} has mode {mode:03o}: other users can access it; {remedy}")]
    Exposed {
        /// The file.
        path: PathBuf,
        /// Its permission bits.
        mode: u32,
        /// What closes the file to others, but not to this process.
        remedy: String,
    },
    /// The file does not contain keys.
    #[error("key file {path}, line {line}: expected 32 bytes in base64 (44 characters)")]
    Malformed {
        /// The file.
        path: PathBuf,
        /// The line, from 1.
        line: usize,
    },
    /// The file contains no key, or too many.
    #[error("key file {path} holds {count} keys; expected 1 to {max}", max = Kek::MAX_KEYS)]
    Count {
        /// The file.
        path: PathBuf,
        /// The number of keys in the file.
        count: usize,
    },
}

/// Converts the error of an access to a key file, and explains it.
fn failed(path: &Path, need: Need) -> impl Fn(io::Error) -> KekError + Copy {
    move |error| KekError::Io { path: path.to_owned(), source: explain(path, need, error) }
}

/// A step of a key rotation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyEdit {
    /// Adds a new key at the end: it decrypts, but does not encrypt yet.
    Add,
    /// Moves the last key to the top: it encrypts from now on.
    Promote,
    /// Removes all keys but the first.
    DropOthers,
}

impl Kek {
    /// The maximum number of keys in a file: one that encrypts, the others being added or removed.
    pub const MAX_KEYS: usize = 8;

    /// Reads a key file: one key per line, the first one encrypts.
    ///
    /// # Errors
    /// When the file does not exist, other users than its owner have permissions on it, or it contains anything but keys.
    pub fn read_file(path: &Path) -> Result<Sealer, KekError> {
        parse(path, &Self::read_file_text(path)?)
    }

    /// Reads the text of a key file, without parsing it.
    ///
    /// # Errors
    /// When the file does not exist, or other users than its owner have permissions on it.
    pub fn read_file_text(path: &Path) -> Result<Zeroizing<String>, KekError> {
        let failed = failed(path, Need::ReadFile);
        let file = File::open(path).map_err(failed)?;

        // Check the open file, so that the checked file is the one that is read. A directory fails when it is read.
        let metadata = file.metadata().map_err(failed)?;
        if !metadata.is_dir() && is_exposed(metadata.mode(), metadata.uid(), own_user()) {
            let remedy = advise_on_mode(path, &metadata);
            return Err(KekError::Exposed { path: path.to_owned(), mode: metadata.mode() & 0o777, remedy });
        }
        read_text(file).map_err(failed)
    }

    /// Reads a copy of a key file, or of the setting `encryption_key`. Its mode does not matter: it may be a pipe, or on
    /// a file system without modes. `name` is for errors.
    ///
    /// # Errors
    /// When the copy cannot be read, or contains anything but keys.
    pub fn read_copy(name: &Path, copy: impl Read) -> Result<Sealer, KekError> {
        let text = read_text(copy).map_err(failed(name, Need::ReadFile))?;
        parse_setting(&Secret::new(text.to_string())).or_else(|_| parse(name, &text))
    }

    /// Writes the key file that a cluster gave to a node without one. Does not change an existing file.
    ///
    /// # Errors
    /// When the text is not a key file, the file exists already, or it cannot be written.
    pub fn write_new_file(path: &Path, text: &str) -> Result<(), KekError> {
        parse(path, text)?;
        link_beside(path, text, true).map_err(failed(path, Need::WriteFile))
    }

    /// Reads a key file, and creates one with a new key if there is none. Only for the first start of a cluster: a node
    /// that joins needs the cluster's own key file.
    ///
    /// # Errors
    /// As [`Kek::read_file`], or when the file cannot be created.
    pub fn read_or_create_file(path: &Path) -> Result<Sealer, KekError> {
        if !path.try_exists().map_err(failed(path, Need::ReadFile))? {
            create(path).map_err(failed(path, Need::WriteFile))?;
        }
        Self::read_file(path)
    }

    /// Changes the order or number of the keys in a file, atomically. Returns the new keys.
    ///
    /// # Errors
    /// When the file cannot be read or written, or would hold too many keys.
    pub fn edit_file(path: &Path, edit: KeyEdit) -> Result<Sealer, KekError> {
        let before = Self::read_file(path)?;
        let mut keys: Vec<&Self> = before.keys().collect();
        let new;
        match edit {
            KeyEdit::Add if keys.len() == Self::MAX_KEYS => {
                return Err(KekError::Count { path: path.to_owned(), count: keys.len() + 1 });
            }
            KeyEdit::Add => {
                let made = random_key().map_err(|source| KekError::Io { path: path.to_owned(), source })?;
                new = Self(made);
                keys.push(&new);
            }
            KeyEdit::Promote => keys.rotate_right(1),
            KeyEdit::DropOthers => keys.truncate(1),
        }
        let mut text = Zeroizing::new(String::new());
        for Self(key) in keys {
            STANDARD.encode_string(key.expose(), &mut text);
            text.push('\n');
        }
        write_beside(path, &text)
            .and_then(|beside| fs::rename(beside, path))
            .and_then(|()| sync_folder_of(path))
            .map_err(failed(path, Need::WriteFile))?;
        Self::read_file(path)
    }
}

/// Checks that the directory for a new key file exists. It is not created, because its volume may not be mounted.
///
/// # Errors
/// Names the missing directory.
pub fn check_directory_of(path: &Path) -> io::Result<()> {
    match path.parent().filter(|directory| !directory.as_os_str().is_empty()) {
        Some(directory) if !directory.try_exists()? => {
            let why = format!(
                "the directory {} does not exist: create it, or mount its volume",
                directory.display()
            );
            Err(io::Error::new(io::ErrorKind::NotFound, why))
        }
        _ => Ok(()),
    }
}

/// Longer than any valid key file.
const MAX_FILE_BYTES: u64 = 4096;

fn read_text(file: impl Read) -> io::Result<Zeroizing<String>> {
    let mut bytes = Zeroizing::new(Vec::with_capacity(usize::try_from(MAX_FILE_BYTES).unwrap_or_default()));
    file.take(MAX_FILE_BYTES).read_to_end(&mut bytes)?;
    text::decode(&bytes).map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))
}

pub(crate) fn parse(path: &Path, text: &str) -> Result<Sealer, KekError> {
    let mut keys = Vec::new();
    for (index, line) in text.lines().enumerate() {
        let malformed = || KekError::Malformed { path: path.to_owned(), line: index + 1 };
        let line = text::value(line).map_err(|_| malformed())?;
        if !line.is_empty() {
            keys.push(parse_key(line).ok_or_else(malformed)?);
        }
    }
    let count = keys.len();
    sealer(keys).ok_or_else(|| KekError::Count { path: path.to_owned(), count })
}

pub(crate) fn parse_setting(keys: &Secret<String>) -> Result<Sealer, KekError> {
    let keys = text::bare(keys.expose()).split(',').map(|key| parse_key(key.trim()));
    keys.collect::<Option<Vec<Kek>>>().and_then(sealer).ok_or(KekError::Setting)
}

fn parse_key(text: &str) -> Option<Kek> {
    let bytes = Zeroizing::new(STANDARD.decode(text).ok()?);
    Some(Kek::from_bytes(Secret::new(bytes.as_slice().try_into().ok()?)))
}

/// Creates a sealer from keys in their order; `None` if there are none or too many.
fn sealer(keys: Vec<Kek>) -> Option<Sealer> {
    let is_few = keys.len() <= Kek::MAX_KEYS;
    let mut keys = keys.into_iter();
    keys.next().filter(|_| is_few).map(|current| Sealer::new(current, keys.collect()))
}

/// Writes a new key file, unless another process was first.
fn create(path: &Path) -> io::Result<()> {
    let line = Zeroizing::new(STANDARD.encode(random_key()?.expose()) + "\n");
    link_beside(path, &line, false)
}

fn link_beside(path: &Path, text: &str, must_be_new: bool) -> io::Result<()> {
    check_directory_of(path)?;
    let beside = write_beside(path, text)?;
    // Unlike a rename, a link never replaces an existing key file.
    let linked = match fs::hard_link(&beside, path) {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists && !must_be_new => Ok(()),
        other => other,
    };
    fs::remove_file(&beside)?;
    linked?;
    sync_folder_of(path)
}

/// Whether other users than the owner may use a file. The group may read a file of root, because orchestrators give
/// secrets to unprivileged processes in this way.
const fn is_exposed(mode: u32, owner: u32, user: Option<u32>) -> bool {
    let is_handed_over = owner == 0 && matches!(user, Some(user) if user != 0);
    let allowed = if is_handed_over { 0o740 } else { 0o700 };
    mode & 0o777 & !allowed != 0
}

/// The user id of this process.
fn own_user() -> Option<u32> {
    fs::metadata("/proc/self").ok().map(|metadata| metadata.uid())
}

fn random_key() -> io::Result<Secret<[u8; 32]>> {
    let mut key = Zeroizing::new([0; 32]);
    aws_lc_rs::rand::fill(&mut *key).map_err(|_| io::Error::other("the random number generator failed"))?;
    Ok(Secret::new(*key))
}

/// Writes and syncs a file with another name in the same folder, readable by its owner only.
fn write_beside(path: &Path, text: &str) -> io::Result<PathBuf> {
    let mut name = path.file_name().ok_or(io::ErrorKind::InvalidInput)?.to_owned();
    name.push(format!(".{}.new", std::process::id()));
    let beside = path.with_file_name(name);
    let _ = fs::remove_file(&beside);
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&beside)?;
    file.write_all(text.as_bytes())?;
    file.sync_all()?;
    Ok(beside)
}

fn sync_folder_of(path: &Path) -> io::Result<()> {
    let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty());
    File::open(folder.unwrap_or(Path::new(".")))?.sync_all()
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;
    use crate::auth::seal::AssociatedData;

    const HERE: AssociatedData<'_> = AssociatedData { account: "a", record: "r", purpose: "p" };

    fn write(path: &Path, text: &str, mode: u32) {
        fs::write(path, text).unwrap();
        fs::set_permissions(path, fs::Permissions::from_mode(mode)).unwrap();
    }

    #[test]
    fn the_first_start_makes_a_file_and_the_next_reads_it() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("kek");
        assert!(matches!(Kek::read_file(&path), Err(KekError::Io { .. })), "never made by reading");
        let sealed = Kek::read_or_create_file(&path).unwrap().seal(&HERE, b"secret").unwrap();
        assert_eq!(fs::metadata(&path).unwrap().mode() & 0o777, 0o600);
        let again = Kek::read_or_create_file(&path).unwrap();
        assert_eq!(again.open(&HERE, &sealed).unwrap().expose(), b"secret");
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1, "nothing is left beside it");
        let other = Kek::read_or_create_file(&folder.path().join("other")).unwrap();
        assert!(!other.is_operator(again.operator_token().expose()), "each file has its own key");
        assert!(again.is_operator(again.operator_token().expose()));
    }

    #[test]
    fn only_a_file_can_be_missing() {
        let folder = tempfile::tempdir().unwrap();
        let (path, other) = (folder.path().join("kek"), folder.path().join("other"));
        Kek::read_or_create_file(&path).unwrap();
        assert_eq!(KeySource::File(path.clone()).missing().unwrap(), None);
        assert_eq!(KeySource::File(other.clone()).missing().unwrap(), Some(other.as_path()));
        assert_eq!(KeySource::Setting(Secret::new(String::new())).missing().unwrap(), None);
        // A path below a file cannot be checked.
        let unknown = KeySource::File(path.join("kek"));
        assert!(matches!(unknown.missing(), Err(KekError::Io { .. })));
    }

    #[test]
    fn a_key_that_is_there_is_never_replaced() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("kek");
        let (one, two) = (STANDARD.encode([1; 32]) + "\n", STANDARD.encode([2; 32]) + "\n");
        Kek::write_new_file(&path, &one).unwrap();
        assert_eq!(fs::read_to_string(&path).unwrap(), one);
        assert_eq!(fs::metadata(&path).unwrap().mode() & 0o777, 0o600);
        assert!(
            matches!(Kek::write_new_file(&path, &two), Err(KekError::Io { .. })),
            "the cluster's is lost"
        );
        create(&path).expect("whoever starts a cluster takes the key that another process was first to make");
        assert_eq!(fs::read_to_string(&path).unwrap(), one);
        // A file name must not end with a slash.
        assert!(create(&folder.path().join("other/")).is_err());
        assert!(matches!(
            Kek::write_new_file(&folder.path().join("new"), "no key"),
            Err(KekError::Malformed { .. })
        ));
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1, "nothing is left beside it");
    }

    #[test]
    fn the_folder_of_a_bare_name_is_the_current_one() {
        sync_folder_of(Path::new("kek")).unwrap();
        sync_folder_of(Path::new("/kek")).unwrap();
        assert!(sync_folder_of(Path::new("no-such-folder/kek")).is_err());
    }

    #[test]
    fn what_this_process_makes_belongs_to_its_user() {
        let file = tempfile::NamedTempFile::new().unwrap();
        assert_eq!(own_user(), Some(file.path().metadata().unwrap().uid()));
    }

    #[test]
    fn a_file_that_others_may_use_is_refused() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("kek");
        Kek::read_or_create_file(&path).unwrap();
        for mode in [0o640, 0o604, 0o660, 0o622, 0o601] {
            fs::set_permissions(&path, fs::Permissions::from_mode(mode)).unwrap();
            let error = Kek::read_or_create_file(&path).unwrap_err();
            assert!(matches!(error, KekError::Exposed { mode: seen, .. } if seen == mode), "{error}");
            assert!(error.to_string().contains("chmod 600"), "{error}");
        }
        fs::set_permissions(&path, fs::Permissions::from_mode(0o400)).unwrap();
        assert!(Kek::read_file(&path).is_ok());
    }

    #[test]
    fn a_directory_in_place_of_the_file_is_named() {
        let folder = tempfile::tempdir().unwrap();
        fs::set_permissions(folder.path(), fs::Permissions::from_mode(0o755)).unwrap();
        let error = Kek::read_file(folder.path()).unwrap_err().to_string();
        assert!(error.contains("is a directory, not a file") && !error.contains("chmod"), "{error}");
    }

    #[test]
    fn a_group_may_read_what_root_hands_over() {
        for (mode, owner, user, is) in [
            (0o100_600, 7, Some(7), false),
            (0o100_440, 7, Some(7), true),
            (0o100_440, 0, Some(7), false),
            (0o100_640, 0, Some(7), false),
            (0o100_640, 0, Some(0), true),
            (0o100_640, 0, None, true),
            (0o100_660, 0, Some(7), true),
            (0o100_644, 0, Some(7), true),
        ] {
            assert_eq!(is_exposed(mode, owner, user), is, "{mode:o} {owner} {user:?}");
        }
    }

    #[test]
    fn a_damaged_file_is_refused_without_quoting_it() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("kek");
        let good = STANDARD.encode([1; 32]);
        let short = STANDARD.encode([1; 31]);
        let long = STANDARD.encode([1; 33]);
        for (text, line) in [
            (short.clone(), 1),
            (long, 1),
            ("hunter2".to_owned(), 1),
            (format!("{good}\n{short}\n"), 2),
            (format!("{good} {good}"), 1),
        ] {
            write(&path, &text, 0o600);
            let error = Kek::read_or_create_file(&path).unwrap_err();
            assert!(matches!(error, KekError::Malformed { line: seen, .. } if seen == line), "{error}");
            assert!(!text.split_whitespace().any(|word| error.to_string().contains(word)), "{error}");
        }
        for (text, count) in [(String::new(), 0), ("\n\n".to_owned(), 0), (format!("{good}\n").repeat(9), 9)]
        {
            write(&path, &text, 0o600);
            let error = Kek::read_file(&path).unwrap_err();
            assert!(matches!(error, KekError::Count { count: seen, .. } if seen == count), "{error}");
        }
        assert_eq!(fs::read_to_string(&path).unwrap().lines().count(), 9, "a bad file is never replaced");
    }

    #[test]
    fn the_first_line_seals_and_the_others_open() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("kek");
        let (one, two) = (STANDARD.encode([1; 32]), STANDARD.encode([2; 32]));
        write(&path, &format!("{one}\n"), 0o600);
        let sealed = Kek::read_file(&path).unwrap().seal(&HERE, b"secret").unwrap();
        // In the format of editors on Windows.
        let text = format!("\u{feff}{two}\r\n\n{one}");
        let wide: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [text.as_bytes(), &wide] {
            fs::write(&path, bytes).unwrap();
            let rotated = Kek::read_file(&path).unwrap();
            assert_eq!(rotated.open(&HERE, &sealed).unwrap().expose(), b"secret");
            assert!(rotated.is_outdated(&sealed));
        }
    }

    #[test]
    fn a_setting_holds_keys_too_and_is_not_quoted() {
        let (one, two) = (STANDARD.encode([1; 32]), STANDARD.encode([2; 32]));
        let read = |text: &str| KeySource::Setting(Secret::new(text.to_owned())).read();
        let sealed = read(&one).unwrap().seal(&HERE, b"secret").unwrap();
        let rotated = read(&format!("{two}, {one}")).unwrap();
        assert_eq!(rotated.open(&HERE, &sealed).unwrap().expose(), b"secret");
        assert!(rotated.is_outdated(&sealed));
        for bad in ["", "hunter2", &one[1..], &format!("{one},"), &[&one[..]; 9].join(",")] {
            let error = read(bad).unwrap_err();
            assert!(matches!(error, KekError::Setting) && !error.to_string().contains("hunter2"), "{error}");
        }
    }

    #[test]
    fn a_file_is_edited_step_by_step() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("kek");
        let ids = |sealer: &Sealer| sealer.key_ids().collect::<Vec<_>>();
        let old = ids(&Kek::read_or_create_file(&path).unwrap())[0];
        let both = ids(&Kek::edit_file(&path, KeyEdit::Add).unwrap());
        assert_eq!((both.len(), both[0]), (2, old));
        assert_eq!(ids(&Kek::edit_file(&path, KeyEdit::Promote).unwrap()), [both[1], old]);
        assert_eq!(ids(&Kek::read_file(&path).unwrap()), [both[1], old]);
        assert_eq!(ids(&Kek::edit_file(&path, KeyEdit::DropOthers).unwrap()), [both[1]]);
        assert_eq!(fs::metadata(&path).unwrap().mode() & 0o777, 0o600);
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1, "nothing is left beside it");
        for _ in 1..Kek::MAX_KEYS {
            Kek::edit_file(&path, KeyEdit::Add).unwrap();
        }
        let full = fs::read(&path).unwrap();
        assert!(matches!(Kek::edit_file(&path, KeyEdit::Add), Err(KekError::Count { count: 9, .. })));
        assert_eq!(fs::read(&path).unwrap(), full);
    }

    #[test]
    fn a_missing_directory_is_named() {
        let folder = tempfile::tempdir().unwrap();
        let error = create(&folder.path().join("new/data.kek")).unwrap_err().to_string();
        assert!(error.contains("/new does not exist: create it"), "{error}");
        check_directory_of(Path::new("kek")).unwrap();
    }
}
