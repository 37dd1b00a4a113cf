//! Finds out whether the objects of the newest point still exist and can be read: a lifecycle rule or a lost mount removes or
//! archives them silently.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use super::error::catch_damage;
use super::format::{Head, Segment, log_directory, numbered_name};
use super::full::checksum;
use super::{Damage, DamageCause, Target, TargetError, run_blocking};

impl Head {
    /// Grows with the log, because listings cost money.
    pub(super) fn presence_interval(&self) -> Duration {
        let needed = self.list_needed();
        let objects: u64 = needed.iter().map(|(_, numbers)| numbers.end.saturating_sub(numbers.start)).sum();
        Duration::from_mins(1 + objects / OBJECTS_PER_MINUTE)
    }

    /// The directories and numbers of the newest full backup's parts, and of the segments after it.
    fn list_needed(&self) -> Vec<(String, Range<u64>)> {
        let Some(full) = self.full_backups().last() else { return Vec::new() };

        let mut needed = vec![(full.directory.clone(), 0..full.checksums.len() as u64)];
        for (index, span) in self.spans().skip_while(|span| !span.full_backups.contains(full)).enumerate() {
            let first = if index == 0 { full.segment } else { span.first_segment };
            needed.push((log_directory(self.cluster, span.timeline), first..span.next_segment));
        }
        needed.retain(|(_, numbers)| !numbers.is_empty());
        needed
    }
}

impl Target {
    pub(super) async fn find_missing(&self, head: &Head) -> Result<Option<Damage>, TargetError> {
        for (directory, numbers) in head.list_needed() {
            let names = self.storage.list(&directory).await?.objects;
            let listed: BTreeSet<u64> = names.iter().filter_map(|name| name.parse().ok()).collect();

            for number in numbers {
                let object = numbered_name(&directory, number);
                // A listing that lags must not cause one full backup after another.
                if !listed.contains(&number) && catch_damage(self.download(&object).await)?.is_err() {
                    return Ok(Some(Damage { object, cause: DamageCause::Missing }));
                }
            }
        }
        Ok(None)
    }

    /// Reads the last part of the newest full backup, which is the smallest, and both ends of the log after it.
    pub(super) async fn read_sample(&self, head: &Head) -> Result<(), TargetError> {
        let Some(full) = head.full_backups().last() else { return Err(TargetError::Empty) };
        if !self.keys.sealer().key_ids().any(|id| id.to_string() == full.key) {
            return Err(TargetError::damaged(&full.directory, DamageCause::WrongKey(full.key.clone())));
        }

        let part = numbered_name(&full.directory, full.checksums.len().saturating_sub(1) as u64);
        let bytes = self.download(&part).await?;
        if full.checksums.last() != Some(&run_blocking(move || Ok(checksum(&bytes))).await?) {
            return Err(TargetError::damaged(&part, DamageCause::Altered));
        }

        let logs: Vec<_> = head.list_needed().into_iter().skip(1).collect();
        let first = logs.first().map(|(directory, numbers)| numbered_name(directory, numbers.start));
        let last = logs.last().map(|(directory, numbers)| numbered_name(directory, numbers.end - 1));
        for name in first.into_iter().chain(last) {
            self.read::<Segment>(name).await??;
        }
        Ok(())
    }
}

const OBJECTS_PER_MINUTE: u64 = 3_000;
