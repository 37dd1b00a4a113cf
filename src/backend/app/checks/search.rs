//! Runs the searches of [`crate::domain::decision::search`] as scans, behind the gate of end dates.

use conclave_cluster::state::View;

use crate::app::permit::{Check, Permit};
use crate::app::read_budget::has_room;
use crate::app::{App, Failure};
use crate::domain::binding::Target;
use crate::domain::decision::Inputs;
use crate::domain::decision::search::{self, Found, Paging, SubjectKind};
use crate::domain::{Permission, Principal};

impl App {
    /// One page of the principals that have a permission.
    pub async fn search_subjects(
        &self,
        (permit, current): (&Permit<Check>, &View),
        kind: SubjectKind,
        (permission, resource): (Permission, Option<Target>),
        inputs: Inputs,
        paging: Paging,
    ) -> Result<Found<Principal>, Failure> {
        let found = self
            .scan_facts((permit, current), move |facts| {
                search::subjects(
                    facts,
                    kind,
                    (&permission, resource.as_ref()),
                    &inputs,
                    &Paging { has_room, ..paging },
                )
            })
            .await?;

        for principal in &found.results {
            self.check_end_date(current, permit.account(), principal)?;
        }
        Ok(found)
    }

    /// One page of the resources of the type `kind` on which a principal has a permission.
    pub async fn search_resources(
        &self,
        (permit, current): (&Permit<Check>, &View),
        (principal, permission): (Principal, Permission),
        kind: String,
        inputs: Inputs,
        paging: Paging,
    ) -> Result<Found<Target>, Failure> {
        self.check_end_date(current, permit.account(), &principal)?;
        self.scan_facts((permit, current), move |facts| {
            search::resources(
                facts,
                (&principal, &permission),
                &kind,
                &inputs,
                &Paging { has_room, ..paging },
            )
        })
        .await
    }

    /// One page of a principal's permissions on a resource of the type `kind`. Without a resource, roles on `*` decide.
    pub async fn search_actions(
        &self,
        (permit, current): (&Permit<Check>, &View),
        principal: Principal,
        (kind, resource): (String, Option<Target>),
        inputs: Inputs,
        paging: Paging,
    ) -> Result<Found<Permission>, Failure> {
        self.check_end_date(current, permit.account(), &principal)?;
        self.scan_facts((permit, current), move |facts| {
            search::actions(
                facts,
                &principal,
                (&kind, resource.as_ref()),
                &inputs,
                &Paging { has_room, ..paging },
            )
        })
        .await
    }
}
