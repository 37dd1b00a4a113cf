//! Users are counted before they are read.

use super::*;
use crate::output::Output;
use crate::source::Source;
use crate::{detect, parse};

/// Whether the files pass this limit, and how many users were read, skipped ones included.
fn read_within(files: &[Vec<u8>], max_users: usize) -> (bool, usize) {
    let decode = |(bytes, index): (_, u16)| Source::decode(index, File { name: "", bytes }).unwrap().0;
    let sources: Vec<_> = files.iter().map(Vec::as_slice).zip(0..).map(decode).collect();
    let mut users = 0;
    let mut sink = |item| {
        users += usize::from(matches!(item, Item::User(_) | Item::Problem(Problem { is_skipped: true, .. })));
        Ok(())
    };

    let options = options();
    let mut out = Output::new(&options, &mut sink);
    out.max_users = max_users;
    let result = parse(detect::format(&sources).unwrap(), &sources, &[], &mut out);
    drop(out);

    assert!(result.is_ok() || result == Err(Error::too_many_users()), "{result:?}");
    (result.is_ok(), users)
}

#[test]
fn every_text_format_rejects_too_many_users_unread_and_accepts_the_limit() {
    let own = "{\"type\":\"conclave_export\",\"version\":1}\n{\"type\":\"user\",\"id\":\"1\",\"name\":\"a\"}\n\
               {\"type\":\"end\",\"records\":1}\n";
    let texts =
        SAMPLES.into_iter().filter(|names| names[0] != "staff.xlsx").chain([&["keycloak-realm.json"][..]]);
    let texts = texts.map(|names| (names[0], names.iter().map(|name| sample(name)).collect::<Vec<_>>()));

    for (name, files) in texts.chain([("own", vec![own.into()])]) {
        let (_, users) = read_within(&files, usize::MAX);
        assert_eq!(read_within(&files, users), (true, users), "{name}");
        assert_eq!(read_within(&files, usize::from(users > 2)), (false, 0), "{name}");
    }
}

#[test]
fn the_rows_of_all_tables_count_but_no_header_or_empty_line() {
    let files = ["Staff\nemail,name\na@x.io,\"A\nB\"\n\nemail,name\nb@x.io,B\n", "email,name\nc@x.io,C\n"]
        .map(Vec::from);
    assert_eq!(read_within(&files, 3), (true, 3));
    assert_eq!(read_within(&files, 2), (false, 0));
}
