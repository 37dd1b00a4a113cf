//! The files of docs/, as `build.rs` has compressed them into the binary.

use std::io::Read;

use flate2::read::GzDecoder;

/// Each path below docs/, with its gzipped content.
static FILES: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/files.rs"));

pub(crate) fn read_file(path: &str) -> Option<Vec<u8>> {
    let (_, packed) = FILES.iter().find(|(name, _)| *name == path)?;
    let mut content = Vec::new();
    GzDecoder::new(*packed).read_to_end(&mut content).ok()?;
    Some(content)
}

/// The Markdown of a page, such as `administer/users`.
pub(crate) fn read_page(name: &str) -> Option<String> {
    String::from_utf8(read_file(&format!("{name}.md"))?).ok()
}

pub(crate) fn list_pages() -> impl Iterator<Item = &'static str> {
    FILES.iter().filter_map(|(path, _)| path.strip_suffix(".md"))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The manual may add 2 MB to the binary. The rest is for its code.
    #[test]
    fn files_keep_to_their_budget() {
        let bytes: usize = FILES.iter().map(|(_, packed)| packed.len()).sum();
        assert!((500_000..1_600_000).contains(&bytes), "{bytes}");
    }
}
