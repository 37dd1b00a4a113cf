//! Reads RFC 3339 times, also those before 1970.

/// Nanoseconds since 1970. The text needs a zone, because a local time is no instant.
pub(super) fn parse_nanoseconds(text: &str) -> Option<i128> {
    let (date, rest) = text.split_once(['T', 't'])?;
    let (time, zone) = rest.split_at(rest.find(['Z', 'z', '+', '-'])?);
    let (time, fraction) = time.split_once('.').unwrap_or((time, "0"));

    let [year, month, day] = split_numbers(date, '-', [4, 2, 2])?;
    let [hour, minute, second] = split_numbers(time, ':', [2, 2, 2])?;
    if hour > 23 || minute > 59 || second > 60 {
        return None;
    }

    let minutes = (count_days(year, month, day)? * 24 + hour) * 60 + minute - parse_offset(zone)?;
    Some((minutes * 60 + second) * 1_000_000_000 + parse_fraction(fraction)?)
}

/// Minutes east of Greenwich.
fn parse_offset(zone: &str) -> Option<i128> {
    let (sign, digits) = match zone.split_at_checked(1)? {
        ("Z" | "z", "") => return Some(0),
        ("+", digits) => (1, digits),
        ("-", digits) => (-1, digits),
        _ => return None,
    };
    let [hours, minutes] = split_numbers(digits, ':', [2, 2])?;
    (hours <= 23 && minutes <= 59).then_some(sign * (hours * 60 + minutes))
}

fn parse_fraction(digits: &str) -> Option<i128> {
    is_number(digits).then(|| add_digits(digits.bytes().chain(std::iter::repeat(b'0')).take(9)))
}

fn split_numbers<const N: usize>(text: &str, separator: char, widths: [usize; N]) -> Option<[i128; N]> {
    let mut parts = text.split(separator);
    let mut numbers = [0; N];
    for (number, width) in numbers.iter_mut().zip(widths) {
        *number = add_digits(parts.next().filter(|part| part.len() == width && is_number(part))?.bytes());
    }
    parts.next().is_none().then_some(numbers)
}

fn is_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

fn add_digits(digits: impl Iterator<Item = u8>) -> i128 {
    digits.fold(0, |number, digit| number * 10 + i128::from(digit - b'0'))
}

/// Days since 1970; `None` if the calendar lacks the date.
fn count_days(year: i128, month: i128, day: i128) -> Option<i128> {
    let count_leap_years = |until: i128| until.div_euclid(4) - until.div_euclid(100) + until.div_euclid(400);
    let february = 28 + count_leap_years(year) - count_leap_years(year - 1);
    let lengths = [31, february, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];
    let (length, earlier) = lengths.get(..usize::try_from(month).ok()?)?.split_last()?;

    let before_year = (year - 1970) * 365 + count_leap_years(year - 1) - count_leap_years(1969);
    (1..=*length).contains(&day).then(|| before_year + earlier.iter().sum::<i128>() + day - 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_an_instant_in_any_zone_and_century() {
        for (text, milliseconds) in [
            ("1970-01-01T00:00:00Z", 0),
            ("1970-01-01t01:30:00.25+01:30", 250),
            ("1969-12-31T23:59:59z", -1_000),
            ("2000-02-29T12:00:00-08:00", 951_854_400_000),
            ("2027-01-09T03:04:05.0060000009Z", 1_799_463_845_006),
            ("0001-01-01T00:00:00Z", -62_135_596_800_000),
        ] {
            assert_eq!(parse_nanoseconds(text), Some(milliseconds * 1_000_000), "{text}");
        }
    }

    #[test]
    fn other_texts_are_no_time() {
        for text in [
            "2027-01-09",
            "2027-01-09T03:04:05",
            "2027-01-09 03:04:05Z",
            "2027-1-9T03:04:05Z",
            "1900-02-29T00:00:00Z",
            "2027-00-01T00:00:00Z",
            "2027-13-01T00:00:00Z",
            "2027-01-09T24:00:00Z",
            "2027-01-09T03:04:05.Z",
            "2027-01-09T03:04:05+0100",
            "2027-01-09T03:04:05Z+01:00",
            "２０２７-01-09T03:04:05Z",
        ] {
            assert_eq!(parse_nanoseconds(text), None, "{text}");
        }
    }
}
