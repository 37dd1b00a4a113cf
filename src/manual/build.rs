//! Compresses the pages and pictures in docs/, and lists them for `files.rs`.

use std::error::Error;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

use flate2::Compression;
use flate2::write::GzEncoder;

const DOCS: &str = "../../docs";

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed={DOCS}");
    let output = PathBuf::from(env::var("OUT_DIR")?);

    // Sorted, for reproducible builds.
    let mut paths = list_files(Path::new(DOCS))?;
    paths.sort();

    let mut entries = String::new();
    for (number, path) in paths.iter().enumerate() {
        let packed = fs::File::create(output.join(format!("{number}.gz")))?;
        let mut encoder = GzEncoder::new(packed, Compression::best());
        io::copy(&mut fs::File::open(path)?, &mut encoder)?;
        encoder.finish()?;

        let name = path.strip_prefix(DOCS)?.to_string_lossy();
        writeln!(entries, "({name:?}, include_bytes!(\"{number}.gz\")),")?;
    }

    Ok(fs::write(output.join("files.rs"), format!("&[{entries}]"))?)
}

fn list_files(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        if path.is_dir() {
            files.extend(list_files(&path)?);
        } else if path.extension().is_some_and(|kind| kind == "md" || kind == "png" || kind == "svg") {
            files.push(path);
        }
    }
    Ok(files)
}
