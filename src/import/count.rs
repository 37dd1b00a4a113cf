//! Rejects files with too many users before any of them is read, which takes many times as long as counting.
//!
//! A count is never higher than what the parser would find, and leaves errors to it. Auth0, Django, LDIF and `passwd` need
//! none: their parsers first list the records. Workbooks are counted while they are read, since unpacking is most of the work.

use crate::Error;
use crate::json::{self, Json};
use crate::output::Output;
use crate::source::Source;

/// Calls `count` for each file, unless they are too short for that many users.
pub(crate) fn check_users<'s, 'a: 's>(
    sources: impl IntoIterator<Item = &'s Source<'a>> + Clone,
    out: &Output<'_>,
    count: impl FnMut(&'s Source<'a>) -> usize,
) -> Result<(), Error> {
    if may_exceed(sources.clone(), out) {
        out.check_users(sources.into_iter().map(count).sum())
    } else {
        Ok(())
    }
}

/// Each user begins a line or an object, and these are found at once.
pub(crate) fn may_exceed<'s, 'a: 's>(
    sources: impl IntoIterator<Item = &'s Source<'a>>,
    out: &Output<'_>,
) -> bool {
    let at_most =
        |source: &Source<'_>| memchr::memchr2_iter(b'\n', b'{', source.text().as_bytes()).count() + 1;
    out.check_users(sources.into_iter().map(at_most).sum()).is_err()
}

/// The number of records in a JSON file. One with the member `list` stands for the elements of that.
pub(crate) fn count_listed(source: &Source<'_>, list: &str) -> usize {
    let mut count = 0;
    let _ = json::records(source, |json: Json<'_>| {
        count += json.get(list).map_or(1, |users| users.elements().count());
        Ok(())
    });
    count
}
