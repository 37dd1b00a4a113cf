//! The macro that declares the tables of accounts.

/// Makes a constant for each table of accounts, and `OF_ACCOUNTS`.
///
/// | column | |
/// |---|---|
/// | `since` | the feature level that introduced the table |
/// | `restore` | a `RestoreRule` |
/// | `times` | what a new cluster does with times in the future: `shift` them (see `has_times!`); `none` if the rows have no times; `dropped` if it deletes the rows; `chain` for audit records |
/// | `check` | only if the type got new variants later: a function in `checks` |
/// | `exempt` | only if writes need not wait for the holders of read leases: `always`, or a rule in `exemptions` |
///
/// Each table also needs an export rule, in `tests/golden/export_rules.rs`.
macro_rules! tables {
    ($(
        $(#[doc = $doc:literal])* $(#[cfg($cfg:meta)])?
        $name:ident: $value:ty = $tag:literal, since $since:ident, restore $restore:ident, times $times:ident
        $(, check $check:ident)? $(, exempt $exempt:ident)?;
    )*) => {
        $($(#[doc = $doc])* $(#[cfg($cfg)])? pub(crate) const $name: Table<$value> = Table::new(TableTag::new($tag));)*

        const _: () = tag::check_tags(&[$($(#[cfg($cfg)])? ($tag, $since)),*]);

        /// All tables with rows of accounts.
        pub(crate) const OF_ACCOUNTS: &[Kind] = &[$($(#[cfg($cfg)])? Kind {
            #[cfg(test)]
            name: stringify!($name),
            tag: TableTag::new($tag),
            since: $since,
            restore: RestoreRule::$restore,
            times: tables!(@times $times $name),
            exemption: tables!(@exempt $($exempt)?),
            decodes: tables!(@check $value $(, $check)?),
        }),*];
    };
    (@times none $name:ident) => { Times::None };
    (@times dropped $name:ident) => { Times::Dropped };
    (@times shift $name:ident) => { Times::Shift(|rows, account, back| back.table(&$name, rows, account)) };
    (@times chain $name:ident) => { Times::Shift(move_trails) };
    (@exempt) => { Exemption::None };
    (@exempt always) => { Exemption::Always };
    (@exempt $rule:ident) => { Exemption::If(exemptions::$rule) };
    (@check $value:ty) => { |value, _| from_bytes::<$value>(value).is_ok() };
    (@check $value:ty, $check:ident) => { checks::$check };
}
