//! The setting `read_lease`.

/// The length of read leases that a node requests for its cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReadLease {
    /// `None` turns them off.
    pub length_ms: Option<u32>,
}

impl ReadLease {
    /// YAML turns an unquoted `off` into `false`.
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        if ["off", "false"].iter().any(|word| text.eq_ignore_ascii_case(word)) {
            return Ok(Self { length_ms: None });
        }
        Ok(Self { length_ms: Some(Self::parse_length(text)?) })
    }

    /// Converts a duration to milliseconds.
    pub fn parse_length(text: &str) -> Result<u32, String> {
        let length = crate::date::parse_duration(text).ok();
        length
            .and_then(|length| u32::try_from(length.as_millis()).ok())
            .filter(|length_ms| (100..=2_000).contains(length_ms))
            .ok_or_else(|| format!("`{text}` is not a duration between 100ms and 2s"))
    }
}
