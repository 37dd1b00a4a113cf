//! Short texts from settings, forms and headers: addresses and durations.

use std::net::IpAddr;
use std::sync::LazyLock;

use super::{must, utf8};
use crate::app::outbound::fuzzing::check_delay;
use crate::config::{BackupLocation, Config, IpRange, ListedHost, ReadLease, host_of};
use crate::date::{parse_duration, parse_end_from};
use crate::domain::access_policy::network::{Network, split_ranges};

/// Lists of IP ranges, listed hosts, and the locations of backup targets.
pub(super) fn address(data: &[u8]) {
    let Some(text) = utf8(data) else { return };
    check_ranges(text);
    check_backup_location(text);

    if let Ok(listed) = text.parse::<ListedHost>() {
        let host = host_of(text).unwrap_or_default();
        let port: u16 = text.rsplit(':').next().and_then(|port| port.parse().ok()).unwrap_or(443);
        assert!(listed.matches(&host, port) || host.ends_with('.'), "{text} does not match itself");
        assert!(!listed.matches(&format!("a.{host}"), port), "{text} matches a subdomain");
    }
}

/// Durations, relative end dates, and `Retry-After`.
pub(super) fn duration(data: &[u8]) {
    let Some(text) = utf8(data) else { return };
    check_delay(text);

    if let Ok(length) = parse_duration(text) {
        let shown = humantime::format_duration(length).to_string();
        assert_eq!(parse_duration(&shown).ok(), Some(length));
    }
    if let Ok(length_ms) = ReadLease::parse_length(text) {
        assert_eq!(ReadLease::parse_length(&format!("{length_ms}ms")), Ok(length_ms));
    }
    if let Ok(end_ms) = parse_end_from(text, 1_800_000_000_000, &|_| 0) {
        assert!(end_ms < YEAR_10000_MS, "RFC 3339 cannot show {text}");
    }
}

fn check_ranges(text: &str) {
    let words = split_ranges(text);
    let ranges: Vec<IpRange> = words.iter().filter_map(|word| word.parse().ok()).take(16).collect();
    let borders: Vec<IpAddr> = ranges.iter().flat_map(|range| [range.first(), range.last()]).collect();
    for range in &ranges {
        assert_eq!(range.to_string().parse::<IpRange>(), Ok(*range));
        for border in &borders {
            let is_between = (range.first()..=range.last()).contains(&border.to_canonical());
            assert_eq!(range.contains(*border), is_between, "{border} in {range}");
        }
    }

    drop(Network::parse("office", &[text]));
    if let Ok(network) = Network::parse("office", words.as_slice()) {
        assert!(ranges.iter().all(|range| network.contains(range.first())), "a range is lost: {text}");
    }
}

fn check_backup_location(text: &str) {
    static CONFIG: LazyLock<Config> = LazyLock::new(|| must(Config::of_text(""), "the defaults are valid"));
    let Ok(target) = CONFIG.backup_target_at(text) else { return };
    let BackupLocation::Bucket(location) = target.location else { return };

    let path = format!("{}/{}", location.bucket, location.prefix);
    let is_plain = path.split_terminator('/').all(|part| !matches!(part, "" | "." | ".."));
    assert!(is_plain && path.ends_with('/'), "{path} leads out of its prefix");
    assert!(!location.endpoint.contains(['@', '?', '#']), "an endpoint has credentials: {text}");
}

const YEAR_10000_MS: u64 = 253_402_300_800_000;
