//! Lists of all users, and searches by email address.

use super::{AMARA, connect, run};
use crate::outbound::mock::Quirk;
use crate::outbound::{Dialect, EmailSearch, UserCursor};

#[test]
fn a_listing_ends_and_says_whether_it_is_whole() {
    for (dialect, quirks, expected) in [
        (Dialect::Generic, &[][..], (10, true)),
        (Dialect::Aws, &[][..], (10, true)),
        (Dialect::Generic, &[Quirk::IgnoresCount][..], (10, true)),
        (Dialect::Generic, &[Quirk::CapsPages, Quirk::UnderstatesTotal][..], (10, true)),
        (Dialect::Generic, &[Quirk::OverstatesTotal][..], (10, false)),
        (Dialect::Generic, &[Quirk::IgnoresStartIndex, Quirk::UnderstatesTotal][..], (4, false)),
    ] {
        let (application, mut client) = connect(dialect, quirks);
        for number in 0..10 {
            application.insert_user(&format!("user{number}"));
        }

        let mut cursor = UserCursor::default();
        let mut count = 0;
        while !cursor.is_finished() {
            count += run(client.list_users(&mut cursor, 4)).unwrap().len();
        }
        assert_eq!((count, cursor.is_whole()), expected, "{quirks:?}");
    }
}

#[test]
fn an_unsupported_email_filter_is_no_absence() {
    let (application, mut client) = connect(Dialect::Generic, &[]);
    let amara = run(client.get_user(&application.insert_user(AMARA))).unwrap();
    assert_eq!(run(client.find_users_by_email(AMARA)), Ok(EmailSearch::Found(vec![amara])));
    assert_eq!(run(client.find_users_by_email("bo@example.com")), Ok(EmailSearch::NoMatch));

    for quirk in [Quirk::NoEmailFilter, Quirk::IgnoresFilters] {
        application.set_quirks(&[quirk]);
        assert_eq!(run(client.find_users_by_email("bo@example.com")), Ok(EmailSearch::Unsupported));
    }
}

#[test]
fn a_listing_goes_on_from_a_bookmark() {
    for (dialect, quirks, expected) in [
        (Dialect::Generic, &[][..], (50, true)),
        (Dialect::Aws, &[][..], (50, true)),
        (Dialect::Generic, &[Quirk::OverstatesTotal][..], (50, false)),
        (Dialect::Generic, &[Quirk::IgnoresStartIndex][..], (20, false)),
    ] {
        let (application, mut client) = connect(dialect, quirks);
        for number in 0..50 {
            application.insert_user(&format!("user{number}"));
        }

        let mut cursor = UserCursor::default();
        while !cursor.is_finished() {
            cursor = UserCursor::resume(cursor.bookmark());
            run(client.list_users(&mut cursor, 20)).unwrap();
        }
        assert_eq!((cursor.count(), cursor.is_whole()), expected, "{quirks:?}");
    }
}
