//! End dates, as people and programs write them.

use super::*;
use crate::date;

fn end_in(files: &[&str]) -> Option<u64> {
    read_all(files).users()[0].end_dates.user
}

fn ldif(attributes: &str) -> String {
    format!("dn: uid=a,dc=x\nobjectClass: posixAccount\nuid: a\n{attributes}\n")
}

const PASSWD: &str = "a:x:1000:9::/:/bin/sh\n";

#[test]
fn a_day_is_the_last_one_with_access() {
    for heading in ["End date", "expires_at", "Termination Date", "Gültig bis", "Date de fin"] {
        for cell in
            ["2036-03-31", "31.03.2036", "3/31/2036", "31-Mar-36", "March 31, 2036", "20360331", "49765"]
        {
            let file = format!("email;{heading}\na@x.io;{cell}\n");
            assert_eq!(end_in(&[&file]), date::parse("2036-03-31 23:59:59"), "{file}");
        }
    }
    for cell in ["", "never", "Ongoing", "0", "9999-12-31", "9223372036854775807", "9.22337E+18"] {
        assert_eq!(end_in(&[&format!("email,End date\na@x.io,{cell}\n")]), None, "{cell}");
    }
    assert_eq!(lines("email,End date\na@x.io,2025-01-15\n"), ["a@x.io disabled"]);
}

#[test]
fn directories_end_at_their_earliest_time() {
    let expected = date::parse("2036-03-31");
    for file in [
        "SamAccountName,AccountExpirationDate\na,2036-03-31\n".to_owned(),
        "SamAccountName,accountExpires\na,137350080000000000\n".to_owned(),
        ldif("accountExpires: 137350080000000000"),
        ldif("shadowExpire: 24196\npwdEndTime: 20990101000000Z"),
        ldif("shadowExpire: -1\nkrbPrincipalExpiration: 20360331000000Z"),
    ] {
        assert_eq!(end_in(&[&file]), expected, "{file}");
    }
    assert_eq!(end_in(&[PASSWD, "a:*:1:0:9:7::24196:\n"]), expected);
}

#[test]
fn a_doubtful_date_gives_no_permanent_user() {
    let ambiguous = "email,End date\na@x.io,02/01/2036\n";
    assert_eq!(lines(ambiguous), ["warn end_date_ambiguous a@x.io", "a@x.io"]);
    assert_eq!(end_in(&[ambiguous]), date::parse("2036-01-02 23:59:59"));

    for heading in ["End date", "groups_expire_at"] {
        for cell in ["soon", "2036-02-30", "#REF!", "1e99"] {
            assert_eq!(
                lines(format!("email,{heading}\na@x.io,{cell}\n")),
                ["skip value_invalid a@x.io"],
                "{cell}"
            );
        }
    }

    let disabled = ["warn status_unknown a", "a disabled"];
    assert_eq!(lines(ldif("shadowExpire: soon")), disabled);
    assert_eq!(read_all(&[PASSWD, "a:*:1:0:9:7::soon:\n"]).lines(), disabled);
}

#[test]
fn another_column_of_dates_is_offered_as_end_dates() {
    let read = read_all(&["email,Hired,Project close\na@x.io,2020-01-15,2036-03-31\n"]);
    let [problem] = read.problems()[..] else { panic!("{:?}", read.lines()) };

    assert!(
        problem.detail.contains("Project close") && problem.detail.contains("to expires_at"),
        "{problem:?}"
    );
}

#[test]
fn the_warning_of_an_ambiguous_date_names_both_days() {
    let read = read_all(&["email,End date\na@x.io,03/04/2036\n"]);
    let [problem] = read.problems()[..] else { panic!("{:?}", read.lines()) };

    assert!(problem.detail.contains("2036-03-04") && problem.detail.contains("2036-04-03"), "{problem:?}");
}

#[test]
fn with_earlier_defaults_only_an_assigned_column_has_end_dates() {
    let read = |file: &str, columns: &[(&str, &str)]| {
        let columns = columns.iter().map(|(heading, field)| ((*heading).to_owned(), (*field).to_owned()));
        let options = Options { has_earlier_defaults: true, columns: columns.collect(), ..options() };
        try_read(&[("", file.as_bytes())], &options).unwrap().lines()
    };
    let file = "email,End date\na@x.io,2020-01-01\nb@x.io,Q3\n";

    let unassigned = read(file, &[]);
    assert!(unassigned[0].starts_with("warn column_not_read"), "{unassigned:?}");
    assert_eq!(unassigned[1..], ["a@x.io", "b@x.io"]);
    assert_eq!(read(file, &[("End date", "expires_at")]), ["a@x.io disabled", "skip value_invalid b@x.io"]);
    assert_eq!(read("SamAccountName,AccountExpirationDate\na,2020-01-01\n", &[]), ["a disabled"]);
}
