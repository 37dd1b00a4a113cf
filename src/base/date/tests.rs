use super::*;
use crate::clock::{LogTime, parse_rfc3339, rfc3339};

fn ms(time: &str) -> u64 {
    parse_rfc3339(time).unwrap().0
}

/// Berlin in 2027: summer time begins on 28 March.
fn berlin(local_ms: i64) -> i32 {
    if local_ms < i64::try_from(ms("2027-03-28T02:00:00Z")).unwrap() { 3600 } else { 7200 }
}

fn assert_all(texts: &[&str], expected: Result<&str, DateError>) {
    for text in texts {
        assert_eq!(parse_end(text, &berlin), expected.map(ms), "{text}");
    }
}

#[test]
fn a_day_alone_means_its_last_second() {
    let texts = [
        "2027-03-31",
        "2027/3/31",
        "2027.03.31",
        "31.03.2027",
        "31. 3. 2027",
        "3/31/2027",
        "31/3/2027",
        "31-Mar-2027",
        "31 March 2027",
        "Mar. 31, 2027",
        "2027 March 31",
        "MARCH 31ST, 2027",
        "Wednesday, the 31st of March 2027",
        "Wed. 2027-03-31",
        "2027-03-31+02:00",
    ];
    assert_all(&texts, Ok("2027-03-31T23:59:59+02:00"));
    assert_all(&["2027-03-31 UTC", "2027-03-31Z"], Ok("2027-03-31T23:59:59Z"));
    assert_all(&["2027-03-31 -05:00"], Ok("2027-03-31T23:59:59-05:00"));
    assert_all(&["01.02.2027", "Monday 01/02/2027"], Ok("2027-02-01T23:59:59+01:00"));
    assert_all(&["2/2/2027", "2nd Feb 2027"], Ok("2027-02-02T23:59:59+01:00"));
    assert_all(&["29 Feb 2028"], Ok("2028-02-29T23:59:59+02:00"));
    assert_all(&["1 August 2027"], Ok("2027-08-01T23:59:59+02:00"));
}

#[test]
fn times_are_read_with_their_zones() {
    let texts = [
        "2027-03-31T15:00:00Z",
        "2027-03-31t15:00:00.000000000000z",
        "2027-03-31T10:00:00-05:00",
        "2027-03-31 17:00",
        "2027-03-31 17:00:00 +02:00",
        "2027-03-31 20:30 +0530",
        "31.03.2027, 17:00",
        "Mar 31, 2027 5pm",
        "March 31, 2027 at 5:00 P.M.",
        "3/31/2027 3 PM UTC",
        "3/31/2027 10am-05",
        "2027-03-31 17:00 UTC+2",
        "Wed, 31 Mar 2027 15:00:00 GMT",
    ];
    assert_all(&texts, Ok("2027-03-31T15:00:00Z"));
    assert_all(&["2027-03-31T15:00:00,25Z"], Ok("2027-03-31T15:00:00.250Z"));
    assert_all(&["2027-03-31 24:00", "2027-04-01 12am", "2027-04-01 0:00"], Ok("2027-04-01T00:00:00+02:00"));
    assert_all(&["2027-03-31 12pm"], Ok("2027-03-31T12:00:00+02:00"));
    assert!(parse_end("2027-03-31 UTC", &|_| unreachable!()).is_ok());
}

#[test]
fn pasted_characters_are_read_as_they_look() {
    let texts = [
        " \t2027-03-31   17:00\r\n",
        "31\u{a0}March\u{a0}2027, 5:00\u{202f}PM",
        "\u{feff}\u{200e}2027\u{2011}03\u{2013}31 10:00 \u{2212}05:00",
        "２０２７／０３／３１\u{3000}１７：００",
        "٢٠٢٧-٠٣-٣١ ١٧:٠٠",
    ];
    assert_all(&texts, Ok("2027-03-31T15:00:00Z"));
}

#[test]
fn errors_say_what_is_wrong() {
    let days =
        ["2027-02-29", "2100-02-29", "31.04.2027", "03.31.2027", "13/13/2027", "2027-00-10", "0 May 2027"];
    assert_all(&days, Err(DateError::NoSuchDay));
    let years = ["31.03.27", "27-03-31", "3/31/27", "31 March", "1 Oct", "March 31st", "31.03.20277"];
    assert_all(&years, Err(DateError::IncompleteYear));
    assert_all(&["1969-12-31", "0000-01-01", "9999-12-31 23:00 -05:00"], Err(DateError::OutOfRange));
    assert_all(&["Tuesday 31 March 2027"], Err(DateError::WrongWeekday));

    for (endings, error) in [
        (&["24:01", "25:00", "17:60", "17:00:60", "99:00", "13pm", "0am"][..], DateError::NoSuchTime),
        (&["17:00 +15:00", "17:00 +02:60", "17:00 +99999999999", "17:00-18:00"][..], DateError::NoSuchOffset),
        (&["17:00 CST", "5pm IST", "CEST", "5pm (PT)", "17:00 Europe/Berlin"][..], DateError::NamedZone),
        (
            &["17", "17.00", "17:0", "17:00.5", "1:02:03:04", "pm", "17:00 +", "midnight"][..],
            DateError::Unreadable,
        ),
    ] {
        for ending in endings {
            assert_all(&[format!("2027-03-31 {ending}").as_str()], Err(error));
        }
    }

    let texts = [
        "",
        "soon",
        "30d",
        "tomorrow",
        "17:00",
        "1806505200",
        "March 2027",
        "31 Marble 2027",
        "31 2027 3",
        "2027-03-31-05:00",
        "2027-03-31\0",
        "2027-03-99999999999999999999",
        "Ⅻ 1 2027",
    ];
    assert_all(&texts, Err(DateError::Unreadable));
    assert_all(&["9".repeat(10_000).as_str()], Err(DateError::Unreadable));
}

#[test]
fn an_ambiguous_date_names_both_readings() {
    for text in ["01/02/2027", "2-1-2027 17:00", "1/2/2027."] {
        assert_eq!(
            parse_end(text, &berlin).unwrap_err().to_string(),
            "This date can mean 2 January 2027 or 1 February 2027. Write 2027-01-02 or 2027-02-01."
        );
    }
}

#[test]
fn relative_dates_count_from_now() {
    // In Berlin it is the 27th already.
    let now = ms("2027-03-26T23:30:00.700Z");
    for (text, expected) in [
        ("today", "2027-03-27T23:59:59+01:00"),
        ("today UTC", "2027-03-26T23:59:59Z"),
        ("Tomorrow", "2027-03-28T23:59:59+02:00"),
        ("tomorrow at 5pm", "2027-03-28T17:00:00+02:00"),
        ("30d", "2027-04-25T23:30:00Z"),
        ("In 2 Weeks", "2027-04-09T23:30:00Z"),
        ("+1h 30m", "2027-03-27T01:00:00Z"),
        ("in 3 months", "2027-06-27T23:59:59+02:00"),
        ("1y", "2028-03-27T23:59:59+02:00"),
        ("6 min", "2027-03-26T23:36:00Z"),
        ("31 May 2027", "2027-05-31T23:59:59+02:00"),
    ] {
        assert_eq!(parse_end_from(text, now, &berlin), Ok(ms(expected)), "{text}");
    }
    assert_eq!(parse_end_from("6M", now, &berlin), parse_end_from("6 months", now, &berlin));
    assert_eq!(parse_end_from("6m", now, &berlin), Err(DateError::AmbiguousUnit));
    let january = ms("2027-01-31T12:00:00Z");
    assert_eq!(parse_end_from("1 month", january, &berlin), Ok(ms("2027-02-28T23:59:59+01:00")));
    assert_eq!(parse_end_from("999999999 years", now, &berlin), Err(DateError::OutOfRange));
    for text in ["0", "30", "-3d", "in", "18446744073709551615s 1000000000ns"] {
        assert!(parse_end_from(text, now, &berlin).is_err(), "{text}");
    }
}

#[test]
fn every_written_time_is_read_back() {
    for time in (0..=LAST_MS).step_by(123_456_789_011).chain([LAST_MS]) {
        assert_eq!(parse_end(&rfc3339(LogTime(time)), &berlin), Ok(time));
    }
}
