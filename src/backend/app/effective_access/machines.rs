//! The administrators that are no users: service accounts with an administrative role, and SCIM clients, which can take over users.

use uuid::Uuid;

use super::{AccessReader, Item, Kind, Path, Step};
use crate::app::Failure;
use crate::domain::authority::permission;
use crate::domain::effective::{self, Audience, PathGoal, Tracer};
use crate::domain::{Rejection, ServiceId, directory, service};

#[derive(Clone, Debug)]
pub struct ListedMachine {
    pub id: ServiceId,
    pub kind: MachineKind,
    pub name: String,
    pub is_active: bool,
    /// Never empty. The shortest comes first.
    pub paths: Vec<Path>,
    /// It has too many paths for a page, so only one is listed.
    pub are_paths_cut: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MachineKind {
    ServiceAccount,
    ScimClient,
}

impl MachineKind {
    pub const fn name(self) -> &'static str {
        match self {
            Self::ServiceAccount => "service_account",
            Self::ScimClient => "scim_client",
        }
    }
}

impl ListedMachine {
    pub const fn status_name(&self) -> &'static str {
        if self.is_active { "active" } else { "disabled" }
    }
}

impl AccessReader {
    /// A list that lacked one of the kinds would pass for complete, so the caller must be able to read both.
    pub fn authorize_machines(&self) -> Result<(), Rejection> {
        self.visibility.authorize(&Audience::Administrators)?;

        let needed = [permission::READ_SERVICES, permission::READ_SETTINGS];
        let missing = needed.into_iter().find(|one| !self.visibility.holds(one));
        missing.map_or(Ok(()), |one| Err(Rejection::Forbidden(one.to_owned())))
    }

    /// At most `limit` that follow `after`, ordered by ID.
    pub async fn list_machines(
        &self,
        after: Option<Uuid>,
        limit: usize,
    ) -> Result<Vec<ListedMachine>, Failure> {
        self.read_in_background(move |reader, mut steps_left| {
            let ids = reader.list_machine_ids()?.into_iter().filter(|id| after < Some(*id.uuid()));
            ids.filter_map(|id| reader.describe_machine(id, &mut steps_left).transpose())
                .take(limit)
                .collect()
        })
        .await
    }

    pub(super) fn list_machine_ids(&self) -> Result<Vec<ServiceId>, Rejection> {
        self.authorize_machines()?;

        let mut ids = effective::list_administrative_services(self.rows(), self.account())?;
        ids.extend(directory::list(self.rows(), self.account())?.into_iter().map(|row| row.value.id));
        Ok(ids.into_iter().collect())
    }

    pub(super) fn describe_machine(
        &self,
        id: ServiceId,
        steps_left: &mut usize,
    ) -> Result<Option<ListedMachine>, Rejection> {
        let (rows, account) = (self.rows(), self.account());
        let Some(found) = service::find(rows, account, id)?.map(|row| row.value) else { return Ok(None) };
        let mut machine = ListedMachine {
            id,
            kind: MachineKind::ServiceAccount,
            name: found.name.to_string(),
            is_active: found.is_active,
            paths: Vec::new(),
            are_paths_cut: false,
        };

        if let Some(directory) = directory::find(rows, account, id)? {
            let step = Step {
                to: Item { kind: Kind::ScimClient, id: None, name: None },
                is_open_to_all: false,
                is_eligible: false,
                granted_at: Some(directory.value.created_at),
                granted_by: None,
                expires_at: None,
            };
            machine.kind = MachineKind::ScimClient;
            machine.name = directory.value.name.to_string();
            machine.paths.push(Path { steps: vec![step] });
            return Ok(Some(machine));
        }

        let goal = PathGoal::Audience(Audience::Administrators);
        let tracer = Tracer::of_service(rows, account, id)?;
        let all = tracer.list_paths(&goal, steps_left)?;
        machine.are_paths_cut = all.is_none();
        machine.paths = self.name_paths(match all {
            Some(all) => all,
            None => Vec::from_iter(tracer.find_path(&goal)?),
        })?;
        Ok(Some(machine))
    }
}
