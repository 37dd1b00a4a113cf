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

/// The page that has the topic of a page of an earlier release. Each line of the list has both names.
pub(crate) fn find_successor(name: &str) -> Option<&'static str> {
    list_moves().find(|(earlier, _)| *earlier == name).map(|(_, successor)| successor)
}

fn list_moves() -> impl Iterator<Item = (&'static str, &'static str)> {
    include_str!("moved.txt").lines().filter_map(|line| line.split_once(' '))
}

pub(crate) fn list_pages() -> impl Iterator<Item = &'static str> {
    FILES.iter().filter_map(|(path, _)| path.strip_suffix(".md"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_moved_page_is_gone_and_its_successor_exists() {
        assert_eq!(find_successor("guides/b2b"), Some("administer/b2b"));
        for (earlier, successor) in list_moves() {
            let page = successor.split('#').next().unwrap();
            assert!(read_page(earlier).is_none() && read_page(page).is_some(), "{earlier}");
        }
    }

    /// The manual may add 2 MB to the binary. The rest is for its code.
    #[test]
    fn files_keep_to_their_budget() {
        let bytes: usize = FILES.iter().map(|(_, packed)| packed.len()).sum();
        assert!((500_000..1_600_000).contains(&bytes), "{bytes}");
    }
}
