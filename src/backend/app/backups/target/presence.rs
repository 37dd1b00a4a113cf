//! Finds out whether the objects of the newest point still exist: a lifecycle rule or a lost mount removes them silently.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use super::format::{Head, log_directory, numbered_name};
use super::{Damage, DamageCause, Target, TargetError};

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
                if !listed.contains(&number) && self.storage.get(&object).await?.is_none() {
                    return Ok(Some(Damage { object, cause: DamageCause::Missing }));
                }
            }
        }
        Ok(None)
    }
}

const OBJECTS_PER_MINUTE: u64 = 3_000;
